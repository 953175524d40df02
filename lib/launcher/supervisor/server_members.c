/* SPDX-License-Identifier: MIT */
/* An "informant" is a running voter of cluster.json whose process has published a list of members.
 */
#include "supervisor/server_members.h"

#include "notes/probed.h"
#include "raft/config.h"
#include "supervisor/requests.h"

struct member_informant {
    struct raft_config listed;
    bool has_outside_voters;
    bool leads;
};

struct testimony {
    uint32_t voters;         /* of cluster.json */
    uint32_t running_voters; /* those with a process */
    bool is_removal_final;
    struct raft_config survivors; /* the list of a survivor; count 0 = there is none */
    uint32_t count;
    struct member_informant informants[RAFT_NODES_MAX];
};

static void hear_voter(const struct raft_supervisor *supervisor, const struct raft_child *child,
                       struct testimony *testimony)
{
    struct raft_note_probed note;
    struct raft_shm_node record;
    testimony->voters++;
    if (child->process.pidfd < 0) {
        return;
    }

    testimony->running_voters++;
    if (!raft_note_probed_read(supervisor->shm, child->slot, &note) ||
        note.process != raft_note_probed_process(child->incarnation) || note.listed.count == 0 ||
        !raft_child_read(supervisor, child, &record)) {
        return;
    }

    if (note.is_survivor) {
        testimony->survivors = note.listed;
    }

    testimony->is_removal_final = note.is_removal_final;
    testimony->informants[testimony->count++] =
        (struct member_informant){.listed = note.listed,
                                  .has_outside_voters = note.has_outside_voters,
                                  .leads = record.role == RAFT_ROLE_LEADER};
}

/* Returns whether the lists agree that the node has these flags; 0 = it is no member.
 *
 * If a removal is final, each change needs a majority. Any two majorities overlap, so the lists
 * from before a node was added cannot remove it again. Other servers may show a list only at the
 * leader. */
static bool is_confirmed(const struct testimony *testimony, raft_id id, uint32_t flags)
{
    uint32_t count = 0;
    bool has_leader = false;
    for (uint32_t i = 0; i < testimony->count; i++) {
        const struct member_informant *informant = &testimony->informants[i];

        /* The outside voter may be this node under another name. */
        bool is_doubtful = flags == 0 && informant->has_outside_voters;
        if (raft_config_flags(&informant->listed, id) == flags && !is_doubtful) {
            count++;
            has_leader |= informant->leads;
        }
    }

    if (!testimony->is_removal_final) {
        return flags != 0 && has_leader;
    }
    return count > testimony->voters / 2 && (flags != 0 || has_leader);
}

/* A cluster of one node can tell the others that they are removed. That node is no informant, so
 * the word of a node that has ended counts only if all running voters are informants. */
static bool has_ended_as_removed(const struct raft_supervisor *supervisor,
                                 const struct testimony *testimony, const struct raft_child *child)
{
    struct raft_shm_node record;
    return testimony->is_removal_final && testimony->count == testimony->running_voters &&
           child->process.pidfd < 0 && raft_child_read(supervisor, child, &record) &&
           record.exit_reason == RAFT_SHM_EXIT_REMOVED;
}

static bool is_left_behind(const struct testimony *testimony, const struct raft_child *child)
{
    return testimony->survivors.count > 0 &&
           raft_config_flags(&testimony->survivors, child->id) == 0 && child->process.pidfd < 0;
}

static bool is_awaited_as_learner(const struct raft_supervisor *supervisor, raft_id id)
{
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        const struct raft_client_request *request = &supervisor->requests[i];
        if (request->goal == RAFT_GOAL_MEMBER && request->want == RAFT_SPEC_LEARNER &&
            request->ids[0] == id) {
            return true;
        }
    }
    return false;
}

static enum raft_spec_member judge_node(const struct raft_supervisor *supervisor,
                                        const struct testimony *testimony,
                                        const struct raft_child *child)
{
    enum raft_spec_member stored = raft_members_find(supervisor, child->id);
    if (stored == RAFT_SPEC_GONE || has_ended_as_removed(supervisor, testimony, child)) {
        return RAFT_SPEC_GONE;
    }

    if (stored != RAFT_SPEC_NEW && is_left_behind(testimony, child)) {
        return RAFT_SPEC_GONE;
    }

    if (is_confirmed(testimony, child->id, RAFT_MEMBER_VOTER)) {
        return RAFT_SPEC_VOTER;
    }

    /* A new learner stays JOINING, which marks `member add` as unfinished, unless that command
     * wants a learner. */
    if (is_confirmed(testimony, child->id, RAFT_MEMBER_LEARNER)) {
        bool is_new = stored == RAFT_SPEC_NEW || stored == RAFT_SPEC_JOINING;
        return is_new && !is_awaited_as_learner(supervisor, child->id) ? RAFT_SPEC_JOINING
                                                                       : RAFT_SPEC_LEARNER;
    }

    bool is_removed = stored != RAFT_SPEC_NEW && is_confirmed(testimony, child->id, 0);
    return is_removed ? RAFT_SPEC_GONE : stored;
}

void raft_server_members_read(const struct raft_supervisor *supervisor, struct raft_spec *spec)
{
    struct testimony testimony = {.count = 0};
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        const struct raft_child *child = &supervisor->children[i];
        if (raft_members_find(supervisor, child->id) == RAFT_SPEC_VOTER) {
            hear_voter(supervisor, child, &testimony);
        }
    }

    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        const struct raft_child *child = &supervisor->children[i];
        spec->nodes[raft_spec_find(spec, child->id) - spec->nodes].member =
            judge_node(supervisor, &testimony, child);
    }
}
