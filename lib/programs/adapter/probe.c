/* SPDX-License-Identifier: MIT
 *
 * Tests whether a user's program still knows its vote after a restart.
 *
 * A running cluster shows a lost vote only if a second candidate of the same term asks just then.
 * So the adapter makes up such a request, the "probe":
 *   1. It remembers the requests for votes that pass (raft_adapter_probe_note()), and saves the one
 *      that gets the program's vote (raft_adapter_probe_keep()).
 *   2. After a restart it sends the saved request in the name of another candidate
 *      (raft_adapter_probe_begin()). A correct program refuses, and nothing changes.
 *   3. If the program grants it, that is a bug. A second probe, for yet another name, shows which
 *      one. If that is granted too, the program votes twice even without a restart. Otherwise it
 *      has probably lost its vote (raft_adapter_probe_take()).
 *
 * No other node gets the answers. They are known by their in_reply_to, which is the probe's msg_id.
 * For a program that sends none, raft_adapter_probe_link() infers it from the receiver.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "adapter/internal.h"
#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "dialect/keys.h"

enum { PROBE_ID = 1000000007 }; /* the first probe; larger than any msg_id of a program */
enum { SECOND_PROBE_ID = PROBE_ID + 1 };
enum { UNCLEAR_ID = PROBE_ID + 2 }; /* marks an answer that may be for a real request */
enum { ANSWER_US = 1000000 };       /* the time for an answer to the second probe */
enum { REQUEST_BYTES = 4096, LONGEST_LOG = 1000000000 };

struct raft_adapter_probe {
    struct request {
        raft_term term; /* 0 = none */
        char line[REQUEST_BYTES];
    } requests[RAFT_NODES_MAX + 1]; /* by candidate: another one may ask before the answer comes */
    char answer[REQUEST_BYTES];     /* the newest vote that the program has granted */
    char saved[2 * REQUEST_BYTES];  /* two lines: the newest granted request, and its answer */
    int64_t saved_id;               /* msg_id of that request; -1 = none */
    raft_term probe_term;           /* the term of the probe that was sent; 0 = none */
    raft_id voted_for;              /* the candidate that has the vote in that term */
    raft_id first_candidate;        /* the candidate of the first probe */
    raft_time granted_at;           /* when the first probe was granted; 0 = it was not */
    raft_time sent_at;              /* of the first probe */
    bool is_open;                   /* its outcome is not known yet */
    raft_id pending_candidate;      /* of the newest probe; 0 after its answer */
    int64_t pending_id;             /* msg_id of that probe, or UNCLEAR_ID */
};

struct raft_adapter_probe *raft_adapter_probe_create(void)
{
    return raft_calloc(1, sizeof(struct raft_adapter_probe));
}

/* The file is in the node's folder, so it is removed with the cluster. */
#define VOTE_FILE "%s/.raftctl-vote"

/* Remembers each candidate's newest request for a vote, and the newest vote that was granted. */
void raft_adapter_probe_note(struct raft_adapter *adapter,
                             const struct raft_program_message *message, struct raft_span line)
{
    struct raft_adapter_probe *probe = adapter->probe;
    struct request *request = &probe->requests[message->from % (RAFT_NODES_MAX + 1)];

    if (message->from == probe->pending_candidate && message->meaning.type != RAFT_MESSAGE_APPEND) {
        /* The real node has sent a message too. An answer without an id may be meant for it. */
        probe->pending_id = UNCLEAR_ID;
    }

    if (message->meaning.type == RAFT_MESSAGE_VOTE && !message->meaning.vote.pre &&
        message->meaning.term >= request->term) {
        (void)snprintf(request->line, sizeof request->line, "%.*s", (int)line.bytes,
                       (const char *)line.data);
        request->term = message->meaning.term;
    } else if (message->meaning.type == RAFT_MESSAGE_VOTE_REPLY &&
               message->meaning.vote_reply.granted && message->from == adapter->id) {
        (void)snprintf(probe->answer, sizeof probe->answer, "%.*s", (int)line.bytes,
                       (const char *)line.data);
    }
}

