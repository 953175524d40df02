/* SPDX-License-Identifier: MIT
 *
 * The checks of a cluster file that need several fields: conflicts between nodes, and start states
 * that Raft could not have produced. i and j are positions of nodes in the file. Each error points
 * to a line of the file, and only the first error is kept (tree/fields.h).
 */
#include <stdio.h>
#include <string.h>

#include "comms/endpoint.h"
#include "spec/spec_reading.h"

/* -- nodes and their addresses ---------------------------------------------------------------- */

/* Returns the field of node i to which an error points, or the node if the field is missing. Its
 * key is `key` in a cluster file, and course_key in the other format, the config.json of a course.
 * That format has no ids and names, so their errors point to "ip". */
static const struct raft_tree *find_node_field(const struct raft_spec_reading *reading, uint32_t i,
                                               const char *course_key, const char *key)
{
    const struct raft_tree *node = reading->nodes[i];
    const struct raft_tree *field =
        raft_tree_find(node, reading->file->is_course ? course_key : key);
    return field != nullptr ? field : node;
}

static bool is_same_address(const struct raft_endpoint *a, const struct raft_endpoint *b)
{
    return a->port != 0 && raft_endpoint_is_same(a, b);
}

/* Reports that `what` is already used by the earlier field, with that field's path and line. */
static void complain_of_clash(struct raft_fields *fields, const struct raft_tree *value,
                              const struct raft_tree *earlier, const char *what)
{
    char path[64];
    raft_tree_path(earlier, path, sizeof path);
    raft_fields_complain(fields, value, "%s is already used by %s (line %u)", what, path,
                         earlier->line);
}

/* Returns the field that gave the HTTP port: http, or else port. */
static const struct raft_tree *find_http_field(const struct raft_spec_reading *reading, uint32_t i)
{
    const struct raft_tree *field = find_node_field(reading, i, "port", "http");
    return field != reading->nodes[i] ? field : find_node_field(reading, i, "port", "port");
}

static void check_http_pair(struct raft_fields *fields, uint32_t i, uint32_t j)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_spec_node *node = &reading->file->spec.nodes[i];
    bool is_explicit = find_node_field(reading, i, "port", "http") != reading->nodes[i];
    char address[80];
    char what[96];
    if (is_same_address(&node->http, &reading->file->spec.nodes[j].http)) {
        raft_endpoint_text(&node->http, address, sizeof address);
        snprintf(what, sizeof what, "%s%s", is_explicit ? "" : "HTTP at ", address);
        complain_of_clash(fields, find_http_field(reading, i), find_http_field(reading, j), what);
    }
}

/* With transport tcp, refuses the HTTP address of node j if node i uses it for the transport. */
static void check_shared_port(struct raft_fields *fields, uint32_t i, uint32_t j)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_spec *spec = &reading->file->spec;
    char address[80];
    char what[128];
    if (spec->transport == RAFT_TRANSPORT_TCP &&
        is_same_address(&spec->nodes[i].endpoint, &spec->nodes[j].http)) {
        raft_endpoint_text(&spec->nodes[j].http, address, sizeof address);
        snprintf(what, sizeof what, "with transport tcp, HTTP needs its own port: %s", address);
        complain_of_clash(fields, find_http_field(reading, j),
                          find_node_field(reading, i, "internal_port", "port"), what);
    }
}

/* Refuses a clash of node i with the earlier node j. */
static void check_pair(struct raft_fields *fields, uint32_t i, uint32_t j)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_spec_node *node = &reading->file->spec.nodes[i];
    const struct raft_spec_node *earlier = &reading->file->spec.nodes[j];
    char what[96];
    if (node->id == earlier->id) {
        snprintf(what, sizeof what, "the id n%u", node->id);
        complain_of_clash(fields, find_node_field(reading, i, "ip", "id"),
                          find_node_field(reading, j, "ip", "id"), what);
    } else if (node->id < earlier->id) {
        raft_fields_complain(
            fields, find_node_field(reading, i, "ip", "id"),
            "n%u comes after n%u (line %u); list the nodes in ascending order of id", node->id,
            earlier->id, find_node_field(reading, j, "ip", "id")->line);
    } else if (node->name[0] != 0 && strcmp(node->name, earlier->name) == 0) {
        snprintf(what, sizeof what, "the name %s", node->name);
        complain_of_clash(fields, find_node_field(reading, i, "ip", "name"),
                          find_node_field(reading, j, "ip", "name"), what);
    } else if (is_same_address(&node->endpoint, &earlier->endpoint)) {
        raft_endpoint_text(&node->endpoint, what, sizeof what);
        complain_of_clash(fields, find_node_field(reading, i, "internal_port", "port"),
                          find_node_field(reading, j, "internal_port", "port"), what);
    } else {
        check_http_pair(fields, i, j);
    }
}

