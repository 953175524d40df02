/* SPDX-License-Identifier: MIT
 *
 * Advice for options that users expect a command to have, but that it spells differently.
 */
#ifndef RAFTCTL_OPTION_ADVICE_H
#define RAFTCTL_OPTION_ADVICE_H

#include <stdbool.h>
#include <stddef.h>

/* Writes what to use in place of the first such option among the arguments of a command. Returns
 * false if there is none. */
bool option_advise(const char *command, int argc, char *const *argv, char *text, size_t bytes);

#endif
