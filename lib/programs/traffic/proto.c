/* SPDX-License-Identifier: MIT
 *
 * Reads the messages, enums and services of a .proto file. A "statement" is the list of words
 * before a semicolon or a brace; all other punctuation is dropped. protoc has checked the syntax
 * already.
 */
#include "traffic/proto.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/input.h"
#include "base/text.h"

enum { FILE_BYTES_MAX = 256 << 10, WORDS_MAX = 8, BLOCKS_MAX = 16 };

struct raft_proto {
    struct raft_proto_type *types;
    size_t types_count, types_room;
    struct raft_proto_method *methods;
    size_t methods_count, methods_room;
    char package[RAFT_PROTO_NAME_BYTES]; /* of the definitions that are being read */
    size_t first_type, first_method;     /* of the file that is being read */
    size_t oneofs_count;
};

static const struct {
    const char *name;
    enum raft_proto_kind kind;
    enum raft_proto_wire wire;
    unsigned bits;
} scalars[] = {
    {"bool", RAFT_PROTO_BOOL, RAFT_PROTO_VARINT, 64},
    {"int32", RAFT_PROTO_SIGNED, RAFT_PROTO_VARINT, 32},
    {"int64", RAFT_PROTO_SIGNED, RAFT_PROTO_VARINT, 64},
    {"sfixed32", RAFT_PROTO_SIGNED, RAFT_PROTO_FIXED32, 32},
    {"sfixed64", RAFT_PROTO_SIGNED, RAFT_PROTO_FIXED64, 64},
    {"sint32", RAFT_PROTO_ZIGZAG, RAFT_PROTO_VARINT, 32},
    {"sint64", RAFT_PROTO_ZIGZAG, RAFT_PROTO_VARINT, 64},
    {"uint32", RAFT_PROTO_UNSIGNED, RAFT_PROTO_VARINT, 32},
    {"uint64", RAFT_PROTO_UNSIGNED, RAFT_PROTO_VARINT, 64},
    {"fixed32", RAFT_PROTO_UNSIGNED, RAFT_PROTO_FIXED32, 32},
    {"fixed64", RAFT_PROTO_UNSIGNED, RAFT_PROTO_FIXED64, 64},
    {"float", RAFT_PROTO_REAL, RAFT_PROTO_FIXED32, 32},
    {"double", RAFT_PROTO_REAL, RAFT_PROTO_FIXED64, 64},
    {"string", RAFT_PROTO_STRING, RAFT_PROTO_LENGTH, 0},
    {"bytes", RAFT_PROTO_BYTES, RAFT_PROTO_LENGTH, 0},
};

static const struct raft_proto_type empty_type = {.name = "Empty", .package = "google.protobuf"};

struct statement {
    char words[WORDS_MAX][RAFT_PROTO_NAME_BYTES];
    size_t count;
    char end; /* ';', '{', '}', or 0 at the end of the text */
};

/* What a pair of braces belongs to. */
struct proto_block {
    enum { OTHER, TYPE, ONEOF, SERVICE } kind;
    size_t type; /* of TYPE and ONEOF: its place in the list */
    char name[RAFT_PROTO_NAME_BYTES];
};

static bool is_word(const struct statement *statement, size_t i, const char *word)
{
    return strcmp(statement->words[i], word) == 0;
}

/* Skips a comment, a string, or one other character. */
static const char *skip(const char *at)
{
    if (at[0] == '/' && at[1] == '/') {
        return at + strcspn(at, "\n");
    }

    if (at[0] == '/' && at[1] == '*') {
        const char *end = strstr(at + 2, "*/");
        return end != nullptr ? end + 2 : at + strlen(at);
    }

    if (*at == '"' || *at == '\'') {
        char quote = *at++;
        while (*at != 0 && *at != quote) {
            at += at[0] == '\\' && at[1] != 0 ? 2 : 1;
        }
    }

    return *at != 0 ? at + 1 : at;
}

