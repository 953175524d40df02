/* SPDX-License-Identifier: MIT
 *
 * Keeps the messages that a verdict may need, and words the findings (examiner.h). Begin with
 * raft_traffic_examiner_take() at the end.
 *
 * The "record" is what this node shares with the others and with its later processes. A "claim" in
 * it describes its first append of a term, and a "line" is a message as a finding quotes it
 * (claims.h). "Marks" are the parts of a message that may name a Raft group (marks.h).
 *
 * A program may count the end of its log one higher or lower, so indexes must differ by two.
 */
#include "traffic/examiner.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "rules/causes.h"
#include "traffic/guesses.h"

#define BIT        RAFT_PROGRAM_BIT
#define RULE(name) RAFT_PROGRAM_RULE_##name

typedef unsigned long long ull;

enum { ANSWERS_MAX = RAFT_TRAFFIC_LINES_MAX - 2 };
enum { SHARE_US = 100000 }; /* A commit index changes often, so it is shared at most so often. */

/* The newest election of this process. */
struct own_campaign {
    raft_term term;
    uint64_t asked; /* mask of the nodes that it has asked for votes, by id % 64 */
    bool has_last;
    raft_index last;     /* of its log, as its requests say */
    raft_term last_term; /* of that entry; 0 = not known */
    char line[RAFT_TRAFFIC_LINE_BYTES];
    char answers[ANSWERS_MAX][RAFT_TRAFFIC_LINE_BYTES];
    uint32_t answers_count;
    bool has_refusal;
    bool has_vote; /* of another node */
    /* The newest vote that came when the node had already seen a higher term; "" = none did. */
    char outdated_vote[RAFT_TRAFFIC_LINE_BYTES];
};

/* Entries that the node has written as a leader, and that no later append can have replaced. */
struct own_entries {
    raft_term term;
    raft_index first, last; /* none if last < first */
    char line[RAFT_TRAFFIC_LINE_BYTES];
    raft_index
        suspect; /* the previous index of a received append that contradicts them; 0 = none */
    char suspect_line[RAFT_TRAFFIC_LINE_BYTES];
};

struct raft_traffic_examiner {
    struct raft_traffic_examiner_options options;
    struct raft_traffic_record *record;
    struct raft_traffic_record other; /* of the node that was read last */
    struct own_campaign campaign;
    struct own_entries entries;
    struct raft_traffic_ports ports;
    struct raft_traffic_guesses guesses;
    bool has_unknown_voters;
    bool has_led;       /* in this process */
    raft_term led;      /* the newest such term */
    raft_term doubted;  /* the newest term of an ignored append that was reported */
    raft_term unsure;   /* its entries of this term may have been replaced unseen */
    raft_term highest;  /* in any message so far, except pre-votes */
    uint64_t sampled;   /* hash of the origin of the last append whose marks were compared */
    raft_time share_at; /* when a commit index may be shared again */
    bool is_changed;    /* the record, since it was shared */
    /* Of the present message. */
    const struct raft_traffic_reading *reading;
    const struct raft_traffic_message *message;
    const struct raft_traffic_way *way;
    char line[RAFT_TRAFFIC_LINE_BYTES]; /* "" = it has not been quoted yet */
};

struct raft_traffic_examiner *
raft_traffic_examiner_create(const struct raft_traffic_examiner_options *options)
{
    struct raft_traffic_examiner *examiner = raft_calloc(1, sizeof *examiner);
    const struct raft_program_promise promise = {.term = options->record->promise.term,
                                                 .vote = options->record->promise.vote};

    examiner->options = *options;
    examiner->record = options->record;
    examiner->entries.first = 1;
    raft_traffic_recall(options->state, &promise);
    return examiner;
}

void raft_traffic_examiner_destroy(struct raft_traffic_examiner **examiner)
{
    free(*examiner);
    *examiner = nullptr;
}

void raft_traffic_examiner_doubt_voters(struct raft_traffic_examiner *examiner)
{
    examiner->has_unknown_voters = true;
}

