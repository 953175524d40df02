/* SPDX-License-Identifier: MIT
 *
 * The elections of a run as JSON, for `report`.
 */
#ifndef RAFTCTL_ELECTIONS_JSON_H
#define RAFTCTL_ELECTIONS_JSON_H

#include "timeline/elections.h"
#include "timeline/timeline.h"
#include "json/json.h"

/* Makes one object for each term. The timeline tells which nodes there were. What began before it
 * is left out, and times are ms after its beginning. */
struct raft_json *elections_json(const struct raft_elections *elections,
                                 const struct raft_view *view,
                                 const struct raft_timeline *timeline);

#endif
