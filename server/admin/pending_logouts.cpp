#include "server/admin/pending_logouts.hpp"

#include <chrono>
#include <cstdint>

#include "server/admin/node_admin.hpp"
#include "server/clocks.hpp"

namespace warren::server {

void PendingLogouts::add(std::string user, WallSeconds end_s) {
  logins_.emplace(std::move(user), end_s);
  if (!std::exchange(is_retrying_, true)) retry_later();
}

void PendingLogouts::retry_later() {
  timer_.expires_after(std::chrono::seconds(1));
  timer_.async_wait([this](boost::system::error_code cancelled) {
    if (!cancelled) retry();
  });
}

// One proposal at a time, because during an outage each of them fails.
void PendingLogouts::retry() {
  std::erase_if(logins_, [this, now_s = read_clocks().wall_s](const auto& login) {
    const broker::UserDefinition* user = admin_.catalog().find_user(login.first);
    return login.second <= now_s || (user == nullptr && admin_.app_running()) ||
           (user != nullptr && user->has_ended_login(static_cast<std::uint64_t>(login.second)));
  });
  is_retrying_ = !logins_.empty();
  if (!is_retrying_) return;
  if (!admin_.app_running()) return retry_later();
  const auto& [user, end_s] = *logins_.begin();
  admin_.run(manage::ChangeCatalog{broker::EndLogin{user, static_cast<std::uint64_t>(end_s)}},
             access::Principal::of_operator(), [this](const manage::NodeReply&) { retry_later(); });
}

}  // namespace warren::server
