// Feature levels: what all members of a cluster must understand before any of them uses it (docs/upgrading.md).
//
// Every node announces the level of its version in the catalog. The catalog commits the lowest level of all members,
// running or not. The committed level never falls, and a node whose own level is lower does not run.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace warren {

// Zero only in a catalog that has no members yet.
using FeatureLevel = std::uint16_t;
// The level of the first version. It never changes.
inline constexpr FeatureLevel kFirstFeatureLevel = 1;
// The level of this version. Code takes it from NodeIdentity, so that tests can run nodes of different levels.
inline constexpr FeatureLevel kFeatureLevel = 7;

struct Feature {
  std::string_view name;
  FeatureLevel level;  // the feature may be used once the catalog has committed this level
  std::string_view description;
};

inline constexpr Feature kStoredQueueType{"stored_queue_type", 1, "the type of a queue is part of its definition"};
inline constexpr Feature kResigningVoters{"resigning_voters", 2, "nodes that stop in order can leave the voters"};
inline constexpr Feature kSlowPasswordHash{"slow_password_hash", 2, "users may have password hashes of PBKDF2"};
inline constexpr Feature kPartitionEpochs{"partition_epochs", 2,
                                          "mirrored queues begin an epoch when a node may continue in a partition"};
inline constexpr Feature kChangesInParts{"changes_in_parts", 2, "changes of many queues take several catalog commands"};
inline constexpr Feature kFederationPolicies{"federation_policies", 2, "policies may have the keys of federation"};
inline constexpr Feature kNumberedPublishes{"numbered_publishes", 3,
                                            "publishes to a mirrored queue are sent again after a failover"};
inline constexpr Feature kDirectWrites{"direct_writes", 3, "the messages of a backlog go to the store without the WAL"};
inline constexpr Feature kPartitionedQueues{"partitioned_queues", 4, "a queue may have partitions on several nodes"};
inline constexpr Feature kRegistry{"registry", 5, "the log and snapshots may have services and configuration values"};
inline constexpr Feature kQuorumQueues{"quorum_queues", 6, "there may be quorum queues, streams and delayed messages"};
inline constexpr Feature kShovels{"shovels", 7, "shovels, federation links and migrations run"};
inline constexpr Feature kFeatures[] = {kStoredQueueType,   kResigningVoters,    kSlowPasswordHash,  kPartitionEpochs,
                                        kChangesInParts,    kFederationPolicies, kNumberedPublishes, kDirectWrites,
                                        kPartitionedQueues, kRegistry,           kQuorumQueues,      kShovels};

// Tells an operator why a node whose level is below the committed one cannot be a member, and what to do. `node`: a
// phrase.
inline std::string outdated_node_text(std::string_view node, FeatureLevel own, FeatureLevel committed) {
  return std::string(node) + " has feature level " + std::to_string(own) + ", but the cluster has committed level " +
         std::to_string(committed) +
         "; install a version with that level on it; a downgrade is no longer possible (docs/upgrading.md)";
}

}  // namespace warren
