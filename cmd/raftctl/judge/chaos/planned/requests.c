/* SPDX-License-Identifier: MIT
 *
 * Writes the keys of a planned situation, and reads them back.
 *
 * The "caller" is the main thread, which sends one request at a time. The "waiting" requests go to
 * the old leader in threads of their own. The "row" is the result of the situation.
 */
#include "chaos/planned/requests.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "chaos/causes.h"
#include "chaos/clients/lost_writes.h"

enum {
    ANSWER_MS_MAX = 30 * 1000,
    ROUNDS_MAX = 3 /* of reading back, if the leader changes */
};

void chaos_requests_open(struct chaos_stage *stage, struct situation_clients *clients)
{
    *clients = (struct situation_clients){.stage = stage,
                                          .trying_ms = raft_clock_ms(),
                                          .restarts = chaos_count_restarts(stage->chaos)};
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
                                       recipe != nullptr && recipe->get.source != RAFT_RECIPE_HTTP};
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
    bool is_done = client_request_run(request, thread->client, ms, said);
    request->begin_ms -= clients->stage->chaos->begin_ms;
    request->end_ms -= clients->stage->chaos->begin_ms;
    return is_done;
}

/* Sends a request with the client of the caller. */
static bool ask_node(struct situation_clients *clients, struct client_request *request)
{
    /* A short limit finds the node that answers sooner. It grows, so that a slow server is not
     * accused of the timeouts of its client. */
    uint64_t ms = CHAOS_ANSWER_MS + 2 * chaos_stage_timeout_ms(clients->stage);
    ms = MAX(ms, MIN((raft_clock_ms() - clients->trying_ms) / 2, ANSWER_MS_MAX));

    char said[CLIENT_SAID_BYTES];
    bool is_done = send_request(&clients->pool.threads[CHAOS_WAITING], request, (uint32_t)ms, said);

    /* The stopwatch would otherwise take this wait for a machine that stands still. */
    clients->stage->chaos->blocked_ms += MIN(request->end_ms - request->begin_ms, ms);
    if (is_done) {
        clients->trying_ms = raft_clock_ms();
    } else {
        memcpy(clients->said, said, sizeof said);
    }
    return is_done;
}

/* -- writing ----------------------------------------------------------------------------------- */

/* Returns the node for the next write; 0 = none. Every second try goes to the leader, and the
 * others to each node in turn: the data of a server may have another leader than the one shown. */
static raft_id choose_node(const struct situation_clients *clients)
{
    const struct chaos_stage *stage = clients->stage;
    const struct chaos *chaos = stage->chaos;
    uint32_t position = clients->turn / 2 % chaos->before.nodes.count;
    raft_id id = chaos->before.nodes.ids[position];
    if (clients->turn % 2 == 1 && id != stage->cut_off && chaos->nodes[position].until_ms == 0) {
        return id;
    }

    id = chaos->call->view->leader;
    return id != stage->cut_off ? id : 0;
}

static bool try_put(struct situation_clients *clients, struct client_request *put)
{
    put->node = choose_node(clients);
    if (put->node == 0 || !ask_node(clients, put)) {
        clients->turn++;
        return false;
    }

    clients->stage->has_acked = true;
    return true;
}

bool chaos_requests_write_once(struct situation_clients *clients)
{
    struct client_request put = chaos_requests_make_put(clients, 0);
    return try_put(clients, &put);
}

struct write_wait {
    struct situation_clients *clients;
    uint64_t key;
    struct client_request *put;
};

static bool is_acknowledged(struct chaos_stage *, void *context)
{
    const struct write_wait *wait = context;
    *wait->put = chaos_requests_make_put(wait->clients, wait->key);
    return try_put(wait->clients, wait->put);
}

static bool judge_missing_write(struct situation_clients *clients)
{
    struct chaos_stage *stage = clients->stage;
    const struct chaos *chaos = stage->chaos;
    if (!chaos_stage_is_undisturbed(stage)) {
        return false;
    }

    char text[CLIENT_SAID_BYTES + 120] = "";
    append(text, sizeof text, "no write was acknowledged in %g s",
           (double)chaos_patience_ms(chaos) / 1000);
    if (stage->cut_off != 0) {
        append(text, sizeof text, " while n%u was cut off", stage->cut_off);
    }
    append(text, sizeof text, " (last response: %s)", clients->said);
    stage->lacks_writes = true;

    /* Without a get, nothing has tested the put of the recipe. */
    if (chaos->recipe != nullptr && !stage->has_acked && chaos->writers.count == 0) {
        return chaos_stage_doubt(stage,
                                 "no put has succeeded: run raftctl put 1 1 to see whether the "
                                 "recipe or the server is at fault",
                                 "%s", text);
    }
    return chaos_stage_fail(stage, "%s", text);
}

