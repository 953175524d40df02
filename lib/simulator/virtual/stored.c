/* SPDX-License-Identifier: MIT */
/* Tells the files that a node has stored from those that its recipe or start script gave it. */
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "virtual/parts.h"

/* nftw() passes no context. */
static thread_local struct {
    const struct raft_command *command;
    size_t folder_bytes;
} walk;

static char *read_file(const char *path, size_t bytes)
{
    char *data = raft_calloc(bytes + 1, 1);
    (void)raft_file_read(path, data, bytes + 1); /* What cannot be read stays zeros. */
    return data;
}

static bool has_content(const char *path, size_t bytes, const char *content)
{
    char *data = read_file(path, bytes);
    bool is_same = memcmp(data, content, bytes) == 0;
    free(data);
    return is_same;
}

static bool is_from_recipe(const char *path, size_t bytes)
{
    for (char *const *file = walk.command->files; file != nullptr && *file != nullptr; file += 2) {
        char given[PATH_MAX];
        raft_text_format(given, sizeof given, "%.*s/%s", (int)walk.folder_bytes, path, file[0]);
        if (raft_file_is_same(given, path)) {
            return strlen(file[1]) == bytes && has_content(path, bytes, file[1]);
        }
    }
    return false;
}

static bool is_from_script(const char *path, size_t bytes)
{
    char given[PATH_MAX];
    struct stat about;
    raft_text_format(given, sizeof given, "%s%s", walk.command->first_files,
                     path + walk.folder_bytes);
    if (walk.command->first_files[0] == 0 || stat(given, &about) != 0 ||
        (size_t)about.st_size != bytes) {
        return false;
    }

    char *content = read_file(given, bytes);
    bool is_same = has_content(path, bytes, content);
    free(content);
    return is_same;
}

static int is_stored(const char *path, const struct stat *about, int kind, struct FTW *)
{
    size_t bytes = (size_t)about->st_size;
    return kind == FTW_F && bytes > 0 && !is_from_recipe(path, bytes) &&
           !is_from_script(path, bytes);
}

bool raft_command_has_stored(const struct raft_command *command, const char *folder)
{
    walk.command = command;
    walk.folder_bytes = strlen(folder);
    return nftw(folder, is_stored, 8, FTW_PHYS | FTW_MOUNT) == 1;
}
