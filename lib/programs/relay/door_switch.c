/* SPDX-License-Identifier: MIT
 *
 * Shares a port between the front of a door and the program, and tells the kernel which of them
 * gets a connection (SO_ATTACH_REUSEPORT_CBPF in socket(7)).
 */
#include <arpa/inet.h>
#include <linux/filter.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <string.h>
#include <sys/param.h>

#include "base/file.h"
#include "relay/door_internal.h"

/* The kernel numbers the listeners of a port in the order of their listen(). */
enum { TO_FRONT, TO_PROGRAM };
enum { OPTION_WORDS = 3, ADDRESS_WORDS = 4, CHECKS_MAX = 8, CHECK_LINES = 3, CHOICE_LINES = 4 };

/* A "record route" option that is full. Any user may send one, and no host changes it. */
union ip_option {
    struct {
        uint8_t type, length, next;
        struct raft_shm_pass pass;
    };
    uint32_t words[OPTION_WORDS];
};

/* Compares 32 bits of a packet, counted from its IP header. */
struct check {
    uint32_t offset, mask, value;
};

struct switch_program {
    struct sock_filter lines[2 * (CHECKS_MAX * CHECK_LINES + CHOICE_LINES) + 1];
    uint16_t count;
    uint32_t listeners; /* of the program; at least 1 */
};

struct raft_shm_pass raft_door_draw_pass(void)
{
    struct raft_shm_pass pass;
    const uint64_t random = raft_random_system();
    memcpy(pass.bytes, &random, sizeof pass.bytes);
    pass.bytes[0] |= 1; /* All zeros would mean that there is none. */
    return pass;
}

static union ip_option make_option(struct raft_shm_pass pass)
{
    union ip_option option = {.words = {}};
    option.type = IPOPT_RR;
    option.length = 3 + sizeof pass;
    option.next = 4 + sizeof pass;
    option.pass = pass;
    return option;
}

void raft_door_show_pass(int fd, struct raft_shm_pass pass)
{
    const union ip_option option = make_option(pass);
    (void)setsockopt(fd, IPPROTO_IP, IP_OPTIONS, &option, sizeof option); /* or to the front */
}

/* Adds lines that choose a random listener of the program if all checks hold, and otherwise go on.
 */
static void add_rule(struct switch_program *program, const struct check *checks, uint8_t count)
{
    struct sock_filter *line = &program->lines[program->count];
    for (uint8_t i = 0; i < count; i++) {
        uint8_t rest = (uint8_t)((count - 1 - i) * CHECK_LINES + CHOICE_LINES);
        *line++ = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                                               (uint32_t)SKF_NET_OFF + checks[i].offset);
        *line++ = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_AND | BPF_K, checks[i].mask);
        *line++ = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, checks[i].value, 0, rest);
    }

    *line++ = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                                           (uint32_t)(SKF_AD_OFF + SKF_AD_RANDOM));
    *line++ = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_MOD | BPF_K, program->listeners);
    *line++ = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_ADD | BPF_K, TO_PROGRAM);
    *line++ = (struct sock_filter)BPF_STMT(BPF_RET | BPF_A, 0);
    program->count = (uint16_t)(line - program->lines);
}

static void add_pass_rule(struct switch_program *program, struct raft_shm_pass pass)
{
    const union ip_option option = make_option(pass);
    struct check checks[1 + OPTION_WORDS] = {{0, 0xff000000, 0x48000000}}; /* IPv4, 8 words */
    for (uint32_t i = 0; i < OPTION_WORDS; i++) {
        checks[1 + i] =
            (struct check){(uint32_t)sizeof(struct ip) + 4 * i, UINT32_MAX, ntohl(option.words[i])};
    }
    add_rule(program, checks, 1 + OPTION_WORDS);
}

static void add_source_rule(struct switch_program *program, const struct raft_shm_port *source)
{
    struct check checks[3 + ADDRESS_WORDS] = {
        {0, 0xf0000000, 0x60000000},   /* IPv6 */
        {4, 0xff00, IPPROTO_TCP << 8}, /* without extension headers */
        {sizeof(struct ip6_hdr), 0xffff0000, (uint32_t)source->port << 16}};
    for (uint32_t i = 0; i < ADDRESS_WORDS; i++) {
        checks[3 + i] = (struct check){(uint32_t)offsetof(struct ip6_hdr, ip6_src) + 4 * i,
                                       UINT32_MAX, ntohl(source->ip.s6_addr32[i])};
    }
    add_rule(program, checks, 3 + ADDRESS_WORDS);
}

bool raft_door_set_switch(int front, struct raft_shm_pass pass, uint32_t listeners,
                          const struct raft_shm_port *source)
{
    struct switch_program program = {.listeners = MAX(listeners, 1U)};
    add_pass_rule(&program, pass);
    if (source != nullptr) {
        add_source_rule(&program, source);
    }
    program.lines[program.count++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, TO_FRONT);

    const struct sock_fprog filter = {.len = program.count, .filter = program.lines};
    return setsockopt(front, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &filter, sizeof filter) == 0;
}

static bool turn_on(int fd, int option)
{
    return setsockopt(fd, SOL_SOCKET, option, &(int){1}, sizeof(int)) == 0;
}

static bool copy_device(int from, int to)
{
    char name[IF_NAMESIZE];
    socklen_t bytes = sizeof name;
    return getsockopt(from, SOL_SOCKET, SO_BINDTODEVICE, name, &bytes) == 0 &&
           (bytes == 0 || setsockopt(to, SOL_SOCKET, SO_BINDTODEVICE, name, bytes) == 0);
}

int raft_door_open_front(int fd)
{
    /* The kernel groups only listeners of the same family, address, device and IPV6_V6ONLY. */
    int family = raft_relay_get_option(fd, SOL_SOCKET, SO_DOMAIN);
    int front = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (front >= 0 && family == AF_INET6) {
        int is_ipv6_only = raft_relay_get_option(fd, IPPROTO_IPV6, IPV6_V6ONLY);
        (void)setsockopt(front, IPPROTO_IPV6, IPV6_V6ONLY, &is_ipv6_only, sizeof is_ipv6_only);
    }

    /* SO_REUSEPORT comes after the bind, which therefore fails if another socket listens there. */
    const struct raft_shm_port port = raft_relay_own_port(fd, RAFT_SHM_TCP);
    bool is_open = front >= 0 && turn_on(fd, SO_REUSEADDR) && turn_on(front, SO_REUSEADDR) &&
                   copy_device(fd, front) && raft_relay_bind(front, &port) == 0 &&
                   turn_on(front, SO_REUSEPORT) && listen(front, SOMAXCONN) == 0;
    if (!is_open) {
        raft_file_close(&front);
    }
    return front;
}

bool raft_door_listen_behind(int front, int fd, const struct raft_door_request *request)
{
    return raft_door_set_switch(front, request->pass, 1, nullptr) && turn_on(fd, SO_REUSEPORT) &&
           listen(fd, request->backlog) == 0;
}
