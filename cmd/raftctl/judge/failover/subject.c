/* SPDX-License-Identifier: MIT */
/* Finds out whether a cluster is fit for `bench failover`, what it shows, and its settings. */
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "base/clock.h"
#include "base/hash.h"
#include "failover/experiment.h"
#include "faults/line.h"
#include "inject/disk_faults.h"
#include "output/print.h"
#include "project/recipes.h"
#include "spec/recipe.h"
#include "spec/summary.h"
#include "spec/variant.h"
#include "state/run.h"
#include "view/traffic.h"

static int check_cluster(const struct failover_subject *subject)
{
    const struct call *call = subject->call;
    const struct raft_view *view = call->view;
    if (raft_view_is_connected(view)) {
        return complain(call, EXIT_REFUSED,
                        "cluster %s runs elsewhere, so raftctl cannot inject faults into it; "
                        "choose a local cluster with -c NAME",
                        call->paths.name);
    }

    /* The traffic of new servers shows roles only after their first election. */
    bool may_show_soon =
        subject->scratch_guard != nullptr && raft_view_can(view, RAFT_CAN_SHOW_AT_ONCE);
    if (!raft_view_can(view, RAFT_CAN_SHOW_ROLE) && !may_show_soon) {
        if (raft_view_reads_traffic(view)) {
            return complain(
                call, EXIT_REFUSED,
                "no leader has been detected in the traffic; see raftctl status for details");
        }
        return complain(
            call, EXIT_REFUSED,
            "the recipe has no probe that identifies the leader; see raftctl help own-server");
    }

    if (!raft_view_has_votes(view)) {
        return view->up > 1 ? EXIT_DONE
                            : complain(call, EXIT_REFUSED,
                                       "a failover needs two running nodes, and cluster %s has %u",
                                       call->paths.name, view->up);
    }

    if (view->voters < FAILOVER_VOTERS_MIN) {
        return complain(call, EXIT_REFUSED,
                        "a failover needs %d voters, and cluster %s has %u; create a larger one "
                        "with: raftctl -c NAME up 3",
                        FAILOVER_VOTERS_MIN, call->paths.name, view->voters);
    }

    /* One voter is hit, and the others must still be a quorum. */
    if (view->voters_up <= view->quorum) {
        return complain(call, EXIT_REFUSED,
                        "%u of %u voters are up, so no majority would be left; run raftctl start "
                        "all or raftctl resume all first",
                        view->voters_up, view->voters);
    }
    return EXIT_DONE;
}

static int check_fault(const struct failover_subject *subject)
{
    if (subject->by.needs_disk_faults) {
        disk_faults_require(subject->call);
    }

    const struct raft_view *view = subject->call->view;
    uint64_t clients = failover_fault_clients(&subject->by, view);
    if (clients != 0) {
        const char *client = view->clients.names[__builtin_ctzll(clients)];
        return complain(subject->call, EXIT_USAGE,
                        "--by names the client %s, but a round can only hit nodes", client);
    }
    return EXIT_DONE;
}

static bool can_transfer(const struct raft_spec *spec)
{
    static struct raft_recipe recipe;
    char why[256];
    if (!raft_spec_is_foreign(spec)) {
        return true;
    }

    return raft_recipe_read(spec, "recipe", &recipe, why, sizeof why) == RAFT_OK &&
           raft_recipe_names_successor(&recipe);
}

/* Looks up the node of --leader. Returns an exit code. */
static int find_leader(struct failover_subject *subject, const struct raft_spec *spec,
                       const char *name)
{
    const struct call *call = subject->call;
    if (!can_transfer(spec)) {
        return complain(call, EXIT_REFUSED,
                        "--leader requires nodes that can transfer their leadership: built-in or "
                        "embedded nodes, or a recipe whose transfer step names the new leader");
    }

    int code = call_node(call, name, &subject->leader);
    if (code != EXIT_DONE) {
        return code;
    }

    const struct raft_view_node *node = raft_view_find(call->view, subject->leader);
    if (node == nullptr || !raft_view_is_up(node) || !raft_view_is_voter(node)) {
        return complain(call, EXIT_REFUSED,
                        "--leader: n%u is not a running voter, so it cannot lead", subject->leader);
    }
    return EXIT_DONE;
}

/* Writes "5 nodes, election timeout 150-155 ms, heartbeat 75 ms, no pre-vote", and notes the
 * server. */
