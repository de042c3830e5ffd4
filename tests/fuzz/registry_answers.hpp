// Stands in for the registry in the fuzz targets for its protocols.
#pragma once

#include <memory>
#include <variant>

#include "registry/requests.hpp"

namespace warren::registry {

inline ListPtr sample_list(const Name& service) {
  const Instance instance{.address = {"h", 80, "a"}, .weight = Real::of(1), .metadata = {{"zone", "a"}}};
  return std::make_shared<const InstanceList>(
      InstanceList{.service = service, .instances = {std::make_shared<const Instance>(instance)}, .exists = true});
}

// Returns a sample answer of the type that the call expects.
inline Answer sample_answer(const Call& call) {
  const auto value = [] { return std::make_shared<const Value>(make_value({"/", "g", "n"}, "content", "")); };
  if (const auto* query = std::get_if<GetInstances>(&call)) return sample_list(query->service);
  if (const auto* subscription = std::get_if<Subscribe>(&call)) return sample_list(subscription->service);
  if (const auto* listen = std::get_if<Listen>(&call))
    return listen->values.empty() ? StaleValues{} : StaleValues{{listen->values.size() - 1}};
  if (std::holds_alternative<Beat>(call)) return BeatAnswer{};
  if (std::holds_alternative<ListServices>(call)) return Page<ServiceSummary>{1, {{{"/", "g", "n"}}}};
  if (std::holds_alternative<GetValue>(call)) return value();
  if (std::holds_alternative<SearchValues>(call)) return Page<ValuePtr>{1, {value()}};
  if (std::holds_alternative<GetHistory>(call))
    return Page<HistoryPtr>{1, {std::make_shared<const HistoryEntry>(HistoryEntry{.value = *value()})}};
  if (std::holds_alternative<ListNamespaces>(call)) return Page<Namespace>{1, {{"/"}}};
  if (std::holds_alternative<IssueToken>(call)) return Token{};
  return {};
}

}  // namespace warren::registry
