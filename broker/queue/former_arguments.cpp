#include "broker/queue/former_arguments.hpp"

#include <algorithm>
#include <utility>

#include "broker/queue/control_arguments.hpp"

namespace warren::broker {
namespace {

amqp::Array former_values(const amqp::Table& former, std::string_view name) {
  const amqp::Value* entry = former.find(name);
  const amqp::Array* values = entry == nullptr ? nullptr : entry->get<amqp::Array>();
  return values == nullptr ? amqp::Array() : *values;
}

auto is_same_as(std::string_view name, const amqp::Value* value) {
  return [name, value](const amqp::Value& former) {
    return is_same_argument(name, former.get<amqp::Void>() == nullptr ? &former : nullptr, value);
  };
}

}  // namespace

bool is_same_argument(std::string_view name, const amqp::Value* one, const amqp::Value* other) {
  if (one == nullptr || other == nullptr) return one == other;
  if (amqp::is_equivalent(*one, *other)) return true;
  if (name != kDeliveryRateArgument) return false;
  // Client libraries encode the same fraction in different ways, some with single precision.
  const std::optional<double> first = delivery_rate_in(*one);
  const std::optional<double> second = delivery_rate_in(*other);
  return first && second && static_cast<float>(*first) == static_cast<float>(*second);
}

bool is_former_argument(const amqp::Table& former, std::string_view name, const amqp::Value* value) {
  return std::ranges::any_of(former_values(former, name), is_same_as(name, value));
}

void add_former_argument(amqp::Table& former, std::string_view name, const amqp::Value* value) {
  amqp::Array values = former_values(former, name);
  const auto known = std::ranges::find_if(values, is_same_as(name, value));
  if (known != values.end() && known == values.begin()) return;
  if (known != values.end())
    values.erase(known);
  else if (values.size() >= kFormerValuesMax)
    values.erase(values.begin() + 1);
  values.push_back(value == nullptr ? amqp::Value(amqp::Void()) : *value);
  former.set(name, std::move(values));
}

bool are_former_arguments(const amqp::Table& table) {
  return std::ranges::all_of(table.entries, [](const auto& entry) {
    const amqp::Array* values = entry.second.template get<amqp::Array>();
    return values != nullptr && values->size() <= kFormerValuesMax;
  });
}

}  // namespace warren::broker
