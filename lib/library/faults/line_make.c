/* SPDX-License-Identifier: MIT
 *
 * Makes a fault from its line (line.h). A fault's `target` is a text for display, and its `rule`
 * the command that makes it. Both name nodes by id, because "leader" changes its meaning.
 *
 * The "site" is the cluster or story in which the fault is made: it finds nodes and takes the error
 * message. A "story" is a script of the simulator, which reads some words differently. A set of
 * nodes is a mask of slots, in which RAFT_FAULT_LATER_BIT stands for nodes added later.
 */
#include <inttypes.h>
#include <string.h>

#include "base/quote.h"
#include "base/text.h"
#include "faults/disks.h"
#include "faults/line.h"
#include "faults/split.h"
#include "faults/targets.h"

/* The nodes of one target. */
struct side {
    uint64_t slots;
    struct raft_fault_nodes name; /* for the rule */
};

static bool is_story(const struct raft_fault_site *site)
{
    return (site->place & RAFT_FAULT_IN_SIM) != 0;
}

static uint64_t find_all(const struct raft_fault_site *site)
{
    uint64_t slots = RAFT_FAULT_LATER_BIT | site->needed;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (site->ids[slot] != 0) {
            slots |= UINT64_C(1) << slot;
        }
    }
    return slots;
}

static uint64_t find_clients(const struct raft_fault_site *site)
{
    return site->clients.slots & ~site->needed;
}

static struct raft_fault_nodes name_slots(const struct raft_fault_site *site, uint64_t slots)
{
    struct raft_fault_nodes names = raft_fault_nodes(site->ids, slots);
    raft_fault_clients_append(&site->clients, slots, ",", names.text, sizeof names.text);
    return names;
}

static struct raft_fault_nodes name_present(const struct raft_fault_site *site, uint64_t slots)
{
    return name_slots(site, slots & ~RAFT_FAULT_LATER_BIT);
}

/* Adds a word to a target or a rule. */
static void add_word(char text[RAFT_FAULT_TEXT], const char *word)
{
    raft_text_join(text, RAFT_FAULT_TEXT, " ", "%s", word);
}

static void add_link(char text[RAFT_FAULT_TEXT], const char *from, char sign, const char *to)
{
    add_word(text, from);
    raft_text_append(text, RAFT_FAULT_TEXT, "%c%s", sign, to);
}

static bool find_side(struct raft_fault_site *site, const char *text, struct side *side)
{
    if (strcmp(text, "*") == 0) {
        side->name = (struct raft_fault_nodes){"*"};
        return site->find(site->context, "all", &side->slots);
    }

    if (!site->find(site->context, text, &side->slots)) {
        return false;
    }
    side->name = name_slots(site, side->slots);
    return true;
}

/* Reads the words from `first` on as one target: "n1 n2" is "n1,n2". In a story each word is a
 * target of its own, so "all !n2" is all nodes. */
static bool find_list(struct raft_fault_site *site, const struct raft_fault_line *line,
                      uint32_t first, struct side *side)
{
    char text[1024];

    if (!is_story(site)) {
        if (!raft_target_join((int)(line->count - first), line->words + first, text, sizeof text)) {
            return raft_fault_site_fail(site, "too many targets");
        }
        return find_side(site, text, side);
    }

    uint64_t slots = 0;
    for (uint32_t i = first; i < line->count; i++) {
        if (!find_side(site, line->words[i], side)) {
            return false;
        }
        slots |= side->slots;
    }

    *side = (struct side){slots, raft_fault_nodes(site->ids, slots)};
    return true;
}

static bool names_all(const char *target)
{
    return strcmp(target, "all") == 0 || strcmp(target, "*") == 0;
}

/* Sets site->inner if a story links several nodes, but not all, with "all". */
static void note_inner_links(struct raft_fault_site *site, const struct raft_link_lists *lists,
                             uint64_t from, uint64_t to)
{
    bool has_all = names_all(lists->from) || names_all(lists->to);

    /* A story then includes the links among the named nodes, which a command would leave out. */
    if (is_story(site) && has_all && from != to && __builtin_popcountll(from & to) > 1) {
        site->inner = from & to;
    }
}

