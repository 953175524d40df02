/* SPDX-License-Identifier: MIT
 *
 * The runs before a search, without faults. They check that the user's program works and is
 * repeatable, measure its timers, and try it with cas and with four and five nodes.
 */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/units.h"
#include "check/check.h"
#include "simulate/sim_search.h"

enum { FALLBACK_US = 1000 * US_PER_MS, SAMPLES = 4 }; /* for measure_timeout() */
/* A flood has so many times the messages of a second without faults. A burst of requests may cause
 * some hundreds for each follower, however rare the heartbeats are. */
enum { FLOOD_FACTOR = 25, FLOOD_PER_PEER_MIN = 1000 };

void sim_print_notices(const struct sim_search *search)
{
    const char *line = search->guest != NULL ? raft_guest_report(search->guest)->notices : "";
    for (; *line != '\0'; line += strcspn(line, "\n") + 1) {
        say(search->call, "%.*s", (int)strcspn(line, "\n"), line);
    }
}

/* Estimates the program's shortest election timeout T. Cuts all links, and measures the silences
 * between the vote requests of each node. Timeouts are mostly drawn from [T, 2T), so a silence
 * below half of the longest one may come from a repeated request.
 *
 * A server cannot send its requests without a connection, so it loses its leader instead. */
static raft_time measure_timeout(struct sim_search *search)
{
    const struct raft_guest_report *report = raft_guest_report(search->guest);
    char story[256] = "";
    struct sim_run run;
    if (search->server != NULL) {
        append(story, sizeof story,
               "nodes %u T=1s beat=250ms\nstart all\nfor $i in 1..%u\nverify\npartition isolate "
               "leader?\nuntil campaign within=20s\nend\n",
               search->plan.nodes, SAMPLES);
    } else {
        append(story, sizeof story, "nodes %u\nstart all\ncut all>all\n", search->plan.nodes);
        append(story, sizeof story, "for $i in 1..%u\nuntil campaign within=2s\nend\n",
               SAMPLES * search->plan.nodes);
    }
    sim_play(search, story, NULL, &run);

    raft_time half = report->silence_max / 2;
    raft_time timeout = report->silence_min > half ? report->silence_min : half;

    /* The first silence of each node proves nothing, because its first election may begin early. */
    raft_time least = report->silences > search->plan.nodes ? search->plan.heartbeat : FALLBACK_US;
    return timeout > least ? timeout : least;
}

/* Returns a hint about the first step from an election to an answer that the run did not show; NULL
 * = it showed all. A single node sends no message, so only its answer counts. */
static const char *find_missing_step(const struct sim_search *search, const struct sim_run *run)
{
    const struct raft_guest_report *report = raft_guest_report(search->guest);
    if (run->has_leader_answered && (search->plan.nodes == 1 || report->has_commit)) {
        return NULL;
    }

    if (search->plan.nodes == 1 || report->has_commit) {
        return "a node must apply committed entries (applyCh in MIT's lab), and respond to read "
               "and write requests";
    }

    if (report->has_entry) {
        return "no commit was seen: followers must confirm entries, and the leader must raise its "
               "commit index when a majority has them";
    }

    return report->has_leader ? "no log entry was seen: a leader must append each request to its "
                                "log (Start in MIT's lab), and send it with append_entries"
                              : "no leader was seen: a candidate with the votes of a majority must "
                                "send append_entries, with its term";
}

/* Plays a story with more processors and the real /proc and /sys. The verdict is SIM_FAILED if it
 * was not played. */
static struct sim_run play_without_limits(struct sim_search *search, const char *story)
{
    struct raft_guest *limited_guest = search->guest;
    struct raft_virtual_end end;
    struct sim_run run = {.verdict = SIM_FAILED};
    if (options_given(&search->call->options, "lab")) {
        return run; /* A lab needs neither, and Go is slow here with several processors. */
    }

    raft_virtual_lift_limits(search->program, true);
    search->guest = sim_open_guest(search, &end);
    if (search->guest != NULL) {
        sim_play(search, story, NULL, &run);
    }

    raft_guest_close(&search->guest);
    raft_virtual_lift_limits(search->program, false);
    search->guest = limited_guest;
    return run;
}

/* Replaces the explanation of a failed run if a run without the limits of virtual time disproves
 * it. */
