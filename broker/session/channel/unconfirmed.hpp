// The unconfirmed publishes of one channel, by sequence number (docs/conformance.md, 8.4).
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
  std::uint32_t publishes = 1;  // that it covers and no frame before it
};

// Counts for each publish the queues that have not answered. Complete publishes below the oldest open one are confirmed
// with few frames, later ones one by one. Confirms do not name their queue: if a node is lost before it confirms, the
// whole publish counts as rejected, which is safe.
class UnconfirmedPublishes {
 public:
  // Adds a publish to `queues` queues; with 0 it is complete at once. `rejected`: the publish also has an unavailable
  // queue. Returns its sequence number, from 1.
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

  // The last publish went to queues on another node.
  void expect_from(NodeId node);
  // The last publish is numbered for all its queues. It is answered whichever node is lost.
  void expect_from_resender() { entries_[entries_.size() - 1].is_numbered = true; }
  // After an owner change, `to` may confirm publishes to `from` (none: all open ones). The loss of either rejects them.
  void move_to_owner(NodeId from, NodeId to);
  // The node answers no more: rejects its open publishes.
  void reject_from_node(NodeId node);
  // Rejects the open publishes that the node got only by move_to_owner().
  void reject_moved_to(NodeId node);

  // One queue confirmed or rejected the publishes first..last. Ignores publishes that are not open, for example because
  // reject_from_node() has completed them.
  void on_confirm(std::uint64_t first, std::uint64_t last, bool rejected);

  // Publishes that still wait for a queue.
  std::size_t open() const { return open_; }
  bool has_changed() const { return changed_; }
  bool has_rejected() const { return any_rejected_; }

  // Appends the confirms that can be sent now, and removes them.
  void flush(std::vector<ConfirmFrame>& frames);

 private:
  enum class State : std::uint8_t { open, complete, sent };
  struct Entry {
    std::uint32_t pending_queues;
    State state;
    bool rejected;
    bool is_numbered = false;
  };

  // A range of publishes that one node has to confirm, or had to while they were open.
  struct NodePublishes {
    NodeId node;  // none: the node is lost
    std::uint64_t first;
    std::uint64_t last;
    bool is_moved = false;
  };

  void reject_from_node(NodePublishes& range);
  void complete(Entry& entry, std::uint64_t number);
  void flush_prefix(std::vector<ConfirmFrame>& frames);
  void flush_beyond(std::vector<ConfirmFrame>& frames);

  Ring<Entry> entries_;
  Ring<NodePublishes> ranges_;         // empty while all queues are on this node
  std::uint64_t first_ = 1;            // sequence number of entries_[0]
  std::uint64_t completed_first_ = 0;  // lowest number completed since the last flush; 0: none
  std::uint64_t completed_last_ = 0;   // highest
  std::size_t open_ = 0;
  bool changed_ = false;
  bool any_rejected_ = false;
};

}  // namespace warren::broker::session
