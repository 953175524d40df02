/* SPDX-License-Identifier: MIT */
/* Runs the client threads of `raftctl bench` and collects their latencies. With a rate ("open
 * loop"), requests are due at fixed times. With rate 0, each follows the previous answer. */
#include "data/bench_clients.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/file.h"
#include "base/units.h"
#include "data/ask.h"
#include "data/client_pool.h"
#include "data/workload.h"

enum { ERROR_PAUSE_US = 10000, NAME_BYTES = 24, OTHER_FILES = 64 };

struct bench_worker {
    struct bench *bench;
    struct workload workload;
    char name[NAME_BYTES];
    uint64_t requests;
    uint64_t changes;                /* writes so far, with the one before the start */
    struct raft_client_answer first; /* the answer to the first change */
    uint8_t *command; /* RAFT_COMMAND_BYTES_MAX bytes; nullptr until its thread starts */
};

struct bench {
    struct bench_plan plan;
    bool follows_leader; /* Each request names the leader, because a follower may forward it. */
    uint64_t begin_us;
    atomic_uint_fast64_t end_us;      /* later requests are not sent */
    int stop;                         /* eventfd; readable = end_us is earlier than planned */
    atomic_uint_fast64_t next_number; /* of the next request; open loop only */
    atomic_uint_fast64_t sent;
    pthread_mutex_t lock;
    struct bench_stats stats; /* under lock */
    atomic_uint count;        /* workers that have a thread */
    atomic_uint count_max;    /* the limit of count */
    atomic_uint busy;         /* workers that are waiting for a response */
    int saturation;           /* eventfd; readable = all workers were busy, and more are allowed */
    struct bench_worker *workers;
    struct client_pool pool; /* has a thread for each worker */
    char app[16];            /* a copy, because the view changes meanwhile */
    char value[RAFT_KV_VALUE_BYTES_MAX];
};

/* Sleeps until this time, or until the benchmark is stopped. */
static void sleep_until(const struct bench *bench, uint64_t due_us)
{
    struct pollfd stop = {.fd = bench->stop, .events = POLLIN};
    int ready = 0;
    for (uint64_t now = workload_now_us(); now < due_us && ready <= 0; now = workload_now_us()) {
        uint64_t left_us = due_us - now;
        struct timespec left = {.tv_sec = (time_t)(left_us / US_PER_S),
                                .tv_nsec = (long)(left_us % US_PER_S) * 1000};
        ready = ppoll(&stop, 1, &left, nullptr);
    }
}

/* Waits until the next request is due. False: there is none. */
static bool wait_until_due(struct bench *bench, uint64_t *due_us)
{
    *due_us = workload_now_us();
    if (*due_us >= atomic_load(&bench->end_us)) {
        return false; /* also if requests are due that no thread had time for */
    }

    if (bench->plan.rate > 0) {
        uint64_t number = atomic_fetch_add(&bench->next_number, 1);
        *due_us = bench->begin_us + number * US_PER_S / bench->plan.rate;
        sleep_until(bench, *due_us);
    }

    return *due_us < atomic_load(&bench->end_us);
}

/* Spreads the reads evenly: with 25 % each fourth request is one. */
static enum bench_kind choose_kind(struct bench_worker *worker)
{
    uint64_t percent = worker->bench->plan.reads_percent;
    uint64_t number = worker->requests++;
    return (number + 1) * percent / 100 > number * percent / 100 ? BENCH_READ : BENCH_WRITE;
}

/* The last free worker asks for more, so that they are ready when the next request is due. */
static void mark_busy(struct bench *bench)
{
    uint32_t busy = atomic_fetch_add(&bench->busy, 1) + 1;
    if (busy == bench->count && busy < bench->count_max) {
        (void)eventfd_write(bench->saturation, 1); /* The counter cannot overflow. */
    }
}

static void send_workload(struct bench_worker *worker, uint64_t number,
                          struct raft_client_answer *answer)
{
    if (worker->bench->follows_leader) {
        worker->workload.target.hint = ask_find_leader(worker->bench->pool.call);
    }
    workload_send(&worker->workload, number, worker->command, RAFT_COMMAND_BYTES_MAX, answer);
}

