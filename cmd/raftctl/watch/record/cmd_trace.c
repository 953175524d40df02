/* SPDX-License-Identifier: MIT
 *
 * trace: prints the messages between nodes while they are sent, or draws them. A flow is one
 * message with the times of its sending and its arrival (timeline/flows.h).
 */
#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/file.h"
#include "children/exit_watcher.h"
#include "command/command.h"
#include "explain/explain.h"
#include "gate/gate.h"
#include "inject/fault_make.h"
#include "output/output_file.h"
#include "output/print.h"
#include "record/diagram.h"
#include "state/run.h"
#include "timeline/election_flows.h"

enum { POLL_MS = 20, SILENCE_MS = 2000, DIAGRAM_MESSAGES = 60 };

static void check_trace(struct call *call);
static int run_trace(struct call *call);

static const struct option_row trace_options[] = {
    TEXT_OPTION('l', "link", "LINK", "targets",
                "show only these links: n1:n2, n1-n2, or n2 for all of its links"),
    LIST_OPTION(0, "type", "TYPES", "trace-types",
                "show only these message types, such as vote,append"),
    FLAG_OPTION('a', "all", "include heartbeats and successful append replies"),
    COUNT_OPTION('n', "count", "N", 1, 1000000, "stop after N messages"),
    {.kind = OPTION_SECONDS,
     .name = "for",
     .metavar = "T",
     .help = "stop after this time; 0 means no limit"},
    FLAG_OPTION('e', "election", "show the recorded messages of the last election"),
    COUNT_OPTION(0, "term", "N", 1, RAFT_TERM_MAX, "with --election, show the election of term N"),
    TEXT_OPTION(0, "svg", "FILE", "files",
                "draw a sequence diagram of --count messages (default: 60)"),
    {.kind = OPTION_END},
};

const struct command command_trace = {
    .name = "trace",
    .group = GROUP_WATCH,
    .summary = "show messages live",
    .usage = "",
    .details = "Prints each Raft message when it arrives, with its travel time. An overdue\n"
               "message is marked `LOST` if it is known to be lost, and `not seen` otherwise.\n"
               "\n"
               "The message types are vote, vote_reply, append, append_reply, timeout_now,\n"
               "snapshot, read, read_reply and heartbeat. `1 after 2^3` means one entry\n"
               "following index 2, whose term is 3. See \"Message types\" in\n"
               "`raftctl help raftctl-time`.\n"
               "\n"
               "No messages are available for a cluster that you have attached with\n"
               "`raftctl connect`, or for a server whose traffic raftctl cannot decode. In that\n"
               "case, `--election` exits with 1.",
    .options = trace_options,
    .check = check_trace,
    .run = run_trace,
};

struct trace {
    struct call *call;
    struct raft_fault links;     /* no fault, only a set of links; kind "" = all */
    raft_id ids[RAFT_NODES_MAX]; /* the nodes that the links were made for, by slot */
    uint32_t types;              /* mask of 1 << type; 0 = all */
    uint64_t messages_left;      /* messages to print */
    uint64_t end;                /* wall time of its end, in ns; 0 = it goes on */
    bool is_empty;               /* no message was shown yet */
    bool has_hidden;             /* heartbeats or successful replies were hidden */
    struct diagram *diagram;     /* nullptr = print */
};

static bool is_on_link(const struct trace *trace, const struct raft_message *message)
{
    const struct raft_view_node *from = raft_view_find(trace->call->view, message->from);
    const struct raft_view_node *to = raft_view_find(trace->call->view, message->to);
    return trace->links.kind[0] == 0 || (from != nullptr && to != nullptr &&
                                         (trace->links.row[from->slot] >> to->slot & 1) != 0);
}

/* Reads the view. Updates the wanted links when nodes join or leave. */
static void refresh_view(struct trace *trace)
{
    call_refresh(trace->call);
    const raft_id *ids = trace->call->view->faults.ids;
    if (memcmp(trace->ids, ids, sizeof trace->ids) != 0) {
        raft_fault_follow(&trace->links, trace->ids, ids);
        memcpy(trace->ids, ids, sizeof trace->ids);
    }
}

