// Carries out the BackendRequests of all threads of a node.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "auth/backend_queue.hpp"
#include "manage/protocol/status.hpp"
#include "server/auth/password_hasher.hpp"
#include "server/http/http_site.hpp"

namespace warren::server {

class ExternalBackends;
struct Settings;

// Thread-safe. Handlers are called on any thread, unless this object is destroyed first. A node without external
// backends has no thread for them.
class LoginBackends {
 public:
  // Throws std::runtime_error with a message for the operator if a file or a library cannot be used.
  explicit LoginBackends(const Settings& settings);
  ~LoginBackends();

  // Starts processing requests; earlier ones wait until then. Call it once.
  void start();

  // Requires: the settings include the request's backend.
  void ask(access::BackendRequest request, auth::Asker asker);
  // For HttpSite::on_sign_on.
  void sign_on(SignOnRequest request, SignOnHandler done);
  PasswordHasher& passwords() { return passwords_; }

  // Fills in the status counters for the backends and for slow password hashes.
  void describe(manage::ProcessStatus& status) const;
  // Settings that allow more than the operator is likely to want, for doctor.
  const manage::LoginRisks& risks() const { return risks_; }

 private:
  const bool has_sign_on_;
  const bool has_password_form_;
  const manage::LoginRisks risks_;
  PasswordHasher passwords_;
  std::unique_ptr<ExternalBackends> external_;  // null if there are no external backends
};

}  // namespace warren::server
