/* SPDX-License-Identifier: MIT */
/* Starts the helper of a recipe, and explains its end. A start goes from ABSENT through AWAITS_PORT
 * and STARTING to READY. It returns to ABSENT with a failure if the port stays taken, if the helper
 * cannot be run or exits, or if it does not open its port in time. No descriptor announces that a
 * port is free or open, so both are checked at intervals. */
#include "supervisor/helper.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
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
#include "spec/recipe_access.h"

enum {
    CHECK_MS = 20,
    FREE_MS = 2000,  /* for the helper of a killed supervisor to give up its port */
    OPEN_MS = 10000, /* for a helper to open its port */
    SETTLE_MS = 200  /* A helper without a port has started if it runs for so long. */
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

/* Reports the refusals of the helper's door. False: the helper must end, and `text` says why. */
static bool poll_door(struct raft_supervisor *supervisor, char text[RAFT_SHM_TEXT])
{
    enum raft_shm_change change;
    enum raft_helper_news news;
    while ((news = supervisor->options->runner->poll_door(&change, text)) == RAFT_HELPER_REFUSED) {
        const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER, .data.change = change};
        raft_supervisor_report(supervisor, &event, "the helper's %s", text);
    }
    return news != RAFT_HELPER_DOOR_ENDED;
}

/* Returns false if the helper still runs. Otherwise frees it, and writes how it has ended. `remark`
 * follows an end that the door has not caused. */
static bool reap(struct raft_supervisor *supervisor, const char *remark, char *text, size_t bytes)
{
    int code;
    int signal;
    char why[RAFT_SHM_TEXT];
    bool has_ended =
        supervisor->options->runner->has_ended(supervisor->helper.program, &code, &signal);

    /* The door is asked last, because it may have caused that end. */
    if (!poll_door(supervisor, why)) {
        raft_text_format(text, bytes, "was stopped: %s", why);
    } else if (!has_ended) {
        return false;
    } else if (signal != 0) {
        raft_text_format(text, bytes, "was killed by signal %d%s", signal, remark);
    } else {
        raft_text_format(text, bytes, "exited with code %d%s", code, remark);
    }

    raft_helper_end(supervisor);
    return true;
}

static void notice_end(struct raft_supervisor *supervisor)
{
    char how[2 * RAFT_SHM_TEXT];
    if (!reap(supervisor, "", how, sizeof how)) {
        return;
    }

    char text[RAFT_SHM_DETAIL];
    raft_text_format(text, sizeof text,
                     "the recipe's helper %s; it starts again with the next node (its output is "
                     "in " RAFT_RECIPE_HELPER_LOG " under raftctl path)",
                     how);
    report(supervisor, text);
}

