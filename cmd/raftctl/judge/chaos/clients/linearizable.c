/* SPDX-License-Identifier: MIT
 *
 * Chooses the requests of chaos's clients, records the answers, and checks them key by key.
 *
 * Time is counted in "moments": one for each call and each answer. A write uses the moment of its
 * call as its value, so each value is unique; 0 means no value. The `facts` of a request are its
 * operation as the checker sees it (history/history.h); its `object` is the number of the key.
 *
 * Writes go to the KEYS_AT_ONCE "current" keys. After REQUESTS_PER_KEY_SET requests the next keys
 * become current, so the history of each key stays short. The newest keys are kept in a ring.
 *
 * After a fault the caller "demands" proof that the cluster works: a put, a read of each key that
 * has a value, and a successful cas if one has ever succeeded. The fields write_after,
 * reread_after and cas_after hold the moment after which such a request must begin; 0 = none is
 * demanded. A key is "due" while its read is demanded.
 */
#include "chaos/clients/linearizable.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/text.h"
#include "command/command.h"

enum {
    KEYS_AT_ONCE = 3,
    REQUESTS_PER_KEY_SET = 100 * KEYS_AT_ONCE, /* then the next keys are written */
    DICE_OF_FAILING_CAS = 10,
    LINES_BYTES = 3000,
    REFUSED_MAX = 1000, /* a key with this many requests stores no more refused ones */
    STATES_MAX = 200000 /* limits the search for a valid order; the clients wait meanwhile */
};

const struct raft_view_rule chaos_wrong_answers = {
    .words = "each request takes effect once, at one moment between its call and its response "
             "(linearizability, section 8)"};

/* Picks a random key that has a value, or with is_due a due key. Returns nullptr if there is none.
 */
static struct chaos_key *pick_old_key(struct chaos_answers *answers, bool is_due)
{
    struct chaos_key *found = nullptr;
    uint64_t count = 0;
    for (struct chaos_key *key = answers->keys; key < answers->keys + CHAOS_KEYS; key++) {
        bool fits = is_due ? key->reread_after != 0 : key->value != 0;
        if (fits && raft_random_below(&answers->random, ++count) == 0) { /* a uniform choice */
            found = key;
        }
    }
    return found;
}

/* Picks a current key. If its place in the ring has an older key, that one is forgotten. */
static struct chaos_key *pick_current_key(struct chaos_answers *answers)
{
    uint64_t number = answers->first_key + raft_random_below(&answers->random, KEYS_AT_ONCE) +
                      answers->recorded / REQUESTS_PER_KEY_SET * KEYS_AT_ONCE;
    struct chaos_key *key = &answers->keys[number % CHAOS_KEYS];

    if (key->number != number) {
        free(key->requests);
        *key = (struct chaos_key){.number = number};
    }
    return key;
}

/* Would the next current keys take the place of a due key in the ring? */
static bool would_evict_due_key(const struct chaos_answers *answers)
{
    uint64_t next =
        answers->first_key + (answers->recorded / REQUESTS_PER_KEY_SET + 1) * KEYS_AT_ONCE;
    bool is_due = false;
    for (uint32_t i = 0; i < KEYS_AT_ONCE; i++) {
        is_due |= answers->keys[(next + i) % CHAOS_KEYS].reread_after != 0;
    }
    return is_due;
}

/* Of ten requests, one reads any key with a value, and five read a due key. Returns nullptr for the
 * other ones, and if there is no such key. */
static struct chaos_key *pick_key_to_read(struct chaos_answers *answers, uint64_t dice)
{
    if (dice == 0) {
        return pick_old_key(answers, false);
    }
    return dice <= 5 ? pick_old_key(answers, true) : nullptr;
}

static bool may_send_cas(const struct chaos_answers *answers, const struct chaos_key *key)
{
    if (key->value == 0 || answers->lacks_cas) {
        return false;
    }

    /* A program need not have a cas. */
    return answers->succeeded[RAFT_HISTORY_CAS] > 0 || answers->cas_failed < CHAOS_CAS_MAX;
}

