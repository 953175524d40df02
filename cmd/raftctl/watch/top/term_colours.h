/* SPDX-License-Identifier: MIT
 *
 * The colours of the terms in the dashboard's logs. A term has the same colour in all logs. Up to
 * five terms all differ; of more, neighbours differ even if terms between them have no entries.
 */
#ifndef RAFTCTL_TOP_TERM_COLOURS_H
#define RAFTCTL_TOP_TERM_COLOURS_H

#include "top/model.h"

/* The colours of all terms in the logs. */
struct top_term_colours {
    uint32_t count;
    struct top_term_colour {
        raft_term term;
        uint8_t colour;
    } list[RAFT_NODES_MAX * RAFT_RUNS_MAX]; /* ascending */
};

void top_term_colours_choose(const struct top_model *model, struct top_term_colours *colours);

/* Returns a style (frame.h); TOP_DIM if no log has this term. */
uint8_t top_term_colour(const struct top_term_colours *colours, raft_term term);

#endif
