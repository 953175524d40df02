/* SPDX-License-Identifier: MIT */
/* Turns the arguments of `partition` and `link` into a fault, and sends it to the supervisor. A
 * fault's `target` is a text for display, and its `rule` the command that makes it. "Later"
 * means the nodes that are added later. "Missed" traffic is that which faults cannot reach. */
#include "chaos/fault_make.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "faults/disks.h"
#include "faults/split.h"
#include "process/sockets.h"
#include "view/checks.h"

enum { TIMEOUT_MS = 30000 };

void fault_check_duration(const struct call *call)
{
    if (options_number(&call->options, "for", 1) == 0) {
        fatal(call, EXIT_USAGE,
              "--for: %s would end at once: give a time (500ms, 30s), or leave --for out and "
              "heal it",
              options_text(&call->options, "for", ""));
    }
}

void fault_find_nodes(const struct call *call, const char *text, struct fault_nodes *nodes)
{
    struct raft_target target;
    must(call_target(call, strcmp(text, "*") == 0 ? "all" : text, &target));
    nodes->mask = target.later ? RAFT_FAULT_LATER_BIT : 0;
    for (uint32_t i = 0; i < target.count; i++) {
        nodes->mask |= UINT64_C(1) << raft_view_find(call->view, target.ids[i])->slot;
    }
    if (!target.later) {
        fault_mask_text(call->view, nodes->mask, nodes->words, sizeof nodes->words);
        return;
    }
    /* Names the excluded nodes by id: "!leader" would mean other nodes after an election. */
    nodes->words[0] = 0;
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if ((nodes->mask >> node->slot & 1) == 0) {
            append(nodes->words, sizeof nodes->words, "%s!n%u", nodes->words[0] == 0 ? "" : ",",
                   node->id);
        }
    }
    if (nodes->words[0] == 0) {
        snprintf(nodes->words, sizeof nodes->words, "%s", strcmp(text, "*") == 0 ? "*" : "all");
    }
}

void fault_mask_text(const struct raft_view *view, uint64_t mask, char *text, size_t bytes)
{
    text[0] = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if ((mask >> view->nodes[i].slot & 1) != 0) {
            append(text, bytes, "%sn%u", text[0] == 0 ? "" : ",", view->nodes[i].id);
        }
    }
}

/* Prints X for each link that is cut after the change, and ~ for the bad links of the new fault. */
static void print_matrix(const struct raft_view *view, const struct raft_fault *fault,
                         bool keeps_cuts)
{
    char letter = raft_link_is_shaped(&fault->link) ? '~' : 'X';
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        fprintf(stderr, "  from n%u:", view->nodes[i].id);
        for (uint32_t j = 0; j < view->nodes_count; j++) {
            bool is_affected = (fault->row[view->nodes[i].slot] >> view->nodes[j].slot & 1) != 0;
            bool stays_cut = keeps_cuts && raft_faults_is_cut(&view->faults, view->now,
                                                              view->nodes[i].id, view->nodes[j].id);
            char mark = '.';
            if (i == j) {
                mark = '\\';
            } else if (stays_cut) {
                mark = 'X';
            } else if (is_affected) {
                mark = letter;
            }
            fprintf(stderr, " %c", mark);
        }
        fprintf(stderr, "\n");
    }
}

/* Adds the fault to a request. With "members" the supervisor sees whether a slot has a new node. */
static void add_fault(struct raft_json *request, const struct raft_view *view,
                      const struct raft_fault *fault)
{
    raft_json_add_string(request, "kind", fault->kind);
    raft_json_add_string(request, "target", fault->target);
    raft_json_add_string(request, "rule", fault->rule);
    struct raft_json *rows = raft_json_add_array(request, "rows");
    for (uint32_t s = 0; s <= RAFT_FAULT_LATER; s++) {
        char hex[24];
        snprintf(hex, sizeof hex, "%" PRIx64, fault->row[s]);
        raft_json_add_string(rows, NULL, hex);
    }
    struct raft_json *members = raft_json_add_array(request, "members");
    for (uint32_t s = 0; s < RAFT_NODES_MAX; s++) {
        raft_json_add_integer(members, NULL, view->faults.ids[s]);
    }
    if (raft_link_is_shaped(&fault->link)) {
        struct raft_json *values = raft_json_add_object(request, "link");
        for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
            raft_json_add_integer(values, raft_link_quality_name((enum raft_link_quality)i),
                                  fault->link.quality[i]);
        }
    }
}

