/* SPDX-License-Identifier: MIT
 *
 * The key-value app: malformed commands, its four commands, and its digest.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"
#include "app/kv_map.h"
#include "base/bytes.h"
#include "base/random.h"

static uint8_t command_bytes[RAFT_KV_COMMAND_BYTES_MAX];
static uint8_t result[RAFT_APP_RESULT_BYTES_MAX];

static struct raft_span text(const char *string)
{
    return (struct raft_span){string, strlen(string)};
}

/* Applies one command and returns the bytes of its result. */
static size_t run(struct raft_app *app, raft_index index, struct raft_kv_command command)
{
    size_t bytes = raft_kv_encode(&command, command_bytes, sizeof command_bytes);
    assert_true(bytes > 0);
    return app->ops->apply(app, index, (struct raft_span){command_bytes, bytes}, result);
}

static void put(struct raft_app *app, raft_index index, const char *key, const char *value)
{
    struct raft_kv_command command = {.op = RAFT_KV_PUT, .key = text(key), .value = text(value)};
    assert_int_equal(run(app, index, command), 1);
    assert_int_equal(result[0], RAFT_KV_OK);
}

static void put_get_del_cas(void **state)
{
    (void)state;
    struct raft_app *app = raft_app_kv_create();
    struct raft_kv_command get = {.op = RAFT_KV_GET, .key = text("k")};
    struct raft_kv_command del = {.op = RAFT_KV_DEL, .key = text("k")};
    struct raft_kv_command cas = {
        .op = RAFT_KV_CAS, .key = text("k"), .expected = text("one"), .value = text("two")};
    assert_int_equal(run(app, 1, get), 1);
    assert_int_equal(result[0], RAFT_KV_NOT_FOUND);
    assert_int_equal(run(app, 2, cas), 1);
    assert_int_equal(result[0], RAFT_KV_NOT_FOUND);
    put(app, 3, "k", "one");
    assert_int_equal(run(app, 4, get), 4);
    assert_memory_equal(result, "\0one", 4);
    assert_int_equal(run(app, 5, cas), 1);
    assert_int_equal(result[0], RAFT_KV_OK);
    assert_int_equal(run(app, 6, cas), 4);
    assert_memory_equal(result, "\2two", 4);
    struct raft_kv_result decoded;
    assert_true(raft_kv_result((struct raft_span){result, 4}, &decoded));
    assert_int_equal(decoded.status, RAFT_KV_MISMATCH);
    assert_int_equal(decoded.value.bytes, 3);
    assert_memory_equal(decoded.value.data, "two", 3);
    assert_false(raft_kv_result((struct raft_span){"", 0}, &decoded));
    assert_false(raft_kv_result((struct raft_span){"\4", 1}, &decoded));
    assert_int_equal(run(app, 7, del), 1);
    assert_int_equal(result[0], RAFT_KV_OK);
    assert_int_equal(run(app, 8, del), 1);
    assert_int_equal(result[0], RAFT_KV_NOT_FOUND);
    raft_app_destroy(&app);
    assert_null(app);
    raft_app_destroy(&app);
}

static void any_bytes_and_the_largest_value(void **state)
{
    (void)state;
    struct raft_app *app = raft_app_kv_create();
    static uint8_t value[RAFT_KV_VALUE_BYTES_MAX];
    struct raft_random random;
    raft_random_seed(&random, 17);
    for (size_t i = 0; i < sizeof value; i++) {
        value[i] = (uint8_t)raft_random_next(&random);
    }
    struct raft_span key = {"a\0b", 3};
    struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = key, .value = {value, sizeof value}};
    assert_int_equal(run(app, 1, command), 1);
    assert_int_equal(run(app, 2, (struct raft_kv_command){.op = RAFT_KV_GET, .key = key}),
                     1 + sizeof value);
    assert_memory_equal(result + 1, value, sizeof value);
    assert_int_equal(run(app, 3, (struct raft_kv_command){.op = RAFT_KV_GET, .key = text("a")}), 1);
    assert_int_equal(result[0], RAFT_KV_NOT_FOUND);
    raft_app_destroy(&app);
}

