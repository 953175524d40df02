/* SPDX-License-Identifier: MIT
 *
 * With leak_check.c, a leak still fails a program, and memory that a global variable points to is
 * still no leak.
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SLOTS = 1 << 20, EXIT_CODE = 7 };

/* The plain build has no such function. */
[[gnu::weak]] void set_report_path(const char *) __asm__("__sanitizer_set_report_path");

static void *volatile slots[SLOTS];
static size_t block_bytes;
static bool is_kept;

/* This runs in a thread, so that no copy of a pointer remains on a live stack. */
static void *allocate(void *)
{
    for (size_t i = 0; i < SLOTS; i += SLOTS / 3) {
        slots[i] = malloc(block_bytes);
    }

    if (!is_kept) {
        slots[SLOTS / 3] = nullptr;
    }
    return nullptr;
}

/* Returns whether a child that allocates such blocks ends with its own exit code. */
static bool exits_normally(size_t bytes, bool keeps)
{
    block_bytes = bytes;
    is_kept = keeps;

    pid_t child = fork();
    if (child == 0) {
        /* The runner must not find this report. */
        set_report_path("stderr");
        (void)dup2(open("/dev/null", O_WRONLY), STDERR_FILENO);
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){});

        pthread_t thread;
        if (pthread_create(&thread, nullptr, allocate, nullptr) == 0) {
            (void)pthread_join(thread, nullptr);
        }
        exit(EXIT_CODE);
    }

    int status = 0;
    return waitpid(child, &status, 0) == child && WIFEXITED(status) &&
           WEXITSTATUS(status) == EXIT_CODE;
}

int main(void)
{
    static const size_t sizes[] = {24, 1 << 20}; /* The sanitizer has two allocators. */
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        if (!exits_normally(sizes[i], true)) {
            fprintf(stderr, "a reachable block of %zu bytes was reported\n", sizes[i]);
            return 1;
        }

        if (exits_normally(sizes[i], false)) {
            fprintf(stderr, "a leak of %zu bytes was not reported\n", sizes[i]);
            return 1;
        }
    }
    return 0;
}
