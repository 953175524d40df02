/* SPDX-License-Identifier: MIT
 *
 * Chooses which panes the dashboard shows, and where. Sizes are in characters.
 */
#include "top/layout.h"

#include <sys/param.h>

#include "top/panes.h"

enum { TINY_WIDTH = 40, TINY_HEIGHT = 12, NORMAL_WIDTH = 80, NORMAL_HEIGHT = 24, WIDE = 120 };
enum { LIST_ROWS_MIN = 3, LIST_ROWS_GOOD = 8 }; /* of the events or messages, with the border */
enum { GRAPH_ROWS_MIN = 4, GRAPH_ROWS_GOOD = 7, EVENT_ROWS_MIN = 7 }; /* with the border */
enum { SIDE_WIDTH_MAX = 72 }; /* of the votes and the failovers beside another pane */
enum { LINKS_WIDTH_MIN = 32, LINKS_NODES_MAX = 15 }; /* beside another pane */
enum { CHOSEN_NODES_ROWS_MIN = 5 }; /* of the nodes above a chosen election, with the border */

static int at_most(int value, int max)
{
    return value < max ? value : max;
}

static bool is_stepped(const struct top_model *model)
{
    return top_model_is_frozen(model) || model->simulated;
}

/* A simulation that plays would show and hide the pane with every heartbeat. */
static bool shows_messages(const struct top_model *model)
{
    if (model->simulated || model->mode == TOP_MODE_HELD) {
        return true;
    }
    return top_model_is_frozen(model) &&
           (model->details.held_count > 0 || model->real < model->held_until);
}

/* Adds a pane below the others, as wide as the screen. */
static void add_pane(struct top_layout *layout, enum top_pane pane, int width, int rows)
{
    layout->boxes[pane] = (struct top_box){.y = layout->end, .width = width, .rows = rows};
    layout->end += rows;
}

/* Gives `width` columns at the right end of the pane `left` to the pane `right`. */
static void split_pane(struct top_layout *layout, enum top_pane left, enum top_pane right,
                       int width)
{
    struct top_box *box = &layout->boxes[left];
    box->width -= width;
    layout->boxes[right] = (struct top_box){box->x + box->width, box->y, width, box->rows};
}

/* Adds a pane for the rest of the rows, or gives them to the pane above if they are too few. */
static void add_rest(struct top_layout *layout, enum top_pane pane, enum top_pane above, int bottom)
{
    int rows = bottom - layout->end;
    if (rows >= LIST_ROWS_MIN) {
        add_pane(layout, pane, layout->boxes[above].width, rows);
    } else {
        layout->boxes[above].rows += rows;
        layout->end = bottom;
    }
}

static int count_node_rows(const struct top_model *model)
{
    return (int)model->view.nodes_count + TOP_BORDER_ROWS;
}

static int count_client_rows(const struct top_model *model)
{
    return model->view.clients.slots != 0 ? 1 : 0;
}

static int measure_side(int width)
{
    return at_most(width * 2 / 5, SIDE_WIDTH_MAX);
}

static int measure_links(const struct top_model *model)
{
    int titles =
        (int)sizeof "Links to " + (int)model->view.nodes_count * top_pane_name_width(model);
    return MAX(LINKS_WIDTH_MIN, titles + 2 * TOP_PANE_MARGIN);
}

/* The logs of some servers are never known. */
static bool has_logs(const struct top_model *model)
{
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        if (model->details.logs[model->view.nodes[i].slot].state != TOP_LOG_UNKNOWN) {
            return true;
        }
    }
    return false;
}

/* Adds the roles, with the logs beside them. */
static void add_shared_tier(const struct top_model *model, int width, struct top_layout *layout)
{
    add_pane(layout, TOP_PANE_ROLES, width, count_node_rows(model));
    if (has_logs(model)) {
        split_pane(layout, TOP_PANE_ROLES, TOP_PANE_LOGS, width / 2 + 1);
    }
}

