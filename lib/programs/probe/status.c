/* SPDX-License-Identifier: MIT
 *
 * Takes the answers of a server. A "source" holds the latest values of one probe, as texts, from
 * which conclusion.c derives the status of the node.
 *
 * raft_probe_take() applies the rules of a probe to a whole answer, or to one line of a file
 * (`is_line`). The values go into `next`, a copy of the source, which replaces the source unless
 * the answer needs a confirmation. A role and a term are "paired" if one text gave both.
 */
#include "probe/status.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "probe/words.h"
#include "raft/config.h"

bool raft_probe_rules_init(struct raft_probe_rules *rules, const struct raft_recipe_step *step,
                           char *why, size_t why_bytes)
{
    char reason[400];
    *rules = (struct raft_probe_rules){.numbers = step->numbers};
    for (int i = 0; i <= RAFT_RECIPE_RULES; i++) { /* The extra round is for `until`. */
        const char *rule = i < RAFT_RECIPE_RULES ? step->rules[i] : step->until;
        struct raft_probe_field **field = i < RAFT_RECIPE_RULES ? &rules->fields[i] : &rules->until;
        if (rule[0] == 0) {
            continue;
        }

        *field = step->source == RAFT_RECIPE_GRPC
                     ? raft_probe_field_make_grpc(rule, reason, sizeof reason)
                     : raft_probe_field_make(rule, reason, sizeof reason);
        if (*field == nullptr) {
            (void)snprintf(why, why_bytes, "line %u of the recipe: %s", step->line, reason);
            return false;
        }
    }

    return true;
}

void raft_probe_rules_finish(struct raft_probe_rules *rules)
{
    for (int i = 0; i < RAFT_RECIPE_RULES; i++) {
        raft_probe_field_free(&rules->fields[i]);
    }
    raft_probe_field_free(&rules->until);
}

static bool is_numeric(int rule)
{
    return (1U << rule & (BIT(TERM) | BIT(COMMIT) | BIT(APPLIED))) != 0;
}

/* For the rules term, commit and applied: is `text` not a number, or lower than `old`? */
static bool is_regression(const struct raft_recipe *recipe, int rule, const char *text,
                          const char *old)
{
    uint64_t number = 0;
    uint64_t former = 0;
    return is_numeric(rule) && (!raft_probe_to_number(recipe, text, &number) ||
                                (raft_probe_to_number(recipe, old, &former) && number < former));
}

/* Returns what a rule finds as allocated text, in which a binary number has become digits. nullptr:
 * the rule finds no such value. */
static char *read_value(const struct raft_recipe *recipe, const struct raft_probe_rules *rules,
                        int rule, struct raft_probe_text *text)
{
    if (rules->numbers == RAFT_RECIPE_DIGITS || !is_numeric(rule)) {
        return raft_probe_field_read(rules->fields[rule], text);
    }

    size_t bytes = 0;
    uint64_t number = 0;
    char *value = raft_probe_field_copy(rules->fields[rule], text, &bytes);
    bool is_number = value != nullptr && bytes >= 1 && bytes <= sizeof number;
    for (size_t i = 0; is_number && i < bytes; i++) {
        size_t at = rules->numbers == RAFT_RECIPE_BIG_ENDIAN ? i : bytes - 1 - i;
        number = number << CHAR_BIT | (uint8_t)value[at];
    }
    free(value);

    char digits[24];
    raft_text_format(digits, sizeof digits, recipe->is_hexadecimal ? "%llx" : "%llu",
                     (unsigned long long)number);
    return is_number ? raft_strdup(digits) : nullptr;
}

static bool may_be_of_new_group(const struct raft_probe_rules *rules, struct raft_probe_text *line)
{
    return rules->fields[RAFT_RECIPE_NEW_GROUP] != nullptr &&
           raft_probe_field_holds(rules->fields[RAFT_RECIPE_ROLE], line);
}

