/* SPDX-License-Identifier: MIT
 *
 * The same inputs reach a frozen node of a real server and one of the simulator. Both must list and
 * process them in the same order.
 */
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/apps.h"
#include "app/kv.h"
#include "server/internal.h"
#include "server/mailbox.h"
#include "sim/internal.h"
#include "json/json.h"

enum { STEPS_MAX = 32, T = 100 * 1000 };

/* What a host has processed, one input in each line. */
static char server_order[STEPS_MAX * RAFT_GATE_TEXT];
static char sim_order[STEPS_MAX * RAFT_GATE_TEXT];

static struct raft_shm *shm;
static struct raft_server *server;
static struct raft_comms *wire;

static void add_line(char *order, const char *kind, const char *text)
{
    size_t used = strlen(order);
    (void)snprintf(order + used, sizeof server_order - used, "%s %s\n", kind, text);
}

static void add_list(char *order, const struct raft_gate *gate)
{
    struct raft_gate_message list[STEPS_MAX];
    uint32_t count = raft_gate_list(gate, list, STEPS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        add_line(order, "waits:", list[i].text);
    }
}

static void lose_packet(void *context, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    (void)context;
    (void)packet;
    (void)address;
}

/* -- the inputs: n2 leads in term 1, n3 wants to, and a client sends a command ------------------
 */

static struct raft_packet make_message(const struct raft_message *message, uint64_t id)
{
    struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE, .from = message->from, .to = 1, .id = id, .message = *message};
    packet.message.to = 1;
    packet.message.id = id;
    return packet;
}

static void send_all(struct raft_comms *comms)
{
    static const struct raft_entry entries[] = {{.index = 1, .term = 1, .type = RAFT_ENTRY_NOOP},
                                                {.index = 2, .term = 1, .type = RAFT_ENTRY_NOOP}};
    static uint8_t bytes[64];
    const struct raft_address nowhere = {.bytes = 4};
    const struct raft_kv_command put = {.op = RAFT_KV_PUT, .key = {"k", 1}, .value = {"v", 1}};
    const struct raft_packet packets[] = {
        make_message(&(struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                            .from = 2,
                                            .term = 1,
                                            .append = {.count = 2, .entries = entries}},
                     1),
        {.kind = RAFT_PACKET_REQUEST,
         .to = 1,
         .id = 2,
         .request = {.client = "bob",
                     .seq = 2,
                     .command = {bytes, raft_kv_encode(&put, bytes, sizeof bytes)}}},
        make_message(
            &(struct raft_message){.type = RAFT_MESSAGE_VOTE,
                                   .from = 3,
                                   .term = 2,
                                   .vote = {.last_index = 9, .last_term = 1, .transfer = true}},
            3),
        make_message(
            &(struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                   .from = 2,
                                   .term = 1,
                                   .append = {.prev_index = 2, .prev_term = 1, .commit = 2}},
            4),
    };
    for (size_t i = 0; i < sizeof packets / sizeof packets[0]; i++) {
        raft_comms_memory_deliver(comms, &packets[i], &nowhere);
    }
}

/* -- the server: the test is its loop -----------------------------------------------------------
 */

static int make_server(void **state)
{
    const struct raft_log_identity identity = {.cluster = 1, .node = 1};
    char message[256] = "";
    (void)state;
    server_order[0] = sim_order[0] = '\0';
    shm = raft_shm_private(1);
    wire = raft_comms_memory_create(1, lose_packet, nullptr);
    struct raft_server_options options = {
        .node = {.core = {.id = 1,
                          .election_timeout = T,
                          .heartbeat_interval = T / 10,
                          .check_quorum = true},
                 .limits = raft_limits_default(),
                 .incarnation = 1,
                 .seed = 1,
                 .check = true},
        .shm = shm,
        .log = raft_log_memory_open(&identity),
        .udp = wire,
        .app = raft_app_make("kv"),
        .serializer = raft_serializer_msgpack(),
        .embedded = true,
        .silent = true,
    };
    raft_config_voters(&options.node.config, 3);
    assert_true(raft_shm_freeze(shm));
    server = raft_server_new(&options);
    return raft_server_start(server, message, sizeof message) == RAFT_OK ? 0 : -1;
}

static int end_server(void **state)
{
    (void)state;
    raft_server_free(&server);
    raft_shm_close(&shm);
    return 0;
}

