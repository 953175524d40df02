/* SPDX-License-Identifier: MIT
 *
 * Translates the commands of clients into JSON requests for the user's program, and its answers
 * back. If a client repeats a command, it gets the same answer.
 *
 * The client's name in a request says which node it came through. So the answer finds this adapter
 * even if another node, the leader, sends it.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "adapter/internal.h"
#include "app/kv.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "dialect/keys.h"

enum { REQUESTS_MAX = 1024, ANSWER_MS = 10000 }; /* after this time the outcome is unknown */
enum { STRAY_MS = 1000 };      /* the same, after a "stray" answer: one that fits no request */
enum { RESERVED_IDS = 10000 }; /* so many msg_ids need one write to disk */

struct adapter_request {
    int64_t id; /* msg_id; 0 = this place is free */
    enum raft_reply_status status;
    bool is_answered; /* the answer is kept for a repeated request */
    bool has_stray;   /* a stray answer has come while it was open */
    uint8_t op;       /* enum raft_kv_op */
    uint16_t sender;  /* the client that the program sees, as in raft_adapter_send() */
    uint64_t begun;   /* raft_clock_ms() */
    /* A client over UDP: */
    uint8_t client[16];
    uint64_t seq; /* 0 = none */
    uint64_t packet_id;
    struct raft_address address;
    /* HTTP: */
    raft_node_done done; /* nullptr = none */
    void *context;
    void *result; /* of the app; owned */
    size_t result_bytes;
};

struct raft_adapter_requests {
    struct adapter_request list[REQUESTS_MAX];
    uint64_t next;    /* counts the requests */
    int64_t reserved; /* the highest msg_id that this process may use; 0 = none */
    char stray[96];   /* type and in_reply_to of the last answer to no request of this process */
};

static const char *const types[] = {
    [RAFT_KV_PUT] = "write", [RAFT_KV_GET] = "read", [RAFT_KV_CAS] = "cas"};

/* The definite errors of Maelstrom's protocol. With any other code the outcome is unknown. */
enum code {
    CODE_NO_NODE = 1,
    CODE_NOT_SUPPORTED = 10,
    CODE_UNAVAILABLE = 11,
    CODE_MALFORMED = 12,
    CODE_ABORT = 14,
    CODE_NO_KEY = 20,
    CODE_EXISTS = 21,
    CODE_PRECONDITION = 22,
    CODE_CONFLICT = 30
};

static struct adapter_request *find_duplicate(struct raft_adapter *adapter,
                                              const struct raft_request *wanted);
static struct adapter_request *make_request(struct raft_adapter *adapter);
static void send_command(struct raft_adapter *adapter, struct adapter_request *request,
                         struct raft_span command);
static void finish(struct raft_adapter *adapter, struct adapter_request *request,
                   enum raft_reply_status status, struct raft_span result);

struct raft_adapter_requests *raft_adapter_requests_create(void)
{
    return raft_calloc(1, sizeof(struct raft_adapter_requests));
}

/* -- from clients ------------------------------------------------------------------------------ */

static bool has_other_leader(struct raft_adapter *adapter)
{
    struct raft_node_status status;
    raft_node_status(&adapter->base, &status);
    return status.core.leader != 0 && status.core.leader != status.core.id;
}

void raft_adapter_requests_take(struct raft_adapter *adapter, const struct raft_packet *packet,
                                const struct raft_address *from)
{
    const struct raft_request *wanted = &packet->request;
    struct adapter_request *request = find_duplicate(adapter, wanted);
    bool is_duplicate = request != nullptr;
    if (!is_duplicate) {
        request = make_request(adapter);
        memcpy(request->client, wanted->client, sizeof request->client);
        request->seq = wanted->seq;
    }

    request->address = *from;
    request->packet_id = packet->id;

    if (is_duplicate && request->is_answered) {
        finish(adapter, request, request->status,
               (struct raft_span){request->result, request->result_bytes});
    } else if (!is_duplicate && wanted->seq == 0 && wanted->read == RAFT_READ_NOT) {
        /* A hello: the client looks for the leader before it sends a command. If no leader is
         * known, the program decides about that command. */
        finish(adapter, request, has_other_leader(adapter) ? RAFT_REPLY_NOT_LEADER : RAFT_REPLY_OK,
               (struct raft_span){0});
    } else if (!is_duplicate) {
        send_command(adapter, request, wanted->command);
    }
}

