// The requests of Nacos over gRPC as calls of the registry, and their responses.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "registry/nacos/documents.hpp"

namespace warren::registry::nacos {

// Many clients fetch a value right after its change. They share its JSON.
class ValueCache {
 public:
  std::shared_ptr<const std::string> json_of(const ValuePtr& value);

 private:
  std::map<std::weak_ptr<const Value>, std::weak_ptr<const std::string>, std::owner_less<>> texts_;
  std::shared_ptr<const std::string> last_;  // kept when no client needs it
};

// Returns the fields of a successful response, each after a comma.
using WriteFields = std::function<Text(const Answer&, ValueCache&)>;

struct GrpcCall {
  std::string_view response_type;
  Result<Call, Error> call = Call(CheckLogin{});
  WriteFields write = nullptr;  // null: there are none
  std::string clusters = {};    // of a subscription
};

// None: the type is unknown. `spellings`: of the connection.
std::optional<GrpcCall> read_grpc_call(std::string_view type, const JsonMap& request, Spellings& spellings);

// These return a whole Payload.
Text success_response(std::string_view type, Text fields);
Text error_response(std::string_view type, int code, std::string_view why);
// An error that another node may not have becomes an ErrorResponse, after which clients try again.
Text error_response(std::string_view type, const Error& error);
// The fields of the object, each after a comma.
Text fields_of(const JsonMap& object);
Text service_info_field(const InstanceList& list, const ListFormat& format);

}  // namespace warren::registry::nacos
