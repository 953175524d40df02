/* SPDX-License-Identifier: MIT
 *
 * The location of files: cluster names, environment variables, and directories that belong to the
 * user.
 */
#include <fcntl.h>
#include <pwd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "spec/lock.h"
#include "spec/paths.h"
#include "unit/files_fixture.h"
#include "unit/skip.h"

struct place {
    char root[64];
    struct raft_paths paths;
    char message[4200];
};

static int enter_place(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    temp_folder(place->root);
    unsetenv("RAFTCTL_HOME");
    unsetenv("RAFTCTL_CLUSTER");
    unsetenv("XDG_RUNTIME_DIR");
    unsetenv("XDG_STATE_HOME");
    setenv("HOME", place->root, 1);
    *state = place;
    return 0;
}

static int leave_place(void **state)
{
    struct place *place = *state;
    int status = remove_tree(place->root);
    free(place);
    return status;
}

static enum raft_error find(struct place *place, const char *name)
{
    return raft_paths_for(name, &place->paths, place->message, sizeof place->message);
}

static void accepts_only_valid_names(void **state)
{
    (void)state;
    assert_true(raft_paths_is_name("a"));
    assert_true(raft_paths_is_name("Demo_1.2-x"));
    assert_true(raft_paths_is_name("12345678901234567890123456789012"));
    assert_false(raft_paths_is_name("123456789012345678901234567890123"));
    assert_false(raft_paths_is_name(""));
    assert_false(raft_paths_is_name("."));
    assert_false(raft_paths_is_name(".."));
    assert_false(raft_paths_is_name("-c"));
    assert_false(raft_paths_is_name("a/b"));
    assert_false(raft_paths_is_name("a b"));
    assert_false(raft_paths_is_name("\xc3\xbc"));
}

