/* SPDX-License-Identifier: MIT
 *
 * Reports what a node does: as events to the checkers, as lines to the trace, and as numbers to the
 * hash of the run. With options.forged, the messages may be false, so a node may go wrong without a
 * bug. process->facts is what the checkers know of a node.
 */
#include "node/wait.h"
#include "sim/internal.h"

typedef unsigned long long ull;

void raft_sim_report(struct raft_sim_process *process, struct raft_check_event *event)
{
    event->id = process->id;
    raft_audit_feed(process->sim->audit, event);
}

/* Returns the end of a trace line. The state of a user's program (sim->guest) is only inferred. */
static const char *name_source(const struct raft_sim *sim)
{
    if (sim->guest == nullptr) {
        return "";
    }
    return sim->guest->is_probed ? ", according to the probes" : ", according to the messages";
}

static void on_role(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    struct raft_sim_process *process = context;
    raft_sim_hash_add(process->sim, (uint64_t)to);
    process->role_changed = process->sim->now;
    process->has_committed = false;

    /* A probe may show neither the former role nor the term. */
    const struct raft_sim_guest *guest = process->sim->guest;
    bool is_probed = guest != nullptr && guest->is_probed;
    const char *former = is_probed && from == to ? "unknown" : raft_role_name(from);
    if (term == 0 && guest != nullptr && (is_probed || process->sim->options.nodes == 1)) {
        raft_sim_trace(process->sim, RAFT_SIM_ROLES, process->id, "%s -> %s%s", former,
                       raft_role_name(to), is_probed ? name_source(process->sim) : "");
    } else {
        raft_sim_trace(process->sim, RAFT_SIM_ROLES, process->id, "%s -> %s (term %llu)%s", former,
                       raft_role_name(to), (ull)term, name_source(process->sim));
    }

    if (to == RAFT_ROLE_LEADER) {
        process->sim->counts.elections++;
    }
    raft_sim_report(process,
                    &(struct raft_check_event){.kind = RAFT_ON_ROLE, .role = to, .term = term});

    if (to == RAFT_ROLE_LEADER) {
        raft_sim_inject_elected(process->sim, process->id);
    }
}

static void on_substate(void *context, enum raft_substate substate)
{
    struct raft_sim_process *process = context;
    process->seen |= UINT32_C(1) << substate;
    raft_sim_trace(process->sim, RAFT_SIM_SUBSTATES, process->id, "is %s",
                   raft_substate_name(substate));
}

static void on_leader(void *context, raft_id leader, raft_term term)
{
    struct raft_sim_process *process = context;
    if (term == 0 && leader == 0 && process->sim->guest != nullptr) {
        return; /* The term of a restarted program is not known. */
    }

    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_TERM, .term = term});
    if (leader != 0 && leader != process->id) {
        raft_sim_trace(process->sim, RAFT_SIM_ROLES, process->id, "follows n%u (term %llu)", leader,
                       (ull)term);
    }
}

/* Reports the match indexes from which a leader has computed its commit index. */
static void report_matches(struct raft_sim_process *process)
{
    static struct raft_peer_status peers[RAFT_NODES_MAX];
    uint32_t count = raft_node_peers(process->node, peers);
    for (uint32_t i = 0; i < count; i++) {
        struct raft_check_event event = {
            .kind = RAFT_ON_MATCH, .peer = peers[i].id, .index = peers[i].match};
        raft_sim_report(process, &event);
    }
}

static void on_commit(void *context, raft_index commit, raft_index applied)
{
    struct raft_sim_process *process = context;
    raft_index before = process->facts->commit;
    bool leads = process->facts->role == RAFT_ROLE_LEADER;

    if (commit > before && process->sim->guest != nullptr) {
        raft_sim_trace(process->sim, RAFT_SIM_COMMITS, process->id, "commit %llu -> %llu%s",
                       (ull)before, (ull)commit, name_source(process->sim));
    } else if (commit > before) {
        raft_sim_trace(process->sim, RAFT_SIM_COMMITS, process->id,
                       "commit %llu -> %llu, applied %llu", (ull)before, (ull)commit, (ull)applied);
    }

    /* A leader's first messages, and any late probe, may show what its predecessor committed. */
    bool is_probed = process->sim->guest != nullptr && process->sim->guest->is_probed;
    if (commit > before && leads && !is_probed && process->sim->now > process->role_changed) {
        process->has_committed = true;
    }

    if (process->sim->options.lease_reads && leads) {
        process->sim->has_new_commit = true; /* The world tries reads by lease after this step. */
    }

    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_COMMIT, .index = commit});
    if (commit != before && leads) {
        report_matches(process);
    }
}

