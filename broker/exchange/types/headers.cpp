// headers: compares the arguments of a binding with the headers of the message.
#include "base/hash.hpp"
#include "base/table_hash.hpp"
#include "broker/exchange/types.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <bit>
#include <iterator>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "amqp/wire/erlang_text.hpp"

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
    std::size_t at = table_hash(name) & mask;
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

// The key in the index for a header with this value. Values that are equal for same_value() have the same one. Only
// integers and strings have keys of their own; every other value has `of_name`, the hash of the header's name.
std::uint64_t index_key(std::uint64_t of_name, const amqp::Value& value) {
  if (const auto number = integer_of(value)) return hash_number(of_name + static_cast<std::uint64_t>(*number));
  const std::string* bytes = bytes_of(value);
  return bytes == nullptr ? of_name : table_hash(*bytes, of_name);
}

// Finds the bindings that may match by the headers of the message, and compares only those. A binding with `any` is in
// the index for each of its conditions. One with `all` needs to be there for only one, and takes the rarest.
class HeadersExchange final : public ExchangeType {
 public:
  HeadersExchange() : ExchangeType(RouteDependence::message) {}

  void add(Binding& binding) override {
    const amqp::Value* match = binding.definition.arguments.find(kMatchArgument);
    binding.type_data = match == nullptr ? kAll : find_mode(*match->text())->flags;
    std::vector<std::uint64_t> keys = keys_of(binding);
    if ((binding.type_data & kAny) == 0)
      keys = {std::ranges::min(keys, {}, [this](std::uint64_t key) { return bindings_at(key).size(); })};
    for (const std::uint64_t key : keys) index_[key].push_back(&binding);
  }

  void remove(Binding& binding) override {
    for (const std::uint64_t key : keys_of(binding)) {
      const auto entry = index_.find(key);
      if (entry == index_.end()) continue;
      const auto found = std::ranges::equal_range(entry->second, binding.number, {}, &Binding::number);
      entry->second.erase(found.begin(), found.end());
      if (entry->second.empty()) index_.erase(entry);
    }
  }

  void route(const RoutingInput& input, RouteSink& sink) const override {
    if (index_.empty()) return;
    headers_.read(input.headers());
    collect_candidates(input.headers(), sink);
    for (const Binding* binding : candidates_) {
      sink.spend(binding->definition.arguments.size());
      if (matches(binding->definition, binding->type_data, headers_)) sink.add(*binding);
    }
  }

  std::string explain_mismatch(const Binding& binding, const RoutingInput& input) const override {
    if ((binding.type_data & kAny) != 0) return "none of the binding's headers matches a header of the message";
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
  using Bindings = std::vector<const Binding*>;  // ascending by number
  // The key of the bindings that match every message.
  static constexpr std::uint64_t kUnconditional = 1;
  // The work of hashing one header of a message and looking it up, in units of WorkBudget.
  static constexpr std::uint64_t kUnitsPerHeader = 8;

  // Empty only for a binding that matches nothing.
  static std::vector<std::uint64_t> keys_of(const Binding& binding) {
    std::vector<std::uint64_t> keys;
    for (const auto& [name, wanted] : binding.definition.arguments.entries)
      if (is_condition(name, binding.type_data)) keys.push_back(index_key(table_hash(name), wanted));
    if (keys.empty() && (binding.type_data & kAny) == 0) keys.push_back(kUnconditional);
    return keys;
  }

  std::span<const Binding* const> bindings_at(std::uint64_t key) const {
    const auto entry = index_.find(key);
    if (entry == index_.end()) return {};
    return entry->second;
  }

  // Each key is looked up once, however many headers have it. The order of the result does not depend on the index,
  // which can differ between nodes.
  void collect_candidates(const amqp::Table& headers, RouteSink& sink) const {
    keys_.assign(1, kUnconditional);
    for (const auto& [name, value] : headers.entries) {
      const std::uint64_t of_name = table_hash(name);
      for (const std::uint64_t key : {of_name, index_key(of_name, value)})
        if (index_.contains(key)) keys_.push_back(key);
    }
    std::ranges::sort(keys_);
    keys_.erase(std::unique(keys_.begin(), keys_.end()), keys_.end());

    candidates_.clear();
    for (const std::uint64_t key : keys_) std::ranges::copy(bindings_at(key), std::back_inserter(candidates_));
    sink.spend(headers.size() * kUnitsPerHeader + candidates_.size());
    if (!std::ranges::is_sorted(candidates_, {}, &Binding::number))
      std::ranges::sort(candidates_, {}, &Binding::number);
    candidates_.erase(std::unique(candidates_.begin(), candidates_.end()), candidates_.end());
  }

  // By index_key(); no list is empty.
  std::map<std::uint64_t, Bindings> index_;
  // Scratch data; a catalog and its exchanges belong to one shard.
  mutable HeaderIndex headers_;
  mutable std::vector<std::uint64_t> keys_;
  mutable Bindings candidates_;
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
