/* SPDX-License-Identifier: MIT
 *
 * Disk faults for the process of a node. They need a supervisor and the setting disk_faults.
 */
#ifndef RAFTNODE_TRACED_H
#define RAFTNODE_TRACED_H

#include "disk/tracer.h"
#include "parts.h"

/* Call it before the node's folder is used. Without disk faults *tracer is nullptr. */
enum raft_error open_disk_tracer(const struct node_options *options, struct parts *parts,
                                 struct raft_disk_tracer **tracer);

/* The same for our Raft: also starts a tracer for this thread and the threads that it starts. */
enum raft_error trace_this_thread(const struct node_options *options, struct parts *parts);

/* Calls serve() on a thread that trace_this_thread() may trace, and returns its exit code. */
typedef int serve_node(struct node_options *options, prepare_node prepare);
int serve_traceably(serve_node *serve, struct node_options *options, prepare_node prepare,
                    struct parts *parts);

#endif
