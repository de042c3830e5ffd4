// Publishes that wait for their confirms.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace warren::perf {

// Records when each publish in flight was sent. Confirms may come in any order.
class ConfirmWindow {
 public:
  // `most`: the maximum number of publishes in flight; must be positive.
  explicit ConfirmWindow(std::uint64_t most) : max_in_flight_(most), slots_(std::bit_ceil(most * kSpread)) {}

  // Returns how many publishes may be sent now.
  std::uint64_t room() const {
    const std::uint64_t in_flight = next_ - 1 - confirmed_;
    // An unconfirmed publish keeps its slot while later ones are confirmed, and so limits the window.
    const std::uint64_t places = slots_.size() - (next_ - oldest_);
    return in_flight >= max_in_flight_ ? 0 : std::min(max_in_flight_ - in_flight, places);
  }

  // Records the next publish. Requires: room() is not 0.
  void sent(std::uint64_t at_ns) { slot(next_++) = {at_ns, true}; }

  // Handles a confirm for this tag, or for all tags up to it (0 for all publishes), and calls each(tag, sent_ns).
  // Returns false if no such publish awaits a confirm.
  template <class Each>
  bool on_confirm(std::uint64_t tag, bool multiple, Each each) {
    if (multiple && tag == 0) tag = next_ - 1;
    if (tag == 0 || tag >= next_ || tag < oldest_) return false;
    if (!multiple && !slot(tag).waiting) return false;
    for (std::uint64_t at = multiple ? oldest_ : tag; at <= tag; ++at) {
      if (!slot(at).waiting) continue;
      slot(at).waiting = false;
      ++confirmed_;
      each(at, slot(at).sent_ns);
    }
    while (oldest_ < next_ && !slot(oldest_).waiting) ++oldest_;
    return true;
  }

  std::uint64_t in_flight() const { return next_ - 1 - confirmed_; }

 private:
  static constexpr std::uint64_t kSpread = 4;

  struct Slot {
    std::uint64_t sent_ns = 0;
    bool waiting = false;
  };
  Slot& slot(std::uint64_t tag) { return slots_[tag & (slots_.size() - 1)]; }

  std::uint64_t max_in_flight_;
  std::vector<Slot> slots_;
  std::uint64_t oldest_ = 1;  // the oldest tag that may still be unconfirmed
  std::uint64_t next_ = 1;
  std::uint64_t confirmed_ = 0;
};

}  // namespace warren::perf
