/* SPDX-License-Identifier: MIT
 *
 * The parts of a relay that need no program: addresses, owners of ports, and faults on datagrams.
 */
#include <errno.h>

#include "unit/programs/relay/relay_fixture.h"

#include "shm/gate.h"
#include "shm/keepers.h"
#include "unit/skip.h"

static void send_from(uint32_t slot, char letter)
{
    const struct msghdr message = {.msg_iov = &(struct iovec){&letter, 1}, .msg_iovlen = 1};
    assert_int_equal(
        raft_relay_send_datagram(relays[slot], sockets[slot], &ports[1 - slot], &message), 0);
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

/* Lets n2 listen, and returns the socket. */
static int listen_at_n2(struct raft_shm_port *port)
{
    *port = raft_relay_loopback(true, RAFT_SHM_TCP);
    int listener = raft_relay_open_socket(port);
    assert_int_equal(listen(listener, 1), 0);
    *port = raft_relay_own_port(listener, RAFT_SHM_TCP);
    raft_relay_claim(relays[1], port, false);
    return listener;
}

static int connect_from_n1(const struct raft_shm_port *port)
{
    const struct raft_relay_target target = raft_relay_find_owner(relays[0], port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(target.node, 2);
    int result = raft_relay_open_stream(relays[0], fd, &target);
    assert_true(result == 0 || result == -EINPROGRESS);
    return fd;
}

/* Runs the relay of n1 until its program can read, and returns the result of that or -errno. */
static ssize_t read_at_n1(int fd)
{
    struct pollfd ready[] = {{fd, POLLIN, 0}, {raft_relay_fd(relays[0]), POLLIN, 0}};
    while (ready[0].revents == 0) {
        (void)raft_relay_poll(relays[0]);
        assert_true(poll(ready, 2, ARRIVAL_MS) > 0);
    }
    return recv(fd, &(char){0}, 1, 0) < 0 ? -errno : 0;
}

static void a_node_without_power_neither_closes_nor_refuses(void **state)
{
    struct raft_shm_port port;
    (void)state;
    int listener = listen_at_n2(&port);
    int earlier = connect_from_n1(&port);
    raft_shm_power_set(shm, 1, false);
    close(listener);
    raft_relay_close(&relays[1]);
    int later = connect_from_n1(&port);
    (void)raft_relay_poll(relays[0]);
    assert_int_equal(poll((struct pollfd[]){{earlier, POLLIN, 0}, {later, POLLIN, 0}}, 2, 0), 0);
    raft_shm_power_set(shm, 1, true);
    assert_int_equal(read_at_n1(earlier), 0);
    assert_int_equal(read_at_n1(later), 0);
    assert_int_equal(raft_relay_find_owner(relays[0], &port).node, 0);
    close(earlier);
    close(later);
}

static void only_a_heal_with_reset_breaks_a_connection(void **state)
{
    struct raft_shm_port port;
    (void)state;
    int listener = listen_at_n2(&port);
    int fd = connect_from_n1(&port);
    set_fault(true, RAFT_LINK_DELAY, 0);
    (void)raft_relay_poll(relays[0]);
    set_fault(false, RAFT_LINK_DELAY, 0);
    (void)raft_relay_poll(relays[0]);
    raft_shm_reset_announce(shm); /* for a fault of another link */
    set_fault(true, RAFT_LINK_DELAY, 0);
    (void)raft_relay_poll(relays[0]);
    assert_int_equal(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 0), 0);
    raft_shm_reset_announce(shm);
    set_fault(false, RAFT_LINK_DELAY, 0);
    assert_int_equal(read_at_n1(fd), -ECONNRESET);
    close(fd);
    close(listener);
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

/* Lets the relay of n2 keep delayed datagrams, as a new process of that node. */
static void start_keeper(uint64_t incarnation)
{
    const struct raft_shm_service service = {
        .id = 2, .process = RAFT_SHM_PROCESS_UP, .incarnation = incarnation};
    raft_shm_service_write(shm, 1, &service);
    raft_shm_keeper_announce(shm, 1, incarnation);
}

static void expect_nothing_at(uint32_t slot)
{
    assert_int_equal(poll(&(struct pollfd){sockets[slot], POLLIN, 0}, 1, 0), 0);
}

static void check_delivery_after_senders_end(void)
{
    start_keeper(7);
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    send_from(0, 'a');
    raft_relay_close(&relays[0]);
    raft_file_close(&sockets[0]);

    pass(DELAY_US - 1);
    raft_relay_read_notes(relays[1]);
    (void)raft_relay_poll(relays[1]);
    expect_nothing_at(1);

    pass(1);
    (void)raft_relay_poll(relays[1]);
    struct raft_relay_name from = {.bytes = sizeof from.ipv6};
    struct raft_shm_port source = {.protocol = RAFT_SHM_UDP};
    assert_int_equal(poll(&(struct pollfd){sockets[1], POLLIN, 0}, 1, ARRIVAL_MS), 1);
    assert_int_equal(recvfrom(sockets[1], &(char){0}, 1, 0, &from.any, &from.bytes), 1);
    assert_true(raft_relay_read_name(&from, &source));
    assert_true(raft_relay_is_same_port(&source, &ports[0]));
}

static void a_delayed_datagram_outlives_its_sender(void **state)
{
    (void)state;
    check_delivery_after_senders_end();
}

static void a_delayed_datagram_of_ipv6_outlives_its_sender(void **state)
{
    const struct raft_shm_port loopback = raft_relay_loopback(false, RAFT_SHM_UDP);
    (void)state;
    for (uint32_t i = 0; i < NODES; i++) {
        raft_file_close(&sockets[i]);
        sockets[i] = raft_relay_open_socket(&loopback);
        if (sockets[i] < 0) {
            SKIP("this system does not support the address family");
        }
        ports[i] = raft_relay_own_port(sockets[i], RAFT_SHM_UDP);
        raft_relay_claim(relays[i], &ports[i], false);
    }
    check_delivery_after_senders_end();
}

static void the_sender_repeats_a_delayed_datagram_only_for_a_new_receiver(void **state)
{
    (void)state;
    start_keeper(7);
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    send_from(0, 'a');
    pass(DELAY_US);
    raft_relay_run_datagrams(relays[0]);
    expect_nothing_at(1);

    send_from(0, 'b');
    start_keeper(9);
    pass(DELAY_US);
    raft_relay_run_datagrams(relays[0]);
    expect_at(1, 'b');
}

/* The receiver is still starting. The announcement of an earlier process does not count. */
static void a_delayed_datagram_stays_here_unless_its_receiver_is_a_keeper(void **state)
{
    (void)state;
    start_keeper(7);
    raft_shm_keeper_announce(shm, 1, 5);
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    send_from(0, 'a');
    pass(DELAY_US);
    raft_relay_run_datagrams(relays[0]);
    expect_at(1, 'a');
}

static void a_full_queue_is_reported_once(void **state)
{
    (void)state;
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    for (int i = 0; i < 1030; i++) {
        send_from(0, 'a');
    }
    assert_int_equal(reports, 1);
    assert_int_equal(reported, RAFT_RELAY_FULL);
}

static void datagrams_are_doubled_corrupted_and_reordered(void **state)
{
    (void)state;
    set_fault(true, RAFT_LINK_DUP, RAFT_LINK_SHARE_MAX);
    send_from(0, 'a');
    set_fault(true, RAFT_LINK_CORRUPT, RAFT_LINK_SHARE_MAX);
    send_from(0, 'x');
    set_fault(true, RAFT_LINK_REORDER, RAFT_LINK_SHARE_MAX);
    send_from(0, 'c');
    set_fault(false, RAFT_LINK_LOSS, 0);
    send_from(0, 'b');
    raft_relay_run_datagrams(relays[0]);
    set_fault(true, RAFT_LINK_REORDER, RAFT_LINK_SHARE_MAX);
    send_from(0, 'd'); /* Nothing overtakes it. */
    pass(100000 - 1);
    raft_relay_run_datagrams(relays[0]);
    assert_non_null(relays[0]->datagrams);
    pass(1);
    raft_relay_run_datagrams(relays[0]);
    for (const char *letter = "aabcd"; *letter != 0; letter++) {
        expect_at(1, *letter);
    }
}

static void jitter_moves_the_delay_both_ways(void **state)
{
    const struct raft_link link = {.quality = {[RAFT_LINK_DELAY] = 30, [RAFT_LINK_JITTER] = 10}};
    (void)state;
    for (uint64_t draw = 0; draw <= 21; draw++) {
        relays[0]->now = 100 + 20 + draw % 21;
        assert_true(raft_relay_is_due(relays[0], &link, 100, draw));
        relays[0]->now--;
        assert_false(raft_relay_is_due(relays[0], &link, 100, draw));
    }
}

static void a_datagram_does_not_overtake_those_for_a_frozen_node(void **state)
{
    (void)state;
    raft_shm_freeze_slots(shm, 2);
    send_from(0, 'a');
    raft_shm_freeze_slots(shm, 0);
    send_from(0, 'b');
    assert_int_equal(relays[0]->newest_sent[1], 0);
    raft_relay_read_notes(relays[1]);
    raft_relay_read_notes(relays[0]);
    expect_at(1, 'a');
    expect_at(1, 'b');
    raft_shm_freeze_slots(shm, 2);
    send_from(0, 'c');
    raft_relay_close(&relays[1]); /* It will not answer. */
    (void)raft_relay_poll(relays[0]);
    assert_null(relays[0]->datagrams);
}

/* Nothing is sent here. */
static void traffic_that_faults_miss_is_reported(void **state)
{
    static const struct {
        int family, protocol;
        bool is_carried, is_reported;
    } kinds[] = {{AF_INET, IPPROTO_TCP, true, false},
                 {AF_INET6, IPPROTO_UDP, true, false},
                 {AF_INET, 262 /* MPTCP */, true, false},
                 {AF_INET, IPPROTO_SCTP, false, true},
                 {AF_UNIX, 0, false, false},
                 {AF_NETLINK, 0, false, false},
                 {AF_PACKET, IPPROTO_TCP, false, true},
                 {-1, -1, false, false}};
    static const char *const groups[] = {"::ffff:224.0.0.1", "::ffff:255.255.255.255", "ff02::1",
                                         "::1"};
    struct raft_relay_call call = {.relay = relays[0], .fd = sockets[0]};
    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        relays[0]->reported = 0;
        assert_int_equal(raft_relay_check_kind(&call, kinds[i].family, kinds[i].protocol),
                         kinds[i].is_carried);
        assert_int_equal(relays[0]->reported, kinds[i].is_reported ? 1U << RAFT_RELAY_PROTOCOL : 0);
    }
    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++) {
        relays[0]->reported = 0;
        assert_int_equal(inet_pton(AF_INET6, groups[i], &call.port.ip), 1);
        assert_int_equal(raft_relay_check_group(&call), i < 3);
        assert_int_equal(relays[0]->reported, i < 3 ? 1U << RAFT_RELAY_GROUP : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_address_needs_its_family_and_its_length, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_delayed_datagram_outlives_its_sender, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_delayed_datagram_of_ipv6_outlives_its_sender, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            the_sender_repeats_a_delayed_datagram_only_for_a_new_receiver, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            a_delayed_datagram_stays_here_unless_its_receiver_is_a_keeper, set_up, tear_down),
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
        cmocka_unit_test_setup_teardown(a_node_without_power_neither_closes_nor_refuses, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(only_a_heal_with_reset_breaks_a_connection, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_full_queue_is_reported_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(datagrams_are_doubled_corrupted_and_reordered, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(jitter_moves_the_delay_both_ways, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_datagram_does_not_overtake_those_for_a_frozen_node,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(traffic_that_faults_miss_is_reported, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
