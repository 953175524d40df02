/* SPDX-License-Identifier: MIT
 *
 * All words about elections (timeline/elections.h): the sentence of each act (say.h), which
 * replays, scenes and pages show, and the reasons (reasons.h) beside the votes of a whole term.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "narrator/reasons.h"
#include "narrator/say.h"

/* -- acts -------------------------------------------------------------------------------------- */

static void explain_timer(struct raft_speech why, const struct raft_said_request *request)
{
    const struct raft_trigger *trigger = &request->trigger;
    if (trigger->silence_ms > 0) {
        raft_say(why, "Its timer expired %" PRIu64 " ms after the last heartbeat.",
                 trigger->silence_ms);
    }

    if (request->earlier_candidate != 0) {
        raft_say(why, "It had timed out before n%u asked.", request->earlier_candidate);
    } else if (trigger->next != 0) {
        raft_say(why, "The timer of n%u had %" PRIu64 " ms left.", trigger->next, trigger->next_ms);
    }
}

static void explain_request(struct raft_speech why, bool is_one,
                            const struct raft_said_request *request)
{
    const struct raft_trigger *trigger = &request->trigger;
    if (trigger->kind == RAFT_TRIGGER_TIMEOUT && is_one) {
        explain_timer(why, request);
    } else if (trigger->kind == RAFT_TRIGGER_COMMAND) {
        raft_say(why, "%s made the election timer expire early.",
                 request->is_simulated ? "The simulator" : "The command raftctl campaign");
    } else if (trigger->kind == RAFT_TRIGGER_TRANSFER) {
        raft_say(why, "n%u has asked it to take over.", trigger->leader);
    } else if (trigger->kind == RAFT_TRIGGER_PORT_CLOSED) {
        raft_say(why,
                 "The port of leader n%u is closed, so there is no need to wait for the timeout.",
                 trigger->leader);
    } else if (request->follows_pre_vote) {
        raft_say(why, "A majority has said yes in the pre-vote.");
    }
}

void raft_say_request(struct raft_telling out, struct raft_subject candidates,
                      const struct raft_said_request *request)
{
    const char *ending = candidates.is_one ? "s" : "";
    raft_say(out.text, "%s", candidates.names);
    if (request->trigger.kind == RAFT_TRIGGER_TIMEOUT) {
        raft_say(out.text, "time%s out and", ending);
    }
    explain_request(out.why, candidates.is_one, request);

    if (request->is_pre) {
        raft_say(out.text, "ask%s for pre-votes.", ending);
        raft_say(out.why,
                 "A pre-vote asks whether the others would vote. It does not start a new term.");
        return;
    }

    raft_say(out.text, "begin%s an election for term %" PRIu64 ".", ending, request->term);
    raft_say(out.why, "A candidate votes for itself and asks the others with RequestVote.");
    if (request->voters != 0) {
        raft_say(out.why, "It needs %u of %u votes.", request->voters / 2 + 1, request->voters);
    }
}

void raft_say_attempt(struct raft_telling out, raft_id candidate, bool shows_timer,
                      uint32_t reached, uint32_t voters)
{
    raft_say(out.text, "n%u %s again.", candidate, shows_timer ? "times out" : "asks for votes");
    if (reached > voters / 2) {
        raft_say(out.why, "Its last attempt has not succeeded, and links have a fault. Further "
                          "repeated attempts are not shown.");
    } else {
        raft_say(out.why,
                 "It reaches at most %u of %u voters, itself included, and needs %u votes. Further "
                 "attempts by nodes without a majority are not shown.",
                 reached, voters, voters / 2 + 1);
    }
}

static const char *choose_verb(struct raft_said_answer answer, bool is_one)
{
    if (answer.is_pre) {
        return answer.is_granted ? "would vote" : "would not vote";
    }
    if (answer.is_granted) {
        return is_one ? "votes" : "vote";
    }
    return is_one ? "refuses to vote" : "refuse to vote";
}

void raft_say_answer(struct raft_telling out, struct raft_subject voters,
                     struct raft_said_answer answer)
{
    raft_say(out.text, "%s %s for n%u", voters.names, choose_verb(answer, voters.is_one),
             answer.candidate);

