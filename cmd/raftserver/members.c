/* SPDX-License-Identifier: MIT
 *
 * This process stands for one server in the status table. This file finds the members of the
 * server's cluster. There are two sources: GET /members of a raftnode, and the rule `voters` of the
 * recipe (voters.c).
 *
 * A raftnode on another host is connected: its process here only asks it for its state. Each
 * process publishes a "note" in the status table. The notes of all connected raftnodes
 * are compared, to find two kinds of trouble:
 * - A member redirects clients to another address of this node than the watched one.
 * - Two nodes have different "foundings", the random id that a cluster gets at its bootstrap. Their
 *   data is then that of two different clusters.
 *
 * The supervisor also reads the members' HTTP addresses from the note.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "comms/endpoint.h"
#include "probes.h"
#include "raft/config.h"
#include "shm/cause.h"
#include "traffic.h"

static bool is_asking;               /* a GET /members is under way */
static bool has_other_founding;      /* when the last note was written */
static char redirect_warning[160];   /* "" = none */
static struct raft_status last_read; /* only its configuration; config.count 0 = none was read */

/* The connected nodes, by slot. An entry keeps its old value while its note cannot be read. */
static struct {
    raft_id id;
    char founding[sizeof probes.founding]; /* "" = none */
} watched[RAFT_NODES_MAX];

/* Converts the field "as" of GET /members to the flags of a member. */
static uint32_t read_flags(const char *kind, bool is_joint)
{
    /* In a joint change the answer does not say which voters are new. All count as old ones too. */
    if (strcmp(kind, "voter") == 0) {
        return RAFT_MEMBER_VOTER | (is_joint ? RAFT_MEMBER_OLD_VOTER : 0U);
    }
    if (strcmp(kind, "leaving") == 0) {
        return RAFT_MEMBER_OLD_VOTER;
    }
    if (strcmp(kind, "joining") == 0) {
        return RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING;
    }
    return RAFT_MEMBER_LEARNER;
}

/* Whether the member's HTTP port has the same number as its Raft endpoint, `text`. */
static bool uses_one_port(raft_id id, const char *text)
{
    const struct raft_spec_node *node = raft_spec_find(&server.parts->spec, id);
    struct raft_endpoint endpoint = {.port = 0};
    return node != nullptr && raft_endpoint_read_name(text, &endpoint) == RAFT_OK &&
           endpoint.port == node->server.ports[0];
}

/* Sets `redirect_warning` if a member redirects clients to another address of this node than the
 * watched one. Members may differ in this, so the notes of all are read. */
static void check_redirects(void)
{
    const struct raft_spec *spec = &server.parts->spec;
    const struct raft_spec_node *own = raft_spec_find(spec, adapter.common.id);

    redirect_warning[0] = '\0';
    for (uint32_t slot = 0; own != nullptr && slot < RAFT_NODES_MAX; slot++) {
        if (watch_find_node(slot) == 0) {
            continue;
        }

        struct raft_note_probed note;
        (void)raft_note_probed_read(adapter.shm, slot, &note);
        const char *address = raft_note_probed_http(&note, adapter.common.id, "");
        struct raft_endpoint http = {.port = 0};
        struct raft_shm_node other;

        /* The note of a member that does not answer may be old, so it does not count. */
        if (raft_shm_node_read(adapter.shm, slot, &other) &&
            (other.unknown & RAFT_SHM_SILENT) == 0 &&
            raft_endpoint_read_name(address, &http) == RAFT_OK &&
            (http.port != own->server.ports[0] || strcasecmp(http.host, own->server.host) != 0)) {
            (void)snprintf(
                redirect_warning, sizeof redirect_warning,
                "clients are redirected to %.72s, not to its watched address; use member move",
                address);
        }
    }
}

static void set_members(const struct raft_config *config, raft_index index, bool is_committed)
{
    last_read.config = *config;
    last_read.config_index = index;
    last_read.config_committed = is_committed;
}

