/* SPDX-License-Identifier: MIT
 *
 * Publishes the voters of a third-party server on this machine. Its recipe may have a rule
 * `voters`, which reads a list of names from the answer to a probe (a request for the server's
 * state). In this file `source` is that probe with its latest values:
 *
 *   source->voters.count   the number of names; 0 = the server shows no list at present
 *   source->voters.nodes   those of them that are nodes of this cluster
 *
 * Any other name is an "outside voter". If `source` is nullptr, the rule is not used.
 *
 * The list is also published in the node's note, from which the supervisor updates cluster.json
 * (supervisor/server_members.h). If the recipe has the field `removed`, no node can leave and
 * return. The voters are then "stored": cluster.json stands in for a list that is missing.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "notes/probed.h"
#include "probes.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "shm/event_fields.h"
#include "view/view.h"

/* The server has named a leader that is not one of our nodes, and has shown no voters since. Some
 * servers show their voters only while they lead. */
static bool had_outside_leader;

/* With stored voters: the last list had outside voters. A marker file keeps this over a restart,
 * after which a server may show no list until it has a quorum. */
static bool had_outside_list;
static char marker_path[PATH_MAX + 32];

/* Returns nullptr if the recipe has no rule `voters`, and for a server on another host. */
static const struct raft_probe_source *find_voters_probe(void)
{
    uint32_t index = raft_probe_find(&probes.reading, RAFT_RECIPE_VOTERS);
    bool is_used = index != RAFT_RECIPE_STEPS_MAX && !raft_spec_is_connected(&server.parts->spec);
    return is_used ? &probes.reading.sources[index] : nullptr;
}

bool voters_are_stored(void)
{
    return probes.recipe.removed[0] != 0 && find_voters_probe() != nullptr;
}

void voters_open(void)
{
    raft_text_format(marker_path, sizeof marker_path, "%s/.raftctl-others", adapter.common.folder);
    had_outside_list = voters_are_stored() && access(marker_path, F_OK) == 0;
}

/* Without a list, only an outside leader or an earlier list proves that there are some. */
static bool has_outside_voters(const struct raft_probe_source *source)
{
    if (source == nullptr) {
        return false;
    }
    if (source->voters.count > 0) {
        return source->voters.count != source->voters.nodes.count;
    }
    return voters_are_stored() ? had_outside_list : had_outside_leader;
}

static void update_marker(const struct raft_probe_source *source)
{
    if (!voters_are_stored() || has_outside_voters(source) == had_outside_list) {
        return;
    }

    had_outside_list = !had_outside_list;
    if (had_outside_list) { /* After an error, the next list corrects it. */
        (void)raft_file_replace(marker_path, (struct raft_span){"", 0}, 0);
    } else {
        (void)unlink(marker_path);
    }
}

/* Returns whether this node leads but is not in its own list of voters. That is true for a moment
 * in a leader that removes itself, and always if the rule reads a list of peers. */
static bool leads_without_vote(const struct raft_probe_source *source, enum raft_role role)
{
    return source != nullptr && role == RAFT_ROLE_LEADER && source->voters.count > 0 &&
           raft_config_flags(&source->voters.nodes, adapter.common.id) == 0;
}

void voters_status(struct raft_node_status *status)
{
    const struct raft_probe_source *source = find_voters_probe();
    struct raft_status *core = &status->core;
    if (source != nullptr && probes.recipe.all_vote) {
        status->unknown |= RAFT_SHM_ALL_VOTE;
    }

    if (has_outside_voters(source)) {
        /* The leader may be an outside voter, which no probe reads. With an unknown role at this
         * node, readers do not conclude that there is no leader. */
        bool may_follow_other =
            core->role == RAFT_ROLE_FOLLOWER && (status->unknown & RAFT_KNOWN_LEADER) != 0;
        status->unknown |= RAFT_SHM_OTHER_VOTERS | (may_follow_other ? RAFT_KNOWN_ROLE : 0);
    }

    if (source != nullptr && source->voters.nodes.count > 0 &&
        !leads_without_vote(source, core->role)) {
        core->config = source->voters.members;
    } else if (source != nullptr && !voters_are_stored()) {
        status->unknown |= RAFT_SHM_NO_VOTERS;
    }
}

struct raft_config voters_list_members(void)
{
    const struct raft_probe_source *source = find_voters_probe();
    bool has_list = source != nullptr && source->voters.nodes.count > 0;
    return has_list ? source->voters.members : nodes_list_members();
}

bool voters_are_founders(void)
{
    const struct raft_spec *spec = &server.parts->spec;
    const struct raft_config members = voters_list_members();
    for (uint32_t i = 0; i < spec->founders_count; i++) {
        if (raft_config_flags(&members, spec->founders[i]) != RAFT_MEMBER_VOTER) {
            return false;
        }
    }
    return spec->nodes_count == spec->founders_count;
}

enum voters_match voters_compare(const struct raft_config *members)
{
    const struct raft_probe_source *source = find_voters_probe();
    if (source == nullptr) {
        return VOTERS_SAME;
    }

    if (source->voters.count == 0 || source->voters.may_be_nodes) {
        return VOTERS_UNSEEN;
    }