/* Returns the line of the present message. */
static const char *quote(struct raft_traffic_examiner *examiner)
{
    const struct raft_message *meaning = &examiner->message->meaning;
    char text[RAFT_TRAFFIC_TEXT_BYTES];
    if (examiner->line[0] == 0) {
        raft_traffic_quote(examiner->reading, text);
        raft_text_format(examiner->line, sizeof examiner->line, "n%u to n%u: %s", meaning->from,
                         meaning->to, text);
    }

    return examiner->line;
}

static void keep_line(struct raft_traffic_examiner *examiner, char line[RAFT_TRAFFIC_LINE_BYTES])
{
    memcpy(line, quote(examiner), RAFT_TRAFFIC_LINE_BYTES);
}

static void share(struct raft_traffic_examiner *examiner)
{
    examiner->is_changed = false;
    examiner->options.share(examiner->options.context);
}

static void publish(const struct raft_traffic_examiner *examiner,
                    struct raft_traffic_finding *finding)
{
    raft_traffic_explain_guesses(&examiner->guesses, finding->rule, finding->guess,
                                 sizeof finding->guess);
    examiner->options.find(examiner->options.context, finding);
}

static void report(const struct raft_traffic_examiner *examiner,
                   struct raft_traffic_finding *finding)
{
    if (finding->doubt == nullptr && examiner->record->group_doubt[0] != 0) {
        finding->doubt = examiner->record->group_doubt;
    }

    publish(examiner, finding);
}

/* -- groups ------------------------------------------------------------------------------------ */

static bool ignores_ports(const struct raft_traffic_examiner *examiner)
{
    return raft_program_names_has(examiner->reading->keys.names, RAFT_PROGRAM_IGNORE, "port");
}

static void find_marks(const struct raft_traffic_examiner *examiner,
                       struct raft_traffic_marks *marks)
{
    const struct raft_traffic_way *way = examiner->way;
    char kind[16];
    marks->count = 0;
    if (way->greeting != nullptr) {
        *marks = *way->greeting;
    }

    raft_traffic_add_unread(examiner->reading, marks);

    if (!ignores_ports(examiner)) {
        raft_text_format(kind, sizeof kind, "%u", way->port_kind);
        raft_traffic_mark(marks, "port", kind);
    }
}

static void doubt_groups(struct raft_traffic_examiner *examiner, const char *names)
{
    char *doubt = examiner->record->group_doubt;
    if (doubt[0] == 0 && names[0] != 0) {
        raft_traffic_doubt_groups(names, doubt, RAFT_TRAFFIC_DOUBT_BYTES);
        examiner->is_changed = true;
    }
}

static void note_port(struct raft_traffic_examiner *examiner)
{
    const struct raft_traffic_way *way = examiner->way;
    struct raft_traffic_ports *ports = &examiner->ports;
    struct raft_traffic_port *known = ports->list;
    if (way->port_kind != 0 || ignores_ports(examiner)) {
        return;
    }

    while (known < ports->list + ports->count && known->node != way->port_owner) {
        known++;
    }
    if (known == ports->list + RAFT_NODES_MAX) {
        return;
    }

    if (known == ports->list + ports->count) {
        *known = (struct raft_traffic_port){.node = way->port_owner, .port = way->port};
        ports->count++;
    } else if (known->port != way->port) {
        known->has_several = true;
        doubt_groups(examiner, ",port");
    }
}

static void compare_with_sample(struct raft_traffic_examiner *examiner,
                                struct raft_traffic_sample *sample)
{
    struct raft_traffic_marks marks;
    char names[64] = "";

    find_marks(examiner, &marks);
    if (sample->is_taken) {
        raft_traffic_compare_marks(&sample->marks, &marks, names, sizeof names);
        doubt_groups(examiner, names);
    } else {
        *sample = (struct raft_traffic_sample){.is_taken = true, .marks = marks};
        examiner->is_changed = true;
    }
}

