/* SPDX-License-Identifier: MIT
 *
 * bench: measures how many requests the cluster answers, and how fast. The threads of
 * bench_clients.h send the requests; this file reads the options and prints the statistics.
 */
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "app/kv.h"
#include "base/clock.h"
#include "base/process.h"
#include "base/units.h"
#include "children/exit_watcher.h"
#include "data/bench_clients.h"
#include "data/workload.h"
#include "output/print.h"

enum {
    CLIENTS = 8,
    OUTSTANDING = 1,
    VALUE_BYTES = 128,
    NUMERIC_VALUE_BYTES = 8, /* size of a value if the nodes may accept only numbers */
    FOR_MS = 10000,
    TIMEOUT_MS = 2000,
    IN_FLIGHT_BYTES_MAX = 64 << 20, /* of the values, when --rate adds outstanding requests */
    RATE_MAX = 1000000,
};

static void check_bench(struct call *call);
static int run_bench(struct call *call);

static const struct option_row bench_options[] = {
    COUNT_OPTION(0, "clients", "N", 1, BENCH_REQUESTS_MAX,
                 "number of clients, each with its own key (default: 8)"),
    COUNT_OPTION(0, "outstanding", "N", 1, BENCH_REQUESTS_MAX,
                 "concurrent requests per client (default: 1)"),
    COUNT_OPTION('s', "size", "BYTES", 1, RAFT_KV_VALUE_BYTES_MAX,
                 "size of each value (default: 128)"),
    COUNT_OPTION(0, "reads", "PERCENT", 0, 100,
                 "percentage of requests that are reads (default: 0)"),
    COUNT_OPTION('r', "rate", "N", 1, RATE_MAX,
                 "send N requests per second without waiting for responses"),
    {.kind = OPTION_SECONDS,
     .name = "for",
     .metavar = "T",
     .help = "stop after this time (default: 10s)"},
    TIMEOUT_OPTION("how long to wait for each response (default: 2s)"),
    TEXT_OPTION(0, "at", "NODE", "targets", "send the requests to this node only"),
    TEXT_OPTION(0, "via", "NODE", "targets", "send the requests to this node first"),
    {.kind = OPTION_END},
};

const struct command command_bench = {
    .name = "bench",
    .group = GROUP_DATA,
    .summary = "measure throughput and latency",
    .usage = "",
    .details = "Measures throughput and latency. Percentiles may be up to 1.6% too high. To\n"
               "measure failovers instead, use `bench failover`. Requests go to the leader.\n"
               "\n"
               "By default, each client waits for a response before it sends its next request\n"
               "(closed loop). With `--rate`, requests are scheduled at fixed times (open\n"
               "loop), and latency is measured from the scheduled time. `bench` then adds\n"
               "outstanding requests as needed, up to 1,024, unless you pass `--clients` or\n"
               "`--outstanding`.\n"
               "\n"
               "With `kv`, the clients write and read the keys `bench-1`, `bench-2` and so on.\n"
               "With `bank`, they credit 1 and read the balance. With `queue`, they enqueue and\n"
               "dequeue on topics of those names, and list the topics. Reads are linearizable.\n"
               "Each client first writes once, even with `--reads 100`. For stdio nodes, the\n"
               "values have 8 digits.\n"
               "\n"
               "Exit codes:\n"
               "  3    The cluster stopped.\n"
               "  6    There is no leader, or no request succeeded.\n"
               "  7    The outcome of the first write is unknown.\n"
               "  130  The run was interrupted with Ctrl-C.\n"
               "\n"
               "Examples:\n"
               "  raftctl bench --clients 16 --reads 50 --for 5s",
    .completes = "failover",
    .options = bench_options,
    .flags = COMMAND_LOADS,
    .check = check_bench,
    .run = run_bench,
};

struct result {
    const struct bench_plan *plan;
    struct bench_stats stats;
    double seconds;
    uint32_t outstanding; /* requests that each client could have at the end */
    uint64_t unsent;      /* requests that were due, but found no free client */
    int signal;           /* the one that has ended the run; 0 = none */
    bool is_reader_gone;  /* standard output was closed */
    bool is_cluster_down;
};

