/* SPDX-License-Identifier: MIT */
/* What the built-in apps share: counts commands, writes and loads snapshots. A "kind" has the
 * functions of one app. A snapshot is a header of three numbers, then the records of the kind. */
#include "app/builtin.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/hash.h"

/* A replaced state is freed in parts, to avoid a long pause. Each command frees so many bytes. */
enum { FREED_BYTES = 2048 };

/* Part of the digest, so that nodes with equal digests have applied the same commands and not only
 * reached the same content. */
struct progress {
    uint64_t applied;      /* number of commands */
    raft_index last_index; /* index of the newest one */
};

struct app_state {
    struct progress progress;
    bool is_frozen;         /* for a snapshot whose first piece is not written yet */
    struct progress frozen; /* progress at the time of the freeze */
    uint64_t number;        /* the kind's own number in the snapshot header, from its freeze() */
    struct app_state *next; /* in the list of discarded states */
    max_align_t content[];  /* the state of the kind */
};

struct builtin {
    struct raft_app app; /* first */
    const struct raft_builtin_kind *kind;
    struct app_state *state;
    struct app_state *discarded; /* a list of states that are freed in parts; nullptr = none */
    struct app_state *loading;   /* the state that load() fills; nullptr = none */
    struct raft_span image;      /* the snapshot that load() reads */
    struct raft_reader reader;   /* the rest of that image */
};

static const struct raft_app_ops ops;
static struct app_state *make_state(const struct raft_builtin_kind *kind, uint64_t number,
                                    size_t bytes);
static void freeze_state(const struct builtin *self);
static void start_loading(struct builtin *self, struct raft_span image);
static void discard(struct builtin *self, struct app_state **state);
static void free_discarded(struct builtin *self, size_t bytes);

struct raft_app *raft_builtin_create(const struct raft_builtin_kind *kind)
{
    struct builtin *self = raft_malloc(sizeof *self);
    *self = (struct builtin){.app.ops = &ops, .kind = kind, .state = make_state(kind, 0, 0)};
    return &self->app;
}

static size_t apply(struct raft_app *app, raft_index index, struct raft_span command, void *result)
{
    struct builtin *self = (struct builtin *)app;
    self->state->progress.applied++;
    self->state->progress.last_index = index;
    free_discarded(self, FREED_BYTES);
    return self->kind->apply(self->state->content, command, result);
}

static size_t query(const struct raft_app *app, struct raft_span command, void *result)
{
    const struct builtin *self = (const struct builtin *)app;
    return self->kind->query(self->state->content, command, result);
}

static uint64_t digest(const struct raft_app *app)
{
    const struct builtin *self = (const struct builtin *)app;
    const struct app_state *state = self->state;
    uint64_t hash = raft_hash_word(self->kind->digest(state->content), state->progress.applied);
    return raft_hash_word(hash, state->progress.last_index);
}

static uint64_t measure(const struct raft_app *app)
{
    const struct builtin *self = (const struct builtin *)app;
    return self->kind->measure != nullptr ? self->kind->measure(self->state->content) : 0;
}

static bool shrinks(const struct raft_app *app, struct raft_span command)
{
    const struct builtin *self = (const struct builtin *)app;
    return self->kind->removes != nullptr && self->kind->removes(self->state->content, command);
}

static uint64_t count_items(const struct raft_app *app)
{
    const struct builtin *self = (const struct builtin *)app;
    return self->kind->count != nullptr ? self->kind->count(self->state->content) : 0;
}

/* A snapshot without records is written at once, so it needs no freeze. */
static bool freeze(struct raft_app *app)
{
    const struct builtin *self = (const struct builtin *)app;
    if (self->kind->write != nullptr) {
        freeze_state(self);
    }
    return self->kind->write != nullptr;
}

/* The cursor only counts the pieces: the frozen state has the position. */
static bool take_snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                          struct raft_app_sink *sink)
{
    const struct builtin *self = (const struct builtin *)app;
    struct app_state *state = self->state;
    if (*cursor == 0) {
        if (!state->is_frozen) {
            freeze_state(self);
        }
        state->is_frozen = false;
        raft_app_put_number(sink, state->frozen.applied, 8);
        raft_app_put_number(sink, state->frozen.last_index, 8);
        raft_app_put_number(sink, state->number, 8);
    }

    ++*cursor;
    return self->kind->write != nullptr && self->kind->write(state->content, bytes_max, sink);
}

