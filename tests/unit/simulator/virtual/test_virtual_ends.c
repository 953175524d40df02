/* SPDX-License-Identifier: MIT
 *
 * Programs in virtual time that end, are refused or are killed.
 */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "unit/simulator/virtual/virtual_fixture.h"

static void each_end_has_its_cause_and_the_next_run_works(void **state)
{
    static const struct {
        const char *line;
        enum raft_virtual_cause cause;
        const char *text;
    } ends[] = {
        {"exit", RAFT_VIRTUAL_EXITED, "exited with code 7"},
        {"abort", RAFT_VIRTUAL_SIGNALED, "killed by signal 6 "},
        {"fault", RAFT_VIRTUAL_SIGNALED, "killed by signal 11 "},
        {"loop", RAFT_VIRTUAL_OVERWORKED, "too many system calls"},
        {"spin", RAFT_VIRTUAL_SPINS, "is spinning"},
        {"fifo", RAFT_VIRTUAL_BLOCKS, "outside the simulation"},
        {"fork", RAFT_VIRTUAL_CHILDREN, "another process"},
        {"socket", RAFT_VIRTUAL_SOCKETS, "socket"},
        {"alarm", RAFT_VIRTUAL_SIGNALS, "signal 14 "},
        {"itimer", RAFT_VIRTUAL_SIGNALS, "signal 14 "},
        {CALL(exit) " 259", RAFT_VIRTUAL_EXITED, "exited with code 3"},
        {CALL(tkill) " 0 15", RAFT_VIRTUAL_SIGNALED, "signal 15 "},
        {CALL(clone) " 17", RAFT_VIRTUAL_CHILDREN, "another process"},
        {CALL(execve) " x", RAFT_VIRTUAL_CHILDREN, "another process"},
        {CALL(listen) " 1000", RAFT_VIRTUAL_SOCKETS, "socket"},
        {CALL(sendto) " 1000", RAFT_VIRTUAL_SOCKETS, "socket"},
        {CALL(connect) " -1 xx", RAFT_VIRTUAL_SOCKETS, "socket"},
        {CALL(timer_create) " 1 0", RAFT_VIRTUAL_SIGNALS, "signal 14 "},
        {"save ../state", RAFT_VIRTUAL_FILES, "writes to ../state,"},
        {"save /nowhere/state", RAFT_VIRTUAL_FILES, "writes to /nowhere/state,"},
        {"pipes", RAFT_VIRTUAL_LIMIT, "more than 1024 open files"},
    };
    struct rlimit files;
    (void)state;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    options = (struct raft_virtual_options){.calls_max = 3000, .spin_ms = 200};
    begin(WORDS(probe));
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        order(ends[i].line);
        if (end.cause != ends[i].cause || strstr(end.text, ends[i].text) == nullptr) {
            fail_msg("%s: cause %d, \"%s\"", ends[i].line, end.cause, end.text);
        }
        assert_true(i > 0 || (strcmp(lines, "!last words\n") == 0 && end.number == 7));
        assert_int_equal(raft_virtual_due(cluster, 0), RAFT_VIRTUAL_NEVER);
        restart(1, 0);
        assert_string_equal(order("say fine"), "fine\n");
    }
}

