/* SPDX-License-Identifier: MIT
 *
 * Decides whether an answer comes from the right server. This process stands for one node. If that
 * node is connected (it runs elsewhere), its address may lead to another node, or to a server of
 * another cluster.
 *
 * A "probe" is a request that is repeated to learn the server's state, and a "rule" reads one value
 * from its answer. The rule `self` reads who the server is. The rule `cluster` reads a value that
 * all servers of the cluster share, such as its id or its members. The processes of all nodes tell
 * each other these values in "notes" in the status table.
 *
 * A raftnode rejects requests for another cluster, so it must only name the right node. For other
 * servers:
 * 1. The first value of `cluster` that a majority shows is "pinned" as the right one.
 * 2. A server that shows another value is wrong. But the value may change with the members. So it
 *    is pinned anew if a majority shows it, each with the same `self` as before.
 * 3. Two nodes must not show the same `self`.
 *
 * A "doubt" is a text that says why the server may be wrong. nullptr means that there is no doubt,
 * and
 * "" that it is not decided yet. The probe index RAFT_RECIPE_STEPS_MAX means "no such probe".
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/text.h"
#include "probes.h"
#include "raft/known.h"
#include "view/contact.h"

enum { CHANGE_MS = 1000 }; /* time for the other nodes to show a changed value too */

/* Values of `cluster` and `self` are hashes, because they may be long. 0 = none. */
struct values {
    uint64_t cluster;
    uint64_t self;
};

static struct values shown;     /* in the last answer of the probe for `cluster` */
static struct values pinned;    /* in the last answer with the right cluster */
static uint64_t shown_ms;       /* since when the server shows shown.cluster */
static bool is_still_confirmed; /* it has shown the pinned value, and has not failed since */
static bool is_asked;           /* the probe for `cluster` has answered or failed */
static bool has_failed;         /* the last request of that probe has failed */
static char last_failure[128];  /* why */
static char answers_as[RAFT_PROBE_VALUE_BYTES]; /* the last `self`, or its hash if it is long */
static bool is_raftnode; /* the last answer names this node, or rejects the token */

uint32_t identity_find_probe(void)
{
    return raft_spec_is_connected(&server.parts->spec)
               ? raft_probe_find(&probes.reading, RAFT_RECIPE_CLUSTER)
               : RAFT_RECIPE_STEPS_MAX;
}

/* Returns the value, which the caller frees, or nullptr. */
static char *read_rule(uint32_t index, enum raft_recipe_rule rule, struct raft_probe_answer *answer)
{
    const struct raft_probe_field *field = probes.reading.sources[index].rules.fields[rule];
    return answer->failure == nullptr ? raft_probe_field_read(field, &answer->text) : nullptr;
}

/* Hashes the value of a rule in the answer; 0 = none. The order of its words does not count,
 * because each node may list the members in its own order. */
static uint64_t hash_rule(enum raft_recipe_rule rule, struct raft_probe_answer *answer)
{
    static const char *const gaps = " \t\r\n,\"[]{}";
    char *value = read_rule(identity_find_probe(), rule, answer);
    bool is_found = value != nullptr && answer->is_success;

    char *rest = nullptr;
    uint64_t sum = 0;
    for (char *word = is_found ? strtok_r(value, gaps, &rest) : nullptr; word != nullptr;
         word = strtok_r(nullptr, gaps, &rest)) {
        sum += raft_hash_word(RAFT_HASH_SEED, raft_hash_bytes(RAFT_HASH_SEED, word, strlen(word)));
    }

    free(value);
    return is_found ? sum >> 11 | 1 : 0; /* 53 bits fit into a JSON number; never 0 */
}

static bool is_self_unchanged(void)
{
    return shown.self != 0 && shown.self == pinned.self;
}

/* Adds this node's values to its note. The first call takes over the pinned values from the note of
 * the node's former process. */