/* Gives HTTP the UDP port if the file names none. Over TCP a free one is chosen later. */
static void set_default_http_port(struct raft_spec_file *file, uint32_t i)
{
    struct raft_spec_node *node = &file->spec.nodes[i];
    if (node->http.port == 0 && file->spec.transport == RAFT_TRANSPORT_UDP &&
        (file->without_http >> i & 1) == 0) {
        node->http.port = node->endpoint.port;
    }
}

static bool is_loopback(const struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    return raft_endpoint_parse(endpoint, &address) == RAFT_OK &&
           raft_endpoint_is_loopback(&address);
}

static void check_addresses(struct raft_fields *fields, uint32_t i)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_spec_node *node = &reading->file->spec.nodes[i];

    if (!reading->has_hosts && !is_loopback(&node->endpoint)) {
        raft_fields_complain(fields, find_node_field(reading, i, "ip", "host"),
                             "expected a loopback address (127.0.0.1 or ::1), got %s: raftctl up "
                             "only starts local nodes (raftctl help hosts)",
                             node->endpoint.host);
    }

    /* For other hosts, `export` generates a token. */
    bool lacks_token = !reading->has_hosts && reading->file->spec.http_token[0] == 0;
    if (!is_loopback(&node->http) && lacks_token) {
        raft_fields_complain(
            fields, find_node_field(reading, i, "ip", "http"),
            "%s is reachable from other machines: set an http_token, or use 127.0.0.1",
            node->http.host);
    }

    for (const struct raft_tree *at = reading->nodes[i]->first; at != nullptr; at = at->next) {
        bool may_have_more_ports = reading->file->spec.recipe[0] != 0 || reading->file->is_course;
        if (!may_have_more_ports && strncmp(at->key, "port", 4) == 0 && at->key[4] != 0) {
            raft_fields_complain(fields, at,
                                 "only a socket server can have several ports, but run is missing");
        }
    }

    check_shared_port(fields, i, i);
    for (uint32_t j = 0; !fields->failed && j < i; j++) {
        check_pair(fields, i, j);
        check_shared_port(fields, i, j);
        check_shared_port(fields, j, i);
    }
}

static void check_settings(struct raft_fields *fields, const struct raft_tree *root)
{
    const struct raft_spec *spec = &raft_spec_reading_of(fields)->file->spec;
    if (spec->fast_failover && !spec->pre_vote) {
        raft_fields_complain(fields, raft_tree_find(root, "fast_failover"), "needs pre_vote: true");
    }

    if (spec->lease_reads && !spec->check_quorum) {
        raft_fields_complain(fields, raft_tree_find(root, "lease_reads"),
                             "lease reads require check_quorum: true");
    }

    if (spec->http_token[0] != 0 && spec->http_token[strlen(spec->http_token) - 1] == ' ') {
        raft_fields_notice(fields, raft_tree_find(root, "http_token"),
                           "the token ends with a space, which HTTP strips, so every request would "
                           "be refused: remove the space");
    }

    if (spec->http_open && spec->http_token[0] != 0) {
        raft_fields_complain(fields, raft_tree_find(root, "http_open"),
                             "conflicts with http_token, which every request must contain");
    }
}

/* -- start states ------------------------------------------------------------------------------ */

/* Counts the entries at the beginning that have the same terms in both logs. */
static raft_index count_common(const struct raft_start_state *a, const struct raft_start_state *b)
{
    raft_index common = 0;
    while (common < a->entries_count && common < b->entries_count &&
           a->entries[common].term == b->entries[common].term) {
        common++;
    }
    return common;
}

