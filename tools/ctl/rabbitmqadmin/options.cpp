#include "tools/ctl/rabbitmqadmin/options.hpp"

#include <fmt/core.h>
#include <getopt.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

#include "base/text/url.hpp"

namespace warren::ctl::rabbitmqadmin {
namespace {

constexpr OptionRow kOptionRows[] = {
    {'H', "host", "hostname", "HOST", "the host to connect to; default: localhost"},
    {'P', "port", "port", "PORT", "the HTTP API port; default: 15672"},
    {0, "path-prefix", "path_prefix", "PATH", "the URL path prefix before /api"},
    {'u', "username", "username", "USER", "default: guest"},
    {'p', "password", "password", "PASSWORD", "default: guest"},
    {'U', "base-uri", "base_uri", "URL", "http[s]://USER:PASSWORD@HOST:PORT; its parts replace the options above"},
    {'s', "ssl", "ssl", "", "use HTTPS"},
    {0, "ssl-ca-cert-file", "ssl_ca_cert_file", "FILE", "the trusted CA certificates; default: the system's"},
    {'t', "request-timeout", "request_timeout", "SECONDS", "default: 120"},
    {'V', "vhost", "vhost", "VHOST", "default: all for list, export and import, otherwise /"},
    {0, "", "declare_vhost", "VHOST", "replaces / as the default vhost"},
    {'f', "format", "format", "FORMAT", "table (default), tsv, long, kvp, bash, raw_json or pretty_json"},
    {'d', "depth", "depth", "LEVELS", "show all columns, with nested ones down to this level"},
    {'S', "sort", "sort", "COLUMN", "sort a listing"},
    {'R', "sort-reverse", "sort_reverse", "", "sort in descending order"},
    {'q', "quiet", "verbose", "", "print no confirmations", "False"},
    {'c', "config", "config", "FILE", "the configuration file; default: ~/.rabbitmqadmin.conf"},
    {'N', "node", "node", "SECTION", "the section of that file; default: default"},
    {0, "version", "version", "", "print the emulated version of RabbitMQ"},
    {'h', "help", "help", "", "show this help"},
    {0, "ssl-key-file", "ssl_key_file", "FILE", ""},
    {0, "ssl-cert-file", "ssl_cert_file", "FILE", ""},
    {0, "ssl-disable-hostname-verification", "ssl_disable_hostname_verification", "", ""},
    {'k', "ssl-insecure", "ssl_insecure", "", ""},
    {0, "bash-completion", "bash_completion", "", ""},
};

constexpr std::pair<std::string_view, Format> kFormats[] = {
    {"table", Format::table},
    {"tsv", Format::tsv},
    {"long", Format::long_form},
    {"kvp", Format::kvp},
    {"bash", Format::bash},
    {"raw_json", Format::raw_json},
    {"pretty_json", Format::pretty_json},
};

using Outcome = Result<Done, std::string>;

// getopt_long() returns this value plus the index of the row for a long option, and the letter for a short one.
constexpr int kFirstLongOption = 256;
constexpr int kOtherWord = 1;

struct GetoptTables {
  // "-" returns the other words in their order, and ":" distinguishes a missing value from an unknown option.
  std::string letters = "-:";
  std::vector<option> names;
};

GetoptTables getopt_tables() {
  GetoptTables tables;
  for (const OptionRow& row : kOptionRows) {
    if (row.letter != 0) tables.letters += fmt::format("{}{}", row.letter, row.value.empty() ? "" : ":");
    if (row.name.empty()) continue;
    // The names are string literals, so they end with a null character.
    tables.names.push_back({row.name.data(), row.value.empty() ? no_argument : required_argument, nullptr,
                            kFirstLongOption + static_cast<int>(&row - kOptionRows)});
  }
  tables.names.push_back({});
  return tables;
}

// Requires: `code` stands for an option of getopt_tables().
const OptionRow& row_of(int code) {
  if (code >= kFirstLongOption) return kOptionRows[code - kFirstLongOption];
  return *std::ranges::find(kOptionRows, code, &OptionRow::letter);
}

// Explains the '?' that getopt_long() has returned for `word`. Omits the value, which may be a password.
std::string invalid_option_text(std::string_view word) {
  if (optopt >= kFirstLongOption) return fmt::format("option --{} takes no value", row_of(optopt).name);
  if (optopt != 0) return fmt::format("unknown option -{}", static_cast<char>(optopt));
  return fmt::format("ambiguous or unknown option {}", word.substr(0, word.find('=')));
}

std::string_view without_spaces(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r";
  text.remove_prefix(std::min(text.find_first_not_of(kSpaces), text.size()));
  return text.substr(0, text.find_last_not_of(kSpaces) + 1);
}

// The files are written for Python's reader, which ignores the case of keys and wants '%' doubled.
Outcome add_setting(std::string_view line, Settings& settings) {
  const std::size_t separator = line.find_first_of("=:");
  if (separator == line.npos) return std::string("expected KEY = VALUE");
  std::string key(without_spaces(line.substr(0, separator)));
  for (char& letter : key) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  if (std::ranges::find(kOptionRows, key, &OptionRow::key) == std::end(kOptionRows))
    return fmt::format("unknown key '{}'", key);
  std::string value(without_spaces(line.substr(separator + 1)));
  for (std::size_t at = value.find("%%"); at != value.npos; at = value.find("%%", at + 1)) value.erase(at, 1);
  settings[key] = std::move(value);
  return Done{};
}

std::string setting(const Settings& settings, std::string_view key, std::string_view usual = "") {
  const auto found = settings.find(key);
  return found == settings.end() ? std::string(usual) : found->second;
}

// As in RabbitMQ's script, even "false" is true. So a file that selects HTTPS there never selects HTTP here.
bool is_on(std::string_view value) { return !value.empty() && value != "False"; }

Result<std::int64_t, std::string> whole_number(std::string_view name, std::string_view text, std::int64_t least,
                                               std::int64_t most) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size() && number >= least && number <= most) return number;
  return fmt::format("option --{} takes a number from {} to {}, not '{}'", name, least, most, text);
}

