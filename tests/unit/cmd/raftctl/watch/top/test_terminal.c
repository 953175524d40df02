/* SPDX-License-Identifier: MIT
 *
 * What raftctl writes to a terminal: the dashboard's screen, questions, and values with control
 * characters. Each part runs in a child process with a pseudo-terminal.
 */
#include <fcntl.h>
#include <locale.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "command/command.h"
#include "output/print.h"
#include "top/screen.h"

static char output[1 << 14];

/* Ends the child before the check for leaks. */
static void end_child(int code, void *context)
{
    (void)context;
    _exit(code);
}

/* Runs `part` on a terminal of 30 x 5 characters. Returns its exit code, and fills `output`. */
static int run_on_terminal(void (*part)(void), const char *type, const char *typed)
{
    int status = 0;
    size_t length = 0;
    int master = posix_openpt(O_RDWR | O_NOCTTY);
    assert_true(master >= 0 && grantpt(master) == 0 && unlockpt(master) == 0);
    int terminal = open(ptsname(master), O_RDWR | O_NOCTTY);
    assert_int_equal(ioctl(terminal, TIOCSWINSZ, &(struct winsize){.ws_row = 5, .ws_col = 30}), 0);
    assert_int_equal(write(master, typed, strlen(typed)), strlen(typed));
    assert_int_equal(fflush(nullptr), 0);
    pid_t pid = fork();
    if (pid == 0) {
        for (int fd = 0; fd <= STDERR_FILENO; fd++) {
            dup2(terminal, fd);
        }
        setsid(); /* A suspension must not reach other processes. */
        setenv("TERM", type, 1);
        on_exit(end_child, nullptr);
        part();
        fflush(stdout);
        _exit(0);
    }
    close(terminal);
    for (ssize_t got; (got = read(master, output + length, sizeof output - 1 - length)) > 0;) {
        length += (size_t)got;
    }
    output[length] = '\0';
    assert_int_equal(waitpid(pid, &status, 0), pid);
    close(master);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* The parts end with nullptr. */
static void expect_in_order(const char *const *parts)
{
    for (const char *at = output; *parts != nullptr; parts++) {
        const char *found = strstr(at, *parts);
        if (found == nullptr) {
            fail_msg("missing: %s", *parts + (**parts == '\033'));
            return;
        }
        at = found + strlen(*parts);
    }
}

static struct top_screen *open_screen(void)
{
    char why[200];
    struct top_screen *screen = top_screen_open(false, why, sizeof why);
    if (screen == nullptr) {
        _exit(1);
    }
    top_screen_mouse(screen, true);
    return screen;
}

static void copy_and_close(void)
{
    struct top_screen *screen = open_screen();
    top_screen_copy("n1");
    signal(SIGTSTP, SIG_IGN); /* So it only leaves the screen and comes back. */
    printf("suspended %d", top_screen_suspend(screen));
    top_screen_close(&screen);
}

static void abandon(void)
{
    (void)open_screen();
    top_screen_abandon();
}

#define PASTE "\033[?2004"
#define MOUSE "\033[?1000"

static void each_mode_is_off_whenever_the_shell_has_the_terminal(void **state)
{
    (void)state;
    assert_int_equal(run_on_terminal(copy_and_close, "xterm", ""), 0);
    expect_in_order((const char *[]){PASTE "h", MOUSE "h", "\033]52;c;bjE=\a", PASTE "l", MOUSE "l",
                                     PASTE "h", MOUSE "h", "suspended 0", PASTE "l", MOUSE "l",
                                     nullptr});
    assert_int_equal(run_on_terminal(abandon, "xterm", ""), 0);
    expect_in_order(
        (const char *[]){MOUSE "h", PASTE "l", MOUSE "l", "\033[?25h", "\033[?1049l", nullptr});
}

/* Draws the same frame three times. Only the last one is to be written anew. */
static void draw_frames(void)
{
    struct top_screen *screen = open_screen();
    struct top_frame frame = {.width = 0};
    int width = 0;
    int height = 0;
    top_screen_size(&width, &height);
    top_frame_reset(&frame, width, height);
    struct top_pen pen = top_pen_at(&frame, 0, 0);
    top_pen_format(&pen, TOP_RED, "%dx%d", width, height);
    top_pen_text(&pen, TOP_DIM, "dim");
    top_pen_text(&pen, TOP_REVERSE, "reverse");
    top_pen_text(&pen, TOP_BOLD, "bold");
    top_screen_draw(screen, &frame);
    top_screen_copy("1");
    top_screen_draw(screen, &frame);
    top_screen_copy("2");
    top_screen_resize(screen);
    frame.cursor_x = 20;
    frame.cursor_y = 3;
    top_screen_draw(screen, &frame);
}

static void a_frame_has_its_styles_and_is_written_again_only_after_a_resize(void **state)
{
    (void)state;
    assert_int_equal(run_on_terminal(draw_frames, "screen", ""), 0);
    expect_in_order((const char *[]){"\033[?25l", "\033[31m", "30x5", "2m", "dim", "7m", "reverse",
                                     "1m", "bold", "MQ==\a\033]52;c;Mg==", "\033[?25h", "30x5",
                                     "\033[4;21H", nullptr});
    assert_int_equal(run_on_terminal(draw_frames, "xterm-256color", ""), 0);
    expect_in_order((const char *[]){"5;196m", "30x5", "5;243m", "dim", nullptr});
}

static void draw_colours(void)
{
    struct top_screen *screen = open_screen();
    struct top_frame frame = {.width = 0};
    top_frame_reset(&frame, 30, 5);

    struct top_pen pen = top_pen_at(&frame, 0, 4);
    top_pen_text(&pen, TOP_YELLOW | TOP_BOLD, "warning");
    top_pen_text(&pen, TOP_GREEN | TOP_BOLD, "leader");
    top_pen_text(&pen, TOP_BLUE, "term");
    top_pen_text(&pen, TOP_CYAN, "key");
    top_screen_draw(screen, &frame);
    top_screen_close(&screen);

    unsetenv("COLORTERM");
    printf("%sstatus%s%s", print_colour(true, YELLOW), print_colour(true, BLUE),
           print_colour(true, CYAN));
}

static void xterm_and_its_unknown_successors_get_256_colours(void **state)
{
    static const char *const types[] = {"xterm", "xterm-kitty-without-an-entry"};
    (void)state;
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        assert_int_equal(run_on_terminal(draw_colours, types[i], ""), 0);
        expect_in_order((const char *[]){"5;130m", "warning", "5;130mstatus", nullptr});
    }
}

