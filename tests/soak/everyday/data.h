/* SPDX-License-Identifier: MIT
 *
 * The operations of the everyday test, for each app: keys of the map, topics of the queue, or the
 * one account of the bank are its objects. An operation is drawn at random, becomes a command, and
 * gets its result from the answer. lib/observer/history judges whether the results fit.
 *
 * A value is a number that says how many bytes it has. The number and a pattern that depends on it
 * fill them, so a damaged or shortened value is noticed.
 */
#ifndef EVERYDAY_DATA_H
#define EVERYDAY_DATA_H

#include "base/random.h"
#include "base/span.h"
#include "history/history.h"

enum { DATA_OBJECTS_MAX = 1024, DATA_COMMAND_BYTES_MAX = 2050 << 10, DATA_NAME_BYTES = 24 };

struct data_app {
    const char *name;
    const struct raft_history_model *model;
    uint32_t objects; /* numbered from 1 on */
    /* The share of operations that add data, in percent; the others remove or only read it. */
    void (*draw)(struct raft_history_operation *operation, uint32_t add_percent,
                 struct raft_random *random);
    size_t (*encode)(const struct raft_history_operation *operation, uint8_t *command);
    /* Returns false if it is no answer to this operation. */
    bool (*decode)(struct raft_history_operation *operation, struct raft_span result);
};

/* Returns nullptr if there is no such app. */
const struct data_app *data_find_app(const char *name);

/* Returns a number that was not used before, for a value with so many bytes. */
uint64_t data_new_value(uint32_t bytes);

/* The name of a key or topic, and back; 0 = the test has no such object. */
struct raft_span data_name(uint64_t object, char name[DATA_NAME_BYTES]);
uint64_t data_find_object(struct raft_span name);

/* Returns the number of a value; 0 = it is damaged. */
uint64_t data_read_value(struct raft_span value);

#endif
