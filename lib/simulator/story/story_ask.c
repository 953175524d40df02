/* SPDX-License-Identifier: MIT
 *
 * The command `ask`: sends reads, writes and cas to any node, and checks that the answers are
 * linearizable (history/history.h).
 *
 * Each request is sent once, by a client of its own. The requests are numbered from 1, and a write
 * has its number as its value, so a read shows which write it has seen. A request that certainly
 * had no effect stays in the history as a read without a result, which fits any order.
 *
 * The check needs no log entries, so it works for every kind of node. It runs after each result of
 * a read or cas. That is enough: only these can show that the answer to a write was wrong.
 *
 * A cas expects the newest confirmed value of its key, and writes its number. It fails if it is
 * applied a second time, which a write does not show. Without such a value it is sent as a write,
 * because programs differ in what a cas does to a missing key.
 *
 * A later write hides the loss of an earlier one. So key=new writes a key that no other request
 * writes (history/acked.h).
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/text.h"
#include "check/check.h"
#include "history/history.h"
#include "story/story.h"

enum { STATES_MAX = 20000, VALUE_TEXT = 24 };

struct asked_request {
    struct raft_story_asks *asks;
    struct raft_sim_process *process;
    uint32_t number; /* from 1; one more than in the history */
    unsigned key;
    bool is_read;
    uint32_t expected;    /* the old value of a cas; 0 = another request */
    size_t acked;         /* how many writes of new keys were confirmed before it was sent */
    uint64_t file_writes; /* of the world, when it was sent */
    uint64_t deliveries;  /* the same */
    bool is_unreplicated; /* a write that was confirmed before a majority could have it */
    enum raft_sim_standing standing; /* of the node, at that time */
    raft_time sent;
    raft_time answered;
    uint64_t call, answer;   /* the moments of sending and of the answer; 0 = none */
    char result[VALUE_TEXT]; /* "7", "nothing", "ok", a refusal; empty = none yet */
};

enum outcome { OUTCOME_DONE, OUTCOME_REFUSED, OUTCOME_UNKNOWN };

/* A node's reply to a request. */
struct answer {
    enum outcome outcome;
    const char *name;             /* for the trace: that of its status, or "error" */
    struct raft_kv_result result; /* with OUTCOME_DONE */
    struct raft_span error;       /* otherwise: the text of a program's error */
};

struct raft_story_asks {
    struct raft_story_asked asked;
    struct raft_history *history;
    unsigned new_keys; /* so far */
    uint64_t moment;   /* counts calls and answers, which gives each its own time */
    struct asked_request requests[RAFT_STORY_REQUESTS];
};

static void send_request(struct raft_story *story, raft_id id, enum raft_kv_op op, unsigned key);
static void on_answer(void *context, enum raft_reply_status status, raft_index index,
                      struct raft_span bytes);
static void check_key(const struct asked_request *read);

/* "ask n1 write key=2 count=130" */
bool raft_story_ask(struct raft_story *story)
{
    bool is_read = strcmp(story->words[2], "read") == 0;
    bool is_write = strcmp(story->words[2], "write") == 0;
    enum raft_kv_op op = RAFT_KV_CAS;
    raft_story_set set;
    const char *word = raft_story_value(story, "key");
    bool is_new = is_write && word != nullptr && strcmp(word, "new") == 0;
    uint64_t key = 1;
    uint64_t count = 1;

    if (is_read) {
        op = RAFT_KV_GET;
    } else if (is_write) {
        op = RAFT_KV_PUT;
    } else if (strcmp(story->words[2], "cas") != 0) {
        return raft_story_fail(story, "expected read, write or cas, not %s", story->words[2]);
    }

    if (!raft_story_nodes(story, story->words[1], &set) ||
        (!is_new && !raft_story_number_option(story, "key", &key)) ||
        !raft_story_number_option(story, "count", &count)) {
        return false;
    }

    /* The story may have been written for a recipe that has requests. */
    if (story->guest != nullptr && story->guest->lacks_requests) {
        raft_story_warn(story, "ask is skipped: that needs a recipe with put");
        return true;
    }
    if (story->guest != nullptr && story->guest->lacks_reads && !is_write) {
        raft_story_warn(story, "ask read and ask cas are skipped: they need a recipe with get");
        return true;
    }

    /* A key of key=new may be read, but not written again. */
    unsigned new_keys = is_read && story->asks != nullptr ? story->asks->new_keys : 0;
    if (key < 1 || key > RAFT_STORY_KEYS + new_keys) {
        return raft_story_fail(story, "key must be 1..%u", RAFT_STORY_KEYS + new_keys);
    }

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        for (uint64_t i = 0; (set >> (id - 1) & 1) != 0 && i < count; i++) {
            if (raft_story_asked(story)->count == RAFT_STORY_REQUESTS) {
                story->is_too_long = true;
                return raft_story_fail(story, "ask can send at most %d requests to a cluster",
                                       RAFT_STORY_REQUESTS);
            }

            if (is_new) {
                key = RAFT_STORY_KEYS + ++story->asks->new_keys;
            }
            send_request(story, id, op, (unsigned)key);
        }
    }
    return true;
}

