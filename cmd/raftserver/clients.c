/* SPDX-License-Identifier: MIT
 *
 * Passes the commands of raftctl's clients to the recipe (probe/caller.h), and sends the replies.
 * For a server that runs elsewhere, confirm_cluster() comes before and after the command.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "probes.h"
#include "raft/known.h"
#include "server.h"
#include "shm/writes.h"
#include "spec/recipe_order.h"

enum { REQUESTS_MAX = 1024, TEXT_BYTES = RAFT_PROBE_TEXT_BYTES };

struct kv_request {
    bool is_open;  /* It waits for the server. */
    bool is_stale; /* a read that a follower may answer */
    bool is_sent;  /* to the server */
    bool is_read;  /* a get */
    bool is_write; /* any other command of a client, as opposed to a step of a member */
    bool is_transfer;
    raft_id successor;   /* of a transfer; 0 = the server chooses it */
    raft_node_done done; /* of a client over HTTP; nullptr = one that sends packets */
    void *context;
    struct raft_packet reply; /* its seq is 0 if a copy of the request may run again */
    struct raft_address address;
    struct raft_span kept; /* a copy of the command or result, during confirm_cluster() */
};

/* A ring. Finished writes stay in it, so that a copy of their packet does not run again. */
static struct kv_request requests[REQUESTS_MAX];
static uint32_t next_request;

/* -- answers ----------------------------------------------------------------------------------- */

/* A state from the traffic may be old, so it must not keep a request from a server. */
static void read_sure_status(struct raft_node_status *status)
{
    raft_node_status(&adapter.common.base, status);
    if (probes.recipe.reads_traffic) {
        status->core.leader = 0;
        status->unknown = RAFT_KNOWN_ALL;
    }
}

bool clients_is_leader(const struct raft_probe_caller *)
{
    struct raft_node_status now;
    read_sure_status(&now);
    return now.core.role == RAFT_ROLE_LEADER && (now.unknown & RAFT_KNOWN_ROLE) == 0;
}

/* Answers the client. NO_LEADER becomes NOT_LEADER if this node knows another leader. */
static void finish(struct kv_request *request, enum raft_reply_status status,
                   struct raft_span result)
{
    struct raft_node_status now;
    struct raft_reply *reply = &request->reply.reply;
    read_sure_status(&now);
    bool follows = now.core.leader != 0 && now.core.leader != now.core.id;

    reply->status = status == RAFT_REPLY_NO_LEADER && follows ? RAFT_REPLY_NOT_LEADER : status;
    if (status == RAFT_REPLY_OK) {
        reply->leader = now.core.id;
    } else if (follows) {
        reply->leader = now.core.leader;
    } else {
        reply->leader = 0;
    }

    /* A client's hello (seq 0) needs some index. The index of a write is unknown. */
    reply->index = reply->seq == 0 ? 1 : 0;
    reply->result = result;

    if (status == RAFT_REPLY_OK && request->is_write && request->is_sent) {
        raft_shm_note_acked_write(adapter.shm, adapter.slot);
    }

    if (request->done != nullptr) {
        request->done(request->context, reply->status, 0, result);
    } else {
        raft_comms_send(adapter.common.comms, &request->reply, &request->address);
    }

    bool may_have_run = status == RAFT_REPLY_OK || status == RAFT_REPLY_UNKNOWN;
    /* A write that may have run keeps its seq, so that clients_receive() ignores its copies. */
    if (!may_have_run || request->is_read) {
        reply->seq = 0;
    }
}

/* Asks a server that runs elsewhere for its cluster, because another server may take over its
 * address at any time (identity.c). `done` gets the answer, and a copy of `kept` in request->kept.
 * Returns false, and does nothing, if no such check applies. */
