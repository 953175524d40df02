/* SPDX-License-Identifier: MIT
 *
 * put, get, del, cas: one operation on the key-value app.
 */
#include <string.h>

#include "app/kv.h"
#include "base/text.h"
#include "command/mistakes.h"
#include "data/ask.h"
#include "data/list_keys.h"
#include "data/write_trace.h"
#include "output/print.h"

enum { ENCODING_BYTES = 64 }; /* reserved in a command for all but its key and values */

static void check_key(struct call *call);
static void check_put(struct call *call);
static int run_kv(struct call *call);
static void check_get(struct call *call);
static int run_get(struct call *call);

const struct command command_put = {
    .name = "put",
    .group = GROUP_DATA,
    .summary = "write a value",
    .usage = "KEY VALUE",
    .details = "Stores a value of up to 1 MiB under a key of 1 to 512 bytes. If VALUE is `-`, it\n"
               "is read from stdin.\n"
               "\n"
               "Exit code 7 means that the write may or may not have been applied (see\n"
               "`raftctl help guarantees`). If the node stays busy until the timeout, the exit\n"
               "code is 124.\n"
               "\n"
               "If the cluster rejects the request, `put` exits with 1. Commands such as `get`\n"
               "use 1 for a missing key or a similar result, so they exit with 5 after a\n"
               "rejection.\n"
               "\n"
               "Examples:\n"
               "  raftctl put colour blue\n"
               "  raftctl put colour green --via n2  # contact n2 first\n"
               "  raftctl put colour red --trace     # show how it is committed",
    .options = ask_put_options,
    .app = "kv",
    .args_min = 2,
    .args_max = 2,
    .check = check_put,
    .run = run_kv,
};

const struct command command_get = {
    .name = "get",
    .group = GROUP_DATA,
    .summary = "read a value, or list keys",
    .usage = "KEY",
    .details = "Prints the value of a key, or exits with 1 if the key does not exist.\n"
               "\n"
               "`--prefix` lists the keys of built-in nodes that start with KEY, in byte order,\n"
               "each followed by a line with its value. An empty result is not an error. A key\n"
               "that is created or deleted during the listing may or may not appear.\n"
               "\n"
               "The listing escapes backslashes and unprintable bytes, even in a pipe. For the\n"
               "exact bytes, use `--json`.\n"
               "\n"
               "Examples:\n"
               "  raftctl get colour\n"
               "  raftctl get --prefix '' --keys-only # list all keys\n"
               "  raftctl get colour --stale --at n2  # read the local copy on n2",
    .options = ask_get_options,
    .app = "kv",
    .args_min = 1,
    .args_max = 1,
    .check = check_get,
    .run = run_get,
};

const struct command command_del = {
    .name = "del",
    .group = GROUP_DATA,
    .summary = "delete a key",
    .usage = "KEY",
    .details = "Deletes a key, or exits with 1 if the key does not exist.",
    .options = ask_change_options,
    .app = "kv",
    .flags = COMMAND_OWN_NODES,
    .args_min = 1,
    .args_max = 1,
    .check = check_key,
    .run = run_kv,
};

const struct command command_cas = {
    .name = "cas",
    .group = GROUP_DATA,
    .summary = "compare and swap a value",
    .usage = "KEY EXPECTED VALUE",
    .details = "Writes VALUE only if the key's current value is EXPECTED. Otherwise it exits\n"
               "with 1 and, with built-in nodes, prints the current value.",
    .options = ask_change_options,
    .app = "kv",
    .args_min = 3,
    .args_max = 3,
    .check = check_key,
    .run = run_kv,
};

static struct raft_kv_command read_command(const struct call *call)
{
    static char input[RAFT_KV_VALUE_BYTES_MAX + 1];
    struct raft_kv_command command = {.op = RAFT_KV_GET, .key = ask_span(call->argv[0])};
    if (call->command == &command_put) {
        command.op = RAFT_KV_PUT;
        command.value = ask_input(call, call->argv[1], input, sizeof input);
    } else if (call->command == &command_cas) {
        command.op = RAFT_KV_CAS;
        command.expected = ask_span(call->argv[1]);
        command.value = ask_span(call->argv[2]);
    } else if (call->command == &command_del) {
        command.op = RAFT_KV_DEL;
    }
    return command;
}

static void check_command(const struct call *call, const struct raft_kv_command *command)
{
    ask_check(call, "expected value", command->expected, 0, RAFT_KV_VALUE_BYTES_MAX);
    ask_check(call, "value", command->value, 0, RAFT_KV_VALUE_BYTES_MAX);

    size_t bytes = command->key.bytes + command->expected.bytes + command->value.bytes;
    if (bytes + ENCODING_BYTES > RAFT_COMMAND_BYTES_MAX) {
        mistakes_note_limit();
        fatal(call, EXIT_USAGE, "the key and values together exceed %d bytes",
              RAFT_COMMAND_BYTES_MAX - ENCODING_BYTES);
    }
}

static void print_json(const struct call *call, const struct raft_client_answer *answer,
                       const char *status, struct raft_span value)
{
    struct raft_json *json = new_object("raftctl.kv/1", nullptr);
    raft_json_add_string(json, "verb", call->command->name);
    ask_add_bytes(json, "key", ask_span(call->argv[0]));
    raft_json_add_string(json, "status", status);
    ask_add_result(json, "value", value);
    ask_add_place(call, answer, json);
    print_object(json);
}

