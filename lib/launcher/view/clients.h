/* SPDX-License-Identifier: MIT
 *
 * Describes the named clients of a view (faults/clients.h), for `status` and the dashboard.
 */
#ifndef RAFT_VIEW_CLIENTS_H
#define RAFT_VIEW_CLIENTS_H

#include "view/view.h"

/* Writes "app (f1 isolate app), job"; "" without clients. Those with a fault come first. Returns
 * whether there is such a one. */
bool raft_view_clients_text(const struct raft_view *view, char *text, size_t bytes);

#endif
