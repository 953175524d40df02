/* SPDX-License-Identifier: MIT
 *
 * Runs the helper of a recipe for the supervisor, with a door if the recipe admits only the owner.
 * A supervisor has one helper.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "process/process.h"
#include "relay/door.h"
#include "supervisor/supervisor.h"

struct helper_start {
    struct raft_program_options options;
    struct raft_program *program; /* nullptr = it has not started */
    char *why;
    size_t why_bytes;
};

static struct raft_door *helper_door;
static char refused_marker[PATH_MAX];

static void launch_helper(void *context)
{
    struct helper_start *start = context;
    if (raft_program_start(&start->options, &start->program, start->why, start->why_bytes) !=
        RAFT_OK) {
        start->program = nullptr;
    }
}

static void launch_helper_with_door(struct helper_start *start)
{
    int calls =
        raft_sockets_watch_guarded(launch_helper, start, false, start->why, start->why_bytes);
    if (start->program == nullptr) {
        raft_file_close(&calls);
        return;
    }

    helper_door = raft_door_open(calls, refused_marker);
    if (helper_door == nullptr) {
        raft_text_format(start->why, start->why_bytes,
                         "cannot start the process that guards its ports: %s", strerror(errno));
        raft_program_end(&start->program);
    }
}

static struct raft_program *start_helper(const struct raft_helper_launch *how, char *why,
                                         size_t bytes)
{
    struct helper_start start = {.options = {.argv = how->argv,
                                             .environment = how->environment,
                                             .folder = how->folder,
                                             .input = open("/dev/null", O_RDONLY | O_CLOEXEC),
                                             .output = how->output,
                                             .errors = how->output},
                                 .why = why,
                                 .why_bytes = bytes};
    if (start.options.input < 0) {
        raft_text_format(why, bytes, "cannot open /dev/null: %s", strerror(errno));
        return nullptr;
    }

    if (!how->admits_only_owner) {
        launch_helper(&start);
    } else if (raft_door_test(why, bytes)) {
        launch_helper_with_door(&start);
    }

    close(start.options.input);
    return start.program;
}

static void end_helper(struct raft_program **program)
{
    raft_program_end(program);
    raft_door_close(&helper_door);
}

static int find_door_fd(void)
{
    return helper_door != nullptr ? raft_door_fd(helper_door) : -1;
}

static enum raft_helper_news poll_door(enum raft_shm_change *change, char text[RAFT_SHM_TEXT])
{
    if (helper_door == nullptr) {
        return RAFT_HELPER_QUIET;
    }

    struct raft_door_refusal refusal;
    enum raft_door_news news = raft_door_next(helper_door, &refusal);
    if (news == RAFT_DOOR_QUIET) {
        return RAFT_HELPER_QUIET;
    }

    *change = refusal.change;
    memcpy(text, refusal.text, sizeof refusal.text);
    return news == RAFT_DOOR_REFUSED ? RAFT_HELPER_REFUSED : RAFT_HELPER_DOOR_ENDED;
}

static const struct raft_helper_runner runner = {.start = start_helper,
                                                 .fd = raft_program_fd,
                                                 .has_ended = raft_program_has_ended,
                                                 .end = end_helper,
                                                 .door_fd = find_door_fd,
                                                 .poll_door = poll_door};

const struct raft_helper_runner *raft_door_helper_runner(const char *marker)
{
    raft_text_format(refused_marker, sizeof refused_marker, "%s", marker);
    return &runner;
}
