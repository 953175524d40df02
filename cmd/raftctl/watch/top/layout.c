/* SPDX-License-Identifier: MIT
 *
 * Gives each pane its place, and then applies what the user has asked for. Sizes are in characters.
 * A tier is a row of panes across the whole screen.
 */
#include "top/layout.h"

#include <sys/param.h>

#include "top/panes.h"
#include "top/replay/pane.h"

enum { TINY_WIDTH = 40, TINY_HEIGHT = 12, NORMAL_WIDTH = 80, NORMAL_HEIGHT = 24, WIDE = 120 };
enum { RING_HEIGHT = 40 }; /* A wide screen of this height always shows the ring. */
enum { HUGE = 180 }; /* Half of this width is enough for the logs with the links, or the checks. */
enum { SPARE_HEIGHT = 30 }; /* From this height on, one more node always has a row of its own. */
enum { LINKS_WIDTH_MIN = 32, LINKS_NODES_MAX = 15 }; /* beside another pane */

/* These heights include the border. */
enum { LIST_ROWS_MIN = 3, LIST_ROWS_GOOD = 8, EVENT_ROWS_MIN = 6 }; /* of events or messages */
enum { VOTES_ROWS_MIN = 8, VOTES_ROWS_GOOD = 10 }; /* beside the commits and the failovers */
enum { VOTES_ROWS_MAX = 16, CHECKS_ROWS = RAFT_LIVE_COUNT + TOP_BORDER_ROWS };
enum { GRAPH_ROWS_MIN = 5, GRAPH_ROWS_GOOD = 7 }; /* of those two side by side */

/* -- fixed places ------------------------------------------------------------------------------ */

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
    layout->boxes[right] =
        (struct top_box){.x = box->x + box->width, .y = box->y, .width = width, .rows = box->rows};
}

/* Gives the last rows of the pane `upper` to the pane `lower`. */
static void stack_pane(struct top_layout *layout, enum top_pane upper, enum top_pane lower,
                       int rows)
{
    struct top_box *box = &layout->boxes[upper];
    box->rows -= rows;
    layout->boxes[lower] =
        (struct top_box){.x = box->x, .y = box->y + box->rows, .width = box->width, .rows = rows};
}

static int count_node_rows(const struct top_model *model)
{
    return top_pane_count_nodes(model) + TOP_BORDER_ROWS;
}

/* Clusters have an odd size, and one more node while a member is replaced. Both get the same rows.
 */
static void plan_node_rows(const struct top_model *model, int height, int bottom,
                           struct top_layout *layout)
{
    layout->node_rows = count_node_rows(model);
    if (!top_replay_has_ring(model)) {
        return;
    }

    if (top_pane_count_nodes(model) % 2 == 1) {
        layout->node_rows++;
    }

    /* At 80x24, spare rows for five nodes would leave one line for the events. */
    int event_rows = bottom - layout->end - 2 * layout->node_rows;
    if (height < SPARE_HEIGHT && event_rows < EVENT_ROWS_MIN) {
        layout->node_rows--;
        layout->lends_borders = true;
    }
}

/* The ring shows the cut links, and the header a failed check. Their own panes would say "ok" all
 * the time, so the ring and the logs get their room, unless the links have delays to show. */
static bool shows_links(const struct top_model *model)
{
    bool has_news = !top_replay_has_ring(model) || model->view.topology.count > 0;
    return has_news && model->view.nodes_count <= LINKS_NODES_MAX;
}

/* All tiers are divided at the same column, so the roles and the commits share their time axis. */
static int measure_right(int width)
{
    return width / 2 + 1;
}

static int measure_links(const struct top_model *model)
{
    int titles =
        (int)sizeof "I Links to " + (int)model->view.nodes_count * top_pane_link_width(model);
    return MAX(LINKS_WIDTH_MIN, titles + 2 * TOP_PANE_MARGIN);
}

/* There is no row for another tier, so the roles or the logs go beside the nodes. */
static void add_beside_nodes(const struct top_model *model, int width, struct top_layout *layout)
{
    if (width >= WIDE) {
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_LOGS, width / 4);
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_ROLES, width / 4);
    } else if (width >= NORMAL_WIDTH && model->simulated) {
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_LOGS, width / 2 + 6);
    } else if (width >= NORMAL_WIDTH) {
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_ROLES, MIN(width / 3, width - TOP_NODES_WIDTH));
    }
}