/* Of ten requests for a current key, two are cas, four put and four get. */
static enum raft_history_action choose_action(const struct chaos_answers *answers,
                                              const struct chaos_key *key, uint64_t dice)
{
    bool is_demanded = answers->write_after != 0 || answers->cas_after != 0;
    if (answers->avoids_overwrites && key->value != 0 && !is_demanded) {
        return RAFT_HISTORY_GET;
    }

    /* Concurrent writes make a cas fail. So while only a cas is demanded, two puts become cas. */
    bool needs_only_cas = answers->cas_after != 0 && answers->write_after == 0;
    uint64_t cas_share = needs_only_cas ? 4 : 2;

    if ((dice < cas_share || dice == DICE_OF_FAILING_CAS) && may_send_cas(answers, key)) {
        return RAFT_HISTORY_CAS;
    }
    return dice < 6 ? RAFT_HISTORY_PUT : RAFT_HISTORY_GET;
}

static struct raft_history_operation choose_operation(struct chaos_answers *answers)
{
    /* After a cas has succeeded, the dice has an eleventh side: a cas that must fail. */
    uint64_t sides = answers->succeeded[RAFT_HISTORY_CAS] > 0 ? 11 : 10;
    uint64_t key_dice = raft_random_below(&answers->random, 10);
    uint64_t action_dice = raft_random_below(&answers->random, sides);

    struct raft_history_operation operation = {
        .action = RAFT_HISTORY_GET, .call = ++answers->moment, .done = RAFT_HISTORY_NEVER};
    struct chaos_key *key = pick_key_to_read(answers, key_dice);
    if (answers->writes_first && answers->write_after != 0) {
        key = pick_current_key(answers);
        operation.action = RAFT_HISTORY_PUT;
    } else if (key == nullptr) {
        key = pick_current_key(answers);
        operation.action = choose_action(answers, key, action_dice);
    }
    operation.object = key->number;

    /* Credits are counted from the first balance, so that must be read first. */
    if (answers->app == APP_BANK && !answers->bank.is_known) {
        operation.action = RAFT_HISTORY_GET;
    }

    if (operation.action != RAFT_HISTORY_GET) {
        operation.argument = operation.call; /* a unique value */
    }
    if (operation.action == RAFT_HISTORY_CAS) {
        operation.expected = action_dice == DICE_OF_FAILING_CAS ? CHAOS_NO_VALUE : key->value;
    }
    return operation;
}

struct raft_history_operation chaos_answers_begin(struct chaos_answers *answers, uint32_t client,
                                                  raft_id node, uint64_t ms)
{
    const struct raft_history_operation operation = choose_operation(answers);
    answers->open[client] = (struct client_request){
        .facts = operation, .node = node, .app = answers->app, .begin_ms = ms};

    if (answers->app == APP_BANK) {
        answers->open[client].least_balance =
            chaos_bank_begin(&answers->bank, operation.argument != 0);
    }
    return operation;
}

/* Stores the value that an executed request has shown, and clears the demands that it meets. A
 * demanded put then demands a read of its key. */
static void note_success(struct chaos_answers *answers, struct chaos_key *key,
                         const struct raft_history_operation *operation)
{
    uint64_t value = operation->argument != 0 ? operation->argument : operation->result;
    if (value != 0 && value != RAFT_HISTORY_FOREIGN) {
        key->value = value;
    }

    /* A request meets a demand only if it began after the demand. */
    if (operation->action == RAFT_HISTORY_GET && key->reread_after != 0 &&
        operation->call > key->reread_after) {
        key->reread_after = 0;
    }

    if (operation->action == RAFT_HISTORY_PUT && answers->write_after != 0 &&
        operation->call > answers->write_after) {
        answers->write_after = 0;
        key->reread_after = operation->done;
    }

    /* Only a successful cas proves progress: a node can refuse one without writing to its log. */
    if (operation->action == RAFT_HISTORY_CAS && operation->call > answers->cas_after) {
        answers->cas_after = 0;
    }
}

/* Whether a cas that ends now must find its expected value: its write was confirmed before, and
 * each other write was refused, or confirmed before that one began. The search for an order does
 * not get a failed cas: any write with an unknown outcome may explain it, so it would try them all.
 */
