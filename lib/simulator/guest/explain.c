/* SPDX-License-Identifier: MIT
 *
 * Names the likely causes of a finding. A broken rule brings its own, and standstill.c has those of
 * a lack of progress. For a wrong answer, this file collects the clues that the run has shown.
 */
#include "base/text.h"
#include "guest/internal.h"
#include "guest/server/server.h"
#include "rules/causes.h"

/* Returns what has happened on a node at any time of the run. */
static uint32_t find_node_clues(const struct raft_guest_node *node)
{
    uint32_t clues = 0;

    /* A message that is not one of Raft may be a request. */
    if (node->adapter.has_sent_other && raft_sim_nodes(node->guest->sim) > 1) {
        clues |= RAFT_ANSWER_FORWARDED;
    }
    if (node->adapter.has_snapshot) {
        clues |= RAFT_ANSWER_SNAPSHOT;
    }
    if (node->process->lives > 1) {
        clues |= RAFT_ANSWER_RESTART;
    }
    if (node->crashes.has_lost_unsynced) {
        clues |= RAFT_ANSWER_POWER_CUT;
    }
    if (node->crashes.may_have_ignored_error) {
        clues |= RAFT_ANSWER_DISK_ERROR;
    }
    return clues;
}

/* Returns who may have answered a stale read. A follower may have asked any leader, and a probe may
 * not have shown a role yet. */
static uint32_t find_readers(const struct raft_guest *guest)
{
    const struct raft_sim *sim = guest->sim;
    bool is_alone = raft_sim_nodes(sim) == 1;
    if (sim->counts.elections <= 1) {
        return RAFT_ANSWER_BY_LEADER | (is_alone ? 0 : RAFT_ANSWER_BY_FOLLOWER);
    }

    switch (guest->nodes.is_probed ? RAFT_SIM_NO_LEADER : sim->clues.last_reader) {
    case RAFT_SIM_OLD_LEADER:
        return RAFT_ANSWER_BY_OLD_LEADER | RAFT_ANSWER_OLD_LEADER_SEEN;
    case RAFT_SIM_NEW_LEADER:
        return RAFT_ANSWER_BY_NEW_LEADER | RAFT_ANSWER_BY_LEADER;
    case RAFT_SIM_SETTLED_LEADER:
        return RAFT_ANSWER_BY_LEADER;
    case RAFT_SIM_NO_LEADER:
        break;
    }

    uint32_t others = is_alone ? 0 : RAFT_ANSWER_BY_FOLLOWER | RAFT_ANSWER_BY_OLD_LEADER;
    return RAFT_ANSWER_BY_NEW_LEADER | others;
}

/* Few entries can be decoded, but a read that goes through the log also shows in the files. */
static bool may_be_local_read(const struct raft_guest *guest)
{
    const struct raft_sim_clues *seen = &guest->sim->clues;
    return !seen->has_wrong_cas && seen->has_unstored_read && !guest->report.has_logged_read &&
           !guest->nodes.has_stale_reads;
}

static void explain_answers(const struct raft_guest *guest, char *text, size_t bytes)
{
    const struct raft_sim *sim = guest->sim;
    const struct raft_sim_clues *seen = &sim->clues;
    bool is_server = guest->server != nullptr;
    const struct raft_guest_fact facts[] = {
        /* A single node has no rival, however often it is elected. */
        {RAFT_ANSWER_ELECTION, sim->counts.elections > 1 && raft_sim_nodes(sim) > 1},
        {RAFT_ANSWER_RECIPE, is_server},
        {RAFT_ANSWER_EMBEDDED,
         is_server && raft_guest_server_abilities(guest->server)->is_embedded},
        {RAFT_ANSWER_REFUSED_WRITE, seen->has_read_refused},
        {RAFT_ANSWER_WRONG_CAS, seen->has_wrong_cas},
        {RAFT_ANSWER_LOST_WRITE, seen->has_lost_write},
        {RAFT_ANSWER_UNREPLICATED, seen->has_unreplicated_write},
        {RAFT_ANSWER_LACKS_KEY, seen->last_read_lacks_key && !seen->has_wrong_cas},
        {RAFT_ANSWER_READER_HEARD, seen->last_reader_has_heard},
        {find_readers(guest), may_be_local_read(guest)},
    };

    uint32_t clues = raft_guest_collect_facts(facts, sizeof facts / sizeof facts[0]);
    for (uint32_t i = 0; i < raft_sim_nodes(sim); i++) {
        clues |= find_node_clues(&guest->list[i]);
    }
    raft_rules_answer_causes(clues, text, bytes);
}

static void explain_rule(const struct raft_guest *guest, char *text, size_t bytes)
{
    raft_id forgetful = guest->report.bad_restart;
    if (forgetful != 0 && guest->list[forgetful - 1].crashes.may_have_ignored_error) {
        raft_text_append(text, bytes, RAFT_RULES_IGNORED_ERROR "\n");
    }

    if (guest->report.verdict.causes != nullptr) {
        raft_text_append(text, bytes, "%s", guest->report.verdict.causes);
    }
}

void raft_guest_causes(const struct raft_guest *guest, char *text, size_t bytes)
{
    switch (guest->sim->audit->broken->subject) {
    case RAFT_CHECK_SAFETY:
        explain_rule(guest, text, bytes);
        break;
    case RAFT_CHECK_ANSWERS:
        explain_answers(guest, text, bytes);
        break;
    case RAFT_CHECK_LIVENESS:
        raft_guest_standstill_causes(guest, text, bytes);
        break;
    }
}
