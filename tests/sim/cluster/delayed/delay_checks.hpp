// Records and checks the messages of the clients of the delayed exchange.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/losses/loss_judge.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

// A fanout to two quorum queues, of which the second is often full.
inline constexpr std::string_view kDelayExchange = "later";
inline constexpr std::array<std::string_view, 2> kDelayTargets = {"later-long", "later-short"};

class DelayChecks {
 public:
  DelayChecks(SimContext& sim, LossJudge& losses) : sim_(sim), losses_(losses) {}

  // Returns the number of the message.
  std::size_t on_published(Micros delay) {
    messages_.push_back({sim_.now + delay + clock_gain_});
    return messages_.size() - 1;
  }
  void on_confirmed(std::size_t message) {
    messages_[message].is_confirmed = true;
    losses_.on_confirmed({std::string(kDelayExchange), message});
  }
  void on_delivered(std::size_t message, std::size_t target) {
    messages_.at(message).has_reached[target] = true;
    if (const Micros early = messages_[message].due - clock_gain_ - sim_.now; early > 0)
      sim_.fail("a delayed message is never early", "{} by {} us", message, early);
  }
  // A node cannot distinguish this step of its wall clock from the time for which it was down.
  void allow_clock_gain(Micros step) { clock_gain_ += step; }

  std::size_t published() const { return messages_.size(); }
  // Describes the first confirmed message that a target lacks. Empty: there is none.
  std::string missing() const {
    for (std::size_t number = 0; number < messages_.size(); ++number)
      for (std::size_t target = 0; target < kDelayTargets.size(); ++target) {
        if (!messages_[number].is_confirmed || messages_[number].has_reached[target]) continue;
        const MessageKey delayed{std::string(kDelayExchange), number};
        const MessageKey routed{std::string(kDelayTargets[target]), number};
        if (!losses_.accepts_loss(delayed) && !losses_.accepts_loss(routed))
          return fmt::format("{}; {}", losses_.describe(delayed), losses_.describe(routed));
      }
    return {};
  }

 private:
  struct Published {
    Micros due = 0;  // plus clock_gain_ at that time
    bool is_confirmed = false;
    std::array<bool, kDelayTargets.size()> has_reached = {};
  };

  SimContext& sim_;
  LossJudge& losses_;
  std::vector<Published> messages_;
  Micros clock_gain_ = 0;
};

}  // namespace warren::sim::multi_node
