/* SPDX-License-Identifier: MIT
 *
 * Reads a socket server, or the program of a cluster file, from the options of `sim`. They mean
 * what they mean for `up`, whose code reads them.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "project/cluster_file.h"
#include "project/needs.h"
#include "simulate/sim_search.h"
#include "spec/program.h"
#include "spec/recipe.h"
#include "spec/spec_faults.h"
#include "up/up.h"

enum { NODES_MAX = 16 }; /* as for --nodes */

bool sim_has_spec(const struct call *call)
{
    static const char *const names[] = {"file", "like", "each", "join", "proto", "link"};
    const struct options *options = &call->options;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (options_given(options, names[i])) {
            return true;
        }
    }

    char line[RAFT_SPEC_PROGRAM_BYTES] = "";
    for (int i = options->plain; i < options->argc; i++) {
        (void)raft_spec_program_append(line, sizeof line,
                                       options->argv[i]); /* `up` refuses more. */
    }
    return raft_recipe_marks_server(line);
}

/* `chaos` names the description of its cluster, because the user's file is not known any more. */
static bool read_stored(const char *path, struct raft_spec_file *file)
{
    const char *slash = strrchr(path, '/');
    char why[256];
    if (strcmp(slash != nullptr ? slash + 1 : path, "cluster.json") != 0 ||
        raft_spec_read(path, &file->spec, why, sizeof why) != RAFT_OK) {
        return false;
    }

    file->given = RAFT_SPEC_GIVEN_NODES;
    return true;
}

/* Unlike `up`, a search does not combine a PROGRAM with ./raftctl.yaml (sim_cluster.h). */
static void read_file(struct up *up)
{
    static struct raft_spec_file stored;
    const struct call *call = up->call;
    if (!options_given(&call->options, "file") && !options_given(&call->options, "like")) {
        return;
    }

    up->path = cluster_file_like(call);
    bool is_stored = !options_given(&call->options, "like") && read_stored(up->path, &stored);
    up->file = is_stored ? &stored : cluster_file_read_like(call, up->path, true);
    needs_refuse_application(call, &up->file->spec, "a simulation runs only one cluster");

    /* A stored description always lists its nodes, even if the user has only given their number. */
    if (options_given(&call->options, "nodes")) {
        stored.given = RAFT_SPEC_GIVEN_COUNT;
    }
}

static const char *keep_unless_empty(const char *text)
{
    return text[0] != '\0' ? text : nullptr;
}

/* A file without a program is of use only for its network. */
static bool tests_own_raft(const struct raft_spec *spec)
{
    return raft_spec_kind(spec) == RAFT_KIND_BUILT_IN && spec->network_count > 0;
}

static void fill_spec(const struct up *up, struct raft_spec *spec)
{
    char message[1024] = "";
    struct raft_spec_options options = {
        .name = "sim",
        .file = up->file,
        .nodes = (uint32_t)options_number(&up->call->options, "nodes", 0),
        .program = keep_unless_empty(up->program),
        .program_folder = keep_unless_empty(up->folder),
        .links = &up->links,
        .recipe = keep_unless_empty(up->recipe)};

    if (up->file == nullptr && options.nodes == 0) {
        options.nodes = SIM_NODES_DEFAULT;
    }
    if (raft_spec_fill(&options, spec, message, sizeof message) != RAFT_OK) {
        fatal(up->call, EXIT_USAGE, "%s", message);
    }

    if (spec->program[0] == '\0' && !tests_own_raft(spec)) {
        fatal(up->call, EXIT_USAGE,
              "there is no program to simulate; put it after --, or in the run field of a recipe");
    }
    for (uint32_t i = 0; !raft_spec_has_servers(spec) && i < spec->nodes_count; i++) {
        if (spec->nodes[i].program[0] != 0) {
            fatal(
                up->call, EXIT_USAGE,
                "n%u has its own program, but sim runs the same one on all stdio nodes; use chaos",
                spec->nodes[i].id);
        }
    }

    if (up_refuse_names(up, spec) != nullptr) {
        fatal(up->call, EXIT_USAGE, "%s", up_refuse_names(up, spec));
    }
    (void)up_change_names(up, spec, false); /* Nothing is stored. */
}

static void complete_plan(struct sim_search *search, uint32_t given)
{
    const struct call *call = search->call;
    const struct raft_spec *spec = search->spec;
    struct raft_hunt_plan *plan = &search->plan;

    if (spec->nodes_count > NODES_MAX) {
        fatal(call, EXIT_USAGE, "sim runs at most %d nodes, not %u", NODES_MAX, spec->nodes_count);
    }
    plan->nodes = spec->nodes_count;
    if ((given & (RAFT_SPEC_GIVEN_COUNT | RAFT_SPEC_GIVEN_NODES)) != 0) {
        plan->draws_four = plan->draws_five = false;
    }

    /* A node that the file does not have would have perfect links. */
    raft_spec_topology(spec, &search->subject.topology);
    if (search->subject.topology.count > 0) {
        plan->draws_four = plan->draws_five = false;
    }

    if (spec->faults_count > 0) {
        call_warn(call, "the faults of the cluster file are ignored: sim injects its own");
    }
    if (spec->recipe[0] == '\0') {
        return;
    }

    if (options_given(&call->options, "snapshot-every")) {
        fatal(call, EXIT_USAGE,
              "--snapshot-every does not reach a socket server; use an argument of the server");
    }
    plan->has_sockets = true;
    plan->draws_snapshots = false;

    search->survey.has_timing = (given & RAFT_SPEC_GIVEN_TIMING) != 0;
    if (spec->election_timeout != 0) {
        plan->election_timeout = raft_recipe_election_timeout(spec);
        plan->heartbeat = spec->heartbeat_interval;
    }
}

