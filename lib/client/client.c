/* SPDX-License-Identifier: MIT */
/* Retries a command until its outcome is known: run_call() repeats try_once(), one attempt each. */
#include "client/client.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/random.h"
#include "client/wire.h"

enum {
    PAUSE_FIRST_MS = 10, /* after every node was tried once; doubles */
    PAUSE_MAX_MS = 25,   /* limits the delay of a command after an election */
    WAIT_FIRST_MS = 250, /* for a reply, before another node is tried; doubles */
    WAIT_MAX_MS = 2000,
    BYTES_PER_MS = 1024, /* the first wait is 1 ms longer for each KiB of the command */
    REFRESH_MS = 250,    /* between requests for the list of nodes */
    ABORT_MS = 100,      /* an abort is noticed within this time */
    IDLE_MS = 500,       /* After this time without a reply, a hello precedes the next command. */
    SMALL_BYTES = 4096,  /* a larger command always waits for its reply (seems_dead) */
    RETRY_LEFT_MS = 50   /* a refused command is sent again only with more time than this left */
};

enum { NO_SLOT = RAFT_NODES_MAX }; /* A slot is the position of a node in wire.members. */

struct raft_client {
    uint8_t identity[16];
    uint64_t seq;
    raft_index known;             /* newest committed index in a reply */
    uint64_t known_ms;            /* when a leader last sent one */
    uint64_t datagram_id;         /* of the last datagram sent */
    uint32_t leader;              /* slot of the last leader; 0 at first */
    bool must_refresh;            /* a node is gone or unknown: request the list of nodes */
    bool awaits_addresses;        /* the last request for the list has no reply yet */
    uint64_t refreshed_ms;        /* when the list was last requested */
    bool is_once;                 /* commands are never repeated (client.h) */
    _Atomic uint64_t deadline_ms; /* of the present call */
    struct raft_client_wire wire;
};

enum attempt {
    ATTEMPT_ANSWERED,
    ATTEMPT_CLOSED, /* the node certainly did not receive it */
    ATTEMPT_BROKEN, /* the connection ended: the node may have received it */
    ATTEMPT_SILENT  /* no reply in time */
};

struct client_call {
    struct raft_span command;
    enum raft_read_kind read;
    uint64_t seq;      /* 0 = a hello: it requests an index and the list of nodes */
    raft_index known;  /* the same in every attempt */
    uint32_t target;   /* slot of the node to ask */
    uint32_t sent_to;  /* the target of the last attempt */
    uint64_t sent_id;  /* the datagram of that attempt */
    uint32_t tried;    /* nodes tried since the last pause */
    uint32_t pause_ms; /* length of the next pause */
    uint32_t wait_ms;  /* for the next reply */
    int retry_left_ms; /* time that a further attempt needs */
    uint64_t silent;   /* a bit for each member that missed a wait and has not replied since */
    bool is_single;    /* try one node only */
    bool is_refused;   /* a node refused an attempt */
    bool may_have_run; /* a node may have accepted an attempt */
    uint32_t from;     /* slot of the node that replied */
    struct raft_reply reply;
};

static uint32_t find_member(const struct raft_client *client, raft_id id)
{
    return raft_client_members_find(&client->wire.members, id);
}

/* With is_once, a command that a node may already have is not sent again. */
static bool must_not_repeat(const struct raft_client *client, const struct client_call *call)
{
    bool is_write = call->seq != 0 && call->read == RAFT_READ_NOT;
    return client->is_once && call->may_have_run && is_write;
}

/* False: the node certainly did not receive the datagram. */
static bool send_request(struct raft_client *client, struct client_call *call)
{
    bool is_in_transfer =
        call->sent_to == call->target && raft_client_wire_is_sending(&client->wire, call->target);
    if (call->command.bytes > 0 && (is_in_transfer || must_not_repeat(client, call))) {
        return true; /* It is still being sent, or was sent once. */
    }
    struct raft_packet packet = {
        .kind = RAFT_PACKET_REQUEST,
        .to = client->wire.members.list[call->target].id,
        .id = ++client->datagram_id,
        .request = {.seq = call->seq,
                    .known = call->known,
                    .read = call->read,
                    .command = call->command},
    };
    memcpy(packet.request.client, client->identity, sizeof client->identity);
    call->sent_to = call->target;
    call->sent_id = packet.id;
    return raft_client_wire_send(&client->wire, call->target, &packet);
}

