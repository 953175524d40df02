/* SPDX-License-Identifier: MIT */
/* Finds the user id of a local TCP client, by netlink or in /proc/net/tcp. `diag` is a netlink
 * socket for such queries (sock_diag(7)), or -1 if netlink cannot be used. */
#include "http/account.h"

#include <inttypes.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/file.h"
#include "comms/endpoint.h"

/* At most so many lines of /proc/net/tcp are read. The kernel needs some 10 ms for them. */
enum { LINES_MAX = 10000 };

enum { SHARED_UID = 65534 }; /* the kernel's default uid for users that a namespace does not map */

/* A connection as seen from its client. IPv4 addresses are written as IPv6 (::ffff:127.0.0.1),
 * because a client may use an IPv6 socket for either. Ports are in network order. */
struct connection {
    struct in6_addr client;
    struct in6_addr server;
    in_port_t client_port;
    in_port_t server_port;
};

static void to_ipv6(const union raft_socket_address *address, struct in6_addr *ipv6,
                    in_port_t *port)
{
    if (address->any.sa_family == AF_INET6) {
        *ipv6 = address->v6.sin6_addr;
        *port = address->v6.sin6_port;
        return;
    }

    *ipv6 = (struct in6_addr){.s6_addr = {[10] = 0xff, [11] = 0xff}};
    memcpy(&ipv6->s6_addr[12], &address->v4.sin_addr, sizeof address->v4.sin_addr);
    *port = address->v4.sin_port;
}

/* -- netlink ------------------------------------------------------------------------------------*/

/* Writes an address as netlink wants it: IPv4 goes into the first word. */
static void copy_address(uint32_t to[4], const struct in6_addr *from)
{
    bool is_v4 = IN6_IS_ADDR_V4MAPPED(from);
    memset(to, 0, 4 * sizeof to[0]);
    memcpy(to, &from->s6_addr[is_v4 ? 12 : 0], is_v4 ? 4 : 16);
}

/* Returns false if the kernel knows no such socket. Its answer is complete when sendto returns. */
static bool query_kernel(int diag, const struct connection *connection,
                         struct inet_diag_msg *answer)
{
    static _Atomic uint32_t requests; /* of all threads: a program may embed several nodes */
    const uint32_t seq = ++requests;
    const struct sockaddr_nl kernel = {.nl_family = AF_NETLINK};
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 wanted;
    } request = {
        .header = {.nlmsg_len = sizeof request,
                   .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                   .nlmsg_flags = NLM_F_REQUEST,
                   .nlmsg_seq = seq},
        .wanted = {.sdiag_family = IN6_IS_ADDR_V4MAPPED(&connection->client) ? AF_INET : AF_INET6,
                   .sdiag_protocol = IPPROTO_TCP,
                   .idiag_states = UINT32_MAX,
                   .id = {.idiag_sport = connection->client_port,
                          .idiag_dport = connection->server_port,
                          .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};

    copy_address(request.wanted.id.idiag_src, &connection->client);
    copy_address(request.wanted.id.idiag_dst, &connection->server);
    if (sendto(diag, &request, sizeof request, 0, (const struct sockaddr *)&kernel,
               sizeof kernel) != (ssize_t)sizeof request) {
        return false;
    }

    union {
        struct nlmsghdr header;
        char bytes[1024];
    } reply;
    ssize_t bytes = 0;

    /* An answer to an earlier query may still be there. */
    do {
        bytes = recv(diag, &reply, sizeof reply, 0);
    } while (bytes >= (ssize_t)sizeof reply.header && reply.header.nlmsg_seq != seq);
    if (bytes < (ssize_t)NLMSG_LENGTH(sizeof *answer) ||
        reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
        return false;
    }

    memcpy(answer, NLMSG_DATA(&reply.header), sizeof *answer);
    return true;
}

/* -- /proc --------------------------------------------------------------------------------------*/

/* Writes the address as 32-bit words in the machine's byte order, and the port as a number. */
static void format_endpoint(char text[48], const struct in6_addr *address, in_port_t port,
                            bool is_v6)
{
    uint32_t words[4];
    memcpy(words, address, sizeof words);
    if (is_v6) {
        (void)snprintf(text, 48, "%08" PRIX32 "%08" PRIX32 "%08" PRIX32 "%08" PRIX32 ":%04X",
                       words[0], words[1], words[2], words[3], ntohs(port));
    } else {
        (void)snprintf(text, 48, "%08" PRIX32 ":%04X", words[3], ntohs(port));
    }
}

/* A line has number, client, server, state, queues, timer, retries, uid, timeout and inode
 * (proc_net_tcp.rst of the kernel), such as "3: 0100007F:C350 0100007F:238C 01 00000000:00000000
 * 00:00000000 00000000 1000 0 4711 ..". */
static bool search_table(const char *path, const struct connection *connection, uid_t *uid)
{
    bool is_v6 = strcmp(path, "/proc/net/tcp6") == 0;
    if (!is_v6 && !IN6_IS_ADDR_V4MAPPED(&connection->client)) {
        return false;
    }

    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return false;
    }

    char client[48];
    char server[48];
    char line[512];
    bool is_found = false;
    bool is_open = false;
    format_endpoint(client, &connection->client, connection->client_port, is_v6);
    format_endpoint(server, &connection->server, connection->server_port, is_v6);

    for (int i = 0; !is_found && i < LINES_MAX && fgets(line, sizeof line, file) != nullptr; i++) {
        char local[48];
        char remote[48];
        char user[16] = "";
        char inode[24] = "";
        is_found = sscanf(line, "%*s %47s %47s %*s %*s %*s %*s %15s %*s %23s", local, remote, user,
                          inode) == 4 &&
                   strcmp(local, client) == 0 && strcmp(remote, server) == 0;
        *uid = (uid_t)strtoul(user, nullptr, 10);
        is_open = strcmp(inode, "0") != 0;
    }

    (void)fclose(file);
    return is_found && is_open;
}

