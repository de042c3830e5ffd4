#include "shovel/definitions/definitions.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "amqp/json_values.hpp"
#include "base/regex.hpp"
#include "broker/catalog/catalog.hpp"
#include "shovel/definitions/key_reader.hpp"

namespace warren::shovel {
namespace {

// The author of the links of all external users who are no administrators. No local user can log in with this name.
constexpr std::string_view kExternalAuthor{"\0external", 9};

constexpr std::int64_t kSecondsMax = std::int64_t{1} << 32;

// Only an operator can name another user in a local URI.
std::vector<Uri> with_author(std::vector<Uri> uris, std::string_view author) {
  for (Uri& uri : uris)
    if (uri.is_local() && !author.empty()) uri.user = author;
  return uris;
}

void read_link_settings(KeyReader& keys, std::string_view prefetch_key, LinkSettings& link) {
  link.ack_mode = static_cast<AckMode>(keys.choice("ack-mode", {"on-confirm", "on-publish", "no-ack"}));
  link.prefetch = static_cast<std::uint16_t>(keys.number(prefetch_key, UINT16_MAX).value_or(link.prefetch));
  if (const auto seconds = keys.number("reconnect-delay", kSecondsMax)) link.reconnect_delay_ms = *seconds * 1000;
}

// `side`: "src" or "dest".
std::vector<Uri> read_shovel_uris(KeyReader& keys, const std::string& side) {
  if (keys.name(side + "-protocol") == "amqp10")
    keys.fail(side + "-protocol amqp10 is not supported: Warren supports only AMQP 0-9-1");
  const bool is_local = keys.choice(side + "-protocol", {"amqp091", "local"}) == 1;
  std::vector<Uri> uris = keys.uris(side + "-uri", "/");
  for (Uri& uri : uris)
    if (is_local && !uri.is_local()) uri = local_uri(uri.vhost, uri.user);
  return uris;
}

ShovelEnd read_shovel_end(KeyReader& keys, const std::string& side) {
  ShovelEnd end{.queue = keys.name(side + "-queue"),
                .queue_arguments = keys.table(side + "-queue-args"),
                .is_predeclared = keys.flag(side + "-predeclared"),
                .exchange = keys.name(side + "-exchange"),
                .key = keys.name(side + "-exchange-key")};
  if (end.queue && end.exchange) keys.fail(fmt::format("Cannot specify '{0}-exchange' and '{0}-queue'", side));
  if (end.queue == "") keys.fail(side + "-queue must not be empty");
  return end;
}

void read_delete_after(KeyReader& keys, ShovelDefinition& shovel) {
  const std::string_view key = keys.either("src-delete-after", "delete-after");
  if (const JsonValue* value = keys.find(key); value != nullptr && value->is_number())
    shovel.delete_after = keys.number(key, INT64_MAX);
  else
    shovel.deletes_after_queue_length = keys.choice(key, {"never", "queue-length"}) == 1;
  shovel.delete_after_s = keys.number("src-delete-after-duration", kSecondsMax);
  if (shovel.ack_mode != AckMode::no_ack) return;
  if (shovel.delete_after) keys.fail("Cannot specify 'no-ack' and numerical 'delete-after'");
  // Messages beyond the count must return to the queue.
  if (shovel.deletes_after_queue_length) shovel.ack_mode = AckMode::on_publish;
}

JsonMap read_publish_properties(KeyReader& keys) {
  const std::string_view key = keys.either("dest-publish-properties", "publish-properties");
  JsonMap wanted = keys.object(key);
  for (const auto& entry : wanted) {
    const std::string_view name = entry.key();
    const bool is_text = std::ranges::count(kTextProperties, name, &TextProperty::name) != 0;
    if (!is_text && name != "delivery_mode" && name != "priority" && name != "timestamp")
      keys.fail(fmt::format("{} cannot set {:.100}", key, name));
  }
  amqp::Properties properties;
  if (const std::string error = overwrite_properties(wanted, properties); !error.empty())
    keys.fail(fmt::format("{} has an invalid value ({})", key, error));
  return wanted;
}

template <class Definition>
Result<Definition, std::string> unless_invalid(KeyReader& keys, Definition definition) {
  if (std::string error = keys.finish(); !error.empty()) return error;
  return definition;
}

// An empty name is an operator's.
bool is_restricted_user(std::string_view name, const broker::Catalog& catalog) {
  const broker::UserDefinition* user = catalog.find_user(name);
  return !name.empty() && (user == nullptr || std::ranges::count(user->tags, "administrator") == 0);
}

template <class Definition>
std::string check_access(Result<Definition, std::string> link, const broker::SetParameter& command,
                         const broker::Catalog& catalog) {
  if (!link) return link.error();
  if (is_restricted_user(command.author, catalog))
    if (std::string error = withhold_privileges(*link); !error.empty()) return error;
  for (const std::vector<Uri>* uris : {&link->sources, &link->destinations})
    for (const Uri& uri : *uris) {
      if (!uri.is_local() || command.author.empty()) continue;
      if (command.author == kExternalAuthor)
        return "a shovel or federation link outlasts an external user's login, so only an administrator may connect it "
               "to this cluster";
      const broker::VhostDefinition* vhost = catalog.find_vhost(uri.vhost);
      if (vhost == nullptr || catalog.find_permission(vhost->id, command.author) == nullptr)
        return fmt::format("user \"{}\" may not connect to vhost \"{}\"", command.author, uri.vhost);
    }
  return {};
}

}  // namespace

Result<ShovelDefinition, std::string> read_shovel(const JsonValue& value, std::string_view author) {
  KeyReader keys(value);
  ShovelDefinition shovel;
  shovel.sources = with_author(read_shovel_uris(keys, "src"), author);
  shovel.destinations = with_author(read_shovel_uris(keys, "dest"), author);
  shovel.source = read_shovel_end(keys, "src");
  shovel.destination = read_shovel_end(keys, "dest");
  if (!shovel.source.queue && !shovel.source.exchange) keys.fail("Must specify 'src-exchange' or 'src-queue'");
  read_link_settings(keys, keys.either("src-prefetch-count", "prefetch-count"), shovel);
  read_delete_after(keys, shovel);
  shovel.consumer_arguments = keys.table("src-consumer-args");
  shovel.consumer_tag = keys.name("src-consumer-name").value_or("");
  shovel.properties = read_publish_properties(keys);
  shovel.adds_forward_headers = keys.flag(keys.either("dest-add-forward-headers", "add-forward-headers"));
  shovel.adds_timestamp = keys.flag(keys.either("dest-add-timestamp-header", "add-timestamp-header"));
  return unless_invalid(keys, std::move(shovel));
}

Result<Upstream, std::string> read_upstream(const JsonValue& value, std::string_view vhost, std::string_view author) {
  KeyReader keys(value);
  Upstream upstream;
  upstream.sources = with_author(keys.uris("uri", vhost), author);
  upstream.destinations = {local_uri(vhost, author)};
  read_link_settings(keys, "prefetch-count", upstream);
  upstream.trusts_user_id = keys.flag("trust-user-id");
  upstream.exchange = keys.name("exchange").value_or("");
  // Tools send a zero for what their users have not set.
  upstream.max_hops = std::max<std::int64_t>(keys.number("max-hops", INT16_MAX).value_or(0), 1);
  for (const std::string key : {"expires", "message-ttl"})
    if (const auto time_ms = keys.number(key, limits::kExpiryMsMax); time_ms > 0)
      upstream.queue_arguments.set("x-" + key, *time_ms);
  upstream.queue_arguments.set("x-internal-purpose", "federation");
  if (keys.choice("queue-type", {"classic", "quorum"}) == 1) upstream.queue_arguments.set("x-queue-type", "quorum");
  if (const auto policy = keys.name("ha-policy"))
    upstream.queue_arguments.set("x-ha-policy", std::string_view(*policy));
  upstream.keeps_queue = keys.choice("resource-cleanup-mode", {"default", "never"}) == 1;
  // These tune how RabbitMQ sends bindings. Here they never wait for each other, and are always checked.
  keys.flag("bind-nowait");
  keys.choice("channel-use-mode", {"multiple", "single"});
  upstream.queue = keys.name("queue").value_or("");
  upstream.consumer_tag = keys.name("consumer-tag").value_or("");
  return unless_invalid(keys, std::move(upstream));
}

Result<MigrationDefinition, std::string> read_migration(const JsonValue& value, std::string_view vhost) {
  using enum MigrationDefinition::Direction;
  KeyReader keys(value);
  MigrationDefinition migration;
  migration.direction =
      static_cast<MigrationDefinition::Direction>(keys.choice("direction", {"finished", "from", "to"}));
  if (migration.direction != finished) migration.sources = keys.uris("uri", vhost);
  for (const Uri& uri : migration.sources)
    if (uri.is_local() || uri.vhost != vhost)
      keys.fail("a migration URI must include a host, and must not include a vhost");
  migration.destinations = {local_uri(vhost, {})};
  if (migration.direction == to) migration.sources.swap(migration.destinations);
  migration.reconnect_delay_ms = 1000;
  migration.node = keys.name("node").value_or("");
  migration.is_peer_warren = keys.flag("is-warren");
  migration.may_impersonate = keys.flag("may-impersonate");
  migration.queue_pattern = keys.name("queues").value_or("");
  if (const auto pattern = Regex::compile(migration.queue_pattern); !pattern) keys.fail("queues: " + pattern.error());
  (void)keys.flag("vhost-only");  // only warrenctl reads it
  migration.has_one_connection = keys.flag("one-connection");
  migration.is_finishing = keys.flag("is-finishing");
  return unless_invalid(keys, std::move(migration));
}

JsonMap with_overrides(JsonMap upstream, const JsonMap& entry) {
  for (const auto& [key, value] : entry)
    if (key != "upstream") upstream[key] = value;
  return upstream;
}

std::string author_for(const access::Principal& user, const broker::Catalog& catalog) {
  if (user.has_catalog_permissions()) return user.account();
  return user.is_operator() || user.has_tag(catalog, "administrator") ? "" : std::string(kExternalAuthor);
}

bool has_restricted_author(const broker::ParameterDefinition& parameter, const broker::Catalog& catalog) {
  return is_link_component(parameter.component) && is_restricted_user(parameter.author, catalog);
}

std::string withhold_privileges(LinkSettings& link) {
  for (std::vector<Uri>* uris : {&link.sources, &link.destinations})
    for (Uri& uri : *uris) {
      uri.is_relayed = true;
      if (!uri.tls) continue;
      if (uri.tls->names_key()) return "only an administrator may name a certfile or keyfile in a URI";
      uri.tls->may_use_default_key = false;
    }
  return {};
}

std::string policy_author_for(const access::Principal& user, const broker::Catalog& catalog) {
  std::string author = author_for(user, catalog);
  return is_restricted_user(author, catalog) ? author : std::string();
}

void restrict_sources(Upstream& upstream, std::string_view user, const broker::Catalog& catalog) {
  if (!is_restricted_user(user, catalog)) return;
  for (Uri& source : upstream.sources) {
    source.is_relayed = true;
    if (source.is_local()) source.user = user;
  }
}

std::string prepare_parameter(broker::SetParameter& command, const JsonValue& value, const broker::Catalog& catalog,
                              std::uint32_t random) {
  command.id = (catalog.revision().value + 1) << 32 | random;
  if (command.component == kShovelComponent) return check_access(read_shovel(value, command.author), command, catalog);
  const auto check_upstream = [&](const JsonValue& keys) {
    Result<Upstream, std::string> upstream = read_upstream(keys, command.vhost, command.author);
    // Deployment tools give permissions in the upstream's own vhost later.
    if (upstream && command.author != kExternalAuthor) upstream->destinations.clear();
    return check_access(upstream, command, catalog);
  };
  if (command.component == kUpstreamComponent) return check_upstream(value);
  if (!value.is_array()) return "an upstream set must be a list";
  for (const JsonValue& entry : value.get_array()) {
    if (!entry.is_object() || text_of(entry.get_object(), "upstream").empty())
      return "each entry of an upstream set needs the key upstream";
    // The upstream may be defined later.
    if (std::string error = check_upstream(with_overrides({{"uri", "amqp://host"}}, entry.get_object()));
        !error.empty())
      return error;
  }
  return {};
}

}  // namespace warren::shovel
