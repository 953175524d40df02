/* SPDX-License-Identifier: MIT */
/* Appends each request of a client and its answer, as JSON lines, to the file in RAFTCTL_HISTORY.
 * Reads that may be stale are left out. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "app/apps.h"
#include "base/file.h"
#include "data/history.h"
#include "output/output_file.h"
#include "serializer/base64.h"
#include "shm/run.h"
#include "spec/recipe.h"
#include "spec/restoring.h"
#include "json/bytes.h"

enum { SMALL_BYTES = 64 * 1024 }; /* Such values fit into a line with any escapes. */

/* Is it a large value for which base64 alone is the shortest form? */
static bool is_shorter_in_base64(struct raft_span bytes)
{
    if (bytes.bytes <= SMALL_BYTES) {
        return false;
    }

    char *quoted = raft_json_quote(bytes.data, bytes.bytes);
    bool is_shorter = !raft_json_is_text(bytes) || raft_base64_bytes(bytes.bytes) < strlen(quoted);
    free(quoted);
    return is_shorter;
}

/* Uses base64 alone if needed: the file's reader accepts no NUL, and limits a line's length. */
static void add_bytes(struct raft_json *json, const char *key, struct raft_span bytes)
{
    if ((bytes.bytes > 0 && memchr(bytes.data, 0, bytes.bytes) != nullptr) ||
        is_shorter_in_base64(bytes)) {
        ask_add_base64(json, key, bytes);
    } else {
        ask_add_bytes(json, key, bytes);
    }
}

/* Adds the fields of a command; returns false if such commands cannot be checked. */
static bool add_command(struct raft_json *json, struct raft_span command)
{
    struct raft_app_words words;
    struct raft_bank_command bank;
    struct raft_queue_command queue;
    bool is_queue = raft_queue_decode(command, &queue);
    if (!raft_app_describe(command, &words) ||
        (is_queue && queue.op != RAFT_QUEUE_PUT && queue.op != RAFT_QUEUE_GET)) {
        return false;
    }

    if (is_queue) {
        words.verb = queue.op == RAFT_QUEUE_PUT ? "push" : "pop";
    }
    raft_json_add_string(json, "verb", words.verb);

    if (!raft_bank_decode(command, &bank)) {
        for (size_t i = 0; i < words.count; i++) { /* Only cas has three arguments. */
            const char *field = "expected";
            if (i == 0) {
                field = "key";
            } else if (i + 1 == words.count) {
                field = "value";
            }
            add_bytes(json, field, words.arguments[i]);
        }
    } else if (bank.op != RAFT_BANK_QUERY) {
        raft_json_add_integer(json, "amount", bank.amount);
    }

    return true;
}

/* Appends a line. It uses one write(), which keeps the lines of several processes apart. */
static bool write_line(const struct history_record *record, struct raft_json **json)
{
    char *text = raft_json_text(*json);
    size_t bytes = strlen(text);
    text[bytes++] = '\n'; /* in place of the zero */

    ssize_t written = write(record->fd, text, bytes);
    free(text);
    raft_json_free(json);

    if (written >= 0 && written < (ssize_t)bytes) {
        errno = ENOSPC; /* a short write */
    }
    return written == (ssize_t)bytes;
}

/* Is it a read that may return an old value? */
static bool may_be_stale(const struct call *call, const struct asking *asking)
{
    static struct raft_spec spec;
    static struct raft_recipe recipe;
    char why[256];
    if (asking->kind != RAFT_READ_INDEX) {
        return asking->kind == RAFT_READ_LOCAL;
    }

    bool has_recipe = call_spec(call, &spec) == EXIT_DONE && raft_spec_has_recipe(&spec) &&
                      raft_recipe_read(&spec, "recipe", &recipe, why, sizeof why) == RAFT_OK;
    return has_recipe && !recipe.is_linearizable && !recipe.has_rest; /* has_rest: a raftnode */
}

/* Names the last restore of this run. Returns false if there was none. */
static bool add_restore(const struct call *call, struct raft_json *json)
{
    uint64_t restored = call->shm != nullptr ? raft_shm_restored(call->shm) : 0;
    if (restored == 0) {
        return false;
    }

    char name[48];
    snprintf(name, sizeof name, "%" PRIx64 ".%" PRIu64, raft_shm_run(call->shm), restored);
    raft_json_add_string(json, "restored", name);
    raft_json_add_string(json, "cluster", call->view->name);
    return true;
}

void history_note_restore(const struct call *call)
{
    const char *path = getenv("RAFTCTL_HISTORY");
    struct history_record record = {.fd = -1};
    struct raft_json *json = raft_json_object();

    /* A file that does not exist has no earlier operations. */
    if (path != nullptr && access(path, F_OK) == 0 && add_restore(call, json)) {
        output_check_kind(call, path, OUTPUT_HISTORY);
        record.fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
        if (record.fd < 0 || !write_line(&record, &json)) {
            say(call, "RAFTCTL_HISTORY: cannot record the restore: %s", strerror(errno));
        }
    }

    raft_file_close(&record.fd);
    raft_json_free(&json);
}

