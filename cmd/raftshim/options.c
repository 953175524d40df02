/* SPDX-License-Identifier: MIT
 *
 * Answers getsockopt() and setsockopt(). Most options only tune what is not emulated, such as
 * Nagle's algorithm or keepalive probes. They are stored, because gRPC reads them back. An option
 * that is not listed fails, since the program may rely on its effect.
 *
 * The arguments `a` of both calls are: socket, level, name, value, and its size or the address of
 * its size.
 */
#include <netinet/tcp.h>
#include <sys/time.h>

#include "sockets.h"

/* Linux's defaults, and its limits for what a program asks for, which it then doubles. */
enum { TCP_RECEIVE_BYTES = 131072, TCP_SEND_BYTES = 2626560, UDP_BYTES = 212992 };
enum { ASKED_BYTES_MAX = 212992, RECEIVE_BYTES_MIN = 2304, SEND_BYTES_MIN = 4608 };

static const struct stored_option {
    short level;
    short name;
    bool is_flag;
    int initial;
} stored[] = {
    {SOL_SOCKET, SO_REUSEADDR, true, 0},
    {SOL_SOCKET, SO_REUSEPORT, true, 0},
    {IPPROTO_IPV6, IPV6_V6ONLY, true, 0},
    {SOL_SOCKET, SO_KEEPALIVE, true, 0},
    {SOL_SOCKET, SO_BROADCAST, true, 0},
    {SOL_SOCKET, SO_OOBINLINE, true, 0},
    {SOL_SOCKET, SO_DONTROUTE, true, 0},
    {SOL_SOCKET, SO_DEBUG, true, 0},
    {SOL_SOCKET, SO_PRIORITY, false, 0},
    {SOL_SOCKET, SO_INCOMING_NAPI_ID, false, 0}, /* Java asks whether it exists. */
    {IPPROTO_TCP, TCP_NODELAY, true, 0},
    {IPPROTO_TCP, TCP_CORK, true, 0},
    {IPPROTO_TCP, TCP_QUICKACK, true, 1},
    {IPPROTO_TCP, TCP_MAXSEG, false, 536},
    {IPPROTO_TCP, TCP_KEEPIDLE, false, 7200},
    {IPPROTO_TCP, TCP_KEEPINTVL, false, 75},
    {IPPROTO_TCP, TCP_KEEPCNT, false, 9},
    {IPPROTO_TCP, TCP_SYNCNT, false, 6},
    {IPPROTO_TCP, TCP_LINGER2, false, 60},
    {IPPROTO_TCP, TCP_USER_TIMEOUT, false, 0},
    {IPPROTO_TCP, TCP_DEFER_ACCEPT, false, 0},
    {IPPROTO_TCP, TCP_FASTOPEN, false, 0},
    {IPPROTO_TCP, TCP_NOTSENT_LOWAT, false, 0},
    {IPPROTO_IP, IP_TOS, false, 0},
    {IPPROTO_IP, IP_TTL, false, 64},
    {IPPROTO_IP, IP_MTU_DISCOVER, false, IP_PMTUDISC_WANT},
    {IPPROTO_IP, IP_RECVERR, true, 0}, /* The resolver sets it. The error queue stays empty. */
    {IPPROTO_IP, IP_FREEBIND, true, 0},
    {IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, true, 0},
    {IPPROTO_IP, IP_MULTICAST_TTL, false, 1},
    {IPPROTO_IP, IP_MULTICAST_LOOP, true, 1},
    {IPPROTO_IP, IP_MULTICAST_ALL, true, 1},
    {IPPROTO_IPV6, IPV6_RECVERR, true, 0},
    {IPPROTO_IPV6, IPV6_TCLASS, false, 0},
    {IPPROTO_IPV6, IPV6_UNICAST_HOPS, false, 64},
    {IPPROTO_IPV6, IPV6_MTU_DISCOVER, false, IPV6_PMTUDISC_WANT},
    {IPPROTO_IPV6, IPV6_MULTICAST_HOPS, false, 1},
    {IPPROTO_IPV6, IPV6_MULTICAST_LOOP, true, 1},
    {IPPROTO_IPV6, IPV6_MULTICAST_ALL, true, 1},
};
enum { STORED = sizeof stored / sizeof *stored };
static_assert((int)STORED <= (int)OPTIONS, "struct shim_options has room for each row");

