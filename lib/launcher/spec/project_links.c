/* SPDX-License-Identifier: MIT */
/* Checks the names of a project's links, creates the links, and notices writes through them. */
#include "spec/project_links.h"

#include <errno.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/text.h"

enum { NAME_BYTES = RAFT_PROJECT_NAMES_BYTES };
enum { SURVEYED_MAX = 10000 }; /* entries below one link, which may be node_modules */

/* -- names ------------------------------------------------------------------------------------- */

bool raft_project_links_next(const char **names, char name[NAME_BYTES])
{
    if (**names == 0) {
        return false;
    }

    size_t bytes = strcspn(*names, ",");
    raft_text_format(name, NAME_BYTES, "%.*s", (int)bytes, *names);
    *names += bytes;
    if (**names == ',') {
        ++*names;
    }
    return true;
}

bool raft_project_links_clean(const char *path, char name[NAME_BYTES])
{
    name[0] = 0;
    if (path[0] == '/' || strlen(path) >= NAME_BYTES) {
        return false;
    }

    for (const char *at = path; *at != 0; at += strspn(at, "/")) {
        size_t bytes = strcspn(at, "/");
        if (bytes == 2 && raft_text_starts_with(at, "..")) {
            return false;
        }

        if (bytes != 1 || *at != '.') {
            raft_text_join(name, NAME_BYTES, "/", "%.*s", (int)bytes, at);
        }
        at += bytes;
    }
    return name[0] != 0;
}

static bool is_within(const char *path, const char *name)
{
    size_t bytes = strlen(name);
    return strncmp(path, name, bytes) == 0 && (path[bytes] == 0 || path[bytes] == '/');
}

bool raft_project_links_cover(const struct raft_project_links *links, const char *path)
{
    char name[NAME_BYTES];
    for (const char *rest = links->names; raft_project_links_next(&rest, name);) {
        if (is_within(path, name)) {
            return true;
        }
    }
    return false;
}

/* Adds a clean name, and drops those inside it. False: there is no room. */
static bool insert(struct raft_project_links *links, const char *added)
{
    char names[2 * NAME_BYTES] = "";
    char name[NAME_BYTES];
    uint32_t count = 1;
    for (const char *rest = links->names; raft_project_links_next(&rest, name);) {
        if (!is_within(name, added)) {
            raft_text_append(names, sizeof names, "%s,", name);
            count++;
        }
    }
    raft_text_append(names, sizeof names, "%s", added);

    if (count > RAFT_PROJECT_LINKS_MAX || strlen(names) >= sizeof links->names) {
        return false;
    }
    memcpy(links->names, names, strlen(names) + 1);
    return true;
}

static bool add_name(struct raft_project_links *links, const char *given, char *why,
                     size_t why_bytes)
{
    char name[NAME_BYTES];
    if (!raft_project_links_clean(given, name)) {
        raft_text_format(why, why_bytes,
                         "cannot link \"%s\": expected the relative path of a file or directory "
                         "inside %s, such as config.ini",
                         given, links->folder);
        return false;
    }

    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/%s", links->folder, name);
    if (access(path, F_OK) != 0) {
        raft_text_format(why, why_bytes, "cannot link %s: %s", path, strerror(errno));
        return false;
    }

    if (!raft_project_links_cover(links, name) && !insert(links, name)) {
        raft_text_format(why, why_bytes,
                         "cannot link %s: the limit is %d names with %d bytes in all; link a "
                         "directory instead of its files",
                         name, RAFT_PROJECT_LINKS_MAX, NAME_BYTES - 1);
        return false;
    }
    return true;
}

bool raft_project_links_add(struct raft_project_links *links, const char *folder, const char *names,
                            char *why, size_t why_bytes)
{
    char real[PATH_MAX];
    if (realpath(folder, real) == nullptr) {
        raft_text_format(why, why_bytes, "cannot use %s: %s", folder, strerror(errno));
        return false;
    }
    memcpy(links->folder, real, strlen(real) + 1);

    /* An empty list is refused as an empty name. */
    char name[NAME_BYTES] = "";
    (void)raft_project_links_next(&names, name);
    do {
        if (!add_name(links, name, why, why_bytes)) {
            return false;
        }
    } while (raft_project_links_next(&names, name));
    return true;
}

