/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard with curses, and restores the terminal also after a fatal signal.
 */
#include "top/screen.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <termios.h>
#include <unistd.h>
#include <wchar.h>

#define NCURSES_WIDECHAR 1
#include <curses.h>

#include "base/array.h"
#include "base/assert.h"
#include "output/palette.h"
#include "serializer/base64.h"
#include "top/bundled.h"

/* Modes of xterm: put brackets around pasted text. */
static const char paste_on[] = "\033[?2004h";
static const char paste_off[] = "\033[?2004l";
/* Report the buttons of the mouse, with numbers of any size. */
static const char mouse_on[] = "\033[?1000h\033[?1006h";
static const char mouse_off[] = "\033[?1006l\033[?1000l";

enum { RESTORE_BYTES = 256, GREY_PAIR = 7, INDEXED_COLOURS = 256, DIRECT_COLOURS = 1 << 24 };

/* Input within this time is read together: a sequence or pasted text may arrive in pieces. */
enum { TOGETHER_MS = 5, TOGETHER_BYTES = 64 };

struct top_screen {
    SCREEN *terminal;
    FILE *input; /* stdin, or /dev/tty when stdin is something else */
    bool colour;
    enum palette_model model; /* PALETTE_BASIC if there is no colour */
    bool redraws_all;         /* the next frame clears the terminal first */
    bool mouse;               /* the reports of the mouse are on */
    struct top_cell *drawn;   /* the cells of the last frame; owned */
    size_t drawn_room;
    int drawn_width;
    int drawn_height;
};

/* The colour of each curses pair. */
static const enum colour pair_colours[] = {
    [TOP_PLAIN] = PLAIN, [TOP_RED] = RED,         [TOP_GREEN] = GREEN, [TOP_YELLOW] = YELLOW,
    [TOP_BLUE] = BLUE,   [TOP_MAGENTA] = MAGENTA, [TOP_CYAN] = CYAN,   [GREY_PAIR] = DIM};

static const int fatal_signals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGQUIT, SIGSYS};

enum { FATAL_SIGNALS = sizeof fatal_signals / sizeof fatal_signals[0] };

/* What a signal handler needs to restore the terminal with async-signal-safe functions. */
static struct {
    volatile sig_atomic_t active;
    struct termios modes;
    size_t length;
    char bytes[RESTORE_BYTES];
    struct sigaction former[FATAL_SIGNALS]; /* a sanitizer may handle them too */
} restore;

/* Returns nullptr if the terminal has no such capability: tigetstr() returns -1 or nullptr then. */
static const char *find_capability(const char *name)
{
    const char *capability = tigetstr(name);
    return capability != (const char *)-1 ? capability : nullptr;
}

static void disarm_restore(void)
{
    restore.active = 0;
    for (size_t i = 0; i < FATAL_SIGNALS; i++) {
        (void)sigaction(fatal_signals[i], &restore.former[i], nullptr); /* It was valid before. */
    }
}

void top_screen_abandon(void)
{
    if (restore.active) {
        ssize_t wrote = write(STDOUT_FILENO, restore.bytes, restore.length);
        (void)wrote; /* The process dies now. */
        tcsetattr(STDOUT_FILENO, TCSANOW, &restore.modes);
        disarm_restore();
    }
}

/* Restores the terminal and the former handler. A signal that an instruction caused is raised again
 * when this function returns; others are raised here. */
static void restore_and_die(int number, siginfo_t *info, void *)
{
    top_screen_abandon();
    disarm_restore();
    if (info->si_code <= 0) { /* sent by a process, as with kill() or abort() */
        raise(number);
    }
}

static void add_to_restore(const char *sequence)
{
    size_t length = sequence ? strlen(sequence) : 0;
    if (length > 0 && restore.length + length <= sizeof restore.bytes) {
        memcpy(restore.bytes + restore.length, sequence, length);
        restore.length += length;
    }
}