/* The built-in nodes take the timing of the file, because it was chosen for its network. */
static void plan_own_raft(struct sim_search *search)
{
    static const char *const viewers[] = {"top", "svg", "report"};
    for (size_t i = 0; i < sizeof viewers / sizeof viewers[0]; i++) {
        if (options_given(&search->call->options, viewers[i])) {
            fatal(search->call, EXIT_USAGE,
                  "--%s cannot show built-in nodes on the network of a cluster file; set the links "
                  "in a story with its network command",
                  viewers[i]);
        }
    }

    struct raft_hunt_plan *plan = &search->plan;
    if (plan->tears_writes) {
        fatal(search->call, EXIT_USAGE, "--faults: %s",
              raft_fault_refusal(RAFT_FAULT_TORN, RAFT_FAULT_IN_SIM_NODES));
    }

    if (plan->fails_disks) {
        fatal(search->call, EXIT_USAGE, "--faults: %s", SIM_IO_NEEDS_PROGRAM);
    }

    plan->is_builtin_raft = true;
    plan->has_cas = true;
    plan->shows_writes = true;
    plan->election_timeout = search->spec->election_timeout;
    plan->heartbeat = search->spec->heartbeat_interval;
    search->survey.may_cut_power = false;

    free(search->spec);
    search->spec = nullptr;
}

void sim_read_spec(struct sim_search *search)
{
    struct up *up = raft_calloc(1, sizeof *up);
    char why[256];
    up->call = search->call;

    (void)up_read_program(up); /* No number of nodes precedes it. */
    read_file(up);
    up_read_recipe(up);
    up_read_names(up);

    search->spec = raft_malloc(sizeof *search->spec);
    fill_spec(up, search->spec);
    complete_plan(search, up->file != nullptr ? up->file->given : 0);
    free(up);

    if (tests_own_raft(search->spec)) {
        plan_own_raft(search);
        return;
    }

    search->subject.names = (struct raft_program_names){0};
    if (!raft_program_names_add(&search->subject.names, search->spec->program_fields, why,
                                sizeof why)) {
        fatal(search->call, EXIT_USAGE, "program_fields: %s", why);
    }
}

static void prepare_stdio_node(struct sim_search *search, struct raft_virtual_end *end)
{
    struct raft_words words;
    char *argv[RAFT_WORDS_MAX + 1] = {nullptr};
    *end = (struct raft_virtual_end){.cause = RAFT_VIRTUAL_NO_PROGRAM};

    if (raft_words_split(search->spec->program, &(struct raft_words_rules){0}, &words, end->text,
                         sizeof end->text)) {
        memcpy((void *)argv, (void *)words.words, words.count * sizeof *argv);
        const struct raft_virtual_options options = {
            .argv = argv,
            .folder = keep_unless_empty(search->spec->program_folder),
            .links = &search->spec->project_links,
            .watcher = &search->watcher};
        search->subject.program = raft_virtual_prepare(&options, end);
    }
    raft_words_finish(&words);
}

/* Says at once what a step that cannot run takes away. The summary repeats it. */
static void warn_of_skipped_steps(const struct sim_search *search)
{
    const struct raft_guest_abilities *abilities = sim_abilities(search);
    if (abilities->skips_requests) {
        call_warn(search->call,
                  "%s; no request is sent, so linearizability and lost writes are not checked",
                  abilities->no_requests);
    }
    if (abilities->no_probe[0] != '\0') {
        call_warn(search->call, "%s; %s", abilities->no_probe,
                  abilities->source == RAFT_GUEST_TRAFFIC ? "the traffic is read instead"
                                                          : "its fields are not read");
    }
}

void sim_prepare_spec(struct sim_search *search, struct raft_virtual_end *end)
{
    if (search->spec->recipe[0] == '\0') {
        prepare_stdio_node(search, end);
        return;
    }

    search->subject.server = raft_guest_server_prepare(search->spec, &search->watcher, end);
    if (search->subject.server != nullptr) {
        search->subject.program = raft_guest_server_program(search->subject.server);
        search->plan.has_setup = sim_abilities(search)->has_setup;
        search->plan.has_snapshot = sim_abilities(search)->has_snapshot;
        search->plan.has_transfer = sim_abilities(search)->has_transfer;
        search->plan.lacks_requests = sim_abilities(search)->no_requests[0] != '\0';
        search->plan.lacks_reads = sim_abilities(search)->lacks_reads;
        warn_of_skipped_steps(search);
    }
}
