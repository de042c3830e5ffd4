// A hash map in one array for numeric keys: no allocation per element, and a lookup touches one or two cache lines.
// Its hash is not keyed, so the keys must be assigned by the broker, not chosen by a client.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/ids.hpp"

namespace warren {

// Hashes a numeric key by Fibonacci hashing (Knuth, TAOCP 6.4). Keys are mostly consecutive numbers, which would
// otherwise fill consecutive slots, so that an erase would scan the whole run.
template <class Key>
constexpr std::uint64_t spread(Key key) {
  constexpr std::uint64_t kGolden = 0x9e3779b97f4a7c15ull;
  if constexpr (std::is_integral_v<Key>)
    return (static_cast<std::uint64_t>(key) * kGolden) >> 32;
  else
    return (static_cast<std::uint64_t>(key.value) * kGolden) >> 32;
}

// Open addressing with linear probing and backward-shift deletion (no tombstones). At most 3/4 of the slots are used.
// Pointers to values are valid until the next insert or erase. Key: integer or Id. Value: movable,
// default-constructible.
template <class Key, class Value>
class FlatMap {
 public:
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  Value* find(Key key) {
    const std::size_t at = find_slot(key);
    return at == kNotFound ? nullptr : &slots_[at].value;
  }
  const Value* find(Key key) const { return const_cast<FlatMap*>(this)->find(key); }
  bool contains(Key key) const { return find(key) != nullptr; }

  // Inserts the value unless the key exists. Returns the stored value and whether it was inserted.
  std::pair<Value*, bool> insert(Key key, Value value) {
    if (Value* held = find(key)) return {held, false};
    if ((size_ + 1) * 4 > slots_.size() * 3) resize(more_slots());
    std::size_t at = home_slot(key);
    while (slots_[at].used) at = next(at);
    slots_[at].used = true;
    slots_[at].key = key;
    slots_[at].value = std::move(value);
    ++size_;
    return {&slots_[at].value, true};
  }

  Value& operator[](Key key) { return *insert(key, Value{}).first; }

  bool erase(Key key) {
    const std::size_t at = find_slot(key);
    if (at == kNotFound) return false;
    remove_slot(at);
    shrink_when_sparse();
    return true;
  }

  // Removes the key and returns its value. Requires: the key exists.
  Value take(Key key) {
    const std::size_t at = find_slot(key);
    Value value = std::move(slots_[at].value);
    remove_slot(at);
    shrink_when_sparse();
    return value;
  }

  void clear() {
    std::vector<Slot>().swap(slots_);
    size_ = 0;
  }

  // Calls visit(key, value) for each element, in unspecified order. `visit` must not change the map.
  template <class Visit>
  void for_each(Visit&& visit) {
    for (Slot& slot : slots_)
      if (slot.used) visit(slot.key, slot.value);
  }
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const Slot& slot : slots_)
      if (slot.used) visit(slot.key, slot.value);
  }

 private:
  struct Slot {
    Key key{};
    bool used = false;
    Value value{};
  };
  // The initial capacity, small because many maps only ever hold one element.
  static constexpr std::size_t kFirstSlots = 2;
  static constexpr std::size_t kSecondSlots = 8;
  static constexpr std::size_t kKeptSlots = 1024;
  static constexpr std::size_t kNotFound = static_cast<std::size_t>(-1);

  std::size_t home_slot(Key key) const { return spread(key) & (slots_.size() - 1); }
  std::size_t next(std::size_t at) const { return (at + 1) & (slots_.size() - 1); }

  std::size_t find_slot(Key key) const {
    if (size_ == 0) return kNotFound;
    for (std::size_t at = home_slot(key); slots_[at].used; at = next(at))
      if (slots_[at].key == key) return at;
    return kNotFound;
  }

  void remove_slot(std::size_t hole) {
    for (std::size_t at = next(hole); slots_[at].used; at = next(at)) {
      const std::size_t wanted = home_slot(slots_[at].key);
      const std::size_t mask = slots_.size() - 1;
      if (((at - wanted) & mask) >= ((at - hole) & mask)) {
        slots_[hole].key = slots_[at].key;
        slots_[hole].value = std::move(slots_[at].value);
        hole = at;
      }
    }
    slots_[hole].used = false;
    slots_[hole].value = Value{};
    --size_;
  }

  std::size_t more_slots() const { return slots_.empty() ? kFirstSlots : std::max(slots_.size() * 2, kSecondSlots); }

  void shrink_when_sparse() {
    if (slots_.size() > kKeptSlots && size_ * 16 < slots_.size()) resize(slots_.size() / 4);
  }

  void resize(std::size_t slots) {
    std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(slots));
    for (Slot& slot : old) {
      if (!slot.used) continue;
      std::size_t at = home_slot(slot.key);
      while (slots_[at].used) at = next(at);
      slots_[at] = std::move(slot);
    }
  }

  std::vector<Slot> slots_;
  std::size_t size_ = 0;
};

}  // namespace warren
