/* SPDX-License-Identifier: MIT
 *
 * Applies one rule of a recipe to an answer: read_path() for a JSON path, find_last() for a regular
 * expression. field.h explains the rules.
 */
#include "probe/field.h"

#include <stdlib.h>
#include <string.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "spec/recipe.h"
#include "json/scalar.h"

/* A search may use this processor time and memory. It reads the clock after so many steps. Even a
 * simple pattern takes time for each byte, so a long text gets more: 1 s for the largest answer. */
enum { SEARCH_NS = 100000000, BYTE_NS = 450, HEAP_KIB = 16384, STEPS_PER_CHECK = 128 };

struct raft_probe_field {
    uint64_t status;  /* the rule is this HTTP status; 0 = it is another kind */
    pcre2_code *code; /* the rule is this regular expression; nullptr = it is another kind */
    const struct raft_grpc_status *grpc_status; /* the same for a status of gRPC */
    bool is_path;
    char rule[];
};

struct field_search {
    uint64_t steps;
    uint64_t limit_ns;
    uint64_t end_ns; /* processor time; 0 = not set yet */
};

struct raft_probe_field *raft_probe_field_make(const char *rule, char *why, size_t why_bytes)
{
    size_t length = strlen(rule);
    struct raft_probe_field *field = raft_calloc(1, sizeof *field + length + 1);
    int error = 0;
    PCRE2_SIZE offset = 0;
    PCRE2_UCHAR text[120];
    memcpy(field->rule, rule, length + 1);

    bool may_be_status = length == 3 && rule[0] != '0';
    field->is_path = raft_recipe_is_path(rule);
    if (field->is_path || (may_be_status && raft_text_number(rule, &field->status))) {
        return field;
    }

    field->status = 0; /* It may hold a part of a number that was refused. */
    field->code = pcre2_compile((PCRE2_SPTR)rule, length, PCRE2_MULTILINE | PCRE2_AUTO_CALLOUT,
                                &error, &offset, nullptr);

    if (field->code == nullptr) {
        (void)pcre2_get_error_message(error, text, sizeof text); /* It may be cut. */
        (void)snprintf(why, why_bytes, "%s, at character %zu of %s", text, offset, rule);
        raft_probe_field_free(&field);
    }

    return field;
}

struct raft_probe_field *raft_probe_field_make_grpc(const char *rule, char *why, size_t why_bytes)
{
    const struct raft_grpc_status *status = raft_grpc_status_named(rule);
    if (status == nullptr) {
        return raft_probe_field_make(rule, why, why_bytes);
    }

    struct raft_probe_field *field = raft_calloc(1, sizeof *field + 1);
    field->grpc_status = status;
    return field;
}

struct raft_probe_field *raft_probe_field_make_path(const char *path)
{
    struct raft_probe_field *field = raft_calloc(1, sizeof *field + strlen(path) + 1);
    memcpy(field->rule, path, strlen(path) + 1);
    field->is_path = true;
    return field;
}

void raft_probe_field_free(struct raft_probe_field **field)
{
    if (*field != nullptr) {
        pcre2_code_free((*field)->code);
    }
    free(*field);
    *field = nullptr;
}

/* Returns the item of a list or an object that one name of a path selects; nullptr = there is none.
 */
static const struct raft_json *find_item(const struct raft_json *value, const char *name,
                                         size_t length)
{
    char *key = raft_calloc(1, length + 1);
    size_t bytes = 0;
    for (size_t i = 0; i < length; i++) {
        if (name[i] == '\\') {
            const char pair[] = {name[i + 2], name[i + 3], 0};
            key[bytes++] = (char)strtoul(pair, nullptr, 16);
            i += strlen("xHH");
        } else {
            key[bytes++] = name[i];
        }
    }

    uint64_t index = 0;
    bool is_item = raft_json_kind(value) == RAFT_JSON_ARRAY && raft_text_number(key, &index);
    const struct raft_json *item = is_item ? raft_json_at(value, index) : raft_json_get(value, key);
    bool has_zero = strlen(key) < bytes;
    free(key);
    return has_zero ? nullptr : item;
}

