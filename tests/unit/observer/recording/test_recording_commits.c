/* SPDX-License-Identifier: MIT
 *
 * How and when a recording of real processes tells a commit.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "stories/recordings/steps.h"

#define POLLED (RAFT_KNOWN_VOTE | RAFT_KNOWN_LOG | RAFT_KNOWN_TIMER | RAFT_SHM_POLLED)
#define PROBED "Only probes are visible, not what a node does internally or when."

static struct raft_recording *recording;
static uint64_t now;

/* Three nodes run, and n1 leads term 3. */
static void begin(uint32_t unknown)
{
    const struct raft_shm_event leads = {
        .type = RAFT_SHM_EVENT_ROLE, .node = 1, .role.to = RAFT_ROLE_LEADER, .role.term = 3};
    raft_recording_free(&recording);
    recording = raft_recording_create(false);
    recording->infers_logs = unknown != 0;
    recording->is_of_servers = unknown == POLLED;
    for (raft_id id = 1; id <= 3; id++) {
        const struct raft_shm_event up = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP};
        raft_recording_unknown(recording, id, unknown);
        raft_recording_event(recording, &up, ++now);
    }
    raft_recording_event(recording, &leads, ++now);
}

static int finish(void **state)
{
    (void)state;
    raft_recording_free(&recording);
    return 0;
}

static void expect(const char *text, const char *why)
{
    const char *said[2];
    raft_recording_end(recording, ++now);
    read_step(recording, raft_recording_steps(recording) - 1, &said[0], &said[1]);
    assert_string_equal(said[0], text);
    assert_string_equal(said[1] != nullptr ? said[1] : "", why);
}

static void the_first_commit_index_of_a_server_is_no_new_commit(void **state)
{
    (void)state;
    begin(POLLED);
    raft_recording_commit(recording, 1, 12, ++now);
    expect("According to the probes, n1 has the commit index 12.", PROBED);
    raft_recording_commit(recording, 2, 12, ++now);
    expect("According to the probes, n2 knows that the log is committed up to entry 12.", PROBED);
    raft_recording_commit(recording, 1, 13, ++now);
    expect("According to the probes, n1 commits its log up to entry 13.", PROBED);
}

/* n1 commits, and sends a message after this time. Returns how late the commit's step is. */
static uint64_t measure_delay_of_commit(uint64_t pause_ns)
{
    const struct raft_message beat = {
        .type = RAFT_MESSAGE_APPEND, .from = 1, .to = 2, .term = 3, .append.commit = 12};
    uint64_t committed = ++now;
    uint64_t told = 0;
    raft_recording_commit(recording, 1, 12, committed);
    raft_recording_message(recording, true, &beat, now += pause_ns);
    assert_int_equal(recording->flights_count, 1); /* A heartbeat without news is not recorded. */
    raft_recording_commit(recording, 2, 12, ++now);
    for (size_t i = 0; i < recording->finished_end; i++) {
        const struct raft_recording_change *change = &recording->changes[i];
        if (change->kind == RAFT_RECORDING_SENTENCE && change->node == 1) {
            told = change->time;
        }
    }
    return told - committed;
}

static void a_later_message_does_not_move_the_step_of_a_commit(void **state)
{
    (void)state;
    begin(POLLED);
    assert_int_equal(measure_delay_of_commit(UINT64_C(500000000)), 0);
    begin(0);
    assert_int_equal(measure_delay_of_commit(UINT64_C(13000000000)), 0);
}

static void commit_index_0_of_a_program_is_unknown(void **state)
{
    (void)state;
    begin(RAFT_KNOWN_TIMER);
    raft_recording_end(recording, ++now);
    struct raft_json *json = raft_recording_json(recording, "", nullptr, SIZE_MAX);
    char *text = raft_json_text(json);
    assert_non_null(strstr(text, "\"commit\",1,null,\"messages\"]"));
    free(text);
    raft_json_free(&json);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_commit_index_of_a_server_is_no_new_commit),
        cmocka_unit_test(a_later_message_does_not_move_the_step_of_a_commit),
        cmocka_unit_test(commit_index_0_of_a_program_is_unknown),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
