/* SPDX-License-Identifier: MIT
 *
 * The command `verify`: ends the faults, demands that requests succeed, and reads the keys that
 * were written once. `verify all` also demands that each running node catches up
 * (story_catch_up.c).
 */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "base/units.h"
#include "check/check.h"
#include "story/story.h"

enum {
    VERIFY_TIMEOUTS = 40, /* the time limit of verify, in election timeouts or slower exchanges */
    QUICK_READS = 20,     /* after so many tries, verify pauses longer between them */
    READS_AT_ONCE = 32,   /* of keys that were written once */
    READS_US = 60 * US_PER_S, /* the time limit for all of them */
    /* The least time limit for socket servers. Libraries such as gRPC wait longer and longer before
     * they connect again, whatever the election timeout is. */
    RECONNECT_US = 30 * US_PER_S
};

static bool has_sockets(const struct raft_story *story)
{
    return story->guest != nullptr && story->guest->has_sockets;
}

/* Is a majority of the voters with this flag in the set? True if no member has the flag. */
static bool is_majority(const struct raft_config *config, uint32_t flag, raft_story_set set)
{
    uint32_t voters = 0;
    uint32_t present = 0;
    for (uint32_t i = 0; i < config->count; i++) {
        if ((config->members[i].flags & flag) != 0) {
            voters++;
            present += (uint32_t)(set >> (config->members[i].id - 1) & 1);
        }
    }
    return voters == 0 || present > voters / 2;
}

/* Does a majority run, by the configuration of at least one running node? */
static bool has_majority(struct raft_sim *sim)
{
    struct raft_node_status status;
    const struct raft_config *config = &status.core.config;
    raft_story_set running = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        bool runs = raft_sim_process(sim, id)->node != nullptr && !raft_sim_is_frozen(sim, id);
        running |= (raft_story_set)runs << (id - 1);
    }

    if (sim->guest != nullptr && sim->guest->voters != nullptr) {
        const struct raft_sim_voters voters = sim->guest->voters(sim->guest->maker.context);
        return (uint32_t)__builtin_popcountll(voters.certain & running) > voters.count / 2;
    }

    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if ((running >> (id - 1) & 1) == 0) {
            continue;
        }
        raft_node_status(raft_sim_process(sim, id)->node, &status);

        /* During a joint change, both the old and the new voters must have a majority. */
        if (config->count > 0 && is_majority(config, RAFT_MEMBER_VOTER, running) &&
            is_majority(config, RAFT_MEMBER_OLD_VOTER, running)) {
            return true;
        }
    }
    return false;
}

/* `heal` leaves a hold and a latency. Stories for built-in nodes rely on verify leaving them too.
 */
static bool end_slow_disks(struct raft_story *story)
{
    for (raft_id id = 1; story->guest != nullptr && id <= story->options.nodes; id++) {
        const struct raft_sim_disk *disk = &raft_sim_process(story->sim, id)->disk;
        if (disk->held && !raft_story_do(story, "disk n%u release", id)) {
            return false;
        }
        if (disk->latency_max != 0 && !raft_story_do(story, "disk n%u 0ms", id)) {
            return false;
        }
    }
    return true;
}

/* A program may exit or stop working at any time after a disk error. */
static bool restart_failed_nodes(struct raft_story *story)
{
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if (raft_sim_process(story->sim, id)->disk.has_failed &&
            !raft_story_do(story, "restart n%u", id)) {
            return false;
        }
    }
    return true;
}

