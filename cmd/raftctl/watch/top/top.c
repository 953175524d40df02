/* SPDX-License-Identifier: MIT
 *
 * The main loop of the dashboard: it waits for keys, signals and commands, and draws frames.
 */
#include "top/top.h"

#include <errno.h>
#include <langinfo.h>
#include <limits.h>
#include <locale.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "control/exits.h"
#include "explain/explain.h"
#include "output/print.h"
#include "top/bundled.h"
#include "top/input.h"
#include "top/keyboard.h"
#include "top/live.h"
#include "top/panes.h"
#include "top/plain.h"
#include "top/replay/pane.h"
#include "top/screen.h"
#include "top/session.h"
#include "top/view.h"

enum {
    DRAW_GAP_MS = 100,   /* between frames, and between looks for changes */
    MOTION_GAP_MS = 50,  /* between frames in which only the replay moves */
    DIGIT_GAP_MS = 1000, /* After a longer pause, a digit begins a new number of a node. */
    TENTH_MS = 100,      /* the unit of -d */
    DEFAULT_TENTHS = 10, /* one update a second */
    READ_BYTES = 4096    /* the kernel's buffer of a terminal */
};

struct top {
    const struct raft_top_options *options;
    struct top_source source;
    struct top_live *live; /* nullptr = the source is options->source */
    struct top_needs needs;
    struct top_model model;
    struct top_frame frame;
    struct top_screen *screen;
    struct top_keyboard keyboard;
    struct top_session session; /* the commands run on a real cluster, for :save */
    uint64_t input_ms;          /* when the terminal sent something last */
    int signals;                /* signalfd */
    uint64_t update_ms;         /* when the next regular update is due */
    uint64_t drawn_ms;          /* when the last frame was drawn */
    uint64_t played_ms;         /* up to which the replay has been played; 0 = it stands still */
    bool needs_redraw;          /* draw at once, such as after a key or a result */
    bool done;
    uint32_t frames;
    int exit_code;
};

static int open_source(struct top *top);
static int run_screen(struct top *top);
static bool open_screen(struct top *top);
static uint64_t choose_interval_ms(const struct top *top);

/* Returns whether the terminal uses UTF-8. */
static bool set_locale(void)
{
    /* ssh may pass on a locale that this machine lacks. */
    if (!setlocale(LC_CTYPE, "")) {
        struct top_bundled locales = top_bundled_add("LOCPATH", "locale");
        setlocale(LC_CTYPE, "C.UTF-8");
        top_bundled_remove(&locales);
    }

    if (strcmp(nl_langinfo(CODESET), "UTF-8") == 0) {
        return true;
    }

    /* The frames will contain only ASCII. For any other character set, a static program would load
     * a converter that was built for the host's glibc. */
    setlocale(LC_CTYPE, "C");
    return false;
}

int raft_top_run(const struct raft_top_options *options)
{
    struct top *top = raft_calloc(1, sizeof *top);
    top->options = options;
    top->frame.utf8 = set_locale() && !options->ascii;

    int exit_code = open_source(top);
    if (exit_code == EXIT_DONE) {
        top_model_init(&top->model, top->source.name, options->readonly);
        top->model.simulated = top->source.is_simulated;
        top->model.mode = top->source.is_scene ? TOP_MODE_SCENE : TOP_MODE_NODES;
        if (isatty(STDOUT_FILENO)) {
            exit_code = run_screen(top);
        } else {
            exit_code =
                top_plain_run(&top->source, &top->model, &top->frame,
                              options->frames ? options->frames : 1, choose_interval_ms(top));
        }
    }

    top_live_close(&top->live);
    top_frame_finish(&top->frame);
    top_model_forget(&top->model);
    free(top);
    return exit_code;
}

static int open_source(struct top *top)
{
    char message[512];
    if (top->options->source) {
        top->source = *top->options->source;
        return EXIT_DONE;
    }

    enum raft_error error =
        top_live_open(top->options->paths, &top->live, &top->source, message, sizeof message);
    if (error != RAFT_OK) {
        fprintf(stderr, "raftctl: top: %s\n", message);
        return error == RAFT_NOT_FOUND || error == RAFT_FOREIGN ? EXIT_NOT_RUNNING : EXIT_FALSE;
    }

    return EXIT_DONE;
}

