/* SPDX-License-Identifier: MIT
 *
 * Tests that every app must pass: the same commands give the same results and digests on every
 * node, also if they are malformed; results have a limited size; a snapshot restores the state.
 * Each app has a generator of valid commands. The suite runs twice: against the app itself, and
 * against the app in the watchdog, through which a server calls it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "app/apps.h"
#include "base/random.h"
#include "server/watchdog.h"

enum { COMMANDS = 500, COMMAND_BYTES = 256 };

struct adapter {
    const char *name;
    struct raft_app *(*create)(void);
    /* Writes a valid command for this step; returns its length. */
    size_t (*make)(uint64_t step, uint8_t *bytes, size_t bytes_max);
    int pieces_min; /* of a snapshot, with the smallest pieces */
};

static size_t make_kv(uint64_t step, uint8_t *bytes, size_t bytes_max)
{
    char key[16];
    char value[32];
    int key_bytes = snprintf(key, sizeof key, "k%u", (unsigned)(step % 17));
    int value_bytes = snprintf(value, sizeof value, "value %u", (unsigned)step);
    struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = {key, (size_t)key_bytes}, .value = {value, (size_t)value_bytes}};
    return raft_kv_encode(&command, bytes, bytes_max);
}

/* Most commands are deposits, so accounts have a balance. */
static size_t make_bank(uint64_t step, uint8_t *bytes, size_t bytes_max)
{
    struct raft_bank_command command = {.op = RAFT_BANK_CREDIT,
                                        .amount = (int64_t)(step % 1000) + 1};
    if (step % 4 == 3) {
        command.op = RAFT_BANK_DEBIT;
    }
    return raft_bank_encode(&command, bytes, bytes_max);
}

/* Some topics are missing or created twice, some messages are empty. */
static size_t make_queue(uint64_t step, uint8_t *bytes, size_t bytes_max)
{
    char topic[16];
    char message[32];
    int topic_bytes = snprintf(topic, sizeof topic, "t%u", (unsigned)(step % 7));
    int message_bytes = snprintf(message, sizeof message, "message %u", (unsigned)step);
    struct raft_queue_command command = {.topic = {topic, (size_t)topic_bytes}};
    if (step % 4 == 0) {
        command.op = RAFT_QUEUE_CREATE;
    } else if (step % 4 == 3) {
        command.op = RAFT_QUEUE_GET;
    } else {
        command.op = RAFT_QUEUE_PUT;
    }
    if (command.op == RAFT_QUEUE_PUT) {
        command.message = (struct raft_span){message, step % 5 == 0 ? 0 : (size_t)message_bytes};
    }
    return raft_queue_encode(&command, bytes, bytes_max);
}

static const struct adapter adapters[] = {
    {"kv", raft_app_kv_create, make_kv, 2},
    {"bank", raft_app_bank_create, make_bank, 1},
    {"queue", raft_app_queue_create, make_queue, 2},
};

static uint8_t results[2][RAFT_APP_RESULT_BYTES_MAX];

enum { WATCHED_MAX = 4 }; /* at a time */

static struct raft_server_watchdog watchdog;
static bool is_watched;
static struct {
    struct raft_watched_app wrapper;
    struct raft_app *outer;
    struct raft_app *inner;
} watched[WATCHED_MAX];

static struct raft_app *create_app(const struct adapter *adapter)
{
    struct raft_app *app = adapter->create();
    if (!is_watched) {
        return app;
    }
    size_t place = 0;
    while (watched[place].outer != nullptr) {
        assert_true(++place < WATCHED_MAX);
    }
    watched[place].inner = app;
    watched[place].wrapper = raft_watchdog_app(&watchdog, app);
    watched[place].outer = &watched[place].wrapper.base;
    return watched[place].outer;
}

static void destroy_app(struct raft_app *app)
{
    for (size_t i = 0; i < WATCHED_MAX; i++) {
        if (watched[i].outer == app) {
            raft_app_destroy(&watched[i].inner);
            watched[i].outer = nullptr;
        }
    }
    raft_app_destroy(&app);
    assert_null(app);
}

