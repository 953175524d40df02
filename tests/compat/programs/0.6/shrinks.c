/* SPDX-License-Identifier: MIT
 * A stack with version 7 of the app port, which tells what a node with a full disk may accept.
 * It also reads the cut links of an event: shrinks DIRECTORY PORT.
 * Prints: 2 items; a pop shrinks; n1>n2 is cut
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <raftctl.h>

struct stack {
    struct raft_app app; /* first: the port */
    uint64_t height;
};

static struct stack *stack_of(const struct raft_app *app)
{
    return (struct stack *)app;
}

static uint64_t items(const struct raft_app *app)
{
    return stack_of(app)->height;
}

static bool shrinks(const struct raft_app *app, struct raft_span command)
{
    return items(app) > 0 && command.bytes == 1 && *(const char *)command.data == '-';
}

static uint64_t state_bytes(const struct raft_app *app)
{
    return sizeof stack_of(app)->height;
}

static size_t query(const struct raft_app *app, struct raft_span command, void *result)
{
    (void)command;
    memcpy(result, &stack_of(app)->height, sizeof(uint64_t));
    return sizeof(uint64_t);
}

static size_t apply(struct raft_app *app, raft_index index, struct raft_span command, void *result)
{
    (void)index;
    if (shrinks(app, command))
        stack_of(app)->height--;
    else
        stack_of(app)->height++;
    return query(app, command, result);
}

static bool snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                     struct raft_app_sink *sink)
{
    (void)cursor, (void)bytes_max;
    sink->write(sink, (struct raft_span){&stack_of(app)->height, sizeof(uint64_t)});
    return false;
}

static bool restore(struct raft_app *app, struct raft_span image)
{
    if (image.bytes != sizeof(uint64_t))
        return false;
    memcpy(&stack_of(app)->height, image.data, image.bytes);
    return true;
}

static void destroy(struct raft_app *app)
{
    free(app);
}

static const struct raft_app_ops ops = {.version = 7,
                                        .apply = apply,
                                        .query = query,
                                        .digest = items,
                                        .snapshot = snapshot,
                                        .restore = restore,
                                        .destroy = destroy,
                                        .state_bytes = state_bytes,
                                        .shrinks = shrinks,
                                        .items = items};

static char why[256];

static void require(bool holds, const char *what)
{
    if (!holds) {
        fprintf(stderr, "shrinks: %s: %s\n", what, why);
        _Exit(1);
    }
}

static void *run(void *server)
{
    raft_server_run(server);
    return NULL;
}

static bool is_cut_in_event(void)
{
    struct raft_shm *shm = raft_shm_private(7);
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_FAULT,
                                   .data.links = {.ids = {1, 2}, .rows = {2}}};
    raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &event);
    memset(&event, 0, sizeof event);
    require(raft_shm_event_next(shm, &(struct raft_shm_cursor){.next = 1}, &event), "event");
    raft_shm_close(&shm);
    const struct raft_cuts *cuts = &event.data.links;
    return cuts->ids[1] == 2 && cuts->rows[0] == 2 && cuts->rows[1] == 0;
}

int main(int argc, char **argv)
{
    struct stack *stack = calloc(1, sizeof *stack);
    struct raft_server_config config = raft_server_defaults();
    struct raft_server *server;
    struct raft_server_reply reply;
    pthread_t thread;
    char endpoint[32];
    uint64_t height = 0;
    require(argc == 3, "usage");
    snprintf(endpoint, sizeof endpoint, "127.0.0.1:%s", argv[2]);
    stack->app.ops = &ops;
    config.cluster = "stack";
    config.working_dir = argv[1];
    config.self = (struct raft_server_place){.id = 1, .endpoint = endpoint};
    config.app = &stack->app;
    require(raft_server_open(&config, &server, why, sizeof why) == RAFT_OK, "open");
    require(raft_server_start(server, why, sizeof why) == RAFT_OK, "start");
    require(pthread_create(&thread, NULL, run, server) == 0, "thread");
    require(raft_server_wait_leader(server, 60000, NULL, NULL) == RAFT_OK, "leader");
    struct raft_server_wait wait = {60000, &height, sizeof height};
    for (const char *command = "+++-"; *command != 0; command++)
        require(raft_server_call(server, (struct raft_span){command, 1}, &wait, &reply) == RAFT_OK,
                "call");
    raft_server_quit(server);
    pthread_join(thread, NULL);
    printf("%d items; a pop %s; n1>n2 is %s\n", (int)raft_app_items(&stack->app),
           raft_app_shrinks(&stack->app, (struct raft_span){"-", 1}) ? "shrinks" : "grows",
           is_cut_in_event() ? "cut" : "whole");
    raft_server_free(&server);
}
