/* SPDX-License-Identifier: MIT
 *
 * chaos: kills and pauses nodes and breaks their network, as a seed says, and checks the safety of
 * the cluster meanwhile (view/checks.h). At the end the cluster must work again.
 *
 * run_chaos() prepares the run and plays the planned situations (planned/table.h), run_faults()
 * makes the faults of the plan (random/draw.h), and final/finish.h undoes them and runs the last
 * tests. run.h has struct chaos.
 *
 * The "last tests" check the healed cluster after the random faults. The "guard" is a process that
 * undoes the faults if this one dies.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/process.h"
#include "chaos/absent_peers.h"
#include "chaos/act.h"
#include "chaos/clients/listed.h"
#include "chaos/clients/recipe_test.h"
#include "chaos/events.h"
#include "chaos/final/finish.h"
#include "chaos/needed.h"
#include "chaos/planned/leases.h"
#include "chaos/planned/rows.h"
#include "chaos/planned/table.h"
#include "chaos/random/apply.h"
#include "chaos/random/disks.h"
#include "chaos/setup.h"
#include "chaos/user_faults.h"
#include "chaos/watch.h"
#include "command/test_warnings.h"
#include "inject/disk_faults.h"
#include "output/output_file.h"
#include "spec/spec_faults.h"

enum {
    FOR_DEFAULT_MS = 60 * 1000,
    RANDOM_MS_MIN = 30 * 1000, /* of random faults after the situations, without --for */
    RESTORE_POLL_MS = 50
};

static void check_chaos(struct call *call);
static int run_chaos(struct call *call);

static const struct option_row chaos_options[] = {
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help = "seed for all faults (default: random, and printed)",
     .env = "RAFTCTL_SEED"},
    {.kind = OPTION_SECONDS,
     .name = "for",
     .metavar = "T",
     .help = "stop after this time (default: 60s, or longer if the planned situations need it)"},
    LIST_OPTION(0, "faults", "LIST", "all|none|" CHAOS_NAMES,
                "faults to inject: all, none or a list of names; -NAME excludes a fault"),
    {.kind = OPTION_COUNT,
     .name = "clients",
     .metavar = "N",
     .help = "number of clients that send and check requests (default: 3 for stdio nodes and "
             "socket servers)",
     .min = 1,
     .max = CHAOS_CLIENTS_MAX},
    {.kind = OPTION_SECONDS,
     .letter = 't',
     .name = "timeout",
     .metavar = "T",
     .help = "how long a majority may be stalled (default: at least 60s)"},
    TEXT_OPTION(0, "save", "FILE", "files",
                "where to save the evidence of a failed check (default: chaos-S.json)"),
    {.kind = OPTION_FLAG,
     .name = "situations",
     .help = "run only the planned situations, without a time limit"},
    {.kind = OPTION_END},
};

const struct command command_chaos = {
    .name = "chaos",
    .group = GROUP_FAULTS,
    .summary = "inject faults and check the cluster",
    .usage = "",
    .details = "Kills and pauses nodes, and cuts and degrades links, while checking Raft's\n"
               "invariants. At the end, it undoes its own faults, and the cluster must recover.\n"
               "Ctrl-C ends the run early with a verdict; a second Ctrl-C ends it without one.\n"
               "`-v` shows each check. See `raftctl help raftctl-chaos`.\n"
               "\n"
               "With `--faults none`, it injects nothing, and checks its writes while you\n"
               "rehearse an operation or inject faults yourself.\n"
               "\n"
               "Stdio nodes and socket servers first go through scripted scenarios, called\n"
               "planned situations. So does an embedded service, if its cluster file has `put`\n"
               "and `get` steps. Whenever raftctl can write and read keys on one of these three\n"
               "kinds of nodes, `chaos` also runs clients, and checks that no acknowledged write\n"
               "is lost. The clients use numbers above 1000000 as keys.\n"
               "\n"
               "The faults are `crash`, `pause`, `partition`, `loss`, `duplicate`, `reorder`,\n"
               "`corrupt` and `clock`. `up --disk-faults` adds `power`, `hold`, `delay`, `torn`\n"
               "and `full`. For the default selection, see \"Random faults\" in\n"
               "`raftctl help raftctl-chaos`.\n"
               "\n"
               "Exit codes:\n"
               "  10  A check failed.\n"
               "  11  Safety or recovery could not be checked.\n"
               "  12  A majority failed to elect a leader or to accept a write, or a node did\n"
               "      not catch up.\n"
               "  20  A node crashed by itself, or was killed by a breakpoint.\n"
               "\n"
               "Examples:\n"
               "  raftctl chaos --for 30s --clients 3\n"
               "  raftctl chaos --seed 7 --faults crash,partition",
    .options = chaos_options,
    .flags = COMMAND_JUDGES | COMMAND_RANDOM_FAULTS,
    .args_max = 1, /* for a better error */
    .check = check_chaos,
    .run = run_chaos,
};