/* Waits until the log's thread has finished what the last input has written. */
static void end_turn(void)
{
    struct pollfd finished = {.fd = raft_server_log_fd(server->log_thread), .events = POLLIN};
    raft_node_release(server->node);
    raft_server_log_release(server->log_thread);
    while (raft_server_log_work(server->log_thread) == RAFT_SERVER_WORKS) {
        assert_int_equal(poll(&finished, 1, -1), 1);
    }
}

/* Lets the node process one input. Returns its kind, and adds it to the order. */
static const char *step_server(void)
{
    static char kind[16];
    static const char *const verbs[] = {"processed ", "sent "};
    struct raft_json *request = raft_json_object();
    raft_server_turn_begin(server);
    struct raft_json *answer = raft_server_answer_step(server, request);
    end_turn();
    const struct raft_json *input = raft_json_get(answer, "input");
    const char *text = raft_json_string(input, "text", "");
    (void)snprintf(kind, sizeof kind, "%s", raft_json_string(input, "kind", "none"));
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        text += strncmp(text, verbs[i], strlen(verbs[i])) == 0 ? strlen(verbs[i]) : 0;
    }
    add_line(server_order, kind, strcmp(kind, "message") == 0 ? text : "");
    raft_json_free(&answer);
    raft_json_free(&request);
    return kind;
}

/* -- the simulator ------------------------------------------------------------------------------
 */

/* The same for n1 of a simulated cluster. */
static const char *step_sim(struct raft_sim *sim)
{
    char text[200];
    const char *kind = "message";
    assert_int_equal(raft_sim_input(sim, 1, text, sizeof text), 1);
    const char *what = text + strlen("n1 processes ");
    if (strstr(text, "n1 sends ") == text) {
        what = text + strlen("n1 sends ");
    } else if (strstr(text, "n1 learns ") == text) {
        kind = "write";
    } else if (strcmp(what, "its next timer") == 0) {
        kind = "timer";
    }
    add_line(sim_order, kind, strcmp(kind, "message") == 0 ? what : "");
    return kind;
}

static void both_hosts_take_their_inputs_in_the_same_order(void **state)
{
    struct raft_sim_options options;
    (void)state;
    raft_server_turn_begin(server);
    send_all(wire);
    add_list(server_order, server->gate);
    while (strcmp(step_server(), "timer") != 0) {
    }
    raft_sim_options_init(&options, 3, 1);
    options.pre_vote = false;
    options.forged = true;
    struct raft_sim *sim = raft_sim_create(&options);
    raft_sim_start(sim, 1);
    raft_sim_freeze(sim, RAFT_SIM_ALL);
    send_all(raft_sim_process(sim, 1)->wire);
    add_list(sim_order, raft_sim_process(sim, 1)->gate);
    while (strcmp(step_sim(sim), "timer") != 0) {
    }
    assert_string_equal(sim_order, server_order);
    raft_sim_destroy(&sim);
}

static void note_task(void *context, struct raft_node *node)
{
    *(bool *)context = node != nullptr;
}

/* A later message comes before an earlier request. */
static void a_server_takes_each_kind_in_its_turn(void **state)
{
    static uint8_t bytes[64];
    const struct raft_kv_command put = {.op = RAFT_KV_PUT, .key = {"k", 1}, .value = {"v", 1}};
    const struct raft_span command = {bytes, raft_kv_encode(&put, bytes, sizeof bytes)};
    const struct raft_address nowhere = {.bytes = 4};
    const struct raft_packet heartbeat =
        make_message(&(struct raft_message){.type = RAFT_MESSAGE_APPEND, .from = 3, .term = 2}, 1);
    bool has_run = false;
    (void)state;
    raft_server_turn_begin(server);
    assert_int_equal(raft_server_submit(server, command, nullptr, nullptr), RAFT_OK);
    assert_int_equal(raft_server_post(server, note_task, &has_run), RAFT_OK);
    assert_true(raft_mailbox_deliver(server->mailbox));
    raft_comms_memory_deliver(wire, &heartbeat, &nowhere);
    assert_false(has_run);
    for (int i = 0; i < 5; i++) {
        (void)step_server();
    }
    assert_true(has_run);
    assert_string_equal(server_order, "message heartbeat from n3: term 2, 0 after 0^0, commit 0\n"
                                      "write \n"
                                      "request \n"
                                      "request \n"
                                      "timer \n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(both_hosts_take_their_inputs_in_the_same_order, make_server,
                                        end_server),
        cmocka_unit_test_setup_teardown(a_server_takes_each_kind_in_its_turn, make_server,
                                        end_server),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