void identity_add_to_note(struct raft_note_probed *note)
{
    static bool has_read_former;
    if (!has_read_former) {
        has_read_former = true;
        struct raft_note_probed former;
        (void)raft_note_probed_read(adapter.shm, adapter.slot, &former);
        pinned = (struct values){former.cluster_pinned, former.self_pinned};
    }

    raft_text_format(note->answers_as, sizeof note->answers_as, "%s", answers_as);
    note->is_asked = is_asked;
    note->has_former_self = is_self_unchanged();
    note->self_pinned = pinned.self;
    note->cluster_shown = shown.cluster;
    note->cluster_pinned = pinned.cluster;
}

/* Steps 1 and 2: returns the doubt about shown.cluster. If a majority confirms that value, pins it.
 * A node that has pinned a changed value already confirms it too. */
static const char *compare_with_others(void)
{
    const struct raft_spec *spec = &server.parts->spec;
    uint32_t asked = 1;                        /* nodes whose probe has answered or failed */
    uint32_t equal = 1;                        /* nodes that show the value */
    uint32_t confirming = is_self_unchanged(); /* nodes that confirm it as a changed value */
    bool is_first_pin = pinned.cluster == 0;   /* no node has pinned another value */
    for (uint32_t i = 0; i < spec->nodes_count && shown.cluster != pinned.cluster; i++) {
        if (spec->nodes[i].slot != adapter.slot) {
            struct raft_note_probed note;
            (void)raft_note_probed_read(adapter.shm, spec->nodes[i].slot, &note);
            bool is_equal = note.cluster_shown == shown.cluster;
            uint64_t theirs = note.cluster_pinned;
            asked += note.is_asked;
            if (is_equal) {
                equal++;
            }
            if (theirs == shown.cluster || (is_equal && note.has_former_self)) {
                confirming++;
            }
            is_first_pin &= theirs == 0 || theirs == shown.cluster;
        }
    }

    /* The first value needs a majority that shows it. A changed value needs a majority that
     * confirms it, because other servers may have taken over the addresses. */
    if (shown.cluster == pinned.cluster ||
        (is_first_pin ? equal : confirming) > spec->nodes_count / 2) {
        if (pinned.cluster != 0 && shown.cluster != pinned.cluster) {
            adapter_tell(&adapter.common, 0,
                         "it shows a new value for cluster, as a majority does");
        }
        pinned = shown;
        return nullptr;
    }

    /* The result stays open while some node has not been asked yet, or while the others may still
     * show the same change. */
    bool may_get_majority = is_first_pin
                                ? asked < spec->nodes_count
                                : is_self_unchanged() && raft_clock_ms() < shown_ms + CHANGE_MS;
    if (may_get_majority) {
        return "";
    }

    return is_first_pin
               ? "it answers, but no majority has shown the same value for cluster yet"
               : "the rule for cluster finds another value than the majority had (if that is "
                 "right, type raftctl down and connect again)";
}

static void store_cluster_answer(struct raft_probe_answer *answer)
{
    uint64_t value = hash_rule(RAFT_RECIPE_CLUSTER, answer);
    bool is_new = value != shown.cluster || !is_asked;
    bool was_other_value = shown.cluster != 0 && shown.cluster != pinned.cluster;

    if (answer->failure != nullptr || (value == 0 && was_other_value)) {
        is_still_confirmed = false;
    }

    shown = (struct values){value, hash_rule(RAFT_RECIPE_SELF, answer)};
    has_failed = answer->failure != nullptr;
    (void)snprintf(last_failure, sizeof last_failure, "%s", has_failed ? answer->failure : "");
    is_asked = true;

    if (is_new) {
        shown_ms = raft_clock_ms();
        probes_write_note(); /* for the other nodes */
    }
}

/* Returns the doubt about an answer of probe `index`, by the last value of `cluster`. */
static const char *find_cluster_doubt(uint32_t index, struct raft_probe_answer *answer)
{
    if (shown.cluster != 0) {
        const char *why = compare_with_others();
        is_still_confirmed |= why == nullptr;
        return why;
    }

    if (has_failed) {
        return "it answers, but not the probe for cluster";
    }

    /* A confirmed server may lack the value while it is a candidate or shows no state. */
    bool may_lack_value =
        is_still_confirmed && !raft_probe_has_state(&probes.reading, index, &answer->text);
    return may_lack_value ? nullptr : "it answers, but shows no value for cluster";
}

