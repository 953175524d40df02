/* SPDX-License-Identifier: MIT
 *
 * Requests logs and held messages from the nodes for the dashboard, without waiting for the
 * answers. A held message is one that waits at a frozen node.
 */
#include "top/fetcher.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "control/control.h"
#include "view/fields.h"

enum {
    ANSWER_BYTES_MAX = 1024 * 1024,
    READ_BYTES = 16 * 1024,
    REPEAT_MS = 500 /* between two requests of the same kind, unless something happened */
};

/* What can be requested from a node. */
enum fetch { FETCH_LOG, FETCH_HELD, FETCH_TYPES, FETCH_COUNT };

/* The open request to one node, and its last answers. */
struct remote {
    raft_id id;
    int fd; /* of the present request; -1 = none */
    enum fetch what;
    char *answer;  /* as far as it has arrived */
    size_t length; /* of the answer */
    size_t size;   /* of its buffer */
    uint64_t requested_ms[FETCH_COUNT];
    uint64_t requested_seq[FETCH_COUNT]; /* last event of the cluster at that time */
    raft_term requested_term;            /* of the last entry, when the runs were requested */
    struct raft_runs runs;               /* newest answer */
    struct raft_runs known;              /* the log when all of its terms were last known */
    raft_index known_commit;             /* the node's commit index at that time */
    struct raft_last
        typed; /* the last term and the configuration's index, when types were requested */
    struct raft_json *types; /* owned: an answer that the model has not got yet */
    uint32_t held_count;
    uint32_t held_more;   /* messages that do not fit into `held` */
    uint64_t held_others; /* writes, and requests of clients */
    struct top_held held[TOP_HELD_MAX];
};

struct top_fetcher {
    const struct raft_paths *paths;
    struct remote remotes[RAFT_NODES_MAX];
};

static void fetch(struct top_fetcher *fetcher, struct remote *remote, const struct raft_view *view,
                  enum fetch what);
static void close_request(struct remote *remote);
static void collect_held(const struct top_fetcher *fetcher, const struct raft_view *view,
                         struct top_details *details);

struct top_fetcher *top_fetcher_create(const struct raft_paths *paths)
{
    struct top_fetcher *fetcher = raft_calloc(1, sizeof *fetcher);
    fetcher->paths = paths;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        fetcher->remotes[i].fd = -1;
    }
    return fetcher;
}

void top_fetcher_destroy(struct top_fetcher **fetcher)
{
    for (uint32_t i = 0; *fetcher != nullptr && i < RAFT_NODES_MAX; i++) {
        close_request(&(*fetcher)->remotes[i]);
        free((*fetcher)->remotes[i].answer);
        raft_json_free(&(*fetcher)->remotes[i].types);
    }
    free(*fetcher);
    *fetcher = nullptr;
}

static void close_request(struct remote *remote)
{
    raft_file_close(&remote->fd);
    remote->length = 0;
}

/* -- requests -----------------------------------------------------------------------------------*/

/* Extends a log by what other nodes have answered. A node that is down cannot answer itself, and
 * one that has installed a snapshot does not know the terms before it. */
static bool borrow_runs(const struct top_fetcher *fetcher, const struct raft_view *view,
                        struct raft_runs *runs)
{
    bool has_borrowed = false;
    for (uint32_t i = 0; i < view->nodes_count && runs->list[0].first > 1; i++) {
        has_borrowed |= raft_runs_inherit(runs, &fetcher->remotes[view->nodes[i].slot].runs);
    }
    return has_borrowed;
}

/* Puts the entries that were committed before the log's new last term in front of that term. The
 * entries between them may have been replaced, so their term is unknown. */
