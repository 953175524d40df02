/* SPDX-License-Identifier: MIT
 *
 * Keeps the addresses of the other nodes up to date, handles requests to change the members, and
 * writes the members as JSON.
 */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "comms/endpoint.h"
#include "control/control.h"
#include "server/discovery.h"
#include "server/internal.h"
#include "server/mailbox.h"
#include "shm/node_kinds.h"

/* The names of a member's kinds in requests and answers, and their flags. */
static const struct {
    const char *name;
    uint32_t flags;
} kinds[] = {
    {"none", 0},
    {"voter", RAFT_MEMBER_VOTER},
    {"learner", RAFT_MEMBER_LEARNER},
    {"joining", RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING},
};

/* A program lists the addresses of the members, which only the supervisor knows. */
static void tell_program(struct raft_server *server, const struct raft_endpoint *endpoint)
{
    if (server->wrapper != nullptr) {
        raft_mailbox_introduce(server->mailbox, endpoint);
    }
}

/* Forgets the peer in this slot of the table, unless it is still the node `id`. */
static void forget_replaced_peer(struct raft_server *server, uint32_t slot, raft_id id)
{
    struct raft_endpoint *known = &server->peers[slot];
    if (known->id == id) {
        return;
    }

    if (known->id != 0) {
        raft_comms_forget(server->comms, known->id);
        tell_program(server, &(struct raft_endpoint){.id = known->id});
    }
    *known = (struct raft_endpoint){.id = 0};
}

bool raft_server_introduce_peer(struct raft_server *server, const struct raft_endpoint *endpoint)
{
    enum raft_error error = raft_comms_introduce(server->comms, endpoint);
    if (error != RAFT_OK) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR, "cannot reach n%u at %s:%u: %s",
                        endpoint->id, endpoint->host, endpoint->port, raft_error_text(error));
    }
    return error == RAFT_OK;
}

static void add_peer(struct raft_server *server, uint32_t slot,
                     const struct raft_shm_service *service)
{
    struct raft_endpoint *known = &server->peers[slot];
    raft_id self = server->options.node.core.id;
    bool is_known = known->id == service->id && known->port == service->port &&
                    strcmp(known->host, service->host) == 0;
    if (service->id == 0 || service->id == self || is_known) {
        return;
    }

    struct raft_endpoint endpoint = {.id = service->id, .port = service->port};
    (void)snprintf(endpoint.host, sizeof endpoint.host, "%s", service->host);
    if (raft_server_introduce_peer(server, &endpoint)) {
        *known = endpoint;
        tell_program(server, &endpoint);
    }
}

/* Removes before it adds, because the number of peers is limited. The supervisor writes a "service"
 * for each node into the status table. Without one there are none, and the endpoints of the spec
 * stay in use. */
void raft_server_update_peers(struct raft_server *server)
{
    struct raft_shm_service services[RAFT_NODES_MAX];
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (!raft_shm_service_read(server->options.shm, slot, &services[slot])) {
            services[slot].id = 0;
        }
        forget_replaced_peer(server, slot, services[slot].id);
    }

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        add_peer(server, slot, &services[slot]);
    }

    bool has_supervisor = services[server->options.slot].id != 0;
    raft_discovery_update(server->discovery, has_supervisor);
}

/* The members that a request asks for. */
struct wanted_members {
    struct raft_config target;
    struct raft_member_place places[RAFT_NODES_MAX]; /* endpoints that the log does not have */
    uint32_t places_count;
};

/* Reads the "id" of a change, such as {"id": "n3", "as": "voter"}. The id may also be a number,
 * such as 3. Returns 0 if it is invalid. */
static raft_id read_id(const struct raft_json *change)
{
    const char *name = raft_json_string(change, "id", "");
    int64_t id = name[0] == 'n' ? raft_text_node(name) : raft_json_integer(change, "id", 0);
    return id > 0 && id <= UINT32_MAX ? (raft_id)id : 0;
}

/* Returns an id that two of the changes have; 0 = none. */
static raft_id find_repeated_id(const struct raft_json *changes)
{
    struct raft_config seen = {.count = 0};
    for (size_t i = 0; i < raft_json_count(changes); i++) {
        raft_id id = read_id(raft_json_at(changes, i));
        if (raft_config_flags(&seen, id) != 0) {
            return id;
        }
        (void)raft_config_set(&seen, id, RAFT_MEMBER_VOTER); /* They all fit. */
    }

    return 0;
}

