/* SPDX-License-Identifier: MIT
 *
 * What a server asks its node to do for a request to change the members or to edit the state. The
 * server does not run, and its node only notes the calls.
 */
#include "base/text.h"
#include "server/internal.h"
#include "server/mailbox.h"
#include "unit/server_fixture.h"

static char asked[256];
static enum raft_role role;
static const char *edit_refusal;

/* A joint configuration: n3 stays, n4 leaves, n5 is a learner. */
static void give_status(const struct raft_node *node, struct raft_node_status *status)
{
    (void)node;
    *status = (struct raft_node_status){
        .core = {.id = ID,
                 .role = role,
                 .config = {3,
                            {{3, RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER},
                             {4, RAFT_MEMBER_OLD_VOTER},
                             {5, RAFT_MEMBER_LEARNER}}}}};
}

static uint32_t give_places(const struct raft_node *node, struct raft_member_place *places)
{
    (void)node;
    places[0] = (struct raft_member_place){.id = 3,
                                           .endpoint = {.id = 3, .host = "127.0.0.3", .port = 3},
                                           .http = {.id = 3, .host = "127.0.0.3", .port = 33}};
    places[1] = (struct raft_member_place){.id = 5,
                                           .endpoint = {.id = 5, .host = "127.0.0.5", .port = 5},
                                           .http = {.id = 5, .host = "127.0.0.6", .port = 55}};
    return 2;
}

static enum raft_refusal note_change(struct raft_node *node,
                                     const struct raft_change_request *request, raft_index *index)
{
    (void)node;
    for (raft_id id = 3; id <= 6; id++) {
        raft_text_append(asked, sizeof asked, "%s ",
                         raft_server_member_kind(raft_config_flags(request->target, id)));
    }
    for (uint32_t i = 0; request->places != nullptr && i < request->places->count; i++) {
        const struct raft_member_place *place = &request->places->list[i];
        raft_text_append(asked, sizeof asked, "%u=%s:%u,%s:%u", place->id, place->endpoint.host,
                         place->endpoint.port, place->http.host, place->http.port);
    }
    assert_int_equal(request->heard_within_ms, 77);
    *index = 12;
    return RAFT_REFUSAL_NONE;
}

static const char *note_edit(struct raft_node *node, const struct raft_edit *edit)
{
    struct raft_shm_node record;
    (void)node;
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_true(record.edited == 1 && record.promised_term == 0);
    assert_true(record.promised_vote == 0 && record.promised_index == 0);
    assert_true(edit->term == 5 && edit->has_vote && edit->vote == 4 && edit->truncate == 2);
    assert_true(edit->append_count == 2 && edit->append[0] == 1 && edit->append[1] == 3);
    return edit_refusal;
}

static int set_up(void **state)
{
    static struct raft_node_kind kind;
    int failed = make_promised_world(state);
    kind = *world.server->node->kind;
    kind.status = give_status;
    kind.places = give_places;
    kind.request_change = note_change;
    kind.edit = note_edit;
    kind.release = nullptr;
    world.server->node->kind = &kind;
    world.server->publisher.silent = true;
    return failed;
}

/* Writes `asked` or the error. The text has ' for ". */
static void run(raft_server_verb *verb, const char *format, const char *part)
{
    struct raft_json *request = nullptr;
    char text[256], message[256];
    (void)snprintf(text, sizeof text, format, part);
    for (char *quote = strchr(text, '\''); quote != nullptr; quote = strchr(quote, '\'')) {
        *quote = '"';
    }
    assert_int_equal(raft_json_parse(text, strlen(text), &request, message, sizeof message),
                     RAFT_OK);
    asked[0] = '\0';
    struct raft_json *answer = verb(world.server, request);
    if (!raft_json_bool(answer, "ok", false)) {
        raft_text_append(asked, sizeof asked, "%d %s", (int)raft_json_integer(answer, "exit", 0),
                         raft_json_string(answer, "error", ""));
    }
    raft_json_free(&answer);
    raft_json_free(&request);
}

static struct raft_json *change(struct raft_server *server, const struct raft_json *request)
{
    struct raft_json *answer = raft_server_answer_change(server, request, 77);
    assert_int_equal(raft_json_integer(answer, "index", 12), 12);
    return answer;
}

