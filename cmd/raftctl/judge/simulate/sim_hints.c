/* SPDX-License-Identifier: MIT */
/* Chooses the hints for a finding, by what its run has shown and by the faults of its story. */
#include "simulate/sim_hints.h"

#include <stdio.h>
#include <string.h>

/* The faults that are left in a shrunk story. */
struct story_faults {
    bool kills;
    bool restarts;       /* "restart n1", or "kill n1" and later "start all" */
    bool crashes_before; /* "restart n1 --before sync" */
    bool tears;          /* "restart n1 --power --torn" */
    bool moves_clock;    /* "clock n1 +900ms"; "elect n1" does that too */
    bool duplicates;     /* "link all dup=20%", or "break add .. then=duplicate" */
};

static bool contains(const char *story, const char *part)
{
    return strstr(story, part) != nullptr;
}

static struct story_faults read_faults(const char *story)
{
    const char *first_kill = strstr(story, "\nkill ");
    bool starts_again = first_kill != nullptr && contains(first_kill, "\nstart ");

    return (struct story_faults){
        .kills = first_kill != nullptr,
        .restarts = starts_again || contains(story, "\nrestart "),
        .crashes_before = contains(story, " --before "),
        .tears = contains(story, " --torn"),
        .moves_clock = contains(story, "\nclock ") || contains(story, "\nelect "),
        .duplicates = contains(story, " dup=") || contains(story, "=duplicate"),
    };
}

static void print_hint(const char *text)
{
    printf("  hint:    %s\n", text);
}

/* For a program that does not work at all yet. */
static void hint_at_first_steps(const struct sim_clues *clues)
{
    if (clues->is_silent) {
        print_hint("a node must send request_vote when its election timer expires; see raftctl "
                   "help own-nodes");
    } else if (clues->missing_step != nullptr) {
        printf("  hint:    %s; see raftctl help own-nodes\n", clues->missing_step);
    } else if (clues->lacks_input_file) {
        print_hint(clues->is_server ? SIM_LINK_HINT : SIM_FOLDER_HINT);
    }
}

static bool may_lack_storage(const struct sim_clues *clues, const struct story_faults *faults)
{
    if (clues->has_file) {
        return false;
    }
    if (faults->restarts) {
        return true;
    }

    /* The story does not start the node again, so only lost data points to the storage. */
    return faults->kills && (clues->has_wrong_answer || clues->has_lost_state);
}

static void hint_at_saves(const struct sim_clues *clues, const struct story_faults *faults)
{
    /* Shrinking may keep a crash only for its timing. So a save is blamed only if the finding
     * shows that data is missing or damaged. */
    bool blames_save = clues->has_lost_state || clues->has_ended_in_restart;

    /* A node that cannot restart although it has lost nothing was interrupted in its save. */
    bool lacks_data = clues->has_lost_state || (blames_save && clues->has_lost_data);
    if (clues->has_disk_error && (lacks_data || clues->has_wrong_answer)) {
        print_hint("after a failed write or sync, a node must not rely on that data: check the "
                   "result of each call, and exit on an error");
        return;
    }

    if (blames_save && faults->tears) {
        print_hint("a torn write leaves old bytes or zeros in some sectors: on startup, discard "
                   "the last save if it is damaged");
        return;
    }

    bool has_crash_in_save = faults->crashes_before && clues->has_crashed_in_save;
    if (blames_save && (has_crash_in_save || clues->has_disk_error)) {
        print_hint("a node can crash between any two system calls while it saves its state: append "
                   "to the file, or write a new file, fsync it, and then rename it");
    }

    if (clues->has_lost_data && (blames_save || clues->has_wrong_answer)) {
        print_hint("flush and fsync a file before a message or a rename relies on it; --faults "
                   "all,-power disables power cuts");
    }
}

static void hint_at_answers(const struct sim_clues *clues, const struct story_faults *faults)
{
    /* A read that goes through the log needs no lease. */
    if (faults->moves_clock && !clues->has_logged_read) {
        print_hint("if reads rely on a lease, add --faults all,-clock");
    }

    if (faults->duplicates) {
        print_hint("if the program does not deduplicate requests, add --faults all,-duplicate");
    }
}

void sim_print_hints(const struct sim_clues *clues, const char *story)
{
    const struct story_faults faults = read_faults(story);
    hint_at_first_steps(clues);

    if (may_lack_storage(clues, &faults)) {
        print_hint("if the program stores nothing yet, add --faults all,-crash");
    }
    hint_at_saves(clues, &faults);

    if (clues->has_wrong_answer) {
        hint_at_answers(clues, &faults);
    }
}
