/* SPDX-License-Identifier: MIT
 *
 * Reads text files and request bodies that people write.
 *
 * All readers of cluster files, scripts, stories and HTTP bodies decode their text here, so they
 * accept the same bytes. The text is UTF-8. A byte-order mark is skipped; a line ends in LF, CR LF
 * or CR. Other encodings are refused. They are not converted, because a one-byte encoding can only
 * be guessed.
 */
#ifndef RAFT_BASE_INPUT_H
#define RAFT_BASE_INPUT_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "base/span.h"

/* The reason why a text is refused. */
struct raft_input_fault {
    uint32_t line; /* from 1 */
    char text[160];
};

/* Skips the byte-order mark and checks the encoding; does not change the line ends. False: `fault`
 * contains the reason. */
[[nodiscard]] bool raft_input_decode(struct raft_span *text, struct raft_input_fault *fault);

/* Makes every line end a single LF, in place. Returns the new number of bytes. */
size_t raft_input_unify_lines(char *text, size_t bytes);

/* Reads a file, decodes it and unifies its line ends. "-" is the standard input. The caller frees
 * *text, which ends in a NUL byte and is nullptr after an error. message is "FILE: why" or
 * "FILE:LINE: why". RAFT_INVALID: a directory, or a pipe without a writer. RAFT_TOO_LARGE: more
 * than bytes_max. RAFT_MALFORMED: not UTF-8. */
enum raft_error raft_input_read(const char *path, size_t bytes_max, char **text, size_t *bytes,
                                char *message, size_t message_bytes);

/* From now on, raft_input_read() opens only regular files in this process. A trial run needs that:
 * even opening a pipe releases its writer, and what is read from it is gone. */
void raft_input_refuse_streams(void);

#endif
