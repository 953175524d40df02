/* SPDX-License-Identifier: MIT
 *
 * chaos: kills and pauses nodes and breaks their network, as a seed says, and checks the safety of
 * the cluster meanwhile (view/checks.h). At the end the cluster must work again.
 *
 * run_chaos() prepares the run and plays the planned situations (planned/table.h), run_faults()
 * makes the faults of the plan (random/draw.h), and finish() undoes them and runs the last tests
 * (final/liveness.h). run.h has struct chaos.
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
#include "chaos/absent_peers.h"
#include "chaos/clients/listed.h"
#include "chaos/clients/lost_writes.h"
#include "chaos/clients/recipe_test.h"
#include "chaos/events.h"
#include "chaos/final/catch_up.h"
#include "chaos/final/early_end.h"
#include "chaos/final/liveness.h"
#include "chaos/final/snapshots.h"
#include "chaos/final/steps.h"
#include "chaos/judge.h"
#include "chaos/leader.h"
#include "chaos/needed.h"
#include "chaos/own_faults.h"
#include "chaos/planned/rows.h"
#include "chaos/planned/table.h"
#include "chaos/random/apply.h"
#include "chaos/random/disks.h"
#include "chaos/report.h"
#include "chaos/run.h"
#include "chaos/setup.h"
#include "chaos/summary.h"
#include "chaos/user_faults.h"
#include "inject/disk_faults.h"
#include "output/output_file.h"
#include "spec/spec_faults.h"

enum {
    FOR_DEFAULT_MS = 60 * 1000,
    RANDOM_MS_MIN = 30 * 1000, /* of random faults after the situations, without --for */
    FOLLOW_MS = 2500,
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
    .args_max = 1, /* for a better error */
    .check = check_chaos,
    .run = run_chaos,
};

/* The times of the plan count from now, so the seed draws the same faults as without situations. */
static int run_faults(struct chaos *chaos, uint64_t for_ms)
{
    uint64_t begin_ms = chaos->has_rows ? chaos_now_ms(chaos) : 0;
    chaos->planned = chaos_count_faults(chaos);

    /* Consul and ZooKeeper never sync some files of their first start. */
    int code =
        (chaos->plan.disks & CHAOS_CUTS) != 0 ? chaos_act(chaos, "disk all sync") : EXIT_DONE;

    while (code == EXIT_DONE && chaos->child.signal == 0 && chaos_now_ms(chaos) < for_ms) {
        uint32_t changes = chaos->node_changes;
        code = chaos_revive_nodes(chaos, false);
        if (code == EXIT_DONE && chaos->next.at_ms <= chaos_now_ms(chaos) - begin_ms) {
            code = chaos_make_next(chaos);
            chaos->drawn = chaos_count_faults(chaos) - chaos->planned;
            chaos_plan_next(&chaos->plan, chaos_choose_faults(chaos), &chaos->next);
        }

        int watch_code = chaos_watch(chaos);

        /* Ignores a failed command if the nodes have just changed: it may name a removed one. */
        if (watch_code != EXIT_DONE || chaos->node_changes != changes) {
            code = watch_code;
        }
    }
    return code;
}

/* Reads the keys under other leaders, and then after a crash of all nodes. After this crash the
 * answers can only come from what the nodes have stored. */
static int test_stored_data(struct chaos *chaos)
{
    int code = chaos_is_native(chaos) ? EXIT_DONE : chaos_try_leaders(chaos);
    bool crashes = (chaos_choose_faults(chaos) & RAFT_FAULT_BIT(CRASH)) != 0;
    bool cuts_power = (chaos->plan.disks & CHAOS_CUTS) != 0 && !chaos->lacks_files;
    if (code != EXIT_DONE || chaos->child.signal != 0 || (!crashes && !cuts_power)) {
        return code;
    }

    /* A power cut replaces the crash if one is allowed, because it also takes what was not
     * synced. */
    enum raft_fault_kind cut =
        (chaos->plan.disks & RAFT_FAULT_BIT(POWER)) != 0 ? RAFT_FAULT_POWER : RAFT_FAULT_TORN;
    chaos->next = (struct chaos_fault){
        .kind = cuts_power ? cut : RAFT_FAULT_CRASH, .nodes = UINT64_MAX, .needed = UINT64_MAX};
    code = chaos_make_next(chaos);
    if (code != EXIT_DONE) {
        return code;
    }

    code = chaos_revive_nodes(chaos, true);
    if (code != EXIT_DONE) {
        return code;
    }

    return chaos_demand_work(chaos);
}