/* Checks a node's match_index and next_index against its own log and those of its peers. */
static void check_peer_indexes(struct raft_fields *fields, uint32_t i)
{
    const struct raft_spec_file *file = raft_spec_reading_of(fields)->file;
    const struct raft_tree *where = raft_spec_reading_of(fields)->starts[i];
    const struct raft_start_state *start = &file->starts[i];
    if (start->peers_count > 0 && start->role != RAFT_START_LEADER) {
        raft_fields_notice(fields, where,
                           "next_index and match_index are ignored unless the role is leader");
    }

    for (uint32_t p = 0; p < start->peers_count; p++) {
        const struct raft_start_peer *peer = &start->peers[p];
        const struct raft_spec_node *node = raft_spec_find(&file->spec, peer->id);
        raft_index common = count_common(start, &file->starts[node - file->spec.nodes]);
        if (peer->match > common) {
            raft_fields_complain(
                fields, raft_tree_find(where, "match_index"),
                "expected at most %llu for n%u, got %llu: the logs differ after that index",
                (unsigned long long)common, peer->id, (unsigned long long)peer->match);
        } else if (peer->next > start->entries_count + 1 ||
                   (peer->next != 0 && peer->next <= peer->match)) {
            raft_fields_complain(fields, raft_tree_find(where, "next_index"),
                                 "expected %llu..%llu for n%u, got %llu",
                                 (unsigned long long)peer->match + 1,
                                 (unsigned long long)start->entries_count + 1, peer->id,
                                 (unsigned long long)peer->next);
        }
    }
}

/* Returns entry k of a node's log in the file. */
static const struct raft_tree *find_entry(const struct raft_spec_reading *reading, uint32_t i,
                                          raft_index k)
{
    const struct raft_tree *entry = raft_tree_find(reading->starts[i], "log")->first;
    while (entry->position != k) {
        entry = entry->next;
    }
    return entry;
}

/* Returns the position of the first entry that exceeds the limit of terms; 0 = none. */
static raft_index find_excess_term(const struct raft_start_state *start)
{
    uint32_t terms = 0;
    for (raft_index k = 0; k < start->entries_count; k++) {
        if (k == 0 || start->entries[k].term != start->entries[k - 1].term) {
            terms++;
        }

        if (terms > RAFT_START_TERMS_MAX) {
            return k;
        }
    }
    return 0;
}

/* Checks the role, term and vote of one node. Sets the term and the vote that the file implies. */
static void check_and_complete_start(struct raft_fields *fields, uint32_t i)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    struct raft_start_state *start = &reading->file->starts[i];
    const struct raft_tree *where = reading->starts[i];
    const struct raft_tree *term = raft_tree_find(where, "term");
    bool has_campaigned = start->role == RAFT_START_LEADER || start->role == RAFT_START_CANDIDATE;

    if (term == nullptr) {
        start->term = raft_start_last_term(start);
    } else if (start->term < raft_start_last_term(start)) {
        raft_fields_expect(fields, term, "at least %llu, the term of the last entry",
                           (unsigned long long)raft_start_last_term(start));
    }

    if (has_campaigned && start->term == 0) {
        raft_fields_complain(fields, term != nullptr ? term : where,
                             "a %s must have a term of at least 1",
                             raft_start_role_name(start->role));
    }

    if (has_campaigned && start->voted_for != 0 && start->voted_for != start->id) {
        raft_fields_complain(fields, raft_tree_find(where, "voted_for"),
                             "a %s must have voted for itself", raft_start_role_name(start->role));
    }

    if (start->voted_for != 0 && start->term == 0) {
        raft_fields_complain(fields, raft_tree_find(where, "voted_for"),
                             "there is no vote in term 0");
    }

    if (find_excess_term(start) != 0) {
        raft_fields_complain(fields, find_entry(reading, i, find_excess_term(start)),
                             "more than %d terms in one log", RAFT_START_TERMS_MAX);
    }

    if (has_campaigned) {
        start->voted_for = start->id;
    }
}

static bool is_same_command(const struct raft_start_entry *a, const struct raft_start_entry *b)
{
    return a->bytes == b->bytes && (a->bytes == 0 || memcmp(a->command, b->command, a->bytes) == 0);
}

/* Raft paper 5.3: "If two entries in different logs have the same index and term, then they store
 * the same command", and "the logs are identical in all preceding entries". */
static void check_pair_of_logs(struct raft_fields *fields, uint32_t i, uint32_t j)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_start_state *start = &reading->file->starts[i];
    const struct raft_start_state *earlier = &reading->file->starts[j];
    raft_index common = count_common(start, earlier);
    for (raft_index k = 0; k < start->entries_count && k < earlier->entries_count; k++) {
        unsigned long long term = start->entries[k].term;
        if (term != earlier->entries[k].term) {
            continue;
        }

        if (!is_same_command(&start->entries[k], &earlier->entries[k])) {
            raft_fields_complain(
                fields, find_entry(reading, i, k),
                "the entry of term %llu at this index is different in n%u (line %u)", term,
                earlier->id, find_entry(reading, j, k)->line);
            return;
        }

        /* The logs agree in the term of this entry, although they differ in an earlier one. */
        if (k > common) {
            raft_fields_complain(fields, find_entry(reading, i, k),
                                 "n%u has this entry of term %llu too (line %u), so all earlier "
                                 "entries must match, but entry %llu differs",
                                 earlier->id, term, find_entry(reading, j, k)->line,
                                 (unsigned long long)common + 1);
            return;
        }
    }
}

