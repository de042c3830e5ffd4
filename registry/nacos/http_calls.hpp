// The routes of Nacos's HTTP API v1 as calls of the registry, and their responses.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "registry/nacos/documents.hpp"
#include "registry/nacos/form.hpp"

namespace warren::registry::nacos {

struct HttpReply {
  unsigned status = 200;
  Text body = {};
  std::string_view content_type = "text/plain;charset=UTF-8";
  std::vector<std::pair<std::string_view, std::string>> headers = {};
};

// A namespace is a vhost, which only an administrator may change.
struct NamespaceChange {
  enum class Kind : std::uint8_t { create, update, remove };

  Kind kind = Kind::create;
  std::string vhost;        // empty: the driver makes up a name
  std::string description;  // the name for people, and after ": " a longer text
};

struct HttpCall {
  Call call = CheckLogin{};
  std::function<HttpReply(const Answer&)> reply = nullptr;
  // For a long poll without stale values: how long it waits for a change, and its reply to one.
  Instant hold_ms = 0;
  std::function<HttpReply(const Name& value)> reply_to_change = nullptr;
  // The driver makes this change before it replies, for the user of the answer, which is a Token.
  std::optional<NamespaceChange> namespace_change = {};
};

struct HttpRoute {
  std::string_view method;
  std::string_view path;       // below /nacos
  HttpCall (*read)(Form&);     // the call is valid if the form has no error afterwards; null: see `text`
  std::string_view text = {};  // the reply, which needs no login
  bool needs_serving_node = true;
};

// Headers that the routes read as parameters.
inline constexpr std::string_view kParameterHeaders[] = {"accessToken", "casMd5", "betaIps", "Long-Pulling-Timeout",
                                                         "Long-Pulling-Timeout-No-Hangup"};

Result<const HttpRoute*, HttpReply> find_route(std::string_view method, std::string_view path);
HttpReply error_reply(const Error& error);

}  // namespace warren::registry::nacos
