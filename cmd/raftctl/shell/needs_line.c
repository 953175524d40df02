/* SPDX-License-Identifier: MIT */
/* Refuses the commands that cannot work with needed clusters, and resolves their targets. */
#include "needs_line.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "command/arguments.h"
#include "judge_commands.h"
#include "project/needs.h"
#include "run_commands.h"
#include "watch_commands.h"

#define SEPARATORS ",-:>!"

enum { ANSWER_MS = 30000 };

/* Returns why the command works neither in an application nor in a needed cluster, or nullptr. */
static const char *find_obstacle(const struct call *call)
{
    if (call->command->group == GROUP_TIME) {
        return "each of its clusters has a clock of its own";
    }

    if (call->command == &command_member && call->argc > 0 && strcmp(call->argv[0], "ls") != 0) {
        return "its clusters keep the members and the addresses that they were created with";
    }

    return call->command == &command_restore ? "its clusters would no longer agree" : nullptr;
}

static void refuse_obstacle(const struct call *call, const char *application)
{
    const char *why = find_obstacle(call);
    if (why != nullptr) {
        fatal(call, EXIT_REFUSED,
              "this does not work with the application %s, because %s (see raftctl help "
              "applications)",
              application, why);
    }
}

static void check_needed(const struct call *call, const char *application)
{
    refuse_obstacle(call, application);

    /* With these options, the benchmark creates a cluster of its own. */
    const struct command *command = call->command;
    bool is_benchmark = command == &command_failover && !options_given(&call->options, "like") &&
                        !options_given(&call->options, "file");

    /* Faults and clients have their ids and slots in the application's status table. */
    bool adds_client = command == &command_exec || command == &command_proxy;
    if (is_benchmark || adds_client || command_has(command, COMMAND_RANDOM_FAULTS) ||
        command_has(command, COMMAND_FAULT_RULES)) {
        needs_refuse_needed(call);
    }
}

/* Returns the need with which an item such as "etcd/n1" begins. Ends the program if none does. */
static uint32_t find_need(const struct call *call, const struct needed_clusters *needs,
                          const char *item)
{
    size_t bytes = strcspn(item, "/");
    char names[64] = "";

    for (uint32_t i = 0; i < needs->count; i++) {
        if (strlen(needs->list[i].name) == bytes &&
            strncmp(needs->list[i].name, item, bytes) == 0) {
            return i;
        }
        raft_text_join(names, sizeof names, ", ", "%s", needs->list[i].name);
    }

    fatal(call, EXIT_NO_SUCH, "cluster %s needs no cluster \"%.*s\" (it needs %s)",
          call->paths.name, (int)bytes, item, names);
}

/* -- faults ------------------------------------------------------------------------------------ */

/* Appends the nodes of an item such as "etcd/followers", each with `sign` before it. */
static void append_nodes(const struct call *call, const struct needed_clusters *needs,
                         const char *item, const char *sign, char text[ARGUMENTS_TEXT])
{
    const struct needed_cluster *need = &needs->list[find_need(call, needs, item)];
    struct call *needed = needs_call(call, need);
    struct raft_target target;
    must(call_open(needed, false));
    must(call_target(needed, strchr(item, '/') + 1, &target));
    needs_close(&needed);

    for (uint32_t i = 0; i < target.count; i++) {
        append(text, ARGUMENTS_TEXT, "%s%s%s/n%u", i > 0 ? "," : "", i > 0 ? sign : "", need->name,
               target.ids[i]);
    }
}

/* The caller frees the result. */
static char *resolve_word(const struct call *call, const struct needed_clusters *needs,
                          const char *word)
{
    char text[ARGUMENTS_TEXT] = "";

    for (const char *at = word; *at != '\0';) {
        char item[ARGUMENTS_TEXT];
        int bytes = (int)strcspn(at, SEPARATORS);
        raft_text_format(item, sizeof item, "%.*s", bytes > 0 ? bytes : 1, at);

        if (strchr(item, '/') != nullptr) {
            append_nodes(call, needs, item, at != word && at[-1] == '!' ? "!" : "", text);
        } else {
            append(text, sizeof text, "%s", item);
        }
        at += strlen(item);
    }

    if (strlen(text) == sizeof text - 1) {
        fatal(call, EXIT_USAGE, "too many targets");
    }
    return raft_strdup(text);
}

/* A fault within a needed cluster takes effect only through that cluster's supervisor. */
static void revive_supervisors(const struct call *call, const struct needed_clusters *needs)
{
    for (uint32_t i = 0; i < needs->count; i++) {
        struct call *needed = needs_call(call, &needs->list[i]);
        must(call_open(needed, true));
        if (view_runs(needed->view) && !needed->view->supervised) {
            (void)must_send_to_supervisor(needed, request_new(needed, "ping"), ANSWER_MS);
        }
        needs_close(&needed);
    }
}

static int run_fault(struct call *call, const struct needed_clusters *needs)
{
    revive_supervisors(call, needs);

    /* The call keeps the words until the program ends. A value such as 1MB/s is no target. */
    static const char **words;
    words = raft_calloc((size_t)call->argc + 1, sizeof *words);
    for (int i = 0; i < call->argc; i++) {
        const char *word = call->argv[i];
        bool names_need = strchr(word, '/') != nullptr && strchr(word, '=') == nullptr;
        words[i] = names_need ? resolve_word(call, needs, word) : word;
    }

    call->argv = words;
    return call->command->run(call);
}

