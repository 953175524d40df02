/* SPDX-License-Identifier: MIT
 *
 * chaos: kills and pauses nodes and breaks their network, as a seed says, and checks the safety of
 * the cluster meanwhile (view/checks.h). At the end the cluster must work again.
 */
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/chaos_choose.h"
#include "chaos/chaos_trial.h"
#include "exit_watcher.h"
#include "status/explain.h"

enum { POLL_MS = 50, JUDGE_MS = 1000, FOR_DEFAULT_MS = 60 * 1000, REAL_RATE = 1000000 };

/* The healed cluster may stand still for the longer one of these. */
enum { STILL_MS = 60 * 1000, STILL_TIMEOUTS = 30 };

/* A healthy one may need the sum of these, so a shorter --timeout is raised to it. A server may
 * start slowly. */
enum { LEAST_MS = 5000, LEAST_SERVER_MS = 30 * 1000, LEAST_TIMEOUTS = 10 };

/* Clients wait for an answer for this time and two election timeouts. */
enum { ANSWER_MS = 1000, HEALED_ANSWER_MS = 5000 };

static const char server_causes[] =
    "a write is answered before it is committed, or is lost in a restart\n"
    "a follower or an old leader answers a read; if that is allowed, write reads: stale\n"
    "a rule of the recipe (ok, value, missing, refused) matches an answer that means something "
    "else";

static int run_chaos(struct call *call);

static const struct option_row chaos_options[] = {
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help = "seed of all faults (else one is drawn and printed)",
     .env = "RAFTCTL_SEED"},
    {.kind = OPTION_SECONDS,
     .name = "for",
     .also = "f", /* Scripts abbreviate it so. */
     .metavar = "T",
     .help = "end after this time (60)"},
    LIST_OPTION(0, "faults", "LIST", "all|none|" CHAOS_NAMES,
                "which faults: all, none, names, -name leaves one out"),
    {.kind = OPTION_SECONDS,
     .letter = 't',
     .name = "timeout",
     .metavar = "T",
     .help = "how long the healed cluster may stand still (60 or more)"},
    TEXT_OPTION(0, "save", "FILE", "files",
                "where the evidence of a failed check goes (chaos-S.json)"),
    {.kind = OPTION_END},
};

const struct command command_chaos = {
    .name = "chaos",
    .group = GROUP_FAULTS,
    .summary = "random faults from a seed",
    .usage = "",
    .details = "Kills and pauses nodes, cuts links and makes them bad, while the checks of\n"
               "raftctl check run. At its end, also after ^C, it starts and resumes the nodes\n"
               "that ran before and heals its faults. Then the cluster must work again.\n"
               "It writes no data: run raftctl load meanwhile. Only if the nodes are a program\n"
               "or a server, it writes and reads keys above 1000000, and checks the answers.\n"
               "faults: crash pause partition loss duplicate reorder corrupt. The default is\n"
               "all, but without crash while the nodes have written no file, and for a server\n"
               "without duplicate and corrupt.\n"
               "Exit codes: 10 a check failed, 11 safety could not be judged, 12 the healed\n"
               "cluster does not work, 20 a node died by itself.",
    .options = chaos_options,
    .args_max = 1, /* for a better error */
    .run = run_chaos,
};

static uint64_t now_ms(const struct chaos *chaos)
{
    return raft_clock_ms() - chaos->begin_ms;
}

/* Runs a command and prints it. */
static int act(struct chaos *chaos, const char *text)
{
    uint64_t ms = now_ms(chaos);
    if (chaos->call->json) {
        struct raft_json *json = new_object("raftctl.chaos_step/1", NULL);
        raft_json_add_count(json, "ms", ms);
        raft_json_add_string(json, "command", text);
        print_object(json);
    } else if (!chaos->call->quiet) {
        printf("%8.3f s  %s\n", (double)ms / 1000, text);
    }
    (void)fflush(stdout); /* Faults are healed even if the output is closed. */
    chaos->child.guard = &chaos->guard;
    int code = chaos_command(chaos->call, &chaos->child, text);
    chaos->child.guard = NULL;
    return code;
}

