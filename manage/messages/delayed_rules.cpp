// Problems of the messages that a delayed exchange holds.
#include <fmt/core.h>

#include <utility>

#include "base/text/words.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

constexpr std::int64_t kOverdueReportedAfter_ms = 10'000;

}  // namespace

void find_delayed_problems(const ExaminedQueue& examined, ProblemList& problems) {
  const broker::QueueDefinition& queue = examined.definition;
  const broker::QueueStats stats = examined.queue.stats();
  const std::string_view vhost = vhost_name(examined.catalog, queue.vhost);
  const auto add = [&](std::string_view rule, Severity severity, Problem problem) {
    problems.add(rule, severity, [&] { return about_queue(examined.catalog, queue, std::move(problem)); });
  };
  if (stats.overdue_ms > kOverdueReportedAfter_ms)
    add("delayed_overdue", Severity::warning,
        {fmt::format("holds a message that is {} s overdue.", stats.overdue_ms / 1000),
         {{"Check for a bound queue that is full or down. If there is none, messages are becoming due faster than the "
           "node can read and route them.",
           {ctl_command({"list_queues", "-p", vhost, "name", "state", "messages"})}}}});
  const std::optional<std::int64_t> limit = broker::delayed_limit(examined.catalog, queue);
  if (limit && std::cmp_greater_equal(stats.ready, *limit))
    add("delayed_limit_reached", Severity::warning,
        {fmt::format("holds {} and is rejecting new delayed messages.", counted(stats.ready, "message")),
         {{fmt::format("Raise the policy key {}, or the argument {}.", broker::kMaxDelayedKey,
                       broker::kMaxDelayedArgument)},
          {"Or remove the messages.",
           {ctl_command({"purge_delayed", "-p", vhost}, {queue.name})},
           "all messages that the exchange holds"}}});
}

}  // namespace warren::manage
