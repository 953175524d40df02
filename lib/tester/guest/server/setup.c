/* SPDX-License-Identifier: MIT
 *
 * Runs the two sequences of a recipe, as raftserver does in real time: `setup` once for the world
 * while all nodes are up, and `after_start` in each life. Each step is repeated until its rule `ok`
 * matches. `setup` goes to n1, and after a redirect to each node in turn.
 */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/units.h"
#include "guest/server/internal.h"

enum { PAUSE_US = 250 * US_PER_MS }; /* between two tries */

static bool is_done(const struct raft_guest_sequence *sequence)
{
    return sequence->done == sequence->steps->count;
}

bool raft_guest_is_set_up(const struct raft_guest_servers *servers)
{
    return !servers->server->abilities.has_setup || is_done(&servers->setup);
}

bool raft_guest_awaits_setup(const struct raft_guest *guest, char *why, size_t why_bytes)
{
    if (guest->servers == NULL || raft_guest_is_set_up(guest->servers)) {
        return false;
    }

    const struct raft_guest_sequence *setup = &guest->servers->setup;
    raft_text_format(why, why_bytes, "step %u of the recipe's setup has not succeeded: %s",
                     setup->done + 1,
                     setup->failure[0] != '\0' ? setup->failure : "it needs all nodes to be up");
    return true;
}

void raft_guest_setup_start(struct raft_guest_node *node)
{
    struct raft_guest_host *host = raft_guest_host_of(node);
    host->after_start = (struct raft_guest_sequence){
        .steps = &raft_guest_recipe_of(node)->after_start, .node = node->adapter.id};

    bool has_steps = node->guest->server->abilities.has_setup;
    host->setup_due = has_steps ? node->adapter.now + PAUSE_US : UINT64_MAX;
}

/* Stores the values that the present step of `setup` keeps. */
static bool keep_values(struct raft_guest_servers *servers, struct raft_probe_text *text)
{
    const struct raft_recipe *recipe = &servers->server->recipe;
    for (uint32_t i = 0; i < recipe->kept_count; i++) {
        if (recipe->kept[i].step != servers->setup.done) {
            continue;
        }

        char *value = raft_probe_field_read(servers->server->kept[i], text);
        bool fits = value != NULL && value[0] != '\0' && strlen(value) < RAFT_RECIPE_VALUE_BYTES;
        raft_text_format(servers->kept[i], RAFT_RECIPE_VALUE_BYTES, "%s", fits ? value : "");
        free(value);

        if (!fits) {
            raft_text_format(servers->setup.failure, sizeof servers->setup.failure,
                             "keep finds no %s of 1 to %d bytes", recipe->kept[i].name,
                             RAFT_RECIPE_VALUE_BYTES - 1);
            return false;
        }
    }
    return true;
}

static void take_answer(struct raft_guest_node *node, void *context,
                        struct raft_probe_answer *answer)
{
    struct raft_guest_servers *servers = node->guest->servers;
    struct raft_guest_sequence *sequence = context;
    bool is_setup = sequence == &servers->setup;
    const char *name = is_setup ? "setup" : "after_start";

    bool is_redirected =
        is_setup &&
        raft_probe_is_redirected(&sequence->steps->steps[sequence->done], answer->text.status);
    bool is_ok = answer->failure == NULL && !is_redirected &&
                 raft_probe_field_holds(sequence->rules.fields[RAFT_RECIPE_OK], &answer->text);

    sequence->is_asking = false;
    raft_probe_rules_finish(&sequence->rules);
    raft_guest_describe_answer(node, name, answer, sequence->failure, sizeof sequence->failure);

    if (is_redirected || (is_setup && sequence->node != 1)) {
        sequence->node = sequence->node % raft_sim_nodes(node->guest->sim) + 1;
    }
    if (!is_ok || (is_setup && !keep_values(servers, &answer->text))) {
        return;
    }

    sequence->done++;
    sequence->failure[0] = '\0';
    sequence->node = is_setup ? 1 : node->adapter.id;
    raft_sim_trace(node->guest->sim, RAFT_SIM_WORLD, node->adapter.id, "has finished step %u of %s",
                   sequence->done, name);
}

static void send_step(struct raft_guest_node *node, struct raft_guest_sequence *sequence)
{
    if (is_done(sequence) || sequence->is_asking || sequence->node != node->adapter.id) {
        return;
    }

    const struct raft_recipe_words words = raft_guest_words(node);
    const struct raft_guest_question question = {.step = &sequence->steps->steps[sequence->done],
                                                 .rules = &sequence->rules,
                                                 .timeout_ms = RAFT_PROBE_CLIENT_MS,
                                                 .done = take_answer,
                                                 .context = sequence};

    sequence->is_asking =
        raft_probe_rules_init_setup(&sequence->rules, &words, question.step, sequence->failure,
                                    sizeof sequence->failure) &&
        raft_guest_call(node, &question, sequence->failure, sizeof sequence->failure);
    if (!sequence->is_asking) {
        raft_probe_rules_finish(&sequence->rules);
    }
}

static bool are_all_up(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (!guest->servers->hosts[i].is_up) {
            return false;
        }
    }
    return true;
}

void raft_guest_setup_run(struct raft_guest_node *node)
{
    struct raft_guest_servers *servers = node->guest->servers;
    struct raft_guest_host *host = raft_guest_host_of(node);
    if (node->adapter.now < host->setup_due) {
        return;
    }

    bool is_finished = is_done(&servers->setup) && is_done(&host->after_start);
    host->setup_due = is_finished ? UINT64_MAX : node->adapter.now + PAUSE_US;

    if (are_all_up(node->guest)) {
        send_step(node, &servers->setup);
    }
    send_step(node, &host->after_start);
}
