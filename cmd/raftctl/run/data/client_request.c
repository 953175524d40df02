/* SPDX-License-Identifier: MIT */
/* Turns an operation of a history into a command, and the answer back into its outcome. */
#include "data/client_request.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "data/ask.h"

enum { WORD_BYTES = 32, COMMAND_BYTES = 1100 };

/* Writes the prefix and the number. The number 0 gives no digits. */
static struct raft_span write_word(char word[WORD_BYTES], const char *prefix, uint64_t number)
{
    (void)snprintf(word, WORD_BYTES, "%s%.0" PRIu64, prefix, number);
    return ask_span(word);
}

static void send_command(enum app_kind app, struct raft_client *client,
                         const struct app_command *command, const struct raft_client_target *target,
                         struct raft_client_answer *answer)
{
    uint8_t bytes[COMMAND_BYTES];
    ask_send(client, app_encode(app, command, bytes, sizeof bytes),
             app_only_reads(app, command->verb) ? RAFT_READ_INDEX : RAFT_READ_NOT, target, answer);
}

void client_request_send(enum app_kind app, struct raft_client *client,
                         const struct raft_history_operation *operation,
                         const struct raft_client_target *target, struct raft_client_answer *answer)
{
    char words[3][WORD_BYTES];
    struct raft_kv_result result;
    struct app_command command = {
        .verb = APP_PUT,
        .name = write_word(words[0], app == APP_QUEUE ? "chaos-" : "", operation->object),
        .value = write_word(words[1], "", operation->argument),
        .expected = write_word(words[2], "", operation->expected)};

    if (operation->action == RAFT_HISTORY_GET) {
        command.verb = APP_GET;
    } else if (operation->action == RAFT_HISTORY_CAS) {
        command.verb = APP_CAS;
    }

    send_command(app, client, &command, target, answer);

    /* A topic is created when a put finds that it is missing. */
    if (app == APP_QUEUE && command.verb == APP_PUT && answer->outcome == RAFT_CLIENT_OK &&
        app_decode(app, answer->result, &result) && result.status == RAFT_KV_NOT_FOUND) {
        const struct app_command create = {.verb = APP_CREATE, .name = command.name};
        send_command(app, client, &create, target, answer);
        send_command(app, client, &command, target, answer);
    }
}

/* Stores the value of a get, and returns whether it counts as an answer. Test clients write only
 * numbers, so with doubts_text any other text is taken for an error message. */
static bool read_value(struct client_request *request, struct raft_span value)
{
    raft_text_escape(value, request->result, sizeof request->result);
    bool is_number = raft_history_read_value(request->result, &request->facts.result);
    request->is_doubted = request->doubts_text && !is_number && value.bytes > 0;
    request->is_refused = request->is_doubted;
    return !request->is_doubted;
}

/* Notes a request that was not done. A failed cas does not return the present value. It counts as
 * refused, with the status MISMATCH. */
static void read_refusal(struct client_request *request, const struct raft_client_answer *answer,
                         enum raft_kv_status status)
{
    (void)snprintf(request->result, sizeof request->result, "refused");
    request->is_refused = true;

    if (status == RAFT_KV_MISMATCH || status == RAFT_KV_NOT_FOUND) {
        request->facts.status = RAFT_HISTORY_MISMATCH;
        return;
    }

    /* Some servers answer a write with an error, and apply it later. */
    bool is_write = request->facts.action != RAFT_HISTORY_GET;
    if (is_write && answer->outcome == RAFT_CLIENT_OK && request->doubts_errors) {
        request->is_refused = false;
    }
}

bool client_request_read(struct client_request *request, const struct raft_client_answer *answer)
{
    struct raft_history_operation *operation = &request->facts;
    bool is_read = operation->action == RAFT_HISTORY_GET;

    struct raft_kv_result result = {.status = RAFT_KV_BAD};
    bool is_unknown = answer->outcome == RAFT_CLIENT_UNKNOWN;
    if (answer->outcome == RAFT_CLIENT_OK) {
        is_unknown = !app_decode(request->app, answer->result, &result);
    }

    if (is_unknown) {
        /* A read has no effect, but a write or the get of a queue may have had one. */
        request->is_refused = is_read && app_only_reads(request->app, APP_GET);
        (void)snprintf(request->result, sizeof request->result, "outcome unknown");
    } else if (is_read && result.status == RAFT_KV_OK) {
        return read_value(request, result.value);
    } else if (is_read && result.status == RAFT_KV_NOT_FOUND) {
        operation->status = RAFT_HISTORY_ABSENT;
        (void)snprintf(request->result, sizeof request->result, "%s",
                       request->app == APP_QUEUE ? "no message" : "no such key");
    } else if (result.status == RAFT_KV_OK) {
        (void)snprintf(request->result, sizeof request->result, "ok");
    } else {
        read_refusal(request, answer, result.status);
    }

    return result.status == RAFT_KV_OK || operation->status == RAFT_HISTORY_ABSENT;
}

bool client_request_run(struct client_request *request, struct raft_client *client,
                        uint32_t timeout_ms, char *said)
{
    const struct raft_client_target target = {.only = request->node, .timeout_ms = timeout_ms};
    struct raft_client_answer answer;
    request->begin_ms = raft_clock_ms();
    client_request_send(request->app, client, &request->facts, &target, &answer);
    request->end_ms = raft_clock_ms();

    bool is_done = client_request_read(request, &answer);
    if (said != nullptr) {
        client_request_describe(said, is_done, &answer);
    }
    return is_done;
}

void client_request_name(const struct raft_history_operation *operation, bool with_key, char *text,
                         size_t bytes)
{
    append(text, bytes, "%s", raft_history_action_name(operation->action));
    if (with_key) {
        append(text, bytes, " %" PRIu64, operation->object);
    }
    if (operation->expected != 0) {
        append(text, bytes, " %" PRIu64, operation->expected);
    }
    if (operation->argument != 0) {
        append(text, bytes, " %" PRIu64, operation->argument);
    }
}

void client_request_print(const struct client_request *request, char *text, size_t bytes)
{
    append(text, bytes, "\n%.3f s to %.3f s  ", (double)request->begin_ms / 1000,
           (double)request->end_ms / 1000);
    client_request_name(&request->facts, false, text, bytes);
    append(text, bytes, " at n%u: %s", request->node, request->result);
}

void client_request_describe(char text[CLIENT_SAID_BYTES], bool is_done,
                             const struct raft_client_answer *answer)
{
    if (is_done) {
        (void)snprintf(text, CLIENT_SAID_BYTES, "ok");
    } else if (answer->outcome == RAFT_CLIENT_OK && answer->result.bytes > 0) {
        /* The result is a status byte and a text. */
        (void)snprintf(text, CLIENT_SAID_BYTES, "refused: %.*s", (int)answer->result.bytes - 1,
                       (const char *)answer->result.data + 1);
    } else if (answer->said[0] == 0 && answer->status == RAFT_REPLY_NOT_LEADER) {
        (void)snprintf(text, CLIENT_SAID_BYTES, "not sent, because this node follows a leader");
    } else {
        (void)snprintf(text, CLIENT_SAID_BYTES, "%s",
                       answer->said[0] != 0 ? answer->said : answer->why);
    }
}
