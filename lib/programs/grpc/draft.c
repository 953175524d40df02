/* SPDX-License-Identifier: MIT
 *
 * Drafts put and get from the names in a .proto file. It recognizes three kinds of client service:
 * a method for each operation, one method with a field that selects the operation, and one method
 * that takes a command such as "SET key value".
 *
 * A wrong guess should leave requests unanswered rather than accuse a correct server. So a write
 * never gets a refused rule: "not the leader" is also the answer of a leader that was deposed after
 * appending it. And each request is a new client, so that it is not dropped as a duplicate.
 */
#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include "base/text.h"
#include "grpc/steps.h"

/* Lists of patterns for is_named(). */
#define RAFT_METHODS                                                                               \
    "*vote* *appendentr* *appendlog* *heartbeat* *snapshot* *replicat* *elect* timeoutnow"
#define PUT_NAMES "put* set* write* *put *set *write insert* store* update*"
#define GET_NAMES "get* read* *get *read query* *query lookup* fetch* range"
#define GENERAL_METHODS                                                                            \
    "*client* *command* *request* *operat* exec* submit* propose* apply* handle* process*"
#define OTHER_METHODS "*delete* *remove* *leader* *config* *peer* *member* *forward* *reset *stale*"

#define KEYS       "key k"
#define VALUES     "value val v data"
#define RESULTS    "value val v data result response output reply payload"
#define OPERATIONS "op optype operation* type *type action command cmd method kind"
#define COMMANDS   "command cmd request operation op query data message entry payload"
#define CLIENTS    "client*id clerkid sessionid cid"
#define REQUESTS   "req*id commandid opid uuid id idempotency*"
#define SEQUENCES  "seq* serial* *seq"

#define SUCCESSES "*success* succeed* ok isok committed done accepted ack status result"
#define FAILURES  "*wrongleader *notleader *redirect* err error fail*"
#define ERRORS    "err error err*msg errormessage"
#define CODES     "code ret *code status"
#define FOUND     "found isfound keyfound exist* keyexists hasvalue present"

/* Masks of enum raft_proto_kind. */
enum {
    STRING = 1 << RAFT_PROTO_STRING,
    BOOL = 1 << RAFT_PROTO_BOOL,
    ENUM = 1 << RAFT_PROTO_ENUM,
    MESSAGE = 1 << RAFT_PROTO_MESSAGE,
    INTEGER = 1 << RAFT_PROTO_SIGNED | 1 << RAFT_PROTO_ZIGZAG | 1 << RAFT_PROTO_UNSIGNED,
    DATA = STRING | INTEGER | 1 << RAFT_PROTO_BYTES
};

/* The members of a JSON object, without its braces. */
struct draft_body {
    char text[RAFT_RECIPE_TEXT_BYTES];
};

/* Regular expressions for what a response says about its request; "" = it cannot say that. */
struct draft_signs {
    char success[RAFT_RECIPE_RULE_BYTES];
    char failure[RAFT_RECIPE_RULE_BYTES]; /* for a reason other than a missing key */
};

/* -- names ------------------------------------------------------------------------------------- */

/* Returns the position of the first pattern that matches, ignoring case and underscores, or
 * SIZE_MAX. The patterns are separated by spaces. */
static size_t rank_name(const char *name, const char *patterns)
{
    char plain[RAFT_PROTO_NAME_BYTES] = "";
    for (size_t bytes = 0; *name != 0 && bytes + 1 < sizeof plain; name++) {
        if (*name != '_') {
            plain[bytes++] = (char)tolower((unsigned char)*name);
        }
    }

    char list[256];
    char *rest = list;
    raft_text_format(list, sizeof list, "%s", patterns);
    for (size_t rank = 0; rest != nullptr; rank++) {
        if (fnmatch(strsep(&rest, " "), plain, 0) == 0) {
            return rank;
        }
    }
    return SIZE_MAX;
}

static bool is_named(const char *name, const char *patterns)
{
    return rank_name(name, patterns) != SIZE_MAX;
}

static bool has_kind(const struct raft_proto_field *field, unsigned kinds)
{
    return !field->is_repeated && (kinds >> field->kind & 1) != 0;
}

/* Returns the field of these kinds, or the value of an enum, that matches the earliest pattern. */
static const struct raft_proto_field *find(const struct raft_proto_type *type, unsigned kinds,
                                           const char *patterns)
{
    const struct raft_proto_field *best = nullptr;
    size_t best_rank = SIZE_MAX;
    for (size_t i = 0; i < type->count; i++) {
        size_t rank = rank_name(type->fields[i].name, patterns);
        if (rank < best_rank && (type->is_enum || has_kind(&type->fields[i], kinds))) {
            best = &type->fields[i];
            best_rank = rank;
        }
    }
    return best;
}

