#include "tests/sim/cluster/swarm/features.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>

#include "broker/catalog/policies/policy_checks.hpp"
#include "broker/exchange/types.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/queue_types.hpp"

namespace warren::sim::multi_node::swarm {
namespace {

constexpr std::string_view kArgumentPrefix = "x-";
constexpr std::string_view kUsesAllTables = "the simulator uses every argument, policy key and exchange type";
constexpr broker::QueueType kDeclarableTypes[] = {broker::QueueType::classic, broker::QueueType::quorum,
                                                  broker::QueueType::stream};

constexpr std::string_view kRecoveryFeatures[] = {"splits",
                                                  "frequent splits",
                                                  "lost disc nodes",
                                                  "classic",
                                                  "first policy",
                                                  "mirrors",
                                                  "auto-delete queues",
                                                  "x-expires",
                                                  "queue.delete",
                                                  "if-unused",
                                                  "basic.consume",
                                                  "basic.cancel",
                                                  "deletions only during splits",
                                                  "no operators",
                                                  "quiet start"};
constexpr std::string_view kStaleWinnerFeatures[] = {"force_boot",   "restores",    "classic",
                                                     "first policy", "mirrors",     "mirrors for all queues",
                                                     "no operators", "quiet start", "deletions only during splits"};
constexpr std::string_view kControlFeatures[] = {"update_queue",  "pause_queue", "x-delivery-rate", "x-delivery-limit",
                                                 "basic.consume", "basic.get",   "first policy",    "mirrors"};

using MakeValue = std::function<amqp::Value(Rng&)>;

MakeValue number_between(std::int64_t low, std::int64_t high) {
  return
      [=](Rng& rng) { return low + static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(high - low + 1))); };
}

MakeValue limit_between(std::int64_t low, std::int64_t high) {
  return [=](Rng& rng) { return rng.one_in(4) ? amqp::Value(kUnreached) : number_between(low, high)(rng); };
}

MakeValue word_of(std::vector<std::string_view> words) {
  return [words](Rng& rng) { return amqp::Value(pick(words, rng)); };
}

std::string_view without_prefix(std::string_view name) {
  return name.substr(name.starts_with(kArgumentPrefix) ? kArgumentPrefix.size() : 0);
}

