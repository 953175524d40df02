/* SPDX-License-Identifier: MIT
 *
 * load: writes entries at a steady rate, and prints once a second how it went.
 */
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>

#include "base/units.h"
#include "children/exit_watcher.h"
#include "data/ask.h"
#include "data/down_watcher.h"
#include "data/timekeeper.h"
#include "data/workload.h"
#include "shm/run.h"

enum { RATE_DEFAULT = 100, RATE_MAX = 100000 };
enum { ANSWER_MS = 2000 };

static int run_load(struct call *call);

static const struct option_row load_options[] = {
    COUNT_OPTION('r', "rate", "N", 1, RATE_MAX, "entries per second (default: 100)"),
    {.kind = OPTION_SECONDS, .name = "for", .metavar = "T", .help = "stop after this time"},
    TEXT_OPTION(0, "at", "NODE", "targets", "send the requests to this node only"),
    TEXT_OPTION(0, "via", "NODE", "targets", "send the requests to this node first"),
    {.kind = OPTION_END},
};

const struct command command_load = {
    .name = "load",
    .group = GROUP_DATA,
    .summary = "generate a steady stream of writes",
    .usage = "",
    .details = "Writes continuously until you press Ctrl-C, `--for` expires or the cluster\n"
               "stops. Depending on the app, it writes the key `load`, credits 1, or enqueues\n"
               "and dequeues a message on the topic `load`. For embedded nodes, it runs the\n"
               "`put` step of the cluster file, or sends the command given to `up --write`.\n"
               "\n"
               "`load` does not read its writes back. To find out whether an operation loses\n"
               "writes, run `raftctl chaos --faults none` during it instead.\n"
               "\n"
               "`load` sends one write at a time, with a timeout of 2 s, and warns if it cannot\n"
               "reach the requested rate. For concurrent writes, use `bench --rate`.\n"
               "\n"
               "On a socket server, `load` also measures the outages, unless you pass `--at`.\n"
               "While a write hangs there, it sends copies of it to all nodes.\n"
               "\n"
               "It prints the rate every second. At the end it prints the totals and the longest\n"
               "stall to stderr. The exit code is 6 if no write was acknowledged.\n"
               "\n"
               "Examples:\n"
               "  raftctl load --rate 50 --for 10s",
    .options = load_options,
    .flags = COMMAND_LOADS,
    .check = ask_check_nodes,
    .run = run_load,
};

/* What happened since the last line was printed. */
struct load_tally {
    uint64_t begun_us;
    uint64_t written;
    uint64_t failed;
    uint64_t unknown; /* of those that have failed: they may have been applied */
    uint64_t slowest_us;
    char why[ASK_REASON_BYTES]; /* of the last failure */
    /* A stall lasts from the start of a write until it, or a later one, succeeds. */
    uint64_t stalled_us;       /* when the present one began; 0 = there is none */
    uint64_t longest_stall_us; /* of the whole run */
    bool has_warned_of_rate;   /* in the sum only */
};

static volatile sig_atomic_t caught_signal;
static struct raft_client *_Atomic writing_client;
static struct down_watcher *watcher;
static struct timekeeper *timekeeper;
static raft_id rescuer; /* the node that has acknowledged a copy of the last write; 0 = none */
static uint64_t written_restore = UINT64_MAX; /* raft_shm_restored() at the last successful write */
static struct raft_span own_command;          /* see struct workload */

/* Has the user ended the load, by a signal or by `down`? */
static bool is_ended(void)
{
    return caught_signal != 0 || down_watcher_is_down(watcher);
}

static void note_signal(int number)
{
    caught_signal = number;
    if (writing_client != nullptr) {
        raft_client_abort(writing_client); /* It only stores an atomic number. */
    }
}

/* The first signal ends the writes, a second one the program. Ignored signals stay ignored. */
static void catch_once(int number)
{
    struct sigaction action;
    if (sigaction(number, nullptr, &action) == 0 && action.sa_handler != SIG_IGN) {
        action = (struct sigaction){.sa_handler = note_signal, .sa_flags = (int)SA_RESETHAND};
        (void)sigaction(number, &action, nullptr); /* Valid: cannot fail. */
    }
}

/* Some programs accept only numbers as keys. */
static const char *choose_key(const struct call *call)
{
    return raft_view_can(call->view, RAFT_CAN_STORE_TEXT) ? "load" : "1";
}

/* Sends write `number` and counts its result. Until a write has succeeded on the present data, it
 * sends write 1 again, because that one creates the topic of a queue. */
