#include "mirror/held_commands.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace warren::mirror {

void HeldCommands::add(std::span<broker::AddressedCommand> commands) {
  std::ranges::move(commands, std::back_inserter(commands_));
}

void HeldCommands::release(const broker::Catalog& catalog, std::vector<broker::AddressedCommand>& commands) {
  std::vector<broker::AddressedCommand> held = std::exchange(commands_, {});
  // Numbered publishes of a node that is down are dropped. That node may run on the other side of a netsplit, and send
  // them to the owner there; if both sides accepted them, they would be in the queue twice.
  std::erase_if(held, [&](const broker::AddressedCommand& one) {
    const auto* publish = std::get_if<broker::Enqueue>(&one.command);
    return publish != nullptr && publish->is_numbered() && !catalog.node_running(publish->publisher.node);
  });
  commands.insert(commands.begin(), std::make_move_iterator(held.begin()), std::make_move_iterator(held.end()));
}

}  // namespace warren::mirror