/* Ends the faults. Thaws nodes and starts those that are down only if no majority runs. */
static bool end_faults(struct raft_story *story)
{
    struct raft_sim *sim = story->sim;
    uint32_t up = 0;
    bool has_frozen = false;

    /* This `heal` is not the author's decision to do without a planned fault. */
    raft_sim_plans_expire(story->plans);
    bool good = end_slow_disks(story) && raft_story_do(story, "heal") &&
                (!sim->has_breaks || raft_story_do(story, "break rm all")) &&
                restart_failed_nodes(story);

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if (raft_sim_process(sim, id)->node != nullptr) {
            up++;
        }
        has_frozen |= raft_sim_is_frozen(sim, id);
        good =
            good && (!raft_sim_process(sim, id)->paused || raft_story_do(story, "resume n%u", id));
    }

    /* A minority may stay frozen or down: the others must serve without it. */
    good = good && (!has_frozen || has_majority(sim) || raft_story_do(story, "thaw"));
    bool is_enough =
        up == story->options.nodes || (up > story->options.nodes / 2 && has_majority(sim));
    return good && (is_enough || raft_story_do(story, "start down"));
}

/* The term of a program is 0 until a message or a probe shows it. */
static void name_leader(struct raft_sim *sim, raft_id id, char *text, size_t bytes)
{
    raft_term term = raft_sim_process(sim, id)->facts->term;
    if (term != 0) {
        raft_text_append(text, bytes, "though n%u leads term %" PRIu64, id, term);
    } else if (raft_sim_nodes(sim) == 1) {
        raft_text_append(text, bytes, "though n%u is the only node", id);
    } else {
        raft_text_append(text, bytes, "though n%u leads", id);
    }
}

static void describe_leader(struct raft_sim *sim, char *text, size_t bytes)
{
    raft_id last = raft_sim_leader(sim);
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if (raft_sim_process(sim, id)->node != nullptr && raft_story_leads(sim, id)) {
            name_leader(sim, id, text, bytes);
            return;
        }
    }

    raft_text_append(text, bytes, "and no leader is seen");

    /* A probe shows roles, and no appends. */
    if (last != 0 && (sim->guest == nullptr || !sim->guest->is_probed)) {
        raft_text_append(text, bytes, " (n%u last sent append_entries %.1f s ago)", last,
                         (double)(sim->now - raft_sim_process(sim, last)->appended) / 1e6);
    }
}

static bool has_faulty_link(const struct raft_sim *sim)
{
    static const uint32_t none[sizeof sim->links->lose / sizeof sim->links->lose[0]];

    /* The ids begin at 1, so the table of links has one more row and column than there are
     * nodes. */
    for (uint32_t i = 0; i < (sim->options.nodes + 1) * (sim->options.nodes + 1); i++) {
        const struct raft_sim_link *link = &sim->links[i];
        if (link->hold != 0 || link->delay != 0 || memcmp(link->lose, none, sizeof none) != 0) {
            return true;
        }
    }
    return false;
}

/* Names the first fault that verify has left in force on a running node; nullptr = none. */
static const char *find_fault(struct raft_sim *sim)
{
    if (has_faulty_link(sim)) {
        return "with hold, drop or delay on a link";
    }

    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        const struct raft_sim_process *process = raft_sim_process(sim, id);
        struct raft_timers timers = {.paused = 0};
        if (process->node != nullptr && sim->guest == nullptr) {
            raft_node_timers(process->node, &timers);
        }

        if (process->disk.held || process->disk.full) {
            return "with a disk that is held or full";
        }
        if (timers.paused != 0 || raft_sim_is_frozen(sim, id)) {
            return "with a frozen node or a paused timer";
        }
    }

    return sim->options.loss_permille != 0 ? "with loss= in force" : nullptr;
}

static const char *describe_faults(struct raft_sim *sim)
{
    if (find_fault(sim) != nullptr) {
        return find_fault(sim);
    }

    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if (raft_sim_node(sim, id) == nullptr) {
            return "with a minority down and no other fault";
        }
    }
    return "without faults";
}

