#include "auth/ldap/conversation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "auth/ldap/variables.hpp"
#include "base/regex.hpp"

namespace warren::auth {
namespace {

using access::BackendReply;
template <class Value>
using Answer = Directory::Answer<Value>;
using Entries = std::vector<Directory::Entry>;

// The groups of one user include those that it is in through other groups.
constexpr std::size_t kGroupsMax = 2000;

bool has_zero_byte(std::string_view text) { return text.find('\0') != text.npos; }

// Active Directory knows a user as DOMAIN\name too.
LdapVariables variables_of(const std::string& user) {
  LdapVariables variables{{"username", user}};
  if (const std::size_t end = user.find('\\'); end != user.npos) {
    variables["ad_domain"] = user.substr(0, end);
    variables["ad_user"] = user.substr(end + 1);
  }
  return variables;
}

// Lives for one request. Requires: the constructor's references outlive it.
class Conversation {
 public:
  Conversation(const LdapRules& rules, Directory& directory, Trace& trace)
      : rules_(rules), directory_(directory), trace_(trace) {}

  BackendReply answer(const access::UserQuestion& question);
  BackendReply answer(const access::AccessQuestion& asked);

 private:
  // ---- the user ----
  // Sets the variable user_dn, and checks the password if there is one.
  Answer<Done> find_user();
  Answer<std::string> look_up_dn(const SearchAccount& account, const std::string& fallback);
  Answer<Done> bind_as(const SearchAccount& account);
  Answer<Entries> search(const SearchAccount& account, const Directory::Search& wanted);

  // ---- queries ----
  Answer<bool> evaluate(const LdapQuery& query) {
    return std::visit([this](const auto& form) { return evaluate(form); }, query.form);
  }
  Answer<bool> evaluate(const LdapQuery::Constant& query) { return query.value; }
  Answer<bool> evaluate(const LdapQuery::Combination& query);
  Answer<bool> evaluate(const LdapQuery::Exists& query);
  Answer<bool> evaluate(const LdapQuery::InGroup& query);
  Answer<bool> evaluate(const LdapQuery::Choice& query);
  Answer<bool> evaluate(const LdapQuery::Comparison& query);
  Answer<bool> finds_entry(const Directory::Search& wanted);
  Answer<bool> is_in_nested_group(const std::string& group, const LdapQuery::InGroup& query);
  Answer<std::vector<std::string>> values_of(const LdapQuery::Operand& operand, PatternUse use);

  std::string fill(std::string_view pattern, PatternUse use) const { return fill_pattern(pattern, variables_, use); }
  bool looks_up_before_bind() const {
    return !rules_.dn_lookup_attribute.empty() && rules_.dn_lookup_account.kind != SearchAccount::Kind::as_user;
  }
  // The name with which the user binds.
  std::string bind_name() const {
    if (looks_up_before_bind()) return variables_.at("user_dn");
    return fill(rules_.user_bind_pattern.empty() ? rules_.user_dn_pattern : rules_.user_bind_pattern, PatternUse::name);
  }

