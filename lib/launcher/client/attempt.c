/* SPDX-License-Identifier: MIT
 * Sends the requests of a call and waits for replies. It also sends hellos, requests without a
 * command (seq 0), whose replies keep the client's list of nodes up to date. */
#include "client/attempt.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"

enum {
    PAUSE_MAX_MS = 25,  /* limits the delay of a command after an election */
    WAIT_MAX_MS = 2000, /* for one reply */
    REFRESH_MS = 250,   /* between requests for the list of nodes */
    LOOK_MS = 3         /* between calls of find_leader */
};

/* Sends the request to call->target, unless it is still being sent or must not be repeated. Returns
 * false only if the node certainly did not receive it. */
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

/* A refusal shows that this copy of the command has not run, however late it comes. */
static void forget_refused(struct client_call *call, const struct raft_packet *packet)
{
    enum raft_reply_status status = packet->reply.status;

    /* These replies are no refusals: the command has run, or may have. */
    if (status == RAFT_REPLY_OK || status == RAFT_REPLY_CUT || status == RAFT_REPLY_UNKNOWN ||
        status == RAFT_REPLY_EXPIRED) {
        return;
    }

    for (uint32_t i = call->missed_count; i > 0; i--) {
        if (call->missed[i - 1] == packet->id) {
            call->missed[i - 1] = call->missed[--call->missed_count];
        }
    }
}

/* Stores a reply to this call. Returns whether it ends the wait: a result of any attempt does, a
 * refusal only of the last attempt. Also learns the list of nodes from the reply to a hello. */
static bool accept_reply(struct raft_client *client, uint32_t slot,
                         const struct raft_packet *packet, struct client_call *call)
{
    const struct raft_reply *reply = &packet->reply;

    /* A reply must name this client and a datagram that it has sent. */
    bool is_id_ours = packet->id != 0 && packet->id <= client->datagram_id;
    if (!is_id_ours || memcmp(reply->client, client->identity, sizeof client->identity) != 0) {
        return false;
    }

    if (reply->seq == 0) {
        client->awaits_addresses = false;
        raft_client_members_learn(&client->wire.members, slot, reply->result);
    }

    if (reply->seq != call->seq) {
        return false;
    }

    forget_refused(call, packet);
    bool is_final = reply->status == RAFT_REPLY_OK || reply->status == RAFT_REPLY_CUT ||
                    reply->status == RAFT_REPLY_EXPIRED;

    /* A restore makes the log shorter. The leader's answer to a hello or a write shows that. */
    bool may_lower = call->seq == 0 || (reply->index != 0 && reply->index <= call->known);
    if (reply->index > client->known || (may_lower && reply->status == RAFT_REPLY_OK)) {
        client->known = reply->index;
    }

    call->reply = *reply;
    call->from = slot;
    call->silent &= ~(UINT64_C(1) << slot);

    /* With is_once a command is never repeated, so the text of an error is the best answer. */
    bool has_error_text = reply->status == RAFT_REPLY_UNKNOWN && reply->result.bytes > 0;
    return is_final || (client->is_once && has_error_text) || packet->id == call->sent_id;
}

static void mark_hello_sent(struct raft_client *client)
{
    client->must_refresh = false;
    client->awaits_addresses = true;
    client->refreshed_ms = raft_clock_ms();
}

/* Requests the list of nodes. accept_reply() handles the reply when it comes. */
static void request_addresses(struct raft_client *client, const struct client_call *call)
{
    struct client_call hello = {.target = call->target};
    mark_hello_sent(client);
    (void)send_request(client, &hello); /* The next attempt repeats it. */
}

/* Reads all that one member has sent. ATTEMPT_SILENT: none of it ends the wait. */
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

    /* is_paired is a signal, not a state: this read has brought the node's answer to a handshake
     * (seal.h). The node has dropped all earlier datagrams, so they are sent again. */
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

