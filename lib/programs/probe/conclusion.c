/* SPDX-License-Identifier: MIT
 *
 * Reads each field of a node's status from the probe that gives it, and marks the others as
 * unknown.
 */
#include <string.h>

#include "probe/words.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"

/* Returns the text of a field; nullptr = unknown. The leader is "" if the server has none. */
static const char *find_value(const struct raft_probe_reading *reading, enum raft_recipe_rule rule)
{
    uint32_t index = raft_probe_find(reading, rule);
    if (index == NO_PROBE) {
        return nullptr;
    }

    const struct raft_probe_source *source = &reading->sources[index];
    if (source->has_failed && (rule == RAFT_RECIPE_ROLE || rule == RAFT_RECIPE_LEADER)) {
        return nullptr;
    }

    /* Many servers leave the leader out while they have none. That is assumed only of a server that
     * has named a leader before, or of a raftnode, and not if its role or term is gone too. */
    uint32_t gone = 0;
    for (uint32_t i = 0; i < reading->recipe->probes_count; i++) {
        gone |= reading->sources[i].had & ~reading->sources[i].has & (BIT(ROLE) | BIT(TERM));
    }
    bool is_raftnode_answer = reading->recipe->has_rest && source->has != 0;
    bool can_name_leader = (source->had & BIT(LEADER)) != 0 || is_raftnode_answer;
    bool is_left_out = rule == RAFT_RECIPE_LEADER && can_name_leader && !source->is_error &&
                       gone == 0 && reading->recipe->probes[index].source != RAFT_RECIPE_FILE;

    if ((source->has >> rule & 1) != 0) {
        return source->values[rule];
    }

    return is_left_out ? "" : nullptr;
}

const char *raft_probe_read_ailment(const struct raft_probe_reading *reading)
{
    for (uint32_t i = 0; i < reading->recipe->probes_count; i++) {
        const struct raft_probe_source *source = &reading->sources[i];
        const char *reason = source->values[RAFT_RECIPE_UNHEALTHY];
        if ((source->has & BIT(UNHEALTHY)) == 0) {
            continue;
        }

        /* A healthy server may still send the field. */
        if (reason[0] != 0 && strcmp(reason, "false") != 0) {
            return reason;
        }
    }
    return nullptr;
}

const char *raft_probe_read_version(const struct raft_probe_reading *reading)
{
    uint32_t index = raft_probe_find(reading, RAFT_RECIPE_VERSION);
    if (index == NO_PROBE) {
        return "";
    }

    /* A server that runs elsewhere may be upgraded while it is silent. */
    const struct raft_probe_source *source = &reading->sources[index];
    bool may_be_old = source->has_failed && raft_spec_is_connected(reading->spec);
    return may_be_old ? "" : source->values[RAFT_RECIPE_VERSION];
}

const char *raft_probe_other_leader(const struct raft_probe_reading *reading)
{
    const char *leader = find_value(reading, RAFT_RECIPE_LEADER);
    raft_id id = 0;
    bool is_other =
        leader != nullptr && strcmp(leader, "0") != 0 && !raft_probe_to_node(reading, leader, &id);
    return is_other && !raft_probe_lacks_self(reading) ? leader : nullptr;
}

static bool find_number(const struct raft_probe_reading *reading, enum raft_recipe_rule rule,
                        uint64_t *number)
{
    const char *text = find_value(reading, rule);
    *number = 0;
    return text != nullptr && raft_probe_to_number(reading->recipe, text, number);
}

bool raft_probe_read_applied(const struct raft_probe_reading *reading, raft_index *applied)
{
    if (!find_number(reading, RAFT_RECIPE_APPLIED, applied)) {
        return false;
    }

    const struct raft_probe_source *source =
        &reading->sources[raft_probe_find(reading, RAFT_RECIPE_APPLIED)];
    return !source->has_failed && !source->is_error;
}

/* A server that is no node may have taken the address of a node that has left, so its name matches
 * that node. That is suspected if `leader` is no voter, and some voter is no node. */
static bool may_be_unknown_server(const struct raft_probe_reading *reading, raft_id leader)
{
    uint32_t index = raft_probe_find(reading, RAFT_RECIPE_VOTERS);
    if (index == NO_PROBE) {
        return false;
    }

    const struct raft_probe_voters *voters = &reading->sources[index].voters;
    return leader != 0 && leader != reading->id && voters->count > voters->nodes.count &&
           raft_config_flags(&voters->nodes, leader) == 0;
}

struct role_and_leader {
    bool has_role;
    enum raft_role role; /* follower if it is not known */
    bool is_paired;      /* one text gave this role and the term */
    bool has_leader;
    raft_id leader; /* 0 = none, or it is not known */
};

