/* SPDX-License-Identifier: MIT */
/* The requests to a supervisor about faults, breakpoints, time and members (control/control.h). */
#include <inttypes.h>
#include <poll.h>

#include "base/text.h"
#include "shm/gate.h"
#include "supervisor/children.h"
#include "unit/launcher/supervisor/supervisor_fixture.h"

/* Writes the line of a request from its fields, in which ' stands for ". */
static size_t write_line(const char *fields, char line[512])
{
    raft_text_format(line, 512, "{'verb': %s}\n", fields);
    for (char *quote = line; (quote = strchr(quote, '\'')) != nullptr;) {
        *quote = '"';
    }
    return strlen(line);
}

/* Returns the exit code of the answer. */
static int64_t call(struct place *place, const char *fields)
{
    struct raft_json *json = nullptr;
    char line[512];
    size_t bytes = write_line(fields, line);
    assert_int_equal(raft_json_parse(line, bytes, &json, place->message, sizeof place->message),
                     RAFT_OK);
    return send_request(place, json);
}

/* Returns this number of the answer, or 0 or 1 for a truth value. */
static int64_t call_for(struct place *place, const char *fields, const char *name)
{
    assert_int_equal(call(place, fields), 0);
    assert_non_null(raft_json_get(place->answer, name));
    return raft_json_integer(place->answer, name, raft_json_bool(place->answer, name, false));
}

/* Sends a request, and returns the socket on which its answer will come. */
static int call_later(const struct place *place, const char *fields)
{
    char line[512];
    size_t bytes = write_line(fields, line);
    int fd = connect_raw(place);
    assert_int_equal(send(fd, line, bytes, MSG_NOSIGNAL), (ssize_t)bytes);
    return fd;
}

static struct raft_faults faults;
static struct raft_breaks breaks;

/* Copies both lists from the table, and returns the number of breakpoints. */
static uint32_t read_lists(const struct place *place)
{
    uint32_t count = 0;
    assert_true(raft_shm_faults_read(place->shm, &(uint64_t){UINT64_MAX}, &faults));
    assert_true(raft_shm_breaks_read(place->shm, &(uint64_t){UINT64_MAX}, &breaks));
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        count += breaks.list[i].id != 0;
    }
    return count;
}

#define ADD_BREAK "'break', 'op': 'add', 'point': 'before-send'"
#define CUT       "'partition', 'kind': 'cut', 'rows': "

static void bad_requests_change_nothing(void **state)
{
    static const struct {
        const char *fields;
        int64_t exit_code;
    } rows[] = {
        {"'kill', 'nodes': [1], 'signal': 0", 2},
        {"'stop', 'nodes': [1], 'timeout_ms': -1", 2},
        {"'start', 'nodes': [1, 4294967297]", 4},
        {CUT "[]", 2},
        {CUT "['-1']", 2},
        {CUT "[2]", 2},
        {CUT "['10000000000000000']", 2},
        {CUT "['2'], 'for_ms': -1", 2},
        {CUT "['2'], 'link': {'loss': 0}", 2},
        {CUT "['2'], 'link': {'loss': 1000001}", 2},
        {CUT "['2'], 'link': {'delay': 4294967297}", 2},
        {"'heal'", 2},
        {"'heal', 'id': 1", 4},
        {"'break', 'op': 'list'", 2},
        {"'break', 'op': 'rm'", 2},
        {"'break', 'op': 'rm', 'id': 1", 4},
        {ADD_BREAK ", 'type': 1", 2},
        {ADD_BREAK ", 'then': 'dance'", 2},
        {ADD_BREAK ", 'skip': -1", 2},
        {ADD_BREAK ", 'count': -1", 2},
        {ADD_BREAK ", 'peers': [4]", 4},
        {"'freeze', 'nodes': [4]", 4},
        {"'rate', 'ppm': 999", 2},
        {"'member', 'op': 'expel', 'id': 4", 4},
        {"'member', 'op': 'settle', 'id': 1, 'want': 'learner', 'timeout_ms': 1", 7},
    };
    struct place *place = *state;
    begin(place, false);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(call(place, rows[i].fields), rows[i].exit_code);
    }
    assert_true(read_lists(place) == 0 && faults.used == 0);
    assert_false(raft_shm_is_frozen(place->shm));
    assert_int_equal(raft_shm_rate(place->shm), 1000000);
    assert_int_equal(look(place, 1).started, 0);
    go_down(place);
}

