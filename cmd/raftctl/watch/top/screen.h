/* SPDX-License-Identifier: MIT
 *
 * Shows frames on a terminal and reads its input. The only user of curses.
 *
 * It writes only cells that changed. top_screen_close restores the terminal, and so do the fatal
 * signals (SIGSEGV, SIGABRT ..) before the process dies. There is one screen in a process.
 */
#ifndef RAFTCTL_TOP_SCREEN_H
#define RAFTCTL_TOP_SCREEN_H

#include "top/frame.h"

struct top_screen;

/* Opens the terminal of stdin and stdout. nullptr: message contains the reason. */
struct top_screen *top_screen_open(bool no_colour, char *message, size_t message_bytes);

/* Restores the terminal. nullptr is fine. */
void top_screen_close(struct top_screen **screen);

/* Restores the terminal of any open screen. Only _exit() may follow. */
void top_screen_abandon(void);

int top_screen_fd(const struct top_screen *screen);

void top_screen_size(int *width, int *height);

/* Redraws the whole screen with the next frame. */
void top_screen_resize(struct top_screen *screen);

void top_screen_draw(struct top_screen *screen, const struct top_frame *frame);

/* Reads input after poll(2) has reported it. False: the terminal is gone. */
[[nodiscard]] bool top_screen_read(struct top_screen *screen, uint8_t *bytes, size_t room,
                                   size_t *count);

/* Ctrl-Z: restores the terminal and stops the process group until a shell continues it. False: no
 * shell could continue it, so it was not stopped. */
bool top_screen_suspend(struct top_screen *screen);

/* Turns the reports of the mouse on or off. */
void top_screen_mouse(struct top_screen *screen, bool on);

/* Asks the terminal to copy text to the clipboard (OSC 52). Many terminals silently refuse. */
void top_screen_copy(const char *text);

#endif
