/* SPDX-License-Identifier: MIT
 *
 * The tree of values of a JSON or YAML file: builds, searches, prints and frees it. Reads such a
 * file, and explains common syntax errors.
 */
#include "tree/tree.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "base/input.h"
#include "base/lookalike.h"
#include "base/text.h"
#include "tree/build.h"

enum { SHOWN_BYTES = 48 };

void raft_tree_free(struct raft_tree **tree)
{
    struct raft_tree *at = *tree;
    while (at != nullptr) { /* Without recursion: go down to a leaf, free it, go back up. */
        struct raft_tree *child = at->first;
        if (child != nullptr) {
            at->first = child->next;
            child->next = at; /* the way back up */
            at = child;
        } else {
            struct raft_tree *above = at == *tree ? nullptr : at->next;
            free((char *)at->key);
            free((char *)at->text);
            free(at);
            at = above;
        }
    }

    *tree = nullptr;
}

void raft_tree_move(struct raft_tree *to, struct raft_tree *from, const char *key)
{
    struct raft_tree **source = &from->first;
    while (*source != nullptr && strcmp((*source)->key, key) != 0) {
        source = &(*source)->next;
    }

    struct raft_tree *field = *source;
    if (field == nullptr) {
        return;
    }
    *source = field->next;
    from->count--;

    struct raft_tree **end = &to->first;
    while (*end != nullptr) {
        end = &(*end)->next;
    }
    *end = field;
    field->next = nullptr;
    field->parent = to;
    field->position = to->count++;
}

const struct raft_tree *raft_tree_find(const struct raft_tree *map, const char *key)
{
    const struct raft_tree *at =
        map != nullptr && map->kind == RAFT_TREE_MAP ? map->first : nullptr;
    while (at != nullptr && strcmp(at->key, key) != 0) {
        at = at->next;
    }
    return at;
}

void raft_tree_path(const struct raft_tree *value, char *text, size_t bytes)
{
    const struct raft_tree *chain[RAFT_TREE_DEPTH_MAX + 1];
    uint32_t depth = 0;
    text[0] = 0;

    /* The path is found from the value up to the root, and written the other way round. */
    for (const struct raft_tree *at = value; at->parent != nullptr; at = at->parent) {
        ASSERT(depth <= RAFT_TREE_DEPTH_MAX);
        chain[depth++] = at;
    }

    while (depth > 0) {
        const struct raft_tree *at = chain[--depth];
        char key[SHOWN_BYTES];
        if (at->key == nullptr) {
            raft_text_append(text, bytes, "[%u]", at->position);
        } else {
            raft_text_escape((struct raft_span){at->key, strlen(at->key)}, key, sizeof key);
            raft_text_join(text, bytes, ".", "%s", key);
        }
    }
}

void raft_tree_show(const struct raft_tree *value, char *text, size_t bytes)
{
    char shown[SHOWN_BYTES];
    raft_text_escape((struct raft_span){value->text, value->bytes}, shown, sizeof shown);
    if (value->kind == RAFT_TREE_LIST || value->kind == RAFT_TREE_MAP) {
        snprintf(text, bytes, "a %s", value->kind == RAFT_TREE_LIST ? "list" : "map");
    } else if (value->kind == RAFT_TREE_TEXT) {
        snprintf(text, bytes, "\"%s\"", shown);
    } else {
        snprintf(text, bytes, "%s", value->kind == RAFT_TREE_NULL ? "null" : shown);
    }
}

/* -- building (build.h) -------------------------------------------------------------------------*/

void raft_tree_complain(struct raft_tree_builder *builder, uint32_t line, const char *format, ...)
{
    va_list list;
    if (builder->complaint[0] != 0) {
        return;
    }

    va_start(list, format);
    vsnprintf(builder->complaint, sizeof builder->complaint, format, list);
    va_end(list);
    builder->line = line;
}

static bool may_have_zeros(const struct raft_tree_scalar *scalar)
{
    return scalar->key != nullptr && strcmp(scalar->key, "send") == 0;
}

/* Copies the text of a scalar, and writes each run of zero bytes as {hex:0000}. */
static void copy_text(struct raft_tree *value, const struct raft_tree_scalar *scalar)
{
    struct raft_buffer copy = {0};
    raft_buffer_add(&copy, "", 0);

    for (size_t at = 0; at < scalar->bytes;) {
        size_t bytes = strnlen(scalar->text + at, scalar->bytes - at);
        raft_buffer_add(&copy, scalar->text + at, bytes);
        at += bytes;

        if (at < scalar->bytes) {
            raft_buffer_add(&copy, "{hex:", strlen("{hex:"));
            for (; at < scalar->bytes && scalar->text[at] == 0; at++) {
                raft_buffer_add(&copy, "00", 2);
            }
            raft_buffer_add(&copy, "}", 1);
        }
    }

    value->text = raft_strdup(copy.data); /* The buffer has more room than most texts need. */
    value->bytes = copy.bytes;
    free(copy.data);
}

