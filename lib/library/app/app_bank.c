/* SPDX-License-Identifier: MIT
 *
 * The bank: one account. Its state is the balance, an int64_t that is never negative. Its snapshot
 * has no records: the balance is the header number (builtin.h).
 */
#include "app/bank.h"
#include "app/builtin.h"
#include "base/bytes.h"
#include "base/hash.h"

static enum raft_bank_status run_command(int64_t *balance, const struct raft_bank_command *command)
{
    if (command->op == RAFT_BANK_QUERY) {
        return RAFT_BANK_OK;
    }

    if (command->amount <= 0) {
        return RAFT_BANK_NOT_POSITIVE;
    }

    bool is_credit = command->op == RAFT_BANK_CREDIT;

    /* Compares with a difference, because the sum could overflow. */
    if (is_credit && command->amount > INT64_MAX - *balance) {
        return RAFT_BANK_TOO_LARGE;
    }

    if (!is_credit && command->amount > *balance) {
        return RAFT_BANK_OVERDRAWN;
    }

    *balance += is_credit ? command->amount : -command->amount;
    return RAFT_BANK_OK;
}

/* A result is the status in one byte and the balance in eight. Returns its size. */
static size_t write_result(const int64_t *balance, enum raft_bank_status status, uint8_t *result)
{
    result[0] = (uint8_t)status;
    return (size_t)(raft_bytes_put(result + 1, (uint64_t)*balance, 8) - result);
}

static size_t apply(void *balance, struct raft_span command, uint8_t *result)
{
    struct raft_bank_command decoded;
    bool is_valid = raft_bank_decode(command, &decoded);
    return write_result(balance, is_valid ? run_command(balance, &decoded) : RAFT_BANK_BAD, result);
}

static size_t query(const void *balance, struct raft_span command, uint8_t *result)
{
    struct raft_bank_command decoded;
    bool reads = raft_bank_decode(command, &decoded) && decoded.op == RAFT_BANK_QUERY;
    return write_result(balance, reads ? RAFT_BANK_OK : RAFT_BANK_BAD, result);
}

static uint64_t digest(const void *balance)
{
    return raft_hash_word(RAFT_HASH_SEED, *(const uint64_t *)balance);
}

static uint64_t take_snapshot(void *balance)
{
    return *(const uint64_t *)balance;
}

static void restore_snapshot(void *balance, uint64_t number, size_t)
{
    *(int64_t *)balance = (int64_t)number;
}

static bool is_snapshot_valid(const void *, uint64_t number)
{
    return number <= INT64_MAX;
}

struct raft_app *raft_app_bank_create(void)
{
    static const struct raft_builtin_kind kind = {.state_bytes = sizeof(int64_t),
                                                  .begin = restore_snapshot,
                                                  .apply = apply,
                                                  .query = query,
                                                  .digest = digest,
                                                  .freeze = take_snapshot,
                                                  .is_whole = is_snapshot_valid};
    return raft_builtin_create(&kind);
}