/* Prepares restore_and_die() before the terminal is changed. */
static void arm_restore(void)
{
    restore.length = 0;
    add_to_restore(paste_off);
    add_to_restore(mouse_off);
    add_to_restore(find_capability("sgr0"));  /* plain text */
    add_to_restore(find_capability("cnorm")); /* visible cursor */
    add_to_restore(find_capability("rmcup")); /* the screen from before the start */

    restore.active = 1;
    struct sigaction action = {.sa_sigaction = restore_and_die, .sa_flags = SA_SIGINFO};
    sigemptyset(&action.sa_mask);
    for (size_t i = 0; i < FATAL_SIGNALS; i++) {
        (void)sigaction(fatal_signals[i], &action, &restore.former[i]); /* Valid: cannot fail. */
    }
}

static void set_colours(struct top_screen *screen)
{
    start_color();
    use_default_colors();

    /* Palettes of other sizes, such as 16 or 88, agree only on the basic colours. */
    if (COLORS == INDEXED_COLOURS) {
        screen->model = PALETTE_INDEXED;
    } else if (COLORS == DIRECT_COLOURS) {
        screen->model = PALETTE_DIRECT;
    }

    for (int pair = 1; pair <= GREY_PAIR; pair++) {
        init_extended_pair(pair, palette_number(screen->model, pair_colours[pair]),
                           PALETTE_DEFAULT);
    }
}

static void set_modes(struct top_screen *screen)
{
    raw();
    noecho();
    nonl();
    typeahead(-1); /* Waiting input does not interrupt an update. */

    if (screen->colour) {
        set_colours(screen);
    }
}

/* Turns the reports of paste and mouse on or off. A terminal without them ignores this. */
static void set_reports(const struct top_screen *screen, bool on)
{
    fputs(on ? paste_on : paste_off, stdout);
    if (screen->mouse) {
        fputs(on ? mouse_on : mouse_off, stdout);
    }
    fflush(stdout);
}

/* Starts curses with the best terminfo entry for a terminal type; nullptr if there is none. */
static SCREEN *start_curses(const char *type, FILE *input)
{
    static const char usual_type[] = "xterm-256color";

    /* xterm and PuTTY call themselves "xterm", whose entry lists only 8 of their 256 colours. */
    if (strcmp(type, "xterm") == 0) {
        SCREEN *terminal = newterm(usual_type, stdout, input);
        return terminal ? terminal : newterm(type, stdout, input);
    }

    /* ssh may pass on a type that this machine lacks. Such recent terminals emulate xterm. */
    SCREEN *terminal = newterm(type, stdout, input);
    return terminal ? terminal : newterm(usual_type, stdout, input);
}

/* False: the terminal type is unknown or unable to place the cursor. */
static bool open_terminal(struct top_screen *screen, char *message, size_t message_bytes)
{
    const char *type = getenv("TERM");
    const char *advice = "set TERM=xterm, or print one plain frame with: raftctl top | cat";

    if (!type || type[0] == '\0') {
        snprintf(message, message_bytes, "TERM is not set; %s", advice);
        return false;
    }

    struct top_bundled entries = top_bundled_add("TERMINFO_DIRS", "terminfo");
    screen->terminal = start_curses(type, screen->input);
    top_bundled_remove(&entries);
    if (!screen->terminal) {
        snprintf(message, message_bytes,
                 "no terminfo entry for '%.64s' or xterm-256color; install the terminfo database, "
                 "or print one plain frame with: raftctl top | cat",
                 type);
        return false;
    }

    if (!find_capability("cup")) {
        endwin();
        delscreen(screen->terminal);
        snprintf(message, message_bytes,
                 "terminal type '%.64s' does not support cursor positioning; %s", type, advice);
        return false;
    }

    return true;
}

struct top_screen *top_screen_open(bool no_colour, char *message, size_t message_bytes)
{
    struct top_screen *screen = raft_calloc(1, sizeof *screen);
    screen->input = isatty(STDIN_FILENO) ? stdin : fopen("/dev/tty", "re");
    bool is_open = screen->input && tcgetattr(STDOUT_FILENO, &restore.modes) == 0;
    if (!is_open) {
        snprintf(message, message_bytes, "cannot read keys: %s", strerror(errno));
    }

    if (!is_open || !open_terminal(screen, message, message_bytes)) {
        if (screen->input && screen->input != stdin) {
            fclose(screen->input);
        }
        free(screen);
        return nullptr;
    }

    arm_restore();
    screen->colour = !no_colour && has_colors();
    screen->redraws_all = true;
    set_modes(screen);

