/* SPDX-License-Identifier: MIT
 *
 * The hints below a finding in a user's program: likely causes, and how to leave out the faults
 * that the program does not handle yet.
 */
#ifndef RAFTCTL_SIM_HINTS_H
#define RAFTCTL_SIM_HINTS_H

#define SIM_FOLDER_HINT                                                                            \
    "each node runs in its own empty directory: open your files by their full path, or add "       \
    "--folder ."

#define SIM_LINK_HINT                                                                              \
    "each node runs in its own empty directory: name the files that it only reads with --link"

/* What the run of a finding has shown. */
struct sim_clues {
    bool is_silent;           /* it is not live, and no node has sent a message to another one */
    const char *missing_step; /* why it is not live even without faults; nullptr = unknown */
    bool is_server;
    bool lacks_input_file;     /* even without faults, a node ends with "no such file" */
    bool has_wrong_answer;     /* that is the finding */
    bool has_lost_state;       /* the finding is that a restart has not kept what it must */
    bool has_ended_in_restart; /* a node has ended after a restart, before its first message */
    bool has_file;             /* the program has written a file, in this run or in the first */
    bool has_crashed_in_save;  /* a crash came just before a change of a file */
    bool has_lost_data;        /* a power cut has taken unsynced data */
    bool has_disk_error;       /* a write or a sync has failed */
    bool has_logged_read;      /* its entries or its files show that reads go through the log */
};

/* story: the shrunk one. */
void sim_print_hints(const struct sim_clues *clues, const char *story);

#endif
