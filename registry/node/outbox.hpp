// Collects commands into batches for the controller, and answers the requests that they came from.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "registry/requests.hpp"

namespace warren::registry {

// Only one batch is in flight at a time. So commands keep their order, and a burst of commands occupies only one of the
// controller's proposals.
class Outbox {
 public:
  static constexpr std::size_t kBatchCommandsMax = 256;
  static constexpr std::size_t kBatchBytesMax = 128 << 10;  // a single command may exceed this
  static constexpr std::size_t kWaitingBytesMax = 16 << 20;
  // A lower limit on waiting bytes for commands that fill a whole batch, so that short commands do not wait long.
  static constexpr std::size_t kWaitingBytesBeforeLongMax = 4 << 20;

  struct Requester {
    ClientId client = 0;
    std::uint64_t request = 0;
    Answer answer = {};  // the answer to send if the command succeeds
  };

  // Queues the command. Returns false if too many are waiting. `requester`: nullopt for the registry's own commands.
  [[nodiscard]] bool add(const Command& command, std::optional<Requester> requester, bool is_check = false);
  // Whether a command from a periodic check is still pending, so that the next check would repeat it.
  bool has_checks() const { return checks_ != 0; }

  // Returns the next batch, and gives it this number; nullopt if a batch is in flight or no command is waiting.
  std::optional<Batch> take_batch(std::uint64_t number);
  // Records the results of a batch that this node has applied. This function and on_completed() ignore the batch
  // numbers of other outboxes.
  void on_applied(std::uint64_t number, const std::vector<MaybeError>& results);
  // Answers a batch's requests once the controller reports its result: either all reachable nodes have applied the
  // batch, or `failure` says why not.
  void on_completed(std::uint64_t number, const MaybeError& failure, std::vector<Output>& outputs);

 private:
  struct Waiting {
    std::string command;
    std::optional<Requester> requester;
    bool is_check = false;
  };

  std::deque<Waiting> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::size_t checks_ = 0;  // number of waiting or sent commands from periodic checks
  std::size_t sent_checks_ = 0;
  std::uint64_t sent_number_ = 0;  // number of the batch in flight; zero: none
  std::vector<std::optional<Requester>> sent_;
  // The result of each command in `sent_`; empty if the batch arrived in a snapshot.
  std::vector<MaybeError> results_;
};

}  // namespace warren::registry