/* Programs have no sessions. */
void raft_adapter_submit(struct raft_node *node, const struct raft_session_name *,
                         struct raft_span command, raft_node_done done, void *context)
{
    struct raft_adapter *adapter = (struct raft_adapter *)node;

    struct adapter_request *request = make_request(adapter);
    request->done = done;
    request->context = context;
    send_command(adapter, request, command);
}

static struct adapter_request *find_duplicate(struct raft_adapter *adapter,
                                              const struct raft_request *wanted)
{
    for (uint32_t i = 0; wanted->seq != 0 && i < REQUESTS_MAX; i++) {
        struct adapter_request *request = &adapter->requests->list[i];
        if (request->id != 0 && request->seq == wanted->seq &&
            memcmp(request->client, wanted->client, sizeof request->client) == 0) {
            return request;
        }
    }

    return nullptr;
}

/* Stores an upper limit of the msg_ids, so that the next process begins above it. A program may
 * drop a request with a lower id as a duplicate. The file is beside the node's folder, because the
 * folder may be lost. */
static void reserve_ids(struct raft_adapter *adapter)
{
    char path[PATH_MAX + 16];
    char text[200];
    uint64_t used = 0;

    raft_text_format(path, sizeof path, "%s.ids", adapter->folder);
    raft_file_read(path, text, sizeof text);

    /* Only the first call takes over the limit that the process before has stored. A huge number is
     * ignored, because the ids could overflow. */
    bool is_first_time = adapter->requests->reserved == 0;
    if (is_first_time && raft_text_number(text, &used) && used < INT64_MAX / 2 &&
        (int64_t)used > adapter->request_id) {
        adapter->request_id = (int64_t)used;
    }

    adapter->requests->reserved = adapter->request_id + RESERVED_IDS;
    raft_text_format(text, sizeof text, "%lld", (long long)adapter->requests->reserved);
    if (!raft_file_replace(path, (struct raft_span){text, strlen(text)}, RAFT_FILE_DURABLE)) {
        raft_text_format(
            text, sizeof text,
            "raftctl: cannot write n%u.ids: %s; clients may repeat a msg_id after a restart",
            adapter->id, strerror(errno));
        adapter->host->log(adapter, (struct raft_span){text, strlen(text)});
    }
}

/* Replaces the oldest request. */
static struct adapter_request *make_request(struct raft_adapter *adapter)
{
    struct adapter_request *request =
        &adapter->requests->list[adapter->requests->next++ % REQUESTS_MAX];

    /* The table is full, and the program may still run the command of the oldest request. */
    if (request->id != 0 && !request->is_answered) {
        finish(adapter, request, RAFT_REPLY_UNKNOWN, (struct raft_span){0});
    }

    if (adapter->folder != nullptr && adapter->request_id >= adapter->requests->reserved) {
        reserve_ids(adapter);
    }

    free(request->result);
    *request = (struct adapter_request){.id = ++adapter->request_id, .begun = raft_clock_ms()};
    return request;
}

/* -- to the program ---------------------------------------------------------------------------- */

/* Does it look like an integer that a program would print in the same way? */
static bool read_integer(struct raft_span text, int64_t *value)
{
    char digits[20] = "";
    char again[24];
    if (text.bytes == 0 || text.bytes >= sizeof digits) {
        return false;
    }

    memcpy(digits, text.data, text.bytes);
    *value = strtoll(digits, nullptr, 10);

    (void)snprintf(again, sizeof again, "%lld", (long long)*value);
    return strcmp(digits, again) == 0;
}

static void add_value(struct raft_json *body, const char *key, struct raft_span text)
{
    int64_t value = 0;
    if (read_integer(text, &value)) {
        raft_json_add_integer(body, key, value);
    } else {
        raft_json_add_bytes(body, key, text.data, text.bytes);
    }
}

