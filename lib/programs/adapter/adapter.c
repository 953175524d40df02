/* SPDX-License-Identifier: MIT
 *
 * Passes messages between the network and a user's program. For the program, a message is a line of
 * JSON on its stdin or stdout. message->to is the id of the receiving node, or 0 if the message is
 * for no node, but for a client or for raftctl.
 *
 * Each message between nodes is also shown to three observers:
 * - the "facts" (rules/facts.h) infer the node's state from it, and judge it;
 * - the "proofs" (proofs.c) keep it, so that a verdict can quote it;
 * - the "probe" (probe.c) keeps requests for votes, to test after a restart whether a vote is lost.
 *
 * The "host" is the code that runs the program's process (adapter.h). If it runs all nodes in one
 * process, the sender leaves each parsed message in adapter->parsed, a cache by the hash of the
 * line. The receiver takes it from there, and need not parse the line again.
 */
#include "adapter/adapter.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "adapter/internal.h"
#include "base/hash.h"
#include "base/text.h"
#include "raft/known.h"
#include "rules/rules.h"

enum { WHY_BYTES = 512 };

/* -- start and end ----------------------------------------------------------------------------- */

/* Called by the facts when the program has promised something that a restart must not lose: a term,
 * a vote, or entries up to `acked`. */
static void store_promise(void *context, raft_term term, raft_id vote, raft_index acked)
{
    struct raft_adapter *adapter = context;
    adapter->promised = (struct raft_program_promise){.term = term, .vote = vote, .last = acked};
    raft_adapter_probe_keep(adapter, term, vote);
}

struct raft_node *raft_adapter_open(struct raft_adapter *adapter,
                                    const struct raft_node_options *options,
                                    const struct raft_node_ports *ports)
{
    const struct raft_facts_options facts = {.self = options->core.id,
                                             .config = options->config,
                                             .election_timeout = options->core.election_timeout,
                                             .observer = &adapter->first,
                                             .broken = adapter->host->broken,
                                             .context = adapter};

    adapter->first = (struct raft_node_observer){.context = adapter, .promise = store_promise};
    adapter->base.observers = &adapter->first;
    adapter->options = *options;
    adapter->comms = ports->comms;

    /* What is known of earlier processes stays, so that a restart can be judged. */
    if (adapter->facts == nullptr) {
        adapter->facts = raft_facts_create(&facts);
        adapter->requests = raft_adapter_requests_create();
        adapter->probe = raft_adapter_probe_create();
        adapter->proofs = raft_adapter_proofs_create();
        adapter->fields = raft_adapter_fields_create();
        adapter->entries = raft_adapter_entries_create();
    }

    return &adapter->base;
}

/* A node without others sends no message, and leads from the start. Its real term is not known. */
static bool is_alone(const struct raft_adapter *adapter)
{
    return adapter->options.config.count == 1;
}

enum raft_error raft_adapter_start(struct raft_adapter *adapter,
                                   const struct raft_program_promise *promised, raft_time now)
{
    struct raft_node *node = &adapter->base;
    adapter->now = adapter->sent = now;
    adapter->has_restarted = promised->term != 0;
    adapter->log_probe = (struct raft_adapter_log_probe){.leader = 0};
    raft_facts_restart(adapter->facts, promised, now);

    enum raft_error error = raft_comms_start(adapter->comms, raft_node_receive, node);
    raft_adapter_probe_begin(adapter, promised->term, promised->vote);

    /* No message will show that a lone node leads, so the observers are told here. 0 = no term. */
    for (struct raft_node_observer *o = node->observers; o != nullptr; o = o->next) {
        if (o->role != nullptr && is_alone(adapter)) {
            o->role(o->context, RAFT_ROLE_FOLLOWER, RAFT_ROLE_LEADER, 0);
        }
    }

    return error;
}

void raft_adapter_stop(struct raft_adapter *adapter)
{
    raft_adapter_requests_end(adapter);
    raft_comms_stop(adapter->comms);
}

void raft_adapter_finish(struct raft_adapter *adapter)
{
    raft_facts_destroy(&adapter->facts);
    free(adapter->requests);
    free(adapter->probe);
    free(adapter->proofs);
    free(adapter->fields);
    free(adapter->entries);

    adapter->requests = nullptr;
    adapter->probe = nullptr;
    adapter->proofs = nullptr;
    adapter->fields = nullptr;
    adapter->entries = nullptr;
    adapter->led = 0;
    adapter->snapshot = adapter->offered = 0;
    adapter->promised = (struct raft_program_promise){.term = 0};
}

