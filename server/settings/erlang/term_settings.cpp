#include "server/settings/erlang/term_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/text/json.hpp"
#include "server/settings/erlang/term.hpp"
#include "server/settings/erlang/term_names.hpp"
#include "server/settings/setting_row.hpp"
#include "server/settings/values.hpp"

namespace warren::server {
namespace {

using erlang::Term;

constexpr std::string_view kNoSuchSetting = "Warren has no such setting";
constexpr std::string_view kUnknownForm = "Warren does not support a value in this form";

// Returns why the line is not applied; empty: it is.
std::string_view reason_against(std::string_view name) {
  const std::optional<FoundSetting> found = find_setting(name);
  if (!found) return kNoSuchSetting;
  return found->row->use == SettingRow::Use::applied ? std::string_view() : found->row->description;
}

// The beginnings of names whose parameters protect something, or change what clients see.
constexpr std::string_view kEssential[] = {"amqp_client.ssl_options",
                                           "auth_",
                                           "channel_interceptors",
                                           "credential_validator",
                                           "default_",
                                           "incoming_message_interceptors",
                                           "loopback_users",
                                           "management.listener.ssl_opts.",
                                           "management.restrictions",
                                           "management.ssl.",
                                           "prometheus.ssl.",
                                           "runtime_parameters",
                                           "ssl_options.",
                                           "trace_vhosts"};

// Whether the node must not start without the parameter, which it cannot apply.
bool is_essential(std::string_view name, const Term& value) {
  if ((value.kind == Term::Kind::list && value.items.empty()) || value.is_atom("undefined")) return false;
  const std::optional<FoundSetting> found = find_setting(name);
  if (found && found->row->use != SettingRow::Use::applied) return found->row->use == SettingRow::Use::rejected;
  return std::ranges::any_of(kEssential, [name](std::string_view begin) { return name.starts_with(begin); });
}

// ---- values ----

// {127,0,0,1}, or eight numbers for IPv6.
std::optional<std::string> address_in(const Term& term) {
  const bool is_ipv4 = term.is_tuple(4);
  if (!is_ipv4 && !term.is_tuple(8)) return std::nullopt;
  std::vector<std::uint16_t> parts;
  for (const Term& item : term.items)
    if (!parse_number<std::uint16_t>(item.text, 0, is_ipv4 ? 255 : 65535, parts.emplace_back())) return std::nullopt;
  return is_ipv4 ? fmt::format("{}", fmt::join(parts, ".")) : fmt::format("{:x}", fmt::join(parts, ":"));
}

// Returns the value as a line of rabbitmq.conf would have it.
std::optional<std::string> scalar_in(const Term& term) {
  if (term.kind == Term::Kind::list || term.kind == Term::Kind::function) return std::nullopt;
  if (term.kind != Term::Kind::tuple) return term.text;
  if (term.is_property() && term.items[0].text == "encrypted") return "encrypted:";
  return address_in(term);
}

// The lines of rabbitmq.conf that one parameter stands for. A function that returns false has met a form of value that
// it does not know.
struct TermLines {
  std::string name;  // of the parameter in rabbitmq.conf
  std::vector<std::pair<std::string, std::string>> lines = {};

