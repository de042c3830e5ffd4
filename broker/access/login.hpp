// Authenticates one client against the chain of backends (docs/guides/logins.md). All protocols use it.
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

// The refusal reason for both a wrong password and an unknown local user, as in RabbitMQ.
inline constexpr std::string_view kInvalidCredentials = "invalid credentials";

// From where the user guest may log in with its default password, if loopback_users does not list it.
enum class GuestReach : std::uint8_t { anywhere, private_networks, loopback };

// The operator's authentication settings.
struct LoginRules {
  std::vector<ChainEntry> chain = {ChainEntry()};  // the entries of auth_backends; never empty
  std::set<std::string> loopback_users = {"guest"};
  GuestReach guest_reach = GuestReach::anywhere;  // where guest may log in from; the container image restricts it

  bool uses(Backend backend) const;
  bool has_external_backend() const;
  // Whether loopback_users covers a user that this entry of the chain has accepted. If the entry uses LDAP, every
  // spelling that the LDAP directory may accept for a listed name is covered.
  bool is_loopback_only(std::string_view user, const ChainEntry& entry) const;
};

struct Credentials {
  std::string user;
  std::optional<Secret> password;  // the password; nullopt if a certificate authenticates the user
  std::string address = {};        // the client's address, without the port
  bool is_loopback = false;        // the client is on this host
  // The connection acts for someone who may be anywhere: a proxy's client, or the author of a shovel. It never counts
  // as local, whatever its address.
  bool is_relayed = false;
};

// Returns the name under which LoginThrottle counts the failures of these credentials. Returns nullopt for a token,
// because such clients all send the same name, and a token cannot be guessed. With LDAP, all spellings of a name count
// together.
std::optional<std::string> throttled_name(const Credentials& credentials, const LoginRules& rules);

struct LoginResult {
  enum class Status : std::uint8_t {
    accepted,
    refused,
    not_local,  // the password is right, but the user may connect only from this host
    busy,       // a backend was not asked, because too many requests wait for it
  };

  Status status = Status::refused;
  PrincipalPtr user = {};   // the authenticated user; null unless the login is accepted
  std::string reason = {};  // each backend's reason, for the operator; never shown to the client
  bool is_guess = false;    // whether LoginThrottle counts the failure; false if only an outage caused it
  bool has_outage = false;  // a backend has failed, so the credentials may be right
};

// One login in progress. The entries of the chain are tried in order, and the first that accepts wins. When a backend
// is overdue, the next entry is tried in parallel, so that a dead backend does not lock out the users of the others.
class Login {
 public:
  struct Options {
    RequestId first_id = 0;      // requests use consecutive ids from this one, one per chain entry
    bool prefers_cache = false;  // whether to treat all remote backends as cached
    bool is_explained = false;   // whether to record each step for explain_login; see steps()
  };
  // The inputs and the output of a call to Login. Requires: the same rules in every call.
  struct Context {
    const broker::Catalog& catalog;
    const LoginRules& rules;
    std::vector<BackendRequest>& requests;  // output: the caller sends these, and passes the replies to on_reply()
  };

  Login(Credentials credentials, Options options) : credentials_(std::move(credentials)), options_(options) {}

  // Starts the login. Call it once. A local user with a fast password hash needs no backend request.
  void start(const Context& context);
  // Handles a backend's reply. Ignores replies to other requests, and any reply once the result is known.
  void on_reply(RequestId id, const BackendReply& reply, const Context& context);

  // The result, or nullopt while backends are still being asked.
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
    Identity identity = {};   // the result of the authentication
    std::string reason = {};  // why the attempt ended

    const BackendUse& asked() const { return stage == Stage::authenticating ? entry.authn : entry.authz; }
  };

  void try_next_entries(const Context& context);
  void ask(std::size_t index, const Context& context);
  // Authenticates a local user. Returns nullopt if the driver must compare the password with a slow hash, which is then
  // stored in `question`.
  std::optional<BackendReply> ask_catalog(const Attempt& attempt, UserQuestion& question,
                                          const broker::Catalog& catalog);
  void take_answer(std::size_t index, const BackendReply& reply, const Context& context);
  // Returns why the user may not log in from the client's address, or an empty string if that is allowed.
  std::string why_too_far(const Attempt& attempt, const LoginRules& rules) const;
  void accept(Attempt& attempt, const LoginRules& rules);
  void refuse();
  void explain(std::size_t index, const BackendReply& reply);

  Credentials credentials_;
  Options options_;
  std::vector<Attempt> attempts_;  // one for each chain entry tried so far
  bool has_outage_ = false;        // a backend has failed, or was busy
  bool was_busy_ = false;
  bool was_password_refused_ = false;  // a backend that may know the user has refused the credentials
  std::optional<LoginResult> result_;
  std::vector<std::string> steps_;
};

}  // namespace warren::access