/* Names the key if it has a confirmed value, or if such a request has succeeded for another key. */
static void fail_demand(struct raft_story *story, bool is_read, unsigned key, raft_time waited)
{
    const struct raft_story_asked *asked = raft_story_asked(story);
    const struct raft_story_errors *errors = &asked->errors[is_read];
    bool has_value = is_read && asked->written[key] != 0;
    bool names_key = has_value;
    for (unsigned other = 1; other <= RAFT_STORY_KEYS; other++) {
        names_key |= other != key && (is_read ? asked->answered : asked->written)[other] != 0;
    }

    char of_key[24] = "";
    char seen[sizeof errors->last + 200] = "";
    raft_text_append(of_key, sizeof of_key, " of key %u", key);

    describe_leader(story->sim, seen, sizeof seen);
    if (has_value) {
        raft_text_append(seen, sizeof seen, "; a write%s was confirmed", of_key);
    }
    if (errors->count > 0) {
        raft_text_append(seen, sizeof seen, "; errors: %u, the last one%s: %s", errors->count,
                         raft_story_leads(story->sim, errors->leader) ? " of a leader" : "",
                         errors->last);
    }

    const char *answered = errors->count > 0 ? "answered with read_ok or error 20" : "answered";
    const char *confirmed = "confirmed with write_ok";
    if (has_sockets(story)) {
        answered = "answered with a value or as missing";
        confirmed = "confirmed";
    }

    story->sim->clues.has_unanswered_read = is_read;
    raft_sim_fail(story->sim, &raft_check_liveness, "no %s%s was %s in %.1f s %s, %s",
                  is_read ? "read" : "write", names_key ? of_key : "",
                  is_read ? answered : confirmed, (double)waited / 1e6, describe_faults(story->sim),
                  seen);
}

/* Every second try goes to the leader, the others to each node in turn. */
static raft_id choose_node(struct raft_story *story, uint32_t tries)
{
    raft_id leader = tries % 2 == 0 ? raft_sim_leader(story->sim) : 0;
    return leader != 0 ? leader : 1 + tries / 2 % story->options.nodes;
}

/* A program may answer the read of a missing key with any error. Should the key be written first?
 */
static bool needs_value(const struct raft_story_asked *asked, unsigned key, uint32_t tries)
{
    /* A new write would hide the loss of a confirmed one. */
    if (asked->written[key] != 0) {
        return false;
    }

    /* The error of another node may only mean that it does not lead, so it counts later. */
    const struct raft_story_errors *errors = &asked->errors[true]; /* of reads */
    return errors->count > 0 && (errors->leader != 0 || tries >= QUICK_READS);
}

static bool send_try(struct raft_story *story, bool is_read, unsigned key, uint32_t tries)
{
    raft_id id = choose_node(story, tries);
    if (!is_read) {
        return raft_story_do(story, "ask n%u write key=%u", id, key);
    }

    if (needs_value(raft_story_asked(story), key, tries) &&
        !raft_story_do(story, "ask n%u write key=%u", id, key)) {
        return false;
    }
    return raft_story_do(story, "ask n%u read key=%u", id, key);
}

/* Reads or writes a key until that succeeds, and fails the run if `time` is not enough. */
static bool demand_success(struct raft_story *story, bool is_read, unsigned key, raft_time time)
{
    /* Requests are numbered. One of ours has succeeded when *last_success exceeds `before`. */
    struct raft_story_asked *asked = raft_story_asked(story);
    const uint32_t *last_success = is_read ? &asked->answered[key] : &asked->written[key];
    uint32_t before = asked->count;

    raft_time pause = 2 * story->options.heartbeat_interval + raft_story_round_trip(story);
    raft_time began = raft_sim_now(story->sim);
    asked->errors[is_read] = (struct raft_story_errors){.count = 0};

    for (uint32_t tries = 0;; tries++) {
        /* The longer pause limits the number of requests: at most 100 more tries follow. */
        raft_time next = raft_sim_now(story->sim) + pause;
        if (tries >= QUICK_READS) {
            next += time / 100;
        }
        if (next > began + time || !send_try(story, is_read, key, tries)) {
            break;
        }

        while (*last_success <= before && raft_story_step(story, next)) {
        }
        if (*last_success > before) {
            break;
        }
    }

    if (*last_success > before) {
        return true;
    }

    /* If a command or a check has failed meanwhile, its message stays. */
    if (story->why[0] == '\0') {
        fail_demand(story, is_read, key, raft_sim_now(story->sim) - began);
    }
    return false;
}