/* Returns the value at a path such as ".a.0.b"; nullptr = there is none. */
static const struct raft_json *find_path(const char *path, struct raft_probe_text *text)
{
    struct raft_json_mistake mistake;
    /* An id may be too large for int64_t. The second try reads all numbers as doubles, so equal ids
     * stay equal. */
    if (!text->is_parsed && raft_json_read(text->bytes, true, &text->json, &mistake) != RAFT_OK &&
        raft_json_read(text->bytes, false, &text->json, &mistake) != RAFT_OK) {
        text->json = nullptr;
    }
    text->is_parsed = true;

    const struct raft_json *value = text->json;
    for (size_t length = 0; value != nullptr && *path == '.'; path += 1 + length) {
        length = strcspn(path + 1, ".");
        value = find_item(value, path + 1, length);
    }

    bool is_found = raft_json_kind(value) != RAFT_JSON_NULL;
    text->has_matched |= is_found;
    return is_found ? value : nullptr;
}

/* Returns a value as allocated text. */
static char *write_json(const struct raft_json *value)
{
    const char *string = raft_json_as_string(value);
    char *found = string != nullptr ? strdup(string) : raft_json_text(value);
    size_t digits = found != nullptr ? strspn(found, "0123456789") : 0;
    if (string == nullptr && digits > 0 && strcmp(found + digits, ".0") == 0) {
        found[digits] = 0; /* an integer that was read as a fraction */
    }

    return found;
}

static char *read_path(const char *path, struct raft_probe_text *text)
{
    const struct raft_json *value = find_path(path, text);
    return value != nullptr ? write_json(value) : nullptr;
}

/* The value ends at its first NUL, so that it cannot count as two. */
static void add_value(struct raft_buffer *values, const char *value, size_t bytes)
{
    raft_buffer_add(values, value, strnlen(value, bytes));
    raft_buffer_add(values, "", 1);
}

/* PCRE2 calls this at each step of a search. Ends the search at its limit. PCRE2's own limit
 * begins again at each place in the text, so it does not bound the time. */
static int count_step(pcre2_callout_block *, void *context)
{
    struct field_search *search = context;
    if (++search->steps % STEPS_PER_CHECK != 0) {
        return 0;
    }

    uint64_t now = raft_clock_read(CLOCK_THREAD_CPUTIME_ID);
    if (search->end_ns == 0) {
        search->end_ns = now + search->limit_ns;
    }

    return now < search->end_ns ? 0 : PCRE2_ERROR_CALLOUT;
}

/* Searches the whole text for a pattern. The value of a match is its first group that has matched,
 * or the whole match if the pattern has no group. Returns the value of the last match; its data is
 * nullptr if nothing matches or the search hits a limit. Adds each value to `all` unless it is
 * nullptr.
 */
static struct raft_span find_last(const pcre2_code *code, struct raft_probe_text *answer,
                                  struct raft_buffer *all)
{
    const struct raft_span text = answer->bytes;
    pcre2_match_data *match = pcre2_match_data_create_from_pattern(code, nullptr);
    pcre2_match_context *limits = pcre2_match_context_create(nullptr);
    const char *data = text.bytes > 0 ? text.data : "";
    struct field_search search = {.limit_ns = SEARCH_NS + BYTE_NS * (uint64_t)text.bytes};
    struct raft_span found = {nullptr, 0};
    bool has_failed = false;

    ASSERT(match != nullptr && limits != nullptr);
    pcre2_set_callout(limits, count_step, &search);
    pcre2_set_heap_limit(limits, HEAP_KIB);

