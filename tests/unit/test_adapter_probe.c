/* SPDX-License-Identifier: MIT
 *
 * The probe that tests a program's vote after a restart. The program is n1 of three nodes, and only
 * its messages exist.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "adapter/adapter.h"
#include "base/text.h"
#include "raft/config.h"

static struct raft_adapter adapter;
static struct raft_program_names names;
static char verdicts[1024];

static bool write_line(struct raft_adapter *from, struct raft_span line)
{
    (void)from;
    (void)line;
    return true;
}

static void drop_packet(void *context, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    (void)context;
    (void)packet;
    (void)address;
}

static void drop_lesson(struct raft_adapter *from, const struct raft_program_lesson *lesson)
{
    (void)from;
    (void)lesson;
}

static void note_broken(void *from, const struct raft_program_verdict *verdict, const char *text)
{
    (void)from;
    (void)verdict;
    raft_text_append(verdicts, sizeof verdicts, "%s\n", text);
}

static void pass(raft_id from, raft_id to, const char *body)
{
    char text[512];
    raft_text_format(text, sizeof text, "{\"src\":\"n%u\",\"dest\":\"n%u\",\"body\":{%s}}", from,
                     to, body);
    const struct raft_packet packet = {.kind = RAFT_PACKET_LINE, .line.text = {text, strlen(text)}};
    if (from == 1) {
        assert_false(raft_adapter_take(&adapter, packet.line.text));
    } else {
        raft_adapter_receive(&adapter, &packet, NULL);
    }
}

static void ask(raft_id from, int term)
{
    char body[256];
    raft_text_format(body, sizeof body,
                     "\"type\":\"request_vote\",\"msg_id\":%d,\"term\":%d,\"candidate_id\":\"n%u\","
                     "\"last_log_index\":0,\"last_log_term\":0",
                     term, term, from);
    pass(from, 1, body);
}

static void answer(raft_id to, int id, bool is_granted)
{
    char body[256];
    raft_text_format(
        body, sizeof body,
        "\"type\":\"request_vote_res\",\"in_reply_to\":%d,\"term\":5,\"vote_granted\":%s", id,
        is_granted ? "true" : "false");
    pass(1, to, body);
}

static void a_vote_is_tested_if_other_requests_came_before_the_answer(void **state)
{
    static const struct raft_adapter_host host = {
        .write = write_line, .lesson = drop_lesson, .broken = note_broken};
    struct raft_node_options options = {.core = {.id = 1, .election_timeout = 1000000}};
    struct raft_node_ports ports = {.comms = raft_comms_memory_create(1, drop_packet, NULL)};
    (void)state;
    raft_config_voters(&options.config, 3);
    adapter = (struct raft_adapter){.host = &host, .id = 1, .names = &names};
    (void)raft_adapter_open(&adapter, &options, &ports);
    assert_int_equal(raft_adapter_start(&adapter, &adapter.promised, 0), RAFT_OK);
    ask(2, 5);
    ask(3, 5); /* a second candidate */
    ask(2, 4); /* a delayed request */
    answer(2, 5, true);
    answer(3, 5, false);
    raft_adapter_stop(&adapter);
    assert_int_equal(raft_adapter_start(&adapter, &adapter.promised, 1000), RAFT_OK);
    answer(3, 1000000007, true);
    answer(2, 1000000008, false);
    assert_non_null(strstr(verdicts, "n1 forgot its vote for n2 in term 5, or checks it wrongly"));
    raft_adapter_stop(&adapter);
    raft_adapter_finish(&adapter);
    raft_comms_destroy(&ports.comms);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vote_is_tested_if_other_requests_came_before_the_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
