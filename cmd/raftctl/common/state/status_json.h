/* SPDX-License-Identifier: MIT
 *
 * The view as JSON, in the shape "raftctl.status/1" of the manual: lower-case names, integers for
 * indexes, null for what is not known. Keys are added with time, never changed.
 */
#ifndef RAFTCTL_STATUS_JSON_H
#define RAFTCTL_STATUS_JSON_H

#include "view/checks.h"
#include "view/fields.h"
#include "view/target.h"
#include "json/json.h"

/* only: the nodes to list; nullptr = all. */
struct raft_json *status_json(const struct raft_view *view, const struct raft_target *only);

struct raft_json *status_json_faults(const struct raft_view *view);
struct raft_json *status_json_config(const struct raft_view *view);
struct raft_json *status_json_breaks(const struct raft_view *view);
struct raft_json *status_json_links(const struct raft_view *view);
/* Adds "clients", if there are any. */
void status_json_add_clients(struct raft_json *json, const struct raft_view *view);

/* An event as "raftctl.event/1". */
struct raft_json *status_json_event(const struct raft_shm_event *event);

/* The results of the checks: [{"name", "state", "compared", "text"}]. The state is "not_checked",
 * "held", "unknown" or "broken". A broken check has more keys. */
struct raft_json *status_json_checks(const struct raft_view_checks *checks);
/* One item of that list. The verdict may be nullptr. */
struct raft_json *status_json_check(enum raft_live_check check,
                                    const struct raft_live_result *result,
                                    const struct raft_note_verdict *verdict);

/* Adds the qualities of a bad link that are not 0: shares in percent, times in milliseconds. */
void status_json_add_link(struct raft_json *to, const struct raft_link *shape, uint32_t zeros);

#endif