/* Returns a valid command in three of four cases, otherwise random bytes. */
static size_t make_any(const struct adapter *adapter, struct raft_random *random, uint8_t *bytes)
{
    if (raft_random_below(random, 4) != 0) {
        return adapter->make(raft_random_next(random), bytes, COMMAND_BYTES);
    }
    size_t count = (size_t)raft_random_below(random, COMMAND_BYTES);
    for (size_t i = 0; i < count; i++) {
        bytes[i] = (uint8_t)raft_random_next(random);
    }
    return count;
}

static size_t apply(struct raft_app *app, raft_index index, const uint8_t *bytes, size_t count,
                    uint8_t *result)
{
    size_t written = app->ops->apply(app, index, (struct raft_span){bytes, count}, result);
    assert_true(written <= RAFT_APP_RESULT_BYTES_MAX);
    return written;
}

struct image {
    struct raft_app_sink sink;
    uint8_t bytes[64 * 1024];
    size_t count;
};

static void take_bytes(struct raft_app_sink *sink, struct raft_span bytes)
{
    struct image *image = (struct image *)sink;
    assert_true(bytes.bytes <= sizeof image->bytes - image->count);
    if (bytes.bytes > 0) {
        memcpy(image->bytes + image->count, bytes.data, bytes.bytes);
    }
    image->count += bytes.bytes;
}

/* Writes a snapshot in pieces of this size; returns their number. */
static int make_image(const struct raft_app *app, size_t piece, struct image *image)
{
    uint64_t cursor = 0;
    int pieces = 1;
    image->sink.write = take_bytes;
    image->count = 0;
    while (app->ops->snapshot(app, &cursor, piece, &image->sink)) {
        pieces++;
    }
    return pieces;
}

static void assert_equal_images(const struct raft_app *one, const struct raft_app *other)
{
    static struct image images[2];
    (void)make_image(one, sizeof images[0].bytes, &images[0]);
    (void)make_image(other, 100, &images[1]);
    assert_int_equal(images[0].count, images[1].count);
    uint64_t bytes = raft_app_state_bytes(one);
    assert_int_equal(bytes, raft_app_state_bytes(other));
    if (bytes != RAFT_APP_BYTES_UNKNOWN) {
        assert_in_range(images[0].count, bytes, bytes + 64); /* It may leave out a header. */
    }
    assert_memory_equal(images[0].bytes, images[1].bytes, images[0].count);
}

static void the_adapter_has_a_version(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    assert_int_equal(app->ops->version, RAFT_APP_VERSION);
    destroy_app(app);
}

static void equal_commands_give_equal_states(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *nodes[2] = {create_app(adapter), create_app(adapter)};
    struct raft_random random;
    uint8_t bytes[COMMAND_BYTES];
    raft_random_seed(&random, 14);
    assert_int_equal(nodes[0]->ops->digest(nodes[0]), nodes[1]->ops->digest(nodes[1]));
    for (raft_index index = 1; index <= COMMANDS; index++) {
        size_t count = make_any(adapter, &random, bytes);
        size_t one = apply(nodes[0], index, bytes, count, results[0]);
        size_t two = apply(nodes[1], index, bytes, count, results[1]);
        assert_int_equal(one, two);
        assert_memory_equal(results[0], results[1], one);
        assert_int_equal(nodes[0]->ops->digest(nodes[0]), nodes[1]->ops->digest(nodes[1]));
    }
    assert_equal_images(nodes[0], nodes[1]);
    destroy_app(nodes[0]);
    destroy_app(nodes[1]);
}

