/* SPDX-License-Identifier: MIT
 *
 * Finds two cases in which traffic between nodes bypasses the relay, so that faults miss it:
 * - Another node has opened the same address and port as this one: raft_relay_find_sharer().
 * - Another node had connected a UDP socket to a port before this node opened it:
 *   raft_relay_check_connected().
 *
 * A node that opens a port notes this in the status table, as a "claim". A claim stays after the
 * socket is closed. So both searches read the kernel's lists of open sockets in /proc/net.
 */
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "relay/internal.h"

enum { WORD_DIGITS = 8, LINE_BYTES = 256 };

struct listed_socket { /* one row of such a list */
    struct raft_shm_port local, remote;
    unsigned long state;
    unsigned long long inode;
};

/* What is searched for. `find` returns the node of a row that matches, or else 0. */
struct socket_search {
    raft_id (*find)(const struct socket_search *search, const struct listed_socket *row);
    struct raft_relay *relay;
    struct raft_shm_port port;
    raft_id other;   /* the node with a claim for the port */
    ino_t own_inode; /* of our socket that opens the port */
};

/* Reads "0100007F:0035". The address is one or four words in the byte order of this machine. */
static struct raft_shm_port parse_port(const char *text, uint16_t protocol)
{
    struct raft_shm_port port = raft_relay_loopback(true, protocol); /* has the prefix of IPv4 */
    size_t digits = strcspn(text, ":");
    for (size_t i = 0, words = digits / WORD_DIGITS; i < words; i++) {
        char word[WORD_DIGITS + 1] = "";
        memcpy(word, text + i * WORD_DIGITS, WORD_DIGITS);
        port.ip.s6_addr32[4 - words + i] = (uint32_t)strtoul(word, nullptr, 16);
    }

    port.port = text[digits] != '\0' ? (uint16_t)strtoul(text + digits + 1, nullptr, 16) : 0;
    return port;
}

/* Returns false at the end. Of TCP it reads only the listeners, which come first. */
static bool read_row(FILE *file, uint16_t protocol, struct listed_socket *row)
{
    char line[LINE_BYTES];
    char local[38];
    char remote[38];
    char state[3];
    char inode[21];
    while (fgets(line, sizeof line, file) != nullptr) {
        /* A row looks like "0: 0100007F:0035 00000000:0000 0A ..": local and remote address, state,
         * five other columns, and the inode. The line of headings does not match. */
        if (sscanf(line, " %*[0-9]: %37s %37s %2s %*s %*s %*s %*s %*s %20s", local, remote, state,
                   inode) == 4) {
            *row =
                (struct listed_socket){parse_port(local, protocol), parse_port(remote, protocol),
                                       strtoul(state, nullptr, 16), strtoull(inode, nullptr, 10)};
            return protocol == RAFT_SHM_UDP || row->state == TCP_LISTEN;
        }
    }
    return false;
}

/* Returns the first match in the lists for IPv4 and IPv6; 0 = none. */
static raft_id run_search(const struct socket_search *search)
{
    static const char *const paths[][2] = {[RAFT_SHM_TCP] = {"/proc/net/tcp", "/proc/net/tcp6"},
                                           [RAFT_SHM_UDP] = {"/proc/net/udp", "/proc/net/udp6"}};
    raft_id found = 0;
    for (int is_ipv6 = 0; is_ipv6 < 2 && found == 0; is_ipv6++) {
        const char *path = paths[search->port.protocol][is_ipv6];
        FILE *file = fopen(path, "re");
        if (file != nullptr) {
            for (struct listed_socket row;
                 found == 0 && read_row(file, search->port.protocol, &row);) {
                found = search->find(search, &row);
            }
            fclose(file);
        } else if (!is_ipv6 || errno != ENOENT) { /* The machine may have no IPv6. */
            raft_relay_report(search->relay, RAFT_RELAY_FAILED,
                              "faults may miss port %u: cannot read %s: %s", search->port.port,
                              path, strerror(errno));
        }
    }
    return found;
}

/* Matches a socket on our port that is not ours. The list names no owner: the claim does. */
static raft_id find_bound(const struct socket_search *search, const struct listed_socket *row)
{
    return row->inode != search->own_inode && raft_relay_is_same_port(&row->local, &search->port)
               ? search->other
               : 0;
}

raft_id raft_relay_find_sharer(struct raft_relay *relay, int fd, const struct raft_shm_port *port,
                               const struct raft_shm_claim *former)
{
    struct stat status = {.st_ino = 0};
    const struct raft_relay_target other = raft_relay_find_other(relay, port, relay->options.self);
    const struct raft_shm_claim claim = raft_shm_claim_read(relay->options.shm, other.slot, port);

    /* If this process has opened the port before, and after the other node did, that node's
     * socket was looked for then. A search would only find our own earlier socket. */
    bool was_checked = former->pid == getpid() && former->made > claim.made;
    if (other.node == 0 || claim.pid == 0 || was_checked) {
        return 0;
    }

    fstat(fd, &status);
    return run_search(&(struct socket_search){find_bound, relay, *port, other.node, status.st_ino});
}

/* Matches a socket of another node that is connected to our port. */
static raft_id find_connected(const struct socket_search *search, const struct listed_socket *row)
{
    if (!raft_relay_is_same_port(&row->remote, &search->port)) {
        return 0;
    }
    const struct raft_relay_target sender = raft_relay_find_owner(search->relay, &row->local);
    return raft_relay_is_peer(search->relay, &sender) ? sender.node : 0;
}

void raft_relay_check_connected(struct raft_relay *relay, const struct raft_shm_port *port)
{
    raft_id sender =
        run_search(&(struct socket_search){.find = find_connected, .relay = relay, .port = *port});
    if (sender != 0) {
        raft_relay_report_connected(relay, sender, relay->options.self, port->port);
    }
}

void raft_relay_report_connected(struct raft_relay *relay, raft_id from, raft_id to, uint16_t port)
{
    raft_relay_report(relay, RAFT_RELAY_CONNECTED,
                      "faults miss datagrams from n%u to n%u: n%u had connected to port %u before "
                      "n%u opened it",
                      from, to, from, port, to);
}