static void a_fault_has_the_fields_of_its_request(void **state)
{
    struct place *place = *state;
    const struct raft_fault *fault = &faults.list[0];
    begin(place, false);
    int64_t seq = call_for(
        place, CUT "['2', '1'], 'for_ms': 3600000, 'link': {'loss': 1000000, 'delay': 7}", "seq");
    read_lists(place);
    assert_true(fault->row[0] == 2 && fault->row[1] == 1 && fault->since == (uint64_t)seq);
    assert_int_equal(fault->until - fault->made, UINT64_C(3600000000));
    assert_int_equal(fault->link.quality[RAFT_LINK_LOSS], 1000000);
    assert_int_equal(fault->link.quality[RAFT_LINK_DELAY], 7);
    assert_int_equal(call_for(place, "'heal', 'nodes': [3]", "healed"), 0);
    assert_int_equal(call_for(place, "'heal', 'id': 1", "healed"), 1);
    assert_int_equal(call_for(place, "'heal', 'id': 1", "healed"), 0);

    assert_int_equal(call_for(place, CUT "['2']", "id"), 2);
    for (int i = 0; i < RAFT_FAULTS_MAX; i++) { /* The first one replaces f2. */
        assert_int_equal(call(place, i == 0 ? CUT "['4']" : CUT "['4'], 'add': true"), 0);
    }
    assert_int_equal(call(place, CUT "['4'], 'add': true"), 1);
    assert_int_equal(
        call(place, "'member', 'op': 'settle', 'id': 3, 'want': 'gone', 'timeout_ms': 1"), 7);
    assert_non_null(strstr(error_text(place), "fault f3 also affects it"));
    assert_int_equal(call_for(place, "'heal', 'all': true", "healed"), RAFT_FAULTS_MAX);
    go_down(place);
}

static void a_breakpoint_has_the_fields_of_its_request(void **state)
{
    struct place *place = *state;
    const struct raft_break *first = &breaks.list[0];
    begin(place, false);
    int64_t seq = call_for(place,
                           ADD_BREAK ", 'nodes': [1], 'peers': [2, 3], 'peers_later': true, "
                                     "'skip': 4, 'count': 5, 'text': 'break add as typed'",
                           "seq");
    assert_int_equal(read_lists(place), 1);
    assert_true(first->nodes == 1 && first->peers == (6 | RAFT_FAULT_LATER_BIT));
    assert_true(first->skip == 4 && first->count == 5 && first->since == (uint64_t)seq);
    assert_int_equal(first->action, RAFT_BREAK_FREEZE);
    assert_string_equal(first->text, "as typed");
    for (int id = 2; id <= RAFT_BREAKS_MAX; id++) {
        assert_int_equal(call_for(place, ADD_BREAK, "id"), id);
    }
    assert_int_equal(call(place, ADD_BREAK), 1);
    assert_int_equal(call_for(place, "'break', 'op': 'rm', 'id': 2", "removed"), 1);
    assert_true(read_lists(place) == RAFT_BREAKS_MAX - 1 && first->id == 1);
    assert_int_equal(call_for(place, "'break', 'op': 'rm', 'id': 0", "removed"),
                     RAFT_BREAKS_MAX - 1);
    assert_int_equal(read_lists(place), 0);
    go_down(place);
}

