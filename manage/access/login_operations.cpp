// Operations that try a login: authenticate_user and explain_login.
#include <fmt/format.h>

#include <deque>
#include <memory>
#include <utility>

#include "base/text/url.hpp"
#include "broker/access/login.hpp"
#include "broker/access/rights.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/names.hpp"

namespace warren::manage {
namespace {

using access::BackendReply;
using access::Permission;
using access::Resource;

// ---- a login as steps of a request ----

using OnLoginResult = std::function<RequestStep(const access::Login&, const AdminContext&)>;

// A step gets no reply `overdue`, so the login asks one backend at a time.
RequestStep continue_login(const std::shared_ptr<access::Login>& login, std::vector<access::BackendRequest> requests,
                           const OnLoginResult& on_result, const AdminContext& context) {
  if (login->result()) return on_result(*login, context);
  const access::RequestId id = requests.front().id;
  return BackendStep{std::move(requests.front()),
                     [login, id, on_result](const BackendReply& reply, const AdminContext& now) {
                       std::vector<access::BackendRequest> further;
                       login->on_reply(id, reply, {now.catalog, now.rules.logins, further});
                       return continue_login(login, std::move(further), on_result, now);
                     }};
}

RequestStep run_login(access::Credentials credentials, access::Login::Options options, const AdminContext& context,
                      const OnLoginResult& on_result) {
  const auto login = std::make_shared<access::Login>(std::move(credentials), options);
  std::vector<access::BackendRequest> requests;
  login->start({context.catalog, context.rules.logins, requests});
  return continue_login(login, std::move(requests), on_result, context);
}

RequestStep authenticate_user(const JsonMap& arguments, const AdminContext& context) {
  const auto on_result = [](const access::Login& login, const AdminContext&) -> RequestStep {
    const access::LoginResult& result = *login.result();
    if (result.user != nullptr) return AdminResult(JsonValue("Success"));
    if (result.status == access::LoginResult::Status::busy)
      return refuse(result.reason + "; try again", kTemporary, "busy");
    return refuse(fmt::format("failed to authenticate user \"{}\"\n{}", login.credentials().user, result.reason),
                  kDataError, "not_authenticated");
  };
  return run_login({text_in(arguments, "username"), Secret(text_in(arguments, "password")), {}, true}, {}, context,
                   on_result);
}

// ---- explain_login ----

struct Explanation {
  std::string address;
  std::deque<access::Question> questions;  // that are still to be explained
  std::vector<std::string> lines = {};
  access::PrincipalPtr user = {};