static void describe_setting(const struct failover_subject *subject, const struct raft_spec *spec,
                             char text[FAILOVER_TEXT])
{
    const struct call *call = subject->call;
    const struct raft_view *view = call->view;
    const struct raft_archive_source run = run_present(call);
    struct raft_summary summary = run_summary(call, &run);
    char words[RAFT_SUMMARY_TEXT];
    snprintf(text, FAILOVER_TEXT, "%u nodes", view->nodes_count);
    if (view->up < view->nodes_count) {
        append(text, FAILOVER_TEXT, " (%u up)", view->up);
    }

    if (raft_spec_kind(spec) != RAFT_KIND_BUILT_IN) {
        raft_text_escape((struct raft_span){summary.program, strlen(summary.program)}, words,
                         sizeof words);
        append(text, FAILOVER_TEXT, " of %s", words);
        raft_text_format(subject->result->server, FAILOVER_NAME, "%s", words);
    }

    /* Only a temporary cluster is known to have the environment of this process. */
    if (subject->scratch_guard != nullptr && raft_summary_timing_at_start(spec, words)) {
        append(text, FAILOVER_TEXT, ", %s", words);
    } else if (summary.timing[0] != 0) {
        append(text, FAILOVER_TEXT, ", %s", summary.timing);
    }

    if (spec->network_count > 0) {
        append(text, FAILOVER_TEXT, "; on the network of its cluster file");
    }

    if (raft_view_reads_traffic(view)) {
        append(text, FAILOVER_TEXT, "; a leader counts from its deciding vote");
    }
}

/* Adds the faults of the moment, whether they come from the cluster file or from a command. */
static void note_faults(const struct raft_view *view, struct failover_result *result)
{
    char text[RAFT_FAULTS_MAX * FAILOVER_TEXT] = "";
    char words[RAFT_LINK_TEXT];
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view->faults.list[i];
        if (fault->id != 0) {
            raft_fault_effect_text(&fault->link, &fault->clock, words, sizeof words);
            append(text, sizeof text, "; %s %s %s", fault->kind, fault->target, words);
        }
    }

    append(result->setting, sizeof result->setting, "%s", text);
    raft_json_add_string(result->settings, "faults", text[0] != 0 ? text + strlen("; ") : "none");
}

/* Replaces the cluster's timing by the one with which its servers were started. */
static void note_timing(const struct failover_subject *subject, const struct raft_spec *spec)
{
    struct failover_result *result = subject->result;
    char text[FAILOVER_NAME];
    if (!raft_recipe_takes_timing(spec)) {
        return;
    }

    /* Only a temporary cluster is known to have the environment of this process. */
    bool is_passed = subject->scratch_guard != nullptr && !raft_recipe_is_timing_overridden(spec);
    snprintf(text, sizeof text, "%" PRIu64 "%s",
             subject->call->view->cluster.election_timeout / 1000, is_passed ? "" : " (assumed)");
    raft_json_add_string(result->settings, "election_timeout_ms", text);
    if (is_passed && raft_recipe_takes_heartbeat(spec)) {
        snprintf(text, sizeof text, "%" PRIu64, spec->heartbeat_interval / 1000);
        raft_json_add_string(result->settings, "heartbeat_ms", text);
    }
}

static void note_settings(const struct failover_subject *subject, const struct raft_spec *spec)
{
    const struct call *call = subject->call;
    struct failover_result *result = subject->result;
    const struct raft_view *view = call->view;
    char text[FAILOVER_TEXT];
    snprintf(result->cluster, sizeof result->cluster, "%s", call->paths.name);
    print_timestamp(raft_clock_read(CLOCK_REALTIME), result->began, sizeof result->began);
    describe_setting(subject, spec, result->setting);
    result->settings = raft_variant_settings(spec);
    note_timing(subject, spec);

    snprintf(text, sizeof text, "%u", view->nodes_count);
    if (view->voters_up < view->nodes_count) {
        append(text, sizeof text, " (%u of %u voters up)", view->voters_up, view->voters);
    }
    raft_json_add_string(result->settings, "nodes", text);
    note_faults(view, result);

    if (subject->leader != 0) {
        snprintf(text, sizeof text, "n%u", subject->leader);
        raft_json_add_string(result->settings, "--leader", text);
        append(result->setting, sizeof result->setting, "; %s leads before each round", text);
    }

    snprintf(text, sizeof text, "%g s", (double)(result->timeout_ms - result->keep_ms) / 1000);
    raft_json_add_string(result->settings, "--timeout", text);
    if (result->keep_ms > 0) {
        snprintf(text, sizeof text, "%g s", (double)result->keep_ms / 1000);
        raft_json_add_string(result->settings, "--keep-fault", text);
    }
    raft_json_add_string(result->settings, "version", RAFTCTL_VERSION);
}