static void add_committed_runs(const struct remote *remote, struct top_log *log)
{
    const struct raft_run newest = log->runs.list[0];
    raft_index commit = MIN(remote->known_commit, newest.first - 1);
    struct raft_runs *runs = &log->runs;
    log->state = TOP_LOG_PARTIAL;
    runs->count = 0;

    /* Two places stay free for the runs below. */
    uint32_t skipped = remote->known.count - MIN(remote->known.count, RAFT_RUNS_MAX - 2);
    for (uint32_t i = skipped; i < remote->known.count && remote->known.list[i].first <= commit;
         i++) {
        runs->list[runs->count++] = remote->known.list[i];
    }

    if (commit + 1 < newest.first) {
        runs->list[runs->count++] = (struct raft_run){.first = commit + 1};
    }
    runs->list[runs->count++] = newest;
}

/* Derives a log from its last entry and from earlier answers. Requests its runs if they do not
 * follow from these, or if the log was edited. */
static void read_log(struct top_fetcher *fetcher, const struct raft_view *view,
                     const struct raft_view_node *node, struct top_log *log)
{
    struct remote *remote = &fetcher->remotes[node->slot];
    *log = (struct top_log){.state = TOP_LOG_UNKNOWN};
    if (!raft_field_knows(view, node, RAFT_KNOWN_LOG)) {
        return;
    }

    log->state = TOP_LOG_CURRENT;
    raft_runs_append(&log->runs, node->node.last, node->node.last_term);
    if (log->runs.count == 0) {
        return;
    }

    bool is_known = raft_runs_inherit(&log->runs, &remote->runs);
    bool is_edited = node->node.edited != 0 && remote->requested_seq[FETCH_LOG] != view->seq;
    if (!is_known || is_edited) {
        fetch(fetcher, remote, view, FETCH_LOG);
    }
    if (raft_runs_can_share(view)) {
        is_known |= borrow_runs(fetcher, view, &log->runs);
    }

    if (is_known) {
        bool knows_commit = raft_view_knows(node, RAFT_KNOWN_COMMIT);
        remote->known = log->runs;
        remote->known_commit = knows_commit ? MIN(node->node.commit, log->runs.last) : 0;
        return;
    }

    /* The answer usually takes less than a frame, so the log is not blanked meanwhile. */
    bool is_awaited =
        remote->fd >= 0 && raft_clock_ms() < remote->requested_ms[FETCH_LOG] + REPEAT_MS;
    if (is_awaited && remote->known.count > 0) {
        add_committed_runs(remote, log);
    }
}

/* A no-op comes with a new term, and a member list with a new configuration. So the newest entries
 * are requested only then, and not after each write. */
static void read_types(struct top_fetcher *fetcher, const struct raft_view *view,
                       const struct raft_view_node *node, struct top_details *details)
{
    struct remote *remote = &fetcher->remotes[node->slot];
    const struct raft_json *list = raft_json_get(remote->types, "entries");
    for (size_t i = 0; i < raft_json_count(list); i++) {
        const struct raft_json *row = raft_json_at(list, i);
        const struct raft_last entry = {(raft_index)raft_json_integer(row, "index", 0),
                                        (raft_term)raft_json_integer(row, "term", 0)};
        bool is_config =
            strcmp(raft_json_string(row, "type", ""), raft_entry_type_name(RAFT_ENTRY_CONFIG)) == 0;
        top_details_add_type(details, entry, is_config ? RAFT_ENTRY_CONFIG : RAFT_ENTRY_NOOP);
    }
    raft_json_free(&remote->types);

    bool has_news = remote->typed.term != node->node.last_term ||
                    remote->typed.index != node->node.config_index;
    if (has_news && node->node.last > 0 && raft_is_native(node->node.unknown)) {
        fetch(fetcher, remote, view, FETCH_TYPES);
    }
}

void top_fetcher_read(struct top_fetcher *fetcher, const struct top_needs *needs,
                      struct top_model *model)
{
    const struct raft_view *view = &model->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        struct remote *remote = &fetcher->remotes[node->slot];

        /* Another node has taken this slot. */
        if (remote->id != node->id) {
            close_request(remote);
            free(remote->answer);
            raft_json_free(&remote->types);
            *remote = (struct remote){.id = node->id, .fd = -1};
        }

        if (!raft_view_is_up(node)) {
            close_request(remote);
        }

