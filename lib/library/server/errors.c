/* SPDX-License-Identifier: MIT */
/* Records and logs the errors of a server, and maps errors to exit codes. After a "handled" error
 * the server goes on: a ring keeps the newest ones for the program. An "unhandled" error ends the
 * server, and is appended to the error file. A "trouble" is the kind of an error. */
#include "server/errors.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/lock.h"
#include "base/stderr.h"
#include "base/text.h"
#include "server/internal.h"

struct raft_server_errors {
    char *path; /* of the error file; nullptr = none */
    raft_id self;
    struct raft_server_lines lines; /* the program's logger; without one, stderr is used */
    pthread_mutex_t lock;           /* guards the fields below */
    struct raft_server_error kept[RAFT_ERRORS_KEPT]; /* a ring */
    uint64_t count; /* since the list was cleared, also those no longer kept */
};

void raft_errors_make_absolute(const char *path, char whole[PATH_MAX])
{
    char here[PATH_MAX];
    bool is_joined = path[0] != '/' && getcwd(here, sizeof here) != nullptr &&
                     snprintf(whole, PATH_MAX, "%s/%s", here, path) < PATH_MAX;
    if (!is_joined) {
        raft_text_format(whole, PATH_MAX, "%s", path);
    }
}

struct raft_server_errors *raft_errors_create(const char *path, raft_id self,
                                              const struct raft_server_lines *lines)
{
    struct raft_server_errors *errors = raft_calloc(1, sizeof *errors);
    errors->self = self;
    errors->lines = *lines;

    if (path != nullptr) { /* The program may change its directory later. */
        char whole[PATH_MAX];
        raft_errors_make_absolute(path, whole);
        errors->path = raft_strdup(whole);
    }

    int failed = pthread_mutex_init(&errors->lock, nullptr);
    ASSERT(failed == 0);
    return errors;
}

void raft_errors_free(struct raft_server_errors **errors)
{
    struct raft_server_errors *old = *errors;
    *errors = nullptr;
    int failed = pthread_mutex_destroy(&old->lock);
    ASSERT(failed == 0);
    free(old->path);
    free(old);
}

const char *raft_errors_path(const struct raft_server_errors *errors)
{
    return errors->path;
}

void raft_errors_say(const struct raft_server_errors *errors, enum raft_line_level level,
                     const char *format, ...)
{
    char text[RAFT_ADVICE_TEXT];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);

    if (errors->lines.write != nullptr) {
        errors->lines.write(errors->lines.context, level, errors->self, text);
    } else {
        raft_stderr_print("n%u: %s\n", errors->self, text);
    }
}

static void fill_error(struct raft_server_error *error, enum raft_server_trouble trouble,
                       const char *text)
{
    error->trouble = trouble;
    raft_clock_text(raft_shm_realtime(), true, error->when, sizeof error->when);
    (void)snprintf(error->text, sizeof error->text, "%s", text);
}

void raft_errors_handled(struct raft_server_errors *errors, enum raft_server_trouble trouble,
                         const char *text)
{
    raft_lock(&errors->lock);
    fill_error(&errors->kept[errors->count % RAFT_ERRORS_KEPT], trouble, text);
    errors->count++;
    raft_unlock(&errors->lock);

    bool is_severe = trouble == RAFT_TROUBLE_STATE_DIFFERS || trouble == RAFT_TROUBLE_DATA_LOST ||
                     trouble == RAFT_TROUBLE_REMOVED;
    if (errors->lines.write != nullptr || is_severe) { /* stderr gets only severe errors */
        raft_errors_say(errors, is_severe ? RAFT_LINE_ERROR : RAFT_LINE_NOTICE, "%s", text);
    }
}

