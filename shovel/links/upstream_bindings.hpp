// Tracks the bindings that an upstream needs to mirror those of a federated exchange, and the changes not yet sent to
// it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/vhost_shares.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::shovel {

class UpstreamBindings {
 public:
  struct Path {
    amqp::Table downstream;  // the downstream's entry in x-bound-from, without "hops"
    std::string upstream_cluster;
    std::string upstream_vhost;
    std::int64_t max_hops = 1;
  };
  struct Change {
    bool binds = true;
    std::string key;
    amqp::Table arguments;
  };

  // Counts this object's memory in `shares`, which must outlive this object.
  UpstreamBindings(Path path, VhostId vhost, VhostShares& shares)
      : path_(std::move(path)), vhost_(vhost), shares_(shares) {}
  UpstreamBindings(const UpstreamBindings&) = delete;
  UpstreamBindings& operator=(const UpstreamBindings&) = delete;
  ~UpstreamBindings() { shares_.remove(vhost_, shared_bytes_); }

  // Catches up with the exchange's bindings, within a work budget. Returns false if new bindings remain to be read.
  bool update(const broker::Exchange& exchange);
  // Returns the next change to send upstream, or nullopt if all changes read so far have been taken.
  std::optional<Change> take_change();
  // Returns the next binding to resend after repeat(), or nullopt if none is left.
  std::optional<Change> take_repeated();
  // Schedules all bindings to be sent to the upstream again.
  void repeat() { next_repeated_.emplace(); }
  void stop_repeating() { next_repeated_.reset(); }
  std::size_t size() const { return counts_.size(); }

 private:
  // Identifies an upstream binding: its key and encoded arguments.
  using Distinct = std::pair<std::string, std::string>;
  using Counts = std::map<Distinct, std::size_t>;
  struct Known {
    std::uint64_t number = 0;  // the binding's number in the catalog
    Counts::iterator wanted;   // the upstream binding that this binding needs; end() if it is not propagated
  };

  Counts::iterator add(const broker::BindingDefinition& binding);
  void remove(Counts::iterator wanted);
  void update_share();

  Path path_;
  VhostId vhost_;
  VhostShares& shares_;
  std::size_t distinct_bytes_ = 0;  // the memory of the entries of counts_ and to_unbind_
  std::size_t shared_bytes_ = 0;    // the bytes currently counted in shares_
  std::vector<Known> known_;        // the exchange's bindings read so far, in ascending order of number
  Counts counts_;                   // how many known bindings need each upstream binding; never zero
  std::set<Distinct> to_bind_;
  std::set<Distinct> to_unbind_;
  std::optional<Distinct> next_repeated_;  // the first key of counts_ that is still to be resent; nullopt if none is
};

}  // namespace warren::shovel
