#include "server/http/http_auth.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <charconv>
#include <utility>

#include "base/base64.hpp"
#include "broker/access/login_token.hpp"
#include "server/auth/login_backends.hpp"
#include "server/auth/sealing.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {

// ---- cookies ----

namespace {

// A signed cookie begins with a hexadecimal digit.
constexpr char kSealedMark = '_';
constexpr std::string_view kSealPurpose = "sealed cookie";

access::TokenSigner cookie_signer(const Secret& key, const broker::UserDefinition& user) {
  return {key.reveal(), "cookie", user.password_hash};
}

// The end also identifies the login. The lifetime may have been longer when earlier ones were issued.
WallSeconds unused_end(const broker::UserDefinition* user, WallSeconds end_s) {
  const bool is_used =
      user != nullptr && !user->ended_logins.empty() && user->has_ended_login(static_cast<std::uint64_t>(end_s));
  return is_used ? static_cast<WallSeconds>(user->ended_logins.back() + 1) : end_s;
}

std::optional<LoginCookies::Content> read_signed(std::string_view cookie, const Secret& key,
                                                 const broker::Catalog& catalog) {
  access::LoginClaim claim = access::claim_of(cookie);
  const broker::UserDefinition* user = catalog.find_user(claim.user);
  if (user == nullptr || !cookie_signer(key, *user).has_signed(cookie)) return std::nullopt;
  return LoginCookies::Content{claim.end_s, std::move(claim.user), std::nullopt};
}

// The sealed text is END:USER:PASSWORD. A name in the header Authorization has no colon.
std::optional<LoginCookies::Content> read_sealed(std::string_view cookie, const Secret& key) {
  const std::optional<Secret> opened = unseal(decode_base64url(cookie.substr(1)).value_or(""), key, kSealPurpose);
  if (!opened) return std::nullopt;
  const std::string_view text = opened->reveal();
  const std::size_t user_at = text.find(':') + 1;
  const std::size_t password_at = text.find(':', user_at) + 1;
  LoginCookies::Content content{0, std::string(text.substr(user_at, password_at - user_at - 1)),
                                Secret(std::string(text.substr(password_at)))};
  std::from_chars(text.data(), text.data() + user_at, content.end_s);
  return content;
}

}  // namespace

std::string LoginCookies::sign(const std::string& user, const broker::Catalog& catalog, WallSeconds now_s) const {
  const broker::UserDefinition* known = catalog.find_user(user);
  if (known == nullptr) return {};
  return cookie_signer(keys().front(), *known).sign({user, unused_end(known, now_s + lifetime_s)});
}

std::string LoginCookies::seal(const manage::BasicCredentials& credentials, const broker::Catalog& catalog,
                               WallSeconds now_s) const {
  const WallSeconds end_s = unused_end(catalog.find_user(credentials.user), now_s + lifetime_s);
  const Secret text = fmt::format("{}:{}:{}", end_s, credentials.user, credentials.password.reveal());
  return kSealedMark + encode_base64url(server::seal(text, keys().front(), kSealPurpose));
}

// Neither kind can be guessed, so failures are neither throttled nor logged. Most are expired logins.
std::optional<LoginCookies::Content> LoginCookies::read(std::string_view cookie, const broker::Catalog& catalog,
                                                        WallSeconds now_s) const {
  for (const Secret& key : keys()) {
    std::optional<Content> content =
        cookie.starts_with(kSealedMark) ? read_sealed(cookie, key) : read_signed(cookie, key, catalog);
    if (!content) continue;
    const broker::UserDefinition* user = catalog.find_user(content->user);
    const bool has_logged_out = user != nullptr && user->has_ended_login(static_cast<std::uint64_t>(content->end_s));
    return content->end_s <= now_s || has_logged_out ? std::nullopt : std::move(content);
  }
  return std::nullopt;
}

// ---- passwords ----

struct HttpLogins::Running {
  access::Login login;
  bool was_delayed;
  std::weak_ptr<const bool> waiting;
  LoginHandler done;  // null: it has been called
};

// The mechanisms that AMQP clients may choose do not matter here.
void HttpLogins::check(const HttpCaller& caller, Scope scope, Instant now, LoginHandler done) {
  access::Credentials credentials{caller.credentials.user, caller.credentials.password, caller.origin.address,
                                  caller.origin.loopback, caller.origin.is_forwarded};
  const std::optional<std::string> name = access::throttled_name(credentials, rules_);
  if (!caller.was_delayed && throttle_.delays(credentials.address, name, now)) return done({HttpAuth::delayed});
  if (throttle_.blocks(credentials.address, name, now)) {
    ++failures_;
    return done({HttpAuth::throttled});
  }
  const auto running = std::make_shared<Running>(
      Running{access::Login(std::move(credentials), {.prefers_cache = scope == Scope::cached_chain}),
              caller.was_delayed, caller.waiting, std::move(done)});
  std::vector<access::BackendRequest> requests;
  running->login.start({catalog_, rules_, requests});
  advance(running, std::move(requests));
}

HttpLogin HttpLogins::admit_local_user(const std::string& user, const HttpOrigin& origin) const {
  if (std::ranges::none_of(rules_.chain, &access::ChainEntry::is_internal)) return {HttpAuth::unknown};
  if ((!origin.loopback || origin.is_forwarded) && rules_.is_loopback_only(user, access::ChainEntry()))
    return {HttpAuth::not_local};
  return {HttpAuth::authenticated, access::Principal::of_local_user(user)};
}

void HttpLogins::advance(const std::shared_ptr<Running>& running, std::vector<access::BackendRequest> requests) {
  for (access::BackendRequest& request : requests) {
    const auto on_reply = [this, running, id = request.id](access::BackendReplyPtr reply) {
      boost::asio::post(context_, [this, running, id, reply = std::move(reply)] {
        std::vector<access::BackendRequest> further;
        running->login.on_reply(id, *reply, {catalog_, rules_, further});
        advance(running, std::move(further));
      });
    };
    backends_.ask(std::move(request), {on_reply, [waiting = running->waiting] { return waiting.expired(); }});
  }
  if (running->login.result() && running->done != nullptr) std::exchange(running->done, nullptr)(conclude(*running));
}

HttpLogin HttpLogins::conclude(const Running& running) {
  using Status = access::LoginResult::Status;
  const access::LoginResult& result = *running.login.result();
  const access::Credentials& credentials = running.login.credentials();
  if (result.status == Status::accepted) return {HttpAuth::authenticated, result.user};
  if (result.status == Status::not_local) return {HttpAuth::not_local};
  if (result.is_guess)
    throttle_.record_failure(credentials.address, access::throttled_name(credentials, rules_), read_instant());
  if (result.status == Status::busy) return {HttpAuth::busy};
  ++failures_;
  // Each category has its own limit of lines, so guesses do not displace the lines about changes.
  log({fmt::format("HTTP access denied: {}, from {}", result.reason, credentials.address), LogLevel::warning,
       LogCategory::connection});
  if (running.was_delayed) return {HttpAuth::throttled};
  return {result.has_outage ? HttpAuth::undecided : HttpAuth::unknown};
}

}  // namespace warren::server
