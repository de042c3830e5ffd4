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

// A binding. It is deleted with either of its ends.
struct Binding {
  BindingDefinition definition;
  std::uint64_t number = 0;  // order of creation within the catalog
  Exchange* source = nullptr;
  QueueRecord* queue = nullptr;  // the destination, if it is a queue
  Exchange* exchange = nullptr;  // the destination, if it is an exchange
  ListLinks source_links;
  ListLinks destination_links;
  ListLinks type_links;         // for the exchange type
  std::uint32_t type_data = 0;  // for the exchange type
  bool has_effect = true;       // false: restored with arguments that the exchange type does not accept
};

using BindingsFrom = IntrusiveList<Binding, &Binding::source_links>;
using BindingsTo = IntrusiveList<Binding, &Binding::destination_links>;

// A queue in the catalog. Its bindings form an intrusive list, so an unbound queue needs only two words for them.
struct QueueRecord {
  QueueDefinition definition;
  mutable PolicyList::Match policy;  // may be outdated: see ReplicatedCatalog::policy_of()
  BindingsTo incoming;
  ListLinks exclusive_links;  // in the list of one session's exclusive queues
};

// An exchange in the catalog. Pointers to it are valid until the command that deletes it is applied.
struct Exchange {
  Exchange();
  ~Exchange();

  bool is_default() const { return definition.name.empty(); }

  ExchangeDefinition definition;
  const ExchangeTypeInfo* type_info = nullptr;  // see routing_type_of()
  QueueRecord* delayed_queue = nullptr;         // null unless this is a delayed exchange
  std::unique_ptr<ExchangeType> type;
  mutable PolicyList::Match policy;  // may be outdated: see ReplicatedCatalog::policy_of()
  BindingsFrom outgoing;
  BindingsTo incoming;
  std::uint32_t outgoing_count = 0;
  std::uint32_t incoming_count = 0;
};

}  // namespace warren::broker
