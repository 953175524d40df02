/* SPDX-License-Identifier: MIT
 *
 * Drops the packets of another cluster, and keeps a node that has lost its data from voting and
 * acknowledging. Both are recognized by random ids (folders.h): each data folder has one, and each
 * cluster has one, its "founding". A configuration names the folder of each voter. A node stores
 * both ids in the "label" of its log, the founding only once it is committed.
 *
 * Raft messages and state packets (state_packets.c) carry these ids in a "stamp":
 *
 *     folder      the sender's folder; 0 = there is no stamp, as from an older version
 *     founding    the sender's founding; 0 = it has none yet
 *     is_settled  that founding is in the sender's label
 *     expects     the folder that the sender expects of the receiver; 0 = none
 *
 * raft_node_folders_admit() checks a received packet in three steps:
 *
 * 1. A message is dropped if it is "foreign": its founding must not mix with this node's.
 * 2. Otherwise this node may adopt the sender's settled founding.
 * 3. If the sender has a founding, its request for a vote must expect this node's folder. A voter's
 *    append reply must come from the folder that the configuration names.
 *
 * A node is "empty" if its log has never had entries. voter_folders.founding is this node's
 * founding, committed or not; label.founding is 0 until it is settled.
 */
#include "log/origin.h"
#include "node/internal.h"

static void update_peer_folder(struct raft_native *node, struct raft_peer_info *peer_info,
                               uint64_t folder);
static void report_foreign(struct raft_native *node, struct raft_peer_info *peer_info,
                           const struct raft_packet *packet);
static bool may_share_founding(const struct raft_native *node, const struct raft_packet *packet);
static bool adopt_founding(struct raft_native *node, const struct raft_packet *packet);
static bool admit_request(struct raft_native *node, const struct raft_packet *packet);
static void report_own_loss(struct raft_native *node, const struct raft_packet *packet);
static bool admit_reply(struct raft_native *node, struct raft_peer_info *peer_info,
                        uint64_t folder);

/* Tells the observers why a peer is refused, once for each of its processes. Sends it a state
 * packet, so that it sees this node's stamp too. */
static void report_refused(struct raft_native *node, struct raft_peer_info *peer_info,
                           enum raft_wait_kind kind)
{
    const struct raft_node_wait wait = {kind, peer_info->peer};
    if (peer_info->refused != peer_info->incarnation) {
        peer_info->refused = peer_info->incarnation;
        NOTIFY(node, waits, &wait);
        raft_node_state_query(node, peer_info->peer);
    }
}

/* Whether the packet has another founding that must not mix with this node's. A founding that is
 * not committed is an ordinary entry, which a later leader may replace. That is impossible if this
 * node has committed entries, or if both foundings have the same term: Raft would take the two
 * entries for equal. Term 0 marks a founding that was added to an existing log. */
static bool is_foreign(const struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_node_folders *folders = &node->folders;
    const struct raft_stamp *stamp = &packet->stamp;
    if (stamp->founding == 0 || stamp->founding == folders->voter_folders.founding) {
        return false;
    }

    if (folders->label.founding != 0) { /* Only an empty node may change a settled founding. */
        bool is_empty = !folders->has_entries && node->fetch.from == 0; /* fetches no snapshot */
        bool may_adopt = is_empty && stamp->is_settled && packet->kind != RAFT_PACKET_STATE;
        return !may_adopt;
    }

    raft_term term = raft_founding_term(stamp->founding);
    return term != 0 &&
           (node->commit > 0 || term == raft_founding_term(folders->voter_folders.founding));
}

/* Older versions cannot read a stamped message, so a node without a founding is careful. */
static bool may_stamp_message(struct raft_native *node, raft_id to)
{
    if (node->folders.voter_folders.founding != 0) {
        return true;
    }

    /* Without a stamp, an empty node would look like an older version itself. With
     * options.founds_late that does no harm. */
    const struct raft_peer_info *peer_info = raft_node_peer_info(node, to);
    if (!node->folders.has_entries && !node->options.founds_late) {
        return !raft_peer_is_older_version(peer_info);
    }

    return raft_peer_sends_stamps(peer_info);
}

/* Returns the folder that the receiver of a message must have; 0 = none is named. */
static uint64_t find_expected_folder(struct raft_native *node, const struct raft_packet *packet)
{
    /* In a unanimous election (copies.c) each member votes with the folder that it has. */
    if (node->folders.needs_all && packet->message.type == RAFT_MESSAGE_VOTE) {
        return raft_node_peer_info(node, packet->to)->folder;
    }

    if (packet->message.type == RAFT_MESSAGE_APPEND_REPLY) {
        return 0;
    }

    const struct raft_voter_folder *voter =
        raft_metadata_find_voter(&node->folders.voter_folders, packet->to);
    return voter != nullptr ? voter->folder : 0;
}

