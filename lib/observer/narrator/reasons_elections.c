/* SPDX-License-Identifier: MIT
 *
 * Writes the sentences about past elections (reasons.h). A candidacy is one node's attempt to lead
 * a term, and a round is the election of a term (elections.h).
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/text.h"
#include "narrator/reasons.h"
#include "narrator/say.h"

void raft_reasons_start(const struct raft_candidacy *candidacy, char *text, size_t bytes)
{
    const struct raft_trigger *trigger = &candidacy->trigger;
    text[0] = '\0';
    if (trigger->kind == RAFT_TRIGGER_TRANSFER) {
        (void)snprintf(text, bytes, "n%u asked it to take over", trigger->leader);
    } else if (trigger->kind == RAFT_TRIGGER_PORT_CLOSED) {
        (void)snprintf(text, bytes, "it had found the port of n%u closed", trigger->leader);
    } else if (trigger->kind == RAFT_TRIGGER_COMMAND) {
        (void)snprintf(text, bytes, "a command told it to");
    } else if (trigger->kind == RAFT_TRIGGER_TIMEOUT && trigger->silence_ms > 0) {
        (void)snprintf(text, bytes, "it had not heard from a leader for %" PRIu64 " ms",
                       trigger->silence_ms);
    } else if (trigger->kind == RAFT_TRIGGER_TIMEOUT) {
        (void)snprintf(text, bytes, "it had not heard from a leader");
    }
}

void raft_reasons_timer(const struct raft_candidacy *candidacy, char *text, size_t bytes)
{
    const struct raft_trigger *trigger = &candidacy->trigger;
    char after[64] = "";
    text[0] = '\0';
    if (trigger->next == 0) {
        return;
    }

    if (trigger->silence_ms > 0) {
        (void)snprintf(after, sizeof after, ", after %" PRIu64 " ms without a leader",
                       trigger->silence_ms);
    }
    (void)snprintf(text, bytes, "n%u's timer expired first%s; n%u had %" PRIu64 " ms left.",
                   candidacy->id, after, trigger->next, trigger->next_ms);
}

/* Returns whom a node voted for in a term; 0 = unknown. */
static raft_id find_chosen(const struct raft_elections *elections, raft_term term, raft_id voter)
{
    for (size_t i = elections->count; i > 0; i--) {
        const struct raft_candidacy *candidacy = &elections->list[i - 1];
        const struct raft_answered *answer =
            candidacy->term == term ? raft_elections_answer(candidacy, voter, false) : nullptr;
        if (answer != nullptr &&
            (answer->answer == RAFT_ANSWER_GRANTED || answer->answer == RAFT_ANSWER_COUNTED)) {
            return candidacy->id;
        }
    }
    return 0;
}

void raft_reasons_refusal(const struct raft_elections *elections,
                          const struct raft_candidacy *candidacy,
                          const struct raft_answered *answer, char *text, size_t bytes)
{
    text[0] = '\0';
    if (answer->answer != RAFT_ANSWER_REFUSED || !answer->has_reason) {
        return;
    }

    /* A refusal is quoted in the present tense, which would be false for a former leader. */
    if (answer->reason == RAFT_VOTE_REASON_LEADER && answer->leads &&
        !raft_elections_leads(elections, answer->voter)) {
        (void)snprintf(text, bytes, "it was the leader at that time");
        if (answer->voter_log.index != 0 && raft_last_is_older(candidacy->log, answer->voter_log)) {
            raft_text_append(text, bytes, "; n%u's log was also behind", candidacy->id);
        }
        return;
    }

    const struct raft_refused_vote refusal = {
        .candidate = candidacy->id,
        .voter = answer->voter,
        .reason = answer->reason,
        .heard = answer->heard,
        .facts = {.candidate_log = candidacy->log,
                  .voter_log = answer->voter_log,
                  .voted_for = find_chosen(elections, candidacy->term, answer->voter),
                  .leads = answer->leads}};
    raft_refusals_reason(&refusal, text, bytes);
}

