/* SPDX-License-Identifier: MIT
 *
 * Computes the digest of a cluster file, and compares the file with a cluster that exists. The
 * differs_in_..() functions describe the first difference in `text`, as "STORED, not WANTED".
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "spec/command.h"
#include "spec/program.h"
#include "spec/spec_faults.h"
#include "spec/spec_reading.h"
#include "spec/timing.h"

static uint64_t hash_text(uint64_t hash, const char *text)
{
    return raft_hash_bytes(hash, text, strlen(text) + 1);
}

static uint64_t hash_endpoint(uint64_t hash, const struct raft_endpoint *endpoint)
{
    return raft_hash_u64(hash_text(hash, endpoint->host), endpoint->port);
}

/* Ignores the line breaks of the recipe (recipe.h): they only give errors their line number. */
static uint64_t hash_recipe(uint64_t hash, const struct raft_spec *spec)
{
    for (const char *at = spec->recipe; *at != 0; at++) {
        if (*at != '\n') {
            hash = raft_hash_bytes(hash, at, 1);
        }
    }
    return hash;
}

static uint64_t hash_start(uint64_t hash, const struct raft_start_state *start)
{
    hash = raft_hash_u64(hash, start->role);
    hash = raft_hash_u64(hash, start->term);
    hash = raft_hash_u64(hash, start->voted_for);
    hash = raft_hash_u64(hash, start->peers_count);

    for (uint32_t i = 0; i < start->peers_count; i++) {
        hash = raft_hash_u64(hash, start->peers[i].id);
        hash = raft_hash_u64(hash, start->peers[i].next);
        hash = raft_hash_u64(hash, start->peers[i].match);
    }

    hash = raft_hash_u64(hash, start->entries_count);
    for (size_t i = 0; i < start->entries_count; i++) {
        hash = raft_hash_u64(hash, start->entries[i].term);
        hash = raft_hash_u64(hash, start->entries[i].bytes);
        hash = raft_hash_bytes(hash, start->entries[i].command, start->entries[i].bytes);
    }

    return hash;
}

/* The order is fixed: clusters keep the digest of their file. Add new settings at the end, and only
 * if they are given. */
uint64_t raft_spec_file_hash(const struct raft_spec_file *file)
{
    const struct raft_spec *spec = &file->spec;
    /* Without http_open and disk_faults, which `up` can change later. */
    uint64_t hash =
        raft_hash_u64(RAFT_HASH_SEED, file->given & ~(uint32_t)(RAFT_SPEC_GIVEN_HTTP_OPEN |
                                                                RAFT_SPEC_GIVEN_DISK_FAULTS));

    hash = hash_text(hash, spec->name);
    hash = hash_text(hash, spec->app);
    hash = hash_text(hash, spec->timing);
    hash = hash_text(hash, spec->http_token);
    hash = raft_hash_u64(hash, spec->election_timeout);
    hash = raft_hash_u64(hash, spec->heartbeat_interval);
    hash = raft_hash_u64(hash, spec->seed);
    hash = raft_hash_u64(hash, file->without_http);
    hash = raft_hash_u64(hash, (uint64_t)spec->pre_vote << 2 | (uint64_t)spec->check_quorum << 1 |
                                   (uint64_t)spec->restart_crash);

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        hash = raft_hash_u64(hash, spec->nodes[i].id);
        hash = hash_endpoint(hash, &spec->nodes[i].endpoint);
        hash = hash_endpoint(hash, &spec->nodes[i].http);
        hash = hash_start(hash, &file->starts[i]);
    }

    /* Newer settings count only if they are given, so that older files keep their digest. */
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].name[0] != 0) {
            hash = hash_text(raft_hash_u64(hash, spec->nodes[i].id), spec->nodes[i].name);
        }
    }

    if ((file->given & (RAFT_SPEC_GIVEN_LEASE_READS | RAFT_SPEC_GIVEN_SNAPSHOT_EVERY)) != 0) {
        hash = raft_hash_u64(hash, (uint64_t)spec->snapshot_every << 1 | spec->lease_reads);
    }

    if ((file->given & RAFT_SPEC_GIVEN_APPEND_MAX) != 0) {
        hash = raft_hash_u64(hash, spec->append_max);
    }

    if ((file->given & RAFT_SPEC_GIVEN_TRANSPORT) != 0) {
        hash = raft_hash_u64(hash, spec->transport);
    }

    if ((file->given & RAFT_SPEC_GIVEN_PROGRAM) != 0) {
        hash = hash_text(hash, spec->program);
        hash = hash_text(hash, spec->program_fields);
        hash = hash_text(hash, spec->program_folder);
        hash = raft_hash_u64(hash, spec->program_real_time);
    }

    for (uint32_t i = 0; i < spec->faults_count; i++) {
        hash = hash_text(hash, spec->faults[i].links);
        for (uint32_t q = 0; q < RAFT_LINK_QUALITY_COUNT; q++) {
            /* A file without a bandwidth keeps the digest that earlier versions have stored. */
            uint32_t value = spec->faults[i].link.quality[q];
            if (q != RAFT_LINK_BANDWIDTH || value != 0) {
                hash = raft_hash_u64(hash, value);
            }
        }
    }

    for (uint32_t i = 0; spec->recipe[0] != 0 && i < spec->nodes_count; i++) {
        const struct raft_spec_server *server = &spec->nodes[i].server;
        hash = raft_hash_bytes(hash_text(hash, server->host), server->ports, sizeof server->ports);
    }

    if (spec->proto[0] != 0) {
        hash = hash_text(hash, spec->proto);
    }

    hash = hash_recipe(hash, spec);

    if (spec->election_timeout_max != 0) {
        hash = raft_hash_u64(hash, spec->election_timeout_max);
    }

    if (spec->fast_failover) {
        hash = raft_hash_u64(hash, RAFT_SPEC_GIVEN_FAST_FAILOVER);
    }

    if (spec->is_embedded) {
        hash = raft_hash_u64(hash, RAFT_SPEC_GIVEN_EMBEDDED);
    }

    if (spec->write[0] != 0) {
        hash = hash_text(hash, spec->write);
    }

    if (spec->project_links.names[0] != 0) {
        hash = hash_text(hash_text(hash, spec->project_links.folder), spec->project_links.names);
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        if (raft_command_is_own(node)) {
            hash = hash_text(raft_hash_u64(hash, node->id), node->program);
            hash = hash_text(hash, node->arguments);
        }
    }

    return hash != 0 ? hash : 1; /* 0 means that there is no file. */
}