/* Adds the commits above the failovers, and the votes beside both. */
static void add_votes_tier(int width, int rows, struct top_layout *layout)
{
    add_pane(layout, TOP_PANE_COMMITS, width, rows);
    split_pane(layout, TOP_PANE_COMMITS, TOP_PANE_VOTES, measure_right(width));
    stack_pane(layout, TOP_PANE_COMMITS, TOP_PANE_FAILOVERS, rows / 2);
}

/* In a large screen the logs have their own tier, and the votes reach up beside the roles. In a
 * huge one they also reach up beside the logs, which gives the ring room above the grid. */
static void add_large_middle(const struct top_model *model, int width, int spare,
                             struct top_layout *layout)
{
    int rows = layout->node_rows;
    int left = width - measure_right(width);
    bool is_huge = width >= HUGE && left - measure_links(model) >= TOP_NODES_WIDTH;

    add_pane(layout, TOP_PANE_LOGS, is_huge ? left : width, rows);
    if (shows_links(model)) {
        split_pane(layout, TOP_PANE_LOGS, TOP_PANE_LINKS, measure_links(model));
    }

    add_pane(layout, TOP_PANE_ROLES, left, rows);

    /* The commits and the failovers share the rows that the checks do not need. */
    int wanted = is_huge ? spare + EVENT_ROWS_MIN - CHECKS_ROWS : 0;
    wanted = MAX(VOTES_ROWS_GOOD, MIN(wanted, VOTES_ROWS_MAX));
    add_votes_tier(width, MIN(spare, wanted), layout);

    int above = is_huge ? 2 * rows : rows;
    layout->boxes[TOP_PANE_VOTES].y -= above;
    layout->boxes[TOP_PANE_VOTES].rows += above;
}

/* Adds the tiers between the nodes and the events, as many as the height allows. */
static void add_middle(const struct top_model *model, int width, int bottom,
                       struct top_layout *layout)
{
    int rows = layout->node_rows;
    int spare = bottom - layout->end - EVENT_ROWS_MIN;
    if (width >= WIDE && spare - 2 * rows >= VOTES_ROWS_MIN) {
        add_large_middle(model, width, spare - 2 * rows, layout);
        return;
    }

    if (bottom - layout->end < rows + LIST_ROWS_MIN) {
        add_beside_nodes(model, width, layout);
        return;
    }

    add_pane(layout, TOP_PANE_ROLES, width, rows);
    split_pane(layout, TOP_PANE_ROLES, TOP_PANE_LOGS, measure_right(width));
    spare -= rows;

    if (width >= WIDE && spare >= VOTES_ROWS_MIN) {
        add_votes_tier(width, MIN(spare, VOTES_ROWS_GOOD), layout);
    } else if (width >= NORMAL_WIDTH && width < WIDE && spare >= GRAPH_ROWS_MIN) {
        add_pane(layout, TOP_PANE_COMMITS, width, MIN(spare, MAX(GRAPH_ROWS_GOOD, rows)));
        split_pane(layout, TOP_PANE_COMMITS, TOP_PANE_FAILOVERS, measure_right(width));
    }
}

/* Fills the remaining rows with the events, and with the logs or the votes if they have no place.
 * Otherwise a huge screen extends the ring there, or else shows the checks. */
static void add_events(const struct top_model *model, int width, int bottom,
                       struct top_layout *layout)
{
    int rows = bottom - layout->end;
    int logs_rows = layout->boxes[TOP_PANE_NODES].rows + (layout->lends_borders ? 1 : 0);
    bool logs_fit = width >= NORMAL_WIDTH && rows >= logs_rows;
    bool votes_fit = width >= WIDE && rows >= EVENT_ROWS_MIN;

