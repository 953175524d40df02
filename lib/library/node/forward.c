/* SPDX-License-Identifier: MIT
 *
 * Forwards commands to the leader, and accepts them there. forward.h says why none runs twice.
 *
 * 1. Commands wait in a queue. The first ones form the "batch".
 * 2. The batch goes to the leader in one packet, with one "part" for each command. A timer repeats
 *    this. Each of these packets is a "copy" of the batch.
 * 3. The leader answers each command. "Expired" means that this copy did not run it, and no later
 *    one will (sessions.h). If no earlier copy can have run it, it goes into the next batch.
 *    Otherwise its outcome is unknown.
 * 4. When all commands are answered or expired, the next batch begins.
 *
 * Other timers here serve the reads that wait, and the pending commands of a former leader.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/internal.h"

enum {
    BATCH_MAX = 64,
    BATCH_MAX_LARGE = RAFT_SESSIONS_LARGE_MAX / 8, /* the limit after a batch with a large result */
    BATCH_BYTES = 32 * 1024,                       /* unless one command is larger */
    QUEUE_BYTES = 16 * 1024 * 1024,
    PART_HEAD_BYTES = 1 + 4, /* position and size of a command */
    POSITION_BYTE = 15,      /* this byte of the client id is the command's index in the batch */
    LEADER_TIMEOUTS = 10,    /* election timeouts after which a batch is given up */
    PAUSE_US = 20000,        /* after a refusal, or while the leader's version is unknown */
    WAIT_US = 200000,        /* for the answers to a batch; doubles with each copy */
    WAIT_US_MAX = 1600000,
    FEATURES_US = 1000000 /* a leader that reports no features in this time cannot take batches */
};

static void begin_batch(struct raft_native *node);
static bool update_leader(struct raft_native *node);
static void send_batch(struct raft_native *node);
static void answer_command(struct raft_native *node, struct raft_forward *forward,
                           enum raft_reply_status status, const struct raft_reply *reply);
static void handle_refusal(struct raft_native *node, const struct raft_packet *packet,
                           bool is_first);
static bool pop_part(struct raft_span *parts, uint8_t *position, struct raft_span *command);

bool raft_node_forward(struct raft_native *node, const struct raft_caller *caller,
                       struct raft_span command)
{
    struct raft_forwards *forwards = &node->forwards;
    if (forwards->count == node->options.clients_max ||
        command.bytes > QUEUE_BYTES - forwards->bytes) {
        return false;
    }

    struct raft_forward *forward = raft_malloc(sizeof *forward + command.bytes);
    *forward = (struct raft_forward){
        .done = caller->done, .context = caller->context, .bytes = command.bytes};
    (void)raft_bytes_put_span(forward->command, command);

    forwards->bytes += command.bytes;
    if (forwards->count++ == 0) {
        forwards->first = forward;
        forwards->due = node->now;
    } else {
        forwards->last->next = forward;
    }
    forwards->last = forward;
    return true;
}

raft_index raft_node_forward_keep_pending(struct raft_native *node)
{
    if (!node->options.forwards) {
        return 0;
    }

    node->forwards.pending_end = node->now + raft_node_forward_timeout(node);
    return UINT64_MAX; /* All of them wait. */
}

raft_time raft_node_forward_due(const struct raft_native *node)
{
    const struct raft_forwards *forwards = &node->forwards;
    raft_time due = forwards->count > 0 ? forwards->due : UINT64_MAX;

    /* Reads whose index is requested need no timer here: the core answers or refuses them. */
    if (forwards->reads_end != 0 && forwards->reads_end < due && node->reads.asked == 0) {
        due = forwards->reads_end;
    }

    if (forwards->stall_check != 0 && forwards->stall_check < due) {
        due = forwards->stall_check;
    }

    return forwards->pending_end != 0 && forwards->pending_end < due ? forwards->pending_end : due;
}

raft_time raft_node_forward_timeout(const struct raft_native *node)
{
    return LEADER_TIMEOUTS * node->options.core.election_timeout;
}

void raft_node_forward_soon(struct raft_native *node)
{
    node->forwards.due = node->now;
}

