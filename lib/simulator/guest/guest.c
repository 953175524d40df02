/* SPDX-License-Identifier: MIT
 *
 * A "guest" is a user's program that runs as the nodes of a simulated cluster, a "world". It is
 * opened once and then used for many worlds; begin_world() resets it.
 *
 * Each node has an "adapter" (adapter/adapter.h), which reads the program's messages and judges
 * that node alone. This file adds what needs several nodes. The adapters call it in two ways:
 * - As their host (the table in begin_world): for a broken rule, a new leader, an applied command,
 *   or a "notice", which is a hint for the user.
 * - As their observer (the table in raft_guest_observe): for each change of role, term or log. The
 *   entries go to guest->live (live/live.h), which compares the logs of all nodes.
 *
 * The first broken rule stops the world. guest->report gets the "verdict": the rule, and the
 * messages that prove the mistake. It also gets the notices, and the timing that was measured.
 */
#include "guest/guest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "guest/internal.h"

enum { BURST_US = 5000 };   /* Vote requests within this time belong to one election. */
enum { LOG_MAX = 1 << 20 }; /* Of a longer log, stories and displays get only this beginning. */

volatile sig_atomic_t raft_guest_is_interrupted;

static void begin_world(void *context, struct raft_sim *sim);
static void end_world(struct raft_guest *guest);

/* Starts one node in a small world, and returns whether it answers `init`. */
static bool answers_init(struct raft_guest *guest)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, 3, 1);
    struct raft_sim *sim = raft_sim_create(&options);
    raft_sim_host(sim, &guest->nodes);
    raft_sim_start(sim, 1);

    /* init_end is the deadline for the answer; the answer sets it to 0. */
    while (guest->list[0].init_end != 0 && raft_sim_step(sim, UINT64_MAX - 1)) {
    }

    raft_sim_destroy(&sim);
    return guest->list[0].init_end == 0;
}

static struct raft_guest *open_guest(const struct raft_virtual_program *program,
                                     const struct raft_node_kind *kind,
                                     const struct raft_program_names *names,
                                     struct raft_virtual_end *end)
{
    struct raft_virtual *cluster = raft_virtual_open(program, end);
    if (cluster == nullptr) {
        return nullptr;
    }

    struct raft_guest *guest = raft_calloc(1, sizeof *guest);
    guest->nodes = (struct raft_sim_guest){.maker = {kind, guest},
                                           .begin = begin_world,
                                           .progress = raft_guest_progress,
                                           .cut_power = raft_guest_cut_power,
                                           .plan_crash = raft_guest_plan_crash,
                                           .note_crash = raft_guest_note_crash,
                                           .finish_crash = raft_guest_finish_crash,
                                           .plan_error = raft_guest_plan_error};
    guest->cluster = cluster;
    guest->given = names;
    return guest;
}

struct raft_guest *raft_guest_open(const struct raft_virtual_program *program,
                                   const struct raft_program_names *names,
                                   struct raft_virtual_end *end)
{
    struct raft_guest *guest = open_guest(program, &raft_guest_kind, names, end);
    if (guest == nullptr) {
        return nullptr;
    }

    /* Some programs need the key "id" in messages, and some refuse it. So `init` is tried with the
     * key, and the key stays if the program answers. */
    guest->has_ids = true;
    guest->has_ids = answers_init(guest);

    return guest;
}

struct raft_guest *raft_guest_open_server(struct raft_guest_server *server,
                                          const struct raft_program_names *names,
                                          struct raft_virtual_end *end)
{
    const struct raft_guest_abilities *abilities = raft_guest_server_abilities(server);
    struct raft_guest *guest =
        open_guest(raft_guest_server_program(server), &raft_guest_server_kind, names, end);
    if (guest == nullptr) {
        return nullptr;
    }

