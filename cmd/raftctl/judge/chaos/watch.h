/* SPDX-License-Identifier: MIT
 *
 * Watches the cluster during `chaos`: safety checks, answers of clients, deaths and freezes.
 */
#ifndef RAFTCTL_CHAOS_WATCH_H
#define RAFTCTL_CHAOS_WATCH_H

#include "chaos/run.h"

/* Complains of the crashes and violations in the run's period. Returns an exit code. */
int chaos_read_period(struct chaos *chaos);
/* Waits briefly, and runs all checks. Returns an exit code. */
int chaos_watch(struct chaos *chaos);

/* Returns EXIT_INCONCLUSIVE if the healed cluster is frozen. Warns of an earlier freeze, once. */
int chaos_look_for_freeze(struct chaos *chaos);

/* Fails the run for what a client has seen, `ms` after the clients' start. `words` is the rule. */
void chaos_accuse(struct chaos *chaos, const char *text, const char *words, const char *causes,
                  uint64_t ms);

/* A run may go on after a wrong answer, to count its lost writes. At the end,
 * this fails it for that answer if no write was lost. Returns the exit code that replaces `code`.
 */
int chaos_judge_deferred(struct chaos *chaos, int code);

#endif
