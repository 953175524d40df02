/* SPDX-License-Identifier: MIT
 *
 * Tests the put, get and cas of a recipe before the first fault. An "attempt" sends a fixed list of
 * requests to one server, and compares the answers with the expected ones. Each uses other keys.
 */
#include "chaos/clients/recipe_test.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "chaos/user_faults.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"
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

/* REJECTED: the server, or the recipe's rule `error`, says that the request would fail again. */
enum trial_outcome { AS_EXPECTED, WRONG, UNANSWERED, REJECTED };

/* What came of one step. */
struct step_result {
    struct client_request request;
    bool is_done;
    bool is_answered; /* it was executed, or the server has refused it */
    bool is_rejected;
    char line[CLIENT_SAID_BYTES + 64]; /* "get 1000001 at n2: 101" */
};

static struct step_result send_step(struct raft_client *client,
                                    const struct raft_history_operation *step, raft_id node)
{
    const struct raft_client_target target = {.only = node, .timeout_ms = ANSWER_MS};
    struct raft_client_answer answer;
    client_request_send(APP_KV, client, step, &target, &answer);

    /* The answer replaces the expected outcome. */
    struct step_result result = {.request = {.facts = *step, .doubts_errors = true}};
    result.request.facts.result = result.request.facts.status = 0;
    result.is_done = client_request_read(&result.request, &answer);
    bool has_result = answer.outcome == RAFT_CLIENT_OK;
    result.is_answered = has_result && (result.is_done || result.request.is_refused);

    result.is_rejected = has_result && !result.is_answered;

    /* A result of one byte is only the status of the store, without a text of the server. */
    char said[CLIENT_SAID_BYTES];
    if (result.is_done || (has_result && answer.result.bytes == 1)) {
        const char *text = result.request.result;
        (void)snprintf(said, sizeof said, "%s", text[0] != 0 ? text : "an empty value");
    } else {
        client_request_describe(said, false, &answer);
    }

    client_request_name(step, true, result.line, sizeof result.line);
    append(result.line, sizeof result.line, " at n%u: %s", node, said);
    return result;
}

/* Judges a step that must fail. Any error passes, because a recipe need not recognize its cause. */
static enum trial_outcome judge_failing_step(struct chaos *chaos, struct step_result *result)
{
    const struct raft_history_operation *seen = &result->request.facts;
    if (seen->action == RAFT_HISTORY_GET) {
        chaos->lacks_missing = !result->is_done;
    }
    if (!result->is_done || seen->status == RAFT_HISTORY_ABSENT) {
        return AS_EXPECTED;
    }

    if (seen->action == RAFT_HISTORY_GET) {
        append(result->line, sizeof result->line,
               " (read as a value, but the key was never written: check the missing rule)");
    }
    return WRONG;
}

static enum trial_outcome judge_step(struct chaos *chaos, const struct raft_history_operation *step,
                                     struct step_result *result)
{
    if (step->status == RAFT_HISTORY_ABSENT) {
        return judge_failing_step(chaos, result);
    }
    if (!result->is_answered) {
        return result->is_rejected ? REJECTED : UNANSWERED;
    }
    return result->is_done && result->request.facts.result == step->result ? AS_EXPECTED : WRONG;
}

/* may_be_stale: the last answer may be an old value that the recipe allows. */
[[noreturn]] static void exit_with_answers(struct chaos *chaos, enum trial_outcome outcome,
                                           bool may_be_stale, const char *lines)
{
    undo_guard_end(&chaos->guard);

    const char *why =
        outcome == WRONG ? "the responses contradict each other" : "a request did not succeed";

    /* A fault of the user can explain a missing or an old answer, but no other wrong one. */
    int code = outcome == WRONG && !may_be_stale ? EXIT_USAGE : chaos_user_faults_judge(chaos);
    if (outcome == WRONG && code == EXIT_NOT_LIVE) {
        code = EXIT_USAGE;
    }

    complain(chaos->call, code, "no fault was injected, because %s%s", why,
             code == EXIT_INCONCLUSIVE ? ""
                                       : ": either a put, get or cas rule in the recipe is wrong, "
                                         "or the server is failing (raftctl help recipes)");
    fputs(lines, stderr);
    end_program(code);
}

