/* SPDX-License-Identifier: MIT
 *
 * Checks the grpc steps of a recipe before any server starts. A body is checked by encoding it with
 * sample values for its placeholders.
 */
#include "grpc/steps.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "grpc/message.h"
#include "grpc/status.h"
#include "spec/program.h"
#include "spec/recipe_steps.h"

/* The message types that a method uses, each once. */
struct grpc_types {
    const struct raft_proto_type **list;
    size_t count, room;
};

bool raft_grpc_load_proto(const struct raft_spec *spec, struct raft_proto **proto, char *why,
                          size_t why_bytes)
{
    if (spec->proto[0] != 0) {
        *proto = raft_proto_load(spec->proto, why, why_bytes);
        return *proto != nullptr;
    }

    /* A file that the user has not named may be for something else, so its errors do not count. */
    char path[PATH_MAX];
    *proto =
        raft_spec_find_only_proto(spec, path) ? raft_proto_load(path, why, why_bytes) : nullptr;
    return true;
}

/* Adds the message types of these fields. Returns the first field with an imported type, or
 * nullptr.
 */
static const struct raft_proto_field *add_types(struct grpc_types *types,
                                                const struct raft_proto_field *fields, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (fields[i].kind == RAFT_PROTO_IMPORTED) {
            return &fields[i];
        }

        size_t place = 0;
        while (place < types->count && types->list[place] != fields[i].type) {
            place++;
        }

        if (fields[i].kind == RAFT_PROTO_MESSAGE && place == types->count) {
            types->list = raft_array_reserve(types->list, &types->room, place + 1, sizeof(void *));
            types->list[types->count++] = fields[i].type;
        }
    }
    return nullptr;
}

bool raft_grpc_can_call(const struct raft_proto_method *method, char *why, size_t why_bytes)
{
    if (method->messages[0].is_repeated || method->messages[1].is_repeated) {
        raft_text_format(why, why_bytes, "%s uses a stream, but a grpc step makes only unary calls",
                         method->full_name);
        return false;
    }

    struct grpc_types types = {0};
    const struct raft_proto_field *imported = add_types(&types, method->messages, 2);
    for (size_t i = 0; imported == nullptr && i < types.count; i++) {
        imported = add_types(&types, types.list[i]->fields, types.list[i]->count);
    }
    free(types.list);

    if (imported != nullptr) {
        raft_text_format(
            why, why_bytes,
            "%s uses the imported type %s, but imports are not followed; use a copy of "
            "the .proto file with the imported file appended to it",
            method->full_name, imported->type_name);
    }
    return imported == nullptr;
}

const struct raft_proto_method *raft_grpc_find_method(const struct raft_proto *proto,
                                                      const struct raft_recipe_step *step,
                                                      char *why, size_t why_bytes)
{
    if (proto == nullptr) {
        raft_text_format(why, why_bytes, "a grpc step requires a .proto file; add proto: FILE");
        return nullptr;
    }

    const char *name =
        strchr(step->target, '/') + 1; /* The recipe's parser has checked the form. */
    const struct raft_proto_method *method = nullptr;
    for (size_t i = 0; (method = raft_proto_method_at(proto, i)) != nullptr; i++) {
        if (strcmp(method->full_name, name) == 0) {
            return raft_grpc_can_call(method, why, why_bytes) ? method : nullptr;
        }
    }

    raft_text_format(why, why_bytes, "the .proto file has no method %s; it has", name);
    for (size_t i = 0; (method = raft_proto_method_at(proto, i)) != nullptr; i++) {
        raft_text_append(why, why_bytes, "%s %s", i > 0 ? "," : "", method->full_name);
    }
    raft_text_mark_cut(why, why_bytes);
    return nullptr;
}

static bool check_body(const struct raft_proto_type *type, const struct raft_spec *spec,
                       const struct raft_recipe *recipe, const struct raft_recipe_step *step,
                       char *why, size_t why_bytes)
{
    struct raft_recipe_request request;
    struct raft_buffer message = {0};
    bool is_valid = raft_recipe_sample_request(spec, recipe, step, &request, why, why_bytes) &&
                    raft_grpc_encode(type, (struct raft_span){request.data, request.data_bytes},
                                     &message, why, why_bytes);

    free(message.data);
    raft_recipe_request_finish(&request);
    return is_valid;
}

/* Returns the innermost field that a path names; nullptr = one of them does not exist. Sets
 * *is_whole unless the path goes on into a list or a map. */