/* Refuses what exceeds a limit and what neither format allows. */
static void check_value(struct raft_tree_builder *builder, const struct raft_tree_scalar *scalar)
{
    const struct raft_tree *duplicate =
        scalar->key != nullptr ? raft_tree_find(builder->open, scalar->key) : nullptr;
    bool is_container = scalar->kind == RAFT_TREE_LIST || scalar->kind == RAFT_TREE_MAP;
    char key[64] = "";

    if (duplicate != nullptr) {
        raft_text_escape((struct raft_span){scalar->key, strlen(scalar->key)}, key, sizeof key);
        raft_tree_complain(builder, scalar->line, "%s appears twice, first on line %u", key,
                           duplicate->line);
    } else if (scalar->text != nullptr && memchr(scalar->text, 0, scalar->bytes) != nullptr &&
               !may_have_zeros(scalar)) {
        raft_tree_complain(builder, scalar->line, "a string contains a NUL byte");
    } else if (scalar->key != nullptr && builder->open->count == RAFT_TREE_FIELDS_MAX) {
        raft_tree_complain(builder, scalar->line, "more than %d fields in one map",
                           RAFT_TREE_FIELDS_MAX);
    } else if (is_container && builder->depth == RAFT_TREE_DEPTH_MAX) {
        raft_tree_complain(builder, scalar->line, "nested deeper than %d levels",
                           RAFT_TREE_DEPTH_MAX);
    }
}

bool raft_tree_add(struct raft_tree_builder *builder, const struct raft_tree_scalar *scalar)
{
    /* `last` points to the newest value in the open list or map. It is nullptr if this value is the
     * root. */
    struct raft_tree **last = builder->depth > 0 ? &builder->last[builder->depth - 1] : nullptr;

    check_value(builder, scalar);
    if (builder->complaint[0] != 0) {
        return false;
    }

    struct raft_tree *value = raft_calloc(1, sizeof *value);
    value->kind = scalar->kind;
    value->is_plain = scalar->is_plain;
    value->line = scalar->line;
    value->parent = builder->open;
    value->key = scalar->key != nullptr ? raft_strdup(scalar->key) : nullptr;
    copy_text(value, scalar);

    if (last == nullptr) {
        ASSERT(builder->root == nullptr);
        builder->root = value;
    } else {
        struct raft_tree **link = *last != nullptr ? &(*last)->next : &builder->open->first;
        *link = value;
        *last = value;
        value->position = builder->open->count++;
    }

    if (scalar->kind == RAFT_TREE_LIST || scalar->kind == RAFT_TREE_MAP) {
        builder->last[builder->depth++] = nullptr;
        builder->open = value;
    }
    return true;
}

void raft_tree_close(struct raft_tree_builder *builder)
{
    ASSERT(builder->depth > 0);
    builder->depth--;
    builder->open = (struct raft_tree *)builder->open->parent;
}

/* -- reading a file -----------------------------------------------------------------------------*/

static bool ends_with(const char *path, const char *end)
{
    size_t bytes = strlen(path);
    return bytes >= strlen(end) && strcmp(path + bytes - strlen(end), end) == 0;
}

/* Decides by the extension, or else by the first character that is not blank. */
static bool is_json(const char *path, const char *text)
{
    if (ends_with(path, ".json") || ends_with(path, ".yaml") || ends_with(path, ".yml")) {
        return ends_with(path, ".json");
    }

    return text[strspn(text, " \t\r\n")] == '{';
}

/* YAML may begin with a brace too. If the text is neither, `message` keeps the error of the JSON
 * parser only if the first key has the quotes of JSON. */
static enum raft_error retry_as_yaml(struct raft_tree_text text, struct raft_tree **tree,
                                     char *message, size_t message_bytes)
{
    char yaml_message[1024] = "";
    bool is_key_quoted = text.text[strspn(text.text, "{ \t\r\n")] == '"';
    text.is_json = false;
    enum raft_error error = raft_tree_parse(&text, tree, yaml_message, sizeof yaml_message);

    if (error == RAFT_OK || !is_key_quoted) {
        snprintf(message, message_bytes, "%s", yaml_message);
    }
    return error;
}