/* Reads the writes back, and then checks that the cluster has survived that load. `code` is the
 * result of the earlier tests, which only a worse one replaces. */
static int read_writes_back(struct chaos *chaos, int code)
{
    int read_code = chaos_writes_check(chaos);
    if (code == EXIT_NOT_LIVE && (read_code == EXIT_DONE || read_code == EXIT_INCONCLUSIVE)) {
        return code;
    }
    if (read_code != EXIT_DONE) {
        return read_code;
    }
    if (chaos->child.signal != 0) {
        return code;
    }

    /* Successful reads do not show that the cluster is alive: it may serve them locally. */
    int write_code = chaos_demand_write(chaos);
    if (write_code != EXIT_DONE) {
        return write_code;
    }

    /* Stalled reads have already made the run inconclusive. */
    if (chaos->acked.has_stalled || chaos->child.signal != 0) {
        return code;
    }

    /* The reads succeed even if a minority of the nodes has deadlocked during them. */
    return code == EXIT_DONE && chaos->acked.kept > 0 ? chaos_await_progress(chaos) : code;
}

/* The last tests of a run with clients. A restart can free a node that was stuck, and can leave one
 * behind, so the nodes must catch up before and after it. */
static int test_with_clients(struct chaos *chaos)
{
    uint64_t faults = chaos_count_faults(chaos);
    int code = chaos_await_progress(chaos);
    if (code == EXIT_DONE && chaos->child.signal == 0) {
        code = test_stored_data(chaos);
    }

    /* The second check is needed only if test_stored_data() has made a fault. */
    if (code == EXIT_DONE && chaos_count_faults(chaos) > faults) {
        code = chaos_await_progress(chaos);
    }

    /* A cluster with a node that is behind still answers, and a lost write is the worse finding. */
    bool answers = code == EXIT_DONE || chaos->behind != 0;
    return answers && chaos->child.signal == 0 ? read_writes_back(chaos, code) : code;
}

/* The last tests of a recipe that has no get. */
static int test_without_clients(struct chaos *chaos)
{
    int code = test_stored_data(chaos);
    bool can_list = chaos->puts.is_listed && code == EXIT_DONE && chaos->child.signal == 0;
    return can_list ? chaos_list_check(chaos) : code;
}

/* A failed situation has decided the run, unless a write was also lost. The reads must follow a new
 * write (data/read_back.h). */
static int look_for_lost_writes(struct chaos *chaos)
{
    int code = chaos_try_write(chaos);
    if (code == EXIT_NOT_LIVE) {
        return EXIT_DONE;
    }
    return code == EXIT_DONE && chaos->child.signal == 0 ? chaos_writes_check(chaos) : code;
}

/* A pass needs only a majority. Gives the other programs time to answer, so that the report can
 * name one that does not. */
static int await_followers(struct chaos *chaos)
{
    uint64_t end = raft_clock_ms() + FOLLOW_MS;
    int code = EXIT_DONE;
    bool is_open = true;

    while (is_open && code == EXIT_DONE && chaos->child.signal == 0 && raft_clock_ms() < end) {
        is_open = false;
        code = chaos_watch(chaos);
        for (uint32_t i = 0; i < chaos->call->view->nodes_count; i++) {
            const struct raft_view_node *node = &chaos->call->view->nodes[i];
            is_open |= raft_view_is_up(node) && (node->cause.kind == RAFT_SHM_CAUSE_APART ||
                                                 node->node.substate == RAFT_SUBSTATE_JOINED);
        }
    }
    return code;
}

/* How a run ends. */
struct ending {
    int code;
    int signal; /* that ends the run; 0 = none */
};

