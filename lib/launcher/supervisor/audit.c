/* SPDX-License-Identifier: MIT */
/* A key names its fact, so a successor that reads the same events again adds no problem. */
#include "supervisor/audit.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/archive.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "ledger/ledger.h"
#include "notes/edits.h"
#include "shm/event_text.h"
#include "shm/run.h"
#include "spec/recipe.h"
#include "supervisor/children.h"
#include "supervisor/past.h"
#include "view/crash.h"

struct raft_run_audit {
    struct raft_archive *events;
    struct raft_view_checks checks; /* They get only the events. */
    uint64_t history;               /* the seq at which the terms last began anew */
    uint32_t failed; /* mask of the checks that an event has failed since the last restore */
    struct raft_past past;
};

struct entry_key {
    char text[RAFT_LEDGER_KEY_BYTES];
};

[[gnu::format(printf, 2, 3)]]
static struct entry_key make_key(const struct raft_supervisor *supervisor, const char *format, ...)
{
    char fact[128];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(fact, sizeof fact, format, arguments);
    va_end(arguments);

    struct entry_key key;
    raft_text_format(key.text, sizeof key.text, "run:%s:%" PRIu64 ":%s", supervisor->paths.name,
                     raft_shm_run(supervisor->shm), fact);
    return key;
}

/* Returns false if the home belongs to no test. */
static bool find_test_ledger(const struct raft_supervisor *supervisor, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/../" RAFT_LEDGER_WARNINGS RAFT_LEDGER_SUFFIX,
                     supervisor->paths.datas);
    return access(path, F_OK) == 0;
}

/* Neither of these makes a file in a home that is being deleted. A failure marks the ledger. The
 * home may be renamed, so they follow the present paths. */
static void tell_test(const struct raft_supervisor *supervisor, const struct raft_ledger_line *line)
{
    char path[PATH_MAX];
    if (find_test_ledger(supervisor, path)) {
        (void)raft_ledger_write(path, line);
    }
}

static void tell_run(const struct raft_supervisor *supervisor, const struct raft_ledger_line *line)
{
    const struct raft_ledger_path path =
        raft_ledger_of_run(supervisor->paths.data, raft_shm_run(supervisor->shm));
    if (access(path.text, F_OK) == 0) {
        (void)raft_ledger_write(path.text, line);
    }
}

/* Writes the line with this text to both ledgers. */
[[gnu::format(printf, 3, 4)]]
static void enter(const struct raft_supervisor *supervisor, struct raft_ledger_line line,
                  const char *format, ...)
{
    char text[RAFT_LEDGER_TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    line.text = text;
    tell_test(supervisor, &line);
    tell_run(supervisor, &line);
}

/* Keeps the ledger of the previous run too. Whoever needs a ledger reports that it is missing. */
static void create_ledger(const struct raft_supervisor *supervisor)
{
    const char *data = supervisor->paths.data;
    uint64_t present = raft_shm_run(supervisor->shm);
    uint64_t previous = raft_archive_find_previous(data, supervisor->shm);

    uint64_t runs[RAFT_LEDGER_RUNS_MAX];
    for (size_t i = raft_ledger_list_runs(data, runs); i-- > 0;) {
        if (runs[i] != present && runs[i] != previous) {
            (void)unlink(raft_ledger_of_run(data, runs[i]).text);
        }
    }

    struct raft_ledger_path path = raft_ledger_of_run(data, present);
    *strrchr(path.text, '/') = '\0';
    (void)mkdir(path.text, 0700);
    (void)mknod(raft_ledger_of_run(data, present).text, S_IFREG | 0600, 0);
}

static void note_unchecked(const struct raft_supervisor *supervisor, const char *what)
{
    char text[RAFT_LEDGER_TEXT_BYTES];
    raft_text_format(text, sizeof text,
                     "raftctl: note: not checked: whether cluster %s has kept %s",
                     supervisor->paths.name, what);
    tell_test(supervisor, &(struct raft_ledger_line){RAFT_LEDGER_NOTE, .text = text});
}

static void begin_with_past(const struct raft_supervisor *supervisor)
{
    char path[PATH_MAX];
    if (supervisor->is_successor || !find_test_ledger(supervisor, path)) {
        return;
    }

    struct raft_ledger ledger = raft_ledger_read(path);
    if (!raft_past_load(&supervisor->audit->past, supervisor, &ledger)) {
        note_unchecked(supervisor, "its terms, votes and entries across down and up, because its "
                                   "files or commands have changed, or its messages do not show "
                                   "them");
    }
    raft_ledger_finish(&ledger);
}

static void end_with_past(const struct raft_supervisor *supervisor)
{
    char path[PATH_MAX];
    if (!find_test_ledger(supervisor, path)) {
        return;
    }

    raft_index unseen = raft_past_find_unseen(&supervisor->audit->past, supervisor);
    if (unseen != 0) {
        char what[256];
        raft_text_format(what, sizeof what,
                         "entry %" PRIu64 " across a restart, because the messages do not show it "
                         "as committed both before and afterwards",
                         unseen);
        note_unchecked(supervisor, what);
    }

    raft_past_store(&supervisor->audit->past, supervisor, path);
}

void raft_audit_begin(struct raft_supervisor *supervisor)
{
    struct raft_run_audit *audit = raft_calloc(1, sizeof *audit);
    supervisor->audit = audit;
    raft_view_checks_init(&audit->checks);
    audit->events = raft_archive_open(
        &(struct raft_archive_source){.data = supervisor->paths.data, .shm = supervisor->shm});

    create_ledger(supervisor);
    begin_with_past(supervisor);

    const struct entry_key key = make_key(supervisor, "checks");
    enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_OPEN, .key = key.text},
          "the checks of cluster %s have no result, because its supervisor has not finished",
          supervisor->paths.name);
}