static const char *name_of(const struct raft_proto_method *method)
{
    return strchr(method->path, '/') + 1;
}

static bool is_of_raft(const struct raft_proto_method *method)
{
    return is_named(name_of(method), RAFT_METHODS);
}

/* -- requests ---------------------------------------------------------------------------------- */

static void add_member(struct draft_body *body, const struct raft_proto_field *field,
                       const char *value)
{
    raft_text_join(body->text, sizeof body->text, ", ", "\"%s\": \"%s\"", field->name, value);
}

static void add_identity(struct draft_body *body, const struct raft_proto_type *type)
{
    const struct raft_proto_field *client = find(type, STRING | INTEGER, CLIENTS);
    const struct raft_proto_field *request = find(type, STRING | INTEGER, REQUESTS);
    const struct raft_proto_field *sequence = find(type, STRING | INTEGER, SEQUENCES);

    if (client != nullptr) {
        add_member(body, client, "{request_number}");
    }
    if (request != nullptr) {
        add_member(body, request, "{request_number}");
    }
    if (sequence != nullptr) {
        add_member(body, sequence, client != nullptr ? "1" : "{request_number}");
    }
}

/* Returns false if no field selects the operation. */
static bool add_operation(struct draft_body *body, const struct raft_proto_method *method,
                          const struct raft_proto_type *type, bool is_put)
{
    const struct raft_proto_field *field = find(type, STRING | ENUM, OPERATIONS);
    if (field == nullptr) {
        return false;
    }

    if (field->kind == RAFT_PROTO_STRING) {
        const char *put = is_named(name_of(method), "putappend") ? "Put" : "SET";
        add_member(body, field, is_put ? put : "GET");
        return true;
    }

    const struct raft_proto_field *constant = find(field->type, 0, is_put ? PUT_NAMES : GET_NAMES);
    if (constant != nullptr) {
        add_member(body, field, constant->name);
    }
    return constant != nullptr;
}

/* Adds the key and the value to a message. is_selected: a name has told the server the operation
 * already. Returns false if the message cannot express the operation. */
static bool add_arguments(struct draft_body *body, const struct raft_proto_method *method,
                          const struct raft_proto_type *type, bool is_put, bool is_selected)
{
    const struct raft_proto_field *key = find(type, DATA, KEYS);
    const struct raft_proto_field *value = find(type, DATA, VALUES);
    const struct raft_proto_field *command = find(type, STRING, COMMANDS);

    if (key == nullptr && command != nullptr) {
        add_member(body, command, is_put ? "SET {key} {value}" : "GET {key}");
        return true;
    }

    /* The only argument of a plain read is the key, whatever its name is. */
    if (key == nullptr && type->count == 1 && is_named(name_of(method), "get read getval*")) {
        key = find(type, DATA, "*");
    }

    if (key == nullptr || (is_put && value == nullptr)) {
        return false;
    }

    /* A method that only takes a key and a value writes, whatever its name is. */
    if (!add_operation(body, method, type, is_put) && !is_selected && !is_put) {
        return false;
    }

    add_member(body, key, key->kind == RAFT_PROTO_BYTES ? "{key64}" : "{key}");
    if (is_put) {
        add_member(body, value, value->kind == RAFT_PROTO_BYTES ? "{value64}" : "{value}");
    }
    return true;
}

static bool write_body(struct draft_body *body, const struct raft_proto_method *method, bool is_put)
{
    const struct raft_proto_type *type = method->messages[0].type;
    const char *verbs = is_put ? PUT_NAMES : GET_NAMES;
    bool is_selected = is_named(name_of(method), verbs);

    add_identity(body, type);
    if (add_arguments(body, method, type, is_put, is_selected)) {
        return true;
    }

    /* The arguments may be in a nested message, or in the branch of a oneof. */
    const struct raft_proto_field *branch = find(type, MESSAGE, verbs);
    const struct raft_proto_field *nested = branch != nullptr ? branch : find(type, MESSAGE, "*");
    if (nested == nullptr) {
        return false;
    }

    struct draft_body inner = {""};
    is_selected |= add_operation(body, method, type, is_put) || branch != nullptr;
    add_identity(&inner, nested->type);
    if (!add_arguments(&inner, method, nested->type, is_put, is_selected)) {
        return false;
    }

    raft_text_join(body->text, sizeof body->text, ", ", "\"%s\": {%s}", nested->name, inner.text);
    return true;
}

/* -- responses --------------------------------------------------------------------------------- */

/* The fields must be added in the order of the response. */
static void add_sign(struct draft_signs *signs, const struct raft_proto_field *field,
                     const char *success, const char *failure)
{
    raft_text_join(signs->success, sizeof signs->success, ".*", "\"%s\":%s", field->name, success);
    raft_text_join(signs->failure, sizeof signs->failure, "|", "\"%s\":%s", field->name, failure);
}

