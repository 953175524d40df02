/* SPDX-License-Identifier: MIT
 *
 * Starts the program and waits until it answers `init`. The node's log is the program's own
 * business: that of the server is in memory and stays empty.
 */
#include "store.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "adapter.h"
#include "backup.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/words.h"

enum { INIT_MS = 10000, INIT_ID = 1 };

struct adapter adapter = {.lines = {.input = -1, .output = -1, .timer = -1}};

/* A second mapping of the table: the node needs the clock and the gate. */
static enum raft_error open_table(const struct options *options, char *message,
                                  size_t message_bytes)
{
    adapter.time = (struct raft_program_time){.rate = UINT64_C(1) << 32};
    if (options->table == NULL) {
        return RAFT_OK;
    }
    enum raft_error error =
        raft_shm_open(options->table, true, &adapter.shm, message, message_bytes);
    if (error == RAFT_OK) {
        adapter_follow_clock();
    }
    return error;
}

static struct raft_json *make_init(const struct raft_spec *spec, const char *folder)
{
    struct raft_json *body = raft_json_object();
    raft_json_add_string(body, "type", "init");
    raft_json_add_integer(body, "msg_id", INIT_ID);
    raft_json_add_id(body, "node_id", 'n', adapter.id);
    struct raft_json *ids = raft_json_add_array(body, "node_ids");
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        raft_json_add_id(ids, NULL, 'n', spec->nodes[i].id);
    }
    raft_json_add_string(body, "data_dir", folder);
    raft_json_add_count(body, "election_timeout_ms", spec->election_timeout / 1000);
    raft_json_add_count(body, "heartbeat_ms", spec->heartbeat_interval / 1000);
    return body;
}

/* Reads the answer. Returns false if the program has written something else. */
static bool take_answer(struct raft_span line, char *why, size_t why_bytes)
{
    struct raft_program_message message;
    enum raft_error error =
        raft_program_read(line.data, line.bytes, &adapter.names, &message, why, why_bytes);
    bool is_answer =
        error == RAFT_OK && message.reply_to == INIT_ID && strcmp(message.type, "init_ok") == 0;
    if (error == RAFT_OK && !is_answer) {
        (void)snprintf(why, why_bytes,
                       "the program answers init with %s (in_reply_to %lld), not with init_ok and "
                       "in_reply_to %d",
                       message.type, (long long)message.reply_to, INIT_ID);
    }
    raft_program_message_finish(&message);
    return is_answer;
}

static bool await_answer(char *why, size_t why_bytes)
{
    uint64_t end = raft_clock_ms() + INIT_MS;
    struct raft_span line;
    int code = 0;
    int signal = 0;
    while (!lines_read(&adapter.lines, &line)) {
        uint64_t now = raft_clock_ms();
        if (raft_program_has_ended(adapter.lines.program, &code, &signal)) {
            adapter_explain_end(code, signal, why, why_bytes);
            return false;
        }
        if (now >= end) {
            (void)snprintf(why, why_bytes,
                           "the program has not answered init within %d s: it must read stdin and "
                           "print init_ok at once (is its output buffered?)",
                           INIT_MS / 1000);
            return false;
        }
        (void)lines_wait(&adapter.lines, (int)(end - now));
    }
    return take_answer(line, why, why_bytes);
}

/* Reads "term=currentTerm entries=log". */
static bool read_fields(const char *text, char *why, size_t why_bytes)
{
    const struct raft_words_rules rules = {.value = NULL};
    struct raft_words words;
    bool is_fine = raft_words_split(text, &rules, &words, why, why_bytes);
    for (size_t i = 0; is_fine && i < words.count; i++) {
        int field = 0;
        size_t bytes = strcspn(words.words[i], "=");
        const char *name = words.words[i] + bytes + 1;
        while (field < RAFT_PROGRAM_FIELD_COUNT &&
               (strncmp(raft_program_field_name((enum raft_program_field)field), words.words[i],
                        bytes) != 0 ||
                raft_program_field_name((enum raft_program_field)field)[bytes] != 0)) {
            field++;
        }
        is_fine = field < RAFT_PROGRAM_FIELD_COUNT && words.words[i][bytes] == '=' &&
                  strlen(name) < RAFT_PROGRAM_NAME_BYTES;
        if (is_fine) {
            memcpy(adapter.names.list[field], name, strlen(name) + 1);
        } else {
            (void)snprintf(why, why_bytes,
                           "program_fields: expected FIELD=NAME, such as term=currentTerm, got "
                           "\"%s\" (man raftctl-own-nodes lists the fields)",
                           words.words[i]);
        }
    }
    raft_words_finish(&words);
    return is_fine;
}

static enum raft_error start_program(const struct options *options, const struct raft_spec *spec,
                                     char *message, size_t message_bytes)
{
    struct lines_options lines = {.command = spec->program,
                                  .folder = spec->program_folder[0] != 0 ? spec->program_folder
                                                                         : options->data,
                                  .time = adapter.time,
                                  .has_clock = !spec->program_real_time};
    if (!read_fields(spec->program_fields, message, message_bytes)) {
        return RAFT_INVALID;
    }
    if (mkdir(options->data, 0700) != 0 && errno != EEXIST) {
        (void)snprintf(message, message_bytes, "cannot make %s: %s", options->data,
                       strerror(errno));
        return RAFT_PERMISSION;
    }
    adapter_note_start();
    enum raft_error error = lines_start(&adapter.lines, &lines, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }
    struct raft_json *init = make_init(spec, options->data);
    (void)adapter_send(&init); /* Nothing waits yet. */
    return await_answer(message, message_bytes) ? RAFT_OK : RAFT_INVALID;
}

enum raft_error open_store(const struct options *options, const struct raft_spec *spec,
                           const struct raft_start_state *start, struct store *store, char *message,
                           size_t message_bytes)
{
    const struct raft_log_identity identity = {.cluster = spec->cluster, .node = options->id};
    const struct raft_spec_node *self = raft_spec_find(spec, options->id);
    (void)start; /* `up` refuses it with a program. */
    ASSERT(self != NULL);
    adapter.id = options->id;
    adapter.slot = self->slot;
    (void)snprintf(adapter.folder, sizeof adapter.folder, "%s", options->data);
    enum raft_error error = open_table(options, message, message_bytes);
    if (error == RAFT_OK) {
        error = start_program(options, spec, message, message_bytes);
    }
    if (error != RAFT_OK) {
        lines_end(&adapter.lines);
        return error;
    }
    store->log = raft_log_memory_open(&identity);
    ASSERT(store->log != NULL);
    store->wrap_comms = adapter_wrap_comms;
    return RAFT_OK;
}

int copy_data(struct options *options)
{
    (void)options;
    (void)fprintf(stderr, "raftadapter: --backup and --recover are for raftnode\n");
    return RAFT_SHM_EXIT_CONFIG;
}
