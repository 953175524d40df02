/* SPDX-License-Identifier: MIT
 *
 * A Raft node inside your program; raftctl-node(3) has an example.
 *
 *     struct raftctl_config config = {.size = sizeof config, .cluster = "orders", .id = 1,
 *                                     .members = "1=10.0.0.1:9100 2=10.0.0.2:9100 3=10.0.0.3:9100",
 *                                     .directory = "/var/lib/orders",
 *                                     .key_file = "/etc/orders.key", .apply = apply, ...};
 *     struct raftctl_node *node = raftctl_open(&config, why, sizeof why);
 *     raftctl_call(node, "deposit 5", 9, 5000, result, &bytes);
 *     raftctl_close(node);
 *
 * Each node has the same app: functions that change and read the program's state. A command that
 * any node gets runs once on all of them, in the same order.
 *
 * Under `raftctl up --embedded`, the first node of the program takes its id, members, directory,
 * timing, transport, key and HTTP address from raftctl instead of from its configuration.
 *
 * The app's functions, changed, failed and log run on a thread of the node, and must not block.
 * During raftctl_open they run on the caller's thread, so the app's state cannot be thread-local.
 * All functions below may be called from any thread until raftctl_close, but not from log.
 *
 * Programs that were built with this header run with later libraries of the same soname: structs
 * begin with their size and grow only at the end, and 0 is the default of every field.
 */
#ifndef RAFTCTL_NODE_H
#define RAFTCTL_NODE_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct raftctl_node;
struct raftctl_output;

enum raftctl_error {
    RAFTCTL_OK = 0,
    RAFTCTL_UNKNOWN = 1,   /* no answer came: it runs once, perhaps later, or not at all */
    RAFTCTL_NO_LEADER = 2, /* did not run: this node knows no leader that takes it; try later */
    RAFTCTL_BUSY = 3,      /* did not run: too many commands are open; try later */
    RAFTCTL_DISK_FULL = 4, /* did not run: the disk of this node or another one is full */
    RAFTCTL_TOO_LARGE = 5, /* did not run: a command has at most 1026 KiB */
    RAFTCTL_NO_ROOM = 6,   /* it ran, but its result exceeds your buffer or 1028 KiB */
    RAFTCTL_INVALID = 7,   /* a wrong argument, or a call that would wait for itself */
    RAFTCTL_CLOSED = 8     /* the node has ended */
};

/* A sentence for people. */
const char *raftctl_error_text(enum raftctl_error error);

/* What the function `changed` reports, and about which node. Later versions may add values. */
enum raftctl_change {
    RAFTCTL_LEADER_CHANGED = 1,  /* the new leader; 0: this node knows none */
    RAFTCTL_MEMBERS_CHANGED = 2, /* 0; see raftctl_list_members */
    RAFTCTL_REMOVED = 3,         /* this node, which is no longer a member */
    /* Only on the leader. A new leader reports one of the two for each other member. */
    RAFTCTL_PEER_SILENT = 4, /* a member that has not answered for election_ms */
    RAFTCTL_PEER_ANSWERS = 5 /* a member that answers */
};

struct raftctl_config {
    size_t size;            /* sizeof(struct raftctl_config) */
    const char *cluster;    /* a name, the same on all nodes */
    const char *directory;  /* this node's own, on a local disk; created if it is missing */
    const char *members;    /* "ID=HOST:PORT" of all nodes, with spaces or commas */
    uint32_t id;            /* of this node, from 1; never reuse the id of a removed node */
    uint32_t joins;         /* 1: a new node, which the others add with raftctl_add */
    const char *transport;  /* between the nodes, the same on all: "udp" (default) or "tcp" */
    const char *key_file;   /* required: 32 secret random bytes, the same on all; or "none" */
    const char *http;       /* "HOST:PORT" for monitoring, PUT /members and PUT /leader; or NULL */
    const char *http_token; /* each request must send it; NULL: only this user and root, locally */
    uint32_t election_ms;   /* without a leader for so long, the others elect one; default 500 */
    uint32_t heartbeat_ms;  /* default 50 */

    void *context; /* the first argument of all functions below */

    /* Runs a command and writes its result. The same commands must give the same state and results
     * on every node: use no clock, no random number and no pointer. */
    void (*apply)(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result);
    /* Answers a question, and changes nothing. */
    void (*query)(void *context, const void *question, size_t bytes, struct raftctl_output *answer);
    /* Writes the whole state; restore gets these bytes at the next start, or on another node. It
     * replaces the state, and returns 0. If snapshot fails, call raftctl_fail_snapshot. If restore
     * fails, leave the state unchanged, and return another value. */
    void (*snapshot)(void *context, struct raftctl_output *image);
    int (*restore)(void *context, const void *image, size_t bytes);

