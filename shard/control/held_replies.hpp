// Holds back replies to catalog changes until every shard of the node has applied the change, because a client may then
// use another connection.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::shard {

class HeldReplies {
 public:
  explicit HeldReplies(ShardIndex shards) : applied_(shards) {}

  // Every shard starts with this revision of the catalog.
  void start(Revision revision) { std::ranges::fill(applied_, revision); }
  // This shard has this revision now.
  void on_applied(ShardIndex self, Revision revision) { applied_[self] = revision; }
  // Another shard reports its revision.
  void on_report(ShardIndex from, Revision revision) { applied_[from] = std::max(applied_[from], revision); }
  // The revision that all shards have.
  Revision applied_everywhere() const { return std::ranges::min(applied_); }

  void hold(Revision revision, broker::SessionMessage reply) { held_.push_back({revision, std::move(reply)}); }
  // Another generation replaces the catalog. Its revisions may be lower, so replies wait for `revision` at most.
  void limit(Revision revision) {
    for (std::size_t i = 0; i < held_.size(); ++i) held_[i].revision = std::min(held_[i].revision, revision);
  }
  // Appends the replies whose change every shard has applied.
  void release(std::vector<broker::SessionMessage>& messages) {
    if (held_.empty()) return;
    const Revision everywhere = applied_everywhere();
    while (!held_.empty() && held_.front().revision <= everywhere) {
      messages.push_back(held_.pop_front().message);
      if (auto* reply = std::get_if<broker::ProposalReply>(&messages.back().content))
        reply->shared_revision = everywhere;
    }
  }

 private:
  struct HeldReply {
    Revision revision;
    broker::SessionMessage message;
  };

  std::vector<Revision> applied_;  // by shard
  Ring<HeldReply> held_;
};

}  // namespace warren::shard
