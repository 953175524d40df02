/* SPDX-License-Identifier: MIT
 *
 * Replaces the "words" of a recipe: placeholders in braces, such as {port} or {key}. They occur in
 * the command line and the files of a server, and in requests to it. A client's key and values are
 * untrusted, so they are escaped for their place in the request, or refused.
 */
#include "spec/recipe.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "base/file.h"
#include "base/random.h"
#include "base/text.h"
#include "base/words.h"
#include "serializer/base64.h"
#include "spec/recipe_bytes.h"

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS

enum { CLIENT_TEXTS = 3 }; /* key, value and old */

/* The indexes of `names`. The code compares them, so the order of the groups matters. */
enum word {
    PORT, /* Words of one node, allowed everywhere. PORT + k is {port}, {port2}, .. */
    ID = RAFT_SPEC_SERVER_PORTS,
    INDEX,
    COUNT,
    HOST,
    FOLDER, /* From here on: not allowed in `each`, the text of one node in {all}. */
    SHARED_FOLDER,
    HELPER_PORT,
    ALL,
    PEERS,
    KEY, /* From here on: a client's key, value and old, then the same in Base64. */
    KEY64 = KEY + CLIENT_TEXTS,
    BODY = KEY64 + CLIENT_TEXTS, /* From here on: only in `send`. */
    BYTES,
    RANDOM,
    NO_WORD
};
static const char *const names[NO_WORD] = {
    "port",  "port2", "port3",  "port4",         "port5",       "port6", "id",    "index",
    "count", "host",  "folder", "shared_folder", "helper_port", "all",   "peers", "key",
    "value", "old",   "key64",  "value64",       "old64",       "body",  "bytes", "random"};

/* These words exist only in steps, and not in a command. Elsewhere they are text. */
static const char *const length_words[CLIENT_TEXTS] = {"{key_bytes}", "{value_bytes}",
                                                       "{old_bytes}"};
static const char request_word[] = "{request_number}";

/* In a transfer step, {to.id} is the {id} of the new leader, and likewise for its other words. */
static const char successor_prefix[] = "{to.";

/* How the bytes of a client are written. */
enum escape {
    PLAIN,   /* only letters, digits and a few harmless characters are allowed */
    RAW,     /* the length of the value is sent too */
    PERCENT, /* a URL or a form */
    JSON
};

/* The state while the words of one request or text are replaced. */
struct expansion {
    const struct raft_recipe_words *words;
    const struct raft_recipe_step *step; /* NULL = the text is not part of a request */
    enum escape escape;
    bool is_send;          /* the text is the field `send` */
    struct raft_span body; /* for {body} and {bytes} */
    uint64_t random;       /* the same in all of one request */
    const char *refused;   /* the word that could not be written; NULL = none */
    const char *kept;      /* the same for a value of `setup` */
};

/* Returns the word that begins at `at` in text, or NO_WORD. name gets the text in braces, or "".
 * ${NAME} is no word: it is left for a shell or the server. */
static enum word read_word(const char *text, const char *at, char name[16])
{
    bool is_opening = *at == '{' && (at == text || at[-1] != '$');
    size_t bytes = is_opening ? strspn(at + 1, LETTERS "_-") : 0;
    bool is_closed = bytes > 0 && at[bytes + 1] == '}';
    enum word word = PORT;
    snprintf(name, 16, "%.*s", is_closed ? (int)bytes : 0, at + 1);

    while (word < NO_WORD && strcmp(names[word], name) != 0) {
        word++;
    }
    return word;
}

/* Writes the plain word, such as {id}, for a word of the new leader at `at`. Returns the length of
 * the latter; 0 = there is none. */
static size_t read_successor_word(const char *at, char plain[16])
{
    if (!raft_text_starts_with(at, successor_prefix)) {
        return 0;
    }

    char name[16];
    snprintf(plain, 16, "{%s", at + strlen(successor_prefix));
    return read_word(plain, plain, name) <= HOST ? strlen(successor_prefix) + strlen(name) + 1 : 0;
}

