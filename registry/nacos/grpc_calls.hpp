// Translates Nacos gRPC requests into registry calls, and the results into responses.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "registry/nacos/documents.hpp"

namespace warren::registry::nacos {

// Shares the JSON of a configuration value among clients, because many fetch a value right after it changes.
class ValueCache {
 public:
  std::shared_ptr<const std::string> json_of(const ValuePtr& value);

 private:
  std::map<std::weak_ptr<const Value>, std::weak_ptr<const std::string>, std::owner_less<>> texts_;
  std::shared_ptr<const std::string> last_;  // the latest JSON, kept even if no client holds it
};

// Formats the JSON fields of a successful response, each preceded by a comma.
using WriteFields = std::function<Text(const Answer&, ValueCache&)>;

struct GrpcCall {
  std::string_view response_type;
  Result<Call, Error> call = Call(CheckLogin{});
  WriteFields write = nullptr;  // formats the response's extra fields; null if it has none
  std::string clusters = {};    // the cluster filter of a subscription
};

// Translates a gRPC request into a call; nullopt if its type is unknown. `spellings` belongs to the connection.
std::optional<GrpcCall> read_grpc_call(std::string_view type, const JsonMap& request, Spellings& spellings);

// These functions return a complete encoded Payload.
Text success_response(std::string_view type, Text fields);
Text error_response(std::string_view type, int code, std::string_view why);
// Encodes the response for an error. If another node might succeed, it is an ErrorResponse, which makes clients retry.
Text error_response(std::string_view type, const Error& error);
// Formats the object's fields as JSON, each preceded by a comma.
Text fields_of(const JsonMap& object);
Text service_info_field(const InstanceList& list, const ListFormat& format);

}  // namespace warren::registry::nacos
