// The state of a link as operators see it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "shovel/plan.hpp"

namespace warren::shovel {

enum class LinkState : std::uint8_t { starting, running, blocked, terminated };

// The state of a link as shown to operators. Never contains a password.
struct LinkStatus {
  const Plan& plan;
  bool is_here = false;  // this node runs the link, or knows why no node does
  LinkState state = LinkState::starting;
  std::string reason = {};  // why messages are not moving; empty if they are
  WallSeconds changed_at = 0;
  std::size_t source = 0;       // the index of the source URI in use
  std::size_t destination = 0;  // the index of the destination URI in use
  std::uint64_t forwarded = 0;  // messages confirmed since the link started on this node
  // Messages that the destination's exchange dropped as unroutable; not part of `forwarded`.
  std::uint64_t unroutable = 0;
  std::uint64_t pending = 0;  // messages received but not yet confirmed
  std::uint64_t failures = 0;
  std::string local_connection = {};  // the name of the connection to a local destination; empty unless the link runs
};

// The migration progress of one queue.
struct MigratedQueue {
  std::uint64_t left = 0;         // messages ready at the source
  std::uint64_t held = 0;         // messages received but not yet confirmed
  std::uint64_t moved = 0;        // messages moved since the link started on this node
  std::uint32_t consumers = 0;    // consumers at the source, excluding the link
  bool is_counted = false;        // the queue has been counted since the last restart
  bool waits_for_room = false;    // the migration waits until the destination queue, which has a length limit, is empty
  bool waits_for_expiry = false;  // the source dead-letters its messages when they expire, so they stay there
  bool is_absent = false;         // the source has no such queue
  std::string reason;             // why messages remain at the source
};

std::uint64_t hash_of(const LinkKey& key);
// Returns the link's id, as 16 hexadecimal digits.
std::string id_of(const LinkKey& key);
// Returns a phrase such as "Shovel 's' in vhost '/'".
std::string subject_of(const LinkKey& key);

}  // namespace warren::shovel
