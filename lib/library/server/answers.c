/* SPDX-License-Identifier: MIT */
/* Builds the JSON answers of a node's control socket, and describes log entries. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "app/apps.h"
#include "base/hash.h"
#include "base/quote.h"
#include "base/text.h"
#include "control/control.h"
#include "raft/known.h"
#include "server/internal.h"
#include "shm/cause.h"
#include "shm/node_kinds.h"

enum { TEXT_BYTES_MAX = 96 };

static void add_errors(struct raft_json *self, struct raft_server *server)
{
    struct raft_server_error list[RAFT_ERRORS_KEPT];
    uint32_t count = raft_server_errors(server, false, list);

    struct raft_json *errors = raft_json_add_array(self, "errors");
    for (uint32_t i = 0; i < count; i++) {
        struct raft_json *error = raft_json_add_object(errors, nullptr);
        raft_json_add_string(error, "when", list[i].when);
        raft_json_add_string(error, "kind", raft_server_trouble_name(list[i].trouble));
        raft_json_add_string(error, "text", list[i].text);
    }
}

/* Returns false for a third-party server such as etcd, which ignores the cluster's timeouts. */
static bool has_cluster_timing(const struct raft_server *server)
{
    struct raft_shm_cluster cluster;
    return !raft_shm_cluster_read(server->options.shm, &cluster) ||
           (cluster.lacks & RAFT_CAN_USE_TIMING) == 0;
}

static void add_timers(struct raft_json *self, const struct raft_server *server,
                       const struct raft_node_status *status)
{
    raft_time next = status->core.deadline;
    bool has_timing = has_cluster_timing(server);
    const struct raft_options *core = &server->options.node.core;
    struct raft_json *timers = raft_json_add_object(self, "timers");

    bool is_known = next != 0 && next != UINT64_MAX;
    double left = ((double)next - (double)server->now) / 1000;
    raft_json_add_number(timers, "next_in_ms", is_known ? left : NAN);
    raft_json_add_number(timers, "election_timeout_ms",
                         has_timing ? (double)core->election_timeout / 1000 : NAN);
    raft_json_add_number(timers, "heartbeat_interval_ms",
                         has_timing ? (double)core->heartbeat_interval / 1000 : NAN);
}

/* Adds the facts that are not in the node's record of the status table (view/fields.c). */
static void add_self(struct raft_json *answer, struct raft_server *server,
                     const struct raft_node_status *status)
{
    struct raft_comms_counters counters;

    /* Only our own Raft reports all fields; for a user's program or a server they are null. */
    bool is_native = raft_is_native(status->unknown);
    struct raft_json *self = raft_json_add_object(answer, "self");
    raft_json_add_id(self, "transferee", 'n', status->core.transferee);
    raft_json_add_known(self, "applied_term", (status->unknown & RAFT_KNOWN_APPLIED) == 0,
                        (int64_t)status->applied_term);
    raft_json_add_known(self, "uncommitted_bytes", is_native,
                        (int64_t)status->core.uncommitted_bytes);
    raft_json_add_known(self, "clients", is_native, (int64_t)status->clients);
    raft_json_add_count(self, "accepts_failed",
                        raft_server_control_accepts_failed(server->control));

    add_errors(self, server);
    add_timers(self, server, status);

    struct raft_json *reads = raft_json_add_object(self, "reads");
    raft_json_add_bool_or_null(reads, "by_lease", is_native, server->options.node.core.lease_reads);
    raft_json_add_bool_or_null(reads, "lease", is_native, status->core.lease);

    bool is_probed_server = (status->unknown & RAFT_SHM_POLLED) != 0;
    if (!is_probed_server) {
        raft_json_add(self, "config", raft_server_render_config(server, &status->core));
    } else {
        raft_json_add_null(self, "config");
    }

    struct raft_json *log = raft_json_add_object(self, "log");
    raft_json_add_known(log, "persists_pending", is_native, (int64_t)status->persists_pending);
    raft_json_add_known(log, "tail_bytes", is_native, (int64_t)status->tail_bytes);

    struct raft_json *snapshot = raft_json_add_object(self, "snapshot");
    raft_json_add_known(snapshot, "bytes", is_native, (int64_t)status->core.snapshot.bytes);
    raft_json_add_bool_or_null(snapshot, "taking", is_native, status->taking_snapshot);
    raft_json_add_known(snapshot, "fetched_bytes", is_native, (int64_t)status->fetched_bytes);

    struct raft_json *messages = raft_json_add_object(self, "messages");
    raft_comms_counters(server->comms, &counters);
    raft_json_add_count(messages, "bytes_sent", counters.bytes_sent);
    raft_json_add_count(messages, "bytes_received", counters.bytes_received);
}

