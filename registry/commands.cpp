#include "registry/commands.hpp"

#include "base/records.hpp"

namespace warren::registry {

bool decode(std::string_view entry, Batch& batch, std::vector<Command>& commands) {
  if (!read_record(entry, batch)) return false;
  commands.resize(batch.commands.size());
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (!read_message(batch.commands[i], commands[i])) return false;
    const auto* added = std::get_if<Register>(&commands[i]);
    if (added != nullptr && added->registration.instances.empty()) return false;
  }
  return true;
}

bool is_definition(const Command& command) {
  if (const auto* added = std::get_if<Register>(&command)) return added->registration.lifetime == Lifetime::persistent;
  if (const auto* removed = std::get_if<Deregister>(&command)) return removed->lifetime == Lifetime::persistent;
  return !std::holds_alternative<SetHealth>(command) && !std::holds_alternative<EndConnection>(command) &&
         !std::holds_alternative<ForgetOverride>(command);
}

}  // namespace warren::registry
