#include "server/admin/admin_gateway.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>
#include <variant>

#include "base/exception_guard.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/access.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/limits.hpp"
#include "manage/secret/random.hpp"
#include "server/admin/offload.hpp"
#include "server/admin/request_failure.hpp"
#include "server/auth/login_backends.hpp"
#include "server/clocks.hpp"
#include "server/log.hpp"

namespace warren::server {

namespace {

// Frees the slots of requests that wait for something that never happens, such as the start of a broker without a
// majority.
constexpr std::chrono::minutes kRequestTimeout{15};
// Length of a part of a long text: large enough for few chunks, small enough for the memory of many clients.
constexpr std::size_t kPartBytes = 64 << 10;
static_assert(kRequestTimeout > std::chrono::milliseconds(manage::limits::kVerifyTimeoutMax_ms));

// Joins the parts of a long text for a client that needs it as one value.
void collect(std::string text, TextReader rest, ResultHandler answer) {
  if (text.size() > manage::limits::kResponseBytesMax)
    return answer(
        manage::AdminError{fmt::format("the result exceeds the limit of {} bytes", manage::limits::kResponseBytesMax),
                           manage::kUnavailable,
                           "too_long",
                           {}});
  if (!rest) return answer(JsonValue(text));
  const TextReader& next = rest;
  next([text = std::move(text), rest, answer = std::move(answer)](TextPart part) mutable {
    if (part.is_broken)
      return answer(manage::AdminError{"the result is incomplete", manage::kUnavailable, "broken", {}});
    collect(std::move(text) + part.text, part.is_last ? nullptr : std::move(rest), std::move(answer));
  });
}

// Returns compute(), or an error if it throws. The steps of a request only read the node's state.
template <class Outcome = manage::RequestStep, class Compute>
Outcome guarded_step(Compute&& compute) {
  std::optional<Outcome> outcome;
  guard_exceptions([&] { outcome.emplace(compute()); },
                   [&](std::string_view description) { outcome.emplace(failure_by_exception(description)); });
  return *std::move(outcome);
}

// Runs work for an HTTP request that is not in `pending_` yet, and answers the request if that throws.
template <class Work>
void guard_request(const HttpResultHandler& answer, Work&& work) {
  guard_exceptions(work, [&](std::string_view description) {
    answer({HttpAuth::unknown, failure_by_exception(description)});
  });
}

}  // namespace

AdminGateway::AdminGateway(NodeAdmin& admin, std::string node, LoginBackends& backends, LoginCookies cookies,
                           boost::asio::io_context& context)
    : context_(context),
      admin_(admin),
      node_(std::move(node)),
      backends_(backends),
      cookies_(std::move(cookies)),
      logins_(admin.rules().logins, admin.catalog(), backends, context),
      logouts_(admin, context),
      timer_(context) {
  admin_.set_run([this](const manage::OperationRequest& request, ResultHandler answer) {
    run_here(request, kRemoteToolAuthor, std::move(answer));
  });
}

void AdminGateway::on_request(const manage::OperationRequest& request, std::string_view author, ResultHandler answer) {
  if (manage::is_for_other_node(request, node_)) return admin_.forward(request, std::move(answer));
  run_here(request, author, std::move(answer));
}

void AdminGateway::describe(manage::ProcessStatus& status) const { status.http_logins_failed = logins_.failures(); }

void AdminGateway::run_here(const manage::OperationRequest& request, std::string_view author, ResultHandler answer) {
  manage::AdminContext now = context(operator_);
  // The node needs the definitions of its configuration even if it has an alarm.
  if (author == kFileAuthor) now.condition.alarms = 0;
  run(guarded_step([&] { return manage::first_step(request, now); }), operator_, change_of(request, author),
      [answer = std::move(answer)](HttpResult found) {
        if (!found.rest) return answer(manage::mark_incomplete(std::move(found.result), found.unanswered));
        collect(std::string(*found.result->if_string()), std::move(found.rest), answer);
      });
}

HttpRequestHandler AdminGateway::on_own_thread(HttpMethod method) {
  return [this, method](HttpCaller caller, ApiRequestPtr request, HttpResultHandler answer) {
    boost::asio::post(
        context_, [this, method, caller = std::move(caller), request = std::move(request), answer = std::move(answer)] {
          guard_request(answer, [&] { (this->*method)(caller, request, answer); });
        });
  };
}

void AdminGateway::check_password(const HttpCaller& caller, HttpLogins::LoginHandler done) {
  logins_.check(caller, HttpLogins::Scope::chain, read_instant(), std::move(done));
}

void AdminGateway::log_in(const HttpCaller& caller, const ApiRequestPtr& request, const HttpResultHandler& answer) {
  const bool issues_cookie = request->route->issues_token && caller.cookie.empty();
  const auto conclude = [this, caller, request, answer, issues_cookie](const HttpLogin& login) {
    if (login.result != HttpAuth::authenticated) return answer({login.result});
    if (issues_cookie && !login.user->entry().is_internal())
      request->login_token = cookies_.seal(caller.credentials, admin_.catalog(), read_clocks().wall_s);
    if (request->login_token.size() > LoginCookies::kCookieBytesMax) {
      request->refusal = manage::bad_request("the username and password are too long to fit in a login cookie");
      return answer({HttpAuth::refused});
    }
    request->user = std::make_shared<manage::RequestUser>(login.user, caller.origin.address);
    guard_request(answer, [&] { authorize(request, answer, [answer] { answer({}); }); });
  };
  if (!caller.cookie.empty()) return log_in_by_cookie(caller, *request, conclude);
  // Before the check, which may take long: the cookie must belong to the password that is checked.
  if (issues_cookie)
    request->login_token = cookies_.sign(caller.credentials.user, admin_.catalog(), read_clocks().wall_s);
  logins_.check(caller, HttpLogins::Scope::chain, read_instant(), conclude);
}

void AdminGateway::log_in_by_cookie(const HttpCaller& caller, manage::ApiRequest& request,
                                    HttpLogins::LoginHandler done) {
  std::optional<LoginCookies::Content> cookie =
      cookies_.read(caller.cookie.reveal(), admin_.catalog(), read_clocks().wall_s);
  if (!cookie || logouts_.contains(cookie->user, cookie->end_s)) return done({HttpAuth::unknown});
  request.login_end_s = cookie->end_s;
  if (!cookie->password) return done(logins_.admit_local_user(cookie->user, caller.origin));
  HttpCaller with_password = caller;
  with_password.credentials = {std::move(cookie->user), *std::move(cookie->password)};
  logins_.check(with_password, HttpLogins::Scope::cached_chain, read_instant(), std::move(done));
}

void AdminGateway::authorize(const ApiRequestPtr& request, const HttpResultHandler& answer,
                             const std::function<void()>& on_permitted) {
  const access::Principal& user = *request->user->principal();
  const bool is_deleted = user.is_in_catalog() && admin_.catalog().find_user(user.account()) == nullptr;
  if (is_deleted || user.identity().ends_at_ms <= read_clocks().wall_ms()) return answer({HttpAuth::unknown});
  request->refusal = manage::authorize(*request, admin_.catalog());
  const auto again = [this, request, answer, on_permitted] {
    guard_request(answer, [&] { authorize(request, answer, on_permitted); });
  };
  if (ask_for_user(request->user, again)) return;
  if (!request->refusal) request->refusal = manage::check_restrictions(*request, admin_.rules());
  if (!request->refusal) return on_permitted();
  if (request->refusal->status == 401)
    log({describe_refusal(*request, user.name(), request->user->address()), LogLevel::warning,
         LogCategory::connection});
  answer({HttpAuth::refused});
}

bool AdminGateway::ask_for_user(const manage::RequestUserPtr& user, std::function<void()> again) {
  const std::vector<access::Question> questions = user->take_questions();
  if (questions.empty()) return false;
  struct Round {
    std::size_t unanswered;
    std::function<void()> again;
  };
  const auto round = std::make_shared<Round>(Round{questions.size(), std::move(again)});
  for (const access::Question& question : questions)
    ask_backend(access::BackendRequest::for_access(0, user->principal(), question, user->address()),
                [user, question, round](const access::BackendReply& reply) {
                  user->set_answer(question, reply.status == access::BackendReply::Status::granted);
                  if (--round->unanswered == 0) round->again();
                });
  return true;
}

void AdminGateway::ask_backend(access::BackendRequest request, std::function<void(const access::BackendReply&)> done) {
  backends_.ask(std::move(request), {[this, done = std::move(done)](access::BackendReplyPtr reply) {
                  if (reply->status != access::BackendReply::Status::overdue)
                    boost::asio::post(context_, [done, reply = std::move(reply)] { done(*reply); });
                }});
}

// The user may have lost its rights while the body arrived.
void AdminGateway::run_http(const HttpCaller&, const ApiRequestPtr& request, const HttpResultHandler& answer) {
  authorize(request, answer, [this, request, answer] { run_authorized(request, answer); });
}

void AdminGateway::run_authorized(const ApiRequestPtr& request, const HttpResultHandler& answer) {
  const manage::RequestUserPtr& user = request->user;
  request->now_s = read_clocks().wall_s;
  if (request->route->ends_login && request->login_end_s != 0 && user->principal()->is_in_catalog())
    logouts_.add(user->principal()->account(), request->login_end_s);
  const std::optional<manage::OperationRequest> command = manage::forwarded_command(*request, node_);
  if (!command) {
    manage::RequestStep step = manage::first_step(*request, context(user));
    const auto again = [this, request, answer] { guard_request(answer, [&] { run_http({}, request, answer); }); };
    if (ask_for_user(user, again)) return;
    return run(std::move(step), user, change_of(*request, user->address()), answer);
  }
  admin_.forward(*command, [request, answer, node = command->node](manage::AdminResult result) {
    Change change = change_of(*request, request->user->address());
    change.object = fmt::format("node '{}'", node);
    if (request->route->method != "GET") log(describe_change(change, result.ok()));
    answer({.result = std::move(result)});
  });
}

void AdminGateway::run(manage::RequestStep step, manage::RequestUserPtr user, Change change, HttpResultHandler answer) {
  // HttpQuota limits the requests of users, which must not use up those of operators.
  const auto is_of_operator = [](const auto& entry) { return entry.second.user->is_operator(); };
  if (user->is_operator() && !std::holds_alternative<manage::AdminResult>(step) &&
      static_cast<std::size_t>(std::ranges::count_if(pending_, is_of_operator)) >= manage::limits::kPendingRequestsMax)
    step = manage::AdminResult(
        manage::AdminError{"too many requests are in progress; try again", manage::kTemporary, "busy", {}});
  const RequestId id = ++last_id_;
  pending_[id] = {std::move(answer), std::chrono::steady_clock::now() + kRequestTimeout, std::move(user),
                  std::move(change)};
  if (pending_.size() == 1) start_timer();
  run_step(id, std::move(step));
}

manage::AdminContext AdminGateway::context(manage::RequestUserPtr user) const {
  return {admin_.catalog(),
          std::move(user),
          node_,
          admin_.app_running(),
          manage::random_value<std::uint32_t>(),
          admin_.condition(),
          read_clocks().wall_s,
          [this] { return admin_.cluster_status(); },
          &admin_.node_registry(),
          admin_.rules()};
}

void AdminGateway::run_step(RequestId id, manage::RequestStep step) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) return;
  if (auto* result = std::get_if<manage::AdminResult>(&step)) {
    has_had_changes_ |= found->second.changes_something && found->second.change.author != kFileAuthor;
    if (found->second.changes_something || found->second.change.is_always_logged)
      log(describe_change(found->second.change, result->ok()));
    const PendingRequest request = std::move(found->second);
    pending_.erase(found);
    return request.answer(
        {.result = std::move(*result), .unanswered = {request.unanswered.begin(), request.unanswered.end()}});
  }
  if (auto* source = std::get_if<manage::TextStep>(&step)) {
    const auto text = std::make_shared<LongText>(LongText{std::move(source->source), found->second.user});
    return produce_part(text, {}, [this, id, text](Result<std::string, manage::AdminError> part, bool is_last) {
      if (!part) return run_step(id, manage::AdminResult(std::move(part.error())));
      const auto request = pending_.find(id);
      if (request == pending_.end()) return;
      request->second.unanswered = text->unanswered;
      if (is_last) return run_step(id, manage::AdminResult(JsonValue(*part)));
      if (request->second.change.is_always_logged) log(describe_change(request->second.change, true));
      const HttpResultHandler answer = std::move(request->second.answer);
      pending_.erase(request);
      answer({.result = JsonValue(*part),
              .rest = reader_of(text),
              .unanswered = {text->unanswered.begin(), text->unanswered.end()}});
    });
  }
  if (auto* rows = std::get_if<manage::ShardQueryStep>(&step)) return run_query(id, std::move(*rows));
  if (auto* later = std::get_if<manage::LaterStep>(&step)) return run_later(id, std::move(*later));
  if (auto* call = std::get_if<manage::RegistryStep>(&step)) return run_registry_call(id, std::move(*call));
  if (auto* asked = std::get_if<manage::BackendStep>(&step))
    return ask_backend(std::move(asked->request),
                       [this, id, next = std::move(asked->next_step)](const access::BackendReply& reply) {
                         run_later(id, {std::bind_front(next, reply)});
                       });
  if (auto* client = std::get_if<manage::AmqpStep>(&step)) {
    found->second.changes_something |= client->changes_definitions;
    manage::AmqpTask task = std::move(client->task);
    const std::string vhost = client->vhost;
    return admin_.run(std::move(task), *found->second.user, vhost,
                      [this, id, step = std::move(*client)](manage::AmqpTaskResult result) {
                        run_step(id, guarded_step([&] { return manage::next_step(step, std::move(result)); }));
                      });
  }
  auto& command = std::get<manage::NodeCommandStep>(step);
  manage::NodeCommand wanted = std::move(command.command);
  found->second.changes_something |= !manage::is_read_only(wanted);
  if (auto* file = std::get_if<manage::ImportFile>(&wanted))
    file->is_from_configuration = found->second.change.author == kFileAuthor;
  admin_.run(std::move(wanted), found->second.user->principal(),
             [this, id, step = std::move(command)](manage::NodeReply reply) {
               auto result =
                   guarded_step<manage::AdminResult>([&] { return manage::next_step(step, std::move(reply)); });
               if (!step.resume) return run_step(id, std::move(result));
               run_later(id, {std::bind_front(step.resume, std::move(result))});
             });
}

