/* SPDX-License-Identifier: MIT
 *
 * A mistake is a command line that raftctl has not carried out because of how it is written: it
 * cannot be parsed, is not permitted, or names a node that the cluster has never had. Its exit code
 * looks like the failure that a test or a script may expect, so it is also reported to the test
 * (test_warnings.h) and to the parent process (supervisor/spawn.h).
 *
 * A test may try a name until the node or client exists. Such a line therefore opens an entry in
 * the test's ledger, which is closed when the name becomes valid.
 */
#ifndef RAFTCTL_MISTAKES_H
#define RAFTCTL_MISTAKES_H

#include "command/command.h"

/* Notes that this command has named a node or client that its cluster lacks. The name may be "". */
void mistakes_note_name(const struct call *call, const char *name);

/* Notes that the coming usage error is about the size of a value, which a test may well probe. */
void mistakes_note_limit(void);

/* Reports the mistake of the command line, if it has one. `complaint` is the error message that
 * belongs to the exit code; nullptr = there is none. */
void mistakes_report(const char *line, int code, const char *complaint);

/* Forgives the earlier uses of a client's name, which has just become valid. */
void mistakes_forgive_client(const struct call *call, const char *name);

/* Forgives the earlier uses of the nodes that the call's cluster has got since. */
void mistakes_forgive_nodes(const struct call *call);

#endif