    add_pane(layout, TOP_PANE_EVENTS, width, rows);
    if (logs_fit && layout->boxes[TOP_PANE_LOGS].rows == 0) {
        split_pane(layout, TOP_PANE_EVENTS, TOP_PANE_LOGS, width / 3);
    } else if (votes_fit && layout->boxes[TOP_PANE_VOTES].rows == 0) {
        split_pane(layout, TOP_PANE_EVENTS, TOP_PANE_VOTES, measure_right(width));
    } else if (width >= HUGE && top_replay_has_ring(model) &&
               layout->boxes[TOP_PANE_VOTES].rows > 0) {
        layout->boxes[TOP_PANE_EVENTS].width = layout->boxes[TOP_PANE_VOTES].x;
        layout->boxes[TOP_PANE_VOTES].rows += rows;
    } else if (width >= HUGE && rows >= CHECKS_ROWS && model->has_checks) {
        split_pane(layout, TOP_PANE_EVENTS, TOP_PANE_CHECKS, measure_right(width));
    }
}

/* Gives the votes the rows that the ring needs: first those beside the events, and then those of
 * the logs, which replace the roles. The roles go beside the nodes. */
static void make_room_for_ring(const struct top_model *model, int width, int bottom,
                               struct top_layout *layout)
{
    struct top_box *boxes = layout->boxes;
    struct top_box *votes = &boxes[TOP_PANE_VOTES];
    int wanted = top_replay_rows_good(model, measure_right(width)) + TOP_BORDER_ROWS;
    if (!top_replay_has_ring(model) || votes->rows >= wanted) {
        return;
    }

    if (votes->rows == 0) {
        split_pane(layout, TOP_PANE_EVENTS, TOP_PANE_VOTES, measure_right(width));
    }
    boxes[TOP_PANE_EVENTS].width = votes->x;
    votes->rows = bottom - votes->y;

    struct top_box *logs = &boxes[TOP_PANE_LOGS];
    if (votes->rows < wanted && logs->x == votes->x && logs->y + logs->rows == votes->y) {
        votes->y = logs->y;
        votes->rows += logs->rows;
        *logs = boxes[TOP_PANE_ROLES];
        split_pane(layout, TOP_PANE_NODES, TOP_PANE_ROLES, width / 4);
    }
}

static int count_rows_with_clients(const struct top_model *model, const struct top_layout *layout)
{
    return layout->node_rows + (model->view.clients.slots != 0 ? 1 : 0);
}

static void add_fixed_places(const struct top_model *model, int width, int bottom,
                             struct top_layout *layout)
{
    add_pane(layout, TOP_PANE_NODES, width,
             MIN(count_rows_with_clients(model, layout), bottom - layout->end - LIST_ROWS_MIN));
    add_middle(model, width, bottom, layout);
    add_events(model, width, bottom, layout);
}

/* -- what the user has asked for --------------------------------------------------------------- */

static bool shows_messages(const struct top_model *model)
{
    if (model->mode == TOP_MODE_HELD) {
        return true;
    }
    return (top_model_is_frozen(model) || model->simulated) && !model->is_hidden[TOP_PANE_MESSAGES];
}

/* Puts a pane over the commits and the failovers. Returns false if the screen has neither. */
static bool cover_graphs(struct top_layout *layout, enum top_pane pane)
{
    struct top_box *boxes = layout->boxes;
    const struct top_box failovers = boxes[TOP_PANE_FAILOVERS];
    if (failovers.rows == 0) {
        return false;
    }

    boxes[pane] = boxes[TOP_PANE_COMMITS];
    boxes[pane].width = failovers.x + failovers.width - boxes[pane].x;
    boxes[pane].rows = failovers.y + failovers.rows - boxes[pane].y;
    boxes[TOP_PANE_COMMITS].rows = 0;
    boxes[TOP_PANE_FAILOVERS].rows = 0;
    return true;
}

/* In a smaller screen the moments cover the roles and reach down beside the events, or else they
 * cover the events. */
static void place_moments(struct top_layout *layout)
{
    struct top_box *moments = &layout->boxes[TOP_PANE_MOMENTS];
    struct top_box *roles = &layout->boxes[TOP_PANE_ROLES];
    struct top_box *events = &layout->boxes[TOP_PANE_EVENTS];
    if (cover_graphs(layout, TOP_PANE_MOMENTS)) {
        return;
    }

    bool are_roles_above = roles->rows > 0 && roles->x == 0 && roles->y + roles->rows == events->y;
    if (events->rows >= LIST_ROWS_GOOD || !are_roles_above || events->width <= roles->width) {
        *moments = *events;
        events->rows = 0;
        return;
    }

    *moments = *roles;
    moments->rows += events->rows;
    roles->rows = 0;
    events->x = moments->width;
    events->width -= moments->width;
}

