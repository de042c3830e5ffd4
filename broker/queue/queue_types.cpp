#include "broker/queue/queue_types.hpp"

#include <algorithm>
#include <iterator>

#include "broker/queue/delayed/delayed_queue.hpp"
#include "broker/queue/fifo/fifo_queue.hpp"
#include "broker/queue/stream/stream_type.hpp"
#include "broker/queue/unavailable_queue.hpp"

namespace warren::broker {
namespace {

// Arguments of basic.consume that are valid only for streams.
constexpr std::string_view kStreamArguments[] = {
    "x-stream-offset",
    "x-stream-filter",
};

std::unique_ptr<Queue> make_fifo_queue(QueueRef ref, const QueueSettings& settings, const Now& now) {
  return std::make_unique<FifoQueue>(ref, settings, now);
}

const QueueTypeInfo kClassicQueue{.erlang_name = "rabbit_classic_queue",
                                  .arguments = accepted_arguments(QueueType::classic),
                                  .not_arguments = refused_arguments(QueueType::classic),
                                  .not_consumer_arguments = kStreamArguments,
                                  .make = make_fifo_queue};

// A quorum queue is a FifoQueue too. The settings give it the quorum rule (delivery_rules.cpp), so a queue can change
// between the two types while it runs.
const QueueTypeInfo kQuorumQueue{.erlang_name = "rabbit_quorum_queue",
                                 .arguments = accepted_arguments(QueueType::quorum),
                                 .not_arguments = refused_arguments(QueueType::quorum),
                                 .not_consumer_arguments = kStreamArguments,
                                 .make = make_fifo_queue};

struct QueueTypeRow {
  QueueType type;
  std::string_view name;
  const QueueTypeInfo* info;
};

// The last row stands for all types that have none.
constexpr QueueTypeRow kQueueTypeRows[] = {
    {QueueType::classic, kClassicType, &kClassicQueue},  {QueueType::quorum, "quorum", &kQuorumQueue},
    {QueueType::stream, "stream", &kStreamQueue},        {QueueType::delayed, "delayed", &kDelayedQueue},
    {QueueType::unknown, "unknown", &kUnavailableQueue},
};

template <class Key>
const QueueTypeRow& queue_type_row(Key key, Key QueueTypeRow::*member) {
  return *std::ranges::find(std::begin(kQueueTypeRows), std::prev(std::end(kQueueTypeRows)), key, member);
}

}  // namespace

std::string_view queue_type_name(QueueType type) { return queue_type_row(type, &QueueTypeRow::type).name; }

QueueType queue_type_named(std::string_view name) {
  const QueueType type = queue_type_row(name, &QueueTypeRow::name).type;
  return type == QueueType::delayed ? QueueType::unknown : type;  // only an exchange creates one
}

bool is_supported(QueueType type) { return &queue_type_info(type) != &kUnavailableQueue; }

const QueueTypeInfo& queue_type_info(QueueType type) { return *queue_type_row(type, &QueueTypeRow::type).info; }

QueueType default_type_of(const VhostMetadata& vhost, QueueType otherwise) {
  const std::string_view name = vhost.default_queue_type;
  // RabbitMQ exports "undefined" for a vhost without a default, and accepts the name of its module for a type.
  if (name.empty() || name == "undefined") return otherwise;
  for (const QueueType type : {QueueType::classic, QueueType::quorum, QueueType::stream})
    if (name == queue_type_info(type).erlang_name) return type;
  return queue_type_named(name);
}

QueueType declared_type(const amqp::Table& arguments, QueueType default_type) {
  const amqp::Value* name = arguments.find(kQueueTypeArgument);
  if (name == nullptr) return default_type;
  return name->text() == nullptr ? QueueType::unknown : queue_type_named(*name->text());
}

}  // namespace warren::broker