/* Appends are many. Those of another group show when its term or leader differs. */
static void look_for_groups(struct raft_traffic_examiner *examiner)
{
    const struct raft_message *meaning = &examiner->message->meaning;
    uint64_t origin = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, meaning->term), meaning->from);

    note_port(examiner);
    if (meaning->type == RAFT_MESSAGE_VOTE && !meaning->vote.pre) {
        compare_with_sample(examiner, &examiner->record->votes);
    } else if (meaning->type == RAFT_MESSAGE_APPEND && !examiner->message->is_vague &&
               origin != examiner->sampled) {
        examiner->sampled = origin;
        compare_with_sample(examiner, &examiner->record->appends);
    }
}

/* -- the verdicts of the rules ----------------------------------------------------------------- */

static void report_forgotten_term(struct raft_traffic_examiner *examiner)
{
    const struct raft_traffic_record *record = examiner->record;
    const struct raft_traffic_message *message = examiner->message;
    bool asks = message->meaning.type == RAFT_MESSAGE_VOTE;
    struct raft_traffic_finding finding = {.rule = RULE(TERM_KEPT),
                                           .term = record->promise.term,
                                           .lines = {record->promise.line, quote(examiner)}};

    raft_text_format(finding.text, sizeof finding.text,
                     "n%u had reached term %llu, but after a restart it %s in term %llu",
                     record->node, (ull)record->promise.term, asks ? "asks for votes" : "votes",
                     (ull)(asks ? message->meaning.term : message->request->meaning.term));
    report(examiner, &finding);
}

static void report_second_vote(struct raft_traffic_examiner *examiner,
                               const struct raft_program_verdict *verdict)
{
    const struct raft_traffic_record *record = examiner->record;
    bool has_restarted = verdict->rule == RULE(VOTE_KEPT);
    struct raft_traffic_finding finding = {.rule = verdict->rule,
                                           .term = verdict->term,
                                           .lines = {record->promise.line, quote(examiner)}};

    if (record->promise.term != verdict->term || record->promise.vote != verdict->proofs[0].from) {
        return; /* The first vote cannot be quoted any more. */
    }

    raft_text_format(finding.text, sizeof finding.text,
                     "n%u voted twice in term %llu: for n%u, and %sfor n%u", record->node,
                     (ull)verdict->term, verdict->proofs[0].from,
                     has_restarted ? "after a restart " : "", verdict->proofs[1].from);

    report(examiner, &finding);
}

/* For the first append of a term in which the node has not asked for votes. */
static uint32_t clues_of_missing_election(const struct raft_traffic_examiner *examiner)
{
    const struct own_campaign *campaign = &examiner->campaign;
    uint32_t clues = RAFT_CLUE_NO_CAMPAIGN;

    /* A leadership that ended before its last campaign explains nothing. */
    if (examiner->has_led && examiner->led >= campaign->term) {
        clues |= RAFT_CLUE_LED_BEFORE;
    } else if (campaign->has_vote) {
        clues |= RAFT_CLUE_OLD_VOTE;
    } else if (campaign->has_refusal) {
        clues |= RAFT_CLUE_REFUSAL;
    }

    if (campaign->outdated_vote[0] != 0) {
        clues |= RAFT_CLUE_OLD_REPLY;
    }
    return clues;
}

static uint32_t clues_of_missing_votes(const struct raft_traffic_examiner *examiner)
{
    uint32_t clues = examiner->campaign.term > 1 ? RAFT_CLUE_LATER_TERM : 0;
    if (examiner->campaign.has_refusal) {
        clues |= RAFT_CLUE_REFUSAL;
    }
    if (examiner->campaign.outdated_vote[0] != 0) {
        clues |= RAFT_CLUE_OLD_REPLY;
    }
    if (examiner->has_led && examiner->led < examiner->campaign.term) {
        clues |= RAFT_CLUE_LED_BEFORE;
    }
    return clues;
}

