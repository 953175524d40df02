/* SPDX-License-Identifier: MIT
 *
 * Finds the subject of a test: the program that its nodes run. `sim` calls subject_find() for a
 * search and for a story. `raftctl test` and the libraries for bats and pytest run `up` with
 * PROJECT_TESTS_VARIABLE, and `up` then calls it for them.
 *
 * RAFTCTL_CLUSTER and `use` select no subject, because neither the command line nor the directory
 * shows them.
 */
#ifndef RAFTCTL_CLUSTER_SUBJECT_H
#define RAFTCTL_CLUSTER_SUBJECT_H

#include "command/command.h"

/* The places that may name the subject. The first one that does so counts. */
enum subject_origin {
    SUBJECT_COMMAND_LINE, /* a PROGRAM, --file, --like or --lab */
    SUBJECT_CLUSTER,      /* an existing cluster that -c or the project's file names */
    SUBJECT_PROJECT,      /* the project's cluster file */
    SUBJECT_NONE
};

struct subject_query {
    const char *directory; /* of the test */
    bool creates_cluster;  /* then -c names the new cluster, and not a subject */
};

struct subject {
    enum subject_origin origin;

    /* The rest is set only for a cluster and a project. */
    char path[PATH_MAX];          /* the cluster file, or the cluster's stored description */
    const struct raft_spec *spec; /* valid until the next search; nullptr = the file is invalid */
};

/* The project's file is that of the working directory, else the nearest one in or above the test's
 * directory, else the nearest one above the working directory. If the subject is a cluster, the
 * call switches to that cluster. An ambiguous choice is fatal, and so is a program that only a
 * cluster outside the test knows. */
void subject_find(struct call *call, const struct subject_query *query, struct subject *subject);

bool subject_is_on_command_line(const struct call *call);

/* Returns whether a cluster or a project has nodes other than the built-in ones. An invalid file
 * may have them. */
bool subject_has_program(const struct subject *subject);

#endif