static const struct raft_proto_field *follow_path(const struct raft_proto_type *type,
                                                  const char *rule, bool *is_whole, char *why,
                                                  size_t why_bytes)
{
    char path[RAFT_RECIPE_RULE_BYTES];
    raft_text_format(path, sizeof path, "%s", rule + 1);

    const struct raft_proto_field *field = nullptr;
    for (char *rest = path; rest != nullptr; type = field->type) {
        field = raft_grpc_find_field(type, strsep(&rest, "."), why, why_bytes);
        *is_whole = rest == nullptr;
        if (field == nullptr || field->kind != RAFT_PROTO_MESSAGE || field->is_map) {
            break;
        }

        if (field->is_repeated) {
            (void)strsep(&rest, "."); /* Skips the index. */
        }
    }
    return field;
}

/* A path with a misspelled field would never match. Other rules are not checked. */
static bool check_rule(const struct raft_proto_type *type, const char *rule, char *why,
                       size_t why_bytes)
{
    bool is_whole = false;
    return !raft_recipe_is_path(rule) ||
           follow_path(type, rule, &is_whole, why, why_bytes) != nullptr;
}

static bool check_rules(const struct raft_proto_type *type, const struct raft_recipe_step *step,
                        char *why, size_t why_bytes)
{
    for (size_t i = 0; i < RAFT_RECIPE_RULES; i++) {
        if (!check_rule(type, step->rules[i], why, why_bytes)) {
            return false;
        }
    }

    const struct raft_grpc_status *status = raft_grpc_status_named(step->rules[RAFT_RECIPE_OK]);
    if (status != nullptr && !status->is_ok) {
        raft_text_format(why, why_bytes, "the ok rule requires the status OK, so %s cannot match",
                         status->name);
        return false;
    }
    return true;
}

const struct raft_recipe_step *raft_grpc_find_misfit(const struct raft_proto *proto,
                                                     const struct raft_spec *spec,
                                                     const struct raft_recipe *recipe, char *why,
                                                     size_t why_bytes)
{
    const struct raft_recipe_steps steps = raft_recipe_find_steps(recipe, RAFT_RECIPE_GRPC);

    /* The step would send its headers and its data in the clear. */
    if (steps.count > 0 && (recipe->tls_ca[0] != 0 || recipe->tls_cert[0] != 0)) {
        raft_text_format(why, why_bytes, "the recipe has tls, but " RAFT_RECIPE_NO_GRPC_TLS);
        return steps.list[0];
    }

    for (size_t i = 0; i < steps.count; i++) {
        const struct raft_proto_method *method =
            raft_grpc_find_method(proto, steps.list[i], why, why_bytes);
        if (method == nullptr ||
            !check_body(method->messages[0].type, spec, recipe, steps.list[i], why, why_bytes) ||
            !check_rules(method->messages[1].type, steps.list[i], why, why_bytes)) {
            return steps.list[i];
        }
    }
    return nullptr;
}

bool raft_grpc_always_matches(const struct raft_proto *proto, const struct raft_recipe_step *step,
                              enum raft_recipe_rule rule, char *why, size_t why_bytes)
{
    const char *path = step->rules[rule];
    const struct raft_proto_method *method = raft_grpc_find_method(proto, step, why, why_bytes);
    if (method == nullptr || !raft_recipe_is_path(path)) {
        return false;
    }

    bool is_whole = false;
    const struct raft_proto_field *field =
        follow_path(method->messages[1].type, path, &is_whole, why, why_bytes);
    if (field == nullptr || !is_whole) {
        return false;
    }

    const char *name = raft_recipe_rule_name(rule);
    if (field->is_map) {
        raft_text_format(why, why_bytes,
                         "%s: %s matches even an empty map; use a regular expression, such as "
                         "'\"%s\":\\{\"'",
                         name, path, field->name);
        return true;
    }

    if (field->kind != RAFT_PROTO_ENUM || field->is_repeated) {
        return false;
    }

    raft_text_format(why, why_bytes,
                     "%s: %s matches every value of the enum %s; use a regular expression, such as "
                     "'\"%s\":\"NAME\"' with one of",
                     name, path, field->type->name, field->name);
    for (size_t i = 0; i < field->type->count; i++) {
        raft_text_append(why, why_bytes, "%s %s", i > 0 ? "," : "", field->type->fields[i].name);
    }
    raft_text_mark_cut(why, why_bytes);
    return true;
}

bool raft_grpc_is_used(const struct raft_recipe *recipe)
{
    return raft_recipe_find_steps(recipe, RAFT_RECIPE_GRPC).count > 0;
}