static void report_missing_votes(struct raft_traffic_examiner *examiner, raft_term term)
{
    const struct own_campaign *campaign = &examiner->campaign;
    struct raft_traffic_finding finding = {.rule = RULE(MAJORITY), .term = term};
    uint32_t count = 0;
    finding.lines[count++] = campaign->line;

    if (campaign->term != term) {
        raft_text_format(finding.text, sizeof finding.text,
                         "n%u sends an append in term %llu, but it last asked for votes in term "
                         "%llu",
                         examiner->record->node, (ull)term, (ull)campaign->term);
        finding.clues = clues_of_missing_election(examiner);
    } else {
        uint32_t votes = raft_traffic_count_votes(examiner->options.state);
        raft_text_format(finding.text, sizeof finding.text,
                         "n%u leads term %llu with %u vote%s, its own included",
                         examiner->record->node, (ull)term, votes, raft_plural(votes));
        finding.clues = clues_of_missing_votes(examiner);
    }

    /* The replies show which votes it may have counted. Those of a term that it led do not. */
    bool has_won = campaign->term != term && (finding.clues & RAFT_CLUE_LED_BEFORE) != 0;
    bool has_outdated = campaign->outdated_vote[0] != 0;
    uint32_t room = has_outdated ? ANSWERS_MAX - 1 : ANSWERS_MAX;
    for (uint32_t i = 0; i < MIN(campaign->answers_count, room) && !has_won; i++) {
        finding.lines[count++] = campaign->answers[i];
    }
    if (has_outdated) {
        finding.lines[count++] = campaign->outdated_vote;
    }

    finding.lines[count] = quote(examiner);
    report(examiner, &finding);
}

/* A single voter wins without a request. A cluster may begin with one, or shrink to one. */
static bool may_have_had_majority(const struct raft_traffic_examiner *examiner, raft_term term)
{
    const struct own_campaign *campaign = &examiner->campaign;
    if (!examiner->has_unknown_voters) {
        return false;
    }
    if (campaign->term != term) {
        return true;
    }

    uint32_t voters = 1 + (uint32_t)__builtin_popcountll(campaign->asked);
    return raft_traffic_count_votes(examiner->options.state) > voters / 2;
}

static void report_verdict(struct raft_traffic_examiner *examiner)
{
    struct raft_program_verdict verdict;
    if (!raft_traffic_take_verdict(examiner->options.state, &verdict)) {
        return;
    }

    if (verdict.rule == RULE(TERM_KEPT)) {
        report_forgotten_term(examiner);
    } else if (verdict.rule != RULE(MAJORITY)) {
        report_second_vote(examiner, &verdict);
    } else if (!may_have_had_majority(examiner, verdict.term)) {
        report_missing_votes(examiner, verdict.term);
    }
}

static void note_promise(struct raft_traffic_examiner *examiner)
{
    struct raft_traffic_record *record = examiner->record;
    const struct raft_program_promise promise = raft_traffic_promise(examiner->options.state);
    bool is_same_term = promise.term == record->promise.term;
    if (is_same_term && promise.vote == record->promise.vote) {
        return;
    }

    if (!is_same_term || promise.vote != 0) { /* A vote can be withdrawn (rules/rules.c). */
        keep_line(examiner, record->promise.line);
    }

    record->promise.term = promise.term;
    record->promise.vote = promise.vote;
    examiner->is_changed = true;
}

/* A pre-vote names a term that may never begin. */
static void note_term(struct raft_traffic_examiner *examiner)
{
    const struct raft_message *meaning = &examiner->message->meaning;
    bool is_pre = (meaning->type == RAFT_MESSAGE_VOTE && meaning->vote.pre) ||
                  (meaning->type == RAFT_MESSAGE_VOTE_REPLY && meaning->vote_reply.pre);
    if (meaning->type != 0 && !is_pre) {
        examiner->highest = MAX(examiner->highest, meaning->term);
    }
}