static bool confirm_cluster(struct kv_request *request, struct raft_span kept,
                            void (*done)(void *context, struct raft_probe_answer *answer))
{
    uint32_t index = identity_find_probe();
    char why[TEXT_BYTES];
    if (index == RAFT_RECIPE_STEPS_MAX) {
        return false;
    }

    const struct raft_probe_request asked = {
        .until = probes.reading.sources[index].rules.until, .done = done, .context = request};
    request->is_open =
        raft_probe_call(&probes.caller, &probes.recipe.probes[index], nullptr, asked, why);
    probes.caller.open_count += request->is_open;

    if (request->is_open) {
        request->kept =
            (struct raft_span){memcpy(raft_malloc(kept.bytes), kept.data, kept.bytes), kept.bytes};
    } else {
        finish(request, request->is_sent ? RAFT_REPLY_UNKNOWN : RAFT_REPLY_NO_LEADER,
               (struct raft_span){why, strlen(why)});
    }

    return true;
}

/* Passes the kept result on if the server is still the right one. */
static void on_cluster_after(void *context, struct raft_probe_answer *answer)
{
    struct kv_request *request = context;
    const struct raft_span result = request->kept;
    const char *doubt = identity_find_doubt(answer);
    char why[TEXT_BYTES];

    request->is_open = false;
    probes.caller.open_count--;

    if (doubt == nullptr) {
        finish(request, RAFT_REPLY_OK, result);
    } else {
        (void)snprintf(why, sizeof why, "ignoring the response: after the request, n%u %s",
                       adapter.common.id, doubt);
        finish(request, request->is_read ? RAFT_REPLY_NO_LEADER : RAFT_REPLY_UNKNOWN,
               (struct raft_span){why, strlen(why)});
    }

    free((void *)result.data);
}

/* The server's traffic may not show that the next change of the leader is planned. */
static void tell_handover(const struct kv_request *request, enum raft_shm_handover_state state)
{
    static const char *const texts[] = {
        [RAFT_SHM_HANDOVER_ASKED] = "it is asked to hand over its leadership",
        [RAFT_SHM_HANDOVER_SENT] = "the transfer step has ended",
        [RAFT_SHM_HANDOVER_REFUSED] = "the transfer step was refused"};
    if (request->is_transfer) {
        server_tell_change(
            (struct raft_shm_event){.handover = {.state = state, .to = request->successor},
                                    .data.change = RAFT_SHM_CHANGE_HANDOVER},
            texts[state]);
    }
}

/* A result that comes from the server must first pass confirm_cluster(). */
static void take_outcome(void *context, enum raft_reply_status status, raft_index,
                         struct raft_span result)
{
    struct kv_request *request = context;
    request->is_open = false;

    bool has_succeeded =
        status == RAFT_REPLY_OK && result.bytes > 0 && *(const uint8_t *)result.data == RAFT_KV_OK;
    tell_handover(request, has_succeeded || status == RAFT_REPLY_UNKNOWN
                               ? RAFT_SHM_HANDOVER_SENT
                               : RAFT_SHM_HANDOVER_REFUSED);

    if (status != RAFT_REPLY_OK || !request->is_sent ||
        !confirm_cluster(request, result, on_cluster_after)) {
        finish(request, status, result);
    }
}

/* -- requests ---------------------------------------------------------------------------------- */

/* False: the server may be of another cluster (sets `why`), or has the wrong role (may set it).
 * `answer` is that of the probe of confirm_cluster(), or nullptr before that probe. */
static bool may_ask(const struct kv_request *request, struct raft_probe_answer *answer,
                    char why[TEXT_BYTES])
{
    const char *split =
        split_awaits_comparison() ? "it has not shown its cluster yet" : split_find_cause();
    if (split != nullptr) {
        (void)snprintf(why, TEXT_BYTES, "the request was not sent to n%u: %s", adapter.common.id,
                       split);
        return false;
    }

    raft_id other = members_find_other_founding();
    const char *doubt = identity_find_doubt(answer);
    if (doubt == nullptr) {
        doubt = identity_find_wrong_role(request->is_stale);
    }

    if (other != 0) {
        (void)snprintf(why, TEXT_BYTES,
                       "the request was not sent: n%u and n%u have data from separately created "
                       "clusters. See MANUAL RECOVERY in raftctl help hosts",
                       adapter.common.id, other);
    } else if (doubt != nullptr && doubt[0] != 0) {
        (void)snprintf(why, TEXT_BYTES, "n%u %s, so the request was not sent", adapter.common.id,
                       doubt);
    }

    return other == 0 && doubt == nullptr;
}

