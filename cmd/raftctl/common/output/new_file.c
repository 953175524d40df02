/* SPDX-License-Identifier: MIT
 *
 * Creates a file that must not exist yet, for the dashboard's command `save`.
 */
#include "output/new_file.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

FILE *new_file(const char *path)
{
    char full[PATH_MAX];
    const char *home = getenv("HOME");
    if (strncmp(path, "~/", 2) != 0 || home == nullptr) {
        return fopen(path, "wxe");
    }

    int bytes = snprintf(full, sizeof full, "%s%s", home, path + 1);
    if (bytes < 0 || (size_t)bytes >= sizeof full) {
        errno = ENAMETOOLONG;
        return nullptr;
    }

    return fopen(full, "wxe");
}
