/* SPDX-License-Identifier: MIT
 *
 * The audit: collects what nodes, disks and clients of one world do, and runs the checkers on it.
 *
 * The world feeds the audit with events as they happen. Each event goes to every checker of the
 * table (check_table.c) that handles its kind; then the audit updates its facts. So a checker sees
 * the facts from before the event. A checker has a name, a state of its own, and one function for
 * each kind of event that it needs. It does not know the core, the node or the world, so a test can
 * feed it any history. The first checker that finds an error calls raft_audit_fail().
 *
 * Logs are chains of hashes that begin at entry 1. Where a node has only a snapshot, the committed
 * chain takes the place of the beginning. Each entry of a chain names the configuration in force
 * there, so truncating a log also removes its configurations.
 *
 * Node ids are 1..64 here, so that a set of nodes fits into one number (bit id - 1).
 */
#ifndef RAFT_AUDIT_H
#define RAFT_AUDIT_H

#include "base/span.h"
#include "check/chain.h"
#include "log/log.h"

enum { RAFT_AUDIT_NODES_MAX = 64, RAFT_CHECKS_MAX = 24 };

/* What happens, and which fields of the event describe it. */
enum raft_check_event_kind {
    RAFT_ON_START,    /* id starts with the log of its disk and a snapshot up to index (0 = none)
                         with digest (0 = unknown) */
    RAFT_ON_CRASH,    /* id stops */
    RAFT_ON_TERM,     /* id is in term */
    RAFT_ON_ROLE,     /* id becomes role in term */
    RAFT_ON_ASKED,    /* id receives peer's vote request of term */
    RAFT_ON_VOTE,     /* id tells others that it votes for peer in term */
    RAFT_ON_APPEND,   /* id appends entry in memory; the audit sets hash */
    RAFT_ON_TRUNCATE, /* id removes index and all after it from memory */
    RAFT_ON_INSTALL,  /* a snapshot up to index with digest replaces id's log in memory; keep: the
                         entries after it stay */
    RAFT_ON_CONFIG,   /* id uses the configuration of entry index, whose voters are set */
    RAFT_ON_COMMIT,   /* id's commit index becomes index */
    RAFT_ON_APPLY,    /* id applies entry; digest is its state afterwards */
    RAFT_ON_PROMISE,  /* id is about to promise in term: a vote for peer (0 = none), and that it has
                         all entries up to index */
    RAFT_ON_MATCH,    /* leader id knows that peer has its log up to index */
    RAFT_ON_SENT, /* id sends peer an append of term: count entries after index; 0 = heartbeat */
    RAFT_ON_ANSWERED, /* id receives peer's reply to an append of term: ok, it has id's log up to
                         index; else it refuses index */
    RAFT_ON_DURABLE,  /* id's disk has finished write */
    RAFT_ON_LOSS,     /* id is down, and its disk loses the entries from index on */
    RAFT_ON_WIPE,     /* id is down, and gets a new, empty disk */
    RAFT_ON_CALL,     /* a client sends call */
    RAFT_ON_RETURN,   /* a client knows the outcome of call */
    RAFT_ON_HEALED,   /* from now on the nodes in set have no faults */
    RAFT_ON_DUE,      /* by now the nodes in set (0 = the healed ones) must have recovered */
    RAFT_ON_COUNT
};

enum raft_check_outcome {
    RAFT_CHECK_DONE,   /* answered: ok, with a result */
    RAFT_CHECK_UNKNOWN /* may be done now, later or never */
};

/* One operation of a client. The first 24 stored bytes of its command are client and seq. */
struct raft_check_call {
    uint64_t name;            /* raft_audit_name() of those bytes */
    uint32_t client;          /* the client's number */
    uint64_t seq;             /* of the client */
    bool read;                /* goes by read index: it has no entry */
    struct raft_span command; /* call: as the app gets it; borrowed during the event */
    enum raft_check_outcome outcome;
    raft_index index;        /* done: of its entry, or the read index */
    struct raft_span result; /* done: of the app; borrowed during the event */
};