/* Remembers the first committed configuration that lists a node, for on_removed(). */
static void remember_joining(struct raft_sim *sim, raft_id id, raft_index index, bool committed)
{
    struct raft_sim_process *member = raft_sim_process(sim, id);
    if (committed && (!member->was_member || index < member->joined)) {
        member->was_member = true;
        member->joined = index;
    }
}

static void on_config(void *context, raft_index index, const struct raft_config *config,
                      bool committed)
{
    struct raft_check_event event = {.kind = RAFT_ON_CONFIG, .index = index};
    for (uint32_t i = 0; i < config->count; i++) {
        remember_joining(((struct raft_sim_process *)context)->sim, config->members[i].id, index,
                         committed);
        if ((config->members[i].flags & RAFT_MEMBER_VOTER) != 0) {
            event.set |= UINT64_C(1) << (config->members[i].id - 1);
        }
    }

    raft_sim_report(context, &event);
}

static void on_promise(void *context, raft_term term, raft_id vote, raft_index acked)
{
    raft_sim_report(context,
                    &(struct raft_check_event){
                        .kind = RAFT_ON_PROMISE, .term = term, .peer = vote, .index = acked});
}

static void on_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a, uint64_t b)
{
    struct raft_sim_process *process = context;
    char text[160];
    raft_sim_hash_add(process->sim, (uint64_t)code);

    if (raft_sim_traces(process->sim, RAFT_SIM_WHY)) {
        raft_node_trace_text(code, peer, a, b, text, sizeof text);
        bool is_inferred = process->sim->guest != nullptr &&
                           (code == RAFT_TRACE_TRUNCATED || code == RAFT_TRACE_COMMITTED ||
                            code == RAFT_TRACE_WON);
        raft_sim_trace(process->sim, RAFT_SIM_WHY, process->id, "%s%s", text,
                       is_inferred ? name_source(process->sim) : "");
    }
}

/* Only messages that a checker needs become events. */
static void on_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_sim_process *process = context;
    struct raft_check_event event = {.term = message->term,
                                     .peer = outgoing ? message->to : message->from};
    raft_sim_trace_message(process->sim, process->id, outgoing ? "sends" : "gets", !outgoing,
                           message);

    if (message->type == RAFT_MESSAGE_VOTE && !outgoing) {
        event.kind = RAFT_ON_ASKED;
    } else if (message->type == RAFT_MESSAGE_VOTE && !message->vote.pre) {
        event.kind = RAFT_ON_VOTE; /* A candidate that sends its request has voted for itself. */
        event.peer = process->id;
    } else if (message->type == RAFT_MESSAGE_APPEND && outgoing) {
        process->appended = process->sim->now;
        event.kind = RAFT_ON_SENT;
        event.index = message->append.prev_index;
        event.count = message->append.count;
    } else if (message->type == RAFT_MESSAGE_APPEND_REPLY && !outgoing) {
        event.kind = RAFT_ON_ANSWERED;
        event.index = message->append_reply.index;
        event.ok = message->append_reply.ok;
    } else {
        return;
    }

    raft_sim_report(process, &event);
}

static void on_appended(void *context, const struct raft_entry *entry)
{
    struct raft_sim_process *process = context;
    const struct raft_chain *chain = &process->facts->chain;
    if (process->sim->guest != nullptr) {
        raft_sim_trace(process->sim, RAFT_SIM_LOGS, process->id, "has entry %llu of term %llu%s",
                       (ull)entry->index, (ull)entry->term, name_source(process->sim));
    } else {
        raft_sim_trace(process->sim, RAFT_SIM_LOGS, process->id, "appends %llu of term %llu (%s)",
                       (ull)entry->index, (ull)entry->term, raft_entry_type_name(entry->type));
    }

    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_APPEND, .entry = entry});
    if (chain->count > 0) {
        raft_sim_hash_add(process->sim, chain->entries[chain->count - 1].hash);
    }
}

