/* SPDX-License-Identifier: MIT
 *
 * Judges a program by the newest committed entry that it has acknowledged, rules.kept. A later
 * leader may replace any other entry, so rules.c can judge by those only for a term. This one stays
 * across all terms and restarts.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "rules/facts_state.h"

static bool can_trust_commits(const struct raft_facts *facts)
{
    return !raft_facts_doubts_commits(facts) && !facts->rules.has_unread_commit &&
           !facts->rules.ignores_replies;
}

void raft_rules_note_kept(struct raft_facts *facts, const struct raft_program_request *request)
{
    struct raft_program_rules *rules = &facts->rules;
    const struct raft_program_had *had = &rules->had;
    struct raft_last last = {MIN(request->commit, had->last.index), 0};
    bool has_acknowledged =
        had->term == request->term && had->leader != 0 && had->leader != facts->options.self;
    if (has_acknowledged && last.index > rules->kept.last.index &&
        raft_program_log_term(&facts->log, last.index, &last.term) && last.term != 0) {
        rules->kept = (struct raft_program_kept){
            .last = last, .term = had->term, .leader = had->leader, .id = had->id};
    }

    rules->kept.process = rules->process;
}

bool raft_facts_kept(const struct raft_facts *facts, raft_id leader, raft_term term,
                     struct raft_program_kept *kept)
{
    const struct raft_program_rules *rules = &facts->rules;
    /* Some programs refuse the first append of a term, all heartbeats, or what a snapshot covers.
     */
    bool must_accept = facts->leader == leader && facts->term == term &&
                       facts->accepts_heartbeats && rules->covered <= rules->kept.last.index;
    *kept = rules->kept;
    return kept->last.index != 0 && kept->process != rules->process && must_accept &&
           can_trust_commits(facts);
}

/* Does a candidate of `term`, whose log ends with `last`, certainly lack the entry? */
static bool lacks_entry(const struct raft_facts *facts, raft_term term, struct raft_last last)
{
    const struct raft_program_kept *kept = &facts->rules.kept;

    /* A candidate of that term or an earlier one may have asked before the entry was committed. */
    if (kept->last.index == 0 || term <= kept->term || !can_trust_commits(facts)) {
        return false;
    }

    /* Raft paper, 5.4.1: the later last term wins, and with equal terms the longer log. */
    if (last.term != kept->last.term) {
        return last.term < kept->last.term;
    }
    return raft_rules_ends_before(&facts->rules, last.index, kept->last.index);
}

void raft_rules_judge_own_end(struct raft_facts *facts, const struct raft_program_message *message)
{
    const struct raft_program_kept *kept = &facts->rules.kept;
    const struct raft_message *meaning = &message->meaning;
    const struct raft_last last = {meaning->vote.last_index, meaning->vote.last_term};
    if (!raft_facts_has_last(message->missing) || last.index >= kept->last.index ||
        !lacks_entry(facts, meaning->term, last)) {
        return;
    }

    struct raft_program_verdict *verdict =
        VERDICT(LOG_KEPT, kept->term, {kept->leader, kept->id}, {facts->options.self, message->id});
    if (kept->process == facts->rules.process) {
        verdict->rule = RAFT_PROGRAM_RULE_LAST_ENTRY;
    }
    raft_rules_report(
        facts, verdict,
        "n%u lost entry %" PRIu64 ", or reports its log wrongly: it acknowledged this "
        "committed entry in term %" PRIu64 ", but its message %s says that its log "
        "ends at %" PRIu64,
        facts->options.self, kept->last.index, kept->term, ID_TEXT(message->id), last.index);
}

void raft_rules_judge_granted_end(struct raft_facts *facts, raft_id candidate,
                                  const struct raft_program_request *request)
{
    const struct raft_program_kept *kept = &facts->rules.kept;
    if (!raft_facts_has_last(request->missing) ||
        !lacks_entry(facts, request->term, request->last)) {
        return;
    }

    raft_rules_report(
        facts,
        VERDICT(UP_TO_DATE, request->term, {kept->leader, kept->id}, {candidate, request->id}),
        "n%u voted for n%u in term %" PRIu64 " (its answer to message %s), whose log ends with "
        "entry %" PRIu64 " of term %" PRIu64 ", although it had the committed entry %" PRIu64
        " of term %" PRIu64 "%s",
        facts->options.self, candidate, request->term, ID_TEXT(request->id), request->last.index,
        request->last.term, kept->last.index, kept->last.term,
        kept->process == facts->rules.process ? "" : " before a restart");
}
