#include "manage/core/shard_query.hpp"

#include <algorithm>

#include "base/records.hpp"

namespace warren::manage {
namespace {

bool is_valid(const ShardQuery& query) {
  const auto is_complete = [](const QueueTransfer& transfer) { return transfer.queue && transfer.to; };
  for (const broker::SampleTimes& times :
       {query.samples.lengths, query.samples.msg_rates, query.samples.data_rates, query.samples.node_stats})
    if (times.count > broker::SampleTimes::kCountMax) return false;
  if (query.columns.size() > limits::kColumnsMax || !std::ranges::all_of(query.transfers, is_complete)) return false;
  return query.kind != QueryKind::verification || (query.queue && query.timeout_ms <= limits::kVerifyTimeoutMax_ms);
}

}  // namespace

std::string encode_query(const ShardQuery& query) { return write_record(query); }

std::optional<ShardQuery> decode_query(std::string_view bytes) {
  ShardQuery query;
  if (bytes.size() > limits::kRequestBytesMax || !read_record(bytes, query) || !is_valid(query)) return std::nullopt;
  return query;
}

std::string encode_rows(const Rows& rows) {
  JsonList list;
  list.reserve(rows.size());
  for (const Row& row : rows) list.emplace_back(JsonList{row.sort_key, row.cells});
  return to_json(std::move(list));
}

Result<Rows, std::string> decode_rows(std::string_view line) {
  if (line.size() > limits::kResponseBytesMax) return std::string("too many rows");
  auto value = read_trusted_json(line);
  if (!value) return std::move(value.error());
  JsonList* list = value->if_array();
  if (list == nullptr) return std::string("rows must be a JSON array");
  Rows rows;
  rows.reserve(list->size());
  for (JsonValue& element : *list) {
    JsonList* pair = element.if_array();
    const bool is_pair = pair != nullptr && pair->size() == 2;
    const auto* order = is_pair ? (*pair)[0].if_string() : nullptr;
    JsonMap* cells = is_pair ? (*pair)[1].if_object() : nullptr;
    if (order == nullptr || cells == nullptr) return std::string("a row must be a pair of sort key and cells");
    rows.push_back({std::string(*order), std::move(*cells)});
  }
  return rows;
}

}  // namespace warren::manage
