/* SPDX-License-Identifier: MIT
 *
 * The evidence about a server that is not a message of Raft: what its probes have read, and its
 * error responses. A probe is written by the user, so it may be the cause of a verdict.
 */
#include "base/text.h"
#include "guest/server/internal.h"

enum { RECENT_TIMEOUTS = 10 }; /* An older error does not explain a standstill. */

static bool has_recent_error(const struct raft_guest *guest, const struct raft_guest_host *host)
{
    raft_time recent = RECENT_TIMEOUTS * guest->sim->options.election_timeout;
    return host->is_up && host->error.text[0] != '\0' &&
           guest->sim->now <= host->error.time + recent;
}

void raft_guest_servers_add_evidence(const struct raft_guest *guest, struct raft_json *messages)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_host *host = &guest->servers->hosts[i];
        char line[2 * RAFT_TRAFFIC_LINE_BYTES];
        if (has_recent_error(guest, host)) {
            raft_text_format(line, sizeof line, "n%u %s", i + 1, host->error.text);
            raft_json_add_string(messages, NULL, line);
        } else if (host->is_up && guest->servers->source == RAFT_GUEST_PROBES) {
            raft_probe_quote_role(&host->poller, line, sizeof line);
            raft_json_add_string(messages, NULL, line);
        }
    }
}

const char *raft_guest_servers_find_cause(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (has_recent_error(guest, &guest->servers->hosts[i])) {
            return "a node responds with an error, so its peer gets no result: a handler has "
                   "failed, "
                   "or it returns an error instead of a refusal\n";
        }
    }

    if (raft_guest_lags_in_applying(guest, guest->sim->clues.suspect)) {
        return "a follower does not apply committed entries, or its applied index is not updated\n";
    }

    /* Requests go to every node in turn, so a lack of answers does not rest on a probe. */
    if (guest->servers->source == RAFT_GUEST_PROBES && guest->sim->clues.has_missed_leader) {
        return "the recipe's probe misses or misreads a change of the role\n";
    }
    return "";
}
