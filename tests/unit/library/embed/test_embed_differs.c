/* SPDX-License-Identifier: MIT
 *
 * Three embedded nodes, of which one needs a person: its app is not deterministic, it has another
 * key, it came back without its data, or it was removed from the cluster. It must say so.
 */
#include <semaphore.h>
#include <time.h>

#include "unit/library/embed/embed_fixture.h"

enum { NODES = 3 };

struct cluster {
    struct raft_server *servers[NODES];
    pthread_t threads[NODES];
    sem_t found;          /* the odd node has reported it */
    raft_id odd;          /* 0 = any node */
    const char *expected; /* a part of its report */
    uint64_t sum;         /* its state at the start */
    const uint8_t *key;   /* its key; the others have one with zeros */
    bool is_on_disk;      /* the logs; else they are in memory */
};

static const uint8_t usual_key[RAFT_KEY_BYTES];

static void note_line(void *context, enum raft_line_level level, raft_id node, const char *text)
{
    struct cluster *cluster = context;
    (void)level;
    if ((cluster->odd == 0 || node == cluster->odd) && strstr(text, cluster->expected) != nullptr) {
        assert_int_equal(sem_post(&cluster->found), 0);
    }
}

static void start_node(struct cluster *cluster, uint32_t i)
{
    char path[96];
    struct raft_server_place others[NODES - 1];
    struct raft_server_config config =
        make_config(make_probe(), cluster->is_on_disk ? nullptr : make_gate());
    bool is_odd = i + 1 == cluster->odd;
    for (uint32_t j = 0; j < NODES - 1; j++) {
        uint32_t other = (i + 1 + j) % NODES;
        others[j] = (struct raft_server_place){other + 1, nullptr, endpoints[other]};
    }
    (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
    config.working_dir = path;
    config.self = (struct raft_server_place){.id = i + 1, .endpoint = endpoints[i]};
    config.others = others;
    config.others_count = NODES - 1;
    config.election_timeout = 200000;
    config.heartbeat_interval = 20000;
    config.lines = (struct raft_server_lines){note_line, cluster};
    config.key_file = nullptr;
    config.key = is_odd && cluster->key != nullptr ? cluster->key : usual_key;
    ((struct probe_app *)config.app)->sum = is_odd ? cluster->sum : 0;
    cluster->servers[i] = open_server(&config);
    cluster->threads[i] = start_loop(cluster->servers[i]);
}

static void start_nodes(struct cluster *cluster)
{
    assert_int_equal(sem_init(&cluster->found, 0, 0), 0);
    for (uint32_t i = 0; i < NODES; i++) {
        start_node(cluster, i);
    }
}

static void wait_for_report(struct cluster *cluster)
{
    while (sem_wait(&cluster->found) != 0) {
        assert_int_equal(errno, EINTR);
    }
}

static void remove_node(uint32_t i)
{
    char path[96];
    (void)snprintf(path, sizeof path, "%s/n%u", directory, i + 1);
    remove_files(path);
}

static void end_nodes(struct cluster *cluster)
{
    for (uint32_t i = 0; i < NODES; i++) {
        end_loop(&cluster->servers[i], cluster->threads[i]);
        remove_node(i);
    }
    assert_int_equal(sem_destroy(&cluster->found), 0);
}

static uint32_t count_trouble(struct raft_server *server, enum raft_server_trouble trouble)
{
    struct raft_server_error errors[RAFT_ERRORS_KEPT];
    uint32_t count = raft_server_errors(server, false, errors);
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        found += errors[i].trouble == trouble ? 1 : 0;
    }
    return found;
}

static void the_node_that_differs_knows_it(void **state)
{
    struct cluster cluster = {.odd = 3, .sum = 100, .expected = ". Replace n3"};
    (void)state;
    start_nodes(&cluster);
    (void)call_leader(cluster.servers, "abc");
    wait_for_report(&cluster);
    assert_int_equal(count_trouble(cluster.servers[2], RAFT_TROUBLE_STATE_DIFFERS), 1);
    end_nodes(&cluster);
}

static void a_node_with_another_key_says_so(void **state)
{
    static const uint8_t key[RAFT_KEY_BYTES] = {1};
    struct cluster cluster = {.odd = 3, .key = key, .expected = "all nodes need the same key"};
    (void)state;
    start_nodes(&cluster);
    wait_for_report(&cluster);
    assert_int_equal(count_trouble(cluster.servers[2], RAFT_TROUBLE_OTHER_KEY), 1);
    end_nodes(&cluster);
}

