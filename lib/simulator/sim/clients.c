/* SPDX-License-Identifier: MIT
 *
 * Simulated clients that write and read without end. A client has a `number` and one operation at a
 * time, which `seq` identifies. Its timer starts an operation, or sends the open one again. Its
 * "target" is the node that has just answered or was named as leader, else a random node.
 *
 * Any client misbehaves now and then, at random (draw_misbehaviour). It sends a request to two
 * nodes, ignores an answer, pauses for long, or gives up an operation, whose outcome is then
 * unknown.
 *
 * A failed run is simplified by setting its random choices to 0 (choices.h). So each draw is made
 * such that 0 lets the client be idle or slow.
 */
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "sim/internal.h"

enum {
    LONG_PAUSE_FACTOR = 50,
    IDLE_ODDS = 1024, /* a client is idle for IDLE_US before one of so many operations */
    IDLE_US = 1000 * 1000,
    PAUSE_US = 20 * 1000,
    PAUSE_MIN_US = 1000,
    KEYS = 5,
    SMALL_VALUE_MAX = 64,
    LARGE_VALUE_MAX = 20000,
    MAGNITUDES = 8, /* a large value has at most LARGE_VALUE_MAX >> 0..7 bytes */
    NAME_BYTES = 24 /* of an operation: the id of its client, and its seq */
};
/* A command is drawn as a number below KINDS: 0 to 10 are small puts, 13 to 15 are gets. */
enum { LARGE_PUT = 11, DELETE = 12, KINDS = 16 };

struct raft_sim_client {
    uint32_t number; /* its index in sim->clients */
    uint64_t seq;    /* counts its operations */
    uint64_t timer;  /* counts its timers; only the newest one is valid */
    raft_id target;
    bool is_open;      /* an operation has no answer yet */
    bool keeps_target; /* the next request goes to target, not to a random node */
    bool read;         /* the operation goes by read index, without a log entry */
    raft_index heard;  /* the newest index in an answer */
    raft_index known;  /* the value of `heard` when the operation began */
    uint8_t *command;  /* of the operation, RAFT_KV_COMMAND_BYTES_MAX */
    size_t command_bytes;
};

static uint32_t stream_of(uint32_t number);
static void end_operation(struct raft_sim *sim, struct raft_sim_client *client,
                          enum raft_check_outcome outcome, const struct raft_reply *reply);
static bool draw_misbehaviour(struct raft_sim *sim, const struct raft_sim_client *client);
static void set_timer(struct raft_sim *sim, struct raft_sim_client *client, raft_time delay);
static void start_operation(struct raft_sim *sim, struct raft_sim_client *client);
static void maybe_change_target(struct raft_sim *sim, struct raft_sim_client *client);
static void send_command(struct raft_sim *sim, struct raft_sim_client *client);
static size_t make_command(struct raft_sim *sim, const struct raft_sim_client *client);
static void make_name(const struct raft_sim_client *client, uint8_t name[NAME_BYTES]);
static raft_id pick_node(struct raft_sim *sim, uint32_t number);

void raft_sim_start_workload(struct raft_sim *sim, const struct raft_sim_workload *workload)
{
    ASSERT(sim->clients == nullptr);
    sim->workload = *workload;
    sim->clients = raft_calloc(workload->clients + 1, sizeof *sim->clients);
    for (uint32_t i = 0; i < workload->clients; i++) {
        sim->clients[i] = (struct raft_sim_client){.number = i};
        sim->clients[i].command = raft_malloc(RAFT_KV_COMMAND_BYTES_MAX);
        set_timer(sim, &sim->clients[i], raft_sim_draw(sim, stream_of(i), 0, 50 * 1000));
    }

    raft_sim_inject_begin(sim);
}

void raft_sim_clients_finish(struct raft_sim *sim)
{
    for (uint32_t i = 0; i < sim->workload.clients; i++) {
        free(sim->clients[i].command);
    }
    free(sim->clients);
}

void raft_sim_clients_rest(struct raft_sim *sim, bool rest)
{
    sim->clients_rest = rest;
}

/* For stories and tests: sends one put of the key "x". No client of this file waits for the answer
 * or retries; `number` is only the address to which the answer goes. */
void raft_sim_request(struct raft_sim *sim, raft_id to, uint32_t number,
                      const struct raft_session_name *name, const char *value)
{
    static uint8_t bytes[RAFT_KV_COMMAND_BYTES_MAX];
    struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = {"x", 1}, .value = {value, strlen(value)}};
    struct raft_packet packet = {.kind = RAFT_PACKET_REQUEST, .to = to, .id = 1};
    struct raft_address address = {.bytes = sizeof number};

    memcpy(packet.request.client, name->client, sizeof packet.request.client);
    packet.request.seq = name->seq;
    packet.request.known = name->known;
    packet.request.command.data = bytes;
    packet.request.command.bytes = raft_kv_encode(&command, bytes, sizeof bytes);

    memcpy(address.data, &number, sizeof number);
    raft_sim_network_post(sim, &packet, &address, 0);
}

