/* SPDX-License-Identifier: MIT */
/* Lists the keys that start with a prefix. Nothing is printed unless the listing is complete. */
#include "data/list_keys.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "app/kv_list.h"
#include "base/array.h"
#include "base/bytes.h"
#include "base/text.h"
#include "data/ask.h"
#include "output/print.h"

struct listed_pair {
    struct raft_span key;
    struct raft_span value;
};

struct listing {
    struct raft_kv_list query;
    uint8_t *encoded; /* the pairs of all pages */
    size_t encoded_bytes;
    struct listed_pair *pairs; /* they point into `encoded` */
    size_t count;
};

static void check_cluster(struct call *call)
{
    must(call_open(call, false));
    if (raft_view_can(call->view, RAFT_CAN_MANAGE) && !ask_has_service(call->view)) {
        return;
    }

    bool has_rest =
        raft_view_is_connected(call->view) && raft_view_can(call->view, RAFT_CAN_ASK_LEADER);
    fatal(call, EXIT_USAGE, "cannot list the keys of cluster %s: %s", call->paths.name,
          has_rest ? "it is remote; use GET /kv?prefix= (see raftctl help rest)"
                   : "--prefix works only with built-in nodes");
}

static void read_pages(struct call *call, struct asking *asking, struct listing *listing)
{
    struct raft_kv_list query = listing->query;
    size_t capacity = 0;

    do {
        uint8_t bytes[RAFT_KV_LIST_BYTES_MAX];
        struct raft_client_answer answer;
        ask(call, asking, (struct raft_span){bytes, raft_kv_list_encode(&query, bytes)}, &answer);

        struct raft_kv_page page;
        if (!raft_kv_page_decode(answer.result, &page)) {
            fatal(call, EXIT_REFUSED, "n%u has sent an invalid list of keys", answer.node);
        }

        if (page.pairs.bytes > 0) {
            size_t total = listing->encoded_bytes + page.pairs.bytes;
            listing->encoded = raft_array_reserve(listing->encoded, &capacity, total, 1);
            (void)raft_bytes_put_span(listing->encoded + listing->encoded_bytes, page.pairs);
            listing->encoded_bytes = total;
        }

        /* After a failover, later pages must not wait for the former leader again. */
        asking->target.hint = answer.node;
        query.cursor = page.cursor;
    } while (query.cursor.bytes > 0);
}

static int compare_keys(const void *one, const void *other)
{
    const struct raft_span a = ((const struct listed_pair *)one)->key;
    const struct raft_span b = ((const struct listed_pair *)other)->key;
    int order = memcmp(a.data, b.data, MIN(a.bytes, b.bytes));
    return order != 0 ? order : (int)a.bytes - (int)b.bytes;
}

static void sort_pairs(struct listing *listing)
{
    struct raft_kv_page all = {.pairs = {listing->encoded, listing->encoded_bytes}};
    struct listed_pair pair;
    size_t capacity = 0;
    while (raft_kv_page_next(&all, &pair.key, &pair.value)) {
        listing->pairs =
            raft_array_reserve(listing->pairs, &capacity, listing->count + 1, sizeof pair);
        listing->pairs[listing->count++] = pair;
    }

    if (listing->count > 0) {
        qsort(listing->pairs, listing->count, sizeof pair, compare_keys);
    }
}

/* The bytes are escaped in a pipe too, where a key with a newline would look like two keys. */
static void print_escaped_line(struct raft_span bytes)
{
    static char text[4 * RAFT_KV_VALUE_BYTES_MAX + 8]; /* A byte may become \xHH. */
    raft_text_escape(bytes, text, sizeof text);
    puts(text);
}

static void print_lines(const struct listing *listing)
{
    for (size_t i = 0; i < listing->count; i++) {
        print_escaped_line(listing->pairs[i].key);
        if (listing->query.with_values) {
            print_escaped_line(listing->pairs[i].value);
        }
    }
}

static void print_json(const struct listing *listing)
{
    struct raft_json *json = new_object("raftctl.keys/1", nullptr);
    struct raft_json *keys = raft_json_add_array(json, "keys");
    for (size_t i = 0; i < listing->count; i++) {
        struct raft_json *item = raft_json_add_object(keys, nullptr);
        ask_add_bytes(item, "key", listing->pairs[i].key);
        if (listing->query.with_values) {
            ask_add_bytes(item, "value", listing->pairs[i].value);
        }
    }

    print_object(json);
}

int list_keys(struct call *call)
{
    struct listing listing = {.query.prefix = ask_span(call->argv[0]),
                              .query.with_values = !options_given(&call->options, "keys-only")};
    check_cluster(call);

    struct asking asking;
    ask_open(call, false, &asking);
    read_pages(call, &asking, &listing);
    sort_pairs(&listing);

    if (call->json) {
        print_json(&listing);
    } else {
        print_lines(&listing);
    }

    int code = ask_check_output(call, &asking, EXIT_DONE);
    ask_close(&asking);
    free(listing.pairs);
    free(listing.encoded);
    return code;
}