static void nodes_are_frozen_alone_and_together(void **state)
{
    struct place *place = *state;
    begin(place, false);
    assert_int_equal(call(place, ADD_BREAK ", 'once': true"), 0);
    assert_false(call_for(place, "'freeze', 'nodes': [1]", "already"));
    assert_false(call_for(place, "'freeze', 'nodes': [1, 3]", "already"));
    assert_true(call_for(place, "'freeze', 'nodes': [3]", "already"));
    assert_true(call_for(place, "'thaw', 'nodes': [2]", "already"));
    assert_int_equal(raft_shm_frozen_slots(place->shm), 5);
    assert_false(call_for(place, "'thaw', 'nodes': [1]", "already"));
    assert_int_equal(raft_shm_frozen_slots(place->shm), 4);
    assert_int_equal(read_lists(place), 1);

    assert_int_equal(call_for(place, "'freeze'", "parked"), 0); /* All nodes are down. */
    assert_int_equal(call(place, "'thaw', 'nodes': [3]"), 1);
    assert_int_equal(call(place, ADD_BREAK ", 'once': true"), 0);
    assert_int_equal(call(place, ADD_BREAK), 0);
    for (uint32_t left = 2; left >= 1;
         left--) { /* b1 ends with the first thaw, b2 with the next. */
        assert_int_equal(call(place, "'freeze'"), 0);
        assert_false(call_for(place, "'thaw'", "already"));
        assert_int_equal(read_lists(place), left);
    }
    assert_int_equal(raft_shm_frozen_slots(place->shm), 0);
    go_down(place);
}

/* The fake nodes never park, so the freeze waits. */
static void a_freeze_fails_if_a_thaw_overtakes_it(void **state)
{
    struct place *place = *state;
    char answer[1024] = "";
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    int fd = call_later(place, "'freeze'");
    while (call_for(place, "'thaw'", "already")) {
    }
    assert_true(recv(fd, answer, sizeof answer - 1, 0) > 0);
    close(fd);
    go_down(place);
    assert_non_null(strstr(answer, "freeze: the cluster was thawed before n1, n2, n3 had frozen"));
}

static void the_rate_leaves_30_ms_for_an_election_timeout(void **state)
{
    struct place *place = *state;
    uint64_t ppm_max = place->spec.election_timeout * 1000000 / 30000;
    char fields[64];
    begin(place, false);
    assert_int_equal(call_for(place, "'rate', 'ppm': 1000", "former"), 1000000);
    for (uint64_t excess = 0; excess <= 1; excess++) {
        raft_text_format(fields, sizeof fields, "'rate', 'ppm': %" PRIu64, ppm_max + excess);
        assert_int_equal(call(place, fields), excess == 0 ? 0 : 2);
        assert_int_equal(raft_shm_rate(place->shm), ppm_max);
    }
    go_down(place);
}

static void a_node_that_is_removed_during_its_restart_has_not_started(void **state)
{
    struct place *place = *state;
    char answer[512] = "";
    set_mode(place, 4, "stubborn");
    begin(place, false);
    assert_int_equal(call(place, ADD_BREAK ", 'nodes': [1], 'nodes_later': true"), 0);
    assert_int_equal(call_for(place, "'member', 'op': 'add'", "id"), 4);
    assert_int_equal(call(place, ADD_BREAK ", 'peers': [4]"), 0);
    assert_true(read_lists(place) == 2 && breaks.list[0].nodes == (9 | RAFT_FAULT_LATER_BIT));
    int fd = call_later(place, "'restart', 'nodes': [4], 'timeout_ms': 600000");
    await(place, 4, RAFT_SHM_PROCESS_STOPPING);
    assert_int_equal(call(place, "'member', 'op': 'expel', 'id': 4"), 0);
    assert_int_equal(call(place, "'kill', 'nodes': [4]"), 0);
    assert_true(recv(fd, answer, sizeof answer - 1, 0) > 0);
    close(fd);
    assert_int_equal(
        call(place, "'member', 'op': 'settle', 'id': 4, 'want': 'gone', 'timeout_ms': 60000"), 0);
    assert_int_equal(
        call(place, "'member', 'op': 'settle', 'id': 4, 'want': 'voter', 'timeout_ms': 60000"), 1);
    assert_true(read_lists(place) == 1 && breaks.list[0].nodes == (1 | RAFT_FAULT_LATER_BIT));
    go_down(place);
    assert_non_null(strstr(answer, "n4 was removed"));
}

