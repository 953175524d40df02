/* SPDX-License-Identifier: MIT */
/* Hosts the recipe of an embedding program in its wrapper. One epoll set has all descriptors. */
#include "service.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "client/service.h"
#include "probe/caller.h"
#include "probe/marker.h"
#include "server/wrapper.h"

enum { START_MS = 10000, EVENTS = 64 };

struct service_client {
    int fd;
    bool has_reply;
    struct raft_service_message message;
};

static struct {
    const struct parts *parts;
    struct raft_probe *asker; /* nullptr = the recipe has no steps */
    struct raft_probe_caller caller;
    int epoll;
    int listener;
    uint32_t port_kind; /* N of the {portN} that the steps use; 0 = they name none */
    bool is_set_up;
    bool is_marked;      /* the marker of probe/marker.h exists */
    uint64_t setup_ms;   /* when the next step of a sequence is due */
    uint64_t give_up_ms; /* when the start stops waiting; 0 = it has not begun to wait */
} service;

/* The node is the only writer of its events, so this goes to its log. */
static void warn(const struct raft_probe_caller *caller, const char *text)
{
    raft_wrapper_print_line(caller->words.node->id, text);
}

static bool leads(const struct raft_probe_caller *caller)
{
    struct raft_shm_node record;
    return raft_shm_node_read(service.parts->shm, caller->words.node->slot, &record) &&
           record.role == RAFT_ROLE_LEADER;
}

/* -- clients ----------------------------------------------------------------------------------- */

/* Each wait reports one event, so a client that hangs up is not noticed while its request is open.
 */
static void await_client(struct service_client *client)
{
    struct epoll_event event = {.events = EPOLLONESHOT | (client->has_reply ? EPOLLOUT : EPOLLIN),
                                .data.ptr = client};
    if (epoll_ctl(service.epoll, EPOLL_CTL_MOD, client->fd, &event) != 0) {
        (void)epoll_ctl(service.epoll, EPOLL_CTL_ADD, client->fd, &event); /* Else it times out. */
    }
}

/* Returns true if a whole command has arrived. Frees a client that is finished. */
static bool move_message(struct service_client *client)
{
    enum raft_service_progress progress =
        raft_service_move(client->fd, &client->message, client->has_reply);
    if (progress == RAFT_SERVICE_PARTIAL) {
        await_client(client);
        return false;
    }
    if (progress == RAFT_SERVICE_WHOLE && !client->has_reply) {
        return true;
    }

    raft_file_close(&client->fd);
    free(client->message.body);
    free(client);
    return false;
}

static void send_reply(void *context, enum raft_reply_status status, raft_index,
                       struct raft_span result)
{
    struct service_client *client = context;
    raft_service_fill(&client->message, status, result);
    client->has_reply = true;
    (void)move_message(client); /* No command follows. */
}

static void serve_client(struct service_client *client)
{
    if (move_message(client)) {
        const struct raft_span command = {client->message.body, client->message.head.bytes};
        (void)raft_probe_submit(&service.caller, command, send_reply, client);
    }
}

static void accept_client(void)
{
    int fd = accept4(service.listener, nullptr, nullptr, SOCK_CLOEXEC);
    if (fd < 0 || !raft_wrapper_is_own_user(fd)) {
        raft_file_close(&fd);
        return;
    }

    struct service_client *client = raft_calloc(1, sizeof *client);
    client->fd = fd;
    serve_client(client);
}

/* -- the start --------------------------------------------------------------------------------- */

static bool lists_listener(const char *path, uint16_t port)
{
    char wanted[8];
    raft_text_format(wanted, sizeof wanted, "%04X", port);

    FILE *table = fopen(path, "re");
    bool is_found = false;
    char line[256];
    while (table != nullptr && !is_found && fgets(line, sizeof line, table) != nullptr) {
        char own_port[5];
        char state[3];
        is_found = sscanf(line, "%*s %*[0-9A-F]:%4s %*s %2s", own_port, state) == 2 &&
                   strcmp(own_port, wanted) == 0 && strtol(state, nullptr, 16) == TCP_LISTEN;
    }

    if (table != nullptr) {
        (void)fclose(table); /* It was only read. */
    }
    return is_found;
}

/* The kernel is asked, because a connection without a request could confuse the program. */
static bool is_listening(const struct raft_spec_node *node)
{
    if (service.port_kind == 0) {
        return true;
    }

    uint16_t port = node->server.ports[service.port_kind - 1];
    return lists_listener("/proc/net/tcp", port) || lists_listener("/proc/net/tcp6", port);
}

/* A node counts as started only after `setup`, so here it is up once its port is open. */
static bool are_all_up(void)
{
    const struct raft_spec *spec = &service.parts->spec;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].member != RAFT_SPEC_GONE && !is_listening(&spec->nodes[i])) {
            return false;
        }
    }
    return true;
}