static void write_entry(struct call *call, const struct asking *asking, uint64_t number,
                        struct load_tally *tally)
{
    uint64_t restored = raft_shm_restored(call->shm);
    bool has_written = written_restore == restored;
    struct workload workload = {.app = ask_find_app(call),
                                .name = choose_key(call),
                                .client = asking->client,
                                .target = asking->target,
                                .own_command = own_command};
    workload.target.timeout_ms = ANSWER_MS;

    /* The client returns to the last node that acknowledged a write. If that is a leader which was
     * cut off and does not step down, every further write would time out there. */
    bool has_failed = tally->stalled_us != 0;
    if ((number == 1 || has_failed) && workload.target.hint == 0) {
        call_refresh(call);
        workload.target.hint = call->view->leader;
    } else if (rescuer != 0) {
        workload.target.hint = rescuer;
    }

    struct raft_client_answer answer;
    uint64_t begun = workload_now_us();
    timekeeper_begin_write(timekeeper, asking->client, number);
    uint64_t duration_us = workload_write(workload, has_written ? number : 1, number, &answer);
    rescuer = timekeeper_end_write(timekeeper);

    if (answer.outcome == RAFT_CLIENT_OK) {
        timekeeper_note_ack(timekeeper, duration_us);
    } else if (rescuer != 0) {
        answer.outcome = RAFT_CLIENT_OK;
    }

    if (tally->stalled_us == 0) {
        tally->stalled_us = begun;
    }
    tally->longest_stall_us = MAX(tally->longest_stall_us, begun + duration_us - tally->stalled_us);

    if (answer.outcome == RAFT_CLIENT_OK) {
        written_restore = restored;
        tally->written++;
        tally->stalled_us = 0;
    } else if (is_ended()) {
        return; /* The user has ended this write; it has not failed. */
    } else {
        tally->failed++;
        ask_describe_failure(&answer, tally->why);
    }
    if (answer.outcome == RAFT_CLIENT_UNKNOWN) {
        tally->unknown++;
    }
    tally->slowest_us = MAX(tally->slowest_us, duration_us);
}

static void print_tally(const struct call *call, const struct load_tally *tally)
{
    double seconds = (double)(workload_now_us() - tally->begun_us) / US_PER_S;
    double rate = seconds > 0 ? (double)tally->written / seconds : 0;

    if (call->json) {
        struct raft_json *json = new_object("raftctl.load/1", nullptr);
        raft_json_add_count(json, "written", tally->written);
        raft_json_add_count(json, "failed", tally->failed);
        raft_json_add_count(json, "unknown", tally->unknown);
        raft_json_add_string(json, "last_failure", tally->failed > 0 ? tally->why : nullptr);
        raft_json_add_number(json, "rate", rate);
        raft_json_add_number(json, "slowest_ms", (double)tally->slowest_us / 1000);
        raft_json_add_number(json, "longest_stall_ms", (double)tally->longest_stall_us / 1000);
        print_object(json);
    } else if (!call->quiet) {
        printf("%.0f/s  slowest %.1f ms  %" PRIu64 " failed", rate,
               (double)tally->slowest_us / 1000, tally->failed);
        if (tally->unknown > 0) {
            printf(" (%" PRIu64 " may have been applied)", tally->unknown);
        }
        printf("\n");
    }

    (void)fflush(stdout); /* A closed output ends the loop. */
}

/* Warns once if the writes of a second or more all succeed, but stay a tenth below the rate. The
 * slowest write is left out, so that one failover gives no warning. */
static void check_rate(const struct call *call, const struct load_tally *tally,
                       struct load_tally *sum)
{
    uint64_t wanted = options_number(&call->options, "rate", RATE_DEFAULT);
    uint64_t duration_us = workload_now_us() - tally->begun_us;

    /* A period that was short, was ended by the user or had a failure says nothing about the rate
     * that the cluster can reach. */
    if (sum->has_warned_of_rate || call->json || is_ended() || tally->failed > 0 ||
        duration_us < US_PER_S) {
        return;
    }

    double due = (double)wanted * (double)(duration_us - tally->slowest_us) / US_PER_S;
    if ((double)tally->written < 0.9 * due) {
        sum->has_warned_of_rate = true;
        call_warn(call,
                  "the rate is %.1f/s, not %" PRIu64
                  "/s: load waits for each response (bench --rate sends several writes at once)",
                  (double)tally->written * US_PER_S / (double)duration_us, wanted);
    }
}

