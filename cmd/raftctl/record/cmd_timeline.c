/* SPDX-License-Identifier: MIT
 *
 * timeline: one strip per node with its role and term over time.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/command.h"
#include "common/print.h"
#include "common/run.h"
#include "recorder/timeline.h"

/* A name up to n999 and a strip fit into 80 columns. CLOCK_COLUMNS is the width of a printed time.
 */
enum { NAME_COLUMNS = 5, STRIP_COLUMNS = 74, CLOCK_COLUMNS = 12 };

static int run_timeline(struct call *call);

static const struct option_row timeline_options[] = {
    {.kind = OPTION_SECONDS, .name = "last", .metavar = "T", .help = "only this time until now"},
    PREVIOUS_OPTION,
    {.kind = OPTION_END},
};

const struct command command_timeline = {
    .name = "timeline",
    .group = GROUP_WATCH,
    .summary = "show roles over time",
    .usage = "",
    .details = "One line for each node. L1=== is the leader of term 1, S a stale leader, C a\n"
               "candidate, F a follower, D a node that is down, P one that is paused. If\n"
               "several of them share a column, the first of L, S, C, D, P, F stands there.\n"
               "--last 10s shows more detail.",
    .options = timeline_options,
    .run = run_timeline,
};

/* How a state is drawn: its letter comes first, and `fill` in the other columns. */
static const struct {
    char letter;
    char fill;
    enum colour colour;
} looks[] = {
    [RAFT_TIMELINE_UNKNOWN] = {' ', ' ', PLAIN},    [RAFT_TIMELINE_FOLLOWER] = {'F', '-', PLAIN},
    [RAFT_TIMELINE_INSTALLING] = {'F', '-', PLAIN}, [RAFT_TIMELINE_PAUSED] = {'P', '.', MAGENTA},
    [RAFT_TIMELINE_DOWN] = {'D', 'x', RED},         [RAFT_TIMELINE_PRE_VOTE] = {'C', '~', YELLOW},
    [RAFT_TIMELINE_CANDIDATE] = {'C', '~', YELLOW}, [RAFT_TIMELINE_STALE] = {'S', '=', YELLOW},
    [RAFT_TIMELINE_LEADER] = {'L', '=', GREEN},
};

/* The time at which a column begins. */
static uint64_t column_time(const struct raft_timeline *timeline, uint32_t column)
{
    return timeline->begin + (timeline->end - timeline->begin) / STRIP_COLUMNS * column;
}

/* Prints columns of one state and term: "L12====". The term is left out where it has no room. */
static void print_piece(const struct raft_timeline_span *span, uint32_t columns, bool colour)
{
    char text[STRIP_COLUMNS + 1];
    char label[32];
    size_t bytes =
        (size_t)snprintf(label, sizeof label, "%c%" PRIu64, looks[span->state].letter, span->term);
    bool has_term = span->state != RAFT_TIMELINE_PAUSED && span->state != RAFT_TIMELINE_DOWN &&
                    span->state != RAFT_TIMELINE_UNKNOWN;
    memset(text, looks[span->state].fill, columns);
    text[columns] = 0;
    if (span->term == 0 || bytes > columns || !has_term) {
        text[0] = looks[span->state].letter;
    } else {
        memcpy(text, label, bytes);
    }
    bool is_painted = colour && looks[span->state].colour != PLAIN;
    printf("%s%s%s", print_colour(is_painted, looks[span->state].colour), text,
           print_colour(is_painted, PLAIN));
}

/* Prints a node's line. Adjacent columns with the same letter and term form one piece. */
static void print_strip(const struct raft_timeline *timeline, const struct raft_timeline_node *node,
                        int name_columns, bool colour)
{
    struct raft_timeline_span piece = {.state = RAFT_TIMELINE_UNKNOWN};
    uint32_t begin = 0;
    printf("n%-*u", name_columns - 1, node->id);
    for (uint32_t i = 0; i < STRIP_COLUMNS; i++) {
        uint64_t to = i + 1 < STRIP_COLUMNS ? column_time(timeline, i + 1) : UINT64_MAX;
        struct raft_timeline_span span =
            raft_timeline_summarize(node, column_time(timeline, i), to);
        if (i > 0 &&
            (looks[span.state].letter != looks[piece.state].letter || span.term != piece.term)) {
            print_piece(&piece, i - begin, colour);
            begin = i;
        }
        piece = span;
    }
    print_piece(&piece, STRIP_COLUMNS - begin, colour);
    printf("\n");
}