static void tell_clients(struct chaos *chaos, void (*change)(struct chaos_answers *answers))
{
    if (chaos->clients != NULL) {
        pthread_mutex_lock(&chaos->clients->lock);
        change(&chaos->clients->answers);
        pthread_mutex_unlock(&chaos->clients->lock);
    }
}

/* Starts or resumes the nodes whose fault has ended. */
static int end_due(struct chaos *chaos)
{
    int code = EXIT_DONE;
    for (uint32_t i = 0; i < chaos->before.nodes.count && code == EXIT_DONE; i++) {
        if (chaos->nodes[i].until_ms != 0 && chaos->nodes[i].until_ms <= now_ms(chaos)) {
            char text[32];
            (void)snprintf(text, sizeof text, "%s n%u",
                           chaos->nodes[i].is_killed ? "start" : "resume",
                           chaos->before.nodes.ids[i]);
            chaos->nodes[i].until_ms = 0;
            code = act(chaos, text);
            if (chaos->nodes[i].is_killed) {
                tell_clients(chaos, chaos_answers_demand);
            }
        }
    }
    return code;
}

/* Kills or pauses those nodes of the fault that run. */
static int hit_nodes(struct chaos *chaos)
{
    const struct chaos_fault *fault = &chaos->next;
    const struct raft_target *nodes = &chaos->before.nodes;
    char text[512];
    raft_id leader = fault->is_leader ? chaos->call->view->leader : 0;
    (void)snprintf(text, sizeof text, "%s ", fault->kind == CHAOS_KILL ? "kill" : "pause");
    size_t empty = strlen(text);
    for (uint32_t i = 0; i < nodes->count; i++) {
        bool is_hit = leader != 0 ? nodes->ids[i] == leader : (fault->nodes >> i & 1) != 0;
        if (is_hit && chaos->nodes[i].until_ms == 0) {
            append(text, sizeof text, "%sn%u", text[empty] == 0 ? "" : ",", nodes->ids[i]);
            chaos->nodes[i].until_ms = now_ms(chaos) + fault->for_ms;
            chaos->nodes[i].is_killed = fault->kind == CHAOS_KILL;
        }
    }
    if (fault->kind == CHAOS_KILL && text[empty] != 0) {
        tell_clients(chaos, chaos_answers_seal);
    }
    chaos->made[fault->kind] += text[empty] != 0;
    return text[empty] != 0 ? act(chaos, text) : EXIT_DONE;
}

static int make_fault(struct chaos *chaos)
{
    struct chaos_fault *fault = &chaos->next;
    char text[CHAOS_WORDS_BYTES + 64];
    if (fault->kind == CHAOS_KILL || fault->kind == CHAOS_PAUSE) {
        return hit_nodes(chaos);
    }
    if (fault->is_leader && chaos->call->view->leader != 0) {
        (void)snprintf(fault->words, sizeof fault->words, "isolate n%u", chaos->call->view->leader);
    }
    chaos->made[fault->kind]++;
    (void)snprintf(text, sizeof text, "%s --for %" PRIu64 "ms %s",
                   fault->kind == CHAOS_PARTITION ? "partition --add" : "link", fault->for_ms,
                   fault->words);
    return act(chaos, text);
}

/* Complains of a node that is down, but not by a command. */
static int look_for_deaths(const struct chaos *chaos)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        raft_id id = chaos->before.nodes.ids[i];
        const struct raft_view_node *node = raft_view_find(chaos->call->view, id);
        if (node != NULL && node->process == RAFT_SHM_PROCESS_DOWN &&
            node->service.exit_asked == 0 && chaos->nodes[i].until_ms == 0) {
            const char *text = raft_view_is_current(node) ? node->node.exit_text : "";
            return complain(chaos->call, EXIT_NODE_DIED,
                            "n%u died by itself (raftctl logs n%u may say why)%s%.*s", id, id,
                            text[0] != 0 ? ": " : "", (int)sizeof node->node.exit_text, text);
        }
    }
    return EXIT_DONE;
}

