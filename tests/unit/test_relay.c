/* SPDX-License-Identifier: MIT
 *
 * The parts of a relay that need no program: addresses, owners of ports, and faults on datagrams.
 * The test has the relays and the sockets of n1 and n2. The cluster's clock moves only by pass().
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/file.h"
#include "relay/internal.h"

enum { NODES = 2, DELAY_US = 1000, ARRIVAL_MS = 60000 };

static struct raft_shm *shm;
static struct raft_relay *relays[NODES];
static int sockets[NODES];
static struct raft_shm_port ports[NODES];
static int reports;

static void count_report(uint32_t kind, const char *text)
{
    (void)kind;
    (void)text;
    reports++;
}

static void pass(raft_time us)
{
    struct raft_shm_clock clock;
    raft_shm_clock_read(shm, &clock);
    clock.epoch++;
    clock.rate = 0;
    clock.base_virtual += us;
    raft_shm_clock_write(shm, &clock);
}

static int set_up(void **state)
{
    char folder[256];
    char path[300];
    char message[512];
    const char *temporary = getenv("TMPDIR");
    const struct raft_shm_port loopback = raft_relay_loopback(true, RAFT_SHM_UDP);
    uint64_t cluster = raft_random_system();
    (void)state;
    snprintf(folder, sizeof folder, "%s/relay-XXXXXX", temporary != NULL ? temporary : "/tmp");
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/table", folder);
    assert_int_equal(raft_shm_create(path, cluster, &shm, message, sizeof message), RAFT_OK);
    assert_true(unlink(path) == 0 && rmdir(folder) == 0);
    pass(DELAY_US);
    for (uint32_t i = 0; i < NODES; i++) {
        const struct raft_relay_options options = {.self = i + 1,
                                                   .slot = i,
                                                   .slots_count = NODES,
                                                   .cluster = cluster,
                                                   .shm = shm,
                                                   .report = count_report};
        assert_int_equal(raft_relay_open(&options, eventfd(0, EFD_CLOEXEC), &relays[i]), RAFT_OK);
        sockets[i] = raft_relay_open_socket(&loopback);
        ports[i] = raft_relay_own_port(sockets[i], RAFT_SHM_UDP);
        assert_int_not_equal(ports[i].port, 0);
        raft_relay_claim(relays[i], &ports[i], false);
    }
    reports = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < NODES; i++) {
        raft_relay_close(&relays[i]);
        raft_file_close(&sockets[i]);
    }
    raft_shm_close(&shm);
    return 0;
}

/* Replaces all faults by one on the link from n1 to n2, or by none. The amount 0 is a cut. */
static void set_fault(bool has_fault, enum raft_link_quality quality, uint32_t amount)
{
    static struct raft_faults faults;
    struct raft_fault fault = {.kind = "link", .row = {2}};
    uint64_t id = 0;
    raft_faults_init(&faults);
    faults.ids[0] = 1;
    faults.ids[1] = 2;
    fault.link.quality[quality] = amount;
    assert_true(!has_fault || raft_faults_add(&faults, &fault, false, &id) == RAFT_OK);
    raft_shm_faults_write(shm, &faults);
}

static void send_from(uint32_t slot, char letter)
{
    const struct msghdr message = {.msg_iov = &(struct iovec){&letter, 1}, .msg_iovlen = 1};
    assert_int_equal(
        raft_relay_send_datagram(relays[slot], sockets[slot], &ports[1 - slot], &message), 0);
}

/* The next datagram has this letter, and the other node's own port as its source. */
static void expect_at(uint32_t slot, char expected)
{
    struct raft_relay_name from = {.bytes = sizeof from.ipv6};
    char letter = 0;
    assert_int_equal(poll(&(struct pollfd){sockets[slot], POLLIN, 0}, 1, ARRIVAL_MS), 1);
    assert_int_equal(recvfrom(sockets[slot], &letter, 1, 0, &from.any, &from.bytes), 1);
    assert_int_equal(letter, expected);
    assert_int_equal(ntohs(from.ipv4.sin_port), ports[1 - slot].port);
}

static void an_address_needs_its_family_and_its_length(void **state)
{
    struct raft_shm_port port = {.port = 0};
    struct raft_relay_name name = raft_relay_make_name(sockets[0], &ports[0]);
    (void)state;
    assert_int_equal(name.ipv4.sin_addr.s_addr, htonl(INADDR_LOOPBACK));
    assert_true(raft_relay_read_name(&name, &port));
    assert_true(raft_relay_is_ipv4(&port) && raft_relay_is_local(&port) &&
                !raft_relay_is_any(&port));
    assert_int_equal(port.port, ports[0].port);
    name.ipv4.sin_addr.s_addr = htonl(INADDR_ANY);
    assert_true(raft_relay_read_name(&name, &port) && raft_relay_is_any(&port));
    name.bytes--;
    assert_false(raft_relay_read_name(&name, &port));
    name =
        (struct raft_relay_name){.ipv6 = {.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback},
                                 .bytes = offsetof(struct sockaddr_in6, sin6_scope_id)};
    assert_true(raft_relay_read_name(&name, &port) && !raft_relay_is_ipv4(&port));
    name.any.sa_family = AF_UNIX;
    assert_false(raft_relay_read_name(&name, &port));
}

