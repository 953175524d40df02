/* SPDX-License-Identifier: MIT
 *
 * A Raft node inside your program. raftctl-embed(7) builds and deploys a complete example, and
 * raftctl-node(3) describes upgrades, membership changes and running under raftctl.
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
 * The callbacks never run at the same time, so the app's state needs no lock. During raftctl_open
 * they run on the caller's thread, and afterwards on one thread of the node (see any_thread), so
 * the state cannot be thread-local. A running callback delays heartbeats. It must therefore return
 * in much less than election_ms, and must not call the functions that wait. The log,
 * `raftctl events` and `raftctl timeline` report slow callbacks.
 *
 * Never return from a callback that has failed as if it had succeeded, because the node would take
 * an incomplete state or snapshot for a good one. Each callback says how it reports a failure.
 *
 * All functions below may be called from any thread until raftctl_close, but not from log. After a
 * fork, the child cannot use its parent's node, and does not keep its directory or ports open.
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

/* You can resend a command after RAFTCTL_NO_LEADER, RAFTCTL_BUSY and RAFTCTL_DISK_FULL. If you
 * resend it after RAFTCTL_UNKNOWN, it can run twice; to prevent that, number your commands and make
 * apply skip duplicates. */
enum raftctl_error {
    RAFTCTL_OK = 0,        /* the command has run */
    RAFTCTL_UNKNOWN = 1,   /* no answer came: it runs once, perhaps later, or not at all */
    RAFTCTL_NO_LEADER = 2, /* did not run: this node knows no leader that takes it; try later */
    RAFTCTL_BUSY = 3,      /* did not run: over 1024 commands or reads, or 16 MiB, are open */
    RAFTCTL_DISK_FULL = 4, /* did not run: the disk of this node or another one is full */
    RAFTCTL_TOO_LARGE = 5, /* did not run: a command has at most 1026 KiB */
    RAFTCTL_NO_ROOM = 6,   /* it ran, but its result exceeds your buffer or 1028 KiB */
    RAFTCTL_INVALID = 7,   /* a wrong argument, or a call that would wait for itself */
    RAFTCTL_CLOSED = 8     /* the node has ended */
};

/* Returns a sentence that describes the error. */
const char *raftctl_error_text(enum raftctl_error error);

/* What the callback `changed` reports. Each comment says which node its argument `id` is. Ignore
 * other values, because later versions may add some. */
enum raftctl_change {
    /* The new leader, or 0 if this node knows none. A new leader may not have applied all earlier
     * commands yet. To wait for them, call raftctl_query with any question: the state is current
     * when its done receives RAFTCTL_OK. */
    RAFTCTL_LEADER_CHANGED = 1,
    /* Always 0. This is reported at the start, and when a member is added, removed or promoted; see
     * raftctl_list_members. */
    RAFTCTL_MEMBERS_CHANGED = 2,
    /* This node, which is no longer a member. Close it from a different thread. */
    RAFTCTL_REMOVED = 3,
    /* Only the leader reports the next two. A new leader reports one of them for each other member,
     * which is how you learn that the previous leader has died. A silent member may merely be cut
     * off, and still be running. A removed member is never reported as silent. */
    RAFTCTL_PEER_SILENT = 4, /* a member that has not answered for election_ms */
    RAFTCTL_PEER_ANSWERS = 5 /* a member that has begun to answer */
};

/* Set all fields that you do not use to 0. */
struct raftctl_config {
    size_t size;           /* sizeof(struct raftctl_config) */
    const char *cluster;   /* a unique name for the cluster, the same on all nodes */
    const char *directory; /* this node's own, on a local disk; created if it is missing */

    /* "ID=HOST:PORT" of all nodes, separated by spaces or commas. Host names are allowed. After the
     * first start, this supplies only addresses, and does not change the membership. If you open a
     * copy of a directory, list the cluster's current members, even if they have changed since the
     * copy was made, and no removed ones. */
    const char *members;
    uint32_t id;           /* of this node, from 1; never reuse the id of a removed node */
    uint32_t joins;        /* 1: a new node, which the others add with raftctl_add */
    const char *transport; /* between the nodes, the same on all: "udp" (default) or "tcp" */

