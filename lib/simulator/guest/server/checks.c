/* SPDX-License-Identifier: MIT
 *
 * What can be said about the servers of a world as a whole: verdicts, the progress of the nodes,
 * and the checks that their source of facts does not allow.
 */
#include <sys/param.h>

#include "base/text.h"
#include "guest/server/internal.h"
#include "rules/causes.h"

void raft_guest_accuse(struct raft_guest_node *node, const struct raft_traffic_finding *finding,
                       bool is_from_probes)
{
    uint32_t clues =
        finding->clues | (raft_guest_has_restarted(node->guest) ? RAFT_CLUE_RESTART : 0);
    char causes[768] = "";
    if (is_from_probes) {
        raft_text_append(causes, sizeof causes, RAFT_LIVE_PROBE_CAUSE "; ");
    }

    (void)raft_rules_causes(finding->rule, clues, causes, sizeof causes); /* One or several. */
    if (finding->guess[0] != '\0') {
        raft_text_join(causes, sizeof causes, "; ", "%s", finding->guess);
    }

    raft_guest_report_finding(node, finding, causes);
}

void raft_guest_report_finding(struct raft_guest_node *node,
                               const struct raft_traffic_finding *finding, const char *causes)
{
    struct raft_guest *guest = node->guest;
    const struct raft_adapter_rule *rule = raft_adapter_rule(finding->rule);

    /* A wipe excuses a broken rule. */
    if (raft_sim_failure(guest->sim) != nullptr || guest->sim->has_forgotten) {
        return;
    }

    raft_guest_note_rule(node, finding->rule);
    guest->report.verdict = raft_note_verdict_make(finding->text, rule->rule, causes);
    for (size_t i = 0; i < RAFT_TRAFFIC_LINES_MAX && finding->lines[i] != nullptr; i++) {
        raft_json_add_string(guest->report.verdict.messages, nullptr, finding->lines[i]);
    }

    raft_guest_stop(guest, RAFT_GUEST_BROKEN, raft_live_name(rule->check), finding->text);
}

void raft_guest_claim_term(struct raft_guest_node *node, raft_term term)
{
    struct raft_traffic_finding finding = {.rule = RAFT_PROGRAM_RULE_ONE_LEADER, .term = term};
    struct raft_guest_lead lead = {.term = term, .id = node->adapter.id};
    raft_probe_quote_role(&raft_guest_host_of(node)->poller, lead.line, sizeof lead.line);

    const struct raft_guest_lead *rival =
        raft_guest_find_rival(node->guest, &lead, finding.text, sizeof finding.text);
    if (rival != nullptr) {
        finding.lines[0] = rival->line;
        finding.lines[1] = lead.line;
        raft_guest_accuse(node, &finding, node->guest->servers->source == RAFT_GUEST_PROBES);
    }

    node->guest->servers->has_claim = true;
}

void raft_guest_doubt(struct raft_guest_servers *servers, enum raft_live_check check,
                      const char *why)
{
    if (servers->doubts[check][0] == '\0') {
        raft_text_format(servers->doubts[check], sizeof servers->doubts[check], "%s", why);
    }
}

const char *raft_guest_servers_doubt(const struct raft_guest *guest, enum raft_live_check check)
{
    return guest->servers->doubts[check];
}

const char *raft_guest_servers_limit(const struct raft_guest *guest, enum raft_live_check check)
{
    enum raft_guest_source source = guest->server->abilities.source;
    if (check == RAFT_LIVE_STATE_MACHINE && guest->server->abilities.has_digest) {
        return RAFT_PROBE_UNCOMPARED; /* The caller knows of a comparison. */
    }

    if (source == RAFT_GUEST_TRAFFIC) {
        return raft_traffic_explain_limit(check);
    }

    if (source == RAFT_GUEST_ETCD) {
        return check == RAFT_LIVE_STATE_MACHINE
                   ? "etcd does not report the entries that it applies; only its responses were "
                     "checked"
                   : nullptr;
    }

    /* Embedded nodes compare their digests themselves. */
    if (guest->server->abilities.is_embedded && check != RAFT_LIVE_ELECTION) {
        return check == RAFT_LIVE_STATE_MACHINE
                   ? "a different digest stops the run, but equal ones are not reported"
                   : "it concerns the library, which raftctl sim tests without a program";
    }

    if (check != RAFT_LIVE_ELECTION && guest->servers->has_messages) {
        return raft_traffic_explain_limit(check);
    }
    if (check != RAFT_LIVE_ELECTION) {
        return "it cannot be checked with probes";
    }
    return guest->servers->has_claim ? nullptr : "no probe has shown a leader with its term";
}

/* The traffic shows what a follower has accepted. That says nothing if a part of it is not read,
 * and without requests a correct leader may send no entries. */
static raft_index find_accepted(const struct raft_guest *guest, raft_id leader, raft_id id)
{
    const struct raft_guest_host *hosts = guest->servers->hosts;
    raft_term term = guest->list[leader - 1].process->facts->term;
    raft_index last = 0;

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        if (hosts[i].traffic.state != nullptr && raft_traffic_has_missed(hosts[i].traffic.state)) {
            return 0;
        }

        /* The leader has all that its followers have accepted. */
        if ((id == leader || id == i + 1) && hosts[i].accepted.term == term) {
            last = MAX(last, hosts[i].accepted.last);
        }
    }
    return guest->nodes.lacks_requests ? 0 : last;
}

raft_index raft_guest_servers_stored(const struct raft_guest *guest, raft_id leader, raft_id id)
{
    switch (guest->servers->source) {
    case RAFT_GUEST_TRAFFIC:
        return find_accepted(guest, leader, id);
    case RAFT_GUEST_ETCD:
        return raft_facts_stored(guest->list[leader - 1].adapter.facts, id);
    case RAFT_GUEST_PROBES:
        break;
    }
    return 0;
}
