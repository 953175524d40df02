/* SPDX-License-Identifier: MIT */
/* What the completion needs of `lab`. */
#ifndef RAFTCTL_CMD_LAB_H
#define RAFTCTL_CMD_LAB_H

#include "command/command.h"

/* Prints the number of each exercise, a tab and its title. */
void lab_print_names(struct call *call);

#endif
