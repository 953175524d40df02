/* SPDX-License-Identifier: MIT
 *
 * The parts of raftadapter that need no program: its pipes, its clock, names and verdicts.
 */
#include "unit/cmd/raftadapter_fixture.h"

#include <fcntl.h>
#include <sys/timerfd.h>

#include "shm/gate.h"
#include "unit/files_fixture.h"

#define SPAN(text) ((struct raft_span){text, strlen(text)})

static struct lines *const lines = &adapter.lines;
static int program_input, program_output, program_errors; /* the other ends of its pipes */

static void open_pipe(int *reader, int *writer)
{
    int ends[2];
    assert_int_equal(pipe2(ends, O_NONBLOCK | O_CLOEXEC), 0);
    *reader = ends[0];
    *writer = ends[1];
}

static void drop_packet(void *context, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    (void)context, (void)packet, (void)address;
}

static int begin(void **state)
{
    const struct raft_node_ports ports = {.comms =
                                              raft_comms_memory_create(2, drop_packet, nullptr)};
    (void)state;
    open_cluster(&adapter_kind);
    open_pipe(&program_input, &lines->input);
    open_pipe(&lines->output, &program_output);
    open_pipe(&lines->errors, &program_errors);
    lines->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    lines->ready = -1;
    struct raft_node *node = adapter_kind.create(nullptr, &node_options, &ports);
    return adapter_kind.start(node, 0) != RAFT_OK;
}

static void print(int fd, const char *text)
{
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    (void)lines_fill(lines);
}

static void expect_input(const char *wanted)
{
    char text[128] = "";
    (void)!read(program_input, text, sizeof text - 1);
    assert_string_equal(text, wanted);
}

static void a_line_is_written_when_the_one_before_is_read(void **state)
{
    static char large[LINES_WAITING_MAX - 1];
    (void)state;
    assert_true(lines_write(lines, SPAN("one")) && lines_write(lines, SPAN("two")));
    assert_false(lines_write(lines, (struct raft_span){large, sizeof large - 3}));
    expect_input("one\n");
    assert_false(lines_flush(lines));
    expect_input("two\n");
    assert_true(lines_flush(lines));
    lines->id = 7;
    assert_true(lines_write(lines, SPAN("{\"a\":1}")) && lines_write(lines, SPAN("{\"a\":2}")));
    expect_input("{\"id\":7,\"a\":1}\n");
    assert_false(lines_flush(lines));
    lines->id = 0;
    assert_true(
        lines_write(lines, (struct raft_span){large, sizeof large})); /* All room is free. */
    expect_input("{\"id\":8,\"a\":2}\n");
}

/* Returns the lengths of the lines that are complete. */
static const char *read_lengths(void)
{
    static char text[64];
    text[0] = 0;
    for (struct raft_span line; lines_read(lines, &line);) {
        raft_text_append(text, sizeof text, "%zu ", line.bytes);
    }
    return text;
}

static void the_rest_of_a_long_line_is_no_line(void **state)
{
    enum { PIECE = 4000 };
    char piece[PIECE + 1] = "";
    (void)state;
    print(program_output, "a\n\nbc");
    assert_string_equal(read_lengths(), "1 0 ");
    print(program_output, "d\n");
    assert_string_equal(read_lengths(), "3 ");
    memset(piece, 'x', PIECE);
    for (int i = 0; i < RAFT_PROGRAM_LINE_MAX / PIECE; i++) {
        print(program_output, piece);
    }
    assert_string_equal(read_lengths(), "");
    print(program_output, "x");
    assert_string_equal(read_lengths(), "1500001 ");
    print(program_output, "rest\nab\n");
    assert_string_equal(read_lengths(), "2 ");
}

static void the_end_of_stderr_is_kept_without_colours(void **state)
{
    char piece[4001];
    int log = begin_errors();
    (void)state;
    lines->is_all_log = true;
    print(program_errors, "a\033[1;3");
    print(program_errors, "1mb[c\033[0m");
    bool is_plain = strcmp(adapter_errors(), "ab[c") == 0;
    bool is_whole = true;
    for (int i = 0; i < 60; i++) {
        raft_text_format(piece, sizeof piece, "%4000d", i);
        print(program_errors, piece);
        const char *end = adapter_errors() + strlen(adapter_errors());
        is_whole &= i < 17 || (end - adapter_errors() == LINES_TAIL_BYTES &&
                               strtol(end - 16 * 4000 - 3, nullptr, 10) == i - 16);
    }
    end_errors(log, piece, sizeof piece);
    assert_true(is_plain && is_whole);
}

