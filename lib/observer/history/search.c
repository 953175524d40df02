/* SPDX-License-Identifier: MIT
 *
 * Searches for an order that makes a history linearizable: the algorithm of Wing and Gong, with the
 * cache of Lowe. Calls and answers are in a list by time. Each call before the first answer may
 * take place next. The search tries it, removes its call and answer from the list, and begins again
 * at the front. If it meets an answer whose operation has not taken place, the newest try was
 * wrong: it puts that one back and tries the next call. It never tries a pair (operations done,
 * state) again. The set of operations is stored as the exclusive or of one random number for each.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "history/internal.h"

static const size_t stack_bytes_max = (size_t)256 * 1024 * 1024;

#define NO_ANSWER UINT32_MAX

/* A call or an answer in the list. Links are places in the array; 0 is the head. */
struct node {
    uint64_t at; /* its time */
    uint32_t operation;
    uint32_t answer; /* link to a call's answer, or NO_ANSWER; 0 if this is an answer */
    uint32_t before;
    uint32_t after;
};

/* A set of operations, and the state after them. */
struct visit {
    uint64_t set;
    uint64_t hash; /* of both; 0 = a free place */
};

struct cache {
    struct visit *table; /* open addressing */
    uint64_t capacity;   /* a power of two */
    uint64_t count;
};

struct order_search {
    const struct raft_history_part *part;
    struct node *nodes;
    uint32_t answers_left; /* in the list; at 0 an order is found */
    size_t state_bytes;
    uint8_t *states; /* by depth: before each try; the present one last */
    uint32_t *tries; /* call nodes, by depth */
    uint32_t depth;
    uint64_t set; /* the operations that have taken place, as an exclusive or */
    struct cache cache;
};

static bool begin_search(struct order_search *search, const struct raft_history_part *part);
static void finish_search(struct order_search *search);
static void link_nodes(struct order_search *search);
static int compare_nodes(const void *a, const void *b);
static bool try_call(struct order_search *search, uint32_t at);
static void remove_call(struct order_search *search, uint32_t at);
static void put_back(struct order_search *search, uint32_t at);
static bool remember(struct cache *cache, uint64_t set, uint64_t state);
static bool insert(struct cache *cache, struct visit visit);

enum raft_history_verdict raft_history_wing_gong(const struct raft_history_part *part,
                                                 uint64_t states_max, uint64_t *states)
{
    struct order_search search;
    enum raft_history_verdict verdict = RAFT_HISTORY_LINEARIZABLE;
    if (!begin_search(&search, part)) {
        return RAFT_HISTORY_UNDECIDED;
    }

    uint32_t at = search.nodes[0].after;
    while (search.answers_left > 0) {
        /* A search that gives up says so. It never guesses a verdict. */
        if (search.cache.count > states_max) {
            verdict = RAFT_HISTORY_UNDECIDED;
            break;
        }

        if (search.nodes[at].answer != 0) { /* a call */
            at = try_call(&search, at) ? search.nodes[0].after : search.nodes[at].after;
            continue;
        }

        /* This is an answer whose operation has not taken place: undoes the newest try. */
        if (search.depth == 0) {
            verdict = RAFT_HISTORY_ILLEGAL;
            break;
        }
        at = search.tries[--search.depth];
        put_back(&search, at);
        at = search.nodes[at].after;
    }

    *states += search.cache.count;
    finish_search(&search);
    return verdict;
}

/* Returns false if the states of such a deep search need too much memory. */
static bool begin_search(struct order_search *search, const struct raft_history_part *part)
{
    *search = (struct order_search){.part = part};
    search->state_bytes =
        (part->model->bytes + part->model->bytes_each * part->count + 15) / 16 * 16; /* aligned */
    if (search->state_bytes * (part->count + 1) > stack_bytes_max) {
        return false;
    }

    search->states = raft_calloc(part->count + 1, search->state_bytes);
    search->tries = raft_calloc(part->count + 1, sizeof *search->tries);
    search->nodes = raft_calloc(2 * (size_t)part->count + 1, sizeof *search->nodes);
    link_nodes(search);
    return true;
}

static void finish_search(struct order_search *search)
{
    free(search->states);
    free(search->tries);
    free(search->nodes);
    free(search->cache.table);
}