/* Adds the stamp to a Raft message or a state packet. */
void raft_node_folders_stamp(struct raft_native *node, struct raft_packet *packet)
{
    const struct raft_node_folders *folders = &node->folders;
    if (folders->label.folder == 0) { /* This node acts as an older version. */
        return;
    }

    struct raft_stamp stamp = {.folder = folders->label.folder,
                               .founding = folders->voter_folders.founding,
                               .is_settled = folders->label.founding != 0};

    if (packet->kind == RAFT_PACKET_STATE) {
        packet->stamp = stamp;
    } else if (packet->kind == RAFT_PACKET_MESSAGE && may_stamp_message(node, packet->to)) {
        stamp.expects = find_expected_folder(node, packet);
        packet->stamp = stamp;
    }
}

/* A founded cluster ignores a node without a folder id. So with options.defers_folder, the node
 * stores its id when it hears of a founding. After an error, the next packet tries again. */
static void take_deferred_folder(struct raft_native *node, const struct raft_stamp *stamp)
{
    struct raft_node_folders *folders = &node->folders;
    struct raft_log_label label = {.folder = node->options.folder};
    if (node->options.defers_folder && folders->label.folder == 0 && stamp->is_settled &&
        raft_log_label(node->ports.log, &label) == RAFT_OK) {
        folders->label = label;
    }
}

/* Whether the sender of this state packet may still take an id: it has not heard this node yet. */
static bool may_take_folder(const struct raft_native *node, const struct raft_packet *packet)
{
    return node->options.founds_late && packet->state.known != node->options.incarnation;
}

/* For a founded node: does the sender lead a history without a founding, with committed entries? */
static bool is_from_second_history(const struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    if (packet->stamp.founding != 0 || message->type != RAFT_MESSAGE_APPEND ||
        message->append.commit == 0) {
        return false;
    }

    /* If the founding names the sender's folder, the sender has only missed the founding. */
    const struct raft_voter_folder *voter =
        raft_metadata_find_voter(&node->folders.voter_folders, packet->from);
    return voter == nullptr || !raft_folder_is_related(voter->folder, packet->stamp.folder);
}

static bool has_newer_log(const struct raft_status *status, const struct raft_vote *vote)
{
    if (status->last_term != vote->last_term) {
        return status->last_term > vote->last_term;
    }
    return status->last > vote->last_index;
}

/* For a node that has entries but no founding, and a founded sender: is this node's log a second
 * history? */
static bool is_in_second_history(const struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    struct raft_status status;
    raft_status(node->core, &status);

    /* The founding names this folder. If the node has only missed the founding, its log is not
     * newer than a founded candidate's. */
    if (raft_folder_is_related(packet->stamp.expects, node->folders.label.folder)) {
        return message->type == RAFT_MESSAGE_VOTE && has_newer_log(&status, &message->vote);
    }

    /* An old copy or the log of a start state looks like a second history. So a node refuses a
     * founded leader only if it has committed entries and has another leader. */
    if (message->type == RAFT_MESSAGE_APPEND || message->type == RAFT_MESSAGE_SNAPSHOT) {
        return node->commit > 0 && status.leader != 0;
    }

    return true;
}

/* With options.founds_late, a majority of emptied nodes begins a second history, without a
 * founding. Returns whether this message crosses between the two. */
static bool is_other_history(const struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_node_folders *folders = &node->folders;
    if (folders->label.founding != 0) {
        return is_from_second_history(node, packet);
    }

    if (folders->has_entries && folders->voter_folders.founding == 0 && packet->stamp.is_settled) {
        return is_in_second_history(node, packet);
    }
    return false;
}

static void note_foreign(struct raft_native *node, struct raft_peer_info *peer_info)
{
    node->founding.foreign_node = peer_info->peer;
    node->founding.foreign_heard_at = node->now;
    report_refused(node, peer_info, RAFT_WAIT_FOREIGN);
}

