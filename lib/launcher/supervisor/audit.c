/* SPDX-License-Identifier: MIT */
/* A key names its fact, so a successor that reads the same events again adds no problem. */
#include "supervisor/audit.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive/archive.h"
#include "base/assert.h"
#include "base/text.h"
#include "ledger/ledger.h"
#include "notes/edits.h"
#include "shm/event_text.h"
#include "shm/run.h"
#include "supervisor/children.h"
#include "view/crash.h"

struct raft_run_audit {
    struct raft_archive *events;    /* nullptr = the cluster is exempt */
    struct raft_view_checks checks; /* They get only the events. */
    uint64_t history;               /* the seq at which the terms last began anew */
    uint32_t failed; /* mask of the checks that an event has failed since the last restore */
};

struct ledger_path {
    char text[PATH_MAX];
};

struct entry_key {
    char text[RAFT_LEDGER_KEY_BYTES];
};

/* The home may be renamed, so this follows the present paths. */
static struct ledger_path find_ledger(const struct raft_supervisor *supervisor)
{
    struct ledger_path path;
    raft_text_format(path.text, sizeof path.text, "%s/../" RAFT_LEDGER_WARNINGS RAFT_LEDGER_SUFFIX,
                     supervisor->paths.datas);
    return path;
}

static bool is_audited(const struct raft_supervisor *supervisor)
{
    return supervisor->audit != nullptr && supervisor->audit->events != nullptr;
}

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

/* Writes the line with this text. */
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

    /* It makes no file in a home that is being deleted. A failure marks the ledger. */
    const struct ledger_path path = find_ledger(supervisor);
    if (access(path.text, F_OK) == 0) {
        (void)raft_ledger_write(path.text, &line);
    }
}

static bool is_exempt(const struct raft_supervisor *supervisor)
{
    struct entry_key key;
    raft_text_format(key.text, sizeof key.text, RAFT_AUDIT_EXEMPT_KEY, supervisor->paths.name);

    struct raft_ledger ledger = raft_ledger_read(find_ledger(supervisor).text);
    bool is_found = raft_ledger_find(&ledger, key.text) != nullptr;
    raft_ledger_finish(&ledger);
    return is_found;
}

void raft_audit_begin(struct raft_supervisor *supervisor)
{
    if (access(find_ledger(supervisor).text, F_OK) != 0) {
        return;
    }

    struct raft_run_audit *audit = raft_calloc(1, sizeof *audit);
    supervisor->audit = audit;
    if (is_exempt(supervisor)) {
        return;
    }

    raft_view_checks_init(&audit->checks);
    audit->events = raft_archive_open(
        &(struct raft_archive_source){.data = supervisor->paths.data, .shm = supervisor->shm});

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

void raft_audit_start(struct raft_supervisor *supervisor, const struct raft_child *child)
{
    if (!is_audited(supervisor)) {
        return;
    }

    const struct entry_key key = name_process(supervisor, child);
    enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_OPEN, .key = key.text},
          "nobody has seen how n%u of cluster %s ended", child->id, supervisor->paths.name);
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
    if (!is_audited(supervisor)) {
        return;
    }

    const char *name = supervisor->paths.name;
    const struct entry_key key = name_process(supervisor, child);
    struct raft_ledger_line line = {.mark = RAFT_LEDGER_PASSED, .key = key.text};

    if (raft_view_is_crash(event)) {
        line.mark = RAFT_LEDGER_CRASH;
        enter(supervisor, line, "n%u of cluster %s crashed: %s", child->id, name, text);
    } else if (child->started != 0 && has_vanished(supervisor, child)) {
        line.mark = RAFT_LEDGER_UNKNOWN;
        enter(supervisor, line,
              "n%u of cluster %s may have crashed: its supervisor was killed, and so has not seen "
              "how it ended",
              child->id, name);
    } else {
        enter(supervisor, line, "n%u of cluster %s: %s", child->id, name, text);
    }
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
    /* A violation after an edit accuses nobody, but only the test can say that it expects one. */
    const char *finding = is_after_edit ? "has broken a rule after an edit" : "is UNSAFE";
    const struct entry_key key =
        make_key(supervisor, "%s:%" PRIu64 ":%" PRIu64, raft_live_name(check), history,
                 may_recur(check) ? term : 0);
    enter(
        supervisor,
        (struct raft_ledger_line){.mark = RAFT_LEDGER_VIOLATION, .key = key.text, .number = check},
        "cluster %s %s: %s: %.*s", supervisor->paths.name, finding, raft_live_name(check),
        (int)strcspn(text, "\n"), text);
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
    if (!is_audited(supervisor)) {
        return;
    }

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

bool raft_audit_inspect(struct raft_supervisor *supervisor)
{
    if (!is_audited(supervisor)) {
        return supervisor->audit != nullptr;
    }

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

    const struct entry_key key = make_key(supervisor, "checks");
    struct raft_ledger ledger = raft_ledger_read(find_ledger(supervisor).text);
    bool is_entered = raft_ledger_find(&ledger, key.text) != nullptr;
    raft_ledger_finish(&ledger);
    return is_entered;
}

void raft_audit_end(struct raft_supervisor *supervisor)
{
    if (is_audited(supervisor)) {
        (void)raft_audit_inspect(supervisor); /* The end of the test has asked that before. */

        const struct entry_key key = make_key(supervisor, "checks");
        enter(supervisor, (struct raft_ledger_line){.mark = RAFT_LEDGER_PASSED, .key = key.text},
              "the checks of cluster %s have ended", supervisor->paths.name);
        raft_archive_close(&supervisor->audit->events);
        raft_view_checks_finish(&supervisor->audit->checks);
    }

    free(supervisor->audit);
    supervisor->audit = nullptr;
}
