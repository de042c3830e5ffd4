#include "registry/nacos/payload.hpp"

#include <protozero/buffer_string.hpp>
#include <protozero/pbf_reader.hpp>
#include <protozero/varint.hpp>
#include <string>

namespace warren::registry::nacos {
namespace {

// Numbers of fields: in Payload, in its Metadata, in an entry of the headers, and in Any.
constexpr protozero::pbf_tag_type kMetadata = 2, kBody = 3;
constexpr protozero::pbf_tag_type kType = 3, kHeaders = 7;
constexpr protozero::pbf_tag_type kKey = 1, kValue = 2;
constexpr auto kDelimited = protozero::pbf_wire_type::length_delimited;

// Calls visit(bytes) for each such field of the message.
template <class Visit>
void for_each_field(std::string_view message, protozero::pbf_tag_type field, Visit&& visit) {
  for (protozero::pbf_reader reader(message.data(), message.size()); reader.next(field, kDelimited);) {
    const protozero::data_view bytes = reader.get_view();
    visit(std::string_view(bytes.data(), bytes.size()));
  }
}

std::string_view last_field(std::string_view message, protozero::pbf_tag_type field) {
  std::string_view last;
  for_each_field(message, field, [&](std::string_view bytes) { last = bytes; });
  return last;
}

std::string field_header(protozero::pbf_tag_type field, std::size_t bytes) {
  std::string header;
  protozero::add_varint_to_buffer(&header, protozero::tag_and_type(field, kDelimited));
  protozero::add_varint_to_buffer(&header, bytes);
  return header;
}

}  // namespace

std::optional<Payload> read_payload(std::string_view message) try {
  const std::string_view metadata = last_field(message, kMetadata);
  Payload payload{.type = last_field(metadata, kType), .json = last_field(last_field(message, kBody), kValue)};
  for_each_field(metadata, kHeaders, [&](std::string_view entry) {
    if (last_field(entry, kKey) == "accessToken") payload.token = last_field(entry, kValue);
  });
  return payload;
} catch (const protozero::exception&) {  // the library's only way to report invalid input
  return std::nullopt;
}

// The JSON comes last, so that it is not copied.
Text write_payload(std::string_view type, Text json) {
  const std::string metadata = field_header(kType, type.size()).append(type);
  const std::string any = field_header(kValue, json.size());
  json.head.insert(
      0, field_header(kMetadata, metadata.size()) + metadata + field_header(kBody, any.size() + json.size()) + any);
  return json;
}

}  // namespace warren::registry::nacos
