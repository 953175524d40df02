/* SPDX-License-Identifier: MIT */
#include "member/server_steps.h"

#include <poll.h>
#include <string.h>

#include "app/kv.h"
#include "base/clock.h"
#include "base/text.h"
#include "data/ask.h"
#include "project/recipes.h"
#include "spec/recipe.h"
#include "spec/recipe_order.h"

enum { PROBE_WAIT_MS = 50 };
#define SELF_PLACEHOLDER "{to.self}"

void server_steps_refuse_missing(const struct call *call, const char *name)
{
    fatal(call, EXIT_USAGE,
          "cluster %s runs socket servers, and its recipe has no %s step; run raftctl down, and "
          "then raftctl up -f with a recipe that has one, which keeps the data (raftctl config "
          "--like NAME prints the path of a bundled recipe)",
          call->paths.name, name);
}

/* Returns whether the step was not sent, because no probe has told the new leader's name yet. */
static bool lacks_self(const struct raft_client_answer *answer)
{
    const uint8_t *result = answer->result.data;
    return answer->outcome == RAFT_CLIENT_OK && answer->result.bytes > strlen(SELF_PLACEHOLDER) &&
           result[0] != RAFT_KV_OK &&
           memcmp(result + 1, SELF_PLACEHOLDER, strlen(SELF_PLACEHOLDER)) == 0;
}

void server_steps_send(struct raft_client *client, struct raft_span order,
                       const struct raft_client_target *target, uint32_t patience_ms,
                       struct raft_client_answer *answer)
{
    uint64_t end_ms = raft_clock_ms() + patience_ms;
    ask_send(client, order, RAFT_READ_NOT, target, answer);
    while (lacks_self(answer) && raft_clock_ms() < end_ms) {
        poll(nullptr, 0, PROBE_WAIT_MS);
        ask_send(client, order, RAFT_READ_NOT, target, answer);
    }
}

/* Sends the step at most once. Sets call->answer, whose seq is that from before the request. */
static void run_step(struct call *call, raft_id id, struct raft_span command, uint32_t timeout_ms)
{
    const struct raft_client_target target = {.only = id, .timeout_ms = timeout_ms};
    struct raft_client *client = nullptr;
    struct raft_client_answer answer;
    uint64_t seq = call->view->seq;
    if (call->view->frozen) {
        say_frozen(call, "the request will wait until you run raftctl thaw or step");
    }

    must(ask_open_client(call, nullptr, &client));
    server_steps_send(client, command, &target, timeout_ms, &answer);
    if (answer.outcome != RAFT_CLIENT_OK) {
        end_program(ask_explain(call, id, &answer));
    }

    const uint8_t *result = answer.result.data;
    if (answer.result.bytes == 0) {
        fatal(call, EXIT_FALSE, "n%u sent an empty response", id);
    }
    if (result[0] != RAFT_KV_OK) {
        char said[512];
        raft_text_escape((struct raft_span){result + 1, answer.result.bytes - 1}, said,
                         sizeof said);
        fatal(call, EXIT_FALSE, "the %s step failed: %s", call->command->name, said);
    }
    raft_client_close(&client);

    raft_json_free(&call->answer);
    call->answer = raft_json_object();
    raft_json_add_count(call->answer, "seq", seq);
}

void server_steps_snapshot(struct call *call, raft_id id, uint32_t timeout_ms)
{
    if (options_given(&call->options, "keep")) {
        fatal(call, EXIT_USAGE,
              "--keep requires built-in nodes; a server decides itself which entries it keeps");
    }

    const struct raft_view_node *node = raft_view_find(call->view, id);
    if (node != nullptr && node->process != RAFT_SHM_PROCESS_UP) {
        fatal(call, EXIT_FALSE, "n%u is %s and cannot take a snapshot", id,
              raft_shm_process_name(node->process));
    }

    uint8_t bytes[RAFT_RECIPE_ORDER_BYTES];
    const struct raft_recipe_order order = {.step = RAFT_RECIPE_ORDER_SNAPSHOT};
    run_step(call, id, raft_recipe_order_encode(order, bytes), timeout_ms);

    const struct raft_target target = {.count = 1, .ids = {id}};
    print_change(call, call->answer, &target, "n%u has completed the snapshot step", id);
}

/* A server shows no logs to compare, so any running voter may do. A known follower is preferred. */
raft_id server_steps_choose_successor(const struct raft_view *view)
{
    raft_id chosen = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->id == view->leader || !raft_view_is_voter(node) || !raft_view_is_up(node)) {
            continue;
        }

        if (raft_view_has_role(node, RAFT_ROLE_FOLLOWER) && node->node.leader == view->leader) {
            return node->id;
        }
        if (chosen == 0) {
            chosen = node->id;
        }
    }
    return chosen;
}

void server_steps_transfer(struct call *call, raft_id to, uint32_t timeout_ms)
{
    if (to != 0 && !raft_recipe_names_successor(recipes_read_stored(call))) {
        fatal(call, EXIT_USAGE,
              "the recipe's transfer step does not name the new leader; add a placeholder such as "
              "{to.id} to it, or omit n%u",
              to);
    }

    if (to == 0) {
        to = server_steps_choose_successor(call->view);
    }
    if (to == 0) {
        fatal(call, EXIT_FALSE, "no other node is up, so the transfer was not started");
    }

    uint8_t bytes[RAFT_RECIPE_ORDER_BYTES];
    const struct raft_recipe_order order = {.step = RAFT_RECIPE_ORDER_TRANSFER, .to = to};
    run_step(call, call->view->leader, raft_recipe_order_encode(order, bytes), timeout_ms);
}
