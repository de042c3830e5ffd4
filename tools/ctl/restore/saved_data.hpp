// Reads definitions and messages from a backup, or from the data directory of a stopped node, and changes neither.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/text/json.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/message.hpp"

namespace warren::ctl {

// The node to which a data directory or a node-only backup belongs.
struct SavedIdentity {
  std::string name = {};  // the node's name; empty if the directory belongs to no node
  NodeId id = {};
  bool is_disc = true;  // the node is a disc node; otherwise the directory contains only some definitions
};
SavedIdentity read_saved_identity(const std::string& directory);

// Whether a node is running in the data directory.
bool is_in_use(const std::string& directory);

class SavedData {
 public:
  // Opens the directory, and loads the WALs' messages into memory. No node can start in the directory while this object
  // exists. The error is a clause for the operator. Damaged data is not an error.
  static Result<std::unique_ptr<SavedData>, std::string> open(const std::string& directory);
  ~SavedData();

  const SavedIdentity& identity() const;
  const broker::Catalog& catalog() const;
  // The damage that open() found. It is unknown which queues lost messages to it.
  const std::vector<std::string>& damage() const;
  // Returns a vhost's definitions as export_definitions writes them, plus its server-named queues, or nullopt if there
  // is no such vhost.
  std::optional<JsonMap> definitions(const std::string& vhost) const;

  // The remaining functions require that definitions() contains the vhost and the queue.

  // Returns the number of messages that wait in the vhost's delayed exchanges.
  std::uint64_t delayed_count(const std::string& vhost) const;
  // Whether the backup skipped the queue, or the node lacked a complete replica of it or of one of its partitions.
  bool is_incomplete(const std::string& vhost, std::string_view queue) const;
  std::uint64_t message_count(const std::string& vhost, std::string_view queue) const;
  // Visits the readable messages, those of each partition and priority in their order, until `visit` returns false.
  // Reads one chunk at a time.
  using Visit = std::function<bool(const broker::MessageRef&)>;
  void read_messages(const std::string& vhost, std::string_view queue, const Visit& visit) const;

 private:
  struct State;
  explicit SavedData(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace warren::ctl