void raft_story_interject_read(struct raft_story *story, raft_id id, unsigned key)
{
    /* A player repeats the read as a command. */
    if (story->command != nullptr) {
        char line[RAFT_STORY_LINE_MAX];
        raft_text_format(line, sizeof line, "ask n%u read key=%u", id, key);
        story->command(story->player, line);
    }

    raft_sim_trace(story->sim, RAFT_SIM_ANSWERS, id,
                   "has written a file, and gets a read of key %u", key);
    (void)raft_story_asked(story); /* It creates the history. */
    send_request(story, id, RAFT_KV_GET, key);
    raft_story_end_command(story);
}

struct raft_story_asked *raft_story_asked(struct raft_story *story)
{
    if (story->asks == nullptr) {
        story->asks = raft_calloc(1, sizeof *story->asks);
        story->asks->history = raft_history_create(&raft_history_register);
    }
    return &story->asks->asked;
}

void raft_story_asks_finish(struct raft_story *story)
{
    if (story->asks != nullptr) {
        raft_history_destroy(&story->asks->history);
        raft_acked_finish(&story->asks->asked.acked);
        free(story->asks);
        story->asks = nullptr;
    }
}

static struct raft_span write_number(char digits[VALUE_TEXT], uint32_t number)
{
    (void)snprintf(digits, VALUE_TEXT, "%u", number);
    return (struct raft_span){digits, strlen(digits)};
}

static void submit(struct raft_node *node, struct asked_request *request)
{
    char digits[3][VALUE_TEXT];
    uint8_t bytes[3 * VALUE_TEXT];
    struct raft_kv_command command = {.op = RAFT_KV_GET,
                                      .key = write_number(digits[0], request->key)};

    if (!request->is_read) {
        command.op = RAFT_KV_PUT;
        command.value = write_number(digits[1], request->number);
    }
    if (request->expected != 0) {
        command.op = RAFT_KV_CAS;
        command.expected = write_number(digits[2], request->expected);
    }

    struct raft_span encoded = {bytes, raft_kv_encode(&command, bytes, sizeof bytes)};
    (request->is_read ? raft_node_query : raft_node_submit)(node, encoded, on_answer, request);
}

static enum raft_sim_standing find_standing(struct raft_sim *sim, raft_id id)
{
    const struct raft_audit_node *node = raft_sim_process(sim, id)->facts;
    if (node->role != RAFT_ROLE_LEADER) {
        return RAFT_SIM_NO_LEADER;
    }

    for (raft_id other = 1; other <= raft_sim_nodes(sim); other++) {
        const struct raft_audit_node *rival = raft_sim_process(sim, other)->facts;
        if (rival->role == RAFT_ROLE_LEADER && rival->term > node->term) {
            return RAFT_SIM_OLD_LEADER;
        }
    }
    return raft_sim_process(sim, id)->has_committed ? RAFT_SIM_SETTLED_LEADER : RAFT_SIM_NEW_LEADER;
}