/* The program has given this vote. Saves the request and its answer for the next process. */
void raft_adapter_probe_keep(struct raft_adapter *adapter, raft_term term, raft_id vote)
{
    struct raft_adapter_probe *probe = adapter->probe;
    char path[PATH_MAX + 16];
    struct request *request = &probe->requests[vote % (RAFT_NODES_MAX + 1)];

    /* A probe needs a vote, and the request that has got this vote. */
    if (vote == 0 || request->term != term) {
        return;
    }

    (void)snprintf(probe->saved, sizeof probe->saved, "%.*s\n%s", (int)strcspn(request->line, "\n"),
                   request->line, vote != adapter->id ? probe->answer : "");
    request->term = 0; /* so that it is saved only once */

    if (adapter->folder == nullptr) {
        return;
    }

    (void)snprintf(path, sizeof path, VOTE_FILE, adapter->folder);
    FILE *file = fopen(path, "we");
    if (file != nullptr) {
        (void)fputs(probe->saved, file);
        (void)fclose(file); /* After an error no probe is sent. */
    }
}

/* Parses the saved request; nullptr = there is none. If the node has a folder, probe->saved is
 * first filled from the file. */
static struct raft_json *read_saved_request(const struct raft_adapter *adapter)
{
    char path[PATH_MAX + 16];
    char why[128];
    char *text = adapter->probe->saved;
    struct raft_json *request = nullptr;

    if (adapter->folder != nullptr) {
        (void)snprintf(path, sizeof path, VOTE_FILE, adapter->folder);
        raft_file_read(path, text, sizeof adapter->probe->saved);
    }

    size_t bytes = strcspn(text, "\n");
    return raft_json_parse(text, bytes, &request, why, sizeof why) == RAFT_OK ? request : nullptr;
}

/* A member that is neither this node nor the candidate; 0 = none. */
static raft_id find_other_member(struct raft_adapter *adapter, raft_id candidate)
{
    const struct raft_config *config = &adapter->options.config;
    for (uint32_t i = 0; i < config->count; i++) {
        raft_id id = config->members[i].id;
        if (id != adapter->id && id != candidate) {
            return id;
        }
    }

    return 0;
}

/* May this field be copied into a probe unchanged? The user's setting program_fields must say
 * "ignore" for it. Also neither its key nor its value may suggest that it names the candidate: a
 * correct program grants the same candidate its vote again. */
static bool is_ignored(const struct raft_adapter *adapter, const struct raft_json *body,
                       const char *key, raft_id candidate)
{
    static const char senders[] = "*cand* *from* *sender* *src* *source* *origin* *node* *peer* "
                                  "*server* *addr* *host* *name* id me who";
    char simple[RAFT_PROGRAM_TYPE_BYTES];

    uint64_t number = (uint64_t)raft_json_integer(body, key, -1);
    uint64_t written = 0;
    if (raft_text_number(raft_json_string(body, key, ""), &written)) {
        number = written;
    }

    raft_program_simplify(key, strlen(key), simple);
    return raft_program_names_has(adapter->names, RAFT_PROGRAM_IGNORE, key) &&
           !raft_program_matches(senders, simple) && number != candidate && number != candidate - 1;
}

static void note_unprobed(struct raft_adapter *adapter, const char *key)
{
    raft_text_escape((struct raft_span){key, strlen(key)}, adapter->unprobed_key,
                     sizeof adapter->unprobed_key);
    if (adapter->host->unread != nullptr) {
        adapter->host->unread(adapter);
    }
}

/* Changes each field that names the candidate `from`, so that it names `to`. A candidateId may be
 * the id minus 1, as in MIT's lab. Returns false if a field is not understood, because it may name
 * the candidate too. A flag that is false names nobody. */
static bool rename_candidate(struct raft_adapter *adapter, struct raft_json *body, raft_id from,
                             raft_id to)
{
    static const enum raft_program_field known[] = {RAFT_PROGRAM_TERM, RAFT_PROGRAM_LAST_LOG_INDEX,
                                                    RAFT_PROGRAM_LAST_LOG_TERM};
    char name[16];
    const char *key = nullptr;

    (void)snprintf(name, sizeof name, "n%u", from);
    for (size_t i = 0; (key = raft_json_key(body, i)) != nullptr; i++) {
        int64_t number = raft_json_integer(body, key, -1);
        char simple[RAFT_PROGRAM_TYPE_BYTES];
        raft_program_simplify(key, strlen(key), simple);

        bool is_false = !raft_json_bool(body, key, true);
        bool is_known = strcmp(key, "msg_id") == 0 || strcmp(key, "type") == 0 || is_false ||
                        is_ignored(adapter, body, key, from);
        for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) {
            is_known =
                is_known || strcmp(key, raft_program_find_key(body, adapter->names, known[k])) == 0;
        }

        if (strcmp(raft_json_string(body, key, ""), name) == 0) {
            raft_json_add_id(body, key, 'n', to);
        } else if (strcmp(simple, "candidateid") == 0 && (number == from || number == from - 1)) {
            raft_json_add_integer(body, key, number - from + to);
        } else if (!is_known) {
            note_unprobed(adapter, key);
            return false;
        }
    }

    return true;
}

