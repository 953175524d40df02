/* SPDX-License-Identifier: MIT */
/* The table of the planned situations, what each needs, and how the results are shown. */
#include "chaos/planned/table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "chaos/planned/situations.h"
#include "chaos/run.h"
#include "chaos/setup.h"
#include "view/traffic.h"

/* What a situation needs beside its fault, three voters and their roles. */
enum situation_need { NEEDS_NOTHING, NEEDS_PUT, NEEDS_FRESH_READS };

enum { USUAL_TIMEOUTS = 3 }; /* A situation begins only if it has so many election timeouts. */

#define FIND_LEADER "old=$(raftctl status leader -o id)\n"
#define AWAIT_OTHER "raftctl wait \"leader!=$old\"\n"
#define AWAIT_ALL   "raftctl wait converged\n"
#define WRITE       "raftctl put 1 $((value = RANDOM))\nraftctl put 2 2\n"
#define READ_BACK   "raftctl get 1; echo \"expected: $value\"\nraftctl check\n"
#define SPLIT_LOGS                                                                                 \
    FIND_LEADER "raftctl partition isolate $old\n"                                                 \
                "for key in 4 5 6 7; do raftctl put --at $old -t 1 $key 1 & done; wait  # all "    \
                "must fail\n" AWAIT_OTHER WRITE
#define MOVE_CUT                                                                                   \
    "raftctl partition isolate $old  # ends the first cut\n" AWAIT_OTHER                           \
    "raftctl put 3 3\nraftctl heal\n" AWAIT_ALL

/* In the order of play. The last row is judged after each of the others. */
static const struct planned_situation {
    const char *name;
    const char *title;
    enum raft_fault_kind fault;
    enum situation_need need;
    bool (*play)(struct chaos_stage *stage, enum raft_fault_kind kind);
    const char *commands; /* that play it by hand */
} situations[CHAOS_SITUATIONS] = {
    {"cut_leader", "a leader that is cut off is replaced", RAFT_FAULT_PARTITION, NEEDS_NOTHING,
     chaos_play_replace_leader,
     FIND_LEADER "raftctl partition isolate $old\n" AWAIT_OTHER "raftctl heal\n" AWAIT_ALL},
    {"paused_leader", "a paused leader is replaced", RAFT_FAULT_PAUSE, NEEDS_NOTHING,
     chaos_play_replace_leader,
     FIND_LEADER "raftctl pause $old\n" AWAIT_OTHER "raftctl resume $old\n" AWAIT_ALL},
    {"cut_follower", "a follower that is cut off does not lead", RAFT_FAULT_PARTITION,
     NEEDS_NOTHING, chaos_play_lone_follower,
     "node=$(raftctl status follower -o id)\nraftctl partition isolate $node\n"
     "raftctl wait \"state $node=leader\"  # must time out\nraftctl heal\n" AWAIT_ALL},
    {"killed_leader", "a killed leader is replaced", RAFT_FAULT_CRASH, NEEDS_NOTHING,
     chaos_play_replace_leader,
     FIND_LEADER "raftctl kill $old\n" AWAIT_OTHER "raftctl start $old\n" AWAIT_ALL},
    {"different_logs", "writes survive a leader that is cut off", RAFT_FAULT_PARTITION, NEEDS_PUT,
     chaos_play_different_logs, SPLIT_LOGS "raftctl heal\n" AWAIT_ALL READ_BACK},
    {"short_log", "writes survive a follower that missed them", RAFT_FAULT_PARTITION, NEEDS_PUT,
     chaos_play_short_log,
     FIND_LEADER
     "node=$(raftctl status follower -o id)\nraftctl partition isolate $node\n" WRITE
     "raftctl wait -t 10 \"state $node=candidate\"  # may time out\n" MOVE_CUT READ_BACK},
    {"long_log", "writes survive a longer log of an older term", RAFT_FAULT_PARTITION, NEEDS_PUT,
     chaos_play_long_log, SPLIT_LOGS FIND_LEADER MOVE_CUT READ_BACK},
    {"late_read", "a deposed leader gives no old value", RAFT_FAULT_PAUSE, NEEDS_FRESH_READS,
     chaos_play_late_read,
     FIND_LEADER "raftctl put 1 1\nraftctl partition isolate $old\nraftctl pause $old\n" AWAIT_OTHER
                 "raftctl put 1 2\nraftctl get --at $old 1 &  # must not print 1\n"
                 "sleep 1; raftctl resume $old; wait\nraftctl heal\n" AWAIT_ALL},
    {"crash_of_all", "term and writes survive a crash of all nodes", RAFT_FAULT_CRASH,
     NEEDS_NOTHING, chaos_play_crash_of_all,
     WRITE "raftctl status  # note the term\nraftctl kill all\n"
           "raftctl start all\nraftctl wait leader\n"
           "raftctl status  # the term must not be lower\n" READ_BACK},
    {.name = "rejoin", .title = "after each repair every node follows"}};

