/* SPDX-License-Identifier: MIT
 *
 * Feeds the apps malformed input. The first byte chooses the app and the kind of the remaining
 * bytes. They are either a snapshot, which restore() must refuse or accept completely, or a list of
 * commands, each after its length (u16). A decoded command must encode to the same bytes, so each
 * command has exactly one encoding. After the input, the state must survive a snapshot and its
 * restore, and the restored copy must give the same answers as the original.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "app/apps.h"
#include "app/kv_list.h"
#include "base/assert.h"
#include "base/reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

enum { APPS = 3, IMAGE = 0x80 };

static uint8_t results[2][RAFT_APP_RESULT_BYTES_MAX];

struct image {
    struct raft_app_sink sink;
    uint8_t *bytes;
    size_t count;
    size_t room;
};

static void take_bytes(struct raft_app_sink *sink, struct raft_span bytes)
{
    struct image *image = (struct image *)sink;
    if (bytes.bytes > image->room - image->count) {
        image->room = 2 * image->room + bytes.bytes;
        image->bytes = realloc(image->bytes, image->room);
        ASSERT(image->bytes != nullptr);
    }
    memcpy(image->bytes + image->count, bytes.data, bytes.bytes);
    image->count += bytes.bytes;
}

static struct raft_span make_image(const struct raft_app *app, size_t piece, struct image *image)
{
    uint64_t cursor = 0;
    image->sink.write = take_bytes;
    image->count = 0;
    while (app->ops->snapshot(app, &cursor, piece, &image->sink)) {
    }
    return (struct raft_span){image->bytes, image->count};
}

/* Creates a second app from a snapshot of the first. */
static struct raft_app *copy_app(const struct raft_app *app, const char *name)
{
    static struct image images[2];
    struct raft_app *copy = raft_app_make(name);
    struct raft_span image = make_image(app, 64, &images[0]);
    ASSERT(copy->ops->restore(copy, image));
    ASSERT(copy->ops->digest(copy) == app->ops->digest(app));
    struct raft_span again = make_image(copy, SIZE_MAX, &images[1]);
    ASSERT(again.bytes == image.bytes && memcmp(again.data, image.data, image.bytes) == 0);
    return copy;
}

/* If a codec accepts a command, it must encode it to the same bytes, and all other codecs must
 * refuse it. */
static void check_codecs(struct raft_span command)
{
    static uint8_t again[RAFT_KV_COMMAND_BYTES_MAX];
    struct raft_kv_command kv;
    struct raft_bank_command bank;
    struct raft_queue_command queue;
    struct raft_app_words words;
    size_t bytes = 0;
    int taken = 0;
    if (raft_kv_decode(command, &kv)) {
        bytes = raft_kv_encode(&kv, again, sizeof again);
        taken++;
    }
    if (raft_bank_decode(command, &bank)) {
        bytes = raft_bank_encode(&bank, again, sizeof again);
        taken++;
    }
    if (raft_queue_decode(command, &queue)) {
        bytes = raft_queue_encode(&queue, again, sizeof again);
        taken++;
    }
    ASSERT(taken <= 1);
    ASSERT(raft_app_describe(command, &words) == (taken == 1));
    ASSERT(taken == 0 ||
           (bytes == command.bytes && memcmp(again, command.data, command.bytes) == 0));
}

/* Runs the command as a query, which must change nothing, and then applies it. */
static size_t run_command(struct raft_app *app, raft_index index, struct raft_span command,
                          uint8_t *result)
{
    uint64_t before = app->ops->digest(app);
    size_t asked = app->ops->query(app, command, result);
    ASSERT(asked > 0 && asked <= RAFT_APP_RESULT_BYTES_MAX);
    ASSERT(app->ops->digest(app) == before);
    size_t bytes = app->ops->apply(app, index, command, result);
    ASSERT(bytes > 0 && bytes <= RAFT_APP_RESULT_BYTES_MAX);
    return bytes;
}

static void read_page(struct raft_span result)
{
    struct raft_queue_page page;
    struct raft_queue_record record;
    if (!raft_queue_page_open(result, &page)) {
        return;
    }
    while (raft_queue_page_next(&page, &record)) {
        ASSERT(record.bytes.bytes <= RAFT_APP_RESULT_BYTES_MAX);
    }
}

/* A snapshot that is written while commands run must have the bytes of the moment it began. */
static struct {
    struct image expected;
    struct image written;
    uint64_t cursor;
    bool is_active;
} frozen;

static void begin_frozen(struct raft_app *app)
{
    (void)make_image(app, SIZE_MAX, &frozen.expected);
    frozen.written.sink.write = take_bytes;
    frozen.written.count = 0;
    frozen.cursor = 0;
    frozen.is_active = raft_app_freeze(app);
}

static void write_frozen(const struct raft_app *app, size_t piece)
{
    if (frozen.is_active && !app->ops->snapshot(app, &frozen.cursor, piece, &frozen.written.sink)) {
        frozen.is_active = false;
        ASSERT(frozen.written.count == frozen.expected.count);
        ASSERT(memcmp(frozen.written.bytes, frozen.expected.bytes, frozen.expected.count) == 0);
    }
}

/* A copy is made half way. Both apps must give the same results for all later commands. */
static void run_commands(struct raft_app *app, const char *name, struct raft_reader reader)
{
    struct raft_app *copy = nullptr;
    size_t half = reader.left / 2;
    for (raft_index index = 1; reader.left >= 2; index++) {
        uint64_t length = raft_reader_number(&reader, 2);
        if (length > reader.left) {
            length = reader.left;
        }
        struct raft_span command = raft_reader_span(&reader, length);
        check_codecs(command);
        size_t bytes = run_command(app, index, command, results[0]);
        if (copy != nullptr) {
            ASSERT(run_command(copy, index, command, results[1]) == bytes);
            ASSERT(memcmp(results[0], results[1], bytes) == 0);
            ASSERT(copy->ops->digest(copy) == app->ops->digest(app));
            write_frozen(app, 16);
        } else if (reader.left <= half) {
            copy = copy_app(app, name);
            begin_frozen(app);
        }
    }
    write_frozen(app, SIZE_MAX);
    raft_app_destroy(&copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct raft_reader reader;
    struct raft_bank_result result;
    raft_reader_init(&reader, (struct raft_span){data, bytes});
    uint64_t choice = raft_reader_number(&reader, 1);
    const char *name = raft_app_name(choice % APPS);
    struct raft_app *app = raft_app_make(name);
    struct raft_span rest = {reader.next, reader.left};
    uint64_t empty = app->ops->digest(app);
    read_page(rest);
    /* The result does not matter: this only checks that it reads no further than the buffer. */
    (void)raft_bank_result(rest, &result);
    (void)raft_kv_page_decode(rest, &(struct raft_kv_page){.pairs.bytes = 0});
    if (choice < IMAGE) {
        run_commands(app, name, reader);
    } else if (!app->ops->restore(app, rest)) {
        ASSERT(app->ops->digest(app) == empty);
    }
    struct raft_app *copy = copy_app(app, name);
    raft_app_destroy(&copy);
    raft_app_destroy(&app);
    return 0;
}