    /* Required: a file with 32 secret random bytes, the same on all nodes. With "none", anyone who
     * can reach the node can control it. Nodes with a key cannot talk to nodes without one, so if
     * you add a key to a cluster of three, it is unavailable while you reopen its second node. */
    const char *key_file;

    /* "HOST:PORT" at which to serve the endpoints under ALL NODES in raftctl-rest(7), or NULL. They
     * are for monitoring, but their clients can also change the membership and the leader. */
    const char *http;
    const char *http_token; /* each request must send it; NULL: only this user and root, locally */

    uint32_t election_ms;  /* without a leader for so long, the others elect one; default 500 */
    uint32_t heartbeat_ms; /* default 50 */

    void *context; /* the first argument of all functions below */

    /* Runs a command and writes its result. The same commands must give the same state and results
     * on every node, so use no clock, random number or pointer value.
     *
     * Do not exit because a command is invalid: it is already in the log, and would stop every node
     * at every start. Validate it before you change the state, and write an error as its result. If
     * apply itself fails, print the cause and exit the process. The log remains intact, and the
     * program resumes from it once you have fixed the bug. */
    void (*apply)(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result);

    /* Answers a question, and changes nothing. */
    void (*query)(void *context, const void *question, size_t bytes, struct raftctl_output *answer);

    /* Writes the whole state. The image is held in memory, and can have up to 4 GiB. On a failure,
     * call raftctl_fail_snapshot and return. */
    void (*snapshot)(void *context, struct raftctl_output *image);

    /* Replaces the state with an image that snapshot wrote, on this node or on another one, and
     * returns 0. After a restart, the node restores its latest snapshot, and then applies the
     * commands that followed it again.
     *
     * On a failure, leave the state unchanged and return another value. A node that is starting
     * then stops, and keeps its data. A running node rejects the leader's snapshot, or exits if its
     * app keeps its state on disk. */
    int (*restore)(void *context, const void *image, size_t bytes);

    /* Only for an app that keeps its state on disk; set all three or none. Such an app must store
     * each change atomically, together with its index and its result.
     *
     * - applied returns the index of the last command that the app has saved.
     * - recall writes the saved result of the command at this index, as apply did.
     * - stored gets an index up to which the app may delete the results. Afterwards, applied must
     *   never return a lower index.
     *
     * Keep the state in the node's directory, which `raftctl restore` replaces. If it is elsewhere,
     * the nodes refuse to start after a restore until you have moved it away. */
    uint64_t (*applied)(void *context);
    void (*recall)(void *context, uint64_t index, struct raftctl_output *result);
    void (*stored)(void *context, uint64_t index);

    /* The node has stopped, for example after a disk error. Close it from a different thread. */
    void (*failed)(void *context, const char *why);

    /* Receives a line for the program's log, at level 1 (error), 2 (warning) or 3 (event). It must
     * not call the library. Without it, errors go to stderr. */
    void (*log)(void *context, int level, const char *text);

    /* Empty nodes begin a new cluster if "all" members say that they are empty (default), a
     * "majority" of them, or "never". See LOST DISKS in raftctl-hosts(7). */
    const char *founding;

    /* Once the state exceeds a few megabytes, snapshot and restore block the node for too long. The
     * next three callbacks process the same image in pieces, as the example large.c does; each is
     * optional. A piece is small, such as one record. The node calls for some pieces in a row, and
     * does its other work in between. */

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
     * "detect" (default) detects copied files, "assume" treats the data as a copy at each start,
     * and "trust" never does. See COPIES in raftctl-hosts(7). */
    const char *copies;

    /* 1: when the leader's process has ended and its host says so, elect another one at once. See
     * FAST FAILOVER in raftctl-cluster(5). */
    uint32_t fast_failover;
    uint32_t reserved; /* must be 0 */

    /* Returns about how many bytes a snapshot of the present state has. It is called often, so keep
     * a count. The larger the last snapshot was, the longer the node waits before it takes another.
     * With this callback, it replaces that snapshot soon after the state has shrunk, which frees
     * disk space. Optional. */
    uint64_t (*state_bytes)(void *context);

