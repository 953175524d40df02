/* SPDX-License-Identifier: MIT
 *
 * Decides whether the server of this node belongs to another cluster than the one that raftctl has
 * started, as it does after a restore of this node alone. There are two signs:
 *
 * - Its rule `cluster` reads another value than at some voter, and no majority shares its own.
 * - It leads fewer than half of the voters that cluster.json lists, and has done so since it
 *   started. etcd keeps its cluster's id with --force-new-cluster, so only this sign shows that.
 *
 * The state of such a node is hidden, clients are kept from it, and nobody follows its members.
 *
 * A start with arguments of the recipe's `once` may be meant to found the cluster anew. If the
 * server then leads without some members, and none of those runs, it is the "survivor". Its state
 * is hidden only until the supervisor has dropped them from cluster.json.
 */
#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "probes.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"

enum { ID_BYTES = sizeof((struct raft_note_probed *)0)->founding };

static char ids[RAFT_NODES_MAX][ID_BYTES]; /* by slot, from the notes; "" = unknown */
static raft_id rival;                      /* a voter with another id; 0 = this id is right */
static bool has_compared;                  /* the server has responded, and `rival` is set */
static bool had_all_voters;                /* a list of this process was not apart */
static bool had_all_members;               /* a list of this process omitted no member */

static const struct raft_probe_source *find_source(enum raft_recipe_rule rule)
{
    uint32_t index = raft_probe_find(&probes.reading, rule);
    bool is_used = index != RAFT_RECIPE_STEPS_MAX && !raft_spec_is_connected(probes.reading.spec);
    return is_used ? &probes.reading.sources[index] : nullptr;
}

static void read_own_id(char id[ID_BYTES])
{
    const struct raft_probe_source *source = find_source(RAFT_RECIPE_CLUSTER);
    const char *value = source != nullptr ? source->values[RAFT_RECIPE_CLUSTER] : "";
    id[0] = '\0';
    if (value[0] != '\0') {
        raft_text_format(id, ID_BYTES, "%016" PRIx64,
                         raft_hash_bytes(RAFT_HASH_SEED, value, strlen(value)));
    }
}

/* A node that is down counts with the id that it had last. */
static raft_id find_rival(void)
{
    const struct raft_spec *spec = probes.reading.spec;
    char own[ID_BYTES];
    raft_id other = 0;
    uint32_t voters = 0;
    uint32_t same = 0;
    read_own_id(own);

    for (uint32_t i = 0; i < spec->nodes_count && own[0] != '\0'; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        const char *id = node->id == adapter.common.id ? own : ids[node->slot];
        if (node->member != RAFT_SPEC_VOTER) {
            continue;
        }

        voters++;
        if (strcmp(id, own) == 0) {
            same++;
        } else if (id[0] != '\0') {
            other = node->id;
        }
    }

    return same > voters / 2 ? 0 : other;
}

/* Only the members of a server that removes them for good are known from cluster.json. */
static const struct raft_probe_voters *find_own_list(void)
{
    const struct raft_probe_source *source = find_source(RAFT_RECIPE_VOTERS);
    bool has_list = source != nullptr && source->voters.count > 0 && voters_are_stored();
    return has_list ? &source->voters : nullptr;
}

static bool lacks_most_voters(const struct raft_probe_voters *list)
{
    const struct raft_config stored = nodes_list_members();
    uint32_t kept = 0;
    for (uint32_t i = 0; i < stored.count; i++) {
        if (stored.members[i].flags == RAFT_MEMBER_VOTER &&
            raft_config_flags(&list->members, stored.members[i].id) != 0) {
            kept++;
        }
    }

    /* A name that matches no node may be that of a voter whose address has changed. */
    uint32_t unnamed = list->count - list->nodes.count;
    return 2 * (kept + unnamed) < raft_config_count(&stored, RAFT_MEMBER_VOTER);
}

struct omitted {
    uint32_t count;   /* of the members of cluster.json that a list lacks */
    uint32_t running; /* those of them that have a process */
};