static void too_long_keys_and_values_are_not_encoded(void **state)
{
    (void)state;
    static uint8_t large[RAFT_KV_VALUE_BYTES_MAX + 1];
    struct raft_kv_command command = {.op = RAFT_KV_PUT, .key = {large, 0}, .value = text("v")};
    assert_int_equal(raft_kv_encode(&command, command_bytes, sizeof command_bytes), 0);
    command.key.bytes = RAFT_KV_KEY_BYTES_MAX + 1;
    assert_int_equal(raft_kv_encode(&command, command_bytes, sizeof command_bytes), 0);
    command.key.bytes = RAFT_KV_KEY_BYTES_MAX;
    assert_true(raft_kv_encode(&command, command_bytes, sizeof command_bytes) > 0);
    assert_int_equal(raft_kv_encode(&command, command_bytes, 20), 0);
    command.value = (struct raft_span){large, sizeof large};
    assert_int_equal(raft_kv_encode(&command, command_bytes, sizeof command_bytes), 0);
    command = (struct raft_kv_command){
        .op = RAFT_KV_CAS, .key = text("k"), .expected = {large, sizeof large}};
    assert_int_equal(raft_kv_encode(&command, command_bytes, sizeof command_bytes), 0);
    command.expected.bytes--;
    assert_true(raft_kv_encode(&command, command_bytes, sizeof command_bytes) > 0);
    command = (struct raft_kv_command){.op = RAFT_KV_GET, .key = text("k"), .value = text("v")};
    assert_int_equal(raft_kv_encode(&command, command_bytes, sizeof command_bytes), 0);
}

static void malformed_commands_get_a_result(void **state)
{
    (void)state;
    struct raft_app *app = raft_app_kv_create();
    struct raft_kv_command command = {
        .op = RAFT_KV_CAS, .key = text("key"), .expected = text("old"), .value = text("new")};
    size_t bytes = raft_kv_encode(&command, command_bytes, sizeof command_bytes);
    raft_index index = 0;
    for (size_t cut = 0; cut < bytes; cut++) {
        /* A separate block, so that a sanitizer detects an over-read. */
        uint8_t *copy = malloc(cut + 1);
        memcpy(copy, command_bytes, cut);
        assert_int_equal(app->ops->apply(app, ++index, (struct raft_span){copy, cut}, result), 1);
        assert_int_equal(result[0], RAFT_KV_BAD);
        free(copy);
    }
    struct raft_random random;
    raft_random_seed(&random, 5);
    for (int round = 0; round < 20000; round++) {
        uint8_t noise[24];
        size_t length = raft_random_below(&random, sizeof noise);
        for (size_t i = 0; i < length; i++) {
            noise[i] = (uint8_t)raft_random_below(&random, 5);
        }
        assert_true(app->ops->apply(app, ++index, (struct raft_span){noise, length}, result) > 0);
    }
    raft_app_destroy(&app);
}

static void digest_depends_on_content_only(void **state)
{
    (void)state;
    struct raft_app *forth = raft_app_kv_create();
    struct raft_app *back = raft_app_kv_create();
    struct raft_app *other = raft_app_kv_create();
    char key[16];
    for (unsigned i = 0; i < 3000; i++) {
        (void)snprintf(key, sizeof key, "k%u", i);
        put(forth, i + 1, key, key);
        put(other, i + 1, key, i == 77 ? "x" : key);
        (void)snprintf(key, sizeof key, "k%u", 2999 - i);
        put(back, i + 1, key, key);
    }
    assert_true(forth->ops->digest(forth) == back->ops->digest(back));
    assert_true(forth->ops->digest(forth) != other->ops->digest(other));
    put(forth, 3001, "k1", "y");
    assert_true(forth->ops->digest(forth) != back->ops->digest(back));
    raft_app_destroy(&forth);
    raft_app_destroy(&back);
    raft_app_destroy(&other);
}

