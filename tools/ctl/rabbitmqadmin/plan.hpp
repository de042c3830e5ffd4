// Turns a command of rabbitmqadmin into its HTTP request, without I/O.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "base/text/json.hpp"
#include "tools/ctl/rabbitmqadmin/commands.hpp"
#include "tools/ctl/rabbitmqadmin/options.hpp"

namespace warren::ctl::rabbitmqadmin {

// The request of a command, and what is needed to show its response.
struct Plan {
  const CommandRow* command = nullptr;
  std::string path;                  // the request's URL path; starts with /api, and includes the query
  JsonMap fields;                    // the body's fields; `publish` may still lack its payload
  std::vector<std::string> columns;  // the columns to show; empty for all
  std::string file;                  // the file for definitions or for the payload of `get`, if any
};

// Builds the request from the words that are not options. Fails if the command or a key is unknown, a key is missing,
// or a value is invalid JSON or empty where that is not allowed.
Result<Plan, std::string> plan_request(std::span<const std::string> words, const Options& options);

// Sets the payload of `publish` to these bytes, which need not be text.
void set_payload(Plan& plan, std::string_view bytes);

}  // namespace warren::ctl::rabbitmqadmin