/* Returns how often the supervisor has started nodes again without a command. */
static uint64_t count_own_restarts(const struct raft_view *view)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        count += view->nodes[i].service.restarts;
    }
    return count;
}

/* The times of the plan count from now, so the seed draws the same faults as without situations. */
static int run_faults(struct chaos *chaos, uint64_t for_ms)
{
    uint64_t begin_ms = chaos->has_rows ? chaos_now_ms(chaos) : 0;
    chaos->planned = chaos_count_faults(chaos);

    /* Consul and ZooKeeper never sync some files of their first start. */
    int code =
        (chaos->plan.disks & CHAOS_CUTS) != 0 ? chaos_act(chaos, "disk all sync") : EXIT_DONE;

    while (chaos_goes_on(chaos, code) && chaos_now_ms(chaos) < for_ms) {
        uint32_t changes = chaos->node_changes;
        uint64_t restarts = count_own_restarts(chaos->call->view);
        code = chaos_revive_nodes(chaos, false);
        if (code == EXIT_DONE && chaos->next.at_ms <= chaos_now_ms(chaos) - begin_ms) {
            code = chaos_make_next(chaos);
            chaos->drawn = chaos_count_faults(chaos) - chaos->planned;
            chaos_plan_next(&chaos->plan, chaos_choose_faults(chaos), &chaos->next);
        }

        int watch_code = chaos_watch(chaos);

        /* Ignores a failed command if the nodes have just changed: it may name one that was
         * removed, or that has exited and waits for its restart. */
        bool has_exited = count_own_restarts(chaos->call->view) != restarts;
        if (watch_code != EXIT_DONE || chaos->node_changes != changes || has_exited) {
            code = watch_code;
        }
    }
    return code;
}

/* Is it a user's program that has ended by itself, or a node that waits for its restart? */
static bool has_died_before(const struct raft_view_node *node)
{
    if (node->process == RAFT_SHM_PROCESS_BACKOFF) {
        return true;
    }
    return node->process == RAFT_SHM_PROCESS_DOWN && node->service.exit_asked == 0 &&
           node->service.exit_code == RAFT_SHM_EXIT_PROGRAM;
}

/* A node takes part if it runs, or if it has died. The run starts a dead one before its first
 * fault. */
static void consider_node(struct chaos *chaos, const struct raft_view_node *node)
{
    struct raft_target *nodes = &chaos->before.nodes;

    /* A node that is no member was removed while it was down. */
    if (has_died_before(node) && node->member != 0) {
        say(chaos->call, "n%u died before this run%s%s", node->id,
            node->service.failure[0] != 0 ? ": " : "", node->service.failure);
        chaos->nodes[nodes->count].until_ms = 1; /* so that chaos_revive_nodes() starts it */
        chaos->nodes[nodes->count].is_killed = true;
    } else if (node->process != RAFT_SHM_PROCESS_UP) {
        return;
    }

    chaos->plan.ids[nodes->count] = node->id;
    nodes->ids[nodes->count++] = node->id;
}

