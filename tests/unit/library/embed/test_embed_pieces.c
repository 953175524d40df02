/* SPDX-License-Identifier: MIT
 *
 * The app that lib/library/embed makes of a program which writes and reads its state in pieces, and
 * the tables of the short interface.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/cut.h"
#include "embed/internal.h"
#include "node/snapshot/image.h"

enum { RECORDS = 1000, SLICE = 4096 };

/* A command changes all numbers. */
struct program {
    uint64_t state[RECORDS], frozen[RECORDS], second[RECORDS];
    bool is_frozen;
    unsigned restores, discards;
};

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    struct program *program = context;
    (void)command, (void)bytes;
    for (size_t i = 0; i < RECORDS; i++) {
        program->state[i] += i + 1;
    }
    assert_int_equal(raftctl_write(result, &index, sizeof index), RAFTCTL_OK);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    const struct program *program = context;
    assert_int_equal(raftctl_write(image, program->state, sizeof program->state), RAFTCTL_OK);
}

static void freeze(void *context)
{
    struct program *program = context;
    memcpy(program->frozen, program->state, sizeof program->state);
    program->is_frozen = true;
}

static int snapshot_piece(void *context, uint64_t *cursor, struct raftctl_output *image)
{
    const struct program *program = context;
    const uint64_t *from = program->is_frozen ? program->frozen : program->state;
    assert_int_equal(raftctl_write(image, &from[(*cursor)++], sizeof *from), RAFTCTL_OK);
    return *cursor < RECORDS;
}

static size_t load_piece(void *context, const void *rest, size_t bytes, uint64_t offset)
{
    struct program *program = context;
    program->discards += offset == 0;
    if (bytes > 0) { /* One image lacks a byte. */
        assert_in_range(offset + bytes, sizeof program->state - 1, sizeof program->state);
    }
    if (bytes < sizeof(uint64_t)) {
        return 0;
    }
    memcpy(&program->second[offset / sizeof(uint64_t)], rest, sizeof(uint64_t));
    return sizeof(uint64_t);
}

static int restore(void *context, const void *image, size_t bytes)
{
    struct program *program = context;
    (void)image, (void)bytes;
    memcpy(program->state, program->second, sizeof program->state);
    program->restores++;
    return 0;
}

static struct raft_app *make_app(struct program *program, struct raftctl_config config)
{
    *program = (struct program){.restores = 0};
    config.context = program;
    config.apply = apply;
    config.restore = restore;
    return raft_embed_machine(&config);
}

static void run_command(struct raft_app *app, raft_index index)
{
    uint64_t result;
    assert_int_equal(app->ops->apply(app, index, (struct raft_span){0}, &result), sizeof result);
}

/* Takes a snapshot after one command, as the node does. Returns the number of slices. */
static unsigned take(struct raftctl_config config, struct raft_image_buffer *image)
{
    static struct program program;
    struct raft_app *app = make_app(&program, config);
    uint64_t cursor = 0;
    unsigned slices = 1;
    run_command(app, 1);
    raft_image_buffer_init(image);
    bool goes_on = raft_app_freeze(app);
    assert_int_equal(goes_on, config.freeze != nullptr);
    if (goes_on) {
        run_command(app, 2);
    }
    for (; app->ops->snapshot(app, &cursor, SLICE, &image->sink); slices++) {
        if (goes_on) {
            run_command(app, 2 + slices);
        }
    }
    raft_app_destroy(&app);
    return slices;
}

static void the_image_is_the_same_in_pieces_and_while_commands_run(void **state)
{
    const struct raftctl_config configs[] = {{.snapshot_piece = snapshot_piece},
                                             {.snapshot_piece = snapshot_piece, .freeze = freeze}};
    struct raft_image_buffer whole, pieces;
    (void)state;
    assert_int_equal(take((struct raftctl_config){.snapshot = snapshot}, &whole), 1);
    for (size_t i = 0; i < 2; i++) {
        assert_in_range(take(configs[i], &pieces), 2, RECORDS / 10);
        assert_int_equal(pieces.bytes, whole.bytes);
        assert_memory_equal(pieces.data, whole.data, whole.bytes);
        raft_image_buffer_finish(&pieces);
    }
    raft_image_buffer_finish(&whole);
}

static int count_call(void *context, uint64_t *cursor, struct raftctl_output *image)
{
    (void)image;
    *cursor = 0;
    ++*(unsigned *)context;
    return 1;
}

/* The node abandons a snapshot after a million such slices, so each must be quick. */
static void a_slice_without_progress_is_short(void **state)
{
    unsigned calls = 0;
    uint64_t cursor = 0;
    struct raft_image_buffer image;
    struct raft_app *app = raft_embed_machine(
        &(struct raftctl_config){.snapshot_piece = count_call, .context = &calls});
    (void)state;
    raft_image_buffer_init(&image);
    assert_true(app->ops->snapshot(app, &cursor, 1 << 20, &image.sink));
    assert_in_range(calls, 1, 64);
    raft_image_buffer_finish(&image);
    raft_app_destroy(&app);
}

