/* SPDX-License-Identifier: MIT
 *
 * Starts the server and the relay for its traffic, and waits until it has opened a port. Also
 * notices if its folder was edited while it was down, and records traffic that faults cannot reach
 * ("missed"). `server`, `adapter` and `probes` are globals of this process.
 */
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "probes.h"
#include "program/family.h"
#include "program/sockets.h"
#include "wire.h"

/* A server has started if it still runs SETTLE_MS after it has opened a port. Without a port, it
 * has started when it has slept for IDLE_MS, or after START_MS. */
enum { SETTLE_MS = 200, IDLE_MS = 1000, START_MS = 10000, CHECK_MS = 20 };

struct launch {
    struct parts *parts;
    char *command;
    enum raft_error error;
};

static int end_file = -1; /* FOLDER.ended, until the server has ended */

const char *server_folder(void)
{
    const char *given = server.parts->spec.program_folder;
    return given[0] != 0 ? given : adapter.common.folder;
}

static void launch_program(void *context)
{
    struct launch *launch = context;
    struct parts *parts = launch->parts;
    const struct lines_options lines = {.command = launch->command,
                                        .folder = server_folder(),
                                        .time = adapter.time,
                                        .read_time = adapter_read_cluster_time,
                                        .end_file = end_file,
                                        .has_clock = !parts->spec.program_real_time,
                                        .is_all_log = true,
                                        .logged = probes_take_output};
    launch->error = lines_start(&adapter.lines, &lines, parts->message, sizeof parts->message);
}

void server_note_missed(const char *key, const char *text)
{
    struct raft_json *note = adapter_read_note(RAFT_SHM_NOTE_MISSED, adapter.slot);
    note = note != NULL ? note : raft_json_object();
    raft_json_add_string(note, key, raft_json_string(note, key, text)); /* An earlier text stays. */
    (void)adapter_write_note(RAFT_SHM_NOTE_MISSED, adapter.slot, note); /* An error is ignored. */
}

static void report_missed(uint32_t kind, const char *text)
{
    char key[16];
    (void)snprintf(key, sizeof key, "%u", kind);
    server_note_missed(key, text);
    adapter_tell(&adapter.common, 0, text);
}

static bool is_later(struct timespec a, struct timespec b)
{
    return a.tv_sec != b.tv_sec ? a.tv_sec > b.tv_sec : a.tv_nsec > b.tv_nsec;
}

/* Marks the node as edited if its folder has changed since its server ended, as by a restore. Lost
 * data is then not the server's mistake. The time of that end is the ctime of FOLDER.ended, which
 * gets a byte then. (The time in the status table is too early if raftserver was killed.)
 * Then creates an empty FOLDER.ended for the next server, and returns its descriptor or -1. */
static int check_folder_for_edits(void)
{
    char path[PATH_MAX];
    char *roots[] = {(char *)adapter.common.folder, NULL};
    struct stat end;
    struct raft_shm_node record;
    struct raft_shm_service service;
    (void)snprintf(path, sizeof path, "%s.ended", adapter.common.folder);
    bool has_ended = raft_shm_service_read(adapter.shm, adapter.slot, &service) &&
                     service.ended != 0 && raft_shm_node_read(adapter.shm, adapter.slot, &record) &&
                     stat(path, &end) == 0 && end.st_size > 0;
    FTS *walk =
        has_ended ? fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL) : NULL;
    for (FTSENT *entry; walk != NULL && record.edited == 0 && (entry = fts_read(walk)) != NULL;) {
        if (entry->fts_info != FTS_NS && is_later(entry->fts_statp->st_ctim, end.st_ctim)) {
            record.edited = 1;
            raft_shm_node_write(adapter.shm, adapter.slot, &record);
            adapter_tell(&adapter.common, 0,
                         "its folder was changed while it was down, so the checks are unknown");
        }
    }
    if (walk != NULL) {
        fts_close(walk);
    }
    (void)unlink(path); /* The former server may still be ending. */
    return open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

/* Gives FOLDER.ended its byte. Usually the keeper (program/keeper.h) has done so, but it may have
 * been killed, or never started. */
static void record_end_time(void)
{
    struct stat end;
    if (end_file >= 0 && fstat(end_file, &end) == 0 && end.st_size == 0) {
        (void)!ftruncate(end_file, 1); /* It needs no free block. */
    }
    raft_file_close(&end_file);
}

void server_end_program(void)
{
    lines_end(&adapter.lines);
    record_end_time();
}