/* -- processes --------------------------------------------------------------------------------- */

static struct entry_key name_process(const struct raft_supervisor *supervisor,
                                     const struct raft_child *child)
{
    return make_key(supervisor, "process:%016" PRIx64, child->incarnation);
}

/* A run may last for months, so its own ledger gets only the exits that nobody has asked for. */
void raft_audit_start(struct raft_supervisor *supervisor, const struct raft_child *child)
{
    if (supervisor->audit != nullptr) {
        raft_past_pass_on(&supervisor->audit->past, supervisor, child->slot);
    }

    char text[128];
    raft_text_format(text, sizeof text, "nobody has seen how n%u of cluster %s ended", child->id,
                     supervisor->paths.name);

    const struct entry_key key = name_process(supervisor, child);
    tell_test(supervisor,
              &(struct raft_ledger_line){.mark = RAFT_LEDGER_OPEN, .key = key.text, .text = text});
}

/* Only the parent of a process learns its exit status, and that may have been killed. */
static bool has_vanished(const struct raft_supervisor *supervisor, const struct raft_child *child)
{
    bool is_unseen = !child->ours && child->exit_code < 0 && child->exit_signal == 0;
    return is_unseen && !child->is_killed_by_break && !raft_child_is_end_wanted(child) &&
           !raft_spec_is_connected(&supervisor->spec);
}

void raft_audit_exit(struct raft_supervisor *supervisor, const struct raft_child *child,
                     const struct raft_shm_event *event, const char *text)
{
    /* Only the table shows the state of an embedded app, and the next process overwrites that. */
    if (raft_spec_kind(&supervisor->spec) == RAFT_KIND_EMBEDDED) {
        raft_audit_inspect(supervisor);
    }

    const char *name = supervisor->paths.name;
    if (child->started != 0 && has_vanished(supervisor, child)) {
        const struct entry_key key = make_key(supervisor, "unseen:%016" PRIx64, child->incarnation);
        enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_UNKNOWN, .key = key.text},
              "n%u of cluster %s may have crashed: its supervisor was killed, and so has not seen "
              "how it ended",
              child->id, name);
    }

    const struct entry_key key = name_process(supervisor, child);
    struct raft_ledger_line line = {.mark = RAFT_LEDGER_PASSED, .key = key.text};
    if (raft_view_is_crash(event)) {
        line.mark = RAFT_LEDGER_CRASH;
        enter(supervisor, line, "n%u of cluster %s crashed: %s", child->id, name, text);
    } else if (event->data.down == RAFT_SHM_DOWN_UNASKED ||
               event->data.down == RAFT_SHM_DOWN_BY_DISK) {
        line.mark = RAFT_LEDGER_DIED;
        enter(supervisor, line, "n%u of cluster %s died: %s", child->id, name, text);
    } else {
        tell_test(supervisor, &line);
    }
}

void raft_audit_crash(struct raft_supervisor *supervisor, const char *who, const char *text)
{
    enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_CRASH},
          "%s of cluster %s crashed: %s", who, supervisor->paths.name, text);
}

/* -- warnings ---------------------------------------------------------------------------------- */

/* The key has the pid, because a successor does not inherit the warnings. */
void raft_audit_hold_warning(struct raft_supervisor *supervisor, const char *text)
{
    char warning[RAFT_LEDGER_TEXT_BYTES];
    raft_text_format(warning, sizeof warning, "raftctl: warning: %s", text);

    const struct entry_key key = make_key(supervisor, "warnings:%d", getpid());
    tell_test(supervisor, &(struct raft_ledger_line){RAFT_LEDGER_OPEN, key.text, .text = warning});
}