/* The times of the beginning, the middle and the end. */
static void print_clocks(const struct raft_timeline *timeline, int name_columns)
{
    char clock[3][48];
    int room = (STRIP_COLUMNS - 3 * CLOCK_COLUMNS) / 2;
    print_clock(timeline->begin, clock[0], sizeof clock[0]);
    print_clock(timeline->begin + (timeline->end - timeline->begin) / 2, clock[1], sizeof clock[1]);
    print_clock(timeline->end, clock[2], sizeof clock[2]);
    printf("%*s%s%*s%s%*s%s\n", name_columns, "", clock[0], room, "", clock[1], room, "", clock[2]);
}

static void print_json(const struct call *call, const struct raft_timeline *timeline)
{
    struct raft_json *json = new_object("raftctl.timeline/1", call->paths.name);
    char when[48];
    struct raft_json *nodes = raft_json_add_array(json, "nodes");
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        const struct raft_timeline_node *node = &timeline->nodes[i];
        struct raft_json *row = raft_json_add_object(nodes, NULL);
        raft_json_add_id(row, "id", 'n', node->id);
        struct raft_json *spans = raft_json_add_array(row, "spans");
        for (uint32_t s = 0; s < node->count; s++) {
            const struct raft_timeline_span *span = &node->spans[s];
            bool is_last = s + 1 == node->count;
            uint64_t end = is_last ? timeline->end : node->spans[s + 1].begin;
            if (end < timeline->begin) {
                continue;
            }
            struct raft_json *piece = raft_json_add_object(spans, NULL);
            print_timestamp(span->begin > timeline->begin ? span->begin : timeline->begin, when,
                            sizeof when);
            raft_json_add_string(piece, "from", when);
            print_timestamp(end, when, sizeof when);
            raft_json_add_string(piece, "to", when);
            raft_json_add_string(piece, "state", raft_timeline_role_name(span->state));
            raft_json_add_string(piece, "detail", raft_timeline_state_name(span->state));
            raft_json_add_known(piece, "term", span->term != 0, (int64_t)span->term);
        }
    }
    raft_failovers_add_json(timeline, json);
    print_object(json);
}

static void read_run(struct call *call, struct raft_timeline *timeline, uint64_t last_ns)
{
    const struct raft_archive_source source = run_open(call);
    struct raft_archive *archive = raft_archive_open(&source);
    struct raft_archive_item item;
    uint64_t now = last_ns != 0 && view_runs(call->view) ? raft_shm_wall(call->shm) : 0;
    raft_timeline_begin(timeline, call->view);
    while (raft_archive_next(archive, &item)) {
        raft_timeline_item(timeline, &item);
        if (item.kind == RAFT_ARCHIVE_GAP && item.gap.end + last_ns >= now) {
            run_warn(call, &item.gap);
        }
    }
    raft_archive_close(&archive);
}

static int run_timeline(struct call *call)
{
    struct raft_timeline timeline = {.nodes_count = 0};
    uint64_t last_ns = options_number(&call->options, "last", 0) * 1000000; /* from ms */
    if (options_given(&call->options, "last") && last_ns == 0) {
        fatal(call, EXIT_USAGE, "--last: 0 shows nothing: give a time (10s, 5m)");
    }
    read_run(call, &timeline, last_ns);
    /* The strips of a running cluster end at present, the others at the last event. */
    raft_timeline_end(&timeline, call->view,
                      view_runs(call->view) ? raft_shm_wall(call->shm) : timeline.end);
    if (timeline.forgotten > timeline.begin) { /* Nodes were dropped up to this time. */
        timeline.begin = timeline.forgotten;
        fprintf(stderr,
                "more than %d nodes took part: the oldest ones and their time are left out\n",
                RAFT_NODES_MAX);
    }
    if (raft_timeline_known(&timeline) > timeline.begin) {
        timeline.begin = raft_timeline_known(&timeline);
        call_warn(call, "the run has too many changes of roles, so its beginning is left out");
    }
    if (last_ns != 0 && timeline.end - timeline.begin > last_ns) {
        timeline.begin = timeline.end - last_ns;
    }
    if (call->json) {
        print_json(call, &timeline);
    } else if (timeline.nodes_count > 0) {
        int name_columns = NAME_COLUMNS;
        for (uint32_t i = 0; i < timeline.nodes_count; i++) {
            int columns = snprintf(NULL, 0, "n%u ", timeline.nodes[i].id);
            name_columns = MAX(name_columns, columns);
        }
        print_clocks(&timeline, name_columns);
        for (uint32_t i = 0; i < timeline.nodes_count; i++) {
            print_strip(&timeline, &timeline.nodes[i], name_columns, call->colour);
        }
        if (isatty(STDOUT_FILENO)) {
            say(call,
                "L leader, S stale leader, C candidate, F follower, D down, P paused; then term");
        }
    }
    raft_timeline_free(&timeline);
    return EXIT_DONE;
}