/* A second app that applies the same log must reach exactly the same state. */
static void a_replay_of_the_log_gives_the_same_state(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *nodes[2] = {create_app(adapter), create_app(adapter)};
    uint8_t bytes[COMMAND_BYTES];
    for (int i = 0; i < 2; i++) {
        struct raft_random random;
        raft_random_seed(&random, 13);
        for (raft_index index = 1; index <= COMMANDS; index++) {
            size_t count = make_any(adapter, &random, bytes);
            (void)apply(nodes[i], index, bytes, count, results[i]);
        }
    }
    assert_int_equal(nodes[0]->ops->digest(nodes[0]), nodes[1]->ops->digest(nodes[1]));
    assert_equal_images(nodes[0], nodes[1]);
    destroy_app(nodes[0]);
    destroy_app(nodes[1]);
}

static void different_states_have_different_digests(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    uint8_t bytes[COMMAND_BYTES];
    uint64_t seen[32];
    for (uint64_t step = 0; step < 32; step++) {
        size_t count = adapter->make(step, bytes, sizeof bytes);
        assert_true(count > 0);
        apply(app, step + 1, bytes, count, results[0]);
        seen[step] = app->ops->digest(app);
        for (uint64_t before = 0; before < step; before++) {
            assert_true(seen[before] != seen[step]);
        }
    }
    destroy_app(app);
}

/* Every query gets an answer, changes nothing, and has the same result on equal nodes. */
static void a_query_changes_nothing(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    struct raft_random random;
    uint8_t bytes[COMMAND_BYTES];
    raft_random_seed(&random, 15);
    for (raft_index index = 1; index <= COMMANDS; index++) {
        size_t count = make_any(adapter, &random, bytes);
        struct raft_span command = {bytes, count};
        uint64_t before = app->ops->digest(app);
        size_t one = app->ops->query(app, command, results[0]);
        size_t two = app->ops->query(app, command, results[1]);
        assert_true(one > 0 && one <= RAFT_APP_RESULT_BYTES_MAX);
        assert_int_equal(one, two);
        assert_memory_equal(results[0], results[1], one);
        assert_int_equal(app->ops->digest(app), before);
        apply(app, index, bytes, count, results[0]);
    }
    destroy_app(app);
}

static void malformed_commands_have_the_same_effect_everywhere(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    struct raft_app *twin = create_app(adapter);
    uint8_t bytes[COMMAND_BYTES];
    size_t count = adapter->make(1, bytes, sizeof bytes);
    apply(app, 1, bytes, count, results[0]);
    apply(twin, 1, bytes, count, results[1]);
    /* A truncated command is malformed: it has the same effect as an empty one. */
    for (size_t shorter = 1; shorter < count; shorter++) {
        assert_true(apply(app, 1 + shorter, bytes, shorter, results[0]) > 0);
        assert_true(apply(twin, 1 + shorter, bytes, 0, results[1]) > 0);
        assert_int_equal(app->ops->digest(app), twin->ops->digest(twin));
    }
    destroy_app(app);
    destroy_app(twin);
}

static void a_snapshot_restores_the_state(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    struct raft_app *twin = create_app(adapter);
    static struct image image;
    static struct image again;
    uint8_t bytes[COMMAND_BYTES];
    struct raft_random random;
    raft_random_seed(&random, 4);
    for (raft_index i = 1; i <= COMMANDS; i++) {
        size_t count = make_any(adapter, &random, bytes);
        (void)apply(app, i, bytes, count, results[0]);
        if (i % 50 != 0) {
            continue;
        }
        assert_true(make_image(app, 16, &image) >= adapter->pieces_min);
        assert_int_equal(make_image(app, sizeof image.bytes, &again), 1);
        assert_int_equal(image.count, again.count);
        assert_memory_equal(image.bytes, again.bytes, image.count);
        assert_true(twin->ops->restore(twin, (struct raft_span){image.bytes, image.count}));
        assert_int_equal(app->ops->digest(app), twin->ops->digest(twin));
        (void)make_image(twin, 100, &again); /* equal states have equal bytes */
        assert_int_equal(image.count, again.count);
        assert_memory_equal(image.bytes, again.bytes, image.count);
    }
    destroy_app(app);
    destroy_app(twin);
}

