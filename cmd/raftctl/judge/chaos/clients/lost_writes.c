/* SPDX-License-Identifier: MIT */
/* Some threads read all acknowledged keys back in one "round" (data/read_back.h). */
#include "chaos/clients/lost_writes.h"

#include <inttypes.h>
#include <poll.h>
#include <sys/param.h>

#include "chaos/causes.h"
#include "chaos/leader.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"
#include "output/print.h"

enum {
    READERS = 4,
    LISTED_MAX = 10000, /* lost writes in the evidence */
    READING_MS_MAX = 60 * 1000,
    /* A stale miss counts after this time and so many election timeouts: twice the age that the
     * trial of the recipe allows. */
    SETTLE_MS = 4000,
    SETTLE_TIMEOUTS = 4,
    RIVAL_TIMEOUTS = 2,  /* how long the reads wait for a former leader of an application */
    STALL_MS = 15 * 1000 /* after that, the reads end if none has decided a key for so long */
};

/* The lock of `clients` guards the round. */
struct key_readers {
    struct chaos_clients *clients;
    uint64_t topic; /* of a queue */
    struct client_pool pool;
    struct read_back round;
};

/* Sends a request without the lock, which the caller holds. Returns whether it was executed. */
static bool send_get(void *context, struct client_request *get)
{
    const struct client_thread *self = context;
    const struct key_readers *readers = self->pool->context;
    struct chaos_clients *clients = readers->clients;
    get->app = clients->answers.app;
    get->doubts_text = clients->answers.lacks_status;

    pthread_mutex_unlock(&clients->lock);
    bool is_done = client_request_run(get, self->client, clients->answer_ms, nullptr);
    pthread_mutex_lock(&clients->lock);

    if (get->is_doubted) {
        clients->answers.doubted = *get;
    }
    return is_done;
}

static bool pause_after_miss(void *context, const struct client_request *get, bool has_counted)
{
    const struct client_thread *self = context;
    const struct key_readers *readers = self->pool->context;
    if (!has_counted) {
        int ms = chaos_clients_pause_ms(readers->clients, get->end_ms - get->begin_ms);
        pthread_mutex_unlock(&readers->clients->lock);
        (void)poll(nullptr, 0, MAX(ms, CHAOS_KEY_PAUSE_MS));
        pthread_mutex_lock(&readers->clients->lock);
    }
    return !self->pool->is_over;
}

static void read_keys(struct client_thread *self)
{
    struct key_readers *readers = self->pool->context;
    pthread_mutex_lock(&readers->clients->lock);
    read_back_run(&readers->round, &(struct read_back_client){send_get, pause_after_miss, self});
    pthread_mutex_unlock(&readers->clients->lock);
}

/* Takes all messages of the topic. Those that have not come are lost, unless a get with an unknown
 * outcome may have taken them. */
static void read_topic(struct client_thread *self)
{
    struct key_readers *readers = self->pool->context;
    bool is_empty = false;
    bool is_certain = true;

    pthread_mutex_lock(&readers->clients->lock);
    while (!self->pool->is_over && !is_empty) {
        struct client_request request = {
            .facts = {.action = RAFT_HISTORY_GET, .object = readers->topic}};
        is_certain &= send_get(self, &request) || request.is_refused;
        is_empty = request.facts.status == RAFT_HISTORY_ABSENT;

        /* A message confirms the write with its value. An empty topic can decide all that are
         * left. */
        for (size_t i = 0; i < readers->round.acked->count; i++) {
            struct raft_acked_write *write = &readers->round.acked->writes[i];
            if (write->state == RAFT_ACKED_UNREAD &&
                (is_empty ? is_certain : write->value == request.facts.result)) {
                read_back_note(&readers->round, write, 0, request.facts.result);
            }
        }
    }
    pthread_mutex_unlock(&readers->clients->lock);
}

