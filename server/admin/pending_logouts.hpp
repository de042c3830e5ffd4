// Keeps the logouts from the management UI that the cluster has not committed yet, as during an outage.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <set>
#include <string>
#include <utility>

#include "base/time.hpp"

namespace warren::server {

class NodeAdmin;

// Tracks uncommitted logouts. This node rejects their cookies at once, and keeps proposing each logout until the
// catalog records it, so that the other nodes reject them too. A user has at most one login per second, and each entry
// is kept only until the login would expire. Runs on the NodeAdmin's thread.
class PendingLogouts {
 public:
  // Requires: the arguments outlive this object.
  PendingLogouts(NodeAdmin& admin, boost::asio::io_context& context) : admin_(admin), timer_(context) {}

  // Records a logout. `end_s` is the login's expiry time, which identifies the login.
  void add(std::string user, WallSeconds end_s);
  bool contains(const std::string& user, WallSeconds end_s) const { return logins_.contains({user, end_s}); }

 private:
  void retry_later();
  void retry();

  NodeAdmin& admin_;
  std::set<std::pair<std::string, WallSeconds>> logins_;
  boost::asio::steady_timer timer_;
  bool is_retrying_ = false;  // the timer runs, or a proposal is unanswered
};

}  // namespace warren::server
