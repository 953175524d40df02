/* SPDX-License-Identifier: MIT
 *
 * Notices when pre-vote or check-quorum makes a cluster behave differently from the Raft paper.
 * Each of the two is pointed out once while the dashboard is open.
 */
#ifndef RAFTCTL_TOP_PAPER_H
#define RAFTCTL_TOP_PAPER_H

#include "timeline/elections.h"

enum top_extension { TOP_PRE_VOTE, TOP_CHECK_QUORUM, TOP_EXTENSIONS };

enum { TOP_PAPER_SECONDS = 20 }; /* a hint ends sooner at the next fault or repair */

/* It is all 0 at first. */
struct top_paper {
    struct top_paper_hint {
        raft_id node;   /* that the extension has affected; 0 = none yet */
        uint64_t real;  /* of that event, raft_shm_wall() */
        bool was_shown; /* so later events are ignored */
    } hints[TOP_EXTENSIONS];
};

/* Adds an event that `elections` contains already. */
void top_paper_event(struct top_paper *paper, const struct raft_elections *elections,
                     uint32_t nodes, const struct raft_shm_event *event);

/* Advances the time. An event that is old when the dashboard opens does not use up its hint. */
void top_paper_tick(struct top_paper *paper, uint64_t real);

/* Ends the present hints, because their scene or their run of the cluster is over. */
void top_paper_dismiss(struct top_paper *paper);

/* Writes the hint to show at this time; "" = none. */
void top_paper_text(const struct top_paper *paper, uint64_t real, char *text, size_t bytes);

#endif
