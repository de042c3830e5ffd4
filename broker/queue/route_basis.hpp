// Records with which definitions a message was routed, for the case that its queue is missing when it arrives.
#pragma once

#include <cstdint>

namespace warren::broker {

// Why a queue to which a message was routed does not exist.
enum class Absence : std::uint8_t {
  // The queue was deleted after the message was routed. The message may be confirmed and dropped, because the deletion
  // would have taken it anyway.
  deleted_since,
  // The route may have been out of date, or the queue was declared on the losing side of a split brain. Another queue
  // may have its name and bindings, so the message must be nacked or routed again.
  unknown,
};

// The default value stands for definitions that may have been out of date.
class RouteBasis {
 public:
  RouteBasis() = default;
  // The definitions were current, and belonged to this generation (GenerationHistory::current).
  static RouteBasis current_in(std::uint64_t generation) { return RouteBasis(tag_of(generation)); }
  // The definitions were current on the peer that has sent the message. Nodes of different generations exchange none.
  static RouteBasis current_on_peer() { return RouteBasis(kOnPeer); }

  // `generation`: that of the catalog which lacks the queue.
  Absence explain_absence(std::uint64_t generation) const {
    return tag_ == kOnPeer || tag_ == tag_of(generation) ? Absence::deleted_since : Absence::unknown;
  }
  bool operator==(const RouteBasis&) const = default;
  bool is_known() const { return tag_ != 0; }

 private:
  static constexpr std::uint32_t kOnPeer = 1;

  explicit RouteBasis(std::uint32_t tag) : tag_(tag) {}
  // The ids of generations are random, and half of their bits are enough to tell them apart.
  static std::uint32_t tag_of(std::uint64_t generation) { return static_cast<std::uint32_t>(generation) | 2; }

  std::uint32_t tag_ = 0;
};

}  // namespace warren::broker
