/* SPDX-License-Identifier: MIT
 *
 * PROGRAM DIRECTORY NODES WINDOW ENTRY_BYTES SECONDS
 *
 * Prints entries per second, the 50th and 99th percentile of the latency in microseconds, the
 * processor time of all nodes for an entry in microseconds, and the memory of the largest node in
 * KiB.
 */
#include "contest.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { COMMITS_BEFORE = 200, WAIT_MS = 20000, WARM_UP_MS = 300 };

static pid_t children[CONTEST_NODES_MAX + 1];

uint64_t contest_now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

void contest_commit(struct contest *contest, uint64_t submitted_ns)
{
    uint64_t number = atomic_load_explicit(&contest->committed, memory_order_relaxed);
    uint32_t us = (uint32_t)((contest_now_ns() - submitted_ns) / 1000);
    atomic_store_explicit(&contest->latencies_us[number % CONTEST_SAMPLES], us,
                          memory_order_relaxed);
    atomic_store_explicit(&contest->committed, number + 1, memory_order_release);
}

static void fail(const char *what)
{
    (void)fprintf(stderr, "contest: %s: %s\n", what, strerror(errno));
    exit(1);
}

static void pause_ms(int ms)
{
    (void)poll(NULL, 0, ms);
}

/* Finds ports that are free for both UDP and TCP. */
static void find_ports(struct contest *contest)
{
    int sockets[2 * (CONTEST_NODES_MAX + 1)];
    int count = 0;
    for (uint32_t id = 1; id <= contest->nodes;) {
        struct sockaddr_in address = {.sin_family = AF_INET,
                                      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t size = sizeof address;
        int udp = socket(AF_INET, SOCK_DGRAM, 0);
        int tcp = socket(AF_INET, SOCK_STREAM, 0);
        if (udp < 0 || tcp < 0 || bind(udp, (struct sockaddr *)&address, size) != 0 ||
            getsockname(udp, (struct sockaddr *)&address, &size) != 0) {
            fail("cannot open a socket");
        }
        if (bind(tcp, (struct sockaddr *)&address, size) != 0) {
            (void)close(udp);
            (void)close(tcp);
            continue;
        }
        contest->ports[id++] = ntohs(address.sin_port);
        sockets[count++] = udp;
        sockets[count++] = tcp;
    }
    while (count > 0) {
        (void)close(sockets[--count]);
    }
}

static void start_node(struct contest *contest, uint32_t id, const char *directory)
{
    char path[512];
    (void)snprintf(path, sizeof path, "%s/%u", directory, id);
    if (mkdir(path, 0700) != 0) {
        fail(path);
    }
    children[id] = fork();
    if (children[id] < 0) {
        fail("cannot start a process");
    }
    if (children[id] == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        contest_node(contest, id, path);
        _exit(1);
    }
}

/* Returns the processor time of a node so far, in microseconds. */
static uint64_t read_cpu_us(pid_t pid)
{
    struct timespec time;
    clockid_t clock;
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &time) != 0) {
        return 0;
    }
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
}

static uint64_t sum_cpu_us(const struct contest *contest)
{
    uint64_t sum = 0;
    for (uint32_t id = 1; id <= contest->nodes; id++) {
        sum += read_cpu_us(children[id]);
    }
    return sum;
}

/* Returns the memory of a process that is no copy of a file, in KiB. */
static uint64_t read_memory_kib(pid_t pid)
{
    char path[64];
    char line[256];
    uint64_t kib = 0;
    (void)snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    FILE *file = fopen(path, "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, "RssAnon:", 8) == 0) {
            kib = strtoull(line + 8, NULL, 10);
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return kib;
}

static uint64_t find_largest_kib(const struct contest *contest)
{
    uint64_t largest = 0;
    for (uint32_t id = 1; id <= contest->nodes; id++) {
        uint64_t kib = read_memory_kib(children[id]);
        largest = MAX(largest, kib);
    }
    return largest;
}

static int compare(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a;
    uint32_t y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void measure(struct contest *contest, double seconds)
{
    static uint32_t sorted[CONTEST_SAMPLES];
    pause_ms(WARM_UP_MS);
    uint64_t first = atomic_load(&contest->committed);
    uint64_t start = contest_now_ns();
    uint64_t cpu = sum_cpu_us(contest);
    pause_ms((int)(seconds * 1000));
    uint64_t count = atomic_load(&contest->committed) - first;
    double elapsed = (double)(contest_now_ns() - start) / 1e9;
    cpu = sum_cpu_us(contest) - cpu;
    uint64_t kib = find_largest_kib(contest);
    size_t samples = count < CONTEST_SAMPLES ? count : CONTEST_SAMPLES;
    for (size_t i = 0; i < samples; i++) {
        sorted[i] = atomic_load(&contest->latencies_us[(first + i) % CONTEST_SAMPLES]);
    }
    if (samples == 0) {
        (void)fprintf(stderr, "contest: nothing was committed\n");
        exit(1);
    }
    qsort(sorted, samples, sizeof sorted[0], compare);
    printf("%.0f %u %u %.2f %llu\n", (double)count / elapsed, sorted[samples / 2],
           sorted[samples * 99 / 100], (double)cpu / (double)count, (unsigned long long)kib);
}

static void end_nodes(const struct contest *contest)
{
    for (uint32_t id = 1; id <= contest->nodes; id++) {
        (void)kill(children[id], SIGKILL);
        (void)waitpid(children[id], NULL, 0);
    }
}

int main(int count, char **arguments)
{
    if (count != 6) {
        (void)fprintf(stderr, "usage: %s DIRECTORY NODES WINDOW ENTRY_BYTES SECONDS\n",
                      arguments[0]);
        return 2;
    }
    struct contest *contest =
        mmap(NULL, sizeof *contest, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (contest == MAP_FAILED) {
        fail("cannot share memory");
    }
    contest->nodes = (uint32_t)strtoul(arguments[2], NULL, 10);
    contest->window = (uint32_t)strtoul(arguments[3], NULL, 10);
    contest->entry_bytes = (uint32_t)strtoul(arguments[4], NULL, 10);
    if (contest->nodes < 1 || contest->nodes > CONTEST_NODES_MAX || contest->window < 1) {
        (void)fprintf(stderr, "contest: 1 to %d nodes, and at least one entry\n",
                      CONTEST_NODES_MAX);
        return 2;
    }
    find_ports(contest);
    for (uint32_t id = 1; id <= contest->nodes; id++) {
        start_node(contest, id, arguments[1]);
    }
    int waited = 0;
    while (atomic_load(&contest->committed) < COMMITS_BEFORE && waited < WAIT_MS) {
        pause_ms(1);
        waited++;
    }
    measure(contest, strtod(arguments[5], NULL));
    end_nodes(contest);
    return 0;
}
