/* SPDX-License-Identifier: MIT
 *
 * Prints and saves the results of the safety checks of a running cluster.
 */
#include "state/check_results.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "command/test_warnings.h"
#include "output/print.h"
#include "state/blind_spots.h"
#include "state/run.h"
#include "state/status_json.h"

enum raft_live_state check_worst(const struct raft_view_checks *checks)
{
    enum raft_live_state worst = RAFT_LIVE_UNCHECKED;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result;
        raft_live_result(checks->live, check, &result);
        worst = MAX(worst, result.state); /* The enum rises in severity. */
    }
    return worst;
}

uint32_t check_count_failed(const struct raft_view_checks *checks)
{
    uint32_t count = 0;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result;
        raft_live_result(checks->live, check, &result);
        if (result.state == RAFT_LIVE_BROKEN) {
            count++;
        }
    }
    return count;
}

bool check_is_unsafe(const struct raft_shm *shm)
{
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, shm);
    bool has_failed = check_count_failed(&checks) > 0;

    raft_view_checks_finish(&checks);
    return has_failed;
}

struct raft_live_result check_result(const struct raft_view_checks *checks,
                                     enum raft_live_check check)
{
    struct raft_live_result result;
    raft_live_result(checks->live, check, &result);
    if (result.state == RAFT_LIVE_OK && result.judged == 0) {
        result.state = RAFT_LIVE_UNCHECKED;
        (void)snprintf(result.text, sizeof result.text, "this command saw nothing to compare");
    }
    return result;
}

/* `omitted` has a bit for each check that gets no row. */
static void print_table(const struct call *call, const struct raft_view_checks *checks,
                        uint32_t omitted)
{
    static const char *const words[] = {[RAFT_LIVE_UNCHECKED] = "not checked",
                                        [RAFT_LIVE_OK] = "ok",
                                        [RAFT_LIVE_UNKNOWN] = "unknown",
                                        [RAFT_LIVE_BROKEN] = "FAILED"};
    static const enum colour colours[] = {[RAFT_LIVE_UNCHECKED] = YELLOW,
                                          [RAFT_LIVE_OK] = GREEN,
                                          [RAFT_LIVE_UNKNOWN] = YELLOW,
                                          [RAFT_LIVE_BROKEN] = RED};

    struct table table;
    table_begin(&table, (const char *const[]){"CHECK", "STATE", "COMPARED", "MEANING", nullptr});
    table.right = 1 << 2; /* Aligns column 2, COMPARED, to the right. */

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if ((omitted >> check & 1) != 0) {
            continue;
        }

        struct raft_live_result result = check_result(checks, check);
        table_add(&table, PLAIN, "%s", raft_live_name(check));
        table_add(&table, colours[result.state], "%s", words[result.state]);
        table_add(&table, PLAIN, "%llu", (unsigned long long)result.judged);
        result.text[strcspn(result.text, "\n")] = 0;
        table_add(&table, PLAIN, "%s",
                  result.text[0] == 0 ? raft_live_meaning(check) : result.text);
    }

    table_print(&table, stdout, call->colour);
}

void check_print(const struct call *call, const struct raft_view_checks *checks)
{
    print_table(call, checks, 0);
}

static uint32_t find_omitted(const struct call *call, const struct raft_view_checks *checks)
{
    const struct blind_spots spots = blind_spots_to_omit(call);
    uint32_t omitted = 0;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        /* A check that can never pass may still fail, be in doubt, or decide the exit code. */
        bool has_finding = check_result(checks, check).state != RAFT_LIVE_UNCHECKED ||
                           checks->doubts[check][0] != 0;
        if (blind_spots_has_check(&spots, check) && !has_finding) {
            omitted |= 1U << check;
        }
    }
    return omitted;
}

void check_print_briefly(const struct call *call, const struct raft_view_checks *checks)
{
    uint32_t omitted = find_omitted(call, checks);
    uint32_t count = (uint32_t)__builtin_popcount(omitted);
    if (count < RAFT_LIVE_COUNT) {
        print_table(call, checks, omitted);
    }

    if (count > 0) {
        printf("%u of %d invariants cannot be checked on these nodes; check -v lists %s.\n", count,
               RAFT_LIVE_COUNT, count == 1 ? "it" : "them");
    }
}

/* Prints the label and the text. Further lines of the text are indented. */
static void print_labelled(const char *label, const char *text)
{
    while (text != nullptr && *text != 0) {
        size_t bytes = strcspn(text, "\n");
        printf("%s", label);
        raft_text_print_bytes(stdout, (struct raft_span){text, bytes});
        printf("\n");
        text += bytes + (text[bytes] != 0);
        label = "    ";
    }
}

