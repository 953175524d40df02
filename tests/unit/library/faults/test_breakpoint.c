/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "checkout.h"
#include "faults/breakpoint.h"

typedef enum raft_error (*reader)(struct raft_break *one, const char *text, char *message,
                                  size_t message_bytes);

static const struct {
    reader read;
    const char *text;
    const char *message; /* its beginning */
} refusals[] = {
    {raft_break_read_point, "befor-send",
     "unknown point \"befor-send\"; did you mean before-send?"},
    {raft_break_read_point, "xyz",
     "unknown point \"xyz\"; expected one of before-send, after-send, "},
    {raft_break_read_point, "", "the point is missing; expected one of before-send, "},
    {raft_break_read_point, "before-send=3", "point before-send takes no value, but got \"=3\""},
    {raft_break_read_point, "term>=5",
     "point term can only be followed by = and a value, not \">=5\""},
    {raft_break_read_point, "role=leadr", "unknown role \"leadr\"; did you mean leader?"},
    {raft_break_read_point, "commit=-1", "\"-1\" is not a whole number"},
    {raft_break_read_point, "commit=12345678901234567890",
     "\"12345678901234567890\" is not a whole"},
    {raft_break_read_action, "dorp", "unknown action \"dorp\"; did you mean drop?"},
    {raft_break_read_action, "drop=1", "action drop takes no value, but got \"=1\""},
    {raft_break_read_action, "delay",
     "\"delay\": delay requires a duration of up to 60s, as in delay=20ms"},
    {raft_break_read_action, "delay=0", "\"delay=0\": delay requires a duration"},
    {raft_break_read_action, "delay=61s", "\"delay=61s\": delay requires a duration"},
    {raft_break_read_types, "apend", "unknown message type \"apend\"; did you mean append?"},
    {raft_break_read_types, "append,", "the message type is missing; expected one of vote, "},
    {raft_break_read_types, "append vote", "message types are separated by commas"},
    {raft_break_read_terms, "term", "term needs a comparison: = != < <= > >=, as in term>3"},
    {raft_break_read_terms, "trem>3", "unknown field \"trem\"; did you mean term?"},
    {raft_break_read_terms, "term>x", "\"x\" is not a whole number"},
    {raft_break_read_terms, "role>leader", "role can only be compared with = or !=, not >"},
    {raft_break_read_terms, "leader=bob",
     "\"bob\" is not a node: expected a name such as n1, or none"},
    {raft_break_read_terms, "term>1 | term<9",
     "the parts of a condition are joined with &, not \"| term<9\""},
    {raft_break_read_terms, "term>1 &", "the field is missing; expected one of term, role, "},
    {raft_break_read_terms, "term>1&term>1&term>1&term>1&term>1",
     "a condition can have at most 4 parts"},
    {raft_break_read_terms, "term\u00a0>3",
     "unknown field \"term\u00a0\": a no-break space (U+00A0)"},
};

static void a_refusal_names_the_wrong_word_and_changes_nothing(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        struct raft_break one = {.point = 77, .types = 77, .action = 77, .terms_count = 77};
        const struct raft_break before = one;
        char message[400] = "";
        assert_int_equal(refusals[i].read(&one, refusals[i].text, message, sizeof message),
                         RAFT_INVALID);
        if (strncmp(message, refusals[i].message, strlen(refusals[i].message)) != 0) {
            fail_msg("%s: %s", refusals[i].text, message);
        }
        assert_memory_equal(&one, &before, sizeof one);
    }
}

static void read_text(struct raft_break *one, reader read, const char *text)
{
    char message[400] = "";
    if (read(one, text, message, sizeof message) != RAFT_OK) {
        fail_msg("%s: %s", text, message);
    }
}

static void each_name_is_read_as_its_value(void **state)
{
    (void)state;
    struct raft_break one = {.id = 0};
    for (uint32_t i = 0; i < RAFT_POINT_COUNT; i++) {
        read_text(&one, raft_break_read_point, raft_point_name((enum raft_point)i));
        assert_int_equal(one.point, i);
        assert_int_equal(one.has_value, 0);
    }
    for (uint32_t i = 0; i < RAFT_BREAK_ACTION_COUNT; i++) {
        const char *name = raft_break_action_name((enum raft_break_action)i);
        read_text(&one, raft_break_read_action, i == RAFT_BREAK_DELAY ? "delay=1.5s" : name);
        assert_int_equal(one.action, i);
        assert_int_equal(one.delay_us, i == RAFT_BREAK_DELAY ? 1500000 : 0);
    }
    for (uint32_t i = 0; i < 32; i++) {
        const char *name = raft_break_type_name(i);
        if (strcmp(name, "unknown") != 0) {
            read_text(&one, raft_break_read_types, name);
            assert_int_equal(one.types, 1U << i);
        }
    }
    read_text(&one, raft_break_read_types, "append, vote");
    assert_int_equal(one.types, 1U << RAFT_MESSAGE_APPEND | 1U << RAFT_MESSAGE_VOTE);
}