    /* Returns a hash of the whole state, which the nodes compare. Equal states must have equal
     * digests, in all versions of the program. It is called after every entry, so keep a running
     * value, such as the sum of the hashes of all records, and recompute it in restore. If it
     * returns 0, neither the nodes nor `raftctl check` and `raftctl wait converged` compare the
     * states.
     *
     * The node stops if its digest after restore is not the one that the snapshot has recorded. If
     * the digest has dropped to 0, the node stops only on one of two further signs that restore has
     * loaded nothing:
     *
     * - The state has shrunk to the size of the app's empty state, which the node measures before
     *   restore.
     * - A later command makes the digest nonzero, so the callback was not turned off.
     *
     * Optional, but nothing else verifies a restore. Without it, the nodes compare a running hash
     * of all results of apply. They then miss a divergence that affects no result, and report one
     * if a new version merely rewords a result. An app that keeps its state on disk has no such
     * hash, so its nodes are not compared at all. */
    uint64_t (*digest)(void *context);

    /* Reports a change in the cluster, possibly before raftctl_open has returned. Optional. It runs
     * only on the node that has seen the change, so it must not change the replicated state. Submit
     * a command instead; it may call all functions that do not wait:
     *
     *     if (change == RAFTCTL_PEER_SILENT) {
     *         int bytes = snprintf(command, sizeof command, "evict %u", id);
     *         raftctl_submit(node, command, (size_t)bytes, NULL, NULL);
     *     }
     *
     * Such a command must be safe to apply twice, because the next leader reports the silent peer
     * again. Each change is reported only once, so if the command is rejected, your program must
     * submit it again itself.
     *
     * To evict removed members too, let the leader submit the text of raftctl_members after
     * RAFTCTL_MEMBERS_CHANGED and RAFTCTL_LEADER_CHANGED, and let apply evict every node that is
     * not in it. */
    void (*changed)(void *context, struct raftctl_node *node, enum raftctl_change change,
                    uint32_t id);

    /* 1: the callbacks may run on any thread, still one at a time. This makes writes faster. Leave
     * it 0 if they must stay on one thread once raftctl_open has returned. */
    uint32_t any_thread;
    uint32_t reserved2; /* must be 0 */
};

/* Appends bytes to a result, an answer or an image. If a result would exceed 1028 KiB, it appends
 * nothing and returns RAFTCTL_NO_ROOM, and the caller of the command or question gets that error
 * instead of the result. */
enum raftctl_error raftctl_write(struct raftctl_output *to, const void *data, size_t bytes);

/* Gives up the snapshot that snapshot or snapshot_piece is writing; return from the callback
 * afterwards. The node logs why, keeps its log, and tries again when the next snapshot is due.
 * Returns RAFTCTL_INVALID if image is a result or an answer. */
enum raftctl_error raftctl_fail_snapshot(struct raftctl_output *image, const char *why);

/* Starts a node. If it cannot start, this returns NULL, and why says what is wrong and what to do.
 */
struct raftctl_node *raftctl_open(const struct raftctl_config *config, char *why, size_t why_bytes);

/* Stops the node, and frees it. It first waits at most 4 s for its open commands, and a leader
 * hands over. Commands that remain get RAFTCTL_UNKNOWN, RAFTCTL_BUSY or RAFTCTL_CLOSED. A backup of
 * an unverified state that is in progress is finished. */
void raftctl_close(struct raftctl_node *node);

/* Runs a command at most once, and waits for its result. It works on any node, because a follower
 * forwards the command. If there is no leader, the command waits for up to ten times election_ms.
 * Set *bytes to the size of your buffer. On return, it is the size of the result, or 0 after an
 * error. */
enum raftctl_error raftctl_call(struct raftctl_node *node, const void *command,
                                size_t command_bytes, uint32_t timeout_ms, void *result,
                                size_t *bytes);

/* The same for a question, which query answers. The read is linearizable: the answer reflects all
 * commands that ended before. */
enum raftctl_error raftctl_ask(struct raftctl_node *node, const void *question,
                               size_t question_bytes, uint32_t timeout_ms, void *answer,
                               size_t *bytes);

