#include "server/settings/erlang/term_settings.hpp"

#include "server/settings/effective_settings.hpp"
#include "tests/server/settings/configured.hpp"

namespace warren::term_settings_test {

using namespace warren::server;
using Texts = std::vector<std::string>;

namespace {

std::string of_rabbit(const std::string& parameters) { return "[{rabbit, [" + parameters + "]}]."; }

}  // namespace

TEST_CASE("terms have the effect of the lines that they stand for") {
  const std::pair<std::string, std::string> kPairs[] = {
      {"{loopback_users, []}", "loopback_users = none"},
      {"{loopback_users, [<<\"ann\">>]}", "loopback_users.ann = true"},
      {R"({tcp_listeners, [1, {"::1", 2}, {{10,0,0,1}, 3}]}, {ssl_listeners, [{"auto", 4}]})",
       "listeners.tcp.1 = 1\nlisteners.tcp.2 = ::1:2\nlisteners.tcp.3 = 10.0.0.1:3\nlisteners.ssl.1 = 4"},
      {"{tcp_listeners, []}", "listeners.tcp = none"},
      {"{vm_memory_high_watermark, 0.8}, {disk_free_limit, \"1GB\"}",
       "vm_memory_high_watermark.relative = 0.8\ndisk_free_limit.absolute = 1GB"},
      {"{vm_memory_high_watermark, {absolute, \"1MiB\"}}, {disk_free_limit, {mem_relative, 1.5}}",
       "vm_memory_high_watermark.absolute = 1MiB\ndisk_free_limit.relative = 1.5"},
      {"{cluster_nodes, {['a@h', b@h], ram}}",
       "cluster_formation.classic_config.nodes.1 = a@h\ncluster_formation.classic_config.nodes.2 = b@h\n"
       "cluster_formation.node_type = ram"},
      {"{consumer_timeout, false}", "consumer_timeout = undefined"},
      {"{auth_mechanisms, ['EXTERNAL']}, {auth_backends, [rabbit_auth_backend_internal]}",
       "auth_mechanisms.1 = EXTERNAL"},
      {"{log, [{file, [{file, \"/l\"}]}, {categories, [{connection, [{level, error}]}]}]}",
       "log.file = /l\nlog.connection.level = error"},
      {"{load_definitions, none}, {total_memory_available_override_value, undefined}", ""},
  };
  for (const auto& pair : kPairs) {
    CAPTURE(pair.first);
    const Settings settings = configured(of_rabbit(pair.first));
    CHECK(effective_settings(settings) == effective_settings(configured(pair.second)));
    CHECK(settings.notices.empty());
  }
}

TEST_CASE("the tuple of pause_if_all_down lists nodes, and its way to recover causes a notice") {
  const Settings settings = configured(of_rabbit("{cluster_partition_handling, {pause_if_all_down, [a@h], autoheal}}"));
  CHECK(settings.cluster.partition.mode == cluster::NetsplitMode::pause_if_all_down);
  CHECK(settings.cluster.partition.preferred == std::vector<std::string>{"a@h"});
  REQUIRE(settings.notices.size() == 1);
  CHECK(settings.notices.front().find("recover has no effect") != std::string::npos);
}

TEST_CASE("terms set the first user, TLS, definitions and the HTTP listeners") {
  const Settings settings = configured(R"([
    {rabbit, [{default_pass, <<"$(x)y">>}, {default_user_tags, [monitoring]},
              {default_permissions, [<<"c">>, <<"w">>, <<"r">>]},
              {ssl_options, [{certfile, "/c"}, {versions, ['tlsv1.2']}]}]},
    {rabbitmq_management, [{load_definitions, "/d"}, {listener, [{port, 1}, {ssl, true}, {ssl_opts, [{keyfile, "/k"}]}]}]},
    {rabbitmq_prometheus, [{tcp_config, [{ip, {127,0,0,1}}, {port, 2}]}]},
    {kernel, [{inet_dist_listen_min, 3}]}].)");
  CHECK(settings.first_user.password.reveal() == "$(x)y");
  CHECK(settings.first_user.tags == Texts{"monitoring"});
  CHECK(settings.first_user.configure + settings.first_user.write + settings.first_user.read == "cwr");
  CHECK(settings.amqp.tls.certificate_file == "/c");
  CHECK(settings.amqp.tls.versions == Texts{"tlsv1.2"});
  CHECK(settings.definitions_file == "/d");
  CHECK(settings.management.listeners == std::vector<ListenerSettings>{{"::", 1, true}});
  CHECK(settings.management.tls.key_file == "/k");
  CHECK(settings.prometheus.listeners == std::vector<ListenerSettings>{{"127.0.0.1", 2}});
  CHECK(settings.cluster.port == 3);
  CHECK(settings.notices.empty());
}

