/* SPDX-License-Identifier: MIT */
/* Keeps and compares the claims of leaders (claims.h). */
#include "traffic/claims.h"

#include <string.h>

#include "base/text.h"

const struct raft_traffic_claim *raft_traffic_find_claim(const struct raft_traffic_record *record,
                                                         raft_term term)
{
    for (uint32_t i = 0; i < record->claims_count; i++) {
        if (record->claims[i].term == term) {
            return &record->claims[i];
        }
    }

    return nullptr;
}

void raft_traffic_drop_claim(struct raft_traffic_record *record, uint32_t index)
{
    record->claims_count--;
    memmove(&record->claims[index], &record->claims[index + 1],
            (record->claims_count - index) * sizeof record->claims[0]);
}

struct raft_traffic_claim *raft_traffic_add_claim(struct raft_traffic_record *record,
                                                  raft_term term)
{
    const struct raft_traffic_claim *older = raft_traffic_find_claim(record, term);
    if (older != nullptr) {
        raft_traffic_drop_claim(record, (uint32_t)(older - record->claims));
    } else if (record->claims_count == RAFT_TRAFFIC_CLAIMS_MAX) {
        raft_traffic_drop_claim(record, 0);
    }

    struct raft_traffic_claim *claim = &record->claims[record->claims_count++];
    *claim = (struct raft_traffic_claim){.term = term};
    return claim;
}

/* Ports that the cluster has not assigned agree if both nodes use the same one of a third node. */
static bool share_a_port(const struct raft_traffic_ports *one,
                         const struct raft_traffic_ports *other)
{
    for (const struct raft_traffic_port *a = one->list; a < one->list + one->count; a++) {
        for (const struct raft_traffic_port *b = other->list; b < other->list + other->count; b++) {
            if (a->node == b->node && a->port == b->port && !a->has_several && !b->has_several) {
                return true;
            }
        }
    }

    return false;
}

bool raft_traffic_prove(const struct raft_traffic_claim *one,
                        const struct raft_traffic_claim *other, char *doubt, size_t doubt_bytes)
{
    char names[64] = "";
    bool have_campaigned = one->has_campaigned && other->has_campaigned;
    bool name_one_leader = one->leader[0] != 0 && strcmp(one->leader, other->leader) == 0;

    raft_traffic_compare_marks(&one->marks, &other->marks, names, sizeof names);
    if (one->has_free_port && other->has_free_port && !share_a_port(&one->ports, &other->ports)) {
        raft_text_append(names, sizeof names, ",port");
    }

    if (names[0] != 0) {
        raft_traffic_doubt_groups(names, doubt, doubt_bytes);
    } else if (one->is_vague || other->is_vague) {
        raft_text_format(doubt, doubt_bytes,
                         "a follower may send such a message, and no request for votes was read; "
                         "name the type of that request with --fields request_vote=TYPE");
    } else if (name_one_leader && !have_campaigned) {
        raft_text_format(doubt, doubt_bytes,
                         "both name the same leader, so one may only forward the other's append; "
                         "to settle it, let each node put its own name into its appends");
    } else {
        return true;
    }

    return false;
}