/* Adds the recipe's sentence about the timeouts that it changes. A reader would otherwise take the
 * times for those of the server's defaults. */
static void note_tuning(const struct raft_spec *spec, struct failover_result *result)
{
    static struct raft_recipe recipe;
    char text[FAILOVER_TEXT];
    if (!raft_spec_has_servers(spec) ||
        raft_recipe_read(spec, "recipe", &recipe, text, sizeof text) != RAFT_OK ||
        recipe.tuning[0] == 0) {
        return;
    }

    raft_text_escape((struct raft_span){recipe.tuning, strlen(recipe.tuning)}, text, sizeof text);
    append(result->setting, sizeof result->setting, "; %s", text);
}

/* Returns the position of COMMAND in `raftctl exec [--drop] NAME -- COMMAND`; 0 for other words. */
static size_t skip_exec(const char *const *words, size_t count)
{
    if (count < 2 || strcmp(basename(words[0]), "raftctl") != 0 || strcmp(words[1], "exec") != 0) {
        return 0;
    }

    for (size_t i = 3; i + 1 < count; i++) {
        if (strcmp(words[i], "--") == 0) {
            return i + 1;
        }
    }
    return 0;
}

/* Notes the user's command. Its arguments may be secrets, so only their digest is kept. */
static void note_command(const char *const *words, struct failover_result *result)
{
    char text[RAFT_SUMMARY_TEXT];
    uint64_t digest = RAFT_HASH_SEED;
    size_t count = 0;
    for (; words[count] != nullptr; count++) {
        digest = raft_hash_bytes(digest, words[count], strlen(words[count]) + 1);
    }

    size_t first = skip_exec(words, count);
    raft_summary_program(words + first, count - first, text);
    append(text, sizeof text, "%s", first > 0 ? " under exec" : "");
    raft_text_escape((struct raft_span){text, strlen(text)}, result->command,
                     sizeof result->command);

    raft_text_format(text, sizeof text, "%s, digest %08x", result->command, (uint32_t)digest);
    raft_json_add_string(result->settings, "command", text);
    result->runs.normal_ms = NAN;
}

/* The output and the traffic of a server are read at once. Other files and requests are polled. */
static void read_recipe(const struct raft_recipe *recipe, struct failover_subject *subject)
{
    const struct raft_recipe_step *leader = raft_recipe_find_probe(recipe, RAFT_RECIPE_LEADER);
    const struct raft_recipe_step *role = raft_recipe_find_probe(recipe, RAFT_RECIPE_ROLE);
    if (role == nullptr) {
        role = leader;
    }

    bool asks_role = role != nullptr && role->source != RAFT_RECIPE_FILE;
    bool asks_leader = leader != nullptr && leader->source != RAFT_RECIPE_FILE;
    subject->has_late_roles = asks_role || (role != nullptr && strcmp(role->target, "log") != 0);
    subject->may_hide_followers =
        !asks_role && !asks_leader && raft_view_has_servers(subject->call->view);

    subject->can_write = recipe->put.source != RAFT_RECIPE_NONE;
    subject->can_read = recipe->get.source != RAFT_RECIPE_NONE;
    subject->has_stale_reads = !recipe->is_linearizable;
}

int failover_subject_open(struct failover_subject *subject, const struct failover_plan *plan)
{
    static struct raft_spec spec;
    struct call *call = subject->call;
    int code = call_open(call, false);
    if (code == EXIT_DONE) {
        code = check_cluster(subject);
    }
    if (code != EXIT_DONE) {
        return code;
    }

    must(call_spec(call, &spec));
    code = check_fault(subject);
    if (code == EXIT_DONE && plan->leader != nullptr) {
        code = find_leader(subject, &spec, plan->leader);
    }
    if (code != EXIT_DONE) {
        return code;
    }

    subject->can_write = true;
    subject->can_read = strcmp(spec.app, "kv") == 0;
    if (!raft_view_can(call->view, RAFT_CAN_TAKE_COMMANDS)) {
        read_recipe(recipes_read_stored(call), subject);
    }

    subject->result->timeout_ms = plan->timeout_ms;
    subject->result->keep_ms = plan->keep_ms;
    bool is_program = raft_spec_kind(&spec) == RAFT_KIND_STDIO;
    bool reads_messages =
        is_program || raft_view_reads_traffic(call->view) || raft_recipe_is_etcd(&spec);
    subject->result->method = reads_messages ? FAILOVER_FROM_VOTE : FAILOVER_FROM_ROLE;

    note_settings(subject, &spec);
    note_tuning(&spec, subject->result);
    if (plan->command != nullptr) {
        note_command(plan->command, subject->result);
    }
    return EXIT_DONE;
}