// The registry knows its clients by their names, so it must not get that of an external user.
void AdminGateway::run_registry_call(RequestId id, manage::RegistryStep step) {
  PendingRequest& request = pending_.at(id);
  const access::Principal& user = *request.user->principal();
  if (!user.is_operator() && !user.has_catalog_permissions())
    return run_step(id, manage::refuse("the service registry supports only users from the internal database",
                                       manage::kUnavailable, "not_authorised"));
  request.changes_something |= step.is_change;
  admin_.registry_calls().run(std::move(step.call), request.user->principal(),
                              [this, id, next = std::move(step.next_step)](registry::Outcome outcome) {
                                run_step(id, guarded_step([&] { return next(std::move(outcome)); }));
                              });
}

void AdminGateway::run_later(RequestId id, manage::LaterStep step) {
  auto resume = [this, id, next = std::move(step.resume)] {
    if (const auto request = pending_.find(id); request != pending_.end())
      run_step(id, guarded_step([&] { return next(context(request->second.user)); }));
  };
  if (!step.compute) return boost::asio::post(context_, std::move(resume));
  offload(context_.get_executor(), std::move(step.compute), std::move(resume),
          [this, id](std::string_view description) {
            run_step(id, manage::AdminResult(failure_by_exception(description)));
          });
}