    const PCRE2_SIZE *offsets = pcre2_get_ovector_pointer(match); /* pairs of start and end */
    for (size_t from = 0; from <= text.bytes;) {
        uint32_t flags =
            found.data != nullptr ? PCRE2_NOTEMPTY : 0; /* (.*) matches at the end too. */
        int result = pcre2_match(code, (PCRE2_SPTR)data, text.bytes, from, flags, match, limits);
        if (result <= 0) {
            has_failed = result != PCRE2_ERROR_NOMATCH;
            break;
        }

        bool has_group = result > 1; /* `result` counts pairs; the first is the whole match. */
        const PCRE2_SIZE *pair = has_group ? offsets + 2 : offsets;
        while (has_group && pair[0] == PCRE2_UNSET) {
            pair += 2;
        }

        /* \K in a lookahead can put the start after the end. The length then wraps around and
         * exceeds text.bytes. Such a match has no value. */
        found = (struct raft_span){data + pair[0], pair[1] - pair[0]};

        /* After an empty match the search moves on by one byte, or it would never end. */
        from = offsets[1] > from ? offsets[1] : from + 1;
        if (all != nullptr && found.bytes <= text.bytes) {
            add_value(all, found.data, found.bytes);
        }
    }

    pcre2_match_context_free(limits);
    pcre2_match_data_free(match);
    answer->has_hit_limit |= has_failed;
    answer->has_matched |= found.data != nullptr;
    return !has_failed && found.bytes <= text.bytes ? found : (struct raft_span){nullptr, 0};
}

char *raft_probe_field_copy(const struct raft_probe_field *field, struct raft_probe_text *text,
                            size_t *bytes)
{
    if (field != nullptr && field->code != nullptr) {
        struct raft_span found = find_last(field->code, text, nullptr);
        *bytes = found.bytes;
        return found.data != nullptr ? memcpy(raft_calloc(1, *bytes + 1), found.data, *bytes)
                                     : nullptr;
    }

    char *value = nullptr;
    if (field != nullptr && field->grpc_status != nullptr) {
        value =
            field->grpc_status == text->grpc_status ? strdup(field->grpc_status->name) : nullptr;
    } else if (field != nullptr && field->status == 0) {
        value = read_path(field->rule, text);
    } else if (field != nullptr && (long)field->status == text->status) {
        value = strdup(field->rule);
    }

    *bytes = value != nullptr ? strlen(value) : 0;
    return value;
}

char *raft_probe_field_read(const struct raft_probe_field *field, struct raft_probe_text *text)
{
    size_t bytes;
    char *value = raft_probe_field_copy(field, text, &bytes);
    if (value != nullptr && strlen(value) < bytes) { /* It has a zero byte, so it is no text. */
        free(value);
        return nullptr;
    }

    return value;
}

bool raft_probe_field_collect(const struct raft_probe_field *field, struct raft_probe_text *text,
                              struct raft_buffer *values)
{
    if (field->code != nullptr) {
        (void)find_last(field->code, text, values); /* A list may be empty. */
        return !text->has_hit_limit;
    }

    const struct raft_json *list = field->is_path ? find_path(field->rule, text) : nullptr;
    if (raft_json_kind(list) != RAFT_JSON_ARRAY) {
        return false;
    }

    for (size_t i = 0; i < raft_json_count(list); i++) {
        char *value = write_json(raft_json_at(list, i));
        ASSERT(value != nullptr);
        add_value(values, value, strlen(value));
        free(value);
    }
    return true;
}

static bool is_default(const struct raft_json *value)
{
    enum raft_json_kind kind = raft_json_kind(value);
    if (kind == RAFT_JSON_INTEGER || kind == RAFT_JSON_NUMBER) {
        return raft_json_as_number(value) == 0;
    }
    if (kind == RAFT_JSON_STRING) {
        return raft_json_as_string(value)[0] == 0;
    }
    return kind == RAFT_JSON_ARRAY && raft_json_count(value) == 0;
}

bool raft_probe_field_holds(const struct raft_probe_field *field, struct raft_probe_text *text)
{
    /* The response of a remote call shows every field, so a default value means "not set". */
    bool is_path = field != nullptr && field->is_path;
    if (is_path && text->grpc_status != nullptr && is_default(find_path(field->rule, text))) {
        return false;
    }

    size_t bytes;
    char *value = raft_probe_field_copy(field, text, &bytes);
    bool holds = value != nullptr && (field->code != nullptr || strcmp(value, "false") != 0);
    free(value);
    return holds;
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
