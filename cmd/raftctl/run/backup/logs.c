/* SPDX-License-Identifier: MIT */
/* Inspects and copies the logs of the nodes, by running raftnode. */
#include "backup/backup.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/stderr.h"
#include "children/child.h"
#include "children/node_program.h"

enum { READ_TRIES = 5 }; /* A node may compact its log while raftnode opens it. */

void backup_open_cluster(struct call *call, struct raft_spec *spec)
{
    char raftnode[PATH_MAX];
    if (!call_exists(call)) {
        must(call_open(call, true)); /* complains that there is no such cluster */
    }

    must(call_spec(call, spec));
    if (raft_spec_is_connected(spec)) {
        fatal(call, EXIT_USAGE,
              "cluster %s is remote, so its data is on other hosts (see raftctl help hosts)",
              call->paths.name);
    }

    if (raft_spec_kind(spec) == RAFT_KIND_STDIO) {
        fatal(call, EXIT_USAGE,
              "cluster %s runs %s, which store their data in their own format; use their tools, or "
              "stop the cluster and copy the directory that raftctl path prints",
              call->paths.name, raft_kinds[raft_spec_kind(spec)].plural);
    }

    if (!find_installed("raftnode", raftnode, sizeof raftnode) || access(raftnode, X_OK) != 0) {
        fatal(call, EXIT_FALSE,
              "raftnode is not in the same directory as raftctl; reinstall raftctl");
    }

    must(call_open(call, true));
}

static int translate_exit_code(int code)
{
    switch (code) {
    case 0:
        return EXIT_DONE;
    case RAFT_SHM_EXIT_CONFIG:
        return EXIT_USAGE;
    case RAFT_SHM_EXIT_CORRUPT:
        return EXIT_REFUSED;
    default:
        return EXIT_FALSE;
    }
}

/* Reads the object of raftnode --position, which the caller frees. Returns an exit code. */
static int read_position(const char *source, struct raft_json **json)
{
    char raftnode[PATH_MAX];
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s", source);
    if (!find_installed("raftnode", raftnode, sizeof raftnode)) {
        return EXIT_FALSE;
    }

    char line[1024];
    char *argv[] = {raftnode, "--dump", path, "--position", nullptr};
    int code = RAFT_SHM_EXIT_TEMPORARY;
    for (int i = 0; i < READ_TRIES && code == RAFT_SHM_EXIT_TEMPORARY; i++) {
        code = run_for_line(argv, line, sizeof line);
    }
    if (code != 0) {
        return translate_exit_code(code);
    }

    char message[160];
    enum raft_error error = raft_json_parse(line, strlen(line), json, message, sizeof message);
    return error == RAFT_OK ? EXIT_DONE : EXIT_FALSE;
}

int log_describe(const char *path, struct log_description *about)
{
    struct raft_json *json = nullptr;
    int code = read_position(path, &json);
    if (code != EXIT_DONE) {
        return code;
    }

    if (raft_json_integer(json, "index", 0) == 0) {
        raft_stderr_print("raftctl: %s: the log has no entries\n", path);
        code = EXIT_USAGE;
    }

    about->cluster = strtoull(raft_json_string(json, "cluster", ""), nullptr, 16);
    snprintf(about->name, sizeof about->name, "%s", raft_json_string(json, "name", ""));
    snprintf(about->app, sizeof about->app, "%s", raft_json_string(json, "app", ""));
    snprintf(about->made, sizeof about->made, "%s", raft_json_string(json, "made", ""));
    snprintf(about->stopped, sizeof about->stopped, "%s", raft_json_string(json, "stopped", ""));
    raft_json_free(&json);
    return code;
}

bool log_end_read(const char *parent, raft_id id, struct log_end *end)
{
    char directory[PATH_MAX];
    struct raft_json *json = nullptr;
    raft_text_format(directory, sizeof directory, "%s/n%u", parent, id);
    if (!raft_paths_has_log(directory) || read_position(directory, &json) != EXIT_DONE) {
        return false;
    }

    *end =
        (struct log_end){.node = id,
                         .index = (raft_index)raft_json_integer(json, "index", 0),
                         .term = (raft_term)raft_json_integer(json, "term", 0),
                         .founding = strtoull(raft_json_string(json, "founding", ""), nullptr, 16),
                         .is_whole = raft_json_bool(json, "whole", false)};
    raft_json_free(&json);
    return end->index != 0;
}

bool log_end_is_newer(const struct log_end *end, const struct log_end *other)
{
    if (end->term != other->term) {
        return end->term > other->term;
    }
    if (end->index != other->index) {
        return end->index > other->index;
    }
    return end->is_whole && !other->is_whole;
}

bool log_end_is_related(const struct log_end *end, const struct log_end *other)
{
    return end->founding == 0 || other->founding == 0 || end->founding == other->founding;
}

static void discard_output(void *, struct raft_span)
{
}

int backup_run_raftnode(const struct call *call, char *const *argv, int output)
{
    char raftnode[PATH_MAX];
    if (!find_installed("raftnode", raftnode, sizeof raftnode)) {
        return complain(call, EXIT_FALSE, "cannot run raftnode: %s", strerror(errno));
    }

    /* raftnode dies with this process, so it cannot write into the files of the next attempt. */
    const struct child child = {.kind = CHILD_ATTACHED,
                                .program = raftnode,
                                .argv = (const char *const *)argv,
                                .output = &output,
                                .take_output = output < 0 ? discard_output : nullptr};
    struct child_end end = child_run(&child);
    if (end.error != 0) {
        return complain(call, EXIT_FALSE, "cannot run raftnode: %s", strerror(end.error));
    }

    if (end.signal != 0) {
        return complain(call, EXIT_FALSE, "raftnode was killed by signal %d", end.signal);
    }

    return translate_exit_code(end.code);
}
