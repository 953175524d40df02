/* SPDX-License-Identifier: MIT */
/* Restores a server's backup offline or through the leader, and undoes such a restore. */
#include "backup/server.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/quote.h"
#include "children/child.h"
#include "notes/program.h"
#include "probe/marker.h"
#include "spec/command.h"
#include "waiting/waiting.h"

enum { MESSAGE_BYTES = PATH_MAX + 256, LEADER_TIMEOUTS = 20 };

static struct backup_path find_staged(const struct call *call, const char *name)
{
    return backup_join(backup_join(call->paths.data, RAFT_RESTORE_STAGED).text, name);
}

[[noreturn]] static void give_up(const struct call *call, int code)
{
    swap_abandon(call);
    fatal(call, code, "cannot restore %s; cluster %s is unchanged", call->argv[0],
          call->paths.name);
}

[[noreturn]] static void fail_at(const struct call *call, const char *verb, const char *path)
{
    give_up(call,
            complain(call, exit_of_errno(errno), "cannot %s %s: %s", verb, path, strerror(errno)));
}

static bool is_directory(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

/* A running cluster starts its nodes with its own PATH, and a stopped one with that of this
 * command. */
static void refuse_missing_program(const struct call *call, const struct raft_spec *spec,
                                   const struct raft_spec_node *node)
{
    if (view_runs(call->view) && call->shm != nullptr) {
        const struct raft_note_command note = raft_note_command_read(call->shm, node->slot);
        if (note.program[0] != 0 && access(note.program, X_OK) != 0) {
            fatal(call, EXIT_REFUSED, "n%u could not start again: cannot run %s: %s", node->id,
                  note.program, strerror(errno));
        }
        return;
    }

    char folder[PATH_MAX];
    char program[PATH_MAX];
    char why[MESSAGE_BYTES];
    raft_paths_node_data(&call->paths, node->id, folder, sizeof folder);
    if (raft_command_find_program(spec, node, folder, program, why, sizeof why) != RAFT_OK) {
        fatal(call, EXIT_REFUSED, "n%u could not start again: %s", node->id, why);
    }
}

void server_restore_check(const struct call *call, const struct raft_spec *spec)
{
    const struct raft_recipe *recipe = server_require_step(call, spec, "restore");
    if (!recipe->restore.is_offline) {
        (void)server_require_step(call, spec, "backup"); /* It keeps the previous data. */
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].member != RAFT_SPEC_GONE) {
            refuse_missing_program(call, spec, &spec->nodes[i]);
        }
    }

    const char *given = call->argv[0];
    if (strcmp(given, "-") == 0) {
        if (isatty(STDIN_FILENO) == 1) {
            fatal(call, EXIT_USAGE, "stdin is a terminal; name the backup, or redirect the input");
        }
        return;
    }

    if (access(given, R_OK) != 0) {
        fatal(call, errno == ENOENT ? EXIT_USAGE : exit_of_errno(errno), "cannot read %s: %s",
              given, strerror(errno));
    }

    const char *mark = recipe->restore.is_offline ? RESTORE_SPEC : SERVER_BACKUP_NAME;
    if (is_directory(given) && access(backup_join(given, mark).text, F_OK) != 0) {
        fatal(call, EXIT_USAGE,
              "%s is neither a backup nor a directory in which restore has kept previous data",
              given);
    }
}

static int open_source(const struct call *call)
{
    const char *given = call->argv[0];
    if (strcmp(given, "-") == 0) {
        return STDIN_FILENO;
    }

    const struct backup_path kept = backup_join(given, SERVER_BACKUP_NAME);
    int fd = open(is_directory(given) ? kept.text : given, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        fail_at(call, "read", given);
    }
    return fd;
}