/* The messages cover the commits and the failovers, which stand still together with time. In a
 * smaller screen they cover the votes, or else the events. */
static void place_messages(const struct top_model *model, struct top_layout *layout)
{
    struct top_box *boxes = layout->boxes;
    struct top_box *messages = &boxes[TOP_PANE_MESSAGES];
    bool is_filtering = model->mode == TOP_MODE_FILTER || model->filter[0] != '\0';
    if (cover_graphs(layout, TOP_PANE_MESSAGES)) {
        return;
    }

    if (boxes[TOP_PANE_VOTES].rows > 0) {
        *messages = boxes[TOP_PANE_VOTES];
        boxes[TOP_PANE_VOTES].rows = 0;
    } else if (model->simulated && boxes[TOP_PANE_EVENTS].rows >= LIST_ROWS_GOOD) {
        *messages = boxes[TOP_PANE_EVENTS]; /* A simulation always shows both. */
        stack_pane(layout, TOP_PANE_MESSAGES, TOP_PANE_EVENTS, messages->rows / 2);
    } else if (!is_filtering || model->mode == TOP_MODE_HELD) {
        *messages = boxes[TOP_PANE_EVENTS];
        boxes[TOP_PANE_EVENTS].rows = 0;
    }
}

/* Swaps the axes, so that what holds for left and right holds for above and below too. */
static void transpose(struct top_layout *layout)
{
    for (struct top_box *box = layout->boxes; box < layout->boxes + TOP_PANE_COUNT; box++) {
        if (box->rows > 0) {
            *box =
                (struct top_box){.x = box->y, .y = box->x, .width = box->rows, .rows = box->width};
        }
    }
}

/* Does the box lie along the left or the right edge of the gap, without reaching beyond it? */
static bool is_beside(const struct top_box *box, const struct top_box *gap, bool is_left)
{
    bool touches = is_left ? box->x + box->width == gap->x : box->x == gap->x + gap->width;
    return touches && box->rows > 0 && box->y >= gap->y && box->y + box->rows <= gap->y + gap->rows;
}

/* Removes a pane and widens its neighbours on one side, if they fill its whole edge. */
static void close_gap(struct top_layout *layout, enum top_pane pane, bool is_left)
{
    const struct top_box gap = layout->boxes[pane];
    int rows = 0;
    for (const struct top_box *box = layout->boxes; box < layout->boxes + TOP_PANE_COUNT; box++) {
        if (is_beside(box, &gap, is_left)) {
            rows += box->rows;
        }
    }
    if (rows != gap.rows) {
        return;
    }

    layout->boxes[pane].rows = 0;
    for (struct top_box *box = layout->boxes; box < layout->boxes + TOP_PANE_COUNT; box++) {
        if (is_beside(box, &gap, is_left)) {
            box->x = MIN(box->x, gap.x);
            box->width += gap.width;
        }
    }
}

/* Gives the room of a pane to its neighbours: at the left, at the right, below, or else above. */
static void hide_pane(struct top_layout *layout, enum top_pane pane)
{
    close_gap(layout, pane, true);
    close_gap(layout, pane, false);

    transpose(layout);
    close_gap(layout, pane, false);
    close_gap(layout, pane, true);
    transpose(layout);

    layout->boxes[pane].rows = 0;
}

/* Does a replay play that has no room in the Votes pane, but would have below the nodes? */
static bool needs_room_to_play(const struct top_model *model, const struct top_layout *layout)
{
    const struct top_box *nodes = &layout->boxes[TOP_PANE_NODES];
    const struct top_box *votes = &layout->boxes[TOP_PANE_VOTES];
    if (!top_replay_goes_on(model) || model->past.number != 0 || model->is_hidden[TOP_PANE_VOTES]) {
        return false;
    }
    if (model->mode == TOP_MODE_FILTER || model->filter[0] != '\0') {
        return false;
    }

    int width = layout->boxes[TOP_PANE_NODES].width;
    int below = layout->end - nodes->y - nodes->rows;
    return votes->rows < top_replay_rows_min(model, votes->width) + TOP_BORDER_ROWS &&
           width >= NORMAL_WIDTH && below >= top_replay_rows_min(model, width) + TOP_BORDER_ROWS;
}

