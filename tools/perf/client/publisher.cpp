#include "tools/perf/client/publisher.hpp"

#include <algorithm>
#include <limits>

#include "amqp/frame_writer.hpp"
#include "amqp/properties.hpp"

namespace warren::perf {
namespace {

constexpr std::size_t kPublisherReadBytes = 64 << 10;
// Most bytes per write.
constexpr std::size_t kEncodedBytesMax = 64 << 10;
constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();
constexpr double kNanosecondsPerSecond = 1e9;
constexpr std::size_t kMessageIdBytes = 36;  // like a UUID

// The first publishers send one more message if the count does not divide evenly.
std::uint64_t quota(const Plan& plan, std::size_t index) {
  if (plan.count == 0) return kNoLimit;
  return plan.count / plan.publishers + (index < plan.count % plan.publishers ? 1 : 0);
}

// Writes the number as 16 hexadecimal digits.
void write_hexadecimal(char* to, std::uint64_t number) {
  for (int digit = 0; digit < 16; ++digit, number >>= 4) to[digit] = "0123456789abcdef"[number & 15];
}

}  // namespace

Publisher::Publisher(const Plan& plan, const Topology& topology, std::size_t index, Counters& counters)
    : connection_(plan.publish_addresses[index % plan.publish_addresses.size()], {plan.frame_max, kPublisherReadBytes}),
      counters_(counters),
      keys_(topology.keys_of_publisher(index)),
      first_stream_(static_cast<std::uint32_t>(index * topology.keys())),
      marked_(plan.body_bytes >= kMarkerBytes),
      has_message_ids_(plan.has_message_ids),
      quota_(quota(plan, index)),
      missing_(keys_.size()) {
  connection_.open_channel(kChannel);
  if (plan.confirms != 0) {
    connection_.call<amqp::ConfirmSelectOk>(kChannel, amqp::ConfirmSelect{});
    window_.emplace(plan.confirms);
  }
  if (plan.rate != 0) {
    interval_ns_ = kNanosecondsPerSecond * static_cast<double>(plan.publishers) / static_cast<double>(plan.rate);
    offset_ns_ = interval_ns_ * static_cast<double>(index) / static_cast<double>(plan.publishers);
  }
  encode_messages(plan, topology);
}

// Encodes whole rounds of all keys, so that the buffer can be sent repeatedly.
void Publisher::encode_messages(const Plan& plan, const Topology& topology) {
  const std::string body = body_pattern(plan.body_bytes);
  do {
    for (const std::size_t key : keys_) append_message(plan, topology, key, body);
  } while (encoded_.size() + encoded_.size() / offsets_.size() * keys_.size() <= kEncodedBytesMax);
}

void Publisher::append_message(const Plan& plan, const Topology& topology, std::size_t key, const std::string& body) {
  const std::size_t begin = encoded_.size();
  const std::string routing_key = topology.routing_key(key);
  amqp::append_method_frame(
      encoded_, kChannel,
      amqp::BasicPublish{.exchange = topology.exchange(), .routing_key = routing_key, .mandatory = plan.mandatory});
  amqp::Properties properties;
  properties.headers = topology.headers(key);
  properties.has_headers = !properties.headers.empty();
  if (plan.persistent) properties.delivery_mode = amqp::kPersistent;
  if (has_message_ids_) properties.message_id = std::string(kMessageIdBytes, '0');
  ByteBuffer raw;
  amqp::encode_properties(properties, raw);
  amqp::append_content_header_frame(encoded_, kChannel, body.size(), raw.view());
  offsets_.push_back({begin, encoded_.size() + amqp::kFrameHeadBytes});
  amqp::append_body_frames(encoded_, kChannel, body, connection_.frame_max());
}

void Publisher::start(std::uint64_t now_ns) { start_ns_ = now_ns + static_cast<std::uint64_t>(offset_ns_); }

std::uint64_t Publisher::intended_ns(std::uint64_t message) const {
  return start_ns_ + static_cast<std::uint64_t>(static_cast<double>(message) * interval_ns_);
}

std::uint64_t Publisher::due_ns() const {
  if (stopped_ || sent_ == quota_) return kNoLimit;
  return interval_ns_ == 0 ? 0 : intended_ns(sent_);
}

std::uint64_t Publisher::allowed(std::uint64_t now_ns) const {
  if (stopped_ || !connection_.may_publish()) return 0;
  std::uint64_t messages = quota_ - sent_;
  if (window_) messages = std::min(messages, window_->room());
  if (interval_ns_ == 0) return messages;
  if (now_ns < start_ns_) return 0;
  const auto due = static_cast<std::uint64_t>(static_cast<double>(now_ns - start_ns_) / interval_ns_) + 1;
  return due <= sent_ ? 0 : std::min(messages, due - sent_);
}

bool Publisher::publish(std::uint64_t now_ns, std::uint64_t most) {
  if (connection_.full()) return false;
  if (unsent_.empty()) {
    if (!connection_.flush()) return false;
    const std::uint64_t at = sent_ % offsets_.size();
    const std::uint64_t messages = std::min({allowed(now_ns), most, offsets_.size() - at});
    if (messages == 0) return false;
    prepare(messages, now_ns);
  }
  return connection_.send_some(unsent_);
}

void Publisher::prepare(std::uint64_t messages, std::uint64_t now_ns) {
  const std::uint64_t first = sent_ % offsets_.size();
  for (std::uint64_t i = 0; i < messages; ++i) {
    const std::uint64_t message = sent_ + i;
    const std::uint64_t intended = interval_ns_ == 0 ? now_ns : intended_ns(message);
    if (marked_)
      write_marker(encoded_.data() + offsets_[first + i].marker,
                   {intended, stream(keys_[message % keys_.size()]), message / keys_.size()});
    if (has_message_ids_) {
      // The ID is the last property, so only the end of its frame and the head of the next one precede the marker.
      char* const id = encoded_.data() + offsets_[first + i].marker - amqp::kFrameHeadBytes - 1 - kMessageIdBytes;
      write_hexadecimal(id, start_ns_ ^ std::uint64_t{first_stream_} << 40);
      write_hexadecimal(id + 16, message);
    }
    if (window_) window_->sent(intended);
  }
  sent_ += messages;
  counters_.published += messages;
  const std::size_t begin = offsets_[first].begin;
  const std::size_t end = first + messages < offsets_.size() ? offsets_[first + messages].begin : encoded_.size();
  unsent_ = encoded_.view().substr(begin, end - begin);
}

void Publisher::read(std::uint64_t now_ns) {
  amqp::Frame frame;
  while (connection_.next(frame)) {
    if (frame.is(amqp::FrameType::method)) {
      on_method(frame.payload, now_ns);
    } else if (frame.is(amqp::FrameType::header)) {
      amqp::ContentHeader header;
      content_.header(frame.payload, header);
    } else {
      on_body(frame);
    }
  }
}

void Publisher::on_method(std::string_view payload, std::uint64_t now_ns) {
  const amqp::MethodId id = amqp::method_id(payload);
  const std::string_view arguments = amqp::method_arguments(payload);
  if (amqp::BasicAck ack; id == ack.id && amqp::decode(arguments, ack) == amqp::DecodeStatus::ok)
    return on_confirm(ack.delivery_tag, ack.multiple, false, now_ns);
  if (amqp::BasicNack nack; id == nack.id && amqp::decode(arguments, nack) == amqp::DecodeStatus::ok)
    return on_confirm(nack.delivery_tag, nack.multiple, true, now_ns);
  if (id != amqp::BasicReturn::id) return;
  ++counters_.returned;
  content_.begin(id);
}

// Reads only the marker at the start of a returned body.
void Publisher::on_body(const amqp::Frame& frame) {
  content_.body(frame.payload, frame.last);
  if (!marked_ || !frame.first || frame.payload.size() < kMarkerBytes) return;
  const std::size_t key = read_marker(frame.payload.data()).stream - first_stream_;
  const auto found = std::find(keys_.begin(), keys_.end(), key);
  if (found != keys_.end()) ++missing_[static_cast<std::size_t>(found - keys_.begin())];
}

void Publisher::on_confirm(std::uint64_t tag, bool multiple, bool nack, std::uint64_t now_ns) {
  const bool known = window_ && window_->on_confirm(tag, multiple, [&](std::uint64_t answered, std::uint64_t sent_ns) {
    ++(nack ? counters_.nacked : counters_.confirmed);
    if (nack) ++missing_[(answered - 1) % keys_.size()];
    if (counters_.measuring) counters_.confirm_latency_ns.add(now_ns > sent_ns ? now_ns - sent_ns : 0);
  });
  if (!known) throw BrokerError("the broker confirmed an unknown publish: " + std::to_string(tag));
}

std::vector<Publisher::ExpectedMessages> Publisher::expected_messages() const {
  std::vector<ExpectedMessages> expected;
  for (std::size_t i = 0; i < keys_.size(); ++i) {
    const std::uint64_t published = sent_ / keys_.size() + (i < sent_ % keys_.size() ? 1 : 0);
    expected.push_back({keys_[i], stream(keys_[i]), published - std::min(published, missing_[i])});
  }
  return expected;
}

}  // namespace warren::perf