/* Stores and publishes the members in an answer to GET /members, unless it is malformed. */
static void handle_members_answer(void *, struct raft_probe_answer *answer)
{
    struct raft_json *json = nullptr;
    struct raft_config config = {.count = 0};
    char why[128];
    bool has_one_port = false;

    is_asking = false;
    bool is_fine =
        answer->is_success && raft_json_parse(answer->text.bytes.data, answer->text.bytes.bytes,
                                              &json, why, sizeof why) == RAFT_OK;

    const struct raft_json *members = raft_json_get(json, "members");
    for (size_t i = 0; is_fine && i < raft_json_count(members); i++) {
        const struct raft_json *member = raft_json_at(members, i);
        raft_id id = raft_text_node(raft_json_string(member, "id", ""));
        has_one_port |= uses_one_port(id, raft_json_string(member, "endpoint", ""));
        is_fine = id != 0 && raft_config_set(&config, id,
                                             read_flags(raft_json_string(member, "as", ""),
                                                        raft_json_bool(json, "joint", false)));
    }

    if (is_fine && raft_config_is_valid(&config) && raft_json_integer(json, "index", -1) >= 0) {
        raft_json_free(&probes.members);
        probes.members = raft_json_take(json, "members");
        probes.has_one_port = has_one_port;
        probes_write_note(); /* first: the supervisor reads it when the members change */
        set_members(&config, (raft_index)raft_json_integer(json, "index", 0),
                    raft_json_bool(json, "committed", false));
    }

    raft_json_free(&json);
    check_redirects();
}

void members_ask(void)
{
    static const struct raft_recipe_step step = {RAFT_RECIPE_HTTP, .target = "GET {port}/members"};
    char why[256];
    voters_report();
    traffic_follow_members();

    if (probes.recipe.has_rest) {
        is_asking =
            is_asking ||
            raft_probe_call(&probes.caller, &step, nullptr,
                            (struct raft_probe_request){.done = handle_members_answer}, why);
    }
}

const char *members_cause(bool has_answered)
{
    const char *doubt = voters_find_doubt();
    if (doubt != nullptr) {
        return doubt;
    }
    if (has_answered) {
        return redirect_warning;
    }
    return "";
}

/* Also compares the foundings, and keeps the result for members_status(). */
void members_add_to_note(struct raft_note_probed *note)
{
    has_other_founding = members_find_other_founding() != 0;
    raft_text_format(note->founding, sizeof note->founding, "%s", probes.founding);
    voters_add_to_note(note);
    split_add_to_note(note);
    note->has_one_port = probes.has_one_port;

    for (size_t i = 0; i < raft_json_count(probes.members) && i < RAFT_NODES_MAX; i++) {
        const struct raft_json *json = raft_json_at(probes.members, i);
        const char *http = raft_json_string(json, "http", nullptr);
        if (http != nullptr) {
            struct raft_note_member *member = &note->members[note->members_count++];
            member->id = raft_text_node(raft_json_string(json, "id", ""));
            raft_text_format(member->http, sizeof member->http, "%s", http);
        }
    }
}

static void read_founding(uint32_t slot)
{
    struct raft_note_probed note;
    raft_id id = watch_find_node(slot);

    if (id == 0 || raft_note_probed_read(adapter.shm, slot, &note)) {
        watched[slot].id = id;
        raft_text_format(watched[slot].founding, sizeof watched[slot].founding, "%s",
                         id != 0 ? note.founding : "");
    }
}

raft_id members_find_other_founding(void)
{
    raft_id other = 0;
    bool has_other_leader = false;
    uint32_t nodes = 1; /* Both counts include this node. */
    uint32_t same = 1;  /* nodes with our founding */

    for (uint32_t slot = 0; probes.founding[0] != 0 && slot < RAFT_NODES_MAX; slot++) {
        struct raft_shm_node record;
        read_founding(slot);
        if (slot == adapter.slot || watched[slot].id == 0) {
            continue;
        }

        nodes++;
        if (strcmp(watched[slot].founding, probes.founding) == 0) {
            same++;
        } else if (watched[slot].founding[0] != 0) {
            other = watched[slot].id;
            has_other_leader |= /* A node whose record cannot be read may lead. */
                !raft_shm_node_read(adapter.shm, slot, &record) || record.role == RAFT_ROLE_LEADER;
        }
    }

    /* Another founding is ignored if a majority has ours, and none of the other nodes leads. */
    return same > nodes / 2 && !has_other_leader ? 0 : other;
}

void members_status(struct raft_node_status *status)
{
    struct raft_status *core = &status->core;
    voters_status(status);
    if (has_other_founding) {
        status->unknown |= RAFT_SHM_OTHER_FOUNDING;
    }

    if (last_read.config.count > 0) {
        core->config = last_read.config;
        core->config_index = last_read.config_index;
        core->config_committed = last_read.config_committed;
    }

    split_hide_state(status);
}