/* A file tells the other nodes and later processes that `setup` has succeeded. */
static void share_setup(void)
{
    char path[PATH_MAX];
    if (service.is_marked || service.caller.words.recipe->setup.count == 0) {
        return;
    }

    raft_recipe_shared_path(service.caller.words.folder, "", path);
    service.is_marked = raft_probe_mark_setup(path, service.is_set_up);
    service.is_set_up |= service.is_marked;
}

static void run_setup(void)
{
    share_setup();
    if (service.give_up_ms == 0 || raft_probe_is_prepared(&service.caller)) {
        return;
    }

    uint64_t now = raft_clock_ms();
    if (now >= service.setup_ms) {
        service.setup_ms = now + RAFT_PROBE_SETUP_MS;
        raft_probe_run_setup(&service.caller, !service.is_set_up && are_all_up(), now);
    }
    raft_probe_wake(service.asker, (uint32_t)(service.setup_ms - now));
}

bool service_is_awaited(void)
{
    if (service.asker == nullptr) {
        return false;
    }
    if (service.give_up_ms == 0) {
        service.give_up_ms = raft_clock_ms() + START_MS;
    }

    run_setup();
    bool has_port = is_listening(service.parts->self);
    if (raft_clock_ms() < service.give_up_ms) {
        return !has_port || !raft_probe_is_prepared(&service.caller);
    }

    if (!has_port) {
        char text[RAFT_PROBE_TEXT_BYTES];
        raft_text_format(
            text, sizeof text,
            "the program has not opened TCP port %u within %d s, so its requests may fail",
            service.parts->self->server.ports[service.port_kind - 1], START_MS / 1000);
        warn(&service.caller, text);
    }
    return false;
}

/* -- the loop ---------------------------------------------------------------------------------- */

static bool open_descriptors(void)
{
    struct sockaddr_un address;
    socklen_t bytes = raft_service_address((uint32_t)getpid(), &address);
    struct epoll_event event = {.events = EPOLLIN};

    service.epoll = epoll_create1(EPOLL_CLOEXEC);
    service.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    service.asker = raft_probe_open();
    service.caller.context = service.asker;

    return service.asker != nullptr &&
           bind(service.listener, (struct sockaddr *)&address, bytes) == 0 &&
           listen(service.listener, SOMAXCONN) == 0 &&
           epoll_ctl(service.epoll, EPOLL_CTL_ADD, service.listener, &event) == 0 &&
           epoll_ctl(service.epoll, EPOLL_CTL_ADD, raft_probe_fd(service.asker), &event) == 0;
}

enum raft_error service_open(struct parts *parts, const struct raft_recipe_words *words)
{
    const struct raft_recipe *recipe = words->recipe;
    const struct raft_recipe_step *steps[] = {&recipe->put, recipe->setup.steps,
                                              recipe->after_start.steps};
    bool has_steps = false;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0] && service.port_kind == 0; i++) {
        has_steps |= steps[i]->source != RAFT_RECIPE_NONE;
        service.port_kind = raft_recipe_count_ports(steps[i]->target);
    }
    if (!has_steps) {
        return RAFT_OK;
    }

    service.parts = parts;
    service.is_set_up = recipe->setup.count == 0;
    service.caller = (struct raft_probe_caller){.words = *words,
                                                .host = &raft_probe_real_time,
                                                .is_set_up = &service.is_set_up,
                                                .leads = leads,
                                                .warn = warn};
    if (!raft_probe_caller_init(&service.caller, parts->message, sizeof parts->message)) {
        return RAFT_INVALID;
    }

    if (!open_descriptors()) {
        return raft_text_fail(parts->message, sizeof parts->message, RAFT_BUSY,
                              "cannot open a socket for clients: %s", strerror(errno));
    }
    return RAFT_OK;
}

void service_close(void)
{
    if (service.asker != nullptr) {
        raft_file_close(&service.listener);
        raft_probe_close(&service.asker);
        raft_probe_caller_finish(&service.caller);
        raft_file_close(&service.epoll);
    }
}

int service_fd(void)
{
    return service.asker != nullptr ? service.epoll : -1;
}

void service_poll(void)
{
    struct epoll_event events[EVENTS];
    int count = epoll_wait(service.epoll, events, EVENTS, 0);
    for (int i = 0; i < count; i++) {
        if (events[i].data.ptr != nullptr) {
            serve_client(events[i].data.ptr);
        }
    }
    accept_client();

    /* A request to a frozen node waits for the user. */
    struct raft_shm_clock clock;
    raft_shm_clock_read(service.parts->shm, &clock);
    raft_probe_poll(service.asker, clock.rate == 0);
    run_setup();
}
