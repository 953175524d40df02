/* SPDX-License-Identifier: MIT
 *
 * Apps with large states: no call frees the whole state at once, however often a snapshot replaces
 * it.
 */
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"
#include "app/queue.h"

enum { ITEMS = 30000, VALUE_BYTES = 64, SLICE_BYTES = 64 * 1024, ROUNDS = 4 };

struct image {
    struct raft_app_sink sink;
    uint8_t *bytes;
    size_t count;
    size_t room;
};

static uint8_t command[256];
static uint8_t result[RAFT_APP_RESULT_BYTES_MAX];

static struct raft_span make_kv(uint32_t number)
{
    static const uint8_t value[VALUE_BYTES];
    const struct raft_kv_command put = {
        .op = RAFT_KV_PUT, .key = {&number, sizeof number}, .value = {value, sizeof value}};
    return (struct raft_span){command, raft_kv_encode(&put, command, sizeof command)};
}

/* Each second command adds a message to the newest topic. */
static struct raft_span make_queue(uint32_t number)
{
    static const uint8_t message[VALUE_BYTES];
    uint32_t name = number / 2;
    struct raft_queue_command one = {.op = RAFT_QUEUE_CREATE, .topic = {&name, sizeof name}};
    if (number % 2 == 1) {
        one.op = RAFT_QUEUE_PUT;
        one.message = (struct raft_span){message, sizeof message};
    }
    return (struct raft_span){command, raft_queue_encode(&one, command, sizeof command)};
}

static void take_bytes(struct raft_app_sink *sink, struct raft_span bytes)
{
    struct image *image = (struct image *)sink;
    while (image->room - image->count < bytes.bytes) {
        image->room = 2 * image->room + bytes.bytes;
        image->bytes = realloc(image->bytes, image->room);
        assert_non_null(image->bytes);
    }
    memcpy(image->bytes + image->count, bytes.data, bytes.bytes);
    image->count += bytes.bytes;
}

/* Returns the allocated bytes. A sanitizer has its own allocator; then it is always 0. */
static size_t measure(void)
{
    struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

static void assert_small_step(size_t before)
{
    size_t after = measure();
    assert_true(after + 4 * SLICE_BYTES > before);
}

static void check(struct raft_app *(*create)(void), struct raft_span (*make)(uint32_t number))
{
    struct raft_app *app = create();
    struct raft_app *twin = create();
    struct image image = {.sink = {take_bytes}};
    uint64_t cursor = 0;
    raft_index index = 0;
    for (uint32_t i = 0; i < ITEMS; i++) {
        (void)app->ops->apply(app, ++index, make(i), result);
    }
    assert_false(app->ops->snapshot(app, &cursor, SIZE_MAX, &image.sink));
    const struct raft_span span = {image.bytes, image.count};
    size_t empty = measure();
    for (int round = 0; round < ROUNDS; round++) {
        bool more = true;
        for (cursor = 0; more;) {
            size_t before = measure();
            more = raft_app_load(twin, span, &cursor, SLICE_BYTES);
            assert_small_step(before);
        }
        size_t before = measure();
        assert_true(twin->ops->restore(twin, span));
        assert_small_step(before);
        assert_int_equal(twin->ops->digest(twin), app->ops->digest(app));
    }
    /* At most two states remain, and the next commands free the former one. */
    size_t one = measure() - empty;
    for (uint32_t i = 0; i < ITEMS; i++) {
        (void)twin->ops->apply(twin, ++index, make(0), result);
    }
    assert_true(one == 0 || measure() - empty < one / 3 * 2);
    free(image.bytes);
    raft_app_destroy(&app);
    raft_app_destroy(&twin);
}

static void a_former_map_is_freed_in_parts(void **state)
{
    (void)state;
    check(raft_app_kv_create, make_kv);
}

static void former_topics_are_freed_in_parts(void **state)
{
    (void)state;
    check(raft_app_queue_create, make_queue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_former_map_is_freed_in_parts),
        cmocka_unit_test(former_topics_are_freed_in_parts),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
