#include "manage/topology/exchange_rows.hpp"

#include <fmt/core.h>

#include "base/text/json.hpp"
#include "manage/core/columns.hpp"
#include "manage/protocol/names.hpp"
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

// The catalog does not keep who declared an exchange. These are RabbitMQ's words for both cases.
JsonValue author_of_exchange(const JsonValue& name) {
  return name.get_string().empty() || names::is_reserved(name.get_string()) ? "rmq-internal" : "unknown";
}

constexpr Column<ListedExchange> kExchangeColumns[] = {
    {"name", [](const ListedExchange& listing) { return listing.exchange.definition.name; }},
    {"type", [](const ListedExchange& listing) { return listing.exchange.definition.type; }},
    {"durable", [](const ListedExchange& listing) { return listing.exchange.definition.durable; }},
    {"auto_delete", [](const ListedExchange& listing) { return listing.exchange.definition.auto_delete; }},
    {"internal", [](const ListedExchange& listing) { return listing.exchange.definition.internal; }},
    {"arguments", [](const ListedExchange& listing) { return value_of(listing.exchange.definition.arguments); }},
    {unless_null("policy"),
     [](const ListedExchange& listing) {
       return policy_name(listing.catalog.policy_of(listing.exchange), broker::PolicyKind::user);
     }},
    {"vhost", [](const ListedExchange& listing) { return listing.vhost; }},
    // The route adds these counters from a query to the shards.
    {api_only(object_column("message_stats")), {}},
    {api_only(unless_null(integer_column("messages_delayed"))), {}},
    {api_only(unless_null(integer_column("message_bytes_delayed"))), {}},
    {api_only(unless_null(integer_column("overdue_ms"))), {}},
    // A further field from the name.
    {api_only({"name", "user_who_performed_action", author_of_exchange}), {}},
};

struct BindingListing {
  std::string_view source;
  std::string_view destination;
  bool to_queue = true;
  std::string_view key;
  const amqp::Table* arguments = nullptr;  // null: none
  std::string_view vhost;
};

constexpr Column<BindingListing> kBindingColumns[] = {
    {{"source_name", "source"}, [](const BindingListing& listing) { return listing.source; }},
    {command_only("source_kind"), [](const BindingListing&) { return "exchange"; }},
    {{"destination_name", "destination"}, [](const BindingListing& listing) { return listing.destination; }},
    {{"destination_kind", "destination_type"},
     [](const BindingListing& listing) { return listing.to_queue ? "queue" : "exchange"; }},
    {"routing_key", [](const BindingListing& listing) { return listing.key; }},
    {"arguments",
     [](const BindingListing& listing) {
       return listing.arguments == nullptr ? JsonMap() : value_of(*listing.arguments);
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
          select_columns(kBindingColumns, columns, binding)};
}

}  // namespace

ColumnSpecs exchange_column_specs() { return column_specs<kExchangeColumns>(); }
ColumnSpecs binding_column_specs() { return column_specs<kBindingColumns>(); }

Row exchange_row(const Catalog& catalog, const broker::Exchange& exchange, const ColumnNames& columns) {
  const ListedExchange listed{catalog, exchange, vhost_name(catalog, exchange.definition.vhost)};
  return {std::string(listed.vhost) + '\0' + exchange.definition.name,
          select_columns(kExchangeColumns, columns, listed)};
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