void raft_audit_release_warnings(struct raft_supervisor *supervisor)
{
    const struct entry_key key = make_key(supervisor, "warnings:%d", getpid());
    tell_test(supervisor, &(struct raft_ledger_line){RAFT_LEDGER_PASSED, .key = key.text});
}

/* -- checks ------------------------------------------------------------------------------------ */

/* A lost entry and a wrong state stay, whichever term shows them. Other checks fail by an act. */
static bool may_recur(enum raft_live_check check)
{
    return check != RAFT_LIVE_COMPLETENESS && check != RAFT_LIVE_STATE_MACHINE;
}

static void enter_violation(const struct raft_supervisor *supervisor, enum raft_live_check check,
                            uint64_t history, raft_term term, const char *text, bool is_after_edit)
{
    char finding[RAFT_LEDGER_TEXT_BYTES];
    char now[48];
    raft_clock_text(raft_clock_read(CLOCK_REALTIME), false, now, sizeof now);
    raft_text_format(finding, sizeof finding, "cluster %s %s: %s: %.*s (found at %s",
                     supervisor->paths.name,
                     is_after_edit ? "has broken a rule after an edit" : "is UNSAFE",
                     raft_live_name(check), (int)strcspn(text, "\n"), text, now);

    /* The other lines are the proof, such as the first lost writes. */
    for (const char *proof = text; (proof = strchr(proof, '\n')) != nullptr;) {
        proof += strspn(proof, "\n ");
        raft_text_append(finding, sizeof finding, "; %.*s", (int)strcspn(proof, "\n"), proof);
    }
    raft_text_append(finding, sizeof finding, ")");

    const struct entry_key key =
        make_key(supervisor, "%s:%" PRIu64 ":%" PRIu64, raft_live_name(check), history,
                 may_recur(check) ? term : 0);
    struct raft_ledger_line line = {
        .mark = RAFT_LEDGER_VIOLATION, .key = key.text, .number = check, .text = finding};
    tell_test(supervisor, &line);

    /* A violation after an edit accuses nobody, but a test must say that it expects one. */
    if (is_after_edit) {
        line.mark = RAFT_LEDGER_UNKNOWN;
    }
    tell_run(supervisor, &line);
}

/* Enters the checks that the event has failed, and lets them judge the next event afresh. */
static void check_event(struct raft_supervisor *supervisor, const struct raft_shm_event *event)
{
    struct raft_run_audit *audit = supervisor->audit;
    raft_view_checks_learn_kind(&audit->checks, supervisor->shm);
    raft_view_checks_event(&audit->checks, event);

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_live_result result;
        raft_live_result(audit->checks.live, check, &result);
        if (result.state != RAFT_LIVE_BROKEN) {
            continue;
        }

        raft_live_clear(audit->checks.live, check);

        /* After `poke`, only a read of the table decides what two leaders of a term mean. */
        bool is_role = event->type == RAFT_SHM_EVENT_ROLE;
        struct raft_note_verdict verdict = {.text = nullptr};
        if (is_role) {
            raft_note_edits_mark(supervisor->shm, check, &verdict);
        }
        if (verdict.is_after_edit && !verdict.is_after_file_edit) {
            continue;
        }

        enter_violation(supervisor, check, audit->history,
                        is_role ? event->role.term : event->program.term, result.text,
                        verdict.is_after_edit);
        audit->failed |= 1U << check;
    }
}

static void enter_refusal(const struct raft_supervisor *supervisor,
                          const struct raft_shm_event *event)
{
    char text[RAFT_SHM_SENTENCE];
    raft_shm_event_text(event, text, sizeof text);

    const struct entry_key key = make_key(supervisor, "refusal:%" PRIu64, event->seq);
    enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_UNKNOWN, .key = key.text},
          "raftctl: warning: cluster %s: %s; let the client wait for the response, or use up "
          "--http-open",
          supervisor->paths.name, text);
}

static void take_event(struct raft_supervisor *supervisor, const struct raft_shm_event *event)
{
    if (event->data.change == RAFT_SHM_CHANGE_UNKNOWN_USER) {
        enter_refusal(supervisor, event);
    }

    if (event->data.change == RAFT_SHM_CHANGE_ANEW ||
        event->data.change == RAFT_SHM_CHANGE_RESTORED) {
        supervisor->audit->history = event->seq;
    }

    if (event->data.change == RAFT_SHM_CHANGE_RESTORED) {
        supervisor->audit->failed = 0;
    }

    /* These are most events of a busy cluster, and no check reads them. */
    if (event->type != RAFT_SHM_EVENT_SUBSTATE && event->type != RAFT_SHM_EVENT_TRACE) {
        check_event(supervisor, event);
    }
}

