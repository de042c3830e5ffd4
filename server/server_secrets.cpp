// Reads the cluster secret, and passes its changes to the parts that use it (decision 23).
#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <stdexcept>
#include <utility>

#include "server/log.hpp"
#include "server/server.hpp"

namespace warren::server {
namespace {

std::string secret_path(const Settings& settings) {
  if (!settings.cluster.secret_file.empty()) return settings.cluster.secret_file;
  // The image sets it. Unlike the option, it gives way to a cookie in a variable.
  if (const char* named = std::getenv("WARREN_SECRET_FILE"); named != nullptr && *named != '\0') return named;
  const char* home = std::getenv("HOME");
  return (home != nullptr && *home != '\0' ? std::string(home) : settings.data_dir) + "/.warren_secret";
}

}  // namespace

void Server::open_secret_file() {
  if (!settings_.cluster.given_secrets.empty()) {
    secret_file_.emplace(std::string(), settings_.cluster.given_secrets);
    return;
  }
  std::string path = secret_path(settings_);
  Result<manage::ClusterSecrets, std::string> secrets = manage::read_or_create_secrets(path);
  if (!secrets) throw std::runtime_error(secrets.error());
  secret_file_.emplace(std::move(path), *std::move(secrets));
}

manage::CurrentSecrets Server::current_secrets() const {
  return [this] { return secret_file_->in_use(); };
}

manage::SecretStatus Server::secret_status() const {
  const manage::ClusterSecrets& in_use = secret_file_->in_use();
  manage::SecretStatus status;
  status.first = manage::fingerprint_of(in_use.front(), identity_.generation);
  if (in_use.size() > 1) status.second = manage::fingerprint_of(in_use.back(), identity_.generation);
  // The length of the cookie that Erlang generates.
  constexpr std::size_t kSecretBytesMin = 20;
  status.is_short =
      std::ranges::any_of(in_use, [](const Secret& one) { return one.reveal().size() < kSecretBytesMin; });
  if (const Result<manage::ClusterSecrets, std::string> on_disk = secret_file_->read())
    status.is_file_changed = *on_disk != in_use;
  else
    status.file_error = on_disk.error();
  return status;
}

manage::NodeReply Server::reload_secrets() {
  if (!secret_file_->has_file())
    return manage::AdminError{
        "this node's cluster secret comes from an environment variable, so changing it requires a restart",
        manage::kDataError,
        "invalid_secret_file",
        {}};
  const Result<bool, std::string> has_changed = secret_file_->reload();
  if (!has_changed) {
    log({"settings: cluster secret not reloaded: " + has_changed.error(), LogLevel::error});
    return manage::AdminError{has_changed.error(), manage::kDataError, "invalid_secret_file", {}};
  }
  if (!*has_changed) return std::string("The cluster secret file has not changed");
  const manage::ClusterSecrets& secrets = secret_file_->in_use();
  peer_driver_->peers().on_secrets_changed();
  // The registry is a state machine, so it gets the change as an input.
  shard::RegistryInputs for_registry;
  for_registry.inputs.emplace_back(registry::TokenKeys{secrets});
  threads_.front()->run_input(std::move(for_registry));
  const char* accepted = secrets.size() == 1 ? "one secret" : "two secrets";
  log(fmt::format("settings: cluster secret reloaded: this node accepts {}", accepted));
  return fmt::format("The node now accepts {}", accepted);
}

}  // namespace warren::server
