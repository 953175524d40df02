/* SPDX-License-Identifier: MIT
 *
 * The socket calls of a program, and its TCP connections. The program of each node is a thread that
 * makes the calls that call() gives it. The test itself reads and writes the sockets.
 */
#include "unit/programs/relay/relay_fixture.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>

#include "base/clock.h"
#include "base/text.h"
#include "relay/streams.h"
#include "shm/gate.h"
#include "shm/messages.h"
#include "unit/skip.h"

#define ARG(pointer) ((long)(uintptr_t)(pointer))

static struct thread {
    pthread_t id;
    int ends[2]; /* [0] is the test's */
} threads[NODES];
static int listener, client, accepted; /* n1 is the client of n2 */

static void *run_thread(void *context)
{
    const struct thread *thread = context;
    long words[7];
    while (read(thread->ends[1], words, sizeof words) == sizeof words) {
        long result = syscall(words[0], words[1], words[2], words[3], words[4], words[5], words[6]);
        if (result < 0) {
            result = -errno;
        }
        (void)!write(thread->ends[1], &result, sizeof result);
    }
    return nullptr;
}

static void start_thread(void *context)
{
    struct thread *thread = context;
    (void)pthread_create(&thread->id, nullptr, run_thread, thread);
}

static void run_relays(void)
{
    for (int i = 0; i < 2 * NODES; i++) {
        (void)raft_relay_poll(relays[i % NODES]);
    }
}

/* Runs the relays until the descriptor is readable. Only their descriptors wake them. */
static void await(int fd)
{
    struct pollfd fds[] = {{fd, POLLIN, 0},
                           {raft_relay_fd(relays[0]), POLLIN, 0},
                           {raft_relay_fd(relays[1]), POLLIN, 0}};
    for (uint64_t end_ms = raft_clock_ms() + ARRIVAL_MS; fds[0].revents == 0;) {
        run_relays();
        assert_true(raft_clock_ms() < end_ms && poll(fds, 3, ARRIVAL_MS) > 0);
    }
}

/* words: the number of a system call, and its arguments. Returns its result or -errno. */
static long call(uint32_t slot, const long words[7])
{
    long result = 0;
    assert_int_equal(write(threads[slot].ends[0], words, 7 * sizeof *words), 7 * sizeof *words);
    await(threads[slot].ends[0]);
    assert_int_equal(read(threads[slot].ends[0], &result, sizeof result), sizeof result);
    return result;
}

static void begin(const struct raft_relay_decoder *wanted)
{
    char why[200];
    if (!raft_sockets_test(why, sizeof why)) {
        SKIP(why);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, threads[i].ends), 0);
        calls[i] = raft_sockets_watch(start_thread, &threads[i], why, sizeof why);
    }
    decoder = wanted;
    listener = client = accepted = -1;
    (void)set_up(nullptr);
}

static int end(void **state)
{
    if (shm == nullptr) { /* It was skipped. */
        return 0;
    }
    raft_relay_set_gate(relays[1], nullptr);
    (void)tear_down(state);
    for (uint32_t i = 0; i < NODES; i++) {
        close(threads[i].ends[0]);
        (void)pthread_join(threads[i].id, nullptr);
        close(threads[i].ends[1]);
    }
    raft_file_close(&listener);
    raft_file_close(&client);
    raft_file_close(&accepted);
    return 0;
}

/* n2 listens on all interfaces, and n1 connects to it. */
static void open_connection(void)
{
    struct raft_relay_name name = {.ipv4.sin_family = AF_INET, .bytes = sizeof name.ipv4};
    listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(call(1, (long[7]){SYS_bind, listener, ARG(&name.any), name.bytes}), 0);
    assert_int_equal(call(1, (long[7]){SYS_listen, listener, 4}), 0);
    const struct raft_shm_port port = raft_relay_own_port(listener, RAFT_SHM_TCP);
    assert_true(!raft_relay_is_any(&port) && raft_shm_claim_read(shm, 1, &port).is_any);
    assert_int_equal(raft_relay_count_ports(relays[1]), 1);
    name = raft_relay_make_name(client, &port);
    assert_int_equal(call(0, (long[7]){SYS_connect, client, ARG(&name.any), name.bytes}), 0);
}