/* Only the leader of a term creates entries of that term, and it removes none. */
static void check_leader_has_its_entries(struct raft_fields *fields, uint32_t i)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_start_state *start = &reading->file->starts[i];
    for (uint32_t j = 0; start->role == RAFT_START_LEADER && j < reading->file->spec.nodes_count;
         j++) {
        const struct raft_start_state *other = &reading->file->starts[j];
        for (raft_index k = count_common(start, other); k < other->entries_count; k++) {
            if (other->entries[k].term == start->term) {
                raft_fields_complain(fields, find_entry(reading, j, k),
                                     "n%u leads term %llu, so it must have all entries of that "
                                     "term, but it lacks this one",
                                     start->id, (unsigned long long)start->term);
                return;
            }
        }
    }
}

/* Refuses two leaders in one term. */
static void check_one_leader_per_term(struct raft_fields *fields, uint32_t i)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_start_state *start = &reading->file->starts[i];
    for (uint32_t j = 0; !fields->failed && j < i; j++) {
        const struct raft_start_state *earlier = &reading->file->starts[j];
        if (start->role == RAFT_START_LEADER && earlier->role == RAFT_START_LEADER &&
            start->term == earlier->term) {
            raft_fields_complain(fields, raft_tree_find(reading->starts[i], "role"),
                                 "a second leader of term %llu: n%u already leads it (line %u)",
                                 (unsigned long long)start->term, earlier->id,
                                 raft_tree_find(reading->starts[j], "role")->line);
        }
    }
}

void raft_spec_check_file(struct raft_fields *fields, const struct raft_tree *root)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_spec *spec = &reading->file->spec;

    check_settings(fields, root);
    for (uint32_t i = 0; !fields->failed && i < spec->nodes_count && reading->nodes[i] != nullptr;
         i++) {
        set_default_http_port(reading->file, i);
        check_addresses(fields, i);
    }

    /* Each start state is completed first, because the comparisons below need the terms and votes
     * of all. */
    for (uint32_t i = 0; !fields->failed && i < spec->nodes_count; i++) {
        if (reading->starts[i] != nullptr) {
            check_and_complete_start(fields, i);
            check_one_leader_per_term(fields, i);
        }
    }

    for (uint32_t i = 0; !fields->failed && i < spec->nodes_count; i++) {
        if (reading->starts[i] != nullptr) {
            for (uint32_t j = 0; j < i; j++) {
                check_pair_of_logs(fields, i, j);
            }
            check_leader_has_its_entries(fields, i);
            check_peer_indexes(fields, i);
        }
    }
}

/* Raft paper 5.4.1: a voter refuses a candidate with an older log. */
static void check_majority(struct raft_fields *fields, uint32_t i)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_start_state *start = &reading->file->starts[i];
    raft_id other =
        raft_start_find_refusal(reading->file->starts, reading->file->spec.nodes_count, start);
    if (other != 0) {
        raft_fields_complain(fields, raft_tree_find(reading->starts[i], "role"),
                             "no majority can have elected n%u in term %llu: too many nodes, n%u "
                             "among them, have a newer log or have voted for a different node",
                             start->id, (unsigned long long)start->term, other);
    }
}

/* Raft paper 5.2: "at most one leader can be elected in a given term". */
void raft_spec_check_elections(struct raft_fields *fields)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    const struct raft_start_state *starts = reading->file->starts;
    uint32_t count = reading->file->spec.nodes_count;
    /* In an "open" term, a majority could still elect a second leader; 0 = there is none. */
    raft_term term = raft_start_find_open_term(starts, count);
    raft_id leader = raft_start_leader(starts, count, term);

    for (uint32_t i = 0; term != 0 && !fields->failed && i < count; i++) {
        if (starts[i].term <= term && starts[i].voted_for != leader) {
            raft_fields_complain(
                fields, reading->starts[i],
                "term %llu could get a second leader besides n%u: more than half of the nodes, n%u "
                "among them, are in an older term or have voted for a different node",
                (unsigned long long)term, leader, starts[i].id);
        }
    }

    /* Not for a config.json: a course exercise has a leader whose only follower has a newer log. */
    for (uint32_t i = 0; !fields->failed && !reading->file->is_course && i < count; i++) {
        if (starts[i].role == RAFT_START_LEADER) {
            check_majority(fields, i);
        }
    }
}
