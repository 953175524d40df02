/* SPDX-License-Identifier: MIT
 *
 * A leader that its program ends lets another node lead first. The election timeout is so long that
 * the others could not elect one by themselves.
 */
#include "unit/library/embed/embed_fixture.h"

enum { NODES = 3, HOUR_S = 3600 };

static struct raft_server *open_node(uint32_t i)
{
    char path[96];
    struct raft_server_place others[NODES - 1];
    struct raft_server_config config = make_config(make_probe(), make_gate());
    for (uint32_t j = 0; j < NODES - 1; j++) {
        uint32_t other = (i + 1 + j) % NODES;
        others[j] = (struct raft_server_place){other + 1, nullptr, endpoints[other]};
    }
    (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
    config.working_dir = path;
    config.self = (struct raft_server_place){.id = i + 1, .endpoint = endpoints[i]};
    config.others = others;
    config.others_count = NODES - 1;
    config.election_timeout = (raft_time)HOUR_S * 1000000;
    config.forward = true;
    return open_server(&config);
}

static void campaign(void *context, struct raft_node *node)
{
    (void)context;
    raft_node_campaign(node);
}

static void add(struct raft_server *server)
{
    uint64_t sum = 0;
    const struct raft_server_wait wait = {TIMEOUT_MS, &sum, sizeof sum};
    struct raft_server_reply reply;
    assert_int_equal(raft_server_call(server, (struct raft_span){"a", 1}, &wait, &reply), RAFT_OK);
    assert_int_equal(reply.status, RAFT_REPLY_OK);
}

static void a_leader_that_ends_hands_over(void **state)
{
    struct raft_server *servers[NODES];
    pthread_t threads[NODES];
    char path[96];
    (void)state;
    for (uint32_t i = 0; i < NODES; i++) {
        servers[i] = open_node(i);
        threads[i] = start_loop(servers[i]);
    }
    assert_int_equal(raft_server_post(servers[0], campaign, nullptr), RAFT_OK);
    for (uint32_t i = 0; i < NODES; i++) {
        add(servers[i]);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        end_loop(&servers[i], threads[i]);
        if (i == 0) {
            add(servers[1]);
        }
        (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
        remove_files(path);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_leader_that_ends_hands_over, make_directory,
                                        remove_directory),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