static void accept_connection(void)
{
    await(listener);
    accepted = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
    assert_true(accepted >= 0);
}

static void put(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
}

/* "" is the end of the stream. */
static void expect_read(int fd, const char *wanted)
{
    char text[16] = "";
    do {
        await(fd);
    } while (read(fd, text + strlen(text), strlen(wanted) - strlen(text)) > 0 &&
             strlen(text) < strlen(wanted));
    assert_string_equal(text, wanted);
    assert_true(wanted[0] != 0 || recv(fd, text, 1, MSG_DONTWAIT) <= 0);
}

static void expect_nothing(int fd)
{
    run_relays();
    assert_int_equal(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 0), 0);
}

/* Runs the relays until that of n2 has read a piece. */
static void await_piece(void)
{
    for (uint64_t end_ms = raft_clock_ms() + ARRIVAL_MS; relays[1]->connections->bytes == 0;) {
        assert_true(raft_clock_ms() < end_ms);
        run_relays();
    }
}

static void a_cut_stalls_one_direction_and_loses_no_byte(void **state)
{
    (void)state;
    begin(nullptr);
    set_fault(true, RAFT_LINK_LOSS, 0);
    open_connection();
    put(client, "a");
    expect_nothing(listener);
    set_fault(false, RAFT_LINK_LOSS, 0);
    accept_connection();
    expect_read(accepted, "a");
    set_fault(true, RAFT_LINK_LOSS, 0);
    put(client, "b");
    put(accepted, "x");
    expect_read(client, "x");
    await_piece();
    expect_nothing(accepted);
    set_fault(true, RAFT_LINK_DELAY, DELAY_US);
    pass(DELAY_US - 1);
    expect_nothing(accepted);
    pass(1);
    expect_read(accepted, "b");
    assert_int_equal(reports, 0);
    set_fault(true, RAFT_LINK_LOSS, RAFT_LINK_SHARE_MAX); /* TCP would repeat what is lost. */
    put(client, "c");
    assert_int_equal(shutdown(client, SHUT_WR), 0);
    expect_read(accepted, "c");
    expect_read(accepted, "");
    assert_true(reports == 1 && reported == RAFT_RELAY_RELIABLE);
    put(accepted, "y"); /* The other direction is still open. */
    expect_read(client, "y");
    raft_file_close(&accepted);
    expect_read(client, "");
    assert_true(relays[0]->connections == nullptr && relays[1]->connections == nullptr);
}

static void the_bytes_that_wait_are_limited_and_all_arrive(void **state)
{
    enum { LIMIT = 4 << 20, ALL = 5 << 20 };
    static char bytes[1 << 16];
    size_t written = 0;
    (void)state;
    begin(nullptr);
    open_connection();
    accept_connection();
    set_fault(true, RAFT_LINK_LOSS, 0);
    for (size_t arrived = 0; arrived < ALL;) {
        ssize_t got = send(client, bytes, MIN(sizeof bytes, ALL - written), MSG_DONTWAIT);
        written += got > 0 ? (size_t)got : 0;
        run_relays();
        got = recv(accepted, bytes, sizeof bytes, MSG_DONTWAIT);
        arrived += got > 0 ? (size_t)got : 0;
        size_t waiting = relays[1]->connections->bytes;
        assert_true(got != 0 && waiting < LIMIT + 2 * sizeof bytes);
        if (waiting >= LIMIT) {
            run_relays();
            assert_int_equal(relays[1]->connections->bytes, waiting);
            set_fault(false, RAFT_LINK_LOSS, 0);
        }
    }
    assert_true(relays[1]->connections->bytes == 0 && relays[1]->connections->held == 0);
}