/* -- messages in both directions --------------------------------------------------------------- */

static void notice_once(struct raft_adapter *adapter, uint32_t kind, const char *text)
{
    if ((adapter->noticed >> kind & 1) == 0) {
        adapter->noticed |= UINT64_C(1) << kind;
        adapter->host->notice(adapter, kind, text);
    }
}

void raft_adapter_parsed_clear(struct raft_adapter_parsed *parsed)
{
    for (size_t i = 0; parsed != nullptr && i < RAFT_ADAPTER_PARSED; i++) {
        if (parsed->hashes[i] != 0) {
            raft_program_message_finish(&parsed->messages[i]);
            parsed->hashes[i] = 0;
        }
    }
}

/* The top bit is set because the hash 0 marks a free place. */
static uint64_t hash_line(struct raft_span line)
{
    return raft_hash_words(RAFT_HASH_SEED, line.data, line.bytes) | UINT64_C(1) << 63;
}

/* Stores a parsed message for its receiver in this process, and takes over its memory. */
static void keep_parsed(struct raft_adapter_parsed *parsed, struct raft_program_message *message,
                        struct raft_span line)
{
    uint64_t hash = hash_line(line);
    size_t place = hash % RAFT_ADAPTER_PARSED;
    if (parsed->hashes[place] != 0) {
        raft_program_message_finish(&parsed->messages[place]);
    }

    parsed->hashes[place] = hash;
    parsed->messages[place] = *message;
}

/* Learns from a message between nodes how the program names its fields, and may change the
 * message's meaning. Returns whether the message, as it was parsed, may go into the cache: it was
 * understood, and has taught nothing new. New names empty the cache. */
static bool learn_names(struct raft_adapter *adapter, struct raft_program_message *message)
{
    struct raft_program_lesson lesson;
    bool is_reusable = message->meaning.type != 0 && message->from_zero == 0;
    raft_facts_study(adapter->facts, adapter->names, message, &lesson);

    if (lesson.learnt[0] != '\0') {
        raft_adapter_parsed_clear(adapter->parsed);
    }

    if (lesson.learnt[0] != '\0' || lesson.unread != 0) {
        adapter->host->lesson(adapter, &lesson);
    }

    return is_reusable && lesson.learnt[0] == '\0';
}

/* -- to the program ---------------------------------------------------------------------------- */

static bool write_line(struct raft_adapter *adapter, struct raft_span line)
{
    bool is_written = adapter->host->write(adapter, line);
    if (!is_written) {
        notice_once(adapter, RAFT_ADAPTER_NOT_READING,
                    "the program does not read its stdin: messages for it are lost");
    }
    return is_written;
}

struct raft_json *raft_adapter_init(raft_id id, const struct raft_node_options *options,
                                    const char *data_dir)
{
    struct raft_json *body = raft_json_object();
    raft_json_add_string(body, "type", "init");
    raft_json_add_integer(body, "msg_id", RAFT_ADAPTER_INIT_ID);
    raft_json_add_id(body, "node_id", 'n', id);

    struct raft_json *ids = raft_json_add_array(body, "node_ids");
    for (uint32_t i = 0; i < options->config.count; i++) {
        raft_json_add_id(ids, nullptr, 'n', options->config.members[i].id);
    }

    if (data_dir == nullptr) {
        return body;
    }

    raft_json_add_string(body, "data_dir", data_dir);
    raft_json_add_count(body, "election_timeout_ms", options->core.election_timeout / 1000);
    raft_json_add_count(body, "heartbeat_ms", options->core.heartbeat_interval / 1000);
    if (options->snapshot_every != 0) {
        raft_json_add_count(body, "snapshot_every", options->snapshot_every);
    }

    return body;
}

/* Returns the distance between the numbers of a node's clients: a power of ten above all node ids.
 * With 100, the clients of n2 are c2, c102, c202 and so on. */
static uint64_t find_client_spacing(const struct raft_adapter *adapter)
{
    uint64_t spacing = 100;
    for (uint32_t i = 0; i < adapter->options.config.count; i++) {
        while (spacing <= adapter->options.config.members[i].id) {
            spacing *= 10;
        }
    }
    return spacing;
}

bool raft_adapter_send(struct raft_adapter *adapter, uint32_t client, struct raft_json **body)
{
    char src[RAFT_PROGRAM_NAME_BYTES];
    struct raft_json *message = raft_json_object();

    raft_text_format(src, sizeof src, "c%" PRIu64,
                     adapter->id + client * find_client_spacing(adapter));
    raft_json_add_string(message, "src", src);
    raft_json_add_id(message, "dest", 'n', adapter->id);
    raft_json_add(message, "body", *body);
    *body = nullptr;

    char *text = raft_json_text(message);
    raft_json_free(&message);
    bool is_written = write_line(adapter, (struct raft_span){text, strlen(text)});
    free(text);

    return is_written;
}