        if (needs->held && node->frozen) {
            fetch(fetcher, remote, view, FETCH_HELD);
        }
        read_log(fetcher, view, node, &model->details.logs[node->slot]);
        read_types(fetcher, view, node, &model->details);
    }

    collect_held(fetcher, view, &model->details);
}

/* Sends a request if it is due. A node has one open request at most, and there is no timeout. */
static void fetch(struct top_fetcher *fetcher, struct remote *remote, const struct raft_view *view,
                  enum fetch what)
{
    const struct raft_view_node *node = raft_view_find(view, remote->id);
    uint64_t now_ms = raft_clock_ms();

    /* In a frozen cluster each step is shown at once. */
    bool has_news = remote->requested_seq[what] != view->seq && view->frozen;
    has_news |= what == FETCH_LOG && remote->requested_term != node->node.last_term;
    has_news |= what == FETCH_TYPES;
    bool is_due = has_news || now_ms >= remote->requested_ms[what] + REPEAT_MS;
    char path[PATH_MAX];
    if (remote->fd >= 0 || !is_due || !raft_view_is_up(node)) {
        return;
    }

    static const char *const verbs[] = {
        [FETCH_LOG] = "terms", [FETCH_HELD] = "held", [FETCH_TYPES] = "log"};
    struct raft_json *request = raft_json_object();
    raft_json_add_string(request, "verb", verbs[what]);
    if (what == FETCH_LOG) {
        remote->requested_term = node->node.last_term;
    } else if (what == FETCH_TYPES) {
        raft_json_add_integer(request, "first", -TOP_OTHER_ENTRIES);
        raft_json_add_bool(request, "commands", false);
        remote->typed = (struct raft_last){node->node.config_index, node->node.last_term};
    }

    raft_paths_node_socket(fetcher->paths, remote->id, path, sizeof path);
    if (raft_control_send(path, request, &remote->fd) == RAFT_OK) {
        remote->what = what;
    }

    /* A failed request counts too, so that it is not repeated with every frame. */
    remote->requested_ms[what] = now_ms;
    remote->requested_seq[what] = view->seq;
    raft_json_free(&request);
}

/* -- answers ------------------------------------------------------------------------------------*/

/* Returns the type of message with this name, or 0. */
static uint32_t find_type(const char *name)
{
    for (uint32_t type = 1; type < 32; type++) { /* All types fit into a mask of 32 bits. */
        if (strcmp(raft_break_type_name(type), name) == 0) {
            return type;
        }
    }
    return 0;
}

static void store_message(struct remote *remote, const struct raft_json *row)
{
    struct top_held *held = &remote->held[remote->held_count++];
    *held = (struct top_held){.node = remote->id};
    held->message.id = (uint64_t)raft_json_integer(row, "id", 0);
    held->message.arrived = (uint64_t)raft_json_integer(row, "arrived", 0);
    held->message.is_outgoing = raft_json_bool(row, "out", false);
    held->message.is_kept = raft_json_bool(row, "kept", false);
    held->message.peer = raft_text_node(raft_json_string(row, "peer", ""));
    held->message.type = find_type(raft_json_string(row, "type", ""));
    held->is_pre = raft_json_bool(row, "pre", false);
    held->is_granted = raft_json_bool(row, "ok", false);

    /* Only Raft's own messages have a summary. */
    const char *summary = raft_json_string(row, "summary", nullptr);
    if (summary != nullptr) {
        snprintf(held->title, sizeof held->title, "%s", raft_json_string(row, "title", ""));
        snprintf(held->message.text, sizeof held->message.text, "%s", summary);
        return;
    }

    snprintf(held->message.text, sizeof held->message.text, "%s",
             raft_json_string(row, "text", "?"));
    uint64_t content_at = (uint64_t)raft_json_integer(row, "content_at", 0);
    held->message.content_at = content_at < strlen(held->message.text) ? (uint32_t)content_at : 0;
}

