#include "server/http/http_auth.hpp"

#include <doctest/doctest.h>

#include <boost/asio/executor_work_guard.hpp>

#include "base/password.hpp"
#include "server/auth/login_backends.hpp"
#include "server/clocks.hpp"
#include "server/settings/settings.hpp"

namespace warren::server::http_auth_test {
namespace {

struct LoginsFixture {
  void add(const char* name, std::string hash = hash_password("secret", 7)) {
    REQUIRE(catalog.apply(broker::PutUser{{name, std::move(hash), {}}}).ok());
  }
  HttpAuth log_in(const char* name, const char* password, bool loopback = false, bool was_delayed = false) {
    const auto waiting = std::make_shared<const bool>(true);
    std::optional<HttpAuth> result;
    const Instant now = read_clocks().instant_ms;  // not before the last failure, which has read the clock itself
    logins.check({{name, password}, {"10.0.0.1", loopback}, was_delayed, waiting}, HttpLogins::Scope::chain, now,
                 [&](const HttpLogin& found) { result = found.result; });
    while (!result) context.run_one();
    return *result;
  }

  broker::Catalog catalog;
  Settings settings;
  boost::asio::io_context context;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{context.get_executor()};
  LoginBackends backends{settings};
  HttpLogins logins{settings.session.logins, catalog, backends, context};
};

}  // namespace

TEST_CASE_FIXTURE(LoginsFixture, "users log in with their password, guest only from this machine") {
  for (const std::string& hash : {hash_password("secret", 7), slow_hash_of(hash_password("secret", 7), {}, 1)}) {
    add("guest", hash);
    add("boss", hash);
    CHECK(log_in("guest", "guess") == HttpAuth::unknown);
    CHECK(log_in("guest", "secret", true) == HttpAuth::authenticated);
    CHECK(log_in("guest", "secret") == HttpAuth::not_local);
    CHECK(log_in("boss", "secret") == HttpAuth::authenticated);
    CHECK(log_in("nobody", "secret", true) == HttpAuth::unknown);
  }
}

TEST_CASE_FIXTURE(LoginsFixture, "a cookie holds until its time is up, on nodes with its key, and cannot be changed") {
  add("boss");
  const LoginCookies cookies{[] { return manage::ClusterSecrets{"key"}; }, 60};
  const LoginCookies elsewhere{[] { return manage::ClusterSecrets{"other"}; }, 60};
  for (const std::string& cookie :
       {cookies.sign("boss", catalog, 1000), cookies.seal({"boss", "a:b"}, catalog, 1000)}) {
    CHECK(cookies.read(cookie, catalog, 1059)->user == "boss");
    CHECK_FALSE(cookies.read(cookie, catalog, 1060).has_value());
    CHECK_FALSE(elsewhere.read(cookie, catalog, 1000).has_value());
    // The last digit of Base64 has bits without a meaning.
    for (std::size_t at = 0; at < cookie.size(); ++at) {
      std::string forged = cookie;
      forged[at] = forged[at] == '9' ? '8' : '9';
      CHECK((at + 1 == cookie.size() || !cookies.read(forged, catalog, 1000).has_value()));
      CHECK_FALSE(cookies.read(cookie.substr(0, at), catalog, 1000).has_value());
    }
  }
}

TEST_CASE_FIXTURE(LoginsFixture, "a signed cookie ends with the password, and a sealed one has it for the backends") {
  add("boss");
  const LoginCookies cookies{[] { return manage::ClusterSecrets{"key"}; }, 60};
  const std::string cookie = cookies.sign("boss", catalog, 1000);
  CHECK_FALSE(cookies.read(cookie, catalog, 1000)->password.has_value());
  add("boss", hash_password("new", 7));
  CHECK_FALSE(cookies.read(cookie, catalog, 1000).has_value());
  CHECK(cookies.read(cookies.seal({"ann", "a:b"}, catalog, 1000), catalog, 1000)->password->reveal() == "a:b");
}

TEST_CASE_FIXTURE(LoginsFixture,
                  "a signed cookie does not let guest in from elsewhere, nor a local user past the chain") {
  CHECK(logins.admit_local_user("guest", {"10.0.0.1"}).result == HttpAuth::not_local);
  CHECK(logins.admit_local_user("boss", {"10.0.0.1"}).result == HttpAuth::authenticated);
  settings.session.logins.chain = {{{access::Backend::ldap}, {access::Backend::internal}}};
  CHECK(logins.admit_local_user("boss", {"10.0.0.1"}).result == HttpAuth::unknown);
}

TEST_CASE_FIXTURE(LoginsFixture, "the first key makes a cookie, which holds until that key is removed") {
  add("boss");
  manage::ClusterSecrets keys{"old", "new"};
  const LoginCookies cookies{[&] { return keys; }, 60};
  const auto holds = [&](const std::string& cookie) { return cookies.read(cookie, catalog, 1000).has_value(); };
  const std::string before = cookies.sign("boss", catalog, 1000);
  const std::string sealed_before = cookies.seal({"ann", "secret"}, catalog, 1000);
  keys = {"new", "old"};
  const std::string after = cookies.sign("boss", catalog, 1000);
  CHECK((holds(before) && holds(sealed_before)));
  keys = {"new"};
  CHECK_FALSE((holds(before) || holds(sealed_before)));
  CHECK(holds(after));
}

TEST_CASE_FIXTURE(LoginsFixture, "after too many wrong passwords all logins are delayed, and the right one gets in") {
  add("boss");
  for (int i = 0; i < access::LoginThrottle::kFailuresPerUser; ++i) CHECK(log_in("boss", "guess") == HttpAuth::unknown);
  CHECK(log_in("boss", "guess") == HttpAuth::delayed);
  CHECK(log_in("boss", "secret") == HttpAuth::delayed);
  CHECK(log_in("boss", "guess", false, true) == HttpAuth::throttled);
  CHECK(log_in("boss", "secret", false, true) == HttpAuth::authenticated);
}

}  // namespace warren::server::http_auth_test
