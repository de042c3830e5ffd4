// Executes the commands of an import, several at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/rng.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/client_error.hpp"
#include "broker/session/checks/queue_defaults.hpp"
#include "manage/definitions/import.hpp"

namespace warren::manage {

// Where new queues are placed, as if a client of this node declared them.
struct ImportPlacement {
  NodeId node;
  ShardIndex shards = 1;
  std::string locator = {};  // the value of the queue_master_locator setting
  broker::session::QueueDefaults defaults = {};
};

class ImportRun {
 public:
  // The maximum number of concurrent proposals. They can all share one commit.
  static constexpr std::size_t kPendingMax = 64;
  // The maximum number of commands that one take() examines, including those that it skips.
  static constexpr std::size_t kVisitedMax = 500;

  ImportRun(std::vector<ImportCommand> commands, ImportPlacement placement, std::uint64_t seed,
            ImportReport report = {});

  // Returns the commands to propose now; each needs a call of on_reply(). Later stages wait for earlier ones. The
  // result may be empty even if nothing is pending: call again until is_finished().
  std::vector<broker::Command> take(const broker::Catalog& catalog);
  // Records the reply to one command. After an error, only vhost limits are still proposed, since the import may have
  // lifted them.
  void on_reply(const std::optional<broker::ClientError>& error);
  // Stops the import. Only the first reason is kept.
  void fail(const std::string& reason);

  bool is_waiting() const { return pending_ != 0; }
  bool is_finished() const { return pending_ == 0 && next_ == commands_.size(); }
  // Whether an error has stopped the import. The commands before it stay in effect.
  bool has_stopped() const { return !error_.empty(); }
  // Why the import stopped or has not taken effect on every node. Empty if there was no error.
  const std::string& error() const { return has_stopped() ? error_ : partial_; }
  // The report, including the warnings about the commands so far (see warning_about()).
  const ImportReport& report() const { return report_; }

 private:
  // Fills in the id of the command's vhost. Returns false if the command must be skipped.
  bool prepare(ImportCommand& command, const broker::Catalog& catalog);

  std::vector<ImportCommand> commands_;
  const ImportPlacement placement_;
  Rng rng_;
  std::size_t next_ = 0;
  std::size_t pending_ = 0;
  ImportStage stage_ = ImportStage::users;  // the stage of the pending commands
  ShardIndex next_shard_ = 0;
  std::vector<NodeId> proposed_owners_;  // the owners of pending queue declarations, oldest first
  std::string error_;
  // The error to report if a committed change revokes access, but a node that may be running has not applied it.
  std::string partial_;
  ImportReport report_;
};

// Some definitions are stored for the tools that read them, but Warren does not run them. Returns a sentence for the
// operator if the command stores such a definition; otherwise an empty string.
std::string warning_about(const broker::Command& command);

}  // namespace warren::manage