/* Undoes the faults of the run. Returns an exit code. */
static int restore(struct chaos *chaos, struct ending *ending)
{
    /* A further signal may interrupt the commands, and must be told from the first one. */
    ending->signal = chaos->child.signal;
    chaos->child.signal = 0;

    /* After a second signal, the guard does the work. */
    chaos->is_undone = false;
    return chaos->child.signals_count > 1 ? EXIT_DONE : chaos_own_undo(chaos);
}

static void warn_of_empty_restart(struct chaos *chaos)
{
    /* A node may have written its first file just before its death. This updates lacks_files. */
    (void)chaos_choose_faults(chaos);

    if (chaos->lacks_files && chaos->kind == RAFT_KIND_STDIO) {
        say(chaos->call, "restarting the nodes that died; they stored nothing in their data "
                         "directories, so a check may fail afterwards");
    }
}

static void heal(struct chaos *chaos, struct ending *ending)
{
    chaos_tell_clients(chaos, chaos_answers_seal);
    if (ending->code == EXIT_NODE_DIED && !chaos_is_passive(chaos)) {
        warn_of_empty_restart(chaos);
    }

    int code = restore(chaos, ending);
    if (ending->code == EXIT_DONE) {
        ending->code = code;
    }
    chaos->is_healed = true;
    chaos_record_user_faults(chaos);
}

static bool can_continue(const struct ending *ending)
{
    return ending->code == EXIT_DONE && ending->signal == 0;
}

static bool has_failed_situation(const struct chaos *chaos)
{
    return chaos_rows_count(chaos, CHAOS_FAILED) > 0;
}

static bool needs_last_tests(const struct chaos *chaos, const struct ending *ending)
{
    return can_continue(ending) && !chaos->plays_only_situations && !has_failed_situation(chaos);
}

/* Built-in nodes without clients get only the first of the last tests. */
static bool needs_data_tests(const struct chaos *chaos, const struct ending *ending)
{
    return needs_last_tests(chaos, ending) &&
           (chaos->clients != nullptr || chaos->recipe != nullptr);
}

/* Takes the code of a test that makes faults of its own, and leaves them if it ends early. */
static void end_test(struct chaos *chaos, struct ending *ending, int code)
{
    ending->code = code;

    /* After a failed command, the guard undoes the faults. */
    if (ending->code == EXIT_FALSE) {
        ending->signal = chaos->child.signal;
        chaos->is_undone = false;
        return;
    }

    if (ending->code != EXIT_DONE || chaos->child.signal != 0) {
        (void)restore(chaos, ending); /* The code of the test matters more. */
    }
}

/* An embedded node does not start if its snapshot restores a wrong state. That fails a check. */
static bool has_failed_restore(struct chaos *chaos)
{
    if (chaos->kind != RAFT_KIND_EMBEDDED) {
        return false;
    }

    raft_view_checks_read(&chaos->checks, chaos->call->shm);
    return check_worst(&chaos->checks) == RAFT_LIVE_BROKEN;
}

/* If a fault may be left, the guard stays, and undoes it after this process has ended. */
static void release_guard(struct chaos *chaos)
{
    if (chaos->is_undone) {
        undo_guard_end(&chaos->guard);
    }
}

/* The first signal may also arrive during these steps, and then only makes them start again. */
static void end_early(struct chaos *chaos, struct ending *ending)
{
    if (chaos->child.signal != 0) {
        ending->signal = chaos->child.signal;
    }

    while (ending->code == EXIT_DONE && chaos_wants_verdict(chaos, ending->signal)) {
        chaos->ends_early = true;
        chaos->child.signal = 0;
        if (!chaos->is_undone) {
            ending->code = chaos_own_undo(chaos);
            release_guard(chaos);
        }

        if (ending->code == EXIT_DONE && chaos->child.signal == 0) {
            ending->code = chaos_end_early(chaos);
        }
        ending->signal = chaos->child.signal;
    }

    /* A failure is the verdict that was asked for. */
    if (ending->signal == CHAOS_REQUESTED || chaos_wants_verdict(chaos, ending->signal)) {
        ending->signal = 0;
    }
}

