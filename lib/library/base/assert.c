/* SPDX-License-Identifier: MIT */
/* Handles failed assertions and failed allocations. */
#include "base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void print_and_abort(const char *file, int line, const char *text);

static raft_assert_hook assert_hook = print_and_abort;

raft_assert_hook raft_assert_set_hook(raft_assert_hook hook)
{
    raft_assert_hook former = assert_hook;
    assert_hook = hook == nullptr ? print_and_abort : hook;
    return former;
}

/* Guesses from errno and the text of the condition. malloc(), mmap() and the calls that open a
 * descriptor set errno. Their callers assert "data != nullptr", "data != MAP_FAILED" or "fd >= 0".
 */
const char *raft_assert_lack(const char *text)
{
    bool is_pointer =
        strstr(text, "!= nullptr") != nullptr || strstr(text, "!= MAP_FAILED") != nullptr;
    if (errno == ENOMEM && is_pointer) {
        return "out of memory";
    }

    if ((errno == EMFILE || errno == ENFILE) && (is_pointer || strstr(text, ">= 0") != nullptr)) {
        return "too many open files (see ulimit -n)";
    }

    return nullptr;
}

[[noreturn]] void raft_assert_fail(const char *file, int line, const char *text)
{
    assert_hook(file, line, text);
    abort(); /* A hook must not return. */
}

static void *check_memory(void *memory)
{
    ASSERT(memory != nullptr);
    return memory;
}

void *raft_malloc(size_t bytes)
{
    return check_memory(malloc(bytes));
}

void *raft_calloc(size_t count, size_t item_bytes)
{
    return check_memory(calloc(count, item_bytes));
}

char *raft_strdup(const char *text)
{
    return check_memory(strdup(text));
}

static void print_and_abort(const char *file, int line, const char *text)
{
    /* An embedded node has no other hook, so its user reads this line. */
    const char *lack = raft_assert_lack(text);
    if (lack != nullptr) {
        fprintf(stderr, "%s:%d: %s (assertion failed: %s)\n", file, line, lack, text);
    } else {
        fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, text);
    }

    fflush(stderr);
    abort();
}
