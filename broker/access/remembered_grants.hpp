// The accesses that a remote backend has recently granted to one connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/hash_index.hpp"
#include "base/time.hpp"
#include "broker/access/access.hpp"

namespace warren::access {

// A cache of grants. A grant that is in use is refreshed in the second half of its lifetime, so a busy client never
// waits for the backend and does not notice a short outage. Requires: `now` never decreases.
class RememberedGrants {
 public:
  // How long the caller may rely on a result of use(). Together with kLifetime_ms, a grant lasts at most a minute.
  static constexpr Instant kUse_ms = 1000;
  static constexpr Instant kLifetime_ms = 60'000 - kUse_ms;
  static constexpr Instant kRefreshAfter_ms = 30'000;
  static constexpr Instant kRefreshRetry_ms = 5000;
  // The size limit of the cache. Beyond it, the least recently used grant is dropped.
  static constexpr std::size_t kBytesMax = 32 << 10;

  enum class Found : std::uint8_t {
    none,
    fresh,
    aging,  // the grant is still valid, but the caller must refresh it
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

  // Returns the matching grant, or null. `wanted` is an Access or a Question.
  Grant* find(const auto& wanted) const;

  broker::HashIndex<std::unique_ptr<Grant>> grants_;
  std::size_t bytes_ = 0;  // memory used by the questions of all grants
};

}  // namespace warren::access
