/* SPDX-License-Identifier: MIT
 *
 * Parses and evaluates the parts of a condition that only a simulator knows: nodes with claims
 * about their state ("n1 n2 follower term=3"), counts, the hash of the run, and `converged`. Such a
 * part is called a term of the condition (view/condition_term.h); it is not a Raft term.
 *
 * A judge_*() function returns false if the words are invalid; `holds` says whether they are true.
 */
#include <string.h>

#include "base/text.h"
#include "raft/known.h"
#include "story/story.h"
#include "view/condition_term.h"

enum { TERMS_MAX = 4096 }; /* Raft terms in "log=1,1,2" */

/* One word that must be true of one node, such as "follower" or "term=3". */
struct claim {
    const char *word;
    raft_id id;
    bool is_up;
    const struct raft_node_status *status; /* only `unknown` is set if it is down */
    bool holds;
    bool is_hidden;   /* a substate that a program's messages never show */
    char actual[400]; /* the actual state, for the message */
};

static bool judge_nodes(struct raft_story *story, unsigned first, unsigned end,
                        struct raft_story_judgement *result);
static bool judge_counts(struct raft_story *story, const char *word,
                         struct raft_story_judgement *result);
static bool judge_claim(struct raft_story *story, struct claim *claim);
static bool judge_number(struct raft_story *story, struct claim *claim, const char *value,
                         uint64_t actual);
static bool judge_node(struct raft_story *story, struct claim *claim, const char *value,
                       raft_id actual);
static void judge_name(struct claim *claim, const char *value, const char *actual);
static bool judge_members(struct raft_story *story, struct claim *claim, const char *value,
                          uint32_t flags);
static bool judge_substate(struct raft_story *story, struct claim *claim, const char *value,
                           uint32_t mask);
static bool judge_log(struct raft_story *story, struct claim *claim, const char *value);
static bool judge_value(struct raft_story *story, struct claim *claim, const char *value);

static bool is_node_set(const char *word)
{
    return (word[0] == 'n' && word[1] >= '0' && word[1] <= '9') ||
           strncmp(word, "leader,", 7) == 0 || strcmp(word, "all") == 0 || strcmp(word, "*") == 0;
}

/* Is it a word like up, follower or term=3? */
static bool is_claim(const char *word)
{
    if (strcmp(word, "up") == 0 || strcmp(word, "down") == 0) {
        return true;
    }
    for (int i = RAFT_ROLE_FOLLOWER; i <= RAFT_ROLE_LEADER; i++) {
        if (strcmp(word, raft_role_name((enum raft_role)i)) == 0) {
            return true;
        }
    }
    return strchr(word, '=') != nullptr && strpbrk(word, "<>") == nullptr &&
           strstr(word, "!=") == nullptr;
}

/* True if a claim about a node begins at this word. In "leader down n2", down begins a new
 * condition instead, because no claim follows n2. */
static bool is_claim_at(int argc, const char *const *argv, int at)
{
    bool takes_node = at + 1 < argc && is_node_set(argv[at + 1]) &&
                      (strcmp(argv[at], "up") == 0 || strcmp(argv[at], "down") == 0) &&
                      (at + 2 == argc || !(is_node_set(argv[at + 2]) || is_claim(argv[at + 2])));
    return at < argc && is_claim(argv[at]) && !takes_node;
}

/* Returns the number of words of the term at argv[0]; 0 = this file does not know it. The number is
 * negative if nodes are not followed by a claim. */
int raft_story_measure_term(int argc, const char *const *argv)
{
    static const char *const beginnings[] = {"hash=", "packets<=", "bytes<=", "installs>="};
    int end = 1;

    bool is_alias = strcmp(argv[0], "leader") == 0 || strcmp(argv[0], "leader?") == 0 ||
                    strcmp(argv[0], "sender") == 0;
    if (is_node_set(argv[0]) || (is_alias && is_claim_at(argc, argv, 1))) {
        while (end < argc && is_node_set(argv[end])) {
            end++;
        }
        while (is_claim_at(argc, argv, end)) {
            end++;
        }

        /* A comparison such as "term>3" becomes a part of this term, so that it is refused later.
         * As a separate term it would be about the whole cluster, not about these nodes. */
        bool compares =
            end < argc && (strncmp(argv[end], "term", 4) == 0 ||
                           (strncmp(argv[end], "commit", 6) == 0 && argv[end][6] != '+'));
        if (is_node_set(argv[end - 1])) { /* No claim: includes the next word, for the message. */
            return end < argc ? -(end + 1) : -end;
        }
        return end + (compares ? 1 : 0);
    }

    for (size_t i = 0; i < sizeof beginnings / sizeof beginnings[0]; i++) {
        if (strncmp(argv[0], beginnings[i], strlen(beginnings[i])) == 0) {
            return 1;
        }
    }
    return strcmp(argv[0], "converged") == 0 ? 1 : 0;
}

