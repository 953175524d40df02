/* SPDX-License-Identifier: MIT
 *
 * The kinds of system calls that change or sync a file. The simulator can crash a user's program
 * before each of them.
 */
#ifndef RAFT_FAULTS_FILE_CALLS_H
#define RAFT_FAULTS_FILE_CALLS_H

/* The word in a story, and the words before the file in a sentence. */
#define RAFT_FILE_CALLS(X)                                                                         \
    X(OPEN, "open", "opening") /* with O_CREAT or O_TRUNC */                                       \
    X(WRITE, "write", "writing to")                                                                \
    X(TRUNCATE, "truncate", "resizing")                                                            \
    X(SYNC, "sync", "syncing")                                                                     \
    X(RENAME, "rename", "renaming")                                                                \
    X(LINK, "link", "linking")                                                                     \
    X(UNLINK, "unlink", "removing")                                                                \
    X(MKDIR, "mkdir", "making")

enum raft_file_call : uint8_t {
    RAFT_FILE_NO_CALL,
#define X(name, word, phrase) RAFT_FILE_##name,
    RAFT_FILE_CALLS(X)
#undef X
        RAFT_FILE_CALL_END
};

static inline const char *raft_file_call_word(enum raft_file_call call)
{
#define X(name, word, phrase) word,
    static const char *const words[] = { "", RAFT_FILE_CALLS(X) };
#undef X
    return words[call];
}

#endif
