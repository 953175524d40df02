/* SPDX-License-Identifier: MIT
 *
 * The metadata of configurations, the head of an image, and the numbers in the sentences of a node.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "node/internal.h"
#include "node/snapshot/image.h"
#include "raft/known.h"

/* The letter at position n of `expected` is the metadata at index n; - is none. */
static void assert_list(const struct raft_metadata_list *list, const char *expected)
{
    for (raft_index index = 0; expected[index] != '\0'; index++) {
        const struct raft_span found = raft_metadata_list_at(list, index);
        assert_int_equal(found.bytes == 0 ? '-' : *(const char *)found.data, expected[index]);
    }
}

static void metadata_applies_from_its_index_on(void **state)
{
    struct raft_metadata_list list = {.count = 0};
    (void)state;
    raft_metadata_list_add(&list, 4, (struct raft_span){"b", 1});
    raft_metadata_list_add(&list, 6, (struct raft_span){"c", 1});
    raft_metadata_list_add(&list, 8, (struct raft_span){"d", 1});
    raft_metadata_list_add(&list, 2, (struct raft_span){"a", 1}); /* of a snapshot */
    raft_metadata_list_trim(&list, 3);
    raft_metadata_list_truncate(&list, 9);
    assert_list(&list, "--aabbccdd");
    raft_metadata_list_truncate(&list, 8);
    assert_list(&list, "--aabbcccc");
    raft_metadata_list_trim(&list, 4);
    raft_metadata_list_drop(&list, 3);
    assert_list(&list, "----bbcccc");
    raft_metadata_list_drop(&list, 4);
    assert_list(&list, "------cccc");
    raft_metadata_list_finish(&list);
}

static void a_change_keeps_the_addresses_that_it_does_not_give(void **state)
{
    enum { LARGE = 0x04030201 };
    const struct raft_member_place first[] = {{1, {1, "10.0.0.1", 11}, {1, "10.0.0.2", 12}},
                                              {2, {2, "gone", 21}, {.port = 0}},
                                              {LARGE, {LARGE, "::1", 31}, {LARGE, "web", 32}}};
    const struct raft_member_place moved[] = {{.id = 1, .http = {1, "new", 13}},
                                              {.id = LARGE, .endpoint = {LARGE, "db", 33}},
                                              {.id = 9, .endpoint = {9, "stranger", 91}}};
    const struct raft_voter_folders folders = {77, 2, {{1, 101}, {LARGE, UINT64_MAX - 1}}};
    static uint8_t bytes[2][RAFT_CONFIG_NOTES_MAX];
    struct raft_member_place places[RAFT_NODES_MAX];
    struct raft_voter_folders found = folders;
    struct raft_config config;
    char text[128];
    (void)state;
    raft_config_voters(&config, 2);
    assert_true(raft_config_set(&config, LARGE, RAFT_MEMBER_VOTER));
    struct raft_span metadata = {bytes[0], 0};
    metadata.bytes = raft_metadata_write(&config, metadata, &(struct raft_member_places){first, 3},
                                         &(struct raft_voter_folders){.count = 0}, bytes[0]);
    raft_metadata_read_folders(metadata, &found);
    assert_int_equal(found.founding + found.count, 0);
    (void)raft_config_set(&config, 2, 0);
    metadata.bytes = raft_metadata_write(&config, metadata, &(struct raft_member_places){moved, 3},
                                         &folders, bytes[1]);
    metadata.data = bytes[1];
    assert_int_equal(raft_metadata_read_endpoints(metadata, places), 2);
    for (int i = 0; i < 2; i++) {
        (void)snprintf(text, sizeof text, "%x %.9s %u %.9s %u", places[i].id,
                       places[i].endpoint.host, places[i].endpoint.port, places[i].http.host,
                       places[i].http.port);
        assert_string_equal(text, i == 0 ? "1 10.0.0.1 11 new 13" : "4030201 db 33 web 32");
    }
    raft_metadata_read_folders(metadata, &found);
    assert_int_equal(found.founding, 77);
    assert_int_equal(found.count, 2);
    assert_int_equal(raft_metadata_find_voter(&found, 1)->folder, 101);
    assert_int_equal(raft_metadata_find_voter(&found, LARGE)->folder, UINT64_MAX - 1);
}

