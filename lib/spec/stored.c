/* SPDX-License-Identifier: MIT */
#include "spec/stored.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/input.h"

enum raft_error raft_stored_read(const char *path, struct raft_tree **tree, char *message,
                                 size_t message_bytes)
{
    struct raft_tree_text text = {.name = path, .is_json = true};
    char *read = NULL;
    *tree = NULL;
    enum raft_error error =
        raft_input_read(path, RAFT_STORED_BYTES_MAX, &read, &text.bytes, message, message_bytes);
    if (error == RAFT_OK) {
        text.text = read;
        error = raft_tree_parse(&text, tree, message, message_bytes);
        free(read);
    }
    return error == RAFT_MALFORMED || error == RAFT_TOO_LARGE ? RAFT_CORRUPT : error;
}

enum raft_error raft_stored_write(const char *path, struct raft_json **json, char *message,
                                  size_t message_bytes)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *file = open_memstream(&text, &bytes);
    ASSERT(file != NULL);
    raft_json_print(*json, file, true);
    raft_json_free(json);
    int reason = fclose(file) != 0 ? ENOMEM : 0;
    reason = bytes > RAFT_STORED_BYTES_MAX ? EFBIG : reason; /* It could not be read again. */
    if (reason == 0 &&
        !raft_file_replace(path, (struct raft_span){text, bytes}, RAFT_FILE_DURABLE)) {
        reason = errno;
    }
    free(text);
    if (reason != 0) {
        snprintf(message, message_bytes, "cannot write %s: %s", path, strerror(reason));
        return reason == EFBIG ? RAFT_TOO_LARGE : raft_error_of_errno(reason);
    }
    return RAFT_OK;
}
