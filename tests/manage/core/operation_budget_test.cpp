// Every row of the table of operations keeps the work budget and obeys alarms.
#include <doctest/doctest.h>

#include <map>

#include "base/work_budget.hpp"
#include "manage/core/text_source.hpp"
#include "manage/http/access.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

// The rows of this many objects, or a few searches for kSlowPattern, exceed kCountedUnitsMax.
constexpr int kObjects = 2500;
constexpr std::int64_t kCountedUnitsMax = 2 * limits::kStepUnits + 20'000;
constexpr std::string_view kSlowPattern = ".{0,30}.{0,30}.{0,30}[yz]";

// The queue "q" and the exchange "x" have many bindings. Some names are expensive for the policy.
struct LargeCatalog : AdminFixture {
  LargeCatalog() {
    const VhostId vhost = catalog.find_vhost("/")->id;
    const auto declare_exchange = [&](std::string name) {
      apply(broker::DeclareExchange{
          {.id = {}, .vhost = vhost, .name = std::move(name), .type = "direct", .arguments = {}}});
    };
    declare_on(NodeId(1), "q");
    declare_exchange("x");
    for (int i = 0; i < kObjects; ++i) {
      const std::string name = std::string(i < 10 ? 200 : 0, '0') + std::to_string(i);
      declare_on(NodeId(2), name);
      if (i < 10 || i % 2 == 0) declare_exchange(name);
      apply(broker::Bind{vhost, "x", broker::DestinationKind::queue, "q", name, {}});
    }
    broker::PolicyDefinition policy{.vhost = {}, .name = "p", .pattern = std::string(kSlowPattern), .definition = {}};
    policy.definition.set("alternate-exchange", "x");
    apply(broker::SetPolicy{"/", policy});
  }

  // Runs the request without shards, and of a long text only the start. Returns the most work of one step on the
  // thread of the shard.
  template <class Start>
  std::int64_t longest_step(const Start& start) const {
    const AdminContext context = admin_context(*this);
    std::int64_t longest = 0;
    std::string text;
    std::optional<RequestStep> step;
    const auto count = [&](const auto& action) {
      const std::int64_t before = WorkBudget::spent_by_thread();
      step = action();
      longest = std::max(longest, WorkBudget::spent_by_thread() - before);
    };
    count([&] { return start(context); });
    while (step) {
      if (auto* later = std::get_if<LaterStep>(&*step)) {
        if (later->compute) later->compute();
        count([&] { return later->resume(context); });
      } else if (auto* query = std::get_if<ShardQueryStep>(&*step); query != nullptr && is_listing(query->query)) {
        count([&] { return next_step(std::move(*query), {}, context); });
      } else if (auto* source = std::get_if<TextStep>(&*step); source != nullptr && text.size() < 20'000) {
        count([&]() -> std::optional<RequestStep> {
          const TextProgress progress = source->source->step({}, context, text);
          const bool ends = std::holds_alternative<TextEnds>(progress) || std::holds_alternative<AdminError>(progress);
          return ends ? std::nullopt : std::optional<RequestStep>(*source);
        });
      } else {
        break;
      }
    }
    return longest;
  }

  // Other queries always have rows.
  static bool is_listing(const ShardQuery& query) {
    return query.kind <= QueryKind::consumers || query.kind == QueryKind::exchange_counts;
  }
};

// Replaces each {name} with an object of LargeCatalog.
std::string example_path(std::string_view pattern) {
  const std::map<std::string_view, std::string_view> values{
      {"{vhost}", "%2F"}, {"{source}", "x"}, {"{exchange}", "x"}, {"{node}", "a@h"}};
  std::string path(pattern);
  for (std::size_t at = path.find('{'); at != path.npos; at = path.find('{')) {
    const std::size_t length = path.find('}') + 1 - at;
    const auto value = values.find(std::string_view(path).substr(at, length));
    path.replace(at, length, value == values.end() ? "q" : value->second);
  }
  return path;
}

}  // namespace

TEST_CASE("no step of any command or route makes the rows of all objects, or searches all names") {
  const LargeCatalog large;
  for (const Operation& operation : operations()) {
    CAPTURE(operation.name);
    JsonMap arguments;
    for (const Argument& argument : operation.arguments)
      if (argument.presence == Presence::required) arguments[argument.name] = argument.name == "type" ? "all" : "q";
    CHECK(large.longest_step([&](const AdminContext& context) {
      return first_step({std::string(operation.name), arguments}, context);
    }) < kCountedUnitsMax);
  }
  std::vector<std::string> targets{"/api/bindings?sort=source",
                                   "/api/queues?page=1&use_regex=true&name=.{0,30}.{0,30}.{0,30}[yz]"};
  for (const Route& route : routes())
    if (route.method == "GET") targets.push_back(example_path(route.path));
  for (const std::string& target : targets) {
    CAPTURE(target);
    ApiRequest request = api_request("GET", target);
    if (authorize(request, large.catalog)) continue;
    CHECK(large.longest_step([&](AdminContext context) {
      context.user = local_user("guest");
      return first_step(request, context);
    }) < kCountedUnitsMax);
  }
}

TEST_CASE("a route that needs too much work is not explained") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "q");
  for (int i = 0; i < 256; ++i) {
    std::string key;
    for (int word = 0; word < 32; ++word) key += (i >> word % 8 & 1) != 0 ? "#.a." : "*.a.#.";
    fixture.apply(
        broker::Bind{fixture.queue("q").vhost, "amq.topic", broker::DestinationKind::queue, "q", key + "b", {}});
  }
  std::string key = "a";
  while (key.size() < 250) key += ".a";
  CHECK(value(fixture, "explain_route", {{"exchange", "amq.topic"}, {"routing_key", "a.b"}}).is_object());
  const JsonMap with_many_keys{{"exchange", "amq.topic"},
                               {"routing_key", key},
                               {"headers", to_json(JsonMap{{"CC", JsonList(100, JsonValue(key))}})}};
  CHECK(request_error(fixture, "explain_route", with_many_keys).kind == "too_long");
}

TEST_CASE("a list with too many samples is an error") {
  const AdminFixture fixture;
  RequestStep step =
      first_step(api_request("GET", "/api/channels?msg_rates_age=499&msg_rates_incr=1"), admin_context(fixture));
  const ShardQueryStep& query = std::get<ShardQueryStep>(step);
  CHECK(std::get<AdminResult>(next_step(query, Rows(300), admin_context(fixture))).ok());
  CHECK(std::get<AdminResult>(next_step(query, Rows(301), admin_context(fixture))).error().code == kUsage);
}

TEST_CASE("operations that publish or import fail during an alarm, and those that remove do not") {
  const AdminFixture fixture;
  const auto refused_by = [&](std::uint8_t alarms) {
    AdminContext context = admin_context(fixture);
    context.condition.alarms = alarms;
    std::string names;
    for (const char* name : {"import_definitions", "publish_message", "check_aliveness", "redrive", "move_messages",
                             "purge_messages", "get_messages", "delete_vhost", "list_queues"}) {
      const RequestStep step = first_step(*find_operation(name), {}, context);
      const auto* result = std::get_if<AdminResult>(&step);
      if (result != nullptr && !*result && result->error().kind == "alarm") names.append(name).append(" ");
    }
    return names;
  };
  CHECK(refused_by(broker::session::kMemoryAlarm) == "import_definitions publish_message redrive move_messages ");
  CHECK(refused_by(broker::session::kDiskAlarm) == "publish_message redrive move_messages ");
  CHECK(refused_by(broker::session::kNoAlarm) == "");
}

}  // namespace warren::manage::testing