static void a_closed_gate_holds_pieces_and_datagrams(void **state)
{
    static const struct raft_breaks breaks;
    static const raft_time now;
    struct raft_gate_message held[4];
    (void)state;
    begin(nullptr);
    struct raft_gate *gate =
        raft_gate_create(&(struct raft_gate_options){2, &now, .breaks = &breaks});
    open_connection();
    accept_connection();
    raft_relay_set_gate(relays[1], gate);
    raft_gate_close(gate);
    raft_shm_freeze_slots(shm, 2);
    put(client, "a\n");
    await_piece();
    for (const char *letter = "xy"; *letter != 0; letter++) {
        const struct raft_relay_name name = raft_relay_make_name(sockets[0], &ports[1]);
        assert_int_equal(call(0, (long[7]){SYS_sendto, sockets[0], ARG(letter), 1, 0,
                                           ARG(&name.any), name.bytes}),
                         1);
    }
    expect_nothing(accepted);
    assert_int_equal(raft_gate_list(gate, held, 4), 3);
    assert_string_equal(held[0].text, "TCP from n1: 2 bytes, a\\n");
    assert_string_equal(held[2].text, "UDP from n1: 1 byte, y");
    assert_true(raft_gate_pass(gate, held[0].id, RAFT_GATE_DELIVER) && steps == 1);
    assert_true(raft_gate_pass(gate, held[1].id, RAFT_GATE_LOSE));
    assert_true(raft_gate_pass(gate, held[2].id, RAFT_GATE_DELIVER) && steps == 2);
    expect_read(accepted, "a\n");
    expect_read(sockets[1], "y");
    put(client, "b");
    await_piece();
    raft_relay_set_gate(relays[1], nullptr); /* The stream cannot go on without this piece. */
    expect_nothing(accepted);
    assert_null(relays[1]->connections);
    raft_gate_destroy(&gate);
}

static char decoded[128];

static void *open_decoder(struct raft_relay_connection *connection, raft_id peer, uint16_t port,
                          bool is_opener)
{
    assert_int_equal(port, raft_relay_own_port(listener, RAFT_SHM_TCP).port);
    assert_int_equal(is_opener, peer == 2);
    return connection;
}

static void double_bytes(void *connection, struct raft_span bytes)
{
    raft_relay_forward(connection, bytes);
    raft_relay_forward(connection, bytes);
}

static void note_bytes(void *connection, struct raft_span bytes)
{
    (void)connection;
    raft_text_append(decoded, sizeof decoded, "%.*s", (int)bytes.bytes, (const char *)bytes.data);
}

static void note_close(void *connection)
{
    note_bytes(connection, (struct raft_span){".", 1});
}

static void a_decoder_decides_what_the_peer_gets(void **state)
{
    static const struct raft_relay_decoder doubler = {
        .open = open_decoder, .sent = double_bytes, .received = note_bytes, .close = note_close};
    (void)state;
    begin(&doubler);
    open_connection();
    accept_connection();
    put(client, "a");
    expect_read(accepted, "aa");
    uint64_t id = raft_relay_id(relays[0]->connections);
    struct raft_relay_connection *other = raft_relay_find(relays[1], id);
    assert_true(other == relays[1]->connections && raft_relay_state(other) == other);
    assert_null(raft_relay_find(relays[1], id + 1));
    assert_true(raft_relay_answer(other, (struct raft_span){"!", 1}));
    expect_read(accepted, "!");
    assert_int_equal(shutdown(client, SHUT_WR), 0);
    expect_read(accepted, "");
    put(accepted, "b");
    expect_read(client, "bb");
    raft_relay_reset(other);
    assert_null(raft_relay_find(relays[1], id));
    expect_read(client, "");
    assert_string_equal(decoded, "aabb..");
}

/* -- shortcuts: n2 sends messages to n1, which has opened the connection ----------------------- */

static uint64_t newest_number;

static void begin_shortcuts(void (*reported_to)(struct raft_span))
{
    static struct raft_relay_decoder with_reports;
    with_reports = (struct raft_relay_decoder){.open = open_decoder,
                                               .sent = note_bytes,
                                               .received = note_bytes,
                                               .close = note_close,
                                               .reported = reported_to};
    decoded[0] = 0;
    begin(&with_reports);
    open_connection();
    accept_connection();
    run_relays();
}

