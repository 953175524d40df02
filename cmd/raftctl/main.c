/* SPDX-License-Identifier: MIT
 *
 * raftctl: prepares the process, and runs its command line.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "command_line.h"
#include "supervisor/spawn.h"

static void end_by_assert(const char *file, int line, const char *text);

/* Opens /dev/null for each standard descriptor that the caller has closed. Otherwise a file could
 * get that number, and messages would be written into it. */
static void open_standard_descriptors(void)
{
    int fd = open("/dev/null", O_RDWR);
    while (fd >= 0 && fd < STDERR_FILENO) {
        fd = open("/dev/null", O_RDWR);
    }
    if (fd > STDERR_FILENO) {
        close(fd);
    }
}

int main(int argc, char **argv)
{
    static struct call call; /* static: it still holds a command's memory when the program ends */
    open_standard_descriptors();
    (void)raft_assert_set_hook(end_by_assert);
    raft_spawn_below_init(); /* As PID 1 of a container, goes on in a child process. */
    ending_prepare(&call, argc - 1, argv + 1);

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