/* Adds KEY_index and KEY_term, each null if the message does not show it. */
static void add_entry(struct raft_json *json, const char *key, struct raft_last entry)
{
    char name[32];
    bool has_term = entry.term != RAFT_UNREAD;
    snprintf(name, sizeof name, "%s_index", key);
    raft_json_add_known(json, name, has_term || entry.index != 0, (int64_t)entry.index);
    snprintf(name, sizeof name, "%s_term", key);
    raft_json_add_known(json, name, has_term, (int64_t)entry.term);
}

static void add_result(struct raft_json *json, const char *key, bool is_yes,
                       const struct raft_message *reply)
{
    if (reply->append_reply.hint_term == RAFT_UNREAD) {
        raft_json_add_null(json, key);
    } else {
        raft_json_add_bool(json, key, is_yes);
    }
}

/* Adds the fields that the text has. raft/known.h says how a program's message marks the unread
 * ones. */
static void add_fields(struct raft_json *json, const struct raft_message *message)
{
    const struct raft_append *append = &message->append;
    const struct raft_append_reply *reply = &message->append_reply;

    if (message->type == RAFT_MESSAGE_VOTE) {
        raft_json_add_bool(json, "pre", message->vote.pre);
        add_entry(json, "last",
                  (struct raft_last){message->vote.last_index, message->vote.last_term});
    } else if (message->type == RAFT_MESSAGE_VOTE_REPLY) {
        raft_json_add_bool(json, "pre", message->vote_reply.pre);
        add_result(json, "granted", message->vote_reply.granted, message);
    } else if (message->type == RAFT_MESSAGE_APPEND) {
        bool is_read = append->prev_term != RAFT_UNREAD || append->prev_index + append->count > 0;
        raft_json_add_known(json, "entries", is_read, append->count);
        add_entry(json, "prev", (struct raft_last){append->prev_index, append->prev_term});
        raft_json_add_known(json, "commit", append->commit != RAFT_UNREAD, (int64_t)append->commit);
    } else if (message->type == RAFT_MESSAGE_APPEND_REPLY) {
        add_result(json, "ok", reply->ok, message);
        raft_json_add_known(json, "index", reply->hint_index != RAFT_UNREAD || reply->index != 0,
                            (int64_t)reply->index);
    } else if (message->type == RAFT_MESSAGE_SNAPSHOT) {
        add_entry(json, "last",
                  (struct raft_last){message->snapshot.index, message->snapshot.term});
    } else if (message->type == RAFT_MESSAGE_READ_REPLY) {
        raft_json_add_known(json, "index", !message->read_reply.refused,
                            (int64_t)message->read_reply.index);
    }
}

static void print_json(const struct raft_message_flow *flow, const char *text)
{
    struct raft_json *json = new_object("raftctl.message/1", nullptr);
    char when[48];
    print_timestamp(flow->sent != 0 ? flow->sent : flow->received, when, sizeof when);
    raft_json_add_string(json, "time", when);
    raft_json_add_id(json, "from", 'n', flow->message.from);
    raft_json_add_id(json, "to", 'n', flow->message.to);
    raft_json_add_string(json, "type", raft_message_type_name(flow->message.type));
    raft_json_add_count(json, "term", flow->message.term);

    if (flow->is_unknown) {
        raft_json_add_null(json, "lost");
    } else {
        raft_json_add_bool(json, "lost", flow->received == 0);
    }

    bool is_known = flow->sent != 0 && flow->received != 0;
    raft_json_add_number(json, "ms", is_known ? (double)(flow->received - flow->sent) / 1e6 : NAN);
    raft_json_add_string(json, "text", text);
    add_fields(json, &flow->message);
    print_object(json);
}

static void print_flow(const struct call *call, const struct raft_message_flow *flow,
                       const char *text)
{
    char when[48];
    char how[24];
    bool is_lost = flow->received == 0 && !flow->is_unknown;

    print_clock(flow->sent != 0 ? flow->sent : flow->received, when, sizeof when);
    if (flow->received == 0) {
        snprintf(how, sizeof how, "%s", is_lost ? "LOST" : "not seen");
    } else if (flow->sent != 0) {
        snprintf(how, sizeof how, "%.2f ms", (double)(flow->received - flow->sent) / 1e6);
    } else {
        snprintf(how, sizeof how, "%s", flow->is_copy ? "again" : "arrived");
    }

    printf("%s  n%u>n%-2u  %s%8s%s  %-12s  %s\n", when, flow->message.from, flow->message.to,
           print_colour(call->colour && is_lost, RED), how,
           print_colour(call->colour && is_lost, PLAIN), raft_message_type_name(flow->message.type),
           text);
}

