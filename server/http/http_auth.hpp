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
  throttled,  // a delayed login has failed
  busy,       // not checked: too many requests wait for a backend
  undecided,  // no backend has accepted the login, but one has failed
  refused,    // see ApiRequest::refusal
};

struct HttpLogin {
  HttpAuth result = HttpAuth::unknown;
  access::PrincipalPtr user = {};  // null unless it is authenticated
};

struct HttpOrigin {
  std::string address;
  bool loopback = false;      // the address is one, and the header Host names this machine
  bool is_forwarded = false;  // by a proxy
};

struct HttpCaller {
  manage::BasicCredentials credentials;  // a Bearer token is a password without a name
  HttpOrigin origin;
  bool was_delayed = false;                // has waited after HttpAuth::delayed
  std::weak_ptr<const bool> waiting = {};  // expires when the client no longer waits for the result of its login
  Secret cookie = {};                      // in place of the credentials
};

// Issues and reads the login cookies of the management UI. No node stores them.
//
// That of a local user is signed with the user's password hash. An external user has no such hash, so its cookie has
// the sealed credentials, and the backends check them with each request.
struct LoginCookies {
  // Browsers drop a cookie that has more than 4,096 bytes with its name and attributes (RFC 6265, 6.1).
  static constexpr std::size_t kCookieBytesMax = 4000;

  struct Content {
    WallSeconds end_s = 0;
    std::string user;
    std::optional<Secret> password;  // none: the signature has proven the local user
  };

  manage::CurrentSecrets keys;  // the first one signs and seals, and all are accepted
  WallSeconds lifetime_s = 0;

  // Empty: there is no such user.
  std::string sign(const std::string& user, const broker::Catalog& catalog, WallSeconds now_s) const;
  std::string seal(const manage::BasicCredentials& credentials, const broker::Catalog& catalog,
                   WallSeconds now_s) const;
  // None: the cookie is forged, or its login has ended.
  std::optional<Content> read(std::string_view cookie, const broker::Catalog& catalog, WallSeconds now_s) const;
};

// Runs logins through the chain of backends, and counts failed ones. Lives on the context's thread. Requires: the
// constructor's references outlive it, and it outlives the context's loop.
class HttpLogins {
 public:
  enum class Scope : std::uint8_t {
    chain,
    cached_chain,  // for a cookie, with which a page asks every few seconds
  };
  using LoginHandler = std::function<void(HttpLogin)>;

  HttpLogins(const access::LoginRules& rules, const broker::Catalog& catalog, LoginBackends& backends,
             boost::asio::io_context& context)
      : rules_(rules), catalog_(catalog), backends_(backends), context_(context) {}

  // Calls `done` at most once: at once, or on the context's thread. It may not be called if the client has left.
  void check(const HttpCaller& caller, Scope scope, Instant now, LoginHandler done);
  // For a user whom a signed cookie has proven.
  HttpLogin admit_local_user(const std::string& user, const HttpOrigin& origin) const;
  // Logins with a wrong name or password, or of a blocked user. Callable from any thread.
  std::uint64_t failures() const { return failures_; }

 private:
  struct Running;

  // Sends the requests, or concludes the login.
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
