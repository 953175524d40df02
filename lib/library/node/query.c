/* SPDX-License-Identifier: MIT
 *
 * Answers reads without a log entry. Any node serves them:
 *   1. The read waits in a queue (reads.h), and the node asks its core for the index that the read
 *      must see. A follower's core asks the leader. One request serves all reads that wait.
 *   2. When the node has applied that index, the app answers.
 *
 * The oldest reads.known reads have their index. For the next reads.asked ones, a request is open.
 *
 * If the core refuses because it lacks a leader, the reads are refused too. With options.forwards
 * they wait for a leader instead, and two timers (0 = off) limit the waits: forwards.reads_end that
 * in step 1, and forwards.stall_check that in step 2.
 */
#include <stdlib.h>
#include <string.h>

#include "app/cut.h"
#include "base/assert.h"
#include "node/internal.h"

/* A probe is a read without a command, for health checks. It is repeated after a refusal, so that a
 * lost datagram or a change of the leader need not fail it. */
enum { PROBE_REPEATS = 2 };

static void add_read(struct raft_native *node, const struct raft_waiting_read *read,
                     struct raft_span command);
static void request_index(struct raft_native *node);
static bool waits_for_leader(struct raft_native *node, enum raft_refusal refusal);
static void refuse_reads(struct raft_native *node, const struct raft_reply *reply, bool is_final);
static void answer_read(struct raft_native *node, const struct raft_waiting_read *read,
                        struct raft_span command);

void raft_node_read_request(struct raft_native *node, const struct raft_packet *packet,
                            const struct raft_address *from)
{
    const struct raft_request *request = &packet->request;
    struct raft_waiting_read read = {
        .caller = {.name = {.seq = request->seq}, .address = *from, .packet_id = packet->id}};
    memcpy(read.caller.name.client, request->client, sizeof request->client);

    if (request->read == RAFT_READ_LOCAL && !raft_node_has_state(node)) {
        raft_node_reply(node, &read.caller, &(struct raft_reply){.status = RAFT_REPLY_BUSY});
    } else if (request->read == RAFT_READ_LOCAL) {
        read.is_local = true;
        answer_read(node, &read, request->command);
    } else {
        add_read(node, &read, request->command);
    }
}

void raft_native_query(struct raft_node *base, struct raft_span command, raft_node_done done,
                       void *context)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_waiting_read read = {.caller = {.done = done, .context = context}};
    ASSERT(!node->is_in_step && done != nullptr);
    add_read(node, &read, command);
}

void raft_native_probe(struct raft_node *base, raft_node_done done, void *context)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_waiting_read read = {
        .caller = {.done = done, .context = context}, .is_probe = true, .repeats = PROBE_REPEATS};
    ASSERT(!node->is_in_step && done != nullptr);
    add_read(node, &read, (struct raft_span){nullptr, 0});
}

/* Whether the leader has lost committed entries: the index of a read must cover all that was
 * committed before the read began (Raft thesis 6.4). Appends do not show such a loss if the leader
 * was elected again in a term that it had forgotten. */
static bool is_contradicted(const struct raft_native *node, raft_index index)
{
    /* reads.commit is the commit index that this node had when the request began. */
    bool checks_losses = raft_node_uses_folders(node) && !node->verdicts.are_ignored;
    return checks_losses && index < node->reads.commit;
}

/* Handles the core's answer to the open read request. The four cases are: the index is too low to
 * be right, the reads get their index, they wait for a leader, or they are refused. */
void raft_node_read_got_index(struct raft_native *node, const struct raft_effect *effect)
{
    raft_id leader = effect->read.leader;
    ASSERT(node->reads.asked > 0 && effect->read.id == node->reads.id);

    if (effect->read.refusal == RAFT_REFUSAL_NONE && is_contradicted(node, effect->read.index)) {
        node->forwards.reads_end = 0;
        refuse_reads(node, &(struct raft_reply){.status = RAFT_REPLY_NO_LEADER}, true);
        raft_node_folders_contradicted(node, leader, effect->read.index + 1);
    } else if (effect->read.refusal == RAFT_REFUSAL_NONE) {
        raft_reads_know(&node->reads, effect->read.index);
        node->forwards.reads_end = 0;
    } else if (waits_for_leader(node, effect->read.refusal)) {
        node->reads.asked = 0; /* The reads stay in the queue, without an open request. */
        if (leader == 0 || effect->read.refusal != RAFT_REFUSAL_NO_LEADER) {
            return; /* raft_node_read_again() repeats the request. */
        }
        /* The same node still leads, so the request or its reply may be lost: asks again. */
    } else {
        node->forwards.reads_end = 0;
        struct raft_reply reply = {
            .status = raft_node_status_of_refusal(effect->read.refusal, leader),
            .leader = leader,
            .index = node->commit,
        };
        refuse_reads(node, &reply, false);
    }

    raft_node_read_serve(node);
    request_index(node);
}

/* Whether refused reads wait for the next leader. Starts their time limit, which is the same as for
 * forwarded commands. */
static bool waits_for_leader(struct raft_native *node, enum raft_refusal refusal)
{
    raft_time *end = &node->forwards.reads_end;
    if (!node->options.forwards ||
        (refusal != RAFT_REFUSAL_NO_LEADER && refusal != RAFT_REFUSAL_NOT_LEADER)) {
        return false;
    }

    if (*end == 0) {
        *end = node->now + raft_node_forward_timeout(node);
    }
    return node->now < *end;
}

void raft_node_read_again(struct raft_native *node)
{
    if (node->forwards.reads_end != 0) {
        request_index(node);
    }
}

