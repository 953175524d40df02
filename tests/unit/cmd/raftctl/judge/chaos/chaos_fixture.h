/* SPDX-License-Identifier: MIT
 *
 * A cluster for `chaos` that has no processes and runs in virtual time.
 *
 * The functions of this file replace those of the shared library with the same names. The commands
 * of chaos only change `view`, and each look at the cluster takes LOOK_MS.
 */
#ifndef TESTS_UNIT_CHAOS_FIXTURE_H
#define TESTS_UNIT_CHAOS_FIXTURE_H

#include "base/clock.h"
#include "base/text.h"
#include "chaos/run.h"
#include "chaos/setup.h"
#include "judge_commands.h"
#include "unit/output_fixture.h"

enum { LOOK_MS = 100, TIMEOUT_MS = 500, NODES = 5 };

static const raft_id ids[NODES] = {2, 4, 5, 7, 9};
static struct raft_view view;
static struct call call;
static struct chaos chaos;
static struct raft_recipe recipe;

static struct world {
    uint64_t ms;
    char commands[8192];  /* each is followed by ; */
    const char *failing;  /* commands with this beginning fail */
    uint64_t command_ms;  /* how long each command takes */
    bool has_misfit;      /* a command has named a node in the wrong state */
    bool is_guarded;      /* the guard process runs */
    char saved[64];       /* the file of the evidence */
    void (*change)(void); /* is called at each look */
    struct script_child *child;
    struct period *period;
    jmp_buf end;
    int exit;
} world;

static inline struct raft_view_node *node_of(raft_id id)
{
    return &view.nodes[raft_view_find(&view, id) - view.nodes];
}

/* Runs "kill n2,n4", and the like. */
static inline void run_on_nodes(const char *verb, const char *names)
{
    static const struct {
        const char *verb;
        enum raft_shm_process from, to;
    } moves[] = {{"kill", RAFT_SHM_PROCESS_UP, RAFT_SHM_PROCESS_DOWN},
                 {"start", RAFT_SHM_PROCESS_DOWN, RAFT_SHM_PROCESS_UP},
                 {"pause", RAFT_SHM_PROCESS_UP, RAFT_SHM_PROCESS_PAUSED},
                 {"resume", RAFT_SHM_PROCESS_PAUSED, RAFT_SHM_PROCESS_UP}};
    for (size_t i = 0; i < sizeof moves / sizeof moves[0]; i++) {
        const char *at = strcmp(verb, moves[i].verb) == 0 ? names : "";
        while ((at = strchr(at, 'n')) != nullptr) {
            struct raft_view_node *node = node_of((raft_id)strtoul(++at, nullptr, 10));
            world.has_misfit |= node->process != moves[i].from;
            node->process = moves[i].to;
            node->service.exit_asked = 1;
        }
    }
}

static inline void run_on_faults(char *const *words)
{
    if (strcmp(words[0], "partition") == 0 || strcmp(words[0], "link") == 0) {
        uint64_t id = view.faults.next_id++;
        view.faults.list[id % RAFT_FAULTS_MAX].id = id;
    }
    for (int i = 1; strcmp(words[0], "heal") == 0 && words[i] != nullptr; i++) {
        view.faults.list[strtoul(words[i] + 1, nullptr, 10) % RAFT_FAULTS_MAX].id = 0;
    }
}

int script_child_run(struct script_child *child, char *const *argv, char *message, size_t bytes)
{
    static char failure[] = "first line\nsecond line\n";
    const char *command = world.commands + strlen(world.commands);
    char *const *words = argv + 3; /* after raftctl -c NAME */
    for (int i = 0; words[i] != nullptr; i++) {
        append(world.commands, sizeof world.commands, "%s%c", words[i], words[i + 1] ? ' ' : ';');
    }
    (void)snprintf(message, bytes, "unused");
    child->output = failure;
    world.ms += world.command_ms;
    if (world.failing != nullptr && strncmp(command, world.failing, strlen(world.failing)) == 0) {
        return EXIT_FALSE;
    }
    run_on_nodes(words[0], words[1]);
    run_on_faults(words);
    return EXIT_DONE;
}

void script_child_open(const struct call *of, struct script_child *child)
{
    (void)of;
    child->signals = -1;
    world.child = child;
}

void period_cover(struct period *period, const struct call *, const char *)
{
    world.period = period;
}

static inline void crash_node(raft_id id)
{
    const struct raft_ledger_line line = {RAFT_LEDGER_CRASH, .key = "node", .text = "it crashed"};
    node_of(id)->process = node_of(id)->service.process = RAFT_SHM_PROCESS_DOWN;
    raft_ledger_add(&world.period->ledger, &line);
}

void script_child_close(struct script_child *child)
{
    child->output = nullptr;
}