/* The same without waiting: done gets the result later, once, on the node's thread or in
 * raftctl_dispatch. If the function returns an error, done is not called.
 *
 * The commands of one thread run in their order. If one is rejected, the node therefore rejects the
 * thread's later commands too, with RAFTCTL_BUSY, until the done of the first has run. If you have
 * several commands open and their order matters:
 *
 * 1. Let the done of a rejected command set a flag that stops your thread from submitting.
 * 2. Wait for the results of all open commands.
 * 3. Submit the rejected commands again, in their original order.
 *
 * Protect the flag with a lock. Hold the lock in done, and also from your thread's test of the flag
 * until raftctl_submit returns. Otherwise, a new command could overtake the rejected one. If you
 * use raftctl_dispatch, hold the lock around that call instead of taking it in done. */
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

/* Fills in the status. Set its size first. */
void raftctl_get_status(struct raftctl_node *node, struct raftctl_status *status);

/* Writes the members as in the configuration, and returns the length of the text. */
size_t raftctl_members(struct raftctl_node *node, char *text, size_t bytes);

enum raftctl_member_kind {
    RAFTCTL_VOTER = 1,   /* gets the data, and votes */
    RAFTCTL_JOINING = 2, /* gets the data, and votes when it has caught up */
    RAFTCTL_LEARNER = 3, /* gets the data, and does not vote */
    RAFTCTL_LEAVING = 4  /* votes until its removal is committed */
};

/* Only the leader knows stored and silent_ms. Both are -1 on a follower, and for a member that has
 * never answered the current leader. */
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

/* Change the members; see MEMBERS in raftctl-node(3) for the steps. raftctl_add also changes the
 * address of a member. It does not wait for the new node, even if its address is wrong: the node is
 * joining until it has caught up, and then becomes a voter. raftctl_remove succeeds even if the id
 * is unknown.
 *
 * - RAFTCTL_OK: the change is committed. Only then delete the data of a removed node.
 * - RAFTCTL_NO_LEADER: this node is not the leader.
 * - RAFTCTL_UNKNOWN: the change was not committed within ten times election_ms, but at least 5 s,
 *   and may be undone. Retry it.
 * - RAFTCTL_BUSY: another change has not ended, too few voters would answer, or a voter that
 *   answers would be removed while another member is still joining. Retry it.
 * - RAFTCTL_INVALID: under `raftctl up`, use `raftctl member` instead. */
enum raftctl_error raftctl_add(struct raftctl_node *node, uint32_t id, const char *address);
enum raftctl_error raftctl_remove(struct raftctl_node *node, uint32_t id);

/* Replaces the key of a running node. A file with 64 bytes has two keys, and the node accepts both:
 * first give all nodes the new key followed by the former one, then the new one alone. Under
 * `raftctl up`, it returns RAFTCTL_INVALID. */
enum raftctl_error raftctl_read_keys(struct raftctl_node *node, const char *key_file, char *why,
                                     size_t why_bytes);

/* The remaining functions access fields by name, so that a binding for another language need not
 * declare a struct. The enums are passed as int. Close the node before your interpreter exits, or
 * the node's thread calls functions that no longer exist. Python's ctypes ignores exceptions in
 * callbacks, so catch them yourself, as the example dict.py does.
 *
 * raftctl_config_new returns a configuration with all defaults; free it after raftctl_open. Pass
 * raftctl_config_set a pointer for a callback or for context, and a string for any other value,
 * even a number. Always check its result, which is RAFTCTL_INVALID if the field does not exist or
 * the string is not a number. */
struct raftctl_config *raftctl_config_new(void);
enum raftctl_error raftctl_config_set(struct raftctl_config *config, const char *field,
                                      const void *value);
void raftctl_config_free(struct raftctl_config *config);

/* Returns a field of struct raftctl_status. */
uint64_t raftctl_status_number(struct raftctl_node *node, const char *field);

/* Returns a numeric field of the member at this position, counted from 0, or -1 after the last one.
 */
int64_t raftctl_member_number(struct raftctl_node *node, uint32_t position, const char *field);

#ifdef __cplusplus
}
#endif

#endif
