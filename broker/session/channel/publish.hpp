// A publish that is being received, and the cached route of the channel's previous publish.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/methods/basic.hpp"
#include "amqp/properties.hpp"
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/client_error.hpp"
#include "broker/counts/counts.hpp"
#include "broker/counts/history.hpp"
#include "broker/definitions/definitions.hpp"
#include "broker/exchange/router.hpp"
#include "broker/message.hpp"
#include "broker/session/checks/route_targets.hpp"

namespace warren::broker::session {

// Properties that affect routing or are invalid. Most messages have none.
struct PublishExtras {
  std::vector<std::string> extra_keys;  // the routing keys from the CC and BCC headers
  std::size_t permitted_keys = 0;       // number of extra_keys that have passed the topic permission check
  std::optional<ClientError> error;     // the error for an invalid property, kept until the earlier checks have passed
  bool is_undecodable = false;

  bool has_unchecked_keys() const { return permitted_keys < extra_keys.size(); }
  // The memory of this object, which counts separately because the BCC keys are no longer in the message's properties.
  std::size_t footprint_bytes() const {
    std::size_t bytes = sizeof(PublishExtras) + extra_keys.capacity() * sizeof(std::string);
    for (const std::string& key : extra_keys) bytes += key.size();
    return bytes;
  }
};

// The route of the last publish with the same arguments. It is valid until the catalog changes.
struct CachedRoute {
  CatalogVersion catalog_version;
  Instant checked_until = kNever;  // when the grants of a remote backend expire
  ExchangeId checked_exchange;  // the exchange that passed the write permission check, which holds for any routing key
  RouteTargets targets;
  Tracked<MessageCounts>* exchange_counts = nullptr;  // the exchange's message counters; null if no route is cached
};

// A publish that is being received. The channel reuses the object for its next publish.
struct IncomingPublish {
  ByteBuffer arguments;  // the encoded arguments of basic.publish; `method` points into them
  amqp::BasicPublish method;
  MessageBuilder builder;  // assembles the message; empty if the body is too large
  // The finished message while it waits for room in ProvisionalRoutes. It replaces `builder` meanwhile.
  MessageRef held;
  // The exchanges that have chosen one binding for this message, and must not choose again when it is rerouted
  // (RoutingExtras::choices). Set only if the definitions were stale when routing began.
  std::optional<std::vector<ExchangeId>> choices;
  std::uint64_t body_bytes = 0;
  std::size_t incomplete_bytes = 0;  // memory of the message until its last byte arrives; then 0
  std::unique_ptr<PublishExtras> extras;
  CachedRoute cached_route;
  std::size_t properties_bytes = 0;

  std::size_t footprint_bytes() const {
    return sizeof(IncomingPublish) + arguments.size() + properties_bytes + body_bytes +
           (extras ? extras->footprint_bytes() : 0);
  }
};

// A publish whose route takes more than one step to find. `walk` refers to the other members.
struct InterruptedPublish {
  std::unique_ptr<IncomingPublish> publish;
  MessageRef message;
  amqp::PropertiesView properties;
  std::unique_ptr<RouteWalk> walk;
};

}  // namespace warren::broker::session
