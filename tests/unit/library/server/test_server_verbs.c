/* SPDX-License-Identifier: MIT
 *
 * Requests to a server whose node is a stub: over its control socket, and from the threads of a
 * program that embeds it.
 */
#include <pthread.h>

#include "embed/internal.h"
#include "raft/known.h"
#include "unit/stub_server_fixture.h"

static char answer[8192];

static int begin(const char *text)
{
    int fd = connect_control();
    assert_true(say(fd, replace_quotes(text, '\'', '"')) && say(fd, "\n"));
    return fd;
}

static void finish(int fd, const char *part)
{
    run_until_readable(fd);
    answer[hear_some(fd, answer, sizeof answer - 1)] = '\0';
    check_part(answer, part);
    assert_int_equal(close(fd), 0);
}

static void check(const char *request, const char *part)
{
    finish(begin(request), part);
}

static void a_transfer_is_answered_when_it_is_over(void **state)
{
    static const struct {
        const char *request;
        enum raft_role role;
        const char *part;
    } rows[] = {{"{'verb':'transfer','to':7}", RAFT_ROLE_FOLLOWER, "'to':7}"},
                {"{'verb':'transfer'}", RAFT_ROLE_FOLLOWER, "'to':9}"},
                {"{'verb':'transfer','to':7}", RAFT_ROLE_LEADER,
                 "'exit':1,'error':'n7 did not take over in time; n3 still leads'"}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.status.core.transferee = 7;
        stub.calls[0] = '\0';
        int fd = begin(rows[i].request);
        while (stub.calls[0] == '\0') {
            run_loop();
        }
        run_turn();
        run_turn();
        assert_false(is_readable(fd));
        stub.status.core.transferee = 0;
        stub.status.core.role = rows[i].role;
        run_turn();
        finish(fd, rows[i].part);
    }
    check("{'verb':'transfer','to':4294967296}", "'exit':2");
    check("{'verb':'snapshot'}", "'exit':5,'error':'snapshot: this kind of node cannot");
    check("{'verb':'change','heard_within_ms':7,'members':[{'id':7,'as':'none'}]}", "'ok':true");
    assert_int_equal(stub.heard_within_ms, 7);
}

static uint32_t give_no_tail(const struct raft_node *node, raft_index first, raft_index last,
                             struct raft_entry *entries, uint32_t entries_max)
{
    (void)node, (void)first, (void)last, (void)entries, (void)entries_max;
    return 0;
}

static enum raft_error fail_to_read(struct raft_log *log, raft_index first, raft_index last,
                                    size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                    void *buffer)
{
    (void)log, (void)bytes_max, (void)entries, (void)count, (void)buffer;
    NOTE("%d to %d", (int)first, (int)last);
    return stub.error;
}

static void a_request_for_the_log_reads_this_range(void **state)
{
    static const char *const rows[][3] = {
        {"{'verb':'log'}", "1981 to 2000",
         "'first':5,'last':2000,'commit':7,'durable':8,'more':false,'entries':[]"},
        {"{'verb':'log','first':1,'last':1004}", "5 to 1004", "'more':false"},
        {"{'verb':'log','first':1,'last':1005}", "5 to 1004", "'more':true"},
        {"{'verb':'log','first':-3,'last':-2}", "1998 to 1999", "'more':false"},
        {"{'verb':'log','first':1500,'last':9999}", "1500 to 2000", "'more':false"},
        {"{'verb':'log','first':9,'last':8}", "", "'more':false"}};
    static struct raft_log_ops ops;
    char message[256];
    (void)state;
    ops = *world.log->ops;
    ops.read = fail_to_read;
    world.log->ops = &ops;
    assert_int_equal(raft_server_start(world.server, message, sizeof message), RAFT_OK);
    stub_kind.tail = give_no_tail;
    stub.status =
        (struct raft_node_status){.core = {.last = 2000, .commit = 7, .durable = 8}, .first = 5};
    stub.error = RAFT_NOT_FOUND;
    for (size_t i = 0; i < COUNT(rows); i++) {
        check(rows[i][0], rows[i][2]);
        check_calls(rows[i][1]);
    }
    stub.error = RAFT_IO;
    check(rows[0][0], "'exit':1,'error':'cannot read the log: ");
    assert_false(world.server->stopping);
    stub.ports.writer->ops->read(stub.ports.writer, 1, 5, 6, 100); /* The node needs its entries. */
    while (!world.server->stopping) {
        run_turn();
    }
    assert_int_equal(world.server->exit_code, RAFT_SHM_EXIT_IO);
}

