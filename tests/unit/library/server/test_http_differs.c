/* SPDX-License-Identifier: MIT
 *
 * What HTTP says when states differ: the node with the wrong one must get no clients.
 */
#include "node/internal.h"
#include "server/internal.h"
#include "unit/http_fixture.h"

static int make_one(void **state)
{
    const struct raft_http_options options = {.app = "kv"};
    (void)state;
    return make_http_world(1, &options);
}

static void check_body(const char *path, const char *expected)
{
    struct answer answer = call("GET", path, "");
    assert_int_equal(answer.code, 200);
    assert_non_null(strstr(answer.body, expected));
    forget(&answer);
}

static void the_wrong_node_is_not_healthy(void **state)
{
    (void)state;
    raft_native_of(world.server->node)->divergence =
        (struct raft_node_difference){.node = ID, .other = 1, .differs = 9, .is_sure = true};
    start_server();
    (void)wait_for(is_leading);
    check_call("GET", "/health", "", 503,
               "{\"error\":\"its state differs from that of the others: let a new node take its "
               "place, and keep its data\"}\n");
    check_body("/status", "\"state_differs\":[\"n3\"]");
    check_body("/metrics", "\nraft_state_differs 1\n");
}

/* `poke` may have made the difference. */
static void after_an_edit_nothing_is_said(void **state)
{
    (void)state;
    raft_native_of(world.server->node)->divergence =
        (struct raft_node_difference){.node = ID, .other = 1, .differs = 9};
    world.server->publisher.record.edited = 1;
    raft_node_ignore_differences(world.server->node); /* as when the server learns of it */
    start_server();
    (void)wait_for(is_leading);
    check_call("GET", "/health", "", 200, "{\"healthy\":true}\n");
    check_body("/status", "\"state_differs\":[]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_wrong_node_is_not_healthy, make_one, end_http_world),
        cmocka_unit_test_setup_teardown(after_an_edit_nothing_is_said, make_one, end_http_world),
    };
    return cmocka_run_group_tests_name("http_differs", tests, nullptr, nullptr);
}
