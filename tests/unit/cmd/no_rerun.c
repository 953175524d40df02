/* SPDX-License-Identifier: MIT
 *
 * raftctl starts its helpers by executing /proc/self/exe, which in a unit test is the test program.
 * If no mock intercepts that, each copy would run all tests and start further copies.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

__attribute__((constructor)) static void refuse_to_run_as_raftctl(void)
{
    if (strcmp(program_invocation_name, "raftctl") == 0) {
        (void)fputs("a unit test was started as raftctl; mock the function that starts it\n",
                    stderr);
        _exit(126);
    }
}
