/* SPDX-License-Identifier: MIT
 *
 * What all phases of a run of `chaos` use: its times, its commands and its checks.
 */
#ifndef RAFTCTL_CHAOS_WATCH_H
#define RAFTCTL_CHAOS_WATCH_H

#include "chaos/chaos_report.h"

enum { CHAOS_STILL_MS = 60 * 1000 }; /* the least default of --timeout */

uint64_t chaos_now_ms(const struct chaos *chaos);
/* The election timeout of the nodes. It takes longer if the cluster's clock is slow. */
uint64_t chaos_timeout_ms(const struct chaos *chaos);
/* How long the healed cluster may stand still. */
uint64_t chaos_patience_ms(const struct chaos *chaos);

/* Runs a command and prints it. */
int chaos_act(struct chaos *chaos, const char *text);
/* The same for a fault, which counts if it was made. */
int chaos_make(struct chaos *chaos, enum chaos_kind kind, const char *text);
void chaos_tell_clients(struct chaos *chaos, void (*change)(struct chaos_answers *answers));

/* Complains of a node that is down, but not by a command. */
int chaos_look_for_deaths(const struct chaos *chaos);
/* Waits briefly, and runs all checks. Returns an exit code. */
int chaos_watch(struct chaos *chaos);

#endif
