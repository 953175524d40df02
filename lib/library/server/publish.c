/* SPDX-License-Identifier: MIT */
/* Observes the node, and writes its state (the record) and its events to the status table.
 * The note_ functions are the node's callbacks: they update the record, and most write an event.
 * At the end of a turn, raft_server_publish() fills the whole record and wakes the readers.
 *
 * record.unknown is a mask of the fields
 * that are not known (raft/known.h). It is 0 for our own Raft, but not for a user's program, nor
 * for a third-party server, whose state is read by probes (RAFT_SHM_POLLED). */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/quota.h"
#include "base/stderr.h"
#include "comms/datagram.h"
#include "comms/endpoint.h"
#include "publish/publish.h"
#include "raft/known.h"
#include "server/internal.h"
#include "shm/bell.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"
#include "shm/keepers.h"
#include "shm/node_kinds.h"
#include "shm/timers.h"

/* A busy node rewrites even an unchanged record this often, to update the times of heartbeats. */
enum { REFRESH_US = 10000 };

/* A node is idle if its next timer is further away than this. */
enum { IDLE_US = 1000000 };

/* A cause must be absent this long before an event reports its end: the speed of a disk varies. */
enum { CAUSE_OVER_US = 2000000 };

/* A disk counts as the cause of a stall if a write takes this long, in real time. */
enum { HANGING_WRITE_US = 500000 };

/* The rate limit for the events of each substate that comes with every write: a burst, then one per
 * interval. A busy node has three such substates, and needs a minute or more to fill its ring of
 * events with them. */
enum { ROUTINE_BURST = 64, ROUTINE_US = 1000000 / 4 };

/* Writes the event to stderr, the process's own log, which remains when the table is gone. Skips
 * substates, of which there are thousands, and commands, which the supervisor logs. */
static void log_event(const struct raft_server_publisher *publisher,
                      const struct raft_shm_event *event)
{
    char now[32];
    char text[RAFT_SHM_SENTENCE];
    if (event->type == RAFT_SHM_EVENT_SUBSTATE || event->type == RAFT_SHM_EVENT_COMMAND) {
        return;
    }

    if (publisher->lines.write != nullptr && publisher->is_logged) {
        return;
    }

    raft_shm_event_text(event, text, sizeof text);
    if (publisher->lines.write != nullptr) {
        publisher->lines.write(publisher->lines.context, RAFT_LINE_EVENT, event->node, text);
    } else if (!publisher->silent) {
        raft_clock_text(raft_shm_realtime(), true, now, sizeof now);
        raft_stderr_print("%s n%u: %s\n", now, event->node, text);
    }
}

/* Writes the record first, so that a reader woken by the event sees it. */
uint64_t raft_server_publish_event(struct raft_server_publisher *publisher,
                                   const struct raft_shm_event *event)
{
    struct raft_shm_event own_event = *event;
    own_event.node = publisher->record.id;

    if (raft_is_native(publisher->record.unknown)) { /* Its log may have grown in this turn. */
        struct raft_node_status status;
        raft_node_status(publisher->node, &status);
        raft_publish_log_range(&publisher->record, &status);
    }

    raft_shm_node_write(publisher->shm, publisher->slot, &publisher->record);
    publisher->is_dirty = true;
    log_event(publisher, &own_event);
    return raft_shm_event_write(publisher->shm, publisher->slot, &own_event);
}

void raft_server_publish_logged(struct raft_server_publisher *publisher,
                                const struct raft_shm_event *event)
{
    publisher->is_logged = true;
    (void)raft_server_publish_event(publisher, event);
    publisher->is_logged = false;
}

/* A probe may show a role or a leader without a term. */
static bool knows_term(const struct raft_shm_node *record, raft_term term)
{
    return term != 0 ||
           (record->term == 0 && (record->unknown & (RAFT_SHM_POLLED | RAFT_KNOWN_TERM)) == 0);
}

static void set_term(struct raft_shm_node *record, raft_term term)
{
    if (!knows_term(record, term)) {
        record->unknown |= RAFT_KNOWN_TERM;
    }
    record->term = term;
}