/* Reads an endpoint, which may be missing; returns nullptr, or what is wrong with it. */
static const char *read_endpoint(const struct raft_json *change, const char *key,
                                 struct raft_endpoint *endpoint)
{
    enum raft_error error =
        raft_json_get(change, key) == nullptr
            ? RAFT_OK
            : raft_endpoint_read_name(raft_json_string(change, key, ""), endpoint);
    if (error == RAFT_OK) {
        return nullptr;
    }

    return error == RAFT_TOO_LARGE
               ? "endpoint, http: expected a host name of at most 63 bytes"
               : "endpoint, http: expected an address or a host name, and a port, like "
                 "db4.example.org:9100";
}

/* Returns whether an endpoint was given, and is not the one in the log. */
static bool is_changed(const struct raft_endpoint *given, const struct raft_endpoint *logged)
{
    return given->port != 0 && !raft_endpoint_is_same(given, logged);
}

/* Adds the change's endpoints to wanted->places, unless the log has them already. Returns nullptr,
 * or what is wrong. */
static const char *add_new_endpoints(const struct raft_server *server,
                                     const struct raft_json *change, struct wanted_members *wanted)
{
    struct raft_member_place known[RAFT_NODES_MAX];
    struct raft_member_place *endpoints = &wanted->places[wanted->places_count];
    uint32_t count = raft_node_places(server->node, known);
    raft_id id = read_id(change);
    *endpoints = (struct raft_member_place){.id = id, .endpoint.id = id, .http.id = id};

    const char *problem = read_endpoint(change, "endpoint", &endpoints->endpoint);
    if (problem == nullptr) {
        problem = read_endpoint(change, "http", &endpoints->http);
    }

    bool is_new = endpoints->endpoint.port != 0 || endpoints->http.port != 0;
    for (uint32_t i = 0; i < count; i++) {
        if (known[i].id == id) {
            bool lacks_only_http = endpoints->http.port == 0 && endpoints->endpoint.port != 0;
            bool had_one_host =
                known[i].http.port != 0 && strcmp(known[i].http.host, known[i].endpoint.host) == 0;
            if (lacks_only_http && had_one_host) {
                endpoints->http = endpoints->endpoint; /* Its HTTP port moves with the host. */
                endpoints->http.port = known[i].http.port;
            }
            is_new = is_changed(&endpoints->endpoint, &known[i].endpoint) ||
                     is_changed(&endpoints->http, &known[i].http);
        }
    }

    if (is_new) {
        wanted->places_count++; /* Else the next change reuses this place. */
    }
    return problem;
}

/* Changes one member of target as requested; returns nullptr, or what is wrong with the request. */
static const char *apply_change(const struct raft_json *change, bool is_leader, bool is_joint,
                                struct raft_config *target)
{
    raft_id id = read_id(change);
    const char *as = raft_json_string(change, "as", "");
    if (id == 0) {
        return "id: expected a node's number or name, like 3 or n3";
    }

    uint32_t flags = raft_config_flags(target, id);
    bool has_endpoint =
        raft_json_get(change, "endpoint") != nullptr || raft_json_get(change, "http") != nullptr;
    if (raft_json_get(change, "as") == nullptr && has_endpoint) {
        /* Only its address changes. Only the leader is sure to know all members. */
        bool may_be_member = flags != 0 || !is_leader;
        return may_be_member ? nullptr
                             : "id: this node is no member: check the id, or add the node first";
    }

    /* A client may send back the answer of GET /members. During a joint change, that has "leaving"
     * for a voter that is removed or becomes a learner. Such an entry changes nothing. */
    bool may_be_leaving = flags == 0 || is_joint || !is_leader;
    if (strcmp(as, "leaving") == 0 && (flags & RAFT_MEMBER_VOTER) == 0 && may_be_leaving) {
        return nullptr;
    }

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strcmp(kinds[i].name, as) == 0) {
            bool is_joining = (kinds[i].flags & RAFT_MEMBER_JOINING) != 0;
            if (is_joining && (flags & RAFT_MEMBER_VOTER) != 0) {
                return nullptr; /* It has already joined. */
            }
            return raft_config_set(target, id, kinds[i].flags)
                       ? nullptr
                       : "there is no room for one more member";
        }
    }

    return "as: expected none, voter, learner or joining";
}

