// Translates requests to the Nacos HTTP API into registry calls, and the results into responses.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "registry/nacos/documents.hpp"
#include "registry/nacos/form.hpp"

namespace warren::registry::nacos {

struct HttpReply {
  unsigned status = 200;
  Text body = {};
  std::string_view content_type = "text/plain;charset=UTF-8";
  std::vector<std::pair<std::string_view, std::string>> headers = {};
  // The next two fields are used by wrap_result().
  std::optional<ResultCode> code = {};  // the Nacos result code; if nullopt, it is derived from `status`
  bool needs_wrapping = true;
};
using Reshape = void (*)(HttpReply& reply);
inline constexpr std::string_view kJsonType = "application/json;charset=UTF-8";
inline constexpr std::string_view kZipType = "application/zip";

// A change to a Nacos namespace, which is a vhost in Warren.
struct NamespaceChange {
  enum class Kind : std::uint8_t { create, update, remove };

  Kind kind = Kind::create;
  std::string vhost;        // the vhost's name; if empty, the driver generates one
  std::string description;  // the display name, optionally followed by ": " and a description
};

// Import and export of a namespace's configuration values as a zip archive.
struct ArchiveImport {
  std::string vhost;
  std::string zip;
  std::string if_exists;  // what to do with an existing value: abort, skip or overwrite
};
struct ArchiveExport {
  Name pattern;  // selects the values to export; '*' matches any string
};

// A task that requires an administrator, and is carried out by a broker operation instead of the registry.
using AdminTask = std::variant<NamespaceChange, ArchiveImport, ArchiveExport>;

struct HttpCall {
  Call call = CheckLogin{};
  std::function<HttpReply(const Answer&)> reply = nullptr;
  // For a long poll whose values are all up to date: how long it waits for a change, and how it replies to one.
  Instant hold_ms = 0;
  std::function<HttpReply(const Name& value)> reply_to_change = nullptr;
  // If set, the call's answer is a Token. The driver runs the task as that token's user, and the task produces the
  // reply.
  std::optional<AdminTask> admin_task = {};
  // Post-process a reply with status 200 (`reshape`) or with any other status (`reshape_error`); null: no change.
  Reshape reshape = nullptr;
  Reshape reshape_error = nullptr;
};

struct HttpRoute {
  std::string_view method;
  std::string_view path;  // relative to /nacos
  // Builds the call, which is valid unless the form records an error. If null, the route replies with `text`.
  HttpCall (*read)(Form&);
  std::string_view text = {};  // a fixed reply that needs no authentication
  bool needs_serving_node = true;
};

// HTTP headers that the routes treat as request parameters.
inline constexpr std::string_view kParameterHeaders[] = {"accessToken", "casMd5", "betaIps", "Long-Pulling-Timeout",
                                                         "Long-Pulling-Timeout-No-Hangup"};

Result<const HttpRoute*, HttpReply> find_route(std::string_view method, std::string_view path);
// Whether the route belongs to the API v2 or v3, so that its replies must pass through wrap_result().
bool is_newer_route(const HttpRoute& route);
HttpReply error_reply(const Error& error);
// Returns the reply for the form's first error. Requires: the form has an error.
HttpReply error_reply(const Form& form);

// ---- shared by the routes of all versions ----

// The result codes in the reply to a heartbeat.
inline constexpr int kBeatKnown = 10200, kBeatUnknown = 20404;

Name read_service(Form& form);
Address read_address(Form& form);
Name read_value_name(Form& form);
// Reads which instances the client wants listed. `clusters`: the name of the parameter that contains the cluster
// filter.
ListFormat read_list_format(Form& form, std::string_view clusters);
PageRange read_page(Form& form);
SearchValues read_search(Form& form);

JsonMap service_json(const InstanceList& list);
HttpReply unknown_service_reply(const Name& service);
HttpReply unknown_instance_reply();
HttpReply json_reply(const JsonValue& value);
// Returns a reply with one page of items. `total`: the number of items on all pages.
HttpReply page_reply(std::size_t total, const PageRange& range, JsonList items);

}  // namespace warren::registry::nacos