static void read_plan(const struct call *call, struct bench_plan *plan)
{
    const struct options *options = &call->options;
    uint64_t timeout_ms = options_number(options, "timeout", TIMEOUT_MS);
    *plan = (struct bench_plan){
        .clients = (uint32_t)options_number(options, "clients", CLIENTS),
        .outstanding = (uint32_t)options_number(options, "outstanding", OUTSTANDING),
        .value_bytes = (uint32_t)options_number(options, "size", VALUE_BYTES),
        .reads_percent = (uint32_t)options_number(options, "reads", 0),
        .rate = options_number(options, "rate", 0),
        .for_ms = options_number(options, "for", FOR_MS),
        .target.timeout_ms = timeout_ms < INT32_MAX ? (uint32_t)timeout_ms : INT32_MAX,
    };

    /* An open loop needs as many outstanding requests as become due during one response time. */
    plan->outstanding_max = plan->outstanding;
    bool is_fixed = options_given(options, "clients") || options_given(options, "outstanding");
    if (plan->rate > 0 && !is_fixed) {
        uint32_t requests = MIN(BENCH_REQUESTS_MAX, IN_FLIGHT_BYTES_MAX / plan->value_bytes);
        plan->outstanding_max = requests / plan->clients;
    }

    if (plan->clients * plan->outstanding > BENCH_REQUESTS_MAX) {
        fatal(
            call, EXIT_USAGE,
            "--clients %u with --outstanding %u means %u concurrent requests, but the limit is %d",
            plan->clients, plan->outstanding, plan->clients * plan->outstanding,
            BENCH_REQUESTS_MAX);
    }

    if (plan->for_ms == 0 || timeout_ms == 0) {
        fatal(call, EXIT_USAGE, "--%s must be greater than 0, such as 500ms or 30s",
              plan->for_ms == 0 ? "for" : "timeout");
    }
}

/* Adds the later statistics to the earlier ones. */
static void add_stats(struct bench_stats *sum, const struct bench_stats *stats)
{
    for (uint32_t i = 0; i < BENCH_KINDS; i++) {
        latency_merge(&sum->latencies[i], &stats->latencies[i]);
    }
    sum->failed += stats->failed;
    if (stats->failed > 0) {
        memcpy(sum->why, stats->why, sizeof sum->why);
    }
}

/* These two return NAN, which is null in JSON, if no request was answered. */
static double percentile_ms(const struct latency *latency, uint32_t thousandths)
{
    return latency->count > 0 ? (double)latency_at(latency, thousandths) / 1000 : NAN;
}

static double max_ms(const struct latency *latency)
{
    return latency->count > 0 ? (double)latency->max_us / 1000 : NAN;
}

static void print_second(const struct call *call, const struct bench_stats *stats, double seconds)
{
    struct latency all = stats->latencies[BENCH_WRITE];
    latency_merge(&all, &stats->latencies[BENCH_READ]);
    double rate = (double)all.count / seconds;

    if (call->quiet) {
        return;
    }

    if (call->json) {
        struct raft_json *json = new_object("raftctl.bench_second/1", nullptr);
        raft_json_add_count(json, "requests", all.count);
        raft_json_add_count(json, "failed", stats->failed);
        raft_json_add_number(json, "rate", rate);
        raft_json_add_number(json, "p50_ms", percentile_ms(&all, 500));
        raft_json_add_number(json, "p99_ms", percentile_ms(&all, 990));
        raft_json_add_number(json, "max_ms", max_ms(&all));
        print_object(json);
    } else if (all.count == 0) {
        printf("0/s  none succeeded  %" PRIu64 " failed\n", stats->failed);
    } else {
        printf("%.0f/s  p50 %.2f ms  p99 %.2f ms  slowest %.1f ms  %" PRIu64 " failed\n", rate,
               percentile_ms(&all, 500), percentile_ms(&all, 990), max_ms(&all), stats->failed);
    }

    (void)fflush(stdout); /* wait_until() notices a closed output. */
}

/* The percentiles in the result, with their column heads and JSON keys. */
static const struct {
    uint32_t thousandths;
    const char *head;
    const char *key;
} percentiles[] = {{500, "p50 ms", "p50_ms"},
                   {900, "p90 ms", "p90_ms"},
                   {990, "p99 ms", "p99_ms"},
                   {999, "p99.9 ms", "p999_ms"}};

enum { PERCENTILES = sizeof percentiles / sizeof percentiles[0] };

static const char *const kinds[BENCH_KINDS] = {[BENCH_WRITE] = "writes", [BENCH_READ] = "reads"};