/* Requests of clients are only counted: clients repeat them while the cluster is frozen. */
static void store_held(struct remote *remote, const struct raft_json *answer)
{
    const struct raft_json *list = raft_json_get(answer, "held");
    remote->held_count = 0;
    remote->held_more = 0;
    remote->held_others = (uint64_t)(raft_json_integer(answer, "writes", 0) +
                                     raft_json_integer(answer, "requests", 0));

    for (size_t i = 0; i < raft_json_count(list); i++) {
        const struct raft_json *row = raft_json_at(list, i);
        if (strcmp(raft_json_string(row, "type", ""), "request") == 0) {
            remote->held_others++;
        } else if (remote->held_count < TOP_HELD_MAX) {
            store_message(remote, row);
        } else {
            remote->held_more++;
        }
    }
}

static void store_answer(struct remote *remote)
{
    struct raft_json *answer = nullptr;
    char message[128];

    if (raft_json_parse(remote->answer, remote->length, &answer, message, sizeof message) ==
            RAFT_OK &&
        raft_json_bool(answer, "ok", false)) {
        if (remote->what == FETCH_LOG) {
            raft_runs_read(&remote->runs, answer);
        } else if (remote->what == FETCH_HELD) {
            store_held(remote, answer);
        } else {
            raft_json_free(&remote->types);
            remote->types = answer;
            answer = nullptr;
        }
    }

    raft_json_free(&answer);
    close_request(remote);
}

/* Reads what has arrived. True: the answer is complete, and was processed. */
static bool receive(struct remote *remote)
{
    for (;;) {
        if (remote->length >= ANSWER_BYTES_MAX) {
            close_request(remote);
            return false;
        }

        remote->answer = raft_array_reserve(remote->answer, &remote->size,
                                            remote->length + READ_BYTES, sizeof *remote->answer);
        ssize_t got = read(remote->fd, remote->answer + remote->length, READ_BYTES);
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
            return false;
        }
        if (got <= 0) {
            close_request(remote);
            return false;
        }

        remote->length += (size_t)got;

        /* A response is one line of JSON. */
        if (remote->answer[remote->length - 1] == '\n') {
            store_answer(remote);
            return true;
        }
    }
}

bool top_fetcher_work(struct top_fetcher *fetcher)
{
    bool has_answer = false;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct remote *remote = &fetcher->remotes[i];
        has_answer |= remote->fd >= 0 && receive(remote);
    }
    return has_answer;
}

size_t top_fetcher_fds(const struct top_fetcher *fetcher, struct pollfd *fds)
{
    size_t count = 0;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (fetcher->remotes[i].fd >= 0) {
            fds[count++] = (struct pollfd){.fd = fetcher->remotes[i].fd, .events = POLLIN};
        }
    }
    return count;
}

/* -- the list of all nodes ----------------------------------------------------------------------*/

/* Merges the nodes' lists by the time of arrival. */
static void collect_held(const struct top_fetcher *fetcher, const struct raft_view *view,
                         struct top_details *details)
{
    uint32_t next[RAFT_NODES_MAX] = {0};
    details->held_count = 0;
    details->held_more = 0;
    details->held_others = 0;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool shows_held = node->frozen && raft_view_is_up(node);
        if (shows_held) {
            details->held_others += fetcher->remotes[node->slot].held_others;
            details->held_more += fetcher->remotes[node->slot].held_more;
        }
    }

    /* Each list is in order already, so take the oldest of their first messages, until all are
     * used. */
    for (;;) {
        const struct top_held *first = nullptr;
        for (uint32_t i = 0; i < view->nodes_count; i++) {
            const struct raft_view_node *node = &view->nodes[i];
            const struct remote *remote = &fetcher->remotes[node->slot];
            const struct top_held *held = &remote->held[next[node->slot]];
            bool has_more =
                node->frozen && raft_view_is_up(node) && next[node->slot] < remote->held_count;
            if (has_more && (first == nullptr || held->message.arrived < first->message.arrived)) {
                first = held;
            }
        }

        if (first == nullptr) {
            return;
        }

        next[raft_view_find(view, first->node)->slot]++;
        if (details->held_count < TOP_HELD_MAX) {
            details->held[details->held_count++] = *first;
        } else {
            details->held_more++;
        }
    }
}
