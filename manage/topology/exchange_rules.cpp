// Problems of exchanges.
#include <fmt/format.h>

#include <algorithm>

#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

void examine_exchange(const broker::Catalog& catalog, const broker::VhostDefinition& vhost,
                      const broker::Exchange& exchange, ProblemList& problems) {
  const std::string* alternate = catalog.alternate_of(exchange);
  if (alternate == nullptr || catalog.find_exchange(vhost.id, *alternate) != nullptr) return;
  problems.add("alternate_exchange_missing", Severity::warning, [&] {
    return Problem{fmt::format("Exchange '{}' in vhost '{}' drops unroutable messages, because its alternate exchange "
                               "'{}' does not exist.",
                               exchange.definition.name, vhost.name, *alternate),
                   {collect_in_queue(catalog, vhost.id, *alternate, "#")},
                   vhost.name,
                   false,
                   {{ProblemObject::Type::exchange, exchange.definition.name, vhost.name}}};
  });
}

// The text has no numbers, so that all shards and nodes report the same problem.
Problem unroutable_messages(const broker::Catalog& catalog, const broker::ExchangeDefinition& exchange) {
  const std::string vhost(vhost_name(catalog, exchange.vhost));
  if (exchange.name.empty())
    return {fmt::format("The default exchange in vhost '{}' has dropped unroutable messages: their routing key matches "
                        "no queue name.",
                        vhost),
            {{"Declare the queue, or correct the publisher."}},
            vhost};
  Problem problem{fmt::format("Exchange '{}' in vhost '{}' has dropped unroutable messages: no binding matches them.",
                              exchange.name, vhost),
                  {{"Bind a queue, give the exchange an alternate exchange, or correct the publisher."}},
                  vhost};
  problem.objects.push_back({ProblemObject::Type::exchange, exchange.name, vhost});
  if (exchange.type == "topic" || exchange.type == "fanout") {
    problem.remedies.push_back(collect_in_queue(catalog, exchange.vhost, exchange.name, "#"));
    problem.remedies.back().text = "Or collect all of the exchange's messages in a new queue.";
  }
  return problem;
}

}  // namespace

Remedy collect_in_queue(const broker::Catalog& catalog, VhostId vhost, const std::string& exchange,
                        std::string_view binding_key) {
  const std::string_view in = vhost_name(catalog, vhost);
  const std::string queue = "from." + exchange;
  Remedy remedy{"Collect these messages in a new queue."};
  if (catalog.find_exchange(vhost, exchange) == nullptr) {
    remedy.text += " If an application declares that exchange later, use its type.";
    remedy.commands.push_back(ctl_command({"declare_exchange", "-p", in, "--type", "fanout"}, {exchange}));
  }
  remedy.commands.push_back(ctl_command({"declare_queue", "-p", in}, {queue}));
  remedy.commands.push_back(
      ctl_command({"declare_binding", "-p", in, "--queue", queue, "--routing-key", binding_key}, {exchange}));
  return remedy;
}

void find_client_problems(const broker::ClientCounts& counts, const broker::Catalog& catalog, ProblemList& problems) {
  constexpr broker::StatsInterval kRecentIntervals = 300 / broker::kStatsInterval_s;
  // Without a history, all messages since the start count.
  const broker::StatsInterval since = counts.interval() - std::min(counts.interval(), kRecentIntervals);
  counts.for_each_exchange([&](ExchangeId id, const broker::Tracked<broker::MessageCounts>& messages) {
    if (messages.now.drop_unroutable == 0 || messages.now.drop_unroutable == messages.at(since).drop_unroutable) return;
    if (const broker::Exchange* exchange = catalog.exchange(id))
      problems.add("messages_unroutable", Severity::notice,
                   [&] { return unroutable_messages(catalog, exchange->definition); });
  });
}

void find_exchange_problems(const broker::Catalog& catalog, const broker::Exchange& exchange, ProblemList& problems) {
  examine_exchange(catalog, *catalog.vhost(exchange.definition.vhost), exchange, problems);
}

}  // namespace warren::manage