/* The clients still run, so their results are copied under their lock. */
static void copy_results_of_clients(struct chaos *chaos)
{
    const struct chaos_answers *answers = &chaos->clients->answers;
    pthread_mutex_lock(&chaos->clients->lock);
    memcpy(chaos->answered, answers->succeeded, sizeof chaos->answered);
    chaos->has_surplus = answers->bank.has_surplus;

    /* Stale reads are not judged, so a strange text matters only if it may hide a lost write. */
    if (!answers->has_stale_reads || chaos->acked.unread > 0) {
        chaos->doubted = answers->doubted;
    }
    pthread_mutex_unlock(&chaos->clients->lock);
}

/* Undoes the faults, tests the healed cluster and reports. If something could not be undone, the
 * guard process (inject/undo.h) tries again after this one ends. */
static int finish(struct chaos *chaos, int code)
{
    struct ending ending = {.code = code};
    heal(chaos, &ending);

    if (needs_last_tests(chaos, &ending)) {
        ending.code = chaos_demand_work(chaos);
    } else if (can_continue(&ending) && chaos->clients != nullptr) {
        ending.code = look_for_lost_writes(chaos);
    } else if (can_continue(&ending) && chaos->puts.is_listed) {
        ending.code = chaos_list_check(chaos);
    }
    if (ending.signal == 0) {
        ending.signal = chaos->child.signal;
    }

    if (needs_last_tests(chaos, &ending) && chaos_can_test_snapshots(chaos)) {
        end_test(chaos, &ending, chaos_test_snapshots(chaos));
    }
    if (needs_last_tests(chaos, &ending)) {
        end_test(chaos, &ending, chaos_test_steps(chaos));
    }
    if (needs_data_tests(chaos, &ending)) {
        end_test(chaos, &ending,
                 chaos->clients != nullptr ? test_with_clients(chaos)
                                           : test_without_clients(chaos));
    }

    if (ending.code == EXIT_FALSE && has_failed_restore(chaos)) {
        ending.code = chaos_watch(chaos);
    }

    /* A start fails if the program dies. The death is then the better explanation. */
    if (ending.code == EXIT_FALSE) {
        call_refresh(chaos->call);
        if (chaos_look_for_deaths(chaos) != EXIT_DONE) {
            ending.code = EXIT_NODE_DIED;
        }
    }

    release_guard(chaos);

    if (needs_data_tests(chaos, &ending) && chaos_shows_followers(chaos)) {
        ending.code = await_followers(chaos);
        ending.signal = chaos->child.signal;
    }

    /* Clients need only one working leader, so their answers do not show a second one. */
    if (needs_last_tests(chaos, &ending)) {
        ending.code = chaos_demand_one_leader(chaos);
        ending.signal = chaos->child.signal;
    }

    if (can_continue(&ending) && !has_failed_situation(chaos)) {
        ending.code = chaos_compare_replicas(chaos);
        ending.signal = chaos->child.signal;
    }

    end_early(chaos, &ending);
    if (chaos->clients != nullptr) {
        ending.code = chaos_judge_deferred(chaos, ending.code);
        copy_results_of_clients(chaos);
    }

    chaos_record_user_faults(chaos);
    chaos->verdict = chaos_judge_run(chaos, ending.code, ending.signal);
    chaos_judge_tell_test(chaos);
    chaos_report(chaos);
    return chaos->verdict.code;
}

