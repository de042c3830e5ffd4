#include "broker/exchange/types/delayed_exchange.hpp"

#include <algorithm>
#include <string>

#include "broker/catalog/catalog.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/exchange/types.hpp"

namespace warren::broker {
namespace {

constexpr std::string_view kDelayedTypeArgument = "x-delayed-type";

const std::string* delayed_type_name(const amqp::Table& arguments) {
  const amqp::Value* name = arguments.find(kDelayedTypeArgument);
  return name == nullptr ? nullptr : name->text();
}

// Stored arguments may be invalid by today's rules; such an exchange is direct.
const ExchangeTypeInfo& delayed_type(const amqp::Table& arguments) {
  const std::string* name = delayed_type_name(arguments);
  const ExchangeTypeInfo* type = name == nullptr ? nullptr : find_exchange_type(*name);
  return type == nullptr || type == &kDelayedExchange ? kDirectExchange : *type;
}

std::optional<std::string> check_delayed_arguments(const amqp::Table& arguments) {
  const std::string* name = delayed_type_name(arguments);
  if (name == nullptr) return "Invalid argument, 'x-delayed-type' must be an existing exchange type";
  if (*name == kDelayedExchangeType) return "Invalid argument, 'x-delayed-message' can't be used for 'x-delayed-type'";
  if (CheckError error = check_exchange_type(*name)) return error->text;
  if (const amqp::Value* limit = arguments.find(kMaxDelayedArgument);
      limit && amqp::as_integer(*limit).value_or(-1) < 0)
    return "Invalid argument, '" + std::string(kMaxDelayedArgument) + "' must be a non-negative integer";
  return delayed_type(arguments).check_arguments(arguments);
}

std::unique_ptr<ExchangeType> make_delayed_exchange(const amqp::Table& arguments) {
  std::unique_ptr<ExchangeType> bindings = delayed_type(arguments).make(arguments);
  bindings->depend_on_message();
  return bindings;
}

constexpr std::string_view kDelayedArguments[] = {kDelayedTypeArgument, kMaxDelayedArgument};

}  // namespace

const ExchangeTypeInfo kDelayedExchange{kDelayedExchangeType, check_delayed_arguments, accept_any_binding,
                                        make_delayed_exchange, kDelayedArguments};

const ExchangeTypeInfo* routing_type_of(const ExchangeDefinition& exchange) {
  return is_delayed(exchange) ? &delayed_type(exchange.arguments) : find_exchange_type(exchange.type);
}

std::optional<std::int64_t> delayed_limit(const ReplicatedCatalog& catalog, const QueueDefinition& queue) {
  const PolicyList::EffectivePolicyPtr policy = catalog.policy_of(queue.ref.id);
  return delayed_limit(queue.arguments, policy == nullptr ? nullptr : &policy->settings);
}

}  // namespace warren::broker
