// Commands to the controller and the node, and their replies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/out_of_line.hpp"
#include "broker/client_error.hpp"
#include "broker/definitions/commands.hpp"
#include "cluster/membership/commands.hpp"
#include "manage/definitions/import.hpp"
#include "manage/protocol/request.hpp"
#include "manage/protocol/status.hpp"

namespace warren::manage {

// Proposes a change of the catalog. The reply follows when this node has applied it.
struct ChangeCatalog {
  broker::Command command;
};

// Proposes independent changes that can share one commit. The reply lists an error string for each change, empty on
// success.
struct ChangeCatalogTogether {
  static constexpr std::size_t kCommandsMax = 64;

  std::vector<broker::Command> commands;
};

// Proposes several changes. The reply is sent after the last change or the first error.
struct ImportDefinitions {
  std::vector<ImportCommand> commands;
  std::deque<registry::Call> registry_calls = {};  // the service registry calls to run after the commands
  ImportReport report = {};
  // Whether the result includes counts of the definitions. If false, it contains only the warnings, if any.
  bool returns_counts = false;
};
// Reads a definitions file, and then executes its commands.
struct ImportFile {
  std::string json;
  // The existing vhost into which a single-vhost file is imported; empty if the file covers all vhosts.
  std::string vhost;
  std::uint32_t salt = 0;
  bool is_balanced = false;  // places each queue without its own locator on the node with the fewest queues
  // The file comes from load_definitions, so the changes are attributed to the broker.
  bool is_from_configuration = false;
  // Whether the result includes counts of the definitions. If false, it contains only the warnings, if any.
  bool returns_counts = false;
};

struct StopProcess {};
struct ForceBoot {};
// Turns maintenance mode on or off on the receiving node.
struct SetMaintenance {
  bool on = false;
};

// Changes a setting until the process ends. `name` is its name in the configuration file; only resource limits can
// change.
struct SetSetting {
  std::string name;
  std::string value;
};

// Reloads the cluster secret file. The reply is a string.
struct ReloadClusterSecret {};

// Writes a backup of the cluster to a new or empty directory on this node's host.
struct WriteBackup {
  std::string directory;
  bool is_node_only = false;       // copies only this node's data directory, instead of backing up the cluster
  bool skips_unavailable = false;  // leaves out the messages of unavailable queues instead of failing
};

// ---- commands that concern only the process ----

// Reopens the log file.
struct RotateLogs {};
// Sets the log level until the process ends. `category`: as in the configuration file, or empty for all.
struct SetLogLevel {
  std::string category;
  std::string level;
};
// Sets the consumer timeout until the process ends. `value` has the syntax of the consumer_timeout setting.
struct SetConsumerTimeout {
  std::string value;
};
// Reads the configuration files again, as after SIGHUP.
struct ReloadConfiguration {};
// Accepts new AMQP connections, or rejects them.
struct AcceptClients {
  bool on = true;
};
// Returns unused memory to the system.
struct ReleaseMemory {};
// Reads complete lines from the log file or, if there is none, from recent console output. The reply is a map with the
// lines as "message" and the position after them as "offset".
struct ReadLog {
  static constexpr std::uint32_t kLinesMax = 10'000;
  static constexpr std::size_t kBytesMax = 1 << 20;  // the size limit of one reply

  std::uint32_t lines = 50;                  // the number of lines to read from the end of the file
  std::optional<std::uint64_t> offset = {};  // if set, read all lines from this position instead
};
// What GetProcessInfo asks for. The reply is a list of "name"/"value" maps for settings and environment, and a string
// otherwise.
enum class ProcessInfo : std::uint8_t { settings, environment, command_line, cipher_suites, tls_versions };
struct GetProcessInfo {
  ProcessInfo info = ProcessInfo::settings;
};
using ProcessCommand = std::variant<RotateLogs, SetLogLevel, SetConsumerTimeout, ReloadConfiguration, AcceptClients,
                                    ReleaseMemory, ReadLog, GetProcessInfo>;

// Request the status of the cluster or of this process. The replies are ClusterStatus and ProcessStatus.
struct GetClusterStatus {};
struct GetProcessStatus {};

using NodeCommandVariant =
    std::variant<ChangeCatalog, cluster::JoinCluster, cluster::Reset, cluster::ForgetNode, cluster::ChangeNodeType,
                 cluster::StartApp, cluster::StopApp, StopProcess, ForceBoot, SetMaintenance, SetSetting,
                 GetClusterStatus, GetProcessStatus, ImportDefinitions, ImportFile, ProcessCommand, WriteBackup,
                 ChangeCatalogTogether, ReloadClusterSecret>;
using NodeCommand = OutOfLine<NodeCommandVariant>;

// Whether the command changes nothing.
inline bool is_read_only(const NodeCommand& command) {
  const auto* of_process = std::get_if<ProcessCommand>(&command);
  return std::holds_alternative<GetClusterStatus>(command) || std::holds_alternative<GetProcessStatus>(command) ||
         (of_process != nullptr &&
          (std::holds_alternative<ReadLog>(*of_process) || std::holds_alternative<GetProcessInfo>(*of_process)));
}

struct JsonReply {
  JsonValue value;
};

// The reply to a NodeCommand. A string is a human-readable success message. For the errors, see errors.hpp.
using NodeReply =
    std::variant<Done, std::string, ClusterStatus, ProcessStatus, JsonReply, AdminError, broker::ClientError>;

}  // namespace warren::manage

extern template struct warren::OutOfLine<warren::manage::NodeCommandVariant>;
