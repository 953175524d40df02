/* SPDX-License-Identifier: MIT
 *
 * The log on disk when there is no more space: it refuses writes, uses the space that it has freed,
 * and goes on when there is space again. A limit of the file size (ulimit -f) has the same effect.
 */
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "log/log_journal.h"
#include "unit/library/log/log_steps.h"
#include "unit/skip.h"

/* The journal of 64 KiB takes the first size, and passes the second one to the store. */
enum { BYTES = 15000, LARGE_BYTES = 30000, MEGABYTE = 1 << 20 };

/* An ordinary user needs a user namespace to mount, and a mapping of its ids to create files. */
static bool enter_namespace(void)
{
    const unsigned uid = geteuid();
    const unsigned gid = getegid();
    if (uid == 0) {
        return unshare(CLONE_NEWNS) == 0;
    }

    if (unshare(CLONE_NEWNS | CLONE_NEWUSER) != 0) {
        return false;
    }

    int users = open("/proc/self/uid_map", O_WRONLY);
    int setgroups = open("/proc/self/setgroups", O_WRONLY);
    int groups = open("/proc/self/gid_map", O_WRONLY);
    bool is_mapped = dprintf(users, "0 %u 1", uid) > 0 && dprintf(setgroups, "deny") > 0 &&
                     dprintf(groups, "0 %u 1", gid) > 0;
    close(users);
    close(setgroups);
    close(groups);
    return is_mapped;
}

/* Mounts a small disk on the directory. Returns false if this user may not do that. */
static bool mount_disk(struct fixture *fixture, const char *size)
{
    if (!enter_namespace() || mount("none", "/", "none", MS_REC | MS_PRIVATE, nullptr) != 0 ||
        mount("tmpfs", fixture->directory, "tmpfs", 0, size) != 0) {
        return false;
    }
    return !fixture->has_journal || raft_journal_create(fixture->directory, 64 * 1024) == RAFT_OK;
}

/* Opens the log, which must use its journal if it has one. */
static bool open_disk(struct fixture *fixture)
{
    if (open_log(fixture) != RAFT_OK || raft_log_load(fixture->log, &fixture->state) != RAFT_OK) {
        return false;
    }

    const struct raft_log_journal *log = raft_log_journal_find(fixture->log);
    return (log != nullptr && log->is_active) == fixture->has_journal;
}

static uint64_t count_frames(const struct fixture *fixture)
{
    return ((const struct raft_log_journal *)fixture->log)->journal->head.seq;
}

/* Appends entries until there is no more space. Returns the last index; 0 if the log has a journal,
 * and an entry that fits did not go through it. */
static raft_index fill(struct fixture *fixture, raft_index last, uint32_t bytes)
{
    bool uses_journal = fixture->has_journal && bytes == BYTES;
    uint64_t other_frames = uses_journal ? count_frames(fixture) - last : 0;
    while (append_one(fixture->log, last + 1, 1, bytes) == RAFT_OK && last < 10000) {
        last++;
    }
    return !uses_journal || count_frames(fixture) == other_frames + last ? last : 0;
}

/* Runs in a child, as all functions that return the number of a step. */
static int fill_disk(struct fixture *fixture)
{
    char ballast[128];
    if (!mount_disk(fixture, "size=6m")) {
        return CHILD_SKIPS;
    }
    snprintf(ballast, sizeof ballast, "%s/ballast", fixture->directory);
    int fd = open(ballast, O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0 || posix_fallocate(fd, 0, 3 * MEGABYTE) != 0 || !open_disk(fixture)) {
        return 1;
    }
    raft_index last = fill(fixture, 0, BYTES);
    if (last < 10 || append_one(fixture->log, last + 1, 1, BYTES) != RAFT_FULL) {
        return 2;
    }
    if (read_one(fixture->log, last, BYTES) != RAFT_OK) {
        return 3;
    }
    if (ftruncate(fd, 0) != 0 || append_one(fixture->log, last + 1, 1, BYTES) != RAFT_OK) {
        return 4;
    }
    raft_log_close(&fixture->log);
    if (!open_disk(fixture) || fixture->state.last != last + 1 ||
        read_one(fixture->log, last + 1, BYTES) != RAFT_OK) {
        return 5;
    }
    return 0;
}

static bool limit_files(rlim_t bytes)
{
    const struct rlimit limit = {.rlim_cur = bytes, .rlim_max = RLIM_INFINITY};
    return setrlimit(RLIMIT_FSIZE, &limit) == 0;
}

