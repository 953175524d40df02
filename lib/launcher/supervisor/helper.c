/* SPDX-License-Identifier: MIT */
/* Starts the helper of a recipe, waits for its port, and explains its end. */
#include "supervisor/helper.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "spec/recipe.h"

enum {
    CHECK_MS = 20,
    FREE_MS = 2000,  /* for the helper of a killed supervisor to give up its port */
    OPEN_MS = 10000, /* for a helper to open its port */
    SETTLE_MS = 200, /* A helper without a port has started if it runs for so long. */
    RETRY_MS = 500   /* The nodes that start together share one failed attempt. */
};

static void find_log(const struct raft_supervisor *supervisor, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/" RAFT_RECIPE_HELPER_LOG, supervisor->paths.data);
}

static void report(struct raft_supervisor *supervisor, const char *text)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
    raft_supervisor_report(supervisor, &event, "%s", text);
}

/* Returns false if the helper still runs. Otherwise frees it, and writes how it has ended. */
static bool reap(struct raft_supervisor *supervisor, char *text, size_t bytes)
{
    int code;
    int signal;
    if (!supervisor->options->runner->has_ended(supervisor->helper.program, &code, &signal)) {
        return false;
    }

    if (signal != 0) {
        raft_text_format(text, bytes, "was killed by signal %d", signal);
    } else {
        raft_text_format(text, bytes, "exited with code %d", code);
    }

    raft_helper_end(supervisor);
    return true;
}

static bool await_free_port(uint16_t port)
{
    uint64_t end_ms = raft_clock_ms() + FREE_MS;
    while (!raft_reserve_is_free("127.0.0.1", port)) {
        if (raft_clock_ms() >= end_ms) {
            return false;
        }
        (void)poll(NULL, 0, CHECK_MS); /* A signal may shorten the pause. */
    }
    return true;
}

/* It connects, because a test by bind() could take the port just when the helper wants it. */
static bool accepts_connections(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_open = fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    raft_file_close(&fd);
    return is_open;
}

/* port 0 = the helper has none. */
static bool await_start(struct raft_supervisor *supervisor, uint16_t port)
{
    struct raft_helper *helper = &supervisor->helper;
    struct pollfd end = {.fd = raft_helper_fd(supervisor), .events = POLLIN};
    uint64_t end_ms = raft_clock_ms() + (port != 0 ? OPEN_MS : SETTLE_MS);
    char path[PATH_MAX];
    find_log(supervisor, path);

    while (raft_clock_ms() < end_ms) {
        char how[64];
        (void)poll(&end, 1, CHECK_MS); /* reap() finds out whether it has ended. */
        if (reap(supervisor, how, sizeof how)) {
            raft_text_format(helper->failure, sizeof helper->failure,
                             "the recipe's helper %s, but must keep running (see %s)", how, path);
            return false;
        }

        if (port != 0 && accepts_connections(port)) {
            return true;
        }
    }

    if (port != 0) {
        raft_helper_end(supervisor);
        raft_text_format(helper->failure, sizeof helper->failure,
                         "the recipe's helper did not open TCP port %u in %d s (see %s)", port,
                         OPEN_MS / 1000, path);
    }
    return port == 0;
}

/* Returns our environment without the variables that the recipe ignores. Free only the list. */
static char **copy_environment(const struct raft_recipe *recipe)
{
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }

    char **list = raft_calloc(count + 1, sizeof *list);
    for (size_t i = 0, kept = 0; i < count; i++) {
        if (!raft_recipe_drops_variable(recipe, environ[i])) {
            list[kept++] = environ[i];
        }
    }
    return list;
}