    guest->server = server;
    guest->nodes.has_sockets = true;
    guest->nodes.is_probed = abilities->source == RAFT_GUEST_PROBES;
    guest->nodes.lacks_requests = abilities->no_requests[0] != '\0';
    guest->nodes.lacks_reads = abilities->lacks_reads;
    guest->nodes.voters = abilities->has_voters ? raft_guest_find_voters : nullptr;
    guest->nodes.no_snapshot = abilities->no_snapshot;
    guest->nodes.no_transfer = abilities->no_transfer;
    guest->nodes.has_stale_reads = abilities->has_stale_reads;
    return guest;
}

void raft_guest_close(struct raft_guest **guest)
{
    if (*guest != nullptr) {
        end_world(*guest);
        raft_virtual_close(&(*guest)->cluster);
        free(*guest);
        *guest = nullptr;
    }
}

const struct raft_sim_guest *raft_guest_nodes(const struct raft_guest *guest)
{
    return guest != nullptr ? &guest->nodes : nullptr;
}

void raft_guest_set_topology(struct raft_guest *guest, const struct raft_topology *topology)
{
    guest->nodes.topology = topology;
}

const struct raft_guest_report *raft_guest_report(const struct raft_guest *guest)
{
    return &guest->report;
}

bool raft_guest_unread(const struct raft_guest *guest, enum raft_live_check check, char *why,
                       size_t why_bytes)
{
    if (guest->servers != nullptr && raft_guest_servers_doubt(guest, check)[0] != '\0') {
        raft_text_format(why, why_bytes, "%s", raft_guest_servers_doubt(guest, check));
        return true;
    }

    for (size_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (raft_adapter_unread(&guest->list[i].adapter, check, why, why_bytes)) {
            return true;
        }
    }
    return false;
}

void raft_guest_unchecked(const struct raft_guest *guest, enum raft_live_check check, char *why,
                          size_t why_bytes)
{
    struct raft_live_result result = {.judged = 0};
    bool needs_log = check != RAFT_LIVE_ELECTION && check != RAFT_LIVE_VOTES;
    why[0] = 0;

    /* The last test writes its own reason. The others leave `why` empty. */
    if (guest->live == nullptr || check == RAFT_LIVE_SELF ||
        (check == RAFT_LIVE_STATE_MACHINE && guest->has_compared) ||
        raft_guest_unread(guest, check, why, why_bytes)) {
        return;
    }

    raft_live_result(guest->live, RAFT_LIVE_LOG_MATCHING, &result);
    const char *lack = "";
    if (guest->servers != nullptr && raft_guest_servers_limit(guest, check) != nullptr) {
        lack = raft_guest_servers_limit(guest, check);
    } else if (!guest->report.has_leader) {
        lack = "no message was recognised as coming from a leader";
    } else if (check == RAFT_LIVE_VOTES && !guest->has_vote) {
        lack = "no message was recognised as a vote";
    } else if (check == RAFT_LIVE_STATE_MACHINE) {
        lack = "the program does not report the entries that it applies; only its responses were "
               "checked";
    } else if (needs_log && result.judged == 0) {
        lack = "no log entry was seen on two nodes, so none could be compared";
    }

    (void)snprintf(why, why_bytes, "%s", lack);
}

bool raft_guest_is_silent(const struct raft_guest *guest)
{
    bool is_silent =
        guest != nullptr && guest->list[1].guest != nullptr; /* It needs a second node. */
    for (size_t i = 0; is_silent && i < RAFT_NODES_MAX; i++) {
        is_silent = !guest->list[i].adapter.has_sent;
    }
    return is_silent;
}

bool raft_guest_has_file(const struct raft_guest *guest)
{
    return raft_virtual_has_file(guest->cluster);
}

const char *raft_guest_denied(const struct raft_guest *guest)
{
    return guest != nullptr ? raft_virtual_denied(guest->cluster) : "";
}

void raft_guest_note_rule(struct raft_guest_node *node, enum raft_program_rule rule)
{
    struct raft_guest_report *report = &node->guest->report;
    report->rule = 1 + rule; /* 0 = no verdict */

    if (rule == RAFT_PROGRAM_RULE_TERM_KEPT || rule == RAFT_PROGRAM_RULE_VOTE_KEPT ||
        rule == RAFT_PROGRAM_RULE_LOG_KEPT) {
        report->bad_restart = node->process->lives > 1 ? node->adapter.id : 0;
    }
}

