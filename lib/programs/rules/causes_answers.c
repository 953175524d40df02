/* SPDX-License-Identifier: MIT
 *
 * The usual causes of a wrong answer or a lost write. A verdict names the first three that fit the
 * clues (causes.h).
 */
#include "base/text.h"
#include "rules/causes.h"

#define CLUE(name) RAFT_ANSWER_##name
#define READERS    (CLUE(BY_FOLLOWER) | CLUE(BY_OLD_LEADER) | CLUE(BY_NEW_LEADER) | CLUE(BY_LEADER))

/* Each of these explains the answer without any loss of data. */
#define EXPLAINED (CLUE(REFUSED_WRITE) | CLUE(UNREPLICATED))

#define LATE_REPLIES                                                                               \
    "a leader confirms its leadership for a read with replies to heartbeats that it has sent "     \
    "before the read began"

/* The likeliest come first. An old leader answers from its own state, whatever its successors have
 * in their logs. A write that is applied twice brings back an old value, but removes no key. */
static const struct raft_rules_cause answer_causes[] = {
    {.needs = CLUE(BANK), .text = "another client has made a debit"},
    {.needs = CLUE(REFUSED_WRITE),
     .text = "a request is refused but applied later: if that can happen, the response must leave "
             "the outcome open, as error 0 of a stdio node does"},
    {.needs = CLUE(WRONG_CAS),
     .text = "a node evaluates a cas against its own store before the commit, or compares "
             "incorrectly"},
    {.needs = CLUE(UNREPLICATED),
     .text =
         "a write is acknowledged before it is committed: no majority could have had it by then"},
    {.needs = CLUE(DISK_ERROR), .excluded_by = EXPLAINED, .text = RAFT_RULES_IGNORED_ERROR},
    {.needs = CLUE(POWER_CUT),
     .excluded_by = EXPLAINED,
     .text = "a write is acknowledged before it is synced, so a power cut loses it"},
    {.needs_one = READERS, .excluded_by = EXPLAINED}, /* add_stale_read() writes its text. */
    {.needs = CLUE(DUPLICATED),
     .text = "a request is applied twice: a node forwards it, and the node or the link repeats it "
             "(--faults all,-duplicate disables duplicates)"},
    {.needs = CLUE(FORWARDED),
     .excluded_by = CLUE(DUPLICATED) | CLUE(LACKS_KEY) | CLUE(UNREPLICATED),
     .text = "a request is applied twice: a node forwards it, and the node or the link repeats it"},
    {.needs = CLUE(SNAPSHOT),
     .excluded_by = CLUE(UNREPLICATED),
     .text = "a snapshot lacks data, or does not match its index"},
    {.needs = CLUE(RESTART),
     .excluded_by = EXPLAINED,
     .text = "a write is acknowledged before it is stored, or a restarted node does not reload and "
             "reapply its whole log"},
    {.needs = CLUE(LOST_WRITE) | CLUE(ELECTION),
     .excluded_by = CLUE(RESTART) | CLUE(UNREPLICATED) | CLUE(OLD_LEADER_SEEN),
     .text = "a committed entry was replaced: a leader commits an entry of an older term, or takes "
             "a follower's last index for its match index, or a follower deletes entries that do "
             "not conflict"},
    {.needs = CLUE(OLD_LEADER_SEEN) | CLUE(READER_HEARD),
     .excluded_by = EXPLAINED,
     .text = LATE_REPLIES},
    {.needs = CLUE(BY_OLD_LEADER) | CLUE(READER_HEARD) | CLUE(RECIPE),
     .excluded_by = EXPLAINED | CLUE(OLD_LEADER_SEEN) | CLUE(LOST_WRITE),
     .text = LATE_REPLIES},
    {.needs = CLUE(ELECTION),
     .excluded_by = EXPLAINED | CLUE(OLD_LEADER_SEEN),
     .text = "a write is acknowledged before it is committed or after its entry was replaced, or a "
             "voter grants its vote to an outdated log"},
    {.needs = CLUE(RECIPE),
     .text = "a recipe rule (ok, value, missing, refused) matches a response that means something "
             "else"},
    {.needs = CLUE(ELECTION),
     .excluded_by = CLUE(UNREPLICATED) | CLUE(OLD_LEADER_SEEN),
     .text = "a follower stores or applies entries that it was not sent, and later becomes the "
             "leader: check prev_log_term and leader_commit"},
    {.excluded_by = EXPLAINED | CLUE(OLD_LEADER_SEEN),
     .text = "the store loses a value, or a node skips or repeats entries when it applies them"},
    {.needs = CLUE(SHARED),
     .excluded_by = CLUE(REFUSED_WRITE),
     .text = "another client has written or deleted this data"}};

/* The Raft is ours, so the user's mistake lies between the port and the library. */
static const struct raft_rules_cause embedded_causes[] = {
    {.excluded_by = CLUE(REFUSED_WRITE) | CLUE(OLD_LEADER_SEEN),
     .text = "the service responds before the commit, as right after raftctl_submit, or reports "
             "RAFTCTL_UNKNOWN as a success"},
    {.needs_one = READERS,
     .excluded_by = EXPLAINED,
     .text = "the service reads its state without raftctl_ask"},
    {.excluded_by = CLUE(LACKS_KEY) | CLUE(UNREPLICATED),
     .text = "the service resends a command after RAFTCTL_UNKNOWN"},
    {.needs_one = CLUE(SNAPSHOT) | CLUE(RESTART) | CLUE(ELECTION),
     .excluded_by = EXPLAINED,
     .text = "snapshot omits a field, or restore does not read it"},
    {.text = "the put and get steps misread a response"}};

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
    if ((clues & CLUE(EMBEDDED)) != 0) {
        for (size_t i = 0; i < sizeof embedded_causes / sizeof embedded_causes[0]; i++) {
            if (raft_rules_cause_fits(&embedded_causes[i], clues)) {
                raft_text_join(text, bytes, "; ", "%s", embedded_causes[i].text);
            }
        }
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
        const struct raft_rules_cause *cause = &answer_causes[i];
        if (!raft_rules_cause_fits(cause, clues) || count == RAFT_RULES_CAUSES_MAX) {
            continue;
        }

        raft_text_append(text, bytes, "%s", count++ > 0 ? "\n" : "");
        if (cause->text != nullptr) {
            raft_text_append(text, bytes, "%s", cause->text);
        } else {
            add_stale_read(clues, text, bytes);
        }
    }
}