/* -- the user of a connection -------------------------------------------------------------------*/

/* Tests whether netlink works, by a query for the listening socket. In that query the listener
 * takes the place of the client, and the other end is all zeros. */
static bool find_listener(int diag, const struct in6_addr *address, in_port_t port)
{
    struct connection connection = {.client = *address, .client_port = port};
    struct inet_diag_msg answer;
    if (IN6_IS_ADDR_V4MAPPED(address)) {
        connection.server = (struct in6_addr){.s6_addr = {[10] = 0xff, [11] = 0xff}};
    }
    return query_kernel(diag, &connection, &answer);
}

bool raft_account_has_listener(const struct in6_addr *address, uint16_t port)
{
    int diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
    bool is_found = diag >= 0 && find_listener(diag, address, htons(port));
    raft_file_close(&diag);
    return is_found;
}

int raft_account_open(int listener)
{
    union raft_socket_address address = {.any.sa_family = AF_UNSPEC};
    socklen_t bytes = sizeof address;
    int diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);

    /* Without the listener's address the test is not possible, and netlink is assumed to work. */
    if (diag < 0 || getsockname(listener, &address.any, &bytes) != 0) {
        return diag;
    }

    struct in6_addr ip;
    in_port_t port;
    to_ipv6(&address, &ip, &port);
    if (!find_listener(diag, &ip, port)) {
        (void)close(diag); /* nothing was written */
        return -1;
    }

    return diag;
}

bool raft_account_find(int diag, int fd, uid_t *uid)
{
    union raft_socket_address client = {.any.sa_family = AF_UNSPEC};
    union raft_socket_address server = {.any.sa_family = AF_UNSPEC};
    socklen_t client_bytes = sizeof client;
    socklen_t server_bytes = sizeof server;
    if (getpeername(fd, &client.any, &client_bytes) != 0 ||
        getsockname(fd, &server.any, &server_bytes) != 0) {
        return false; /* The connection is closed already. */
    }

    struct connection connection;
    to_ipv6(&client, &connection.client, &connection.client_port);
    to_ipv6(&server, &connection.server, &connection.server_port);

    if (diag < 0) {
        return search_table("/proc/net/tcp", &connection, uid) ||
               search_table("/proc/net/tcp6", &connection, uid);
    }

    struct inet_diag_msg answer;
    /* If the client's socket is gone, the kernel may report a listener on its port instead. */
    if (!query_kernel(diag, &connection, &answer) ||
        answer.id.idiag_sport != connection.client_port ||
        answer.id.idiag_dport != connection.server_port) {
        return false;
    }

    *uid = answer.idiag_uid;
    return answer.idiag_inode != 0;
}

/* Returns the number in this column (from 0) of a file's first line; without one, `otherwise`. */
static unsigned long read_number(const char *path, int column, unsigned long otherwise)
{
    char line[128];
    (void)raft_file_read(path, line, sizeof line); /* After an error it is empty. */
    line[strcspn(line, "\n")] = '\0';

    char *at = line;
    char *end = line;
    unsigned long number = otherwise;
    for (int i = 0; i <= column; i++) {
        at = end;
        number = strtoul(at, &end, 10);
    }
    return end != at ? number : otherwise;
}

/* Returns whether this is the id of all unmapped users, in a namespace that has such users. The
 * third column of uid_map, as in "0 1000 1", is the number of mapped ids; UINT32_MAX means all of
 * them. */
bool raft_account_is_shared(uid_t uid)
{
    return uid == read_number("/proc/sys/kernel/overflowuid", 0, SHARED_UID) &&
           read_number("/proc/self/uid_map", 2, UINT32_MAX) < UINT32_MAX;
}
