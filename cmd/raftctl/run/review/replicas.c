/* SPDX-License-Identifier: MIT */
/* Each node is compared with the "reference": the one with the newest revision, which can also hash
 * the older revisions of the others. */
#include "review/replicas.h"

#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/clock.h"
#include "data/ask.h"
#include "review/digests.h"
#include "shm/reach.h"
#include "spec/recipe_order.h"
#include "spec/stored.h"

/* Two readings are not comparable if a compaction falls between them, so there are some rounds. */
enum { ROUNDS = 3, POSITION_MS = 3000, WHY_BYTES = 320 };

/* For so long after its start, a node that does not respond is taken to be starting. */
enum { START_MS = 10000, RETRY_MS = 50 };

#define CAUSES                                                                                     \
    "a bug in the server, or between two of its versions, has made a node skip, repeat or "        \
    "misapply an entry; a node's files were damaged or edited"

enum standing { UNDECIDED, SILENT, SAME, OTHER };

struct replica {
    raft_id id;
    uint64_t incarnation;
    struct raft_client *client;
    bool has_position;  /* the recipe has that step */
    bool is_unanswered; /* its last step has got no response from the server */
    enum standing standing;
    struct raft_recipe_replica position; /* at the beginning of the round */
    struct raft_recipe_replica hash;     /* of the newest revision at that time */
    char why[WHY_BYTES];                 /* for its standing, unless that is SAME */
};

struct replica_set {
    uint32_t count;
    struct replica list[RAFT_NODES_MAX];
};

/* -- readings ---------------------------------------------------------------------------------- */

/* False: node->why has the reason. */
static bool run_step(struct replica *node, struct raft_recipe_order order,
                     struct raft_recipe_replica *reading)
{
    uint8_t bytes[RAFT_RECIPE_ORDER_BYTES];
    const struct raft_client_target target = {
        .only = node->id,
        .timeout_ms = order.step == RAFT_RECIPE_ORDER_HASH ? RAFT_RECIPE_HASH_MS : POSITION_MS};
    struct raft_client_answer answer;
    ask_send(node->client, raft_recipe_order_encode(order, bytes), RAFT_READ_LOCAL, &target,
             &answer);

    node->is_unanswered = answer.outcome != RAFT_CLIENT_OK;
    if (node->is_unanswered || answer.result.bytes == 0) {
        char reason[ASK_REASON_BYTES];
        ask_describe_failure(&answer, reason);
        raft_text_escape(ask_span(reason), node->why, sizeof node->why);
        return false;
    }

    const uint8_t *result = answer.result.data;
    const struct raft_span rest = {result + 1, answer.result.bytes - 1};
    if (result[0] != RAFT_KV_OK || rest.bytes != sizeof *reading) {
        raft_text_escape(rest, node->why, sizeof node->why);
        return false;
    }

    memcpy(reading, rest.data, sizeof *reading);
    reading->value[sizeof reading->value - 1] = 0;
    reading->basis[sizeof reading->basis - 1] = 0;
    return true;
}

static bool read_position(struct replica *node, struct raft_recipe_replica *position)
{
    return run_step(node, (struct raft_recipe_order){.step = RAFT_RECIPE_ORDER_POSITION}, position);
}

static bool read_newest_hash(struct replica *node, struct raft_recipe_replica *hash)
{
    return run_step(node, (struct raft_recipe_order){.step = RAFT_RECIPE_ORDER_HASH}, hash);
}

static bool read_hash(struct replica *node, uint64_t revision, struct raft_recipe_replica *hash)
{
    const struct raft_recipe_order order = {.step = RAFT_RECIPE_ORDER_HASH, .revision = revision};
    if (revision != 0 && run_step(node, order, hash)) {
        hash->revision = revision;
        return true;
    }

    /* etcd refuses a request for the revision of its last compaction, even if it is the newest. */
    return read_newest_hash(node, hash) && hash->revision == revision;
}

static bool is_same(const struct raft_recipe_replica *one, const struct raft_recipe_replica *other)
{
    return one->revision == other->revision && strcmp(one->value, other->value) == 0 &&
           strcmp(one->basis, other->basis) == 0;
}

/* The position comes first, because a node that hangs then costs only its short time limit. */
static void *read_node(void *context)
{
    struct replica *node = context;
    bool has_answered = !node->has_position || read_position(node, &node->position);
    node->standing = has_answered && read_newest_hash(node, &node->hash) ? UNDECIDED : SILENT;
    return nullptr;
}

