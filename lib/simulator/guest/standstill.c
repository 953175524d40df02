/* SPDX-License-Identifier: MIT
 *
 * Explains a cluster without progress. diagnose() decides which kind of standstill it is. The kind
 * chooses the node whose stacks are shown, and with further facts the likely causes (standstill.h).
 *
 * sim->clues.suspect is the node that the failed check has named: one that does not catch up, or
 * the target of a flood. A check that only got no answer names none.
 */
#include "guest/standstill.h"

#include <inttypes.h>

#include "base/text.h"
#include "guest/internal.h"
#include "raft/known.h"

enum { SILENT_TIMEOUTS = 10 }; /* A node that sends nothing for so long seems to hang. */

enum { RECENT_TIMEOUTS = 20 }; /* An older election does not explain the lack of a leader. */

struct standstill {
    enum raft_standstill_fact kind;
    raft_id stuck; /* the node whose threads may explain it; 0 = the messages do */
};

/* Returns for how long a running node has sent nothing; 0 if that is not suspicious. */
static raft_time measure_silence(const struct raft_guest_node *node)
{
    /* A single node has no peer to send to. */
    const struct raft_sim *sim = node->guest->sim;
    if (node->process->node == nullptr || raft_sim_process_is_stopped(node->process) ||
        raft_sim_nodes(sim) <= 1) {
        return 0;
    }

    raft_time now = raft_sim_process_time(node->process);
    if (now <= node->adapter.sent + SILENT_TIMEOUTS * sim->options.election_timeout) {
        return 0;
    }
    return now - node->adapter.sent;
}

/* Returns the node that was the first to fall silent; 0 = none has. */
static raft_id find_silent(const struct raft_guest *guest)
{
    raft_id found = 0;
    raft_time longest = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        raft_time silence = measure_silence(&guest->list[id - 1]);
        if (silence > longest) {
            longest = silence;
            found = id;
        }
    }
    return found;
}

/* Returns the silent node that was last seen to lead the highest term; 0 = there is none. */
static raft_id find_silent_leader(const struct raft_guest *guest)
{
    raft_id found = 0;
    raft_term highest = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        const struct raft_guest_node *node = &guest->list[id - 1];
        if (measure_silence(node) == 0) {
            continue;
        }

        struct raft_node_status status;
        raft_node_status(&node->adapter.base, &status);
        if (status.core.role == RAFT_ROLE_LEADER && status.core.term > highest) {
            highest = status.core.term;
            found = id;
        }
    }
    return found;
}

/* Was its newest reply to an append a refusal? Without any acceptance, replies may be misread. */
static bool is_refusing(const struct raft_guest *guest, raft_id id)
{
    return guest->flood.has_acceptance && guest->flood.refusals[id - 1].count > 0;
}

/* Returns the running follower that has acknowledged least, if the leader has more. Otherwise
 * returns one that refuses appends, or 0. */
static raft_id find_behind(const struct raft_guest *guest, raft_id leader)
{
    raft_id behind = leader;
    raft_id refusing = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        if (id == leader || guest->list[id - 1].process->node == nullptr) {
            continue;
        }

        if (raft_guest_stored(guest, leader, id) < raft_guest_stored(guest, leader, behind)) {
            behind = id;
        }
        if (is_refusing(guest, id)) {
            refusing = id;
        }
    }

    /* Until a leader gets its first acknowledgement, all nodes count as having nothing. */
    return behind != leader ? behind : refusing;
}

/* Does the leader lack a majority for its newest entry, because a running follower stays behind? */
static bool needs_follower(const struct raft_guest *guest, raft_id leader)
{
    uint32_t copies = 1;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        if (id == leader || guest->list[id - 1].process->node == nullptr ||
            is_refusing(guest, id)) {
            continue;
        }

        if (raft_guest_stored(guest, leader, id) >= raft_guest_stored(guest, leader, leader)) {
            copies++;
        }
    }

    return 2 * copies <= raft_sim_nodes(guest->sim) && find_behind(guest, leader) != 0;
}

/* Has the suspect all entries that the leader has applied? */
static bool has_entries_to_apply(const struct raft_guest *guest, raft_id leader)
{
    if (!guest->has_reports) {
        return false;
    }

    const struct raft_guest_node *node = &guest->list[leader - 1];
    return raft_facts_stored(node->adapter.facts, guest->sim->clues.suspect) >= node->told.applied;
}

/* Does the probe of a running node show its term, but none of the roles of Raft? */
static bool has_node_without_role(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim) && guest->nodes.is_probed; i++) {
        struct raft_node_status status;
        if (guest->list[i].process->node == nullptr) {
            continue;
        }

        raft_node_status(&guest->list[i].adapter.base, &status);
        if ((status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM)) == RAFT_KNOWN_ROLE) {
            return true;
        }
    }
    return false;
}

