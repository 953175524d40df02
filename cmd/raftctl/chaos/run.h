/* SPDX-License-Identifier: MIT
 *
 * What all phases of a run of `chaos` use: its times, its commands and its checks.
 */
#ifndef RAFTCTL_CHAOS_RUN_H
#define RAFTCTL_CHAOS_RUN_H

#include "chaos/report.h"
#include "faults/line.h"

enum { CHAOS_PATIENCE_MS = 60 * 1000 }; /* the least default of --timeout */

uint64_t chaos_now_ms(const struct chaos *chaos); /* since the run began */
/* Returns the election timeout in real time. It is longer if the cluster's clock is slow. */
uint64_t chaos_timeout_ms(const struct chaos *chaos);
/* Returns how long the healed cluster may make no progress. */
uint64_t chaos_patience_ms(const struct chaos *chaos);

/* Runs a command and prints it. */
int chaos_act(struct chaos *chaos, const char *text);
/* Its two parts. */
void chaos_print_step(const struct chaos *chaos, const char *text);
int chaos_run_step(struct chaos *chaos, const char *text);
/* The same for a command that makes a fault. Counts the fault if the command succeeds. */
int chaos_make(struct chaos *chaos, const struct raft_fault_line *line);
/* Calls `change` under the lock of the clients, if there are clients. */
void chaos_tell_clients(struct chaos *chaos, void (*change)(struct chaos_answers *answers));

/* Fails the run for what a client has seen, `ms` after the clients' start. `words` is the rule. */
void chaos_accuse(struct chaos *chaos, const char *text, const char *words, const char *causes,
                  uint64_t ms);

/* Returns why the rest of a run is left out: for this exit code, or for a signal if it is 0. */
const char *chaos_explain_end(int code);

/* Complains if a node has died, and no command caused that. Returns an exit code. */
int chaos_look_for_deaths(const struct chaos *chaos);
/* Waits briefly, and runs all checks. Returns an exit code. */
int chaos_watch(struct chaos *chaos);

/* Returns EXIT_INCONCLUSIVE if the healed cluster is frozen. Warns of an earlier freeze, once. */
int chaos_look_for_freeze(struct chaos *chaos);

#endif
