/* SPDX-License-Identifier: MIT
 *
 * Host names that are slow, late, shared, of IPv6, or have several addresses. The name server is a
 * table in this file. All of 127.0.0.0/8 belongs to this host, which sends from 127.0.0.1.
 */
#include <netdb.h>
#include <poll.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "server/resolver.h"
#include "unit/embed_fixture.h"

enum { NODES = 2 };

/* An IPv4 socket cannot send to the broadcast address without an option: it has no route. */
static const struct {
    const char *name;
    const char *address;
} zone[] = {
    {"second.test", "127.0.0.2"}, {"third.test", "127.0.0.3"},
    {"six.test", "::1"},          {"two.test", "127.0.0.9"},
    {"two.test", "127.0.0.1"},    {"both.test", "127.0.0.1"},
    {"both.test", "::1"},         {"unrouted.test", "255.255.255.255"},
    {"unrouted.test", "::1"},
};

static atomic_bool is_zone_empty;
static sem_t slow_answers;

struct found {
    struct addrinfo info;
    union raft_socket_address address;
};

/* Takes the place of the system's function. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **list)
{
    struct addrinfo **end = list;
    (void)service;
    *list = NULL;
    while (strncmp(name, "slow", 4) == 0 && sem_wait(&slow_answers) != 0) {
    }
    for (size_t i = 0; !atomic_load(&is_zone_empty) && i < sizeof zone / sizeof zone[0]; i++) {
        struct raft_endpoint endpoint = {.id = 0};
        union raft_socket_address address;
        (void)snprintf(endpoint.host, sizeof endpoint.host, "%s", zone[i].address);
        if (strcmp(zone[i].name, name) == 0 &&
            raft_endpoint_parse(&endpoint, &address) == RAFT_OK &&
            address.any.sa_family == hints->ai_family) {
            struct found *found = calloc(1, sizeof *found);
            found->address = address;
            found->info.ai_addrlen = raft_endpoint_bytes(&address);
            found->info.ai_addr = &found->address.any;
            *end = &found->info;
            end = &found->info.ai_next;
        }
    }
    return *list != NULL ? 0 : EAI_NONAME;
}

void freeaddrinfo(struct addrinfo *list)
{
    while (list != NULL) {
        struct addrinfo *next = list->ai_next;
        free(list);
        list = next;
    }
}

static void need_ipv6(void)
{
    const union raft_socket_address loopback = {
        .v6 = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT}};
    if (!raft_resolver_is_own(&loopback)) {
        skip();
    }
}

/* -- the resolver -------------------------------------------------------------------------------*/

static struct raft_resolved await_answer(struct raft_resolver *resolver)
{
    struct raft_resolved answer;
    struct pollfd watched = {.fd = raft_resolver_fd(resolver), .events = POLLIN};
    while (!raft_resolver_take(resolver, &answer)) {
        assert_int_equal(poll(&watched, 1, TIMEOUT_MS), 1);
    }
    return answer;
}

static void slow_names_do_not_delay_another_one(void **state)
{
    struct raft_resolver *resolver = raft_resolver_create(AF_INET);
    (void)state;
    raft_resolver_ask(resolver, "slow1.test", false);
    raft_resolver_ask(resolver, "slow2.test", false);
    raft_resolver_ask(resolver, "second.test", false);
    struct raft_resolved answer = await_answer(resolver);
    assert_string_equal(answer.name, "second.test");
    assert_int_equal(answer.count, 1);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(sem_post(&slow_answers), 0);
        assert_int_equal(await_answer(resolver).count, 0);
    }
    raft_resolver_free(&resolver);
}

static void ipv6_is_asked_if_ipv4_is_of_no_use(void **state)
{
    static const struct {
        const char *name;
        bool wants_all;
        uint32_t count;
        int first;
    } cases[] = {{"both.test", false, 1, AF_INET},
                 {"both.test", true, 2, AF_INET},
                 {"six.test", false, 1, AF_INET6},
                 {"unrouted.test", false, 1, AF_INET6}};
    (void)state;
    need_ipv6();
    struct raft_resolver *resolver = raft_resolver_create(AF_UNSPEC);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        raft_resolver_ask(resolver, cases[i].name, cases[i].wants_all);
        struct raft_resolved answer = await_answer(resolver);
        assert_int_equal(answer.count, cases[i].count);
        assert_int_equal(answer.addresses[0].any.sa_family, cases[i].first);
    }
    raft_resolver_free(&resolver);
}

/* -- two nodes without a key --------------------------------------------------------------------*/

struct hosts {
    const char *own[NODES];  /* in the node's own configuration */
    const char *seen[NODES]; /* in that of the other one; NULL = the same */
    bool is_late;
};

