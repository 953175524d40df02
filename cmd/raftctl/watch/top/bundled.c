/* SPDX-License-Identifier: MIT
 *
 * Extends a search path with a directory of the tarball (bundled.h).
 */
#include "top/bundled.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/text.h"
#include "children/node_program.h"

struct top_bundled top_bundled_add(const char *variable, const char *directory)
{
    char name[64];
    char path[PATH_MAX];
    raft_text_format(name, sizeof name, "../share/raftctl/%s", directory);
    if (!find_installed(name, path, sizeof path) || access(path, X_OK) != 0) {
        return (struct top_bundled){0};
    }

    const char *former = getenv(variable);
    const struct top_bundled bundled = {variable,
                                        former != nullptr ? raft_strdup(former) : nullptr};

    /* ncurses reads an empty entry as /etc/terminfo, which thus keeps its precedence. */
    char *value = nullptr;
    int bytes = asprintf(&value, "%s:%s", former != nullptr ? former : "", path);
    ASSERT(bytes > 0);
    setenv(variable, value, 1);
    free(value);
    return bundled;
}

void top_bundled_remove(struct top_bundled *bundled)
{
    if (bundled->former != nullptr) {
        setenv(bundled->variable, bundled->former, 1);
    } else if (bundled->variable != nullptr) {
        unsetenv(bundled->variable);
    }

    free(bundled->former);
    *bundled = (struct top_bundled){0};
}
