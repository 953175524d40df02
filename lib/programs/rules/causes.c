/* SPDX-License-Identifier: MIT
 *
 * The usual causes of each broken rule. A verdict names the first three that fit what was seen.
 */
#include "rules/causes.h"

#include "base/text.h"

#define RULE(name) RAFT_PROGRAM_RULE_##name
#define ALWAYS_CUTS                                                                                \
    "append_entries always truncates the log after the previous entry, even for a message that "   \
    "arrives "                                                                                     \
    "late"
#define SNAPSHOT_CUTS                                                                              \
    "install_snapshot deletes the entries that follow the snapshot, or installs an old one"

#define STAYS_LEADER                                                                               \
    "a former leader keeps sending appends in a higher term: it does not step down, or it reads "  \
    "the term after stepping down"
#define NO_ELECTION "a node becomes leader without an election"

#define OLD_VOTES                                                                                  \
    "a candidate counts the votes of an earlier election after its term has changed: it must "     \
    "check its term and role again when a reply arrives"

struct rule_cause {
    enum raft_program_rule rule;
    uint32_t clues; /* all of which it requires */
    const char *text;
};

static const struct rule_cause usual[] = {
    {RULE(ONE_VOTE), 0, "request_vote does not check or does not set votedFor"},
    {RULE(ONE_VOTE), 0, "votedFor is cleared although the term is unchanged"},
    {RULE(ONE_VOTE), 0,
     "a thread reads the term for its vote request too late, after the term has changed"},
    {RULE(VOTE_KEPT), 0,
     "the vote is not stored and synced before the response, or is not read on startup"},
    {RULE(VOTE_KEPT), 0,
     "request_vote compares votedFor wrongly, clears it although the term is unchanged, or grants "
     "a vote for an older term"},
    {RULE(VOTE_KEPT), 0, "the term is not stored with the vote"},
    {RULE(TERM_KEPT), 0,
     "the term is not stored and synced before the response, or is not read on startup"},
    {RULE(TERM_KEPT), 0, "a request from an older term is not rejected"},
    {RULE(LOG_KEPT), RAFT_CLUE_LATE_APPEND, ALWAYS_CUTS},
    {RULE(LOG_KEPT), RAFT_CLUE_SNAPSHOT_IN_PROOF, SNAPSHOT_CUTS},
    {RULE(LOG_KEPT), 0,
     "entries are not stored and synced before the response, or are not read on startup"},
    {RULE(LOG_KEPT), RAFT_CLUE_SNAPSHOT, "after a snapshot the last index or term is wrong"},
    {RULE(LOG_KEPT), 0, "append_entries reports success without comparing the previous entry"},
    {RULE(LOG_CUT), RAFT_CLUE_SNAPSHOT_IN_PROOF, SNAPSHOT_CUTS},
    {RULE(LOG_CUT), 0, ALWAYS_CUTS},
    {RULE(LOG_CUT), RAFT_CLUE_SNAPSHOT,
     "after a snapshot the length of the array is used as the last index"},
    {RULE(LOG_CUT), 0, "append_entries reports success without comparing the previous entry"},
    {RULE(UP_TO_DATE), 0,
     "request_vote does not compare the last terms first and then the last indexes"},
    {RULE(UP_TO_DATE), RAFT_CLUE_RESTART,
     "the voter has lost entries in a restart, because they were not stored and synced"},
    {RULE(UP_TO_DATE), RAFT_CLUE_SNAPSHOT,
     "after a snapshot the voter's last index or term is wrong"},
    {RULE(UP_TO_DATE), RAFT_CLUE_SHORTER_APPEND,
     "the voter has lost entries through an append_entries that arrived late or has an older term"},
    {RULE(COMPLETE_LEADER), RAFT_CLUE_HAD_ENTRIES | RAFT_CLUE_RESTART,
     "the node once had these entries: it does not store its log, or does not read it on startup"},
    {RULE(COMPLETE_LEADER), RAFT_CLUE_HAD_ENTRIES,
     "the node has deleted entries that did not conflict, or reports the wrong last index"},
    {RULE(COMPLETE_LEADER), RAFT_CLUE_SHORTER_LOG,
     "the entry was committed without a majority, or a voter has granted its vote to a shorter log "
     "than its own"},
    {RULE(COMPLETE_LEADER), RAFT_CLUE_OLDER_LOG,
     "the entry was committed without a majority, or a voter has granted its vote to a log with an "
     "older last term"},
    {RULE(COMPLETE_LEADER), 0, "a follower has deleted entries that did not conflict"},
    {RULE(COMPLETE_LEADER), RAFT_CLUE_RESTART,
     "a voter has lost entries in a restart, because they were not stored and synced"},
    {RULE(LAST_ENTRY), RAFT_CLUE_SNAPSHOT, "after a snapshot the last index or term is wrong"},
    {RULE(LAST_ENTRY), 0, "entries were lost"},
    {RULE(MAJORITY), RAFT_CLUE_OLD_REPLY, "the candidate counts a vote from an older term"},
    {RULE(MAJORITY), RAFT_CLUE_COPY, "the candidate counts a vote twice"},
    {RULE(MAJORITY), RAFT_CLUE_REFUSAL, "the candidate counts refusals as votes"},
    {RULE(MAJORITY), 0,
     "the quorum is too small or counts only the nodes that respond, or the node counts its own "
     "vote twice"},
    {RULE(MAJORITY), RAFT_CLUE_LED_BEFORE,
     "a former leader reads the term for its message after it has stepped down, or it adopts a "
     "higher term but remains the leader"},
    {RULE(MAJORITY), RAFT_CLUE_LATER_TERM, "the votes of an earlier election are not cleared"},
    {RULE(ONE_LEADER), RAFT_CLUE_RESTART,
     "a node does not store its term and vote, and uses a term again after a restart"},
    {RULE(ONE_LEADER), 0, "a node votes twice"},
    {RULE(ONE_LEADER), 0,
     "a candidate wins with too few votes, or counts refusals or votes from an older term"},
    {RULE(ONE_LEADER), RAFT_CLUE_LED_BEFORE,
     "a former leader sends append_entries with a term that it has read after it stepped down"},
    {RULE(APPEND_ONLY), 0, "a new leader truncates its log at the commit index"},
    {RULE(APPEND_ONLY), 0,
     "prev_log_index is wrong, or a leader sends an old entry with its own term"},
    {RULE(APPEND_ONLY), 0,
     "last_log_index is the length of the log, and the node has lost an entry as a follower"},
    {RULE(STEP_BACK), 0, "the term is not compared in every request and every response"},
    {RULE(STEP_BACK), 0, "the thread that sends heartbeats does not check the role"},
    {RULE(COMMIT_MAJORITY), RAFT_CLUE_OLD_REPLY, "a response from an older term is counted"},
    {RULE(COMMIT_MAJORITY), RAFT_CLUE_COPY, "a duplicated response is counted"},
    {RULE(COMMIT_MAJORITY), RAFT_CLUE_LED_BEFORE, "matchIndex is not reset after an election"},
    {RULE(COMMIT_MAJORITY), 0,
     "matchIndex is set from nextIndex or the current length of the log, and not from the request"},
    {RULE(COMMIT_MAJORITY), 0,
     "the majority is too small (it must be more than half of all nodes)"},
    {RULE(COMMIT_MAJORITY), RAFT_CLUE_SNAPSHOT,
     "after a snapshot an array offset is compared with an index"},
    {RULE(COMMIT_TERM), 0, "the leader does not check that the entry is from its current term"},
    {RULE(COMMIT_TERM), RAFT_CLUE_LED_BEFORE, "matchIndex is not reset after an election"},
    {RULE(COMMITTED_STAY), 0,
     "a node voted for an outdated log, or a leader committed an entry without a majority or from "
     "an older term"},
    {RULE(COMMITTED_STAY), RAFT_CLUE_RESTART, "entries were lost in a restart"},
    {RULE(COMMITTED_STAY), 0,
     "entries were lost through an append_entries that arrived late or has an older term"},
    {RULE(COMMITTED_STAY), 0, "a leader sends an old entry with its own term"},
    {RULE(SAME_COMMAND), 0,
     "a follower commits beyond the last entry of the message, or does not compare prev_log_term"},
    {RULE(SAME_COMMAND), 0, "a leader commits too early"},
    {RULE(SAME_COMMAND), RAFT_CLUE_SNAPSHOT,
     "a snapshot and entries are applied in the wrong order"},
    {RULE(UNCOMPARED), 0,
     "the follower takes the minimum of leaderCommit and the length of its log, or commits "
     "although it rejects the message"},
    {RULE(APPLY_ORDER), RAFT_CLUE_RESTART,
     "lastApplied is wrong after a restart, or a later save has erased the stored snapshot"},
    {RULE(APPLY_ORDER), RAFT_CLUE_SNAPSHOT,
     "an installed snapshot is not applied before the next entry, does not set lastApplied, or is "
     "older than what was applied"},
    {RULE(APPLY_ORDER), 0, "several threads apply entries"},
    {RULE(APPLY_ORDER), 0, "an entry, such as a no-op, is not sent on applyCh"},
    {RULE(PREV_ENTRY), 0, "append_entries does not compare the term of the previous entry"},
    {RULE(TERM_RISES), 0, "append_entries adopts the term of the request without comparing it"},
};