static bool load(struct raft_app *app, struct raft_span image, uint64_t *cursor, size_t bytes_max)
{
    struct builtin *self = (struct builtin *)app;
    struct raft_reader *reader = &self->reader;
    if (*cursor == 0) {
        start_loading(self, image);
    }

    free_discarded(self, bytes_max);

    /* Reads whole records, until bytes_max of the image are used. */
    size_t left_after = reader->left > bytes_max ? reader->left - bytes_max : 0;
    while (!reader->bad && reader->left > left_after) {
        self->kind->read(self->loading->content, reader);
    }
    *cursor = image.bytes - reader->left;
    return !reader->bad && reader->left > 0;
}

/* Reads the image unless load() has done so, and swaps the states. */
static bool restore(struct raft_app *app, struct raft_span image)
{
    struct builtin *self = (struct builtin *)app;
    uint64_t cursor = 0;

    bool is_same_image = self->image.data == image.data && self->image.bytes == image.bytes;
    bool is_loaded = self->loading != nullptr && is_same_image && self->reader.left == 0;
    if (!is_loaded) {
        (void)load(app, image, &cursor, SIZE_MAX); /* It reads all. */
    }

    struct app_state *loaded = self->loading;
    bool is_valid = !self->reader.bad && self->kind->is_whole(loaded->content, loaded->number);

    /* An invalid image leaves the present state as it is. */
    if (is_valid) {
        self->loading = self->state;
        self->state = loaded;
    }
    discard(self, &self->loading);
    return is_valid;
}

static void destroy(struct raft_app *app)
{
    struct builtin *self = (struct builtin *)app;
    discard(self, &self->loading);
    discard(self, &self->state);
    while (self->discarded != nullptr) {
        free_discarded(self, SIZE_MAX);
    }
    free(self);
}

static struct app_state *make_state(const struct raft_builtin_kind *kind, uint64_t number,
                                    size_t bytes)
{
    struct app_state *state = raft_calloc(1, sizeof *state + kind->state_bytes);
    state->number = number;
    if (kind->begin != nullptr) {
        kind->begin(state->content, number, bytes);
    }
    return state;
}

static void freeze_state(const struct builtin *self)
{
    struct app_state *state = self->state;
    state->is_frozen = true;
    state->frozen = state->progress;
    state->number = self->kind->freeze(state->content);
}

static void start_loading(struct builtin *self, struct raft_span image)
{
    struct raft_reader *reader = &self->reader;
    discard(self, &self->loading);

    self->image = image;
    raft_reader_init(reader, image);
    uint64_t applied = raft_reader_number(reader, 8);
    raft_index last_index = raft_reader_number(reader, 8);
    uint64_t number = raft_reader_number(reader, 8);

    /* A kind without records has only the header. */
    raft_reader_require(reader, self->kind->read != nullptr || reader->left == 0);
    self->loading = make_state(self->kind, number, reader->left);
    self->loading->progress = (struct progress){applied, last_index};
}

/* Moves a state, which may be nullptr, to the discarded ones. */
static void discard(struct builtin *self, struct app_state **state)
{
    if (*state != nullptr) {
        (*state)->next = self->discarded;
        self->discarded = *state;
        *state = nullptr;
    }
}

/* Frees a part of a discarded state, and after the last part the state itself. */
static void free_discarded(struct builtin *self, size_t bytes)
{
    struct app_state *discarded = self->discarded;
    if (discarded != nullptr &&
        (self->kind->shrink == nullptr || !self->kind->shrink(discarded->content, bytes))) {
        self->discarded = discarded->next;
        free(discarded);
    }
}

static const struct raft_app_ops ops = {
    .version = RAFT_APP_VERSION,
    .apply = apply,
    .query = query,
    .digest = digest,
    .snapshot = take_snapshot,
    .restore = restore,
    .destroy = destroy,
    .freeze = freeze,
    .load = load,
    .state_bytes = measure,
    .shrinks = shrinks,
    .items = count_items,
};

bool raft_app_is_builtin(const struct raft_app *app)
{
    return app != nullptr && app->ops == &ops;
}
