/* SPDX-License-Identifier: MIT
 *
 * Makes programs with both sanitizers start and end faster; the tests start them many thousand
 * times.
 *
 * gcc calls AddressSanitizer with the list of the global variables of each source file, so that it
 * guards their ends. Four of five entries are constants of UBSan, which only UBSan reads. The
 * linker's --wrap sends the calls here, and these entries are left out.
 */
#include <stdbool.h>
#include <stddef.h>

/* An entry in version 8 of the sanitizer's interface. */
struct asan_global {
    const void *start;
    size_t bytes;
    size_t guarded_bytes;
    const char *name;
    const void *others[4];
};

void __asan_version_mismatch_check_v8(void);
void __real___asan_register_globals(const struct asan_global *globals, size_t count);
void __wrap___asan_register_globals(const struct asan_global *globals, size_t count);
void __wrap___asan_unregister_globals(const struct asan_global *globals, size_t count);

/* Not strncmp: the sanitizer checks each call of it, which is slow. */
static bool is_of_ubsan(const char *name)
{
    for (const char *prefix = "*.Lubsan_"; *prefix != '\0'; prefix++, name++) {
        if (*name != *prefix) {
            return false;
        }
    }
    return true;
}

void __wrap___asan_register_globals(const struct asan_global *globals, size_t count)
{
    __asan_version_mismatch_check_v8(); /* With another version the program does not link. */
    size_t first = 0;
    for (size_t i = 0; i <= count; i++) {
        if (i < count && !is_of_ubsan(globals[i].name)) {
            continue;
        }
        if (i > first) {
            __real___asan_register_globals(globals + first, i - first);
        }
        first = i + 1;
    }
}

/* Only a library that is unloaded must remove its guards. */
void __wrap___asan_unregister_globals(const struct asan_global *globals, size_t count)
{
    (void)globals;
    (void)count;
}