/* Sleeps briefly. A signal or a closed output ends the run. */
static void rest(struct chaos *chaos)
{
    struct signalfd_siginfo info;
    struct pollfd watched[] = {{.fd = chaos->child.signals, .events = POLLIN}, output_reader()};
    if (poll(watched, 2, POLL_MS) <= 0) {
        return;
    }
    if (watched[1].revents != 0) {
        chaos->child.signal = SIGPIPE;
    } else if (read(chaos->child.signals, &info, sizeof info) == (ssize_t)sizeof info) {
        chaos->child.signal = (int)info.ssi_signo;
    }
}

/* The election timeout of the nodes. It takes longer if the cluster's clock is slow. */
static uint64_t find_timeout_ms(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    bool is_slow = view->rate > 0 && view->rate < REAL_RATE;
    return view->cluster.election_timeout * 1000 / (is_slow ? view->rate : REAL_RATE);
}

/* Judges the answers once a second, and after the last demanded one. */
static void judge_answers(struct chaos *chaos)
{
    struct chaos_clients *clients = chaos->clients;
    char text[4096];
    pthread_mutex_lock(&clients->lock);
    clients->leader = chaos->call->view->leader;
    clients->is_healed = chaos->is_healed;
    clients->answer_ms =
        (chaos->is_healed ? HEALED_ANSWER_MS : ANSWER_MS) + 2 * (uint32_t)find_timeout_ms(chaos);
    chaos->missing = chaos_answers_missing(&clients->answers);
    if (now_ms(chaos) - chaos->judged_ms >= JUDGE_MS || (chaos->is_healed && chaos->missing == 0)) {
        chaos->wrong = chaos_answers_judge(&clients->answers, text, sizeof text);
        chaos->judged_ms = now_ms(chaos);
    }
    pthread_mutex_unlock(&clients->lock);
    if (chaos->wrong != NULL) {
        struct raft_view_rule rule = chaos_wrong_answers;
        rule.causes = chaos->recipe != NULL ? server_causes : rule.causes;
        raft_view_checks_accuse(&chaos->checks, chaos->call->shm, RAFT_LIVE_STATE_MACHINE, text,
                                &rule);
    }
}

/* Waits briefly, and runs all checks. Returns an exit code. */
static int watch(struct chaos *chaos)
{
    rest(chaos);
    call_refresh(chaos->call);
    raft_view_checks_read(&chaos->checks, chaos->call->shm);
    if (chaos->clients != NULL) {
        judge_answers(chaos);
    }
    chaos->broken_ms = now_ms(chaos);
    if (!view_runs(chaos->call->view) || chaos->call->view->cluster.going_down != 0) {
        return call_stopped(chaos->call);
    }
    if (check_worst(&chaos->checks) != RAFT_LIVE_BROKEN) {
        return look_for_deaths(chaos);
    }
    char path[64];
    (void)snprintf(path, sizeof path, "chaos-%" PRIu64 ".json", chaos->seed);
    for (unsigned i = 2; access(path, F_OK) == 0; i++) { /* Earlier evidence is kept. */
        (void)snprintf(path, sizeof path, "chaos-%" PRIu64 "-%u.json", chaos->seed, i);
    }
    (void)check_save(chaos->call, &chaos->checks, /* It prints its error. */
                     options_text(&chaos->call->options, "save", path));
    return EXIT_VIOLATED;
}

