/* SPDX-License-Identifier: MIT
 *
 * bank: query, credit and debit of the bank app.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "app/bank.h"
#include "command/mistakes.h"
#include "data/ask.h"

static void check_bank(struct call *call);
static int run_bank(struct call *call);

const struct command command_bank = {
    .name = "bank",
    .group = GROUP_DATA,
    .summary = "use the bank account",
    .usage = "query|credit N|debit N",
    .details = "Queries or changes the account balance of a cluster that was started with\n"
               "`--app bank`. An overdraft or an amount below 1 is rejected with exit code 1.",
    .options = ask_read_options,
    .completes = "query|credit|debit",
    .app = "bank",
    .args_min = 1,
    .args_max = 2,
    .check = check_bank,
    .run = run_bank,
};

/* Name, operation, the number of arguments and their description, and whether it only reads. */
static const struct ask_verb verbs[] = {
    {"query", RAFT_BANK_QUERY, 0, "no arguments", true},
    {"credit", RAFT_BANK_CREDIT, 1, "an amount", false},
    {"debit", RAFT_BANK_DEBIT, 1, "an amount", false},
    {.name = nullptr},
};

/* Reads a whole number. The bank itself refuses an amount that is not positive. */
static int64_t read_amount(const struct call *call, const char *text)
{
    const char *digits = text + (text[0] == '-' ? 1 : 0);
    if (digits[0] == 0 || digits[strspn(digits, "0123456789")] != 0) {
        fatal(call, EXIT_USAGE, "invalid amount \"%s\": expected an integer", text);
    }

    errno = 0;
    int64_t amount = strtoll(text, nullptr, 10);
    if (errno != 0) {
        mistakes_note_limit();
        fatal(call, EXIT_USAGE, "%s is too large: the maximum amount is %" PRId64, text, INT64_MAX);
    }
    return amount;
}

static void print_json(const struct call *call, const struct raft_bank_command *command,
                       const struct raft_bank_result *result,
                       const struct raft_client_answer *answer)
{
    static const char *const statuses[] = {"ok", "not_positive", "overdrawn", "too_large", "bad"};
    char text[RAFT_BANK_TEXT_BYTES];
    raft_bank_text(command, result, text);

    struct raft_json *json = new_object("raftctl.bank/1", nullptr);
    raft_json_add_string(json, "verb", call->argv[0]);
    raft_json_add_known(json, "amount", command->op != RAFT_BANK_QUERY, command->amount);
    raft_json_add_string(json, "status", statuses[result->status]);
    raft_json_add_string(json, "text", text);
    raft_json_add_integer(json, "balance", result->balance);
    ask_add_place(call, answer, json);
    print_object(json);
}

/* Prints the result of an applied command. */
static int print_result(const struct call *call, const struct raft_bank_command *command,
                        const struct raft_client_answer *answer)
{
    char text[RAFT_BANK_TEXT_BYTES];
    struct raft_bank_result result;
    if (!raft_bank_result(answer->result, &result)) {
        return complain(call, EXIT_FALSE, "n%u sent an invalid response", answer->node);
    }

    raft_bank_text(command, &result, text);
    if (call->json) {
        print_json(call, command, &result, answer);
    }

    if (result.status != RAFT_BANK_OK) {
        return call->json ? EXIT_FALSE : complain(call, EXIT_FALSE, "%s", text);
    }

    if (command->op != RAFT_BANK_QUERY) {
        ask_done(call, answer, text);
    } else if (!call->json && call->quiet) {
        printf("%" PRId64 "\n", result.balance);
    } else if (!call->json) {
        printf("%s\n", text);
    }
    return EXIT_DONE;
}

static void check_bank(struct call *call)
{
    const struct ask_verb *verb = ask_find_verb(call, verbs);
    if (verb->args > 0) {
        (void)read_amount(call, call->argv[1]);
    }
    if (!verb->reads && options_given(&call->options, "stale")) {
        fatal(call, EXIT_USAGE, "--stale works only with query, because %s changes the balance",
              verb->name);
    }
    ask_check_nodes(call);
}

static int run_bank(struct call *call)
{
    char bytes[RAFT_BANK_COMMAND_BYTES_MAX];
    const struct ask_verb *verb = ask_find_verb(call, verbs);
    struct raft_bank_command command = {.op = (enum raft_bank_op)verb->op,
                                        .amount =
                                            verb->args > 0 ? read_amount(call, call->argv[1]) : 0};
    struct raft_client_answer answer;
    struct asking asking;

    ask_open(call, !verb->reads, &asking);
    /* Only for a debit does EXIT_FALSE say something about the data: the balance is too low. */
    asking.is_never_false = command.op != RAFT_BANK_DEBIT;

    struct raft_span encoded = {bytes, raft_bank_encode(&command, bytes, sizeof bytes)};
    ask(call, &asking, encoded, &answer);

    int code = print_result(call, &command, &answer);
    if (!verb->reads) {
        code = ask_check_output(call, &asking, code);
    }

    ask_close(&asking);
    return code;
}
