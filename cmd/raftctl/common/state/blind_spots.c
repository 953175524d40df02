/* SPDX-License-Identifier: MIT
 *
 * A server's state comes from one of three sources, which its recipe chooses: etcd's messages
 * (cmd/raftserver/wire.c), other traffic (cmd/raftserver/traffic_note.c), or probes
 * (cmd/raftserver/probes.c). This file lists what each of them can show at best.
 */
#include "state/blind_spots.h"

#include <string.h>
#include <unistd.h>

#include "spec/recipe.h"
#include "spec/stored.h"

enum : uint32_t {
    ALL_CHECKS = (1U << RAFT_LIVE_COUNT) - 1,

    /* Only raftctl's own Raft reports these. */
    INNER_FIELDS = RAFT_KNOWN_APPLIED | RAFT_KNOWN_STORE | RAFT_KNOWN_INVARIANTS,

    /* Only messages show these, because no rule of a probe reads them. */
    MESSAGE_FIELDS = RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_VOTE | RAFT_KNOWN_LOG
};

static uint32_t check_bit(enum raft_live_check check)
{
    return 1U << check;
}

static bool decodes_etcd(const struct raft_spec *spec, const struct raft_recipe *recipe)
{
    return raft_recipe_shows_etcd(recipe) && !raft_spec_is_connected(spec) &&
           spec->founders_count > 1;
}

/* Returns whether a probe sends a request for this value, as opposed to reading it from a file. */
/* The first probe that has the rule supplies its value. */
static bool asks_for(const struct raft_recipe *recipe, enum raft_recipe_rule rule)
{
    const struct raft_recipe_step *probe = raft_recipe_find_probe(recipe, rule);
    return probe != nullptr && probe->source != RAFT_RECIPE_FILE;
}

static struct blind_spots find_for_probes(const struct raft_spec *spec,
                                          const struct raft_recipe *recipe)
{
    struct blind_spots spots = {.fields = INNER_FIELDS | MESSAGE_FIELDS, .checks = ALL_CHECKS};

    bool has_term = raft_recipe_has_rule(recipe, RAFT_RECIPE_TERM);
    if (!has_term) {
        spots.fields |= RAFT_KNOWN_TERM;
    }

    if (!raft_recipe_has_rule(recipe, RAFT_RECIPE_COMMIT)) {
        spots.fields |= RAFT_KNOWN_COMMIT;
    }

    /* Without a rule for the role, the term of a leader may be outdated. */
    if (has_term && raft_recipe_has_rule(recipe, RAFT_RECIPE_ROLE)) {
        spots.checks &= ~check_bit(RAFT_LIVE_ELECTION);
    }

    /* An unseen restart or a new Raft group would lower both numbers legitimately. */
    bool has_one_history = !raft_spec_is_connected(spec) && !raft_recipe_has_new_group(recipe);
    if (has_one_history && asks_for(recipe, RAFT_RECIPE_TERM) &&
        asks_for(recipe, RAFT_RECIPE_COMMIT)) {
        spots.checks &= ~check_bit(RAFT_LIVE_MONOTONE);
    }
    return spots;
}

static struct blind_spots find_for_traffic(void)
{
    uint32_t of_elections = check_bit(RAFT_LIVE_ELECTION) | check_bit(RAFT_LIVE_VOTES);
    return (struct blind_spots){.fields = INNER_FIELDS | RAFT_KNOWN_LOG,
                                .checks = ALL_CHECKS & ~of_elections};
}

/* For stdio nodes, and for etcd without TLS. */
static struct blind_spots find_for_messages(void)
{
    return (struct blind_spots){.fields = INNER_FIELDS, .checks = check_bit(RAFT_LIVE_SELF)};
}

static struct blind_spots find_for_recipe(const struct raft_spec *spec,
                                          const struct raft_recipe *recipe)
{
    struct blind_spots spots;
    if (decodes_etcd(spec, recipe)) {
        spots = find_for_messages();
    } else if (recipe->reads_traffic) {
        spots = find_for_traffic();
    } else {
        spots = find_for_probes(spec, recipe);
    }

    if (raft_recipe_has_rule(recipe, RAFT_RECIPE_APPLIED)) {
        spots.fields &= ~(uint32_t)RAFT_KNOWN_APPLIED;
    }

    /* A remote node may be restored unseen, so its state is never compared. */
    bool shows_state = raft_recipe_has_digest(recipe) || recipe->hash.source != RAFT_RECIPE_NONE;
    if (shows_state && !raft_spec_is_connected(spec)) {
        spots.checks &= ~check_bit(RAFT_LIVE_STATE_MACHINE);
    }
    return spots;
}

static struct blind_spots find_for_servers(const struct call *call)
{
    static struct raft_spec spec; /* static because they are large */
    static struct raft_recipe recipe;
    char why[256];

    /* A test may have deleted the cluster's files. */
    if (!raft_stored_peek(&call->paths, &spec) ||
        raft_recipe_read(&spec, "recipe", &recipe, why, sizeof why) != RAFT_OK) {
        return (struct blind_spots){};
    }
    return find_for_recipe(&spec, &recipe);
}

struct blind_spots blind_spots_to_omit(const struct call *call)
{
    if (call->verbose || isatty(STDOUT_FILENO) != 1 || raft_view_can(call->view, RAFT_CAN_REPORT)) {
        return (struct blind_spots){};
    }

    struct blind_spots spots =
        raft_view_has_servers(call->view) ? find_for_servers(call) : find_for_messages();
    spots.lacks = call->view->cluster.lacks;
    return spots;
}

bool blind_spots_has_column(const struct blind_spots *spots, const struct raft_field *column)
{
    /* What columns require in addition to raft_field.needs. */
    static const struct {
        const char *name;
        uint32_t field;
        uint32_t ability;
    } requirements[] = {
        {"log", .field = RAFT_KNOWN_LOG},
        {"heartbeat", .field = RAFT_KNOWN_SUBSTATE}, /* Both come from single messages. */
        {"digest", .ability = RAFT_CAN_DIGEST},
        {"udp", .ability = RAFT_CAN_USE_TRANSPORT},
        {"tcp", .ability = RAFT_CAN_USE_TRANSPORT},
        {"http", .ability = RAFT_CAN_USE_TRANSPORT},
        {"pid", .ability = RAFT_CAN_CONTROL},
        {"restarts", .ability = RAFT_CAN_CONTROL},
        {"faults", .ability = RAFT_CAN_CONTROL},
    };

    for (size_t i = 0; i < sizeof requirements / sizeof requirements[0]; i++) {
        if (strcmp(requirements[i].name, column->name) == 0) {
            return (spots->fields & requirements[i].field) != 0 ||
                   (spots->lacks & requirements[i].ability) != 0;
        }
    }
    return (spots->fields & column->needs) != 0;
}

bool blind_spots_has_check(const struct blind_spots *spots, enum raft_live_check check)
{
    return (spots->checks & check_bit(check)) != 0;
}
