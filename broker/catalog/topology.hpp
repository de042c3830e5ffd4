// The exchanges, queues and bindings of all vhosts, linked by pointers, so that routing needs no lookups by name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "base/hash_index.hpp"
#include "base/ids.hpp"
#include "broker/catalog/records.hpp"
#include "broker/definitions/commands.hpp"

namespace warren::broker {

// Stores the exchanges, queues and bindings of all vhosts. A binding is deleted with its source or destination, so both
// always exist. Functions that remove something append to `changes` in the same order on every node.
class Topology {
 public:
  using Changes = std::vector<Change>;
  using QueueFilter = std::function<bool(const QueueRecord&)>;

  // The source and destination (a queue or an exchange) of a binding. A pointer is null if that object does not exist.
  struct Endpoints {
    Exchange* source = nullptr;
    QueueRecord* queue = nullptr;
    Exchange* exchange = nullptr;

    bool complete() const { return source != nullptr && (queue != nullptr || exchange != nullptr); }
    // Builds the binding's definition. Requires: both ends exist.
    BindingDefinition define(const Bind& bind) const;
  };

  // ---- lookups, which return null for an unknown object ----

  Exchange* exchange(ExchangeId id) const;
  Exchange* exchange(VhostId vhost, std::string_view name) const;
  QueueRecord* queue(QueueId id) const;
  QueueRecord* queue(VhostId vhost, std::string_view name) const;
  Endpoints endpoints_of(const Bind& bind) const;
  Endpoints endpoints_of(const BindingDefinition& binding) const;
  Binding* binding(const BindingDefinition& definition) const;
  Binding* binding(const Bind& bind) const;
  // Returns any one of the session's exclusive queues.
  QueueRecord* exclusive_queue(const SessionRef& session) const;

  std::size_t exchange_count() const { return exchanges_.size(); }
  std::size_t record_count() const { return queues_.size(); }
  // Return the number of queues in the cluster or in one vhost, excluding hidden partitions.
  std::size_t queue_count() const { return queues_.size() - hidden_count_; }
  std::size_t queue_count(VhostId vhost) const;
  // The vhost's number of queues, including hidden partitions and the queues of delayed exchanges.
  std::size_t record_count(VhostId vhost) const;
  std::size_t queue_count(NodeId owner) const;
  // Returns the estimated memory of the vhost's exchanges, queues and bindings (footprints.hpp).
  std::size_t footprint_bytes(VhostId vhost) const;
  std::size_t binding_count() const { return bindings_.size(); }
  const std::set<QueueId>& partitioned_queues() const { return partitioned_; }
  // The for_each functions call visit(record) for every object of their kind, in unspecified order.
  template <class Visit>
  void for_each_queue(Visit&& visit) const {
    queues_.for_each(visit);
  }
  template <class Visit>
  void for_each_queue(VhostId vhost, Visit&& visit) const {
    if (const Names* names = names_of(vhost)) names->queues.for_each(visit);
  }
  template <class Visit>
  void for_each_exclusive_queue(const SessionRef& session, Visit&& visit) const {
    if (const ExclusiveOwner* owner = exclusive_owner(session))
      for (const QueueRecord& queue : owner->queues) visit(queue);
  }
  template <class Visit>
  void for_each_hidden_partition(VhostId vhost, Visit&& visit) const {
    if (const Names* names = names_of(vhost)) names->hidden.for_each(visit);
  }
  template <class Visit>
  void for_each_exchange(VhostId vhost, Visit&& visit) const {
    if (const Names* names = names_of(vhost)) names->exchanges.for_each(visit);
  }
  // Returns the `count` matching queues with the lowest ids, in ascending order of id.
  std::vector<QueueRecord*> oldest_queues(std::size_t count, const QueueFilter& matches) const;
  // Returns the vhost's `count` oldest queues whose id is at least `from`, including hidden ones.
  std::vector<QueueRecord*> oldest_queues(VhostId vhost, QueueId from, std::size_t count) const;
  // Returns whether the matching queues and their bindings are too many for one command to delete.
  bool exceeds_command(const QueueFilter& matches) const;