static void check_limits(struct sim_search *search, const char *story, struct sim_run *run)
{
    /* A server that stalls even with the real /proc and /sys did not stall for lack of a file. */
    if (run->blames_denial && search->server != NULL) {
        search->is_examined = true; /* for excuse_server() */
        const struct sim_run unlimited = play_without_limits(search, story);
        search->is_examined = false;
        if (unlimited.verdict == SIM_NOT_LIVE) {
            *run = unlimited;
        }
        return;
    }

    if (run->verdict == SIM_UNSAFE || run->verdict == SIM_REFUSED || run->verdict == SIM_CUT) {
        return;
    }

    /* The program may have given up silently on something that virtual time hides. */
    if (play_without_limits(search, story).verdict == SIM_HELD) {
        *run = (struct sim_run){.verdict = SIM_REFUSED, .text = RAFT_VIRTUAL_NEEDS_MORE};
    }
}

/* T=1s only sets the time limits of the story; the program has its own timers. */
static void write_story_without_faults(const struct raft_hunt_plan *plan, char *story, size_t bytes)
{
    append(story, bytes, "nodes %u T=1s beat=250ms", plan->nodes);
    if (plan->snapshot_every != 0) {
        append(story, bytes, " snapshot=%u", plan->snapshot_every);
    }
    append(story, bytes,
           "\nstart all\nverify\nask all write\nrun for 2s\nask all write\nrun for 100ms\nverify "
           "all\n");
}

static void note_files(struct sim_search *search)
{
    search->has_file = raft_guest_has_file(search->guest);
    search->plan.has_files = search->has_file && !options_given(&search->call->options, "lab");
    search->plan.has_syncs = search->plan.has_files && raft_guest_has_synced(search->guest);

    /* By default the power is cut only for a program that was seen to sync its files. */
    search->plan.cuts_power |= search->may_cut_power && raft_guest_has_synced(search->guest);
}

/* Writes the first line for a run without faults that has shown no leader. */
static void explain_no_leader(struct sim_search *search, char *text, size_t bytes)
{
    const struct raft_guest_votes *votes = &raft_guest_report(search->guest)->votes;
    search->refuses_votes = votes->refusals > 0 && votes->refusals == votes->replies;
    raft_text_format(text, bytes, "no leader was seen in a run without faults");

    if (search->refuses_votes) {
        append(text, bytes,
               ": the candidates got %u replies, and each refused its vote\ncheck the conditions "
               "for granting a vote: the term, votedFor and the end of the log",
               votes->replies);
        return;
    }

    if (votes->requests > 0) {
        append(text, bytes,
               ", although candidates sent %u requests for votes, of which %u got a reply",
               votes->requests, votes->replies);
    }
    append(text, bytes, "; see %s", sim_find_help(search));
}

/* A server that does not work even without faults probably differs from its recipe, or needs
 * something that virtual time lacks. That says nothing about its Raft. */
static void excuse_server(struct sim_search *search, struct sim_run *run)
{
    char seen[sizeof run->text];
    if (search->server == NULL || run->verdict != SIM_NOT_LIVE) {
        return;
    }

    memcpy(seen, run->text, sizeof seen);
    run->verdict = SIM_REFUSED;
    if (run->counts.elections == 0) {
        explain_no_leader(search, run->text, sizeof run->text);
        append(run->text, sizeof run->text, "\n%s", seen);
    } else {
        raft_text_format(run->text, sizeof run->text,
                         "the server does not work in a run without faults, or its recipe does not "
                         "fit it\n%s",
                         seen);
    }

    const struct raft_json *messages = search->details.exchange;
    for (size_t i = 0; i < raft_json_count(messages); i++) {
        append(run->text, sizeof run->text, "\n%s", raft_json_string_at(messages, i));
    }
    if (search->details.stacks[0] != '\0') {
        append(run->text, sizeof run->text, "\n%s", search->details.stacks);
    }
}

/* Refuses a server whose reads never return what was written, even without faults. The likely cause
 * is a wrong rule in its recipe, which the search would report as a lost write. */
static void check_recipe(struct sim_search *search, struct sim_run *run)
{
    if (search->server == NULL || run->has_number) {
        return;
    }

    /* A stale read may miss a write for a while. verify waits for a key that is written once. */
    struct sim_run proof = *run;
    if (run->verdict == SIM_HELD && (run->has_text || run->has_absent)) {
        char story[128] = "";
        append(story, sizeof story,
               "nodes %u T=1s beat=250ms\nstart all\nverify\nask leader? write key=new\n"
               "run for 2s\nverify\n",
               search->plan.nodes);
        sim_play(search, story, NULL, &proof);
    } else if (!run->has_text) {
        return;
    }

    bool has_wrong_read =
        proof.verdict == SIM_UNSAFE && strcmp(proof.checker, raft_check_linear.name) == 0;
    if (has_wrong_read && !proof.has_number) {
        *run = (struct sim_run){.verdict = SIM_REFUSED};
        raft_text_format(run->text, sizeof run->text,
                         "get never returned what put wrote, even without faults: check the "
                         "recipe's ok, value and missing rules (see raftctl help recipes)\n"
                         "if the server cannot read a key, remove get from the recipe\n%s",
                         proof.text);
    }
}