/* A raftctl of another version cannot read the status table. It reads the state from this answer
 * (view/view_probe.c), so these keys must stay. */
struct raft_json *raft_server_answer_inspect(struct raft_server *server, const struct raft_json *)
{
    struct raft_json *answer = raft_control_ok(raft_shm_seq(server->options.shm));
    struct raft_node_status status;
    char digest[24];
    raft_node_status(server->node, &status);

    raft_json_add_id(answer, "id", 'n', status.core.id);
    raft_json_add_string(answer, "state", raft_role_name(status.core.role));
    raft_json_add_string(
        answer, "substate",
        raft_substate_name(raft_server_substate(&server->publisher, &status.core)));
    raft_json_add_count(answer, "term", status.core.term);
    raft_json_add_id(answer, "voted_for", 'n', status.core.vote);
    raft_json_add_id(answer, "leader", 'n', status.core.leader);
    raft_json_add_count(answer, "commit", status.core.commit);
    raft_json_add_count(answer, "applied", status.applied);

    (void)snprintf(digest, sizeof digest, "%016" PRIx64, status.digest);
    raft_json_add_string(answer, "digest", digest);
    raft_json_add(answer, "config", raft_server_render_config(server, &status.core));

    struct raft_json *log = raft_json_add_object(answer, "log");
    raft_json_add_count(log, "first", status.first);
    raft_json_add_count(log, "last", status.core.last);

    add_self(answer, server, &status);
    return answer;
}

struct raft_json *raft_server_answer_snapshot(struct raft_server *server,
                                              const struct raft_json *request)
{
    uint64_t seq = raft_server_publish_command(server, request, RAFT_SHM_CHANGE_NONE);
    int64_t keep = raft_json_integer(request, "keep", RAFT_NODE_KEEP);
    raft_id self = server->options.node.core.id;
    raft_index index = 0;
    if (keep < 0 || keep > RAFT_NODE_KEEP) {
        return raft_control_error(EXIT_USAGE, "cannot keep %lld entries", (long long)keep);
    }

    enum raft_error error = raft_node_snapshot(server->node, (uint32_t)keep, &index);
    if (error == RAFT_BUSY) {
        return raft_control_error(EXIT_FALSE, "n%u cannot take a snapshot at this moment", self);
    }
    if (index == 0) {
        return raft_control_error(EXIT_FALSE, "n%u has applied nothing yet", self);
    }

    bool is_taken = error == RAFT_OK; /* RAFT_EXISTS: the stored snapshot is up to date. */

    /* The publisher reports it if this snapshot is dropped, because `raftctl snapshot` waits for
     * it. */
    server->publisher.asked_snapshot = is_taken ? index : 0;

    struct raft_json *answer = raft_control_ok(seq);
    raft_json_add_count(answer, "index", index);
    raft_json_add_bool(answer, "taken", is_taken);
    return answer;
}

struct raft_json *raft_server_answer_refused_transfer(enum raft_refusal refusal, raft_id self,
                                                      raft_id to)
{
    const char *why = raft_refusal_text(refusal);
    if (refusal == RAFT_REFUSAL_NO_SUCH_PEER && to == 0) {
        return raft_control_error(EXIT_FALSE, "n%u is the only voter: no node can take over", self);
    }

    if (refusal == RAFT_REFUSAL_NO_SUCH_PEER) {
        return raft_control_error(EXIT_NO_SUCH,
                                  "n%u cannot hand leadership to n%u, which is no voter (raftctl "
                                  "member ls shows the voters)",
                                  self, to);
    }

    bool has_no_leader = refusal == RAFT_REFUSAL_NOT_LEADER || refusal == RAFT_REFUSAL_NO_LEADER;
    return raft_control_error(has_no_leader ? EXIT_NO_LEADER : EXIT_FALSE,
                              "n%u cannot hand leadership over: %s", self, why);
}

/* Adds the raftctl command line that submits this command, quoted for a shell. */
static void add_command_line(struct raft_json *row, struct raft_span command,
                             const struct raft_app_words *words)
{
    struct raft_app_words ignored;
    const char *app = "";
    if (raft_bank_describe(command, &ignored)) {
        app = "bank ";
    } else if (raft_queue_describe(command, &ignored)) {
        app = "queue ";
    }

    char text[RAFT_APP_WORDS_MAX * TEXT_BYTES_MAX + 32];
    char argument[TEXT_BYTES_MAX];
    bool has_dash = false;

    /* An argument that begins with a dash would be read as an option. */
    for (size_t i = 0; i < words->count; i++) {
        const struct raft_span *word = &words->arguments[i];
        has_dash = has_dash || (word->bytes > 1 && *(const char *)word->data == '-');
    }

    size_t used = (size_t)snprintf(text, sizeof text, "%s%s%s", app, words->verb,
                                   has_dash ? " --" : ""); /* ends the options */
    for (size_t i = 0; i < words->count; i++) {
        raft_quote(words->arguments[i], argument, sizeof argument);
        used += (size_t)snprintf(text + used, sizeof text - used, " %s", argument);
    }

    raft_json_add_string(row, "command", text);
}