static void a_value_limits_role_substate_term_and_commit(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint64_t before;
        uint64_t value;
        bool matches;
    } rows[] = {
        {"role", RAFT_ROLE_LEADER, RAFT_ROLE_FOLLOWER, true},
        {"role=follower", RAFT_ROLE_LEADER, RAFT_ROLE_FOLLOWER, true},
        {"role=follower", RAFT_ROLE_FOLLOWER, RAFT_ROLE_CANDIDATE, false},
        {"substate=voting", 0, RAFT_SUBSTATE_VOTING, true},
        {"substate=voting", 0, RAFT_SUBSTATE_SYNCED, false},
        {"term=5", 4, 5, true},
        {"term=5", 3, 9, true}, /* It passes the value. */
        {"term=5", 5, 6, false},
        {"term=5", 3, 4, false},
        {"commit=7", 0, 7, true},
        {"commit=7", 7, 8, false},
        {"commit", 7, 8, true},
    };
    struct raft_breaks breaks;
    raft_breaks_init(&breaks);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_break one = {.id = 1};
        read_text(&one, raft_break_read_point, rows[i].text);
        const struct raft_moment moment = {.point = (enum raft_point)one.point,
                                           .node = 1,
                                           .value = rows[i].value,
                                           .before = rows[i].before};
        assert_int_equal(raft_break_matches(&breaks, &one, &moment), rows[i].matches);
    }
}

static void conditions_compare_the_state(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool matches;
    } rows[] = {
        {"term=4", true},
        {"term == 4", true},
        {"term!=4", false},
        {"term<4", false},
        {"term<=4", true},
        {"term>3", true},
        {"term>=5", false},
        {"term>=4", true},
        {"term<5", true},
        {"term<=3", false},
        {"term>1&term>2&term>3&term>4", false},
        {"role=leader", true},
        {"role!=leader", false},
        {"substate=synced", true},
        {"leader=n3", true},
        {"leader=3", true},
        {"leader=none", false},
        {"leader!=none", true},
        {"commit=6", true},
        {"applied=5", true},
        {"last=7", true},
        {" term > 3 & role = leader ", true},
        {"term>3 && commit>6", false},
    };
    const struct raft_moment moment = {
        .node = 1,
        .fields = {[RAFT_BREAK_FIELD_TERM] = 4,
                   [RAFT_BREAK_FIELD_ROLE] = RAFT_ROLE_LEADER,
                   [RAFT_BREAK_FIELD_SUBSTATE] = RAFT_SUBSTATE_SYNCED,
                   [RAFT_BREAK_FIELD_COMMIT] = 6,
                   [RAFT_BREAK_FIELD_APPLIED] = 5,
                   [RAFT_BREAK_FIELD_LAST] = 7,
                   [RAFT_BREAK_FIELD_LEADER] = 3}};
    struct raft_breaks breaks;
    raft_breaks_init(&breaks);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_break one = {.id = 1};
        read_text(&one, raft_break_read_terms, rows[i].text);
        if (raft_break_matches(&breaks, &one, &moment) != rows[i].matches) {
            fail_msg("%s", rows[i].text);
        }
    }
}

static void nodes_peers_and_types_limit_a_breakpoint(void **state)
{
    (void)state;
    struct raft_breaks breaks;
    raft_breaks_init(&breaks);
    breaks.ids[0] = 1;
    breaks.ids[1] = 2;
    breaks.ids[5] = 7;
    struct raft_break one = {.id = 1};
    struct raft_moment moment = {.node = 7, .peer = 2, .type = RAFT_MESSAGE_APPEND};
    one.nodes = 1U << 5;
    one.peers = 1U << 1;
    one.types = 1U << RAFT_MESSAGE_APPEND;
    assert_true(raft_break_matches(&breaks, &one, &moment));
    moment.type = RAFT_BREAK_HEARTBEAT;
    assert_false(raft_break_matches(&breaks, &one, &moment));
    one.types = 0;
    assert_true(raft_break_matches(&breaks, &one, &moment));
    moment.peer = 0; /* a client */
    assert_false(raft_break_matches(&breaks, &one, &moment));
    one.peers = 0;
    assert_true(raft_break_matches(&breaks, &one, &moment));
    moment.node = 1;
    assert_false(raft_break_matches(&breaks, &one, &moment));
    one.nodes |= 1;
    assert_true(raft_break_matches(&breaks, &one, &moment));
    one.id = 0;
    assert_false(raft_break_matches(&breaks, &one, &moment));
}

