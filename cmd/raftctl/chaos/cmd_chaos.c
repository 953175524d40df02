/* SPDX-License-Identifier: MIT
 *
 * chaos: kills and pauses nodes and breaks their network, as a seed says, and checks the safety of
 * the cluster meanwhile (view/checks.h). At the end the cluster must work again.
 */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/chaos_clients.h"
#include "chaos/chaos_plan.h"
#include "chaos/chaos_restore.h"
#include "ringer.h"
#include "status/check_results.h"
#include "status/status_json.h"

enum { LOOK_MS = 50, FOR_DEFAULT_MS = 60 * 1000 };

static int run_chaos(struct call *call);

static const struct option_row chaos_options[] = {
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help = "seed of all faults (else one is drawn and printed)",
     .env = "RAFTCTL_SEED"},
    {.kind = OPTION_SECONDS, .name = "for", .metavar = "T", .help = "end after this time (60)"},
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
               "of your own, it writes and reads keys above 1000000, and checks the answers.\n"
               "Exit codes: 10 a check failed, 12 the healed cluster does not work, 20 a node\n"
               "died by itself.",
    .options = chaos_options,
    .run = run_chaos,
};

struct chaos {
    struct call *call;
    struct chaos_before before;
    struct raft_process guard;
    struct script_child child;
    struct raft_view_checks checks;
    struct chaos_clients *clients; /* NULL = the cluster needs none */
    struct chaos_plan plan;
    struct chaos_fault next;
    uint64_t begin_ms;
    uint64_t seed;
    uint64_t faults;    /* made so far */
    uint64_t broken_ms; /* when a check failed */
    uint32_t known;     /* which of leader and commit index were ever known (raft/known.h) */
    struct {
        uint64_t until_ms;   /* when it runs again; 0 = it runs */
        bool is_killed;      /* else it is paused */
    } nodes[RAFT_NODES_MAX]; /* as before.nodes */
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
    return text[empty] != 0 ? act(chaos, text) : EXIT_DONE;
}

static int make_fault(struct chaos *chaos)
{
    const struct chaos_fault *fault = &chaos->next;
    char text[CHAOS_WORDS_BYTES + 64];
    chaos->faults++;
    if (fault->kind == CHAOS_KILL || fault->kind == CHAOS_PAUSE) {
        return hit_nodes(chaos);
    }
    (void)snprintf(text, sizeof text, "%s --for %" PRIu64 "ms %s",
                   fault->kind == CHAOS_PARTITION ? "partition --add" : "link", fault->for_ms,
                   fault->words);
    return act(chaos, text);
}

/* A node that is down, but not by a command. */
static int look_for_deaths(const struct chaos *chaos)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        raft_id id = chaos->before.nodes.ids[i];
        const struct raft_view_node *node = raft_view_find(chaos->call->view, id);
        if (node != NULL && node->process == RAFT_SHM_PROCESS_DOWN &&
            node->service.exit_asked == 0 && chaos->nodes[i].until_ms == 0) {
            return complain(chaos->call, EXIT_NODE_DIED,
                            "n%u died by itself (raftctl logs n%u may say why)", id, id);
        }
    }
    return EXIT_DONE;
}

/* Sleeps briefly. A signal or a closed output ends the run. */
static void rest(struct chaos *chaos)
{
    struct signalfd_siginfo info;
    struct pollfd watched[] = {{.fd = chaos->child.signals, .events = POLLIN}, output_reader()};
    if (poll(watched, 2, LOOK_MS) <= 0) {
        return;
    }
    if (watched[1].revents != 0) {
        chaos->child.signal = SIGPIPE;
    } else if (read(chaos->child.signals, &info, sizeof info) == (ssize_t)sizeof info) {
        chaos->child.signal = (int)info.ssi_signo;
    }
}

/* Adds what the answers of a user's program show. */
static void judge_answers(struct chaos *chaos)
{
    char text[sizeof(struct raft_live_result)];
    if (chaos->clients != NULL && !chaos_clients_judge(chaos->clients, text, sizeof text)) {
        raft_live_found(chaos->checks.live, RAFT_LIVE_STATE_MACHINE, text);
    }
}