enum { REJOIN = CHAOS_SITUATIONS - 1 };

/* -- what they need ---------------------------------------------------------------------------- */

static bool has_fault(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    struct chaos *chaos = stage->chaos;
    if ((chaos_choose_faults(chaos) >> kind & 1) != 0) {
        return true;
    }
    if (kind == RAFT_FAULT_CRASH && chaos->lacks_files) {
        return chaos_stage_skip(stage, "the nodes store nothing (--faults all tries it)");
    }
    if (kind == RAFT_FAULT_PARTITION && chaos->lacks_links) {
        return chaos_stage_skip(stage, "no link can be cut here (man raftctl-servers)");
    }
    if (chaos->faults == 0) {
        return chaos_stage_skip(stage, "--faults has none of crash, pause and partition");
    }
    return chaos_stage_skip(stage, "--faults leaves out %s", raft_fault_row(kind)->names[0]);
}

static bool has_requests(struct chaos_stage *stage, enum situation_need need)
{
    static struct raft_spec spec;
    const struct chaos *chaos = stage->chaos;
    const struct raft_recipe *recipe = chaos->recipe;
    if (need == NEEDS_NOTHING) {
        return true;
    }
    if (!chaos_can_put(chaos)) {
        return chaos_stage_skip(stage, recipe != NULL
                                           ? "it needs put in a recipe (man raftctl-servers)"
                                           : "it needs the app kv");
    }
    if (need == NEEDS_PUT) {
        return true;
    }
    if (recipe != NULL && (!chaos_can_get(chaos) || !recipe->is_linearizable)) {
        return chaos_stage_skip(stage, "it needs get and reads: linearizable in the recipe");
    }
    if (chaos->has_digests && call_spec(chaos->call, &spec) == EXIT_DONE && spec.lease_reads) {
        return chaos_stage_skip(stage, "with lease reads, an old value after a pause is no fault");
    }
    return true;
}

static bool has_user_fault(const struct raft_view *view)
{
    bool is_found = view->frozen;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        is_found |= view->faults.list[i].id != 0;
    }
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        is_found |= view->breaks.list[i].id != 0 && view->breaks.list[i].action != RAFT_BREAK_MARK;
    }
    return is_found;
}

static bool is_whole(struct chaos_stage *stage)
{
    const struct raft_view *view = stage->chaos->call->view;
    if (stage->is_stuck) {
        return chaos_stage_skip(stage, "writes fail since an earlier situation");
    }
    if (stage->rejoin->result == CHAOS_FAILED) {
        return chaos_stage_skip(stage, "a node does not follow since an earlier situation");
    }
    for (const struct raft_view_node *node = view->nodes; node < view->nodes + view->nodes_count;
         node++) {
        if (raft_view_is_voter(node) && (!raft_view_is_up(node) || node->frozen)) {
            return chaos_stage_skip(stage, "n%u does not run (raftctl status says why)", node->id);
        }
        if (raft_view_lacks_vote(node)) {
            return chaos_stage_skip(stage, "n%u has no vote (raftctl status says why)", node->id);
        }
    }
    if (has_user_fault(view)) {
        return chaos_stage_skip(stage, "the cluster has a fault, breakpoint or freeze of yours "
                                       "(raftctl heal, break rm or thaw ends it)");
    }
    if (!raft_view_can(view, RAFT_CAN_SHOW_ROLE) && !raft_view_reads_traffic(view)) {
        return chaos_stage_skip(stage,
                                "the roles are not shown (a probe can: man raftctl-servers)");
    }
    return true;
}

/* Only a leader shows the voters of some servers. */
static bool has_voters(struct chaos_stage *stage)
{
    const struct raft_view *view = stage->chaos->call->view;
    if (view->joint || raft_view_has_unknown_voters(view)) {
        return chaos_stage_skip(stage, "the voters change or are not known (raftctl status)");
    }
    return view->voters >= 3 || chaos_stage_skip(stage, "it needs three voters");
}

