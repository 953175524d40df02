/* SPDX-License-Identifier: MIT
 *
 * The model: the state of the cluster and of the dashboard.
 *
 * Its inputs are the status table, the cluster's events in order, and keys (input.h). view.h draws
 * it. It has no I/O and reads no clock: the caller passes the time as `real`, in nanoseconds.
 *
 * A held message is one that waits at a frozen node. A node's slot is its position in the status
 * table; a "place" is an index into view.nodes or details.held.
 */
#ifndef RAFTCTL_TOP_MODEL_H
#define RAFTCTL_TOP_MODEL_H

#include "faults/split.h"
#include "live/live.h"
#include "timeline/elections.h"
#include "timeline/timeline.h"
#include "top/details.h"
#include "top/eventlog.h"
#include "top/pane_table.h"
#include "top/paper.h"
#include "top/past.h"
#include "top/rates.h"
#include "top/replay/present.h"
#include "top/replay/replay.h"
#include "top/scenes.h"
#include "top/usage.h"
#include "view/view.h"

enum {
    TOP_EDIT_BYTES = 256,
    TOP_COMMAND_BYTES = 512,
    TOP_TEXT_BYTES = 64 * 1024,
    TOP_TITLE_BYTES = 160,
    TOP_CAPTION_BYTES = 512,
    TOP_RESULT_SECONDS = 12 /* how long a command's result stays on the prompt line */
};

/* What the key "." runs in a real cluster. */
#define TOP_STEP_COMMAND "step --change"

/* Decides what a key does. */
enum top_mode {
    TOP_MODE_NODES,   /* the normal screen */
    TOP_MODE_HELD,    /* the same; keys act on the selected held message */
    TOP_MODE_HELP,    /* the help page */
    TOP_MODE_INSPECT, /* all fields of one node */
    TOP_MODE_MORE,    /* links, votes, checks and messages */
    TOP_MODE_TEXT,    /* a command's output, a log */
    TOP_MODE_SCENES,  /* the menu of the scenes */
    TOP_MODE_SCENE,   /* the source plays a scene; this mode never ends */
    TOP_MODE_FILTER,  /* typing a filter */
    TOP_MODE_PROMPT,  /* typing a command */
    TOP_MODE_CUT,     /* choosing the second node of a link */
    TOP_MODE_DIALOG   /* a question */
};

/* An input line. */
struct top_edit {
    size_t length;
    size_t cursor; /* byte offset, never inside a character */
    char text[TOP_EDIT_BYTES];
};

enum top_run { TOP_RUN_NONE, TOP_RUN_RUNNING, TOP_RUN_DONE, TOP_RUN_FAILED };

/* The last command and its result. */
struct top_prompt {
    enum top_run state;
    uint64_t since; /* raft_shm_wall() of the last change of state */
    char command[TOP_COMMAND_BYTES];
    char result[TOP_TITLE_BYTES];
};

struct top_dialog {
    char command[TOP_COMMAND_BYTES]; /* runs on y */
    char question[TOP_TITLE_BYTES];
    char detail[TOP_TITLE_BYTES];
};

struct top_text {
    char title[TOP_TITLE_BYTES];
    int scroll;
    raft_id log_of; /* the node whose log file this is; 0 = another text */
    char bytes[TOP_TEXT_BYTES];
};

struct top_model {
    /* The cluster at the time `real`. The model of a moment has only what is recorded of this. */
    const struct raft_past_moment *moment; /* nullptr = it is the present */
    uint64_t age_ns;                       /* of that moment */
    bool gone;                             /* there is no status table: the cluster is down */
    bool is_deleted;                       /* it is gone, and so are its files */
    uint64_t real;                         /* raft_shm_wall() of the last update */
    bool is_in_gap;                        /* events are missing, and no state has followed */
    struct raft_view view;
    struct top_progress {
        raft_index commit;
        uint64_t rose;                      /* when `commit` was last seen to rise; 0 = never */
    } progress[RAFT_NODES_MAX];             /* by slot */
    struct top_usage usage[RAFT_NODES_MAX]; /* by slot */
    uint64_t stopped_seq[RAFT_NODES_MAX];   /* by slot: the event that stopped or paused the node */
    uint64_t healed_id;      /* of the fault that the last fault event has healed; 0 = none */
    uint64_t healed_seq;     /* of that event */
    struct raft_sides sides; /* of the present partition */
    bool has_load;           /* the key W has started `raftctl load` */
    bool has_checks;         /* the source fills `checks` */
    struct raft_live_result checks[RAFT_LIVE_COUNT];
    char caption[TOP_CAPTION_BYTES]; /* a comment on the present state; "" = none */
    char failure[TOP_CAPTION_BYTES]; /* what a checker of the simulator has found; "" = nothing */
    const struct top_scene_show *scene; /* in TOP_MODE_SCENE */
    struct top_details details;         /* of logs and held messages, as far as they are shown */
    struct top_paper paper;