static int play(struct chaos *chaos, uint64_t for_ms)
{
    int code = EXIT_DONE;
    while (code == EXIT_DONE && chaos->child.signal == 0 && now_ms(chaos) < for_ms) {
        code = end_due(chaos);
        if (code == EXIT_DONE && chaos->next.at_ms <= now_ms(chaos)) {
            code = make_fault(chaos);
            chaos_plan_next(&chaos->plan, chaos_choose_faults(chaos), &chaos->next);
        }
        int seen = watch(chaos);
        const struct raft_view_node *leader =
            raft_view_find(chaos->call->view, chaos->call->view->leader);
        if (leader != NULL && (leader->node.term > chaos->led || leader->id != chaos->leader)) {
            /* A term that was not known before is no new one. */
            chaos->changes +=
                chaos->leader != 0 && (leader->id != chaos->leader || chaos->led != 0);
            chaos->led = leader->node.term;
            chaos->leader = leader->id;
        }
        code = seen != EXIT_DONE ? seen : code;
    }
    return code;
}

static uint64_t find_patience_ms(const struct chaos *chaos)
{
    uint64_t ms = STILL_TIMEOUTS * find_timeout_ms(chaos);
    uint64_t least = LEAST_TIMEOUTS * find_timeout_ms(chaos) +
                     (chaos->recipe != NULL ? LEAST_SERVER_MS : LEAST_MS);
    ms = options_number(&chaos->call->options, "timeout", ms > STILL_MS ? ms : STILL_MS);
    return ms > least ? ms : least;
}

static int explain_no_progress(struct chaos *chaos)
{
    const struct call *call = chaos->call;
    complain(call, EXIT_NOT_LIVE,
             "the healed cluster does not work%s: clients have waited %g s for a put or a get",
             find_patience_ms(chaos) < STILL_MS ? ", or needs a longer --timeout" : "",
             (double)find_patience_ms(chaos) / 1000);
    const struct raft_view_node *leader = raft_view_find(call->view, call->view->leader);
    if (leader != NULL && raft_view_knows(leader, RAFT_KNOWN_COMMIT) && leader->node.commit > 1 &&
        leader->node.commit == leader->node.last) {
        fprintf(stderr,
                "  n%u leads and has committed its whole log: are these entries applied "
                "(in the lab: applyCh) and answered?\n",
                leader->id);
    } else if (leader != NULL) {
        fprintf(stderr, "  n%u leads\n", leader->id);
    }
    explain_cause(call);
    return EXIT_NOT_LIVE;
}

/* The healed cluster must answer the clients. Without clients it must have a leader that commits.
 */
static int demand_work(struct chaos *chaos)
{
    char wait[128];
    int code = EXIT_DONE;
    if (chaos->clients == NULL && !raft_view_can(chaos->call->view, RAFT_CAN_SHOW_ROLE)) {
        return complain(chaos->call, EXIT_INCONCLUSIVE,
                        "no node has died, but the recipe shows no leader and no data");
    }
    if (chaos->clients == NULL) {
        uint64_t hold_ms = chaos->recipe != NULL ? 2 * find_timeout_ms(chaos) : 0; /* of stable */
        (void)snprintf(wait, sizeof wait, "wait --timeout %" PRIu64 "ms '%s'",
                       find_patience_ms(chaos) + hold_ms,
                       chaos->recipe != NULL ? "stable" : "leader & converged | leader & commit+1");
        bool works = chaos_command(chaos->call, &chaos->child, wait) == EXIT_DONE;
        code = watch(chaos);
        bool is_unknown = chaos->call->view->health == RAFT_HEALTH_UNKNOWN;
        return code != EXIT_DONE || works ? code : is_unknown ? EXIT_INCONCLUSIVE : EXIT_NOT_LIVE;
    }
    tell_clients(chaos, chaos_answers_demand);
    uint32_t fewest = UINT32_MAX;
    uint64_t moved_ms = 0;
    while (code == EXIT_DONE && chaos->child.signal == 0 && fewest > 0) {
        code = watch(chaos);
        if (chaos->missing < fewest) {
            fewest = chaos->missing;
            moved_ms = now_ms(chaos);
        } else if (code == EXIT_DONE && atomic_load(&chaos->clients->has_last) &&
                   now_ms(chaos) - moved_ms > find_patience_ms(chaos)) {
            code = explain_no_progress(chaos);
        }
    }
    return code;
}

