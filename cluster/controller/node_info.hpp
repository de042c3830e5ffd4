// A node's identity and address, in a form that can be sent to nodes whose catalog may not list it.
#pragma once

#include "broker/definitions/definitions.hpp"

namespace warren::cluster {

struct NodeInfo {
  broker::NodeDefinition node;  // the node; only its id, name, kind, host and cluster port are encoded

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.node.id.value);
    visit.text(2, self.node.name);
    visit.choice(3, self.node.kind, broker::NodeKind::witness);
    visit.text(4, self.node.host);
    visit.number(5, self.node.cluster_port);
  }
};

}  // namespace warren::cluster
