/* SPDX-License-Identifier: MIT
 *
 * The model of a bank account, for struct raft_history_model (history.h).
 *
 * Amounts are added to its balance or taken from it, and every answer tells the balance. The
 * balance is from 0 to INT64_MAX; a change that would leave this range is refused.
 *
 * The account may have had money before the history begins, so the first answer decides what the
 * balance was. Before it, operations of unknown outcome change nothing that could be seen.
 */
#include "base/hash.h"
#include "history/history.h"

struct account {
    int64_t balance;
    bool is_known; /* an operation with an answer took place */
};

/* Changes the balance, unless the bank refuses that. */
static bool change_balance(int64_t *balance, enum raft_history_action action, int64_t amount)
{
    bool is_credit = action == RAFT_HISTORY_CREDIT;
    if (amount <= 0 || amount > (is_credit ? INT64_MAX - *balance : *balance)) {
        return false;
    }

    *balance += is_credit ? amount : -amount;
    return true;
}

/* Returns the balance before an operation that has an answer, by undoing its change. */
static int64_t find_balance_before(const struct raft_history_operation *operation)
{
    int64_t balance = (int64_t)operation->result;
    if (balance < 0 || operation->action == RAFT_HISTORY_QUERY ||
        operation->status != RAFT_HISTORY_OK) {
        return balance;
    }

    enum raft_history_action inverse =
        operation->action == RAFT_HISTORY_CREDIT ? RAFT_HISTORY_DEBIT : RAFT_HISTORY_CREDIT;
    (void)change_balance(&balance, inverse,
                         (int64_t)operation->argument); /* If refused, step() fails too. */
    return balance;
}

/* Applies an operation to the account. Returns false if its answer does not fit. */
static bool step(void *state, const struct raft_history_operation *operation)
{
    struct account *account = state;
    bool has_answer = operation->done != RAFT_HISTORY_NEVER;
    bool is_query = operation->action == RAFT_HISTORY_QUERY;

    if (!is_query && operation->action != RAFT_HISTORY_CREDIT &&
        operation->action != RAFT_HISTORY_DEBIT) {
        return false;
    }

    /* The first answer tells what the balance was. */
    if (!account->is_known) {
        if (!has_answer) {
            return true;
        }
        *account = (struct account){.balance = find_balance_before(operation), .is_known = true};
    }

    if (account->balance < 0) {
        return false;
    }

    bool is_done = is_query || change_balance(&account->balance, operation->action,
                                              (int64_t)operation->argument);
    return !has_answer || (is_done == (operation->status == RAFT_HISTORY_OK) &&
                           account->balance == (int64_t)operation->result);
}

static uint64_t hash(const void *state)
{
    const struct account *account = state;
    return raft_hash_u64(raft_hash_word(RAFT_HASH_SEED, account->is_known),
                         (uint64_t)account->balance);
}

/* Whether the others may have observed `unknown`, an operation without an answer. */
static bool matters(const struct raft_history_operation *unknown,
                    const struct raft_history_operation *, uint32_t count)
{
    return count > 0 && unknown->action != RAFT_HISTORY_QUERY && (int64_t)unknown->argument > 0;
}

const struct raft_history_model raft_history_bank = {
    .bytes = sizeof(struct account),
    .step = step,
    .hash = hash,
    .matters = matters,
};
