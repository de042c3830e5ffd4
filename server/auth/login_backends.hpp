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

// The node's authentication backends. Thread-safe. Handlers are called on any thread, unless this object is destroyed
// first. A node without external backends has no thread for them.
class LoginBackends {
 public:
  // Throws std::runtime_error with a message for the operator if a file or a library cannot be used.
  explicit LoginBackends(const Settings& settings);
  ~LoginBackends();

  // Starts processing requests; earlier ones wait until then. Call it once.
  void start();

  // Queues a request for its backend; `asker` receives the reply. Requires: the settings include the request's backend.
  void ask(access::BackendRequest request, auth::Asker asker);
  // Runs one step of the management UI's single sign-on. This is the handler for HttpSite::on_sign_on.
  void sign_on(SignOnRequest request, SignOnHandler done);
  PasswordHasher& passwords() { return passwords_; }

  // Fills in the status counters for the backends and for slow password hashes.
  void describe(manage::ProcessStatus& status) const;
  // Returns the settings that allow more than the operator is likely to want, which `doctor` reports.
  const manage::LoginRisks& risks() const { return risks_; }

 private:
  const bool has_sign_on_;
  const bool has_password_form_;
  const manage::LoginRisks risks_;
  PasswordHasher passwords_;
  std::unique_ptr<ExternalBackends> external_;  // the external backends; null if none is configured
};

}  // namespace warren::server
