/* SPDX-License-Identifier: MIT
 *
 * What calls.c and model.c use in place of the C library, which raftshim lacks.
 */
#ifndef RAFT_DISK_SYSTEM_H
#define RAFT_DISK_SYSTEM_H

#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>

#include "disk/model.h"

/* CALL(name, ..) makes a system call; missing arguments are 0. */
#define CALL(...) CALL_5(__VA_ARGS__, 0, 0, 0, 0, 0)
#define CALL_5(name, a, b, c, d, e, ...)                                                           \
    raft_disk_system(SYS_##name, (long[6]){(long)(a), (long)(b), (long)(c), (long)(d), (long)(e)})

/* These two write at `to`, and return the new end. */
static inline char *add_text(char *to, const char *text)
{
    while ((*to = *text++) != 0) {
        to++;
    }
    return to;
}

static inline char *add_number(char *to, uint64_t number)
{
    char digits[24] = "";
    char *first = digits + sizeof digits - 1;
    do {
        *--first = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return add_text(to, first);
}

/* Returns the rest of the text; nullptr = it begins in another way. */
static inline const char *after_prefix(const char *text, const char *prefix)
{
    while (*prefix != 0 && *text == *prefix) {
        text++;
        prefix++;
    }
    return *prefix == 0 ? text : nullptr;
}

#endif
