/* SPDX-License-Identifier: MIT
 *
 * The command `elect`: cuts a node off with its voters, and moves its clock until it wins.
 *
 * In many libraries a follower keeps its leader, and gives no vote, until its own timer has run
 * out. So the clocks of such voters move too, but only after the candidate has campaigned twice. It
 * is then ahead by a term, and refuses a voter that times out. Until the election is over, the
 * voters cannot reach each other, because they would elect one of themselves.
 *
 * With pre-vote the candidate's term does not rise, so it would grant the request of a voter that
 * times out, and that voter would win. So the voters time out while they are cut off. A stream only
 * delays their requests, so the links then open in one direction at a time, beginning with the
 * candidate's. It thus raises its term and votes for itself before a voter can ask for a real vote.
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
    EXCHANGES = 3,    /* for a pre-vote, which may have to open a connection first */
    SILENT_JUMPS = 3, /* after so many without an append, a leader has stepped down */
    SLOW_ROUNDS = 3   /* with longer waits, for slow nodes and links */
};

struct election {
    struct raft_story *story;
    raft_id candidate;
    raft_story_set voters; /* without the candidate */
    raft_term first_term;  /* of the candidate, before the election */
    struct raft_story_watchers watchers;
    bool parts_voters;    /* they cannot reach each other */
    raft_story_set muted; /* the voters that cannot reach the candidate */
    raft_story_set deaf;  /* the voters that the candidate cannot reach */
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
           find_candidate(election)->node != nullptr;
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

static bool cut_between(struct raft_story *story, raft_story_set from, raft_story_set to)
{
    char senders[RAFT_STORY_LINE_MAX] = "";
    char receivers[RAFT_STORY_LINE_MAX] = "";
    append_names(from, senders, sizeof senders);
    append_names(to, receivers, sizeof receivers);
    return from == 0 || to == 0 || raft_story_do(story, "cut %s>%s", senders + 1, receivers + 1);
}

/* Cut off with its voters, the candidate hears no other leader. This replaces all earlier cuts. */
static bool set_links(const struct election *election)
{
    char voters[RAFT_STORY_LINE_MAX] = "";
    append_names(election->voters, voters, sizeof voters);
    if (!raft_story_do(election->story, "partition n%u%s |", election->candidate, voters)) {
        return false;
    }

    raft_story_set parted = election->parts_voters ? election->voters : 0;
    return cut_between(election->story, parted, parted) &&
           cut_between(election->story, election->muted, candidate_as_set(election)) &&
           cut_between(election->story, candidate_as_set(election), election->deaf);
}

static void change_links(struct election *election, raft_story_set muted, raft_story_set deaf)
{
    election->muted = muted;
    election->deaf = deaf;
    (void)set_links(election); /* After a failure, no clock moves. */
}

static void await_win(struct election *election, raft_time wait)
{
    if (is_open(election)) {
        election->is_won =
            raft_story_wait_for(election->story, RAFT_STORY_LEAD, election->candidate, wait) != 0;
    }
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
        await_win(election, wait);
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
    raft_story_renew_reader(election->story, election->candidate);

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
        if (is_voter && raft_sim_process(story->sim, id)->node != nullptr && !has_adopted &&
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

/* -- pre-vote ---------------------------------------------------------------------------------- */

/* Call it after a campaign. A probe shows a pre-vote only by a term that has not risen. */
static bool needs_pre_votes(const struct election *election)
{
    if (!election->story->knows_pre_vote || !is_open(election)) {
        return false;
    }

    raft_term term = find_candidate(election)->facts->term;
    return raft_story_has_seen(&election->watchers, election->candidate, RAFT_STORY_PRE_VOTE) ||
           (term != 0 && term == election->first_term);
}

static raft_story_set find_running_voters(const struct election *election)
{
    raft_story_set running = 0;
    for (raft_id id = 1; id <= election->story->options.nodes; id++) {
        if (raft_sim_process(election->story->sim, id)->node != nullptr) {
            running |= UINT64_C(1) << (id - 1);
        }
    }
    return running & election->voters;
}

/* A leader grants no pre-vote, but steps down when it gets no replies. Its link to the candidate
 * stays open, because heartbeats that came late would end the campaign. */
static void depose(struct election *election, raft_id id)
{
    struct raft_story *story = election->story;
    const struct raft_sim_process *leader = raft_sim_process(story->sim, id);
    raft_story_set set = UINT64_C(1) << (id - 1);
    raft_time timeout = story->options.election_timeout;
    raft_time wait = raft_story_round_trip(story);

    change_links(election, 0, set);
    for (unsigned i = 0; i < TICKS_MAX && leader->facts->role == RAFT_ROLE_LEADER; i++) {
        if (i >= SILENT_JUMPS && story->sim->now - leader->appended > SILENT_JUMPS * wait) {
            break;
        }
        jump(election, set, i == 0 ? 2 * timeout : timeout / TIMEOUT_TICKS, wait);
    }
}

/* Makes these voters give up their leader, while nobody hears their requests. */
static void time_out_voters(struct election *election, raft_story_set voters)
{
    struct raft_story *story = election->story;
    raft_time timeout = story->options.election_timeout;
    change_links(election, election->voters, election->voters & ~voters);

    for (raft_story_set left = voters; left != 0; left &= left - 1) {
        election->watchers.list[__builtin_ctzll(left)].seen = 0;
    }

    for (unsigned i = 0; i < TIMEOUT_TICKS && voters != 0; i++) {
        jump(election, voters, i == 0 ? 2 * timeout : timeout / TIMEOUT_TICKS,
             raft_story_round_trip(story));

        for (raft_id id = 1; id <= story->options.nodes; id++) {
            if (has_asked(election, id)) {
                voters &= ~(UINT64_C(1) << (id - 1));
            }
        }
    }
}

static bool has_raised_term(const struct election *election, raft_term former_term)
{
    return raft_story_has_seen(&election->watchers, election->candidate, RAFT_STORY_CAMPAIGN) ||
           find_candidate(election)->facts->term != former_term;
}

/* Makes the candidate collect its pre-votes before any of these voters can. */
static void campaign_first(struct election *election, raft_story_set voters)
{
    raft_story_set others = election->voters & ~voters;
    raft_time wait = raft_story_round_trip(election->story);
    raft_term term = find_candidate(election)->facts->term;

    campaign(election, wait, true);
    for (unsigned i = 0; i < EXCHANGES && is_open(election); i++) {
        change_links(election, others, election->voters);
        await_win(election, wait);
        if (has_raised_term(election, term)) {
            break;
        }

        change_links(election, election->voters, others);
        await_win(election, wait);
    }

    change_links(election, others, others);
    await_win(election, wait);
}

/* spares_leader: a leader among the voters is only cut off, if the others are enough. */
static void run_pre_vote_round(struct election *election, bool spares_leader)
{
    struct raft_story *story = election->story;
    raft_id leader = raft_sim_leader(story->sim);
    raft_story_set voters = find_running_voters(election);
    raft_story_set followers = leader != 0 ? voters & ~(UINT64_C(1) << (leader - 1)) : voters;
    bool are_enough = (uint32_t)__builtin_popcountll(followers) >= story->options.nodes / 2;

    election->parts_voters = __builtin_popcountll(election->voters) > 1;
    if (spares_leader && are_enough) {
        voters = followers;
    } else if (voters != followers) {
        depose(election, leader);
    }

    time_out_voters(election, voters);
    campaign_first(election, voters);

    /* The vote may have been split, or datagrams may have been lost on the links that were cut. */
    campaign(election, raft_story_round_trip(story), true);
}

/* -- the command ------------------------------------------------------------------------------- */

static void run_election(struct election *election)
{
    const struct raft_story *story = election->story;
    raft_time wait = raft_story_round_trip(story);

    for (unsigned round = 0; round < QUICK_ROUNDS; round++) {
        campaign(election, wait, story->moves_voters);
    }

    bool has_pre_vote = needs_pre_votes(election);
    for (unsigned round = 0; round < VOTER_ROUNDS && story->moves_voters; round++) {
        if (!is_open(election)) {
            break;
        }

        if (has_pre_vote) {
            run_pre_vote_round(election, round == 0);
        } else if (release_voters(election)) {
            campaign(election, wait, true);
        } else {
            break;
        }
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

/* A probe shows a win late, so only a reader can meet such a leader before its first commit. */
static bool has_missed_reader(const struct election *election)
{
    const struct raft_story *story = election->story;
    const struct raft_story_reader *reader = &story->readers.list[election->candidate - 1];
    if (story->guest == nullptr || !story->guest->is_probed) {
        return false;
    }
    return reader->line == story->line && reader->has_skipped;
}

/* "elect n1 voters=n3": the first append of the new leader is still on its way afterwards. */
bool raft_story_elect(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    const char *word = raft_story_value(story, "voters");
    struct election election = {.story = story};

    if (!raft_story_node(story, story->words[1], &election.candidate) ||
        !raft_story_nodes(story, word != nullptr ? word : "all", &election.voters)) {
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
    if (election.parts_voters || election.muted != 0 || election.deaf != 0) {
        election.parts_voters = false;
        change_links(&election, 0, 0);
    }

    if (!election.is_won || has_missed_reader(&election)) {
        story->misses++;
    }
    if (!election.is_won && story->moves_voters && raft_sim_failure(sim) == nullptr) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, election.candidate, "has not won the election");
    }
    return story->why[0] == '\0';
}
