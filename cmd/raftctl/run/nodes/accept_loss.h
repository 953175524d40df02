/* SPDX-License-Identifier: MIT
 *
 * start --accept-loss: a node whose disk has lost entries waits until a leader sends them. If no
 * other node has them, it waits for ever, and a person must decide to go on without them.
 */
#ifndef RAFTCTL_ACCEPT_LOSS_H
#define RAFTCTL_ACCEPT_LOSS_H

#include "command/command.h"

/* Tells what the node of the first argument has lost, asks for confirmation, and makes its store
 * forget it. The node must be down. An error or a refusal is fatal. */
void accept_loss(struct call *call);

#endif
