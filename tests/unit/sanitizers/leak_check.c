/* SPDX-License-Identifier: MIT
 *
 * Checks a sanitized test program for leaks when it exits.
 *
 * By default LeakSanitizer searches all global variables for pointers. That takes longer than most
 * tests, because raft_all has 80 MB of static buffers. A page that the process has never touched
 * cannot point into the heap, so only the other pages are searched. Omitting a page can never hide
 * a leak.
 */
#include <fcntl.h>
#include <link.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

enum { PAGES_AT_ONCE = 512 };

/* The bits "present" and "swapped" of an entry in proc_pid_pagemap(5). */
static const uint64_t touched = 3ULL << 62;

const char *default_options(void) __asm__("__lsan_default_options");
void register_root(uintptr_t first, size_t bytes) __asm__("__lsan_register_root_region");
void check_leaks(void) __asm__("__lsan_do_leak_check");

const char *default_options(void)
{
    return "use_globals=0";
}

/* Registers the touched pages in [first, end), or all of them if the kernel does not list them. */
static void register_touched(int pagemap, uintptr_t first, uintptr_t end)
{
    const size_t page_bytes = (size_t)getpagesize();
    uint64_t pages[PAGES_AT_ONCE];
    uintptr_t run = first; /* the start of the touched pages that precede `at` */

    for (uintptr_t at = first, i = 0; at < end; i = (i + 1) % PAGES_AT_ONCE) {
        off_t offset = (off_t)(at / page_bytes * sizeof *pages);
        if (i == 0 && pread(pagemap, pages, sizeof pages, offset) != (ssize_t)sizeof pages) {
            break;
        }

        uintptr_t next = MIN(end, (at / page_bytes + 1) * page_bytes);
        if ((pages[i] & touched) == 0) {
            if (run < at) {
                register_root(run, at - run);
            }
            run = next;
        }
        at = next;
    }

    if (run < end) {
        register_root(run, end - run);
    }
}

static int register_object(struct dl_phdr_info *object, size_t, void *context)
{
    const int *pagemap = context;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        if (segment->p_type == PT_LOAD && (segment->p_flags & PF_W) != 0) {
            uintptr_t first = object->dlpi_addr + segment->p_vaddr;
            register_touched(*pagemap, first, first + segment->p_memsz);
        }
    }
    return 0;
}

/* The destructors that _exit() omits would only clear the shadow memory of the same buffers. */
static void check_and_exit(int status, void *)
{
    (void)fflush(nullptr);

    int pagemap = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
    (void)dl_iterate_phdr(register_object, &pagemap);
    check_leaks();
    _exit(status);
}

/* Handlers run in reverse order, so this one follows all that the program registers. */
[[gnu::constructor]] static void check_at_exit(void)
{
    if (on_exit(check_and_exit, nullptr) != 0) {
        abort();
    }
}
