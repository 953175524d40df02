/* SPDX-License-Identifier: MIT
 * Three nodes share a status table. The program reads a to d of their events, and cuts the leader
 * off with a fault.
 * Prints: another node leads; f1 cuts; f2 is n1>n2 delay=1ms; event 1 1 0 0 made isolate
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include <raftctl.h>

enum { NODES = 3, CLUSTER = 7 };

static struct raft_shm *shm;
static struct raft_shm_cursor cursor = {.next = 1};
static struct raft_faults faults;
static char why[256];

static void require(bool holds, const char *what)
{
    if (!holds) {
        fprintf(stderr, "events: %s: %s\n", what, why);
        _Exit(1);
    }
}

static void *run(void *server)
{
    raft_server_run(server);
    return NULL;
}

static struct raft_server *start_node(raft_id id, int port)
{
    struct raft_endpoint endpoints[NODES];
    struct raft_server_options options = {
        .node = {.core = {.id = id,
                          .election_timeout = 150000,
                          .heartbeat_interval = 15000,
                          .pre_vote = true},
                 .limits = raft_limits_default(),
                 .incarnation = id,
                 .seed = id},
        .slot = id - 1,
        .shm = shm,
        .log = raft_log_memory_open(&(struct raft_log_identity){.cluster = CLUSTER, .node = id}),
        .app = raft_app_bank_create(),
        .serializer = raft_serializer_msgpack(),
        .embedded = true,
        .silent = true};
    for (raft_id i = 0; i < NODES; i++) {
        endpoints[i] = (struct raft_endpoint){i + 1, "127.0.0.1", (uint16_t)(port + (int)i)};
        raft_config_set(&options.node.config, i + 1, RAFT_MEMBER_VOTER);
    }
    const struct raft_comms_udp_options udp = {.cluster = CLUSTER,
                                               .self = id,
                                               .incarnation = id,
                                               .endpoints = endpoints,
                                               .endpoints_count = NODES,
                                               .serializer = options.serializer};
    require(raft_comms_udp_open(&udp, &options.udp, why, sizeof why) == RAFT_OK, "open");
    struct raft_server *server = raft_server_new(&options);
    require(raft_server_start(server, why, sizeof why) == RAFT_OK, "start");
    return server;
}

static struct raft_shm_event await_event(struct raft_shm_cursor *from, uint32_t type)
{
    struct raft_shm_event event;
    for (;;) {
        uint32_t bell = raft_shm_bell(shm);
        if (!raft_shm_event_next(shm, from, &event)) {
            require(raft_shm_bell_wait(shm, bell, UINT64_C(60000000000)), "no event");
        } else if (event.type == type) {
            return event;
        }
    }
}

static struct raft_shm_event await_leader(raft_id former)
{
    struct raft_shm_event event;
    do {
        event = await_event(&cursor, RAFT_SHM_EVENT_ROLE);
    } while (event.b != RAFT_ROLE_LEADER || event.node == former);
    require(event.a == RAFT_ROLE_CANDIDATE && event.c > 0 && event.d == 0, "numbers of a role");
    return event;
}

static void make_faults(raft_id leader)
{
    const struct raft_partition_spec spec = {.kind = RAFT_PARTITION_ISOLATE,
                                             .slots = {0, 1, 2},
                                             .slots_count = NODES,
                                             .groups = {1U << (leader - 1)},
                                             .groups_count = 1};
    struct raft_fault cut = {.kind = "isolate"};
    struct raft_fault slow = {.kind = "link", .target = "n1>n2", .row = {2}};
    uint64_t id;
    slow.link.quality[RAFT_LINK_DELAY] = 1000;
    raft_faults_init(&faults);
    raft_faults_follow(&faults, (const raft_id[RAFT_NODES_MAX]){1, 2, 3});
    require(raft_partition_make(&spec, &cut, why, sizeof why) == RAFT_OK, "partition");
    require(raft_faults_add(&faults, &cut, true, &id) == RAFT_OK, "add");
    const struct raft_shm_event made = {
        .type = RAFT_SHM_EVENT_FAULT,
        .a = id,
        .b = 1,
        .data = {.change = RAFT_SHM_CHANGE_MADE, .kind = "isolate", .has_cuts = 1}};
    raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &made);
    require(raft_faults_add(&faults, &slow, false, &id) == RAFT_OK, "add");
    raft_shm_faults_write(shm, &faults);
}

int main(int argc, char **argv) /* events DIRECTORY PORT */
{
    struct raft_server *servers[NODES];
    pthread_t threads[NODES];
    char text[RAFT_FAULT_LINE];
    require(argc == 3, "usage");
    shm = raft_shm_private(CLUSTER);
    for (raft_id i = 0; i < NODES; i++) {
        servers[i] = start_node(i + 1, (int)strtol(argv[2], NULL, 10));
        require(pthread_create(&threads[i], NULL, run, servers[i]) == 0, "thread");
    }
    const struct raft_shm_event first = await_leader(0);
    make_faults(first.node);
    const struct raft_shm_event next = await_leader(first.node);
    require(next.c != first.c, "the term of the next leader");
    for (raft_id i = 0; i < NODES; i++) {
        raft_server_quit(servers[i]);
        pthread_join(threads[i], NULL);
        raft_server_free(&servers[i]);
    }
    const struct raft_shm_event made =
        await_event(&(struct raft_shm_cursor){.next = 1}, RAFT_SHM_EVENT_FAULT);
    require(made.data.change == RAFT_SHM_CHANGE_MADE && made.data.has_cuts == 1, "data of a fault");
    require(raft_faults_is_cut(&faults, raft_shm_now(shm), first.node, next.node), "cut");
    raft_fault_text(&faults.list[1], text, sizeof text);
    printf("another node leads; f%d cuts; f%d is %s; ", (int)faults.list[0].id,
           (int)faults.list[1].id, text);
    printf("event %d %d %d %d made %s\n", (int)made.a, (int)made.b, (int)made.c, (int)made.d,
           made.data.kind);
    raft_shm_close(&shm);
}
