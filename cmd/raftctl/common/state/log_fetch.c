/* SPDX-License-Identifier: MIT
 *
 * Gets the log entries of a node as JSON: from the node, or from its files if it is down. In a
 * range, a negative index counts from the end: -1 is the last entry.
 */
#include "state/log_fetch.h"

#include <sys/param.h>

#include "children/node_program.h"
#include "control/control.h"

enum { TIMEOUT_MS = 10000, TRIES_MAX = 5 };

static int fetch_from_node(struct call *call, raft_id id, const struct log_range *range,
                           struct raft_json **entries);
static int fetch_from_files(const struct call *call, raft_id id, const struct log_range *range,
                            struct raft_json **entries);

int log_try_fetch(struct call *call, raft_id id, const struct log_range *range,
                  struct raft_json **entries)
{
    const struct raft_view_node *node =
        call->view != nullptr ? raft_view_find(call->view, id) : nullptr;
    bool is_down = node == nullptr || node->process == RAFT_SHM_PROCESS_DOWN;
    *entries = nullptr;
    return is_down ? fetch_from_files(call, id, range, entries)
                   : fetch_from_node(call, id, range, entries);
}

struct raft_json *log_fetch(struct call *call, raft_id id, const struct log_range *range)
{
    struct raft_json *entries;
    must(log_try_fetch(call, id, range, &entries));
    return entries;
}

struct raft_json *log_fetch_to_compare(struct call *call, raft_id id)
{
    struct raft_json *entries;
    int code = log_try_fetch(call, id, &(struct log_range){1, -1}, &entries);

    /* For a comparison, exit code 1 would say that the logs differ. */
    must(code == EXIT_FALSE ? EXIT_INCONCLUSIVE : code);
    return entries;
}

struct raft_last log_fetch_end(const struct call *call, raft_id id)
{
    char directory[PATH_MAX];
    char what[PATH_MAX + 64];
    struct raft_json *lines = nullptr;

    raft_paths_node_data(&call->paths, id, directory, sizeof directory);
    snprintf(what, sizeof what, "read the log of n%u, which is down, in %s", id, directory);
    char *argv[] = {"raftnode", "--dump", directory, "--lost", nullptr};
    must(run_raftnode(call, argv, what, &lines) == EXIT_DONE ? EXIT_DONE : EXIT_INCONCLUSIVE);

    int64_t last = raft_json_integer(raft_json_at(lines, 0), "last", -1);
    int64_t term = raft_json_integer(raft_json_at(lines, 0), "snapshot_term", 0);
    raft_json_free(&lines);

    /* A log without entries is empty or ends with its snapshot. Anything else has got entries since
     * they were fetched. */
    if (last != 0 && term == 0) {
        fatal(call, EXIT_INCONCLUSIVE, "the log of n%u changed while it was being read; try again",
              id);
    }
    return (struct raft_last){.index = (raft_index)last, .term = (raft_term)term};
}

bool log_try_terms(struct call *call, raft_id id)
{
    char path[PATH_MAX];
    char message[256];
    struct raft_json *request = request_new(call, "terms");

    raft_paths_node_socket(&call->paths, id, path, sizeof path);
    raft_json_free(&call->answer);
    enum raft_error error =
        raft_control_request(path, request, TIMEOUT_MS, &call->answer, message, sizeof message);
    raft_json_free(&request);
    return error == RAFT_OK && raft_json_bool(call->answer, "ok", false);
}

/* Adds an entry in the form of --json. */
static void add_entry(struct raft_json *entries, raft_id id, const struct raft_json *from)
{
    struct raft_json *entry = raft_json_add_object(entries, nullptr);
    raft_json_add_string(entry, "schema", "raftctl.log/1");
    raft_json_add_id(entry, "node", 'n', id);
    raft_json_add_integer(entry, "index", raft_json_integer(from, "index", 0));
    raft_json_add_integer(entry, "term", raft_json_integer(from, "term", 0));
    raft_json_add_string(entry, "type", raft_json_string(from, "type", nullptr));
    raft_json_add_integer(entry, "size", raft_json_integer(from, "bytes", 0));
    raft_json_add_string(entry, "hash", raft_json_string(from, "hash", nullptr));
    raft_json_add_string(entry, "payload", raft_json_string(from, "text", nullptr));
    raft_json_add_string(entry, "command", raft_json_string(from, "command", nullptr));
}

