/* SPDX-License-Identifier: MIT
 *
 * Gives each start of a server the command and the files that its start script would give it.
 *
 * The script runs in real time (wrapper.c), on a copy of the node's folder. For a node with an
 * empty folder it runs only once. For a restart it runs again, because it may look at the stored
 * files. What it has changed is then copied back, and counts as synced.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/text.h"
#include "virtual/execs.h"

enum { CHOICES_MAX = 8 }; /* Each command needs its own templates. */

static bool fail_to_copy(struct raft_virtual_end *end, int error)
{
    return raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM,
                             "cannot copy the node's directory for its start script: %s",
                             strerror(error));
}

/* Runs the script on a copy of `folder`. Returns the command that it starts, which is one of
 * script->choices. nullptr: *end says why. Call raft_execs_finish() in any case. */
static struct raft_command *run_script(const struct raft_virtual_program *program,
                                       struct raft_command *script, const char *folder,
                                       struct raft_execs *execs, struct raft_virtual_end *end)
{
    if (!raft_execs_init(execs, program->folder.path, folder)) {
        fail_to_copy(end, errno);
        return nullptr;
    }

    struct raft_command *chosen = raft_wrapper_find_server(program, script, execs, end);
    if (execs->error != 0) {
        fail_to_copy(end, execs->error);
        return nullptr;
    }
    return chosen;
}

bool raft_script_prepare(const struct raft_virtual_program *program, struct raft_command *script,
                         struct raft_virtual_end *end)
{
    char why[RAFT_VIRTUAL_TEXT];
    if (!raft_sockets_test(why, sizeof why)) {
        raft_text_append(end->text, sizeof end->text,
                         "\nif the command is a wrapper, name the program that it starts: this "
                         "machine does not let raftctl intercept sockets to find it");
        return false;
    }

    char folder[PATH_MAX];
    raft_text_format(folder, sizeof folder, "%s/node-XXXXXX", program->folder.path);
    if (mkdtemp(folder) == nullptr) {
        return fail_to_copy(end, errno);
    }
    if (!raft_command_write_files(script, folder, end) ||
        !raft_virtual_make_links(program, folder, end)) {
        return false;
    }

    struct raft_execs execs;
    bool is_found = run_script(program, script, folder, &execs, end) != nullptr;
    raft_execs_name_copy(&execs, execs.server_copy, script->first_files);
    raft_execs_finish(&execs);
    return is_found;
}

static size_t count_choices(const struct raft_command *script)
{
    size_t count = 0;
    for (const struct raft_command *choice = script->choices; choice != nullptr;
         choice = choice->next) {
        count++;
    }
    return count;
}

/* The script has worked once, so its failure says nothing about the server's Raft. */
static void refuse_restart(struct raft_virtual_end *end)
{
    const struct raft_virtual_end reason = *end;
    if (reason.cause != RAFT_VIRTUAL_SYSTEM) {
        raft_virtual_fail(end, RAFT_VIRTUAL_CHILDREN,
                          "cannot find the command that the start script runs on a restart: %s",
                          reason.text);
    }
}

static const struct raft_command *restart(const struct raft_virtual_program *program,
                                          struct raft_command *script, const char *folder,
                                          struct raft_virtual_end *end)
{
    size_t known = count_choices(script);
    if (known > CHOICES_MAX) {
        raft_virtual_fail(end, RAFT_VIRTUAL_CHILDREN,
                          "the start script has chosen more than %d different commands for this "
                          "node\nkeep dates, counters and random numbers out of the server's "
                          "arguments and environment",
                          CHOICES_MAX);
        return nullptr;
    }

    struct raft_execs execs;
    const struct raft_command *chosen = run_script(program, script, folder, &execs, end);

    char files[PATH_MAX];
    struct raft_mirror mirror = {.from = files, .to = folder};
    raft_execs_name_copy(&execs, execs.server_copy, files);
    if (chosen == nullptr) {
        refuse_restart(end);
    } else if (files[0] != 0 && !raft_mirror_copy(&mirror)) {
        fail_to_copy(end, errno);
        chosen = nullptr;
    }
    script->varies |= chosen != script->choices || mirror.has_changed;

    /* The executable of a new command may have been built there. */
    if (count_choices(script) == known) {
        raft_virtual_empty_folder(execs.scratch);
        rmdir(execs.scratch);
    }

    raft_execs_finish(&execs);
    return chosen;
}

const struct raft_command *raft_script_choose(const struct raft_virtual_program *program,
                                              struct raft_command *script, const char *folder,
                                              bool is_restart, struct raft_virtual_end *end)
{
    if (is_restart) {
        return raft_virtual_skips_script(program) ? script->choices
                                                  : restart(program, script, folder, end);
    }

    if (script->first_files[0] != 0 &&
        !raft_mirror_copy(&(struct raft_mirror){.from = script->first_files, .to = folder})) {
        fail_to_copy(end, errno);
        return nullptr;
    }
    return script->choices;
}

bool raft_virtual_has_script(const struct raft_virtual_program *program)
{
    return program != nullptr && program->commands[0]->choices != nullptr;
}

void raft_virtual_allow_skipping(struct raft_virtual_program *program, bool is_allowed)
{
    if (program != nullptr) {
        program->may_skip_script = is_allowed;
    }
}

bool raft_virtual_skips_script(const struct raft_virtual_program *program)
{
    bool skips = raft_virtual_has_script(program) && program->may_skip_script;
    for (size_t i = 0; skips && i < program->commands_count; i++) {
        skips = !program->commands[i]->varies;
    }
    return skips;
}

/* TMPDIR is set for every program. */
static bool names_node_folder(char *const *list)
{
    for (; *list != nullptr; list++) {
        if (strstr(*list, RAFT_VIRTUAL_FOLDER) != nullptr &&
            !raft_text_starts_with(*list, "TMPDIR=")) {
            return true;
        }
    }
    return false;
}

const char *raft_virtual_avoided_folder(const struct raft_virtual_program *program)
{
    if (!raft_virtual_has_script(program) || program->leaves_folder) {
        return nullptr;
    }

    /* A server that is told its folder does not depend on where it runs. */
    const struct raft_command *command = program->commands[0]->choices;
    if (names_node_folder(command->argv) || names_node_folder(command->environment)) {
        return nullptr;
    }
    return command->working[0] == '/' ? command->working : nullptr;
}
