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

/* Red and yellow mean trouble. */
static const uint8_t palette[] = {TOP_BLUE, TOP_CYAN, TOP_MAGENTA, TOP_GREEN, TOP_PLAIN};

enum { COLOURS = sizeof palette };

/* Returns the mask of the colours of so many terms that were coloured last. */
static uint32_t mask_recent(const struct top_term_colours *colours, uint32_t count)
{
    uint32_t mask = 0;
    for (uint32_t back = 1; back <= count && back <= colours->count; back++) {
        mask |= 1U << colours->list[colours->count - back].colour;
    }
    return mask;
}

/* Finds a colour outside the mask, from the one that the term's number suggests. A term thus tends
 * to keep its colour when an older one leaves the logs. */
static bool find_free(raft_term term, uint32_t taken, uint8_t *colour)
{
    for (size_t i = 0; i < COLOURS; i++) {
        *colour = palette[(term % COLOURS + i) % COLOURS];
        if ((taken >> *colour & 1) == 0) {
            return true;
        }
    }
    return false;
}

/* A term differs from those right before it in any log, and from as many of the next lower terms as
 * the palette allows. */
void top_term_colours_choose(const struct top_model *model, struct top_term_colours *colours)
{
    raft_term term = 0;
    uint32_t taken = 0;
    colours->count = 0;

    while (find_next_term(model, colours, &term, &taken)) {
        uint8_t colour = TOP_PLAIN;
        for (uint32_t recent = COLOURS - 1; recent > 0; recent--) {
            if (find_free(term, taken | mask_recent(colours, recent), &colour)) {
                break;
            }
        }
        colours->list[colours->count++] = (struct top_term_colour){term, colour};
    }
}