/* Records what a packet tells about its sender's process, folder and founding. */
static void note_sender(struct raft_native *node, struct raft_peer_info *peer_info,
                        const struct raft_packet *packet)
{
    peer_info->incarnation = packet->incarnation;

    if (packet->stamp.folder != 0) {
        peer_info->stamp_sender = packet->incarnation;
        peer_info->founding = packet->stamp.founding;
        update_peer_folder(node, peer_info, packet->stamp.folder);
        return;
    }

    /* A state packet without a stamp is from an older version. */
    bool is_founded = node->folders.label.founding != 0;
    if (packet->kind == RAFT_PACKET_STATE && is_founded && !may_take_folder(node, packet)) {
        report_refused(node, peer_info, RAFT_WAIT_OLDER);
    }
}

/* Returns whether a Raft message from this node's own cluster may be processed. */
static bool admit_message(struct raft_native *node, struct raft_peer_info *peer_info,
                          const struct raft_packet *packet)
{
    switch (packet->message.type) {
    case RAFT_MESSAGE_VOTE:
    case RAFT_MESSAGE_APPEND:
    case RAFT_MESSAGE_SNAPSHOT:
    case RAFT_MESSAGE_TIMEOUT_NOW:
        return admit_request(node, packet);
    case RAFT_MESSAGE_APPEND_REPLY:
        /* The core counts only a reply of this term, so any other one needs no check of its
         * folder. */
        return packet->message.term != node->term ||
               admit_reply(node, peer_info, packet->stamp.folder);
    case RAFT_MESSAGE_VOTE_REPLY:
    case RAFT_MESSAGE_READ:
    case RAFT_MESSAGE_READ_REPLY:
        break;
    }
    return true;
}

/* Returns whether a received packet may be processed, and records what its stamp tells. */
bool raft_node_folders_admit(struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_stamp *stamp = &packet->stamp;
    bool is_state = packet->kind == RAFT_PACKET_STATE;
    take_deferred_folder(node, stamp);

    if (node->folders.label.folder == 0) { /* This node acts as an older version. */
        return is_state || stamp->folder == 0;
    }

    struct raft_peer_info *peer_info = raft_node_peer_info(node, packet->from);
    note_sender(node, peer_info, packet);
    raft_node_founding_note_packet(node, peer_info, packet);

    if (node->options.founds_late && !is_state && is_other_history(node, packet)) {
        note_foreign(node, peer_info);
        return false;
    }

    if (is_foreign(node, packet)) {
        report_foreign(node, peer_info, packet);
        return is_state && may_share_founding(node, packet);
    }

    if (node->founding.foreign_node == packet->from &&
        stamp->founding == node->folders.voter_folders.founding) {
        node->founding.foreign_node = 0; /* It has joined this cluster. */
    }

    if (node->folders.has_failed || !adopt_founding(node, packet)) {
        return false;
    }

    raft_node_dropped_note_packet(peer_info, packet);
    if (is_state) {
        return true;
    }

    raft_node_later_check_leader(node, peer_info, packet);
    return admit_message(node, peer_info, packet);
}

bool raft_peer_sends_stamps(const struct raft_peer_info *peer_info)
{
    return peer_info->stamp_sender != 0 && peer_info->stamp_sender == peer_info->incarnation;
}

bool raft_peer_is_older_version(const struct raft_peer_info *peer_info)
{
    return peer_info->stamp_sender != peer_info->incarnation;
}

/* Records a new folder of a peer, and has folders.c examine the configurations again. */
static void update_peer_folder(struct raft_native *node, struct raft_peer_info *peer_info,
                               uint64_t folder)
{
    if (peer_info->folder != folder) {
        peer_info->folder = folder;
        peer_info->catch_up_index = node->commit;
        peer_info->heard = node->now; /* Else the update may give this record to another peer. */
        raft_node_dropped_forget(node);
        node->folders.is_stale = true;
        raft_node_folders_update(node);
    }
}

/* Reports the sender of a foreign packet if its founding is settled and both nodes have entries. */
static void report_foreign(struct raft_native *node, struct raft_peer_info *peer_info,
                           const struct raft_packet *packet)
{
    bool is_state = packet->kind == RAFT_PACKET_STATE;
    bool peer_has_entries = is_state ? packet->state.extent != RAFT_EXTENT_NONE
                                     : packet->message.type == RAFT_MESSAGE_APPEND;
    if (packet->stamp.is_settled && peer_has_entries && node->folders.has_entries) {
        note_foreign(node, peer_info);
    } else if (is_state && !peer_has_entries && node->founding.foreign_node == packet->from) {
        node->founding.foreign_node = 0; /* Its data was deleted. */
    }
}