static void apply_any(const struct adapter *adapter, struct raft_app *app, raft_index index)
{
    uint8_t bytes[COMMAND_BYTES];
    struct raft_random random;
    raft_random_seed(&random, index);
    size_t count = make_any(adapter, &random, bytes);
    (void)apply(app, index, bytes, count, results[0]);
}

/* A frozen state is written, and another one is loaded, while commands run. */
static void snapshots_do_not_stop_commands(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    struct raft_app *mirror = create_app(adapter); /* gets the same commands and is never frozen */
    struct raft_app *twin = create_app(adapter);
    static struct image expected;
    static struct image image;
    raft_index index = 0;
    for (int round = 0; round < 40; round++) {
        for (int i = 0; i < 10 * round % 97; i++) {
            apply_any(adapter, app, ++index);
            apply_any(adapter, mirror, index);
        }
        uint64_t digest = app->ops->digest(app);
        (void)make_image(mirror, sizeof expected.bytes, &expected);
        uint64_t cursor = 0;
        bool is_frozen = raft_app_freeze(app);
        image.count = 0;
        image.sink.write = take_bytes;
        do {
            if (is_frozen) { /* also before the first piece */
                apply_any(adapter, app, ++index);
                apply_any(adapter, mirror, index);
            }
        } while (app->ops->snapshot(app, &cursor, 40, &image.sink) && round % 10 != 9);
        assert_int_equal(app->ops->digest(app), mirror->ops->digest(mirror));
        if (round % 10 == 9) { /* given up; the next one begins again */
            continue;
        }
        assert_int_equal(image.count, expected.count);
        assert_memory_equal(image.bytes, expected.bytes, image.count);
        const struct raft_span span = {image.bytes, image.count};
        cursor = 0;
        while (raft_app_load(twin, span, &cursor, 40)) {
            apply_any(adapter, twin, index + cursor);
        }
        assert_true(twin->ops->restore(twin, span));
        assert_int_equal(twin->ops->digest(twin), digest);
    }
    (void)raft_app_freeze(app); /* after the last one, which was given up */
    assert_equal_images(app, mirror);
    destroy_app(app);
    destroy_app(mirror);
    destroy_app(twin);
}

/* A leader's snapshot may arrive while a node writes its own. */
static void a_restored_state_replaces_a_frozen_one(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    struct raft_app *leader = create_app(adapter);
    static struct image image;
    uint64_t cursor = 0;
    for (raft_index index = 1; index <= COMMANDS; index++) {
        apply_any(adapter, app, index);
    }
    (void)raft_app_freeze(app);
    image.count = 0;
    image.sink.write = take_bytes;
    (void)app->ops->snapshot(app, &cursor, 40, &image.sink); /* The rest is not needed any more. */
    apply_any(adapter, leader, 1);
    (void)make_image(leader, sizeof image.bytes, &image);
    assert_true(app->ops->restore(app, (struct raft_span){image.bytes, image.count}));
    assert_equal_images(app, leader);
    destroy_app(app);
    destroy_app(leader);
}

static void a_damaged_snapshot_changes_nothing(void **state)
{
    const struct adapter *adapter = *state;
    struct raft_app *app = create_app(adapter);
    struct raft_app *twin = create_app(adapter);
    static struct image image;
    uint8_t bytes[COMMAND_BYTES];
    struct raft_random random;
    raft_random_seed(&random, 5);
    for (raft_index i = 1; i <= 40; i++) {
        size_t count = adapter->make(i, bytes, COMMAND_BYTES);
        (void)apply(app, i, bytes, count, results[0]);
    }
    (void)make_image(app, sizeof image.bytes, &image);
    uint64_t empty = twin->ops->digest(twin);
    for (size_t cut = 0; cut < image.count; cut++) {
        assert_false(twin->ops->restore(twin, (struct raft_span){image.bytes, cut}));
        assert_int_equal(twin->ops->digest(twin), empty);
    }
    for (int round = 0; round < 2000; round++) { /* The app may accept or refuse it. */
        struct image changed = image;
        changed.bytes[raft_random_below(&random, image.count)] ^=
            (uint8_t)raft_random_next(&random);
        (void)twin->ops->restore(twin, (struct raft_span){changed.bytes, changed.count});
        (void)twin->ops->digest(twin);
    }
    assert_true(twin->ops->restore(twin, (struct raft_span){image.bytes, image.count}));
    assert_int_equal(app->ops->digest(app), twin->ops->digest(twin));
    destroy_app(app);
    destroy_app(twin);
}