static bool had_expected_value(const struct chaos_answers *answers, const struct chaos_key *key,
                               const struct raft_history_operation *cas)
{
    /* The loop covers the recorded requests of the key, and then the open one of each client. */
    bool is_confirmed = false;
    for (uint32_t i = 0; i < key->count + CHAOS_CLIENTS_MAX; i++) {
        const struct client_request *request =
            i < key->count ? &key->requests[i] : &answers->open[i - key->count];
        const struct raft_history_operation *other = &request->facts;
        if (other->object != key->number || other->argument == 0 || request->is_refused) {
            continue;
        }

        if (other->argument == cas->expected) {
            is_confirmed = other->done < cas->call;
        } else if (other->done > cas->expected) { /* A value is the moment of its call. */
            return false;
        }
    }
    return is_confirmed;
}

/* Puts the outcome into the request, and counts it. Returns whether it was executed. */
static bool read_outcome(struct chaos_answers *answers, struct client_request *request,
                         const struct raft_client_answer *answer)
{
    struct raft_history_operation *operation = &request->facts;
    request->doubts_errors = answers->trusts_refusals;
    request->doubts_text = answers->lacks_status;
    bool is_done = client_request_read(request, answer);
    if (request->is_doubted) {
        answers->doubted = *request;
    }

    if (is_done) {
        operation->done = ++answers->moment;
        operation->order = answers->app == APP_QUEUE ? answer->index : 0;
        answers->succeeded[operation->action]++;
        return true;
    }

    /* A refusal such as "not leader" is no failed cas: the node has not tried it. */
    bool is_tried = answer->outcome == RAFT_CLIENT_OK || answer->outcome == RAFT_CLIENT_UNKNOWN;
    if (operation->action == RAFT_HISTORY_CAS && is_tried) {
        answers->cas_failed++;
    }
    return false;
}

/* Adds a request that has ended to the history of its key. */
static void record_request(struct chaos_answers *answers, struct chaos_key *key,
                           struct client_request *request)
{
    const struct raft_history_operation *operation = &request->facts;
    if (operation->status == RAFT_HISTORY_MISMATCH && !answers->trusts_refusals) {
        request->is_wrongly_refused = had_expected_value(answers, key, operation);
    }

    /* The search leaves out refused requests, so a read that may be stale counts as refused. */
    if (answers->has_stale_reads && operation->action == RAFT_HISTORY_GET) {
        request->is_refused = true;
    }

    /* A refused write is still kept: if a read returns its value, describe_conflict() lists it. */
    if (!request->is_refused || (operation->argument != 0 && key->count < REFUSED_MAX)) {
        key->requests = raft_array_reserve(key->requests, &key->capacity, (size_t)key->count + 1,
                                           sizeof *request);
        key->requests[key->count++] = *request;
    }
    key->is_changed = true;

    /* `recorded` chooses the current keys. It stands still while it could evict a due key. */
    if (!request->is_refused && !would_evict_due_key(answers)) {
        answers->recorded++;
    }
}

bool chaos_answers_end(struct chaos_answers *answers, uint32_t client,
                       const struct raft_client_answer *answer, uint64_t ms)
{
    struct client_request request = answers->open[client];
    const struct raft_history_operation *operation = &request.facts;
    answers->open[client].facts.object = 0; /* The client has no open request any more. */

    request.end_ms = ms;
    bool is_done = read_outcome(answers, &request, answer);

    /* Only the first wrong balance is reported, so wrong_ms must stay at its time. */
    if (answers->app == APP_BANK && answers->bank.wrong[0] == 0) {
        chaos_bank_end(&answers->bank, operation->argument != 0, request.least_balance, answer);
        answers->wrong_ms = ms;
    }

    /* A newer key may have taken its place in the ring. */
    struct chaos_key *key = &answers->keys[operation->object % CHAOS_KEYS];
    if (key->number != operation->object) {
        return is_done;
    }

    if (is_done) {
        note_success(answers, key, operation);
    }
    record_request(answers, key, &request);
    return is_done;
}

void chaos_answers_seal(struct chaos_answers *answers)
{
    /* Skips to the next set of keys, so that the present ones are not written again. */
    answers->recorded += REQUESTS_PER_KEY_SET - answers->recorded % REQUESTS_PER_KEY_SET;
}

