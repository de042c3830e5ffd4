#include "manage/http/rates.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>
#include <vector>

#include "manage/core/count_cells.hpp"
#include "manage/core/erlang_cells.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/responses.hpp"

namespace warren::manage {
namespace {

using broker::SampleTimes;

struct RangeKind {
  std::string_view name;
  SampleTimes SampleRanges::*times;
};
constexpr RangeKind kKinds[] = {{"lengths", &SampleRanges::lengths},
                                {"msg_rates", &SampleRanges::msg_rates},
                                {"data_rates", &SampleRanges::data_rates},
                                {"node_stats", &SampleRanges::node_stats}};

// Counters in an object beside kDepthCounters, and objects that have only counters.
constexpr RangeKind kCounters[] = {
    {"recv_oct", &SampleRanges::data_rates},          {"send_oct", &SampleRanges::data_rates},
    {"mem_used", &SampleRanges::node_stats},          {"disk_free", &SampleRanges::node_stats},
    {"sockets_used", &SampleRanges::node_stats},      {"fd_used", &SampleRanges::node_stats},
    {"proc_used", &SampleRanges::node_stats},         {"reductions", &SampleRanges::data_rates},
    {"connection_created", &SampleRanges::msg_rates}, {"connection_closed", &SampleRanges::msg_rates},
    {"channel_created", &SampleRanges::msg_rates},    {"channel_closed", &SampleRanges::msg_rates},
    {"queue_declared", &SampleRanges::msg_rates},     {"queue_created", &SampleRanges::msg_rates},
    {"queue_deleted", &SampleRanges::msg_rates}};
constexpr RangeKind kCounterObjects[] = {{"queue_totals", &SampleRanges::lengths},
                                         {"message_stats", &SampleRanges::msg_rates},
                                         {"churn_rates", &SampleRanges::msg_rates}};

// 0: not a positive number.
std::uint32_t seconds_in(std::string_view text) {
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? number : 0;
}

// Null: the request has no such range.
const std::string* sample_parameter(const QueryParameters& query, std::string_view kind, std::string_view suffix) {
  const auto found = query.find(fmt::format("{}_{}", kind, suffix));
  return found == query.end() ? nullptr : &found->second;
}

// As in RabbitMQ, a parameter that is no number, such as JavaScript's "undefined", counts as absent.
bool has_range(const QueryParameters& query, const RangeKind& kind) {
  return std::ranges::all_of(std::array{"age", "incr"}, [&](const char* suffix) {
    const std::string* text = sample_parameter(query, kind.name, suffix);
    return text != nullptr && !text->empty() && text->find_first_not_of("-0123456789") == std::string::npos;
  });
}

// A whole number without a fraction.
JsonValue number(double value) {
  if (value == std::floor(value)) return static_cast<std::int64_t>(value);
  return value;
}

JsonMap details(const std::vector<double>& samples, const SampleTimes& times, bool has_samples) {
  const double step_s = times.step_s;
  const std::size_t count = samples.size();
  JsonMap shown;
  shown.emplace("rate", number(count < 2 ? 0 : (samples[0] - samples[1]) / step_s));
  if (!has_samples) return shown;
  JsonList list;
  double sum = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const std::uint64_t time_s = times.newest_s - std::uint64_t{times.step_s} * i;
    list.emplace_back(JsonMap{{"sample", number(samples[i])}, {"timestamp", time_s * 1000}});
    sum += samples[i];
  }
  const auto spans = static_cast<double>(count - 1);
  shown["samples"] = std::move(list);
  shown["avg_rate"] = number(count < 2 ? 0 : (samples.front() - samples.back()) / (spans * step_s));
  shown["avg"] = number(sum / static_cast<double>(count));
  return shown;
}

}  // namespace

Result<SampleRanges, std::string> sample_ranges(const ApiRequest& request) {
  SampleRanges ranges;
  for (const RangeKind& kind : kKinds) {
    std::uint32_t age_s = broker::kStatsInterval_s;
    std::uint32_t step_s = broker::kStatsInterval_s;
    if (has_range(request.query, kind)) {
      age_s = seconds_in(*sample_parameter(request.query, kind.name, "age"));
      step_s = seconds_in(*sample_parameter(request.query, kind.name, "incr"));
      if (age_s == 0 || step_s == 0 || age_s / step_s >= SampleTimes::kCountMax)
        return fmt::format("{0}_age and {0}_incr must be positive numbers of seconds, for at most {1} samples",
                           kind.name, SampleTimes::kCountMax - 1);
    }
    const auto now_s = static_cast<std::uint64_t>(request.now_s);
    ranges.*kind.times = {now_s - now_s % step_s, step_s, age_s / step_s + 1};
  }
  return ranges;
}

CounterDetails::CounterDetails(const ApiRequest& request) {
  if (const Result<SampleRanges, std::string> ranges = sample_ranges(request)) ranges_ = *ranges;
  for (const RangeKind& kind : kKinds)
    if (has_range(request.query, kind)) requested_.push_back(kind.times);
}

void CounterDetails::add(JsonMap& object, bool constants_too) const {
  // A channel has only the present number of its unacked messages.
  const bool is_channel = object.contains("connection_details");
  if (!is_channel)
    for (const DepthCounter& depth : kDepthCounters) add(object, depth.name, &SampleRanges::lengths, constants_too);
  for (const RangeKind& counter : kCounters) add(object, counter.name, counter.times, constants_too);
  if (object.contains(kErlangNodeCounters[0]))
    for (const std::string_view name : kErlangNodeCounters) add(object, name, &SampleRanges::node_stats, constants_too);
  for (const RangeKind& group : kCounterObjects) {
    JsonValue* value = object.if_contains(group.name);
    JsonMap* counters = value == nullptr ? nullptr : value->if_object();
    if (counters == nullptr) continue;
    counters->reserve(2 * counters->size());
    std::vector<std::string> names;
    names.reserve(counters->size());
    for (const auto& [name, counter] : *counters) names.emplace_back(name);
    for (const std::string& name : names) add(*counters, name, group.times, constants_too);
  }
}

// The counter is a number, or a list of its present value and its samples.
void CounterDetails::add(JsonMap& object, std::string_view name, Range range, bool constants_too) const {
  JsonValue* value = object.if_contains(name);
  if (value == nullptr) return;
  const SampleTimes& times = ranges_.*range;
  const bool has_samples = std::ranges::find(requested_, range) != requested_.end();
  std::vector<double> samples;
  samples.reserve(times.count);
  if (const JsonList* list = value->if_array()) {
    for (std::size_t i = 1; i < list->size(); ++i) samples.push_back((*list)[i].to_number<double>());
    *value = JsonValue((*list)[has_samples && list->size() > 1 ? 1 : 0]);
  } else if (value->is_number() && constants_too) {
    samples.assign(times.count, value->to_number<double>());
  }
  if (!samples.empty()) object[std::string(name).append("_details")] = details(samples, times, has_samples);
}

HttpResponse respond_with_details(const ApiRequest& request, const AdminResult& result) {
  if (!result || result->if_object() == nullptr) return respond_value(request, result);
  JsonMap object = *result->if_object();
  CounterDetails(request).add(object);
  JsonList selected;
  selected.emplace_back(std::move(object));
  select_columns(selected, request.query);
  return json_response(std::move(selected.front()));
}

}  // namespace warren::manage
