/* SPDX-License-Identifier: MIT
 *
 * A follower that is far behind gets old entries in several appends. The node reads these entries
 * from the log. A bug marked a newer request of the core as done when a read ended, so each append
 * had to wait for an election timeout. This test requires that all appends together take less than
 * one election timeout.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "story/play.h"

static void old_entries_are_sent_without_waiting_for_a_timer(void **state)
{
    (void)state;
    static const char story[] = "nodes 3 batch=10 tail=1 T=200ms\n"
                                "state n1 log=1x100\n"
                                "state n2 log=1x100\n"
                                "start n1,n2\n"
                                "run until leader=n1\n"
                                "run until n1 commit=101\n"
                                "start n3\n"
                                "run until n3 last=101 within=100ms\n";
    char message[256] = "";
    char *text = nullptr;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    assert_non_null(out);
    bool good = raft_story_play(story, out, message, sizeof message);
    (void)fclose(out); /* Closing a memory stream cannot fail. */
    if (!good) {
        print_error("%s\n%s", message, text);
    }
    free(text);
    assert_true(good);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_entries_are_sent_without_waiting_for_a_timer),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