static void map_behaves_like_a_list_of_pairs(void **state)
{
    (void)state;
    enum { KEYS = 200 };
    struct raft_app *app = raft_app_kv_create();
    char values[KEYS][16] = {{0}};
    char key[16];
    struct raft_random random;
    raft_random_seed(&random, 3);
    for (raft_index index = 1; index < 20000; index++) {
        unsigned i = (unsigned)raft_random_below(&random, KEYS);
        (void)snprintf(key, sizeof key, "%u", i);
        uint64_t what = raft_random_below(&random, 3);
        if (what == 0) {
            (void)snprintf(values[i], sizeof values[i], "v%u", (unsigned)index);
            put(app, index, key, values[i]);
        } else if (what == 1) {
            run(app, index, (struct raft_kv_command){.op = RAFT_KV_DEL, .key = text(key)});
            assert_int_equal(result[0], values[i][0] ? RAFT_KV_OK : RAFT_KV_NOT_FOUND);
            values[i][0] = '\0';
        } else {
            size_t bytes =
                run(app, index, (struct raft_kv_command){.op = RAFT_KV_GET, .key = text(key)});
            assert_int_equal(bytes, 1 + strlen(values[i]));
            assert_memory_equal(result + 1, values[i], bytes - 1);
        }
    }
    raft_app_destroy(&app);
}

struct bytes {
    struct raft_app_sink sink;
    uint8_t data[8192];
    size_t count;
};

static void take_bytes(struct raft_app_sink *sink, struct raft_span span)
{
    struct bytes *bytes = (struct bytes *)sink;
    assert_true(span.bytes <= sizeof bytes->data - bytes->count);
    memcpy(bytes->data + bytes->count, span.data, span.bytes);
    bytes->count += span.bytes;
}

static void make_image(const struct raft_app *app, struct bytes *bytes)
{
    uint64_t cursor = 0;
    *bytes = (struct bytes){.sink = {take_bytes}};
    while (app->ops->snapshot(app, &cursor, 100, &bytes->sink)) {
    }
}

static void run_on_key(struct raft_app *app, raft_index index, enum raft_kv_op op, unsigned number)
{
    char key[16];
    (void)snprintf(key, sizeof key, "key %u", number);
    struct raft_kv_command command = {.op = op, .key = text(key)};
    if (op == RAFT_KV_PUT) {
        command.value = text("a value");
    }
    (void)run(app, index, command);
}

/* One map grew and shrank. The other got its keys in the opposite order and never shrank. */
static void snapshots_of_equal_maps_are_equal(void **state)
{
    enum { MANY = 300, KEPT = 20 };
    struct raft_app *grown = raft_app_kv_create();
    struct raft_app *small = raft_app_kv_create();
    static struct bytes images[2];
    raft_index index = 0;
    (void)state;
    for (unsigned i = 0; i < MANY; i++) {
        run_on_key(grown, ++index, RAFT_KV_PUT, i);
    }
    for (unsigned i = KEPT; i < MANY; i++) {
        run_on_key(grown, ++index, RAFT_KV_DEL, i);
    }
    for (raft_index i = 1; i <= index; i++) {
        run_on_key(small, i, i <= KEPT ? RAFT_KV_PUT : RAFT_KV_GET,
                   KEPT - (unsigned)(i % KEPT) - 1);
    }
    assert_int_equal(grown->ops->digest(grown), small->ops->digest(small));
    make_image(grown, &images[0]);
    make_image(small, &images[1]);
    assert_int_equal(images[0].count, images[1].count);
    assert_memory_equal(images[0].data, images[1].data, images[0].count);
    raft_app_destroy(&grown);
    raft_app_destroy(&small);
}

/* The table doubles several times while a snapshot of a few pairs is written. */
static void a_frozen_map_grows(void **state)
{
    enum { FROZEN = 200, ADDED = 50 };
    struct raft_app *app = raft_app_kv_create();
    static struct bytes images[2];
    struct raft_random random;
    raft_index index = 0;
    uint64_t cursor = 0;
    (void)state;
    raft_random_seed(&random, 6);
    for (; index < FROZEN; index++) {
        run_on_key(app, index + 1, RAFT_KV_PUT, (unsigned)index);
    }
    make_image(app, &images[0]);
    images[1] = (struct bytes){.sink = {take_bytes}};
    assert_true(raft_app_freeze(app));
    while (app->ops->snapshot(app, &cursor, 1, &images[1].sink)) {
        for (int i = 0; i < ADDED; i++) {
            unsigned key = (unsigned)raft_random_below(&random, 20 * FROZEN);
            run_on_key(app, ++index, raft_random_below(&random, 4) > 0 ? RAFT_KV_PUT : RAFT_KV_DEL,
                       key);
        }
    }
    assert_int_equal(images[0].count, images[1].count);
    assert_memory_equal(images[0].data, images[1].data, images[0].count);
    raft_app_destroy(&app);
}