/* Reads both as the server shows them. */
static struct role_and_leader read_role_and_leader(const struct raft_probe_reading *reading)
{
    struct role_and_leader shown = {.role = RAFT_ROLE_FOLLOWER};

    const char *role = find_value(reading, RAFT_RECIPE_ROLE);
    if (role != nullptr && raft_probe_to_role(reading->recipe, role, &shown.role)) {
        shown.has_role = true;
        shown.is_paired = reading->sources[raft_probe_find(reading, RAFT_RECIPE_ROLE)].is_paired;
    }

    const char *name = find_value(reading, RAFT_RECIPE_LEADER);
    raft_id leader = 0;
    if (name != nullptr && raft_probe_to_node(reading, name, &leader) &&
        !may_be_unknown_server(reading, leader)) {
        shown.has_leader = true;
        shown.leader = leader;
    }

    return shown;
}

/* Role and leader may complete or correct each other. */
static struct role_and_leader conclude_role_and_leader(const struct raft_probe_reading *reading)
{
    struct role_and_leader state = read_role_and_leader(reading);
    uint32_t role_probe = raft_probe_find(reading, RAFT_RECIPE_ROLE);
    bool names_itself = state.leader == reading->id;

    /* Without a rule for the role, it follows from the name of the leader. */
    if (role_probe == NO_PROBE) {
        state.has_role = state.leader != 0;
        state.role = names_itself ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
        return state;
    }

    /* A server may print only changes of its role. If it names another leader, it follows. */
    if (reads_file(reading, role_probe) && find_value(reading, RAFT_RECIPE_ROLE) == nullptr) {
        bool names_other = state.leader != 0 && !names_itself;
        state.has_role = names_other && !reading->sources[role_probe].has_failed;
        return state;
    }

    /* The role overrules the leader: a leader is its own, and a candidate has none. */
    if (state.role != RAFT_ROLE_FOLLOWER) {
        state.has_leader = true;
        state.leader = state.role == RAFT_ROLE_LEADER ? reading->id : 0;
        return state;
    }

    /* If a follower names itself, its leader is unknown. */
    if (state.has_role && names_itself) {
        state.has_leader = false;
        state.leader = 0;
    }

    return state;
}

/* If no probe has a role, a leader's term comes from the answer that names the leader. Such a
 * "loose" term may be too old: etcd gives the term of its last applied entry. */
static bool is_term_loose(const struct raft_probe_reading *reading, enum raft_role role)
{
    if (role != RAFT_ROLE_LEADER || raft_probe_find(reading, RAFT_RECIPE_ROLE) != NO_PROBE) {
        return false;
    }

    uint32_t term_probe = raft_probe_find(reading, RAFT_RECIPE_TERM);
    return term_probe == raft_probe_find(reading, RAFT_RECIPE_LEADER) &&
           !reads_file(reading, term_probe);
}

/* Sets the term, and its bits in status->unknown. */
static void conclude_term(const struct raft_probe_reading *reading,
                          const struct role_and_leader *state, struct raft_node_status *status)
{
    /* This log has never shown that a follower takes a new term. */
    uint32_t term_probe = raft_probe_find(reading, RAFT_RECIPE_TERM);
    if (term_probe != NO_PROBE && reads_file(reading, term_probe) && !reading->logs_terms) {
        status->unknown |= RAFT_SHM_SKIPS_TERMS;
    }

    /* An old role with a new term could show a second leader that never existed. */
    bool is_loose = is_term_loose(reading, state->role);
    if (state->role != RAFT_ROLE_FOLLOWER && !state->is_paired && !is_loose) {
        status->core.term = 0;
        return;
    }

    if (!find_number(reading, RAFT_RECIPE_TERM, &status->core.term)) {
        return;
    }

    status->unknown &= ~(uint32_t)RAFT_KNOWN_TERM;
    if (is_loose) {
        status->unknown |= RAFT_SHM_LOOSE_TERM;
    }
}

void raft_probe_conclude(const struct raft_probe_reading *reading, struct raft_node_status *status)
{
    const struct role_and_leader state = conclude_role_and_leader(reading);
    status->core.role = state.role;
    status->core.leader = state.leader;

    uint32_t known = 0;
    if (state.has_role) {
        known |= RAFT_KNOWN_ROLE;
    }
    if (state.has_leader) {
        known |= RAFT_KNOWN_LEADER;
    }
    if (find_number(reading, RAFT_RECIPE_COMMIT, &status->core.commit)) {
        known |= RAFT_KNOWN_COMMIT;
    }
    if (find_number(reading, RAFT_RECIPE_APPLIED, &status->applied)) {
        known |= RAFT_KNOWN_APPLIED;
    }
    status->unknown = RAFT_KNOWN_ALL & ~known;

    conclude_term(reading, &state, status);
}
