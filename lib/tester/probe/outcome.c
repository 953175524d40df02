/* SPDX-License-Identifier: MIT */
/* Applies the rules of a step to its answer, in their order of precedence. */
#include "probe/outcome.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/text.h"
#include "serializer/base64.h"

/* After a rule was given up no later one counts, because that rule may have overruled it. */
static bool matches(const struct raft_probe_rules *rules, enum raft_recipe_rule rule,
                    struct raft_probe_answer *answer)
{
    return answer->failure == NULL && !answer->text.has_hit_limit &&
           raft_probe_field_holds(rules->fields[rule], &answer->text);
}

/* These statuses say that the server has not processed the request (RFC 9110, 15.5). */
static bool is_rejection(const struct raft_probe_answer *answer)
{
    long status = answer->failure == NULL ? answer->text.status : 0;
    return (status >= 400 && status <= 405) || (status >= 413 && status <= 415);
}

enum raft_probe_outcome raft_probe_judge(const struct raft_recipe *recipe,
                                         const struct raft_recipe_step *step,
                                         const struct raft_probe_rules *rules,
                                         struct raft_probe_answer *answer)
{
    if (!answer->is_sent || matches(rules, RAFT_RECIPE_REFUSED, answer)) {
        return RAFT_PROBE_REFUSED;
    }
    if (matches(rules, RAFT_RECIPE_MISSING, answer)) {
        return RAFT_PROBE_MISSING;
    }
    if (step == &recipe->get) {
        return RAFT_PROBE_UNDECIDED;
    }

    if (step == &recipe->cas && matches(rules, RAFT_RECIPE_DIFFERS, answer)) {
        return RAFT_PROBE_DIFFERS;
    }
    if (answer->is_success && matches(rules, RAFT_RECIPE_OK, answer)) {
        return RAFT_PROBE_DONE;
    }
    return is_rejection(answer) ? RAFT_PROBE_REJECTED : RAFT_PROBE_UNDECIDED;
}

char *raft_probe_read_value(const struct raft_recipe *recipe, const struct raft_probe_rules *rules,
                            struct raft_probe_answer *answer, size_t *bytes)
{
    if (!answer->is_success || answer->text.has_hit_limit) {
        return NULL;
    }

    char *text = raft_probe_field_copy(rules->fields[RAFT_RECIPE_VALUE], &answer->text, bytes);
    if (text == NULL || !recipe->get.is_base64) {
        return text;
    }

    char *decoded = raft_malloc(*bytes + 1);
    if (!raft_base64_get((struct raft_span){text, *bytes}, decoded, bytes)) {
        free(decoded);
        decoded = NULL;
    }

    free(text);
    return decoded;
}

bool raft_probe_meets_until(const struct raft_probe_field *until, struct raft_probe_text *text)
{
    /* A copy, because a rule keeps the JSON that it has parsed, and the answer may still grow. */
    struct raft_probe_text copy = {.bytes = text->bytes};
    bool holds = raft_probe_field_holds(until, &copy);
    text->has_hit_limit = copy.has_hit_limit;
    raft_json_free(&copy.json);
    return holds;
}

bool raft_probe_rules_init_setup(struct raft_probe_rules *rules,
                                 const struct raft_recipe_words *words,
                                 const struct raft_recipe_step *step, char *why, size_t why_bytes)
{
    struct raft_recipe_step filled = *step;
    char *ok = raft_recipe_text(words, step->rules[RAFT_RECIPE_OK]);
    raft_text_format(filled.rules[RAFT_RECIPE_OK], RAFT_RECIPE_RULE_BYTES, "%s", ok);
    free(ok);

    return raft_probe_rules_init(rules, &filled, why, why_bytes);
}

/* HTTP 307 and 308 mean that the request was not carried out. Their body is often empty, like that
 * of a success, so they count only if the rule `ok` names their status. */
bool raft_probe_is_redirected(const struct raft_recipe_step *step, long status)
{
    uint64_t expected = 0;
    if (status != 307 && status != 308) {
        return false;
    }

    return !raft_text_number(step->rules[RAFT_RECIPE_OK], &expected) || (long)expected != status;
}

void raft_probe_describe(raft_id node, const char *verb, const struct raft_probe_answer *answer,
                         const char *said, char *text, size_t bytes)
{
    char status[32] = "";
    if (answer->text.status != 0) {
        (void)snprintf(status, sizeof status, "HTTP %ld ", answer->text.status);
    }

    const char *failure = answer->text.has_hit_limit ? RAFT_PROBE_LIMIT : answer->failure;
    if (failure != NULL) {
        (void)snprintf(text, bytes, "%s at n%u: %s", verb, node, failure);
    } else {
        (void)snprintf(text, bytes, "n%u answered %s with %s'%s'", node, verb, status, said);
    }
}