static bool can_begin(struct chaos_stage *stage, const struct planned_situation *situation,
                      uint64_t limit_ms)
{
    uint64_t usual_ms = USUAL_TIMEOUTS * chaos_stage_timeout_ms(stage);
    uint64_t now_ms = chaos_now_ms(stage->chaos);
    if (!has_fault(stage, situation->fault) || !has_requests(stage, situation->need)) {
        return false;
    }
    if (stage->chaos->call->view->nodes_count < 3) {
        return chaos_stage_skip(stage, "it needs three voters");
    }
    if (now_ms + usual_ms > limit_ms) {
        return chaos_stage_skip(stage, "no time was left (a longer --for, or --situations)");
    }
    call_refresh(stage->chaos->call);
    if (!is_whole(stage)) {
        return false;
    }
    uint64_t ms = MIN(limit_ms - now_ms, chaos_patience_ms(stage->chaos));
    return chaos_stage_settle(stage, ms) && is_whole(stage) && has_voters(stage);
}

/* -- playing ----------------------------------------------------------------------------------- */

static void close_rejoin(struct chaos_stage *stage)
{
    stage->row = stage->rejoin;
    if (stage->row->result == CHAOS_OPEN && stage->repairs > 0) {
        stage->row->result = CHAOS_OK;
        append(stage->row->text, sizeof stage->row->text, "the slowest of %u", stage->repairs);
    }
    (void)chaos_stage_skip(stage, "nothing was repaired");
}

int chaos_situations_play(struct chaos *chaos, uint64_t limit_ms)
{
    struct chaos_stage stage = {.chaos = chaos, .rejoin = &chaos->rows[REJOIN]};
    const char *obstacle = NULL; /* that the remaining rows would meet again */
    chaos->has_rows = true;
    stage.has_acked = chaos->recipe != NULL && chaos_has_data(chaos->recipe); /* chaos_trial() */
    for (uint32_t i = 0; i < REJOIN; i++) {
        const struct planned_situation *situation = &situations[i];
        stage.row = &chaos->rows[i];
        stage.row->commands = situation->commands;
        stage.fault_ms = 0;
        if (stage.code != EXIT_DONE || chaos->child.signal != 0) {
            (void)chaos_stage_skip(&stage, "%s", chaos_explain_end(stage.code));
        } else if (obstacle != NULL) {
            (void)chaos_stage_skip(&stage, "%s", obstacle);
        } else if (can_begin(&stage, situation, limit_ms)) {
            if (situation->play(&stage, situation->fault) && stage.row->result == CHAOS_OPEN) {
                stage.row->result = CHAOS_OK;
            } else { /* This counts only if the play has set no result. */
                (void)chaos_stage_skip(&stage, "%s", chaos_explain_end(stage.code));
            }
            if (stage.halted != 0 || stage.cut_off != 0) {
                (void)chaos_stage_repair(&stage); /* The rows have its result. */
            }
        } else if (stage.lacks_leader) {
            obstacle = stage.row->text;
        }
    }
    close_rejoin(&stage);
    if (stage.code == EXIT_DONE && chaos_situations_count(chaos, CHAOS_FAILED) > 0) {
        return EXIT_NOT_LIVE;
    }
    return stage.code;
}

uint32_t chaos_situations_count(const struct chaos *chaos, enum chaos_result result)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        if (chaos->rows[i].result == result) {
            count++;
        }
    }
    return count;
}

/* -- the results ------------------------------------------------------------------------------- */

static const struct {
    const char *key;
    const char *word;
} results[] = {[CHAOS_OK] = {"ok", "ok"},
               [CHAOS_FAILED] = {"failed", "FAILED"},
               [CHAOS_NOT_TRIED] = {"not_tried", "not tried"}};

static bool can_run(const struct chaos *chaos, const char *command)
{
    if (strncmp(command, "raftctl put", strlen("raftctl put")) == 0) {
        return chaos_can_put(chaos);
    }
    return strncmp(command, "raftctl get", strlen("raftctl get")) != 0 || chaos_can_get(chaos);
}

static struct raft_json *list_commands(const struct chaos *chaos, const struct chaos_row *row)
{
    const char *cluster = options_text(&chaos->call->options, "cluster", NULL);
    struct raft_json *list = raft_json_array();
    char line[128] = "";
    if (row->result != CHAOS_FAILED || row->commands == NULL) {
        return list;
    }
    if (cluster != NULL) {
        append(line, sizeof line, "export RAFTCTL_CLUSTER=%s", cluster);
        raft_json_add_string(list, NULL, line);
    }
    for (const char *at = row->commands; *at != 0; at = strchr(at, '\n') + 1) {
        if (can_run(chaos, at)) {
            raft_json_add_bytes(list, NULL, at, strcspn(at, "\n"));
        }
    }
    return list;
}