static void expect_frozen_at(uint64_t us)
{
    adapter_follow_clock();
    assert_true(adapter_is_frozen());
    assert_int_equal(adapter.time.shown, us * 1000);
}

static void a_node_that_is_frozen_alone_keeps_its_time(void **state)
{
    struct raft_shm_clock clock;
    (void)state;
    raft_shm_clock_read(parts.shm, &clock);
    assert_true(adapter.time.real == clock.base_real && adapter.time.shown == 7000000 &&
                adapter.time.rate == 1);
    raft_shm_freeze_slots(parts.shm, 1U << slots[2]);
    expect_frozen_at(7000);
    clock.epoch++;
    clock.base_virtual = 9000;
    raft_shm_clock_write(parts.shm, &clock);
    expect_frozen_at(7000);
    assert_true(raft_shm_freeze(parts.shm));
    expect_frozen_at(7000);
    raft_shm_forward(parts.shm, 9500); /* A step of the cluster moves it. */
    expect_frozen_at(7500);
    expect_frozen_at(7500);
    raft_shm_freeze_slots(parts.shm, 1U << slots[5]);
    expect_frozen_at(9500);
    assert_int_equal(adapter_read_time().rate, 0);
    adapter.common.options.core.heartbeat_interval = 50000;
    adapter_advance(nullptr, 9500);
    assert_int_equal(adapter_find_timer(nullptr), 19500);
    assert_string_equal(adapter_name_timer(nullptr, 0), "clock for 10 ms");
    raft_shm_thaw(parts.shm);
    adapter_follow_clock();
    assert_int_equal(adapter_find_timer(nullptr), UINT64_MAX);
}

static void learnt_names_are_shared(void **state)
{
    const struct raft_program_lesson lesson = {"ignore=a", 6, true, "x\033"};
    char why[128];
    (void)state;
    write_in_home("learnt-fields", "w", "entry_term=2\nfrom_zero=unknown\nterm=ep");
    assert_true(adapter_open_names("entry_term=1", why, sizeof why));
    assert_string_equal(adapter.names.list[RAFT_PROGRAM_ENTRY_TERM], "1");
    assert_string_equal(adapter.names.list[RAFT_PROGRAM_FROM_ZERO], "unknown");
    write_in_home("learnt-fields", "a", "och\n");
    adapter_take_lesson(&adapter.common, &lesson);
    adapter_follow_names();
    adapter_follow_names();
    assert_string_equal(adapter.names.list[RAFT_PROGRAM_TERM], "epoch");
    assert_string_equal(adapter.names.list[RAFT_PROGRAM_IGNORE], "a");
    expect_events("x\\x1b");
    assert_true(event.node == 2 && event.program.check_number == 0 && event.program.unread == 6 &&
                event.program.hides_leader);
}

static void send_to(const char *dest, const char *body)
{
    char line[256];
    raft_text_format(line, sizeof line, "{'src':'n2','dest':'%s','body':{%s}}", dest, body);
    const char *json = quote(line);
    assert_false(raft_adapter_take(&adapter.common, SPAN(json)));
}

static void a_second_leader_is_reported_once_in_each_term(void **state)
{
    (void)state;
    write_note(RAFT_SHM_NOTE_CHECKED, 9, "{'leader':9,'term':4,'line':'of n9'}");
    write_note(RAFT_SHM_NOTE_CHECKED, 7, "{'leader':7,'term':5}");
    send_to("n5", "'type':'append_entries','msg_id':30,'term':3");
    expect_note(RAFT_SHM_NOTE_CHECKED, slots[2], "'leader':2,'term':3,'line':'{\\'src");
    expect_events("");
    send_to("n5", "'type':'append_entries','msg_id':31,'term':4");
    send_to("n5", "'type':'append_entries','msg_id':32,'term':4");
    expect_events("n9 and n2 both lead term 4");
    assert_true(event.program.check_number == RAFT_LIVE_ELECTION + 1 && event.program.term == 4 &&
                event.data.change == RAFT_SHM_CHANGE_VERDICT);
    assert_true(event.data.proofs[0].from == 2 && event.data.proofs[0].id == 31);
    send_to("n5", "'type':'append_entries','msg_id':33,'term':5");
    expect_events("n7 and n2 both lead term 5");
    adapter_tell_broken(
        nullptr, &(struct raft_program_verdict){RAFT_PROGRAM_RULE_MAJORITY, 6, {{5, -1}}}, "later");
    expect_events("later");
    assert_int_equal(event.data.proofs[0].from, 0);
    expect_note(RAFT_SHM_NOTE_PROVED, RAFT_LIVE_ELECTION, "'messages':['of n9',");
}

