#include "server/auth/external_backends.hpp"

#include <fmt/core.h>
#include <pthread.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "base/exception_guard.hpp"
#include "manage/secret/random.hpp"
#include "server/admin/request_failure.hpp"
#include "server/auth/ldap_driver.hpp"
#include "server/auth/sealing.hpp"
#include "server/auth/service_driver.hpp"
#include "server/auth/token_driver.hpp"
#include "server/clocks.hpp"
#include "server/event_loop.hpp"
#include "server/log.hpp"

namespace warren::server {

using access::Backend;
using access::BackendReply;

namespace {

constexpr std::size_t kRequestKeyBytes = 32;
// A document is the provider's metadata, its keys, or its tokens.
constexpr std::size_t kProviderDocumentBytesMax = 1 << 20;

}  // namespace

ExternalBackends::ExternalBackends(LoginSettings settings, const access::LoginRules& rules)
    : settings_(std::move(settings)), request_key_(manage::random_bytes(kRequestKeyBytes)), cache_(settings_.cache) {
  if (rules.uses(Backend::oauth2)) {
    provider_client_.emplace(context_, HttpClient::Limits{.body_bytes = kProviderDocumentBytesMax}, settings_.oauth.tls,
                             "auth_oauth2.https");
    const auto on_download = [this](const std::string& error) { set_last_error(slot_of(Backend::oauth2), error); };
    add_slot(Backend::oauth2, std::make_unique<TokenDriver>(context_, settings_.oauth, *provider_client_, on_download));
    if (settings_.sign_on.is_enabled) sign_on_.emplace(settings_, *provider_client_);
  }
  if (rules.uses(Backend::http)) add_slot(Backend::http, std::make_unique<ServiceDriver>(context_, settings_.http));
  if (rules.uses(Backend::ldap)) add_slot(Backend::ldap, std::make_unique<LdapDriver>(context_, settings_.ldap));
}

ExternalBackends::~ExternalBackends() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
}

void ExternalBackends::add_slot(Backend backend, std::unique_ptr<BackendDriver> driver) {
  slots_[static_cast<std::size_t>(backend)].emplace(std::move(driver), context_).status.name = name_of(backend);
}

void ExternalBackends::start() {
  thread_ = std::thread([this] {
    pthread_setname_np(pthread_self(), "logins");
    run_client_loop(context_, "request to an authentication backend");
  });
}

void ExternalBackends::ask(access::BackendRequest request, auth::Asker asker) {
  boost::asio::post(context_, [this, request = std::move(request), asker = std::move(asker)]() mutable {
    route(std::move(request), std::move(asker));
  });
}

void ExternalBackends::sign_on(SignOnRequest request, SignOnHandler done) {
  boost::asio::post(context_, [this, request = std::move(request), done = std::move(done)] {
    guard_exceptions(
        [&] { sign_on_->run(request, done); },
        [&](std::string_view description) {
          done(manage::error_response(500, "internal_server_error", failure_by_exception(description).message));
        });
  });
}

std::vector<manage::BackendStatus> ExternalBackends::status() const {
  const std::lock_guard lock(mutex_);
  std::vector<manage::BackendStatus> all;
  for (const std::optional<BackendSlot>& slot : slots_)
    if (slot) all.push_back(slot->status);
  return all;
}

void ExternalBackends::route(access::BackendRequest request, auth::Asker asker) {
  if (asker.has_left && asker.has_left()) return;
  BackendSlot& slot = slot_of(request.to.backend);
  std::optional<BackendReply> reply;
  guard_exceptions([&] { reply = slot.driver->answer_at_once(request); },
                   [&](std::string_view description) { reply = reply_after_exception(description); });
  if (reply) {
    count(slot, *reply, 0);
    return asker.on_reply(std::make_shared<BackendReply>(*std::move(reply)));
  }
  const Instant now = read_instant();
  const auth::RequestKey key = auth::key_of(request, request_key_);
  if (access::BackendReplyPtr cached = cache_.find(key, now)) {
    asker.on_reply(std::move(cached));
    const std::lock_guard lock(mutex_);
    ++slot.status.cache_hits;
    return;
  }
  slot.queue.add(key, std::move(request), std::move(asker), slot.is_unresponsive, now);
  advance(slot);
}

