/* SPDX-License-Identifier: MIT
 *
 * Host names that are slow, late, shared, of IPv6, or have several addresses. The name server is a
 * table in this file. All of 127.0.0.0/8 belongs to this host, which sends from 127.0.0.1.
 */
#include <netdb.h>
#include <poll.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <sys/epoll.h>

#include "base/clock.h"
#include "server/resolver.h"
#include "unit/library/embed/embed_fixture.h"
#include "unit/skip.h"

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
    {"unrouted.test", "::1"},     {"lost.test", "255.255.255.255"},
    {"dual.test", "127.0.0.9"},   {"dual.test", "::1"},
};

static atomic_bool is_zone_empty;
static sem_t slow_answers;
static atomic_uint lookups;
static atomic_uint turns; /* of the loops of all nodes */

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
    *list = nullptr;
    atomic_fetch_add(&lookups, 1);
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
    return *list != nullptr ? 0 : EAI_NONAME;
}

void freeaddrinfo(struct addrinfo *list)
{
    while (list != nullptr) {
        struct addrinfo *next = list->ai_next;
        free(list);
        list = next;
    }
}

int epoll_wait(int fd, struct epoll_event *events, int count, int ms)
{
    atomic_fetch_add(&turns, 1);
    return epoll_pwait(fd, events, count, ms, nullptr);
}