static void a_refused_campaign_names_its_reason(void **state)
{
    static const char request[] = "{'verb':'campaign'}";
    struct raft_status *core = &stub.status.core;
    (void)state;
    check(request, "'exit':1,'error':'campaign: n3 cannot begin an election: it is still writing");
    stub.is_unregistered = true;
    check(request, ": its data directory is new");
    core->config.members[0].flags = LEARNER;
    check(request, ": it is not a voter");
    core->lost.index = 4;
    check(request, ": its disk has lost entries");
    core->role = RAFT_ROLE_CANDIDATE;
    check(request, "'ok':false");
    core->vote = ID;
    check(request, "'already':false");
    core->disk_full = true;
    check(request, ": its disk is full");
    core->role = RAFT_ROLE_LEADER;
    check(request, "'already':true");
}

static void receive(struct raft_message message)
{
    message.term = 6;
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE, .from = 9, .to = ID, .message = message};
    stub.receiver(stub.receiver_context, &packet, &(struct raft_address){.bytes = 0});
}

static void change_status(void)
{
    stub.status = (struct raft_node_status){
        .core = {.id = ID, .term = 6, .vote = 7, .leader = 8, .last = 13, .commit = 12},
        .applied = 11,
        .unknown = RAFT_KNOWN_VOTE};
    TELL(trace, RAFT_TRACE_VOTE_REFUSED, 9, RAFT_VOTE_REASON_LOG, 0);
}

static void held_messages_show_their_fields_and_a_step_its_changes(void **state)
{
    static const char *const parts[] = {
        "'parked':true,'now':100000000,'timer':null,'timer_name':null,'election_timer':null,",
        "[{'id':1,'out':false,'peer':'n9','type':'vote',",
        "'term':6,'pre':true},{'id':2,",
        "'term':6,'pre':false,'ok':true},{'id':3,",
        "'term':6,'index':4,'entries':0},{'id':4,",
        "'term':6,'index':5,'ok':false},{'id':5,",
        "'term':6}],'delayed':0,'next':{'kind':2,",
        "'client':false}"};
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;
    (void)state;
    check("{'verb':'step'}", "'exit':1,'error':'step: n3 is not frozen");
    raft_shm_freeze_slots(world.shm, 1 << SLOT);
    run_turn();
    receive((struct raft_message){.type = RAFT_MESSAGE_VOTE, .id = 77, .vote.pre = true});
    receive((struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY, .vote_reply.granted = true});
    receive((struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                  .append = {.prev_index = 4, .commit = 3}});
    receive((struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY, .append_reply.index = 5});
    receive((struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                  .append_reply.hint_term = RAFT_UNREAD});
    for (size_t i = 0; i < COUNT(parts); i++) {
        check("{'verb':'held'}", parts[i]);
    }
    check("{'verb':'step','input':'write'}", "'exit':1,'error':'step: no write is pending at n3");
    check("{'verb':'pass','id':1,'fate':'drop'}", "'text':'lost vote from n9");
    do {
        assert_true(raft_shm_event_next(world.shm, &cursor, &event));
    } while (event.type != RAFT_SHM_EVENT_COMMAND);
    assert_true(event.dropped.from == 9 && event.dropped.to == ID && event.dropped.id == 77);
    assert_true(event.data.change == RAFT_SHM_CHANGE_DROPPED &&
                event.data.message_type == RAFT_MESSAGE_VOTE);
    check_calls("");
    check("{'verb':'pass','id':3,'fate':'copy'}", "'text':'processed a copy of heartbeat from n9");
    stub.on_call = change_status;
    stub.status.unknown = RAFT_KNOWN_COMMIT;
    check("{'verb':'step','input':'message'}",
          "'content':'term 6, granted'},'changes':[{'field':'term','from':0,'to':6},"
          "{'field':'leader','from':'n9','to':'n8'},{'field':'last','from':1,'to':13},"
          "{'field':'commit','from':0,'to':12,'was_unknown':true},{'field':'applied','from':0,'to':"
          "11}],'notes':['");
    check_calls("receive from n9; receive from n9; ");
}