/* Sends the next request and records its outcome. Returns whether it succeeded. */
static bool send_request(struct bench_worker *worker, uint64_t due_us)
{
    struct bench *bench = worker->bench;
    struct raft_client_answer answer;
    enum bench_kind kind = choose_kind(worker);

    atomic_fetch_add(&bench->sent, 1);
    uint64_t number = kind == BENCH_READ ? WORKLOAD_READ : ++worker->changes;
    mark_busy(bench);
    send_workload(worker, number, &answer);
    atomic_fetch_sub(&bench->busy, 1);

    /* The latency counts from the time at which the request was due, so it includes any wait for a
     * free client. */
    uint64_t now = workload_now_us();
    uint64_t us = now - due_us;
    bool is_done = answer.outcome == RAFT_CLIENT_OK;

    pthread_mutex_lock(&bench->lock);
    if (is_done) {
        latency_add(&bench->stats.latencies[kind], us);
        bench->stats.last_success_us = MAX(bench->stats.last_success_us, now);
    } else {
        bench->stats.failed++;
        ask_describe_failure(&answer, bench->stats.why);
    }
    pthread_mutex_unlock(&bench->lock);
    return is_done;
}

/* Returns the worker of a thread, ready to send. */
static struct bench_worker *prepare_worker(const struct client_thread *thread)
{
    const struct bench *bench = thread->pool->context;
    struct bench_worker *worker = &bench->workers[thread->number];
    if (worker->command == nullptr) {
        worker->command = raft_calloc(1, RAFT_COMMAND_BYTES_MAX);
        worker->workload.client = thread->client;
    }
    return worker;
}

static void run_worker(struct client_thread *thread)
{
    struct bench_worker *worker = prepare_worker(thread);
    uint64_t due_us = 0;

    pthread_mutex_lock(&worker->bench->lock); /* waits until all threads are started */
    pthread_mutex_unlock(&worker->bench->lock);

    while (wait_until_due(worker->bench, &due_us)) {
        /* A closed loop pauses after a failure. Otherwise it would repeat a refused request without
         * a break. */
        if (!send_request(worker, due_us) && worker->bench->plan.rate == 0) {
            sleep_until(worker->bench, workload_now_us() + ERROR_PAUSE_US);
        }
    }
}

/* Each worker has a socket for each node. Raises the limit of open files if it is too low, and
 * lowers count_max to what the hard limit allows. */
static void raise_file_limit(const struct call *call, struct bench *bench)
{
    struct rlimit limit;
    rlim_t nodes = call->view->nodes_count;
    rlim_t needed = bench->count * nodes + OTHER_FILES;
    rlim_t wanted = bench->count_max * nodes + OTHER_FILES;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= wanted) {
        return;
    }

    limit.rlim_cur = MIN(wanted, limit.rlim_max);
    if (limit.rlim_cur < needed || setrlimit(RLIMIT_NOFILE, &limit) != 0) {
        fatal(call, EXIT_FALSE,
              "%u concurrent requests need %llu open files, but the limit is %llu; lower --clients "
              "or --outstanding, or raise ulimit -Hn",
              bench->count, (unsigned long long)needed, (unsigned long long)limit.rlim_max);
    }
    bench->count_max = (uint32_t)((limit.rlim_cur - OTHER_FILES) / nodes);
}

static void open_workers(struct call *call, struct bench *bench)
{
    bool has_text = raft_view_can(call->view, RAFT_CAN_STORE_TEXT);
    const struct raft_span own_command = workload_own_command(call);
    raise_file_limit(call, bench);
    client_pool_open(call, &bench->pool, bench->count, bench);
    client_pool_reserve(&bench->pool, bench->count_max);

    for (uint32_t i = 0; i < bench->count_max; i++) {
        struct bench_worker *worker = &bench->workers[i];
        snprintf(worker->name, sizeof worker->name, "%s%u", has_text ? "bench-" : "",
                 i % bench->plan.clients + 1);
        worker->bench = bench;
        worker->workload = (struct workload){.app = bench->app,
                                             .name = worker->name,
                                             .value = {bench->value, bench->plan.value_bytes},
                                             .target = bench->plan.target,
                                             .own_command = own_command};
        worker->changes = 1; /* make_first_change() uses the number 1. */
    }
}

static void make_first_change(struct client_thread *thread)
{
    struct bench_worker *worker = prepare_worker(thread);
    send_workload(worker, 1, &worker->first);
}

/* Makes the first change of each client's key or topic, which shows that the cluster works. The
 * clients run in parallel, because a link may be slow. */
static void make_first_changes(struct call *call, struct bench *bench)
{
    client_pool_start(&bench->pool, bench->plan.clients, make_first_change);
    client_pool_join(&bench->pool);

    const char *refusal = nullptr;
    for (uint32_t i = 0; i < bench->plan.clients; i++) {
        const struct raft_client_answer *first = &bench->workers[i].first;

        /* workload_check() marks an error of the app in this way: the node has responded, but the
         * command was refused. */
        bool is_store_error =
            first->outcome == RAFT_CLIENT_REFUSED && first->status == RAFT_REPLY_OK;
        if (is_store_error && bench->plan.reads_percent == 100) { /* Reads need no value. */
            refusal = first->why;
        } else if (first->outcome != RAFT_CLIENT_OK) {
            end_program(ask_explain(call, bench->plan.target.only, first));
        }
    }

    if (refusal != nullptr) {
        call_warn(call, "a key was not written, so its reads may find no value: %s", refusal);
    }
}