/* A node that is down or paused gets nothing, so the request has no effect. */
static void send_request(struct raft_story *story, raft_id id, enum raft_kv_op op, unsigned key)
{
    struct raft_story_asks *asks = story->asks;
    struct raft_sim *sim = raft_story_world(story);
    struct raft_node *node = raft_sim_node_for_request(sim, id);
    struct asked_request *request = &asks->requests[asks->asked.count++];
    *request = (struct asked_request){.asks = asks,
                                      .process = raft_sim_process(sim, id),
                                      .number = asks->asked.count,
                                      .key = key,
                                      .is_read = op == RAFT_KV_GET,
                                      .expected = op == RAFT_KV_CAS ? asks->asked.written[key] : 0,
                                      .acked = asks->asked.acked.count,
                                      .file_writes = sim->file_writes,
                                      .deliveries = sim->deliveries,
                                      .standing = find_standing(sim, id),
                                      .sent = sim->elapsed};

    request->call = ++asks->moment;
    if (key <= RAFT_STORY_KEYS) {
        asks->asked.newest[key] = request->number;
    }
    if (!request->is_read) {
        asks->asked.sent_write = request->number;
    }

    /* A write that no node gets has no effect, so it stays a read without a result. */
    struct raft_history_operation operation = {.call = request->call,
                                               .done = RAFT_HISTORY_NEVER,
                                               .object = key,
                                               .action = RAFT_HISTORY_GET,
                                               .argument = request->is_read ? 0 : request->number,
                                               .expected = request->expected};
    if (!request->is_read && node != nullptr) {
        operation.action = request->expected != 0 ? RAFT_HISTORY_CAS : RAFT_HISTORY_PUT;
    }

    (void)raft_history_add(asks->history, &operation); /* It returns request->number - 1. */
    if (node != nullptr) {
        submit(node, request);
    }
}

static void describe(const struct asked_request *request, char *text, size_t bytes)
{
    if (request->is_read) {
        raft_text_append(text, bytes, "the read of key %u", request->key);
    } else if (request->expected != 0) {
        raft_text_append(text, bytes, "the cas of key %u from %u to %u", request->key,
                         request->expected, request->number);
    } else {
        raft_text_append(text, bytes, "the write of %u to key %u", request->number, request->key);
    }
}

bool raft_story_leads(struct raft_sim *sim, raft_id id)
{
    if (id == 0 || raft_sim_nodes(sim) == 1) {
        return id != 0;
    }

    const struct raft_sim_process *process = raft_sim_process(sim, id);
    /* A user's program (guest) may step down unseen, so it leads only while it sends appends. */
    raft_time recent = 2 * (sim->options.election_timeout + sim->options.heartbeat_interval);
    return process->facts->role == RAFT_ROLE_LEADER &&
           (sim->guest == nullptr || sim->now - process->appended <= recent);
}

/* Counts an error reply, and keeps its text unless that would hide the present leader's error. */
static void count_error(struct raft_story_errors *errors, const struct raft_sim_process *process,
                        struct raft_span text)
{
    bool leads = raft_story_leads(process->sim, process->id);
    errors->count++;
    if (leads || !raft_story_leads(process->sim, errors->leader)) {
        errors->leader = leads ? process->id : 0;
        raft_text_escape(text, errors->last, sizeof errors->last);
    }
}

static bool has_heard(const struct asked_request *request, const struct raft_sim_process *process)
{
    return process->delivery > request->deliveries;
}

/* A commit takes messages to a majority, and the node that answers must hear of it. */
static bool may_be_committed(const struct asked_request *write)
{
    struct raft_sim *sim = write->process->sim;
    if (sim->options.voters == 1) {
        return true;
    }

    uint32_t receivers = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if (has_heard(write, raft_sim_process(sim, id))) {
            receivers++;
        }
    }
    return has_heard(write, write->process) && 2 * receivers > sim->options.voters;
}

/* Records a result: in the newest numbers by key, as text, and in the history. */
static void record_result(struct asked_request *request, const struct raft_kv_result *result,
                          struct raft_history_operation *operation)
{
    struct raft_story_asked *asked = &request->asks->asked;
    uint32_t *newest_by_key = request->is_read ? asked->answered : asked->written;
    asked->has_cas |= request->expected != 0;