bool chaos_requests_write(struct situation_clients *clients, uint64_t key,
                          struct client_request *put)
{
    struct chaos_stage *stage = clients->stage;
    struct write_wait write = {clients, key, put};
    clients->trying_ms = raft_clock_ms();
    stage->awaited = "a write to succeed";

    enum chaos_wait wait =
        chaos_stage_await(stage, chaos_patience_ms(stage->chaos), is_acknowledged, &write);
    if (wait == CHAOS_MISSED) {
        return judge_missing_write(clients);
    }
    return wait == CHAOS_MET;
}

void chaos_requests_note_acked(struct situation_clients *clients, const struct client_request *put)
{
    raft_acked_add(&clients->acked, &(struct raft_acked_write){.key = put->facts.object,
                                                               .value = put->facts.argument,
                                                               .ms = put->end_ms,
                                                               .node = put->node});
}

bool chaos_requests_write_new(struct situation_clients *clients, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct client_request put;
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

/* -- reading back ------------------------------------------------------------------------------ */

struct key_reader {
    struct situation_clients *clients;
    bool has_ended; /* the situation cannot go on */
};

static bool send_get(void *context, struct client_request *get)
{
    struct key_reader *reader = context;
    get->doubts_text = chaos_requests_make_get(reader->clients, 0).doubts_text;
    return ask_node(reader->clients, get);
}

static bool look_after_get(void *context, const struct client_request *, bool has_counted)
{
    struct key_reader *reader = context;
    struct chaos_stage *stage = reader->clients->stage;
    if (!has_counted) {
        reader->has_ended = !chaos_stage_look(stage);
    }
    return !reader->has_ended;
}

static bool read_keys(struct key_reader *reader, struct read_back_counts *counts)
{
    struct chaos_stage *stage = reader->clients->stage;
    struct read_back round = chaos_writes_plan_reads(stage->chaos, &reader->clients->acked);
    round.stall_ms = MAX(round.stall_ms, chaos_stage_patience_ms(stage));
    round.limit_ms = 0;

    read_back_begin(&round);
    read_back_run(&round, &(struct read_back_client){send_get, look_after_get, reader});
    *counts = read_back_end(&round);
    return !reader->has_ended;
}

static bool accuse_of_loss(struct situation_clients *clients)
{
    char text[512];
    char causes[CHAOS_CAUSES_BYTES];
    chaos_writes_list_lost(clients->stage->chaos, &clients->acked, clients->stage->chaos->begin_ms);
    raft_acked_describe(&clients->acked, text, sizeof text);
    chaos_causes_of_loss(clients->stage->chaos, clients->restarts, causes);

    const struct raft_view_rule rule = {.words = CHAOS_NO_LOSS, .causes = causes};
    return chaos_stage_accuse(clients->stage, RAFT_LIVE_STATE_MACHINE, text, &rule);
}

/* The row is inconclusive, and fails if the cluster accepts no writes either. */
static bool report_unread_keys(struct situation_clients *clients, const struct chaos_doubt *doubt)
{
    (void)chaos_stage_doubt(clients->stage, doubt->advice,
                            "%s (key %" PRIu64 "; last response: %s)", doubt->seen,
                            raft_acked_next(&clients->acked)->key, clients->said);
    (void)chaos_requests_write_new(clients, 1); /* Its result is in the row. */
    return false;
}

bool chaos_requests_read_back(struct situation_clients *clients)
{
    struct chaos_stage *stage = clients->stage;
    const struct raft_view *view = stage->chaos->call->view;
    struct key_reader reader = {.clients = clients};
    struct read_back_counts counts = {.unread = 0};

    /* A new leader may commit and apply the old entries only with its first write. So the reads
     * follow a write, and both are repeated if the leader changes between them. */
    for (uint32_t i = 0; i < ROUNDS_MAX; i++) {
        if (!chaos_requests_write_new(clients, 1)) {
            return false;
        }

        raft_id leader = view->leader;
        raft_term term = chaos_term_of(stage->chaos, leader);
        if (!read_keys(&reader, &counts)) {
            return false;
        }

        if (counts.lost > 0) {
            return accuse_of_loss(clients);
        }
        if (counts.unread == 0 ||
            (leader == view->leader && term == chaos_term_of(stage->chaos, leader))) {
            break;
        }
    }

    struct chaos_doubt doubt;
    if (chaos_writes_find_doubt(stage->chaos, &counts, &doubt)) {
        return report_unread_keys(clients, &doubt);
    }
    append(stage->row->text, sizeof stage->row->text, "%s%" PRIu64 " writes kept",
           stage->row->text[0] != 0 ? "; " : "", counts.kept);
    return true;
}
