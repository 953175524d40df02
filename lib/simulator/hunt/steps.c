/* SPDX-License-Identifier: MIT */
/* Writes single steps of a random story. */
#include "hunt/steps.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"

enum { STEP_BYTES = 1024 };

static bool can_play(const struct raft_hunt_plan *plan, const char *line)
{
    if (!raft_text_starts_with(line, "ask ") && !raft_text_starts_with(line, "readers ")) {
        return true;
    }
    if (plan->lacks_reads) {
        return strstr(line, " write") != nullptr;
    }
    return !plan->lacks_requests;
}

static void write_line(struct story_writer *writer, const char *line)
{
    if (!can_play(writer->plan, line)) {
        return;
    }

    (void)fprintf(writer->out, "%s\n", line); /* fclose() reports an error. */
    writer->lines++;
    if (raft_text_starts_with(line, "elect ") || raft_text_starts_with(line, "until ")) {
        writer->goal = writer->lines;
    }
}

void raft_hunt_step(struct story_writer *writer, const char *format, ...)
{
    char text[STEP_BYTES];
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    ASSERT(bytes >= 0 && bytes < STEP_BYTES);

    for (char *rest = text; rest != nullptr;) {
        write_line(writer, strsep(&rest, "\n"));
    }
}

void raft_hunt_add_scene(struct story_writer *writer, const struct raft_hunt_scene *scene)
{
    ASSERT(writer->scenes->count < RAFT_HUNT_SCENES_MAX);
    struct raft_hunt_scene *added = &writer->scenes->list[writer->scenes->count++];
    *added = *scene;
    added->last_line = writer->lines;

    /* Each situation needs entries in the logs. */
    added->is_missed = writer->plan->lacks_requests;
    if (writer->plan->lacks_reads && scene->situation == RAFT_HUNT_READ_AT_HANDOVER) {
        added->is_missed = true;
    }
}

uint32_t raft_hunt_below(struct story_writer *writer, uint32_t bound)
{
    return (uint32_t)raft_random_below(&writer->random, bound);
}

bool raft_hunt_chance(struct story_writer *writer, uint32_t percent)
{
    return raft_hunt_below(writer, 100) < percent;
}

uint64_t raft_hunt_possible_faults(const struct raft_hunt_plan *plan)
{
    uint64_t faults = RAFT_HUNT_FAULTS;
    if (!plan->has_syncs) {
        faults &= ~(UINT64_C(1) << RAFT_SIM_FAULT_SLOW);
    }
    if (!plan->is_builtin_raft && !plan->has_transfer) {
        faults &= ~(UINT64_C(1) << RAFT_SIM_FAULT_TRANSFER);
    }
    return faults;
}

bool raft_hunt_allows(const struct story_writer *writer, enum raft_sim_fault fault)
{
    uint64_t faults = writer->plan->faults & raft_hunt_possible_faults(writer->plan);
    return (faults >> fault & 1) != 0;
}

void raft_hunt_shuffle(struct story_writer *writer)
{
    for (uint32_t i = 0; i < writer->plan->nodes; i++) {
        uint32_t place = raft_hunt_below(writer, i + 1);
        writer->order[i] = writer->order[place];
        writer->order[place] = i + 1;
    }
}

struct story_word raft_hunt_names(const struct story_writer *writer, uint32_t first, uint32_t end)
{
    struct story_word word = {""};
    for (uint32_t i = first; i < end; i++) {
        raft_text_join(word.text, sizeof word.text, ",", "n%u", writer->order[i]);
    }
    return word;
}

struct story_word raft_hunt_any_node(struct story_writer *writer)
{
    struct story_word word = {"leader?"};
    if (raft_hunt_chance(writer, 50)) {
        (void)snprintf(word.text, sizeof word.text, "n%u",
                       1 + raft_hunt_below(writer, writer->plan->nodes));
    }
    return word;
}

void raft_hunt_run(struct story_writer *writer, raft_time ms)
{
    raft_hunt_step(writer, "run for %" PRIu64 "ms", ms);
}

