// A parsed command line.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "manage/protocol/operation.hpp"

namespace warren::ctl {

enum class Format : std::uint8_t { table, pretty_table, json, csv, erlang };

// Options that every command accepts.
struct CommonOptions {
  std::string node;    // the target node; empty if none was named
  std::string url;     // the node's HTTP API URL; empty for a node on this machine
  std::string cookie;  // the cluster secret, if given
  std::optional<double> timeout_s;
  Format format = Format::table;
  bool quiet = false;  // print no banner line before the result
  bool headers = true;
  bool has_long_names = false;  // node names include the fully qualified host name
  bool is_dry_run = false;      // only print what would be done
  std::string file;             // the output file; empty for standard output
};

struct Invocation {
  const manage::Operation* operation = nullptr;
  JsonMap arguments;
  CommonOptions common;
};

// Why a command line is invalid. `text` is the complete output for standard error.
struct UsageError {
  std::string text;
  int code = manage::kUsage;
};

// Reads a password from standard input. Returns nullopt if there is none.
using PasswordReader = std::function<std::optional<std::string>()>;

// Returns the command: the first word that is neither an option nor an option's value. Empty if there is none.
std::string_view command_of(const std::vector<std::string>& words);

// Parses the words after the program's name. Options may stand anywhere; "--" ends them. Requires: command_of(words) is
// the operation's name.
Result<Invocation, UsageError> read_invocation(std::string_view program, const manage::Operation& operation,
                                               const std::vector<std::string>& words,
                                               const PasswordReader& read_password);

}  // namespace warren::ctl