  RequestStep end(bool has_failed) const {
    return AdminResult(
        JsonValue(JsonMap{{"message", fmt::format("{}", fmt::join(lines, "\n"))}, {"failed", has_failed}}));
  }
};

// Returns what a client would be asked for the access in the arguments, in the same order.
Result<std::deque<access::Question>, AdminError> questions_in(const JsonMap& arguments) {
  const bool is_queue = arguments.contains("queue");
  const bool is_exchange = arguments.contains("exchange");
  if (is_queue && is_exchange) return invalid_argument("specify --queue or --exchange, not both");
  if (arguments.contains("routing_key") && !is_exchange) return invalid_argument("--routing-key requires --exchange");
  if (arguments.contains("permission") != (is_queue || is_exchange))
    return invalid_argument("--permission must be used together with --queue or --exchange");
  std::deque<access::Question> questions;
  if (arguments.contains("vhost") || is_queue || is_exchange) questions.push_back({vhost_in(arguments)});
  if (!is_queue && !is_exchange) return questions;
  const std::optional<Permission> permission = access::permission_named(text_of(arguments, "permission"));
  if (!permission) return invalid_argument("the permission must be configure, write or read");
  std::string name = text_in(arguments, is_queue ? "queue" : "exchange");
  if (is_exchange && name.empty()) name = kDefaultExchangeName;
  questions.push_back({vhost_in(arguments), is_queue ? Resource::queue : Resource::exchange, *permission, name});
  if (!arguments.contains("routing_key")) return questions;
  if (permission == Permission::configure) return invalid_argument("--routing-key requires --permission write or read");
  questions.push_back({vhost_in(arguments), Resource::topic, *permission, name, text_in(arguments, "routing_key")});
  return questions;
}

std::string heading_of(const access::Question& question) {
  if (question.resource == Resource::vhost) return fmt::format("Access to vhost '{}'", question.vhost);
  const std::string object = question.resource == Resource::topic
                                 ? fmt::format("routing key '{}' of exchange", question.routing_key)
                                 : std::string(name_of(question.resource));
  return fmt::format("Permission {} for {} '{}'", name_of(question.permission), object, question.name);
}

// The narrowest scope that grants the access, without its prefix.
std::string scope_for(const access::Access& wanted) {
  const std::string vhost = encode_percent(wanted.vhost);
  if (wanted.resource == Resource::vhost) return fmt::format("PERMISSION:{}/NAME", vhost);
  const std::string scope = fmt::format("{}:{}/{}", name_of(wanted.permission), vhost, encode_percent(wanted.name));
  return wanted.resource == Resource::topic ? fmt::format("{}/{}", scope, encode_percent(wanted.routing_key)) : scope;
}

// Describes the rule that decides an access that needs no backend.
std::string local_rule_for(const access::Principal& user, const access::Access& wanted,
                           const broker::Catalog& catalog) {
  if (!user.has_catalog_permissions()) return "the token needs a scope that matches " + scope_for(wanted);
  if (wanted.resource == Resource::topic) {
    const auto* found = catalog.tenants().topic_permission(wanted.vhost_id, user.account(), wanted.name);
    if (found == nullptr) return "the local user has no topic permissions for this exchange, so all keys are allowed";
    return fmt::format("the local user's topic permissions are write '{}', read '{}'", found->write, found->read);
  }
  const broker::PermissionDefinition* found = catalog.find_permission(wanted.vhost_id, user.account());
  if (found == nullptr) return "the local user has no permissions in this vhost";
  return fmt::format("the local user's permissions are configure '{}', write '{}', read '{}'", found->configure,
                     found->write, found->read);
}

RequestStep explain_accesses(const std::shared_ptr<Explanation>& explanation, const AdminContext& context) {
  if (explanation->questions.empty()) return explanation->end(false);
  const access::Question question = std::move(explanation->questions.front());
  explanation->questions.pop_front();
  explanation->lines.push_back(heading_of(question));
  const auto conclude = [explanation](const BackendReply& reply, const AdminContext& now) {
    for (const std::string& step : reply.steps) explanation->lines.push_back("  " + step);
    const bool is_granted = reply.status == BackendReply::Status::granted;
    explanation->lines.push_back(is_granted             ? "  granted"
                                 : reply.reason.empty() ? "  refused"
                                                        : "  refused: " + reply.reason);
    return is_granted ? explain_accesses(explanation, now) : explanation->end(true);
  };
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(question.vhost);
  if (vhost == nullptr) return conclude(BackendReply::refusal("the vhost does not exist"), context);
  const access::Access wanted{vhost->id,           vhost->name,   question.resource,
                              question.permission, question.name, question.routing_key};
  const broker::Exchange* exchange =
      question.resource == Resource::exchange ? context.catalog.find_exchange(vhost->id, question.name) : nullptr;
  if (exchange != nullptr && exchange->type_info->name == "topic" && explanation->questions.empty() &&
      question.permission != Permission::configure)
    explanation->lines.emplace_back(
        "  this is a topic exchange, so each routing key is checked too; try --routing-key");
  const access::Verdict verdict = access::Rights(explanation->user).check(context.catalog, wanted);
  if (verdict != access::Verdict::unknown)
    return conclude(
        {.status = verdict == access::Verdict::granted ? BackendReply::Status::granted : BackendReply::Status::refused,
         .steps = {local_rule_for(*explanation->user, wanted, context.catalog)}},
        context);
  BackendStep step{access::BackendRequest::for_access(0, explanation->user, question, explanation->address), conclude};
  step.request.is_explained = true;
  return step;
}

RequestStep explain_result(const std::shared_ptr<Explanation>& explanation, const access::Login& login,
                           const AdminContext& context) {
  const access::LoginResult& result = *login.result();
  std::vector<std::string>& lines = explanation->lines = login.steps();
  if (result.user == nullptr) {
    lines.push_back(result.status == access::LoginResult::Status::not_local
                        ? fmt::format("The login is refused: {} (loopback_users).", result.reason)
                        : "The login is refused.");
    return explanation->end(true);
  }
  const access::Principal& user = *(explanation->user = result.user);
  lines.push_back(fmt::format("The login is accepted: user '{}', tags [{}], permissions from {}.", user.name(),
                              fmt::join(user.tags(context.catalog), ", "), name_of(user.entry().authz.backend)));
  if (user.identity().ends_at_ms != kNever)
    lines.push_back(
        fmt::format("The login expires with its token, in {} s.", user.identity().ends_at_ms / 1000 - context.now_s));
  if (context.rules.logins.is_loopback_only(user.identity().name, user.entry()))
    lines.emplace_back("This user can only log in from localhost (loopback_users).");
  if (explanation->questions.empty()) lines.emplace_back("No permissions were checked; add --vhost to check them.");
  return explain_accesses(explanation, context);
}

RequestStep explain_login(const JsonMap& arguments, const AdminContext& context) {
  Result<std::deque<access::Question>, AdminError> questions = questions_in(arguments);
  if (!questions) return AdminResult(std::move(questions.error()));
  const std::string address = arguments.contains("address") ? text_in(arguments, "address") : "127.0.0.1";
  access::Credentials credentials{text_in(arguments, "username"), Secret(text_in(arguments, "password")), address,
                                  address.starts_with("127.") || address == "::1"};
  if (flag_of(arguments, "certificate")) credentials.password.reset();
  const auto explanation = std::make_shared<Explanation>(Explanation{address, std::move(*questions)});
  return run_login(std::move(credentials), {.is_explained = true}, context,
                   std::bind_front(explain_result, explanation));
}

const Operation kLoginOperations[] = {
    {.name = "authenticate_user",
     .meaning = "Checks a user's password",
     .arguments = {{"username"}, {"password"}},
     .shape = ResultShape::text,
     .banner = "Authenticating user \"{username}\" ...",
     .run = authenticate_user},
    {.name = "explain_login",
     .meaning = "Tests authentication, and optionally authorization, showing each step of each backend; reads the "
                "password or token from standard input if omitted",
     .arguments = {{"username"}, {"password"}},
     .options = {{"queue", 0, "name", "check access to this queue"},
                 {"exchange", 0, "name", "check access to this exchange"},
                 {.name = "permission",
                  .value = "permission",
                  .meaning = "the permission to check: configure, write or read",
                  .accepted = one_of("configure, write, read")},
                 {"routing_key", 0, "key", "also check topic permissions for this routing key"},
                 {"address", 0, "address", "the client's IP address (default: 127.0.0.1)"},
                 {"certificate", 0, {}, "simulate client certificate authentication; the password is ignored"}},
     .takes_vhost = true,
     .shape = ResultShape::report,
     .run = explain_login,
     .routes = {{"POST", "/api/auth/explain"}}},
};

}  // namespace

std::span<const Operation> login_operations() { return kLoginOperations; }

}  // namespace warren::manage
