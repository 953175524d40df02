/* SPDX-License-Identifier: MIT
 *
 * Lists the keys of the key-value app, one page at a time.
 *
 * A listing is a query. apply() rejects it as RAFT_KV_BAD, exactly as nodes before 0.8 do. Each
 * page takes a bounded amount of work, so a page may be empty although more keys follow.
 *
 * Keys are listed in hash order, which is the same on all nodes and for all sizes of the map. A
 * cursor is a position in that order (kv_map.h), so any node can continue a listing, and a key that
 * exists throughout appears exactly once.
 *
 *     query    op u8 | with values u8 | prefix bytes u16 | prefix | cursor
 *     cursor   slot u32 | key             (empty before the first page and after the last one)
 *     page     status u8 | pairs bytes u32 | pairs | cursor
 *     pair     key bytes u16 | value bytes u32 | key | value
 */
#ifndef RAFT_APP_KV_LIST_H
#define RAFT_APP_KV_LIST_H

#include "app/kv.h"

enum {
    RAFT_KV_CURSOR_BYTES_MAX = 4 + RAFT_KV_KEY_BYTES_MAX,
    RAFT_KV_LIST_BYTES_MAX = 4 + RAFT_KV_KEY_BYTES_MAX + RAFT_KV_CURSOR_BYTES_MAX
};

struct raft_kv_map;

struct raft_kv_list {
    struct raft_span prefix; /* empty = all keys */
    struct raft_span cursor; /* of the previous page; empty = the first page */
    bool with_values;        /* otherwise all values in the page are empty */
};

struct raft_kv_page {
    struct raft_span pairs;  /* those that raft_kv_page_next() has not returned yet */
    struct raft_span cursor; /* empty = this is the last page */
};

/* Returns the length of the query, or 0 if the prefix is too long or the cursor is invalid. */
size_t raft_kv_list_encode(const struct raft_kv_list *list, uint8_t query[RAFT_KV_LIST_BYTES_MAX]);

/* Writes the page that a query asks for. Returns its length, or 0 if it is not a valid listing. */
size_t raft_kv_list_run(const struct raft_kv_map *map, struct raft_span query, uint8_t *result);

/* Returns false if the result is not a valid page. The page points into the result. */
[[nodiscard]] bool raft_kv_page_decode(struct raft_span result, struct raft_kv_page *page);

/* Takes the next pair from a page. Returns false if none is left. */
bool raft_kv_page_next(struct raft_kv_page *page, struct raft_span *key, struct raft_span *value);

#endif
