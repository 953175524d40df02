/* SPDX-License-Identifier: MIT */
/* Encodes and answers the queries that list keys, and decodes their pages. */
#include "app/kv_list.h"

#include <string.h>

#include "app/kv_map.h"
#include "base/bytes.h"
#include "base/reader.h"

enum {
    LIST_OP = RAFT_KV_CAS + 1,
    PAGE_HEADER_BYTES = 1 + 4,
    PAIR_HEADER_BYTES = 2 + 4,
    PAGE_PAIRS_MAX = 1000,
    PAGE_BYTES_MAX = 128 * 1024, /* a larger pair gets a page of its own */
    PAGE_STEPS_MAX = 16384       /* see raft_kv_map_scan() */
};

static_assert(PAGE_HEADER_BYTES + PAIR_HEADER_BYTES + RAFT_KV_KEY_BYTES_MAX +
                      RAFT_KV_VALUE_BYTES_MAX + RAFT_KV_CURSOR_BYTES_MAX <=
                  RAFT_APP_RESULT_BYTES_MAX,
              "a page with the largest pair must fit");

struct page_writer {
    struct raft_kv_scanner scanner; /* first, for the cast in add_pair() */
    struct raft_kv_list list;
    uint8_t *pairs;
    size_t bytes; /* of the pairs so far */
    size_t count;
};

static bool decode_cursor(struct raft_span cursor, struct raft_kv_position *position)
{
    *position = (struct raft_kv_position){.slot = 0};
    if (cursor.bytes == 0) {
        return true;
    }

    struct raft_reader reader;
    raft_reader_init(&reader, cursor);
    position->slot = raft_reader_number(&reader, 4);
    position->key = raft_reader_span(&reader, reader.left);
    if (reader.bad || cursor.bytes > RAFT_KV_CURSOR_BYTES_MAX) {
        return false;
    }

    return position->key.bytes == 0 || raft_kv_map_slot(position->key) == position->slot;
}

size_t raft_kv_list_encode(const struct raft_kv_list *list, uint8_t query[RAFT_KV_LIST_BYTES_MAX])
{
    struct raft_kv_position position;
    if (list->prefix.bytes > RAFT_KV_KEY_BYTES_MAX || !decode_cursor(list->cursor, &position)) {
        return 0;
    }

    uint8_t *at = raft_bytes_put(query, LIST_OP, 1);
    at = raft_bytes_put(at, list->with_values, 1);
    at = raft_bytes_put(at, list->prefix.bytes, 2);
    at = raft_bytes_put_span(at, list->prefix);
    at = raft_bytes_put_span(at, list->cursor);
    return (size_t)(at - query);
}

static bool decode_query(struct raft_span query, struct raft_kv_list *list)
{
    struct raft_reader reader;
    raft_reader_init(&reader, query);
    raft_reader_require(&reader, raft_reader_number(&reader, 1) == LIST_OP);

    uint64_t with_values = raft_reader_number(&reader, 1);
    raft_reader_require(&reader, with_values <= 1);

    list->with_values = with_values == 1;
    list->prefix = raft_reader_span(&reader, raft_reader_number(&reader, 2));
    list->cursor = raft_reader_span(&reader, reader.left);
    return !reader.bad;
}

static bool has_prefix(struct raft_span key, struct raft_span prefix)
{
    /* An empty prefix may have a null pointer, which memcmp() does not accept. */
    if (prefix.bytes == 0) {
        return true;
    }

    return key.bytes >= prefix.bytes && memcmp(key.data, prefix.data, prefix.bytes) == 0;
}

static bool add_pair(struct raft_kv_scanner *scanner, struct raft_span key, struct raft_span value)
{
    struct page_writer *writer = (struct page_writer *)scanner;
    if (!has_prefix(key, writer->list.prefix)) {
        return true;
    }

    if (!writer->list.with_values) {
        value.bytes = 0;
    }

    size_t bytes = PAIR_HEADER_BYTES + key.bytes + value.bytes;
    bool fits = writer->count == 0 || writer->bytes + bytes <= PAGE_BYTES_MAX;
    if (!fits || writer->count == PAGE_PAIRS_MAX) {
        return false;
    }

    uint8_t *at = raft_bytes_put(writer->pairs + writer->bytes, key.bytes, 2);
    at = raft_bytes_put(at, value.bytes, 4);
    (void)raft_bytes_put_span(raft_bytes_put_span(at, key), value);
    writer->bytes += bytes;
    writer->count++;
    return true;
}

size_t raft_kv_list_run(const struct raft_kv_map *map, struct raft_span query, uint8_t *result)
{
    struct page_writer writer = {.scanner = {add_pair}, .pairs = result + PAGE_HEADER_BYTES};
    struct raft_kv_position position;
    if (!decode_query(query, &writer.list) || !decode_cursor(writer.list.cursor, &position)) {
        return 0;
    }

    position = raft_kv_map_scan(map, position, PAGE_STEPS_MAX, &writer.scanner);
    (void)raft_bytes_put(raft_bytes_put(result, RAFT_KV_OK, 1), writer.bytes, 4);

    uint8_t *end = writer.pairs + writer.bytes;
    if (position.slot < RAFT_KV_SLOTS) {
        end = raft_bytes_put_span(raft_bytes_put(end, position.slot, 4), position.key);
    }
    return (size_t)(end - result);
}

bool raft_kv_page_decode(struct raft_span result, struct raft_kv_page *page)
{
    struct raft_reader reader;
    raft_reader_init(&reader, result);
    raft_reader_require(&reader, raft_reader_number(&reader, 1) == RAFT_KV_OK);
    page->pairs = raft_reader_span(&reader, raft_reader_number(&reader, 4));
    page->cursor = raft_reader_span(&reader, reader.left);

    struct raft_kv_position position;
    if (reader.bad || !decode_cursor(page->cursor, &position)) {
        return false;
    }

    struct raft_span key;
    struct raft_span value;
    for (struct raft_kv_page rest = *page; rest.pairs.bytes > 0;) {
        if (!raft_kv_page_next(&rest, &key, &value)) {
            return false;
        }
    }
    return true;
}

bool raft_kv_page_next(struct raft_kv_page *page, struct raft_span *key, struct raft_span *value)
{
    struct raft_reader reader;
    raft_reader_init(&reader, page->pairs);
    uint64_t key_bytes = raft_reader_number(&reader, 2);
    uint64_t value_bytes = raft_reader_number(&reader, 4);
    raft_reader_require(&reader, key_bytes >= 1 && key_bytes <= RAFT_KV_KEY_BYTES_MAX);
    raft_reader_require(&reader, value_bytes <= RAFT_KV_VALUE_BYTES_MAX);

    *key = raft_reader_span(&reader, key_bytes);
    *value = raft_reader_span(&reader, value_bytes);
    page->pairs = raft_reader_span(&reader, reader.left);
    return !reader.bad;
}