static void add_enum_sign(struct draft_signs *signs, const struct raft_proto_field *field)
{
    const struct raft_proto_field *ok =
        find(field->type, 0, "ok success *ok *success* *noerror *none");
    const struct raft_proto_field *missing = find(field->type, 0, "*nokey *notfound *notexist*");
    if (ok == nullptr) {
        return;
    }

    char success[RAFT_RECIPE_RULE_BYTES];
    char failure[RAFT_RECIPE_RULE_BYTES];
    raft_text_format(success, sizeof success, "\"%s\"", ok->name);
    raft_text_format(failure, sizeof failure, "(?!%s", success);
    if (missing != nullptr) {
        raft_text_append(failure, sizeof failure, "|\"%s\"", missing->name);
    }
    raft_text_append(failure, sizeof failure, ")");

    add_sign(signs, field, success, failure);
}

/* For a response without a flag for its success. */
static struct draft_signs find_signs(const struct raft_proto_type *type)
{
    struct draft_signs signs = {"", ""};
    for (size_t i = 0; i < type->count; i++) {
        const struct raft_proto_field *field = &type->fields[i];
        if (has_kind(field, ENUM)) {
            add_enum_sign(&signs, field);
        } else if (has_kind(field, BOOL) && is_named(field->name, FAILURES)) {
            add_sign(&signs, field, "false", "true");
        } else if (has_kind(field, BOOL) && is_named(field->name, "isleader leader")) {
            add_sign(&signs, field, "true", "false");
        } else if (has_kind(field, INTEGER) && is_named(field->name, CODES)) {
            add_sign(&signs, field, "(0|200)\\b", "(?!0|200|404)");
        } else if (has_kind(field, STRING) && is_named(field->name, ERRORS)) {
            add_sign(&signs, field, "\"(OK)?\"", "\"(?!\"|OK|[^\"]*[Kk]ey)");
        }
    }
    return signs;
}

static void write_put_rules(const struct raft_proto_type *type, char *text, size_t bytes)
{
    const struct draft_signs signs = find_signs(type);
    const struct raft_proto_field *flag = find(type, BOOL, SUCCESSES);
    if (flag == nullptr && signs.success[0] == 0) {
        flag = find(type, BOOL, "*");
    }
    if (flag == nullptr) {
        flag = find(type, MESSAGE, "success ok");
    }

    if (flag != nullptr) {
        raft_text_append(text, bytes, "ok: .%s", flag->name);
    } else if (signs.success[0] != 0) {
        raft_text_append(text, bytes, "ok: '%s'", signs.success);
    } else if (find(type, STRING | ENUM | MESSAGE, "status result message msg re* err*") !=
                   nullptr ||
               find(type, DATA | MESSAGE, "*leader*") != nullptr) {
        /* The response seems able to report a failure, so the status alone proves nothing. */
        raft_text_append(text, bytes, "ok: '(?i):\"(ok|success|done|committed)'");
    } else {
        raft_text_append(text, bytes, "ok: OK");
    }
}

/* Finds the value in a response or in a message inside it, and appends its rule. */
static const struct raft_proto_field *write_value_rule(const struct raft_proto_type *type,
                                                       char *text, size_t bytes)
{
    const struct raft_proto_field *value = find(type, DATA, RESULTS " message");
    if (value != nullptr) {
        raft_text_append(text, bytes, "value: .%s", value->name);
        return value;
    }

    for (size_t i = 0; i < type->count; i++) {
        const struct raft_proto_field *outer = &type->fields[i];
        bool is_message = outer->kind == RAFT_PROTO_MESSAGE && !outer->is_map;
        value = is_message ? find(outer->type, DATA, VALUES) : nullptr;
        if (value != nullptr) {
            raft_text_append(text, bytes, "value: .%s%s.%s", outer->name,
                             outer->is_repeated ? ".0" : "", value->name);
            return value;
        }
    }
    return nullptr;
}