static struct standstill diagnose(const struct raft_guest *guest)
{
    raft_id suspect = guest->sim->clues.suspect;
    if (guest->flood.is_found) {
        bool has_circled = guest->flood.refusals[suspect - 1].has_circled;
        return (struct standstill){.kind = has_circled ? RAFT_STANDSTILL_CIRCLE
                                                       : RAFT_STANDSTILL_FLOOD};
    }
    if (has_node_without_role(guest)) {
        return (struct standstill){.kind = RAFT_STANDSTILL_SHUT_DOWN};
    }

    /* A node that hangs can also be why there is no leader, or why it stays behind. */
    raft_id silent = find_silent(guest);
    if (silent != 0) {
        return (struct standstill){.kind = RAFT_STANDSTILL_SILENT, .stuck = silent};
    }

    raft_id leader = raft_sim_leader(guest->sim);
    if (leader == 0) {
        return (struct standstill){.kind = RAFT_STANDSTILL_NO_LEADER};
    }

    /* The leader has not answered. One of its threads may hang while another one still sends. */
    if (suspect == 0 && needs_follower(guest, leader)) {
        return (struct standstill){.kind = RAFT_STANDSTILL_BEHIND, .stuck = leader};
    }
    if (suspect == 0) {
        return (struct standstill){.kind = RAFT_STANDSTILL_UNANSWERED, .stuck = leader};
    }

    if (has_entries_to_apply(guest, leader)) {
        return (struct standstill){.kind = RAFT_STANDSTILL_NOT_APPLIED, .stuck = suspect};
    }
    return (struct standstill){.kind = RAFT_STANDSTILL_BEHIND};
}

/* Returns the follower that stays behind or is flooded; 0 = there is none. */
static raft_id find_follower(const struct raft_guest *guest)
{
    raft_id leader = raft_sim_leader(guest->sim);
    raft_id suspect = guest->sim->clues.suspect;
    return suspect != 0 || leader == 0 ? suspect : find_behind(guest, leader);
}

/* etcd sends its snapshots over connections that are not decoded. */
static bool may_have_snapshot(const struct raft_guest *guest, raft_id id)
{
    if (guest->server != nullptr &&
        raft_guest_server_abilities(guest->server)->source == RAFT_GUEST_ETCD) {
        return true;
    }
    return guest->list[id - 1].adapter.has_snapshot ||
           guest->report.situations[RAFT_SITUATION_SNAPSHOT_TAKEN] > 0;
}

static uint32_t find_follower_facts(const struct raft_guest *guest, raft_id id)
{
    const struct raft_guest_flood *flood = &guest->flood;
    bool has_refused_in_flood = flood->is_found && (flood->refusing >> (id - 1) & 1) != 0;
    const struct raft_guest_fact facts[] = {
        {RAFT_STANDSTILL_REFUSES, flood->refusals[id - 1].count > 0 || has_refused_in_flood},
        {RAFT_STANDSTILL_ACCEPTS, (flood->accepting >> (id - 1) & 1) != 0},
        {RAFT_STANDSTILL_IGNORED_ERROR, guest->list[id - 1].crashes.may_have_ignored_error},
        {RAFT_STANDSTILL_SNAPSHOT, may_have_snapshot(guest, id)},
    };
    return raft_guest_collect_facts(facts, sizeof facts / sizeof facts[0]);
}

static bool is_recent(const struct raft_sim *sim, raft_time time)
{
    return time != 0 && sim->now <= time + RECENT_TIMEOUTS * sim->options.election_timeout;
}

static uint32_t find_election_facts(const struct raft_guest_node *node)
{
    const struct raft_sim *sim = node->guest->sim;
    bool is_probed = node->guest->nodes.is_probed;
    bool is_candidate = node->process->facts->role == RAFT_ROLE_CANDIDATE;
    const struct raft_guest_fact facts[] = {
        {RAFT_STANDSTILL_CAMPAIGN,
         is_recent(sim, node->told.campaign) || (is_probed && is_candidate)},
        {RAFT_STANDSTILL_REFUSED_VOTE, is_recent(sim, node->told.refusal)},

        /* A probe can miss both the leadership and a campaign. */
        {RAFT_STANDSTILL_FORMER_LEADER,
         node->told.has_led || (is_probed && sim->counts.elections > 0)},
    };
    return raft_guest_collect_facts(facts, sizeof facts / sizeof facts[0]);
}

/* If a node is silent, only its own first start counts. */
static bool has_cut_first_start(const struct raft_guest *guest, struct standstill standstill)
{
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        bool counts = standstill.kind != RAFT_STANDSTILL_SILENT || id == standstill.stuck;
        if (counts && guest->list[id - 1].crashes.has_cut_first_start) {
            return true;
        }
    }
    return false;
}

