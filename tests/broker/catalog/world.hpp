// A catalog with vhost "/", and helpers to change and query it.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/exchange/router.hpp"
#include "tests/broker/exchange/whole_route.hpp"

namespace warren::broker {

using Names = std::vector<std::string>;

inline amqp::Table table(std::vector<std::pair<std::string, amqp::Value>> entries) { return {std::move(entries)}; }

// `queue`: none for an exchange.
inline PolicyList::EffectivePolicyPtr policy_for(PolicyList& list, std::string_view name,
                                                 std::optional<QueueType> queue = QueueType::classic) {
  PolicyList::Match match;
  list.update(match, {name, queue});
  return match.policy;
}

class CatalogFixture {
 public:
  CatalogFixture() {
    apply(AddVhost{"/"});
    vhost_ = catalog_.find_vhost("/")->id;
  }

  const Catalog& catalog() const { return catalog_; }
  VhostId vhost() const { return vhost_; }
  Rng& rng() { return rng_; }

  // Requires: the command succeeds.
  std::vector<Change> apply(const Command& command) {
    auto result = catalog_.apply(command);
    REQUIRE(result.ok());
    return result.value().changes;
  }
  // Returns the error. Requires: the command fails. Checks that the catalog is unchanged.
  ClientError expect_error(const Command& command) {
    const Revision before = catalog_.revision();
    auto result = catalog_.apply(command);
    REQUIRE_FALSE(result.ok());
    CHECK(catalog_.revision() == before);
    return result.error();
  }

  ExchangeDefinition exchange_definition(std::string name, std::string type, amqp::Table arguments = {}) const {
    return {.id = {},
            .vhost = vhost_,
            .name = std::move(name),
            .type = std::move(type),
            .durable = false,
            .auto_delete = false,
            .internal = false,
            .arguments = std::move(arguments)};
  }
  std::vector<Change> declare_exchange(std::string name, std::string type, amqp::Table arguments = {}) {
    return apply(DeclareExchange{exchange_definition(std::move(name), std::move(type), std::move(arguments))});
  }
  std::vector<Change> declare_auto_delete_exchange(std::string name, std::string type) {
    ExchangeDefinition wanted = exchange_definition(std::move(name), std::move(type));
    wanted.auto_delete = true;
    return apply(DeclareExchange{wanted});
  }

  QueueDefinition queue_definition(std::string name, SessionRef owner = {}) const {
    QueueDefinition queue;
    queue.vhost = vhost_;
    queue.name = std::move(name);
    queue.exclusive_owner = owner;
    return queue;
  }
  std::vector<Change> declare_queue(std::string name, SessionRef owner = {}) {
    return apply(DeclareQueue{queue_definition(std::move(name), owner)});
  }
  std::vector<Change> delete_queue(std::string_view name) { return apply(DeleteQueue{queue_id(name)}); }

  Bind queue_binding(std::string source, std::string queue, std::string key = {}, amqp::Table arguments = {}) const {
    return {vhost_, std::move(source), DestinationKind::queue, std::move(queue), std::move(key), std::move(arguments)};
  }
  Bind exchange_binding(std::string source, std::string destination, std::string key = {}) const {
    return {vhost_, std::move(source), DestinationKind::exchange, std::move(destination), std::move(key), {}};
  }
  std::vector<Change> bind(std::string source, std::string queue, std::string key = {}, amqp::Table arguments = {}) {
    return apply(queue_binding(std::move(source), std::move(queue), std::move(key), std::move(arguments)));
  }
  std::vector<Change> bind_exchange(std::string source, std::string destination, std::string key = {}) {
    return apply(exchange_binding(std::move(source), std::move(destination), std::move(key)));
  }

  bool has_exchange(std::string_view name) const { return catalog_.find_exchange(vhost_, name) != nullptr; }
  bool has_queue(std::string_view name) const { return catalog_.find_queue(vhost_, name) != nullptr; }
  const Exchange& exchange_record(std::string_view name) const { return *catalog_.find_exchange(vhost_, name); }
  QueueId queue_id(std::string_view name) const { return catalog_.find_queue(vhost_, name)->ref.id; }

  // Returns the names of the queues that a message is routed to, in the order of the route.
  Names route(std::string_view exchange, std::string_view key = {}, const RoutingExtras& extras = {}) {
    Names names;
    for (const QueueRef& queue : whole_route(router_, exchange_record(exchange), key, extras, rng_))
      names.push_back(catalog_.queue(queue.id)->name);
    return names;
  }
  // As route(), for a message with these headers.
  Names route_with_headers(std::string_view exchange, const amqp::Table& headers, std::string_view key = {}) {
    ByteBuffer encoded;
    amqp::encode_table(headers, encoded);
    amqp::PropertiesView properties;
    properties.flags = static_cast<std::uint16_t>(amqp::Property::headers);
    properties.headers = encoded.view().substr(sizeof(std::uint32_t));
    return route(exchange, key, {.more_keys = {}, .properties = &properties});
  }

 private:
  Catalog catalog_;
  VhostId vhost_;
  Rng rng_{1};
  Router router_{catalog_};
};

template <class Kind>
std::size_t count_changes(const std::vector<Change>& changes) {
  return static_cast<std::size_t>(
      std::ranges::count_if(changes, [](const Change& change) { return std::holds_alternative<Kind>(change); }));
}

inline Names deleted_exchanges(const std::vector<Change>& changes) {
  Names names;
  for (const Change& change : changes)
    if (const auto* deleted = std::get_if<ExchangeDeleted>(&change)) names.push_back(deleted->exchange.name);
  return names;
}

}  // namespace warren::broker