static void need_ipv6(void)
{
    const union raft_socket_address loopback = {
        .v6 = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT}};
    if (!raft_resolver_is_local(&loopback)) {
        SKIP("this system has no IPv6 loopback address");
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

/* Each member may have two names. */
static void the_places_of_questions_come_back(void **state)
{
    enum { PLACES = 2 * RAFT_NODES_MAX };
    struct raft_resolver *resolver = raft_resolver_create(AF_INET);
    struct pollfd watched = {.fd = raft_resolver_fd(resolver), .events = POLLIN};
    struct raft_resolved answer;
    (void)state;
    for (int round = 0; round < 2; round++) {
        atomic_store(&lookups, 0);
        for (int i = 0; i < 2 * (PLACES + 1); i++) { /* Each name twice, and one too many. */
            (void)snprintf(answer.name, sizeof answer.name, "slow%d.test", i / 2);
            raft_resolver_ask(resolver, answer.name, false);
        }
        uint64_t sum = 0;
        for (int i = 0; i < PLACES; i++) {
            assert_int_equal(sem_post(&slow_answers), 0);
            answer = await_answer(resolver);
            assert_string_equal(answer.why, gai_strerror(EAI_NONAME));
            sum += strtoull(answer.name + strlen("slow"), nullptr, 10);
        }
        assert_int_equal(sum, PLACES * (PLACES - 1) / 2);
        assert_int_equal(atomic_load(&lookups), PLACES);
        assert_false(raft_resolver_take(resolver, &answer));
        assert_int_equal(poll(&watched, 1, 0), 0); /* Else the node's loop would never sleep. */
    }
    raft_resolver_free(&resolver);
}

static void a_name_without_a_route_has_its_first_address(void **state)
{
    struct raft_resolver *resolver = raft_resolver_create(AF_INET);
    (void)state;
    raft_resolver_ask(resolver, "lost.test", false);
    const struct raft_resolved answer = await_answer(resolver);
    assert_int_equal(answer.count, 1);
    assert_int_equal(answer.addresses[0].v4.sin_addr.s_addr, INADDR_BROADCAST);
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
    const char *seen[NODES]; /* in that of the other one; nullptr = the same */
    bool is_late;
    const uint8_t *key;
    bool idles; /* checks what the nodes do without commands */
};

static sem_t misses[NODES]; /* lines that say so */
static atomic_uint errors;

static void note_line(void *context, enum raft_line_level level, raft_id node, const char *text)
{
    (void)context;
    atomic_fetch_add(&errors, level == RAFT_LINE_ERROR);
    if (strstr(text, "has no address") != nullptr) {
        assert_int_equal(sem_post(&misses[node - 1]), 0);
    }
}

static struct raft_server *open_node(const struct hosts *hosts, enum raft_transport transport,
                                     uint32_t i, const char *path)
{
    char own[64];
    char seen[64];
    const char *host = hosts->seen[1 - i] != nullptr ? hosts->seen[1 - i] : hosts->own[1 - i];
    (void)snprintf(own, sizeof own, "%s%s", hosts->own[i], strchr(endpoints[i], ':'));
    (void)snprintf(seen, sizeof seen, "%s%s", host, strchr(endpoints[1 - i], ':'));
    const struct raft_server_place other = {2 - i, nullptr, seen};
    struct raft_server_config config = make_config(make_probe(), make_gate());
    config.working_dir = path;
    config.self = (struct raft_server_place){.id = i + 1, .endpoint = own};
    config.others = &other;
    config.others_count = 1;
    config.election_timeout = 50000;
    config.heartbeat_interval = 5000;
    config.transport = transport;
    config.key = hosts->key;
    config.key_file = hosts->key != nullptr ? nullptr : "none";
    config.lines.write = note_line;
    return open_server(&config);
}

/* The limits grow with the time that has really passed, so a busy machine does not break them. */
static void check_idle_cost(void)
{
    enum { TURNS_PER_MS = 4, MS_PER_LOOKUP = 10 }; /* A heartbeat is sent every 5 ms. */
    uint64_t began = raft_clock_ms();
    atomic_store(&turns, 0);
    atomic_store(&lookups, 0);
    assert_int_equal(poll(nullptr, 0, 150), 0);
    unsigned turned = atomic_load(&turns);
    unsigned looked = atomic_load(&lookups);
    uint64_t ms = raft_clock_ms() - began;
    assert_in_range(turned, 0, TURNS_PER_MS * ms);
    assert_in_range(looked, 0, ms / MS_PER_LOOKUP);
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
            if (hosts->idles) { /* first with a leader, then alone */
                check_idle_cost();
            }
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
    static const uint8_t key[RAFT_KEY_BYTES] = {1};
    check_hosts(&(struct hosts){.own = {"second.test", "second.test"}});
    check_hosts(&(struct hosts){.own = {"second.test", "second.test"}, .key = key});
}

static void the_addresses_of_a_name_are_tried_in_turn(void **state)
{
    (void)state;
    check_hosts(
        &(struct hosts){.own = {"127.0.0.1", "127.0.0.1"}, .seen = {"two.test", "two.test"}});
}

/* n3 is a silent socket at the last address of its name. n1 and n2 are a majority, but must ask
 * there before they found a cluster. is_late: the name has no address until n2 runs. */
static void check_founding(const char *name, int family, bool is_late)
{
    struct raft_server *servers[NODES];
    pthread_t threads[NODES];
    char paths[NODES][96];
    char silent[64];
    char byte;
    struct raft_endpoint last = {.port =
                                     (uint16_t)strtol(strchr(endpoints[2], ':') + 1, nullptr, 10)};
    union raft_socket_address address;
    (void)snprintf(last.host, sizeof last.host, "%s", family == AF_INET ? "127.0.0.1" : "::1");
    (void)snprintf(silent, sizeof silent, "%s:%u", name, last.port);
    assert_int_equal(raft_endpoint_parse(&last, &address), RAFT_OK);
    int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(fd, &address.any, raft_endpoint_bytes(&address)), 0);
    atomic_store(&is_zone_empty, is_late);
    for (uint32_t i = 0; i < NODES; i++) {
        char own[64];
        const struct raft_server_place others[] = {
            {2 - i, nullptr, endpoints[1 - i]},
            {3, nullptr, is_late && i == 1 ? "127.0.0.9:9" : silent}};
        struct raft_server_config config = make_config(make_probe(), nullptr);
        (void)snprintf(paths[i], sizeof paths[i], "%s/n%u", directory, i + 1);
        (void)snprintf(own, sizeof own, "both.test%s", strchr(endpoints[i], ':'));
        config.working_dir = paths[i];
        config.self = (struct raft_server_place){.id = i + 1, .endpoint = own};
        config.others = others;
        config.others_count = 2;
        config.election_timeout = 50000;
        config.heartbeat_interval = 5000;
        config.lines.write = note_line;
        assert_int_equal(sem_init(&misses[i], 0, 0), 0);
        servers[i] = open_server(&config);
    }
    threads[0] = start_loop(servers[0]);
    for (int i = 0; is_late && i < 2; i++) { /* its own name, and that of n3 */
        assert_int_equal(sem_wait(&misses[0]), 0);
    }
    atomic_store(&is_zone_empty, false);
    threads[1] = start_loop(servers[1]);
    assert_int_equal(raft_server_wait_leader(servers[0], TIMEOUT_MS, nullptr, nullptr), RAFT_OK);
    assert_int_equal(recv(fd, &byte, 1, 0), 1);
    assert_int_equal(close(fd), 0);
    for (uint32_t i = 0; i < NODES; i++) {
        end_loop(&servers[i], threads[i]);
        remove_files(paths[i]);
    }
}