void raft_guest_stop(struct raft_guest *guest, enum raft_guest_stop stop, const char *check,
                     const char *text)
{
    if (raft_sim_failure(guest->sim) == nullptr) {
        guest->report.stop = stop;
        guest->sim->rule = guest->report.verdict.rule;
        if (guest->sim->rule == nullptr && stop == RAFT_GUEST_ENDED) {
            guest->sim->rule = "a node must not exit unexpectedly";
        }

        guest->check.name = check;
        raft_sim_fail(guest->sim, &guest->check, "%s", text);
    }
}

/* -- the host of the adapters ------------------------------------------------------------------ */

static struct raft_guest *guest_of(void *adapter)
{
    return ((struct raft_guest_node *)adapter)->guest;
}

/* All nodes run the same program, so each notice is kept only once. */
static void add_notice(struct raft_adapter *adapter, const char *text, const char *hint)
{
    struct raft_guest_report *report = &guest_of(adapter)->report;
    char safe[RAFT_GUEST_TEXT / 4];
    raft_text_escape((struct raft_span){text, strlen(text)}, safe, sizeof safe);
    if (strstr(report->notices, safe) == nullptr) {
        raft_text_append(report->notices, sizeof report->notices, "%s%s\n", safe, hint);
    }
}

/* Reports the first notice of a kind, and turns that kind off in the adapters of all nodes. */
static void report_notice(struct raft_adapter *adapter, uint32_t kind, const char *text)
{
    for (size_t i = 0; i < RAFT_NODES_MAX; i++) {
        guest_of(adapter)->list[i].adapter.noticed |= UINT64_C(1) << kind;
    }

    char *skipped = guest_of(adapter)->report.skipped;
    if (kind == RAFT_ADAPTER_SKIPPED && strstr(skipped, text) == nullptr) {
        raft_text_append(skipped, RAFT_GUEST_TEXT, "%s\n", text);
    }

    add_notice(adapter, text, "");
}

static void note_unread_fields(struct raft_adapter *adapter,
                               const struct raft_program_lesson *lesson)
{
    if ((lesson->unread & ~guest_of(adapter)->unread) != 0) {
        guest_of(adapter)->unread |= lesson->unread;
        add_notice(adapter, lesson->text, " (name them with --fields)");
    }
}

/* Does nothing after has_forgotten: a wipe or an edit of a disk excuses a broken rule. `other` is a
 * further message for the proof, or nullptr. */
static void stop_with_verdict(struct raft_adapter *adapter,
                              const struct raft_program_verdict *verdict, raft_id id,
                              const char *text, const char *other)
{
    struct raft_guest *guest = guest_of(adapter);
    if (raft_sim_failure(guest->sim) == nullptr && !guest->sim->has_forgotten) {
        guest->report.verdict = raft_adapter_describe(adapter, verdict, id, text, other);
        raft_guest_note_rule(&guest->list[id - 1], verdict->rule);
        raft_guest_stop(guest, RAFT_GUEST_BROKEN,
                        raft_live_name(raft_adapter_rule(verdict->rule)->check), text);
    }
}

static void stop_at_rule(void *context, const struct raft_program_verdict *verdict,
                         const char *text)
{
    struct raft_adapter *adapter = context;
    stop_with_verdict(adapter, verdict, adapter->id, text, nullptr);
}

const struct raft_guest_lead *raft_guest_find_rival(struct raft_guest *guest,
                                                    const struct raft_guest_lead *lead, char *text,
                                                    size_t bytes)
{
    struct raft_guest_lead *first = &guest->leads[lead->term % RAFT_GUEST_TERMS];
    if (first->term != lead->term || first->id == lead->id) {
        *first = *lead;
        return nullptr;
    }

    raft_text_format(text, bytes, "n%u and n%u both lead term %llu", first->id, lead->id,
                     (unsigned long long)lead->term);
    return first;
}

