// Caches the recent answers of remote auth backends on one node. Implements the `cache` backend of auth_backends.
#pragma once

#include <cstddef>
#include <deque>
#include <map>

#include "auth/request_key.hpp"
#include "base/time.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

// The auth_cache.* settings of rabbitmq.conf.
struct CacheRules {
  Instant lifetime_ms = 15'000;
  bool keeps_refusals = false;
};

// Caches the replies of auth backends, except failures. Above kBytesMax, the oldest replies are evicted. Requires:
// `now` never decreases.
class AnswerCache {
 public:
  static constexpr std::size_t kBytesMax = 8 << 20;

  explicit AnswerCache(CacheRules rules) : rules_(rules) {}

  // Returns the cached reply, or null if the backend must be asked.
  access::BackendReplyPtr find(const RequestKey& key, Instant now);
  void add(const RequestKey& key, access::BackendReplyPtr reply, Instant now);

 private:
  struct Age {
    RequestKey key;
    Instant ends_at;
    std::size_t bytes;
  };

  void drop_old(Instant now);

  CacheRules rules_;
  std::map<RequestKey, access::BackendReplyPtr> replies_;
  std::deque<Age> ages_;   // one entry for each cached reply, oldest first
  std::size_t bytes_ = 0;  // the total size of the entries in `ages_`
};

}  // namespace warren::auth
