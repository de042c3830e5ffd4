// The promises of a partitioned queue, as its clients see them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node {

inline constexpr std::string_view kKeyedQueue = "p";

class KeyChecks {
 public:
  // Identifies a consumer, the gets of a channel, or a publishing channel.
  using Party = std::uint64_t;

  KeyChecks(SimContext& sim, std::map<std::string, long>& counts) : sim_(sim), counts_(counts) {}

  Party new_party() { return ++last_party_; }
  // Returns the number of the message.
  std::size_t on_published(Party channel, std::string key);
  void on_confirm(std::size_t message, bool is_ack);
  void on_delivered(std::size_t message, Party consumer, bool redelivered);
  // The client has sent an ack or a requeue, or has lost its channel.
  void on_released(std::size_t message, Party consumer, bool is_acked);

  void on_prefetch_exceeded(Party consumer);

  // From now on publishes may be nacked, and the broker may no longer count a delivery that a client has.
  void on_fault() { has_faults_ = true; }
  // From now on the record of a delivery may be lost.
  void on_deliveries_forgotten() { may_repeat_unflagged_ = true; }

  // A confirmed message that no client has acked; empty: there is none.
  std::string missing_message() const;
  // Requires: no publish is open.
  void check_order();

 private:
  struct Message {
    Party channel = 0;
    std::string key;
    bool is_confirmed = false;
    bool is_acked = false;
    std::uint64_t first_delivery = 0;  // in the order of all first deliveries; zero: none
    // The consumer that has it unacked. Zero too after a delivery that the broker has repeated by itself, because the
    // broker then no longer counts on the former one.
    Party holder = 0;
    bool was_returned = false;  // by the consumer of its last delivery, which was counted
  };

  SimContext& sim_;
  std::map<std::string, long>& counts_;
  std::vector<Message> messages_;
  std::map<std::string, std::vector<std::size_t>> by_key_;
  Party last_party_ = 0;
  std::uint64_t first_deliveries_ = 0;
  bool has_faults_ = false;
  bool may_repeat_unflagged_ = false;
};

}  // namespace warren::sim::multi_node
