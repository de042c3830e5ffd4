#include "server/http/http_auth.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <optional>
#include <utility>

#include "broker/session/checks/login_token.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {

using broker::session::Authentication;
using broker::session::AuthenticationResult;

namespace {

TokenSigner cookie_signer(const Secret& key, const broker::UserDefinition& user) {
  return {key.reveal(), "cookie", user.password_hash};
}

}  // namespace

std::string LoginCookies::issue(const std::string& user, const broker::Catalog& catalog, WallSeconds now_s) const {
  const broker::UserDefinition* known = catalog.find_user(user);
  if (known == nullptr) return {};
  // The end also identifies the login. The lifetime may have been longer when earlier ones were issued.
  WallSeconds end_s = now_s + lifetime_s;
  if (!known->ended_logins.empty() && known->has_ended_login(static_cast<std::uint64_t>(end_s)))
    end_s = static_cast<WallSeconds>(known->ended_logins.back() + 1);
  return cookie_signer(keys().front(), *known).sign({user, end_s});
}

// A signature cannot be guessed, so failures are neither throttled nor logged. Most are expired logins.
HttpAuth LoginCookies::check(const HttpCaller& caller, const broker::Catalog& catalog,
                             const broker::session::SessionSettings& settings, WallSeconds now_s) const {
  const LoginClaim claim = claim_of(caller.token.reveal());
  const broker::UserDefinition* user = catalog.find_user(claim.user);
  if (user == nullptr || claim.end_s <= now_s || user->has_ended_login(static_cast<std::uint64_t>(claim.end_s)))
    return HttpAuth::unknown;
  const auto has_signed = [&](const Secret& key) {
    return cookie_signer(key, *user).has_signed(caller.token.reveal());
  };
  if (std::ranges::none_of(keys(), has_signed)) return HttpAuth::unknown;
  const bool may_connect = caller.origin.loopback || !settings.loopback_users.contains(claim.user);
  return may_connect ? HttpAuth::authenticated : HttpAuth::not_local;
}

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