/* Stores a reply to this call. Returns whether it ends the wait: a result of any attempt does, a
 * refusal only of the last attempt. Also learns the list of nodes from the reply to a hello. */
static bool accept_reply(struct raft_client *client, uint32_t slot,
                         const struct raft_packet *packet, struct client_call *call)
{
    const struct raft_reply *reply = &packet->reply;
    if (packet->id == 0 || packet->id > client->datagram_id ||
        memcmp(reply->client, client->identity, sizeof client->identity) != 0) {
        return false;
    }
    if (reply->seq == 0) {
        client->awaits_addresses = false;
        raft_client_members_learn(&client->wire.members, slot, reply->result);
    }
    if (reply->seq != call->seq) {
        return false;
    }
    bool is_final = reply->status == RAFT_REPLY_OK || reply->status == RAFT_REPLY_EXPIRED;
    if (reply->index > client->known) {
        client->known = reply->index;
    }
    call->reply = *reply;
    call->from = slot;
    call->silent &= ~(UINT64_C(1) << slot);
    /* With is_once no further attempt follows, so the text of an error is the best answer. */
    bool has_error_text = reply->status == RAFT_REPLY_UNKNOWN && reply->result.bytes > 0;
    return is_final || (client->is_once && has_error_text) || packet->id == call->sent_id;
}

static void note_hello(struct raft_client *client)
{
    client->must_refresh = false;
    client->awaits_addresses = true;
    client->refreshed_ms = raft_clock_ms();
}

/* Requests the list of nodes. accept_reply() handles the reply when it comes. */
static void request_addresses(struct raft_client *client, const struct client_call *call)
{
    struct client_call hello = {.target = call->target};
    note_hello(client);
    (void)send_request(client, &hello); /* The next attempt repeats it. */
}

static enum attempt read_member(struct raft_client *client, struct client_call *call, uint32_t slot)
{
    struct raft_packet packet;
    enum raft_client_received received;
    do {
        received = raft_client_wire_read(&client->wire, slot, &packet);
        if (received == RAFT_CLIENT_DATAGRAM && accept_reply(client, slot, &packet, call)) {
            return ATTEMPT_ANSWERED;
        }
    } while (received == RAFT_CLIENT_DATAGRAM);
    /* A pairing (seal.h) has just begun. The node has dropped all earlier datagrams: resend. */
    if (client->wire.is_paired && slot == call->target) {
        if (client->awaits_addresses && call->seq != 0) {
            request_addresses(client, call);
        }
        call->sent_to = NO_SLOT;          /* The whole command goes out again. */
        (void)send_request(client, call); /* If it is lost, it is repeated later. */
    }
    client->wire.is_paired = false;
    if (slot != call->target || received == RAFT_CLIENT_NOTHING) {
        return ATTEMPT_SILENT;
    }
    return received == RAFT_CLIENT_CLOSED ? ATTEMPT_CLOSED : ATTEMPT_BROKEN;
}

/* Waits for a datagram of any member. False: none came. */
static bool poll_members(struct raft_client *client, struct pollfd *watched, int left_ms)
{
    left_ms = raft_client_wire_run(&client->wire, left_ms < ABORT_MS ? left_ms : ABORT_MS);
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        watched[i] = raft_client_members_watch(&client->wire.members, i);
    }
    return poll(watched, client->wire.members.count, left_ms) > 0;
}

/* Waits up to call->wait_ms for a reply of any member. New members may be added meanwhile. */
static enum attempt await_reply(struct raft_client *client, struct client_call *call)
{
    struct pollfd watched[RAFT_NODES_MAX];
    uint64_t end_ms = raft_clock_ms() + call->wait_ms;
    end_ms = end_ms < client->deadline_ms ? end_ms : client->deadline_ms;
    while (raft_clock_left_ms(end_ms) > 0 && raft_clock_left_ms(client->deadline_ms) > 0) {
        if (!poll_members(client, watched, raft_clock_left_ms(end_ms))) {
            continue; /* EINTR or a timeout: the loop checks the clock */
        }
        for (uint32_t i = 0; i < client->wire.members.count; i++) {
            enum attempt attempt =
                watched[i].revents != 0 ? read_member(client, call, i) : ATTEMPT_SILENT;
            if (attempt != ATTEMPT_SILENT) {
                return attempt;
            }
        }
    }
    call->wait_ms = call->wait_ms * 2 < WAIT_MAX_MS ? call->wait_ms * 2 : WAIT_MAX_MS;
    return ATTEMPT_SILENT;
}