struct read_back chaos_writes_plan_reads(const struct chaos *chaos, struct raft_acked *acked)
{
    uint64_t given_ms = options_number(&chaos->call->options, "timeout", 0);
    uint64_t usual_ms = MAX(STALL_MS, chaos_recovery_ms(chaos));
    return (struct read_back){
        .acked = acked,
        .nodes = chaos->before.nodes,
        .leader = chaos->call->view->leader,
        .is_stale = chaos->recipe != nullptr && !chaos->recipe->is_linearizable,
        .settle_ms = MIN(SETTLE_MS + SETTLE_TIMEOUTS * chaos_timeout_ms(chaos), READING_MS_MAX / 2),
        .stall_ms = MIN(MAX(usual_ms, given_ms), chaos_patience_ms(chaos)),
        .limit_ms = READING_MS_MAX};
}

static bool are_all_nodes_down(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (!raft_view_is_down(&view->nodes[i])) {
            return false;
        }
    }
    return view->nodes_count > 0;
}

bool chaos_writes_find_doubt(const struct chaos *chaos, const struct read_back_counts *counts,
                             struct chaos_doubt *doubt)
{
    doubt->seen[0] = 0;
    if (counts->unread > 0 && chaos->list.doubt[0] != 0) {
        append(doubt->seen, sizeof doubt->seen,
               "%" PRIu64 " of the acknowledged writes were not checked: %s", counts->unread,
               chaos->list.doubt);
        doubt->advice = CHAOS_LIST_ADVICE;
        return true;
    }

    if (counts->doubted > 0) {
        append(doubt->seen, sizeof doubt->seen,
               "%" PRIu64
               " of the acknowledged writes may be lost: missing on every node that answers reads",
               counts->doubted);
        doubt->advice = "if only the leader serves reads and they are never stale, set reads: "
                        "linearizable in the recipe";
        return true;
    }

    if (counts->has_stalled && are_all_nodes_down(chaos->call->view)) {
        append(doubt->seen, sizeof doubt->seen,
               "%" PRIu64 " of the acknowledged writes could not be read: all nodes are down",
               counts->unread);
        doubt->advice =
            "raftctl events shows how the nodes ended; if you stop them yourself, start "
            "them again before chaos ends";
        return true;
    }

    /* Unless get recognizes a missing key, a lost write looks like a read without an answer. */
    if (counts->unread > 0 && chaos->lacks_missing) {
        append(doubt->seen, sizeof doubt->seen,
               "%" PRIu64 " of the acknowledged writes could not be read, and may be lost",
               counts->unread);
        doubt->advice = "add a \"missing\" rule to the recipe's get step that matches the response "
                        "for a nonexistent key";
        return true;
    }

    if (counts->has_stalled) {
        append(doubt->seen, sizeof doubt->seen,
               "%" PRIu64 " of the acknowledged writes could not be read", counts->unread);
        doubt->advice = "the reads stalled: look for the cause in raftctl logs, or allow more time "
                        "with --timeout";
        return true;
    }
    return false;
}

static void start_readers(struct chaos *chaos, struct key_readers *readers)
{
    struct read_back *round = &readers->round;
    *round = chaos_writes_plan_reads(chaos, &chaos->writers.acked);

    /* Two leaders of an application may each have writes that the other lacks. A count is exact
     * only if all its reads go to the same one. */
    if (!chaos_has_votes(chaos) && chaos_has_rivals(chaos) && !round->is_stale) {
        say(chaos->call, "several nodes still lead; reading the writes from n%u, the newest leader",
            round->leader);
        round->nodes = (struct raft_target){.count = 1, .ids = {round->leader}};
    }

    read_back_begin(round);

    bool is_queue = chaos->app == APP_QUEUE;
    client_pool_open(chaos->call, &readers->pool, is_queue ? 1 : READERS, readers);
    client_pool_start(&readers->pool, readers->pool.count, is_queue ? read_topic : read_keys);
}