bool raft_recipe_names_successor(const struct raft_recipe *recipe)
{
    const struct raft_recipe_step *step = &recipe->transfer;
    return strstr(step->target, successor_prefix) != NULL ||
           strstr(step->body, successor_prefix) != NULL ||
           strstr(step->send, successor_prefix) != NULL;
}

uint32_t raft_recipe_count_ports(const char *text)
{
    uint32_t count = 0;
    char name[16];
    for (const char *at = strchr(text, '{'); at != NULL; at = strchr(at + 1, '{')) {
        enum word word = read_word(text, at, name);
        bool is_port = word < ID;
        if (is_port && word >= count) {
            count = word + 1; /* {port3} needs 3 ports. */
        }
    }
    return count;
}

bool raft_recipe_marks_server(const char *program)
{
    struct raft_words words;
    char why[128];
    bool is_server = raft_recipe_count_ports(program) > 0;

    bool is_split =
        raft_words_split(program, &(struct raft_words_rules){0}, &words, why, sizeof why);

    /* The list may be an argument of its own, or the value of an option as in --peers={all}. */
    for (size_t i = 0; is_split && i < words.count; i++) {
        const char *equals = strchr(words.words[i], '=');
        const char *value = equals != NULL ? equals + 1 : words.words[i];
        is_server |= strcmp(value, "{all}") == 0 || strcmp(value, "{peers}") == 0;
    }

    raft_words_finish(&words);
    return is_server;
}

const char *raft_recipe_find_node_word(const char *text)
{
    char name[16];
    for (const char *at = strchr(text, '{'); at != NULL; at = strchr(at + 1, '{')) {
        enum word word = read_word(text, at, name);
        if (word < KEY) {
            return names[word];
        }
    }
    return NULL;
}

bool raft_recipe_check_words(const char *text, enum raft_recipe_place place, char *why,
                             size_t why_bytes)
{
    char name[16];
    why[0] = 0;
    for (const char *at = strchr(text, '{'); at != NULL && why[0] == 0; at = strchr(at + 1, '{')) {
        enum word word = read_word(text, at, name);

        unsigned needs = 0;
        if (word >= BODY) {
            needs = RAFT_RECIPE_IN_SEND;
        } else if (word >= KEY) {
            needs = RAFT_RECIPE_IN_CLIENT;
        } else if (word >= FOLDER) {
            needs = RAFT_RECIPE_IN_NODE;
        }

        if (word != NO_WORD && (place & needs) != needs) {
            const char *hint = "";
            if (word >= BODY) {
                hint = ", only in send";
            } else if (word >= KEY) {
                hint = ", only in put, get and cas";
            }
            snprintf(why, why_bytes, "{%s} cannot be used here%s", name, hint);
        }

        char plain[16];
        if ((place & RAFT_RECIPE_IN_TRANSFER) != 0 && raft_text_starts_with(at, successor_prefix) &&
            read_successor_word(at, plain) == 0) {
            snprintf(why, why_bytes,
                     "unknown placeholder %.*s}; expected {to.id}, {to.index}, {to.host} or a port "
                     "such as {to.port}",
                     (int)MIN(strcspn(at, "} "), sizeof name), at);
        }

        bool is_hex = (place & RAFT_RECIPE_IN_SEND) != 0 && raft_recipe_measure_hex(at) > 0;
        if (is_hex && !raft_recipe_write_hex(NULL, at)) {
            snprintf(why, why_bytes, "expected pairs of hexadecimal digits, as in {hex:00ff}");
        }

        /* Other text in braces is allowed, unless it looks like a misspelled word. */
        bool may_be_typo = word == NO_WORD && strlen(name) > 1;
        for (int i = 0; may_be_typo && why[0] == 0 && i < NO_WORD; i++) {
            if (raft_text_mistakes(name, names[i]) == 1 || strcasecmp(name, names[i]) == 0) {
                snprintf(why, why_bytes, "unknown placeholder {%s}; did you mean {%s}?", name,
                         names[i]);
            }
        }
    }
    return why[0] == 0;
}

/* Whether the text has only allowed characters. False for an empty text. */
static bool has_only(struct raft_span text, const char *allowed)
{
    for (size_t i = 0; i < text.bytes; i++) {
        char byte = ((const char *)text.data)[i];
        if (byte == 0 || strchr(allowed, byte) == NULL) {
            return false;
        }
    }
    return text.bytes > 0;
}

