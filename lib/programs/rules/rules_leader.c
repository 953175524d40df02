/* SPDX-License-Identifier: MIT
 *
 * Judges a user's program as a leader, by its messages alone. There are four rules:
 * - It steps down when it learns of a higher term (judge_late_leader).
 * - It has the votes of a majority (judge_election).
 * - It only appends to its log (judge_length).
 * - It commits only what a majority has, and counts copies only in its own term (judge_commit).
 *
 * A false report is worse than a missed one. A message or field that raftctl does not understand is
 * "unread", and may be a vote or an acknowledgement. So it sets a flag has_unread_*, which turns
 * off the rules that count those. If the program's protocol is known (`is_exact`), fewer doubts
 * apply.
 *
 * The raft_rules_*() functions collect the evidence in facts->rules (rules.h). `explained` is the
 * commit index up to which nothing remains to be judged. VERDICT() names the rule, the term, and
 * the messages that prove the mistake.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "dialect/keys.h"
#include "rules/facts_state.h"

typedef unsigned long long ull;

/* A leader that ignores a higher term is reported only after so many further appends. */
enum { LATE_APPENDS_MIN = 3 };

/* -- step down ----------------------------------------------------------------------------------*/

/* Remembers the first message that tells a leader of a higher term. */
static void note_higher_term(struct raft_facts *facts, const struct raft_program_message *message)
{
    struct raft_program_higher *higher = &facts->rules.higher;
    if (facts->role != RAFT_ROLE_LEADER || message->meaning.term <= facts->term ||
        higher->led == facts->term) {
        return;
    }

    bool is_reply = message->reply_to >= 0;
    *higher = (struct raft_program_higher){.led = facts->term,
                                           .term = message->meaning.term,
                                           .from = message->from,
                                           .is_reply = is_reply,
                                           .id = is_reply ? message->reply_to : message->id,
                                           .seq = facts->seq};
}

/* Reports a leader that goes on after it has learnt of a higher term; higher->read is the time of
 * that. A correct program may repeat old messages or print them late. So an append counts only if
 * it comes an election timeout later, and its receiver has refused the previous one. The counted
 * appends must span half a timeout. */
static void judge_late_leader(struct raft_facts *facts, const struct raft_program_message *message)
{
    struct raft_program_higher *higher = &facts->rules.higher;
    raft_time timeout = facts->options.election_timeout;
    uint64_t bit = raft_facts_bit(facts, message->to);
    if (higher->led != message->meaning.term || higher->read == 0 ||
        facts->now < higher->read + timeout || (higher->refused & bit) == 0) {
        return;
    }

    higher->refused &= ~bit;
    if (higher->late == 0) {
        higher->late = facts->now;
    }
    higher->repeats++;

    if (higher->repeats >= LATE_APPENDS_MIN && facts->now >= higher->late + timeout / 2) {
        char source[64];
        (void)snprintf(source, sizeof source,
                       higher->is_reply ? "the answer to its message %s to n%u"
                                        : "message %s of n%u",
                       ID_TEXT(higher->id), higher->from);
        raft_rules_report(facts,
                          VERDICT(STEP_BACK, higher->led,
                                  {higher->is_reply ? message->from : higher->from, higher->id},
                                  {message->from, message->id}),
                          "n%u still leads term %llu (its message %s), %llu ms after it read of "
                          "term %llu in %s",
                          facts->options.self, (ull)higher->led, ID_TEXT(message->id),
                          (ull)((facts->now - higher->read) / 1000), (ull)higher->term, source);
    }
}

/* -- messages that are not known ----------------------------------------------------------------*/

/* Votes and acknowledgements may have unknown names, or come in other messages. Sets the flags that
 * turn off the rules which count them. */
void raft_rules_note_unknown(struct raft_facts *facts, const struct raft_program_message *message,
                             const struct raft_program_requests *requests)
{
    struct raft_program_rules *rules = &facts->rules;
    bool is_received = message->to == facts->options.self;
    enum raft_message_type request = raft_program_requests_type(requests, message->reply_to);

    /* A message with a term, or an answer to an append, may carry or acknowledge entries, unless
     * its name says that it is something else. */
    bool may_replicate = (message->has_term || request == RAFT_MESSAGE_APPEND) &&
                         !raft_program_matches("*[Vv]ote* *napshot* *error*", message->type);

    rules->has_unread_votes |= request == RAFT_MESSAGE_VOTE;

    bool is_client_traffic =
        raft_program_matches("read read_ok write write_ok cas cas_ok error", message->type);
    bool may_tell_commit = is_received && !is_client_traffic;
    if ((may_replicate || may_tell_commit) && !raft_facts_doubts_commits(facts)) {
        raft_text_format(rules->commit_doubt, sizeof rules->commit_doubt,
                         "the message %s is not understood; if it is a Raft message, name its type "
                         "in program_fields or --fields",
                         message->type);
    }
    rules->has_unread_replication |= may_replicate;
    rules->has_unread_commit |= may_tell_commit;

    if (is_received && facts->role == RAFT_ROLE_CANDIDATE) {
        rules->unread_term = facts->term; /* It may be a vote in this term. */
    }

    /* A request that may change the log counts like an append of a later leader. */
    if (is_received && message->reply_to < 0 &&
        (may_replicate || strstr(message->type, "napshot") != nullptr)) {
        rules->appends_term = MAX(rules->appends_term, facts->term + 1);
    }
}

