/* SPDX-License-Identifier: MIT
 *
 * The command of a story for start states: what a node's disk has before its first start, and the
 * role that it begins in.
 */
#include <stdio.h>
#include <string.h>

#include "sim/start_state.h"
#include "story/story.h"

enum { TERMS_MAX = 100000 };

struct given_state {
    struct raft_log_state state;
    raft_term terms[TERMS_MAX]; /* of the entries in its log */
    uint32_t count;
    enum raft_role role;
    struct raft_known_peer peers[RAFT_NODES_MAX];
    uint32_t peers_count;
};

static bool read_state(struct raft_story *story, struct given_state *given);
static bool is_possible(const struct given_state *given);
static bool read_role(struct raft_story *story, raft_story_set set, struct given_state *given);
static bool read_peers(struct raft_story *story, const char *key, struct given_state *given);
static struct raft_known_peer *find_or_add_peer(struct given_state *given, raft_id id);

bool raft_story_state(struct raft_story *story)
{
    static struct given_state given; /* large */
    raft_story_set set;
    memset(&given, 0, sizeof given);

    if (!raft_story_sets(story, 1, &set) || !read_state(story, &given)) {
        return false;
    }

    if (!is_possible(&given)) {
        return raft_story_fail(
            story, "terms must start at 1 and never decrease, and commit must be within the log");
    }

    if (!read_role(story, set, &given)) {
        return false;
    }

    struct raft_sim *sim = raft_story_world(story);
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) == 0) {
            continue;
        }

        const struct raft_sim_process *process = raft_sim_process(sim, id);
        if (process->lives > 0) {
            return raft_story_fail(story, "n%u was already started", id);
        }
        if (process->disk.full) {
            return raft_story_fail(
                story,
                "the disk of n%u is full: put the \"state\" command before the \"disk\" command",
                id);
        }

        raft_sim_past(sim, id, &given.state, given.terms, given.count); /* Writes its disk. */
        if (process->facts->disk.term != given.state.term ||
            process->facts->disk.vote != given.state.vote) {
            return raft_story_fail(story, "n%u already has a state: specify only one", id);
        }

        if (given.role != RAFT_ROLE_FOLLOWER) {
            raft_sim_force(sim, id, given.role, given.peers, given.peers_count);
        }
    }
    return true;
}

static bool read_state(struct raft_story *story, struct given_state *given)
{
    const char *log = raft_story_value(story, "log");
    const char *vote = raft_story_value(story, "vote");
    if (log != nullptr && !raft_story_terms(story, log, given->terms, TERMS_MAX, &given->count)) {
        return false;
    }

    /* The term is by default that of the last entry. */
    given->state.term = given->count > 0 ? given->terms[given->count - 1] : 0;
    return raft_story_number_option(story, "term", &given->state.term) &&
           (vote == nullptr || raft_story_node(story, vote, &given->state.vote)) &&
           raft_story_number_option(story, "commit", &given->state.commit);
}

static bool is_possible(const struct given_state *given)
{
    for (uint32_t i = 0; i < given->count; i++) {
        if (given->terms[i] < (i == 0 ? 1 : given->terms[i - 1])) {
            return false;
        }
    }

    /* A node's term is at least that of its last entry. */
    return given->state.term >= (given->count == 0 ? 0 : given->terms[given->count - 1]) &&
           given->state.commit <= given->count;
}

/* Reads "role=leader next=n2:6 match=n2:5", for one node that voted for itself. */
static bool read_role(struct raft_story *story, raft_story_set set, struct given_state *given)
{
    const char *role = raft_story_value(story, "role");
    raft_id self = 1 + (raft_id)__builtin_ctzll(set);
    if (role == nullptr) {
        return (raft_story_value(story, "next") == nullptr &&
                raft_story_value(story, "match") == nullptr) ||
               raft_story_fail(story, "next and match apply only to a leader: add role=leader");
    }

    if (strcmp(role, "leader") == 0) {
        given->role = RAFT_ROLE_LEADER;
    } else if (strcmp(role, "candidate") == 0) {
        given->role = RAFT_ROLE_CANDIDATE;
    } else {
        return raft_story_fail(story, "the role must be leader or candidate");
    }

    /* Each candidate, and so each leader, has voted for itself in its term. */
    if (__builtin_popcountll(set) > 1 || given->state.term == 0 || given->state.vote != self) {
        return raft_story_fail(
            story, "a role requires a single node that has a term and has voted for itself");
    }

    if (!read_peers(story, "next", given) || !read_peers(story, "match", given)) {
        return false;
    }
    for (uint32_t i = 0; i < given->peers_count; i++) {
        struct raft_known_peer *peer = &given->peers[i];

        /* A new leader assumes that a follower has its whole log. */
        if (peer->next == 0) {
            peer->next = given->count + 1;
        }

        if (peer->id == self || peer->next > given->count + 1 || peer->match >= peer->next) {
            return raft_story_fail(story, "next and match must refer to other nodes, with match "
                                          "below next, and next at most one past the log");
        }
    }
    return true;
}

/* Reads "next=n2:6,n3:1" or "match=n2:5"; key says which. */
static bool read_peers(struct raft_story *story, const char *key, struct given_state *given)
{
    char text[RAFT_STORY_LINE_MAX];
    char *rest = text;
    const char *value = raft_story_value(story, key);
    if (value == nullptr) {
        return true;
    }

    (void)snprintf(text, sizeof text, "%s", value);
    while (rest != nullptr) {
        char *word = strsep(&rest, ",");
        char *colon = strchr(word, ':');
        uint64_t index;
        raft_id id;
        if (colon == nullptr) {
            return raft_story_fail(story, "expected node:index, got %s", word);
        }

        *colon = '\0';
        if (!raft_story_node(story, word, &id) || !raft_story_number(story, colon + 1, &index)) {
            return false;
        }

        struct raft_known_peer *peer = find_or_add_peer(given, id);
        raft_index *field = strcmp(key, "next") == 0 ? &peer->next : &peer->match;
        *field = index;
    }
    return true;
}

static struct raft_known_peer *find_or_add_peer(struct given_state *given, raft_id id)
{
    for (uint32_t i = 0; i < given->peers_count; i++) {
        if (given->peers[i].id == id) {
            return &given->peers[i];
        }
    }

    given->peers[given->peers_count].id = id;
    return &given->peers[given->peers_count++];
}
