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
  std::string node = {};  // the node to which the receiver forwards the request; empty to run it on the receiver
};

struct AdminError {
  std::string message;  // the error message for people to read
  int code = kUnavailable;
  std::string kind;  // a machine-readable name for the error; may be empty
  JsonValue details;
  // For the kind "not_found": the object may exist but cannot be used, like a queue whose node is down. The HTTP
  // response then includes `message`. This flag is not encoded, so only the node that ran the operation sees it.
  bool is_inaccessible = false;
};

using AdminResult = Result<JsonValue, AdminError>;

inline bool is_long(const AdminResult& result) { return is_long_json(result ? *result : result.error().details); }

// Returns the size limit of a request whose line begins with `line`. Operations that carry a file have a higher limit.
std::size_t request_bytes_max(std::string_view line);

// Encode and decode a request as one line of JSON, without the line feed. Decoding checks only the format, not whether
// the operation exists.
std::string encode_request(const OperationRequest& request);
Result<OperationRequest, std::string> decode_request(std::string_view line);
// The error kind of a request that could not be forwarded to its node.
inline constexpr const char* kNotForwarded = "not_forwarded";
// Whether the request must run on a node other than `self`.
inline bool is_for_other_node(const OperationRequest& request, std::string_view self) {
  return !request.node.empty() && request.node != self;
}
// The error kind of a listing that lacks some nodes' rows. Its details contain the other "rows" and the missing
// "nodes".
inline constexpr const char* kIncomplete = "incomplete";
// Turns a list into a kIncomplete error if some nodes did not answer. Other results are unchanged.
AdminResult mark_incomplete(AdminResult result, const std::vector<std::string>& unanswered);
// The only key in the result of a change that succeeded but may surprise the operator. Its value is a list of strings.
inline constexpr std::string_view kWarnings = "warnings";
std::string encode_result(const AdminResult& result);
Result<AdminResult, std::string> decode_result(std::string_view line);

}  // namespace warren::manage