static const char *read_statement(const char *at, struct statement *statement)
{
    int brackets = 0; /* around the options of a field */
    *statement = (struct statement){.count = 0};
    while (*at != 0 && (brackets > 0 || strchr(";{}", *at) == nullptr)) {
        int bytes = *at == '-' ? 1 : 0; /* The value of an enum may be negative. */
        while (isalnum((unsigned char)at[bytes]) || at[bytes] == '_' || at[bytes] == '.') {
            bytes++;
        }

        if (*at == '[') {
            brackets++;
        } else if (*at == ']') {
            brackets--;
        } else if (bytes > 0 && brackets == 0 && statement->count < WORDS_MAX) {
            (void)snprintf(statement->words[statement->count++], RAFT_PROTO_NAME_BYTES, "%.*s",
                           bytes, at);
        }

        at = bytes > 0 ? at + bytes : skip(at);
    }

    statement->end = *at;
    return skip(at);
}

/* The earlier types may move. */
static struct raft_proto_type *add_type(struct raft_proto *proto, const char *name)
{
    proto->types = raft_array_reserve(proto->types, &proto->types_room, proto->types_count + 1,
                                      sizeof *proto->types);
    struct raft_proto_type *type = &proto->types[proto->types_count++];

    raft_text_format(type->name, sizeof type->name, "%s", name);
    return type;
}

/* Defines the message for an entry of map<KEY, VALUE>, under a name that no file can use. */
static void add_map_entry(struct raft_proto *proto, const char *scope,
                          const struct statement *statement, struct raft_proto_field *map)
{
    char name[RAFT_PROTO_NAME_BYTES];
    raft_text_format(map->type_name, sizeof map->type_name, "#%zu", proto->types_count);
    raft_text_format(name, sizeof name, "%s.%s", scope, map->type_name);

    struct raft_proto_type *entry = add_type(proto, name);
    entry->count = 2;
    entry->fields = raft_calloc(entry->count, sizeof *entry->fields);
    entry->fields[0] = (struct raft_proto_field){.name = "key", .number = 1};
    entry->fields[1] = (struct raft_proto_field){.name = "value", .number = 2};
    memcpy(entry->fields[0].type_name, statement->words[1], RAFT_PROTO_NAME_BYTES);
    memcpy(entry->fields[1].type_name, statement->words[2], RAFT_PROTO_NAME_BYTES);
}

/* [LABEL] TYPE NAME = NUMBER, or in an enum NAME = NUMBER. */
static void add_field(struct raft_proto *proto, const struct proto_block *block,
                      const struct statement *statement)
{
    struct raft_proto_type *type = &proto->types[block->type];
    size_t count = statement->count;
    if (count < (type->is_enum ? 2 : 3) || is_word(statement, 0, "option") ||
        is_word(statement, 0, "reserved") || is_word(statement, 0, "extensions")) {
        return;
    }

    type->fields =
        raft_array_reserve(type->fields, &type->room, type->count + 1, sizeof *type->fields);
    struct raft_proto_field *field = &type->fields[type->count++];

    memcpy(field->name, statement->words[count - 2], sizeof field->name);
    if (!type->is_enum) {
        memcpy(field->type_name, statement->words[count - 3], sizeof field->type_name);
    }

    field->number = strtoull(statement->words[count - 1], nullptr, 0);
    field->oneof = block->kind == ONEOF ? proto->oneofs_count : 0;
    field->is_map = !type->is_enum && is_word(statement, 0, "map");
    field->is_repeated = field->is_map || is_word(statement, 0, "repeated");
    field->is_optional = field->oneof != 0 || is_word(statement, 0, "optional");

    if (field->is_map) {
        add_map_entry(proto, type->name, statement, field);
    }
}

/* rpc NAME ([stream] TYPE) returns ([stream] TYPE) */
static void add_method(struct raft_proto *proto, const char *service,
                       const struct statement *statement)
{
    proto->methods = raft_array_reserve(proto->methods, &proto->methods_room,
                                        proto->methods_count + 1, sizeof *proto->methods);
    struct raft_proto_method *method = &proto->methods[proto->methods_count++];

    raft_text_format(method->path, sizeof method->path, "%s/%s", service, statement->words[1]);
    for (size_t i = 0, word = 2; i < 2; i++, word += 2) {
        if (is_word(statement, word, "stream")) {
            method->messages[i].is_repeated = true;
            word++;
        }
        memcpy(method->messages[i].type_name, statement->words[word], RAFT_PROTO_NAME_BYTES);
    }
}