/* Adds the verb, the first argument as the key, and the whole command as one line of text. */
static void add_command(struct raft_json *row, const struct raft_app_words *words)
{
    char text[RAFT_APP_WORDS_MAX * TEXT_BYTES_MAX + 8];
    char argument[TEXT_BYTES_MAX];
    size_t used = (size_t)snprintf(text, sizeof text, "%s", words->verb);

    raft_json_add_string(row, "op", words->verb);
    if (words->count == 0) {
        raft_json_add_null(row, "key");
    }

    for (size_t i = 0; i < words->count; i++) {
        raft_text_escape(words->arguments[i], argument, sizeof argument);
        if (i == 0) {
            raft_json_add_string(row, "key", argument);
        }
        used += (size_t)snprintf(text + used, sizeof text - used, " %s", argument);
    }

    raft_json_add_string(row, "text", text);
}

/* Adds the members of a configuration: "n1 n2 n3 n4 (joining)". */
static void add_members(struct raft_json *row, const struct raft_entry *entry)
{
    struct raft_config config;
    char text[RAFT_NODES_MAX * sizeof " n4294967295 (learner)"] = "";
    if (!raft_config_decode(entry->data, entry->bytes, &config)) {
        config.count = 0;
    }

    for (uint32_t i = 0; i < config.count; i++) {
        const char *kind = raft_server_member_kind(config.members[i].flags);
        bool is_voter = strcmp(kind, "voter") == 0;
        raft_text_append(text, sizeof text, is_voter ? "%sn%u" : "%sn%u (%s)", i > 0 ? " " : "",
                         config.members[i].id, kind);
    }

    raft_json_add_string(row, "text", text);
}

/* The command of another app is shown if it is text, such as JSON. */
static void add_other_command(struct raft_json *row, const struct raft_entry *entry,
                              struct raft_span command)
{
    char text[TEXT_BYTES_MAX];
    bool is_text = command.bytes > 0 && command.bytes < sizeof text;
    if (is_text) {
        raft_text_escape(command, text, sizeof text);
        is_text = strlen(text) == command.bytes; /* Nothing had to be escaped. */
    }

    raft_json_add_string(row, "text", is_text ? text : raft_entry_type_name(entry->type));
}

struct raft_json *raft_server_entry_json(const struct raft_entry *entry)
{
    return raft_server_render_entry(entry, raft_node_command(entry));
}

struct raft_json *raft_server_render_entry(const struct raft_entry *entry, struct raft_span command)
{
    struct raft_json *row = raft_json_object();
    struct raft_app_words words;
    char hash[24]; /* of the whole command, because the texts show only its beginning */

    raft_json_add_count(row, "index", entry->index);
    raft_json_add_count(row, "term", entry->term);

    /* Entry 1 lists the first members and changes none, so it is shown as a noop. */
    bool is_founding = entry->index == 1 && entry->type == RAFT_ENTRY_CONFIG;
    raft_json_add_string(row, "type",
                         raft_entry_type_name(is_founding ? RAFT_ENTRY_NOOP : entry->type));
    raft_json_add_count(row, "bytes", entry->bytes);

    (void)snprintf(hash, sizeof hash, "%016" PRIx64,
                   raft_hash_words(RAFT_HASH_SEED, command.data, command.bytes));
    raft_json_add_string(row, "hash", hash);

    if (raft_app_describe(command, &words)) {
        add_command(row, &words);
        add_command_line(row, command, &words);
        return row;
    }

    raft_json_add_null(row, "op");
    raft_json_add_null(row, "key");
    if (entry->type == RAFT_ENTRY_CONFIG) {
        add_members(row, entry);
    } else {
        add_other_command(row, entry, command);
    }

    return row;
}

raft_index raft_server_find_index(int64_t wanted, raft_index first, raft_index last)
{
    if (wanted < 0) { /* counts from the end: -1 is `last` */
        uint64_t back = (uint64_t)-(wanted + 1);
        return back <= last && last - back > first ? last - back : first;
    }

    return (raft_index)wanted > first ? (raft_index)wanted : first;
}