/* Pauses before the next round. True: a reply came meanwhile. */
static bool pause_call(struct raft_client *client, struct client_call *call)
{
    uint32_t wait_ms = call->wait_ms;
    uint32_t target = call->target;
    call->wait_ms = call->pause_ms;
    call->target = NO_SLOT; /* A closed port does not end the pause. */
    bool is_answered = await_reply(client, call) == ATTEMPT_ANSWERED;
    call->wait_ms = wait_ms;
    call->target = target;
    call->tried = 0;
    call->pause_ms = call->pause_ms * 2 < PAUSE_MAX_MS ? call->pause_ms * 2 : PAUSE_MAX_MS;
    return is_answered;
}

/* Records a failed attempt, and chooses the leader that the reply names, or else the next node. */
static void choose_target(struct raft_client *client, struct client_call *call,
                          enum attempt attempt)
{
    bool was_answered = attempt == ATTEMPT_ANSWERED;
    enum raft_reply_status status = call->reply.status;
    uint32_t count = client->wire.members.count;
    uint32_t leader = was_answered ? find_member(client, call->reply.leader) : count;
    call->silent |= (uint64_t)(attempt == ATTEMPT_SILENT) << call->target;
    client->must_refresh = !was_answered || (call->reply.leader != 0 && leader == count);
    if (was_answered && (status == RAFT_REPLY_BUSY || status == RAFT_REPLY_DISK_FULL)) {
        leader = call->from; /* It is the leader, but cannot accept more now. */
        call->tried = count; /* A pause precedes the next attempt. */
    }
    call->target = leader < count ? leader : (call->target + 1) % count;
}

static void explain(struct raft_client_answer *answer, enum raft_client_outcome outcome,
                    const char *why)
{
    answer->outcome = outcome;
    snprintf(answer->why, sizeof answer->why, "%s", why);
}

static void explain_failed_call(const struct client_call *call, struct raft_client_answer *answer)
{
    enum raft_reply_status status = answer->status;
    if (call->may_have_run) {
        explain(answer, RAFT_CLIENT_UNKNOWN, "no answer in time");
    } else if (!call->is_refused) {
        explain(answer, RAFT_CLIENT_NO_LEADER, "no node could be reached");
    } else if (status == RAFT_REPLY_NO_LEADER ||
               (status == RAFT_REPLY_NOT_LEADER && !call->is_single)) {
        explain(answer, RAFT_CLIENT_NO_LEADER, /* A read may wait at a leader, unanswered. */
                call->read != RAFT_READ_NOT ? "no leader answered the read"
                                            : "no leader accepted the command");
    } else {
        snprintf(answer->why, sizeof answer->why, "node n%u refused the command: %s", answer->node,
                 raft_reply_status_name(status));
        answer->outcome = RAFT_CLIENT_REFUSED;
    }
}

/* No leader answered the hello, so the command was not sent. */
static void explain_failed_hello(struct client_call *call, struct raft_client_answer *answer)
{
    bool is_silent = call->may_have_run && !call->is_refused;
    call->may_have_run = false;
    explain_failed_call(call, answer);
    if (is_silent) {
        explain(answer, RAFT_CLIENT_NO_LEADER, "no node answered, and the command was not sent");
    }
}

