// Keeps messages in their queues while a slow link or client has not carried the earlier ones (decision 57).
#pragma once

#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// A session is *backlogged* while many of its deliveries wait for a link or its socket. Then its consumers lose their
// turns in all queues of the shard. They resume one by one, because together they would take a window each.
class DeferredConsumers {
 public:
  struct Consumer {
    QueueId queue;
    ConsumerHandle handle;  // may have been cancelled since
  };

  // No session is backlogged, and no consumer is deferred.
  bool idle() const { return sessions_.empty(); }
  void set_backlogged(const SessionRef& session) { sessions_[session].is_backlogged = true; }

  // Returns whether the session is backlogged. Then the consumer must get nothing until take_resumed() returns it.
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
    Ring<Consumer> consumers;  // in the order of their lost turns
  };

  std::map<SessionRef, DeferredSession> sessions_;
};

}  // namespace warren::broker