/* Called for a node's first append of the term adapter->led; `id` is the msg_id of that append. */
static void check_single_leader(struct raft_adapter *adapter, int64_t id)
{
    struct raft_guest_lead lead = {.term = adapter->led, .id = adapter->id};
    raft_adapter_newest(adapter, lead.line, sizeof lead.line);

    char text[128];
    const struct raft_guest_lead *first =
        raft_guest_find_rival(guest_of(adapter), &lead, text, sizeof text);
    if (first != nullptr) {
        stop_with_verdict(adapter, VERDICT(ONE_LEADER, adapter->led, {adapter->id, id}),
                          adapter->id, text, first->line);
    }
}

static void count_situation(struct raft_adapter *adapter, enum raft_situation situation)
{
    guest_of(adapter)->report.situations[situation]++;
}

/* Keeps the text of an append with a new entry, so that add_proof() can quote it. */
static void remember_append(struct raft_adapter *adapter, uint64_t,
                            const struct raft_note_evidence *evidence)
{
    struct raft_guest *guest = guest_of(adapter);
    guest->entries[guest->entry_count++ % RAFT_GUEST_ENTRIES] = *evidence;
}

/* Compares what a program says it has applied with the first such report for the same index. */
static void compare_applied(struct raft_adapter *adapter,
                            const struct raft_program_message *message)
{
    struct raft_guest *guest = guest_of(adapter);
    struct raft_program_verdict verdict;
    struct raft_program_applied reported;
    char text[400];

    raft_guest_note_report((struct raft_guest_node *)adapter, message);
    if (!raft_rules_read_applied(adapter->facts, message, &reported)) {
        return;
    }

    struct raft_program_applied *first = &guest->applied[reported.index % RAFT_GUEST_APPLIED];
    char *line = guest->applied_lines[reported.index % RAFT_GUEST_APPLIED];
    if (first->node == 0 || first->index != reported.index) {
        *first = reported;
        raft_adapter_newest(adapter, line, sizeof guest->applied_lines[0]);
        return;
    }

    guest->has_compared |= first->node != reported.node;
    raft_live_program(guest->live, guest->has_compared);
    raft_id id = raft_rules_compare_applied(first, &reported, &verdict, text, sizeof text);
    if (id != 0) {
        stop_with_verdict(adapter, &verdict, id, text, line);
    }
}

static void end_world(struct raft_guest *guest)
{
    raft_guest_servers_end(guest);
    for (size_t i = 0; i < RAFT_NODES_MAX; i++) {
        raft_adapter_finish(&guest->list[i].adapter);
        free(guest->list[i].waiting);
    }

    raft_adapter_parsed_clear(&guest->parsed);
    raft_live_destroy(&guest->live);
    raft_note_verdict_finish(&guest->report.verdict);
    memset(guest->list, 0, sizeof guest->list);
}

static void begin_world(void *context, struct raft_sim *sim)
{
    static const struct raft_adapter_host host = {.write = raft_guest_write,
                                                  .log = raft_guest_print,
                                                  .notice = report_notice,
                                                  .lesson = note_unread_fields,
                                                  .leads = check_single_leader,
                                                  .entry = remember_append,
                                                  .applied = compare_applied,
                                                  .count = count_situation,
                                                  .broken = stop_at_rule};

    struct raft_guest *guest = context;
    end_world(guest);
    raft_virtual_reset(guest->cluster);

    guest->sim = sim;
    guest->names = *guest->given;
    guest->report = (struct raft_guest_report){.names = &guest->names};
    guest->live = raft_live_create();
    raft_live_program(guest->live, false);
    guest->has_compared = false;
    guest->has_vote = false;
    guest->has_reports = false;
    guest->id = 0;
    guest->entry_count = 0;
    guest->unread = 0;
    guest->restarted = UINT64_MAX;
    memset(&guest->flood, 0, sizeof guest->flood);
    memset(guest->leads, 0, sizeof guest->leads);
    memset(guest->applied, 0, sizeof guest->applied);

    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        struct raft_guest_node *node = &guest->list[id - 1];
        node->guest = guest;
        node->process = raft_sim_process(sim, id);
        node->adapter = (struct raft_adapter){.host = &host,
                                              .id = id,
                                              .names = &guest->names,
                                              .parsed = &guest->parsed,
                                              .request_id = RAFT_ADAPTER_INIT_ID};
    }

    if (guest->server != nullptr) {
        raft_guest_servers_begin(guest);
    }
}

