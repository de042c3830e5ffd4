// The state of a link as operators see it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "shovel/plan.hpp"

namespace warren::shovel {

enum class LinkState : std::uint8_t { starting, running, blocked, terminated };

// Has no password.
struct LinkStatus {
  const Plan& plan;
  bool is_here = false;  // this node runs it, or knows why none does
  LinkState state = LinkState::starting;
  std::string reason = {};  // why messages do not move; empty: they do
  WallSeconds changed_at = 0;
  std::size_t source = 0;        // index of the URI in use
  std::size_t destination = 0;   // likewise
  std::uint64_t forwarded = 0;   // confirmed since the link has started on this node
  std::uint64_t unroutable = 0;  // dropped by the destination's exchange in that time; not part of `forwarded`
  std::uint64_t pending = 0;     // received, and not confirmed yet
  std::uint64_t failures = 0;
  std::string local_connection = {};  // the name of its connection to a local destination; empty: it does not run
};

// One queue of a migration.
struct MigratedQueue {
  std::uint64_t left = 0;         // ready at the source
  std::uint64_t held = 0;         // received, and not confirmed yet
  std::uint64_t moved = 0;        // since the link has started on this node
  std::uint32_t consumers = 0;    // at the source, without the link
  bool is_counted = false;        // since the last restart
  bool waits_for_room = false;    // until the destination, which has a length limit, is empty
  bool waits_for_expiry = false;  // the source dead-letters its messages when they expire, so they stay there
  bool is_absent = false;         // the source has no such queue
  std::string reason;             // why messages stay
};

std::uint64_t hash_of(const LinkKey& key);
// Sixteen hexadecimal digits.
std::string id_of(const LinkKey& key);
// "Shovel 's' in vhost '/'"
std::string subject_of(const LinkKey& key);

}  // namespace warren::shovel
