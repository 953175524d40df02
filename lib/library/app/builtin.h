/* SPDX-License-Identifier: MIT
 *
 * What the built-in apps have in common. Each of them describes its state by a raft_builtin_kind,
 * and builtin.c makes an app (app.h) of that.
 *
 * A snapshot has a header of three u64: the number of applied commands, the index of the last one,
 * and a number that the app chooses, such as its count of pairs. The app's records follow. A
 * snapshot is written while the state changes, and read into a second state. States that are no
 * longer needed are freed little by little.
 */
#ifndef RAFT_APP_BUILTIN_H
#define RAFT_APP_BUILTIN_H

#include "app/app.h"
#include "base/reader.h"

struct raft_builtin_kind {
    size_t state_bytes;
    /* Prepares a zeroed state for a snapshot with this header number and so many bytes of records.
     * The number is untrusted. Both are 0 for a new app. May be nullptr. */
    void (*begin)(void *state, uint64_t number, size_t bytes);
    /* These three are as in app.h. */
    size_t (*apply)(void *state, struct raft_span command, uint8_t *result);
    size_t (*query)(const void *state, struct raft_span command, uint8_t *result);
    uint64_t (*digest)(const void *state);
    /* Keeps the present state for write(), and returns the number for the header. */
    uint64_t (*freeze)(void *state);
    /* After the last record: whether the state is valid and agrees with the header number. */
    bool (*is_whole)(const void *state, uint64_t number);

    /* The last six are nullptr if the state has no records. */

    /* Returns the bytes of all records. */
    uint64_t (*measure)(const void *state);
    /* shrinks() and items() of app.h. */
    bool (*removes)(const void *state, struct raft_span command);
    uint64_t (*count)(const void *state);
    /* Writes about so many bytes of frozen records. False: these were the last ones. */
    bool (*write)(void *state, size_t bytes_max, struct raft_app_sink *sink);
    /* Reads one record, or makes the reader bad. */
    void (*read)(void *state, struct raft_reader *reader);
    /* Frees about so many bytes. False: the state owns no memory any more. */
    bool (*shrink)(void *state, size_t bytes);
};

struct raft_app *raft_builtin_create(const struct raft_builtin_kind *kind);

/* Whether raft_builtin_create() has made this app. */
bool raft_app_is_builtin(const struct raft_app *app);

#endif