    /* The run so far. The model of a moment borrows everything from here on. */
    char name[RAFT_CLUSTER_NAME_MAX + 1]; /* from the command line */
    bool is_previous;   /* it is gone, and the model has the record of its last run */
    bool follows_paper; /* the nodes use neither pre-vote nor check-quorum */
    size_t freezes_count;
    size_t freezes_room;
    struct top_freeze {
        uint64_t begin; /* raft_shm_wall() */
        uint64_t end;
        uint64_t total;    /* ns of this one and all earlier ones */
    } *freezes;            /* owned; those that are over. They are left out of the timeline */
    uint64_t frozen_since; /* when it was frozen, raft_shm_wall(); 0 = time goes on */
    struct raft_timeline timeline; /* its time stops while the cluster is frozen */
    struct raft_elections elections;
    struct top_rates rates;
    struct top_eventlog log;
    uint32_t needed_count; /* of the clusters that an application needs (needed.h) */
    const struct top_model *needed[RAFT_SPEC_NEEDS_MAX]; /* The source owns them. */

    /* The dashboard. */
    bool readonly;
    bool has_mouse;          /* the mouse is turned on */
    bool simulated;          /* the cluster is simulated, so its time can go back */
    uint64_t simulated_rate; /* its speed while it plays, in parts per million */
    enum top_mode mode;
    int screen_width; /* of the last frame */
    int screen_height;
    enum top_pane enlarged; /* TOP_PANE_NODES = none */
    bool is_hidden[TOP_PANE_COUNT];
    struct top_past past;
    struct top_replay replay;
    struct top_held_ring held_ring;
    uint32_t chosen_scene; /* in the menu, from 0 */
    raft_id selected;
    raft_id typed_number;           /* the digits that were just pressed; 0 = none */
    raft_id cut_to;                 /* TOP_MODE_CUT: the second node */
    raft_id tagged[RAFT_NODES_MAX]; /* by slot: id of a tagged node, 0 = none */
    bool has_used_tags;             /* a key has acted on the tagged nodes */
    uint32_t held_place;            /* of the selected message in details.held */
    uint64_t held_id;               /* its id, and the node at which it waits */
    raft_id held_node;
    uint32_t writes; /* entries written by the key w */
    struct top_edit edit;
    struct top_edit last_command; /* Up brings it back */
    char filter[TOP_EDIT_BYTES];
    struct top_edit search; /* the help page shows only the lines with this text */
    bool is_searching;      /* the keys edit that text */
    bool shows_all_keys;    /* the help page lists more than the basic keys */
    raft_term shown_term;   /* whose election the user has chosen; 0 = the newest one */
    uint64_t asked_rate;    /* by the last key for the speed, in parts per million */
    uint64_t asked_rate_at; /* `real` at that key */
    struct top_prompt prompt;
    char waiting[TOP_COMMAND_BYTES]; /* a put, get, .. that waits beside others; "" = none */
    char queued[TOP_TITLE_BYTES];    /* the lines behind the command that Esc ends; "" = none */
    char notice[TOP_TITLE_BYTES];    /* a message that the next key removes */
    struct top_dialog dialog;
    struct top_text text;
};

/* The model is all 0, or was used before. */
void top_model_init(struct top_model *model, const char *name, bool readonly);

/* Makes a model that knows nothing about the nodes, and shares the run and the dashboard. */
void top_model_borrow(struct top_model *model, const struct top_model *owner);

