#include "shard/backup/obstacles.hpp"

#include <fmt/core.h>

namespace warren::shard {

void Obstacles::merge(const Obstacles& other) {
  for (const auto& [reason, names] : other.queues_) queues_[reason].insert(names.begin(), names.end());
  ids_.insert(other.ids_.begin(), other.ids_.end());
}

std::string Obstacles::text() const {
  std::string lines;
  for (const auto& [reason, names] : queues_) {
    lines += fmt::format("\n{}{}", reason, names.empty() ? "" : ":");
    auto name = names.begin();
    for (std::size_t named = 0; name != names.end() && named < kNamedMax; ++named) lines += "\n  " + *name++;
    if (name != names.end()) lines += fmt::format("\n  and {} more", names.size() - kNamedMax);
  }
  return lines;
}

}  // namespace warren::shard
