/* SPDX-License-Identifier: MIT
 *
 * Prints the headline and the table of `status`, and gives its exit code. view/fields.h defines the
 * columns.
 */
#include "state/status_table.h"

#include <string.h>

#include "output/print.h"
#include "state/blind_spots.h"
#include "view/fields.h"

int status_exit(const struct raft_view *view)
{
    if (view == nullptr || (view->health == RAFT_HEALTH_DOWN && !view->supervised)) {
        return EXIT_NOT_RUNNING;
    }
    return view->leader != 0 ? EXIT_DONE : EXIT_FALSE;
}

static enum colour colour_of(const struct raft_view *view, const struct raft_view_node *node)
{
    if (!raft_view_is_up(node)) {
        return node->process == RAFT_SHM_PROCESS_PAUSED ? YELLOW : RED;
    }

    enum colour other = node->stale_leader || node->overdue ? YELLOW : PLAIN;
    return node->id == view->leader ? GREEN : other;
}

/* Prints unusual states: ", FROZEN, rate 0.1, 2 breakpoints, edited". */
static void print_modes(const struct call *call)
{
    const struct raft_view *view = call->view;
    if (view->frozen) {
        printf(", %sFROZEN%s", print_colour(call->colour, CYAN), print_colour(call->colour, PLAIN));
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (!view->frozen && view->nodes[i].frozen) {
            printf(", n%u FROZEN", view->nodes[i].id);
        }
    }

    if (view->rate != REAL_RATE_PPM) {
        printf(", rate %g", (double)view->rate / REAL_RATE_PPM);
    }

    uint32_t breaks = 0;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        if (view->breaks.list[i].id != 0) {
            breaks++;
        }
    }
    if (breaks > 0) {
        printf(", %u breakpoint%s", breaks, raft_plural(breaks));
    }

    printf("%s", view->edited ? ", edited" : "");
}

static void print_headline(const struct call *call, bool is_unsafe)
{
    const struct raft_view *view = call->view;
    enum colour colour = RED;
    if (is_unsafe) {
        colour = RED;
    } else if (view->health == RAFT_HEALTH_HEALTHY) {
        colour = GREEN;
    } else if (view->health == RAFT_HEALTH_DEGRADED) {
        colour = YELLOW;
    }

    printf("%s: %s%s%s", view->name, print_colour(call->colour, colour),
           is_unsafe ? "UNSAFE" : raft_health_text(view->health),
           print_colour(call->colour, PLAIN));
    print_modes(call);
    printf(", ");

    if (view->leader != 0) {
        printf("leader n%u, ", view->leader);
    } else if ((view->unknown & RAFT_KNOWN_LEADER) != 0) {
        printf("leader -, ");
    } else if (view->health != RAFT_HEALTH_NO_LEADER) { /* Else the health has said it. */
        printf("no leader, ");
    }

    if (!raft_view_has_votes(view)) {
        printf("%u/%u up%s\n", view->up, view->nodes_count,
               view->supervised ? "" : ", no supervisor");
        return;
    }

    char term[RAFT_FIELD_NUMBER_BYTES];
    char commit[RAFT_FIELD_NUMBER_BYTES];
    char quorum[RAFT_FIELD_NUMBER_BYTES] = "-";
    if (raft_view_knows_voters(view)) {
        snprintf(quorum, sizeof quorum, "%u", view->quorum);
    }

    printf("term %s, commit %s, %u/%u up, quorum %s%s%s\n", raft_field_headline_term(view, term),
           raft_field_highest(view, RAFT_KNOWN_COMMIT, commit), view->up, view->nodes_count, quorum,
           view->joint ? " of both halves (joint)" : "", view->supervised ? "" : ", no supervisor");
}

/* The nodes of an application have none of Raft's state. */
static bool is_of_raft(const struct raft_field *field)
{
    static const char *const names[] = {"substate", "term", "vote",      "commit", "applied",
                                        "lag",      "log",  "heartbeat", "digest", "member"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (field == raft_field_find(names[i], strlen(names[i]))) {
            return true;
        }
    }

    return false;
}

