// Numbered fields (base/numbered_fields) for AMQP tables and feature levels.
#pragma once

#include <utility>

#include "amqp/table.hpp"
#include "base/features.hpp"
#include "base/numbered_fields.hpp"

namespace warren::broker {

class CatalogFieldWriter : public warren::NumberedWriter {
 public:
  using warren::NumberedWriter::NumberedWriter;

  // Writes an AMQP table. Its encoding starts with a u32 length, which also serves as the length of the field.
  void table(FieldNumber field, const amqp::Table& value) {
    if (value.empty()) return;
    char* to = extend(sizeof field + amqp::encoded_size(value));
    store_big(to, field);
    amqp::write_table(value, to + sizeof field);
  }
  // Writes a feature level as its distance from kFirstFeatureLevel, so that a missing field means the first level.
  void level(FieldNumber field, FeatureLevel value) {
    number(field, static_cast<FeatureLevel>(value - kFirstFeatureLevel));
  }
};

class CatalogFieldReader : public warren::NumberedReader {
 public:
  using warren::NumberedReader::fail;
  using warren::NumberedReader::NumberedReader;

  void table(FieldNumber field, amqp::Table& value) {
    if (!seek(field)) return;
    Result<amqp::Table, amqp::DecodeError> table = amqp::decode_table(bytes());
    if (!table) return fail();
    value = std::move(*table);
    advance_past(field);
  }
  void level(FieldNumber field, FeatureLevel& value) {
    FeatureLevel distance = 0;
    number(field, distance);
    value = static_cast<FeatureLevel>(kFirstFeatureLevel + distance);
  }
};

}  // namespace warren::broker
