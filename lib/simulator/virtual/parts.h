/* SPDX-License-Identifier: MIT
 *
 * What the files of this module share: the prepared program, its commands, temporary folders and
 * templates.
 */
#ifndef RAFT_VIRTUAL_PARTS_H
#define RAFT_VIRTUAL_PARTS_H

#include <limits.h>
#include <sys/types.h>

#include "spec/project_links.h"
#include "virtual/channel.h"

/* A temporary folder. A process of its own removes it when all holders of `guard` have ended. */
struct raft_virtual_folder {
    char path[PATH_MAX / 2];
    int guard;     /* the write end of a pipe that the remover reads */
    pid_t remover; /* 0: there is no folder */
    pid_t owner;   /* the process that has made the folder */
};

enum { RAFT_COMMAND_INPUT_MAX = 1 << 20 };

/* The stdin of a server. All zeros is one that stays open and silent. */
struct raft_command_input {
    char *data; /* owned */
    size_t bytes;
    bool ends; /* the end of the file follows the data */
};

/* A command as raftshim runs it. It owns all its lists and texts. */
struct raft_command {
    char path[PATH_MAX]; /* of the file that is loaded, without links */
    char **argv;
    char **environment;
    char **files; /* pairs of a name and a text */

    /* Of a start script, which does not run in raftshim itself: */
    struct raft_command *choices; /* the commands that it has run, the one for a new node first */
    char first_files[PATH_MAX];   /* a folder with all files of a new node; "" = it changes none */
    bool varies;                  /* on a restart it has chosen another command or changed a file */

    /* Of a command that a script has run: */
    struct raft_command *next;
    uint64_t hash;          /* as in struct raft_exec */
    char working[PATH_MAX]; /* "./src" in the node's folder, or absolute; "" = the usual one */
    struct raft_command_input input;
};

struct raft_virtual_program {
    char shim[PATH_MAX];
    struct raft_command **commands; /* A stdio node has one. */
    size_t commands_count;
    size_t commands_capacity;
    int64_t calls_max;
    uint32_t spin_ms;
    bool hides_rdrand;
    bool is_go;
    bool is_server;
    bool has_no_limits;
    bool may_skip_script;   /* see raft_virtual_allow_skipping() */
    bool leaves_folder;     /* commands run in their `working`, even outside the node's folder */
    char working[PATH_MAX]; /* the folder of all nodes; "" = each has its own */
    struct raft_project_links links;
    const struct raft_virtual_watcher *watcher; /* may be nullptr */
    struct raft_virtual_folder folder; /* of a wrapper, which may have built the program there */
};

struct raft_template {
    struct raft_channel *channel; /* nullptr: it is not started */
    pid_t pid;                    /* 0: it has ended */
    int64_t now;                  /* its clock */
};

#define RAFT_VIRTUAL_LINK_ADVICE                                                                   \
    "links are only for reading: link only what the nodes read, and let each node create the rest"

/* Fills *end and returns false. */
[[gnu::format(printf, 3, 4)]]
bool raft_virtual_fail(struct raft_virtual_end *end, enum raft_virtual_cause cause,
                       const char *format, ...);

/* in_memory: prefers /dev/shm. False: *end says why. */
[[nodiscard]] bool raft_virtual_make_folder(struct raft_virtual_folder *folder, bool in_memory,
                                            struct raft_virtual_end *end);
void raft_virtual_empty_folder(const char *path);
void raft_virtual_remove_folder(struct raft_virtual_folder *folder);

/* command.c. A list is an array of texts that ends with nullptr. */
char **raft_command_copy_list(char *const *list);
void raft_command_free_list(char **list);
/* Returns a copy of a list in which each `old` is replaced by `new`. */
char **raft_command_replace(char *const *list, const char *old, const char *new);
char *raft_command_replace_text(const char *text, const char *old, const char *new);
/* Returns the environment for a program whose temporary files belong in `folder`. */
char **raft_command_environment(char *const *from, const char *folder);
/* Sets arguments and environment. With a folder, a word that names a file in it becomes an absolute
 * path, as for `raftctl up`. False: *end says why. */
[[nodiscard]] bool raft_command_set(struct raft_command *command, char *const *argv,
                                    char *const *environment, const char *folder,
                                    struct raft_virtual_end *end);
void raft_command_set_files(struct raft_command *command, const struct raft_virtual_command *from);
/* Sets command->path, or "" if there is no such file. A name without / is searched in PATH. */
void raft_command_find_executable(struct raft_command *command);
/* Creates the files and the working folder that a node's folder lacks. False: *end says why. */
[[nodiscard]] bool raft_command_write_files(const struct raft_command *command, const char *folder,
                                            struct raft_virtual_end *end);
/* Creates the links of the program that a node's folder lacks. False: *end says why. */
[[nodiscard]] bool raft_virtual_make_links(const struct raft_virtual_program *program,
                                           const char *folder, struct raft_virtual_end *end);
void raft_command_destroy(struct raft_command **command);

/* stored.c. Returns whether a node's folder has a file that is neither empty nor exactly as this
 * command has provided it. */
bool raft_command_has_stored(const struct raft_command *command, const char *folder);

/* wrapper.c. Both run a wrapper in real time, and need program->folder. */
/* Replaces the command by that of the stdio node which it starts. False: *end says why. */
bool raft_wrapper_find_node(const struct raft_virtual_program *program,
                            struct raft_command *command, struct raft_virtual_end *end);
/* Returns the server's command, which is added to script->choices if it is new. Sets
 * execs->server_copy. nullptr: *end says why. */
struct raft_execs;
struct raft_command *raft_wrapper_find_server(const struct raft_virtual_program *program,
                                              struct raft_command *script, struct raft_execs *execs,
                                              struct raft_virtual_end *end);

/* script.c. Runs a server's start script for a new node. False: *end says why. */
[[nodiscard]] bool raft_script_prepare(const struct raft_virtual_program *program,
                                       struct raft_command *script, struct raft_virtual_end *end);
/* Changes a node's folder as the script would, and returns its command. nullptr: *end says why. */
const struct raft_command *raft_script_choose(const struct raft_virtual_program *program,
                                              struct raft_command *script, const char *folder,
                                              bool is_restart, struct raft_virtual_end *end);

struct raft_template_start {
    const struct raft_command *command;
    uint32_t node;
    const char *folder;
    int guard; /* a pipe; the folder is removed when all processes have closed it */
    uint64_t seed;
    int64_t new_since; /* see channel.h */
};

/* False: *end says why, and a channel may have the program's output. */
[[nodiscard]] bool raft_template_start(struct raft_template *template,
                                       const struct raft_virtual_program *program,
                                       const struct raft_template_start *start,
                                       struct raft_virtual_end *end);
void raft_template_wake(_Atomic uint32_t *counter);
/* Waits until channel->replies differs from `replies`. False: the life has ended, *end says why. */
bool raft_template_await(struct raft_template *template, const struct raft_virtual_program *program,
                         uint32_t replies, struct raft_virtual_end *end);
/* Ends its processes. The channel can be read until raft_template_end(). */
void raft_template_kill(struct raft_template *template);
void raft_template_end(struct raft_template *template);

#endif