/* -- nodes ------------------------------------------------------------------------------------- */

/* Sorts the items of the target by their clusters. The application's own come last. */
static void split_target(const struct call *call, const struct needed_clusters *needs,
                         char parts[][ARGUMENTS_TEXT])
{
    char text[ARGUMENTS_TEXT];
    raft_text_format(text, sizeof text, "%s", call->argv[0]);

    for (char *rest = text; rest != nullptr;) {
        const char *item = strsep(&rest, ",");
        const char *slash = strchr(item, '/');
        if (slash == nullptr) {
            raft_text_join(parts[needs->count], ARGUMENTS_TEXT, ",", "%s", item);
            continue;
        }

        if (slash[1] == '\0') {
            fatal(call, EXIT_USAGE, "\"%s\" is not a target; add a node, as in %sn1", item, item);
        }

        const char *sign = item[0] == '!' ? "!" : "";
        raft_text_join(parts[find_need(call, needs, item + strlen(sign))], ARGUMENTS_TEXT, ",",
                       "%s%s", sign, slash + 1);
    }
}

static uint64_t tell_application(struct call *call, const char *op)
{
    struct raft_json *request = request_new(call, "client");
    raft_json_add_string(request, "op", op);

    return (uint64_t)raft_json_integer(must_send_to_supervisor(call, request, ANSWER_MS), "seq", 0);
}

/* Returns a copy of the call's arguments that begins with another target. Free the list. */
static const char **replace_target(const struct call *call, const char *target)
{
    const char **words = raft_calloc((size_t)call->argc + 1, sizeof *words);
    memcpy(words, call->argv, (size_t)call->argc * sizeof *words);
    words[0] = target;

    return words;
}

/* The command may need an ability that only the needed cluster has. */
static void open_application(struct call *call)
{
    const struct command *command = call->command;
    struct command plain = *command;
    plain.flags &= ~(unsigned)COMMAND_OWN_NODES;

    call->command = &plain;
    must(call_open(call, false));
    call->command = command;
}

static int run_on_nodes(struct call *call, const struct needed_clusters *needs)
{
    static char parts[RAFT_SPEC_NEEDS_MAX + 1][ARGUMENTS_TEXT];
    split_target(call, needs, parts);

    uint32_t last = needs->count;
    while (parts[last][0] == '\0') {
        last--;
    }

    bool changes_nodes =
        call->command->group == GROUP_NODES || call->command->group == GROUP_FAULTS;
    uint64_t seq = 0;
    if (changes_nodes) {
        open_application(call);
        seq = tell_application(call, "announce");
    }

    int code = EXIT_DONE;
    for (uint32_t i = 0; i <= last && code == EXIT_DONE; i++) {
        if (parts[i][0] == '\0') {
            continue;
        }

        static const char **words; /* The call may keep them until the program ends. */
        words = replace_target(call, parts[i]);
        if (i == needs->count) {
            call->argv = words;
            return call->command->run(call);
        }

        struct call *needed = needs_call(call, &needs->list[i]);
        needed->argv = words;
        needed->need = needs->list[i].name;
        needed->need_seq = seq;
        needed->has_more_targets = i != last;
        code = needed->command->run(needed);
        needs_close(&needed);
        free(words);

        /* The next command must not find the application's health from before this change. */
        if (changes_nodes) {
            (void)tell_application(call, "follow");
        }
    }

    return code;
}

/* Only the needed clusters have invariants. */
static int run_check(const struct call *call, const struct needed_clusters *needs)
{
    int code = EXIT_DONE;
    for (uint32_t i = 0; i < needs->count && code == EXIT_DONE; i++) {
        say(call, "checking %s, because the application's own nodes have no invariants of Raft",
            needs->list[i].name);
        struct call *needed = needs_call(call, &needs->list[i]);
        code = needed->command->run(needed);
        needs_close(&needed);
    }

    return code;
}

static int run_in_application(struct call *call, const struct needed_clusters *needs)
{
    const struct command *command = call->command;
    refuse_obstacle(call, call->paths.name);

    if (command_has(command, COMMAND_FAULT_RULES)) {
        return run_fault(call, needs);
    }

    if (command == &command_check && !options_given(&call->options, "history")) {
        if (options_given(&call->options, "freeze")) {
            fatal(call, EXIT_REFUSED,
                  "--freeze does not work with an application, because each of its clusters has a "
                  "clock of its own");
        }
        return run_check(call, needs);
    }

    bool takes_node = command->completes != nullptr && strcmp(command->completes, "nodes") == 0;
    bool takes_targets = takes_node || command_has(command, COMMAND_TARGETS);
    if (takes_targets && call->argc > 0 && strchr(call->argv[0], '/') != nullptr) {
        return run_on_nodes(call, needs);
    }

    return command->run(call);
}

int needs_line_run(struct call *call)
{
    if (command_has(call->command, COMMAND_NO_CLUSTER)) {
        return call->command->run(call);
    }

    const struct needed_clusters needs = needs_list(call);
    if (needs.count > 0) {
        return run_in_application(call, &needs);
    }

    const char *application = needs_find_application(call);
    if (application != nullptr) {
        check_needed(call, application);
    }

    return call->command->run(call);
}