void chaos_answers_demand_write(struct chaos_answers *answers)
{
    answers->write_after = ++answers->moment;
    answers->writes_first = true;
}

void chaos_answers_demand(struct chaos_answers *answers)
{
    answers->write_after = ++answers->moment;
    answers->cas_after = answers->succeeded[RAFT_HISTORY_CAS] > 0 ? answers->moment : 0;
    for (struct chaos_key *key = answers->keys; key < answers->keys + CHAOS_KEYS; key++) {
        key->reread_after = key->value != 0 ? answers->moment : 0;
        key->read_error[0] = 0;
    }
}

uint32_t chaos_answers_missing(const struct chaos_answers *answers)
{
    uint32_t count = answers->write_after != 0 ? 2 : 0; /* the write, and a read of its key */
    if (answers->cas_after != 0) {
        count++;
    }
    for (uint32_t i = 0; i < CHAOS_KEYS; i++) {
        if (answers->keys[i].reread_after != 0) {
            count++;
        }
    }
    return count;
}

static void add_request(const struct client_request *request, struct raft_json *list, char *lines)
{
    const struct raft_history_operation *operation = &request->facts;
    const char *verb = raft_history_action_name(operation->action);
    struct raft_json *json = raft_json_add_object(list, nullptr);
    raft_json_add_count(json, "begin_ms", request->begin_ms);
    raft_json_add_count(json, "end_ms", request->end_ms);
    raft_json_add_id(json, "node", 'n', request->node);
    raft_json_add_string(json, "verb", verb);
    raft_json_add_known(json, "expected", operation->expected != 0, (int64_t)operation->expected);
    raft_json_add_known(json, "value", operation->argument != 0, (int64_t)operation->argument);
    raft_json_add_string(json, "answer", request->result);

    client_request_print(request, lines, LINES_BYTES);
    if (operation->expected == CHAOS_NO_VALUE) {
        append(lines, LINES_BYTES, " (the key never had the expected value)");
    } else if (request->is_wrongly_refused) {
        append(lines, LINES_BYTES, " (but no accepted write had changed the value)");
    }
}

/* Takes the requests in conflict in the order of their ends. */
static void add_to_conflict(struct chaos_conflict *conflict, const struct client_request *request)
{
    const struct raft_history_operation *facts = &request->facts;
    bool is_wrong_cas = request->is_wrongly_refused || facts->expected == CHAOS_NO_VALUE;
    conflict->begin_ms = MIN(conflict->begin_ms, request->begin_ms);
    conflict->lacks_key |= facts->status == RAFT_HISTORY_ABSENT;
    conflict->has_wrong_cas |= is_wrong_cas;
    conflict->has_refused_write |= request->is_refused && !is_wrong_cas;

    /* A value that no client has written is wrong, but not stale. */
    if (facts->action == RAFT_HISTORY_GET && facts->result != RAFT_HISTORY_FOREIGN &&
        facts->call >= conflict->read.facts.call) {
        conflict->read = *request;
    }
}

/* Returns when the last write of a key began that was acknowledged before this read. */
static uint64_t find_last_write_ms(const struct chaos_key *key, const struct client_request *read)
{
    uint64_t ms = 0;
    for (uint32_t i = 0; i < key->count; i++) {
        const struct client_request *write = &key->requests[i];
        if (write->facts.argument != 0 && !write->is_refused &&
            write->facts.done < read->facts.call) {
            ms = MAX(ms, write->begin_ms);
        }
    }
    return ms;
}

/* Lists the requests in conflict, and the writes whose values they have seen. If the conflict is
 * too long to list, these writes are left out: they may be among the unlisted requests. */
