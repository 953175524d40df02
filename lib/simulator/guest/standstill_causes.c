/* SPDX-License-Identifier: MIT
 *
 * The usual causes of a lack of progress, each with what the run must show for it.
 */
#include "base/text.h"
#include "guest/standstill.h"
#include "rules/causes.h"

#define FACT(name) RAFT_STANDSTILL_##name

#define UNFINISHED_BOOTSTRAP                                                                       \
    "a crash has interrupted a node's first start, and it takes the files of that start for a "    \
    "finished bootstrap, so it knows no members"
#define REPLACED_ENTRY                                                                             \
    "has committed an entry that was later replaced: a leader commits an entry of an older term, " \
    "or takes a follower's last index for its match index"

/* The likeliest come first. */
static const struct raft_rules_cause causes[] = {
    {.needs = FACT(ERROR_RESPONSE),
     .text = "a node responds with an error, so its peer gets no result: a handler has failed, or "
             "it returns an error instead of a refusal"},
    {.needs = FACT(LAGS_IN_APPLYING),
     .text = "a follower does not apply committed entries, or its applied index is not updated"},
    {.needs = FACT(ONLY_PROBED),
     .text = "the recipe's probe misses or misreads a change of the role"},

    {.needs = FACT(UNANSWERED) | FACT(NEW_LEADER) | FACT(READ_BEFORE_COMMIT),
     .text = "a new leader commits no entry in its term, so a read that waits for its commit index "
             "is never answered"},
    {.needs = FACT(UNANSWERED) | FACT(TRANSFER),
     .text = "a leadership transfer that has timed out never ends, so the node refuses requests "
             "whenever it leads"},

    {.needs = FACT(CIRCLE) | FACT(SNAPSHOT),
     .text = "after it installs a snapshot, the follower still compares the previous entry with "
             "its stale log, so the leader sends the snapshot again"},
    {.needs = FACT(CIRCLE),
     .text = "the leader raises nextIndex again, although the follower has refused the entries"},

    {.needs = FACT(FLOOD) | FACT(REFUSES),
     .text = "after a refusal the leader sends again immediately, but nextIndex has not moved"},
    {.needs = FACT(FLOOD) | FACT(REFUSES),
     .text = "the follower's hint is wrong, such as an array offset after a snapshot"},
    {.needs = FACT(FLOOD) | FACT(ACCEPTS),
     .text = "the leader sends a snapshot or entries again, although they were accepted"},

    {.needs = FACT(SHUT_DOWN) | FACT(DISK_ERROR),
     .text = "a node has shut down its Raft after an error of its storage"},
    {.needs = FACT(SHUT_DOWN) | FACT(NEW_LEADER),
     .text = "a node has shut down its Raft, because it " REPLACED_ENTRY},

    {.needs = FACT(SERVER) | FACT(CUT_FIRST_START),
     .needs_one = FACT(SILENT) | FACT(NO_LEADER),
     .text = UNFINISHED_BOOTSTRAP},
    {.needs = FACT(SILENT) | FACT(SERVER) | FACT(FAULT),
     .text = "the node waits for one peer without a time limit, in connect, send or receive: a "
             "send blocks when the peer stops reading"},
    {.needs = FACT(SILENT),
     .text = "a deadlock: a thread waits for a channel, a call or a lock while it holds a lock"},
    {.needs = FACT(SILENT),
     .text = "the thread or timer for elections and heartbeats has exited, or was never started"},
    {.needs = FACT(SILENT) | FACT(DIALS) | FACT(FAULT),
     .text = "a connection that has ended is not opened again"},

    {.needs = FACT(NO_LEADER) | FACT(CAMPAIGN),
     .text = "the election timeout is not randomised again, or a refused vote request resets it"},
    {.needs = FACT(NO_LEADER) | FACT(REFUSED_VOTE),
     .text = "votes are refused wrongly: votedFor is not cleared in a new term, or the last index "
             "or term is wrong"},
    {.needs = FACT(NO_LEADER) | FACT(FORMER_LEADER),
     .text = "a deposed leader does not restart its election timer, so it never campaigns"},

    {.needs = FACT(NOT_APPLIED),
     .text = "a follower does not take its commit index from leaderCommit"},
    {.needs = FACT(NOT_APPLIED),
     .text = "a follower does not apply or report committed entries, or the thread that applies "
             "them is never woken"},

    {.needs = FACT(BEHIND) | FACT(IGNORED_ERROR), .text = RAFT_RULES_IGNORED_ERROR},
    {.needs = FACT(BEHIND) | FACT(REFUSES),
     .text = "after a refusal the leader does not lower nextIndex far enough"},
    {.needs = FACT(BEHIND) | FACT(SNAPSHOT),
     .text = "the leader sends no snapshot when it lacks the entries, or does not continue after "
             "it"},
    {.needs = FACT(BEHIND) | FACT(NEW_LEADER),
     .needs_one = FACT(REFUSES) | FACT(UNDECODED),
     .text = "the follower " REPLACED_ENTRY},

    /* Each refusal answers an append, so the leader does retry. */
    {.needs = FACT(BEHIND) | FACT(FAULT),
     .excluded_by = FACT(REFUSES),
     .text = "the leader does not retry after a message is lost"},
};

void raft_guest_list_standstill_causes(uint32_t facts, char *text, size_t bytes)
{
    for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++) {
        if (raft_rules_cause_fits(&causes[i], facts)) {
            raft_text_join(text, bytes, "\n", "%s", causes[i].text);
        }
    }
}