/* Sorts calls and answers by time. Leaves out unknown operations that cannot explain anything. */
static void link_nodes(struct order_search *search)
{
    const struct raft_history_part *part = search->part;
    uint32_t *calls = raft_calloc(part->count + 1, sizeof *calls);
    uint32_t count = 1;

    for (uint32_t i = 0; i < part->count; i++) {
        const struct raft_history_operation *operation = &part->operations[i];
        bool is_answered = operation->done != RAFT_HISTORY_NEVER;
        if (!is_answered && !part->model->matters(operation, part->operations, part->count)) {
            continue;
        }
        search->nodes[count++] =
            (struct node){.at = operation->call, .operation = i, .answer = NO_ANSWER};
        if (is_answered) {
            search->nodes[count++] = (struct node){.at = operation->done, .operation = i};
            search->answers_left++;
        }
    }

    qsort(search->nodes + 1, count - 1, sizeof *search->nodes, compare_nodes);

    /* A call is sorted before its answer, so `calls` has its place when the answer comes. */
    for (uint32_t i = 1; i < count; i++) {
        struct node *node = &search->nodes[i];
        node->before = i - 1;
        node->after = i + 1 < count ? i + 1 : 0;
        if (node->answer != 0) {
            calls[node->operation] = i;
        } else {
            search->nodes[calls[node->operation]].answer = i;
        }
    }

    search->nodes[0].after = count > 1 ? 1 : 0;
    search->nodes[0].before = count - 1;
    free(calls);
}

/* At equal times a call comes before an answer, so that their operations count as concurrent. */
static int compare_nodes(const void *a, const void *b)
{
    const struct node *x = a;
    const struct node *y = b;
    if (x->at != y->at) {
        return x->at < y->at ? -1 : 1;
    }
    if ((x->answer == 0) != (y->answer == 0)) {
        return x->answer == 0 ? 1 : -1;
    }
    return x->operation < y->operation ? -1 : x->operation > y->operation;
}

/* Lets a call take place next. Returns false if the model refuses, or if this was tried. */
static bool try_call(struct order_search *search, uint32_t at)
{
    uint32_t number = search->nodes[at].operation;
    uint8_t *state = search->states + search->depth * search->state_bytes;
    uint8_t *next = state + search->state_bytes;

    /* The model works on a copy, so undoing a try only lowers the depth. */
    memcpy(next, state, search->state_bytes);
    if (!search->part->model->step(next, &search->part->operations[number])) {
        return false;
    }

    uint64_t set = search->set ^ raft_hash_word(RAFT_HASH_SEED, number);
    if (!remember(&search->cache, set, search->part->model->hash(next))) {
        return false;
    }

    search->tries[search->depth++] = at;
    remove_call(search, at);
    return true;
}

static void remove_call(struct order_search *search, uint32_t at)
{
    struct node *nodes = search->nodes;
    uint32_t answer = nodes[at].answer;
    search->set ^= raft_hash_word(RAFT_HASH_SEED, nodes[at].operation);
    nodes[nodes[at].before].after = nodes[at].after;
    nodes[nodes[at].after].before = nodes[at].before;

    if (answer == NO_ANSWER) {
        return;
    }

    nodes[nodes[answer].before].after = nodes[answer].after;
    nodes[nodes[answer].after].before = nodes[answer].before;
    search->answers_left--;
}

static void put_back(struct order_search *search, uint32_t at)
{
    struct node *nodes = search->nodes;
    uint32_t answer = nodes[at].answer;

    /* The nodes have kept their own links, so they go back in the reverse order of their
     * removal. */
    if (answer != NO_ANSWER) {
        nodes[nodes[answer].before].after = answer;
        nodes[nodes[answer].after].before = answer;
        search->answers_left++;
    }

    nodes[nodes[at].before].after = at;
    nodes[nodes[at].after].before = at;
    search->set ^= raft_hash_word(RAFT_HASH_SEED, nodes[at].operation);
}

/* Returns false if the pair is known already. */
static bool remember(struct cache *cache, uint64_t set, uint64_t state)
{
    const struct cache old = *cache;

    /* The table stays at most half full, so a search always finds a free place. */
    if (2 * (old.count + 1) > old.capacity) {
        *cache = (struct cache){.capacity = old.capacity == 0 ? 1024 : 2 * old.capacity};
        cache->table = raft_calloc(cache->capacity, sizeof *cache->table);
        for (uint64_t i = 0; i < old.capacity; i++) {
            if (old.table[i].hash != 0) {
                (void)insert(cache, old.table[i]); /* They all differ. */
            }
        }
        free(old.table);
    }

    return insert(cache, (struct visit){set, raft_hash_word(state, set) | 1});
}

static bool insert(struct cache *cache, struct visit visit)
{
    uint64_t at = raft_hash_word(visit.set, visit.hash) & (cache->capacity - 1);
    for (; cache->table[at].hash != 0; at = (at + 1) & (cache->capacity - 1)) {
        if (cache->table[at].set == visit.set && cache->table[at].hash == visit.hash) {
            return false;
        }
    }

    cache->table[at] = visit;
    cache->count++;
    return true;
}