/* Runs the timers that have nothing to do with the batch. The time 0 means that one is off. */
static void run_other_timers(struct raft_native *node)
{
    struct raft_forwards *forwards = &node->forwards;
    if (forwards->reads_end != 0 && node->now >= forwards->reads_end) {
        raft_node_read_again(node);
    }

    if (forwards->stall_check != 0 && node->now >= forwards->stall_check) {
        raft_node_read_check_stall(node);
    }

    if (forwards->pending_end != 0 && node->now >= forwards->pending_end) {
        forwards->pending_end = 0;
        if (!node->leading) {
            raft_node_answer_unknown(node, 0);
        }
    }
}

/* Sends the batch if a leader is known that accepts batches. Otherwise waits, or gives up. */
void raft_node_forward_run(struct raft_native *node)
{
    struct raft_forwards *forwards = &node->forwards;
    run_other_timers(node);

    if (forwards->count == 0 || node->now < forwards->due) {
        return;
    }

    if (forwards->batch == 0) {
        begin_batch(node);
    }

    raft_time deadline = forwards->begun + raft_node_forward_timeout(node);
    if (node->now >= deadline) {
        raft_node_forward_stop(node, RAFT_REPLY_NO_LEADER);
    } else if (!update_leader(node)) {
        forwards->due = deadline;
    } else if (forwards->leader == node->options.core.id ||
               (raft_node_features(&node->base, forwards->leader) & RAFT_FEATURE_FORWARDS) != 0) {
        send_batch(node);
    } else if (node->now - forwards->since >= FEATURES_US) {
        raft_node_forward_stop(node, RAFT_REPLY_NOT_LEADER);
    } else {
        forwards->due = node->now + PAUSE_US;
    }
}

/* Ends all commands; those that may have run get "unknown". The callbacks may add new ones. */
void raft_node_forward_stop(struct raft_native *node, enum raft_reply_status status)
{
    struct raft_forwards *forwards = &node->forwards;
    struct raft_forward *next = forwards->first;

    /* The number of commands at the front that a leader may have got. */
    uint32_t sent = forwards->copies != RAFT_FORWARD_NONE ? forwards->batch : 0;

    forwards->first = nullptr;
    forwards->count = 0;
    forwards->bytes = 0;
    forwards->batch = 0;

    while (next != nullptr) {
        struct raft_forward *forward = next;
        next = forward->next;
        if (!forward->is_answered) {
            bool may_have_run = sent > 0 && !forward->is_expired;
            forward->done(forward->context, may_have_run ? RAFT_REPLY_UNKNOWN : status, 0,
                          (struct raft_span){0});
        }

        if (sent > 0) {
            sent--;
        }
        free(forward);
    }
}

/* Makes a batch of the first commands in the queue: at least one, and as many as fit. */
static void begin_batch(struct raft_native *node)
{
    struct raft_forwards *forwards = &node->forwards;
    size_t bytes = 0;
    uint32_t count_max = forwards->has_large ? BATCH_MAX_LARGE : BATCH_MAX;
    for (struct raft_forward *forward = forwards->first;
         forward != nullptr && forwards->batch < count_max &&
         (forwards->batch == 0 || bytes + forward->bytes <= BATCH_BYTES);
         forward = forward->next) {
        forwards->batch++;
        bytes += forward->bytes;
    }

    /* The client id: node id (4 bytes), incarnation (8), the command's index (POSITION_BYTE). */
    memcpy(forwards->client, &node->options.core.id, sizeof node->options.core.id);
    memcpy(forwards->client + 4, &node->options.incarnation, sizeof node->options.incarnation);

    forwards->missing = forwards->batch;
    forwards->expired = 0;
    forwards->has_large = false;
    forwards->seq++;

    /* The highest index that is known to be committed; the sessions need it (sessions.h). */
    forwards->known = node->commit > forwards->learned ? node->commit : forwards->learned;

    forwards->begun = node->now;
    forwards->wait = WAIT_US;
    forwards->copies = RAFT_FORWARD_NONE;
}

/* Ends the batch when each command is answered or expired. Expired ones stay for the next batch. */
static void close_batch_if_done(struct raft_native *node)
{
    struct raft_forwards *forwards = &node->forwards;
    struct raft_forward **link = &forwards->first;
    struct raft_forward *kept = nullptr; /* the last command that stays */

    if (forwards->missing > forwards->expired) {
        return;
    }

    for (; forwards->batch > 0; forwards->batch--) {
        struct raft_forward *forward = *link;
        ASSERT(forward != nullptr);
        if (forward->is_answered) {
            *link = forward->next;
            if (forward == forwards->last) {
                forwards->last = kept;
            }
            forwards->count--;
            forwards->bytes -= forward->bytes;
            free(forward);
        } else {
            forward->is_expired = false;
            kept = forward;
            link = &forward->next;
        }
    }

    raft_node_forward_soon(node);
}

