/* SPDX-License-Identifier: MIT
 *
 * The control protocol: one JSON object a line over a Unix stream socket (0600, peer uid checked).
 *
 * A request is {"verb": "...", ...}; the answer is one line {"ok": true, "seq": N, ...} or {"ok":
 * false, "exit": CODE (exits.h), "error": "sentence"}. The supervisor serves run/ctl, each node its
 * own run/nID.sock; lines are at most 1 MiB. One request at a time on a connection.
 *
 * Below, "verb {..}" lists the other fields of a request, and seq is the number of an event.
 *
 * Supervisor verbs: ping; why {"nodes"}; start, stop, restart, kill, pause, resume {"nodes":[id..],
 * "signal":9, "timeout_ms":N, "text": the command as a person typed it}; partition and link
 * {"kind","target","rows":[u64 as hex strings by slot],"add":bool,"for_ms":N,"text"}; heal {"id":N
 * | "nodes":[..] | "all":true,"text"}; down {"timeout_ms"}; member {"op","id",..}.
 *
 * Node verbs: ping; inspect; log {"first","last"} (-1 = from the end); campaign {"text"}; transfer
 * {"to":id or 0,"text"}; snapshot {"keep":N,"text"}; change {"members":[{"id","as"}]}. Answers of
 * changing verbs come after the change was seen (a kill after the exit).
 *
 * An answer about nodes has "nodes": [{"id", "process", "pid", "already"}]; already = there was
 * nothing to do. To start a running node, to stop one that is down and to pause a paused one are ok
 * (already). To start a node that is still ending waits for its end first. These fail with exit 1
 * and name each node: to kill a node that is down, to pause or resume one that is not up, and a
 * signal that does not end the node. A later request for a node replaces an earlier one. partition
 * answers "fault": "f3" and "id": 3, heal "healed": how many. `down` is answered when no process
 * and no file of the run directory is left. A request is completed even if its client disconnects.
 *
 * member has four ops. add {"text"} makes a node with the next id and answers "id" when it is up; a
 * node that does not start is removed. touch {"id","text"} writes the command event before the
 * command changes the membership. settle {"id","want","timeout_ms"} is answered when cluster.json
 * lists the node as wanted: voter, learner, joining, or gone (it has left). expel {"id"} removes a
 * node that is in no configuration. change is for the leader: "as" is voter, joining, learner or
 * none; the answer is ok with a "refusal" (raft/effect.h: none, already, not_leader, changing, ..),
 * its text in "why", and the "index" of the new configuration, which is not committed yet.
 *
 * log answers {"first", "last", "commit", "durable" (of the whole log), "more": the range was cut
 * to 1000 entries, "entries": [{"index", "term", "type", "bytes", "op", "key", "text"}]}; inspect
 * answers the state and "self" (lib/server/answers.c); transfer is answered when it is over, with
 * "to"; campaign at once, with "already" if the node leads.
 *
 * Time: freeze and thaw {"nodes": [..] or none = the cluster, "text"} are for the supervisor. They
 * are answered when all live nodes are parked, or go on, with "parked" or "thawed": how many, "us":
 * how long it took, "answered_us": the same with the writes that were under way, "already": there
 * was nothing to do, and "nodes": [{"id", "process", "parked"}]. A node whose process is not "up"
 * (paused, starting, down) does not count. thaw without nodes also lets those go on that were
 * frozen alone. To start a cluster frozen, set raft_supervisor_start's `frozen`, then send start
 * and freeze. While the cluster is frozen, member add and touch are refused with exit 5.
 *
 * rate {"ppm": 1000000 = real time} answers "ppm" and "former". The speed is at least 0.001, and at
 * most such that an election timeout takes 30 ms.
 *
 * break {"op":"add", "point", "then", "type", "if": texts as in faults/breakpoint.h, "nodes",
 * "peers", "skip", "count", "once": it ends with the thaw after the next freeze} answers "id" and
 * "break": "b1". break {"op":"rm", "id": 0 = all} answers "removed".
 *
 * Nodes answer also while they are parked; only transfer, snapshot and change are refused then,
 * with exit 5. held gives {"parked", "now", "timer": when the next one is due, "writes": finished
 * ones that wait, "requests": of clients, "http": [{"method", "path", "bytes"}] those of them that
 * came over HTTP, "lost": messages since the node started, because too many waited, "held": [{"id",
 * "out", "peer": null = a client, "type", "arrived", "kept": by a breakpoint that holds, "text",
 * "content_at" (gate/gate.h)}]}. step {"input": "any" | "write" | "message" | "request" | "timer"}
 * processes one input, and a timer sets the cluster's clock forward to its time; the answer is
 * {"input": {"kind", "text", "content"}, "changes": [{"field", "from", "to"}], "sent": [text]}. A
 * change has "was_unknown": true if "from" means nothing. If no such input waits, it exits with 1.
 *
 * pass {"id", "fate": "deliver" | "drop" | "copy": deliver it and keep it} does the same with
 * one held message, in any order; exit 4 = there is none with this id. poke {"term", "vote": 0 =
 * none, "truncate": first index that goes, "append": [terms]} edits the state of a parked node, and
 * answers as step does. campaign answers so too while the node is parked. A parked node answers
 * them when its writes are on disk. If the disk is full, or the node was thawed meanwhile, "notes"
 * says that writes are still under way.
 *
 * Paths over 107 bytes are reached through /proc/self/fd/N/name. server.h has the server side.
 */
#ifndef RAFT_CONTROL_H
#define RAFT_CONTROL_H

#include "base/error.h"
#include "control/exits.h"
#include "json/json.h"

/* Binds and listens (0600, close-on-exec, non-blocking); replaces a stale socket file. */
enum raft_error raft_control_listen(const char *path, int *fd, char *message,
                                    size_t message_bytes) RAFT_MUST_USE;

/* Accepts a connection from our own user or root. RAFT_NOT_FOUND: there is none, or it came from
 * another user and was closed. After any other error, such as RAFT_LIMIT (no descriptor is left),
 * the client still waits: stop listening for a while. */
enum raft_error raft_control_accept(int listener, int *fd) RAFT_MUST_USE;

/* Client side: sends one request and waits for its answer for timeout_ms (0 = without a limit).
 * RAFT_NOT_FOUND: no process serves this path; RAFT_CLOSED: it closed the connection. The caller
 * frees the answer. */
enum raft_error raft_control_request(const char *path, const struct raft_json *request,
                                     uint32_t timeout_ms, struct raft_json **answer, char *message,
                                     size_t message_bytes) RAFT_MUST_USE;

/* The same without waiting: sends the request. Its answer is one line that can be read from *fd,
 * which does not block. The caller closes it. */
enum raft_error raft_control_send(const char *path, const struct raft_json *request,
                                  int *fd) RAFT_MUST_USE;

/* Make the standard answers. */
struct raft_json *raft_control_ok(uint64_t seq);
struct raft_json *raft_control_error(int exit_code, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
