/* SPDX-License-Identifier: MIT
 *
 * call, ask: one command or question for the app of an embedded node. raftctl does not know that
 * app, so it passes the bytes on as they are.
 */
#include "base/quote.h"
#include "base/text.h"
#include "data/ask.h"
#include "output/print.h"

static void check_request(struct call *call);
static int run_request(struct call *call);

const struct command command_call = {
    .name = "call",
    .group = GROUP_DATA,
    .summary = "send a command to an embedded app",
    .usage = "[COMMAND]",
    .details = "Submits a command to embedded nodes (`up --embedded`), and prints the result of\n"
               "your `apply` function.\n"
               "\n"
               "COMMAND is a single argument, or `-` for stdin. If you omit it, `call` submits\n"
               "the command that you gave to `up --write`.\n"
               "\n"
               "The command is applied at most once, even if it is resent. The exit codes are\n"
               "those of `put`. raftctl does not interpret the result, so `call` exits with 0\n"
               "even if your `apply` returns an error message.\n"
               "\n"
               "Examples:\n"
               "  raftctl call inc\n"
               "  raftctl call 'move 7 n2' --via n2  # contact n2 first",
    .options = ask_call_options,
    .app = RAFT_SPEC_APP_EMBEDDED,
    .args_max = -1, /* for a better error */
    .check = check_request,
    .run = run_request,
};

const struct command command_ask = {
    .name = "ask",
    .group = GROUP_DATA,
    .summary = "send a question to an embedded app",
    .usage = "QUESTION",
    .details = "Passes QUESTION to the `query` function of a program that was started with\n"
               "`up --embedded`, and prints the answer. If QUESTION is `-`, it is read from\n"
               "stdin. The read is linearizable unless you pass `--stale`.\n"
               "\n"
               "Examples:\n"
               "  raftctl ask get\n"
               "  raftctl ask get --stale --at n2  # read the local state on n2",
    .options = ask_value_options,
    .app = RAFT_SPEC_APP_EMBEDDED,
    .args_min = 1,
    .args_max = -1,
    .check = check_request,
    .run = run_request,
};

static void print_json(const struct call *call, const struct raft_client_answer *answer,
                       struct raft_span result)
{
    struct raft_json *json = new_object("raftctl.call/1", nullptr);
    raft_json_add_string(json, "verb", call->command->name);
    ask_add_bytes(json, "result", result);
    ask_add_place(call, answer, json);
    print_object(json);
}

static void refuse_words(const struct call *call)
{
    char words[200] = "";
    for (int i = 0; i < call->argc; i++) {
        raft_text_join(words, sizeof words, " ", "%s", call->argv[i]);
    }

    fatal(call, EXIT_USAGE, "unexpected argument \"%s\"; put the words in quotes: raftctl %s %s",
          call->argv[1], call->command->name, raft_quote_word(words).text);
}

static struct raft_span find_default_command(const struct call *call)
{
    static struct raft_spec spec;
    must(call_spec(call, &spec));
    if (spec.write[0] == 0) {
        fatal(call, EXIT_USAGE,
              "missing command; use raftctl call COMMAND (up --write sets a default)");
    }
    return ask_span(spec.write);
}

static void check_request(struct call *call)
{
    if (call->json && options_given(&call->options, "raw")) {
        fatal(call, EXIT_USAGE, "--raw and --json cannot be used together");
    }

    if (call->argc > 1) {
        refuse_words(call);
    }
    ask_check_nodes(call);
}

static int run_request(struct call *call)
{
    static char input[RAFT_COMMAND_BYTES_MAX + 1];
    bool is_command = call->command == &command_call;
    bool is_raw = options_given(&call->options, "raw");

    /* Stdin is read first, so that the cluster's state is fresh when the request leaves. */
    struct raft_span request = {.bytes = 0};
    if (call->argc > 0) {
        request = ask_input(call, call->argv[0], input, sizeof input);
        ask_check(call, is_command ? "command" : "question", request, 0, RAFT_COMMAND_BYTES_MAX);
    }

    struct asking asking;
    ask_open(call, is_command, &asking);
    asking.is_never_false = is_command;
    if (call->argc == 0) {
        request = find_default_command(call);
    }

    struct raft_client_answer answer;
    ask(call, &asking, request, &answer);
    if (answer.status == RAFT_REPLY_CUT) {
        fatal(call, EXIT_UNKNOWN,
              "%s exceeds the limit of 1028 KiB; let the app return it in parts",
              is_command ? "the command was applied, but its result" : "the answer");
    }

    const struct raft_span result = answer.result.bytes > 0 ? answer.result : ask_span("");
    if (call->json) {
        print_json(call, &answer, result);
    } else {
        print_value(result, is_raw);
    }

    int code = ask_check_output(call, &asking, EXIT_DONE);
    ask_close(&asking);
    return code;
}
