/* SPDX-License-Identifier: MIT
 *
 * Runs a program in virtual time, and gives orders to tests/programs/clock/virtual_probe.c.
 */
#ifndef RAFT_TESTS_UNIT_VIRTUAL_FIXTURE_H
#define RAFT_TESTS_UNIT_VIRTUAL_FIXTURE_H

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/process.h"
#include "base/processor.h"
#include "base/text.h"
#include "unit/skip.h"
#include "virtual/parts.h"

#define SECOND               UINT64_C(1000000000)
#define WORDS(...)           ((char *[]){__VA_ARGS__, nullptr})
#define CALL(name)           "syscall " QUOTED(SYS_##name) /* an order for the probe */
#define QUOTED(number)       QUOTED_AS_IS(number)
#define QUOTED_AS_IS(number) #number
enum { TRACE_BYTES = 8192 };

static char bin[512];
static char probe[600];
static struct raft_virtual_options options;
static struct raft_virtual_program *program;
static struct raft_virtual *cluster;
static struct raft_virtual_end end;
static uint64_t now;
static char lines[TRACE_BYTES]; /* of the last order; those of stderr begin with "!" */
static char trace[TRACE_BYTES]; /* the same with times */

static inline int finish(void **state)
{
    (void)state;
    raft_virtual_close(&cluster);
    raft_virtual_release(&program);
    options = (struct raft_virtual_options){.shim = nullptr};
    now = 0;
    return 0;
}

static inline bool prepare(char *const *argv)
{
    raft_virtual_close(&cluster);
    raft_virtual_release(&program);
    options.argv = argv;
    program = raft_virtual_prepare(&options, &end);
    if (program == nullptr && end.cause == RAFT_VIRTUAL_MACHINE) {
        SKIP(end.text);
    }
    return program != nullptr;
}

static inline void start(uint32_t node, uint64_t seed, uint32_t odds)
{
    assert_true(raft_virtual_start(cluster, node,
                                   &(struct raft_virtual_life){seed, now, .switch_odds = odds}));
}

static inline void restart(uint64_t seed, uint32_t odds)
{
    raft_virtual_reset(cluster);
    now = 0;
    start(0, seed, odds);
}

static inline void begin(char *const *argv)
{
    if (!prepare(argv) || (cluster = raft_virtual_open(program, &end)) == nullptr) {
        fail_msg("%s", end.text);
    }
    restart(1, 0);
}

/* Gives a node a line, and turns until it waits for more than `ns`. */
static inline const char *order_to(uint32_t node, const char *line, uint64_t ns)
{
    struct raft_virtual_turn turn = {now, now + ns, {line, strlen(line)}, .stops_at_line = false};
    struct raft_virtual_output output;
    lines[0] = trace[0] = 0;
    do {
        raft_virtual_run(cluster, node, &turn);
        while (raft_virtual_read(cluster, node, &output)) {
            const char *text = output.line.data;
            raft_text_append(lines, sizeof lines, "%s%s\n", output.is_stderr ? "!" : "", text);
            raft_text_append(trace, sizeof trace, "%" PRIu64 " %s\n", output.time, text);
        }
        turn.line.bytes = 0;
        turn.now = raft_virtual_due(cluster, node);
    } while (turn.now <= turn.horizon);
    now += ns;
    end = *raft_virtual_end(cluster, node);
    return lines;
}

static inline const char *order(const char *line)
{
    return order_to(0, line, SECOND);
}

static inline int find_probe(void **state)
{
    (void)state;
    if (!raft_process_program(bin, sizeof bin)) {
        return 1;
    }
    *strrchr(bin, '/') = 0;
    snprintf(probe, sizeof probe, "%s/virtual_probe", bin);
    return 0;
}

#define TEST(name) cmocka_unit_test_teardown(name, finish)

#endif
