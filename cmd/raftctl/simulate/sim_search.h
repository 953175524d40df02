/* SPDX-License-Identifier: MIT
 *
 * `raftctl sim -- PROGRAM` and `raftctl sim --for`: searches for a bug with the stories of
 * lib/simulator/hunt.
 *
 * sim_program.c reads the options, starts the program, and calls the phases in this order:
 * 1. sim_first_runs.c measures the program's timers.
 * 2. sim_search.c plays seeds on all cores, each with sim_play.c. sim_count.c sums them up.
 * 3. sim_finding.c settles the verdict, and shrinks and saves a finding.
 * 4. sim_result.c and the files after it print the result. They only read it.
 * A file calls only those that are declared after it below.
 *
 * A finding is a run that shows a bug. A run "holds" if it shows none. "Our Raft" is raftctl's own.
 */
#ifndef RAFTCTL_SIM_SEARCH_H
#define RAFTCTL_SIM_SEARCH_H

#include <sched.h>

#include "check/audit.h"
#include "common/command.h"
#include "common/coverage.h"
#include "common/link_hint.h"
#include "guest/guest.h"
#include "hunt/scenes.h"

/* Name in JSON, word for people, exit code. Those from UNSAFE to CRASHED are findings. */
#define SIM_VERDICTS(X)                                                                            \
    X(HELD, "held", "passed", DONE)                                                                \
    X(CUT, "inconclusive", "cut short", INCONCLUSIVE) /* the run has hit a limit of work */        \
    X(UNSAFE, "unsafe", "UNSAFE", VIOLATED)                                                        \
    X(NOT_LIVE, "not live", "NOT LIVE", NOT_LIVE)                                                  \
    X(CRASHED, "crashed", "CRASHED", CRASHED)                                                      \
    X(UNSEEN, "inconclusive", "no Raft", INCONCLUSIVE)  /* no election was seen */                 \
    X(REFUSED, "inconclusive", "refused", INCONCLUSIVE) /* it cannot run in virtual time */        \
    X(FAILED, "failed", "failed", FALSE)                /* it does not start, or a story is wrong */

enum { SIM_FOR_DEFAULT_MS = 60 * 1000, SIM_SEEDS_NAMED = 8, SIM_SKIPPED_BYTES = 600 };
enum { SIM_NODES_DEFAULT = 3, SIM_GROUPS_MAX = 20 };
enum { SIM_FEW_RUNS = 200 }; /* A search with fewer runs and no finding proves little. */
enum { SIM_WORKERS_MAX = 64, SIM_FIRST_SEED_SECONDS = 60, SIM_STORY_PATH_BYTES = 100 };

enum sim_verdict {
#define X(name, json, word, code) SIM_##name,
    SIM_VERDICTS(X)
#undef X
};

#define SIM_UNREPEATABLE                                                                           \
    "the program behaves differently when a run is repeated: it uses random numbers or data "      \
    "that raftctl does not control"

struct sim_counts {
    uint64_t runs; /* only in the sum of a search */
    uint64_t time; /* virtual, in microseconds */
    uint64_t packets;
    uint64_t elections;
    uint64_t crashes;
    uint64_t cuts; /* of the power */
    uint64_t situations[RAFT_SITUATION_COUNT];
    uint64_t requests;
    uint64_t kept;      /* keys that were written once, and read at the end */
    uint64_t unread;    /* those whose read got no result */
    uint64_t caught_up; /* runs in which all nodes were seen to catch up */
    uint64_t sizes;     /* a bit for each number of nodes that a run had */
    uint64_t slow;      /* runs with a slow service */
    uint64_t hash;      /* the sum of the runs' hashes, so their order does not matter */
};

/* The result of one story. Workers send it in a pipe. */
struct sim_run {
    uint64_t seed;
    enum sim_verdict verdict;
    enum raft_check_subject subject; /* of the checker that has failed */
    uint32_t rule;                   /* 1 + enum raft_program_rule; 0 = another one */
    uint32_t line;                   /* at which the story has ended */
    uint32_t tries;                  /* as in struct raft_story */
    uint32_t misses;                 /* the same */
    raft_time election_timeout;      /* T= of the story */
    uint64_t signature;              /* of a finding without a rule; see sim_sign() */
    struct raft_hunt_outcome situations;
    struct sim_counts counts;
    double seconds;  /* of real time, for the run of a seed */
    bool has_absent; /* these five as in struct raft_story_asked */
    bool has_number;
    bool has_text;
    bool has_cas;
    bool has_leader_answered;
    bool has_hit_limit;    /* as in struct raft_guest_report */
    bool has_written_link; /* the same */
    bool blames_denial;    /* the text names a file or a call that virtual time has denied */
    char unchecked[64];    /* as in struct raft_story; "" = the checks ran to the end */
    char unchecked_files[RAFT_GUEST_FILES_TEXT]; /* as in struct raft_guest_report */
    char skipped[SIM_SKIPPED_BYTES];             /* the same */
    char checker[32];
    char text[960];
    char unread[RAFT_LIVE_COUNT][RAFT_LIVE_WHY_BYTES]; /* as from raft_guest_unread(); "" = no */
    struct raft_guest_doubt doubt;
};