/* Sends a request for stubborn nodes, and waits until the supervisor has begun it. */
static int begin_slow(struct place *place, const char *verb, const char *nodes)
{
    char fields[128];
    uint64_t seq = raft_shm_seq(place->shm);
    raft_text_format(fields, sizeof fields, "'%s', 'nodes': [%s], 'timeout_ms': 600000", verb,
                     nodes);
    int fd = call_later(place, fields);
    while (call_for(place, "'ping'", "seq") == (int64_t)seq) {
    }
    return fd;
}

/* Closes the socket; returns whether its answer had this text. */
static bool has_answered(int fd, const char *text)
{
    char answer[512] = "";
    struct pollfd watched = {.fd = fd, .events = POLLIN};
    bool has_answer = poll(&watched, 1, 10000) > 0 && recv(fd, answer, sizeof answer - 1, 0) > 0;
    close(fd);
    return has_answer && strstr(answer, text) != nullptr;
}

static void overlapping_requests_are_answered_and_the_last_one_counts(void **state)
{
    struct place *place = *state;
    set_mode(place, 1, "stubborn");
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 0);
    const int fds[] = {begin_slow(place, "stop", "1"), begin_slow(place, "restart", "1"),
                       begin_slow(place, "restart", "1"), begin_slow(place, "start", "1")};
    assert_int_equal(kill((pid_t)look(place, 1).pid, SIGKILL), 0);
    int answered = 0;
    for (int i = 0; i < 4; i++) {
        answered += has_answered(fds[i], "\"ok\":true");
    }
    int fd = begin_slow(place, "restart", "1, 2");
    int kill_fd = begin_slow(place, "kill", "1");
    bool is_refused = has_answered(fd, "n1 was stopped meanwhile by another command, or has left");
    bool is_killed = has_answered(kill_fd, "\"ok\":true");
    const struct raft_shm_service nodes[] = {look(place, 1), look(place, 2)};
    answered += ask(place, "start", 0x2) == 0;
    int stop_fd = begin_slow(place, "stop", "1");
    fd = begin_slow(place, "start", "1");
    answered += ask(place, "kill", 0x2) == 0;
    answered += has_answered(stop_fd, "\"ok\":true");
    answered += has_answered(fd, "n1 was stopped meanwhile");
    go_down_at_once(place);
    assert_int_equal(answered, 8);
    assert_true(is_refused && is_killed);
    assert_int_equal(nodes[0].process, RAFT_SHM_PROCESS_DOWN);
    assert_int_equal(nodes[1].process, RAFT_SHM_PROCESS_UP);
}

static void a_node_that_cannot_start_is_not_added_and_a_voter_is_not_expelled(void **state)
{
    struct place *place = *state;
    set_mode(place, 4, "refuse");
    begin(place, false);
    assert_int_equal(call(place, "'member', 'op': 'add'"), 1);
    assert_int_equal(
        call(place, "'member', 'op': 'settle', 'id': 4, 'want': 'gone', 'timeout_ms': 60000"), 0);
    assert_int_equal(call_for(place, "'member', 'op': 'add'", "id"), 5);
    assert_int_equal(call(place, "'member', 'op': 'expel', 'id': 1"), 0);
    assert_int_equal(
        call(place, "'member', 'op': 'settle', 'id': 1, 'want': 'voter', 'timeout_ms': 1"), 0);
    go_down(place);
}

