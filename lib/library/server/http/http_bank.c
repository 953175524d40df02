/* SPDX-License-Identifier: MIT
 *
 * /bank: answers {"balance": N, "text": "..."}, with "error" instead of "text" if the bank refuses.
 */
#include <stdio.h>
#include <string.h>

#include "app/bank.h"
#include "base/assert.h"
#include "server/http/http.h"

static void query_balance(struct raft_http_call *call);
static void update(struct raft_http_call *call);
static void show_log(struct raft_http_call *call);

/* Methods, path, the app that has the route, the style of errors, handler, and route->op. */
const struct raft_http_route raft_http_bank_routes[] = {
    {RAFT_HTTP_GET_OR_HEAD, "/bank", "bank", RAFT_HTTP_STYLE_ERROR, query_balance, 0},
    {RAFT_HTTP_POST, "/bank/credit", "bank", RAFT_HTTP_STYLE_ERROR, update, RAFT_BANK_CREDIT},
    {RAFT_HTTP_POST, "/bank/debit", "bank", RAFT_HTTP_STYLE_ERROR, update, RAFT_BANK_DEBIT},
    {RAFT_HTTP_GET_OR_HEAD, "/bank/log_stats", "bank", RAFT_HTTP_STYLE_ERROR, show_log, 0},
    {0},
};

static void answer(struct raft_http_call *call, struct raft_span bytes)
{
    static const int http_codes[] = {[RAFT_BANK_OK] = 200,
                                     [RAFT_BANK_NOT_POSITIVE] = 400,
                                     [RAFT_BANK_OVERDRAWN] = 409,
                                     [RAFT_BANK_TOO_LARGE] = 409,
                                     [RAFT_BANK_BAD] = 400};
    struct raft_bank_result result;
    char text[RAFT_BANK_TEXT_BYTES];
    if (!raft_bank_result(bytes, &result)) {
        result = (struct raft_bank_result){.status = RAFT_BANK_BAD};
    }
    ASSERT((size_t)result.status < sizeof http_codes / sizeof http_codes[0]);

    raft_bank_text(call->context, &result, text);

    /* With is_ran_unknown, the result is that of an earlier command that is not known. For these
     * two results raft_bank_text() names the operation, which may be wrong then. */
    if (call->is_ran_unknown && result.status == RAFT_BANK_OK) {
        (void)snprintf(text, sizeof text, "An earlier request with this X-Raft-Seq succeeded");
    } else if (call->is_ran_unknown && result.status == RAFT_BANK_NOT_POSITIVE) {
        (void)snprintf(text, sizeof text, "Amount must be positive");
    }

    struct raft_json *json = raft_json_object();
    raft_json_add_integer(json, "balance", result.balance);
    raft_json_add_string(json, result.status == RAFT_BANK_OK ? "text" : "error", text);
    if (result.status != RAFT_BANK_OK) {
        raft_http_header(call, "X-Raft-Reason", text);
    }

    raft_http_answer_json(call, http_codes[result.status], json);
}

/* Submits the command. A copy stays in call->context for answer(). */
static void send_to_app(struct raft_http_call *call, enum raft_bank_op op, int64_t amount)
{
    const struct raft_bank_command command = {.op = op, .amount = amount};
    uint8_t bytes[RAFT_BANK_COMMAND_BYTES_MAX];
    struct raft_span encoded = {bytes, raft_bank_encode(&command, bytes, sizeof bytes)};

    call->context = raft_malloc(sizeof command);
    ASSERT(encoded.bytes > 0);
    memcpy(call->context, &command, sizeof command);

    if (op == RAFT_BANK_QUERY) {
        raft_http_query(call, encoded, answer);
    } else {
        raft_http_submit(call, encoded, answer);
    }
}

static void query_balance(struct raft_http_call *call)
{
    send_to_app(call, RAFT_BANK_QUERY, 0);
}

/* Credits or debits {"amount": N}, as the route says. The app checks the amount. */
static void update(struct raft_http_call *call)
{
    struct raft_json *body = raft_http_body(call, true);
    if (body == nullptr) { /* The call has got its error answer. */
        return;
    }

    enum raft_json_kind kind = raft_json_kind(raft_json_get(body, "amount"));
    int64_t amount = raft_json_integer(body, "amount", 0);
    raft_json_free(&body);

    if (kind == RAFT_JSON_INTEGER) {
        send_to_app(call, (enum raft_bank_op)call->route->op, amount);
    } else if (kind == RAFT_JSON_STRING) {
        raft_http_refuse(call, 400, "\"amount\" must be an integer without quotes");
    } else {
        raft_http_refuse(call, 400, "the body must be an object with an integer \"amount\"");
    }
}

/* Shows this node's own log, without a request to the others. */
static void show_log(struct raft_http_call *call)
{
    struct raft_node_status status;
    raft_node_status(call->http->server->node, &status);
    struct raft_json *json = raft_json_object();
    raft_json_add_count(json, "commit_index", status.core.commit);
    raft_json_add_count(json, "term", status.core.term);
    raft_json_add_count(json, "last_index", status.core.last);
    raft_http_answer_json(call, 200, json);
}