// By the name of the argument or policy key, without "x-".
const std::map<std::string_view, MakeValue>& value_makers() {
  static const std::map<std::string_view, MakeValue> makers{
      {"alternate-exchange", word_of({"amq.fanout", "missing"})},
      {"cache-size", limit_between(1, 20)},
      {"cache-ttl", limit_between(1, 1500)},
      {"consumer-timeout", limit_between(1000, 3000)},
      {"dead-letter-exchange", word_of({"", "", "", "", "amq.fanout", "missing"})},
      {"dead-letter-routing-key", word_of({"q"})},  // make_value() appends a number
      {"dead-letter-strategy", word_of({"at-least-once", "at-least-once", "at-most-once"})},
      {"deduplication-header", word_of({"x-deduplication-header", "missing"})},
      {"deduplication-property", word_of({"message-id"})},
      {"default-delivery-limit", number_between(1, 20)},
      {"delayed-retry-max", number_between(1, 500)},
      {"delayed-retry-min", number_between(1, 200)},
      {"delayed-retry-type", word_of({"all", "failed", "returned", "disabled"})},
      {"delivery-limit", limit_between(0, 3)},
      {"delivery-rate",
       [](Rng& rng) {
         return amqp::Value(pick(std::array{0.5, 2.5, 10.0, 100.0, 1000.0}, rng));
       }},
      {"expires", limit_between(200, 2500)},
      {"federation-upstream", word_of({"upstream"})},
      {"federation-upstream-pattern", word_of({"^up"})},
      {"federation-upstream-set", word_of({"all"})},
      {"ha-mode", word_of({"all", "all", "exactly", "nodes"})},
      {"ha-params", number_between(1, 3)},  // add_mirror_keys() fits it to the mode
      {"ha-promote-on-failure", word_of({"when-synced", "when-synced", "always"})},
      {"ha-promote-on-shutdown", word_of({"when-synced", "when-synced", "always"})},
      {"ha-sync-batch-size", number_between(1, 100)},
      {"ha-sync-mode", word_of({"automatic", "automatic", "manual"})},
      {"initial-cluster-size", number_between(1, 5)},
      {"max-age", word_of({"1s", "3s", "1Y"})},
      {"max-delayed-messages", limit_between(0, 10)},
      {"max-in-memory-bytes", number_between(0, 1000)},
      {"max-in-memory-length", number_between(0, 10)},
      {"max-length", limit_between(1, 12)},
      {"max-length-bytes", limit_between(kBodyBytesMax, 10 * kBodyBytesMax)},
      {"max-priority", number_between(0, 5)},
      {"message-deduplication", [](Rng& rng) { return amqp::Value(!rng.one_in(8)); }},
      {"message-ttl", limit_between(0, 1500)},
      {"overflow", word_of({"drop-head", "reject-publish", "reject-publish", "reject-publish-dlx"})},
      {"partitions", number_between(1, 4)},
      {"queue-leader-locator", word_of({"client-local", "balanced", "random", "least-leaders"})},
      {"queue-master-locator", word_of({"client-local", "min-masters", "random"})},
      {"queue-mode", word_of({"default", "lazy"})},
      {"queue-type", word_of({"classic"})},  // make_queue() replaces it
      {"queue-version", number_between(1, 2)},
      {"quorum-initial-group-size", number_between(1, 5)},
      {"quorum-max-priority", number_between(1, 5)},
      {"single-active-consumer", [](Rng& rng) { return amqp::Value(!rng.one_in(4)); }},
      {"stream-filter-size-bytes", number_between(16, 255)},
      {"stream-max-segment-size-bytes", number_between(0, 10'000)},
      {"target-group-size", number_between(1, 5)},
  };
  return makers;
}

const std::vector<ExchangeKind>& exchange_kinds() {
  static const std::vector<ExchangeKind> kinds{
      {"direct"},
      {"fanout"},
      {"topic"},
      {"headers"},
      {"x-recent-history"},
      {"x-delayed-message", Routing::all, {{{"x-delayed-type", "direct"}}}},
      {"x-consistent-hash", Routing::one},
      {"x-modulus-hash", Routing::one},
      {"x-random", Routing::one},
      {"x-local-random", Routing::unknown},
      {"x-federation-upstream", Routing::unknown, {{{"x-max-hops", std::int32_t{1}}}}},
  };
  return kinds;
}

const ExchangeKind* find_exchange_kind(std::string_view type) {
  const auto found = std::ranges::find(exchange_kinds(), type, &ExchangeKind::type);
  return found == exchange_kinds().end() ? nullptr : &*found;
}

bool is_mirroring_key(std::string_view key) { return key.starts_with("ha-"); }

// The product refuses these combinations.
bool conflicts(const amqp::Table& definition, std::string_view key) {
  return std::ranges::any_of(definition.entries, [key](const auto& entry) {
    const std::string_view other = entry.first;
    return (key.starts_with("federation") && other.starts_with("federation")) ||
           (key.starts_with("x-deduplication") && other.starts_with("x-deduplication")) ||
           (key == "partitions" && other == "expires") || (key == "expires" && other == "partitions");
  });
}

}  // namespace

std::string queue_name(std::size_t queue) { return fmt::format("q{}", queue); }

Features::Features(SimContext& sim, std::uint64_t seed, Focus focus)
    : sim_(sim), rng_(seed), focus_(focus), salt_(rng_.next()), quarters_(1 + rng_.below(3)) {
  check_tables();
  std::vector<std::string_view> names;
  for (const broker::QueueType type : kDeclarableTypes) names.push_back(broker::queue_type_name(type));
  queue_types_ = subset(names);
  names.clear();
  for (const ExchangeKind& kind : exchange_kinds()) names.push_back(kind.type);
  exchange_types_ = subset(names);
}

void Features::check_tables() {
  const auto require_value = [this](std::string_view key) {
    if (!value_makers().contains(without_prefix(key))) sim_.fail(kUsesAllTables, "it has no value for '{}'", key);
  };
  for (const broker::QueueType type : kDeclarableTypes)
    for (const broker::ArgumentSpec& argument : broker::queue_type_info(type).arguments)
      require_value(argument.name.substr(kArgumentPrefix.size()));
  for (const std::string_view key : broker::policy_keys(broker::PolicyKind::user)) require_value(key);
  for (const broker::ExchangeTypeInfo* type : broker::exchange_types())
    if (find_exchange_kind(type->name) == nullptr) sim_.fail(kUsesAllTables, "it does not know '{}'", type->name);
}

// The name is hashed, so that a new feature does not change which other ones a seed uses.
std::uint64_t Features::hash_of(std::string_view feature) const {
  std::uint64_t hash = salt_;
  for (const char letter : feature) hash = Rng(hash + static_cast<unsigned char>(letter)).next();
  return hash;
}

bool Features::is_in_focus(std::string_view feature) const {
  if (focus_ == Focus::controls) return std::ranges::count(kControlFeatures, feature) != 0;
  if (focus_ == Focus::stale_winner) return std::ranges::count(kStaleWinnerFeatures, feature) != 0;
  return focus_ == Focus::recovery && std::ranges::count(kRecoveryFeatures, feature) != 0;
}

bool Features::has(std::string_view feature) const {
  return hash_of(feature) % 4 < (is_in_focus(feature) ? 3 : quarters_);
}

bool Features::has_fault(std::string_view fault) const {
  if (focus_ == Focus::none || focus_ == Focus::controls) return has(fault);
  return hash_of(fault) % 16 < (is_in_focus(fault) ? 9 : 1);
}

std::vector<std::string_view> Features::subset(const std::vector<std::string_view>& names) {
  std::vector<std::string_view> used;
  std::ranges::copy_if(names, std::back_inserter(used), [this](std::string_view name) { return has(name); });
  if (used.empty()) used.push_back(pick(names, rng_));
  return used;
}

amqp::Value Features::make_value(std::string_view key, std::size_t queue) {
  if (key == "dead-letter-routing-key") return std::string_view(queue_name(rng_.below(queue + 1)));
  return value_makers().at(without_prefix(key))(rng_);
}

bool Features::may_declare(broker::QueueType type, std::string_view argument) const {
  const bool is_about_redeliveries =
      argument == broker::kDeliveryLimitArgument || argument.starts_with("x-delayed-retry");
  const bool is_control =
      argument == broker::kDeliveryRateArgument || (type == broker::QueueType::classic && is_about_redeliveries);
  return has(argument) && (!is_control || focus_ == Focus::controls);
}

amqp::Table Features::make_update(const broker::QueueDefinition& queue) {
  std::vector<std::string_view> names;
  for (const broker::ArgumentSpec& argument : broker::queue_type_info(queue.type).arguments)
    if (argument.name != "x-dead-letter-exchange" && argument.name != "x-dead-letter-routing-key")
      names.push_back(argument.name);
  names = subset(names);
  amqp::Table changes;
  for (std::uint64_t count = 1 + rng_.below(2); count > 0; --count) {
    const std::string_view name = has("x-delivery-rate") && rng_.one_in(4) ? "x-delivery-rate" : pick(names, rng_);
    changes.set(name, rng_.one_in(3) ? amqp::Value(amqp::Void()) : make_value(name.substr(kArgumentPrefix.size()), 0));
  }
  if (changes.find("x-delayed-retry-type") != nullptr)
    changes.set("x-delayed-retry-min", make_value("delayed-retry-min", 0));
  return changes;
}

broker::QueueDefinition Features::make_queue(std::size_t number) {
  broker::QueueDefinition queue;
  queue.name = queue_name(number);
  queue.type = broker::queue_type_named(pick(queue_types_, rng_));
  const bool is_classic = queue.type == broker::QueueType::classic;
  queue.durable = !(is_classic && has("transient queues") && rng_.one_in(3));
  queue.auto_delete = is_classic && has("auto-delete queues") && rng_.one_in(2);
  if (is_classic && has("exclusive queues") && rng_.one_in(4)) queue.exclusive_owner.id = SessionId(1);
  for (const broker::ArgumentSpec& argument : broker::queue_type_info(queue.type).arguments)
    if (may_declare(queue.type, argument.name) && rng_.one_in(2))
      queue.arguments.set(argument.name, make_value(argument.name.substr(kArgumentPrefix.size()), number));
  complete_arguments(queue, number);
  if (const auto error = broker::check_new_queue(queue, "/")) sim_.fail(kUsesAllTables, "{}", error->text);
  return queue;
}

// Adds the arguments that the chosen ones require, and removes those that they exclude.
void Features::complete_arguments(broker::QueueDefinition& queue, std::size_t number) {
  amqp::Table& arguments = queue.arguments;
  const auto is_set = [&](std::string_view name) { return arguments.find(name) != nullptr; };
  const auto require = [&](std::string_view name) {
    if (!is_set(name)) arguments.set(name, make_value(name.substr(kArgumentPrefix.size()), number));
  };
  arguments.set("x-queue-type", broker::queue_type_name(queue.type));
  if (is_set("x-dead-letter-routing-key")) require("x-dead-letter-exchange");
  // Without a key a dead letter returns to its own queue, which is the less interesting case.
  if (is_set("x-dead-letter-exchange") && !rng_.one_in(4)) require("x-dead-letter-routing-key");
  if (is_set("x-delayed-retry-type")) require("x-delayed-retry-min");
  if (queue.auto_delete || queue.exclusive() || is_set("x-expires") || is_set("x-single-active-consumer") ||
      (is_set("x-delayed-retry-type") && focus_ != Focus::controls) || is_set("x-message-deduplication"))
    arguments.erase("x-partitions");
  if (is_set("x-deduplication-property")) arguments.erase("x-deduplication-header");
}

broker::PolicyDefinition Features::make_policy(std::size_t queues, const std::vector<std::string>& nodes) {
  using broker::ApplyTo;
  constexpr ApplyTo kTargets[] = {
      ApplyTo::all,           ApplyTo::all,    ApplyTo::queues, ApplyTo::exchanges, ApplyTo::classic_queues,
      ApplyTo::quorum_queues, ApplyTo::streams};
  broker::PolicyDefinition policy;
  policy.kind = has("operator policies") && rng_.one_in(3) ? broker::PolicyKind::operators : broker::PolicyKind::user;
  policy.name = fmt::format("p{}", rng_.below(3));
  policy.pattern = rng_.one_in(2) ? "." : fmt::format("^{}$", queue_name(rng_.below(queues)));
  policy.apply_to = policy.kind == broker::PolicyKind::user ? pick(kTargets, rng_) : broker::ApplyTo::queues;
  policy.priority = static_cast<std::int64_t>(rng_.below(3));
  if (prefers("mirrors for all queues")) {
    policy.pattern = ".";
    policy.apply_to = ApplyTo::queues;
  }
  std::vector<std::string_view> keys = broker::policy_keys(policy.kind);
  std::erase_if(keys, is_mirroring_key);
  keys = subset(keys);
  // Mirrors are what most faults of a classic queue need, so the keys for them are more frequent than the other ones.
  const bool mirrors = prefers("mirrors for all queues") || ((has("ha-mode") || has("mirrors")) && rng_.one_in(2));
  if (mirrors) add_mirror_keys(policy, nodes);
  for (std::uint64_t count = rng_.below(3) + (mirrors ? 0 : 1); count > 0; --count)
    if (const std::string_view key = pick(keys, rng_); !conflicts(policy.definition, key))
      policy.definition.set(key, make_value(key, queues - 1));
  if (std::ranges::any_of(policy.definition.entries,
                          [](const auto& entry) { return entry.first.starts_with("delayed-retry"); })) {
    for (const std::string_view key : {"delayed-retry-type", "delayed-retry-min"})
      policy.definition.set(key, make_value(key, 0));
    policy.definition.erase("partitions");
  }
  if (policy.definition.find("x-message-deduplication") != nullptr) {
    policy.definition.erase("partitions");
    policy.apply_to = ApplyTo::queues;
  }
  if (const auto error = broker::check_new_policy(policy)) sim_.fail(kUsesAllTables, "{}", error->text);
  return policy;
}

void Features::add_mirror_keys(broker::PolicyDefinition& policy, const std::vector<std::string>& nodes) {
  amqp::Table& definition = policy.definition;
  for (const std::string_view key : broker::policy_keys(policy.kind))
    if (is_mirroring_key(key) && (key == "ha-mode" || key == "ha-params" || has(key)))
      definition.set(key, make_value(key, 0));
  const std::string mode = *definition.find("ha-mode")->text();
  if (mode == "all") definition.erase("ha-params");
  if (mode != "nodes") return;
  amqp::Array names;
  for (const std::string& node : nodes)
    if (rng_.one_in(2)) names.emplace_back(std::string_view(node));
  if (names.empty()) names.emplace_back(std::string_view(nodes.front()));
  definition.set("ha-params", std::move(names));
}

ExchangeKind Features::make_exchange() {
  // A delayed exchange stores messages, so it has more ways to lose one than all other types together.
  if (has("x-delayed-message") && rng_.one_in(2)) return *find_exchange_kind("x-delayed-message");
  return *find_exchange_kind(pick(exchange_types_, rng_));
}

}  // namespace warren::sim::multi_node::swarm
