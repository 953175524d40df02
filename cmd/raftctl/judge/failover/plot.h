/* SPDX-License-Identifier: MIT
 *
 * The picture and the page of `raftctl bench failover`. Neither has a script.
 */
#ifndef RAFTCTL_FAILOVER_PLOT_H
#define RAFTCTL_FAILOVER_PLOT_H

#include "failover/comparison.h"

/* Writes a text for HTML or SVG. */
void failover_write_text(FILE *file, const char *text);

/* Writes the distributions of a phase as SVG, `width` pixels wide. A page can replace its colours
 * through the classes paper, grid and line0 to line7. */
void failover_write_plot(FILE *file, const struct failover_comparison *all,
                         enum failover_phase phase, int width);

/* Writes one plot as a file of its own. */
void failover_write_picture(FILE *file, const struct failover_comparison *all);

/* -- page.c -- */

void failover_write_page(FILE *file, const struct failover_comparison *all);

#endif