static void note_report(struct raft_span report)
{
    note_bytes(nullptr, report);
}

static struct raft_span span_of(const char *text)
{
    return (struct raft_span){text, strlen(text)};
}

static bool takes_shortcut(const char *text)
{
    return raft_relay_take_shortcut(relays[1]->connections, ++newest_number, span_of(text),
                                    span_of("R"));
}

static void deliver(uint64_t number, const char *text)
{
    assert_true(raft_relay_deliver(relays[0]->connections, number, span_of(text)));
    expect_read(client, text);
    run_relays();
}

static void open_shortcut(void)
{
    assert_false(takes_shortcut("o"));
    deliver(newest_number, "o");
    assert_true(takes_shortcut("s"));
    expect_read(client, "s");
}

static void a_shortcut_overtakes_no_message(void **state)
{
    (void)state;
    begin_shortcuts(note_report);
    assert_false(takes_shortcut("a"));
    assert_false(takes_shortcut("b"));
    deliver(newest_number - 1, "a");
    assert_false(takes_shortcut("c"));
    deliver(newest_number - 1, "b");
    deliver(newest_number, "c");

    /* No relay runs between the message and its arrival. */
    char letter = 0;
    assert_true(takes_shortcut("d"));
    assert_int_equal(poll(&(struct pollfd){client, POLLIN, 0}, 1, ARRIVAL_MS), 1);
    assert_true(read(client, &letter, 1) == 1 && letter == 'd');

    deliver(newest_number - 2, "b"); /* a late copy */
    assert_true(takes_shortcut("e"));
    expect_read(client, "e");

    raft_relay_close_shortcut(relays[1]->connections, ++newest_number);
    assert_false(takes_shortcut("f"));
}

static void set_disturbance(int kind, bool is_set)
{
    static struct raft_breaks breaks;
    if (kind == 0 || kind == 1) {
        set_fault(is_set, RAFT_LINK_DELAY, kind == 0 ? 0 : DELAY_US);
    } else if (kind == 2 || kind == 3) {
        raft_shm_freeze_slots(shm, is_set ? 1U << (kind - 2) : 0);
    } else if (kind == 4) {
        raft_breaks_init(&breaks);
        breaks.list[0] = (struct raft_break){.id = is_set, .point = RAFT_POINT_BEFORE_PROCESS};
        breaks.points = is_set ? UINT64_C(1) << RAFT_POINT_BEFORE_PROCESS : 0;
        raft_shm_breaks_write(shm, &breaks);
    } else if (kind == 5) {
        raft_shm_power_set(shm, 0, !is_set);
    } else {
        const struct raft_shm_service service = {
            .id = 1, .process = is_set ? RAFT_SHM_PROCESS_PAUSED : RAFT_SHM_PROCESS_UP};
        raft_shm_service_write(shm, 0, &service);
    }
}

static void whatever_needs_a_message_closes_the_shortcut(void **state)
{
    (void)state;
    begin_shortcuts(note_report);
    open_shortcut();
    for (int kind = 0; kind < 7; kind++) {
        set_disturbance(kind, true);
        assert_false(takes_shortcut("x"));
        set_disturbance(kind, false);
        expect_nothing(client);
        open_shortcut();
    }

    raft_shm_messages_want_for(shm, 10 * ARRIVAL_MS);
    assert_false(takes_shortcut("x"));
}