static bool launch(struct raft_supervisor *supervisor, const struct raft_recipe_words *words,
                   const struct raft_words *command)
{
    struct raft_helper *helper = &supervisor->helper;
    char folder[PATH_MAX];
    char log[PATH_MAX];
    raft_recipe_shared_path(words->folder, "", folder);
    find_log(supervisor, log);
    (void)mkdir(folder, 0700); /* If it is missing, the start fails and names it. */

    int output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (output < 0) {
        (void)raft_paths_fail("write", log, helper->failure, sizeof helper->failure);
        return false;
    }

    char *argv[RAFT_WORDS_MAX + 1] = {NULL};
    char **environment = copy_environment(words->recipe);
    memcpy(argv, command->words, command->count * sizeof *argv);

    char why[RAFT_CHILD_TEXT];
    const char *given = words->spec->program_folder;
    const struct raft_helper_launch how = {argv, environment, given[0] != 0 ? given : folder,
                                           output};
    helper->program = supervisor->options->runner->start(&how, why, sizeof why);
    if (helper->program == NULL) {
        raft_text_format(helper->failure, sizeof helper->failure, "the recipe's helper: %s", why);
    }

    free(environment);
    close(output);
    return helper->program != NULL;
}

static bool start(struct raft_supervisor *supervisor, const struct raft_recipe *recipe)
{
    struct raft_helper *helper = &supervisor->helper;
    const struct raft_spec *spec = &supervisor->spec;

    /* The nodes would otherwise use a program that is not theirs. */
    uint16_t port = strstr(recipe->helper, "{helper_port}") != NULL ? spec->helper_port : 0;
    if (!await_free_port(port)) {
        raft_text_format(helper->failure, sizeof helper->failure,
                         "another program has port %u of the recipe's helper: stop that program",
                         port);
        return false;
    }

    char folder[PATH_MAX];
    raft_paths_node_data(&supervisor->paths, spec->nodes[0].id, folder, sizeof folder);
    const struct raft_recipe_words words = {recipe, spec, spec->nodes, .folder = folder};

    struct raft_words command;
    bool has_started =
        raft_recipe_helper_command(&words, &command, helper->failure, sizeof helper->failure) &&
        launch(supervisor, &words, &command) && await_start(supervisor, port);
    raft_words_finish(&command);

    if (has_started) {
        report(supervisor, "the recipe's helper started");
    }
    return has_started;
}

bool raft_helper_ensure(struct raft_supervisor *supervisor)
{
    struct raft_helper *helper = &supervisor->helper;
    raft_helper_poll(supervisor);
    if (helper->program != NULL || !raft_spec_has_recipe(&supervisor->spec)) {
        return true;
    }
    if (raft_clock_ms() < helper->retry_ms) {
        return false;
    }

    /* The node itself reports a recipe that is malformed. */
    char unused[256];
    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    bool is_needed =
        raft_recipe_read(&supervisor->spec, "recipe", recipe, unused, sizeof unused) == RAFT_OK &&
        recipe->helper[0] != 0;

    bool is_ready = !is_needed || start(supervisor, recipe);
    if (!is_ready) {
        raft_text_mark_cut(helper->failure, sizeof helper->failure);
        helper->retry_ms = raft_clock_ms() + RETRY_MS;
    }

    free(recipe);
    return is_ready;
}

void raft_helper_resume(struct raft_supervisor *supervisor)
{
    if (!raft_helper_ensure(supervisor)) {
        report(supervisor, supervisor->helper.failure);
    }
}

int raft_helper_fd(const struct raft_supervisor *supervisor)
{
    const struct raft_program *program = supervisor->helper.program;
    return program != NULL ? supervisor->options->runner->fd(program) : -1;
}

void raft_helper_poll(struct raft_supervisor *supervisor)
{
    char how[64];
    if (supervisor->helper.program == NULL || !reap(supervisor, how, sizeof how)) {
        return;
    }

    char text[RAFT_SHM_DETAIL];
    raft_text_format(text, sizeof text,
                     "the recipe's helper %s; it starts again with the next node (its output is "
                     "in " RAFT_RECIPE_HELPER_LOG " under raftctl path)",
                     how);
    report(supervisor, text);
}

void raft_helper_end(struct raft_supervisor *supervisor)
{
    if (supervisor->helper.program != NULL) {
        supervisor->options->runner->end(&supervisor->helper.program);
    }
}
