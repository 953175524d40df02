/* SPDX-License-Identifier: MIT
 *
 * Draws results as Figure 16 of the Raft paper does: the share of the rounds that have reached a
 * phase, by time. A line that ends below 100 % has rounds that were over. The page has no script.
 */
#include <math.h>
#include <string.h>

#include "failover/result.h"

/* In pixels. The legend is right of the plot. */
enum { WIDTH = 860, HEIGHT = 320, LEFT = 56, RIGHT = 660, TOP = 40, BOTTOM = 270, LEGEND = 684 };
enum { LEGEND_BYTES = 20, LOGARITHMIC_RATIO = 10 };

/* Colour-blind readers can tell these colours apart (Okabe and Ito); the dashes survive a print. */
static const struct {
    const char *colour;
    const char *dashes;
} pens[FAILOVER_RESULTS_MAX] = {{"#0072b2", "none"}, {"#d55e00", "none"}, {"#009e73", "7 2"},
                                {"#cc79a7", "3 2"},  {"#e69f00", "none"}, {"#56b4e9", "7 2"},
                                {"#000000", "3 2"},  {"#777777", "none"}};

struct time_axis {
    double first; /* ms */
    double last;
    double step; /* between two ticks; 0 = the axis is logarithmic */
};

static void write_text(FILE *file, const char *text)
{
    for (; *text != 0; text++) {
        fprintf(file, strchr("<>&\"'", *text) != NULL ? "&#%d;" : "%c", *text);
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

/* False: no result has a time for this phase. */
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
            }
            if (isfinite(ms)) {
                most = fmax(most, ms);
            }
        }
    }
    if (most > LOGARITHMIC_RATIO * least) {
        *axis = (struct time_axis){pow(10, floor(log10(fmax(least, 0.1)))), round_up(most), 0};
    } else {
        double step = round_up(most / 10);
        *axis = (struct time_axis){0, (floor(most / step) + 1) * step, step};
    }
    return isfinite(least);
}

static double x_of(const struct time_axis *axis, double ms)
{
    double share = axis->step > 0 ? ms / axis->last
                                  : log(fmax(ms / axis->first, 1)) / log(axis->last / axis->first);
    return LEFT + share * (RIGHT - LEFT);
}

static void write_grid(FILE *file, const struct time_axis *axis)
{
    for (int percent = 0; percent <= 100; percent += 25) {
        int y = BOTTOM - percent * (BOTTOM - TOP) / 100;
        fprintf(file, "<path d='M%d %dH%d' stroke='#ddd'/>", LEFT, y, RIGHT);
        fprintf(file, "<text x='%d' y='%d' text-anchor='end'>%d%%</text>\n", LEFT - 8, y + 4,
                percent);
    }
    double ms = axis->first;
    while (ms < axis->last * 1.001) {
        fprintf(file, "<path d='M%.1f %dV%d' stroke='#ddd'/>", x_of(axis, ms), TOP, BOTTOM);
        fprintf(file, "<text x='%.1f' y='%d' text-anchor='middle'>%g</text>\n", x_of(axis, ms),
                BOTTOM + 18, ms);
        ms = axis->step > 0 ? ms + axis->step : round_up(ms * 1.5);
    }
    fprintf(file, "<text x='%d' y='%d' text-anchor='middle'>ms after the fault%s</text>\n",
            (LEFT + RIGHT) / 2, BOTTOM + 38, axis->step > 0 ? "" : " (logarithmic)");
}

/* Writes the line of one result, with its entry in the legend. */
static void write_line(FILE *file, const struct time_axis *axis,
                       const struct failover_result *result, enum failover_phase phase,
                       uint32_t number)
{
    double ms[FAILOVER_ROUNDS_MAX];
    char name[LEGEND_BYTES];
    uint32_t count = failover_sort(result, phase, ms);
    uint32_t legend_y = TOP + 8 + 22 * number;
    if (count == 0) {
        return;
    }
    fprintf(file, "<path fill='none' stroke-width='2' stroke='%s' stroke-dasharray='%s' ",
            pens[number].colour, pens[number].dashes);
    fprintf(file, "d='M%d %uh24M%.1f %d", LEGEND, legend_y,
            x_of(axis, isfinite(ms[0]) ? ms[0] : axis->first), BOTTOM);
    for (uint32_t i = 0; i < count && isfinite(ms[i]); i++) {
        fprintf(file, "H%.1fV%.1f", x_of(axis, ms[i]), BOTTOM - (i + 1.0) / count * (BOTTOM - TOP));
    }
    if (isinf(ms[count - 1])) {
        fprintf(file, "H%.1f", x_of(axis, fmin((double)result->timeout_ms, axis->last)));
    }
    fprintf(file, "'/>\n<text x='%d' y='%u'>", LEGEND + 30, legend_y + 4);
    raft_text_format(name, sizeof name, "%s", result->name);
    write_text(file, name);
    fputs("</text>\n", file);
}

