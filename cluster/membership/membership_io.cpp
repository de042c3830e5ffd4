#include "cluster/membership/membership_io.hpp"

#include <utility>

namespace warren::cluster {

FormationRequest status_request(const NodeIdentity& self) {
  FormationRequest request;
  request.name = self.name;
  request.generation = self.generation;
  request.node_id = self.self.value;
  return request;
}

NodeIdentity founder_identity(std::string name, std::uint64_t generation) {
  NodeIdentity identity;
  identity.name = std::move(name);
  // A cluster needs a disc node to store its definitions.
  identity.kind = broker::NodeKind::disc;
  identity.generation = generation;
  return identity;
}

NodeIdentity member_identity(std::string name, broker::NodeKind kind, const JoinResponse& response) {
  NodeIdentity identity;
  identity.self = NodeId(response.node_id);
  identity.name = std::move(name);
  identity.kind = kind;
  identity.generation = response.generation;
  identity.bootstraps = false;
  for (const NodeInfo& contact : response.nodes) identity.known_nodes.push_back(contact.node);
  return identity;
}

}  // namespace warren::cluster