/* Copies the values of a text into `next`. Returns a bit for each rule that has found one. */
static uint32_t read_values(const struct raft_recipe *recipe, struct raft_probe_source *next,
                            struct raft_probe_text *text, bool is_line)
{
    uint32_t found = 0;
    /* A line of a file may be about another node, and an error answer may have zeros. */
    bool must_not_fall = (is_line && !may_be_of_new_group(&next->rules, text)) || next->is_error;

    for (int i = 0; i <= RAFT_RECIPE_SELF; i++) { /* SELF is the last rule of a probe. */
        bool is_list = i == RAFT_RECIPE_VOTERS || i == RAFT_RECIPE_LEARNERS;
        char *value = is_list ? nullptr : read_value(recipe, &next->rules, i, text);
        if (value != nullptr &&
            !(must_not_fall && is_regression(recipe, i, value, next->values[i]))) {
            (void)snprintf(next->values[i], sizeof next->values[i], "%s", value);
            found |= 1U << i;
        }
        free(value);
    }

    return found;
}

/* Sets the members of `next`. Returns a bit for each of the two rules that has found some. */
static uint32_t read_members(const struct raft_probe_reading *reading,
                             struct raft_probe_source *next, struct raft_probe_text *text,
                             bool is_line)
{
    struct raft_probe_field *const *fields = next->rules.fields;
    char shown[RAFT_PROBE_VALUE_BYTES];
    const struct raft_probe_voters voters =
        raft_probe_read_voters(reading, fields[RAFT_RECIPE_VOTERS], text, shown);

    /* An error answer or a line without a list says nothing about the members, so the old ones
     * stay. */
    if (next->is_error || (is_line && voters.count == 0)) {
        return 0;
    }

    const struct raft_probe_voters learners = raft_probe_read_voters(
        reading, fields[RAFT_RECIPE_LEARNERS], text, next->values[RAFT_RECIPE_LEARNERS]);
    memcpy(next->values[RAFT_RECIPE_VOTERS], shown, sizeof shown);
    next->voters = voters;
    next->voters.members = next->voters.nodes;
    for (uint32_t i = 0; i < learners.nodes.count; i++) {
        raft_id id = learners.nodes.members[i].id;
        if (raft_config_flags(&next->voters.nodes, id) == 0) {
            (void)raft_config_set(&next->voters.members, id, RAFT_MEMBER_LEARNER); /* All fit. */
        }
    }

    return (next->voters.count > 0 ? BIT(VOTERS) : 0) | (learners.count > 0 ? BIT(LEARNERS) : 0);
}

/* Does the probe with this index give the field, and does `next` have a new value for it? */
static bool is_changed(const struct raft_probe_reading *reading, uint32_t index,
                       const struct raft_probe_source *next, enum raft_recipe_rule rule)
{
    return raft_probe_find(reading, rule) == index &&
           strcmp(next->values[rule], reading->sources[index].values[rule]) != 0;
}

/* Sets next->is_paired. `found` has a bit for each rule that found a value in the text. A line
 * without a role keeps the older pair, unless it changes the term. */
static void update_pairing(struct raft_probe_source *next, const struct raft_probe_source *source,
                           uint32_t found, bool is_line)
{
    bool has_role = (found & BIT(ROLE)) != 0;
    if (has_role || !is_line) {
        next->is_paired = has_role && (found & BIT(TERM)) != 0;
    } else if (strcmp(next->values[RAFT_RECIPE_TERM], source->values[RAFT_RECIPE_TERM]) != 0) {
        next->is_paired = false;
    }
}

/* Does the probe show the role leader or candidate? */
static bool leads_or_campaigns(const struct raft_recipe *recipe,
                               const struct raft_probe_source *source)
{
    enum raft_role role = RAFT_ROLE_FOLLOWER;
    return raft_probe_to_role(recipe, source->values[RAFT_RECIPE_ROLE], &role) &&
           role != RAFT_ROLE_FOLLOWER;
}

