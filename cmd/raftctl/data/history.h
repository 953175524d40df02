/* SPDX-License-Identifier: MIT
 *
 * The record of what clients asked and got, for `check --history` and for the clients of `chaos`,
 * which keep it in memory.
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
 * value is the present one), refused (by the bank), failed (certainly not executed) or unknown. An
 * answer of a bank has the "balance". An answer belongs to the last call with its name; a call
 * without an answer is unknown. Bytes that are no text are in "key_base64", "value_base64" or
 * "expected_base64".
 */
#ifndef RAFTCTL_HISTORY_H
#define RAFTCTL_HISTORY_H

#include "data/ask.h"

struct history_record {
    int fd; /* -1 = nothing is recorded */
    char name[48];
    struct raft_span command;
};

/* Writes the line of the call, if there is a record and the app has a model. Returns an exit code.
 */
int history_begin(const struct call *call, const struct asking *asking, struct raft_span command,
                  struct history_record *record);

/* Writes the line of the answer. */
void history_end(const struct call *call, struct history_record *record,
                 const struct raft_client_answer *answer);

/* Returns the line of a call; NULL if no model judges the command. */
struct raft_json *history_call(const char *name, const char *cluster, struct raft_span command);

/* Returns the line of an answer. */
struct raft_json *history_answer(const char *name, struct raft_span command,
                                 const struct raft_client_answer *answer);

/* Lines in memory. */
struct history {
    bool is_complete; /* it is about one key, and has all commands since the key was absent */
    uint64_t line;    /* the number of the last one */
    uint32_t count;
    size_t capacity;
    struct history_operation *operations;
};

/* Adds the next line. Returns NULL or what is wrong with it. */
const char *history_add(struct history *history, const struct raft_json *line);

/* Returns false if no order explains the answers of a complete history, and appends those that
 * contradict each other to text. A search that is too long counts as true. */
bool history_is_possible(const struct history *history, char *text, size_t bytes);

/* Makes it empty. */
void history_clear(struct history *history);

/* Judges a file and prints the result. Returns the exit code of `check --history`. */
int history_judge(const struct call *call, const char *path);

#endif
