/* SPDX-License-Identifier: MIT
 *
 * Tests the put, get and cas of a recipe before the first fault. An "attempt" sends a fixed list of
 * requests to one server, with keys of its own, and compares the answers with the expected ones.
 */
#include "chaos/clients/recipe_test.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "chaos/run.h"
#include "chaos/user_faults.h"
#include "data/ask.h"
#include "data/client_keys.h"

enum { ANSWER_MS = 30 * 1000 };
enum { KEYS = 2 };        /* that one attempt uses */
enum { STALE_MS = 2000 }; /* A get may show an old value for this time and two election timeouts. */

/* The requests of one attempt, with their expected results. `object` is added to its first
 * key. The status RAFT_HISTORY_ABSENT marks a request that must fail. */
static const struct raft_history_operation steps[] = {
    {.action = RAFT_HISTORY_PUT, .argument = 101},
    {.action = RAFT_HISTORY_GET, .result = 101},
    {.action = RAFT_HISTORY_GET, .object = 1, .status = RAFT_HISTORY_ABSENT},
    {.action = RAFT_HISTORY_PUT, .argument = 102},
    {.action = RAFT_HISTORY_GET, .result = 102},
    {.action = RAFT_HISTORY_CAS, .expected = 101, .argument = 103, .status = RAFT_HISTORY_ABSENT},
    {.action = RAFT_HISTORY_GET, .result = 102},
    {.action = RAFT_HISTORY_CAS, .expected = 102, .argument = 104},
    {.action = RAFT_HISTORY_GET, .result = 104}};
enum { STEPS = sizeof steps / sizeof steps[0] };

enum trial_outcome { AS_EXPECTED, WRONG, UNANSWERED };

/* Sends one step. `line` gets the request and its answer as text. */
static enum trial_outcome try_step(struct chaos *chaos, struct raft_client *client,
                                   struct raft_history_operation step, raft_id node, char *line,
                                   size_t line_bytes)
{
    const struct raft_client_target target = {.only = node, .timeout_ms = ANSWER_MS};
    struct raft_client_answer answer;
    struct client_request seen = {.facts = step, .doubts_errors = true};
    bool must_fail = step.status == RAFT_HISTORY_ABSENT;
    char reason[CLIENT_SAID_BYTES];
    seen.facts.result = seen.facts.status = 0; /* The answer replaces the expected outcome. */
    client_request_send(APP_KV, client, &step, &target, &answer);
    bool is_done = client_request_read(&seen, &answer);
    client_request_describe(reason, is_done, &answer);
    bool has_only_status =
        answer.outcome == RAFT_CLIENT_OK && answer.result.bytes == 1; /* a kv status */
    const char *result = seen.result[0] != 0 ? seen.result : "an empty value";
    line[0] = 0;
    client_request_name(&step, true, line, line_bytes);
    append(line, line_bytes, " at n%u: %s", node, is_done || has_only_status ? result : reason);
    if (must_fail) { /* Any error will do: a recipe need not recognize its cause. */
        bool has_succeeded = is_done && seen.facts.status != RAFT_HISTORY_ABSENT;
        if (step.action == RAFT_HISTORY_GET) {
            chaos->lacks_missing = !is_done;
            append(line, line_bytes, "%s",
                   has_succeeded
                       ? " (taken as a value, but the key was never written: see the rule missing)"
                       : "");
        }
        return has_succeeded ? WRONG : AS_EXPECTED;
    }
    if (answer.outcome != RAFT_CLIENT_OK || (!is_done && !seen.is_refused)) {
        return UNANSWERED;
    }
    return is_done && seen.facts.result == step.result ? AS_EXPECTED : WRONG;
}

/* may_be_stale: the last answer may be an old value that the recipe allows. */
static _Noreturn void exit_with_answers(struct chaos *chaos, enum trial_outcome outcome,
                                        bool may_be_stale, const char *lines)
{
    undo_guard_end(&chaos->guard);
    const char *why =
        outcome == WRONG ? "the answers do not fit together" : "a request does not succeed";
    int code = outcome == WRONG && !may_be_stale ? EXIT_USAGE : chaos_foreign_judge(chaos);
    if (outcome == WRONG && code == EXIT_NOT_LIVE) {
        code = EXIT_USAGE;
    }
    complain(chaos->call, code, "no fault was made, because %s%s", why,
             code == EXIT_INCONCLUSIVE
                 ? ""
                 : ": a rule of put, get or cas in the recipe is wrong, or the server fails "
                   "(man raftctl-servers)");
    fputs(lines, stderr);
    end_program(code);
}

/* Sends all steps to one node. A request without an answer may take effect later, so another
 * attempt follows, with new keys and at the next node. */
int chaos_trial(struct chaos *chaos)
{
    uint64_t patience_ms = chaos_patience_ms(chaos);
    const struct raft_target *nodes = &chaos->before.nodes;
    struct raft_client *client = NULL;
    char lines[STEPS * 2 * CLIENT_SAID_BYTES] = "";
    uint64_t first_key = client_keys_take(chaos->call, KEYS);
    uint64_t began = raft_clock_ms();
    uint64_t last_step_ms = began; /* when the previous step ended */
    uint32_t attempts = 0;
    int code = ask_open_client(chaos->call, NULL, &client);
    for (size_t i = 0; code == EXIT_DONE && chaos->child.signal == 0 && i < STEPS;) {
        struct raft_history_operation step = steps[i];
        char line[CLIENT_SAID_BYTES + 64];
        char shown[sizeof line];
        if (step.action == RAFT_HISTORY_CAS && chaos->recipe->cas.source == RAFT_RECIPE_NONE) {
            break;
        }
        step.object += first_key;
        enum trial_outcome outcome =
            try_step(chaos, client, step, nodes->ids[attempts % nodes->count], line, sizeof line);
        uint64_t now = raft_clock_ms();
        uint64_t stale_ms = STALE_MS + 2 * chaos->call->view->cluster.election_timeout / 1000;
        if (outcome == WRONG && step.action == RAFT_HISTORY_GET && now < last_step_ms + stale_ms) {
            code = chaos_watch(chaos); /* It may be stale: waits briefly, and repeats the get. */
            continue;
        }
        raft_text_escape(ask_span(line), shown, sizeof shown);
        append(lines, sizeof lines, "  %s\n", shown);
        if (outcome == WRONG || (outcome == UNANSWERED && now > began + patience_ms)) {
            bool may_be_stale = step.action == RAFT_HISTORY_GET &&
                                step.status != RAFT_HISTORY_ABSENT &&
                                !chaos->recipe->is_linearizable;
            exit_with_answers(chaos, outcome, may_be_stale, lines);
        }
        last_step_ms = now;
        i++;
        if (outcome == UNANSWERED) {
            code = chaos_watch(chaos);
            attempts++;
            first_key = client_keys_take(chaos->call, KEYS);
            i = 0;
            lines[0] = 0;
        }
    }
    raft_client_close(&client);
    chaos->begin_ms = raft_clock_ms();
    return code;
}
