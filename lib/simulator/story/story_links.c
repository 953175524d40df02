/* SPDX-License-Identifier: MIT
 *
 * The commands of a story for the messages of a link ("hold n1>n2") or for one message ("lose
 * m17"): delay, hold, release, deliver, lose, copy and drop. `inject` forges a message.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "sim/datagram.h"
#include "story/story.h"

enum { ENTRIES_MAX = 64 };

static const char inject_usage[] =
    "inject n1>n2 TYPE term=T [id=K], and: vote last=3^2 pre transfer; vote_reply granted pre; "
    "append prev=2^1 entries=1,1 commit=3; append_reply ok index=3 hint=2^1; snapshot last=5^1";

/* The options that raft_story_inject() and read_body() read. */
static const char *const inject_options[] = {
    [RAFT_MESSAGE_VOTE] = "term= id= last= pre transfer",
    [RAFT_MESSAGE_VOTE_REPLY] = "term= id= pre granted",
    [RAFT_MESSAGE_APPEND] = "term= id= prev= entries= commit=",
    [RAFT_MESSAGE_APPEND_REPLY] = "term= id= ok index= last= hint=",
    [RAFT_MESSAGE_SNAPSHOT] = "term= id= last=",
    [RAFT_MESSAGE_TIMEOUT_NOW] = "term= id=",
    [RAFT_MESSAGE_READ] = "term= id=",
    [RAFT_MESSAGE_READ_REPLY] = "term= id= refused index=",
};

typedef void link_action(struct raft_story *story, raft_id from, raft_id to);

static bool each_link(struct raft_story *story, const char *word, link_action *action);
static bool each_link_then_run(struct raft_story *story, const char *word, link_action *action);
static link_action delay_link;
static link_action hold_link;
static link_action release_link;
static link_action handle_held_message;
static bool handle_one_message(struct raft_story *story);
static enum raft_sim_fate parse_fate(const char *verb);
static link_action drop_next;
static bool read_body(struct raft_story *story, struct raft_message *message,
                      struct raft_entry *entries);
static bool read_append(struct raft_story *story, struct raft_append *append,
                        struct raft_entry *entries);

bool raft_story_delay(struct raft_story *story)
{
    if (story->words[1][0] == 'm') {
        return handle_one_message(story);
    }
    return each_link(story, story->words[1], delay_link);
}

bool raft_story_hold(struct raft_story *story)
{
    return each_link_then_run(story, story->words[1], hold_link);
}

bool raft_story_release(struct raft_story *story)
{
    bool good = true;
    for (unsigned i = 1; good && i < story->words_count; i++) {
        good = each_link_then_run(story, story->words[i], release_link);
    }
    return good;
}

bool raft_story_fate(struct raft_story *story)
{
    if (story->words[1][0] == 'm') {
        return handle_one_message(story);
    }
    return each_link_then_run(story, story->words[1], handle_held_message);
}

bool raft_story_drop(struct raft_story *story)
{
    return each_link_then_run(story, story->words[1], drop_next);
}

static bool is_decodable(const struct raft_packet *packet)
{
    struct raft_packet decoded;
    struct raft_sim_datagram *datagram = raft_sim_datagram_pack(packet, &(struct raft_address){0});
    bool good = raft_sim_datagram_unpack(datagram, &decoded, nullptr);
    free(datagram);
    return good;
}