static void read_nodes(struct replica_set *all)
{
    pthread_t threads[RAFT_NODES_MAX];
    bool has_thread[RAFT_NODES_MAX] = {};
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->list[i].standing == SILENT) {
            continue;
        }

        has_thread[i] = pthread_create(&threads[i], nullptr, read_node, &all->list[i]) == 0;
        if (!has_thread[i]) {
            read_node(&all->list[i]);
        }
    }

    for (uint32_t i = 0; i < all->count; i++) {
        if (has_thread[i]) {
            pthread_join(threads[i], nullptr);
        }
    }
}

/* -- two nodes --------------------------------------------------------------------------------- */

static enum standing leave_undecided(struct replica *node, const struct replica *reference)
{
    raft_text_format(node->why, sizeof node->why, "no hash of n%u was comparable with its own",
                     reference->id);
    return UNDECIDED;
}

static bool repeats_position(struct replica *node)
{
    struct raft_recipe_replica again;
    return read_position(node, &again) && is_same(&again, &node->position);
}

static bool repeats_hash(struct replica *node, const struct raft_recipe_replica *hash)
{
    struct raft_recipe_replica again;
    return read_hash(node, hash->revision, &again) && is_same(&again, hash);
}

struct escaped_value {
    char text[72];
};

static struct escaped_value show(const char *value)
{
    struct escaped_value shown;
    raft_text_escape(ask_span(value), shown.text, sizeof shown.text);
    return shown;
}

/* A node that has skipped the last entries has the right hash at its own revision. */
static bool has_other_revision(struct replica *node, struct replica *reference)
{
    const struct raft_recipe_replica *own = &node->position;
    const struct raft_recipe_replica *other = &reference->position;
    if (own->value[0] == 0 || strcmp(own->value, other->value) != 0) {
        return false;
    }

    if (own->revision == other->revision || !repeats_position(node) ||
        !repeats_position(reference)) {
        return false;
    }

    raft_text_format(node->why, sizeof node->why,
                     "at applied index %s, n%u has revision %" PRIu64 " and n%u has %" PRIu64,
                     show(own->value).text, node->id, own->revision, reference->id,
                     other->revision);
    return true;
}

static enum standing compare_pair(struct replica *node, struct replica *reference)
{
    if (has_other_revision(node, reference)) {
        return OTHER;
    }

    const struct raft_recipe_replica *own = &node->hash;
    struct raft_recipe_replica other = reference->hash;
    if (other.revision != own->revision && !read_hash(reference, own->revision, &other)) {
        return leave_undecided(node, reference);
    }

    if (is_same(own, &other)) {
        return SAME;
    }

    if (strcmp(own->basis, other.basis) != 0 || !repeats_hash(node, own) ||
        !repeats_hash(reference, &other)) {
        return leave_undecided(node, reference);
    }

    raft_text_format(node->why, sizeof node->why,
                     "at revision %" PRIu64 ", n%u has the hash %s and n%u has %s", own->revision,
                     node->id, show(own->value).text, reference->id, show(other.value).text);
    return OTHER;
}

/* -- all nodes --------------------------------------------------------------------------------- */

static uint32_t count_nodes(const struct replica_set *all, enum standing standing)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->list[i].standing == standing) {
            count++;
        }
    }
    return count;
}

static void run_round(struct replica_set *all)
{
    read_nodes(all);

    struct replica *reference = nullptr;
    for (struct replica *node = all->list; node < all->list + all->count; node++) {
        if (node->standing != SILENT &&
            (reference == nullptr || node->hash.revision > reference->hash.revision)) {
            reference = node;
        }
    }

    for (struct replica *node = all->list; node < all->list + all->count; node++) {
        if (node->standing != SILENT) {
            node->standing = node == reference ? SAME : compare_pair(node, reference);
        }
    }
}

static struct raft_nodes_text name_nodes(const struct replica_set *all, enum standing standing)
{
    raft_id ids[RAFT_NODES_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->list[i].standing == standing) {
            ids[count++] = all->list[i].id;
        }
    }
    return raft_text_nodes(ids, count, UINT64_MAX, RAFT_NODES_SENTENCE);
}

/* The smaller group comes first, because it is the one to suspect. */
static void describe_difference(const struct replica_set *all, char *text, size_t bytes)
{
    bool is_minority = count_nodes(all, OTHER) <= count_nodes(all, SAME);
    raft_text_format(text, bytes, "the data of %s differs from that of %s",
                     name_nodes(all, is_minority ? OTHER : SAME).text,
                     name_nodes(all, is_minority ? SAME : OTHER).text);

    const char *separator = ": ";
    for (uint32_t i = 0; i < all->count; i++) {
        if (all->list[i].standing == OTHER) {
            raft_text_append(text, bytes, "%s%s", separator, all->list[i].why);
            separator = "; ";
        }
    }
}

