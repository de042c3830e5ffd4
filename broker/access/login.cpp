#include "broker/access/login.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/limits.hpp"
#include "base/password.hpp"
#include "broker/access/directory_name.hpp"
#include "broker/access/private_address.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::access {
namespace {

using Status = BackendReply::Status;

// A signed JWT has three parts, and the first is a JSON object in Base64 (RFC 7515, 7.1).
bool looks_like_token(const std::optional<Secret>& password) {
  return password && password->reveal().starts_with('e') && std::ranges::count(password->reveal(), '.') == 2;
}

// Whether the backend may have a password for this name. The refusal of a remote one does not show that.
bool may_know(Backend backend, std::string_view user, const broker::Catalog& catalog) {
  return backend == Backend::internal ? catalog.find_user(user) != nullptr : backend != Backend::oauth2;
}

BackendUse with_cache(BackendUse use) {
  use.is_cached = use.backend == Backend::http || use.backend == Backend::ldap;
  return use;
}

// The authoriser's view of the user counts. Tags add up, and the earlier end holds.
Identity combine(const Identity& authenticated, Identity authorised) {
  for (const std::string& tag : authenticated.tags)
    if (std::ranges::count(authorised.tags, tag) == 0) authorised.tags.push_back(tag);
  authorised.name = authenticated.name;
  authorised.ends_at_ms = std::min(authorised.ends_at_ms, authenticated.ends_at_ms);
  return authorised;
}

}  // namespace

bool LoginRules::uses(Backend backend) const {
  return std::ranges::any_of(chain, [backend](const ChainEntry& entry) { return entry.uses(backend); });
}

bool LoginRules::has_external_backend() const { return !std::ranges::all_of(chain, &ChainEntry::is_internal); }

bool LoginRules::is_loopback_only(std::string_view user, const ChainEntry& entry) const {
  if (!entry.uses(Backend::ldap)) return loopback_users.contains(std::string(user));
  return std::ranges::count(loopback_users, directory_name_key(user), directory_name_key) != 0;
}

std::optional<std::string> throttled_name(const Credentials& credentials, const LoginRules& rules) {
  if (rules.uses(Backend::oauth2) && looks_like_token(credentials.password)) return std::nullopt;
  // A longer name is never sent to the LDAP directory.
  const bool reaches_directory = rules.uses(Backend::ldap) && credentials.user.size() <= limits::kExternalNameBytesMax;
  return reaches_directory ? directory_name_key(credentials.user) : credentials.user;
}

void Login::start(const Context& context) { try_next_entries(context); }

void Login::on_reply(RequestId id, const BackendReply& reply, const Context& context) {
  const RequestId index = id - options_.first_id;
  if (result_ || index >= attempts_.size() || attempts_[index].stage == Attempt::Stage::ended) return;
  if (reply.status == Status::overdue)
    attempts_[index].is_overdue = true;
  else
    take_answer(index, reply, context);
  try_next_entries(context);
}

void Login::try_next_entries(const Context& context) {
  const auto has_ended = [](const Attempt& one) { return one.stage == Attempt::Stage::ended; };
  const std::vector<ChainEntry>& chain = context.rules.chain;
  while (!result_ && attempts_.size() < chain.size()) {
    if (!attempts_.empty() && !has_ended(attempts_.back()) && !attempts_.back().is_overdue) return;
    const ChainEntry& entry = chain[attempts_.size()];
    attempts_.push_back(
        {options_.prefers_cache ? ChainEntry{with_cache(entry.authn), with_cache(entry.authz)} : entry});
    ask(attempts_.size() - 1, context);
  }
  if (!result_ && std::ranges::all_of(attempts_, has_ended)) refuse();
}

// As in RabbitMQ, an external authoriser gets the password too.
void Login::ask(std::size_t index, const Context& context) {
  const Attempt& attempt = attempts_[index];
  const BackendUse to = attempt.asked();
  const bool is_authenticated = attempt.stage == Attempt::Stage::authorising;
  UserQuestion question{is_authenticated ? attempt.identity.name : credentials_.user, credentials_.password};
  std::optional<BackendReply> answer;
  if (to.backend == Backend::internal)
    answer = ask_catalog(attempt, question, context.catalog);
  else if (to.backend == Backend::oauth2 && !looks_like_token(question.password))
    answer = BackendReply::refusal("the password is not a signed token");
  else if (to.backend != Backend::oauth2 && question.name.size() > limits::kExternalNameBytesMax)
    answer = BackendReply::refusal(fmt::format("the user name is longer than {} bytes", limits::kExternalNameBytesMax));
  if (answer) return take_answer(index, *answer, context);
  context.requests.push_back({options_.first_id + static_cast<RequestId>(index), to, credentials_.address,
                              std::move(question), options_.is_explained});
}

