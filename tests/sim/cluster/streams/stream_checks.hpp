// Checks the confirms and deliveries of one stream.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/losses/loss_judge.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

class StreamChecks {
 public:
  // `has_retention`: readers may miss messages at the front.
  StreamChecks(SimContext& sim, LossJudge& losses, std::string name, bool has_retention)
      : sim_(sim), losses_(losses), name_(std::move(name)), has_retention_(has_retention) {}

  const std::string& name() const { return name_; }
  bool has_retention() const { return has_retention_; }
  // Behind the highest offset that was delivered.
  std::uint64_t end() const { return by_offset_.empty() ? 0 : by_offset_.rbegin()->first + 1; }

  // Returns the number of the message. `previous`: the last one of the same channel.
  std::size_t on_published(std::optional<std::size_t> previous);
  void on_confirmed(std::size_t message) {
    messages_[message].is_confirmed = true;
    losses_.on_confirmed({name_, message});
  }
  // `expected`: the offset at which the reader continues; none: any.
  void on_delivered(std::size_t message, std::uint64_t offset, std::optional<std::uint64_t> expected);
  // An owner that restarts cannot tell which of the unconfirmed publishes it has, and appends them again.
  void on_process_end() {
    for (Published& one : messages_) one.may_repeat |= !one.is_confirmed;
  }
  void on_deleted() { is_deleted_ = true; }
  // Its offsets prove nothing any more. The LossJudge still checks each erasure of its messages.
  bool is_excused() const { return is_deleted_ || losses_.accepts_new_offsets(name_); }
  // Requires: a reader has just read everything up to `end`.
  void check_complete(std::uint64_t end) const;

  std::function<void()> on_new_offset;  // a reader has got the highest offset so far

 private:
  struct Published {
    std::optional<std::size_t> previous;
    std::optional<std::uint64_t> offset = {};
    bool is_confirmed = false;
    bool may_repeat = false;  // `offset` is then the first one
  };

  SimContext& sim_;
  LossJudge& losses_;
  std::string name_;
  bool has_retention_;
  bool is_deleted_ = false;
  std::vector<Published> messages_;
  std::map<std::uint64_t, std::size_t> by_offset_;
};

}  // namespace warren::sim::multi_node
