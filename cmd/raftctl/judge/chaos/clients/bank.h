/* SPDX-License-Identifier: MIT
 *
 * Checks the answers of a bank that gets only queries and credits of 1. Its history cannot be split
 * by keys, so counting replaces the search: a balance includes each credit that was acknowledged or
 * seen before the call, and at most those that were sent. So a lost credit shows too.
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_BANK_H
#define RAFTCTL_CHAOS_CLIENTS_BANK_H

#include "client/client.h"

/* Begins as zeros. */
struct chaos_bank {
    bool is_known;    /* a query was answered; no credit may begin before */
    bool has_surplus; /* a balance was too high: another client wrote, or a credit ran twice */
    uint64_t acked;   /* the first balance and the acknowledged credits */
    uint64_t sent;    /* the first balance and the credits that may have run */
    uint64_t highest; /* of all answers */
    char wrong[160];  /* the first balance that was too low; "" = none */
};

/* Returns the least balance at this call, for chaos_bank_end(). */
uint64_t chaos_bank_begin(struct chaos_bank *bank, bool is_credit);
void chaos_bank_end(struct chaos_bank *bank, bool is_credit, uint64_t least,
                    const struct raft_client_answer *answer);

#endif