/* For a node that sends appends in a term in which it has not asked for votes. The clues are those
 * of its last campaign. Returns whether they leave only one cause. */
static bool explain_missing_election(uint32_t clues, char *text, size_t bytes)
{
    bool has_led = (clues & RAFT_CLUE_LED_BEFORE) != 0;
    if (has_led && (clues & RAFT_CLUE_OLD_REPLY) != 0) {
        raft_text_append(text, bytes, OLD_VOTES "; " STAYS_LEADER);
        return false;
    }

    /* A thread may handle a vote long after it has arrived, which no message shows. */
    if (has_led) {
        raft_text_append(text, bytes, STAYS_LEADER "; " OLD_VOTES);
        return false;
    }

    if ((clues & (RAFT_CLUE_OLD_VOTE | RAFT_CLUE_OLD_REPLY)) != 0) {
        raft_text_append(text, bytes,
                         OLD_VOTES "; a new leader reads the term for its first append after it "
                                   "has stepped down");
        return false;
    }
    if ((clues & RAFT_CLUE_REFUSAL) != 0) {
        raft_text_append(text, bytes,
                         NO_ELECTION "; a candidate counts refusals from an older term as votes");
        return false;
    }

    raft_text_append(text, bytes, NO_ELECTION);
    return true;
}

bool raft_rules_causes(enum raft_program_rule rule, uint32_t clues, char *text, size_t bytes)
{
    if ((clues & RAFT_CLUE_NO_CAMPAIGN) != 0) {
        return explain_missing_election(clues, text, bytes);
    }

    uint32_t count = 0;
    for (size_t i = 0; i < sizeof usual / sizeof usual[0] && count < RAFT_RULES_CAUSES_MAX; i++) {
        if (usual[i].rule == rule && (usual[i].clues & ~clues) == 0) {
            raft_text_append(text, bytes, "%s%s", count++ > 0 ? "; " : "", usual[i].text);
        }
    }

    /* The messages that prove this violation show its cause too. */
    return rule == RULE(PREV_ENTRY);
}