void check_print_broken(const struct raft_view_checks *checks)
{
    struct raft_json *list = status_json_checks(checks);
    for (size_t i = 0; i < raft_json_count(list); i++) {
        const struct raft_json *check = raft_json_at(list, i);
        const struct raft_json *messages = raft_json_get(check, "messages");
        if (messages == nullptr) {
            continue; /* It has not failed. */
        }

        print_labelled("", raft_json_string(check, "text", nullptr));
        print_labelled("  rule: ", raft_json_string(check, "rule", nullptr));
        for (size_t k = 0; k < raft_json_count(messages); k++) {
            print_labelled(k == 0 ? "  messages:\n    " : "    ", raft_json_string_at(messages, k));
        }
        print_labelled(raft_json_bool(check, "cause_is_proved", false) ? "  cause: "
                                                                       : "  usual causes: ",
                       raft_json_string(check, "causes", nullptr));
    }

    printf("A failed check is reported until you run raftctl down.\n");
    raft_json_free(&list);
}

void check_print_unchecked(const struct raft_view_checks *checks)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result = check_result(checks, check);
        if (result.state == RAFT_LIVE_UNCHECKED) {
            printf("not checked: %s: %s\n", raft_live_name(check), result.text);
        }
    }
}

bool check_has_doubt(const struct raft_view_checks *checks)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (checks->doubts[check][0] != 0) {
            return true;
        }
    }
    return false;
}

void check_print_doubts(const struct raft_view_checks *checks)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (checks->doubts[check][0] != 0) {
            printf("DOUBT: %s: ", raft_live_name(check));
            print_labelled("", checks->doubts[check]);
        }
    }

    if (check_has_doubt(checks)) {
        printf("  --fields is an option of up: run raftctl down, then raftctl up -d --fields ... "
               "(the data is kept)\n");
    }
}

void check_name_doubts(const struct raft_view_checks *checks)
{
    const char *before = "; in doubt: ";
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (checks->doubts[check][0] != 0) {
            printf("%s%s", before, raft_live_name(check));
            before = ", ";
        }
    }
}

static void print_and_free(FILE *file, const char *before, struct raft_json *json)
{
    char *text = raft_json_text(json);
    fprintf(file, "%s%s", before, text);
    free(text);
    raft_json_free(&json);
}

/* Prints the events one by one, because the record of a long run may not fit into memory. */
static void print_evidence(const struct call *call, const struct raft_view_checks *checks,
                           const struct raft_json *lost_writes, FILE *file)
{
    const struct raft_archive_source source = run_present(call);
    struct raft_archive *record = raft_archive_open(&source);
    struct raft_archive_item item;
    struct raft_json *gaps = raft_json_array();
    const char *separator = "";

    fprintf(file, "{\"schema\":\"raftctl.evidence/1\"");
    print_and_free(file, ",\"checks\":", status_json_checks(checks));
    print_and_free(file, ",\"status\":", status_json(call->view, nullptr));
    if (lost_writes != nullptr) {
        char *text = raft_json_text(lost_writes);
        fprintf(file, ",\"%s\":%s", "lost_writes", text);
        free(text);
    }

    fprintf(file, ",\"events\":[");
    while (raft_archive_next(record, &item)) {
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            print_and_free(file, separator, status_json_event(&item.event));
            separator = ",";
        } else if (item.kind == RAFT_ARCHIVE_GAP) {
            struct raft_json *gap = raft_json_add_object(gaps, nullptr);
            raft_json_add_count(gap, "first", item.gap.first);
            raft_json_add_count(gap, "last", item.gap.last);
            run_warn(call, &item.gap);
        }
    }

    print_and_free(file, "],\"gaps\":", gaps);
    fprintf(file, "}\n");
    raft_archive_close(&record);
}

static bool write_evidence(const struct call *call, const struct raft_view_checks *checks,
                           const struct raft_json *lost_writes, const char *path)
{
    FILE *file = fopen(path, "we");
    if (file == nullptr) {
        return false;
    }

    print_evidence(call, checks, lost_writes, file);
    bool is_written = ferror(file) == 0;
    return fclose(file) == 0 && is_written;
}

int check_save(struct call *call, const struct raft_view_checks *checks,
               const struct raft_json *lost_writes, const char *path)
{
    /* CI uploads only the artifacts of a test. */
    char copy[PATH_MAX];
    if (test_find_path(TEST_EVIDENCE_SUFFIX, copy)) {
        const char *slash = strrchr(path, '/');
        append(copy, sizeof copy, "%s", slash != nullptr ? slash + 1 : path);
        (void)write_evidence(call, checks, lost_writes, copy); /* The other file remains. */
    }

    if (!write_evidence(call, checks, lost_writes, path)) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    say(call, "the evidence is in %s", path);
    return EXIT_DONE;
}
