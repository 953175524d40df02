/* SPDX-License-Identifier: MIT
 *
 * Assertions, errors, the clock, texts, hashes and random numbers.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/port.h"
#include "base/process.h"
#include "base/random.h"
#include "base/rto.h"
#include "base/text.h"

static jmp_buf escape;
static const char *failed_text;

static void note_and_escape(const char *file, int line, const char *text)
{
    (void)file;
    assert_true(line > 0);
    failed_text = text;
    longjmp(escape, 1);
}

static void test_assert_calls_its_handler(void **state)
{
    raft_assert_hook former = raft_assert_set_hook(note_and_escape);
    volatile int one = 1;

    (void)state;
    failed_text = nullptr;
    ASSERT(one == 1);
    assert_null(failed_text);
    if (setjmp(escape) == 0) {
        ASSERT(one == 2);
        fail_msg("the assert returned");
    }
    assert_string_equal(failed_text, "one == 2");
    assert_ptr_equal(raft_assert_set_hook(nullptr), note_and_escape);
    assert_ptr_equal(raft_assert_set_hook(former), former);
}

/* A failed malloc() or open() is no bug: the hook can name what the system lacks. */
static void test_a_lack_is_no_bug(void **state)
{
    (void)state;
    errno = ENOMEM;
    assert_string_equal(raft_assert_lack("buffer != nullptr"), "out of memory");
    assert_string_equal(raft_assert_lack("data != MAP_FAILED"), "out of memory");
    assert_null(raft_assert_lack("one == 2"));
    errno = EMFILE;
    assert_string_equal(raft_assert_lack("fd >= 0"), "too many open files (see ulimit -n)");
    assert_non_null(raft_assert_lack("file != nullptr"));
    assert_null(raft_assert_lack("one == 2"));
    errno = ENFILE;
    assert_non_null(raft_assert_lack("fd >= 0"));
    errno = EBADF;
    assert_null(raft_assert_lack("fd >= 0"));
}

static void test_the_default_hook_names_a_lack(void **state)
{
    (void)state;
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)prctl(PR_SET_DUMPABLE, 0); /* no core file */
        (void)dup2(ends[1], STDERR_FILENO);
        errno = ENOMEM;
        raft_assert_fail("image.c", 7, "data != MAP_FAILED");
    }

    close(ends[1]);
    assert_int_equal(waitpid(child, nullptr, 0), child);

    char line[128] = "";
    assert_true(read(ends[0], line, sizeof line - 1) > 0);
    close(ends[0]);
    assert_string_equal(line, "image.c:7: out of memory (assertion failed: data != MAP_FAILED)\n");
}

static void test_errors_have_names_and_texts(void **state)
{
    (void)state;
    assert_string_equal(raft_error_name(RAFT_OK), "OK");
    assert_string_equal(raft_error_name(RAFT_FULL), "FULL");
    assert_string_equal(raft_error_text(RAFT_CORRUPT), "stored data is damaged");
    assert_string_equal(raft_error_text((enum raft_error)999), "unknown error");
    assert_string_equal(raft_error_name((enum raft_error)999), "UNKNOWN");
}

static void test_errno_is_translated(void **state)
{
    (void)state;
    assert_int_equal(raft_error_of_errno(ENOENT), RAFT_NOT_FOUND);
    assert_int_equal(raft_error_of_errno(EROFS), RAFT_PERMISSION);
    assert_int_equal(raft_error_of_errno(EDQUOT), RAFT_FULL);
    assert_int_equal(raft_error_of_errno(ENAMETOOLONG), RAFT_TOO_LARGE);
    assert_int_equal(raft_error_of_errno(ENOMEM), RAFT_MEMORY);
    assert_int_equal(raft_error_of_errno(EMFILE), RAFT_LIMIT);
    assert_int_equal(raft_error_of_errno(ENOTDIR), RAFT_NOT_FOUND);
    assert_int_equal(raft_error_of_errno(EACCES), RAFT_PERMISSION);
    assert_int_equal(raft_error_of_errno(EPERM), RAFT_PERMISSION);
    assert_int_equal(raft_error_of_errno(ENOSPC), RAFT_FULL);
    assert_int_equal(raft_error_of_errno(EFBIG), RAFT_FULL);
    assert_int_equal(raft_error_of_errno(ENFILE), RAFT_LIMIT);
    assert_int_equal(raft_error_of_errno(EIO), RAFT_IO);
    assert_int_equal(raft_error_of_errno(0), RAFT_IO);
}

