/* SPDX-License-Identifier: MIT */
/* Checks the value of --by with the grammar of the command that it names, before any round. */
#include "failover/fault.h"

#include <string.h>

#include "base/words.h"
#include "faults/line.h"
#include "faults/split.h"
#include "run_commands.h"

static const struct bench_verb {
    const struct command *command;
    const char *of_leader; /* the arguments before the leader; nullptr = it needs a line */
    const char *after;     /* those after the leader */
    struct failover_fault effects;
} verbs[] = {
    {&command_kill, "", "", {.ends_process = true}},
    {&command_stop, "", "", {.ends_process = true, .may_hand_over = true}},
    {&command_pause, "", "", {}},
    {&command_partition, "isolate ", "", {}},
    {&command_disk,
     "",
     " hold",
     {.needs_disk_faults = true, .may_hand_over = true, .hits_disk = true}},
    {&command_link, nullptr, nullptr, {.impairs_links = true}},
};

/* The parts of a command line. */
struct parsed {
    struct raft_words words;
    struct options options;
};

static const struct bench_verb *find_verb(const char *text)
{
    size_t bytes = strcspn(text, " ,");
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        const char *name = verbs[i].command->name;
        if (strlen(name) == bytes && strncmp(text, name, bytes) == 0) {
            return &verbs[i];
        }
    }
    return nullptr;
}

bool failover_fault_begins(const char *text)
{
    return find_verb(text) != nullptr;
}

/* Call finish() in any case. */
static bool parse(const struct failover_fault *fault, struct parsed *parsed, char *why,
                  size_t bytes)
{
    *parsed = (struct parsed){.words.count = 0};
    options_add(&parsed->options, fault->command->options);
    if (!raft_words_split(fault->name, &(struct raft_words_rules){0}, &parsed->words, why, bytes)) {
        return false;
    }

    char *argv[RAFT_WORDS_MAX];
    int argc = (int)parsed->words.count - 1;
    memcpy((void *)argv, (void *)(parsed->words.words + 1), (size_t)argc * sizeof *argv);
    if (command_has(fault->command, COMMAND_SIGNALS)) {
        translate_signal(argc, argv);
    }
    return options_parse(&parsed->options, argc, argv, false, why, bytes);
}

static void finish(struct parsed *parsed)
{
    options_free(&parsed->options);
    raft_words_finish(&parsed->words);
}

