/* SPDX-License-Identifier: MIT
 *
 * The command `elect`: cuts a node off with its voters, and moves its clock until it wins.
 *
 * In many libraries a follower keeps its leader, and gives no vote, until its own timer has run
 * out. So the clocks of such voters move too, but only after the candidate has campaigned twice. It
 * is then ahead by a term, and refuses a voter that times out. Until the election is over, the
 * voters cannot reach each other, because they would elect one of themselves.
 *
 * A clock moves in "jumps". A node that reads the time needs one long jump. One that counts ticks,
 * such as etcd, gets a single tick from each jump, however long that is.
 */
#include <inttypes.h>

#include "base/text.h"
#include "story/watchers.h"

enum {
    ROUND_JUMPS = 4,    /* a long jump and three short ones */
    TICKS_MAX = 20,     /* etcd times out after 10 to 19 ticks */
    TIMEOUT_TICKS = 10, /* .. and keeps its leader for 10 */
    QUICK_ROUNDS = 2,
    VOTER_ROUNDS = 3, /* before which the clocks of the voters move */
    SLOW_ROUNDS = 3   /* with longer waits, for slow nodes and links */
};

struct election {
    struct raft_story *story;
    raft_id candidate;
    raft_story_set voters; /* without the candidate */
    raft_term first_term;  /* of the candidate, before the election */
    struct raft_story_watchers watchers;
    bool parts_voters; /* they cannot reach each other */
    bool is_won;
};

static const struct raft_sim_process *find_candidate(const struct election *election)
{
    return raft_sim_process(election->story->sim, election->candidate);
}

static raft_story_set candidate_as_set(const struct election *election)
{
    return UINT64_C(1) << (election->candidate - 1);
}

static bool is_open(const struct election *election)
{
    return !election->is_won && election->story->why[0] == '\0' &&
           find_candidate(election)->node != NULL;
}

/* Appends ",n2,n3". */
static void append_names(raft_story_set set, char *text, size_t bytes)
{
    for (raft_id id = 1; id <= RAFT_NODES_MAX; id++) {
        if ((set >> (id - 1) & 1) != 0) {
            raft_text_append(text, bytes, ",n%u", id);
        }
    }
}

/* Cut off with its voters, the candidate hears no other leader. This replaces all earlier cuts. */
static bool set_links(const struct election *election)
{
    char voters[RAFT_STORY_LINE_MAX] = "";
    append_names(election->voters, voters, sizeof voters);
    if (!raft_story_do(election->story, "partition n%u%s |", election->candidate, voters)) {
        return false;
    }

    return !election->parts_voters ||
           raft_story_do(election->story, "cut %s>%s", voters + 1, voters + 1);
}

/* Moves the clocks of these nodes, and then waits for the candidate to win. */
static void jump(struct election *election, raft_story_set set, raft_time length, raft_time wait)
{
    struct raft_story *story = election->story;
    char names[RAFT_STORY_LINE_MAX] = "";
    if (!is_open(election)) {
        return;
    }

    append_names(set, names, sizeof names);
    raft_story_watch(story, &election->watchers);
    if (raft_story_do(story, "clock %s +%" PRIu64 "us", names + 1, length)) {
        election->is_won =
            raft_story_wait_for(story, RAFT_STORY_LEAD, election->candidate, wait) != 0;
    }
}

static bool has_asked(const struct election *election, raft_id id)
{
    return raft_story_has_seen(&election->watchers, id, RAFT_STORY_CAMPAIGN) ||
           raft_story_has_seen(&election->watchers, id, RAFT_STORY_PRE_VOTE);
}

/* A probe shows a campaign only by its term. */
static bool has_campaigned(const struct election *election, raft_term former_term)
{
    return has_asked(election, election->candidate) ||
           find_candidate(election)->facts->term != former_term;
}

/* Gives the candidate ticks until it campaigns. Each heartbeat would begin its count again, so it
 * does not hear a leader among its voters meanwhile. */
static void tick_until_campaign(struct election *election, raft_term former_term, raft_time wait)
{
    struct raft_story *story = election->story;
    raft_id leader = raft_sim_leader(story->sim);
    raft_time tick = story->options.election_timeout / 8;
    bool mutes_leader = leader != 0 && (election->voters >> (leader - 1) & 1) != 0 &&
                        raft_story_do(story, "cut n%u>n%u", leader, election->candidate);

    for (unsigned i = 0; i < TICKS_MAX && !has_campaigned(election, former_term); i++) {
        jump(election, candidate_as_set(election), tick, wait);
    }

    if (mutes_leader) {
        (void)set_links(election); /* After a failure, no clock moves. */
    }

    /* One more tick leaves time for the votes. */
    jump(election, candidate_as_set(election), tick, wait);
}