static void test_deadline_is_a_valid_time_in_the_future(void **state)
{
    (void)state;
    const uint64_t before_ns = raft_clock_ns();
    for (uint32_t ms = 0; ms < 2000; ms += 37) {
        struct timespec then = raft_clock_after(ms);
        assert_in_range(then.tv_nsec, 0, 999999999);
        uint64_t then_ns = (uint64_t)then.tv_sec * 1000000000 + (uint64_t)then.tv_nsec;
        assert_true(then_ns >= before_ns + ms * UINT64_C(1000000));
    }
    assert_true(raft_clock_ms() >= before_ns / 1000000);
}

static const char *escaped(const char *bytes, size_t count, size_t room)
{
    static char text[64];
    memset(text, '#', sizeof text);
    raft_text_escape((struct raft_span){bytes, count}, text, room);
    return text;
}

static void test_text_keeps_utf8_and_escapes_the_rest(void **state)
{
    (void)state;
    assert_string_equal(escaped("", 0, 64), "");
    assert_string_equal(escaped("gr\303\266\303\237er", 8, 64), "gr\303\266\303\237er");
    assert_string_equal(escaped("\xe6\xbc\xa2\xf0\x9f\x99\x82", 7, 64),
                        "\xe6\xbc\xa2\xf0\x9f\x99\x82");
    assert_string_equal(escaped("a\\b\n\t\0\x1b\x7f", 8, 64), "a\\\\b\\n\\t\\x00\\x1b\\x7f");
    assert_string_equal(escaped("\xc2\x9b", 2, 64), "\\xc2\\x9b"); /* a control character */
    assert_string_equal(escaped("\xc0\xaf", 2, 64), "\\xc0\\xaf"); /* overlong */
    assert_string_equal(escaped("\xed\xa0\x80", 3, 64), "\\xed\\xa0\\x80"); /* surrogate */
    assert_string_equal(escaped("\xf5\x80\x80\x80", 1, 64), "\\xf5");       /* no such code point */
    assert_string_equal(escaped("\xe6\xbc", 2, 64), "\\xe6\\xbc"); /* the last byte is missing */
    assert_string_equal(escaped("\377a", 2, 64), "\\xffa");
    assert_string_equal(escaped("a\xe2\x80\xaez", 5, 64), "a\\xe2\\x80\\xaez"); /* right to left */
    assert_string_equal(escaped("\xe2\x80\x8b", 3, 64), "\\xe2\\x80\\x8b"); /* zero-width space */
}

static void test_text_is_a_whole_number(void **state)
{
    static const char *const wrong[] = {"",   "-1",  "+1",  " 1",
                                        "1 ", "0x1", "1.5", "18446744073709551616"};
    uint64_t number = 0;
    (void)state;
    assert_true(raft_text_number("18446744073709551615", &number) && number == UINT64_MAX);
    assert_true(raft_text_number("007", &number) && number == 7);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(raft_text_number(wrong[i], &number));
    }
}

static void test_text_is_a_node(void **state)
{
    static const char *const wrong[] = {"", "n", "n0", "nn3", "n3 ", "n-3", "N3", "n4294967297"};
    (void)state;
    assert_int_equal(raft_text_node("n3"), 3);
    assert_int_equal(raft_text_node("4294967295"), UINT32_MAX);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(raft_text_node(wrong[i]), 0);
    }
}

static void test_a_folder_is_closed_at_its_end(void **state)
{
    DIR *folder = opendir("/");
    int fd = dirfd(folder);
    bool has_proc = false;
    (void)state;
    for (const char *name; (name = raft_file_next(&folder)) != nullptr;) {
        has_proc |= strcmp(name, "proc") == 0;
    }
    assert_true(has_proc);
    assert_null(raft_file_next(&folder));
    assert_int_equal(fcntl(fd, F_GETFD), -1);
    errno = EINTR;
    raft_file_close(&fd); /* close() fails, because it is closed already */
    assert_int_equal(errno, EINTR);
    assert_int_equal(fd, -1);
}