static void record_state_before(struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        chaos->former_ids[view->nodes[i].slot] = view->nodes[i].id;
        consider_node(chaos, &view->nodes[i]);
    }

    chaos->plan.count = chaos->before.nodes.count;
    chaos->run_seq = view->seq;
    chaos_record_begin(chaos);
}

/* Ends the program if the cluster is not fit for a run. */
static void refuse_unfit_cluster(const struct chaos *chaos)
{
    const struct call *call = chaos->call;
    if (call->view->frozen) {
        fatal(call, EXIT_REFUSED, "the cluster is frozen (resume it with raftctl thaw)");
    }
    if (chaos->plays_only_situations && !raft_view_has_votes(call->view)) {
        fatal(call, EXIT_REFUSED,
              "--situations: these test Raft, and the nodes of an application do not vote");
    }
    if (chaos->before.nodes.count == 0) {
        fatal(call, EXIT_FALSE, "no node is up (start the nodes with raftctl start all)");
    }

    for (uint32_t i = 0; i < call->view->nodes_count && !call->view->has_quorum; i++) {
        if (raft_view_lacks_vote(&call->view->nodes[i])) {
            fatal(call, EXIT_NOT_LIVE,
                  "there is no quorum, and n%u has no vote (see raftctl status)",
                  call->view->nodes[i].id);
        }
    }
}

static void read_options(struct chaos *chaos, struct raft_fault_list *list)
{
    const struct call *call = chaos->call;
    const char *faults = options_text(&call->options, "faults", "all");
    chaos->seed = options_number(&call->options, "seed", raft_random_system() >> 32);

    /* Without --faults, crashes wait until chaos_choose_faults() sees that a node has a file. */
    chaos->lacks_files = !options_given(&call->options, "faults");

    if (call->argc > 0) {
        uint64_t ms = 0;
        fatal(call, EXIT_USAGE, "unexpected argument \"%s\"; to set the duration, use --for %s",
              call->argv[0], options_duration(call->argv[0], 1000, &ms) ? call->argv[0] : "T");
    }

    bool is_list = raft_fault_list_read(faults, list, nullptr, 0);
    const char *excess = raft_fault_list_excess(
        list, (struct raft_fault_set){.kinds = CHAOS_ALL | CHAOS_DISKS | RAFT_FAULT_BIT(CLOCK)});
    chaos->faults = list->chosen.kinds & CHAOS_ALL;

    /* A fault that chaos cannot draw is an error, but only a warning in a list with "all". */
    if (is_list && excess != nullptr && list->has_all) {
        call_warn(call, "--faults: ignoring %s: chaos supports only " CHAOS_NAMES, excess);
    } else if (!is_list || excess != nullptr) {
        fatal(call, EXIT_USAGE,
              "--faults: invalid list \"%s\": expected any of " CHAOS_NAMES
              " (examples: crash,pause or all,-crash)",
              faults);
    }

    chaos->plays_only_situations = options_given(&call->options, "situations");
    if (chaos->plays_only_situations) {
        call_warn_ignored(call, "--situations", "for seed clients");
    } else if (options_number(&call->options, "for", 1) == 0) {
        fatal(call, EXIT_USAGE, "--for: the duration must be positive, such as 30s or 10m");
    }
}

static void choose_clocks(struct chaos *chaos, const struct raft_fault_list *list)
{
    if ((list->chosen.kinds & RAFT_FAULT_BIT(CLOCK)) == 0) {
        return;
    }

    fault_require(chaos->call, RAFT_FAULT_CLOCK);
    chaos->plan.has_clocks = true;
    chaos->plan.has_dates =
        raft_spec_fault_place(chaos->call->view->cluster.lacks) != RAFT_FAULT_IN_NODES;
}

/* Returns the number of clients, and sets chaos->app. Without digests, only the answers to clients
 * show whether the nodes keep their data, so such nodes always get some. So does the port of an
 * embedding program. */