int undo_guard_start(struct call *of, const struct undo_baseline *before,
                     struct raft_process *guard)
{
    (void)of, (void)before, (void)guard;
    world.is_guarded = true;
    return -1;
}

void undo_guard_end(struct raft_process *guard)
{
    (void)guard;
    world.is_guarded = false;
}

uint64_t raft_clock_ms(void)
{
    return world.ms;
}

void call_refresh(struct call *of)
{
    (void)of;
    world.ms += LOOK_MS;
    if (world.change != nullptr) {
        world.change();
    }
}

int call_open(struct call *of, bool stopped_is_fine)
{
    (void)of, (void)stopped_is_fine;
    return EXIT_DONE;
}

int call_spec(const struct call *of, struct raft_spec *spec)
{
    (void)of;
    memset(spec, 0, sizeof *spec);
    for (; spec->nodes_count < NODES; spec->nodes_count++) {
        spec->nodes[spec->nodes_count].id = ids[spec->nodes_count];
    }
    return EXIT_DONE;
}

int check_save(struct call *of, const struct raft_view_checks *checks, const struct raft_json *,
               const char *path)
{
    (void)of, (void)checks;
    (void)snprintf(world.saved, sizeof world.saved, "%s", path);
    return EXIT_DONE;
}

void raft_client_abort(struct raft_client *client)
{
    (void)client;
}

void end_program(int code)
{
    world.exit = code;
    longjmp(world.end, 1);
}

/* Runs a part of chaos and collects its output. Returns its exit code, also that of fatal(). */
static inline int run_part(int (*part)(struct chaos *chaos))
{
    world.commands[0] = '\0';
    output_begin();
    if (setjmp(world.end) == 0) {
        world.exit = part(&chaos);
    }
    output_end();
    return world.exit;
}

/* `text` has options with blanks between them. */
static inline void give_options(const char *text)
{
    static char words[128];
    static char *argv[8];
    char message[128];
    int count = 0;
    (void)snprintf(words, sizeof words, "%s", text);
    for (char *rest = words; rest != nullptr;) {
        argv[count++] = strsep(&rest, " ");
    }
    argv[count] = nullptr;
    options_free(&call.options);
    call.options = (struct options){.count = 0};
    options_add(&call.options, global_options);
    options_add(&call.options, command_chaos.options);
    assert_true(options_parse(&call.options, count, argv, false, message, sizeof message));
}

static inline void set_leader(raft_id id)
{
    view.leader = id;
    for (uint32_t i = 0; i < view.nodes_count; i++) {
        view.nodes[i].node.role = view.nodes[i].id == id ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
    }
}

/* All nodes run, and n4 leads. The slots are in the opposite order of the ids. */
static inline int open_world(void **state)
{
    (void)state;
    world = (struct world){.ms = 1000000, .child = &chaos.child, .period = &chaos.period};
    memset(&recipe, 0, sizeof recipe);
    memset(&view, 0, sizeof view);
    view.supervised = view.has_quorum = true;
    view.cluster.election_timeout = (uint64_t)TIMEOUT_MS * 1000;
    view.rate = REAL_RATE_PPM;
    view.quorum = NODES / 2 + 1;
    raft_faults_init(&view.faults);
    call = (struct call){.view = &view, .shm = raft_shm_private(1)};
    raft_json_free(&chaos.lost);
    chaos = (struct chaos){.call = &call,
                           .kind = RAFT_KIND_STDIO,
                           .begin_ms = world.ms,
                           .faults = CHAOS_ALL,
                           .seed = 7};
    for (uint32_t i = 0; i < NODES; i++) {
        view.nodes[i] = (struct raft_view_node){.id = ids[i],
                                                .slot = NODES - 1 - i,
                                                .process = RAFT_SHM_PROCESS_UP,
                                                .has_record = true,
                                                .member = RAFT_MEMBER_VOTER,
                                                .service = {.id = ids[i], .start_ticks = 10 + i},
                                                .node.term = 3};
        view.faults.ids[NODES - 1 - i] = chaos.before.nodes.ids[i] = chaos.plan.ids[i] = ids[i];
        chaos.former_ids[NODES - 1 - i] = ids[i];
    }
    view.nodes_count = chaos.before.nodes.count = chaos.plan.count = NODES;
    set_leader(4);
    chaos.guard_file = -1;
    chaos.child.signals = -1;
    chaos_plan_begin(&chaos.plan, chaos.seed, TIMEOUT_MS);
    raft_view_checks_init(&chaos.checks);
    give_options("--color=never");
    return 0;
}

static inline int close_world(void **state)
{
    (void)state;
    raft_view_checks_finish(&chaos.checks);
    period_finish(&chaos.period);
    raft_json_free(&chaos.wrong);
    options_free(&call.options);
    raft_shm_close(&call.shm);
    return 0;
}

#endif
