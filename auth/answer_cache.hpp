// The recent answers of remote backends on one node: the backend `cache` of auth_backends.
#pragma once

#include <cstddef>
#include <deque>
#include <map>

#include "auth/request_key.hpp"
#include "base/time.hpp"
#include "broker/access/backend_request.hpp"

namespace warren::auth {

// The keys auth_cache.* of rabbitmq.conf.
struct CacheRules {
  Instant lifetime_ms = 15'000;
  bool keeps_refusals = false;
};

// Never keeps a failure. Beyond its limit it drops the oldest answers. Requires: `now` never decreases.
class AnswerCache {
 public:
  static constexpr std::size_t kBytesMax = 8 << 20;

  explicit AnswerCache(CacheRules rules) : rules_(rules) {}

  // Null: the backend must be asked.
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
  std::deque<Age> ages_;   // one for each reply, the oldest first
  std::size_t bytes_ = 0;  // the sum of theirs
};

}  // namespace warren::auth