/* Adds an event. model->view must contain its node already. */
void top_model_event(struct top_model *model, const struct raft_shm_event *event);
/* Events are missing after the last one; then the state at this time is known again. */
void top_model_gap(struct top_model *model);
void top_model_resume(struct top_model *model, const struct raft_archive_state *state,
                      uint64_t real);

/* Call this after each change of model->view. */
void top_model_update(struct top_model *model, uint64_t real);

/* The status table is gone: marks every node as down. */
void top_model_vanish(struct top_model *model, uint64_t real);

/* Forgets the history and frees its memory. Call it when the cluster has gone back in time: the
 * events are then read again. */
void top_model_forget(struct top_model *model);

/* The cluster has a new status table. Forgets all that belongs to the former run, also the user's
 * choice of nodes and an open question. */
void top_model_begin_run(struct top_model *model);

/* The dashboard turns to another cluster. Forgets all about the former one. */
void top_model_switch(struct top_model *model, const char *name);

/* Returns the time for `rates` in ms. Its columns begin with those of shm/history.h. */
uint64_t top_model_rates_ms(const struct top_model *model, uint64_t real);

/* These return the history of the run as far as the model's own time. The results borrow its lists.
 */
uint64_t top_model_timeline_end(const struct top_model *model);
struct raft_failovers top_model_failovers(const struct top_model *model);
struct raft_elections top_model_elections(const struct top_model *model);

/* Advances the time. */
void top_model_tick(struct top_model *model, uint64_t real);

/* Returns the selected node; nullptr if there is none. */
const struct raft_view_node *top_model_selected(const struct top_model *model);

/* Returns the term of the newest election; 0 = none was seen. */
raft_term top_model_newest_election(const struct top_model *model);

/* Returns the selected held message; nullptr if none is held. */
const struct top_held *top_model_held(const struct top_model *model);

/* Returns whether the cluster or any node is frozen. */
bool top_model_is_frozen(const struct top_model *model);

/* Returns the first check that has failed; RAFT_LIVE_COUNT = none. */
enum raft_live_check top_model_failure(const struct top_model *model);

/* Does a page replace the normal screen? */
bool top_model_has_page(const struct top_model *model);

/* Can a held message be chosen? */
bool top_model_can_choose(const struct top_model *model);

/* Selects the held message at this place, or the last one. */
void top_model_choose_held(struct top_model *model, int64_t place);

/* Returns the node's position in model->view.nodes; 0 if there is no such node. */
uint32_t top_model_place(const struct top_model *model, raft_id id);

/* Returns 0 if there is no node. */
raft_id top_model_highest_id(const struct top_model *model);

bool top_model_is_tagged(const struct top_model *model, const struct raft_view_node *node);

/* Call this when the user selects a node. Tags that a key has acted on end then, so the next key
 * acts on that node. Until then they stay, so that s starts the nodes that X has killed. */
void top_model_drop_used_tags(struct top_model *model);

/* Writes the tagged nodes ("n1,n4"), or else the selected one; "" if there is no node. Returns true
 * if there are tags. */
bool top_model_targets(const struct top_model *model, char *text, size_t bytes);

/* True if all links of the node are cut, in both directions or in at least one. False without
 * links. */
bool top_model_is_cut_off(const struct raft_view *view, raft_id id, bool both_ways);

/* Writes the command that undoes the newest fault or stop ("heal f7", "start n5"); "" if none. */
void top_model_undo(const struct top_model *model, char *command, size_t bytes);

/* Note the start and the end of a command. has_event: the cluster's events show it already.
 * `error` names the command itself, and is shown in place of the output; "" = none. */
void top_model_ran(struct top_model *model, uint64_t real, const char *command);
void top_model_result(struct top_model *model, uint64_t real, int exit_code, bool has_event,
                      const char *output, const char *error);

/* True for `step`, `held deliver` and the like. Each line of their output becomes an event. */
bool top_model_is_step(const char *command);

/* After a command was refused for safety, asks whether to run it again with --force. */
void top_model_ask_force(struct top_model *model, const char *command, const char *refusal);

/* Opens a page with this text. Tabs become blanks; colour codes and the CR of CRLF are left out. */
void top_model_show(struct top_model *model, const char *title, const char *bytes, size_t length);

#endif
