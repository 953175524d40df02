/* SPDX-License-Identifier: MIT
 *
 * Plays the situations of chaos_situations.c. Those with requests have clients and keys of their
 * own, so that each knows what was acknowledged in it.
 */
#include "chaos/chaos_plays.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "chaos/chaos_causes.h"
#include "chaos/chaos_choose.h"
#include "chaos/chaos_watch.h"
#include "chaos/chaos_writes.h"
#include "data/client_keys.h"
#include "history/acked.h"

enum {
    WAITING = 4,       /* requests that wait at the old leader at once */
    LONE_TIMEOUTS = 3, /* for which a follower is cut off */
    ANSWER_MS = 1000   /* A request gets this time and two election timeouts. */
};

/* The clients of one situation. The first WAITING ones run in threads, and the caller has the last
 * one. */
struct situation_clients {
    struct chaos_stage *stage;
    struct client_pool pool;
    struct client_keys keys;
    struct raft_acked acked;
    uint64_t sent;                /* writes; each has its number as its value */
    uint32_t turn;                /* counts the requests of the caller that were not executed */
    char said[CLIENT_SAID_BYTES]; /* of the last of these */
    struct client_request waiting[WAITING];
    bool is_executed[WAITING];
    char waiting_said[WAITING][CLIENT_SAID_BYTES];
    uint32_t waiting_ms; /* their time limit */
    atomic_uint ended;   /* how many of them have */
    uint64_t end_ms;     /* when a late read has had enough real time */
};

bool chaos_can_put(const struct chaos *chaos)
{
    if (chaos->recipe != NULL) {
        return chaos->recipe->put.source != RAFT_RECIPE_NONE;
    }
    return !chaos->has_digests || strcmp(chaos->call->view->cluster.app, "kv") == 0;
}

bool chaos_can_get(const struct chaos *chaos)
{
    return chaos->recipe != NULL ? chaos_has_data(chaos->recipe) : chaos_can_put(chaos);
}

/* -- elections --------------------------------------------------------------------------------- */

bool chaos_play_replace_leader(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return chaos_stage_hit(stage, kind, stage->leader) && chaos_stage_await_successor(stage, true);
}

static raft_id choose_follower(const struct chaos_stage *stage)
{
    const struct raft_target *nodes = &stage->chaos->before.nodes;
    raft_id chosen = 0;
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, nodes->ids[i]);
        bool is_better = chosen == 0 || (stage->followers >> i & 1) != 0;
        if (node->id != stage->leader && raft_view_is_voter(node) && is_better) {
            chosen = node->id;
        }
    }
    return chosen;
}

static bool leads_alone(const struct chaos_stage *stage)
{
    return raft_view_has_role(raft_view_find(stage->chaos->call->view, stage->cut_off),
                              RAFT_ROLE_LEADER);
}

/* On a busy machine the real time is enough if the node has given up its leader. context: when this
 * time ends. */
static bool has_shown_enough(struct chaos_stage *stage, void *context)
{
    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, stage->cut_off);
    const uint64_t *end_ms = context;
    bool has_timed_out = raft_view_has_role(node, RAFT_ROLE_CANDIDATE) ||
                         (raft_view_knows(node, RAFT_KNOWN_LEADER) && node->node.leader == 0);
    return leads_alone(stage) || (has_timed_out && raft_clock_ms() >= *end_ms);
}

static bool has_leader_changed(struct chaos_stage *stage, void *context)
{
    const struct raft_view_node *leader = raft_view_find(stage->chaos->call->view, stage->leader);
    (void)context;
    return !raft_view_has_role(leader, RAFT_ROLE_LEADER) ||
           chaos_stage_term(stage, stage->leader) != stage->term;
}

/* The follower may have won an election just before the cut. Then its voters depose the leader. */
static bool judge_lone_leader(struct chaos_stage *stage)
{
    static const struct raft_view_rule rule = {
        .words = "a candidate needs the votes of a majority in its term (section 5.2)",
        .causes = "a candidate counts its votes wrongly, or only among the nodes that answer"};
    char text[160];
    enum chaos_wait wait =
        chaos_stage_await(stage, 2 * chaos_stage_timeout_ms(stage), has_leader_changed, NULL);
    if (wait == CHAOS_MET) {
        return chaos_stage_skip(stage, "the leader changed at the time of the cut (try again)");
    }
    if (wait == CHAOS_ENDED || !chaos_stage_is_undisturbed(stage)) {
        return false;
    }
    (void)snprintf(text, sizeof text, "n%u became leader while it was cut off, and n%u still led",
                   stage->cut_off, stage->leader);
    return chaos_stage_accuse(stage, RAFT_LIVE_ELECTION, text, &rule);
}

