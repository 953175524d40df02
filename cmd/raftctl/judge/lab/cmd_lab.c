/* SPDX-License-Identifier: MIT
 *
 * lab: lists the exercises, sets one up, checks its result, and writes the page of all. They are
 * data: clusters/exercises/course.yaml, which explains its fields.
 */
#include "lab/cmd_lab.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "children/node_program.h"
#include "children/script_child.h"
#include "course_page.h"
#include "output/output_file.h"
#include "output/print.h"
#include "project/cluster_file.h"
#include "project/clusters.h"
#include "record/report.h"
#include "scripts/script.h"
#include "simulate/record_sim.h"
#include "simulate/sim_stories.h"
#include "tree/tree.h"

static void check_lab(struct call *call);
static int run_lab(struct call *call);

static const struct option_row lab_options[] = {
    FLAG_OPTION(0, "check", "show the state, and whether the task is done"),
    FLAG_OPTION(0, "answers", "print the questions with their answers"),
    FLAG_OPTION(0, "text", "print the exercise without changing the cluster"),
    TEXT_OPTION(0, "page", "FILE", "files", "write the whole course as one HTML page"),
    {.kind = OPTION_END},
};

const struct command command_lab = {
    .name = "lab",
    .group = GROUP_TOOLS,
    .summary = "learn Raft through exercises",
    .usage = "[N]",
    .details = "Lists the exercises, or sets up exercise N. It starts a new cluster named\n"
               "`" LAB_CLUSTER "N`, freezes it at the moment that the question is about, and\n"
               "suggests what to try. The previous exercise's cluster is deleted; other clusters\n"
               "are not affected.\n"
               "\n"
               "For more, including notes for teachers, see `raftctl help raftctl-lab`. To run a\n"
               "solution to MIT's Raft lab, use `up --lab` instead.",
    .options = lab_options,
    .completes = "exercises",
    .flags = COMMAND_NO_CLUSTER | COMMAND_NO_JSON | COMMAND_NO_SCRIPT,
    .ignores = {.name = "cluster"},
    .args_max = 1,
    .check = check_lab,
    .run = run_lab,
};

enum { NOT_RUN = -1 }; /* in place of an exit code */

struct course {
    char folder[PATH_MAX];
    struct raft_tree *exercises; /* a list; owned */
};

struct lab {
    const struct call *call;
    const struct raft_tree *exercise;
    char cluster[32];
    char raftctl[48]; /* "raftctl", with -c if `use` cannot choose the cluster */
    struct script_child child;
    struct script_variables variables;
};

static int read_course(const struct call *call, struct course *course)
{
    char path[2 * PATH_MAX];
    char message[PATH_MAX + 256] = "cannot find the exercises";
    bool is_found =
        find_installed("../share/raftctl/exercises", course->folder, sizeof course->folder);
    (void)snprintf(path, sizeof path, "%s/course.yaml", course->folder);
    return is_found && raft_tree_read(path, &course->exercises, message, sizeof message) == RAFT_OK
               ? EXIT_DONE
               : complain(call, EXIT_FALSE, "%s (reinstall raftctl)", message);
}

static const char *get_text(const struct raft_tree *exercise, const char *key)
{
    const struct raft_tree *field = raft_tree_find(exercise, key);
    return field != nullptr ? field->text : "";
}

/* Returns the first item of this list or map, or nullptr. The others follow by `next`. */
static const struct raft_tree *get_items(const struct raft_tree *exercise, const char *key)
{
    const struct raft_tree *field = raft_tree_find(exercise, key);
    return field != nullptr ? field->first : nullptr;
}

/* Adds [index, term, key, value] of a put for the page, because a recording has no values. An entry
 * that changes the members gets the key "". */
static void add_entry_value(void *values, raft_id, const struct raft_entry *entry)
{
    struct raft_kv_command command = {.key = {"", 0}, .value = {"", 0}};
    if (entry->type == RAFT_ENTRY_CONFIG ||
        (raft_kv_decode(raft_node_command(entry), &command) && command.op == RAFT_KV_PUT)) {
        struct raft_json *one = raft_json_add_array(values, nullptr);
        raft_json_add_count(one, nullptr, entry->index);
        raft_json_add_count(one, nullptr, entry->term);
        raft_json_add_bytes(one, nullptr, command.key.data, command.key.bytes);
        raft_json_add_bytes(one, nullptr, command.value.data, command.value.bytes);
    }
}