/* Takes the message from adapter->parsed, or parses the line. Returns false if the line is not
 * valid; the adapter of its sender has reported that. */
static bool parse_line(const struct raft_adapter *adapter, struct raft_span line,
                       struct raft_program_message *message)
{
    char why[WHY_BYTES];
    uint64_t hash = adapter->parsed != nullptr ? hash_line(line) : 0;
    if (hash != 0 && adapter->parsed->hashes[hash % RAFT_ADAPTER_PARSED] == hash) {
        adapter->parsed->hashes[hash % RAFT_ADAPTER_PARSED] = 0;
        *message = adapter->parsed->messages[hash % RAFT_ADAPTER_PARSED];
        return true;
    }

    return raft_program_read(line.data, line.bytes, adapter->names, message, why, sizeof why) ==
           RAFT_OK;
}

void raft_adapter_explain(const struct raft_node *node, struct raft_packet *packet)
{
    struct raft_program_message message;
    if (packet->kind != RAFT_PACKET_LINE) {
        return;
    }

    packet->line.meaning =
        parse_line((const struct raft_adapter *)node, packet->line.text, &message)
            ? raft_program_summary(&message)
            : (struct raft_message){.id = 0};

    raft_program_message_finish(&message);
}

static void receive_line(struct raft_adapter *adapter, struct raft_span line)
{
    struct raft_program_message message;
    if (parse_line(adapter, line, &message)) {
        if (message.to == 0) { /* the answer to a command that another node has passed on */
            raft_adapter_requests_answer(adapter, &message);
        } else {
            (void)learn_names(adapter, &message); /* Only a sender reuses the message. */

            /* The order matters. A probe of the log must reach the program before this message. The
             * proofs must have the message before the facts get it, because a verdict may quote
             * it. */
            raft_adapter_probe_note(adapter, &message, line);
            raft_adapter_log_probe_send(adapter, &message, line);
            raft_adapter_remember(adapter, &message, line);
            raft_facts_received(adapter->facts, &message, adapter->now);
            raft_adapter_count_snapshots(adapter, &message);
            (void)write_line(adapter, line); /* It reports a loss itself. */
        }
    }

    raft_program_message_finish(&message);
}

void raft_adapter_receive(void *node, const struct raft_packet *packet,
                          const struct raft_address *from)
{
    if (packet->kind == RAFT_PACKET_LINE) {
        receive_line(node, packet->line.text);
    } else if (packet->kind == RAFT_PACKET_REQUEST) {
        raft_adapter_requests_take(node, packet, from);
    }
}

/* -- from the program -------------------------------------------------------------------------- */

/* Returns the node whose adapter has the client of this name; 0 = none. */
static raft_id find_node_of_client(const struct raft_adapter *adapter, const char *name)
{
    uint64_t number = 0;
    bool is_client = name[0] == 'c' && raft_text_number(name + 1, &number);
    return is_client ? (raft_id)(number % find_client_spacing(adapter)) : 0;
}

/* Passes a message for "raftctl" to the host. With those, a program says what it has applied. */
static void pass_report(struct raft_adapter *adapter, const struct raft_program_message *message)
{
    if (strcmp(message->type, "applied") == 0 && !raft_rules_can_read_applied(message)) {
        notice_once(adapter, RAFT_ADAPTER_BAD_REPORT,
                    "a report of the type applied is not compared: it needs an index that is "
                    "an integer from 0 on, and a command or a digest");
    }

    const struct raft_json *body = raft_json_get(message->json, "body");
    if (strcmp(message->type, "lab_skipped") == 0) {
        adapter->host->notice(adapter, RAFT_ADAPTER_SKIPPED, raft_json_string(body, "text", ""));
    }

    adapter->has_snapshot |= raft_json_bool(body, "snapshot", false);
    raft_adapter_count_snapshots(adapter, message);
    adapter->host->applied(adapter, message);
}

/* Sends a message of the program to its destination: a node, a client, or raftctl. Returns whether
 * the parsed message may go into the cache for another node. */
static bool send_line(struct raft_adapter *adapter, struct raft_program_message *message,
                      struct raft_span line)
{
    static const struct raft_address none;
    raft_id to = message->to != 0 ? message->to : find_node_of_client(adapter, message->dest);
    bool is_reusable = false;