static struct omitted count_omitted(const struct raft_probe_voters *list)
{
    const struct raft_config stored = nodes_list_members();
    struct omitted omitted = {0};
    for (uint32_t i = 0; i < stored.count; i++) {
        const struct raft_spec_node *node =
            raft_spec_find(probes.reading.spec, stored.members[i].id);
        if (raft_config_flags(&list->members, node->id) != 0) {
            continue;
        }

        struct raft_shm_service service;
        bool is_down = raft_shm_service_read(adapter.shm, node->slot, &service) &&
                       service.process == RAFT_SHM_PROCESS_DOWN;
        omitted.count++;
        if (!is_down) {
            omitted.running++;
        }
    }
    return omitted;
}

/* A follower with a short list may only be far behind. */
static bool leads(void)
{
    struct raft_node_status status = {.unknown = 0};
    raft_probe_conclude(&probes.reading, &status);
    return status.core.role == RAFT_ROLE_LEADER;
}

static bool has_founded_anew(const struct raft_probe_voters *list)
{
    if (!server.has_once || had_all_members || list == nullptr) {
        return false;
    }

    /* A name that matches no node may be that of a voter whose address has changed. */
    return list->count == list->nodes.count && count_omitted(list).count > 0 && leads();
}

static bool is_survivor(void)
{
    const struct raft_probe_voters *list = find_own_list();
    return has_founded_anew(list) && count_omitted(list).running == 0 &&
           server.parts->self->member == RAFT_SPEC_VOTER;
}

static bool leads_apart(void)
{
    const struct raft_probe_voters *list = find_own_list();
    if (has_founded_anew(list)) {
        return !is_survivor();
    }

    return !had_all_voters && list != nullptr && lacks_most_voters(list) && leads();
}

/* The lost members may have had later terms than the survivor. */
static void tell_survival(void)
{
    static bool is_told;
    if (!is_told && is_survivor()) {
        is_told = true;
        server_tell_change((struct raft_shm_event){.data.change = RAFT_SHM_CHANGE_ANEW},
                           "it has founded the cluster anew, so the checks begin anew");
    }
}

static bool awaits_response(enum raft_recipe_rule rule)
{
    const struct raft_probe_source *source = find_source(rule);
    return source != nullptr && source->had == 0 && (!source->is_error || source->has_failed);
}

bool split_is_possible(void)
{
    return find_source(RAFT_RECIPE_CLUSTER) != nullptr || voters_are_stored();
}

void split_take_note(uint32_t slot, const struct raft_note_probed *note)
{
    memcpy(ids[slot], note->founding, ID_BYTES);
}

void split_compare(void)
{
    const struct raft_probe_voters *list = find_own_list();
    had_all_voters |= list != nullptr && !lacks_most_voters(list);
    had_all_members |= list != nullptr && count_omitted(list).count == 0;
    rival = find_rival();
    tell_survival();
    has_compared |= !awaits_response(RAFT_RECIPE_CLUSTER) && !awaits_response(RAFT_RECIPE_VOTERS);
}

bool split_awaits_comparison(void)
{
    if (is_survivor()) {
        return true;
    }

    /* Messages give the state only while no member and no folder has changed. */
    return !has_compared && split_is_possible() && !probes.has_wire_facts &&
           probes.reading.spec->nodes_count > 1;
}

const char *split_find_cause(void)
{
    static char text[RAFT_SHM_TEXT];
    if (rival != 0) {
        raft_text_format(text, sizeof text, "it belongs to a different cluster than n%u", rival);
        return text;
    }
    return leads_apart() ? "it leads a cluster of its own, without most of the voters" : nullptr;
}

void split_add_to_note(struct raft_note_probed *note)
{
    if (find_source(RAFT_RECIPE_CLUSTER) != nullptr) {
        read_own_id(note->founding);
    }

    const char *cause = split_find_cause();
    note->is_survivor = cause == nullptr && is_survivor();
    if (cause != nullptr) {
        raft_text_format(note->cause, sizeof note->cause, "%s", cause);
        note->listed.count = 0;
    }
}

void split_hide_state(struct raft_node_status *status)
{
    bool is_split = split_find_cause() != nullptr;
    if (!is_split && !is_survivor()) {
        return;
    }

    uint32_t flags = status->unknown & (RAFT_SHM_POLLED | RAFT_SHM_SILENT | RAFT_SHM_ANSWERED);
    if (is_split) {
        flags |= RAFT_SHM_OTHER_FOUNDING;
    }

    *status =
        (struct raft_node_status){.core = {.id = adapter.common.id, .config = nodes_list_members()},
                                  .unknown = RAFT_KNOWN_ALL | flags};
}
