/* SPDX-License-Identifier: MIT
 *
 * Derives the CPU load of a node from samples, and formats its usage (usage.h).
 */
#include "top/usage.h"

#include "base/duration.h"
#include "base/text.h"
#include "view/usage.h"

/* This is slightly below the default update interval, so that every idle frame gets a sample. */
enum { SAMPLE_GAP_MS = 900 };

bool top_usage_is_due(const struct top_usage *usage, uint32_t pid, uint64_t now_ms)
{
    return usage->pid != pid || now_ms >= usage->sampled_ms + SAMPLE_GAP_MS;
}

void top_usage_add(struct top_usage *usage, uint32_t pid, uint64_t now_ms,
                   const struct raft_process_usage *sample)
{
    struct top_usage before = *usage;
    *usage = (struct top_usage){
        .state = TOP_USAGE_SAMPLED, .pid = pid, .sampled_ms = now_ms, .sample = *sample};
    if (before.state == TOP_USAGE_UNKNOWN || before.pid != pid) {
        return;
    }

    /* The total can fall when one of a server's processes exits. */
    if (sample->cpu_us < before.sample.cpu_us) {
        return;
    }

    double used_ms = (double)(sample->cpu_us - before.sample.cpu_us) / 1000;
    usage->load = 100 * used_ms / (double)(now_ms - before.sampled_ms);
    usage->state = TOP_USAGE_WITH_LOAD;
}

struct top_usage_text top_usage_text(const struct top_usage *usage)
{
    struct top_usage_text text = {"-", "-", "-"};
    if (usage->state != TOP_USAGE_UNKNOWN) {
        raft_text_format(
            text.uptime, sizeof text.uptime, "%s",
            raft_duration_show(usage->sample.uptime_ms * 1000, RAFT_DURATION_UPTIME).text);
        raft_usage_memory_text(usage->sample.memory_bytes, text.memory, sizeof text.memory);
    }
    if (usage->state == TOP_USAGE_WITH_LOAD) {
        raft_text_format(text.cpu, sizeof text.cpu, "%.*f%%", usage->load < 99 ? 1 : 0,
                         usage->load);
    }
    return text;
}
