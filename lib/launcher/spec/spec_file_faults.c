/* SPDX-License-Identifier: MIT
 *
 * Reads the fields `faults` and `network` of a cluster file: lists of links and their qualities.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/units.h"
#include "spec/spec_faults.h"
#include "spec/spec_reading.h"

#define LINK_WANTED "links: n1>n2, n1-n2, n2 (all its links), or all"

static void read_link(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_spec_fault *fault = fields->into;
    if (value->kind == RAFT_TREE_TEXT && strlen(value->text) >= sizeof fault->links) {
        raft_fields_complain(fields, value, "a link can be at most %zu bytes long; split this item",
                             sizeof fault->links - 1);
        return;
    }

    if ((value->kind != RAFT_TREE_TEXT && value->kind != RAFT_TREE_INTEGER) ||
        !raft_spec_links_are_fine(value->text)) {
        raft_fields_expect(fields, value, LINK_WANTED);
        return;
    }

    snprintf(fault->links, sizeof fault->links, "%s",
             strcasecmp(value->text, "all") == 0 ? "*" : value->text);
}

/* Reads one property of a bad link, such as loss or delay. */
static void read_quality(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_spec_fault *fault = fields->into;
    enum raft_link_quality quality;
    bool is_scalar = value->kind == RAFT_TREE_TEXT || value->kind == RAFT_TREE_INTEGER ||
                     value->kind == RAFT_TREE_NUMBER;
    if (!raft_link_quality_parse(value->key, &quality)) {
        return;
    }

    if (!is_scalar || !raft_link_read(&fault->link, quality, value->text)) {
        raft_fields_expect(fields, value, "%s", raft_link_quality_wanted(quality));
    } else if (fault->link.quality[quality] == 0) {
        fault->zeros |= 1U << quality;
    }
}

#define FAULT(member) RAFT_FIELD_MEMBER(raft_spec_fault, member)
#define ABOUT_SHARE   "The share of messages that are affected, such as 20%."
#define ABOUT_TIME    "The time, such as 80ms."
#define ABOUT_RATE    "The limit of each direction of a link, such as 10mbit."

/* Versions before 0.14 store no bandwidth. */
#define STORED_SHARE .needed = IN_STORE
#define STORED_TIME  .needed = IN_STORE
#define STORED_RATE  .min = 1

/* The syntax that raft_link_read() accepts. A bare number is a percentage, or milliseconds. */
#define SHAPE_SHARE (&share_shape)
#define SHAPE_TIME  (&time_shape)
#define SHAPE_RATE  (&rate_shape)
static const struct raft_fields_shape share_shape = {
    .types = RAFT_TYPE_WORD,
    .max = 100,
    .pattern = "^0*([0-9]{1,2}([.][0-9]+)?|100([.]0+)?)%?$",
    .wanted = "a percentage from 0% to 100%, such as 20%",
};
static const struct raft_fields_shape time_shape = {
    .types = RAFT_TYPE_WORD,
    .max = RAFT_LINK_TIME_MAX / US_PER_MS,
    .pattern = "^[0-9]+([.][0-9]*)?(us|ms|s|m|h)?$",
    .wanted = "a duration, such as 80ms",
};
static const struct raft_fields_shape rate_shape = {
    .types = RAFT_TYPE_TEXT,
    .pattern = "^([0-9]+([.][0-9]+)?[kKmMgG]?[bB][iI][tT]|unlimited)$",
    .wanted = "a rate, such as 10mbit",
};

/* The columns are in tree/fields.h. Each property of a link has two rows: a cluster file (IN_FILE)
 * gives a text such as "20%", and the stored cluster.json (IN_STORE) a plain number. */