static struct replicas conclude(const struct replica_set *all)
{
    struct replicas found = {.result = REPLICAS_UNKNOWN};
    if (count_nodes(all, OTHER) > 0) {
        found.result = REPLICAS_DIFFERENT;
        describe_difference(all, found.text, sizeof found.text);
        return found;
    }

    for (const struct replica *node = all->list; node < all->list + all->count; node++) {
        bool is_first = found.gap[0] == 0 || (node->is_unanswered && !found.is_unanswered);
        if (node->standing != SAME && is_first) {
            raft_text_format(found.gap, sizeof found.gap, "the data of n%u was not compared: %s",
                             node->id, node->why);
            found.is_unanswered = node->is_unanswered;
        }
    }

    if (count_nodes(all, SAME) > 1) {
        found.result = REPLICAS_EQUAL;
        raft_text_format(found.text, sizeof found.text, "%s have the same hash",
                         name_nodes(all, SAME).text);
    }

    if (found.gap[0] != 0) {
        raft_text_join(found.text, sizeof found.text, "; ", "%s", found.gap);
    }
    return found;
}

const char *replicas_find_obstacle(const struct raft_view_node *node, enum replicas_pace pace)
{
    if (!raft_view_is_up(node)) {
        return node->process == RAFT_SHM_PROCESS_PAUSED ? "it is paused" : "it is not running";
    }
    if (node->frozen) {
        return "it is frozen";
    }

    /* etcd's learners refuse to hash their data. */
    if (!raft_view_is_voter(node)) {
        return "it is no voter";
    }

    bool is_silent = (node->node.unknown & RAFT_SHM_SILENT) != 0;
    return pace == REPLICAS_QUICKLY && is_silent ? "it does not answer its probes" : nullptr;
}

static void open_nodes(struct call *call, const struct raft_recipe *recipe, enum replicas_pace pace,
                       struct replica_set *all)
{
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        struct replica *replica = &all->list[all->count];
        *replica = (struct replica){.id = node->id,
                                    .incarnation = node->service.incarnation,
                                    .has_position = recipe->position.source != RAFT_RECIPE_NONE};
        if (replicas_find_obstacle(node, pace) == nullptr &&
            ask_open_client(call, nullptr, &replica->client) == EXIT_DONE) {
            all->count++;
        }
    }
}

/* Another command may have restored the cluster, or split it, between the readings. */
static bool has_one_history(const struct call *call, const struct replica_set *all)
{
    static struct raft_view view; /* static because it is large */
    raft_view_read(call->shm, &view);

    for (uint32_t i = 0; i < all->count; i++) {
        const struct raft_view_node *node = raft_view_find(&view, all->list[i].id);
        if (node == nullptr || node->service.incarnation != all->list[i].incarnation) {
            return false;
        }
    }
    return view.health != RAFT_HEALTH_SPLIT;
}

static struct replicas give_up(const char *why)
{
    struct replicas found = {.result = REPLICAS_UNKNOWN};
    raft_text_format(found.text, sizeof found.text, "%s", why);
    return found;
}

static struct replicas compare_nodes(const struct call *call, struct replica_set *all)
{
    if (call->view->health == RAFT_HEALTH_SPLIT) {
        return give_up("the nodes belong to different clusters");
    }

    if (all->count < 2) {
        return give_up("fewer than two voters can be asked for their hashes");
    }

    for (int round = 0; round < ROUNDS && count_nodes(all, UNDECIDED) > 0; round++) {
        run_round(all);
        if (count_nodes(all, OTHER) > 0) {
            break;
        }
    }

    if (count_nodes(all, OTHER) > 0 && !has_one_history(call, all)) {
        return give_up("the cluster changed while its hashes were read");
    }
    return conclude(all);
}

/* Returns nullptr unless the nodes run here. */
static const struct raft_recipe *find_recipe(struct call *call)
{
    static struct raft_spec spec; /* static because they are large */
    static struct raft_recipe recipe;
    if (!raft_view_runs_servers(call->view)) {
        return nullptr;
    }

    /* A test may have deleted the cluster's files. */
    char why[WHY_BYTES];
    if (!raft_stored_peek(&call->paths, &spec) ||
        raft_recipe_read(&spec, "recipe", &recipe, why, sizeof why) != RAFT_OK) {
        return nullptr;
    }
    return &recipe;
}

/* Clients get different data from these nodes, so the verdict stands even after an edit. */
static void store_verdict(const struct raft_shm *shm, const char *text)
{
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    raft_view_checks_accuse(&checks, shm, RAFT_LIVE_STATE_MACHINE, text,
                            &(struct raft_view_rule){.causes = CAUSES, .is_of_clients = true});
    raft_view_checks_finish(&checks);
}

