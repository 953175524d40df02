/* SPDX-License-Identifier: MIT */
/* Reads and writes the words of a fault. line_make.c finds its nodes and links. */
#include "faults/line.h"

#include <string.h>

#include "base/duration.h"
#include "base/text.h"
#include "faults/split.h"

enum { NAME_BYTES = 32 };

bool raft_fault_site_fail(struct raft_fault_site *site, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    raft_text_vformat(site->why, sizeof site->why, format, list);
    va_end(list);
    return false;
}

/* Finds the kind of "NAME" or "NAME=VALUE". `name` gets the usual spelling of NAME. */
static enum raft_fault_kind read_name(const char *word, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "%.*s", (int)strcspn(word, "="), word);
    enum raft_fault_kind kind = raft_fault_kind_named(name);
    if (kind != RAFT_FAULT_KINDS) {
        (void)snprintf(name, NAME_BYTES, "%s", raft_fault_row(kind)->names[0]);
    }
    return kind;
}

/* "loss=20%" */
static bool read_quality(struct raft_fault_site *site, const char *word, struct raft_link *link)
{
    enum raft_link_quality quality;
    char name[NAME_BYTES];
    const char *value = strchr(word, '=') + 1;
    (void)read_name(word, name); /* Some qualities are no kinds. */
    if (!raft_link_quality_parse(name, &quality)) {
        char names[RAFT_LINK_TEXT] = "";
        for (quality = 0; quality < RAFT_LINK_QUALITY_COUNT; quality++) {
            raft_text_append(names, sizeof names, "%s%s", quality == 0 ? "" : ", ",
                             raft_link_quality_name(quality));
        }
        return raft_fault_site_fail(site, "no quality \"%s\" (there is: %s)", name, names);
    }
    if (link->quality[quality] != 0 && (site->place & RAFT_FAULT_IN_SIM) == 0) {
        return raft_fault_site_fail(site, "%s is given twice", name);
    }
    if (!raft_link_read(link, quality, value)) {
        return raft_fault_site_fail(site, "%s: expected %s, got \"%s\"", name,
                                    raft_link_quality_wanted(quality), value);
    }
    return true;
}

/* Takes the qualities out of the words. */
static bool read_link(struct raft_fault_site *site, struct raft_fault_line *line)
{
    uint32_t count = line->count;
    line->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (strchr(line->words[i], '=') == NULL) {
            line->words[line->count++] = line->words[i];
        } else if (!read_quality(site, line->words[i], &line->link)) {
            return false;
        }
    }
    if (line->count == 0 && (site->place & RAFT_FAULT_IN_SIM) == 0) {
        return raft_fault_site_fail(site, "which links? n1:n2, n1-n2, n2, leader:all, or all");
    }
    if (!raft_link_is_shaped(&line->link)) {
        return raft_fault_site_fail(site,
                                    "it would change nothing: add a quality, such as loss=20%% "
                                    "or delay=80ms (heal makes links good again)");
    }
    return true;
}

