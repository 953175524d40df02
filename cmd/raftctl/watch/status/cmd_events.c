/* SPDX-License-Identifier: MIT */
/* events: prints the events of a run, and with -f waits for more. */
#include <string.h>

#include "base/text.h"
#include "children/exit_watcher.h"
#include "command/command.h"
#include "output/print.h"
#include "shm/event_text.h"
#include "state/run.h"
#include "state/status_json.h"
#include "status/since.h"

static void check_events(struct call *call);
static int run_events(struct call *call);

static const struct option_row events_options[] = {
    FLAG_OPTION('f', "follow", "keep printing events as they happen"),
    TEXT_OPTION(0, "since", "SEQ|TIME", nullptr,
                "start at this sequence number, or at a time such as 5m (ago) or 14:30"),
    LIST_OPTION(0, "type", "TYPES", "event-types",
                "show only these event types, such as role,leader"),
    PREVIOUS_OPTION,
    {.kind = OPTION_END},
};

const struct command command_events = {
    .name = "events",
    .group = GROUP_WATCH,
    .summary = "show what happened",
    .usage = "",
    .details = "Prints the events of the current run. Each event has a sequence number (seq).\n"
               "\n"
               "The event types are role, substate, leader, trace, process, fault, command,\n"
               "storage, freeze, break, edit, cluster, cause and program. A busy node omits most\n"
               "of its substate changes. See also \"The record of a run\" in\n"
               "`raftctl help raftctl`.\n"
               "\n"
               "Examples:\n"
               "  raftctl events --type role,leader\n"
               "  raftctl events --since 10  # start at seq 10\n"
               "  raftctl events --since 5m  # the last five minutes",
    .options = events_options,
    .ignores = {.name = "follow", .with = "previous"},
    .check = check_events,
    .run = run_events,
};

/* Which events are printed. */
struct selection {
    uint64_t types;   /* a mask of bits 1 << type */
    uint64_t seq;     /* of the first one */
    int64_t since_us; /* wall clock; the first event at or after it resets this to 0 */
};

static void read_start(const struct call *call, struct selection *selection)
{
    const char *text = options_text(&call->options, "since", "1");
    if (raft_text_number(text, &selection->seq)) {
        return;
    }

    selection->seq = 1;
    if (!since_read(text, since_now_us(), &selection->since_us)) {
        fatal(call, EXIT_USAGE, "--since: expected a sequence number, " SINCE_WANTED ", got \"%s\"",
              text);
    }
}

/* Reads --type "role,leader" as a mask of bits 1 << type. */
static uint64_t read_types(const struct call *call)
{
    const char *types = options_text(&call->options, "type", nullptr);
    uint64_t mask = types == nullptr ? UINT64_MAX : 0;
    while (types != nullptr) {
        size_t bytes = strcspn(types, ",");
        char names[256] = "";
        uint64_t bit = 0;

        for (uint32_t i = 0; i < RAFT_SHM_EVENT_COUNT; i++) {
            const char *name = raft_shm_event_type_name(i);
            if (strlen(name) == bytes && strncmp(types, name, bytes) == 0) {
                bit |= UINT64_C(1) << i;
            }
            append(names, sizeof names, "%s%s", i == 0 ? "" : ", ", name);
        }

        if (bit == 0) {
            fatal(call, EXIT_USAGE, "unknown event type \"%.*s\" (valid types: %s)", (int)bytes,
                  types, names);
        }

        mask |= bit;
        types = types[bytes] == ',' ? types + bytes + 1 : nullptr;
    }
    return mask;
}

static enum colour colour_of(const struct raft_shm_event *event)
{
    switch (event->type) {
    case RAFT_SHM_EVENT_COMMAND:
        return BOLD;
    case RAFT_SHM_EVENT_PROCESS:
    case RAFT_SHM_EVENT_FAULT:
        return YELLOW;
    case RAFT_SHM_EVENT_ROLE:
        return event->role.to == RAFT_ROLE_LEADER ? GREEN : CYAN;
    case RAFT_SHM_EVENT_SUBSTATE:
    case RAFT_SHM_EVENT_TRACE:
        return DIM;
    default:
        return PLAIN;
    }
}