static void founders_first_ask_at_each_address_of_a_name(void **state)
{
    (void)state;
    check_founding("two.test", AF_INET, false);
    check_founding("two.test", AF_INET, true);
    need_ipv6();
    check_founding("dual.test", AF_INET6, false);
}

/* The others of a grown cluster look a silent name up again after 4 to 8 election timeouts. */
static void an_only_founder_with_a_name_gives_the_others_time(void **state)
{
    char own[64];
    struct raft_server_config config = make_config(make_probe(), nullptr);
    (void)state;
    (void)snprintf(own, sizeof own, "second.test%s", strchr(endpoints[0], ':'));
    config.self.endpoint = own;
    uint64_t began = raft_clock_ms();
    struct raft_server *server = open_server(&config);
    pthread_t thread = start_loop(server);
    assert_int_equal(raft_server_wait_leader(server, TIMEOUT_MS, nullptr, nullptr), RAFT_OK);
    assert_true(raft_clock_ms() - began >= 16 * config.election_timeout / 1000); /* a lower limit */
    end_loop(&server, thread);
}

static void idle_nodes_sleep_and_rarely_ask_for_names(void **state)
{
    static const uint8_t key[RAFT_KEY_BYTES] = {1};
    (void)state;
    check_hosts(&(struct hosts){.own = {"127.0.0.2", "127.0.0.3"}, .idles = true});
    check_hosts(&(struct hosts){.own = {"second.test", "third.test"}, .idles = true});
    check_hosts(&(struct hosts){.own = {"second.test", "third.test"}, .idles = true, .key = key});
    assert_true(atomic_load(&turns) > 0); /* The loops use this file's epoll_wait(). */
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_names_do_not_delay_another_one),
        cmocka_unit_test(ipv6_is_asked_if_ipv4_is_of_no_use),
        cmocka_unit_test(the_places_of_questions_come_back),
        cmocka_unit_test(a_name_without_a_route_has_its_first_address),
        CASE(names_of_ipv6_may_come_late),
        CASE(the_own_name_does_not_choose_the_family),
        CASE(a_node_sends_from_the_address_of_its_name),
        CASE(a_node_sends_from_its_own_address),
        CASE(nodes_may_share_a_name),
        CASE(founders_first_ask_at_each_address_of_a_name),
        CASE(an_only_founder_with_a_name_gives_the_others_time),
        CASE(idle_nodes_sleep_and_rarely_ask_for_names),
        CASE(the_addresses_of_a_name_are_tried_in_turn),
    };
    assert_int_equal(sem_init(&slow_answers, 0, 0), 0);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