struct raft_check_event {
    enum raft_check_event_kind kind;
    raft_id id; /* 0 = the event is about no single node */
    raft_id peer;
    raft_term term;
    raft_index index;
    enum raft_role role;
    bool keep;
    bool ok;
    bool ran;     /* apply: the app ran the command, which was no repeated one */
    uint64_t set; /* of nodes */
    uint32_t count;
    uint64_t hash;
    uint64_t digest;
    const struct raft_entry *entry;
    struct raft_span result; /* apply, ran: of the app */
    const struct raft_log_write *write;
    const struct raft_check_call *call;
};

/* A configuration as sets of nodes. */
struct raft_check_config {
    raft_index index; /* of its entry, 0 = the first configuration */
    uint64_t hash;    /* of the chain there */
    uint64_t voters;  /* the new half, or the only one */
    uint64_t old;     /* the outgoing half; 0 = not joint */
    uint64_t learners;
    uint64_t joining; /* learners that become voters by themselves */
};

struct raft_audit_disk {
    raft_term term;
    raft_id vote;
    raft_index commit;
    struct raft_chain chain;
};

/* What the audit knows of one node. */
struct raft_audit_node {
    raft_id id;
    bool up;
    raft_term given; /* a start state makes it the leader of this term without votes; 0 = none */
    enum raft_role role;
    raft_term term;
    raft_index commit;
    raft_index applied;
    struct raft_chain chain; /* the log in memory */
    struct raft_audit_disk disk;
    struct {
        raft_term term;
        raft_id vote;
        raft_index acked;
        uint64_t hash; /* of the chain at acked */
    } promised;        /* the newest promise */
    struct {
        struct raft_chain chain; /* the log before the loss; emptied when the disk has caught up */
        raft_term term;          /* leaders up to this term may rely on lost entries */
    } lost;                      /* after RAFT_ON_LOSS */
    uint32_t wipes;              /* disks that it had before this one */
    struct raft_chain wiped;     /* the newest log of those: a leader may still count its replies */
};

struct raft_audit;

typedef void raft_check_handler(struct raft_audit *audit, const struct raft_check_event *event);

/* What is wrong if a checker fails. Wrong answers to clients are unsafe too. */
enum raft_check_subject { RAFT_CHECK_SAFETY, RAFT_CHECK_ANSWERS, RAFT_CHECK_LIVENESS };

struct raft_check {
    const char *name;
    enum raft_check_subject subject;
    size_t bytes;  /* of its state, which begins as zeros */
    uint32_t maps; /* its state begins with so many raft_check_map; the audit frees them */
    void (*finish)(void *state); /* frees the rest of its state; nullptr = nothing */
    bool local;                  /* also runs if messages are forged */
    raft_check_handler *on[RAFT_ON_COUNT];
};

struct raft_audit {
    const raft_time *now; /* borrowed: the world's clock */
    raft_time heartbeat;  /* interval; set by the world */
    uint32_t without;     /* mask of checkers that do not run (places in the table) */
    bool forged;          /* messages are forged: only local checkers run */
    uint64_t states_max;  /* bounds a search for another order of the answers; 0 = the default */
    struct raft_audit_node *nodes[RAFT_AUDIT_NODES_MAX]; /* by id - 1; nullptr = unknown */
    uint32_t nodes_count;                                /* the highest known id */
    struct raft_check_config *configs; /* all that ever were, the first one at 0 */
    uint32_t configs_count;
    size_t configs_capacity;
    struct raft_chain committed;
    raft_term *committed_in; /* by index - 1: term of the node that committed it first */
    size_t committed_in_capacity;
    void *states[RAFT_CHECKS_MAX];    /* of the table's checkers; nullptr = not made yet */
    void *state;                      /* of the checker that runs */
    const struct raft_check *present; /* the checker that runs; nullptr = none */
    const struct raft_check *broken;  /* the checker that failed; nullptr = none */
    char failure[512];                /* what it found, empty = nothing */
    size_t finding; /* offset in failure of the text after the time and the name */
};

