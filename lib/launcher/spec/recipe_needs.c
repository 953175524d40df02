/* SPDX-License-Identifier: MIT */
/* Reads the key `needs` of a recipe, and refuses the keys that assume votes beside it. */
#include <string.h>

#include "base/text.h"
#include "spec/needs.h"
#include "spec/recipe_fields.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789_"

static const struct raft_fields_row rows[] = {
    {"like", TEXT((raft_recipe_need, like)), .wanted = "the name of a recipe, such as etcd"},
    {"file", TEXT((raft_recipe_need, file)), .wanted = "a cluster file"},
    {"nodes", RAFT_FIELD_NUMBER, RAFT_FIELD_MEMBER(raft_recipe_need, nodes), .min = 1,
     .max = RAFT_NODES_MAX, .wanted = "a number of nodes", .names_max = true},
};

const struct raft_fields_shape raft_recipe_needs_shape = {.types = RAFT_TYPE_MAP,
                                                          .items = RAFT_TYPE_TEXT | RAFT_TYPE_MAP};

/* The name begins a placeholder and a target, so it must be no other such word. */
static bool is_need_name(const char *name)
{
    size_t bytes = strspn(name, NAME_LETTERS);
    if (name[bytes] != '\0' || bytes > RAFT_SPEC_NEED_NAME_MAX) {
        return false;
    }

    return raft_spec_is_node_name(name) && strcmp(name, "to") != 0 && strcmp(name, "member") != 0 &&
           strcmp(name, "setup") != 0;
}

static void read_need(struct raft_fields *fields, const struct raft_tree *value,
                      struct raft_recipe_need *need)
{
    if (!is_need_name(value->key)) {
        raft_fields_complain(
            fields, value,
            "expected a name such as etcd, of at most %d lowercase letters, digits or _",
            RAFT_SPEC_NEED_NAME_MAX);
        return;
    }

    raft_text_format(need->name, sizeof need->name, "%s", value->key);
    if (value->kind == RAFT_TREE_TEXT) {
        raft_text_format(need->file, sizeof need->file, "%s", value->text);
        return;
    }

    struct raft_fields inner = *fields;
    inner.into = need;
    fields->failed = !raft_fields_read(&inner, value, (struct raft_fields_rows)ROWS(rows));

    if (!fields->failed && need->like[0] == '\0' && need->file[0] == '\0') {
        raft_fields_complain(fields, value,
                             "like or file is missing, as in {like: etcd, nodes: 3}");
    }
}

void raft_recipe_take_needs(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    if (map->kind != RAFT_TREE_MAP || map->count == 0 || map->count > RAFT_SPEC_NEEDS_MAX) {
        raft_fields_expect(fields, map,
                           "a map of 1 to %d clusters, such as {etcd: {like: etcd, nodes: 3}}",
                           RAFT_SPEC_NEEDS_MAX);
    }

    for (const struct raft_tree *at = map->first; !fields->failed && at != nullptr; at = at->next) {
        read_need(fields, at, &recipe->needs[recipe->needs_count++]);
    }
}

static bool has_need(const struct raft_recipe *recipe, const char *name, size_t bytes)
{
    for (uint32_t i = 0; i < recipe->needs_count; i++) {
        if (strlen(recipe->needs[i].name) == bytes &&
            strncmp(recipe->needs[i].name, name, bytes) == 0) {
            return true;
        }
    }

    return false;
}

/* Returns the length of the placeholder such as {etcd.hosts} at this brace; 0 if it is none. */
static size_t measure_placeholder(const char *brace)
{
    const char *dot = brace + 1 + strspn(brace + 1, NAME_LETTERS);
    if (*dot != '.') {
        return 0;
    }

    const char *end = dot + 1 + strspn(dot + 1, NAME_LETTERS);
    return *end == '}' ? (size_t)(end + 1 - brace) : 0;
}