static void applied_commands_are_compared_with_those_of_other_nodes(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        send_to("raftctl", "'type':'applied','index':4,'digest':70");
    }
    expect_note(RAFT_SHM_NOTE_APPLIED, 4, "{'index':4,'digest':70,'node':2,'uncompared':false,");
    adapter_publish_checked(&adapter.common);
    expect_note(RAFT_SHM_NOTE_CHECKED, slots[2], "'applied':false,'leader':0");
    send_to("raftctl", "'type':'applied','index':4100,'digest':71"); /* It has the place of 4. */
    assert_true(raft_shm_note_write(parts.shm, RAFT_SHM_NOTE_APPLIED, 5,
                                    quote("{'index':5,'digest':72,'node':9,'uncompared':true}")));
    send_to("raftctl", "'type':'applied','index':5,'digest':72");
    expect_note(RAFT_SHM_NOTE_CHECKED, slots[2], "'applied':true");
    expect_events("");
    send_to("raftctl", "'type':'applied','index':5,'digest':73");
    expect_note(RAFT_SHM_NOTE_PROVED, RAFT_LIVE_STATE_MACHINE, "n9 applied its entry 5, which no");
    expect_note(RAFT_SHM_NOTE_PROVED, RAFT_LIVE_STATE_MACHINE, "'node':'n9'");
}

static void promises_and_the_end_are_in_the_record(void **state)
{
    struct raft_shm_node record = {
        .incarnation = 1, .id = 2, .promised_term = 3, .promised_vote = 5, .promised_index = 8};
    (void)state;
    raft_shm_node_write(parts.shm, slots[2], &record);
    adapter_publish_end(RAFT_SHM_EXIT_REMOVED, "why");
    assert_true(raft_shm_node_read(parts.shm, slots[2], &record));
    assert_int_equal(record.exit_reason, RAFT_SHM_EXIT_REMOVED);
    assert_string_equal(record.exit_text, "why");
    const struct raft_program_promise promised = adapter_read_promise();
    assert_true(promised.term == 3 && promised.vote == 5 && promised.last == 8);
}

static void each_change_of_the_folder_clears_the_promises(void **state)
{
    const struct raft_shm_service service = {.id = 2, .ended = 1};
    const struct raft_shm_node record = {
        .id = 2, .edited = 1, .promised_term = 3, .promised_vote = 5, .promised_index = 8};
    (void)state;
    raft_shm_service_write(parts.shm, slots[2], &service);
    raft_shm_node_write(parts.shm, slots[2], &record);
    write_in_home("n2/state", "w", "3");
    for (int i = 0; i < 2; i++) {
        assert_true(adapter_check_folder(false) >= 0);
        adapter_record_end();
    }
    assert_int_equal(adapter_read_promise().vote, 5);
    write_in_home("n2/state", "w", "");
    assert_true(adapter_check_folder(false) >= 0);
    const struct raft_program_promise promised = adapter_read_promise();
    assert_true(promised.term == 0 && promised.vote == 0 && promised.last == 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, begin)
    const struct CMUnitTest tests[] = {
        TEST(a_line_is_written_when_the_one_before_is_read),
        TEST(the_rest_of_a_long_line_is_no_line),
        TEST(the_end_of_stderr_is_kept_without_colours),
        TEST(a_node_that_is_frozen_alone_keeps_its_time),
        TEST(learnt_names_are_shared),
        TEST(a_second_leader_is_reported_once_in_each_term),
        TEST(applied_commands_are_compared_with_those_of_other_nodes),
        TEST(promises_and_the_end_are_in_the_record),
        TEST(each_change_of_the_folder_clears_the_promises),
    };
    return run_each_alone(tests, COUNT(tests));
}