/* The parent of the node's folder is a temporary folder too. */
static void each_change_outside_the_folder_is_refused(void **state)
{
    enum { FCHMODAT2 = 452, SETXATTRAT = 463, REMOVEXATTRAT = 466 };
    static const struct {
        int number;
        const char *arguments;
    } calls[] = {
        {SYS_open, "../x 1"},          {SYS_creat, "../x"},          {SYS_truncate, "../x"},
        {SYS_utime, "../x"},           {SYS_utimes, "../x"},         {SYS_mkdir, "../x"},
        {SYS_rmdir, "../x"},           {SYS_mknod, "../x"},          {SYS_unlink, "../x"},
        {SYS_chmod, "../x"},           {SYS_chown, "../x"},          {SYS_lchown, "../x"},
        {SYS_rename, "../x y"},        {SYS_rename, "y ../x"},       {SYS_link, "y ../x"},
        {SYS_symlink, "y ../x"},       {SYS_openat, "@.. x 64"},     {SYS_utimensat, "@.. x"},
        {SYS_futimesat, "@.. x"},      {SYS_mkdirat, "@.. x"},       {SYS_mknodat, "@.. x"},
        {SYS_unlinkat, "@.. x"},       {SYS_fchmodat, "@.. x"},      {SYS_fchownat, "@.. x"},
        {SYS_renameat, "@.. x @. y"},  {SYS_renameat, "@. y @.. x"}, {SYS_renameat2, "@.. x @. y"},
        {SYS_renameat2, "@. y @.. x"}, {SYS_linkat, "@. y @.. x"},   {SYS_symlinkat, "y @.. x"},
        {SYS_setxattr, "../x"},        {SYS_lsetxattr, "../x"},      {SYS_removexattr, "../x"},
        {SYS_lremovexattr, "../x"},    {FCHMODAT2, "@.. x"},         {SETXATTRAT, "@.. x"},
        {REMOVEXATTRAT, "@.. x"}};
    char line[64];
    (void)state;
    begin(WORDS(probe));
    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
        snprintf(line, sizeof line, "syscall %d %s", calls[i].number, calls[i].arguments);
        order(line);
        if (end.cause != RAFT_VIRTUAL_FILES || strstr(end.text, "x,") == nullptr) {
            fail_msg("%s: cause %d, \"%s\"", line, end.cause, end.text);
        }
        restart(1, 0);
    }
    assert_string_equal(order(CALL(listxattr) " " RAFT_VIRTUAL_FOLDER), "done\n");
    assert_string_equal(order(CALL(mkdirat) " @. x 0700"), "done\n");
    assert_string_equal(order(CALL(faccessat) " @.. 00/x"), "done\n");
    assert_string_equal(order(CALL(mkdirat) " -100 y 0700"), "done\n");
    assert_string_equal(order(CALL(chdir) " .."), "done\n");
    assert_string_equal(order(CALL(mkdirat) " @" RAFT_VIRTUAL_FOLDER " z 0700"), "done\n");
    order(CALL(mkdirat) " -100 x 0700");
    assert_int_equal(end.cause, RAFT_VIRTUAL_FILES);
}

/* -100 is AT_FDCWD. A call that is refused never reaches the kernel, so the processor may lack it.
 */
static void links_and_descriptors_do_not_hide_a_change_outside(void **state)
{
    static const struct {
        int number;
        bool is_refused;
        const char *arguments;
    } calls[] = {{SYS_symlinkat, false, ".. -100 up"},
                 {SYS_symlinkat, false, "up/x -100 missing"},
                 {SYS_symlinkat, false, "missing -100 second"},
                 {SYS_symlinkat, false, RAFT_VIRTUAL_FOLDER "/own -100 inner"},
                 {SYS_creat, true, "up/x 0600"},
                 {SYS_creat, true, "second 0600"},
                 {SYS_mkdir, true, "up/x/ 0700"},
                 {SYS_chmod, true, "up 0700"},
                 {SYS_fchmodat, true, "-100 up 0700"},
                 {SYS_openat, true, "-100 second 01101 0600"},
                 {SYS_chmod, true, ".. 0700"},
                 {SYS_link, true, "../x y"},
                 {SYS_open, true, "../x 01000"}, /* O_TRUNC */
                 {SYS_fchmod, true, "@.. 0700"},
                 {SYS_fchown, true, "@.. -1 -1"},
                 {SYS_fsetxattr, true, "@.. user.x"},
                 {SYS_fremovexattr, true, "@.. user.x"},
                 {SYS_utimensat, true, "@.. 0"},
                 {SYS_utimensat, true, "@. up 0 0"},
                 {SYS_utimensat, false, "@. up 0 0x100"}, /* AT_SYMLINK_NOFOLLOW */
                 {SYS_openat, false, "-100 inner 01101 0600"},
                 {SYS_fchmod, false, "@own 0600"},
                 {SYS_fchmod, false, "1 0600"},
                 {SYS_mkdirat, false, "-100 sub 0700"},
                 {SYS_openat, false, "-100 sub/../own 01101 0600"},
                 {SYS_renameat, false, "-100 second -100 third"},
                 {SYS_unlinkat, false, "-100 up"}};
    char line[64];
    (void)state;
    begin(WORDS(probe));
    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
        snprintf(line, sizeof line, "syscall %d %s", calls[i].number, calls[i].arguments);
        bool is_done = strcmp(order(line), "done\n") == 0;
        if (calls[i].is_refused ? end.cause != RAFT_VIRTUAL_FILES : !is_done) {
            fail_msg("%s: cause %d, \"%s\"", line, end.cause, end.text);
        }
        raft_virtual_kill(cluster, 0);
        start(0, 1, 0);
    }
    assert_string_equal(order("target inner"), RAFT_VIRTUAL_FOLDER "/own\n");
    assert_string_equal(order("target third"), "missing\n");
    assert_string_equal(order("target own"), "failed\n");
}

