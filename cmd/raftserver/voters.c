/* SPDX-License-Identifier: MIT
 *
 * Publishes the voters of a third-party server on this machine, as the rule `voters` of its recipe
 * reads them. They have no log index, so the supervisor does not store them, and a node that has
 * left can join again.
 */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "probes.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "view/view.h"

/* The server has named a leader that is not one of our nodes, and has shown no voters since. Some
 * servers show their voters only while they lead. */
static bool had_other_leader;

/* Returns NULL if no rule gives the voters. etcd is asked for its members without one. */
static const struct raft_probe_source *find_voters_probe(void)
{
    uint32_t index = raft_probe_find(&probes.reading, RAFT_RECIPE_VOTERS);
    bool is_used = index != RAFT_RECIPE_STEPS_MAX && !probes.recipe.is_etcd &&
                   !raft_spec_is_watched(&server.parts->spec);
    return is_used ? &probes.reading.sources[index] : NULL;
}

/* Returns whether there are voters that are not nodes of this cluster. */
static bool has_outside_voters(const struct raft_probe_source *source)
{
    if (source == NULL) {
        return members_has_others();
    }
    return source->voters.count > 0 ? source->voters.count != source->voters.nodes.count
                                    : had_other_leader;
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
                   has_outside_voters(source) ? "have a name that matches no node"
                                              : "lack itself, although it leads");
    bool is_wrong = has_outside_voters(source) || leads_without_vote(source, status.core.role);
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
    bool is_missing_here = source->voters.count > 0 &&
                           raft_config_flags(&source->voters.nodes, adapter.common.id) == 0;
    return is_missing_here ||
           (view.leader != 0 && raft_config_flags(&view.config, adapter.common.id) == 0);
}

void voters_report(void)
{
    static bool had_outside_voters;
    static struct raft_config reported; /* count 0 = all nodes */
    const struct raft_probe_source *source = find_voters_probe();
    struct raft_config nodes = {.count = 0};
    bool has_list = source != NULL && source->voters.count > 0;
    had_other_leader = source != NULL && !has_list &&
                       (had_other_leader || raft_probe_other_leader(&probes.reading) != NULL);
    bool is_uncertain = has_list ? source->voters.may_be_nodes : !had_other_leader;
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
    const char *names = has_list             ? source->values[RAFT_RECIPE_VOTERS]
                        : had_outside_voters ? "some that raftctl does not run"
                                             : "only nodes of this cluster";
    char shown[RAFT_PROBE_VALUE_BYTES];
    char text[RAFT_SHM_TEXT];
    raft_text_escape((struct raft_span){names, strlen(names)}, shown, sizeof shown);
    raft_text_format(text, sizeof text, "its voters: %s", shown);
    server_tell_change(RAFT_SHM_CHANGE_VOTERS, had_outside_voters, text);
}
