/* SPDX-License-Identifier: MIT
 *
 * `get --prefix`: reads all pages of a listing (app/kv_list.h), and prints them sorted by key.
 */
#ifndef RAFTCTL_LIST_KEYS_H
#define RAFTCTL_LIST_KEYS_H

#include "command/command.h"

/* Lists the keys that start with the call's argument. Returns the exit code. */
int list_keys(struct call *call);

#endif