/* Outside of a string only a number is safe. JSON cannot hold bytes that are not UTF-8. */
static bool write_json(FILE *out, struct raft_span value, bool is_in_string)
{
    const uint8_t *bytes = value.data;
    uint32_t code = 0;

    /* JSON allows no 0 in front of a number. */
    bool is_number = has_only(value, DIGITS) && (bytes[0] != '0' || value.bytes == 1);
    if (!is_in_string && !is_number) {
        return false;
    }

    for (size_t i = 0, length; i < value.bytes; i += length) {
        length = raft_text_decode(bytes + i, value.bytes - i, &code);
        if (length == 0) {
            return false;
        }

        if (code < ' ' || code == '"' || code == '\\') {
            fprintf(out, "\\u%04x", code);
        } else {
            fwrite(bytes + i, 1, length, out);
        }
    }
    return true;
}

/* Returns false if the value cannot be written safely with this kind of escape. */
static bool write_value(FILE *out, struct raft_span value, enum escape escape, bool is_in_string)
{
    const uint8_t *bytes = value.data;
    if (escape == JSON) {
        return write_json(out, value, is_in_string);
    }

    if (escape == PLAIN &&
        (!has_only(value, LETTERS "_-.:/+=@") || strchr("-@", bytes[0]) != NULL)) {
        return false; /* A command takes -x for an option, and curl or java @x for a file. */
    }

    if (escape != RAW && value.bytes > 0 &&
        (has_only(value, ".") || memmem(bytes, value.bytes, "../", 3) != NULL ||
         memmem(bytes, value.bytes, "/..", 3) != NULL)) {
        return false; /* It could leave a path, even if it is encoded: many servers decode first. */
    }

    for (size_t i = 0; i < value.bytes; i++) {
        bool is_kept =
            escape != PERCENT || has_only((struct raft_span){bytes + i, 1}, LETTERS "_-.");
        fprintf(out, is_kept ? "%c" : "%%%02X", bytes[i]);
    }
    return true;
}

/* Writes the value of a length or of {request_number}, even after a $, with which Redis begins a
 * length. Returns the length of the word at `at`; 0 = it is none of these. */
static size_t write_step_word(FILE *out, const struct expansion *expansion, const char *at)
{
    const struct raft_recipe_words *words = expansion->words;
    if (expansion->step == NULL) {
        return 0;
    }
    if (raft_recipe_runs_program(expansion->step) && !expansion->is_send) {
        return 0;
    }

    const struct raft_span texts[CLIENT_TEXTS] = {words->key, words->value, words->old};
    for (size_t i = 0; i < CLIENT_TEXTS; i++) {
        if (raft_text_starts_with(at, length_words[i])) {
            fprintf(out, "%zu", texts[i].bytes);
            return strlen(length_words[i]);
        }
    }

    /* It fits an int32, and is never 0, which servers take for a missing id. */
    if (raft_text_starts_with(at, request_word)) {
        fprintf(out, "%u", (unsigned)(1 + words->request_number % INT32_MAX));
        return strlen(request_word);
    }
    return 0;
}

static bool sends_length(const struct raft_recipe_step *step, enum word word)
{
    if (step == NULL || word >= KEY64) {
        return false;
    }

    const char *length = length_words[word - KEY];
    return strstr(step->send, length) != NULL || strstr(step->body, length) != NULL;
}

static void write_client_text(FILE *out, struct expansion *expansion, enum word word,
                              bool is_in_string)
{
    const struct raft_recipe_words *words = expansion->words;
    const struct raft_span texts[CLIENT_TEXTS] = {words->key, words->value, words->old};
    struct raft_span value = texts[(word - KEY) % CLIENT_TEXTS];
    char *encoded = word >= KEY64 ? raft_base64_text(value) : NULL;
    if (encoded != NULL) {
        value = (struct raft_span){encoded, strlen(encoded)};
    }

    /* No byte can end a text early if the server knows its length. */
    enum escape escape = expansion->escape;
    if (escape == PLAIN && sends_length(expansion->step, word)) {
        escape = RAW;
    }

    if (!write_value(out, value, escape, is_in_string)) {
        expansion->refused = names[word];
    }
    free(encoded);
}

