/* SPDX-License-Identifier: MIT
 *
 * The main loop of the dashboard in virtual time: when it reads and draws, and what it does for
 * keys and signals. The screen and the source are replaced, and note what the loop wants.
 */
#include <signal.h>

#include "command/command.h"
#include "top/screen.h"
#include "top/source.h"
#include "top/top.h"
#include "unit/clock_fixture.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

/* What happens at a time, in ms. A list of them ends with the one that ends the dashboard. */
struct happening {
    long ms;
    const char *keys; /* "" = the terminal is closed */
    int signal;
    bool changes;      /* the cluster */
    bool ends_command; /* in the source */
};

static const struct happening *next;
static struct happening present;
static struct top_model *model;
static char notes[1024];
static uint32_t nodes = 3;
static bool notes_frames;
static int lines_below; /* how far the last frame can still be scrolled down */

/* Notes "TIME WHAT". */
static void note(const char *what, const char *more)
{
    append(notes, sizeof notes, "%s%ld %s%s", notes[0] != '\0' ? ", " : "", standing_ms, what,
           more);
}

/* -- the C library ----------------------------------------------------------------------------- */

int isatty(int fd)
{
    return fd == STDOUT_FILENO;
}

/* The first descriptor is the terminal, the second one has the signals. */
int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    assert_true(count == 2 && timeout_ms >= 0 && standing_ms < 20000);
    if (next->ms > standing_ms + timeout_ms) {
        standing_ms += timeout_ms;
        return 0;
    }
    present = *next++;
    standing_ms = present.ms;
    assert_true(present.signal == 0 || raise(present.signal) == 0);
    fds[0].revents = present.keys != nullptr ? POLLIN : 0;
    fds[1].revents = present.signal != 0 ? POLLIN : 0;
    return 1;
}

/* -- the screen -------------------------------------------------------------------------------- */

struct top_screen *top_screen_open(bool no_colour, char *message, size_t message_bytes)
{
    (void)no_colour, (void)message, (void)message_bytes;
    return (struct top_screen *)&present;
}

void top_screen_close(struct top_screen **screen)
{
    *screen = nullptr;
    note("close", "");
}

int top_screen_fd(const struct top_screen *screen)
{
    (void)screen;
    return -1;
}

void top_screen_size(int *width, int *height)
{
    *width = 80;
    *height = 24;
}

void top_screen_resize(struct top_screen *screen)
{
    (void)screen;
    note("repaint", "");
}

void top_screen_draw(struct top_screen *screen, const struct top_frame *frame)
{
    (void)screen;
    lines_below = frame->scroll_max - model->text.scroll;
    if (notes_frames) {
        note("draw", "");
    } else if (model->notice[0] != '\0') {
        note("notice ", model->notice);
    } else if (model->prompt.state == TOP_RUN_FAILED) {
        note("failed ", model->prompt.result);
    }
}

bool top_screen_read(struct top_screen *screen, uint8_t *bytes, size_t room, size_t *count)
{
    (void)screen, (void)room;
    *count = strlen(present.keys);
    memcpy(bytes, present.keys, *count);
    return *count > 0;
}

bool top_screen_suspend(struct top_screen *screen)
{
    (void)screen;
    note("suspend", "");
    return true;
}

void top_screen_mouse(struct top_screen *screen, bool on)
{
    (void)screen;
    note("mouse ", on ? "on" : "off");
}

/* -- the source -------------------------------------------------------------------------------- */

static void read_cluster(void *context, const struct top_needs *needs, struct top_model *to)
{
    (void)context;
    model = to;
    model->view = tf_model.view;
    top_model_update(model, TF_NOW);
    present.changes = false;
    if (notes_frames) {
        note("read", needs->messages ? " messages" : "");
    }
}

static bool has_changed(void *context)
{
    (void)context;
    return present.changes;
}

/* Refuses each line that begins with "no". */
static bool run_line(void *context, const char *line, char *message, size_t message_bytes)
{
    (void)context;
    note("run ", line);
    snprintf(message, message_bytes, "refused");
    return strncmp(line, "no", 2) != 0;
}

static bool work(void *context, struct top_outcome *outcome)
{
    (void)context;
    *outcome = (struct top_outcome){"thaw", .has_ended = present.ends_command, .output = ""};
    present.ends_command = false;
    return outcome->has_ended;
}

/* -- the tests --------------------------------------------------------------------------------- */

static void expect_run_of(struct raft_top_options options, const struct happening *happenings,
                          int exit_code, const char *expected)
{
    static const struct top_source source = {.name = "demo",
                                             .read = read_cluster,
                                             .has_changed = has_changed,
                                             .run = run_line,
                                             .work = work};
    sigset_t blocked;
    tf_begin(nodes);
    for (raft_id id = 1; id <= nodes; id++) {
        tf_node(id)->node.last = 5; /* The entries of longer logs are not shown. */
    }
    standing = 1000;
    standing_ms = 0;
    notes[0] = '\0';
    notes_frames = strstr(expected, "draw") != nullptr;
    next = happenings;
    present = (struct happening){.ms = 0};
    options.source = &source;
    int code = raft_top_run(&options);
    assert_string_equal(notes, expected);
    assert_int_equal(code, exit_code);
    assert_int_equal(sigprocmask(SIG_BLOCK, nullptr, &blocked), 0);
    assert_false(sigismember(&blocked, SIGTSTP));
}