static pid_t find_child(pid_t parent, int number)
{
    char path[64];
    char children[256];
    char *at = children;
    long child = 0;
    snprintf(path, sizeof path, "/proc/%d/task/%d/children", parent, parent);
    raft_file_read(path, children, sizeof children);
    for (int i = 0; i <= number; i++) {
        child = strtol(at, &at, 10);
    }
    assert_true(child > 0);
    return (pid_t)child;
}

/* The first child removes the folder. */
static pid_t find_template(void)
{
    return find_child(getpid(), 1);
}

static void a_kill_from_outside_is_no_crash(void **state)
{
    (void)state;
    begin(WORDS(probe));
    for (int is_template = 0; is_template < 2; is_template++) {
        assert_string_equal(order("say fine"), "fine\n");
        kill(is_template ? find_template() : find_child(find_template(), 0), SIGKILL);
        while (raft_virtual_end(cluster, 0)->cause == RAFT_VIRTUAL_ALIVE) {
            order("");
        }
        assert_int_equal(end.cause, RAFT_VIRTUAL_SYSTEM);
        restart(1, 0);
    }
    assert_string_equal(order("say fine"), "fine\n");
}

static void expect_refusal(char *const *argv, enum raft_virtual_cause cause, const char *text)
{
    assert_false(prepare(argv));
    if (end.cause != cause || strstr(end.text, text) == nullptr) {
        fail_msg("%s: cause %d, \"%s\"", argv[0], end.cause, end.text);
    }
}

static void a_program_that_spins_prints_its_stack(void **state)
{
    (void)state;
    options.spin_ms = 500;
    begin(WORDS("python3", "-Sc", "input(); any(0 for _ in iter(int, 1))"));
    assert_non_null(strstr(order("go"), "!  File \"<string>\", line 1 in <module>"));
    assert_int_equal(end.cause, RAFT_VIRTUAL_SPINS);

    /* The same at its start, even behind a wrapper. */
    expect_refusal(WORDS("env", "python3", "-Sc", "any(0 for _ in iter(int, 1))"),
                   RAFT_VIRTUAL_SPINS, "<module> <string>:1");
}

static void a_bad_start_is_explained(void **state)
{
    (void)state;
    options.spin_ms = 200;
    expect_refusal(WORDS("no-such-program"), RAFT_VIRTUAL_NO_PROGRAM, "cannot find the program");
    expect_refusal(WORDS(probe, "exit"), RAFT_VIRTUAL_NO_PROGRAM,
                   "exit code 7 before it received any input\nlast words");
    expect_refusal(WORDS(probe, "abort"), RAFT_VIRTUAL_SIGNALED, "before it received any input");
    expect_refusal(WORDS(probe, "spin"), RAFT_VIRTUAL_SPINS, "is spinning");
    expect_refusal(WORDS("sh", "-c", "cat | cat"), RAFT_VIRTUAL_CHILDREN, "another process");
    options.calls_max = 3000;
    expect_refusal(WORDS("yes"), RAFT_VIRTUAL_OVERWORKED, "too much output");
    options.shim = "/nowhere/raftshim";
    expect_refusal(WORDS(probe), RAFT_VIRTUAL_SYSTEM, "cannot start /nowhere/raftshim");
}

