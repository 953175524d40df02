/* SPDX-License-Identifier: MIT
 *
 * raftadapter: a node whose Raft runs in a user's own program.
 *
 * It is raftnode with another kind of node (node/kind.h): the host of adapter/adapter.h in real
 * time. The gate, the status table, the control socket and HTTP are those of raftnode.
 *
 * start.c starts the program, lines.c speaks with it, and node.c is the kind. A process has one
 * node: `adapter`.
 */
#ifndef RAFTADAPTER_ADAPTER_H
#define RAFTADAPTER_ADAPTER_H

#include "adapter/adapter.h"
#include "lines.h"
#include "parts.h"
#include "shm/node_kinds.h"

/* start_program() sets it, before the server makes the node. */
struct adapter {
    struct raft_adapter common;
    uint32_t slot;
    struct raft_shm *shm;          /* borrowed */
    struct raft_disk_tracer *disk; /* nullptr = no disk faults */
    struct lines lines;
    struct raft_program_time time; /* of the program */
    struct raft_program_names names;
};
extern const struct raft_adapter_host adapter_host;
extern struct adapter adapter;
extern const struct raft_node_kind adapter_kind;

/* start.c: a prepare_node function. Starts the program and waits until it answers `init`. */
enum raft_error start_program(const struct node_options *options, struct parts *parts);
/* The part of start_program() that raftserver shares: sets `adapter` and the kind of node. */
void adapter_prepare(const struct node_options *options, struct parts *parts,
                     const struct raft_node_kind *kind);

/* node.c: the functions of the kind that are about time. */
void adapter_advance(struct raft_node *node, raft_time now);
raft_time adapter_find_timer(const struct raft_node *node);
const char *adapter_name_timer(const struct raft_node *node, raft_time due);

/* node.c: returns what the status table has of the promises of earlier processes. */
struct raft_program_promise adapter_read_promise(void);
/* Keeps the term of a request for votes for the node's later processes. */
void adapter_note_campaign(struct raft_adapter *common, raft_term term);

/* clock.c: gives the program its time, if the cluster's clock or a fault has changed that. */
void adapter_follow_clock(void);
/* Returns the clock that the program must have; it ignores a freeze of this node alone. */
struct raft_program_time adapter_read_time(void);
/* Returns what that clock shows now, in ns. */
uint64_t adapter_read_shown(void);
/* Returns the `date` for the options of a new program (process/process.h). */
uint64_t adapter_find_date(void);
/* Does the program's clock stand still? */
bool adapter_is_frozen(void);

/* names.c: takes the names of program_fields, and those that the nodes have learnt. */
[[nodiscard]] bool adapter_open_names(const char *fields, char *why, size_t why_bytes);
/* Takes what other nodes have learnt meanwhile. */
void adapter_follow_names(void);
/* Stores learnt names, and reports what is not understood. */
void adapter_take_lesson(struct raft_adapter *common, const struct raft_program_lesson *lesson);

/* edits.c: marks the node as edited if its folder has changed since its program ended. Returns the
 * end_file for the next program (lines.h), or -1. */
int adapter_check_folder(bool is_server);
/* Stores the state of the folder in an end_file. A later change is an edit. */
void adapter_write_end(int file);
/* Does that with the present end_file, and closes it. */
void adapter_record_end(void);
/* Kills the processes of the program, and then records the end: until then they can write. */
void adapter_end_program(void);
/* report.c: does that after a requested stop. If the program has failed, ends this process too.
 * stop_code is a further exit code of an orderly stop, or 0. */
void adapter_end_after_stop(int stop_code);

/* -- verdicts.c -------------------------------------------------------------------------------- */

/* Publishes whether the program that has just started has a clock that can be stopped. */
void adapter_note_clock(void);
/* Reports which checks cannot be made. */
void adapter_publish_checked(struct raft_adapter *common);
/* Reports a broken rule of Raft; context is not used. */
void adapter_tell_broken(void *context, const struct raft_program_verdict *verdict,
                         const char *text);
/* A broken rule that the traffic of this server proves. */
struct adapter_proof {
    enum raft_program_rule rule;
    raft_term term;
    const char *text;
    const char *const *lines; /* the messages; up to a nullptr */
    uint32_t lines_max;
    const char *causes;
    bool has_one_cause;   /* which the messages prove; else they are the usual ones */
    bool follows_restart; /* of any node */
};
void adapter_tell_proof(const struct adapter_proof *proof);
/* Looks for a second leader of a term. */
void adapter_compare_leaders(struct raft_adapter *common, int64_t id);
/* Keeps the message with an entry for the commands that compare logs. */
void adapter_note_entry(struct raft_adapter *common, uint64_t hash,
                        const struct raft_note_evidence *evidence);
/* Compares the node's commits with the mark that the supervisor has left (supervisor/past.h). Call
 * it while the node is created, because the marks are cleared after that. */
void adapter_follow_past(void);
/* Takes a message that the program has addressed to raftctl. */
void adapter_take_applied(struct raft_adapter *common, const struct raft_program_message *message);

/* -- report.c ---------------------------------------------------------------------------------- */

/* Reports what the program does wrong. */
void adapter_tell(struct raft_adapter *common, uint32_t kind, const char *text);
/* Returns the end of the program's stderr. */
const char *adapter_errors(void);
/* Writes into the status table why the program has ended. adapter_end() must follow. */
void adapter_publish_end(enum raft_shm_exit reason, const char *text);
/* Ends the process. */
[[noreturn]] void adapter_end(enum raft_shm_exit reason);

#endif
