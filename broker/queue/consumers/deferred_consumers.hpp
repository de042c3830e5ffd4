// Keeps messages in their queues while earlier deliveries still wait for a slow link or client (decision 57).
#pragma once

#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// Tracks the consumers that are held back by backpressure. A session is *backlogged* while many of its deliveries wait
// for an inter-node link or for its socket. All queues of the shard then skip its consumers. Later the consumers resume
// one at a time, because otherwise each would receive a full window of deliveries at once.
class DeferredConsumers {
 public:
  struct Consumer {
    QueueId queue;
    ConsumerHandle handle;  // the consumer, which may have been cancelled since it was deferred
  };

  // Whether no session is backlogged and no consumer is deferred.
  bool idle() const { return sessions_.empty(); }
  void set_backlogged(const SessionRef& session) { sessions_[session].is_backlogged = true; }

  // Defers the consumer and returns true if its session is backlogged. The consumer must then receive nothing until
  // take_resumed() returns it.
  bool defer(const SessionRef& session, Consumer consumer) {
    if (idle()) [[likely]]
      return false;
    const auto found = sessions_.find(session);
    if (found == sessions_.end() || !found->second.is_backlogged) return false;
    found->second.consumers.push_back(std::move(consumer));
    return true;
  }

  // Returns the oldest deferred consumer of a session for which is_backlogged(session) has become false.
  template <class IsBacklogged>
  std::optional<Consumer> take_resumed(const IsBacklogged& is_backlogged) {
    for (auto at = sessions_.begin(); at != sessions_.end();) {
      DeferredSession& session = at->second;
      session.is_backlogged = is_backlogged(at->first);
      if (!session.is_backlogged && !session.consumers.empty()) return session.consumers.pop_front();
      at = session.is_backlogged ? std::next(at) : sessions_.erase(at);
    }
    return std::nullopt;
  }

 private:
  struct DeferredSession {
    bool is_backlogged = false;
    Ring<Consumer> consumers;  // the session's deferred consumers, oldest first
  };

  std::map<SessionRef, DeferredSession> sessions_;
};

}  // namespace warren::broker