bool raft_fault_line_links(struct raft_fault_site *site, const char *word, struct raft_fault *fault)
{
    struct raft_link_lists lists;
    struct side from;
    struct side to;
    if (!raft_link_lists_read(&lists, word)) {
        return raft_fault_site_fail(site,
                                    "\"%s\" is not a link: expected n1:n2 (one way), n1-n2 (both), "
                                    "n2 (all of its links), leader:all, or all",
                                    word);
    }

    if (!find_side(site, lists.from, &from) || !find_side(site, lists.to, &to)) {
        return false;
    }

    note_inner_links(site, &lists, from.slots, to.slots);
    uint64_t all = find_all(site); /* No target of a story equals it: none has later nodes. */
    uint64_t clients = (from.slots | to.slots) & site->clients.slots;

    /* "all" at one end means the others, so "n1,n2-all" leaves the link between n1 and n2 alone. */
    const struct raft_link_ends ends = {.all = all | clients,
                                        .from = from.slots == all ? RAFT_LINK_OTHERS : from.slots,
                                        .to = to.slots == all ? RAFT_LINK_OTHERS : to.slots,
                                        .both = lists.both};
    site->ends = ends;
    if (!raft_fault_add_ends(fault, &ends) && !is_story(site)) {
        return raft_fault_site_fail(site, "%s: this does not select any link between two nodes",
                                    word);
    }

    /* The target is for display, and has "*" for all nodes. */
    if (from.slots == all && to.slots == all) {
        add_word(fault->target, "*");
    } else {
        add_link(fault->target, from.slots == all ? "*" : from.name.text, lists.both ? '-' : '>',
                 to.slots == all ? "*" : to.name.text);
    }

    const char *sign = strpbrk(word, lists.both ? "-" : ":>");
    if (sign == nullptr) {
        add_word(fault->rule, from.name.text);
    } else {
        add_link(fault->rule, from.name.text, *sign, to.name.text);
    }
    return true;
}

/* -- partitions ---------------------------------------------------------------------------------*/

static bool cut_links(struct raft_fault_site *site, const struct raft_partition_spec *spec,
                      struct raft_fault *fault)
{
    return raft_partition_with_clients(spec, find_clients(site), fault, site->why,
                                       sizeof site->why) == RAFT_OK;
}

/* Cuts between two sides. If one names all nodes, it means all but those of the other side. */
static bool cut_between(struct raft_fault_site *site, struct raft_partition_spec *spec,
                        const struct raft_link_lists *lists, struct raft_fault *fault)
{
    struct side from;
    struct side to;
    char sign = lists->both ? '-' : '>';
    if (!find_side(site, lists->from, &from) || !find_side(site, lists->to, &to)) {
        return false;
    }

    add_link(fault->rule, from.name.text, sign, to.name.text);

    if (is_story(site)) {
        const struct raft_link_ends ends = {find_all(site), from.slots, to.slots, lists->both};
        (void)raft_fault_add_ends(fault, &ends); /* "n1>n1" is no error. */
        return true;
    }

    /* A side that has all present nodes counts as "all", also without the nodes added later. */
    bool is_from_all = (from.slots | RAFT_FAULT_LATER_BIT) == find_all(site);
    bool is_to_all = (to.slots | RAFT_FAULT_LATER_BIT) == find_all(site);
    if (is_from_all && is_to_all) {
        return raft_fault_site_fail(site, "%s: both sides select all nodes; narrow one of them",
                                    fault->kind);
    }

    spec->groups[0] = is_from_all ? from.slots & ~to.slots : from.slots;
    spec->groups[1] = is_to_all ? to.slots & ~from.slots : to.slots;
    spec->groups_count = 2;
    add_link(fault->target, name_present(site, spec->groups[0]).text, sign,
             name_present(site, spec->groups[1]).text);
    return cut_links(site, spec, fault);
}

/* Cuts links (n1:n2 ..), or between two sides (1,2 3,4). For the shape `cut` a dash makes a link;
 * for `one-way` it makes a range of nodes. */
static bool cut_given_links(struct raft_fault_site *site, const struct raft_fault_line *line,
                            struct raft_partition_spec *spec, struct raft_fault *fault)
{
    bool is_cut = spec->kind == RAFT_PARTITION_CUT;
    struct raft_link_lists lists = {.both = is_cut};
    const char *example = is_cut ? "n1-n2" : "n1:n2";
    const char *signs = is_cut ? "-:>" : ":>";

    /* Two words without a sign are two sides. */
    if (line->count == 3 && strpbrk(line->words[1], signs) == nullptr &&
        strpbrk(line->words[2], signs) == nullptr) {
        raft_text_format(lists.from, sizeof lists.from, "%s", line->words[1]);
        raft_text_format(lists.to, sizeof lists.to, "%s", line->words[2]);
        return cut_between(site, spec, &lists, fault);
    }

    uint32_t links = 0;
    for (uint32_t i = 1; i < line->count; i++) {
        if (strpbrk(line->words[i], is_story(site) ? "-:>" : signs) != nullptr) {
            links++;
        }
    }
    if (links == 0 || links != line->count - 1) {
        return raft_fault_site_fail(site, "%s needs links (%s ...) or two sides (1,2 3,4)%s",
                                    fault->kind, example, links > 0 ? ", not both" : "");
    }

