/* SPDX-License-Identifier: MIT */
/* Creates and removes the home, and prepares the environment as clusters/testing does. */
#include "test/home.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"
#include "base/random.h"
#include "base/remove.h"
#include "command/test_warnings.h"
#include "project/project.h"
#include "supervisor/spawn.h"
#include "verdict/finish.h"

enum { REMOVE_TRIES = 50, RETRY_MS = 100 };

#define HOME_PREFIX      "/raftctl-test."
#define ENVIRONMENT_FILE ".test-environment" /* entries as in environ, each ended by a NUL byte */

/* Each of these files exists until a command has used the home in that way. */
static const char *const unused_files[] = {[TEST_USE_ANY] = ".test-untouched",
                                           [TEST_USE_DATA] = ".test-unused"};

struct test_path test_home_file(const struct test_home *home, const char *name)
{
    struct test_path path;
    raft_text_format(path.text, sizeof path.text, "%s/%s", home->path, name);
    return path;
}

void test_home_export(const struct call *call, const char *name, const char *value)
{
    if (setenv(name, value, 1) != 0) {
        fatal(call, EXIT_FALSE, "cannot set %s: %s", name, strerror(errno));
    }
}

/* False: see errno. */
static bool remove_files(const struct test_home *home)
{
    /* A process that is just being killed may still create a file. */
    for (int i = 0; i < REMOVE_TRIES; i++) {
        if (raft_remove_tree(home->path)) {
            return true;
        }
        if (errno != ENOTEMPTY) {
            return false;
        }
        (void)poll(nullptr, 0, RETRY_MS);
    }
    return false;
}

int test_home_remove(const struct call *call, struct test_home *home)
{
    unsetenv("RAFTCTL_TEST_WARNINGS"); /* That file is in the home. */

    int code = EXIT_DONE;
    if (!remove_files(home)) {
        code = complain(call, EXIT_FALSE, "cannot remove %s: %s", home->path, strerror(errno));
    }

    /* The guard is gone already if this process has had to kill all its children. */
    if (waitpid(home->guard, nullptr, WNOHANG) == 0) {
        kill(home->guard, SIGKILL);
        (void)waitpid(home->guard, nullptr, 0);
    }
    raft_file_close(&home->lifeline);
    return code;
}

[[noreturn]] static void run_guard(const struct call *call, const struct test_home *home)
{
    prctl(PR_SET_PDEATHSIG, 0); /* Unlike other workers, it must outlive its parent. */

    /* A CI system kills the whole process group, and waits until the output streams are closed. */
    setsid();
    dup2(home->lifeline, STDIN_FILENO);
    dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
    dup2(STDOUT_FILENO, STDERR_FILENO);
    raft_process_close(STDERR_FILENO + 1, INT_MAX);

    /* The writing end of a pipe reports POLLERR when no reader is left. */
    while (poll(&(struct pollfd){.fd = STDIN_FILENO}, 1, -1) < 0 && errno == EINTR) {
    }

    (void)finish_stop(call); /* The clusters also stop by themselves, as their owner has gone. */
    _exit(remove_files(home) ? EXIT_DONE : EXIT_FALSE);
}

static void start_guard(const struct call *call, struct test_home *home)
{
    home->guard = raft_spawn_worker(&home->lifeline);
    if (home->guard < 0) {
        complain(call, EXIT_FALSE, "cannot start a process: %s", strerror(errno));
        (void)rmdir(home->path); /* It is still empty. */
        end_program(EXIT_FALSE);
    }
    if (home->guard == 0) {
        run_guard(call, home);
    }
}

static void make_folder(const struct call *call, struct test_home *home)
{
    const char *parent = getenv("TMPDIR");
    if (parent == nullptr || parent[0] == '\0') {
        parent = "/tmp";
    }

    /* The path must be absolute, because the command may change its directory. */
    if (realpath(parent, home->path) != nullptr) {
        append(home->path, sizeof home->path, HOME_PREFIX "XXXXXX");
        if (mkdtemp(home->path) != nullptr) {
            return;
        }
    }
    fatal(call, exit_of_errno(errno),
          "cannot create a directory in %s: %s; set TMPDIR to a writable directory", parent,
          strerror(errno));
}

/* Replaces a default of the user's shell by the variable that is meant for tests, if that is set.
 */
static void replace_default(const struct call *call, const char *name, const char *for_tests)
{
    const char *value = getenv(for_tests);
    unsetenv(name);
    if (value != nullptr && value[0] != '\0') {
        test_home_export(call, name, value);
    }
}

static void export_home(struct call *call, const struct test_home *home)
{
    char text[32];
    if (getenv(PROJECT_HOME_VARIABLE) == nullptr) {
        const char *outer = getenv("RAFTCTL_HOME");
        test_home_export(call, PROJECT_HOME_VARIABLE, outer != nullptr ? outer : "");
    }

    test_home_export(call, "RAFTCTL_HOME", home->path);
    test_home_export(call, "RAFTCTL_TEST_WARNINGS",
                     test_home_file(home, RAFT_LEDGER_WARNINGS).text);

    raft_text_format(text, sizeof text, "%d", getpid());
    test_home_export(call, "RAFTCTL_OWNER", text);

    raft_text_format(text, sizeof text, "test-%08" PRIx32, (uint32_t)raft_random_system());
    test_home_export(call, "RAFTCTL_CLUSTER", text);
    test_home_export(call, TEST_CLUSTER_VARIABLE, text);

    unsetenv("RAFTCTL_TEST_SCOPE");
    unsetenv("RAFTCTL_SEED");
    unsetenv("RAFTCTL_APP");
    replace_default(call, "RAFTCTL_TIMING", "RAFTCTL_TEST_TIMING");
    replace_default(call, "RAFTCTL_TIMEOUT", "RAFTCTL_TEST_TIMEOUT");
}

