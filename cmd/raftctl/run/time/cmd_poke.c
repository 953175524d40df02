/* SPDX-License-Identifier: MIT
 *
 * poke: changes the term, vote and log of a frozen node by hand.
 */
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "command/arguments.h"
#include "state/log_fetch.h"
#include "time/parked.h"

static void check_poke(struct call *call);
static int run_poke(struct call *call);

const struct command command_poke = {
    .name = "poke",
    .group = GROUP_TIME,
    .summary = "edit the state of a node",
    .usage = "NODE FIELD=VALUE...",
    .details = "Edits the Raft state of a frozen node. This can violate Raft's guarantees, so\n"
               "the cluster is permanently marked as edited. The fields are:\n"
               "  term=5     Set the current term.\n"
               "  vote=n3    Set the vote in this term. `vote=none` clears it.\n"
               "  log=1,1,2  Set the terms of all log entries. Unchanged entries keep their\n"
               "             content, and new entries are empty.\n"
               "  log=4:2,2  Do the same from index 4 onwards. `log=4:` truncates the log there.\n"
               "\n"
               "If necessary, the node's term is raised to that of its last entry. One command\n"
               "can add at most `entries_per_append` entries.",
    .completes = "nodes",
    .completes_rest = "poke-fields",
    .flags = COMMAND_OWN_NODES,
    .args_min = 2,
    .args_max = -1,
    .check = check_poke,
    .run = run_poke,
};

enum { TERMS_MAX = 1000 };

/* What the arguments want; -1 = not given. */
struct edit {
    int64_t term;
    int64_t vote;  /* 0 = none */
    int64_t first; /* of "log=4:2,2": the index of the first of its terms */
    uint32_t count;
    int64_t terms[TERMS_MAX];
};

static void read_field(const struct call *call, const char *text, struct edit *edit);
static void read_log(const struct call *call, const char *text, struct edit *edit);
static struct raft_json *make_log_request(struct call *call, raft_id id, struct edit *edit);

static void check_poke(struct call *call)
{
    struct edit edit = {.term = -1, .vote = -1, .first = -1};
    for (int i = 1; i < call->argc; i++) {
        read_field(call, call->argv[i], &edit);
    }
    check_node(call, call->argv[0]);
}

static int run_poke(struct call *call)
{
    struct edit edit = {.term = -1, .vote = -1, .first = -1};
    struct raft_target nodes;
    char what[256] = "";
    raft_id id = 0;

    for (int i = 1; i < call->argc; i++) {
        read_field(call, call->argv[i], &edit);
        append(what, sizeof what, " %s", call->argv[i]);
    }

    call_refuse_embedded(call);
    must(call_open_node(call, &id));
    parked_find(call, call->argv[0], false, &nodes); /* Fails unless the node is frozen. */

    struct raft_json *request =
        edit.first > 0 ? make_log_request(call, id, &edit) : request_new(call, "poke");
    if (edit.term >= 0) {
        raft_json_add_integer(request, "term", edit.term);
    }
    if (edit.vote >= 0) {
        raft_json_add_integer(request, "vote", edit.vote);
    }

    /* An edit marks the cluster for ever, so one that changes nothing is not sent. */
    if (edit.term < 0 && edit.vote < 0 && raft_json_get(request, "truncate") == nullptr &&
        raft_json_count(raft_json_get(request, "append")) == 0) {
        raft_json_free(&request);
        say(call, "n%u already has this log", id);
        return EXIT_DONE;
    }

    const struct raft_json *answer = must_send_to_node(call, id, request, PARKED_TIMEOUT_MS);
    print_change(call, answer, &nodes, "edited n%u:%s", id, what);
    return EXIT_DONE;
}