void history_begin(const struct call *call, const struct asking *asking, struct raft_span command,
                   struct history_record *record)
{
    static uint32_t calls;
    const char *path = getenv("RAFTCTL_HISTORY");
    if (path != nullptr) {
        output_check_kind(call, path, OUTPUT_HISTORY);
    }

    *record = (struct history_record){.fd = -1, .command = command};
    snprintf(record->name, sizeof record->name, "%ld.%u", (long)getpid(), ++calls);

    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "call", record->name);
    raft_json_add_string(json, "cluster", call->view->name);
    (void)add_restore(call, json);

    /* The bytes for an embedded app may only look like one of our commands. */
    bool is_known = raft_view_kind(call->view) != RAFT_KIND_EMBEDDED || ask_uses_service(call);
    if (path == nullptr || path[0] == 0 || !is_known || may_be_stale(call, asking) ||
        !add_command(json, command)) {
        raft_json_free(&json);
        return;
    }

    record->fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);

    /* A request that is missing in the record could make the cluster look wrong, so it is not
     * sent. */
    if (record->fd < 0 || !write_line(record, &json)) {
        raft_json_free(&json);
        fatal(call, exit_of_errno(errno), "RAFTCTL_HISTORY: cannot write %s: %s; nothing was sent",
              path, strerror(errno));
    }
}

/* Every answer of the bank has the balance. */
static void add_bank_result(struct raft_json *json, struct raft_span result)
{
    struct raft_bank_result bank;
    bool is_known = raft_bank_result(result, &bank);
    bool is_done = is_known && bank.status == RAFT_BANK_OK;
    const char *status = "unknown";
    if (is_done) {
        status = "ok";
    } else if (is_known) {
        status = "refused";
    }

    raft_json_add_string(json, "status", status);
    if (is_known) {
        raft_json_add_integer(json, "balance", bank.balance);
    }
}

/* Adds what an applied command returned. */
static void add_result(struct raft_json *json, struct raft_span command, struct raft_span result)
{
    /* Indexed by the status of the app, which is the first byte of the result. */
    static const char *const kv_words[] = {"ok", "not_found", "mismatch", "failed"};
    static const char *const queue_words[] = {"ok", "failed", "failed", "not_found", "failed"};
    struct raft_kv_command kv;
    struct raft_bank_command bank;
    struct raft_queue_command queue;
    const uint8_t *bytes = result.data;
    uint8_t status = result.bytes > 0 ? bytes[0] : UINT8_MAX;
    const char *word = "unknown";
    bool has_value = false;

    if (raft_bank_decode(command, &bank)) {
        add_bank_result(json, result);
        return;
    }

    if (raft_kv_decode(command, &kv)) {
        if (status <= RAFT_KV_BAD) {
            word = kv_words[status];
        }
        has_value = status == RAFT_KV_MISMATCH || (status == RAFT_KV_OK && kv.op == RAFT_KV_GET);
    } else if (raft_queue_decode(command, &queue)) {
        if (status <= RAFT_QUEUE_BAD) {
            word = queue_words[status];
        }
        has_value = status == RAFT_QUEUE_OK && queue.op == RAFT_QUEUE_GET;
    }

    raft_json_add_string(json, "status", word);
    if (has_value) {
        add_bytes(json, "value", (struct raft_span){bytes + 1, result.bytes - 1});
    }
}

/* Adds the status of an answer, and its result if the checker may rely on it. */
static void add_answer(const struct call *call, struct raft_json *json, struct raft_span command,
                       const struct raft_client_answer *answer)
{
    if (answer->outcome != RAFT_CLIENT_OK) {
        raft_json_add_string(json, "status",
                             answer->outcome == RAFT_CLIENT_UNKNOWN ? "unknown" : "failed");
        return;
    }

    struct raft_kv_result result;
    if (raft_kv_result(answer->result, &result)) {
        /* Some nodes do not return the present value after a failed cas. */
        if (result.status == RAFT_KV_MISMATCH && !raft_view_can(call->view, RAFT_CAN_SHOW_VALUE)) {
            raft_json_add_string(json, "status", "mismatch");
            return;
        }

        /* A server may answer HTTP 400 to a write that it applies later. */
        if (result.status == RAFT_KV_BAD && !raft_view_can(call->view, RAFT_CAN_TAKE_COMMANDS)) {
            raft_json_add_string(json, "status", "unknown");
            return;
        }
    }

    add_result(json, command, answer->result);
    raft_json_add_count(json, "index", answer->index);
}

void history_end(const struct call *call, struct history_record *record,
                 const struct raft_client_answer *answer)
{
    if (record->fd < 0) {
        return;
    }

    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "answer", record->name);

    /* A server that restores through its leader has other data before the restore is reported. */
    if (raft_restoring_state(&call->paths) != RAFT_RESTORE_NONE) {
        raft_json_add_string(json, "status", "unknown");
    } else {
        add_answer(call, json, record->command, answer);
    }
    (void)add_restore(call, json);

    /* The request has been made, so this is no error. A call without a response counts as
     * unknown. */
    if (!write_line(record, &json)) {
        say(call, "RAFTCTL_HISTORY: cannot record the response: %s", strerror(errno));
    }

    (void)close(record->fd);
    record->fd = -1;
}