const struct raft_recipe_kept *raft_recipe_find_kept(const struct raft_recipe *recipe,
                                                     const char *at)
{
    for (uint32_t i = 0; i < recipe->kept_count; i++) {
        char word[sizeof recipe->kept[i].name + 16];
        int bytes = snprintf(word, sizeof word, "{setup.%s}", recipe->kept[i].name);
        if (strncmp(at, word, (size_t)bytes) == 0) {
            return &recipe->kept[i];
        }
    }
    return NULL;
}

/* It does not use "..", because the node's folder may be a symbolic link. */
void raft_recipe_shared_path(const char *node_folder, const char *name, char path[PATH_MAX])
{
    const char *slash = strrchr(node_folder, '/');
    int bytes = slash != NULL ? (int)(slash + 1 - node_folder) : 0;
    raft_text_format(path, PATH_MAX, "%.*s" RAFT_RECIPE_SHARED_FOLDER "%s%s", bytes, node_folder,
                     name[0] != 0 ? "/" : "", name);
}

static const char *find_folder(const struct raft_recipe_words *words)
{
    return words->folder != NULL ? words->folder : ".";
}

/* The value comes from the server, so it is escaped like that of a client. */
static void write_kept(FILE *out, struct expansion *expansion, const struct raft_recipe_kept *kept,
                       bool is_in_string)
{
    const struct raft_recipe_words *words = expansion->words;
    char path[PATH_MAX];
    char stored[RAFT_RECIPE_VALUE_BYTES];
    const char *value = stored;
    size_t bytes;

    if (words->kept != NULL) {
        value = words->kept[kept - words->recipe->kept];
        bytes = strlen(value);
    } else {
        raft_recipe_shared_path(find_folder(words), kept->name, path);
        bytes = raft_file_read(path, stored, sizeof stored);
    }

    if (bytes == 0 ||
        !write_value(out, (struct raft_span){value, bytes}, expansion->escape, is_in_string)) {
        expansion->kept = kept->name;
    }
}

/* Writes the value of the word at `at` if it is a word of one node; else copies one character.
 * Returns the position after the word or character. */
static const char *write_node_word_or_char(FILE *out, const struct raft_spec *spec,
                                           const struct raft_spec_node *node, const char *text,
                                           const char *at)
{
    char name[16];
    enum word word = read_word(text, at, name);
    if (word > HOST) {
        fputc(*at, out);
        return at + 1;
    }

    if (word == HOST) {
        fprintf(out, strchr(node->server.host, ':') != NULL ? "[%s]" : "%s", node->server.host);
    } else {
        uint32_t number;
        if (word < ID) {
            number = node->server.ports[word];
        } else if (word == ID) {
            number = node->id;
        } else if (word == INDEX) {
            number = (uint32_t)(node - spec->nodes);
        } else {
            number = spec->nodes_count;
        }
        fprintf(out, "%u", number);
    }

    return at + strlen(name) + 2;
}

/* Writes the value of a word such as {to.id}. Returns the length of the word at `at`; 0 = it is
 * none of these. */
static size_t write_successor_word(FILE *out, const struct expansion *expansion, const char *at)
{
    const struct raft_recipe_words *words = expansion->words;
    char plain[16];
    size_t bytes = expansion->step == &words->recipe->transfer ? read_successor_word(at, plain) : 0;
    if (bytes > 0) {
        const struct raft_spec_node *node = words->to != NULL ? words->to : words->node;
        (void)write_node_word_or_char(out, words->spec, node, plain, plain);
    }
    return bytes;
}

/* Writes the bytes of {hex:..}, even after a $. Returns the length of the word at `at`; 0 = it is
 * no such word. */
static size_t write_hex_word(FILE *out, const struct expansion *expansion, const char *at)
{
    size_t bytes = expansion->is_send ? raft_recipe_measure_hex(at) : 0;
    return bytes > 0 && raft_recipe_write_hex(out, at) ? bytes : 0;
}