/* Returns whether one answer has shown the role leader and a term, and sets that term. */
static bool read_led_term(const struct raft_recipe *recipe, const struct raft_probe_source *source,
                          uint64_t *term)
{
    enum raft_role role = RAFT_ROLE_FOLLOWER;
    if (!source->is_paired ||
        !raft_probe_to_role(recipe, source->values[RAFT_RECIPE_ROLE], &role)) {
        return false;
    }

    return role == RAFT_ROLE_LEADER &&
           raft_probe_to_number(recipe, source->values[RAFT_RECIPE_TERM], term);
}

/* Sets reading->is_term_old. `found` has a bit for each rule that found a value in the text. */
static void update_term_age(struct raft_probe_reading *reading, uint32_t index,
                            const struct raft_probe_source *next, uint32_t found)
{
    bool has_term = (found & BIT(TERM)) != 0 && raft_probe_find(reading, RAFT_RECIPE_TERM) == index;

    /* A new role or leader may belong to a new term. So the stored term counts as old, unless this
     * text has the term too and the recipe has a rule for the role. */
    if (is_changed(reading, index, next, RAFT_RECIPE_ROLE) ||
        is_changed(reading, index, next, RAFT_RECIPE_LEADER)) {
        reading->is_term_old = !has_term || raft_probe_find(reading, RAFT_RECIPE_ROLE) == NO_PROBE;
    } else if (has_term) {
        reading->is_term_old = false;
    }
}

/* Does `next` have a new term of a node that was a follower and still is one? */
static bool has_new_follower_term(const struct raft_probe_reading *reading, uint32_t index,
                                  const struct raft_probe_source *next)
{
    const struct raft_probe_source *source = &reading->sources[index];
    if (leads_or_campaigns(reading->recipe, source) || leads_or_campaigns(reading->recipe, next)) {
        return false;
    }

    return (source->had & BIT(TERM)) != 0 && is_changed(reading, index, next, RAFT_RECIPE_TERM);
}

/* Returns the bits of the older values that stay after a line: all, but not the leader if the line
 * has a role. */
static uint32_t find_kept_values(const struct raft_probe_source *source, uint32_t found)
{
    return (found & BIT(ROLE)) != 0 ? source->has & ~BIT(LEADER) : source->has;
}

/* Sets next->pair. `found` has a bit for each rule that found a value in the text. */
static void update_pair(const struct raft_recipe *recipe, struct raft_probe_source *next,
                        struct raft_probe_text *text, uint32_t found)
{
    const struct raft_probe_pair former = next->pair;
    struct raft_probe_pair *pair = &next->pair;
    *pair = (struct raft_probe_pair){.applied = 0};
    if (next->is_error || (found & BIT(APPLIED)) == 0) {
        return;
    }

    char *digest = raft_probe_field_read(next->rules.fields[RAFT_RECIPE_DIGEST], text);
    if (digest != nullptr &&
        raft_probe_to_number(recipe, next->values[RAFT_RECIPE_APPLIED], &pair->applied)) {
        pair->hash = raft_hash_bytes(RAFT_HASH_SEED, digest, strlen(digest));
        pair->is_repeated = pair->applied == former.applied && pair->hash == former.hash;
    }
    free(digest);
}

/* The server keeps its name and its voters. */
static void forget_group(struct raft_probe_source *source)
{
    static const enum raft_recipe_rule rules[] = {RAFT_RECIPE_ROLE, RAFT_RECIPE_TERM,
                                                  RAFT_RECIPE_LEADER, RAFT_RECIPE_COMMIT,
                                                  RAFT_RECIPE_APPLIED};
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        source->values[rules[i]][0] = 0;
        source->has &= ~(1U << rules[i]);
        source->had &= ~(1U << rules[i]);
    }
    source->is_paired = false;
}

bool raft_probe_take(struct raft_probe_reading *reading, uint32_t index,
                     struct raft_probe_text *text)
{
    struct raft_probe_source *source = &reading->sources[index];
    if (raft_probe_field_holds(source->rules.fields[RAFT_RECIPE_NEW_GROUP], text)) {
        forget_group(source);
        reading->has_new_group = true;
    }

    struct raft_probe_source next = *source;
    bool is_line = reads_file(reading, index);