/* Notes the state of a node's process, with which chaos_look_for_deaths() compares. */
static void record_service(struct chaos *chaos, const struct raft_view_node *node)
{
    struct raft_shm_service *former = &chaos->services[node->slot];
    *former = node->service;

    /* No supervisor has seen its end. The next one may restart it: that is expected. */
    if (node->process == RAFT_SHM_PROCESS_DOWN && former->process != RAFT_SHM_PROCESS_DOWN) {
        former->pid = 0;
        if (former->desired_up != 0 && former->exit_asked == 0) {
            former->restarts++;
        }
    }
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
        record_service(chaos, &view->nodes[i]);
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
              "--clients requires a recipe with put and get steps (see raftctl help servers)");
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

    if (count > 0) {
        chaos->clients =
            chaos_clients_start(chaos->call, &chaos->before.nodes, recipe, chaos->app, count);
        chaos_writes_start(chaos, for_ms);
    } else if (recipe != nullptr && recipe->put.source != RAFT_RECIPE_NONE &&
               !chaos_has_data(recipe)) {
        chaos->puts.is_listed =
            recipe->list.source != RAFT_RECIPE_NONE && !chaos->plays_only_situations;
        if (chaos->puts.is_listed) {
            code = chaos_list_try(chaos);
        }
        chaos_puts_start(chaos->call, &chaos->before.nodes, &chaos->puts);
    } else if (chaos->kind == RAFT_KIND_EMBEDDED) {
        chaos_puts_start_own(chaos->call, &chaos->puts);
    }

    chaos->begin_ms = raft_clock_ms(); /* Reserving the keys has waited for a disk sync. */
    return code;
}

static int play(struct chaos *chaos, uint64_t for_ms)
{
    if (chaos->plays_only_situations) {
        return chaos_situations_play(chaos, UINT64_MAX);
    }

    /* The situations would only test our own Raft, unless a service answers the requests. An
     * application has no Raft. */
    bool has_service = chaos->recipe != nullptr && chaos_has_data(chaos->recipe);
    if ((chaos_is_native(chaos) && !has_service) || chaos->needed != nullptr) {
        return run_faults(chaos, for_ms);
    }

    /* With --for, the situations get the first half of the time. */
    bool has_limit = options_given(&chaos->call->options, "for");
    int code = chaos_situations_play(chaos, has_limit ? for_ms / 2 : UINT64_MAX);
    if (code != EXIT_DONE || has_failed_situation(chaos)) {
        return code;
    }

    /* The situations of a slow server may have used the whole time, and all keys. */
    if (!has_limit) {
        uint64_t now_ms = chaos_now_ms(chaos);
        for_ms = MAX(for_ms, now_ms + RANDOM_MS_MIN);
        chaos_writes_renew(chaos->writes, for_ms - now_ms);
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
    bool awaits_restore;
};

static int run_part(struct call *call, struct chaos_parts *parts)
{
    struct chaos chaos = {
        .call = call, .had_faults = parts->had_faults, .had_responses = parts->had_responses};
    uint64_t for_ms = parts->left_ms;
    struct raft_fault_list list;
    read_options(&chaos, &list);

    must(call_open(call, false));
    if (!parts->listener.is_open) {
        parts->listener = read_request_listen(call);
    }
    chaos.listener = parts->listener;

    chaos.kind = raft_view_kind(call->view);
    if (!raft_view_has_votes(call->view)) {
        chaos.lacks_files = false; /* An application may keep all its data elsewhere. */
    }
    chaos_choose(&chaos);
    chaos_disks_choose(&chaos, &list);
    choose_clocks(&chaos, &list);
    uint32_t clients = choose_clients(&chaos);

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
    code = finish(&chaos, code == EXIT_DONE ? play(&chaos, for_ms) : code);

    chaos_puts_stop(&chaos.puts);
    chaos_writes_stop(&chaos.writes);
    chaos_clients_stop(&chaos.clients);
    raft_view_checks_keep(&chaos.checks, call->shm);
    raft_view_checks_finish(&chaos.checks);
    chaos_needed_end(&chaos);
    script_child_close(&chaos.child);
    close(chaos.guard_file);
    free(chaos.recipe);

    parts->left_ms = MAX(for_ms - MIN(for_ms, chaos_now_ms(&chaos)), 1);
    parts->had_faults = chaos.verdict.checks[CHAOS_CHECK_FAULTS].result == CHAOS_OK;
    parts->had_responses = chaos.verdict.checks[CHAOS_CHECK_RESPONSES].result == CHAOS_OK;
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
    int code = run_part(call, &parts);
    while (parts.awaits_restore && await_restore(call, &parts.listener)) {
        code = run_part(call, &parts);
    }

    return code;
}
