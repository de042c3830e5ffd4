#include "broker/access/remembered_grants.hpp"

#include "base/table_hash.hpp"

namespace warren::access {
namespace {

// A publish to a topic exchange looks its key up, so the hash has only the text in which most questions differ.
// kBytesMax bounds the collisions that a client can cause.
std::uint64_t hash_of_question(const auto& one) {
  return table_hash(one.resource == Resource::topic ? one.routing_key : one.name);
}

}  // namespace

RememberedGrants::Grant* RememberedGrants::find(const auto& wanted) const {
  return grants_.find(hash_of_question(wanted), [&wanted](const Grant& grant) {
    const Question& known = grant.question;
    return known.resource == wanted.resource && known.permission == wanted.permission &&
           known.routing_key == wanted.routing_key && known.name == wanted.name && known.vhost == wanted.vhost;
  });
}

RememberedGrants::Found RememberedGrants::use(const Access& access, Instant now) {
  Grant* grant = find(access);
  if (grant == nullptr || grant->ends_at <= now) return Found::none;
  grant->used_at = now;
  if (now < grant->refresh_at) return Found::fresh;
  grant->refresh_at = now + kRefreshRetry_ms;
  return Found::aging;
}

void RememberedGrants::add(const Question& question, Instant now) {
  remove(question);
  bytes_ += question.footprint_bytes();
  while (bytes_ > kBytesMax && !grants_.empty()) {
    const Grant* least_recent = nullptr;
    grants_.for_each([&least_recent](const Grant& one) {
      if (least_recent == nullptr || one.used_at < least_recent->used_at) least_recent = &one;
    });
    remove(least_recent->question);
  }
  grants_.insert(hash_of_question(question),
                 std::make_unique<Grant>(Grant{question, now + kLifetime_ms, now + kRefreshAfter_ms, now}));
}

void RememberedGrants::remove(const Question& question) {
  const Grant* grant = find(question);
  if (grant == nullptr) return;
  bytes_ -= grant->question.footprint_bytes();
  grants_.erase(hash_of_question(question), *grant);
}

}  // namespace warren::access
