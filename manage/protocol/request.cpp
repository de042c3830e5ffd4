#include "manage/protocol/request.hpp"

#include <fmt/format.h>

#include "base/text/json.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {

std::string encode_request(const OperationRequest& request) {
  JsonMap map{{"operation", request.operation}, {"arguments", request.arguments}};
  if (!request.node.empty()) map["node"] = request.node;
  return to_json(std::move(map));
}

std::size_t request_bytes_max(std::string_view line) {
  // As encode_request() writes it.
  const bool has_file =
      line.starts_with(R"({"operation":"import_definitions")") || line.starts_with(R"({"operation":"set_config")") ||
      line.starts_with(R"({"operation":"import_configs")") || line.starts_with(R"({"operation":"check_definitions")") ||
      line.starts_with(R"({"operation":"restore_messages")");
  return has_file ? limits::kFileRequestBytesMax : limits::kRequestBytesMax;
}

Result<OperationRequest, std::string> decode_request(std::string_view line) {
  if (line.size() > request_bytes_max(line))
    return fmt::format("the request is too long: the limit is {} bytes", request_bytes_max(line));
  auto value = read_trusted_json(line);
  if (!value) return std::move(value.error());
  const JsonMap* map = value->if_object();
  if (map == nullptr) return std::string("a request must be a JSON object");
  const std::string_view operation = text_of(*map, "operation");
  if (operation.empty()) return std::string("a request must name an operation");
  const JsonValue* arguments = map->if_contains("arguments");
  if (arguments != nullptr && arguments->if_object() == nullptr)
    return std::string("'arguments' must be a JSON object");
  return OperationRequest{std::string(operation), map_of(*map, "arguments"), std::string(text_of(*map, "node"))};
}

AdminResult mark_incomplete(AdminResult result, const std::vector<std::string>& unanswered) {
  if (unanswered.empty() || !result || !result->is_array()) return result;
  JsonMap details;
  details["nodes"] = JsonList(unanswered.begin(), unanswered.end());
  details["rows"] = *std::move(result);
  return AdminError{fmt::format("the listing is incomplete: no response from {}", fmt::join(unanswered, ", ")),
                    kTemporary, kIncomplete, std::move(details)};
}

std::string encode_result(const AdminResult& result) {
  if (result) {
    std::string line = "{\"ok\":";
    write_json(*result, line);
    return line += '}';
  }
  const AdminError& error = result.error();
  JsonMap map;
  map["error"] = error.message;
  map["code"] = error.code;
  if (!error.kind.empty()) map["kind"] = error.kind;
  if (!error.details.is_null()) map["details"] = error.details;
  return to_json(std::move(map));
}

Result<AdminResult, std::string> decode_result(std::string_view line) {
  auto value = read_trusted_json(line);
  if (!value) return std::move(value.error());
  JsonMap* map = value->if_object();
  if (map == nullptr) return std::string("a response must be a JSON object");
  for (auto& [name, held] : *map)
    if (name == "ok") return AdminResult(std::move(held));
  AdminError error{std::string(text_of(*map, "error")), kUnavailable, std::string(text_of(*map, "kind")), {}};
  if (error.message.empty()) return std::string("a response must contain 'ok' or 'error'");
  if (const auto code = integer_of(*map, "code"); code && *code > 0 && *code < 256)
    error.code = static_cast<int>(*code);
  if (const JsonValue* details = map->if_contains("details")) error.details = *details;
  return AdminResult(std::move(error));
}

}  // namespace warren::manage
