// Caches routes by exchange and routing key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/hash.hpp"
#include "base/ids.hpp"
#include "base/table_hash.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

// Caches up to limits::kRouteCacheEntriesMax routes, all for the same catalog version. A full cache drops all routes,
// which is cheaper than tracking their use. It keeps its memory, so it does not allocate in steady state.
class RouteCache {
 public:
  using Queues = std::span<const QueueRef>;

  // Drops all routes unless they belong to this catalog version.
  void set_version(const CatalogVersion& current) {
    if (current != version_) {
      drop_all();
      version_ = current;
    }
  }

  // find() returns the cached queues for this routing key, and find_any_key() those of an exchange that ignores the
  // key. Both return nullopt on a miss. The result is valid until the cache changes.
  std::optional<Queues> find(ExchangeId exchange, std::string_view key) const {
    return find(table_hash(key, exchange.value), exchange, key, false);
  }
  std::optional<Queues> find_any_key(ExchangeId exchange) const {
    return find(hash_number(exchange.value), exchange, {}, true);
  }

  // Caches a route, unless it has very many queues or its key exceeds 255 bytes. Requires: it is not cached yet.
  void put(ExchangeId exchange, std::string_view key, Queues queues) {
    put(table_hash(key, exchange.value), exchange, key, false, queues);
  }
  void put_any_key(ExchangeId exchange, Queues queues) { put(hash_number(exchange.value), exchange, {}, true, queues); }

  std::size_t size() const { return size_; }

 private:
  // An entry of the hash table. It is in use only if its `generation` equals generation_.
  struct Slot {
    std::uint64_t hash = 0;
    std::uint64_t generation = 0;
    ExchangeId exchange;
    std::uint32_t key_offset = 0;
    std::uint32_t queues_offset = 0;
    std::uint32_t queue_count = 0;
    std::uint8_t key_bytes = 0;
    bool any_key = false;
  };

  std::optional<Queues> find(std::uint64_t hash, ExchangeId exchange, std::string_view key, bool any_key) const {
    if (size_ == 0) return {};
    for (std::size_t at = home_slot(hash); slots_[at].generation == generation_; at = next(at)) {
      const Slot& slot = slots_[at];
      if (slot.hash == hash && slot.exchange == exchange && slot.any_key == any_key && key_of(slot) == key)
        return Queues(queues_.data() + slot.queues_offset, slot.queue_count);
    }
    return {};
  }
  void put(std::uint64_t hash, ExchangeId exchange, std::string_view key, bool any_key, Queues queues);
  void insert_slot(const Slot& slot);
  void drop_all();
  void grow();

  std::size_t home_slot(std::uint64_t hash) const { return hash & (slots_.size() - 1); }
  std::size_t next(std::size_t at) const { return (at + 1) & (slots_.size() - 1); }
  std::string_view key_of(const Slot& slot) const { return {keys_.data() + slot.key_offset, slot.key_bytes}; }

  CatalogVersion version_;
  std::uint64_t generation_ = 1;
  std::size_t size_ = 0;
  std::vector<Slot> slots_;
  std::string keys_;              // keys of all routes, concatenated
  std::vector<QueueRef> queues_;  // queues of all routes, concatenated
};

}  // namespace warren::broker
