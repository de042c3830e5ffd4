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
  std::uint32_t publishes = 1;  // number of publishes that this frame is the first to cover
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

  // Records that the last publish went to queues on another node. The publish is rejected if that node is lost before
  // it is complete.
  void expect_from(NodeId node) { expect_from(node, first_ + entries_.size() - 1); }
  // Records that the last publish is numbered for all its queues, so that the resender answers it whichever node is
  // lost.
  void expect_from_resender() { entries_[entries_.size() - 1].is_numbered = true; }
  // Adds queues to an earlier publish. Returns false if the publish is no longer open. Otherwise expect_from() must
  // follow for their nodes, unless `are_numbered`.
  bool add_queues(std::uint64_t number, std::uint32_t queues, bool rejected, bool are_numbered);
  void expect_from(NodeId node, std::uint64_t number);
  // Called when a queue has moved, and its former owner forwards the publishes that were on their way. So the open
  // publishes to `from` now depend on `to` as well, and the loss of either node rejects them. `from` is none if the
  // former owner is this node, whose publishes have no ranges; then all open ones are affected.
  void move_to_owner(NodeId from, NodeId to);
  // Rejects the open publishes that depend on a node that will no longer answer.
  void reject_from_node(NodeId node);
  // Rejects the open publishes that depend on the node only because of move_to_owner().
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

  // The publishes first..last, which may depend on one node. A range may cover too many, which at worst nacks a publish
  // without need.
  struct NodePublishes {
    NodeId node;  // none: the node is lost
    std::uint64_t first;
    std::uint64_t last;
    bool is_moved = false;  // the range was added by move_to_owner()
  };

  void reject_from_node(NodePublishes& range);
  void complete(Entry& entry, std::uint64_t number);
  void flush_prefix(std::vector<ConfirmFrame>& frames);
  void flush_beyond(std::vector<ConfirmFrame>& frames);

  Ring<Entry> entries_;
  Ring<NodePublishes> ranges_;         // empty while all queues are on this node
  std::uint64_t first_ = 1;            // sequence number of entries_[0]
  std::uint64_t completed_first_ = 0;  // lowest number completed since the last flush; 0: none
  std::uint64_t completed_last_ = 0;   // highest number completed since the last flush
  std::size_t open_ = 0;
  bool changed_ = false;
  bool any_rejected_ = false;  // some publish has been rejected; never reset
};

}  // namespace warren::broker::session