static void send_command(struct kv_request *request, struct raft_span command)
{
    struct raft_recipe_order order;
    if (raft_recipe_order_decode(command, &order) && order.step == RAFT_RECIPE_ORDER_TRANSFER) {
        request->is_transfer = true;
        request->successor = raft_recipe_names_successor(&probes.recipe) ? order.to : 0;
        tell_handover(request, RAFT_SHM_HANDOVER_ASKED);
    }

    request->is_sent = raft_probe_submit(&probes.caller, command, take_outcome, request);
    request->is_open = request->is_sent;
}

static void on_cluster_before(void *context, struct raft_probe_answer *answer)
{
    struct kv_request *request = context;
    const struct raft_span command = request->kept;
    char why[TEXT_BYTES] = "";

    request->is_open = false;
    probes.caller.open_count--;

    if (may_ask(request, answer, why)) {
        send_command(request, command);
    } else {
        finish(request, RAFT_REPLY_NO_LEADER, (struct raft_span){why, strlen(why)});
    }

    free((void *)command.data);
}

/* Copies `wanted` into the ring and sends the command to the server, or refuses it. */
static void begin_request(struct kv_request *wanted, struct raft_span command)
{
    struct raft_kv_command kv;
    char why[TEXT_BYTES] = "";

    bool is_order = !raft_kv_decode(command, &kv);
    if (is_order) { /* It may name a node that was added a moment ago. */
        nodes_refresh();
    }

    wanted->is_read = !is_order && kv.op == RAFT_KV_GET;
    wanted->is_write = !is_order && !wanted->is_read;
    if (!raft_probe_admit(&probes.caller, command, take_outcome, wanted)) {
        return;
    }

    if (!may_ask(wanted, nullptr, why)) {
        finish(wanted, RAFT_REPLY_NO_LEADER, (struct raft_span){why, strlen(why)});
        return;
    }

    /* An open request must keep its place. Fewer are admitted than the ring has places. */
    while (requests[next_request % REQUESTS_MAX].is_open) {
        next_request++;
    }
    struct kv_request *request = &requests[next_request++ % REQUESTS_MAX];
    *request = *wanted;
    if (!confirm_cluster(request, command, on_cluster_before)) {
        send_command(request, command);
    }
}

/* Servers have no sessions. */
void clients_submit(struct raft_node *, const struct raft_session_name *, struct raft_span command,
                    raft_node_done done, void *context)
{
    begin_request(&(struct kv_request){.done = done, .context = context}, command);
}

void clients_receive(const struct raft_packet *packet, const struct raft_address *from)
{
    const struct raft_request *asked = &packet->request;
    struct raft_node_status now;
    struct kv_request wanted = {
        .is_stale = asked->read == RAFT_READ_LOCAL,
        .reply = {.kind = RAFT_PACKET_REPLY, .id = packet->id, .reply.seq = asked->seq},
        .address = *from};
    memcpy(wanted.reply.reply.client, asked->client, sizeof asked->client);

    if (asked->seq == 0) { /* A hello. A node that knows of no leader lets the client wait. */
        read_sure_status(&now);
        bool is_leaderless = now.core.leader == 0 && (now.unknown & RAFT_KNOWN_LEADER) == 0;
        finish(&wanted, is_leaderless ? RAFT_REPLY_NO_LEADER : RAFT_REPLY_OK,
               (struct raft_span){0});
        return;
    }

    for (struct kv_request *old = requests; old < requests + REQUESTS_MAX; old++) {
        if (old->reply.reply.seq == asked->seq &&
            memcmp(old->reply.reply.client, asked->client, sizeof asked->client) == 0) {
            old->reply.id = packet->id; /* A copy: the reply goes to its sender. */
            old->address = *from;
            return;
        }
    }

    begin_request(&wanted, asked->command);
}
