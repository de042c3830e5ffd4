// Receives, checks and acks deliveries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/assembler.hpp"
#include "tools/perf/client/amqp_connection.hpp"
#include "tools/perf/client/counters.hpp"
#include "tools/perf/client/topology.hpp"

namespace warren::perf {

class PerfConsumer {
 public:
  // `body`: the expected message body, apart from its Marker. Requires: the references outlive this.
  PerfConsumer(const Plan& plan, std::size_t index, const std::string& body, Counters& counters);

  AmqpConnection& connection() { return connection_; }
  // Subscribes to this consumer's queue. Deliveries may follow at once.
  void start(const Topology& topology);
  // Handles all received frames.
  void read(std::uint64_t now_ns);
  // Acks the remaining deliveries.
  void finish();
  std::uint64_t messages() const { return tag_; }

 private:
  void on_method(std::string_view payload);
  void on_header(std::string_view payload, std::uint64_t now_ns);
  void on_body(const amqp::Frame& frame, std::uint64_t now_ns);
  void complete(std::uint64_t now_ns);
  bool matches_body(std::string_view part) const;
  void send_ack();

  const Plan& plan_;
  AmqpConnection connection_;
  std::size_t index_;
  std::size_t queue_;
  const std::string& body_;
  Counters& counters_;
  bool marked_;

  // The current delivery.
  amqp::ContentAssembler content_;
  std::uint64_t tag_ = 0;
  bool redelivered_ = false;
  bool intact_ = true;
  std::uint64_t body_offset_ = 0;
  Marker marker_;
  std::string marker_bytes_;  // collects a marker that is split across frames

  std::uint64_t unacked_ = 0;
};

}  // namespace warren::perf