/* Turns the request of `from` into one of `other`; false = impossible. The log of this candidate is
 * longer than any real one, so only the earlier vote is a reason to refuse. */
static bool change_request(struct raft_adapter *adapter, struct raft_json *request, raft_id from,
                           raft_id other, int64_t id)
{
    struct raft_json *body = raft_json_get(request, "body");
    if (other == 0 || !rename_candidate(adapter, body, from, other)) {
        return false;
    }

    raft_json_add_id(request, "src", 'n', other);
    raft_json_add_id(request, "dest", 'n', adapter->id);
    raft_json_add_integer(body, "msg_id", id);

    const char *index = raft_program_find_key(body, adapter->names, RAFT_PROGRAM_LAST_LOG_INDEX);
    if (index[0] != 0) {
        raft_json_add_integer(body, index, LONGEST_LOG);
    }
    const char *last = raft_program_find_key(body, adapter->names, RAFT_PROGRAM_LAST_LOG_TERM);
    if (last[0] != 0) {
        raft_json_add_count(body, last, adapter->probe->probe_term);
    }

    return true;
}

/* Adds the saved request and answer to the messages that a verdict can quote as evidence. */
static void add_saved_to_proofs(struct raft_adapter *adapter)
{
    const struct raft_adapter_probe *probe = adapter->probe;
    for (const char *text = probe->saved; *text != 0; text += strspn(text, "\n")) {
        struct raft_program_message message;
        char why[128];
        const struct raft_span line = {text, strcspn(text, "\n")};
        if (raft_program_read(text, line.bytes, adapter->names, &message, why, sizeof why) ==
            RAFT_OK) {
            raft_adapter_remember(adapter, &message, line);
        }
        raft_program_message_finish(&message);
        text += line.bytes;
    }
}

/* Sends a probe with this msg_id in the name of `other`. Returns false if the saved request is not
 * the one that has the vote, or cannot be changed. */
static bool send_probe(struct raft_adapter *adapter, raft_id other, int64_t id)
{
    struct raft_adapter_probe *probe = adapter->probe;
    char name[16];
    struct raft_json *request = read_saved_request(adapter);
    const struct raft_json *body = raft_json_get(request, "body");

    const char *key =
        body != nullptr ? raft_program_find_key(body, adapter->names, RAFT_PROGRAM_TERM) : "";
    (void)snprintf(name, sizeof name, "n%u", probe->voted_for);
    probe->saved_id = raft_program_read_number(body, "msg_id");

    bool is_sendable = raft_json_integer(body, key, -1) == (int64_t)probe->probe_term &&
                       strcmp(raft_json_string(request, "src", ""), name) == 0 &&
                       change_request(adapter, request, probe->voted_for, other, id);

    /* With a folder, the saved lines come from an earlier adapter, whose proofs are gone. */
    if (is_sendable && id == PROBE_ID && adapter->folder != nullptr) {
        add_saved_to_proofs(adapter);
    }

    if (is_sendable) {
        char *text = raft_json_text(request);
        const struct raft_span line = {text, strlen(text)};
        raft_adapter_remember(
            adapter, &(struct raft_program_message){.from = other, .id = id, .reply_to = -1}, line);
        (void)adapter->host->write(adapter, line); /* It fits. */
        free(text);

        probe->pending_candidate = other;
        probe->pending_id = id;
    }

    raft_json_free(&request);
    return is_sendable;
}

void raft_adapter_probe_begin(struct raft_adapter *adapter, raft_term term, raft_id vote)
{
    struct raft_adapter_probe *probe = adapter->probe;
    probe->probe_term = term;
    probe->voted_for = vote;
    probe->granted_at = 0;
    probe->sent_at = adapter->now;
    probe->is_open = true;
    probe->pending_candidate = 0;

    probe->first_candidate = find_other_member(adapter, vote);
    if (vote == 0 || !send_probe(adapter, probe->first_candidate, PROBE_ID)) {
        probe->probe_term = 0;
    }
}

/* Reports that the first probe was granted. `answer` is the reply to the second probe, or nullptr.
 */
