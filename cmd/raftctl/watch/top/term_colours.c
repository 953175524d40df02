/* SPDX-License-Identifier: MIT
 *
 * Colours the terms from the lowest one up, so that a new term changes the colour of no older one.
 */
#include "top/term_colours.h"

#include "top/frame.h"

uint8_t top_term_colour(const struct top_term_colours *colours, raft_term term)
{
    for (uint32_t i = colours->count; i > 0; i--) {
        if (colours->list[i - 1].term == term) {
            return colours->list[i - 1].colour;
        }
    }
    return TOP_DIM;
}

/* Finds the lowest term above *term in any log, and the mask of the colours that precede it in the
 * logs. Returns false if there is none. */
static bool find_next_term(const struct top_model *model, const struct top_term_colours *colours,
                           raft_term *term, uint32_t *taken)
{
    raft_term next = 0;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_runs *runs = &model->details.logs[model->view.nodes[i].slot].runs;
        uint32_t r = 0;
        while (r < runs->count && runs->list[r].term <= *term) {
            r++;
        }
        if (r == runs->count) {
            continue;
        }

        if (next == 0 || runs->list[r].term < next) {
            next = runs->list[r].term;
            *taken = 0;
        }
        if (runs->list[r].term == next && r > 0) {
            *taken |= 1U << (top_term_colour(colours, runs->list[r - 1].term) & TOP_COLOUR_MASK);
        }
    }

    *term = next;
    return next != 0;
}

/* A term has the colour that its number suggests, unless a neighbour has it: one of the three next
 * lower terms of all logs, or a term right before it in one of them. So the four terms of Figure 8
 * differ. Red and yellow mean trouble. */
void top_term_colours_choose(const struct top_model *model, struct top_term_colours *colours)
{
    enum { USUAL = 3 };
    static const uint8_t palette[] = {TOP_BLUE, TOP_CYAN, TOP_MAGENTA, TOP_GREEN, TOP_PLAIN};
    raft_term term = 0;
    uint32_t taken = 0;
    colours->count = 0;

    while (find_next_term(model, colours, &term, &taken)) {
        for (uint32_t back = 1; back <= USUAL && back <= colours->count; back++) {
            taken |= 1U << colours->list[colours->count - back].colour;
        }

        uint8_t colour = palette[term % USUAL];
        for (size_t i = 0; i < sizeof palette && (taken >> colour & 1) != 0; i++) {
            colour = palette[i];
        }
        colours->list[colours->count++] = (struct top_term_colour){term, colour};
    }
}
