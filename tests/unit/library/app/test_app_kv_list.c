/* SPDX-License-Identifier: MIT
 *
 * Lists the keys of the key-value app. Key n is the decimal text of n.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv_list.h"
#include "app/kv_map.h"
#include "node/snapshot/image.h"

enum { KEYS = 20000, NUMBERS = 20 * KEYS };

static uint8_t result[RAFT_APP_RESULT_BYTES_MAX];

static struct {
    struct raft_kv_list query;
    uint8_t cursor[RAFT_KV_CURSOR_BYTES_MAX];
    uint8_t seen[NUMBERS]; /* how often each key has appeared */
    size_t pages;
    size_t pairs;
    size_t value_bytes;
} listing;

static struct raft_span key_of(unsigned number)
{
    static char text[16];
    return (struct raft_span){text, (size_t)snprintf(text, sizeof text, "%u", number)};
}

static void apply(struct raft_app *app, enum raft_kv_op op, unsigned number, size_t value_bytes)
{
    static uint8_t value[RAFT_KV_VALUE_BYTES_MAX];
    static uint8_t bytes[RAFT_KV_COMMAND_BYTES_MAX];
    const struct raft_kv_command command = {
        .op = op, .key = key_of(number), .value = {value, value_bytes}};
    const struct raft_span encoded = {bytes, raft_kv_encode(&command, bytes, sizeof bytes)};
    assert_int_equal(app->ops->apply(app, 1, encoded, result), 1);
    assert_int_equal(result[0], RAFT_KV_OK);
}

static struct raft_app *make_store(unsigned keys)
{
    struct raft_app *app = raft_app_kv_create();
    for (unsigned number = 0; number < keys; number++) {
        apply(app, RAFT_KV_PUT, number, 1);
    }
    return app;
}

static void begin_listing(const char *prefix, bool with_values)
{
    memset(&listing, 0, sizeof listing);
    listing.query =
        (struct raft_kv_list){.prefix = {prefix, strlen(prefix)}, .with_values = with_values};
}

/* Returns whether more pages follow. */
static bool read_page(const struct raft_app *app)
{
    uint8_t bytes[RAFT_KV_LIST_BYTES_MAX];
    const struct raft_span query = {bytes, raft_kv_list_encode(&listing.query, bytes)};
    const struct raft_span answer = {result, app->ops->query(app, query, result)};
    struct raft_kv_page page;
    assert_true(raft_kv_page_decode(answer, &page));

    struct raft_span key;
    struct raft_span value;
    while (raft_kv_page_next(&page, &key, &value)) {
        char text[16] = "";
        memcpy(text, key.data, key.bytes);
        listing.seen[strtoul(text, nullptr, 10)]++;
        listing.pairs++;
        listing.value_bytes += value.bytes;
    }

    listing.pages++;
    if (page.cursor.bytes > 0) {
        memcpy(listing.cursor, page.cursor.data, page.cursor.bytes);
    }
    listing.query.cursor = (struct raft_span){listing.cursor, page.cursor.bytes};
    return page.cursor.bytes > 0;
}

static void list_all(const struct raft_app *app, const char *prefix, bool with_values)
{
    begin_listing(prefix, with_values);
    while (read_page(app)) {
    }
}

static void a_prefix_selects_keys_in_pages_of_bounded_work(void **state)
{
    (void)state;
    struct raft_app *app = make_store(KEYS);
    list_all(app, "19", false);
    assert_int_equal(listing.pairs, 1 + 10 + 100 + 1000);
    assert_int_equal(listing.value_bytes, 0);

    list_all(app, "none", true);
    assert_int_equal(listing.pairs, 0);
    assert_true(listing.pages > 1);
    raft_app_destroy(&app);
}

static void each_key_appears_once_across_growing_maps_of_different_sizes(void **state)
{
    (void)state;
    struct raft_app *apps[] = {make_store(KEYS), make_store(NUMBERS)};
    for (unsigned number = KEYS; number < NUMBERS; number++) {
        apply(apps[1], RAFT_KV_DEL, number, 0); /* The map keeps its buckets. */
    }

    unsigned added = KEYS;
    begin_listing("", false);
    while (read_page(apps[listing.pages % 2])) {
        for (unsigned i = 0; i < 500; i++) {
            apply(apps[0], RAFT_KV_PUT, added % KEYS, 2);
            apply(apps[0], RAFT_KV_PUT, added++, 1);
        }
    }

    for (unsigned number = 0; number < NUMBERS; number++) {
        assert_in_range(listing.seen[number], number < KEYS ? 1 : 0, 1);
    }
    raft_app_destroy(&apps[0]);
    raft_app_destroy(&apps[1]);
}