/* Returns the pane that replaces the others; TOP_PANE_NODES = none. */
static enum top_pane find_enlarged(const struct top_model *model, const struct top_layout *layout)
{
    /* The keys act on a message, so that pane must be visible. */
    if (model->mode == TOP_MODE_HELD) {
        return model->enlarged == TOP_PANE_MESSAGES ? TOP_PANE_MESSAGES : TOP_PANE_NODES;
    }

    if (model->enlarged != TOP_PANE_NODES) {
        return model->enlarged;
    }
    if (model->shown_term == 0) {
        return needs_room_to_play(model, layout) ? TOP_PANE_VOTES : TOP_PANE_NODES;
    }

    /* An election that the user has chosen stays in its place if its grid fits there. */
    const struct top_box *votes = &layout->boxes[TOP_PANE_VOTES];
    bool fits = votes->rows > 0 && votes->rows >= top_pane_votes_rows(model, votes->width, false);
    return fits ? TOP_PANE_NODES : TOP_PANE_VOTES;
}

/* Adds a pane below the nodes, or in their place too if it needs their rows. */
static void add_enlarged(const struct top_model *model, enum top_pane pane, int width, int bottom,
                         struct top_layout *layout)
{
    int wanted = count_node_rows(model);
    if (pane == TOP_PANE_VOTES && top_replay_wants_ring(model)) {
        wanted = top_replay_rows_min(model, width) + TOP_BORDER_ROWS;
    } else if (pane == TOP_PANE_VOTES) {
        wanted = top_pane_votes_rows(model, width, false);
    }

    int node_rows = count_rows_with_clients(model, layout);
    if (layout->end + node_rows + wanted <= bottom) {
        add_pane(layout, TOP_PANE_NODES, width, node_rows);
    }
    add_pane(layout, pane, width, bottom - layout->end);

    /* The grid of an election leaves room for the list in which e and E move. */
    int rows = MIN(layout->boxes[pane].rows - wanted, layout->boxes[pane].rows / 2);
    if (model->past.number != 0 && model->enlarged == TOP_PANE_NODES && rows >= LIST_ROWS_MIN) {
        stack_pane(layout, pane, TOP_PANE_MOMENTS, rows);
    }
}

static bool is_empty(const struct top_model *model, enum top_pane pane)
{
    if (pane == TOP_PANE_COMMITS) {
        return top_rates_peak(&model->rates) < TOP_LOAD_RATE_MIN;
    }
    if (pane == TOP_PANE_FAILOVERS) {
        return model->timeline.failovers.count == 0;
    }
    return !top_pane_exists(model, pane);
}

/* The roles move to the place of the empty commits and failovers, and the logs take their row. */
static void widen_logs(const struct top_model *model, struct top_layout *layout)
{
    const struct top_box roles = layout->boxes[TOP_PANE_ROLES];
    const struct top_box *commits = &layout->boxes[TOP_PANE_COMMITS];
    const struct top_box *failovers = &layout->boxes[TOP_PANE_FAILOVERS];
    struct top_box *logs = &layout->boxes[TOP_PANE_LOGS];
    if (!is_empty(model, TOP_PANE_COMMITS) || !is_empty(model, TOP_PANE_FAILOVERS)) {
        return;
    }

    bool do_roles_fit = failovers->y + failovers->rows - commits->y >= roles.rows;
    if (logs->y == roles.y && do_roles_fit && cover_graphs(layout, TOP_PANE_ROLES)) {
        logs->x = roles.x;
        logs->width += roles.width;
    }
}

static void add_main(const struct top_model *model, int width, int height, int bottom,
                     struct top_layout *layout)
{
    const struct top_layout empty = *layout;
    add_fixed_places(model, width, bottom, layout);
    if (width >= WIDE && height >= RING_HEIGHT) {
        make_room_for_ring(model, width, bottom, layout);
    }
    if (model->past.number != 0) {
        place_moments(layout);
    } else if (shows_messages(model)) {
        place_messages(model, layout);
    }