/* Plays the story of an exercise twice: to collect the written values, and to record it. */
static void add_lesson(struct raft_json *lessons, const struct raft_tree *exercise,
                       struct raft_player *player)
{
    char title[256];
    struct record_sim sim;

    struct raft_json *values = raft_json_array();
    const struct raft_player_observer observer = {.context = values, .appended = add_entry_value};
    raft_player_observe(player, &observer);
    while (raft_player_position(player) < raft_player_end(player) && raft_player_next(player)) {
    }
    raft_player_observe(player, nullptr);

    record_sim_play(&sim, player);
    (void)snprintf(title, sizeof title, "%u. %s", exercise->position + 1,
                   get_text(exercise, "title"));
    struct raft_json *lesson = raft_recording_json(sim.recording, title, nullptr, RECORDING_BYTES);
    record_sim_free(&sim);

    raft_json_add(lesson, "values", values);
    raft_json_add_string(lesson, "intro", get_text(exercise, "about"));
    raft_json_add_string(lesson, "task", get_text(exercise, "task"));

    struct raft_json *questions = raft_json_add_object(lesson, "questions");
    for (const struct raft_tree *one = get_items(exercise, "questions"); one; one = one->next) {
        raft_json_add_string(questions, one->key, one->text);
    }
    raft_json_add(lessons, nullptr, lesson);
}

static int save_course(const struct call *call, const struct course *course, const char *path)
{
    struct raft_json *json = raft_json_object();
    struct raft_json *lessons = raft_json_add_array(json, "recordings");
    for (const struct raft_tree *one = course->exercises->first; one != nullptr; one = one->next) {
        char story[2 * PATH_MAX];
        char message[1024] = "";
        char *text = nullptr;

        (void)snprintf(story, sizeof story, "%s/%s", course->folder, get_text(one, "story"));
        int code = sim_read_text(call, story, RAFT_TREE_BYTES_MAX, &text);
        struct raft_player *player =
            code == EXIT_DONE ? raft_player_open(text, message, sizeof message) : nullptr;
        free(text);
        if (player == nullptr || message[0] != '\0') {
            raft_player_close(&player);
            raft_json_free(&json);
            return code != EXIT_DONE ? code : complain(call, EXIT_FALSE, "%s:%s", story, message);
        }

        add_lesson(lessons, one, player);
        raft_player_close(&player);
    }

    return report_save_page(call, (const char *)course_page, json, path);
}

/* Runs a line of the exercise. Returns its exit code, or NOT_RUN; its output is in lab->child. */
static int run_line(struct lab *lab, const char *line)
{
    char *argv[RAFT_WORDS_MAX + 4] = {"raftctl", "-c", lab->cluster};
    char message[300] = "";
    struct raft_words words;
    const struct script_seen seen = {.output = lab->child.output, .bytes = lab->child.bytes};
    int code = NOT_RUN;

    if (lab->child.signal == 0 &&
        script_split(line, &lab->variables, &words, message, sizeof message)) {
        memcpy(argv + 3, words.words, words.count * sizeof *argv);
        if (strcmp(argv[3], "expect") == 0) { /* It tests the output of the line before. */
            code = script_expect(&words, &seen, message, sizeof message) ? 0 : 1;
        } else {
            code = script_child_run(&lab->child, argv, message, sizeof message);
        }
        raft_words_finish(&words);
    }

    bool has_error = code < 0 && message[0] != '\0';
    return has_error ? complain(lab->call, NOT_RUN, "%s", message) : code;
}

/* Runs this line and the next ones. Returns the one that has failed, or nullptr. */
static const char *run_lines(struct lab *lab, const struct raft_tree *line)
{
    while (line != nullptr && run_line(lab, line->text) == EXIT_DONE) {
        line = line->next;
    }
    return line != nullptr ? line->text : nullptr;
}

/* Prints the head, and then the text. Its further lines are indented by the width of the head. */
static void print_paragraph(const char *head, const char *text)
{
    printf("%s", head);
    print_wrapped(text, (int)strlen(head + strspn(head, "\n")));
}

