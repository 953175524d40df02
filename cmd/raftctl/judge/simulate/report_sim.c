/* SPDX-License-Identifier: MIT
 *
 * `raftctl sim --report FILE`: plays a simulated cluster from its beginning, samples its status
 * table on the way, and writes the HTML page. The page is also written after a failed assertion.
 */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "check/check.h"
#include "record/report.h"
#include "sim/internal.h"
#include "simulate/record_sim.h"
#include "simulate/sim_open.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"

/* A story in which no time passes runs on for so many election timeouts. */
enum { IDLE_TIMEOUTS = 10 };

/* Reading the table is slow. In the run of a seed (a trial) it is read only after so many steps. */
enum { STEPS_AT_ONCE = 50 };

/* The page that is being made. It is static for the hook of a failed assertion. */
static struct sim_page {
    const struct call *call;
    const struct raft_guest *guest;
    const char *title;
    const char *path;
    struct raft_view *view;
    struct report report;
    struct record_sim sim;
    raft_assert_hook former_hook;
    uint32_t cluster;  /* of the last step */
    bool is_unjudged;  /* its liveness has not been checked so far */
    bool has_unjudged; /* a cluster has ended before its liveness was checked */
} page;

static void sample_table(struct record_sim *sim, struct raft_view *view)
{
    uint64_t life;
    raft_view_read(raft_player_table(sim->player, &life), view);
    report_sample(sim->report, view, record_sim_time(sim->player));
    record_sim_step(sim, view);
}

static const char ended_early[] = "checking stopped at a wipe or poke command";

/* Returns why this checker of raft_check_list has not judged the whole run; nullptr = it has. */
static const char *explain_unchecked(struct raft_player *player, uint32_t checker)
{
    const struct raft_sim *world = raft_player_world(player);
    bool runs_at_end = raft_check_list[checker]->on[RAFT_ON_DUE] != nullptr;

    if (raft_player_unchecked(player)[0] != '\0') {
        return ended_early;
    }

    if ((raft_player_left_out(player) >> checker & 1) != 0) {
        return "this checker was disabled";
    }

    if (runs_at_end && (world == nullptr || !world->has_demanded)) {
        return "this checker runs only at the end of a seeded run of at least 10 s";
    }

    return runs_at_end && page.has_unjudged
               ? "this checker did not run for an earlier cluster in the story"
               : nullptr;
}

static void add_check(struct raft_json *checks, const char *name, const char *why_unchecked)
{
    struct raft_json *json = raft_json_add_object(checks, nullptr);
    raft_json_add_string(json, "name", name);
    raft_json_add_string(json, "state", why_unchecked == nullptr ? "held" : "not_checked");
    raft_json_add_string(json, "text", why_unchecked);
}

/* Adds the likely causes of a finding in a user's program, and the messages that show it. */
static void add_explanation(struct raft_json *json, struct raft_player *player,
                            const struct raft_guest *guest)
{
    char causes[RAFT_GUEST_TEXT] = "";
    raft_guest_causes(guest, causes, sizeof causes);
    raft_json_add_string(json, "causes", causes);

    if (raft_player_world(player)->audit->broken->subject != RAFT_CHECK_LIVENESS) {
        raft_note_add_messages(json, raft_guest_report(guest)->verdict.messages);
        return;
    }

    /* No message proves a lack of progress, so the last ones of the stuck node are shown. */
    struct raft_json *exchange = raft_guest_exchange(guest);
    raft_note_add_messages(json, exchange);
    raft_json_free(&exchange);
}

static void add_broken_check(struct raft_json *checks, const char *name, const char *text,
                             struct raft_player *player, const struct raft_guest *guest)
{
    static const struct raft_note_verdict none;
    const struct raft_note_verdict *proof =
        guest != nullptr ? &raft_guest_report(guest)->verdict : &none;
    struct raft_json *json = raft_json_add_object(checks, nullptr);
    raft_json_add_string(json, "name", name);
    raft_json_add_string(json, "state", "broken");
    raft_json_add_string(json, "text", text);
    raft_json_add_string(json, "rule", proof->rule);

    if (guest != nullptr && raft_player_finding(player) != nullptr) {
        add_explanation(json, player, guest);
    } else {
        raft_json_add_string(json, "causes", "");
        raft_note_add_messages(json, proof->messages);
    }
}

/* Lists the failed checker, if any, and then all others. */
static struct raft_json *list_checks(struct raft_player *player, const struct raft_guest *guest)
{
    struct raft_json *checks = raft_json_array();
    const char *failed; /* the name of the checker */
    raft_time time;
    const char *text = raft_player_verdict(player, &failed, &time);
    if (text != nullptr) {
        add_broken_check(checks, failed, text, player, guest);
    }

    /* For a user's program none is listed as held: its messages may not show enough for a check. */
    if (guest != nullptr) {
        if (raft_player_unchecked(player)[0] != '\0') {
            add_check(checks, "safety", ended_early);
        }
        return checks;
    }