/* With SCHED_BATCH a message does not interrupt its sender. The relay then often finds several
 * messages in one wake-up. The program has started before, and keeps its own policy. */
static void yield_to_programs(void)
{
    if (sched_getscheduler(0) == SCHED_OTHER) { /* After an error it only costs more time. */
        (void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
    }
}

static enum raft_error open_relay(struct parts *parts, int socket_calls)
{
    struct raft_relay_options options = {.self = adapter.common.id,
                                         .slot = adapter.slot,
                                         .cluster = parts->spec.cluster,
                                         .seed = raft_random_system(),
                                         .shm = adapter.shm,
                                         .decoder = wire_open(),
                                         .report = report_missed,
                                         .stepped = server_rest};
    for (uint32_t i = 0; i < parts->spec.nodes_count; i++) {
        uint32_t end = parts->spec.nodes[i].slot + 1;
        options.slots_count = end > options.slots_count ? end : options.slots_count;
    }
    if (raft_relay_open(&options, socket_calls, &server.relay) != RAFT_OK) {
        return raft_text_fail(parts->message, sizeof parts->message, RAFT_EXISTS,
                              "cannot open the socket of its relay: %s", strerror(errno));
    }
    yield_to_programs();
    return RAFT_OK;
}

/* Waits until the server has started (see SETTLE_MS), or until etcd needs the node to run. */
static enum raft_error await_port(char *why, size_t why_bytes)
{
    pid_t pid = (pid_t)raft_program_pid(adapter.lines.program);
    uint64_t now = raft_clock_ms();
    uint64_t end = now + START_MS;
    uint64_t last_active = now;
    uint64_t checked = now;
    uint64_t work = 0;
    for (; now < end && now < last_active + IDLE_MS && !wire_is_awaited(); now = raft_clock_ms()) {
        server_wait(CHECK_MS);
        lines_check_sigterm(&adapter.lines);
        adapter_follow_clock();
        if (server_read_output(why, why_bytes)) {              /* It has ended. */
            return server.is_removed ? RAFT_OK : RAFT_INVALID; /* A removal is reported later. */
        }
        if (server.relay != NULL && raft_relay_count_ports(server.relay) > 0) {
            end = now + SETTLE_MS < end ? now + SETTLE_MS : end;
        }
        if (now >= checked + CHECK_MS) {
            checked = now;
            last_active = raft_family_sleeps(pid, &work) ? last_active : now;
        }
    }
    return RAFT_OK;
}

static enum raft_error run_program(struct parts *parts, const struct raft_recipe_words *words)
{
    char why[RAFT_SHM_DETAIL];
    struct launch launch = {.parts = parts};
    end_file = check_folder_for_edits();
    enum raft_error error =
        raft_recipe_prepare(words, &launch.command, parts->message, sizeof parts->message);
    if (error != RAFT_OK) {
        record_end_time();
        return error;
    }
    (void)setenv("PYTHONUNBUFFERED", "1", 0); /* Else its lines reach the log late. */
    (void)setenv("TERM", "dumb", 1);          /* Its terminal is only a log. */
    lines_block_sigterm();
    int socket_calls = raft_sockets_watch(launch_program, &launch, why, sizeof why);
    free(launch.command);
    error = launch.error;
    if (error != RAFT_OK) {
        raft_file_close(&socket_calls);
    } else if (socket_calls >= 0) {
        error = open_relay(parts, socket_calls);
    } else {
        server_note_missed(RAFT_SOCKETS_OFF, why);
        adapter_tell(&adapter.common, 0, why);
    }
    if (error == RAFT_OK) {
        adapter_note_clock();
        lines_watch(server.ready, adapter.lines.ready);
        error = await_port(parts->message, sizeof parts->message);
    }
    if (error != RAFT_OK) {
        raft_relay_close(&server.relay);
        server_end_program();
    }
    return error;
}

enum raft_error start_server(const struct node_options *options, struct parts *parts)
{
    const struct raft_recipe_words words = {.recipe = &probes.recipe,
                                            .spec = &parts->spec,
                                            .node = parts->self,
                                            .folder = options->data};
    adapter_prepare(options, parts, &server_kind);
    server.parts = parts;
    server.ready = epoll_create1(EPOLL_CLOEXEC);
    ASSERT(server.ready >= 0);
    enum raft_error error = probes_open(parts);
    members_open_etcd();
    return error == RAFT_OK && parts->spec.program[0] != 0 ? run_program(parts, &words) : error;
}
