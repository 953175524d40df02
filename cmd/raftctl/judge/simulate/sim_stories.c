/* SPDX-License-Identifier: MIT
 *
 * Finds, reads and lists the stories that come with raftctl, and records several into one page.
 */
#include "simulate/sim_stories.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/input.h"
#include "base/process.h"
#include "record/report.h"
#include "simulate/record_sim.h"
#include "story/play.h"

enum { STORY_BYTES_MAX = 4 * 1024 * 1024, LINE_BYTES = 400, NAME_COLUMNS = 36, TEXT_COLUMNS = 90 };

static const char suffix[] = ".story";

/* A story is read for its subject before it is played, but a pipe can be read only once. */
static struct {
    char name[PATH_MAX];
    char *text; /* nullptr = none */
} peeked;

static bool has_suffix(const char *name)
{
    size_t length = strlen(name);
    return length >= sizeof suffix && strcmp(name + length - strlen(suffix), suffix) == 0;
}

/* Finds the stories' folder from the program's path: in a checkout, or where it was installed. */
static bool find_folder(char *folder, size_t bytes)
{
    static const char *const places[] = {"/../../tests/stories", "/../../../tests/stories",
                                         "/../share/doc/raftctl/examples/tests/stories"};
    char program[PATH_MAX];
    if (!raft_process_program(program, sizeof program)) {
        return false;
    }

    const char *program_folder = dirname(program);
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        int used = snprintf(folder, bytes, "%s%s", program_folder, places[i]);
        if (used > 0 && (size_t)used < bytes && access(folder, X_OK) == 0) {
            return true;
        }
    }

    return false;
}

/* Writes the path of the story that comes with raftctl under this name. Writes the name itself if
 * it has a /, is an existing file, or names no such story. */
static void find_story(const char *name, char *path, size_t bytes)
{
    char folder[PATH_MAX];
    (void)snprintf(path, bytes, "%s", name);
    if (strchr(name, '/') != nullptr || access(name, F_OK) == 0 ||
        !find_folder(folder, sizeof folder)) {
        return;
    }

    int used = snprintf(path, bytes, "%s/%s%s", folder, name, has_suffix(name) ? "" : suffix);
    if (used < 0 || (size_t)used >= bytes || access(path, R_OK) != 0) {
        (void)snprintf(path, bytes, "%s", name);
    }
}

bool sim_is_story(const char *word)
{
    char path[PATH_MAX];
    find_story(word, path, sizeof path);
    return has_suffix(path);
}

bool sim_is_bundled(const char *name)
{
    char path[PATH_MAX];
    find_story(name, path, sizeof path);
    return strcmp(path, name) != 0;
}

int sim_read_text(const struct call *call, const char *path, size_t bytes_max, char **text)
{
    char message[1024];
    size_t bytes = 0;
    enum raft_error error = raft_input_read(path, bytes_max, text, &bytes, message, sizeof message);
    if (error != RAFT_OK) {
        return complain(call, error == RAFT_PERMISSION ? EXIT_NOT_PERMITTED : EXIT_FALSE, "%s",
                        message);
    }

    return EXIT_DONE;
}

int sim_read_story(const struct call *call, const char *name, char **text)
{
    if (peeked.text != nullptr && strcmp(peeked.name, name) == 0) {
        *text = peeked.text;
        peeked.text = nullptr;
        return EXIT_DONE;
    }

    char path[PATH_MAX];
    find_story(name, path, sizeof path);
    if (strcmp(path, "-") != 0 && access(path, F_OK) != 0) {
        return complain(call, EXIT_FALSE,
                        "%s: cannot read it: %s (raftctl sim --story lists the bundled stories)",
                        name, strerror(errno));
    }

    return sim_read_text(call, path, STORY_BYTES_MAX, text);
}

const char *sim_peek_story(const struct call *call, const char *name)
{
    char *text = nullptr;
    free(peeked.text);
    peeked.text = nullptr;

    must(sim_read_story(call, name, &text));
    raft_text_format(peeked.name, sizeof peeked.name, "%s", name);
    peeked.text = text;
    return text;
}

/* Returns whether one of the words of a line begins with one of the prefixes, which nullptr ends.
 */
