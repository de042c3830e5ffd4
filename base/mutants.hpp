// Mutants: known bugs that can be enabled, to prove that the simulators find them. Builds with -Dmutants=true contain
// them; an option of the simulators enables one.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace warren {

struct MutantDefinition {
  std::string_view group;  // tests/sim/seeds.py selects simulator and mix by it
  std::string_view name;
  std::string_view description;
};

inline constexpr auto kMutants = std::to_array<MutantDefinition>({
    {"queue", "lose_requeued", "a queue loses some requeued messages"},
    {"queue", "lose_confirmed", "a queue confirms some messages and drops them"},
    {"queue", "append_requeued", "a queue appends requeued messages instead of restoring their position"},
    {"queue", "exceed_prefetch", "a queue delivers one message beyond a consumer's prefetch"},
    {"queue", "ignore_window_updates", "a queue ignores some window updates, until the consumer starves"},
    {"storage", "confirm_before_durable", "a queue confirms messages before they are durable"},
    {"storage", "omit_acks_from_wal", "a queue omits some acked messages from the WAL"},
    {"storage", "drop_last_wal_batch", "the WAL reader drops the last batch"},
    {"storage", "recycle_needed_segment", "a WAL segment is recycled though the store lacks some of its messages"},
    {"storage", "free_before_stored", "messages leave memory before they are in the store"},
    {"storage", "keep_transient_after_restart", "transient messages in the store survive a restart"},
    {"storage", "omit_deliveries_from_wal", "a queue omits deliveries from the WAL"},
    {"storage", "reuse_positions_after_restart", "a queue reuses positions after a restart"},
    {"storage", "confirm_before_direct_write", "a message that is not in the WAL is confirmed before the store has it"},
    {"raft", "raft_respond_before_persist", "responses are sent before the write they depend on is durable"},
    {"raft", "raft_accept_without_disc", "the leader accepts definitions without a live disc member"},
    {"raft", "raft_vote_twice", "a member votes twice in one term"},
    {"raft", "raft_trust_ram_after_reboot", "a RAM member trusts its stored state after a reboot of the host"},
    {"raft", "raft_forget_acked_log_id", "a RAM member forgets its last acked log id when it restarts"},
    {"raft", "raft_vote_for_short_log", "a member votes for a candidate whatever the candidate's log"},
    {"raft", "raft_ignore_previous_term", "a follower checks that the previous entry exists, but not its term"},
    {"raft", "raft_commit_without_disc",
     "a definition is committed when any voter has it, even if no disc member does"},
    {"raft", "raft_overlap_membership_changes", "a membership change does not wait for the one before it"},
    {"cluster", "forget_vote", "a node forgets its vote when it restarts"},
    {"cluster", "forget_acked_log_id", "a RAM node forgets its last acked log id when it restarts"},
    {"cluster", "report_before_disc_node", "a definition is reported as done before a disc node has it"},
    {"cluster", "omit_proposals_from_snapshot", "a snapshot omits the list of applied proposals"},
    {"cluster", "apply_proposal_twice", "a repeated proposal is applied again"},
    {"cluster", "skip_delayed_proposal", "a delayed proposal counts as applied because a later one was"},
    {"cluster", "advance_applied_index", "the stored applied index is ahead of the stored definitions"},
    {"cluster", "count_new_voter_early",
     "a third voter counts towards the quorum before the first two have stored the configuration that adds it"},
    {"cluster", "recover_without_unapplied_entries", "a forced recovery ignores log entries that are not applied yet"},
    {"cluster", "ignore_node_down", "one node does not apply that another node is down"},
    {"cluster", "keep_unacked_of_down_node", "a queue keeps messages unacked for the sessions of a node that is down"},
    {"cluster", "omit_snapshot_of_ram_node", "a RAM node does not update its manifest from the leader's snapshot"},
    {"cluster", "store_users_on_ram_node", "a RAM node writes users to its disk"},
    {"cluster", "hide_generation", "after two forced recoveries neither node sends its generation to the other"},
    {"cluster", "recover_uncommitted_configuration", "a forced recovery uses an uncommitted configuration"},
    {"cluster", "drop_batches_of_restarted_node",
     "batches from a restarted node are dropped when the end of its old process is committed"},
    {"cluster", "strand_early_batches",
     "batches that wait for a catalog revision are not processed when the catalog reaches it"},
    {"cluster", "omit_unlogged_changes", "a new node does not get the changes that a single node made without the log"},
    {"cluster", "start_queues_early", "a node starts its queues before the catalog has registered its current process"},
    {"cluster", "report_silent_node_as_reachable",
     "a node reports a peer as reachable without a recent message from it"},
    {"cluster", "trust_refused_port", "a process whose port has refused a connection counts as ended for ever"},
    {"mirrors", "mirror_ack_before_durable", "a mirror acks before its WAL is durable"},
    {"mirrors", "confirm_without_mirrors", "confirms do not wait for mirrors"},
    {"mirrors", "propose_lagging_mirror",
     "a mirror is proposed for the in-sync set before it has every confirmed message"},
    {"mirrors", "promote_lagging_mirror", "a mirror outside the in-sync set becomes owner"},
    {"mirrors", "ignore_unreachable_mirror",
     "confirms stop waiting for an unreachable mirror before the controller has removed it from the in-sync set"},
    {"mirrors", "reuse_positions_in_epoch", "a new epoch reuses positions of the previous one"},
    {"mirrors", "keep_stale_mirror_messages", "a mirror keeps messages that the owner does not have"},
    {"mirrors", "accept_incomplete_mirror", "a mirror that lacks messages counts as caught up"},
    {"mirrors", "ack_undurable_mirror_contents",
     "a mirror acks messages that it had before replication started, though its WAL may not be durable yet"},
    {"mirrors", "omit_acks_from_mirrors", "the owner's acks do not reach the mirrors"},
    {"mirrors", "omit_deliveries_from_mirrors", "the owner's deliveries do not reach the mirrors"},
    {"mirrors", "apply_outdated_in_sync_set",
     "a change of the in-sync set is applied though the mirrors have changed since it was proposed"},
    {"mirrors", "keep_restarted_mirror_in_sync", "a mirror stays in the in-sync set though its process has restarted"},
    {"mirrors", "drop_stale_chunk_early",
     "a mirror drops a stale chunk before it has received the messages that replace it"},
    {"mirrors", "count_sent_as_received",
     "a mirror counts as caught up when everything is sent, before it has received it"},
    {"mirrors", "ignore_replication_gap", "an owner does not restart replication to a mirror that missed a batch"},
    {"mirrors", "confirm_on_takeover", "an owner confirms pending messages when another node takes over"},
    {"mirrors", "skip_silent_in_sync_mirrors",
     "a new owner does not wait for in-sync mirrors that have not responded yet"},
    {"mirrors", "confirm_without_own_wal", "an owner confirms messages that its own WAL does not have"},
    {"mirrors", "drop_commands_during_transfer", "messages that wait for an owner transfer are dropped"},
    {"mirrors", "repeat_epochs_after_fork", "two generations that fork from one log number their epochs alike"},
    {"mirrors", "drop_divergent_messages", "divergent messages are not replayed to the queue's owner"},
    {"mirrors", "forget_divergent_messages", "a restart ends the replay of divergent messages"},
    {"mirrors", "hide_deliveries_of_other_side",
     "messages from before a forced recovery are not flagged, though the other side may have delivered them"},
    {"mirrors", "forget_dropped_mirror", "the WAL does not record that a mirror was dropped"},
    {"mirrors", "forget_mirror_chunk_acks", "acks in a mirror's chunks are not stored when a WAL segment is released"},
    {"mirrors", "reorder_commands_after_transfer",
     "messages that waited for an owner transfer are placed behind newer ones at the former owner"},
    {"mirrors", "sync_before_last_batch", "a mirror counts as caught up before it has the last batch of messages"},
    {"swarm", "delete_as_former_owner",
     "an owner that was cut off deletes a queue as unused, though the next owner has consumers"},
    {"swarm", "leave_deletion_to_requester",
     "an owner holds publishes for a deletion that another node has requested, and does not propose it"},
    {"failovers", "accept_repeated_publishes",
     "a new owner does not check whether it has a publish that is sent again"},
    {"failovers", "apply_catch_up_at_once", "a mirror applies the batches of a new owner before it has all of them"},
    {"partitions", "release_fence_early", "a hand-over ends while its source has unacked messages of the slots"},
    {"partitions", "accept_old_slot_map", "a partition accepts messages of slots that it has handed over"},
    {"partitions", "share_partition", "a partition delivers to a consumer while another one has unacked messages"},
    {"quorum", "confirm_on_minority", "a quorum queue confirms a message that a majority of its members lacks"},
    {"quorum", "count_joining_member", "a new member counts before it has the messages"},
    {"disks", "ignore_fence", "a member acknowledges batches of the former owner after it has answered a candidate"},
    {"disks", "skip_election", "a candidate becomes the owner without comparing its copy"},
    {"disks", "stamp_before_catch_up", "a copy takes the new stamp at the start of its catch-up"},
    {"disks", "confirm_repeat_at_once", "a new owner confirms a repeated publish that only it may have"},
    {"disks", "trust_unverified_copy", "an election relies on a copy that may have lost writes unnoticed"},
    {"disks", "change_members_early", "an owner changes the members before a majority of the new ones has everything"},
    {"disks", "ignore_new_members", "during a change of members, a confirm needs only a majority of the old ones"},
    {"disks", "trust_damaged_copy", "an election relies on a copy that is known to lack messages"},
    {"disks", "skip_chunk_repair", "a damaged chunk is given up although another copy has its messages"},
    {"quorum", "read_uncommitted_offset", "a stream delivers messages that a majority does not have yet"},
    {"quorum", "remove_delayed_early", "a delayed message is removed before its queues have confirmed it"},
    {"shovels", "ack_before_confirm", "a link acks a message at its source before the destination has confirmed it"},
    {"shovels", "run_links_in_minority", "a node that is cut off from the majority keeps its links running"},
    {"shovels", "take_over_links_at_once", "links of a node that is marked down start elsewhere before it has noticed"},
    {"shovels", "progress_restores_parameter", "a late report of progress brings a deleted shovel back"},
    {"registry", "ignore_expected_md5", "a compare-and-set of a configuration value always wins"},
    {"registry", "keep_old_beats", "the leader expires instances whose beats it could not have received"},
});

// The index of a mutant. A name that is not in the list does not compile.
struct MutantId {
  consteval MutantId(const char* name) {  // NOLINT(google-explicit-constructor)
    while (kMutants[index].name != name) ++index;
  }
  std::size_t index = 0;
};

#ifdef WARREN_MUTANTS
inline constexpr std::size_t kNoMutant = kMutants.size();
inline std::size_t enabled_mutant = kNoMutant;

inline bool mutant(MutantId id) { return id.index == enabled_mutant; }

// Returns false if there is no such mutant.
inline bool enable_mutant(std::string_view name) {
  for (enabled_mutant = 0; enabled_mutant < kMutants.size(); ++enabled_mutant)
    if (kMutants[enabled_mutant].name == name) return true;
  return false;
}
#else
constexpr bool mutant(MutantId) { return false; }
constexpr bool enable_mutant(std::string_view) { return false; }
#endif

}  // namespace warren
