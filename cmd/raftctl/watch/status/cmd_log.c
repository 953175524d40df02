/* SPDX-License-Identifier: MIT
 *
 * log: prints the Raft log of a node, or where two logs differ.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "command/arguments.h"
#include "command/command.h"
#include "notes/checked.h"
#include "output/print.h"
#include "state/log_fetch.h"
#include "view/checks.h"

static void check_log(struct call *call);
static int run_log(struct call *call);

static const struct option_row log_options[] = {
    TEXT_OPTION(0, "diff", "NODE2", "nodes", "compare with the log of NODE2"),
    {.kind = OPTION_END},
};

const struct command command_log = {
    .name = "log",
    .group = GROUP_WATCH,
    .summary = "show Raft log entries",
    .usage = "[NODE [A..B]]",
    .details = "Prints the Raft log of a node, by default its last 100 entries. A negative index\n"
               "counts from the end. Without NODE, it compares the terms of the last 20 entries\n"
               "on all nodes, and names the entries that conflict with the leader's log.\n"
               "\n"
               "`--diff` exits with 0 if one log is a prefix of the other, 1 if the logs\n"
               "conflict, and 11 if they cannot be compared.\n"
               "\n"
               "Examples:\n"
               "  raftctl log leader -10..  # the last ten entries",
    .options = log_options,
    .completes = "nodes",
    .args_max = 2,
    .check = check_log,
    .run = run_log,
};

enum { LAST_ENTRIES = 100 };                   /* shown if no range is given */
enum { NO_DIFFERENCE = 0, NOT_COMPARED = -1 }; /* in place of the first index that differs */

static bool parse_index(const char *text, int64_t *index)
{
    uint64_t number = 0;
    bool negative = text[0] == '-';
    if (!raft_text_number(text + (negative ? 1 : 0), &number) || number > INT64_MAX) {
        return false;
    }
    *index = negative ? -(int64_t)number : (int64_t)number;
    return true;
}

/* "A..B", "A..", "..B", "A"; a negative number counts from the end, -1 is the last entry. */
static bool parse_range(const char *text, struct log_range *range)
{
    const char *dots = strstr(text, "..");
    char first[32];
    range->first = 1;
    range->last = -1;

    if (dots == nullptr) {
        bool ok = parse_index(text, &range->first);
        range->last = range->first;
        return ok && range->first != 0;
    }

    if ((size_t)(dots - text) >= sizeof first) {
        return false;
    }

    snprintf(first, sizeof first, "%.*s", (int)(dots - text), text);
    return (first[0] == 0 || parse_index(first, &range->first)) &&
           (dots[2] == 0 || parse_index(dots + 2, &range->last)) && range->first != 0 &&
           range->last != 0;
}

/* Returns the entry's command as a user would type it, or else its payload. */
static const char *show_payload(const struct raft_json *entry)
{
    return raft_json_string(entry, "command", raft_json_string(entry, "payload", ""));
}

static void print_table(const struct call *call, const struct raft_json *entries)
{
    struct table table;
    table_begin(&table, (const char *const[]){"INDEX", "TERM", "TYPE", "SIZE", "PAYLOAD", nullptr});
    table.right = 1U | 2U | 8U; /* INDEX, TERM and SIZE */
    for (size_t i = 0; i < raft_json_count(entries); i++) {
        const struct raft_json *entry = raft_json_at(entries, i);
        table_add(&table, PLAIN, "%" PRId64, raft_json_integer(entry, "index", 0));
        table_add(&table, PLAIN, "%" PRId64, raft_json_integer(entry, "term", 0));
        table_add(&table, PLAIN, "%s", raft_json_string(entry, "type", "?"));
        table_add(&table, PLAIN, "%" PRId64, raft_json_integer(entry, "size", 0));
        table_add(&table, PLAIN, "%s", show_payload(entry));
    }
    table_print(&table, stdout, call->colour);
}

/* Returns whether first is after last. False if their signs differ: that depends on the log. */
static bool is_backward(const struct log_range *range)
{
    return (range->first < 0) == (range->last < 0) && range->first > range->last;
}

static void read_range(const struct call *call, struct log_range *range)
{
    const char *text = call->argv[1];
    if (!parse_range(text, range)) {
        bool is_number = text[0] != 0 && text[strspn(text, "0123456789")] == 0;
        if (is_number && strcmp(text, "0") != 0) {
            fatal(call, EXIT_USAGE, "%s is too large for a log index", text);
        }
        fatal(call, EXIT_USAGE, "invalid range \"%s\" (examples: 1..20, 5.., ..9, -10.., 7)", text);
    }
    if (is_backward(range)) {
        fatal(call, EXIT_USAGE, "invalid range \"%s\": the lower index must come first", text);
    }
}