static bool has_word(const char *line, const char *const *prefixes)
{
    for (const char *word = line; strchr("#\n", *word) == nullptr; word += strspn(word, " \t")) {
        for (const char *const *prefix = prefixes; *prefix != nullptr; prefix++) {
            if (raft_text_starts_with(word, *prefix)) {
                return true;
            }
        }
        word += strcspn(word, " \t\n");
    }
    return false;
}

/* A search marks its story twice: with the command that replays it (sim_finding.c), and with an
 * option that only a program has. The option remains if the user rewrites the comments. */
bool sim_is_for_program(const char *text)
{
    static const char *const subjects[] = {"-- ", "-f ", "--file", "--like", "--lab", nullptr};
    static const char *const options[] = {"tries=", nullptr};
    ASSERT(text != nullptr);

    for (const char *line = text; *line != '\0'; line += strspn(line, "\n")) {
        line += strspn(line, " \t");
        if (raft_text_starts_with(line, "# raftctl sim --story ") && has_word(line + 1, subjects)) {
            return true;
        }
        if (raft_text_starts_with(line, "nodes") && has_word(line, options)) {
            return true;
        }
        line += strcspn(line, "\n");
    }
    return false;
}

int sim_refuse_story(const struct call *call, const char *name)
{
    return complain(call, EXIT_USAGE,
                    "%s was saved for a program, and would test nothing on raftctl's own Raft; run "
                    "it with --story in that program's project, or add -- PROGRAM or -f FILE",
                    strcmp(name, "-") == 0 ? "the story" : name);
}

int sim_read_own_story(const struct call *call, const char *name, char **text)
{
    int code = sim_read_story(call, name, text);
    if (code != EXIT_DONE || !sim_is_for_program(*text)) {
        return code;
    }

    free(*text);
    *text = nullptr;
    return sim_refuse_story(call, name);
}

void sim_warn_always(const struct call *call, const char *text)
{
    struct call loud = *call;
    loud.quiet = false;

    if (text[0] != '\0') {
        call_warn(&loud, "%s", text);
    }
}

int sim_judge_plans(const struct call *call, const char *name, const struct raft_sim_plans *plans)
{
    int code = EXIT_DONE;
    for (size_t i = 0; i < plans->count; i++) {
        const struct raft_sim_plan *plan = &plans->list[i];
        if (!raft_sim_plan_is_idle(plan)) {
            continue;
        }

        char text[PATH_MAX + 200];
        raft_text_format(text, sizeof text, "%s:%u: %s had no effect in any run: %s", name,
                         plan->line, raft_sim_plan_step(plan), raft_sim_plan_advice(plan));
        sim_warn_always(call, text);
        code = EXIT_INCONCLUSIVE;
    }
    return code;
}

int sim_judge_story(const struct call *call, const char *text, const char *name, FILE *out)
{
    char message[1024] = "";
    struct raft_sim_plans plans = {.line = 0};
    bool good = raft_story_play_planned(text, &plans, out, message, sizeof message);
    (void)fflush(stdout); /* The messages follow the trace that they are about. */

    int code = good ? sim_judge_plans(call, name, &plans) : EXIT_FALSE;
    raft_sim_plans_finish(&plans);

    /* Without a trace, the player that shows the story prints the same message. */
    if (out == nullptr) {
        return code;
    }

    if (!good) {
        return complain(call, code, "%s:%s", name, message);
    }
    sim_warn_always(call, message);
    return code;
}

/* -- the list -----------------------------------------------------------------------------------*/

/* Copies the first sentence of the comment at the beginning of a story. */
static void read_title(const char *path, char *title, size_t bytes)
{
    char line[LINE_BYTES] = "";
    size_t used = 0;
    FILE *file = fopen(path, "re");
    memset(title, 0, bytes);

    /* A story begins with lines such as "# Two nodes campaign at once. ..". They are joined until
     * one has a full stop. */
    while (file != nullptr && fgets(line, sizeof line, file) != nullptr && line[0] == '#' &&
           strchr(title, '.') == nullptr && used < bytes) {
        line[strcspn(line, "\n")] = '\0';
        used += (size_t)snprintf(title + used, bytes - used, "%s%s", used > 0 ? " " : "",
                                 line + 1 + strspn(line + 1, " "));
    }
    if (file != nullptr) {
        (void)fclose(file); /* It was only read. */
    }

    char *end = strstr(title, ". ");
    if (end != nullptr) {
        end[1] = '\0';
    }

    if (strlen(title) > TEXT_COLUMNS) { /* Cuts it after a word, and adds " ..". */
        char *blank = title + TEXT_COLUMNS - 3;
        while (blank > title && *blank != ' ') {
            blank--;
        }
        (void)snprintf(blank, 4, " ..");
    }
}

