/* SPDX-License-Identifier: MIT
 *
 * Opens a seed, a choice log or a story in a player (player/player.h), and shows it as a page, a
 * diagram or in the dashboard. A seed or a choice log is first turned into a story of one line.
 */
#include "simulate/sim_open.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "children/node_program.h"
#include "simulate/sim_stories.h"
#include "spec/program.h"
#include "top/screen.h"

/* For the message after a failed assertion. */
static const struct raft_player *current_player;

/* Runs after a failed assertion in a node: restores the terminal, reports it and exits. */
static void exit_after_crash(const char *file, int line, const char *text)
{
    end_without_memory(text);
    top_screen_abandon();

    (void)fflush(stdout); /* Earlier output comes first. */
    fprintf(stderr, "raftctl: sim: crashed: %s:%d: %s\n", file, line, text);
    if (current_player != nullptr) {
        fprintf(stderr, "  look:    the same command with --at %" PRIu64 "   (just before it)\n",
                raft_player_position(current_player));
    }

    _exit(EXIT_CRASHED);
}

/* Does an option ask to show the run: as a dashboard, a diagram or a page? */
bool sim_is_opened(const struct call *call)
{
    return options_given(&call->options, "top") || options_given(&call->options, "svg") ||
           options_given(&call->options, "report");
}

bool sim_is_saved(const struct call *call)
{
    return options_given(&call->options, "svg") || options_given(&call->options, "report");
}

int sim_conclude_saved(const struct call *call, int verdict_code, int saving_code)
{
    if (verdict_code == EXIT_DONE) {
        return saving_code;
    }

    say(call, "the run has not passed; to see why, repeat it without --report and --svg");
    return verdict_code;
}

int sim_check_opened(const struct call *call)
{
    const struct options *options = &call->options;
    bool is_svg = options_given(options, "svg");
    bool is_top = options_given(options, "top");
    bool has_several_views = is_svg + is_top + options_given(options, "report") > 1;
    bool has_svg_option = options_given(options, "count") || options_given(options, "part");

    if (has_several_views || (options_given(options, "at") && !is_svg && !is_top) ||
        (has_svg_option && !is_svg)) {
        return complain(call, EXIT_USAGE,
                        "use only one of --top, --svg and --report; --at needs --top or --svg, and "
                        "--count and --part need --svg");
    }

    if (options_given(options, "ascii") && !is_top) {
        return complain(call, EXIT_USAGE, "--ascii needs --top or --scene");
    }

    return EXIT_DONE;
}

int sim_open_trial(const struct call *call, const struct raft_sim_trial *trial)
{
    char note[900];
    char story[1000];
    char name[32];
    raft_sim_trial_note(trial, note, sizeof note);
    (void)snprintf(story, sizeof story, "seed %" PRIu64 " %s\n", trial->seed, note);
    (void)snprintf(name, sizeof name, "seed %" PRIu64, trial->seed);

    return sim_open_story(call, story, name, nullptr);
}

int sim_open_replay(const struct call *call, const char *path)
{
    char full[PATH_MAX];
    char story[4 * PATH_MAX] = "replay";
    if (realpath(path, full) == nullptr) {
        return complain(call, EXIT_FALSE, "%s: cannot read it: %s", path, strerror(errno));
    }

    /* Appends the path as one word, quoted if needed. */
    if (!raft_spec_program_append(story, sizeof story, full) || strlen(story) >= RAFT_PLAYER_TEXT) {
        return complain(call, EXIT_FALSE, "%s: the absolute path is too long; move the file", path);
    }

    append(story, sizeof story, "\n");
    return sim_open_story(call, story, path, nullptr);
}

int sim_open_story(const struct call *call, const char *story, const char *name,
                   const struct raft_guest *guest)
{
    char message[500];
    raft_assert_hook former_hook = raft_assert_set_hook(exit_after_crash);
    uint64_t position = options_number(&call->options, "at", 0);
    struct raft_player *player =
        raft_player_open_guest(story, raft_guest_nodes(guest), message, sizeof message);
    if (player == nullptr) {
        (void)raft_assert_set_hook(former_hook);
        return complain(call, EXIT_FALSE, "%s:%s", name, message);
    }

    if (message[0] != '\0') {
        say(call, "%s:%s", name, message); /* The story has failed, but can be shown. */
    }

    current_player = player;
    int code = EXIT_DONE;
    const char *title = basename(name);
    const char *svg = options_text(&call->options, "svg", nullptr);
    const char *page = options_text(&call->options, "report", nullptr);
    bool has_position = options_given(&call->options, "at");

    if (page != nullptr) {
        code = report_sim(call, player, guest, title, page);
    } else if (has_position && !raft_player_go(player, position)) {
        code = complain(call, EXIT_USAGE, "--at is out of range: the last position is %" PRIu64,
                        raft_player_position(player));
    } else if (svg != nullptr) {
        code = sim_draw(call, player, guest, title, svg);
    } else {
        if (!has_position) {
            raft_player_begin(player);
        }
        code = sim_top_run(call, player, title);
    }

    sim_warn_always(call, raft_player_unchecked(player));
    raft_player_close(&player);
    current_player = nullptr;
    (void)raft_assert_set_hook(former_hook);
    return code;
}

static int list_scenes(void)
{
    size_t count = 0;
    const struct top_scene *scenes = top_scenes(&count);
    for (size_t i = 0; i < count; i++) {
        printf("%-18s%s\n", scenes[i].name, scenes[i].question);
    }
    return EXIT_DONE;
}

static int read_scene(const struct call *call, const struct top_scene *scene, char **story)
{
    char name[PATH_MAX];
    char path[PATH_MAX];
    (void)snprintf(name, sizeof name, "../share/raftctl/exercises/%s.story", scene->name);
    if (!find_installed(name, path, sizeof path)) {
        return complain(call, EXIT_FALSE, "cannot find the scenes; is /proc mounted?");
    }
    return sim_read_story(call, path, story);
}

int sim_open_scene(const struct call *call)
{
    const char *name = options_text(&call->options, "scene", "");
    if (name[0] == '\0') {
        return list_scenes();
    }

    const struct top_scene *scene = top_scenes_find(name);
    if (scene == nullptr) {
        return complain(call, EXIT_USAGE, "unknown scene \"%s\"; raftctl sim --scene lists them",
                        name);
    }

    char *story = nullptr;
    int code = read_scene(call, scene, &story);
    if (code != EXIT_DONE) {
        return code;
    }

    /* The sentences of a story that has failed would not match its pictures. */
    char message[500] = "";
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    if (message[0] != '\0') {
        code = complain(call, EXIT_FALSE, "%s.story:%s", name, message);
    } else {
        code = sim_top_play(call, player, scene);
    }

    raft_player_close(&player);
    free(story);
    return code;
}