static void on_truncated(void *context, raft_index first)
{
    struct raft_sim_process *process = context;
    if (process->sim->guest == nullptr) { /* A user's program may still have them. */
        raft_sim_trace(process->sim, RAFT_SIM_LOGS, process->id, "removes %llu..%llu", (ull)first,
                       (ull)process->facts->chain.count);
    }

    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_TRUNCATE, .index = first});
}

static void on_installed(void *context, const struct raft_snapshot *snapshot, bool keep_suffix,
                         uint64_t digest)
{
    struct raft_sim_process *process = context;
    struct raft_check_event event = {.kind = RAFT_ON_INSTALL,
                                     .index = snapshot->index,
                                     .keep = keep_suffix,
                                     .digest = raft_sim_process_digest(process, digest)};

    raft_sim_trace(process->sim, RAFT_SIM_LOGS, process->id, "installs a snapshot of %llu^%llu%s",
                   (ull)snapshot->index, (ull)snapshot->term,
                   keep_suffix ? ", what follows stays" : "");

    process->sim->counts.installs++;
    raft_sim_hash_add(process->sim, snapshot->index);
    raft_sim_report(process, &event);

    raft_sim_inject_follow_up(process->sim);
}

static void on_applied(void *context, const struct raft_entry *entry, uint64_t digest)
{
    struct raft_sim_process *process = context;
    struct raft_check_event event = {
        .kind = RAFT_ON_APPLY,
        .entry = entry,
        .digest = raft_sim_process_digest(process, digest),
        .ran = process->app.last_index == entry->index,
        .result = process->app.last_result,
    };

    raft_sim_report(process, &event);
    raft_sim_folders_applied(process->sim, entry);
}

/* The nodes' own comparison has found a difference. That is an error, unless messages are forged,
 * or a node has lost entries because its disk was wiped. */
static void on_differs(void *context, const struct raft_node_difference *difference)
{
    struct raft_sim *sim = ((struct raft_sim_process *)context)->sim;
    char text[RAFT_NODE_DIFFERENCE_TEXT];
    raft_node_difference_text(difference, text, sizeof text);

    if (difference->lost != 0 && raft_sim_process(sim, difference->node)->facts->wipes > 0) {
        raft_sim_trace(sim, RAFT_SIM_WHY, 0, "%s", text);
    } else if (!sim->options.forged) {
        raft_audit_fail(sim->audit, "%s", text);
    }
}

static void on_failed(void *context, enum raft_error, const char *why)
{
    const struct raft_sim_process *process = context;
    bool are_checks_on = process->sim->audit->without != RAFT_SIM_UNCHECKED;
    if (!process->sim->options.forged && are_checks_on) {
        raft_audit_fail(process->sim->audit, "n%u ends: %s", process->id, why);
    }
}

static void on_waits(void *context, const struct raft_node_wait *wait)
{
    struct raft_sim_process *process = context;
    char text[RAFT_NODE_WAIT_TEXT];
    raft_node_wait_text(wait, text, sizeof text);
    bool are_checks_on = process->sim->audit->without != RAFT_SIM_UNCHECKED;

    if (wait->kind == RAFT_WAIT_FOREIGN && are_checks_on) {
        raft_audit_fail(process->sim->audit, "n%u has found a second cluster: %s", process->id,
                        text);
    } else if (wait->kind != RAFT_WAIT_NOTHING) {
        raft_sim_trace(process->sim, RAFT_SIM_WHY, process->id, "%s", text);
    }
}

/* A joining node must not conclude that it was removed. */
static void on_removed(void *context, raft_index index)
{
    const struct raft_sim_process *process = context;
    if (!process->sim->options.forged && (!process->was_member || index <= process->joined)) {
        raft_audit_fail(process->sim->audit,
                        "n%u reports too early that entry %llu removed it from the cluster",
                        process->id, (ull)index);
    }
}

void raft_sim_observe(struct raft_sim_process *process)
{
    process->observer = (struct raft_node_observer){
        .context = process,
        .role = on_role,
        .substate = on_substate,
        .leader = on_leader,
        .commit = on_commit,
        .config = on_config,
        .promise = on_promise,
        .trace = on_trace,
        .message = on_message,
        .appended = on_appended,
        .truncated = on_truncated,
        .installed = on_installed,
        .applied = on_applied,
        .differs = on_differs,
        .removed = on_removed,
        .waits = on_waits,
        .failed = on_failed,
    };
    raft_node_observe(process->node, &process->observer);
}
