// The commands of NodeAdmin that need a slow password hash.
#include <boost/asio/post.hpp>
#include <optional>
#include <string>
#include <utility>

#include "server/admin/node_admin.hpp"
#include "server/auth/password_hasher.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

manage::AdminError hasher_is_busy() {
  return {"too many passwords are waiting to be hashed; try again", manage::kTemporary, "busy", {}};
}

}  // namespace

void NodeAdmin::propose_with_slow_hash(std::uint64_t request, broker::Command command) {
  const std::string fast_hash = *fast_hash_in(command);
  passwords_.make_slow(fast_hash, [this, request, command](std::optional<std::string> hash) {
    boost::asio::post(threads_.front()->context(), [this, request, changed = command, hash]() mutable {
      // An import counts every reply of another type as a success.
      if (!hash) return reply(request, broker::ClientError{amqp::ReplyCode::resource_error, hasher_is_busy().message});
      *fast_hash_in(changed) = *hash;
      propose(request, std::move(changed));
    });
  });
}

}  // namespace warren::server
