// Reads a definitions file of RabbitMQ 3.8 to 4.x into catalog commands.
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

// Commands of one stage do not depend on each other; they may depend on every earlier stage. The limits of vhosts
// follow their queues, which may be more than a limit allows. Shovels and federation come last, because they would
// declare missing queues and exchanges themselves.
enum class ImportStage : std::uint8_t { users, vhosts, settings, exchanges, queues, bindings, limits, links };
inline constexpr std::size_t kImportStages = 8;

struct ImportCommand {
  ImportStage stage = ImportStage::users;
  // The vhost of an exchange, queue or binding. It may not exist yet, so the command lacks its id. Empty for other
  // commands, which have the name.
  std::string vhost = {};
  broker::Command command = {};
  bool is_balanced = false;  // a queue without a locator of its own goes to the node that has the fewest
};

struct ImportContext {
  using InvalidHandler = std::function<void(std::string_view list, std::size_t index, const std::string& error)>;

  const broker::Catalog& catalog;
  std::uint32_t salt = 0;  // random, for passwords in clear text
  // The file is for one vhost and does not name it: import it into this one, which exists. Empty: a file for all
  // vhosts.
  std::string_view only = {};
  std::string_view user = {};  // of the HTTP API, who gets all permissions in the new vhosts; empty: none
  const registry::Registry* node_registry = nullptr;  // null: its definitions are not compared with a state or limits
  bool is_balanced = false;                           // see ImportCommand
  const AdminRules& rules = kNoAdminRules;
  InvalidHandler on_invalid = {};  // not null: gets every invalid definition, and the commands must not be used
};

// Reads a file in steps, so that no client waits. Only step() reads the node's state: another thread may do the rest.
class ImportReader {
 public:
  // Requires: catalog, registry and rules outlive the reader.
  ImportReader(std::string json, const ImportContext& context);
  ~ImportReader();
  ImportReader(const ImportReader&) = delete;
  ImportReader& operator=(const ImportReader&) = delete;

  // Must come first.
  void parse();
  // Reads some definitions. Returns false after the last one, or after an error.
  bool step();
  // The calls that follow the commands (registry_import.hpp). Requires: it is directly before take_result().
  std::deque<registry::Call> take_registry_calls();
  // Describes what the commands will do. Requires: step() has returned false.
  ImportReport take_report();
  // As read_definitions(). Frees the file. Requires: step() has returned false.
  Result<std::vector<ImportCommand>, std::string> take_result();

 private:
  class Reader;
  std::unique_ptr<Reader> reader_;
};

// Returns the commands in order of their stages. Leaves out existing queues and exchanges, because they stay as they
// are. The whole file is checked, so that an invalid one changes nothing; the error names the definition and the
// reason.
Result<std::vector<ImportCommand>, std::string> read_definitions(std::string_view json, const ImportContext& context);

}  // namespace warren::manage