static bool write_get_rules(const struct raft_proto_type *type, char *text, size_t bytes)
{
    const struct raft_proto_field *value = write_value_rule(type, text, bytes);
    if (value == nullptr) {
        return false;
    }
    if (value->kind == RAFT_PROTO_BYTES) {
        raft_text_append(text, bytes, ", base64: true");
    }

    struct draft_signs signs = find_signs(type);
    const struct raft_proto_field *flag = find(type, BOOL, SUCCESSES);
    const struct raft_proto_field *found = find(type, BOOL, FOUND);
    bool is_always_present =
        !value->is_optional && raft_proto_find_number(type, value->number) == value;

    raft_text_append(text, bytes, ", missing: '^NOT_FOUND|");
    if (found != nullptr) {
        raft_text_append(text, bytes, "\"%s\":false", found->name);
    } else if (is_always_present) {
        raft_text_append(text, bytes, "\"%s\":%s", value->name,
                         has_kind(value, INTEGER) ? "0" : "\"\"");
    } else {
        raft_text_append(text, bytes, "^\\{(?!.*\"%s\":)", value->name);
    }

    /* A response with only a flag and a value cannot name the leader, so each node serves reads,
     * and the flag says whether the key exists. */
    if (flag != nullptr && type->count == 2) {
        raft_text_append(text, bytes, "|\"%s\":false", flag->name);
    } else if (flag != nullptr && has_kind(value, DATA & ~INTEGER) &&
               is_named(value->name, "val* v")) {
        /* Some servers set the flag only for writes, so a response with a value is no refusal. A
         * field with a vaguer name, such as "data", may hold the text of an error. */
        raft_text_format(signs.failure, sizeof signs.failure, "^(?!.*\"%s\":\"[^\"]).*\"%s\":false",
                         value->name, flag->name);
    } else if (flag != nullptr) {
        raft_text_format(signs.failure, sizeof signs.failure, "\"%s\":false", flag->name);
    }
    raft_text_append(text, bytes, "'");

    if (signs.failure[0] != 0) {
        raft_text_append(text, bytes, ", refused: '%s'", signs.failure);
    }
    return true;
}

/* -- methods ----------------------------------------------------------------------------------- */

static bool shares_service_with_raft(const struct raft_proto *proto,
                                     const struct raft_proto_method *method)
{
    size_t bytes = (size_t)(name_of(method) - method->path);
    const struct raft_proto_method *other = nullptr;
    for (size_t i = 0; (other = raft_proto_method_at(proto, i)) != nullptr; i++) {
        if (is_of_raft(other) && strncmp(other->path, method->path, bytes) == 0) {
            return true;
        }
    }
    return false;
}

static bool write_step(const struct raft_proto_method *method, const char *port, bool is_put,
                       char *text, size_t bytes)
{
    char why[256];
    struct draft_body body = {""};
    if (!raft_grpc_can_call(method, why, sizeof why) || !write_body(&body, method, is_put)) {
        return false;
    }

    raft_text_format(text, bytes, "{grpc: '%s/%s', body: '{%s}', ", port, method->full_name,
                     body.text);
    if (is_put) {
        write_put_rules(method->messages[1].type, text, bytes);
    } else if (!write_get_rules(method->messages[1].type, text, bytes)) {
        return false;
    }

    raft_text_append(text, bytes, "}");
    return true;
}

/* A lower rank is better: the name of the operation, then a general name. SIZE_MAX = neither. */
static size_t rank_method(const struct raft_proto_method *method, bool is_put)
{
    const char *name = name_of(method);
    if (is_of_raft(method) || is_named(name, OTHER_METHODS) ||
        is_named(name, is_put ? GET_NAMES : PUT_NAMES)) {
        return SIZE_MAX;
    }

    return rank_name(name, is_put ? "put set " PUT_NAMES " " GENERAL_METHODS
                                  : "get " GET_NAMES " " GENERAL_METHODS);
}

static void choose_step(const struct raft_proto *proto, bool has_port2, bool is_put,
                        struct raft_grpc_draft *draft)
{
    size_t best_rank = SIZE_MAX;
    bool is_best_served = true; /* so that a method without a rank never wins a tie */
    const struct raft_proto_method *method = nullptr;
    for (size_t i = 0; (method = raft_proto_method_at(proto, i)) != nullptr; i++) {
        size_t rank = rank_method(method, is_put);
        if (rank > best_rank) {
            continue;
        }

        /* The nodes certainly serve Raft's own service. Another one may belong to a front end. */
        bool is_served = shares_service_with_raft(proto, method);
        if (rank == best_rank && (is_best_served || !is_served)) {
            continue;
        }

        char text[sizeof draft->put] = "";
        bool has_own_port = has_port2 && !is_served;
        if (write_step(method, has_own_port ? "{port2}" : "{port}", is_put, text, sizeof text)) {
            memcpy(is_put ? draft->put : draft->get, text, sizeof text);
            best_rank = rank;
            is_best_served = is_served;
        }
    }
}

void raft_grpc_draft(const struct raft_proto *proto, bool has_port2, struct raft_grpc_draft *draft)
{
    memset(draft, 0, sizeof *draft);
    choose_step(proto, has_port2, true, draft);
    choose_step(proto, has_port2, false, draft);

    const struct raft_proto_method *method = nullptr;
    for (size_t i = 0; (method = raft_proto_method_at(proto, i)) != nullptr; i++) {
        if (!is_of_raft(method)) {
            raft_text_join(draft->methods, sizeof draft->methods, ", ", "%s", method->full_name);
        }
    }
    raft_text_mark_cut(draft->methods, sizeof draft->methods);
}
