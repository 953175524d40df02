/* SPDX-License-Identifier: MIT
 *
 * An empty file tells later processes that the `setup` of a recipe has succeeded. Each socket
 * server has one in its own folder, so it vanishes with the server's data. Embedded nodes have one
 * in the folder that they share, which is how the other nodes learn of it.
 */
#ifndef RAFT_PROBE_MARKER_H
#define RAFT_PROBE_MARKER_H

/* Returns whether the folder has the marker. With is_set_up, first creates the folder and the
 * marker, durably. If that fails, a later start repeats `setup`. */
bool raft_probe_mark_setup(const char *folder, bool is_set_up);

#endif