/* Returns true if the reply ends the call. */
static bool handle_reply(struct raft_client *client, struct client_call *call,
                         struct raft_client_answer *answer)
{
    const struct raft_reply *reply = &call->reply;
    uint32_t leader = find_member(client, reply->leader);
    if (call->read != RAFT_READ_NOT && answer->status == RAFT_REPLY_UNKNOWN &&
        answer->said[0] != 0 && reply->status == RAFT_REPLY_NOT_LEADER) {
        return false; /* A follower's refusal must not hide what the leader has answered. */
    }
    answer->node = client->wire.members.list[call->from].id;
    answer->status = reply->status;
    if (reply->status == RAFT_REPLY_UNKNOWN ||
        (reply->status != RAFT_REPLY_OK && call->seq != 0 && reply->result.bytes > 0)) {
        snprintf(answer->said, sizeof answer->said, "%.*s", (int)reply->result.bytes,
                 reply->result.bytes > 0 ? (const char *)reply->result.data : "");
    }
    switch (reply->status) {
    case RAFT_REPLY_OK:
        client->leader = leader < client->wire.members.count ? leader : client->leader;
        client->known_ms = call->read == RAFT_READ_LOCAL ? client->known_ms : raft_clock_ms();
        answer->outcome = RAFT_CLIENT_OK;
        answer->index = reply->index;
        answer->term = reply->term;
        answer->result = reply->result;
        return true;
    case RAFT_REPLY_EXPIRED:
        explain(answer, RAFT_CLIENT_UNKNOWN, "the cluster has removed the session of this client");
        return true;
    case RAFT_REPLY_TOO_LARGE:
        explain(answer, RAFT_CLIENT_REFUSED, "the command is too large");
        return true;
    case RAFT_REPLY_UNKNOWN:
        call->may_have_run = true;
        return false;
    case RAFT_REPLY_NOT_LEADER:
    case RAFT_REPLY_NO_LEADER:
    case RAFT_REPLY_BUSY:
    case RAFT_REPLY_DISK_FULL:
    case RAFT_REPLY_TRANSFERRING:
        call->is_refused = true;
        call->may_have_run &= !client->is_once; /* The only attempt was refused. */
        return false;
    }
    return false;
}

/* Whether to skip the wait for a silent target while others answer, as for a dead leader. Its reply
 * still counts in the next pause. Large commands keep the wait: the leader may only be slow. */
static bool seems_dead(const struct client_call *call)
{
    return call->is_refused && (call->silent >> call->target & 1) != 0 &&
           call->command.bytes <= SMALL_BYTES;
}

/* Waits for a reply, and longer while a large command is still being sent to the target: another
 * node would need all of it again. */
static enum attempt await_target(struct raft_client *client, struct client_call *call)
{
    enum attempt attempt;
    do {
        attempt = await_reply(client, call);
    } while (attempt == ATTEMPT_SILENT && call->command.bytes > 0 &&
             raft_clock_left_ms(client->deadline_ms) > 0 &&
             raft_client_wire_is_sending(&client->wire, call->target));
    return attempt;
}

/* Makes one attempt: sends, waits, and prepares the next attempt. True: the call has ended. */
static bool try_once(struct raft_client *client, struct client_call *call,
                     struct raft_client_answer *answer)
{
    if (call->seq == 0) { /* The call itself is a hello, which requests the list of nodes. */
        note_hello(client);
    } else if (client->must_refresh || client->awaits_addresses ||
               raft_clock_ms() - client->refreshed_ms > REFRESH_MS) {
        request_addresses(client, call);
    }
    enum attempt attempt = ATTEMPT_CLOSED;
    bool skips_wait = seems_dead(call);
    if (send_request(client, call)) {
        attempt = skips_wait ? ATTEMPT_SILENT : await_target(client, call);
    }
    if (attempt == ATTEMPT_ANSWERED && handle_reply(client, call, answer)) {
        return true;
    }
    if (attempt == ATTEMPT_CLOSED) { /* A restarted node must not get the end of a large command. */
        raft_bulk_drop_queues(client->wire.bulk);
    }
    bool reply_is_missing = attempt == ATTEMPT_SILENT || attempt == ATTEMPT_BROKEN;
    call->may_have_run = call->may_have_run || reply_is_missing;
    if (call->is_single || must_not_repeat(client, call)) { /* No other node may be tried. */
        bool got_reply = attempt == ATTEMPT_BROKEN && pause_call(client, call);
        return got_reply ? handle_reply(client, call, answer) : !reply_is_missing;
    }
    /* A pause follows when all nodes were tried, or when this attempt did not wait. */
    call->tried = skips_wait ? client->wire.members.count : call->tried + 1;
    choose_target(client, call, attempt);
    bool must_pause = call->tried >= client->wire.members.count;
    return must_pause && pause_call(client, call) && handle_reply(client, call, answer);
}

static void run_call(struct raft_client *client, struct client_call *call,
                     struct raft_client_answer *answer)
{
    *answer = (struct raft_client_answer){.outcome = RAFT_CLIENT_NO_LEADER,
                                          .status = RAFT_REPLY_NO_LEADER};
    while (!try_once(client, call, answer) &&
           raft_clock_left_ms(client->deadline_ms) > call->retry_left_ms) {
    }
    raft_bulk_drop_queues(client->wire.bulk);
    if (answer->outcome == RAFT_CLIENT_NO_LEADER) { /* No reply has set an outcome. */
        explain_failed_call(call, answer);
    }
}