static void print_questions(const struct raft_tree *exercise, bool has_answers)
{
    for (const struct raft_tree *one = get_items(exercise, "questions"); one; one = one->next) {
        print_paragraph("  - ", one->key);
        if (has_answers) {
            print_paragraph("    ", one->text);
            printf("%s", one->next != nullptr ? "\n" : "");
        }
    }
}

static void print_exercise(const struct lab *lab)
{
    const struct raft_tree *exercise = lab->exercise;
    uint32_t number = exercise->position + 1;

    printf("Exercise %u: %s\n", number, get_text(exercise, "title"));
    print_paragraph("\n", get_text(exercise, "about"));
    print_paragraph("\nStart: ", get_text(exercise, "now"));
    print_paragraph("       ", "Time is frozen: nothing happens until step or thaw.");
    print_paragraph("Task:  ", get_text(exercise, "task"));

    printf("\nTry:\n");
    for (const struct raft_tree *line = get_items(exercise, "try"); line; line = line->next) {
        int length = (int)strcspn(line->text, "#");
        int width = line->text[length] != '\0' ? 26 : 0; /* aligns the comments */
        printf("  %s %-*.*s%s\n", lab->raftctl, width, length, line->text, line->text + length);
    }

    printf("\nQuestions:\n");
    print_questions(exercise, false);

    printf("\nCheck: raftctl lab %u --check   Answers: raftctl lab %u --answers\nStart over: "
           "raftctl lab %u      Watch: %s web   Stop: %s down\n",
           number, number, number, lab->raftctl, lab->raftctl);
}

/* Deletes the clusters of all exercises, sets this one up, and makes it the current cluster. */
static int set_up(struct lab *lab, const char *folder)
{
    char line[64];
    const char *failed = nullptr;

    (void)unsetenv("RAFTCTL_APP"); /* It cannot fail with this name. The exercises need kv. */
    for (uint32_t i = 1; i <= lab->exercise->parent->count && failed == nullptr; i++) {
        (void)snprintf(line, sizeof line, "down --wipe --yes -c " LAB_CLUSTER "%u", i);
        int code = run_line(lab, line);
        failed = code == EXIT_DONE || code == EXIT_NO_SUCH ? nullptr : line;
    }

    if (failed == nullptr) {
        failed = run_lines(lab, get_items(lab->exercise, "setup"));
    }
    if (failed == nullptr) {
        (void)snprintf(line, sizeof line, "use %s", lab->cluster);
        failed = run_line(lab, line) == EXIT_DONE ? nullptr : line;
    }

    if (failed != nullptr) {
        (void)fputs(lab->child.output, stderr);
        const char *here = strstr(failed, "$here"); /* The message shows its value, the folder. */
        return complain(lab->call, EXIT_FALSE, "cannot set up the exercise: \"%.*s%s%s\" %s",
                        (int)strcspn(failed, "$"), failed, here != nullptr ? folder : "",
                        here != nullptr ? here + strlen("$here") : "",
                        lab->child.signal != 0 ? "was interrupted" : "failed");
    }

    print_exercise(lab);
    return EXIT_DONE;
}

static int check_goals(struct lab *lab)
{
    uint32_t number = lab->exercise->position + 1;
    int code = run_line(lab, "assert frozen"); /* Only to see whether the cluster runs. */
    if (code == EXIT_NO_SUCH || code == EXIT_NOT_RUNNING) {
        return complain(lab->call, code,
                        "this exercise is not running; start it with: raftctl lab %u", number);
    }

    lab->child.shown = stdout;
    for (const struct raft_tree *one = get_items(lab->exercise, "show"); one; one = one->next) {
        printf("$ %s %s\n", lab->raftctl, one->text);
        (void)run_line(lab, one->text); /* It may fail while the task is not done. */
    }
    lab->child.shown = nullptr;

    bool is_done = true;
    for (const struct raft_tree *one = get_items(lab->exercise, "goals"); one; one = one->next) {
        bool is_seen = run_lines(lab, one->first) == nullptr;
        print_paragraph(is_seen ? "\nSeen:    " : "\nMISSING: ", one->key);
        is_done &= is_seen;
    }

    if (is_done) {
        print_paragraph("\nDone. ", get_text(lab->exercise, "lesson"));
        return EXIT_DONE;
    }

    (void)run_line(lab, "status --json"); /* It fails without a leader, but still prints. */
    if (run_line(lab, "expect '\"edited\":true'") == EXIT_DONE) {
        print_paragraph("\nNote:    ", "A node was edited with poke. The check expects the "
                                       "original terms and indexes, so it may miss what you did.");
    }

    print_paragraph("\nNot done yet. The task: ", get_text(lab->exercise, "task"));
    printf("Run raftctl lab %u --text to see what to try and how to start over.\n", number);
    return EXIT_FALSE;
}

