/* SPDX-License-Identifier: MIT
 *
 * The process of a door: opens the fronts, admits or refuses their connections, and closes a front
 * when the program no longer listens behind it.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/descriptors.h"
#include "base/file.h"
#include "base/text.h"
#include "http/account.h"
#include "relay/door_internal.h"
#include "relay/streams.h"

enum { EVENTS_MAX = 64, REPORT_MS = 60000 };
enum { CHECK_MS = 100 };   /* No event says that the program has closed a listener. */
enum { LAST_TURNS = 256 }; /* for the bytes that are left at the end */

struct front {
    struct raft_door_watch watch; /* its fd is -1 once it is closed */
    struct front *next;
    struct raft_shm_port port;
    int device; /* the index of the interface to which it is bound; 0 = none */
    struct raft_shm_pass pass;
    uint32_t listeners; /* of the program, as the switch knows them */
    int behind; /* an epoll set of the program's listeners, which the kernel drops at close() */
};

static struct {
    int epoll, refusals;
    int accounts; /* for raft_account_find() */
    struct front *fronts;
    const char *marker;
    struct {
        uint64_t other_user, unknown_user, shortage;
    } quiet_until; /* raft_clock_ms() of the next report of each kind */
    bool has_parent;
} door;

void raft_door_watch(struct raft_door_watch *watch, uint32_t events)
{
    if (events == watch->events) {
        return;
    }

    /* It leaves the set, because epoll would report a hang-up even without any events. */
    int operation = watch->events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    struct epoll_event event = {.events = events, .data.ptr = watch};
    int failed = epoll_ctl(door.epoll, events == 0 ? EPOLL_CTL_DEL : operation, watch->fd, &event);
    ASSERT(failed == 0);
    watch->events = events;
}

/* -- connections ------------------------------------------------------------------------------- */

