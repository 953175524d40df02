/* SPDX-License-Identifier: MIT
 *
 * Turns etcd's messages into packets and back (wire.h), and gives them to the "facts"
 * (rules/facts.h). These derive the node's state from its messages, and check the rules of Raft.
 * A "link" is the state of one TCP connection between our etcd and a peer.
 *
 * The state has a second source: the "probes", which ask etcd for it. They only correct or complete
 * it (wire_poll(), wire_status()), until the messages cannot be trusted any more. Then stop_rules()
 * creates a "marker" file. Each node that sees it stops checking, and takes its state from the
 * probes alone: probes.has_wire_facts becomes false.
 *
 * The text of a packet has the name of its type (dialect/message.h) and a NUL byte. Four numbers of
 * 8 bytes follow: the id of the connection, reply_to + 1, and the offset and length of the protocol
 * buffer in the rest. The rest is the bytes for the connection. The report of a message that takes
 * the relay's shortcut has the sender and the id of the packet, in 8 bytes each, and then its text.
 */
#include "wire.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "adapter/internal.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/reader.h"
#include "base/text.h"
#include "base/units.h"
#include "etcd/etcd.h"
#include "probes.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "view/missed.h"

/* A probe's answer may be older than the messages, so it overrules them only after differing for
 * LATE_MS. A higher term cannot be old: HIGHER_TERM_MS only lets earlier messages arrive. */
enum { LATE_MS = 250, HIGHER_TERM_MS = 50 };
enum { SILENT_HEARTBEATS = 3 }; /* etcd's election timeout spans at least five */
enum { PROBED_MS = 50 };        /* how long the passing of time may leave `probed` unchanged */
enum { LOOK_MS = 200 };         /* between two looks for the marker; each verdict looks too */
enum { REPORT_HEAD_BYTES = 16 };

struct wire_link {
    struct raft_etcd_flow flow;
    struct raft_relay_connection *connection;
    raft_id peer;
    bool is_opener;    /* This node has opened the connection. */
    bool is_uploading; /* a snapshot arrives, as bytes */
    uint64_t uploaded; /* bytes of that request so far */
    uint64_t tail;     /* the last 7 bytes that have arrived */
    uint64_t proposal; /* the packet id of the newest proposal that was received */
};

static struct {
    bool has_ended;      /* the rules have ended in this process */
    bool is_awaited;     /* etcd has requested a stream from a peer */
    bool is_running;     /* else messages are lost */
    bool is_plain;       /* new connections are not decoded */
    uint64_t id;         /* of the newest message */
    uint64_t differs_ms; /* since when probes and messages are seen to differ; 0 = they agree */
    uint64_t closed_ms;  /* when a connection ended, if no message was sent since; else 0 */
    uint64_t looked_ms;  /* when a poll last looked for the marker */
    raft_index commit;   /* the highest one that was shown while messages gave the facts */
    uint32_t unknown;    /* the fields that messages did not show (raft/known.h), or 0 */
    struct raft_node_status probed;       /* as the probes showed it at `probed_ms` */
    uint64_t probed_ms;                   /* 0 = it is outdated */
    bool knows_voters;                    /* etcd has listed the nodes as its voters */
    struct raft_comms_counters shortcuts; /* the messages that were no packets */
    char why_ended[RAFT_SHM_DETAIL];      /* why the rules have ended; "" = not known yet */
} wire;

/* The first verdict that has counted a majority before that. etcd lists its voters only after an
 * election, and a node that raftctl runs may be none of them. */
static struct {
    struct raft_program_verdict verdict;
    char text[RAFT_SHM_DETAIL]; /* "" = there is none */
} deferred;

/* Returns the path of a file that stops the rules of all nodes, also after a restart. It holds the
 * reason, unless its writer was interrupted. */