/* Plays a story without faults twice, and learns the program's timers. Returns true if the search
 * can begin. */
static bool run_without_faults(struct sim_search *search, const char *story)
{
    const struct raft_guest_report *report = raft_guest_report(search->guest);
    struct raft_hunt_plan *plan = &search->plan;
    struct sim_run run;
    struct sim_run again;
    sim_show_progress(search, "running without faults");

    /* The alarm interrupts a program that is too slow: after a minute, or a longer --for. */
    uint64_t ms = options_number(&search->call->options, "for", 0);
    const struct sigaction action = {.sa_handler = sim_note_interrupt, .sa_flags = SA_RESTART};
    sigaction(SIGALRM, &action, NULL);
    alarm(
        (unsigned)((ms > SIM_FOR_DEFAULT_MS && ms < INT_MAX ? ms : SIM_FOR_DEFAULT_MS) / MS_PER_S));

    /* A run that holds must repeat exactly. One that fails may only lack what virtual time
     * hides. */
    search->is_examined = search->server != NULL; /* for excuse_server() */
    sim_play(search, story, NULL, &run);
    search->is_examined = false;
    check_recipe(search, &run);
    if (run.verdict == SIM_HELD) {
        sim_play(search, story, NULL, &again);
    } else {
        check_limits(search, story, &run);
        again = run;
    }
    alarm(0);

    note_files(search);
    search->missing_step = find_missing_step(search, &run);
    search->lacks_absent = run.verdict == SIM_HELD && !run.has_absent;
    sim_show_progress(search, "");
    sim_print_notices(search);

    /* If the first index of its log has proved unclear, keeps that: other runs may not show it. */
    if (raft_program_from_zero(report->names, "unknown")) {
        bool is_given = raft_program_from_zero(&search->names, "unknown");
        search->names = *report->names;
        if (!is_given) {
            sim_name_program(search);
        }
    }

    /* Only the alarm sets this so far. */
    if (raft_guest_is_interrupted) {
        raft_guest_is_interrupted = 0;
        run = (struct sim_run){.verdict = SIM_REFUSED,
                               .text = "the program is too slow in virtual time: the run without "
                                       "faults did not finish within a minute, or within --for\n"
                                       "if it waits in a busy loop, add a short sleep to the loop; "
                                       "otherwise allow more time with a longer --for, such as 5m"};
    } else if (run.counts.hash != again.counts.hash) {
        run = (struct sim_run){.verdict = SIM_REFUSED, .text = SIM_UNREPEATABLE};
    }

    excuse_server(search, &run);
    search->details.causes[0] = '\0'; /* Only a finding has causes, and its replay names them. */
    if (run.verdict != SIM_HELD) {
        search->failed_without_faults = true;
        sim_count(search, &run);
        return false;
    }

    char absent[400];
    if (raft_guest_lacks_nodes(search->guest, absent, sizeof absent)) {
        call_warn(search->call, "%s", absent);
        search->lacks_nodes = true;
    }

    sim_note_doubt(search, &run, false);
    if (report->heartbeat >= US_PER_MS) {
        plan->heartbeat = report->heartbeat / US_PER_MS * US_PER_MS;
    }
    if (plan->nodes > 1) {
        plan->flood_per_peer =
            MAX(FLOOD_PER_PEER_MIN, FLOOD_FACTOR * report->idle_messages / (plan->nodes - 1));
    }

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        raft_guest_unchecked(search->guest, check, search->unchecked[check],
                             sizeof search->unchecked[check]);
    }

    bool has_votes = report->silences != 0 && !search->has_timing;
    if (has_votes) {
        plan->election_timeout = measure_timeout(search);
    }

    if (search->call->verbose) {
        say(search->call, "%s: election timeout %" PRIu64 " ms, heartbeat %" PRIu64 " ms",
            has_votes ? "measured" : "assumed", plan->election_timeout / US_PER_MS,
            plan->heartbeat / US_PER_MS);
    }
    return true;
}

static bool exceeds_recipe(const struct sim_search *search, uint32_t nodes)
{
    return search->server != NULL && nodes > sim_abilities(search)->nodes_max;
}

/* A program may be written for three nodes. One that breaks a rule with more is searched with them.
 * Returns false, and why, if it does not work. */