static struct proto_block open_block(struct raft_proto *proto, const struct proto_block *outer,
                                     const struct statement *statement)
{
    struct proto_block block = {.kind = OTHER, .type = outer->type};
    if (outer->kind == TYPE) {
        raft_text_append(block.name, sizeof block.name, "%s.", outer->name);
    }
    raft_text_append(block.name, sizeof block.name, "%s", statement->words[1]);

    if (is_word(statement, 0, "service")) {
        block.kind = SERVICE;
    } else if (is_word(statement, 0, "oneof") && outer->kind == TYPE) {
        block.kind = ONEOF;
        proto->oneofs_count++;
    } else if (is_word(statement, 0, "message") || is_word(statement, 0, "enum")) {
        block.kind = TYPE;
        block.type = proto->types_count;
        add_type(proto, block.name)->is_enum = is_word(statement, 0, "enum");
    }

    return block;
}

/* Gives the definitions of a file their package, which may be declared after them. */
static void end_file(struct raft_proto *proto)
{
    const char *package = proto->package;
    while (proto->first_type < proto->types_count) {
        memcpy(proto->types[proto->first_type++].package, package, RAFT_PROTO_NAME_BYTES);
    }

    while (proto->first_method < proto->methods_count) {
        struct raft_proto_method *method = &proto->methods[proto->first_method++];
        memcpy(method->package, package, RAFT_PROTO_NAME_BYTES);
        raft_text_format(method->full_name, sizeof method->full_name, "%s%s%s", package,
                         package[0] != 0 ? "." : "", method->path);
    }

    proto->package[0] = 0;
}

/* Reads a statement outside of all braces. In concatenated files, a syntax or a second package
 * begins the next file. */
static void read_header(struct raft_proto *proto, const struct statement *statement)
{
    bool is_package = is_word(statement, 0, "package");
    if (is_word(statement, 0, "syntax") || (is_package && proto->package[0] != 0)) {
        end_file(proto);
    }

    if (is_package) {
        memcpy(proto->package, statement->words[1], sizeof proto->package);
    }
}

/* name: "package.Outer.Inner" */
static bool has_full_name(const struct raft_proto_type *type, const char *name)
{
    size_t bytes = strlen(type->package);
    if (bytes == 0) {
        return strcmp(name, type->name) == 0;
    }

    return strncmp(name, type->package, bytes) == 0 && name[bytes] == '.' &&
           strcmp(name + bytes + 1, type->name) == 0;
}

/* Looks for a type from the innermost scope outwards. A leading dot means the outermost scope. */
static const struct raft_proto_type *find_type(const struct raft_proto *proto, const char *scope,
                                               const char *name)
{
    size_t bytes = name[0] == '.' ? 0 : strlen(scope);
    for (;;) {
        char joined[3 * RAFT_PROTO_NAME_BYTES];
        raft_text_format(joined, sizeof joined, "%.*s.%s", (int)bytes, scope, name);
        const char *full_name = joined + strspn(joined, ".");

        for (size_t i = 0; i < proto->types_count; i++) {
            if (has_full_name(&proto->types[i], full_name)) {
                return &proto->types[i];
            }
        }

        if (bytes == 0) {
            return has_full_name(&empty_type, full_name) ? &empty_type : nullptr;
        }

        const char *dot = memrchr(scope, '.', bytes);
        bytes = dot != nullptr ? (size_t)(dot - scope) : 0;
    }
}

/* Looks for a type regardless of its package. The user may have pasted it from an imported file,
 * which is a good enough guess for a summary. */
static const struct raft_proto_type *guess_type(const struct raft_proto *proto, const char *name)
{
    for (const char *at = name; at != nullptr; at = strchr(at, '.')) {
        at += strspn(at, ".");
        for (size_t i = 0; i < proto->types_count; i++) {
            if (strcmp(proto->types[i].name, at) == 0) {
                return &proto->types[i];
            }
        }
    }

    return nullptr;
}