    /* A cas that found another value has written nothing. */
    if (request->expected != 0 && result->status != RAFT_KV_OK) {
        operation->status = RAFT_HISTORY_MISMATCH;
        (void)snprintf(request->result, sizeof request->result, "another value");
        return;
    }

    request->process->has_committed |= !request->is_read;
    request->is_unreplicated = !request->is_read && !may_be_committed(request);
    if (!request->is_read && request->number > asked->confirmed_write) {
        asked->confirmed_write = request->number;
    }

    if (request->key <= RAFT_STORY_KEYS && request->number > newest_by_key[request->key]) {
        newest_by_key[request->key] = request->number;
    } else if (request->key > RAFT_STORY_KEYS && !request->is_read) {
        raft_acked_add(&asked->acked, &(struct raft_acked_write){.key = request->key,
                                                                 .value = request->number,
                                                                 .ms = request->answered / 1000,
                                                                 .node = request->process->id});
    }

    if (result->status == RAFT_KV_NOT_FOUND) {
        asked->has_absent = true;
        operation->status = RAFT_HISTORY_ABSENT;
        (void)snprintf(request->result, sizeof request->result, "no such key");
    } else if (request->is_read) {
        raft_text_escape(result->value, request->result, sizeof request->result);
        bool is_number = raft_history_read_value(request->result, &operation->result);
        asked->has_number |= is_number;
        asked->has_text |= !is_number;
    }
}

static bool may_be_stale(const struct asked_request *request)
{
    const struct raft_sim_guest *guest = request->process->sim->guest;
    return request->is_read && guest != nullptr && guest->has_stale_reads;
}

/* Fails the run if a read lacks the one write of its key, which was confirmed before. */
static void check_new_key(const struct asked_request *read, uint64_t value)
{
    struct raft_story_asked *asked = &read->asks->asked;

    /* Only a write that was confirmed before the read was sent must be visible to it. */
    for (size_t i = 0; i < read->acked; i++) {
        struct raft_acked_write *write = &asked->acked.writes[i];
        if (write->key != read->key) {
            continue;
        }

        /* A stale read proves a loss only at a leader that has had time to apply the write. */
        bool is_proof =
            !may_be_stale(read) ||
            (asked->is_settled && raft_story_leads(read->process->sim, read->process->id));
        if (value != write->value && !is_proof) {
            asked->has_missed_write = true;
            continue;
        }

        asked->reread++;
        raft_acked_note(&asked->acked, write, 0, value);
        if (write->state == RAFT_ACKED_LOST) {
            struct raft_sim_clues *clues = &read->process->sim->clues;
            clues->has_lost_write = true;
            clues->has_unreplicated_write |= read->asks->requests[write->value - 1].is_unreplicated;
            raft_sim_fail(read->process->sim, &raft_check_linear,
                          "an acknowledged write is missing: n%u confirmed the only write to key "
                          "%u (value %" PRIu64 ") at %" PRIu64
                          " ms; then n%u answered a read with %s at %" PRIu64 " ms",
                          write->node, read->key, write->value, write->ms, read->process->id,
                          read->result[0] != '\0' ? read->result : "an empty value",
                          read->answered / 1000);
        }
    }
}

static struct raft_history_operation *find_operation(const struct asked_request *request)
{
    return raft_history_at(request->asks->history, request->number - 1);
}

static bool is_result(const struct asked_request *request, const struct raft_kv_result *result)
{
    /* A missing key is a result for a read or a cas. A plain write cannot have it. */
    if (result->status == RAFT_KV_NOT_FOUND) {
        return request->is_read || request->expected != 0;
    }

    return result->status == RAFT_KV_OK ||
           (result->status == RAFT_KV_MISMATCH && request->expected != 0);
}

static struct answer decode_answer(const struct asked_request *request,
                                   enum raft_reply_status status, struct raft_span bytes)
{
    struct answer answer = {
        .name = raft_reply_status_name(status), .result = {.status = RAFT_KV_BAD}, .error = bytes};

