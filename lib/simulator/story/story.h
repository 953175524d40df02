/* SPDX-License-Identifier: MIT
 *
 * The inside of the story player. A story is a text with one command in each line, which acts on a
 * simulated cluster (the "world"). The player writes a copy of the story, with the trace after each
 * command. story.c reads lines, story_commands.c has the table of commands, story_loop.c repeats
 * lines, story_expect.c judges conditions, story_words.c and story_options.c parse.
 *
 * The other files hold commands. A command reads story->words. If it fails, it sets story->why with
 * raft_story_fail() and returns false.
 */
#ifndef RAFT_STORY_H
#define RAFT_STORY_H

#include "base/words.h"
#include "faults/kinds.h"
#include "history/acked.h"
#include "sim/internal.h"
#include "sim/play.h"
#include "story/play.h"
#include "view/succession.h"

enum { RAFT_STORY_WORDS_MAX = RAFT_WORDS_MAX, RAFT_STORY_LINE_MAX = 512 };

/* A set of nodes, bit id - 1. */
typedef uint64_t raft_story_set;

/* The state of the command `readers`. */
struct raft_story_readers {
    raft_story_set nodes; /* that get reads */
    unsigned key;
    struct raft_story_reader {
        uint64_t writes;     /* the node's file_writes, as last seen */
        raft_time pause_end; /* its writes before this time are ignored */
        unsigned line;       /* the next two belong to the step in this line */
        uint32_t reads;
        bool has_skipped; /* a write has got no read, because they were used up */
    } list[RAFT_NODES_MAX];
};

struct raft_story {
    struct raft_sim *sim;                 /* nullptr until a command needs it */
    struct raft_sim_play *play;           /* of `seed` and `replay`: owns sim; else nullptr */
    struct raft_sim_recording *choices;   /* of `replay`; owned */
    const struct raft_topology *topology; /* for built-in nodes; nullptr = perfect links */
    const struct raft_sim_guest *guest;   /* the nodes of its worlds; nullptr = our Raft */
    struct raft_sim_plans *plans;         /* gets the planned faults; may be nullptr */
    struct raft_sim_options options;
    struct raft_sim_guest_options guest_options;
    struct raft_limits limits;
    uint32_t tries;       /* with how many seeds a caller should play it; 0 = not given */
    uint32_t seed_offset; /* the caller adds it to the seed of the story */
    bool moves_voters;    /* `elect` may also move the clocks of the voters: elect=voters */
    bool knows_pre_vote;  /* .. and keeps them from winning with pre-vote: elect=prevote */
    uint32_t misses;      /* how often `until` or `elect` has not reached its goal */
    bool described;       /* the command `nodes` ran */
    FILE *out;            /* gets the copy of the story; nullptr = nothing */
    unsigned line;
    unsigned elected_line;   /* in which a node has first led; 0 = none has */
    unsigned verified_line;  /* of the first `verify` that has passed; 0 = none has */
    unsigned commands;       /* lines with words */
    uint64_t steps_left;     /* until the story is too long */
    struct raft_words split; /* the present line */
    char **words;            /* of that line, options last */
    unsigned words_count;
    char *arranged[2 * RAFT_STORY_WORDS_MAX];   /* what words points to */
    char options_text[2 * RAFT_STORY_LINE_MAX]; /* "--count 3" as "count=3" */
    size_t options_used;                        /* bytes used in options_text */
    unsigned options_count;
    struct raft_sim_counts since; /* the world's counts at the last command `count` */
    uint64_t injected;            /* ids of injected messages so far */
    uint64_t events;              /* of all its worlds, so far */
    uint32_t worlds;              /* number of worlds that have ended */
    raft_id leader;               /* for `stable`; 0 = none */
    raft_term leader_term;
    raft_time leader_since;
    struct raft_leadership hit;   /* the leader that a fault has hit last, for `new-leader` */
    raft_id sender;               /* the node whose action the last `until` has found */
    struct raft_story_asks *asks; /* of `ask`; owned; nullptr = none yet */
    struct raft_story_readers readers;
    bool is_too_long;   /* the error: it has too many events or requests */
    bool is_unmet;      /* the error: a condition does not hold */
    char why[900];      /* the error, empty = none */
    char warning[400];  /* the newest one, empty = none */
    char unchecked[64]; /* warns that wipe or poke has ended the checks; empty = no */

