/* SPDX-License-Identifier: MIT
 *
 * The inside of a player. player.c makes steps, script.c keeps the commands of each branch and
 * writes them as a story, table.c fills the status table.
 */
#ifndef RAFT_PLAYER_INTERNAL_H
#define RAFT_PLAYER_INTERNAL_H

#include "player/player.h"
#include "publish/stall.h"
#include "story/story.h"

struct raft_player_command {
    uint64_t at;    /* the position at which it runs */
    raft_time time; /* in the trace */
    bool waits;     /* time passes without events before it */
    char *text;     /* owned */
};

/* A step that has marks (enum raft_player_mark). A search backwards uses them. */
struct raft_player_place {
    uint64_t at; /* after the step */
    uint32_t marks;
};

/* One branch: its commands, and the steps that have marks. */
struct raft_player_script {
    struct raft_player_command *commands;
    size_t count;
    size_t capacity;
    uint64_t end;                     /* the furthest position that was reached */
    struct raft_player_place *places; /* ascending, of all steps so far */
    size_t places_count;
    size_t places_capacity;
};

/* A node as the table shows it. */
struct raft_player_node {
    struct raft_player *player;
    raft_id id;
    uint64_t lives;   /* number of starts, up to the observed process; 0 = it is down */
    uint64_t started; /* ns of the world + 1; 0 = never */
    uint64_t ended;
    raft_time timer;       /* when its next timer was due after the last step, by its own clock */
    raft_time contact;     /* raft_shm_last_contact() after the last step */
    raft_time own_contact; /* the same by its own clock */
    bool is_up;
    bool is_paused;
    bool is_candidate;
    bool has_led; /* the last leader that it knew was itself */
    struct raft_stall stall;
    struct raft_node_observer observer;
};

struct raft_player {
    struct raft_story story;
    struct raft_sim_guest guest; /* a copy; without a kind: our Raft */
    uint64_t position;
    size_t next; /* index of the next command in the script */
    struct raft_player_script scripts[RAFT_PLAYER_BRANCHES_MAX];
    uint32_t scripts_count;
    uint32_t present;   /* index of the script that is played */
    uint64_t elections; /* before the present step */
    uint64_t committed;
    uint32_t marks; /* of the last step: enum raft_player_mark */
    bool has_hit;   /* after the last step a breakpoint freezes the cluster */

    /* The result of the first play: */
    char *verdict; /* owned; nullptr = it has not failed */
    char checker[32];
    raft_time verdict_time;
    char unchecked[64]; /* raft_player_unchecked() */
    uint32_t left_out;  /* raft_player_left_out() */
    bool ends_in_trial; /* its last cluster goes on by itself */

    struct raft_shm *shm;
    uint64_t life; /* counts the tables: each step back makes another */
    bool is_quiet; /* the steps write no events */
    struct raft_player_node nodes[RAFT_NODES_MAX];
    struct raft_fault faults[RAFT_FAULTS_MAX];   /* those that have had an event, by index */
    uint32_t shown_world;                        /* the cluster of the story that `nodes` shows */
    uint32_t slots;                              /* of the table that are in use */
    uint64_t start_ticks;                        /* when this process started, in clock ticks */
    const struct raft_player_observer *observer; /* borrowed; nullptr = none */
};

/* script.c */
void raft_player_script_push(struct raft_player_script *script, uint64_t at, raft_time time,
                             const char *text);
/* Copies the first `count` commands, and the marks up to the position `at`. */
void raft_player_script_copy(struct raft_player_script *to, const struct raft_player_script *from,
                             uint64_t at, size_t count);
void raft_player_script_mark(struct raft_player_script *script, uint64_t at, uint32_t marks);
void raft_player_script_finish(struct raft_player_script *script);
struct raft_player_script *raft_player_script(struct raft_player *player);

/* table.c */
void raft_player_table_begin(struct raft_player *player);
/* Writes what the last step did; command = its text, or nullptr. */
void raft_player_table_step(struct raft_player *player, const char *command);
/* Writes a line that a program has printed as an event. */
void raft_player_table_print(void *player, raft_id id, const char *text);
/* The same for a write or a sync of a program that has failed. */
void raft_player_table_failed_call(void *player, raft_id id, const char *text);

#endif
