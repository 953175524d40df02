/* SPDX-License-Identifier: MIT
 *
 * Which result decides a run of `chaos`, and when reading the writes back counts as stalled.
 */
#include "base/clock.h"
#include "chaos/verdict.h"
#include "data/read_back.h"
#include "unit/output_fixture.h"

static uint64_t now_ms;

uint64_t raft_clock_ms(void)
{
    return now_ms;
}

/* o = ok, F = failed, ? = inconclusive, - = not tried, ! = required but not tried. */
static struct chaos_check_result read_result(char letter, int code)
{
    static const enum chaos_result results[128] = {['o'] = CHAOS_OK,
                                                   ['F'] = CHAOS_FAILED,
                                                   ['?'] = CHAOS_INCONCLUSIVE,
                                                   ['-'] = CHAOS_NOT_TRIED,
                                                   ['!'] = CHAOS_NOT_TRIED};
    return (struct chaos_check_result){results[(unsigned char)letter], code, letter == '!'};
}

static void the_worst_result_decides(void **state)
{
    static const int codes[CHAOS_CHECKS] = {10, 20, 1, 12, 11, 130, 11, 11, 12, 0, 0};
    static const struct {
        const char *results;
        int code;
        enum chaos_check reason;
    } rows[] = {
        {"ooooooooooo", 0, CHAOS_CHECKS},
        {"-oo-oo-ooo-", 0, CHAOS_CHECKS},
        {"FFFF????Fo!", 10, CHAOS_CHECK_SAFETY},
        {"?Fo-oo-oFo-", 20, CHAOS_CHECK_PROCESSES},
        {"ooF-oo-ooo!", 1, CHAOS_CHECK_COMMANDS},
        {"?ooFoo?o?oo", 12, CHAOS_CHECK_RECOVERY},
        {"?oo?????Fo!", 12, CHAOS_CHECK_SITUATIONS},
        {"oooo??ooooo", 11, CHAOS_CHECK_BALANCE},
        {"ooooo??o?o!", 130, CHAOS_CHECK_COMPLETION},
        {"oooooo?oooo", 11, CHAOS_CHECK_READ_BACK},
        {"ooooooo?oo!", 11, CHAOS_CHECK_VALUES},
        {"ooo-oo-o!o-", 11, CHAOS_CHECK_SITUATIONS},
        {"ooo-oo-o-!-", 11, CHAOS_CHECK_FAULTS},
        {"-ooooo-ooo!", 11, CHAOS_CHECK_RESPONSES},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct chaos_check_result checks[CHAOS_CHECKS];
        for (size_t k = 0; k < CHAOS_CHECKS; k++) {
            checks[k] = read_result(rows[i].results[k], codes[k]);
        }

        const struct chaos_verdict verdict = chaos_verdict_decide(checks);
        if (verdict.code != rows[i].code || verdict.reason != rows[i].reason) {
            fail_msg("%s: code %d, reason %d", rows[i].results, verdict.code, verdict.reason);
        }
    }
}

/* Each read takes a second. context: the time after which the cluster hangs. */
static bool send_get(void *context, struct client_request *get)
{
    now_ms += 1000;
    get->facts.result = get->facts.object;
    return now_ms <= *(const uint64_t *)context;
}

static bool keep_reading(void *context, const struct client_request *get, bool has_counted)
{
    (void)context, (void)get, (void)has_counted;
    return true;
}

static void only_a_cluster_that_responds_at_the_limit_is_merely_slow(void **state)
{
    static struct {
        uint64_t writes, hang_ms, unread;
        bool has_stalled;
    } rows[] = {{10, 10000, 0, false},
                {10, 9000, 1, true},
                {100, 59000, 41, true},
                {100, UINT64_MAX, 40, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_acked acked = {.count = 0};
        for (uint64_t key = 1; key <= rows[i].writes; key++) {
            raft_acked_add(&acked, &(struct raft_acked_write){.key = key, .value = key});
        }

        struct read_back round = {.acked = &acked,
                                  .nodes = {.count = 1, .ids = {1}},
                                  .stall_ms = 15000,
                                  .limit_ms = 60000};
        now_ms = 0;
        read_back_begin(&round);
        read_back_run(&round, &(struct read_back_client){send_get, keep_reading, &rows[i].hang_ms});

        const struct read_back_counts counts = read_back_end(&round);
        assert_int_equal(counts.unread, rows[i].unread);
        assert_int_equal(counts.has_stalled, rows[i].has_stalled);
        raft_acked_finish(&acked);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_worst_result_decides),
        cmocka_unit_test(only_a_cluster_that_responds_at_the_limit_is_merely_slow),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