  // ---- changes ----

  // Insert an object under its id. Requires: the object is new, its vhost exists, and the exchange type is known.
  void insert(ExchangeDefinition definition);
  void insert(QueueDefinition definition, PolicyList::Match policy = {});
  Binding& insert(const Endpoints& ends, BindingDefinition definition, std::uint64_t number);

  // Records that the queue has become partition 0 of a partitioned queue.
  void mark_partitioned(QueueId queue) { partitioned_.insert(queue); }
  void set_arguments(QueueRecord& queue, amqp::Table arguments, const Sparse<QueueControls>& controls);
  // Changes the queue's owner, and returns the previous owner.
  NodeId set_owner(QueueRecord& queue, NodeId owner);

  void remove(Binding& binding, Changes& changes);
  void remove(Exchange& exchange, Changes& changes);
  // Removes a queue. Hidden partitions are removed with partition 0, and a delayed queue with its exchange; the
  // functions that take a filter never select them on their own.
  void remove(QueueRecord& queue, Changes& changes);
  // Removes the queue and its bindings, but at most `budget` objects, and subtracts their number from `budget`. Returns
  // whether the queue itself was deleted.
  bool remove_within_budget(std::size_t& budget, QueueRecord& queue, Changes& changes);
  // Removes as many of the exchange's bindings as one command may delete.
  void remove_some_bindings(Exchange& exchange, Changes& changes);
  void remove_queues(const QueueFilter& matches, Changes& changes);
  // Removes as many matching queues as one command may delete. Returns how many more objects the command may delete.
  std::size_t remove_some_queues(const QueueFilter& matches, Changes& changes);
  // Removes as many of the vhost's objects as one command may delete, except the predeclared exchanges. Returns false
  // without any change if one command can remove the whole vhost.
  bool remove_part_of_vhost(VhostId vhost, Changes& changes);
  void remove_transient_exchanges(Changes& changes);
  void remove_vhost(VhostId vhost, Changes& changes);
  // Deletes the auto-delete exchanges that have lost their last binding since the last call, and those that lose their
  // last binding as a result.
  void delete_unused(Changes& changes);
  // Forgets the exchanges that delete_unused() would delete, so that they stay.
  void keep_unused() { unused_.clear(); }

 private:
  // The objects of one vhost, by name.
  struct Names {
    VhostId vhost;
    HashIndex<Exchange*> exchanges;
    HashIndex<QueueRecord*> queues;
    HashIndex<QueueRecord*> hidden;   // hidden partitions and delayed queues, by id
    std::size_t footprint_bytes = 0;  // memory of these objects and their bindings
  };
  struct ExclusiveOwner {
    SessionRef session;
    IntrusiveList<QueueRecord, &QueueRecord::exclusive_links> queues;
  };

  Names* names_of(VhostId vhost) const;
  Names& add_names(VhostId vhost);
  void remove_all(const std::vector<Exchange*>& exchanges, Changes& changes);
  ExclusiveOwner* exclusive_owner(const SessionRef& session) const;
  void add_exclusive(QueueRecord& queue);
  void remove_exclusive(QueueRecord& queue);

  HashIndex<std::unique_ptr<Names>> names_;         // the name indexes of each vhost, by vhost id
  HashIndex<std::unique_ptr<Exchange>> exchanges_;  // all exchanges, by id
  HashIndex<std::unique_ptr<QueueRecord>> queues_;  // all queues, by id
  HashIndex<std::unique_ptr<Binding>> bindings_;    // all bindings, hashed by all their fields
  HashIndex<std::unique_ptr<ExclusiveOwner>> exclusive_owners_;
  std::map<NodeId, std::size_t> queue_counts_;  // the number of queues that each node owns; a missing entry means zero
  std::set<QueueId> partitioned_;
  std::size_t hidden_count_ = 0;
  std::vector<Exchange*> unused_;  // auto-delete exchanges that have lost their last binding
};

}  // namespace warren::broker