struct raft_json *fault_find_missed(const struct call *call)
{
    struct raft_json *all = raft_json_object();
    for (uint32_t i = 0; i < call->view->nodes_count && call->shm != NULL; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        struct raft_json *note = raft_view_note(call->shm, RAFT_SHM_NOTE_MISSED, node->slot);
        const char *kind;
        for (size_t k = 0; (kind = raft_json_key(note, k)) != NULL; k++) {
            char text[RAFT_SHM_DETAIL + 16] = "";
            append(text, sizeof text, "n%u: %s", node->id, raft_json_string(note, kind, ""));
            /* An earlier text for this kind is kept. */
            raft_json_add_string(all, kind, raft_json_string(all, kind, text));
        }
        raft_json_free(&note);
    }
    return all;
}

bool fault_test_links(const struct call *call, char *why, size_t why_bytes)
{
    struct raft_json *missed = fault_find_missed(call);
    const char *cause = raft_json_string(missed, RAFT_SOCKETS_OFF, NULL);
    bool is_unwatched = cause != NULL;
    if (is_unwatched) {
        snprintf(why, why_bytes,
                 "%s That was so when it started; raftctl down, then up, tries again.", cause);
    }
    raft_json_free(&missed);
    return !is_unwatched &&
           (raft_view_can(call->view, RAFT_CAN_CUT) || raft_sockets_test(why, why_bytes));
}

/* Ends the program if links cannot get faults, and names the traffic that faults miss. */
static void check_links(const struct call *call)
{
    char why[512];
    if (!fault_test_links(call, why, sizeof why)) {
        fatal(call, EXIT_REFUSED, "%s", why);
    }
    struct raft_json *missed = fault_find_missed(call);
    for (size_t i = 0; raft_json_key(missed, i) != NULL; i++) {
        say(call, "%s", raft_json_string(missed, raft_json_key(missed, i), ""));
    }
    raft_json_free(&missed);
}

void fault_send(struct call *call, struct raft_json *request, const struct raft_fault *fault)
{
    char text[RAFT_SIDES_TEXT];
    bool has_links = !raft_fault_is_disk(fault->kind);
    if (has_links) {
        check_links(call);
    }
    bool keeps_cuts = raft_json_bool(request, "add", false);
    add_fault(request, call->view, fault);
    raft_json_add_count(request, "for_ms", options_number(&call->options, "for", 0));
    const struct raft_json *answer = must_send_to_supervisor(call, request, TIMEOUT_MS);
    raft_fault_describe(fault, call->view->faults.ids, text, sizeof text);
    if (call->verbose && has_links) {
        print_matrix(call->view, fault, keeps_cuts);
    }
    print_change(call, answer, NULL, "%s %s: %s", raft_json_string(answer, "fault", "f?"),
                 fault->kind, text);
}

/* Adds "n1>n2,n3" to the fault's target. "*" stands for all other nodes. */
static void add_target(const struct raft_link_ends *ends, const char *from, const char *to,
                       struct raft_fault *fault)
{
    const char *blank = fault->target[0] == 0 ? "" : " ";
    if (ends->from == RAFT_LINK_OTHERS && ends->to == RAFT_LINK_OTHERS) {
        append(fault->target, sizeof fault->target, "%s*", blank);
    } else {
        append(fault->target, sizeof fault->target, "%s%s%c%s", blank,
               ends->from == RAFT_LINK_OTHERS ? "*" : from, ends->both ? '-' : '>',
               ends->to == RAFT_LINK_OTHERS ? "*" : to);
    }
}

void fault_add_links(const struct call *call, const char *text, struct raft_fault *fault)
{
    struct raft_link_lists sides;
    struct fault_nodes all;
    struct fault_nodes from;
    struct fault_nodes to;
    if (!raft_link_lists_read(&sides, text)) {
        fatal(call, EXIT_USAGE,
              "\"%s\" is no link: n1:n2 (one way), n1-n2 (both), n2 (all of its "
              "links), leader:all, or all (all there are)",
              text);
    }
    fault_find_nodes(call, "all", &all);
    fault_find_nodes(call, sides.from, &from);
    fault_find_nodes(call, sides.to, &to);
    const struct raft_link_ends ends = {
        .all = all.mask,
        .from = from.mask == all.mask ? RAFT_LINK_OTHERS : from.mask, /* "all" is shown as "*" */
        .to = to.mask == all.mask ? RAFT_LINK_OTHERS : to.mask,
        .both = sides.both};
    if (!raft_fault_add_ends(fault, &ends)) {
        fatal(call, EXIT_USAGE, "%s: there is no link between two nodes in it", text);
    }
    add_target(&ends, from.words, to.words, fault);
    bool is_short = strpbrk(text, ":>-") == NULL;
    const char *sign = ":";
    if (is_short) {
        sign = "";
    } else if (sides.both) {
        sign = "-";
    } else if (strchr(text, '>') != NULL) {
        sign = ">";
    }
    append(fault->rule, sizeof fault->rule, " %s%s%s", from.words, sign, is_short ? "" : to.words);
}