struct trial {
    struct chaos *chaos;
    struct raft_client *client;
    int code;             /* of the checks */
    uint64_t end_ms;      /* after this time, a request without an answer ends the program */
    uint32_t rejections;  /* of the latest attempts in a row */
    uint64_t rejected_ms; /* when the first of them ended */
    char lines[STEPS * 2 * CLIENT_SAID_BYTES]; /* the steps of the present attempt */
};

static bool goes_on(const struct trial *trial)
{
    return chaos_goes_on(trial->chaos, trial->code);
}

/* The time in which a server may still give an answer that belongs to an earlier state. */
static uint64_t find_stale_ms(const struct chaos *chaos)
{
    return STALE_MS + 2 * chaos->call->view->cluster.election_timeout / 1000;
}

/* Counts a failed attempt, and returns whether another one may succeed. Some servers reject a
 * request at a follower or during an election, but not at every node for longer than that. */
static bool has_hope(struct trial *trial, enum trial_outcome outcome)
{
    uint64_t now = raft_clock_ms();
    if (outcome == WRONG || now > trial->end_ms) {
        return false;
    }

    if (outcome == UNANSWERED) {
        trial->rejections = 0;
        return true;
    }

    if (trial->rejections++ == 0) {
        trial->rejected_ms = now;
    }

    /* Without a leader, the election may still be under way. */
    if (trial->chaos->call->view->leader == 0) {
        trial->rejections = 0;
    }
    return trial->rejections <= trial->chaos->before.nodes.count ||
           now < trial->rejected_ms + find_stale_ms(trial->chaos);
}

/* Sends one step, and adds it to trial->lines. A wrong value may be stale, so it is read again. */
static enum trial_outcome try_step(struct trial *trial, const struct raft_history_operation *step,
                                   raft_id node)
{
    struct chaos *chaos = trial->chaos;
    uint64_t fresh_ms = raft_clock_ms() + find_stale_ms(chaos);

    while (goes_on(trial)) {
        struct step_result result = send_step(trial->client, step, node);
        enum trial_outcome outcome = judge_step(chaos, step, &result);
        if (outcome == WRONG && step->action == RAFT_HISTORY_GET && raft_clock_ms() < fresh_ms) {
            trial->code = chaos_watch(chaos);
            continue;
        }

        char shown[sizeof result.line];
        raft_text_escape(ask_span(result.line), shown, sizeof shown);
        append(trial->lines, sizeof trial->lines, "  %s\n", shown);
        return outcome;
    }
    return AS_EXPECTED;
}

/* Sends all steps to one node. Returns false if one got no answer. */
static bool try_node(struct trial *trial, raft_id node)
{
    struct chaos *chaos = trial->chaos;
    uint64_t first_key = client_keys_take(chaos->call, KEYS);
    trial->lines[0] = 0;

    for (size_t i = 0; i < STEPS; i++) {
        struct raft_history_operation step = steps[i];
        step.object += first_key;

        /* The steps from the first cas on only test the cas. */
        if (step.action == RAFT_HISTORY_CAS && chaos->recipe->cas.source == RAFT_RECIPE_NONE) {
            break;
        }

        enum trial_outcome outcome = try_step(trial, &step, node);
        if (outcome == AS_EXPECTED) {
            continue;
        }
        if (has_hope(trial, outcome)) {
            return false;
        }

        bool reads_value = step.action == RAFT_HISTORY_GET && step.status != RAFT_HISTORY_ABSENT;
        exit_with_answers(chaos, outcome, reads_value && !chaos->recipe->is_linearizable,
                          trial->lines);
    }
    return true;
}

int chaos_trial(struct chaos *chaos)
{
    const struct raft_target *nodes = &chaos->before.nodes;
    struct trial trial = {.chaos = chaos, .end_ms = raft_clock_ms() + chaos_patience_ms(chaos)};
    trial.code = ask_open_client(chaos->call, nullptr, &trial.client);
    struct chaos_waiting waiting = chaos_waiting_begin(chaos, "a response to the first requests");

    /* A request without an answer may take effect later. So another attempt follows, with new keys
     * and at the next node. */
    for (uint32_t i = 0; goes_on(&trial) && !try_node(&trial, nodes->ids[i % nodes->count]); i++) {
        chaos_waiting_announce(chaos, &waiting, (uint64_t)raft_clock_left_ms(trial.end_ms));
        trial.code = chaos_watch(chaos);
    }

    raft_client_close(&trial.client);
    chaos->begin_ms = raft_clock_ms();
    return trial.code;
}