static bool is_heartbeat(const struct raft_message *message)
{
    return message->type == RAFT_MESSAGE_APPEND && message->append.count == 0;
}

/* Is it a heartbeat, and does --type name heartbeats? */
static bool is_wanted_heartbeat(const struct trace *trace, const struct raft_message *message)
{
    return is_heartbeat(message) && (trace->types >> RAFT_BREAK_HEARTBEAT & 1) != 0;
}

/* Do --count, --for, --link and --type select this message? */
static bool is_selected(const struct trace *trace, const struct raft_message_flow *flow)
{
    const struct raft_message *message = &flow->message;
    if (trace->messages_left == 0 || !is_on_link(trace, message)) {
        return false;
    }

    /* After its end the trace only waits for the messages that were sent before. */
    uint64_t time = flow->sent != 0 ? flow->sent : flow->received;
    if (trace->end != 0 && time > trace->end) {
        return false;
    }

    return trace->types == 0 || (trace->types >> message->type & 1) != 0 ||
           is_wanted_heartbeat(trace, message);
}

/* Heartbeats and successful replies never end, so they are shown only on request. */
static bool is_hidden(const struct trace *trace, const struct raft_message *message)
{
    if (options_given(&trace->call->options, "all") || is_wanted_heartbeat(trace, message)) {
        return false;
    }

    bool is_ack = message->type == RAFT_MESSAGE_APPEND_REPLY && message->append_reply.ok;
    return is_ack || is_heartbeat(message);
}

static void print_message(const struct call *call, struct raft_message_flow flow)
{
    /* No travel time is shown for a copy. */
    if (flow.is_copy) {
        flow.sent = 0;
    }

    char text[RAFT_GATE_TEXT];
    raft_gate_message_text(&flow.message, text, sizeof text);
    if (call->json) {
        print_json(&flow, text);
    } else {
        print_flow(call, &flow, text);
    }
}

/* Prints or draws a message, if the options select it. */
static void show_flow(void *context, const struct raft_message_flow *flow)
{
    struct trace *trace = context;
    if (!is_selected(trace, flow)) {
        return;
    }
    if (is_hidden(trace, &flow->message)) {
        trace->has_hidden = true;
        return;
    }

    if (trace->diagram == nullptr) {
        print_message(trace->call, *flow);
    } else if (!diagram_add_message(trace->diagram, flow)) {
        return; /* A message that cannot be drawn does not count. */
    }

    trace->is_empty = false;
    trace->messages_left--;
}

static void read_roles(const struct call *call, struct raft_timeline *timeline)
{
    const struct raft_archive_source source = run_present(call);
    struct raft_archive *archive = raft_archive_open(&source);
    struct raft_archive_item item;
    raft_reading_begin(&timeline->reading, call->view);
    while (raft_archive_next(archive, &item)) {
        raft_timeline_item(timeline, &item);
    }
    raft_archive_close(&archive);
}

/* Returns the contest in which a term was begun; term 0 = the last one. */
static struct raft_contest find_election(const struct call *call, raft_term term)
{
    const struct raft_archive_source source = run_present(call);
    struct raft_archive *archive = raft_archive_open(&source);
    struct raft_reading reading = {};
    struct raft_elections elections = {};
    struct raft_contest found = {};

    raft_reading_begin(&reading, call->view);
    for (struct raft_archive_item item; raft_archive_next(archive, &item);) {
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            raft_reading_event(&reading, &item.event);
            raft_elections_event(&elections, &reading, &item.event, item.real);
            raft_elections_select(&elections, &reading, term, &found);
        }
    }

    raft_elections_free(&elections);
    raft_archive_close(&archive);
    return found;
}

/* Shows the messages of a past election, which the nodes have recorded. */
static void read_election(struct trace *trace)
{
    const char *unread = explain_unread_messages(trace->call);
    if (unread != nullptr) {
        fatal(trace->call, EXIT_FALSE, "cannot show messages: %s", unread);
    }

    raft_term term = options_number(&trace->call->options, "term", 0);
    const struct raft_contest election = find_election(trace->call, term);
    if (term != 0 && election.begin == 0) {
        fatal(trace->call, EXIT_FALSE,
              "no election of term %" PRIu64 " was recorded (raftctl timeline shows the terms)",
              term);
    }

    const struct raft_flows_source source = {trace->call->shm, trace->call->view, show_flow, trace};
    raft_election_flows_read(&election, &source);

    if (raft_election_flows_are_overwritten(&election, trace->call->shm)) {
        call_warn(trace->call,
                  "older records were overwritten, so some election messages may be missing");
    }

    if (trace->is_empty) {
        fatal(trace->call, EXIT_FALSE, "%s (raftctl %s starts an election)",
              election.begin == 0
                  ? "no election was recorded"
                  : "no matching messages from the election are still in the record",
              raft_view_can(trace->call->view, RAFT_CAN_MANAGE) ? "campaign n1" : "restart all");
    }
}

