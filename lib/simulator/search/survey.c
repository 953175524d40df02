/* SPDX-License-Identifier: MIT */
#include "search/survey.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/text.h"
#include "base/units.h"
#include "check/check.h"

enum { FALLBACK_US = 1000 * US_PER_MS, SAMPLES = 4 }; /* for measure_timeout() */
/* A flood has so many times the messages of a second without faults. A burst of requests may cause
 * some hundreds for each follower, however rare the heartbeats are. */
enum { FLOOD_FACTOR = 25, FLOOD_PER_PEER_MIN = 1000 };

struct surveyor {
    struct raft_search_subject *subject;
    struct raft_hunt_plan *plan;
    struct raft_search_survey *survey;
    struct raft_search_tally *tally;
};

[[gnu::format(printf, 2, 3)]]
static void warn(const struct surveyor *surveyor, const char *format, ...)
{
    const struct raft_search_listener *listener = &surveyor->survey->listener;
    char text[RAFT_GUEST_TEXT];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    if (listener->warn != nullptr) {
        listener->warn(listener->context, text);
    }
}

void raft_search_tell_notices(const struct raft_search_subject *subject,
                              const struct raft_search_listener *listener)
{
    if (subject->guest == nullptr || listener->note == nullptr) {
        return;
    }

    const char *line = raft_guest_report(subject->guest)->notices;
    for (; *line != '\0'; line += strcspn(line, "\n") + 1) {
        char text[RAFT_GUEST_TEXT];
        raft_text_format(text, sizeof text, "%.*s", (int)strcspn(line, "\n"), line);
        listener->note(listener->context, text);
    }
}

/* Estimates the program's shortest election timeout T. Cuts all links, and measures the silences
 * between the vote requests of each node. Timeouts are mostly drawn from [T, 2T), so a silence
 * below half of the longest one may come from a repeated request.
 *
 * A server cannot send its requests without a connection, so it loses its leader instead. */
static raft_time measure_timeout(const struct surveyor *surveyor)
{
    const struct raft_guest_report *report = raft_guest_report(surveyor->subject->guest);
    char story[256] = "";
    struct raft_search_run run;
    if (surveyor->subject->server != nullptr) {
        raft_text_append(
            story, sizeof story,
            "nodes %u T=1s beat=250ms\nstart all\nfor $i in 1..%u\nverify\npartition isolate "
            "leader?\nuntil campaign within=20s\nend\n",
            surveyor->plan->nodes, SAMPLES);
    } else {
        raft_text_append(story, sizeof story, "nodes %u\nstart all\ncut all>all\n",
                         surveyor->plan->nodes);
        raft_text_append(story, sizeof story, "for $i in 1..%u\nuntil campaign within=2s\nend\n",
                         SAMPLES * surveyor->plan->nodes);
    }
    raft_search_play(surveyor->subject, story, nullptr, &run);

    raft_time half = report->silence_max / 2;
    raft_time timeout = report->silence_min > half ? report->silence_min : half;

    /* The first silence of each node proves nothing, because its first election may begin early. */
    raft_time least =
        report->silences > surveyor->plan->nodes ? surveyor->plan->heartbeat : FALLBACK_US;
    return timeout > least ? timeout : least;
}

/* Returns a hint about the first step from an election to an answer that the run did not show;
 * nullptr = it showed all. A single node sends no message, so only its answer counts. */