/* Each step then reads the same bytes, even if the source is a pipe. */
static struct backup_path stage_file(const struct call *call)
{
    const struct backup_path file = find_staged(call, SERVER_BACKUP_NAME);
    int from = open_source(call);
    int to = open(file.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (to < 0 || !server_copy_file(from, to) || close(to) != 0) {
        fail_at(call, "copy the backup to", file.text);
    }

    if (from != STDIN_FILENO) {
        raft_file_close(&from);
    }
    return file;
}

/* -- offline ------------------------------------------------------------------------------------*/

/* The server would not find data that the step has made for another name or directory, and would
 * start empty. */
static void refuse_other_flags(const struct call *call, const struct raft_recipe_words *words)
{
    const char *step = words->recipe->restore.step.target;
    const struct raft_command_line command = raft_command_of(words->spec, words->node);
    const struct raft_fixed_flag flag =
        raft_command_find_conflict(words->recipe->fixed, command.line, step);

    if (flag.name[0] != 0) {
        give_up(call, complain(call, EXIT_USAGE,
                               "n%u runs with another %s than the recipe's restore step has; edit "
                               "that step, then run raftctl down and raftctl up -f FILE",
                               words->node->id, flag.name));
    }

    if (words->spec->program_folder[0] != 0 && strstr(command.line, "{folder}") == nullptr) {
        give_up(call, complain(call, EXIT_USAGE,
                               "the servers keep their data in program_folder, but an offline "
                               "restore replaces only the nodes' own directories"));
    }
}

/* All present nodes become voters of the new cluster. */
static void describe_restored(const struct raft_spec *present, struct raft_spec *restored)
{
    *restored = *present;
    restored->edited = false;
    for (uint32_t i = 0; i < present->nodes_count; i++) {
        if (present->nodes[i].member == RAFT_SPEC_GONE) {
            raft_spec_remove(restored, present->nodes[i].id);
        }
    }

    for (uint32_t i = 0; i < restored->nodes_count; i++) {
        restored->nodes[i].member = RAFT_SPEC_VOTER;
    }
}

static void stage_nodes(const struct call *call, const struct raft_spec *restored)
{
    const struct raft_recipe *recipe = server_require_step(call, restored, "restore");
    const struct backup_path file = stage_file(call);

    /* {shared_folder} is found beside the node's directory. */
    const struct backup_path shared = find_staged(call, RAFT_RECIPE_SHARED_FOLDER);
    if (symlink("../" RAFT_RECIPE_SHARED_FOLDER, shared.text) != 0) {
        fail_at(call, "create", shared.text);
    }

    for (uint32_t i = 0; i < restored->nodes_count; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%u", restored->nodes[i].id);
        const struct backup_path folder = find_staged(call, name);
        const struct raft_recipe_words words = {recipe, restored, &restored->nodes[i], folder.text,
                                                .file = file.text};
        refuse_other_flags(call, &words);
        if (mkdir(folder.text, 0700) != 0) {
            fail_at(call, "create", folder.text);
        }

        int code = server_run_step(call, &words, &recipe->restore);
        if (code == EXIT_DONE && rmdir(folder.text) == 0) {
            code = complain(call, EXIT_FALSE, "the restore step for %s has made no data", name);
        }
        if (code != EXIT_DONE) {
            give_up(call, code == EXIT_FALSE ? EXIT_REFUSED : code);
        }

        /* The backup contains what `setup` has stored, and a second run of it may be refused. */
        if (recipe->setup.count > 0 && !raft_probe_mark_setup(folder.text, true)) {
            fail_at(call, "write in", folder.text);
        }
    }

    if (unlink(shared.text) != 0 || unlink(file.text) != 0) {
        fail_at(call, "delete", file.text);
    }
}

static bool has_nodes_of(const struct raft_spec *spec, const struct raft_spec *other)
{
    for (uint32_t i = 0; i < other->nodes_count; i++) {
        const struct raft_spec_node *node = raft_spec_find(spec, other->nodes[i].id);
        bool is_missing = node == nullptr || node->member == RAFT_SPEC_GONE;
        if (is_missing && other->nodes[i].member != RAFT_SPEC_GONE) {
            return false;
        }
    }
    return true;
}

static bool has_same_nodes(const struct raft_spec *one, const struct raft_spec *other)
{
    return one->cluster == other->cluster && has_nodes_of(one, other) && has_nodes_of(other, one);
}

/* Stages a copy of the directories that an earlier restore has kept, and reads their cluster. */
static void stage_previous(const struct call *call, const struct raft_spec *present,
                           struct raft_spec *previous)
{
    const char *kept = call->argv[0];
    char message[MESSAGE_BYTES];
    if (raft_spec_read(backup_join(kept, RESTORE_SPEC).text, previous, message, sizeof message) !=
        RAFT_OK) {
        give_up(call, complain(call, EXIT_REFUSED, "%s", message));
    }

    if (!has_same_nodes(present, previous)) {
        give_up(call, complain(call, EXIT_REFUSED,
                               "%s has the data of other nodes than the present ones, and servers "
                               "store their members; restore a backup file instead",
                               kept));
    }

