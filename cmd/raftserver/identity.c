/* SPDX-License-Identifier: MIT
 *
 * Decides whether the server at a watched address belongs to the cluster. The address may lead to
 * another node, or to a server of another cluster. A raftnode checks this itself.
 */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "probes.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "shm/notes.h"

enum { ORDER_MS = 500 }; /* The probes do not show the order of events that are closer. */

static bool has_majority;                      /* that agrees with the server */
static char confirmed[RAFT_PROBE_VALUE_BYTES]; /* its `self` when a majority last agreed */
static bool is_exchanged;  /* it has another `self`, which the recipe cannot confirm */
static bool is_disputed;   /* another node says that it leads, and may be the right one */
static const char *hidden; /* why its state is not shown; NULL = it is shown */
/* Its last confirmed note as leader, while another node still follows that. */
static struct raft_json *as_leader;

/* The time since the server has said that it leads one term. */
static struct lead {
    uint64_t from_ms; /* 0 = it does not lead */
    raft_term term;   /* 0 = none */
    bool had_majority;
    bool is_late;   /* it began beside an earlier leader */
    bool is_tied;   /* that one had the same term, and the followers name no leader */
    bool is_second; /* see find_rivals() */
} lead;

bool identity_is_checked(void)
{
    return raft_spec_is_watched(&server.parts->spec) && !probes.recipe.has_rest;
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

/* Did the node of this note lead before this server, and still after this one had begun? Of two
 * that lead in their first answers, each may be the first. */
static bool has_led_first(const struct raft_json *other)
{
    return lead.from_ms != 0 && raft_json_bool(other, "led_last", false) &&
           (uint64_t)raft_json_integer(other, "from_ms", 0) < lead.from_ms + ORDER_MS &&
           (uint64_t)raft_json_integer(other, "until_ms", 0) > lead.from_ms;
}

/* Of two leaders, one may belong to another cluster. Only a majority that names this one, or its
 * term and not that of the other, decides it. Until then, a leader that began beside an earlier one
 * is not trusted once that one is silent, or once an election has taken its majority. */
static void find_rivals(const struct raft_json *note)
{
    const struct raft_spec *spec = &server.parts->spec;
    enum raft_recipe_rule rule =
        find_probe(RAFT_RECIPE_LEADER) >= 0 ? RAFT_RECIPE_LEADER : RAFT_RECIPE_TERM;
    uint32_t rivals = 0;
    uint32_t count = 1;
    bool is_tie = false;
    bool is_first_silent = false;
    bool has_candidate = false;
    bool is_unread = false; /* A note that is being written ends no doubt. */
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].slot != adapter.slot) {
            struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_PROBED, spec->nodes[i].slot);
            const char *value = read_field(other, rule);
            bool is_same =
                agrees(note, other, RAFT_RECIPE_LEADER) && agrees(note, other, RAFT_RECIPE_TERM);
            bool leads = has_role(spec->nodes[i].slot, RAFT_ROLE_LEADER);
            if (has_led_first(other)) {
                lead.is_late = true;
                lead.is_tied |= rule == RAFT_RECIPE_TERM &&
                                (raft_term)raft_json_integer(other, "led", 0) == lead.term;
                is_first_silent |= read_field(other, RAFT_RECIPE_TERM) == NULL;
            }
            is_unread |= other == NULL;
            has_candidate |= has_role(spec->nodes[i].slot, RAFT_ROLE_CANDIDATE);
            rivals += leads;
            is_tie |= leads && is_same;
            count += is_same && value != NULL && value[0] != 0 &&
                     (rule == RAFT_RECIPE_LEADER || lead.term != 0);
            raft_json_free(&other);
        }
    }
    bool is_decided = count > spec->nodes_count / 2;
    is_disputed = (rivals > 0 && (is_tie || !is_decided)) || (is_unread && is_disputed);
    bool has_lost = lead.had_majority && !has_majority && has_candidate && !is_unread;
    lead.had_majority |= has_majority;
    lead.is_second |= lead.is_late && (is_first_silent || has_lost);
    if (is_decided && !lead.is_tied) {
        lead.is_late = lead.is_second = false;
    }
}

static struct raft_json *copy_note(const struct raft_json *note)
{
    struct raft_json *copy = NULL;
    char why[128];
    char *text = raft_json_text(note);
    enum raft_error error = raft_json_parse(text, strlen(text), &copy, why, sizeof why);
    free(text);
    return error == RAFT_OK ? copy : NULL;
}

/* Does another node still name the leader and the term of this note? */
static bool is_still_followed(const struct raft_json *former)
{
    const struct raft_spec *spec = &server.parts->spec;
    bool is_found = false;
    for (uint32_t i = 0; i < spec->nodes_count && !is_found; i++) {
        struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_PROBED, spec->nodes[i].slot);
        is_found = spec->nodes[i].slot != adapter.slot &&
                   (other == NULL || (agrees(former, other, RAFT_RECIPE_LEADER) &&
                                      agrees(former, other, RAFT_RECIPE_TERM)));
        raft_json_free(&other);
    }
    return is_found;
}