/* Starts the next operation, or sends the open one again. `turn` is the value that client->timer
 * had when this timer was set. */
void raft_sim_client_wake(struct raft_sim *sim, uint32_t number, uint64_t turn)
{
    /* Only the newest timer of a client counts. Older ones are still in the queue. */
    if (number >= sim->workload.clients || sim->clients[number].timer != turn) {
        return;
    }

    struct raft_sim_client *client = &sim->clients[number];
    if (!client->keeps_target) {
        client->target = pick_node(sim, number);
    }
    client->keeps_target = false;

    if (client->is_open && draw_misbehaviour(sim, client)) { /* It gives up. */
        sim->counts.unknown++;
        end_operation(sim, client, RAFT_CHECK_UNKNOWN, nullptr);
    }

    if (!client->is_open && sim->clients_rest) { /* Checks again later. */
        raft_sim_schedule(sim, sim->now + PAUSE_US, RAFT_SIM_EVENT_CLIENT, number, client->timer);
        return;
    }

    if (!client->is_open && raft_sim_below(sim, stream_of(number), IDLE_ODDS) == 0) {
        set_timer(sim, client, IDLE_US);
        return;
    }

    if (!client->is_open) {
        start_operation(sim, client);
        maybe_change_target(sim, client);
    }

    send_command(sim, client);
}

void raft_sim_client_reply(struct raft_sim *sim, uint32_t number, raft_id from,
                           const struct raft_reply *reply)
{
    raft_sim_trace(sim, RAFT_SIM_ANSWERS, from, "answers command %llu of c%u: %s, %llu",
                   (unsigned long long)reply->seq, number, raft_reply_status_name(reply->status),
                   (unsigned long long)reply->index);

    /* An answer to an earlier operation, or a second answer to this one, ends nothing. */
    if (number >= sim->workload.clients || sim->clients[number].seq != reply->seq ||
        !sim->clients[number].is_open) {
        return;
    }

    struct raft_sim_client *client = &sim->clients[number];
    if (draw_misbehaviour(sim, client)) {
        return; /* It has missed the answer, and sends the command again. */
    }

    if (reply->index > client->heard) {
        client->heard = reply->index;
    }

    if (reply->status == RAFT_REPLY_OK) {
        sim->counts.answered++;
        client->keeps_target = true;
        end_operation(sim, client, RAFT_CHECK_DONE, reply);
    } else if (reply->status == RAFT_REPLY_EXPIRED || reply->status == RAFT_REPLY_CUT) {
        sim->counts.unknown++;
        end_operation(sim, client, RAFT_CHECK_UNKNOWN, reply);
    } else {
        sim->counts.refused++;
        client->keeps_target = reply->leader != 0 && reply->leader != client->target;
        if (client->keeps_target) {
            client->target = reply->leader;
        }
    }

    raft_time pause = sim->workload.client_pause > 0 ? sim->workload.client_pause : PAUSE_US;
    if (!client->is_open && draw_misbehaviour(sim, client)) {
        pause *= LONG_PAUSE_FACTOR;
    }

    /* The draw is subtracted, so that choice 0 gives the longest pause. */
    raft_time most = pause > PAUSE_MIN_US ? pause - PAUSE_MIN_US : 0;
    set_timer(sim, client, pause - raft_sim_draw(sim, stream_of(number), 0, most));
}

static uint32_t stream_of(uint32_t number)
{
    return raft_sim_stream(RAFT_SIM_STREAM_CLIENT, number);
}

/* Reports to the checkers how an operation ended. */
static void end_operation(struct raft_sim *sim, struct raft_sim_client *client,
                          enum raft_check_outcome outcome, const struct raft_reply *reply)
{
    uint8_t name[NAME_BYTES];
    struct raft_check_call call = {
        .client = client->number, .seq = client->seq, .outcome = outcome};
    make_name(client, name);
    call.name = raft_audit_name(name, sizeof name);
    call.read = client->read;

    if (outcome == RAFT_CHECK_DONE) {
        call.index = reply->index;
        call.result = reply->result;
    }

    client->is_open = false;
    raft_audit_feed(sim->audit, &(struct raft_check_event){.kind = RAFT_ON_RETURN, .call = &call});
}