    if (status == RAFT_REPLY_UNKNOWN || status == RAFT_REPLY_EXPIRED || status == RAFT_REPLY_CUT) {
        answer.outcome = OUTCOME_UNKNOWN;
    } else if (status != RAFT_REPLY_OK) {
        answer.outcome = OUTCOME_REFUSED;
    } else if (raft_kv_result(bytes, &answer.result) && is_result(request, &answer.result)) {
        answer.outcome = OUTCOME_DONE;
    } else {
        /* An error of the app does not show whether the request had an effect. */
        answer.outcome = OUTCOME_UNKNOWN;
        answer.name = "error";
        answer.error = answer.result.value;
    }
    return answer;
}

/* Records an answer in its request and in the history. */
static void record_answer(struct asked_request *request, const struct answer *answer,
                          struct raft_history_operation *operation)
{
    request->answer = ++request->asks->moment;
    request->answered = request->process->sim->elapsed;
    (void)snprintf(request->result, sizeof request->result, "%s", answer->name);

    switch (answer->outcome) {
    case OUTCOME_DONE:
        /* A stale read fits any order, like one without a result. */
        operation->done = may_be_stale(request) ? RAFT_HISTORY_NEVER : request->answer;
        record_result(request, &answer->result, operation);
        break;
    case OUTCOME_REFUSED: /* It did nothing, so it becomes a read without a result. */
        operation->action = RAFT_HISTORY_GET;
        operation->done = RAFT_HISTORY_NEVER;
        break;
    case OUTCOME_UNKNOWN: /* It may take effect at any later time. */
        operation->done = RAFT_HISTORY_NEVER;
        break;
    }
}

/* Notes what later messages say about a node's replies. */
static void note_reply(const struct asked_request *request, const struct answer *answer)
{
    struct raft_story_asked *asked = &request->asks->asked;
    const struct raft_sim_process *process = request->process;
    if (answer->outcome != OUTCOME_DONE && process->sim->guest != nullptr) {
        count_error(&asked->errors[request->is_read], process, answer->error);
    }

    /* A program that runs alone sends no message that would show its role. */
    if (process->facts->role == RAFT_ROLE_LEADER || raft_sim_nodes(process->sim) == 1) {
        asked->has_leader_answered = true;
    }
}

/* Returns whether a majority has written files since the request, as it must for an entry. */
static bool may_be_stored(const struct asked_request *request)
{
    struct raft_sim *sim = request->process->sim;
    uint32_t writers = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        writers += raft_sim_process(sim, id)->file_writes > request->file_writes;
    }
    return 2 * writers > raft_sim_nodes(sim);
}

/* Keeps the clues of a read, in case its result is wrong. */
static void note_read(const struct asked_request *read, const struct answer *answer)
{
    struct raft_sim *sim = read->process->sim;
    sim->clues.has_unstored_read |= !may_be_stored(read);
    sim->clues.last_read_lacks_key = answer->result.status == RAFT_KV_NOT_FOUND;
    sim->clues.last_reader = read->standing;
    sim->clues.last_reader_has_heard = has_heard(read, read->process);

    /* An old leader that has stepped down meanwhile may have passed the read on. */
    if (read->standing == RAFT_SIM_OLD_LEADER &&
        find_standing(sim, read->process->id) != RAFT_SIM_OLD_LEADER) {
        sim->clues.last_reader = RAFT_SIM_NO_LEADER;
    }
}

static void on_answer(void *context, enum raft_reply_status status, raft_index,
                      struct raft_span bytes)
{
    struct asked_request *request = context;
    struct raft_sim *sim = request->process->sim;

    /* A dead process sends nothing more, so no client would get this answer. */
    if (request->process->dead) {
        return;
    }

    const struct answer answer = decode_answer(request, status, bytes);
    struct raft_history_operation *operation = find_operation(request);
    record_answer(request, &answer, operation);
    if (bytes.bytes > 0) {
        note_reply(request, &answer);
    }

    /* The causes of the first failure are named later. */
    if (answer.outcome == OUTCOME_DONE && request->is_read && raft_sim_failure(sim) == nullptr) {
        note_read(request, &answer);
    }

    char what[64] = "";
    describe(request, what, sizeof what);
    raft_sim_trace(sim, RAFT_SIM_ANSWERS, request->process->id, "answers %s: %s", what,
                   request->result);

    /* After a wipe or an edit has lost data, even a correct Raft may lose a write. */
    if (sim->has_forgotten) {
        return;
    }