/* Reads the keys that were written once. story_ask.c judges the answers. A key without an answer
 * stays unread, which is no finding. */
static void read_new_keys(struct raft_story *story)
{
    struct raft_story_asked *asked = raft_story_asked(story);
    raft_time pause = 2 * story->options.heartbeat_interval + raft_story_round_trip(story);
    raft_time until = raft_sim_now(story->sim) + READS_US;
    raft_acked_begin(&asked->acked, 0);

    /* The wait grows with each try that got no answer. */
    for (uint32_t failures = 0; failures < 2 * story->options.nodes;) {
        size_t unread = raft_acked_count(&asked->acked, RAFT_ACKED_UNREAD);
        size_t count = MIN(unread, READS_AT_ONCE);
        raft_id id = choose_node(story, failures);
        raft_time next = raft_sim_now(story->sim) + pause * (1 + failures);
        uint32_t before = asked->reread;

        if (count == 0 || next > until || asked->count + count > RAFT_STORY_REQUESTS) {
            return;
        }

        for (size_t i = 0; i < count; i++) {
            const struct raft_acked_write *write = raft_acked_next(&asked->acked);
            if (write == nullptr ||
                !raft_story_do(story, "ask n%u read key=%" PRIu64, id, write->key)) {
                return;
            }
        }

        while (asked->reread < before + count && raft_story_step(story, next)) {
        }
        if (asked->reread == before) {
            failures++;
        }
    }
}

/* A read that may be stale has missed a write. Reads the key again when no correct leader can lack
 * it any more. */
static void read_missed_keys(struct raft_story *story, raft_time time)
{
    struct raft_story_asked *asked = raft_story_asked(story);
    if (!asked->has_missed_write || raft_acked_count(&asked->acked, RAFT_ACKED_UNREAD) == 0) {
        return;
    }

    raft_time until = raft_sim_now(story->sim) + time;
    while (raft_story_step(story, until)) {
    }

    asked->is_settled = true;
    read_new_keys(story);
    asked->is_settled = false;
    asked->has_missed_write = false;
}

/* Returns the leader of the highest term among those that are still active; 0 = none. A probe may
 * show no term, so the term alone cannot rule out a former leader that is frozen. */
static raft_id find_active_leader(struct raft_sim *sim)
{
    const struct raft_sim_process *leader = nullptr;
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        const struct raft_sim_process *process = raft_sim_process(sim, id);
        bool is_active = process->node != nullptr && process->facts->role == RAFT_ROLE_LEADER &&
                         raft_story_leads(sim, id);
        if (is_active && (leader == nullptr || process->facts->term >= leader->facts->term)) {
            leader = process;
        }
    }
    return leader != nullptr ? leader->id : 0;
}

/* Without reads, the nodes must show one leader that still sends appends after an election
 * timeout. A deposed leader may send some before it learns of its successor. */
static void demand_leader(struct raft_story *story, raft_time time)
{
    struct raft_sim *sim = story->sim;
    raft_time began = sim->now;
    raft_time since = began;
    raft_id leader = 0;
    raft_term term = 0;

    do {
        raft_id present = find_active_leader(sim);

        /* Silence does not end a leadership: the heartbeats may be rarer than the story assumes. */
        if (present == 0 && leader != 0 && raft_sim_node(sim, leader) != nullptr &&
            raft_sim_process(sim, leader)->facts->role == RAFT_ROLE_LEADER) {
            present = leader;
        }

        const struct raft_sim_process *process =
            present != 0 ? raft_sim_process(sim, present) : nullptr;
        if (process == nullptr || present != leader || process->facts->term != term) {
            leader = present;
            term = process != nullptr ? process->facts->term : 0;
            since = sim->now;
        } else if (process->appended >= since + story->options.election_timeout) {
            return;
        }
    } while (raft_story_step(story, began + time));

    /* If a command or a check has failed meanwhile, its message stays. */
    if (story->why[0] == '\0') {
        char seen[200] = "";
        sim->clues.has_missed_leader = true;
        describe_leader(sim, seen, sizeof seen);
        raft_sim_fail(sim, &raft_check_liveness,
                      "no leader lasted for an election timeout in %.1f s %s, %s",
                      (double)(sim->now - began) / 1e6, describe_faults(sim), seen);
    }
}