/* Returns the time for messages of the dashboard itself. */
static uint64_t read_clock(const struct top *top)
{
    return top->live ? top_live_time(top->live) : top->model.real;
}

/* Finds which optional data (messages, usage) the screen needs. Returns true if that has changed.
 */
static bool update_needs(struct top *top)
{
    struct top_needs old = top->needs;
    int width = 0;
    int height = 0;
    top_screen_size(&width, &height);
    top_view_needs(&top->model, width, height, &top->needs);
    return old.held != top->needs.held || old.messages != top->needs.messages ||
           old.usage != top->needs.usage;
}

static uint64_t choose_interval_ms(const struct top *top)
{
    uint32_t tenths = top->options->tenths ? top->options->tenths : DEFAULT_TENTHS;
    return (uint64_t)tenths * TENTH_MS;
}

/* -- keys -------------------------------------------------------------------------------------- */

/* ":save FILE": the dashboard does this itself. Returns an exit code. */
static int save_session(struct top *top, const char *line, char message[TOP_TITLE_BYTES])
{
    const char *path = line + strcspn(line, " ");
    path += strspn(path, " ");
    if (path[0] == '\0') {
        snprintf(message, TOP_TITLE_BYTES, "missing file name; for example, :save demo.raft");
        return EXIT_USAGE;
    }

    return top_session_save(&top->session, top->model.name, path, message, TOP_TITLE_BYTES);
}

static void run_line(struct top *top, const char *line, bool is_beside)
{
    char message[TOP_TITLE_BYTES] = "";
    char width[16];

    snprintf(width, sizeof width, "%d", top->frame.width);
    setenv("RAFTCTL_IN_TOP", width, 1); /* for say_frozen() and the tables of the command */

    top_source_run *run =
        is_beside && top->source.run_beside ? top->source.run_beside : top->source.run;
    bool saves = top->live && (strncmp(line, "save ", 5) == 0 || strcmp(line, "save") == 0);
    bool is_started = !saves && run(top->source.context, line, message, sizeof message);
    if (!is_started) { /* The result is known at once. Else work_source() gets it. */
        int code = saves ? save_session(top, line, message) : EXIT_USAGE;
        top_model_ran(&top->model, read_clock(top), line);
        top_model_result(&top->model, read_clock(top), code, false, message, "");
    }
}

/* Shows the end of the selected node's log file. */
static void show_log(struct top *top)
{
    const struct raft_view_node *node = top_model_selected(&top->model);
    if (node && top->live) {
        top_tail_show(top_live_paths(top->live), node->id, &top->model);
    } else if (node) {
        char line[32];
        snprintf(line, sizeof line, "logs n%u", node->id);
        run_line(top, line, false);
    }
}

static void suspend(struct top *top)
{
    if (!top_screen_suspend(top->screen)) {
        snprintf(top->model.notice, sizeof top->model.notice,
                 "cannot suspend without a shell that has job control; press q to leave");
    }
    top->needs_redraw = true;
}

/* The scene has a dashboard of its own, which takes over the terminal and the signals. */
static void play_scene(struct top *top, const char *name)
{
    top_screen_close(&top->screen);
    int code = top_scenes_play(name, !top->options->no_colour, !top->frame.utf8);
    if (code > EXIT_SIGNAL) {
        top->done = true;
        top->exit_code = code;
        return;
    }

    if (code != EXIT_DONE) {
        snprintf(top->model.notice, sizeof top->model.notice,
                 "the scene has failed; to see why, run: raftctl sim --scene %.40s", name);
    }

    /* Keys that were typed ahead were meant for the scene, and must not act on the cluster. */
    memset(&top->keyboard, 0, sizeof top->keyboard);
    top->update_ms = 0;
    top->played_ms = 0;
    top->done = !open_screen(top);
}

/* Clicks select; the wheel moves like the arrow keys. Returns the key to press; 0 = none. */
static uint32_t press_mouse(struct top *top)
{
    if (!top->model.has_mouse) {
        return 0;
    }
    return top_pointer_press(&top->model, &top->frame, &top->keyboard.mouse);
}

