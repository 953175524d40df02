/* SPDX-License-Identifier: MIT
 *
 * What can happen unseen to a node that runs elsewhere: its cluster is restored or made anew, or
 * its address leads to another node or to a server of another cluster.
 */
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "check/live.h"
#include "probes.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "shm/notes.h"

/* The last time in which all answers showed this node as the leader of one term. */
static struct {
    raft_term term;    /* 0 = it has not led */
    uint64_t from_ms;  /* when the first answer had arrived */
    uint64_t until_ms; /* when the last request began */
    uint64_t gap_ms;   /* when the node last came back after a possible restore; 0 = never */
    bool is_present;
} led;

static bool has_majority;                      /* that agrees with the server */
static char confirmed[RAFT_PROBE_VALUE_BYTES]; /* its `self` when a majority last agreed */
static bool is_exchanged; /* it has another `self`, which the recipe cannot confirm */
static bool is_hidden;    /* it seems to lead another cluster, so its state is not shown */
static bool is_disputed;  /* another node says that it leads, and may be the right one */

static bool has_state(uint32_t unknown)
{
    return (unknown & RAFT_SHM_SILENT) == 0 && (unknown & RAFT_KNOWN_ALL) != RAFT_KNOWN_ALL;
}

raft_id watch_find_node(uint32_t slot)
{
    struct raft_shm_service service;
    bool is_read = raft_shm_service_read(adapter.shm, slot, &service);
    return is_read && service.process == RAFT_SHM_PROCESS_UP ? service.id : 0;
}

/* Does a majority answer, without this node? */
static bool has_other_majority(void)
{
    struct raft_shm_node other;
    uint32_t nodes = 1;
    uint32_t answers = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (slot != adapter.slot && watch_find_node(slot) != 0) {
            nodes++;
            answers += raft_shm_node_read(adapter.shm, slot, &other) && has_state(other.unknown);
        }
    }
    return answers > nodes / 2;
}

static void note_leader(const struct raft_node_status *now, uint64_t read_ms, bool is_gap)
{
    bool leads = now->core.role == RAFT_ROLE_LEADER &&
                 (now->unknown & (RAFT_KNOWN_TERM | RAFT_SHM_LOOSE_TERM)) == 0;
    led.gap_ms = is_gap ? raft_clock_ms() : led.gap_ms;
    if (leads && (is_gap || !led.is_present || led.term != now->core.term)) {
        led.term = now->core.term;
        led.from_ms = raft_clock_ms();
    }
    led.until_ms = leads ? read_ms : led.until_ms;
    led.is_present = leads;
}

/* No id proves that a cluster is the same: a new etcd with the same members has the old one. A
 * restored cluster may also be back in its old term before the first probe. */
void watch_terms(const struct raft_node_status *now, uint64_t read_ms)
{
    static raft_term term;    /* the last one that was read */
    static raft_index commit; /* of the last answer; if it goes back, a restart was not seen */
    static bool is_away;
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                   .node = adapter.common.id,
                                   .data.change = RAFT_SHM_CHANGE_ANEW};
    bool has_term = has_state(now->unknown) && (now->unknown & RAFT_KNOWN_TERM) == 0;
    bool is_lower = has_term && now->core.term < term;
    bool has_commit = has_state(now->unknown) && (now->unknown & RAFT_KNOWN_COMMIT) == 0;
    bool is_behind = is_lower || (has_commit && now->core.commit < commit);
    bool is_back = has_state(now->unknown) && is_away && term != 0;
    note_leader(now, read_ms, is_behind || is_back);
    if (is_behind || (is_back && !has_other_majority())) {
        (void)snprintf(event.text, sizeof event.text,
                       "%s: the cluster may be restored or new, so the checks begin anew",
                       is_lower   ? "its term went back"
                       : !is_away ? "its commit index went back"
                                  : "no majority answered");
        (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
    }
    is_away = !has_state(now->unknown);
    commit = has_commit ? now->core.commit : 0;
    term = has_term ? now->core.term : term;
}

/* Returns the number of the first probe that asks the server for this field, or -1. */
static int find_probe(enum raft_recipe_rule rule)
{
    for (uint32_t i = 0; i < probes.recipe.probes_count; i++) {
        const struct raft_recipe_step *step = &probes.recipe.probes[i];
        if (step->source != RAFT_RECIPE_FILE && step->rules[rule][0] != 0) {
            return (int)i;
        }
    }
    return -1;
}