static void note_campaign(struct raft_traffic_examiner *examiner)
{
    const struct raft_traffic_message *request = examiner->message;
    struct own_campaign *campaign = &examiner->campaign;
    if (request->meaning.vote.pre || request->meaning.term < campaign->term) {
        return;
    }

    bool is_new = request->meaning.term > campaign->term || campaign->line[0] == 0;
    if (is_new) {
        *campaign = (struct own_campaign){.term = request->meaning.term};
    }

    campaign->asked |= UINT64_C(1) << request->meaning.to % 64;
    if (!is_new && request->meaning.vote.last_index <= campaign->last) {
        return;
    }

    campaign->has_last = (request->missing & BIT(LAST_LOG_INDEX)) == 0;
    campaign->last = request->meaning.vote.last_index;
    if ((request->missing & BIT(LAST_LOG_TERM)) == 0) {
        campaign->last_term = request->meaning.vote.last_term;
    }
    keep_line(examiner, campaign->line);
}

static void note_answer(struct raft_traffic_examiner *examiner)
{
    const struct raft_traffic_message *reply = examiner->message;
    const struct raft_message *asked = &reply->request->meaning;
    struct own_campaign *campaign = &examiner->campaign;
    if (asked->vote.pre) {
        return;
    }

    bool is_outdated = reply->is_yes && asked->term < examiner->highest;
    if (is_outdated) {
        raft_text_format(campaign->outdated_vote, sizeof campaign->outdated_vote,
                         "%.280s (an outdated vote, for term %llu)", quote(examiner),
                         (ull)asked->term);
    }
    if (asked->term != campaign->term) {
        return;
    }

    campaign->has_refusal |= !reply->is_yes;
    campaign->has_vote |= reply->is_yes;
    if (!is_outdated && campaign->answers_count < ANSWERS_MAX) {
        keep_line(examiner, campaign->answers[campaign->answers_count++]);
    }
}

/* -- a new leader and the other nodes ---------------------------------------------------------- */

static void compare_claims(struct raft_traffic_examiner *examiner,
                           const struct raft_traffic_claim *own)
{
    const struct raft_traffic_record *other = &examiner->other;
    const struct raft_traffic_claim *rival = raft_traffic_find_claim(other, own->term);
    char doubt[RAFT_TRAFFIC_DOUBT_BYTES];
    if (rival == nullptr) {
        return;
    }

    struct raft_traffic_finding finding = {
        .rule = RULE(ONE_LEADER), .term = own->term, .lines = {rival->line, own->line}};

    bool is_proved = raft_traffic_prove(own, rival, doubt, sizeof doubt);
    raft_text_format(finding.text, sizeof finding.text,
                     is_proved ? "n%u and n%u both lead term %llu"
                               : "n%u and n%u sent appends in term %llu",
                     other->node, examiner->record->node, (ull)own->term);
    finding.doubt = is_proved ? nullptr : doubt;

    /* A request for votes can be read, so one of them has sent none. */
    if (own->has_campaigned != rival->has_campaigned) {
        finding.clues = own->has_campaigned ? rival->clues : own->clues;
    }

    publish(examiner, &finding);
}

/* `source` is the record of any node, also of this one. */
static void compare_with_commit(struct raft_traffic_examiner *examiner,
                                const struct raft_traffic_record *source)
{
    const struct own_campaign *campaign = &examiner->campaign;
    raft_term term = examiner->message->meaning.term;
    bool is_shorter = source->commit.index > campaign->last + 1;
    bool is_older = source->commit.is_of_term && campaign->last_term != 0 &&
                    campaign->last_term < source->commit.term;
    char of_term[32] = "";

    /* The end of the log must be known from the campaign for this term, and the entry must have
     * been committed in an earlier term. */
    if (campaign->term != term || !campaign->has_last || source->commit.term >= term ||
        (!is_shorter && !is_older)) {
        return;
    }

    /* The commit index is only the claim of a node: the voters may never have had the entry. */
    struct raft_traffic_finding finding = {
        .rule = RULE(COMPLETE_LEADER),
        .term = term,
        .lines = {source->commit.line, campaign->line, quote(examiner)},
        .doubt = source->group_doubt[0] != 0 ? source->group_doubt : nullptr};

    if (!is_shorter) {
        raft_text_format(of_term, sizeof of_term, " in term %llu", (ull)campaign->last_term);
        finding.clues = RAFT_CLUE_OLDER_LOG;
    } else if (examiner->record->had > campaign->last + 1) {
        finding.clues = RAFT_CLUE_SHORTER_LOG | RAFT_CLUE_HAD_ENTRIES;
    } else {
        finding.clues = RAFT_CLUE_SHORTER_LOG;
    }

    raft_text_format(finding.text, sizeof finding.text,
                     "n%u leads term %llu with a log that ended at %llu%s, but n%u had committed "
                     "entry %llu in term %llu",
                     examiner->record->node, (ull)term, (ull)campaign->last, of_term, source->node,
                     (ull)source->commit.index, (ull)source->commit.term);

    report(examiner, &finding);
}

