// Inputs and effects shared by the membership state machines: RPCs, and the node identity stored in the data directory.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/controller/identity.hpp"
#include "cluster/membership/formation_messages.hpp"
#include "cluster/membership/membership_rpc.hpp"
#include "cluster/peer_error.hpp"

namespace warren::cluster {

// An RPC to a node that need not be a cluster member. The driver answers each call with one RpcResult.
struct RpcCall {
  std::uint64_t call = 0;
  std::string to;  // the receiver, as "NAME", "NAME:PORT" or "HOST:PORT"
  std::string request;
  int timeout_ms = 0;
};
struct RpcResult {
  std::uint64_t call = 0;
  bool ok = false;
  std::string text = {};                                // the response, or an error
  PeerError::Kind error_kind = PeerError::Kind::other;  // the kind of failure; `other` if the call succeeded
};

struct StoredIdentity {
  NodeIdentity identity;
  // The data belongs to a former identity and must be deleted before recovery.
  bool erase_data = false;

  // Whether the node has abandoned the cluster that it founded provisionally. If so, its data is erased first, and then
  // its identity.
  bool is_join_abandoned() const { return erase_data && identity.is_provisional; }
};

// Builds the request that asks another node whether its cluster lists this node as a member.
FormationRequest status_request(const NodeIdentity& self);
// Returns the identity of a node that founds a cluster. `generation`: random, not zero.
NodeIdentity founder_identity(std::string name, std::uint64_t generation);
// Returns the identity of a node that has joined a cluster.
NodeIdentity member_identity(std::string name, broker::NodeKind kind, const JoinResponse& response);

}  // namespace warren::cluster
