#include "manage/topology/exchange_rows.hpp"

#include <fmt/core.h>

#include "manage/core/columns.hpp"
#include "manage/protocol/json.hpp"
#include "manage/topology/binding_keys.hpp"
#include "manage/topology/policy_rows.hpp"

namespace warren::manage {
namespace {

using broker::Catalog;

struct ListedExchange {
  const Catalog& catalog;
  const broker::Exchange& exchange;
  std::string_view vhost;
};

const Column<ListedExchange> kExchangeCells[] = {
    {"name", [](const ListedExchange& listing) { return listing.exchange.definition.name; }},
    {"type", [](const ListedExchange& listing) { return listing.exchange.definition.type; }},
    {"durable", [](const ListedExchange& listing) { return listing.exchange.definition.durable; }},
    {"auto_delete", [](const ListedExchange& listing) { return listing.exchange.definition.auto_delete; }},
    {"internal", [](const ListedExchange& listing) { return listing.exchange.definition.internal; }},
    {"arguments", [](const ListedExchange& listing) { return value_of(listing.exchange.definition.arguments); }},
    {"policy",
     [](const ListedExchange& listing) {
       return policy_name(listing.catalog.policy_of(listing.exchange), broker::PolicyKind::user);
     }},
    {"vhost", [](const ListedExchange& listing) { return listing.vhost; }},
};

struct BindingListing {
  std::string_view source;
  std::string_view destination;
  bool to_queue = true;
  std::string_view key;
  const amqp::Table* arguments = nullptr;  // null: none
  std::string_view vhost;
};

const Column<BindingListing> kBindingCells[] = {
    {"source_name", [](const BindingListing& listing) { return listing.source; }},
    {"source_kind", [](const BindingListing&) { return "exchange"; }},
    {"destination_name", [](const BindingListing& listing) { return listing.destination; }},
    {"destination_kind", [](const BindingListing& listing) { return listing.to_queue ? "queue" : "exchange"; }},
    {"routing_key", [](const BindingListing& listing) { return listing.key; }},
    {"arguments",
     [](const BindingListing& listing) {
       return listing.arguments == nullptr ? JsonValue(JsonMap{}) : value_of(*listing.arguments);
     }},
    {"vhost", [](const BindingListing& listing) { return listing.vhost; }},
    {"properties_key",
     [](const BindingListing& listing) {
       return properties_key(listing.key, listing.arguments == nullptr ? amqp::Table{} : *listing.arguments);
     }},
};

Row row_of_binding(const BindingListing& binding, std::uint64_t number, const ColumnNames& columns) {
  return {fmt::format("{1}{0}{2}{0}{3}{0}{4}{0}{5:016x}", '\0', binding.vhost, binding.source, binding.destination,
                      binding.key, number),
          select_columns(std::span<const Column<BindingListing>>(kBindingCells), columns, binding)};
}

}  // namespace

Row exchange_row(const Catalog& catalog, const broker::Exchange& exchange, const ColumnNames& columns) {
  const ListedExchange listed{catalog, exchange, vhost_name(catalog, exchange.definition.vhost)};
  return {std::string(listed.vhost) + '\0' + exchange.definition.name,
          select_columns(std::span<const Column<ListedExchange>>(kExchangeCells), columns, listed)};
}

Row binding_row(const Catalog& catalog, const broker::Binding& binding, const ColumnNames& columns) {
  const bool to_queue = binding.queue != nullptr;
  const broker::ExchangeDefinition& source = binding.source->definition;
  return row_of_binding(
      {source.name, to_queue ? binding.queue->definition.name : binding.exchange->definition.name, to_queue,
       binding.definition.routing_key, &binding.definition.arguments, vhost_name(catalog, source.vhost)},
      binding.number, columns);
}

Row default_binding_row(const Catalog& catalog, const broker::QueueDefinition& queue, const ColumnNames& columns) {
  return row_of_binding({"", queue.name, true, queue.name, nullptr, vhost_name(catalog, queue.vhost)}, 0, columns);
}

}  // namespace warren::manage
