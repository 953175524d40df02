/* SPDX-License-Identifier: MIT
 *
 * Finds the nodes of a target such as "1-3,!leader" (target.h). read_item() parses one item of the
 * list, and resolve_item() marks its nodes.
 */
#include "view/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

enum word {
#define X(name, text) WORD_##name,
    RAFT_TARGET_WORDS(X)
#undef X
        WORD_RANGE, /* ids instead of a word: n1, 1-3 */
    WORD_NAME       /* of one node */
};

static const char *const words[] = {
#define X(name, text) text,
    RAFT_TARGET_WORDS(X)
#undef X
};

/* One part between commas. */
struct item {
    bool removes; /* it begins with ! */
    enum word word;
    raft_id first;
    raft_id last;
    char text[64];
};

/* The nodes that are chosen so far: in[i] stands for view->nodes[i]. */
struct choice {
    const struct raft_view *view;
    struct raft_random *random;
    bool in[RAFT_NODES_MAX];
    bool picked; /* some were chosen at random */
    char *message;
    size_t message_bytes;
};

static bool read_item(const char **text, struct item *item);
static enum raft_error resolve_item(struct choice *choice, const struct item *item,
                                    bool in[RAFT_NODES_MAX]);

static bool has_node_named(const struct raft_view *view, const char *name)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (strcmp(view->nodes[i].service.name, name) == 0) {
            return true;
        }
    }
    return false;
}

bool raft_target_is_well_formed(const char *text, const struct raft_view *view)
{
    struct item item;
    while (read_item(&text, &item)) {
        if (item.word == WORD_NAME && view != NULL && !has_node_named(view, item.text)) {
            return false;
        }
        if (*text == 0) {
            return true;
        }
        text++; /* the comma */
    }
    return false;
}

void raft_target_describe(const struct raft_view *view, char *text, size_t bytes)
{
    uint32_t count = view->nodes_count;
    if (count == 0) {
        snprintf(text, bytes, "no nodes");
        return;
    }
    raft_id first = view->nodes[0].id;
    raft_id last = view->nodes[count - 1].id;
    if (count > 2 && last - first + 1 == count) {
        snprintf(text, bytes, "n%u..n%u", first, last);
        return;
    }
    text[0] = 0;
    for (uint32_t i = 0; i < count; i++) {
        const char *before = ", ";
        if (i == 0) {
            before = "";
        } else if (i + 1 == count) {
            before = " and ";
        }
        raft_text_append(text, bytes, "%sn%u", before, view->nodes[i].id);
    }
    raft_text_mark_cut(text, bytes);
}

/* Applies an item to one node. A list that begins with a removal starts from all nodes. */
static bool is_chosen_after(const struct item *item, bool is_first, bool was_chosen, bool matches)
{
    return item->removes ? (is_first || was_chosen) && !matches : was_chosen || matches;
}

enum raft_error raft_target_parse(const char *text, const struct raft_view *view,
                                  struct raft_random *random, struct raft_target *target,
                                  char *message, size_t message_bytes)
{
    memset(target, 0, sizeof *target);
    if (!raft_target_is_well_formed(text, view)) {
        snprintf(message, message_bytes,
                 "\"%s\" is not a target (n1, 1,3, 1-3, all, leader, followers, !n2, ..)", text);
        return RAFT_INVALID;
    }
    struct choice choice = {
        .view = view, .random = random, .message = message, .message_bytes = message_bytes};
    struct item item;
    for (bool first = true; read_item(&text, &item); first = false) {
        bool in[RAFT_NODES_MAX] = {false};
        enum raft_error error = resolve_item(&choice, &item, in);
        if (error != RAFT_OK) {
            target->lacks_leader = item.word == WORD_LEADER;
            target->lacks_node = item.word == WORD_RANGE;
            return error;
        }
        /* Only "all" matches the nodes that are added later. */
        target->later = is_chosen_after(&item, first, target->later, item.word == WORD_ALL);
        for (uint32_t i = 0; i < view->nodes_count; i++) {
            choice.in[i] = is_chosen_after(&item, first, choice.in[i], in[i]);
        }
        if (*text == 0) {
            break;
        }
        text++;
    }
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (choice.in[i]) {
            target->ids[target->count++] = view->nodes[i].id;
        }
    }
    target->picked = choice.picked;
    if (target->count == 0) {
        snprintf(message, message_bytes, "that names no node of cluster %s", view->name);
        return RAFT_NOT_FOUND;
    }
    return RAFT_OK;
}

static bool read_id(const char **text, raft_id *id)
{
    const char *at = *text + (**text == 'n' ? 1 : 0);
    char *end = NULL;
    if (*at < '0' || *at > '9') {
        return false;
    }
    unsigned long long value = strtoull(at, &end, 10);
    *id = value > UINT32_MAX ? UINT32_MAX : (raft_id)value;
    *text = end;
    return true;
}

static bool read_range(const char *text, struct item *item)
{
    if (!read_id(&text, &item->first)) {
        return false;
    }
    item->last = item->first;
    if (*text == '-') {
        text++;
        if (!read_id(&text, &item->last) || item->last < item->first) {
            return false;
        }
    }
    item->word = WORD_RANGE;
    return *text == 0;
}

/* Reads an item and moves *text to the comma or the end. */
static bool read_item(const char **text, struct item *item)
{
    memset(item, 0, sizeof *item);
    const char *from = *text;
    item->removes = *from == '!';
    if (item->removes) {
        from++;
    }
    size_t bytes = strcspn(from, ",");
    if (bytes == 0 || bytes >= sizeof item->text) {
        return false;
    }
    memcpy(item->text, from, bytes);
    *text = from + bytes;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(words[i], item->text) == 0) {
            item->word = (enum word)i;
            return true;
        }
    }
    if (read_range(item->text, item)) {
        return true;
    }
    item->word = WORD_NAME;
    return raft_spec_is_node_name(item->text);
}