static unsigned load(struct raft_app *app, struct raft_span image)
{
    uint64_t cursor = 0;
    unsigned slices = 1;
    while (raft_app_load(app, image, &cursor, SLICE)) {
        slices++;
    }
    return slices;
}

static void an_image_is_read_in_slices_and_a_malformed_one_changes_nothing(void **state)
{
    static struct program program;
    struct raft_app *app = make_app(&program, (struct raftctl_config){.load_piece = load_piece});
    struct raft_image_buffer buffer;
    (void)state;
    (void)take((struct raftctl_config){.snapshot = snapshot}, &buffer);
    const struct raft_span image = {buffer.data, buffer.bytes};
    const struct raft_span cut = {buffer.data, buffer.bytes - 1};
    (void)load(app, cut);
    assert_false(app->ops->restore(app, cut));
    assert_int_equal(program.restores, 0);
    assert_int_equal(load(app, (struct raft_span){0}), 1); /* The node gives up an image. */
    assert_int_equal(program.discards, 2);

    assert_in_range(load(app, image), 2, RECORDS / 10);
    assert_int_equal(program.state[RECORDS - 1], 0);
    assert_true(app->ops->restore(app, image));
    assert_int_equal(program.state[RECORDS - 1], RECORDS);
    assert_int_not_equal(app->ops->digest(app), 0);
    raft_image_buffer_finish(&buffer);
    raft_app_destroy(&app);
}

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)context, (void)question, (void)bytes, (void)answer;
}

static void freeze_needs_pieces(void **state)
{
    struct raftctl_config taken;
    struct raftctl_config config = {.size = sizeof config,
                                    .apply = apply,
                                    .query = query,
                                    .snapshot = snapshot,
                                    .restore = restore,
                                    .freeze = freeze};
    char why[128];
    (void)state;
    assert_false(raft_embed_take(&config, &taken, why, sizeof why));
    assert_string_equal(why, "freeze: snapshot_piece must also be set");
    config.snapshot = nullptr;
    config.snapshot_piece = snapshot_piece;
    assert_true(raft_embed_take(&config, &taken, why, sizeof why));
}

static uint64_t applied(void *context)
{
    return context != nullptr;
}

static void recall(void *context, uint64_t index, struct raftctl_output *result)
{
    (void)context, (void)index, (void)result;
}

static void stored(void *context, uint64_t index)
{
    (void)context, (void)index;
}

/* The program is from before the field `founding`. */
static void a_state_on_disk_needs_three_functions(void **state)
{
    struct raftctl_config taken;
    char why[128];
    (void)state;
    for (unsigned others = 0; others < 4; others++) {
        const struct raftctl_config config = {.size = offsetof(struct raftctl_config, founding),
                                              .apply = apply,
                                              .query = query,
                                              .snapshot = snapshot,
                                              .restore = restore,
                                              .applied = applied,
                                              .recall = others % 2 == 1 ? recall : nullptr,
                                              .stored = others / 2 == 1 ? stored : nullptr,
                                              .founding = "not given"};
        memset(&taken, 1, sizeof taken);
        assert_int_equal(raft_embed_take(&config, &taken, why, sizeof why), others == 3);
        assert_null(taken.founding);
    }
}

static void apply_in_pieces(void *context, uint64_t index, const void *command, size_t bytes,
                            struct raftctl_output *result)
{
    static const char zeros[RAFT_APP_RESULT_BYTES_MAX + 1];
    (void)context, (void)index, (void)command, (void)bytes;
    assert_int_equal(raftctl_write(result, zeros, sizeof zeros), RAFTCTL_NO_ROOM);
    assert_int_equal(raftctl_write(result, zeros, RAFT_APP_RESULT_BYTES_MAX - 2), RAFTCTL_OK);
    assert_int_equal(raftctl_write(result, "abc", 3), RAFTCTL_NO_ROOM);
    assert_int_equal(raftctl_write(result, zeros, SIZE_MAX), RAFTCTL_NO_ROOM);
    assert_int_equal(raftctl_write(result, command, 2), RAFTCTL_OK);
    assert_int_equal(raftctl_write(result, nullptr, 0), RAFTCTL_OK);
    assert_int_equal(raftctl_write(result, "f", 1), RAFTCTL_NO_ROOM);
}

static void count_warning(void *context, int level, const char *text)
{
    assert_int_equal(level, 2);
    assert_non_null(strstr(text, "1028 KiB"));
    ++*(unsigned *)context;
}

/* The digest is one of all results. */
static void the_limit_of_a_result_holds_for_the_sum_of_its_pieces(void **state)
{
    static char result[RAFT_APP_RESULT_BYTES_MAX];
    static const char *const commands[][2] = {{"ab", "cd"}, {"ax", "cd"}, {"ab", "cd"}};
    uint64_t digests[3];
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        unsigned warnings = 0;
        struct raft_app *app = raft_embed_machine(&(struct raftctl_config){
            .apply = apply_in_pieces, .log = count_warning, .context = &warnings});
        for (size_t j = 0; j < 2; j++) {
            const struct raft_span command = {commands[i][j], 2};
            assert_int_equal(app->ops->apply(app, j + 1, command, result),
                             sizeof result | RAFT_APP_CUT);
            assert_memory_equal(result + sizeof result - 2, command.data, 2);
        }
        assert_int_equal(warnings, 1);
        digests[i] = app->ops->digest(app);
        raft_app_destroy(&app);
    }
    assert_true(digests[0] != digests[1] && digests[0] == digests[2]);
}