void raft_hunt_ask(struct story_writer *writer, const char *who)
{
    if (raft_hunt_chance(writer, 25)) {
        raft_hunt_put(writer, who);
        return;
    }

    if (raft_hunt_chance(writer, 15) && writer->plan->has_cas) {
        raft_hunt_step(writer, "ask %s cas key=%d", who, CAS_KEY);
        return;
    }

    const char *what = raft_hunt_chance(writer, 50) ? "read" : "write";
    raft_hunt_step(writer, "ask %s %s%s", who, what, raft_hunt_chance(writer, 25) ? " key=2" : "");
}

void raft_hunt_heal(struct story_writer *writer)
{
    raft_hunt_step(writer, "heal%s%s", writer->bad_links[0] != '\0' ? "\n" : "", writer->bad_links);
}

void raft_hunt_bad_links(struct story_writer *writer)
{
    char *bad_links = writer->bad_links;
    char qualities[64] = "";

    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_LOSS) && raft_hunt_chance(writer, 50)) {
        raft_text_append(qualities, sizeof qualities, " loss=5%%");
    }

    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_DUPLICATE) && raft_hunt_chance(writer, 50)) {
        raft_text_append(qualities, sizeof qualities, " dup=20%%");
    }

    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_REORDER) && raft_hunt_chance(writer, 70)) {
        raft_time most = raft_hunt_chance(writer, 70) ? writer->beat_ms : writer->timeout_ms;
        raft_text_append(qualities, sizeof qualities, " jitter=%" PRIu64 "ms", most / 2 + 1);
    }

    if (qualities[0] != '\0') {
        (void)snprintf(bad_links, sizeof writer->bad_links, "link all%s", qualities);
        raft_hunt_step(writer, "%s", bad_links);
    }
}

void raft_hunt_crash(struct story_writer *writer, const char *command, const char *who)
{
    /* Every third restart keeps unsynced data. This draws nothing, so that a seed has the same
     * steps with and without power cuts. */
    bool crashes = raft_hunt_allows(writer, RAFT_SIM_FAULT_CRASH);
    bool is_plain = crashes && (writer->plan->seed + writer->restarts++) % 3 == 0;

    if (writer->plan->cuts_power && !is_plain) {
        bool is_torn = writer->plan->tears_writes && writer->plan->seed % 4 != 0;
        raft_hunt_step(writer, "%s %s --power%s", command, who, is_torn ? " --torn" : "");
    } else if (crashes) {
        raft_hunt_step(writer, "%s %s%s", command, who,
                       writer->plan->is_builtin_raft ? " keep=0" : "");
    }
}

void raft_hunt_restart(struct story_writer *writer, const char *who)
{
    raft_hunt_crash(writer, "restart", who);
}

void raft_hunt_cut_off(struct story_writer *writer, const char *who)
{
    if (raft_hunt_allows(writer, RAFT_SIM_FAULT_PARTITION) && writer->plan->nodes > 1) {
        raft_hunt_step(writer, "partition isolate %s", who);
    }
}

void raft_hunt_fault(struct story_writer *writer, const char *who)
{
    uint32_t kind = raft_hunt_below(writer, 8);
    if (kind < 3) {
        raft_hunt_cut_off(writer, who);
    } else if (kind < 5) {
        raft_hunt_restart(writer, raft_hunt_chance(writer, 85) ? who : "all");
    } else if (kind == 5 && raft_hunt_allows(writer, RAFT_SIM_FAULT_PARTITION)) {
        raft_hunt_step(writer, "partition one-way all:%s", who);
    } else if (kind == 6 && raft_hunt_allows(writer, RAFT_SIM_FAULT_PAUSE) &&
               raft_hunt_chance(writer, 50)) {
        raft_hunt_step(writer, "pause %s\nrun for %" PRIu64 "ms\nresume all", who,
                       2 * writer->timeout_ms);
    } else {
        raft_hunt_heal(writer);
    }
}

void raft_hunt_put(struct story_writer *writer, const char *who)
{
    bool is_new = raft_hunt_chance(writer, 60) && !writer->plan->is_sequel;
    raft_hunt_step(writer, "ask %s write%s", who, is_new ? " key=new" : "");
}
