/* SPDX-License-Identifier: MIT */
/* Routes each call by the ancestors of its thread. Processes join at an abstract Unix socket, which
 * leaves no file behind. Anyone can connect to it, so the peer must be one of our descendants. */
#include "process/switchboard.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"
#include "base/random.h"
#include "base/text.h"
#include "process/sockets.h"

enum { EVENTS_MAX = 64, CALLS_MAX = 64, ADDRESS_BYTES = 40 };

/* A line carries so many unanswered calls at most. Its socket then has room in both directions,
 * which matters because the relay of the main line sends its results from our own thread. */
enum { SENT_MAX = 64 };

struct switchboard_line {
    struct switchboard_line *next;
    pid_t owner; /* It gets the calls of the descendants of this process. */
    int fd;
    /* A ring of the unanswered calls, oldest first. Each is a stopped thread, which bounds it. */
    struct raft_sockets_call *calls;
    size_t capacity;
    size_t head;
    size_t count;
    size_t sent; /* The relay has got so many of them, and answers them in order. */
};

struct raft_switchboard {
    char address[ADDRESS_BYTES];
    int epoll; /* The data of an event is a line, or one of the next two fields. */
    int listener;
    int calls;
    struct switchboard_line *lines;
};

static struct sockaddr_un make_name(const char *address)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    raft_text_format(name.sun_path + 1, ADDRESS_BYTES, "%s", address);
    return name;
}

static void watch(const struct raft_switchboard *board, int fd, void *data)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = data};
    int failed = epoll_ctl(board->epoll, EPOLL_CTL_ADD, fd, &event);
    ASSERT(failed == 0);
}

static void add_line(struct raft_switchboard *board, pid_t owner, int fd)
{
    struct switchboard_line *line = raft_malloc(sizeof *line);
    *line = (struct switchboard_line){.next = board->lines, .owner = owner, .fd = fd};
    board->lines = line;
    watch(board, fd, line);
}

static struct raft_sockets_call *find_call(const struct switchboard_line *line, size_t position)
{
    return &line->calls[(line->head + position) % line->capacity];
}

static void answer_oldest(const struct raft_switchboard *board, struct switchboard_line *line,
                          int64_t result)
{
    ASSERT(line->count > 0);
    raft_sockets_answer(board->calls, find_call(line, 0), result);
    line->head = (line->head + 1) % line->capacity;
    line->count--;
}

static void remove_line(struct raft_switchboard *board, struct switchboard_line *line)
{
    struct switchboard_line **at = &board->lines;
    while (*at != line) {
        at = &(*at)->next;
    }
    *at = line->next;

    /* Passing these calls to the kernel would let them bypass the faults. */
    while (line->count > 0) {
        answer_oldest(board, line, -ECONNABORTED);
    }

    /* close() does not remove it from the set while a forked child has a copy. */
    epoll_ctl(board->epoll, EPOLL_CTL_DEL, line->fd, nullptr);
    raft_file_close(&line->fd);
    free(line->calls);
    free(line);
}

struct raft_switchboard *raft_switchboard_open(int *main_line)
{
    struct raft_switchboard *board = raft_malloc(sizeof *board);
    *board = (struct raft_switchboard){
        .epoll = epoll_create1(EPOLL_CLOEXEC),
        .listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
        .calls = -1};
    raft_text_format(board->address, sizeof board->address, "raftctl-%016" PRIx64,
                     raft_random_system());

    const struct sockaddr_un name = make_name(board->address);
    int ends[2];
    if (board->epoll < 0 || board->listener < 0 ||
        bind(board->listener, (const struct sockaddr *)&name, sizeof name) != 0 ||
        listen(board->listener, SOMAXCONN) != 0 ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        raft_switchboard_close(&board);
        return nullptr;
    }

    watch(board, board->listener, &board->listener);
    add_line(board, getpid(), ends[0]);
    *main_line = ends[1];
    return board;
}

void raft_switchboard_close(struct raft_switchboard **closed)
{
    struct raft_switchboard *board = *closed;
    if (board == nullptr) {
        return;
    }

    while (board->lines != nullptr) {
        remove_line(board, board->lines);
    }
    raft_file_close(&board->calls);
    raft_file_close(&board->listener);
    raft_file_close(&board->epoll);
    free(board);
    *closed = nullptr;
}

const char *raft_switchboard_address(const struct raft_switchboard *board)
{
    return board->address;
}

