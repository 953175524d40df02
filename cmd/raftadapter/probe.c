/* SPDX-License-Identifier: MIT */
#include "probe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "adapter.h"
#include "base/file.h"
#include "program/meaning.h"

enum { PROBE_ID = 1000000007 }; /* larger than any msg_id of a program */

static struct {
    struct raft_json *request; /* the newest vote request */
    raft_term term;
    raft_id candidate;
    raft_term asked; /* the term of the probe that was sent; 0 = none */
    raft_id voted;   /* the candidate that has the vote in that term */
} probe;

/* The file is in the node's folder, so it is removed with the cluster. */
static void name_file(char *path, size_t bytes)
{
    (void)snprintf(path, bytes, "%s/.raftctl-vote", adapter.folder);
}

void probe_note(const struct raft_program_message *message)
{
    if (message->meaning.type != RAFT_MESSAGE_VOTE || message->meaning.vote.pre) {
        return;
    }
    char *text = raft_json_text(message->json);
    char why[128];
    raft_json_free(&probe.request);
    if (raft_json_parse(text, strlen(text), &probe.request, why, sizeof why) == RAFT_OK) {
        probe.term = message->meaning.term;
        probe.candidate = message->from;
    }
    free(text);
}

void probe_keep(raft_term term, raft_id vote)
{
    char path[PATH_MAX + 16];
    if (probe.request == NULL || probe.term != term || probe.candidate != vote) {
        return;
    }
    name_file(path, sizeof path);
    FILE *file = fopen(path, "we");
    if (file != NULL) {
        raft_json_print(probe.request, file, false);
        (void)fclose(file); /* After an error no probe is sent. */
    }
    raft_json_free(&probe.request);
}

static struct raft_json *read_file(void)
{
    char path[PATH_MAX + 16];
    char text[4096];
    char why[128];
    struct raft_json *request = NULL;
    name_file(path, sizeof path);
    size_t bytes = raft_file_read(path, text, sizeof text);
    if (raft_json_parse(text, bytes, &request, why, sizeof why) != RAFT_OK) {
        raft_json_free(&request);
    }
    return request;
}

/* A member that is neither this node nor the candidate; 0 = none. */
static raft_id find_other(raft_id candidate)
{
    const struct raft_config *config = &adapter.options.config;
    for (uint32_t i = 0; i < config->count; i++) {
        raft_id id = config->members[i].id;
        if (id != adapter.id && id != candidate) {
            return id;
        }
    }
    return 0;
}

/* Replaces each value `from` by `to`. Returns false if there is none. */
static bool rename_node(struct raft_json *object, const char *from, const char *to)
{
    bool found = false;
    for (size_t i = 0; raft_json_key(object, i) != NULL; i++) {
        const char *key = raft_json_key(object, i);
        if (strcmp(raft_json_string(object, key, ""), from) == 0) {
            raft_json_add_string(object, key, to);
            found = true;
        }
    }
    return found;
}

/* Does the request have an integer field that Raft does not define? It may name the candidate: the
 * nodes of MIT's lab have numbers as names. */
static bool has_own_number(const struct raft_json *body)
{
    static const enum raft_program_field known[] = {RAFT_PROGRAM_TERM, RAFT_PROGRAM_LAST_LOG_INDEX,
                                                    RAFT_PROGRAM_LAST_LOG_TERM};
    const char *key = NULL;
    for (size_t i = 0; (key = raft_json_key(body, i)) != NULL; i++) {
        bool is_known = strcmp(key, "msg_id") == 0;
        for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) {
            is_known =
                is_known || strcmp(key, raft_program_find_key(body, &adapter.names, known[k])) == 0;
        }
        if (!is_known && raft_json_kind(raft_json_get(body, key)) == RAFT_JSON_INTEGER) {
            return true;
        }
    }
    return false;
}

/* The log of the new candidate is longer than any, so only the vote is a reason to refuse. Returns
 * false if the request may still name the old candidate. */
static bool change_request(struct raft_json *request, raft_id other, raft_term term)
{
    struct raft_json *body = raft_json_get(request, "body");
    char from[RAFT_PROGRAM_NAME_BYTES];
    char name[16];
    (void)snprintf(from, sizeof from, "%s", raft_json_string(request, "src", ""));
    (void)snprintf(name, sizeof name, "n%u", other);
    if (!rename_node(body, from, name) && has_own_number(body)) {
        return false;
    }
    raft_json_add_string(request, "src", name);
    raft_json_add_id(request, "dest", 'n', adapter.id);
    raft_json_add_integer(body, "msg_id", PROBE_ID);
    const char *index = raft_program_find_key(body, &adapter.names, RAFT_PROGRAM_LAST_LOG_INDEX);
    if (index[0] != 0) {
        raft_json_add_integer(body, index, 1000000000);
    }
    const char *last = raft_program_find_key(body, &adapter.names, RAFT_PROGRAM_LAST_LOG_TERM);
    if (last[0] != 0) {
        raft_json_add_count(body, last, term);
    }
    return true;
}

void probe_begin(raft_term term, raft_id vote)
{
    struct raft_json *request = vote != 0 ? read_file() : NULL;
    const struct raft_json *body = raft_json_get(request, "body");
    const char *key =
        body != NULL ? raft_program_find_key(body, &adapter.names, RAFT_PROGRAM_TERM) : "";
    raft_id other = find_other(vote);
    if (other != 0 && raft_json_integer(body, key, -1) == (int64_t)term &&
        change_request(request, other, term)) {
        char *text = raft_json_text(request);
        probe.asked = term;
        probe.voted = vote;
        (void)lines_write(&adapter.lines, (struct raft_span){text, strlen(text)}); /* It fits. */
        free(text);
    }
    raft_json_free(&request);
}

bool probe_take(const struct raft_program_message *message)
{
    char text[RAFT_SHM_DETAIL];
    if (probe.asked == 0 || message->reply_to != PROBE_ID) {
        return false;
    }
    if (message->meaning.type == RAFT_MESSAGE_VOTE_REPLY && message->meaning.vote_reply.granted) {
        (void)snprintf(
            text, sizeof text,
            "n%u forgot its vote for n%u in term %llu when it was restarted: write it to "
            "a file first",
            adapter.id, probe.voted, (unsigned long long)probe.asked);
        const struct raft_program_verdict verdict = {
            RAFT_PROGRAM_RULE_VOTE_KEPT, probe.asked, {{message->to, PROBE_ID}}, .way = 2};
        adapter_tell_broken(NULL, &verdict, text);
    }
    probe.asked = 0;
    return true;
}
