// The authentication thread, which queries the external backends so that no shard waits for them.
#pragma once

#include <array>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "auth/answer_cache.hpp"
#include "broker/access/login.hpp"
#include "manage/protocol/status.hpp"
#include "server/auth/backend_driver.hpp"
#include "server/auth/sign_on.hpp"

namespace warren::server {

// Queries the external backends on the authentication thread. Public functions are callable from any thread. Handlers
// run on the authentication thread, unless this object is destroyed first.
class ExternalBackends {
 public:
  // Sends nothing before start(), so the backends need not be up. Throws std::runtime_error if a file or a library
  // cannot be used.
  ExternalBackends(LoginSettings settings, const access::LoginRules& rules);
  ~ExternalBackends();

  void start();
  // Queues a request for its backend; `asker` receives the reply. Requires: the rules include the request's backend.
  void ask(access::BackendRequest request, auth::Asker asker);
  // Runs one step of a single sign-on. Requires: single sign-on is enabled.
  void sign_on(SignOnRequest request, SignOnHandler done);
  std::vector<manage::BackendStatus> status() const;

 private:
  struct BackendSlot {
    BackendSlot(std::unique_ptr<BackendDriver> own, boost::asio::io_context& context)
        : driver(std::move(own)), queue(driver->queue_limits()), timer(context) {}

    const std::unique_ptr<BackendDriver> driver;
    auth::BackendQueue queue;
    boost::asio::steady_timer timer;
    Instant timer_at = kNever;
    // The backend's reported status. Only the authentication thread changes it, under mutex_.
    manage::BackendStatus status;
    // The request that caused status.last_error: its resource (nullopt for authentication), and when it failed.
    std::optional<access::Resource> failed_resource;
    Instant failed_at = 0;
    bool is_unresponsive = false;  // the last request failed after a long wait
  };

  void add_slot(access::Backend backend, std::unique_ptr<BackendDriver> driver);
  BackendSlot& slot_of(access::Backend backend) { return *slots_[static_cast<std::size_t>(backend)]; }
  void route(access::BackendRequest request, auth::Asker asker);
  // Starts the backend's queued jobs that may run now, and sets its timer.
  void advance(BackendSlot& slot);
  void on_job_done(BackendSlot& slot, auth::BackendQueue::Job& job, access::BackendReply reply, Instant started);
  void count(BackendSlot& slot, const access::BackendReply& reply, Instant time_ms);
  void update_health(BackendSlot& slot, const access::BackendRequest& request, const access::BackendReply& reply,
                     Instant now);
  // Records the backend's error, and logs it if it has changed. An empty error means that the backend has answered.
  void set_last_error(BackendSlot& slot, const std::string& error);

  const LoginSettings settings_;
  boost::asio::io_context context_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{context_.get_executor()};
  const Secret request_key_;  // the random HMAC key with which auth::key_of() hashes requests
  auth::AnswerCache cache_;
  // The HTTP client for the OAuth 2 provider; nullopt unless tokens are accepted.
  std::optional<HttpClient> provider_client_;
  std::optional<SignOn> sign_on_;
  // The state of each backend; nullopt for backends that are not in use.
  std::array<std::optional<BackendSlot>, access::kBackends> slots_;
  mutable std::mutex mutex_;
  std::thread thread_;
};

}  // namespace warren::server