/* Makes the candidate time out once. */
static void campaign(struct election *election, raft_time wait, bool may_tick)
{
    raft_time timeout = election->story->options.election_timeout;
    raft_term term = find_candidate(election)->facts->term;
    election->watchers.list[election->candidate - 1].seen = 0;

    for (unsigned i = 0; i < ROUND_JUMPS; i++) {
        jump(election, candidate_as_set(election), i == 0 ? 2 * timeout : timeout / 4, wait);
    }

    if (may_tick && is_open(election) && !has_campaigned(election, term)) {
        tick_until_campaign(election, term, wait);
    }
}

/* Returns the running voters that may still keep their leader: they were not seen to adopt the term
 * of the candidate, or to campaign themselves. */
static raft_story_set find_loyal_voters(const struct election *election)
{
    struct raft_story *story = election->story;
    bool has_real_campaign =
        raft_story_has_seen(&election->watchers, election->candidate, RAFT_STORY_CAMPAIGN);
    raft_term term = find_candidate(election)->facts->term;
    raft_story_set loyal = 0;

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        bool is_voter = (election->voters >> (id - 1) & 1) != 0;
        bool has_adopted = has_real_campaign && election->watchers.list[id - 1].answered >= term;
        if (is_voter && raft_sim_process(story->sim, id)->node != NULL && !has_adopted &&
            !has_asked(election, id)) {
            loyal |= UINT64_C(1) << (id - 1);
        }
    }
    return loyal;
}

/* Lets the voters give up their leader. Returns false if none of them keeps one. */
static bool release_voters(struct election *election)
{
    raft_time timeout = election->story->options.election_timeout;
    raft_time wait = raft_story_round_trip(election->story);
    raft_story_set loyal = find_loyal_voters(election);
    if (loyal == 0) {
        return false;
    }

    if (!election->parts_voters && __builtin_popcountll(election->voters) > 1) {
        election->parts_voters = true;
        (void)set_links(election); /* After a failure, no clock moves. */
    }

    /* With pre-vote the candidate's term stays, so a voter that times out would win. Such voters
     * advance by one election timeout, which ends their lease but seldom their timer. */
    bool is_ahead =
        find_candidate(election)->facts->term > election->first_term &&
        !raft_story_has_seen(&election->watchers, election->candidate, RAFT_STORY_PRE_VOTE);
    raft_time tick = timeout / TIMEOUT_TICKS;

    for (unsigned i = 0; i < TIMEOUT_TICKS && loyal != 0; i++) {
        jump(election, loyal, i == 0 && is_ahead ? 2 * timeout : tick, wait);
        loyal &= find_loyal_voters(election);
    }
    return true;
}

static void run_election(struct election *election)
{
    const struct raft_story *story = election->story;
    raft_time wait = raft_story_round_trip(story);

    for (unsigned round = 0; round < QUICK_ROUNDS; round++) {
        campaign(election, wait, story->moves_voters);
    }

    for (unsigned round = 0; round < VOTER_ROUNDS && story->moves_voters; round++) {
        if (!is_open(election) || !release_voters(election)) {
            break;
        }
        campaign(election, wait, true);
    }

    for (unsigned round = 0; round < SLOW_ROUNDS; round++) {
        campaign(election, story->options.election_timeout / 8, false);
    }
}

/* No election is needed if the node leads, and no voter has a higher term. */
static bool leads_already(const struct election *election)
{
    struct raft_sim *sim = election->story->sim;
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        bool is_voter = (election->voters >> (id - 1) & 1) != 0;
        if (is_voter && raft_sim_process(sim, id)->facts->term > election->first_term) {
            return false;
        }
    }
    return raft_sim_leader(sim) == election->candidate;
}

/* "elect n1 voters=n3": the first append of the new leader is still on its way afterwards. */
bool raft_story_elect(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    const char *word = raft_story_value(story, "voters");
    struct election election = {.story = story};

    if (!raft_story_node(story, story->words[1], &election.candidate) ||
        !raft_story_nodes(story, word != NULL ? word : "all", &election.voters)) {
        return false;
    }

    election.voters &= ~candidate_as_set(&election);
    election.first_term = find_candidate(&election)->facts->term;
    election.is_won = leads_already(&election);

    if (!set_links(&election)) {
        return false;
    }

    run_election(&election);
    raft_story_unwatch(story, &election.watchers);
    if (election.parts_voters) {
        election.parts_voters = false;
        (void)set_links(&election); /* story->why has the error. */
    }

    if (!election.is_won) {
        story->misses++;
    }
    if (!election.is_won && story->moves_voters && raft_sim_failure(sim) == NULL) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, election.candidate, "has not won the election");
    }
    return story->why[0] == '\0';
}