static void a_port_belongs_to_the_best_claim(void **state)
{
    struct raft_shm_port other = ports[1];
    (void)state;
    struct raft_relay_target owner = raft_relay_find_owner(relays[0], &ports[1]);
    assert_true(owner.node == 2 && owner.slot == 1);
    assert_true(raft_relay_is_peer(relays[0], &owner) && !raft_relay_is_peer(relays[1], &owner));
    other.protocol = RAFT_SHM_TCP;
    assert_int_equal(raft_relay_find_owner(relays[0], &other).node, 0);
    other = ports[1];
    other.ip.s6_addr[15] = 2; /* 127.0.0.2 */
    raft_relay_claim(relays[0], &other, false);
    assert_int_equal(raft_relay_find_owner(relays[0], &other).node, 1);
    assert_int_equal(raft_relay_find_owner(relays[0], &ports[1]).node, 2);
    raft_relay_release_ports(relays[1], false); /* Its socket is still open. */
    assert_int_equal(raft_relay_find_owner(relays[0], &ports[1]).node, 2);
    raft_relay_release_ports(relays[0], true);
    raft_relay_close(&relays[1]);
    assert_int_equal(raft_relay_find_owner(relays[0], &ports[1]).node, 0);
}

static struct raft_shm_port at_host(uint8_t last)
{
    struct raft_shm_port port = ports[1];
    port.ip.s6_addr[15] = last;
    return port;
}

static raft_id find_node(struct raft_shm_port port)
{
    return raft_relay_find_owner(relays[0], &port).node;
}

static void each_address_of_a_number_has_its_own_claim(void **state)
{
    const struct raft_shm_port second = at_host(2);
    const struct raft_shm_port third = at_host(3);
    const struct raft_shm_port ipv6 = {in6addr_loopback, ports[1].port, RAFT_SHM_UDP};
    (void)state;
    raft_relay_claim(relays[1], &second, false);
    raft_relay_claim(relays[0], &third, false);
    assert_int_equal(find_node(ports[1]), 2);
    assert_int_equal(find_node(second), 2);
    assert_int_equal(find_node(third), 1);
    raft_relay_claim(relays[0], &ipv6, true);
    assert_int_equal(find_node(at_host(4)), 0); /* Any node may open it later. */
    raft_relay_release_ports(relays[1], false); /* Only the first address has a socket. */
    assert_int_equal(find_node(ports[1]), 2);
    assert_int_equal(find_node(second), 0);
}

static void a_port_is_shared_only_while_the_other_socket_is_open(void **state)
{
    const struct raft_shm_claim none = {.pid = 0};
    const struct raft_shm_claim newer = {.pid = getpid(), .made = UINT64_MAX};
    const struct raft_shm_port second = at_host(2);
    (void)state;
    assert_int_equal(raft_relay_find_sharer(relays[0], sockets[0], &ports[1], &none), 2);
    assert_int_equal(raft_relay_find_sharer(relays[0], sockets[0], &ports[1], &newer), 0);
    assert_int_equal(raft_relay_find_sharer(relays[0], sockets[0], &second, &none), 0);
    /* The only socket is the one that asks, so the claim of n2 is an old one. */
    assert_int_equal(raft_relay_find_sharer(relays[0], sockets[1], &ports[1], &none), 0);
}

static void a_socket_that_is_connected_without_a_proxy_is_reported(void **state)
{
    const struct raft_relay_name name = raft_relay_make_name(sockets[0], &ports[1]);
    (void)state;
    raft_relay_check_connected(relays[1], &ports[1]);
    assert_int_equal(raft_relay_connect(sockets[0], &name), 0);
    raft_relay_check_connected(relays[0], &ports[1]); /* The socket is its own. */
    assert_int_equal(reports, 0);
    raft_relay_check_connected(relays[1], &ports[1]);
    assert_int_equal(reports, 1);
}

static void a_cut_drops_the_datagrams_of_one_direction(void **state)
{
    (void)state;
    set_fault(true, RAFT_LINK_LOSS, 0);
    send_from(0, 'a');
    send_from(1, 'b');
    expect_at(0, 'b');
    set_fault(true, RAFT_LINK_LOSS, RAFT_LINK_SHARE_MAX);
    send_from(0, 'c');
    set_fault(false, RAFT_LINK_LOSS, 0);
    send_from(0, 'd');
    expect_at(1, 'd');
    assert_int_equal(reports, 0);
}

static void a_delayed_datagram_leaves_on_time_unless_the_link_is_cut(void **state)
{
    (void)state;
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    send_from(0, 'a');
    pass(DELAY_US - 1);
    send_from(0, 'b');
    assert_int_equal(relays[0]->newest_sent[1], 0);
    pass(1);
    raft_relay_run_datagrams(relays[0]);
    expect_at(1, 'a');
    set_fault(true, RAFT_LINK_DELAY, 0);
    raft_relay_run_datagrams(relays[0]);
    set_fault(false, RAFT_LINK_DELAY, 0);
    send_from(0, 'c');
    expect_at(1, 'c');
}

static void a_delayed_datagram_is_lost_if_another_node_has_its_port(void **state)
{
    (void)state;
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    send_from(0, 'a');
    raft_relay_claim(relays[0], &ports[1], false);
    set_fault(false, RAFT_LINK_DELAY, 0);
    raft_relay_run_datagrams(relays[0]);
    send_from(0, 'b');
    expect_at(1, 'b');
}

static void a_full_queue_is_reported_once(void **state)
{
    (void)state;
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    for (int i = 0; i < 1030; i++) {
        send_from(0, 'a');
    }
    assert_int_equal(reports, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_address_needs_its_family_and_its_length, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_port_belongs_to_the_best_claim, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_address_of_a_number_has_its_own_claim, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_port_is_shared_only_while_the_other_socket_is_open,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_socket_that_is_connected_without_a_proxy_is_reported,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_cut_drops_the_datagrams_of_one_direction, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_delayed_datagram_leaves_on_time_unless_the_link_is_cut,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_delayed_datagram_is_lost_if_another_node_has_its_port,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_full_queue_is_reported_once, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