/* -- threads of a program -----------------------------------------------------------------------*/

static void note_reply(void *context, const struct raft_server_reply *reply)
{
    (void)context;
    NOTE("%s; ", reply->status == stub.reply ? "same" : "busy");
}

/* Else the second command of a thread could run although its first one did not. */
static void a_refusal_holds_for_the_later_commands_of_the_thread(void **state)
{
    static const struct {
        enum raft_reply_status reply;
        bool blocks_with_forwarding;
    } rows[] = {{RAFT_REPLY_OK, false},        {RAFT_REPLY_NOT_LEADER, true},
                {RAFT_REPLY_NO_LEADER, true},  {RAFT_REPLY_DISK_FULL, true},
                {RAFT_REPLY_TOO_LARGE, false}, {RAFT_REPLY_UNKNOWN, false}};
    const struct raft_span command = {"c", 1};
    struct raft_server *server = world.server;
    (void)state;
    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        server->options.node.forwards = i % 2 != 0;
        stub.reply = rows[i / 2].reply;
        assert_int_equal(raft_server_query(server, command, nullptr, nullptr), RAFT_OK);
        assert_int_equal(raft_server_submit(server, command, nullptr, nullptr), RAFT_OK);
        assert_int_equal(raft_server_submit(server, command, note_reply, nullptr), RAFT_OK);
        assert_int_equal(raft_server_query(server, command, nullptr, nullptr), RAFT_OK);
        run_turn();
        check_calls(i % 2 != 0 && rows[i / 2].blocks_with_forwarding
                        ? "query; submit; busy; query; "
                        : "query; submit; submit; same; query; ");
    }
}

static void *run_server(void *server)
{
    (void)raft_server_run(server);
    return nullptr;
}

static struct raftctl_node start_thread(void)
{
    struct raftctl_node node = {.server = world.server};
    assert_int_equal(pthread_create(&node.thread, nullptr, run_server, world.server), 0);
    return node;
}

static void end_thread(const struct raftctl_node *node)
{
    raft_server_quit(world.server);
    assert_int_equal(pthread_join(node->thread, nullptr), 0);
}

static void a_result_fills_its_buffer_and_a_late_one_does_not_touch_it(void **state)
{
    const struct raft_span command = {"c", 1};
    struct raft_server_reply reply;
    char buffer[4] = "xxx";
    (void)state;
    stub.index = 7;
    const struct raftctl_node node = start_thread();
    assert_int_equal(raft_server_call(world.server, command,
                                      &(struct raft_server_wait){LONG_MS, buffer, 2}, &reply),
                     RAFT_LIMIT);
    assert_true(reply.status == RAFT_REPLY_OK && reply.result.bytes == 0 && buffer[0] == 'x');
    assert_int_equal(raft_server_ask(world.server, command,
                                     &(struct raft_server_wait){LONG_MS, buffer, 3}, &reply),
                     RAFT_OK);
    assert_true(reply.index == 7 && reply.result.data == buffer && reply.result.bytes == 3);
    stub.is_silent = true;
    assert_int_equal(
        raft_server_call(world.server, command, &(struct raft_server_wait){0, buffer, 3}, &reply),
        RAFT_TIMEOUT);
    assert_int_equal(reply.status, RAFT_REPLY_UNKNOWN);
    end_thread(&node);
    stub.done(stub.done_context, RAFT_REPLY_OK, 8, (struct raft_span){"new", 3});
    assert_memory_equal(buffer, "\0ab", 3);
    check_calls("submit; query; submit; ");
}

static void become_leader(void *context, struct raft_node *node)
{
    (void)context, (void)node;
    stub.status.core.role = RAFT_ROLE_LEADER;
}

