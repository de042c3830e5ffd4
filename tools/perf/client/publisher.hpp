// Publishes as fast as allowed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/assembler.hpp"
#include "tools/perf/client/amqp_connection.hpp"
#include "tools/perf/client/confirm_window.hpp"
#include "tools/perf/client/counters.hpp"
#include "tools/perf/client/topology.hpp"

namespace warren::perf {

// A publishing client of the load generator. All messages are encoded in advance, in one buffer that is sent
// repeatedly. Only their markers and message IDs are rewritten.
class Publisher {
 public:
  // Requires: the references outlive this.
  Publisher(const Plan& plan, const Topology& topology, std::size_t index, Counters& counters);

  AmqpConnection& connection() { return connection_; }
  // Starts publishing at the plan's rate.
  void start(std::uint64_t now_ns);
  // Publishes at most `most` messages. Returns whether more could be published immediately.
  bool publish(std::uint64_t now_ns, std::uint64_t most);
  // Handles confirms and returned messages.
  void read(std::uint64_t now_ns);
  // Stops publishing, except for the messages that are already prepared for sending.
  void stop() { stopped_ = true; }

  bool idle() const { return unsent_.empty() && (!window_ || window_->in_flight() == 0); }
  // Whether the publisher has published its whole quota.
  bool finished() const { return unsent_.empty() && sent_ == quota_; }
  std::uint64_t messages() const { return sent_; }
  // The time at which the plan's rate allows the next message. It may be in the past if something else delays
  // publishing.
  std::uint64_t due_ns() const;
  // The number of messages with one key that should be delivered, because they were neither returned nor nacked.
  struct ExpectedMessages {
    std::size_t key;
    std::uint32_t stream;
    std::uint64_t messages;
  };
  std::vector<ExpectedMessages> expected_messages() const;

 private:
  void encode_messages(const Plan& plan, const Topology& topology);
  void append_message(const Plan& plan, const Topology& topology, std::size_t key, const std::string& body);
  std::uint64_t allowed(std::uint64_t now_ns) const;
  void prepare(std::uint64_t messages, std::uint64_t now_ns);
  std::uint64_t intended_ns(std::uint64_t message) const;
  void on_method(std::string_view payload, std::uint64_t now_ns);
  void on_confirm(std::uint64_t tag, bool multiple, bool nack, std::uint64_t now_ns);
  void on_body(const amqp::Frame& frame);
  std::uint32_t stream(std::size_t key) const { return first_stream_ + static_cast<std::uint32_t>(key); }

  AmqpConnection connection_;
  Counters& counters_;
  std::vector<std::size_t> keys_;
  std::uint32_t first_stream_;
  bool marked_;
  bool has_message_ids_;
  std::uint64_t quota_;
  double interval_ns_ = 0;  // the time between messages; 0 if the rate is unlimited
  double offset_ns_ = 0;    // this publisher's start delay, which staggers it against the other publishers
  std::uint64_t start_ns_ = 0;
  std::optional<ConfirmWindow> window_;

  struct MessageOffsets {
    std::size_t begin;
    std::size_t marker;
  };
  ByteBuffer encoded_;
  std::vector<MessageOffsets> offsets_;
  std::string_view unsent_;  // the part of encoded_ not yet sent
  std::uint64_t sent_ = 0;
  bool stopped_ = false;

  std::vector<std::uint64_t> missing_;  // the number of returned or nacked messages, by index in keys_
  amqp::ContentAssembler content_;      // assembles returned messages
};

}  // namespace warren::perf
