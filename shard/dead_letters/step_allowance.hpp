// Limits the dead-lettering of one step. Private to this directory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/work_budget.hpp"
#include "broker/message.hpp"

namespace warren::shard::dead_letters {

// A message that dies in 1,000 queues becomes 1,000 dead letters, and each of those may go to 1,000 queues. So a dead
// letter pays for its copies too. A step exceeds its allowance by at most one dead letter.
class StepAllowance {
 public:
  static constexpr std::int64_t kUnits = 4 * WorkBudget::kStepUnits;

  explicit StepAllowance(std::int64_t units = kUnits) : units_left_(units) {}

  bool is_spent() const { return units_left_ <= 0; }
  // Retries get only the first half, so that a target that recovers does not delay the others.
  bool is_spent_for_retries() const { return units_left_ <= kUnits / 2; }
  void spend(std::uint64_t units) { units_left_ -= static_cast<std::int64_t>(units); }

  // Pays for one copy, and returns the memory that it needs until its confirm. Consecutive copies of a large body share
  // it, in the WAL too.
  std::size_t pay_for_copy(const broker::Message& dead_letter) {
    const bool is_body_shared = dead_letter.has_large_body();
    const std::size_t copied_bytes = is_body_shared ? dead_letter.head_bytes() : dead_letter.footprint_bytes();
    spend(kCopyUnits + copied_bytes / kBytesPerUnit);
    if (!is_body_shared || last_body_.lock() == dead_letter.large_body()) return kCopyRecordBytes + copied_bytes;
    last_body_ = dead_letter.large_body();
    if (first_body_bytes_ == 0) first_body_bytes_ = dead_letter.body_bytes();
    return kCopyRecordBytes + copied_bytes + dead_letter.body_bytes();
  }
  // The size of this step's first large body. If it used up the credit, the other dead letters with that body would
  // wait for later steps, and each would store its own copy.
  std::size_t first_body_bytes() const { return first_body_bytes_; }

 private:
  // The target takes its copy in this step, and may turn it into another dead letter.
  static constexpr std::uint64_t kCopyUnits = 300;
  static constexpr std::size_t kBytesPerUnit = 4;
  // More than a copy takes, so that the credit limits their number too.
  static constexpr std::size_t kCopyRecordBytes = 2048;

  std::int64_t units_left_;
  std::weak_ptr<const SharedBytes> last_body_;
  std::size_t first_body_bytes_ = 0;
};

}  // namespace warren::shard::dead_letters