/* Returns the time limit for one request, and for catching up. */
static raft_time find_time_limit(struct raft_story *story)
{
    raft_time beat = story->options.heartbeat_interval;
    raft_time exchange = MAX(2 * beat, raft_story_round_trip(story));
    raft_time slowest = MAX(story->options.election_timeout, exchange);

    /* To repair a log, a correct leader may need a few heartbeats for each request so far. */
    raft_time time = VERIFY_TIMEOUTS * slowest + 3 * beat * raft_story_asked(story)->count;
    return has_sockets(story) ? MAX(time, RECONNECT_US) : time;
}

/* Reads key 1 and each key that the story has used. */
static bool demand_reads(struct raft_story *story, raft_time time)
{
    for (unsigned key = 1; key <= RAFT_STORY_KEYS; key++) {
        if (key > 1 && raft_story_asked(story)->newest[key] == 0) {
            continue;
        }
        if (!demand_success(story, true, key, time)) {
            return false;
        }
    }
    return true;
}

static void check_catching_up(struct raft_story *story, raft_time time)
{
    /* In these cases a correct node may stay behind. */
    if (find_fault(story->sim) != nullptr || story->sim->has_forgotten) {
        raft_story_warn(
            story,
            "cannot check that the nodes catch up: a fault is still active, or data was lost");
        return;
    }
    raft_story_catch_up(story, time);
}

/* A server may confirm a write that it has only queued, so it must also show a leader. A single
 * node sends no message that could show one. */
static void verify_without_reads(struct raft_story *story, bool is_all, raft_time time)
{
    if (story->options.nodes > 1) {
        demand_leader(story, time);
    }

    if (raft_sim_failure(story->sim) != nullptr || story->why[0] != '\0') {
        return;
    }

    if (demand_success(story, false, 1, time) && is_all) {
        check_catching_up(story, time);
    }
}

/* Stops at the first step that fails. */
static void verify(struct raft_story *story, bool is_all)
{
    raft_time time = find_time_limit(story);
    story->readers.nodes = 0;
    if (!end_faults(story)) {
        return;
    }

    /* Held messages would keep a node behind. A plain verify leaves them, as saved stories expect.
     */
    if (is_all && has_faulty_link(story->sim) && !raft_story_do(story, "release *>*")) {
        return;
    }

    if (story->guest != nullptr && story->guest->lacks_requests) {
        demand_leader(story, time);
        return;
    }

    if (story->guest != nullptr && story->guest->lacks_reads) {
        verify_without_reads(story, is_all, time);
        return;
    }

    if (!demand_reads(story, time)) {
        return;
    }

    /* A program must also write key 1 and read it. With `all`, each node must reach this write. */
    if (is_all || story->guest != nullptr) {
        if (!demand_success(story, false, 1, time) || !demand_success(story, true, 1, time)) {
            return;
        }
    }

    if (is_all) {
        check_catching_up(story, time);
    }
    read_new_keys(story);
    read_missed_keys(story, time);
}

bool raft_story_verify(struct raft_story *story)
{
    bool is_all = story->words_count > 1;
    if (is_all && strcmp(story->words[1], "all") != 0) {
        return raft_story_fail(story, "expected \"verify\" or \"verify all\", not %s",
                               story->words[1]);
    }

    (void)raft_story_world(story); /* It creates the world. */
    verify(story, is_all);

    /* A step that fails is no error if the story has turned its check off: without=liveness. */
    if (story->why[0] != '\0') {
        return false;
    }

    if (story->verified_line == 0) {
        story->verified_line = story->line;
    }
    return true;
}
