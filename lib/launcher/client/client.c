/* SPDX-License-Identifier: MIT
 *
 * Repeats a command until its outcome is known. A "call" is all the work for one command, and an
 * "attempt" (attempt.h) sends it to one node and waits for the reply. run_call() repeats
 * try_once(), which makes one attempt and chooses the node for the next. After a round of all nodes
 * it pauses.
 *
 * A failed call has an unknown outcome if a node may have accepted an attempt (may_have_run).
 *
 * A "hello" is a call without a command (seq 0). It finds the leader, and a recent committed index
 * for the client's session (client->known). call->target, call->from and client->leader are
 * positions in the list of members, not ids.
 */
#include "client/client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "client/attempt.h"

enum {
    PAUSE_FIRST_MS = 10, /* after every node was tried once; doubles */
    WAIT_FIRST_MS = 250, /* the longest first wait for a reply; it doubles while all are silent */
    BYTES_PER_MS = 1024, /* the first wait is 1 ms longer for each KiB of the command */
    IDLE_MS = 500,       /* after this time without a reply, a hello precedes the next command */
    SMALL_BYTES = 4096,  /* a larger command always waits for its reply (seems_dead) */
    RETRY_LEFT_MS = 50   /* a refused command is sent again only with more time than this left */
};

static uint32_t find_member(const struct raft_client *client, raft_id id)
{
    return raft_client_members_find(&client->wire.members, id);
}

/* Returns how long to wait for a reply before another node is tried: a heartbeat, or longer if the
 * cluster is slow, because copies would add to its load. A short wait is of no use if no other node
 * may get the command. */
static uint32_t first_wait_ms(const struct raft_client *client, const struct client_call *call)
{
    bool is_sent_once = client->is_once && call->seq != 0 && call->read == RAFT_READ_NOT;
    if (call->is_single || is_sent_once || call->command.bytes > SMALL_BYTES) {
        return WAIT_FIRST_MS + (uint32_t)(call->command.bytes / BYTES_PER_MS);
    }

    return (uint32_t)MIN(MAX(client->heartbeat_ms, 2 * client->took_ms), WAIT_FIRST_MS);
}

/* Takes the nodes in turn, whatever hints came between. Otherwise a cut-off leader and its follower
 * could keep the call from all others. */
static uint32_t take_turn(struct client_call *call, uint32_t count)
{
    call->turn = (call->turn + 1) % count;
    if (call->turn == call->target) {
        call->turn = (call->turn + 1) % count;
    }
    return call->turn;
}

/* Records a failed attempt, and chooses the leader that the reply names, or else the next node. */
static void choose_target(struct raft_client *client, struct client_call *call,
                          enum attempt attempt)
{
    bool was_answered = attempt == ATTEMPT_ANSWERED;
    enum raft_reply_status status = call->reply.status;
    uint32_t count = client->wire.members.count;
    uint32_t leader = was_answered ? find_member(client, call->reply.leader) : count;
    bool names_unknown_leader = call->reply.leader != 0 && leader == count; /* count = no member */

    call->silent |= (uint64_t)(attempt == ATTEMPT_SILENT) << call->target;
    client->must_refresh = !was_answered || names_unknown_leader;

    if (was_answered && (status == RAFT_REPLY_BUSY || status == RAFT_REPLY_DISK_FULL)) {
        leader = call->from; /* It is the leader, but cannot accept more now. */
        call->tried = count; /* A pause precedes the next attempt. */
    }

    if (was_answered && call->command.bytes <= SMALL_BYTES) {
        call->wait_ms = first_wait_ms(client, call);
    }

    call->target = leader < count ? leader : take_turn(call, count);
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
        explain(answer, RAFT_CLIENT_UNKNOWN, "timed out waiting for a response");
    } else if (!call->is_refused) {
        explain(answer, RAFT_CLIENT_NO_LEADER, "no node could be reached");
    } else if (status == RAFT_REPLY_NO_LEADER ||
               (status == RAFT_REPLY_NOT_LEADER && !call->is_single)) {
        explain(answer, RAFT_CLIENT_NO_LEADER, /* A read may wait at a leader, unanswered. */
                call->read != RAFT_READ_NOT ? "no leader responded to the read"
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
        explain(answer, RAFT_CLIENT_NO_LEADER, "no node responded, and the command was not sent");
    }
}

/* Returns true if the reply ends the call. */
static bool handle_reply(struct raft_client *client, struct client_call *call,
                         struct raft_client_answer *answer)
{
    const struct raft_reply *reply = &call->reply;
    uint32_t leader = find_member(client, reply->leader);
    bool has_leaders_error = answer->status == RAFT_REPLY_UNKNOWN && answer->said[0] != 0;
    if (call->read != RAFT_READ_NOT && has_leaders_error &&
        reply->status == RAFT_REPLY_NOT_LEADER) {
        return false; /* A follower's refusal must not hide what the leader has answered. */
    }

    answer->node = client->wire.members.list[call->from].id;
    answer->status = reply->status;
    bool has_error_text =
        reply->status != RAFT_REPLY_OK && call->seq != 0 && reply->result.bytes > 0;
    if (reply->status == RAFT_REPLY_UNKNOWN || has_error_text) {
        snprintf(answer->said, sizeof answer->said, "%.*s", (int)reply->result.bytes,
                 reply->result.bytes > 0 ? (const char *)reply->result.data : "");
    }