static void explain_empty(const struct call *call, raft_id id)
{
    const struct raft_view_node *node =
        call->view != nullptr ? raft_view_find(call->view, id) : nullptr;
    char holds[64] = "";
    if (node != nullptr && raft_view_is_up(node) && !raft_view_knows(node, RAFT_KNOWN_FIRST)) {
        (call->json ? call_warn
                    : say)(call, "no entry in that range was seen in the messages of n%u", id);
        return;
    }

    if (node != nullptr && raft_view_knows(node, RAFT_KNOWN_FIRST | RAFT_KNOWN_LOG) &&
        node->node.first <= node->node.last) {
        snprintf(holds, sizeof holds, " (it holds %" PRIu64 " to %" PRIu64 ")", node->node.first,
                 node->node.last);
    }

    say(call, "n%u has no entries in that range%s", id, holds);
}

/* Warns and returns true if an adapter cannot read the entries of its program completely. */
static bool warn_of_unread(const struct call *call)
{
    for (uint32_t slot = 0; call->view != nullptr && slot < RAFT_NODES_MAX; slot++) {
        struct raft_note_checked note;
        const char *why = note.unchecked[RAFT_LIVE_LOG_MATCHING];
        if (raft_note_checked_read(call->shm, slot, &note, nullptr) && why[0] != 0) {
            call_warn(call, "%s", why);
            return true;
        }
    }
    return false;
}

static int show(struct call *call, raft_id id, const struct log_range *range)
{
    struct raft_json *entries = log_fetch(call, id, range);
    for (size_t i = 0; call->json && i < raft_json_count(entries); i++) {
        raft_json_print(raft_json_at(entries, i), stdout, false);
    }

    if (!call->json) {
        print_table(call, entries);
    }

    if (raft_json_count(entries) == 0) {
        explain_empty(call, id);
    } else {
        (void)warn_of_unread(call);
    }

    raft_json_free(&entries);
    return EXIT_DONE;
}

/* These two return 0 for an empty list. */
static int64_t first_index(const struct raft_json *entries)
{
    return raft_json_integer(raft_json_at(entries, 0), "index", 0);
}

static int64_t last_index(const struct raft_json *entries)
{
    return raft_json_integer(raft_json_at(entries, raft_json_count(entries) - 1), "index", 0);
}

/* Returns nullptr if the list does not have this index. */
static const struct raft_json *entry_at(const struct raft_json *entries, int64_t index)
{
    int64_t place = index - first_index(entries);
    return place >= 0 ? raft_json_at(entries, (size_t)place) : nullptr;
}

/* Compares the term and the shown part of the payload. A missing term equals no other. */
static bool look_the_same(const struct raft_json *a, const struct raft_json *b)
{
    return raft_json_integer(a, "term", -1) == raft_json_integer(b, "term", -2) &&
           strcmp(raft_json_string(a, "payload", ""), raft_json_string(b, "payload", "")) == 0;
}

static bool is_snapshot(const struct raft_json *entry)
{
    return raft_json_bool(entry, "is_snapshot", false);
}

/* The shown payload may be cut, so the sizes and the hashes are compared too. */
static bool same_entry(const struct raft_json *a, const struct raft_json *b)
{
    if (is_snapshot(a) || is_snapshot(b)) {
        return raft_json_integer(a, "term", -1) == raft_json_integer(b, "term", -2);
    }
    return look_the_same(a, b) &&
           raft_json_integer(a, "size", 0) == raft_json_integer(b, "size", 0) &&
           strcmp(raft_json_string(a, "hash", ""), raft_json_string(b, "hash", "")) == 0;
}

/* The entries of a user's program are known only from its messages. */
static bool is_inferred(const struct call *call)
{
    return call->view != nullptr && !raft_view_can(call->view, RAFT_CAN_SHOW_LOG);
}

/* Whether the node has neither entries nor a snapshot. Its log is the beginning of every log. */
static bool is_empty(const struct raft_json *entries)
{
    return first_index(entries) == 0 && is_snapshot(raft_json_at(entries, 0));
}

static void print_side(const struct call *call, raft_id id, const struct raft_json *entries,
                       int64_t index)
{
    const struct raft_json *entry = entry_at(entries, index);
    if (entry == nullptr) {
        printf("  n%u: %s %" PRId64 "\n", id, is_inferred(call) ? "was read up to" : "ends at",
               last_index(entries));
    } else {
        printf("  n%u: term %" PRId64 " %s %s\n", id, raft_json_integer(entry, "term", 0),
               raft_json_string(entry, "type", "?"), show_payload(entry));
    }
}

/* Prints the JSON of --diff. The comparison began at the index `from`. has_conflict: both logs have
 * an entry at differ_at. */