    for (uint32_t i = 1; i < line->count; i++) {
        const char *word = line->words[i];
        if (!raft_link_lists_read(&lists, word)) {
            return raft_fault_site_fail(
                site, "%s: \"%s\" is not a link: expected %s, with a target on each side",
                fault->kind, word, example);
        }

        if (is_cut != lists.both && !is_story(site)) {
            return raft_fault_site_fail(site,
                                        "cut: \"%s\" is a one-way link, but cut affects both "
                                        "directions: write n1-n2, or partition one-way %s",
                                        word, raft_quote_word(word).text);
        }

        if (!cut_between(site, spec, &lists, fault)) {
            return false;
        }
    }
    return true;
}

/* Writes the target of groups with clients, which the sides of a fault leave out. */
static void name_groups(const struct raft_fault_site *site, const struct raft_partition_spec *spec,
                        struct raft_fault *fault)
{
    uint64_t unnamed = find_all(site) & ~RAFT_FAULT_LATER_BIT;
    for (uint32_t i = 0; i < spec->groups_count; i++) {
        raft_text_append(fault->target, RAFT_FAULT_TEXT, "%s%s", i > 0 ? " | " : "",
                         name_present(site, spec->groups[i]).text);
        unnamed &= ~spec->groups[i];
    }

    if (unnamed != 0) {
        raft_text_append(fault->target, RAFT_FAULT_TEXT, " | %s", name_present(site, unnamed).text);
    }
}

static bool cut_groups(struct raft_fault_site *site, const struct raft_fault_line *line,
                       struct raft_partition_spec *spec, struct raft_fault *fault)
{
    /* The name of the shape may be left out: "partition 1,2 3,4,5". */
    uint32_t first = strcmp(line->words[0], fault->kind) == 0 ? 1 : 0;

    if (line->count == first) {
        return raft_fault_site_fail(site, "groups needs lists of nodes, such as 1,2 3,4,5");
    }
    if (line->count - first > RAFT_NODES_MAX) {
        return raft_fault_site_fail(site, "there are more groups than nodes");
    }

    uint64_t named = 0;
    for (uint32_t i = first; i < line->count; i++) {
        struct side group;
        if (!find_side(site, line->words[i], &group)) {
            return false;
        }
        spec->groups[spec->groups_count++] = group.slots;
        add_word(fault->rule, group.name.text);
        named |= group.slots;
    }

    if ((named & site->clients.slots) != 0 || site->needed != 0) {
        name_groups(site, spec, fault);
    }

    return cut_links(site, spec, fault);
}

static bool cut_shape(struct raft_fault_site *site, const struct raft_fault_line *line,
                      struct raft_partition_spec *spec, struct raft_fault *fault)
{
    if (spec->kind == RAFT_PARTITION_CUT || spec->kind == RAFT_PARTITION_ONE_WAY) {
        return cut_given_links(site, line, spec, fault);
    }

    if (spec->kind == RAFT_PARTITION_GROUPS) {
        return cut_groups(site, line, spec, fault);
    }

    bool needs_nodes = spec->kind == RAFT_PARTITION_ISOLATE || spec->kind == RAFT_PARTITION_STAR;
    if (line->count == 1 && needs_nodes) {
        return raft_fault_site_fail(site, "%s needs a target, like leader or n1", fault->kind);
    }

    if (line->count > 1) {
        struct side nodes = {.slots = 0};
        if (!needs_nodes && spec->kind != RAFT_PARTITION_BRIDGE && !is_story(site)) {
            return raft_fault_site_fail(site, "%s takes no arguments", fault->kind);
        }

        if (!find_list(site, line, 1, &nodes)) {
            return false;
        }

        spec->groups[spec->groups_count++] = nodes.slots;
        add_word(fault->target, name_present(site, nodes.slots).text);
        add_word(fault->rule, nodes.name.text);
    }

    return cut_links(site, spec, fault);
}

/* A shape that names its nodes also covers those of needed clusters. The other shapes arrange only
 * the application's own nodes. */
static void add_needed_slots(const struct raft_fault_site *site, struct raft_partition_spec *spec)
{
    const uint32_t naming = 1U << RAFT_PARTITION_ISOLATE | 1U << RAFT_PARTITION_GROUPS |
                            1U << RAFT_PARTITION_CUT | 1U << RAFT_PARTITION_ONE_WAY |
                            1U << RAFT_PARTITION_STAR;
    if ((naming >> spec->kind & 1) == 0) {
        return;
    }

    for (uint64_t left = site->needed; left != 0; left &= left - 1) {
        spec->slots[spec->slots_count++] = (uint32_t)__builtin_ctzll(left);
    }
}