/* Call it before the record gets the change that the event reports. */
static void add_contact(const struct raft_server_publisher *publisher, struct raft_shm_event *event)
{
    raft_shm_add_contact(event, raft_shm_now(publisher->shm),
                         raft_shm_last_contact(&publisher->record));
}

static void note_role(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    struct raft_server_publisher *publisher = context;
    struct raft_shm_event event =
        raft_publish_role(from, to, term, knows_term(&publisher->record, term));
    add_contact(publisher, &event);
    /* A server's commits come from its probes or streams, and may be late or missing. */
    enum raft_kind kind = raft_shm_kind(publisher->shm);
    event.data.reports_stalls = to == RAFT_ROLE_LEADER && !raft_kinds[kind].is_server;
    if (to == RAFT_ROLE_LEADER && publisher->elected != 0) {
        raft_time ago = raft_shm_now(publisher->shm) - publisher->elected;
        event.data.elected_ago_us = ago <= UINT32_MAX ? (uint32_t)ago : 0;
    }

    /* Leaders wait for entries, and the other roles for a vote or a leader. The event publishes the
     * record before the turn ends, and it must not pair the new role with the former one's wait. */
    if (from == RAFT_ROLE_LEADER || to == RAFT_ROLE_LEADER) {
        publisher->record.waiting = 0;
    }

    publisher->elected = 0;
    publisher->record.role = to;
    if (to == RAFT_ROLE_LEADER && raft_kinds[kind].is_foreign) {
        publisher->record.substate = RAFT_SUBSTATE_SENT_HEARTBEAT; /* A program reports none. */
    }
    set_term(&publisher->record, term);
    (void)raft_server_publish_event(publisher, &event);
}

/* Returns whether an event of this substate may be written now (see ROUTINE_BURST). */
static bool try_use_quota(struct raft_server_publisher *publisher, enum raft_substate substate)
{
    return !raft_shm_is_routine(substate) ||
           raft_quota_take(&publisher->quota_used_until[substate], raft_shm_now(publisher->shm),
                           ROUTINE_BURST, ROUTINE_US);
}

static void note_substate(void *context, enum raft_substate substate)
{
    struct raft_server_publisher *publisher = context;
    uint64_t *skipped = &publisher->skipped[substate];
    struct raft_shm_event event = raft_publish_substate(
        substate, (enum raft_role)publisher->record.role, publisher->record.term);
    event.substate.omitted = *skipped;
    publisher->record.substate = substate;

    if (!try_use_quota(publisher, substate)) {
        (*skipped)++;
        publisher->is_dirty = true;
        return;
    }

    *skipped = 0;
    (void)raft_server_publish_event(publisher, &event);
}

/* One answer to a probe may name a new leader and end the role. The record is published with the
 * leader's event, and must not pair that leader with the former role. */
static void hide_lost_role(struct raft_server_publisher *publisher)
{
    if ((publisher->record.unknown & RAFT_SHM_POLLED) == 0) {
        return;
    }

    struct raft_node_status status;
    raft_node_status(publisher->node, &status);
    publisher->record.unknown |= status.unknown & RAFT_KNOWN_ROLE;
}

static void note_leader(void *context, raft_id leader, raft_term term)
{
    struct raft_server_publisher *publisher = context;
    struct raft_shm_event event =
        raft_publish_leader(leader, term, knows_term(&publisher->record, term));
    add_contact(publisher, &event);
    if (leader != 0) {
        publisher->has_led = leader == publisher->record.id;
    }

    hide_lost_role(publisher);
    publisher->record.leader = leader;
    if (publisher->record.role == RAFT_ROLE_FOLLOWER &&
        raft_kinds[raft_shm_kind(publisher->shm)].is_foreign) { /* It reports no substates. */
        publisher->record.substate = leader != 0 ? RAFT_SUBSTATE_JOINED : RAFT_SUBSTATE_STARTING;
    }
    set_term(&publisher->record, term);
    (void)raft_server_publish_event(publisher, &event);
}

/* Only fill_record() sets record.applied, together with the digest that belongs to it. */
static void note_commit(void *context, raft_index commit, raft_index)
{
    struct raft_server_publisher *publisher = context;
    publisher->record.commit = commit;
    publisher->has_progress = true;
}