/* Complains that the key is missing or has another value. Keys and values may hold any bytes. */
static int explain_miss(const struct call *call, bool mismatch, struct raft_span value)
{
    char key[256];
    char present[256];
    char expected[256];
    raft_text_escape(ask_span(call->argv[0]), key, sizeof key);
    if (!mismatch) {
        return complain(call, EXIT_FALSE, "no key \"%s\"", key);
    }

    raft_text_escape(value, present, sizeof present);
    raft_text_escape(ask_span(call->argv[1]), expected, sizeof expected);
    if (!raft_view_can(call->view, RAFT_CAN_SHOW_VALUE)) { /* `value` is an error text. */
        return complain(call, EXIT_FALSE, "the value of \"%s\" is not \"%s\"%s%s%s", key, expected,
                        present[0] != 0 ? ": " : "", present,
                        present[0] != 0 ? " (reported by the program)" : "");
    }
    return complain(call, EXIT_FALSE, "the value of \"%s\" is \"%s\", not \"%s\"", key, present,
                    expected);
}

static int explain_refusal(const struct call *call, int code,
                           const struct raft_client_answer *answer)
{
    char text[256];
    const char *bytes = answer->result.data;
    raft_text_escape((struct raft_span){bytes + 1, answer->result.bytes - 1}, text, sizeof text);
    return text[0] != 0
               ? complain(call, code, "n%u refused: %s", answer->node, text)
               : complain(call, code, "n%u rejected the command as malformed", answer->node);
}

/* Returns the value in a result, after its status byte; data is nullptr if it has none. */
static struct raft_span find_value(const struct call *call, enum raft_kv_op op,
                                   struct raft_span result)
{
    const uint8_t *bytes = result.data;
    const struct raft_span value = {bytes + 1, result.bytes - 1};
    if (bytes[0] == RAFT_KV_OK && op == RAFT_KV_GET) {
        return value;
    }

    /* If a failed cas does not return the present value, no bytes do not mean an empty one. */
    if (bytes[0] == RAFT_KV_MISMATCH &&
        (value.bytes > 0 || raft_view_can(call->view, RAFT_CAN_SHOW_VALUE))) {
        return value;
    }

    return (struct raft_span){nullptr, 0};
}

/* Prints the result of an applied command. Its first byte is the status; a value may follow. */
static int print_result(const struct call *call, enum raft_kv_op op,
                        const struct raft_client_answer *answer)
{
    static const char *const names[] = {"ok", "not_found", "mismatch", "bad"};
    const uint8_t status = *(const uint8_t *)answer->result.data;
    struct raft_span value = find_value(call, op, answer->result);

    if (call->json) {
        print_json(call, answer,
                   status < sizeof names / sizeof names[0] ? names[status] : "unknown", value);
    }

    if (status == RAFT_KV_NOT_FOUND || status == RAFT_KV_MISMATCH) {
        return call->json ? EXIT_FALSE : explain_miss(call, status == RAFT_KV_MISMATCH, value);
    }

    /* Only put may use EXIT_FALSE: for the others it means "no key" or "mismatch". */
    if (status != RAFT_KV_OK) {
        return explain_refusal(call, op == RAFT_KV_PUT ? EXIT_FALSE : EXIT_REFUSED, answer);
    }

    if (op != RAFT_KV_GET) {
        ask_done(call, answer, "ok");
    } else if (!call->json) {
        print_value(value, options_given(&call->options, "raw"));
    }
    return EXIT_DONE;
}

static void check_key(struct call *call)
{
    ask_check(call, "key", ask_span(call->argv[0]), 1, RAFT_KV_KEY_BYTES_MAX);
    ask_check_nodes(call);
}

static void check_put(struct call *call)
{
    if (options_given(&call->options, "trace") && (call->json || call->quiet)) {
        fatal(call, EXIT_USAGE,
              "--trace prints sentences, so it cannot be used with --json or --quiet; for the "
              "messages as JSON, use raftctl trace --json");
    }
    check_key(call);
}

static int run_kv(struct call *call)
{
    static char bytes[RAFT_KV_COMMAND_BYTES_MAX];
    struct asking asking;
    struct raft_client_answer answer;
    const struct raft_kv_command command = read_command(call);
    check_command(call, &command);

    ask_check_recipe(call, call->command->name);
    ask_open(call, command.op != RAFT_KV_GET, &asking);
    if (command.op == RAFT_KV_GET && raft_view_kind(call->view) == RAFT_KIND_STDIO) {
        call_warn_ignored(call, "stdio nodes, which implement their own reads", "stale");
    }

    asking.is_never_false = command.op == RAFT_KV_PUT; /* It has no result such as "no key". */

    struct raft_watch watch;
    if (command.op == RAFT_KV_PUT && options_given(&call->options, "trace")) {
        write_trace_begin(call, &watch);
        asking.watch = &watch;
    }

    struct raft_span encoded = {bytes, raft_kv_encode(&command, bytes, sizeof bytes)};
    ask(call, &asking, encoded, &answer);

    int code = print_result(call, command.op, &answer);
    if (!asking.is_never_false) {
        code = ask_check_output(call, &asking, code);
    }

    ask_close(&asking);
    return code;
}

static void check_get(struct call *call)
{
    bool is_raw = options_given(&call->options, "raw");
    if (options_given(&call->options, "prefix")) {
        if (is_raw) {
            fatal(call, EXIT_USAGE,
                  "--raw cannot be used with --prefix; use --json for exact bytes");
        }
        ask_check(call, "prefix", ask_span(call->argv[0]), 0, RAFT_KV_KEY_BYTES_MAX);
        ask_check_nodes(call);
        return;
    }

    if (options_given(&call->options, "keys-only")) {
        fatal(call, EXIT_USAGE, "--keys-only requires --prefix; use --prefix '' to list all keys");
    }
    if (is_raw && call->json) {
        fatal(call, EXIT_USAGE, "--raw and --json cannot be used together");
    }
    check_key(call);
}

static int run_get(struct call *call)
{
    if (options_given(&call->options, "prefix")) {
        return list_keys(call);
    }

    return run_kv(call);
}