static enum raft_error refuse(struct choice *choice, enum raft_error error, const char *what)
{
    snprintf(choice->message, choice->message_bytes, "%s in cluster %s", what, choice->view->name);
    return error;
}

/* Chooses `count` of the `left` marked nodes at random, and unmarks the others. */
static void pick(struct choice *choice, bool in[RAFT_NODES_MAX], uint32_t left, uint32_t count)
{
    for (uint32_t i = 0; i < choice->view->nodes_count; i++) {
        if (in[i]) {
            in[i] = raft_random_below(choice->random, left) < count;
            if (in[i]) {
                count--;
            }
            left--;
        }
    }
    choice->picked = true;
}

static bool matches_item(const struct raft_view *view, uint32_t i, const struct item *item)
{
    const struct raft_view_node *node = &view->nodes[i];
    switch (item->word) {
    case WORD_ALL:
        return true;
    case WORD_VOTERS:
    case WORD_MINORITY:
    case WORD_MAJORITY:
        return raft_view_is_voter(node);
    case WORD_LEARNERS:
        return (node->member & RAFT_MEMBER_LEARNER) != 0;
    case WORD_LEADER:
        return node->id == view->leader;
    case WORD_FOLLOWERS:
    case WORD_FOLLOWER:
        return raft_view_has_role(node, RAFT_ROLE_FOLLOWER) && raft_view_is_voter(node);
    case WORD_CANDIDATE:
        return raft_view_has_role(node, RAFT_ROLE_CANDIDATE);
    case WORD_UP:
        return raft_view_is_up(node) && !node->is_silent;
    case WORD_DOWN:
        return raft_view_is_down(node);
    case WORD_PAUSED:
        return node->process == RAFT_SHM_PROCESS_PAUSED;
    case WORD_RANGE:
        return node->id >= item->first && node->id <= item->last;
    case WORD_NAME:
        return strcmp(node->service.name, item->text) == 0;
    }
    return false;
}

static enum raft_error check_ids_exist(struct choice *choice, const struct item *item)
{
    for (uint64_t id = item->first; id <= item->last; id++) {
        if (raft_view_find(choice->view, (raft_id)id) == NULL) {
            char has[128];
            char name[sizeof item->text + 1];
            raft_target_describe(choice->view, has, sizeof has);
            /* A number that is too large for an id is shown as it was typed. */
            snprintf(name, sizeof name, "n%u", (raft_id)id);
            if (id == UINT32_MAX) {
                snprintf(name, sizeof name, "n%s", item->text + (item->text[0] == 'n' ? 1 : 0));
            }
            snprintf(choice->message, choice->message_bytes, "no node %s in cluster %s (it has %s)",
                     name, choice->view->name, has);
            return RAFT_NOT_FOUND;
        }
    }
    return RAFT_OK;
}

/* Returns the reason why a word matches no node. */
static const char *explain_empty(enum word word)
{
    static const char *const reasons[WORD_NAME + 1] = {[WORD_LEADER] = "there is no leader",
                                                       [WORD_FOLLOWERS] = "no node is a follower",
                                                       [WORD_FOLLOWER] = "no node is a follower",
                                                       [WORD_CANDIDATE] = "no node is a candidate",
                                                       [WORD_UP] = "no node is up",
                                                       [WORD_DOWN] = "no node is down",
                                                       [WORD_PAUSED] = "no node is paused",
                                                       [WORD_LEARNERS] = "there are no learners",
                                                       [WORD_MINORITY] = "a minority has no nodes"};
    return reasons[word] != NULL ? reasons[word] : "there are no nodes";
}

static enum raft_error resolve_item(struct choice *choice, const struct item *item,
                                    bool in[RAFT_NODES_MAX])
{
    if (item->word == WORD_RANGE && check_ids_exist(choice, item) != RAFT_OK) {
        return RAFT_NOT_FOUND;
    }
    bool is_random =
        item->word == WORD_FOLLOWER || item->word == WORD_MINORITY || item->word == WORD_MAJORITY;
    if (is_random && choice->random == NULL) {
        snprintf(choice->message, choice->message_bytes,
                 "\"%s\" is a random choice, which makes no sense here", item->text);
        return RAFT_INVALID;
    }
    bool is_role = item->word == WORD_LEADER || item->word == WORD_FOLLOWERS ||
                   item->word == WORD_FOLLOWER || item->word == WORD_CANDIDATE;
    uint32_t count = 0;
    for (uint32_t i = 0; i < choice->view->nodes_count; i++) {
        in[i] = matches_item(choice->view, i, item);
        if (in[i]) {
            count++;
        }
    }
    /* How many a random choice takes: the largest minority, the smallest majority, or one. */
    uint32_t wanted = 1;
    if (item->word == WORD_MINORITY) {
        wanted = (count - (count > 0 ? 1 : 0)) / 2;
    } else if (item->word == WORD_MAJORITY) {
        wanted = count / 2 + 1;
    }
    if (count == 0 && is_role && choice->view->health == RAFT_HEALTH_UNKNOWN) {
        return refuse(choice, RAFT_NOT_FOUND, "the roles are not known");
    }
    if (count == 0 || (is_random && wanted == 0)) {
        memset(in, 0, RAFT_NODES_MAX * sizeof *in);
        return item->removes ? RAFT_OK : refuse(choice, RAFT_NOT_FOUND, explain_empty(item->word));
    }
    if (is_random) {
        pick(choice, in, count, wanted);
    }
    return RAFT_OK;
}