/* Writes {all} or {peers}: the text `each` for every node, separated by `join`. */
static void write_node_list(FILE *out, const struct raft_recipe_words *words, bool has_self)
{
    const char *each = words->recipe->each;
    const char *join = "";
    for (uint32_t i = 0; i < words->spec->nodes_count; i++) {
        const struct raft_spec_node *node = &words->spec->nodes[i];
        if (node == words->node && !has_self) {
            continue;
        }

        fputs(join, out);
        join = words->recipe->join;
        for (const char *at = each; *at != 0;) {
            at = write_node_word_or_char(out, words->spec, node, each, at);
        }
    }
}

/* Returns the text with all words replaced; the caller frees it. There is only one pass, so an
 * inserted value is never searched for words. */
static char *expand(struct expansion *expansion, const char *text, size_t *bytes)
{
    const struct raft_recipe_words *words = expansion->words;
    char *result = NULL;
    char name[16];
    bool is_in_string = false; /* of JSON */
    bool is_escaped = false;
    FILE *out = open_memstream(&result, bytes);
    ASSERT(out != NULL);
    for (const char *at = text; *at != 0;) {
        enum word word = read_word(text, at, name);

        if (*at == '"' && !is_escaped) {
            is_in_string = !is_in_string;
        }
        is_escaped = *at == '\\' && !is_escaped;

        bool is_opening = *at == '{' && (at == text || at[-1] != '$');
        const struct raft_recipe_kept *kept =
            is_opening ? raft_recipe_find_kept(words->recipe, at) : NULL;
        if (kept != NULL) {
            write_kept(out, expansion, kept, is_in_string);
            at = strchr(at, '}') + 1;
            continue;
        }

        size_t word_bytes = write_step_word(out, expansion, at);
        if (word_bytes == 0) {
            word_bytes = write_successor_word(out, expansion, at);
        }
        if (word_bytes == 0) {
            word_bytes = write_hex_word(out, expansion, at);
        }
        if (word_bytes > 0) {
            at += word_bytes;
            continue;
        }

        if (word <= HOST || word == NO_WORD) {
            at = write_node_word_or_char(out, words->spec, words->node, text, at);
            continue;
        }

        at += strlen(name) + 2;
        if (word == FOLDER) {
            fputs(find_folder(words), out);
        } else if (word == SHARED_FOLDER) {
            char path[PATH_MAX];
            raft_recipe_shared_path(find_folder(words), "", path);
            fputs(path, out);
        } else if (word == HELPER_PORT) {
            fprintf(out, "%u", words->spec->helper_port);
        } else if (word == ALL || word == PEERS) {
            write_node_list(out, words, word == ALL);
        } else if (word == BYTES) {
            fprintf(out, "%zu", expansion->body.bytes);
        } else if (word == RANDOM) {
            fprintf(out, "%016llx", (unsigned long long)expansion->random);
        } else if (word == BODY) {
            (void)write_value(out, expansion->body, RAW, false); /* RAW refuses nothing. */
        } else {
            write_client_text(out, expansion, word, is_in_string);
        }
    }

    bool is_written = fclose(out) == 0;
    ASSERT(is_written);
    return result;
}

char *raft_recipe_text(const struct raft_recipe_words *words, const char *text)
{
    size_t bytes = 0;
    return expand(&(struct expansion){.words = words}, text, &bytes);
}

char *raft_recipe_header(const struct raft_recipe_words *words, const char *text)
{
    struct expansion expansion = {.words = words};
    size_t bytes = 0;
    char *header = expand(&expansion, text, &bytes);
    if (expansion.kept != NULL) {
        free(header);
        return NULL;
    }
    return header;
}

/* Splits the line before it replaces words, so that a replacement stays one argument. The exception
 * is {all} or {peers} with a blank as `join`: one argument for each node. */
