/* SPDX-License-Identifier: MIT
 *
 * Data on a network file system: one warning that names the way out.
 */
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>

#include "base/disk.h"
#include "unit/files_fixture.h"
#include "unit/library/log/log_steps.h"

static unsigned magic;

/* Replaces the function of the C library. */
int statfs(const char *path, struct statfs *disk)
{
    *disk = (struct statfs){.f_type = magic};
    return path[0] == '/' ? 0 : -1;
}

static void a_network_file_system_is_named(void **state)
{
    char text[256] = "";
    (void)state;
    magic = EXT4_SUPER_MAGIC;
    assert_false(raft_disk_is_remote("/data", text, sizeof text));
    magic = NFS_SUPER_MAGIC;
    assert_false(raft_disk_is_remote("nothing", text, sizeof text));
    assert_true(raft_disk_is_remote("/data", text, sizeof text));
    assert_non_null(strstr(text, "/data is on a network file system (NFS)"));
    static const struct {
        unsigned magic;
        const char *name;
    } kinds[] = {{0x517b, "(SMB)"},       {0xff534d42, "(CIFS)"}, {0xfe534d42, "(SMB2)"},
                 {V9FS_MAGIC, "(9P)"},    {0x00c36400, "(Ceph)"}, {0x5346414f, "(AFS)"},
                 {AFS_FS_MAGIC, "(AFS)"}, {0x73757245, "(Coda)"}, {0x0bd00bd0, "(Lustre)"}};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        magic = kinds[i].magic;
        assert_true(raft_disk_is_remote("/data", text, sizeof text));
        assert_non_null(strstr(text, kinds[i].name));
    }
}

/* The log works, and the process warns once. */
static void a_log_there_gives_one_warning(void **state)
{
    struct fixture *fixture = *state;
    char text[1024] = "";
    int former = begin_errors();
    magic = NFS_SUPER_MAGIC;
    for (int i = 0; i < 2; i++) {
        open_and_load(fixture);
        raft_log_close(&fixture->log);
    }
    end_errors(former, text, sizeof text);
    const char *warning = strstr(text, "(NFS)");
    assert_non_null(warning);
    assert_null(strstr(warning + 1, "(NFS)"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_network_file_system_is_named),
        cmocka_unit_test_setup_teardown(a_log_there_gives_one_warning, setup, teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
