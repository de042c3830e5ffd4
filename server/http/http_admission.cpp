// Between its header and its body, a request of an HttpConnection passes the login and then the user's quota. So a
// client without a login holds no memory, and the listener may close its connection at any time to accept another one.
#include <boost/asio/post.hpp>
#include <utility>

#include "broker/session/checks/login_token.hpp"
#include "server/http/http_connection.hpp"
#include "server/http/http_headers.hpp"

namespace warren::server {

namespace {

manage::HttpResponse try_again(std::string_view why) {
  return manage::error_response(503, "service_unavailable", std::string(why) + "; try again");
}

constexpr std::string_view kQuotaExhausted = "too many requests are in progress";

}  // namespace

// ---- login ----

void HttpConnection::log_in() {
  auto credentials = manage::decode_basic_credentials(request()[boost::beast::http::field::authorization]);
  caller_.token = std::string(login_cookie(request()));
  if (!caller_.token.empty()) credentials = manage::BasicCredentials{claim_of(caller_.token.reveal()).user, {}};
  if (!credentials) return refuse(login_refusal(HttpAuth::unknown));
  caller_.credentials = *std::move(credentials);
  caller_.was_delayed = false;
  check_login();
}

void HttpConnection::check_login() {
  caller_.waiting = login_ = std::make_shared<const bool>(true);
  wait_for_client(idle_timeout(), &HttpConnection::close);
  site_->on_login(caller_, call_, once(&HttpConnection::on_login));
}

void HttpConnection::on_login(const HttpResult& found) {
  if (login_ == nullptr) return;  // the connection is closed
  if (found.login == HttpAuth::delayed) return delay_login();
  login_.reset();
  on_client_ready();
  found.login == HttpAuth::authenticated ? claim_quota() : refuse(login_refusal(found.login));
}

// The password of a client that leaves meanwhile is not checked.
void HttpConnection::delay_login() {
  wait_for_client(std::chrono::milliseconds(broker::session::LoginThrottle::kDelay_ms),
                  &HttpConnection::on_login_delay_over);
  stream_.bytes().wait_readable([weak = weak_from_this(), delay = std::weak_ptr(login_)](Error error) {
    const auto self = weak.lock();
    if (!self || delay.expired() || self->buffer_.size() == self->buffer_.max_size()) return;
    if (!error) self->buffer_.commit(self->stream_.bytes().read_some(self->buffer_.prepare(1), error));
    if (error && error != boost::asio::error::would_block) self->close();
  });
}

void HttpConnection::on_login_delay_over() {
  caller_.was_delayed = true;
  check_login();
}

manage::HttpResponse HttpConnection::login_refusal(HttpAuth login) {
  if (login == HttpAuth::refused) return *call_->refusal;
  if (login == HttpAuth::not_local) return manage::not_authorised("User can only log in via localhost");
  if (login == HttpAuth::busy) return try_again("too many passwords wait for their check");
  if (login == HttpAuth::throttled) {
    close_after_response_ = true;
    return manage::error_response(429, "too_many_requests", "too many failed logins from this address");
  }
  manage::HttpResponse response = manage::error_response(401, "not_authorized", "Login failed");
  response.asks_for_login = true;
  return response;
}

// ---- quota ----

void HttpConnection::claim_quota() {
  const auto on_granted = [weak = weak_from_this(), executor = stream_.get_executor()] {
    boost::asio::post(executor, [weak] {
      if (const auto self = weak.lock()) self->on_quota();
    });
  };
  claim_ = quota_->add({caller_.credentials.user, !call_->caller.vhosts.has_value(), body_bytes(), on_granted});
  if (claim_ == 0) return refuse(try_again(kQuotaExhausted));
  wait_for_client(idle_timeout(), &HttpConnection::on_quota_timeout);
}

void HttpConnection::on_quota() {
  if (claim_ == 0) return;  // the connection is closed, or the time is up
  has_quota_ = true;
  on_client_ready();
  accept_body();
}

void HttpConnection::on_quota_timeout() {
  end_request();
  close_after_response_ = true;
  refuse(try_again(kQuotaExhausted));
}

}  // namespace warren::server