static void each_refusal_of_a_removal_has_its_code(void **state)
{
    static const int rows[][2] = {
        {RAFT_REFUSAL_ALREADY, RAFTCTL_OK},           {RAFT_REFUSAL_NOT_LEADER, RAFTCTL_NO_LEADER},
        {RAFT_REFUSAL_NO_LEADER, RAFTCTL_NO_LEADER},  {RAFT_REFUSAL_DISK_FULL, RAFTCTL_DISK_FULL},
        {RAFT_REFUSAL_NO_SUCH_PEER, RAFTCTL_INVALID}, {RAFT_REFUSAL_IMPOSSIBLE, RAFTCTL_INVALID},
        {RAFT_REFUSAL_NO_VOTER, RAFTCTL_BUSY},        {RAFT_REFUSAL_CHANGING, RAFTCTL_BUSY},
        {RAFT_REFUSAL_NO_QUORUM, RAFTCTL_BUSY}};
    struct raftctl_node node = start_thread();
    (void)state;
    stub.refusal = RAFT_REFUSAL_ALREADY;
    assert_int_equal(raftctl_remove(&node, 7), RAFTCTL_NO_LEADER);
    assert_int_equal(raft_server_post(world.server, become_leader, nullptr), RAFT_OK);
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.refusal = (enum raft_refusal)rows[i][0];
        assert_int_equal(raftctl_remove(&node, 9), rows[i][1]);
        assert_int_not_equal(stub.heard_within_ms, 0);
    }
    end_thread(&node);
}

static raft_term next_term;

static void change_term_and_quit(void)
{
    stub.status.core.term = next_term;
    raft_server_quit(world.server);
}

/* The change has index 5 in term 0. n9 is a member, n7 is none. */
static void a_removal_is_ok_only_when_it_is_committed(void **state)
{
    static const struct {
        raft_id id;
        uint32_t commit, term;
        bool config_committed;
        enum raftctl_error expected;
    } rows[] = {{9, 5, 0, false, RAFTCTL_OK},
                {9, 4, 0, false, RAFTCTL_UNKNOWN},
                {9, 5, 1, true, RAFTCTL_UNKNOWN},
                {7, 5, 1, false, RAFTCTL_UNKNOWN},
                {7, 5, 1, true, RAFTCTL_OK}};
    for (size_t i = 0; i < COUNT(rows); i++) {
        (void)start_stub_server(state);
        stub.index = 5;
        stub.status.core.role = RAFT_ROLE_LEADER;
        stub.status.core.commit = rows[i].commit;
        stub.status.core.config_committed = rows[i].config_committed;
        stub.on_call = change_term_and_quit;
        next_term = rows[i].term;
        struct raftctl_node node = start_thread();
        assert_int_equal(raftctl_remove(&node, rows[i].id), rows[i].expected);
        end_thread(&node);
        assert_int_equal(end_stub_server(state), 0);
    }
}

static void the_status_of_an_embedded_node_has_each_value(void **state)
{
    static const char *const names[] = {"id", "leader", "term", "committed", "applied"};
    struct raftctl_node node = {.server = world.server, .config.id = 10};
    char text[16];
    (void)state;
    stub.status.core.leader = 11;
    stub.status.core.term = 12;
    stub.status.core.commit = 13;
    stub.status.applied = 14;
    run_turn();
    for (size_t i = 0; i < COUNT(names); i++) {
        assert_int_equal(raftctl_status_number(&node, names[i]), 10 + i);
    }
    assert_int_equal(raft_server_introduce(
                         world.server, &(struct raft_server_place){.id = 9, .endpoint = "[::1]:9"}),
                     RAFT_OK);
    run_turn();
    for (size_t bytes = 1; bytes < sizeof text; bytes++) {
        assert_int_equal(raftctl_members(&node, text, bytes), strlen("3= 9=[::1]:9"));
        assert_int_equal(strncmp(text, "3= 9=[::1]:9", bytes - 1), 0);
        assert_in_range(strlen(text), 0, bytes - 1);
    }
}