/* Reads the members that poll() has found ready. */
static enum attempt read_members(struct raft_client *client, struct client_call *call,
                                 const struct pollfd *watched)
{
    for (uint32_t i = 0; i < client->wire.members.count; i++) {
        enum attempt attempt =
            watched[i].revents != 0 ? read_member(client, call, i) : ATTEMPT_SILENT;
        if (attempt != ATTEMPT_SILENT) {
            return attempt;
        }
    }
    return ATTEMPT_SILENT;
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

static bool has_left(const struct raft_client *client, uint32_t slot)
{
    struct raft_endpoint endpoint;
    return client->find_endpoint != nullptr &&
           !client->find_endpoint(client->context, client->wire.members.list[slot].id, &endpoint);
}

uint32_t raft_attempt_find_node(struct raft_client *client, raft_id id)
{
    struct raft_client_members *members = &client->wire.members;
    uint32_t slot = raft_client_members_find(members, id);
    if (slot < members->count || id == 0 || client->find_endpoint == nullptr) {
        return slot;
    }

    struct raft_endpoint endpoint;
    union raft_socket_address address;
    if (!client->find_endpoint(client->context, id, &endpoint) ||
        raft_endpoint_parse(&endpoint, &address) != RAFT_OK) {
        return members->count;
    }

    slot = 0;
    while (slot < members->count && !has_left(client, slot)) {
        slot++;
    }

    bool is_added = slot < RAFT_NODES_MAX && raft_client_members_put(members, slot, id, &address);
    return is_added ? slot : members->count;
}

/* Whether a new leader ends the present wait. It does not if no other node may get the command. */
static bool looks_for_leader(const struct raft_client *client, const struct client_call *call)
{
    bool is_pause = call->target == NO_SLOT;
    return client->find_leader != nullptr && !call->is_single && (is_pause || !client->is_once);
}

/* Sets call->elected if a node other than the target has become leader since the last look. */
static void look_for_leader(struct raft_client *client, struct client_call *call)
{
    const struct raft_client_leader leader = client->find_leader(client->context);
    uint32_t slot = raft_attempt_find_node(client, leader.id);
    bool is_new = leader.id != client->found.id || leader.term != client->found.term;

    if (is_new && slot < client->wire.members.count) {
        client->found = leader;
        if (slot != call->target) {
            call->elected = slot;
        }
    }
}

static struct raft_client_time read_time(const struct raft_client *client)
{
    return client->read_time != nullptr ? client->read_time(client->context)
                                        : (struct raft_client_time){.is_frozen = false};
}

/* Postpones the end of a wait while the cluster is frozen, because its nodes cannot answer then.
 * due_ms is the end of the wait on the cluster's clock, and end_ms on the real one. */
static uint64_t postpone_end(const struct raft_client *client, uint64_t due_ms, uint64_t end_ms)
{
    const struct raft_client_time time = read_time(client);
    if (!time.is_frozen || time.now_ms >= due_ms) {
        return end_ms;
    }

    uint64_t postponed_ms = raft_clock_ms() + MAX(due_ms - time.now_ms, PAUSE_MAX_MS);
    return MIN(postponed_ms, client->deadline_ms);
}

/* Waits up to call->wait_ms for a reply of any member, and doubles that time if none comes. New
 * members may be added meanwhile. An election ends the wait early. */
static enum attempt await_reply(struct raft_client *client, struct client_call *call)
{
    struct pollfd watched[RAFT_NODES_MAX];
    bool looks = looks_for_leader(client, call);
    /* A reply that takes its usual time causes no look. */
    int poll_ms = looks ? (int)MIN(LOOK_MS + client->took_ms, PAUSE_MAX_MS) : ABORT_MS;
    uint64_t end_ms = raft_clock_ms() + call->wait_ms;
    end_ms = MIN(end_ms, client->deadline_ms);
    uint64_t due_ms = read_time(client).now_ms + call->wait_ms;

    do { /* Even without time left: a reply or a closed port makes the outcome known. */
        int left_ms = raft_clock_left_ms(end_ms);
        if (!poll_members(client, watched, MIN(left_ms, poll_ms))) {
            if (looks) {
                look_for_leader(client, call);
                poll_ms = LOOK_MS;
            }
            if (call->elected != NO_SLOT) {
                return ATTEMPT_SILENT;
            }
        } else {
            enum attempt attempt = read_members(client, call, watched);
            if (attempt != ATTEMPT_SILENT) {
                return attempt;
            }
        }

        end_ms = postpone_end(client, due_ms, end_ms);
    } while (raft_clock_left_ms(end_ms) > 0 && raft_clock_left_ms(client->deadline_ms) > 0);

    call->wait_ms = call->wait_ms * 2 < WAIT_MAX_MS ? call->wait_ms * 2 : WAIT_MAX_MS;
    return ATTEMPT_SILENT;
}

/* Waits for a reply, and longer while a large command is still being sent to the target: another
 * node would need all of it again. */
static enum attempt await_target(struct raft_client *client, struct client_call *call)
{
    enum attempt attempt;
    /* A closed port proves that nothing has arrived only until a fragment is sent again. */
    if (raft_client_wire_is_sending(&client->wire, call->target)) {
        attempt = read_member(client, call, call->target);
        if (attempt != ATTEMPT_SILENT) {
            return attempt;
        }
    }

    do {
        attempt = await_reply(client, call);
    } while (attempt == ATTEMPT_SILENT && call->elected == NO_SLOT && call->command.bytes > 0 &&
             raft_clock_left_ms(client->deadline_ms) > 0 &&
             raft_client_wire_is_sending(&client->wire, call->target));
    return attempt;
}

/* Would the only copy of a write go to a node that is known to be down? */
static bool must_skip(const struct raft_client *client, const struct client_call *call)
{
    bool is_open_write = call->seq != 0 && call->read == RAFT_READ_NOT && !call->may_have_run;
    return client->is_once && is_open_write && !call->is_single && client->is_down != nullptr &&
           client->is_down(client->context, client->wire.members.list[call->target].id);
}

enum attempt raft_attempt_make(struct raft_client *client, struct client_call *call,
                               bool skips_wait)
{
    if (client->find_wrapper != nullptr) {
        return raft_attempt_service(client, call);
    }

    /* A new node may have its port now. */
    if (has_left(client, call->target)) {
        return ATTEMPT_CLOSED;
    }

    if (call->seq == 0) { /* The call itself is a hello, which requests the list of nodes. */
        mark_hello_sent(client);
    } else if (client->must_refresh || client->awaits_addresses ||
               raft_clock_ms() - client->refreshed_ms > REFRESH_MS) {
        request_addresses(client, call);
    }

    enum attempt attempt = ATTEMPT_CLOSED;
    if (!must_skip(client, call) && send_request(client, call)) {
        attempt = skips_wait ? ATTEMPT_SILENT : await_target(client, call);
    }

    if (attempt == ATTEMPT_CLOSED) { /* A restarted node must not get the end of a large command. */
        raft_bulk_drop_queues(client->wire.bulk);
    }
    return attempt;
}

bool raft_attempt_pause(struct raft_client *client, struct client_call *call)
{
    /* The pause is a wait for any reply. It borrows two fields of the call, and restores them. */
    uint32_t wait_ms = call->wait_ms;
    uint32_t target = call->target;
    call->wait_ms = call->pause_ms;
    call->target = NO_SLOT; /* A closed port does not end the pause. */

    bool is_answered = await_reply(client, call) == ATTEMPT_ANSWERED;
    call->wait_ms = wait_ms;
    call->target = target;

    call->tried = 0;
    call->pause_ms = MIN(call->pause_ms * 2, MIN(PAUSE_MAX_MS, client->heartbeat_ms));
    return is_answered;
}