/* Makes the word `raftctl` mean this program. Adding the program's own directory to PATH would also
 * change which node or python3 is found. */
static void export_program(const struct call *call, const struct test_home *home)
{
    char program[PATH_MAX];
    const struct test_path folder = test_home_file(home, "bin");
    const struct test_path link = test_home_file(home, "bin/raftctl");
    if (!raft_process_program(program, sizeof program) || mkdir(folder.text, 0700) != 0 ||
        symlink(program, link.text) != 0) {
        fatal(call, exit_of_errno(errno), "cannot create %s: %s", link.text, strerror(errno));
    }

    const char *former = getenv("PATH");
    char *path = nullptr;
    int bytes = asprintf(&path, "%s:%s", folder.text, former != nullptr ? former : "/usr/bin:/bin");
    ASSERT(bytes > 0);
    test_home_export(call, "PATH", path);
    free(path);
}

void test_home_open(struct call *call, struct test_home *home)
{
    make_folder(call, home);

    /* The guard must inherit this environment, or it would stop the clusters of the user. */
    export_home(call, home);
    start_guard(call, home);

    export_program(call, home);
    must(call_choose(call, getenv("RAFTCTL_CLUSTER")));
}

void test_home_watch_use(const struct call *call, const struct test_home *home, enum test_use use)
{
    const struct test_path unused = test_home_file(home, unused_files[use]);
    if (mknod(unused.text, S_IFREG | 0600, 0) != 0) {
        fatal(call, exit_of_errno(errno), "cannot create %s: %s", unused.text, strerror(errno));
    }
}

void test_home_note_use(enum test_use use)
{
    const char *home = getenv("RAFTCTL_HOME");
    char path[PATH_MAX];
    if (home != nullptr) {
        raft_text_format(path, sizeof path, "%s/%s", home, unused_files[use]);
        (void)unlink(path); /* Usually there is none. */
    }
}

bool test_home_was_used(const struct test_home *home, enum test_use use)
{
    return access(test_home_file(home, unused_files[use]).text, F_OK) != 0;
}

void test_home_save_environment(const struct call *call)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/" ENVIRONMENT_FILE, getenv("RAFTCTL_HOME"));

    FILE *file = fopen(path, "we");
    for (char **entry = environ; file != nullptr && *entry != nullptr; entry++) {
        if (raft_text_starts_with(*entry, "RAFTCTL_")) {
            fprintf(file, "%s%c", *entry, '\0'); /* fclose() reports an error. */
        }
    }

    if (file == nullptr || fclose(file) != 0) {
        fatal(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }
}

/* Finds the home of the innermost test. A runner may have put its own directories before it. */
static bool find_in_path(struct test_home *home)
{
    for (const char *at = getenv("PATH"); at != nullptr && *at != '\0'; at += strspn(at, ":")) {
        int bytes = (int)strcspn(at, ":");
        raft_text_format(home->path, sizeof home->path, "%.*s", bytes, at);
        if (fnmatch("*" HOME_PREFIX "?????\?/bin", home->path, 0) == 0) {
            *strrchr(home->path, '/') = '\0';
            return true;
        }
        at += bytes;
    }
    return false;
}

/* Sets the saved variables that are missing. */
static void restore_environment(const struct test_home *home)
{
    /* After the test has ended, another user may create a directory of the same name. */
    struct stat status;
    if (lstat(home->path, &status) != 0 || status.st_uid != geteuid()) {
        return;
    }

    FILE *file = fopen(test_home_file(home, ENVIRONMENT_FILE).text, "re");
    if (file == nullptr) {
        return;
    }

    char *entry = nullptr;
    size_t room = 0;
    while (getdelim(&entry, &room, '\0', file) > 0) {
        char *value = entry;
        const char *name = strsep(&value, "=");
        int result = value != nullptr ? setenv(name, value, 0) : 0;
        ASSERT(result == 0);
    }

    free(entry);
    (void)fclose(file); /* It was only read. */
}

void test_home_rejoin(void)
{
    static struct test_home home;
    if (!find_in_path(&home)) {
        return;
    }

    /* A test may choose another home, or change variables while it keeps these two. */
    const char *chosen = getenv("RAFTCTL_HOME");
    bool has_home = chosen != nullptr && chosen[0] != '\0';
    if (has_home &&
        (strcmp(chosen, home.path) != 0 || getenv("RAFTCTL_TEST_WARNINGS") != nullptr)) {
        return;
    }

    /* Even a command that outlives its test must not reach the user's clusters. */
    int result = setenv("RAFTCTL_HOME", home.path, 1);
    ASSERT(result == 0);
    restore_environment(&home);
}