/* Takes the kind from the end of the words. */
static bool read_disk(struct raft_fault_site *site, struct raft_fault_line *line)
{
    char name[NAME_BYTES];
    const char *word = line->words[--line->count];
    bool has_time = strchr(word, '=') != NULL;
    line->kind = read_name(word, name);
    if (line->kind == RAFT_FAULT_KINDS ||
        raft_fault_row(line->kind)->scope != RAFT_FAULT_OF_DISKS ||
        raft_fault_row(line->kind)->takes_time != has_time) {
        return raft_fault_site_fail(site, "expected one of %s at the end, got \"%s\"",
                                    RAFT_DISK_FAULTS(RAFT_DISK_USAGE, ", "), word);
    }
    if (line->kind == RAFT_FAULT_SYNC && line->duration != 0) {
        return raft_fault_site_fail(site, "sync is done at once: leave out --for");
    }
    if (has_time && !read_quality(site, word, &line->link)) {
        return false;
    }
    if (has_time && !raft_link_is_shaped(&line->link)) {
        return raft_fault_site_fail(site, "%s would change nothing (heal ends a delay)", word);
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
    if (strcmp(command, "disk") == 0) {
        return read_disk(site, line);
    }
    line->kind = raft_fault_kind_named(command);
    return line->kind != RAFT_FAULT_LINK || read_link(site, line);
}

void raft_fault_line_write(const struct raft_fault_line *line, char *text, size_t bytes)
{
    const struct raft_fault_row *row = raft_fault_row(line->kind);
    char qualities[RAFT_LINK_TEXT];
    (void)snprintf(text, bytes, "%s", row->command);
    if (line->adds && line->kind == RAFT_FAULT_PARTITION) {
        raft_text_append(text, bytes, " --add");
    }
    if (line->duration != 0) {
        raft_text_append(text, bytes, " --for %s", raft_duration_text(line->duration).text);
    }
    for (uint32_t i = 0; i < line->count; i++) {
        raft_text_append(text, bytes, " %s", line->words[i]);
    }
    raft_link_text(&line->link, qualities, sizeof qualities);
    if (qualities[0] != '\0') {
        raft_text_append(text, bytes, " %s", qualities);
        return;
    }
    switch (row->scope) {
    case RAFT_FAULT_OF_DISKS:
        raft_text_append(text, bytes, " %s", row->names[0]);
        break;
    case RAFT_FAULT_OF_LINKS:
    case RAFT_FAULT_OF_PROCESSES:
        break; /* The command names the kind. */
    }
}

void raft_fault_print(const struct raft_fault *fault, const raft_id ids[RAFT_NODES_MAX],
                      raft_time now, FILE *out)
{
    struct raft_fault_line line = {raft_fault_kind_of(fault), fault->link,
                                   .duration = fault->until != 0 ? fault->until - now : 0,
                                   .adds = true};
    uint64_t nodes = ~raft_fault_client_slots(fault, ids) & ~RAFT_FAULT_LATER_BIT;
    struct raft_fault_nodes word = raft_fault_nodes(ids, raft_fault_slots(fault));
    char text[sizeof word + RAFT_FAULT_LINE];
    if (line.kind == RAFT_FAULT_PARTITION) {
        line.words[line.count++] = raft_partition_name(RAFT_PARTITION_ONE_WAY);
    }
    line.words[line.count++] = word.text;
    switch (raft_fault_row(line.kind)->scope) {
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_PROCESSES:
        if (word.text[0] != '\0') {
            raft_fault_line_write(&line, text, sizeof text);
            (void)fprintf(out, "%s\n", text);
        }
        return;
    case RAFT_FAULT_OF_LINKS:
        break;
    }
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        uint64_t receivers = fault->row[slot] & nodes & ~(UINT64_C(1) << slot);
        if (ids[slot] != 0 && receivers != 0) {
            raft_text_format(word.text, sizeof word.text, "n%u>%s", ids[slot],
                             raft_fault_nodes(ids, receivers).text);
            raft_fault_line_write(&line, text, sizeof text);
            (void)fprintf(out, "%s\n", text);
        }
    }
}

struct raft_fault_nodes raft_fault_nodes(const raft_id ids[RAFT_NODES_MAX], uint64_t slots)
{
    struct raft_fault_nodes nodes = {""};
    uint32_t order[RAFT_NODES_MAX];
    uint32_t count = raft_sides_order(ids, order);
    bool has_later = (slots & RAFT_FAULT_LATER_BIT) != 0;
    uint64_t listed = has_later ? ~slots : slots;
    for (uint32_t i = 0; i < count; i++) {
        if ((listed >> order[i] & 1) != 0) {
            raft_text_append(nodes.text, sizeof nodes.text, "%s%sn%u",
                             nodes.text[0] == '\0' ? "" : ",", has_later ? "!" : "", ids[order[i]]);
        }
    }
    if (has_later && nodes.text[0] == '\0') {
        return (struct raft_fault_nodes){"all"};
    }
    return nodes;
}
