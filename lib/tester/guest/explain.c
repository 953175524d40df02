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
    if (node->adapter.has_sent_other) {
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

/* Returns who may have answered a stale read after an election. A follower may have asked any
 * leader, and a probe may not have shown a role yet. */
static uint32_t find_readers(const struct raft_guest *guest)
{
    enum raft_sim_standing standing =
        guest->nodes.is_probed ? RAFT_SIM_NO_LEADER : guest->sim->clues.last_reader;
    if (standing == RAFT_SIM_OLD_LEADER) {
        return RAFT_ANSWER_BY_OLD_LEADER;
    }
    if (standing == RAFT_SIM_NEW_LEADER) {
        return RAFT_ANSWER_BY_NEW_LEADER | RAFT_ANSWER_BY_LEADER;
    }
    if (standing == RAFT_SIM_SETTLED_LEADER) {
        return RAFT_ANSWER_BY_LEADER;
    }
    return RAFT_ANSWER_BY_FOLLOWER | RAFT_ANSWER_BY_OLD_LEADER | RAFT_ANSWER_BY_NEW_LEADER;
}

static void explain_answers(const struct raft_guest *guest, char *text, size_t bytes)
{
    const struct raft_sim *sim = guest->sim;
    bool has_election = sim->counts.elections > 1;
    uint32_t clues = has_election ? RAFT_ANSWER_ELECTION : 0;
    for (uint32_t i = 0; i < raft_sim_nodes(sim); i++) {
        clues |= find_node_clues(&guest->list[i]);
    }

    if (guest->server != NULL) {
        clues |= RAFT_ANSWER_RECIPE;
    }
    if (guest->server != NULL && raft_guest_server_abilities(guest->server)->is_embedded) {
        clues |= RAFT_ANSWER_EMBEDDED;
    }
    if (sim->clues.has_read_refused) {
        clues |= RAFT_ANSWER_REFUSED_WRITE;
    }

    /* Few entries can be decoded, but a read that goes through the log also shows in the files. */
    bool may_read_locally = !guest->report.has_logged_read && sim->clues.has_unstored_read &&
                            !guest->nodes.has_stale_reads;
    if (sim->clues.has_wrong_cas) {
        clues |= RAFT_ANSWER_WRONG_CAS;
    } else if (may_read_locally && has_election) {
        clues |= find_readers(guest);
    } else if (may_read_locally) {
        clues |= RAFT_ANSWER_BY_FOLLOWER | RAFT_ANSWER_BY_LEADER;
    }

    /* An old leader answers from its own state, whatever its successors have in their logs. */
    if ((clues & (RAFT_ANSWER_BY_OLD_LEADER | RAFT_ANSWER_BY_FOLLOWER)) ==
        RAFT_ANSWER_BY_OLD_LEADER) {
        clues &= ~(uint32_t)RAFT_ANSWER_ELECTION;
    }

    /* A write that is applied twice brings back an old value, but removes no key. */
    if (sim->clues.last_read_lacks_key && !sim->clues.has_wrong_cas) {
        clues &= ~(uint32_t)RAFT_ANSWER_FORWARDED;
    }

    /* A single node has no follower and no rival, however often it is elected. */
    if (raft_sim_nodes(sim) == 1) {
        clues &= ~(uint32_t)(RAFT_ANSWER_BY_FOLLOWER | RAFT_ANSWER_BY_OLD_LEADER |
                             RAFT_ANSWER_ELECTION | RAFT_ANSWER_FORWARDED);
    }

    if (sim->clues.has_lost_write && (clues & RAFT_ANSWER_ELECTION) != 0) {
        clues |= RAFT_ANSWER_LOST_ENTRY;
    } else if ((clues & RAFT_ANSWER_BY_OLD_LEADER) != 0 && guest->server != NULL) {
        clues |= RAFT_ANSWER_LATE_REPLIES;
    }

    raft_rules_answer_causes(clues, text, bytes);
}

static void explain_rule(const struct raft_guest *guest, char *text, size_t bytes)
{
    raft_id forgetful = guest->report.bad_restart;
    if (forgetful != 0 && guest->list[forgetful - 1].crashes.may_have_ignored_error) {
        raft_text_append(text, bytes, RAFT_RULES_IGNORED_ERROR "\n");
    }

    if (guest->report.verdict.causes != NULL) {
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
        if (guest->servers != NULL) {
            raft_text_append(text, bytes, "%s", raft_guest_servers_find_cause(guest));
        }
        raft_guest_standstill_causes(guest, text, bytes);
        break;
    }
}
