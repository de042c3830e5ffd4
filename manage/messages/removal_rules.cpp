// Problems of messages that were removed although no user has asked for that. Each rule has the name of its reason.
#include <fmt/core.h>

#include <algorithm>

#include "base/check.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

using broker::RemovalReason;

struct RemovalRule {
  RemovalReason reason;
  Severity severity;
  const char* advice;
};

// The notices may be intended: a message that matches no binding may be unwanted, and the last two follow from a policy
// or a command of an operator.
constexpr RemovalRule kRemovalRules[] = {
    {RemovalReason::dead_letter_unroutable, Severity::notice,
     "Declare the dead-letter exchange, and bind a queue to it with the routing keys of the dead letters."},
    {RemovalReason::dead_letter_cycle, Severity::warning,
     "End the chain of dead-letter exchanges in a queue without a TTL or a length limit."},
    {RemovalReason::dead_letter_unconfirmed, Severity::warning,
     "Keep the dead-letter queue available and below its length limit. Dead letters are retried until confirmed only "
     "if they are "
     "persistent, both queues are durable, and the source queue does not use at-most-once."},
    {RemovalReason::delayed_unroutable, Severity::notice, "Bind a queue, or give the exchange an alternate exchange."},
    {RemovalReason::damaged, Severity::warning, "Check the disk, and republish the missing messages."},
    {RemovalReason::queue_unavailable, Severity::warning,
     "Republish the missing messages. A publisher that uses confirms receives a nack instead. Publishes wait up to "
     "cluster_publish_timeout for an unresponsive node."},
    {RemovalReason::unsynced_promotion, Severity::notice,
     "Republish the missing messages. With ha-sync-mode automatic, new mirrors also receive existing messages."},
    {RemovalReason::divergent_discarded, Severity::notice,
     "If the queue is still needed, declare it and republish these messages."},
};

}  // namespace

void find_removal_problems(const broker::RemovalRecorder& removals, const broker::Catalog& catalog,
                           std::string_view node, ProblemList& problems) {
  for (const broker::RemovalIncident& incident : removals.incidents()) {
    const RemovalRule* rule = std::ranges::find(kRemovalRules, incident.reason, &RemovalRule::reason);
    WARREN_CHECK(rule != std::end(kRemovalRules), "every reason that no user asks for has a rule");
    const auto problem = [&] {
      Problem found{fmt::format("On node {}, {} {}.", node, incident.subject, describe(incident, incident.messages)),
                    {{rule->advice}},
                    incident.vhost};
      if (const broker::QueueDefinition* queue = catalog.queue(incident.queue))
        found.objects.push_back(object_of(catalog, *queue));
      return found;
    };
    if (incident.is_kept)
      problems.add("dead_letters_kept", Severity::warning, problem);
    else
      problems.add(name_of(incident.reason), rule->severity, problem);
  }
}

}  // namespace warren::manage