bool chaos_play_lone_follower(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    raft_id id = choose_follower(stage);
    uint64_t ms = MAX(LONE_TIMEOUTS * chaos_stage_timeout_ms(stage), 2 * stage->slowest_ms);
    if (!chaos_stage_hit(stage, kind, id)) {
        return false;
    }
    uint64_t end_ms = raft_clock_ms() + ms;
    if (chaos_stage_await(stage, ms, has_shown_enough, &end_ms) == CHAOS_ENDED) {
        return false;
    }
    if (leads_alone(stage)) {
        return judge_lone_leader(stage);
    }
    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, id);
    /* A probe that answers would show a leader. */
    bool is_seen = raft_view_knows(node, RAFT_KNOWN_ROLE) ||
                   (raft_view_is_polled(node) && (node->node.unknown & RAFT_SHM_SILENT) == 0);
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    return is_seen || chaos_stage_skip(stage,
                                       "n%u showed no role while it was cut off (a probe "
                                       "can read it: man raftctl-servers)",
                                       id);
}

/* -- requests ---------------------------------------------------------------------------------- */

static void open_clients(struct chaos_stage *stage, struct situation_clients *clients)
{
    *clients = (struct situation_clients){.stage = stage};
    client_pool_open(stage->chaos->call, &clients->pool, WAITING + 1, clients);
}

static void close_clients(struct situation_clients *clients)
{
    client_pool_close(&clients->pool);
    raft_acked_finish(&clients->acked);
}

static struct client_request make_get(const struct situation_clients *clients, uint64_t key)
{
    const struct raft_recipe *recipe = clients->stage->chaos->recipe;
    return (struct client_request){.facts = {.action = RAFT_HISTORY_GET, .object = key},
                                   .doubts_text =
                                       recipe != NULL && recipe->get.source != RAFT_RECIPE_HTTP};
}

/* key 0 = a new one. */
static struct client_request make_put(struct situation_clients *clients, uint64_t key)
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

/* Asks the leader, and after each failure the next node. The data of a server may have another
 * leader than the one that is shown. Never asks a node that is cut off or halted. */
static bool ask_cluster(struct situation_clients *clients, struct client_request *request)
{
    const struct chaos_stage *stage = clients->stage;
    const struct raft_target *nodes = &stage->chaos->before.nodes;
    uint32_t position = clients->turn / 2 % nodes->count;
    bool is_out = nodes->ids[position] == stage->cut_off || (stage->halted >> position & 1) != 0;
    request->node = stage->chaos->call->view->leader;
    if (clients->turn % 2 == 1 && !is_out) {
        request->node = nodes->ids[position];
    }
    uint32_t ms = ANSWER_MS + 2 * (uint32_t)chaos_stage_timeout_ms(stage);
    bool is_done = request->node != 0 && request->node != stage->cut_off &&
                   send_request(&clients->pool.threads[WAITING], request, ms, clients->said);
    if (!is_done) {
        clients->turn++;
    }
    return is_done;
}

static void note_acked(struct situation_clients *clients, const struct client_request *put)
{
    raft_acked_add(&clients->acked, &(struct raft_acked_write){.key = put->facts.object,
                                                               .value = put->facts.argument,
                                                               .ms = put->end_ms,
                                                               .node = put->node});
}

/* Writes until a write is acknowledged, which is then *put. key 0 = a new key each time. */
static bool write_key(struct situation_clients *clients, uint64_t key, struct client_request *put)
{
    struct chaos_stage *stage = clients->stage;
    uint64_t end_ms = raft_clock_ms() + chaos_stage_patience_ms(stage);
    do {
        *put = make_put(clients, key);
        if (ask_cluster(clients, put)) {
            return true;
        }
    } while (chaos_stage_look(stage) && raft_clock_ms() < end_ms);
    return chaos_stage_skip(stage, "no write was acknowledged (the last answer: %s)",
                            clients->said);
}

