/* SPDX-License-Identifier: MIT
 *
 * growth DIRECTORY KEYS
 *
 * Three nodes get so many keys, and then at least as many puts to random ones. Prints for these
 * puts: the keys, puts a second, processor time of all nodes for a put (us), bytes written by all
 * nodes for a put, memory of a node for a key (bytes), the longest processor time that a loop spent
 * without a break (ms), the longest wait for an answer (ms), snapshots, new terms, and the time
 * until a node that was killed has the whole state again (ms).
 */
#include "growth.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { PUTS_MIN = 50000, POLL_MS = 1, STALLED_MS = 60000 };

/* Sums over all nodes. */
struct usage {
    uint64_t cpu_us;
    uint64_t written; /* bytes */
    uint64_t memory;  /* bytes */
    uint64_t terms;   /* the highest one */
};

static struct growth *growth;
static pid_t children[GROWTH_NODES + 1];

static void fail(const char *what)
{
    (void)fprintf(stderr, "growth: %s\n", what);
    exit(1); /* The nodes end with their parent. */
}

static uint64_t now_us(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static void find_ports(void)
{
    int sockets[GROWTH_NODES + 1];
    for (uint32_t id = 1; id <= GROWTH_NODES; id++) {
        struct sockaddr_in address = {.sin_family = AF_INET,
                                      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t size = sizeof address;
        sockets[id] = socket(AF_INET, SOCK_DGRAM, 0);
        if (sockets[id] < 0 || bind(sockets[id], (struct sockaddr *)&address, size) != 0 ||
            getsockname(sockets[id], (struct sockaddr *)&address, &size) != 0) {
            fail("cannot open a socket");
        }
        growth->ports[id] = ntohs(address.sin_port);
    }
    for (uint32_t id = 1; id <= GROWTH_NODES; id++) {
        (void)close(sockets[id]);
    }
}

static void start_node(uint32_t id, const char *directory)
{
    char path[512];
    (void)snprintf(path, sizeof path, "%s/%u", directory, id);
    (void)mkdir(path, 0700); /* It exists when the node starts again. */
    children[id] = fork();
    if (children[id] < 0) {
        fail("cannot start a process");
    }
    if (children[id] == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        growth_run_node(growth, id, path);
        _exit(1);
    }
}

/* Returns the number after a word in a file of /proc. */
static uint64_t read_field(pid_t pid, const char *file, const char *word)
{
    char path[64];
    char line[256];
    uint64_t value = 0;
    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, file);
    FILE *stream = fopen(path, "re");
    while (stream != NULL && fgets(line, sizeof line, stream) != NULL) {
        if (strncmp(line, word, strlen(word)) == 0) {
            value = strtoull(line + strlen(word), NULL, 10);
        }
    }
    if (stream != NULL) {
        (void)fclose(stream);
    }
    return value;
}

static struct usage read_usage(void)
{
    struct usage usage = {.cpu_us = 0};
    for (uint32_t id = 1; id <= GROWTH_NODES; id++) {
        struct timespec time = {.tv_sec = 0};
        clockid_t clock;
        if (clock_getcpuclockid(children[id], &clock) == 0) {
            (void)clock_gettime(clock, &time);
        }
        usage.cpu_us += (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
        usage.written += read_field(children[id], "io", "write_bytes:");
        usage.memory += 1024 * read_field(children[id], "status", "RssAnon:");
        uint64_t term = atomic_load(&growth->nodes[id].term);
        usage.terms = MAX(usage.terms, term);
    }
    return usage;
}

/* Waits until a number has reached a value. */
static void wait_for(const _Atomic uint64_t *number, uint64_t value)
{
    uint64_t last = 0;
    uint64_t moved = now_us();
    for (uint64_t at = atomic_load(number); at < value; at = atomic_load(number)) {
        (void)poll(NULL, 0, POLL_MS);
        if (at != last) {
            moved = now_us();
        }
        last = at;
        if (now_us() - moved > STALLED_MS * UINT64_C(1000)) {
            fail("the cluster does not answer");
        }
    }
}

static double find_longest_ms(void)
{
    uint64_t longest = 0;
    for (uint32_t id = 1; id <= GROWTH_NODES; id++) {
        uint64_t turn = atomic_load(&growth->nodes[id].turn_us);
        longest = MAX(longest, turn);
    }
    return (double)longest / 1000;
}

/* Kills a follower and returns the time until it has applied what it had before. */
static double restart_node(const char *directory)
{
    uint32_t id = atomic_load(&growth->leader) % GROWTH_NODES + 1;
    struct growth_node *node = &growth->nodes[id];
    uint64_t applied = atomic_load(&node->applied);
    (void)kill(children[id], SIGKILL);
    (void)waitpid(children[id], NULL, 0);
    atomic_store(&node->applied, 0);
    uint64_t start = now_us();
    start_node(id, directory);
    wait_for(&node->applied, applied);
    return (double)(now_us() - start) / 1000;
}

static void measure(const char *directory)
{
    uint64_t puts = growth->keys > PUTS_MIN ? growth->keys : PUTS_MIN;
    uint64_t snapshots = 0;
    uint64_t seen = 0;
    atomic_store(&growth->wanted, growth->keys);
    wait_for(&growth->done, growth->keys);
    const struct usage before = read_usage();
    double load_ms = find_longest_ms();
    uint64_t start = now_us();
    for (uint64_t done = growth->keys; done < growth->keys + puts;) {
        done = done + puts / 100 < growth->keys + puts ? done + puts / 100 : growth->keys + puts;
        atomic_store(&growth->wanted, done + GROWTH_WINDOW);
        wait_for(&growth->done, done);
        uint64_t snapshot = atomic_load(&growth->nodes[atomic_load(&growth->leader)].snapshot);
        snapshots += snapshot != seen;
        seen = snapshot;
    }
    double seconds = (double)(now_us() - start) / 1e6;
    const struct usage after = read_usage();
    double turn_ms = find_longest_ms();
    double restart_ms = restart_node(directory);
    printf("%" PRIu64 " %.0f %.1f %.0f %.0f %.1f %.1f %" PRIu64 " %" PRIu64 " %.0f\n", growth->keys,
           (double)puts / seconds, (double)(after.cpu_us - before.cpu_us) / (double)puts,
           (double)(after.written - before.written) / (double)puts,
           (double)after.memory / GROWTH_NODES / (double)growth->keys,
           turn_ms > load_ms ? turn_ms : load_ms, (double)atomic_load(&growth->answer_us) / 1000,
           snapshots, after.terms - before.terms, restart_ms);
}

int main(int count, char **arguments)
{
    if (count != 3) {
        (void)fprintf(stderr, "usage: %s DIRECTORY KEYS\n", arguments[0]);
        return 2;
    }
    growth = mmap(NULL, sizeof *growth, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (growth == MAP_FAILED) {
        fail("cannot share memory");
    }
    growth->keys = strtoull(arguments[2], NULL, 10);
    find_ports();
    for (uint32_t id = 1; id <= GROWTH_NODES; id++) {
        start_node(id, arguments[1]);
    }
    measure(arguments[1]);
    for (uint32_t id = 1; id <= GROWTH_NODES; id++) {
        (void)kill(children[id], SIGKILL);
        (void)waitpid(children[id], NULL, 0);
    }
    return 0;
}
