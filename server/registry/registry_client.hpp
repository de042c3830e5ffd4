// The interface of a registry client's connection, and what such a connection needs from its server.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "registry/nacos/grpc_session.hpp"
#include "registry/nacos/http_calls.hpp"
#include "server/http/http_auth.hpp"
#include "server/settings/listener_settings.hpp"

namespace warren::server {

// The result of a password check. If the result is `authenticated`, a null `user` means the anonymous user.
struct RegistryLogin {
  HttpAuth result = HttpAuth::unknown;
  access::PrincipalPtr user = {};
};
// Checks a registry client's password. Callable from any thread; calls the handler once, on any thread.
using CheckRegistryLogin = std::function<void(HttpCaller, std::function<void(RegistryLogin)>)>;

// Runs a Nacos administrative task as `user`, an administrator. Callable from any thread; calls the handler once, on
// any thread.
using RunAdminTask = std::function<void(registry::nacos::AdminTask, std::string user, std::string address,
                                        std::function<void(registry::nacos::HttpReply)>)>;

// State shared by the registry's connections. Used only on the RegistryServer's thread.
struct RegistryContext {
  HttpListenerSettings http;
  std::string node_host;  // the host part of this node's name
  CheckRegistryLogin check_login;
  RunAdminTask run_admin_task = nullptr;
  std::function<void(registry::Input)> submit = nullptr;
  std::function<void(registry::ClientGone)> on_closed = nullptr;
  // Called with the change in the number of output bytes that a connection holds.
  std::function<void(std::ptrdiff_t)> on_output_held = nullptr;
  registry::nacos::SharedState shared = {};
};

// One client connection to the service registry. No function but close() closes the connection synchronously. Requires:
// the RegistryContext outlives this object.
class RegistryClient {
 public:
  virtual ~RegistryClient() = default;

  virtual void start() = 0;
  virtual void on(registry::Response response) = 0;
  virtual void on_changed(const registry::ListPtr& list) = 0;
  virtual void on_changed(const registry::Name& value) = 0;
  // Checks the connection's timeouts. Called about once a second. Returns false if the connection must be closed.
  virtual bool tick(Instant now) = 0;
  // Tells the client to move to another node, because this node no longer serves it.
  virtual void end() = 0;
  // Closes the connection. The first call invokes RegistryContext::on_closed.
  virtual void close() = 0;
  virtual bool has_login() const = 0;
  virtual std::size_t held_output_bytes() const = 0;
};

}  // namespace warren::server
