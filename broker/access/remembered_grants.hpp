// The accesses that a remote backend has recently granted to one connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/hash_index.hpp"
#include "base/time.hpp"
#include "broker/access/access.hpp"

namespace warren::access {

// A grant that is in use is asked for again in the second half of its life. So a busy client never waits for that, and
// does not notice a short outage of the backend. Requires: `now` never decreases.
class RememberedGrants {
 public:
  // A holder may rely on the result of use() for kUse_ms, so a grant counts for a minute at most.
  static constexpr Instant kUse_ms = 1000;
  static constexpr Instant kLifetime_ms = 60'000 - kUse_ms;
  static constexpr Instant kRefreshAfter_ms = 30'000;
  static constexpr Instant kRefreshRetry_ms = 5000;
  // Beyond it, the grant that was used least recently is dropped.
  static constexpr std::size_t kBytesMax = 32 << 10;

  enum class Found : std::uint8_t {
    none,
    fresh,
    aging,  // it still counts, and the caller must ask for it again
  };

  Found use(const Access& access, Instant now);
  void add(const Question& question, Instant now);
  void remove(const Question& question);

 private:
  struct Grant {
    Question question;
    Instant ends_at;
    Instant refresh_at;
    Instant used_at;
  };

  // `wanted`: an Access or a Question.
  Grant* find(const auto& wanted) const;

  broker::HashIndex<std::unique_ptr<Grant>> grants_;
  std::size_t bytes_ = 0;  // the footprint of their questions
};

}  // namespace warren::access
