// Keeps the commands of a queue, in their order, while an election or a transfer decides which node will serve them.
#pragma once

#include <span>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::mirror {

class HeldCommands {
 public:
  bool empty() const { return commands_.empty(); }
  // Moves the commands here.
  void add(std::span<broker::AddressedCommand> commands);
  // Puts all commands before those in `commands`, which are newer, to be delivered again, here or to the new owner.
  void release(const broker::Catalog& catalog, std::vector<broker::AddressedCommand>& commands);

 private:
  std::vector<broker::AddressedCommand> commands_;
};

}  // namespace warren::mirror