/* -- the comparison of nodes ------------------------------------------------------------------- */

/* Adds the appends that have carried the entries which differ. */
static void add_proof(const struct raft_guest *guest, const struct raft_live_result *result)
{
    struct raft_json *messages = guest->report.verdict.messages;
    uint64_t count = guest->entry_count;
    for (uint64_t i = count > RAFT_GUEST_ENTRIES ? count - RAFT_GUEST_ENTRIES : 0; i < count; i++) {
        const struct raft_note_evidence *evidence = &guest->entries[i % RAFT_GUEST_ENTRIES];
        if (raft_live_is_about(result, evidence->index, evidence->term)) {
            raft_json_add_string(messages, nullptr, evidence->line);
        }
    }
}

bool raft_guest_has_restarted(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (guest->list[i].process->lives > 1) {
            return true;
        }
    }
    return false;
}

void raft_guest_judge(struct raft_guest *guest)
{
    static const enum raft_live_check checks[] = {RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_COMPLETENESS,
                                                  RAFT_LIVE_STATE_MACHINE};
    struct raft_live_result result;

    /* A wipe or an edit of a disk (has_forgotten) excuses logs that differ. */
    for (size_t i = 0; !guest->sim->has_forgotten && i < sizeof checks / sizeof checks[0]; i++) {
        raft_live_result(guest->live, checks[i], &result);
        if (result.state == RAFT_LIVE_BROKEN && raft_sim_failure(guest->sim) == nullptr) {
            char causes[RAFT_GUEST_TEXT] = "";
            raft_live_add_causes(checks[i], raft_guest_has_restarted(guest), causes, sizeof causes);
            guest->report.verdict =
                raft_note_verdict_make(result.text, raft_live_meaning(checks[i]), causes);
            add_proof(guest, &result);
            raft_guest_stop(guest, RAFT_GUEST_BROKEN, raft_live_name(checks[i]), result.text);
        }
    }
}

/* Gives an entry to the comparison of logs. leading: the term that the node has just won, or 0. */
static void compare_entry(struct raft_guest_node *node, const struct raft_entry *entry,
                          raft_term leading)
{
    uint64_t hash = raft_hash_word(RAFT_HASH_SEED, (uint64_t)entry->type);
    raft_live_entry(node->guest->live, node->adapter.id, entry->index, entry->term,
                    raft_hash_words(hash, entry->data, entry->bytes), leading);
}

/* Compares the whole log of a new leader: it must have all committed entries. */
static void compare_leader_log(void *context, enum raft_role, enum raft_role to, raft_term term)
{
    struct raft_guest_node *node = context;
    struct raft_node_status status;
    struct raft_entry entry;
    if (to != RAFT_ROLE_FOLLOWER) {
        node->told.has_led = to == RAFT_ROLE_LEADER;
    }
    if (to != RAFT_ROLE_LEADER) {
        return;
    }

    node->guest->report.has_leader = true;
    raft_facts_status(node->adapter.facts, &status);

    for (raft_index index = status.first;
         raft_facts_entries(node->adapter.facts, index, index, &entry, 1) == 1; index++) {
        compare_entry(node, &entry, term);
    }
}

/* Notes that a vote for another node was understood, so votes can be checked. */
static void note_promise(void *context, raft_term, raft_id vote, raft_index)
{
    struct raft_guest_node *node = context;
    node->guest->has_vote |= vote != 0 && vote != node->adapter.id;
}