static void print_json(const struct call *call, const struct result *result)
{
    const struct bench_plan *plan = result->plan;
    struct raft_json *json = new_object("raftctl.bench/1", call->paths.name);
    raft_json_add_string(json, "app", call->view->cluster.app);
    raft_json_add_integer(json, "clients", plan->clients);
    raft_json_add_integer(json, "outstanding", result->outstanding);
    raft_json_add_integer(json, "size", plan->value_bytes);
    raft_json_add_integer(json, "reads_percent", plan->reads_percent);
    raft_json_add_string(json, "loop", plan->rate > 0 ? "open" : "closed");
    if (plan->rate > 0) {
        raft_json_add_count(json, "target_rate", plan->rate);
    }

    raft_json_add_number(json, "seconds", result->seconds);
    raft_json_add_count(json, "failed", result->stats.failed);
    raft_json_add_string(json, "last_failure",
                         result->stats.failed > 0 ? result->stats.why : nullptr);
    raft_json_add_count(json, "unsent", result->unsent);

    for (uint32_t i = 0; i < BENCH_KINDS; i++) {
        const struct latency *latency = &result->stats.latencies[i];
        struct raft_json *kind = raft_json_add_object(json, kinds[i]);
        raft_json_add_count(kind, "requests", latency->count);
        raft_json_add_number(kind, "rate", (double)latency->count / result->seconds);
        for (uint32_t j = 0; j < PERCENTILES; j++) {
            raft_json_add_number(kind, percentiles[j].key,
                                 percentile_ms(latency, percentiles[j].thousandths));
        }
        raft_json_add_number(kind, "max_ms", max_ms(latency));
    }

    print_object(json);
}

static void print_table(const struct call *call, const struct result *result)
{
    struct table table;
    table_init(&table, PERCENTILES + 4); /* with the kind, requests, rate and maximum */
    table.right = ~UINT64_C(1);          /* right-aligns all but the first column */

    table_add(&table, BOLD, "%s", "");
    table_add(&table, BOLD, "REQUESTS");
    table_add(&table, BOLD, "PER SECOND");
    for (uint32_t i = 0; i < PERCENTILES; i++) {
        table_add(&table, BOLD, "%s", percentiles[i].head);
    }
    table_add(&table, BOLD, "max ms");

    for (uint32_t i = 0; i < BENCH_KINDS; i++) {
        const struct latency *latency = &result->stats.latencies[i];
        if (latency->count == 0) {
            continue;
        }

        table_add(&table, PLAIN, "%s", kinds[i]);
        table_add(&table, PLAIN, "%" PRIu64, latency->count);
        table_add(&table, PLAIN, "%.0f", (double)latency->count / result->seconds);
        for (uint32_t j = 0; j < PERCENTILES; j++) {
            table_add(&table, PLAIN, "%.2f", percentile_ms(latency, percentiles[j].thousandths));
        }
        table_add(&table, PLAIN, "%.2f", max_ms(latency));
    }

    table_print(&table, stdout, call->colour);
}

static void print_result(const struct call *call, const struct result *result)
{
    if (call->json) {
        print_json(call, result);
        return;
    }

    print_table(call, result);
    if (result->stats.failed > 0) {
        printf("%" PRIu64 " %s: ", result->stats.failed,
               result->stats.failed == 1 ? "request failed" : "requests failed, the last one");
        raft_text_print(stdout, result->stats.why);
        printf("\n");
    }

    if (result->unsent > 0) {
        bool has_grown = result->outstanding > result->plan->outstanding;
        printf("%" PRIu64 " %s due but not sent, because no client was free: %slower --rate\n",
               result->unsent, result->unsent == 1 ? "request was" : "requests were",
               has_grown ? "" : "raise --clients or ");
    }
}

/* Waits until a time, and meanwhile adds workers as needed. Returns false if a signal arrived or
 * standard output was closed. */
static bool wait_until(struct bench *bench, int signals, uint64_t until_us, struct result *result)
{
    struct signalfd_siginfo info;
    struct pollfd watched[] = {{.fd = signals, .events = POLLIN},
                               output_reader(),
                               {.fd = bench_saturation_fd(bench), .events = POLLIN}};
    for (uint64_t now = workload_now_us(); now < until_us; now = workload_now_us()) {
        if (poll(watched, 3, raft_clock_left_ms((until_us + 999) / 1000)) <= 0) {
            continue; /* The loop checks the clock. */
        }

        if (watched[2].revents != 0) {
            bench_grow(bench);
            continue;
        }

        result->is_reader_gone = watched[1].revents != 0;
        if (watched[0].revents != 0 && read(signals, &info, sizeof info) == (ssize_t)sizeof info) {
            result->signal = (int)info.ssi_signo;
        }
        return false;
    }
    return true;
}