static const char *find_missing_step(const struct surveyor *surveyor,
                                     const struct raft_search_run *run)
{
    const struct raft_guest_report *report = raft_guest_report(surveyor->subject->guest);
    if (run->has_leader_answered && (surveyor->plan->nodes == 1 || report->has_commit)) {
        return nullptr;
    }

    if (surveyor->plan->nodes == 1 || report->has_commit) {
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

/* Plays a story with more processors and the real /proc and /sys. The verdict is RAFT_SEARCH_FAILED
 * if it was not played. */
static struct raft_search_run play_without_limits(const struct surveyor *surveyor,
                                                  const char *story)
{
    struct raft_guest *limited_guest = surveyor->subject->guest;
    struct raft_virtual_end end;
    struct raft_search_run run = {.verdict = RAFT_SEARCH_FAILED};
    if (surveyor->subject->is_lab) {
        return run; /* A lab needs neither, and Go is slow here with several processors. */
    }

    raft_virtual_lift_limits(surveyor->subject->program, true);
    surveyor->subject->guest = raft_search_open_guest(surveyor->subject, &end);
    if (surveyor->subject->guest != nullptr) {
        raft_search_play(surveyor->subject, story, nullptr, &run);
    }

    raft_guest_close(&surveyor->subject->guest);
    raft_virtual_lift_limits(surveyor->subject->program, false);
    surveyor->subject->guest = limited_guest;
    return run;
}

/* Replaces the explanation of a failed run if a run without the limits of virtual time disproves
 * it. */
static void check_limits(const struct surveyor *surveyor, const char *story,
                         struct raft_search_run *run)
{
    /* A server that stalls even with the real /proc and /sys did not stall for lack of a file. */
    if (run->blames_denial && surveyor->subject->server != nullptr) {
        surveyor->subject->is_examined = true; /* for excuse_server() */
        const struct raft_search_run unlimited = play_without_limits(surveyor, story);
        surveyor->subject->is_examined = false;
        if (unlimited.verdict == RAFT_SEARCH_NOT_LIVE) {
            *run = unlimited;
        }
        return;
    }

    if (run->verdict == RAFT_SEARCH_UNSAFE || run->verdict == RAFT_SEARCH_REFUSED ||
        run->verdict == RAFT_SEARCH_CUT) {
        return;
    }

    /* The program may have given up silently on something that virtual time hides. */
    if (play_without_limits(surveyor, story).verdict == RAFT_SEARCH_HELD) {
        *run = (struct raft_search_run){.verdict = RAFT_SEARCH_REFUSED,
                                        .text = RAFT_VIRTUAL_NEEDS_MORE};
    }
}

/* T=1s only sets the time limits of the story; the program has its own timers. */
static void write_story_without_faults(const struct raft_hunt_plan *plan, char *story, size_t bytes)
{
    raft_text_append(story, bytes, "nodes %u T=1s beat=250ms", plan->nodes);
    if (plan->snapshot_every != 0) {
        raft_text_append(story, bytes, " snapshot=%u", plan->snapshot_every);
    }
    raft_text_append(
        story, bytes,
        "\nstart all\nverify\nask all write\nrun for 2s\nask all write\nrun for 100ms\nverify "
        "all\n");
}

static void note_files(const struct surveyor *surveyor)
{
    surveyor->survey->has_file = raft_guest_has_file(surveyor->subject->guest);
    surveyor->plan->has_files = surveyor->survey->has_file && !surveyor->subject->is_lab;
    surveyor->plan->has_syncs =
        surveyor->plan->has_files && raft_guest_has_synced(surveyor->subject->guest);

    /* By default the power is cut only for a program that was seen to sync its files. */
    surveyor->plan->cuts_power |=
        surveyor->survey->may_cut_power && raft_guest_has_synced(surveyor->subject->guest);
}

/* Writes the first line for a run without faults that has shown no leader. */
static void explain_no_leader(const struct surveyor *surveyor, char *text, size_t bytes)
{
    const struct raft_guest_votes *votes = &raft_guest_report(surveyor->subject->guest)->votes;
    surveyor->survey->refuses_votes = votes->refusals > 0 && votes->refusals == votes->replies;
    raft_text_format(text, bytes, "no leader was seen in a run without faults");

    if (surveyor->survey->refuses_votes) {
        raft_text_append(
            text, bytes,
            ": the candidates got %u replies, and each refused its vote\ncheck the conditions "
            "for granting a vote: the term, votedFor and the end of the log",
            votes->replies);
        return;
    }

    if (votes->requests > 0) {
        raft_text_append(
            text, bytes,
            ", although candidates sent %u requests for votes, of which %u got a reply",
            votes->requests, votes->replies);
    }
    raft_text_append(text, bytes, "; see %s", raft_search_find_help(surveyor->subject));
}

/* A server that does not work even without faults probably differs from its recipe, or needs
 * something that virtual time lacks. That says nothing about its Raft. */
static void excuse_server(const struct surveyor *surveyor, struct raft_search_run *run)
{
    char seen[sizeof run->text];
    if (surveyor->subject->server == nullptr || run->verdict != RAFT_SEARCH_NOT_LIVE) {
        return;
    }

    memcpy(seen, run->text, sizeof seen);
    run->verdict = RAFT_SEARCH_REFUSED;
    if (run->counts.elections == 0) {
        explain_no_leader(surveyor, run->text, sizeof run->text);
        raft_text_append(run->text, sizeof run->text, "\n%s", seen);
    } else {
        raft_text_format(run->text, sizeof run->text,
                         "the server does not work in a run without faults, or its recipe does not "
                         "fit it\n%s",
                         seen);
    }

    const struct raft_json *messages = surveyor->subject->details.exchange;
    for (size_t i = 0; i < raft_json_count(messages); i++) {
        raft_text_append(run->text, sizeof run->text, "\n%s", raft_json_string_at(messages, i));
    }
    if (surveyor->subject->details.stacks[0] != '\0') {
        raft_text_append(run->text, sizeof run->text, "\n%s", surveyor->subject->details.stacks);
    }
}

/* Refuses a server whose reads never return what was written, even without faults. The likely cause
 * is a wrong rule in its recipe, which the search would report as a lost write. */
static void check_recipe(const struct surveyor *surveyor, struct raft_search_run *run)
{
    if (surveyor->subject->server == nullptr || run->has_number) {
        return;
    }

    /* A stale read may miss a write for a while. verify waits for a key that is written once. */
    struct raft_search_run proof = *run;
    if (run->verdict == RAFT_SEARCH_HELD && (run->has_text || run->has_absent)) {
        char story[128] = "";
        raft_text_append(story, sizeof story,
                         "nodes %u T=1s beat=250ms\nstart all\nverify\nask leader? write key=new\n"
                         "run for 2s\nverify\n",
                         surveyor->plan->nodes);
        raft_search_play(surveyor->subject, story, nullptr, &proof);
    } else if (!run->has_text) {
        return;
    }

    bool has_wrong_read =
        proof.verdict == RAFT_SEARCH_UNSAFE && strcmp(proof.checker, raft_check_linear.name) == 0;
    if (has_wrong_read && !proof.has_number) {
        *run = (struct raft_search_run){.verdict = RAFT_SEARCH_REFUSED};
        raft_text_format(run->text, sizeof run->text,
                         "get never returned what put wrote, even without faults: check the "
                         "recipe's ok, value and missing rules (see raftctl help recipes)\n"
                         "if the server cannot read a key, remove get from the recipe\n%s",
                         proof.text);
    }
}

/* Plays a story without faults twice, and learns the program's timers. Returns true if the search
 * can begin. */
static bool run_without_faults(const struct surveyor *surveyor, const char *story)
{
    const struct raft_guest_report *report = raft_guest_report(surveyor->subject->guest);
    struct raft_hunt_plan *plan = surveyor->plan;
    struct raft_search_run run;
    struct raft_search_run again;
    raft_search_show_progress(&surveyor->survey->listener, "running without faults");

    /* The alarm interrupts a program that is too slow. */
    const struct sigaction action = {.sa_handler = raft_search_note_interrupt,
                                     .sa_flags = SA_RESTART};
    sigaction(SIGALRM, &action, nullptr);
    alarm(surveyor->survey->seconds);

    /* A run that holds must repeat exactly. One that fails may only lack what virtual time
     * hides. */
    surveyor->subject->is_examined = surveyor->subject->server != nullptr; /* for excuse_server() */
    raft_search_play(surveyor->subject, story, nullptr, &run);
    surveyor->subject->is_examined = false;
    check_recipe(surveyor, &run);
    if (run.verdict == RAFT_SEARCH_HELD) {
        raft_search_play(surveyor->subject, story, nullptr, &again);
    } else {
        check_limits(surveyor, story, &run);
        again = run;
    }
    alarm(0);

    note_files(surveyor);
    surveyor->survey->missing_step = find_missing_step(surveyor, &run);
    surveyor->survey->lacks_absent = run.verdict == RAFT_SEARCH_HELD && !run.has_absent;
    raft_search_show_progress(&surveyor->survey->listener, "");
    raft_search_tell_notices(surveyor->subject, &surveyor->survey->listener);

    /* If the first index of its log has proved unclear, keeps that: other runs may not show it. */
    if (raft_program_from_zero(report->names, "unknown")) {
        surveyor->subject->names = *report->names;
    }

    /* Only the alarm sets this so far. */
    if (raft_guest_is_interrupted) {
        raft_guest_is_interrupted = 0;
        run = (struct raft_search_run){
            .verdict = RAFT_SEARCH_REFUSED,
            .text = "the program is too slow in virtual time: the run without "
                    "faults did not finish within a minute, or within --for\n"
                    "if it waits in a busy loop, add a short sleep to the loop; "
                    "otherwise allow more time with a longer --for, such as 5m"};
    } else if (run.counts.hash != again.counts.hash) {
        run = (struct raft_search_run){.verdict = RAFT_SEARCH_REFUSED,
                                       .text = RAFT_SEARCH_UNREPEATABLE};
    }

    excuse_server(surveyor, &run);
    surveyor->subject->details.causes[0] =
        '\0'; /* Only a finding has causes, and its replay names them. */
    if (run.verdict != RAFT_SEARCH_HELD) {
        surveyor->survey->has_failed = true;
        raft_search_count(surveyor->tally, &run);
        return false;
    }

    char absent[400];
    if (raft_guest_lacks_nodes(surveyor->subject->guest, absent, sizeof absent)) {
        warn(surveyor, "%s", absent);
        surveyor->survey->lacks_nodes = true;
    }

    raft_search_note_doubt(surveyor->tally, &run);
    if (report->heartbeat >= US_PER_MS) {
        plan->heartbeat = report->heartbeat / US_PER_MS * US_PER_MS;
    }
    if (plan->nodes > 1) {
        plan->flood_per_peer =
            MAX(FLOOD_PER_PEER_MIN, FLOOD_FACTOR * report->idle_messages / (plan->nodes - 1));
    }

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        raft_guest_unchecked(surveyor->subject->guest, check, surveyor->tally->unchecked[check],
                             sizeof surveyor->tally->unchecked[check]);
    }

    surveyor->survey->has_measured = report->silences != 0 && !surveyor->survey->has_timing;
    if (surveyor->survey->has_measured) {
        plan->election_timeout = measure_timeout(surveyor);
    }
    return true;
}

static bool exceeds_recipe(const struct surveyor *surveyor, uint32_t nodes)
{
    return surveyor->subject->server != nullptr &&
           nodes > raft_search_abilities(surveyor->subject)->nodes_max;
}

/* A program may be written for three nodes. One that breaks a rule with more is searched with them.
 * Returns false, and why, if it does not work. */
static bool works_with(const struct surveyor *surveyor, uint32_t nodes, char *why, size_t why_bytes)
{
    if (exceeds_recipe(surveyor, nodes)) {
        raft_text_format(why, why_bytes, "the recipe has max_nodes: %u",
                         raft_search_abilities(surveyor->subject)->nodes_max);
        return false;
    }

    struct raft_search_run run;
    char story[128] = "";
    raft_text_append(story, sizeof story, "nodes %u T=1s beat=250ms\nstart all\nverify all\n",
                     nodes);
    raft_search_play(surveyor->subject, story, nullptr, &run);
    if (run.verdict == RAFT_SEARCH_HELD || run.verdict == RAFT_SEARCH_UNSAFE) {
        return true;
    }

    raft_text_format(why, why_bytes, "%.*s", (int)strcspn(run.text, "\n"), run.text);
    return false;
}

static void try_other_sizes(const struct surveyor *surveyor)
{
    struct raft_hunt_plan *plan = surveyor->plan;

    /* A server with a fixed list of peers would start more nodes too, but not as members.
     */
    if (surveyor->survey->has_own_members) {
        plan->draws_four = plan->draws_five = false;
        raft_text_append(surveyor->survey->without_five, sizeof surveyor->survey->without_five,
                         "without {peers} or {all}, the server has its own list of members");
        return;
    }

    plan->draws_four = works_with(surveyor, 4, surveyor->survey->without_four,
                                  sizeof surveyor->survey->without_four);
    plan->draws_five = works_with(surveyor, 5, surveyor->survey->without_five,
                                  sizeof surveyor->survey->without_five);

    /* A single node sends no message, so only its answers can be checked. Many programs are not
     * written for that case, which is therefore no reason for a warning. */
    if (plan->has_sockets && !plan->lacks_requests && !plan->lacks_reads) {
        char why[8];
        plan->draws_one = works_with(surveyor, 1, why, sizeof why);
    }

    if (!plan->draws_five && !exceeds_recipe(surveyor, 5)) {
        warn(surveyor, "searching with %s nodes only, because a run with --nodes 5 fails: %s",
             plan->draws_four ? "3 or 4" : "3", surveyor->survey->without_five);
    } else if (plan->draws_five && !plan->draws_four) {
        warn(surveyor, "searching with 3 or 5 nodes only, because a run with --nodes 4 fails: %s",
             surveyor->survey->without_four);
    }
}

static bool answers_cas(const struct surveyor *surveyor, const char *steps_before)
{
    struct raft_search_run run;
    char story[160] = "";
    raft_text_append(story, sizeof story,
                     "nodes %u T=1s beat=250ms\nstart all\nverify\n%sask leader? cas\nrun for 1s\n",
                     surveyor->plan->nodes, steps_before);
    raft_search_play(surveyor->subject, story, nullptr, &run);

    if (run.verdict == RAFT_SEARCH_CRASHED) {
        raft_text_format(surveyor->survey->cas_crash, sizeof surveyor->survey->cas_crash, "%.*s",
                         (int)strcspn(run.text, "\n"), run.text);
    }
    return run.has_cas;
}

/* A program that lacks cas may refuse it, ignore it, or end. But a program with a bug may also end
 * at a cas that matches. So the second try sends a write just before, and expects error 22. */
static bool knows_cas(const struct surveyor *surveyor)
{
    return answers_cas(surveyor, "") || answers_cas(surveyor, "ask leader? write\n");
}

/* Returns whether a story can wait for the messages that replicate a write. */
static bool shows_messages(const struct surveyor *surveyor)
{
    struct raft_search_run run;
    char story[160] = "";
    raft_text_append(
        story, sizeof story,
        "nodes %u T=1s beat=250ms\nstart all\nverify\nask leader? write\nuntil confirm\nuntil "
        "commit\n",
        surveyor->plan->nodes);
    raft_search_play(surveyor->subject, story, nullptr, &run);
    return run.misses == 0;
}

/* Returns whether a story can wait for the nodes to store a write. */
static bool shows_writes(const struct surveyor *surveyor)
{
    struct raft_search_run run;
    char story[160];
    raft_text_format(
        story, sizeof story,
        "nodes %u T=1s beat=250ms\nstart all\nverify\nask leader? write\nuntil write\n",
        surveyor->plan->nodes);
    raft_search_play(surveyor->subject, story, nullptr, &run);
    return run.misses == 0;
}

/* Shows whether a start script does anything different on a restart, so that the search cannot skip
 * it. If the server fails here, the search reports that. */
static void try_restart(const struct surveyor *surveyor)
{
    struct raft_search_run run;
    char story[128] = "";
    raft_text_append(story, sizeof story,
                     "nodes %u T=1s beat=250ms\nstart all\nverify all\nrestart all\n",
                     surveyor->plan->nodes);
    raft_search_play(surveyor->subject, story, nullptr, &run);
}

static void try_abilities(const struct surveyor *surveyor)
{
    const struct raft_guest_abilities *abilities = raft_search_abilities(surveyor->subject);
    bool may_have_cas =
        abilities == nullptr || (abilities->no_requests[0] == '\0' && abilities->no_cas[0] == '\0');
    surveyor->plan->has_cas = may_have_cas && knows_cas(surveyor);
    if (!surveyor->plan->has_cas && surveyor->survey->cas_crash[0] != '\0') {
        warn(surveyor, "searching without cas requests, because a run that includes them fails: %s",
             surveyor->survey->cas_crash);
    }
    if (!surveyor->plan->lacks_requests) {
        surveyor->plan->hides_messages = surveyor->plan->nodes == 1 || !shows_messages(surveyor);
        surveyor->plan->shows_writes = surveyor->survey->has_file && shows_writes(surveyor);
        surveyor->plan->is_probed = raft_guest_nodes(surveyor->subject->guest)->is_probed;
    }
    if (surveyor->plan->draws_five) {
        try_other_sizes(surveyor);
    }
    if (raft_virtual_has_script(surveyor->subject->program)) {
        try_restart(surveyor);
    }
}

bool raft_search_survey_run(struct raft_search_subject *subject, struct raft_hunt_plan *plan,
                            struct raft_search_survey *survey, struct raft_search_tally *tally)
{
    const struct surveyor surveyor = {subject, plan, survey, tally};
    survey->story[0] = '\0';
    write_story_without_faults(plan, survey->story, sizeof survey->story);
    if (!run_without_faults(&surveyor, survey->story)) {
        return false;
    }

    try_abilities(&surveyor);
    return true;
}
