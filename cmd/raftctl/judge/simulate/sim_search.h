/* SPDX-License-Identifier: MIT
 *
 * `raftctl sim -- PROGRAM` and `raftctl sim --for`: the options and the output of a search for
 * bugs. Its engine is lib/simulator/search.
 *
 * sim_program.c reads the options, starts the program, and calls the engine. sim_finding.c settles
 * the verdict, and saves a finding. sim_result.c and the files after it print the result.
 */
#ifndef RAFTCTL_SIM_SEARCH_H
#define RAFTCTL_SIM_SEARCH_H

#include "command/command.h"
#include "coverage/coverage.h"
#include "project/link_hint.h"
#include "search/survey.h"
#include "search/workers.h"

#define SIM_IO_NEEDS_PROGRAM                                                                       \
    "in a search, io requires a program; for built-in nodes, use sim --seeds 1..100 --faults io"

enum { SIM_FOR_DEFAULT_MS = 60 * 1000, SIM_NODES_DEFAULT = 3, SIM_STORY_PATH_BYTES = 100 };
enum { SIM_FEW_RUNS = 200 }; /* A search with fewer runs and no finding proves little. */

struct sim_search {
    struct call *call;
    struct raft_spec *spec; /* from a file, or for a socket server; else nullptr. Owned */
    struct raft_search_subject subject;
    struct raft_hunt_plan plan;
    struct raft_search_survey survey;
    struct raft_search_tally tally;
    struct raft_search_listener listener;

    cpu_set_t cores;       /* that the command may use */
    uint64_t named_faults; /* those that --faults names, also if a search lacks them */
    double shrink_seconds; /* the time for shrinking and saving a finding; 0 = the default */
    bool is_search;        /* it plays seeds, and no story of the user */

    char name[64];        /* of the files of a finding */
    char words[PATH_MAX]; /* the arguments that run the same nodes again */
    size_t fields_bytes;  /* length of the --fields part at the start of words */
    struct link_hint links;
    struct raft_virtual_watcher watcher; /* tells `links` of the first runs */
    bool lacks_placeholders;             /* the program is no server, but opens a port */

    bool has_idle_plan; /* a planned fault of the user's story has had no effect in any run */
    bool is_traced;     /* --trace has been printed */
    bool has_page;      /* an earlier finding has taken the file of --report */
    bool is_interrupted;
};

/* What was made of the run search->tally.worst, if that is a finding. */
struct sim_finding {
    double found_after;              /* seconds */
    uint64_t runs;                   /* that show it; 0 = they were not counted */
    char *story;                     /* shrunk; owned; nullptr = there is none */
    uint32_t steps;                  /* of that story */
    char path[SIM_STORY_PATH_BYTES]; /* of its file; "" = it was not written */
    char page[PATH_MAX];             /* the same */
    char again[2 * PATH_MAX];        /* the command that plays the story again */
    char shrink[2 * PATH_MAX]; /* the command that shrinks it further; "" = there is no need */
    bool is_shrunk_partly;     /* the shrinking has ended early */
};

/* Returns what the recipe of a socket server allows; nullptr for other nodes. */
static inline const struct raft_guest_abilities *sim_abilities(const struct sim_search *search)
{
    return raft_search_abilities(&search->subject);
}

static inline bool sim_lacks_reads(const struct sim_search *search)
{
    return search->subject.server != nullptr && sim_abilities(search)->lacks_reads;
}

/* Returns whether a snapshot would show in the messages between the nodes. etcd sends its snapshots
 * over connections that are not decoded. */
static inline bool sim_sees_snapshots(const struct sim_search *search)
{
    if (search->subject.server == nullptr) {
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
/* Sets search->subject.program to that of search->spec. If it stays nullptr, *end says why. */
void sim_prepare_spec(struct sim_search *search, struct raft_virtual_end *end);

/* -- sim_finding.c -- */

/* Gives search->tally.worst its final verdict. If it is a finding with this story (nullptr = that
 * of its seed), shrinks and saves it. The caller frees finding->story. */
void sim_settle(struct sim_search *search, const char *story, struct sim_finding *finding);

/* -- sim_listener.c -- */

/* Sets search->listener, which prints what the engine says while it works. */
void sim_listen(struct sim_search *search);

/* -- sim_doubts.c -- */

/* If the runs have held, warns of each check that one of them could not make. */
void sim_warn_unchecked(const struct sim_search *search);
/* Appends the checks that are in doubt to the line of a verdict. */
void sim_name_doubts(const struct sim_search *search, char *text, size_t bytes);
/* Prints a line for each of them, unless the output is JSON. */
void sim_print_doubts(const struct sim_search *search);
/* Returns the same lines as an array. */
struct raft_json *sim_list_doubts(const struct sim_search *search);

/* -- sim_result.c -- */

/* Call it right after sim_settle(), because it reads the guest's newest world. Without --json it
 * also prints the finding. Returns the finding as JSON, which the caller owns. */
struct raft_json *sim_report_finding(const struct sim_search *search,
                                     const struct sim_finding *finding);
/* Prints the end of a search whose findings are these. Takes the array. `worst` is the place of
 * search->tally.worst in it. Returns the exit code. */
int sim_print_findings(const struct sim_search *search, struct raft_json *findings, size_t worst);

/* Returns the exit code for the runs that were counted. */
int sim_exit_code(const struct sim_search *search);
/* Prints the result of a search that sim_settle() has ended. Returns the exit code. */
int sim_print_result(const struct sim_search *search, const struct sim_finding *finding);
/* Prints the result of a user's story, which must be the last one played. `finding` is nullptr
 * unless the story was shrunk. Returns the exit code. */
int sim_print_story_result(const struct sim_search *search, const char *name,
                           const struct sim_finding *finding);
/* Complains that the program cannot run here. Later lines of the text are its stderr. */
int sim_refuse(const struct sim_search *search, enum raft_search_verdict verdict, const char *text);
/* With --json, prints the result of a search that could not begin. */
void sim_print_unstarted(const struct sim_search *search);
/* Prints a run in one line. */
void sim_print_run(const struct raft_search_run *run);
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