static void a_listing_shows_current_keys_and_leaves_a_running_snapshot_intact(void **state)
{
    (void)state;
    struct raft_app *app = make_store(KEYS);
    struct raft_image_buffer expected;
    struct raft_image_buffer written;
    raft_image_buffer_init(&expected);
    raft_image_buffer_init(&written);
    assert_false(app->ops->snapshot(app, &(uint64_t){0}, SIZE_MAX, &expected.sink));

    uint64_t cursor = 0;
    assert_true(raft_app_freeze(app));
    assert_true(app->ops->snapshot(app, &cursor, expected.bytes / 2, &written.sink));
    for (unsigned number = 0; number < KEYS / 2; number++) {
        apply(app, RAFT_KV_DEL, number, 0);
        apply(app, RAFT_KV_PUT, number + KEYS / 2, 3);
        apply(app, RAFT_KV_PUT, number + KEYS, 3);
    }

    list_all(app, "", true);
    assert_int_equal(listing.value_bytes, 3 * KEYS);
    for (unsigned number = 0; number < KEYS + KEYS / 2; number++) {
        assert_int_equal(listing.seen[number], number < KEYS / 2 ? 0 : 1);
    }

    assert_false(app->ops->snapshot(app, &cursor, SIZE_MAX, &written.sink));
    assert_int_equal(written.bytes, expected.bytes);
    assert_memory_equal(written.data, expected.data, expected.bytes);
    raft_image_buffer_finish(&expected);
    raft_image_buffer_finish(&written);
    raft_app_destroy(&app);
}

static int compare_numbers(const void *one, const void *other)
{
    return *(const uint64_t *)one < *(const uint64_t *)other ? -1 : 1;
}

static void a_page_can_end_between_two_keys_of_one_slot(void **state)
{
    static uint64_t keys[NUMBERS]; /* the slot in the high half, the number in the low half */
    (void)state;
    for (unsigned number = 0; number < NUMBERS; number++) {
        keys[number] = raft_kv_map_slot(key_of(number)) << 32 | number;
    }
    qsort(keys, NUMBERS, sizeof keys[0], compare_numbers);

    size_t i = 1;
    while (keys[i] >> 32 != keys[i - 1] >> 32) {
        i++;
        assert_true(i < NUMBERS);
    }

    struct raft_app *app = make_store(0);
    apply(app, RAFT_KV_PUT, (uint32_t)keys[i - 1], RAFT_KV_VALUE_BYTES_MAX);
    apply(app, RAFT_KV_PUT, (uint32_t)keys[i], RAFT_KV_VALUE_BYTES_MAX);
    list_all(app, "", true);
    assert_int_equal(listing.pages, 2);
    assert_int_equal(listing.seen[(uint32_t)keys[i - 1]], 1);
    assert_int_equal(listing.seen[(uint32_t)keys[i]], 1);
    raft_app_destroy(&app);
}

static void a_listing_in_the_log_is_a_malformed_command(void **state)
{
    (void)state;
    struct raft_app *app = make_store(1);
    uint8_t bytes[RAFT_KV_LIST_BYTES_MAX];
    begin_listing("", true);
    const struct raft_span query = {bytes, raft_kv_list_encode(&listing.query, bytes)};
    assert_int_equal(app->ops->apply(app, 2, query, result), 1);
    assert_int_equal(result[0], RAFT_KV_BAD);

    struct raft_kv_page page;
    assert_false(raft_kv_page_decode((struct raft_span){result, 1}, &page));
    raft_app_destroy(&app);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_prefix_selects_keys_in_pages_of_bounded_work),
        cmocka_unit_test(each_key_appears_once_across_growing_maps_of_different_sizes),
        cmocka_unit_test(a_listing_shows_current_keys_and_leaves_a_running_snapshot_intact),
        cmocka_unit_test(a_page_can_end_between_two_keys_of_one_slot),
        cmocka_unit_test(a_listing_in_the_log_is_a_malformed_command),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