void raft_door_report(const struct raft_door_refusal *refusal)
{
    (void)send(door.refusals, refusal, sizeof *refusal, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void report_rarely(const struct raft_door_refusal *refusal, uint64_t *quiet_until)
{
    if (raft_clock_ms() >= *quiet_until) {
        *quiet_until = raft_clock_ms() + REPORT_MS;
        raft_door_report(refusal);
    }
}

void raft_door_report_shortage(int error)
{
    struct rlimit files = {};
    if (error != EMFILE || getrlimit(RLIMIT_NOFILE, &files) != 0) {
        return;
    }

    struct raft_door_refusal refusal = {};
    raft_text_format(refusal.text, sizeof refusal.text,
                     "ports are full: their guard needs two of its %ju open files for each "
                     "connection; raise ulimit -Hn before up",
                     (uintmax_t)files.rlim_cur);
    report_rarely(&refusal, &door.quiet_until.shortage);
}

static bool is_admitted(const struct front *front, int client)
{
    uid_t user = 0;
    bool is_user_known = raft_account_find(door.accounts, client, &user);
    if (is_user_known && (user == 0 || user == geteuid())) {
        return true;
    }

    struct raft_door_refusal refusal = {};
    if (is_user_known) {
        refusal.change = RAFT_SHM_CHANGE_OTHER_USER;
        raft_text_format(refusal.text, sizeof refusal.text,
                         "port %u refused user %u: only the cluster's owner and root may connect",
                         front->port.port, user);
        report_rarely(&refusal, &door.quiet_until.other_user);
    } else if (recv(client, &(char){0}, 1, MSG_PEEK) > 0) {
        refusal.change = RAFT_SHM_CHANGE_UNKNOWN_USER;
        raft_text_format(refusal.text, sizeof refusal.text,
                         "port %u refused data of an unknown user: the client has closed the "
                         "connection at once, or is on another machine",
                         front->port.port);

        /* A test has begun or ended since the last report, so this refusal belongs to another. */
        if (mknod(door.marker, S_IFREG | 0600, 0) == 0) {
            door.quiet_until.unknown_user = 0;
        }
        report_rarely(&refusal, &door.quiet_until.unknown_user);
    }
    return false;
}

/* Returns a socket that connects to the program from the client's address, or -1. */
static int dial_program(const struct front *front, int client)
{
    const struct raft_shm_port to = raft_relay_own_port(client, RAFT_SHM_TCP);
    struct raft_shm_port source = to;
    struct raft_relay_name name = {.bytes = sizeof name.ipv6};
    if (getpeername(client, &name.any, &name.bytes) == 0) {
        (void)raft_relay_read_name(&name,
                                   &source); /* The peer of a TCP socket has an IP address. */
    }

    bool is_ipv4 = raft_relay_is_ipv4(&to);
    int fd = socket(is_ipv4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    (void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){is_ipv4}, sizeof(int));
    source.port = 0;
    if (fd < 0 || raft_relay_bind(fd, &source) != 0) {
        raft_file_close(&fd);
        return -1;
    }

    /* Without a pass, the switch lets this socket's port through for the time of the handshake. */
    if (is_ipv4) {
        raft_door_show_pass(fd, front->pass);
    } else {
        source = raft_relay_own_port(fd, RAFT_SHM_TCP);
        (void)raft_door_set_switch(front->watch.fd, front->pass, front->listeners, &source);
    }

    name = raft_relay_make_name(fd, &to);
    if (connect(fd, &name.any, name.bytes) != 0 && errno != EINPROGRESS) {
        raft_file_close(&fd);
    }

    if (!is_ipv4) {
        (void)raft_door_set_switch(front->watch.fd, front->pass, front->listeners, nullptr);
    }
    return fd;
}

/* -- fronts ------------------------------------------------------------------------------------ */

/* Counts the program's listeners, and tells the switch. Returns whether there is one. */
static bool count_listeners(struct front *front)
{
    enum { LISTENERS_MAX = 1024, LINE_BYTES = 128 };
    static char text[LISTENERS_MAX * LINE_BYTES];
    static struct epoll_event events[LISTENERS_MAX];
    char path[48];
    raft_text_format(path, sizeof path, "/proc/self/fdinfo/%d", front->behind);

    /* In doubt the front stays, because without it the port would be open. */
    size_t bytes = raft_file_read(path, text, sizeof text);
    if (bytes == 0 || bytes == sizeof text - 1) {
        return true;
    }

    /* The file has a line for each member of the set. A member that was shut down has an event. */
    int count = 0;
    for (const char *at = text; (at = strstr(at, "tfd:")) != nullptr; at++) {
        count++;
    }
    count -= epoll_wait(front->behind, events, LISTENERS_MAX, 0);

    if (count > 0 && (uint32_t)count != front->listeners &&
        raft_door_set_switch(front->watch.fd, front->pass, (uint32_t)count, nullptr)) {
        front->listeners = (uint32_t)count;
    }
    return count > 0;
}

/* The port then refuses connections, although the program still has a descriptor of the front. */
static void close_front(struct front *front)
{
    raft_door_watch(&front->watch, 0);
    (void)shutdown(front->watch.fd, SHUT_RDWR);
    raft_file_close(&front->watch.fd);
    raft_file_close(&front->behind);
}

/* Accepts only if a second descriptor is free for the connection to the program. A client then
 * waits in the backlog, as it would at a server without descriptors. -1: see errno. */
static int accept_with_spare(int listener)
{
    int spare = fcntl(listener, F_DUPFD_CLOEXEC, 0);
    int client =
        spare >= 0 ? accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC) : -1;
    raft_file_close(&spare);
    return client;
}

static void accept_client(struct raft_door_watch *watch)
{
    struct front *front = (struct front *)watch;
    if (watch->fd < 0) {
        return;
    }

    int client = accept_with_spare(watch->fd);
    if (client < 0) {
        if (errno != EAGAIN) { /* It waits for check_fronts(). */
            raft_door_report_shortage(errno);
            raft_door_watch(watch, 0);
        }
        return;
    }

    /* Without a listener behind it, the front would get its own connection. */
    int server = -1;
    if (!count_listeners(front)) {
        close_front(front);
    } else if (is_admitted(front, client)) {
        server = dial_program(front, client);
    }

    if (server >= 0) {
        raft_door_add_stream(client, server);
    } else {
        raft_relay_send_reset(client);
        close(client);
    }
}

static void check_fronts(void)
{
    for (struct front **at = &door.fronts; *at != nullptr;) {
        struct front *front = *at;
        if (front->watch.fd >= 0 && !count_listeners(front)) {
            close_front(front);
        }

        if (front->watch.fd >= 0) {
            raft_door_watch(&front->watch, EPOLLIN);
            at = &front->next;
        } else {
            *at = front->next;
            free(front);
        }
    }
}

/* Returns the front for a socket of the program, and opens it if necessary. nullptr: see errno. */
static struct front *find_front(int fd)
{
    const struct raft_shm_port port = raft_relay_own_port(fd, RAFT_SHM_TCP);
    int device = raft_relay_get_option(fd, SOL_SOCKET, SO_BINDTOIFINDEX);
    for (struct front *front = door.fronts; front != nullptr; front = front->next) {
        if (front->watch.fd >= 0 && raft_relay_is_same_port(&front->port, &port) &&
            front->device == device) {
            return front;
        }
    }

    int behind = epoll_create1(EPOLL_CLOEXEC);
    int listener = behind >= 0 ? raft_door_open_front(fd) : -1;
    if (listener < 0) {
        raft_file_close(&behind);
        return nullptr;
    }

    if (door.accounts < 0) {
        door.accounts = raft_account_open(listener);
    }

    struct front *front = raft_malloc(sizeof *front);
    *front = (struct front){.watch = {.ready = accept_client, .fd = listener},
                            .next = door.fronts,
                            .port = port,
                            .device = device,
                            .behind = behind};
    door.fronts = front;
    raft_door_watch(&front->watch, EPOLLIN);
    return front;
}

int raft_door_guard(int fd, const struct raft_door_request *request)
{
    struct front *front = find_front(fd);
    if (front == nullptr) {
        return -errno;
    }

    /* The door gives every listener SO_REUSEPORT, so it must refuse what the kernel would have. */
    if (raft_relay_get_option(fd, SOL_SOCKET, SO_REUSEPORT) == 0 && front->listeners > 0 &&
        count_listeners(front)) {
        return -EADDRINUSE;
    }

    /* It is in the set already if the program repeats its listen(). */
    if (epoll_ctl(front->behind, EPOLL_CTL_ADD, fd, &(struct epoll_event){}) != 0 &&
        errno != EEXIST) {
        return -errno;
    }

    front->pass = request->pass;
    front->listeners = 1;
    if (!raft_door_listen_behind(front->watch.fd, fd, request)) {
        return -errno;
    }

    (void)count_listeners(front); /* This one counts. */
    return front->watch.fd;
}

/* -- the loop ---------------------------------------------------------------------------------- */

static void serve_request(struct raft_door_watch *requests)
{
    struct raft_door_request request;
    int fd = -1;
    struct raft_descriptors_message message = {.parts = &(struct iovec){&request, sizeof request},
                                               .parts_count = 1,
                                               .fds = &fd,
                                               .fds_max = 1};
    if (raft_descriptors_receive(requests->fd, &message, 0) != (ssize_t)sizeof request) {
        raft_door_watch(requests, 0);
        door.has_parent = false;
        return;
    }

    int front = fd >= 0 ? raft_door_guard(fd, &request) : -EMFILE;
    int error = front < 0 ? -front : 0;
    raft_door_report_shortage(error);
    raft_file_close(&fd);
    (void)raft_descriptors_send(requests->fd, (struct raft_span){&error, sizeof error}, &front,
                                front >= 0 ? 1 : 0); /* The parent may have ended. */
}

/* Returns whether there was an event. */
static bool run_turn(int timeout_ms)
{
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(door.epoll, events, EVENTS_MAX, timeout_ms);
    for (int i = 0; i < count; i++) {
        struct raft_door_watch *watch = events[i].data.ptr;
        watch->ready(watch);
    }

    raft_door_free_streams();
    return count > 0;
}

[[noreturn]] void raft_door_run(int requests, int refusals, int calls, const char *marker)
{
    struct raft_door_watch of_requests = {.ready = serve_request, .fd = requests};
    struct raft_door_watch of_calls = {.ready = raft_door_take_calls, .fd = calls};
    door.epoll = epoll_create1(EPOLL_CLOEXEC);
    door.refusals = refusals;
    door.marker = marker;
    door.accounts = -1;
    door.has_parent = true;

    raft_door_watch(&of_requests, EPOLLIN);
    raft_door_watch(&of_calls, calls >= 0 ? EPOLLIN : 0);
    for (uint64_t checked = 0; door.has_parent;) {
        (void)run_turn(CHECK_MS);
        if (raft_clock_ms() >= checked + CHECK_MS) {
            checked = raft_clock_ms();
            check_fronts();
        }
    }

    /* The fronts are not shut down, because the program may still be listening behind them. */
    for (struct front *front = door.fronts; front != nullptr; front = front->next) {
        raft_door_watch(&front->watch, 0);
        raft_file_close(&front->watch.fd);
    }

    for (int i = 0; i < LAST_TURNS && run_turn(0); i++) {
    }
    _exit(0);
}
