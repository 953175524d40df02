/* SPDX-License-Identifier: MIT
 *
 * A socket server with its recipe (spec/recipe.h), prepared for virtual time. A guest (guest.h)
 * runs it as the nodes of a world.
 *
 * The recipe means what it means for a real cluster. Its clients, probes and setup use virtual
 * connections to the node. The state of a node comes from its traffic, from etcd's messages or from
 * the probes. The traffic is checked in any case, and only probes show the state machine. Nothing
 * answers a request in place of the server.
 *
 * A step that needs the real world, such as a command, is left out with all that depends on it.
 */
#ifndef RAFT_GUEST_SERVER_H
#define RAFT_GUEST_SERVER_H

#include "guest/server/ports.h"
#include "spec/recipe.h"
#include "traffic/protocol.h"
#include "virtual/virtual.h"

enum { RAFT_GUEST_REASON_BYTES = 200 };

/* Where the role and the term of a node come from. */
enum raft_guest_source { RAFT_GUEST_TRAFFIC, RAFT_GUEST_ETCD, RAFT_GUEST_PROBES };

/* What a recipe allows in virtual time. A reason is "" if the thing is possible. */
struct raft_guest_abilities {
    enum raft_guest_source source;
    uint32_t nodes_max;
    char no_start[RAFT_GUEST_REASON_BYTES];    /* the server cannot run at all */
    char no_requests[RAFT_GUEST_REASON_BYTES]; /* put and get */
    char no_cas[RAFT_GUEST_REASON_BYTES];
    char no_probe[RAFT_GUEST_REASON_BYTES]; /* why the first probe that is left out cannot run */
    char no_snapshot[RAFT_GUEST_REASON_BYTES];
    char no_transfer[RAFT_GUEST_REASON_BYTES];
    bool has_snapshot;   /* no_snapshot is "" */
    bool has_transfer;   /* no_transfer is "" */
    bool has_applied;    /* a probe that runs has this rule */
    bool has_digest;     /* the same */
    bool skips_requests; /* no_requests is about a step that the recipe has */
    bool lacks_reads;    /* the recipe has a put that can run, but no get */
    bool has_voters;     /* a probe has this rule, so some nodes may have no vote */
    bool has_stale_reads;
    bool is_embedded; /* its Raft is ours (embedded.h) */
    bool has_setup;   /* the steps of `setup` and `after_start` run, and there are some */
};

void raft_guest_find_abilities(const struct raft_spec *spec, const struct raft_recipe *recipe,
                               struct raft_guest_abilities *abilities);

/* Returns whether a search is worth trying: nothing that is known without starting the server keeps
 * it or its clients from virtual time. */
bool raft_guest_suits_recipe(const struct raft_spec *spec, const struct raft_recipe *recipe);

struct raft_guest_server;

/* Reads the recipe, and tries the program as raft_virtual_prepare() does. The spec is copied; its
 * nodes are a pattern for clusters of any size. The watcher may be nullptr. nullptr: *end says why.
 */
struct raft_guest_server *raft_guest_server_prepare(const struct raft_spec *spec,
                                                    const struct raft_virtual_watcher *watcher,
                                                    struct raft_virtual_end *end);
void raft_guest_server_release(struct raft_guest_server **server); /* nullptr is fine */

/* These are borrowed. */
const struct raft_traffic_protocol *
raft_guest_server_protocol(const struct raft_guest_server *server);
/* Returns the ports that the nodes have opened, by their index, in the worlds of this process that
 * had the size of the spec. Sets *assigned to the nodes of those worlds. nullptr: there was none.
 */
const struct raft_guest_ports *raft_guest_server_ports(const struct raft_guest_server *server,
                                                       const struct raft_spec **assigned);
struct raft_virtual_program *raft_guest_server_program(const struct raft_guest_server *server);
const struct raft_guest_abilities *
raft_guest_server_abilities(const struct raft_guest_server *server);

#endif