struct keys {
    struct raft_kv_visitor visitor;
    uint32_t list[1000];
    unsigned count;
};

static void note_key(struct raft_kv_visitor *visitor, struct raft_span key, struct raft_span value)
{
    struct keys *keys = (struct keys *)visitor;
    (void)value;
    memcpy(&keys->list[keys->count++], key.data, key.bytes);
}

/* A map that is loaded need not move its pairs, and is then like one that has grown. */
static void a_map_can_have_all_buckets_at_once(void **state)
{
    enum { MANY = 1000 };
    struct raft_kv_map maps[2];
    static struct keys keys[2];
    (void)state;
    for (int i = 0; i < 2; i++) {
        uint64_t place = 0;
        raft_kv_map_init(&maps[i]);
        if (i == 1) {
            raft_kv_map_reserve(&maps[i], MANY);
            assert_int_equal(maps[i].buckets_count, MANY);
        }
        for (uint32_t key = 0; key < MANY; key++) {
            raft_kv_map_put(&maps[i], (struct raft_span){&key, sizeof key}, text("value"));
        }
        assert_int_equal(maps[i].buckets_count, MANY);
        keys[i].visitor.visit = note_key;
        while (place < RAFT_KV_SLOTS) {
            place = raft_kv_map_visit(&maps[i], place, &keys[i].visitor);
        }
        assert_int_equal(keys[i].count, MANY);
    }
    assert_memory_equal(keys[0].list, keys[1].list, sizeof keys[0].list);
    assert_false(raft_kv_map_shrink(&maps[0], SIZE_MAX));
    assert_false(raft_kv_map_shrink(&maps[1], SIZE_MAX));
}

/* The table does not shrink with the map. */
static void an_emptied_map_is_written_in_slices(void **state)
{
    enum { MANY = 50000, SLICE_BYTES = 16 * 1024 };
    struct raft_app *app = raft_app_kv_create();
    struct bytes image = {.sink = {take_bytes}};
    raft_index index = 0;
    uint64_t cursor = 0;
    unsigned slices = 1;
    (void)state;
    for (unsigned i = 0; i < 2 * MANY; i++) {
        run_on_key(app, ++index, i < MANY ? RAFT_KV_PUT : RAFT_KV_DEL, i % MANY);
    }
    for (; app->ops->snapshot(app, &cursor, SLICE_BYTES, &image.sink); slices++) {
    }
    assert_true(slices > 10);
    raft_app_destroy(&app);
}

static void each_operation_has_its_parts_and_words(void **state)
{
    /* The words of a command with the key k; with a value v; with an expected value e; with both.
     */
    static const char *const rows[][4] = {
        [RAFT_KV_PUT] = {"put k ", "put k v", nullptr, nullptr},
        [RAFT_KV_GET] = {"get k", nullptr, nullptr, nullptr},
        [RAFT_KV_DEL] = {"del k", nullptr, nullptr, nullptr},
        [RAFT_KV_CAS] = {"cas k  ", "cas k  v", "cas k e ", "cas k e v"},
        [RAFT_KV_CAS + 1] = {nullptr},
    };
    (void)state;
    for (unsigned i = 0; i < 4 * sizeof rows / sizeof rows[0]; i++) {
        const struct raft_kv_command command = {i / 4, {"k", 1}, {"e", i / 2 % 2}, {"v", i % 2}};
        size_t bytes = raft_kv_encode(&command, command_bytes, sizeof command_bytes);
        struct raft_app_words words;
        char found[32];
        assert_int_equal(bytes > 0, rows[i / 4][i % 4] != nullptr);
        if (bytes == 0) {
            continue;
        }
        assert_int_equal(raft_kv_encode(&command, command_bytes, bytes), bytes);
        assert_int_equal(raft_kv_encode(&command, command_bytes, bytes - 1), 0);
        assert_false(raft_kv_describe((struct raft_span){command_bytes, bytes + 1}, &words));
        assert_true(raft_kv_describe((struct raft_span){command_bytes, bytes}, &words));
        size_t used = (size_t)snprintf(found, sizeof found, "%s", words.verb);
        for (size_t k = 0; k < words.count; k++) {
            used += (size_t)snprintf(found + used, sizeof found - used, " %.*s",
                                     (int)words.arguments[k].bytes,
                                     (const char *)words.arguments[k].data);
        }
        assert_string_equal(found, rows[i / 4][i % 4]);
    }
}

