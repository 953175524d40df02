/* SPDX-License-Identifier: MIT
 *
 * Servers in virtual time. The real kernel is the witness for what their sockets do.
 */
#include <netinet/in.h>
#include <signal.h>
#include <sys/wait.h>

#include "disk/cut.h"
#include "process/sockets.h"
#include "unit/simulator/virtual/virtual_fixture.h"
#include "virtual/ports.h"

enum { NODES = 2, CLIENT = RAFT_VIRTUAL_NODES, PROBE_HAS_NO_IPV6 = 77, TEXT_BYTES = 1 << 15 };

static char socket_probe[600];
static char server_probe[600];
static char logs[NODES][TEXT_BYTES];
static char answers[256]; /* the frames for the client: a letter for each kind, or its data */

static bool prepare_server(const struct raft_virtual_command *command)
{
    options.server = command;
    return prepare(nullptr) && (cluster = raft_virtual_open(program, &end)) != nullptr;
}

static uint32_t add_command(char *const *argv)
{
    uint32_t number = 0;
    if (!raft_virtual_add_command(program, &(struct raft_virtual_command){.argv = argv}, &number,
                                  &end)) {
        fail_msg("%s", end.text);
    }
    return number;
}

/* Command 0 is an echo server on port 7001. */
static void begin_servers(void)
{
    if (!prepare_server(&(struct raft_virtual_command){.argv = WORDS(server_probe, "7001")})) {
        fail_msg("%s", end.text);
    }
}

static void start_server(uint32_t node, struct raft_virtual_life life)
{
    logs[node][0] = 0;
    life.now = now;
    (void)raft_virtual_start(cluster, node, &life); /* It may end at once. */
}

/* A network without delay or loss. A frame goes to the node that has its port. */
static void carry(uint32_t sender, const struct raft_frame *frame, struct raft_span data)
{
    uint32_t receiver = sender;
    struct raft_frame refusal;
    if (frame->kind == RAFT_FRAME_TCP_PORT || frame->kind == RAFT_FRAME_UDP_PORT) {
        return;
    }

    if (frame->connection != 0 && frame->connection < RAFT_FRAME_FIRST_CONNECTION) {
        raft_text_append(answers, sizeof answers, "%c%.*s ", " OADWER"[frame->kind],
                         (int)data.bytes, (const char *)data.data);
    } else if (raft_virtual_route(cluster, sender, frame, &receiver)) {
        raft_virtual_give(cluster, receiver, frame, data.data);
    } else if (raft_frame_refuse(frame, &refusal)) {
        raft_virtual_give(cluster, sender, &refusal, nullptr);
    }
}

static void read_output(uint32_t node)
{
    struct raft_virtual_output output;
    while (raft_virtual_read(cluster, node, &output)) {
        if (output.frame != nullptr) {
            carry(node, output.frame, output.line);
        } else {
            raft_text_append(logs[node], TEXT_BYTES, "%s\n", (const char *)output.line.data);
        }
    }
}

static void run_for(uint64_t ns)
{
    uint64_t limit = now + ns;
    for (;;) {
        uint32_t node = raft_virtual_due(cluster, 1) < raft_virtual_due(cluster, 0) ? 1 : 0;
        uint64_t due = raft_virtual_due(cluster, node);
        if (due > limit) {
            break;
        }

        now = due > now ? due : now;
        raft_virtual_run(cluster, node, &(struct raft_virtual_turn){.now = now});
        read_output(node);
    }

    now = limit;
    read_output(0);
    end = *raft_virtual_end(cluster, 0);
}

static void run_alone(char *const *argv, struct raft_virtual_life life)
{
    raft_virtual_reset(cluster);
    life.command = add_command(argv);
    start_server(0, life);
    run_for(100 * SECOND);
}

/* Runs socket_probe on the real kernel, and returns its wait status. */
static int run_really(const char *name, char text[TEXT_BYTES])
{
    int ends[2];
    int status = 0;
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        dup2(ends[1], STDOUT_FILENO);
        execl(socket_probe, socket_probe, name, nullptr);
        _exit(127);
    }

    close(ends[1]);
    FILE *output = fdopen(ends[0], "r");
    text[fread(text, 1, TEXT_BYTES - 1, output)] = 0;
    fclose(output);
    assert_int_equal(waitpid(child, &status, 0), child);
    return status;
}

