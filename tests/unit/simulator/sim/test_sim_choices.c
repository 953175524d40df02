/* SPDX-License-Identifier: MIT
 *
 * The random choices of a simulated world: from a seed or from a recording, and the file format of
 * recordings.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sim/choices.h"

static const uint32_t network = RAFT_SIM_STREAM_NETWORK * RAFT_SIM_STREAM_NUMBERS + 3;
static const uint32_t disk = RAFT_SIM_STREAM_DISK * RAFT_SIM_STREAM_NUMBERS;

static void a_choice_with_one_answer_is_not_recorded(void **state)
{
    (void)state;
    struct raft_sim_recording recording = {0};
    struct raft_sim_choices *choices = raft_sim_choices_seed(1);
    raft_sim_choices_record(choices, &recording);
    assert_int_equal(raft_sim_choose(choices, disk, 1), 0);
    assert_int_equal(raft_sim_choose(choices, disk, 0), 0);
    assert_int_equal(recording.tracks[disk].count, 0);
    raft_sim_choices_destroy(&choices);
    assert_null(choices);
}

/* Choices of one stream do not change those of another one. */
static void streams_of_a_seed_are_independent(void **state)
{
    (void)state;
    struct raft_sim_choices *a = raft_sim_choices_seed(7);
    struct raft_sim_choices *b = raft_sim_choices_seed(7);
    struct raft_sim_choices *other = raft_sim_choices_seed(8);
    unsigned differ = 0;
    for (unsigned i = 0; i < 1000; i++) {
        uint64_t value = raft_sim_choose(a, network, 1000);
        assert_true(value < 1000);
        (void)raft_sim_choose(b, disk, 17);
        assert_true(raft_sim_choose(b, network, 1000) == value);
        differ += raft_sim_choose(other, network, 1000) != value;
    }
    assert_true(differ > 900);
    raft_sim_choices_destroy(&a);
    raft_sim_choices_destroy(&b);
    raft_sim_choices_destroy(&other);
}

static void a_seed_gives_every_number_below_any_limit(void **state)
{
    (void)state;
    struct raft_sim_choices *choices = raft_sim_choices_seed(3);
    unsigned seen[10] = {0};
    bool high = false;
    for (unsigned i = 0; i < 10000; i++) {
        seen[raft_sim_choose(choices, disk, 10)]++;
        high = high || raft_sim_choose(choices, disk, UINT64_MAX) > UINT64_MAX / 2;
    }
    for (unsigned i = 0; i < 10; i++) {
        assert_in_range(seen[i], 800, 1200);
    }
    assert_true(high);
    raft_sim_choices_destroy(&choices);
}

static void record_some(struct raft_sim_recording *recording)
{
    struct raft_sim_choices *choices = raft_sim_choices_seed(11);
    raft_sim_choices_record(choices, recording);
    for (unsigned i = 0; i < 50; i++) {
        (void)raft_sim_choose(choices, network, i % 5 == 0 ? 1000 : 2);
        (void)raft_sim_choose(choices, disk, UINT64_MAX);
    }
    recording->seed = 11;
    (void)snprintf(recording->note, sizeof recording->note, "nodes=5 and more");
    raft_sim_choices_destroy(&choices);
}

static void a_recording_replays_and_then_gives_zeros(void **state)
{
    (void)state;
    struct raft_sim_recording recording = {0};
    record_some(&recording);
    assert_int_equal(recording.tracks[network].count, 50);
    assert_int_equal(recording.tracks[disk].count, 50);
    struct raft_sim_choices *seeded = raft_sim_choices_seed(11);
    struct raft_sim_choices *replayed = raft_sim_choices_replay(&recording);
    for (unsigned i = 0; i < 50; i++) {
        uint64_t bound = i % 5 == 0 ? 1000 : 2;
        uint64_t value = raft_sim_choose(replayed, network, bound);
        assert_true(value == raft_sim_choose(seeded, network, bound));
    }
    assert_int_equal(raft_sim_choose(replayed, network, 1000), 0);
    assert_true(raft_sim_choose(replayed, disk, 3) < 3); /* the recorded value may be larger */
    raft_sim_choices_destroy(&seeded);
    raft_sim_choices_destroy(&replayed);
    raft_sim_recording_finish(&recording);
}

