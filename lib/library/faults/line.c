/* SPDX-License-Identifier: MIT
 *
 * Reads the words of a fault (line.h), and separates its effect from its nodes or links.
 * line_make.c then looks up those, and line_write.c writes a line.
 *
 * The "site" is the cluster for which a line is read, real or simulated; it also gets the text of
 * an error. A "story" is a text of commands for a simulated cluster. A "quality" is one number that
 * makes a link worse, such as its loss or its delay (link.h); messages call it an impairment. A
 * link is "shaped" if one of its qualities is not 0.
 */
#include "faults/line.h"

#include <string.h>

#include "base/text.h"
#include "faults/clocks.h"

/* A word that names an effect: "loss=20%", "hold". */
struct effect {
    char name[32];             /* in its usual spelling: "dup" for "twice" */
    const char *value;         /* after the "="; nullptr = there is none */
    enum raft_fault_kind kind; /* RAFT_FAULT_KINDS = no kind has this name */
};

bool raft_fault_site_fail(struct raft_fault_site *site, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    raft_text_vformat(site->why, sizeof site->why, format, list);
    va_end(list);
    return false;
}

/* Stories allow some lines that commands refuse (line.h). */
static bool is_story(const struct raft_fault_site *site)
{
    return (site->place & RAFT_FAULT_IN_SIM) != 0;
}

/* Splits a word: "twice=20%" has the name "dup" and the value "20%". "n1:n2" has no value. */
static struct effect decode_effect(const char *word)
{
    struct effect effect = {.value = nullptr};
    size_t name_bytes = strcspn(word, "=");
    (void)snprintf(effect.name, sizeof effect.name, "%.*s", (int)name_bytes, word);
    if (word[name_bytes] == '=') {
        effect.value = word + name_bytes + 1;
    }

    /* A kind may have several names. The first is the usual one. */
    effect.kind = raft_fault_kind_named(effect.name);
    if (effect.kind != RAFT_FAULT_KINDS) {
        (void)snprintf(effect.name, sizeof effect.name, "%s",
                       raft_fault_row(effect.kind)->names[0]);
    }
    return effect;
}

static bool refuse_unknown_quality(struct raft_fault_site *site, const char *name)
{
    char names[RAFT_LINK_TEXT] = "";
    for (enum raft_link_quality quality = 0; quality < RAFT_LINK_QUALITY_COUNT; quality++) {
        raft_text_append(names, sizeof names, "%s%s", quality == 0 ? "" : ", ",
                         raft_link_quality_name(quality));
    }
    return raft_fault_site_fail(site, "unknown impairment \"%s\" (expected one of: %s)", name,
                                names);
}

/* Sets one quality of the link from an effect with a value: "loss=20%". */
static bool read_quality(struct raft_fault_site *site, const struct effect *effect,
                         struct raft_fault_line *line)
{
    struct raft_link *link = &line->link;
    enum raft_link_quality quality;
    if (!raft_link_quality_parse(effect->name, &quality)) {
        return refuse_unknown_quality(site, effect->name);
    }

    /* In a story the last value counts. */
    if (link->quality[quality] != 0 && !is_story(site)) {
        return raft_fault_site_fail(site, "%s is given twice", effect->name);
    }

    if (!raft_link_read(link, quality, effect->value)) {
        return raft_fault_site_fail(site, "%s: expected %s, got \"%s\"", effect->name,
                                    raft_link_quality_wanted(quality), effect->value);
    }

    if (link->quality[quality] == 0) {
        line->zeros |= 1U << quality;
    }
    return true;
}

/* "n1:n2 loss=20% n3 delay=80ms": moves the qualities to line->link. The links stay as words. */
static bool read_link(struct raft_fault_site *site, struct raft_fault_line *line)
{
    uint32_t links_count = 0;
    for (uint32_t i = 0; i < line->count; i++) {
        const struct effect effect = decode_effect(line->words[i]);
        if (effect.value == nullptr) {
            line->words[links_count++] = line->words[i];
        } else if (!read_quality(site, &effect, line)) {
            return false;
        }
    }
    bool has_impairment = links_count < line->count;
    line->count = links_count;

    /* A story only warns of this (story_faults.c). */
    if (links_count == 0 && !is_story(site)) {
        return raft_fault_site_fail(site,
                                    "missing link; expected n1:n2, n1-n2, n2, leader:all, or all");
    }

    if (!has_impairment) {
        return raft_fault_site_fail(site, "missing impairment: add one such as loss=20%% or "
                                          "delay=80ms (to restore a link, use heal)");
    }

    /* A fault whose qualities are all 0 would cut its links (faults.h). The command adds none. */
    if (!raft_link_is_shaped(&line->link) && is_story(site) && !site->is_network) {
        return raft_fault_site_fail(site, "every impairment is 0, so this step would have no "
                                          "effect (to restore a link, use heal)");
    }
    return true;
}

