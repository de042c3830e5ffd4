// A hash index over records that contain their own key: keys are not copied, and a lookup by view does not allocate.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

namespace warren::broker {

// A hash table of records, with open addressing, linear probing and backward-shift deletion. The caller supplies
// well-mixed hashes, so that consecutive ids do not fill runs of slots. `Handle` is Record* or unique_ptr<Record>.
template <class Handle>
class HashIndex {
 public:
  using Record = std::remove_reference_t<decltype(*std::declval<Handle&>())>;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Returns the record with this hash for which same(record) is true, or null.
  template <class Same>
  Record* find(std::uint64_t hash, Same&& same) const {
    if (size_ == 0) return nullptr;
    const std::uint32_t tag = tag_of(hash);
    for (std::size_t at = home_slot(tag); slots_[at].handle != nullptr; at = next(at))
      if (slots_[at].tag == tag && same(*slots_[at].handle)) return &*slots_[at].handle;
    return nullptr;
  }

  // Adds a record under this hash. Requires: the record is not in the index.
  void insert(std::uint64_t hash, Handle handle) {
    if ((size_ + 1) * 4 > slots_.size() * 3) resize(slots_.empty() ? kFirstSlots : slots_.size() * 2);
    insert_slot(tag_of(hash), std::move(handle));
    ++size_;
  }

  // Removes the record and returns its handle. Requires: the record is in the index under this hash.
  Handle erase(std::uint64_t hash, const Record& record) {
    std::size_t hole = home_slot(tag_of(hash));
    while (&*slots_[hole].handle != &record) hole = next(hole);
    Handle handle = std::move(slots_[hole].handle);
    remove_slot(hole);
    --size_;
    if (slots_.size() > kKeptSlots && size_ * 16 < slots_.size()) resize(slots_.size() / 4);
    return handle;
  }

  // Calls visit(record) for each record, in unspecified order. `visit` must not change the index.
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (std::size_t at = 0; at < slots_.size(); ++at) {
      if (at + kPrefetchedSlots < slots_.size()) prefetch(slots_[at + kPrefetchedSlots]);
      if (slots_[at].handle != nullptr) visit(*slots_[at].handle);
    }
  }

 private:
  struct Slot {
    Handle handle = nullptr;
    std::uint32_t tag = 0;
  };
  static constexpr std::size_t kFirstSlots = 8;
  static constexpr std::size_t kKeptSlots = 1024;
  static constexpr std::size_t kPrefetchedSlots = 16;

  // Prefetches the slot's record. Records are scattered over the heap, so a scan would otherwise miss the cache for
  // each.
  [[gnu::always_inline]] static void prefetch(const Slot& slot) {
    constexpr std::size_t kCacheLineBytes = 64;
    constexpr std::size_t kBytes = std::min(sizeof(Record), 3 * kCacheLineBytes);
    if (slot.handle == nullptr) return;
    for (std::size_t offset = 0; offset < kBytes; offset += kCacheLineBytes)
      __builtin_prefetch(reinterpret_cast<const char*>(&*slot.handle) + offset);
  }

  static std::uint32_t tag_of(std::uint64_t hash) { return static_cast<std::uint32_t>(hash >> 32); }
  std::size_t home_slot(std::uint32_t tag) const { return tag & (slots_.size() - 1); }
  std::size_t next(std::size_t at) const { return (at + 1) & (slots_.size() - 1); }

  void insert_slot(std::uint32_t tag, Handle handle) {
    std::size_t at = home_slot(tag);
    while (slots_[at].handle != nullptr) at = next(at);
    slots_[at].handle = std::move(handle);
    slots_[at].tag = tag;
  }

  // Empties a slot, and shifts later records of its probe sequence back so that no lookup stops at the hole.
  void remove_slot(std::size_t hole) {
    const std::size_t mask = slots_.size() - 1;
    for (std::size_t at = next(hole); slots_[at].handle != nullptr; at = next(at)) {
      if (((at - home_slot(slots_[at].tag)) & mask) < ((at - hole) & mask)) continue;
      slots_[hole] = std::move(slots_[at]);
      hole = at;
    }
    slots_[hole].handle = nullptr;
  }

  void resize(std::size_t slots) {
    std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(slots));
    for (Slot& slot : old)
      if (slot.handle != nullptr) insert_slot(slot.tag, std::move(slot.handle));
  }

  std::vector<Slot> slots_;
  std::size_t size_ = 0;
};

}  // namespace warren::broker
