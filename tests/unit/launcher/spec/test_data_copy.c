/* SPDX-License-Identifier: MIT
 *
 * Copied, moved and linked data folders: which one is the original.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "spec/data_copy.h"
#include "unit/files_fixture.h"

struct fixture {
    char root[64];
    char original[PATH_MAX]; /* the last one that was found */
    char message[2 * PATH_MAX];
};

__attribute__((format(printf, 1, 2))) static void run(const char *format, ...)
{
    char command[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(command, sizeof command, format, arguments);
    va_end(arguments);
    assert_int_equal(system(command), 0);
}

static struct raft_paths find(const char *name)
{
    struct raft_paths paths;
    char message[256];
    assert_int_equal(raft_paths_for(name, &paths, message, sizeof message), RAFT_OK);
    return paths;
}

static struct raft_spec read_spec(const char *name)
{
    struct raft_spec spec;
    char path[PATH_MAX];
    char message[256];
    const struct raft_paths paths = find(name);
    raft_paths_spec(&paths, path, sizeof path);
    assert_int_equal(raft_spec_read(path, &spec, message, sizeof message), RAFT_OK);
    return spec;
}

/* Makes the cluster `course` in the home below the root. */
static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    const struct raft_spec_options options = {.name = "course", .nodes = 1};
    struct raft_spec spec;
    char path[PATH_MAX];
    temp_folder(fixture->root);
    snprintf(path, sizeof path, "%s/one", fixture->root);
    setenv("RAFTCTL_HOME", path, 1);
    const struct raft_paths paths = find("course");
    assert_int_equal(raft_paths_make_data(&paths, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    assert_int_equal(raft_spec_make(&options, &spec, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    raft_paths_spec(&paths, path, sizeof path);
    assert_int_equal(raft_spec_write(path, &spec, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    raft_data_write_path(&paths);
    run("cd %s/one/data/course && mkdir n1 && echo data > n1/data.mdb && echo key > key",
        fixture->root);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    run("rm -rf %s", fixture->root);
    free(fixture);
    return 0;
}

static bool is_copy(struct fixture *fixture, const char *name)
{
    const struct raft_paths paths = find(name);
    return raft_data_is_copy(&paths, fixture->original);
}

static bool is_link(struct fixture *fixture, const char *name)
{
    const struct raft_paths paths = find(name);
    return raft_data_is_link(&paths, fixture->original);
}

static void enter_home(const struct fixture *fixture, const char *name)
{
    char home[128];
    snprintf(home, sizeof home, "%s/%s", fixture->root, name);
    setenv("RAFTCTL_HOME", home, 1);
}

static void test_a_copy_names_its_original(void **state)
{
    struct fixture *fixture = *state;
    run("cd %s/one/data && cp -r course copy && cp -r copy third", fixture->root);
    assert_false(is_copy(fixture, "course"));
    assert_true(is_copy(fixture, "copy"));
    assert_string_equal(strrchr(fixture->original, '/'), "/course");
    assert_true(is_copy(fixture, "third"));
    run("cp -r %s/one %s/two", fixture->root, fixture->root);
    enter_home(fixture, "two");
    assert_true(is_copy(fixture, "course"));
    assert_non_null(strstr(fixture->original, "/one/data/course"));
}

static void test_a_moved_folder_is_no_copy(void **state)
{
    struct fixture *fixture = *state;
    run("cd %s && cp -r one two && rm -r one", fixture->root);
    enter_home(fixture, "two");
    assert_false(is_copy(fixture, "course"));
    run("cd %s && mv two one && mv one/data/course one/data/renamed", fixture->root);
    enter_home(fixture, "one");
    assert_false(is_copy(fixture, "renamed"));
    /* Another cluster has the former place. */
    run("cd %s/one/data && cp -r renamed course && sed -i 's/\"cluster\": "
        "*\"[^\"]*\"/\"cluster\":\"7\"/' "
        "course/cluster.json",
        fixture->root);
    assert_false(is_copy(fixture, "renamed"));
    /* A backup was put back. */
    run("cd %s/one/data && rm -r course && cp -r renamed course", fixture->root);
    assert_false(is_copy(fixture, "course"));
}

/* An older version wrote no data/place. */
static void test_without_a_record_the_stored_name_tells_the_original(void **state)
{
    struct fixture *fixture = *state;
    run("cd %s/one/data && cp -r course copy && rm course/place && : > copy/place", fixture->root);
    assert_false(is_copy(fixture, "course"));
    assert_true(is_copy(fixture, "copy"));
    run("cd %s/one/data && rm copy/cluster.json", fixture->root);
    assert_false(is_copy(fixture, "copy"));
    run("cd %s/one/data && rm -r copy && mv course renamed", fixture->root);
    assert_false(is_copy(fixture, "renamed"));
}

static void test_a_copy_gets_another_identity(void **state)
{
    struct fixture *fixture = *state;
    run("cd %s/one/data && cp -r course copy && cd copy && touch running ctl clients",
        fixture->root);
    const struct raft_paths paths = find("copy");
    struct raft_spec spec = read_spec("copy");
    uint64_t former = spec.cluster;
    char path[PATH_MAX + 16];
    snprintf(path, sizeof path, "%s/n9.sock", paths.data);
    assert_int_equal(mknod(path, S_IFSOCK | 0600, 0), 0);
    for (int i = 0; i < 2; i++) { /* also a copy of a copy */
        uint64_t cluster = spec.cluster;
        assert_int_equal(raft_data_detach_copy(&paths, &spec, fixture->message, 256), RAFT_OK);
        assert_true(spec.cluster != cluster && spec.cluster != former);
        assert_true(raft_spec_stores(&spec) == former);
    }
    run("cd %s/one/data/copy && test \"$(echo *)\" = 'cluster.json n1 place'", fixture->root);
    run("cd %s/one/data && test ! -e copy/key && test -e course/key", fixture->root);
    run("cd %s/one/data && rm -r copy/n1 && ln -s ../course/n1 copy/n1", fixture->root);
    assert_int_equal(
        raft_data_detach_copy(&paths, &spec, fixture->message, sizeof fixture->message), RAFT_BUSY);
    assert_non_null(strstr(fixture->message, "cp -rL"));
}

static void test_hard_links_are_separated(void **state)
{
    struct fixture *fixture = *state;
    run("cd %s/one/data && cp -al course copy && mkdir copy/photos && ln copy/key copy/photos/mine",
        fixture->root);
    const struct raft_paths paths = find("copy");
    assert_int_equal(raft_data_copy_hard_links(&paths, fixture->message, sizeof fixture->message),
                     RAFT_OK);
    run("cd %s/one/data && grep -qx data copy/n1/data.mdb && "
        "test $(stat -c %%a copy/n1/data.mdb) = $(stat -c %%a course/n1/data.mdb)",
        fixture->root);
    run("cd %s/one/data && echo new > copy/n1/data.mdb && grep -qx data course/n1/data.mdb",
        fixture->root);
    run("cd %s/one/data && test \"$(find course copy -type f -links +1 | tr '\\n' ' ')\" = "
        "'course/key copy/photos/mine '",
        fixture->root);
}

static void test_a_second_link_to_the_data_is_known(void **state)
{
    struct fixture *fixture = *state;
    assert_false(is_link(fixture, "course"));
    run("cd %s && ln -s course one/data/alias && mkdir two && ln -s ../one/data two/data && ln -s "
        "one three",
        fixture->root);
    assert_true(is_link(fixture, "alias"));
    assert_string_equal(strrchr(fixture->original, '/'), "/course");
    enter_home(fixture, "two"); /* a copied home whose data is on another disk */
    assert_true(is_link(fixture, "course"));
    enter_home(fixture, "three"); /* the same home */
    assert_false(is_link(fixture, "course"));
    assert_false(is_copy(fixture, "course"));
}

static void test_a_moved_folder_is_the_original_after_its_next_start(void **state)
{
    struct fixture *fixture = *state;
    run("cd %s/one/data && mv course moved", fixture->root);
    const struct raft_paths paths = find("moved");
    raft_data_write_path(&paths);
    run("cd %s/one/data && cp -r moved course", fixture->root);
    assert_false(is_copy(fixture, "moved"));
    assert_true(is_copy(fixture, "course"));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_copy_names_its_original),
        CASE(test_a_moved_folder_is_no_copy),
        CASE(test_without_a_record_the_stored_name_tells_the_original),
        CASE(test_a_copy_gets_another_identity),
        CASE(test_hard_links_are_separated),
        CASE(test_a_second_link_to_the_data_is_known),
        CASE(test_a_moved_folder_is_the_original_after_its_next_start),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
