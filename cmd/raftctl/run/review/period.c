/* SPDX-License-Identifier: MIT */
/* Collects the lines of a period from the ledgers of tests and runs, and hands them to the judge.
 */
#include "review/period.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "command/script_ledger.h"
#include "command/test_warnings.h"
#include "project/needs.h"
#include "review/review.h"
#include "shm/run.h"
#include "state/run.h"

#define ALL_LINES UINT32_MAX

struct period_file {
    struct raft_ledger_path path;
    char cluster[RAFT_CLUSTER_NAME_MAX + 1];
    uint64_t run;
    uint32_t earlier; /* so many lines are older than the period, or ALL_LINES */
    FILE *stream;     /* nullptr = its run had ended before the period */
};

void period_cover_test(struct period *period)
{
    period->ledger = test_read_ledger();
}

void period_cover_scope(struct period *period, const char *scope)
{
    struct raft_ledger *ledger = &period->ledger;
    period_cover_test(period);
    raft_ledger_add(ledger, &(struct raft_ledger_line){RAFT_LEDGER_END, .key = scope});

    const struct raft_ledger_line *begin =
        raft_ledger_find_begin(ledger, &ledger->lines[ledger->count - 1]);
    for (struct raft_ledger_line *line = ledger->lines; line < begin; line++) {
        if (line->mark < RAFT_LEDGER_OPEN) {
            line->mark = RAFT_LEDGER_PASSED;
        }
    }
}

static void add_run(struct period *period, const struct raft_archive_source *source)
{
    uint64_t run = source->shm != nullptr ? raft_shm_run(source->shm) : source->run;
    FILE *stream = fopen(raft_ledger_of_run(source->data, run).text, "re");
    if (stream == nullptr) {
        period->ledger.is_incomplete = true;
        return;
    }

    raft_ledger_follow(&period->ledger, stream);
    (void)fclose(stream); /* It was only read. */
}

void period_cover_run(struct period *period, const struct call *call,
                      const struct raft_archive_source *source)
{
    add_run(period, source);

    const struct needed_clusters needs = needs_list(call);
    for (uint32_t i = 0; i < needs.count; i++) {
        struct call *needed = needs_call(call, &needs.list[i]);
        must(call_open(needed, true));

        struct raft_archive_source run = run_present(needed);
        if (source->shm == nullptr || run.shm == nullptr) {
            run.run = raft_archive_find_previous(run.data, run.shm);
            run.shm = nullptr;
        }

        add_run(period, &run);
        needs_close(&needed);
    }
}

/* -- the period of a command ------------------------------------------------------------------- */

/* Only the first result of an entry counts, so an earlier problem does not return if the supervisor
 * enters it again. */
static void follow(struct period *period, FILE *stream, uint32_t earlier)
{
    size_t first = period->ledger.count;
    if (stream != nullptr) {
        raft_ledger_follow(&period->ledger, stream);
    }

    for (size_t i = first; i < period->ledger.count; i++) {
        enum raft_ledger_mark *mark = &period->ledger.lines[i].mark;
        if (i - first < earlier || *mark == RAFT_LEDGER_OPEN) {
            *mark = RAFT_LEDGER_PASSED;
        } else if (*mark == RAFT_LEDGER_UNKNOWN) {
            *mark = RAFT_LEDGER_NOTE;
        } else if (*mark == RAFT_LEDGER_DIED && period->owns_faults) {
            *mark = RAFT_LEDGER_CRASH;
        }
    }
}