static void a_decoder_gets_a_report_before_the_reply(void **state)
{
    (void)state;
    begin_shortcuts(note_report);
    open_shortcut();

    /* After the first few, a report no longer wakes the relay. */
    for (int i = 0; i < 100; i++) {
        run_relays();
        raft_relay_read_reports(relays[0]);
        decoded[0] = 0;
        assert_true(takes_shortcut("m"));
        put(client, "r");
        for (uint64_t end_ms = raft_clock_ms() + ARRIVAL_MS; strchr(decoded, 'r') == nullptr;) {
            assert_true(raft_clock_ms() < end_ms);
            run_relays();
        }
        assert_string_equal(decoded, "Rr");
    }

    /* Without a reply, the relay wakes by itself. */
    decoded[0] = 0;
    assert_true(takes_shortcut("m"));
    while (decoded[0] == 0) {
        assert_int_equal(poll(&(struct pollfd){raft_relay_fd(relays[0]), POLLIN, 0}, 1, ARRIVAL_MS),
                         1);
        (void)raft_relay_poll(relays[0]);
    }
}

static int reports_count;

static void count_reports(struct raft_span report)
{
    reports_count += (int)report.bytes;
}

static void no_message_passes_a_full_inbox(void **state)
{
    (void)state;
    begin_shortcuts(count_reports);
    open_shortcut();
    raft_relay_read_reports(relays[0]);
    reports_count = 0;

    int sent = 0;
    while (takes_shortcut("m")) {
        assert_true(++sent < 100000);
    }

    for (int i = 0; i < sent; i++) {
        expect_read(client, "m");
    }
    expect_nothing(client);
    raft_relay_read_reports(relays[0]);
    assert_true(sent > 0 && reports_count == sent);
}

static void a_shortcut_keeps_no_connection_open(void **state)
{
    (void)state;
    begin_shortcuts(note_report);
    open_shortcut();
    raft_relay_reset(relays[0]->connections);
    (void)raft_relay_poll(relays[0]); /* The relay of n2 still has the socket. */
    assert_int_equal(poll(&(struct pollfd){client, POLLIN, 0}, 1, ARRIVAL_MS), 1);
    assert_int_equal(read(client, &(char){0}, 1), 0);
}

/* Lets the relay of n1 read what has been sent to its proxy. */
static void await_proxy(void)
{
    const struct raft_relay_port *port = relays[0]->ports;
    while (port->proxy.fd < 0) {
        port = port->next;
    }
    assert_int_equal(poll(&(struct pollfd){port->proxy.fd, POLLIN, 0}, 1, ARRIVAL_MS), 1);
    run_relays();
}

static void each_way_to_send_a_datagram_is_cut(void **state)
{
    (void)state;
    begin(nullptr);
    struct raft_relay_name name = raft_relay_make_name(sockets[0], &ports[1]);
    struct iovec parts[] = {{"a", 1}, {"bc", 2}};
    struct mmsghdr two[2] = {
        {.msg_hdr = {&name.any, name.bytes, .msg_iov = parts, .msg_iovlen = 2}}};
    client = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(call(0, (long[7]){SYS_connect, client, ARG(&name.any), name.bytes}), 0);
    for (int is_cut = 1; is_cut >= 0; is_cut--) {
        set_fault(is_cut, RAFT_LINK_LOSS, 0);
        assert_int_equal(call(0, (long[7]){SYS_sendmsg, sockets[0], ARG(&two[0].msg_hdr)}), 3);
        assert_int_equal(call(0, (long[7]){SYS_sendmmsg, sockets[0], ARG(two), 2}), 1);
        assert_int_equal(two[0].msg_len, 3);
        assert_int_equal(call(0, (long[7]){SYS_sendto, sockets[0], ARG(is_cut ? "-" : "d"), 1, 0,
                                           ARG(&name.any), name.bytes}),
                         1);
        if (is_cut) {
            put(client, "-");
            await_proxy();
        }
    }
    expect_read(sockets[1], "abcabc");
    expect_at(1, 'd');
    put(client, "e"); /* It goes through a proxy, and so does the answer. */
    await(sockets[1]);
    char letter = 0;
    assert_int_equal(recvfrom(sockets[1], &letter, 1, 0, &name.any, &name.bytes), 1);
    assert_int_equal(
        call(1, (long[7]){SYS_sendto, sockets[1], ARG(&letter), 1, 0, ARG(&name.any), name.bytes}),
        1);
    expect_read(client, "e");
    assert_int_equal(call(1, (long[7]){SYS_sendto, sockets[1], ARG(relays[0]->buffer), 65508, 0,
                                       ARG(&name.any), name.bytes}),
                     -EMSGSIZE);
    assert_int_equal(reports, 0);
}

