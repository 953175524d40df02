/* SPDX-License-Identifier: MIT
 *
 * Keeps and compares the claims of leaders, and converts a record to JSON and back (claims.h).
 */
#include "traffic/claims.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "notes/checked.h"

const struct raft_traffic_claim *raft_traffic_find_claim(const struct raft_traffic_record *record,
                                                         raft_term term)
{
    for (uint32_t i = 0; i < record->claims_count; i++) {
        if (record->claims[i].term == term) {
            return &record->claims[i];
        }
    }

    return NULL;
}

void raft_traffic_drop_claim(struct raft_traffic_record *record, uint32_t index)
{
    record->claims_count--;
    memmove(&record->claims[index], &record->claims[index + 1],
            (record->claims_count - index) * sizeof record->claims[0]);
}

struct raft_traffic_claim *raft_traffic_add_claim(struct raft_traffic_record *record,
                                                  raft_term term)
{
    const struct raft_traffic_claim *older = raft_traffic_find_claim(record, term);
    if (older != NULL) {
        raft_traffic_drop_claim(record, (uint32_t)(older - record->claims));
    } else if (record->claims_count == RAFT_TRAFFIC_CLAIMS_MAX) {
        raft_traffic_drop_claim(record, 0);
    }

    struct raft_traffic_claim *claim = &record->claims[record->claims_count++];
    *claim = (struct raft_traffic_claim){.term = term};
    return claim;
}

/* Ports that the cluster has not assigned agree if both nodes use the same one of a third node. */
static bool share_a_port(const struct raft_traffic_ports *one,
                         const struct raft_traffic_ports *other)
{
    for (const struct raft_traffic_port *a = one->list; a < one->list + one->count; a++) {
        for (const struct raft_traffic_port *b = other->list; b < other->list + other->count; b++) {
            if (a->node == b->node && a->port == b->port && !a->has_several && !b->has_several) {
                return true;
            }
        }
    }

    return false;
}

bool raft_traffic_prove(const struct raft_traffic_claim *one,
                        const struct raft_traffic_claim *other, char *doubt, size_t doubt_bytes)
{
    char names[64] = "";
    bool have_campaigned = one->has_campaigned && other->has_campaigned;
    bool name_one_leader = one->leader[0] != 0 && strcmp(one->leader, other->leader) == 0;

    raft_traffic_compare_marks(&one->marks, &other->marks, names, sizeof names);
    if (one->has_free_port && other->has_free_port && !share_a_port(&one->ports, &other->ports)) {
        raft_text_append(names, sizeof names, ",port");
    }

    if (names[0] != 0) {
        raft_traffic_doubt_groups(names, doubt, doubt_bytes);
    } else if (one->is_vague || other->is_vague) {
        raft_text_format(doubt, doubt_bytes,
                         "a follower may send such a message, and no request for votes was read; "
                         "name the type of that request with --fields request_vote=TYPE");
    } else if (name_one_leader && !have_campaigned) {
        raft_text_format(doubt, doubt_bytes,
                         "both name the same leader, so one may only forward the other's append; "
                         "to settle it, let each node put its own name into its appends");
    } else {
        return true;
    }

    return false;
}

/* -- JSON -------------------------------------------------------------------------------------- */

static void write_claim(const struct raft_traffic_claim *claim, struct raft_json *claims)
{
    char term[24];
    raft_text_format(term, sizeof term, "%llu", (unsigned long long)claim->term);
    struct raft_json *json = raft_json_add_object(claims, term);

    raft_json_add_count(json, "term", claim->term);
    raft_json_add_bool(json, "campaigned", claim->has_campaigned);
    raft_json_add_count(json, "clues", claim->clues);
    raft_json_add_bool(json, "vague", claim->is_vague);
    raft_json_add_string(json, "leader", claim->leader);
    raft_json_add_string(json, "line", claim->line);
    raft_json_add(json, "unread", raft_traffic_write_marks(&claim->marks));

    if (!claim->has_free_port) {
        return;
    }

    struct raft_json *ports = raft_json_add_object(json, "ports");
    for (uint32_t i = 0; i < claim->ports.count; i++) {
        const struct raft_traffic_port *port = &claim->ports.list[i];
        char node[16];
        raft_text_format(node, sizeof node, "n%u", port->node);
        if (!port->has_several) {
            raft_json_add_count(ports, node, port->port);
        }
    }
}

