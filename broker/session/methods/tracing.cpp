#include "broker/session/methods/tracing.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "amqp/properties.hpp"
#include "base/limits.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/methods/handlers.hpp"

namespace warren::broker::session {
namespace {

constexpr std::string_view kTraceExchange = "amq.rabbitmq.trace";
constexpr std::string_view kCarbonCopyHeader = "CC";

using amqp::Array;
using amqp::Properties;
using amqp::Table;
using amqp::Value;

// The properties that the message has, by their names in RabbitMQ. Numbers are signed integers.
Table properties_table(const Properties& properties) {
  Table table;
  const auto add = [&table](std::string_view name, const std::optional<std::string>& text) {
    if (text) table.entries.emplace_back(name, std::string_view(*text));
  };
  add("content_type", properties.content_type);
  add("content_encoding", properties.content_encoding);
  if (properties.has_headers) table.entries.emplace_back("headers", properties.headers);
  if (properties.delivery_mode) table.entries.emplace_back("delivery_mode", std::int32_t{*properties.delivery_mode});
  if (properties.priority) table.entries.emplace_back("priority", std::int32_t{*properties.priority});
  add("correlation_id", properties.correlation_id);
  add("reply_to", properties.reply_to);
  add("expiration", properties.expiration);
  add("message_id", properties.message_id);
  if (properties.timestamp) table.entries.emplace_back("timestamp", static_cast<std::int64_t>(*properties.timestamp));
  add("type", properties.type);
  add("user_id", properties.user_id);
  add("app_id", properties.app_id);
  add("cluster_id", properties.cluster_id);
  return table;
}

// Drops the strings that exceed limits::kAddedListBytesMax, and all other values, which are no keys or names.
Array bounded_list(Array values) {
  std::size_t bytes = 0;
  Array kept;
  for (Value& value : values) {
    if (value.text() == nullptr) continue;
    bytes += amqp::kLongStrOverheadBytes + value.text()->size();
    if (bytes > limits::kAddedListBytesMax) break;
    kept.push_back(std::move(value));
  }
  return kept;
}

// The headers that copies of publishes and deliveries have in common.
Table common_headers(const MethodContext& ctx, const Message& message, const Properties& properties, Array keys) {
  keys.insert(keys.begin(), Value(message.routing_key()));
  Table table;
  table.entries.emplace_back("exchange_name", message.exchange());
  table.entries.emplace_back("routing_keys", bounded_list(std::move(keys)));
  table.entries.emplace_back("properties", properties_table(properties));
  table.entries.emplace_back("node", std::string_view(ctx.step.settings.node_name));
  table.entries.emplace_back("vhost", std::string_view(ctx.session.vhost_name));
  table.entries.emplace_back("connection", std::string_view(ctx.session.client.name));
  table.entries.emplace_back("channel", std::int32_t{ctx.channel.ref.number});
  table.entries.emplace_back("user", ctx.session.user());
  return table;
}

// Returns null if no queue receives traces of this message.
const Exchange* trace_exchange(const MethodContext& ctx, const Message& message) {
  if (message.exchange() == kTraceExchange) return nullptr;
  const Exchange* exchange = ctx.step.catalog.find_exchange(ctx.session.vhost, kTraceExchange);
  return exchange == nullptr || exchange->outgoing_count == 0 ? nullptr : exchange;
}

void publish_copy(MethodContext& ctx, const Exchange& exchange, std::string key, const Message& message,
                  Table headers) {
  Properties properties;
  properties.has_headers = true;
  properties.headers = std::move(headers);
  if (!amqp::is_encodable(properties.headers)) return;  // one level deeper than the headers of the message
  key.resize(std::min(key.size(), limits::kShortStringBytesMax));
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  amqp::PropertiesView view;
  amqp::scan_properties(encoded.view(), view);
  // Neither a publish nor a delivery waits for its copy, so there is none if its route takes longer than a step.
  WorkBudget work;
  work.refill();
  const auto queues = ctx.step.router.route(exchange, key, {{}, &view}, ctx.step.rng, work);
  ctx.step.work.spend(static_cast<std::uint64_t>(WorkBudget::kStepUnits - work.units_left()));
  if (!queues) return;
  RouteTargets targets;
  resolve_targets(ctx.step.catalog, ctx.session.self.node, *queues, targets);
  if (targets.queues.empty()) return;
  enqueue(ctx, derive_message(kTraceExchange, key, encoded.view(), message, {}), targets.queues, 0, {});
}

}  // namespace

bool is_vhost_traced(const MethodContext& ctx) {
  const VhostDefinition* vhost = ctx.step.catalog.vhost(ctx.session.vhost);
  return vhost != nullptr && vhost->metadata.tracing;
}

void trace_publish(MethodContext& ctx, const Message& message, std::span<const std::string_view> more_keys,
                   std::span<const QueueRef> queues) {
  const Exchange* exchange = trace_exchange(ctx, message);
  const auto properties = amqp::decode_properties(message.properties());
  if (exchange == nullptr || !properties) return;
  Table headers = common_headers(ctx, message, *properties, Array(more_keys.begin(), more_keys.end()));
  Array names;
  for (const QueueRef& ref : queues)
    if (const QueueDefinition* queue = ctx.step.catalog.queue(ref.id))
      names.emplace_back(std::string_view(queue->name));
  headers.entries.emplace_back("routed_queues", bounded_list(std::move(names)));
  publish_copy(ctx, *exchange, std::string("publish.").append(message.exchange()), message, std::move(headers));
}

void trace_delivery(MethodContext& ctx, const Message& message, QueueId queue, bool redelivered) {
  if (ctx.step.alarms != kNoAlarm) return;
  const Exchange* exchange = trace_exchange(ctx, message);
  const auto properties = amqp::decode_properties(message.properties());
  const QueueDefinition* from = ctx.step.catalog.queue(queue);
  if (exchange == nullptr || !properties || from == nullptr) return;
  const Value* copies = properties->headers.find(kCarbonCopyHeader);
  const Array* keys = copies == nullptr ? nullptr : copies->get<Array>();
  Table headers = common_headers(ctx, message, *properties, keys == nullptr ? Array() : *keys);
  headers.entries.emplace_back("redelivered", std::int32_t{redelivered ? 1 : 0});
  publish_copy(ctx, *exchange, "deliver." + from->name, message, std::move(headers));
}

}  // namespace warren::broker::session
