/* SPDX-License-Identifier: MIT
 *
 * The names and keys of the dashboard's panes.
 */
#include "top/pane_table.h"

#include "top/model.h"

const struct top_pane_row top_pane_table[TOP_PANE_COUNT] = {
    [TOP_PANE_NODES] = {"Nodes", 0},         [TOP_PANE_ROLES] = {"Roles", 'O'},
    [TOP_PANE_LOGS] = {"Logs", 'L'},         [TOP_PANE_EVENTS] = {"Events", 'T'},
    [TOP_PANE_MESSAGES] = {"Messages", 'M'}, [TOP_PANE_LINKS] = {"Links", 'I'},
    [TOP_PANE_VOTES] = {"Votes", 'V'},       [TOP_PANE_CHECKS] = {"Checks", 0},
    [TOP_PANE_COMMITS] = {"Commits", 'P'},   [TOP_PANE_FAILOVERS] = {"Failovers", 'F'},
    [TOP_PANE_MOMENTS] = {"Moments", 0},
};

enum top_pane top_pane_of_key(uint32_t key)
{
    enum top_pane pane = 0;
    while (pane < TOP_PANE_COUNT && (key == 0 || top_pane_table[pane].key != key)) {
        pane++;
    }
    return pane;
}

bool top_pane_exists(const struct top_model *model, enum top_pane pane)
{
    bool is_of_raft = pane == TOP_PANE_LOGS || pane == TOP_PANE_VOTES || pane == TOP_PANE_COMMITS ||
                      pane == TOP_PANE_CHECKS;
    return !is_of_raft || raft_view_has_votes(&model->view);
}
