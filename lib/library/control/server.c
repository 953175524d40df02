/* SPDX-License-Identifier: MIT */
/* Serves the clients of a control socket with epoll. */
#include "control/server.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/file.h"
#include "control/control.h"

enum {
    REQUEST_BYTES_MAX = 1024 * 1024,
    READ_BYTES = 16 * 1024,
    PAUSE_NS = 100 * 1000 * 1000, /* pause after accept() has failed */
    /* What an epoll event is about: a client's number, or one of these. */
    LISTENER = RAFT_CONTROL_CLIENTS_MAX,
    TIMER
};

struct client {
    int fd;             /* -1: this slot is free */
    uint32_t events;    /* what epoll watches for; 0: the socket is not in the set */
    uint64_t active_at; /* server->activity at its last input; the lowest is idle longest */
    char *in;           /* received bytes that are not handled yet */
    size_t in_bytes;
    size_t in_room;
    char *out; /* the answer that is being sent, or nullptr */
    size_t out_bytes;
    size_t out_sent;
    bool awaits_handler;  /* the handler has not answered yet */
    bool has_input_ended; /* nothing more is read from it */
};

struct raft_control_server {
    raft_control_handler handler;
    void *context;
    int epoll;
    int timer;         /* ends a pause of the listener */
    int listener;      /* -1: none */
    uint64_t activity; /* counts the inputs and connections of all clients */
    uint64_t accepts_failed;
    struct client clients[RAFT_CONTROL_CLIENTS_MAX];
};

static void accept_client(struct raft_control_server *server);
static void serve_client(struct raft_control_server *server, struct client *client);

static void watch(const struct raft_control_server *server, int operation, int fd, uint32_t tag,
                  uint32_t events)
{
    struct epoll_event event = {.events = events, .data.u32 = tag};
    int failed = epoll_ctl(server->epoll, operation, fd, &event);
    ASSERT(failed == 0);
}

/* Without EPOLLIN new clients wait in the backlog. */
static void watch_listener(const struct raft_control_server *server, uint32_t events)
{
    if (server->listener >= 0) {
        watch(server, EPOLL_CTL_MOD, server->listener, LISTENER, events);
    }
}

enum raft_error raft_control_server_open(const char *path, raft_control_handler handler,
                                         void *context, struct raft_control_server **server,
                                         char *message, size_t message_bytes)
{
    struct raft_control_server *opened = raft_calloc(1, sizeof *opened);
    opened->handler = handler;
    opened->context = context;
    opened->listener = -1;
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        opened->clients[i].fd = -1;
    }

    opened->epoll = epoll_create1(EPOLL_CLOEXEC);
    opened->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    enum raft_error error = RAFT_OK;
    if (opened->epoll < 0 || opened->timer < 0) {
        snprintf(message, message_bytes, "cannot serve requests: %s", strerror(errno));
        error = RAFT_LIMIT;
    } else if (path != nullptr) {
        error = raft_control_listen(path, &opened->listener, message, message_bytes);
    }

    if (error != RAFT_OK) {
        raft_control_server_free(&opened, 0);
        return error;
    }

    watch(opened, EPOLL_CTL_ADD, opened->timer, TIMER, EPOLLIN);
    if (opened->listener >= 0) {
        watch(opened, EPOLL_CTL_ADD, opened->listener, LISTENER, EPOLLIN);
    }

    *server = opened;
    return RAFT_OK;
}

int raft_control_server_fd(const struct raft_control_server *server)
{
    return server->epoll;
}

uint64_t raft_control_server_accepts_failed(const struct raft_control_server *server)
{
    return server->accepts_failed;
}

void raft_control_server_run(struct raft_control_server *server)
{
    struct epoll_event event;
    if (epoll_wait(server->epoll, &event, 1, 0) != 1) {
        return;
    }

    if (event.data.u32 == LISTENER) {
        accept_client(server);
    } else if (event.data.u32 == TIMER) {
        uint64_t expirations;
        (void)!read(server->timer, &expirations, sizeof expirations); /* only clears it */
        watch_listener(server, EPOLLIN);
    } else {
        serve_client(server, &server->clients[event.data.u32]);
    }
}

/* -- connections --------------------------------------------------------------------------------*/

static void close_client(struct raft_control_server *server, struct client *client)
{
    if (client->fd >= 0) {
        if (client->events != 0) {
            watch(server, EPOLL_CTL_DEL, client->fd, 0, 0);
        }

        (void)close(client->fd); /* Nothing is left to send. */
        free(client->in);
        free(client->out);
        *client = (struct client){.fd = -1};

        /* A slot is free again, so waiting clients can be accepted. */
        watch_listener(server, EPOLLIN);
    }
}

/* Returns a free slot, else that of the longest idle client; nullptr if all wait for answers. */
static struct client *find_slot(struct raft_control_server *server)
{
    struct client *oldest = nullptr;
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        struct client *client = &server->clients[i];
        if (client->fd < 0) {
            return client;
        }

        if (!client->awaits_handler &&
            (oldest == nullptr || client->active_at < oldest->active_at)) {
            oldest = client;
        }
    }

    return oldest;
}

static void accept_client(struct raft_control_server *server)
{
    if (find_slot(server) == nullptr) {
        watch_listener(server, 0); /* until an answer is ready */
        return;
    }

    int fd = -1;
    enum raft_error error = raft_control_accept(server->listener, &fd);
    if (error == RAFT_OK) {
        raft_control_server_add(server, fd);
    } else if (error != RAFT_NOT_FOUND) {
        /* The connection stays in the backlog and would wake the loop at once, so it pauses. */
        const struct itimerspec pause = {.it_value.tv_nsec = PAUSE_NS};
        server->accepts_failed++;
        watch_listener(server, 0);
        (void)timerfd_settime(server->timer, 0, &pause, nullptr); /* fails for bad arguments only */
    }
}