static bool shows_links(const struct raft_view *view)
{
    return view->faults.used != 0 && view->nodes_count <= LINKS_NODES_MAX;
}

/* Adds the logs in a tier of their own. The links join them while one of them has a fault. */
static void add_logs_tier(const struct top_model *model, int width, struct top_layout *layout)
{
    const struct raft_view *view = &model->view;
    if (!has_logs(model)) {
        return;
    }

    add_pane(layout, TOP_PANE_LOGS, width, count_node_rows(model));
    if (width >= WIDE && shows_links(view)) {
        split_pane(layout, TOP_PANE_LOGS, TOP_PANE_LINKS, measure_links(model));
    }
}

/* Fills a column with the votes, and below these the failovers, of which it lists at most so many.
 */
static void add_elections(const struct top_model *model, struct top_box column, int listed_max,
                          struct top_layout *layout)
{
    if (model->elections.count > 0) {
        int listed = (int)MIN(model->timeline.failovers.count, (size_t)listed_max);
        int failover_rows = listed > 0 ? listed + TOP_BORDER_ROWS : 0;
        layout->boxes[TOP_PANE_VOTES] = column;
        layout->boxes[TOP_PANE_VOTES].rows -= failover_rows;
        column.y += column.rows - failover_rows;
        column.rows = failover_rows;
    }
    layout->boxes[TOP_PANE_FAILOVERS] = column;
}

/* Adds the roles and the commits, which share their time axis, and the elections beside them. */
static void add_history(const struct top_model *model, int width, int graph_rows,
                        struct top_layout *layout)
{
    int side = measure_side(width);
    struct top_box column = {width - side, layout->end, side, count_node_rows(model) + graph_rows};
    add_pane(layout, TOP_PANE_ROLES, width - side, count_node_rows(model));
    add_pane(layout, TOP_PANE_COMMITS, width - side, graph_rows);
    add_elections(model, column, graph_rows - LIST_ROWS_MIN, layout);
}

/* Adds the logs above the roles. In a wide screen, the elections are beside both. */
static void add_logs_and_roles(const struct top_model *model, int width, struct top_layout *layout)
{
    int rows = count_node_rows(model);
    if (width < WIDE || model->elections.count == 0) {
        add_logs_tier(model, width, layout);
        add_pane(layout, TOP_PANE_ROLES, width, rows);
        return;
    }

    int side = measure_side(width);
    struct top_box column = {.x = width - side, .y = layout->end, .width = side};
    add_pane(layout, TOP_PANE_LOGS, width - side, has_logs(model) ? rows : 0);
    add_pane(layout, TOP_PANE_ROLES, width - side, rows);
    if (shows_links(&model->view) && 2 * measure_links(model) <= width - side) {
        split_pane(layout, TOP_PANE_ROLES, TOP_PANE_LINKS, measure_links(model));
    }

    column.rows = layout->end - column.y;
    add_elections(model, column, column.rows / LIST_ROWS_GOOD, layout);
}

/* Adds the roles above the commits, and the logs above the failovers. Until there is a failover,
 * the votes have its place. */
static void add_quarters(const struct top_model *model, int width, int graph_rows,
                         struct top_layout *layout)
{
    bool shows_votes = model->timeline.failovers.count == 0 && model->elections.count > 0;
    add_pane(layout, TOP_PANE_ROLES, width, count_node_rows(model));
    add_pane(layout, TOP_PANE_COMMITS, width, graph_rows);
    split_pane(layout, TOP_PANE_ROLES, TOP_PANE_LOGS, width / 2 + 1);
    split_pane(layout, TOP_PANE_COMMITS, shows_votes ? TOP_PANE_VOTES : TOP_PANE_FAILOVERS,
               width / 2 + 1);
}

/* Is there a load to draw, or a failover to list? Neither is forgotten, so the panes stay. */
static bool has_history(const struct top_model *model)
{
    return model->has_load || top_rates_peak(&model->rates) >= TOP_LOAD_RATE_MIN ||
           model->timeline.failovers.count > 0;
}

