/* SPDX-License-Identifier: MIT
 *
 * Chooses the key of a node that has no supervisor. A node of `raftnode CONFIG INDEX` runs only on
 * loopback, and its file has no field for a key. So all such nodes of a user share one, which the
 * first of them creates.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "comms/cipher.h"
#include "comms/key.h"
#include "parts.h"

enum { PATH_BYTES = 64 };

/* The file gets its name when it is complete. If several nodes do this at once, the first wins. */
static void create_key(const char *path)
{
    char part[PATH_BYTES + sizeof ".XXXXXX"];
    raft_text_format(part, sizeof part, "%s.XXXXXX", path);
    int fd = mkostemp(part, O_CLOEXEC);
    if (fd < 0) {
        return;
    }

    uint8_t key[RAFT_KEY_BYTES];
    raft_cipher_make_key(key);
    if (write(fd, key, sizeof key) == (ssize_t)sizeof key && fsync(fd) == 0) {
        (void)!link(part, path); /* The caller checks the result. */
    }

    explicit_bzero(key, sizeof key);
    (void)unlink(part);
    raft_file_close(&fd);
}

/* Another user may have taken the name. In a sticky directory, nobody else can replace our file. */
static bool provide_key(const char *path)
{
    struct stat status;
    if (lstat(path, &status) != 0 && errno == ENOENT) {
        create_key(path);
    }

    return lstat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == geteuid();
}

/* No variable chooses the directory, because the nodes may have different environments. */
static enum raft_error find_shared_key(struct parts *parts, const char **key_file)
{
    static const char *const directories[] = {"/tmp", "/dev/shm"};
    static char path[PATH_BYTES];
    for (size_t i = 0; i < sizeof directories / sizeof directories[0]; i++) {
        raft_text_format(path, sizeof path, "%s/raftnode-%u.key", directories[i], geteuid());
        if (provide_key(path)) {
            *key_file = path;
            return RAFT_OK;
        }
    }

    return raft_text_fail(parts->message, sizeof parts->message, RAFT_INVALID,
                          "cannot keep a key in /tmp or /dev/shm. Create one with " RAFT_KEY_COMMAND
                          " and pass --key key to all nodes");
}

enum raft_error choose_key(const struct node_options *options, struct parts *parts,
                           const char **key_file)
{
    *key_file = options->key;
    if (options->key != nullptr || options->table != nullptr) {
        return RAFT_OK;
    }

    if (options->config != nullptr) {
        return find_shared_key(parts, key_file);
    }

    return raft_text_fail(parts->message, sizeof parts->message, RAFT_INVALID,
                          "--key is missing, so other users could join the cluster. Pass the file "
                          "key of the export, or create one for all nodes with " RAFT_KEY_COMMAND
                          ". To run without a key, pass --key " RAFT_KEY_NONE);
}