/* SIGXFSZ would end the process. */
static int limit_size(struct fixture *fixture)
{
    if (!open_disk(fixture) || !limit_files(2 * MEGABYTE)) {
        return 1;
    }
    raft_index last = fill(fixture, 0, BYTES);
    if (last < 10 || append_one(fixture->log, last + 1, 1, BYTES) != RAFT_FULL) {
        return 2;
    }
    /* It stays usable, also if the limit is lower than the file. */
    if (!limit_files(MEGABYTE) || append_one(fixture->log, last + 1, 1, BYTES) != RAFT_FULL ||
        read_one(fixture->log, last, BYTES) != RAFT_OK) {
        return 3;
    }
    if (!limit_files(RLIM_INFINITY) || append_one(fixture->log, last + 1, 1, BYTES) != RAFT_OK) {
        return 4;
    }
    raft_log_close(&fixture->log);
    return open_disk(fixture) && fixture->state.last == last + 1 ? 0 : 5;
}

static enum raft_error commit(struct raft_log *log, raft_index index)
{
    const struct raft_log_write write = {.term = 1, .vote = 2, .commit = index};
    return raft_log_write(log, &write, 1);
}

/* Each round fills the disk, and a snapshot then replaces all entries. The entries are large: a
 * full journal would refuse the snapshot until there is space again. */
static int reuse_space(struct fixture *fixture)
{
    enum { ROUNDS = 20, IMAGE_BYTES = 1000 };
    static const char image[IMAGE_BYTES];
    raft_index last = 0;
    raft_index replaced = 0; /* by the last snapshot */
    if (!mount_disk(fixture, "size=4m")) {
        return CHILD_SKIPS;
    }
    if (!open_disk(fixture)) {
        return 1;
    }
    for (int round = 0; round < ROUNDS; round++) {
        last = fill(fixture, last, LARGE_BYTES);
        if (last < replaced + 30) {
            return 2;
        }
        const struct raft_snapshot snapshot = {.index = last, .term = 1, .bytes = IMAGE_BYTES};
        if (commit(fixture->log, last) != RAFT_OK) {
            return 3;
        }
        if (raft_log_compact(fixture->log, &snapshot, image, last + 1) != RAFT_OK) {
            return 4;
        }
        replaced = last;
        if (round % 4 == 3) { /* also after a restart on the full disk */
            (void)fill(fixture, last, LARGE_BYTES);
            raft_log_close(&fixture->log);
            if (!open_disk(fixture) || fixture->state.snapshot.index != last) {
                return 5;
            }
            last = fixture->state.last;
        }
    }
    return 0;
}

/* The journal is copied in parts if there is no space for all of it. */
static int use_all(struct fixture *fixture)
{
    struct statvfs disk;
    if (!mount_disk(fixture, "size=12m")) {
        return CHILD_SKIPS;
    }
    if (raft_journal_create(fixture->directory, 2 * MEGABYTE) != RAFT_OK || !open_disk(fixture)) {
        return 1;
    }
    raft_index last = 0;
    while (append_one(fixture->log, last + 1, 1, 2100) == RAFT_OK) {
        last++;
    }
    if (statvfs(fixture->directory, &disk) != 0) {
        return 2;
    }
    return disk.f_bavail * disk.f_bsize < MEGABYTE / 2 ? 0 : 3;
}