static bool make_partition(struct raft_fault_site *site, const struct raft_fault_line *line,
                           struct raft_fault *fault)
{
    struct raft_random random;
    struct raft_partition_spec spec = {.kind = RAFT_PARTITION_GROUPS, .random = &random};
    spec.slots_count = raft_sides_order(site->ids, spec.slots);
    raft_random_seed(&random, line->seed);

    if (raft_partition_parse(line->words[0], &spec.kind)) {
        add_word(fault->rule, line->words[0]);
    }
    raft_text_append(fault->kind, sizeof fault->kind, "%s", raft_partition_name(spec.kind));

    add_needed_slots(site, &spec);
    if (!cut_shape(site, line, &spec, fault)) {
        return false;
    }

    if (fault->target[0] == '\0' && spec.kind == RAFT_PARTITION_BRIDGE) { /* It has no cut link. */
        add_word(fault->target, name_present(site, ~raft_fault_slots(fault)).text);
    } else if (fault->target[0] == '\0') {
        raft_fault_sides(fault, site->ids, fault->target, sizeof fault->target);
    }

    if (spec.kind == RAFT_PARTITION_RANDOM) {
        raft_text_append(fault->rule, sizeof fault->rule, " --seed %" PRIu64, line->seed);
    }
    if (line->adds) {
        add_word(fault->rule, "--add");
    }
    return true;
}

/* -- all kinds ----------------------------------------------------------------------------------*/

static bool add_targets(struct raft_fault_site *site, const struct raft_fault_line *line,
                        struct raft_fault *fault)
{
    struct side nodes = {.slots = 0};
    switch (raft_fault_row(line->kind)->scope) {
    case RAFT_FAULT_OF_LINKS:
        for (uint32_t i = 0; i < line->count; i++) {
            if (!raft_fault_line_links(site, line->words[i], fault)) {
                return false;
            }
        }
        return true;
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
        if (!find_list(site, line, 0, &nodes)) {
            return false;
        }
        raft_fault_add_disks(fault, nodes.slots);
        add_word(fault->target, nodes.name.text);
        add_word(fault->rule, nodes.name.text);
        return true;
    case RAFT_FAULT_OF_PROCESSES:
        break;
    }
    return raft_fault_site_fail(site, "process faults cannot be added to the fault list");
}

/* Refuses a fault that would not do to a client what it says. */
static bool check_clients(struct raft_fault_site *site, const struct raft_fault *fault)
{
    uint64_t slots = raft_fault_slots(fault);

    if ((slots & find_clients(site)) == 0) {
        return true;
    }

    if ((slots & ~find_clients(site)) == 0) {
        return raft_fault_site_fail(site, "a client has links to nodes, not to other clients");
    }

    if (raft_link_refusal(&fault->link, RAFT_FAULT_IN_STREAMS) != nullptr) {
        return raft_fault_site_fail(
            site, "a client link is a TCP stream, so only delay, jitter and bandwidth work: "
                  "to drop a reply, use partition one-way, then heal --reset");
    }
    return true;
}

bool raft_fault_line_make(struct raft_fault_site *site, const struct raft_fault_line *line,
                          struct raft_fault *fault)
{
    const struct raft_fault_row *row = raft_fault_row(line->kind);
    const char *refusal = line->kind == RAFT_FAULT_LINK
                              ? raft_link_refusal(&line->link, site->place)
                              : raft_fault_refusal(line->kind, site->place);
    if (refusal != nullptr) {
        return raft_fault_site_fail(site, "%s", refusal);
    }

    if (line->clock.offset_us != 0 && site->place == RAFT_FAULT_IN_NODES) {
        return raft_fault_site_fail(site,
                                    "offset works only with stdio nodes and socket servers: "
                                    "the Raft of these nodes never reads the date (use rate)");
    }

    *fault = (struct raft_fault){.link = line->link, .clock = line->clock};
    add_word(fault->rule, row->command);

    if (line->kind == RAFT_FAULT_PARTITION) {
        return make_partition(site, line, fault) && check_clients(site, fault);
    }

    if (!add_targets(site, line, fault) || !check_clients(site, fault)) {
        return false;
    }

    char qualities[RAFT_LINK_TEXT];
    raft_fault_effect_text(&line->link, &line->clock, qualities, sizeof qualities);
    add_word(fault->rule, qualities[0] != '\0' ? qualities : row->names[0]);
    if (row->stored != nullptr) {
        raft_text_append(fault->kind, sizeof fault->kind, "%s", row->stored);
    }
    return true;
}