/* Returns the doubt that the rule `cluster` raises about an answer of probe `index`. Another server
 * may have taken the address since that rule was read. So a change that another probe shows must
 * be seen twice. A doubt counts as a change. The first time the result is "", and the caller
 * repeats the probe for `cluster`. If the same change is seen again after that, it counts. */
static const char *check_cluster(uint32_t index, struct raft_probe_answer *answer)
{
    static uint64_t last_change[RAFT_RECIPE_STEPS_MAX]; /* a hash for each probe; 0 = none */
    uint32_t cluster_probe = identity_find_probe();
    if (index == cluster_probe) {
        store_cluster_answer(answer);
    }

    if (cluster_probe == RAFT_RECIPE_STEPS_MAX || answer->failure != nullptr) {
        last_change[index] = 0;
        return nullptr;
    }

    const char *why = find_cluster_doubt(index, answer);
    uint64_t change =
        raft_probe_hash_change(&probes.reading, index, &answer->text) | (why != nullptr);
    bool is_new = index != cluster_probe && change != 0 && change != last_change[index];
    last_change[index] = why != nullptr && !is_new ? 0 : change; /* The next doubt is new. */

    if (is_new || !is_asked) {
        return "";
    }

    if (shown.cluster == 0 && why != nullptr) {
        is_still_confirmed = false;
    }

    return why;
}

/* Step 3: publishes the `self` of an answer ("" = none). Returns another node with the same
 * one, or 0. Each node writes its note before it reads the others, so at least one of two sees
 * the other. */
static raft_id find_same_self(const char *self)
{
    static uint64_t same; /* slots with this `self`; an unreadable note keeps its bit */
    const struct raft_spec *spec = &server.parts->spec;
    raft_id other = 0;

    char hashed[sizeof answers_as];
    if (strlen(self) >= sizeof answers_as) {
        (void)snprintf(hashed, sizeof hashed, "#%" PRIx64,
                       raft_hash_bytes(RAFT_HASH_SEED, self, strlen(self)));
        self = hashed;
    }

    if (strcmp(self, answers_as) != 0) {
        (void)snprintf(answers_as, sizeof answers_as, "%s", self);
        probes_write_note();
    }

    for (uint32_t i = 0; i < spec->nodes_count && self[0] != 0; i++) {
        uint64_t bit = UINT64_C(1) << spec->nodes[i].slot;
        struct raft_note_probed note;
        if (spec->nodes[i].slot != adapter.slot &&
            raft_note_probed_read(adapter.shm, spec->nodes[i].slot, &note)) {
            bool is_equal = strcmp(note.answers_as, self) == 0;
            same = is_equal ? same | bit : same & ~bit;
        }
        if ((same & bit) != 0) {
            other = spec->nodes[i].id;
        }
    }

    return other;
}

static const char *check_raftnode(const char *self, const struct raft_probe_answer *answer)
{
    long status = answer->text.status;
    if (status == 421) { /* Misdirected Request */
        return "a node of another cluster answers at its HTTP address";
    }

    if (self != nullptr && raft_text_node(self) != adapter.common.id) {
        return "another node answers at its HTTP address";
    }

    bool rejects_token = status == 401 || status == 403;
    return self == nullptr && answer->failure == nullptr && !rejects_token
               ? "the answer at its HTTP address names no node"
               : nullptr;
}

const char *identity_check(uint32_t index, struct raft_probe_answer *answer)
{
    static char text[96];
    const char *why = check_cluster(index, answer);
    bool is_undecided = why != nullptr && why[0] == 0;
    if (index != raft_probe_find(&probes.reading, RAFT_RECIPE_SELF) || is_undecided) {
        return why;
    }

    char *self = why == nullptr ? read_rule(index, RAFT_RECIPE_SELF, answer) : nullptr;

    /* has_rest means that the servers are raftnodes. */
    raft_id other;
    if (probes.recipe.has_rest) {
        other = 0;
    } else {
        other = find_same_self(self != nullptr ? self : "");
    }

    if (other != 0) {
        (void)snprintf(
            text, sizeof text,
            "it reports the same self as n%u: check their addresses and the rule for self", other);
        why = text;
    } else if (probes.recipe.has_rest) {
        why = check_raftnode(self, answer);
        is_raftnode = why == nullptr && answer->failure == nullptr;
    }

    free(self);
    return why;
}

