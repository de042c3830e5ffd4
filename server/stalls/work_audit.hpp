// Finds work that is not charged to a budget, by comparing the CPU time of a shard's step with the units it charged.
#pragma once

#include <chrono>
#include <cstdint>

#include "shard/shard_io.hpp"

namespace warren::server {

// Measures one step on the shard's thread, and logs a line if the step took far more CPU time than it charged to its
// work budget. Reading the CPU time takes a system call, so this does nothing unless the variable WARREN_AUDIT_WORK is
// set, as the tenant fuzzer does.
class WorkAudit {
 public:
  explicit WorkAudit(const shard::ShardInput& input) {
    if (is_enabled_) begin(input);
  }
  WorkAudit(const WorkAudit&) = delete;
  WorkAudit& operator=(const WorkAudit&) = delete;
  ~WorkAudit() {
    if (is_enabled_) end();
  }

 private:
  void begin(const shard::ShardInput& input);
  void end() const;

  static const bool is_enabled_;
  const char* input_type_ = "";  // the mangled type name of the input
  std::chrono::nanoseconds cpu_time_{};
  std::int64_t units_ = 0;
};

}  // namespace warren::server
