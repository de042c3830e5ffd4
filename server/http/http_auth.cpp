#include "server/http/http_auth.hpp"

#include <fmt/core.h>

#include <boost/asio/post.hpp>
#include <optional>
#include <utility>

#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {

using broker::session::Authentication;
using broker::session::AuthenticationResult;

// The mechanisms that AMQP clients may choose do not matter here.
void HttpLogins::check(const HttpCaller& caller, const broker::Catalog& catalog, Instant now,
                       std::function<void(HttpAuth)> done) {
  const std::string& user = caller.credentials.user;
  const std::string& address = caller.origin.address;
  if (!caller.was_delayed && throttle_.delays(address, user, now)) return done(HttpAuth::delayed);
  if (throttle_.blocks(address, user, now)) {
    ++failures_;
    return done(HttpAuth::throttled);
  }
  const Authentication login = broker::session::authenticate_password(user, caller.credentials.password.reveal(),
                                                                      caller.origin.loopback, catalog, settings_);
  if (login.result != AuthenticationResult::undecided) return done(conclude(login, caller, now));
  const auto on_checked = [this, caller, login, done](std::optional<bool> matches) {
    const auto decided = broker::session::decide_login(login, matches, "HTTP", caller.origin.loopback, settings_);
    done(conclude(decided, caller, read_clocks().instant_ms));
  };
  passwords_.check(
      {address + ' ' + user, login.slow_hash, login.password, [waiting = caller.waiting] { return waiting.expired(); }},
      [&context = context_, on_checked](std::optional<bool> matches) {
        boost::asio::post(context, [on_checked, matches] { on_checked(matches); });
      });
}

HttpAuth HttpLogins::conclude(const Authentication& login, const HttpCaller& caller, Instant now) {
  if (login.result == AuthenticationResult::accepted) return HttpAuth::authenticated;
  if (login.result == AuthenticationResult::undecided) return HttpAuth::busy;
  if (login.wrong_address) return HttpAuth::not_local;
  ++failures_;
  throttle_.record_failure(caller.origin.address, login.user, now);
  // Each category has its own limit of lines, so guesses do not displace the lines about changes.
  log({fmt::format("HTTP access denied: user '{}' - invalid credentials, from {}", login.user, caller.origin.address),
       LogLevel::warning, LogCategory::connection});
  return caller.was_delayed ? HttpAuth::throttled : HttpAuth::unknown;
}

}  // namespace warren::server
