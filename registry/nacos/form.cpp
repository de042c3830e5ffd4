#include "registry/nacos/form.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/text/url.hpp"
#include "registry/nacos/documents.hpp"

namespace warren::registry::nacos {
namespace {

// Escapes may take six bytes for one.
constexpr std::size_t kMetadataTextBytesMax = 8 * kMetadataBytesMax;

}  // namespace

std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

void Form::parse(std::string_view text) {
  for (std::size_t count = 0; !text.empty(); ++count) {
    if (count == kParametersMax) return fail(fmt::format("the request has more than {} parameters", kParametersMax));
    const QueryField field = take_query_field(text);
    add(decode_form(field.name), decode_form(field.value));
  }
}

void Form::add(std::string name, std::string value) {
  if (!value.empty()) parameters_.emplace(std::move(name), std::move(value));
}

void Form::set(std::string name, std::string value) {
  if (!value.empty()) parameters_.insert_or_assign(std::move(name), std::move(value));
}

void Form::refuse(std::initializer_list<std::string_view> unsupported) {
  for (const std::string_view name : unsupported)
    if (!text(name).empty()) fail(fmt::format("Param '{}' is not supported.", name));
}

void Form::fail(std::string why, ResultCode code) {
  if (error_) return;
  error_ = invalid(std::move(why));
  error_code_ = code;
}

std::string_view Form::text(std::string_view name) const {
  const auto found = parameters_.find(name);
  return found == parameters_.end() ? std::string_view() : found->second;
}

std::string_view Form::required(std::string_view name) {
  if (text(name).empty()) fail(fmt::format("Param '{}' is required.", name), codes::kMissingParameter);
  return text(name);
}

bool Form::flag(std::string_view name, bool by_default) {
  const std::string_view value = text(name);
  if (value == "true" || value == "True") return true;
  if (value == "false" || value == "False") return false;
  if (!value.empty()) fail(fmt::format("Param '{}' must be true or false.", name));
  return by_default;
}

template <class Number>
Number Form::number(std::string_view name, Number by_default) {
  const std::string_view digits = text(name);
  if (digits.empty()) return by_default;
  Number value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error == std::errc() && end == digits.data() + digits.size()) return value;
  fail(fmt::format("Param '{}' must be a number.", name));
  return by_default;
}

double Form::real(std::string_view name, double by_default) { return number(name, by_default); }

std::int64_t Form::integer(std::string_view name, std::int64_t by_default) { return number(name, by_default); }

Metadata Form::metadata(std::string_view name) {
  std::string_view labels = text(name);
  Metadata metadata;
  if (labels.size() > kMetadataTextBytesMax) {
    fail(fmt::format("Param '{}' is too long (limit: {} bytes).", name, kMetadataTextBytesMax));
  } else if (labels.starts_with('{')) {
    const Result<JsonMap, Error> object = read_object(labels);
    Result<Metadata, Error> read = object ? read_metadata(*object) : object.error();
    if (read) return *std::move(read);
    fail(fmt::format("Param '{}': {}", name, read.error().text), codes::kInvalidMetadata);
  } else if (labels != "null" && labels != "None") {  // what clients write for none
    while (!labels.empty() && metadata.size() <= kLabelsMax) {
      std::string_view value = take_until(labels, ',');
      if (value.find('=') == value.npos)
        fail(fmt::format("Param '{}' must be a JSON object or a=b,c=d.", name), codes::kInvalidMetadata);
      const std::string_view key = take_until(value, '=');
      set_label(metadata, key, value);
    }
  }
  return metadata;
}

}  // namespace warren::registry::nacos