/* Returns the mask of --type. Of the types from RAFT_BREAK_REQUEST on, only heartbeat is shown. */
static uint32_t read_types(const struct call *call)
{
    const char *text = options_text(&call->options, "type", nullptr);
    struct raft_break wanted = {.types = 0};
    char message[512];
    if (text != nullptr &&
        raft_break_read_types(&wanted, text, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    for (uint32_t type = RAFT_BREAK_REQUEST; wanted.types >> type != 0; type++) {
        if ((wanted.types >> type & 1) != 0 && type != RAFT_BREAK_HEARTBEAT) {
            call_warn(call, "the type %s applies only to breakpoints and never appears in a trace",
                      raft_break_type_name(type));
        }
    }
    return (uint32_t)wanted.types;
}

/* Says why there is no message. Returns false if it is too early to know. */
static bool explain_silence(const struct trace *trace, bool is_last)
{
    const char *more =
        trace->diagram != nullptr ? "; press Ctrl-C to draw the messages so far" : "";
    if (trace->call->view->frozen) {
        say(trace->call,
            "the cluster is frozen, so no messages arrive; continue with: raftctl thaw");
    } else if (trace->has_hidden) {
        say(trace->call,
            "only heartbeats or successful append replies have arrived so far; use -a to show "
            "them%s",
            is_last ? "" : more);
    } else if (is_last) {
        say(trace->call, "no matching message arrived");
    }

    return trace->call->view->frozen || trace->has_hidden || is_last;
}

/* Is a message from before the end of the trace still on its way? */
static bool awaits_message(const struct trace *trace, const struct raft_flows *flows)
{
    bool awaits = flows->reader.count > 0 && flows->reader.list[0].real <= trace->end;
    for (size_t i = 0; i < flows->count && flows->list[i].sent <= trace->end; i++) {
        awaits |= flows->list[i].received == 0;
    }
    return awaits && !trace->call->view->frozen;
}

enum { OUTPUT, SIGNALS }; /* the descriptors that can end a trace */

/* Waits up to POLL_MS, and reads the view. Sets trace->end after a signal, when the output is
 * closed, or at end_ms. */
static void wait_for_more(struct trace *trace, struct pollfd ends[2], uint64_t end_ms,
                          const struct raft_shm *shm)
{
    /* After the end, SIGNALS is not polled: it stays readable. */
    bool is_stopped = poll(ends, trace->end == 0 ? 2 : 1, POLL_MS) > 0;
    refresh_view(trace);

    if (trace->end == 0 && (is_stopped || raft_clock_ms() >= end_ms)) {
        trace->end = raft_shm_wall(shm);
    }
}

/* Shows the new messages. Returns whether more may follow. */
static bool show_new_messages(struct trace *trace, struct raft_flows *flows, struct raft_shm *shm)
{
    /* The last read also shows the messages that have not arrived. */
    bool is_overdue = trace->end != 0 && raft_shm_wall(shm) > trace->end + RAFT_FLOWS_OVERDUE_NS;
    bool is_last = is_overdue || !view_runs(trace->call->view);

    /* The nodes record all messages only while a reader keeps asking for them. */
    raft_shm_messages_want(shm);
    const struct raft_flows_source source = {shm, trace->call->view, show_flow, trace};
    raft_flows_read(flows, &source, is_last ? RAFT_FLOWS_LAST : RAFT_FLOWS_MORE);

    if (is_last || trace->messages_left == 0) {
        return false;
    }
    return trace->end == 0 || awaits_message(trace, flows);
}

static void warn_of_overwritten(const struct call *call, uint64_t count)
{
    if (count > 0) {
        (void)complain(call, EXIT_DONE, "warning: %" PRIu64 " %s read", count,
                       count == 1 ? "message was overwritten before it was"
                                  : "messages were overwritten before they were");
    }
}

/* Shows messages until enough came, the time is over, the cluster stops or the output is closed. A
 * diagram also ends with ^C. After trace->end it waits for the messages still in flight. */
static void follow(struct trace *trace, struct raft_flows *flows, struct raft_shm *shm)
{
    uint64_t for_ms = options_number(&trace->call->options, "for", 0);
    uint64_t end_ms = for_ms != 0 ? raft_clock_ms() + for_ms : UINT64_MAX;
    uint64_t explain_ms = raft_clock_ms() + SILENCE_MS;
    struct pollfd ends[] = {
        [OUTPUT] = output_reader(),
        [SIGNALS] = {.fd = trace->diagram != nullptr ? catch_signals() : -1, .events = POLLIN}};

    const char *unread = explain_unread_messages(trace->call);
    bool is_explained = unread != nullptr;
    if (unread != nullptr) {
        call_warn(trace->call, "cannot show messages: %s", unread);
    }

    raft_shm_messages_want(shm);
    raft_shm_messages_skip(shm, &flows->reader.cursor);

    for (bool goes_on = true; goes_on;) {
        wait_for_more(trace, ends, end_ms, shm);
        goes_on = show_new_messages(trace, flows, shm);
        if (ends[OUTPUT].revents != 0 || fflush(stdout) != 0) {
            goes_on = false;
        }

        /* A trace that shows nothing says why, once: after SILENCE_MS, or at its end. */
        bool is_time_to_explain = !goes_on || raft_clock_ms() >= explain_ms;
        if (trace->is_empty && !is_explained && is_time_to_explain) {
            is_explained = explain_silence(trace, !goes_on);
        }
    }

    raft_file_close(&ends[SIGNALS].fd);
    warn_of_overwritten(trace->call, flows->reader.cursor.lost);
}

static void check_trace(struct call *call)
{
    output_check_option(call, "svg", OUTPUT_PICTURE);

    if (options_given(&call->options, "election") && options_given(&call->options, "for")) {
        fatal(call, EXIT_USAGE,
              "--for cannot be used with --election, which shows a past election");
    }

    if (options_given(&call->options, "term") && !options_given(&call->options, "election")) {
        fatal(call, EXIT_USAGE, "--term requires --election");
    }

    if (call->is_rehearsal) {
        (void)read_types(call);
    }
    if (call->is_rehearsal && options_given(&call->options, "link")) {
        fault_add_links(call, options_text(&call->options, "link", ""),
                        &(struct raft_fault){.kind = "link"});
    }
}

static int run_trace(struct call *call)
{
    const char *svg = options_text(&call->options, "svg", nullptr);
    const char *link = options_text(&call->options, "link", nullptr);
    struct trace trace = {.call = call, .is_empty = true};
    struct raft_flows flows = {.count = 0};
    struct raft_timeline timeline = {.nodes_count = 0};
    struct raft_shm *shm = nullptr;
    char path[PATH_MAX];
    char message[PATH_MAX + 128];
    bool is_past = options_given(&call->options, "election");
    trace.messages_left = options_number(
        &call->options, "count", svg != nullptr && !is_past ? DIAGRAM_MESSAGES : UINT64_MAX);

    trace.types = read_types(call);
    must(call_open(call, false));
    if (link != nullptr) {
        snprintf(trace.links.kind, sizeof trace.links.kind, "link");
        fault_add_links(call, link, &trace.links);
    }

    memcpy(trace.ids, call->view->faults.ids, sizeof trace.ids);
    raft_paths_table(&call->paths, path, sizeof path);
    must_succeed(call, raft_shm_open(path, true, &shm, message, sizeof message), message);
    trace.diagram = svg != nullptr ? diagram_create(call->view) : nullptr;

    if (is_past) {
        read_election(&trace);
    } else {
        follow(&trace, &flows, shm);
    }

    if (trace.diagram != nullptr) {
        read_roles(call, &timeline);
        raft_timeline_end(&timeline, call->view, raft_shm_wall(shm));
        diagram_add_roles_of_messages(trace.diagram, &timeline);
        must(diagram_save(call, trace.diagram, svg));
    }

    diagram_free(&trace.diagram);
    raft_flows_free(&flows);
    raft_timeline_free(&timeline);
    raft_shm_close(&shm);
    return EXIT_DONE;
}
