/* SPDX-License-Identifier: MIT
 *
 * Collects what a part of raftctl prints on stdout and stderr, and compares JSON with a text.
 */
#ifndef TESTS_UNIT_OUTPUT_FIXTURE_H
#define TESTS_UNIT_OUTPUT_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "command/command.h"

static char output[16384];
static FILE *output_former[2];

static inline void output_begin(void)
{
    memset(output, 0, sizeof output);
    output_former[0] = stdout;
    output_former[1] = stderr;
    stdout = stderr = fmemopen(output, sizeof output - 1, "w");
}

static inline void output_end(void)
{
    fclose(stdout);
    stdout = output_former[0];
    stderr = output_former[1];
}

/* A ' in `part` stands for a ". */
static inline void expect_part(const char *part, bool is_there)
{
    char wanted[1024];
    snprintf(wanted, sizeof wanted, "%s", part);
    for (char *at = strchr(wanted, '\''); at != nullptr; at = strchr(at, '\'')) {
        *at = '"';
    }
    if ((strstr(output, wanted) != nullptr) != is_there) {
        fail_msg("%s is %s:\n%s", wanted, is_there ? "missing in" : "in", output);
    }
}

static inline void expect_output(const char *part)
{
    expect_part(part, true);
}

/* Makes the JSON the output, and frees it. */
static inline void output_json(struct raft_json *json)
{
    output_begin();
    print_object(json);
    output_end();
}

#endif
