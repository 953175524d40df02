/* SPDX-License-Identifier: MIT
 *
 * Plays single stories on a "subject": a user's program, or raftctl's own Raft.
 */
#ifndef RAFT_SEARCH_PLAY_H
#define RAFT_SEARCH_PLAY_H

#include <stdio.h>

#include "search/run.h"

/* What explains a program's finding, as lines. */
struct raft_search_details {
    char causes[RAFT_GUEST_TEXT];
    char nodes[RAFT_GUEST_TEXT];
    char stacks[RAFT_GUEST_TEXT];
    struct raft_json *exchange; /* owned; as from raft_guest_exchange() */
};

struct raft_search_subject {
    struct raft_virtual_program *program; /* nullptr = our Raft */
    struct raft_guest_server *server; /* nullptr unless `program` is a server, and then owns it */
    struct raft_guest *guest;         /* of this process; nullptr = our Raft */
    struct raft_topology topology;
    struct raft_program_names names;
    bool is_lab; /* the program is a solution of MIT's lab */

    struct raft_sim_plans *plans; /* as in struct raft_story */
    uint32_t seed_offset;         /* as in struct raft_story */
    bool traces_messages;         /* a trace shows every message, and every repeated line */
    bool is_examined;             /* a run that fails fills `details` */
    struct raft_search_details details;
};

/* Gets what a search has to say while it works. Each function may be nullptr. */
struct raft_search_listener {
    void *context;
    void (*show_progress)(void *context, const char *text); /* "" = the phase is over */
    void (*note)(void *context, const char *text);
    void (*warn)(void *context, const char *text);
    /* is_new: the run has begun a group of findings. */
    void (*take_run)(void *context, const struct raft_search_run *run, bool is_new);
};

static inline void raft_search_show_progress(const struct raft_search_listener *listener,
                                             const char *text)
{
    if (listener->show_progress != nullptr) {
        listener->show_progress(listener->context, text);
    }
}

/* Returns what the recipe of a socket server allows; nullptr for other nodes. */
static inline const struct raft_guest_abilities *
raft_search_abilities(const struct raft_search_subject *subject)
{
    return subject->server != nullptr ? raft_guest_server_abilities(subject->server) : nullptr;
}

/* Returns the part of the manual that says how the messages of the program are read. */
static inline const char *raft_search_find_help(const struct raft_search_subject *subject)
{
    return subject->server != nullptr ? "\"If no leader appears\" in raftctl help own-server"
                                      : "MESSAGES in raftctl help own-nodes";
}

double raft_search_clock(void); /* real time, in seconds */

/* A signal handler that stops the present run: it sets raft_guest_is_interrupted. */
void raft_search_note_interrupt(int number);

/* Opens a guest for the program in this process. nullptr: *end says why. */
struct raft_guest *raft_search_open_guest(const struct raft_search_subject *subject,
                                          struct raft_virtual_end *end);
/* Plays a story. out gets it with its trace; nullptr = nothing does. */
void raft_search_play(struct raft_search_subject *subject, const char *story, FILE *out,
                      struct raft_search_run *run);
/* Plays the story of a seed and returns it; the caller frees it. */
char *raft_search_play_seed(struct raft_search_subject *subject, const struct raft_hunt_plan *plan,
                            uint64_t seed, FILE *out, struct raft_search_run *run);
/* Returns the same story. Plays it only if the plan has a duration, because its length then depends
 * on the run. */
char *raft_search_write_seed(struct raft_search_subject *subject, const struct raft_hunt_plan *plan,
                             uint64_t seed);

/* repeats.c */
struct raft_story;
/* Makes this story print no line of its trace very often. It works for one story at a time. */
void raft_search_limit_repeats(struct raft_story *story);

#endif
