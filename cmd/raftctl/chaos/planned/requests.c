/* SPDX-License-Identifier: MIT */
/* Writes the keys of a planned situation, and reads them back. */
#include "chaos/planned/requests.h"

#include <inttypes.h>

#include "base/clock.h"
#include "chaos/causes.h"
#include "chaos/clients/lost_writes.h"
#include "chaos/run.h"

enum { ANSWER_MS = 1000 }; /* A request gets this time and two election timeouts. */

void chaos_requests_open(struct chaos_stage *stage, struct situation_clients *clients)
{
    *clients = (struct situation_clients){.stage = stage};
    client_pool_open(stage->chaos->call, &clients->pool, CHAOS_WAITING + 1, clients);
}

void chaos_requests_close(struct situation_clients *clients)
{
    client_pool_close(&clients->pool);
    raft_acked_finish(&clients->acked);
}

struct client_request chaos_requests_make_get(const struct situation_clients *clients, uint64_t key)
{
    const struct raft_recipe *recipe = clients->stage->chaos->recipe;
    return (struct client_request){.facts = {.action = RAFT_HISTORY_GET, .object = key},
                                   .doubts_text =
                                       recipe != NULL && recipe->get.source != RAFT_RECIPE_HTTP};
}

struct client_request chaos_requests_make_put(struct situation_clients *clients, uint64_t key)
{
    if (key == 0) {
        key = client_keys_next(clients->pool.call, &clients->keys);
    }
    return (struct client_request){
        .facts = {.action = RAFT_HISTORY_PUT, .object = key, .argument = ++clients->sent}};
}

static bool send_request(const struct client_thread *thread, struct client_request *request,
                         uint32_t ms, char said[CLIENT_SAID_BYTES])
{
    const struct situation_clients *clients = thread->pool->context;
    const struct raft_client_target target = {.only = request->node, .timeout_ms = ms};
    struct raft_client_answer answer;
    request->begin_ms = chaos_now_ms(clients->stage->chaos);
    client_request_send(APP_KV, thread->client, &request->facts, &target, &answer);
    request->end_ms = chaos_now_ms(clients->stage->chaos);
    bool is_done = client_request_read(request, &answer);
    client_request_describe(said, is_done, &answer);
    return is_done;
}

static uint64_t find_answer_ms(const struct chaos_stage *stage)
{
    return ANSWER_MS + 2 * chaos_stage_timeout_ms(stage);
}

/* Asks the leader, and after each failure the next node. The data of a server may have another
 * leader than the one that is shown. Never asks a node that is cut off or halted. */
static bool ask_cluster(struct situation_clients *clients, struct client_request *request,
                        uint64_t ms)
{
    const struct chaos_stage *stage = clients->stage;
    const struct raft_target *nodes = &stage->chaos->before.nodes;
    uint32_t position = clients->turn / 2 % nodes->count;
    bool is_out = nodes->ids[position] == stage->cut_off || (stage->halted >> position & 1) != 0;
    request->node = stage->chaos->call->view->leader;
    if (clients->turn % 2 == 1 && !is_out) {
        request->node = nodes->ids[position];
    }
    bool is_done =
        request->node != 0 && request->node != stage->cut_off &&
        send_request(&clients->pool.threads[CHAOS_WAITING], request, (uint32_t)ms, clients->said);
    if (!is_done) {
        clients->turn++;
    }
    return is_done;
}

void chaos_requests_note_acked(struct situation_clients *clients, const struct client_request *put)
{
    raft_acked_add(&clients->acked, &(struct raft_acked_write){.key = put->facts.object,
                                                               .value = put->facts.argument,
                                                               .ms = put->end_ms,
                                                               .node = put->node});
}

static bool try_put(struct situation_clients *clients, struct client_request *put, uint64_t ms)
{
    struct chaos_stage *stage = clients->stage;
    raft_id leader = stage->chaos->call->view->leader;
    bool is_acked = ask_cluster(clients, put, ms);
    if (is_acked || put->node == leader) {
        stage->written.leader = leader;
        stage->written.term = chaos_stage_term(stage, leader);
    }
    stage->has_acked |= is_acked;
    return is_acked;
}

/* A cluster that has taken writes must take them again after the repair. If it does not, the last
 * situation that has made a fault fails. */
static void demand_write(struct situation_clients *clients)
{
    struct chaos_stage *stage = clients->stage;
    bool has_fault = stage->halted != 0 || stage->cut_off != 0;
    if (!stage->has_acked || stage->played == NULL || (has_fault && !chaos_stage_repair(stage))) {
        return;
    }
    uint64_t ms = chaos_patience_ms(stage->chaos);
    uint64_t end_ms = raft_clock_ms() + ms;
    say(stage->chaos->call, "waiting for a write to succeed, at most %" PRIu64 " s", ms / 1000);
    do {
        struct client_request put = chaos_requests_make_put(clients, 0);
        if (try_put(clients, &put, chaos_stage_patience_ms(stage))) {
            return;
        }
        /* This wait ends early on a machine that is too busy. */
        if (chaos_stage_await(stage, chaos_stage_timeout_ms(stage), NULL, NULL) == CHAOS_ENDED) {
            return;
        }
    } while (raft_clock_ms() < end_ms);
    if (chaos_stage_is_undisturbed(stage)) {
        struct chaos_row *own = stage->row;
        stage->is_stuck = true;
        stage->row = stage->played;
        (void)chaos_stage_fail(
            stage, "no write was acknowledged in %.3g s after the repair (the last answer: %s)",
            (double)ms / 1000, clients->said);
        stage->row = own;
    }
}