static void read_leader_name(const struct raft_program_keys *keys, struct raft_traffic_claim *claim)
{
    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        if (raft_program_matches("leader leaderid leaderaddr* leadername", key->simple)) {
            char *text = raft_json_text(raft_json_get(key->object, key->name));
            raft_text_escape((struct raft_span){text, strlen(text)}, claim->leader,
                             sizeof claim->leader);
            free(text);
        }
    }
}

/* Each node shares its claim before it reads the others, so at least the later one sees both. */
static void claim_term(struct raft_traffic_examiner *examiner)
{
    const struct raft_traffic_examiner_options *options = &examiner->options;
    raft_term term = examiner->message->meaning.term;
    struct raft_traffic_claim claim = {
        .term = term,
        .has_campaigned = raft_traffic_has_campaigned(options->state, term),
        .has_free_port = examiner->way->port_kind == 0 && !ignores_ports(examiner),
        .ports = examiner->ports};
    claim.is_vague = examiner->message->is_vague && !claim.has_campaigned;
    if (!claim.has_campaigned) {
        claim.clues = clues_of_missing_election(examiner);
    }

    keep_line(examiner, claim.line);
    read_leader_name(&examiner->reading->keys, &claim);
    find_marks(examiner, &claim.marks);
    *raft_traffic_add_claim(examiner->record, term) = claim;

    examiner->has_led = true;
    examiner->led = term;
    share(examiner);

    compare_with_commit(examiner, examiner->record);
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (options->read(options->context, slot, &examiner->other)) {
            compare_claims(examiner, &claim);
            compare_with_commit(examiner, &examiner->other);
        }
    }
}

/* The state ignores a vague append of a node that has not campaigned, because a follower may send
 * one. If it has all other fields of a leader's append, only a name may be unknown, and the node
 * may be a second leader. */
static void doubt_ignored_append(struct raft_traffic_examiner *examiner, raft_time now)
{
    const struct raft_traffic_message *message = examiner->message;
    const struct raft_message *meaning = &message->meaning;
    uint32_t fields = BIT(PREV_LOG_INDEX) | BIT(ENTRIES) | BIT(LEADER_COMMIT);
    bool has_result = examiner->reading->layout->places[RAFT_PROGRAM_SUCCESS] >= 0;
    if (!message->is_vague || has_result || (message->missing & fields) != BIT(PREV_LOG_INDEX)) {
        return;
    }

    /* Its campaign may have been missed. */
    if (raft_traffic_has_missed(examiner->options.state)) {
        return;
    }

    /* An append of a term that the node has led is merely late. */
    if (meaning->term <= examiner->doubted ||
        raft_traffic_find_claim(examiner->record, meaning->term) != nullptr) {
        return;
    }

    /* A follower may forward entries to its leader. */
    struct raft_node_status status = {0};
    raft_traffic_status(examiner->options.state, now, &status);
    if (status.core.leader == meaning->to) {
        return;
    }

    struct raft_traffic_finding finding = {
        .rule = RULE(ONE_LEADER),
        .term = meaning->term,
        .lines = {quote(examiner)},
        .doubt = "no previous index is recognized in that message, so a follower may send it; if "
                 "it has one, add --fields prev_log_index=NAME"};
    raft_text_format(finding.text, sizeof finding.text,
                     "n%u seems to send an append in term %llu without having won it",
                     meaning->from, (ull)meaning->term);

    examiner->doubted = meaning->term;
    report(examiner, &finding);
}

