/* SPDX-License-Identifier: MIT
 *
 * Prints the script of a write (write_trace.h).
 */
#include "data/write_trace.h"

#include <poll.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "explain/explain.h"
#include "narrator/write.h"

enum { POLL_MS = 10, COLUMNS = 76 };

void write_trace_begin(struct call *call, struct raft_watch *watch)
{
    const char *unread = explain_unread_messages(call);
    if (unread != nullptr) {
        fatal(call, EXIT_USAGE, "cannot trace the write: %s", unread);
    }

    char message[PATH_MAX + 128];
    call_refresh(call);
    must_succeed(call, raft_watch_open(watch, &call->paths, call->view, message, sizeof message),
                 message);
}

static void print_step(uint32_t number, const struct raft_script_step *step)
{
    char sentences[2 * RAFT_SCRIPT_TEXT] = "";
    raft_text_append(sentences, sizeof sentences, "%s", step->text);
    if (step->result[0] != '\0') {
        raft_say(RAFT_SPEECH(sentences), "%s", step->result);
    }

    printf("%2u  ", number);
    for (const char *text = sentences; *text != '\0';) {
        size_t bytes = raft_text_wrap(text, COLUMNS);
        printf("%s%.*s\n", text == sentences ? "" : "    ", (int)bytes, text);
        text += bytes;
        text += strspn(text, " ");
    }
}

void write_trace_print(struct call *call, struct raft_watch *watch,
                       const struct raft_client_answer *answer)
{
    struct raft_write_reply reply = {.node = 0};
    uint64_t end_ms = raft_clock_ms();
    if (answer->outcome == RAFT_CLIENT_OK) {
        reply = (struct raft_write_reply){answer->node, answer->index, answer->term};
        end_ms += RAFT_WRITE_SETTLE_MS;
    }

    struct raft_script script = {.steps_count = 0};
    for (;;) {
        call_refresh(call);
        raft_watch_read(watch);
        if (raft_write_narrate(&script, watch, call->view, reply) || raft_clock_ms() >= end_ms) {
            break;
        }

        raft_watch_renew(watch);
        (void)poll(nullptr, 0, POLL_MS); /* The rings have no bell. */
    }

    for (uint32_t i = 0; i < script.steps_count; i++) {
        print_step(i + 1, &script.steps[i]);
    }
    (void)fflush(
        stdout); /* An error follows the steps. The end of the program checks the output. */

    if (script.steps_count == 0) {
        call_warn(call, "the recorded messages do not show which entry belongs to this write");
    } else if (script.is_incomplete) {
        call_warn(call, "some messages were not recorded, so steps may be missing");
    }
    raft_script_free(&script);
    raft_watch_close(watch);
}
