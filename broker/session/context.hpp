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
#include "broker/session/session_request.hpp"
#include "broker/session/session_settings.hpp"
#include "broker/session/unfinished_commit.hpp"

namespace warren::broker::session {

// An event to publish to the exchange amq.rabbitmq.event (client_events.hpp).
struct ClientEvent {
  std::string_view key;  // the routing key; a string literal
  amqp::Table headers;
  std::string user;
};

enum Alarm : std::uint8_t {
  kNoAlarm = 0,
  kMemoryAlarm = 1,
  kDiskAlarm = 2,  // free disk space is low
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
  bool publishers_paused = false;  // storage is lagging, so each connection is read only up to its next publish

  std::vector<AddressedCommand>& queue_commands;
  std::vector<CatalogProposal>& proposals;
  std::vector<SessionMessage>& session_messages;
  std::vector<HistoryMessage>& history;
  LogLines& log;
  ShardIndex shards = 1;  // number of shards between which sessions may move
  // The catalog revision that every shard has applied; nullopt if the node has one shard.
  std::optional<Revision> shared_revision = {};
  // The shard's connection and channel counts; null if connections are not counted.
  ConnectionCounts* connections = nullptr;
  access::LoginThrottle* logins = nullptr;  // slows down repeated failed logins; null if they are not limited
  WorkBudget work = {};  // the work that this step may do; once it is spent, sessions with more work take turns
  Ring<UnfinishedCommit> unfinished_commits = {};  // transaction work that the shard continues in later steps
  Ring<EndedConsumers> ended_consumers = {};       // consumers of closed channels, which the shard frees in later steps
  ProvisionalRoutes provisional = {};  // publishes routed with possibly stale definitions, which the shard routes again
  std::vector<SessionRequest> backend_requests = {};
  std::vector<ClientEvent> events = {};
  ClientCounts counts = {};  // traffic counters of all sessions of the shard
  // The encoded client properties of the latest connection. Connections with equal properties share this string.
  std::shared_ptr<const std::string> client_properties = {};
  // The last authenticated local user, cached so that its connections share one object.
  access::PrincipalPtr last_local_user = {};
  bool has_served_user = false;  // set by MethodContext::note_use() when a user was served; the shard clears it

  // Buffers for one call, kept here to reuse their memory.
  ByteBuffer properties = {};                         // a message's properties, if the broker changes them
  RouteTargets route_targets = {};                    // targets of a publish whose route is not cached
  std::vector<ConfirmFrame> confirm_frames = {};      // the confirms that one channel is about to send
  std::vector<ChannelNumber> flushing_channels = {};  // channels that a session flushes at the end of its step
};

}  // namespace warren::broker::session