static void a_wrapper_is_run_once(void **state)
{
    (void)state;
    begin(WORDS("sh", "-c", "cp \"$0\" built && ./built 'say wrapped'; rm built", probe));
    assert_string_equal(order("say fine"), "wrapped\nfine\n");
    /* If a folder is given, the wrapper runs there. */
    options.folder = bin;
    begin(WORDS("sh", "-c", "exec ./virtual_probe"));
    assert_string_equal(order("say fine"), "fine\n");
    options.folder = nullptr;
    /* This one works only in the current folder. */
    assert_int_equal(chdir(bin), 0);
    begin(WORDS("sh", "-c", "exec ./virtual_probe"));
    assert_string_equal(order("say fine"), "fine\n");
}

/* Runs a function in a child, which ends with its result. */
static int run_child(int (*work)(void))
{
    int status = 0;
    assert_true(prepare(WORDS(probe)));
    raft_virtual_release(&program);
    options.argv = WORDS(probe);
    pid_t child = fork();
    if (child == 0) {
        _exit(work());
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    return status;
}

static int prepare_on_an_old_kernel(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_seccomp, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EINVAL),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0 ||
           raft_virtual_prepare(&options, &end) != nullptr || end.cause != RAFT_VIRTUAL_MACHINE ||
           strstr(end.text, "seccomp") == nullptr;
}

static void an_old_kernel_is_refused(void **state)
{
    (void)state;
    assert_int_equal(run_child(prepare_on_an_old_kernel), 0);
}

static void a_directory_whose_name_extends_that_of_the_folder_is_outside(void **state)
{
    char line[64];
    char sibling[PATH_MAX];
    (void)state;
    begin(WORDS(probe));
    assert_string_equal(order("say fine"), "fine\n");
    snprintf(line, sizeof line, "/proc/%d/cwd", find_child(find_template(), 0));
    assert_non_null(realpath(line, sibling));
    raft_text_append(sibling, sizeof sibling, "x");
    assert_int_equal(mkdir(sibling, 0700), 0);

    snprintf(line, sizeof line, "syscall %d @../00x y 0700", SYS_mkdirat);
    order(line);
    assert_int_equal(end.cause, RAFT_VIRTUAL_FILES);
    assert_int_equal(rmdir(sibling), 0);
}

static int report[2];

static int die_with_nodes(void)
{
    char path[64];
    char folder[PATH_MAX] = "";
    begin(WORDS(probe));
    order("save state");
    snprintf(path, sizeof path, "/proc/%d/cwd", find_template());
    return realpath(path, folder) == nullptr || write(report[1], folder, sizeof folder) < 0 ||
           raise(SIGKILL);
}

static void nothing_is_left_after_kill_9(void **state)
{
    char folder[PATH_MAX] = "";
    int orphans = 0;
    (void)state;
    assert_int_equal(pipe(report), 0);
    assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    assert_int_equal(run_child(die_with_nodes), SIGKILL);
    assert_int_equal(read(report[0], folder, sizeof folder), sizeof folder);
    while (wait(nullptr) > 0) {
        orphans++;
    }
    assert_int_equal(orphans, 3); /* the remover, the template and its life */
    assert_non_null(strstr(folder, "/raftctl-sim-"));
    *strrchr(folder, '/') = 0;
    assert_int_equal(access(folder, F_OK), -1);
    close(report[0]);
    close(report[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_end_has_its_cause_and_the_next_run_works),
        TEST(each_change_outside_the_folder_is_refused),
        TEST(a_directory_whose_name_extends_that_of_the_folder_is_outside),
        TEST(links_and_descriptors_do_not_hide_a_change_outside),
        TEST(a_kill_from_outside_is_no_crash),
        TEST(a_program_that_spins_prints_its_stack),
        TEST(a_bad_start_is_explained),
        TEST(a_wrapper_is_run_once),
        TEST(an_old_kernel_is_refused),
        TEST(nothing_is_left_after_kill_9),
    };
    return cmocka_run_group_tests(tests, find_probe, nullptr);
}