static void judge_converged(struct raft_sim *sim, struct raft_story_judgement *result)
{
    const uint32_t needs = RAFT_KNOWN_TERM | RAFT_KNOWN_LEADER | RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT;
    struct raft_node_status status;

    /* Only a program (guest) has unknown fields, and they matter only if all voters are up. */
    bool are_up = sim->guest != nullptr && sim->options.voters > 1; /* One voter always agrees. */
    for (raft_id id = 1; are_up && id <= sim->options.voters; id++) {
        are_up = raft_sim_status(sim, id, &status);
        result->is_unknown = are_up && (result->is_unknown || (status.unknown & needs) != 0);
    }

    result->holds = !result->is_unknown && raft_sim_is_converged(sim);
    raft_text_format(
        result->text, sizeof result->text, "%s",
        result->is_unknown ? "the messages do not show whether the nodes have converged" : "");
}

bool raft_story_judge_term(struct raft_story *story, unsigned first, unsigned end,
                           struct raft_story_judgement *result)
{
    struct raft_sim *sim = raft_story_world(story);
    const char *word = story->words[first];
    const char *last = story->words[end - 1];
    *result = (struct raft_story_judgement){.holds = true};

    if (strcmp(word, "converged") == 0) {
        judge_converged(sim, result);
        return true;
    }

    /* The hash covers the whole run so far, so equal hashes show that a replay is exact. */
    if (strncmp(word, "hash=", 5) == 0) {
        char actual[20];
        (void)snprintf(actual, sizeof actual, "%016llx", (unsigned long long)raft_sim_hash(sim));
        result->holds = strcmp(word + 5, actual) == 0;
        raft_text_format(result->text, sizeof result->text,
                         "the run differs from the recorded one: hash %s, not %s", actual,
                         word + 5);
        return true;
    }

    if (end == first + 1 && !is_node_set(word)) {
        return judge_counts(story, word, result);
    }

    if (is_claim(last)) {
        return judge_nodes(story, first, end, result);
    }

    return raft_story_fail(story,
                           "%s%s: expected a node state, such as up, down, follower, candidate, "
                           "leader, term=3, commit=3+ or log=1,1,2",
                           is_node_set(last) ? "missing state after " : "not understood: ", last);
}

/* Is the claim about a field that cannot be seen? The messages of a program never show seen=. */
static bool is_unknown(const struct claim *claim)
{
    static const struct {
        const char *beginning;
        uint32_t field;
    } needs[] = {{"term=", RAFT_KNOWN_TERM},       {"commit=", RAFT_KNOWN_COMMIT},
                 {"last=", RAFT_KNOWN_LOG},        {"log=", RAFT_KNOWN_LOG},
                 {"applied=", RAFT_KNOWN_APPLIED}, {"durable=", RAFT_KNOWN_STORE},
                 {"vote=", RAFT_KNOWN_VOTE},       {"substate=", RAFT_KNOWN_SUBSTATE},
                 {"leader=", RAFT_KNOWN_LEADER},   {"leader", RAFT_KNOWN_ROLE},
                 {"follower", RAFT_KNOWN_ROLE},    {"candidate", RAFT_KNOWN_ROLE},
                 {"seen=", RAFT_KNOWN_ALL}};
    if (!claim->is_up && strncmp(claim->word, "log=", 4) != 0) {
        /* A node that is down has no role, leader or substate. Its other values cannot be read. */
        return strchr(claim->word, '=') != nullptr && strncmp(claim->word, "leader=", 7) != 0 &&
               strncmp(claim->word, "substate=", 9) != 0;
    }

    for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
        if (strncmp(claim->word, needs[i].beginning, strlen(needs[i].beginning)) == 0) {
            return (claim->status->unknown & needs[i].field) != 0 || claim->is_hidden;
        }
    }
    return false;
}

/* Adds a claim to the result. All claims must hold, so a false one overrides an unknown one. */
static void add_claim(const struct claim *claim, struct raft_story_judgement *result)
{
    if (is_unknown(claim) && result->holds) {
        *result = (struct raft_story_judgement){.is_unknown = true};
        raft_text_format(result->text, sizeof result->text,
                         claim->is_up || strncmp(claim->word, "log=", 4) == 0
                             ? "the messages of n%u do not show whether it is %s"
                             : "n%u is down, so it is not known whether it is %s",
                         claim->id, claim->word);
    } else if (!is_unknown(claim) && !claim->holds && (result->holds || result->is_unknown)) {
        *result = (struct raft_story_judgement){.holds = false};
        raft_text_format(result->text, sizeof result->text, "n%u is not %s: %s", claim->id,
                         claim->word, claim->actual);
    }
}

