/* SPDX-License-Identifier: MIT
 *
 * Makes the JSON of the elections for a report. A round is one term; it has a candidacy for each
 * node that wanted to lead it, with the answers of the voters (timeline/elections.h).
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/units.h"
#include "command/command.h"
#include "narrator/reasons.h"
#include "raft/config.h"
#include "record/elections_json.h"
#include "view/checks.h"

enum { TEXT_BYTES = 320 };

/* Adds a time as milliseconds since `begin`. The time 0 means "never", and becomes null. */
static void add_ms(struct raft_json *json, const char *key, uint64_t time, uint64_t begin)
{
    if (time == 0) {
        raft_json_add_null(json, key);
    } else {
        raft_json_add_number(json, key, time > begin ? (double)(time - begin) / NS_PER_MS : 0.0);
    }
}

/* Lists what each voter answered. "lost" is a granted vote that the candidate has not counted. */
static struct raft_json *list_votes(const struct raft_elections *elections,
                                    const struct raft_candidacy *candidacy,
                                    const struct raft_target *voters, bool is_pre)
{
    static const char *const answers[] = {[RAFT_ANSWER_NONE] = "silent",
                                          [RAFT_ANSWER_GRANTED] = "lost",
                                          [RAFT_ANSWER_COUNTED] = "yes",
                                          [RAFT_ANSWER_REFUSED] = "no"};
    struct raft_json *votes = raft_json_array();

    for (uint32_t i = 0; i < voters->count; i++) {
        const struct raft_answered *vote = raft_elections_answer(candidacy, voters->ids[i], is_pre);
        enum raft_answer answer = vote != nullptr ? vote->answer : RAFT_ANSWER_NONE;
        struct raft_json *json = raft_json_add_object(votes, nullptr);
        char why[TEXT_BYTES];
        raft_json_add_id(json, "voter", 'n', voters->ids[i]);
        raft_json_add_string(json, "answer", answers[answer]);

        if (answer == RAFT_ANSWER_REFUSED) {
            raft_json_add_string(
                json, "reason", vote->has_reason ? raft_vote_reason_text(vote->reason) : "unknown");
            raft_reasons_refusal(elections, candidacy, vote, why, sizeof why);
            raft_json_add_string(json, "why", why[0] != '\0' ? why : nullptr);
        }
    }
    return votes;
}

static struct raft_json *describe_candidacy(const struct raft_elections *elections,
                                            const struct raft_candidacy *candidacy,
                                            const struct raft_target *voters, uint64_t begin)
{
    struct raft_json *json = raft_json_object();
    char why[TEXT_BYTES];
    char timer[TEXT_BYTES];
    char former[TEXT_BYTES];
    raft_reasons_start(candidacy, why, sizeof why);
    raft_reasons_timer(candidacy, timer, sizeof timer);
    raft_reasons_former(candidacy, former, sizeof former);

    raft_json_add_id(json, "node", 'n', candidacy->id);
    add_ms(json, "begin_ms", candidacy->begin, begin);
    add_ms(json, "end_ms", candidacy->end, begin);
    add_ms(json, "until_ms", raft_elections_saw_end(candidacy) ? candidacy->until : 0, begin);
    raft_json_add_string(json, "why", why);
    raft_json_add_string(json, "timer", timer[0] != '\0' ? timer : nullptr);
    raft_json_add_string(json, "former", former);
    raft_json_add_integer(json, "tries", candidacy->tries);
    raft_json_add_bool(json, "elected", candidacy->is_elected);
    raft_json_add_string(json, "ending", raft_ending_text(&candidacy->ending));

    if (candidacy->tries > 0) {
        raft_json_add(json, "pre_votes", list_votes(elections, candidacy, voters, true));
    }
    if (candidacy->has_requested_votes) {
        raft_json_add(json, "votes", list_votes(elections, candidacy, voters, false));
    }
    return json;
}

/* leader: the one that the timeline shows for this term, or 0. An elected candidate replaces it. */
static void write_title(const struct raft_round *round, raft_id leader, char *text, size_t bytes)
{
    bool is_undecided = false;
    for (uint32_t i = 0; i < round->count; i++) {
        if (round->list[i]->is_elected) {
            leader = round->list[i]->id;
        }
        is_undecided |= round->list[i]->end == 0;
    }

    if (leader != 0) {
        (void)snprintf(text, bytes, "n%u became the leader of term %" PRIu64, leader, round->term);
    } else if (round->result == RAFT_RESULT_NOT_STARTED) {
        (void)snprintf(text, bytes, "Only pre-votes for term %" PRIu64 " were seen", round->term);
    } else if (round->result == RAFT_RESULT_SPLIT && !is_undecided) {
        (void)snprintf(text, bytes, "Split vote: term %" PRIu64 " got no leader", round->term);
    } else {
        (void)snprintf(text, bytes, "No leader of term %" PRIu64 " was seen", round->term);
    }
}

/* Writes "n1 got 2 votes, n2 got 2 votes. A leader needs 3 of 4 votes." Without real votes it
 * counts pre-votes. has_unread: some votes could not be read, so a count may be too low. */
