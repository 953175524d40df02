/* SPDX-License-Identifier: MIT */
#include "command/arguments.h"

#include <string.h>
#include <unistd.h>

/* Returns the number of nodes that the target selects. */
static uint32_t rehearse_target(const struct call *call, const char *text)
{
    char why[256];
    struct raft_random random;
    struct raft_target target;
    raft_random_seed(&random, 1);
    enum raft_error error =
        command_has(call->command, COMMAND_CLIENTS)
            ? raft_target_parse_end(text, call->view, &random, &target, why, sizeof why)
            : raft_target_parse(text, call->view, &random, &target, why, sizeof why);

    /* A word such as "paused" is valid although it selects no node in the view of a rehearsal. */
    if (error != RAFT_NOT_FOUND || target.lacks_node) {
        must_succeed(call, error, why);
    }
    return target.count;
}

void check_target(const struct call *call, const char *text)
{
    if (call->is_rehearsal && text != nullptr) {
        (void)rehearse_target(call, text);
    }
}

void check_node(const struct call *call, const char *text)
{
    if (call->is_rehearsal && text != nullptr && rehearse_target(call, text) > 1) {
        fatal(call, EXIT_USAGE, "\"%s\" selects several nodes", text);
    }
}

void check_file(const struct call *call, const char *path)
{
    if (call->is_rehearsal && path != nullptr && strcmp(path, "-") != 0 &&
        access(path, R_OK) != 0) {
        fatal(call, EXIT_USAGE, "cannot read %s", path);
    }
}

void check_nothing_more(struct call *)
{
}

void check_targets(struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        check_target(call, call->argv[i]);
    }
}

void check_nodes(struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        check_node(call, call->argv[i]);
    }
}

void check_files(struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        check_file(call, call->argv[i]);
    }
}

void check_by_running(struct call *call)
{
    if (call->is_rehearsal) {
        must(call->command->run(call));
    }
}

/* Returns the first argument that selects nodes by their role or state, except for `other`. */
static const char *find_role(const struct options *options, const char *other)
{
    for (int i = 0; i < options->plain; i++) {
        for (uint32_t k = 0; k < target_words_count; k++) {
            if (strcmp(options->argv[i], target_words[k]) == 0 &&
                strcmp(target_words[k], other) != 0) {
                return target_words[k];
            }
        }
    }
    return nullptr;
}

/* The options keep the pointers of argv, so an argument is found by its address. */
static bool follows_wait(const char *argument, int argc, char *const *argv)
{
    for (int i = 1; i < argc; i++) {
        if (argv[i] == argument) {
            return strlen(argv[i - 1]) > strlen("--") &&
                   raft_text_starts_with("--wait", argv[i - 1]);
        }
    }
    return false;
}

void arguments_warn_of_victims(const struct call *call, int argc, char *const *argv)
{
    enum command_group group = call->command->group;
    bool has_targets = command_has(call->command, COMMAND_TARGETS);
    bool changes_targets = has_targets && (group == GROUP_NODES || group == GROUP_TIME);
    if (!changes_targets && group != GROUP_FAULTS) {
        return;
    }

    const struct options *options = &call->options;
    const char *role = find_role(options, "");
    const char *narrow_role = find_role(options, "all");
    for (int i = 0; i < options->plain; i++) {
        const char *word = options->argv[i];
        if (has_targets && narrow_role != nullptr && strcmp(word, "all") == 0) {
            call_warn(call, "all selects every node; for %s alone, omit all", narrow_role);
        }

        raft_id id = word[strspn(word, "0123456789")] == '\0' ? raft_text_node(word) : 0;
        if (id != 0 && follows_wait(word, argc, argv)) {
            call_warn(call,
                      "%s means node n%u, because --wait takes no value; for a time limit, add "
                      "--timeout %s",
                      word, id, word);
        } else if (id != 0 && role != nullptr) {
            call_warn(call,
                      "%s means node n%u in addition to %s, and is neither a count nor a time",
                      word, id, role);
        }
    }
}
