// Converts a definitions file from RabbitMQ 3.8 to 4.x into catalog commands.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/definitions/commands.hpp"
#include "manage/core/admin_rules.hpp"
#include "manage/definitions/import_report.hpp"
#include "registry/requests.hpp"

namespace warren::registry {
class Registry;
}

namespace warren::manage {

// The order in which an import applies definitions. Commands of one stage do not depend on each other, but may depend
// on every earlier stage. Vhost limits come after the queues, because a file may contain more queues than its limit
// allows. Shovels and federation come last, because they would declare missing queues and exchanges themselves.
enum class ImportStage : std::uint8_t { users, vhosts, settings, exchanges, queues, bindings, limits, links };
inline constexpr std::size_t kImportStages = 8;

struct ImportCommand {
  ImportStage stage = ImportStage::users;
  // The vhost name of an exchange, queue or binding. The vhost may not exist yet, so the command lacks its id. Empty
  // for other commands, which contain the name themselves.
  std::string vhost = {};
  broker::Command command = {};
  bool is_balanced = false;  // a queue without its own locator is placed on the node with the fewest queues
};

struct ImportContext {
  using InvalidHandler = std::function<void(std::string_view list, std::size_t index, const std::string& error)>;

  const broker::Catalog& catalog;
  std::uint32_t salt = 0;  // a random salt for hashing clear-text passwords
  // The existing vhost into which a single-vhost file is imported. Empty if the file covers all vhosts.
  std::string_view only = {};
  std::string_view user = {};  // the HTTP API user, if any, who is granted all permissions in new vhosts
  // The service registry. If null, its definitions are not checked against its state or limits.
  const registry::Registry* node_registry = nullptr;
  bool is_balanced = false;  // places each queue without its own locator on the node with the fewest queues
  const AdminRules& rules = kNoAdminRules;
  InvalidHandler on_invalid = {};  // if set, called for every invalid definition; the commands must then not be used
};

// Reads a definitions file in steps, so that clients are not delayed. Only step() reads the node's state; the other
// methods may run on another thread.
class ImportReader {
 public:
  // Requires: catalog, registry and rules outlive the reader.
  ImportReader(std::string json, const ImportContext& context);
  ~ImportReader();
  ImportReader(const ImportReader&) = delete;
  ImportReader& operator=(const ImportReader&) = delete;

  // Parses the JSON. Must be called before any other method.
  void parse();
  // Reads some definitions. Returns false after the last one, or after an error.
  bool step();
  // Returns the registry calls to run after the commands (registry_import.hpp). Call it directly before take_result().
  std::deque<registry::Call> take_registry_calls();
  // Describes what the commands will do. Requires: step() has returned false.
  ImportReport take_report();
  // Returns the same result as read_definitions(), and frees the file. Requires: step() has returned false.
  Result<std::vector<ImportCommand>, std::string> take_result();

 private:
  class Reader;
  std::unique_ptr<Reader> reader_;
};

// Converts a definitions file to catalog commands, ordered by ImportStage. Existing queues and exchanges are left out,
// because they stay as they are. The whole file is checked, so that an invalid file changes nothing; the error names
// the definition and the reason.
Result<std::vector<ImportCommand>, std::string> read_definitions(std::string_view json, const ImportContext& context);

}  // namespace warren::manage