bool raft_story_inject(struct raft_story *story)
{
    struct raft_message message = {0};
    struct raft_entry entries[ENTRIES_MAX];
    raft_story_set from;
    raft_story_set to;
    bool both; /* directions */

    if (!raft_story_link(story, story->words[1], &from, &to, &both) ||
        !raft_story_type(story, story->words[2], &message.type) ||
        !raft_story_options(story, 3, inject_options[message.type], inject_usage)) {
        return false;
    }

    if (both || __builtin_popcountll(from) > 1 || __builtin_popcountll(to) > 1) {
        return raft_story_fail(story, "a message must have exactly one sender and one receiver: %s",
                               story->words[1]);
    }

    message.from = 1 + (raft_id)__builtin_ctzll(from);
    message.to = 1 + (raft_id)__builtin_ctzll(to);
    message.id = ++story->injected;
    if (!raft_story_number_option(story, "term", &message.term) ||
        !raft_story_number_option(story, "id", &message.id) ||
        !read_body(story, &message, entries)) {
        return false;
    }

    struct raft_sim *sim = raft_story_world(story);
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE,
                                 .from = message.from,
                                 .to = message.to,
                                 .id = message.id,
                                 .message = message};

    /* The message travels as a datagram. One that does not decode would be dropped, and the story
     * would test nothing. */
    if (!is_decodable(&packet)) {
        return raft_story_fail(story, "invalid message: term=T must be at least 1, and the entries "
                                      "and positions must be possible in a log of that term");
    }

    raft_sim_inject(sim, &packet);
    raft_story_run_due(story); /* Delivers it. */
    return true;
}

/* Runs the action for each link that the word names. Returns false if the story has failed. */
static bool each_link(struct raft_story *story, const char *word, link_action *action)
{
    struct raft_fault links = {.id = 0};
    struct raft_link_ends ends = {.all = UINT64_MAX};
    if (!raft_story_link(story, word, &ends.from, &ends.to, &ends.both)) {
        return false;
    }

    (void)raft_fault_add_ends(&links, &ends); /* "n1>n1" has no link, and is no error. */
    for (raft_id from = 1; from <= story->options.nodes; from++) {
        for (raft_id to = 1; to <= story->options.nodes; to++) {
            if ((links.row[from - 1] >> (to - 1) & 1) != 0) {
                action(story, from, to);
            }
        }
    }
    return story->why[0] == '\0';
}

/* Also runs the events that are due now, so that released messages arrive. */
static bool each_link_then_run(struct raft_story *story, const char *word, link_action *action)
{
    bool good = each_link(story, word, action);
    raft_story_run_due(story);
    return good;
}

static void delay_link(struct raft_story *story, raft_id from, raft_id to)
{
    raft_time delay;
    if (raft_story_duration(story, story->words[2], &delay)) {
        raft_sim_link_delay(raft_story_world(story), from, to, delay);
    }
}

static void hold_link(struct raft_story *story, raft_id from, raft_id to)
{
    struct raft_sim *sim = raft_story_world(story);
    enum raft_message_type type;
    if (story->words_count == 2) {
        raft_sim_link_hold(sim, from, to, (enum raft_message_type)0); /* all types */
    }

    for (unsigned i = 2; i < story->words_count; i++) {
        if (raft_story_type(story, story->words[i], &type)) {
            raft_sim_link_hold(sim, from, to, type);
        }
    }
}

static void release_link(struct raft_story *story, raft_id from, raft_id to)
{
    raft_sim_link_release(raft_story_world(story), from, to);
}

/* "deliver n1>n2 3", "lose n1>n2 all", "copy n1>n2": the nth held message of a link, or all. */
static void handle_held_message(struct raft_story *story, raft_id from, raft_id to)
{
    uint64_t nth = 1;
    enum raft_sim_fate fate = parse_fate(story->words[0]);
    if (story->words_count > 2 && strcmp(story->words[2], "all") == 0 && fate != RAFT_SIM_COPY) {
        while (raft_sim_link_nth(raft_story_world(story), from, to, 1, fate)) {
            /* Each call removes the first held message. */
        }
        return;
    }

    if (story->words_count > 2 && !raft_story_number(story, story->words[2], &nth)) {
        return;
    }
    if (nth < 1 || nth > UINT32_MAX ||
        !raft_sim_link_nth(raft_story_world(story), from, to, (uint32_t)nth, fate)) {
        (void)raft_story_fail(story, "the link n%u>n%u has no message number %llu", from, to,
                              (unsigned long long)nth);
    }
}