void raft_reasons_split(const struct raft_candidacy *const list[], const uint32_t votes[],
                        uint32_t count, uint32_t quorum, char text[RAFT_REASONS_TEXT])
{
    struct raft_said_tally tallies[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < count; i++) {
        tallies[i] = (struct raft_said_tally){list[i]->id, votes[i]};
    }

    text[0] = '\0';
    raft_say_split((struct raft_speech){text, RAFT_REASONS_TEXT}, count > 0 ? list[0]->term : 0,
                   tallies, count, quorum);
}

/* Adds "n3 refused: it has voted for n2." for each refusal, and names the votes of full disks.
 * Refused pre-votes are named only if the candidate never asked for real votes. */
static void add_refusals(const struct raft_elections *elections,
                         const struct raft_candidacy *candidacy, char *text, size_t bytes)
{
    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        const struct raft_answered *answer = &candidacy->answers[i];
        char why[RAFT_REASONS_TEXT];
        raft_reasons_refusal(elections, candidacy, answer, why, sizeof why);
        bool ended_in_pre_vote = !candidacy->has_requested_votes;
        if (answer->is_pre == ended_in_pre_vote && why[0] != '\0') {
            raft_text_append(text, bytes, " n%u refused: %s.", answer->voter, why);
        } else if (answer->is_full) {
            raft_text_append(text, bytes, " The vote of n%u did not arrive: its disk was full.",
                             answer->voter);
        }
    }
}

void raft_reasons_round(const struct raft_elections *elections, const struct raft_round *round,
                        char *text, size_t bytes)
{
    const struct raft_candidacy *candidates[RAFT_NODES_MAX];
    const struct raft_candidacy *best = nullptr;
    uint32_t votes[RAFT_NODES_MAX];
    uint32_t most_votes = 0;
    uint32_t count = 0;
    uint32_t quorum = round->voters != 0 ? round->voters / 2 + 1 : 0; /* 0 = unknown */
    text[0] = '\0';

    for (uint32_t i = 0; i < round->count; i++) {
        const struct raft_candidacy *candidacy = round->list[i];

        /* Pre-votes are counted only if no candidate of the term asked for real votes. */
        if (candidacy->has_requested_votes || round->result == RAFT_RESULT_NOT_STARTED) {
            candidates[count] = candidacy;
            votes[count] = raft_elections_votes(candidacy, !candidacy->has_requested_votes);
            if (best == nullptr || votes[count] > most_votes) {
                best = candidacy;
            }
            most_votes = MAX(most_votes, votes[count]);
            count++;
        }
    }

    if (round->result == RAFT_RESULT_SPLIT) {
        char split[RAFT_REASONS_TEXT];
        raft_reasons_split(candidates, votes, count, quorum, split);
        (void)snprintf(text, bytes, "%s", split);
    } else if (best != nullptr) {
        /* Some votes of a program could not be read, so its count is only a lower bound. */
        bool may_have_more = elections->has_unread && most_votes != round->voters;
        (void)snprintf(text, bytes, "n%u asked for %s term %" PRIu64 ": it got %s%u", best->id,
                       best->has_requested_votes ? "votes in" : "pre-votes for", round->term,
                       may_have_more ? "at least " : "", most_votes);
        raft_text_append(text, bytes, quorum != 0 ? ", %u needed." : ".", quorum);
        add_refusals(elections, best, text, bytes);
    }
    raft_text_mark_cut(text, bytes);
}

void raft_reasons_former(const struct raft_candidacy *candidacy, char *text, size_t bytes)
{
    const struct raft_elected *former = &candidacy->former;
    if (former->id == 0) {
        (void)snprintf(text, bytes, "No earlier leader was recorded.");
    } else if (former->ending.kind == RAFT_ENDING_NONE) {
        (void)snprintf(text, bytes,
                       "When this election began, n%u was still seen as the leader of term %" PRIu64
                       ".",
                       former->id, former->term);
    } else if (former->ending.kind == RAFT_ENDING_PAUSED) {
        /* Its leadership ends only when it resumes, for a reason that its own election gives. */
        (void)snprintf(text, bytes,
                       "When this election began, n%u, the leader of term %" PRIu64 ", was paused.",
                       former->id, former->term);
    } else {
        (void)snprintf(text, bytes, "n%u had led term %" PRIu64 ". End of its leadership: %s.",
                       former->id, former->term, raft_ending_text(&former->ending));
    }
}
