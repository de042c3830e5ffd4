// Holds back the reply to a catalog change until every shard of the node has applied the change, because the client may
// rely on the change on another connection as soon as it has the reply.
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

  // Sets the catalog revision with which every shard starts.
  void start(Revision revision) { std::ranges::fill(applied_, revision); }
  // Records that the calling shard, `self`, has applied the catalog up to `revision`.
  void on_applied(ShardIndex self, Revision revision) { applied_[self] = revision; }
  // Records the catalog revision that another shard reports as applied.
  void on_report(ShardIndex from, Revision revision) { applied_[from] = std::max(applied_[from], revision); }
  // The highest catalog revision that all shards have applied.
  Revision applied_everywhere() const { return std::ranges::min(applied_); }

  void hold(Revision revision, broker::SessionMessage reply) { held_.push_back({revision, std::move(reply)}); }
  // Caps the revision for which held replies wait. Needed when the catalog of another generation replaces the current
  // one, because its revisions may be lower.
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

  std::vector<Revision> applied_;  // the catalog revision that each shard has applied, indexed by shard
  Ring<HeldReply> held_;
};

}  // namespace warren::shard