/* Returns its row, or STORED. */
static int find_option(int level, int name)
{
    int row = 0;
    while (row < STORED && (stored[row].level != level || stored[row].name != name)) {
        row++;
    }
    return row;
}

void set_default_options(struct shim_socket *s)
{
    for (int row = 0; row < STORED; row++) {
        s->options.values[row] = stored[row].initial;
    }
}

bool has_option(const struct shim_socket *s, int level, int name)
{
    return s->options.values[find_option(level, name)] != 0;
}

static long choose_buffer(const struct shim_socket *s, int asked, int usual_for_tcp)
{
    if (asked != 0) {
        return asked;
    }
    if (!s->is_stream) {
        return UDP_BYTES;
    }
    return channel->buffer_bytes != 0 ? (long)channel->buffer_bytes : usual_for_tcp;
}

long receive_buffer_bytes(const struct shim_socket *s)
{
    return choose_buffer(s, s->options.receive_bytes, TCP_RECEIVE_BYTES);
}

long send_buffer_bytes(const struct shim_socket *s)
{
    return choose_buffer(s, s->options.send_bytes, TCP_SEND_BYTES);
}

static bool has_level(const struct shim_socket *s, int level)
{
    return (level != IPPROTO_TCP || s->is_stream) && (level != IPPROTO_IPV6 || s->is_ipv6);
}

static long deny_option(const union shim_word *a)
{
    char text[64] = "the socket option ";
    append_number(text, (unsigned)a[2].i, " of level ");
    append_number(text, (unsigned)a[1].i, "");
    return deny(ENOPROTOOPT, text, false);
}

static long give_value(const union shim_word *a, const void *value, socklen_t bytes)
{
    socklen_t *room = a[4].p;
    if (*room > bytes) {
        *room = bytes;
    }
    memcpy(a[3].p, value, *room);
    return 0;
}

static long give_number(const union shim_word *a, long number)
{
    return give_value(a, &(int){(int)number}, sizeof(int));
}

long give_timeout(const union shim_word *a, long ns)
{
    const struct timeval time = {ns / SECOND, ns % SECOND / 1000};
    return give_value(a, &time, sizeof time);
}

/* Answers TCP_INFO, which programs read to learn whether a connection is still open. */
static long give_info(const struct shim_socket *s, const union shim_word *a)
{
    struct tcp_info info = {.tcpi_state = TCP_CLOSE};
    if (s->state == LISTENING) {
        info.tcpi_state = TCP_LISTEN;
    } else if (s->state == OPENING) {
        info.tcpi_state = TCP_SYN_SENT;
    } else if (s->state == CONNECTED && s->has_peer_ended) {
        info.tcpi_state = TCP_CLOSE_WAIT;
    } else if (s->state == CONNECTED) {
        info.tcpi_state = s->is_shut_for_writing ? TCP_FIN_WAIT2 : TCP_ESTABLISHED;
    }
    return give_value(a, &info, sizeof info);
}

long get_option(struct shim_socket *s, const union shim_word *a)
{
    if (a[4].p == nullptr) {
        return -EFAULT;
    }
    if (*(int *)a[4].p < 0) {
        return -EINVAL;
    }
    if (!has_level(s, a[1].i)) {
        return -EOPNOTSUPP;
    }

    switch (a[1].i == SOL_SOCKET ? a[2].i : 0) {
    case SO_ERROR: return give_number(a, -take_error(s));
    case SO_TYPE: return give_number(a, s->is_stream ? SOCK_STREAM : SOCK_DGRAM);
    case SO_DOMAIN: return give_number(a, s->is_ipv6 ? AF_INET6 : AF_INET);
    case SO_PROTOCOL: return give_number(a, s->is_stream ? IPPROTO_TCP : IPPROTO_UDP);
    case SO_ACCEPTCONN: return give_number(a, s->state == LISTENING);
    case SO_RCVBUF: return give_number(a, receive_buffer_bytes(s));
    case SO_SNDBUF: return give_number(a, send_buffer_bytes(s));
    case SO_RCVLOWAT:
    case SO_SNDLOWAT: return give_number(a, 1);
    case SO_RCVTIMEO: return give_timeout(a, s->options.receive_ns);
    case SO_SNDTIMEO: return give_timeout(a, s->options.send_ns);
    case SO_LINGER: return give_value(a, &s->options.linger, sizeof s->options.linger);
    default: break;
    }

    if (a[1].i == IPPROTO_TCP && a[2].i == TCP_INFO) {
        return give_info(s, a);
    }
    if (a[1].i == IPPROTO_IP && a[2].i == IP_OPTIONS) {
        return give_value(a, "", 0);
    }

    int row = find_option(a[1].i, a[2].i);
    return row < STORED ? give_number(a, s->options.values[row]) : deny_option(a);
}