/* Fills chaos->acked, and returns an exit code. */
static int read_writes(struct chaos *chaos)
{
    struct key_readers readers = {.clients = chaos->clients, .topic = chaos->writers.topic};
    start_readers(chaos, &readers);

    int code = EXIT_DONE;
    bool is_over = false;
    struct chaos_waiting waiting =
        chaos_waiting_begin(chaos, "the acknowledged writes to be read back");
    while (chaos_goes_on(chaos, code) && !is_over) {
        chaos_waiting_announce(chaos, &waiting, 0);
        code = chaos_watch(chaos);

        pthread_mutex_lock(&chaos->clients->lock);
        is_over = read_back_is_over(&readers.round);
        pthread_mutex_unlock(&chaos->clients->lock);
    }

    client_pool_close(&readers.pool);
    chaos->acked = read_back_end(&readers.round);
    return code;
}

void chaos_writes_list_lost(struct chaos *chaos, const struct raft_acked *acked, uint64_t zero_ms)
{
    raft_json_free(&chaos->lost);
    chaos->lost = raft_json_object();
    raft_json_add_count(chaos->lost, "count", raft_acked_count(acked, RAFT_ACKED_LOST));
    raft_json_add_count(chaos->lost, "limit", LISTED_MAX);

    struct raft_json *list = raft_json_add_array(chaos->lost, "writes");
    for (size_t i = 0; i < acked->count && raft_json_count(list) < LISTED_MAX; i++) {
        const struct raft_acked_write *write = &acked->writes[i];
        if (write->state != RAFT_ACKED_LOST) {
            continue;
        }

        char at[48];
        print_timestamp(chaos_wall_ns(chaos, zero_ms + write->ms), at, sizeof at);

        struct raft_json *json = raft_json_add_object(list, nullptr);
        raft_json_add_count(json, "key", write->key);
        raft_json_add_count(json, "value", write->value);
        raft_json_add_known(json, "found", write->found != 0, (int64_t)write->found);
        raft_json_add_id(json, "node", 'n', write->node);
        raft_json_add_string(json, "at", at);
    }
}

int chaos_writes_conclude(struct chaos *chaos, int code)
{
    chaos->has_read_back = chaos->child.signal == 0;

    /* A lost write replaces any other result, except that of a check that has failed already. */
    if (code == EXIT_VIOLATED || chaos->acked.lost == 0) {
        return code;
    }

    const struct raft_acked *acked = &chaos->writers.acked;
    const struct raft_acked_write *first = acked->writes;
    char text[512];
    char causes[CHAOS_CAUSES_BYTES];
    while (first->state != RAFT_ACKED_LOST) {
        first++;
    }

    chaos_writes_list_lost(chaos, acked, chaos->writers.begin_ms);
    raft_acked_describe(acked, text, sizeof text);
    chaos_causes_of_loss(chaos, 0, causes);
    chaos_accuse(chaos, text, CHAOS_NO_LOSS, causes, first->ms);
    return chaos_watch(chaos); /* It saves the evidence. */
}

int chaos_writes_check(struct chaos *chaos)
{
    if (!chaos_writers_are_used(&chaos->writers)) {
        return EXIT_DONE;
    }

    chaos_writers_stop(&chaos->writers);

    /* A former leader of an application still has the writes that it is about to discard. */
    int code = EXIT_DONE;
    if (!chaos_has_votes(chaos)) {
        code = chaos_outwait_rivals(chaos, RIVAL_TIMEOUTS * chaos_timeout_ms(chaos));
    }
    return code == EXIT_DONE ? chaos_writes_conclude(chaos, read_writes(chaos)) : code;
}

void chaos_writes_give_up(struct chaos *chaos)
{
    pthread_mutex_lock(&chaos->writers.lock);
    chaos->acked = read_back_count(&chaos->writers.acked);
    pthread_mutex_unlock(&chaos->writers.lock);
    chaos->acked.has_stalled = chaos->acked.unread > 0;
}