#define HAPPENINGS(...) ((const struct happening[]){__VA_ARGS__})
#define FIRST_FRAME     "0 read, 0 draw, 0 read, 0 draw, " /* without the moments, and with them */

static const struct raft_top_options usual;

static void frames_follow_the_delay_and_end_at_their_number(void **state)
{
    (void)state;
    expect_run_of((struct raft_top_options){.frames = 2}, HAPPENINGS({.ms = 9000, .keys = "q"}), 0,
                  FIRST_FRAME "1000 read, 1000 draw, 1000 close");
    expect_run_of((struct raft_top_options){.frames = 3, .tenths = 3},
                  HAPPENINGS({.ms = 9000, .keys = "q"}), 0,
                  FIRST_FRAME "300 read, 300 draw, 600 read, 600 draw, 600 close");
}

static void a_change_waits_for_the_gap_between_frames_but_a_result_does_not(void **state)
{
    (void)state;
    expect_run_of(usual,
                  HAPPENINGS({.ms = 99, .changes = true}, {.ms = 210, .ends_command = true},
                             {.ms = 220, .keys = "j"}, {.ms = 230, .keys = "q"}),
                  0, FIRST_FRAME "199 read, 199 draw, 210 read, 210 draw, 220 draw, 230 close");
}

static void a_page_gets_its_details_at_once_and_escape_closes_it_after_a_pause(void **state)
{
    (void)state;
    expect_run_of(
        usual,
        HAPPENINGS({.ms = 10, .keys = "m"}, {.ms = 20, .keys = "\033"}, {.ms = 300, .keys = "q"}),
        0, FIRST_FRAME "10 read messages, 10 draw, 45 read, 45 draw, 300 close");
}

static void signals_repaint_suspend_or_end_it(void **state)
{
    static const int ending[] = {SIGTERM, SIGHUP, SIGINT};
    (void)state;
    for (size_t i = 0; i < sizeof ending / sizeof ending[0]; i++) {
        expect_run_of(usual,
                      HAPPENINGS({.ms = 1, .signal = SIGWINCH}, {.ms = 2, .signal = SIGTSTP},
                                 {.ms = 3, .signal = SIGCONT}, {.ms = 4, .signal = ending[i]}),
                      EXIT_SIGNAL + ending[i],
                      FIRST_FRAME
                      "1 repaint, 1 draw, 2 suspend, 2 draw, 3 repaint, 3 draw, 4 close");
    }
    expect_run_of(usual, HAPPENINGS({.ms = 1, .keys = ""}), EXIT_SIGNAL + SIGHUP, "1 close");
}

static void keys_reach_the_source_and_the_screen(void **state)
{
    (void)state;
    expect_run_of(
        usual,
        HAPPENINGS({.ms = 1, .keys = "3Xl\f\032"}, {.ms = 2, .keys = ":save x\r"},
                   {.ms = 3, .keys = "W"}, {.ms = 4, .keys = ":no\r"}, {.ms = 5, .keys = "qX"}),
        0,
        "1 run kill n3, 1 run logs n3, 1 repaint, 1 suspend, 2 run save x, 3 notice W does "
        "not work in a simulation; press w to write one entry, 4 run no, 4 failed refused (exit "
        "2), 5 close");
    expect_run_of((struct raft_top_options){.readonly = true}, HAPPENINGS({.ms = 1, .keys = "Xq"}),
                  0, "1 close");
}

static void the_wheel_selects_only_while_the_mouse_is_on(void **state)
{
    (void)state;
    expect_run_of(usual, HAPPENINGS({.ms = 1, .keys = "1\033[<65;1;1MXo\033[<65;1;1MXoq"}), 0,
                  "1 run kill n1, 1 mouse on, 1 run kill n2, 1 mouse off, 1 close");
}

static void one_key_scrolls_back_after_many_beyond_the_end(void **state)
{
    (void)state;
    expect_run_of(usual,
                  HAPPENINGS({.ms = 1, .keys = "?\t"}, {.ms = 2, .keys = "G\033[6~\033[6~"},
                             {.ms = 3, .keys = "k"}, {.ms = 4, .signal = SIGTERM}),
                  EXIT_SIGNAL + SIGTERM, "4 close");
    assert_int_equal(lines_below, 1);
}

static void digits_are_one_number_unless_there_is_a_pause(void **state)
{
    (void)state;
    nodes = 12;
    expect_run_of(usual,
                  HAPPENINGS({.ms = 1, .keys = "1"}, {.ms = 900, .keys = "2X1"},
                             {.ms = 2000, .keys = "2X"}, {.ms = 2100, .keys = "15X"},
                             {.ms = 2200, .keys = ":q\r"}),
                  0, "900 run kill n12, 2000 run kill n2, 2100 run kill n5, 2200 close");
    nodes = 3;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frames_follow_the_delay_and_end_at_their_number),
        cmocka_unit_test(a_change_waits_for_the_gap_between_frames_but_a_result_does_not),
        cmocka_unit_test(a_page_gets_its_details_at_once_and_escape_closes_it_after_a_pause),
        cmocka_unit_test(signals_repaint_suspend_or_end_it),
        cmocka_unit_test(keys_reach_the_source_and_the_screen),
        cmocka_unit_test(the_wheel_selects_only_while_the_mouse_is_on),
        cmocka_unit_test(digits_are_one_number_unless_there_is_a_pause),
        cmocka_unit_test(one_key_scrolls_back_after_many_beyond_the_end),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