const char *identity_find_doubt(struct raft_probe_answer *answer)
{
    if (identity_find_probe() == RAFT_RECIPE_STEPS_MAX) {
        bool must_name_itself =
            probes.recipe.has_rest &&
            raft_probe_find(&probes.reading, RAFT_RECIPE_SELF) != RAFT_RECIPE_STEPS_MAX;
        return must_name_itself && !is_raftnode ? "does not respond at its HTTP address" : nullptr;
    }

    uint64_t value = answer != nullptr ? hash_rule(RAFT_RECIPE_CLUSTER, answer) : shown.cluster;
    bool is_silent = answer != nullptr ? answer->failure != nullptr : has_failed || !is_asked;
    if (is_silent) {
        static char text[sizeof last_failure + 64];
        const char *why = answer != nullptr ? answer->failure : last_failure;
        (void)snprintf(text, sizeof text,
                       "has not responded to the probe for its cluster ID%s%.127s%s",
                       why[0] != 0 ? " (" : "", why, why[0] != 0 ? ")" : "");
        return text;
    }

    if (value == 0) {
        return "reports no cluster ID";
    }

    if (value != pinned.cluster) {
        return "reports a cluster ID that no majority has confirmed";
    }

    return nullptr;
}

/* Returns whether a node may follow this leader. Some servers show a role only when they lead. */
static bool agrees(const struct raft_view_node *leader, const struct raft_view_node *node)
{
    bool has_terms =
        raft_view_knows(node, RAFT_KNOWN_TERM) && raft_view_knows(leader, RAFT_KNOWN_TERM);
    return !node->is_silent && (!has_terms || node->node.term == leader->node.term) &&
           (raft_view_follows(leader, node) || !raft_view_knows(node, RAFT_KNOWN_ROLE));
}

/* A server outside the cluster with a copy of its data may show the right `cluster` too. So a
 * server gets requests only if it is the leader and a quorum follows it. With may_follow, a
 * follower of that leader gets them too. The followers must have the leader's term: else they may
 * mean a dead leader that had the same address.
 * Returns nullptr if it gets requests, "" if it does not lead, or else the reason. */
const char *identity_find_wrong_role(bool may_follow)
{
    static struct raft_view view;

    /* The role is tested only for a connected server with the rule `cluster`, and only if its
     * recipe reads the role or the leader. */
    if (identity_find_probe() == RAFT_RECIPE_STEPS_MAX ||
        (raft_probe_find(&probes.reading, RAFT_RECIPE_ROLE) == RAFT_RECIPE_STEPS_MAX &&
         raft_probe_find(&probes.reading, RAFT_RECIPE_LEADER) == RAFT_RECIPE_STEPS_MAX)) {
        return nullptr;
    }

    raft_view_read(adapter.shm, &view);
    const struct raft_view_node *own = raft_view_find(&view, adapter.common.id);
    const struct raft_view_node *leader = raft_view_find(&view, view.leader);
    uint32_t count = 0;
    for (const struct raft_view_node *node = view.nodes;
         leader != nullptr && node < view.nodes + view.nodes_count; node++) {
        if (node == leader || agrees(leader, node)) {
            count++;
        }
    }

    if (own == nullptr) {
        return "";
    }

    if (leader != nullptr && count >= view.quorum &&
        (own == leader || (may_follow && agrees(leader, own)))) {
        return nullptr;
    }

    if (raft_view_has_role(own, RAFT_ROLE_LEADER)) {
        return "claims to be the leader, but no majority agrees";
    }

    if (may_follow) {
        return "does not appear to follow a leader";
    }

    return "";
}
