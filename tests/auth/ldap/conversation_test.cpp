#include <doctest/doctest.h>

#include "auth/ldap/conversation.hpp"
#include "auth/ldap/variables.hpp"
#include "server/settings/erlang/ldap_queries.hpp"

namespace warren::auth::ldap_test {
namespace {

using access::BackendReply;
using Status = BackendReply::Status;
using Texts = std::vector<std::string>;

constexpr access::BackendUse kLdap{access::Backend::ldap};

// Accepts the password "right", and finds what a test has put in.
struct ScriptedDirectory : Directory {
  Answer<Done> bind(const std::string& name, const Secret& password, bool) override {
    calls.push_back("bind " + name);
    if (password.reveal() != "right") return BackendReply::refusal("invalid credentials");
    return Done{};
  }
  Answer<std::vector<Entry>> search(const Search& search) override {
    calls.push_back(search.base + ' ' + search.filter);
    if (search.base == "cn=broken") return BackendReply::failure("silent");
    return found[calls.back()];
  }

  BackendReply log_in(std::string name, std::optional<Secret> password = "right") {
    calls.clear();
    return ask_directory({0, kLdap, {}, access::UserQuestion{std::move(name), std::move(password)}}, rules, *this,
                         trace);
  }
  // For the user "a.b", who writes to the queue "a.b-1".
  Status ask(std::string_view query) {
    CAPTURE(query);
    rules.resource_query = server::read_ldap_query(query).value();
    const auto user =
        access::Principal::of_login({kLdap, kLdap}, {.name = "a.b", .dn = "cn=u", .needs_password = true}, "right");
    const access::Question question{"/", access::Resource::queue, access::Permission::write, "a.b-1"};
    return ask_directory(access::BackendRequest::for_access(0, user, question, {}), rules, *this, trace).status;
  }

