/* SPDX-License-Identifier: MIT */
/* Passes the settings from a wrapper to the library, and opens a server with them. */
#include "server/wrapper.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/descriptors.h"
#include "base/file.h"
#include "base/forks.h"
#include "base/stderr.h"
#include "base/text.h"
#include "log/folder.h"
#include "log/last_write.h"
#include "server/internal.h"

socklen_t raft_wrapper_address(const char *name, struct sockaddr_un *address)
{
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    (void)snprintf(address->sun_path + 1, sizeof address->sun_path - 1, "%s", name);
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + strlen(address->sun_path + 1));
}

bool raft_wrapper_is_own_user(int connection)
{
    struct ucred peer;
    socklen_t bytes = sizeof peer;
    return getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 &&
           peer.uid == geteuid();
}

bool raft_wrapper_send_settings(int connection, const struct raft_settings *settings, int socket)
{
    const struct raft_span data = {settings, sizeof *settings};
    return raft_descriptors_send(connection, data, &socket, socket != 0 ? 1 : 0) ==
           (ssize_t)data.bytes;
}

/* Moves a descriptor above stderr, because the program may have closed its standard descriptors.
 * Returns 0 if that fails. */
static int take_descriptor(int received)
{
    int moved = fcntl(received, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    raft_file_close(&received);
    return moved > 0 ? moved : 0;
}

/* Returns false if the wrapper has given the settings to another node. */
static bool receive_settings(struct raft_wrapper *wrapper)
{
    struct raft_settings *settings = &wrapper->plan.settings;
    int socket = -1;
    struct iovec data = {.iov_base = settings, .iov_len = sizeof *settings};
    struct raft_descriptors_message message = {
        .parts = &data, .parts_count = 1, .fds = &socket, .fds_max = 1};

    /* MSG_TRUNC returns the whole size of larger settings. */
    ssize_t bytes = raft_descriptors_receive(wrapper->fd, &message, MSG_TRUNC);
    if (bytes <= 0) {
        return false;
    }

    wrapper->socket = message.fds_count > 0 ? take_descriptor(socket) : 0;
    wrapper->is_known = bytes == (ssize_t)sizeof *settings &&
                        settings->version == RAFT_SETTINGS_VERSION &&
                        settings->table_abi == RAFT_SHM_ABI;
    return true;
}

struct raft_wrapper *raft_wrapper_connect(void)
{
    /* The caller of a set-uid program must not choose where its node stores data. */
    const char *name = secure_getenv(RAFT_WRAPPER_VARIABLE);
    if (name == nullptr) {
        return nullptr;
    }

    struct sockaddr_un address;
    socklen_t bytes = raft_wrapper_address(name, &address);
    struct raft_wrapper *wrapper = raft_calloc(1, sizeof *wrapper);
    wrapper->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

    if (connect(wrapper->fd, (struct sockaddr *)&address, bytes) != 0 ||
        !raft_wrapper_is_own_user(wrapper->fd) || !receive_settings(wrapper)) {
        raft_wrapper_free(&wrapper);
        return nullptr;
    }

    raft_forks_add(wrapper->fd);
    return wrapper;
}

static enum raft_error open_table_and_log(const struct raft_settings *settings,
                                          struct raft_server_options *options, char *message,
                                          size_t message_bytes)
{
    enum raft_error error =
        raft_shm_open(settings->table, true, &options->shm, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    const struct raft_log_lmdb_options store = {
        .directory = settings->data,
        .identity = {.cluster = settings->stores, .node = settings->id},
        .repairable = settings->nodes_count > 1};
    raft_last_write_add_boots(settings->power_cuts);
    error = raft_log_journal_open(&store, &options->log, message, message_bytes);

    if (error == RAFT_OK) { /* The supervisor's home may be renamed. */
        raft_folder_follow_parent(raft_log_folder(options->log));
    }
    return error;
}

static enum raft_error open_parts(struct raft_wrapper *wrapper, struct raft_server_parts *parts,
                                  struct raft_server **server, char *message, size_t message_bytes)
{
    const struct raft_settings *settings = &wrapper->plan.settings;
    if (!wrapper->is_known) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "the program's libraftctl-node does not match raftctl (table and "
                              "settings version %d.%d, not %u.%u): use the library of the same "
                              "release",
                              RAFT_SHM_ABI, RAFT_SETTINGS_VERSION, settings->table_abi,
                              settings->version);
    }

    enum raft_error error = open_table_and_log(settings, &parts->options, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    raft_server_plan_parts(&wrapper->plan, parts);
    parts->options.node.forwards = true;

    if (wrapper->socket != 0) {
        raft_forks_add(wrapper->socket);
    }
    parts->socket = wrapper->socket;
    wrapper->socket = 0;
    return raft_server_open_with(parts, server, message, message_bytes);
}

enum raft_error raft_wrapper_open_server(struct raft_wrapper *wrapper, struct raft_app *app,
                                         const struct raft_server_lines *lines,
                                         struct raft_server **server, char *message,
                                         size_t message_bytes)
{
    struct raft_server_parts parts = {.options = {.app = app, .lines = *lines}};
    enum raft_error error = open_parts(wrapper, &parts, server, message, message_bytes);
    if (error != RAFT_OK) {
        raft_app_destroy(&parts.options.app);
        raft_log_close(&parts.options.log);
        raft_shm_close(&parts.options.shm);
        return error;
    }

    (*server)->table = parts.options.shm;
    (*server)->wrapper = wrapper;
    return RAFT_OK;
}

bool raft_wrapper_send_line(const struct raft_wrapper *wrapper, const char *text)
{
    struct raft_wrapper_report report = {.event = RAFT_WRAPPER_LINE};
    size_t length = strlen(text);
    if (length >= sizeof report.text) {
        return false;
    }

    memcpy(report.text, text, length + 1);
    size_t bytes = offsetof(struct raft_wrapper_report, text) + length;
    return send(wrapper->fd, &report, bytes, MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

void raft_wrapper_print_line(raft_id id, const char *text)
{
    char now[32];
    raft_clock_text(raft_shm_realtime(), true, now, sizeof now);
    raft_stderr_print("%s n%u: %s\n", now, id, text);
}

void raft_wrapper_report(const struct raft_wrapper *wrapper, enum raft_wrapper_event event,
                         uint32_t code, const char *text)
{
    if (wrapper == nullptr) {
        return;
    }

    struct raft_wrapper_report report = {.event = event, .code = code};
    raft_text_format(report.text, sizeof report.text, "%s", text);
    (void)send(wrapper->fd, &report, sizeof report, MSG_NOSIGNAL); /* It may have been killed. */
}

void raft_wrapper_free(struct raft_wrapper **wrapper)
{
    struct raft_wrapper *old = *wrapper;
    *wrapper = nullptr;
    if (old == nullptr) {
        return;
    }

    if (old->socket != 0) {
        raft_file_close(&old->socket);
    }
    raft_file_close(&old->fd);
    free(old);
}