long set_timeout(const union shim_word *a, long *ns)
{
    const struct timeval *time = a[3].p;
    if (a[4].i < (int)sizeof *time) {
        return -EINVAL;
    }
    if (time->tv_usec < 0 || time->tv_usec >= SECOND / 1000) {
        return -EDOM;
    }

    if (time->tv_sec < 0) { /* Calls then time out at once. */
        *ns = 1;
    } else if (time->tv_sec > NEVER / SECOND / 4) {
        *ns = 0;
    } else {
        *ns = time->tv_sec * SECOND + time->tv_usec * 1000;
    }
    return 0;
}

static long set_buffer(int asked, int least, int *bytes)
{
    int doubled = 2 * (asked < 0 || asked > ASKED_BYTES_MAX ? ASKED_BYTES_MAX : asked);
    *bytes = doubled > least ? doubled : least;
    return 0;
}

static long set_linger(struct shim_socket *s, const union shim_word *a)
{
    const struct linger *linger = a[3].p;
    if (a[4].i < (int)sizeof *linger) {
        return -EINVAL;
    }
    s->options.linger = (struct linger){linger->l_onoff != 0, linger->l_linger};
    return 0;
}

long set_option(struct shim_socket *s, const union shim_word *a)
{
    if (!has_level(s, a[1].i)) {
        return -ENOPROTOOPT;
    }

    /* The options of IP also take a single byte. */
    bool is_short = a[4].i < (int)sizeof(int);
    if (is_short && (a[1].i != IPPROTO_IP || a[4].i < 1)) {
        return -EINVAL;
    }
    if (a[3].p == nullptr) {
        return -EFAULT;
    }
    int value = is_short ? *(const uint8_t *)a[3].p : *(const int *)a[3].p;

    switch (a[1].i == SOL_SOCKET ? a[2].i : 0) {
    case SO_RCVBUF: return set_buffer(value, RECEIVE_BYTES_MIN, &s->options.receive_bytes);
    case SO_SNDBUF:
        note_socket_change(s); /* It may become writable. */
        return set_buffer(value, SEND_BYTES_MIN, &s->options.send_bytes);
    case SO_RCVTIMEO: return set_timeout(a, &s->options.receive_ns);
    case SO_SNDTIMEO: return set_timeout(a, &s->options.send_ns);
    case SO_LINGER: return set_linger(s, a);
    default: break;
    }

    if (a[1].i == IPPROTO_IP && a[2].i == IP_ADD_MEMBERSHIP) {
        refuse_socket("multicast");
    }
    if (a[1].i == IPPROTO_IPV6 && a[2].i == IPV6_V6ONLY && s->own.port != 0) {
        return -EINVAL;
    }

    /* gRPC always tries these options and works without them, so they explain no failure. */
    if ((a[1].i == IPPROTO_TCP && a[2].i == TCP_INQ) ||
        (a[1].i == SOL_SOCKET && a[2].i == SO_ZEROCOPY)) {
        return -ENOPROTOOPT;
    }

    int row = find_option(a[1].i, a[2].i);
    if (row == STORED) {
        return deny_option(a);
    }
    s->options.values[row] = stored[row].is_flag ? value != 0 : value;
    return 0;
}