/* Compares a new entry with those of the other nodes. First makes the world's copy of the log end
 * just before it. That copy has no gaps, so entries that were not seen get the term 0. */
static void note_appended(void *context, const struct raft_entry *entry)
{
    struct raft_guest_node *node = context;
    struct raft_audit_node *seen = node->process->facts;
    raft_chain_truncate(&seen->chain, entry->index);
    while (seen->chain.count + 1 < entry->index && seen->chain.count < LOG_MAX) {
        raft_chain_push(&seen->chain, (struct raft_chain_entry){.term = 0});
    }

    raft_guest_note_progress(node->guest);
    node->guest->report.has_entry |= entry->term != 0;

    /* A client's read has the type "read". In an entry, this word suggests that reads go through
     * the log. */
    node->guest->report.has_logged_read |=
        entry->bytes > 0 && memmem(entry->data, entry->bytes, "\"read\"", 6) != nullptr;

    compare_entry(node, entry, 0);
}

static void note_applied(void *context, const struct raft_entry *entry, uint64_t digest)
{
    struct raft_guest_node *node = context;
    const struct raft_live_applied applied = {.id = node->adapter.id,
                                              .index = entry->index,
                                              .term = entry->term,
                                              .digest = digest,
                                              .present = node->term};

    node->guest->report.has_commit |= entry->term != 0;
    raft_live_apply(node->guest->live, &applied);
}

static void note_term(void *context, raft_term, raft_term to)
{
    ((struct raft_guest_node *)context)->term = to;
}

/* Measures the election timeout: the silence before a request for votes. */
static void measure_election_timeout(struct raft_guest_node *node)
{
    raft_time silence = node->adapter.now - node->heard;
    if (silence < BURST_US) {
        return;
    }

    struct raft_guest_report *report = &node->guest->report;
    if (report->silences == 0 || silence < report->silence_min) {
        report->silence_min = silence;
    }
    report->silence_max = MAX(report->silence_max, silence);
    report->silences++;
}

/* Measures the time between two appends of one term, on one link. */
static void measure_heartbeat(struct raft_guest_node *node, const struct raft_message *append)
{
    raft_id first_peer = node->adapter.id == 1 ? 2 : 1;
    if (append->to != first_peer) {
        return;
    }

    struct raft_guest_report *report = &node->guest->report;
    if (node->led == append->term) {
        report->heartbeat = MAX(report->heartbeat, node->adapter.now - node->appended);
    }

    node->appended = node->adapter.now;
    node->led = append->term;
}

static void measure_timing(struct raft_guest_node *node, bool outgoing,
                           const struct raft_message *message)
{
    if (outgoing && message->type == RAFT_MESSAGE_VOTE) {
        measure_election_timeout(node);
    } else if (outgoing && message->type == RAFT_MESSAGE_APPEND) {
        measure_heartbeat(node, message);
    }

    /* The program has probably started its election timer again. */
    if (outgoing || message->type == RAFT_MESSAGE_APPEND) {
        node->heard = node->adapter.now;
    }
}

static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_guest_node *node = context;
    measure_timing(node, outgoing, message);

    if (outgoing && message->type == RAFT_MESSAGE_VOTE) {
        node->told.campaign = node->guest->sim->now;
    }
    if (outgoing && message->type == RAFT_MESSAGE_VOTE_REPLY && !message->vote_reply.granted) {
        node->told.refusal = node->guest->sim->now;
    }

    if (outgoing) {
        node->told.has_sent = true;
    } else {
        raft_guest_count_arrival(node, message);
    }
}

void raft_guest_observe(struct raft_guest_node *node)
{
    node->observer = (struct raft_node_observer){.context = node,
                                                 .role = compare_leader_log,
                                                 .term = note_term,
                                                 .promise = note_promise,
                                                 .message = note_message,
                                                 .appended = note_appended,
                                                 .applied = note_applied};
    raft_node_observe(&node->adapter.base, &node->observer);
}