/* Unlike options_given(), it accepts an option that the command does not have. */
static bool has_option(const struct options *options, const char *name)
{
    for (uint32_t i = 0; i < options->count; i++) {
        if (options->values[i].given && strcmp(options->values[i].row->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns why the effect of a `link` or a `disk` is of no use; nullptr = it is. */
static const char *refuse_effect(const struct command *command, const struct options *options)
{
    static struct raft_fault_site site;
    static struct raft_fault_line line;
    site = (struct raft_fault_site){.place = RAFT_FAULT_IN_NODES};
    line = (struct raft_fault_line){.count = 0};
    if (!raft_fault_line_read(&site, command->name, (uint32_t)options->argc, options->argv,
                              &line)) {
        return site.why;
    }

    bool is_idle = line.kind == RAFT_FAULT_SYNC ||
                   (line.kind == RAFT_FAULT_LINK && !raft_link_is_shaped(&line.link));
    return is_idle ? "this injects no fault" : nullptr;
}

/* Returns why a round cannot use the line; nullptr = it can. */
static const char *refuse_line(const struct command *command, const struct options *options)
{
    if (has_option(options, "wait")) {
        return "omit --wait, because each round waits for the new leader";
    }
    if (has_option(options, "for")) {
        return "omit --for, because each round undoes its fault (see --keep-fault)";
    }
    if (options->argc < command->args_min) {
        return "an argument is missing";
    }

    if (command == &command_link || command == &command_disk) {
        return refuse_effect(command, options);
    }

    for (int i = 0; command_has(command, COMMAND_TARGETS) && i < options->argc; i++) {
        if (!raft_target_is_well_formed(options->argv[i], nullptr)) {
            return "invalid target (see raftctl help targets)";
        }
    }
    return nullptr;
}

static void check_line(const struct call *call, const char *option, struct failover_fault *fault)
{
    struct parsed parsed;
    char message[FAILOVER_TEXT] = "";
    const char *why = parse(fault, &parsed, message, sizeof message)
                          ? refuse_line(fault->command, &parsed.options)
                          : message;
    if (why != nullptr) {
        fatal(call, EXIT_USAGE, "%s%s: %s", option, fault->name, why);
    }

    fault->needs_disk_faults |=
        has_option(&parsed.options, "power") || has_option(&parsed.options, "torn");
    fault->may_hand_over |= has_option(&parsed.options, "signal");
    finish(&parsed);
}

struct failover_fault failover_fault_read(const struct call *call, const char *option,
                                          const char *text)
{
    text += strspn(text, " ");
    const struct bench_verb *verb = find_verb(text);
    const char *rest = text + strcspn(text, " ,");
    bool is_line = rest[strspn(rest, " ")] != 0;
    if (verb == nullptr || rest[0] == ',' || (!is_line && verb->of_leader == nullptr)) {
        fatal(call, EXIT_USAGE,
              "%s%s: expected " FAILOVER_FAULT_NAMES
              ", or a line of these commands or of link, such as 'kill n1,n2'",
              option, text);
    }

    const struct command *command = verb->command;
    struct failover_fault fault = verb->effects;
    fault.command = command;
    fault.is_line = is_line;
    if (strlen(text) >= sizeof fault.name) {
        fatal(call, EXIT_USAGE, "%s%.40s...: a fault can have at most %zu bytes", option, text,
              sizeof fault.name - 1);
    }

    raft_text_format(fault.name, sizeof fault.name, "%s", is_line ? text : command->name);
    if (is_line) {
        check_line(call, option, &fault);
    }
    return fault;
}

struct failover_fault failover_fault_as_pause(const struct call *call,
                                              const struct failover_fault *fault)
{
    struct parsed parsed;
    char line[FAILOVER_TEXT] = "pause";
    char why[FAILOVER_TEXT];
    bool is_parsed = parse(fault, &parsed, why, sizeof why);
    for (int i = 0; is_parsed && i < parsed.options.argc; i++) {
        append(line, sizeof line, " %s", parsed.options.argv[i]);
    }

    finish(&parsed);
    return failover_fault_read(call, "--by ", line);
}

/* Returns the slots of the clients in a target. Any other word has none. */
static uint64_t find_clients(const struct raft_view *view, const char *text)
{
    char why[FAILOVER_TEXT];
    struct raft_target target = {.clients = 0};
    enum raft_error error = raft_target_parse_end(text, view, nullptr, &target, why, sizeof why);
    return error == RAFT_OK ? target.clients : 0;
}

uint64_t failover_fault_clients(const struct failover_fault *fault, const struct raft_view *view)
{
    static struct raft_link_lists ends;
    struct parsed parsed;
    char why[FAILOVER_TEXT];
    uint64_t clients = 0;

    bool is_parsed = parse(fault, &parsed, why, sizeof why);
    for (int i = 0; is_parsed && i < parsed.options.argc; i++) {
        const char *word = parsed.options.argv[i];
        clients |= find_clients(view, word);
        if (raft_link_lists_read(&ends, word)) {
            clients |= find_clients(view, ends.from) | find_clients(view, ends.to);
        }
    }

    finish(&parsed);
    return clients;
}

void failover_fault_write(const struct failover_fault *fault, raft_id leader,
                          char line[FAILOVER_TEXT])
{
    /* A partition must not replace those that the cluster had before. */
    const char *name = fault->command->name;
    raft_text_format(line, FAILOVER_TEXT, "-q %s%s", name,
                     fault->command == &command_partition ? " --add" : "");

    if (fault->is_line) {
        append(line, FAILOVER_TEXT, "%s", fault->name + strlen(name));
    } else {
        const struct bench_verb *verb = find_verb(name);
        append(line, FAILOVER_TEXT, " %sn%u%s", verb->of_leader, leader, verb->after);
    }
}