void raft_switchboard_attach(struct raft_switchboard *board, int calls)
{
    board->calls = calls;
    watch(board, calls, &board->calls);
}

int raft_switchboard_fd(const struct raft_switchboard *board)
{
    return board->epoll;
}

/* Returns the line of this process or of its nearest ancestor that has one, or nullptr. */
static struct switchboard_line *find_line(const struct raft_switchboard *board, pid_t pid)
{
    for (; pid > 0; pid = raft_process_parent(pid)) {
        for (struct switchboard_line *line = board->lines; line != nullptr; line = line->next) {
            if (line->owner == pid) {
                return line;
            }
        }
    }
    return nullptr;
}

/* Returns whether a link below /proc/PID, such as "exe", leads to the same file as our own. */
static bool shares(pid_t pid, const char *link)
{
    char theirs[48];
    char ours[48];
    raft_text_format(theirs, sizeof theirs, "/proc/%d/%s", pid, link);
    raft_text_format(ours, sizeof ours, "/proc/self/%s", link);
    return raft_file_is_same(theirs, ours);
}

static void accept_line(struct raft_switchboard *board)
{
    int fd = accept4(board->listener, nullptr, nullptr, SOCK_CLOEXEC);
    struct ucred peer = {.pid = 0};
    (void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}); /* or pid 0 */

    /* A call names its thread by an id that is valid only in our namespace. The byte tells the peer
     * that it may start its command. */
    if (find_line(board, peer.pid) != nullptr && shares(peer.pid, "ns/pid") &&
        send(fd, "", 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1) {
        add_line(board, peer.pid, fd);
    } else {
        raft_file_close(&fd);
    }
}

/* If a send fails, the next result repeats it, or the end of the line ends the call. */
static void send_calls(struct switchboard_line *line)
{
    while (line->sent < line->count && line->sent < SENT_MAX) {
        const struct raft_sockets_call *call = find_call(line, line->sent);
        if (send(line->fd, call, sizeof *call, MSG_NOSIGNAL | MSG_DONTWAIT) < 0) {
            return;
        }
        line->sent++;
    }
}

static void route_call(const struct raft_switchboard *board, const struct raft_sockets_call *call)
{
    struct switchboard_line *line = find_line(board, call->thread);

    /* A relay that has joined cannot answer its own call. The requests of our commands and the
     * connections of a proxy do not belong to the client of the main line. */
    if (line == nullptr || line->owner == call->thread ||
        (line->owner == getpid() && shares(call->thread, "exe"))) {
        raft_sockets_answer(board->calls, call, RAFT_SOCKETS_PASS);
        return;
    }

    if (line->count == line->capacity) {
        line->calls = raft_array_grow_ring(line->calls, &line->capacity, line->head, sizeof *call);
    }
    *find_call(line, line->count++) = *call;
    send_calls(line);
}

static void route_calls(const struct raft_switchboard *board)
{
    struct raft_sockets_call call;
    for (int i = 0; i < CALLS_MAX && raft_sockets_next(board->calls, &call); i++) {
        route_call(board, &call);
    }
}

static void return_results(struct raft_switchboard *board, struct switchboard_line *line)
{
    struct raft_sockets_result result;
    ssize_t got;
    while ((got = recv(line->fd, &result, sizeof result, MSG_DONTWAIT)) == (ssize_t)sizeof result) {
        /* Any descendant can join, so a result may be one that no call awaits. */
        if (line->sent == 0 || result.id != find_call(line, 0)->id) {
            break;
        }
        answer_oldest(board, line, result.value);
        line->sent--;
    }

    if (got >= 0 || errno != EAGAIN) {
        remove_line(board, line);
        return;
    }
    send_calls(line);
}

void raft_switchboard_poll(struct raft_switchboard *board)
{
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(board->epoll, events, EVENTS_MAX, 0);
    for (int i = 0; i < count; i++) {
        void *ready = events[i].data.ptr;
        if (ready == &board->listener) {
            accept_line(board);
        } else if (ready == &board->calls) {
            route_calls(board);
        } else {
            return_results(board, ready);
        }
    }
}

int raft_switchboard_join(const char *address)
{
    const struct sockaddr_un name = make_name(address);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    char welcome;
    if (connect(fd, (const struct sockaddr *)&name, sizeof name) != 0 ||
        recv(fd, &welcome, 1, 0) != 1) {
        raft_file_close(&fd);
    }
    return fd;
}
