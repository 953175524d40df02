/* SPDX-License-Identifier: MIT */
/* Gives the parser of faults the nodes of a cluster, and sends the fault to the supervisor.
 * "Missed" traffic is that which faults cannot reach. */
#include "inject/fault_make.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "command/arguments.h"
#include "command/mistakes.h"
#include "command/test_warnings.h"
#include "control/control.h"
#include "faults/split.h"
#include "inject/disk_faults.h"
#include "inject/effect.h"
#include "inject/lost_faults.h"
#include "process/sockets.h"
#include "project/needs.h"
#include "shm/clients.h"
#include "spec/spec_faults.h"
#include "supervisor/requests.h"
#include "view/checks.h"
#include "view/missed.h"
#include "view/needs.h"
#include "waiting/successor.h"

enum { TIMEOUT_MS = 30000, PING_MS = 5000 };

void fault_read(struct call *call, struct raft_fault_line *line)
{
    struct raft_fault_site site = {.place = RAFT_FAULT_IN_NODES};
    *line = (struct raft_fault_line){.duration = options_number(&call->options, "for", 0) * 1000};
    if (!raft_fault_line_read(&site, call->command->name, (uint32_t)call->argc, call->argv, line)) {
        fatal(call, EXIT_USAGE, "%s", site.why);
    }

    if (options_number(&call->options, "for", 1) == 0) {
        fatal(call, EXIT_USAGE,
              "--for: %s is too short; specify a duration such as 500ms, or omit --for to keep the "
              "fault until heal",
              options_text(&call->options, "for", ""));
    }
}

/* An unknown word may name a future client, and call_target() says how to add one. That would be
 * wrong advice for the "from" in "n1 from n2". */
static void refuse_stray_word(const struct call *call, const char *text)
{
    if (raft_target_is_well_formed(text, call->view) || !ending_has_suggestion()) {
        return;
    }

    /* The exit code is that of call_target(). */
    char why[256];
    struct raft_target target;
    enum raft_error error =
        raft_target_parse_end(text, call->view, nullptr, &target, why, sizeof why);
    mistakes_note_name(call, target.unknown);
    fatal(call, exit_of(error), "\"%s\" is not a target (raftctl help targets)", text);
}

static bool find_slots(void *context, const char *text, uint64_t *slots)
{
    const struct call *call = context;
    struct raft_target target;
    refuse_stray_word(call, text);
    must(call_target(call, text, &target));
    *slots = target.clients | (target.later ? RAFT_FAULT_LATER_BIT : 0);
    for (uint32_t i = 0; i < target.count; i++) {
        *slots |= UINT64_C(1) << raft_view_find(call->view, target.ids[i])->slot;
    }
    return true;
}

/* For the links of an application, "all" and "!n1" include the nodes of the needed clusters. */
static bool find_linked_slots(void *context, const char *text, uint64_t *slots)
{
    const struct call *call = context;
    char all[ARGUMENTS_TEXT] = "all";
    raft_fault_clients_append(&call->view->needed, UINT64_MAX, ",", all, sizeof all);

    char items[ARGUMENTS_TEXT];
    char widened[ARGUMENTS_TEXT];
    raft_text_format(items, sizeof items, "%s", text);
    raft_text_format(widened, sizeof widened, "%s", text[0] == '!' ? all : "");
    for (char *rest = items; rest != nullptr;) {
        const char *item = strsep(&rest, ",");
        raft_text_join(widened, sizeof widened, ",", "%s", strcmp(item, "all") == 0 ? all : item);
    }

    return find_slots(context, widened, slots);
}

/* The disks and clocks of needed nodes can have faults, although those of clients cannot. */
static bool find_node_slots(void *context, const char *text, uint64_t *slots)
{
    const struct call *call = context;
    char items[ARGUMENTS_TEXT];
    char own[ARGUMENTS_TEXT] = "";
    uint64_t needed = 0;

    raft_text_format(items, sizeof items, "%s", text);
    for (char *rest = items; rest != nullptr;) {
        const char *item = strsep(&rest, ",");
        uint64_t slot =
            raft_fault_clients_find(&call->view->needed, item + (item[0] == '!' ? 1 : 0));
        if (slot == 0) {
            raft_text_join(own, sizeof own, ",", "%s", item);
        }
        needed = item[0] == '!' ? needed & ~slot : needed | slot;
    }

    *slots = 0;
    bool is_found = own[0] == '\0' || find_slots(context, own, slots);
    *slots |= needed;
    return is_found;
}

