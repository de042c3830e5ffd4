// Opens what a node serves beside AMQP: the HTTP API, the metrics and the registry.
#include <boost/asio/post.hpp>
#include <functional>
#include <utility>

#include "base/exception_guard.hpp"
#include "manage/secret/random.hpp"
#include "server/admin/request_failure.hpp"
#include "server/log.hpp"
#include "server/registry/admin_tasks.hpp"
#include "server/server.hpp"
#include "shard/control/registry_host.hpp"

namespace warren::server {

namespace asio = boost::asio;

void Server::open_http() {
  http_server_ = std::make_unique<HttpServer>(http_context_);
  HttpSite site;
  site.settings = settings_.management;
  site.node_host = settings_.name.substr(settings_.name.find('@') + 1);
  site.on_login = gateway_->http_login_handler();
  site.on_request = gateway_->http_request_handler();
  site.on_sign_on = std::bind_front(&LoginBackends::sign_on, logins_.get());
  site.starts_on_loopback = !site.settings.listeners.empty() && !site.settings.has_address && !has_remote_user();
  if (site.starts_on_loopback) {
    log("admin: HTTP API: listening on loopback only, until a user is allowed to log in from another host; "
        "create one with warrenctl add_user, or set management.tcp.ip");
    peer_driver_->watch_catalog([this] {
      if (!has_remote_user()) return false;
      http_server_->leave_loopback([this] { asio::post(context_, [this] { publish_listeners(); }); });
      return true;
    });
  }
  for (std::string& error : http_server_->add(std::move(site), "management.ssl"))
    log(fault_line(LastingFault::listener_failed, std::move(error)));
  open_metrics();
  http_server_->start();
}

bool Server::has_remote_user() const {
  bool found = settings_.session.logins.has_external_backend();
  admin_->catalog().for_each_user([&](const broker::UserDefinition& user) {
    found |= !settings_.session.logins.loopback_users.contains(user.name);
  });
  return found;
}

void Server::open_metrics() {
  std::vector<ScrapedShard> shards;
  for (const std::unique_ptr<ShardThread>& thread : threads_) shards.push_back({thread->context(), thread->shard()});
  metrics_ = std::make_unique<MetricsScraper>(
      std::move(shards), [this] { return admin_->process_status(); }, settings_.session.cluster_name);
  HttpSite site = metrics_site(
      settings_.prometheus, settings_.metrics,
      [this](manage::ScrapeRequest request, SamplesHandler done) {
        metrics_->collect(std::move(request), [this, done = std::move(done)](manage::MetricSamples of_shards) {
          const auto samples = std::make_shared<manage::MetricSamples>(std::move(of_shards));
          admin_->links().sample(*samples, [samples, done] { done(std::move(*samples)); });
        });
      },
      gateway_->http_login_handler());
  for (std::string& error : http_server_->add(std::move(site), "prometheus.ssl"))
    log(fault_line(LastingFault::listener_failed, std::move(error)));
}

void Server::run_admin_task(registry::nacos::AdminTask task, std::string user, std::string address,
                            std::function<void(registry::nacos::HttpReply)> done) {
  auto run = [this, task = std::move(task), user = std::move(user), address = std::move(address), done] {
    if (user == settings_.registry.anonymous_user && !is_open_to_anonymous(task, user, admin_->catalog()))
      return done({403, {"this operation requires the anonymous user to have all permissions in the vhost"}});
    const auto request = operation_for(task, user, admin_->catalog(), admin_->node_registry().store(),
                                       manage::random_value<std::uint64_t>());
    if (!request) return done(request.error());
    gateway_->on_request(*request, author_of(user, address),
                         [done, operation = request->operation](const manage::AdminResult& result) {
                           done(nacos_reply_to(operation, result));
                         });
  };
  asio::post(threads_.front()->context(), [run = std::move(run), done] {
    guard_exceptions(run, [&](std::string_view description) {
      done({500, {failure_by_exception(description).message}});
    });
  });
}

void Server::make_registry() {
  if (!settings_.registry.is_on || identity_.kind == broker::NodeKind::witness) return;
  const auto submit = [this](std::vector<registry::Input> inputs) {
    threads_.front()->post_input(shard::RegistryInputs{std::move(inputs)});
  };
  const auto check_login = [this](HttpCaller caller, std::function<void(RegistryLogin)> done) {
    asio::post(threads_.front()->context(), [this, caller = std::move(caller), done = std::move(done)] {
      const std::string& user = caller.credentials.user;
      // Clients that were given a password for Nacos log in even where none is needed.
      if (!settings_.registry.anonymous_user.empty() && admin_->catalog().find_user(user) == nullptr)
        return done({HttpAuth::authenticated});
      gateway_->check_password(caller, [done](const HttpLogin& login) { done({login.result, login.user}); });
    });
  };
  registry_ = std::make_unique<RegistryServer>(settings_.registry_listeners,
                                               settings_.name.substr(settings_.name.find('@') + 1), submit, check_login,
                                               std::bind_front(&Server::run_admin_task, this));
  peer_driver_->set_registry([this](std::vector<registry::Output> outputs) { registry_->deliver(std::move(outputs)); });
}

}  // namespace warren::server
