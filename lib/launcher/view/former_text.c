/* SPDX-License-Identifier: MIT */
/* Words events as version 0.9 did. */
#include "view/former_text.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "raft/effect.h"
#include "raft/known.h"
#include "raft/vote_refusal.h"
#include "shm/timers.h"

#define SAY(...) raft_text_format(text, RAFT_SHM_SENTENCE, __VA_ARGS__)

static void reword_vote(const struct raft_shm_event *event, char text[RAFT_SHM_SENTENCE])
{
    uint64_t code = event->trace.code;
    raft_id peer = (raft_id)event->trace.peer;
    bool is_pre = event->trace.is_pre != 0;
    const char *pre = is_pre ? "pre-" : "";

    if (code == RAFT_TRACE_VOTE_GRANTED && is_pre) {
        SAY("pre-vote granted to n%u in term %" PRIu64, peer, event->trace.term);
    } else if (code == RAFT_TRACE_VOTE_REFUSED && raft_refusal_has_reason(event->trace.refusal)) {
        SAY("%svote refused to n%u: %s", pre, peer,
            raft_vote_reason_text((enum raft_vote_reason)raft_shm_vote_reason(event)));
    } else if (code == RAFT_TRACE_VOTE_DENIED && event->trace.term == 0 && !is_pre) {
        SAY("vote denied by n%u", peer);
    } else if (code == RAFT_TRACE_VOTE_DENIED) {
        SAY("%svote denied by n%u of term %" PRIu64, pre, peer, event->trace.term);
    }
}

static void reword_replication(const struct raft_shm_event *event, char text[RAFT_SHM_SENTENCE])
{
    uint64_t code = event->trace.code;
    raft_id peer = (raft_id)event->trace.peer;
    uint64_t a = event->trace.first;
    uint64_t b = event->trace.second;

    if (code == RAFT_TRACE_APPEND_REFUSED && b != RAFT_UNREAD) {
        SAY("append refused: entry %" PRIu64 " of n%u does not fit -> try %" PRIu64, a, peer, b);
    } else if (code == RAFT_TRACE_APPEND_DENIED && b == RAFT_UNREAD) {
        SAY("append denied by follower n%u after entry %" PRIu64, peer, a);
    } else if (code == RAFT_TRACE_APPEND_DENIED) {
        SAY("append denied by follower n%u at entry %" PRIu64 " -> it may have %" PRIu64, peer, a,
            b);
    } else if (code == RAFT_TRACE_SNAPSHOT_TAKEN) {
        SAY("snapshot taken of entry %" PRIu64 " -> the log begins at %" PRIu64, a, b);
    } else if (code == RAFT_TRACE_SNAPSHOT_INSTALLED) {
        SAY("snapshot installed of entry %" PRIu64 ": the log ended at %" PRIu64, a, b);
    } else if (code == RAFT_TRACE_SNAPSHOT_OFFERED) {
        SAY("snapshot offered to n%u: entry %" PRIu64 " is gone -> all up to %" PRIu64, peer, b, a);
    }
}

/* The sentence ends with the fault, which had its stored kind and all its "-*". */
static void reword_fault(const struct raft_shm_event *event, char text[RAFT_SHM_SENTENCE])
{
    char *colon = strchr(text, ':');
    if (colon != NULL && event->data.change != 0 && event->data.detail[0] != '\0') {
        *colon = '\0';
        raft_text_append(text, RAFT_SHM_SENTENCE, ": %s %s", event->data.kind, event->data.detail);
    }
}

/* These events have their numbers and causes only in the text that their writer has stored. */
static void reword_phrases(const struct raft_shm_event *event, char text[RAFT_SHM_SENTENCE])
{
    static const struct {
        enum raft_shm_event_type type;
        const char *present;
        const char *former;
    } phrases[] = {
        {RAFT_SHM_EVENT_CAUSE, "unable to commit new entries",
         "as a leader it has committed nothing"},
        {RAFT_SHM_EVENT_EDIT, "log up to entry ", "log up to "},
        {RAFT_SHM_EVENT_EDIT, " of term ", "^"},
        {RAFT_SHM_EVENT_PROGRAM, "is not 3.4 or later", "is not 3.4, 3.5 or 3.6"},
        {RAFT_SHM_EVENT_PROGRAM, "x86-64 or arm64 processor", "x86-64 processor"},
    };

    for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++) {
        char *found = event->type == phrases[i].type ? strstr(text, phrases[i].present) : NULL;
        if (found != NULL) {
            char rest[RAFT_SHM_SENTENCE];
            raft_text_format(rest, sizeof rest, "%s", found + strlen(phrases[i].present));
            *found = '\0';
            raft_text_append(text, RAFT_SHM_SENTENCE, "%s%s", phrases[i].former, rest);
        }
    }
}

void raft_view_former_text(const struct raft_shm_event *event, char text[RAFT_SHM_SENTENCE])
{
    raft_shm_event_text(event, text, RAFT_SHM_SENTENCE);

    if (event->type == RAFT_SHM_EVENT_TRACE) {
        reword_vote(event, text);
        reword_replication(event, text);
    } else if (event->type == RAFT_SHM_EVENT_FAULT ||
               event->data.change == RAFT_SHM_CHANGE_EXTENDED) {
        reword_fault(event, text);
    } else {
        reword_phrases(event, text);
    }
}
