// The promises for changes of configuration values and persistent instances, as clients see them.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "registry/requests.hpp"
#include "tests/sim/cluster/cluster_checks.hpp"

namespace warren::sim::multi_node {

// A value, or a persistent instance whose only label is its content.
struct RegistryKey {
  registry::Name name;
  std::uint16_t port = 0;  // zero: a value

  friend auto operator<=>(const RegistryKey&, const RegistryKey&) = default;
  // Empty: the list lacks the instance.
  std::string content_in(const registry::InstanceList& list) const;
};

class ChangeChecks {
 public:
  ChangeChecks(SimContext& sim, ClusterChecks& cluster) : sim_(sim), cluster_(cluster) {}

  // Returns the number of the change. `content`: unique; empty: a removal. Requires: keys of a compare-and-set are
  // never removed.
  std::size_t on_sent(const RegistryKey& key, std::string content, std::string expected_md5, const Member& to);
  void on_response(std::size_t change, const registry::Outcome& outcome, const Member& by);
  // The connection that got the acknowledgement of the change has read its key afterwards.
  void check_read(std::size_t change, const std::string& content, const Member& by);
  // Requires: the cluster has converged.
  void check_end(const Member& leader);

 private:
  static constexpr std::uint64_t kOpen = std::numeric_limits<std::uint64_t>::max();

  struct Change {
    RegistryKey key;
    std::string content;
    std::string expected_md5;
    std::uint64_t sent_at = 0;              // by `events_`
    std::uint64_t sent_in = 0;              // generation of the log
    std::uint64_t acknowledged_at = kOpen;  // without an acknowledgement it may be applied at any time
    std::uint64_t acknowledged_in = 0;
    bool is_refused = false;
  };

  // Whether the content is that of the change, or of one that may have been applied after it.
  bool may_follow(const Change& change, const std::string& content) const;

  SimContext& sim_;
  ClusterChecks& cluster_;
  std::vector<Change> changes_;
  std::uint64_t events_ = 0;
};

}  // namespace warren::sim::multi_node
