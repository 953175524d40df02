/* SPDX-License-Identifier: MIT */
/* Reads and creates key files, and checks their permissions. */
#include "comms/key.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "comms/cipher.h"

enum { READ_BYTES = RAFT_KEYS_MAX * RAFT_KEY_BYTES + 3 }; /* CR, LF and one byte too many */

/* A key must belong to this user or to root. Root may use any key, as it may use any cluster. */
static bool is_owner_fine(uid_t owner)
{
    return owner == geteuid() || owner == 0 || geteuid() == 0;
}

/* Returns the mode bits that a key may not have. Root can let a group read its file: this is how
 * container engines give a secret to an ordinary user. */
static mode_t forbidden_mode(uid_t owner)
{
    bool may_group_read = owner == 0 && geteuid() != 0;
    return may_group_read ? 037 : 077;
}

/* Reads the keys. False unless the bytes contain only keys and an optional line end. */
static bool parse_keys(const uint8_t *bytes, size_t count, struct raft_keys *keys)
{
    size_t rest = count % RAFT_KEY_BYTES;
    const uint8_t *end = bytes + count - rest;
    *keys = (struct raft_keys){.count = (uint32_t)(count / RAFT_KEY_BYTES)};
    bool is_end_valid = rest == 0 || (rest == 1 && end[0] == '\n') ||
                        (rest == 2 && end[0] == '\r' && end[1] == '\n');
    if (keys->count == 0 || keys->count > RAFT_KEYS_MAX || !is_end_valid) {
        return false;
    }

    memcpy(keys->list, bytes, (size_t)keys->count * RAFT_KEY_BYTES);
    return true;
}

static enum raft_error check_and_read(int fd, const char *path, struct raft_keys *keys,
                                      char *message, size_t message_bytes)
{
    uint8_t bytes[READ_BYTES];
    struct stat status;
    if (fstat(fd, &status) != 0) {
        snprintf(message, message_bytes, "cannot read the key %s: %s", path, strerror(errno));
        return RAFT_IO;
    }

    if (!S_ISREG(status.st_mode)) {
        snprintf(message, message_bytes, "the key %s is not a regular file", path);
        return RAFT_INVALID;
    }

    if (!is_owner_fine(status.st_uid)) {
        snprintf(message, message_bytes, "the key %s belongs to user %u: chown it to this user",
                 path, status.st_uid);
        return RAFT_PERMISSION;
    }

    if ((status.st_mode & forbidden_mode(status.st_uid)) != 0) {
        snprintf(message, message_bytes,
                 "the key %s has mode %04o, so other users may have read it: chmod 600 it, or "
                 "replace it while all nodes are down",
                 path, status.st_mode & 07777);
        return RAFT_PERMISSION;
    }

    ssize_t got = read(fd, bytes, READ_BYTES);
    if (got < 0) {
        int reason = errno;
        snprintf(message, message_bytes, "cannot read the key %s: %s", path, strerror(reason));
        return raft_error_of_errno(reason);
    }

    bool is_parsed = parse_keys(bytes, (size_t)got, keys);
    explicit_bzero(bytes, sizeof bytes);
    if (is_parsed) {
        return RAFT_OK;
    }

    snprintf(message, message_bytes,
             "the key %s has %lld bytes, expected %d (or %d for two keys): restore the previous "
             "file, or replace it while all nodes are down",
             path, (long long)status.st_size, RAFT_KEY_BYTES, 2 * RAFT_KEY_BYTES);
    return RAFT_INVALID;
}

enum raft_error raft_key_read(const char *path, struct raft_keys *keys, char *message,
                              size_t message_bytes)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* A pipe would wait for a writer. */
    if (fd < 0) {
        int reason = errno;
        snprintf(message, message_bytes,
                 "the key %s cannot be read (%s): restore it, or give all nodes a new one while "
                 "they are down. Create a key with " RAFT_KEY_COMMAND,
                 path, strerror(reason));
        return raft_error_of_errno(reason);
    }

    enum raft_error error = check_and_read(fd, path, keys, message, message_bytes);
    close(fd);
    return error;
}

enum raft_error raft_key_create(const char *path, char *message, size_t message_bytes)
{
    uint8_t key[RAFT_KEY_BYTES];
    raft_cipher_make_key(key);
    bool is_written = raft_file_replace(path, (struct raft_span){key, sizeof key},
                                        RAFT_FILE_DURABLE | RAFT_FILE_SECRET);
    int reason = errno;

    explicit_bzero(key, sizeof key);
    if (is_written) {
        return RAFT_OK;
    }

    snprintf(message, message_bytes, "cannot write the key %s: %s", path, strerror(reason));
    return raft_error_of_errno(reason);
}