static void test_text_is_cut_at_a_character(void **state)
{
    (void)state;
    assert_string_equal(escaped("abcdefg", 7, 8), "abcdefg");
    assert_string_equal(escaped("abcdefgh", 8, 8), "abcd...");
    assert_string_equal(escaped("abc\303\266fgh", 8, 8), "abc...");
    assert_string_equal(escaped("\xff\xff", 2, 8), "\\xff...");
    assert_string_equal(escaped("abcd", 4, 4), "...");
}

static void test_text_is_printed_on_one_line(void **state)
{
    (void)state;
    char *printed = nullptr;
    size_t bytes = 0;
    FILE *file = open_memstream(&printed, &bytes);
    assert_non_null(file);
    raft_text_print(file, "no \"\033[31m\303\266\xe2\x80\xae\nx\\n\"");
    assert_int_equal(fclose(file), 0);
    assert_string_equal(printed, "no \"\\x1b[31m\303\266\\xe2\\x80\\xae\\nx\\n\"");
    free(printed);
}

/* The published vectors of FNV-1a, 64 bits. */
static void test_hash(void **state)
{
    (void)state;
    assert_true(raft_hash_bytes(RAFT_HASH_SEED, "", 0) == 0xcbf29ce484222325ULL);
    assert_true(raft_hash_bytes(RAFT_HASH_SEED, "a", 1) == 0xaf63dc4c8601ec8cULL);
    assert_true(raft_hash_bytes(RAFT_HASH_SEED, "foobar", 6) == 0x85944171f73967e8ULL);
    assert_true(raft_hash_u64(RAFT_HASH_SEED, 0x0807060504030201ULL) ==
                raft_hash_bytes(RAFT_HASH_SEED, "\1\2\3\4\5\6\7\10", 8));
}

static void test_random_is_replayable_and_bounded(void **state)
{
    struct raft_random one;
    struct raft_random same;
    struct raft_random other;
    unsigned seen = 0;
    unsigned different = 0;

    (void)state;
    raft_random_seed(&one, 42);
    raft_random_seed(&same, 42);
    raft_random_seed(&other, 43);
    for (int i = 0; i < 1000; i++) {
        uint64_t value = raft_random_next(&one);

        assert_true(value == raft_random_next(&same));
        different += value != raft_random_next(&other);
    }
    assert_true(different > 990);
    for (int i = 0; i < 1000; i++) {
        uint64_t value = raft_random_below(&one, 7);

        assert_true(value < 7);
        seen |= 1U << value;
    }
    assert_int_equal(seen, 0x7f);
    assert_int_equal(raft_random_below(&one, 1), 0);
}

/* The first outputs of xoshiro256** for state {1, 2, 3, 4}, from its reference code. */
static void test_random_is_xoshiro(void **state)
{
    struct raft_random random = {{1, 2, 3, 4}};

    (void)state;
    assert_true(raft_random_next(&random) == 11520);
    assert_true(raft_random_next(&random) == 0);
    assert_true(raft_random_next(&random) == 1509978240);
    assert_true(raft_random_next(&random) == 1215971899390074240);
}

static void test_random_system_differs(void **state)
{
    (void)state;
    assert_true(raft_random_system() != raft_random_system());
}

static void a_cut_text_is_marked(void **state)
{
    (void)state;
    char text[16] = "n10, n11, n12,";
    raft_text_mark_cut(text, sizeof text);
    assert_string_equal(text, "n10, n11, n12,");
    raft_text_append(text, sizeof text, " n13");
    raft_text_mark_cut(text, sizeof text);
    assert_string_equal(text, "n10, n11, ...");
    raft_text_format(text, sizeof text, "%s", "fits to the end");
    assert_string_equal(text, "fits to the end");
    raft_text_format(text, sizeof text, "%s", "\u20ac\u20ac\u20ac\u20ac\u20ac\u20ac");
    assert_string_equal(text, "\u20ac\u20ac\u20ac ...");
    assert_int_equal(raft_text_fail(nullptr, 8, RAFT_IO, "%s", "no buffer"), RAFT_IO);
}

static void a_long_timeout_does_not_overflow(void **state)
{
    (void)state;
    assert_int_equal(raft_clock_left_ms(raft_clock_ms()), 0);
    assert_int_equal(raft_clock_left_ms(raft_clock_ms() + UINT32_MAX), INT32_MAX);
    assert_int_equal(raft_clock_left_ms(UINT64_MAX), INT32_MAX);
}

