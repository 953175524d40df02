/* SPDX-License-Identifier: MIT
 *
 * The sum, the sentences and the JSON of the outages of a run (view/outages.h), for `timeline`, the
 * report and the dashboard.
 */
#ifndef RAFT_TIMELINE_OUTAGE_TEXT_H
#define RAFT_TIMELINE_OUTAGE_TEXT_H

#include "view/outages.h"
#include "json/json.h"

enum { RAFT_OUTAGE_TEXT = 256 };

/* The outages that have ended at `from` or later, or still last. */
struct raft_outage_summary {
    size_t first; /* the place of the first of them */
    size_t count;
    size_t longest; /* its place, if there is any */
    uint64_t longest_us;
};
struct raft_outage_summary raft_outage_summarize(const struct raft_outage_list *list,
                                                 uint64_t from);

/* Returns the outage that still lasts; nullptr = none. */
const struct raft_outage *raft_outage_find_present(const struct raft_outage_list *list);

/* Did no node reach a majority for most of the outage? */
bool raft_outage_lacked_majority(const struct raft_outage *outage);

/* Writes "n2 was killed", "stalled disks on n1 and n3" or "no majority: n1 and n2 were down".
 */
void raft_outage_describe_cause(const struct raft_outage *outage, char text[RAFT_OUTAGE_TEXT]);

/* Appends how the outage has ended: "; n4 commits" or "; ongoing". */
void raft_outage_append_ending(const struct raft_outage *outage, char text[RAFT_OUTAGE_TEXT]);

/* Writes the cause and the ending: "n2 was killed; n4 commits". */
void raft_outage_describe(const struct raft_outage *outage, char text[RAFT_OUTAGE_TEXT]);

/* Returns the object for one outage. Its times count from `from`, in ns. */
struct raft_json *raft_outage_json(const struct raft_outage *outage, uint64_t from);

#endif