/* Stores the present leader, and since when it is known. Returns false if there is none. */
static bool update_leader(struct raft_native *node)
{
    struct raft_forwards *forwards = &node->forwards;
    struct raft_status status;
    raft_status(node->core, &status);

    if (forwards->leader != status.leader || forwards->term != status.term) {
        forwards->leader = status.leader;
        forwards->term = status.term;
        forwards->since = node->now;
    }

    return status.leader != 0;
}

/* Sends a copy with the commands that are still open, and sets the timer for the next copy. If this
 * node has become the leader, it takes the copy itself. */
static void send_batch(struct raft_native *node)
{
    struct raft_forwards *forwards = &node->forwards;
    struct raft_forward *forward = forwards->first;

    size_t parts_bytes = 0;
    for (uint32_t i = 0; i < forwards->batch; i++, forward = forward->next) {
        bool is_open = !forward->is_answered && !forward->is_expired;
        if (is_open) {
            parts_bytes += PART_HEAD_BYTES + forward->bytes;
        }
    }
    ASSERT(parts_bytes > 0);

    uint8_t *parts = raft_malloc(parts_bytes);
    uint8_t *end = parts;
    forward = forwards->first;
    for (uint32_t i = 0; i < forwards->batch; i++, forward = forward->next) {
        if (!forward->is_answered && !forward->is_expired) {
            *end++ = (uint8_t)i;
            end = raft_bytes_put(end, forward->bytes, 4);
            end = raft_bytes_put_span(end, (struct raft_span){forward->command, forward->bytes});
        }
    }

    forwards->due = node->now + forwards->wait + parts_bytes; /* 1 us per byte, for slow links */
    forwards->wait = forwards->wait < WAIT_US_MAX ? 2 * forwards->wait : WAIT_US_MAX;
    forwards->copies = forwards->copies == RAFT_FORWARD_NONE ? RAFT_FORWARD_ONE : RAFT_FORWARD_SOME;

    struct raft_packet packet = {.kind = RAFT_PACKET_REQUEST,
                                 .from = node->options.core.id,
                                 .to = forwards->leader,
                                 .id = ++forwards->packet,
                                 .request = {.seq = forwards->seq,
                                             .known = forwards->known,
                                             .command = {parts, parts_bytes}}};
    forwards->only_packet = forwards->copies == RAFT_FORWARD_ONE ? packet.id : 0;
    memcpy(packet.request.client, forwards->client, sizeof forwards->client);

    if (packet.to == packet.from) {
        raft_node_take_forwarded(node, &packet);
    } else {
        raft_node_send(node, &packet, nullptr);
    }
    free(parts);
}

/* Handles the answer to one command of the batch. Ignores answers to an earlier batch. */
void raft_node_forward_reply(struct raft_native *node, const struct raft_packet *packet)
{
    struct raft_forwards *forwards = &node->forwards;
    const struct raft_reply *reply = &packet->reply;
    uint32_t position = reply->client[POSITION_BYTE];

    if (memcmp(reply->client, forwards->client, POSITION_BYTE) != 0 ||
        reply->seq != forwards->seq || position >= forwards->batch) {
        return;
    }

    forwards->learned = MAX(forwards->learned, reply->index);

    struct raft_forward *forward = forwards->first;
    bool is_first = true; /* no earlier command is unanswered */
    for (uint32_t i = 0; i < position; i++) {
        is_first = is_first && forward->is_answered;
        forward = forward->next;
    }

    if (forward->is_answered || forward->is_expired) {
        return;
    }

    if (reply->status == RAFT_REPLY_OK || reply->status == RAFT_REPLY_CUT ||
        reply->status == RAFT_REPLY_TOO_LARGE) {
        forwards->has_large = forwards->has_large || reply->status == RAFT_REPLY_CUT ||
                              reply->result.bytes > RAFT_SESSIONS_LARGE_BYTES;
        answer_command(node, forward, reply->status, reply);
    } else if (reply->status == RAFT_REPLY_EXPIRED && packet->id == forwards->only_packet) {
        forward->is_expired = true; /* Its only copy did not run, so the next batch takes it. */
        forwards->expired++;
        close_batch_if_done(node);
    } else if (reply->status == RAFT_REPLY_EXPIRED) {
        answer_command(node, forward, RAFT_REPLY_UNKNOWN, reply);
    } else {
        handle_refusal(node, packet, is_first);
    }
}

