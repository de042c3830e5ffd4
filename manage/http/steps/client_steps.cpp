#include "manage/http/steps/client_steps.hpp"

#include <initializer_list>
#include <string>
#include <utility>

#include "manage/http/api_fields.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/counts/rates.hpp"
#include "manage/http/http_format.hpp"
#include "manage/http/responses.hpp"

namespace warren::manage {
namespace {

// Asks for the connection of that name, or for its channels.
RequestStep client_step(const ApiRequest& request, QueryKind kind, std::span<const ApiField> fields,
                        std::string_view connection) {
  const Result<SampleRanges, std::string> ranges = sample_ranges(request);
  if (!ranges) return AdminResult(AdminError{ranges.error(), kUsage, "bad_request", {}});
  ShardQueryStep step{{kind, {}, columns_of(fields)}};
  step.query.name = connection;
  step.query.samples = *ranges;
  step.arguments = request.path;
  return step;
}

// "127.0.0.1:41234 -> 127.0.0.1:5672 (1)" is a channel of "127.0.0.1:41234 -> 127.0.0.1:5672".
std::string_view connection_of(std::string_view channel) { return channel.substr(0, channel.rfind(" (")); }

RequestStep add_consumers(const Rows& rows, const JsonMap& path, const AdminContext&) {
  const std::string_view name = text_of(path, "name");
  for (const Row& row : rows) {
    if (text_of(row.cells, "name") != name) continue;
    ShardQuery query{QueryKind::consumers, {}, columns_of(kConsumerFields)};
    query.name = connection_of(name);
    return consumers_step(std::move(query), row.cells);
  }
  return AdminResult(JsonList{});
}

// The consumers of `row` for which is_wanted(cells) is true.
template <class IsWanted>
JsonList consumer_details(const JsonMap& row, IsWanted&& is_wanted) {
  JsonList objects;
  for (const JsonValue& consumer : list_of(row, kConsumerDetails))
    if (is_wanted(*consumer.if_object())) objects.emplace_back(api_object(kConsumerFields, *consumer.if_object()));
  return objects;
}

HttpResponse respond_with(const ApiRequest& request, const AdminResult& result, JsonMap details) {
  if (!result) return failure_response(result.error());
  JsonList objects = api_objects(request, *result->if_array());
  if (objects.empty()) return not_found();
  for (auto& [name, value] : details) (*objects.front().if_object())[name] = std::move(value);
  select_columns(objects, request.query);
  return json_response(objects.front());
}

const JsonMap& row_in(const AdminResult& result) {
  static const JsonMap kNone;
  const JsonList* const rows = result ? result->if_array() : nullptr;
  return rows == nullptr || rows->empty() ? kNone : *rows->front().if_object();
}

}  // namespace

RequestStep connection_step(const ApiRequest& request, const AdminContext&) {
  return client_step(request, QueryKind::connections, kConnectionFields, text_of(request.path, "name"));
}

RequestStep channel_step(const ApiRequest& request, const AdminContext&) {
  RequestStep step =
      client_step(request, QueryKind::channels, kChannelFields, connection_of(text_of(request.path, "name")));
  if (auto* channels = std::get_if<ShardQueryStep>(&step)) channels->next_step = add_consumers;
  return step;
}

HttpResponse respond_queue(const ApiRequest& request, const AdminResult& result) {
  const auto all = [](const JsonMap&) { return true; };
  return respond_with(request, result,
                      {{kConsumerDetails, consumer_details(row_in(result), all)},
                       {"incoming", JsonList{}},
                       {"deliveries", JsonList{}}});
}

HttpResponse respond_channel(const ApiRequest& request, const AdminResult& result) {
  const auto of_channel = [&request](const JsonMap& consumer) {
    return text_of(consumer, "channel_name") == text_of(request.path, "name");
  };
  return respond_with(request, result,
                      {{kConsumerDetails, consumer_details(row_in(result), of_channel)},
                       {"publishes", JsonList{}},
                       {"deliveries", JsonList{}}});
}

HttpResponse respond_exchange(const ApiRequest& request, const AdminResult& result) {
  return respond_with(request, result, {{"incoming", JsonList{}}, {"outgoing", JsonList{}}});
}

}  // namespace warren::manage
