// Records which definitions a message was routed with, in case its queue is missing when it arrives.
#pragma once

#include <cstdint>

namespace warren::broker {

// Why a queue to which a message was routed does not exist.
enum class Absence : std::uint8_t {
  // The queue was deleted after the message was routed. The message may be confirmed and dropped, because the deletion
  // would have removed it anyway.
  deleted_since,
  // The route may have been out of date, or the queue was declared on the losing side of a split brain. Another queue
  // may now have the same name and bindings, so the message must be nacked or routed again.
  unknown,
};

// Tells whether a route was computed from current definitions. The default value stands for definitions that may have
// been out of date.
class RouteBasis {
 public:
  RouteBasis() = default;
  // Returns the basis for a route computed from current definitions of this generation (GenerationHistory::current).
  static RouteBasis current_in(std::uint64_t generation) { return RouteBasis(tag_of(generation)); }
  // Returns the basis for a route computed from definitions that were current on the sending peer. It needs no
  // generation, because nodes of different generations exchange no messages.
  static RouteBasis current_on_peer() { return RouteBasis(kOnPeer); }

  // Returns why a queue on the route is missing. `generation`: the generation of the catalog that lacks the queue.
  Absence explain_absence(std::uint64_t generation) const {
    return tag_ == kOnPeer || tag_ == tag_of(generation) ? Absence::deleted_since : Absence::unknown;
  }
  bool operator==(const RouteBasis&) const = default;
  bool is_known() const { return tag_ != 0; }

 private:
  static constexpr std::uint32_t kOnPeer = 1;

  explicit RouteBasis(std::uint32_t tag) : tag_(tag) {}
  // Shortens a generation id. The ids are random, so half of their bits are enough to tell them apart.
  static std::uint32_t tag_of(std::uint64_t generation) { return static_cast<std::uint32_t>(generation) | 2; }

  std::uint32_t tag_ = 0;
};

}  // namespace warren::broker
