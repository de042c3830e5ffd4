#include "server/settings/erlang/ldap_queries.hpp"

#include <fmt/core.h>

#include <span>

#include "auth/ldap/variables.hpp"
#include "base/limits.hpp"
#include "base/regex.hpp"
#include "server/settings/erlang/term.hpp"

namespace warren::server {
namespace {

using auth::LdapQuery;
using erlang::Term;
using MaybeQuery = Result<LdapQuery, std::string>;
using Terms = std::span<const Term>;

MaybeQuery query_in(const Term& term);

std::string no_query(const Term& term) {
  return fmt::format("{:.200} is not a valid query (see docs/guides/logins.md)", erlang::text_of(term));
}

Result<Term, std::string> only_term_of(std::string_view text) {
  text = text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
  if (text.ends_with('.')) text.remove_suffix(1);
  Result<Term, erlang::SyntaxError> list = erlang::parse_list_file(fmt::format("[{}\n].", text));
  if (!list) return fmt::format("the value is not a valid Erlang term: {}", list.error().why);
  if (list->items.size() != 1) return std::string("the value must be one Erlang term");
  return std::move(list->items.front());
}

bool is_text(const Term& term) { return term.kind == Term::Kind::string; }
bool is_attribute(const Term& term) { return is_text(term) && auth::is_attribute_name(term.text); }

std::optional<LdapQuery::Operand> operand_in(const Term& term) {
  if (is_text(term)) return LdapQuery::Operand{term.text};
  const Terms parts = term.items;
  if (term.is_tuple(2) && parts[0].is_atom("string") && is_text(parts[1])) return LdapQuery::Operand{parts[1].text};
  if (term.is_tuple(3) && parts[0].is_atom("attribute") && is_text(parts[1]) && is_attribute(parts[2]))
    return LdapQuery::Operand{parts[1].text, parts[2].text};
  return std::nullopt;
}

MaybeQuery combination_of(LdapQuery::Combination::Kind kind, Terms terms) {
  LdapQuery::Combination combination{kind, {}};
  for (const Term& term : terms) {
    MaybeQuery part = query_in(term);
    if (!part) return part;
    combination.parts.push_back(*std::move(part));
  }
  return LdapQuery{std::move(combination)};
}

// DN[, Attribute[, Scope]]
std::optional<LdapQuery> group_query(Terms arguments, bool is_nested) {
  if (arguments.size() > (is_nested ? 3u : 2u) || !is_text(arguments[0])) return std::nullopt;
  LdapQuery::InGroup query{arguments[0].text};
  if (is_nested) query.nesting = auth::SearchScope::subtree;
  if (arguments.size() > 1) {
    if (!is_attribute(arguments[1])) return std::nullopt;
    query.attribute = arguments[1].text;
  }
  if (arguments.size() > 2 && !arguments[2].is_atom("subtree")) {
    const std::string& scope = arguments[2].text;
    if (scope != "single_level" && scope != "singlelevel" && scope != "one_level" && scope != "onelevel")
      return std::nullopt;
    query.nesting = auth::SearchScope::one_level;
  }
  return LdapQuery{std::move(query)};
}

MaybeQuery choice_of(Terms rows) {
  LdapQuery::Choice choice;
  for (const Term& row : rows) {
    if (!row.is_tuple(3) || row.items[0].kind != Term::Kind::atom || !row.items[1].items.empty())
      return fmt::format("{:.200} is not a {{Variable, Value, Query}} tuple", erlang::text_of(row));
    if (!auth::is_variable(row.items[0].text)) return fmt::format("there is no variable '{:.100}'", row.items[0].text);
    MaybeQuery query = query_in(row.items[2]);
    if (!query) return query;
    choice.cases.emplace_back(row.items[0].text, row.items[1].text);
    choice.queries.push_back(*std::move(query));
  }
  return LdapQuery{std::move(choice)};
}

std::optional<LdapQuery> comparison_of(const Term& left_term, const Term& right_term, bool is_match) {
  const std::optional<LdapQuery::Operand> left = operand_in(left_term);
  const std::optional<LdapQuery::Operand> right = operand_in(right_term);
  if (!left || !right) return std::nullopt;
  const bool is_fixed_pattern = is_match && right->attribute.empty() && right->pattern.find("${") == std::string::npos;
  if (is_fixed_pattern && !Regex::compile(right->pattern)) return std::nullopt;
  return LdapQuery{LdapQuery::Comparison{is_match, *left, *right}};
}

// A query that contains no other one.
std::optional<LdapQuery> simple_query(const std::string& name, Terms arguments) {
  const Term& first = arguments[0];
  if (name == "in_group" || name == "in_group_nested") return group_query(arguments, name != "in_group");
  if (arguments.size() == 2 && (name == "equals" || name == "match"))
    return comparison_of(first, arguments[1], name == "match");
  if (arguments.size() != 1) return std::nullopt;
  if (name == "constant" && (first.is_atom("true") || first.is_atom("false")))
    return LdapQuery{LdapQuery::Constant{first.is_atom("true")}};
  if (name == "exists" && is_text(first)) return LdapQuery{LdapQuery::Exists{first.text}};
  return std::nullopt;
}

MaybeQuery query_in(const Term& term) {
  using Kind = LdapQuery::Combination::Kind;
  if (term.kind != Term::Kind::tuple || term.items.size() < 2 || term.items[0].kind != Term::Kind::atom)
    return no_query(term);
  const std::string& name = term.items[0].text;
  const Terms arguments = Terms(term.items).subspan(1);
  if (name == "not" && arguments.size() == 1) return combination_of(Kind::none, arguments);
  if (arguments.size() == 1 && arguments[0].kind == Term::Kind::list) {
    if (name == "and" || name == "or") return combination_of(name == "and" ? Kind::all : Kind::any, arguments[0].items);
    if (name == "for") return choice_of(arguments[0].items);
  }
  std::optional<LdapQuery> query = simple_query(name, arguments);
  if (!query) return no_query(term);
  return *std::move(query);
}

}  // namespace

Result<LdapQuery, std::string> read_ldap_query(std::string_view text) {
  const Result<Term, std::string> term = only_term_of(text);
  if (!term) return term.error();
  return query_in(*term);
}

Result<TagQueries, std::string> read_tag_queries(std::string_view text) {
  const Result<Term, std::string> list = only_term_of(text);
  if (!list) return list.error();
  if (list->kind != Term::Kind::list || list->items.size() > limits::kUserTagsMax)
    return fmt::format("the value must be a list of at most {} {{Tag, Query}} tuples", limits::kUserTagsMax);
  TagQueries queries;
  for (const Term& item : list->items) {
    if (!item.is_property()) return fmt::format("{:.200} is not a {{Tag, Query}} tuple", erlang::text_of(item));
    MaybeQuery query = query_in(item.items[1]);
    if (!query) return query.error();
    queries.emplace_back(item.items[0].text, *std::move(query));
  }
  return queries;
}

}  // namespace warren::server