/* Begins an audit of a cluster that begins with these voters. */
struct raft_audit *raft_audit_create(uint64_t voters, const raft_time *now);
void raft_audit_destroy(struct raft_audit *audit);

/* Runs the checkers on an event, then updates the facts. Does nothing after a failure. */
void raft_audit_feed(struct raft_audit *audit, struct raft_check_event *event);

/* Notes an error; only the first one counts. */
[[gnu::cold, gnu::format(printf, 2, 3)]]
void raft_audit_fail(struct raft_audit *audit, const char *format, ...);

/* Is the event a promise with the same term and vote as the node's previous one? */
bool raft_audit_repeats(struct raft_audit *audit, const struct raft_check_event *event);

/* Returns the facts of a node; creates them at the first call. */
struct raft_audit_node *raft_audit_node(struct raft_audit *audit, raft_id id);

/* Whether a leader may rely on acknowledgements that the peer gave before its disk lost entries. */
static inline bool raft_audit_is_outdated(const struct raft_audit_node *leader,
                                          const struct raft_audit_node *peer)
{
    return leader->term <= peer->lost.term;
}

/* Returns the nodes whose disks have a chain's entries up to an index. Entries that a disk has lost
 * count too, because the node still votes as if it had them. So do those of a wiped disk. */
uint64_t raft_audit_holders(const struct raft_audit *audit, const struct raft_chain *chain,
                            raft_index index);

/* Returns the configuration in force at an index of a chain; UINT64_MAX gives the newest one. */
const struct raft_check_config *raft_audit_config(const struct raft_audit *audit,
                                                  const struct raft_chain *chain, raft_index index);

/* Returns the nodes that an append makes members. */
uint64_t raft_audit_newcomers(const struct raft_audit *audit,
                              const struct raft_check_event *append);

/* Returns a command's name: a hash of the client id and seq in its entry; 0 = not a client's. */
uint64_t raft_audit_name(const void *data, size_t bytes);

/* Writes a set of nodes as "n1 n3", or "none". */
struct raft_check_names {
    char text[4 * RAFT_AUDIT_NODES_MAX];
};
struct raft_check_names raft_check_names(uint64_t set);

/* Do the members of set make a quorum? In both halves, if the configuration is joint. */
bool raft_check_config_is_quorum(const struct raft_check_config *config, uint64_t set);
/* Does every quorum contain a node of the set? */
bool raft_check_config_is_met(const struct raft_check_config *config, uint64_t set);
/* Does every quorum of one share a node with every quorum of the other? */
bool raft_check_config_intersect(const struct raft_check_config *a,
                                 const struct raft_check_config *b);
/* Do the nodes of set make a quorum, even if all others that are joining become voters? */
bool raft_check_config_can_go_on(const struct raft_check_config *config, uint64_t set);
/* Like raft_check_config_can_go_on(), for every configuration that may come into force: the newest
 * committed one, and all later ones of any log. */
bool raft_audit_can_go_on(const struct raft_audit *audit, uint64_t set);
/* Whether one of the candidates can be elected with the votes of these voters and its own, if all
 * of them are up. The log of a voter counts as it was before its disk lost a part of it. */
bool raft_audit_can_elect(const struct raft_audit *audit, uint64_t candidates, uint64_t voters);
/* Returns false if the payload of a CONFIG entry is damaged. */
[[nodiscard]] bool raft_check_config_decode(const struct raft_entry *entry,
                                            struct raft_check_config *config);

/* check_table.c: all checkers, ended by nullptr. */
extern const struct raft_check *const raft_check_list[];

/* Writes the names of checkers with - for blanks, joined by commas; "none" for mask 0. */
void raft_check_text(uint32_t mask, char *text, size_t bytes);
/* Returns false, with a message, if there is no such checker. */
[[nodiscard]] bool raft_check_parse(const char *text, uint32_t *mask, char *message,
                                    size_t message_bytes);

#endif