/* -- links ------------------------------------------------------------------------------------- */

/* Returns whether each parent of `path` that follows its first `bytes` is a directory or missing. A
 * link in the place of one must not be followed. */
static bool has_plain_parents(char *path, size_t bytes)
{
    for (char *at = path + bytes; (at = strchr(at + 1, '/')) != nullptr;) {
        struct stat about;
        *at = 0;
        bool is_taken = lstat(path, &about) == 0 && !S_ISDIR(about.st_mode);
        *at = '/';

        if (is_taken) {
            return false;
        }
    }
    return true;
}

bool raft_project_links_make(const struct raft_project_links *links, const char *node_folder,
                             char *why, size_t why_bytes)
{
    char name[NAME_BYTES];
    for (const char *rest = links->names; raft_project_links_next(&rest, name);) {
        char target[PATH_MAX];
        char path[PATH_MAX];
        raft_text_format(target, sizeof target, "%s/%s", links->folder, name);
        raft_text_format(path, sizeof path, "%s/%s", node_folder, name);

        /* A node would create a missing target in the project. */
        if (access(target, F_OK) != 0) {
            raft_text_format(why, why_bytes, "cannot link %s: %s", target, strerror(errno));
            return false;
        }

        if (!has_plain_parents(path, strlen(node_folder))) {
            continue;
        }

        raft_file_make_parents(path, 0700);
        if (symlink(target, path) != 0 && errno != EEXIST) {
            raft_text_format(why, why_bytes, "cannot create %s: %s", path, strerror(errno));
            return false;
        }
    }
    return true;
}

/* -- changes ----------------------------------------------------------------------------------- */

static uint64_t hash_tree(char *root)
{
    uint64_t sum = 0; /* The order of the entries must not matter. */
    FTS *walk =
        fts_open((char *[]){root, nullptr}, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, nullptr);
    if (walk == nullptr) {
        return sum;
    }

    FTSENT *entry;
    for (int count = 0; count < SURVEYED_MAX && (entry = fts_read(walk)) != nullptr;) {
        /* Python writes its cache beside the modules that it reads. */
        if (strcmp(entry->fts_name, "__pycache__") == 0) {
            (void)fts_set(walk, entry, FTS_SKIP); /* fails only for an invalid instruction */
            continue;
        }

        uint64_t hash = raft_hash_bytes(RAFT_HASH_SEED, entry->fts_path, entry->fts_pathlen);
        if (entry->fts_info == FTS_F) {
            const struct stat *about = entry->fts_statp;
            const int64_t facts[] = {about->st_size, about->st_mtim.tv_sec, about->st_mtim.tv_nsec};
            hash = raft_hash_bytes(hash, facts, sizeof facts);
        }
        sum += hash;
        count++;
    }

    fts_close(walk);
    return sum;
}

struct raft_project_state raft_project_links_survey(const struct raft_project_links *links)
{
    struct raft_project_state state = {.hashes = {0}};
    const char *rest = links->names;
    char name[NAME_BYTES];
    for (int i = 0; i < RAFT_PROJECT_LINKS_MAX && raft_project_links_next(&rest, name); i++) {
        char target[PATH_MAX];
        raft_text_format(target, sizeof target, "%s/%s", links->folder, name);
        state.hashes[i] = hash_tree(target);
    }
    return state;
}

bool raft_project_links_find_change(const struct raft_project_links *links,
                                    const struct raft_project_state *before, char name[NAME_BYTES])
{
    const struct raft_project_state now = raft_project_links_survey(links);
    const char *rest = links->names;
    for (int i = 0; i < RAFT_PROJECT_LINKS_MAX && raft_project_links_next(&rest, name); i++) {
        if (now.hashes[i] != before->hashes[i]) {
            return true;
        }
    }
    return false;
}