static void read_field(const struct call *call, const char *text, struct edit *edit)
{
    int64_t *field = nullptr;
    if (strncmp(text, "term=", 5) == 0) {
        field = &edit->term;
    } else if (strncmp(text, "vote=", 5) == 0) {
        field = &edit->vote;
    } else if (strncmp(text, "log=", 4) == 0) {
        field = &edit->first;
    }

    if (field == nullptr) {
        fatal(call, EXIT_USAGE,
              "invalid edit \"%s\": expected a form such as term=5, vote=n3 or log=1,1,2 (see "
              "raftctl help poke)",
              text);
    }
    if (*field >= 0) {
        fatal(call, EXIT_USAGE, "%.*s is given twice", (int)strcspn(text, "="), text);
    }

    const char *value = strchr(text, '=') + 1;
    if (field == &edit->term) {
        uint64_t term = 0;
        if (!raft_text_number(value, &term) || term > INT64_MAX) {
            fatal(call, EXIT_USAGE, "%s: expected a number, as in term=5", text);
        }
        edit->term = (int64_t)term;
    } else if (field == &edit->vote) {
        edit->vote = raft_text_node(value);
        if (edit->vote == 0 && strcmp(value, "none") != 0) {
            fatal(call, EXIT_USAGE, "%s: expected a node or none, as in vote=n3", text);
        }
    } else {
        read_log(call, value, edit);
    }
}

/* Parses the index or term in at[0..bytes). `text` is the whole value of log=, for the error. */
static int64_t read_number(const struct call *call, const char *text, const char *at, size_t bytes,
                           const char *what)
{
    char word[24];
    uint64_t number = 0;
    /* A word that is too long becomes empty, and is refused below. */
    snprintf(word, sizeof word, "%.*s", (int)(bytes < sizeof word ? bytes : 0), at);
    if (!raft_text_number(word, &number) || number == 0 || number > INT64_MAX) {
        fatal(call, EXIT_USAGE, "log=%s: \"%s\" is not a valid %s", text, word, what);
    }
    return (int64_t)number;
}

/* Parses "1,1,2", "4:2,2" or "4:"; an empty text is an empty log. */
static void read_log(const struct call *call, const char *text, struct edit *edit)
{
    const char *colon = strchr(text, ':');
    const char *at = colon != nullptr ? colon + 1 : text;
    edit->first =
        colon != nullptr ? read_number(call, text, text, (size_t)(colon - text), "index") : 1;

    for (bool has_more = *at != 0; has_more;) {
        size_t bytes = strcspn(at, ",");
        int64_t term = read_number(call, text, at, bytes, "term");
        if (edit->count == TERMS_MAX) {
            fatal(call, EXIT_USAGE, "log: too many entries (the maximum is %d)", TERMS_MAX);
        }
        edit->terms[edit->count++] = term;
        has_more = at[bytes] == ',';
        at += bytes + 1;
    }
}

/* Returns a request with "truncate" and "append": what differs from the present log. Raises the
 * term of the edit to that of the last entry, unless it is given. */
static struct raft_json *make_log_request(struct call *call, raft_id id, struct edit *edit)
{
    const struct log_range all = {.first = 1, .last = -1}; /* -1 = the last entry */
    struct raft_json *entries = log_fetch(call, id, &all);
    const struct raft_view_node *node = raft_view_find(call->view, id);
    size_t count = raft_json_count(entries);
    int64_t first = count > 0 ? raft_json_integer(raft_json_at(entries, 0), "index", 1)
                              : (int64_t)node->node.last + 1;
    int64_t last = first + (int64_t)count - 1;
    uint32_t same = 0; /* how many of the wanted terms the log has already */

    if (edit->first < first || edit->first > last + 1) {
        fatal(call, EXIT_USAGE,
              "log: n%u has entries %" PRId64 " to %" PRId64
              ", so the edit must start at an index from %" PRId64 " to %" PRId64,
              id, first, last, first, last + 1);
    }

    /* Entries that keep their term are left alone, so that they keep their content. */
    while (same < edit->count && edit->first + same <= last &&
           raft_json_integer(raft_json_at(entries, (size_t)(edit->first + same - first)), "term",
                             0) == edit->terms[same]) {
        same++;
    }
    raft_json_free(&entries);

    struct raft_json *request = request_new(call, "poke");
    struct raft_json *terms = raft_json_add_array(request, "append");
    for (uint32_t i = same; i < edit->count; i++) {
        raft_json_add_integer(terms, nullptr, edit->terms[i]);
    }
    if (edit->first + same <= last) {
        raft_json_add_integer(request, "truncate", edit->first + same);
    }

    int64_t newest = edit->count > 0 ? edit->terms[edit->count - 1] : 0;
    if (edit->term < 0 && newest > (int64_t)node->node.term) {
        edit->term = newest;
    }
    return request;
}
