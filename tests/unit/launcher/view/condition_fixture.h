/* SPDX-License-Identifier: MIT
 *
 * Parses and evaluates a condition on the table of view_fixture.h.
 */
#ifndef TESTS_UNIT_CONDITION_FIXTURE_H
#define TESTS_UNIT_CONDITION_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "unit/still_view_fixture.h"
#include "view/condition.h"

enum { WORDS_MAX = 8 };

/* Splits the text at ';' into arguments: "up n1;&;leader" is three arguments. */
static inline struct raft_condition *parse(const char *text, uint64_t after, char *message,
                                           size_t bytes)
{
    static char copy[256];
    const char *words[WORDS_MAX];
    int count = 0;
    struct raft_condition *condition = nullptr;
    snprintf(copy, sizeof copy, "%s", text);
    for (char *at = copy; at != nullptr && count < WORDS_MAX;) {
        char *end = strchr(at, ';');
        words[count++] = at;
        if (end != nullptr) {
            *end++ = 0;
        }
        at = end;
    }
    return raft_condition_parse(count, words, after, &condition, message, bytes) == RAFT_OK
               ? condition
               : nullptr;
}

static inline bool holds(struct fixture *fixture, const char *text)
{
    char message[200] = "";
    struct raft_condition *condition = parse(text, 0, message, sizeof message);
    if (condition == nullptr) {
        print_error("%s: %s\n", text, message);
    }
    assert_non_null(condition);
    bool value = raft_condition_holds(condition, fixture_look(fixture));
    raft_condition_free(&condition);
    assert_null(condition);
    return value;
}

/* n1 leads term 3 with commit 10; n4 is down; n5 lags and is a candidate. */
static inline void open_mixed(struct fixture *fixture)
{
    fixture_open_still(fixture, 5);
    fixture_service(fixture, 4, RAFT_SHM_PROCESS_DOWN, 0);
    struct raft_shm_node record = fixture_record(fixture, 5);
    record.role = RAFT_ROLE_CANDIDATE;
    record.substate = RAFT_SUBSTATE_PRE_VOTE;
    record.commit = 4;
    raft_shm_node_write(fixture->shm, 4, &record);
}

#endif