static struct raft_json *describe_conflict(struct chaos_answers *answers,
                                           const struct chaos_key *key,
                                           struct raft_history *history,
                                           const struct raft_history_report *report, char *text,
                                           size_t bytes)
{
    struct raft_json *json = raft_json_object();
    char lines[LINES_BYTES] = "";
    struct chaos_conflict conflict = {.begin_ms = UINT64_MAX};
    uint32_t unlisted = raft_history_unlisted(report);

    raft_json_add_count(json, "key", key->number);
    raft_json_add_count(json, "requests_unlisted", unlisted);

    struct raft_json *list = raft_json_add_array(json, "requests");
    for (uint32_t i = 0; i < key->count; i++) {
        uint64_t call = key->requests[i].facts.call; /* A write has it as its value. */
        bool is_listed = false;
        for (uint32_t j = 0; j < report->conflict_count && j < RAFT_HISTORY_CONFLICT_MAX; j++) {
            const struct raft_history_operation *at = raft_history_at(history, report->conflict[j]);
            is_listed |=
                at->call == call || (unlisted == 0 && (at->result == call || at->expected == call));
        }

        if (is_listed) {
            const struct client_request *request = &key->requests[i];
            bool is_answered = request->facts.done != RAFT_HISTORY_NEVER || request->is_refused;
            if (is_answered) {
                answers->wrong_ms = request->end_ms;
            }

            add_to_conflict(&conflict, request);
            add_request(request, list, lines);
        }
    }

    conflict.write_ms = MAX(conflict.begin_ms, find_last_write_ms(key, &conflict.read));
    answers->conflict = conflict;

    raft_text_mark_cut(lines, sizeof lines);
    (void)snprintf(text, bytes, "wrong answers for %s%" PRIu64 ": no order explains them%s",
                   answers->app == APP_QUEUE ? "the topic chaos-" : "key ", key->number, lines);
    raft_text_append_more(text, bytes, "\n", unlisted);
    return json;
}

/* The history has the recorded requests, and those that are still open: they may have taken effect
 * already. */
static struct raft_history *make_history(const struct chaos_answers *answers,
                                         const struct chaos_key *key)
{
    bool is_queue = answers->app == APP_QUEUE;
    struct raft_history *history =
        raft_history_create(is_queue ? &raft_history_queue : &raft_history_register);

    for (uint32_t i = 0; i < key->count + CHAOS_CLIENTS_MAX; i++) {
        const struct client_request *request =
            i < key->count ? &key->requests[i] : &answers->open[i - key->count];
        struct raft_history_operation facts = request->facts;
        if (is_queue) {
            facts.action = facts.action == RAFT_HISTORY_GET ? RAFT_HISTORY_POP : RAFT_HISTORY_PUSH;
        }

        if (facts.object == key->number && !request->is_refused) {
            (void)raft_history_add(history, &facts);
        }
    }
    return history;
}

/* Checks each changed key, up to the first wrong one. */
struct raft_json *chaos_answers_judge(struct chaos_answers *answers, char *text, size_t bytes)
{
    struct raft_json *wrong = nullptr;
    if (answers->bank.wrong[0] != 0) {
        (void)snprintf(text, bytes, "%s", answers->bank.wrong);
        wrong = raft_json_object();
        raft_json_add_string(wrong, "balance", text);
    }

    for (struct chaos_key *key = answers->keys; key < answers->keys + CHAOS_KEYS; key++) {
        /* The answers of a bank are checked by counting (bank.h), and not key by key. */
        if (wrong != nullptr || !key->is_changed || answers->app == APP_BANK) {
            continue;
        }

        struct raft_history *history = make_history(answers, key);
        struct raft_history_report report;
        raft_history_check(history, STATES_MAX, &report);

        /* The search gets no failed cas, so one that was wrongly refused is a conflict by
         * itself. */
        for (uint32_t i = 0; i < key->count && report.verdict != RAFT_HISTORY_ILLEGAL; i++) {
            if (key->requests[i].is_wrongly_refused) {
                report = (struct raft_history_report){
                    .verdict = RAFT_HISTORY_ILLEGAL,
                    .conflict = {raft_history_add(history, &key->requests[i].facts)},
                    .conflict_count = 1};
            }
        }

        key->is_changed = false;
        if (report.verdict == RAFT_HISTORY_UNDECIDED) {
            answers->undecided = raft_history_cause(&report);
        } else if (report.verdict == RAFT_HISTORY_ILLEGAL) {
            wrong = describe_conflict(answers, key, history, &report, text, bytes);
        }
        raft_history_destroy(&history);
    }
    return wrong;
}

void chaos_answers_finish(struct chaos_answers *answers)
{
    for (uint32_t i = 0; i < CHAOS_KEYS; i++) {
        free(answers->keys[i].requests);
    }
}