    uint32_t found = read_values(reading->recipe, &next, text, is_line);
    found |= read_members(reading, &next, text, is_line);
    update_pairing(&next, source, found, is_line);
    update_pair(reading->recipe, &next, text, found);

    /* A server may read its role and its term at different moments. So a second answer must confirm
     * that it leads this term. */
    uint64_t term = 0;
    if (!is_line && read_led_term(reading->recipe, &next, &term) && term != source->led_term) {
        source->led_term = term;
        return false;
    }

    update_term_age(reading, index, &next, found);
    if (is_line && has_new_follower_term(reading, index, &next)) {
        reading->logs_terms = true;
    }

    next.has = is_line ? found | find_kept_values(source, found) : found;
    next.had |= found;
    next.has_failed = false;
    *source = next;

    return found != 0 || !is_line;
}

bool raft_probe_has_state(const struct raft_probe_reading *reading, uint32_t index,
                          struct raft_probe_text *text)
{
    struct raft_probe_source next = {.rules = reading->sources[index].rules};
    enum raft_role role = RAFT_ROLE_FOLLOWER;
    uint32_t found = read_values(reading->recipe, &next, text, false);
    bool has_value = (found & ~(BIT(CLUSTER) | BIT(UNHEALTHY) | BIT(VERSION))) != 0;
    bool has_role =
        has_value && raft_probe_to_role(reading->recipe, next.values[RAFT_RECIPE_ROLE], &role);
    return has_value && !(has_role && role == RAFT_ROLE_CANDIDATE);
}

uint64_t raft_probe_hash_change(const struct raft_probe_reading *reading, uint32_t index,
                                struct raft_probe_text *text)
{
    static const enum raft_recipe_rule rules[] = {RAFT_RECIPE_ROLE, RAFT_RECIPE_TERM,
                                                  RAFT_RECIPE_LEADER, RAFT_RECIPE_SELF};
    struct raft_probe_source next = reading->sources[index];
    bool has_change = next.has_failed;
    uint64_t hash = RAFT_HASH_SEED;

    (void)read_values(reading->recipe, &next, text, false);
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        has_change |= is_changed(reading, index, &next, rules[i]);
        hash = raft_hash_bytes(hash, next.values[rules[i]], strlen(next.values[rules[i]]) + 1);
    }

    return has_change ? hash | 1 : 0; /* The hash of a change is never 0. */
}

/* A user may send the log elsewhere, or raise its level. Until such a probe has shown a role, the
 * role and the term come from the server's response about its leader, if the recipe asks for it. */
static bool is_silent_log(const struct raft_probe_reading *reading, uint32_t index)
{
    const struct raft_probe_source *source = &reading->sources[index];
    if (!reads_file(reading, index) || source->rules.fields[RAFT_RECIPE_ROLE] == nullptr ||
        source->had != 0 || source->has_failed) {
        return false;
    }

    for (uint32_t i = 0; i < reading->recipe->probes_count; i++) {
        if (!reads_file(reading, i) && (reading->sources[i].had & BIT(LEADER)) != 0) {
            return true;
        }
    }
    return false;
}

uint32_t raft_probe_find(const struct raft_probe_reading *reading, enum raft_recipe_rule rule)
{
    uint32_t found = NO_PROBE;
    bool has_role = false; /* in an earlier probe */
    for (uint32_t i = 0; i < reading->recipe->probes_count; i++) {
        if ((rule == RAFT_RECIPE_ROLE || rule == RAFT_RECIPE_TERM) && is_silent_log(reading, i)) {
            continue;
        }

        struct raft_probe_field *const *fields = reading->sources[i].rules.fields;
        /* For the term, the first probe with a role wins over earlier probes. */
        bool wins = rule == RAFT_RECIPE_TERM && fields[RAFT_RECIPE_ROLE] != nullptr && !has_role;
        if (fields[rule] != nullptr && (wins || found == NO_PROBE)) {
            found = i;
        }
        has_role |= fields[RAFT_RECIPE_ROLE] != nullptr;
    }

    return found;
}
