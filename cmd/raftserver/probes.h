/* SPDX-License-Identifier: MIT
 *
 * Asks the server what its recipe says: probes.c for its state, clients.c for its data.
 *
 * The probes run in real time, also while the cluster is frozen. What they have read is in a note
 * of the status table (notes/probed.h), for `raftctl config` and for the other nodes.
 *
 * Words of probes.c:
 * - A "rule" finds one field, such as the role or the term, in the answer to a probe.
 * - The "cluster probe" has the rule `cluster`, which shows that the right server answers. An
 *   answer is "early" if this is not confirmed yet. It is not used, and its probe is repeated.
 * - `setup` has the steps of the recipe that must succeed once for the whole cluster.
 * - "Wire facts" are a state that is read from the server's messages, not from probes.
 * - The mask `unknown` of a status has a bit for each field that is NOT known (raft/known.h). Its
 *   RAFT_SHM_* bits are flags, such as "a probe fails" (shm/cause.h).
 */
#ifndef RAFTSERVER_PROBES_H
#define RAFTSERVER_PROBES_H

#include "notes/checked.h"
#include "notes/probed.h"
#include "probe/poller.h"
#include "server.h"

struct probes {
    struct raft_recipe recipe;
    struct raft_probe_reading reading;
    struct raft_probe_caller caller;
    struct raft_probe_poller poller;
    struct raft_probe *asker;
    raft_time led_until;       /* of the last answer with a role, if the node led then; else 0 */
    struct raft_json *members; /* the list of GET /members; nullptr = none */
    bool has_one_port;         /* one of them has the same port number for Raft and HTTP */
    bool lacks_vote;           /* as GET /status of a raftnode says */
    char founding[24];         /* its founding id, from the same answer; "" = none */
    bool has_wire_facts;       /* the state comes from messages (wire.h), not from the probes */
    bool is_set_up;       /* `setup` has succeeded at some node. Until then the role is unknown. */
    bool has_noted_setup; /* the note says so */
};
extern struct probes probes;

/* Call it before the program starts: what a file has then is from an earlier process. */
enum raft_error probes_open(struct parts *parts);
/* Answers the open requests of clients: their outcome is unknown. */
void probes_close(void);
void probes_poll(void);
/* Returns whether a regular expression of the recipe matches the program's output. */
bool probes_match(const char *pattern, const char *output);
/* Ends the pause of each probe. */
void probes_ask_again(void);
/* Takes a piece of the program's output. */
void probes_take_output(struct raft_span text);
/* Sets the fields that probes can read, and `unknown`. */
void probes_status(struct raft_node_status *status);

/* Returns the index of the probe that gives the role; without one, that of the first probe. */
static inline uint32_t probes_find_role(void)
{
    uint32_t index = raft_probe_find(&probes.reading, RAFT_RECIPE_ROLE);
    return index != RAFT_RECIPE_STEPS_MAX ? index : 0;
}

/* Returns when the request began that gave the present value of a rule, as raft_clock_ms(). */
uint64_t probes_find_read_time(enum raft_recipe_rule rule);

/* Adds the applied index to a status that comes from the traffic. */
void probes_add_applied(struct raft_node_status *status);
/* Hides the role and the leader until `setup` has succeeded. */
void probes_hide_unprepared(struct raft_node_status *status);

/* -- note.c ------------------------------------------------------------------------------------ */

/* Publishes what the probes have read. */
void probes_write_note(void);
/* Tells the safety checks what they cannot compare, although the fields may be known. */
void probes_note_unchecked(void);
/* Adds the reasons for that to a note, if the probes supply the state of Raft. */
void probes_add_unchecked(struct raft_note_checked *note);
/* Takes a local port that the server has dialled while no node had it. */
void probes_note_unanswered(uint16_t port);
/* Takes each answer of a probe. why_wrong: see identity_check(). */
void note_take_answer(uint32_t index, const struct raft_probe_answer *answer,
                      const char *why_wrong);
/* Call it before the observers learn of this state. */
void note_take_role(const struct raft_node_status *now);
/* Returns whether the note must be written before its interval is over. */
bool note_has_news(void);
void note_read_all(void);
/* Returns the leader while the roles are hidden, because `setup` has not succeeded; 0 = none. */
raft_id note_find_hidden_leader(const struct raft_probe_caller *caller);

/* -- replicas.c -------------------------------------------------------------------------------- */

/* Call it after each answer to a probe. Publishes a verdict if the node's state differs. */
void replicas_compare(void);
bool replicas_has_compared(void);
void replicas_add_to_note(struct raft_note_probed *note);
/* Returns why the states are not compared; nullptr = they are. */
const char *replicas_explain_limit(const char *without_digest);

/* -- before_start.c ---------------------------------------------------------------------------- */

/* Runs the recipe's command of this name, if it has one, and waits for its end. */
enum raft_error before_start_run(char *message, size_t message_bytes);

/* -- members.c: for a raftnode on another host ------------------------------------------------- */

/* Asks for the members, if this kind of server tells them. */
void members_ask(void);
/* Returns a warning if the voters are not all known, or if the members know another HTTP address of
 * this raftnode, which has answered. "" = none. */