/* The runs that show the same finding. */
struct sim_group {
    struct sim_run first;
    uint64_t runs;
    double found_after; /* seconds */
};

/* Seeds whose run has not reached its end. */
struct sim_unfinished {
    uint32_t count;
    uint64_t list[SIM_WORKERS_MAX];
};

struct sim_search {
    struct call *call;
    struct raft_virtual_program *program; /* NULL = our Raft */
    struct raft_spec *spec;           /* from a file, or for a socket server; else NULL. Owned */
    struct raft_topology topology;    /* of that description */
    struct raft_guest_server *server; /* NULL = the program is none; else it owns `program` */
    bool lacks_placeholders; /* the program is no server, but opens a port when it starts */
    bool lacks_nodes;        /* the servers dial more peers than the search has */
    bool has_timing;         /* the file has an election timeout */
    bool refuses_votes;      /* without faults, each reply to a candidate was seen to refuse */
    struct link_hint links;
    struct raft_virtual_watcher watcher; /* tells `links` of the first runs */
    struct raft_program_names names;
    struct raft_guest *guest; /* of this process; NULL = our Raft */
    struct raft_hunt_plan plan;
    uint64_t named_faults; /* those that --faults names, also if a search lacks them */
    raft_time time;        /* of one seed, at least */
    double shrink_seconds; /* the time for shrinking and saving a finding; 0 = the default */
    double grace_seconds;  /* how much longer than --for the first seed may play; 0 = the default */
    uint32_t seed_offset;  /* as in struct raft_story */
    char name[64];         /* of the files of a finding */
    char words[PATH_MAX];  /* the arguments that run the same nodes again */
    size_t fields_bytes;   /* length of the --fields part at the start of words */
    char unchecked[RAFT_LIVE_COUNT]
                  [RAFT_LIVE_WHY_BYTES]; /* why a check cannot be made; "" = it can */
    cpu_set_t cores;                     /* that the command may use */
    bool keeps_going;                    /* after a finding */
    /* So far: */
    double begin; /* sim_report_clock() */
    struct sim_counts counts;
    uint64_t verdicts[SIM_FAILED + 1];
    uint64_t planned[RAFT_HUNT_SITUATION_COUNT]; /* runs that have attempted the situation */
    uint64_t reached[RAFT_HUNT_SITUATION_COUNT]; /* .. and in which it took place */
    struct sim_group groups[SIM_GROUPS_MAX];     /* with keeps_going, in the order of their seeds */
    uint32_t groups_count;
    uint64_t ungrouped; /* runs with further findings, for which there was no room */
    struct sim_unread {
        uint64_t runs; /* that could not make a check which the run without faults made */
        uint64_t seeds[SIM_SEEDS_NAMED]; /* of the first of them */
        char why[RAFT_LIVE_WHY_BYTES];
    } unread[RAFT_LIVE_COUNT];
    struct sim_doubt {
        uint64_t runs; /* that have seen a violation of this check, but have not proved it */
        uint64_t seed; /* the lowest of them */
        char text[RAFT_LIVE_WHY_BYTES]; /* of that run, or else of the run without faults */
    } doubts[RAFT_LIVE_COUNT];
    char unchecked_files[RAFT_GUEST_FILES_TEXT]; /* of all runs, the last in the alphabet */
    char skipped[SIM_SKIPPED_BYTES];             /* the lines of all runs, each once */
    struct sim_run worst;       /* of the runs with the worst verdict, that with the lowest seed */
    bool failed_without_faults; /* the run without faults has failed */
    bool has_file;              /* the program has written a file in that run */
    bool has_cas;               /* a cas of a counted run has got a result */
    bool may_cut_power;         /* by default, if the program syncs in that run */
    bool lacks_absent;          /* no read has found a missing key in that run */
    const char *missing_step;   /* hint: the first step of Raft missing in that run; NULL = none */
    char without_four[300];     /* why no run has four nodes; "" = there is no such reason */
    char without_five[300];     /* the same */
    char cas_crash[300];        /* how a node has ended at a cas; "" = none has */
    struct sim_unfinished cut_off;   /* the seeds that were still playing at the time limit */
    struct sim_unfinished cut_short; /* the first seeds with the verdict CUT */
    bool lacks_first_seed;           /* it was cut off, so there is no verdict */
    bool is_examined;                /* a run that fails fills `details` */
    struct sim_details {             /* lines */
        char causes[RAFT_GUEST_TEXT];
        char nodes[RAFT_GUEST_TEXT];
        char stacks[RAFT_GUEST_TEXT];
        struct raft_json *exchange; /* owned; as from raft_guest_exchange() */
    } details;
    bool is_search; /* it plays seeds, and no story of the user */
    bool is_traced; /* --trace has been printed */
    bool has_page;  /* an earlier finding has taken the file of --report */
    bool is_interrupted;
};