  bool add(std::string_view suffix, std::string value) {
    lines.emplace_back(std::string(name).append(suffix), std::move(value));
    return true;
  }
  bool add(std::string_view suffix, const Term& term) {
    std::optional<std::string> value = scalar_in(term);
    return value && add(suffix, *std::move(value));
  }
  bool add_items(std::string_view suffix, const Term& list) {
    for (std::size_t i = 0; i < list.items.size(); ++i)
      if (!add(fmt::format("{}.{}", suffix, i + 1), list.items[i])) return false;
    return list.kind == Term::Kind::list;
  }
};

// ---- parameters ----

bool translate_plain(const Term& term, TermLines& out) {
  if (term.is_atom("undefined")) return reason_against(out.name).empty();  // the default
  if (term.kind != Term::Kind::list) return out.add("", term);
  if (!find_setting(out.name + ".1")) return false;
  return term.items.empty() ? out.add("", "none") : out.add_items("", term);
}

// An item is a port, {Address, Port} or {Address, Port, Family}.
bool translate_listeners(const Term& term, TermLines& out) {
  Term list = term;
  for (Term& item : list.items) {
    if (!item.is_tuple(2) && !item.is_tuple(3)) continue;
    const std::string host = scalar_in(item.items[0]).value_or("");
    const std::string address = host == "auto" ? "::" : host == "localhost" ? "127.0.0.1" : host;
    item = {Term::Kind::string, fmt::format("{}:{}", address, item.items[1].text)};
  }
  return translate_plain(list, out);
}

// A module, or {Authentication, Authorisation}. The latter may be a list, but Warren asks only one backend.
bool translate_backend(const Term& term, const std::string& suffix, TermLines& out) {
  if (!term.is_tuple(2)) return out.add(suffix, term);
  const Term& authz = term.items[1];
  return out.add(suffix + ".authn", term.items[0]) &&
         out.add(suffix + ".authz", authz.items.size() == 1 ? authz.items[0] : authz);
}

bool translate_backends(const Term& term, TermLines& out) {
  for (std::size_t i = 0; i < term.items.size(); ++i)
    if (!translate_backend(term.items[i], fmt::format(".{}", i + 1), out)) return false;
  return term.kind == Term::Kind::list;
}

// as_user, anon or {DN, Password}.
bool translate_search_account(const Term& term, TermLines& out) {
  if (!term.is_tuple(2)) return out.add("", term);
  return out.add(".user_dn", term.items[0]) && out.add(".password", term.items[1]);
}

bool translate_query(const Term& term, TermLines& out) { return out.add("", erlang::text_of(term)); }

// One text, or a list of them.
bool translate_words(const Term& term, std::string_view suffix, TermLines& out) {
  if (term.kind != Term::Kind::list) return out.add(suffix, term);
  std::string words;
  for (const Term& word : term.items) words.append(words.empty() ? "" : " ").append(word.text);
  return out.add(suffix, std::move(words));
}

// A map from roles to their scopes.
bool translate_aliases(const Term& term, TermLines& out) {
  for (std::size_t i = 0; i < term.items.size(); ++i) {
    const Term& pair = term.items[i];
    if (!pair.is_tuple(2) || !out.add(fmt::format(".{}.alias", i + 1), pair.items[0]) ||
        !translate_words(pair.items[1], fmt::format(".{}.scope", i + 1), out))
      return false;
  }
  return term.kind == Term::Kind::list;
}

// A map from ids to {pem_file, Path}, {pem, Text}, {json, Text} or {map, JWK}.
bool translate_signing_keys(const Term& term, TermLines& out) {
  const auto add_key = [&out](const Term& pair) {
    if (!pair.is_tuple(2) || !pair.items[1].is_property()) return false;
    const std::string suffix = '.' + pair.items[0].text;
    const Term& key = pair.items[1].items[1];
    if (!pair.items[1].items[0].is_atom("map")) return out.add(suffix, key);
    JsonMap jwk;
    for (const Term& member : key.items)
      if (member.is_tuple(2)) jwk[member.items[0].text] = member.items[1].text;
    return out.add(suffix, to_json(jwk));
  };
  return term.kind == Term::Kind::list && std::ranges::all_of(term.items, add_key);
}

bool translate_tags(const Term& term, TermLines& out) {
  for (const Term& tag : term.items) out.add("." + tag.text, "true");
  if (term.items.empty()) out.add(".administrator", "false");
  return term.kind == Term::Kind::list;
}

bool translate_permissions(const Term& term, TermLines& out) {
  return term.items.size() == 3 && out.add(".configure", term.items[0]) && out.add(".write", term.items[1]) &&
         out.add(".read", term.items[2]);
}

// `bare`: the suffix for a value that is not {absolute, Bytes} or {mem_relative, Factor}.
bool translate_limit(const Term& term, std::string_view bare, TermLines& out) {
  if (!term.is_property()) return out.add(bare, term);
  const std::string& kind = term.items[0].text;
  return out.add(kind == "mem_relative" ? ".relative" : "." + kind, term.items[1]);
}

// A list of nodes, or {Nodes, NodeType}.
bool translate_seeds(const Term& term, TermLines& out) {
  if (!term.is_tuple(2)) return out.add_items("", term);
  out.lines.emplace_back("cluster_formation.node_type", term.items[1].text);
  return out.add_items("", term.items[0]);
}

bool translate_partition_handling(const Term& term, TermLines& out) {
  if (!term.is_tuple(3)) return out.add("", term);
  return out.add("", term.items[0]) && out.add_items(".pause_if_all_down.nodes", term.items[1]) &&
         out.add(".pause_if_all_down.recover", term.items[2]);
}

// RabbitMQ has no limit for any atom.
bool translate_consumer_timeout(const Term& term, TermLines& out) {
  return term.kind == Term::Kind::atom ? out.add("", "undefined") : out.add("", term);
}

// {Global, Count}. Warren has no default for the limit that all consumers of a channel share.
bool translate_prefetch(const Term& term, TermLines& out) {
  return term.is_tuple(2) && (term.items[0].is_atom("false") || term.items[1].text == "0") &&
         out.add("", term.items[1]);
}

bool translate_optional_text(const Term& term, TermLines& out) {
  return term.is_atom("none") || (term.kind == Term::Kind::string && term.text.empty()) || translate_plain(term, out);
}

using Translation = bool (*)(const Term&, TermLines&);

// Parameters whose values have another form than in rabbitmq.conf, by their names there.
constexpr std::pair<std::string_view, Translation> kTranslations[] = {
    {"listeners.tcp", translate_listeners},
    {"listeners.ssl", translate_listeners},
    {"auth_backends", translate_backends},
    {"auth_cache.cached_backend", [](const Term& t, TermLines& out) { return translate_backend(t, "", out); }},
    {"auth_ldap.dn_lookup_bind", translate_search_account},
    {"auth_ldap.other_bind", translate_search_account},
    {"auth_ldap.queries.vhost_access", translate_query},
    {"auth_ldap.queries.resource_access", translate_query},
    {"auth_ldap.queries.topic_access", translate_query},
    {"auth_ldap.queries.tags", translate_query},
    {"auth_oauth2.additional_scopes_key", [](const Term& t, TermLines& out) { return translate_words(t, "", out); }},
    {"auth_oauth2.scope_aliases", translate_aliases},
    {"auth_oauth2.signing_keys", translate_signing_keys},
    {"default_user_tags", translate_tags},
    {"default_permissions", translate_permissions},
    {"vm_memory_high_watermark", [](const Term& t, TermLines& out) { return translate_limit(t, ".relative", out); }},
    {"disk_free_limit", [](const Term& t, TermLines& out) { return translate_limit(t, ".absolute", out); }},
    {"cluster_formation.classic_config.nodes", translate_seeds},
    {"cluster_partition_handling", translate_partition_handling},
    {"consumer_timeout", translate_consumer_timeout},
    {"default_consumer_prefetch", translate_prefetch},
    {"ssl_options.password", translate_optional_text},
    {"load_definitions", translate_optional_text},
    {"management.load_definitions", translate_optional_text},
    {"management.path_prefix", translate_optional_text},
};

// Null: the value has the form of rabbitmq.conf, or is a list of further parameters.
Translation special_translation(std::string_view name) {
  const auto* const found = std::ranges::find(kTranslations, name, &std::pair<std::string_view, Translation>::first);
  return found == std::end(kTranslations) ? nullptr : found->second;
}

// Reads the parameters of one file or variable. Requires: the constructor's references outlive it.
class ParameterReader {
 public:
  ParameterReader(const std::string& source, bool has_lines, Assignments& out)
      : source_(source), has_lines_(has_lines), out_(out) {}

