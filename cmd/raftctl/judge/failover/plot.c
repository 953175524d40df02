/* SPDX-License-Identifier: MIT
 *
 * Draws results as Figure 16 of the Raft paper does: the share of the rounds that have reached a
 * phase, by time. A line that ends below 100 % has rounds that were over.
 */
#include "failover/plot.h"

#include <math.h>
#include <string.h>

#include "failover/grid.h"

/* In pixels. The legend is below the plot, with one row for each result. */
constexpr int LEFT = 46;
constexpr int MARGIN = 22;
constexpr int TOP = 40;
constexpr int BOTTOM = 250;
constexpr int LEGEND = 308;
constexpr int ROW = 20;
constexpr int LETTER = 8;
constexpr int PICTURE_WIDTH = 760;
constexpr int TICK_WIDTH = 44;
constexpr int LOGARITHMIC_RATIO = 10;

/* Colour-blind readers can tell these colours apart (Okabe and Ito); the dashes survive a print. */
static const char *const colours[] = {"#0072b2", "#d55e00", "#009e73", "#cc79a7",
                                      "#e69f00", "#56b4e9", "#000000", "#777777"};
static const char *const dashes[] = {"none", "7 2",     "3 2", "1 3",
                                     "12 3", "8 2 2 2", "4 6", "8 2 2 2 2 2"};
enum { PENS = sizeof colours / sizeof colours[0] };
static_assert(sizeof dashes / sizeof dashes[0] == PENS);

/* How the line of a result is drawn. */
struct pen {
    uint32_t colour; /* an index of `colours` */
    uint32_t dashes; /* an index of `dashes` */
    uint32_t legend_row;
};

struct time_axis {
    double first; /* ms */
    double last;
    double step; /* between two ticks; 0 = the axis is logarithmic */
    int right;   /* the pixel of `last` */
};

void failover_write_text(FILE *file, const char *text)
{
    for (; *text != 0; text++) {
        fprintf(file, strchr("<>&\"'", *text) != nullptr ? "&#%d;" : "%c", *text);
    }
}

/* Returns the first number of 0.1, 0.2, 0.5, 1, 2, 5, .. that is at least ms. */
static double round_up(double ms)
{
    double round = 0.1;
    for (uint32_t i = 0; round < ms; i++) {
        round *= i % 3 == 1 ? 2.5 : 2;
    }
    return round;
}

/* Fills an axis that has its `right`. False: no result has a time for this phase. */
static bool choose_axis(const struct failover_result *results, uint32_t count,
                        enum failover_phase phase, struct time_axis *axis)
{
    double least = INFINITY;
    double most = 1;
    for (const struct failover_result *result = results; result < results + count; result++) {
        for (uint32_t i = 0; i < result->count; i++) {
            double ms = result->rounds[i].ms[phase];
            if (isfinite(ms)) {
                least = fmin(least, ms);
                most = fmax(most, ms);
            }
        }
    }

    /* Times that differ by more than a factor of ten get a logarithmic axis. */
    if (most > LOGARITHMIC_RATIO * least) {
        axis->first = pow(10, floor(log10(fmax(least, 0.1))));
        axis->last = round_up(most);
    } else {
        axis->step = round_up(most * TICK_WIDTH / (axis->right - LEFT));
        axis->last = (floor(most / axis->step) + 1) * axis->step;
    }
    return isfinite(least);
}

static double x_of(const struct time_axis *axis, double ms)
{
    double share = axis->step > 0 ? ms / axis->last
                                  : log(fmax(ms / axis->first, 1)) / log(axis->last / axis->first);
    return LEFT + share * (axis->right - LEFT);
}

/* A logarithmic axis has ticks at 2 and 5 only if there is room for their numbers. */
static double next_tick(const struct time_axis *axis, double ms)
{
    if (axis->step > 0) {
        return ms + axis->step;
    }

    bool has_room = x_of(axis, 2 * ms) - x_of(axis, ms) >= TICK_WIDTH;
    return has_room ? round_up(ms * 1.5) : ms * 10;
}

static void write_grid(FILE *file, const struct time_axis *axis, enum failover_phase phase)
{
    for (int percent = 0; percent <= 100; percent += 25) {
        int y = BOTTOM - percent * (BOTTOM - TOP) / 100;
        fprintf(file, "<path d='M%d %dH%d' class='grid' stroke='#ddd'/>", LEFT, y, axis->right);
        fprintf(file, "<text x='%d' y='%d' text-anchor='end'>%d%%</text>\n", LEFT - 8, y + 4,
                percent);
    }

    double ms = axis->first;

    /* The factor allows for rounding errors in the sum of the steps. */
    while (ms < axis->last * 1.001) {
        fprintf(file, "<path d='M%.1f %dV%d' class='grid' stroke='#ddd'/>", x_of(axis, ms), TOP,
                BOTTOM);
        fprintf(file, "<text x='%.1f' y='%d' text-anchor='middle'>%g</text>\n", x_of(axis, ms),
                BOTTOM + 18, ms);
        ms = next_tick(axis, ms);
    }

    fprintf(file, "<text x='%d' y='%d' text-anchor='middle'>ms%s%s</text>\n",
            (LEFT + axis->right) / 2, BOTTOM + 38,
            phase != FAILOVER_OUTAGE ? " after the fault" : "",
            axis->step > 0 ? "" : " (logarithmic)");
}

