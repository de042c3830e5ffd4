#include "manage/http/responses.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/text/url.hpp"
#include "manage/clients/session_rows.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/routes.hpp"
#include "manage/queues/queue_rows.hpp"

namespace warren::manage {
namespace {

bool is_unsafe_in_header(char c) { return static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\x7f'; }

// "PRECONDITION_FAILED - inequivalent arg ..." becomes "inequivalent arg ...".
std::string_view without_code(std::string_view text) {
  const std::size_t dash = text.find(" - ");
  const bool has_code = dash != std::string_view::npos && std::ranges::all_of(text.substr(0, dash), [](char c) {
                          return c == '_' || (c >= 'A' && c <= 'Z');
                        });
  return has_code ? text.substr(dash + 3) : text;
}

// Replaces values of equal names.
void add_to(JsonMap& map, const JsonMap& more) {
  for (const auto& [name, value] : more) map[name] = value;
}

// The consumers of `row` for which is_wanted(cells) is true.
template <class IsWanted>
JsonList consumer_details(const JsonMap& row, IsWanted&& is_wanted) {
  JsonList objects;
  for (const JsonValue& consumer : list_of(row, kConsumerDetails))
    if (is_wanted(*consumer.if_object()))
      objects.emplace_back(api_object(consumer_column_specs(), *consumer.if_object()));
  return objects;
}

bool is_of_other_user(const ApiRequest& request, const AdminResult& result) {
  return result && selects_hidden_rows(request, *result->if_array());
}

// RabbitMQ ignores the parameter `columns` for one connection or channel.
ApiRequest with_all_columns(ApiRequest request) {
  request.query.erase("columns");
  return request;
}

HttpResponse respond_with(const ApiRequest& request, const AdminResult& result, JsonMap details) {
  if (!result) return failure_response(result.error());
  JsonList objects = api_objects(request, *result->if_array());
  if (objects.empty()) return not_found();
  for (auto& [name, value] : details) (*objects.front().if_object())[name] = std::move(value);
  select_columns(objects, request.query);
  return json_response(objects.front());
}

// The tag of the first of the consumers that has this value in this field; null: none has.
JsonValue tag_of_consumer(const JsonList& consumers, std::string_view field, const JsonValue& value) {
  for (const JsonValue& consumer : consumers)
    if (const JsonValue* found = find_at(consumer.get_object(), field); found != nullptr && *found == value)
      return JsonValue(text_of(consumer.get_object(), "consumer_tag"));
  return {};
}

// `page` has the numbers of the page, and its rows as "items".
HttpResponse respond_selected_page(const ApiRequest& request, JsonMap page) {
  JsonList items = api_objects(request, list_of(page, "items"));
  select_columns(items, request.query);
  page["item_count"] = items.size();
  page["items"] = std::move(items);
  return json_response(std::move(page));
}

const JsonMap& row_in(const AdminResult& result) {
  static const JsonMap kNone;
  const JsonList* const rows = result ? result->if_array() : nullptr;
  return rows == nullptr || rows->empty() ? kNone : *rows->front().if_object();
}

}  // namespace

HttpResponse json_response(JsonValue value) {
  if (!value.is_array() || !is_long_json(value)) return {200, to_json(value)};
  return {.long_list = std::make_shared<JsonList>(std::move(value.get_array()))};
}

HttpResponse failure_response(const AdminError& error) {
  const std::string_view reason = without_code(error.message);
  if (error.kind == "invalid_pagination_parameters" || error.kind == "page_out_of_range")
    return error_response(400, error.kind, reason);
  if (error.kind == "conflict") return error_response(409, error.kind, reason);
  if (error.kind == "not_authorised") return not_authorised(reason);
  if (error.kind == "access_refused") return not_authorised("Access refused.");
  if (error.kind.starts_with("no_such_") || error.kind == "not_found" || error.code == kNoUser)
    return error_response(404, "not_found", reason);
  switch (error.code) {
    case kUsage:
    case kDataError: return bad_request(reason);
    default: break;
  }
  const bool may_succeed_later = error.code == kTemporary || error.kind == "no_majority" ||
                                 error.kind == "no_disc_node" || error.kind == "app_not_running";
  return may_succeed_later ? error_response(503, "service_unavailable", reason) : bad_request(reason);
}

HttpResponse vhost_is_invalid() { return bad_request("vhost_or_user_not_found"); }

HttpResponse empty_list() { return {200, "[]"}; }

HttpResponse respond_value(const ApiRequest&, const AdminResult& result) {
  if (!result) return failure_response(result.error());
  return result->is_null() ? HttpResponse{204} : json_response(*result);
}

HttpResponse respond_put(const ApiRequest& request, const AdminResult& result) {
  if (!result) return failure_response(result.error());
  return {request.existed ? 204u : 201u};
}

HttpResponse respond_permission(const ApiRequest& request, const AdminResult& result) {
  return !result && result.error().code == kNoUser ? vhost_is_invalid() : respond_put(request, result);
}

HttpResponse respond_user_limit(const ApiRequest& request, const AdminResult& result) {
  if (result || result.error().code != kNoUser) return respond_value(request, result);
  return bad_request("no_such_user: " + result.error().message);
}

HttpResponse respond_operation(const ApiRequest&, const AdminResult& result) {
  return {result ? 200 : failure_response(result.error()).status, encode_result(result)};
}

HttpResponse respond_list(const ApiRequest& request, const AdminResult& result) {
  if (!result) return failure_response(result.error());
  if (!request.query.contains("page")) return respond_plain_list(request, result);
  if (const JsonMap* selected = result->if_object()) return respond_selected_page(request, *selected);
  auto page = page_of(api_objects(request, *result->if_array()), request.query);
  return page ? json_response(std::move(*page)) : failure_response(page.error());
}

HttpResponse respond_plain_list(const ApiRequest& request, const AdminResult& result) {
  if (!result) return failure_response(result.error());
  JsonList objects = api_objects(request, *result->if_array());
  sort_objects(objects, request.query);
  select_columns(objects, request.query);
  return json_response(std::move(objects));
}

HttpResponse respond_found_list(const ApiRequest& request, const AdminResult& result) {
  HttpResponse response = respond_plain_list(request, result);
  return response.body == "[]" ? not_found() : std::move(response);
}

HttpResponse respond_own_list(const ApiRequest& request, const AdminResult& result) {
  // An empty list for another name would tell who is connected.
  const bool names_other_user = request.path.contains("user") && text_of(request.path, "user") != request.caller.user;
  if ((names_other_user && request.caller.vhosts && !request.caller.sees_all_clients) ||
      is_of_other_user(request, result))
    return not_authorised(kNotAuthorisedForObject);
  return respond_plain_list(request, result);
}

HttpResponse respond_object(const ApiRequest& request, const AdminResult& result) {
  return respond_with(request, result, {});
}

HttpResponse respond_queue(const ApiRequest& request, const AdminResult& result) {
  JsonList consumers = consumer_details(row_in(result), [](const JsonMap&) { return true; });
  JsonMap details{{"incoming", JsonList{}}, {"deliveries", JsonList{}}};
  details["exclusive_consumer_tag"] = tag_of_consumer(consumers, "exclusive", true);
  details["single_active_consumer_tag"] = tag_of_consumer(consumers, "activity_status", "single_active");
  details[kConsumerDetails] = std::move(consumers);
  if (const JsonValue* owner = row_in(result).if_contains(kOwnerDetails)) details[kOwnerDetails] = *owner;
  return respond_with(request, result, std::move(details));
}

HttpResponse respond_channel(const ApiRequest& request, const AdminResult& result) {
  const auto of_channel = [&request](const JsonMap& consumer) {
    return text_of(consumer, "channel_name") == text_of(request.path, "name");
  };
  if (is_of_other_user(request, result)) return not_authorised(kNotAuthorisedForObject);
  return respond_with(with_all_columns(request), result,
                      {{kConsumerDetails, consumer_details(row_in(result), of_channel)},
                       {"publishes", JsonList{}},
                       {"deliveries", JsonList{}}});
}

HttpResponse respond_exchange(const ApiRequest& request, const AdminResult& result) {
  return respond_with(request, result, {{"incoming", JsonList{}}, {"outgoing", JsonList{}}});
}

HttpResponse respond_row(const ApiRequest&, const AdminResult& result) {
  return result ? json_response(result->if_array()->front()) : failure_response(result.error());
}

HttpResponse respond_text(const ApiRequest&, const AdminResult& result) {
  return result ? HttpResponse{200, std::string(*result->if_string())} : failure_response(result.error());
}

HttpResponse respond_definitions(const ApiRequest& request, const AdminResult& result) {
  HttpResponse response = respond_text(request, result);
  std::string name = parameter(request.query, "download");
  std::erase_if(name, is_unsafe_in_header);
  if (result) response.file_name = std::move(name);
  return response;
}

HttpResponse respond_import(const ApiRequest& request, const AdminResult& result) {
  if (!result) return failure_response(result.error());
  if (const auto report = request.query.find("report"); report != request.query.end() && report->second == "true")
    return respond_value(request, result);
  std::string target(text_of(request.body, "redirect"));
  std::erase_if(target, is_unsafe_in_header);
  if (target.empty()) return {204};
  return {.status = 303, .location = std::move(target)};
}

HttpResponse respond_done(const ApiRequest&, const AdminResult& result) {
  return result ? HttpResponse{204} : failure_response(result.error());
}

HttpResponse respond_connection(const ApiRequest& request, const AdminResult& result) {
  if (is_of_other_user(request, result)) return not_authorised(kNotAuthorisedForObject);
  JsonMap empty_texts;
  for (const auto& [name, cell] : row_in(result))
    if (cell == JsonValue("")) empty_texts[name] = cell;
  return respond_with(with_all_columns(request), result, std::move(empty_texts));
}

HttpResponse respond_binding(const ApiRequest& request, const AdminResult& result) {
  if (!result) return failure_response(result.error());
  const std::string_view queue = text_of(request.path, "queue");
  HttpResponse response{201};
  response.location = fmt::format("{}/{}", encode_percent(queue.empty() ? text_of(request.path, "exchange") : queue),
                                  encode_percent(*result->if_string()));
  return response;
}

HttpResponse respond_health(const ApiRequest& request, const AdminResult& result) {
  JsonMap response{{"status", result ? "ok" : "failed"}};
  if (result) {
    if (const JsonValue* port = request.path.if_contains("port"))
      response["port"] = std::atoi(std::string(*port->if_string()).c_str());
    if (request.path.contains("protocol")) response["protocol"] = lower_case(text_of(request.path, "protocol"));
    if (result->is_string() && result->get_string().ends_with(kCheckDoesNotApply))
      response["reason"] = "single node cluster";
    if (const JsonMap* cells = result->if_object()) add_to(response, *cells);
    return json_response(response);
  }
  const AdminError& error = result.error();
  const bool is_invalid = error.code == kUsage || error.code == kDataError || error.kind.starts_with("not_found") ||
                          error.kind == "access_refused";
  if (is_invalid && error.kind != "app_not_running") return failure_response(error);
  response["reason"] = error.message;
  if (const JsonMap* cells = error.details.if_object()) add_to(response, *cells);
  return {503, to_json(response)};
}

}  // namespace warren::manage