/* A program reports no substates, so no event refreshes the record when its log grows. */
static void note_appended(void *context, const struct raft_entry *)
{
    struct raft_server_publisher *publisher = context;
    publisher->has_progress |= !raft_is_native(publisher->record.unknown);
}

/* Written before the vote or acknowledgement leaves the node: a process that recovers this node
 * checks its data against it. What a former process has acknowledged in this term counts too. */
static void note_promise(void *context, raft_term term, raft_id vote, raft_index acked)
{
    struct raft_server_publisher *publisher = context;
    struct raft_shm_node *record = &publisher->record;
    bool is_behind_promise = term == record->promised_term && acked < record->promised_index;

    /* A program's log is known only from messages. Refreshes the record now if it lags behind. */
    publisher->has_progress |= !raft_is_native(record->unknown) && acked > record->last;

    record->promised_term = term;
    record->promised_vote = vote;
    if (!is_behind_promise) {
        record->promised_index = acked;
    }
    raft_shm_node_write(publisher->shm, publisher->slot, record);
}

/* Only its first append shows that a program leads: a wrong one may stay a candidate in spite of
 * its votes. So the time of the deciding vote is kept for the event of the new role. */
static void note_votes(struct raft_server_publisher *publisher, enum raft_trace_code code,
                       uint64_t votes)
{
    if (code == RAFT_TRACE_ELECTION_STARTED) {
        publisher->elected = 0;
    } else if (code == RAFT_TRACE_VOTE_RECEIVED && publisher->elected == 0 &&
               votes > publisher->record.config.count / 2 &&
               raft_kinds[raft_shm_kind(publisher->shm)].is_foreign) {
        publisher->elected = raft_shm_now(publisher->shm);
    }
}

static void note_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    struct raft_server_publisher *publisher = context;
    if (code == RAFT_TRACE_COMMITTED || code == RAFT_TRACE_STALE_DROPPED ||
        code == RAFT_TRACE_MALFORMED_DROPPED) {
        return; /* These happen with every message or commit. */
    }

    note_votes(publisher, code, a);
    const struct raft_publish_trace trace = {.code = code,
                                             .peer = peer,
                                             .first = a,
                                             .second = b,
                                             .now = raft_shm_now(publisher->shm),
                                             .has_led = publisher->has_led,
                                             .is_candidate =
                                                 publisher->record.role == RAFT_ROLE_CANDIDATE,
                                             .is_commanded = publisher->is_commanded};
    struct raft_shm_event event = raft_publish_trace(&trace, publisher->node);

    bool has_timer_fired = publisher->record.election_deadline <= trace.now;
    if (code == RAFT_TRACE_TIMEOUT && has_timer_fired) { /* It may also come from `campaign`. */
        raft_shm_add_next_timer(publisher->shm, publisher->slot, &event);
    } else if (code == RAFT_TRACE_TERM_SEEN) {
        add_contact(publisher, &event);
    }

    (void)raft_server_publish_event(publisher, &event);
}

/* New members may have started after this node; the server then looks up their endpoints. */
static void note_config(void *context, raft_index index, const struct raft_config *config,
                        bool committed)
{
    struct raft_server_publisher *publisher = context;
    publisher->record.config_index = index;
    publisher->record.config_committed = committed ? 1 : 0;
    publisher->record.config = *config;
    publisher->is_dirty = true;
    publisher->members_changed = true;
}

void raft_server_publish_init(struct raft_server_publisher *publisher, struct raft_shm *shm,
                              uint32_t slot, const struct raft_node_options *options)
{
    *publisher = (struct raft_server_publisher){
        .shm = shm,
        .slot = slot,
        .observer = {.context = publisher,
                     .role = note_role,
                     .substate = note_substate,
                     .leader = note_leader,
                     .committed = raft_server_promise_commit,
                     .commit = note_commit,
                     .appended = note_appended,
                     .promise = note_promise,
                     .trace = note_trace,
                     .config = note_config},
        .heartbeat_interval = options->core.heartbeat_interval,
        .record = {.incarnation = options->incarnation,
                   .id = options->core.id,
                   .election_timeout = options->core.election_timeout,
                   .pid = (uint32_t)getpid(),
                   .unknown = RAFT_KNOWN_ALL},
    };

    struct raft_shm_node former;
    raft_shm_disk_clear(shm, slot);

    /* The promises of a former process stay, for the check at the start (promises.c). */
    if (raft_shm_node_read(shm, slot, &former) && former.id == options->core.id) {
        publisher->record.promised_term = former.promised_term;
        publisher->record.promised_vote = former.promised_vote;
        publisher->record.promised_index = former.promised_index;
        publisher->record.edited = former.edited;
    }
    raft_shm_node_write(shm, slot, &publisher->record);
}