Outcome apply_base_uri(const std::string& text, Options& options) {
  const Result<Url, UrlError> url = parse_url(text);
  // The error leaves out the text, which may contain a password.
  if (!url || (url->scheme != "http" && url->scheme != "https"))
    return std::string("option --base-uri takes http[s]://USER:PASSWORD@HOST:PORT");
  NodeUrl& node = options.node;
  if (!url->host.empty()) node.host = url->host;
  node.port = url->port.value_or(node.port);
  node.user = url->user.value_or(node.user);
  node.password = url->password.value_or(node.password);
  node.has_tls = node.has_tls || url->scheme == "https";
  if (url->path.size() > 1) options.warning = "the path of --base-uri has no effect; use --vhost or --path-prefix";
  return Done{};
}

Outcome apply_connection(const Settings& settings, Options& options) {
  constexpr std::int64_t kTimeoutMax_s = 1'000'000'000;
  const auto port = whole_number("port", setting(settings, "port", "15672"), 1, UINT16_MAX);
  if (!port) return port.error();
  const auto timeout_s = whole_number("request-timeout", setting(settings, "request_timeout", "120"), 1, kTimeoutMax_s);
  if (!timeout_s) return timeout_s.error();
  options.timeout_ms = *timeout_s * 1000;
  options.node = {.host = setting(settings, "hostname", "localhost"),
                  .port = static_cast<std::uint16_t>(*port),
                  .user = setting(settings, "username", "guest"),
                  .password = setting(settings, "password", "guest"),
                  .has_tls = is_on(setting(settings, "ssl")),
                  .ca_file = setting(settings, "ssl_ca_cert_file"),
                  .prefix = setting(settings, "path_prefix")};
  if (settings.contains("base_uri")) return apply_base_uri(setting(settings, "base_uri"), options);
  return Done{};
}

}  // namespace