static int run_exercise(const struct call *call, const struct course *course,
                        const struct raft_tree *exercise)
{
    /* `use` can choose the cluster only if neither this variable nor a cluster file names one. */
    const char *env_cluster = getenv("RAFTCTL_CLUSTER");
    char name[RAFT_CLUSTER_NAME_MAX + 1] = "";
    bool can_use = cluster_file_name(call, name, sizeof name) == EXIT_DONE && name[0] == '\0' &&
                   (env_cluster == nullptr || env_cluster[0] == '\0');

    struct lab lab = {.call = call, .exercise = exercise};
    (void)snprintf(lab.cluster, sizeof lab.cluster, LAB_CLUSTER "%u", exercise->position + 1);
    (void)snprintf(lab.raftctl, sizeof lab.raftctl, can_use ? "raftctl" : "raftctl -c %s",
                   lab.cluster);

    if (options_given(&call->options, "answers")) {
        print_questions(exercise, true);
        return EXIT_DONE;
    }
    if (options_given(&call->options, "text")) {
        print_exercise(&lab);
        return EXIT_DONE;
    }

    script_set(&lab.variables, "here", course->folder);
    script_child_open(call, &lab.child);
    int code =
        options_given(&call->options, "check") ? check_goals(&lab) : set_up(&lab, course->folder);

    script_child_close(&lab.child);
    script_variables_finish(&lab.variables);
    return lab.child.signal != 0 ? EXIT_SIGNAL + lab.child.signal : code;
}

static const struct raft_tree *find_exercise(const struct call *call, const struct course *course)
{
    for (const struct raft_tree *one = course->exercises->first; one != nullptr; one = one->next) {
        char number[16];
        (void)snprintf(number, sizeof number, "%u", one->position + 1);
        if (strcmp(call->argv[0], number) == 0) {
            return one;
        }
    }
    fatal(call, EXIT_USAGE, "unknown exercise \"%s\": expected 1 to %u (raftctl lab lists them)",
          call->argv[0], course->exercises->count);
}

static int list_or_run(const struct call *call, const struct course *course)
{
    if (call->argc > 0) {
        return run_exercise(call, course, find_exercise(call, course));
    }

    for (const struct raft_tree *one = course->exercises->first; one != nullptr; one = one->next) {
        printf("%2u  %s\n", one->position + 1, get_text(one, "title"));
    }
    printf("\nraftctl lab N                    set up exercise N on a real cluster\nraftctl lab "
           "--page course.html   write all exercises as one HTML page\n");
    return EXIT_DONE;
}

void lab_print_names(struct call *call)
{
    struct course course = {.exercises = nullptr};
    if (read_course(call, &course) == EXIT_DONE) {
        for (const struct raft_tree *one = course.exercises->first; one != nullptr;
             one = one->next) {
            printf("%u\t%s\n", one->position + 1, get_text(one, "title"));
        }
    }
    raft_tree_free(&course.exercises);
}

static void check_lab(struct call *call)
{
    const struct options *options = &call->options;
    const char *page = options_text(options, "page", nullptr);
    int modes = options_given(options, "check") + options_given(options, "answers") +
                options_given(options, "text");
    bool has_number = call->argc > 0;

    output_check_page(call, page, "");
    if (modes > 1 || (modes == 1 && !has_number) || (page != nullptr && has_number)) {
        fatal(call, EXIT_USAGE, "usage: lab N [--check | --answers | --text], or lab --page FILE");
    }

    if (call->is_rehearsal && has_number) {
        struct course course = {.exercises = nullptr};
        must(read_course(call, &course));
        (void)find_exercise(call, &course);
    }
}

static int run_lab(struct call *call)
{

    const char *page = options_text(&call->options, "page", nullptr);
    struct course course = {.exercises = nullptr};
    int code = read_course(call, &course);
    if (code == EXIT_DONE) {
        code = page != nullptr ? save_course(call, &course, page) : list_or_run(call, &course);
    }
    raft_tree_free(&course.exercises);
    return code;
}