    /* Only the result of a read or a cas shows a value. */
    if (answer.outcome == OUTCOME_DONE && (request->is_read || request->expected != 0)) {
        check_new_key(request, operation->result);
        if (!may_be_stale(request)) {
            check_key(request);
        }
    }
}

/* Appends " n1 got the read of key 1", or "; then n1 .." if there is a request before it. */
static void begin_phrase(const struct asked_request *request, const struct asked_request *before,
                         const char *verb, char *text, size_t bytes)
{
    raft_text_append(text, bytes, "%s n%u %s ", before != nullptr ? "; then" : "",
                     request->process->id, verb);
    describe(request, text, bytes);
}

static void describe_answer(const struct asked_request *request, const struct asked_request *before,
                            char *text, size_t bytes)
{
    /* An answer right after its own call continues that phrase: "n1 got .. and answered ..". */
    if (request == before) {
        raft_text_append(text, bytes, " and answered ");
    } else {
        begin_phrase(request, before, "answered", text, bytes);
        raft_text_append(text, bytes, " with ");
    }
    raft_text_append(text, bytes, "%s at %" PRIu64 " ms", request->result,
                     request->answered / 1000);
}

/* Lists the calls and answers of a conflict by their moments, since times in ms may be equal. */
static void describe_conflict(const struct raft_story_asks *asks,
                              const struct raft_history_report *report, char *text, size_t bytes)
{
    uint32_t unlisted = raft_history_unlisted(report);
    uint32_t listed = report->conflict_count - unlisted;
    const struct asked_request *before = nullptr;

    for (uint64_t moment = 1; moment <= asks->moment; moment++) {
        for (uint32_t i = 0; i < listed; i++) {
            const struct asked_request *request = &asks->requests[report->conflict[i]];
            if (request->call == moment) {
                begin_phrase(request, before, "got", text, bytes);
                raft_text_append(text, bytes, " at %" PRIu64 " ms", request->sent / 1000);
                before = request;
            } else if (request->answer == moment) {
                describe_answer(request, before, text, bytes);
                before = request;
            }
        }
    }

    raft_text_append_more(text, bytes, "; ", unlisted);
}

/* Returns the write whose value the read has seen, if a node has refused that write; else nullptr.
 */
static const struct asked_request *find_refused_write(const struct asked_request *read)
{
    /* The value of a write is its number. A wrong node may return any value. */
    uint64_t value = find_operation(read)->result;
    if (value == 0 || value > read->asks->asked.count) {
        return nullptr;
    }

    const struct asked_request *write = &read->asks->requests[value - 1];
    if (write->is_read || write->key != read->key) {
        return nullptr;
    }

    /* In the history, a write is a GET if it was refused, or if no node got it. */
    bool is_refused = write->answer != 0 && find_operation(write)->action == RAFT_HISTORY_GET;
    return is_refused ? write : nullptr;
}

/* Fails the run if the answers for the key are not linearizable; not if the search gives up. */
static void check_key(const struct asked_request *read)
{
    struct raft_history_report report;
    raft_history_search(read->asks->history, read->key, STATES_MAX, &report);
    if (report.verdict != RAFT_HISTORY_ILLEGAL) {
        return;
    }

    struct raft_sim *sim = read->process->sim;
    char text[sizeof sim->audit->failure] = "";
    sim->clues.has_wrong_cas = read->expected != 0;
    describe_conflict(read->asks, &report, text, sizeof text);

    for (uint32_t i = 0; i < report.conflict_count - raft_history_unlisted(&report); i++) {
        const struct asked_request *request = &read->asks->requests[report.conflict[i]];
        sim->clues.has_unreplicated_write |= request->is_unreplicated;
    }

    /* The history has no such write, so the conflict does not show where the value came from. */
    const struct asked_request *write = find_refused_write(read);
    if (write != nullptr) {
        sim->clues.has_read_refused = true;
        raft_text_append(text, sizeof text,
                         "; but n%u had refused the write of %u at %" PRIu64 " ms",
                         write->process->id, write->number, write->answered / 1000);
    }

    raft_sim_fail(sim, &raft_check_linear, "no order of the requests explains these answers:%s",
                  text);
}