/* After a crash of all nodes, the answers can only come from what they have stored. */
static int demand_storage(struct chaos *chaos)
{
    chaos->next = (struct chaos_fault){.kind = CHAOS_KILL, .nodes = UINT64_MAX};
    int code = make_fault(chaos);
    code = code == EXIT_DONE ? end_due(chaos) : code;
    return code == EXIT_DONE ? demand_work(chaos) : code;
}

/* Undoes the faults, tests the healed cluster and reports. If something could not be undone, the
 * guard process (chaos_restore.h) tries again after this one ends. */
static int finish(struct chaos *chaos, int code)
{
    int signal = chaos->child.signal;
    chaos->child.signal = 0;
    tell_clients(chaos, chaos_answers_seal);
    int restored = chaos_restore(chaos->call, &chaos->child, &chaos->before);
    bool is_whole = restored == EXIT_DONE && chaos->child.signal == 0;
    memset(chaos->nodes, 0, sizeof chaos->nodes);
    chaos->is_healed = true;
    code = code == EXIT_DONE ? restored : code;
    code = code == EXIT_DONE && signal == 0 ? demand_work(chaos) : code;
    signal = signal != 0 ? signal : chaos->child.signal;
    if (code == EXIT_DONE && signal == 0 && chaos->clients != NULL &&
        (chaos_choose_faults(chaos) & CHAOS_BIT(CRASH)) != 0) {
        code = demand_storage(chaos);
        signal = chaos->child.signal;
        is_whole = signal == 0 && code != EXIT_FALSE;
    }
    if (is_whole) {
        chaos_guard_end(&chaos->guard);
    }
    enum raft_live_state worst = check_worst(&chaos->checks);
    code = code == EXIT_DONE && worst == RAFT_LIVE_UNKNOWN ? EXIT_INCONCLUSIVE : code;
    code = code == EXIT_DONE && signal != 0 ? EXIT_SIGNAL + signal : code;
    chaos->is_unjudged = code == EXIT_DONE && chaos->recipe != NULL && chaos->clients == NULL &&
                         worst == RAFT_LIVE_UNCHECKED;
    code = chaos->is_unjudged ? EXIT_INCONCLUSIVE : code;
    chaos_report(chaos, code);
    return code;
}

/* Notes which nodes run. A program that has died is started first; other nodes are left alone. */
static void note_before(struct chaos *chaos)
{
    struct call *call = chaos->call;
    struct raft_target *nodes = &chaos->before.nodes;
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        bool has_died = node->process == RAFT_SHM_PROCESS_DOWN && node->service.exit_asked == 0 &&
                        node->service.exit_code == RAFT_SHM_EXIT_PROGRAM;
        if (has_died) {
            say(call, "n%u has died before this run: %s", node->id, node->service.failure);
            chaos->nodes[nodes->count].until_ms = 1;
            chaos->nodes[nodes->count].is_killed = true;
        }
        if (node->process == RAFT_SHM_PROCESS_UP || has_died) {
            chaos->plan.ids[nodes->count] = node->id;
            nodes->ids[nodes->count++] = node->id;
        }
    }
    chaos->plan.count = nodes->count;
    chaos->before.fault = call->view->faults.next_id;
    if (call->view->frozen) {
        fatal(call, EXIT_REFUSED, "the cluster is frozen (raftctl thaw lets it go on)");
    }
    if (nodes->count == 0) {
        fatal(call, EXIT_FALSE, "no node is up (raftctl start all starts them)");
    }
    for (uint32_t i = 0; i < call->view->nodes_count && !call->view->has_quorum; i++) {
        if (raft_view_lacks_vote(&call->view->nodes[i])) {
            fatal(call, EXIT_NOT_LIVE,
                  "there is no quorum, and n%u has lost its data (raftctl status says more)",
                  call->view->nodes[i].id);
        }
    }
}