static void a_change_asks_for_these_members_and_endpoints(void **state)
{
    static const char *const rows[][2] = {
        {"'id':6,'as':'joining'", "voter none learner joining "},
        {"'id':'n5','as':'voter'", "voter none voter none "},
        {"'id':5,'as':'none'},{'id':6,'as':'learner'", "voter none none learner "},
        {"'id':3,'as':'joining'", "voter none learner none "},
        {"'id':4,'as':'leaving'", "voter none learner none "},
        {"'id':3,'endpoint':'127.0.0.3:3'", "voter none learner none "},
        {"'id':3,'http':'127.0.0.3:33'", "voter none learner none "},
        {"'id':3,'http':'127.0.0.3:34'", "voter none learner none 3=:0,127.0.0.3:34"},
        {"'id':3,'endpoint':'127.0.0.9:9'", "voter none learner none 3=127.0.0.9:9,127.0.0.9:33"},
        {"'id':5,'endpoint':'127.0.0.9:9'", "voter none learner none 5=127.0.0.9:9,:0"},
        {"'id':6,'as':'voter','endpoint':'127.0.0.9:9'",
         "voter none learner voter 6=127.0.0.9:9,:0"}};
    static const char *const wrong[][2] = {{"'id':3,'as':'leaving'", "2 change: as: "},
                                           {"'id':3", "2 change: as: "},
                                           {"'id':4294967299,'as':'none'", "2 change: id: "},
                                           {"'id':'n3x','as':'none'", "2 change: id: "},
                                           {"'id':6,'endpoint':'127.0.0.9:9'", "2 change: id: "},
                                           {"'id':3,'endpoint':9", "2 change: endpoint"},
                                           {"'id':3,'http':'127.0.0.9'", "2 change: endpoint"},
                                           {"'id':0},{'id':5,'as':'none'", "2 change: id: "}};
    (void)state;
    role = RAFT_ROLE_LEADER;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        run(change, "{'members':[{%s}]}", rows[i][0]);
        assert_string_equal(asked, rows[i][1]);
    }
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        run(change, "{'members':[{%s}]}", wrong[i][0]);
        assert_memory_equal(asked, wrong[i][1], strlen(wrong[i][1]));
    }
    role = RAFT_ROLE_FOLLOWER; /* It may not know the member yet, so its node decides. */
    run(change, "{'members':[{%s}]}", "'id':6,'endpoint':'127.0.0.9:9'");
    assert_string_equal(asked, "voter none learner none 6=127.0.0.9:9,:0");
    assert_string_equal(raft_server_member_kind(RAFT_MEMBER_OLD_VOTER), "leaving");
    assert_string_equal(raft_server_member_kind(RAFT_MEMBER_OLD_VOTER | RAFT_MEMBER_VOTER),
                        "voter");
}

/* Else a refused edit would switch off the checks for lost data and for errors of Raft. */
static void only_an_edit_that_was_made_clears_the_promises(void **state)
{
    static const char *const wrong[] = {
        "", "'term':-1", "'vote':-1", "'append':[0]", "'vote':4294967296", "'truncate':-1"};
    static const char edit[] = "'term':5,'vote':4,'truncate':2,'append':[1,3]";
    struct raft_shm_node record;
    (void)state;
    raft_gate_close(world.server->gate);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        run(raft_server_answer_poke, "{%s}", wrong[i]);
        assert_memory_equal(asked, "2 poke: ", 8);
    }
    edit_refusal = "no";
    run(raft_server_answer_poke, "{%s}", edit);
    assert_memory_equal(asked, "1 poke: ", 8);
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_true(record.edited == 0 && record.promised_term == 7);
    assert_true(record.promised_vote == 4 && record.promised_index == 2);
    edit_refusal = nullptr;
    run(raft_server_answer_poke, "{%s}", edit);
    assert_string_equal(asked, "");
    assert_true(raft_shm_node_read(world.shm, SLOT, &record));
    assert_true(record.edited == 1 && record.promised_term == 0);
}

static void a_refused_transfer_has_the_exit_code_of_its_reason(void **state)
{
    static const int rows[][3] = {{RAFT_REFUSAL_NO_SUCH_PEER, 0, EXIT_FALSE},
                                  {RAFT_REFUSAL_NO_SUCH_PEER, 9, EXIT_NO_SUCH},
                                  {RAFT_REFUSAL_NOT_LEADER, 4, EXIT_NO_LEADER},
                                  {RAFT_REFUSAL_NO_LEADER, 4, EXIT_NO_LEADER},
                                  {RAFT_REFUSAL_ALREADY, 4, EXIT_FALSE}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_json *answer = raft_server_answer_refused_transfer(
            (enum raft_refusal)rows[i][0], ID, (raft_id)rows[i][1]);
        assert_int_equal(raft_json_integer(answer, "exit", 0), rows[i][2]);
        raft_json_free(&answer);
    }
}

static void set_leader(raft_id leader)
{
    for (struct raft_node_observer *at = world.server->node->observers; at != nullptr;
         at = at->next) {
        if (at->leader != nullptr) {
            at->leader(at->context, leader, 1);
        }
    }
}

static void check_leader_endpoint(const char *expected)
{
    char text[80];
    raft_id leader = 0;
    enum raft_error error = raft_server_wait_leader(world.server, 0, &leader, text);
    assert_int_equal(error, leader != 0 ? RAFT_OK : RAFT_TIMEOUT);
    assert_string_equal(text, expected);
}

static void an_unknown_leader_does_not_get_the_endpoint_of_the_former_one(void **state)
{
    static const struct raft_endpoint known = {.id = 4, .host = "127.0.0.4", .port = 4};
    static const raft_id others[] = {0, 9};
    char text[80] = "old";
    (void)state;
    raft_mailbox_introduce(world.server->mailbox, &known);
    for (size_t i = 0; i < 2; i++) {
        set_leader(4);
        check_leader_endpoint("127.0.0.4:4");
        set_leader(others[i]);
        check_leader_endpoint("");
    }
    set_leader(4);
    raft_mailbox_introduce(world.server->mailbox, &(struct raft_endpoint){.id = 4});
    check_leader_endpoint("");
    raft_mailbox_find_endpoint(world.server, 4, text);
    assert_string_equal(text, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_change_asks_for_these_members_and_endpoints),
        cmocka_unit_test(only_an_edit_that_was_made_clears_the_promises),
        cmocka_unit_test(a_refused_transfer_has_the_exit_code_of_its_reason),
        cmocka_unit_test(an_unknown_leader_does_not_get_the_endpoint_of_the_former_one),
    };
    return cmocka_run_group_tests(tests, set_up, end_world);
}