/* Whether the append that is sent commits an entry which the node has written in this term. */
static bool commits_own_entry(const struct raft_traffic_examiner *examiner)
{
    const struct raft_message *meaning = &examiner->message->meaning;
    const struct own_campaign *campaign = &examiner->campaign;
    bool has_prev = (examiner->message->missing & (BIT(PREV_LOG_INDEX) | BIT(PREV_LOG_TERM))) == 0;

    /* The commit index must lie beyond the log that it had as a candidate. Also the previous entry
     * must have this term, and be committed. */
    return campaign->term == meaning->term && campaign->has_last &&
           meaning->append.commit > campaign->last + 1 && has_prev &&
           meaning->append.prev_term == meaning->term &&
           meaning->append.prev_index <= meaning->append.commit;
}

static void note_commit(struct raft_traffic_examiner *examiner, bool is_sent, raft_time now)
{
    struct raft_traffic_record *record = examiner->record;
    const struct raft_message *meaning = &examiner->message->meaning;
    raft_index had = raft_traffic_commit(examiner->options.state);
    bool is_higher =
        is_sent && !examiner->message->is_vague && meaning->append.commit > record->commit.index;

    if (now < examiner->share_at || (!is_higher && had <= record->had)) {
        return;
    }

    if (is_higher) {
        record->commit.term = meaning->term;
        record->commit.index = meaning->append.commit;
        record->commit.is_of_term = commits_own_entry(examiner);
        keep_line(examiner, record->commit.line);
    }

    record->had = MAX(record->had, had);
    examiner->share_at = now + SHARE_US;
    examiner->is_changed = true;
}

/* -- the entries of a former leader ------------------------------------------------------------ */

static bool has_entries_and_place(const struct raft_traffic_message *append)
{
    uint32_t needed = BIT(PREV_LOG_INDEX) | BIT(PREV_LOG_TERM) | BIT(ENTRIES);
    return (append->missing & needed) == 0 && append->meaning.append.count > 0;
}

/* A message that is not understood may be a snapshot. It may wait in a buffer while the node sends
 * further entries, so none of its present term is certain any more. */
static void forget_entries(struct raft_traffic_examiner *examiner)
{
    examiner->entries.last = 0;
    examiner->unsure = examiner->campaign.term;
}

static void note_sent_entries(struct raft_traffic_examiner *examiner)
{
    const struct raft_message *meaning = &examiner->message->meaning;
    const struct own_campaign *campaign = &examiner->campaign;
    struct own_entries *entries = &examiner->entries;
    raft_index last = meaning->append.prev_index + meaning->append.count;
    if (!has_entries_and_place(examiner->message) || campaign->term != meaning->term ||
        !campaign->has_last || !raft_traffic_leads(examiner->options.state, meaning->term)) {
        return;
    }

    if (meaning->term <= examiner->unsure) {
        return;
    }

    if (entries->term != meaning->term) {
        *entries = (struct own_entries){.term = meaning->term, .first = campaign->last + 2};
    }

    if (last > entries->last && examiner->entries.suspect == 0) {
        entries->last = last;
        keep_line(examiner, entries->line);
    }
}

/* The node may accept any append that it gets, and then loses what follows its previous entry. */
static void note_received_entries(struct raft_traffic_examiner *examiner)
{
    const struct raft_traffic_message *append = examiner->message;
    struct own_entries *entries = &examiner->entries;
    raft_index prev = append->meaning.append.prev_index;
    if (append->meaning.term <= entries->term) {
        return;
    }

    /* A heartbeat changes no log, but unknown keys may hold a snapshot. */
    if (append->is_vague) {
        if (raft_traffic_find_form(examiner->reading).unknown != 0) {
            forget_entries(examiner);
        }
        return;
    }

    if (has_entries_and_place(append) && prev >= entries->first && prev <= entries->last &&
        append->meaning.append.prev_term != entries->term && prev != entries->suspect) {
        keep_line(examiner, entries->suspect_line);
        entries->suspect = prev;
    }

    entries->last = MIN(entries->last, prev);
}