static void scroll_events(struct top *top, int pages)
{
    struct top_layout layout;
    const struct top_model *shown = top_past_shown(&top->model);
    top_layout_make(shown, top->frame.width, top->frame.height, &layout);
    int count = top_pane_events_count(shown, &layout.boxes[TOP_PANE_EVENTS]);
    if (count > 0) {
        top_eventlog_scroll(&top->model.log, count, pages);
    }
}

static void copy_marked(struct top *top)
{
    static char text[TOP_TEXT_BYTES];
    top_view_copy(&top->model, &top->frame, text, sizeof text);
    top_screen_copy(text);
    snprintf(top->model.notice, sizeof top->model.notice,
             "asked the terminal to copy (needs OSC 52): %.60s", text);
}

/* The prompt line says it, because a notice would cover the keys that can be clicked. */
static void announce_mouse(struct top *top)
{
    struct top_model *model = &top->model;
    const char *text =
        model->has_mouse ? "on: click a node, a message or a key; o turns it off" : "off";
    if (model->prompt.state == TOP_RUN_RUNNING) {
        snprintf(model->notice, sizeof model->notice, "mouse %s", text);
        return;
    }

    model->prompt = (struct top_prompt){.state = TOP_RUN_DONE, .since = model->real};
    snprintf(model->prompt.result, sizeof model->prompt.result, "mouse %s", text);
}

static void press_key(struct top *top, uint32_t key)
{
    struct top_request request;
    top->needs_redraw = true;

    if (key == TOP_KEY_PASTE) {
        top_input_paste(&top->model, &top->keyboard.paste);
        return;
    }

    if (key == TOP_KEY_MOUSE) {
        key = press_mouse(top);
    }
    if (key == 0) {
        return;
    }

    if ((key == TOP_KEY_PAGE_UP || key == TOP_KEY_PAGE_DOWN) && !top_model_has_page(&top->model)) {
        scroll_events(top, key == TOP_KEY_PAGE_UP ? 1 : -1);
    }

    /* The newest moment may be younger than the last frame. */
    const struct top_key *row = top_key_find(key);
    bool looks_back = row != nullptr && (row->act == TOP_ACT_MOMENT || row->act == TOP_ACT_REPLAY ||
                                         row->act == TOP_ACT_ELECTION);
    if (looks_back && top->live && top->model.mode == TOP_MODE_NODES) {
        top->source.read(top->source.context, &top->needs, &top->model);
    }

    top_input(&top->model, key, &request);
    switch (request.want) {
    case TOP_WANT_NOTHING:
        return;
    case TOP_WANT_RUN:
        run_line(top, request.text, request.is_beside);
        return;
    case TOP_WANT_CANCEL:
        if (top->source.cancel) {
            top->source.cancel(top->source.context);
        }
        return;
    case TOP_WANT_LOAD:
        if (top->source.toggle_load) {
            top->source.toggle_load(top->source.context, request.text);
        } else {
            snprintf(top->model.notice, sizeof top->model.notice,
                     "W does not work in a simulation; press w to write one entry");
        }
        return;
    case TOP_WANT_LOGS:
        show_log(top);
        return;
    case TOP_WANT_REPAINT:
        top_screen_resize(top->screen);
        return;
    case TOP_WANT_MOUSE:
        top_screen_mouse(top->screen, top->model.has_mouse);
        announce_mouse(top);
        return;
    case TOP_WANT_COPY:
        copy_marked(top);
        return;
    case TOP_WANT_SCENE:
        play_scene(top, request.text);
        return;
    case TOP_WANT_SUSPEND:
        suspend(top);
        return;
    case TOP_WANT_DETACH:
        top->done = true;
        return;
    }
}

static void read_keys(struct top *top)
{
    uint8_t bytes[READ_BYTES];
    size_t count = 0;
    uint32_t key = 0;
    if (!top_screen_read(top->screen, bytes, sizeof bytes, &count)) {
        top->done = true;
        top->exit_code = EXIT_SIGNAL + SIGHUP;
    }

    if (raft_clock_ms() > top->input_ms + DIGIT_GAP_MS) {
        top->model.typed_number = 0;
    }

    top->input_ms = raft_clock_ms();
    top_keyboard_feed(&top->keyboard, bytes, count);
    while (!top->done && top_keyboard_next(&top->keyboard, top_input_has_line(&top->model), &key)) {
        press_key(top, key);
    }
}

