// x-federation-upstream: a fanout that RabbitMQ's federation plugin declares in the upstream broker.
#include "broker/exchange/types.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace warren::broker {
namespace {

// Exchange arguments: the maximum number of brokers on a message's path, and the downstream broker.
constexpr std::string_view kMaxHops = "x-max-hops";
constexpr std::string_view kDownstreamName = "x-downstream-name";
constexpr std::string_view kDownstreamVhost = "x-downstream-vhost";
// Each broker on the path adds an entry to this header.
constexpr std::string_view kReceivedFrom = "x-received-from";

std::string text_of(const amqp::Table& table, std::string_view name) {
  const amqp::Value* value = table.find(name);
  return value == nullptr || value->text() == nullptr ? std::string() : *value->text();
}

class FederationUpstreamExchange final : public ExchangeType {
 public:
  explicit FederationUpstreamExchange(const amqp::Table& arguments)
      : ExchangeType(RouteDependence::message),
        max_hops_(static_cast<std::uint64_t>(std::max<std::int64_t>(*amqp::as_integer(*arguments.find(kMaxHops)), 0))),
        downstream_name_(text_of(arguments, kDownstreamName)),
        downstream_vhost_(text_of(arguments, kDownstreamVhost)) {}

  void add(Binding& binding) override { bindings_.push_back(binding); }
  void remove(Binding& binding) override { bindings_.erase(bindings_.iterator_to(binding)); }
  void route(const RoutingInput& input, RouteSink& sink) const override {
    if (bindings_.empty() || !may_pass(input.headers())) return;
    for (const Binding& binding : bindings_) sink.add(binding);
  }

 private:
  bool may_pass(const amqp::Table& headers) const {
    const amqp::Value* received_from = headers.find(kReceivedFrom);
    const auto* hops = received_from == nullptr ? nullptr : received_from->get<amqp::Array>();
    if (hops == nullptr) return true;
    return hops->size() < max_hops_ &&
           std::none_of(hops->begin(), hops->end(), [&](const amqp::Value& hop) { return is_downstream(hop); });
  }

  bool is_downstream(const amqp::Value& hop) const {
    const auto* table = hop.get<amqp::Table>();
    return table != nullptr && !downstream_name_.empty() && text_of(*table, "cluster-name") == downstream_name_ &&
           text_of(*table, "vhost") == downstream_vhost_;
  }

  std::uint64_t max_hops_;
  std::string downstream_name_;
  std::string downstream_vhost_;
  IntrusiveList<Binding, &Binding::type_links> bindings_;
};

std::optional<std::string> check_federation_arguments(const amqp::Table& arguments) {
  const amqp::Value* max_hops = arguments.find(kMaxHops);
  if (max_hops == nullptr) return "Argument " + std::string(kMaxHops) + " missing";
  if (!amqp::as_integer(*max_hops)) return "Argument " + std::string(kMaxHops) + " must be of type long";
  return {};
}

std::unique_ptr<ExchangeType> make_federation_upstream(const amqp::Table& arguments) {
  return std::make_unique<FederationUpstreamExchange>(arguments);
}

constexpr std::string_view kUpstreamArguments[] = {kMaxHops, kDownstreamName, kDownstreamVhost};

}  // namespace

const ExchangeTypeInfo kFederationUpstream{"x-federation-upstream", check_federation_arguments, accept_any_binding,
                                           make_federation_upstream, kUpstreamArguments};

}  // namespace warren::broker
