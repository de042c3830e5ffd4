#include "manage/http/multipart.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

namespace warren::manage {
namespace {

constexpr std::string_view kFormType = "multipart/form-data";
constexpr std::size_t kFieldsMax = 64;

bool begins_with(std::string_view text, std::string_view wanted) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  return text.size() >= wanted.size() && std::ranges::equal(text.substr(0, wanted.size()), wanted, {}, lower);
}

// The value of a parameter such as name="file" in a header; empty if it has none.
std::string_view parameter_of(std::string_view header, std::string_view name) {
  for (std::size_t at = header.find(';'); at != std::string_view::npos; at = header.find(';', at)) {
    at = header.find_first_not_of("; \t", at);
    if (at == std::string_view::npos) break;
    std::string_view rest = header.substr(at);
    if (!begins_with(rest, name) || rest.substr(name.size(), 1) != "=") continue;
    rest.remove_prefix(name.size() + 1);
    if (!rest.starts_with('"')) return rest.substr(0, rest.find_first_of("; \t\r"));
    rest.remove_prefix(1);
    return rest.substr(0, rest.find('"'));
  }
  return {};
}

// The name of the field with this header.
std::string_view field_name(std::string_view header) {
  while (!header.empty()) {
    const std::size_t end = header.find("\r\n");
    const std::string_view line = header.substr(0, end);
    if (begins_with(line, "content-disposition:")) return parameter_of(line, "name");
    header = end == std::string_view::npos ? std::string_view() : header.substr(end + 2);
  }
  return {};
}

}  // namespace

bool is_form(std::string_view content_type) { return begins_with(content_type, kFormType); }

Result<FormFields, std::string> read_form(std::string_view content_type, std::string_view body) {
  const std::string_view boundary = parameter_of(content_type, "boundary");
  if (boundary.empty()) return std::string("the form has no boundary");
  const std::string delimiter = "\r\n--" + std::string(boundary);
  FormFields fields;
  // The first delimiter has no line before it.
  if (!body.starts_with(std::string_view(delimiter).substr(2)))
    return std::string("the form does not begin with its boundary");
  body.remove_prefix(delimiter.size() - 2);
  while (!body.starts_with("--")) {
    const std::size_t header_end = body.find("\r\n\r\n");
    if (!body.starts_with("\r\n") || header_end == std::string_view::npos || fields.size() >= kFieldsMax)
      return fmt::format("the form has an invalid field, or more than {} fields", kFieldsMax);
    const std::string_view header = body.substr(2, std::max<std::size_t>(header_end, 2) - 2);
    body.remove_prefix(header_end + 4);
    const std::size_t end = body.find(delimiter);
    if (end == std::string_view::npos) return std::string("the form is incomplete");
    fields[std::string(field_name(header))] = body.substr(0, end);
    body.remove_prefix(end + delimiter.size());
  }
  return fields;
}

}  // namespace warren::manage