TEST_CASE("every other term causes a notice with its place and name") {
  const Settings settings = configured(
      "[{rabbit, [{hipe_compile, true}, {unheard_of, [1]},\n7]},\n"
      "{rabbitmq_mqtt, [{default_pass, <<\"secret\">>}]}, \"more.config\"].");
  CHECK(settings.notices ==
        Texts{"file:1: rabbit.hipe_compile has no effect: Warren does not run on Erlang",
              "file:1: rabbit.unheard_of has no effect: Warren has no such setting",
              "file:2: an item of rabbit has no effect: expected {name, value}",
              "file:3: rabbitmq_mqtt.default_pass has no effect: Warren does not support this plugin",
              "file:3: a term has no effect: expected {application, [parameters]}"});
}

TEST_CASE("a term that restricts something, and that cannot be applied, is an error") {
  CHECK(config_error(of_rabbit("{ssl_options, [{ciphers, [{rsa, aes, sha}]}]}")) ==
        "file:1: rabbit.ssl_options.ciphers cannot be applied: Warren does not support a value in this form");
}

TEST_CASE("terms set the chain, the keys for tokens and the queries for LDAP") {
  Settings settings = configured(R"([
    {rabbit, [{auth_backends, [{rabbit_auth_backend_cache, [rabbit_auth_backend_internal]}, rabbit_auth_backend_oauth2]}]},
    {rabbitmq_auth_backend_cache, [{cached_backend, rabbit_auth_backend_ldap}]},
    {rabbitmq_auth_backend_ldap, [{servers, ["a", "b"]}, {other_bind, {"cn=reader", "secret"}},
                                  {vhost_access_query, {exists, "ou=\"${vhost}\\"}}, {tag_queries, [{management, {constant, true}}]}]},
    {rabbitmq_auth_backend_oauth2, [{resource_server_id, <<"mq">>}, {scope_aliases, #{<<"a.b">> => [<<"x">>, <<"y">>]}},
                                    {key_config, [{signing_keys, #{<<"k.1">> => {map, #{<<"kty">> => <<"MAC">>}}}}]}]}].)");
  REQUIRE(complete_logins(settings) == "");
  using access::Backend;
  CHECK(settings.session.logins.chain ==
        std::vector<access::ChainEntry>{{{Backend::ldap, true}, {}}, {{Backend::oauth2}, {Backend::oauth2}}});
  const auth::LdapRules& ldap = settings.logins.ldap.rules;
  CHECK(ldap.query_account.dn == "cn=reader");
  CHECK(std::get<auth::LdapQuery::Exists>(ldap.vhost_query.form).dn_pattern == "ou=\"${vhost}\\");
  CHECK(ldap.tag_queries.size() == 1);
  CHECK(settings.logins.oauth.tokens.aliases.at("a.b") == Texts{"x", "y"});
  CHECK(settings.logins.oauth.signing_keys.at("k.1").reveal() == R"({"kty":"MAC"})");
  CHECK_FALSE(is_valid(of_rabbit("{auth_backends, [{rabbit_auth_backend_internal, [http, internal]}]}")));
  CHECK_FALSE(is_valid("[{rabbitmq_auth_backend_ldap, [{vhost_access_query, {unknown, x}}]}]."));
  CHECK_FALSE(is_valid("[{rabbit_auth_backend_ldap, [{vhost_access_query, {constant, false}}]}]."));
}

TEST_CASE("a value that a line may not have is an error in a term too") {
  CHECK(config_error(of_rabbit("\n{heartbeat, fast}")) ==
        "file:2: heartbeat must be a whole number of seconds from 0 to 65535, but is 'fast'");
  CHECK_FALSE(is_valid(of_rabbit("{auth_backends, [rabbit_auth_backend_amqp]}")));
  CHECK_FALSE(is_valid(of_rabbit("{default_pass, {encrypted, <<\"abc\">>}}")));
  CHECK_FALSE(is_valid(of_rabbit("{default_queue_type, <<\"other\">>}")));
  CHECK(config_error("[{rabbit, []}\n{kernel, []}].") == "file:2: expected ',' or ']'");
}

TEST_CASE("arguments set parameters, and every other flag causes a notice") {
  Settings settings;
  const std::string text =
      "+S 2:2 -rabbit channel_max 7 heartbeat -setcookie secret -rabbitmq_management load_definitions \"/d\"";
  REQUIRE(apply_config({{"ARGS", text, ConfigFile::Format::erlang_arguments}}, settings).ok());
  CHECK(settings.session.channel_max == 7);
  CHECK(settings.definitions_file == "/d");
  CHECK(settings.notices == Texts{"ARGS: +S has no effect: Warren does not run on Erlang",
                                  "ARGS: the rest of -rabbit has no effect: expected a name and a value"});
}

}  // namespace warren::term_settings_test
