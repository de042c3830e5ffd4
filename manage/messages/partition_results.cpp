#include "manage/messages/partition_results.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "base/text/words.hpp"
#include "manage/core/count_cells.hpp"

namespace warren::manage {
namespace {

// No further partition is asked when the payloads may have this size.
constexpr std::size_t kBrowsedBytesMax = 1 << 20;

// A running partition decides the state of the job, and then one that has not finished.
void add_job(JsonMap& sum, const JsonMap& more) {
  for (const std::string_view name : {"total", "scanned", "done", "skipped"}) add_cells(sum[name], more.at(name));
  const std::string_view state = text_of(more, "state");
  if (state == "running" || text_of(sum, "state") == "finished") sum["state"] = state;
  const std::string_view former = text_of(sum, "message");
  const std::string_view text = text_of(more, "message");
  constexpr std::string_view kEnd = " examined";
  const auto remarks_in = [&](std::string_view all) {
    return all.substr(std::min(all.size(), all.find(kEnd) + kEnd.size()));
  };
  const std::string remarks(remarks_in(former).size() >= remarks_in(text).size() ? remarks_in(former)
                                                                                 : remarks_in(text));
  sum["message"] = fmt::format("{}: {}{} in all partitions; {} of {} examined{}", text_of(sum, "state"),
                               counted(integer_of(sum, "done").value_or(0), "message"),
                               flag_of(sum, "dry_run") ? " selected" : " done", to_json(sum["scanned"]),
                               to_json(sum["total"]), remarks);
}

struct Browsing {
  ShardQuery query;
  std::vector<std::pair<std::size_t, QueueId>> partitions;  // not asked yet; the last one is next
  JsonList messages = {};
  std::int64_t scanned = 0;
  std::size_t bytes = 0;
};

AdminResult browsing_result(Browsing& state, JsonValue next) {
  return JsonValue(
      JsonMap{{"messages", std::move(state.messages)}, {"scanned", state.scanned}, {"next", std::move(next)}});
}

RequestStep browse_next(const std::shared_ptr<Browsing>& state) {
  if (state->partitions.empty()) return browsing_result(*state, nullptr);
  const auto [number, id] = state->partitions.back();
  MessageQuery& wanted = state->query.messages;
  if (wanted.count == 0 || state->bytes >= kBrowsedBytesMax)
    return browsing_result(*state, JsonValue(fmt::format("{}:", number)));
  state->partitions.pop_back();
  state->query.only = {state->query.queue = id};
  const auto on_rows = [state, number = number](Rows rows, const JsonMap&, const AdminContext&) -> RequestStep {
    AdminResult found = owners_result(std::move(rows));
    if (!found) return found;
    JsonMap& cells = found->get_object();
    for (JsonValue& message : cells["messages"].as_array()) {
      JsonMap& of = message.as_object();
      of["cursor"] = fmt::format("{}:{}", number, text_of(of, "cursor"));
      of["partition"] = number;
      state->bytes += text_of(of, "payload").size();
      state->messages.push_back(std::move(message));
      --state->query.messages.count;
    }
    state->scanned += integer_of(cells, "scanned").value_or(0);
    state->query.messages.after_position = 0;
    if (cells["next"].is_null()) return browse_next(state);
    return browsing_result(*state, JsonValue(fmt::format("{}:{}", number, text_of(cells, "next"))));
  };
  return ShardQueryStep{.query = state->query, .next_step = on_rows};
}

}  // namespace

AdminResult owners_result(Rows rows) {
  if (rows.empty()) return AdminError{"the owner of the queue did not respond; try again", kTemporary, "timed_out", {}};
  const AdminError error{text_in(rows.front().cells, kQueryError), kUnavailable, "refused", {}};
  std::erase_if(rows, [](const Row& row) { return row.cells.contains(kQueryError); });
  if (rows.empty()) return error;
  return JsonValue(std::move(merge_jobs(std::move(rows)).front().cells));
}

Rows merge_jobs(Rows rows) {
  Rows merged;
  for (Row& row : rows)
    if (merged.empty() || merged.back().sort_key != row.sort_key)
      merged.push_back(std::move(row));
    else
      add_job(merged.back().cells, row.cells);
  return merged;
}

std::optional<std::size_t> take_partition_cursor(JsonMap& arguments) {
  const std::string cursor = text_in(arguments, "after");
  const char* const end = cursor.data() + cursor.size();
  std::size_t number = 0;
  const auto [colon, error] = std::from_chars(cursor.data(), end, number);
  if (error != std::errc() || colon == end || *colon != ':') return std::nullopt;
  arguments["after"] = std::string_view(colon + 1, end);
  if (colon + 1 == end) arguments.erase("after");
  return number;
}

RequestStep browse_partitions(ShardQuery query, std::size_t from, const broker::Catalog& catalog) {
  const auto state = std::make_shared<Browsing>(Browsing{std::move(query), {}});
  for (const QueueId id : state->query.only)
    if (const std::size_t number = catalog.queue(id)->partitioning->number; number >= from)
      state->partitions.emplace_back(number, id);
  std::ranges::reverse(state->partitions);
  return browse_next(state);
}

}  // namespace warren::manage
