#include "server/auth/ldap_driver.hpp"

#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <utility>

#include "server/auth/ldap_connection.hpp"
#include "server/clocks.hpp"

namespace warren::server {

using access::BackendReply;

namespace {

// Finds out whether a request needs the directory.
struct AbsentDirectory final : auth::Directory {
  Answer<Done> bind(const std::string&, const Secret&, bool) override { return BackendReply::failure({}); }
  Answer<std::vector<Entry>> search(const Search&) override { return BackendReply::failure({}); }
};

}  // namespace

class LdapDriver::Worker {
 public:
  explicit Worker(LdapDriver& driver) : driver_(driver), thread_([this] { run(); }) {}
  ~Worker() {
    {
      const std::lock_guard lock(mutex_);
      is_stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
  }

  // Calls `done` on the worker's thread. Requires: it has called that of the previous job.
  void start(auth::BackendQueue::JobPtr job, ReplyHandler done) {
    const std::lock_guard lock(mutex_);
    job_ = std::move(job);
    done_ = std::move(done);
    wake_.notify_one();
  }

 private:
  void run() {
    constexpr Instant kLongestWait_ms = 86'400'000;
    const std::chrono::milliseconds idle_timeout(std::min(driver_.settings_.idle_timeout_ms, kLongestWait_ms));
    pthread_setname_np(pthread_self(), "ldap");
    while (true) {
      std::unique_lock lock(mutex_);
      const auto has_work = [this] { return is_stopping_ || job_ != nullptr; };
      if (!wake_.wait_for(lock, idle_timeout, has_work)) connection_.reset();
      wake_.wait(lock, has_work);
      if (is_stopping_) return;
      const auth::BackendQueue::JobPtr job = std::exchange(job_, nullptr);
      const ReplyHandler done = std::exchange(done_, nullptr);
      lock.unlock();
      BackendReply reply;
      guard_exceptions([&] { reply = answer(job->request); },
                       [&](std::string_view description) {
                         connection_.reset();
                         reply = reply_after_exception(description);
                       });
      done(std::move(reply));
    }
  }

  // Tries the open connection, which the server may have closed meanwhile, and then each server. Each attempt gets a
  // share of the remaining time, so that an unresponsive server leaves some for the next one.
  BackendReply answer(const access::BackendRequest& request) {
    const LdapSettings& settings = driver_.settings_;
    const Instant deadline = read_instant() + settings.timeout_ms;
    const std::size_t count = settings.servers.size();
    const std::size_t first = connection_ ? server_ : driver_.first_server_.load();
    auth::Trace trace(request.is_explained);
    BackendReply reply;
    for (std::size_t tried = 0; tried < count;) {
      const bool is_new = connection_ == nullptr;
      server_ = (first + tried) % count;
      if (is_new)
        connection_ =
            std::make_unique<LdapConnection>(settings.servers[server_], settings, driver_.tls_, driver_.stop_);
      const Instant until = read_instant() + (deadline - read_instant()) / static_cast<Instant>(count - tried);
      connection_->begin_request(until, trace);
      reply = auth::ask_directory(request, settings.rules, *connection_, trace);
      if (!connection_->is_broken()) break;
      connection_.reset();
      if (is_new || read_instant() >= until) driver_.first_server_ = (first + ++tried) % count;
      if (tried < count) trace.add("{}", reply.reason);
    }
    reply.steps = trace.take();
    return reply;
  }

  LdapDriver& driver_;
  std::unique_ptr<LdapConnection> connection_;  // null: none is open. Only the worker's thread uses these two
  std::size_t server_ = 0;                      // of the connection
  std::mutex mutex_;
  std::condition_variable wake_;
  auth::BackendQueue::JobPtr job_;  // null: none waits for the thread
  ReplyHandler done_;
  bool is_stopping_ = false;
  std::thread thread_;  // last, because it uses the other members
};

LdapDriver::LdapDriver(boost::asio::io_context& context, const LdapSettings& settings)
    : context_(context), settings_(settings), tls_(settings.tls, "auth_ldap.ssl_options") {
  if (const std::string error = load_ldap_library(); !error.empty()) throw std::runtime_error(error);
  stop_ = ::eventfd(0, EFD_CLOEXEC);
  if (stop_ < 0) throw std::system_error(errno, std::system_category(), "eventfd");
}

LdapDriver::~LdapDriver() {
  ::eventfd_write(stop_, 1);
  workers_.clear();
  ::close(stop_);
}

std::optional<BackendReply> LdapDriver::answer_at_once(const access::BackendRequest& request) {
  AbsentDirectory none;
  auth::Trace trace(request.is_explained);
  BackendReply reply = auth::ask_directory(request, settings_.rules, none, trace);
  if (reply.status == BackendReply::Status::failed) return std::nullopt;
  reply.steps = trace.take();
  return reply;
}

void LdapDriver::ask(auth::BackendQueue::JobPtr job, ReplyHandler done) {
  if (idle_.empty()) idle_.push_back(workers_.emplace_back(std::make_unique<Worker>(*this)).get());
  Worker* worker = idle_.back();
  idle_.pop_back();
  worker->start(std::move(job), [this, worker, done = std::move(done)](BackendReply reply) {
    boost::asio::post(context_, [this, worker, done, reply = std::move(reply)]() mutable {
      idle_.push_back(worker);
      done(std::move(reply));
    });
  });
}

}  // namespace warren::server
