/* SPDX-License-Identifier: MIT
 *
 * raftctl: prepares the process, and runs its command line.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "advice/advice.h"
#include "base/assert.h"
#include "base/standard_fds.h"
#include "command_line.h"
#include "supervisor/spawn.h"
#include "test/home.h"

static void end_by_assert(const char *file, int line, const char *text);

int main(int argc, char **argv)
{
    static struct call call; /* static: it still holds a command's memory when the program ends */
    raft_standard_fds_open();
    (void)raft_assert_set_hook(end_by_assert);
    raft_spawn_below_init(); /* As PID 1 of a container, goes on in a child process. */
    test_home_rejoin();
    call.starts_test = argc > 0 && strcmp(argv[0], PROGRAM_OF_TEST) == 0;
    ending_prepare(&call, argc - 1, argv + 1, &advice_advisor);

    /* Removes the owner's bits from the umask: new files must be usable by this user. */
    umask(umask(077) & 077);

    /* A closed pipe or a file size limit makes a write fail instead of ending the program. */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN);

    end_program(command_line_run(&call, argc - 1, argv + 1));
}

static void end_by_assert(const char *file, int line, const char *text)
{
    end_without_memory(text);
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, text);
    abort();
}