static int is_story(const struct dirent *entry)
{
    return has_suffix(entry->d_name);
}

int sim_stories_list(const struct call *call, bool is_for_shell)
{
    char folder[PATH_MAX];
    struct dirent **entries = nullptr;
    int count =
        find_folder(folder, sizeof folder) ? scandir(folder, &entries, is_story, alphasort) : -1;
    if (count < 0 && !is_for_shell) {
        return complain(call, EXIT_FALSE,
                        "the bundled stories are not installed; pass a file to --story");
    }

    for (int i = 0; i < count; i++) {
        char path[2 * PATH_MAX];
        char title[2 * LINE_BYTES];
        char *name = entries[i]->d_name;
        (void)snprintf(path, sizeof path, "%s/%s", folder, name);
        read_title(path, title, sizeof title);
        name[strlen(name) - (sizeof suffix - 1)] = '\0';

        if (is_for_shell) {
            puts(name);
        } else {
            printf("%-*s  %s\n", NAME_COLUMNS, name, title);
        }
        free(entries[i]);
    }

    free(entries);
    return EXIT_DONE;
}

/* -- several in one page ------------------------------------------------------------------------*/

/* Returns whether the story could be recorded, as an exit code. A story that fails sets *verdict.
 */
static int record_story(const struct call *call, const char *name, size_t bytes_max,
                        struct raft_json *recordings, int *verdict)
{
    char message[1024] = "";
    char *text = nullptr;
    struct record_sim sim;
    int code = sim_read_own_story(call, name, &text);
    if (code != EXIT_DONE) {
        return code;
    }

    struct raft_player *player = raft_player_open(text, message, sizeof message);
    if (player != nullptr && *verdict == EXIT_DONE) {
        *verdict = sim_judge_story(call, text, name, nullptr);
    }

    free(text);
    if (player == nullptr) {
        return complain(call, EXIT_FALSE, "%s:%s", name, message);
    }

    if (message[0] != '\0') {
        say(call, "%s:%s", name, message); /* It has failed; the page ends there. */
    }
    sim_warn_always(call, raft_player_unchecked(player));

    record_sim_play(&sim, player);
    const char *slash = strrchr(name, '/');
    struct raft_json *list = record_sim_json(&sim, slash != nullptr ? slash + 1 : name, bytes_max);
    raft_json_extend(recordings, list);

    record_sim_free(&sim);
    raft_player_close(&player);
    return EXIT_DONE;
}

int sim_stories_report(struct call *call, const char *page)
{
    const char *story_option = options_text(&call->options, "story", nullptr);
    if (page == nullptr) {
        return complain(
            call, EXIT_USAGE,
            call->argc > 1 && sim_is_story(call->argv[call->argc - 1])
                ? "multiple stories require --report FILE; to run a single story, use --story %s"
                : "unexpected argument \"%s\"; use -- PROGRAM to test a program, or --story FILE "
                  "to run a story",
            call->argv[0]);
    }

    struct raft_json *recordings = raft_json_array();
    int verdict = EXIT_DONE;
    size_t count = (size_t)call->argc + (story_option != nullptr ? 1 : 0);
    int code = story_option != nullptr
                   ? record_story(call, story_option, RECORDING_BYTES / count, recordings, &verdict)
                   : EXIT_DONE;
    for (int i = 0; i < call->argc && code == EXIT_DONE; i++) {
        code = record_story(call, call->argv[i], RECORDING_BYTES / count, recordings, &verdict);
    }

    if (code != EXIT_DONE) {
        raft_json_free(&recordings);
        return code;
    }

    code = report_save_recordings(call, recordings, "Raft, played", page);
    return verdict != EXIT_DONE ? verdict : code;
}