/* Prints a tally, adds it to the sum, and begins the next one. */
static void end_tally(const struct call *call, struct load_tally *tally, struct load_tally *sum)
{
    print_tally(call, tally);
    check_rate(call, tally, sum);

    if (tally->failed > 0 && strcmp(tally->why, sum->why) != 0) { /* a new reason */
        memcpy(sum->why, tally->why, sizeof sum->why);
        if (!call->json) {
            call_warn(call, "a write failed: %s", sum->why);
        }
    }

    sum->written += tally->written;
    sum->unknown += tally->unknown;
    sum->failed += tally->failed;
    sum->slowest_us = MAX(sum->slowest_us, tally->slowest_us);
    *tally = (struct load_tally){.begun_us = workload_now_us(),
                                 .stalled_us = tally->stalled_us,
                                 .longest_stall_us = tally->longest_stall_us};
}

static void print_sum(const struct call *call, const struct load_tally *sum)
{
    char unknown[64] = "";
    if (sum->unknown > 0) {
        append(unknown, sizeof unknown, " (%" PRIu64 " may have been applied)", sum->unknown);
    }
    say(call, "%" PRIu64 " written in %.1f s, %" PRIu64 " failed%s; longest stall %.1f ms",
        sum->written, (double)(workload_now_us() - sum->begun_us) / US_PER_S, sum->failed, unknown,
        (double)sum->longest_stall_us / 1000);
}

static uint64_t find_period_us(const struct call *call)
{
    return US_PER_S / options_number(&call->options, "rate", RATE_DEFAULT);
}

/* Writes until the time is over or the reader of the output has left. Returns the sum. */
static struct load_tally write_entries(struct call *call, const struct asking *asking)
{
    uint64_t period_us = find_period_us(call);
    uint64_t for_ms = call_duration(call);
    uint64_t next_us = workload_now_us();
    uint64_t end_us = for_ms > 0 ? next_us + for_ms * 1000 : UINT64_MAX;
    struct load_tally tally = {.begun_us = next_us};
    struct pollfd output = output_reader();
    uint64_t number = 0;
    struct load_tally sum = {.begun_us = next_us};

    for (uint64_t now = next_us; now < end_us && !is_ended(); now = workload_now_us()) {
        uint64_t wake_us = next_us < end_us ? next_us : end_us;
        uint64_t left_ms = wake_us > now ? (wake_us - now) / 1000 : 0;

        /* Sleeps until the next write is due. A closed output ends the poll and the loop. */
        if (poll(&output, 1, (int)left_ms) > 0 || next_us >= end_us || is_ended()) {
            break;
        }

        write_entry(call, asking, ++number, &tally);
        bool has_stalled = next_us + US_PER_S < now; /* The missed requests are left out. */
        next_us = has_stalled ? now : next_us + period_us;

        if (workload_now_us() >= tally.begun_us + US_PER_S) {
            end_tally(call, &tally, &sum);
        }
    }

    if (tally.written + tally.failed > 0) {
        end_tally(call, &tally, &sum);
    }

    check_rate(call, &sum, &sum);
    sum.longest_stall_us = tally.longest_stall_us;
    return sum;
}

static int run_load(struct call *call)
{
    struct asking asking;
    ask_open(call, true, &asking);
    ask_check_recipe(call, "put");
    own_command = workload_own_command(call);

    writing_client = asking.client;
    catch_once(SIGINT);
    catch_once(SIGTERM);
    watcher = down_watcher_start(call, asking.client);

    /* What one node refuses is no outage. */
    if (asking.target.only == 0) {
        timekeeper = timekeeper_start(call, choose_key(call), find_period_us(call));
    }

    const struct load_tally sum = write_entries(call, &asking);
    timekeeper_stop(&timekeeper);
    if (down_watcher_is_down(watcher)) {
        say(call, "cluster %s is down", call->paths.name);
    }

    down_watcher_stop(&watcher);
    writing_client = nullptr;
    ask_close(&asking);

    if (sum.written > 0) {
        print_sum(call, &sum);
    }
    if (caught_signal != 0) {
        (void)raise(caught_signal); /* A shell ends its loop only if the signal ends the command. */
    }

    if (sum.written == 0 && sum.unknown > 0) {
        return complain(call, EXIT_NO_LEADER,
                        "no write was acknowledged; %" PRIu64 " may have been applied",
                        sum.unknown);
    }

    /* A write that was under way at the end is not counted, and may have been applied. */
    return sum.written > 0 ? EXIT_DONE
                           : complain(call, EXIT_NO_LEADER, "no write was acknowledged");
}
