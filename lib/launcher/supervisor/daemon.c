/* SPDX-License-Identifier: MIT
 *
 * Starting a supervisor as a daemon, and reading whether it is ready.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/process.h"
#include "base/text.h"
#include "supervisor/spawn.h"
#include "supervisor/supervisor.h"

void raft_supervisor_tell_spawner(int ready_fd, enum raft_error error, const char *message)
{
    if (error == RAFT_OK) {
        dprintf(ready_fd, "ok\n");
    } else if (error == RAFT_BUSY) {
        dprintf(ready_fd, "busy %s\n", message);
    } else if (error == RAFT_INVALID) {
        dprintf(ready_fd, "refused %s\n", message);
    } else {
        dprintf(ready_fd, "error %s\n", message);
    }
}

/* Reads the readiness line of a new supervisor. */
static enum raft_error read_ready_line(int fd, char *message, size_t message_bytes)
{
    char line[1024];
    raft_spawn_read_ready(fd, -1, line, sizeof line);

    if (strcmp(line, "ok") == 0) {
        return RAFT_OK;
    }
    if (strncmp(line, "busy ", 5) == 0) {
        return raft_text_fail(message, message_bytes, RAFT_BUSY, "%s", line + 5);
    }
    if (strncmp(line, "refused ", 8) == 0) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID, "%s", line + 8);
    }
    return raft_text_fail(message, message_bytes, RAFT_IO, "%s",
                          strncmp(line, "error ", 6) == 0 ? line + 6
                                                          : "it exited without a message");
}

enum raft_error raft_supervisor_spawn(const struct raft_paths *paths, const char *raftctl,
                                      const struct raft_supervisor_start *start, char *message,
                                      size_t message_bytes)
{
    char log[PATH_MAX];
    char ready[8];
    char sockets[16];
    char owner[32];
    char owner_start[48];
    char name[RAFT_CLUSTER_NAME_MAX + 1];
    char *argv[] = {"raftctl", "supervise", "--cluster", name,    "--ready-fd", ready,  "--sockets",
                    sockets,   nullptr,     nullptr,     nullptr, nullptr,      nullptr};
    size_t words = 8; /* The rest of argv has room for four options and the final nullptr. */
    char self[PATH_MAX];
    struct raft_spawn how = {.program = raftctl != nullptr ? raftctl : self,
                             .argv = argv,
                             .log = log,
                             .sockets = start->sockets,
                             .sockets_count = start->sockets_count};
    struct raft_process process;

    if (raftctl == nullptr && !raft_process_program(self, sizeof self)) {
        return raft_text_fail(message, message_bytes, RAFT_IO,
                              "cannot find the path of this program in /proc/self/exe");
    }

    if (start->start_all) {
        argv[words++] = "--start-all";
    }
    if (start->frozen) {
        argv[words++] = "--frozen";
    }
    if (start->owner.pid != 0) {
        snprintf(owner, sizeof owner, "--owner=%" PRIu32, start->owner.pid);
        snprintf(owner_start, sizeof owner_start, "--owner-start=%" PRIu64,
                 start->owner.start_ticks);
        argv[words++] = owner;
        argv[words++] = owner_start;
    }

    snprintf(name, sizeof name, "%s", paths->name);
    snprintf(sockets, sizeof sockets, "%u", start->sockets_count);
    snprintf(ready, sizeof ready, "%d", RAFT_SPAWN_READY_FD);
    raft_paths_supervisor_log(paths, log, sizeof log);

    enum raft_error error = raft_spawn_daemon(&how, &process, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    error = read_ready_line(process.ready, message, message_bytes);
    close(process.ready);
    return error;
}