    widen_logs(model, layout);
    for (enum top_pane pane = 0; pane < TOP_PANE_COUNT; pane++) {
        bool is_hidden = model->is_hidden[pane] || is_empty(model, pane);
        if (is_hidden && pane != TOP_PANE_MESSAGES && layout->boxes[pane].rows > 0) {
            hide_pane(layout, pane);
        }
    }

    enum top_pane enlarged = find_enlarged(model, layout);
    if (enlarged != TOP_PANE_NODES) {
        bool has_place = layout->boxes[enlarged].rows > 0;
        *layout = empty;
        layout->enlarged_has_place = has_place;
        add_enlarged(model, enlarged, width, bottom, layout);
    }
}

/* Gives the row of its lower border to a pane that is one row short. */
static void lend_border(struct top_box *box, int wanted, const struct top_layout *layout)
{
    bool has_pane_below = box->y + box->rows < layout->end;
    if (box->rows + 1 == wanted && has_pane_below) {
        box->lent_rows = 1;
    }
}

static void lend_borders(const struct top_model *model, struct top_layout *layout)
{
    if (!layout->lends_borders || count_node_rows(model) == layout->node_rows) {
        return;
    }

    lend_border(&layout->boxes[TOP_PANE_NODES], count_rows_with_clients(model, layout) + 1, layout);
    lend_border(&layout->boxes[TOP_PANE_ROLES], count_node_rows(model), layout);
    lend_border(&layout->boxes[TOP_PANE_LOGS], count_node_rows(model), layout);
}

/* -- the whole screen -------------------------------------------------------------------------- */

/* Adds the panes of the page TOP_MODE_MORE. */
static void add_more(const struct top_model *model, int width, int height,
                     struct top_layout *layout)
{
    int rows = count_node_rows(model);
    int beside = width - measure_links(model);
    if (!top_pane_exists(model, TOP_PANE_VOTES)) {
        add_pane(layout, TOP_PANE_LINKS, width, rows);
    } else if (width >= NORMAL_WIDTH && beside >= width / 2) {
        add_pane(layout, TOP_PANE_LINKS, width,
                 MAX(rows, top_pane_votes_rows(model, beside, true)));
        split_pane(layout, TOP_PANE_LINKS, TOP_PANE_VOTES, beside);
    } else {
        add_pane(layout, TOP_PANE_LINKS, width, rows);
        add_pane(layout, TOP_PANE_VOTES, width, top_pane_votes_rows(model, width, true));
    }

    if (model->has_checks && top_pane_exists(model, TOP_PANE_CHECKS)) {
        add_pane(layout, TOP_PANE_CHECKS, width, CHECKS_ROWS);
    }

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
        /* The last rows are for a simulation's caption, the prompt and the keys. */
        int bottom = height - (model->simulated ? 3 : 2);
        layout->why_rows = height >= NORMAL_HEIGHT ? 2 : 1;
        layout->end = 1 + layout->why_rows; /* the summary, then the explanation */
        plan_node_rows(model, height, bottom, layout);
        add_main(model, width, height, bottom, layout);
        lend_borders(model, layout);
    } else if (model->mode == TOP_MODE_HELD) {
        add_pane(layout, TOP_PANE_MESSAGES, width, height);
    }

    /* The keys of the panes do not work on a page. */
    for (enum top_pane pane = 0; pane < TOP_PANE_COUNT && model->mode != TOP_MODE_MORE; pane++) {
        layout->boxes[pane].key = top_pane_table[pane].key;
    }
}

bool top_layout_can_hide(const struct top_model *model)
{
    struct top_layout layout;
    top_layout_make(model, model->screen_width, model->screen_height, &layout);
    return layout.enlarged_has_place;
}

uint32_t top_layout_first(const struct top_box *box, uint32_t count, uint32_t selected)
{
    int rows = box->rows - TOP_BORDER_ROWS;
    int first = MIN((int)selected - rows / 2, (int)count - rows);
    return first > 0 ? (uint32_t)first : 0;
}