/* Judges sets of nodes, followed by the claims for each node. */
static bool judge_nodes(struct raft_story *story, unsigned first, unsigned end,
                        struct raft_story_judgement *result)
{
    raft_story_set set = 0;
    bool lacks_leader =
        strcmp(story->words[first], "leader") == 0 && raft_sim_leader(story->sim) == 0;
    if (lacks_leader) {
        set = 1; /* The claims are judged for n1, only to refuse invalid ones. */
        first++;
    }

    /* The sets come first, as in "n1 n2,n3 follower term=3". */
    for (; is_node_set(story->words[first]) || set == 0; first++) { /* The first may be "leader". */
        raft_story_set more;
        if (!raft_story_nodes(story, story->words[first], &more)) {
            return false;
        }
        set |= more;
    }

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) == 0) {
            continue;
        }
        struct raft_node_status status = {.unknown = raft_sim_process(story->sim, id)->unknown};
        bool is_up = raft_sim_status(story->sim, id, &status);

        for (unsigned i = first; i < end; i++) {
            struct claim claim = {story->words[i], id, is_up, .status = &status};
            if (!judge_claim(story, &claim)) {
                return false;
            }
            add_claim(&claim, result);
        }
    }
    if (lacks_leader) { /* A program may have a leader that its messages do not show yet. */
        *result = (struct raft_story_judgement){.is_unknown = story->guest != nullptr,
                                                .text = "there is no leader"};
    }
    return true;
}

/* Judges "packets<=30", "bytes<=2000" or "installs>=1" since the last `count`. */
static bool judge_counts(struct raft_story *story, const char *word,
                         struct raft_story_judgement *result)
{
    struct raft_sim_counts now;
    uint64_t wanted;
    raft_sim_counts(raft_story_world(story), &now);

    /* The first letter tells the three counts apart: installs, packets, bytes. */
    uint64_t actual = now.installs - story->since.installs;
    if (word[0] == 'p') {
        actual = now.packets - story->since.packets;
    } else if (word[0] == 'b') {
        actual = now.bytes - story->since.bytes;
    }

    if (!raft_story_number(story, strchr(word, '=') + 1, &wanted)) {
        return false;
    }

    result->holds = strchr(word, '<') != nullptr ? actual <= wanted : actual >= wanted;
    raft_text_format(result->text, sizeof result->text, "not true: %s (%llu)", word,
                     (unsigned long long)actual);
    return true;
}

static bool judge_claim(struct raft_story *story, struct claim *claim)
{
    const char *equals = strchr(claim->word, '=');
    if (strcmp(claim->word, "down") == 0 || strcmp(claim->word, "up") == 0) {
        judge_name(claim, claim->word, claim->is_up ? "up" : "down");
        return true;
    }

    if (strncmp(claim->word, "log=", 4) == 0) {
        return judge_log(story, claim, claim->word + 4);
    }

    if (equals == nullptr) {
        judge_name(claim, claim->word, raft_role_name(claim->status->core.role));
    } else if (!judge_value(story, claim, equals + 1)) {
        return false;
    }

    /* The claim is judged first also for a node that is down, so that an invalid word is
     * refused. */
    if (!claim->is_up) {
        claim->holds = false;
        (void)snprintf(claim->actual, sizeof claim->actual, "it is down");
    }
    return true;
}

static bool judge_value(struct raft_story *story, struct claim *claim, const char *value)
{
    const struct raft_status *core = &claim->status->core;
    char key[16];
    (void)snprintf(key, sizeof key, "%.*s", (int)(value - claim->word - 1), claim->word);
    const struct {
        const char *name;
        uint64_t actual;
    } numbers[] = {
        {"term", core->term},       {"commit", core->commit},
        {"last", core->last},       {"applied", claim->status->applied},
        {"durable", core->durable},
    };
    static const struct {
        const char *name;
        uint32_t flag;
    } members[] = {{"voters", RAFT_MEMBER_VOTER},
                   {"old", RAFT_MEMBER_OLD_VOTER},
                   {"learners", RAFT_MEMBER_LEARNER}};

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (strcmp(key, numbers[i].name) == 0) {
            return judge_number(story, claim, value, numbers[i].actual);
        }
    }
    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        if (strcmp(key, members[i].name) == 0) {
            return judge_members(story, claim, value, members[i].flag);
        }
    }

    if (strcmp(key, "vote") == 0 || strcmp(key, "leader") == 0) {
        return judge_node(story, claim, value, key[0] == 'v' ? core->vote : core->leader);
    }

    if (strcmp(key, "seen") == 0) {
        (void)snprintf(claim->actual, sizeof claim->actual, "it was not seen");
        return judge_substate(story, claim, value, raft_sim_process(story->sim, claim->id)->seen);
    }

    if (strcmp(key, "substate") == 0) {
        (void)snprintf(claim->actual, sizeof claim->actual, "%s",
                       raft_substate_name(core->substate));
        return judge_substate(story, claim, value, UINT32_C(1) << core->substate);
    }

    return raft_story_fail(story, "unknown expectation: %s", claim->word);
}

