/* SPDX-License-Identifier: MIT
 *
 * Three embedded nodes and a client that use TCP and a key. The client goes on when the leader has
 * ended.
 */
#include "unit/library/embed/embed_fixture.h"

#include "base/hash.h"
#include "client/client.h"
#include "spec/reserve.h"

enum { NODES = 3 };

static const struct raft_keys keys = {1, {{7, 7, 7}}};

struct cluster {
    struct raft_server *servers[NODES];
    pthread_t threads[NODES];
    struct raft_endpoint endpoints[NODES];
    int held[NODES]; /* sockets that reserve the ports */
    struct raft_client *client;
};

static void reserve_port(struct cluster *cluster, uint32_t i)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    struct raft_endpoint *endpoint = &cluster->endpoints[i];
    *endpoint = (struct raft_endpoint){.id = i + 1, .host = "127.0.0.1"};
    assert_int_equal(
        raft_reserve_port(RAFT_RESERVE_TCP, endpoint, &cluster->held[i], message, sizeof message),
        RAFT_OK);
    raft_reserve_share(RAFT_RESERVE_TCP, cluster->held[i], true);
    assert_int_equal(getsockname(cluster->held[i], &address.any, &bytes), 0);
    endpoint->port = ntohs(address.v4.sin_port);
    raft_endpoint_text(endpoint, endpoints[i], sizeof endpoints[i]);
}

static void start_node(struct cluster *cluster, uint32_t i)
{
    const struct raft_server_place others[] = {{(i + 1) % 3 + 1, nullptr, endpoints[(i + 1) % 3]},
                                               {(i + 2) % 3 + 1, nullptr, endpoints[(i + 2) % 3]}};
    struct raft_server_config config = raft_server_defaults();
    config.cluster = "embed";
    config.working_dir = directory;
    config.log = &make_gate()->base;
    config.app = raft_app_bank_create();
    config.self = (struct raft_server_place){.id = i + 1, .endpoint = endpoints[i]};
    config.others = others;
    config.others_count = 2;
    config.election_timeout = 200000;
    config.heartbeat_interval = 20000;
    config.key = keys.list[0];
    config.transport = RAFT_TRANSPORT_TCP;
    cluster->servers[i] = open_server(&config);
    cluster->threads[i] = start_loop(cluster->servers[i]);
}

static void open_client(struct cluster *cluster)
{
    const struct raft_client_options options = {
        .cluster = raft_hash_bytes(RAFT_HASH_SEED, "embed", strlen("embed")),
        .endpoints = cluster->endpoints,
        .endpoints_count = NODES,
        .client = {1},
        .seq = 1,
        .serializer = raft_serializer_msgpack(),
        .transport = RAFT_TRANSPORT_TCP,
        .keys = &keys,
    };
    assert_int_equal(raft_client_open(&options, &cluster->client, message, sizeof message),
                     RAFT_OK);
}

/* Credits 1 and returns the balance. */
static int64_t credit(struct cluster *cluster, raft_id *leader)
{
    uint8_t bytes[RAFT_BANK_COMMAND_BYTES_MAX];
    const struct raft_bank_command what = {RAFT_BANK_CREDIT, 1};
    struct raft_client_answer answer;
    struct raft_bank_result result;
    raft_client_call(cluster->client,
                     (struct raft_span){bytes, raft_bank_encode(&what, bytes, sizeof bytes)}, 0, 0,
                     TIMEOUT_MS, &answer);
    if (answer.outcome != RAFT_CLIENT_OK) {
        fail_msg("%s", answer.why);
    }
    assert_true(raft_bank_result(answer.result, &result));
    *leader = answer.node;
    return result.balance;
}

static void a_client_goes_on_with_the_next_leader(void **state)
{
    struct cluster cluster = {.client = nullptr};
    raft_id leader;
    (void)state;
    for (uint32_t i = 0; i < NODES; i++) {
        reserve_port(&cluster, i);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        start_node(&cluster, i);
    }
    open_client(&cluster);
    assert_int_equal(credit(&cluster, &leader), 1);
    assert_int_equal(credit(&cluster, &leader), 2);
    end_loop(&cluster.servers[leader - 1], cluster.threads[leader - 1]);
    assert_int_equal(credit(&cluster, &leader), 3);
    for (uint32_t i = 0; i < NODES; i++) {
        if (cluster.servers[i] != nullptr) {
            end_loop(&cluster.servers[i], cluster.threads[i]);
        }
        assert_int_equal(close(cluster.held[i]), 0);
    }
    raft_client_close(&cluster.client);
}

static void an_unknown_transport_is_refused(void **state)
{
    struct probe_app *app = make_probe();
    struct raft_server_config config = make_config(app, nullptr);
    (void)state;
    config.transport = RAFT_TRANSPORT_COUNT;
    assert_int_equal(raft_server_check(&config, message, sizeof message), RAFT_INVALID);
    assert_string_equal(message, "transport: expected RAFT_TRANSPORT_UDP or RAFT_TRANSPORT_TCP");
    raft_app_destroy(&config.app);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_client_goes_on_with_the_next_leader, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(an_unknown_transport_is_refused, make_directory,
                                        remove_directory),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