void raft_control_server_add(struct raft_control_server *server, int fd)
{
    struct client *client = find_slot(server);
    ASSERT(client != nullptr);
    close_client(server, client); /* the idle one, if the slot was not free */

    client->fd = fd;
    client->active_at = ++server->activity;
    client->events = EPOLLIN;
    watch(server, EPOLL_CTL_ADD, fd, (uint32_t)(client - server->clients), client->events);
}

static const char *find_line_end(const struct client *client)
{
    return client->in_bytes == 0 ? nullptr : memchr(client->in, '\n', client->in_bytes);
}

/* Closes a client that is finished, else watches for what it needs next. */
static void watch_client(struct raft_control_server *server, struct client *client)
{
    bool has_work = client->out != nullptr || find_line_end(client) != nullptr;
    if (client->has_input_ended && !has_work && !client->awaits_handler) {
        close_client(server, client);
        return;
    }

    /* A socket is usually writable, so EPOLLOUT also triggers the next buffered line. A client that
     * waits for its answer is removed from the set: its hangup would keep waking the loop. */
    uint32_t wanted = has_work ? EPOLLOUT : EPOLLIN;
    uint32_t events = client->awaits_handler ? 0 : wanted;

    if (events != client->events) {
        int add_or_modify = client->events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
        int operation = events == 0 ? EPOLL_CTL_DEL : add_or_modify;
        watch(server, operation, client->fd, (uint32_t)(client - server->clients), events);
        client->events = events;
    }
}

/* -- requests and answers -----------------------------------------------------------------------*/

static void queue_answer(struct client *client, struct raft_json *answer)
{
    char *text = raft_json_text(answer);
    size_t bytes = strlen(text);
    text[bytes] = '\n'; /* in place of the terminator: it is sent by length */
    client->out = text;
    client->out_bytes = bytes + 1;
    client->out_sent = 0;
    client->awaits_handler = false;
    raft_json_free(&answer);
}

void raft_control_server_answer(struct raft_control_server *server, uint32_t client,
                                struct raft_json *answer)
{
    queue_answer(&server->clients[client], answer);
    watch_client(server, &server->clients[client]);

    /* This client waits no more, so a new one can replace it. */
    watch_listener(server, EPOLLIN);
}

static void receive(struct raft_control_server *server, struct client *client)
{
    if (client->in_bytes + READ_BYTES > REQUEST_BYTES_MAX) {
        client->in_bytes = 0;
        client->has_input_ended = true;
        queue_answer(client, raft_control_error(EXIT_USAGE, "the request is larger than 1 MiB"));
        return;
    }

    client->in = raft_array_reserve(client->in, &client->in_room, client->in_bytes + READ_BYTES,
                                    sizeof *client->in);

    ssize_t got = recv(client->fd, client->in + client->in_bytes, READ_BYTES, MSG_DONTWAIT);
    if (got > 0) {
        client->in_bytes += (size_t)got;
        client->active_at = ++server->activity;
    } else if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
        client->has_input_ended = true;
    }
}

static void send_answer(struct client *client)
{
    while (client->out_sent < client->out_bytes) {
        ssize_t sent = send(client->fd, client->out + client->out_sent,
                            client->out_bytes - client->out_sent, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0 && (errno == EAGAIN || errno == EINTR)) {
            return;
        }

        if (sent < 0) {
            client->has_input_ended = true; /* It is gone; its remaining requests still run. */
            break;
        }

        client->out_sent += (size_t)sent;
    }

    free(client->out);
    client->out = nullptr;
}

/* Starts the client's next request if its line is complete. */
static void start_request(struct raft_control_server *server, struct client *client)
{
    const char *end = find_line_end(client);
    if (end == nullptr) {
        return;
    }

    size_t bytes = (size_t)(end - client->in);
    struct raft_json *request = nullptr;
    struct raft_json *answer;
    char why[256];
    if (raft_json_parse(client->in, bytes, &request, why, sizeof why) == RAFT_OK) {
        client->awaits_handler = true;
        answer = server->handler(server->context, (uint32_t)(client - server->clients), request);
    } else {
        answer = raft_control_error(EXIT_USAGE, "the request is not JSON: %s", why);
    }
    raft_json_free(&request);

    client->in_bytes -= bytes + 1;
    memmove(client->in, client->in + bytes + 1, client->in_bytes);

    if (answer != nullptr) { /* nullptr: the handler answers later. */
        queue_answer(client, answer);
    }
}

static void serve_client(struct raft_control_server *server, struct client *client)
{
    /* A client has one request at a time. More input is read only when no answer is being sent and
     * no complete line waits. */
    if (client->out == nullptr && !client->has_input_ended && find_line_end(client) == nullptr) {
        receive(server, client);
    }

    if (client->out == nullptr) {
        start_request(server, client);
    }

    if (client->out != nullptr) {
        send_answer(client);
    }

    watch_client(server, client);
}

void raft_control_server_free(struct raft_control_server **server, uint32_t timeout_ms)
{
    struct raft_control_server *ended = *server;
    if (ended == nullptr) {
        return;
    }

    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        struct client *client = &ended->clients[i];
        struct pollfd ready = {.fd = client->fd, .events = POLLOUT};
        while (client->out != nullptr && poll(&ready, 1, (int)timeout_ms) > 0) {
            send_answer(client);
        }
        close_client(ended, client);
    }

    raft_file_close(&ended->listener);
    raft_file_close(&ended->timer);
    raft_file_close(&ended->epoll);
    free(ended);
    *server = nullptr;
}