static uint32_t find_run_facts(const struct raft_guest *guest, struct standstill standstill)
{
    const struct raft_sim *sim = guest->sim;
    raft_id leader = raft_sim_leader(guest->sim);
    bool lacks_commit = leader != 0 && !guest->list[leader - 1].process->has_committed;
    bool has_lossy_links = sim->options.loss_permille > 0 || sim->topology.count > 0;
    const struct raft_guest_fact facts[] = {
        {RAFT_STANDSTILL_FAULT, sim->clues.has_fault || has_lossy_links || sim->counts.crashes > 0},
        {RAFT_STANDSTILL_NEW_LEADER, sim->counts.elections > 1},
        {RAFT_STANDSTILL_TRANSFER, guest->report.transfers > 0},
        {RAFT_STANDSTILL_DISK_ERROR, guest->report.disk_errors > 0},
        {RAFT_STANDSTILL_CUT_FIRST_START, has_cut_first_start(guest, standstill)},
        {RAFT_STANDSTILL_READ_BEFORE_COMMIT, sim->clues.has_unanswered_read && lacks_commit},
        {RAFT_STANDSTILL_SERVER, guest->server != nullptr},
        {RAFT_STANDSTILL_DIALS, guest->report.has_dialled},
        {RAFT_STANDSTILL_UNDECODED, guest->nodes.is_probed},
    };
    return raft_guest_collect_facts(facts, sizeof facts / sizeof facts[0]);
}

void raft_guest_standstill_causes(const struct raft_guest *guest, char *text, size_t bytes)
{
    const struct standstill standstill = diagnose(guest);
    uint32_t facts = standstill.kind | find_run_facts(guest, standstill);

    raft_id follower = find_follower(guest);
    if (follower != 0) {
        facts |= find_follower_facts(guest, follower);
    }
    if (guest->servers != nullptr) {
        facts |= raft_guest_servers_find_facts(guest);
    }

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (guest->list[i].process->node != nullptr) {
            facts |= find_election_facts(&guest->list[i]);
        }
    }

    raft_guest_list_standstill_causes(facts, text, bytes);
}

struct raft_json *raft_guest_exchange(const struct raft_guest *guest)
{
    struct raft_json *messages = raft_json_array();
    if (guest->servers != nullptr) {
        raft_guest_servers_add_evidence(guest, messages);
    }

    raft_id leader = raft_sim_leader(guest->sim);
    raft_id follower = find_follower(guest);
    if (follower == 0 || follower == leader) {
        return messages;
    }

    if (guest->servers != nullptr) {
        raft_guest_servers_add_exchange(guest, follower, messages);
    }
    if (leader != 0) {
        raft_adapter_add_exchange(&guest->list[leader - 1].adapter, follower, messages);
    }
    return messages;
}

/* Appends "n3 runs, last seen as leader in term 3, log up to 10, applied 8, silent for 12 s". */
static void describe_node(const struct raft_guest_node *node, char *text, size_t bytes)
{
    if (node->process->node == nullptr) {
        raft_text_append(text, bytes, "n%u is down\n", node->adapter.id);
        return;
    }

    struct raft_node_status status;
    raft_node_status(&node->adapter.base, &status);
    raft_text_append(text, bytes, "n%u %s", node->adapter.id,
                     node->process->is_frozen ? "is frozen" : "runs");
    if (status.core.term != 0 && node->guest->nodes.is_probed &&
        (status.unknown & RAFT_KNOWN_ROLE) != 0) {
        raft_text_append(text, bytes, ", without a known role in term %" PRIu64, status.core.term);
    } else if (status.core.term != 0) {
        raft_text_append(text, bytes, ", last seen as %s in term %" PRIu64,
                         raft_role_name(status.core.role), status.core.term);
    }
    if ((status.unknown & RAFT_KNOWN_LOG) == 0) {
        raft_text_append(text, bytes, ", log up to %" PRIu64, status.core.last);
    }
    if (node->guest->has_reports) {
        raft_text_append(text, bytes, ", applied %" PRIu64, node->told.applied);
    }

    raft_time silence = measure_silence(node);
    if (silence > 0) {
        raft_text_append(text, bytes, ", silent for %.0f s", (double)silence / 1e6);
    }
    raft_text_append(text, bytes, "\n");
}

void raft_guest_examine(struct raft_guest *guest, char *text, size_t bytes)
{
    const struct standstill standstill = diagnose(guest);
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        describe_node(&guest->list[i], text, bytes);
    }

    if (standstill.stuck == 0) {
        return;
    }

    /* The first node to fall silent may only be waiting for a leader that hangs. */
    raft_id leader = find_silent_leader(guest);
    if (leader != 0 && leader != standstill.stuck) {
        raft_virtual_quit(guest->cluster, leader - 1);
        (void)raft_guest_read_stacks(&guest->list[leader - 1]); /* Any number of them helps. */
    }

    /* The runtime prints the stacks of its threads when it is told to quit. */
    raft_virtual_quit(guest->cluster, standstill.stuck - 1);
    uint32_t stacks = raft_guest_read_stacks(&guest->list[standstill.stuck - 1]);

    /* If its only thread still sends, it does not hang. */
    if (stacks == 1 && standstill.kind != RAFT_STANDSTILL_SILENT) {
        guest->report.stacks[0] = '\0';
    }
}