/* Prints each second until the time is over or something ends it. */
static void follow_bench(struct call *call, struct bench *bench, int signals, struct result *result)
{
    uint64_t last_us = bench_begin_us(bench);
    uint64_t end_us = last_us + result->plan->for_ms * 1000;
    while (last_us < end_us && !result->is_cluster_down) {
        struct bench_stats stats;
        uint64_t next_us = last_us + US_PER_S < end_us ? last_us + US_PER_S : end_us;
        if (!wait_until(bench, signals, next_us, result)) {
            return;
        }

        uint64_t now = workload_now_us();
        bench_take(bench, &stats);
        print_second(call, &stats, (double)(now - last_us) / US_PER_S);
        add_stats(&result->stats, &stats);
        last_us = now;

        call_refresh(call);
        result->is_cluster_down = !view_runs(call->view) || call->view->cluster.going_down != 0;
    }
}

static void say_if_limited(const struct call *call, const struct result *result)
{
    const struct bench_plan *plan = result->plan;
    if (result->outstanding > plan->outstanding && result->outstanding == plan->outstanding_max) {
        fflush(stdout);
        say(call,
            "the limit of %u outstanding requests was reached, so the latencies may include "
            "time spent waiting to be sent",
            plan->clients * plan->outstanding_max);
    }
}

static int find_exit_code(struct call *call, const struct result *result)
{
    const struct latency *latencies = result->stats.latencies;
    if (result->signal != 0) {
        return EXIT_SIGNAL + result->signal;
    }
    if (result->is_cluster_down) {
        return call_stopped(call);
    }
    return latencies[BENCH_WRITE].count + latencies[BENCH_READ].count > 0
               ? EXIT_DONE
               : complain(call, EXIT_NO_LEADER, "no request succeeded");
}

/* Runs the benchmark. The first signal stops the requests; a second one ends the program at once.
 */
static int measure(struct call *call, struct bench *bench, const struct bench_plan *plan)
{
    struct result result = {.plan = plan};
    struct bench_stats stats;
    sigset_t former;
    int signals = raft_process_catch((const int[]){SIGINT, SIGTERM, SIGHUP, 0}, &former);
    if (signals < 0) {
        fatal(call, EXIT_FALSE, "cannot watch signals: %s", strerror(errno));
    }

    follow_bench(call, bench, signals, &result);
    close(signals);
    (void)sigprocmask(SIG_SETMASK, &former, nullptr); /* Valid: cannot fail. */

    uint64_t stop_us = workload_now_us();
    result.unsent = bench_stop(bench);
    result.outstanding = bench_outstanding(bench);
    bench_take(bench, &stats);
    add_stats(&result.stats, &stats);

    /* Requests that succeed after the stop are counted, so their time must count too. */
    uint64_t end_us = MAX(stop_us, stats.last_success_us);
    result.seconds = (double)(end_us - bench_begin_us(bench)) / US_PER_S;

    if (result.is_reader_gone) {
        return EXIT_DONE;
    }
    print_result(call, &result);
    say_if_limited(call, &result);
    return find_exit_code(call, &result);
}

static void check_bench(struct call *call)
{
    struct bench_plan plan;
    read_plan(call, &plan);
    ask_check_nodes(call);
}

static int run_bench(struct call *call)
{
    struct asking asking;
    struct bench_plan plan;
    bool has_size = options_given(&call->options, "size");
    read_plan(call, &plan);

    ask_open(call, true, &asking);
    ask_check_recipe(call, plan.reads_percent < 100 ? "put" : "get");

    if (raft_view_kind(call->view) == RAFT_KIND_EMBEDDED && !ask_uses_service(call) &&
        (has_size || plan.reads_percent > 0)) {
        fatal(call, EXIT_USAGE,
              "cluster %s runs embedded nodes, which only get the command of up --write; omit "
              "--size and --reads",
              call->paths.name);
    }

    if (has_size && strcmp(call->view->cluster.app, "bank") == 0) {
        fatal(call, EXIT_USAGE,
              "--size: cluster %s runs the bank app, which stores no values; omit this option",
              call->paths.name);
    }

    if (!has_size && !raft_view_can(call->view, RAFT_CAN_STORE_TEXT)) {
        plan.value_bytes = NUMERIC_VALUE_BYTES;
    }
    plan.target.hint = asking.target.hint;
    plan.target.only = asking.target.only;

    struct bench *bench = bench_start(call, &plan);
    int code = measure(call, bench, &plan);
    bench_free(&bench);
    ask_close(&asking);
    return code;
}
