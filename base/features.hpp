// Feature levels: what all members of a cluster must understand before any of them uses it (docs/guides/upgrading.md).
//
// Every node announces the level of its version in the catalog. The catalog commits the lowest level of all members,
// running or not. The committed level never falls, and a node whose own level is lower does not run.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace warren {

// A number that identifies which features a version or a cluster supports. Zero only in a catalog without members.
using FeatureLevel = std::uint16_t;
// The feature level of Warren's first version. It never changes.
inline constexpr FeatureLevel kFirstFeatureLevel = 1;
// The lowest feature level of a peer that this version works with, which is the level of the previous release. The
// committed level can still be lower, because it rises only when every member has started.
inline constexpr FeatureLevel kOldestPeerLevel = 3;
// The feature level of this version. Code reads it from NodeIdentity, so that tests can run nodes of different levels.
inline constexpr FeatureLevel kFeatureLevel = 4;

struct Feature {
  std::string_view name;
  FeatureLevel level;  // the feature may be used once the catalog has committed this level
  std::string_view description;
};

// ---- features that decide how a log entry is applied ----
//
// A stored log may contain entries from before any of these, which peers have applied under the old rules. So these
// switches stay for as long as such data can be opened.

// Without this feature, a conversion can end the election of a mirrored classic queue in favour of a damaged replica.
inline constexpr Feature kGuardedConversions = {
    "guarded_conversions", 2,
    "after a restart or failover, a mirrored queue can be converted only if a mirror is in sync"};

// Without this feature, a node that returns after an election loses the messages that the winner lacked.
inline constexpr Feature kRetainedReplicas = {
    "retained_copies", 2, "a node keeps its replica of a queue until the owner has compared it and no longer needs it"};

// Without this feature, the retry delay can be set only by queue arguments.
inline constexpr Feature kRetryPolicies = {"retry_policies", 3, "policies can set the retry delay of quorum queues"};

// Without this feature, removing a node updates all queues that have retained its replica in one step.
inline constexpr Feature kGradualRemovals = {
    "gradual_removals", 3, "forget_cluster_node releases the retained replicas of many queues in several steps"};

// Without this feature, policies cannot turn deduplication on, and a queue that asks for deduplication can be
// partitioned.
inline constexpr Feature kDeduplication = {
    "deduplication", 3, "queues can drop publishes whose deduplication key they have already accepted"};

// Without this feature, a mirror that enters the in-sync set after its owner was marked down does not take over.
inline constexpr Feature kLateFailovers = {
    "late_failovers", 3, "a mirror that finishes synchronizing just as its owner fails takes over the queue"};

// Without this feature, publishes to a quorum queue or stream that has never had a second member fail at once when its
// node crashes.
inline constexpr Feature kSoleMemberWaits = {
    "sole_member_waits", 3, "publishes to a quorum queue or stream with a single replica wait for its node to restart"};

// Without this feature, a queue that asks for deduplication is never partitioned, even if it is imported with
// partitions.
inline constexpr Feature kImportedPartitions = {
    "imported_partitions", 4, "imports and restores keep the partitions of a queue that ignores deduplication"};

// Without this feature, the search for a name's policy stops after about 2 ms (500 ordinary patterns), and later
// policies do not apply.
inline constexpr Feature kFullPolicySearch = {"full_policy_search", 4,
                                              "a queue gets its policy however many other policies come first"};

// Without this feature, queues do not record that their type came from default_queue_type.
inline constexpr Feature kDefaultTypeMarks = {
    "default_type_marks", 4, "a queue that is a quorum queue by default keeps what a classic queue would keep"};

// ---- features that wait for peers of the previous release ----
//
// Delete these switches, and the code for their absence, when kOldestPeerLevel reaches their level.

// Without this feature, nodes do not record which side of a split brain clients have used, so the winner is
// chosen as in version 0.6.0.
inline constexpr Feature kUsedSideWins = {"used_side_wins", 4,
                                          "after a split brain, a side that clients have used wins over an idle one"};

// Without this feature, the catalog also records what version 0.6.0 needs to find its divergent messages when it loses
// a split brain (broker/catalog/previous_release.hpp).
inline constexpr Feature kWholeReplicas = {
    "whole_replicas", 4,
    "after a split brain, every durable queue that the winner lacks is declared again for the loser's messages"};

// Without this feature, moved messages are sent like migrated messages, which a target queue with drop-head overflow
// refuses if it already contains newer messages.
inline constexpr Feature kGuardedMoves = {
    "guarded_moves", 4, "move_messages and redrive fill a queue with a length limit up to that limit"};