std::span<const OptionRow> option_rows() { return kOptionRows; }

Result<CommandLine, std::string> split_command_line(const std::vector<std::string>& words) {
  std::vector<char*> arguments{const_cast<char*>("rabbitmqadmin")};
  for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
  const int count = static_cast<int>(arguments.size());
  arguments.push_back(nullptr);
  const GetoptTables tables = getopt_tables();
  CommandLine line;
  optind = 0;  // restarts the scan
  for (;;) {
    const int code = getopt_long(count, arguments.data(), tables.letters.c_str(), tables.names.data(), nullptr);
    if (code == -1) break;
    if (code == '?') return invalid_option_text(arguments[static_cast<std::size_t>(optind - 1)]);
    if (code == ':') return fmt::format("option --{} needs a value", row_of(optopt).name);
    if (code == kOtherWord) {
      line.words.emplace_back(optarg);
      continue;
    }
    const OptionRow& row = row_of(code);
    line.settings[std::string(row.key)] = row.value.empty() ? row.flag_value : std::string_view(optarg);
  }
  line.words.insert(line.words.end(), words.begin() + (optind - 1), words.end());
  return line;
}

Result<Settings, std::string> read_section(std::string_view file, std::string_view section) {
  Settings own;
  Settings shared;
  Settings* current = nullptr;
  bool has_section = section == "default";
  bool is_in_section = false;
  for (std::size_t number = 1; !file.empty(); ++number) {
    const std::size_t end = std::min(file.find('\n'), file.size() - 1) + 1;
    const std::string_view line = without_spaces(file.substr(0, file.find('\n')));
    file.remove_prefix(end);
    if (line.empty() || line.front() == '#' || line.front() == ';') continue;
    if (line.front() == '[') {
      const std::string_view name = line.substr(1, line.rfind(']') - 1);
      has_section = has_section || name == section;
      current = name == "DEFAULT" ? &shared : nullptr;
      if (name == section) current = &own;
      is_in_section = true;
      if (line.find(']') == line.npos) return fmt::format("line {}: the closing ] is missing", number);
    } else if (!is_in_section) {
      return fmt::format("line {}: a section such as [default] must come first", number);
    } else if (current != nullptr) {
      if (const Outcome added = add_setting(line, *current); !added)
        return fmt::format("line {}: {}", number, added.error());
    }
  }
  if (!has_section) return fmt::format("there is no section [{}]", section);
  own.merge(shared);
  return own;
}

Result<Options, std::string> check_settings(const Settings& settings) {
  for (const OptionRow& row : kOptionRows) {
    if (row.purpose.empty() && is_on(setting(settings, row.key)))
      return fmt::format("Warren's rabbitmqadmin does not support --{}; RabbitMQ's script does", row.name);
  }
  Options options;
  if (const Outcome applied = apply_connection(settings, options); !applied) return applied.error();
  const std::string format = setting(settings, "format", "table");
  const auto* known = std::ranges::find_if(kFormats, [&format](const auto& row) { return row.first == format; });
  if (known == std::end(kFormats)) return fmt::format("unknown format '{}'", format);
  options.format = known->second;
  if (settings.contains("depth")) {
    const auto depth = whole_number("depth", setting(settings, "depth"), 0, INT32_MAX);
    if (!depth) return depth.error();
    options.depth = *depth;
  }
  options.vhost = setting(settings, "vhost");
  options.default_vhost = options.vhost.empty() ? setting(settings, "declare_vhost", "/") : options.vhost;
  options.is_quiet = !is_on(setting(settings, "verbose", "True"));
  options.sort = setting(settings, "sort");
  options.is_reversed = is_on(setting(settings, "sort_reverse"));
  return options;
}

}  // namespace warren::ctl::rabbitmqadmin
