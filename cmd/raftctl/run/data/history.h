/* SPDX-License-Identifier: MIT
 *
 * The record of what clients asked and got, for `check --history`.
 *
 * RAFTCTL_HISTORY names the file. Each change and each read adds two lines to it, which are JSON
 * objects: one before the request is sent, one after its answer has arrived. Several processes may
 * add lines at the same time, so the order of the lines is the order of these moments. Other
 * clients can write such lines too:
 *
 *   {"call":"7.1","cluster":"default","verb":"put","key":"a","value":"1"}
 *   {"answer":"7.1","status":"ok","value":null,"index":12}
 *
 * verb is put, get, del, cas (with "expected"), push or pop (with "key", the topic), or for a bank
 * query, credit or debit (with "amount"). status is ok, not_found (pop: empty), mismatch (cas:
 * value is the present one, if known), refused (by the bank), failed (certainly not executed) or
 * unknown. An answer of a bank has the "balance". An answer belongs to the last call with its name;
 * a call without an answer is unknown. Bytes that are no text are in "key_base64", "value_base64"
 * or "expected_base64".
 *
 * Any line may have "restored", which names the last restore of its cluster. The history of that
 * cluster begins anew at the first line with each name. Such a line needs no call or answer.
 */
#ifndef RAFTCTL_HISTORY_H
#define RAFTCTL_HISTORY_H

#include "data/ask.h"

struct history_record {
    int fd; /* -1 = nothing is recorded */
    char name[48];
    struct raft_span command;
};

/* Writes the line of the call, if RAFTCTL_HISTORY is set and the request is of a kind that can be
 * checked. An error is fatal. */
void history_begin(const struct call *call, const struct asking *asking, struct raft_span command,
                   struct history_record *record);

/* Writes the line of the answer. */
void history_end(const struct call *call, struct history_record *record,
                 const struct raft_client_answer *answer);

/* Writes a line for the last restore, if RAFTCTL_HISTORY is set. Other clients may not know of it.
 */
void history_note_restore(const struct call *call);

/* Judges a file and prints the result. Returns the exit code of `check --history`. */
int history_judge(const struct call *call, const char *path);

#endif