void ExternalBackends::advance(BackendSlot& slot) {
  const Instant now = read_instant();
  slot.queue.tick(now);
  while (const auth::BackendQueue::JobPtr job = slot.queue.start_next(now)) {
    const auto done = [this, &slot, job, now](BackendReply reply) { on_job_done(slot, *job, std::move(reply), now); };
    guard_exceptions([&] { slot.driver->ask(job, done); },
                     [&](std::string_view description) {
                       boost::asio::post(context_, std::bind_front(done, reply_after_exception(description)));
                     });
  }
  if (slot.queue.deadline() < slot.timer_at) {
    slot.timer_at = slot.queue.deadline();
    slot.timer.expires_at(std::chrono::steady_clock::time_point(std::chrono::milliseconds(slot.timer_at)));
    slot.timer.async_wait([this, &slot](boost::system::error_code error) {
      if (error) return;
      slot.timer_at = kNever;
      advance(slot);
    });
  }
  const std::lock_guard lock(mutex_);
  slot.status.waiting = slot.queue.size();
  slot.status.dropped = slot.queue.dropped();
}

void ExternalBackends::on_job_done(BackendSlot& slot, auth::BackendQueue::Job& job, BackendReply reply,
                                   Instant started) {
  const Instant now = read_instant();
  count(slot, reply, now - started);
  // Any client can cause a prompt error, which therefore must not let the next login skip this backend.
  constexpr Instant kUnresponsiveAfter_ms = 500;
  slot.is_unresponsive = reply.status == BackendReply::Status::failed && now - job.asked_at >= kUnresponsiveAfter_ms;
  // The driver for tokens reports its downloads instead, because a token with a known key says nothing of the provider.
  if (job.request.to.backend != Backend::oauth2) update_health(slot, job.request, reply, now);
  const access::BackendReplyPtr shared = std::make_shared<BackendReply>(std::move(reply));
  if (job.request.to.is_cached && !job.request.is_explained) cache_.add(job.key, shared, now);
  slot.queue.finish(job, shared);
  advance(slot);
}

void ExternalBackends::count(BackendSlot& slot, const BackendReply& reply, Instant time_ms) {
  const std::lock_guard lock(mutex_);
  manage::BackendStatus& status = slot.status;
  ++(reply.status == BackendReply::Status::granted   ? status.granted
     : reply.status == BackendReply::Status::refused ? status.refused
                                                     : status.failed);
  status.time_ms += static_cast<std::uint64_t>(time_ms);
}

// Each kind of request has its own URL or query, so authentication can succeed while every vhost check fails. But some
// kinds are rare, and the error of a past outage must not remain until the next request of that kind.
void ExternalBackends::update_health(BackendSlot& slot, const access::BackendRequest& request,
                                     const BackendReply& reply, Instant now) {
  constexpr Instant kErrorOutlastsOtherKinds_ms = 60'000;
  const auto* asked = std::get_if<access::AccessQuestion>(&request.question);
  const auto resource = asked == nullptr ? std::nullopt : std::optional(asked->question.resource);
  if (reply.status == BackendReply::Status::failed) {
    slot.failed_resource = resource;
    slot.failed_at = now;
    set_last_error(slot, reply.reason);
  } else if (resource == slot.failed_resource || now >= slot.failed_at + kErrorOutlastsOtherKinds_ms) {
    set_last_error(slot, {});
  }
}

void ExternalBackends::set_last_error(BackendSlot& slot, const std::string& error) {
  const std::string& name = slot.status.name;
  if (error.empty() != slot.status.last_error.empty())
    log(error.empty() ? LogLine(fmt::format("authentication backend {} has recovered", name), LogLevel::info,
                                LogCategory::connection)
                      : LogLine(fmt::format("authentication backend {} is failing: {}", name, error), LogLevel::error,
                                LogCategory::connection));
  const std::lock_guard lock(mutex_);
  slot.status.last_error = error;
}

}  // namespace warren::server