/* Ends a start. The caller has written helper->failure. */
static void fail_start(struct raft_supervisor *supervisor)
{
    struct raft_helper *helper = &supervisor->helper;
    raft_helper_end(supervisor);
    raft_text_mark_cut(helper->failure, sizeof helper->failure);
    report(supervisor, helper->failure);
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

/* Returns our environment without the variables that the recipe ignores. Free only the list. */
static char **copy_environment(const struct raft_recipe *recipe)
{
    size_t count = 0;
    while (environ[count] != nullptr) {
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

    char *argv[RAFT_WORDS_MAX + 1] = {nullptr};
    char **environment = copy_environment(words->recipe);
    memcpy(argv, command->words, command->count * sizeof *argv);

    char why[RAFT_CHILD_TEXT];
    const char *given = words->spec->program_folder;
    const struct raft_helper_launch how = {argv, environment, given[0] != 0 ? given : folder,
                                           output,
                                           raft_recipe_needs_door(words->recipe, words->spec)};
    helper->program = supervisor->options->runner->start(&how, why, sizeof why);
    if (helper->program == nullptr) {
        raft_text_format(helper->failure, sizeof helper->failure, "the recipe's helper: %s", why);
    }

    free(environment);
    close(output);
    return helper->program != nullptr;
}

/* Returns the recipe if it has a helper, or nullptr. The caller frees it. */
static struct raft_recipe *read_recipe(const struct raft_spec *spec)
{
    if (!raft_spec_has_recipe(spec)) {
        return nullptr;
    }

    /* The node itself reports a recipe that is malformed. */
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    if (recipe == nullptr || recipe->helper[0] == 0) {
        free(recipe);
        return nullptr;
    }
    return recipe;
}

static bool start_program(struct raft_supervisor *supervisor)
{
    struct raft_helper *helper = &supervisor->helper;
    const struct raft_spec *spec = &supervisor->spec;
    struct raft_recipe *recipe = read_recipe(spec);
    ASSERT(recipe != nullptr); /* A supervisor keeps its recipe. */

    char folder[PATH_MAX];
    raft_paths_node_data(&supervisor->paths, spec->nodes[0].id, folder, sizeof folder);
    const struct raft_recipe_words words = {recipe, spec, spec->nodes, .folder = folder};

    struct raft_words command;
    bool has_started =
        raft_recipe_helper_command(&words, &command, helper->failure, sizeof helper->failure) &&
        launch(supervisor, &words, &command);
    raft_words_finish(&command);
    free(recipe);
    return has_started;
}

bool raft_helper_ensure(struct raft_supervisor *supervisor)
{
    struct raft_helper *helper = &supervisor->helper;
    if (helper->state == RAFT_HELPER_READY) {
        notice_end(supervisor);
    }
    if (helper->state != RAFT_HELPER_ABSENT) {
        return helper->state == RAFT_HELPER_READY;
    }

    struct raft_recipe *recipe = read_recipe(&supervisor->spec);
    if (recipe == nullptr) {
        return true;
    }

    bool has_port = strstr(recipe->helper, "{helper_port}") != nullptr;
    *helper = (struct raft_helper){.state = RAFT_HELPER_AWAITS_PORT,
                                   .port = has_port ? supervisor->spec.helper_port : 0,
                                   .deadline = raft_clock_ms() + FREE_MS};
    free(recipe);
    return false;
}

bool raft_helper_is_starting(const struct raft_supervisor *supervisor)
{
    enum raft_helper_state state = supervisor->helper.state;
    return state == RAFT_HELPER_AWAITS_PORT || state == RAFT_HELPER_STARTING;
}

uint64_t raft_helper_next(const struct raft_supervisor *supervisor, uint64_t now)
{
    return raft_helper_is_starting(supervisor) ? now + CHECK_MS : 0;
}

int raft_helper_fd(const struct raft_supervisor *supervisor)
{
    const struct raft_program *program = supervisor->helper.program;
    return program != nullptr ? supervisor->options->runner->fd(program) : -1;
}

int raft_helper_door_fd(const struct raft_supervisor *supervisor)
{
    return supervisor->helper.program != nullptr ? supervisor->options->runner->door_fd() : -1;
}

/* The nodes must not use another program that has the helper's port. */
static void start_if_port_is_free(struct raft_supervisor *supervisor, uint64_t now)
{
    struct raft_helper *helper = &supervisor->helper;
    if (!raft_reserve_is_free("127.0.0.1", helper->port)) {
        if (now >= helper->deadline) {
            raft_text_format(
                helper->failure, sizeof helper->failure,
                "another program has port %u of the recipe's helper: stop that program",
                helper->port);
            fail_start(supervisor);
        }
        return;
    }

    if (!start_program(supervisor)) {
        fail_start(supervisor);
        return;
    }

    helper->state = RAFT_HELPER_STARTING;
    helper->deadline = raft_clock_ms() + (helper->port != 0 ? OPEN_MS : SETTLE_MS);
}

static void check_start(struct raft_supervisor *supervisor, uint64_t now)
{
    struct raft_helper *helper = &supervisor->helper;
    char how[2 * RAFT_SHM_TEXT];
    char path[PATH_MAX];
    find_log(supervisor, path);

    if (reap(supervisor, ", but must keep running", how, sizeof how)) {
        raft_text_format(helper->failure, sizeof helper->failure, "the recipe's helper %s (see %s)",
                         how, path);
        fail_start(supervisor);
        return;
    }

    bool is_overdue = now >= helper->deadline;
    if (helper->port != 0 ? accepts_connections(helper->port) : is_overdue) {
        helper->state = RAFT_HELPER_READY;
        report(supervisor, "the recipe's helper started");
        return;
    }

    if (is_overdue) {
        raft_text_format(helper->failure, sizeof helper->failure,
                         "the recipe's helper did not open TCP port %u in %d s (see %s)",
                         helper->port, OPEN_MS / 1000, path);
        fail_start(supervisor);
    }
}

void raft_helper_poll(struct raft_supervisor *supervisor, uint64_t now)
{
    switch (supervisor->helper.state) {
    case RAFT_HELPER_ABSENT:
        break;
    case RAFT_HELPER_AWAITS_PORT:
        start_if_port_is_free(supervisor, now);
        break;
    case RAFT_HELPER_STARTING:
        check_start(supervisor, now);
        break;
    case RAFT_HELPER_READY:
        notice_end(supervisor);
        break;
    }
}

void raft_helper_end(struct raft_supervisor *supervisor)
{
    if (supervisor->helper.program != nullptr) {
        supervisor->options->runner->end(&supervisor->helper.program);
    }
    supervisor->helper.state = RAFT_HELPER_ABSENT;
}
