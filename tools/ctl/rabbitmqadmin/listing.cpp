#include "tools/ctl/rabbitmqadmin/listing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/text/utf8.hpp"
#include "tools/ctl/print/cells.hpp"
#include "tools/ctl/rabbitmqadmin/python_json.hpp"

namespace warren::ctl::rabbitmqadmin {
namespace {

using Texts = std::vector<std::string>;
// The values of one object. The name of a nested one is its path, with dots.
using FlatObject = std::map<std::string, const JsonValue*>;

struct Grid {
  Texts columns;
  std::vector<Texts> rows;
};

void flatten(const JsonMap& object, const std::string& prefix, std::int64_t levels, std::string_view json_column,
             FlatObject& flat) {
  for (const auto& entry : object) {
    const std::string name(entry.key());
    if (!entry.value().is_object() || (!json_column.empty() && name == json_column))
      flat[prefix + name] = &entry.value();
    else if (levels > 1)
      flatten(entry.value().get_object(), prefix + name + ".", levels - 1, json_column, flat);
  }
}

// The columns that identify an object come first, and the other ones follow by name.
Texts all_columns(const std::vector<FlatObject>& objects) {
  std::set<std::string> names;
  for (const FlatObject& object : objects)
    for (const auto& entry : object) names.insert(entry.first);
  Texts columns;
  for (const char* name : {"vhost", "name", "type", "source", "destination", "destination_type", "routing_key"})
    if (names.erase(name) > 0) columns.emplace_back(name);
  columns.insert(columns.end(), names.begin(), names.end());
  return columns;
}

std::string cell_text(const JsonValue& value, Format format) {
  if (value.is_string()) return std::string(value.get_string());
  if (value.is_bool()) return value.get_bool() ? "True" : "False";
  if (value.is_null()) return format == Format::kvp || format == Format::long_form ? "None" : "";
  const JsonList* list = value.if_array();
  if (list == nullptr || !std::ranges::all_of(*list, &JsonValue::is_string)) return spaced_json(value);
  Texts words;
  for (const JsonValue& word : *list) words.emplace_back(word.get_string());
  return fmt::format("{}", fmt::join(words, " "));
}

Grid make_grid(const JsonList& list, const Plan& plan, const Options& options) {
  const std::int64_t levels = plan.columns.empty() ? options.depth.value_or(1) : INT64_MAX;
  std::vector<FlatObject> objects;
  for (const JsonValue& element : list) {
    if (const JsonMap* object = element.if_object())
      flatten(*object, "", levels, plan.command->json_column, objects.emplace_back());
  }
  Grid grid{.columns = plan.columns.empty() ? all_columns(objects) : plan.columns, .rows = {}};
  for (const FlatObject& object : objects) {
    Texts& row = grid.rows.emplace_back();
    for (const std::string& column : grid.columns) {
      const auto found = object.find(column);
      row.push_back(found == object.end() ? "" : cell_text(*found->second, options.format));
    }
  }
  return grid;
}

void escape_controls(Grid& grid) {
  for (std::string& column : grid.columns) column = printable_text(column);
  for (Texts& row : grid.rows)
    for (std::string& text : row) text = printable_text(text);
}

std::string table_line(const Texts& cells, const std::vector<std::size_t>& widths, bool is_centred) {
  std::string line = "|";
  for (std::size_t at = 0; at < cells.size(); ++at) {
    const std::size_t spare = widths[at] - width(cells[at]);
    const std::size_t left = is_centred ? spare / 2 : 0;
    line += std::string(left + 1, ' ') + cells[at] + std::string(spare - left + 1, ' ') + "|";
  }
  return line + "\n";
}

std::string as_table(const Grid& grid) {
  std::vector<std::size_t> widths;
  std::string border = "+";
  for (std::size_t at = 0; at < grid.columns.size(); ++at) {
    std::size_t widest = width(grid.columns[at]);
    for (const Texts& row : grid.rows) widest = std::max(widest, width(row[at]));
    widths.push_back(widest);
    border += std::string(widest + 2, '-') + "+";
  }
  border += '\n';
  std::string out = border + table_line(grid.columns, widths, true) + border;
  for (const Texts& row : grid.rows) out += table_line(row, widths, false);
  return out + border;
}

std::string as_tsv(const Grid& grid, bool has_heading) {
  std::string out = has_heading ? fmt::format("{}\n", fmt::join(grid.columns, "\t")) : "";
  for (const Texts& row : grid.rows) out += fmt::format("{}\n", fmt::join(row, "\t"));
  return out;
}

std::string as_long_form(const Grid& grid) {
  constexpr std::size_t kBorderWidth = 80;
  const std::string border = fmt::format("\n{}\n\n", std::string(kBorderWidth, '-'));
  std::size_t widest = 0;
  for (const std::string& column : grid.columns) widest = std::max(widest, width(column));
  std::string out = border;
  for (const Texts& row : grid.rows) {
    for (std::size_t at = 0; at < row.size(); ++at)
      out += fmt::format("{}{}: {}\n", std::string(widest - width(grid.columns[at]), ' '), grid.columns[at], row[at]);
    out += border;
  }
  return out;
}

std::string as_pairs(const Grid& grid) {
  std::string out;
  for (const Texts& row : grid.rows) {
    for (std::size_t at = 0; at < row.size(); ++at)
      out += fmt::format("{}{}=\"{}\"", at == 0 ? "" : " ", grid.columns[at], row[at]);
    out += '\n';
  }
  return out;
}

std::string as_names(const Grid& grid) {
  const auto at = static_cast<std::size_t>(std::ranges::find(grid.columns, "name") - grid.columns.begin());
  if (at == grid.columns.size()) return {};
  Texts names;
  for (const Texts& row : grid.rows) names.push_back(row[at]);
  return fmt::format("{}\n", fmt::join(names, " "));
}

}  // namespace

std::optional<std::string> format_listing(std::string_view response, const Plan& plan, const Options& options,
                                          bool is_terminal) {
  const std::string text = response.starts_with('{') ? fmt::format("[{}]", response) : std::string(response);
  const auto list = read_trusted_json(text);
  if (!list || !list->is_array()) return std::nullopt;
  if (options.format == Format::raw_json) return text + "\n";
  if (options.format == Format::pretty_json) return indented_json(*list) + "\n";
  Grid grid = make_grid(list->get_array(), plan, options);
  if (grid.rows.empty()) return options.is_quiet ? "" : "No items\n";
  if (is_terminal || options.format == Format::table) escape_controls(grid);
  switch (options.format) {
    case Format::tsv: return as_tsv(grid, !options.is_quiet);
    case Format::long_form: return as_long_form(grid);
    case Format::kvp: return as_pairs(grid);
    case Format::bash: return as_names(grid);
    default: return as_table(grid);
  }
}

}  // namespace warren::ctl::rabbitmqadmin