static void a_recording_is_read_from_its_file(void **state)
{
    (void)state;
    struct raft_sim_recording recording = {0};
    struct raft_sim_recording back = {0};
    char *text = nullptr;
    size_t bytes = 0;
    char message[200] = "";
    record_some(&recording);
    FILE *out = open_memstream(&text, &bytes);
    assert_non_null(out);
    assert_true(raft_sim_recording_write(&recording, out));
    assert_int_equal(fclose(out), 0);
    assert_true(raft_sim_recording_read(&back, text, message, sizeof message));
    assert_int_equal(back.seed, 11);
    assert_string_equal(back.note, "nodes=5 and more");
    for (uint32_t i = 0; i < RAFT_SIM_STREAMS_MAX; i++) {
        assert_int_equal(back.tracks[i].count, recording.tracks[i].count);
        for (size_t j = 0; j < recording.tracks[i].count; j++) {
            assert_true(back.tracks[i].values[j] == recording.tracks[i].values[j]);
        }
    }
    free(text);
    raft_sim_recording_finish(&recording);
    raft_sim_recording_finish(&back);
}

static void another_version_keeps_its_seed_and_note(void **state)
{
    (void)state;
    struct raft_sim_recording recording = {0};
    char message[200] = "";
    const char *text = "raft-choices 1\nseed 7\nnote nodes=5\ntrack gone.0 1\n1\n";
    assert_true(raft_sim_recording_read(&recording, text, message, sizeof message));
    assert_int_equal(recording.version, 1);
    assert_int_equal(recording.seed, 7);
    assert_string_equal(recording.note, "nodes=5");
    raft_sim_recording_finish(&recording);
}

static void a_wrong_file_is_refused(void **state)
{
    (void)state;
    static const char *const texts[][2] = {
        {"raft-choice\n", "1: this is not a choice log: it does not begin with raft-choices"},
        {"raft-choices two\n", "1: this is not a choice log: it does not begin with raft-choices"},
        {"raft-choices 9\nhello\n", "2: a line must begin with seed, note or track"},
        {"raft-choices 9\nseed x\n", "2: seed requires a number"},
        {"raft-choices 9\nseed 18446744073709551616\n", "2: seed requires a number"},
        {"raft-choices 9\ntrack disc.0 1\n1\n", "2: unknown track name"},
        {"raft-choices 9\ntrack disk.64 1\n1\n", "2: unknown track name"},
        {"raft-choices 9\ntrack disk.0\n1\n", "2: unknown track name"},
        {"raft-choices 9\ntrack disk.0 99999999999\n", "2: the length of the track is missing"},
        {"raft-choices 9\ntrack disk.0 3\n1 2\n",
         "2: a track ends early or contains an invalid value"},
        {"raft-choices 9\ntrack disk.0 3\n0*4\n",
         "2: a track ends early or contains an invalid value"},
        {"raft-choices 9\ntrack disk.0 1\n1\ntrack disk.0 1\n1\n", "4: the track appears twice"},
    };
    struct raft_sim_recording recording = {0};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        char message[200] = "";
        assert_false(raft_sim_recording_read(&recording, texts[i][0], message, sizeof message));
        assert_string_equal(message, texts[i][1]);
    }
    raft_sim_recording_finish(&recording);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_choice_with_one_answer_is_not_recorded),
        cmocka_unit_test(streams_of_a_seed_are_independent),
        cmocka_unit_test(a_seed_gives_every_number_below_any_limit),
        cmocka_unit_test(a_recording_replays_and_then_gives_zeros),
        cmocka_unit_test(a_recording_is_read_from_its_file),
        cmocka_unit_test(another_version_keeps_its_seed_and_note),
        cmocka_unit_test(a_wrong_file_is_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
