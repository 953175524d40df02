/* SPDX-License-Identifier: MIT
 *
 * What the processes of this measurement share.
 */
#ifndef RAFT_TESTS_GROWTH_H
#define RAFT_TESTS_GROWTH_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

constexpr int GROWTH_NODES = 3;
constexpr int GROWTH_VALUE_BYTES = 64;
constexpr int GROWTH_WINDOW = 64;

struct growth_node {
    _Atomic uint64_t applied; /* index; 0 = it does not run yet */
    _Atomic uint64_t term;
    _Atomic uint64_t snapshot; /* index of the newest one */
    _Atomic uint64_t turn_us;  /* longest processor time that the loop spent without a break */
};

struct growth {
    uint16_t ports[GROWTH_NODES + 1];
    uint64_t keys;
    _Atomic uint64_t wanted;    /* puts so far, by order of the parent */
    _Atomic uint64_t done;      /* committed puts */
    _Atomic uint64_t answer_us; /* longest time until one was answered */
    _Atomic uint32_t leader;
    struct growth_node nodes[GROWTH_NODES + 1]; /* by id */
};

/* Runs a node until it is killed. Returns after an error. */
void growth_run_node(struct growth *growth, uint32_t id, const char *directory);

#endif