static void write_counts(const struct raft_round *round, bool has_unread, char *text, size_t bytes)
{
    bool has_requested_votes = false;
    for (uint32_t i = 0; i < round->count; i++) {
        has_requested_votes |= round->list[i]->has_requested_votes;
    }

    text[0] = '\0';
    for (uint32_t i = 0; i < round->count; i++) {
        const struct raft_candidacy *candidacy = round->list[i];
        uint32_t votes = raft_elections_votes(candidacy, !has_requested_votes);
        const char *comma = text[0] != '\0' ? ", " : "";
        if (has_requested_votes && candidacy->has_requested_votes) {
            append(text, bytes, "%sn%u got %s%u vote%s", comma, candidacy->id,
                   has_unread && votes != round->voters ? "at least " : "", votes,
                   raft_plural(votes));
        } else if (!has_requested_votes) {
            append(text, bytes, "%s%u would vote for n%u", comma, votes, candidacy->id);
        }
    }

    append(text, bytes, round->voters != 0 ? ". A leader needs %u of %u votes." : ".",
           round->voters / 2 + 1, round->voters);

    for (uint32_t i = 0; i < round->count; i++) {
        const struct raft_candidacy *candidacy = round->list[i];
        bool has_late_votes = false;
        for (uint32_t a = 0; a < candidacy->answers_count && candidacy->is_elected; a++) {
            has_late_votes |= !candidacy->answers[a].is_pre &&
                              candidacy->answers[a].answer == RAFT_ANSWER_GRANTED;
        }
        if (has_late_votes) {
            append(text, bytes, " n%u won before its remaining votes arrived.", candidacy->id);
        }
    }
}

/* Says how a term began, or why it got no leader. leader: as for write_title(). */
static struct raft_json *describe_round(const struct raft_elections *elections,
                                        const struct raft_round *round, raft_id leader,
                                        bool has_unread, struct raft_json *candidates)
{
    static const char *const results[] = {[RAFT_RESULT_ELECTED] = "elected",
                                          [RAFT_RESULT_SPLIT] = "split",
                                          [RAFT_RESULT_LOST] = "lost",
                                          [RAFT_RESULT_NOT_STARTED] = "not started"};
    struct raft_json *json = raft_json_object();
    char title[128];
    char text[800];
    char why[800] = "";

    enum raft_result result = leader != 0 ? RAFT_RESULT_ELECTED : round->result;
    write_title(round, leader, title, sizeof title);
    write_counts(round, has_unread, text, sizeof text);
    if (result != RAFT_RESULT_ELECTED) {
        raft_reasons_round(elections, round, why, sizeof why);
    }

    raft_json_add_count(json, "term", round->term);
    raft_json_add_string(json, "result", results[result]);
    raft_json_add_string(json, "title", title);
    raft_json_add_string(json, "text", text);
    raft_json_add_string(json, "why", why[0] != '\0' ? why : nullptr);
    raft_json_add(json, "candidates", candidates);
    return json;
}

/* Finds the voters of that time, and every other node that has answered. */
static void find_voters(const struct raft_config *members, const struct raft_timeline *timeline,
                        const struct raft_candidacy *candidacy, struct raft_target *voters)
{
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        raft_id id = timeline->nodes[i].id;
        if ((raft_config_flags(members, id) & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0 ||
            raft_elections_answer(candidacy, id, true) != nullptr ||
            raft_elections_answer(candidacy, id, false) != nullptr) {
            voters->ids[voters->count++] = id;
        }
    }
}

/* Adds the terms between two restores, which lasted until `end`. */
static void add_rounds(struct raft_json *json, const struct raft_elections *elections,
                       const struct raft_view *view, const struct raft_timeline *timeline,
                       uint64_t end)
{
    uint64_t begin = timeline->begin;
    bool has_unread = elections->has_unread;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        has_unread |= (raft_view_checks_unknown(&view->nodes[i].node) & RAFT_KNOWN_VOTE) != 0;
    }

    raft_term term = 0;
    while ((term = raft_elections_next_term(elections, term, 0, UINT64_MAX)) != 0) {
        struct raft_json *candidates = raft_json_array();
        struct raft_round round;
        raft_elections_round(elections, term, view->voters, &round);

        for (uint32_t i = 0; i < round.count; i++) {
            const struct raft_candidacy *candidacy = round.list[i];
            struct raft_target voters = {.count = 0};
            if (candidacy->asked >= begin) { /* Its first pre-votes may be older. */
                find_voters(raft_elections_members(elections, candidacy, &view->config), timeline,
                            candidacy, &voters);
                raft_json_add(candidates, nullptr,
                              describe_candidacy(elections, candidacy, &voters, begin));
            }
        }

        if (raft_json_count(candidates) == 0) {
            raft_json_free(&candidates);
            continue;
        }

        raft_id leader = raft_timeline_leader(timeline, term, elections->list[0].begin, end);
        raft_json_add(json, nullptr,
                      describe_round(elections, &round, leader, has_unread, candidates));
    }
}

struct raft_json *elections_json(const struct raft_elections *elections,
                                 const struct raft_view *view, const struct raft_timeline *timeline)
{
    struct raft_json *json = raft_json_array();
    for (size_t next = 0; next < elections->all_count;) {
        const struct raft_elections part =
            raft_elections_since(elections, elections->all[next].restored);
        next += part.count;
        add_rounds(json, &part, view, timeline,
                   next < elections->all_count ? elections->all[next].begin : UINT64_MAX);
    }
    return json;
}