static void the_head_of_an_image_is_checked(void **state)
{
    static const struct {
        size_t at;
        uint8_t value;
        bool is_valid;
    } rows[] = {{0, 'r', false}, {7, 2, false}, {15, 0, false}, {31, 10, false}, {31, 9, true}};
    struct raft_image image = {.index = 9, .term = 3, .sessions.bytes = 2};
    struct raft_image_buffer buffer;
    (void)state;
    raft_config_voters(&image.config.config, 3);
    raft_image_buffer_init(&buffer);
    raft_image_put_head(&buffer, &image);
    const size_t head = buffer.bytes;
    raft_image_buffer_write(&buffer, (struct raft_span){"SSapp", 5});
    const struct raft_span whole = {buffer.data, buffer.bytes};
    assert_int_equal(raft_image_head_bytes((struct raft_span){buffer.data, head}), head + 2);
    assert_int_equal(raft_image_head_bytes((struct raft_span){buffer.data, head - 1}), 0);
    assert_false(raft_image_read((struct raft_span){buffer.data, head + 1}, &image));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint8_t former = buffer.data[rows[i].at];
        buffer.data[rows[i].at] = rows[i].value;
        assert_int_equal(raft_image_read(whole, &image), rows[i].is_valid);
        buffer.data[rows[i].at] = former;
    }
    assert_int_equal(image.term, 3);
    assert_int_equal(image.config.index, 9);
    assert_int_equal(image.app.bytes, 3);
    assert_memory_equal(image.app.data, "app", 3);
    raft_image_buffer_finish(&buffer);
}

/* Version 0.9 copies the notes of an image into its own later ones. */
static void the_digest_of_an_image_counts_only_at_its_index(void **state)
{
    enum { INDEX_BYTE = 15 };
    struct raft_image image = {.index = 9, .term = 3, .digest = UINT64_MAX - 7};
    struct raft_image_buffer buffer;
    (void)state;
    raft_config_voters(&image.config.config, 3);
    raft_image_buffer_init(&buffer);
    raft_image_put_head(&buffer, &image);

    for (uint8_t index = 9; index <= 10; index++) {
        struct raft_image found = {.digest = 1};
        buffer.data[INDEX_BYTE] = index;
        assert_true(raft_image_read((struct raft_span){buffer.data, buffer.bytes}, &found));
        assert_int_equal(found.digest, index == 9 ? image.digest : 0);
        assert_int_equal(found.metadata.bytes + found.app.bytes, 0);
    }
    raft_image_buffer_finish(&buffer);
}

/* Compares the numbers of a sentence, in their order. A node keeps its n. */
static void assert_numbers(const char *text, const char *expected)
{
    char found[64] = "";
    for (const char *at = text; (at = strpbrk(at, "0123456789")) != nullptr;) {
        int digits = (int)strspn(at, "0123456789");
        size_t used = strlen(found);
        (void)snprintf(found + used, sizeof found - used, "%s%s%.*s", used > 0 ? " " : "",
                       at[-1] == 'n' ? "n" : "", digits, at);
        at += digits;
    }
    assert_string_equal(found, expected);
}

/* The peer is n7, a is 1 and b is 22. raft/effect.h says what they mean. */
static void each_trace_shows_its_numbers(void **state)
{
    static const struct {
        enum raft_trace_code code;
        const char *numbers;
    } rows[] = {
        {RAFT_TRACE_PRE_VOTE_STARTED, "1"},
        {RAFT_TRACE_ELECTION_STARTED, "1"},
        {RAFT_TRACE_VOTE_RECEIVED, "n7 1"},
        {RAFT_TRACE_VOTE_DENIED, "n7 1"},
        {RAFT_TRACE_WON, "1 22"},
        {RAFT_TRACE_TERM_SEEN, "n7 1"},
        {RAFT_TRACE_STALE_DROPPED, "22 n7"},
        {RAFT_TRACE_MALFORMED_DROPPED, "n7"},
        {RAFT_TRACE_APPEND_REFUSED, "1 n7 22"},
        {RAFT_TRACE_APPEND_DENIED, "n7 1 22"},
        {RAFT_TRACE_TRUNCATED, "1 22"},
        {RAFT_TRACE_COMMITTED, "1"},
        {RAFT_TRACE_PROBING, "n7 1"},
        {RAFT_TRACE_REPLICATING, "n7 1"},
        {RAFT_TRACE_TRANSFER_STARTED, "n7"},
        {RAFT_TRACE_TRANSFER_ABORTED, "n7"},
        {RAFT_TRACE_TRANSFER_ASKED, "n7"},
        {RAFT_TRACE_CONFIG_ADOPTED, "1 22"},
        {RAFT_TRACE_CONFIG_DROPPED, "1 22"},
        {RAFT_TRACE_CONFIG_COMMITTED, "1"},
        {RAFT_TRACE_CAUGHT_UP, "n7 1"},
        {RAFT_TRACE_SNAPSHOT_TAKEN, "1 22"},
        {RAFT_TRACE_SNAPSHOT_INSTALLED, "1 22"},
        {RAFT_TRACE_SNAPSHOT_OFFERED, "n7 22"},
        {RAFT_TRACE_FORCED, "22"},
        {RAFT_TRACE_FORGOTTEN, "n7 22 1"},
        {RAFT_TRACE_EDITED, "1 22"},
        {RAFT_TRACE_REPAIRING, "1 22"},
        {RAFT_TRACE_REPAIRED, "1"},
        {RAFT_TRACE_SNAPSHOT_ABANDONED, "1 22"},
        {RAFT_TRACE_DISK_HANGS, "1"},
        {RAFT_TRACE_REPLACED, "n7"},
        {RAFT_TRACE_SNAPSHOT_DAMAGED, "1"},
        {RAFT_TRACE_PORT_CLOSED, "n7"},
        {RAFT_TRACE_EARLY_ELECTION, "n7"},
    };
    char text[160];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_node_trace_text(rows[i].code, 7, 1, 22, text, sizeof text);
        assert_numbers(text, rows[i].numbers);
        assert_int_equal(strncmp(text, "pre-", 4) == 0,
                         rows[i].code == RAFT_TRACE_PRE_VOTE_STARTED ||
                             rows[i].code == RAFT_TRACE_VOTE_RECEIVED ||
                             rows[i].code == RAFT_TRACE_VOTE_DENIED);
    }
}