/* Writes the report in one call, so that the reports of two processes do not mix. */
void raft_errors_unhandled(struct raft_server_errors *errors, enum raft_server_trouble trouble,
                           const char *text)
{
    if (errors->path == nullptr) {
        return;
    }

    struct raft_server_error error;
    char report[sizeof error + 64];
    fill_error(&error, trouble, text);
    int bytes = snprintf(report, sizeof report, "START %s n%u %s\n%s\nEND %s n%u\n", error.when,
                         errors->self, raft_server_trouble_name(trouble), error.text, error.when,
                         errors->self);

    int fd = open(errors->path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, report, (size_t)bytes) != bytes) {
        raft_errors_say(errors, RAFT_LINE_ERROR, "cannot write to %s", errors->path);
    }
    raft_file_close(&fd); /* A failed write was reported above. */
}

uint32_t raft_server_errors(struct raft_server *server, bool clear,
                            struct raft_server_error list[RAFT_ERRORS_KEPT])
{
    if (server == nullptr) {
        return 0;
    }

    struct raft_server_errors *errors = server->errors;
    raft_lock(&errors->lock);
    uint32_t count =
        errors->count < RAFT_ERRORS_KEPT ? (uint32_t)errors->count : (uint32_t)RAFT_ERRORS_KEPT;
    for (uint32_t i = 0; list != nullptr && i < count; i++) {
        list[i] = errors->kept[(errors->count - count + i) % RAFT_ERRORS_KEPT];
    }

    if (clear) {
        errors->count = 0;
    }

    raft_unlock(&errors->lock);
    return count;
}

const char *raft_server_trouble_name(enum raft_server_trouble trouble)
{
    switch (trouble) {
#define X(name, text)                                                                              \
    case RAFT_TROUBLE_##name:                                                                      \
        return text;
        RAFT_TROUBLES(X)
#undef X
    }
    return "unknown trouble";
}

enum raft_shm_exit raft_server_exit_code(enum raft_error error)
{
    switch (error) {
    case RAFT_OK:
        return RAFT_SHM_EXIT_STOP;
    case RAFT_INVALID:
    case RAFT_NOT_FOUND:
    case RAFT_PERMISSION:
    case RAFT_TOO_LARGE:
    case RAFT_VERSION: /* The data is intact, and needs another program. */
        return RAFT_SHM_EXIT_CONFIG;
    case RAFT_CORRUPT:
    case RAFT_FOREIGN:
    case RAFT_MALFORMED:
        return RAFT_SHM_EXIT_CORRUPT;
    case RAFT_BUSY:
    case RAFT_EXISTS:
    case RAFT_TIMEOUT:
    case RAFT_MEMORY:
    case RAFT_LIMIT:
        return RAFT_SHM_EXIT_TEMPORARY;
    case RAFT_FULL:
    case RAFT_IO:
    case RAFT_CLOSED:
        return RAFT_SHM_EXIT_IO;
    }
    return RAFT_SHM_EXIT_IO;
}

/* -- unhandled errors ---------------------------------------------------------------------------*/

/* Reports only the first such error: to the error file, the status table and the app. */
void raft_server_end_unhandled(struct raft_server *server, enum raft_server_trouble trouble,
                               enum raft_error error, const char *text)
{
    if (!server->has_failed) {
        server->has_failed = true;
        raft_errors_unhandled(server->errors, trouble, text);
        raft_text_format(server->publisher.record.exit_text,
                         sizeof server->publisher.record.exit_text, "%s", text);
        server->app.base.ops->unrecoverable(&server->app.base, error, text);
    }
}

void raft_server_fail(struct raft_server *server, enum raft_server_trouble trouble,
                      enum raft_error error, const char *text)
{
    raft_errors_say(server->errors, RAFT_LINE_ERROR, "%s", text);
    raft_server_end_unhandled(server, trouble, error, text);

    if (error == RAFT_CORRUPT) {
        raft_server_stop(server, RAFT_SHM_EXIT_CORRUPT);
    } else {
        raft_server_stop(server,
                         error == RAFT_INVALID ? RAFT_SHM_EXIT_INVARIANT : RAFT_SHM_EXIT_IO);
    }
}