static bool works_with(struct sim_search *search, uint32_t nodes, char *why, size_t why_bytes)
{
    if (exceeds_recipe(search, nodes)) {
        raft_text_format(why, why_bytes, "the recipe has max_nodes: %u",
                         sim_abilities(search)->nodes_max);
        return false;
    }

    struct sim_run run;
    char story[128] = "";
    append(story, sizeof story, "nodes %u T=1s beat=250ms\nstart all\nverify all\n", nodes);
    sim_play(search, story, NULL, &run);
    if (run.verdict == SIM_HELD || run.verdict == SIM_UNSAFE) {
        return true;
    }

    raft_text_format(why, why_bytes, "%.*s", (int)strcspn(run.text, "\n"), run.text);
    return false;
}

static void try_other_sizes(struct sim_search *search)
{
    struct raft_hunt_plan *plan = &search->plan;

    /* A server with a list of its own would run with more nodes too, but they would be no members.
     */
    if (search->server != NULL && !raft_recipe_passes_members(search->spec)) {
        plan->draws_four = plan->draws_five = false;
        append(search->without_five, sizeof search->without_five,
               "without {peers} or {all}, the server has its own list of members");
        return;
    }

    plan->draws_four = works_with(search, 4, search->without_four, sizeof search->without_four);
    plan->draws_five = works_with(search, 5, search->without_five, sizeof search->without_five);

    /* A single node sends no message, so only its answers can be checked. Many programs are not
     * written for that case, which is therefore no reason for a warning. */
    if (plan->has_sockets && !plan->lacks_requests && !plan->lacks_reads) {
        char why[8];
        plan->draws_one = works_with(search, 1, why, sizeof why);
    }

    if (!plan->draws_five && !exceeds_recipe(search, 5)) {
        call_warn(search->call,
                  "searching with %s nodes only, because a run with --nodes 5 fails: %s",
                  plan->draws_four ? "3 or 4" : "3", search->without_five);
    } else if (plan->draws_five && !plan->draws_four) {
        call_warn(search->call,
                  "searching with 3 or 5 nodes only, because a run with --nodes 4 fails: %s",
                  search->without_four);
    }
}

static bool answers_cas(struct sim_search *search, const char *steps_before)
{
    struct sim_run run;
    char story[160] = "";
    append(story, sizeof story,
           "nodes %u T=1s beat=250ms\nstart all\nverify\n%sask leader? cas\nrun for 1s\n",
           search->plan.nodes, steps_before);
    sim_play(search, story, NULL, &run);

    if (run.verdict == SIM_CRASHED) {
        raft_text_format(search->cas_crash, sizeof search->cas_crash, "%.*s",
                         (int)strcspn(run.text, "\n"), run.text);
    }
    return run.has_cas;
}

/* A program that lacks cas may refuse it, ignore it, or end. But a program with a bug may also end
 * at a cas that matches. So the second try sends a write just before, and expects error 22. */
static bool knows_cas(struct sim_search *search)
{
    return answers_cas(search, "") || answers_cas(search, "ask leader? write\n");
}

/* Returns whether a story can wait for the messages that replicate a write. */
static bool shows_messages(struct sim_search *search)
{
    struct sim_run run;
    char story[160] = "";
    append(story, sizeof story,
           "nodes %u T=1s beat=250ms\nstart all\nverify\nask leader? write\nuntil confirm\nuntil "
           "commit\n",
           search->plan.nodes);
    sim_play(search, story, NULL, &run);
    return run.misses == 0;
}

/* Shows whether a start script does anything different on a restart, so that the search cannot skip
 * it. If the server fails here, the search reports that. */
static void try_restart(struct sim_search *search)
{
    struct sim_run run;
    char story[128] = "";
    append(story, sizeof story, "nodes %u T=1s beat=250ms\nstart all\nverify all\nrestart all\n",
           search->plan.nodes);
    sim_play(search, story, NULL, &run);
}

bool sim_first_runs(struct sim_search *search, char *story, size_t story_bytes)
{
    story[0] = '\0';
    write_story_without_faults(&search->plan, story, story_bytes);
    if (!run_without_faults(search, story)) {
        return false;
    }

    const struct raft_guest_abilities *abilities = sim_abilities(search);
    bool may_have_cas =
        abilities == NULL || (abilities->no_requests[0] == '\0' && abilities->no_cas[0] == '\0');
    search->plan.has_cas = may_have_cas && knows_cas(search);
    if (!search->plan.has_cas && search->cas_crash[0] != '\0') {
        call_warn(search->call,
                  "searching without cas requests, because a run that includes them fails: %s",
                  search->cas_crash);
    }
    if (!search->plan.lacks_requests) {
        search->plan.hides_messages = search->plan.nodes == 1 || !shows_messages(search);
    }
    if (search->plan.draws_five) {
        try_other_sizes(search);
    }
    if (raft_virtual_has_script(search->program)) {
        try_restart(search);
    }
    return true;
}
