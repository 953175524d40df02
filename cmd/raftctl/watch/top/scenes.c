/* SPDX-License-Identifier: MIT */
/* Each line fits into 80 columns beside the name of its scene. */
#include "top/scenes.h"

#include "base/text.h"

enum { LINES = 2, ROWS = 1 + LINES, NAME_WIDTH = 18 };
enum { WIDTH_MIN = 60, HEIGHT_MIN = 14 }; /* of a screen that has room for the steps and a pane */

static const struct {
    const char *name;
    const char *lines[LINES];
} scenes[] = {
    {"split vote",
     {"Press f and K. Type :campaign followers; step --all",
      "Then press a for the messages, or e for the votes."}},
    {"stale candidate",
     {"Select a follower. Press i, w, f, i and v. Type :step --all",
      "Then press e. With --paper, its log is the only reason."}},
    {"two leaders",
     {"Select the leader and press p. Wait for a new leader.",
      "Press f and p. With --paper, just press i on the leader."}},
    {"diverged log",
     {"Select the leader. Press f, i, w and f, and watch the logs.",
      "After the election, press H, and a to replay the repair."}},
    {"lagging follower",
     {"Select a follower. Press i, and W to start writing.",
      "Press W and H, and a to replay how it catches up."}},
    {"snapshot",
     {"Select a follower. Press X and w.",
      "Type :snapshot leader --keep 0   Then press s, and a."}},
};

enum { SCENES = sizeof scenes / sizeof scenes[0] };

bool top_scenes_are_offered(const struct top_model *model)
{
    return !model->simulated && !model->readonly &&
           raft_view_kind(&model->view) == RAFT_KIND_BUILT_IN;
}

void top_scenes_advance(struct top_model *model)
{
    if (!top_scenes_are_offered(model)) {
        raft_text_format(model->notice, sizeof model->notice,
                         "the scenes need a real cluster of built-in nodes, without --readonly");
        return;
    }

    model->scene = (model->scene + 1) % (SCENES + 1);
    if (model->scene != 0 &&
        top_scenes_rows(model, model->screen_width, model->screen_height) == 0) {
        model->scene = 0;
        raft_text_format(model->notice, sizeof model->notice, "no room for a scene; press ? and G");
    }
}

int top_scenes_rows(const struct top_model *model, int width, int height)
{
    bool has_room = width >= WIDTH_MIN && height >= HEIGHT_MIN;
    return model->scene != 0 && has_room && top_scenes_are_offered(model) ? ROWS : 0;
}

void top_scenes_draw(const struct top_model *model, struct top_frame *frame, int y)
{
    uint32_t index = model->scene - 1;
    struct top_pen pen = top_pen_at(frame, 1, y);
    top_pen_format(&pen, TOP_BOLD, "Scene %u/%d: %s  ", model->scene, SCENES, scenes[index].name);
    top_pen_text(&pen, TOP_CYAN | TOP_BOLD, "G");
    top_pen_text(&pen, TOP_PLAIN, model->scene < SCENES ? " next" : " close");
    top_pen_text(&pen, TOP_DIM, "  To repair: Esc, f if frozen, H, s");

    for (int i = 0; i < LINES && scenes[index].lines[i] != nullptr; i++) {
        pen = top_pen_at(frame, 1, y + 1 + i);
        top_pen_text(&pen, TOP_PLAIN, scenes[index].lines[i]);
    }
}

void top_scenes_list(struct top_pen *pen)
{
    for (size_t scene = 0; scene < SCENES; scene++) {
        for (int i = 0; i < LINES && scenes[scene].lines[i] != nullptr; i++) {
            struct top_pen row = *pen;
            top_pen_field(&row, TOP_CYAN | TOP_BOLD, i == 0 ? scenes[scene].name : "", NAME_WIDTH);
            top_pen_text(&row, TOP_PLAIN, scenes[scene].lines[i]);
            pen->y++;
        }
    }
}
