/* SPDX-License-Identifier: MIT
 *
 * Finds the first effects of pre-vote and check-quorum in the events, and puts them into words.
 */
#include "top/paper.h"

#include "base/text.h"
#include "base/units.h"

/* In the paper, each timeout begins a term. A pre-vote that succeeds, or that the election of
 * another node overtakes, makes no visible difference. One that is repeated, or that a majority
 * refuses, does. */
static bool has_failed_pre_vote(const struct raft_elections *elections, uint32_t nodes, raft_id id)
{
    const struct raft_candidacy *last = nullptr;
    for (size_t i = elections->count; i > 0 && last == nullptr; i--) {
        if (elections->list[i - 1].id == id) {
            last = &elections->list[i - 1];
        }
    }

    /* While a cluster starts, a node may merely wait for the others. */
    if (last == nullptr || last->has_requested_votes || last->former.id == 0) {
        return false;
    }

    uint32_t refusals = 0;
    for (uint32_t i = 0; i < last->answers_count; i++) {
        const struct raft_answered *answer = &last->answers[i];
        if (answer->has_reason &&
            (answer->reason == RAFT_VOTE_REASON_LEADER || answer->reason == RAFT_VOTE_REASON_LOG)) {
            refusals++;
        }
    }
    return last->tries > 1 || 2 * refusals >= nodes;
}

static void note_effect(struct top_paper_hint *hint, raft_id id, uint64_t real)
{
    if (!hint->was_shown) {
        *hint = (struct top_paper_hint){.node = id, .real = real};
    }
}

void top_paper_event(struct top_paper *paper, const struct raft_elections *elections,
                     uint32_t nodes, const struct raft_shm_event *event)
{
    /* A hint explains the present scene, and would be misread as the caption of the next one. */
    if (event->type == RAFT_SHM_EVENT_FAULT || event->type == RAFT_SHM_EVENT_PROCESS) {
        top_paper_dismiss(paper);
    }

    if (event->type != RAFT_SHM_EVENT_TRACE) {
        return;
    }

    uint64_t code = event->trace.code;
    if (code == RAFT_TRACE_STEPPED_DOWN && event->trace.step_down == RAFT_STEP_DOWN_QUORUM) {
        note_effect(&paper->hints[TOP_CHECK_QUORUM], event->node, event->real);
    }

    if (code == RAFT_TRACE_PRE_VOTE_STARTED || code == RAFT_TRACE_VOTE_REFUSED) {
        raft_id id = code == RAFT_TRACE_VOTE_REFUSED ? (raft_id)event->trace.peer : event->node;

        /* A leader that has resigned asks for pre-votes at once, which must not replace its hint.
         */
        const struct top_paper_hint *resigned = &paper->hints[TOP_CHECK_QUORUM];
        bool is_explained = resigned->node == id &&
                            event->real < resigned->real + (uint64_t)TOP_PAPER_SECONDS * NS_PER_S;
        if (!is_explained && has_failed_pre_vote(elections, nodes, id)) {
            note_effect(&paper->hints[TOP_PRE_VOTE], id, event->real);
        }
    }
}

static bool is_recent(const struct top_paper_hint *hint, uint64_t real)
{
    return hint->node != 0 && real < hint->real + (uint64_t)TOP_PAPER_SECONDS * NS_PER_S;
}

void top_paper_tick(struct top_paper *paper, uint64_t real)
{
    for (size_t i = 0; i < TOP_EXTENSIONS; i++) {
        paper->hints[i].was_shown |= is_recent(&paper->hints[i], real);
    }
}

void top_paper_dismiss(struct top_paper *paper)
{
    for (size_t i = 0; i < TOP_EXTENSIONS; i++) {
        paper->hints[i].node = 0;
    }
}

void top_paper_text(const struct top_paper *paper, uint64_t real, char *text, size_t bytes)
{
    const struct top_paper_hint *pre_vote = &paper->hints[TOP_PRE_VOTE];
    const struct top_paper_hint *quorum = &paper->hints[TOP_CHECK_QUORUM];
    text[0] = '\0';

    /* Each fits into 80 columns. The newer one is shown. */
    if (is_recent(quorum, real) && quorum->real >= pre_vote->real) {
        raft_text_format(text, bytes,
                         "Check-quorum made n%u resign. With --paper it would keep leading; see ?",
                         quorum->node);
    } else if (is_recent(pre_vote, real)) {
        raft_text_format(text, bytes,
                         "Pre-vote held n%u back. With --paper it would begin a new term; see ?",
                         pre_vote->node);
    }
}