/* Did the node have entries of this range when it began its answer? */
static bool had_entries(const struct raft_json *answer, int64_t first, int64_t last)
{
    int64_t end = raft_json_integer(answer, "last", 0);
    int64_t from = first < 0 ? end + 1 + first : first;
    int64_t to = last < 0 ? end + 1 + last : last;
    to = MIN(to, end);
    return to > 0 && to >= from && to >= raft_json_integer(answer, "first", 0);
}

/* Requests one part into call->answer. Asks again if the node has removed the entries before it
 * could read them. A user's program is asked only once, because some of its entries are never
 * known. */
static int fetch_part(struct call *call, raft_id id, int64_t first, int64_t last)
{
    for (int i = 0; i < TRIES_MAX; i++) {
        struct raft_json *request = request_new(call, "log");
        raft_json_add_integer(request, "first", first);
        raft_json_add_integer(request, "last", last);
        raft_json_free(&call->answer);
        int code = send_to_node(call, id, request, TIMEOUT_MS, &call->answer);
        const struct raft_json *answer = call->answer;

        if (code != EXIT_DONE || raft_json_count(raft_json_get(answer, "entries")) > 0 ||
            !had_entries(answer, first, last) || !raft_view_can(call->view, RAFT_CAN_SHOW_LOG)) {
            return code;
        }
    }

    return complain(call, EXIT_INCONCLUSIVE,
                    "n%u removed log entries while they were being read; try again", id);
}

/* Requests a long log part by part. */
static int fetch_from_node(struct call *call, raft_id id, const struct log_range *range,
                           struct raft_json **entries)
{
    int64_t first = range->first;
    int64_t last = range->last;
    struct raft_json *all = raft_json_array();
    bool more = true;

    while (more) {
        int code = fetch_part(call, id, first, last);
        if (code != EXIT_DONE) {
            raft_json_free(&all);
            return code;
        }

        const struct raft_json *answer = call->answer;
        /* If a snapshot has replaced the next entries, drops the earlier parts to avoid a gap. */
        if (raft_json_integer(answer, "first", 0) > first) {
            raft_json_free(&all);
            all = raft_json_array();
        }

        const struct raft_json *part = raft_json_get(answer, "entries");
        size_t count = raft_json_count(part);
        for (size_t i = 0; i < count; i++) {
            add_entry(all, id, raft_json_at(part, i));
        }

        int64_t end = raft_json_integer(answer, "last", 0);
        int64_t reached =
            count > 0 ? raft_json_integer(raft_json_at(part, count - 1), "index", 0) : end;
        more = count > 0 && reached < end && (last < 0 || reached < last);
        first = reached + 1;
    }

    *entries = all;
    return EXIT_DONE;
}

static int fetch_from_files(const struct call *call, raft_id id, const struct log_range *range,
                            struct raft_json **entries)
{
    char directory[PATH_MAX];
    char first[24];
    char last[24];
    char what[PATH_MAX + 64];
    struct raft_json *lines = nullptr;
    static struct raft_spec spec; /* too large for a stack */
    bool is_other_program =
        call->view != nullptr ? !raft_view_can(call->view, RAFT_CAN_SHOW_LOG)
                              : call_spec(call, &spec) == EXIT_DONE && raft_spec_is_foreign(&spec);

    if (is_other_program) {
        return complain(call, EXIT_FALSE,
                        "n%u is down, and raftctl cannot read the files of its program", id);
    }

    raft_paths_node_data(&call->paths, id, directory, sizeof directory);
    snprintf(first, sizeof first, "%lld", (long long)range->first);
    snprintf(last, sizeof last, "%lld", (long long)range->last);
    snprintf(what, sizeof what, "read the log of n%u, which is down, in %s", id, directory);
    char *argv[] = {"raftnode", "--dump", directory, "--first", first,
                    "--last",   last,     "--json",  nullptr};
    if (run_raftnode(call, argv, what, &lines) != EXIT_DONE) {
        return EXIT_FALSE;
    }

    *entries = raft_json_array();
    for (size_t i = 0; i < raft_json_count(lines); i++) {
        add_entry(*entries, id, raft_json_at(lines, i));
    }
    raft_json_free(&lines);
    return EXIT_DONE;
}
