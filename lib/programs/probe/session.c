/* SPDX-License-Identifier: MIT */
/* Starts, reuses and ends the client programs of `session` steps. */
#include "probe/session.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "process/process.h"

enum { CHUNK_BYTES = 65536 }; /* the capacity of a pipe */

/* Its stdin is a pipe, because a socket cannot be opened as /dev/stdin. */
static bool start_program(struct raft_probe_session *session, char *const *argv,
                          char *const *environment, const char *folder, char *why, size_t why_bytes)
{
    int input[2] = {-1, -1};
    int output[2] = {-1, -1};
    int errors[2] = {-1, -1};
    bool is_open = pipe2(input, O_CLOEXEC) == 0 && pipe2(output, O_CLOEXEC) == 0 &&
                   pipe2(errors, O_CLOEXEC) == 0 && fcntl(input[1], F_SETFL, O_NONBLOCK) == 0 &&
                   fcntl(output[0], F_SETFL, O_NONBLOCK) == 0 &&
                   fcntl(errors[0], F_SETFL, O_NONBLOCK) == 0;
    if (!is_open) {
        raft_text_format(why, why_bytes, "%s", strerror(errno));
    }

    const struct raft_program_options options = {.argv = argv,
                                                 .environment = environment,
                                                 .folder = folder,
                                                 .input = input[0],
                                                 .output = output[1],
                                                 .errors = errors[1]};
    bool has_started =
        is_open && raft_program_start(&options, &session->program, why, why_bytes) == RAFT_OK;

    session->input = input[1];
    session->input_reader = input[0];
    session->output = output[0];
    session->errors = errors[0];
    raft_file_close(&output[1]);
    raft_file_close(&errors[1]);
    return has_started;
}

static bool has_command(const struct raft_probe_session *session, const struct raft_buffer *command)
{
    return session->command.bytes == command->bytes &&
           memcmp(session->command.data, command->data, command->bytes) == 0;
}

/* Anything that an idle program has printed would be taken for the next response. */
static bool is_usable(const struct raft_probe_session *session)
{
    int code;
    int signal;
    char byte;
    return !raft_program_has_ended(session->program, &code, &signal) &&
           read(session->output, &byte, 1) < 0 && errno == EAGAIN;
}

static struct raft_probe_session *take_idle(struct raft_probe_session **link,
                                            const struct raft_buffer *command)
{
    while (*link != nullptr) {
        struct raft_probe_session *session = *link;
        if (!has_command(session, command)) {
            link = &session->next;
        } else if (!is_usable(session)) {
            raft_probe_session_end(link);
        } else {
            *link = session->next;
            session->next = nullptr;
            return session;
        }
    }
    return nullptr;
}

struct raft_probe_session *raft_probe_session_acquire(struct raft_probe_session **idle,
                                                      char *const *argv, char *const *environment,
                                                      const char *folder, char *why,
                                                      size_t why_bytes)
{
    struct raft_buffer command = {0};
    ASSERT(argv[0] != nullptr);
    for (size_t i = 0; argv[i] != nullptr; i++) {
        raft_buffer_add(&command, argv[i], strlen(argv[i]) + 1);
    }

    struct raft_probe_session *session = take_idle(idle, &command);
    if (session != nullptr) {
        free(command.data);
        return session;
    }

    session = raft_calloc(1, sizeof *session);
    session->command = command;
    if (!start_program(session, argv, environment, folder, why, why_bytes)) {
        raft_probe_session_end(&session);
    }
    return session;
}

void raft_probe_session_release(struct raft_probe_session **idle,
                                struct raft_probe_session **session)
{
    (*session)->has_answered = true;
    (*session)->error_line[0] = 0; /* It does not explain the failure of a later request. */
    (*session)->next = *idle;
    *idle = *session;
    *session = nullptr;
}

void raft_probe_session_end(struct raft_probe_session **session)
{
    struct raft_probe_session *old = *session;
    if (old == nullptr) {
        return;
    }
    *session = old->next;

    raft_program_end(&old->program);
    raft_file_close(&old->input);
    raft_file_close(&old->input_reader);
    raft_file_close(&old->output);
    raft_file_close(&old->errors);
    free(old->command.data);
    free(old);
}

/* It reads only once, so that a program that never stops writing cannot hold up the event loop. */
bool raft_probe_session_read_errors(struct raft_probe_session *session)
{
    char chunk[CHUNK_BYTES];
    ssize_t got = read(session->errors, chunk, sizeof chunk);
    size_t used = strlen(session->error_line);

    for (ssize_t i = 0; i < got; i++) {
        bool is_text = chunk[i] != '\n' && chunk[i] != 0;
        if (is_text && !session->is_in_error_line) {
            used = 0;
        }
        if (is_text && used + 1 < sizeof session->error_line) {
            session->error_line[used++] = chunk[i];
        }
        session->is_in_error_line = is_text;
    }

    session->error_line[used] = 0;
    return got != 0;
}