/* Takes all space that is left. */
static int open_ballast(const char *directory)
{
    static const char page[4096];
    char path[128];
    snprintf(path, sizeof path, "%s/ballast", directory);
    int fd = open(path, O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    while (write(fd, page, sizeof page) > 0) {
    }
    return fd;
}

enum { JOURNAL_ENTRIES = 600 };

/* A process dies with entries in the journal. The disk becomes full before or after they came. */
static int die_on_full_disk(struct fixture *fixture, bool is_full_before)
{
    int status;
    if (!mount_disk(fixture, "size=24m")) {
        return CHILD_SKIPS;
    }
    if (raft_journal_create(fixture->directory, 4 * MEGABYTE) != RAFT_OK) {
        return 1;
    }
    pid_t child = fork();
    if (child == 0) {
        bool is_fine =
            open_disk(fixture) && (!is_full_before || open_ballast(fixture->directory) >= 0);
        for (raft_index i = 1; i <= JOURNAL_ENTRIES; i++) {
            is_fine = is_fine && append_one(fixture->log, i, 1, 3000) == RAFT_OK;
        }
        _exit(is_fine && open_ballast(fixture->directory) >= 0 ? 0 : 1);
    }
    return waitpid(child, &status, 0) == child && status == 0 ? 0 : 2;
}

static int start_with_reserve(struct fixture *fixture)
{
    int step = die_on_full_disk(fixture, false);
    if (step != 0) {
        return step;
    }
    return open_disk(fixture) && fixture->state.last == JOURNAL_ENTRIES ? 0 : 3;
}

static int start_without_space(struct fixture *fixture)
{
    int step = die_on_full_disk(fixture, true);
    if (step != 0) {
        return step;
    }
    if (open_log(fixture) != RAFT_FULL ||
        strstr(fixture->message, ": a node needs up to 8 MB to start") == nullptr) {
        return 3;
    }
    bool is_started = ftruncate(open_ballast(fixture->directory), 0) == 0 && open_disk(fixture);
    return is_started && fixture->state.last == JOURNAL_ENTRIES ? 0 : 4;
}

/* The first start fails at each of its first writes in turn. */
static int begin_without_space(struct fixture *fixture)
{
    struct stat full;
    for (off_t left = 0; left <= 6L * getpagesize(); left += getpagesize()) {
        if (!mount_disk(fixture, "size=4m")) {
            return CHILD_SKIPS;
        }
        int ballast = open_ballast(fixture->directory);
        if (fstat(ballast, &full) != 0 || ftruncate(ballast, full.st_size - left) != 0 ||
            open_disk(fixture)) {
            return 1;
        }
        raft_log_close(&fixture->log);
        if (ftruncate(ballast, 0) != 0 || !open_disk(fixture)) {
            return 2;
        }
        raft_log_close(&fixture->log);
    }
    return 0;
}

/* SIGXFSZ would end the process. */
static int limit_journal(struct fixture *fixture)
{
    const rlim_t limit = 256 * (rlim_t)getpagesize(); /* enough for an empty store */
    if (raft_journal_create(fixture->directory, 2 * limit) != RAFT_OK || !limit_files(limit) ||
        open_log(fixture) != RAFT_OK || raft_log_load(fixture->log, &fixture->state) != RAFT_OK) {
        return 1;
    }
    for (raft_index index = 1; index <= 300; index++) {
        if (append_one(fixture->log, index, 1, 10) != RAFT_OK) {
            return 2;
        }
    }
    return 0;
}

/* Each round has 600 kB of entries and an image of 200 kB. The file reaches up to 5 MB, plus spare
 * pages. */
static void the_store_does_not_grow_with_its_snapshots(void **state)
{
    enum { ROUNDS = 60, ENTRIES = 40, IMAGE_BYTES = 200000 };
    static const char image[IMAGE_BYTES];
    struct fixture *fixture = *state;
    struct stat about;
    char path[128];
    open_and_load(fixture);
    for (raft_index last = 1; last <= ROUNDS * ENTRIES; last++) {
        assert_int_equal(append_one(fixture->log, last, 1, BYTES), RAFT_OK);
        if (last % ENTRIES == 0) {
            const struct raft_snapshot snapshot = {.index = last, .term = 1, .bytes = IMAGE_BYTES};
            uint64_t done = 0;
            while (last % (2 * ENTRIES) == 0 && done < IMAGE_BYTES) {
                assert_int_equal(raft_log_prepare(fixture->log, &snapshot, image, &done), RAFT_OK);
            }
            assert_int_equal(commit(fixture->log, last), RAFT_OK);
            assert_int_equal(raft_log_compact(fixture->log, &snapshot, image, last + 1), RAFT_OK);
        }
    }
    assert_true(!fixture->has_journal || count_frames(fixture) > ROUNDS * ENTRIES);
    snprintf(path, sizeof path, "%s/data.mdb", fixture->directory);
    assert_int_equal(stat(path, &about), 0);
    assert_in_range(about.st_size, 0, 5 * MEGABYTE + 256 * getpagesize());
}

static void check_child(int (*body)(struct fixture *), struct fixture *fixture)
{
    int code = run_in_child(body, fixture);
    if (code == CHILD_SKIPS) {
        SKIP("this user may not mount a tmpfs");
    }
    assert_int_equal(code, 0);
}

static void a_full_disk_refuses_and_recovers(void **state)
{
    check_child(fill_disk, *state);
}

static void a_limit_of_file_sizes_refuses_and_recovers(void **state)
{
    check_child(limit_size, *state);
}

static void a_journal_above_the_limit_is_not_used(void **state)
{
    check_child(limit_journal, *state);
}

static void freed_space_is_used_on_a_full_disk(void **state)
{
    check_child(reuse_space, *state);
}

static void a_journal_does_not_need_its_size_again(void **state)
{
    check_child(use_all, *state);
}

static void a_start_on_a_full_disk_uses_the_reserve(void **state)
{
    check_child(start_with_reserve, *state);
}

static void a_start_without_space_names_the_cause(void **state)
{
    check_child(start_without_space, *state);
}

static void a_first_start_without_space_leaves_no_damage(void **state)
{
    check_child(begin_without_space, *state);
}

#define BOTH(test)                                                                                 \
    cmocka_unit_test_setup_teardown(test, setup, teardown),                                        \
    {                                                                                              \
        #test " (journal)", test, setup_journal, teardown, nullptr                                 \
    }

/* Another writer takes the space that was given back. */
static int lose_freed_space(struct fixture *fixture)
{
    char ballast[128];
    if (!mount_disk(fixture, "size=64m")) {
        return CHILD_SKIPS;
    }
    if (!open_disk(fixture)) {
        return 1;
    }
    raft_index last = 0;
    while (last < 700 && append_one(fixture->log, last + 1, 1, LARGE_BYTES) == RAFT_OK) {
        last++;
    }
    const struct raft_snapshot snapshot = {.index = last, .term = 1, .bytes = 1};
    if (commit(fixture->log, last) != RAFT_OK ||
        raft_log_compact(fixture->log, &snapshot, "x", last + 1) != RAFT_OK ||
        append_one(fixture->log, ++last, 1, LARGE_BYTES) != RAFT_OK ||
        raft_store_trim(((struct raft_log_journal *)fixture->log)->store, 0,
                        raft_log_folder(fixture->log)) != RAFT_OK) {
        return 2;
    }
    snprintf(ballast, sizeof ballast, "%s/ballast", fixture->directory);
    int fd = open(ballast, O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    if (posix_fallocate(fd, 0, 58 * MEGABYTE) != 0) {
        return 3;
    }
    last = fill(fixture, last, LARGE_BYTES);
    if (append_one(fixture->log, last + 1, 1, LARGE_BYTES) != RAFT_FULL) {
        return 4;
    }
    if (ftruncate(fd, 0) != 0 || fill(fixture, last, LARGE_BYTES) < last + 700) {
        return 5;
    }
    return read_one(fixture->log, last, LARGE_BYTES) == RAFT_OK ? 0 : 6;
}

static void a_full_disk_is_no_failure_after_space_was_given_back(void **state)
{
    int step = run_in_child(lose_freed_space, *state);
    if (step == CHILD_SKIPS) {
        SKIP("this user may not mount a tmpfs");
    }
    assert_int_equal(step, 0);
}

/* The log reports a full disk while it still has room for what the app needs to shrink its state,
 * also if another writer takes all free space. */
static int use_reserve(struct fixture *fixture)
{
    enum { APP_BYTES = 2 * MEGABYTE, REMOVALS = APP_BYTES / 256 };
    raft_index last = 0;
    if (!mount_disk(fixture, "size=24m")) {
        return CHILD_SKIPS;
    }
    if (!open_disk(fixture)) {
        return 1;
    }
    raft_log_set_reserve(fixture->log, APP_BYTES);
    while (!raft_log_lacks_reserve(fixture->log) || raft_log_renew_reserve(fixture->log)) {
        if (append_one(fixture->log, ++last, 1, BYTES) != RAFT_OK) {
            return 2;
        }
    }
    (void)open_ballast(fixture->directory);
    for (int i = 0; i < REMOVALS; i++) {
        if (append_one(fixture->log, ++last, 1, 50) != RAFT_OK) {
            return 3;
        }
    }
    const struct raft_snapshot snapshot = {.index = last, .term = 1, .bytes = 1};
    if (raft_log_renew_reserve(fixture->log) || commit(fixture->log, last) != RAFT_OK ||
        raft_log_compact(fixture->log, &snapshot, "x", last + 1) != RAFT_OK) {
        return 4;
    }
    raft_log_set_reserve(fixture->log, 0);
    return raft_log_renew_reserve(fixture->log) ? 0 : 5;
}

static void a_full_log_has_a_reserve_to_empty_itself(void **state)
{
    check_child(use_reserve, *state);
}

enum { STATE_BYTES = 8 * MEGABYTE };

/* Another writer takes all free space before the image is written. */
static int write_image_into_reserve(struct fixture *fixture)
{
    static const char image[STATE_BYTES];
    const struct raft_snapshot snapshot = {.index = 1, .term = 1, .bytes = STATE_BYTES};
    if (!mount_disk(fixture, "size=40m")) {
        return CHILD_SKIPS;
    }
    if (!open_disk(fixture)) {
        return 1;
    }

    raft_log_set_snapshot_room(fixture->log, STATE_BYTES, true);
    if (append_one(fixture->log, 1, 1, BYTES) != RAFT_OK || commit(fixture->log, 1) != RAFT_OK) {
        return 2;
    }

    (void)open_ballast(fixture->directory);
    for (uint64_t done = 0; done < STATE_BYTES;) {
        if (raft_log_prepare(fixture->log, &snapshot, image, &done) != RAFT_OK) {
            return 4;
        }
    }
    return raft_log_compact(fixture->log, &snapshot, image, 2) == RAFT_OK ? 0 : 5;
}

static void a_snapshot_fits_into_the_reserve(void **state)
{
    check_child(write_image_into_reserve, *state);
}

/* The disk has room for the image and for the writes under way, but not for a second image. */
static int keep_reserve_during_image(struct fixture *fixture)
{
    static const char image[STATE_BYTES];
    const struct raft_snapshot snapshot = {.index = 1, .term = 1, .bytes = STATE_BYTES};
    if (!mount_disk(fixture, "size=22m")) {
        return CHILD_SKIPS;
    }
    if (!open_disk(fixture)) {
        return 1;
    }

    raft_log_set_snapshot_room(fixture->log, STATE_BYTES, true);
    if (append_one(fixture->log, 1, 1, BYTES) != RAFT_OK || commit(fixture->log, 1) != RAFT_OK) {
        return 2;
    }
    for (uint64_t done = 0; done < STATE_BYTES;) {
        if (raft_log_prepare(fixture->log, &snapshot, image, &done) != RAFT_OK ||
            !raft_log_renew_reserve(fixture->log)) {
            return 3;
        }
    }

    /* The next snapshot needs its own room. */
    if (raft_log_compact(fixture->log, &snapshot, image, 2) != RAFT_OK) {
        return 4;
    }
    return raft_log_renew_reserve(fixture->log) ? 5 : 0;
}

static void a_snapshot_does_not_ask_for_its_room_again(void **state)
{
    check_child(keep_reserve_during_image, *state);
}

/* Appends entry `index`, and replaces the log up to it by an image. */
static bool store_image(struct fixture *fixture, raft_index index, uint64_t bytes)
{
    const struct raft_snapshot snapshot = {.index = index, .term = 1, .bytes = bytes};
    char *image = calloc(1, bytes);
    bool is_stored = image != nullptr && append_one(fixture->log, index, 1, BYTES) == RAFT_OK &&
                     commit(fixture->log, index) == RAFT_OK;
    for (uint64_t done = 0; is_stored && done < bytes;) {
        is_stored = raft_log_prepare(fixture->log, &snapshot, image, &done) == RAFT_OK;
    }

    is_stored = is_stored && raft_log_compact(fixture->log, &snapshot, image, index + 1) == RAFT_OK;
    free(image);
    return is_stored;
}

/* The next image fits only if it takes nearly all pages of a former one. */
static int reuse_former_image(struct fixture *fixture)
{
    enum { FORMER_BYTES = 32 * MEGABYTE, NEXT_BYTES = 42 * MEGABYTE };
    if (!mount_disk(fixture, "size=60m")) {
        return CHILD_SKIPS;
    }
    if (!open_disk(fixture) || !store_image(fixture, 1, FORMER_BYTES) ||
        !raft_log_renew_reserve(fixture->log)) {
        return 1;
    }

    (void)open_ballast(fixture->directory);
    if (!store_image(fixture, 2, 1)) {
        return 2;
    }

    /* The first call frees the former image. */
    raft_log_set_reserve(fixture->log, 2 * (uint64_t)FORMER_BYTES);
    if (raft_log_renew_reserve(fixture->log)) {
        return 3;
    }

    raft_log_set_snapshot_room(fixture->log, NEXT_BYTES, true);
    if (!raft_log_renew_reserve(fixture->log) || raft_log_lacks_snapshot_room(fixture->log)) {
        return 4;
    }
    return store_image(fixture, 3, NEXT_BYTES) ? 0 : 5;
}

static void the_pages_of_a_former_snapshot_count_as_room(void **state)
{
    check_child(reuse_former_image, *state);
}

/* The disk holds two images, so the third fits only into the pages of the first. */
static int store_images_in_a_row(struct fixture *fixture)
{
    if (!mount_disk(fixture, "size=22m")) {
        return CHILD_SKIPS;
    }
    if (!open_disk(fixture)) {
        return 1;
    }

    raft_log_set_snapshot_room(fixture->log, STATE_BYTES, true);
    if (!store_image(fixture, 1, STATE_BYTES)) {
        return 2;
    }

    /* This empties the journal, which would otherwise be copied after its second image. */
    (void)raft_log_renew_reserve(fixture->log);
    if (!store_image(fixture, 2, STATE_BYTES)) {
        return 3;
    }
    return store_image(fixture, 3, STATE_BYTES) ? 0 : 4;
}

static void a_snapshot_frees_the_image_that_it_replaces_if_space_is_short(void **state)
{
    check_child(store_images_in_a_row, *state);
}

static bool reopen_with_state(struct fixture *fixture, uint64_t bytes, bool is_loaded)
{
    raft_log_close(&fixture->log);
    if (!open_disk(fixture)) {
        return false;
    }
    raft_log_set_snapshot_room(fixture->log, bytes, is_loaded);
    return true;
}

static int upgrade_on_small_disk(struct fixture *fixture)
{
    if (!mount_disk(fixture, "size=6m")) {
        return CHILD_SKIPS;
    }

    /* Room for a part of the state does not count. */
    if (!reopen_with_state(fixture, MEGABYTE, false) || !raft_log_renew_reserve(fixture->log)) {
        return 1;
    }
    if (!reopen_with_state(fixture, STATE_BYTES, true) || !raft_log_renew_reserve(fixture->log) ||
        !raft_log_lacks_snapshot_room(fixture->log)) {
        return 2;
    }

    /* Once it has had the room, it needs it, also after a restart. */
    raft_log_set_snapshot_room(fixture->log, MEGABYTE, true);
    if (!raft_log_renew_reserve(fixture->log) || raft_log_lacks_snapshot_room(fixture->log)) {
        return 3;
    }
    if (!reopen_with_state(fixture, STATE_BYTES, true) || raft_log_renew_reserve(fixture->log)) {
        return 4;
    }
    return 0;
}

static void a_store_that_never_had_room_for_a_snapshot_takes_writes(void **state)
{
    check_child(upgrade_on_small_disk, *state);
}

static void a_short_map_is_told_from_a_full_disk(void **state)
{
    struct fixture *fixture = *state;
    open_and_load(fixture);
    assert_true(raft_log_renew_reserve(fixture->log));
    assert_int_equal(raft_log_short_map_bytes(fixture->log), 0);

    raft_log_set_reserve(fixture->log, UINT64_C(1) << 50);
    assert_false(raft_log_renew_reserve(fixture->log));
    assert_int_not_equal(raft_log_short_map_bytes(fixture->log), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_full_disk_is_no_failure_after_space_was_given_back,
                                        setup_journal, teardown),
        cmocka_unit_test_setup_teardown(a_full_log_has_a_reserve_to_empty_itself, setup_journal,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_start_on_a_full_disk_uses_the_reserve, setup_journal,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_pages_of_a_former_snapshot_count_as_room, setup_journal,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            a_snapshot_frees_the_image_that_it_replaces_if_space_is_short, setup_journal, teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_fits_into_the_reserve, setup_journal, teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_does_not_ask_for_its_room_again, setup_journal,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_store_that_never_had_room_for_a_snapshot_takes_writes,
                                        setup_journal, teardown),
        cmocka_unit_test_setup_teardown(a_short_map_is_told_from_a_full_disk, setup_journal,
                                        teardown),
        BOTH(a_full_disk_refuses_and_recovers),
        BOTH(a_limit_of_file_sizes_refuses_and_recovers),
        cmocka_unit_test_setup_teardown(a_journal_above_the_limit_is_not_used, setup_journal,
                                        teardown),
        BOTH(freed_space_is_used_on_a_full_disk),
        cmocka_unit_test_setup_teardown(a_first_start_without_space_leaves_no_damage, setup,
                                        teardown),
        BOTH(the_store_does_not_grow_with_its_snapshots),
        cmocka_unit_test_setup_teardown(a_journal_does_not_need_its_size_again, setup_journal,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_start_without_space_names_the_cause, setup_journal,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
