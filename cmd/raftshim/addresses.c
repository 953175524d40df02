/* SPDX-License-Identifier: MIT
 *
 * The addresses of sockets: converts them between struct sockaddr and the form of frames, hands out
 * ports, and finds the socket for an address. The machine has only a loopback interface, with
 * 127.0.0.0/8 and ::1. An IPv6 socket sees IPv4 addresses as ::ffff:a.b.c.d.
 */
#include "sockets.h"

enum { DNS_PORT = 53, LOOPBACK_NETWORK = 127, MAPPED_PREFIX = 0xffff };
enum { SHORT_IPV6_BYTES = 24 }; /* sockaddr_in6 without its scope, as in RFC 2133 */

static bool is_wildcard(uint32_t host)
{
    return host == RAFT_FRAME_ANY_IPV4 || host == RAFT_FRAME_ANY_IPV6 || host == RAFT_FRAME_ANY;
}

static bool is_ipv6_only(const struct shim_socket *s)
{
    return s->is_ipv6 && has_option(s, IPPROTO_IPV6, IPV6_V6ONLY);
}

static uint32_t read_ipv4(uint32_t in_network_order)
{
    uint32_t host = __builtin_bswap32(in_network_order);
    return host == 0 || host >> 24 == LOOPBACK_NETWORK ? host : ELSEWHERE;
}

static uint32_t read_ipv6(const struct in6_addr *address)
{
    const uint32_t *words = address->s6_addr32;
    if (words[0] != 0 || words[1] != 0) {
        return ELSEWHERE;
    }
    if (words[2] == __builtin_bswap32(MAPPED_PREFIX)) {
        return read_ipv4(words[3]);
    }
    if (words[2] == 0 && words[3] == 0) {
        return RAFT_FRAME_ANY;
    }
    return words[2] == 0 && words[3] == __builtin_bswap32(1) ? RAFT_FRAME_IPV6 : ELSEWHERE;
}

static long read_address(bool is_ipv6, const void *from, int bytes, struct raft_frame_address *to)
{
    const struct sockaddr_in *four = from;
    const struct sockaddr_in6 *six = from;
    if (bytes < (is_ipv6 ? SHORT_IPV6_BYTES : (int)sizeof *four)) {
        return -EINVAL;
    }
    if (four->sin_family != (is_ipv6 ? AF_INET6 : AF_INET)) {
        return -EAFNOSUPPORT;
    }

    to->host = is_ipv6 ? read_ipv6(&six->sin6_addr) : read_ipv4(four->sin_addr.s_addr);
    to->port = __builtin_bswap16(four->sin_port);
    return 0;
}

/* Returns a phrase for an address that is not on loopback. The next call overwrites it. */
static const char *describe_foreign(const struct sockaddr_in *address)
{
    static char text[64];
    if (address->sin_family != AF_INET) {
        return "an IPv6 address outside loopback";
    }

    copy_text(text, sizeof text, "the address ");
    for (int i = 0; i < 4; i++) {
        append_number(text, ((const uint8_t *)&address->sin_addr)[i], i < 3 ? "." : ":");
    }
    append_number(text, __builtin_bswap16(address->sin_port), " outside loopback");
    return text;
}

long read_destination(const struct shim_socket *s, const void *from, int bytes, bool sends,
                      struct raft_frame_address *to)
{
    /* UDP over IPv6 also takes a plain IPv4 address. */
    bool is_plain = !s->is_stream && bytes >= (int)sizeof(sa_family_t) &&
                    ((const struct sockaddr *)from)->sa_family == AF_INET;
    long result = read_address(s->is_ipv6 && !is_plain, from, bytes, to);
    if (result < 0) {
        return result;
    }

    /* Most programs can do without a name server. */
    if (to->host == ELSEWHERE && to->port == DNS_PORT) {
        return deny(ENETUNREACH, "a name server", false);
    }

    /* A node that cannot reach its peers might break Raft's rules for that reason alone. */
    if (to->host == ELSEWHERE && sends) {
        refuse_socket(describe_foreign(from));
    }

    /* Flask and others connect a UDP socket only to learn their own address. */
    if (to->host == ELSEWHERE) {
        return 0;
    }

    if (to->host == RAFT_FRAME_ANY) {
        to->host = RAFT_FRAME_IPV6;
    } else if (to->host == RAFT_FRAME_ANY_IPV4) {
        to->host = source_host(s, RAFT_FRAME_LOCALHOST);
    }

    bool can_use_ipv4 = !is_ipv6_only(s) && s->bound.host != RAFT_FRAME_IPV6;
    bool can_use_ipv6 = s->bound.host != RAFT_FRAME_ANY_IPV4 && s->bound.host <= RAFT_FRAME_IPV6;
    if (to->host == RAFT_FRAME_IPV6) {
        return can_use_ipv6 ? 0 : -EAFNOSUPPORT;
    }
    return can_use_ipv4 ? 0 : -ENETUNREACH;
}

uint32_t source_host(const struct shim_socket *s, uint32_t destination)
{
    if (!is_wildcard(s->bound.host)) {
        return s->bound.host;
    }
    if (destination == RAFT_FRAME_IPV6) {
        return RAFT_FRAME_IPV6;
    }
    return channel->host != 0 ? channel->host : RAFT_FRAME_LOCALHOST;
}

