// Stores the identity of this node in a small file of the data directory, which is read before anything else. There are
// two copies, because a node without an identity cannot start.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "cluster/membership/membership_io.hpp"

namespace warren::server {

using cluster::StoredIdentity;

struct IdentityOnDisk : StoredIdentity {
  // Describes a problem with one of the identity file's two copies; empty if the copies are equal.
  std::string error = {};
};

// Reads the node's identity. Returns nullopt if the directory contains no identity file. Throws std::runtime_error with
// a message if neither copy is valid.
std::optional<IdentityOnDisk> read_identity(const std::string& data_dir);
// Replaces both copies of the identity file, each atomically, and fsyncs them. The error is a message for the operator.
Result<Done, std::string> write_identity(const std::string& data_dir, const StoredIdentity& stored);
// Changes the stored identity to that of a disc node. Requires: the data directory contains the definitions.
Result<Done, std::string> write_disc_identity(const std::string& data_dir);
// Changes a founder's stored identity to that of a node that has joined these peers. If the node later loses its data,
// it waits for them instead of founding the cluster again. Does nothing unless the node is a founder.
Result<Done, std::string> write_first_peers(const std::string& data_dir,
                                            const std::vector<broker::NodeDefinition>& peers);
// Changes cluster::NodeIdentity::may_have_left of the stored identity.
Result<Done, std::string> write_may_have_left(const std::string& data_dir, bool may_have_left);

// Deletes the WALs and the store. The identity stays.
void erase_data_files(const std::string& data_dir);

// Deletes the identity, which makes this a new node. Throws std::runtime_error with a message.
void erase_identity(const std::string& data_dir);

// Returns a random number for a generation or an incarnation. Never 0.
std::uint64_t random_identity();

}  // namespace warren::server