static bool knows_file(const struct period *period, const char *path)
{
    for (size_t i = 0; i < period->files_count; i++) {
        if (strcmp(period->files[i].path.text, path) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds a run's ledger unless the period has it. Returns nullptr in that case. */
static struct period_file *add_file(struct period *period, const struct call *call, uint64_t run)
{
    struct period_file file = {
        .path = raft_ledger_of_run(call->paths.data, run), .run = run, .earlier = ALL_LINES};
    if (knows_file(period, file.path.text)) {
        return nullptr;
    }

    raft_text_format(file.cluster, sizeof file.cluster, "%s", call->paths.name);
    period->files = raft_array_reserve(period->files, &period->files_room, period->files_count + 1,
                                       sizeof file);
    period->files[period->files_count] = file;
    return &period->files[period->files_count++];
}

/* With is_begin, the runs of the call's open cluster are older than the period. */
static void open_files(struct period *period, const struct call *call, bool is_begin)
{
    uint64_t runs[RAFT_LEDGER_RUNS_MAX];
    for (size_t i = raft_ledger_list_runs(call->paths.data, runs); i-- > 0;) {
        struct period_file *file = add_file(period, call, runs[i]);
        bool is_present = call->shm != nullptr && raft_shm_run(call->shm) == runs[i];
        if (file == nullptr || (is_begin && !is_present)) {
            continue;
        }

        file->stream = fopen(file->path.text, "re");
        period->ledger.is_incomplete |= file->stream == nullptr;

        size_t first = period->ledger.count;
        follow(period, file->stream, is_begin ? ALL_LINES : 0);
        file->earlier = is_begin ? (uint32_t)(period->ledger.count - first) : 0;
    }
}

static void begin_cluster(struct period *period, struct call *call)
{
    /* What has already happened must be in the ledger before the period begins. */
    (void)review_cluster(call, REVIEW_EVENTS); /* The last review reports an error again. */
    open_files(period, call, true);
}

static void follow_cluster(struct period *period, struct call *call)
{
    open_files(period, call, false);
}

static void end_cluster(struct period *period, struct call *call)
{
    bool is_first = strcmp(call->paths.name, period->clusters.names[0]) == 0;
    enum review_depth depth = is_first && period->has_compared ? REVIEW_EVENTS : REVIEW_DATA;
    int code = review_with_remarks(call, depth, period->remarks);
    open_files(period, call, false);

    /* A supervisor does not create its ledger again if that was deleted. */
    bool lacks_file =
        view_runs(call->view) &&
        access(raft_ledger_of_run(call->paths.data, raft_shm_run(call->shm)).text, F_OK) != 0;
    period->ledger.is_incomplete |= code != EXIT_DONE || lacks_file;
}

/* Takes the step on the cluster, if it exists, and on those that it needs. */
static void visit(struct period *period, const struct call *call, const char *cluster,
                  void (*step)(struct period *period, struct call *call))
{
    static struct call one; /* static because it is large */
    if (clusters_call(call, cluster, &one) != EXIT_DONE || !call_exists(&one)) {
        return;
    }

    step(period, &one);
    call_close(&one);

    const struct needed_clusters needs = needs_list(&one);
    for (uint32_t i = 0; i < needs.count; i++) {
        struct call *needed = needs_call(call, &needs.list[i]);
        step(period, needed);
        needs_close(&needed);
    }
}

void period_cover(struct period *period, const struct call *call, const char *cluster)
{
    if (clusters_add(&period->clusters, cluster)) {
        visit(period, call, cluster, begin_cluster);
    }
}

void period_cover_script(struct period *period, const struct call *call)
{
    period_cover(period, call, call->paths.name);
    period->script = script_ledger_create(call);
    script_ledger_write(&(struct raft_ledger_line){RAFT_LEDGER_BEGIN, .key = call->paths.name});
}

/* An END names the cluster, the run and the earlier lines of one ledger. The BEGIN with the name of
 * the cluster comes last, so the script never takes an old run for a new one. */
void period_report_cluster(const struct call *call)
{
    static struct call own; /* static because it is large */
    if (!script_ledger_lacks_cluster(call)) {
        return;
    }

    /* The real command says if it does not suit the cluster. */
    own = *call;
    own.command = command_find("check");

    struct period period = {};
    period_cover(&period, &own, call->paths.name);
    for (size_t i = 0; i < period.files_count; i++) {
        char text[RAFT_CLUSTER_NAME_MAX + 32];
        const struct period_file *file = &period.files[i];
        raft_text_format(text, sizeof text, "%" PRIu64 " %s", file->run, file->cluster);
        script_ledger_write(
            &(struct raft_ledger_line){RAFT_LEDGER_END, .number = file->earlier, .text = text});
    }

    script_ledger_write(&(struct raft_ledger_line){RAFT_LEDGER_BEGIN, .key = call->paths.name});
    period_finish(&period);
}

static void add_reported_file(struct period *period, const struct call *call,
                              const struct raft_ledger_line *line)
{
    static struct call one; /* static because it is large */
    const char *rest = line->text;
    uint64_t run;
    if (!raft_text_digits(&rest, &run) || clusters_call(call, rest + 1, &one) != EXIT_DONE) {
        period->ledger.is_incomplete = true;
        return;
    }

    /* The command that has reported the run may have deleted it, as `up --fresh` does. */
    struct period_file *file = add_file(period, &one, run);
    if (file != nullptr && line->number != ALL_LINES) {
        file->earlier = line->number;
        file->stream = fopen(file->path.text, "re");
        follow(period, file->stream, file->earlier);
    }
}

static void follow_script(struct period *period, const struct call *call)
{
    struct raft_ledger reports = {};
    raft_ledger_follow(&reports, period->script);
    period->ledger.is_incomplete |= reports.is_incomplete;

    for (size_t i = 0; i < reports.count; i++) {
        const struct raft_ledger_line *line = &reports.lines[i];
        if (line->mark == RAFT_LEDGER_END) {
            add_reported_file(period, call, line);
        } else if (line->mark == RAFT_LEDGER_BEGIN) {
            (void)clusters_add(&period->clusters, line->key); /* Two commands may report it. */
        } else {
            raft_ledger_add(&period->ledger,
                            &(struct raft_ledger_line){RAFT_LEDGER_NOTE, .text = line->text});
        }
    }
    raft_ledger_finish(&reports);
}

void period_follow(struct period *period, const struct call *call)
{
    if (period->script != nullptr) {
        follow_script(period, call);
    }

    for (uint32_t i = 0; i < period->clusters.count; i++) {
        visit(period, call, period->clusters.names[i], follow_cluster);
    }
}

void period_review(struct period *period, const struct call *call)
{
    raft_json_free(&period->remarks);
    if (period->names_remarks && !test_is_running()) {
        period->remarks = raft_json_array();
    }

    period_follow(period, call);
    for (uint32_t i = 0; i < period->clusters.count; i++) {
        visit(period, call, period->clusters.names[i], end_cluster);
    }
}

void period_excuse(struct period *period, enum raft_ledger_mark kind, size_t first)
{
    for (size_t i = first; i < period->ledger.count; i++) {
        if (period->ledger.lines[i].mark == kind) {
            period->ledger.lines[i].mark = RAFT_LEDGER_PASSED;
        }
    }
}

/* -- the verdict ------------------------------------------------------------------------------- */

const struct raft_ledger_verdict *period_judge(struct period *period,
                                               enum raft_ledger_moment moment)
{
    for (size_t i = 0; i < period->files_count; i++) {
        follow(period, period->files[i].stream, 0);
    }

    free(period->verdict.findings);
    period->verdict = raft_ledger_judge(&period->ledger, moment);
    return &period->verdict;
}

static bool is_allowed(const struct raft_ledger_verdict *of_test, const char *key)
{
    for (size_t i = 0; key != nullptr && i < of_test->count; i++) {
        const struct raft_ledger_finding *finding = &of_test->findings[i];
        if (finding->line->key != nullptr && strcmp(finding->line->key, key) == 0) {
            return finding->is_allowed;
        }
    }
    return false;
}

const struct raft_ledger_verdict *period_excuse_allowed(struct period *period,
                                                        const struct call *call)
{
    /* A supervisor enters a crash in the test's ledger first, and with the same key. */
    struct raft_ledger test = test_read_ledger();
    const struct raft_ledger_verdict of_test = raft_ledger_judge(&test, RAFT_LEDGER_SO_FAR);

    for (size_t i = 0; i < period->ledger.count; i++) {
        struct raft_ledger_line *line = &period->ledger.lines[i];
        if (line->mark == RAFT_LEDGER_CRASH && is_allowed(&of_test, line->key)) {
            say(call, "the test allows this: %s", line->text);
            line->mark = RAFT_LEDGER_PASSED;
        }
    }

    free(of_test.findings);
    raft_ledger_finish(&test);
    return period_judge(period, RAFT_LEDGER_SO_FAR);
}

void period_print(struct period *period, const struct call *call)
{
    for (size_t i = 0; i < period->verdict.count; i++) {
        const struct raft_ledger_finding *finding = &period->verdict.findings[i];
        bool is_new = finding->line >= period->ledger.lines + period->printed;
        if (is_new && finding->result >= RAFT_LEDGER_CRASH && !finding->is_allowed &&
            finding->line->text[0] != '\0') {
            (void)complain(call, EXIT_DONE, "%s", finding->line->text); /* It returns that code. */
        }
    }
    period->printed = period->ledger.count;
}

static void print_once(const char *text, struct raft_json *printed)
{
    if (text[0] != '\0' && raft_json_get(printed, text) == nullptr) {
        raft_json_add_bool(printed, text, true);
        raft_text_print(stderr, text);
        fputc('\n', stderr);
    }
}

void period_print_remarks(const struct period *period)
{
    if (test_is_running()) {
        return;
    }

    fflush(stdout);
    struct raft_json *printed = raft_json_object(); /* A command in a loop repeats its line. */
    for (size_t i = 0; i < period->verdict.count; i++) {
        if (period->verdict.findings[i].result == RAFT_LEDGER_NOTE) {
            print_once(period->verdict.findings[i].line->text, printed);
        }
    }

    for (size_t i = 0; i < raft_json_count(period->remarks); i++) {
        print_once(raft_json_string_at(period->remarks, i), printed);
    }
    raft_json_free(&printed);
}

void period_finish(struct period *period)
{
    for (size_t i = 0; i < period->files_count; i++) {
        if (period->files[i].stream != nullptr) {
            (void)fclose(period->files[i].stream); /* It was only read. */
        }
    }

    if (period->script != nullptr) {
        (void)fclose(period->script); /* The same applies. */
    }

    raft_json_free(&period->remarks);
    free(period->files);
    free(period->verdict.findings);
    clusters_free(&period->clusters);
    raft_ledger_finish(&period->ledger);
    *period = (struct period){};
}