static void the_list_is_bounded_and_knows_its_points(void **state)
{
    (void)state;
    struct raft_breaks breaks;
    struct raft_break one = {.point = RAFT_POINT_TIMER};
    char message[200];
    uint64_t id = 0;
    raft_breaks_init(&breaks);
    for (uint64_t i = 1; i <= RAFT_BREAKS_MAX; i++) {
        assert_int_equal(raft_breaks_add(&breaks, &one, &id, message, sizeof message), RAFT_OK);
        assert_int_equal(id, i);
        one.point = RAFT_POINT_ROLE;
    }
    assert_int_equal(raft_breaks_add(&breaks, &one, &id, message, sizeof message), RAFT_LIMIT);
    assert_string_equal(message, "the limit of 32 breakpoints is reached; remove one first");
    assert_int_equal(breaks.points, 1U << RAFT_POINT_TIMER | 1U << RAFT_POINT_ROLE);
    assert_int_equal(raft_breaks_remove(&breaks, 1), 1);
    assert_int_equal(raft_breaks_remove(&breaks, 1), 0);
    assert_int_equal(breaks.points, 1U << RAFT_POINT_ROLE);
    assert_int_equal(raft_breaks_add(&breaks, &one, &id, message, sizeof message), RAFT_OK);
    assert_int_equal(id, RAFT_BREAKS_MAX + 1); /* An id is not used again. */
    assert_int_equal(raft_breaks_remove(&breaks, 0), RAFT_BREAKS_MAX);
    assert_int_equal(breaks.points, 0);
}

static void parts_that_do_not_fit_together_are_refused(void **state)
{
    (void)state;
    static const struct {
        const char *point;
        const char *action;
        uint64_t types;
        uint64_t peers;
        const char *message;
    } rows[] = {
        {"role", "drop", 0, 0,
         "drop is not possible at role, only at before-send, before-process and snapshot"},
        {"after-send", "hold", 0, 0, "hold is not possible at after-send, only at"},
        {"timer", "freeze", 8, 0, "timer has no message type, so it cannot be filtered"},
        {"commit", "freeze", 0, 1, "commit has no peer, so it cannot be filtered"},
        {"snapshot", "freeze", 8, 0, "snapshot has no message type"},
    };
    struct raft_breaks breaks;
    raft_breaks_init(&breaks);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_break one = {.types = rows[i].types, .peers = rows[i].peers};
        char message[200] = "";
        uint64_t id = 0;
        read_text(&one, raft_break_read_point, rows[i].point);
        read_text(&one, raft_break_read_action, rows[i].action);
        assert_int_equal(raft_breaks_add(&breaks, &one, &id, message, sizeof message),
                         RAFT_INVALID);
        assert_int_equal(strncmp(message, rows[i].message, strlen(rows[i].message)), 0);
        assert_int_equal(breaks.points, 0);
    }
}

/* -- the manual page -----------------------------------------------------------------------------
 */

/* Returns the text of raftctl-time(7); the caller frees it. */
static char *read_page(void)
{
    enum { PAGE_BYTES = 1 << 16 };
    char *page = calloc(1, PAGE_BYTES);
    assert_non_null(page);
    FILE *file = fopen(CHECKOUT "/man/raftctl-time.7.md", "r");
    assert_non_null(file);
    assert_in_range(fread(page, 1, PAGE_BYTES - 1, file), 1000, PAGE_BYTES - 2);
    (void)fclose(file);
    return page;
}

static void the_manual_has_all_words(void **state)
{
    (void)state;
    char *page = read_page();
    char line[80];
    for (uint32_t i = 0; i < RAFT_POINT_COUNT; i++) {
        (void)snprintf(line, sizeof line, "\n| `%s` |", raft_point_name((enum raft_point)i));
        assert_non_null(strstr(page, line));
    }
    for (uint32_t i = 0; i < RAFT_BREAK_ACTION_COUNT; i++) {
        (void)snprintf(line, sizeof line, "\n| `%s` |",
                       raft_break_action_name((enum raft_break_action)i));
        assert_non_null(strstr(page, line));
    }
    for (uint32_t i = 0; i < 32; i++) {
        const char *name = raft_break_type_name(i);
        assert_true(strcmp(name, "unknown") == 0 || strstr(page, name) != nullptr);
    }
#define X(name, text) assert_non_null(strstr(page, "`" text "`"));
    RAFT_BREAK_FIELDS(X)
#undef X
    free(page);
}

