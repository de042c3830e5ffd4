// headers: compares the arguments of a binding with the headers of the message (docs/reference/conformance.md, 8.2).
#include "broker/exchange/types.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "amqp/wire/erlang_text.hpp"
#include "base/hash.hpp"

namespace warren::broker {
namespace {

constexpr std::string_view kMatchArgument = "x-match";
constexpr std::string_view kExtensionPrefix = "x-";

// The value of x-match, kept in Binding::type_data.
enum MatchFlags : std::uint32_t {
  kAll = 0,
  kAny = 1,    // one matching argument is enough
  kWithX = 2,  // arguments that begin with x- count too
};

struct Mode {
  std::string_view name;
  std::uint32_t flags;
};
constexpr std::array<Mode, 4> kModes{
    {{"all", kAll}, {"any", kAny}, {"all-with-x", kAll | kWithX}, {"any-with-x", kAny | kWithX}}};

const Mode* find_mode(std::string_view name) {
  const auto* found = std::ranges::find(kModes, name, &Mode::name);
  return found == kModes.end() ? nullptr : found;
}

// The headers of one message by name. If a header occurs twice, the last value counts.
class HeaderIndex {
 public:
  void read(const amqp::Table& headers) {
    headers_ = &headers;
    if (headers.size() <= kFew) return;
    slots_.assign(std::bit_ceil(headers.size() * 2), nullptr);
    for (const Header& header : headers.entries) slots_[slot_of(header.first)] = &header;
  }

  // Returns null if there is no such header.
  const amqp::Value* find(std::string_view name) const {
    if (headers_->size() > kFew) {
      const Header* header = slots_[slot_of(name)];
      return header == nullptr ? nullptr : &header->second;
    }
    for (auto entry = headers_->entries.rbegin(); entry != headers_->entries.rend(); ++entry)
      if (entry->first == name) return &entry->second;
    return nullptr;
  }

 private:
  using Header = std::pair<std::string, amqp::Value>;
  // Up to this number, a linear search is faster.
  static constexpr std::size_t kFew = 8;

  // The slot with the name, or the free one for it.
  std::size_t slot_of(std::string_view name) const {
    const std::size_t mask = slots_.size() - 1;
    std::size_t at = hash_text(name) & mask;
    while (slots_[at] != nullptr && slots_[at]->first != name) at = (at + 1) & mask;
    return at;
  }

  const amqp::Table* headers_ = nullptr;
  std::vector<const Header*> slots_;
};

const std::string* bytes_of(const amqp::Value& value) {
  if (const auto* array = value.get<amqp::ByteArray>()) return &array->bytes;
  return value.text();
}

// Timestamps count as integers, in seconds.
std::optional<std::int64_t> integer_of(const amqp::Value& value) {
  if (const auto* time = value.get<amqp::Timestamp>()) return static_cast<std::int64_t>(time->seconds);
  return amqp::as_integer(value);
}

// Compares values, not wire types. An integer never equals a float.
bool same_value(const amqp::Value& wanted, const amqp::Value& header) {
  if (const auto number = integer_of(wanted)) return number == integer_of(header);
  return amqp::is_equivalent(wanted, header);
}

bool is_condition(const std::string& argument, std::uint32_t flags) {
  return (flags & kWithX) != 0 ? argument != kMatchArgument : !argument.starts_with(kExtensionPrefix);
}

// A void argument only requires that the header exists.
bool is_met(const amqp::Value& wanted, const amqp::Value* header) {
  return header != nullptr && (wanted.get<amqp::Void>() != nullptr || same_value(wanted, *header));
}

bool matches(const BindingDefinition& binding, std::uint32_t flags, const HeaderIndex& headers) {
  const bool any = (flags & kAny) != 0;
  for (const auto& [name, wanted] : binding.arguments.entries)
    if (is_condition(name, flags) && is_met(wanted, headers.find(name)) == any) return any;
  return !any;
}

class HeadersExchange final : public ExchangeType {
 public:
  HeadersExchange() : ExchangeType(RouteDependence::message) {}

  void add(Binding& binding) override {
    const amqp::Value* match = binding.definition.arguments.find(kMatchArgument);
    binding.type_data = match == nullptr ? kAll : find_mode(*match->text())->flags;
    bindings_.push_back(binding);
  }
  void remove(Binding& binding) override { bindings_.erase(bindings_.iterator_to(binding)); }
  void route(const RoutingInput& input, RouteSink& sink) const override {
    if (bindings_.empty()) return;
    headers_.read(input.headers());
    for (const Binding& binding : bindings_) {
      sink.spend(1 + binding.definition.arguments.size());
      if (matches(binding.definition, binding.type_data, headers_)) sink.add(binding);
    }
  }

  std::string explain_mismatch(const Binding& binding, const RoutingInput& input) const override {
    if ((binding.type_data & kAny) != 0) return "the message has none of the binding's headers with its value";
    headers_.read(input.headers());
    for (const auto& [name, wanted] : binding.definition.arguments.entries) {
      const amqp::Value* header = headers_.find(name);
      if (!is_condition(name, binding.type_data) || is_met(wanted, header)) continue;
      if (header == nullptr) return fmt::format("header '{}' is missing", name);
      return fmt::format("header '{}' is {} ({}), not {} ({})", name, amqp::print(*header), amqp::type_name(*header),
                         amqp::print(wanted), amqp::type_name(wanted));
    }
    return {};
  }

 private:
  IntrusiveList<Binding, &Binding::type_links> bindings_;
  mutable HeaderIndex headers_;  // scratch data; a catalog and its exchanges belong to one shard
};

std::string print_as_erlang(const amqp::Value& value) {
  const std::string* bytes = bytes_of(value);
  return bytes == nullptr ? amqp::print(value) : amqp::erlang_binary(*bytes);
}

std::optional<std::string> check_headers_binding(std::string_view, const amqp::Table& arguments, DestinationKind) {
  const amqp::Value* match = arguments.find(kMatchArgument);
  if (match == nullptr) return {};
  if (match->text() == nullptr)
    return "Invalid x-match field type " + std::string(amqp::type_name(*match)) + " (value " + print_as_erlang(*match) +
           "); expected longstr";
  if (find_mode(*match->text()) != nullptr) return {};
  return "Invalid x-match field value " + print_as_erlang(*match) + "; expected all, any, all-with-x, or any-with-x";
}

std::unique_ptr<ExchangeType> make_headers(const amqp::Table&) { return std::make_unique<HeadersExchange>(); }

}  // namespace

const ExchangeTypeInfo kHeadersExchange{"headers", accept_any_arguments, check_headers_binding, make_headers};

}  // namespace warren::broker
