// Drains the queues that collected messages for earlier definitions of a shovel, with another source exchange or key.
//
// A change of the source must lose none of these messages. So the link binds its current queue, and then each former
// queue goes through three steps: it is unbound, the link forwards its messages, and it is deleted. A message that
// matches both bindings at the moment of the change is forwarded twice.
//
// The deletion is the dangerous step. The source may not have noticed the end of an earlier connection, which still
// holds unacked messages, and `if-empty` overlooks those. But a shovel never cancels its consumer of such a queue
// (Link::keeps_consumer), so `if-unused` refuses the deletion for as long as that connection lasts. For the same
// reason, the link leaves a former queue by closing its connections and opening new ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "shovel/link.hpp"

namespace warren::shovel {

// Unbinds, drains and deletes the source queues of a shovel's earlier definitions, using the source's control channel.
// The link consumes and forwards the messages itself.
class FormerQueues {
 public:
  // Receives the number of ready messages in all former queues.
  using OnUnbound = std::function<void(std::uint64_t)>;

  // `reconnect` closes the connections of the link, and opens new ones. Requires: the plan and the environment outlive
  // this.
  FormerQueues(const Plan& plan, Environment& environment, std::function<void()> reconnect);

  // Called at the start of each connection of the link. Requires: the client and the relay last as long as that
  // connection.
  void start(Client& source, const Relay& relay);
  // Unbinds the former queues. Requires: the current queue is bound.
  void unbind(OnUnbound then);
  // Returns the former queue that this connection must consume instead of the current one, or null. Valid after
  // unbind().
  const std::string* to_forward() const { return forwarded_ == nullptr ? nullptr : &forwarded_->former.name; }
  void on_delivery();
  // Called when the connection to the source fails. Returns whether deleting a former queue caused the failure; that
  // deletion is not attempted again.
  bool learn_from(const Failure& failure);
  // Checks the former queues when due; call it in each step while connected. Returns when it must be called again.
  Instant poll();

 private:
  struct Entry {
    const FormerQueue& former;
    bool is_done = false;   // the queue is gone, or left to the operator
    bool is_stuck = false;  // the queue is skipped until a connection has reached the current queue
    int deletions = 0;      // the number of deletions that the source has refused
  };

  Instant now() const { return environment_.now.instant_ms; }
  // Unbinds entries_ from `index` on. `ready`: the number of ready messages in the earlier entries.
  void unbind_from(std::size_t index, std::uint64_t ready);
  void on_all_unbound(std::uint64_t ready);
  void on_unavailable(Entry& entry, const amqp::ChannelClose& error);
  bool may_reconnect() const;
  void on_forwarded_counted(std::uint32_t ready);
  void check_next_emptied();
  void on_emptied_counted(Entry& entry, const amqp::QueueDeclareOk& counts);
  void report_kept(const Entry& entry, std::string_view reason);

  const Plan& plan_;
  Environment& environment_;
  std::function<void()> reconnect_;
  std::vector<Entry> entries_;  // the former queues, oldest first; never resized

  // The remaining members describe the current connection.
  Client* source_ = nullptr;
  const Relay* relay_ = nullptr;
  OnUnbound on_unbound_;
  Entry* forwarded_ = nullptr;  // the oldest entry with ready messages
  Instant active_at_ = 0;       // when forwarding last made progress
  bool has_delivered_ = false;
  Entry* deleting_ = nullptr;   // the entry whose queue.delete awaits its reply
  std::deque<Entry*> emptied_;  // entries without ready messages; checked in turn unless forwarded_ is set
  Instant check_at_ = kNever;   // when to check forwarded_, or else the first of emptied_
};

}  // namespace warren::shovel