/* A JSON string holds only UTF-8, and our parser refuses the lines that have a NUL in one. */
static bool is_sendable(struct raft_span text)
{
    const uint8_t *bytes = text.data;
    uint32_t code = 0;
    for (size_t i = 0, length; i < text.bytes; i += length) {
        length = raft_text_decode(bytes + i, text.bytes - i, &code);
        if (length == 0 || code == 0) {
            return false;
        }
    }

    return true;
}

/* Returns the first client without an open request. A program may keep only the highest msg_id of
 * each client (Raft paper, section 8), and would drop a request that a later one has overtaken. */
static uint16_t find_idle_sender(const struct raft_adapter_requests *requests,
                                 const struct adapter_request *request)
{
    bool is_busy[REQUESTS_MAX] = {false};
    uint16_t sender = 0;

    for (uint32_t i = 0; i < REQUESTS_MAX && i < requests->next; i++) {
        const struct adapter_request *other = &requests->list[i];
        is_busy[other->sender] |= other != request && other->id != 0 && !other->is_answered;
    }

    while (is_busy[sender]) {
        sender++;
    }
    return sender;
}

static void send_command(struct raft_adapter *adapter, struct adapter_request *request,
                         struct raft_span encoded)
{
    struct raft_kv_command command;
    char refusal[128] = {RAFT_KV_BAD}; /* The text follows the status byte of the app. */

    /* The protocol of the program has no request that deletes a key. */
    if (!raft_kv_decode(encoded, &command) || command.op == RAFT_KV_DEL) {
        finish(adapter, request, RAFT_REPLY_OK, (struct raft_span){refusal, 1});
        return;
    }

    const char *bad = nullptr;
    if (!is_sendable(command.key)) {
        bad = "key";
    } else if (!is_sendable(command.expected)) {
        bad = "expected value";
    } else if (!is_sendable(command.value)) {
        bad = "value";
    }
    if (bad != nullptr) {
        raft_text_append(refusal, sizeof refusal,
                         "the %s is not UTF-8 or has a NUL byte, but the program gets it in JSON; "
                         "encode it, such as with base64",
                         bad);
        finish(adapter, request, RAFT_REPLY_OK, (struct raft_span){refusal, strlen(refusal)});
        return;
    }

    struct raft_json *body = raft_json_object();
    raft_json_add_string(body, "type", types[command.op]);
    if (command.op == RAFT_KV_PUT) {
        add_value(body, "value", command.value);
    } else if (command.op == RAFT_KV_CAS) {
        add_value(body, "from", command.expected);
        add_value(body, "to", command.value);
    }

    add_value(body, "key", command.key);
    request->op = (uint8_t)command.op;
    raft_json_add_integer(body, "msg_id", request->id);

    request->sender = find_idle_sender(adapter->requests, request);
    if (!raft_adapter_send(adapter, request->sender, &body)) {
        finish(adapter, request, RAFT_REPLY_BUSY, (struct raft_span){0});
    }
}

/* -- answers ----------------------------------------------------------------------------------- */

/* Returns the value as text, freed by the caller; nullptr: there is none. */
static char *read_value(const struct raft_json *body)
{
    const struct raft_json *value = raft_json_get(body, "value");
    enum raft_json_kind kind = raft_json_kind(value);
    if (kind == RAFT_JSON_NONE || kind == RAFT_JSON_NULL) {
        return nullptr;
    }

    const char *text = raft_json_string(body, "value", nullptr);
    char *json = text != nullptr ? strdup(text) : raft_json_text(value);

    char *dot = kind == RAFT_JSON_NUMBER ? strchr(json, '.') : nullptr;
    if (dot != nullptr &&
        strcmp(dot, ".0") == 0) { /* Some libraries read each number as a double. */
        *dot = '\0';
    }

    return json;
}

/* A read_ok without a value means that there is no such key, unless another field may be the value.
 * Returns the name of that field, or nullptr. */
static const char *find_other_value(const struct raft_json *body)
{
    const char *name = nullptr;
    bool has_value = raft_json_kind(raft_json_get(body, "value")) != RAFT_JSON_NONE;
    for (size_t i = 0; !has_value && (name = raft_json_key(body, i)) != nullptr; i++) {
        if (!raft_program_matches("type in_reply_to msg_id key", name)) {
            return name;
        }
    }

    return nullptr;
}