static void puts_all_below_raftctl_home(void **state)
{
    struct place *place = *state;
    setenv("RAFTCTL_HOME", "/somewhere", 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    assert_string_equal(place->paths.run, "/somewhere/run/demo");
    assert_string_equal(place->paths.data, "/somewhere/data/demo");
    assert_string_equal(place->paths.current, "/somewhere/current");
    char path[PATH_MAX];
    raft_paths_node_socket(&place->paths, 12, path, sizeof path);
    assert_string_equal(path, "/somewhere/data/demo/stopped/n12.sock"); /* It does not run. */
    raft_paths_spec(&place->paths, path, sizeof path);
    assert_string_equal(path, "/somewhere/data/demo/cluster.json");
    raft_paths_node_log(&place->paths, 3, path, sizeof path);
    assert_string_equal(path, "/somewhere/data/demo/n3.log");
}

static void makes_a_relative_home_absolute(void **state)
{
    struct place *place = *state;
    assert_int_equal(chdir(place->root), 0);
    setenv("RAFTCTL_HOME", "sub", 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    char expected[128];
    snprintf(expected, sizeof expected, "%s/sub/run/demo", place->root);
    assert_string_equal(place->paths.run, expected);
    assert_int_equal(chdir("/"), 0);
}

static void follows_xdg_and_falls_back(void **state)
{
    struct place *place = *state;
    char expected[128];
    setenv("XDG_RUNTIME_DIR", place->root, 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    snprintf(expected, sizeof expected, "%s/raftctl/demo", place->root);
    assert_string_equal(place->paths.run, expected);
    snprintf(expected, sizeof expected, "%s/.local/state/raftctl/demo", place->root);
    assert_string_equal(place->paths.data, expected);
    snprintf(expected, sizeof expected, "/tmp/raftctl-%u/demo", geteuid());
    setenv("XDG_RUNTIME_DIR", "/nonexistent", 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    assert_string_equal(place->paths.run, expected);
    setenv("XDG_RUNTIME_DIR", "relative", 1);
    setenv("XDG_STATE_HOME", "/state", 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    assert_string_equal(place->paths.run, expected);
    assert_string_equal(place->paths.data, "/state/raftctl/demo");
    assert_string_equal(place->paths.current, "/state/raftctl/.current");

    setenv("XDG_STATE_HOME", "relative", 1);
    setenv("RAFTCTL_HOME", "", 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    snprintf(expected, sizeof expected, "%s/.local/state/raftctl/demo", place->root);
    assert_string_equal(place->paths.data, expected);
}

static void refuses_bad_names_and_long_homes(void **state)
{
    struct place *place = *state;
    assert_int_equal(find(place, "../x"), RAFT_INVALID);
    assert_non_null(strstr(place->message, "'../x' is not a valid cluster name"));
    char home[PATH_MAX];
    memset(home, 'a', sizeof home);
    home[0] = '/';
    home[PATH_MAX - 60] = 0;
    setenv("RAFTCTL_HOME", home, 1);
    assert_int_equal(find(place, "demo"), RAFT_TOO_LARGE);
    assert_non_null(strstr(place->message, "shorter RAFTCTL_HOME"));
}

static void makes_private_directories(void **state)
{
    struct place *place = *state;
    char home[128];
    snprintf(home, sizeof home, "%s/a/b", place->root);
    setenv("RAFTCTL_HOME", home, 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    assert_int_equal(raft_paths_make(&place->paths, place->message, sizeof place->message),
                     RAFT_OK);
    struct stat about;
    assert_int_equal(stat(place->paths.run, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0700);
    assert_int_equal(chmod(place->paths.run, 0755) | chmod(place->paths.runs, 0777), 0);
    assert_int_equal(raft_paths_make(&place->paths, place->message, sizeof place->message),
                     RAFT_OK);
    assert_int_equal(stat(place->paths.run, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0700);
    assert_int_equal(stat(place->paths.runs, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0755);
}

static enum raft_error make_directories(struct place *place)
{
    return raft_paths_make(&place->paths, place->message, sizeof place->message);
}

static void refuses_a_link_to_an_open_folder_and_a_file(void **state)
{
    struct place *place = *state;
    char target[128];
    setenv("RAFTCTL_HOME", place->root, 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    snprintf(target, sizeof target, "%s/open", place->root);
    assert_int_equal(mkdir(target, 0700), 0);
    assert_int_equal(chmod(target, 0777), 0);
    assert_int_equal(symlink(target, place->paths.runs), 0);
    assert_int_equal(make_directories(place), RAFT_PERMISSION);
    assert_non_null(
        strstr(place->message, "symbolic link to a directory that other users can write"));
    assert_int_equal(unlink(place->paths.runs), 0);
    write_file(place->paths.runs, "");
    assert_int_not_equal(make_directories(place), RAFT_OK);
    assert_non_null(strstr(place->message, place->paths.runs));
    assert_non_null(strstr(place->message, "it is a file"));

    snprintf(target, sizeof target, "%s/file", place->root);
    assert_int_equal(rename(place->paths.runs, target), 0);
    assert_int_equal(symlink(target, place->paths.runs), 0);
    assert_int_equal(make_directories(place), RAFT_PERMISSION);
    assert_non_null(
        strstr(place->message, "a symbolic link that belongs to another user or points to a file"));
}

/* Root can open any directory, so as root the test takes the id of another user. */
static void says_why_it_cannot_open_a_directory(void **state)
{
    enum { NOBODY = 65534 };
    struct place *place = *state;
    uid_t self = geteuid();
    uid_t user = self == 0 ? NOBODY : self;
    setenv("RAFTCTL_HOME", place->root, 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    assert_int_equal(mkdir(place->paths.runs, 0), 0);
    if (chown(place->root, user, (gid_t)-1) != 0 || seteuid(user) != 0) {
        SKIP("this user namespace has only one user");
    }
    bool is_reachable = faccessat(AT_FDCWD, place->root, X_OK, AT_EACCESS) == 0;
    enum raft_error error = make_directories(place);
    assert_int_equal(seteuid(self), 0);
    if (!is_reachable) {
        SKIP("other users cannot enter TMPDIR");
    }

    assert_int_equal(error, RAFT_PERMISSION);
    if (self == 0) {
        assert_non_null(strstr(place->message, "belongs to user 0, root: run this as"));
        assert_int_equal(chown(place->paths.runs, user, (gid_t)-1), 0);
        assert_int_equal(seteuid(user), 0);
        error = make_directories(place);
        assert_int_equal(seteuid(self), 0);
    }

    assert_int_equal(rmdir(place->paths.runs), 0);
    assert_int_equal(error, RAFT_PERMISSION);
    assert_non_null(strstr(place->message, "cannot be used: Permission denied"));
}

/* The link may lead to a shared disk: only the folder that is created there is closed to other
 * users. */
static void follows_a_link_of_the_same_user(void **state)
{
    struct place *place = *state;
    char disk[128];
    struct stat about;
    setenv("RAFTCTL_HOME", place->root, 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    snprintf(disk, sizeof disk, "%s/disk", place->root);
    assert_int_equal(symlink(disk, place->paths.datas), 0);
    assert_int_not_equal(make_directories(place), RAFT_OK);
    assert_non_null(strstr(place->message, "symbolic link to a directory that does not exist"));
    assert_int_equal(mkdir(disk, 0700), 0);
    assert_int_equal(chmod(disk, 0755), 0);
    assert_int_equal(make_directories(place), RAFT_OK);
    assert_int_equal(stat(disk, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0755);
    assert_int_equal(stat(place->paths.data, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0700);
}

static void without_HOME_it_uses_the_home_of_the_account(void **state)
{
    struct place *place = *state;
    const struct passwd *account = getpwuid(geteuid());
    char expected[PATH_MAX];
    unsetenv("HOME");
    assert_int_equal(find(place, "demo-without-home"), RAFT_OK);
    if (account != nullptr && access(account->pw_dir, W_OK | X_OK) == 0) {
        snprintf(expected, sizeof expected, "%s/.local/state/raftctl/demo-without-home",
                 account->pw_dir);
        assert_false(place->paths.is_temporary);
    } else {
        snprintf(expected, sizeof expected, "/tmp/raftctl-%u/state/raftctl/demo-without-home",
                 geteuid());
        assert_true(place->paths.is_temporary);
    }
    assert_string_equal(place->paths.data, expected);
}

static void explains_why_a_directory_cannot_be_created(void **state)
{
    struct place *place = *state;
    setenv("RAFTCTL_HOME", "/proc/nowhere", 1);
    assert_int_equal(find(place, "demo"), RAFT_OK);
    assert_int_not_equal(raft_paths_make(&place->paths, place->message, sizeof place->message),
                         RAFT_OK);
    assert_non_null(strstr(place->message, "cannot create the directory /proc/nowhere"));
}

static void the_option_overrides_the_environment_and_the_current_cluster(void **state)
{
    struct place *place = *state;
    char chosen[64];
    char current[128];
    setenv("RAFTCTL_HOME", place->root, 1);
    snprintf(current, sizeof current, "%s/current", place->root);
    char *message = place->message;
    size_t bytes = sizeof place->message;
    assert_int_equal(raft_paths_choose(nullptr, chosen, sizeof chosen, message, bytes), RAFT_OK);
    assert_string_equal(chosen, "default");
    write_file(current, "third\n");
    assert_int_equal(raft_paths_choose(nullptr, chosen, sizeof chosen, message, bytes), RAFT_OK);
    assert_string_equal(chosen, "third");
    setenv("RAFTCTL_CLUSTER", "second", 1);
    assert_int_equal(raft_paths_choose(nullptr, chosen, sizeof chosen, message, bytes), RAFT_OK);
    assert_string_equal(chosen, "second");
    assert_int_equal(raft_paths_choose("first", chosen, sizeof chosen, message, bytes), RAFT_OK);
    assert_string_equal(chosen, "first");
    assert_int_equal(raft_paths_choose("a/b", chosen, sizeof chosen, message, bytes), RAFT_INVALID);
    unsetenv("RAFTCTL_CLUSTER");
    write_file(current, "not a name\n");
    assert_int_equal(raft_paths_choose(nullptr, chosen, sizeof chosen, message, bytes),
                     RAFT_INVALID);
    assert_non_null(strstr(message, "raftctl use"));
}

static void a_lock_tells_a_limit_from_a_refusal(void **state)
{
    struct place *place = *state;
    struct rlimit limit;
    char path[128];
    int fd;
    snprintf(path, sizeof path, "%s/lock", place->root);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max}), 0);
    enum raft_error error = raft_lock_take(path, &fd, place->message, sizeof place->message);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(error, RAFT_LIMIT);
    assert_int_equal(symlink("other", path), 0);
    error = raft_lock_take(path, &fd, place->message, sizeof place->message);
    assert_int_equal(error, RAFT_PERMISSION);
}

static const char *removed_before_lock;

/* Replaces the function of the C library. */
int flock(int fd, int operation)
{
    if (removed_before_lock != nullptr && unlink(removed_before_lock) == 0) {
        removed_before_lock = nullptr;
    }
    return (int)syscall(SYS_flock, fd, operation);
}

static void a_lock_on_a_removed_file_does_not_count(void **state)
{
    struct place *place = *state;
    char path[128];
    int fd;
    int second;
    snprintf(path, sizeof path, "%s/lock", place->root);
    removed_before_lock = path;
    assert_int_equal(raft_lock_take(path, &fd, place->message, 256), RAFT_OK);
    assert_null(removed_before_lock);
    assert_int_equal(raft_lock_take(path, &second, place->message, 256), RAFT_BUSY);
    assert_int_equal(close(fd), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_only_valid_names),
        cmocka_unit_test_setup_teardown(a_lock_tells_a_limit_from_a_refusal, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(puts_all_below_raftctl_home, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(makes_a_relative_home_absolute, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(follows_xdg_and_falls_back, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(refuses_bad_names_and_long_homes, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(makes_private_directories, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(says_why_it_cannot_open_a_directory, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(refuses_a_link_to_an_open_folder_and_a_file, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(follows_a_link_of_the_same_user, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(without_HOME_it_uses_the_home_of_the_account, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(explains_why_a_directory_cannot_be_created, enter_place,
                                        leave_place),
        cmocka_unit_test_setup_teardown(
            the_option_overrides_the_environment_and_the_current_cluster, enter_place, leave_place),
        cmocka_unit_test_setup_teardown(a_lock_on_a_removed_file_does_not_count, enter_place,
                                        leave_place),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
