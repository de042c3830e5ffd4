#include "shovel/links/headers.hpp"

#include <algorithm>
#include <utility>

namespace warren::shovel {
namespace {

const amqp::Value* field_of(const amqp::Value& hop, std::string_view name) {
  return hop.get<amqp::Table>() == nullptr ? nullptr : hop.get<amqp::Table>()->find(name);
}

}  // namespace

amqp::Properties properties_of(const Delivered& delivered) {
  auto properties = amqp::decode_properties(delivered.properties());
  WARREN_CHECK(properties.ok(), "the client has checked the properties");
  return std::move(*properties);
}

void set_properties(Delivered& delivered, amqp::Properties properties) {
  properties.has_headers |= !properties.headers.empty();
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  delivered.new_properties = encoded.view();
}

std::optional<amqp::Value> find_header(const Delivered& delivered, std::string_view name) {
  amqp::PropertiesView view;
  amqp::scan_properties(delivered.properties(), view);
  return amqp::find_in_table(view.headers, name);
}

amqp::Array hops_in(const amqp::Table& table, std::string_view name) {
  const amqp::Value* value = table.find(name);
  return value == nullptr || value->get<amqp::Array>() == nullptr ? amqp::Array() : *value->get<amqp::Array>();
}

void prepend_hop(amqp::Table& table, std::string_view name, amqp::Table hop) {
  amqp::Array hops = hops_in(table, name);
  hops.insert(hops.begin(), std::move(hop));
  table.set(name, std::move(hops));
}

bool hop_has(const amqp::Value& hop, std::string_view name, std::string_view text) {
  const amqp::Value* field = field_of(hop, name);
  return field != nullptr && field->text() != nullptr && *field->text() == text;
}

std::int64_t hop_number(const amqp::Value& hop, std::string_view name) {
  const amqp::Value* field = field_of(hop, name);
  return field == nullptr ? 0 : std::clamp<std::int64_t>(amqp::as_integer(*field).value_or(0), 0, INT32_MAX);
}

bool has_passed(const amqp::Array& hops, std::string_view cluster_name, std::string_view vhost) {
  return std::ranges::any_of(hops, [&](const amqp::Value& hop) {
    return hop_has(hop, "cluster-name", cluster_name) && hop_has(hop, "vhost", vhost);
  });
}

void rename_carbon_copies(amqp::Table& headers) {
  if (const amqp::Value* keys = headers.find("CC")) headers.set("x-original-cc", *keys);
  headers.erase("CC");
}

void keep_original_route(const broker::Message& message, amqp::Table& headers) {
  rename_carbon_copies(headers);
  if (headers.find("x-original-routing-key") != nullptr) return;
  headers.set("x-original-exchange", message.exchange());
  headers.set("x-original-routing-key", message.routing_key());
}

}  // namespace warren::shovel