/* -- the end of a turn --------------------------------------------------------------------------*/

/* Returns whether a fault corrupts this sender's datagrams. Their version may then be false. */
static bool has_corrupting_link(const struct raft_server_publisher *publisher, raft_id sender,
                                raft_time now)
{
    struct raft_link link;
    return publisher->faults != nullptr &&
           raft_faults_link(publisher->faults, now, sender, publisher->record.id, &link) &&
           link.quality[RAFT_LINK_CORRUPT] != 0;
}

/* Writes one event for each sender and version, however many of its datagrams are dropped. */
static void report_other_version(struct raft_server_publisher *publisher,
                                 const struct raft_comms_other_version *other, raft_time now)
{
    const struct raft_endpoint *sender = &other->sender;
    uint32_t count = publisher->versions_reported_count;
    for (uint32_t i = 0; i < count; i++) {
        if (publisher->versions_reported[i].sender == sender->id &&
            publisher->versions_reported[i].version == other->version) {
            return;
        }
    }

    if (count == RAFT_VERSIONS_REPORTED_MAX || has_corrupting_link(publisher, sender->id, now)) {
        return;
    }
    publisher->versions_reported[count].sender = sender->id;
    publisher->versions_reported[count].version = other->version;
    publisher->versions_reported_count++;

    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
    char name[12] = "a client";
    char endpoint[54]; /* fits all numeric hosts; the whole sentence fits event.text */
    if (sender->id != 0) {
        (void)snprintf(name, sizeof name, "n%u", sender->id);
    }
    raft_endpoint_text(sender, endpoint, sizeof endpoint);
    if (other->version == (RAFT_WIRE_VERSION | RAFT_WIRE_SEALED)) {
        (void)snprintf(event.text, sizeof event.text,
                       "%s at %s has a key, this node has none: dropped", name, endpoint);
    } else {
        (void)snprintf(event.text, sizeof event.text,
                       "%s at %s has wire version %u, not %d: dropped", name, endpoint,
                       (uint8_t)other->version, RAFT_WIRE_VERSION);
    }

    (void)raft_server_publish_event(publisher, &event);
}

/* Records whether the kernel refuses to send. A successful send clears the error. */
static void update_send_error(struct raft_server_publisher *publisher,
                              const struct raft_comms_counters *counters, raft_time now)
{
    struct raft_shm_node *record = &publisher->record;
    if (counters->sent != record->sent) {
        record->send_error = 0;
    } else if (counters->refused != publisher->refused) {
        record->send_error = (uint32_t)counters->refusal;
        record->send_failed = now;
    }
    publisher->refused = counters->refused;
}

static bool disk_hangs(void *context, raft_id id)
{
    const struct raft_server_publisher *publisher = context;
    struct raft_shm_service service;
    struct raft_shm_disk disk;

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        bool is_found = raft_shm_service_read(publisher->shm, slot, &service) && service.id == id;

        /* A paused or killed process leaves its last write unfinished too. */
        if (is_found && service.process == RAFT_SHM_PROCESS_UP) {
            raft_shm_disk_read(publisher->shm, slot, &disk);
            return disk.present > 0 && MAX(disk.present, disk.last) >= HANGING_WRITE_US;
        }
    }
    return false;
}