    set_reports(screen, true);
    return screen;
}

/* Returns the terminal to the shell. Without an alternate screen, as in GNU screen by default, the
 * frame stays visible and the shell continues on its last line, so that line is cleared. */
static void leave_curses(const struct top_screen *screen)
{
    set_reports(screen, false);
    move(LINES - 1, 0);
    clrtoeol();
    refresh();

    curs_set(1);
    endwin();
    fflush(stdout);
}

void top_screen_close(struct top_screen **screen)
{
    struct top_screen *closed = *screen;
    if (!closed) {
        return;
    }

    *screen = nullptr;
    leave_curses(closed);

    disarm_restore();
    delscreen(closed->terminal);
    if (closed->input != stdin) {
        fclose(closed->input);
    }
    free(closed->drawn);
    free(closed);
}

int top_screen_fd(const struct top_screen *screen)
{
    return fileno(screen->input);
}

void top_screen_size(int *width, int *height)
{
    struct winsize size = {0};
    bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
    *width = known ? size.ws_col : COLS;
    *height = known && size.ws_row > 0 ? size.ws_row : LINES;
}

void top_screen_resize(struct top_screen *screen)
{
    screen->redraws_all = true;
}

static attr_t choose_attributes(const struct top_screen *screen, uint8_t style)
{
    attr_t attributes = (style & TOP_BOLD ? A_BOLD : 0) | (style & TOP_REVERSE ? A_REVERSE : 0);
    if (screen->model != PALETTE_BASIC) {
        return attributes;
    }

    /* Many terminals brighten a basic colour in bold text, which makes it unreadable on white. */
    enum colour colour = pair_colours[style & TOP_COLOUR_MASK];
    if (screen->colour && palette_number(PALETTE_BASIC, colour) != PALETTE_DEFAULT) {
        attributes &= ~A_BOLD;
    }

    /* There is no basic grey. */
    return attributes | (style & TOP_DIM ? A_DIM : 0);
}

static void put_cell(const struct top_screen *screen, int x, int y, const struct top_cell *cell)
{
    if (cell->rune == 0) { /* The cell before it has a wide character. */
        return;
    }

    wchar_t text[TOP_CELL_ACCENTS + 2] = {(wchar_t)cell->rune};
    for (size_t i = 0; i < TOP_CELL_ACCENTS; i++) {
        text[1 + i] = (wchar_t)cell->accents[i];
    }

    short pair = screen->colour ? (short)(cell->style & TOP_COLOUR_MASK) : 0;
    if (pair == 0 && screen->model != PALETTE_BASIC && (cell->style & TOP_DIM)) {
        pair = GREY_PAIR;
    }

    cchar_t wide;
    setcchar(&wide, text, choose_attributes(screen, cell->style), pair, nullptr);
    mvadd_wch(y, x, &wide);
}

static bool are_equal(const struct top_cell *one, const struct top_cell *other, int count)
{
    for (int x = 0; x < count; x++) {
        if (one[x].rune != other[x].rune || one[x].style != other[x].style ||
            memcmp(one[x].accents, other[x].accents, sizeof one[x].accents) != 0) {
            return false;
        }
    }
    return true;
}

static bool has_blocks(const struct top_cell *row, int count)
{
    for (int x = 0; x < count; x++) {
        if (row[x].rune >= U'▁' && row[x].rune <= U'█') {
            return true;
        }
    }
    return false;
}

/* In some fonts, a block is larger than its cell, and xterm erases only the cell. A bar that moves
 * would leave its edges behind, so the rows in which it was are sent whole, with their neighbours.
 */
static void erase_edges_of_blocks(const struct top_screen *screen, int y)
{
    if (has_blocks(screen->drawn + (size_t)y * (size_t)screen->drawn_width, screen->drawn_width)) {
        int first = MAX(y - 1, 0);
        wredrawln(stdscr, first, MIN(y + 2, screen->drawn_height) - first);
    }
}

/* Passing a cell to ncurses costs more than drawing it into the frame, so unchanged rows are left
 * out. Of the others, ncurses sends only the cells that differ from what the terminal shows. */