static void print_line(const struct call *call, const struct raft_shm_event *event)
{
    char text[RAFT_SHM_SENTENCE];
    char when[48];
    char who[16] = "-";

    raft_shm_event_text(event, text, sizeof text);
    print_clock(event->real, when, sizeof when);
    if (event->node != 0) {
        snprintf(who, sizeof who, "n%u", event->node);
    }

    enum colour colour = colour_of(event);
    bool paint = call->colour && colour != PLAIN;
    printf("%6llu  %s  %-4s %-8s  %s", (unsigned long long)event->seq, when, who,
           raft_shm_event_type_name(event->type), print_colour(paint, colour));
    raft_text_print(stdout, text);
    printf("%s\n", print_colour(paint, PLAIN));
}

static void print_events(struct call *call, struct selection *selection,
                         struct raft_archive *archive)
{
    const uint64_t types = selection->types;
    struct raft_archive_item item;
    const struct raft_shm_event *event = &item.event;
    uint64_t thinned = raft_archive_thinned(archive);
    while (raft_archive_next(archive, &item)) {
        if (item.kind == RAFT_ARCHIVE_GAP) {
            run_warn(call, &item.gap);
        }

        if (item.kind != RAFT_ARCHIVE_EVENT) {
            continue;
        }

        /* Once started, the output has no holes, even if the wall clock is set back. */
        if ((int64_t)(event->real / 1000) < selection->since_us) {
            continue;
        }
        selection->since_us = 0;

        /* Unknown types share one bit, which is set only without --type. */
        uint32_t type = event->type < RAFT_SHM_EVENT_COUNT ? event->type : RAFT_SHM_EVENT_COUNT;
        if ((types >> type & 1) == 0) {
            continue;
        }

        if (call->json) {
            print_object(status_json_event(event));
        } else {
            print_line(call, event);
        }
    }

    bool shows_routine =
        (types & (1U << RAFT_SHM_EVENT_SUBSTATE | 1U << RAFT_SHM_EVENT_TRACE)) != 0;
    if (raft_archive_thinned(archive) > thinned && shows_routine) {
        call_warn(call,
                  "routine substate events up to seq %llu were deleted to save space, as were "
                  "repeated pre-votes",
                  (unsigned long long)raft_archive_thinned(archive));
    }
}

/* Ends when the cluster stops or standard output is closed. */
static void follow_events(struct call *call, struct selection *selection,
                          struct raft_archive *archive)
{
    struct exit_watcher *exit_watcher = exit_watcher_start(&call->paths);
    bool more = true;
    while (more) {
        uint32_t bell = raft_shm_bell(call->shm); /* A change after this read ends the wait. */
        call_refresh(call);
        exit_watcher_update(exit_watcher, call->view);
        print_events(call, selection, archive);
        more = fflush(stdout) == 0 && ferror(stdout) == 0 && view_runs(call->view) &&
               exit_watcher_wait(exit_watcher, call->shm, bell, UINT64_MAX);
    }
    exit_watcher_stop(&exit_watcher);
}

static void check_events(struct call *call)
{
    struct selection selection = {.types = read_types(call)};
    read_start(call, &selection);
}

static int run_events(struct call *call)
{
    struct selection selection = {.types = read_types(call)};
    read_start(call, &selection);

    struct raft_archive_source source = run_open(call);
    source.since = selection.seq;
    struct raft_archive *archive = raft_archive_open(&source);
    if (options_given(&call->options, "follow") && call->shm != nullptr) {
        follow_events(call, &selection, archive);
    } else {
        print_events(call, &selection, archive);
    }
    raft_archive_close(&archive);
    return EXIT_DONE;
}
