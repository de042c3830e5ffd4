#include "broker/queue/stream/stream_type.hpp"

#include <algorithm>

#include "broker/queue/stream/stream_queue.hpp"

namespace warren::broker {
namespace {

constexpr std::int64_t kSegmentBytesMax = 3'000'000'000;

// The row of an argument that classic queues have too.
ArgumentSpec shared_argument(std::string_view name) {
  const std::vector<ArgumentSpec> shared = accepted_arguments(QueueType::stream);
  return *std::ranges::find(shared, name, &ArgumentSpec::name);
}

ArgumentError check_max_age(const amqp::Value& value, const amqp::Table&) {
  if (value.text() == nullptr) return "{unacceptable_type," + std::string(amqp::type_name(value)) + '}';
  return parse_interval_ms(*value.text()) ? ArgumentError() : "invalid_max_age";
}

ArgumentError check_stream_number(const amqp::Value& value, std::int64_t least, std::int64_t most, const char* detail) {
  if (ArgumentError error = shared_argument("x-max-length-bytes").check(value, {})) return error;
  return amqp::as_integer(value) < least || amqp::as_integer(value) > most ? detail : ArgumentError();
}

ArgumentError check_segment_size(const amqp::Value& value, const amqp::Table&) {
  return check_stream_number(value, 0, kSegmentBytesMax, "Exceeded max value for x-stream-max-segment-size-bytes");
}

ArgumentError check_filter_size(const amqp::Value& value, const amqp::Table&) {
  return check_stream_number(value, 16, 255, "Invalid value for x-stream-filter-size-bytes");
}

ArgumentError check_cluster_size(const amqp::Value& value, const amqp::Table&) {
  return check_stream_number(value, 1, INT64_MAX, "{value_zero,0}");
}

void set_max_age(const amqp::Value& value, QueueSettings& settings) {
  settings.max_age_ms = parse_interval_ms(*value.text());
}

void set_segment_size(const amqp::Value& value, QueueSettings& settings) {
  settings.segment_bytes = amqp::as_integer(value);
}

void set_no_stream_setting(const amqp::Value&, QueueSettings&) {}

const ArgumentSpec kStreamRows[] = {
    shared_argument("x-max-length-bytes"),
    shared_argument(kQueueTypeArgument),
    {.name = "x-max-age",
     .check = check_max_age,
     .apply = set_max_age,
     .help = {"text", "Removes messages older than this: a number followed by Y, M, D, h, m or s, such as 7D."}},
    {.name = "x-stream-max-segment-size-bytes",
     .check = check_segment_size,
     .apply = set_segment_size,
     .help = {"integer",
              "Retention removes messages in blocks of about 64 KiB. A smaller value reduces the block size."},
     .has_own_range_error = true},
    // Filters are exact, so they have no size.
    {.name = "x-stream-filter-size-bytes",
     .check = check_filter_size,
     .apply = set_no_stream_setting,
     .help = {"integer", kNotNeeded},
     .has_own_range_error = true},
    // The catalog applies it.
    {.name = "x-initial-cluster-size",
     .check = check_cluster_size,
     .apply = set_no_stream_setting,
     .help = {"integer", "The initial number of replicas (default: one on every node)."}},
    shared_argument("x-queue-leader-locator"),
};

constexpr std::string_view kNotOfStreamConsumers[] = {"x-priority"};

std::unique_ptr<Queue> make_stream_queue(QueueRef ref, const QueueSettings& settings, const Now& now) {
  return std::make_unique<StreamQueue>(ref, settings, now);
}

}  // namespace

const QueueTypeInfo kStreamQueue{.erlang_name = "rabbit_stream_queue",
                                 .arguments = {std::begin(kStreamRows), std::end(kStreamRows)},
                                 .not_arguments = refused_arguments(QueueType::stream),
                                 .not_consumer_arguments = kNotOfStreamConsumers,
                                 .make = make_stream_queue};

void add_stream_policy(const amqp::Table& policy, QueueSettings& settings) {
  for (const ArgumentSpec& row : kStreamRows) {
    const amqp::Value* value = policy.find(row.name.substr(std::string_view("x-").size()));
    if (value != nullptr && !row.check(*value, policy)) row.apply(*value, settings);
  }
}

}  // namespace warren::broker
