/* SPDX-License-Identifier: MIT
 *
 * ASSERT checks our own state, also in release builds. It is never used on input (a datagram, a
 * file, an argument): bad input is refused or dropped. A failed assertion calls the hook, which by
 * default prints one line to stderr and aborts.
 */
#ifndef RAFT_BASE_ASSERT_H
#define RAFT_BASE_ASSERT_H

#include <stddef.h>

/* Called with the place and the text of a failed assertion; must not return. */
typedef void (*raft_assert_hook)(const char *file, int line, const char *text);

/* Replaces the hook (nullptr restores the default) and returns the former one. */
raft_assert_hook raft_assert_set_hook(raft_assert_hook hook);

/* Returns a message if the assertion with this text failed because the system had no more memory or
 * descriptors; nullptr for a bug. It reads errno. */
const char *raft_assert_lack(const char *text);

/* It is cold, to keep the calls out of hot code. */
[[noreturn, gnu::cold]] void raft_assert_fail(const char *file, int line, const char *text);

/* As malloc(), calloc() and strdup(), but a lack of memory is a failed assertion. */
[[gnu::malloc, gnu::returns_nonnull]] void *raft_malloc(size_t bytes);
[[gnu::malloc, gnu::returns_nonnull]] void *raft_calloc(size_t count, size_t item_bytes);
[[gnu::malloc, gnu::returns_nonnull]] char *raft_strdup(const char *text);

#ifdef RAFT_ASSERTS_OFF /* For coverage: the branch of a failed assertion never runs. */
#define ASSERT(condition) ((void)sizeof(condition))
#else
#define ASSERT(condition) ((condition) ? (void)0 : raft_assert_fail(__FILE__, __LINE__, #condition))
#endif

#endif
