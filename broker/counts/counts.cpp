#include "broker/counts/counts.hpp"

namespace warren::broker {
namespace {

constexpr MessageCounter kMessageCounters[] = {
    &MessageCounts::publish,       &MessageCounts::publish_confirming, &MessageCounts::routed,
    &MessageCounts::confirm,       &MessageCounts::return_unroutable,  &MessageCounts::drop_unroutable,
    &MessageCounts::deliver,       &MessageCounts::deliver_no_ack,     &MessageCounts::get,
    &MessageCounts::get_no_ack,    &MessageCounts::get_empty,          &MessageCounts::redeliver,
    &MessageCounts::ack,           &MessageCounts::disk_reads,         &MessageCounts::disk_writes,
    &MessageCounts::requeued_again};
static_assert(sizeof(kMessageCounters) / sizeof(MessageCounter) == sizeof(MessageCounts) / sizeof(std::uint64_t));

}  // namespace

MessageCounts& MessageCounts::operator+=(const MessageCounts& more) {
  for (const MessageCounter counter : kMessageCounters) this->*counter += more.*counter;
  return *this;
}

QueueDepth& QueueDepth::operator+=(const QueueDepth& more) {
  ready += more.ready;
  unacked += more.unacked;
  return *this;
}

QueueDepth& QueueDepth::operator-=(const QueueDepth& less) {
  ready -= less.ready;
  unacked -= less.unacked;
  return *this;
}

SocketCounts& SocketCounts::operator+=(const SocketCounts& more) {
  recv_oct += more.recv_oct;
  recv_cnt += more.recv_cnt;
  send_oct += more.send_oct;
  send_cnt += more.send_cnt;
  return *this;
}

}  // namespace warren::broker