  LdapRules rules{.user_dn_pattern = "cn=${username},o=t"};
  std::map<std::string, std::vector<Entry>> found;
  Texts calls;
  Trace trace{true};
};

}  // namespace

TEST_CASE("a value is escaped for its place, and a pattern without '=' is no DN") {
  const LdapVariables variables{{"username", " a,b=*\\"}, {"user_dn", "cn=a,o=t"}, {"name", "${username}"}};
  CHECK(fill_pattern("cn=${username},${user_dn}", variables, PatternUse::name) == R"(cn=\20a\2cb\3d*\5c,cn=a,o=t)");
  CHECK(fill_pattern("${username}@t", variables, PatternUse::name) == " a,b=*\\@t");
  CHECK(fill_pattern("^${username}$", variables, PatternUse::regex) == R"(^ a,b=\*\\$)");
  CHECK(fill_pattern("${name} ${absent} ${", variables, PatternUse::text) == "${username} ${absent} ${");
  CHECK(equality_filter("mail", "*)(a=\\") == R"((mail=\2a\29\28a=\5c))");
  CHECK(is_same_dn("CN=A b, o = t", "cn=a b,o=t"));
  CHECK_FALSE(is_same_dn("cn=a\\, o=t", "cn=a\\,o=t"));
}

TEST_CASE_FIXTURE(ScriptedDirectory, "an empty password or name never reaches the directory") {
  CHECK(log_in("ann", "").status == Status::refused);
  CHECK(log_in("").status == Status::refused);
  CHECK(log_in(std::string("ann\0x", 5)).status == Status::refused);
  CHECK(calls.empty());
  CHECK(log_in("ann").identity.dn == "cn=ann,o=t");
  CHECK(log_in("ann", "wrong").status == Status::refused);
}

TEST_CASE_FIXTURE(ScriptedDirectory, "the DN is looked up after the user's bind, or before it with another account") {
  rules = {.user_dn_pattern = "${ad_user}",
           .user_bind_pattern = "${username}",
           .dn_lookup_attribute = "uid",
           .dn_lookup_base = "o=t"};
  found["o=t (uid=ann)"] = {{"cn=Ann,o=t"}};
  CHECK(log_in("T\\ann").identity.dn == "cn=Ann,o=t");
  CHECK(calls == Texts{"bind T\\ann", "o=t (uid=ann)"});
  rules.dn_lookup_account = {SearchAccount::Kind::service, "cn=reader", "right"};
  CHECK(log_in("T\\ann", "wrong").status == Status::refused);
  CHECK(calls == Texts{"bind cn=reader", "o=t (uid=ann)", "bind cn=Ann,o=t"});
  rules.dn_lookup_account.password = "outdated";
  CHECK(log_in("T\\ann").status == Status::failed);
}

TEST_CASE_FIXTURE(ScriptedDirectory,
                  "the user of a certificate must be in the directory, which another account searches") {
  found["cn=ann,o=t (objectClass=*)"] = {{"cn=ann,o=t"}};
  CHECK(log_in("ann", std::nullopt).status == Status::refused);
  rules.query_account = {SearchAccount::Kind::service, "cn=reader", "right"};
  CHECK(log_in("ann", std::nullopt).status == Status::granted);
  CHECK(log_in("bob", std::nullopt).status == Status::refused);
}

TEST_CASE_FIXTURE(ScriptedDirectory, "an error in a tag query withholds only that tag") {
  rules.tag_queries =
      server::read_tag_queries(R"([{administrator, {'not', {exists, "cn=broken"}}}, {management, {constant, true}}])")
          .value();
  const BackendReply reply = log_in("ann");
  CHECK(reply.status == Status::granted);
  CHECK(reply.identity.tags == Texts{"management"});
}

TEST_CASE_FIXTURE(ScriptedDirectory, "queries that only compare names need no directory") {
  CHECK(ask(R"({match, "${name}", {string, "^${username}-"}})") == Status::granted);
  CHECK(ask(R"({match, "axb-1", "^${username}-"})") == Status::refused);
  CHECK(ask(R"({for, [{permission, read, {constant, false}}, {vhost, <<"/">>, {equals, "${resource}", "queue"}}]}.)") ==
        Status::granted);
  CHECK(ask("{'and', [{constant, true}, {'not', {'or', []}}]}") == Status::granted);
  CHECK(calls.empty());
}

TEST_CASE_FIXTURE(ScriptedDirectory, "nested groups are followed upwards, also in a cycle") {
  rules.group_lookup_base = "o=g";
  found["o=g (member=cn=u)"] = {{"cn=team,o=g"}};
  found["o=g (member=cn=team,o=g)"] = {{"cn=staff,o=g"}};
  found["o=g (member=cn=staff,o=g)"] = {{"cn=team,o=g"}};
  CHECK(ask(R"({in_group_nested, "CN=Staff, o=g"})") == Status::granted);
  found["commonName=staff,o=g (objectClass=*)"] = {{"cn=staff,o=g"}};
  CHECK(ask(R"({'not', {in_group_nested, "commonName=staff,o=g"}})") == Status::refused);
  CHECK(ask(R"({in_group_nested, "cn=admins,o=g"})") == Status::refused);
  CHECK(ask(R"({in_group, "cn=staff,o=g"})") == Status::refused);
}

TEST_CASE_FIXTURE(ScriptedDirectory, "an error grants nothing, also not under a negation") {
  found["cn=u (objectClass=*)"] = {{"cn=u", {"(", std::string(2000, 'x')}}};
  for (const char* query :
       {R"({exists, "cn=broken"})", R"({in_group, "cn=broken"})", R"({equals, "x", {attribute, "cn=broken", "a"}})",
        "{for, []}", R"({in_group_nested, "cn=g"})", R"({match, "x", {attribute, "${user_dn}", "a"}})",
        R"({match, {attribute, "${user_dn}", "a"}, "^x"})"}) {
    CHECK(ask(query) != Status::granted);
    CHECK(ask(fmt::format("{{'not', {}}}", query)) != Status::granted);
  }
}

TEST_CASE("a query with an unknown part is invalid as a whole") {
  for (const char* text : {"", "true", "{constant, maybe}", "{exists}", "{'or', [{constant, true}, {evaluate, x}]}",
                           R"({match, "a", "("})", R"({in_group, "cn=g", "a)(b"})",
                           R"({in_group_nested, "cn=g", "member", everywhere})", "{constant, true}, {constant, true}"})
    CHECK_FALSE(server::read_ldap_query(text).ok());
  CHECK(server::read_tag_queries("[{monitoring, {constant, true}}]")->front().first == "monitoring");
  CHECK_FALSE(server::read_tag_queries("[monitoring]").ok());
}

TEST_CASE("the error of a query names its invalid part") {
  CHECK(server::read_ldap_query(R"({'or', [{constant, true}, {in_grup, "cn=g"}]})")
            .error()
            .starts_with(R"({'in_grup', "cn=g"} is not a valid query)"));
  CHECK(server::read_ldap_query("{for, [{permision, read, {constant, true}}]}").error() ==
        "there is no variable 'permision'");
  CHECK(find_unknown_variable("cn=${username},ou=${vhots}") == "vhots");
}

}  // namespace warren::auth::ldap_test