static raft_id find_leader(struct raft_server *server)
{
    raft_id leader = 0;
    assert_int_equal(raft_server_wait_leader(server, TIMEOUT_MS, &leader, nullptr), RAFT_OK);
    return leader;
}

static bool can_read(struct raft_server *server)
{
    uint64_t sum = 0;
    const struct raft_server_wait wait = {TIMEOUT_MS, &sum, sizeof sum};
    struct raft_server_reply reply;
    assert_int_equal(raft_server_ask(server, (struct raft_span){0}, &wait, &reply), RAFT_OK);
    return reply.status == RAFT_REPLY_OK;
}

/* Returns a leader from which all nodes have heard of committed entries: they can read them. */
static raft_id find_known_leader(struct cluster *cluster)
{
    raft_id leader;
    uint32_t known;
    do {
        leader = find_leader(cluster->servers[0]);
        for (known = 0; known < NODES && can_read(cluster->servers[known]);) {
            known++;
        }
    } while (known < NODES || find_leader(cluster->servers[0]) != leader);
    return leader;
}

static bool has_verdict_file(void)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/n3/state_differs", directory);
    return access(path, F_OK) == 0;
}

static void restart_third(struct cluster *cluster, const char *expected)
{
    end_loop(&cluster->servers[2], cluster->threads[2]);
    while (sem_trywait(&cluster->found) == 0) {
    }
    cluster->expected = expected;
    start_node(cluster, 2);
    wait_for_report(cluster);
}

/* The last process computes the right state from the same entries. */
static void a_difference_lasts_until_the_states_are_equal(void **state)
{
    struct cluster cluster = {.odd = 3, .sum = 100, .expected = ". Replace n3", .is_on_disk = true};
    (void)state;
    start_nodes(&cluster);
    (void)call_leader(cluster.servers, "abc");
    wait_for_report(&cluster);
    assert_true(has_verdict_file());
    restart_third(&cluster, "before this start");
    assert_int_not_equal(find_leader(cluster.servers[2]), 3);
    assert_false(can_read(cluster.servers[2]));
    assert_true(has_verdict_file());
    cluster.sum = 0;
    restart_third(&cluster, "no longer known to differ");
    assert_false(has_verdict_file());
    while (!can_read(cluster.servers[2])) {
    }
    end_nodes(&cluster);
}

/* It led, so no other node has an acknowledgement of it. Its log is in memory. */
static void a_node_without_its_data_says_so(void **state)
{
    struct cluster cluster = {.expected = " came back without its data"};
    (void)state;
    start_nodes(&cluster);
    raft_id leader = find_known_leader(&cluster);
    end_loop(&cluster.servers[leader - 1], cluster.threads[leader - 1]);
    start_node(&cluster, leader - 1);
    wait_for_report(&cluster); /* the node's own .. */
    wait_for_report(&cluster); /* .. and that of the new leader */
    assert_int_equal(count_trouble(cluster.servers[leader - 1], RAFT_TROUBLE_DATA_LOST), 1);
    end_nodes(&cluster);
}

/* With a log on disk it needs no person, and nothing is left of the loss. */
static void an_emptied_node_gets_its_vote_again(void **state)
{
    struct cluster cluster = {.expected = " has caught up after the loss", .is_on_disk = true};
    (void)state;
    start_nodes(&cluster);
    for (int round = 0; round < 2; round++) {
        raft_id leader = find_known_leader(&cluster);
        end_loop(&cluster.servers[leader - 1], cluster.threads[leader - 1]);
        remove_node(leader - 1);
        start_node(&cluster, leader - 1);
        wait_for_report(&cluster); /* the notice .. */
        wait_for_report(&cluster); /* .. and the event */
        assert_int_equal(count_trouble(cluster.servers[leader - 1], RAFT_TROUBLE_DATA_LOST), 1);
    }
    (void)find_known_leader(&cluster);
    for (uint32_t i = 0; i < NODES; i++) {
        end_loop(&cluster.servers[i], cluster.threads[i]);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        start_node(&cluster, i);
        assert_int_equal(count_trouble(cluster.servers[i], RAFT_TROUBLE_DATA_LOST), 0);
    }
    (void)find_known_leader(&cluster);
    end_nodes(&cluster);
}