long give_address(const struct shim_socket *s, struct raft_frame_address address, void *to,
                  socklen_t *room)
{
    uint16_t port = __builtin_bswap16((uint16_t)address.port);
    const struct sockaddr_in four = {AF_INET, port, {__builtin_bswap32(address.host)}, {0}};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = port};
    if (address.host == RAFT_FRAME_IPV6) {
        six.sin6_addr.s6_addr32[3] = __builtin_bswap32(1);
    } else if (address.host != RAFT_FRAME_ANY && address.host != RAFT_FRAME_ANY_IPV6) {
        six.sin6_addr.s6_addr32[2] = __builtin_bswap32(MAPPED_PREFIX);
        six.sin6_addr.s6_addr32[3] = four.sin_addr.s_addr;
    }

    if (to == nullptr || room == nullptr) {
        return -EFAULT;
    }
    if ((int)*room < 0) {
        return -EINVAL;
    }

    socklen_t bytes = s->is_ipv6 ? sizeof six : sizeof four;
    memcpy(to, s->is_ipv6 ? (const void *)&six : &four, *room < bytes ? *room : bytes);
    *room = bytes;
    return 0;
}

static bool have_option(const struct shim_socket *s, const struct shim_socket *t, int name)
{
    return has_option(s, SOL_SOCKET, name) && has_option(t, SOL_SOCKET, name);
}

static bool may_share_port(const struct shim_socket *s, const struct shim_socket *t)
{
    return have_option(s, t, SO_REUSEPORT) ||
           (have_option(s, t, SO_REUSEADDR) && t->state != LISTENING);
}

static bool hosts_overlap(uint32_t one, uint32_t other)
{
    if (is_wildcard(one) && is_wildcard(other)) {
        return one == other || one == RAFT_FRAME_ANY || other == RAFT_FRAME_ANY;
    }
    return is_wildcard(one) ? raft_frame_host_matches(one, other)
                            : raft_frame_host_matches(other, one);
}

bool is_port_taken(const struct shim_socket *s, struct raft_frame_address address)
{
    for (const struct shim_socket *t = sockets; t < sockets_end; t++) {
        if (t != s && t->state != UNUSED && t->is_stream == s->is_stream &&
            t->own.port == address.port && hosts_overlap(t->own.host, address.host) &&
            !may_share_port(s, t)) {
            return true;
        }
    }
    return false;
}

static bool is_port_used(uint32_t port)
{
    for (const struct shim_socket *t = sockets; t < sockets_end; t++) {
        if (t->state != UNUSED && t->own.port == port) {
            return true;
        }
    }
    return false;
}

/* Takes the node's ports in turn, so that a late answer rarely reaches a newer socket. For the same
 * reason each life begins at another one. */
void choose_port(struct shim_socket *s)
{
    enum { LIFE_STRIDE = 1009 };
    static uint32_t taken;
    uint32_t first = raft_channel_first_port(channel->node);
    uint32_t count = raft_channel_first_port(channel->node + 1) - first;

    for (uint32_t tries = 0; s->own.port == 0; tries++) {
        uint32_t port = first + (taken++ + channel->life * LIFE_STRIDE) % count;
        if (tries == count) {
            end_life(RAFT_VIRTUAL_LIMIT, (int)count, "ports");
        }
        if (!is_port_used(port)) {
            s->own.port = port;
        }
    }
}

/* The driver knows whose the ports of choose_port() are. */
void announce_port(const struct shim_socket *s)
{
    if (s->bound.port != 0) {
        write_frame(&(struct raft_frame){
            .from = s->own, .kind = s->is_stream ? RAFT_FRAME_TCP_PORT : RAFT_FRAME_UDP_PORT});
    }
}

long bind_socket(struct shim_socket *s, const void *from, int bytes)
{
    struct sockaddr_in lenient;
    struct raft_frame_address address;

    /* For old programs Linux takes AF_UNSPEC with the address 0.0.0.0 as AF_INET. */
    if (!s->is_ipv6 && bytes >= (int)sizeof lenient) {
        from = memcpy(&lenient, from, sizeof lenient);
        if (lenient.sin_family == AF_UNSPEC && lenient.sin_addr.s_addr == 0) {
            lenient.sin_family = AF_INET;
        }
    }

    long result = read_address(s->is_ipv6, from, bytes, &address);
    if (result < 0) {
        return result;
    }
    if (address.host == ELSEWHERE) {
        refuse_socket(describe_foreign(from));
    }

    if (is_ipv6_only(s) && address.host == RAFT_FRAME_ANY) {
        address.host = RAFT_FRAME_ANY_IPV6;
    } else if (is_ipv6_only(s) && address.host != RAFT_FRAME_IPV6) {
        return -EINVAL;
    }

    if (s->own.port != 0) {
        return -EINVAL;
    }
    if (address.port != 0 && is_port_taken(s, address)) {
        return -EADDRINUSE;
    }

    s->bound = s->own = address;
    choose_port(s);
    if (!s->is_stream) {
        announce_port(s);
    }
    return 0;
}

/* Returns how well a socket fits a frame; 0: not at all. */
static int rank_receiver(const struct shim_socket *s, const struct raft_frame *frame)
{
    bool is_open = frame->kind == RAFT_FRAME_OPEN ? s->state == LISTENING
                                                  : s->state != UNUSED && !s->is_stream;
    if (!is_open || s->own.port != frame->to.port ||
        !raft_frame_host_matches(s->own.host, frame->to.host)) {
        return 0;
    }

    if (s->state == CONNECTED) {
        return s->peer.host == frame->from.host && s->peer.port == frame->from.port ? 3 : 0;
    }
    return is_wildcard(s->own.host) ? 1 : 2;
}

struct shim_socket *find_receiver(const struct raft_frame *frame)
{
    struct shim_socket *best = nullptr;
    int best_rank = 1;
    for (struct shim_socket *s = sockets; s < sockets_end; s++) {
        int rank = rank_receiver(s, frame);
        if (rank >= best_rank) {
            best = s;
            best_rank = rank;
        }
    }
    return best;
}