static void a_result_is_checked(void **state)
{
    struct raft_kv_result decoded;
    (void)state;
    assert_false(raft_kv_result(text(""), &decoded));
    assert_false(raft_kv_result(text("\4"), &decoded));
    assert_true(raft_kv_result(text("\3"), &decoded));
    assert_true(raft_kv_result(text("\2old"), &decoded));
    assert_int_equal(decoded.status, RAFT_KV_MISMATCH);
    assert_int_equal(decoded.value.bytes, 3);
}

static void cas_compares_the_whole_value(void **state)
{
    static const char *const others[] = {"", "ol", "olx", "xld", "older"};
    struct raft_app *app = raft_app_kv_create();
    struct raft_kv_command command = {.op = RAFT_KV_CAS, .key = text("k"), .value = text("new")};
    (void)state;
    put(app, 1, "k", "old");
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        command.expected = text(others[i]);
        assert_int_equal(run(app, 2 + i, command), 4);
        assert_memory_equal(result, "\2old", 4);
    }
    raft_app_destroy(&app);
}

static void snapshots_that_break_the_rules_are_refused(void **state)
{
    static const struct {
        uint8_t pairs;
        uint16_t key_bytes;
        uint32_t value_bytes;
        unsigned copies; /* of the pair */
        bool is_valid;
    } rows[] = {{1, 512, 1 << 20, 1, true}, {1, 513, 0, 1, false}, {1, 1, (1 << 20) + 1, 1, false},
                {1, 0, 1, 1, false},        {0, 1, 1, 1, false},   {2, 1, 1, 1, false},
                {2, 1, 1, 2, false},        {1, 1, 0, 1, true}};
    struct raft_app *app = raft_app_kv_create();
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        memset(command_bytes, 0, sizeof command_bytes);
        uint8_t *at = raft_bytes_put(command_bytes + 16, rows[i].pairs, 8);
        for (unsigned k = 0; k < rows[i].copies; k++) {
            at = raft_bytes_put(raft_bytes_put(at, rows[i].key_bytes, 2), rows[i].value_bytes, 4);
            at += rows[i].key_bytes + rows[i].value_bytes;
        }
        const struct raft_span image = {command_bytes, (size_t)(at - command_bytes)};
        assert_int_equal(app->ops->restore(app, image), rows[i].is_valid);
    }
    raft_app_destroy(&app);
}

static void the_digest_has_the_end_of_a_key_and_the_history(void **state)
{
    static const struct {
        const char *key, *value;
        raft_index first, last; /* of the puts */
    } rows[] = {{"a", "bc", 2, 2}, {"ab", "c", 2, 2}, {"a", "bc", 3, 3}, {"a", "bc", 1, 2}};
    uint64_t digests[4];
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        struct raft_app *app = raft_app_kv_create();
        for (raft_index index = rows[i].first; index <= rows[i].last; index++) {
            put(app, index, rows[i].key, rows[i].value);
        }
        digests[i] = app->ops->digest(app);
        assert_true(i == 0 || digests[i] != digests[0]);
        raft_app_destroy(&app);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(put_get_del_cas),
        cmocka_unit_test(any_bytes_and_the_largest_value),
        cmocka_unit_test(too_long_keys_and_values_are_not_encoded),
        cmocka_unit_test(malformed_commands_get_a_result),
        cmocka_unit_test(digest_depends_on_content_only),
        cmocka_unit_test(map_behaves_like_a_list_of_pairs),
        cmocka_unit_test(snapshots_of_equal_maps_are_equal),
        cmocka_unit_test(a_frozen_map_grows),
        cmocka_unit_test(a_map_can_have_all_buckets_at_once),
        cmocka_unit_test(an_emptied_map_is_written_in_slices),
        cmocka_unit_test(each_operation_has_its_parts_and_words),
        cmocka_unit_test(a_result_is_checked),
        cmocka_unit_test(cas_compares_the_whole_value),
        cmocka_unit_test(snapshots_that_break_the_rules_are_refused),
        cmocka_unit_test(the_digest_has_the_end_of_a_key_and_the_history),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