/* Runs at forwards.stall_check. Refuses reads whose index this node cannot reach, because it has no
 * leader or a full disk. Otherwise the node may only be slow, so the reads go on waiting. */
void raft_node_read_check_stall(struct raft_native *node)
{
    struct raft_waiting_reads *reads = &node->reads;
    struct raft_waiting_read read;
    struct raft_status status;
    raft_status(node->core, &status);
    bool is_full = status.disk_full || node->fetch.is_full;

    const struct raft_reply reply = {.status =
                                         is_full ? RAFT_REPLY_DISK_FULL : RAFT_REPLY_NO_LEADER,
                                     .leader = status.leader,
                                     .index = node->commit};

    raft_index reachable = is_full ? raft_node_last_to_apply(node) : node->commit;

    /* The reads are in the order of their arrival. Only those at the front whose index is out of
     * reach are refused. */
    while ((is_full || status.leader == 0) && reads->known > 0 &&
           reads->list[reads->head].index > reachable &&
           raft_reads_take(reads, UINT64_MAX, &read)) {
        raft_node_reply(node, &read.caller, &reply);
        free(read.command);
    }

    node->forwards.stall_check = reads->known > 0 ? node->now + raft_node_forward_timeout(node) : 0;
}

/* The app answers from its present state, which may be newer than the read's index. */
void raft_node_read_serve(struct raft_native *node)
{
    struct raft_waiting_read read;
    while (raft_reads_take(&node->reads, node->applied, &read)) {
        answer_read(node, &read, (struct raft_span){read.command, read.command_bytes});
        free(read.command);
        node->forwards.stall_check = 0;

        if (node->reads.known > 0 && raft_node_must_yield(node)) {
            node->apply_yielded = true; /* The next slice serves the others. */
            break;
        }
    }

    if (node->options.forwards && node->reads.known > 0 && node->forwards.stall_check == 0) {
        node->forwards.stall_check = node->now + raft_node_forward_timeout(node);
    }
}

/* Refuses all reads, also those that have their index. */
void raft_node_read_stop(struct raft_native *node)
{
    struct raft_reply reply = {.status = RAFT_REPLY_NO_LEADER};
    node->reads.asked = node->reads.count; /* so that refuse_reads() covers them all */
    node->reads.known = 0;
    refuse_reads(node, &reply, true);
}

static void add_read(struct raft_native *node, const struct raft_waiting_read *read,
                     struct raft_span command)
{
    struct raft_reply busy = {.status = RAFT_REPLY_BUSY};
    struct raft_reply too_large = {.status = RAFT_REPLY_TOO_LARGE};

    if (command.bytes > RAFT_COMMAND_BYTES_MAX) {
        raft_node_reply(node, &read->caller, &too_large);
        return;
    }

    if (!raft_reads_add(&node->reads, read, command)) {
        raft_node_reply(node, &read->caller, &busy);
        return;
    }

    request_index(node);
}

static void request_index(struct raft_native *node)
{
    struct raft_event event = {.type = RAFT_EVENT_READ};
    if (raft_reads_ask(&node->reads, &event.read.id)) {
        node->reads.commit = node->commit;
        raft_node_step(node, &event);
    }
}

/* Refuses the reads of the open request. Unless is_final, a read with repeats left waits again. */
static void refuse_reads(struct raft_native *node, const struct raft_reply *reply, bool is_final)
{
    struct raft_waiting_read read;
    while (raft_reads_refuse(&node->reads, &read)) {
        const struct raft_span command = {read.command, read.command_bytes};
        bool may_repeat = !is_final && read.repeats-- > 0;
        if (!may_repeat || !raft_reads_add(&node->reads, &read, command)) {
            raft_node_reply(node, &read.caller, reply);
        }
        free(read.command);
    }
}

/* Refuses the read with the leader's id, or with "no leader". */
static void redirect_read(struct raft_native *node, const struct raft_waiting_read *read)
{
    struct raft_status status;
    raft_status(node->core, &status);
    enum raft_refusal refusal = node->leading ? RAFT_REFUSAL_TRANSFERRING : RAFT_REFUSAL_NOT_LEADER;
    const struct raft_reply reply = {.status = raft_node_status_of_refusal(refusal, status.leader),
                                     .leader = status.leader,
                                     .index = node->commit};
    raft_node_reply(node, &read->caller, &reply);
}

static bool may_answer(const struct raft_native *node, const struct raft_waiting_read *read)
{
    /* The state is wrong, or may belong to another history. */
    if (node->verify.mismatch.index != 0 ||
        raft_node_recovered_wait(node).kind != RAFT_WAIT_NOTHING) {
        return false;
    }

    /* A local read asks for this node's own state, which is how a divergence is investigated. */
    return read->is_local || !raft_node_has_diverged(node);
}

static void answer_read(struct raft_native *node, const struct raft_waiting_read *read,
                        struct raft_span command)
{
    struct raft_app *app = node->ports.app;
    struct raft_reply reply = {
        .status = RAFT_REPLY_OK,
        .leader = node->leading ? node->options.core.id : 0,
        .index = node->applied,
        .term = node->applied_term,
    };

    if (!may_answer(node, read)) {
        redirect_read(node, read);
        return;
    }

    size_t length = read->is_probe ? 0 : app->ops->query(app, command, node->result);
    reply.result = (struct raft_span){node->result, raft_app_result_bytes(length)};
    ASSERT(reply.result.bytes <= sizeof node->result);

    if (raft_app_is_cut(length)) {
        reply.status = RAFT_REPLY_CUT;
    }
    raft_node_reply(node, &read->caller, &reply);
}
