#include "broker/exchange/types.hpp"

#include <algorithm>
#include <array>

#include "broker/exchange/types/delayed_exchange.hpp"

namespace warren::broker {
namespace {

constexpr std::array<const ExchangeTypeInfo*, 11> kTypes{
    &kDirectExchange,          //
    &kFanoutExchange,          //
    &kTopicExchange,           //
    &kHeadersExchange,         //
    &kConsistentHashExchange,  //
    &kRandomExchange,          //
    &kLocalRandomExchange,     //
    &kModulusHashExchange,     //
    &kRecentHistoryExchange,   //
    &kFederationUpstream,      //
    &kDelayedExchange,         //
};

}  // namespace

std::span<const ExchangeTypeInfo* const> exchange_types() { return kTypes; }

const ExchangeTypeInfo* find_exchange_type(std::string_view name) {
  const auto* found = std::ranges::find(kTypes, name, &ExchangeTypeInfo::name);
  return found == kTypes.end() ? nullptr : *found;
}

}  // namespace warren::broker
