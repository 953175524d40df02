/* SPDX-License-Identifier: MIT
 *
 * Lets the dashboard use the terminfo entries and the UTF-8 locale that the tarball contains in
 * share/raftctl. Other installations use only those of the system.
 *
 * ncurses and glibc take their search paths only from the environment. The processes that the
 * dashboard starts must not inherit these paths, so each one is extended only for a moment.
 */
#ifndef RAFTCTL_TOP_BUNDLED_H
#define RAFTCTL_TOP_BUNDLED_H

struct top_bundled {
    const char *variable; /* nullptr if the environment is unchanged */
    char *former;         /* its value; nullptr if it was not set */
};

/* Appends share/raftctl/`directory`, if it exists, to the search path in this variable. */
struct top_bundled top_bundled_add(const char *variable, const char *directory);

/* Restores the variable. */
void top_bundled_remove(struct top_bundled *bundled);

#endif
