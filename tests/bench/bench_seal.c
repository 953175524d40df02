/* SPDX-License-Identifier: MIT
 *
 * What a key costs: the CPU time to complete and to verify a datagram, with a seal and with a
 * checksum only. Both run in turn, many times, and the medians are printed in nanoseconds: bytes,
 * complete and verify without a key, complete and verify with one.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/assert.h"
#include "comms/sealed.h"

enum { ROUNDS = 401, ROUND_BYTES = 1 << 20, COUNT_MAX = 1000, LARGE = 60000 };

struct costs {
    double complete[ROUNDS]; /* nanoseconds a datagram */
    double verify[ROUNDS];
};

static uint8_t buffer[ROUND_BYTES + LARGE + RAFT_SEAL_BYTES];
static struct raft_span sent[COUNT_MAX];

static double read_clock(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static int compare(const void *one, const void *other)
{
    const double *a = one;
    const double *b = other;
    return (*a > *b) - (*a < *b);
}

static double find_median(double *values)
{
    qsort(values, ROUNDS, sizeof *values, compare);
    return values[ROUNDS / 2];
}

static struct raft_seal *make_seal(uint64_t random)
{
    const struct raft_seal_options options = {.key = {1}, .cluster = 1, .random = random << 32};
    struct raft_seal *seal = raft_seal_create(&options);
    ASSERT(seal != nullptr);
    return seal;
}

/* Node 1 sends datagrams of this size, then node 2 verifies them. */
static void run_round(struct raft_seal *seals[2], size_t bytes, struct costs *costs, uint32_t round)
{
    const struct raft_datagram_header header = {.type = 1, .from = 1, .to = 2, .fragments = 1};
    const struct raft_seal_party party = {.node = 2};
    struct raft_datagram_header read;
    struct raft_seal_verdict verdict;
    uint32_t count = ROUND_BYTES / (uint32_t)bytes;
    count = MIN(count, COUNT_MAX);
    for (uint32_t i = 0; i < count; i++) {
        sent[i] = (struct raft_span){buffer + i * (bytes + RAFT_SEAL_BYTES), 0};
        raft_datagram_head(&header, bytes - RAFT_HEADER_BYTES,
                           buffer + i * (bytes + RAFT_SEAL_BYTES));
    }
    double begin = read_clock();
    for (uint32_t i = 0; i < count; i++) {
        uint8_t *datagram = buffer + i * (bytes + RAFT_SEAL_BYTES);
        sent[i].bytes = raft_sealed_finish(seals[0], &party, datagram, bytes);
    }
    double middle = read_clock();
    for (uint32_t i = 0; i < count; i++) {
        enum raft_drop drop = raft_sealed_open(seals[1], &sent[i], &read);
        if (drop == RAFT_DROP_COUNT) {
            drop = raft_sealed_verify(seals[1], sent[i], &read, &verdict);
        }
        ASSERT(drop == RAFT_DROP_COUNT && sent[i].bytes == bytes);
    }
    costs->complete[round] = (middle - begin) / count;
    costs->verify[round] = (read_clock() - middle) / count;
}

/* Exchanges greetings between both nodes until neither sends one. */
static void pair_nodes(struct raft_seal *seals[2])
{
    const struct raft_datagram_header header = {.type = 1, .from = 1, .to = 2, .fragments = 1};
    const struct raft_seal_party party = {.node = 2};
    struct raft_datagram_header read;
    struct raft_seal_verdict verdict;
    raft_datagram_head(&header, 0, buffer);
    size_t bytes = raft_sealed_finish(seals[0], &party, buffer, RAFT_HEADER_BYTES);
    for (unsigned receiver = 1; bytes > 0; receiver = 1 - receiver) {
        struct raft_span datagram = {buffer, bytes};
        enum raft_drop drop = raft_sealed_open(seals[receiver], &datagram, &read);
        ASSERT(drop == RAFT_DROP_COUNT);
        (void)raft_sealed_verify(seals[receiver], datagram, &read, &verdict);
        bytes = raft_sealed_answer(seals[receiver], &read, 0, &verdict, buffer);
    }
}

int main(void)
{
    static struct costs plain;
    static struct costs keyed;
    struct raft_seal *none[2] = {nullptr, nullptr};
    struct raft_seal *seals[2] = {make_seal(1), make_seal(2)};
    pair_nodes(seals);
    for (size_t bytes = 200; bytes <= LARGE; bytes *= 300) {
        for (uint32_t round = 0; round < ROUNDS; round++) {
            run_round(none, bytes, &plain, round);
            run_round(seals, bytes, &keyed, round);
        }
        (void)printf("%zu %.0f %.0f %.0f %.0f\n", bytes, find_median(plain.complete),
                     find_median(plain.verify), find_median(keyed.complete),
                     find_median(keyed.verify));
    }
    raft_seal_destroy(&seals[0]);
    raft_seal_destroy(&seals[1]);
}
