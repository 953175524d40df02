/* SPDX-License-Identifier: MIT */
/* Keeps and compares the marks of messages (marks.h). */
#include "traffic/marks.h"

#include <string.h>

#include "base/hash.h"
#include "base/text.h"

/* Returns marks->count if there is none. */
static uint32_t find_mark(const struct raft_traffic_marks *marks, const char *name)
{
    uint32_t i = 0;
    while (i < marks->count && strcmp(marks->list[i].name, name) != 0) {
        i++;
    }

    return i;
}

static struct raft_traffic_mark *add_mark(struct raft_traffic_marks *marks, const char *name)
{
    uint32_t i = find_mark(marks, name);
    if (i == RAFT_TRAFFIC_MARKS_MAX) {
        return &marks->list[i - 1];
    }

    if (i == marks->count) {
        marks->list[marks->count++].hash = 0;
        raft_text_format(marks->list[i].name, sizeof marks->list[i].name, "%s", name);
    }

    return &marks->list[i];
}

void raft_traffic_mark(struct raft_traffic_marks *marks, const char *name, const char *value)
{
    struct raft_traffic_mark *mark = add_mark(marks, name);
    uint64_t hash = raft_hash_u64(RAFT_HASH_SEED, mark->hash);
    mark->hash = (uint32_t)raft_hash_bytes(hash, value, strlen(value));
}

void raft_traffic_compare_marks(const struct raft_traffic_marks *one,
                                const struct raft_traffic_marks *other, char *names, size_t bytes)
{
    for (uint32_t i = 0; i < one->count; i++) {
        uint32_t same = find_mark(other, one->list[i].name);
        if (same == other->count || other->list[same].hash != one->list[i].hash) {
            raft_text_append(names, bytes, ",%s", one->list[i].name);
        }
    }

    for (uint32_t i = 0; i < other->count; i++) {
        if (find_mark(one, other->list[i].name) == one->count) {
            raft_text_append(names, bytes, ",%s", other->list[i].name);
        }
    }
}

void raft_traffic_doubt_groups(const char *names, char *text, size_t bytes)
{
    raft_text_format(text, bytes,
                     "they may be of two Raft groups; if there is only one, add --fields ignore=%s",
                     names + 1);
}

struct raft_json *raft_traffic_write_marks(const struct raft_traffic_marks *marks)
{
    struct raft_json *json = raft_json_object();
    for (uint32_t i = 0; i < marks->count; i++) {
        raft_json_add_count(json, marks->list[i].name, marks->list[i].hash);
    }

    return json;
}

void raft_traffic_read_marks(const struct raft_json *json, struct raft_traffic_marks *marks)
{
    const char *name = nullptr;
    marks->count = 0;
    for (size_t i = 0; (name = raft_json_key(json, i)) != nullptr; i++) {
        add_mark(marks, name)->hash = (uint32_t)raft_json_integer(json, name, 0);
    }
}