    bool is_paced;                                   /* only `run` runs events */
    void *player;                                    /* player/player.h */
    void (*command)(void *player, const char *line); /* before each command and comment */
};

/* Notes an error, if it is the first one, and returns false. */
[[gnu::format(printf, 2, 3)]]
bool raft_story_fail(struct raft_story *story, const char *format, ...);
/* Notes a warning. Prints it on stderr if the story is copied, or played first for a player. */
[[gnu::format(printf, 2, 3)]]
void raft_story_warn(struct raft_story *story, const char *format, ...);

/* story_commands.c: executes the words of one line. */
bool raft_story_execute(struct raft_story *story);

/* story_state.c */
bool raft_story_state(struct raft_story *story);

/* story_world.c */
bool raft_story_request(struct raft_story *story);
bool raft_story_nodes_command(struct raft_story *story);
bool raft_story_timeout(struct raft_story *story);
bool raft_story_trouble(struct raft_story *story);
bool raft_story_calm(struct raft_story *story);
bool raft_story_seed(struct raft_story *story);
bool raft_story_replay(struct raft_story *story);

/* story_nodes.c */
bool raft_story_change(struct raft_story *story);
bool raft_story_member(struct raft_story *story);
bool raft_story_each_node(struct raft_story *story); /* start, stop, pause, freeze, .. */
bool raft_story_restart(struct raft_story *story);
bool raft_story_kill(struct raft_story *story);
void raft_story_cancel_crashes(struct raft_story *story); /* those of --before, and disk errors */
bool raft_story_campaign(struct raft_story *story);
bool raft_story_hint(struct raft_story *story);
bool raft_story_transfer(struct raft_story *story);

/* story_data.c */
bool raft_story_kv_command(struct raft_story *story); /* put, get, del, cas */
bool raft_story_snapshot(struct raft_story *story);

/* story_aim.c and story_elect.c. until, elect and verify run events, and change the world only by
 * playing other commands, so a player can repeat them step by step. */
bool raft_story_until(struct raft_story *story);
bool raft_story_elect(struct raft_story *story);
bool raft_story_sender(struct raft_story *story);
bool raft_story_clock(struct raft_story *story);
/* Plays another command. This replaces story->words, so the caller must have read them before. */
[[gnu::format(printf, 2, 3)]]
bool raft_story_do(struct raft_story *story, const char *format, ...);
/* Enough time for a request and its reply, each with a write. */
raft_time raft_story_round_trip(const struct raft_story *story);

/* story_verify.c and story_catch_up.c */
bool raft_story_verify(struct raft_story *story);
/* Fails the run if a node stays behind for `time`, and at least 30 s. */
void raft_story_catch_up(struct raft_story *story, raft_time time);