/* Returns what the probes of a note have read of this field; "" = nothing, NULL = no answer. */
static const char *read_field(const struct raft_json *note, enum raft_recipe_rule rule)
{
    const struct raft_json *probe =
        raft_json_at(raft_json_get(note, "probes"), (size_t)find_probe(rule));
    if (raft_json_integer(note, "read_ms", 0) == 0 ||
        raft_json_string(probe, "failure", NULL) != NULL) {
        return NULL;
    }
    return raft_json_string(raft_json_get(probe, "read"), raft_recipe_rule_name(rule), "");
}

/* Do two notes agree on this field? True if the recipe does not read it. A term may be missing:
 * ZooKeeper shows it only on its leader. */
static bool agrees(const struct raft_json *note, const struct raft_json *other,
                   enum raft_recipe_rule rule)
{
    if (find_probe(rule) < 0) {
        return true;
    }
    const char *mine = read_field(note, rule);
    const char *theirs = read_field(other, rule);
    if (mine == NULL || theirs == NULL) {
        return false;
    }
    return mine[0] == 0 || theirs[0] == 0 ? rule == RAFT_RECIPE_TERM : strcmp(mine, theirs) == 0;
}

static bool has_role(uint32_t slot, enum raft_role role)
{
    struct raft_shm_node record;
    return raft_shm_node_read(adapter.shm, slot, &record) && record.role == role &&
           (record.unknown & (RAFT_KNOWN_ROLE | RAFT_SHM_SILENT)) == 0;
}

/* Does a majority agree with the note on the leader and the term? A candidate agrees with none. */
static bool is_agreed(const struct raft_json *note)
{
    const struct raft_spec *spec = &server.parts->spec;
    struct raft_node_status now = {.unknown = 0};
    uint32_t count = 1;
    probes_status(&now);
    bool is_leaderless = (now.unknown & RAFT_KNOWN_LEADER) == 0 && now.core.leader == 0;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        uint32_t slot = spec->nodes[i].slot;
        struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_PROBED, slot);
        count += slot != adapter.slot && agrees(note, other, RAFT_RECIPE_LEADER) &&
                 agrees(note, other, RAFT_RECIPE_TERM) && !has_role(slot, RAFT_ROLE_CANDIDATE) &&
                 (find_probe(RAFT_RECIPE_ROLE) < 0 || read_field(other, RAFT_RECIPE_ROLE) != NULL);
        raft_json_free(&other);
    }
    return !is_leaderless && count > spec->nodes_count / 2;
}

/* Of two leaders, one may belong to another cluster. Only a majority that names this one, or its
 * term and not that of the other, decides it. */
static bool has_rival(const struct raft_json *note)
{
    const struct raft_spec *spec = &server.parts->spec;
    enum raft_recipe_rule rule =
        find_probe(RAFT_RECIPE_LEADER) >= 0 ? RAFT_RECIPE_LEADER : RAFT_RECIPE_TERM;
    uint32_t rivals = 0;
    uint32_t count = 1;
    bool is_tie = false;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].slot != adapter.slot) {
            struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_PROBED, spec->nodes[i].slot);
            const char *value = read_field(other, rule);
            bool is_same =
                agrees(note, other, RAFT_RECIPE_LEADER) && agrees(note, other, RAFT_RECIPE_TERM);
            bool leads = has_role(spec->nodes[i].slot, RAFT_ROLE_LEADER);
            rivals += leads;
            is_tie |= leads && is_same;
            count += is_same && value != NULL && value[0] != 0;
            raft_json_free(&other);
        }
    }
    return rivals > 0 && (is_tie || count <= spec->nodes_count / 2);
}

/* The same `self` proves nothing: an emptied etcd that runs alone has its former id. */
static void confirm(const struct raft_json *note)
{
    const char *self = raft_json_string(note, "self", ""); /* The last answer may be newer. */
    bool reads_leader = find_probe(RAFT_RECIPE_LEADER) >= 0;
    /* Terms agree by chance too often to accept another server. */
    is_exchanged = !reads_leader && confirmed[0] != 0 && strcmp(confirmed, self) != 0;
    has_majority = is_agreed(note);
    is_disputed = has_rival(note);
    if (has_majority && !is_exchanged && self[0] != 0) {
        (void)snprintf(confirmed, sizeof confirmed, "%s", self);
    }
}

static bool is_foreign(void)
{
    return !has_majority && confirmed[0] != 0 && probes.answers_as[0] != 0 &&
           strcmp(confirmed, probes.answers_as) != 0;
}

void watch_status(struct raft_node_status *status)
{
    is_hidden = is_foreign() && status->core.role == RAFT_ROLE_LEADER;
    if (is_hidden) {
        status->core.role = RAFT_ROLE_FOLLOWER;
        status->core.leader = 0;
        status->unknown |= RAFT_KNOWN_ALL | RAFT_SHM_SILENT;
    }
}

