/* SPDX-License-Identifier: MIT
 *
 * The usual causes of a wrong answer or a lost write. A verdict names the first three that fit the
 * clues (causes.h).
 */
#include "base/text.h"
#include "rules/causes.h"

#define CLUE(name) RAFT_ANSWER_##name
#define READERS    (CLUE(BY_FOLLOWER) | CLUE(BY_OLD_LEADER) | CLUE(BY_NEW_LEADER) | CLUE(BY_LEADER))

/* The likeliest come first. If the value of a refused write was read, no data was lost. */
static const struct answer_cause {
    uint32_t needs_one; /* of these clues; 0 = it needs none */
    uint32_t excluded_by;
    const char *text; /* NULL = add_stale_read() writes it */
} answer_causes[] = {
    {CLUE(BANK), 0, "another client has made a debit"},
    {CLUE(REFUSED_WRITE), 0,
     "a request is refused but applied later: if that can happen, the response must leave the "
     "outcome open, as error 0 of a stdio node does"},
    {CLUE(WRONG_CAS), 0,
     "a node evaluates a cas against its own store before the commit, or compares incorrectly"},
    {CLUE(DISK_ERROR), CLUE(REFUSED_WRITE), RAFT_RULES_IGNORED_ERROR},
    {CLUE(POWER_CUT), CLUE(REFUSED_WRITE),
     "a write is acknowledged before it is synced, so a power cut loses it"},
    {READERS, CLUE(REFUSED_WRITE), NULL},
    {CLUE(DUPLICATED), 0,
     "a request is applied twice: a node forwards it, and the node or the link repeats it "
     "(--faults all,-duplicate disables duplicates)"},
    {CLUE(FORWARDED), CLUE(DUPLICATED),
     "a request is applied twice: a node forwards it, and the node or the link repeats it"},
    {CLUE(SNAPSHOT), 0, "a snapshot lacks data, or does not match its index"},
    {CLUE(RESTART), CLUE(REFUSED_WRITE),
     "a write is acknowledged before it is stored, or a restarted node does not reload and reapply "
     "its whole log"},
    {CLUE(LOST_ENTRY), CLUE(RESTART),
     "a committed entry was replaced: a leader commits an entry of an older term, or takes a "
     "follower's last index for its match index, or a follower deletes entries that do not "
     "conflict"},
    {CLUE(LATE_REPLIES), CLUE(REFUSED_WRITE),
     "a leader confirms its leadership for a read with replies to heartbeats that it has sent "
     "before the read began"},
    {CLUE(ELECTION), CLUE(REFUSED_WRITE),
     "a write is acknowledged before it is committed or after its entry was replaced, or a voter "
     "grants its vote to an outdated log"},
    {CLUE(RECIPE), 0,
     "a recipe rule (ok, value, missing, refused) matches a response that means something else"},
    {CLUE(ELECTION), 0,
     "a follower stores or applies entries that it was not sent, and later becomes the leader: "
     "check prev_log_term and leader_commit"},
    {0, CLUE(REFUSED_WRITE),
     "the store loses a value, or a node skips or repeats entries when it applies them"},
    {CLUE(SHARED), CLUE(REFUSED_WRITE), "another client has written or deleted this data"}};

static bool may_be_lease_read(uint32_t clues)
{
    return (clues & CLUE(WRONG_CLOCK)) != 0 && (clues & CLUE(BY_OLD_LEADER)) != 0;
}

/* Names the nodes that may have answered: "a follower, an old leader or a leader that ..". */
static void add_readers(uint32_t clues, char *text, size_t bytes)
{
    static const struct {
        uint32_t clue;
        const char *name;
    } readers[] = {{CLUE(BY_FOLLOWER), "a follower"},
                   {CLUE(BY_OLD_LEADER), "an old leader"},
                   {CLUE(BY_NEW_LEADER), "a new leader that has not yet committed an entry"},
                   {CLUE(BY_LEADER), "a leader that has not yet applied the write"}};

    uint32_t left = clues & READERS;
    for (size_t i = 0; i < sizeof readers / sizeof readers[0]; i++) {
        if ((left & readers[i].clue) == 0) {
            continue;
        }

        bool is_first = left == (clues & READERS);
        left &= ~readers[i].clue;
        const char *separator = left == 0 ? " or " : ", ";
        raft_text_append(text, bytes, "%s%s", is_first ? "" : separator, readers[i].name);
    }
}

static void add_stale_read(uint32_t clues, char *text, size_t bytes)
{
    raft_text_append(text, bytes, "a read does not go through the log, so ");
    add_readers(clues, text, bytes);
    raft_text_append(text, bytes, " answers it");

    if (may_be_lease_read(clues)) {
        raft_text_append(text, bytes,
                         ": the clock fault may have made a lease outlast the leadership");
        return;
    }

    /* No server intends a stale read at its present leader, and the setting would hide that bug. */
    const uint32_t needed = CLUE(RECIPE) | CLUE(ROLE_SEEN);
    if ((clues & needed) == needed && (clues & (CLUE(BY_NEW_LEADER) | CLUE(BY_LEADER))) == 0) {
        raft_text_append(text, bytes, ": if that is intended, set reads: stale in the recipe");
    }
}

void raft_rules_answer_causes(uint32_t clues, char *text, size_t bytes)
{
    /* The Raft is ours, so the user's mistake lies between the port and the library. */
    if ((clues & CLUE(EMBEDDED)) != 0) {
        raft_text_append(text, bytes,
                         "the service responds before the commit, as right after raftctl_submit, "
                         "or reports RAFTCTL_UNKNOWN as a success; "
                         "it reads its state without raftctl_ask; it resends a command after "
                         "RAFTCTL_UNKNOWN; snapshot omits a field, or restore does not read it; "
                         "the put and get steps misread a response");
        return;
    }

    if (may_be_lease_read(clues) && (clues & CLUE(LEASES)) != 0) {
        raft_text_append(text, bytes,
                         "a clock fault made the lease of an old leader outlast its leadership: "
                         "lease reads are safe only while the clocks run at nearly the same speed");
        return;
    }

    uint32_t count = 0;
    for (size_t i = 0; i < sizeof answer_causes / sizeof answer_causes[0]; i++) {
        const struct answer_cause *cause = &answer_causes[i];
        bool fits = cause->needs_one == 0 || (clues & cause->needs_one) != 0;
        if (!fits || (clues & cause->excluded_by) != 0 || count == RAFT_RULES_CAUSES_MAX) {
            continue;
        }

        raft_text_append(text, bytes, "%s", count++ > 0 ? "\n" : "");
        if (cause->text != NULL) {
            raft_text_append(text, bytes, "%s", cause->text);
        } else {
            add_stale_read(clues, text, bytes);
        }
    }
}