static void a_trace_shows_no_number_that_is_unknown(void **state)
{
    static const struct {
        enum raft_trace_code code;
        uint64_t a, b;
        const char *numbers;
    } rows[] = {
        {RAFT_TRACE_TIMEOUT, 5, 0, "5"},
        {RAFT_TRACE_TIMEOUT, 0, 0, ""},
        {RAFT_TRACE_TIMEOUT, 5, 1, ""},
        {RAFT_TRACE_WON, 0, 3, ""},
        {RAFT_TRACE_VOTE_DENIED, 0, 0, "n7"},
        {RAFT_TRACE_VOTE_DENIED, 0, 1, "n7 0"},
        {RAFT_TRACE_APPEND_REFUSED, 5, RAFT_UNREAD, "n7 5"},
        {RAFT_TRACE_APPEND_DENIED, 5, RAFT_UNREAD, "n7 5"},
        {RAFT_TRACE_TRUNCATED, 5, 5, "5"},
    };
    char text[160];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_node_trace_text(rows[i].code, 7, rows[i].a, rows[i].b, text, sizeof text);
        assert_numbers(text, rows[i].numbers);
    }
}

static void only_a_sure_difference_names_the_node_to_replace(void **state)
{
    static const struct {
        struct raft_node_difference difference;
        const char *numbers;
        const char *words;
    } rows[] = {
        {{.node = 3, .other = 1, .differs = 9}, "n3 n1 9", "differs"},
        {{.node = 3, .other = 1, .differs = 9, .equal = 7, .is_sure = true},
         "n3 n1 9 7 n3",
         "the others may be wrong"},
        {{.node = 3, .differs = 9}, "n3", "before this start"},
        {{.node = 3, .is_over = true}, "n3", "no longer"},
        {{.node = 3, .other = 1, .lost = 8}, "n3 8", "vote twice"},
        {{.node = 3, .other = 1, .lost = 8, .heals = true}, "n3", "no vote"},
        {{.node = 3, .lost = 8, .heals = true, .is_over = true}, "n3", "caught up"},
    };
    char text[RAFT_NODE_DIFFERENCE_TEXT];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_node_difference_text(&rows[i].difference, text, sizeof text);
        assert_numbers(text, rows[i].numbers);
        assert_non_null(strstr(text, rows[i].words));
    }
}

static void each_wait_names_its_peer_and_fits(void **state)
{
    char text[2 * RAFT_NODE_WAIT_TEXT];
    (void)state;
    for (enum raft_wait_kind kind = RAFT_WAIT_LISTENS; kind <= RAFT_WAIT_UNUSABLE; kind++) {
        raft_node_wait_text(&(struct raft_node_wait){kind, UINT32_MAX}, text, sizeof text);
        assert_in_range(strlen(text), 1, RAFT_NODE_WAIT_TEXT - 1);
        assert_int_equal(strstr(text, "n4294967295") == nullptr,
                         kind == RAFT_WAIT_LISTENS || kind == RAFT_WAIT_LEADER ||
                             kind == RAFT_WAIT_ELECTED || kind == RAFT_WAIT_RESTORES ||
                             kind == RAFT_WAIT_RECOVERED || kind == RAFT_WAIT_YIELDED ||
                             kind == RAFT_WAIT_BACKUP || kind == RAFT_WAIT_EMPTY ||
                             kind == RAFT_WAIT_REPAIRS);
    }
}