/* Sets the same flags for a message of Raft that lacks its result, its entries or their index. */
static void note_unread(struct raft_program_rules *rules,
                        const struct raft_program_message *message)
{
    uint32_t needed = RAFT_PROGRAM_BIT(ENTRIES) | RAFT_PROGRAM_BIT(SUCCESS);
    if (message->has_entries) {
        needed |= RAFT_PROGRAM_BIT(PREV_LOG_INDEX) | RAFT_PROGRAM_BIT(PREV_LOG_TERM);
    }

    uint32_t lacked = needed & message->missing;
    if (lacked != 0 && !rules->has_unread_replication) {
        rules->has_unread_replication = true;
        raft_text_format(rules->commit_doubt, sizeof rules->commit_doubt,
                         "the field %s of the message %s is missing or does not match the log; if "
                         "it has a different name, set that in program_fields or --fields",
                         raft_program_field_name((enum raft_program_field)__builtin_ctz(lacked)),
                         message->type);
    }

    rules->has_unread_votes |= raft_facts_lacks(message->missing, RAFT_PROGRAM_VOTE_GRANTED);
}

void raft_rules_sent(struct raft_facts *facts, const struct raft_program_message *message,
                     const struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->meaning;
    struct raft_program_higher *higher = &facts->rules.higher;

    /* Only its reply to an append of a higher term proves that it has read that term. A correct
     * program may ignore a request for a vote, or a late reply. */
    if (higher->read == 0 && meaning->type == RAFT_MESSAGE_APPEND_REPLY && request != nullptr &&
        meaning->term != 0 && message->reply_to >= 0 && request->term > higher->led &&
        request->seq >= higher->seq) {
        higher->read = facts->now;
    }

    if (meaning->term > higher->led) { /* It has stepped down. */
        higher->read = 0;
    }

    if (meaning->type == RAFT_MESSAGE_APPEND) {
        judge_late_leader(facts, message);
    }

    note_unread(&facts->rules, message);
}

/* Notes what a message to the program shows: how far it may commit, a higher term, a refusal of its
 * own term, or an acknowledgement. */
void raft_rules_received(struct raft_facts *facts, const struct raft_program_message *message,
                         const struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->meaning;
    struct raft_program_rules *rules = &facts->rules;

    if (meaning->type == RAFT_MESSAGE_APPEND) {
        const struct raft_append *append = &meaning->append;
        raft_index allowed_commit = MIN(append->commit, append->prev_index + append->count);
        rules->appends_term = MAX(rules->appends_term, meaning->term);
        rules->appends_seq = facts->seq;
        rules->bound = MAX(rules->bound, allowed_commit);
        rules->explained = MAX(rules->explained, append->commit);
        note_higher_term(facts, message);
    } else if (request != nullptr && !request->is_pre) {
        note_higher_term(facts, message);
        if (request->term == rules->higher.led && meaning->term > request->term) {
            rules->higher.refused |= raft_facts_bit(facts, message->from);
        }
    }

    if (meaning->type == RAFT_MESSAGE_APPEND_REPLY && meaning->append_reply.ok) {
        rules->has_acks = true;
        if (request == nullptr || message->reply_to < 0 || !raft_facts_has_prev(request->missing)) {
            /* It is not certain which entries the reply means, so it counts for all of them. */
            raft_facts_peer(facts, message->from)->acked = raft_program_log_last(&facts->log);
            raft_rules_acknowledged(facts);
        }
    }

    note_unread(rules, message);

    /* A commit index in such a field could explain a commit that has no visible majority. */
    if (message->has_commit && !rules->has_unread_commit) {
        rules->has_unread_commit = true;
        raft_text_format(rules->commit_doubt, sizeof rules->commit_doubt,
                         "a field of %s with \"commit\" in its name may carry a commit index; if "
                         "it has no effect, add ignore=FIELD to program_fields or --fields",
                         message->type);
    }
}

