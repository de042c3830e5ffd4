// Administrative requests and their results. On the control socket each is one line of JSON:
//   {"operation":"add_vhost","arguments":{"name":"v"}}, and "node" if another node shall run it
//   {"ok":VALUE}   or   {"error":"a sentence","code":65,"kind":"no_such_vhost","details":VALUE}
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/text/json.hpp"
#include "manage/protocol/exit_codes.hpp"

namespace warren::manage {

struct OperationRequest {
  std::string operation;
  JsonMap arguments;
  std::string node = {};  // the node that runs it, to which the receiver passes it on; empty: the receiver
};

struct AdminError {
  std::string message;  // for people
  int code = kUnavailable;
  std::string kind;  // for programs; empty: none
  JsonValue details;
  // With the kind "not_found": the object may exist but cannot be used, like a queue whose node is down. HTTP responses
  // then keep the message. Only the node that ran the operation knows this; it is not encoded.
  bool is_inaccessible = false;
};

using AdminResult = Result<JsonValue, AdminError>;

inline bool is_long(const AdminResult& result) { return is_long_json(result ? *result : result.error().details); }

// The most bytes that a request may have whose line begins like this. The lines of operations that carry a file
// may be longer than others.
std::size_t request_bytes_max(std::string_view line);

// Lines are without their line feed. Reading checks only the format, not whether the operation exists.
std::string encode_request(const OperationRequest& request);
Result<OperationRequest, std::string> decode_request(std::string_view line);
// Error kind of a request that could not be passed on to its node.
inline constexpr const char* kNotForwarded = "not_forwarded";
// Whether another node than `self` shall run the request.
inline bool is_for_other_node(const OperationRequest& request, std::string_view self) {
  return !request.node.empty() && request.node != self;
}
// Error kind of a listing without the rows of some nodes. Its details have the other "rows", and the "nodes".
inline constexpr const char* kIncomplete = "incomplete";
// Turns a list into an error of that kind if nodes did not answer. Other results stay as they are.
AdminResult mark_incomplete(AdminResult result, const std::vector<std::string>& unanswered);
// The only key of the result of a change that has succeeded, but may not do what the operator expects: a list of texts.
inline constexpr std::string_view kWarnings = "warnings";
std::string encode_result(const AdminResult& result);
Result<AdminResult, std::string> decode_result(std::string_view line);

}  // namespace warren::manage
