/* SPDX-License-Identifier: MIT
 *
 * Computes the clocks of a node from its faults, and reads and writes their values.
 */
#include "faults/clocks.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/duration.h"
#include "base/text.h"
#include "base/units.h"

#define MINUTE_US     (INT64_C(60) * US_PER_S)
#define HOUR_US       (60 * MINUTE_US)
#define OFFSET_US_MAX (RAFT_CLOCK_OFFSET_HOURS_MAX * HOUR_US)

static bool is_of_clocks(const struct raft_fault *fault)
{
    return fault->clock.rate_permille != 0 || fault->clock.offset_us != 0;
}

/* Sets the rate, the offset and the end of a clock from the faults that are active at drift.at. */
static void combine_faults(const struct raft_faults *faults, uint32_t slot,
                           struct raft_node_clock *clock)
{
    double rate = RAFT_CLOCK_RATE_RIGHT;
    int64_t offset = 0;
    bool has_rate = false;
    clock->until = UINT64_MAX;

    for (uint64_t left = faults->used & faults->shaping; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        raft_time until = fault->until != 0 ? fault->until : UINT64_MAX;
        if (!is_of_clocks(fault) || (fault->row[slot] >> slot & 1) == 0 ||
            until <= clock->drift.at) {
            continue;
        }

        if (fault->clock.rate_permille != 0) {
            rate = rate * (double)fault->clock.rate_permille / RAFT_CLOCK_RATE_RIGHT;
            has_rate = true;
        }
        offset += fault->clock.offset_us;
        clock->until = MIN(clock->until, until);
    }

    clock->rate_permille = (uint32_t)MAX(RAFT_CLOCK_RATE_MIN, MIN(rate, RAFT_CLOCK_RATE_MAX));
    clock->offset_us = MAX(-OFFSET_US_MAX, MIN(offset, OFFSET_US_MAX));
    if (!has_rate) {
        clock->drift.date_us = 0;
    }
}

/* Returns the time that a clock gains from drift.at until `now`; a slow one gains less than 0. */
static int64_t find_gain(const struct raft_node_clock *clock, raft_time now)
{
    int64_t passed = now > clock->drift.at ? (int64_t)(now - clock->drift.at) : 0;
    return passed * ((int64_t)clock->rate_permille - RAFT_CLOCK_RATE_RIGHT) / RAFT_CLOCK_RATE_RIGHT;
}

static void advance_drift(struct raft_node_clock *clock, raft_time now)
{
    int64_t gain = find_gain(clock, now);
    clock->drift.monotonic_us += gain;
    clock->drift.date_us += gain;
    clock->drift.at = MAX(clock->drift.at, now);
}

struct raft_node_clock raft_faults_clock(const struct raft_faults *faults, raft_time now,
                                         uint32_t slot)
{
    struct raft_node_clock clock = {.drift = faults->drifts[slot]};
    combine_faults(faults, slot, &clock);

    while (clock.until != UINT64_MAX && clock.until <= now) {
        advance_drift(&clock, clock.until);
        combine_faults(faults, slot, &clock);
    }
    return clock;
}

raft_time raft_faults_clock_shown(const struct raft_node_clock *clock, raft_time now)
{
    return MAX(now, clock->drift.at) +
           (raft_time)(clock->drift.monotonic_us + find_gain(clock, now));
}

void raft_faults_settle_clocks(struct raft_faults *faults, raft_time now)
{
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        struct raft_node_clock clock = raft_faults_clock(faults, now, slot);
        advance_drift(&clock, now);
        faults->drifts[slot] = clock.drift;
    }
}

uint64_t raft_faults_clock_slots(const struct raft_faults *faults)
{
    uint64_t slots = 0;
    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        if (is_of_clocks(fault)) {
            slots |= raft_fault_slots(fault);
        }
    }
    return slots;
}

/* -- words --------------------------------------------------------------------------------------*/

static bool is_rate_in_range(uint64_t permille)
{
    return permille >= RAFT_CLOCK_RATE_MIN && permille <= RAFT_CLOCK_RATE_MAX;
}

bool raft_clock_fault_is_valid(const struct raft_clock_fault *clock)
{
    return (clock->rate_permille == 0 || is_rate_in_range(clock->rate_permille)) &&
           clock->offset_us >= -OFFSET_US_MAX && clock->offset_us <= OFFSET_US_MAX;
}

bool raft_clock_fault_read_rate(struct raft_clock_fault *clock, const char *text)
{
    uint64_t permille;

    /* A bare number is read like a time whose unit is a thousand. */
    if (text[strspn(text, "0123456789.")] != '\0' ||
        !raft_duration_read(text, RAFT_CLOCK_RATE_RIGHT, &permille) ||
        !is_rate_in_range(permille)) {
        return false;
    }

    clock->rate_permille = permille != RAFT_CLOCK_RATE_RIGHT ? permille : 0;
    return true;
}

bool raft_clock_fault_read_offset(struct raft_clock_fault *clock, const char *text)
{
    bool has_sign = text[0] == '+' || text[0] == '-';
    uint64_t us;
    if (!raft_duration_read(has_sign ? text + 1 : text, 0, &us) || us > (uint64_t)OFFSET_US_MAX) {
        return false;
    }

    clock->offset_us = text[0] == '-' ? -(int64_t)us : (int64_t)us;
    return true;
}

/* Appends a time in the largest unit that divides it. */
static void append_time(int64_t us, char *text, size_t bytes)
{
    static const struct {
        int64_t us;
        const char *name;
    } units[] = {{HOUR_US, "h"}, {MINUTE_US, "m"}, {US_PER_S, "s"}};

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (us % units[i].us == 0) {
            raft_text_append(text, bytes, "%" PRId64 "%s", us / units[i].us, units[i].name);
            return;
        }
    }
    raft_text_append(text, bytes, "%s", raft_duration_text((uint64_t)us).text);
}

void raft_clock_fault_append(const struct raft_clock_fault *clock, char *text, size_t bytes)
{
    if (clock->rate_permille != 0) {
        /* The digits are written by hand, because printf() would use the locale's decimal point. */
        uint64_t fraction = clock->rate_permille % RAFT_CLOCK_RATE_RIGHT;
        raft_text_join(text, bytes, " ", "rate=%" PRIu64 "%s",
                       clock->rate_permille / RAFT_CLOCK_RATE_RIGHT, fraction != 0 ? "." : "");
        for (uint64_t unit = RAFT_CLOCK_RATE_RIGHT / 10; fraction != 0; unit /= 10) {
            raft_text_append(text, bytes, "%" PRIu64, fraction / unit);
            fraction %= unit;
        }
    }

    if (clock->offset_us != 0) {
        raft_text_join(text, bytes, " ", "offset=%c", clock->offset_us < 0 ? '-' : '+');
        append_time(imaxabs(clock->offset_us), text, bytes);
    }
}