    if (message->to == 0 && to == adapter->id) { /* for a client of this node */
        raft_adapter_requests_answer(adapter, message);
        return false;
    }

    /* The link to a probe comes first, so that the proofs keep the reply_to that it infers. */
    raft_adapter_probe_link(adapter, message);
    raft_adapter_remember(adapter, message, line);
    if (strcmp(message->dest, "raftctl") == 0) {
        pass_report(adapter, message);
    }

    if (raft_adapter_probe_take(adapter, message) ||
        raft_adapter_log_probe_take(adapter, message)) {
        return false; /* It answers our probe, not a node. */
    }

    if (message->to != 0) {
        adapter->has_sent = true;
        adapter->sent = adapter->now;
        is_reusable = learn_names(adapter, message);
        adapter->has_sent_other |= message->meaning.type == 0 && message->reply_to < 0;
        raft_adapter_probe_note(adapter, message, line);
        raft_adapter_tell_entries(adapter, message);
        raft_facts_sent(adapter->facts, message, adapter->now);
        raft_adapter_count_snapshots(adapter, message);
    }

    bool asks_for_vote = message->meaning.type == RAFT_MESSAGE_VOTE && !message->meaning.vote.pre;
    if (asks_for_vote && adapter->host->campaigns != nullptr) {
        adapter->host->campaigns(adapter, message->meaning.term);
    }

    /* Only a leader sends appends, so the first one of a term shows that this node leads it. */
    bool is_first_append_of_term =
        message->meaning.type == RAFT_MESSAGE_APPEND && message->meaning.term > adapter->led;
    if (is_first_append_of_term && message->from == adapter->id && message->to != 0) {
        adapter->led = message->meaning.term;
        adapter->host->leads(adapter, message->id);
    }

    if (to == adapter->id) { /* Some programs send to themselves. */
        (void)write_line(adapter, line);
        return false;
    }

    struct raft_packet packet = {.kind = RAFT_PACKET_LINE,
                                 .from = adapter->id,
                                 .to = to,
                                 .id = (uint64_t)message->id,
                                 .line = {.meaning = raft_program_shown(message), .text = line}};
    if (to != 0) {
        raft_comms_send(adapter->comms, &packet, &none);
    }

    return is_reusable;
}

bool raft_adapter_take(struct raft_adapter *adapter, struct raft_span line)
{
    struct raft_program_message message;
    char why[WHY_BYTES];
    enum raft_error error =
        raft_program_read(line.data, line.bytes, adapter->names, &message, why, sizeof why);
    struct raft_program_message unchanged = message; /* for the cache; send_line() may edit */

    if (error != RAFT_OK) {
        /* A line that begins like JSON was meant as a message. Any other line is debug output. */
        bool is_object = *(const char *)line.data == '{';
        uint32_t kind = is_object ? RAFT_ADAPTER_BAD_MESSAGE : RAFT_ADAPTER_DEBUG_OUTPUT;
        adapter->host->log(adapter, line);
        notice_once(adapter, line.bytes > RAFT_PROGRAM_LINE_MAX ? RAFT_ADAPTER_LONG_LINE : kind,
                    why);
    }

    bool is_message = error == RAFT_OK && message.type[0] != 0; /* A blank line has no type. */
    bool is_reusable = is_message && send_line(adapter, &message, line);
    if (is_reusable && adapter->parsed != nullptr) {
        keep_parsed(adapter->parsed, &unchanged, line);
    } else {
        raft_program_message_finish(&message);
    }

    return unchanged.reply_to == RAFT_ADAPTER_INIT_ID && strcmp(unchanged.type, "init_ok") == 0;
}

/* -- facts ------------------------------------------------------------------------------------- */

void raft_adapter_status(const struct raft_node *node, struct raft_node_status *status)
{
    const struct raft_adapter *adapter = (const struct raft_adapter *)node;
    raft_facts_status(adapter->facts, status);
    if (is_alone(adapter)) {
        status->core.role = RAFT_ROLE_LEADER;
        status->core.leader = status->core.id;
        status->unknown &= ~(uint32_t)(RAFT_KNOWN_ROLE | RAFT_KNOWN_LEADER);
    }
}

uint32_t raft_adapter_tail(const struct raft_node *node, raft_index first, raft_index last,
                           struct raft_entry *entries, uint32_t entries_max)
{
    return raft_facts_entries(((const struct raft_adapter *)node)->facts, first, last, entries,
                              entries_max);
}

raft_time raft_adapter_timeout(const struct raft_node *node)
{
    return raft_facts_timeout(((const struct raft_adapter *)node)->facts);
}