/* Compares the settings that the file gives and that are in `compared`, a mask of enum
 * raft_spec_given. */
static bool differs_in_settings(const struct raft_spec_file *file, const struct raft_spec *stored,
                                uint32_t compared, char *text, size_t bytes)
{
    /* `up` can change http_open, disk_faults and write, and the name of a cluster is chosen where
     * it is made. The timing is compared below. */
    static const uint32_t ignored = RAFT_SPEC_GIVEN_NAME | RAFT_SPEC_GIVEN_DISK_FAULTS |
                                    RAFT_SPEC_GIVEN_HTTP_OPEN | RAFT_SPEC_GIVEN_WRITE |
                                    RAFT_SPEC_GIVEN_TIMING;
    /* A file in the format of the course (config.json) implies these settings (spec_file.h). */
    static const uint32_t given_by_course = RAFT_SPEC_GIVEN_APP | RAFT_SPEC_GIVEN_TIMING |
                                            RAFT_SPEC_GIVEN_PRE_VOTE | RAFT_SPEC_GIVEN_CHECK_QUORUM;
    const struct raft_spec *spec = &file->spec;
    uint32_t given = (file->given | (file->is_course ? given_by_course : 0)) & compared;
    static char stored_text[RAFT_SPEC_PROGRAM_BYTES];
    static char file_text[RAFT_SPEC_PROGRAM_BYTES];

    for (size_t i = 0; i < raft_spec_fields.count; i++) {
        const struct raft_fields_row *row = &raft_spec_fields.rows[i];
        if ((row->given & given & ~ignored) == 0) {
            continue;
        }

        raft_fields_show(row, stored, stored_text, sizeof stored_text);
        raft_fields_show(row, spec, file_text, sizeof file_text);

        /* The keys `program` and `run` both set this member. If it is empty, the program may be on
         * the command line. */
        bool is_program = row->offset == offsetof(struct raft_spec, program);
        bool is_same_program =
            is_program &&
            (spec->program[0] == 0 || raft_spec_program_is_same(spec->program, stored->program));
        if (is_same_program || strcmp(stored_text, file_text) == 0) {
            continue;
        }

        if (row->given == RAFT_SPEC_GIVEN_TOKEN) { /* a secret */
            snprintf(text, bytes, "a different http_token");
        } else {
            snprintf(text, bytes, "%s %s, not %s", row->name,
                     stored_text[0] != 0 ? stored_text : "none", file_text);
        }
        return true;
    }

    if ((given & RAFT_SPEC_GIVEN_TIMING) == 0 ||
        (spec->election_timeout == stored->election_timeout &&
         spec->election_timeout_max == stored->election_timeout_max &&
         spec->heartbeat_interval == stored->heartbeat_interval)) {
        return false;
    }

    snprintf(text, bytes, "timing %s, not timing %s", raft_timing_text(stored, stored_text),
             raft_timing_text(spec, file_text));
    return true;
}

/* An endpoint without a port is not in the file: any port is right. */
static bool is_elsewhere(const struct raft_endpoint *wanted, const struct raft_endpoint *stored)
{
    return wanted->port != 0 && !raft_endpoint_is_same(wanted, stored);
}

