// Limits the dead-lettering work in one step. Private to this directory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/work_budget.hpp"
#include "broker/message.hpp"

namespace warren::shard::dead_letters {

// The budget for dead-lettering work in one step. A message that dies in 1,000 queues becomes 1,000 dead letters, and
// each of those may go to 1,000 queues. So each published copy is charged too. A step exceeds its allowance by at most
// one dead letter.
class StepAllowance {
 public:
  static constexpr std::int64_t kUnits = 4 * WorkBudget::kStepUnits;

  explicit StepAllowance(std::int64_t units = kUnits) : units_left_(units) {}

  bool is_spent() const { return units_left_ <= 0; }
  // Whether retries must stop. They may use only the first half of the allowance, so that a recovering target does not
  // delay other targets.
  bool is_spent_for_retries() const { return units_left_ <= kUnits / 2; }
  void spend(std::uint64_t units) { units_left_ -= static_cast<std::int64_t>(units); }

  // Charges one copy of a dead letter, and returns the memory that the copy needs until it is confirmed. Consecutive
  // copies share a large body, in the WAL too.
  std::size_t pay_for_copy(const broker::Message& dead_letter) {
    const bool is_body_shared = dead_letter.has_large_body();
    const std::size_t copied_bytes = is_body_shared ? dead_letter.head_bytes() : dead_letter.footprint_bytes();
    spend(kCopyUnits + copied_bytes / kBytesPerUnit);
    if (!is_body_shared || last_body_.lock() == dead_letter.large_body()) return kCopyRecordBytes + copied_bytes;
    last_body_ = dead_letter.large_body();
    if (first_body_bytes_ == 0) first_body_bytes_ = dead_letter.body_bytes();
    return kCopyRecordBytes + copied_bytes + dead_letter.body_bytes();
  }
  // The size of the first large body in this step, which is exempt from the credit limit. If it used up the credit, the
  // other dead letters with that body would wait for later steps, and each would store its own copy.
  std::size_t first_body_bytes() const { return first_body_bytes_; }

 private:
  // The work charged per copy. The target enqueues the copy in this step, and may turn it into another dead letter.
  static constexpr std::uint64_t kCopyUnits = 300;
  static constexpr std::size_t kBytesPerUnit = 4;
  // The memory charged per copy. It is deliberately high, so that the credit also limits the number of copies.
  static constexpr std::size_t kCopyRecordBytes = 2048;

  std::int64_t units_left_;
  std::weak_ptr<const SharedBytes> last_body_;
  std::size_t first_body_bytes_ = 0;
};

}  // namespace warren::shard::dead_letters