/* There is no row for another tier, so the roles or the logs go beside the nodes. */
static void add_beside_nodes(const struct top_model *model, int width, struct top_layout *layout)
{
    int narrow = at_most(width / 3, width - TOP_NODES_WIDTH);
    if (width >= WIDE) {
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_LOGS, width / 4);
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_ROLES, width / 4);
    } else if (width >= NORMAL_WIDTH && is_stepped(model)) {
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_LOGS, width / 2 + 6);
    } else if (width >= NORMAL_WIDTH) {
        bool has_conflict = top_details_has_conflict(&model->details, &model->view);
        split_pane(layout, TOP_PANE_NODES, has_conflict ? TOP_PANE_LOGS : TOP_PANE_ROLES, narrow);
    }
}

/* Adds the panes that have a line for each node, in three, two or one tier, as the height allows.
 * Rows for the lists below stay free. */
static void add_nodes(const struct top_model *model, int width, int free_rows,
                      struct top_layout *layout)
{
    int rows = count_node_rows(model);
    int client_rows = count_client_rows(model);
    add_pane(layout, TOP_PANE_NODES, width, at_most(rows + client_rows, free_rows - LIST_ROWS_MIN));
    free_rows -= client_rows;

    bool has_graph = !is_stepped(model) && width >= NORMAL_WIDTH;
    int spare_of_two = at_most(free_rows - 2 * rows - EVENT_ROWS_MIN, GRAPH_ROWS_GOOD);
    int spare_of_three = at_most(free_rows - 3 * rows - EVENT_ROWS_MIN, GRAPH_ROWS_GOOD);

    /* The first arrangement that fits is used. The later ones need fewer rows. */
    if (has_graph && width >= WIDE && spare_of_three >= GRAPH_ROWS_MIN) {
        add_logs_tier(model, width, layout);
        add_history(model, width, spare_of_three, layout);
    } else if (has_graph && spare_of_two >= GRAPH_ROWS_MIN && has_history(model)) {
        add_quarters(model, width, spare_of_two, layout);
    } else if (3 * rows + LIST_ROWS_GOOD <= free_rows) {
        add_logs_and_roles(model, width, layout);
    } else if (2 * rows + LIST_ROWS_MIN <= free_rows) {
        add_shared_tier(model, width, layout);
    } else {
        add_beside_nodes(model, width, layout);
    }
}

/* Fills the free rows with the events, and with held messages, logs or votes that have no pane. */
static void add_lists(const struct top_model *model, int width, int free_rows,
                      struct top_layout *layout)
{
    if (!shows_messages(model)) {
        bool logs_fit = width >= NORMAL_WIDTH && free_rows >= layout->boxes[TOP_PANE_NODES].rows;
        bool votes_fit = width >= WIDE && free_rows >= EVENT_ROWS_MIN;
        add_pane(layout, TOP_PANE_EVENTS, width, free_rows);
        if (logs_fit && layout->boxes[TOP_PANE_LOGS].rows == 0 && has_logs(model)) {
            split_pane(layout, TOP_PANE_EVENTS, TOP_PANE_LOGS, width / 3);
        } else if (votes_fit && layout->boxes[TOP_PANE_VOTES].rows == 0 &&
                   model->elections.count > 0) {
            split_pane(layout, TOP_PANE_EVENTS, TOP_PANE_VOTES, measure_side(width));
        }
    } else if (width >= WIDE) {
        add_pane(layout, TOP_PANE_EVENTS, width, free_rows);
        split_pane(layout, TOP_PANE_EVENTS, TOP_PANE_MESSAGES, width / 2);
    } else {
        int event_rows = free_rows >= LIST_ROWS_GOOD ? free_rows / 2 : 0;
        add_pane(layout, TOP_PANE_MESSAGES, width, free_rows - event_rows);
        add_pane(layout, TOP_PANE_EVENTS, width, event_rows);
    }
}

/* An election that the user has chosen gets the rows that it needs, right below the nodes. If too
 * few rows would remain for the nodes, it takes their place. */