/* Returns when an unfinished escape sequence ends for lack of input; UINT64_MAX = never. */
static uint64_t escape_deadline_ms(const struct top *top)
{
    uint32_t patience = top_keyboard_patience_ms(&top->keyboard);
    return patience > 0 ? top->input_ms + patience : UINT64_MAX;
}

/* -- results of commands ----------------------------------------------------------------------- */

/* Continues the commands, and shows each one that has started or ended. */
static void work_source(struct top *top)
{
    struct top_outcome outcome;
    while (top->source.work(top->source.context, &outcome)) {
        /* The events that a command has waited for are listed before its result. The session
         * records the command with them. */
        if (outcome.has_ended && top->live) {
            top->source.read(top->source.context, &top->needs, &top->model);
        }
        top_results_take(&top->model, read_clock(top), &outcome);

        /* Updates at once after a command, so that the key u (undo) sees what it has changed. */
        if (outcome.has_ended) {
            top->update_ms = 0;
        }

        top_session_add(&top->session, &outcome, &top->model);
        top->needs_redraw = true;
    }
}

static void handle_signals(struct top *top)
{
    struct signalfd_siginfo info;
    while (read(top->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGWINCH || info.ssi_signo == SIGCONT) {
            top_screen_resize(top->screen);
            top->needs_redraw = true;
        } else if (info.ssi_signo == SIGTSTP) {
            suspend(top);
        } else {
            top->done = true;
            top->exit_code = EXIT_SIGNAL + (int)info.ssi_signo;
        }
    }
}

/* -- the loop ---------------------------------------------------------------------------------- */

static void draw(struct top *top)
{
    int width = 0;
    int height = 0;
    const struct top_text *text = &top->model.text;
    bool shows_log = top->model.mode == TOP_MODE_TEXT && text->log_of != 0;

    /* At the end of the page the log is read again, so that new lines appear. */
    if (shows_log && text->scroll >= top->frame.scroll_max) { /* It stays while one scrolls. */
        top_tail_show(top_live_paths(top->live), text->log_of, &top->model);
    }

    top_screen_size(&width, &height);
    top->model.screen_width = width;
    top->model.screen_height = height;
    top_view_draw(&top->model, &top->frame, width, height);
    if (top->model.text.scroll > top->frame.scroll_max) {
        top->model.text.scroll = top->frame.scroll_max;
    }

    top_screen_draw(top->screen, &top->frame);
}

/* Lets the time of a visible replay pass. Returns true if its picture has changed. */
static bool play_replay(struct top *top, uint64_t now_ms)
{
    struct top_replay *replay = &top->model.replay;
    struct top_held_ring *held = &top->model.held_ring;
    enum top_replay_content content = TOP_SHOWS_NO_RING;
    if (held->travel_ms > 0 || top_replay_is_running(replay)) {
        content = top_replay_content(&top->model);
    }

    bool moves_held = content == TOP_SHOWS_PRESENT && held->travel_ms > 0;
    if (!moves_held && (content != TOP_SHOWS_REPLAY || !top_replay_is_running(replay))) {
        top->played_ms = 0;
        return false;
    }

    if (top->played_ms == 0) {
        top->played_ms = now_ms;
    }

    uint64_t passed_ms = now_ms - top->played_ms;
    if (passed_ms < MOTION_GAP_MS) {
        return false;
    }

    top->played_ms = now_ms;
    if (moves_held) {
        held->travel_ms -= MIN(passed_ms, held->travel_ms);
        return true;
    }
    return top_replay_advance(replay, passed_ms);
}

/* Reads the table and draws a frame if they are due. */
static void refresh_screen(struct top *top)
{
    uint64_t now_ms = raft_clock_ms();
    bool is_due =
        now_ms >= top->drawn_ms + DRAW_GAP_MS && top->source.has_changed(top->source.context);

    if (now_ms >= top->update_ms) {
        is_due = true;
        top->update_ms = now_ms + choose_interval_ms(top);
    }

    if (is_due) {
        top->source.read(top->source.context, &top->needs, &top->model);
    }

    if ((is_due || top->needs_redraw) && update_needs(top)) { /* Reads the new data too. */
        top->source.read(top->source.context, &top->needs, &top->model);
    }

    /* A frame that only moves the replay neither delays the next read nor counts for -n. */
    bool has_moved = play_replay(top, now_ms);
    if (is_due || top->needs_redraw) {
        draw(top);
        top->drawn_ms = now_ms;
        top->needs_redraw = false;
        top->frames++;
        top->done |= top->options->frames != 0 && top->frames >= top->options->frames;
    } else if (has_moved) {
        draw(top);
    }

    /* Finding the moments of a long run takes as long as all else, so the first frame precedes it.
     */
    if (!top->needs.replay && !top->done) {
        top->needs.replay = true;
        top->source.read(top->source.context, &top->needs, &top->model);
        draw(top);
    }
}