static sem_t misses[NODES]; /* lines that say so */
static atomic_uint errors;

static void note_line(void *context, enum raft_line_level level, raft_id node, const char *text)
{
    (void)context;
    atomic_fetch_add(&errors, level == RAFT_LINE_ERROR);
    if (strstr(text, "has no address") != NULL) {
        assert_int_equal(sem_post(&misses[node - 1]), 0);
    }
}

static struct raft_server *open_node(const struct hosts *hosts, enum raft_transport transport,
                                     uint32_t i, const char *path)
{
    char own[64];
    char seen[64];
    const char *host = hosts->seen[1 - i] != NULL ? hosts->seen[1 - i] : hosts->own[1 - i];
    (void)snprintf(own, sizeof own, "%s%s", hosts->own[i], strchr(endpoints[i], ':'));
    (void)snprintf(seen, sizeof seen, "%s%s", host, strchr(endpoints[1 - i], ':'));
    const struct raft_server_place other = {2 - i, NULL, seen};
    struct raft_server_config config = make_config(make_probe(), make_gate());
    config.working_dir = path;
    config.self = (struct raft_server_place){.id = i + 1, .endpoint = own};
    config.others = &other;
    config.others_count = 1;
    config.election_timeout = 50000;
    config.heartbeat_interval = 5000;
    config.transport = transport;
    config.lines.write = note_line;
    return open_server(&config);
}

/* Both nodes are needed for a command. */
static void check_hosts(const struct hosts *hosts)
{
    for (int transport = 0; transport < RAFT_TRANSPORT_COUNT; transport++) {
        struct raft_server *servers[NODES];
        pthread_t threads[NODES];
        char paths[NODES][96];
        find_ports(endpoints, NODES);
        atomic_store(&is_zone_empty, hosts->is_late);
        for (uint32_t i = 0; i < NODES; i++) {
            (void)snprintf(paths[i], sizeof paths[i], "%s/n%u", directory, i + 1);
            assert_int_equal(sem_init(&misses[i], 0, 0), 0);
            servers[i] = open_node(hosts, (enum raft_transport)transport, i, paths[i]);
            threads[i] = start_loop(servers[i]);
        }
        for (uint32_t i = 0; hosts->is_late && i < 2 * NODES; i++) { /* Each misses both names. */
            assert_int_equal(sem_wait(&misses[i % NODES]), 0);
        }
        atomic_store(&is_zone_empty, false);
        assert_true(call_leader(servers, "a") > 0);
        for (uint32_t i = 0; i < NODES; i++) {
            end_loop(&servers[i], threads[i]);
            assert_int_equal(atomic_load(&errors), 0);
            remove_files(paths[i]);
        }
    }
}

static void names_of_ipv6_may_come_late(void **state)
{
    (void)state;
    need_ipv6();
    check_hosts(&(struct hosts){.own = {"six.test", "six.test"}, .is_late = true});
}

/* Debian gives a host's own name an IPv4 address of the loopback. */
static void the_own_name_does_not_choose_the_family(void **state)
{
    (void)state;
    need_ipv6();
    check_hosts(
        &(struct hosts){.own = {"second.test", "third.test"}, .seen = {"six.test", "six.test"}});
}

static void a_node_sends_from_the_address_of_its_name(void **state)
{
    (void)state;
    check_hosts(&(struct hosts){.own = {"second.test", "third.test"}});
    check_hosts(&(struct hosts){.own = {"second.test", "third.test"}, .is_late = true});
}

static void a_node_sends_from_its_own_address(void **state)
{
    (void)state;
    check_hosts(&(struct hosts){.own = {"127.0.0.2", "127.0.0.3"}});
}

static void nodes_may_share_a_name(void **state)
{
    (void)state;
    check_hosts(&(struct hosts){.own = {"second.test", "second.test"}});
}

static void the_addresses_of_a_name_are_tried_in_turn(void **state)
{
    (void)state;
    check_hosts(
        &(struct hosts){.own = {"127.0.0.1", "127.0.0.1"}, .seen = {"two.test", "two.test"}});
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_names_do_not_delay_another_one),
        cmocka_unit_test(ipv6_is_asked_if_ipv4_is_of_no_use),
        CASE(names_of_ipv6_may_come_late),
        CASE(the_own_name_does_not_choose_the_family),
        CASE(a_node_sends_from_the_address_of_its_name),
        CASE(a_node_sends_from_its_own_address),
        CASE(nodes_may_share_a_name),
        CASE(the_addresses_of_a_name_are_tried_in_turn),
    };
    assert_int_equal(sem_init(&slow_answers, 0, 0), 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
