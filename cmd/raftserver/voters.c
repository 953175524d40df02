/* SPDX-License-Identifier: MIT
 *
 * Publishes the voters of a third-party server on this machine. Its recipe may have a rule
 * `voters`, which reads a list of names from the answer to a probe (a request for the server's
 * state). In this file `source` is that probe with its latest values:
 *
 *   source->voters.count   the number of names; 0 = the server shows no list at present
 *   source->voters.nodes   those of them that are nodes of this cluster
 *
 * Any other name is an "outside voter". If `source` is NULL, the rule is not used, and
 * members_has_others() tells whether etcd has outside voters.
 *
 * The list has no log index. So the supervisor does not store it, and a node that has left can join
 * again.
 */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "probes.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "shm/event_fields.h"
#include "view/view.h"

/* The server has named a leader that is not one of our nodes, and has shown no voters since. Some
 * servers show their voters only while they lead. */
static bool had_outside_leader;

/* Returns NULL if the recipe has no rule `voters`, for etcd, and for a server on another host. */
static const struct raft_probe_source *find_voters_probe(void)
{
    uint32_t index = raft_probe_find(&probes.reading, RAFT_RECIPE_VOTERS);
    bool is_used = index != RAFT_RECIPE_STEPS_MAX && !probes.recipe.is_etcd &&
                   !raft_spec_is_connected(&server.parts->spec);
    return is_used ? &probes.reading.sources[index] : NULL;
}

/* Without a list, only an outside leader proves that there are some. */
static bool has_outside_voters(const struct raft_probe_source *source)
{
    if (source == NULL) {
        return members_has_others();
    }
    return source->voters.count > 0 ? source->voters.count != source->voters.nodes.count
                                    : had_outside_leader;
}

/* Returns whether this node leads but is not in its own list of voters. That is true for a moment
 * in a leader that removes itself, and always if the rule reads a list of peers. */
static bool leads_without_vote(const struct raft_probe_source *source, enum raft_role role)
{
    return source != NULL && role == RAFT_ROLE_LEADER && source->voters.count > 0 &&
           raft_config_flags(&source->voters.nodes, adapter.common.id) == 0;
}

void voters_status(struct raft_node_status *status)
{
    const struct raft_probe_source *source = find_voters_probe();
    struct raft_status *core = &status->core;
    if (source != NULL && probes.recipe.all_vote) {
        status->unknown |= RAFT_SHM_ALL_VOTE;
    }

    if (has_outside_voters(source)) {
        /* The leader may be an outside voter, which no probe reads. With an unknown role at this
         * node, readers do not conclude that there is no leader. */
        bool may_follow_other =
            core->role == RAFT_ROLE_FOLLOWER && (status->unknown & RAFT_KNOWN_LEADER) != 0;
        status->unknown |= RAFT_SHM_OTHER_VOTERS | (may_follow_other ? RAFT_KNOWN_ROLE : 0);
    }

    if (source != NULL && source->voters.nodes.count > 0 &&
        !leads_without_vote(source, core->role)) {
        core->config = source->voters.nodes;
    } else if (source != NULL) {
        status->unknown |= RAFT_SHM_NO_VOTERS;
    }
}

uint32_t voters_count_needed(void)
{
    const struct raft_probe_source *source = find_voters_probe();
    if (source == NULL) {
        return 0;
    }

    const struct raft_probe_voters *voters = &source->voters;
    bool is_listed = raft_config_flags(&voters->nodes, adapter.common.id) != 0;
    /* A list without this node may be incomplete. Then only all nodes are a sure majority. */
    return is_listed ? voters->count / 2 + 1 : server.parts->spec.nodes_count;
}

const char *voters_find_doubt(void)
{
    static char text[RAFT_SHM_CAUSE_TEXT];
    const struct raft_probe_source *source = find_voters_probe();
    struct raft_node_status status = {.unknown = 0};
    if (source == NULL) {
        return members_has_others()
                   ? "etcd has a voter that raftctl does not run, so its quorum is not known"
                   : NULL;
    }

    raft_probe_conclude(&probes.reading, &status);
    (void)snprintf(text, sizeof text, "its voters (%.90s) %s, so its quorum is not known",
                   source->values[RAFT_RECIPE_VOTERS],
                   has_outside_voters(source) ? "include a name that matches no node"
                                              : "do not include it, although it is the leader");
    bool is_wrong = has_outside_voters(source) || leads_without_vote(source, status.core.role);

    /* No doubt is shown without a list, or while a name may still turn out to be a node. */
    return is_wrong && source->voters.count > 0 && !source->voters.may_be_nodes ? text : NULL;
}

bool voters_has_left(void)
{
    static struct raft_view view;
    const struct raft_probe_source *source = find_voters_probe();
    if (source == NULL) {
        return false;
    }

    raft_view_read(adapter.shm, &view);
    /* The view has the voters that the leader has published. */
    bool is_missing_here = source->voters.count > 0 &&
                           raft_config_flags(&source->voters.nodes, adapter.common.id) == 0;
    return is_missing_here ||
           (view.leader != 0 && raft_config_flags(&view.config, adapter.common.id) == 0);
}

/* Also updates had_outside_leader. Reports nothing while the voters are uncertain: a name may still
 * turn out to be a node, or there is neither a list nor an outside leader. */
void voters_report(void)
{
    static bool had_outside_voters;     /* at the last event */
    static struct raft_config reported; /* the voting nodes at that event; count 0 = all nodes */
    const struct raft_probe_source *source = find_voters_probe();
    struct raft_config nodes = {.count = 0}; /* in the same form as `reported` */

    bool has_list = source != NULL && source->voters.count > 0;
    had_outside_leader = source != NULL && !has_list &&
                         (had_outside_leader || raft_probe_other_leader(&probes.reading) != NULL);

    bool is_uncertain = has_list ? source->voters.may_be_nodes : !had_outside_leader;
    if (source != NULL && is_uncertain) {
        return;
    }

    if (source != NULL &&
        !raft_config_equals(&source->voters.nodes, &adapter.common.options.config)) {
        nodes = source->voters.nodes;
    }

    if (has_outside_voters(source) == had_outside_voters && raft_config_equals(&nodes, &reported)) {
        return;
    }

    had_outside_voters = has_outside_voters(source);
    reported = nodes;

    const char *names = "only nodes of this cluster";
    if (has_list) {
        names = source->values[RAFT_RECIPE_VOTERS];
    } else if (had_outside_voters) {
        names = "some that raftctl does not run";
    }

    char shown[RAFT_PROBE_VALUE_BYTES];
    char text[RAFT_SHM_TEXT];
    raft_text_escape((struct raft_span){names, strlen(names)}, shown, sizeof shown);
    raft_text_format(text, sizeof text, "its voters: %s", shown);
    struct raft_shm_event event = {.voters.has_others = had_outside_voters,
                                   .data.change = RAFT_SHM_CHANGE_VOTERS};
    raft_shm_set_members(&event, &nodes);
    server_tell_change(event, text);
}
