/* SPDX-License-Identifier: MIT
 *
 * The client of net/rpc. A request and a response each consist of two values of gob: a header with
 * the method and a sequence number, and then the body. The header of a response may have an error.
 */
#include "netrpc/call.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "netrpc/gob.h"

/* This number is encoded as a line feed. An HTTP server then rejects the request immediately,
 * instead of waiting for the end of its first line. */
enum { SEQUENCE = '\n' };

enum call_part { HANDSHAKE, HEADER, BODY, OVER }; /* what is expected of the server */

struct raft_netrpc_call {
    enum call_part part;
    struct raft_buffer output; /* the CONNECT request, if there is one, and then the call */
    size_t allowed;            /* bytes of it that may be sent so far */
    size_t sent;

    struct raft_buffer input;
    size_t parsed; /* bytes of it */
    struct raft_gob_stream gob;

    struct raft_buffer text;
    struct raft_netrpc_response response;
};

static const char not_gob[] = "the response is not valid net/rpc; check the port, and that the "
                              "server uses gob without TLS";
static const char too_large[] = "the response exceeds 2 MiB";

/* -- the response ------------------------------------------------------------------------------ */

static void finish(struct raft_netrpc_call *call, enum raft_netrpc_outcome outcome,
                   const char *text)
{
    raft_buffer_add(&call->text, text, strlen(text));
    call->response = (struct raft_netrpc_response){outcome, {call->text.data, call->text.bytes}};
    call->part = OVER;
}

/* Returns whether net/rpc itself has made this error, before it could call the method. The protocol
 * has no error codes, so these texts are the only sign. */
static bool is_rejection(const char *error)
{
    static const char *const starts[] = {"rpc: can't find ",
                                         "rpc: service/method request ill-formed",
                                         "gob: wrong type (",
                                         "gob: type mismatch",
                                         "gob: decoding into local type",
                                         "gob: local interface type",
                                         "gob: name not registered for interface"};

    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (raft_text_starts_with(error, starts[i])) {
            return true;
        }
    }
    return false;
}

static void take_header(struct raft_netrpc_call *call, struct raft_span json)
{
    struct raft_json *header = nullptr;
    struct raft_json_mistake mistake;
    bool is_read = raft_json_read(json, true, &header, &mistake) == RAFT_OK;
    const char *error = is_read ? raft_json_string(header, "Error", nullptr) : nullptr;

    if (error == nullptr || raft_json_integer(header, "Seq", 0) != SEQUENCE) {
        finish(call, RAFT_NETRPC_GARBLED, not_gob);
    } else if (error[0] != 0) {
        finish(call, is_rejection(error) ? RAFT_NETRPC_REJECTED : RAFT_NETRPC_ERRED, error);
    } else {
        call->part = BODY;
    }

    raft_json_free(&header);
}

/* Reads one message of gob. Returns false if it has not arrived completely. */
static bool read_message(struct raft_netrpc_call *call, struct raft_span rest)
{
    struct raft_gob_stream *gob = &call->gob;
    if (rest.bytes < gob->needed) {
        return false;
    }

    struct raft_buffer json = {0};
    int64_t id = raft_gob_read_message(gob, rest);
    if (id >= 0) {
        raft_netrpc_decode(gob, id, &json);
    }

    if (gob->needed == SIZE_MAX) {
        finish(call, RAFT_NETRPC_TOO_LARGE, too_large);
    } else if (gob->reader.bad && gob->needed == 0) {
        finish(call, RAFT_NETRPC_GARBLED, not_gob);
    } else if (!gob->reader.bad) {
        call->parsed += rest.bytes - gob->rest.bytes;
        if (id >= 0 && call->part == HEADER) {
            take_header(call, (struct raft_span){json.data, json.bytes});
        } else if (id >= 0) {
            finish(call, RAFT_NETRPC_REPLIED, json.data);
        }
    }

    free(json.data);
    return gob->needed == 0;
}

/* Reads the response to CONNECT. Returns false if it has not arrived completely. */
static bool read_handshake(struct raft_netrpc_call *call)
{
    const char *head = call->input.data;
    const char *end = strstr(head, "\n\n"); /* Go ends these lines without a carriage return. */
    const char *strict_end = strstr(head, "\n\r\n");
    if (end == nullptr || (strict_end != nullptr && strict_end < end)) {
        end = strict_end;
    }
    if (end == nullptr) {
        return false;
    }

    const char *status = head + strcspn(head, " \n");
    if (!raft_text_starts_with(status, " 200")) {
        char text[160];
        raft_text_format(text, sizeof text, "HTTP%.4s to CONNECT; check the path before the method",
                         status);
        finish(call, RAFT_NETRPC_REJECTED, text);
        return true;
    }

    call->parsed = (size_t)(strchr(end + 1, '\n') + 1 - head);
    call->allowed = call->output.bytes;
    call->part = HEADER;
    return true;
}