static void a_port_that_cannot_be_bound_keeps_its_owner(void **state)
{
    (void)state;
    begin(nullptr);
    client = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const struct raft_relay_name name = raft_relay_make_name(client, &ports[1]);
    assert_int_equal(call(0, (long[7]){SYS_bind, client, ARG(&name.any), name.bytes}), -EADDRINUSE);
    assert_int_equal(raft_relay_find_owner(relays[0], &ports[1]).node, 2);
    raft_relay_release_ports(relays[1], true); /* The port is that of another process. */
    assert_int_equal(call(0, (long[7]){SYS_bind, client, ARG(&name.any), name.bytes}), -EADDRINUSE);
    assert_int_equal(raft_relay_find_owner(relays[0], &ports[1]).node, 0);
    assert_int_equal(raft_relay_count_ports(relays[0]), 0);
}

static void only_the_unix_socket_of_another_node_is_reported(void **state)
{
    struct raft_relay_name name = {.path.sun_family = AF_UNIX, .bytes = sizeof name.path};
    (void)state;
    begin(nullptr);
    listener = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    client = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(call(1, (long[7]){SYS_bind, listener, ARG(&name.any), sizeof(sa_family_t)}),
                     0);
    assert_int_equal(getsockname(listener, &name.any, &name.bytes), 0); /* The kernel chose it. */
    assert_int_equal(call(1, (long[7]){SYS_connect, client, ARG(&name.any), name.bytes}), 0);
    assert_int_equal(reports, 0);
    assert_int_equal(call(0, (long[7]){SYS_connect, client, ARG(&name.any), name.bytes}), 0);
    assert_true(reports == 1 && reported == RAFT_RELAY_UNIX);
}

static void a_wrong_call_gets_the_error_of_the_kernel(void **state)
{
    (void)state;
    begin(nullptr);
    client = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    listener = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const struct raft_relay_name ipv4 = raft_relay_make_name(client, &ports[1]);
    const struct sockaddr_in6 ipv6 = {.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback};

    assert_int_equal(call(0, (long[7]){SYS_connect, client, ARG(&ipv6), sizeof ipv6}),
                     -EAFNOSUPPORT);
    assert_int_equal(call(0, (long[7]){SYS_connect, client, ARG(&ipv4.any), 4}), -EINVAL);
    assert_int_equal(call(0, (long[7]){SYS_listen, client, 1}), -EOPNOTSUPP);
    assert_int_equal(call(0, (long[7]){SYS_bind, listener, ARG(&ipv4.any), ipv4.bytes}), -EINVAL);
    assert_int_equal(raft_relay_count_ports(relays[0]), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_cut_stalls_one_direction_and_loses_no_byte, end),
        cmocka_unit_test_teardown(the_bytes_that_wait_are_limited_and_all_arrive, end),
        cmocka_unit_test_teardown(a_closed_gate_holds_pieces_and_datagrams, end),
        cmocka_unit_test_teardown(a_decoder_decides_what_the_peer_gets, end),
        cmocka_unit_test_teardown(a_shortcut_overtakes_no_message, end),
        cmocka_unit_test_teardown(whatever_needs_a_message_closes_the_shortcut, end),
        cmocka_unit_test_teardown(a_decoder_gets_a_report_before_the_reply, end),
        cmocka_unit_test_teardown(no_message_passes_a_full_inbox, end),
        cmocka_unit_test_teardown(a_shortcut_keeps_no_connection_open, end),
        cmocka_unit_test_teardown(each_way_to_send_a_datagram_is_cut, end),
        cmocka_unit_test_teardown(a_port_that_cannot_be_bound_keeps_its_owner, end),
        cmocka_unit_test_teardown(only_the_unix_socket_of_another_node_is_reported, end),
        cmocka_unit_test_teardown(a_wrong_call_gets_the_error_of_the_kernel, end),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
