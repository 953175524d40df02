/* SPDX-License-Identifier: MIT
 *
 * Runs the recipe's `before_start`. It may create files for the whole cluster, so a lock on the
 * shared directory admits one node at a time.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>

#include "base/file.h"
#include "base/text.h"
#include "probes.h"

struct start_outcome {
    bool has_ended;
    char failure[RAFT_PROBE_TEXT_BYTES]; /* "" = it has succeeded */
};

static void take_answer(void *context, struct raft_probe_answer *answer)
{
    struct start_outcome *outcome = context;
    outcome->has_ended = true;
    if (answer->is_success) {
        return;
    }

    if (answer->failure != nullptr) {
        raft_text_format(outcome->failure, sizeof outcome->failure, "%s", answer->failure);
    } else if (answer->text.bytes.bytes > 0) {
        raft_text_escape(answer->text.bytes, outcome->failure, sizeof outcome->failure);
    } else {
        raft_text_format(outcome->failure, sizeof outcome->failure, "it exited with an error");
    }
}

/* Returns -1, with errno, after an error. */
static int lock_shared_folder(void)
{
    char path[PATH_MAX];
    raft_recipe_shared_path(adapter.common.folder, "", path);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    while (fd >= 0 && flock(fd, LOCK_EX) != 0) {
        if (errno != EINTR) {
            raft_file_close(&fd);
        }
    }
    return fd;
}

enum raft_error before_start_run(char *message, size_t message_bytes)
{
    if (probes.recipe.before_start.source == RAFT_RECIPE_NONE) {
        return RAFT_OK;
    }

    int lock = lock_shared_folder();
    if (lock < 0) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "cannot lock the shared directory for before_start: %s",
                              strerror(errno));
    }

    struct start_outcome outcome = {};
    const struct raft_probe_request request = {
        .is_write = true, .done = take_answer, .context = &outcome};
    char why[RAFT_PROBE_TEXT_BYTES];
    bool is_sent =
        raft_probe_call(&probes.caller, &probes.recipe.before_start, nullptr, request, why);

    while (is_sent && !outcome.has_ended) {
        struct pollfd work = {.fd = raft_probe_fd(probes.asker), .events = POLLIN};
        (void)poll(&work, 1, -1); /* After a signal the next call finds nothing to do. */
        raft_probe_poll(probes.asker, false);
    }

    /* A process that the command has left behind may share the descriptor. */
    (void)flock(lock, LOCK_UN);
    raft_file_close(&lock);
    raft_probe_wake(probes.asker, 0); /* The loop has used up the wake-up of the first probes. */

    if (!is_sent || outcome.failure[0] != 0) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID, "before_start failed: %s",
                              is_sent ? outcome.failure : why);
    }
    return RAFT_OK;
}