static void judge_acceptance(struct raft_traffic_examiner *examiner)
{
    const struct raft_traffic_message *reply = examiner->message;
    const struct raft_message *asked = &reply->request->meaning;
    const struct own_entries *entries = &examiner->entries;

    /* The reply must certainly accept the suspect append. That append must be of a later term, and
     * name another term for an entry which no other append can have replaced. */
    if (!reply->is_yes || !reply->is_paired || !has_entries_and_place(reply->request) ||
        entries->suspect == 0 || entries->suspect != asked->append.prev_index ||
        entries->suspect > entries->last || asked->term <= entries->term ||
        asked->append.prev_term == entries->term || reply->meaning.term > asked->term) {
        return;
    }

    struct raft_traffic_finding finding = {
        .rule = RULE(PREV_ENTRY),
        .term = asked->term,
        .lines = {entries->line, entries->suspect_line, quote(examiner)}};

    raft_text_format(finding.text, sizeof finding.text,
                     "n%u wrote entry %llu in term %llu, but accepts entries that follow one of "
                     "term %llu there",
                     examiner->record->node, (ull)entries->suspect, (ull)entries->term,
                     (ull)asked->append.prev_term);

    report(examiner, &finding);
}

void raft_traffic_examiner_take(struct raft_traffic_examiner *examiner,
                                const struct raft_traffic_reading *reading,
                                const struct raft_traffic_message *message,
                                const struct raft_traffic_way *way, raft_time now)
{
    enum raft_message_type type = message->meaning.type;
    bool is_sent = message->meaning.from == examiner->record->node;

    examiner->reading = reading;
    examiner->message = message;
    examiner->way = way;
    examiner->line[0] = 0;
    raft_traffic_note_guesses(&examiner->guesses, reading, message);

    if ((type == 0 && !is_sent) || raft_traffic_has_missed(examiner->options.state)) {
        forget_entries(examiner);
    }

    if (type == RAFT_MESSAGE_VOTE || type == RAFT_MESSAGE_APPEND) {
        look_for_groups(examiner);
    }

    /* The verdict comes first, because it quotes the former promise. */
    report_verdict(examiner);
    note_promise(examiner);

    if (type == RAFT_MESSAGE_VOTE && is_sent) {
        note_campaign(examiner);
    } else if (type == RAFT_MESSAGE_VOTE_REPLY && !is_sent) {
        note_answer(examiner);
    } else if (type == RAFT_MESSAGE_APPEND_REPLY && is_sent) {
        judge_acceptance(examiner);
    } else if (type == RAFT_MESSAGE_APPEND && is_sent) {
        if (message->meaning.term > examiner->led) {
            claim_term(examiner);
        }

        note_sent_entries(examiner);
        note_commit(examiner, true, now);
    } else if (type == RAFT_MESSAGE_APPEND) {
        note_received_entries(examiner);
        note_commit(examiner, false, now);
    } else if (type == 0 && is_sent) {
        doubt_ignored_append(examiner, now);
    }

    note_term(examiner);
    if (examiner->is_changed) {
        share(examiner);
    }
}

const char *raft_traffic_explain_limit(enum raft_live_check check)
{
    if (check == RAFT_LIVE_ELECTION || check == RAFT_LIVE_VOTES) {
        return nullptr;
    }
    if (check == RAFT_LIVE_PROMISES) {
        return "the traffic showed no lost term or vote, but it does not reveal the stored log";
    }
    if (check == RAFT_LIVE_COMPLETENESS) {
        return "no leader's log was seen to be too short, but the entries were not compared";
    }
    if (check == RAFT_LIVE_LOG_MATCHING) {
        return "no conflicting append was seen, but the entries were not compared";
    }
    return "it cannot be checked from a server's traffic";
}