static uint32_t choose_clients(struct chaos *chaos)
{
    const struct call *call = chaos->call;
    if (chaos->plays_only_situations) { /* They have clients of their own. */
        return 0;
    }

    bool lacks_steps = chaos->recipe != nullptr && !chaos_has_data(chaos->recipe);
    bool asks_node = chaos_is_native(chaos) && chaos->recipe == nullptr;
    uint64_t count =
        options_number(&call->options, "clients", asks_node || lacks_steps ? 0 : CHAOS_CLIENTS);
    if (count > 0 && lacks_steps) {
        fatal(call, EXIT_REFUSED,
              "--clients requires a recipe with put and get steps (see raftctl help recipes)");
    }

    if (count > 0 && asks_node && !app_find(call->view->cluster.app, &chaos->app)) {
        fatal(call, EXIT_REFUSED, "--clients requires the kv, queue or bank app, not %s",
              call->view->cluster.app);
    }
    return (uint32_t)count;
}

/* Tries the requests of a recipe, and starts the clients. */
static int start_clients(struct chaos *chaos, uint32_t count, uint64_t for_ms)
{
    const struct raft_recipe *recipe = chaos->recipe;
    int code = EXIT_DONE;
    if (recipe != nullptr && chaos_has_data(recipe)) {
        chaos_user_faults_begin(chaos);
        code = chaos_trial(chaos);
    }

    struct chaos_writers *writers = &chaos->writers;
    writers->is_passive = chaos_is_passive(chaos);
    writers->begin_ms = raft_clock_ms();

    bool has_writers = false;
    if (count > 0) {
        chaos->clients =
            chaos_clients_start(chaos->call, &chaos->before.nodes, recipe, chaos->app, count);
        writers->clients = chaos->clients;
        writers->begin_ms = chaos->clients->begin_ms;
        has_writers = chaos->app != APP_BANK;
    } else if (recipe != nullptr && chaos_can_put(chaos) && !chaos_has_data(recipe)) {
        writers->is_listed =
            recipe->list.source != RAFT_RECIPE_NONE && !chaos->plays_only_situations;
        if (writers->is_listed) {
            code = chaos_list_try(chaos);
            writers->begin_ms = raft_clock_ms();
        }
        has_writers = true;
    } else if (chaos->kind == RAFT_KIND_EMBEDDED) {
        static struct raft_spec spec; /* static because it is large */
        must(call_spec(chaos->call, &spec));
        writers->own_command = (struct raft_span){spec.write, strlen(spec.write)};
        has_writers = spec.write[0] != 0;
    }

    if (has_writers) {
        chaos_writers_start(chaos->call, writers, &chaos->before.nodes, for_ms);
    }

    chaos->begin_ms = raft_clock_ms(); /* Reserving the keys has waited for a disk sync. */
    return code;
}

static int play(struct chaos *chaos, uint64_t for_ms)
{
    if (chaos->plays_only_situations) {
        return chaos_situations_play(chaos, UINT64_MAX);
    }

    /* The situations would only test our own Raft, unless a service answers the requests. */
    bool has_service = chaos->recipe != nullptr && chaos_has_data(chaos->recipe);
    if (chaos_is_native(chaos) && !has_service) {
        return run_faults(chaos, for_ms);
    }

    if (!chaos_has_votes(chaos) && options_given(&chaos->call->options, "faults")) {
        return run_faults(chaos, for_ms);
    }

    /* With --for, the situations get the first half of the time. */
    bool has_limit = options_given(&chaos->call->options, "for");
    uint64_t limit_ms = has_limit ? for_ms / 2 : UINT64_MAX;
    int code = chaos_has_votes(chaos) ? chaos_situations_play(chaos, limit_ms)
                                      : chaos_leases_play(chaos, limit_ms);
    if (code != EXIT_DONE || chaos_rows_count(chaos, CHAOS_FAILED) > 0) {
        return code;
    }

    /* The situations of a slow server may have used the whole time, and all keys. */
    if (!has_limit) {
        uint64_t now_ms = chaos_now_ms(chaos);
        for_ms = MAX(for_ms, now_ms + RANDOM_MS_MIN);
        chaos_writers_renew(&chaos->writers, for_ms - now_ms);
    }
    return run_faults(chaos, for_ms);
}