static struct raft_fault_site make_site(struct call *call, enum raft_fault_kind kind)
{
    const struct raft_view *view = call->view;
    struct raft_fault_site site = {raft_spec_fault_place(view->cluster.lacks), .find = find_slots,
                                   .context = call, .clients = view->clients};
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        site.ids[view->nodes[i].slot] = view->nodes[i].id;
    }

    site.needed = view->needed.slots;
    site.clients.slots |= site.needed;
    if (site.needed != 0) {
        memcpy(site.clients.names, view->needed.names,
               sizeof site.clients.names); /* It has all names. */
        site.find = raft_fault_row(kind)->scope == RAFT_FAULT_OF_LINKS ? find_linked_slots
                                                                       : find_node_slots;
    }

    return site;
}

void fault_check(struct call *call)
{
    struct raft_fault_line line;
    fault_read(call, &line);
    if (!call->is_rehearsal) {
        return;
    }

    /* Whether disks and clocks can have a fault depends on the cluster, not on the line. */
    if (line.kind != RAFT_FAULT_PARTITION && line.kind != RAFT_FAULT_LINK) {
        for (uint32_t i = 0; i < line.count; i++) {
            check_target(call, line.words[i]);
        }
        return;
    }

    struct raft_fault_site site = make_site(call, line.kind);
    struct raft_fault fault;
    if (!raft_fault_line_make(&site, &line, &fault)) {
        fatal(call, EXIT_USAGE, "%s", site.why);
    }
}

static void print_client_links(const struct raft_view *view, const struct raft_fault *fault,
                               uint32_t client, char letter)
{
    fprintf(stderr, "  from %s:", view->clients.names[client]);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        fprintf(stderr, " %c", (fault->row[client] >> view->nodes[i].slot & 1) != 0 ? letter : '.');
    }

    fprintf(stderr, "\n  to %s:  ", view->clients.names[client]);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        fprintf(stderr, " %c", (fault->row[view->nodes[i].slot] >> client & 1) != 0 ? letter : '.');
    }
    fprintf(stderr, "\n");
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

    for (uint64_t left = raft_fault_slots(fault) & view->clients.slots; left != 0;
         left &= left - 1) {
        print_client_links(view, fault, (uint32_t)__builtin_ctzll(left), letter);
    }
}

/* Adds the fault to a request. With "members" the supervisor sees whether a slot has a new node. */
static void add_fault(struct raft_json *request, const struct raft_view *view,
                      const struct raft_fault *fault)
{
    raft_fault_add_json(fault, request);

    struct raft_json *members = raft_json_add_array(request, "members");
    for (uint32_t s = 0; s < RAFT_NODES_MAX; s++) {
        raft_json_add_integer(members, nullptr, view->faults.ids[s]);
    }
}

void fault_await_clocks(struct call *call, uint64_t slots)
{
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if ((slots >> node->slot & 1) == 0 || node->process != RAFT_SHM_PROCESS_UP) {
            continue;
        }

        char path[PATH_MAX];
        char message[256];
        struct raft_json *request = request_new(call, "ping");
        struct raft_json *answer = nullptr;
        raft_paths_node_socket(&call->paths, node->id, path, sizeof path);

        /* A node reads its faults before it answers. One that cannot answer reads them later. */
        enum raft_error error =
            raft_control_request(path, request, PING_MS, &answer, message, sizeof message);
        (void)error;
        raft_json_free(&answer);
        raft_json_free(&request);
    }
}

void fault_find_missed(const struct call *call, struct raft_note_missed *all)
{
    all->count = 0;
    for (uint32_t i = 0; i < call->view->nodes_count && call->shm != nullptr; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        struct raft_note_missed note;
        raft_note_missed_read(call->shm, node->slot, &note);
        for (uint32_t k = 0; k < note.count; k++) {
            const struct raft_note_report *report = &note.reports[k];
            if (report->obstacle == RAFT_NOTE_USES_TCP) {
                continue;
            }

            char text[sizeof report->text] = "";
            append(text, sizeof text, "n%u: %s", node->id, report->text);
            raft_note_missed_add(all, report->obstacle, report->relay_kind, text);
        }
    }
}

/* Servers that the command of `test` starts inherit its filter, and cannot get their own. */
static bool is_under_runner(void)
{
    const char *client = getenv(CLIENT_VARIABLE);
    return client != nullptr && client[0] == '\0';
}