static void add_chosen_election(const struct top_model *model, int width, int bottom,
                                struct top_layout *layout)
{
    int rows = count_node_rows(model);
    int free_rows = bottom - layout->end;
    int wanted = MAX(top_pane_votes_rows(model, width), LIST_ROWS_MIN);
    int spare_rows = free_rows - wanted;
    int all_rows = rows + count_client_rows(model);
    int node_rows =
        spare_rows >= at_most(all_rows, CHOSEN_NODES_ROWS_MIN) ? at_most(all_rows, spare_rows) : 0;

    add_pane(layout, TOP_PANE_NODES, width, node_rows);
    add_pane(layout, TOP_PANE_VOTES, width, at_most(wanted, free_rows - node_rows));
    if (width >= NORMAL_WIDTH && bottom - layout->end >= rows + LIST_ROWS_MIN) {
        add_shared_tier(model, width, layout);
    }
    add_rest(layout, shows_messages(model) ? TOP_PANE_MESSAGES : TOP_PANE_EVENTS, TOP_PANE_VOTES,
             bottom);
}

static void add_main(const struct top_model *model, int width, int bottom,
                     struct top_layout *layout)
{
    const struct top_layout empty = *layout;
    add_nodes(model, width, bottom - layout->end, layout);
    add_lists(model, width, bottom - layout->end, layout);
    if (model->shown_term == 0 || model->mode == TOP_MODE_HELD) {
        return;
    }

    const struct top_box *votes = &layout->boxes[TOP_PANE_VOTES];
    if (votes->rows == 0 || votes->rows < top_pane_votes_rows(model, votes->width)) {
        *layout = empty;
        add_chosen_election(model, width, bottom, layout);
    }
}

/* Adds the panes of the page TOP_MODE_MORE. */
static void add_more(const struct top_model *model, int width, int height,
                     struct top_layout *layout)
{
    int rows = count_node_rows(model);
    int beside = width - measure_links(model);
    if (width >= NORMAL_WIDTH && beside >= width / 2) {
        add_pane(layout, TOP_PANE_LINKS, width, MAX(rows, top_pane_votes_rows(model, beside)));
        split_pane(layout, TOP_PANE_LINKS, TOP_PANE_VOTES, beside);
    } else {
        add_pane(layout, TOP_PANE_LINKS, width, rows);
        add_pane(layout, TOP_PANE_VOTES, width, top_pane_votes_rows(model, width));
    }

    add_pane(layout, TOP_PANE_CHECKS, width,
             model->has_checks ? RAFT_LIVE_COUNT + TOP_BORDER_ROWS : 0);

    int free_rows = height - layout->end;
    add_pane(layout, TOP_PANE_MESSAGES, width,
             free_rows > LIST_ROWS_MIN ? free_rows : LIST_ROWS_GOOD);
}

void top_layout_make(const struct top_model *model, int width, int height,
                     struct top_layout *layout)
{
    *layout = (struct top_layout){.is_tiny = width < TINY_WIDTH || height < TINY_HEIGHT};
    if (model->mode == TOP_MODE_MORE) {
        layout->end = 1; /* the title */
        add_more(model, width, height, layout);
    } else if (!layout->is_tiny) {
        /* The last rows are for the caption if there is one, the prompt and the keys. */
        int bottom = height - (model->caption[0] != '\0' ? 3 : 2);
        layout->why_rows = height >= NORMAL_HEIGHT ? 2 : 1;
        layout->end = 1 + layout->why_rows; /* the summary, then the explanation */
        add_main(model, width, bottom, layout);
    } else if (model->mode == TOP_MODE_HELD) {
        add_pane(layout, TOP_PANE_MESSAGES, width, height);
    }
}

uint32_t top_layout_first(const struct top_box *box, uint32_t count, uint32_t selected)
{
    int rows = box->rows - TOP_BORDER_ROWS;
    int first = at_most((int)selected - rows / 2, (int)count - rows);
    return first > 0 ? (uint32_t)first : 0;
}