static const char *marker_path(void)
{
    static char path[PATH_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/../unchecked", adapter.common.folder);
    return path;
}

static const char *describe_end(const char *why)
{
    static char text[RAFT_SHM_DETAIL];
    raft_text_format(text, sizeof text,
                     "etcd's messages are not checked any more in this cluster%s%s",
                     why[0] != '\0' ? ": " : "", why);
    return text;
}

const char *wire_explain_unchecked(enum raft_live_check check)
{
    const uint32_t need_rules = 1U << RAFT_LIVE_VOTES | 1U << RAFT_LIVE_APPEND_ONLY |
                                1U << RAFT_LIVE_LOG_MATCHING | 1U << RAFT_LIVE_COMPLETENESS |
                                1U << RAFT_LIVE_PROMISES | 1U << RAFT_LIVE_SELF;
    bool has_ended = wire.has_ended || (probes.recipe.is_etcd && access(marker_path(), F_OK) == 0);
    if (!has_ended || (need_rules >> check & 1) == 0) {
        return nullptr;
    }

    if (wire.why_ended[0] == '\0') {
        (void)raft_file_read(marker_path(), wire.why_ended, sizeof wire.why_ended);
    }
    return describe_end(wire.why_ended);
}

/* Copies the mask of unknown fields from the node's record, if messages gave its facts. */
static void read_unknown_mask(void)
{
    struct raft_shm_node record;
    if (raft_shm_node_read(adapter.shm, adapter.slot, &record) && record.id == adapter.common.id &&
        record.unknown != RAFT_KNOWN_ALL && (record.unknown & RAFT_SHM_POLLED) == 0) {
        wire.unknown = record.unknown;
    }
}

/* Switches this node to the probes. If messages have given its state so far, an event tells readers
 * of the run where that ends. */
static void fall_back_to_probes(void)
{
    read_unknown_mask();
    probes.has_wire_facts = false;
    wire.has_ended = true;
    probes_note_unchecked();

    /* Beside messages the probes run seldom, so the commit index would seem to stand still. */
    probes_ask_again();

    if (wire.unknown != 0) {
        const struct raft_shm_event event = {.probed.unknown_before = wire.unknown,
                                             .data.change = RAFT_SHM_CHANGE_PROBED};
        server_tell_change(event, "its state is read by probes, not from messages");
    }
}

/* Stops the rules of all nodes, with the marker file. The rules would report false mistakes if
 * messages were missing or the members had changed. */
static void stop_rules(const char *why)
{
    if (!probes.has_wire_facts) {
        return;
    }
    raft_text_format(wire.why_ended, sizeof wire.why_ended, "%s", why);

    /* With O_EXCL only one node creates the marker, so the user is told once. */
    int fd = open(marker_path(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)dprintf(fd, "%s", why);
        close(fd);
        adapter_tell(&adapter.common, 0, describe_end(why));
    }

    fall_back_to_probes();
}

/* Learns whether another node has stopped the rules. Returns whether they still apply. */
static bool check_rules_apply(void)
{
    if (probes.has_wire_facts && access(marker_path(), F_OK) == 0) {
        fall_back_to_probes();
    }

    return probes.has_wire_facts;
}

static bool counts_majority(enum raft_program_rule rule)
{
    return rule == RAFT_PROGRAM_RULE_MAJORITY || rule == RAFT_PROGRAM_RULE_COMMIT_MAJORITY ||
           rule == RAFT_PROGRAM_RULE_COMMIT_TERM;
}

static void tell_broken(void *context, const struct raft_program_verdict *verdict, const char *text)
{
    if (counts_majority(verdict->rule) && !wire.knows_voters) {
        if (deferred.text[0] == 0) {
            deferred.verdict = *verdict;
            raft_text_format(deferred.text, sizeof deferred.text, "%s", text);
        }
        return;
    }

    if (check_rules_apply()) {
        adapter_tell_broken(context, verdict, text);
    }

    if (verdict->rule == RAFT_PROGRAM_RULE_TERM_KEPT) { /* The facts cannot lower their term. */
        stop_rules("a node has forgotten its term");
    }
}

static void confirm_voters(void)
{
    enum voters_match match = voters_compare(&adapter.common.options.config);
    if (match == VOTERS_OTHER) {
        stop_rules("its voters differ from the nodes");
    } else if (match == VOTERS_SAME) {
        wire.knows_voters = true;
    }

    if (wire.knows_voters && deferred.text[0] != 0) {
        tell_broken(nullptr, &deferred.verdict, deferred.text);
    }
}

/* Gives a message to the facts, and remembers its text as evidence for a broken rule. A change of
 * the members stops the rules. */
static void give_to_facts(struct raft_etcd_message *message)
{
    if (message->changes_members) {
        stop_rules("a change of its members was proposed");
    }

    raft_adapter_remember_decoded(&adapter.common, &message->common);
    adapter.common.now = MAX(adapter.common.now, raft_shm_now(adapter.shm));
    raft_etcd_tell(adapter.common.facts, message, probes.has_wire_facts, adapter.common.now);
}

/* Returns whether the message has reached the other etcd without a packet. */
static bool take_shortcut(const struct wire_link *link, const struct raft_etcd_message *message,
                          struct raft_span bytes, struct raft_span report)
{
    /* An election is recorded with the exact time at which each of its messages has arrived. */
    enum raft_message_type type = message->common.meaning.type;
    if (type == RAFT_MESSAGE_VOTE || type == RAFT_MESSAGE_VOTE_REPLY ||
        type == RAFT_MESSAGE_TIMEOUT_NOW) {
        raft_relay_close_shortcut(link->connection, wire.id);
        return false;
    }

    if (!raft_relay_take_shortcut(link->connection, wire.id, bytes, report)) {
        return false;
    }

    wire.shortcuts.sent++;
    wire.shortcuts.bytes_sent += report.bytes;
    return true;
}

/* Gets the next bytes that our etcd sends. If they are a message, they leave as a packet; `buffer`
 * is its protocol buffer within `bytes`. Other bytes (message nullptr) go through the relay. */
static void send_piece(void *context, struct raft_span bytes, struct raft_etcd_message *message,
                       struct raft_span buffer)
{
    struct wire_link *link = context;

    /* A node without a stream to its peer posts its messages. If such a packet is lost, as while
     * the peer starts, the request times out later, and etcd counts the peer as inactive from then
     * on. So a post remains bytes unless the rules must see it. */
    if (message == nullptr || (link->is_opener && !probes.has_wire_facts)) {
        raft_relay_forward(link->connection, bytes);
        return;
    }

    if (!wire.is_running) {
        return;
    }

    wire.closed_ms = 0;
    raft_etcd_address(message, adapter.common.id, link->peer, (int64_t)++wire.id, -1);
    raft_etcd_find_request(adapter.common.facts, message);
    give_to_facts(message);

    const struct raft_program_message *common = &message->common;
    uint8_t *report =
        raft_malloc(REPORT_HEAD_BYTES + sizeof common->type + 4 * sizeof(uint64_t) + bytes.bytes);
    uint8_t *text = raft_bytes_put(raft_bytes_put(report, common->from, 8), wire.id, 8);
    uint8_t *at =
        raft_bytes_put_span(text, (struct raft_span){common->type, strlen(common->type) + 1});
    at = raft_bytes_put(at, raft_relay_id(link->connection), 8);
    at = raft_bytes_put(at, (uint64_t)(common->reply_to + 1), 8);
    at = raft_bytes_put(at, (uint64_t)((const char *)buffer.data - (const char *)bytes.data), 8);
    at = raft_bytes_put_span(raft_bytes_put(at, buffer.bytes, 8), bytes);

    if (!take_shortcut(link, message, bytes, (struct raft_span){report, (size_t)(at - report)})) {
        struct raft_packet packet = {
            .kind = RAFT_PACKET_LINE, .from = common->from, .to = common->to, .id = wire.id};
        packet.line = (struct raft_line){raft_program_shown(common), {text, (size_t)(at - text)}};
        raft_comms_send(adapter.common.comms, &packet, &(struct raft_address){0});
    }
    free(report);
}

/* Decodes a packet into *message, which the caller must finish. Returns the bytes for the
 * connection; none if the packet is malformed. */
static struct raft_span read_packet(const struct raft_packet *packet, uint64_t *connection,
                                    struct raft_etcd_message *message)
{
    struct raft_reader reader = {.next = packet->line.text.data, .left = packet->line.text.bytes};
    (void)raft_reader_take(&reader, strnlen(packet->line.text.data, reader.left) + 1);
    *connection = raft_reader_number(&reader, 8);
    int64_t reply_to = (int64_t)(raft_reader_number(&reader, 8) - 1);
    uint64_t offset = raft_reader_number(&reader, 8);
    uint64_t length = raft_reader_number(&reader, 8);

    const struct raft_span bytes = {reader.next, reader.left};
    (void)raft_reader_take(&reader, offset);
    bool is_read = raft_etcd_read(raft_reader_span(&reader, length), message);
    raft_etcd_address(message, packet->from, packet->to, (int64_t)packet->id, reply_to);

    return is_read ? bytes : (struct raft_span){nullptr, 0};
}

void wire_explain(const struct raft_node *, struct raft_packet *packet)
{
    struct raft_etcd_message message;
    uint64_t connection;
    if (packet->kind == RAFT_PACKET_LINE && packet->line.text.bytes > 0) {
        (void)read_packet(packet, &connection, &message);
        packet->line.meaning = raft_program_summary(&message.common);
        raft_program_message_finish(&message.common);
    }
}

void wire_receive(const struct raft_packet *packet)
{
    struct raft_etcd_message message;
    uint64_t id;
    if (packet->kind != RAFT_PACKET_LINE || packet->line.text.bytes == 0 || !wire.is_running) {
        return;
    }

    raft_relay_read_reports(server.relay); /* They are older than this packet. */
    struct raft_span bytes = read_packet(packet, &id, &message);
    struct raft_relay_connection *connection = raft_relay_find(server.relay, id);

    /* Drops a message if its connection is closed, still waits for the head of its stream, or is in
     * the body of a snapshot. Also drops a repeated or overtaken proposal: etcd would run it
     * again. */
    struct wire_link *link = connection != nullptr ? raft_relay_state(connection) : nullptr;
    bool is_proposal = message.common.meaning.type == 0;
    bool awaits_head = link != nullptr && link->is_opener && link->flow.request[0] == 0;
    bool is_open = link != nullptr && !link->is_uploading && !awaits_head;
    bool is_old_proposal = is_open && is_proposal && packet->id <= link->proposal;
    if (bytes.bytes > 0 && is_open && !is_old_proposal &&
        raft_relay_deliver(connection, packet->id, bytes)) {
        if (is_proposal) {
            link->proposal = packet->id;
        }
        give_to_facts(&message);
    }

    raft_program_message_finish(&message.common);
}

/* Gives the facts a message that our etcd already has. */
static void take_report(struct raft_span report)
{
    struct raft_reader reader = {.next = report.data, .left = report.bytes};
    struct raft_packet packet = {.kind = RAFT_PACKET_LINE, .to = adapter.common.id};
    packet.from = (raft_id)raft_reader_number(&reader, 8);
    packet.id = raft_reader_number(&reader, 8);
    packet.line.text = (struct raft_span){reader.next, reader.left};
    if (reader.bad || !wire.is_running) {
        return;
    }

    wire.shortcuts.received++;
    wire.shortcuts.bytes_received += report.bytes;

    struct raft_etcd_message message;
    if (read_packet(&packet, &(uint64_t){0}, &message).bytes > 0) {
        give_to_facts(&message);
    }
    raft_program_message_finish(&message.common);
}

void wire_count(const struct raft_node *, struct raft_comms_counters *counters)
{
    counters->sent += wire.shortcuts.sent;
    counters->received += wire.shortcuts.received;
    counters->bytes_sent += wire.shortcuts.bytes_sent;
    counters->bytes_received += wire.shortcuts.bytes_received;
}

/* -- connections ------------------------------------------------------------------------------- */

static void *open_link(struct raft_relay_connection *connection, raft_id peer, uint16_t,
                       bool is_opener)
{
    struct wire_link *link = raft_malloc(sizeof *link);
    *link = (struct wire_link){.connection = connection, .peer = peer, .is_opener = is_opener};
    link->flow =
        (struct raft_etcd_flow){.emit = send_piece, .context = link, .is_plain = wire.is_plain};
    return link;
}

/* Later faults find the note. An impairment that is already active also gets an event. */
static void note_undecoded(void)
{
    const char *text = "loss, dup, reorder and corrupt have no effect on traffic that is not read "
                       "as etcd's messages; delays and cuts have";
    server_note_missed(RAFT_NOTE_NO_WIRE, RAFT_NOTE_NOT_OF_RELAY, text);

    static struct raft_faults faults; /* too large for a stack */
    static uint64_t epoch;
    (void)raft_shm_faults_read(adapter.shm, &epoch, &faults); /* if they have changed */
    if ((faults.used & faults.shaping) != 0) {
        adapter_tell(&adapter.common, 0, text);
    }
}

/* Decodes the bytes that our etcd sends. Stops the rules if they cannot be read as messages. */
static void take_sent(void *state, struct raft_span bytes)
{
    struct wire_link *link = state;
    wire.is_awaited =
        wire.is_awaited || memmem(bytes.data, bytes.bytes, "GET /raft/", 10) != nullptr;
    raft_etcd_flow_write(&link->flow, bytes);

    if (link->flow.problem != nullptr && !wire.is_plain) {
        note_undecoded();
    }

    if (link->flow.problem != nullptr) {
        wire.is_plain = true;
        stop_rules(link->flow.problem);
    }

    if (link->flow.is_broken) {
        raft_relay_reset(link->connection);
    }
}

static void tell_upload(struct wire_link *link, bool is_uploading, const char *text)
{
    link->is_uploading = is_uploading;
    if (!wire.is_running) {
        return;
    }

    server_tell_change((struct raft_shm_event){.node = 0}, text);
    if (probes.has_wire_facts) {
        raft_etcd_note_snapshot(adapter.common.facts, is_uploading);
    }
}

static void begin_upload(struct wire_link *link)
{
    char text[RAFT_SHM_TEXT];
    raft_text_format(text, sizeof text, "is receiving a snapshot from n%u", link->peer);
    link->uploaded = 0;
    tell_upload(link, true, text);
}

static void end_upload(struct wire_link *link, bool is_whole)
{
    char text[RAFT_SHM_TEXT];
    raft_text_format(text, sizeof text, "has received %s snapshot from n%u: %llu bytes",
                     is_whole ? "a" : "only part of a", link->peer,
                     (unsigned long long)link->uploaded);
    tell_upload(link, false, text);
}

/* Follows the bytes that arrive for our etcd, to know when a snapshot upload begins and ends. */
static void take_received(void *state, struct raft_span bytes)
{
    static const uint64_t last_chunk = 0x0d0a300d0a0d0a; /* CRLF, 0, CRLF, CRLF */
    struct wire_link *link = state;
    if (!link->is_uploading &&
        memmem(bytes.data, bytes.bytes, "POST /raft/snapshot ", 20) != nullptr) {
        begin_upload(link);
    }
    link->uploaded += bytes.bytes;

    for (size_t i = bytes.bytes - MIN(bytes.bytes, 7); i < bytes.bytes; i++) {
        link->tail = (link->tail << 8 | ((const uint8_t *)bytes.data)[i]) & UINT64_MAX >> 8;
    }
    if (link->is_uploading && link->tail == last_chunk) {
        end_upload(link, true);
    }

    raft_etcd_flow_read(&link->flow, bytes);
}

static void close_link(void *state)
{
    struct wire_link *link = state;
    if (link->is_uploading) {
        end_upload(link, false);
    }

    raft_etcd_flow_finish(&link->flow);
    free(link);
    if (wire.closed_ms == 0) {
        wire.closed_ms = raft_clock_ms();
    }
}

const struct raft_relay_decoder *wire_open(void)
{
    static const struct raft_relay_decoder decoder = {.open = open_link,
                                                      .sent = take_sent,
                                                      .received = take_received,
                                                      .close = close_link,
                                                      .reported = take_report};
    wire.id = (uint64_t)adapter.common.request_id; /* The ids differ from earlier ones. */
    probes.has_wire_facts = probes.recipe.is_etcd && server.parts->spec.founders_count > 1;
    return probes.recipe.is_etcd ? &decoder : nullptr;
}

bool wire_is_awaited(void)
{
    return wire.is_awaited;
}

bool wire_is_used(void)
{
    return probes.recipe.is_etcd && server.relay != nullptr;
}

/* -- facts ------------------------------------------------------------------------------------- */

void wire_create(const struct raft_node_options *options, const struct raft_node_ports *ports)
{
    static const struct raft_adapter_host host = {.broken = tell_broken};
    probes.has_wire_facts &= wire_is_used();
    if (wire_is_used()) {
        read_unknown_mask(); /* of the former process */
        adapter.common.host = &host;
        (void)raft_adapter_open(&adapter.common, options, ports);
        adapter_follow_past();
    }
}

void wire_start(void)
{
    struct raft_shm_node record;
    wire.is_running = wire_is_used();

    if (raft_shm_node_read(adapter.shm, adapter.slot, &record) && record.edited != 0) {
        stop_rules("the folder of a node was changed");
    }

    if (server.has_once) {
        stop_rules("a node was started with arguments that may rewrite its log");
    }

    if (check_rules_apply()) {
        const struct raft_program_promise promised = adapter_read_promise();
        raft_facts_restart(adapter.common.facts, &promised, adapter.common.now);
        adapter_publish_checked(&adapter.common);
    }
}

void wire_stop(void)
{
    if (wire.is_running) {
        raft_relay_read_reports(server.relay);
    }

    if (deferred.text[0] != 0 && !wire.knows_voters) {
        stop_rules("a majority was in doubt, and its voters were never listed");
    }

    wire.is_running = false;
}

uint32_t wire_tail(const struct raft_node *node, raft_index first, raft_index last,
                   struct raft_entry *entries, uint32_t entries_max)
{
    return probes.has_wire_facts ? raft_adapter_tail(node, first, last, entries, entries_max) : 0;
}

/* Returns how long the probed state must differ from the facts before it overrules them. It is 0 if
 * the role is read from the log file of a frozen etcd: that has finished its step, and all of its
 * output is read. */
static uint64_t overrule_delay_ms(const struct raft_node_status *probed)
{
    struct raft_node_status shown;
    if (adapter_is_frozen() &&
        probes.recipe.probes[probes_find_role()].source == RAFT_RECIPE_FILE) {
        return 0;
    }

    raft_facts_status(adapter.common.facts, &shown);
    return probed->core.term > shown.core.term ? HIGHER_TERM_MS : LATE_MS;
}

/* A leader that has lost all connections appends entries that no message shows. So if nothing was
 * sent for a while after a connection ended, a leader's log counts as unknown. */
static void check_silence(uint64_t now)
{
    if (wire.closed_ms == 0 || adapter_is_frozen()) {
        return;
    }

    /* An idle leader sends nothing but heartbeats, even if it has connections. */
    uint64_t heartbeat_ms = adapter.common.options.core.heartbeat_interval / US_PER_MS;
    uint64_t silent_at = wire.closed_ms + MAX(LATE_MS, SILENT_HEARTBEATS * heartbeat_ms);
    if (now < silent_at) {
        raft_probe_wake(probes.asker, (uint32_t)(silent_at - now));
    } else {
        raft_etcd_note_silence(adapter.common.facts);
    }
}

void wire_forget_probed(void)
{
    wire.probed_ms = 0;
}

bool wire_recall_probed(struct raft_node_status *status)
{
    bool is_current = probes.has_wire_facts && wire.probed_ms != 0;
    if (is_current) {
        *status = wire.probed;
    }
    return is_current;
}

/* Most turns only carry a message, and need not interpret the texts of the probes again. */
static void refresh_probed(uint64_t now)
{
    if (wire.probed_ms != 0 && now < wire.probed_ms + PROBED_MS) {
        return;
    }

    wire.probed = server_unknown_status();
    probes_status(&wire.probed);
    wire.probed_ms = now;

    if (split_find_cause() != nullptr) {
        stop_rules("its nodes belong to different clusters");
    }
}

/* Corrects role and term from the probes: no message shows that a leader steps down, and a node
 * without connections sends none. */
void wire_poll(void)
{
    const struct raft_node_status *probed = &wire.probed;
    if (!probes.has_wire_facts) { /* It never becomes true again. */
        return;
    }

    uint64_t now = raft_clock_ms();
    refresh_probed(now);
    check_silence(now);

    if (now >= wire.looked_ms + LOOK_MS || adapter_is_frozen()) {
        wire.looked_ms = now;
        (void)check_rules_apply();
    }

    if (!wire.knows_voters) {
        confirm_voters();
    }

    bool is_read =
        probes.has_wire_facts && (probed->unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM)) == 0;
    struct raft_facts *facts = adapter.common.facts;
    /* raft_etcd_follow() returns whether both sources agree. With `true`, the probe overrules. */
    if (!is_read || raft_etcd_follow(facts, probed->core.role, probed->core.term, false)) {
        wire.differs_ms = 0;
        return;
    }

    if (wire.differs_ms == 0) {
        wire.differs_ms = now;
    }

    uint64_t sure_ms = wire.differs_ms + overrule_delay_ms(probed);
    if (now < sure_ms) {
        raft_probe_wake(probes.asker, (uint32_t)(sure_ms - now));
    } else if (raft_etcd_follow(facts, probed->core.role, probed->core.term, true)) {
        wire.differs_ms = 0;
    }
}

void wire_status(struct raft_node_status *status)
{
    raft_index probed = (status->unknown & RAFT_KNOWN_COMMIT) == 0 ? status->core.commit : 0;
    if (probes.has_wire_facts) {
        raft_facts_status(adapter.common.facts, status);
        /* After a restart or a snapshot, messages show the commit index only with a write. */
        bool is_probed = (status->unknown & RAFT_KNOWN_COMMIT) != 0 && probed != 0;
        status->unknown &= is_probed ? ~(uint32_t)RAFT_KNOWN_COMMIT : UINT32_MAX;
        wire.commit = MAX(wire.commit, is_probed ? probed : status->core.commit);
    }

    status->core.commit = MAX(status->core.commit, wire.commit);
}
