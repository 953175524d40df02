/* SPDX-License-Identifier: MIT
 *
 * The model of a register (one key of a map), for struct raft_history_model (history.h). Its state
 * is a value, a uint64_t; 0 = none.
 */
#include "base/hash.h"
#include "history/history.h"

static bool has_answer(const struct raft_history_operation *operation)
{
    return operation->done != RAFT_HISTORY_NEVER;
}

bool raft_history_hides_value(const struct raft_history_operation *operation)
{
    return has_answer(operation) && operation->status == RAFT_HISTORY_MISMATCH &&
           operation->result == 0;
}

static bool step_cas(uint64_t *value, const struct raft_history_operation *operation)
{
    enum raft_history_status status = RAFT_HISTORY_OK;
    if (raft_history_hides_value(operation)) { /* Some servers say MISMATCH for no key too. */
        return *value != operation->expected;
    }

    if (*value == 0) {
        status = RAFT_HISTORY_ABSENT;
    } else if (*value != operation->expected) {
        status = RAFT_HISTORY_MISMATCH;
    }

    if (has_answer(operation) && operation->status != status) {
        return false;
    }

    if (status == RAFT_HISTORY_OK) {
        *value = operation->argument;
    }

    bool shows_value = has_answer(operation) && status == RAFT_HISTORY_MISMATCH;
    return !shows_value || operation->result == *value;
}

/* Applies an operation to the value. Returns false if its answer does not fit. */
static bool step(void *state, const struct raft_history_operation *operation)
{
    uint64_t *value = state;
    enum raft_history_status expected_status = *value == 0 ? RAFT_HISTORY_ABSENT : RAFT_HISTORY_OK;
    switch (operation->action) {
    case RAFT_HISTORY_GET:
        return !has_answer(operation) ||
               (operation->status == expected_status && operation->result == *value);
    case RAFT_HISTORY_PUT:
        *value = operation->argument;
        return !has_answer(operation) || operation->status == RAFT_HISTORY_OK;
    case RAFT_HISTORY_DEL:
        *value = 0;
        return !has_answer(operation) || operation->status == expected_status;
    case RAFT_HISTORY_CAS:
        return step_cas(value, operation);
    case RAFT_HISTORY_PUSH:
    case RAFT_HISTORY_POP:
    case RAFT_HISTORY_QUERY:
    case RAFT_HISTORY_CREDIT:
    case RAFT_HISTORY_DEBIT:
        break;
    }
    return false;
}

static uint64_t hash(const void *state)
{
    return raft_hash_word(RAFT_HASH_SEED, *(const uint64_t *)state);
}

/* Whether the operation may have observed this value, or only that the key existed. */
static bool uses_value(const struct raft_history_operation *operation, uint64_t value)
{
    if (operation->action == RAFT_HISTORY_CAS && operation->expected == value) {
        return true;
    }

    if (!has_answer(operation)) {
        return false;
    }

    return operation->result == value || raft_history_hides_value(operation) ||
           (operation->action == RAFT_HISTORY_DEL && operation->status == RAFT_HISTORY_OK);
}

/* Whether any of the operations may have observed `unknown`, an operation without an answer. */
static bool matters(const struct raft_history_operation *unknown,
                    const struct raft_history_operation *operations, uint32_t count)
{
    /* A read changes nothing, so no other operation can have observed it. */
    if (unknown->action == RAFT_HISTORY_GET) {
        return false;
    }

    for (uint32_t i = 0; i < count; i++) {
        bool may_have_observed =
            unknown->action == RAFT_HISTORY_DEL
                ? raft_history_hides_value(&operations[i]) ||
                      (has_answer(&operations[i]) && operations[i].status == RAFT_HISTORY_ABSENT)
                : uses_value(&operations[i], unknown->argument);
        if (may_have_observed) {
            return true;
        }
    }
    return false;
}

const struct raft_history_model raft_history_register = {
    .bytes = sizeof(uint64_t),
    .step = step,
    .hash = hash,
    .matters = matters,
};