bool fault_test_links(const struct call *call, char *why, size_t why_bytes)
{
    struct raft_note_missed missed;
    fault_find_missed(call, &missed);
    const char *cause = raft_note_missed_find(&missed, RAFT_NOTE_NO_RELAY);
    if (cause != nullptr && is_under_runner()) {
        raft_text_format(why, why_bytes,
                         "raftctl test supports network faults only on the servers that it has "
                         "started itself, and not on cluster %s.",
                         call->paths.name);
        return false;
    }

    if (cause != nullptr) {
        raft_text_format(
            why, why_bytes,
            "%s This was detected when the node started; to check again, run raftctl down and "
            "raftctl up.",
            cause);
        return false;
    }

    bool has_filter = getenv(CLIENT_VARIABLE) != nullptr; /* of `exec`; a second one is refused */
    return raft_view_can(call->view, RAFT_CAN_CUT) || has_filter ||
           raft_sockets_test(why, why_bytes);
}

/* Ends the program if links cannot get faults, and names the traffic that faults miss. */
static void check_links(const struct call *call)
{
    char why[512];
    if (!fault_test_links(call, why, sizeof why)) {
        fatal(call, EXIT_REFUSED, "%s", why);
    }

    struct raft_note_missed missed;
    fault_find_missed(call, &missed);
    for (size_t i = 0; i < missed.count; i++) {
        say(call, "%s", missed.reports[i].text);
    }
}

/* `exec` recognizes a server by the ports that the server's relay has claimed. Only a proxy works
 * without them. */
static void check_clients(const struct call *call, const struct raft_fault *fault)
{
    const struct raft_fault_clients *clients = &call->view->clients;
    struct raft_note_missed missed;
    fault_find_missed(call, &missed);
    if (raft_note_missed_find(&missed, RAFT_NOTE_NO_RELAY) == nullptr) {
        return;
    }

    for (uint64_t left = raft_fault_slots(fault) & clients->slots; left != 0; left &= left - 1) {
        uint32_t slot = (uint32_t)__builtin_ctzll(left);
        char why[512];
        if (!raft_shm_client_has_proxy(call->shm, slot) &&
            !fault_test_links(call, why, sizeof why)) {
            fatal(call, EXIT_REFUSED,
                  "faults cannot reach client %s. %s Faults do reach a client that connects "
                  "through raftctl proxy %s, so start that first.",
                  clients->names[slot], why, clients->names[slot]);
        }
    }
}

/* A cut of a client is easily lost by a partition that is about nodes. */
static void name_reconnected(const struct call *call, const struct raft_fault *partition)
{
    const struct raft_view *view = call->view;
    uint64_t cut = 0;
    char names[256] = "";
    for (uint64_t left = view->faults.used & ~view->faults.shaping; left != 0; left &= left - 1) {
        cut |= raft_fault_slots(&view->faults.list[__builtin_ctzll(left)]);
    }

    raft_fault_clients_append(&view->clients, cut & ~raft_fault_slots(partition), ", ", names,
                              sizeof names);
    if (names[0] != '\0') {
        say(call, "this replaces the partition of %s; use --add to keep it", names);
    }
}

static bool cuts_all_links_of(const struct raft_fault *partition, const struct raft_fault *other)
{
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if ((other->row[slot] & ~partition->row[slot]) != 0) {
            return false;
        }
    }
    return true;
}

/* Names the earlier partitions whose links the new partition has restored. */
static void name_replaced(const struct call *call, const struct raft_fault *partition)
{
    const struct raft_faults *faults = &call->view->faults;
    fflush(stdout); /* The result comes first, even if both streams go to one file. */

    for (uint64_t left = faults->used & ~faults->shaping; left != 0; left &= left - 1) {
        const struct raft_fault *old = &faults->list[__builtin_ctzll(left)];
        uint64_t clients = raft_fault_slots(old) & call->view->clients.slots;
        bool is_named = (clients & ~raft_fault_slots(partition)) != 0; /* by name_reconnected() */
        if (is_named || cuts_all_links_of(partition, old)) {
            continue;
        }

        char text[RAFT_SIDES_TEXT];
        raft_fault_describe(old, faults->ids, text, sizeof text);
        say(call, "this replaces f%" PRIu64 " (%s %s); use --add to keep earlier partitions",
            old->id, old->kind, text);
    }
}

