/* SPDX-License-Identifier: MIT
 *
 * A node that comes back at another address: its name is looked up again when it asks for votes.
 * The election timeout is so long that nothing else happens in time.
 */
#include <netdb.h>
#include <stdatomic.h>

#include "unit/library/embed/embed_fixture.h"

enum { NODES = 3, HOUR_S = 3600 };

static const uint8_t key[RAFT_KEY_BYTES];
static atomic_bool has_moved;

/* Takes the place of the system's function. There is only one name. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **list)
{
    struct {
        struct addrinfo info;
        struct sockaddr_in address;
    } *found = calloc(1, sizeof *found);
    (void)service;
    (void)hints;
    assert_non_null(found);
    assert_string_equal(name, "moved.example");
    found->address.sin_family = AF_INET;
    found->address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + (atomic_load(&has_moved) ? 1 : 2));
    found->info.ai_family = AF_INET;
    found->info.ai_addrlen = sizeof found->address;
    found->info.ai_addr = (struct sockaddr *)&found->address;
    *list = &found->info;
    return 0;
}

void freeaddrinfo(struct addrinfo *list)
{
    free(list);
}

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
    config.transport = RAFT_TRANSPORT_TCP;
    config.key_file = nullptr;
    config.key = key;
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

static void a_node_at_another_address_is_found(void **state)
{
    struct raft_server *servers[NODES];
    pthread_t threads[NODES];
    char path[96];
    char port[8];
    (void)state;
    (void)snprintf(port, sizeof port, "%s", strchr(endpoints[NODES - 1], ':'));
    (void)snprintf(endpoints[NODES - 1], sizeof endpoints[0], "moved.example%s", port);
    for (uint32_t i = 0; i < NODES; i++) {
        if (i == NODES - 1) {
            atomic_store(&has_moved, true);
            (void)snprintf(endpoints[i], sizeof endpoints[i], "127.0.0.2%s", port);
        }
        servers[i] = open_node(i);
        threads[i] = start_loop(servers[i]);
        if (i > 0) { /* The first two can elect one of them. */
            assert_int_equal(raft_server_post(servers[i], campaign, nullptr), RAFT_OK);
            add(servers[i]);
        }
    }
    for (uint32_t i = 0; i < NODES; i++) {
        end_loop(&servers[i], threads[i]);
        (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
        remove_files(path);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_node_at_another_address_is_found, make_directory,
                                        remove_directory),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