void AdminGateway::run_query(RequestId id, manage::ShardQueryStep step) {
  const manage::ShardQuery query = step.query;
  const bool local_only = step.local_only;
  pending_.at(id).changes_something |= changes_something(query);
  const auto on_rows = [this, id, step = std::move(step)](manage::Rows rows,
                                                          const std::vector<std::string>& unanswered = {}) {
    const auto request = pending_.find(id);
    if (request == pending_.end()) return;
    request->second.unanswered.insert(unanswered.begin(), unanswered.end());
    run_step(id, guarded_step([&] { return manage::next_step(step, std::move(rows), context(request->second.user)); }));
  };
  if (local_only)
    admin_.run_local(query, on_rows);
  else
    admin_.run(query, on_rows);
}

void AdminGateway::produce_part(const std::shared_ptr<LongText>& text, manage::Rows rows, PartHandler on_part) {
  auto progress = guarded_step<manage::TextProgress>(
      [&] { return text->source->step(std::move(rows), context(text->user), text->part); });
  if (auto* error = std::get_if<manage::AdminError>(&progress)) return on_part(std::move(*error), true);
  if (const auto* wanted = std::get_if<manage::TextQuery>(&progress)) {
    // A long list shows the queues of a node that does not answer as unreachable.
    const auto on_rows = [this, text, on_part = std::move(on_part)](manage::Rows found,
                                                                    const std::vector<std::string>& unanswered = {}) {
      text->unanswered.insert(unanswered.begin(), unanswered.end());
      produce_part(text, std::move(found), on_part);
    };
    return wanted->local_only ? admin_.run_local(wanted->query, on_rows) : admin_.run(wanted->query, on_rows);
  }
  const bool is_last = std::holds_alternative<manage::TextEnds>(progress);
  if (is_last || text->part.size() >= kPartBytes) return on_part(std::exchange(text->part, {}), is_last);
  boost::asio::post(context_, [this, text, on_part = std::move(on_part)] { produce_part(text, {}, on_part); });
}

TextReader AdminGateway::reader_of(std::shared_ptr<LongText> text) {
  return [this, text = std::move(text)](TextPartHandler on_part) {
    boost::asio::post(context_, [this, text, on_part = std::move(on_part)] {
      produce_part(text, {}, [on_part](const Result<std::string, manage::AdminError>& part, bool is_last) {
        on_part({part ? *part : std::string(), is_last, !part});
      });
    });
  };
}

void AdminGateway::start_timer() {
  if (pending_.empty()) return;
  timer_.expires_at(pending_.begin()->second.deadline);
  timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    const auto now = std::chrono::steady_clock::now();
    while (!pending_.empty() && pending_.begin()->second.deadline <= now)
      run_step(pending_.begin()->first, manage::AdminResult(manage::timed_out()));
    start_timer();
  });
}

}  // namespace warren::server