static void announce(const struct chaos *chaos)
{
    const struct call *call = chaos->call;
    char what[32] = "planned situations";
    if (!chaos->plays_only_situations) {
        (void)snprintf(what, sizeof what, "seed %" PRIu64, chaos->seed);
    }
    say(call, "%s, %u node%s%s", what, chaos->plan.count, raft_plural(chaos->plan.count),
        chaos->plan.count < call->view->nodes_count
            ? "; the others are not running and will not be started"
            : "");
}

static void check_chaos(struct call *call)
{
    output_check_option(call, "save", OUTPUT_EVIDENCE);

    /* A real call reads the options at its start, and keeps what it has read. */
    if (call->is_rehearsal) {
        struct raft_fault_list list;
        read_options(&(struct chaos){.call = call}, &list);
    }
}

/* A restore discards later writes, so it divides the run into parts. Each has its own verdict. */
struct chaos_parts {
    struct read_listener listener;
    uint64_t left_ms; /* of --for */
    bool had_faults;
    bool had_responses;
    bool had_writes; /* that were acknowledged */
    bool awaits_restore;
    bool checks_user_faults;
};

/* A shell starts a background job before its next command, however late the job then runs. Returns
 * the time since that start, which the kernel rounds down to a tick. */
static uint64_t find_age_ns(void)
{
    char state;
    uint64_t ticks;
    if (!raft_process_read_state(getpid(), &state, &ticks)) {
        return 0;
    }

    uint64_t start_ns = (ticks + 1) * (1000000000 / (uint64_t)sysconf(_SC_CLK_TCK));
    uint64_t now_ns = raft_clock_read(CLOCK_BOOTTIME);
    return now_ns - MIN(start_ns, now_ns);
}

