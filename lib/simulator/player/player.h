/* SPDX-License-Identifier: MIT
 *
 * A simulated cluster that runs forwards and backwards.
 *
 * A player plays a story (raftctl-story(7)) in steps. A step is one event of the world, such as a
 * message that arrives or a timer that fires, or one command of the story. A position is the number
 * of steps since the beginning. Going back plays the story again up to an earlier position: the
 * same steps lead to the same state.
 *
 * A user can add a command at any position. The steps that followed this position stay as another
 * branch, to which the user can return. The steps up to a position can be saved as a story.
 *
 * For a display, the player fills a status table (shm/shm.h) as a real cluster does. One thread.
 */
#ifndef RAFT_PLAYER_PLAYER_H
#define RAFT_PLAYER_PLAYER_H

#include "shm/shm.h"
#include "sim/guest.h"
#include "sim/pause.h"
#include "sim/sim.h"

enum { RAFT_PLAYER_BRANCHES_MAX = 256, RAFT_PLAYER_TEXT = 512, RAFT_PLAYER_RUNS = 20 };

struct raft_player;

/* Plays the story once to learn its steps, and goes back to the beginning. Returns nullptr if a
 * command is wrong; message begins with the line number. If an expectation or a checker fails,
 * message says so, and the story can be played up to there; else message is empty. */
struct raft_player *raft_player_open(const char *story, char *message, size_t message_bytes);
/* The same with other nodes than our Raft; guest nullptr = none. It must outlive the player. What
 * the nodes print becomes events of the type PROGRAM. */
struct raft_player *raft_player_open_guest(const char *story, const struct raft_sim_guest *guest,
                                           char *message, size_t message_bytes);
void raft_player_close(struct raft_player **player); /* nullptr is fine */

uint64_t raft_player_position(const struct raft_player *player);
/* The furthest position that was reached in this branch. */
uint64_t raft_player_end(const struct raft_player *player);
/* Whether it plays the clients and faults of a seed, which end by themselves. */
bool raft_player_is_trial(const struct raft_player *player);
/* These two are about all clusters of the whole story. The warning that a wipe or poke ends the
 * checks of safety, or ""; and the mask of the checkers that without= leaves out. */
const char *raft_player_unchecked(const struct raft_player *player);
uint32_t raft_player_left_out(const struct raft_player *player);
/* Time of the world, as in its trace. */
raft_time raft_player_time(const struct raft_player *player);
/* The number of clusters that the story has ended before the present one. */
uint32_t raft_player_clusters(const struct raft_player *player);
/* nullptr before the first command. */
struct raft_sim *raft_player_world(struct raft_player *player);
/* What a checker found at this position; nullptr = nothing. */
const char *raft_player_failure(const struct raft_player *player);
/* The same without the time and the checker's name. */
const char *raft_player_finding(const struct raft_player *player);
/* Returns raft_player_finding(), or else why the story failed when it was first played: `verify`
 * and `expect` are not played again. nullptr = no failure. *check gets the name of the checker, or
 * "story" for an expectation. */
const char *raft_player_verdict(const struct raft_player *player, const char **check,
                                raft_time *time);
/* When a message arrives: UINT64_MAX = it is held, 0 = it is not on its way. */
raft_time raft_player_arrival(const struct raft_player *player, const struct raft_message *message);

/* The breakpoint's hit at which the cluster is frozen; nullptr = none. */
const struct raft_hit *raft_player_hit(const struct raft_player *player);
/* Thaws a cluster that a breakpoint has frozen at the end of this branch. */
void raft_player_wake(struct raft_player *player);

/* Runs the commands before the first event, which make the cluster. */
void raft_player_begin(struct raft_player *player);
/* One step forward. Returns false if nothing more happens. */
bool raft_player_next(struct raft_player *player);
/* Goes to the beginning. Returns the position of the end; UINT64_MAX for a trial. */
uint64_t raft_player_rewind(struct raft_player *player);
/* Plays up to a position, and calls after_step after each step. False: nothing more happens before.
 */
bool raft_player_play(struct raft_player *player, uint64_t position,
                      void (*after_step)(void *context), void *context);