/* -- commits ------------------------------------------------------------------------------------*/

/* Returns how many nodes vote. One that the program has never asked for a vote may be a learner,
 * and does not count. */
static uint32_t count_voters(const struct raft_facts *facts)
{
    uint64_t asked = facts->rules.asked | raft_facts_bit(facts, facts->options.self);
    return facts->rules.asked == 0 || facts->rules.is_exact ? facts->options.config.count
                                                            : (uint32_t)__builtin_popcountll(asked);
}

/* Returns the highest entry that a majority has, the leader included. */
static raft_index find_majority_index(const struct raft_facts *facts)
{
    uint32_t members = facts->options.config.count;
    raft_index last = raft_program_log_last(&facts->log);
    raft_index best = 0;

    for (uint32_t i = 0; i < members; i++) {
        uint32_t count = 1; /* the leader; its own place in peers has acked 0 */
        for (uint32_t k = 0; k < members; k++) {
            if (facts->peers[k].acked >= facts->peers[i].acked) {
                count++;
            }
        }
        if (count > count_voters(facts) / 2 && facts->peers[i].acked > best) {
            best = facts->peers[i].acked;
        }
    }

    return MIN(best, last);
}

void raft_rules_acknowledged(struct raft_facts *facts)
{
    raft_index majority_index = find_majority_index(facts);
    raft_term term;

    /* Raft paper, 5.4.2: a majority commits only an entry of the leader's own term. */
    if (majority_index > facts->rules.explained &&
        raft_program_log_term(&facts->log, majority_index, &term) && term == facts->term) {
        facts->rules.explained = majority_index;
    }
}

/* Reports a commit index without a majority, or one that counts copies of an older term's entry. */
static void judge_commit(struct raft_facts *facts, const struct raft_program_message *message)
{
    struct raft_program_rules *rules = &facts->rules;
    raft_index commit = message->meaning.append.commit;
    raft_index majority_index = find_majority_index(facts);
    raft_term term;

    uint32_t copies = 1;   /* of the entry `commit`, with that of the leader */
    uint64_t refusers = 0; /* bit i = member i has refused that entry */
    for (uint32_t i = 0; i < facts->options.config.count; i++) {
        const struct raft_program_peer *peer = &facts->peers[i];
        if (peer->acked >= commit) {
            copies++;
        }
        if (peer->refused >= commit && peer->refused > peer->acked) {
            refusers |= UINT64_C(1) << i;
        }
    }

    /* Acknowledgements may be unread, or an earlier process of this term may have got them. */
    bool may_miss_acks =
        rules->has_unread_replication || !rules->has_acks || rules->resumed_term == facts->term;
    /* A commit is not judged if it is explained already, or if the term of its entry is not known.
     * An entry that all nodes have is safe, whatever its term (section 5.4.2). */
    if (commit <= rules->explained || may_miss_acks || copies == facts->options.config.count ||
        !raft_program_log_term(&facts->log, commit, &term) || term == 0) {
        return;
    }

    /* The leader commits entries that seem refused, so we may have misread the refusal: no report.
     * If it even sends this commit index to a node that has refused, commits are not judged
     * again. */
    if (refusers != 0 && !rules->is_exact) {
        if ((refusers & raft_facts_bit(facts, message->to)) != 0) {
            rules->has_unread_replication = true;
            raft_text_format(rules->commit_doubt, sizeof rules->commit_doubt,
                             "it commits entries that n%u seems to have refused; if the reply "
                             "was misread, name success in program_fields or --fields",
                             message->to);
        }
        return;
    }

    rules->explained = commit; /* It is judged only once. */

    /* An entry of an older term may have been committed earlier, without our knowledge. */
    bool may_be_inherited = rules->has_unread_commit || rules->may_inherit;
    bool is_allowed = term < facts->term ? may_be_inherited : commit <= majority_index;
    if (is_allowed) {
        return;
    }

    if (commit <= majority_index) {
        raft_rules_report(facts, VERDICT(COMMIT_TERM, facts->term, {message->from, message->id}),
                          "n%u leads term %llu and committed entry %llu of term %llu (its message "
                          "%s), but no majority has acknowledged an entry of its own term",
                          facts->options.self, (ull)facts->term, (ull)commit, (ull)term,
                          ID_TEXT(message->id));
    } else {
        raft_rules_report(facts,
                          VERDICT(COMMIT_MAJORITY, facts->term, {message->from, message->id}),
                          "n%u committed entry %llu in term %llu (its message %s), but only %u of "
                          "%u nodes have acknowledged it, itself included",
                          facts->options.self, (ull)commit, (ull)facts->term, ID_TEXT(message->id),
                          copies, facts->options.config.count);
    }
}