static void a_time_is_written_in_utc_or_in_the_local_zone(void **state)
{
    const uint64_t ns = UINT64_C(1700000000047999999);
    char text[32];
    (void)state;
    assert_int_equal(setenv("TZ", "EAST-1", 1), 0);
    tzset();
    raft_clock_text(ns, true, text, sizeof text);
    assert_string_equal(text, "2023-11-14T22:13:20.047Z");
    raft_clock_text(ns, false, text, sizeof text);
    assert_string_equal(text, "23:13:20.047");
}

/* RFC 6298, 2.3 and 5.5. */
static void the_retransmission_timeout_follows_the_round_trips(void **state)
{
    struct raft_rto rto = {.trip_us = 80000, .variation_us = 8000};
    (void)state;
    raft_rto_add_sample(&rto, 160000);
    assert_int_equal(rto.variation_us, 26000);
    assert_in_range(rto.trip_us, 90000, 90001);
    assert_int_equal(rto.wait_us, rto.trip_us + 4 * 26000);
    raft_rto_add_sample(&rto, rto.trip_us - 10000);
    assert_int_equal(rto.variation_us, 22000);
    rto.wait_us = RAFT_RTO_BACKOFF_MAX_US + 1; /* A slow link keeps its longer timeout. */
    raft_rto_back_off(&rto);
    assert_int_equal(rto.wait_us, RAFT_RTO_BACKOFF_MAX_US + 1);
    raft_rto_init(&rto);
    raft_rto_add_sample(&rto, 80000);
    assert_int_equal(rto.variation_us, 30000);

    raft_rto_init(&rto);
    assert_int_equal(raft_rto_estimate(&rto), 0);
    raft_rto_back_off(&rto);
    assert_int_equal(rto.wait_us, 2 * RAFT_RTO_FIRST_US);
    for (int i = 0; i < 10; i++) {
        raft_rto_back_off(&rto);
    }
    assert_int_equal(rto.wait_us, RAFT_RTO_BACKOFF_MAX_US);
    raft_rto_add_sample(&rto, 0);
    assert_true(rto.wait_us == RAFT_RTO_MIN_US && raft_rto_estimate(&rto) != 0);
    raft_rto_init(&rto);
    raft_rto_add_sample(&rto, UINT64_C(1) << 32);
    assert_in_range(rto.trip_us, RAFT_RTO_TRIP_MAX_US, RAFT_RTO_TRIP_MAX_US + 1);
}

static void a_process_is_known_by_its_pid_and_its_start(void **state)
{
    siginfo_t info;
    char letter = 0;
    uint64_t start = 0;
    (void)state;
    pid_t child = fork();
    if (child == 0) {
        _exit(raise(SIGSTOP));
    }
    assert_int_equal(waitid(P_PID, (id_t)child, &info, WSTOPPED), 0);
    bool is_read = raft_process_read_state(child, &letter, &start);
    char stopped = raft_process_state(child, start);
    int other = raft_process_find(child, start + 1); /* as if the pid were reused */
    pid_t parent = raft_process_parent(child);
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_true(is_read && start != 0 && stopped == 'T' && other == -1 && parent == getpid());
    assert_int_equal(waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT), 0);
    assert_int_equal(raft_process_state(child, start), 0); /* a zombie */
    assert_int_equal(raft_process_find(child, start), -1);
    assert_int_equal(waitpid(child, nullptr, 0), child);
}

/* Replicas compare these hashes, so each byte and the length must count. */
static void each_byte_changes_the_fast_hash(void **state)
{
    uint8_t bytes[80] = {0};
    (void)state;
    for (size_t length = 1; length < sizeof bytes; length++) {
        uint64_t hash = raft_hash_words(1, bytes, length);
        assert_int_not_equal(raft_hash_words(1, bytes, length - 1), hash);
        assert_int_not_equal(raft_hash_words(2, bytes, length), hash);
        for (size_t i = 0; i <= length; i++) {
            bytes[i] = 0x81;
            assert_int_equal(raft_hash_words(1, bytes, length) == hash, i == length);
            bytes[i] = 0;
        }
    }
}

