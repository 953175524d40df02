/* SPDX-License-Identifier: MIT */
/* Checks whether an event of a node (a "moment") matches a breakpoint. Also parses and
 * applies comparisons such as ">=" (compare.h). */
#include "faults/breakpoint.h"

#include <string.h>

#include "faults/compare.h"
#include "raft/known.h"

static bool has_slot(const struct raft_breaks *breaks, uint64_t slots, raft_id id);
static bool is_value_reached(const struct raft_break *breakpoint, const struct raft_moment *moment);

bool raft_break_matches(const struct raft_breaks *breaks, const struct raft_break *breakpoint,
                        const struct raft_moment *moment)
{
    /* id 0 is a free entry of the list. An empty mask of types means all types. */
    if (breakpoint->id == 0 || breakpoint->point != (uint32_t)moment->point ||
        !has_slot(breaks, breakpoint->nodes, moment->node) ||
        !has_slot(breaks, breakpoint->peers, moment->peer) ||
        (breakpoint->types != 0 && ((breakpoint->types >> moment->type) & 1) == 0) ||
        !is_value_reached(breakpoint, moment)) {
        return false;
    }

    for (uint32_t i = 0; i < breakpoint->terms_count; i++) {
        const struct raft_break_term *term = &breakpoint->terms[i];
        if (term->field >= RAFT_BREAK_FIELD_COUNT ||
            !raft_compare(moment->fields[term->field], (enum raft_break_test)term->test,
                          term->value)) {
            return false;
        }
    }
    return true;
}

bool raft_break_is_on_message(enum raft_break_action action)
{
    return action == RAFT_BREAK_DROP || action == RAFT_BREAK_DELAY ||
           action == RAFT_BREAK_DUPLICATE || action == RAFT_BREAK_HOLD;
}

/* Is the node in this set of slots? The empty set means all, also clients. */
static bool has_slot(const struct raft_breaks *breaks, uint64_t slots, raft_id id)
{
    for (uint64_t left = slots; left != 0 && id != 0; left &= left - 1) {
        int slot = __builtin_ctzll(left);
        if (slot < RAFT_NODES_MAX && breaks->ids[slot] == id) {
            return true;
        }
    }

    return slots == 0;
}

/* A term or commit index can jump over the value: that counts as reaching it. */
static bool is_value_reached(const struct raft_break *breakpoint, const struct raft_moment *moment)
{
    if (breakpoint->has_value == 0) {
        return true;
    }

    if (moment->point == RAFT_POINT_TERM || moment->point == RAFT_POINT_COMMIT) {
        return moment->before < breakpoint->value && moment->value >= breakpoint->value;
    }

    return moment->value == breakpoint->value;
}

uint32_t raft_compare_fields(const struct raft_break *breakpoint)
{
    static const uint32_t bits[RAFT_BREAK_FIELD_COUNT] = {
        [RAFT_BREAK_FIELD_TERM] = RAFT_KNOWN_TERM,
        [RAFT_BREAK_FIELD_ROLE] = RAFT_KNOWN_ROLE,
        [RAFT_BREAK_FIELD_SUBSTATE] = RAFT_KNOWN_SUBSTATE,
        [RAFT_BREAK_FIELD_COMMIT] = RAFT_KNOWN_COMMIT,
        [RAFT_BREAK_FIELD_APPLIED] = RAFT_KNOWN_APPLIED,
        [RAFT_BREAK_FIELD_LAST] = RAFT_KNOWN_LOG,
        [RAFT_BREAK_FIELD_LEADER] = RAFT_KNOWN_LEADER};

    uint32_t fields = 0;
    for (uint32_t i = 0; i < breakpoint->terms_count; i++) {
        uint32_t field = breakpoint->terms[i].field;
        if (field < RAFT_BREAK_FIELD_COUNT) {
            fields |= bits[field];
        }
    }
    return fields;
}

size_t raft_compare_read(const char *text, enum raft_break_test *test)
{
    static const struct {
        const char *text;
        enum raft_break_test test;
    } tests[] = {/* Longer ones first, so that ">=" is not read as ">". */
                 {">=", RAFT_BREAK_LEAST}, {"<=", RAFT_BREAK_MOST}, {"!=", RAFT_BREAK_DIFFERENT},
                 {"==", RAFT_BREAK_EQUAL}, {"=", RAFT_BREAK_EQUAL}, {">", RAFT_BREAK_MORE},
                 {"<", RAFT_BREAK_LESS}};

    for (size_t i = 0; i < sizeof tests / sizeof tests[0]; i++) {
        if (strncmp(text, tests[i].text, strlen(tests[i].text)) == 0) {
            *test = tests[i].test;
            return strlen(tests[i].text);
        }
    }
    return 0;
}

bool raft_compare(uint64_t value, enum raft_break_test test, uint64_t with)
{
    switch (test) {
    case RAFT_BREAK_EQUAL:
        return value == with;
    case RAFT_BREAK_DIFFERENT:
        return value != with;
    case RAFT_BREAK_LESS:
        return value < with;
    case RAFT_BREAK_MOST:
        return value <= with;
    case RAFT_BREAK_MORE:
        return value > with;
    case RAFT_BREAK_LEAST:
        return value >= with;
    }
    return false;
}