/* story_ask.c: requests whose answers must be linearizable. */
enum { RAFT_STORY_KEYS = 9, RAFT_STORY_REQUESTS = 4096 }; /* Higher keys are written once. */
struct raft_story_asked {
    uint32_t count;                         /* of all requests */
    uint32_t newest[RAFT_STORY_KEYS + 1];   /* by key: number of the newest request; 0 = none */
    uint32_t answered[RAFT_STORY_KEYS + 1]; /* by key: number of the newest read with a result */
    uint32_t written[RAFT_STORY_KEYS + 1];  /* by key: number of the newest confirmed write */
    uint32_t sent_write;                    /* number of the newest write or cas of any key */
    uint32_t confirmed_write;               /* the same, among those that were confirmed */
    bool has_absent;                        /* a read has found no such key */
    bool has_number;                        /* a read has found a number, as writes store */
    bool has_text;                          /* a read has found another kind of value */
    bool has_cas;                           /* a cas has got a result */
    bool has_leader_answered;
    bool has_readers;     /* the command `readers` has named nodes */
    bool has_reader_read; /* .. and has sent a read to one of them */
    /* If reads may be stale: */
    bool has_missed_write;   /* a read of a key=new has lacked its confirmed write */
    bool is_settled;         /* the nodes have had time to apply all writes */
    struct raft_acked acked; /* the confirmed writes of key=new */
    uint32_t reread;         /* results of reads of their keys */
    uint32_t catch_ups;      /* how often `verify all` has seen all nodes catch up */
    struct raft_story_errors {
        uint32_t count;
        raft_id leader; /* the node that sent `last`; 0 = it was no leader */
        char last[200]; /* the newest error; that of a leader is preferred */
    } errors[2];        /* a program's error replies: [0] to writes, [1] to reads */
};
bool raft_story_ask(struct raft_story *story);
/* Plays `ask nID read` in the middle of another command, and keeps story->words. */
void raft_story_interject_read(struct raft_story *story, raft_id id, unsigned key);
/* A program counts as leader only while it sends appends: it may step down unseen. id may be 0. */
bool raft_story_leads(struct raft_sim *sim, raft_id id);
/* Borrowed until the world ends. */
struct raft_story_asked *raft_story_asked(struct raft_story *story);
/* Call it after the world is destroyed: nodes answer until then. */
void raft_story_asks_finish(struct raft_story *story);

/* story_readers.c */
bool raft_story_readers(struct raft_story *story);
/* Sends a read to each of their nodes that has written a file since the last call. */
void raft_story_serve_readers(struct raft_story *story);
/* Gives a node as many reads as it has at the start of a step. */
void raft_story_renew_reader(struct raft_story *story, raft_id id);

/* story_pause.c */
bool raft_story_step_command(struct raft_story *story);
bool raft_story_break(struct raft_story *story);
bool raft_story_poke(struct raft_story *story);
bool raft_story_decay(struct raft_story *story);
bool raft_story_timer(struct raft_story *story);

/* story_faults.c */
enum raft_fault_place raft_story_place(const struct raft_story *story);
bool raft_story_fault(struct raft_story *story); /* partition, link */
bool raft_story_network(struct raft_story *story);
bool raft_story_cut(struct raft_story *story); /* cut, isolate */
bool raft_story_disk(struct raft_story *story);
bool raft_story_heal(struct raft_story *story);

/* story_links.c */
bool raft_story_delay(struct raft_story *story);
bool raft_story_hold(struct raft_story *story);
bool raft_story_release(struct raft_story *story);
bool raft_story_fate(struct raft_story *story); /* deliver, lose, copy */
bool raft_story_drop(struct raft_story *story);
bool raft_story_inject(struct raft_story *story);

/* story.c: begins a story, plays lines, ends it. */
void raft_story_init(struct raft_story *story);
bool raft_story_play_lines(struct raft_story *story, const char *text);
void raft_story_finish(struct raft_story *story);
/* Writes a line to the copy. */
void raft_story_copy(const struct raft_story *story, const char *line, size_t bytes);
/* Plays one line without copying it. */
bool raft_story_play_line(struct raft_story *story, const char *line, size_t bytes);
/* Updates the world of a program after a command has acted on it. */
void raft_story_end_command(struct raft_story *story);
bool raft_story_split(struct raft_story *story, const char *line, size_t bytes);

/* story_loop.c: plays the lines from a `for` to its `end`, and moves *text behind it. */
bool raft_story_loop(struct raft_story *story, const char **text);
/* Does a line begin with one of these words, which are separated by blanks? */
bool raft_story_begins(const char *line, const char *words);