static int run_part(struct call *call, struct chaos_parts *parts)
{
    struct chaos chaos = {.call = call,
                          .had_faults = parts->had_faults,
                          .had_responses = parts->had_responses,
                          .writers.lock = PTHREAD_MUTEX_INITIALIZER};
    uint64_t for_ms = parts->left_ms;
    struct raft_fault_list list;
    read_options(&chaos, &list);

    must(call_open(call, false));
    if (!parts->listener.is_open) {
        parts->listener = read_request_listen(call);
    }
    chaos.listener = parts->listener;
    chaos.since_ns = raft_shm_wall(call->shm) - (parts->awaits_restore ? 0 : find_age_ns());

    /* The writes before a restore precede every later fault. */
    if (parts->had_writes) {
        chaos.since_ns = UINT64_MAX;
    }

    chaos.kind = raft_view_kind(call->view);
    if (!raft_view_has_votes(call->view)) {
        chaos.lacks_files = false; /* An application may keep all its data elsewhere. */
    }
    chaos_choose(&chaos);
    chaos_disks_choose(&chaos, &list);
    choose_clocks(&chaos, &list);
    uint32_t clients = choose_clients(&chaos);

    chaos.period =
        (struct period){.owns_faults = true, .has_compared = true, .names_remarks = true};
    period_cover(&chaos.period, call, call->paths.name);
    record_state_before(&chaos);
    refuse_unfit_cluster(&chaos);
    chaos_needed_begin(&chaos);
    chaos_refuse_absent_peers(call);
    (void)chaos_choose_faults(&chaos); /* Sets lacks_files, also for a run that ends early. */

    script_child_open(call, &chaos.child);
    chaos.guard_file = undo_guard_start(call, &chaos.own, &chaos.guard);
    announce(&chaos);
    chaos_announce_patience(&chaos);

    raft_view_checks_init(&chaos.checks);
    raft_view_checks_keep(&chaos.checks, call->shm); /* Earlier passes do not count for this run. */
    raft_view_checks_read(&chaos.checks, call->shm);
    chaos.failed_before = check_count_failed(&chaos.checks);

    chaos_plan_begin(&chaos.plan, chaos.seed, call->view->cluster.election_timeout / 1000);

    /* A program or server may have a special first fault. Otherwise the first one is drawn. */
    if (chaos_is_native(&chaos) ||
        !chaos_plan_begin_program(&chaos.plan, chaos.faults, for_ms, &chaos.next)) {
        chaos_plan_next(&chaos.plan, chaos_choose_faults(&chaos), &chaos.next);
    }

    chaos.begin_ms = raft_clock_ms();
    int code = chaos_revive_nodes(&chaos, true);
    if (code == EXIT_DONE) {
        code = start_clients(&chaos, clients, for_ms);
    }
    if (code == EXIT_DONE) {
        code = play(&chaos, for_ms);
    }

    /* The test may rely on these writers for a later fault, whose command then adds a note. */
    parts->checks_user_faults = chaos_checks_user_faults(&chaos);
    bool ends_before_test = !chaos_awaits_restore(&chaos) && chaos.request != READ_REQUEST_TEST_END;
    if (parts->checks_user_faults && ends_before_test) {
        (void)test_repeats(TEST_STEP_WRITERS_ENDED); /* It only takes a note. */
    }
    code = chaos_finish(&chaos, code);

    parts->had_writes |= chaos_first_acked_ms(&chaos) != 0;
    chaos_writers_finish(&chaos.writers);
    chaos_clients_stop(&chaos.clients);
    raft_view_checks_keep(&chaos.checks, call->shm);
    raft_view_checks_finish(&chaos.checks);
    chaos_needed_end(&chaos);
    period_finish(&chaos.period);
    script_child_close(&chaos.child);
    close(chaos.guard_file);
    free(chaos.recipe);
    raft_json_free(&chaos.lost);

    parts->left_ms = MAX(for_ms - MIN(for_ms, chaos_now_ms(&chaos)), 1);
    parts->had_faults = chaos.verdict.checks[CHAOS_CHECK_FAULTS] == RAFT_LEDGER_PASSED;
    parts->had_responses = chaos.verdict.checks[CHAOS_CHECK_RESPONSES] == RAFT_LEDGER_PASSED;
    parts->awaits_restore = code == EXIT_DONE && chaos_awaits_restore(&chaos);
    return code;
}

/* Returns whether the cluster runs afterwards. A signal stays pending, and ends the next part. */
static bool await_restore(struct call *call, const struct read_listener *listener)
{
    say(call, "waiting for the restore, after which the checks begin anew");
    (void)fflush(stdout); /* The end of the program reports an error. */
    call_close(call);

    read_request_delay_restore(listener, false);
    while (read_request_find(listener) == READ_REQUEST_RESTORE) {
        (void)poll(nullptr, 0, RESTORE_POLL_MS);
    }
    read_request_delay_restore(listener, true);

    return read_request_find(listener) != READ_REQUEST_DOWN && call_exists(call) &&
           call_open(call, true) == EXIT_DONE && view_runs(call->view);
}

static int run_chaos(struct call *call)
{
    struct chaos_parts parts = {.left_ms = options_number(&call->options, "for", FOR_DEFAULT_MS)};
    (void)test_forget(TEST_STEP_WRITERS_ENDED); /* This run replaces an earlier one, if any. */

    int code = run_part(call, &parts);
    while (parts.awaits_restore && await_restore(call, &parts.listener)) {
        code = run_part(call, &parts);
    }

    /* The cluster is down after the restore, so no new writers have started. */
    if (parts.awaits_restore && parts.checks_user_faults) {
        (void)test_repeats(TEST_STEP_WRITERS_ENDED); /* It only takes a note. */
    }
    return code;
}
