/* SPDX-License-Identifier: MIT
 *
 * The stacks of Go, Java and Python become one line for each thread.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "virtual/stacks.h"

#define GOROUTINE                                                                                  \
    "goroutine 7 gp=0x1 m=nil [sync.Mutex.Lock, 2 minutes]:\nsync.(*Mutex).Lock(...)\n"            \
    "\t/go/src/sync/mutex.go:90\n6.5840/raft.(*Raft).Start(0xc0, {0x1})\n"                         \
    "\t/my lab/raft/raft.go:12 +0x1f\ncreated by main.(*T).f\n\t/a/main.go:3 +0x1\n\n"

static const char dump[] = GOROUTINE GOROUTINE
    "\"main\" #1 prio=5\n   java.lang.Thread.State: BLOCKED (on object monitor)\n"
    "\tat java.lang.Object.wait(java.base@17/Object.java:338)\n\tat my.Node.vote(Node.java:40)\n\n"
    "Thread 0x7f (most recent call first):\n"
    "  File \"/usr/lib/python3.11/threading.py\", line 320 in wait\n"
    "  File \"/a/my.py\", line 5 in tick\n  File \"/a/my.py\", line 9 in <module>";

static const char *shorten(char *lines)
{
    static char text[4096];
    struct raft_virtual_stacks stacks = {.count = 0};
    while (lines != nullptr) {
        raft_virtual_stacks_read(&stacks, strsep(&lines, "\n"));
    }
    text[0] = '\0';
    raft_virtual_stacks_write(&stacks, 2, text, sizeof text);
    return text;
}

static void only_the_frames_of_the_user_stay(void **state)
{
    char copy[sizeof dump];
    (void)state;
    assert_string_equal(shorten(memcpy(copy, dump, sizeof dump)),
                        "n2 [sync.Mutex.Lock] Start raft.go:12 (2 threads)\n"
                        "n2 [BLOCKED] vote Node.java:40\nn2 tick my.py:5 < <module> my.py:9\n");
}

static void damaged_output_gives_whole_lines(void **state)
{
    struct raft_random random;
    (void)state;
    raft_random_seed(&random, 1);
    for (int round = 0; round < 2000; round++) {
        char copy[sizeof dump];
        memcpy(copy, dump, sizeof dump);
        for (int i = 0; i < round % 200; i++) {
            char byte = dump[raft_random_below(&random, sizeof dump - 1)];
            copy[raft_random_below(&random, sizeof dump - 1)] = byte;
        }
        const char *text = shorten(copy);
        assert_true(text[0] == '\0' || text[strlen(text) - 1] == '\n');
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_frames_of_the_user_stay),
        cmocka_unit_test(damaged_output_gives_whole_lines),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