static bool draw_misbehaviour(struct raft_sim *sim, const struct raft_sim_client *client)
{
    return raft_sim_chance(sim, stream_of(client->number), sim->workload.unruly_permille);
}

static void set_timer(struct raft_sim *sim, struct raft_sim_client *client, raft_time delay)
{
    client->timer++;
    raft_sim_schedule(sim, sim->now + delay, RAFT_SIM_EVENT_CLIENT, client->number, client->timer);
}

static void start_operation(struct raft_sim *sim, struct raft_sim_client *client)
{
    uint8_t name[NAME_BYTES];
    client->seq++;
    client->is_open = true;
    client->known = client->heard;
    client->command_bytes = make_command(sim, client);

    /* Two of three gets go by read index, the others through the log. */
    client->read = client->command[0] == RAFT_KV_GET && client->seq % 3 != 0;

    make_name(client, name);
    struct raft_check_call call = {
        .name = raft_audit_name(name, sizeof name),
        .client = client->number,
        .seq = client->seq,
        .read = client->read,
        .command = {client->command, client->command_bytes},
    };
    raft_audit_feed(sim->audit, &(struct raft_check_event){.kind = RAFT_ON_CALL, .call = &call});
}

/* The node that answered last may no longer lead, and any node accepts a request. */
static void maybe_change_target(struct raft_sim *sim, struct raft_sim_client *client)
{
    if (raft_sim_chance(sim, stream_of(client->number), sim->workload.roaming_permille)) {
        client->target = pick_node(sim, client->number);
    }
}

/* Sends the open operation, and sets the timer for its retry. */
static void send_command(struct raft_sim *sim, struct raft_sim_client *client)
{
    uint8_t name[NAME_BYTES];
    make_name(client, name);
    struct raft_packet packet = {
        .kind = RAFT_PACKET_REQUEST,
        .to = client->target,
        .id = client->timer,
        .request = {.seq = client->seq,
                    .known = client->known,
                    .read = client->read ? RAFT_READ_INDEX : RAFT_READ_NOT,
                    .command = {client->command, client->command_bytes}},
    };

    memcpy(packet.request.client, name, sizeof packet.request.client);
    struct raft_address address = {.bytes = sizeof client->number};
    memcpy(address.data, &client->number, sizeof client->number);
    raft_sim_network_post(sim, &packet, &address, 0);

    if (draw_misbehaviour(sim, client)) {
        packet.to = pick_node(sim, client->number);
        raft_sim_network_post(sim, &packet, &address, 0);
    }

    raft_time timeout = sim->workload.client_timeout;
    set_timer(sim, client, timeout > 0 ? timeout : 2 * sim->options.election_timeout);
}

/* Every written value is unique, because it begins with the name of its operation. */
static size_t make_command(struct raft_sim *sim, const struct raft_sim_client *client)
{
    static uint8_t value[LARGE_VALUE_MAX];
    uint32_t stream = stream_of(client->number);
    uint8_t key = (uint8_t)('a' + raft_sim_below(sim, stream, KEYS));
    uint64_t kind = raft_sim_below(sim, stream, KINDS);
    struct raft_kv_command command = {.op = RAFT_KV_PUT, .key = {&key, 1}};
    size_t length = SMALL_VALUE_MAX;

    if (raft_sim_chance(sim, stream, sim->workload.reads_permille)) {
        kind = KINDS - 1; /* a get */
    }
    if (kind == LARGE_PUT) {
        length = LARGE_VALUE_MAX >> raft_sim_below(sim, stream, MAGNITUDES);
    }

    make_name(client, value);
    command.value.data = value;
    command.value.bytes = NAME_BYTES + (size_t)raft_sim_below(sim, stream, length - NAME_BYTES);

    if (kind >= DELETE) {
        command.op = kind == DELETE ? RAFT_KV_DEL : RAFT_KV_GET;
        command.value.bytes = 0;
    }

    return raft_kv_encode(&command, client->command, RAFT_KV_COMMAND_BYTES_MAX);
}

/* Writes the name of an operation, as the node stores it in front of the command: 16 bytes of
 * client id ("client", and its number in byte 8), then 8 bytes of seq. */
static void make_name(const struct raft_sim_client *client, uint8_t name[NAME_BYTES])
{
    static const uint8_t prefix[6] = {'c', 'l', 'i', 'e', 'n', 't'};
    memset(name, 0, NAME_BYTES);
    memcpy(name, prefix, sizeof prefix);
    name[8] = (uint8_t)client->number;
    (void)raft_bytes_put(name + 16, client->seq, 8);
}

static raft_id pick_node(struct raft_sim *sim, uint32_t number)
{
    return (raft_id)(1 + raft_sim_below(sim, stream_of(number), sim->started_max));
}