    bool is_same =
        !has_outside_voters(source) && raft_config_equals(&source->voters.members, members);
    return is_same ? VOTERS_SAME : VOTERS_OTHER;
}

void voters_add_to_note(struct raft_note_probed *note)
{
    const struct raft_probe_source *source = find_voters_probe();
    if (source == nullptr) {
        return;
    }

    const struct raft_probe_voters *voters = &source->voters;
    bool is_listed = raft_config_flags(&voters->nodes, adapter.common.id) != 0;
    /* A list without this node may be incomplete. Then only all nodes are a sure majority. */
    note->needed = is_listed ? voters->count / 2 + 1 : server.parts->spec.nodes_count;
    note->is_removal_final = voters_are_stored();

    /* After an error the source keeps its former list, which may be old. */
    if (!source->has_failed && !source->is_error) {
        note->listed = voters->members;
        note->listed_ms = probes_find_read_time(RAFT_RECIPE_VOTERS);
        note->has_outside_voters = has_outside_voters(source);
    }
}

const char *voters_find_doubt(void)
{
    static char text[RAFT_SHM_CAUSE_TEXT];
    const struct raft_probe_source *source = find_voters_probe();
    struct raft_node_status status = {.unknown = 0};
    if (source == nullptr || voters_are_stored()) {
        return has_outside_voters(source)
                   ? "it lists a voter that raftctl does not run, so its quorum is not known"
                   : nullptr;
    }

    raft_probe_conclude(&probes.reading, &status);
    (void)snprintf(text, sizeof text, "its voters (%.90s) %s, so its quorum is not known",
                   source->values[RAFT_RECIPE_VOTERS],
                   has_outside_voters(source) ? "include a name that matches no node"
                                              : "do not include it, although it is the leader");
    bool is_wrong = has_outside_voters(source) || leads_without_vote(source, status.core.role);

    /* No doubt is shown without a list, or while a name may still turn out to be a node. */
    return is_wrong && source->voters.count > 0 && !source->voters.may_be_nodes ? text : nullptr;
}

/* Waits for a list that the leader has read after the end of this node's program. Returns false
 * unless that list omits the node. */
static bool is_omitted_by_leader(void)
{
    enum { APPLY_MS = 250, PATIENCE_MS = 5000, POLL_MS = 20 };
    static struct raft_view view;
    struct raft_note_probed note;

    /* The leader may apply a removal a moment later than the removed node. */
    uint64_t since_ms = raft_clock_ms() + APPLY_MS;
    while (raft_clock_ms() < since_ms + PATIENCE_MS) {
        raft_view_read(adapter.shm, &view);
        const struct raft_view_node *leader = raft_view_find(&view, view.leader);
        if (leader == nullptr || leader->id == adapter.common.id || adapter_is_frozen()) {
            return false;
        }

        if (raft_note_probed_read(adapter.shm, leader->slot, &note) && note.listed_ms >= since_ms) {
            return note.listed.count > 0 && !note.has_outside_voters &&
                   raft_config_flags(&note.listed, adapter.common.id) == 0;
        }
        (void)poll(nullptr, 0, POLL_MS); /* A probe's list causes no event. */
    }
    return false;
}

bool voters_was_removed(const char *output)
{
    if (!voters_are_stored()) {
        return false;
    }

    if (probes_match(probes.recipe.removed, output)) {
        return true;
    }

    /* The user may have sent the log elsewhere. A node that was never added is in no list. */
    const struct raft_spec_node *own = raft_spec_find(&server.parts->spec, adapter.common.id);
    return own != nullptr && own->member != RAFT_SPEC_NEW && is_omitted_by_leader();
}

bool voters_has_left(void)
{
    static struct raft_view view;
    const struct raft_probe_source *source = find_voters_probe();
    if (source == nullptr || voters_are_stored()) {
        return false;
    }

    raft_view_read(adapter.shm, &view);
    /* The view has the voters that the leader has published. */
    bool is_missing_here = source->voters.count > 0 &&
                           raft_config_flags(&source->voters.nodes, adapter.common.id) == 0;
    return is_missing_here ||
           (view.leader != 0 &&
            raft_config_flags(&view.config, adapter.common.id) != RAFT_MEMBER_VOTER);
}

/* Also updates had_outside_leader. Reports nothing while the voters are uncertain: a name may still
 * turn out to be a node, or there is neither a list nor an outside leader. */
void voters_report(void)
{
    static bool had_outside_voters;     /* at the last event */
    static struct raft_config reported; /* the voting nodes at that event; count 0 = all nodes */
    const struct raft_probe_source *source = find_voters_probe();
    struct raft_config nodes = {.count = 0}; /* in the same form as `reported` */

    update_marker(source);

    /* The supervisor reports the changes of stored voters. */
    bool is_own_list = source != nullptr && !voters_are_stored();
    bool has_list = is_own_list && source->voters.count > 0;
    had_outside_leader =
        is_own_list && !has_list &&
        (had_outside_leader || raft_probe_other_leader(&probes.reading) != nullptr);

    bool is_uncertain = has_list ? source->voters.may_be_nodes : !had_outside_leader;
    if (is_own_list && is_uncertain) {
        return;
    }

    if (is_own_list && !raft_config_equals(&source->voters.nodes, &adapter.common.options.config)) {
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
