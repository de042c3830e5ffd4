#include "shovel/status.hpp"

#include <fmt/core.h>

#include "base/hash.hpp"

namespace warren::shovel {

std::uint64_t hash_of(const LinkKey& key) {
  auto hash = static_cast<std::uint64_t>(key.kind);
  for (const std::string* part : {&key.vhost, &key.name, &key.upstream, &key.source})
    hash = broker::hash_text(*part, hash);
  return hash;
}

std::string id_of(const LinkKey& key) { return fmt::format("{:016x}", hash_of(key)); }

std::string subject_of(const LinkKey& key) {
  if (key.kind == LinkKind::shovel) return fmt::format("Shovel '{}' in vhost '{}'", key.name, key.vhost);
  if (key.kind == LinkKind::migration) return fmt::format("Migration of vhost '{}'", key.vhost);
  return fmt::format("Federation of {} '{}' in vhost '{}' from upstream '{}'",
                     key.kind == LinkKind::queue ? "queue" : "exchange", key.name, key.vhost, key.upstream);
}

}  // namespace warren::shovel
