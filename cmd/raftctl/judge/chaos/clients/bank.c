/* SPDX-License-Identifier: MIT */
/* Keeps the bounds of the bank's balance, and compares each answer with them. */
#include "chaos/clients/bank.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "app/bank.h"

uint64_t chaos_bank_begin(struct chaos_bank *bank, bool is_credit)
{
    if (is_credit) {
        bank->sent++;
    }
    return MAX(bank->acked, bank->highest);
}

void chaos_bank_end(struct chaos_bank *bank, bool is_credit, uint64_t least,
                    const struct raft_client_answer *answer)
{
    struct raft_bank_result result;

    /* A credit that was certainly refused cannot be in the balance. */
    if (answer->outcome != RAFT_CLIENT_OK) {
        if (is_credit && answer->outcome != RAFT_CLIENT_UNKNOWN) {
            bank->sent--;
        }
        return;
    }

    if (!raft_bank_result(answer->result, &result)) {
        return;
    }

    /* The first answer gives the balance from which the credits are counted. */
    uint64_t balance = (uint64_t)result.balance;
    uint64_t added = is_credit && result.status == RAFT_BANK_OK;
    if (!bank->is_known) {
        *bank = (struct chaos_bank){.is_known = true, .acked = balance, .sent = balance};
    }

    bank->acked += added;
    bank->highest = MAX(bank->highest, balance);
    bank->has_surplus |= balance > bank->sent;

    /* After a surplus another client may write, so a low balance proves nothing. */
    if (balance < least + added && bank->wrong[0] == 0 && !bank->has_surplus) {
        (void)snprintf(bank->wrong, sizeof bank->wrong,
                       "n%u answered a %s with the balance %" PRIu64
                       ", but it was at least %" PRIu64 " before",
                       answer->node, is_credit ? "credit of 1" : "query", balance, least);
    }
}
