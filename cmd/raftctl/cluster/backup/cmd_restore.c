/* SPDX-License-Identifier: MIT
 *
 * restore: recovers a backup for one voter, and restarts the cluster with it. The other nodes start
 * empty, and receive the data from that voter. backup.h explains the order of the steps.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/quote.h"
#include "cluster/backup/backup.h"
#include "cluster/cluster_file.h"
#include "cluster/project.h"
#include "cluster/remove.h"
#include "cluster/up.h"
#include "common/arguments.h"
#include "common/waiting.h"
#include "spec/data_copy.h"

static int run_restore(struct call *call);

static const struct option_row restore_options[] = {
    YES_OPTION,
    TIMEOUT_OPTION("how long to wait for all nodes to have the data (default: 30s)"),
    {.kind = OPTION_END},
};

const struct command command_restore = {
    .name = "restore",
    .group = GROUP_CLUSTERS,
    .summary = "replace the cluster's data with a backup",
    .usage = "FILE|DIR",
    .details = "Restarts the cluster with the data in FILE (`-` for stdin), which `raftctl\n"
               "backup` has written. Writes that are not in the backup are lost. The cluster\n"
               "keeps its present members and settings.\n"
               "\n"
               "Instead of FILE, you can pass DIR, the data directory of a node. If DIR\n"
               "contains several such directories, `restore` uses the node with the most\n"
               "up-to-date log.\n"
               "\n"
               "`restore` verifies the data before it stops any node. It exits with 5 if the\n"
               "data is damaged or belongs to another cluster. In a script, confirm the restore\n"
               "with `--yes`.\n"
               "\n"
               "The previous data moves to a new directory, whose name is printed. To undo the\n"
               "restore, pass that directory to `restore`. If the command is interrupted, run\n"
               "`raftctl up`, which starts either the previous data or the restored data.",
    .options = restore_options,
    .completes = "files",
    .flags = COMMAND_ANY_VERSION,
    .args_min = 1,
    .args_max = 1,
    .check = check_files,
    .run = run_restore,
};

enum { GRACE_MS = 10000, JOIN_MS = 30000 };

/* Returns the node with the most up-to-date log among the subdirectories of `parent`; 0 = none. */
static raft_id find_newest_node(const struct call *call, const char *parent)
{
    struct log_end newest = {.node = 0};
    DIR *directory = opendir(parent);
    for (const char *name; (name = raft_file_next(&directory)) != NULL;) {
        struct log_end end;
        raft_id id = backup_parse_node_name(name);
        if (id == 0 || !log_end_read(parent, id, &end)) {
            continue;
        }

        if (!log_end_is_related(&end, &newest)) {
            fatal(call, EXIT_REFUSED,
                  "n%u and n%u in %s have different histories, such as those from before and after "
                  "a restore; pass the directory of one node",
                  newest.node, id, parent);
        }

        if (log_end_is_newer(&end, &newest)) {
            newest = end;
        }
    }
    return newest.node;
}

static void choose_source(const struct call *call, char source[PATH_MAX])
{
    const char *given = call->argv[0];
    raft_text_format(source, PATH_MAX, "%s", given);
    if (strcmp(given, "-") == 0) {
        if (isatty(STDIN_FILENO) == 1) {
            fatal(call, EXIT_USAGE, "stdin is a terminal; name the backup, or redirect the input");
        }
        return;
    }

    if (access(given, R_OK) != 0) {
        fatal(call, errno == ENOENT ? EXIT_USAGE : exit_of_errno(errno), "cannot read %s: %s",
              given, strerror(errno));
    }

    raft_id node = find_newest_node(call, given);
    if (node != 0) {
        raft_text_format(source, PATH_MAX, "%s/n%u", given, node);
    }
}

static raft_id find_voter(const struct call *call, const struct raft_spec *spec)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].member == RAFT_SPEC_VOTER) {
            return spec->nodes[i].id;
        }
    }
    fatal(call, EXIT_FALSE, "%s/cluster.json lists no voter", call->paths.data);
}

/* A copy shares the ports of its original until `up` has separated them. */
static void refuse_copy(const struct call *call)
{
    char original[PATH_MAX];
    must(remove_check(call));
    if (!view_runs(call->view) && raft_data_is_copy(&call->paths, original)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is a copy that has never run; start it first with: raftctl -c %s up",
              call->paths.name, call->paths.name);
    }
}

