// One login on its way through the chain of backends (docs/guides/logins.md), for every protocol.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/secret.hpp"
#include "broker/access/backend_request.hpp"
#include "broker/access/principal.hpp"

namespace warren::access {

// The reason for a wrong password and for an unknown name in the catalog, as in RabbitMQ.
inline constexpr std::string_view kInvalidCredentials = "invalid credentials";

// From where the user guest may log in with its default password, if loopback_users does not list it.
enum class GuestReach : std::uint8_t { anywhere, private_networks, loopback };

// The operator's settings.
struct LoginRules {
  std::vector<ChainEntry> chain = {ChainEntry()};  // auth_backends; not empty
  std::set<std::string> loopback_users = {"guest"};
  GuestReach guest_reach = GuestReach::anywhere;  // restricted in the container image

  bool uses(Backend backend) const;
  bool has_external_backend() const;
  // Whether loopback_users covers a user that this entry of the chain has accepted. If the entry uses LDAP, every
  // spelling that a directory may accept for a listed name is covered.
  bool is_loopback_only(std::string_view user, const ChainEntry& entry) const;
};

struct Credentials {
  std::string user;
  std::optional<Secret> password;  // none: a certificate has proven the name
  std::string address = {};        // of the client, without the port
  bool is_loopback = false;        // the client is on this host
  // The connection acts for somebody who may be anywhere: a proxy's client, or the author of a shovel. It is never
  // local, whatever its address.
  bool is_relayed = false;
};

// Returns the name under which LoginThrottle counts the failures of these credentials. None for a token: its clients
// all send the same name, and a token cannot be guessed. With LDAP, all spellings of a name count together.
std::optional<std::string> throttled_name(const Credentials& credentials, const LoginRules& rules);

struct LoginResult {
  enum class Status : std::uint8_t {
    accepted,
    refused,
    not_local,  // the password is right, but the user may connect only from this host
    busy,       // a backend was not asked, because too many requests wait for it
  };

  Status status = Status::refused;
  PrincipalPtr user = {};   // null unless it is accepted
  std::string reason = {};  // for the operator, with that of each backend; the client must not learn it
  bool is_guess = false;    // it counts for LoginThrottle; a refusal that only an outage has caused does not
  bool has_outage = false;  // a backend has failed, so the credentials may be right
};

// The entries of the chain are tried in order, and the first that accepts wins. When a backend is overdue, the next
// entry is tried while it is still being asked. So a dead backend locks no user of another one out.
class Login {
 public:
  struct Options {
    RequestId first_id = 0;      // the requests have this id and the next ones, one for each entry of the chain
    bool prefers_cache = false;  // all remote backends count as cached
    bool is_explained = false;   // see steps()
  };
  // Valid for one call. Requires: the same rules in every call.
  struct Context {
    const broker::Catalog& catalog;
    const LoginRules& rules;
    std::vector<BackendRequest>& requests;  // the caller sends them, and passes on their replies
  };

  Login(Credentials credentials, Options options) : credentials_(std::move(credentials)), options_(options) {}

  // Call it once. A local user with a fast hash needs no request.
  void start(const Context& context);
  // Ignores replies to other requests, and all after the result.
  void on_reply(RequestId id, const BackendReply& reply, const Context& context);

  // None while backends are being asked.
  const std::optional<LoginResult>& result() const { return result_; }
  const Credentials& credentials() const { return credentials_; }
  // The lines for explain_login; empty unless the options ask for them.
  const std::vector<std::string>& steps() const { return steps_; }

 private:
  // The state of one entry of the chain.
  struct Attempt {
    enum class Stage : std::uint8_t { authenticating, authorising, ended };

    ChainEntry entry;
    Stage stage = Stage::authenticating;
    bool is_overdue = false;
    Identity identity = {};   // from the authentication
    std::string reason = {};  // why it has ended

    const BackendUse& asked() const { return stage == Stage::authenticating ? entry.authn : entry.authz; }
  };

  void try_next_entries(const Context& context);
  void ask(std::size_t index, const Context& context);
  // None: the driver must compare the password with a slow hash, which is then in the question.
  std::optional<BackendReply> ask_catalog(const Attempt& attempt, UserQuestion& question,
                                          const broker::Catalog& catalog);
  void take_answer(std::size_t index, const BackendReply& reply, const Context& context);
  // Returns why the user may not log in from where it is; empty: it may.
  std::string why_too_far(const Attempt& attempt, const LoginRules& rules) const;
  void accept(Attempt& attempt, const LoginRules& rules);
  void refuse();
  void explain(std::size_t index, const BackendReply& reply);

  Credentials credentials_;
  Options options_;
  std::vector<Attempt> attempts_;  // of the first entries of the chain
  bool has_outage_ = false;        // a backend has failed, or was busy
  bool was_busy_ = false;
  bool was_password_refused_ = false;  // by a backend that may know the user
  std::optional<LoginResult> result_;
  std::vector<std::string> steps_;
};

}  // namespace warren::access