/* The longer list would let the two others found a cluster of their own. */
static void the_only_founder_refuses_a_longer_list(void **state)
{
    const struct raft_server_place others[] = {{2, nullptr, endpoints[1]},
                                               {3, nullptr, endpoints[2]}};
    struct raft_server_config config = make_config(make_probe(), nullptr);
    struct raft_server *server = open_server(&config);
    pthread_t thread = start_loop(server);
    (void)state;
    (void)call(server, "abc");
    end_loop(&server, thread);
    config = make_config(make_probe(), nullptr);
    config.others = others;
    config.others_count = 2;
    server = open_server(&config);
    assert_int_equal(raft_server_start(server, message, sizeof message), RAFT_INVALID);
    assert_non_null(strstr(message, "n1 bootstrapped alone"));
    raft_server_free(&server);
    config = make_config(make_probe(), nullptr);
    server = open_server(&config);
    thread = start_loop(server);
    (void)call(server, "def");
    end_loop(&server, thread);
}

static void remove_member(void *context, struct raft_node *node)
{
    struct raft_node_status status;
    raft_node_status(node, &status);
    struct raft_config target = status.core.config;
    assert_true(raft_config_set(&target, *(raft_id *)context, 0));
    (void)raft_node_change(node, &target, 0, nullptr); /* Refused if it leads no more. */
}

static void a_removed_node_is_told_so(void **state)
{
    struct cluster cluster = {.expected = "was removed from the cluster"};
    struct timespec retry;
    raft_id gone = 0;
    (void)state;
    start_nodes(&cluster);
    (void)call_leader(cluster.servers, "abc");
    do { /* The leader may change meanwhile. */
        raft_id leader = find_leader(cluster.servers[gone % NODES]); /* not the removed one */
        if (gone == 0) {
            gone = leader % NODES + 1;
        }
        assert_int_equal(raft_server_post(cluster.servers[leader - 1], remove_member, &gone),
                         RAFT_OK);
        assert_int_equal(clock_gettime(CLOCK_REALTIME, &retry), 0);
        retry.tv_sec += 2;
    } while (sem_timedwait(&cluster.found, &retry) != 0);
    assert_int_equal(count_trouble(cluster.servers[gone - 1], RAFT_TROUBLE_REMOVED), 1);
    end_nodes(&cluster);
}

struct removal {
    raft_id gone;
    bool is_done;
};

static void complete_removal(void *context, struct raft_node *node)
{
    struct removal *removal = context;
    struct raft_node_status status;
    remove_member(&removal->gone, node);
    raft_node_status(node, &status);
    removal->is_done =
        raft_config_flags(&status.core.config, removal->gone) == 0 && status.core.config_committed;
}

/* Its own log does not say it: the others do. */
static void a_node_that_was_away_is_told_of_its_removal(void **state)
{
    struct cluster cluster = {.expected = "was removed from the cluster", .is_on_disk = true};
    struct removal removal = {.is_done = false};
    (void)state;
    start_nodes(&cluster);
    raft_id leader = find_known_leader(&cluster);
    removal.gone = leader == NODES ? NODES - 1 : NODES;
    end_loop(&cluster.servers[removal.gone - 1], cluster.threads[removal.gone - 1]);
    while (!removal.is_done) {
        leader = find_leader(cluster.servers[0]);
        if (leader != removal.gone) {
            assert_int_equal(
                raft_server_post(cluster.servers[leader - 1], complete_removal, &removal), RAFT_OK);
            (void)can_read(cluster.servers[leader - 1]); /* Then the call before it is over. */
        }
    }
    start_node(&cluster, removal.gone - 1);
    wait_for_report(&cluster);
    assert_int_equal(count_trouble(cluster.servers[removal.gone - 1], RAFT_TROUBLE_REMOVED), 1);
    end_nodes(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_node_that_differs_knows_it, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_difference_lasts_until_the_states_are_equal,
                                        make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(a_node_with_another_key_says_so, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_node_without_its_data_says_so, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(the_only_founder_refuses_a_longer_list, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(an_emptied_node_gets_its_vote_again, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_removed_node_is_told_so, make_directory,
                                        remove_directory),
        cmocka_unit_test_setup_teardown(a_node_that_was_away_is_told_of_its_removal, make_directory,
                                        remove_directory),
    };
    assert_string_equal(raft_server_trouble_name(RAFT_TROUBLE_STATE_DIFFERS), "state_differs");
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
