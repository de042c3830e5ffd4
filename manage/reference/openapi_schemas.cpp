// Describes the objects in responses. The types of their fields come from the columns of an operation, or from its
// examples. The fields that manage/http adds to an object, such as rates, are found by letting it add them to one.
#include <utility>
#include <vector>

#include "manage/core/count_cells.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/rates.hpp"
#include "manage/queues/queue_rows.hpp"
#include "manage/reference/openapi_parts.hpp"

namespace warren::manage {
namespace {

constexpr std::string_view kMessageStatsField = "message_stats";

JsonMap& map_at(JsonMap& parent, std::string_view name) {
  return parent.emplace(name, JsonMap{}).first->value().get_object();
}

JsonMap object_schema(JsonMap properties) { return {{"type", "object"}, {"properties", std::move(properties)}}; }

JsonMap or_null(JsonMap schema) {
  if (const JsonValue* type = schema.if_contains("type")) {
    JsonList types = type->is_array() ? type->get_array() : JsonList(1, *type);
    types.emplace_back("null");
    schema["type"] = std::move(types);
  }
  return schema;
}

// ---- from examples ----

JsonMap schema_of_examples(const JsonList& examples);

JsonMap properties_of_examples(const JsonList& objects) {
  JsonMap values_by_name;
  for (const JsonValue& object : objects)
    for (const auto& [name, value] : object.get_object())
      values_by_name.emplace(name, JsonList{}).first->value().get_array().push_back(value);
  JsonMap properties;
  for (const auto& [name, values] : values_by_name)
    properties[name] =
        name == kMessageStatsField ? component_link("schemas", "MessageStats") : schema_of_examples(values.get_array());
  return properties;
}

// Requires: there is an example, and all have the same type, which is not null.
JsonMap schema_of_present_examples(const JsonList& examples) {
  const JsonValue& first = examples.front();
  if (first.is_string()) return kind_schema(FieldKind::text);
  if (first.is_bool()) return kind_schema(FieldKind::boolean);
  if (first.is_number()) return kind_schema(first.is_double() ? FieldKind::number : FieldKind::integer);
  if (first.is_array()) {
    JsonList elements;
    for (const JsonValue& list : examples)
      elements.insert(elements.end(), list.get_array().begin(), list.get_array().end());
    return list_schema(schema_of_examples(elements));
  }
  if (first.get_object().contains("rate")) return component_link("schemas", "Rate");
  return object_schema(properties_of_examples(examples));
}

// Without an example other than null, any value is valid.
JsonMap schema_of_examples(const JsonList& examples) {
  JsonList present;
  for (const JsonValue& example : examples)
    if (!example.is_null()) present.push_back(example);
  if (present.empty()) return {};
  const JsonMap schema = schema_of_present_examples(present);
  return present.size() < examples.size() ? or_null(schema) : schema;
}

JsonList with_rates(JsonList objects) {
  const CounterDetails details(ApiRequest{});
  for (JsonValue& object : objects) details.add(object.get_object());
  return objects;
}

// ---- from columns ----

// "a.b" is the property b of the property a.
void add_property(JsonMap& schema, std::string_view path, JsonMap described) {
  const std::size_t dot = path.find('.');
  schema["type"] = "object";
  JsonMap& property = map_at(map_at(schema, "properties"), path.substr(0, dot));
  if (dot == std::string_view::npos)
    property = std::move(described);
  else
    add_property(property, path.substr(dot + 1), std::move(described));
}

JsonMap field_schema(const ColumnSpec& column) {
  if (column.field == kMessageStatsField) return component_link("schemas", "MessageStats");
  const FieldType type = column.type.value_or(FieldType{});
  return type.is_nullable && !column.omits_null ? or_null(kind_schema(type.kind)) : kind_schema(type.kind);
}

// Adds the properties that the object of an example has, and the schema lacks.
void add_missing_properties(JsonMap& schema, const JsonList& examples) {
  for (const auto& [name, described] : properties_of_examples(examples))
    map_at(schema, "properties").emplace(name, described);
}

// `has_cells`: the route returns the rows of the handler as they are, and not the fields of the columns.
JsonMap columns_schema(ColumnSpecs columns, bool has_cells) {
  JsonMap schema;
  for (const ColumnSpec& column : columns)
    if (!column.field.empty()) add_property(schema, has_cells ? column.name : column.field, field_schema(column));
  if (has_cells) return schema;
  JsonMap zeros;
  for (const auto& property : map_of(schema, "properties"))
    zeros[property.key()] = property.key() == kMessageStatsField ? JsonValue() : JsonValue(0);
  add_missing_properties(schema, with_rates(JsonList(1, zeros)));
  return schema;
}

// Adds the fields that only the response with one object has.
void add_single_object_fields(JsonMap& schema, const Route& route) {
  const JsonMap owner{{"name", ""}, {"peer_host", ""}, {"peer_port", 0}};
  const JsonMap consumer{{"consumer_tag", ""}, {"exclusive", true}, {"activity_status", "single_active"}};
  const JsonMap with_clients{{kOwnerDetails, owner}, {kConsumerDetails, JsonList(1, consumer)}};
  JsonList objects;
  for (const JsonMap& row : {JsonMap(), with_clients})
    objects.push_back(*read_json(respond({.route = &route}, AdminResult(JsonValue(JsonList(1, row)))).body));
  if (objects.front().get_object().contains(kConsumerDetails))
    add_property(schema, kConsumerDetails, list_schema(component_link("schemas", "Consumer")));
  add_missing_properties(schema, objects);
}

JsonMap schema_of_objects(const Route& route) {
  const Operation& operation = *route.operation;
  if (operation.examples != nullptr) return schema_of_examples(with_rates(operation.examples()));
  const BodyForm form = body_form(route);
  return columns_schema(operation.columns, form == BodyForm::rows || form == BodyForm::row);
}

// ---- shared schemas ----

JsonMap with_required(JsonMap schema, std::string_view name) {
  schema["required"] = JsonList(1, JsonValue(name));
  return schema;
}

JsonMap page_schema(std::string_view item) {
  JsonMap properties = properties_of_examples(JsonList(1, Page{.size = 1}.numbers(0, 0)));
  properties["item_count"] = kind_schema(FieldKind::integer);
  properties["items"] = list_schema(component_link("schemas", item));
  return with_required(object_schema(std::move(properties)), "items");
}

JsonMap rate_schema() {
  const JsonMap number = kind_schema(FieldKind::number);
  const JsonMap sample = object_schema({{"sample", number}, {"timestamp", kind_schema(FieldKind::integer)}});
  JsonMap schema =
      object_schema({{"rate", number}, {"samples", list_schema(sample)}, {"avg_rate", number}, {"avg", number}});
  schema["description"] =
      "A counter's rate of change per second. The other fields require parameters such as lengths_age.";
  return schema;
}

JsonMap message_stats_schema() {
  const std::vector<broker::MessageCounts> zero(1);
  JsonList objects;
  for (const JsonMap& counts :
       {shard_counts(zero, {broker::QueueHostCounts{}}), queue_counts(zero), exchange_counts(zero)})
    objects.push_back(JsonMap{{kMessageStatsField, counts}});
  JsonList counters;
  for (const JsonValue& object : with_rates(objects)) counters.push_back(object.at(kMessageStatsField));
  JsonMap schema = schema_of_examples(counters);
  schema["description"] = "Message counters. Each kind of object reports a subset of them.";
  return schema;
}

JsonMap shared_schemas() {
  const JsonMap text = kind_schema(FieldKind::text);
  const JsonMap status{{"type", "string"}, {"enum", JsonList{"ok", "failed"}}};
  return {{"Error", with_required(object_schema({{"error", text}, {"reason", text}}), "reason")},
          {"Health", with_required(object_schema({{"status", status}, {"reason", text}}), "status")},
          {"Rate", rate_schema()},
          {"MessageStats", message_stats_schema()}};
}

}  // namespace

JsonMap kind_schema(FieldKind kind) {
  switch (kind) {
    case FieldKind::text: return {{"type", "string"}};
    case FieldKind::boolean: return {{"type", "boolean"}};
    case FieldKind::integer: return {{"type", "integer"}, {"format", "int64"}};
    case FieldKind::number: return {{"type", "number"}};
    case FieldKind::integer_or_text: return {{"type", JsonList{"integer", "string"}}};
    case FieldKind::texts: return list_schema(kind_schema(FieldKind::text));
    case FieldKind::object: return {{"type", "object"}};
    case FieldKind::json: break;
  }
  return {};
}

JsonMap list_schema(JsonMap element) { return {{"type", "array"}, {"items", std::move(element)}}; }

bool has_schema(const Operation& operation) { return !std::empty(operation.columns) || operation.examples != nullptr; }

JsonMap openapi_schemas() {
  JsonMap schemas = shared_schemas();
  for (const Route& route : routes()) {
    if (!has_schema(*route.operation) || !success_codes(route).contains(200)) continue;
    const std::string name = schema_name(route);
    const BodyForm form = body_form(route);
    JsonMap& schema = schemas.emplace(name, schema_of_objects(route)).first->value().get_object();
    if ((form == BodyForm::object || form == BodyForm::whole_object) && route.operation->examples == nullptr)
      add_single_object_fields(schema, route);
    if (form == BodyForm::paged_list) schemas[name + "Page"] = page_schema(name);
  }
  return schemas;
}

}  // namespace warren::manage
