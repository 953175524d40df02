/* SPDX-License-Identifier: MIT
 *
 * Replaces the words of a recipe (recipe_placeholders.h), such as {port} or {key}. They occur in
 * the command line and the files of a server, and in requests to it. A client's key and values are
 * untrusted, so they are escaped for their place in the request, or refused.
 */
#include "spec/recipe.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "base/file.h"
#include "base/random.h"
#include "base/text.h"
#include "base/units.h"
#include "base/words.h"
#include "serializer/base64.h"
#include "spec/command.h"
#include "spec/needs.h"
#include "spec/recipe_bytes.h"
#include "spec/recipe_nats.h"
#include "spec/recipe_placeholders.h"

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS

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
    const struct raft_recipe_step *step; /* nullptr = the text is not part of a request */
    enum escape escape;
    bool is_send;          /* the text is the field `send` */
    struct raft_span body; /* for {body} and {bytes} */
    uint64_t random;       /* the same in all of one request */
    const char *refused;   /* the word that could not be written; nullptr = none */
    const char *kept;      /* the same for a value of `setup` */
    bool lacks_self;       /* the same for {to.self} and {member.self} */
};

/* Whether the text has only allowed characters. False for an empty text. */
static bool has_only(struct raft_span text, const char *allowed)
{
    for (size_t i = 0; i < text.bytes; i++) {
        char byte = ((const char *)text.data)[i];
        if (byte == 0 || strchr(allowed, byte) == nullptr) {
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
        (!has_only(value, LETTERS "_-.:/+=@") || strchr("-@", bytes[0]) != nullptr)) {
        return false; /* A command takes -x for an option, and curl or java @x for a file. */
    }

    if (escape != RAW && value.bytes > 0 &&
        (has_only(value, ".") || memmem(bytes, value.bytes, "../", 3) != nullptr ||
         memmem(bytes, value.bytes, "/..", 3) != nullptr)) {
        return false; /* It could leave a path, even if it is encoded: many servers decode first. */
    }

    for (size_t i = 0; i < value.bytes; i++) {
        bool is_kept =
            escape != PERCENT || has_only((struct raft_span){bytes + i, 1}, LETTERS "_-.");
        fprintf(out, is_kept ? "%c" : "%%%02X", bytes[i]);
    }
    return true;
}

static struct raft_span find_client_text(const struct raft_recipe_words *words, size_t index)
{
    const struct raft_span texts[RAFT_CLIENT_TEXTS] = {words->key, words->value, words->old};
    return texts[index % RAFT_CLIENT_TEXTS];
}

static void write_request_word(FILE *out, const struct raft_recipe_words *words,
                               enum raft_word word)
{
    /* It fits an int32, and is never 0, which servers take for a missing id. */
    if (word == RAFT_WORD_REQUEST_NUMBER) {
        fprintf(out, "%u", (unsigned)(1 + words->request_number % INT32_MAX));
        return;
    }

    fprintf(out, "%zu", find_client_text(words, word - RAFT_WORD_KEY_BYTES).bytes);
}

static bool sends_length(const struct raft_recipe_step *step, enum raft_word word)
{
    if (step == nullptr || word >= RAFT_WORD_KEY64) {
        return false;
    }

    const char *length =
        raft_recipe_placeholder_spelling(RAFT_WORD_KEY_BYTES + (word - RAFT_WORD_KEY));
    return strstr(step->send, length) != nullptr || strstr(step->body, length) != nullptr;
}

static void write_client_text(FILE *out, struct expansion *expansion, enum raft_word word,
                              bool is_in_string)
{
    struct raft_span value = find_client_text(expansion->words, word - RAFT_WORD_KEY);
    char *encoded = word >= RAFT_WORD_KEY64 ? raft_base64_text(value) : nullptr;
    if (encoded != nullptr) {
        value = (struct raft_span){encoded, strlen(encoded)};
    }

    /* No byte can end a text early if the server knows its length. */
    enum escape escape = expansion->escape;
    if (escape == PLAIN && sends_length(expansion->step, word)) {
        escape = RAW;
    }

    if (!write_value(out, value, escape, is_in_string)) {
        expansion->refused = raft_recipe_placeholder_spelling(word);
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
    return nullptr;
}

/* It does not use "..", because the node's folder may be a symbolic link. */
void raft_recipe_shared_path(const char *node_folder, const char *name, char path[PATH_MAX])
{
    const char *slash = strrchr(node_folder, '/');
    int bytes = slash != nullptr ? (int)(slash + 1 - node_folder) : 0;
    raft_text_format(path, PATH_MAX, "%.*s" RAFT_RECIPE_SHARED_FOLDER "%s%s", bytes, node_folder,
                     name[0] != 0 ? "/" : "", name);
}

static const char *find_folder(const struct raft_recipe_words *words)
{
    return words->folder != nullptr ? words->folder : ".";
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

    if (words->kept != nullptr) {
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

static void write_node_word(FILE *out, const struct raft_spec *spec,
                            const struct raft_spec_node *node, enum raft_word word)
{
    if (word == RAFT_WORD_HOST) {
        fprintf(out, strchr(node->server.host, ':') != nullptr ? "[%s]" : "%s", node->server.host);
    } else if (word == RAFT_WORD_ID) {
        fprintf(out, "%u", node->id);
    } else if (word == RAFT_WORD_INDEX) {
        fprintf(out, "%u", (uint32_t)(node - spec->nodes));
    } else if (word == RAFT_WORD_COUNT) {
        fprintf(out, "%u", spec->nodes_count);
    } else {
        ASSERT(word < RAFT_WORD_ID);
        fprintf(out, "%u", node->server.ports[word]);
    }
}

/* A joining server may insist that its list has exactly the present members and itself. */
static bool is_listed(const struct raft_recipe_words *words, const struct raft_spec_node *node)
{
    bool is_member = node->member != RAFT_SPEC_NEW && node->member != RAFT_SPEC_GONE;
    return is_member || node == words->node || !raft_spec_has_servers(words->spec);
}

/* Writes {all} or {peers}: the text `each` for every node, separated by `join`. */
static void write_node_list(FILE *out, const struct raft_recipe_words *words, bool has_self)
{
    const char *each = words->recipe->each;
    const char *join = "";
    for (uint32_t i = 0; i < words->spec->nodes_count; i++) {
        const struct raft_spec_node *node = &words->spec->nodes[i];
        if ((node == words->node && !has_self) || !is_listed(words, node)) {
            continue;
        }

        fputs(join, out);
        join = words->recipe->join;
        for (const char *at = each; *at != 0;) {
            const struct raft_placeholder found = raft_recipe_placeholder_read(each, at);
            if (found.kind == RAFT_WORD_OF_NODE) {
                write_node_word(out, words->spec, node, found.word);
                at += found.bytes;
            } else {
                fputc(*at++, out);
            }
        }
    }
}

static void write_gossip_key(FILE *out, const struct raft_recipe_words *words)
{
    char path[PATH_MAX];
    char key[64];
    raft_recipe_shared_path(find_folder(words), RAFT_RECIPE_GOSSIP_KEY, path);
    (void)raft_file_read(path, key, sizeof key); /* It is empty until a real node starts. */
    fputs(key, out);
}

static void write_cluster_word(FILE *out, const struct raft_recipe_words *words,
                               enum raft_word word)
{
    if (word == RAFT_WORD_FOLDER) {
        fputs(find_folder(words), out);
    } else if (word == RAFT_WORD_SHARED_FOLDER) {
        char path[PATH_MAX];
        raft_recipe_shared_path(find_folder(words), "", path);
        fputs(path, out);
    } else if (word == RAFT_WORD_HELPER_PORT) {
        fprintf(out, "%u", words->spec->helper_port);
    } else if (word == RAFT_WORD_GOSSIP_KEY) {
        write_gossip_key(out, words);
    } else if (word == RAFT_WORD_ELECTION_TIMEOUT) {
        fprintf(out, "%" PRIu64, words->spec->election_timeout / US_PER_MS);
    } else if (word == RAFT_WORD_HEARTBEAT) {
        fprintf(out, "%" PRIu64, words->spec->heartbeat_interval / US_PER_MS);
    } else {
        write_node_list(out, words, word == RAFT_WORD_ALL);
    }
}

static void write_send_word(FILE *out, const struct expansion *expansion, enum raft_word word)
{
    if (word == RAFT_WORD_BYTES) {
        fprintf(out, "%zu", expansion->body.bytes);
    } else if (word == RAFT_WORD_RANDOM) {
        fprintf(out, "%016llx", (unsigned long long)expansion->random);
    } else {
        (void)write_value(out, expansion->body, RAW, false); /* RAW refuses nothing. */
    }
}

static void write_successor_word(FILE *out, struct expansion *expansion, enum raft_word part,
                                 bool is_in_string)
{
    const struct raft_recipe_words *words = expansion->words;
    if (part != RAFT_WORD_SELF) {
        write_node_word(out, words->spec, words->to != nullptr ? words->to : words->node, part);
        return;
    }

    /* The name comes from the server, so it is escaped like the text of a client. */
    const char *self = words->to_self != nullptr ? words->to_self : "1";
    expansion->lacks_self |=
        self[0] == 0 ||
        !write_value(out, (struct raft_span){self, strlen(self)}, expansion->escape, is_in_string);
}

static bool is_member_step(const struct raft_recipe *recipe, const struct raft_recipe_step *step)
{
    for (size_t i = 0; i < RAFT_RECIPE_MEMBER_STEPS_COUNT; i++) {
        if (step == &recipe->members[i]) {
            return true;
        }
    }
    return false;
}

/* Writes the value of the word that was found at `at`. False: it is ordinary text here. */
static bool write_word(FILE *out, struct expansion *expansion, const char *at,
                       const struct raft_placeholder *found, bool is_in_string)
{
    const struct raft_recipe_words *words = expansion->words;
    const struct raft_recipe_step *step = expansion->step;

    switch (found->kind) {
    case RAFT_WORD_IS_TEXT:
        return false;
    case RAFT_WORD_OF_NODE:
        write_node_word(out, words->spec, words->node, found->word);
        return true;
    case RAFT_WORD_OF_CLUSTER:
        write_cluster_word(out, words, found->word);
        return true;
    case RAFT_WORD_OF_CLIENT:
        write_client_text(out, expansion, found->word, is_in_string);
        return true;
    case RAFT_WORD_OF_SEND:
        write_send_word(out, expansion, found->word);
        return true;
    case RAFT_WORD_OF_REQUEST:
        if (step == nullptr || (raft_recipe_runs_program(step) && !expansion->is_send)) {
            return false;
        }
        write_request_word(out, words, found->word);
        return true;
    case RAFT_WORD_OF_TOOL:
        return words->file != nullptr && fputs(words->file, out) >= 0;
    case RAFT_WORD_OF_HASH:
        return step == &words->recipe->hash && fprintf(out, "%" PRIu64, words->revision) > 0;
    case RAFT_WORD_OF_BYTES:
        return expansion->is_send && raft_recipe_write_hex(out, at);
    case RAFT_WORD_OF_SUCCESSOR:
        if (step != &words->recipe->transfer || found->part == RAFT_WORD_NONE) {
            return false;
        }
        write_successor_word(out, expansion, found->part, is_in_string);
        return true;
    case RAFT_WORD_OF_MEMBER:
        if (!is_member_step(words->recipe, step) || found->part == RAFT_WORD_NONE) {
            return false;
        }
        write_successor_word(out, expansion, found->part, is_in_string);
        return true;
    case RAFT_WORD_OF_SETUP: {
        const struct raft_recipe_kept *kept = raft_recipe_find_kept(words->recipe, at);
        if (kept != nullptr) {
            write_kept(out, expansion, kept, is_in_string);
        }
        return kept != nullptr;
    }
    }
    return false;
}

/* Returns the text with all words replaced; the caller frees it. There is only one pass, so an
 * inserted value is never searched for words. */
static char *expand(struct expansion *expansion, const char *text, size_t *bytes)
{
    char *result = nullptr;
    bool is_in_string = false; /* of JSON */
    bool is_escaped = false;
    FILE *out = open_memstream(&result, bytes);
    ASSERT(out != nullptr);

    for (const char *at = text; *at != 0;) {
        if (*at == '"' && !is_escaped) {
            is_in_string = !is_in_string;
        }
        is_escaped = *at == '\\' && !is_escaped;

        size_t need_bytes = raft_needs_write_word(out, expansion->words->spec,
                                                  find_folder(expansion->words), text, at);
        if (need_bytes > 0) {
            at += need_bytes;
            continue;
        }

        const struct raft_placeholder found = raft_recipe_placeholder_read(text, at);
        if (write_word(out, expansion, at, &found, is_in_string)) {
            at += found.bytes;
        } else {
            fputc(*at++, out);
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

char *raft_recipe_step_text(const struct raft_recipe_words *words,
                            const struct raft_recipe_step *step, const char *text)
{
    size_t bytes = 0;
    return expand(&(struct expansion){.words = words, .step = step}, text, &bytes);
}

char *raft_recipe_header(const struct raft_recipe_words *words, const char *text)
{
    struct expansion expansion = {.words = words};
    size_t bytes = 0;
    char *header = expand(&expansion, text, &bytes);
    if (expansion.kept != nullptr) {
        free(header);
        return nullptr;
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
        char *rest = is_list && bytes == 0 ? nullptr : text; /* An empty list gives no argument. */
        while (rest != nullptr && command->count < RAFT_WORDS_MAX) {
            command->words[command->count++] = raft_strdup(strsep(&rest, is_list ? " " : ""));
        }

        if (rest != nullptr) {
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
    struct expansion expansion = {.words = words};
    struct raft_spec_node node = *words->node;
    if (words->once != nullptr && words->once[0] != 0) {
        raft_text_join(node.arguments, sizeof node.arguments, " ", "%s", words->once);
    }

    const struct raft_command_line own = raft_command_of(words->spec, &node);
    if (!expand_command(&expansion, own.line, command, message, message_bytes)) {
        return false;
    }

    const char *add_args = words->recipe->add_args;
    return add_args[0] == 0 || raft_spec_is_founder(words->spec, words->node->id) ||
           expand_command(&expansion, add_args, command, message, message_bytes);
}

bool raft_recipe_helper_command(const struct raft_recipe_words *words, struct raft_words *command,
                                char *message, size_t message_bytes)
{
    *command = (struct raft_words){.count = 0};
    return expand_command(&(struct expansion){.words = words}, words->recipe->helper, command,
                          message, message_bytes);
}

/* Chooses the escape by the form of a body: a single word, JSON, an HTTP form, or other text.
 * has_length: the length of the body is sent, so no byte can end the body early. */
static enum escape choose_escape(const char *text, bool has_length, bool is_http)
{
    const char *first = text + strspn(text, " \r\n");
    const struct raft_placeholder found = raft_recipe_placeholder_read(text, text);
    bool is_value = found.word <= RAFT_WORD_RANDOM || found.word == RAFT_WORD_KEPT;

    /* A body that is just one value can be sent as it is, but only if its length is sent too. */
    if (is_value && text[found.bytes] == 0) {
        return has_length ? RAW : PLAIN;
    }

    if (found.word == RAFT_WORD_KEPT) {
        return PLAIN;
    }

    /* A text that begins with a word such as {key} also begins with a brace, but is no JSON. */
    if (*first != 0 && strchr("{[\"", *first) != nullptr && !raft_recipe_begins_with_word(first)) {
        return JSON;
    }

    /* A form looks like "key={key}&value={value}". */
    bool is_form = is_http && strchr(text, '=') != nullptr && strchr(text, ' ') == nullptr;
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

/* Ends the request of a session with a newline. False: it has more than one line. */
static bool end_line(struct raft_recipe_request *request, const char *send)
{
    struct raft_buffer line = {0};
    raft_buffer_add(&line, request->data, request->data_bytes);
    if (strchr(send, '\n') == nullptr) {
        raft_buffer_add(&line, "\n", 1);
    }

    free(request->data);
    request->data = line.data;
    request->data_bytes = line.bytes;

    /* Many readers also end a line at a carriage return. */
    const char *carriage_return = memchr(line.data, '\r', line.bytes);
    const char *last = line.data + line.bytes - 1;
    return memchr(line.data, '\n', line.bytes) == last &&
           (carriage_return == nullptr || carriage_return + 1 == last);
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

    if (raft_recipe_check_nats(step, message, message_bytes) != RAFT_OK) {
        return RAFT_INVALID;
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
        bool has_length = is_http || strstr(step->send, "{bytes}") != nullptr;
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

    if (expansion.kept != nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "{setup.%s} (line %u) has no value yet, or cannot be passed safely",
                              expansion.kept, step->line);
    }

    if (expansion.lacks_self && is_member_step(words->recipe, step)) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "{member.self} (line %u) has no value that can be passed safely; it "
                              "requires a lookup step, or a self rule that has matched at n%u",
                              step->line, words->to->id);
    }

    if (expansion.lacks_self) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "{to.self} (line %u) has no value that can be passed safely; it "
                              "requires a probe whose self rule has matched at the new leader",
                              step->line);
    }

    if (expansion.refused != nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "the recipe cannot pass this text safely as %s (line %u); see "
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