/* What was made of the run search->worst, if that is a finding. */
struct sim_finding {
    double found_after;              /* seconds */
    uint64_t runs;                   /* that show it; 0 = they were not counted */
    char *story;                     /* shrunk; owned; NULL = there is none */
    uint32_t steps;                  /* of that story */
    char path[SIM_STORY_PATH_BYTES]; /* of its file; "" = it was not written */
    char page[PATH_MAX];             /* the same */
    char again[2 * PATH_MAX];        /* the command that plays the story again */
    char shrink[2 * PATH_MAX]; /* the command that shrinks it further; "" = there is no need */
    bool is_shrunk_partly;     /* the shrinking has ended early */
};

static inline bool sim_is_finding(enum sim_verdict verdict)
{
    return verdict >= SIM_UNSAFE && verdict <= SIM_CRASHED;
}

/* Returns the part of the manual that says how the messages of the program are read. */
static inline const char *sim_find_help(const struct sim_search *search)
{
    return search->server != NULL ? "\"If no leader appears\" in raftctl help servers"
                                  : "MESSAGES in raftctl help own-nodes";
}

/* Returns what the recipe of a socket server allows; NULL for other nodes. */
static inline const struct raft_guest_abilities *sim_abilities(const struct sim_search *search)
{
    return search->server != NULL ? raft_guest_server_abilities(search->server) : NULL;
}

static inline bool sim_lacks_reads(const struct sim_search *search)
{
    return search->server != NULL && sim_abilities(search)->lacks_reads;
}

/* Returns whether a snapshot would show in the messages between the nodes. etcd sends its snapshots
 * over connections that are not decoded. */
static inline bool sim_sees_snapshots(const struct sim_search *search)
{
    if (search->server == NULL) {
        return true;
    }
    return !search->plan.hides_messages && sim_abilities(search)->source != RAFT_GUEST_ETCD;
}

/* Returns the faults that could affect the nodes, but that --faults has left out. */
static inline uint64_t sim_omitted_faults(const struct sim_search *search)
{
    return raft_hunt_possible_faults(&search->plan) & ~search->plan.faults;
}

/* -- sim_program.c -- */

/* Do the arguments ask for a search, or for a story with a program? */
bool sim_is_search(const struct call *call);
/* Reads the options of a search as sim_search_run() does, without running it. */
void sim_search_check(struct call *call);
int sim_search_run(struct call *call);
/* Calls sim_settle() and prints the result. Returns the exit code. */
int sim_conclude(struct sim_search *search, const char *story);

/* -- sim_server.c -- */

/* Do the options name a cluster file, or describe a socket server? */
bool sim_has_spec(const struct call *call);
/* Sets search->spec as `up` would, and the parts of the plan that it decides. An error is fatal. */
void sim_read_spec(struct sim_search *search);
/* Sets search->program to that of search->spec. If it stays NULL, *end says why. */
void sim_prepare_spec(struct sim_search *search, struct raft_virtual_end *end);

/* -- sim_first_runs.c -- */

/* Tries the program without faults, and completes the plan. Returns true if the search can begin.
 * Otherwise search->worst is the run that has failed, and `story` is its story. */
bool sim_first_runs(struct sim_search *search, char *story, size_t story_bytes);
/* Prints what was not understood in the program's output. */
void sim_print_notices(const struct sim_search *search);

/* -- sim_finding.c -- */

/* Gives search->worst its final verdict. If it is a finding with this story (NULL = that of its
 * seed), shrinks and saves it. The caller frees finding->story. */
void sim_settle(struct sim_search *search, const char *story, struct sim_finding *finding);

/* -- sim_search.c -- */

/* Pins this process and its later children to one core: switching between them is faster there. */
void sim_pin(size_t core);
void sim_note_interrupt(int number); /* for SIGINT: sets raft_guest_is_interrupted */
/* Replaces the line of progress, if stderr is a terminal. "" removes it. */
void sim_show_progress(const struct sim_search *search, const char *text);
/* Plays `count` seeds. With seconds > 0 it ends after that time, or at the first finding unless
 * the search keeps going. The first seed may play longer. */
void sim_play_seeds(struct sim_search *search, uint64_t first, uint64_t count, double seconds);

/* -- sim_play.c -- */