    /* For a state on disk; else leave out all three. applied returns the index of the newest
     * command in it: store it together with the state. recall writes the result of that command
     * once more. stored gets an index up to which the results are no longer needed. */
    uint64_t (*applied)(void *context);
    void (*recall)(void *context, uint64_t index, struct raftctl_output *result);
    void (*stored)(void *context, uint64_t index);

    /* The node has ended, for example because its disk fails. */
    void (*failed)(void *context, const char *why);
    /* A line for the program's log; level 1: error, 2: notice, 3: event. Default: errors go to
     * stderr. */
    void (*log)(void *context, int level, const char *text);

    /* Empty nodes begin a new cluster if "all" members say that they are empty (default), a
     * "majority" of them, or "never". */
    const char *founding;

    /* For a state of many megabytes; each is optional. A piece is small, such as one record. The
     * node calls for some pieces in a row, and does its other work in between. */

    /* Replaces snapshot: writes the next piece, and returns 1 if more follow, else 0. *cursor is
     * yours, and is 0 when a snapshot begins. Without freeze, commands wait until the last piece.
     */
    int (*snapshot_piece)(void *context, uint64_t *cursor, struct raftctl_output *image);
    /* A snapshot begins, and commands run between its pieces: keep the present state for
     * snapshot_piece, until that returns 0 or freeze is called again. */
    void (*freeze)(void *context);
    /* Reads one piece into a second state, and returns its size; 0 = it is malformed. rest is the
     * image from offset on. Offset 0: begin with an empty second state, also if bytes is 0. After
     * the last piece restore is called, and only has to put the second state in place. */
    size_t (*load_piece)(void *context, const void *rest, size_t bytes, uint64_t offset);

    /* A copy of the directory may be outdated, so it votes only when the other members allow it.
     * "detect" (default): detects copied files. "assume": treats the data as a copy at each start.
     * "trust": never does. */
    const char *copies;

    /* 1: when the leader's process has ended and its host says so, elect another one at once. */
    uint32_t fast_failover;
    uint32_t reserved; /* must be 0 */

    /* Returns about how many bytes a snapshot of the present state has. It is called often, so
     * keep a count. With it, the data on disk shrinks soon after the state. Optional. */
    uint64_t (*state_bytes)(void *context);

    /* Returns a hash of the state, which the nodes compare instead of a hash of all results. Equal
     * states must have equal digests, in all versions of the program; 0 = do not compare. It is
     * called after every entry, so keep a running value. A node ends if its digest after restore is
     * not the one at the snapshot, or is 0 at first and changes later. Optional. */
    uint64_t (*digest)(void *context);

    /* Reports a change in the cluster, possibly before raftctl_open has returned. It may call the
     * functions that do not wait, such as raftctl_submit. Optional. */
    void (*changed)(void *context, struct raftctl_node *node, enum raftctl_change change,
                    uint32_t id);

    /* 1: the callbacks may run on any thread, still one at a time. This makes writes faster. Leave
     * it 0 if they must stay on one thread once raftctl_open has returned. */
    uint32_t any_thread;
    uint32_t reserved2; /* must be 0 */
};

/* Adds bytes to a result, an answer or an image. Returns 0, or RAFTCTL_NO_ROOM: a result has at
 * most 1028 KiB. After that error, the caller of the command or question gets it too. */
enum raftctl_error raftctl_write(struct raftctl_output *to, const void *data, size_t bytes);

/* Gives up the snapshot that snapshot or snapshot_piece is writing; return from the callback
 * afterwards. The node logs why, keeps its log, and tries again later. Returns RAFTCTL_INVALID if
 * image is a result or an answer. */
enum raftctl_error raftctl_fail_snapshot(struct raftctl_output *image, const char *why);

/* Starts a node. NULL: it cannot start, and why says what is wrong, where, and what to do. */
struct raftctl_node *raftctl_open(const struct raftctl_config *config, char *why, size_t why_bytes);

/* Ends the node, and frees it. It first waits at most 4 s for its open commands, and a leader hands
 * over. Commands that remain get RAFTCTL_UNKNOWN, RAFTCTL_BUSY or RAFTCTL_CLOSED. */
void raftctl_close(struct raftctl_node *node);

/* Runs a command, on any node: if this one does not lead, the leader gets the command. *bytes is
 * the room for the result, and then its size; after an error it is 0. */
enum raftctl_error raftctl_call(struct raftctl_node *node, const void *command,
                                size_t command_bytes, uint32_t timeout_ms, void *result,
                                size_t *bytes);
