// Runs requests from the control socket and HTTP, with the shard queries and node commands that they need.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "manage/core/request_step.hpp"
#include "manage/core/text_source.hpp"
#include "server/admin/change_log.hpp"
#include "server/admin/control_socket.hpp"
#include "server/admin/node_admin.hpp"
#include "server/admin/pending_logouts.hpp"
#include "server/http/http_site.hpp"

namespace warren::server {

// Owns every pending request, and answers it once: with its result, or with an error when its time is up. Runs on the
// NodeAdmin's thread and io_context. Requires: the constructor's references outlive it.
class AdminGateway {
 public:
  AdminGateway(NodeAdmin& admin, std::string node, LoginBackends& backends, LoginCookies cookies,
               boost::asio::io_context& context);

  // Runs a request, forwarding it if it names another node. Calls `answer` once, on the NodeAdmin's thread. `author`
  // names the sender in the audit log (change_log.hpp).
  void on_request(const manage::OperationRequest& request, std::string_view author, ResultHandler answer);
  // Return the handlers for HttpSite::on_login and HttpSite::on_request, which are callable from any thread.
  HttpRequestHandler http_login_handler() { return on_own_thread(&AdminGateway::log_in); }
  HttpRequestHandler http_request_handler() { return on_own_thread(&AdminGateway::run_http); }
  // Authenticates a registry client with the chain and throttle of the HTTP API. Calls `done` as HttpLogins does.
  void check_password(const HttpCaller& caller, HttpLogins::LoginHandler done);
  // Sets the counter of failed logins in the status. Callable from any thread.
  void describe(manage::ProcessStatus& status) const;
  // Whether a request has changed something, or has tried to. The import of load_definitions does not count.
  bool has_had_changes() const { return has_had_changes_; }

 private:
  using RequestId = std::uint64_t;
  struct PendingRequest {
    HttpResultHandler answer;
    std::chrono::steady_clock::time_point deadline;
    manage::RequestUserPtr user;
    Change change;
    bool changes_something = false;
    std::set<std::string> unanswered = {};  // nodes whose rows are missing
  };

  manage::AdminContext context(manage::RequestUserPtr user) const;
  using ApiRequestPtr = std::shared_ptr<manage::ApiRequest>;
  using HttpMethod = void (AdminGateway::*)(const HttpCaller&, const ApiRequestPtr&, const HttpResultHandler&);
  HttpRequestHandler on_own_thread(HttpMethod method);
  void log_in(const HttpCaller& caller, const ApiRequestPtr& request, const HttpResultHandler& answer);
  void log_in_by_cookie(const HttpCaller& caller, manage::ApiRequest& request, HttpLogins::LoginHandler done);
  // Checks the user's current permissions. Calls `on_permitted`, or answers the request with the refusal.
  void authorize(const ApiRequestPtr& request, const HttpResultHandler& answer,
                 const std::function<void()>& on_permitted);
  // Sends the user's pending permission questions to the backend, and then calls `again`. Returns false if there are
  // none.
  bool ask_for_user(const manage::RequestUserPtr& user, std::function<void()> again);
  // Sends a request to an authentication backend, and calls `done` with the final reply on this thread.
  void ask_backend(access::BackendRequest request, std::function<void(const access::BackendReply&)> done);
  void run_authorized(const ApiRequestPtr& request, const HttpResultHandler& answer);
  void run_http(const HttpCaller& caller, const ApiRequestPtr& request, const HttpResultHandler& answer);
  void run_here(const manage::OperationRequest& request, std::string_view author, ResultHandler answer);
  // Starts a request. `change` describes it in the audit log if it changes something.
  void run(manage::RequestStep step, manage::RequestUserPtr user, Change change, HttpResultHandler answer);
  // Answers the request if the step is its result. Ignores requests that were answered already.
  void run_step(RequestId id, manage::RequestStep step);
  void run_registry_call(RequestId id, manage::RegistryStep step);
  void run_later(RequestId id, manage::LaterStep step);
  void run_query(RequestId id, manage::ShardQueryStep step);
  void start_timer();

  struct LongText {
    std::shared_ptr<manage::TextSource> source;
    manage::RequestUserPtr user;
    std::string part = {};                  // text that has not been sent yet
    std::set<std::string> unanswered = {};  // nodes whose rows are missing so far
  };
  using PartHandler = std::function<void(Result<std::string, manage::AdminError> part, bool is_last)>;
  // Generates the next part of a long response, in steps between which the thread does other work.
  void produce_part(const std::shared_ptr<LongText>& text, manage::Rows rows, PartHandler on_part);
  // Returns a reader for the text. The reader is callable from any thread.
  TextReader reader_of(std::shared_ptr<LongText> text);

  boost::asio::io_context& context_;
  NodeAdmin& admin_;
  const std::string node_;
  LoginBackends& backends_;
  const manage::RequestUserPtr operator_ = std::make_shared<manage::RequestUser>(access::Principal::of_operator());
  const LoginCookies cookies_;
  HttpLogins logins_;
  PendingLogouts logouts_;
  RequestId last_id_ = 0;
  bool has_had_changes_ = false;
  // The unanswered requests. Their id order is also their deadline order.
  std::map<RequestId, PendingRequest> pending_;
  boost::asio::steady_timer timer_;  // expires at the first deadline
};

}  // namespace warren::server
