// direct: a binding matches when its key is one of the message's keys, byte for byte.
#include "base/table_hash.hpp"
#include "broker/exchange/types.hpp"

#include <string>

#include "base/hash_index.hpp"

namespace warren::broker {
namespace {

class DirectExchange final : public ExchangeType {
 public:
  DirectExchange() : ExchangeType(RouteDependence::key) {}

  void add(Binding& binding) override {
    const std::string& key = binding.definition.routing_key;
    Group* group = find(key);
    if (group == nullptr) {
      auto added = std::make_unique<Group>();
      group = added.get();
      group->key = key;
      groups_.insert(table_hash(key), std::move(added));
    }
    group->bindings.push_back(binding);
  }

  void remove(Binding& binding) override {
    const std::string& key = binding.definition.routing_key;
    Group* group = find(key);
    group->bindings.erase(group->bindings.iterator_to(binding));
    if (group->bindings.empty()) groups_.erase(table_hash(key), *group);
  }

  void route(const RoutingInput& input, RouteSink& sink) const override {
    for (std::string_view key : input.keys())
      if (const Group* group = find(key))
        for (const Binding& binding : group->bindings) sink.add(binding);
  }

  std::string explain_mismatch(const Binding& binding, const RoutingInput&) const override {
    const bool has_wildcard = binding.definition.routing_key.find_first_of("*#") != std::string::npos;
    return has_wildcard ? "the keys differ; only topic exchanges have wildcards" : "the keys differ";
  }

 private:
  // The bindings of one key.
  struct Group {
    std::string key;
    IntrusiveList<Binding, &Binding::type_links> bindings;
  };

  Group* find(std::string_view key) const {
    return groups_.find(table_hash(key), [&](const Group& group) { return group.key == key; });
  }

  HashIndex<std::unique_ptr<Group>> groups_;
};

std::unique_ptr<ExchangeType> make_direct(const amqp::Table&) { return std::make_unique<DirectExchange>(); }

}  // namespace

const ExchangeTypeInfo kDirectExchange{"direct", accept_any_arguments, accept_any_binding, make_direct};

}  // namespace warren::broker