static void a_client_learns_the_reason_of_a_refusal(void **state)
{
    static const struct {
        enum raft_refusal refusal;
        raft_id leader;
        enum raft_reply_status status;
    } rows[] = {
        {RAFT_REFUSAL_NOT_LEADER, 2, RAFT_REPLY_NOT_LEADER},
        {RAFT_REFUSAL_NOT_LEADER, 0, RAFT_REPLY_NO_LEADER},
        {RAFT_REFUSAL_NO_LEADER, 0, RAFT_REPLY_NO_LEADER},
        {RAFT_REFUSAL_DISK_FULL, 1, RAFT_REPLY_DISK_FULL},
        {RAFT_REFUSAL_TRANSFERRING, 1, RAFT_REPLY_TRANSFERRING},
        {RAFT_REFUSAL_TOO_LARGE, 1, RAFT_REPLY_TOO_LARGE},
        {RAFT_REFUSAL_BUSY, 1, RAFT_REPLY_BUSY},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(raft_node_status_of_refusal(rows[i].refusal, rows[i].leader),
                         rows[i].status);
    }
}

/* A buffer moves from the heap to its own pages, and then grows in place. */
static void bytes_that_came_early_survive_the_growth_of_an_image(void **state)
{
    static const size_t offsets[] = {10, 5000, 900 * 1000, 1500 * 1000, 5000 * 1000};
    struct raft_image_buffer buffer;
    (void)state;
    raft_image_buffer_init(&buffer);
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
        raft_image_buffer_write_at(&buffer, offsets[i],
                                   (struct raft_span){&offsets[i], sizeof offsets[i]});
    }
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
        assert_memory_equal(buffer.data + offsets[i], &offsets[i], sizeof offsets[i]);
    }
    assert_true(buffer.bytes == 0 && raft_image_buffer_shrink(&buffer));
    assert_false(raft_image_buffer_shrink(&buffer));
}

static void the_digest_of_the_sessions_depends_on_each_field(void **state)
{
    uint64_t digests[6];
    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        struct raft_sessions *sessions = raft_sessions_create(1, 100);
        const struct raft_session_name name = {.client[15] = i == 1, .seq = 1U + (i == 2)};
        const struct raft_session_answer answer = {
            5U + (i == 3), 1U + (i == 4), {i == 5 ? "ab" : "aa", 2}};
        raft_sessions_note(sessions, &name, &answer);
        digests[i] = raft_sessions_digest(sessions);
        assert_true(i == 0 || digests[i] != digests[0]);
        raft_sessions_destroy(&sessions);
    }
}

static void frozen_sessions_keep_results_that_are_replaced_meanwhile(void **state)
{
    struct raft_sessions *sessions = raft_sessions_create(1, 100);
    struct raft_image_buffer buffer;
    (void)state;
    raft_sessions_note(sessions, &(struct raft_session_name){.seq = 1},
                       &(struct raft_session_answer){1, 1, {"old", 3}});
    const uint64_t digest = raft_sessions_digest(sessions);
    struct raft_sessions_frozen *frozen = raft_sessions_freeze(sessions);
    raft_sessions_note(sessions, &(struct raft_session_name){.seq = 2},
                       &(struct raft_session_answer){2, 1, {"new", 3}});
    raft_image_buffer_init(&buffer);
    assert_false(raft_sessions_write(frozen, SIZE_MAX, &buffer.sink));
    raft_sessions_thaw(&frozen);
    assert_true(raft_sessions_decode(sessions, (struct raft_span){buffer.data, buffer.bytes}, 1));
    assert_int_equal(raft_sessions_digest(sessions), digest);
    raft_image_buffer_finish(&buffer);
    raft_sessions_destroy(&sessions);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(metadata_applies_from_its_index_on),
        cmocka_unit_test(a_change_keeps_the_addresses_that_it_does_not_give),
        cmocka_unit_test(the_head_of_an_image_is_checked),
        cmocka_unit_test(the_digest_of_an_image_counts_only_at_its_index),
        cmocka_unit_test(each_trace_shows_its_numbers),
        cmocka_unit_test(a_trace_shows_no_number_that_is_unknown),
        cmocka_unit_test(only_a_sure_difference_names_the_node_to_replace),
        cmocka_unit_test(each_wait_names_its_peer_and_fits),
        cmocka_unit_test(a_client_learns_the_reason_of_a_refusal),
        cmocka_unit_test(bytes_that_came_early_survive_the_growth_of_an_image),
        cmocka_unit_test(the_digest_of_the_sessions_depends_on_each_field),
        cmocka_unit_test(frozen_sessions_keep_results_that_are_replaced_meanwhile),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