    /* Only a vote binds its voter to a term. */
    if (answer.is_granted && answer.is_pre) {
        raft_say(out.why, "These answers are not votes, and promise nothing.");
    } else if (answer.is_granted && answer.term != 0) {
        raft_say(out.text, "in term %" PRIu64, answer.term);
    }
    raft_text_append(out.text.text, out.text.bytes, ".");
}

static void say_voted(struct raft_speech speech, const char *who, struct raft_said_refusal refusal)
{
    if (refusal.voted_for == 0) {
        raft_say(speech, "%s already voted in %s.", who,
                 refusal.is_pre ? "the term of the request" : "this term");
        return;
    }

    if (refusal.is_own_vote) {
        raft_say(speech, "%s voted for itself.", who);
    } else {
        raft_say(speech, "%s voted for n%u.", who, refusal.voted_for);
    }
    raft_say(speech, "A node has one vote in each term.");
}

static void say_led(struct raft_speech speech, bool is_one, struct raft_said_refusal refusal)
{
    /* These details differ between voters, so they are given only for a single one. */
    if (is_one && refusal.leads) {
        raft_say(speech, "It is a leader itself.");
    } else if (is_one && refusal.heard > 0) {
        raft_say(speech, "It heard from its leader %" PRIu64 " ms ago.", refusal.heard - 1);
    } else {
        raft_say(speech,
                 "%s heard from a leader recently (or may have), and %s no other leader for now.",
                 is_one ? "It has" : "They have", is_one ? "elects" : "elect");
    }
}

void raft_say_why_refused(struct raft_speech speech, bool is_one, struct raft_said_refusal refusal)
{
    const char *who = is_one ? "It has" : "They have";
    switch (refusal.reason) {
    case RAFT_VOTE_REASON_TERM:
        raft_say(speech, "%s a later term than the request.", who);
        break;
    case RAFT_VOTE_REASON_VOTED:
        say_voted(speech, who, refusal);
        break;
    case RAFT_VOTE_REASON_LOG:
        raft_say(speech, "%s a log that is more up-to-date.", who);
        break;
    case RAFT_VOTE_REASON_LEADER:
        say_led(speech, is_one, refusal);
        break;
    case RAFT_VOTE_REASON_REPAIRING:
        raft_say(speech, "%s lost entries that n%u may lack.", who, refusal.candidate);
        break;
    }
}

void raft_say_logs(struct raft_speech speech, bool is_one, raft_id candidate, const char *last,
                   enum raft_said_logs logs)
{
    static const char *const ends[] = {
        [RAFT_LOGS_NOT_LONGER] = "has the same last term, and no more entries.",
        [RAFT_LOGS_EMPTY] = "is empty, so it is less up-to-date.",
        [RAFT_LOGS_LOWER_TERM] = "ends with a lower term, so it is less up-to-date.",
        [RAFT_LOGS_LOWER_TERM_LONGER] = ("is longer, but ends with a lower term, and the last term "
                                         "matters more than the length."),
        [RAFT_LOGS_LONGER] = "ends with the same term and is longer, so it is more up-to-date.",
        [RAFT_LOGS_HIGHER_TERM] = "ends with a higher term, so it is more up-to-date."};
    const char *whose = is_one ? "The voter's" : "Each voter's";

    if (last == nullptr) {
        raft_say(speech, "The log of n%u is empty. %s log is %s.", candidate, whose,
                 logs == RAFT_LOGS_NOT_LONGER ? "empty too" : "more up-to-date");
    } else {
        raft_say(speech, "The log of n%u ends at %s. %s log %s", candidate, last, whose,
                 ends[logs]);
    }
}

void raft_say_unsent_vote(struct raft_speech speech, raft_id voter, const char *trouble)
{
    raft_say(speech, "The disk of n%u %s. Its vote is sent only after it is stored.", voter,
             trouble);
}

static int compare_candidates(const void *a, const void *b)
{
    const struct raft_candidate_votes *one = a;
    const struct raft_candidate_votes *other = b;
    return one->candidate < other->candidate ? -1 : 1;
}

