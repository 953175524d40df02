/* SPDX-License-Identifier: MIT
 *
 * The rules for applied commands. A program may report each one in a message of the type "applied",
 * with "index", with "command" or "digest", and optionally with "after", the index that it applied
 * before. The reports of two nodes for one index must agree.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "rules/facts_state.h"

/* Returns the digest of a report, else its command; nullptr if it has neither. */
static const struct raft_json *find_compared(const struct raft_json *body)
{
    const struct raft_json *digest = raft_json_get(body, "digest");
    bool has_digest = digest != nullptr && raft_json_kind(digest) != RAFT_JSON_NULL;
    return has_digest ? digest : raft_json_get(body, "command");
}

bool raft_rules_can_read_applied(const struct raft_program_message *message)
{
    const struct raft_json *body = raft_json_get(message->json, "body");
    return raft_program_read_number(body, "index") >= 0 && find_compared(body) != nullptr;
}

bool raft_rules_read_applied(struct raft_facts *facts, const struct raft_program_message *message,
                             struct raft_program_applied *applied)
{
    const struct raft_json *body = raft_json_get(message->json, "body");
    const struct raft_json *command = raft_json_get(body, "command");
    int64_t index = raft_program_read_number(body, "index");
    int64_t after = raft_program_read_number(body, "after");
    int64_t digest = raft_program_read_number(body, "digest");

    if (strcmp(message->type, "applied") != 0 || !raft_rules_can_read_applied(message)) {
        return false;
    }

    if (after >= 0 && after != index - 1) {
        raft_rules_report(facts, VERDICT(APPLY_ORDER, facts->term, {0, -1}),
                          "n%u applied entry %lld after entry %lld", facts->options.self,
                          (long long)index, (long long)after);
        return false;
    }

    if (digest < 0) { /* It is absent or no number: hashes the text instead. */
        char *text = raft_json_text_sorted(find_compared(body));
        digest = (int64_t)(raft_hash_bytes(RAFT_HASH_SEED, text, strlen(text)) >> 1);
        free(text);
    }

    /* A follower may commit only entries that an append has compared with the leader's log. The
     * entry is "uncompared" if a leader's commit index has covered it (rules.explained), but no
     * append with such a commit index has reached as far as the entry (rules.bound). */
    bool is_beyond_bound = (raft_index)index > facts->rules.bound && facts->rules.bound > 0 &&
                           raft_program_log_at(&facts->log, (raft_index)index) != nullptr;
    *applied = (struct raft_program_applied){
        .node = facts->options.self,
        .index = index,
        .digest = digest,
        .term = facts->term,
        .is_uncompared = is_beyond_bound && command != nullptr && facts->role != RAFT_ROLE_LEADER &&
                         (raft_index)index <= facts->rules.explained};
    return true;
}

raft_id raft_rules_compare_applied(const struct raft_program_applied *first,
                                   const struct raft_program_applied *second,
                                   struct raft_program_verdict *verdict, char *text, size_t bytes)
{
    /* Blames the second report, unless only the first one is uncompared. */
    const struct raft_program_applied *wrong =
        first->is_uncompared && !second->is_uncompared ? first : second;
    const struct raft_program_applied *other = wrong == first ? second : first;

    if (first->digest == second->digest) {
        return 0;
    }

    *verdict =
        (struct raft_program_verdict){.rule = RAFT_PROGRAM_RULE_SAME_COMMAND, .term = second->term};
    if (wrong->is_uncompared && !other->is_uncompared) {
        verdict->rule = RAFT_PROGRAM_RULE_UNCOMPARED;
        (void)snprintf(text, bytes,
                       "n%u applied its entry %lld, which no message of a leader had compared and "
                       "committed; n%u applied other commands up to there",
                       wrong->node, (long long)first->index, other->node);
    } else {
        (void)snprintf(text, bytes,
                       "n%u applied other commands up to entry %lld than n%u had applied",
                       second->node, (long long)first->index, first->node);
    }
    return wrong->node;
}
