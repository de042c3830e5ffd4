// Operations that publish and get messages, as a client of the node.
#include <algorithm>
#include <optional>
#include <utility>

#include "amqp/properties.hpp"
#include "base/base64.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/messages/message_rows.hpp"
#include "manage/protocol/names.hpp"

namespace warren::manage {
namespace {

constexpr int kMessagesMax = 5000;
constexpr std::string_view kAlivenessQueue = "aliveness-test";

// ---- publish ----

AdminResult was_routed(const AmqpReplies& replies, const JsonMap&) {
  const bool returned =
      std::ranges::any_of(replies, [](const AmqpReply& reply) { return reply.id == amqp::BasicReturn::id; });
  if (replies.back().id == amqp::BasicNack::id) return AdminError{"rejected by a queue", kUnavailable, "refused", {}};
  return JsonValue(JsonList{JsonMap{{"routed", !returned}}});
}

RequestStep publish_message(const JsonMap& arguments, const AdminContext&) {
  const std::string_view encoding = text_of(arguments, "payload_encoding");
  if (encoding != "string" && encoding != "base64")
    return AdminResult(invalid_argument("unsupported_encoding: use string or base64"));
  const std::string_view payload = text_of(arguments, "payload");
  const std::optional<std::string> body = encoding == "base64" ? decode_base64(payload) : std::string(payload);
  if (!body) return AdminResult(invalid_argument("the payload is not valid base64"));
  const Result<amqp::Properties, std::string> properties = read_properties(map_of(arguments, "properties"));
  if (!properties) return AdminResult(invalid_argument(properties.error()));
  ByteBuffer raw;
  amqp::encode_properties(*properties, raw);
  AmqpStep step{{}, vhost_in(arguments), was_routed};
  step.task.step().send(amqp::ConfirmSelect{});
  const std::string_view exchange = text_of(arguments, "exchange");
  step.task.step().publish({.exchange = exchange == kDefaultExchangeName ? std::string_view() : exchange,
                            .routing_key = text_of(arguments, "routing_key"),
                            .mandatory = true},
                           raw.view(), *body);
  return step;
}

// ---- get ----

struct AckMode {
  std::string_view name;
  bool no_ack = false;
  bool rejects = false;
};
// Messages that are neither acked nor rejected return to the queue with the end of the connection.
constexpr AckMode kAckModes[] = {
    {"ack_requeue_true"}, {"reject_requeue_true"}, {"ack_requeue_false", true}, {"reject_requeue_false", false, true}};

AdminResult messages_in(const AmqpReplies& replies, const JsonMap& arguments) {
  const bool as_base64 = text_of(arguments, "encoding") == "base64";
  JsonList messages;
  for (const AmqpReply& reply : replies)
    if (reply.id == amqp::BasicGetOk::id) messages.emplace_back(message_cells(reply, as_base64));
  return JsonValue(std::move(messages));
}

RequestStep get_messages(const JsonMap& arguments, const AdminContext&) {
  const auto* mode = std::ranges::find(kAckModes, text_of(arguments, "ackmode"), &AckMode::name);
  if (mode == std::end(kAckModes))
    return AdminResult(
        invalid_argument("ackmode must be ack_requeue_true, reject_requeue_true, ack_requeue_false or "
                         "reject_requeue_false"));
  const std::string_view encoding = text_of(arguments, "encoding");
  if (encoding != "auto" && encoding != "base64")
    return AdminResult(invalid_argument("encoding must be auto or base64"));
  // Scripts ask for a huge number to get all.
  const std::int64_t count = std::min<std::int64_t>(integer_of(arguments, "count").value_or(-1), kMessagesMax);
  if (count < 0) return AdminResult(invalid_argument("count must not be negative"));
  AmqpStep step{{}, vhost_in(arguments), messages_in, arguments};
  step.changes_definitions = mode->no_ack || mode->rejects;
  if (const std::int64_t truncate = integer_of(arguments, "truncate").value_or(-1); truncate >= 0)
    step.task.body_bytes_max = static_cast<std::size_t>(truncate);
  if (count > 0)
    step.task.step()
        .send(amqp::BasicGet{.queue = text_of(arguments, "queue"), .no_ack = mode->no_ack})
        .repeat(static_cast<std::size_t>(count));
  if (mode->rejects) step.task.step(0).send(amqp::BasicNack{.delivery_tag = 0, .multiple = true, .requeue = false});
  return step;
}

// ---- aliveness ----

AdminResult was_received(const AmqpReplies& replies, const JsonMap&) {
  if (replies.back().id == amqp::BasicGetOk::id) return JsonValue("ok");
  return AdminError{"the test message was not received", kUnavailable, "not_alive", {}};
}

// Works during an alarm too: it takes its message back, and a probe that fails would restart a node that needs
// consumers.
RequestStep check_aliveness(const JsonMap& arguments, const AdminContext&) {
  AmqpStep step{{}, vhost_in(arguments), was_received};
  // A health check must answer before its caller times out, even if a node has just become unresponsive.
  step.task.timeout_ms = 5000;
  step.task.is_health_check = true;
  step.task.step().send(amqp::QueueDeclare{.queue = kAlivenessQueue});
  step.task.step().send(amqp::ConfirmSelect{});
  step.task.step().publish({.routing_key = kAlivenessQueue}, amqp::kNoProperties, "test_message");
  step.task.step().send(amqp::BasicGet{.queue = kAlivenessQueue, .no_ack = true});
  return step;
}

const Operation kMessageOperations[] = {
    {.name = "publish_message",
     .meaning = "Publishes a message, and reports whether it was routed to a queue",
     .arguments = {{"exchange"},
                   {"properties", Presence::required, ValueType::object},
                   {"routing_key"},
                   {"payload"},
                   {.name = "payload_encoding", .accepted = one_of("string, base64")}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Publishing to exchange '{exchange}' in vhost '{vhost}' ...",
     .columns = {boolean_column("routed")},
     .adds = Adds::messages,
     .run = publish_message,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST",
                 .path = "/api/exchanges/{vhost}/{exchange}/publish",
                 .respond = respond_row,
                 .absent_reason = "exchange_not_found"}}},
    {.name = "get_messages",
     .meaning = "Fetches up to 5000 messages; ackmode ack_requeue_true requeues them, ack_requeue_false removes them",
     .arguments = {{"queue"},
                   {.name = "count", .type = ValueType::integer, .accepted = integers_from(0)},
                   {.name = "ackmode",
                    .accepted =
                        one_of("ack_requeue_true, reject_requeue_true, ack_requeue_false, reject_requeue_false")},
                   {.name = "encoding", .accepted = one_of("auto, base64")}},
     .options = {{.name = "truncate",
                  .value = "bytes",
                  .meaning = "truncate each payload to this many bytes",
                  .type = ValueType::integer}},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Getting messages of queue '{queue}' in vhost '{vhost}' ...",
     .columns = {integer_column("payload_bytes"), boolean_column("redelivered"), "exchange", "routing_key",
                 integer_column("message_count"), object_column("properties"), "payload", "payload_encoding"},
     .run = get_messages,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/queues/{vhost}/{queue}/get", .absent_reason = "queue_not_found"}}},
    {.name = "check_aliveness",
     .meaning = "Checks that a test message can be published and consumed in a virtual host",
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Passing a message through vhost '{vhost}' ...",
     .run = check_aliveness,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/aliveness-test/{vhost}", respond_health}}},
};

}  // namespace

std::span<const Operation> message_operations() { return kMessageOperations; }

}  // namespace warren::manage