static void a_cluster_that_is_going_down_starts_nothing(void **state)
{
    static const char *const verbs[] = {"'start', 'nodes': [2]", "'member', 'op': 'add'",
                                        "'freeze'"};
    struct place *place = *state;
    set_mode(place, 1, "stubborn");
    begin(place, false);
    assert_int_equal(ask(place, "start", 1 << 1), 0);
    int fd = call_later(place, "'down', 'timeout_ms': 600000");
    await(place, 1, RAFT_SHM_PROCESS_STOPPING);
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        assert_int_equal(call(place, verbs[i]), 1);
    }
    assert_int_equal(look(place, 2).started, 0);
    go_down_at_once(place);
    close(fd);
}

static void a_late_end_was_requested_unless_it_shows_a_crash(void **state)
{
    static const struct {
        int code, signal;
        bool is_asked;
    } rows[] = {{-1, SIGTERM, true}, {-1, SIGSEGV, false},   {0, 0, true},
                {-1, 0, true},       {CRASH_CODE, 0, false}, {RAFT_SHM_EXIT_PROGRAM, 0, true}};
    struct place *place = *state;
    raft_spec_sockets_close(&place->sockets);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_child child = {.desired_up = true,
                                   .survived_signal = SIGTERM,
                                   .exit_code = rows[i].code,
                                   .exit_signal = rows[i].signal};
        raft_child_check_late_end(&child);
        assert_int_equal(child.end_asked, rows[i].is_asked);
        assert_int_equal(child.desired_up, !rows[i].is_asked);
        assert_int_equal(child.survived_signal, 0);
    }
}

static void the_next_supervisor_ends_a_stop_and_knows_a_failed_start(void **state)
{
    struct place *place = *state;
    set_mode(place, 1, "stubborn");
    set_mode(place, 2, "refuse");
    begin(place, true);
    assert_int_equal(ask(place, "start", 0xe), 1);
    assert_int_equal(ask(place, "pause", 1 << 3), 0);
    int fd = call_later(place, "'stop', 'nodes': [1], 'timeout_ms': 600000");
    await(place, 1, RAFT_SHM_PROCESS_STOPPING);
    assert_int_equal(kill(place->supervisor, SIGKILL), 0);
    end_supervisor(place);
    close(fd);

    begin(place, false);
    const struct raft_shm_service nodes[] = {look(place, 1), look(place, 2), look(place, 3)};
    go_down_at_once(place);
    assert_true(nodes[0].exit_asked && !nodes[0].desired_up);
    assert_true(nodes[0].process == RAFT_SHM_PROCESS_STOPPING || nodes[0].pid == 0);
    assert_int_equal(nodes[1].exit_code, RAFT_SHM_EXIT_CONFIG);
    assert_string_equal(nodes[1].failure, "the port is unusable");
    assert_true(nodes[2].process == RAFT_SHM_PROCESS_PAUSED && nodes[2].desired_up);
}

int main(int argc, char **argv)
{
    int code = 0;
    if (is_role(argc, argv, &code)) {
        _exit(code); /* Skips the check for leaks, whose process would outlive a SIGKILL. */
    }
    const struct CMUnitTest tests[] = {
        IN_PLACE(bad_requests_change_nothing),
        IN_PLACE(a_fault_has_the_fields_of_its_request),
        IN_PLACE(a_breakpoint_has_the_fields_of_its_request),
        IN_PLACE(nodes_are_frozen_alone_and_together),
        IN_PLACE(a_freeze_fails_if_a_thaw_overtakes_it),
        IN_PLACE(the_rate_leaves_30_ms_for_an_election_timeout),
        IN_PLACE(a_node_that_is_removed_during_its_restart_has_not_started),
        IN_PLACE(overlapping_requests_are_answered_and_the_last_one_counts),
        IN_PLACE(a_node_that_cannot_start_is_not_added_and_a_voter_is_not_expelled),
        IN_PLACE(a_cluster_that_is_going_down_starts_nothing),
        IN_PLACE(a_late_end_was_requested_unless_it_shows_a_crash),
        IN_PLACE(the_next_supervisor_ends_a_stop_and_knows_a_failed_start),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