/* Is it a fault of disks, with a value exactly if that kind takes a time? */
static bool is_disk_effect(const struct effect *effect)
{
    if (effect->kind == RAFT_FAULT_KINDS) {
        return false;
    }

    const struct raft_fault_row *row = raft_fault_row(effect->kind);
    return row->scope == RAFT_FAULT_OF_DISKS && row->takes_time == (effect->value != nullptr);
}

/* "n1 n2 hold", "n1 delay=30ms": takes the kind from the last word. The nodes stay as words. */
static bool read_disk(struct raft_fault_site *site, struct raft_fault_line *line)
{
    const char *word = line->words[--line->count];
    const struct effect effect = decode_effect(word);
    line->kind = effect.kind;
    if (!is_disk_effect(&effect)) {
        return raft_fault_site_fail(site, "expected one of %s at the end, got \"%s\"",
                                    RAFT_DISK_FAULTS(RAFT_DISK_USAGE, ", "), word);
    }

    if (line->kind == RAFT_FAULT_SYNC && line->duration != 0) {
        return raft_fault_site_fail(site, "sync takes effect immediately; omit --for");
    }

    if (effect.value == nullptr) {
        return true;
    }

    /* A fault stores the delay of a disk like that of a link. */
    if (!read_quality(site, &effect, line)) {
        return false;
    }
    if (!raft_link_is_shaped(&line->link)) {
        return raft_fault_site_fail(site, "%s would change nothing (to remove a delay, use heal)",
                                    word);
    }
    return true;
}

/* Sets the rate or the offset of a clock from an effect with a value: "rate=4". */
static bool read_clock_value(struct raft_fault_site *site, const struct effect *effect,
                             struct raft_clock_fault *clock)
{
    bool is_rate = strcmp(effect->name, "rate") == 0;
    if (!is_rate && strcmp(effect->name, "offset") != 0) {
        return raft_fault_site_fail(site, "unknown setting \"%s\" (expected rate or offset)",
                                    effect->name);
    }

    if (is_rate ? clock->rate_permille != 0 : clock->offset_us != 0) {
        return raft_fault_site_fail(site, "%s is given twice", effect->name);
    }

    if (is_rate && !raft_clock_fault_read_rate(clock, effect->value)) {
        return raft_fault_site_fail(
            site, "rate: expected a number from 0.1 to 20, such as 4 or 0.5, got \"%s\"",
            effect->value);
    }
    if (!is_rate && !raft_clock_fault_read_offset(clock, effect->value)) {
        return raft_fault_site_fail(site,
                                    "offset: expected a time with a unit, such as +1h or -30s, of "
                                    "at most %dh, got \"%s\"",
                                    RAFT_CLOCK_OFFSET_HOURS_MAX, effect->value);
    }
    return true;
}

/* "n1 n2 rate=4 offset=+1h": moves the values to line->clock. The nodes stay as words. */
static bool read_clock(struct raft_fault_site *site, struct raft_fault_line *line)
{
    uint32_t nodes_count = 0;
    for (uint32_t i = 0; i < line->count; i++) {
        const char *word = line->words[i];
        const struct effect effect = decode_effect(word);

        /* Stories have this form, in which the monotonic clock jumps. */
        if (word[0] == '+') {
            return raft_fault_site_fail(site,
                                        "only a simulated clock can jump; use rate=4 to speed it "
                                        "up (stdio nodes and socket servers also accept offset=%s)",
                                        word);
        }

        if (effect.value == nullptr) {
            line->words[nodes_count++] = word;
        } else if (!read_clock_value(site, &effect, &line->clock)) {
            return false;
        }
    }
    line->count = nodes_count;

    if (nodes_count == 0) {
        return raft_fault_site_fail(site, "missing target; expected n1, leader or all");
    }
    if (line->clock.rate_permille == 0 && line->clock.offset_us == 0) {
        return raft_fault_site_fail(
            site,
            "this would change nothing: add a value such as rate=4 (to restore a clock, use heal)");
    }
    return true;
}

bool raft_fault_line_read(struct raft_fault_site *site, const char *command, uint32_t count,
                          const char *const *arguments, struct raft_fault_line *line)
{
    if (count == 0 || count > RAFT_FAULT_WORDS_MAX) {
        return raft_fault_site_fail(site, "too %s arguments", count == 0 ? "few" : "many");
    }
    memcpy(line->words, arguments, count * sizeof *arguments);
    line->count = count;

    /* "disk" has several kinds. The other commands are named like their one kind. */
    if (strcmp(command, "disk") == 0) {
        return read_disk(site, line);
    }
    line->kind = raft_fault_kind_named(command);
    if (line->kind == RAFT_FAULT_LINK) {
        return read_link(site, line);
    }
    if (line->kind == RAFT_FAULT_CLOCK) {
        return read_clock(site, line);
    }

    /* A partition has only a shape and nodes, which raft_fault_line_make() reads. */
    return true;
}
