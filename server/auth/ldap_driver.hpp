// The `ldap` backend: a pool of threads, each with one connection to the LDAP server.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <vector>

#include "server/auth/backend_driver.hpp"
#include "server/auth/backend_tls.hpp"

namespace warren::server {

// Runs LDAP requests on a pool of threads, which grows when all threads are busy. Requires: the constructor's
// references outlive it.
class LdapDriver final : public BackendDriver {
 public:
  // Throws std::runtime_error if the library or a file cannot be used.
  LdapDriver(boost::asio::io_context& context, const LdapSettings& settings);
  // Interrupts the requests in progress.
  ~LdapDriver() override;

  auth::BackendQueue::Limits queue_limits() const override { return {settings_.connections_max, settings_.timeout_ms}; }
  // Answers queries that need no LDAP server: many only compare names, and the default ones are constant.
  std::optional<access::BackendReply> answer_at_once(const access::BackendRequest& request) override;
  void ask(auth::BackendQueue::JobPtr job, ReplyHandler done) override;

 private:
  class Worker;

  boost::asio::io_context& context_;
  const LdapSettings& settings_;
  BackendTls tls_;
  int stop_ = -1;  // an eventfd that interrupts the workers' blocking calls when it is signaled
  // The server that new connections try first: the one after the last to fail.
  std::atomic<std::size_t> first_server_ = 0;
  std::vector<std::unique_ptr<Worker>> workers_;
  // The idle workers. The last one worked most recently, so its connection is still open.
  std::vector<Worker*> idle_;
};

}  // namespace warren::server