/* The command that was the last step; nullptr = it was an event. */
const char *raft_player_last_command(const struct raft_player *player);
/* The comment that describes this part of the story; nullptr = there is none. */
const char *raft_player_comment(const struct raft_player *player);
/* Describes the next step: a command, or "n2 gets m17: append from n1: ..". */
void raft_player_next_text(struct raft_player *player, char *text, size_t bytes);
/* When the next step happens; UINT64_MAX = never. */
raft_time raft_player_next_time(struct raft_player *player);
/* Goes to a position. Beyond the end of the branch, it plays at most a minute of the world's time,
 * except in a trial. Returns false if it stops before the position. */
bool raft_player_go(struct raft_player *player, uint64_t position);
/* Goes to the last position at or before this time. */
void raft_player_go_time(struct raft_player *player, raft_time time);

/* What raft_player_seek() finds. */
enum raft_player_mark {
    RAFT_PLAYER_ELECTION = 1, /* a leader is elected */
    RAFT_PLAYER_COMMIT = 2,   /* an entry is committed for the first time */
    RAFT_PLAYER_COMMENT = 4,  /* of the story */
    RAFT_PLAYER_BREAK = 8     /* a breakpoint has frozen the cluster; every search ends there */
};
/* Goes to the next or the previous one. For a comment, this is the end of the part that it
 * describes: the position before the next comment, or the end of the story. Returns
 * false if there is none (within a minute of the world's time): then the position stays. */
bool raft_player_seek(struct raft_player *player, enum raft_player_mark mark, bool forward);
/* The same forwards, to where is_found returns true. It is called after each step, and may read the
 * status table. */
typedef bool (*raft_player_test)(void *context);
bool raft_player_find(struct raft_player *player, raft_player_test is_found, void *context);

/* Runs a command of raftctl-story(7) here, as a step of its own. Returns false, with the reason in
 * message, if it is wrong: then nothing has changed. Else message may have a warning or failure. */
bool raft_player_do(struct raft_player *player, const char *command, char *message,
                    size_t message_bytes);

/* A branch, compared with the present one. */
struct raft_player_branch {
    uint64_t from; /* the position up to which it is the same as the present branch */
    uint64_t end;
    const char *next; /* the first command there that differs; nullptr = none */
};
uint32_t raft_player_branches(const struct raft_player *player, uint32_t *present);
void raft_player_branch(const struct raft_player *player, uint32_t number,
                        struct raft_player_branch *branch);
/* Goes to the position at which the branch (1, 2, ..) leaves the present one, and follows it from
 * there. */
void raft_player_switch(struct raft_player *player, uint32_t number);

/* Writes a story that leads to this position and checks that the state there is the same. */
[[nodiscard]] bool raft_player_save(const struct raft_player *player, FILE *out);

/* A node that has started, with the log that its disk has kept. */
struct raft_player_start {
    raft_id id;
    raft_term term;
    raft_id vote;
    raft_index commit;
    raft_index last;
    uint32_t runs_count;
    struct raft_run runs[RAFT_PLAYER_RUNS]; /* the newest ones of its log */
};

/* Gets what the nodes do in later steps, in the order in which it happens. A callback may be
 * nullptr.
 */
struct raft_player_observer {
    void *context;
    void (*event)(void *context, const struct raft_shm_event *event); /* as the table gets it */
    void (*start)(void *context, const struct raft_player_start *start);
    void (*appended)(void *context, raft_id id, const struct raft_entry *entry);
    void (*truncated)(void *context, raft_id id, raft_index first);
    void (*installed)(void *context, raft_id id, const struct raft_snapshot *snapshot,
                      bool keep_suffix);
    void (*message)(void *context, bool outgoing, const struct raft_message *message);
    void (*commit)(void *context, raft_id id, raft_index commit);
    void (*config)(void *context, raft_id id, raft_index index, const struct raft_config *config);
};
void raft_player_observe(struct raft_player *player, const struct raft_player_observer *observer);

/* Brings the status table up to date and returns it. It is a new one after a step back: *life
 * changes. Its events are those of the last steps. */
const struct raft_shm *raft_player_table(struct raft_player *player, uint64_t *life);

#endif