static void print_json(struct raft_json *logs[2], int64_t from, bool has_conflict,
                       int64_t differ_at)
{
    struct raft_json *json = new_object("raftctl.logdiff/1", nullptr);
    if (differ_at == NOT_COMPARED) {
        raft_json_add_null(json, "conflict");
        raft_json_add_null(json, "equal");
    } else {
        raft_json_add_bool(json, "conflict", has_conflict);
        raft_json_add_bool(json, "equal", differ_at == NO_DIFFERENCE);
    }

    raft_json_add_known(json, "differ_at", differ_at != NOT_COMPARED, differ_at);
    for (int i = 0; i < 2; i++) {
        bool is_known = last_index(logs[i]) > 0 || is_empty(logs[i]);
        raft_json_add_known(json, i == 0 ? "last" : "other_last", is_known, last_index(logs[i]));
    }
    raft_json_add_known(json, "compared_from", differ_at != NOT_COMPARED, from);

    print_object(json);
}

/* The result of comparing two logs. */
struct comparison {
    int64_t from;      /* the first index that was compared */
    int64_t end;       /* the first index that differs, or that one of the logs lacks */
    bool has_conflict; /* both logs have an entry at `end` */
    bool is_equal;     /* neither has one */
};

static struct comparison find_difference(struct raft_json *logs[2])
{
    int64_t common_last = MIN(last_index(logs[0]), last_index(logs[1]));
    struct comparison result = {.from = MAX(first_index(logs[0]), first_index(logs[1]))};

    /* An empty log is the beginning of every log, also of one that begins with a snapshot. */
    if (common_last == 0) {
        result.from = 1;
    }

    for (result.end = result.from; result.end <= common_last; result.end++) {
        const struct raft_json *a = entry_at(logs[0], result.end);
        const struct raft_json *b = entry_at(logs[1], result.end);
        if (!same_entry(a, b)) {
            result.has_conflict = true;
            return result;
        }
    }

    result.is_equal = last_index(logs[0]) == last_index(logs[1]);
    return result;
}

/* Prints the result as text. has_unread: an adapter could not read the entries completely. */
static void print_comparison(const struct call *call, const raft_id ids[2],
                             struct raft_json *logs[2], const struct comparison *result,
                             bool has_unread)
{
    /* The sentence claims no more than was seen. */
    char limit[64] = "";
    if (result->from > 1 && is_inferred(call)) {
        snprintf(limit, sizeof limit, " from index %" PRId64, result->from);
    }
    if (has_unread) {
        raft_text_append(limit, sizeof limit, " in what was read");
    }

    int64_t end = result->end;
    if (result->is_equal) {
        printf("n%u and n%u have the same log%s, up to index %" PRId64 "\n", ids[0], ids[1], limit,
               last_index(logs[0]));
        return;
    }

    /* If the first compared entries differ, nothing is known about those before them. */
    if (result->from > 1 && end == result->from) {
        printf("n%u and n%u differ at %" PRId64 ":\n", ids[0], ids[1], end);
    } else {
        printf("n%u and n%u agree%s up to index %" PRId64 "; at %" PRId64 ":\n", ids[0], ids[1],
               limit, end - 1, end);
    }

    print_side(call, ids[0], logs[0], end);
    print_side(call, ids[1], logs[1], end);
    if (result->has_conflict && look_the_same(entry_at(logs[0], end), entry_at(logs[1], end))) {
        printf("  the payloads differ in a part that is not shown\n");
    }
}

/* Compares the indexes that both logs have, and prints the result. EXIT_FALSE: an entry differs. */
static int compare(const struct call *call, const raft_id ids[2], struct raft_json *logs[2])
{
    const struct comparison result = find_difference(logs);
    bool has_unread = warn_of_unread(call);

    if (call->json) {
        print_json(logs, result.from, result.has_conflict,
                   result.is_equal ? NO_DIFFERENCE : result.end);
    } else {
        print_comparison(call, ids, logs, &result, has_unread);
    }

    if (result.from > 1) {
        (void)fflush(stdout); /* The result comes first. The end of the program reports an error. */
        say(call, "the entries before index %" PRId64 " were not compared: %s", result.from,
            is_inferred(call) ? "they were not seen in the messages of both nodes"
                              : "a snapshot has replaced them");
    }

    return result.has_conflict ? EXIT_FALSE : EXIT_DONE;
}

static bool can_compare(struct raft_json *logs[2])
{
    bool overlap = first_index(logs[0]) > 0 && first_index(logs[1]) > 0 &&
                   first_index(logs[0]) <= last_index(logs[1]) &&
                   first_index(logs[1]) <= last_index(logs[0]);
    bool is_empty_a = is_empty(logs[0]);
    bool is_empty_b = is_empty(logs[1]);
    /* An empty log can be compared with any log whose end is known. */
    return overlap || (is_empty_a && (is_empty_b || last_index(logs[1]) > 0)) ||
           (is_empty_b && last_index(logs[0]) > 0);
}