// Without this feature, a requeue that the broker causes counts towards the delivery limit of a quorum queue.
inline constexpr Feature kUncountedRequeues = {
    "uncounted_requeues", 4, "a connection that the broker closes does not use up the delivery limit of its messages"};

// Without this feature, a deduplication key lasts until its expired message reaches the head of the queue.
inline constexpr Feature kKeyDeadlines = {"key_deadlines", 4,
                                          "a deduplication key without a window ends when its message expires"};

// Without this feature, connections to nodes of version 0.6.0 are accepted, and are not encrypted.
inline constexpr Feature kEncryptedPeers = {"encrypted_peers", 4,
                                            "a peer that cannot encrypt its connections is refused"};

// Without this feature, a federation policy does not record its author.
inline constexpr Feature kPolicyAuthors = {
    "policy_authors", 4, "a policymaker's federation policy reads other vhosts only with that user's permissions"};

// Without this feature, queues cannot be updated, paused or limited to a rate, and only quorum queues count deliveries.
inline constexpr Feature kQueueControls = {
    "queue_controls", 4, "update_queue, pause_queue, x-delivery-rate, and delivery limits on classic queues"};

// Without this feature, the later of two simultaneous requests to create a user replaces the password of the first.
inline constexpr Feature kCheckedUserCreation = {"checked_user_creation", 4,
                                                 "of simultaneous requests to create a user, only one succeeds"};

// Without this feature, a consumer with automatic acknowledgements gets a full window at once, because version 0.6.0
// sends no early window update.
inline constexpr Feature kSlowStart = {
    "slow_start", 4,
    "a new consumer with automatic acknowledgements gets at most 200 messages until its node responds"};

// All features, as list_feature_flags shows them. The rows without a named constant are always enabled, because every
// peer supports them (kOldestPeerLevel).
inline constexpr Feature kFeatures[] = {
    {"first_level", kFirstFeatureLevel, "all features of the first release of Warren"},
    {"shared_bodies", 2,
     "a large message body routed to several queues is sent between nodes and written to the WAL only once"},
    kGuardedConversions,
    kRetainedReplicas,
    {"arrival_times", 2, "message arrival times are stored, and are sent to mirrors that are catching up"},
    {"property_windows", 2, "large message properties count toward the limit on in-flight deliveries to a consumer"},
    {"limited_partitions", 2, "a policy does not add partitions while its vhost is at the definitions limit"},
    {"reply_vhosts", 3, "direct replies between nodes carry their vhost, and are delivered only within that vhost"},
    {"ram_survivors", 3, "the ram node of a two-node cluster takes over mirrored queues when the disc node fails"},
    {"current_definitions", 3, "a node holds unroutable messages while its definitions may be out of date"},
    kRetryPolicies,
    kGradualRemovals,
    kDeduplication,
    kLateFailovers,
    {"remote_holders", 3, "no effect; in version 0.6.0, a memory alarm could close a connection on another node"},
    {"conditional_deletions", 3,
     "a queue that was deleted as empty or unused is declared again for the messages of a split brain's losing side"},
    kSoleMemberWaits,
    kImportedPartitions,
    kFullPolicySearch,
    kDefaultTypeMarks,
    kUsedSideWins,
    kWholeReplicas,
    kGuardedMoves,
    kUncountedRequeues,
    kKeyDeadlines,
    kEncryptedPeers,
    kPolicyAuthors,
    kQueueControls,
    kCheckedUserCreation,
    kSlowStart,
};

// Returns the error message for a node whose feature level is below the committed one, with a suggested fix. `node` is
// a phrase that names the node.
inline std::string outdated_node_text(std::string_view node, FeatureLevel own, FeatureLevel committed) {
  return std::string(node) + " has feature level " + std::to_string(own) + ", but the cluster has committed level " +
         std::to_string(committed) +
         "; install a version that supports that level; a downgrade is no longer possible (docs/guides/upgrading.md)";
}

// Returns the error message for a peer below kOldestPeerLevel, with a suggested fix.
inline std::string unsupported_peer_text(std::string_view node) {
  return "node " + std::string(node) +
         " runs a version older than Warren 0.6.0, which cannot be in one cluster with this version. For a rolling "
         "upgrade, install 0.6.0 on every node first. Otherwise stop all nodes, and upgrade them together "
         "(docs/guides/upgrading.md)";
}

}  // namespace warren