static void write_plot(FILE *file, const struct failover_result *results, uint32_t count,
                       enum failover_phase phase)
{
    struct time_axis axis;
    bool has_times = choose_axis(results, count, phase, &axis);
    fprintf(file,
            "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' role='img' "
            "font-family='sans-serif' font-size='13' fill='#222'>\n"
            "<title>Time until the %s</title><rect width='100%%' height='100%%' fill='#fff'/>\n"
            "<text x='%d' y='22' font-size='15' font-weight='bold'>Time until the %s: %s</text>\n",
            WIDTH, has_times ? HEIGHT : TOP, failover_phase_names[phase], LEFT,
            failover_phase_names[phase], has_times ? "share of the rounds" : "no round has one");
    if (has_times) {
        write_grid(file, &axis);
    }
    for (uint32_t i = 0; has_times && i < count; i++) {
        write_line(file, &axis, &results[i], phase, i);
    }
    fputs("</svg>\n", file);
}

void failover_write_picture(FILE *file, const struct failover_result *results, uint32_t count)
{
    bool all_show_leaders = true;
    for (uint32_t i = 0; i < count; i++) {
        all_show_leaders &= !isnan(failover_figure(&results[i], FAILOVER_LEADER, FAILOVER_WORST));
    }
    write_plot(file, results, count, all_show_leaders ? FAILOVER_LEADER : FAILOVER_WRITE);
}

static void write_table(FILE *file, const struct failover_result *results, uint32_t count)
{
    char text[FAILOVER_TEXT];
    fputs("<div><table>\n<tr><td>", file);
    for (uint32_t i = 0; i < count; i++) {
        fprintf(file, "<th colspan=3 style='border-bottom:3px solid %s'>", pens[i].colour);
        write_text(file, results[i].name);
    }
    fputs("\n<tr><td>", file);
    for (uint32_t i = 0; i < count * FAILOVER_FIGURES; i++) {
        fprintf(file, "<td>%s", failover_figure_names[i % FAILOVER_FIGURES]);
    }
    for (enum failover_phase phase = 0; phase < FAILOVER_PHASES; phase++) {
        fprintf(file, "\n<tr><th scope=row>%s", failover_phase_names[phase]);
        for (uint32_t i = 0; i < count * FAILOVER_FIGURES; i++) {
            fprintf(file, "<td>%s",
                    failover_figure_text(&results[i / FAILOVER_FIGURES], phase,
                                         i % FAILOVER_FIGURES, text));
        }
    }
    fputs("\n</table></div>\n", file);
}

void failover_write_page(FILE *file, const struct failover_result *results, uint32_t count)
{
    char text[FAILOVER_TEXT];
    fputs("<!doctype html>\n<html lang=en><meta charset=utf-8>\n"
          "<meta name=viewport content='width=device-width'>\n"
          "<meta http-equiv=Content-Security-Policy "
          "content=\"default-src 'none'; style-src 'unsafe-inline'\">\n"
          "<title>Failover times</title>\n<style>\n"
          "body { font: 14px/1.4 sans-serif; color: #222; background: #fff; max-width: 1080px;\n"
          "  margin: auto; padding: 0 16px }\n"
          "div { overflow-x: auto } table { border-collapse: collapse }\n"
          "td, th { padding: 4px 6px; white-space: nowrap; border-bottom: 1px solid #ddd }\n"
          "td { text-align: right } th[scope] { text-align: left }\n"
          "td:nth-child(3n+2) { border-left: 1px solid #ddd }\n"
          "small { color: #555 } .lost { color: #b00 }\n"
          "svg { display: block; max-width: 860px; margin: 16px 0 }\n"
          "</style>\n<h1>Failover times</h1>\n",
          file);
    write_table(file, results, count);
    for (uint32_t i = 0; i < count; i++) {
        fputs(results[i].lost > 0 ? "<p class=lost><b>" : "<p><b>", file);
        write_text(file, results[i].name);
        fputs("</b>: ", file);
        write_text(file, failover_verdict(&results[i], text));
        fputs("<br><small>", file);
        write_text(file, results[i].setting);
        fputs("</small></p>\n", file);
    }
    write_plot(file, results, count, FAILOVER_LEADER);
    write_plot(file, results, count, FAILOVER_WRITE);
    fputs("</html>\n", file);
}