static void read_options(struct chaos *chaos)
{
    const struct call *call = chaos->call;
    const char *faults = options_text(&call->options, "faults", "all");
    char ignored[160]; /* It is about the faults of the simulator. */
    chaos->seed = options_number(&call->options, "seed", raft_random_system() >> 32);
    chaos->lacks_files = !options_given(&call->options, "faults");
    if (call->argc > 0) {
        uint64_t ms = 0;
        fatal(call, EXIT_USAGE, "\"%s\" is too much; for a time, write --for %s", call->argv[0],
              options_duration(call->argv[0], 1000, &ms) ? call->argv[0] : "T");
    }
    if (!raft_sim_faults_parse(faults, &chaos->faults, ignored, sizeof ignored) ||
        ((chaos->faults & ~CHAOS_ALL) != 0 && strstr(faults, "all") == NULL)) {
        fatal(call, EXIT_USAGE,
              "--faults: \"%s\" is no list of " CHAOS_NAMES
              " (examples: crash,pause or all,-crash)",
              faults);
    }
    if (options_number(&call->options, "for", 1) == 0) {
        fatal(call, EXIT_USAGE, "--for: 0 would end at once: give a time (30s, 10m)");
    }
}

static int run_chaos(struct call *call)
{
    struct chaos chaos = {.call = call};
    uint64_t for_ms = options_number(&call->options, "for", FOR_DEFAULT_MS);
    read_options(&chaos);
    must(call_open(call, false));
    chaos_choose(&chaos);
    note_before(&chaos);
    chaos_guard_start(call, &chaos.before, &chaos.guard);
    script_child_open(call, &chaos.child);
    say(call, "seed %" PRIu64 ", %u node%s%s", chaos.seed, chaos.plan.count,
        chaos.plan.count == 1 ? "" : "s",
        chaos.plan.count < call->view->nodes_count ? "; the others do not run and stay so" : "");
    if (options_number(&call->options, "timeout", UINT64_MAX) < find_patience_ms(&chaos)) {
        say(call, "--timeout is raised to %g s: a healthy cluster may need so long",
            (double)find_patience_ms(&chaos) / 1000);
    }
    raft_view_checks_init(&chaos.checks);
    raft_view_checks_read(&chaos.checks, call->shm);
    chaos.was_broken = check_worst(&chaos.checks) == RAFT_LIVE_BROKEN;
    chaos_plan_begin(&chaos.plan, chaos.seed, call->view->cluster.election_timeout / 1000);
    bool is_program = !raft_view_can(call->view, RAFT_CAN_DIGEST);
    if (!is_program || !chaos_plan_begin_program(&chaos.plan, chaos.faults, for_ms, &chaos.next)) {
        chaos_plan_next(&chaos.plan, chaos_choose_faults(&chaos), &chaos.next);
    }
    chaos.begin_ms = raft_clock_ms();
    int code = end_due(&chaos);
    if (code == EXIT_DONE && is_program && (chaos.recipe == NULL || chaos_has_data(chaos.recipe))) {
        code = chaos.recipe != NULL ? chaos_trial(&chaos, watch, find_patience_ms(&chaos)) : code;
        must(chaos_clients_start(call, &chaos.before.nodes, chaos.recipe, &chaos.clients));
    }
    code = finish(&chaos, code == EXIT_DONE ? play(&chaos, for_ms) : code);
    chaos_clients_stop(&chaos.clients);
    raft_view_checks_finish(&chaos.checks);
    script_child_close(&chaos.child);
    free(chaos.recipe);
    return code;
}