/* Opens a guest for the program in this process. NULL: *end says why. */
struct raft_guest *sim_open_guest(const struct sim_search *search, struct raft_virtual_end *end);
/* Plays a story. out gets it with its trace; NULL = nothing does. */
void sim_play(struct sim_search *search, const char *story, FILE *out, struct sim_run *run);
/* Plays the story of a seed and returns it; the caller frees it. */
char *sim_play_seed(struct sim_search *search, uint64_t seed, FILE *out, struct sim_run *run);
/* Returns the same story. Plays it only with --time, because its length then depends on the run. */
char *sim_write_seed(struct sim_search *search, uint64_t seed);

/* -- sim_repeats.c -- */

struct raft_story;
/* Makes this story print no line of its trace very often. It works for one story at a time. */
void sim_limit_repeats(struct raft_story *story);

/* -- sim_doubts.c -- */

/* Keeps the doubt of a run. is_counted is false for the run without faults. */
void sim_note_doubt(struct sim_search *search, const struct sim_run *run, bool is_counted);
/* Appends the checks that are in doubt to the line of a verdict. */
void sim_name_doubts(const struct sim_search *search, char *text, size_t bytes);
/* Prints a line for each of them, unless the output is JSON. */
void sim_print_doubts(const struct sim_search *search);
/* Returns the same lines as an array. */
struct raft_json *sim_list_doubts(const struct sim_search *search);

/* -- sim_count.c -- */

/* Orders verdicts; the highest is reported. */
int sim_rank(enum sim_verdict verdict);
/* Adds a run to the counts, and keeps it if it is the worst one. */
void sim_count(struct sim_search *search, const struct sim_run *run);
/* If the runs have held, warns of each check that one of them could not make. */
void sim_warn_unchecked(const struct sim_search *search);

/* -- sim_distinct.c -- */

/* Returns a hash of the words of a text, without those that contain a digit, such as times, nodes
 * and addresses. */
uint64_t sim_sign(const char *text);
bool sim_is_same_finding(const struct sim_search *search, const struct sim_run *one,
                         const struct sim_run *other);
/* Adds a run with a finding to search->groups. */
void sim_group_finding(struct sim_search *search, const struct sim_run *run);

/* -- sim_result.c -- */

/* Call it right after sim_settle(), because it reads the guest's newest world. Without --json it
 * also prints the finding. Returns the finding as JSON, which the caller owns. */
struct raft_json *sim_report_finding(const struct sim_search *search,
                                     const struct sim_finding *finding);
/* Prints the end of a search whose findings are these. Takes the array. `worst` is the place of
 * search->worst in it. Returns the exit code. */
int sim_print_findings(const struct sim_search *search, struct raft_json *findings, size_t worst);

/* Returns the exit code for the runs that were counted. */
int sim_exit_code(const struct sim_search *search);
/* Prints the result of a search that sim_settle() has ended. Returns the exit code. */
int sim_print_result(const struct sim_search *search, const struct sim_finding *finding);
/* Prints the result of a user's story, which must be the last one played. `finding` is NULL unless
 * the story was shrunk. Returns the exit code. */
int sim_print_story_result(const struct sim_search *search, const char *name,
                           const struct sim_finding *finding);
/* Complains that the program cannot run here. Later lines of the text are its stderr. */
int sim_refuse(const struct sim_search *search, enum sim_verdict verdict, const char *text);
/* With --json, prints the result of a search that could not begin. */
void sim_print_unstarted(const struct sim_search *search);
/* Prints a run in one line. */
void sim_print_run(const struct sim_run *run);
/* Prints at most `most` lines of the program or of a story, each with a margin. */
void sim_print_lines(FILE *out, const char *margin, const char *text, unsigned most);

/* -- sim_summary.c -- */

/* Prints what a search has tried, and after a pass what it has not checked. */
void sim_print_summary(const struct sim_search *search);
/* Returns the latter as an array of texts. */
struct raft_json *sim_list_unchecked(const struct sim_search *search, bool has_reasons);
struct coverage sim_coverage(const struct sim_search *search);
/* Prints the line that names what was tested. */
void sim_print_subject(const struct sim_search *search);

/* -- sim_situations.c -- */

void sim_print_situations(const struct sim_search *search);
/* Adds the key "situations". */
void sim_add_situations(const struct sim_search *search, struct raft_json *json);

/* -- sim_advice.c -- */

/* Returns the sentences that say what to do after a pass, as an array; else an empty one. */
struct raft_json *sim_list_advice(const struct sim_search *search);
void sim_print_advice(const struct sim_search *search);

/* -- sim_words.c -- */

/* Sets search->words and search->name. */
void sim_name_program(struct sim_search *search);
/* Writes the command line that is tested, or the option --lab; "" for our Raft. */
void sim_write_subject(const struct sim_search *search, char *text, size_t bytes);
/* Writes the command that plays this seed of the search alone. */
void sim_write_command(const struct sim_search *search, uint64_t seed, char *text, size_t bytes);

#endif