static void basic_colours_are_never_yellow_blue_cyan_or_bright(void **state)
{
    static const char *const unreadable[] = {"[33m", "[34m", "[36m", "[1m", ";1m"};
    (void)state;
    assert_int_equal(run_on_terminal(draw_colours, "screen", ""), 0);
    expect_in_order((const char *[]){"[35m", "warning", "[32m", "leader", "[35mstatus", nullptr});
    for (size_t i = 0; i < sizeof unreadable / sizeof unreadable[0]; i++) {
        assert_null(strstr(output, unreadable[i]));
    }
}

static void confirm(void)
{
    static const struct option_row rows[] = {FLAG_OPTION(0, "yes", ""), {.kind = OPTION_END}};
    static struct call call;
    options_add(&call.options, rows);
    call_confirm(&call, "Delete n%d?", 3);
}

static void only_y_confirms(void **state)
{
    static const char *const refusals[] = {"\n", "n\n", "no, y\n", "\004"};
    (void)state;
    assert_int_equal(run_on_terminal(confirm, "xterm", "y\n"), 0);
    assert_int_equal(run_on_terminal(confirm, "xterm", "Yes\n"), 0);
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        assert_int_equal(run_on_terminal(confirm, "xterm", refusals[i]), EXIT_REFUSED);
        expect_in_order((const char *[]){"Delete n3? [y/N] ", "nothing was changed", nullptr});
    }
}

static void print_values(void)
{
    print_value((struct raft_span){"a\033b\n\nc", 6}, false);
    print_value((struct raft_span){"\a", 1}, true);
}

static void a_value_keeps_its_lines_but_no_other_control_character(void **state)
{
    (void)state;
    assert_int_equal(run_on_terminal(print_values, "xterm", ""), 0);
    assert_string_equal(output, "a\\x1bb\r\n\r\nc\r\n\\x07");
}

static void move_bar(void)
{
    if (setlocale(LC_CTYPE, "C.UTF-8") == nullptr) {
        _exit(1);
    }

    struct top_screen *screen = open_screen();
    struct top_frame frame = {.utf8 = true};
    for (int x = 20; x > 18; x--) {
        top_frame_reset(&frame, 30, 5);
        static const char *const rows[] = {"above", "beside", "below", "far"};
        for (int y = 0; y < 4; y++) {
            struct top_pen pen = top_pen_at(&frame, 0, y);
            top_pen_text(&pen, TOP_PLAIN, rows[y]);
        }

        struct top_pen pen = top_pen_at(&frame, x, 1);
        top_pen_rune(&pen, TOP_PLAIN, U'█');
        top_screen_draw(screen, &frame);
    }
    top_screen_close(&screen);
}

/* xterm keeps the parts of a glyph that lie outside its cell, until their own cells are written. */
static void the_rows_around_a_bar_that_has_moved_are_written_again(void **state)
{
    (void)state;
    assert_int_equal(run_on_terminal(move_bar, "xterm", ""), 0);
    expect_in_order((const char *[]){"far", "above", "beside", "below", nullptr});
    assert_null(strstr(strstr(output, "far") + 1, "far"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_mode_is_off_whenever_the_shell_has_the_terminal),
        cmocka_unit_test(a_frame_has_its_styles_and_is_written_again_only_after_a_resize),
        cmocka_unit_test(xterm_and_its_unknown_successors_get_256_colours),
        cmocka_unit_test(basic_colours_are_never_yellow_blue_cyan_or_bright),
        cmocka_unit_test(the_rows_around_a_bar_that_has_moved_are_written_again),
        cmocka_unit_test(only_y_confirms),
        cmocka_unit_test(a_value_keeps_its_lines_but_no_other_control_character),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