/* Whether to accept a foreign state packet: one of the two nodes can still adopt the founding of
 * the other. That is this node if it is empty, or the sender if it has committed nothing. A node on
 * a copied folder (copies.c) needs these packets: it campaigns only after all members have
 * answered. */
static bool may_share_founding(const struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_state *state = &packet->state;
    if (node->folders.label.founding == 0 || state->removed != 0) {
        return false;
    }

    if (!node->folders.has_entries) {
        return node->fetch.from == 0;
    }

    return state->commit == 0 && (!packet->stamp.is_settled || state->extent == RAFT_EXTENT_NONE);
}

/* Stores the sender's settled founding in the label, even before the first entry. The reason: a
 * node that lost its data replays old configurations, which name no folders. With a founding in its
 * label it has no vote in them (folders.h). Returns false if the packet must be dropped, because
 * the label could not be written. */
static bool adopt_founding(struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_stamp *stamp = &packet->stamp;
    if (!stamp->is_settled || stamp->founding == 0 ||
        stamp->founding == node->folders.label.founding ||
        (node->folders.has_entries && packet->kind == RAFT_PACKET_STATE)) {
        return true;
    }

    bool is_stored = raft_node_store_founding(node, stamp->founding);
    raft_node_folders_update(node);
    return is_stored || stamp->founding == node->folders.voter_folders.founding;
}

/* Any folder accepts entries, but only the folder that the candidate expects may vote. */
static bool admit_request(struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_node_folders *folders = &node->folders;
    bool is_vote = packet->message.type == RAFT_MESSAGE_VOTE;
    if (packet->stamp.founding == 0) { /* The sender has no founding, so it checks no folders. */
        /* If this node has a settled founding, it ignores the sender. If it is empty, it votes only
         * if it may found the cluster itself, or waits for the sender to do so (restore.c). */
        return folders->label.founding == 0 &&
               (!is_vote || folders->has_entries || node->options.founds_late ||
                raft_node_founding_is_allowed(node) ||
                raft_node_founding_awaits(node) == packet->from);
    }

    raft_node_copies_trust(node, packet->stamp.expects); /* It may change label.folder. */
    if (packet->stamp.expects == folders->label.folder) {
        return true;
    }

    if (!raft_folder_is_related(packet->stamp.expects, folders->label.folder)) { /* no copy */
        report_own_loss(node, packet);
    }
    return !is_vote;
}

/* The sender expects another folder: reports once that this node has lost its data. Ignores a
 * sender with an old term. Believes a candidate only if it has entries and this node has none. */
static void report_own_loss(struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    raft_index commit = message->type == RAFT_MESSAGE_APPEND ? message->append.commit : 0;
    bool may_be_outdated = message->term < node->term ||
                           (message->type == RAFT_MESSAGE_VOTE &&
                            (node->folders.has_entries || message->vote.last_index == 0));
    if (may_be_outdated || packet->stamp.expects == 0 || !packet->stamp.is_settled ||
        node->data_loss.node != 0 || !node->folders.is_unregistered) {
        return;
    }

    node->data_loss =
        (struct raft_node_difference){.node = node->options.core.id,
                                      .other = packet->from,
                                      .is_sure = true,
                                      .lost = commit > 0 ? commit : 1, /* 0 would mean no loss */
                                      .heals = true};
    node->resends_left = RAFT_NODE_STATE_REPEATS;
    NOTIFY(node, differs, &node->data_loss);
}

/* Decides about an append reply of this term. A voter's reply counts only from the folder that the
 * configuration names. Other members may change their folder. In both cases another folder has
 * another log, and RAFT_EVENT_REPLACED tells that to the core. */
static bool admit_reply(struct raft_native *node, struct raft_peer_info *peer_info, uint64_t folder)
{
    const struct raft_voter_folder *voter =
        raft_metadata_find_voter(&node->folders.voter_folders, peer_info->peer);
    struct raft_event replaced = {.type = RAFT_EVENT_REPLACED, .replaced.peer = peer_info->peer};

    if (folder == 0) { /* A reply without a stamp counts only in a cluster without a founding. */
        return node->folders.voter_folders.founding == 0;
    }

    if (voter != nullptr && folder != voter->folder) {
        raft_node_step(node, &replaced);
        return false;
    }

    if (voter == nullptr && node->folders.voter_folders.founding != 0 &&
        peer_info->counted_folder != 0 && peer_info->counted_folder != folder) {
        raft_node_step(node, &replaced);
    }

    peer_info->counted_folder = folder;
    return true;
}