static enum chaos_wait write_within(struct situation_clients *clients, uint64_t key,
                                    struct client_request *put, uint64_t ms)
{
    uint64_t end_ms = raft_clock_ms() + ms;
    do {
        *put = chaos_requests_make_put(clients, key);
        if (try_put(clients, put, find_answer_ms(clients->stage))) {
            return CHAOS_MET;
        }
        if (!chaos_stage_look(clients->stage)) {
            return CHAOS_ENDED;
        }
    } while (raft_clock_ms() < end_ms);
    return CHAOS_MISSED;
}

bool chaos_requests_write(struct situation_clients *clients, uint64_t key,
                          struct client_request *put)
{
    struct chaos_stage *stage = clients->stage;
    enum chaos_wait wait = write_within(clients, key, put, chaos_stage_patience_ms(stage));
    if (wait == CHAOS_MISSED) {
        (void)chaos_stage_skip(stage, "no write was acknowledged (the last answer: %s)",
                               clients->said);
        demand_write(clients);
    }
    return wait == CHAOS_MET;
}

bool chaos_requests_try_write(struct situation_clients *clients)
{
    struct chaos_row *row = clients->stage->row;
    struct client_request put;
    uint64_t ms = 3 * find_answer_ms(clients->stage);
    enum chaos_wait wait = write_within(clients, 0, &put, ms);
    if (wait == CHAOS_MET) {
        chaos_requests_note_acked(clients, &put);
    } else if (wait == CHAOS_MISSED) {
        append(row->text, sizeof row->text, "the new leader took no write in %.3g s",
               (double)ms / 1000);
    }
    return wait != CHAOS_ENDED;
}

bool chaos_requests_write_new(struct situation_clients *clients, uint32_t count)
{
    struct client_request put;
    for (uint32_t i = 0; i < count; i++) {
        if (!chaos_requests_write(clients, 0, &put)) {
            return false;
        }
        chaos_requests_note_acked(clients, &put);
    }
    return true;
}

static void send_waiting(struct client_thread *thread)
{
    struct situation_clients *clients = thread->pool->context;
    uint32_t i = thread->number;
    clients->is_executed[i] =
        send_request(thread, &clients->waiting[i], clients->waiting_ms, clients->waiting_said[i]);
    clients->ended++;
}

void chaos_requests_start_waiting(struct situation_clients *clients)
{
    for (uint32_t i = 0; i < CHAOS_WAITING; i++) {
        clients->waiting[i].node = clients->stage->leader;
    }
    clients->waiting_ms = (uint32_t)chaos_stage_patience_ms(clients->stage);
    client_pool_start(&clients->pool, CHAOS_WAITING, send_waiting);
}

/* Reads one key at each node that has not missed it yet, or at the leader. */
static void read_key(struct situation_clients *clients, struct raft_acked_write *write,
                     bool counts_miss)
{
    const struct raft_target *nodes = &clients->stage->chaos->before.nodes;
    struct client_request get = chaos_requests_make_get(clients, write->key);
    if (clients->acked.stale_nodes == 0) {
        if (ask_cluster(clients, &get, find_answer_ms(clients->stage))) {
            raft_acked_note(&clients->acked, write, 0, get.facts.result);
        }
        return;
    }
    for (uint32_t i = 0; i < nodes->count && write->state == RAFT_ACKED_UNREAD; i++) {
        get = chaos_requests_make_get(clients, write->key);
        get.node = nodes->ids[i];
        if (send_request(&clients->pool.threads[CHAOS_WAITING], &get, ANSWER_MS, clients->said) &&
            (counts_miss || get.facts.result == write->value)) {
            raft_acked_note(&clients->acked, write, UINT64_C(1) << i, get.facts.result);
        }
    }
}

bool chaos_requests_read_back(struct situation_clients *clients)
{
    struct chaos_stage *stage = clients->stage;
    struct chaos *chaos = stage->chaos;
    struct raft_acked *acked = &clients->acked;
    bool is_stale = chaos->recipe != NULL && !chaos->recipe->is_linearizable;
    uint64_t settled_ms = raft_clock_ms() + chaos_writes_settle_ms(chaos);
    uint64_t end_ms = settled_ms + chaos_stage_patience_ms(stage);
    struct raft_acked_write *write = NULL;
    raft_acked_begin(acked, is_stale ? UINT64_MAX >> (64 - chaos->before.nodes.count) : 0);
    while ((write = raft_acked_next(acked)) != NULL && raft_clock_ms() < end_ms) {
        read_key(clients, write, raft_clock_ms() >= settled_ms);
        if (write->state == RAFT_ACKED_UNREAD && !chaos_stage_look(stage)) {
            return false;
        }
    }
    if (raft_acked_count(acked, RAFT_ACKED_LOST) > 0) {
        char text[512];
        char causes[CHAOS_CAUSES_BYTES];
        raft_acked_describe(acked, text, sizeof text);
        chaos_causes_of_loss(chaos, causes);
        const struct raft_view_rule rule = {.words = CHAOS_NO_LOSS, .causes = causes};
        return chaos_stage_accuse(stage, RAFT_LIVE_STATE_MACHINE, text, &rule);
    }
    if (write != NULL) {
        return chaos_stage_skip(stage, "%zu of %zu acknowledged writes could not be read%s",
                                raft_acked_count(acked, RAFT_ACKED_UNREAD), acked->count,
                                chaos->lacks_missing ? " (get needs the rule missing)" : "");
    }
    append(stage->row->text, sizeof stage->row->text, "%s%zu write%s kept",
           stage->row->text[0] != 0 ? "; " : "", acked->count, acked->count == 1 ? "" : "s");
    return true;
}