static void report_granted_probe(struct raft_adapter *adapter,
                                 const struct raft_program_message *answer)
{
    struct raft_adapter_probe *probe = adapter->probe;
    char text[256];
    char voted_for[16] = "itself";

    if (probe->voted_for != adapter->id) {
        (void)snprintf(voted_for, sizeof voted_for, "n%u", probe->voted_for);
    }

    raft_id second_candidate = find_other_member(adapter, probe->first_candidate);
    struct raft_program_verdict verdict = {RAFT_PROGRAM_RULE_VOTE_KEPT,
                                           probe->probe_term,
                                           {{probe->first_candidate, PROBE_ID},
                                            {second_candidate, SECOND_PROBE_ID},
                                            {probe->voted_for, probe->saved_id}}};

    if (answer != nullptr && answer->meaning.vote_reply.granted) {
        verdict.rule = RAFT_PROGRAM_RULE_ONE_VOTE;
        (void)snprintf(text, sizeof text,
                       "n%u voted twice in term %llu: for n%u and for n%u (raftctl made up both "
                       "requests)",
                       adapter->id, (unsigned long long)probe->probe_term, probe->first_candidate,
                       second_candidate);
    } else {
        (void)snprintf(
            text, sizeof text,
            "n%u forgot its vote for %s in term %llu, or checks it wrongly: after a restart it "
            "granted another vote in that term, for n%u (raftctl made up this request)",
            adapter->id, voted_for, (unsigned long long)probe->probe_term, probe->first_candidate);
    }

    adapter->host->broken(adapter, &verdict, text);
    probe->probe_term = 0;
}

/* Sets reply_to in a vote reply that has none, if it is addressed to the probe's candidate. */
void raft_adapter_probe_link(struct raft_adapter *adapter, struct raft_program_message *message)
{
    struct raft_adapter_probe *probe = adapter->probe;
    if (message->meaning.type == RAFT_MESSAGE_VOTE_REPLY && message->reply_to < 0 &&
        probe->pending_candidate != 0 && message->to == probe->pending_candidate) {
        message->reply_to = probe->pending_id;
    }

    if (message->reply_to == probe->pending_id) {
        probe->pending_candidate = 0;
    }
}

/* A vote is probed when the program has answered, or has gone on for a while without an answer:
 * some programs refuse by silence. */
static void count_probe(struct raft_adapter *adapter, const struct raft_program_message *message)
{
    struct raft_adapter_probe *probe = adapter->probe;
    bool is_answer = message->reply_to == PROBE_ID || message->reply_to == UNCLEAR_ID;
    if (!probe->is_open || (!is_answer && adapter->now <= probe->sent_at + ANSWER_US)) {
        return;
    }

    probe->is_open = false;

    /* An answer that is not understood, or may be for a real request, has tested nothing. */
    bool is_read = message->reply_to == PROBE_ID &&
                   message->meaning.type == RAFT_MESSAGE_VOTE_REPLY &&
                   (message->missing & RAFT_PROGRAM_BIT(VOTE_GRANTED)) == 0;
    if (is_read || !is_answer) {
        adapter->host->count(adapter, RAFT_SITUATION_VOTE_PROBED);
    }
}

/* Judges the answers to the probes. Returns true for such an answer, which no node may get. */
bool raft_adapter_probe_take(struct raft_adapter *adapter,
                             const struct raft_program_message *message)
{
    struct raft_adapter_probe *probe = adapter->probe;
    bool is_answer = message->reply_to >= PROBE_ID && message->reply_to <= UNCLEAR_ID;
    bool is_vote = message->meaning.type == RAFT_MESSAGE_VOTE_REPLY;

    /* No probe is under way, but a late answer to one must still not reach a node. */
    if (probe->probe_term == 0) {
        return is_answer;
    }

    count_probe(adapter, message);

    /* If the first probe is granted, the report waits for the answer to the second one, or for its
     * time limit. That answer decides which rule is broken. */
    if (message->reply_to == PROBE_ID && is_vote && message->meaning.vote_reply.granted) {
        probe->granted_at = adapter->now;
        if (!send_probe(adapter, find_other_member(adapter, probe->first_candidate),
                        SECOND_PROBE_ID)) {
            report_granted_probe(adapter, nullptr);
        }
    } else if (probe->granted_at != 0 &&
               (is_answer || adapter->now > probe->granted_at + ANSWER_US)) {
        report_granted_probe(adapter,
                             message->reply_to == SECOND_PROBE_ID && is_vote ? message : nullptr);
    }

    return is_answer;
}
