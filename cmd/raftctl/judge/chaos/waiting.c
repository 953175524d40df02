/* SPDX-License-Identifier: MIT */
/* Prints a notice after some seconds of a wait, and repeats it at longer intervals. */
#include "chaos/waiting.h"

#include <inttypes.h>

#include "chaos/leader.h"

enum { SILENCE_MS = 10 * 1000, REPEAT_MS = 60 * 1000 };

struct chaos_waiting chaos_waiting_begin(const struct chaos *chaos, const char *awaited)
{
    return (struct chaos_waiting){awaited, chaos_now_ms(chaos) + SILENCE_MS};
}

void chaos_waiting_announce(const struct chaos *chaos, struct chaos_waiting *waiting,
                            uint64_t left_ms)
{
    if (chaos_now_ms(chaos) < waiting->next_ms) {
        return;
    }
    waiting->next_ms = chaos_now_ms(chaos) + REPEAT_MS;

    char left[48] = "";
    if (left_ms > 0) {
        append(left, sizeof left, ", about %" PRIu64 " s more", (left_ms + 999) / 1000);
    }

    char states[CHAOS_STATES_BYTES];
    chaos_describe_nodes(chaos, UINT64_MAX, states, sizeof states);
    say(chaos->call, "still waiting for %s%s: %s", waiting->awaited, left, states);
}