/* "deliver m17", "lose m17", "copy m17", "delay m17 20ms": one message on its way, held or not. */
static bool handle_one_message(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    const char *verb = story->words[0];
    uint64_t number;
    raft_time delay = 0;
    bool good;
    if (!raft_story_number(story, story->words[1] + 1, &number)) {
        return false;
    }

    if (strcmp(verb, "delay") == 0) {
        if (!raft_story_duration(story, story->words[2], &delay)) {
            return false;
        }
        good = raft_sim_flight_delay(sim, number, raft_sim_now(sim) + delay);
    } else if (story->words_count > 2) {
        return raft_story_fail(story, "specify one message at a time: %s %s", verb,
                               story->words[1]);
    } else {
        good = raft_sim_flight_fate(sim, number, parse_fate(verb));
    }

    return good ||
           raft_story_fail(story, "no message m%llu is in flight", (unsigned long long)number);
}

static enum raft_sim_fate parse_fate(const char *verb)
{
    if (strcmp(verb, "lose") == 0) {
        return RAFT_SIM_LOSE;
    }
    return strcmp(verb, "copy") == 0 ? RAFT_SIM_COPY : RAFT_SIM_DELIVER;
}

/* "drop n1>n2 append 3": loses the next messages of a type, or of `any` type (0). */
static void drop_next(struct raft_story *story, raft_id from, raft_id to)
{
    uint64_t count = 1;
    enum raft_message_type type = (enum raft_message_type)0;
    if (strcmp(story->words[2], "any") != 0 && !raft_story_type(story, story->words[2], &type)) {
        return;
    }
    if (story->words_count > 3 && !raft_story_number(story, story->words[3], &count)) {
        return;
    }

    count = MIN(count, UINT32_MAX); /* more than any story sends */
    raft_sim_link_lose(raft_story_world(story), from, to, type, (uint32_t)count);
}

static bool read_body(struct raft_story *story, struct raft_message *message,
                      struct raft_entry *entries)
{
    struct raft_append_reply *reply = &message->append_reply;
    switch (message->type) {
    case RAFT_MESSAGE_VOTE:
        message->vote.pre = raft_story_has(story, "pre");
        message->vote.transfer = raft_story_has(story, "transfer");
        return raft_story_position_option(story, "last", &message->vote.last_index,
                                          &message->vote.last_term);
    case RAFT_MESSAGE_VOTE_REPLY:
        message->vote_reply.pre = raft_story_has(story, "pre");
        message->vote_reply.granted = raft_story_has(story, "granted");
        return true;
    case RAFT_MESSAGE_APPEND:
        return read_append(story, &message->append, entries);
    case RAFT_MESSAGE_APPEND_REPLY:
        reply->ok = raft_story_has(story, "ok");
        return raft_story_position_option(story, "hint", &reply->hint_index, &reply->hint_term) &&
               raft_story_number_option(story, "index", &reply->index) &&
               raft_story_number_option(story, "last", &reply->last);
    case RAFT_MESSAGE_READ_REPLY:
        message->read_reply.refused = raft_story_has(story, "refused");
        return raft_story_number_option(story, "index", &message->read_reply.index);
    case RAFT_MESSAGE_TIMEOUT_NOW:
    case RAFT_MESSAGE_READ:
        return true;
    case RAFT_MESSAGE_SNAPSHOT: /* It announces one byte, which no node has. */
        message->snapshot.bytes = 1;
        return (raft_story_value(story, "last") != nullptr ||
                raft_story_fail(story, "a snapshot message requires last=INDEX^TERM")) &&
               raft_story_position_option(story, "last", &message->snapshot.index,
                                          &message->snapshot.term);
    }
    return false;
}

static bool read_append(struct raft_story *story, struct raft_append *append,
                        struct raft_entry *entries)
{
    raft_term terms[ENTRIES_MAX];
    const char *list = raft_story_value(story, "entries");
    if (!raft_story_position_option(story, "prev", &append->prev_index, &append->prev_term) ||
        (list != nullptr && !raft_story_terms(story, list, terms, ENTRIES_MAX, &append->count))) {
        return false;
    }

    for (uint32_t i = 0; i < append->count; i++) {
        entries[i] = (struct raft_entry){
            .index = append->prev_index + 1 + i, .term = terms[i], .type = RAFT_ENTRY_NOOP};
    }

    append->entries = entries;
    return raft_story_number_option(story, "commit", &append->commit);
}
