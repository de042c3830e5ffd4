// x-modulus-hash: routes to one binding, chosen by the hash of the routing keys.
#include "broker/exchange/types.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

#include "amqp/wire/erlang_hash.hpp"
#include "broker/catalog/records.hpp"

namespace warren::broker {
namespace {

// RabbitMQ's order: by key, then exchanges before queues, then by name.
auto rank_of(const Binding* binding) {
  const bool is_to_queue = binding->queue != nullptr;
  const std::string_view name = is_to_queue ? binding->queue->definition.name : binding->exchange->definition.name;
  return std::tuple(std::string_view(binding->definition.routing_key), is_to_queue, name, binding->number);
}

// The hash and the order are RabbitMQ's, so that a key stays with its backlog in a migration.
class ModulusHashExchange final : public ExchangeType {
 public:
  ModulusHashExchange() : ExchangeType(RouteDependence::key) {}

  bool chooses_one() const override { return true; }
  void add(Binding& binding) override { bindings_.insert(place_of(binding), &binding); }
  void remove(Binding& binding) override { bindings_.erase(place_of(binding)); }
  void route(const RoutingInput& input, RouteSink& sink) const override {
    if (bindings_.empty()) return;
    const std::uint32_t hash = amqp::erlang_hash_of_texts(input.keys()) & amqp::kErlangHashMask;
    sink.add(*bindings_[hash % bindings_.size()]);
  }

 private:
  using Bindings = std::vector<const Binding*>;

  Bindings::iterator place_of(const Binding& binding) {
    return std::ranges::lower_bound(bindings_, rank_of(&binding), {}, rank_of);
  }

  Bindings bindings_;  // by rank_of()
};

std::unique_ptr<ExchangeType> make_modulus_hash(const amqp::Table&) { return std::make_unique<ModulusHashExchange>(); }

}  // namespace

const ExchangeTypeInfo kModulusHashExchange{"x-modulus-hash", accept_any_arguments, accept_any_binding,
                                            make_modulus_hash};

}  // namespace warren::broker