/* Writes the events of publish/stall.h, and sets record.waiting. */
static void report_stall(struct raft_server_publisher *publisher,
                         const struct raft_node_status *status, raft_time now)
{
    const struct raft_stall_sample sample = {.status = status,
                                             .now = now,
                                             .heartbeat_interval = publisher->heartbeat_interval,
                                             .disk_hangs = disk_hangs,
                                             .context = publisher};
    struct raft_stall *stall = &publisher->stall;
    struct raft_shm_event event;
    while (raft_stall_next(stall, &sample, &event)) {
        if (event.data.change != RAFT_SHM_CHANGE_READY ||
            !raft_kinds[raft_shm_kind(publisher->shm)].is_server) {
            (void)raft_server_publish_event(publisher, &event);
        }
    }

    /* The record's field is about entries. A full disk has another field. */
    bool has_open_entry = stall->is_waiting && status->core.last > status->core.commit;
    publisher->record.waiting =
        has_open_entry ? stall->since : raft_server_find_wait(publisher, &status->core);
}

/* A cause is a reason why the node cannot work (shm/cause.h). Writes an event when a cause in
 * end_texts begins, and when it has ended. The other causes have their own events. */
static void report_cause(struct raft_server_publisher *publisher, raft_time now)
{
    static const char *const end_texts[RAFT_SHM_CAUSE_COUNT] = {
        [RAFT_SHM_CAUSE_DISK_HANGS] = "the disk answers again",
        [RAFT_SHM_CAUSE_NETWORK] = "messages leave again",
        [RAFT_SHM_CAUSE_SILENT] = "it answers its probe again",
        [RAFT_SHM_CAUSE_OVERLOAD] = "it is not overloaded any more",
        [RAFT_SHM_CAUSE_DISK_SLOW] = "the disk is quick again, or was not used lately"};
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CAUSE};
    struct raft_shm_cause cause;
    raft_shm_cause(publisher->shm, publisher->slot, &publisher->record, &cause);

    /* This cause hides the causes after it in the list, so it does not show that one of them has
     * ended. */
    if (cause.kind == RAFT_SHM_CAUSE_WAITS) {
        return;
    }

    bool has_cause = end_texts[cause.kind] != nullptr;
    if (has_cause && cause.kind == publisher->cause) {
        publisher->cause_seen = now;
        return;
    }

    /* A cause that may return is not yet reported as over (see CAUSE_OVER_US). */
    bool may_return =
        publisher->cause != RAFT_SHM_CAUSE_SILENT && now - publisher->cause_seen < CAUSE_OVER_US;
    if (!has_cause && (publisher->cause == RAFT_SHM_CAUSE_NONE || may_return)) {
        return;
    }

    event.cause.kind = has_cause ? cause.kind : 0;
    raft_shm_event_set_text(&event, has_cause ? cause.text : end_texts[publisher->cause]);
    publisher->cause = has_cause ? cause.kind : RAFT_SHM_CAUSE_NONE;
    publisher->cause_seen = now;
    (void)raft_server_publish_event(publisher, &event);
}

/* Writes an event when the role of a probed server becomes unknown, or known. */
static void report_role_known(struct raft_server_publisher *publisher)
{
    const struct raft_shm_node *record = &publisher->record;
    bool is_known = (record->unknown & RAFT_KNOWN_ROLE) == 0;
    bool is_probed = (record->unknown & RAFT_SHM_POLLED) != 0;
    bool becomes_known = is_known && publisher->has_lost_role;
    bool becomes_unknown = !is_known && !publisher->has_lost_role && is_probed;

    /* A log can show the role before the first record. A follower then gets no event ROLE, and the
     * readers of events assume no role for a restarted server. */
    if (is_probed && is_known && !publisher->has_checked_role) {
        becomes_known = record->role == RAFT_ROLE_FOLLOWER;
    }
    publisher->has_checked_role = true;

    if (becomes_known || becomes_unknown) {
        raft_term term = (record->unknown & RAFT_SHM_LOOSE_TERM) == 0 ? record->term : 0;
        uint64_t news = is_known ? RAFT_SHM_ROLE_BASE + record->role : RAFT_SHM_ROLE_UNKNOWN;
        const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_LEADER,
                                             .leader = {.role_news = news, .term = term}};
        publisher->has_lost_role = !is_known;
        (void)raft_server_publish_event(publisher, &event);
    }
}