  const LdapRules& rules_;
  Directory& directory_;
  Trace& trace_;
  LdapVariables variables_;
  std::string lookup_fault_;  // why the search has not found the user's DN; empty: it has, or there was none
  Secret password_;           // the user's; empty: unknown
  const SearchAccount* bound_ = nullptr;  // null: this request has not bound yet
};

const SearchAccount kAsUser;

BackendReply Conversation::answer(const access::UserQuestion& question) {
  // RFC 4513, 5.1.2: a directory may take this for an anonymous bind, and report success.
  if (question.password && question.password->empty()) return BackendReply::refusal("the password is empty");
  if (question.name.empty() || has_zero_byte(question.name))
    return BackendReply::refusal("the user name is empty or contains a NUL byte");
  variables_ = variables_of(question.name);
  password_ = question.password.value_or(Secret());
  if (Answer<Done> found = find_user(); !found) return std::move(found.error());
  access::Identity user{.name = question.name,
                        .dn = variables_.at("user_dn"),
                        .needs_password = rules_.query_account.kind == SearchAccount::Kind::as_user};
  for (const auto& [tag, query] : rules_.tag_queries) {
    Answer<bool> has_tag = evaluate(query);
    // As in RabbitMQ, a query that fails only withholds its tag.
    trace_.add("tag {}: {}", tag, !has_tag ? "no, because " + has_tag.error().reason : *has_tag ? "yes" : "no");
    if (has_tag && *has_tag) user.tags.push_back(tag);
  }
  return {.status = BackendReply::Status::granted, .identity = std::move(user)};
}

BackendReply Conversation::answer(const access::AccessQuestion& asked) {
  using access::Resource;
  const access::Question& question = asked.question;
  password_ = asked.user->password();
  variables_ = variables_of(asked.user->identity().name);
  variables_["user_dn"] = asked.user->identity().dn;
  variables_["vhost"] = question.vhost;
  if (question.resource != Resource::vhost) {
    variables_["resource"] = name_of(question.resource);
    variables_["name"] = question.name;
    variables_["permission"] = name_of(question.permission);
  }
  if (question.resource == Resource::topic) variables_["routing_key"] = question.routing_key;
  const auto [name, query] = question.resource == Resource::vhost   ? std::pair("vhost", &rules_.vhost_query)
                             : question.resource == Resource::topic ? std::pair("topic", &rules_.topic_query)
                                                                    : std::pair("resource", &rules_.resource_query);
  Answer<bool> is_granted = evaluate(*query);
  if (!is_granted) return std::move(is_granted.error());
  if (*is_granted) return {BackendReply::Status::granted};
  return BackendReply::refusal(fmt::format("{}_access_query is false", name));
}

// ---- the user ----

Answer<Done> Conversation::find_user() {
  std::string& dn = variables_["user_dn"] = fill(rules_.user_dn_pattern, PatternUse::name);
  const bool has_password = !password_.empty();
  if (has_password && !looks_up_before_bind())
    if (Answer<Done> bound = bind_as(kAsUser); !bound) return bound;
  if (!rules_.dn_lookup_attribute.empty()) {
    const SearchAccount& account = looks_up_before_bind() ? rules_.dn_lookup_account
                                   : has_password         ? kAsUser
                                                          : rules_.query_account;
    Answer<std::string> found = look_up_dn(account, dn);
    if (!found) return std::move(found.error());
    dn = std::move(*found);
  }
  if (has_password) {
    Answer<Done> bound = bind_as(kAsUser);
    if (!bound && !lookup_fault_.empty()) bound.error().reason.insert(0, lookup_fault_ + "; ");
    return bound;
  }
  // A certificate has proven the name, but not that the directory has this user.
  Answer<bool> exists = finds_entry({dn});
  if (!exists) return std::move(exists.error());
  if (!*exists) return BackendReply::refusal(fmt::format("the directory has no entry '{}'", dn));
  return Done{};
}

// As in RabbitMQ, the name itself is tried if no single entry has it. So a user can also log in with a DN.
Answer<std::string> Conversation::look_up_dn(const SearchAccount& account, const std::string& fallback) {
  const std::string value = fill(rules_.user_dn_pattern, PatternUse::text);
  Answer<Entries> found = search(
      account, {rules_.dn_lookup_base, SearchScope::subtree, equality_filter(rules_.dn_lookup_attribute, value)});
  if (!found) return std::move(found.error());
  if (found->size() == 1) return std::move(found->front().dn);
  lookup_fault_ = fmt::format("{} entries below '{}' have this {}, so the user name is used as the DN", found->size(),
                              rules_.dn_lookup_base, rules_.dn_lookup_attribute);
  trace_.add("{}", lookup_fault_);
  return fallback;
}

Answer<Done> Conversation::bind_as(const SearchAccount& account) {
  const bool is_user = account.kind == SearchAccount::Kind::as_user;
  if (bound_ != nullptr && (bound_ == &account || (is_user && bound_->kind == account.kind))) return Done{};
  if (is_user && password_.empty())
    return BackendReply::refusal(
        "looking up a user without a password requires a bind account in auth_ldap.other_bind");
  Answer<Done> bound =
      is_user ? directory_.bind(bind_name(), password_, false) : directory_.bind(account.dn, account.password, true);
  bound_ = bound ? &account : nullptr;
  // The node's own account is no fault of the user.
  if (!bound && !is_user) bound.error().status = BackendReply::Status::failed;
  return bound;
}

Answer<Entries> Conversation::search(const SearchAccount& account, const Directory::Search& wanted) {
  if (has_zero_byte(wanted.base)) return BackendReply::refusal("the search DN contains a NUL byte");
  if (Answer<Done> bound = bind_as(account); !bound) return std::move(bound.error());
  return directory_.search(wanted);
}

// ---- queries ----

Answer<bool> Conversation::evaluate(const LdapQuery::Combination& query) {
  using Kind = LdapQuery::Combination::Kind;
  for (const LdapQuery& part : query.parts) {
    Answer<bool> value = evaluate(part);
    if (!value) return value;
    if (*value != (query.kind == Kind::all)) return query.kind == Kind::any;
  }
  return query.kind != Kind::any;
}

Answer<bool> Conversation::evaluate(const LdapQuery::Exists& query) {
  return finds_entry({fill(query.dn_pattern, PatternUse::name)});
}

Answer<bool> Conversation::evaluate(const LdapQuery::InGroup& query) {
  const std::string group = fill(query.dn_pattern, PatternUse::name);
  if (query.nesting) return is_in_nested_group(group, query);
  return finds_entry({group, SearchScope::base, equality_filter(query.attribute, variables_.at("user_dn"))});
}

Answer<bool> Conversation::evaluate(const LdapQuery::Choice& query) {
  for (std::size_t i = 0; i < query.cases.size(); ++i) {
    const auto& [name, value] = query.cases[i];
    if (const auto variable = variables_.find(name); variable == variables_.end() || variable->second != value)
      continue;
    trace_.add("for: {} is '{}'", name, value);
    return evaluate(query.queries[i]);
  }
  return BackendReply::refusal("no clause of the 'for' query applies");
}

Answer<bool> Conversation::evaluate(const LdapQuery::Comparison& query) {
  auto left = values_of(query.left, PatternUse::text);
  if (!left) return std::move(left.error());
  auto right = values_of(query.right, query.is_match ? PatternUse::regex : PatternUse::text);
  if (!right) return std::move(right.error());
  bool is_true = !query.is_match && std::ranges::find_first_of(*left, *right) != left->end();
  for (std::size_t i = 0; query.is_match && !is_true && i < right->size(); ++i) {
    const Result<Regex, std::string> pattern = Regex::compile((*right)[i]);
    if (!pattern)
      return BackendReply::refusal(
          fmt::format("'{:.200}' is not a valid regular expression: {}", (*right)[i], pattern.error()));
    // A longer text would not match, and so pass under a negation.
    if (std::ranges::any_of(*left, [](const std::string& one) { return one.size() > Regex::kNameBytesMax; }))
      return BackendReply::refusal(
          fmt::format("a value is too long for a 'match' query (limit: {} bytes)", Regex::kNameBytesMax));
    is_true = std::ranges::any_of(*left, [&](const std::string& one) { return pattern->matches(one); });
  }
  trace_.add("{} '{}', '{}': {}", query.is_match ? "match" : "equals", fmt::join(*left, "' or '"),
             fmt::join(*right, "' or '"), is_true);
  return is_true;
}

Answer<bool> Conversation::finds_entry(const Directory::Search& wanted) {
  // The empty DN is that of the server's own entry, which always exists.
  if (wanted.base.empty()) return false;
  Answer<Entries> found = search(rules_.query_account, wanted);
  if (!found) return std::move(found.error());
  return !found->empty();
}

// Goes upwards from the user, because a group may have far more members than a member has groups.
Answer<bool> Conversation::is_in_nested_group(const std::string& group, const LdapQuery::InGroup& query) {
  const std::string& base = rules_.group_lookup_base.empty() ? rules_.dn_lookup_base : rules_.group_lookup_base;
  if (base.empty()) return BackendReply::refusal("in_group_nested needs auth_ldap.group_lookup_base");
  // A DN has many spellings, and only the directory knows which are equal. So its own one is compared.
  Answer<Entries> wanted = search(rules_.query_account, {group});
  if (!wanted) return std::move(wanted.error());
  const std::string& group_dn = wanted->empty() ? group : wanted->front().dn;
  std::vector<std::string> members{variables_.at("user_dn")};
  std::set<std::string> seen;
  for (std::size_t next = 0; next < members.size(); ++next) {
    Answer<Entries> groups =
        search(rules_.query_account, {base, *query.nesting, equality_filter(query.attribute, members[next])});
    if (!groups) return std::move(groups.error());
    for (Directory::Entry& one : *groups) {
      if (is_same_dn(one.dn, group_dn)) return true;
      if (seen.insert(one.dn).second) members.push_back(std::move(one.dn));
    }
    if (seen.size() > kGroupsMax)
      return BackendReply::refusal(fmt::format("the user is in more than {} groups", kGroupsMax));
  }
  return false;
}

Answer<std::vector<std::string>> Conversation::values_of(const LdapQuery::Operand& operand, PatternUse use) {
  if (operand.attribute.empty()) return std::vector{fill(operand.pattern, use)};
  Answer<Entries> found =
      search(rules_.query_account, {.base = fill(operand.pattern, PatternUse::name), .attribute = operand.attribute});
  if (!found) return std::move(found.error());
  return found->empty() ? std::vector<std::string>() : std::move(found->front().values);
}

}  // namespace

BackendReply ask_directory(const access::BackendRequest& request, const LdapRules& rules, Directory& directory,
                           Trace& trace) {
  Conversation conversation(rules, directory, trace);
  return std::visit([&conversation](const auto& question) { return conversation.answer(question); }, request.question);
}

}  // namespace warren::auth