static struct raft_json *list_rows(const struct chaos *chaos)
{
    struct raft_json *list = raft_json_array();
    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        const struct chaos_row *row = &chaos->rows[i];
        struct raft_json *json = raft_json_add_object(list, NULL);
        raft_json_add_string(json, "name", situations[i].name);
        raft_json_add_string(json, "title", situations[i].title);
        raft_json_add_string(json, "result", results[row->result].key);
        raft_json_add_known(json, "ms", row->result == CHAOS_OK, (int64_t)row->ms);
        raft_json_add_string(json, "text", row->text[0] != 0 ? row->text : NULL);
        raft_json_add(json, "commands", list_commands(chaos, row));
    }
    return list;
}

/* If nothing was tried: the first row that --faults allows has the reason that matters. */
static const struct chaos_row *find_main_reason(const struct chaos *chaos)
{
    for (uint32_t i = 0; i < REJOIN; i++) {
        if ((chaos->faults >> situations[i].fault & 1) != 0) {
            return &chaos->rows[i];
        }
    }
    return &chaos->rows[0];
}

static void print_row(const struct chaos_row *row, const char *title)
{
    printf("%-10s %-45s ", results[row->result].word, title);
    if (row->result == CHAOS_OK) {
        printf(row->ms < 1000 ? "%.0f ms" : "%.2f s",
               (double)row->ms / (row->ms < 1000 ? 1 : 1000));
        printf("%s", row->text[0] != 0 ? ", " : "");
    }
    raft_text_print(stdout, row->text);
    printf("\n");
}

/* The last row has the commands of the situation after which it failed. */
static bool are_commands_printed(const struct chaos *chaos)
{
    bool is_found = false;
    for (uint32_t i = 0; i < REJOIN; i++) {
        is_found |= chaos->rows[i].result == CHAOS_FAILED &&
                    chaos->rows[i].commands == chaos->rows[REJOIN].commands;
    }
    return is_found;
}

static void print_rows(const struct chaos *chaos, const struct raft_json *list)
{
    if (chaos_situations_count(chaos, CHAOS_NOT_TRIED) == CHAOS_SITUATIONS) {
        print_row(find_main_reason(chaos), "the planned situations");
        return;
    }
    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        print_row(&chaos->rows[i], situations[i].title);
    }
    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        const struct raft_json *lines = raft_json_get(raft_json_at(list, i), "commands");
        if (raft_json_count(lines) == 0 || (i == REJOIN && are_commands_printed(chaos))) {
            continue;
        }
        printf("to play \"%s\" by hand:\n", situations[i].title);
        for (size_t k = 0; k < raft_json_count(lines); k++) {
            printf("  %s\n", raft_json_string_at(lines, k));
        }
    }
}

void chaos_situations_report(const struct chaos *chaos, struct raft_json *json)
{
    if (!chaos->has_rows) {
        return;
    }
    struct raft_json *list = list_rows(chaos);
    char *text = raft_json_text(list);
    /* Without the note, only `report` lacks the rows. */
    (void)raft_shm_note_write(chaos->call->shm, RAFT_SHM_NOTE_FOUND, RAFT_VIEW_SITUATIONS_NOTE,
                              text);
    free(text);
    if (!chaos->call->json) {
        print_rows(chaos, list);
    }
    raft_json_add(json, "situations", list);
}

void chaos_situations_conclude(const struct chaos *chaos, int code)
{
    uint32_t failed = chaos_situations_count(chaos, CHAOS_FAILED);
    uint32_t held = chaos_situations_count(chaos, CHAOS_OK);
    uint32_t left = chaos_situations_count(chaos, CHAOS_NOT_TRIED);
    if (failed > 0) {
        printf("FAILED: %u of %d situations", failed, CHAOS_SITUATIONS);
    } else if (code == EXIT_DONE) {
        printf("PASSED: %u of %d situations", held, CHAOS_SITUATIONS);
    } else if (held == 0 && code == EXIT_INCONCLUSIVE) {
        printf("INCONCLUSIVE: no situation was tried\n");
        return;
    } else {
        return;
    }
    if (left > 0) {
        printf("; %u %s not tried", left, left == 1 ? "was" : "were");
    }
    printf("%s\n", chaos->lacks_files ? "; restarts were not tried" : "");
}
