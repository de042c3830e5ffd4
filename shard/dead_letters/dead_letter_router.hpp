// Builds a dead letter and finds its targets. Private to this directory.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/rng.hpp"
#include "base/time.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/exchange/resumable_route.hpp"
#include "shard/dead_letters/source.hpp"

namespace warren::shard::dead_letters {

// Builds the message that the target queues receive for a dead or due message.
broker::MessageRef build_dead_letter(const Source& source, broker::DeathReason reason, const broker::Message& message,
                                     const Now& now);

// Whether the message must stay in its source queue until its targets have confirmed it.
bool needs_confirm(const Source& source, const broker::Message& message);

struct RoutedDeadLetter {
  broker::MessageRef dead_letter = {};  // the message to publish; null if the exchange does not exist
  std::vector<const broker::QueueDefinition*> targets = {};
  std::size_t cycles = 0;  // number of matching queues that were left out because they would form a cycle
  std::vector<ExchangeId> histories = {};  // exchanges that record the dead letter in their history
};

class DeadLetterRouter {
 public:
  // Requires: the references outlive this.
  DeadLetterRouter(const broker::Catalog& catalog, broker::Router& router) : catalog_(catalog), router_(router) {}

  // Returns the exchange that the source's messages are routed through, or null if it does not exist.
  const broker::Exchange* find_exchange(const Source& source) const;
  // Builds and routes the dead letter. Returns nullopt if `work` runs out first; call again with the same message and
  // `progress` to continue.
  std::optional<RoutedDeadLetter> route(const Source& source, broker::DeathReason reason,
                                        const broker::Message& message, broker::ResumableRoute& progress,
                                        const Now& now, Rng& rng, WorkBudget& work);
  // Whether the queue must keep a message whose dead letter reaches no queue, and try again later. Requires: the
  // message needs a confirm.
  bool must_keep_unroutable(const Source& source, Instant now) const;

 private:
  const broker::Catalog& catalog_;
  broker::Router& router_;
};

}  // namespace warren::shard::dead_letters