static void finish_success(struct raft_adapter *adapter, struct adapter_request *request,
                           const struct raft_json *body)
{
    char *value = request->op == RAFT_KV_GET ? read_value(body) : nullptr;
    size_t bytes = value != nullptr ? strlen(value) : 0;
    char *result = raft_malloc(bytes + 2);
    result[0] = request->op == RAFT_KV_GET && value == nullptr ? RAFT_KV_NOT_FOUND : RAFT_KV_OK;
    (void)snprintf(result + 1, bytes + 1, "%s", value != nullptr ? value : "");

    if (request->op != RAFT_KV_GET && adapter->host->acked != nullptr) {
        adapter->host->acked(adapter);
    }

    finish(adapter, request, RAFT_REPLY_OK, (struct raft_span){result, bytes + 1});
    free(result);
    free(value);
}

/* Finishes a request with any answer but a success. The text of the answer goes to the user. */
static void finish_failure(struct raft_adapter *adapter, struct adapter_request *request,
                           const char *type, const struct raft_json *body)
{
    const char *text = raft_json_string(body, "text", "");
    bool is_error = strcmp(type, "error") == 0;
    int64_t code = is_error ? raft_program_read_number(body, "code") : -1;
    char what[80];
    char result[256] = {RAFT_KV_BAD};
    enum raft_reply_status status = RAFT_REPLY_OK;

    if (code >= 0) {
        (void)snprintf(what, sizeof what, "error %lld", (long long)code);
    } else if (is_error && raft_json_string(body, "code", nullptr) != nullptr) {
        (void)snprintf(what, sizeof what, "the error code \"%.30s\" (a string, not a number)",
                       raft_json_string(body, "code", ""));
    } else if (is_error) {
        (void)snprintf(what, sizeof what, "an error without a valid code");
    } else if (request->op == RAFT_KV_GET && strcmp(type, "read_ok") == 0) {
        (void)snprintf(what, sizeof what, "a read_ok that has \"%.30s\" but no \"value\"",
                       find_other_value(body));
    } else {
        (void)snprintf(what, sizeof what, "\"%.40s\", not %s_ok or error", type,
                       types[request->op]);
    }

    switch (code) {
    case CODE_NO_KEY:
        result[0] = RAFT_KV_NOT_FOUND;
        break;
    case CODE_EXISTS:
    case CODE_PRECONDITION:
        result[0] = RAFT_KV_MISMATCH;
        break;
    case CODE_NOT_SUPPORTED:
    case CODE_MALFORMED:
        if (text[0] == 0) {
            text = what;
        }
        break;
    case CODE_NO_NODE:
    case CODE_UNAVAILABLE:
    case CODE_ABORT:
    case CODE_CONFLICT: /* The command has not run, so the client may try another node. */
        status = has_other_leader(adapter) ? RAFT_REPLY_NOT_LEADER : RAFT_REPLY_NO_LEADER;
        break;
    default:
        status = RAFT_REPLY_UNKNOWN;
    }

    if (status == RAFT_REPLY_OK) { /* The text follows the status byte of the app. */
        (void)snprintf(result + 1, sizeof result - 1, "%s", text);
    } else {
        (void)snprintf(result, sizeof result, "n%u answered %s with %s%s%s", adapter->id,
                       types[request->op], what, text[0] != 0 ? ": " : "", text);
    }

    finish(adapter, request, status, (struct raft_span){result, strlen(result)});
}

/* Returns whether the message is an answer that fits no request of this process, and if so
 * describes it in requests->stray. It may be a late answer to the process before. */
static bool check_stray(struct raft_adapter *adapter, const struct raft_program_message *message)
{
    struct raft_adapter_requests *requests = adapter->requests;

    /* The requests of this process have the last `next` ids, up to request_id. */
    bool has_own_id = message->reply_to <= adapter->request_id &&
                      message->reply_to > adapter->request_id - (int64_t)requests->next;
    if (has_own_id || !raft_program_matches("write_ok read_ok cas_ok error", message->type)) {
        return false;
    }

    (void)snprintf(requests->stray, sizeof requests->stray,
                   message->reply_to < 0 ? "%.20s without a number in in_reply_to"
                                         : "%.20s with in_reply_to %lld",
                   message->type, (long long)message->reply_to);
    return true;
}