/* Finds where a log without entries ends. Returns false if that is not known. */
static bool find_end(const struct call *call, raft_id id, struct raft_last *end)
{
    const struct raft_view_node *node =
        call->view != nullptr ? raft_view_find(call->view, id) : nullptr;
    if (node == nullptr || node->process == RAFT_SHM_PROCESS_DOWN) {
        *end = log_fetch_end(call, id);
        return true;
    }

    *end = (struct raft_last){node->node.snapshot_index, node->node.snapshot_term};
    bool is_known = node->node.written != 0 && raft_view_knows(node, RAFT_KNOWN_LOG);
    return end->index == node->node.last && (end->index != 0 || is_known);
}

/* A log without entries gets its snapshot's last entry, of which index and term are known. For an
 * empty log that index is 0. */
static void add_snapshot(const struct call *call, raft_id id, struct raft_json *entries)
{
    struct raft_last end;
    if (first_index(entries) == 0 && !is_inferred(call) && find_end(call, id, &end)) {
        struct raft_json *entry = raft_json_add_object(entries, nullptr);
        raft_json_add_count(entry, "index", end.index);
        raft_json_add_count(entry, "term", end.term);
        raft_json_add_string(entry, "type", "snapshot");
        raft_json_add_bool(entry, "is_snapshot", true);
    }
}

static int report_not_compared(const struct call *call, const raft_id ids[2],
                               struct raft_json *logs[2])
{
    if (call->json) {
        print_json(logs, 0, false, NOT_COMPARED);
        return EXIT_INCONCLUSIVE;
    }

    printf("not compared: the logs of n%u and n%u hold no common index\n", ids[0], ids[1]);
    for (int i = 0; i < 2; i++) {
        if (first_index(logs[i]) == 0 || is_snapshot(raft_json_at(logs[i], 0))) {
            printf("  n%u: no entries%s\n", ids[i], is_inferred(call) ? " were read" : "");
        } else {
            printf("  n%u: %" PRId64 " to %" PRId64 "\n", ids[i], first_index(logs[i]),
                   last_index(logs[i]));
        }
    }
    return EXIT_INCONCLUSIVE;
}

/* Without a status table all nodes are down, and only names like n1 mean something. */
static raft_id find_node(const struct call *call, const char *text)
{
    struct raft_spec spec;
    raft_id id = 0;
    if (call->view != nullptr) {
        must(call_node(call, text, &id));
    } else {
        must(call_spec(call, &spec));
        must(call_stored_node(call, &spec, text, &id));
    }
    return id;
}

static int diff(struct call *call, raft_id id, const char *other)
{
    raft_id ids[2] = {id, find_node(call, other)};
    struct raft_json *logs[2] = {nullptr, nullptr};

    logs[0] = log_fetch_to_compare(call, ids[0]);
    logs[1] = log_fetch_to_compare(call, ids[1]);
    add_snapshot(call, ids[0], logs[0]);
    add_snapshot(call, ids[1], logs[1]);

    int code = can_compare(logs) ? compare(call, ids, logs) : report_not_compared(call, ids, logs);

    raft_json_free(&logs[0]);
    raft_json_free(&logs[1]);
    return code;
}

static void check_log(struct call *call)
{
    const char *other = options_text(&call->options, "diff", nullptr);
    if (call->argc == 2 && other != nullptr) {
        fatal(call, EXIT_USAGE, "--diff compares whole logs; remove the range \"%s\"",
              call->argv[1]);
    }
    if (call->argc == 0 && other != nullptr) {
        fatal(call, EXIT_USAGE, "--diff needs two nodes: raftctl log NODE --diff %s", other);
    }
    if (call->argc == 1 && strstr(call->argv[0], "..") != nullptr) {
        fatal(call, EXIT_USAGE, "a range needs a node, for example: raftctl log leader %s",
              call->argv[0]);
    }
    if (call->argc == 2) {
        read_range(call, &(struct log_range){0});
    }

    check_node(call, call->argc > 0 ? call->argv[0] : nullptr);
    check_node(call, other);
}

static int run_log(struct call *call)
{
    struct log_range range = {-LAST_ENTRIES, -1};
    const char *other = options_text(&call->options, "diff", nullptr);

    if (call->argc == 2) {
        read_range(call, &range);
    }

    must(call_open(call, true));
    if (call->argc == 0) {
        return log_terms(call);
    }

    raft_id id = find_node(call, call->argv[0]);
    return other != nullptr ? diff(call, id, other) : show(call, id, &range);
}