  // `path`: of the list. An atom in the list is short for {Atom, true}.
  void read_list(const std::string& path, const Term& list) {
    for (const Term& item : list.items)
      if (item.is_property())
        read(path + "." + item.items[0].text, item.items[1]);
      else if (item.kind == Term::Kind::atom)
        read(path + "." + item.text, {Term::Kind::atom, "true", {}, item.line});
      else
        add_notice("an item of " + path, item, "expected {name, value}");
  }

  void read(const std::string& path, const Term& value) {
    TermLines translated{erlang::setting_name_of(path)};
    if (path == "rabbitmq_shovel.shovels" && !value.items.empty())
      return out_.add_error(place_of(value),
                            "Warren does not support static shovels; use 'warrenctl set_parameter shovel'");
    // Without its query, every user of the directory would have that access.
    if (path.ends_with("_access_query") && !translated.name.starts_with("auth_ldap."))
      return out_.add_error(place_of(value), path + " must be a parameter of rabbitmq_auth_backend_ldap");
    if (translated.name.empty())
      return add_notice(path, value,
                        path.starts_with("rabbitmq_") && !path.starts_with("rabbitmq_shovel")
                            ? "Warren does not support this plugin"
                            : kNoSuchSetting);
    const Translation special = special_translation(translated.name);
    const bool is_list = value.kind == Term::Kind::list;
    if (special == nullptr && is_list && std::ranges::any_of(value.items, &Term::is_property))
      return read_list(path, value);
    if (!(special != nullptr ? special : translate_plain)(value, translated)) {
      const bool is_known = special != nullptr || reason_against(translated.name).empty() ||
                            reason_against(translated.name + ".1").empty();
      return pass_over(path, translated.name, value, is_known ? kUnknownForm : reason_against(translated.name));
    }
    // A part without effect, such as the way in which pause_if_all_down recovers, does not cancel the parts before it.
    const auto useless =
        std::ranges::find_if(translated.lines, [](const auto& line) { return !reason_against(line.first).empty(); });
    if (useless != translated.lines.end()) {
      const bool is_first = useless == translated.lines.begin();
      pass_over(is_first ? path : useless->first, useless->first, value, reason_against(useless->first));
      if (is_first) return;
      translated.lines.erase(useless, translated.lines.end());
    }
    // A list or a limit replaces an earlier one as a whole.
    if (special != nullptr || is_list || find_setting(translated.name + ".1")) out_.erase(translated.name);
    for (auto& [name, text] : translated.lines) out_.set({std::move(name), std::move(text), place_of(value)});
  }