std::optional<BackendReply> Login::ask_catalog(const Attempt& attempt, UserQuestion& question,
                                               const broker::Catalog& catalog) {
  const bool is_authenticated = attempt.stage == Attempt::Stage::authorising;
  const broker::UserDefinition* user = question.name.empty() ? nullptr : catalog.find_user(question.name);
  if (user == nullptr && (is_authenticated || options_.is_explained))
    return BackendReply::refusal(fmt::format("there is no local user '{:.255}'", question.name));
  if (user == nullptr) return BackendReply::refusal(std::string(kInvalidCredentials));
  if (!is_authenticated && question.password) {
    if (is_slow_hash(user->password_hash)) {
      question.slow_hash = user->password_hash;
      return std::nullopt;
    }
    if (!password_matches(user->password_hash, question.password->reveal()))
      return BackendReply::refusal(std::string(kInvalidCredentials));
  }
  return BackendReply{.status = Status::granted, .identity = {question.name}};
}

void Login::take_answer(std::size_t index, const BackendReply& reply, const Context& context) {
  Attempt& attempt = attempts_[index];
  if (options_.is_explained) explain(index, reply);
  const Backend backend = attempt.asked().backend;
  const bool was_authenticated = attempt.stage == Attempt::Stage::authorising;
  if (reply.status != Status::granted) {
    has_outage_ |= reply.status != Status::refused;
    was_busy_ |= reply.status == Status::busy;
    was_password_refused_ |=
        reply.status == Status::refused && !was_authenticated && may_know(backend, credentials_.user, context.catalog);
    const bool names_backend = context.rules.has_external_backend();
    attempt.reason = names_backend ? fmt::format("{}: {}", name_of(backend), reply.reason) : reply.reason;
    attempt.stage = Attempt::Stage::ended;
    return;
  }
  attempt.identity = was_authenticated ? combine(attempt.identity, reply.identity) : reply.identity;
  if (was_authenticated || backend == attempt.entry.authz.backend) return accept(attempt, context.rules);
  attempt.stage = Attempt::Stage::authorising;
  ask(index, context);
}

std::string Login::why_too_far(const Attempt& attempt, const LoginRules& rules) const {
  if (credentials_.is_loopback && !credentials_.is_relayed) return {};
  const std::string& name = attempt.identity.name;
  const std::string_view relayed =
      credentials_.is_relayed ? ", and not through a proxy or a non-administrator's link" : "";
  if (rules.is_loopback_only(name, attempt.entry))
    return fmt::format("user '{}' can only connect via localhost{}", name, relayed);
  if (rules.guest_reach == GuestReach::anywhere || name != "guest" || credentials_.password != Secret("guest"))
    return {};
  if (rules.guest_reach == GuestReach::loopback)
    return "user 'guest' has its default password although a password variable is set, so it can only connect via "
           "localhost";
  if (!credentials_.is_relayed && is_private_address(credentials_.address)) return {};
  return fmt::format("user 'guest' has its default password, so it can only connect from a private network{}", relayed);
}

void Login::accept(Attempt& attempt, const LoginRules& rules) {
  if (std::string why = why_too_far(attempt, rules); !why.empty())
    result_ = {LoginResult::Status::not_local, nullptr, std::move(why), true};
  else
    result_ = {LoginResult::Status::accepted, Principal::of_login(attempt.entry, std::move(attempt.identity),
                                                                  credentials_.password.value_or(Secret()))};
}

void Login::refuse() {
  std::string reason = fmt::format("user '{:.255}' - ", credentials_.user);
  for (const Attempt& attempt : attempts_)
    reason.append(&attempt == attempts_.data() ? "" : "; ").append(attempt.reason);
  // An outage of one backend must not allow unlimited guesses at another one.
  result_ = {was_busy_ ? LoginResult::Status::busy : LoginResult::Status::refused, nullptr, std::move(reason),
             !has_outage_ || was_password_refused_, has_outage_};
}

void Login::explain(std::size_t index, const BackendReply& reply) {
  const Attempt& attempt = attempts_[index];
  const std::string_view role = attempt.entry.authn.backend == attempt.entry.authz.backend ? ""
                                : attempt.stage == Attempt::Stage::authenticating          ? " (authn)"
                                                                                           : " (authz)";
  steps_.push_back(fmt::format("Backend {}: {}{}", index + 1, name_of(attempt.asked().backend), role));
  for (const std::string& step : reply.steps) steps_.push_back("  " + step);
  if (reply.status == Status::granted)
    steps_.push_back(fmt::format("  accepts user '{}'", reply.identity.name));
  else
    steps_.push_back(fmt::format("  {}: {}", reply.status == Status::refused ? "refuses" : "fails", reply.reason));
}

}  // namespace warren::access
