/* SPDX-License-Identifier: MIT */
/* An app that wraps another one. Each function calls this inner app. A call that may take long runs
 * between the callbacks begin() and end() of the "watch", which can time it. */
#include "app/watched.h"

#include "app/cut.h"

static uint64_t begin_call(const struct raft_watched_app *self)
{
    return self->watch != nullptr ? self->watch->begin(self->context) : 0;
}

static void end_call(const struct raft_watched_app *self, uint64_t begin, const char *name)
{
    if (self->watch != nullptr) {
        self->watch->end(self->context, begin, name);
    }
}

/* Reports a result that is too large to the watch. Returns bytes. */
static size_t check_result(const struct raft_watched_app *self, const char *name, size_t bytes)
{
    if (raft_app_result_bytes(bytes) > RAFT_APP_RESULT_BYTES_MAX && self->watch != nullptr) {
        self->watch->overflow(self->context, name, bytes);
    }
    return bytes;
}

static size_t apply_command(struct raft_app *app, raft_index index, struct raft_span command,
                            void *result)
{
    struct raft_watched_app *self = (struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    size_t bytes = self->inner->ops->apply(self->inner, index, command, result);
    self->last_index = index;
    self->last_result = (struct raft_span){result, raft_app_result_bytes(bytes)};
    end_call(self, begin, "app.apply");
    return check_result(self, "app.apply", bytes);
}

static size_t query_state(const struct raft_app *app, struct raft_span command, void *result)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    size_t bytes = self->inner->ops->query(self->inner, command, result);
    end_call(self, begin, "app.query");
    return check_result(self, "app.query", bytes);
}

static uint64_t digest_state(const struct raft_app *app)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    uint64_t digest = self->inner->ops->digest(self->inner);
    end_call(self, begin, "app.digest");
    return digest;
}

static bool write_snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                           struct raft_app_sink *sink)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    bool more = self->inner->ops->snapshot(self->inner, cursor, bytes_max, sink);
    end_call(self, begin, "app.snapshot");
    return more;
}

static bool restore_state(struct raft_app *app, struct raft_span image)
{
    struct raft_watched_app *self = (struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    bool is_restored = self->inner->ops->restore(self->inner, image);
    end_call(self, begin, "app.restore");
    self->has_refused = !is_restored;
    return is_restored;
}

static void report_leadership(struct raft_app *app, raft_id leader, raft_term term)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    if (self->inner->ops->leadership != nullptr) {
        uint64_t begin = begin_call(self);
        self->inner->ops->leadership(self->inner, leader, term);
        end_call(self, begin, "app.leadership");
    }
}

static void report_unrecoverable(struct raft_app *app, enum raft_error error, const char *text)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    if (self->inner->ops->unrecoverable != nullptr) {
        self->inner->ops->unrecoverable(self->inner, error, text);
    }
}

static bool freeze_state(struct raft_app *app)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    bool is_frozen = raft_app_freeze(self->inner);
    end_call(self, begin, "app.freeze");
    return is_frozen;
}

static bool load_state(struct raft_app *app, struct raft_span image, uint64_t *cursor,
                       size_t bytes_max)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    bool more = raft_app_load(self->inner, image, cursor, bytes_max);
    end_call(self, begin, "app.load");
    return more;
}

/* Returns whether the inner app keeps its state on disk. *index is then its last applied entry. */
static bool find_applied(struct raft_app *app, raft_index *index)
{
    struct raft_watched_app *self = (struct raft_watched_app *)app;
    self->is_durable = raft_app_applied(self->inner, index);
    self->applied = self->is_durable ? *index : 0;
    return self->is_durable;
}

static size_t recall_result(const struct raft_app *app, raft_index index, void *result)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    return check_result(self, "app.recall", self->inner->ops->recall(self->inner, index, result));
}

static void report_stored(struct raft_app *app, raft_index index)
{
    const struct raft_watched_app *self = (const struct raft_watched_app *)app;
    uint64_t begin = begin_call(self);
    self->inner->ops->stored(self->inner, index);
    end_call(self, begin, "app.stored");
}

static uint64_t measure_state(const struct raft_app *app)
{
    return raft_app_state_bytes(((const struct raft_watched_app *)app)->inner);
}

static bool shrinks_state(const struct raft_app *app, struct raft_span command)
{
    return raft_app_shrinks(((const struct raft_watched_app *)app)->inner, command);
}

static uint64_t count_items(const struct raft_app *app)
{
    return raft_app_items(((const struct raft_watched_app *)app)->inner);
}

static void destroy_app(struct raft_app *)
{
    /* The inner app is only borrowed. */
}

static const struct raft_app_ops watched_ops = {
    .version = RAFT_APP_VERSION,
    .apply = apply_command,
    .query = query_state,
    .digest = digest_state,
    .snapshot = write_snapshot,
    .restore = restore_state,
    .leadership = report_leadership,
    .unrecoverable = report_unrecoverable,
    .destroy = destroy_app,
    .freeze = freeze_state,
    .load = load_state,
    .applied = find_applied,
    .recall = recall_result,
    .stored = report_stored,
    .state_bytes = measure_state,
    .shrinks = shrinks_state,
    .items = count_items,
};

struct raft_watched_app raft_watched_app(struct raft_app *inner, const struct raft_app_watch *watch,
                                         const void *context)
{
    return (struct raft_watched_app){{&watched_ops}, inner, watch, .context = context};
}