  void add_notice(std::string_view what, const Term& term, std::string_view reason) {
    out_.add_notice(fmt::format("{}: {} has no effect: {}", place_of(term), what, reason));
  }

 private:
  // `name`: of the parameter in rabbitmq.conf.
  void pass_over(std::string_view what, std::string_view name, const Term& value, std::string_view reason) {
    if (!is_essential(name, value)) return add_notice(what, value, reason);
    out_.add_error(place_of(value), fmt::format("{} cannot be applied: {}", what, reason));
  }

  std::string place_of(const Term& term) const {
    return has_lines_ ? fmt::format("{}:{}", source_, term.line) : source_;
  }

  const std::string& source_;
  const bool has_lines_;
  Assignments& out_;
};

std::string_view reason_against_flag(std::string_view flag) {
  if (flag == "-proto_dist" || flag.starts_with("-ssl_dist_opt"))
    return "use cluster.ssl_options for TLS between nodes; IPv6 needs no configuration";
  return "Warren does not run on Erlang";
}

}  // namespace

void assign_terms(const std::string& file, std::string_view text, Assignments& out) {
  const Result<Term, erlang::SyntaxError> applications = erlang::parse_list_file(text);
  if (!applications)
    return out.add_error(fmt::format("{}:{}", file, applications.error().line), applications.error().why);
  ParameterReader reader(file, true, out);
  for (const Term& application : applications->items)
    if (application.is_property() && application.items[1].kind == Term::Kind::list)
      reader.read_list(application.items[0].text, application.items[1]);
    else
      reader.add_notice(application.is_property() ? application.items[0].text : "a term", application,
                        "expected {application, [parameters]}");
}

void assign_erlang_arguments(const std::string& variable, std::string_view text, Assignments& out) {
  ParameterReader reader(variable, false, out);
  for (const erlang::Flag& flag : erlang::parse_arguments(text)) {
    const std::vector<Term>& values = flag.values;
    if (flag.name.empty()) {
      reader.add_notice("the text before the first flag", {},
                        "expected a flag such as -rabbit, without quotation marks");
    } else if (flag.name == "-setcookie") {
      continue;  // see apply_credentials()
    } else if (!flag.name.starts_with("-rabbit") && flag.name != "-kernel") {
      reader.add_notice(flag.name, {}, reason_against_flag(flag.name));
    } else {
      std::size_t next = 0;
      for (; next + 1 < values.size() && values[next].kind == Term::Kind::atom; next += 2)
        reader.read(flag.name.substr(1) + "." + values[next].text, values[next + 1]);
      if (values.empty() || next < values.size())
        reader.add_notice((next == 0 ? "" : "the rest of ") + flag.name, {}, "expected a name and a value");
    }
  }
}

}  // namespace warren::server