static bool is_shown(const struct raft_field *field, const struct raft_view *view, bool is_wide)
{
    if (!raft_view_has_votes(view) && is_of_raft(field)) {
        return false;
    }

    bool is_tcp = view->cluster.transport == RAFT_TRANSPORT_TCP;
    bool has_name = false;
    bool has_frozen = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        has_name |= view->nodes[i].service.name[0] != 0;
        has_frozen |= view->nodes[i].frozen;
    }

    const bool shown[] = {[RAFT_FIELD_ALWAYS] = true,
                          [RAFT_FIELD_SPARE] = true,
                          [RAFT_FIELD_WIDE] = is_wide,
                          [RAFT_FIELD_NAMED] = has_name,
                          [RAFT_FIELD_ON_UDP] = is_wide && !is_tcp,
                          [RAFT_FIELD_ON_TCP] = is_wide && is_tcp,
                          [RAFT_FIELD_FROZEN] = has_frozen,
                          [RAFT_FIELD_MIXED] = raft_view_has_mixed_versions(view),
                          [RAFT_FIELD_ON_REQUEST] = false};
    return shown[field->shown];
}

static bool is_empty(const struct raft_field *field, const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        char text[RAFT_FIELD_TEXT_BYTES];
        raft_field_print(field, view, &view->nodes[i], text, sizeof text);
        if (strcmp(text, "-") != 0) {
            return false;
        }
    }
    return true;
}

struct columns {
    const struct raft_field *fields[64]; /* A table has no more. */
    uint32_t count;
    char omitted[256]; /* the headings of those that the cluster can never fill */
};

static struct columns choose_columns(const struct call *call, bool is_wide)
{
    const struct blind_spots spots = blind_spots_to_omit(call);
    struct columns columns = {};

    const struct raft_field *field;
    for (uint32_t i = 1; (field = raft_field_column(i)) != nullptr; i++) {
        if (!is_shown(field, call->view, is_wide)) {
            continue;
        }

        /* A value is never hidden, even if the recipe did not promise it. */
        if (blind_spots_has_column(&spots, field) && is_empty(field, call->view)) {
            raft_text_join(columns.omitted, sizeof columns.omitted, ", ", "%s", field->heading);
        } else {
            columns.fields[columns.count++] = field;
        }
    }
    return columns;
}

static void add_headings(struct table *table, const struct columns *columns, bool is_wide)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        const struct raft_field *field = columns->fields[i];

        /* `right` marks columns that align right, `spare` those that a narrow screen omits. */
        uint64_t bit = UINT64_C(1) << i;
        if (raft_field_is_number(field)) {
            table->right |= bit;
        }
        if (!is_wide && field->shown == RAFT_FIELD_SPARE) {
            table->spare |= bit;
        }

        table_add(table, BOLD, "%s", field->heading);
    }
}

static void add_node(struct table *table, const struct columns *columns,
                     const struct raft_view *view, const struct raft_view_node *node)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        const struct raft_field *field = columns->fields[i];
        char text[RAFT_FIELD_TEXT_BYTES];
        raft_field_print(field, view, node, text, sizeof text);

        /* The id has its own column here, so a missing name is not replaced by it. */
        bool is_nameless = field->shown == RAFT_FIELD_NAMED && node->service.name[0] == 0;
        table_add(table, colour_of(view, node), "%s", is_nameless ? "-" : text);
    }
}

bool status_is_wanted(const struct raft_target *only, raft_id id)
{
    for (uint32_t i = 0; only != nullptr && i < only->count; i++) {
        if (only->ids[i] == id) {
            return true;
        }
    }
    return only == nullptr;
}

void status_print(const struct call *call, const struct raft_target *only, bool wide,
                  bool is_unsafe)
{
    const struct raft_view *view = call->view;
    const struct columns columns = choose_columns(call, wide);
    struct table table;
    table_init(&table, columns.count);

    print_headline(call, is_unsafe);
    add_headings(&table, &columns, wide);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (status_is_wanted(only, view->nodes[i].id)) {
            add_node(&table, &columns, view, &view->nodes[i]);
        }
    }

    table_print(&table, stdout, call->colour);
    if (columns.omitted[0] != '\0') {
        printf("%snot available for these nodes: %s%s\n", print_colour(call->colour, DIM),
               columns.omitted, print_colour(call->colour, PLAIN));
    }
}
