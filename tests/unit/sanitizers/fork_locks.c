/* SPDX-License-Identifier: MIT
 *
 * Makes fork() cheaper in a sanitized test program that has no threads.
 *
 * AddressSanitizer registers handlers with pthread_atfork() that lock and unlock a million buckets
 * of its table of stack traces, so both processes copy the whole table. These locks only keep other
 * threads out. All other handlers are registered unchanged.
 */
#include <dlfcn.h>
#include <sys/single_threaded.h>

typedef void handler(void);
typedef int register_function(handler *before, handler *in_parent, handler *in_child, void *owner);

/* This is the function of glibc that pthread_atfork() calls. */
register_function register_handlers __asm__("__register_atfork");

static handler *lock;
static handler *unlock_in_parent;
static handler *unlock_in_child;
static thread_local bool is_locked;

static void begin_fork(void)
{
    is_locked = !__libc_single_threaded;
    if (is_locked) {
        lock();
    }
}

static void end_fork_in_parent(void)
{
    if (is_locked) {
        unlock_in_parent();
    }
}

static void end_fork_in_child(void)
{
    if (is_locked) {
        unlock_in_child();
    }
}

static bool is_in_sanitizer(const void *address)
{
    Dl_info object;
    Dl_info sanitizer;
    return dladdr(address, &object) != 0 &&
           dladdr(dlsym(RTLD_NEXT, "__asan_init"), &sanitizer) != 0 &&
           object.dli_fbase == sanitizer.dli_fbase;
}

int register_handlers(handler *before, handler *in_parent, handler *in_child, void *owner)
{
    register_function *original = nullptr;
    *(void **)&original = dlsym(RTLD_NEXT, "__register_atfork");
    if (lock != nullptr || !is_in_sanitizer(owner)) {
        return original(before, in_parent, in_child, owner);
    }

    lock = before;
    unlock_in_parent = in_parent;
    unlock_in_child = in_child;
    return original(begin_fork, end_fork_in_parent, end_fork_in_child, owner);
}