static void resolve(const struct raft_proto *proto, const char *scope,
                    struct raft_proto_field *field)
{
    for (size_t i = 0; i < sizeof scalars / sizeof scalars[0]; i++) {
        if (strcmp(field->type_name, scalars[i].name) == 0) {
            field->kind = scalars[i].kind;
            field->wire = scalars[i].wire;
            field->bits = scalars[i].bits;
            return;
        }
    }

    field->type = find_type(proto, scope, field->type_name);
    if (field->type == nullptr) {
        field->kind = RAFT_PROTO_IMPORTED;
        field->type = guess_type(proto, field->type_name);
    } else if (field->type->is_enum) {
        field->kind = RAFT_PROTO_ENUM;
        field->wire = RAFT_PROTO_VARINT;
        field->bits = 32;
    } else {
        field->kind = RAFT_PROTO_MESSAGE;
        field->wire = RAFT_PROTO_LENGTH;
    }
}

static void resolve_all(struct raft_proto *proto)
{
    for (size_t i = 0; i < proto->types_count; i++) {
        struct raft_proto_type *type = &proto->types[i];
        char scope[2 * RAFT_PROTO_NAME_BYTES];
        raft_text_format(scope, sizeof scope, "%s.%s", type->package, type->name);

        for (size_t k = 0; k < type->count && !type->is_enum; k++) {
            resolve(proto, scope, &type->fields[k]);
        }
    }

    for (size_t i = 0; i < proto->methods_count; i++) {
        struct raft_proto_method *method = &proto->methods[i];
        resolve(proto, method->package, &method->messages[0]);
        resolve(proto, method->package, &method->messages[1]);
    }
}

struct raft_proto *raft_proto_parse(const char *text)
{
    struct raft_proto *proto = raft_calloc(1, sizeof *proto);
    struct proto_block blocks[BLOCKS_MAX] = {{.kind = OTHER}};
    struct statement statement;

    for (size_t depth = 0; *text != 0 && depth + 1 < BLOCKS_MAX;) {
        const struct proto_block *block = &blocks[depth];
        text = read_statement(text, &statement);
        if (block->kind == SERVICE && is_word(&statement, 0, "rpc")) {
            add_method(proto, block->name, &statement);
        }

        if (statement.end == '{') {
            blocks[++depth] = open_block(proto, block, &statement);
        } else if (statement.end == '}' && depth > 0) {
            depth--;
        } else if (block->kind == TYPE || block->kind == ONEOF) {
            add_field(proto, block, &statement);
        } else if (depth == 0) {
            read_header(proto, &statement);
        }
    }

    /* A type may be used before its definition, so the names are resolved at the end. */
    end_file(proto);
    resolve_all(proto);

    if (proto->methods_count == 0) {
        raft_proto_free(&proto);
    }

    return proto;
}

struct raft_proto *raft_proto_load(const char *path, char *why, size_t why_bytes)
{
    char *text = nullptr;
    size_t bytes = 0;
    if (raft_input_read(path, FILE_BYTES_MAX, &text, &bytes, why, why_bytes) != RAFT_OK) {
        return nullptr;
    }

    struct raft_proto *proto = raft_proto_parse(text);
    free(text);

    if (proto == nullptr) {
        raft_text_format(why, why_bytes,
                         "%s has no service with an rpc: expected the .proto file that defines the "
                         "calls between the nodes",
                         path);
    }

    return proto;
}

void raft_proto_free(struct raft_proto **proto)
{
    if (*proto == nullptr) {
        return;
    }

    for (size_t i = 0; i < (*proto)->types_count; i++) {
        free((*proto)->types[i].fields);
    }
    free((*proto)->types);
    free((*proto)->methods);
    free(*proto);
    *proto = nullptr;
}

const struct raft_proto_method *raft_proto_find(const struct raft_proto *proto, const char *path)
{
    const char *dot = strrchr(path, '.');
    const char *name = dot != nullptr ? dot + 1 : path + strspn(path, "/");
    for (size_t i = 0; i < proto->methods_count; i++) {
        if (strcmp(proto->methods[i].path, name) == 0) {
            return &proto->methods[i];
        }
    }

    return nullptr;
}

const struct raft_proto_method *raft_proto_method_at(const struct raft_proto *proto, size_t i)
{
    return i < proto->methods_count ? &proto->methods[i] : nullptr;
}