static const struct raft_fields_row fault_rows[] = {
    {"link", .forms = IN_FILE, .needed = IN_FILE, .take = read_link, .wanted = LINK_WANTED,
     .shape = &raft_spec_word_shape, .about = "The affected links: all, n2, n1-n2 or n1>n2."},
    {"links", RAFT_FIELD_TEXT, .forms = IN_STORE, .needed = IN_STORE, FAULT(links),
     .is_fine = raft_spec_links_are_fine, .wanted = LINK_WANTED},
#define X(name, text, unit)                                                                        \
    {text, .forms = IN_FILE, .take = read_quality, .shape = SHAPE_##unit, .about = ABOUT_##unit},  \
        {text,                                                                                     \
         RAFT_FIELD_NUMBER,                                                                        \
         .forms = IN_STORE,                                                                        \
         STORED_##unit,                                                                            \
         FAULT(link.quality[RAFT_LINK_##name]),                                                    \
         .max = RAFT_LINK_##unit##_MAX,                                                            \
         .wanted = "millionths, microseconds or 100 bit/s"},
    RAFT_LINK_QUALITIES(X)
#undef X
        {"zeros", RAFT_FIELD_NUMBER, .forms = IN_STORE, FAULT(zeros), .min = 1, .max = UINT32_MAX,
         .wanted = "a mask of impairments"},
    RAFT_SPEC_COMMENT_ROW,
};
const struct raft_fields_rows raft_spec_fault_fields = {fault_rows,
                                                        sizeof fault_rows / sizeof fault_rows[0]};

#define PREDECESSOR(member) RAFT_FIELD_MEMBER(raft_spec_predecessor, member)
static const struct raft_fields_row predecessor_rows[] = {
    {"id", RAFT_FIELD_NUMBER, PREDECESSOR(id), .min = 1, .max = UINT32_MAX, .wanted = "an id"},
    {"heir", RAFT_FIELD_NUMBER, PREDECESSOR(heir), .min = 1, .max = UINT32_MAX, .wanted = "an id"},
    {"name", RAFT_FIELD_TEXT, PREDECESSOR(name), .wanted = "a name"},
};
const struct raft_fields_rows raft_spec_predecessor_fields = {
    predecessor_rows, sizeof predecessor_rows / sizeof predecessor_rows[0]};

const struct raft_fields_shape raft_spec_faults_shape = {
    .types = RAFT_TYPE_LIST,
    .items = RAFT_TYPE_MAP,
    .name = "fault",
    .rows = {fault_rows, sizeof fault_rows / sizeof fault_rows[0]},
    .form = IN_FILE,
    .max = RAFT_SPEC_FAULTS_MAX,
};

const struct raft_fields_shape raft_spec_network_shape = {
    .types = RAFT_TYPE_LIST,
    .items = RAFT_TYPE_MAP,
    .name = "link",
    .rows = {fault_rows, sizeof fault_rows / sizeof fault_rows[0]},
    .form = IN_FILE,
    .max = RAFT_TOPOLOGY_RULES_MAX,
};

/* Reads a list of this shape into `list`, and returns the number of its items. */
static uint32_t read_list(struct raft_fields *fields, const struct raft_tree *value,
                          const struct raft_fields_shape *shape, struct raft_spec_fault *list)
{
    if (value->kind != RAFT_TREE_LIST) {
        raft_fields_expect(fields, value, "a list of %ss", shape->name);
        return 0;
    }

    if (value->count > shape->max) {
        raft_fields_complain(fields, value, "expected at most %u %ss, got %u", (unsigned)shape->max,
                             shape->name, value->count);
        return 0;
    }

    void *spec = fields->into;
    uint32_t count = 0;
    for (const struct raft_tree *at = value->first; !fields->failed && at != nullptr;
         at = at->next) {
        struct raft_spec_fault *item = &list[count++];
        *item = (struct raft_spec_fault){.links = ""};
        fields->into = item; /* The rows write into this struct. */
        if (!raft_fields_read(fields, at, raft_spec_fault_fields)) {
            break;
        }

        /* A table of measured delays may contain a 0, but a fault must do something. */
        if (shape == &raft_spec_faults_shape && !raft_link_is_shaped(&item->link)) {
            raft_fields_complain(
                fields, at,
                "this fault has no effect; add a field such as loss: 20%% or delay: 80ms");
        }
    }

    fields->into = spec;
    return count;
}

void raft_spec_take_faults(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_spec *spec = &raft_spec_reading_of(fields)->file->spec;
    raft_spec_reading_of(fields)->faults = value;
    spec->faults_count = read_list(fields, value, &raft_spec_faults_shape, spec->faults);
    fields->given |= RAFT_SPEC_GIVEN_FAULTS;
}

/* It sets no bit of `given`, because the network is not part of the file's digest. */
void raft_spec_take_network(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_spec *spec = &raft_spec_reading_of(fields)->file->spec;
    raft_spec_reading_of(fields)->network = value;
    spec->network_count = read_list(fields, value, &raft_spec_network_shape, spec->network);
}

static void check_list(struct raft_fields *fields, const struct raft_tree *value,
                       const struct raft_spec_fault *list)
{
    const struct raft_spec *spec = &raft_spec_reading_of(fields)->file->spec;
    const struct raft_tree *at = value != nullptr ? value->first : nullptr;
    for (uint32_t i = 0; !fields->failed && spec->nodes_count > 0 && at != nullptr;
         i++, at = at->next) {
        struct raft_fault fault = {.id = 0};
        char missing[RAFT_SPEC_LINKS_BYTES];
        bool has_link = raft_spec_fault_links(spec, &list[i], &fault, missing);
        if (missing[0] != 0) {
            raft_fields_complain(fields, raft_tree_find(at, "link"), "there is no node %s",
                                 missing);
        } else if (!has_link) {
            raft_fields_complain(fields, raft_tree_find(at, "link"),
                                 "this does not select any link between two nodes");
        }
    }
}

/* Checks that the links of both lists exist. It runs later, when the nodes are known. */
void raft_spec_check_file_faults(struct raft_fields *fields)
{
    const struct raft_spec_reading *reading = raft_spec_reading_of(fields);
    check_list(fields, reading->faults, reading->file->spec.faults);
    check_list(fields, reading->network, reading->file->spec.network);
}
