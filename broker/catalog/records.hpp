// Definitions as the catalog stores them: linked by pointers, so that routing needs no lookups by name.
#pragma once

#include <cstdint>
#include <memory>

#include "base/intrusive_list.hpp"
#include "broker/catalog/policies/policy_list.hpp"
#include "broker/definitions/definitions.hpp"

namespace warren::broker {

class ExchangeType;
struct ExchangeTypeInfo;
struct QueueRecord;
struct Exchange;

// A binding in the catalog. It is deleted when its source or its destination is deleted.
struct Binding {
  BindingDefinition definition;
  std::uint64_t number = 0;  // order of creation within the catalog
  Exchange* source = nullptr;
  QueueRecord* queue = nullptr;  // the destination, if it is a queue
  Exchange* exchange = nullptr;  // the destination, if it is an exchange
  ListLinks source_links;
  ListLinks destination_links;
  ListLinks type_links;         // a list hook that the source's ExchangeType may use
  std::uint32_t type_data = 0;  // a value that the source's ExchangeType may set, such as a weight
  bool has_effect = true;       // false if the binding was restored with arguments that its exchange type rejects
};

using BindingsFrom = IntrusiveList<Binding, &Binding::source_links>;
using BindingsTo = IntrusiveList<Binding, &Binding::destination_links>;

// A queue in the catalog. Its bindings form an intrusive list, so an unbound queue needs only two words for them.
struct QueueRecord {
  QueueDefinition definition;
  // The cached effective policy, which may be outdated; read it through ReplicatedCatalog::policy_of().
  mutable PolicyList::Match policy;
  BindingsTo incoming;
  ListLinks exclusive_links;  // links the queue into the list of its session's exclusive queues
};

// An exchange in the catalog. Pointers to it are valid until the command that deletes it is applied.
struct Exchange {
  Exchange();
  ~Exchange();

  bool is_default() const { return definition.name.empty(); }

  ExchangeDefinition definition;
  const ExchangeTypeInfo* type_info = nullptr;  // the type that checks and matches the bindings; see routing_type_of()
  QueueRecord* delayed_queue = nullptr;         // the hidden queue of a delayed exchange; null for other exchanges
  std::unique_ptr<ExchangeType> type;
  // The cached effective policy, which may be outdated; read it through ReplicatedCatalog::policy_of().
  mutable PolicyList::Match policy;
  BindingsFrom outgoing;
  BindingsTo incoming;
  std::uint32_t outgoing_count = 0;
  std::uint32_t incoming_count = 0;
};

}  // namespace warren::broker