/* This test covers exactly the apps in the list of apps. */
static void every_app_is_tested(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof adapters / sizeof adapters[0]; i++) {
        struct raft_app *app = raft_app_make(adapters[i].name);
        struct raft_app *twin = adapters[i].create();
        assert_non_null(app);
        assert_ptr_equal(app->ops, twin->ops);
        assert_string_equal(raft_app_name(i), adapters[i].name);
        raft_app_destroy(&app);
        raft_app_destroy(&twin);
    }
    assert_null(raft_app_name(sizeof adapters / sizeof adapters[0]));
    assert_null(raft_app_make("chess"));
    assert_false(raft_app_exists("chess"));
}

/* Only one app can describe a command, so a log can be printed without knowing its app. */
static void a_command_belongs_to_one_app(void **state)
{
    static const char *const verbs[] = {"put", "credit", "put"};
    uint8_t bytes[COMMAND_BYTES];
    (void)state;
    for (size_t i = 0; i < sizeof adapters / sizeof adapters[0]; i++) {
        struct raft_span command = {bytes, adapters[i].make(1, bytes, sizeof bytes)};
        struct raft_app_words words;
        assert_true(raft_app_describe(command, &words));
        assert_string_equal(words.verb, verbs[i]);
        assert_int_equal(raft_kv_describe(command, &words), i == 0);
        assert_int_equal(raft_bank_describe(command, &words), i == 1);
        assert_int_equal(raft_queue_describe(command, &words), i == 2);
    }
}

static int run_suite(const struct adapter *adapter)
{
    void *each = (void *)(uintptr_t)adapter;
    char name[32];
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(the_adapter_has_a_version, each),
        cmocka_unit_test_prestate(equal_commands_give_equal_states, each),
        cmocka_unit_test_prestate(a_replay_of_the_log_gives_the_same_state, each),
        cmocka_unit_test_prestate(different_states_have_different_digests, each),
        cmocka_unit_test_prestate(a_query_changes_nothing, each),
        cmocka_unit_test_prestate(a_snapshot_restores_the_state, each),
        cmocka_unit_test_prestate(snapshots_do_not_stop_commands, each),
        cmocka_unit_test_prestate(a_restored_state_replaces_a_frozen_one, each),
        cmocka_unit_test_prestate(a_damaged_snapshot_changes_nothing, each),
        cmocka_unit_test_prestate(malformed_commands_have_the_same_effect_everywhere, each),
    };
    (void)snprintf(name, sizeof name, "app: %s%s", adapter->name, is_watched ? ", watched" : "");
    return cmocka_run_group_tests_name(name, tests, nullptr, nullptr);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_app_is_tested),
        cmocka_unit_test(a_command_belongs_to_one_app),
    };
    int failed = cmocka_run_group_tests_name("apps", tests, nullptr, nullptr);
    struct raft_server_errors *errors =
        raft_errors_create(nullptr, 1, &(struct raft_server_lines){0});
    raft_watchdog_init(&watchdog, &(struct raft_server_patience){0}, errors);
    for (size_t i = 0; i < sizeof adapters / sizeof adapters[0]; i++) {
        is_watched = false;
        failed += run_suite(&adapters[i]);
        is_watched = true;
        failed += run_suite(&adapters[i]);
    }
    raft_errors_free(&errors);
    return failed;
}
