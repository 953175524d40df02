/* SPDX-License-Identifier: MIT
 *
 * Turns the answers of a server into the status of its node. reading.h explains probes, rules and
 * `self`. A "source" holds the latest values of one probe, as texts. There are two stages:
 *
 * 1. raft_probe_take() applies the rules of a probe to a text. The text is a whole answer, or one
 *    line of a file (`is_line`). The values go into `next`, a copy of the source, which replaces
 *    the source unless the answer needs a confirmation.
 * 2. raft_probe_conclude() reads each field from the source that gives it. It converts the texts to
 *    numbers, roles and node ids, and marks the other fields as unknown.
 *
 * A role and a term are "paired" if one text gave both. The term of a leader or candidate is shown
 * only then. The exception is a recipe without a rule for the role: see is_term_loose.
 */
#include "probe/reading.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/hash.h"
#include "base/text.h"
#include "raft/config.h"
#include "raft/known.h"
#include "shm/cause.h"

#define BIT(rule) (1U << RAFT_RECIPE_##rule)
#define NO_PROBE  RAFT_RECIPE_STEPS_MAX /* from raft_probe_find() */

bool raft_probe_rules_init(struct raft_probe_rules *rules, const struct raft_recipe_step *step,
                           char *why, size_t why_bytes)
{
    char reason[400];
    *rules = (struct raft_probe_rules){.until = NULL};
    for (int i = 0; i <= RAFT_RECIPE_RULES; i++) { /* The extra round is for `until`. */
        const char *rule = i < RAFT_RECIPE_RULES ? step->rules[i] : step->until;
        struct raft_probe_field **field = i < RAFT_RECIPE_RULES ? &rules->fields[i] : &rules->until;
        *field = rule[0] != 0 ? raft_probe_field_make(rule, reason, sizeof reason) : NULL;
        if (rule[0] != 0 && *field == NULL) {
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

static bool read_number(const struct raft_recipe *recipe, const char *text, uint64_t *number)
{
    char *end = NULL;
    uint64_t value = strtoull(text, &end, recipe->is_hexadecimal ? 16 : 10);
    bool is_number = isxdigit((unsigned char)text[0]) && *end == 0 && value <= INT64_MAX;
    *number = is_number ? value : 0;
    return is_number;
}

/* Translates the word by the `roles` of the recipe. Then it drops the usual prefixes, so that
 * LEADER, StateLeader and pre-candidate are understood too. Returns false for an unknown word. */
static bool read_role(const struct raft_recipe *recipe, const char *word, enum raft_role *role)
{
    static const char *const prefixes[] = {"role", "state", ".", "_", "pre", "-", "_"};
    for (uint32_t i = 0; i < recipe->roles.count; i++) {
        if (strcmp(word, recipe->roles.list[i].name) == 0) {
            word = recipe->roles.list[i].text;
            break;
        }
    }

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        size_t length = strlen(prefixes[i]);
        if (strncasecmp(word, prefixes[i], length) == 0) {
            word += length;
        }
    }

    for (enum raft_role at = RAFT_ROLE_FOLLOWER; at <= RAFT_ROLE_LEADER; at++) {
        if (strcasecmp(word, raft_role_name(at)) == 0) {
            *role = at;
            return true;
        }
    }

    return false;
}

/* Is `name` the HOST:PORT of this node, with or without a scheme? */
static bool is_address(const struct raft_spec *spec, const struct raft_spec_node *node,
                       const char *name)
{
    const char *colon = strrchr(name, ':');
    uint64_t port = 0;
    char host[RAFT_PROBE_VALUE_BYTES];
    (void)snprintf(host, sizeof host, "%s:", node->server.host);
    const char *at = strstr(name, host);

    /* If raftctl runs the servers, they share one host, so only the port is compared. */
    bool is_host =
        spec->program[0] != 0 || (at != NULL && (at == name || strchr("/@", at[-1]) != NULL));

    bool is_port = false;
    if (raft_text_number(colon != NULL ? colon + 1 : name, &port) && port != 0) {
        for (int i = 0; i < RAFT_SPEC_SERVER_PORTS; i++) {
            is_port |= node->server.ports[i] == port;
        }
    }

    return is_host && is_port;
}

/* Finds the node that a server means by `name`: by its `self`, its name, its address, or the number
 * in a name such as node-2. Returns false if the name is not understood. A name for "no leader"
 * returns true and leaves *id at 0. */
static bool resolve_name(const struct raft_probe_reading *reading, const char *name, raft_id *id)
{
    if (reading->recipe->has_rest && name[0] != 0) { /* A raftnode gives the id itself. */
        *id = raft_text_node(name);
        return *id != 0;
    }

    const struct raft_spec *spec = reading->spec;
    bool uses_index = strstr(spec->program, "{index}") != NULL;
    const char *digits = name;
    uint64_t number = 0;
    while (isalpha((unsigned char)*digits) || (digits > name && *digits == '-') || *digits == '_') {
        digits++;
    }

    /* The number is the node's index if the server's command line has {index}, else its id. It is
     * not used if that line has both, if a probe gives `self`, or if the servers run elsewhere,
     * where raftctl has not numbered them. For such servers a plain 0 still means no leader. */
    bool is_ambiguous = raft_spec_is_watched(spec)
                            ? strcmp(name, "0") != 0
                            : uses_index && strstr(spec->program, "{id}") != NULL;
    bool is_numbered = raft_probe_find(reading, RAFT_RECIPE_SELF) == NO_PROBE && !is_ambiguous &&
                       raft_text_number(digits, &number);

    for (uint32_t i = 0; i < spec->nodes_count && name[0] != 0; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        if (strcmp(name, reading->selves[i]) == 0 || strcmp(name, node->name) == 0 ||
            is_address(spec, node, name) ||
            (is_numbered && number == (uses_index ? i : node->id))) {
            *id = node->id;
            return true;
        }
    }

    return name[0] == 0 || strcmp(name, "-1") == 0 || strcasecmp(name, "none") == 0 ||
           (is_numbered && number == 0);
}

/* For the rules term, commit and applied: is `text` not a number, or lower than `old`? */
static bool is_regression(const struct raft_recipe *recipe, int rule, const char *text,
                          const char *old)
{
    uint64_t number = 0;
    uint64_t former = 0;
    return (1U << rule & (BIT(TERM) | BIT(COMMIT) | BIT(APPLIED))) != 0 &&
           (!read_number(recipe, text, &number) ||
            (read_number(recipe, old, &former) && number < former));
}

/* Copies the values of a text into `next`. Returns a bit for each rule that has found one. */
static uint32_t read_values(const struct raft_recipe *recipe, struct raft_probe_source *next,
                            struct raft_probe_text *text, bool is_line)
{
    uint32_t found = 0;
    /* A line of a file may be about another node, and an error answer may have zeros. */
    bool must_not_fall = is_line || next->is_error;

    for (int i = 0; i <= RAFT_RECIPE_SELF; i++) { /* SELF is the last rule of a probe. */
        char *value =
            i != RAFT_RECIPE_VOTERS ? raft_probe_field_read(next->rules.fields[i], text) : NULL;
        if (value != NULL && !(must_not_fall && is_regression(recipe, i, value, next->values[i]))) {
            (void)snprintf(next->values[i], sizeof next->values[i], "%s", value);
            found |= 1U << i;
        }
        free(value);
    }

    return found;
}

/* Is the `self` of some node still unknown? Then any name may be the name of that node. */
static bool lacks_self(const struct raft_probe_reading *reading)
{
    bool lacks = false;
    for (uint32_t i = 0; i < reading->spec->nodes_count; i++) {
        lacks |= reading->selves[i][0] == '\0';
    }

    return lacks && raft_probe_find(reading, RAFT_RECIPE_SELF) != NO_PROBE;
}

/* Counts the voters named in `words`. Appends the names that match no node to `shown`. A second
 * name for one node counts as another voter: the number in a name may match by chance. */
static void read_names(const struct raft_probe_reading *reading, char *words,
                       struct raft_probe_voters *voters, char shown[RAFT_PROBE_VALUE_BYTES])
{
    static const char *const gaps = " \t\r\n,\"'[]";
    const char *names[RAFT_NODES_MAX] = {NULL}; /* the first name seen for each of spec->nodes */
    char *rest = NULL;
    for (char *word = strtok_r(words, gaps, &rest); word != NULL;
         word = strtok_r(NULL, gaps, &rest)) {
        raft_id id = 0;
        const struct raft_spec_node *node =
            resolve_name(reading, word, &id) ? raft_spec_find(reading->spec, id) : NULL;
        const char **name = node != NULL ? &names[node - reading->spec->nodes] : NULL;

        if (name != NULL && *name == NULL) {
            *name = word;
            voters->count++;
            (void)raft_config_set(&voters->nodes, id, RAFT_MEMBER_VOTER); /* All nodes have room. */
        } else if (name == NULL || strcmp(*name, word) != 0) {
            voters->count++;
            voters->may_be_nodes = lacks_self(reading);
            raft_text_append(shown, RAFT_PROBE_VALUE_BYTES, "%s%s", shown[0] != 0 ? " " : "", word);
        }
    }
}

/* Sets the voters of `next`, and the text that shows them. Returns false if there are none. */
static bool read_voters(const struct raft_probe_reading *reading, struct raft_probe_source *next,
                        struct raft_probe_text *text, bool is_line)
{
    struct raft_probe_list list;
    struct raft_probe_voters voters = {.count = 0};
    char shown[RAFT_PROBE_VALUE_BYTES] = "";
    bool is_found = raft_probe_field_list(next->rules.fields[RAFT_RECIPE_VOTERS], text, &list);
    if (next->is_error || (is_line && !is_found)) {
        return false;
    }

    if (is_found) {
        read_names(reading, list.words, &voters, shown);
    }

    for (uint32_t i = 0; i < reading->spec->nodes_count; i++) {
        raft_id id = reading->spec->nodes[i].id;
        if (raft_config_flags(&voters.nodes, id) != 0) {
            raft_text_append(shown, sizeof shown, "%sn%u", shown[0] != 0 ? " " : "", id);
        }
    }
    raft_text_mark_cut(shown, sizeof shown);
    memcpy(next->values[RAFT_RECIPE_VOTERS], shown, sizeof shown);

    next->voters = voters;
    return voters.count > 0;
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
    return read_role(recipe, source->values[RAFT_RECIPE_ROLE], &role) && role != RAFT_ROLE_FOLLOWER;
}

bool raft_probe_take(struct raft_probe_reading *reading, uint32_t index,
                     struct raft_probe_text *text)
{
    const struct raft_recipe *recipe = reading->recipe;
    struct raft_probe_source *source = &reading->sources[index];
    struct raft_probe_source next = *source;
    bool is_line = recipe->probes[index].source == RAFT_RECIPE_FILE;
    uint32_t found = read_values(recipe, &next, text, is_line);

    if (read_voters(reading, &next, text, is_line)) {
        found |= BIT(VOTERS);
    }

    bool has_role = (found & BIT(ROLE)) != 0;
    enum raft_role role = RAFT_ROLE_FOLLOWER;
    uint64_t term = 0;
    update_pairing(&next, source, found, is_line);
    bool says_leader =
        !is_line && next.is_paired && read_role(recipe, next.values[RAFT_RECIPE_ROLE], &role) &&
        role == RAFT_ROLE_LEADER && read_number(recipe, next.values[RAFT_RECIPE_TERM], &term);
    if (says_leader && term != source->led_term) { /* A second answer must confirm it. */
        source->led_term = term;
        return false;
    }

    bool has_term = (found & BIT(TERM)) != 0 && raft_probe_find(reading, RAFT_RECIPE_TERM) == index;
    /* A new role or leader may belong to a new term. So the stored term counts as old, unless this
     * text has the term too and the recipe has a rule for the role. */
    if (is_changed(reading, index, &next, RAFT_RECIPE_ROLE) ||
        is_changed(reading, index, &next, RAFT_RECIPE_LEADER)) {
        reading->is_term_old = !has_term || raft_probe_find(reading, RAFT_RECIPE_ROLE) == NO_PROBE;
    } else if (has_term) {
        reading->is_term_old = false;
    }

    bool stays_follower = !leads_or_campaigns(recipe, source) && !leads_or_campaigns(recipe, &next);
    if (is_line && stays_follower && (source->had & BIT(TERM)) != 0 &&
        is_changed(reading, index, &next, RAFT_RECIPE_TERM)) {
        reading->logs_terms = true;
    }

    /* A line keeps the older values, but not the leader if the line has a role. */
    next.has = found;
    if (is_line) {
        next.has |= source->has & ~(has_role ? BIT(LEADER) : 0);
    }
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
    bool has_value = (read_values(reading->recipe, &next, text, false) & ~BIT(CLUSTER)) != 0;
    bool has_role = has_value && read_role(reading->recipe, next.values[RAFT_RECIPE_ROLE], &role);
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

uint32_t raft_probe_find(const struct raft_probe_reading *reading, enum raft_recipe_rule rule)
{
    uint32_t found = NO_PROBE;
    bool has_role = false; /* in an earlier probe */
    for (uint32_t i = 0; i < reading->recipe->probes_count; i++) {
        struct raft_probe_field *const *fields = reading->sources[i].rules.fields;
        /* For the term, the first probe with a role wins over earlier probes. */
        bool wins = rule == RAFT_RECIPE_TERM && fields[RAFT_RECIPE_ROLE] != NULL && !has_role;
        if (fields[rule] != NULL && (wins || found == NO_PROBE)) {
            found = i;
        }
        has_role |= fields[RAFT_RECIPE_ROLE] != NULL;
    }

    return found;
}

/* Returns the text of a field; NULL = unknown. The leader is "" if the server has none. */
static const char *find_value(const struct raft_probe_reading *reading, enum raft_recipe_rule rule)
{
    uint32_t index = raft_probe_find(reading, rule);
    if (index == NO_PROBE) {
        return NULL;
    }

    const struct raft_probe_source *source = &reading->sources[index];
    if (source->has_failed && (rule == RAFT_RECIPE_ROLE || rule == RAFT_RECIPE_LEADER)) {
        return NULL;
    }

    /* Many servers leave the leader out while they have none. That is assumed only of a server that
     * has named a leader before, or of a raftnode, and not if its role or term is gone too. */
    uint32_t gone = 0;
    for (uint32_t i = 0; i < reading->recipe->probes_count; i++) {
        gone |= reading->sources[i].had & ~reading->sources[i].has & (BIT(ROLE) | BIT(TERM));
    }
    bool is_raftnode_answer = reading->recipe->has_rest && source->has != 0;
    bool can_name_leader = (source->had & BIT(LEADER)) != 0 || is_raftnode_answer;
    bool is_left_out = rule == RAFT_RECIPE_LEADER && can_name_leader && !source->is_error &&
                       gone == 0 && reading->recipe->probes[index].source != RAFT_RECIPE_FILE;

    if ((source->has >> rule & 1) != 0) {
        return source->values[rule];
    }

    return is_left_out ? "" : NULL;
}

const char *raft_probe_other_leader(const struct raft_probe_reading *reading)
{
    const char *leader = find_value(reading, RAFT_RECIPE_LEADER);
    raft_id id = 0;
    bool is_other =
        leader != NULL && strcmp(leader, "0") != 0 && !resolve_name(reading, leader, &id);
    return is_other && !lacks_self(reading) ? leader : NULL;
}

static bool find_number(const struct raft_probe_reading *reading, enum raft_recipe_rule rule,
                        uint64_t *number)
{
    const char *text = find_value(reading, rule);
    *number = 0;
    return text != NULL && read_number(reading->recipe, text, number);
}

/* A server that is no node may have taken the address of a node that has left, so its name matches
 * that node. That is suspected if `leader` is no voter, and some voter is no node. */
static bool may_be_unknown_server(const struct raft_probe_reading *reading, raft_id leader)
{
    uint32_t index = raft_probe_find(reading, RAFT_RECIPE_VOTERS);
    if (index == NO_PROBE) {
        return false;
    }

    const struct raft_probe_voters *voters = &reading->sources[index].voters;
    return leader != 0 && leader != reading->id && voters->count > voters->nodes.count &&
           raft_config_flags(&voters->nodes, leader) == 0;
}

/* Sets core->role and core->leader; each may complete or correct the other. Returns the
 * RAFT_KNOWN_ bits of those that are known. */
static uint32_t conclude_role_and_leader(const struct raft_probe_reading *reading,
                                         struct raft_status *core, bool *is_paired)
{
    const char *role = find_value(reading, RAFT_RECIPE_ROLE);
    const char *leader = find_value(reading, RAFT_RECIPE_LEADER);
    uint32_t role_probe = raft_probe_find(reading, RAFT_RECIPE_ROLE);

    core->role = RAFT_ROLE_FOLLOWER;
    core->leader = 0;
    bool has_role = role != NULL && read_role(reading->recipe, role, &core->role);
    bool has_leader = leader != NULL && resolve_name(reading, leader, &core->leader);

    if (may_be_unknown_server(reading, core->leader)) {
        has_leader = false;
        core->leader = 0;
    }

    *is_paired = has_role && reading->sources[role_probe].is_paired;
    if (role_probe == NO_PROBE) { /* The role follows from the name of the leader. */
        has_role = core->leader != 0;
        core->role = core->leader == reading->id ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
    } else if (role == NULL && reading->recipe->probes[role_probe].source == RAFT_RECIPE_FILE) {
        /* A server may print only changes of its role. If it names another leader, it follows. */
        has_role = core->leader != 0 && core->leader != reading->id &&
                   !reading->sources[role_probe].has_failed;
    } else if (has_role && (core->role != RAFT_ROLE_FOLLOWER || core->leader == reading->id)) {
        /* The role overrules the leader. If a follower names itself, its leader is unknown. */
        has_leader = core->role != RAFT_ROLE_FOLLOWER;
        core->leader = core->role == RAFT_ROLE_LEADER ? reading->id : 0;
    }

    return (has_role ? RAFT_KNOWN_ROLE : 0U) | (has_leader ? RAFT_KNOWN_LEADER : 0U);
}

void raft_probe_conclude(const struct raft_probe_reading *reading, struct raft_node_status *status)
{
    struct raft_status *core = &status->core;
    bool is_paired;
    uint32_t known = conclude_role_and_leader(reading, core, &is_paired);

    /* If no probe has a role, a leader's term comes from the answer that names the leader. Such a
     * "loose" term may be too old: etcd gives the term of its last applied entry. */
    uint32_t role_probe = raft_probe_find(reading, RAFT_RECIPE_ROLE);
    uint32_t term_probe = raft_probe_find(reading, RAFT_RECIPE_TERM);
    bool is_term_loose = role_probe == NO_PROBE && core->role == RAFT_ROLE_LEADER &&
                         term_probe == raft_probe_find(reading, RAFT_RECIPE_LEADER) &&
                         reading->recipe->probes[term_probe].source != RAFT_RECIPE_FILE;

    bool has_term = find_number(reading, RAFT_RECIPE_TERM, &core->term) &&
                    (is_paired || is_term_loose || core->role == RAFT_ROLE_FOLLOWER);
    bool has_commit = find_number(reading, RAFT_RECIPE_COMMIT, &core->commit);
    bool has_applied = find_number(reading, RAFT_RECIPE_APPLIED, &status->applied);
    if (!has_term) {
        core->term = 0;
    }

    known |= (has_term ? RAFT_KNOWN_TERM : 0U) | (has_commit ? RAFT_KNOWN_COMMIT : 0U) |
             (has_applied ? RAFT_KNOWN_APPLIED : 0U);
    status->unknown = RAFT_KNOWN_ALL & ~known;

    if (is_term_loose && has_term) {
        status->unknown |= RAFT_SHM_LOOSE_TERM;
    }

    if (term_probe != NO_PROBE && reading->recipe->probes[term_probe].source == RAFT_RECIPE_FILE &&
        !reading->logs_terms) {
        status->unknown |= RAFT_SHM_SKIPS_TERMS;
    }
}