const struct raft_recipe_step *watch_find_self_probe(void)
{
    int index = find_probe(RAFT_RECIPE_SELF);
    bool is_needed = raft_spec_is_watched(&server.parts->spec) && !probes.recipe.has_rest;
    return is_needed && index >= 0 ? &probes.recipe.probes[index] : NULL;
}

bool watch_is_self(const char *self)
{
    return strncmp(confirmed, self, sizeof confirmed - 1) == 0;
}

const char *watch_find_doubt(bool needs_leader)
{
    struct raft_node_status now = {.unknown = 0};
    if (!raft_spec_is_watched(&server.parts->spec) || probes.recipe.has_rest) {
        return NULL;
    }
    if (!has_majority || is_disputed) {
        probes_write_note(); /* The other nodes may have new answers. */
    }
    probes_status(&now);
    bool is_known = (now.unknown & RAFT_KNOWN_ROLE) == 0;
    bool leads = is_known && now.core.role == RAFT_ROLE_LEADER;
    if ((now.unknown & RAFT_SHM_SILENT) != 0 && !is_hidden) {
        return "";
    }
    if (needs_leader && !leads && !is_hidden && (is_known || find_probe(RAFT_RECIPE_ROLE) >= 0)) {
        return "";
    }
    if (is_exchanged) {
        return "has another self than before (if you have replaced it, type raftctl down and "
               "connect again)";
    }
    if (!has_majority || !watch_is_self(probes.answers_as)) {
        return "has no majority that agrees with it";
    }
    return leads && is_disputed ? "is not the only node that says that it leads" : NULL;
}

/* A restore between two probes may lower nothing. So two leaders of a term prove a mistake only if
 * both led at one moment, and neither came back while the other one led. */
void watch_leaders(struct raft_json *note)
{
    static bool is_told;
    const struct raft_spec *spec = &server.parts->spec;
    if (raft_spec_is_watched(spec) && !probes.recipe.has_rest) {
        confirm(note);
    }
    if (is_hidden) {
        raft_json_add_string(note, "cause",
                             "a server with another self answers at its address and says that it "
                             "leads, but no majority agrees");
    }
    raft_json_add_count(note, "led", led.term);
    raft_json_add_count(note, "from_ms", led.from_ms);
    raft_json_add_count(note, "until_ms", led.until_ms);
    raft_json_add_count(note, "gap_ms", led.gap_ms);
    for (uint32_t i = 0; i < spec->nodes_count && led.term != 0 && !is_told; i++) {
        struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_PROBED, spec->nodes[i].slot);
        uint64_t from_ms = (uint64_t)raft_json_integer(other, "from_ms", 0);
        uint64_t until_ms = (uint64_t)raft_json_integer(other, "until_ms", 0);
        uint64_t gap_ms = (uint64_t)raft_json_integer(other, "gap_ms", 0);
        is_told = spec->nodes[i].slot != adapter.slot &&
                  (raft_term)raft_json_integer(other, "led", 0) == led.term &&
                  MAX(gap_ms, led.gap_ms) <= MIN(from_ms, led.from_ms) &&
                  MAX(from_ms, led.from_ms) < MIN(until_ms, led.until_ms);
        raft_json_free(&other);
        if (is_told) {
            struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM,
                                           .node = adapter.common.id,
                                           .a = RAFT_LIVE_ELECTION + 1,
                                           .c = led.term,
                                           .data.change = RAFT_SHM_CHANGE_VERDICT};
            (void)snprintf(event.text, sizeof event.text, "n%u and n%u both lead term %llu",
                           spec->nodes[i].id, event.node, (unsigned long long)led.term);
            (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
        }
    }
}

/* Each node writes its note before it reads the others, so at least one of two sees the other. */
raft_id watch_find_same_self(const char *self)
{
    static uint64_t same; /* bits of slots; kept while a note is being written */
    const struct raft_spec *spec = &server.parts->spec;
    raft_id other = 0;
    if (strncmp(self, probes.answers_as, sizeof probes.answers_as - 1) != 0) {
        (void)snprintf(probes.answers_as, sizeof probes.answers_as, "%s", self);
        probes_write_note();
    }
    for (uint32_t i = 0; i < spec->nodes_count && self[0] != 0; i++) {
        uint64_t bit = UINT64_C(1) << spec->nodes[i].slot;
        struct raft_json *note = adapter_read_note(RAFT_SHM_NOTE_PROBED, spec->nodes[i].slot);
        if (note != NULL && spec->nodes[i].slot != adapter.slot) {
            bool is_same = strcmp(raft_json_string(note, "answers_as", ""), self) == 0;
            same = is_same ? same | bit : same & ~bit;
        }
        other = (same & bit) != 0 ? spec->nodes[i].id : other;
        raft_json_free(&note);
    }
    return other;
}