/* The same `self` proves nothing: an emptied etcd that runs alone has its former id. */
void identity_judge(struct raft_json *note)
{
    if (!identity_is_checked()) {
        return;
    }
    const char *self = raft_json_string(note, "self", ""); /* The last answer may be newer. */
    bool reads_leader = find_probe(RAFT_RECIPE_LEADER) >= 0;
    /* Terms agree by chance too often to accept another server. */
    is_exchanged = !reads_leader && confirmed[0] != 0 && strcmp(confirmed, self) != 0;
    if (as_leader != NULL && !is_still_followed(as_leader)) {
        raft_json_free(&as_leader);
    }
    /* Followers may name their leader by its address, and do so for a while after its end. */
    has_majority = is_agreed(note) && (as_leader == NULL || identity_is_self(self));
    find_rivals(note);
    if (has_majority && !is_exchanged && self[0] != 0) {
        (void)snprintf(confirmed, sizeof confirmed, "%s", self);
        raft_json_free(&as_leader);
        as_leader = reads_leader && lead.from_ms != 0 ? copy_note(note) : NULL;
    }
    probes_status(&(struct raft_node_status){.unknown = 0}); /* It sets `hidden`. */
    if (hidden != NULL) {
        raft_json_add_string(note, "cause", hidden);
    }
}

static bool is_foreign(void)
{
    return !has_majority && confirmed[0] != 0 && probes.answers_as[0] != 0 &&
           strcmp(confirmed, probes.answers_as) != 0;
}

/* A ZooKeeper that runs alone says that it leads, and shows no term. */
static bool lacks_term(void)
{
    int probe = find_probe(RAFT_RECIPE_TERM);
    return identity_is_checked() && server.parts->spec.nodes_count > 1 && lead.term == 0 &&
           probe >= 0 && probe == find_probe(RAFT_RECIPE_ROLE);
}

void identity_status(struct raft_node_status *status)
{
    bool is_known = (status->unknown & RAFT_KNOWN_ROLE) == 0;
    bool leads = is_known && status->core.role == RAFT_ROLE_LEADER;
    raft_term term = leads && (status->unknown & RAFT_KNOWN_TERM) == 0 ? status->core.term : 0;
    if (is_known && (leads != (lead.from_ms != 0) || term != lead.term)) {
        lead = (struct lead){.from_ms = leads ? raft_clock_ms() : 0, .term = term};
    }
    hidden = !leads         ? NULL
             : is_foreign() ? "a server with another self answers at its address and says that it "
                              "leads, but no majority agrees"
             : lacks_term() ? "it says that it leads, but the rule for term finds nothing: check "
                              "the rule, and whether the server runs alone"
             : lead.is_second ? "it began to lead beside another leader, so it may be a server of "
                                "another cluster (if not, connect again)"
                              : NULL;
    if (hidden != NULL) {
        status->core.role = RAFT_ROLE_FOLLOWER;
        status->core.leader = 0;
        status->unknown |= RAFT_KNOWN_ALL | RAFT_SHM_SILENT;
    }
}

const struct raft_recipe_step *identity_find_self_probe(void)
{
    int index = find_probe(RAFT_RECIPE_SELF);
    return identity_is_checked() && index >= 0 ? &probes.recipe.probes[index] : NULL;
}

bool identity_is_self(const char *self)
{
    return strncmp(confirmed, self, sizeof confirmed - 1) == 0;
}

const char *identity_find_doubt(bool needs_leader)
{
    struct raft_node_status now = {.unknown = 0};
    if (!identity_is_checked()) {
        return NULL;
    }
    if (!has_majority || is_disputed) {
        probes_write_note(); /* The other nodes may have new answers. */
    }
    probes_status(&now);
    bool is_known = (now.unknown & RAFT_KNOWN_ROLE) == 0;
    bool leads = is_known && now.core.role == RAFT_ROLE_LEADER;
    if ((now.unknown & RAFT_SHM_SILENT) != 0 && hidden == NULL) {
        return "";
    }
    if (needs_leader && !leads && hidden == NULL &&
        (is_known || find_probe(RAFT_RECIPE_ROLE) >= 0)) {
        return "";
    }
    if (is_exchanged) {
        return "has another self than before (if you have replaced it, type raftctl down and "
               "connect again)";
    }
    if (!has_majority || !identity_is_self(probes.answers_as)) {
        return "has no majority that agrees with it";
    }
    return hidden != NULL         ? "may lead another cluster"
           : leads && is_disputed ? "is not the only node that says that it leads"
                                  : NULL;
}

/* Each node writes its note before it reads the others, so at least one of two sees the other. */
raft_id identity_find_same_self(const char *self)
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
