// x-consistent-hash: routes to one destination, chosen by a hash in proportion to weights.
#include "broker/exchange/types.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <vector>

#include "amqp/wire/erlang_hash.hpp"
#include "amqp/wire/erlang_text.hpp"
#include "base/flat_map.hpp"
#include "broker/exchange/types/jump_hash.hpp"

namespace warren::broker {
namespace {

constexpr std::string_view kHashHeader = "hash-header";
constexpr std::string_view kHashProperty = "hash-property";
// RabbitMQ 3.x has no upper bound. This one prevents an overflow of the sum of all weights.
constexpr std::int64_t kWeightMax = 1'000'000'000;

struct HashProperty {
  std::string_view name;
  amqp::Property property;
};
constexpr std::array<HashProperty, 3> kHashProperties{{{"correlation_id", amqp::Property::correlation_id},
                                                       {"message_id", amqp::Property::message_id},
                                                       {"timestamp", amqp::Property::timestamp}}};

const HashProperty* find_property(std::string_view name) {
  const auto* found = std::ranges::find(kHashProperties, name, &HashProperty::name);
  return found == kHashProperties.end() ? nullptr : found;
}

// Parses an integer with an optional sign; nothing if the key is none. Integers beyond 64 bits become an invalid
// weight.
std::optional<std::int64_t> parse_weight(std::string_view key) {
  if (key.starts_with('+')) {
    key.remove_prefix(1);
    if (key.starts_with('-')) return {};
  }
  std::int64_t weight = 0;
  const auto [end, error] = std::from_chars(key.data(), key.data() + key.size(), weight);
  if (end != key.data() + key.size() || error == std::errc::invalid_argument) return {};
  if (error == std::errc::result_out_of_range) return key.starts_with('-') ? 0 : kWeightMax + 1;
  return weight;
}

std::uint64_t key_of_text(std::string_view text) { return amqp::erlang_hash_of_text(text) & amqp::kErlangHashMask; }

// As in RabbitMQ 3.13, a whole number is its own key, and a time counts in milliseconds.
std::uint64_t key_of_value(const amqp::Value& value) {
  constexpr std::uint64_t kSecond_ms = 1000;
  if (const auto* time = value.get<amqp::Timestamp>()) return time->seconds * kSecond_ms;
  if (const std::optional<std::int64_t> number = amqp::as_integer(value)) return static_cast<std::uint64_t>(*number);
  return amqp::erlang_hash_of_value(value) & amqp::kErlangHashMask;
}

// The input of the hash: the routing key if neither is set.
struct HashSource {
  std::optional<std::string> header;
  const HashProperty* property = nullptr;
};

class ConsistentHashExchange final : public ExchangeType {
 public:
  explicit ConsistentHashExchange(HashSource source)
      : ExchangeType(!source.header && source.property == nullptr ? RouteDependence::key : RouteDependence::message),
        source_(std::move(source)) {}

  bool chooses_one() const override { return true; }
  // The catalog keeps a second binding of the same destination, but its weight does not count.
  void add(Binding& binding) override {
    if (!first_.insert(destination_of(binding), &binding).second) return;
    binding.type_data = static_cast<std::uint32_t>(*parse_weight(binding.definition.routing_key));
    shares_.push_back({&binding, 0});
    counted_ = std::min(counted_, shares_.size() - 1);
  }

  // Removes the destination, whichever of its bindings this is.
  void remove(Binding& binding) override {
    const Binding** first = first_.find(destination_of(binding));
    if (first == nullptr) return;
    const auto number_of = [](const Share& share) { return share.binding->number; };
    const auto share = std::ranges::lower_bound(shares_, (*first)->number, {}, number_of);
    counted_ = std::min(counted_, static_cast<std::size_t>(share - shares_.begin()));
    shares_.erase(share);
    first_.erase(destination_of(binding));
  }

  void route(const RoutingInput& input, RouteSink& sink) const override {
    if (shares_.empty()) return;
    count_buckets();
    const std::uint64_t bucket = jump_hash(key_of(input), bucket_count());
    sink.add(*std::ranges::upper_bound(shares_, bucket, {}, &Share::end)->binding);
  }