/* Nodes of different versions compare digests, and a seed must give the same run. */
static void hashes_and_seeds_keep_their_values(void **state)
{
    static const char text[] = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFG";
    struct raft_random random;
    (void)state;
    assert_int_equal(raft_hash_word(3, 5), 0x6b2455d683b496e0);
    assert_int_equal(raft_hash_words(3, text, 5), 0xac53baec90177143);
    assert_int_equal(raft_hash_words(3, text, sizeof text - 1), 0xe73f5a76d5f86dbb);
    raft_random_seed(&random, 0);
    assert_int_equal(random.state[0], 0xe220a8397b1dcdaf); /* splitmix64 */
    assert_int_equal(random.state[3], 0xf88bb8a8724c81ec);
    random = (struct raft_random){{1, 2, 3, 4}}; /* Its first three numbers are too low. */
    assert_int_equal(raft_random_below(&random, UINT64_MAX - 1509978240), 1215971899390074240);
}

static void an_adapter_needs_its_version_and_each_function(void **state)
{
    struct functions {
        uint32_t version;
        void (*first)(void);
        void (*last)(void);
    } ops = {3, nullptr, abort};
    static const struct raft_port_op required[] = {{"first", offsetof(struct functions, first)},
                                                   {"last", offsetof(struct functions, last)}};
    static const struct raft_port port = {"log", 2, 2, required};
    char why[80];
    (void)state;
    assert_int_equal(raft_port_check(&port, nullptr, why, sizeof why), RAFT_INVALID);
    assert_int_equal(raft_port_check(&port, &ops, why, sizeof why), RAFT_VERSION);
    assert_string_equal(why,
                        "log: built for version 3 of the port, but this library uses version 2");
    ops.version = 1;
    assert_int_equal(raft_port_check(&port, &ops, why, sizeof why), RAFT_VERSION);
    ops.version = 2;
    assert_int_equal(raft_port_check(&port, &ops, why, sizeof why), RAFT_INVALID);
    ops.first = abort;
    assert_int_equal(raft_port_check(&port, &ops, why, sizeof why), RAFT_OK);
    ops.last = nullptr;
    assert_int_equal(raft_port_check(&port, &ops, why, sizeof why), RAFT_INVALID);
    assert_string_equal(why, "log: its function last is missing");
}

/* With the wall clock the deadline would be decades ago, and the wait would end at once. */
static void a_condition_waits_by_the_clock_of_deadlines(void **state)
{
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t condition;
    uint64_t before = raft_clock_ms();
    const struct timespec then = raft_clock_after(3);
    (void)state;
    raft_clock_condition(&condition);
    pthread_mutex_lock(&mutex);
    while (pthread_cond_timedwait(&condition, &mutex, &then) == 0) {
    }
    assert_int_equal(pthread_mutex_unlock(&mutex) | pthread_cond_destroy(&condition), 0);
    assert_true(raft_clock_ms() >= before + 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_assert_calls_its_handler),
        cmocka_unit_test(test_a_lack_is_no_bug),
        cmocka_unit_test(test_the_default_hook_names_a_lack),
        cmocka_unit_test(test_errors_have_names_and_texts),
        cmocka_unit_test(test_errno_is_translated),
        cmocka_unit_test(test_deadline_is_a_valid_time_in_the_future),
        cmocka_unit_test(test_text_keeps_utf8_and_escapes_the_rest),
        cmocka_unit_test(test_text_is_a_whole_number),
        cmocka_unit_test(test_text_is_a_node),
        cmocka_unit_test(test_a_folder_is_closed_at_its_end),
        cmocka_unit_test(test_text_is_cut_at_a_character),
        cmocka_unit_test(test_text_is_printed_on_one_line),
        cmocka_unit_test(test_hash),
        cmocka_unit_test(test_random_is_replayable_and_bounded),
        cmocka_unit_test(test_random_is_xoshiro),
        cmocka_unit_test(test_random_system_differs),
        cmocka_unit_test(a_cut_text_is_marked),
        cmocka_unit_test(a_long_timeout_does_not_overflow),
        cmocka_unit_test(a_time_is_written_in_utc_or_in_the_local_zone),
        cmocka_unit_test(the_retransmission_timeout_follows_the_round_trips),
        cmocka_unit_test(a_process_is_known_by_its_pid_and_its_start),
        cmocka_unit_test(each_byte_changes_the_fast_hash),
        cmocka_unit_test(hashes_and_seeds_keep_their_values),
        cmocka_unit_test(an_adapter_needs_its_version_and_each_function),
        cmocka_unit_test(a_condition_waits_by_the_clock_of_deadlines),
    };

    return cmocka_run_group_tests_name("base", tests, nullptr, nullptr);
}