static int play(struct chaos *chaos, uint64_t for_ms)
{
    int code = EXIT_DONE;
    while (code == EXIT_DONE && chaos->child.signal == 0 && now_ms(chaos) < for_ms) {
        code = end_due(chaos);
        if (code == EXIT_DONE && chaos->next.at_ms <= now_ms(chaos)) {
            code = make_fault(chaos);
            chaos_plan_next(&chaos->plan, &chaos->next);
        }
        rest(chaos);
        call_look(chaos->call);
        chaos->known |= chaos->call->view->has_quorum ? ~chaos->call->view->unknown : 0;
        raft_view_checks_read(&chaos->checks, chaos->call->shm);
        judge_answers(chaos);
        if (!view_runs(chaos->call->view) || chaos->call->view->cluster.going_down != 0) {
            return call_stopped(chaos->call);
        }
        if (code == EXIT_DONE) {
            code = look_for_deaths(chaos);
        }
        code = check_worst(&chaos->checks) == RAFT_LIVE_BROKEN ? EXIT_VIOLATED : code;
        chaos->broken_ms = now_ms(chaos);
    }
    return code;
}

/* Does the healed cluster elect a leader and commit? What is unknown is not demanded. */
static int demand_work(struct chaos *chaos)
{
    struct call *call = chaos->call;
    const char *wait = (chaos->known & RAFT_KNOWN_COMMIT) != 0
                           ? "wait --timeout 60 'leader & converged | leader & commit+1'"
                           : "wait --timeout 60 leader";
    bool is_readable = (chaos->known & RAFT_KNOWN_LEADER) != 0;
    int code = is_readable ? chaos_command(call, &chaos->child, wait) : EXIT_INCONCLUSIVE;
    raft_view_checks_read(&chaos->checks, call->shm);
    call_look(call);
    if (code != EXIT_DONE && (!is_readable || call->view->health == RAFT_HEALTH_UNKNOWN)) {
        return complain(call, EXIT_INCONCLUSIVE,
                        "not checked whether the cluster works: it is not known who leads (raftctl "
                        "status says why)");
    }
    return code == EXIT_DONE ? EXIT_DONE : EXIT_NOT_LIVE;
}

/* Prints the command that draws the same faults. */
static void write_again(const struct chaos *chaos, char *text, size_t bytes)
{
    const struct options *options = &chaos->call->options;
    const char *cluster = options_text(options, "cluster", NULL);
    (void)snprintf(text, bytes, "raftctl %s%s%schaos --seed %" PRIu64 " --for %s",
                   cluster != NULL ? "-c " : "", cluster != NULL ? cluster : "",
                   cluster != NULL ? " " : "", chaos->seed, options_text(options, "for", "60"));
}

static void print_end(const struct chaos *chaos, int code, const char *again)
{
    const struct call *call = chaos->call;
    if (call->json) {
        struct raft_json *json = new_object("raftctl.chaos/1", call->paths.name);
        raft_json_add_count(json, "seed", chaos->seed);
        raft_json_add_count(json, "faults", chaos->faults);
        raft_json_add_bool(json, "ok", code == EXIT_DONE);
        raft_json_add_integer(json, "exit", code);
        raft_json_add(json, "checks", status_json_checks(&chaos->checks));
        raft_json_add_string(json, "again", again);
        print_object(json);
        return;
    }
    check_print(call, &chaos->checks);
    if (check_worst(&chaos->checks) == RAFT_LIVE_BROKEN) {
        printf("UNSAFE after %.1f s: ", (double)chaos->broken_ms / 1000);
        check_print_broken(&chaos->checks);
    }
    printf("%" PRIu64 " faults; the same ones again: %s\n", chaos->faults, again);
}

