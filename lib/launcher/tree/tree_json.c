/* SPDX-License-Identifier: MIT
 *
 * Reads JSON into a tree. jansson (lib/library/json) checks the text and decodes its strings, but
 * does not report the line of a value. So the text is split into its tokens here, which is simple
 * once it is known to be valid.
 */
#include <string.h>

#include "base/assert.h"
#include "tree/build.h"
#include "json/json.h"

#define BLANKS " \t\r\n"

/* Returns the length of the string, number, word, blank or punctuation mark at this place. */
static size_t measure_token(const char *at)
{
    if (at[0] != '"') {
        return strchr(BLANKS ",:[]{}", at[0]) != nullptr ? 1 : strcspn(at, BLANKS ",]}");
    }

    /* The text is valid JSON, so the string has a closing quote. */
    size_t end = 1;
    while (at[end] != '"') {
        end += at[end] == '\\' ? 2 : 1;
    }
    return end + 1;
}

/* Decodes a string. The array `strings` owns the result. */
static const char *decode_string(struct raft_span token, struct raft_json *strings)
{
    /* Without an escape, the string is what stands between its quotes. */
    if (memchr(token.data, '\\', token.bytes) == nullptr) {
        raft_json_add_bytes(strings, nullptr, (const char *)token.data + 1, token.bytes - 2);
    } else {
        struct raft_json *json = nullptr;
        struct raft_json_mistake mistake;
        enum raft_error error = raft_json_read(token, false, &json, &mistake);
        ASSERT(error == RAFT_OK); /* It was read before, with the whole text. */
        raft_json_add(strings, nullptr, json);
    }

    return raft_json_string_at(strings, raft_json_count(strings) - 1);
}

/* Returns the kind of a number, or of the words null, true and false. */
static enum raft_tree_kind find_plain_kind(const char *at, size_t bytes)
{
    if (at[0] == 'n' || at[0] == 't' || at[0] == 'f') {
        return at[0] == 'n' ? RAFT_TREE_NULL : RAFT_TREE_BOOL;
    }

    return strspn(at, "-0123456789") == bytes ? RAFT_TREE_INTEGER : RAFT_TREE_NUMBER;
}

/* Adds all values, in the order of the text. */
static void add_values(struct raft_tree_builder *builder, const char *text, const char *end)
{
    struct raft_json *strings = raft_json_array();
    const char *key = nullptr; /* of the next value */
    uint32_t line = 1;
    for (const char *at = text, *next; at < end && builder->complaint[0] == 0; at = next) {
        size_t bytes = measure_token(at);
        struct raft_tree_scalar value = {.key = key, .line = line};
        next = at + bytes;

        if (*at == '\n') {
            line++;
        }
        if (*at == ']' || *at == '}') {
            raft_tree_close(builder);
        }
        if (strchr(BLANKS ",:]}", *at) != nullptr) {
            continue;
        }

        if (*at == '[' || *at == '{') {
            value.kind = *at == '[' ? RAFT_TREE_LIST : RAFT_TREE_MAP;
        } else if (*at == '"') {
            value.kind = RAFT_TREE_TEXT;
            value.text = decode_string((struct raft_span){at, bytes}, strings);
            value.bytes = strlen(value.text);
        } else {
            value.kind = find_plain_kind(at, bytes);
            value.text = at;
            value.bytes = bytes;
        }

        /* A string before a colon is not a value, but the key of the next one. */
        bool is_key = *at == '"' && next[strspn(next, BLANKS)] == ':';
        key = is_key ? value.text : nullptr;
        if (key == nullptr) {
            (void)raft_tree_add(builder, &value); /* An error ends the loop. */
        }
    }

    raft_json_free(&strings);
}

bool raft_tree_from_json(struct raft_tree_builder *builder, const char *text, size_t bytes)
{
    struct raft_json *json = nullptr;
    struct raft_json_mistake mistake;
    if (raft_json_read((struct raft_span){text, bytes}, false, &json, &mistake) != RAFT_OK) {
        raft_tree_complain(builder, mistake.line, "%s", mistake.text);
        builder->is_syntax = true;
        return false;
    }

    if (raft_json_kind(json) == RAFT_JSON_OBJECT || raft_json_kind(json) == RAFT_JSON_ARRAY) {
        add_values(builder, text, text + bytes);
    } else {
        raft_tree_complain(builder, 1, "a cluster description must begin with a brace {");
    }

    raft_json_free(&json);
    return builder->complaint[0] == 0;
}
