/* SPDX-License-Identifier: MIT
 *
 * The history of a run as a file of lines, in the order of the events on this machine: a call's
 * line is written before its request is sent, and an answer's line after the answer has arrived.
 *
 *   CLIENT push TOPIC VALUE    CLIENT ok 0 INDEX       pushed, in entry INDEX of the log
 *   CLIENT pop TOPIC           CLIENT ok VALUE INDEX   popped VALUE
 *                              CLIENT empty INDEX      the topic was empty
 *                              CLIENT fail             certainly not executed
 *                              CLIENT unknown          may be executed now, later or never
 *
 * An answer belongs to the client's last call. A call without an answer counts as unknown. All are
 * numbers; a value is pushed at most once. Safe for many threads.
 */
#ifndef LOAD_RECORD_H
#define LOAD_RECORD_H

#include <stdbool.h>
#include <stdint.h>

struct record;

enum record_outcome { RECORD_OK, RECORD_EMPTY, RECORD_FAIL, RECORD_UNKNOWN };

/* Returns nullptr if the file cannot be written. path nullptr = no file. */
struct record *record_open(const char *path);
/* Returns false after a write error. */
bool record_close(struct record **record);

void record_push(struct record *record, uint32_t client, uint32_t topic, uint64_t value);
void record_pop(struct record *record, uint32_t client, uint32_t topic);
void record_answer(struct record *record, uint32_t client, enum record_outcome outcome,
                   uint64_t value, uint64_t index);

#endif