 private:
  // The buckets of one destination: from the end of the previous share to `end`. Shares are in the order of their
  // bindings.
  struct Share {
    const Binding* binding;
    std::uint64_t end;
  };

  static std::uint64_t destination_of(const Binding& binding) {
    return binding.queue != nullptr ? reinterpret_cast<std::uintptr_t>(binding.queue)
                                    : reinterpret_cast<std::uintptr_t>(binding.exchange);
  }

  // Runs once for many changes: otherwise binding many queues would be slow.
  void count_buckets() const {
    for (; counted_ < shares_.size(); ++counted_)
      shares_[counted_].end = (counted_ == 0 ? 0 : shares_[counted_ - 1].end) + shares_[counted_].binding->type_data;
  }

  std::uint64_t bucket_count() const { return shares_.back().end; }

  // Without the header or property, all messages go to one destination.
  std::uint64_t key_of(const RoutingInput& input) const {
    if (source_.property != nullptr) return key_of_property(input.properties());
    if (!source_.header) return key_of_text(input.keys().front());
    const amqp::Value* header = input.headers().find(*source_.header);
    return header == nullptr ? key_of_value(amqp::Void{}) : key_of_value(*header);
  }

  std::uint64_t key_of_property(const amqp::PropertiesView* properties) const {
    if (properties == nullptr || !properties->has(source_.property->property)) return key_of_value(amqp::Void{});
    switch (source_.property->property) {
      case amqp::Property::correlation_id: return key_of_text(properties->correlation_id);
      case amqp::Property::message_id: return key_of_text(properties->message_id);
      default: return key_of_text(std::to_string(properties->timestamp));
    }
  }

  HashSource source_;
  FlatMap<std::uint64_t, const Binding*> first_;  // by destination: its first binding, which counts
  mutable std::vector<Share> shares_;
  mutable std::size_t counted_ = 0;  // number of shares whose `end` is valid
};

std::optional<std::string> wrong_type(std::string_view argument, const amqp::Value* value) {
  if (value == nullptr || value->text() != nullptr) return {};
  return "invalid arg '" + std::string(argument) + "': \"expected longstr, got " +
         std::string(amqp::type_name(*value)) + "\"";
}

std::optional<std::string> check_hash_arguments(const amqp::Table& arguments) {
  const amqp::Value* header = arguments.find(kHashHeader);
  const amqp::Value* property = arguments.find(kHashProperty);
  if (auto text = wrong_type(kHashHeader, header)) return text;
  if (auto text = wrong_type(kHashProperty, property)) return text;
  if (header != nullptr && property != nullptr) return "hash-header and hash-property are mutually exclusive";
  if (property == nullptr || find_property(*property->text()) != nullptr) return {};
  return "Unsupported property: " + *property->text();
}

std::optional<std::string> check_hash_binding(std::string_view key, const amqp::Table&, DestinationKind) {
  const std::optional<std::int64_t> weight = parse_weight(key);
  if (!weight) return "The binding key must be an integer: " + amqp::erlang_binary(key);
  if (*weight < 1) return "The binding key must be greater than 0";
  if (*weight > kWeightMax) return "The binding key must not exceed " + std::to_string(kWeightMax);
  return {};
}

std::unique_ptr<ExchangeType> make_consistent_hash(const amqp::Table& arguments) {
  HashSource source;
  if (const amqp::Value* header = arguments.find(kHashHeader)) source.header = *header->text();
  if (const amqp::Value* property = arguments.find(kHashProperty)) source.property = find_property(*property->text());
  return std::make_unique<ConsistentHashExchange>(std::move(source));
}

constexpr std::string_view kHashArguments[] = {kHashHeader, kHashProperty};

}  // namespace

const ExchangeTypeInfo kConsistentHashExchange{"x-consistent-hash", check_hash_arguments, check_hash_binding,
                                               make_consistent_hash, kHashArguments};

}  // namespace warren::broker
