// The settings that an operator chooses for client connections.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.hpp"
#include "broker/access/login.hpp"
#include "broker/session/checks/queue_defaults.hpp"

namespace warren::broker::session {

// The properties that the broker adds to each published message. RabbitMQ uses message interceptors for this.
struct ArrivalHeaders {
  enum class Mode : std::uint8_t { off, unless_present, overwrite };

  Mode timestamp = Mode::off;     // the timestamp property, and the header timestamp_in_ms
  Mode routing_node = Mode::off;  // the header x-routed-by

  bool is_on() const { return timestamp != Mode::off || routing_node != Mode::off; }
};

// The operator's settings for sessions, named as in rabbitmq.conf.
struct SessionSettings {
  std::string node_name = "warren@localhost";
  std::string cluster_name = "warren@localhost";
  std::uint32_t frame_max = limits::kFrameBytesMaxDefault;  // 0: no limit
  std::uint16_t channel_max = limits::kChannelsMaxDefault;  // 0: no limit
  // The heartbeat interval offered to clients; 0: no heartbeats are offered.
  std::uint16_t heartbeat_s = limits::kHeartbeatDefault_s;
  std::uint64_t max_message_size = limits::kBodyBytesMaxDefault;
  std::int64_t consumer_timeout_ms = 1'800'000;  // the time limit for acking a delivery; 0: no limit
  std::int64_t handshake_timeout_ms = 10'000;
  std::int64_t send_timeout_ms = 30'000;        // a client that reads no output for this long is disconnected; 0: never
  std::uint32_t consumer_max_per_channel = 0;   // 0: no limit
  std::uint16_t default_consumer_prefetch = 0;  // the prefetch limit of channels without basic.qos; 0: no limit
  // The maximum numbers of connections and channels on the whole node; nullopt means no limit.
  std::optional<std::uint32_t> connection_max = {};
  std::optional<std::uint32_t> channel_max_per_node = {};
  // The memory limit for the channels and consumers of one vhost on this shard, and likewise for its unacked deliveries
  // and its unsent output. Derived from the memory watermark.
  std::uint64_t vhost_channel_bytes_max = UINT64_MAX;
  // The memory limit for publishes that are kept for rerouting (ProvisionalRoutes). Derived from the memory watermark.
  std::uint64_t provisional_bytes_max = UINT64_MAX;
  std::vector<std::string> auth_mechanisms = {"PLAIN", "AMQPLAIN"};
  std::string queue_master_locator = "client-local";  // the default strategy for choosing a new queue's owner
  QueueDefaults queue_defaults = {};
  access::LoginRules logins = {};
  bool passive_declare_needs_permission = true;
  ArrivalHeaders arrival_headers = {};
};

}  // namespace warren::broker::session
