/* SPDX-License-Identifier: MIT
 *
 * A client calls connect() while a cut drops its packets (drop.c). Each such "attempt" gets its own
 * listener, which drops the SYN. The client's kernel repeats the SYN until the client gives up or
 * the cut has ended. Only then is the node dialled.
 *
 * By that time the client's connect() has succeeded. So if the node refuses the connection, the
 * client sees a reset.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "relay/streams.h"

enum { CHECK_MS = 200 };

struct raft_relay_attempt {
    struct raft_relay_watch listener;
    struct raft_relay_attempt *next;
    struct raft_relay_dialling dialling;
    struct raft_shm_port client; /* the address of the client's socket */
    int opener;                  /* an epoll set that has this socket until the client closes it */
    uint64_t checked_ms;         /* raft_clock_ms() when that was last checked */
    bool is_cut;                 /* the listener drops packets */
    bool is_ready;               /* it may have a connection */
};

static void note_ready(struct raft_relay *, struct raft_relay_watch *watch, uint32_t)
{
    ((struct raft_relay_attempt *)watch)->is_ready = true;
}

/* A handshake needs both directions, so a one-way cut stops it too. */
static void set_cut(struct raft_relay_attempt *attempt, bool is_cut)
{
    attempt->is_cut = is_cut;
    raft_relay_set_loss(attempt->listener.fd, (struct raft_relay_loss){.from_client = is_cut});
}

static void free_attempt(const struct raft_relay *relay, struct raft_relay_attempt *attempt)
{
    raft_relay_unwatch(relay, &attempt->listener);
    raft_file_close(&attempt->opener);
    free(attempt);
}

/* Returns the result for the client's connect(), which is -EINPROGRESS if all has worked. */
static int connect_to_listener(struct raft_relay_attempt *attempt, int fd, bool is_ipv4)
{
    struct raft_shm_port port = raft_relay_loopback(is_ipv4, RAFT_SHM_TCP);
    attempt->listener.fd = raft_relay_open_socket(&port);
    if (attempt->listener.fd < 0) {
        return -errno;
    }

    set_cut(attempt, true);
    if (listen(attempt->listener.fd, 1) != 0) {
        return -errno;
    }

    /* A copy of the descriptor would keep the socket open. An epoll set does not. */
    attempt->opener = epoll_create1(EPOLL_CLOEXEC);
    if (attempt->opener < 0 ||
        epoll_ctl(attempt->opener, EPOLL_CTL_ADD, fd, &(struct epoll_event){0}) != 0) {
        return -errno;
    }

    port = raft_relay_own_port(attempt->listener.fd, RAFT_SHM_TCP);
    const struct raft_relay_name name = raft_relay_make_name(fd, &port);
    return raft_relay_connect(fd, &name);
}

int raft_relay_begin_attempt(struct raft_relay *relay, int fd, bool is_ipv4,
                             const struct raft_relay_dialling *dialling)
{
    struct raft_relay_attempt *attempt = raft_malloc(sizeof *attempt);
    *attempt = (struct raft_relay_attempt){.listener = {note_ready, -1},
                                           .next = relay->attempts,
                                           .dialling = *dialling,
                                           .opener = -1,
                                           .checked_ms = raft_clock_ms()};

    int result = connect_to_listener(attempt, fd, is_ipv4);
    if (result != -EINPROGRESS) {
        free_attempt(relay, attempt);
        return result;
    }

    attempt->client = raft_relay_own_port(fd, RAFT_SHM_TCP);
    raft_relay_watch(relay, &attempt->listener, EPOLLIN | EPOLLET);
    relay->attempts = attempt;
    raft_relay_note_waiting(relay, &dialling->peer, 0);
    return result;
}

/* Whether the client has closed its socket. The fdinfo of an epoll set has a line "tfd: 7 .." for
 * each member (proc(5)). epoll_wait() cannot tell: a socket that is connecting is never ready. */
static bool is_abandoned(const struct raft_relay_attempt *attempt)
{
    char path[48];
    char text[512];
    (void)snprintf(path, sizeof path, "/proc/self/fdinfo/%d", attempt->opener);
    return raft_file_read(path, text, sizeof text) > 0 && strstr(text, "tfd:") == nullptr;
}

/* Returns whether the attempt goes on. */
static bool run_attempt(struct raft_relay *relay, struct raft_relay_attempt *attempt)
{
    bool is_cut = raft_relay_has_loss(raft_relay_find_loss(relay, attempt->dialling.peer.slot));
    if (is_cut != attempt->is_cut) {
        set_cut(attempt, is_cut);
    }

    raft_relay_note_contact(relay, &attempt->dialling.peer, RAFT_SHM_CONTACT_TCP);

    /* This comes first: a client may connect, send and close between two polls. */
    bool has_given_up = false;
    if (raft_clock_ms() >= attempt->checked_ms + CHECK_MS) {
        attempt->checked_ms = raft_clock_ms();
        has_given_up = is_abandoned(attempt);
    }

    if (!attempt->is_ready && !has_given_up) {
        return true;
    }

    attempt->is_ready = false;
    int near = raft_relay_accept_from(attempt->listener.fd, &attempt->client, 0);
    if (near < 0) {
        return !has_given_up;
    }

    raft_relay_dial_accepted(relay, &attempt->dialling, near);
    return false;
}

void raft_relay_run_attempts(struct raft_relay *relay, bool must_close)
{
    for (struct raft_relay_attempt **at = &relay->attempts; *at != nullptr;) {
        struct raft_relay_attempt *attempt = *at;
        if (!must_close && run_attempt(relay, attempt)) {
            at = &attempt->next;
        } else {
            *at = attempt->next;
            free_attempt(relay, attempt);
        }
    }
}