static void put_rows(struct top_screen *screen, const struct top_frame *frame)
{
    size_t count = (size_t)frame->width * (size_t)frame->height;
    bool is_new = screen->redraws_all || frame->width != screen->drawn_width ||
                  frame->height != screen->drawn_height;
    if (is_new) {
        erase();
    }

    for (int y = 0; y < frame->height; y++) {
        const struct top_cell *row = top_frame_at(frame, 0, y);
        if (!is_new && are_equal(row, screen->drawn + (row - frame->cells), frame->width)) {
            continue;
        }

        if (!is_new) {
            erase_edges_of_blocks(screen, y);
        }

        move(y, 0);
        clrtoeol(); /* A wide character could otherwise blank its new neighbour. */
        for (int x = 0; x < frame->width; x++) {
            if (!are_equal(&row[x], &(struct top_cell){.rune = ' '}, 1)) {
                put_cell(screen, x, y, &row[x]);
            }
        }
    }

    screen->drawn =
        raft_array_reserve(screen->drawn, &screen->drawn_room, count, sizeof *screen->drawn);
    memcpy(screen->drawn, frame->cells, count * sizeof *screen->drawn);
    screen->drawn_width = frame->width;
    screen->drawn_height = frame->height;
}

void top_screen_draw(struct top_screen *screen, const struct top_frame *frame)
{
    int width = 0;
    int height = 0;
    top_screen_size(&width, &height);

    if (width != COLS || height != LINES) {
        resizeterm(height, width);
        screen->redraws_all = true;
    }

    put_rows(screen, frame);

    bool cursor = frame->cursor_x >= 0;
    curs_set(cursor ? 1 : 0);
    move(cursor ? frame->cursor_y : 0, cursor ? frame->cursor_x : 0);
    if (screen->redraws_all) {
        clearok(curscr, TRUE);
    }

    refresh();
    fflush(stdout);
    screen->redraws_all = false;
}

bool top_screen_read(struct top_screen *screen, uint8_t *bytes, size_t room, size_t *count)
{
    struct pollfd more = {.fd = fileno(screen->input), .events = POLLIN};
    *count = 0;

    do {
        ssize_t got = read(more.fd, bytes + *count, room - *count);
        if (got < 0 && (errno == EINTR || errno == EAGAIN)) {
            break;
        }
        if (got <= 0) {
            return *count > 0; /* The next call reports the end. */
        }

        *count += (size_t)got;
    } while (*count < TOGETHER_BYTES && *count < room && poll(&more, 1, TOGETHER_MS) > 0);
    return true;
}

/* Stops the process group as Ctrl-Z does. The kernel ignores SIGTSTP if no process of the session
 * could continue the group ("orphaned process group" in setpgid(2)); a shell without job control
 * starts its children with SIGTSTP ignored. */
static bool stop_group(void)
{
    struct sigaction action = {.sa_handler = SIG_DFL};
    struct sigaction former;
    sigset_t stop;
    sigset_t mask;
    sigset_t waiting;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTSTP);
    sigemptyset(&action.sa_mask);

    if (sigaction(SIGTSTP, nullptr, &former) != 0 || former.sa_handler == SIG_IGN) {
        return false;
    }

    (void)sigaction(SIGTSTP, &action, nullptr); /* Valid: cannot fail. */
    sigprocmask(SIG_UNBLOCK, &stop, &mask);
    kill(0, SIGTSTP);
    sigprocmask(SIG_SETMASK, &mask, nullptr);
    (void)sigaction(SIGTSTP, &former, nullptr); /* It was valid before. */

    /* The caller blocks SIGCONT: it is pending if the group was stopped and continued. */
    return sigpending(&waiting) == 0 && sigismember(&waiting, SIGCONT) == 1;
}

bool top_screen_suspend(struct top_screen *screen)
{
    leave_curses(screen);

    bool stopped = stop_group();

    set_reports(screen, true);
    screen->redraws_all = true;
    refresh();
    return stopped;
}

void top_screen_mouse(struct top_screen *screen, bool on)
{
    screen->mouse = on;
    fputs(on ? mouse_on : mouse_off, stdout);
    fflush(stdout);
}

void top_screen_copy(const char *text)
{
    char *code = raft_base64_text((struct raft_span){text, strlen(text)});
    printf("\033]52;c;%s\a", code);
    free(code);
    fflush(stdout);
}