static void add_refusal(struct raft_json *answer, enum raft_refusal refusal)
{
    char why[256];
    (void)snprintf(why, sizeof why, "%s", raft_refusal_text(refusal));
    if (refusal == RAFT_REFUSAL_NO_QUORUM) {
        (void)snprintf(
            why, sizeof why,
            "%s, so the cluster would stop: check the ids, start the nodes that are down, "
            "add new nodes as joining, or use force",
            raft_refusal_text(refusal));
    } else if (refusal == RAFT_REFUSAL_DISK_FULL) {
        (void)snprintf(
            why, sizeof why,
            "%s on the leader, or on a voter that the new majority needs: make room first",
            raft_refusal_text(refusal));
    } else if (refusal == RAFT_REFUSAL_NOT_HEARD_YET) {
        (void)snprintf(why, sizeof why, "%s: try again", raft_refusal_text(refusal));
    }

    raft_json_add_string(answer, "refusal", raft_refusal_name(refusal));
    raft_json_add_string(answer, "why", why);
}

/* A request lists only the members that change. They are applied to the configuration in force, so
 * a client can send the same request again to a new leader. */
struct raft_json *raft_server_answer_change(struct raft_server *server,
                                            const struct raft_json *request,
                                            uint32_t heard_within_ms)
{
    const struct raft_json *changes = raft_json_get(request, "members");
    size_t count = changes != nullptr ? raft_json_count(changes) : 0;
    const char *problem = count == 0 || count > RAFT_NODES_MAX ? "members: expected some" : nullptr;

    raft_server_update_peers(server);
    struct raft_node_status status;
    raft_node_status(server->node, &status);

    bool is_joint =
        raft_config_is_joint(&status.core.config) || raft_json_bool(request, "joint", false);

    /* During a joint change, the request applies to the new voters. */
    struct wanted_members wanted = {.target = status.core.config};
    for (uint32_t i = 0; i < wanted.target.count; i++) {
        wanted.target.members[i].flags &= ~(uint32_t)RAFT_MEMBER_OLD_VOTER;
    }

    for (size_t i = 0; problem == nullptr && i < count; i++) {
        const struct raft_json *one = raft_json_at(changes, i);
        problem = apply_change(one, status.core.role == RAFT_ROLE_LEADER, is_joint, &wanted.target);
        if (problem == nullptr) {
            problem = add_new_endpoints(server, one, &wanted);
        }
    }

    if (problem != nullptr) {
        return raft_control_error(EXIT_USAGE, "change: %s", problem);
    }

    raft_index index = 0;
    const struct raft_member_places places = {wanted.places, wanted.places_count};
    const struct raft_change_request change = {.target = &wanted.target,
                                               .places = places.count > 0 ? &places : nullptr,
                                               .heard_within_ms = heard_within_ms};
    enum raft_refusal refusal = raft_node_request_change(server->node, &change, &index);

    struct raft_json *answer = raft_control_ok(raft_shm_seq(server->options.shm));
    add_refusal(answer, refusal);
    raft_json_add_integer(answer, "index", (int64_t)index);
    raft_json_add_id(answer, "repeated", 'n', find_repeated_id(changes));
    return answer;
}

const char *raft_server_member_kind(uint32_t flags)
{
    if ((flags & RAFT_MEMBER_OLD_VOTER) != 0) {
        return (flags & RAFT_MEMBER_VOTER) != 0 ? "voter" : "leaving";
    }

    for (size_t i = 1; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (kinds[i].flags == flags) {
            return kinds[i].name;
        }
    }

    return "none";
}

static void add_endpoint(struct raft_json *member, const char *key,
                         const struct raft_endpoint *endpoint)
{
    char text[80];
    if (endpoint->port != 0) {
        raft_endpoint_text(endpoint, text, sizeof text);
        raft_json_add_string(member, key, text);
    }
}

struct raft_json *raft_server_render_config(const struct raft_server *server,
                                            const struct raft_status *status)
{
    struct raft_json *json = raft_json_object();
    if (!raft_kinds[raft_shm_kind(server->options.shm)].is_server) {
        raft_json_add_integer(json, "index", (int64_t)status->config_index);
        raft_json_add_bool(json, "committed", status->config_committed);
    } else { /* A server such as etcd does not show which entry has its members. */
        raft_json_add_null(json, "index");
        raft_json_add_null(json, "committed");
    }

    raft_json_add_bool(json, "joint", raft_config_is_joint(&status->config));

    struct raft_json *members = raft_json_add_array(json, "members");
    for (uint32_t i = 0; i < status->config.count; i++) {
        struct raft_json *member = raft_json_add_object(members, nullptr);
        raft_json_add_id(member, "id", 'n', status->config.members[i].id);
        raft_json_add_string(member, "as",
                             raft_server_member_kind(status->config.members[i].flags));
        const struct raft_member_place endpoints =
            raft_discovery_endpoints(server->discovery, status->config.members[i].id);
        add_endpoint(member, "endpoint", &endpoints.endpoint);
        add_endpoint(member, "http", &endpoints.http);
    }
    return json;
}