static void each_field_of_a_configuration_reaches_the_node(void **state)
{
    const struct raft_server_place other = {.id = 9, .endpoint = "127.0.0.9:9"};
    char message[256];
    (void)state;
    for (int is_set = 0; is_set < 2; is_set++) {
        struct raft_server *server = nullptr;
        const struct raft_server_config config = {
            .cluster = "c",
            .working_dir = world.directory,
            .self = {.id = 4, .endpoint = "127.0.0.4:4"},
            .others = &other,
            .others_count = 1,
            .app = raft_app_make("kv"),
            .comms = &stub_comms,
            .log = raft_log_memory_open(&(struct raft_log_identity){.node = 4}),
            .election_timeout = 1000,
            .heartbeat_interval = 499,
            .snapshot_every = 21,
            .pre_vote = is_set,
            .check_quorum = !is_set,
            .joins = is_set,
            .forward = is_set,
            .founding = RAFT_FOUNDING_NEVER,
            .copies = RAFT_COPIES_ASSUME};
        assert_int_equal(raft_server_open(&config, &server, message, sizeof message), RAFT_OK);
        const struct raft_node_options *node = &server->options.node;
        assert_true(node->core.election_timeout == 1000 && node->core.heartbeat_interval == 499);
        assert_true(node->core.pre_vote == is_set && node->core.check_quorum != is_set);
        assert_true(node->snapshot_every == 21 && node->forwards == is_set && node->folder == 0);
        assert_true(node->founding == RAFT_FOUNDING_NEVER && node->copies == RAFT_COPIES_ASSUME);
        assert_int_equal(raft_config_count(&node->config, VOTER), is_set ? 0 : 2);
        assert_int_equal(raft_config_flags(&node->others, 9), LEARNER);
        raft_server_free(&server);
    }
}

static void send_two_votes(void)
{
    for (raft_id to = 7; to <= 8; to++) {
        const struct raft_packet packet = {
            .kind = RAFT_PACKET_MESSAGE,
            .to = to,
            .message = {.type = RAFT_MESSAGE_VOTE, .to = to, .term = 6}};
        TELL(message, true, &packet.message);
        raft_comms_send(stub.ports.comms, &packet, &(struct raft_address){.bytes = 0});
    }
}

static void a_step_does_not_list_a_lost_message_as_sent(void **state)
{
    static struct raft_breaks breaks;
    struct raft_break drop = {.id = 0};
    char message[256];
    uint64_t id;
    (void)state;
    raft_breaks_init(&breaks);
    assert_int_equal(raft_break_read_point(&drop, "before-send", message, sizeof message), RAFT_OK);
    assert_int_equal(raft_break_read_action(&drop, "drop", message, sizeof message), RAFT_OK);
    drop.skip = 1;
    assert_int_equal(raft_breaks_add(&breaks, &drop, &id, message, sizeof message), RAFT_OK);
    raft_shm_breaks_write(world.shm, &breaks);
    raft_shm_freeze_slots(world.shm, 1 << SLOT);
    run_turn();
    receive((struct raft_message){.type = RAFT_MESSAGE_TIMEOUT_NOW});
    stub.on_call = send_two_votes;
    check("{'verb':'step'}", "'notes':['lost vote to n8: term 6, log ends with 0^0'],"
                             "'sent':['vote to n7: term 6, log ends with 0^0']");
    check_calls("receive from n9; send to n7; ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STARTED(a_transfer_is_answered_when_it_is_over),
        MADE(a_request_for_the_log_reads_this_range),
        STARTED(a_refused_campaign_names_its_reason),
        STARTED(held_messages_show_their_fields_and_a_step_its_changes),
        STARTED(a_refusal_holds_for_the_later_commands_of_the_thread),
        STARTED(a_result_fills_its_buffer_and_a_late_one_does_not_touch_it),
        STARTED(each_refusal_of_a_removal_has_its_code),
        cmocka_unit_test(a_removal_is_ok_only_when_it_is_committed),
        STARTED(the_status_of_an_embedded_node_has_each_value),
        MADE(each_field_of_a_configuration_reaches_the_node),
        STARTED(a_step_does_not_list_a_lost_message_as_sent),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