static void an_image_has_the_digest_of_its_moment(void **state)
{
    static struct program programs[2];
    struct raft_app *taker = make_app(&programs[0], (struct raftctl_config){.context = nullptr});
    struct raft_app *loader = make_app(&programs[1], (struct raftctl_config){.context = nullptr});
    struct raft_image_buffer image;
    (void)state;
    (void)take((struct raftctl_config){.snapshot_piece = snapshot_piece, .freeze = freeze}, &image);
    run_command(taker, 1);
    assert_false(loader->ops->restore(loader, (struct raft_span){image.data, 7}));
    assert_true(loader->ops->restore(loader, (struct raft_span){image.data, 8}));
    assert_int_equal(loader->ops->digest(loader), taker->ops->digest(taker));
    raft_image_buffer_finish(&image);
    raft_app_destroy(&taker);
    raft_app_destroy(&loader);
}

#define TEXT(name)    {#name, offsetof(struct raftctl_config, name), 't'}
#define NUMBER(name)  {#name, offsetof(struct raftctl_config, name), 'n'}
#define POINTER(name) {#name, offsetof(struct raftctl_config, name), 'p'}

static void each_field_is_set_by_its_name(void **state)
{
    static const struct {
        const char *name;
        size_t offset;
        char kind;
    } rows[] = {TEXT(cluster),      TEXT(directory),     TEXT(members),           NUMBER(id),
                NUMBER(joins),      TEXT(transport),     TEXT(key_file),          TEXT(http),
                TEXT(http_token),   NUMBER(election_ms), NUMBER(heartbeat_ms),    POINTER(context),
                POINTER(apply),     POINTER(query),      POINTER(snapshot),       POINTER(restore),
                POINTER(applied),   POINTER(recall),     POINTER(stored),         POINTER(failed),
                POINTER(log),       TEXT(founding),      POINTER(snapshot_piece), POINTER(freeze),
                POINTER(load_piece)};
    static const char value[] = "4294967295";
    struct raftctl_config *config = raftctl_config_new();
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *place = (const char *)config + rows[i].offset;
        const char *pointer;
        assert_int_equal(raftctl_config_set(config, rows[i].name, "1"), RAFTCTL_OK);
        assert_int_equal(raftctl_config_set(config, rows[i].name, value), RAFTCTL_OK);
        if (rows[i].kind == 'n') {
            assert_int_equal(raftctl_config_set(config, rows[i].name, "4294967296"),
                             RAFTCTL_INVALID);
            assert_int_equal(raftctl_config_set(config, rows[i].name, nullptr), RAFTCTL_INVALID);
            assert_memory_equal(place, &(uint32_t){UINT32_MAX}, sizeof(uint32_t));
            continue;
        }
        memcpy(&pointer, place, sizeof pointer);
        assert_string_equal(pointer, value);
        assert_int_equal(pointer == value, rows[i].kind == 'p'); /* A text is copied. */
    }
    assert_int_equal(raftctl_config_set(config, "size", "1"), RAFTCTL_INVALID);
    raftctl_config_free(config);
}

static void each_error_of_the_server_has_its_meaning(void **state)
{
    static const int rows[][2] = {
        {RAFT_OK, RAFTCTL_OK},           {RAFT_TIMEOUT, RAFTCTL_UNKNOWN},
        {RAFT_LIMIT, RAFTCTL_NO_ROOM},   {RAFT_TOO_LARGE, RAFTCTL_TOO_LARGE},
        {RAFT_CLOSED, RAFTCTL_CLOSED},   {RAFT_MEMORY, RAFTCTL_BUSY},
        {RAFT_INVALID, RAFTCTL_INVALID}, {RAFT_NOT_FOUND, RAFTCTL_INVALID}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(raft_embed_translate((enum raft_error)rows[i][0]), rows[i][1]);
        assert_string_not_equal(raftctl_error_text((enum raftctl_error)rows[i][1]),
                                "unknown error");
    }
    assert_string_equal(raftctl_error_text(RAFTCTL_CLOSED + 1), "unknown error");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_image_is_the_same_in_pieces_and_while_commands_run),
        cmocka_unit_test(an_image_is_read_in_slices_and_a_malformed_one_changes_nothing),
        cmocka_unit_test(a_slice_without_progress_is_short),
        cmocka_unit_test(freeze_needs_pieces),
        cmocka_unit_test(a_state_on_disk_needs_three_functions),
        cmocka_unit_test(the_limit_of_a_result_holds_for_the_sum_of_its_pieces),
        cmocka_unit_test(an_image_has_the_digest_of_its_moment),
        cmocka_unit_test(each_field_is_set_by_its_name),
        cmocka_unit_test(each_error_of_the_server_has_its_meaning),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