/* Ends the world, if there is one, and resets the options. */
void raft_story_end_world(struct raft_story *story);

/* Runs the next event that is due by `until`. Returns false if there is none, or on a failure. */
bool raft_story_step(struct raft_story *story, raft_time until);

/* Runs the next event, whenever it is due. Returns false if there is none. */
bool raft_story_next(struct raft_story *story);

/* Runs all events that are due now, unless story->is_paced. */
void raft_story_run_due(struct raft_story *story);

/* Returns the world; creates it with fixed, different timeouts if there is none. */
struct raft_sim *raft_story_world(struct raft_story *story);

/* Notes the leader if it is a new one. */
void raft_story_note_leader(struct raft_story *story);

/* story_expect.c */
bool raft_story_expect(struct raft_story *story);
bool raft_story_run_until(struct raft_story *story);
/* Judges a condition without failing if it is false. This replaces story->words. */
bool raft_story_test(struct raft_story *story, const char *condition, bool *holds);
/* Call it after a command that may have hit story->leader. */
void raft_story_note_fault(struct raft_story *story);

/* story_claims.c: the extension of conditions (view/condition_term.h). */
int raft_story_measure_term(int argc, const char *const *argv);
struct raft_story_judgement {
    bool holds;
    bool is_unknown; /* a program's messages do not show it; then `holds` is false */
    char text[800];  /* why it does not hold; may be empty */
};
/* Judges such a term in words [first, end). Returns false if the term is wrong. */
bool raft_story_judge_term(struct raft_story *story, unsigned first, unsigned end,
                           struct raft_story_judgement *result);

/* story_options.c: writes the options of the line as "count=3", and puts them behind all others. */
bool raft_story_arrange(struct raft_story *story, const char *options, const char *usage);
/* Fails the story if a word from `first` on is no option, or is there twice. */
bool raft_story_options(struct raft_story *story, unsigned first, const char *options,
                        const char *usage);

/* story_words.c: each fails the story if it cannot read the word. */
bool raft_story_number(struct raft_story *story, const char *word, uint64_t *number);
/* `unit` is that of a bare number; 0 = it is refused, as by raft_story_duration(). */
bool raft_story_time(struct raft_story *story, const char *word, raft_time unit, raft_time *time);
bool raft_story_duration(struct raft_story *story, const char *word, raft_time *duration);
bool raft_story_node(struct raft_story *story, const char *word, raft_id *id);
bool raft_story_nodes(struct raft_story *story, const char *word, raft_story_set *set);
/* Reads the words from `first` to the first option: "n1 n2,n3". */
bool raft_story_sets(struct raft_story *story, unsigned first, raft_story_set *set);
/* "n1>n2", "n1-n2" (both ways), "*" on either side. */
bool raft_story_link(struct raft_story *story, const char *word, raft_story_set *from,
                     raft_story_set *to, bool *both);
bool raft_story_type(struct raft_story *story, const char *word, enum raft_message_type *type);
/* "1,1,2" or "1x2,2": terms. */
bool raft_story_terms(struct raft_story *story, const char *word, raft_term *terms,
                      uint32_t terms_max, uint32_t *count);
/* Returns the place of the first word with a =, or words_count. */
unsigned raft_story_first_option(const struct raft_story *story);
/* Returns the value of the word KEY=value, or nullptr. */
const char *raft_story_value(const struct raft_story *story, const char *key);
/* These read KEY=7, KEY=5ms and KEY=3^2 (index and term). Without such a word, the value stays. */
bool raft_story_number_option(struct raft_story *story, const char *key, uint64_t *number);
bool raft_story_duration_option(struct raft_story *story, const char *key, raft_time *duration);
bool raft_story_position_option(struct raft_story *story, const char *key, raft_index *index,
                                raft_term *term);
bool raft_story_has(const struct raft_story *story, const char *word);

#endif
