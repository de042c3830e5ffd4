#include "manage/messages/route_explanation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "amqp/properties.hpp"
#include "base/text/utf8.hpp"
#include "broker/exchange/exchange_type.hpp"
#include "manage/core/columns.hpp"

namespace warren::manage {
namespace {

// Limits matching bindings, other bindings and queues, each by itself.
constexpr std::size_t kExplainedMax = 200;
// An explanation takes one step, because it points into the catalog. In units of WorkBudget: all of it, a binding that
// is only visited, and one that is shown.
constexpr std::int64_t kExplanationUnits = 500'000;
constexpr std::uint64_t kVisitedBindingUnits = 4;
constexpr std::uint64_t kShownBindingUnits = 300;

class RouteExplainer {
 public:
  RouteExplainer(const broker::Catalog& catalog, const broker::RoutingInput& input, std::string_view only)
      : catalog_(catalog), input_(input), only_(only) {}

  std::optional<JsonMap> run(const broker::Exchange& start) {
    work_.refill(kExplanationUnits);
    reach(start);
    for (std::size_t next = 0; next < exchanges_.size(); ++next) {
      const broker::Exchange& exchange = *exchanges_[next];
      if (exchange.is_default())
        visit_default(exchange);
      else
        visit(exchange);
      if (work_.spent()) return std::nullopt;
    }
    std::ranges::sort(queues_);
    queues_.erase(std::unique(queues_.begin(), queues_.end()), queues_.end());
    JsonList names;
    for (std::size_t i = 0; i < std::min(queues_.size(), kExplainedMax); ++i)
      names.emplace_back(catalog_.queue(queues_[i].id)->name);
    if (omitted_ != 0) text_ += fmt::format("... and {} more bindings; use --queue to narrow the list\n", omitted_);
    text_ += queues_.empty() ? "The message reaches no queue."
                             : fmt::format("The message reaches these queues: {}", to_json(names));
    return JsonMap{
        {"queues", std::move(names)}, {"bindings", std::move(rows_)}, {"omitted", omitted_}, {"message", text_}};
  }

 private:
  struct Edge {
    std::string_view destination;
    bool is_to_queue = true;
    std::string_view routing_key = {};
    amqp::Table arguments = {};
  };

  void reach(const broker::Exchange& exchange) {
    if (reached_.insert(&exchange).second) exchanges_.push_back(&exchange);
  }

  void visit_default(const broker::Exchange& exchange) {
    for (const std::string_view key : input_.keys()) {
      const broker::QueueDefinition* queue = catalog_.find_queue(exchange.definition.vhost, key);
      if (queue != nullptr) queues_.push_back(queue->ref);
      add(exchange, {key, true, key}, queue != nullptr, queue != nullptr ? "" : "no queue has this name");
    }
  }

  void visit(const broker::Exchange& exchange) {
    std::vector<const broker::Binding*> matched;
    std::vector<const broker::Exchange*> next;
    work_.spend(input_.keys().size() + kVisitedBindingUnits * exchange.outgoing_count);
    broker::RouteSink sink(queues_, next, work_);
    sink.record_bindings(matched);
    broker::RouteProgress progress;
    if (work_.spent() || !exchange.type->route_part(input_, sink, progress)) return;
    for (const broker::Exchange* one : next) reach(*one);
    std::ranges::sort(matched);
    for (const broker::Binding& binding : exchange.outgoing)
      add(binding, std::ranges::binary_search(matched, &binding));
    if (exchange.outgoing.empty())
      text_ += printable_text(fmt::format("Exchange '{}' has no bindings.", exchange.definition.name)) + '\n';
    const std::string* name = matched.empty() ? catalog_.alternate_of(exchange) : nullptr;
    if (name == nullptr) return;
    const broker::Exchange* alternate = catalog_.find_exchange(exchange.definition.vhost, *name);
    add(exchange, {*name, false}, alternate != nullptr,
        alternate != nullptr ? "alternate exchange, because no binding matches"
                             : "the alternate exchange does not exist");
    if (alternate != nullptr) reach(*alternate);
  }

  void add(const broker::Binding& binding, bool matches) {
    const bool is_to_queue = binding.queue != nullptr;
    const std::string& destination = is_to_queue ? binding.queue->definition.name : binding.exchange->definition.name;
    if (is_to_queue && !only_.empty() && destination != only_) return;
    if (++shown_[matches] > kExplainedMax) {
      ++omitted_;
      return;
    }
    const std::string reason = matches              ? ""
                               : binding.has_effect ? binding.source->type->explain_mismatch(binding, input_)
                                                    : "the arguments of the binding are invalid";
    add(*binding.source, {destination, is_to_queue, binding.definition.routing_key, binding.definition.arguments},
        matches, reason);
  }

  void add(const broker::Exchange& source, const Edge& edge, bool matches, std::string_view reason) {
    work_.spend(kShownBindingUnits);
    const char* type = edge.is_to_queue ? "queue" : "exchange";
    rows_.emplace_back(JsonMap{{"source", source.definition.name},
                               {"destination", edge.destination},
                               {"destination_type", type},
                               {"routing_key", edge.routing_key},
                               {"arguments", value_of(edge.arguments)},
                               {"matches", matches},
                               {"reason", reason}});
    text_ += printable_text(fmt::format("{:<9}'{}' -> {} '{}' with key '{}'{}{}", matches ? "match" : "no match",
                                        source.definition.name, type, edge.destination, edge.routing_key,
                                        reason.empty() ? "" : ": ", reason)) +
             '\n';
  }

  const broker::Catalog& catalog_;
  const broker::RoutingInput& input_;
  std::string_view only_;
  WorkBudget work_;
  std::vector<const broker::Exchange*> exchanges_;  // in the order of their visits
  std::set<const broker::Exchange*> reached_;
  std::vector<QueueRef> queues_;
  std::size_t shown_[2] = {};  // bindings that do not match, and that do
  std::size_t omitted_ = 0;
  JsonList rows_;
  std::string text_;
};

}  // namespace

std::optional<JsonMap> explain_route(const broker::Catalog& catalog, const broker::Exchange& start,
                                     const RouteQuestion& question) {
  std::vector<std::string_view> keys{question.routing_key};
  for (const auto& [name, value] : question.headers.entries)
    if (const auto* more = value.get<amqp::Array>(); more != nullptr && (name == "CC" || name == "BCC"))
      for (const amqp::Value& key : *more)
        if (key.text() != nullptr && keys.size() < kExplainedMax)
          keys.push_back(std::string_view(*key.text()).substr(0, warren::limits::kShortStringBytesMax));
  ByteBuffer encoded;
  amqp::encode_properties({.has_headers = true, .headers = question.headers}, encoded);
  amqp::PropertiesView properties;
  amqp::scan_properties(encoded.view(), properties);
  Rng rng(question.seed);
  const broker::RoutingInput input(keys, &properties, question.node, rng);
  return RouteExplainer(catalog, input, question.queue).run(start);
}

}  // namespace warren::manage
