/* SPDX-License-Identifier: MIT
 *
 * Decodes any msgpack map. The unpacker of msgpack-c is not used, because it allocates the length
 * that a header claims before the elements have come.
 */
#include <ctype.h>

#include "base/text.h"
#include "traffic/readers.h"

enum kind { INVALID, NIL, BOOLEAN, UNSIGNED, SIGNED, BYTES, ARRAY, MAP };

/* The beginning of a value. Floats and extensions count as BYTES. */
struct head {
    enum kind kind;
    uint64_t number; /* its value, or its length */
};

/* The first bytes from 0xc0 on. `bytes` of a number follow, to which `extra` is added. */
static const struct {
    enum kind kind;
    uint8_t bytes;
    uint8_t extra;
} leads[32] = {
    {NIL, 0, 0},      {INVALID, 0, 0},  {BOOLEAN, 0, 0},  {BOOLEAN, 0, 1},  /* c0 */
    {BYTES, 1, 0},    {BYTES, 2, 0},    {BYTES, 4, 0},    {BYTES, 1, 1},    /* c4: bin, ext */
    {BYTES, 2, 1},    {BYTES, 4, 1},    {BYTES, 0, 4},    {BYTES, 0, 8},    /* c8: ext, float */
    {UNSIGNED, 1, 0}, {UNSIGNED, 2, 0}, {UNSIGNED, 4, 0}, {UNSIGNED, 8, 0}, /* cc */
    {SIGNED, 1, 0},   {SIGNED, 2, 0},   {SIGNED, 4, 0},   {SIGNED, 8, 0},   /* d0 */
    {BYTES, 0, 2},    {BYTES, 0, 3},    {BYTES, 0, 5},    {BYTES, 0, 9},    /* d4: fixext */
    {BYTES, 0, 17},   {BYTES, 1, 0},    {BYTES, 2, 0},    {BYTES, 4, 0},    /* d8: fixext, str */
    {ARRAY, 2, 0},    {ARRAY, 4, 0},    {MAP, 2, 0},      {MAP, 4, 0}};     /* dc */

static struct head read_head(struct raft_reader *reader)
{
    uint64_t lead = raft_reader_number(reader, 1);

    /* In these ranges the first byte has the value or the length itself. */
    if (lead < 0x80) {
        return (struct head){UNSIGNED, lead};
    }
    if (lead < 0xa0) {
        return (struct head){lead < 0x90 ? MAP : ARRAY, lead & 0xf};
    }
    if (lead < 0xc0) {
        return (struct head){BYTES, lead & 0x1f};
    }
    if (lead >= 0xe0) {
        return (struct head){SIGNED, lead - 0x100};
    }

    unsigned bytes = leads[lead - 0xc0].bytes;
    struct head head = {leads[lead - 0xc0].kind, leads[lead - 0xc0].extra};
    if (bytes == 0) {
        return head;
    }

    head.number += raft_reader_number(reader, bytes);
    if (head.kind == SIGNED) {
        uint64_t sign = UINT64_C(1) << (8 * bytes - 1);
        head.number = (head.number ^ sign) - sign;
    }

    return head;
}

/* Accepts a map whose first key is a short name. */
bool raft_traffic_is_msgpack(struct raft_span first)
{
    struct raft_reader reader;
    raft_reader_init(&reader, first);
    struct head map = read_head(&reader);
    if (map.kind != MAP || map.number == 0 || map.number > 0x7f) {
        return false;
    }

    uint64_t lead = raft_reader_number(&reader, 1);
    int letter = (int)raft_reader_number(&reader, 1);
    return lead > 0xa0 && lead < 0xc0 && (isalpha(letter) || letter == '_');
}

bool raft_traffic_scan_msgpack(struct raft_traffic_scan *scan, struct raft_span bytes)
{
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);
    (void)raft_reader_take(&reader, scan->offset);
    if (scan->offset == 0) {
        scan->open = 1;
    }

    for (; scan->open > 0; scan->open--) {
        struct head head = read_head(&reader);
        (void)raft_reader_take(&reader, head.kind == BYTES ? head.number : 0);
        if (reader.bad) {
            return false;
        }

        if (head.kind == ARRAY || head.kind == MAP) {
            scan->open += head.kind == MAP ? 2 * head.number : head.number;
        }

        scan->offset = bytes.bytes - reader.left;
    }

    return true;
}

static void skip_value(struct raft_reader *reader)
{
    struct raft_traffic_scan scan = {.offset = 0};
    const struct raft_span rest = {reader->next, reader->left};
    raft_reader_require(reader, raft_traffic_scan_msgpack(&scan, rest));
    (void)raft_reader_take(reader, scan.offset);
}

static void read_key(struct raft_reader *reader, char key[RAFT_TRAFFIC_NAME_BYTES])
{
    struct head head = read_head(reader);
    raft_reader_require(reader, head.kind != ARRAY && head.kind != MAP);
    if (head.kind == BYTES) {
        raft_text_escape(raft_reader_span(reader, head.number), key, RAFT_TRAFFIC_NAME_BYTES);
    } else {
        raft_text_format(key, RAFT_TRAFFIC_NAME_BYTES, "%lld", (long long)head.number);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is limited. */
static void add_value(struct raft_reader *reader, struct raft_json *to, const char *key, int depth)
{
    const struct raft_reader start = *reader;
    struct head head = read_head(reader);
    raft_reader_require(reader, head.kind != INVALID);

    if (head.kind == BOOLEAN) {
        raft_json_add_bool(to, key, head.number != 0);
    } else if (head.kind == UNSIGNED || head.kind == SIGNED) {
        raft_json_add_integer(to, key, (int64_t)head.number);
    } else if (head.kind == BYTES) {
        raft_traffic_add_text(to, key, raft_reader_span(reader, head.number));
    } else if (head.kind == NIL || reader->bad) {
        raft_json_add_null(to, key);
    } else if (key == nullptr || depth == RAFT_TRAFFIC_DEPTH_MAX) {
        *reader = start;
        skip_value(reader);
        raft_json_add_null(to, key);
    } else if (head.kind == ARRAY) {
        struct raft_json *list = raft_json_add_array(to, key);
        for (uint64_t i = 0; i < head.number && !reader->bad; i++) {
            add_value(reader, list, nullptr, depth + 1);
        }
    } else {
        struct raft_json *object = raft_json_add_object(to, key);
        for (uint64_t i = 0; i < head.number && !reader->bad; i++) {
            char name[RAFT_TRAFFIC_NAME_BYTES];
            read_key(reader, name);
            add_value(reader, object, name, depth + 1);
        }
    }
}

struct raft_json *raft_traffic_decode_msgpack(struct raft_span bytes)
{
    struct raft_reader reader;
    struct raft_json *holder = raft_json_object();
    raft_reader_init(&reader, bytes);
    add_value(&reader, holder, "map", 0);

    struct raft_json *map = raft_json_take(holder, "map");
    raft_json_free(&holder);

    if (!raft_reader_finish(&reader) || raft_json_kind(map) != RAFT_JSON_OBJECT) {
        raft_json_free(&map);
    }

    return map;
}