static struct replicas compare_once(struct call *call, const struct raft_recipe *recipe,
                                    enum replicas_pace pace, struct replica_set *all)
{
    all->count = 0;
    open_nodes(call, recipe, pace, all);

    const struct replicas found = compare_nodes(call, all);
    for (uint32_t i = 0; i < all->count; i++) {
        raft_client_close(&all->list[i].client);
    }
    return found;
}

/* A server may serve nothing until it has joined a majority, so only then is it worth waiting. */
static bool may_finish_start(const struct call *call, const struct raft_view_node *node)
{
    const struct raft_view *view = call->view;
    uint64_t end_ns = node->service.started + START_MS * UINT64_C(1000000);
    if (raft_shm_wall(call->shm) >= end_ns || node->frozen || !raft_view_is_voter(node)) {
        return false;
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].process == RAFT_SHM_PROCESS_STARTING) {
            raft_reach_enable(&reach, view->nodes[i].id);
        }
    }
    return raft_reach_has_majority(&reach, node->id);
}

static bool lacks_starting_node(const struct call *call, const struct replica_set *all)
{
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (node->process == RAFT_SHM_PROCESS_STARTING && may_finish_start(call, node)) {
            return true;
        }
    }

    for (const struct replica *node = all->list; node < all->list + all->count; node++) {
        if (node->is_unanswered && may_finish_start(call, raft_view_find(call->view, node->id))) {
            return true;
        }
    }
    return false;
}

/* Returns nullptr if the node was compared. */
static const char *explain_omission(const struct replica_set *all, const struct replicas *found,
                                    const struct raft_view_node *node, enum replicas_pace pace)
{
    const struct replica *asked = all->list;
    while (asked < all->list + all->count && asked->id != node->id) {
        asked++;
    }

    if (asked == all->list + all->count) {
        const char *obstacle = replicas_find_obstacle(node, pace);
        return obstacle != nullptr ? obstacle : "it cannot be reached";
    }

    if (asked->standing == SILENT || (asked->standing == UNDECIDED && asked->why[0] != 0)) {
        return asked->why;
    }
    return found->result == REPLICAS_UNKNOWN ? "no other member is comparable" : nullptr;
}

static void name_omitted(const struct raft_view *view, const struct replica_set *all,
                         enum replicas_pace pace, struct replicas *found)
{
    for (uint32_t i = 0; i < view->nodes_count && view->nodes_count > 1; i++) {
        const char *why = explain_omission(all, found, &view->nodes[i], pace);
        if (why != nullptr) {
            raft_text_join(found->omitted, sizeof found->omitted, "; ",
                           "the data of n%u was not compared: %s", view->nodes[i].id, why);
        }
    }
}

struct replicas replicas_compare(struct call *call, enum replicas_pace pace)
{
    const struct raft_recipe *recipe = find_recipe(call);
    if (recipe == nullptr || recipe->hash.source == RAFT_RECIPE_NONE) {
        return (struct replicas){.result = REPLICAS_UNSUPPORTED};
    }

    struct replica_set *all = raft_calloc(1, sizeof *all);
    uint64_t end_ms =
        raft_clock_ms() + START_MS; /* A node that crashes may start again and again. */
    struct replicas found = compare_once(call, recipe, pace, all);
    while (pace == REPLICAS_QUICKLY && found.result != REPLICAS_DIFFERENT &&
           lacks_starting_node(call, all) && raft_clock_ms() < end_ms) {
        (void)poll(nullptr, 0, RETRY_MS);
        call_refresh(call);
        found = compare_once(call, recipe, pace, all);
    }
    name_omitted(call->view, all, pace, &found);
    free(all);

    if (found.result == REPLICAS_DIFFERENT) {
        store_verdict(call->shm, found.text);
    }
    return found;
}

struct replicas replicas_review(struct call *call, enum replicas_pace pace)
{
    const struct raft_recipe *recipe = find_recipe(call);
    bool has_digest = recipe != nullptr && raft_recipe_has_digest(recipe);
    return has_digest && recipe->hash.source == RAFT_RECIPE_NONE ? digests_await(call)
                                                                 : replicas_compare(call, pace);
}

void replicas_check(struct call *call, enum replicas_pace pace, struct raft_view_checks *checks)
{
    const struct replicas found = replicas_review(call, pace);
    if (found.result == REPLICAS_UNSUPPORTED) {
        return;
    }

    checks->are_replicas_equal = found.result == REPLICAS_EQUAL;
    memcpy(checks->replicas, found.text, sizeof checks->replicas);
    raft_view_checks_read(checks, call->shm);
}