/* The requests of all threads begin together. */
static void start_requests(struct bench *bench)
{
    (void)prctl(PR_SET_TIMERSLACK, 1UL); /* Without it a thread wakes up to 50 us late. */
    pthread_mutex_lock(&bench->lock);
    client_pool_start(&bench->pool, bench->count, run_worker);
    bench->begin_us = workload_now_us();
    atomic_store(&bench->end_us, bench->begin_us + bench->plan.for_ms * 1000);
    pthread_mutex_unlock(&bench->lock);
}

struct bench *bench_start(struct call *call, const struct bench_plan *plan)
{
    struct bench *bench = raft_calloc(1, sizeof *bench);
    bench->plan = *plan;
    bench->follows_leader = plan->target.only == 0 && plan->target.hint == 0 &&
                            !raft_view_can(call->view, RAFT_CAN_DEDUPLICATE);
    bench->count = plan->clients * plan->outstanding;
    bench->count_max = plan->clients * plan->outstanding_max;
    bench->workers = raft_calloc(bench->count_max, sizeof *bench->workers);
    snprintf(bench->app, sizeof bench->app, "%s", ask_find_app(call));

    /* Some nodes take only numbers as keys and values. */
    memset(bench->value, raft_view_can(call->view, RAFT_CAN_STORE_TEXT) ? 'x' : '1',
           sizeof bench->value);

    (void)pthread_mutex_init(&bench->lock, nullptr); /* Without attributes it cannot fail. */
    bench->stop = eventfd(0, EFD_CLOEXEC);
    bench->saturation = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (bench->stop < 0 || bench->saturation < 0) {
        fatal(call, EXIT_FALSE, "cannot create an eventfd: %s", strerror(errno));
    }

    open_workers(call, bench);
    make_first_changes(call, bench);
    start_requests(bench);
    return bench;
}

int bench_saturation_fd(const struct bench *bench)
{
    return bench->saturation;
}

void bench_grow(struct bench *bench)
{
    eventfd_t signals;
    (void)eventfd_read(bench->saturation, &signals); /* This only resets the descriptor. */

    /* The count is raised first, so that the last new worker can ask for more. */
    bench->count = MIN(bench->count + bench->plan.clients, bench->count_max);
    while (bench->pool.count < bench->count) {
        /* The run continues with the workers it has, and reports what they could not send. */
        if (!client_pool_add(&bench->pool)) {
            bench->count_max = bench->pool.count;
            bench->count = bench->pool.count;
        }
    }
}

uint32_t bench_outstanding(const struct bench *bench)
{
    return howmany(bench->count, bench->plan.clients);
}

uint64_t bench_begin_us(const struct bench *bench)
{
    return bench->begin_us;
}

void bench_take(struct bench *bench, struct bench_stats *stats)
{
    pthread_mutex_lock(&bench->lock);
    *stats = bench->stats;
    memset(&bench->stats, 0, sizeof bench->stats);
    pthread_mutex_unlock(&bench->lock);
}

uint64_t bench_stop(struct bench *bench)
{
    uint64_t now = workload_now_us();
    uint64_t end_us = atomic_load(&bench->end_us);
    end_us = MIN(end_us, now);
    atomic_store(&bench->end_us, end_us);
    (void)eventfd_write(bench->stop, 1); /* The counter cannot overflow. */
    client_pool_join(&bench->pool);

    /* The first request is due at the start, so the count is rounded up. A closed loop has rate
     * 0. */
    uint64_t due = ((end_us - bench->begin_us) * bench->plan.rate + US_PER_S - 1) / US_PER_S;
    uint64_t sent = atomic_load(&bench->sent);
    return due > sent ? due - sent : 0;
}

void bench_free(struct bench **pointer)
{
    struct bench *bench = *pointer;
    client_pool_close(&bench->pool);
    for (uint32_t i = 0; i < bench->count; i++) {
        free(bench->workers[i].command);
    }

    raft_file_close(&bench->stop);
    raft_file_close(&bench->saturation);
    pthread_mutex_destroy(&bench->lock);
    free(bench->workers);
    free(bench);
    *pointer = nullptr;
}