/* If something could not be undone, the guard process tries again after this one ends. */
static int finish(struct chaos *chaos, int code)
{
    char again[256];
    char path[64];
    int signal = chaos->child.signal;
    write_again(chaos, again, sizeof again);
    if (code == EXIT_VIOLATED) {
        (void)snprintf(path, sizeof path, "chaos-%" PRIu64 ".json", chaos->seed);
        (void)check_save(chaos->call, &chaos->checks, /* It prints its error. */
                         options_text(&chaos->call->options, "save", path));
    }
    chaos->child.signal = 0;
    int restored = chaos_restore(chaos->call, &chaos->child, &chaos->before);
    if (restored == EXIT_DONE && chaos->child.signal == 0) {
        chaos_guard_end(&chaos->guard);
    }
    code = code == EXIT_DONE ? restored : code;
    if (code == EXIT_DONE && signal == 0) {
        code = demand_work(chaos);
        signal = chaos->child.signal;
    }
    enum raft_live_state worst = check_worst(&chaos->checks);
    code = code == EXIT_DONE || worst == RAFT_LIVE_BROKEN ? check_exit(worst) : code;
    code = code == EXIT_DONE && signal != 0 ? EXIT_SIGNAL + signal : code;
    print_end(chaos, code, again);
    return code;
}

/* Notes which nodes run. Those that do not are left alone. */
static int note_before(struct chaos *chaos)
{
    struct call *call = chaos->call;
    struct raft_target *nodes = &chaos->before.nodes;
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        if (call->view->nodes[i].process == RAFT_SHM_PROCESS_UP) {
            chaos->plan.ids[nodes->count] = call->view->nodes[i].id;
            nodes->ids[nodes->count++] = call->view->nodes[i].id;
        }
    }
    chaos->plan.count = nodes->count;
    chaos->before.fault = call->view->faults.next_id;
    if (call->view->frozen) {
        return complain(call, EXIT_REFUSED, "the cluster is frozen (raftctl thaw lets it go on)");
    }
    if (nodes->count == 0) {
        return complain(call, EXIT_FALSE, "no node is up (raftctl start all starts them)");
    }
    for (uint32_t i = 0; i < call->view->nodes_count && !call->view->has_quorum; i++) {
        if (raft_view_lacks_vote(&call->view->nodes[i])) {
            return complain(
                call, EXIT_NOT_LIVE,
                "there is no quorum, and n%u has lost its data (raftctl status says more)",
                call->view->nodes[i].id);
        }
    }
    return EXIT_DONE;
}

static int run_chaos(struct call *call)
{
    struct chaos chaos = {.call = call, .child = {.signals = -1}};
    uint64_t for_ms = options_number(&call->options, "for", FOR_DEFAULT_MS);
    chaos.seed = options_number(&call->options, "seed", raft_random_system() >> 32);
    if (for_ms == 0) {
        return complain(call, EXIT_USAGE, "--for: 0 would end at once: give a time (30s, 10m)");
    }
    int code = call_open(call, false);
    if (code != EXIT_DONE) {
        return code;
    }
    code = note_before(&chaos);
    if (code != EXIT_DONE) {
        return code;
    }
    code = chaos_guard_start(call, &chaos.before, &chaos.guard);
    if (code != EXIT_DONE) {
        return code;
    }
    if (!script_child_open(&chaos.child)) {
        return complain(call, EXIT_FALSE, "cannot watch signals: %s", strerror(errno));
    }
    say(call, "seed %" PRIu64 ", %u nodes", chaos.seed, chaos.before.nodes.count);
    raft_view_checks_init(&chaos.checks);
    chaos_plan_begin(&chaos.plan, chaos.seed, call->view->cluster.election_timeout / 1000);
    chaos_plan_next(&chaos.plan, &chaos.next);
    if (!raft_view_can(call->view, RAFT_CAN_DIGEST)) {
        code = chaos_clients_start(call, &chaos.clients);
    }
    chaos.known = ~call->view->unknown;
    chaos.begin_ms = raft_clock_ms();
    code = finish(&chaos, code == EXIT_DONE ? play(&chaos, for_ms) : code);
    chaos_clients_stop(&chaos.clients);
    raft_view_checks_finish(&chaos.checks);
    script_child_close(&chaos.child);
    return code;
}
