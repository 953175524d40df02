/* SPDX-License-Identifier: MIT
 *
 * What a key costs a cluster: bench_key DIRECTORY TRANSPORT OUTSTANDING ROUNDS
 *
 * Two clusters of three nodes, one with a key, are loaded in turn, each for a moment. So other
 * programs on the machine disturb both alike. Prints the medians of the rounds: entries per second
 * with a key and without one, and the ratio of both within a round.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <raftctl.h>

enum { NODES = 3, ROUND_MS = 40, WAIT_MS = 20000, VALUE_BYTES = 128, ROUNDS_MAX = 10000 };

struct cluster {
    struct raft_server *servers[NODES];
    struct raft_server *leader;
    _Atomic uint32_t outstanding;
    _Atomic uint64_t committed;
    _Atomic bool is_loaded;
};

static uint8_t command[256];
static size_t command_bytes;

static void fail(const char *reason)
{
    (void)fprintf(stderr, "bench_key: %s\n", reason);
    exit(1);
}

static void finish(void *context, const struct raft_server_reply *reply);

static void submit(struct cluster *cluster)
{
    const struct raft_span span = {command, command_bytes};
    if (raft_server_submit(cluster->leader, span, finish, cluster) != RAFT_OK) {
        fail("a node has ended");
    }
}

static void finish(void *context, const struct raft_server_reply *reply)
{
    struct cluster *cluster = context;
    bool is_fine = reply->status == RAFT_REPLY_OK;
    cluster->committed += is_fine;
    if (is_fine && cluster->is_loaded) {
        submit(cluster);
    } else {
        cluster->outstanding--;
    }
}

static double read_seconds(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Returns the entries that were committed per second. */
static double load(struct cluster *cluster, uint32_t window)
{
    raft_id leader;
    if (raft_server_wait_leader(cluster->servers[0], WAIT_MS, &leader, nullptr) != RAFT_OK) {
        fail("no leader");
    }
    cluster->leader = cluster->servers[leader - 1];
    cluster->is_loaded = true;
    cluster->outstanding = window;
    uint64_t first = cluster->committed;
    double start = read_seconds();
    for (uint32_t i = 0; i < window; i++) {
        submit(cluster);
    }
    (void)poll(nullptr, 0, ROUND_MS);
    double rate = (double)(cluster->committed - first) / (read_seconds() - start);
    cluster->is_loaded = false;
    while (cluster->outstanding > 0) {
        (void)poll(nullptr, 0, 1);
    }
    return rate;
}

static void *run(void *server)
{
    (void)raft_server_run(server);
    return nullptr;
}

/* Finds ports that are free for now. */
static void find_endpoints(char endpoints[NODES][32], int type)
{
    int sockets[NODES];
    for (int i = 0; i < NODES; i++) {
        struct sockaddr_in address = {.sin_family = AF_INET,
                                      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t bytes = sizeof address;
        sockets[i] = socket(AF_INET, type, 0);
        if (bind(sockets[i], (struct sockaddr *)&address, bytes) != 0 ||
            getsockname(sockets[i], (struct sockaddr *)&address, &bytes) != 0) {
            fail("no free port");
        }
        (void)snprintf(endpoints[i], sizeof endpoints[i], "127.0.0.1:%u", ntohs(address.sin_port));
    }
    for (int i = 0; i < NODES; i++) {
        (void)close(sockets[i]);
    }
}

static void start(struct cluster *cluster, const char *directory, const char *transport,
                  const uint8_t *key)
{
    char endpoints[NODES][32];
    char message[256] = "";
    bool is_tcp = strcmp(transport, "tcp") == 0;
    find_endpoints(endpoints, is_tcp ? SOCK_STREAM : SOCK_DGRAM);
    for (uint32_t i = 0; i < NODES; i++) {
        struct raft_server_config config = raft_server_defaults();
        struct raft_server_place others[NODES];
        char path[512];
        pthread_t thread;
        for (uint32_t j = 0; j < NODES; j++) {
            struct raft_server_place *place = j == i ? &config.self : &others[config.others_count];
            *place = (struct raft_server_place){.id = j + 1, .endpoint = endpoints[j]};
            config.others_count += j != i;
        }
        (void)snprintf(path, sizeof path, "%s/%s%u", directory, key != nullptr ? "key" : "none", i);
        config.cluster = "bench";
        config.working_dir = path;
        config.others = others;
        config.app = raft_app_kv_create();
        config.key = key;
        config.key_file = key != nullptr ? nullptr : "none";
        config.transport = is_tcp ? RAFT_TRANSPORT_TCP : RAFT_TRANSPORT_UDP;
        if (raft_server_open(&config, &cluster->servers[i], message, sizeof message) != RAFT_OK ||
            raft_server_start(cluster->servers[i], message, sizeof message) != RAFT_OK ||
            pthread_create(&thread, nullptr, run, cluster->servers[i]) != 0) {
            fail(message);
        }
    }
}

static int compare(const void *one, const void *other)
{
    const double *a = one;
    const double *b = other;
    return (*a > *b) - (*a < *b);
}

static double find_median(double *values, uint32_t count)
{
    qsort(values, count, sizeof *values, compare);
    return values[count / 2];
}

int main(int count, char **arguments)
{
    static const uint8_t key[RAFT_KEY_BYTES] = {1, 2, 3};
    static const char value[VALUE_BYTES];
    static struct cluster clusters[2];
    static double rates[3][ROUNDS_MAX]; /* without a key, with one, ratio */
    const struct raft_kv_command put = {
        .op = RAFT_KV_PUT, .key = {"k", 1}, .value = {value, sizeof value}};
    if (count != 5) {
        fail("usage: bench_key DIRECTORY TRANSPORT OUTSTANDING ROUNDS");
    }
    uint32_t window = (uint32_t)strtoul(arguments[3], nullptr, 10);
    uint32_t rounds = (uint32_t)strtoul(arguments[4], nullptr, 10);
    rounds = MIN(rounds, ROUNDS_MAX);
    command_bytes = raft_kv_encode(&put, command, sizeof command);
    start(&clusters[0], arguments[1], arguments[2], nullptr);
    start(&clusters[1], arguments[1], arguments[2], key);
    (void)load(&clusters[0], window);
    (void)load(&clusters[1], window);
    for (uint32_t i = 0; i < rounds; i++) {
        for (uint32_t j = 0; j < 2; j++) {
            uint32_t turn = (i + j) % 2;
            rates[turn][i] = load(&clusters[turn], window);
        }
        rates[2][i] = rates[1][i] / (rates[0][i] > 0 ? rates[0][i] : 1);
    }
    printf("%.0f %.0f %.3f\n", find_median(rates[1], rounds), find_median(rates[0], rounds),
           find_median(rates[2], rounds));
    return 0;
}