/* The rings overflow only while no supervisor reads them. The exits are known all the same. */
static void take_gap(const struct raft_supervisor *supervisor)
{
    const struct entry_key key = make_key(supervisor, "gap");
    enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_NOTE, .key = key.text},
          "raftctl: note: not checked: some events of cluster %s, which were overwritten before "
          "its supervisor could read them",
          supervisor->paths.name);
}

void raft_audit_follow(struct raft_supervisor *supervisor)
{
    struct raft_run_audit *audit = supervisor->audit;

    /* The supervisor has other work too, so it leaves the events that come meanwhile. */
    uint64_t last_seq = raft_shm_seq(supervisor->shm);
    struct raft_archive_item item;
    while (raft_archive_cursor(audit->events).next <= last_seq &&
           raft_archive_next(audit->events, &item)) {
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            take_event(supervisor, &item.event);
        } else if (item.kind == RAFT_ARCHIVE_GAP) {
            take_gap(supervisor);
        }

        /* The cluster may have been replaced in a gap. */
        if ((item.kind == RAFT_ARCHIVE_GAP || item.is_in_gap) &&
            raft_view_checks_may_repeat_terms(supervisor->shm)) {
            raft_live_forget_terms(audit->checks.live);
        }
    }
}

static void enter_result(const struct raft_supervisor *supervisor,
                         const struct raft_view_checks *checks, enum raft_live_check check)
{
    const struct raft_run_audit *audit = supervisor->audit;
    struct raft_live_result result;
    raft_live_result(checks->live, check, &result);

    /* The table keeps a check's first failure, which the events may have shown already. */
    bool is_after_edit = checks->verdicts[check].is_after_file_edit;
    if ((result.state == RAFT_LIVE_BROKEN || is_after_edit) && (audit->failed >> check & 1) == 0) {
        enter_violation(supervisor, check, raft_shm_restored(supervisor->shm), 0, result.text,
                        is_after_edit);
    }

    if (checks->doubts[check][0] != '\0') {
        const struct entry_key key = make_key(supervisor, "doubt:%s", raft_live_name(check));
        enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_UNKNOWN, .key = key.text},
              "raftctl: warning: cluster %s is in DOUBT: %s: %s", supervisor->paths.name,
              raft_live_name(check), checks->doubts[check]);
    }
}

void raft_audit_inspect(struct raft_supervisor *supervisor)
{
    /* In this order, the events include each one that this read has seen. */
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    checks.omits_former = true; /* The restore has entered them. */
    raft_view_checks_read(&checks, supervisor->shm);
    raft_audit_follow(supervisor);

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        enter_result(supervisor, &checks, check);
    }
    raft_view_checks_finish(&checks);
}

static void note_uncompared_data(const struct raft_supervisor *supervisor)
{
    char text[256];
    raft_text_format(text, sizeof text,
                     "raftctl: note: the data of cluster %s was not compared: it has stopped "
                     "without a down of this test",
                     supervisor->paths.name);
    const struct entry_key key = make_key(supervisor, "data");
    tell_test(supervisor, &(struct raft_ledger_line){RAFT_LEDGER_NOTE, key.text, .text = text});
}

/* Enters what was not checked on servers. */
static void note_limits(const struct raft_supervisor *supervisor)
{
    static struct raft_recipe recipe; /* static because it is large */
    const struct raft_spec *spec = &supervisor->spec;
    char text[256];
    if (!raft_spec_has_servers(spec) || raft_spec_is_connected(spec) ||
        raft_recipe_read(spec, "recipe", &recipe, text, sizeof text) != RAFT_OK) {
        return;
    }

    if (spec->nodes_count > 1 && recipe.hash.source != RAFT_RECIPE_NONE) {
        note_uncompared_data(supervisor);
    }

    if (recipe.stops_children) {
        enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_NOTE},
              "raftctl: note: in cluster %s, " RAFT_RECIPE_UNSEEN_CRASHES, supervisor->paths.name);
    }
}

void raft_audit_end(struct raft_supervisor *supervisor)
{
    raft_audit_inspect(supervisor);
    note_limits(supervisor);
    end_with_past(supervisor);

    const struct entry_key key = make_key(supervisor, "checks");
    enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_PASSED, .key = key.text},
          "the checks of cluster %s have ended", supervisor->paths.name);

    raft_archive_close(&supervisor->audit->events);
    raft_view_checks_finish(&supervisor->audit->checks);
    free(supervisor->audit);
    supervisor->audit = nullptr;
}