/* The relay of a client carries only its connections to nodes. */
static void warn_of_clients_apart(const struct call *call, const struct raft_fault *partition)
{
    const struct raft_fault_clients *clients = &call->view->clients;
    uint64_t apart = 0;
    for (uint64_t left = clients->slots; left != 0; left &= left - 1) {
        int slot = __builtin_ctzll(left);
        uint64_t others = partition->row[slot] & clients->slots;
        if (others != 0) {
            apart |= others | UINT64_C(1) << slot;
        }
    }

    char names[256] = "";
    raft_fault_clients_append(clients, apart, ", ", names, sizeof names);
    if (apart == 0) {
        return;
    }

    /* A partition that also involves nodes has an effect, so a correct test may use it. */
    bool has_nodes = (raft_fault_slots(partition) & ~clients->slots) != 0;
    (has_nodes ? call_warn : test_warn)(call,
                                        "the clients %s can still reach each other, because faults "
                                        "affect only their connections to nodes",
                                        names);
}

static void warn_if_missed(const struct call *call, const struct raft_fault *fault)
{
    char text[RAFT_SHM_DETAIL];
    if (!raft_missed_by_fault(call->shm, call->view->faults.ids, fault, text)) {
        return;
    }

    /* For links, check_links() has printed the reason, so a script needs no second message. */
    if (raft_fault_kind_of(fault) == RAFT_FAULT_CLOCK) {
        test_warn(call, "%s", text);
    } else {
        test_warn_on_terminal(call, "%s", text);
    }
}

/* Adds the earlier faults on the link between two slots to *total. Returns their positions. */
static uint64_t add_earlier_faults(const struct raft_faults *faults, uint32_t from, uint32_t to,
                                   struct raft_link *total)
{
    uint64_t found = 0;
    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        int position = __builtin_ctzll(left);
        const struct raft_fault *old = &faults->list[position];
        if (raft_fault_kind_of(old) == RAFT_FAULT_LINK && (old->row[from] >> to & 1) != 0) {
            raft_link_combine(total, &old->link);
            found |= UINT64_C(1) << position;
        }
    }
    return found;
}

static void keep_worst(struct raft_link *worst, const struct raft_link *link)
{
    struct raft_link both = *worst;
    raft_link_combine(&both, link);

    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        worst->quality[i] = MAX(worst->quality[i], link->quality[i]);
    }
    worst->quality[RAFT_LINK_BANDWIDTH] = both.quality[RAFT_LINK_BANDWIDTH];
}

/* Prints the total if a new link fault adds to earlier ones. If its links differ, that is the
 * worst value of each impairment. */
static void print_total(const struct call *call, const struct raft_fault *fault)
{
    const struct raft_faults *faults = &call->view->faults;
    struct raft_link most = {{0}};
    uint64_t on_any = 0;
    uint64_t on_all = UINT64_MAX;

    for (uint32_t from = 0; from < RAFT_NODES_MAX; from++) {
        for (uint64_t to = fault->row[from] & ~RAFT_FAULT_LATER_BIT; to != 0; to &= to - 1) {
            struct raft_link sum = fault->link;
            uint64_t found = add_earlier_faults(faults, from, (uint32_t)__builtin_ctzll(to), &sum);
            on_any |= found;
            on_all &= found;
            keep_worst(&most, &sum);
        }
    }

    if (on_any == 0) {
        return;
    }

    char ids[512] = "";
    for (uint64_t left = on_any; left != 0; left &= left - 1) {
        append(ids, sizeof ids, " f%" PRIu64, faults->list[__builtin_ctzll(left)].id);
    }

    char text[RAFT_LINK_TEXT];
    raft_link_text(&most, text, sizeof text);
    fflush(stdout); /* The result comes first, even if both streams go to one file. */
    say(call, "with earlier faults, the total is %s%s; to remove them, run raftctl heal%s",
        on_any == on_all ? "" : "up to ", text, ids);
}

/* Ends the program if the fault affects a needed cluster that cannot have it. With is_made, waits
 * instead until the clocks of its nodes have changed. */
static void visit_needed(const struct call *call, const struct raft_fault *fault,
                         enum raft_fault_kind kind, bool is_made)
{
    if ((raft_fault_slots(fault) & call->view->needed.slots) == 0) {
        return;
    }