static bool expand_command(struct expansion *expansion, const char *line,
                           struct raft_words *command, char *message, size_t message_bytes)
{
    enum { ARGUMENT_BYTES_MAX = 128 << 10 }; /* MAX_ARG_STRLEN of execve(2) */
    static const struct raft_words_rules rules = {.is_folded = true};
    struct raft_words given;
    bool is_fine = raft_words_split(line, &rules, &given, message, message_bytes);
    for (size_t i = 0, bytes = 0; is_fine && i < given.count; i++) {
        const char *word = given.words[i];
        bool is_list = strcmp(expansion->words->recipe->join, " ") == 0 &&
                       (strcmp(word, "{all}") == 0 || strcmp(word, "{peers}") == 0);
        char *text = expand(expansion, word, &bytes);
        char *rest = is_list && bytes == 0 ? NULL : text; /* An empty list gives no argument. */
        while (rest != NULL && command->count < RAFT_WORDS_MAX) {
            command->words[command->count++] = raft_strdup(strsep(&rest, is_list ? " " : ""));
        }

        if (rest != NULL) {
            snprintf(message, message_bytes, "the command has more than %d words", RAFT_WORDS_MAX);
            is_fine = false;
        } else if (bytes >= ARGUMENT_BYTES_MAX) {
            snprintf(message, message_bytes, "an argument of the command would exceed 128 KiB");
            is_fine = false;
        }

        free(text);
    }

    raft_words_finish(&given);
    return is_fine;
}

bool raft_recipe_command(const struct raft_recipe_words *words, struct raft_words *command,
                         char *message, size_t message_bytes)
{
    *command = (struct raft_words){.count = 0};
    return expand_command(&(struct expansion){.words = words}, words->spec->program, command,
                          message, message_bytes);
}

bool raft_recipe_helper_command(const struct raft_recipe_words *words, struct raft_words *command,
                                char *message, size_t message_bytes)
{
    *command = (struct raft_words){.count = 0};
    return expand_command(&(struct expansion){.words = words}, words->recipe->helper, command,
                          message, message_bytes);
}

bool raft_recipe_has_request_word(const char *text)
{
    for (size_t i = 0; i < CLIENT_TEXTS; i++) {
        if (strstr(text, length_words[i]) != NULL) {
            return true;
        }
    }
    return strstr(text, request_word) != NULL;
}

bool raft_recipe_begins_with_word(const char *text)
{
    for (size_t i = 0; i < CLIENT_TEXTS; i++) {
        if (raft_text_starts_with(text, length_words[i])) {
            return true;
        }
    }

    char name[16];
    return raft_text_starts_with(text, request_word) || raft_recipe_measure_hex(text) > 0 ||
           raft_text_starts_with(text, successor_prefix) || read_word(text, text, name) != NO_WORD;
}

/* Chooses the escape by the form of a body: a single word, JSON, an HTTP form, or other text.
 * has_length: the length of the body is sent, so no byte can end the body early. */
static enum escape choose_escape(const char *text, bool has_length, bool is_http)
{
    char name[16];
    const char *first = text + strspn(text, " \r\n");
    bool is_one_word = read_word(text, text, name) != NO_WORD && text[strlen(name) + 2] == 0;

    /* A body that is just one value can be sent as it is, but only if its length is sent too. */
    if (strncmp(text, "{setup.", strlen("{setup.")) == 0) {
        return has_length && strchr(text, '}') == text + strlen(text) - 1 ? RAW : PLAIN;
    }

    if (is_one_word) {
        return has_length ? RAW : PLAIN;
    }

    /* A text that begins with a word such as {key} also begins with a brace, but is no JSON. */
    if (*first != 0 && strchr("{[\"", *first) != NULL && !raft_recipe_begins_with_word(first)) {
        return JSON;
    }

    /* A form looks like "key={key}&value={value}". */
    bool is_form = is_http && strchr(text, '=') != NULL && strchr(text, ' ') == NULL;
    return is_form ? PERCENT : PLAIN;
}

/* Reads "METHOD URL". A URL without a scheme begins with a port of the node's host. */
static void expand_http(struct expansion *expansion, const char *line,
                        struct raft_recipe_request *request)
{
    char url[RAFT_RECIPE_TEXT_BYTES + 16];
    size_t bytes = strcspn(line, " ");
    const char *rest = line + bytes + 1;