/* Returns false if more bytes are needed. */
static bool read_next(struct raft_netrpc_call *call)
{
    const struct raft_span rest = {call->input.data + call->parsed,
                                   call->input.bytes - call->parsed};
    if (rest.bytes == 0) {
        return false;
    }

    if (call->part == HANDSHAKE) {
        return read_handshake(call);
    }

    /* A stream of gob begins with a type definition, which never looks like this. */
    if (call->parsed == 0 && raft_text_starts_with(rest.data, "HTTP/")) {
        finish(call, RAFT_NETRPC_REJECTED,
               "an HTTP error; for rpc.HandleHTTP, put " RAFT_NETRPC_HTTP_PATH
               " between the port and the method");
        return true;
    }
    return read_message(call, rest);
}

const struct raft_netrpc_response *raft_netrpc_receive(struct raft_netrpc_call *call,
                                                       struct raft_span bytes)
{
    if (call->part != OVER && bytes.bytes > RAFT_NETRPC_BYTES_MAX - call->input.bytes) {
        finish(call, RAFT_NETRPC_TOO_LARGE, too_large);
    }

    if (call->part != OVER && bytes.bytes > 0) {
        raft_buffer_add(&call->input, bytes.data, bytes.bytes);
        while (call->part != OVER && read_next(call)) {
        }
    }
    return call->part == OVER ? &call->response : nullptr;
}

/* -- the request ------------------------------------------------------------------------------- */

/* A server without HTTP reads the "C" as the length of a message. The headers make the request
 * longer than that, so that such a server closes the connection instead of waiting. */
static void add_handshake(struct raft_netrpc_call *call, const struct raft_netrpc_request *request,
                          size_t path_bytes)
{
    static const char version[] = " HTTP/1.0\r\nUser-Agent: raftctl net/rpc client\r\nHost: ";
    raft_buffer_add(&call->output, "CONNECT ", strlen("CONNECT "));
    raft_buffer_add(&call->output, request->path, path_bytes);
    raft_buffer_add(&call->output, version, strlen(version));
    raft_buffer_add(&call->output, request->authority.data, request->authority.bytes);
    raft_buffer_add(&call->output, "\r\n\r\n", strlen("\r\n\r\n"));
}

static bool add_call(struct raft_buffer *out, const char *method, struct raft_span body, char *why,
                     size_t why_bytes)
{
    struct raft_json *argument = nullptr;
    struct raft_json_mistake mistake;
    if (raft_json_read(body, true, &argument, &mistake) != RAFT_OK) {
        raft_text_format(why, why_bytes, "cannot read the body as JSON: %s", mistake.text);
        return false;
    }

    struct raft_json *values = raft_json_array();
    struct raft_json *header = raft_json_add_object(values, nullptr);
    raft_json_add_string(header, "ServiceMethod", method);
    raft_json_add_integer(raft_json_add_object(header, "Seq"), "uint", SEQUENCE);
    raft_json_add(values, nullptr, argument);

    bool is_valid = raft_netrpc_encode(values, out, why, why_bytes);
    raft_json_free(&values);
    return is_valid;
}

struct raft_netrpc_call *raft_netrpc_open(const struct raft_netrpc_request *request, char *why,
                                          size_t why_bytes)
{
    struct raft_netrpc_call *call = raft_calloc(1, sizeof *call);
    const char *slash = strrchr(request->path, '/');
    call->part = slash != request->path ? HANDSHAKE : HEADER;

    if (call->part == HANDSHAKE) {
        add_handshake(call, request, (size_t)(slash - request->path));
        call->allowed = call->output.bytes;
    }

    if (!add_call(&call->output, slash + 1, request->body, why, why_bytes)) {
        raft_netrpc_close(&call);
    } else if (call->part == HEADER) {
        call->allowed = call->output.bytes;
    }
    return call;
}

struct raft_span raft_netrpc_output(const struct raft_netrpc_call *call)
{
    return (struct raft_span){call->output.data + call->sent, call->allowed - call->sent};
}

void raft_netrpc_note_sent(struct raft_netrpc_call *call, size_t bytes)
{
    call->sent += bytes;
}

void raft_netrpc_close(struct raft_netrpc_call **call)
{
    struct raft_netrpc_call *old = *call;
    if (old == nullptr) {
        return;
    }

    raft_gob_finish(&old->gob);
    free(old->output.data);
    free(old->input.data);
    free(old->text.data);
    free(old);
    *call = nullptr;
}