    const struct backup_path from = backup_join(kept, ".");
    const struct backup_path to = find_staged(call, ".");
    const char *const argv[] = {"cp", "-a", "--", from.text, to.text, nullptr};
    if (child_run(&(struct child){.kind = CHILD_PLAIN, .argv = argv}).code != 0) {
        give_up(call, complain(call, EXIT_FALSE, "cp could not copy %s", kept));
    }
}

static void begin_offline(const struct call *call, const struct raft_spec *spec, struct swap *swap)
{
    static struct raft_spec restored; /* large */
    swap_prepare(call, 0, swap);
    if (is_directory(call->argv[0])) {
        stage_previous(call, spec, &restored);
    } else {
        describe_restored(spec, &restored);
        stage_nodes(call, &restored);
    }

    char message[MESSAGE_BYTES];
    const struct backup_path path = find_staged(call, RESTORE_SPEC);
    if (raft_spec_write(path.text, &restored, message, sizeof message) != RAFT_OK) {
        give_up(call, complain(call, EXIT_FALSE, "%s", message));
    }

    /* A tool need not have synced its files. */
    int fd = open(path.text, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || syncfs(fd) != 0) {
        fail_at(call, "sync", path.text);
    }
    raft_file_close(&fd);
}

/* -- through the leader -------------------------------------------------------------------------*/

static void await_leader(struct call *call)
{
    must(call_open(call, false));
    struct waiting waiting = {
        .timeout_ms = LEADER_TIMEOUTS * call->view->cluster.election_timeout / 1000,
        .late = "this server restores a backup through its leader, but there is none; start or "
                "heal a majority of the nodes"};

    int code = waiting_for(call, &waiting, "leader");
    must(code == EXIT_TIMEOUT ? EXIT_NO_LEADER : code);
}

static void restore_online(struct call *call, const struct raft_spec *spec, struct swap *swap)
{
    await_leader(call);
    swap_prepare(call, 0, swap);
    if (mkdir(swap->kept, 0700) != 0) {
        fail_at(call, "create", swap->kept);
    }

    const struct backup_path previous = backup_join(swap->kept, SERVER_BACKUP_NAME);
    if (!server_backup_write(call, spec, previous.text, nullptr).is_complete) {
        give_up(call, complain(call, EXIT_NO_LEADER,
                               "the leader was lost while the present data was saved"));
    }

    struct swap staging;
    swap_prepare(call, 0, &staging);
    const struct backup_path file = stage_file(call);
    say(call, "the previous data is kept in %s", swap->kept);

    await_leader(call);
    char folder[PATH_MAX];
    raft_paths_node_data(&call->paths, call->view->leader, folder, sizeof folder);
    const struct raft_recipe *recipe = server_require_step(call, spec, "restore");
    const struct raft_recipe_words words = {recipe, spec, raft_spec_find(spec, call->view->leader),
                                            folder, .file = file.text};
    if (words.node == nullptr) {
        give_up(call, complain(call, EXIT_FALSE, "the members have changed"));
    }

    swap_hold(call, swap);
    int code = server_run_step(call, &words, &recipe->restore);
    (void)unlink(file.text); /* If it stays, the supervisor reports that. */

    /* A tool also fails if it loses its connection after the server has accepted the file. */
    if (code != EXIT_DONE) {
        swap_abandon(call);
        fatal(call, code == EXIT_FALSE ? EXIT_REFUSED : EXIT_UNKNOWN,
              "the restore of %s was not confirmed; if the server has accepted the file anyway, "
              "you can go back with: raftctl -c %s restore %s",
              call->argv[0], call->paths.name, raft_quote_word(swap->kept).text);
    }
}

void server_restore_begin(struct call *call, const struct raft_spec *spec, struct swap *swap)
{
    if (!server_require_step(call, spec, "restore")->restore.is_offline) {
        restore_online(call, spec, swap);
        return;
    }

    begin_offline(call, spec, swap);
    say(call, "the previous data will be kept in %s", swap->kept);
}

void server_restore_commit(const struct call *call, const struct raft_spec *spec, struct swap *swap)
{
    static struct raft_spec present; /* large */
    must(call_spec(call, &present));

    if (!server_require_step(call, spec, "restore")->restore.is_offline) {
        present.edited = false;
        swap_write_spec(call, &present);
    } else if (!has_same_nodes(spec, &present)) {
        give_up(call, complain(call, EXIT_FALSE,
                               "the members have changed meanwhile; start the cluster with raftctl "
                               "up, and try again"));
    }
    swap_commit(call, swap);
}
