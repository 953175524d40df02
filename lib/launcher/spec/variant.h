/* SPDX-License-Identifier: MIT
 *
 * A variant is a new cluster with the settings of another one, of which one may be changed. It
 * shares no port, identity or data with its original, so both can run at the same time.
 *
 * Fields are set and listed through the table of spec_fields.c. A new row there needs no code here;
 * it counts as a setting of raftctl's own nodes.
 */
#ifndef RAFT_SPEC_VARIANT_H
#define RAFT_SPEC_VARIANT_H

#include "spec/spec.h"
#include "json/json.h"

/* Keeps the settings and the voters of a description, and clears the rest. */
void raft_variant_begin(struct raft_spec *spec);

/* Sets a field of a cluster file to a value in YAML. A quality of links, such as delay, is set for
 * all links. A field that these nodes would ignore is refused. */
enum raft_error raft_variant_set(struct raft_spec *spec, const char *field, const char *value,
                                 char *message, size_t message_bytes);

/* Lets the nodes run the server of a recipe, or with nullptr raftctl's own Raft. */
void raft_variant_set_server(struct raft_spec *spec, const struct raft_spec *server);

/* Gives the variant a name, an identity and ports that are free now, and checks it. */
enum raft_error raft_variant_make(const struct raft_spec *variant, const char *name,
                                  struct raft_spec *spec, char *message, size_t message_bytes);

/* Returns the settings that have an effect on the nodes, with their defaults, as an object of
 * texts. It lacks the faults. A text that may contain a secret is replaced by its digest. */
struct raft_json *raft_variant_settings(const struct raft_spec *spec);

#endif
