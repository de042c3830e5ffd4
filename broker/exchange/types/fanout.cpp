// fanout: every binding matches.
#include "broker/exchange/types.hpp"

namespace warren::broker {
namespace {

class FanoutExchange final : public ExchangeType {
 public:
  FanoutExchange() : ExchangeType(RouteDependence::none) {}

  void add(Binding& binding) override { bindings_.push_back(binding); }
  void remove(Binding& binding) override { bindings_.erase(bindings_.iterator_to(binding)); }
  void route(const RoutingInput&, RouteSink& sink) const override {
    for (const Binding& binding : bindings_) sink.add(binding);
  }

 private:
  IntrusiveList<Binding, &Binding::type_links> bindings_;
};

std::unique_ptr<ExchangeType> make_fanout(const amqp::Table&) { return std::make_unique<FanoutExchange>(); }

}  // namespace

const ExchangeTypeInfo kFanoutExchange{"fanout", accept_any_arguments, accept_any_binding, make_fanout};

}  // namespace warren::broker