static void answer_command(struct raft_native *node, struct raft_forward *forward,
                           enum raft_reply_status status, const struct raft_reply *reply)
{
    struct raft_forwards *forwards = &node->forwards;
    raft_node_done done = forward->done;
    void *context = forward->context;

    forward->is_answered = true;
    forwards->missing--;
    forwards->copies = RAFT_FORWARD_SOME; /* The rest of the batch may have run too. */

    /* This may free the command, so its callback was saved above. */
    close_batch_if_done(node);
    done(context, status, reply->index, reply->result);
}

/* The leader refused this command and the later ones, or no longer leads: sends the batch again. If
 * it has refused the first command of the only copy, no command of the batch can have run. */
static void handle_refusal(struct raft_native *node, const struct raft_packet *packet,
                           bool is_first)
{
    struct raft_forwards *forwards = &node->forwards;
    enum raft_reply_status status = packet->reply.status;
    if (status == RAFT_REPLY_UNKNOWN) {
        forwards->copies = RAFT_FORWARD_SOME;
    } else if (is_first && packet->id == forwards->packet && forwards->copies == RAFT_FORWARD_ONE) {
        forwards->copies = RAFT_FORWARD_NONE;
    }

    if (status == RAFT_REPLY_DISK_FULL && forwards->copies == RAFT_FORWARD_NONE) {
        raft_node_forward_stop(node, status);
    } else {
        forwards->due = node->now + PAUSE_US;
    }
}

/* -- on the leader ------------------------------------------------------------------------------*/

/* Whether the packet is a duplicate or outdated; if not, records it as its sender's newest. A
 * duplicate may get the answer "expired", and the sender would wrongly conclude that the command
 * never ran. An outdated packet is not needed: the newer one has all unanswered commands. */
static bool is_duplicate(struct raft_native *node, const struct raft_packet *packet)
{
    if (packet->from == node->options.core.id) {
        return false;
    }

    struct raft_peer_info *peer_info = raft_node_peer_info(node, packet->from);
    if (peer_info->forwarder == packet->incarnation && packet->id <= peer_info->forwarded) {
        return true;
    }

    peer_info->forwarder = packet->incarnation;
    peer_info->forwarded = packet->id;
    return false;
}

/* Turns each part into a request of its own, `single`, as if a client had sent it. pop_part()
 * writes the part's position into the client id of that request. */
void raft_node_take_forwarded(struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_address no_address = {.bytes = 0};
    struct raft_packet single = *packet;
    struct raft_span parts = packet->request.command;
    uint8_t *position = &single.request.client[POSITION_BYTE];

    /* A batch has no reads, and its commands have sessions, so that none runs twice. */
    if (packet->request.read != RAFT_READ_NOT || packet->request.seq == 0) {
        return;
    }

    while (parts.bytes > 0) { /* The first pass only checks the form. */
        if (!pop_part(&parts, position, &single.request.command)) {
            return;
        }
    }

    if (is_duplicate(node, packet)) {
        return;
    }

    parts = packet->request.command;
    while (parts.bytes > 0 && pop_part(&parts, position, &single.request.command)) {
        if (!raft_node_request(node, &single, &no_address)) {
            break; /* Later commands must not run before a refused one. */
        }
    }
}

/* Removes the first part from `parts`. Returns false if it is malformed. */
static bool pop_part(struct raft_span *parts, uint8_t *position, struct raft_span *command)
{
    const uint8_t *at = parts->data;
    if (parts->bytes < PART_HEAD_BYTES || at[0] >= BATCH_MAX) {
        return false;
    }

    *position = at[0];
    *command = (struct raft_span){at + PART_HEAD_BYTES, raft_bytes_get(at + 1, 4)};
    if (command->bytes > parts->bytes - PART_HEAD_BYTES) {
        return false;
    }

    parts->data = at + PART_HEAD_BYTES + command->bytes;
    parts->bytes -= PART_HEAD_BYTES + command->bytes;
    return true;
}