void raft_adapter_requests_answer(struct raft_adapter *adapter,
                                  const struct raft_program_message *message)
{
    const struct raft_json *body = raft_json_get(message->json, "body");
    bool is_stray = check_stray(adapter, message);

    for (uint32_t i = 0; i < REQUESTS_MAX && i < adapter->requests->next; i++) {
        struct adapter_request *request = &adapter->requests->list[i];

        /* A stray answer may be meant for any open request, so each gets the shorter time limit. */
        request->has_stray |= is_stray;
        if (request->id == 0 || request->id != message->reply_to || request->is_answered) {
            continue;
        }

        char success[16];
        (void)snprintf(success, sizeof success, "%s_ok", types[request->op]);
        if (strcmp(message->type, success) == 0 &&
            (request->op != RAFT_KV_GET || find_other_value(body) == nullptr)) {
            finish_success(adapter, request, body);
        } else {
            finish_failure(adapter, request, message->type, body);
        }
        return;
    }
}

static void store_answer(struct adapter_request *request, enum raft_reply_status status,
                         struct raft_span result)
{
    request->is_answered = true;
    request->status = status;

    /* For a repeated command, `result` is the stored answer itself, and must not be freed. */
    if (result.bytes > 0 && request->result != result.data) {
        free(request->result);
        request->result = raft_malloc(result.bytes);
        memcpy(request->result, result.data, result.bytes);
        request->result_bytes = result.bytes;
    }
}

/* Answers the client. RAFT_REPLY_OK means only that the outcome is known: the first byte of
 * `result` is the status of the app, which may be a refusal. */
static void finish(struct raft_adapter *adapter, struct adapter_request *request,
                   enum raft_reply_status status, struct raft_span result)
{
    struct raft_node_status now;
    raft_node_status(&adapter->base, &now);

    store_answer(request, status, result);

    if (request->done != nullptr) {
        raft_node_done done = request->done;
        request->done = nullptr;
        done(request->context, status, 0, result);
        return;
    }

    /* The index of a command's entry is unknown (0). A hello (seq 0) needs any index above 0. */
    struct raft_packet packet = {
        .kind = RAFT_PACKET_REPLY,
        .id = request->packet_id,
        .reply = {.seq = request->seq,
                  .status = status,
                  .leader = status == RAFT_REPLY_OK ? now.core.id : now.core.leader,
                  .index = request->seq == 0 ? 1 : 0,
                  .result = result}};
    memcpy(packet.reply.client, request->client, sizeof packet.reply.client);
    raft_comms_send(adapter->comms, &packet, &request->address);

    if (status != RAFT_REPLY_OK && status != RAFT_REPLY_UNKNOWN) {
        request->id = 0; /* The same command may come again. */
    }
}

void raft_adapter_expire(struct raft_adapter *adapter)
{
    uint64_t now = raft_clock_ms();
    for (uint32_t i = 0; i < REQUESTS_MAX; i++) {
        struct adapter_request *request = &adapter->requests->list[i];
        if (request->id != 0 && !request->is_answered &&
            now - request->begun > (request->has_stray ? STRAY_MS : ANSWER_MS)) {
            char text[200];
            (void)snprintf(text, sizeof text,
                           "n%u has not answered %s with msg_id %lld, but has sent %s", adapter->id,
                           types[request->op], (long long)request->id, adapter->requests->stray);
            finish(adapter, request, RAFT_REPLY_UNKNOWN,
                   (struct raft_span){text, request->has_stray ? strlen(text) : 0});
        }
    }
}

void raft_adapter_requests_end(struct raft_adapter *adapter)
{
    char text[64];
    (void)snprintf(text, sizeof text, "n%u ended before it answered", adapter->id);

    for (uint32_t i = 0; i < REQUESTS_MAX && i < adapter->requests->next; i++) {
        struct adapter_request *request = &adapter->requests->list[i];
        if (request->id != 0 && !request->is_answered) {
            finish(adapter, request, RAFT_REPLY_UNKNOWN, (struct raft_span){text, strlen(text)});
        }

        free(request->result);
        *request = (struct adapter_request){.id = 0};
    }
}