static bool is_mistyped(const struct raft_recipe *recipe, const char *placeholder)
{
    const char *dot = strchr(placeholder, '.');
    bool knows_name = has_need(recipe, placeholder + 1, (size_t)(dot - placeholder - 1));
    bool knows_part = raft_text_starts_with(dot, RAFT_NEEDS_ADDRESSES) ||
                      raft_text_starts_with(dot, RAFT_NEEDS_HOSTS) ||
                      raft_text_starts_with(dot, RAFT_NEEDS_SHARED);

    /* If both halves are unknown, it is another kind of placeholder or the program's own text. */
    return knows_name != knows_part;
}

/* A mistyped placeholder would reach the program as text. */
static void check_placeholders(struct raft_fields *fields, const struct raft_tree *value,
                               const struct raft_recipe *recipe)
{
    for (const char *at = strchr(value->text, '{'); at != nullptr; at = strchr(at + 1, '{')) {
        bool is_variable = at != value->text && at[-1] == '$';
        size_t bytes = measure_placeholder(at);
        if (is_variable || bytes == 0 || !is_mistyped(recipe, at)) {
            continue;
        }

        const char *name = recipe->needs[0].name;
        raft_fields_complain(
            fields, value,
            "unknown placeholder %.*s; expected one such as {%s" RAFT_NEEDS_ADDRESSES
            " or {%s" RAFT_NEEDS_HOSTS,
            (int)bytes, at, name, name);
    }
}

static void refuse_keys(struct raft_fields *fields, const struct raft_tree *map,
                        const char *const *keys)
{
    for (; *keys != nullptr; keys++) {
        const struct raft_tree *value = raft_tree_find(map, *keys);
        if (value != nullptr) {
            raft_fields_complain(fields, value,
                                 "omit this field, because the nodes of a cluster with needs do "
                                 "not vote or share a Raft log");
        }
    }
}

void raft_spec_take_needs(struct raft_fields *fields, const struct raft_tree *root,
                          const struct raft_recipe *recipe)
{
    static const char *const keys[] = {"embedded", "all_vote", "add",     "promote",
                                       "leave",    "remove",   "lookup",  "auto_join",
                                       "removed",  "backup",   "restore", nullptr};
    static const char *const rules[] = {"term",    "leader",    "self",   "commit",
                                        "applied", "digest",    "voters", "learners",
                                        "cluster", "new_group", nullptr};

    const struct raft_tree *needs = raft_tree_find(root, "needs");
    if (needs == nullptr || fields->failed) {
        return;
    }

    if (raft_tree_find(root, "run") == nullptr) {
        raft_fields_complain(fields, needs,
                             "this field requires run, the command of the application");
        return;
    }

    if (!raft_recipe_has_rule(recipe, RAFT_RECIPE_ROLE)) {
        raft_fields_complain(
            fields, needs,
            "this field requires a probe with a role rule, because the leader is "
            "the node that says so; for a service without a leader, omit needs "
            "and use raftctl test and raftctl exec (see raftctl help applications)");
        return;
    }

    refuse_keys(fields, root, keys);
    if (recipe->is_etcd) {
        refuse_keys(fields, root, (const char *const[]){"wire", nullptr});
    }

    const struct raft_tree *probe = raft_tree_find(root, "probe");
    for (const struct raft_tree *at = probe; at != nullptr; at = raft_recipe_find_next(at, probe)) {
        if (at->kind == RAFT_TREE_MAP) {
            refuse_keys(fields, at, rules);
        }
    }

    for (const struct raft_tree *at = root; at != nullptr; at = raft_recipe_find_next(at, root)) {
        check_placeholders(fields, at, recipe);
    }

    struct raft_spec *spec = fields->into;
    spec->needs_count = recipe->needs_count;
    for (uint32_t i = 0; i < recipe->needs_count; i++) {
        raft_text_format(spec->needs[i].name, sizeof spec->needs[i].name, "%s",
                         recipe->needs[i].name);
    }
}