/* The same for a question. The answer reflects all commands that ended before. */
enum raftctl_error raftctl_ask(struct raftctl_node *node, const void *question,
                               size_t question_bytes, uint32_t timeout_ms, void *answer,
                               size_t *bytes);

/* The same without waiting: done gets the result later, once, on the node's thread or in
 * raftctl_dispatch. After an error done is not called. The commands of one thread run in their
 * order. If one did not run, neither do those that the thread submits before its done is called. */
typedef void (*raftctl_done)(void *context, enum raftctl_error error, const void *result,
                             size_t bytes);
enum raftctl_error raftctl_submit(struct raftctl_node *node, const void *command, size_t bytes,
                                  raftctl_done done, void *context);
enum raftctl_error raftctl_query(struct raftctl_node *node, const void *question, size_t bytes,
                                 raftctl_done done, void *context);

/* For a program with an event loop: the descriptor is readable when results wait, and dispatch
 * calls their done on the calling thread. Ask for it before the first command. */
int raftctl_fd(struct raftctl_node *node);
void raftctl_dispatch(struct raftctl_node *node);

struct raftctl_status {
    size_t size;        /* sizeof(struct raftctl_status) */
    uint32_t id;        /* of this node */
    uint32_t leader;    /* 0: this node knows none */
    uint64_t term;      /* of the leader */
    uint64_t committed; /* index of the newest command that will run on all nodes */
    uint64_t applied;   /* index of the newest command that has run here */
};
void raftctl_get_status(struct raftctl_node *node, struct raftctl_status *status);

/* Writes the members as in the configuration, and returns the length of the text. */
size_t raftctl_members(struct raftctl_node *node, char *text, size_t bytes);

enum raftctl_member_kind {
    RAFTCTL_VOTER = 1,
    RAFTCTL_JOINING = 2, /* gets the data, and votes when it has caught up */
    RAFTCTL_LEARNER = 3, /* gets the data, and does not vote */
    RAFTCTL_LEAVING = 4  /* votes until its removal is committed */
};

/* Only the leader knows stored and silent_ms; they are -1 where they are unknown. */
struct raftctl_member {
    uint32_t id;
    uint32_t kind;     /* enum raftctl_member_kind */
    int64_t stored;    /* index of the newest entry that is known to be on its disk */
    int64_t silent_ms; /* since its last answer to this leader */
    char address[80];  /* "HOST:PORT"; "" = unknown */
};

/* Fills in at most `count` members, in the order of their ids, and returns how many there are. Pass
 * sizeof(struct raftctl_member) as member_bytes. */
size_t raftctl_list_members(struct raftctl_node *node, struct raftctl_member *list, size_t count,
                            size_t member_bytes);

/* Changes the members, on the leader only: else RAFTCTL_NO_LEADER. RAFTCTL_OK: the change is
 * committed. RAFTCTL_UNKNOWN: not yet, and it may be undone. RAFTCTL_BUSY: another change has not
 * ended, too few voters would answer, or a voter that answers would be removed while another member
 * is still joining. Start a new node first, with joins = 1. It gets all data, and then it votes.
 * All members learn its address, or the new address of a member. Under `raftctl up`, both return
 * RAFTCTL_INVALID: use `raftctl member`. */
enum raftctl_error raftctl_add(struct raftctl_node *node, uint32_t id, const char *address);
enum raftctl_error raftctl_remove(struct raftctl_node *node, uint32_t id);

/* Replaces the key of a running node. A file with 64 bytes has two keys, and the node accepts both:
 * first all nodes get the new key followed by the former one, then the new one alone. */
enum raftctl_error raftctl_read_keys(struct raftctl_node *node, const char *key_file, char *why,
                                     size_t why_bytes);

/* For languages without the structs of C. new returns a configuration with all defaults; free it
 * after raftctl_open. set takes the name of a field and its value: a function, or a text, also for
 * numbers. It returns RAFTCTL_INVALID if the field does not exist or the text is not a number.
 * raftctl_status_number reads a field of the status. raftctl_member_number reads a number of the
 * member at a position of the list, from 0 on; it returns -1 after the last one. */
struct raftctl_config *raftctl_config_new(void);
enum raftctl_error raftctl_config_set(struct raftctl_config *config, const char *field,
                                      const void *value);
void raftctl_config_free(struct raftctl_config *config);
uint64_t raftctl_status_number(struct raftctl_node *node, const char *field);
int64_t raftctl_member_number(struct raftctl_node *node, uint32_t position, const char *field);

#ifdef __cplusplus
}
#endif

#endif
