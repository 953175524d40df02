/* SPDX-License-Identifier: MIT
 *
 * Shows long text in $PAGER. If stdout is not a terminal or no pager can be started, the text is
 * printed unchanged.
 */
#ifndef RAFTCTL_PAGER_H
#define RAFTCTL_PAGER_H

#include <stdio.h>

/* Shows a file from which nothing has been read yet. */
void pager_show(FILE *file);

/* Shows what `print` writes to stdout. */
void pager_show_output(void (*print)(void));

#endif