    const struct needed_clusters needs = needs_list(call);
    for (uint32_t i = 0; i < needs.count; i++) {
        uint64_t slots = raft_view_find_need_slots(&call->view->needed, needs.list[i].name);
        if ((raft_fault_slots(fault) & slots) == 0) {
            continue;
        }

        struct call *needed = needs_call(call, &needs.list[i]);
        must(call_open(needed, false));
        if (is_made) {
            fault_await_clocks(needed, UINT64_MAX);
        } else if (raft_fault_row(kind)->scope == RAFT_FAULT_OF_LINKS) {
            check_links(needed);
        } else {
            fault_require(needed, kind);
        }
        needs_close(&needed);
    }
}

int fault_make(struct call *call, const struct raft_fault_line *line)
{
    struct raft_fault_site site = make_site(call, line->kind);
    struct raft_fault fault;
    char text[RAFT_SIDES_TEXT];
    fault_require(call, line->kind);
    if (!raft_fault_line_make(&site, line, &fault)) {
        fatal(call, EXIT_USAGE, "%s", site.why);
    }

    /* A sweep begins with loss=0%. As a fault, that would cut the links (faults.h). */
    if (line->kind == RAFT_FAULT_LINK && !raft_link_is_shaped(&line->link)) {
        say(call, "no fault was added, because every impairment is 0. Earlier faults remain "
                  "until you run raftctl heal");
        print_change(call, nullptr, nullptr, "no fault");
        return EXIT_DONE;
    }

    visit_needed(call, &fault, line->kind, false);

    bool has_links = false;
    switch (raft_fault_row(line->kind)->scope) {
    case RAFT_FAULT_OF_LINKS:
        has_links = true;

        /* A client's own relay applies its faults, even where those of the servers cannot work. */
        if (raft_fault_is_of_clients(&fault, site.ids) &&
            (raft_fault_slots(&fault) & site.needed) == 0) {
            check_clients(call, &fault);
        } else {
            check_links(call);
        }
        break;
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        break;
    }

    bool waits = line->kind == RAFT_FAULT_PARTITION && options_given(&call->options, "wait");
    if (waits) {
        successor_check(call);
    }

    bool keeps_cuts = line->adds || line->kind != RAFT_FAULT_PARTITION;
    struct raft_json *request = request_new(call, call->command->name);
    raft_json_add_bool(request, "add", keeps_cuts);
    add_fault(request, call->view, &fault);
    raft_json_add_count(request, "for_ms", line->duration / 1000);
    const struct raft_json *answer = must_send_to_supervisor(call, request, TIMEOUT_MS);
    fault.id = (uint64_t)raft_json_integer(answer, "id", 0);
    warn_if_missed(call, &fault);
    if (line->duration == 0) {
        lost_faults_expect(call);
    }

    if (line->kind == RAFT_FAULT_PARTITION) {
        /* A client of `exec --drop` applies a cut itself. This command waits for that. */
        raft_shm_faults_await_subscribers(call->shm);
        warn_of_clients_apart(call, &fault);
    }

    if (line->kind == RAFT_FAULT_CLOCK) {
        fault_await_clocks(call, raft_fault_slots(&fault));
        visit_needed(call, &fault, line->kind, true);
    }

    raft_fault_describe(&fault, call->view->faults.ids, text, sizeof text);
    if (!keeps_cuts) {
        name_reconnected(call, &fault);
    }
    if (call->verbose && has_links) {
        print_matrix(call->view, &fault, keeps_cuts);
    }

    /* The wait adds the successor to the answer, so with --json it comes before the printing.
     * Otherwise the user sees the fault first. */
    int code = waits && call->json ? successor_wait(call, nullptr) : EXIT_DONE;
    print_change(call, answer, nullptr, "%s %s: %s", raft_json_string(answer, "fault", "f?"),
                 fault.kind, text);
    if (!keeps_cuts) {
        name_replaced(call, &fault);
    }
    if (line->kind == RAFT_FAULT_LINK) {
        print_total(call, &fault);
    }
    effect_explain(call, line, &fault);
    return waits && !call->json ? successor_wait(call, nullptr) : code;
}

void fault_add_links(struct call *call, const char *text, struct raft_fault *fault)
{
    struct raft_fault_site site = make_site(call, RAFT_FAULT_LINK);
    if (!raft_fault_line_links(&site, text, fault)) {
        fatal(call, EXIT_USAGE, "%s", site.why);
    }
}
