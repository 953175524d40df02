/* SPDX-License-Identifier: MIT
 *
 * The control protocol: one JSON object per line (at most 1 MiB) over a Unix stream socket. The
 * supervisor serves run/ctl, and each node run/nID.sock (server.h). A path may have any length.
 *
 * A request is {"verb": "...", ...}; a connection has one at a time. The answer is {"ok": true,
 * "seq": an event number, ...} or {"ok": false, "exit": CODE (exits.h), "error": "sentence"}. It
 * comes after a change was seen, and a request is completed even if its client disconnects.
 * Below, the fields of a request follow its verb, and those of the answer follow "->". The field
 * "text" of a request is the command as a person typed it. "already": there was nothing to do.
 *
 * Supervisor: processes and faults
 *   ping; why {nodes} -> text: why these nodes did not start
 *   start, stop, restart, kill, pause, resume {nodes: [id..], signal, timeout_ms, text}
 *       -> nodes: [{id, process, pid, already}]. A later request for a node replaces an earlier
 *       one. start first waits for a node that is still ending. Exit 1 names each failed node: kill
 *       finds it down, pause or resume finds it not up, or the signal does not end it.
 *   down {timeout_ms}: answered when no process and no file of the run directory is left.
 *   partition, link {kind, target, rows: [u64 in hex, by slot], add: bool, for_ms, text}
 *       -> fault: "f3", id: 3
 *   heal {id | nodes | all: true, text} -> healed: a count
 *   client {op: signal, names, act (shm/event.h), text}: records a signal to these clients.
 *   client {op: refused}: records that no node has acknowledged a write (shm/writes.h).
 *   client {op: report, run, pause_us, first_us, last_us}: see supervisor/writers.h. The last two
 *       are the cluster times of a client's acknowledgements since its last report.
 *
 * Supervisor: restore {nodes, timeout_ms, text} stops these nodes for supervisor/restore.h. A start
 * with continues: true belongs to a command that has its event already.
 *   environment -> variables: the list of NAME=VALUE with which the nodes start.
 *
 * Supervisor: member {op, ..}. In a frozen cluster, add and touch are refused with exit 5.
 *   add {text} -> id. Starts a node with the next id; removes it if it does not start.
 *   touch {id, text}: writes the command event, before the command changes the membership.
 *   settle {id, want: voter | learner | joining | gone, timeout_ms}: waits for cluster.json.
 *   expel {id}: removes a node that is in no configuration.
 *   finish {id}: records that this node has replaced the one that `add` has named in `replaces`.
 *
 * Supervisor: time. A frozen node "parks": it holds all its inputs.
 *   freeze, thaw {nodes (none = the cluster), text}
 *       -> parked or thawed: a count, us: the duration, answered_us: the same with the writes that
 *       were under way, already, nodes: [{id, process, parked}]. Waits only for nodes that are up.
 *       thaw without nodes also thaws nodes that were frozen alone. To start a cluster frozen, set
 *       `frozen` of raft_supervisor_start, then send start and freeze.
 *   rate {ppm: 1000000 = real time} -> ppm, former. The speed is at least 0.001, and at most such
 *       that an election timeout takes 30 ms.
 *   break {op: add, point, then, type, if (these four: faults/breakpoint.h), nodes, peers, skip,
 *       count, once: it ends with the thaw after the next freeze} -> id, break: "b1"
 *   break {op: rm, id: 0 = all} -> removed
 *
 * Node. While it is parked, it refuses transfer, snapshot and change with exit 5.
 *   ping; inspect -> its state, and self (lib/library/server/answers.c)
 *   log {first, last: -1 = from the end} -> first, last, commit, durable (of the whole log),
 *       entries: [{index, term, type, bytes, op, key, text}], more: cut at 1000 entries.
 *       With commands: false, it lists only the other entries.
 *   terms -> last, runs: [{first, term}], the newest runs of equal terms, in ascending order
 *   campaign {text} -> already: it leads. Answered at once; if the node is parked, like step.
 *   transfer {to: an id or 0, text} -> to. Answered when the transfer is over.
 *   snapshot {keep, text}
 *   change {members: [{id, as: voter | joining | learner | none}]}, for the leader
 *       -> refusal (raft/effect.h: none, already, not_leader, ..), why: its text, index: of the new
 *       configuration, which is not committed yet. A refusal has "ok": true.
 *
 * Parked node. It answers step, pass and poke when its writes are on disk. If the disk is full or
 * the node was thawed meanwhile, "notes" says that writes are still under way.
 *   held -> parked, now, timer: when the next one is due, writes: finished ones that wait,
 *       requests: of clients, http: [{method, path, bytes}] of those that came over HTTP,
 *       lost: messages dropped since its start because too many waited, held: [{id, out, peer:
 *       null = a client, type, arrived, kept: by a breakpoint, text, content_at (gate/gate.h)}]
 *   step {input: any | write | message | request | timer}: processes one input; exit 1 if none
 *       waits. A timer sets the cluster's clock forward to its time.
 *       -> input: {kind, text, content}, changes: [{field, from, to}], sent: [text]. A change has
 *       was_unknown: true if "from" means nothing.
 *   pass {id, fate: deliver | drop | copy (deliver and keep)}: like step, for any held message;
 *       exit 4 if there is none with this id.
 *   poke {term, vote: 0 = none, truncate: the first index to delete, append: [terms]}: edits the
 *       state of the node, and answers like step.
 */
#ifndef RAFT_CONTROL_H
#define RAFT_CONTROL_H

#include "base/error.h"
#include "control/exits.h"
#include "json/json.h"

/* Binds and listens (0600, close-on-exec, non-blocking); replaces a stale socket file. */
enum raft_error raft_control_listen(const char *path, int *fd, char *message, size_t message_bytes);

/* Accepts a connection from our own user or root. RAFT_NOT_FOUND: there is none, or it came from
 * another user and was closed. After any other error, such as RAFT_LIMIT (no descriptor is left),
 * the client still waits: stop listening for a while. */
enum raft_error raft_control_accept(int listener, int *fd);

/* Client side: sends one request and waits for its answer for timeout_ms (0 = without a limit).
 * RAFT_NOT_FOUND: no process serves this path; RAFT_CLOSED: it closed the connection. The caller
 * frees the answer. */
enum raft_error raft_control_request(const char *path, const struct raft_json *request,
                                     uint32_t timeout_ms, struct raft_json **answer, char *message,
                                     size_t message_bytes);

/* The same without waiting: sends the request. Its answer is one line that can be read from *fd,
 * which does not block. The caller closes it. */
enum raft_error raft_control_send(const char *path, const struct raft_json *request, int *fd);

/* Make the standard answers. */
struct raft_json *raft_control_ok(uint64_t seq);
[[gnu::format(printf, 2, 3)]]
struct raft_json *raft_control_error(int exit_code, const char *format, ...);
/* Makes the error "VERB: REASON". The answer also has these two parts as "verb" and "reason". */
[[gnu::format(printf, 3, 4)]]
struct raft_json *raft_control_fail(const char *verb, int exit_code, const char *format, ...);

#endif