static void sockets_behave_as_on_the_real_kernel(void **state)
{
    static char names[TEXT_BYTES];
    static char expected[TEXT_BYTES];
    int differences = 0;
    (void)state;
    begin_servers();
    assert_int_equal(run_really(nullptr, names), 0);
    assert_non_null(strstr(names, "backpressure\n"));

    char *rest = nullptr;
    for (char *name = strtok_r(names, "\n", &rest); name != nullptr;
         name = strtok_r(nullptr, "\n", &rest)) {
        int status = run_really(name, expected);
        if (WIFEXITED(status) && WEXITSTATUS(status) == PROBE_HAS_NO_IPV6) {
            print_message("%s is not compared: this machine has no IPv6\n", name);
            continue;
        }
        assert_int_equal(status, strcmp(name, "sigpipe") == 0 ? SIGPIPE : 0);

        for (uint32_t odds = 0; odds <= 2; odds += 2) {
            run_alone(WORDS(socket_probe, name), (struct raft_virtual_life){.switch_odds = odds});
            if (strcmp(logs[0], expected) != 0 || end.number != status ||
                strstr(end.text, status == 0 ? "exited" : "signal") == nullptr) {
                fprintf(stderr, "%s, really:\n%s%s, in virtual time:\n%s%s\n", name, expected, name,
                        logs[0], end.text);
                differences++;
            }
        }
    }
    assert_int_equal(differences, 0);
}

static void give_as_client(enum raft_frame_kind kind, uint64_t connection, const char *data)
{
    const struct raft_frame frame = {connection,
                                     {RAFT_FRAME_LOCALHOST, 2000},
                                     {RAFT_FRAME_LOCALHOST, 7001},
                                     .bytes = (uint32_t)strlen(data),
                                     .window = kind == RAFT_FRAME_OPEN ? RAFT_FRAME_WINDOW_MAX : 0,
                                     .kind = kind,
                                     .is_of_opener = 1};
    raft_virtual_give(cluster, 0, &frame, data);
}

static void a_client_is_served_and_sees_the_end_of_the_server(void **state)
{
    (void)state;
    begin_servers();
    start_server(0, (struct raft_virtual_life){.command = 0});
    run_for(SECOND);

    answers[0] = 0;
    give_as_client(RAFT_FRAME_OPEN, 1, "");
    give_as_client(RAFT_FRAME_DATA, 1, "hello");
    run_for(SECOND);
    assert_string_equal(answers, "A Dhello ");

    /* The second connection is not accepted yet, so it is reset. The first one ends in order. */
    give_as_client(RAFT_FRAME_OPEN, 2, "");
    run_for(SECOND);
    answers[0] = 0;
    raft_virtual_kill(cluster, 0);
    read_output(0);
    assert_string_equal(answers, "R E ");

    start_server(0, (struct raft_virtual_life){.command = 0});
    answers[0] = 0;
    give_as_client(RAFT_FRAME_DATA, 1, "again");
    run_for(SECOND);
    assert_string_equal(answers, "R ");
}

static void more_frames_than_one_turn_takes_all_arrive(void **state)
{
    (void)state;
    begin_servers();
    start_server(0, (struct raft_virtual_life){.command = 0});
    run_for(SECOND);

    answers[0] = 0;
    give_as_client(RAFT_FRAME_OPEN, 1, "");
    for (int i = 0; i < 3 * RAFT_CHANNEL_FRAMES; i++) {
        give_as_client(RAFT_FRAME_END, 2, ""); /* It has no answer. */
    }
    give_as_client(RAFT_FRAME_DATA, 1, "last");
    run_for(SECOND);
    assert_string_equal(answers, "A Dlast ");
}

static void a_writer_blocks_on_a_node_that_does_not_read_until_that_is_killed(void **state)
{
    const uint32_t buffer_bytes = 16000;
    (void)state;
    begin_servers();
    start_server(
        1, (struct raft_virtual_life){.command = add_command(WORDS(server_probe, "7002", "idle")),
                                      .buffer_bytes = buffer_bytes});
    run_for(SECOND);
    start_server(0, (struct raft_virtual_life){
                        .command = add_command(WORDS(server_probe, "7001", "flood", "7002")),
                        .buffer_bytes = buffer_bytes});
    run_for(SECOND);
    assert_string_equal(logs[0], "connect: done\n10000\n20000\n30000\n");

    logs[0][0] = 0;
    raft_virtual_kill(cluster, 1);
    read_output(1);
    run_for(SECOND);
    assert_string_equal(logs[0], "Connection reset by peer\n");
}