/* "term=3", or "commit=3+" for at least 3. */
static bool judge_number(struct raft_story *story, struct claim *claim, const char *value,
                         uint64_t actual)
{
    const char *end = value;
    uint64_t wanted;
    bool good = raft_text_digits(&end, &wanted);
    bool or_more = strcmp(end, "+") == 0;
    if (!good || (!or_more && *end != '\0')) {
        return raft_story_number(story, value, &wanted); /* It fails, and says why. */
    }

    claim->holds = or_more ? actual >= wanted : actual == wanted;
    (void)snprintf(claim->actual, sizeof claim->actual, "%llu", (unsigned long long)actual);
    return true;
}

static bool judge_node(struct raft_story *story, struct claim *claim, const char *value,
                       raft_id actual)
{
    raft_id wanted = 0;
    if (strcmp(value, "none") != 0 && !raft_story_node(story, value, &wanted)) {
        return false;
    }
    claim->holds = wanted == actual;
    (void)snprintf(claim->actual, sizeof claim->actual, actual != 0 ? "n%u" : "none", actual);
    return true;
}

static void judge_name(struct claim *claim, const char *value, const char *actual)
{
    claim->holds = strcmp(value, actual) == 0;
    (void)snprintf(claim->actual, sizeof claim->actual, "%s", actual);
}

/* Compares the nodes that have a flag in the configuration in force. */
static bool judge_members(struct raft_story *story, struct claim *claim, const char *value,
                          uint32_t flags)
{
    const struct raft_config *config = &claim->status->core.config;
    raft_story_set wanted = 0;
    raft_story_set actual = 0;
    if (strcmp(value, "none") != 0 && !raft_story_nodes(story, value, &wanted)) {
        return false;
    }

    for (uint32_t i = 0; i < config->count; i++) {
        const struct raft_member *member = &config->members[i];
        if ((member->flags & flags) == 0) {
            continue;
        }
        raft_text_append(claim->actual, sizeof claim->actual, "%sn%u", actual == 0 ? "" : ",",
                         member->id);
        actual |= UINT64_C(1) << (member->id - 1);
    }

    raft_text_append(claim->actual, sizeof claim->actual, "%s", actual == 0 ? "none" : "");
    claim->holds = wanted == actual;
    return true;
}

/* The claim holds if the substate with this name is in the mask. */
static bool judge_substate(struct raft_story *story, struct claim *claim, const char *value,
                           uint32_t mask)
{
    for (int i = 0; i < RAFT_SUBSTATE_COUNT; i++) {
        if (strcmp(value, raft_substate_name((enum raft_substate)i)) == 0) {
            claim->holds = (mask >> i & 1) != 0;
            claim->is_hidden = story->guest != nullptr && !raft_condition_can_infer((uint64_t)i);
            return true;
        }
    }
    return raft_story_fail(story, "no such substate: %s", value);
}

static bool judge_log(struct raft_story *story, struct claim *claim, const char *value)
{
    static raft_term wanted[TERMS_MAX];
    static raft_term actual[TERMS_MAX + 1]; /* One more shows that the log is longer. */
    uint32_t wanted_count;
    if (!raft_story_terms(story, value, wanted, TERMS_MAX, &wanted_count)) {
        return false;
    }

    uint32_t count = raft_sim_log(raft_story_world(story), claim->id, actual, TERMS_MAX + 1);
    claim->holds = count == wanted_count && memcmp(wanted, actual, count * sizeof *actual) == 0;

    /* The actual log is only needed for the message of a false claim. */
    size_t used = 0;
    for (uint32_t i = 0; !claim->holds && i < count && used < sizeof claim->actual; i++) {
        used += (size_t)snprintf(claim->actual + used, sizeof claim->actual - used, "%s%llu",
                                 i == 0 ? "" : ",", (unsigned long long)actual[i]);
    }
    raft_text_mark_cut(claim->actual, sizeof claim->actual);
    return true;
}
