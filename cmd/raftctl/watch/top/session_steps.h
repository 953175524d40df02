/* SPDX-License-Identifier: MIT
 *
 * Translates a command line of the dashboard into the syntax of a script. The user may have typed
 * that line, so its text is all that is known. Its steps are separated by "; ".
 */
#ifndef RAFTCTL_TOP_SESSION_STEPS_H
#define RAFTCTL_TOP_SESSION_STEPS_H

#include "top/session.h"

struct top_fault_verb {
    const char *words;
    bool ends_leader;
};

/* Returns the first fault of a line that names this leader, or nullptr. */
const struct top_fault_verb *top_session_find_fault(const char *line, raft_id id);

/* Writes one line for each of the first `count` steps of a command line: "kill n3; start n3". If
 * the last of them has failed, it begins with "! ". */
void top_session_add_steps(struct top_session *session, const char *line, size_t count,
                           bool has_failed);

#endif