static void report_dropped_snapshot(struct raft_server_publisher *publisher,
                                    const struct raft_node_status *status)
{
    if (!status->taking_snapshot && status->core.snapshot.index < publisher->asked_snapshot) {
        struct raft_shm_event event = {.type = RAFT_SHM_EVENT_STORAGE,
                                       .storage.state = RAFT_SHM_SNAPSHOT_DROPPED,
                                       .text = "has dropped the snapshot that was asked for"};
        publisher->asked_snapshot = 0;
        (void)raft_server_publish_event(publisher, &event);
    }
}

static void fill_record(struct raft_server_publisher *publisher, raft_time now)
{
    struct raft_shm_node *record = &publisher->record;
    struct raft_node_status status;
    struct raft_comms_counters counters;

    raft_node_status(publisher->node, &status);
    raft_comms_counters(publisher->comms, &counters);
    counters.dropped[RAFT_DROP_HELD] += raft_shm_relay_drops(publisher->shm, publisher->slot);
    if (publisher->node->kind->count != nullptr) {
        publisher->node->kind->count(publisher->node, &counters);
    }

    bool has_new_drops =
        counters.dropped[RAFT_DROP_VERSION] != record->dropped[RAFT_DROP_VERSION] ||
        counters.dropped[RAFT_DROP_KEY] != record->dropped[RAFT_DROP_KEY];

    update_send_error(publisher, &counters, now);
    raft_publish_status(record, &status, &counters);
    record->substate = raft_server_substate(publisher, &status.core);
    record->written = now;
    record->timer = raft_node_deadline(publisher->node);
    if (publisher->node->kind->timeout != nullptr) {
        record->election_timeout = publisher->node->kind->timeout(publisher->node);
    }

    if (has_new_drops && counters.other_version.version != 0) {
        report_other_version(publisher, &counters.other_version, now);
    }

    report_role_known(publisher);
    report_stall(publisher, &status, now);
    report_dropped_snapshot(publisher, &status);
}

static bool must_write_record(const struct raft_server_publisher *publisher, raft_time now)
{
    if (publisher->is_dirty || now - publisher->record.written >= REFRESH_US) {
        return true;
    }

    /* A later turn writes other changes, such as counters. An idle node may have no later turn. */
    return raft_node_deadline(publisher->node) > now + IDLE_US;
}

/* A socket server under load has a turn for each message. Publishing its progress each time would
 * slow it down, so after a burst that is done once in REFRESH_US of real time. */
static bool must_save_time(struct raft_server_publisher *publisher)
{
    if (publisher->is_dirty || raft_is_native(publisher->record.unknown)) {
        return false;
    }

    bool is_busy = !raft_quota_take(&publisher->progress_used_until, raft_clock_ns() / 1000,
                                    ROUTINE_BURST, REFRESH_US);
    return is_busy && raft_kinds[raft_shm_kind(publisher->shm)].is_server &&
           !raft_shm_is_gated(publisher->shm, publisher->slot);
}

static void publish_record(struct raft_server_publisher *publisher, raft_time now)
{
    publisher->is_dirty |= publisher->has_progress;
    publisher->has_progress = false;

    if (must_write_record(publisher, now)) {
        fill_record(publisher, now);
        report_cause(publisher, now);
        raft_shm_node_write(publisher->shm, publisher->slot, &publisher->record);
        if (publisher->is_dirty && !publisher->has_no_readers) {
            publisher->wake_pending = true;
            publisher->wake_after = raft_shm_bell_after_write(publisher->shm);
        }
        publisher->is_dirty = false;
        publisher->is_late = false;
    } else {
        publisher->is_late = raft_node_deadline(publisher->node) != publisher->record.timer;
    }
}

void raft_server_publish(struct raft_server_publisher *publisher, raft_time now)
{
    if (must_save_time(publisher)) {
        publisher->is_late = true;
    } else {
        publish_record(publisher, now);
    }

    if (publisher->wake_pending) {
        publisher->wake_pending = !raft_shm_ring_after(publisher->shm, publisher->wake_after);
    }
}

void raft_server_publish_exit(struct raft_server_publisher *publisher, enum raft_shm_exit reason)
{
    publisher->record.exit_reason = reason;
    raft_shm_node_write(publisher->shm, publisher->slot, &publisher->record);
}