/* Prepares a call. False: the command or the node is invalid, and the answer is complete. */
static bool begin_call(struct raft_client *client, struct client_call *call,
                       const struct raft_client_target *target, struct raft_client_answer *answer)
{
    uint32_t timeout_ms = target->timeout_ms;
    uint32_t slot = find_member(client, target->only != 0 ? target->only : target->hint);
    *answer = (struct raft_client_answer){.status = RAFT_REPLY_NO_LEADER};
    client->deadline_ms = raft_clock_ms() + timeout_ms;
    call->sent_to = NO_SLOT;
    call->pause_ms = PAUSE_FIRST_MS;
    call->wait_ms = WAIT_FIRST_MS + (uint32_t)(call->command.bytes / BYTES_PER_MS);
    call->retry_left_ms = timeout_ms / 4 < RETRY_LEFT_MS ? (int)(timeout_ms / 4) : RETRY_LEFT_MS;
    call->is_single = target->only != 0;
    call->target = slot < client->wire.members.count ? slot : client->leader;
    if (call->command.bytes > RAFT_COMMAND_BYTES_MAX) {
        answer->status = RAFT_REPLY_TOO_LARGE;
        explain(answer, RAFT_CLIENT_REFUSED, "the command is too large");
        return false;
    }
    if (target->only != 0 && slot == client->wire.members.count) {
        explain(answer, RAFT_CLIENT_NO_LEADER, "this node is not a member of the cluster");
        return false;
    }
    return true;
}

void raft_client_call(struct raft_client *client, struct raft_span command, raft_id hint,
                      raft_id only, uint32_t timeout_ms, struct raft_client_answer *answer)
{
    struct raft_client_target target = {.hint = hint, .only = only, .timeout_ms = timeout_ms};
    struct client_call call = {.command = command};
    if (!begin_call(client, &call, &target, answer)) {
        return;
    }
    /* The cluster may remove the session of an idle client, and refuse its next command. */
    if (client->known == 0 || raft_clock_ms() - client->known_ms > IDLE_MS) {
        struct client_call hello = call;
        hello.command = (struct raft_span){0};
        run_call(client, &hello, answer);
        if (answer->outcome != RAFT_CLIENT_OK) {
            explain_failed_hello(&hello, answer);
            return;
        }
        call.target = hello.from;
    }
    call.seq = client->seq++;
    call.known = client->known;
    run_call(client, &call, answer);
}

void raft_client_read(struct raft_client *client, struct raft_span command,
                      enum raft_read_kind kind, const struct raft_client_target *target,
                      struct raft_client_answer *answer)
{
    struct client_call call = {.command = command, .read = kind};
    if (!begin_call(client, &call, target, answer)) {
        return;
    }
    call.seq = client->seq++;
    run_call(client, &call, answer);
    if (answer->outcome == RAFT_CLIENT_UNKNOWN) {
        explain(answer, RAFT_CLIENT_NO_LEADER, "no answer in time");
    }
}

enum raft_error raft_client_open(const struct raft_client_options *options,
                                 struct raft_client **client, char *message, size_t message_bytes)
{
    struct raft_client *self = raft_calloc(1, sizeof *self);
    *client = self;
    self->wire.cluster = options->cluster;
    self->wire.incarnation = raft_random_system();
    raft_client_wire_open(&self->wire);
    self->seq = options->seq;
    self->known = options->known;
    self->is_once = options->is_once;
    self->wire.serializer = options->serializer;
    memcpy(self->identity, options->client, sizeof self->identity);
    self->known_ms = self->refreshed_ms = raft_clock_ms();
    self->wire.members.transport = options->transport;
    self->wire.seal =
        options->keys != NULL ? raft_sealed_create(options->cluster, options->keys) : NULL;
    if (options->keys != NULL && self->wire.seal == NULL) {
        snprintf(message, message_bytes, "client: out of memory");
        raft_client_close(client);
        return RAFT_MEMORY;
    }
    enum raft_error error = raft_client_members_open(
        &self->wire.members, options->endpoints, options->endpoints_count, message, message_bytes);
    if (error != RAFT_OK) {
        raft_client_close(client);
    }
    return error;
}

void raft_client_abort(struct raft_client *client)
{
    client->deadline_ms = 0;
}

void raft_client_close(struct raft_client **client)
{
    if (*client != NULL) {
        raft_client_wire_close(&(*client)->wire);
    }
    free(*client);
    *client = NULL;
}
