/* SPDX-License-Identifier: MIT */
/* Shows the end of a node's log file as a page of the dashboard (declared in live.h). */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "top/live.h"

enum { LOG_TAIL_BYTES = 48 * 1024 };

void top_tail_show(const struct raft_paths *paths, raft_id id, struct top_model *model)
{
    char path[PATH_MAX];
    char title[TOP_TITLE_BYTES];
    char *bytes = raft_malloc(LOG_TAIL_BYTES);
    raft_paths_node_log(paths, id, path, sizeof path);
    snprintf(title, sizeof title, "log of n%u (follows new lines)", id);

    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t got = -1;
    if (fd >= 0) {
        off_t end = lseek(fd, 0, SEEK_END);
        got = pread(fd, bytes, LOG_TAIL_BYTES, end > LOG_TAIL_BYTES ? end - LOG_TAIL_BYTES : 0);
        close(fd);
    }

    if (got < 0) {
        got = snprintf(bytes, LOG_TAIL_BYTES, "cannot read %s: %s\n", path, strerror(errno));
    } else if (got == 0) {
        got = snprintf(bytes, LOG_TAIL_BYTES, "(empty: %s)\n", path);
    }

    top_model_show(model, title, bytes, (size_t)got);
    model->text.log_of = id;
    model->text.scroll = TOP_TEXT_BYTES; /* draw() in top.c limits it to the last page */
    free(bytes);
}
