#include "cluster/controller/proposals/definition_limits.hpp"

#include <fmt/core.h>

#include <string>
#include <utility>
#include <variant>

#include "broker/catalog/checks.hpp"

namespace warren::cluster {
namespace {

std::optional<broker::ClientError> limit_error(std::string text) {
  return broker::ClientError{amqp::ReplyCode::precondition_failed, std::move(text)};
}

}  // namespace

std::optional<broker::ClientError> check_limits(const DefinitionLimits& limits, const broker::Command& command,
                                                const broker::Catalog& catalog) {
  if (const auto* add = std::get_if<broker::AddVhost>(&command); add != nullptr && limits.vhosts) {
    if (catalog.find_vhost(add->name) != nullptr || catalog.vhost_count() < *limits.vhosts) return std::nullopt;
    return limit_error(
        fmt::format("cannot create vhost '{}': vhost limit of {} is reached", add->name, *limits.vhosts));
  }
  if (const auto* declare = std::get_if<broker::DeclareQueue>(&command); declare != nullptr && limits.queues) {
    const broker::QueueDefinition& queue = declare->queue;
    if (catalog.find_queue(queue.vhost, queue.name) != nullptr || catalog.queue_count() < *limits.queues)
      return std::nullopt;
    return limit_error(
        fmt::format("cannot declare queue '{}': queue limit in cluster ({}) is reached", queue.name, *limits.queues));
  }
  if (const auto* declare = std::get_if<broker::DeclareExchange>(&command); declare != nullptr && limits.exchanges) {
    const broker::ExchangeDefinition& exchange = declare->exchange;
    if (catalog.find_exchange(exchange.vhost, exchange.name) != nullptr || catalog.exchange_count() < *limits.exchanges)
      return std::nullopt;
    const broker::VhostDefinition* vhost = catalog.vhost(exchange.vhost);
    return limit_error(fmt::format("cannot declare {}: exchange limit of {} is reached",
                                   broker::describe_exchange(exchange.name, vhost == nullptr ? "" : vhost->name),
                                   *limits.exchanges));
  }
  return std::nullopt;
}

}  // namespace warren::cluster
