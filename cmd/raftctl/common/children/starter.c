/* SPDX-License-Identifier: MIT */
/* Both ends of a request to the starter. Only the owner of the home can reach its socket. */
#include "children/starter.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/descriptors.h"
#include "base/file.h"
#include "base/text.h"
#include "supervisor/spawn.h"

/* The first descriptor of a request is for the reply. The others are the sockets of the nodes. */
enum { ENVIRONMENT_BYTES = 192 << 10, FDS_MAX = 1 + RAFT_SPAWN_SOCKETS_MAX };

struct starter_request {
    bool start_all;
    bool frozen;
    struct raft_owner owner;
    char environment[ENVIRONMENT_BYTES]; /* each variable ends with 0; the rest is not sent */
};

/* Binds a new socket to the cluster's starter, or connects it. Returns -1 with errno set. */
static int open_socket(const struct raft_paths *paths, bool binds)
{
    const char *home = getenv("RAFTCTL_HOME");
    int folder = open(home != nullptr ? home : "", O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) {
        return -1;
    }

    /* The path of the home may be too long for an address. */
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    raft_text_format(name.sun_path, sizeof name.sun_path, "/proc/self/fd/%d/.starter-%s", folder,
                     paths->name);

    const struct sockaddr *address = (const struct sockaddr *)&name;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_open = fd >= 0 && (binds ? bind(fd, address, sizeof name)
                                     : connect(fd, address, sizeof name)) == 0;

    int error = errno;
    close(folder);
    if (!is_open) {
        raft_file_close(&fd);
    }
    errno = error;
    return fd;
}

/* -- the part of up ---------------------------------------------------------------------------- */

/* Returns the number of bytes to send; 0 = the environment is too large. */
static size_t fill_request(struct starter_request *request,
                           const struct raft_supervisor_start *start)
{
    request->start_all = start->start_all;
    request->frozen = start->frozen;
    request->owner = start->owner;

    size_t used = 0;
    for (char *const *variable = environ; *variable != nullptr; variable++) {
        size_t bytes = strlen(*variable) + 1;
        if (bytes >= ENVIRONMENT_BYTES - used) {
            return 0;
        }

        memcpy(request->environment + used, *variable, bytes);
        used += bytes;
    }
    return offsetof(struct starter_request, environment) + used;
}

/* False: see errno. */
static bool send_request(int starter, const struct raft_supervisor_start *start, int reply)
{
    static struct starter_request request;
    const struct raft_span data = {&request, fill_request(&request, start)};
    if (data.bytes == 0) {
        errno = E2BIG;
        return false;
    }

    int fds[FDS_MAX] = {reply};
    ASSERT(start->sockets_count < FDS_MAX);
    for (uint32_t i = 0; i < start->sockets_count; i++) {
        fds[1 + i] = start->sockets[i];
    }

    return raft_descriptors_send(starter, data, fds, 1 + start->sockets_count) >= 0;
}

static void ask_starter(int starter, const struct raft_supervisor_start *start,
                        struct starter_reply *reply)
{
    int ends[2] = {-1, -1};
    bool is_sent = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0 &&
                   send_request(starter, start, ends[1]);
    int error = errno;
    raft_file_close(&ends[1]);

    if (!is_sent) {
        reply->error = raft_text_fail(reply->message, sizeof reply->message, RAFT_IO,
                                      "cannot ask raftctl test to start it: %s", strerror(error));
    } else if (TEMP_FAILURE_RETRY(read(ends[0], reply, sizeof *reply)) != (ssize_t)sizeof *reply) {
        reply->error = raft_text_fail(reply->message, sizeof reply->message, RAFT_IO,
                                      "raftctl test did not respond");
    }
    raft_file_close(&ends[0]);
}

enum raft_error starter_spawn(const struct raft_paths *paths,
                              const struct raft_supervisor_start *start, char *message,
                              size_t message_bytes)
{
    int starter = open_socket(paths, false);
    if (starter < 0) {
        return raft_supervisor_spawn(paths, nullptr, start, message, message_bytes);
    }

    struct starter_reply reply = {.error = RAFT_OK};
    ask_starter(starter, start, &reply);
    close(starter);

    raft_text_format(message, message_bytes, "%.*s", (int)sizeof reply.message, reply.message);
    return reply.error;
}

/* -- the part of test -------------------------------------------------------------------------- */

int starter_open(const struct raft_paths *paths)
{
    return open_socket(paths, true);
}

/* Returns the variables of a request as a list that ends with nullptr. The caller frees the list.
 */
static char **list_variables(char *text)
{
    size_t count = 0;
    for (const char *at = text; *at != '\0'; at += strlen(at) + 1) {
        count++;
    }

    char **variables = raft_calloc(count + 1, sizeof *variables);
    for (size_t i = 0; i < count; i++, text += strlen(text) + 1) {
        variables[i] = text;
    }
    return variables;
}

/* Returns the number of descriptors. The environment ends with an empty variable. */
static uint32_t receive_request(int starter, struct starter_request *request, int fds[FDS_MAX])
{
    struct iovec data = {.iov_base = request, .iov_len = sizeof *request};
    struct raft_descriptors_message message = {
        .parts = &data, .parts_count = 1, .fds = fds, .fds_max = FDS_MAX};

    memset(request, 0, sizeof *request);
    if (raft_descriptors_receive(starter, &message, MSG_DONTWAIT) < 0) {
        return 0;
    }

    memset(request->environment + ENVIRONMENT_BYTES - 2, 0, 2);
    return (uint32_t)message.fds_count;
}

int starter_serve(int starter, const struct raft_paths *paths, struct starter_reply *reply)
{
    static struct starter_request request;
    int fds[FDS_MAX];
    uint32_t count = receive_request(starter, &request, fds);
    if (count == 0) {
        return -1;
    }

    const struct raft_supervisor_start start = {.start_all = request.start_all,
                                                .frozen = request.frozen,
                                                .owner = request.owner,
                                                .sockets = fds + 1,
                                                .sockets_count = count - 1};

    /* The nodes get the environment of `up`, as they do outside a test. */
    char **own = environ;
    char **variables = list_variables(request.environment);
    environ = variables;
    reply->error =
        raft_supervisor_spawn(paths, nullptr, &start, reply->message, sizeof reply->message);
    environ = own;
    free(variables);

    for (uint32_t i = 1; i < count; i++) {
        close(fds[i]);
    }
    return fds[0];
}

void starter_finish(int requester, const struct starter_reply *reply)
{
    (void)send(requester, reply, sizeof *reply, MSG_NOSIGNAL); /* After an error `up` has ended. */
    close(requester);
}
