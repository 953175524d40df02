/* SPDX-License-Identifier: MIT
 *
 * An app that keeps its state on disk, as a test needs it: a key-value map, and a disk in memory
 * that survives the app. A sync writes state, applied index and results as one step.
 */
#ifndef RAFT_TESTS_UNIT_KEPT_APP_H
#define RAFT_TESTS_UNIT_KEPT_APP_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"

struct kept_bytes {
    struct raft_app_sink sink; /* first: the snapshot of the map is written here */
    uint8_t *data;
    size_t bytes;
};

struct kept_disk {
    unsigned every; /* commands between two syncs */
    raft_index applied;
    struct kept_bytes image;   /* empty = no state */
    struct kept_bytes results; /* of the entries after the last stored snapshot */
    unsigned applies;          /* since the test began, like the next two */
    unsigned restores;
    unsigned recalls;
};

struct kept_app {
    struct raft_app base;
    struct raft_app *map;
    struct kept_disk *disk;
    raft_index applied;
    struct kept_bytes results;
    unsigned unsynced;
};

struct kept_result {
    raft_index index;
    size_t bytes;
};

static inline void kept_write(struct raft_app_sink *sink, struct raft_span bytes)
{
    struct kept_bytes *to = (struct kept_bytes *)sink;
    to->data = realloc(to->data, to->bytes + bytes.bytes + 1);
    assert_non_null(to->data);
    if (bytes.bytes > 0) {
        memcpy(to->data + to->bytes, bytes.data, bytes.bytes);
    }
    to->bytes += bytes.bytes;
}

static inline void kept_copy(struct kept_bytes *to, const struct kept_bytes *from)
{
    to->bytes = 0;
    kept_write(&to->sink, (struct raft_span){from->data, from->bytes});
}

static inline void kept_sync(struct kept_app *self)
{
    struct kept_disk *disk = self->disk;
    uint64_t cursor = 0;
    disk->image.sink.write = kept_write;
    disk->image.bytes = 0;
    while (self->map->ops->snapshot(self->map, &cursor, 1 << 20, &disk->image.sink)) {
    }
    kept_copy(&disk->results, &self->results);
    disk->applied = self->applied;
    self->unsynced = 0;
}

static inline size_t kept_apply(struct raft_app *app, raft_index index, struct raft_span command,
                                void *result)
{
    struct kept_app *self = (struct kept_app *)app;
    assert_true(index > self->applied); /* Nothing runs twice. */
    struct kept_result head = {.index = index};
    head.bytes = self->map->ops->apply(self->map, index, command, result);
    kept_write(&self->results.sink, (struct raft_span){&head, sizeof head});
    kept_write(&self->results.sink, (struct raft_span){result, head.bytes});
    self->applied = index;
    self->disk->applies++;
    if (++self->unsynced >= self->disk->every) {
        kept_sync(self);
    }
    return head.bytes;
}

/* Returns the first result of an entry after this one; its size is 0 at the end. */
static inline size_t kept_find(const struct kept_bytes *results, raft_index after,
                               struct kept_result *head)
{
    size_t at = 0;
    *head = (struct kept_result){.index = 0};
    while (at < results->bytes) {
        memcpy(head, results->data + at, sizeof *head);
        if (head->index > after) {
            break;
        }
        at += sizeof *head + head->bytes;
    }
    return at;
}

static inline size_t kept_recall(const struct raft_app *app, raft_index index, void *result)
{
    const struct kept_app *self = (const struct kept_app *)app;
    struct kept_result head;
    size_t at = kept_find(&self->results, index - 1, &head);
    assert_true(at < self->results.bytes);
    assert_int_equal(head.index, index);
    memcpy(result, self->results.data + at + sizeof head, head.bytes);
    self->disk->recalls++;
    return head.bytes;
}

static inline void kept_stored(struct raft_app *app, raft_index index)
{
    struct kept_app *self = (struct kept_app *)app;
    struct kept_result head;
    size_t at = kept_find(&self->results, index, &head);
    self->results.bytes -= at;
    if (at > 0) {
        memmove(self->results.data, self->results.data + at, self->results.bytes);
    }
    if (index > self->applied) {
        self->applied = index;
    }
}

static inline bool kept_applied(struct raft_app *app, raft_index *index)
{
    *index = ((const struct kept_app *)app)->applied;
    return true;
}

static inline size_t kept_query(const struct raft_app *app, struct raft_span command, void *result)
{
    const struct raft_app *map = ((const struct kept_app *)app)->map;
    return map->ops->query(map, command, result);
}

static inline uint64_t kept_digest(const struct raft_app *app)
{
    const struct raft_app *map = ((const struct kept_app *)app)->map;
    return map->ops->digest(map);
}

static inline bool kept_snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                                 struct raft_app_sink *sink)
{
    const struct raft_app *map = ((const struct kept_app *)app)->map;
    return map->ops->snapshot(map, cursor, bytes_max, sink);
}

static inline bool kept_restore(struct raft_app *app, struct raft_span image)
{
    struct kept_app *self = (struct kept_app *)app;
    if (!self->map->ops->restore(self->map, image)) {
        return false;
    }
    self->disk->restores++;
    self->results.bytes = 0;
    kept_sync(self);
    return true;
}

static inline bool kept_freeze(struct raft_app *app)
{
    return raft_app_freeze(((struct kept_app *)app)->map);
}

static inline bool kept_load(struct raft_app *app, struct raft_span image, uint64_t *cursor,
                             size_t bytes_max)
{
    return raft_app_load(((struct kept_app *)app)->map, image, cursor, bytes_max);
}

static inline void kept_destroy(struct raft_app *app)
{
    struct kept_app *self = (struct kept_app *)app;
    raft_app_destroy(&self->map);
    free(self->results.data);
    free(self);
}

static const struct raft_app_ops kept_ops = {.version = RAFT_APP_VERSION,
                                             .apply = kept_apply,
                                             .query = kept_query,
                                             .digest = kept_digest,
                                             .snapshot = kept_snapshot,
                                             .restore = kept_restore,
                                             .destroy = kept_destroy,
                                             .freeze = kept_freeze,
                                             .load = kept_load,
                                             .applied = kept_applied,
                                             .recall = kept_recall,
                                             .stored = kept_stored};

/* Opens the state that is on the disk. */
static inline struct raft_app *kept_open(struct kept_disk *disk)
{
    struct kept_app *self = calloc(1, sizeof *self);
    assert_non_null(self);
    self->base.ops = &kept_ops;
    self->map = raft_app_kv_create();
    self->disk = disk;
    self->applied = disk->applied;
    self->results.sink.write = disk->results.sink.write = kept_write;
    kept_copy(&self->results, &disk->results);
    if (disk->image.bytes > 0) {
        assert_true(self->map->ops->restore(
            self->map, (struct raft_span){disk->image.data, disk->image.bytes}));
    }
    return &self->base;
}

static inline void kept_erase(struct kept_disk *disk)
{
    free(disk->image.data);
    free(disk->results.data);
    *disk = (struct kept_disk){.every = disk->every};
}

#endif