static bool write_new_keys(struct situation_clients *clients, uint32_t count)
{
    struct client_request put;
    for (uint32_t i = 0; i < count; i++) {
        if (!write_key(clients, 0, &put)) {
            return false;
        }
        note_acked(clients, &put);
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

/* Sends clients->waiting to the node that led at the beginning. */
static void start_waiting(struct situation_clients *clients)
{
    for (uint32_t i = 0; i < WAITING; i++) {
        clients->waiting[i].node = clients->stage->leader;
    }
    clients->waiting_ms = (uint32_t)chaos_stage_patience_ms(clients->stage);
    client_pool_start(&clients->pool, WAITING, send_waiting);
}

/* Reads one key at each node that has not missed it yet, or at the leader. */
static void read_key(struct situation_clients *clients, struct raft_acked_write *write,
                     bool counts_miss)
{
    const struct raft_target *nodes = &clients->stage->chaos->before.nodes;
    struct client_request get = make_get(clients, write->key);
    if (clients->acked.stale_nodes == 0) {
        if (ask_cluster(clients, &get)) {
            raft_acked_note(&clients->acked, write, 0, get.facts.result);
        }
        return;
    }
    for (uint32_t i = 0; i < nodes->count && write->state == RAFT_ACKED_UNREAD; i++) {
        get = make_get(clients, write->key);
        get.node = nodes->ids[i];
        if (send_request(&clients->pool.threads[WAITING], &get, ANSWER_MS, clients->said) &&
            (counts_miss || get.facts.result == write->value)) {
            raft_acked_note(&clients->acked, write, UINT64_C(1) << i, get.facts.result);
        }
    }
}

/* Call it when the cluster is repaired. */
static bool read_back(struct situation_clients *clients)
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

/* -- situations with requests ------------------------------------------------------------------ */

static bool judge_term(struct chaos_stage *stage)
{
    static const struct raft_view_rule rule = {
        .words = "currentTerm is on stable storage before a server answers (figure 2)",
        .causes = "the term is not stored before it is used, or is not read at the start"};
    raft_id leader = stage->chaos->call->view->leader;
    raft_term term = chaos_stage_term(stage, leader);
    char text[160];
    if (term == 0 || stage->term == 0) {
        return true;
    }
    if (term >= stage->term) {
        append(stage->row->text, sizeof stage->row->text, "term %" PRIu64 ", then %" PRIu64,
               stage->term, term);
        return true;
    }
    (void)snprintf(text, sizeof text,
                   "n%u led term %" PRIu64
                   ", and after a crash of all nodes n%u leads term %" PRIu64,
                   stage->leader, stage->term, leader, term);
    return chaos_stage_accuse(stage, RAFT_LIVE_PROMISES, text, &rule);
}

static bool crash_all(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    bool has_data = chaos_can_get(stage->chaos);
    if (stage->term == 0 && !has_data) {
        return chaos_stage_skip(stage, "it needs a probe that shows the term, or put and get");
    }
    if ((has_data && !write_new_keys(clients, 2)) || !chaos_stage_hit(stage, kind, 0)) {
        return false;
    }
    if (!chaos_stage_repair(stage) && stage->chaos->call->view->leader == 0) {
        return chaos_stage_skip(stage, "no leader was seen afterwards");
    }
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    if (stage->code != EXIT_DONE || !judge_term(stage) || (has_data && !read_back(clients))) {
        return false;
    }
    if (stage->row->text[0] == 0) {
        return chaos_stage_skip(stage, "the new leader shows no term");
    }
    if (!has_data) {
        append(stage->row->text, sizeof stage->row->text, "; no writes without put and get");
    }
    return true;
}

/* Call it after the repair. One more write lets the leader replace what it lacks. */
static bool judge_writes(struct situation_clients *clients)
{
    struct chaos_stage *stage = clients->stage;
    if (!write_new_keys(clients, 1) || !chaos_stage_look(stage)) {
        return false;
    }
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    if (!chaos_can_get(stage->chaos)) {
        return chaos_stage_skip(stage, "no rule was broken, but only a get can find a lost write");
    }
    return read_back(clients);
}

static bool repair(struct chaos_stage *stage)
{
    return chaos_stage_repair(stage) ||
           chaos_stage_skip(stage, "the nodes were not seen to follow one leader afterwards");
}

/* The new leader gets fewer entries than the old one, so its first append after the repair meets an
 * entry of the old term. */
static bool let_logs_differ(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    if (!write_new_keys(clients, 1)) {
        return false;
    }
    for (uint32_t i = 0; i < WAITING; i++) {
        clients->waiting[i] = make_put(clients, 0);
    }
    if (!chaos_stage_hit(stage, kind, stage->leader)) {
        return false;
    }
    start_waiting(clients);
    if (!chaos_stage_await_successor(stage, false) || !write_new_keys(clients, 2) ||
        !repair(stage)) {
        return false;
    }
    client_pool_stop(&clients->pool);
    for (uint32_t i = 0; i < WAITING; i++) {
        if (clients->is_executed[i]) {
            note_acked(clients, &clients->waiting[i]);
        }
    }
    return judge_writes(clients);
}

/* A follower misses writes, and comes back when the leader is cut off. Its timer has run for
 * longer, and its term may be higher, so it is likely to be the first that asks for votes. */
static bool let_short_log_campaign(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    uint64_t end_ms = 0;
    return chaos_stage_hit(stage, kind, choose_follower(stage)) && write_new_keys(clients, 2) &&
           chaos_stage_await(stage, 2 * chaos_stage_timeout_ms(stage), has_shown_enough, &end_ms) !=
               CHAOS_ENDED &&
           chaos_stage_move_cut(stage, stage->leader) &&
           chaos_stage_await_successor(stage, false) && write_new_keys(clients, 1) &&
           repair(stage) && judge_writes(clients);
}

/* On a busy machine the real time is enough if the old leader has run and stepped down. */
static bool has_had_its_chance(struct chaos_stage *stage, void *context)
{
    const struct situation_clients *clients = context;
    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, stage->leader);
    bool has_stepped_down = raft_view_has_role(node, RAFT_ROLE_FOLLOWER) ||
                            raft_view_has_role(node, RAFT_ROLE_CANDIDATE);
    return clients->ended == WAITING || (has_stepped_down && raft_clock_ms() >= clients->end_ms);
}

/* puts: the first write of the key, and the acknowledged later one. */
static bool judge_late_reads(struct situation_clients *clients, const struct client_request *puts)
{
    const struct raft_view_rule rule = {
        .words = chaos_wrong_answers.words,
        .causes = "a leader answers a read without asking a majority whether it still leads; if "
                  "that is allowed, write reads: stale in the recipe"};
    char text[512] = "";
    for (uint32_t i = 0; i < WAITING; i++) {
        const struct client_request *get = &clients->waiting[i];
        bool is_old =
            get->facts.result == puts[0].facts.argument || get->facts.status == RAFT_HISTORY_ABSENT;
        if (clients->is_executed[i] && is_old) {
            append(text, sizeof text, "n%u gave an old value of key %" PRIu64 " after its pause",
                   get->node, get->facts.object);
            client_request_print(&puts[0], text, sizeof text);
            client_request_print(&puts[1], text, sizeof text);
            client_request_print(get, text, sizeof text);
            return chaos_stage_accuse(clients->stage, RAFT_LIVE_STATE_MACHINE, text, &rule);
        }
    }
    const char *said = clients->is_executed[0] ? "the new value" : clients->waiting_said[0];
    append(clients->stage->row->text, sizeof clients->stage->row->text, "a read got: %.100s", said);
    return true;
}

/* The leader is first cut off, if that is allowed, so that no message of the new term waits for it.
 */
static bool read_late(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    bool may_cut = (stage->chaos->faults & RAFT_FAULT_BIT(PARTITION)) != 0;
    struct client_request puts[2];
    if (!write_key(clients, 0, &puts[0]) ||
        (may_cut && !chaos_stage_hit(stage, RAFT_FAULT_PARTITION, stage->leader)) ||
        !chaos_stage_hit(stage, kind, stage->leader) ||
        !chaos_stage_await_successor(stage, false) ||
        !write_key(clients, puts[0].facts.object, &puts[1])) {
        return false;
    }
    for (uint32_t i = 0; i < WAITING; i++) {
        clients->waiting[i] = make_get(clients, puts[0].facts.object);
    }
    start_waiting(clients);
    if (!chaos_stage_look(stage) || !chaos_stage_resume_with_requests(stage)) {
        return false;
    }
    uint64_t ms = chaos_timeout_ms(stage->chaos);
    clients->end_ms = raft_clock_ms() + 2 * ms;
    if (chaos_stage_await(stage, ms, has_had_its_chance, clients) == CHAOS_ENDED) {
        return false;
    }
    client_pool_stop(&clients->pool);
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    return judge_late_reads(clients, puts);
}

static bool play_with_clients(struct chaos_stage *stage, enum raft_fault_kind kind,
                              bool (*play)(struct situation_clients *clients,
                                           enum raft_fault_kind kind))
{
    struct situation_clients clients;
    open_clients(stage, &clients);
    bool has_held = play(&clients, kind);
    close_clients(&clients);
    return has_held;
}

bool chaos_play_crash_of_all(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, crash_all);
}

bool chaos_play_different_logs(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, let_logs_differ);
}

bool chaos_play_short_log(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, let_short_log_campaign);
}

bool chaos_play_late_read(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, read_late);
}
