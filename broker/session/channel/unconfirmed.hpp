// The unconfirmed publishes of one channel, by sequence number.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"

namespace warren::broker::session {

// One basic.ack or basic.nack to send.
struct ConfirmFrame {
  std::uint64_t tag = 0;
  bool multiple = false;
  bool rejected = false;
  std::uint32_t publishes = 1;  // the number of publishes that this frame newly confirms or rejects
};

// A publish may go to several queues, and the client gets one answer when all of them have answered: a nack if any has
// rejected it. This class counts the missing answers of each publish, and turns complete publishes into frames.
//
// An ack with `multiple` covers all lower tags, so it can be used only below the oldest open publish. If 1, 2, 3 and 5
// are complete and 4 is open, the frames are "3, multiple" and "5".
//
// It also remembers which nodes owe answers, so that no publish waits for ever for a node that is lost. Confirms do not
// name their queue, so it is unknown whether that node had already answered. The whole publish then counts as rejected,
// which is safe: a nack does not promise that the message is absent. Numbered publishes are exempt, because they are
// sent to the next owner (docs/internals/failover.md).
class UnconfirmedPublishes {
 public:
  // Adds a publish that awaits answers from `queues` queues, and returns its sequence number, which counts from 1. With
  // 0 queues the publish is complete at once. `rejected`: it must be nacked, because another of its queues is
  // unavailable.
  std::uint64_t add(std::uint32_t queues, bool rejected = false) {
    entries_.push_back({queues, queues == 0 ? State::complete : State::open, rejected});
    if (queues == 0) {
      changed_ = true;
      any_rejected_ |= rejected;
    } else {
      ++open_;
    }
    return first_ + entries_.size() - 1;
  }

  // Records that the last publish went to queues on another node. The publish is rejected if that node is lost before
  // it is complete.
  void expect_from(NodeId node) { expect_from(node, first_ + entries_.size() - 1); }
  // Records that the last publish has a producer's sequence number for all its queues. The resender repeats such a
  // publish after a failover, so the loss of a node does not reject it.
  void expect_from_resender() { entries_[entries_.size() - 1].is_numbered = true; }
  // Adds queues to the earlier publish with sequence number `number`. Returns false if that publish is already
  // complete. Otherwise the caller must call expect_from() for the queues' nodes, unless `are_numbered` says that the
  // resender covers them.
  bool add_queues(std::uint64_t number, std::uint32_t queues, bool rejected, bool are_numbered);
  void expect_from(NodeId node, std::uint64_t number);
  // Makes the open publishes to node `from` depend on node `to` as well, so that the loss of either node rejects them.
  // Called when a queue has moved, and its former owner forwards the publishes in transit. If the former owner is this
  // node, `from` is none and all open publishes are affected.
  void move_to_owner(NodeId from, NodeId to);
  // Rejects the open publishes that depend on a node that will no longer answer.
  void reject_from_node(NodeId node);
  // Rejects the open publishes that a queue's former owner may have forwarded to this node (see move_to_owner()).
  void reject_moved_to(NodeId node);

  // Records that one queue confirmed or rejected the publishes first..last. Ignores publishes that are not open, for
  // example because reject_from_node() has completed them.
  void on_confirm(std::uint64_t first, std::uint64_t last, bool rejected);

  // The number of publishes that still wait for a queue.
  std::size_t open() const { return open_; }
  std::size_t heap_bytes() const { return entries_.heap_bytes() + ranges_.heap_bytes(); }
  // Frees the memory that is kept for later publishes.
  void shrink() {
    entries_.shrink();
    ranges_.shrink();
  }
  bool has_changed() const { return changed_; }
  bool has_rejected() const { return any_rejected_; }

  // Appends the confirms that can be sent now, and removes them.
  void flush(std::vector<ConfirmFrame>& frames);

 private:
  // open: a queue has not answered. complete: the frame is due. sent: the frame has left, but the entry stays until all
  // earlier ones are gone, because entries are found by their distance from the first.
  enum class State : std::uint8_t { open, complete, sent };
  struct Entry {
    std::uint32_t pending_queues;
    State state;
    bool rejected;
    bool is_numbered = false;
  };

  // A range of publishes, first..last, that may await confirms from one node. The range may cover too many, which at
  // worst nacks a publish without need.
  struct NodePublishes {
    NodeId node;  // the node that owes the confirms; none once that node is lost
    std::uint64_t first;
    std::uint64_t last;
    bool is_moved = false;  // the range was added by move_to_owner()
  };

  void reject_from_node(NodePublishes& range);
  void complete(Entry& entry, std::uint64_t number);
  void flush_prefix(std::vector<ConfirmFrame>& frames);
  void flush_beyond(std::vector<ConfirmFrame>& frames);

  Ring<Entry> entries_;
  Ring<NodePublishes> ranges_;         // the publishes that depend on other nodes; empty while all queues are local
  std::uint64_t first_ = 1;            // sequence number of entries_[0]
  std::uint64_t completed_first_ = 0;  // lowest number completed since the last flush; 0: none
  std::uint64_t completed_last_ = 0;   // highest number completed since the last flush
  std::size_t open_ = 0;
  bool changed_ = false;
  bool any_rejected_ = false;  // some publish has been rejected; never reset
};

}  // namespace warren::broker::session