    switch (reply->status) {
    case RAFT_REPLY_OK:
    case RAFT_REPLY_CUT: /* It has run. A caller that needs the result tests answer->status. */
        if (leader < client->wire.members.count) {
            client->leader = leader;
        }
        if (call->read != RAFT_READ_LOCAL) {
            client->known_ms = raft_clock_ms();
        }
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
        /* With is_once a write is sent only once, so this refusal shows that it has not run. */
        call->may_have_run &= !client->is_once;
        return false;
    }
    return false;
}

/* The target seems dead if it has missed a wait, while some node has refused the call. The attempt
 * then does not wait; a reply still counts if it comes in the next pause. A large command always
 * waits: the leader may only be slow. */
static bool seems_dead(const struct client_call *call)
{
    return call->is_refused && (call->silent >> call->target & 1) != 0 &&
           call->command.bytes <= SMALL_BYTES;
}

/* Makes one attempt: sends, waits, and prepares the next attempt. True: the call has ended. */
static bool try_once(struct raft_client *client, struct client_call *call,
                     struct raft_client_answer *answer)
{
    /* A new leader is tried at once, and gets a full wait even if it was silent before. */
    if (call->elected != NO_SLOT && !must_not_repeat(client, call)) {
        call->target = call->elected;
        call->silent &= ~(UINT64_C(1) << call->elected);
        call->tried = 0;
    }

    call->elected = NO_SLOT;
    bool skips_wait = seems_dead(call);
    enum attempt attempt = raft_attempt_make(client, call, skips_wait);

    if (attempt == ATTEMPT_ANSWERED && handle_reply(client, call, answer)) {
        return true;
    }

    bool reply_is_missing = attempt == ATTEMPT_SILENT || attempt == ATTEMPT_BROKEN;

    /* A missed attempt is remembered, because a late refusal can still show that it has not run. If
     * it cannot be remembered, the command may have run. */
    if (attempt == ATTEMPT_SILENT && !client->is_once && call->missed_count < MISSED_MAX) {
        call->missed[call->missed_count++] = call->sent_id;
    } else if (reply_is_missing) {
        call->may_have_run = true;
    }

    if (call->is_single || must_not_repeat(client, call)) { /* No other node may be tried. */
        if (attempt == ATTEMPT_BROKEN && raft_attempt_pause(client, call)) {
            return handle_reply(client, call, answer);
        }
        return !reply_is_missing; /* A refusal or a closed port is final. */
    }

    /* A pause follows when all nodes were tried, or when this attempt did not wait. */
    call->tried = skips_wait ? client->wire.members.count : call->tried + 1;
    choose_target(client, call, attempt);
    bool must_pause = call->tried >= client->wire.members.count && call->elected == NO_SLOT;
    return must_pause && raft_attempt_pause(client, call) && handle_reply(client, call, answer);
}

static void run_call(struct raft_client *client, struct client_call *call,
                     struct raft_client_answer *answer)
{
    *answer = (struct raft_client_answer){.outcome = RAFT_CLIENT_NO_LEADER,
                                          .status = RAFT_REPLY_NO_LEADER};
    bool has_ended;
    uint64_t begun_ms = raft_clock_ms();

    call->wait_ms = first_wait_ms(client, call);
    call->turn = call->target;
    do {
        has_ended = try_once(client, call, answer);
    } while (!has_ended && raft_clock_left_ms(client->deadline_ms) > call->retry_left_ms);

    client->took_ms = answer->outcome == RAFT_CLIENT_OK ? raft_clock_ms() - begun_ms : 0;

    /* An attempt that got no answer, and no late refusal, may have run. */
    call->may_have_run |= call->missed_count > 0;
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
    uint32_t slot = raft_attempt_find_node(client, target->only != 0 ? target->only : target->hint);
    *answer = (struct raft_client_answer){.status = RAFT_REPLY_NO_LEADER};

    client->deadline_ms = raft_clock_ms() + timeout_ms;
    call->sent_to = NO_SLOT;
    call->elected = NO_SLOT;
    call->pause_ms = PAUSE_FIRST_MS;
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
    bool has_session = client->find_wrapper == nullptr;
    if (has_session && (client->known == 0 || raft_clock_ms() - client->known_ms > IDLE_MS)) {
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
    if (answer->outcome == RAFT_CLIENT_UNKNOWN) { /* A read has no effect that could be unknown. */
        explain(answer, RAFT_CLIENT_NO_LEADER, "timed out waiting for a response");
    }
}

enum raft_error raft_client_open(const struct raft_client_options *options,
                                 struct raft_client **client, char *message, size_t message_bytes)
{
    struct raft_client *self = raft_calloc(1, sizeof *self);
    *client = self;
    self->seq = options->seq;
    self->known = options->known;
    self->is_once = options->is_once;
    self->heartbeat_ms =
        options->heartbeat_ms != 0 ? MAX(options->heartbeat_ms, PAUSE_FIRST_MS) : WAIT_FIRST_MS;
    self->is_down = options->is_down;
    self->context = options->context;
    self->find_leader = options->find_leader;
    self->find_endpoint = options->find_endpoint;
    self->find_wrapper = options->find_wrapper;
    self->read_time = options->read_time;

    if (self->find_leader != nullptr) {
        self->found = self->find_leader(self->context);
    }
    memcpy(self->identity, options->client, sizeof self->identity);
    self->known_ms = self->refreshed_ms = raft_clock_ms();

    enum raft_error error = raft_client_wire_open(&self->wire, options, message, message_bytes);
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
    if (*client != nullptr) {
        raft_client_wire_close(&(*client)->wire);
        free((*client)->message.body);
    }
    free(*client);
    *client = nullptr;
}