void raft_say_split(struct raft_speech speech, raft_term term, struct raft_candidate_votes list[],
                    uint32_t count, uint32_t quorum)
{
    qsort(list, count, sizeof *list, compare_candidates);
    raft_say(speech, "Split vote in term %" PRIu64 ":", term);

    for (uint32_t i = 0; i < count; i++) {
        /* The end of the sentence needs room. */
        if (strlen(speech.text) + 64 > speech.bytes) {
            raft_text_append_more(speech.text, speech.bytes, ", ", count - i);
            break;
        }
        raft_text_append(speech.text, speech.bytes, "%s n%u has %u", i > 0 ? "," : "",
                         list[i].candidate, list[i].votes);
    }

    raft_text_append(speech.text, speech.bytes, quorum != 0 ? "; a leader needs %u." : ".", quorum);
}

void raft_say_retry(struct raft_speech speech, bool has_reason)
{
    raft_say(speech, "Each candidate retries after a random timeout.");
    if (has_reason) {
        raft_say(speech,
                 "The timeouts differ, so one node is likely to start the next election first.");
    }
}

void raft_say_win(struct raft_telling out, raft_id leader, struct raft_said_win win)
{
    raft_say(out.text, "n%u %s the leader", leader, win.is_unelected ? "acts as" : "becomes");
    raft_text_append(out.text.text, out.text.bytes, win.term != 0 ? " of term %" PRIu64 "." : ".",
                     win.term);

    if (win.is_unelected) {
        raft_say(out.why, "It was not seen asking for votes in this term.");
    } else if (win.votes == 0) {
        return;
    } else if (win.voters == 0) {
        raft_say(out.why, "It has received %u vote%s.", win.votes, raft_plural(win.votes));
    } else if (win.votes > win.voters / 2) {
        raft_say(out.why, "It has received %u of %u votes.", win.votes, win.voters);
        raft_say(out.why, "That is a majority, so it needs no more answers.");
    } else {
        raft_say(out.why, "Only %u of %u votes for it were seen.", win.votes, win.voters);
    }
}

void raft_say_step_down(struct raft_speech speech, raft_id leader, raft_term term, bool is_past)
{
    raft_say(speech, "n%u %s leading", leader, is_past ? "has stopped" : "stops");
    raft_text_append(speech.text, speech.bytes, term != 0 ? " term %" PRIu64 "." : ".", term);
}

void raft_say_unseen_step_down(struct raft_speech speech, bool has_higher_term)
{
    if (has_higher_term) {
        raft_say(speech, "It is now in a higher term, and may have stopped earlier.");
    } else {
        raft_say(speech, "The time and the reason are unknown.");
    }
}

const char *raft_reasons_step_down(uint64_t reason)
{
    static const char *const texts[] = {
        [RAFT_STEP_DOWN_TERM] = "It has seen a higher term.",
        [RAFT_STEP_DOWN_LEADER] = "It has heard from another leader in its term.",
        [RAFT_STEP_DOWN_QUORUM] = "No majority has answered its heartbeats in time.",
        [RAFT_STEP_DOWN_DISK] = "Its disk is full.",
        [RAFT_STEP_DOWN_REMOVED] = "It is no longer a voter.",
        [RAFT_STEP_DOWN_DISK_HANGS] = "Its disk is not responding."};
    if (reason == 1 + RAFT_READING_OWN_TIME) {
        return "By its own clock, it has not heard from a majority in time.";
    }
    /* `reason` is 1 + the enum value. For 0 (not known) the subtraction wraps around. */
    return reason - 1 < sizeof texts / sizeof texts[0] ? texts[reason - 1] : "";
}

/* -- whole terms ------------------------------------------------------------------------------- */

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
                  .voted_for = raft_elections_chosen(elections, candidacy->term, answer->voter),
                  .leads = answer->leads}};
    raft_refusals_reason(&refusal, text, bytes);
}

void raft_reasons_split(const struct raft_candidacy *const list[], const uint32_t votes[],
                        uint32_t count, uint32_t quorum, char text[RAFT_REASONS_TEXT])
{
    struct raft_candidate_votes tallies[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < count; i++) {
        tallies[i] = (struct raft_candidate_votes){list[i]->id, votes[i]};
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
