/* SPDX-License-Identifier: MIT
 *
 * The report of a simulated cluster: `raftctl sim --report FILE`.
 */

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "check/check.h"
#include "record/record_sim.h"
#include "record/report.h"
#include "simulate/sim_open.h"
#include "simulate/sim_search.h"

/* Election timeouts that a story without events of its own runs for. */
enum { IDLE_TIMEOUTS = 10 };

/* Steps of a seed between two reads of the table, which are slow. */
enum { STEPS_AT_ONCE = 50 };

static void read_table(struct record_sim *sim, struct raft_view *view)
{
    uint64_t life;
    raft_view_read(raft_player_table(sim->player, &life), view);
    report_sample(sim->report, view, record_sim_time(sim->player));
    record_sim_step(sim, view);
}

/* All checkers of the simulator watch the run; the first failure ends it. Of a program only that
 * failure is listed, because its messages may not show enough for the other checks. */
static struct raft_json *list_checks(const struct raft_player *player,
                                     const struct raft_guest *guest)
{
    struct raft_json *checks = raft_json_array();
    const char *failed;
    raft_time time;
    const char *text = raft_player_verdict(player, &failed, &time);
    if (text != NULL) {
        const struct raft_json *proof = guest != NULL ? raft_guest_report(guest)->verdict : NULL;
        const struct raft_json *messages = raft_json_get(proof, "messages");
        struct raft_json *json = raft_json_add_object(checks, NULL);
        raft_json_add_string(json, "name", failed);
        raft_json_add_string(json, "state", "broken");
        raft_json_add_string(json, "text", text);
        raft_json_add_string(json, "rule", raft_json_string(proof, "rule", NULL));
        raft_json_add_string(json, "causes", sim_causes(guest, proof, failed));
        struct raft_json *list = raft_json_add_array(json, "messages");
        for (size_t i = 0; i < raft_json_count(messages); i++) {
            raft_json_add_string(list, NULL, raft_json_string_at(messages, i));
        }
    }
    for (uint32_t i = 0; guest == NULL && raft_check_list[i] != NULL; i++) {
        if (strcmp(failed, raft_check_list[i]->name) != 0) {
            struct raft_json *json = raft_json_add_object(checks, NULL);
            raft_json_add_string(json, "name", raft_check_list[i]->name);
            raft_json_add_string(json, "state", "held");
            raft_json_add_null(json, "text");
        }
    }
    return checks;
}

int report_sim(const struct call *call, struct raft_player *player, const struct raft_guest *guest,
               const char *title, const char *path)
{
    struct report report;
    struct record_sim sim;
    struct raft_view *view = raft_calloc(1, sizeof *view);
    uint64_t end = raft_player_end(player);
    report_begin(&report, true);
    (void)raft_player_go(player, 0);
    record_sim_begin(&sim, player);
    sim.report = &report;
    while ((raft_player_position(player) < end || raft_player_is_trial(player)) &&
           raft_player_next(player)) {
        uint64_t steps = raft_player_is_trial(player) ? STEPS_AT_ONCE : 1;
        if (raft_player_position(player) % steps == 0) {
            read_table(&sim, view);
        }
    }
    read_table(&sim, view);
    const char *check;
    raft_time time;
    raft_time idle = raft_player_verdict(player, &check, &time) == NULL && time == 0
                         ? (raft_time)IDLE_TIMEOUTS * view->cluster.election_timeout
                         : 0;
    while (raft_player_time(player) < idle && raft_player_next(player)) {
        read_table(&sim, view);
    }
    record_sim_end(&sim);
    raft_timeline_end(&report.timeline, view, sim.now);
    raft_json_free(&report.recordings);
    report.recordings = record_sim_json(&sim, title, RECORDING_BYTES);
    record_sim_free(&sim);
    int code = report_save(call, &report, view, title, list_checks(player, guest), path);
    report_free(&report);
    free(view);
    return code;
}