static void describe_endpoint_difference(raft_id id, const char *which,
                                         const struct raft_endpoint *stored,
                                         const struct raft_endpoint *wanted, char *text,
                                         size_t bytes)
{
    char stored_text[96];
    char file_text[96];
    raft_endpoint_text(stored, stored_text, sizeof stored_text);
    raft_endpoint_text(wanted, file_text, sizeof file_text);
    snprintf(text, bytes, "n%u%s at %s, not %s", id, which, stored_text, file_text);
}

static bool differs_in_nodes(const struct raft_spec_file *file, const struct raft_spec *stored,
                             char *text, size_t bytes)
{
    const struct raft_spec *spec = &file->spec;
    text[0] = 0;
    if (spec->nodes_count != 0 && spec->nodes_count != stored->nodes_count) {
        snprintf(text, bytes, "%u node%s, not %u", stored->nodes_count,
                 raft_plural(stored->nodes_count), spec->nodes_count);
    }

    for (uint32_t i = 0; text[0] == 0 && i < spec->nodes_count; i++) {
        const struct raft_spec_node *wanted = &spec->nodes[i];
        const struct raft_spec_node *node = raft_spec_find(stored, wanted->id);
        if (node == nullptr) {
            snprintf(text, bytes, "no node n%u", wanted->id);
            continue;
        }

        if (wanted->name[0] != 0 && strcmp(wanted->name, node->name) != 0) {
            snprintf(text, bytes, "n%u with %s%s, not the name %s", wanted->id,
                     node->name[0] != 0 ? "the name " : "no name", node->name, wanted->name);
            continue;
        }

        if ((wanted->program[0] != 0 && strcmp(wanted->program, node->program) != 0) ||
            (wanted->arguments[0] != 0 && strcmp(wanted->arguments, node->arguments) != 0)) {
            snprintf(text, bytes, "n%u with a different command line", node->id);
            continue;
        }

        if (wanted->server.host[0] != 0 && strcmp(wanted->server.host, node->server.host) != 0) {
            snprintf(text, bytes, "n%u at host %s, not %s", node->id, node->server.host,
                     wanted->server.host);
        }

        for (int k = 0; k < RAFT_SPEC_SERVER_PORTS; k++) {
            uint16_t port = wanted->server.ports[k];
            if (port != 0 && port != node->server.ports[k]) {
                snprintf(text, bytes, "n%u at port %u, not %u", node->id, node->server.ports[k],
                         port);
            }
        }

        struct raft_endpoint endpoint = wanted->endpoint;
        if (endpoint.port == 0 && (file->with_host >> i & 1) != 0) {
            endpoint.port = node->endpoint.port; /* Only the host is compared. */
        }

        if (is_elsewhere(&endpoint, &node->endpoint)) {
            describe_endpoint_difference(node->id, "", &node->endpoint, &endpoint, text, bytes);
        } else if ((file->without_http >> i & 1) != 0 && node->http.port != 0) {
            snprintf(text, bytes, "n%u with HTTP, not http: none", node->id);
        } else if (is_elsewhere(&wanted->http, &node->http)) {
            describe_endpoint_difference(node->id, "'s HTTP", &node->http, &wanted->http, text,
                                         bytes);
        }
    }
    return text[0] != 0;
}

bool raft_spec_has_same_recipe(const struct raft_spec *one, const struct raft_spec *other)
{
    return hash_recipe(1, one) == hash_recipe(1, other);
}

bool raft_spec_file_differs(const struct raft_spec_file *file, const struct raft_spec *stored,
                            char *text, size_t bytes)
{
    /* The digest leaves the network out. */
    if (file->spec.network_count > 0 && !raft_spec_networks_are_equal(&file->spec, stored)) {
        snprintf(text, bytes, "a different network");
        return true;
    }

    if (stored->file == file->digest) { /* The same file, except for two unhashed values. */
        return differs_in_settings(file, stored, RAFT_SPEC_GIVEN_FOUNDING | RAFT_SPEC_GIVEN_COPIES,
                                   text, bytes);
    }

    if ((file->given & RAFT_SPEC_GIVEN_RECIPE) != 0 &&
        !raft_spec_has_same_recipe(&file->spec, stored)) {
        snprintf(text, bytes, "%s recipe", stored->recipe[0] != 0 ? "a different" : "no");
        return true;
    }

    if (differs_in_settings(file, stored, UINT32_MAX, text, bytes) ||
        differs_in_nodes(file, stored, text, bytes)) {
        return true;
    }

    if ((file->given & RAFT_SPEC_GIVEN_FAULTS) != 0 &&
        !raft_spec_faults_are_equal(&file->spec, stored)) {
        snprintf(text, bytes, "different faults");
        return true;
    }

    if (file->has_starts) { /* A start state has an effect on a new cluster only. */
        snprintf(text, bytes, "different start states");
    }
    return file->has_starts;
}
