// The codes and messages in the results of Nacos's HTTP APIs v2 and v3.
#pragma once

#include <string_view>

namespace warren::registry::nacos {

struct ResultCode {
  int number = 0;
  std::string_view message;

  friend bool operator==(const ResultCode&, const ResultCode&) = default;
};

namespace codes {

inline constexpr ResultCode kSuccess{0, "success"};
inline constexpr ResultCode kMissingParameter{10000, "parameter missing"};
inline constexpr ResultCode kAccessDenied{10001, "access denied"};
inline constexpr ResultCode kInvalidParameter{20002, "parameter validate error"};
inline constexpr ResultCode kNotFound{20004, "resource not found"};
inline constexpr ResultCode kConflict{20005, "resource conflict"};
inline constexpr ResultCode kInvalidWeight{21001, "weight error"};
inline constexpr ResultCode kInvalidMetadata{21002, "instance metadata error"};
inline constexpr ResultCode kUnknownInstance{21003, "instance not found"};
inline constexpr ResultCode kInstanceError{21004, "instance error"};
inline constexpr ResultCode kInvalidSelector{21006, "selector error"};
inline constexpr ResultCode kExistingService{21007, "service already exist"};
inline constexpr ResultCode kUnknownService{21008, "service not exist"};
inline constexpr ResultCode kServiceInUse{21009, "service delete failure"};
inline constexpr ResultCode kInvalidNamespace{22000, "illegal namespace"};
inline constexpr ResultCode kUnknownNamespace{22001, "namespace not exist"};
inline constexpr ResultCode kExistingNamespace{22002, "namespace already exist"};
// Nacos also uses this code for client errors that have no specific code.
inline constexpr ResultCode kServerError{30000, "server error"};
inline constexpr ResultCode kInvalidArchive{100004, "Failed to parse data"};

}  // namespace codes
}  // namespace warren::registry::nacos