const char *members_cause(bool has_answered);
void members_add_to_note(struct raft_note_probed *note);
/* Returns a node that answers with another founding, or 0. Such nodes are ignored if none of them
 * leads, and a majority of all nodes has this node's founding. */
raft_id members_find_other_founding(void);
/* Sets the configuration, if it was read. */
void members_status(struct raft_node_status *status);

/* -- voters.c: for a server that runs here ----------------------------------------------------- */

void voters_open(void);
/* Sets the configuration that the rule `voters` has read, or marks it as unknown. */
void voters_status(struct raft_node_status *status);
/* Returns the members that the rule has read, or else those of cluster.json. */
struct raft_config voters_list_members(void);
/* Whether a removal is final, so that cluster.json has the members while no list is shown. */
bool voters_are_stored(void);
/* Whether no node is known to have joined, left or lost its vote. */
bool voters_are_founders(void);
/* Compares the server's list with these members. Without the rule `voters`, they count as its own.
 */
enum voters_match { VOTERS_UNSEEN, VOTERS_SAME, VOTERS_OTHER };
enum voters_match voters_compare(const struct raft_config *members);
void voters_add_to_note(struct raft_note_probed *note);
/* Returns why the voters that the server shows give no quorum; nullptr = they do, or it shows none.
 */
const char *voters_find_doubt(void);
/* Whether the last output of the server matches the field `removed`. */
bool voters_was_removed(const char *output);
/* Whether the rule shows that this node is no voter, here or at the leader. */
bool voters_has_left(void);
/* Writes an event if the voters have changed. At first all nodes count as voters. */
void voters_report(void);

/* -- nodes.c ----------------------------------------------------------------------------------- */

void nodes_open(const struct node_options *options, struct parts *parts);
/* Reads the nodes again if cluster.json has changed. Pointers to nodes become invalid. */
void nodes_refresh(void);
/* Returns the voters and learners of cluster.json. */
struct raft_config nodes_list_members(void);
bool nodes_are_all_up(void);

/* -- split.c: for a server that runs here ------------------------------------------------------ */

/* Whether the recipe can show a split. If so, pass the note of each node, and then compare. */
bool split_is_possible(void);
void split_take_note(uint32_t slot, const struct raft_note_probed *note);
void split_compare(void);
/* Whether clients must wait until it is known to which cluster the server belongs. */
bool split_awaits_comparison(void);
/* Returns why this server is not part of the cluster; nullptr = it is, as far as is known. */
const char *split_find_cause(void);
void split_add_to_note(struct raft_note_probed *note);
void split_hide_state(struct raft_node_status *status);

/* -- watch.c: for any node that runs elsewhere ------------------------------------------------- */

/* Returns the node that is watched in this slot, or 0. Use it in place of the cluster file, which
 * is read only once. The table keeps the note and the record of a removed node. */
raft_id watch_find_node(uint32_t slot);
/* Writes the event ANEW if the terms so far may be those of another cluster. Call it before the
 * observers learn of this state. read_ms: when the request began that gave the role. */
void watch_terms(const struct raft_node_status *now, uint64_t read_ms);
/* Adds to the note when this node led. Writes a verdict if another node led that term meanwhile. */
void watch_leaders(struct raft_note_probed *note);

/* -- identity.c -------------------------------------------------------------------------------- */

/* Returns the index of the probe that must confirm the cluster; RAFT_RECIPE_STEPS_MAX = none. */
uint32_t identity_find_probe(void);
/* Takes each answer of a probe. Returns why it may come from the wrong server; nullptr = it counts,
 * "" = ask again, after the probe for `cluster`. */
const char *identity_check(uint32_t index, struct raft_probe_answer *answer);
/* Returns why this answer of the probe for `cluster` does not confirm the server, as the end of a
 * sentence about the node; nullptr = it does. Without an answer, the last one is used. */
const char *identity_find_doubt(struct raft_probe_answer *answer);
/* The same for the role of the server. "" = it does not lead: the client shows only the last
 * reason, and that of the leader matters. */
const char *identity_find_wrong_role(bool may_follow);
void identity_add_to_note(struct raft_note_probed *note);

/* -- claims.c: for a node of an application ---------------------------------------------------- */

/* Takes each result of the probe for the role, before the observers learn of it. */
void claims_take_answer(bool leads, uint64_t asked_ms);
/* Call it regularly if a log shows the role, which holds until the log shows another one. */
void claims_take_log(bool leads);

/* -- stale.c ----------------------------------------------------------------------------------- */

/* Writes an event when this leader has lost the majority, and when it has one again. `told` is the
 * state that the events show. */
void stale_check(const struct raft_node_status *told);
/* Call it before the event of this node's election. Dates the end of each leader whose probe hangs,
 * because that probe gives up too late to time the failover. */
void stale_tell_predecessors(void);

/* -- clients.c --------------------------------------------------------------------------------- */

bool clients_is_leader(const struct raft_probe_caller *caller);
void clients_receive(const struct raft_packet *packet, const struct raft_address *from);
void clients_submit(struct raft_node *node, const struct raft_session_name *name,
                    struct raft_span command, raft_node_done done, void *context);

#endif
