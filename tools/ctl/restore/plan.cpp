#include "tools/ctl/restore/plan.hpp"

#include <set>
#include <string_view>
#include <utility>

#include "amqp/emulated_release.hpp"
#include "manage/protocol/names.hpp"

namespace warren::ctl {
namespace {

using NameSet = std::set<std::string_view>;

NameSet present_names(const std::optional<JsonMap>& present, std::string_view list) {
  NameSet names;
  if (!present) return names;
  for (const JsonValue& one : list_of(*present, list)) names.insert(text_of(one.as_object(), "name"));
  return names;
}

NameSet sources_of_queues(const JsonMap& saved, const NameSet& queues) {
  NameSet sources;
  for (const JsonValue& value : list_of(saved, "bindings")) {
    const JsonMap& binding = value.as_object();
    if (text_of(binding, "destination_type") == "queue" && queues.contains(text_of(binding, "destination")))
      sources.insert(text_of(binding, "source"));
  }
  return sources;
}

}  // namespace

RestorePlan plan_restore(const JsonMap& saved, const std::optional<JsonMap>& present,
                         const std::optional<RestoredQueue>& only) {
  RestorePlan plan;
  const NameSet present_queues = present_names(present, "queues");
  NameSet bound_queues;
  JsonList queues;
  for (const JsonValue& value : list_of(saved, "queues")) {
    const std::string_view saved_name = text_of(value.as_object(), "name");
    if (!flag_of(value.as_object(), "durable") || (only && saved_name != only->saved_name)) continue;
    const std::string name(only ? only->name : saved_name);
    if (manage::names::is_reserved(name)) {
      plan.reserved_names.push_back(name);
      continue;
    }
    plan.queues.push_back({std::string(saved_name), name, !present_queues.contains(name)});
    // A copy under another name must not collect the traffic of its original.
    if (name == saved_name) bound_queues.insert(saved_name);
    if (plan.queues.back().is_new) queues.emplace_back(value).as_object()["name"] = name;
  }

  const NameSet sources = sources_of_queues(saved, bound_queues);
  NameSet known_exchanges = present_names(present, "exchanges");
  JsonList exchanges;
  for (const JsonValue& value : list_of(saved, "exchanges")) {
    const std::string_view name = text_of(value.as_object(), "name");
    const bool is_wanted = flag_of(value.as_object(), "durable") && (!only || sources.contains(name));
    if (is_wanted && known_exchanges.insert(name).second) exchanges.push_back(value);
  }

  const auto has_exchange = [&](std::string_view name) {
    return known_exchanges.contains(name) || manage::names::is_reserved(name);
  };
  JsonList bindings;
  for (const JsonValue& value : list_of(saved, "bindings")) {
    const JsonMap& binding = value.as_object();
    const std::string_view destination = text_of(binding, "destination");
    const bool is_wanted = text_of(binding, "destination_type") == "queue" ? bound_queues.contains(destination)
                                                                           : !only && has_exchange(destination);
    if (is_wanted && has_exchange(text_of(binding, "source"))) bindings.push_back(value);
  }

  plan.definitions["rabbit_version"] = kEmulatedRelease;  // so that it may be empty
  plan.definitions["queues"] = std::move(queues);
  plan.definitions["exchanges"] = std::move(exchanges);
  // In a vhost that exists, they would also apply to queues that are not restored.
  if (!present) plan.definitions["policies"] = list_of(saved, "policies");
  plan.definitions["bindings"] = std::move(bindings);
  return plan;
}

}  // namespace warren::ctl
