/* SPDX-License-Identifier: MIT
 *
 * Stores the facts of a refused vote in its event, and puts them into words.
 */
#include "shm/refusals.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "raft/vote_refusal.h"
#include "shm/event_text.h"
#include "shm/timers.h"

#define SAY(...) raft_text_append(text, bytes, __VA_ARGS__)

/* The layout of events is published. A refusal lists no members, so its facts use their space. */
static_assert(sizeof(struct raft_vote_facts) <= RAFT_NODES_MAX * sizeof(raft_id), "the facts fit");

static void store_facts(struct raft_shm_event *event, const struct raft_vote_facts *facts)
{
    memcpy(event->data.members.ids, facts, sizeof *facts);
}

static struct raft_vote_facts load_facts(const struct raft_shm_event *event)
{
    struct raft_vote_facts facts;
    memcpy(&facts, event->data.members.ids, sizeof facts);
    return facts;
}

static void add_logs(const struct raft_refused_vote *refusal, const char *voters, char *text,
                     size_t bytes)
{
    const struct raft_last *theirs = &refusal->facts.candidate_log;
    const struct raft_last *own = &refusal->facts.voter_log;
    SAY("n%u's log ", refusal->candidate);

    if (own->index == 0) { /* It was not recorded. */
        SAY("is less up-to-date than %s", voters);
        return;
    }

    if (theirs->index == 0) {
        SAY("is empty, %s ends", voters);
    } else {
        SAY("ends at entry %" PRIu64 " of term %" PRIu64 ", %s", theirs->index, theirs->term,
            voters);
    }
    SAY(" at entry %" PRIu64 " of term %" PRIu64, own->index, own->term);
}

/* `voter` is the subject: "it", or a name. */
static void add_reason(const struct raft_refused_vote *refusal, const char *voter, char *text,
                       size_t bytes)
{
    raft_id chosen = refusal->facts.voted_for;

    switch (refusal->reason) {
    case RAFT_VOTE_REASON_TERM:
        SAY("%s has seen a higher term", voter);
        break;
    case RAFT_VOTE_REASON_VOTED:
        if (chosen == 0) {
            SAY("%s has voted for another node", voter);
        } else if (chosen == refusal->voter) {
            SAY("%s has voted for itself", voter);
        } else {
            SAY("%s has voted for n%u", voter, chosen);
        }
        break;
    case RAFT_VOTE_REASON_LOG:
        add_logs(refusal, "its own", text, bytes);
        break;
    case RAFT_VOTE_REASON_LEADER:
        if (refusal->facts.leads != 0) {
            SAY("%s is a leader itself", voter);
        } else if (refusal->heard != 0) {
            SAY("%s heard from its leader %u ms ago", voter, refusal->heard - 1);
        } else {
            SAY("%s may have promised a leader not to vote", voter);
        }
        break;
    case RAFT_VOTE_REASON_REPAIRING:
        SAY("%s has lost entries that n%u may lack", voter, refusal->candidate);
        break;
    }

    /* The other reasons pass, but no retry helps a candidate whose log is behind. */
    if (refusal->reason != RAFT_VOTE_REASON_LOG && raft_refusals_is_log_behind(refusal)) {
        SAY("; n%u's log is also behind", refusal->candidate);
    }
}

bool raft_refusals_is_log_behind(const struct raft_refused_vote *refusal)
{
    return refusal->reason == RAFT_VOTE_REASON_LOG ||
           raft_last_is_older(refusal->facts.candidate_log, refusal->facts.voter_log);
}

void raft_shm_set_vote_facts(struct raft_shm_event *event, const struct raft_vote_facts *facts)
{
    struct raft_refused_vote refusal;
    store_facts(event, facts);
    if (!raft_shm_read_refusal(event, &refusal)) {
        return;
    }

    /* Scripts and exercises match "vote refused to n5: its log is behind". There "its" means the
     * candidate's, so the voter is called by its name. */
    char text[RAFT_REFUSED_VOTE_TEXT];
    char voter[16];
    raft_text_format(text, sizeof text, "%svote refused to n%u: ", refusal.is_pre ? "pre-" : "",
                     refusal.candidate);

    if (refusal.reason == RAFT_VOTE_REASON_LOG) {
        raft_text_format(voter, sizeof voter, "n%u's", refusal.voter);
        raft_text_append(text, sizeof text, "its log is behind; ");
        add_logs(&refusal, voter, text, sizeof text);
    } else {
        raft_text_format(voter, sizeof voter, "n%u", refusal.voter);
        add_reason(&refusal, voter, text, sizeof text);
    }

    raft_shm_event_set_text(event, text);
}

bool raft_shm_read_refusal(const struct raft_shm_event *event, struct raft_refused_vote *refusal)
{
    if (event->type != RAFT_SHM_EVENT_TRACE || event->trace.code != RAFT_TRACE_VOTE_REFUSED ||
        !raft_refusal_has_reason(event->trace.refusal)) {
        return false;
    }

    *refusal =
        (struct raft_refused_vote){.candidate = (raft_id)event->trace.peer,
                                   .voter = event->node,
                                   .is_pre = event->trace.is_pre != 0,
                                   .reason = (enum raft_vote_reason)raft_shm_vote_reason(event),
                                   .heard = raft_shm_leader_heard(event)};
    refusal->facts = load_facts(event);
    return true;
}

void raft_refusals_reason(const struct raft_refused_vote *refusal, char *text, size_t bytes)
{
    text[0] = '\0';
    add_reason(refusal, "it", text, bytes);
}

void raft_refusals_sentence(const struct raft_refused_vote *refusal, char *text, size_t bytes)
{
    raft_text_format(text, bytes,
                     refusal->is_pre ? "refuses n%u's pre-vote" : "refuses to vote for n%u",
                     refusal->candidate);
    if (refusal->is_pre && refusal->facts.term != 0) {
        SAY(" for term %" PRIu64, refusal->facts.term);
    }

    SAY(": ");
    add_reason(refusal, "it", text, bytes);
}
