/* SPDX-License-Identifier: MIT
 *
 * Nodes of this library, with its defaults, and an app that does nothing. contest_any_thread
 * also sets any_thread.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl.h>

#include "contest.h"

static struct contest *shared;
static struct raft_server *server;
static uint32_t outstanding;
static bool is_leader;

static size_t apply(struct raft_app *app, raft_index index, struct raft_span command, void *result)
{
    (void)app, (void)index, (void)command, (void)result;
    return 0;
}

static size_t query(const struct raft_app *app, struct raft_span command, void *result)
{
    (void)app, (void)command, (void)result;
    return 0;
}

static uint64_t digest(const struct raft_app *app)
{
    (void)app;
    return 1;
}

static bool snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes,
                     struct raft_app_sink *sink)
{
    (void)app, (void)cursor, (void)bytes;
    sink->write(sink, (struct raft_span){"x", 1});
    return false;
}

static bool restore(struct raft_app *app, struct raft_span image)
{
    (void)app, (void)image;
    return true;
}

static void destroy(struct raft_app *app)
{
    (void)app;
}

static void submit(void);
static void fill_window(void *context, struct raft_node *node);

/* A leader that waits for its own disk refuses commands for a moment: they are submitted again. */
static void finish(void *context, const struct raft_server_reply *reply)
{
    uint64_t *start = context;
    outstanding--;
    if (reply->status == RAFT_REPLY_OK) {
        contest_commit(shared, *start);
        submit();
    } else if (is_leader && outstanding == 0) {
        is_leader = raft_server_post(server, fill_window, NULL) == RAFT_OK;
    }
    free(start);
}

static void submit(void)
{
    static char command[1 << 16];
    uint64_t *start = malloc(sizeof *start);
    if (start == NULL || !is_leader || outstanding >= shared->window) {
        free(start);
        return;
    }
    *start = contest_now_ns();
    outstanding++;
    const struct raft_span span = {command, shared->entry_bytes};
    if (raft_server_submit(server, span, finish, start) != RAFT_OK) {
        free(start);
        outstanding--;
    }
}

static void fill_window(void *context, struct raft_node *node)
{
    (void)context, (void)node;
    for (uint32_t i = outstanding; i < shared->window; i++) {
        submit();
    }
}

static bool note_role(void *context, enum raft_role role)
{
    (void)context;
    is_leader = role == RAFT_ROLE_LEADER;
    return !is_leader || raft_server_post(server, fill_window, NULL) == RAFT_OK;
}

/* CONTEST_LOG chooses the log: lmdb or journal. */
static struct raft_log *open_log(const char *directory, uint32_t id)
{
    const struct raft_log_lmdb_options options = {.directory = directory,
                                                  .identity = {.cluster = 1, .node = id}};
    const char *name = getenv("CONTEST_LOG");
    struct raft_log *log = NULL;
    char message[256] = "";
    enum raft_error error = RAFT_OK;
    if (name != NULL) {
        error = strcmp(name, "lmdb") == 0
                    ? raft_log_lmdb_open(&options, &log, message, sizeof message)
                    : raft_log_journal_open(&options, &log, message, sizeof message);
    }
    if (error != RAFT_OK) {
        (void)fprintf(stderr, "ours: %s\n", message);
        exit(1);
    }
    return log;
}

void contest_node(struct contest *contest, uint32_t id, const char *directory)
{
    static const struct raft_app_ops ops = {.version = RAFT_APP_VERSION,
                                            .apply = apply,
                                            .query = query,
                                            .digest = digest,
                                            .snapshot = snapshot,
                                            .restore = restore,
                                            .destroy = destroy};
    static struct raft_app app = {&ops};
    static struct raft_server_monitor monitor = {.name = "roles", .finish_state_change = note_role};
    static char endpoints[CONTEST_NODES_MAX + 1][32];
    struct raft_server_place others[CONTEST_NODES_MAX];
    struct raft_server_config config = raft_server_defaults();
    char message[256] = "";
    config.key_file = "none";
    for (uint32_t i = 1; i <= contest->nodes; i++) {
        (void)snprintf(endpoints[i], sizeof endpoints[i], "127.0.0.1:%u", contest->ports[i]);
        const struct raft_server_place place = {.id = i, .endpoint = endpoints[i]};
        if (i == id) {
            config.self = place;
        } else {
            others[config.others_count++] = place;
        }
    }
    shared = contest;
    config.cluster = "contest";
    config.working_dir = directory;
    config.others = others;
    config.app = &app;
    config.log = open_log(directory, id);
#ifdef CONTEST_ANY_THREAD
    config.any_thread = true;
#endif
    if (raft_server_open(&config, &server, message, sizeof message) == RAFT_OK) {
        raft_server_add_monitor(server, &monitor);
        if (raft_server_start(server, message, sizeof message) == RAFT_OK) {
            (void)raft_server_run(server);
        }
    }
    (void)fprintf(stderr, "ours: %s\n", message);
}