/* In a grid the colour shows the first field, and the dashes show the others. */
static struct pen choose_pen(const struct failover_comparison *all, uint32_t index, bool is_grid)
{
    if (is_grid) {
        const struct failover_cell cell = failover_find_cell(all, index);
        return (struct pen){(cell.row + cell.column / PENS) % PENS, cell.column % PENS, index};
    }

    static const uint32_t usual_dashes[PENS] = {0, 0, 1, 2, 0, 1, 2, 0};
    return (struct pen){index % PENS, usual_dashes[index % PENS] + 3 * (index / PENS), index};
}

/* Writes the line of one result, with its entry in the legend. */
static void write_line(FILE *file, const struct time_axis *axis,
                       const struct failover_result *result, enum failover_phase phase,
                       struct pen pen)
{
    double ms[FAILOVER_ROUNDS_MAX];
    char name[FAILOVER_NAME];
    uint32_t count = failover_sort(result, phase, ms).count;
    uint32_t legend_y = LEGEND + ROW * pen.legend_row;
    size_t letters = (size_t)(axis->right - LEFT) / LETTER - strlen(" (5000 rounds)");
    raft_text_format(name, letters < sizeof name ? letters : sizeof name, "%s", result->name);

    fprintf(file, "<text x='%d' y='%u'>", LEFT + 30, legend_y + 4);
    failover_write_text(file, name);
    fprintf(file, " (%u round%s)</text>\n", count, raft_plural(count));
    if (count == 0) {
        return;
    }

    fprintf(file, "<path class='line%u' fill='none' stroke-width='2' stroke='%s' ", pen.colour,
            colours[pen.colour]);
    fprintf(file, "stroke-dasharray='%s' d='M%d %uh24M%.1f %d", dashes[pen.dashes], LEFT, legend_y,
            x_of(axis, isfinite(ms[0]) ? ms[0] : axis->first), BOTTOM);

    for (uint32_t i = 0; i < count && isfinite(ms[i]); i++) {
        fprintf(file, "H%.1fV%.1f", x_of(axis, ms[i]), BOTTOM - (i + 1.0) / count * (BOTTOM - TOP));
    }

    /* With rounds that were over, the line goes on flat to the time limit. */
    if (isinf(ms[count - 1])) {
        fprintf(file, "H%.1f", x_of(axis, fmin((double)result->timeout_ms, axis->last)));
    }
    fputs("'/>\n", file);
}

void failover_write_plot(FILE *file, const struct failover_comparison *all,
                         enum failover_phase phase, int width)
{
    struct time_axis axis = {.right = width - MARGIN};
    bool has_times = choose_axis(all->results, all->count, phase, &axis);
    fprintf(file,
            "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %u' role='img' "
            "font-family='sans-serif' font-size='13' fill='#222'>\n"
            "<title>%s</title>"
            "<rect class='paper' width='100%%' height='100%%' fill='#fff'/>\n"
            "<text x='4' y='20' font-size='14' font-weight='bold'>%s: %s</text>\n",
            width, has_times ? LEGEND + ROW * all->count : TOP, failover_phase_titles[phase],
            failover_phase_titles[phase], has_times ? "share of the rounds" : "not measured");

    if (has_times) {
        write_grid(file, &axis, phase);
    }

    bool is_grid = failover_grid_of(all).count > 0;
    for (uint32_t i = 0; has_times && i < all->count; i++) {
        write_line(file, &axis, &all->results[i], phase, choose_pen(all, i, is_grid));
    }
    fputs("</svg>\n", file);
}

void failover_write_picture(FILE *file, const struct failover_comparison *all)
{
    bool all_show_leaders = failover_count_showing(all, FAILOVER_LEADER) == all->count;
    enum failover_phase phase = all_show_leaders ? FAILOVER_LEADER : FAILOVER_WRITE;
    if (failover_compared_phase(all) == FAILOVER_OUTAGE || failover_grid_of(all).count > 0) {
        phase = failover_compared_phase(all);
    }
    failover_write_plot(file, all, phase, PICTURE_WIDTH);
}