static void write_sample(const struct raft_traffic_sample *sample, struct raft_json *json,
                         const char *key)
{
    if (sample->is_taken) {
        raft_json_add(json, key, raft_traffic_write_marks(&sample->marks));
    }
}

struct raft_json *raft_traffic_write_record(const struct raft_traffic_record *record)
{
    struct raft_json *json = raft_json_object();
    struct raft_json *claims = raft_json_add_object(json, RAFT_NOTE_CLAIMS);
    struct raft_json *promise = raft_json_add_object(json, "promise");
    struct raft_json *commit = raft_json_add_object(json, "commit");

    raft_json_add_count(json, "node", record->node);
    raft_json_add_bool(json, "restarted", record->has_restarted);
    for (uint32_t i = 0; i < record->claims_count; i++) {
        write_claim(&record->claims[i], claims);
    }

    raft_json_add_count(promise, "term", record->promise.term);
    raft_json_add_count(promise, "vote", record->promise.vote);
    raft_json_add_string(promise, "line", record->promise.line);

    raft_json_add_count(commit, "term", record->commit.term);
    raft_json_add_count(commit, "index", record->commit.index);
    raft_json_add_bool(commit, "of_term", record->commit.is_of_term);
    raft_json_add_string(commit, "line", record->commit.line);

    raft_json_add_count(json, "had", record->had);
    write_sample(&record->votes, json, "vote_marks");
    write_sample(&record->appends, json, "append_marks");
    raft_json_add_string(json, "group_doubt", record->group_doubt);

    return json;
}

static uint64_t read_count(const struct raft_json *json, const char *key)
{
    return (uint64_t)raft_json_integer(json, key, 0);
}

static void read_text(const struct raft_json *json, const char *key, char *text, size_t bytes)
{
    raft_text_format(text, bytes, "%s", raft_json_string(json, key, ""));
}

static void read_claim(const struct raft_json *json, struct raft_traffic_record *record)
{
    struct raft_traffic_claim *claim = raft_traffic_add_claim(record, read_count(json, "term"));
    const struct raft_json *ports = raft_json_get(json, "ports");
    const char *node = NULL;

    claim->has_campaigned = raft_json_bool(json, "campaigned", false);
    claim->is_vague = raft_json_bool(json, "vague", true);
    claim->clues = (uint32_t)read_count(json, "clues");
    claim->has_free_port = ports != NULL;
    read_text(json, "leader", claim->leader, sizeof claim->leader);
    read_text(json, "line", claim->line, sizeof claim->line);
    raft_traffic_read_marks(raft_json_get(json, "unread"), &claim->marks);

    for (size_t i = 0; i < RAFT_NODES_MAX && (node = raft_json_key(ports, i)) != NULL; i++) {
        claim->ports.list[claim->ports.count++] =
            (struct raft_traffic_port){.node = (raft_id)strtoul(node + 1, NULL, 10),
                                       .port = (uint16_t)read_count(ports, node)};
    }
}

static void read_sample(const struct raft_json *json, struct raft_traffic_sample *sample)
{
    sample->is_taken = json != NULL;
    raft_traffic_read_marks(json, &sample->marks);
}

void raft_traffic_read_record(const struct raft_json *json, struct raft_traffic_record *record)
{
    const struct raft_json *claims = raft_json_get(json, RAFT_NOTE_CLAIMS);
    const struct raft_json *promise = raft_json_get(json, "promise");
    const struct raft_json *commit = raft_json_get(json, "commit");
    const char *term = NULL;

    record->node = (raft_id)read_count(json, "node");
    record->has_restarted = raft_json_bool(json, "restarted", false);

    record->claims_count = 0;
    for (size_t i = 0; (term = raft_json_key(claims, i)) != NULL; i++) {
        read_claim(raft_json_get(claims, term), record);
    }

    record->promise.term = read_count(promise, "term");
    record->promise.vote = (raft_id)read_count(promise, "vote");
    read_text(promise, "line", record->promise.line, sizeof record->promise.line);

    record->commit.term = read_count(commit, "term");
    record->commit.index = read_count(commit, "index");
    record->commit.is_of_term = raft_json_bool(commit, "of_term", false);
    read_text(commit, "line", record->commit.line, sizeof record->commit.line);

    record->had = read_count(json, "had");
    read_sample(raft_json_get(json, "vote_marks"), &record->votes);
    read_sample(raft_json_get(json, "append_marks"), &record->appends);
    read_text(json, "group_doubt", record->group_doubt, sizeof record->group_doubt);
}
