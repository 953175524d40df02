/* SPDX-License-Identifier: MIT */
/* The file is reached through /proc, because the programs under `exec` inherit no descriptor. */
#include "command/script_ledger.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NAME     "raftctl-script"
#define PATH_VARIABLE "RAFTCTL_RUN_LEDGER"
#define DATA_VARIABLE "RAFTCTL_RUN_DATA"

FILE *script_ledger_create(const struct call *call)
{
    char path[48];
    int fd = memfd_create(FILE_NAME, MFD_CLOEXEC);
    raft_text_format(path, sizeof path, "/proc/%d/fd/%d", getpid(), fd);

    /* The default mode would mark the ledger as incomplete. */
    FILE *stream = fd >= 0 && fchmod(fd, 0600) == 0 ? fdopen(fd, "r") : nullptr;
    if (stream == nullptr || setenv(PATH_VARIABLE, path, 1) != 0 ||
        setenv(DATA_VARIABLE, call->paths.datas, 1) != 0) {
        fatal(call, EXIT_FALSE, "cannot create the script's record: %s", strerror(errno));
    }
    return stream;
}

/* Returns nullptr outside a script. A process may outlive its script, whose pid is then reused. */
static const char *find_path(void)
{
    char target[64] = "";
    const char *path = getenv(PATH_VARIABLE);
    if (path == nullptr || readlink(path, target, sizeof target - 1) < 0) {
        return nullptr;
    }
    return strcmp(target, "/memfd:" FILE_NAME " (deleted)") == 0 ? path : nullptr;
}

bool script_ledger_lacks_cluster(const struct call *call)
{
    /* In another home, such as that of `raftctl test`, the name means another cluster. */
    const char *path = find_path();
    const char *datas = getenv(DATA_VARIABLE);
    if (path == nullptr || datas == nullptr || strcmp(datas, call->paths.datas) != 0) {
        return false;
    }

    struct raft_ledger ledger = raft_ledger_read(path);
    bool is_found = raft_ledger_find(&ledger, call->paths.name) != nullptr;
    raft_ledger_finish(&ledger);
    return !is_found;
}

void script_ledger_write(const struct raft_ledger_line *line)
{
    const char *path = find_path();
    if (path != nullptr) {
        (void)raft_ledger_write(path, line); /* It marks a failure itself. */
    }
}