/* Recovers the source into the staging directory, which verifies every entry. */
static void stage(const struct call *call, char *source, struct swap *swap)
{
    char spec[PATH_MAX];
    char id[16];
    raft_paths_spec(&call->paths, spec, sizeof spec);
    snprintf(id, sizeof id, "%u", swap->node);

    char *argv[] = {"raftnode", "--spec",  spec,        "--id", id,
                    "--data",   swap->log, "--recover", source, NULL};
    int code = backup_run_raftnode(call, argv, false);
    if (code != EXIT_DONE) {
        swap_abandon(call);
        fatal(call, code, "cannot restore %s; cluster %s is unchanged", source, call->paths.name);
    }
}

/* Starts the cluster as a plain `up` does, but without the defaults of the environment, which may
 * describe another cluster. Returns an exit code. */
static int start_cluster(struct up *up)
{
    static struct call start; /* large */
    const struct call *call = up->call;
    start = (struct call){.command = call->command, .quiet = call->quiet, .json = call->json};
    start.paths = call->paths;
    memcpy(start.typed, call->typed, sizeof start.typed);
    options_add(&start.options, global_options);
    options_add(&start.options, command_up.options);

    uint64_t seq = 0;
    up->call = &start;
    up_prepare_data(up);
    int code = up_start(up, &seq);
    if (code == EXIT_DONE) {
        code = up_explain_nodes(&start);
    }

    call_close(&start);
    return code;
}

/* Until the other voters have joined, one disk has the only copy of new writes. */
static int await_members(struct call *call, const struct raft_spec *spec)
{
    struct waiting waiting = {.timeout_ms = call_timeout(call, JOIN_MS),
                              .late = "the data is restored, but not all nodes have received it "
                                      "yet; follow their progress with raftctl status"};
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        enum raft_spec_member member = spec->nodes[i].member;
        if (member != RAFT_SPEC_LEARNER && member != RAFT_SPEC_GONE) {
            waiting.voters++;
        }
    }

    int code = call_open(call, false);
    return code == EXIT_DONE ? waiting_for(call, &waiting, "converged") : code;
}

static void print_restore(const struct call *call, const char *source, const struct swap *swap)
{
    if (call->json) {
        struct raft_json *json = new_object("raftctl.restore/1", call->paths.name);
        raft_json_add_string(json, "source", source);
        raft_json_add_string(json, "previous", swap->kept);
        print_object(json);
    } else if (call->quiet) {
        printf("%s\n", swap->kept);
    } else {
        printf("restored cluster %s from %s\n", call->paths.name, raft_quote_word(source).text);
        printf("to undo this, run: raftctl -c %s restore %s\n", call->paths.name,
               raft_quote_word(swap->kept).text);
    }
}

static int run_restore(struct call *call)
{
    static struct raft_spec spec; /* large */
    struct up up = {.call = call, .lock = -1};
    struct swap swap;
    char source[PATH_MAX];

    backup_open_cluster(call, &spec);
    cluster_file_protect(call, "replace");
    project_protect(call, "replace");
    refuse_copy(call);

    /* The lock keeps `up` and another restore out, until the new supervisor runs. */
    up_lock_data(&up);
    swap_resume(call);
    choose_source(call, source);
    swap_prepare(call, find_voter(call, &spec), &swap);
    stage(call, source, &swap);

    /* A refusal ends the program, so the question is asked while nothing is staged. The members may
     * change meanwhile, which is another reason to stage the data again. */
    if (!options_given(&call->options, "yes")) {
        swap_abandon(call);
        if (strcmp(source, "-") == 0) {
            fatal(call, EXIT_REFUSED, "a restore from stdin cannot ask; pass --yes to confirm it");
        }

        call_confirm(call, "Replace the data of cluster %s with %s? Later writes will be lost.",
                     call->paths.name, raft_quote_word(source).text);
        must(call_spec(call, &spec));
        swap_prepare(call, find_voter(call, &spec), &swap);
        stage(call, source, &swap);
    }

    say(call, "the previous data will be kept in %s", swap.kept);
    say(call, "if this command is interrupted, run: raftctl -c %s up", call->paths.name);

    /* The cluster may have started or stopped while this command waited. */
    call_close(call);
    must(call_open(call, true));
    if (view_runs(call->view) && call->shm != NULL) {
        up.owner = raft_note_owner_read(call->shm);
    }
    if (view_runs(call->view) || call->shm != NULL) {
        must(down_end_processes(call, GRACE_MS));
    }
    call_close(call);

    swap_commit(call, &swap);
    int code = start_cluster(&up);
    if (code != EXIT_DONE) {
        return complain(call, code,
                        "n%u has the restored data, but the cluster has not started; the other "
                        "nodes are meant to be empty until it does. "
                        "To go back to the previous data, run: raftctl -c %s restore %s",
                        swap.node, call->paths.name, raft_quote_word(swap.kept).text);
    }

    code = await_members(call, &spec);
    print_restore(call, source, &swap);
    return code;
}
