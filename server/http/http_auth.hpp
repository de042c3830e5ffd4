// Authenticates HTTP clients.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/access/login.hpp"
#include "broker/access/login_throttle.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/http/http_format.hpp"
#include "manage/secret/secret.hpp"

namespace warren::server {

class LoginBackends;

enum class HttpAuth : std::uint8_t {
  authenticated,
  unknown,    // wrong name, password or token
  not_local,  // the user may log in only from this machine
  delayed,    // not checked after too many failed logins: try again after LoginThrottle::kDelay_ms
  throttled,  // authentication failed after a delay
  busy,       // not checked: too many requests wait for a backend
  undecided,  // no backend accepted the credentials, and at least one backend failed
  refused,    // the user may not make this request; ApiRequest::refusal is the response
};

struct HttpLogin {
  HttpAuth result = HttpAuth::unknown;
  access::PrincipalPtr user = {};  // the authenticated user; null if authentication did not succeed
};

struct HttpOrigin {
  std::string address;
  bool loopback = false;      // the address is a loopback address, and the Host header names this machine
  bool is_forwarded = false;  // the request came through a proxy
};

struct HttpCaller {
  // The name and password. A Bearer token is stored as a password without a name.
  manage::BasicCredentials credentials;
  HttpOrigin origin;
  bool was_delayed = false;                // the client has already waited after HttpAuth::delayed
  std::weak_ptr<const bool> waiting = {};  // expires when the client stops waiting for the result
  Secret cookie = {};                      // a login cookie, used instead of the credentials
};

// Issues and reads the login cookies of the management UI. No node stores them.
//
// A local user's cookie is signed with the user's password hash. An external user has no such hash, so its cookie
// contains the sealed credentials, and the backends check them with each request.
struct LoginCookies {
  // Browsers drop a cookie that has more than 4,096 bytes with its name and attributes (RFC 6265, 6.1).
  static constexpr std::size_t kCookieBytesMax = 4000;

  struct Content {
    WallSeconds end_s = 0;
    std::string user;
    // An external user's password; nullopt for a local user, whom the signature authenticates.
    std::optional<Secret> password;
  };

  // The cookie keys. The first key signs and seals, and all are accepted.
  manage::CurrentSecrets keys;
  WallSeconds lifetime_s = 0;

  // Returns a signed cookie for a local user, or an empty string if there is no such user.
  std::string sign(const std::string& user, const broker::Catalog& catalog, WallSeconds now_s) const;
  std::string seal(const manage::BasicCredentials& credentials, const broker::Catalog& catalog,
                   WallSeconds now_s) const;
  // Returns the cookie's content, or nullopt if the cookie is forged or its login has ended.
  std::optional<Content> read(std::string_view cookie, const broker::Catalog& catalog, WallSeconds now_s) const;
};

// Authenticates clients through the chain of backends, and counts failures. Runs on the context's thread. Requires: the
// constructor's references outlive it, and it outlives the context's loop.
class HttpLogins {
 public:
  enum class Scope : std::uint8_t {
    chain,
    // Like `chain`, but may use cached backend answers. Used for cookies, which the management UI sends every few
    // seconds.
    cached_chain,
  };
  using LoginHandler = std::function<void(HttpLogin)>;

  HttpLogins(const access::LoginRules& rules, const broker::Catalog& catalog, LoginBackends& backends,
             boost::asio::io_context& context)
      : rules_(rules), catalog_(catalog), backends_(backends), context_(context) {}

  // Authenticates the caller. Calls `done` at most once, immediately or later on the context's thread. The call may be
  // omitted if the client has left.
  void check(const HttpCaller& caller, Scope scope, Instant now, LoginHandler done);
  // Admits a user whom a signed cookie has authenticated.
  HttpLogin admit_local_user(const std::string& user, const HttpOrigin& origin) const;
  // The number of attempts with a wrong name or password, or by a blocked user. Callable from any thread.
  std::uint64_t failures() const { return failures_; }

 private:
  struct Running;

  // Sends the backend requests, or completes the authentication if there are none.
  void advance(const std::shared_ptr<Running>& running, std::vector<access::BackendRequest> requests);
  HttpLogin conclude(const Running& running);

  const access::LoginRules& rules_;
  const broker::Catalog& catalog_;
  LoginBackends& backends_;
  boost::asio::io_context& context_;
  access::LoginThrottle throttle_;
  std::atomic<std::uint64_t> failures_ = 0;
};

}  // namespace warren::server
