// Encodes and decodes one record or message of numbered fields (base/numbered_fields).
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "base/numbered_fields.hpp"

namespace warren {

template <class Record>
std::string write_record(const Record& record) {
  std::string bytes;
  NumberedWriter writer(bytes);
  visit_fields(record, writer);
  return bytes;
}

// Encodes a tagged message. read_message() decodes it.
template <class... Contents>
std::string write_message(const std::variant<Contents...>& message) {
  std::string bytes;
  NumberedWriter(bytes).message(message);
  return bytes;
}

// Decodes `bytes` into `record`. Returns false if they are invalid. Fields missing from `bytes` keep their values.
template <class Record>
bool read_record(std::string_view bytes, Record& record) {
  NumberedReader reader(bytes);
  visit_fields(record, reader);
  return reader.finish();
}

}  // namespace warren