static void what_is_not_emulated_is_named(void **state)
{
    static const struct {
        char *deed;
        char *argument;
        enum raft_virtual_cause cause;
        const char *text;
    } refusals[] = {
        {"bind", "192.0.2.1", RAFT_VIRTUAL_SOCKETS, "192.0.2.1:7000"},
        {"route", "hello", RAFT_VIRTUAL_SOCKETS, "outside loopback"},
        {"unix", "named", RAFT_VIRTUAL_SOCKETS, "Unix socket"},
        {"urgent", "", RAFT_VIRTUAL_SOCKETS, "MSG_OOB"},
        {"pointer", "", RAFT_VIRTUAL_SOCKETS, "pointer"},
        {"option", "", RAFT_VIRTUAL_DENIED, "option 29 of level 1"},
        {"clock", "", RAFT_VIRTUAL_CPU_TIME, "processor time"},
    };
    (void)state;
    begin_servers();
    for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++) {
        run_alone(WORDS(server_probe, "7001", refusals[i].deed, refusals[i].argument),
                  (struct raft_virtual_life){.seed = 0});
        if (end.cause != refusals[i].cause || strstr(end.text, refusals[i].text) == nullptr) {
            fail_msg("%s: cause %d, \"%s\"", refusals[i].deed, end.cause, end.text);
        }
    }
}

/* The probe does not flush its stdout, so these also show that it seems to be a terminal. */
static void the_machine_does_not_show_through(void **state)
{
    static char *const deeds[][2] = {{"ids", "0 0 0 0 -1 -1\n"}, {"space", "4194304 -\n"},
                                     {"unix", "-1\n"},           {"route", "0 127.0.0.1\n"},
                                     {"proc", "1 0\n"},          {"nap", "awake\n"}};
    (void)state;
    assert_int_equal(setenv("_", "raftctl", 1), 0);
    options.calls_max = 10000;
    begin_servers();
    for (size_t i = 0; i < sizeof deeds / sizeof *deeds; i++) {
        run_alone(WORDS(server_probe, "7001", deeds[i][0]), (struct raft_virtual_life){.seed = 0});
        assert_string_equal(logs[0], deeds[i][1]);
        assert_int_equal(end.cause, RAFT_VIRTUAL_ALIVE);
        assert_string_equal(raft_virtual_denied(cluster), "");
    }
}

static void each_run_has_the_files_and_a_power_cut_keeps_them(void **state)
{
    const struct raft_virtual_file file = {"data/myid", "1"};
    struct raft_disk_loss loss;
    (void)state;
    assert_true(prepare_server(&(struct raft_virtual_command){
        WORDS(server_probe, "7001", "show", "data/myid"), nullptr, &file, 1}));

    for (int run = 0; run < 2; run++) {
        raft_virtual_reset(cluster);
        start_server(0, (struct raft_virtual_life){.seed = 0});
        run_for(SECOND);
        assert_string_equal(logs[0], "1\n");

        raft_virtual_kill(cluster, 0);
        raft_virtual_cut(cluster, 0, nullptr, &loss);
        assert_int_equal(loss.files, 0);
    }
}