    for (uint32_t i = 0; raft_check_list[i] != nullptr; i++) {
        if (strcmp(failed, raft_check_list[i]->name) != 0) {
            add_check(checks, raft_check_list[i]->name, explain_unchecked(player, i));
        }
    }
    return checks;
}

/* A user's program has its own timers, so its timing is not known. */
static void describe_nodes(struct raft_summary *summary)
{
    const struct raft_shm_cluster *cluster = &page.view->cluster;
    const struct options *options = &page.call->options;
    const char *file = options_text(options, "like", options_text(options, "file", nullptr));
    if (page.guest != nullptr && file != nullptr) {
        raft_text_format(summary->program, sizeof summary->program, "%s", file);
        return;
    }

    if (page.guest != nullptr && page.call->argc == 0) {
        snprintf(summary->program, sizeof summary->program, "a solution of MIT's Raft lab");
        return;
    }

    if (page.guest != nullptr) {
        raft_summary_program(page.call->argv, (size_t)page.call->argc, summary->program);
        return;
    }

    snprintf(summary->program, sizeof summary->program, RAFT_SUMMARY_OWN);
    snprintf(summary->timing, sizeof summary->timing,
             "election timeout from %" PRIu64 " ms, heartbeat %" PRIu64 " ms",
             cluster->election_timeout / 1000, cluster->heartbeat_interval / 1000);
}

/* Lost state shows only in a later message, so the page opens at the restart instead. */
static void mark_bad_restart(struct raft_json *recordings)
{
    size_t count = raft_json_count(recordings);
    if (page.guest != nullptr && count > 0) {
        raft_json_add_id(raft_json_at(recordings, count - 1), "bad_restart", 'n',
                         raft_guest_report(page.guest)->bad_restart);
    }
}

static int save_page(void)
{
    describe_nodes(&page.report.summary);
    (void)raft_assert_set_hook(page.former_hook);

    /* The status table of a simulation does not hold its network. */
    const struct raft_sim *world = raft_player_world(page.sim.player);
    if (world != nullptr) {
        page.view->topology = world->topology;
    }

    record_sim_end(&page.sim);
    raft_timeline_end(&page.report.timeline, page.view, page.sim.now);
    raft_json_free(&page.report.recordings);
    page.report.recordings = record_sim_json(&page.sim, page.title, RECORDING_BYTES);
    mark_bad_restart(page.report.recordings);
    record_sim_free(&page.sim);

    int code = report_save(page.call, &page.report, page.view, page.title,
                           list_checks(page.sim.player, page.guest), page.path);

    report_free(&page.report);
    free(page.view);
    return code;
}

/* raftctl's own nodes run in this process, which ends when one of them fails an assertion. */
static void save_page_after_assertion(const char *file, int line, const char *text)
{
    end_without_memory(text);

    struct raft_sim *world =
        page.sim.player != nullptr ? raft_player_world(page.sim.player) : nullptr;
    if (world != nullptr && page.guest == nullptr) {
        world->rule = "each assertion in the code must hold";
        static const struct raft_check program = {.name = "program"};
        raft_sim_fail(world, &program, "an assertion has failed: %s:%d: %s", file, line, text);
        (void)save_page(); /* It prints its own errors. */
    }

    page.former_hook(file, line, text);
}

/* Samples the table, and notes if the step has ended a cluster whose liveness was not checked. */
static void record_step(void *player)
{
    const struct raft_sim *world = raft_player_world(player);
    page.has_unjudged |= page.is_unjudged && raft_player_clusters(player) != page.cluster;
    page.cluster = raft_player_clusters(player);
    page.is_unjudged = world != nullptr && !world->has_demanded; /* has_demanded: it was checked */

    if (raft_player_is_trial(player) && raft_player_position(player) % STEPS_AT_ONCE != 0) {
        record_sim_world(&page.sim);
    } else {
        sample_table(&page.sim, page.view);
    }
}

int report_sim(const struct call *call, struct raft_player *player, const struct raft_guest *guest,
               const char *title, const char *path)
{
    struct raft_view *view = raft_calloc(1, sizeof *view);
    page =
        (struct sim_page){.call = call, .guest = guest, .title = title, .path = path, .view = view};
    page.former_hook = raft_assert_set_hook(save_page_after_assertion);

    report_begin(&page.report, true);
    page.report.timeline.reading.is_inferred = guest != nullptr;
    uint64_t end = raft_player_rewind(player);
    record_sim_begin(&page.sim, player);
    page.sim.report = &page.report;

    (void)raft_player_play(player, end, record_step, player); /* A trial ends by itself. */
    sample_table(&page.sim, view);

    /* A story in which no time passes would give an empty page. */
    const char *check;
    raft_time time;
    bool is_idle = raft_player_verdict(player, &check, &time) == nullptr && time == 0;
    raft_time until = is_idle ? (raft_time)IDLE_TIMEOUTS * view->cluster.election_timeout : 0;
    while (raft_player_time(player) < until && raft_player_next(player)) {
        sample_table(&page.sim, view);
    }

    return save_page();
}
