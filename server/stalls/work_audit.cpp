#include "server/stalls/work_audit.hpp"

#include <fmt/core.h>

#include <boost/core/demangle.hpp>
#include <cstdlib>
#include <typeinfo>
#include <variant>

#include "base/work_budget.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {
namespace {

constexpr std::chrono::nanoseconds kUnitTime{10};
// Prices are estimates, and a busy machine has colder caches. A loop without a price grows far beyond both margins.
constexpr int kFactorMax = 10;
constexpr std::chrono::milliseconds kUnchargedMax{250};

}  // namespace

const bool WorkAudit::is_enabled_ = std::getenv("WARREN_AUDIT_WORK") != nullptr;

void WorkAudit::begin(const shard::ShardInput& input) {
  input_type_ = std::visit([](const auto& any) { return typeid(any).name(); }, input);
  cpu_time_ = thread_cpu_time();
  units_ = WorkBudget::charged_by_thread();
}

void WorkAudit::end() const {
  using std::chrono::milliseconds;
  const std::chrono::nanoseconds used = thread_cpu_time() - cpu_time_;
  const std::chrono::nanoseconds charged = (WorkBudget::charged_by_thread() - units_) * kUnitTime;
  if (used <= kUnchargedMax + kFactorMax * charged) return;
  log({fmt::format("uncharged work: a step for {} took {} ms of CPU time, but charged for {} ms",
                   boost::core::demangle(input_type_), used / milliseconds(1), charged / milliseconds(1)),
       LogLevel::warning});
}

}  // namespace warren::server
