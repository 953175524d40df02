/* SPDX-License-Identifier: MIT
 *
 * Decides whether a command may write to a file that its command line names.
 *
 * Completion or a slip easily puts the name of a story or a test after an option such as --report.
 * So an output replaces only an empty file, or an earlier output of its kind, which it recognises
 * by its contents and never by its name. It never replaces an input of the command. Devices and
 * pipes are always allowed. Backups have a rule of their own (raftnode/former.c).
 */
#ifndef RAFTCTL_OUTPUT_FILE_H
#define RAFTCTL_OUTPUT_FILE_H

#include "command/command.h"

enum output_kind {
    OUTPUT_PAGE,
    OUTPUT_PICTURE,
    OUTPUT_TABLE,
    OUTPUT_FAILOVERS, /* the JSON of `bench failover` */
    OUTPUT_EVIDENCE,  /* of a failed check */
    OUTPUT_CHOICES,
    OUTPUT_TRACE, /* of a minimised run */
    OUTPUT_HISTORY
};

/* Ends the program if writing this kind of output would destroy a file. Call it before the work
 * begins. The path is an argument or an option's text of the call itself, or a name derived from
 * one; nullptr means that there is no output. */
void output_check(const struct call *call, const char *path, enum output_kind kind);

/* The same for the file of an option, if it is given. */
void output_check_option(const struct call *call, const char *option, enum output_kind kind);

/* Checks only the kind of the file, for a command whose arguments are keys and not files. */
void output_check_kind(const struct call *call, const char *path, enum output_kind kind);

/* Checks a page like output_check(), and also refuses a name that asks for another format, such as
 * run.pdf. The message offers .html and `others`, such as " .svg .json". */
void output_check_page(const struct call *call, const char *path, const char *others);

#endif