/* Reports a leader that sends an entry of its own term at an index which its log had already
 * reached when it asked for votes. */
static void judge_length(struct raft_facts *facts, const struct raft_program_message *message,
                         struct raft_last last)
{
    const struct raft_program_rules *rules = &facts->rules;
    if (rules->campaign == facts->term && last.term == facts->term &&
        message->meaning.append.count > 0 && last.index <= rules->campaign_last) {
        raft_rules_report(facts,
                          VERDICT(APPEND_ONLY, facts->term, {message->from, rules->campaign_id},
                                  {message->from, message->id}),
                          "n%u leads term %llu and sends entry %llu with this term (its message "
                          "%s), but as a candidate it said that its log already reaches so far "
                          "(its message %s)",
                          facts->options.self, (ull)facts->term, (ull)last.index,
                          ID_TEXT(message->id), ID_TEXT(rules->campaign_id));
    }
}

/* Judges the first append of a leader: it must have asked for votes, and have got a majority. */
static void judge_election(struct raft_facts *facts, const struct raft_program_message *message)
{
    const struct raft_program_rules *rules = &facts->rules;
    uint32_t votes = (uint32_t)__builtin_popcountll(facts->votes);
    bool are_votes_known = !rules->has_unread_votes && rules->unread_term != facts->term &&
                           rules->campaign == facts->term;

    bool needs_own_vote = votes - 1 <= count_voters(facts) / 2; /* The others are no majority. */
    if (are_votes_known && needs_own_vote) {
        raft_rules_use_own_vote(facts, message->id);
    }

    if (are_votes_known && votes <= count_voters(facts) / 2) {
        raft_rules_report(facts, VERDICT(MAJORITY, facts->term, {message->from, message->id}),
                          "n%u leads term %llu (its message %s) with %u of %u votes, its own "
                          "included",
                          facts->options.self, (ull)facts->term, ID_TEXT(message->id), votes,
                          facts->options.config.count);
    } else if (rules->asked_term < facts->term && !rules->has_unread_votes &&
               !rules->has_unread_commit &&
               (raft_facts_has_prev(message->missing) || rules->hides_prev)) {
        /* It has not asked for votes in this term, and no unread message can have done that. The
         * append has a previous entry, so it is no bare heartbeat, which followers may send too. */
        raft_rules_report(facts, VERDICT(MAJORITY, facts->term, {message->from, message->id}),
                          "n%u leads term %llu (its message %s), in which it has not asked for "
                          "votes",
                          facts->options.self, (ull)facts->term, ID_TEXT(message->id));
    }
}

/* At a leader's first append, notes what it may know from before the messages that we have seen.
 * Such knowledge excuses a commit without visible acknowledgements. */
static void note_inherited(struct raft_facts *facts, const struct raft_append *append)
{
    struct raft_program_rules *rules = &facts->rules;
    /* Its first commit index may come from a snapshot or from the disk. */
    rules->explained = MAX(rules->explained, append->commit);

    /* If it sends 0, and its first process began with data, the stored index may come later. */
    rules->may_inherit = append->commit == 0 && rules->process == 1 &&
                         (rules->restart_term > 0 || facts->log.base > 0);

    /* An earlier process may have led this term, and got acknowledgements unseen by us. */
    bool saw_no_election = rules->asked_term == 0 && rules->appends_seq == 0;
    rules->resumed_term = saw_no_election || facts->term == rules->restart_term ? facts->term : 0;
}

void raft_rules_judge_append(struct raft_facts *facts, const struct raft_program_message *message,
                             bool is_new)
{
    const struct raft_append *append = &message->meaning.append;
    struct raft_program_rules *rules = &facts->rules;

    rules->has_unread_votes |= rules->campaign == 0; /* No request for votes was seen. */
    if (is_new) {
        judge_election(facts, message);
        note_inherited(facts, append);
    }

    if (!raft_facts_has_prev(message->missing)) {
        return;
    }

    struct raft_last last = {append->prev_index + append->count, append->prev_term};
    if (append->count > 0) {
        last.term = append->entries[append->count - 1].term;
    }
    judge_length(facts, message, last);

    raft_rules_note_had(facts, &(struct raft_program_had){.term = facts->term,
                                                          .last = last,
                                                          .leader = facts->options.self,
                                                          .id = message->id});

    if (!raft_facts_lacks(message->missing, RAFT_PROGRAM_LEADER_COMMIT)) {
        judge_commit(facts, message);
        rules->bound = MAX(rules->bound, append->commit);
    }
}