enum raft_error raft_tree_read(const char *path, struct raft_tree **tree, char *message,
                               size_t message_bytes)
{
    struct raft_tree_text text = {.name = strcmp(path, "-") == 0 ? "standard input" : path};
    char *read = nullptr;

    *tree = nullptr;
    enum raft_error error =
        raft_input_read(path, RAFT_TREE_BYTES_MAX, &read, &text.bytes, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    if (text.bytes == 0) {
        snprintf(message, message_bytes, "%s: the file is empty", text.name);
        error = RAFT_MALFORMED;
    } else {
        text.text = read;
        text.is_json = is_json(path, read);
        error = raft_tree_parse(&text, tree, message, message_bytes);

        /* Without the extension .json, the format was only guessed from the first character. */
        if (error != RAFT_OK && text.is_json && !ends_with(path, ".json")) {
            error = retry_as_yaml(text, tree, message, message_bytes);
        }
    }

    free(read);
    return error;
}

/* Returns a likely cause of a syntax error in `line`, or nullptr: a character that was copied from
 * a document or a web page. It looks in this line and the one before. In earlier lines it looks
 * only right after a colon, because a parser reports a character there much later. */
static const char *find_cause(const char *text, size_t bytes, uint32_t line)
{
    uint32_t at_line = 1;
    for (size_t i = 0; i < bytes && at_line <= line; i++) {
        bool is_suspect = at_line + 1 >= line || (i > 0 && text[i - 1] == ':');
        const char *found = is_suspect ? raft_text_lookalike(text + i) : nullptr;
        if (found != nullptr) {
            return found;
        }

        if (strncmp(text + i, "```", 3) == 0 && (i == 0 || text[i - 1] == '\n')) {
            return "``` is Markdown; remove that line";
        }

        if (text[i] == '\n') {
            at_line++;
        }
    }
    return nullptr;
}

/* If the line has only blanks and tabs up to its end or a comment, removes them from the first tab
 * on. Returns whether there was a tab. */
static bool remove_tabs(char *text, size_t *bytes, uint32_t line)
{
    char *at = text;
    for (uint32_t i = 1; i < line && *at != 0; at++) {
        if (*at == '\n') {
            i++;
        }
    }

    at += strspn(at, " ");
    size_t count = strspn(at, " \t");
    if (count == 0 || strchr("#\n", at[count]) == nullptr) { /* It also finds the NUL at the end. */
        return false;
    }

    *bytes -= count;
    memmove(at, at + count, *bytes + 1 - (size_t)(at - text));
    return true;
}

enum raft_error raft_tree_parse(const struct raft_tree_text *text, struct raft_tree **tree,
                                char *message, size_t message_bytes)
{
    struct raft_tree_builder builder = {.complaint = ""};
    struct raft_span span = {text->text, text->bytes};
    struct raft_input_fault fault;
    char line[16] = "";
    *tree = nullptr;

    if (!raft_input_decode(&span, &fault)) {
        snprintf(message, message_bytes, "%s:%u: %s", text->name, fault.line, fault.text);
        return RAFT_MALFORMED;
    }

    char *copy = raft_malloc(span.bytes + 1);
    memcpy(copy, span.data, span.bytes);
    size_t bytes = raft_input_unify_lines(copy, span.bytes);
    copy[bytes] = 0;

    bool is_read = text->is_json ? raft_tree_from_json(&builder, copy, bytes)
                                 : raft_tree_from_yaml(&builder, copy, bytes);

    /* libyaml refuses tabs in an empty line and before a comment. In a block text they are content,
     * so only a line that it has refused is changed. The limit bounds the time. */
    for (int i = 0;
         i < 1000 && !text->is_json && builder.is_syntax && remove_tabs(copy, &bytes, builder.line);
         i++) {
        raft_tree_free(&builder.root);
        builder = (struct raft_tree_builder){.complaint = ""};
        is_read = raft_tree_from_yaml(&builder, copy, bytes);
    }

    if (is_read && builder.root == nullptr) {
        raft_tree_complain(&builder, 0, "the file has no content");
    }

    *tree = builder.root;
    if (builder.complaint[0] != 0) {
        const char *cause = builder.is_syntax ? find_cause(copy, bytes, builder.line) : nullptr;
        if (builder.line != 0) {
            snprintf(line, sizeof line, ":%u", builder.line);
        }
        snprintf(message, message_bytes, "%s%s: %s%s%s%s", text->name, line, builder.complaint,
                 cause != nullptr ? " (" : "", cause != nullptr ? cause : "",
                 cause != nullptr ? ")" : "");
        raft_tree_free(tree);
    }

    free(copy);
    return builder.complaint[0] != 0 ? RAFT_MALFORMED : RAFT_OK;
}