/* The script computes the port, so each command must run. The server first greets a real port. */
static void a_wrapper_is_run_for_each_command_but_reaches_no_network(void **state)
{
    char why[RAFT_VIRTUAL_TEXT];
    (void)state;
    if (!raft_sockets_test(why, sizeof why)) {
        SKIP(why);
    }

    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(
        getsockname(listener, (struct sockaddr *)&address, &(socklen_t){sizeof address}), 0);

    char port[8];
    char path[] = RAFT_VIRTUAL_FOLDER "/name";
    char *script = "\"$0\" $((7000 + $1)) $2 $3; true";
    snprintf(port, sizeof port, "%u", ntohs(address.sin_port));
    const struct raft_virtual_file file = {"name", "one"};
    if (!prepare_server(&(struct raft_virtual_command){
            WORDS("sh", "-c", script, server_probe, "1", "show", path), nullptr, &file, 1})) {
        fail_msg("%s", end.text);
    }
    add_command(WORDS("sh", "-c", script, server_probe, "2", "greet", port));
    assert_int_equal(accept(listener, nullptr, nullptr), -1);
    close(listener);

    start_server(0, (struct raft_virtual_life){.command = 0});
    run_for(SECOND);
    start_server(
        1, (struct raft_virtual_life){.command = add_command(WORDS("sh", "-c", script, server_probe,
                                                                   "2", "greet", "7001"))});
    run_for(SECOND);
    assert_string_equal(logs[0], "one\n");
    assert_string_equal(logs[1], "connect: done\n");

    uint32_t number;
    assert_false(raft_virtual_add_command(
        program, &(struct raft_virtual_command){.argv = WORDS("sh", "-c", "echo no >&2; exit 3")},
        &number, &end));
    assert_non_null(strstr(end.text, "exit code 3"));
}

static void a_port_is_found_by_protocol_host_and_sender(void **state)
{
    static struct raft_virtual_ports ports;
    static const struct raft_frame opened[] = {
        {.from = {RAFT_FRAME_ANY_IPV4, 80}, .kind = RAFT_FRAME_TCP_PORT},
        {.from = {RAFT_FRAME_LOCALHOST + 1, 80}, .kind = RAFT_FRAME_TCP_PORT},
        {.from = {RAFT_FRAME_ANY, 80}, .kind = RAFT_FRAME_TCP_PORT},
        {.from = {RAFT_FRAME_ANY_IPV6, 80}, .kind = RAFT_FRAME_UDP_PORT}};
    const struct {
        struct raft_frame frame;
        uint32_t sender;
        uint32_t node; /* CLIENT: none */
    } routes[] = {{{1, .to = {RAFT_FRAME_LOCALHOST, 80}}, CLIENT, 2},
                  {{1, .to = {RAFT_FRAME_LOCALHOST, 80}}, 0, 0},
                  {{1, .to = {RAFT_FRAME_LOCALHOST + 1, 80}}, 0, 1},
                  {{1, .to = {RAFT_FRAME_IPV6, 80}}, 0, 2},
                  {{0, .to = {RAFT_FRAME_IPV6, 80}}, 0, 3},
                  {{0, .to = {RAFT_FRAME_LOCALHOST, 80}}, 0, CLIENT},
                  {{0, .to = {RAFT_FRAME_LOCALHOST, raft_channel_first_port(12) - 1}}, 0, 11}};
    (void)state;
    for (uint32_t i = 0; i < sizeof opened / sizeof *opened; i++) {
        assert_true(raft_virtual_ports_note(&ports, i, &opened[i]));
    }

    for (size_t i = 0; i < sizeof routes / sizeof *routes; i++) {
        uint32_t node = CLIENT;
        (void)raft_virtual_ports_find(&ports, routes[i].sender, &routes[i].frame, &node);
        assert_int_equal(node, routes[i].node);
    }
    assert_true(raft_channel_first_port(RAFT_VIRTUAL_NODES) <= UINT16_MAX);
}

static int find_probes(void **state)
{
    int result = find_probe(state);
    snprintf(socket_probe, sizeof socket_probe, "%s/socket_probe", bin);
    snprintf(server_probe, sizeof server_probe, "%s/server_probe", bin);
    return result;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(sockets_behave_as_on_the_real_kernel),
        TEST(a_client_is_served_and_sees_the_end_of_the_server),
        TEST(more_frames_than_one_turn_takes_all_arrive),
        TEST(a_writer_blocks_on_a_node_that_does_not_read_until_that_is_killed),
        TEST(what_is_not_emulated_is_named),
        TEST(the_machine_does_not_show_through),
        TEST(each_run_has_the_files_and_a_power_cut_keeps_them),
        TEST(a_wrapper_is_run_for_each_command_but_reaches_no_network),
        TEST(a_port_is_found_by_protocol_host_and_sender),
    };
    return cmocka_run_group_tests(tests, find_probes, nullptr);
}