    snprintf(request->method, sizeof request->method, "%.*s", (int)bytes, line);
    snprintf(url, sizeof url, "%s%s", strncmp(rest, "http", 4) == 0 ? "" : "http://{host}:", rest);
    expansion->escape = PERCENT;
    request->target = expand(expansion, url, &bytes);
}

/* Detects a recipe for the NATS server in which all requests use one reply subject. NATS sends a
 * reply to every subscriber, so a request could get the reply to another one. */
static bool has_shared_reply(const struct raft_recipe_step *step)
{
    return strstr(step->send, "\r\nSUB ") != NULL && strstr(step->send, "\r\nPUB ") != NULL &&
           strstr(step->send, "{random}") == NULL;
}

/* Ends the request of a session with a newline. False: it has more than one line. */
static bool end_line(struct raft_recipe_request *request, const char *send)
{
    struct raft_buffer line = {0};
    raft_buffer_add(&line, request->data, request->data_bytes);
    if (strchr(send, '\n') == NULL) {
        raft_buffer_add(&line, "\n", 1);
    }

    free(request->data);
    request->data = line.data;
    request->data_bytes = line.bytes;

    /* Many readers also end a line at a carriage return. */
    const char *carriage_return = memchr(line.data, '\r', line.bytes);
    const char *last = line.data + line.bytes - 1;
    return memchr(line.data, '\n', line.bytes) == last &&
           (carriage_return == NULL || carriage_return + 1 == last);
}

enum raft_error raft_recipe_request(const struct raft_recipe_words *words,
                                    const struct raft_recipe_step *step,
                                    struct raft_recipe_request *request, char *message,
                                    size_t message_bytes)
{
    struct expansion expansion = {.words = words, .step = step};
    bool is_rpc = raft_recipe_is_rpc(step);
    bool is_http = step->source == RAFT_RECIPE_HTTP;
    memset(request, 0, sizeof *request);

    if (has_shared_reply(step)) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "all requests in the recipe share one reply subject (line %u), so responses could be "
            "mixed up: add {random} to it, or delete the data and use the installed recipe: up "
            "--fresh --like nats",
            step->line);
    }

    if (raft_recipe_runs_program(step) &&
        !expand_command(&expansion, step->target, &request->command, message, message_bytes)) {
        return RAFT_INVALID;
    }

    if (is_rpc) {
        expansion.escape = JSON;
        request->data =
            expand(&expansion, step->body[0] != 0 ? step->body : "{}", &request->data_bytes);
    } else if (step->body[0] != 0) {
        bool has_length = is_http || strstr(step->send, "{bytes}") != NULL;
        expansion.escape = choose_escape(step->body, has_length, is_http);
        request->is_json = expansion.escape == JSON;
        request->data = expand(&expansion, step->body, &request->data_bytes);
    }

    if (step->send[0] != 0) {
        char *body = request->data;
        expansion.random = words->random != 0 ? words->random : raft_random_system();
        expansion.is_send = true;
        expansion.body = (struct raft_span){body, request->data_bytes};
        expansion.escape = choose_escape(step->send, false, false);
        request->data = expand(&expansion, step->send, &request->data_bytes);
        free(body);
    }

    if (is_http) {
        expand_http(&expansion, step->target, request);
    } else {
        request->target = raft_recipe_text(words, step->target);
    }
    if (is_rpc) {
        request->target[strcspn(request->target, "/")] = 0;
    }

    if (expansion.kept != NULL) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "{setup.%s} (line %u) has no value yet, or cannot be passed safely",
                              expansion.kept, step->line);
    }

    if (expansion.refused != NULL) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "the recipe cannot pass this text safely as {%s} (line %u); see "
                              "PLACEHOLDERS in raftctl help recipes",
                              expansion.refused, step->line);
    }

    if (step->source == RAFT_RECIPE_SESSION && !end_line(request, step->send)) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "the request of a session must be one line (line %u of the recipe); "
                              "send a text with line breaks as JSON or base64",
                              step->line);
    }

    return RAFT_OK;
}

void raft_recipe_request_finish(struct raft_recipe_request *request)
{
    free(request->target);
    free(request->data);
    raft_words_finish(&request->command);
    memset(request, 0, sizeof *request);
}
