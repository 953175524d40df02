/* SPDX-License-Identifier: MIT
 *
 * Checks a list of operations for linearizability.
 */
#ifndef RAFT_TESTS_UNIT_HISTORY_FIXTURE_H
#define RAFT_TESTS_UNIT_HISTORY_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "history/history.h"

#define NEVER RAFT_HISTORY_NEVER

typedef struct raft_history_operation operation;

static inline enum raft_history_verdict judge(const struct raft_history_model *model,
                                              const operation *operations, uint32_t count,
                                              struct raft_history_report *report)
{
    struct raft_history *history = raft_history_create(model);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(raft_history_add(history, &operations[i]), i);
    }
    raft_history_check(history, 0, report);
    raft_history_destroy(&history);
    return report->verdict;
}

#endif