static int choose_timeout(const struct top *top)
{
    uint64_t now_ms = raft_clock_ms();
    uint64_t until = now_ms + DRAW_GAP_MS;
    uint64_t escape_ms = escape_deadline_ms(top);
    until = MIN(until, top->update_ms);
    until = MIN(until, escape_ms);
    if (top->played_ms != 0) {
        until = MIN(until, top->played_ms + MOTION_GAP_MS);
    }
    return until > now_ms ? (int)(until - now_ms) : 0;
}

static void wait_for_input(struct top *top)
{
    enum { TERMINAL, SIGNALS, SOURCE, COUNT = SOURCE + TOP_SOURCE_FDS };
    struct pollfd fds[COUNT] = {
        [TERMINAL] = {.fd = top_screen_fd(top->screen), .events = POLLIN},
        [SIGNALS] = {.fd = top->signals, .events = POLLIN},
    };
    size_t count = SOURCE;
    if (top->source.fds) {
        count += top->source.fds(top->source.context, fds + SOURCE);
    }

    uint32_t key = 0;
    if (poll(fds, count, choose_timeout(top)) < 0) {
        ASSERT(errno == EINTR);
        return;
    }

    if (fds[SIGNALS].revents) {
        handle_signals(top);
    }
    if (fds[TERMINAL].revents) {
        read_keys(top);
    } else if (raft_clock_ms() >= escape_deadline_ms(top) &&
               top_keyboard_quiet(&top->keyboard, &key)) {
        press_key(top, key);
    }
}

/* Printed after the dashboard has closed. */
static void print_end(const struct top *top)
{
    const char *name = top->model.name;
    if (top->model.simulated) {
        return; /* A simulated cluster ends with the dashboard. */
    }

    if (top->model.is_deleted) {
        printf("cluster %s was deleted\n", name);
    } else if (top->model.gone && raft_view_is_connected(&top->model.view)) {
        printf("cluster %s is not connected; reconnect with: raftctl -c %s connect FILE\n", name,
               name);
    } else if (top->model.gone) {
        printf("cluster %s is down; start it with: raftctl -c %s up\n", name, name);
    } else {
        printf("detached: cluster %s keeps running (raftctl -c %s top reattaches, down stops it)\n",
               name, name);
        explain_slow_motion(&top->model.view, "", stdout);
    }
}

static void run_loop(struct top *top)
{
    while (!top->done) {
        work_source(top);
        refresh_screen(top);
        if (!top->done) {
            wait_for_input(top);
        }
    }
}

/* Sets the exit code if it fails. */
static bool open_screen(struct top *top)
{
    char message[256] = "too many open files";
    bool no_colour = top->options->no_colour || print_refuses_colour();
    if (top->signals >= 0) {
        top->screen = top_screen_open(no_colour, message, sizeof message);
    }

    if (!top->screen) {
        fprintf(stderr, "raftctl: top: %s\n", message);
        top->exit_code = EXIT_FALSE;
        return false;
    }

    if (top->model.has_mouse) {
        top_screen_mouse(top->screen, true);
    }
    return true;
}

static int run_screen(struct top *top)
{
    static const int signals[] = {SIGWINCH, SIGCONT, SIGTSTP, SIGTERM, SIGHUP, SIGINT, 0};
    sigset_t former;
    top->signals = raft_process_catch(signals, &former);

    if (open_screen(top)) {
        run_loop(top);
        top_screen_close(&top->screen);
        if (top->exit_code == EXIT_DONE && top->live) {
            print_end(top);
        }
    }

    raft_file_close(&top->signals);
    sigprocmask(SIG_SETMASK, &former, nullptr);
    return top->exit_code;
}
