/* SPDX-License-Identifier: MIT
 *
 * Gets the details of a running cluster (details.h) from its nodes, over their control sockets.
 *
 * A request is sent without waiting, and its answer is taken when it has arrived. The runs of a log
 * are requested only if they do not follow from what is known, so a cluster without elections
 * causes no requests.
 */
#ifndef RAFTCTL_TOP_FETCHER_H
#define RAFTCTL_TOP_FETCHER_H

#include <poll.h>

#include "spec/paths.h"
#include "top/model.h"

struct top_fetcher;

/* The paths are borrowed. */
struct top_fetcher *top_fetcher_create(const struct raft_paths *paths);
void top_fetcher_destroy(struct top_fetcher **fetcher); /* nullptr is fine */

/* Fills model->details with what is known, and requests what the screen needs besides. */
void top_fetcher_read(struct top_fetcher *fetcher, const struct top_needs *needs,
                      struct top_model *model);

/* Receives answers. Returns true if one is complete; then call top_fetcher_read() again. */
bool top_fetcher_work(struct top_fetcher *fetcher);

/* Fills the descriptors to poll, at most RAFT_NODES_MAX; returns their number. */
size_t top_fetcher_fds(const struct top_fetcher *fetcher, struct pollfd *fds);

#endif
