// Gathers commands into batches for the controller, and answers their requests.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "registry/requests.hpp"

namespace warren::registry {

// One batch is on its way at a time. So commands keep their order, and a storm of them takes one place among the
// controller's proposals.
class Outbox {
 public:
  static constexpr std::size_t kBatchCommandsMax = 256;
  static constexpr std::size_t kBatchBytesMax = 128 << 10;  // one command alone may be longer
  static constexpr std::size_t kWaitingBytesMax = 16 << 20;
  // A command that fills a batch is refused earlier, so that short ones do not wait long.
  static constexpr std::size_t kWaitingBytesBeforeLongMax = 4 << 20;

  struct Requester {
    ClientId client = 0;
    std::uint64_t request = 0;
    Answer answer = {};  // if the command succeeds
  };

  // False: too many commands wait. `requester`: none for a command of the registry itself.
  [[nodiscard]] bool add(const Command& command, std::optional<Requester> requester, bool is_check = false);
  // Whether a command of a periodic check has no result yet, so that the next check would repeat it.
  bool has_checks() const { return checks_ != 0; }

  // Returns the next batch with this number, unless one is on its way or no command waits.
  std::optional<Batch> take_batch(std::uint64_t number);
  // This node has applied a batch. Both ignore the numbers of other outboxes.
  void on_applied(std::uint64_t number, const std::vector<MaybeError>& results);
  // The controller has a result: all reachable nodes have applied the batch, or else `failure` says why not.
  void on_completed(std::uint64_t number, const MaybeError& failure, std::vector<Output>& outputs);

 private:
  struct Waiting {
    std::string command;
    std::optional<Requester> requester;
    bool is_check = false;
  };

  std::deque<Waiting> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::size_t checks_ = 0;  // waiting or sent
  std::size_t sent_checks_ = 0;
  std::uint64_t sent_number_ = 0;  // zero: no batch is on its way
  std::vector<std::optional<Requester>> sent_;
  std::vector<MaybeError> results_;  // for `sent_`; empty if a snapshot has brought the batch
};

}  // namespace warren::registry
