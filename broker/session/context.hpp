// The environment of a session during one step: the facts that it may read, and lists for its effects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/limits.hpp"
#include "base/log_line.hpp"
#include "base/ring.hpp"
#include "base/rng.hpp"
#include "base/secure_rng.hpp"
#include "base/time.hpp"
#include "base/work_budget.hpp"
#include "broker/access/login.hpp"
#include "broker/access/login_throttle.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/exchange/router.hpp"
#include "broker/session/channel/unconfirmed.hpp"
#include "broker/session/checks/queue_defaults.hpp"
#include "broker/session/checks/route_targets.hpp"
#include "broker/session/client_counts.hpp"
#include "broker/session/connection_counts.hpp"
#include "broker/session/ended_consumers.hpp"
#include "broker/session/provisional_routes.hpp"
#include "broker/session/session_messages.hpp"
#include "broker/session/unfinished_commit.hpp"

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
  std::uint16_t heartbeat_s = limits::kHeartbeatDefault_s;  // 0: none offered
  std::uint64_t max_message_size = limits::kBodyBytesMaxDefault;
  std::int64_t consumer_timeout_ms = 1'800'000;  // 0: none
  std::int64_t handshake_timeout_ms = 10'000;
  std::int64_t send_timeout_ms = 30'000;        // a client that reads no output for this long is disconnected; 0: never
  std::uint32_t consumer_max_per_channel = 0;   // 0: no limit
  std::uint16_t default_consumer_prefetch = 0;  // for channels without basic.qos; 0: no limit
  // Limits of the whole node; none: no limit.
  std::optional<std::uint32_t> connection_max = {};
  std::optional<std::uint32_t> channel_max_per_node = {};
  // The memory limit for the channels and consumers of one vhost on this shard, and likewise for its unacked deliveries
  // and its unsent output. Derived from the memory watermark.
  std::uint64_t vhost_channel_bytes_max = UINT64_MAX;
  std::uint64_t provisional_bytes_max = UINT64_MAX;  // see ProvisionalRoutes; follows from the watermark too
  std::vector<std::string> auth_mechanisms = {"PLAIN", "AMQPLAIN"};
  std::string queue_master_locator = "client-local";  // a locator of checks/placement
  QueueDefaults queue_defaults = {};
  access::LoginRules logins = {};
  bool passive_declare_needs_permission = true;
  ArrivalHeaders arrival_headers = {};
};

// A session's request to an authentication backend. The driver passes the replies to Session::on_backend_reply().
struct SessionRequest {
  SessionId session;
  access::BackendRequest request;
};

// An event for the event exchange; see client_events.hpp.
struct ClientEvent {
  std::string_view key;  // the routing key; a string literal
  amqp::Table headers;
  std::string user;
};

enum Alarm : std::uint8_t {
  kNoAlarm = 0,
  kMemoryAlarm = 1,
  kDiskAlarm = 2,  // little space is left
  kDescriptorAlarm = 4,
  kDiskFailureAlarm = 8,  // writes fail or hang; blocks only the publishers that need this disk
};
inline constexpr std::uint8_t kBlockingAlarms = kMemoryAlarm | kDiskAlarm;

// The environment of sessions, which the shard provides for each step. Sessions append their effects and change nothing
// else.
struct SessionContext {
  const SessionSettings& settings;
  const Catalog& catalog;
  Router& router;
  Rng& rng;
  SecureRng secrets;  // for generated names and direct reply-to addresses
  const Now& now;
  std::uint8_t alarms = kNoAlarm;  // active alarms that block publishers, a set of Alarm
  bool publishers_paused = false;  // storage is behind: each connection is read only up to its next publish

  std::vector<AddressedCommand>& queue_commands;
  std::vector<CatalogProposal>& proposals;
  std::vector<SessionMessage>& session_messages;
  std::vector<HistoryMessage>& history;
  LogLines& log;
  ShardIndex shards = 1;                         // number of shards between which sessions may move
  std::optional<Revision> shared_revision = {};  // applied on every shard; none if the node has one shard
  ConnectionCounts* connections = nullptr;       // null: connections are not counted
  access::LoginThrottle* logins = nullptr;       // null: failed logins are not limited
  WorkBudget work = {};  // this step's budget; once it is spent, sessions with more work take turns
  Ring<UnfinishedCommit> unfinished_commits = {};  // the shard continues them in later steps
  Ring<EndedConsumers> ended_consumers = {};       // the shard frees them in later steps
  ProvisionalRoutes provisional = {};              // the shard routes them again
  std::vector<SessionRequest> backend_requests = {};
  std::vector<ClientEvent> events = {};
  ClientCounts counts = {};  // traffic counters of all sessions of the shard
  // The last client's, shared because most clients send equal ones.
  std::shared_ptr<const std::string> client_properties = {};
  access::PrincipalPtr last_local_user = {};  // cached, so that the connections of a user share one
  bool has_served_user = false;               // see MethodContext::note_use(); the shard clears it

  // Buffers for one call, kept here to reuse their memory.
  ByteBuffer properties = {};                         // a message's properties, if the broker changes them
  RouteTargets route_targets = {};                    // targets of a publish whose route is not cached
  std::vector<ConfirmFrame> confirm_frames = {};      // confirms of one channel
  std::vector<ChannelNumber> flushing_channels = {};  // channels that a session flushes at the end of its step
};

}  // namespace warren::broker::session