/* Reads "before-process --type append --if 'term>3'". Targets are not of this module. */
static void read_example(char *line)
{
    struct raft_break one = {.id = 0};
    struct raft_breaks breaks;
    char message[400] = "";
    uint64_t id = 0;
    char *next = strstr(line, " --");
    while (next != nullptr) {
        char *option = next + 3;
        *next = '\0';
        next = strstr(option, " --");
        if (strncmp(option, "type ", 5) == 0) {
            char types[80];
            (void)snprintf(types, sizeof types, "%.*s", (int)strcspn(option + 5, " "), option + 5);
            read_text(&one, raft_break_read_types, types);
        } else if (strncmp(option, "if '", 4) == 0) {
            char terms[80];
            (void)snprintf(terms, sizeof terms, "%.*s", (int)strcspn(option + 4, "'"), option + 4);
            read_text(&one, raft_break_read_terms, terms);
        } else if (strncmp(option, "then ", 5) == 0) {
            read_text(&one, raft_break_read_action, option + 5);
        }
    }
    read_text(&one, raft_break_read_point, line);
    raft_breaks_init(&breaks);
    if (raft_breaks_add(&breaks, &one, &id, message, sizeof message) != RAFT_OK) {
        fail_msg("%s", message);
    }
}

static void the_examples_of_the_manual_are_valid(void **state)
{
    (void)state;
    char *page = read_page();
    char *end = strstr(page, "\n### Filters");
    unsigned examples = 0;
    assert_non_null(end);
    *end = '\0';
    char *line = strstr(page, "\n### Points");
    while (line != nullptr && (line = strstr(line, ": `")) != nullptr) {
        char example[200];
        line += 3;
        (void)snprintf(example, sizeof example, "%.*s", (int)strcspn(line, "`"), line);
        read_example(example);
        examples++;
    }
    assert_int_equal(examples, RAFT_POINT_COUNT);
    free(page);
}

static void each_point_takes_only_the_parts_that_it_has(void **state)
{
    static const char *const on_messages[] = {"drop", "delay=1ms", "duplicate", "hold"};
    struct raft_breaks breaks;
    char why[200];
    uint64_t id = 0;
    (void)state;
    for (uint32_t point = 0; point < RAFT_POINT_COUNT; point++) {
        bool is_before = point == RAFT_POINT_BEFORE_SEND || point == RAFT_POINT_BEFORE_PROCESS;
        bool is_after = point == RAFT_POINT_AFTER_SEND || point == RAFT_POINT_AFTER_PROCESS;
        bool is_snapshot = point == RAFT_POINT_SNAPSHOT;
        struct raft_break one = {.point = point, .types = 8};
        raft_breaks_init(&breaks);
        assert_int_equal(raft_breaks_add(&breaks, &one, &id, why, sizeof why) == RAFT_OK,
                         is_before || is_after);
        one = (struct raft_break){.point = point, .peers = 1};
        assert_int_equal(raft_breaks_add(&breaks, &one, &id, why, sizeof why) == RAFT_OK,
                         is_before || is_after || is_snapshot);
        one.peers = 0;
        for (size_t i = 0; i < sizeof on_messages / sizeof on_messages[0]; i++) {
            read_text(&one, raft_break_read_action, on_messages[i]);
            assert_int_equal(raft_breaks_add(&breaks, &one, &id, why, sizeof why) == RAFT_OK,
                             is_before || is_snapshot);
        }
    }
}

static void the_point_must_be_the_same_and_a_role_must_be_equal(void **state)
{
    static const struct raft_breaks breaks;
    struct raft_break one = {.id = 1, .point = RAFT_POINT_ROLE};
    struct raft_moment moment = {.point = RAFT_POINT_TERM, .node = 1, .value = RAFT_ROLE_LEADER};
    (void)state;
    assert_false(raft_break_matches(&breaks, &one, &moment));
    moment.point = RAFT_POINT_ROLE;
    assert_true(raft_break_matches(&breaks, &one, &moment));
    read_text(&one, raft_break_read_point, "role=candidate");
    assert_false(raft_break_matches(&breaks, &one, &moment));
    read_text(&one, raft_break_read_point, "commit=9999999999999999999");
    read_text(&one, raft_break_read_point, "commit=1");
    moment.point = RAFT_POINT_COMMIT; /* It goes from 0 to 2. */
    assert_true(raft_break_matches(&breaks, &one, &moment));
    read_text(&one, raft_break_read_terms, "term>0");
    assert_false(raft_break_matches(&breaks, &one, &moment));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refusal_names_the_wrong_word_and_changes_nothing),
        cmocka_unit_test(each_name_is_read_as_its_value),
        cmocka_unit_test(a_value_limits_role_substate_term_and_commit),
        cmocka_unit_test(conditions_compare_the_state),
        cmocka_unit_test(nodes_peers_and_types_limit_a_breakpoint),
        cmocka_unit_test(the_list_is_bounded_and_knows_its_points),
        cmocka_unit_test(parts_that_do_not_fit_together_are_refused),
        cmocka_unit_test(the_manual_has_all_words),
        cmocka_unit_test(the_examples_of_the_manual_are_valid),
        cmocka_unit_test(each_point_takes_only_the_parts_that_it_has),
        cmocka_unit_test(the_point_must_be_the_same_and_a_role_must_be_equal),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
