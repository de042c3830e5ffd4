#include "amqp/wire/erlang_hash.hpp"

#include <array>
#include <bit>
#include <concepts>
#include <iterator>
#include <string_view>
#include <utility>

namespace warren::amqp {
namespace {

// Erlang's portable hash is built on lookup2 by Bob Jenkins.
constexpr std::uint32_t kGoldenRatio = 0x9e3779b9;

// Multiples of the golden ratio distinguish the kinds of terms.
enum class TermKind : std::uint32_t {
  small = 1,
  nil = 2,
  atom = 3,
  tuple = 9,
  negative = 10,
  positive = 11,
  real = 12,
  binary = 13
};

// RabbitMQ's names of the alternatives of Value.
constexpr std::string_view kTypeAtoms[] = {
    "void",  "bool",   "byte",    "unsignedbyte", "short",  "unsignedshort", "signedint", "unsignedint", "long",
    "float", "double", "decimal", "longstr",      "binary", "timestamp",     "array",     "table"};
static_assert(std::size(kTypeAtoms) == std::variant_size_v<Value::Variant>);

using HashState = std::array<std::uint32_t, 3>;

void mix(HashState& state) {
  constexpr int kShifts[] = {13, 8, 13, 12, 16, 5, 3, 10, 15};
  for (std::size_t i = 0; i < std::size(kShifts); ++i) {
    const std::uint32_t previous = state[(i + 2) % 3];
    state[i % 3] -= state[(i + 1) % 3] + previous;
    state[i % 3] ^= i % 3 == 1 ? previous << kShifts[i] : previous >> kShifts[i];
  }
}

std::uint32_t lookup2(std::string_view bytes, std::uint32_t initial) {
  constexpr std::size_t kBlockBytes = 12;
  HashState state{kGoldenRatio, kGoldenRatio, initial};
  const auto add = [&state](std::size_t at, char byte) {
    state[at / 4] += std::uint32_t{static_cast<unsigned char>(byte)} << (at % 4 * 8);
  };
  const auto length = static_cast<std::uint32_t>(bytes.size());
  for (; bytes.size() >= kBlockBytes; bytes.remove_prefix(kBlockBytes)) {
    for (std::size_t at = 0; at < kBlockBytes; ++at) add(at, bytes[at]);
    mix(state);
  }
  // In the last block, the first byte of the third word is left to the length.
  state[2] += length;
  for (std::size_t at = 0; at < bytes.size(); ++at) add(at < 8 ? at : at + 1, bytes[at]);
  mix(state);
  return state[2];
}

// Visits values in the order of their Erlang term.
class TermHasher {
 public:
  std::uint32_t hash() const { return hash_; }

  void operator()(std::string_view text) { add_binary(text); }
  void operator()(std::span<const std::string_view> texts) {
    for (const std::string_view text : texts) add_binary(text);
    add_nil();
  }
  void operator()(const Table& table) {
    for (const auto& [name, value] : table.entries) {
      add(TermKind::tuple, 3);
      add_binary(name);
      add_typed(value);
    }
    add_nil();
  }
  void operator()(const Array& array) {
    for (const Value& value : array) {
      add(TermKind::tuple, 2);
      add_typed(value);
    }
    add_nil();
  }
  void operator()(Void) { add_atom("undefined"); }
  void operator()(bool flag) { add_atom(flag ? "true" : "false"); }
  void operator()(const LongStr& text) { add_binary(text.bytes); }
  void operator()(const ByteArray& array) { add_binary(array.bytes); }
  void operator()(Timestamp time) { (*this)(time.seconds); }
  void operator()(Decimal decimal) {
    add(TermKind::tuple, 2);
    (*this)(decimal.scale);
    (*this)(decimal.value);
  }
  void operator()(double number) {
    const auto bits = std::bit_cast<std::uint64_t>(number == 0 ? 0.0 : number);
    add(TermKind::real, bits >> 32, bits);
  }
  template <std::integral Integer>
  void operator()(Integer number) {
    constexpr std::uint64_t kSmallEnd = 1 << 27;
    const bool is_negative = std::cmp_less(number, 0);
    const auto bits = static_cast<std::uint64_t>(number);
    const std::uint64_t magnitude = is_negative ? 0 - bits : bits;
    if (magnitude - (is_negative ? 1 : 0) >= kSmallEnd)
      return add(is_negative ? TermKind::negative : TermKind::positive, magnitude, magnitude >> 32);
    if (is_negative) add(TermKind::small, magnitude);
    add(TermKind::small, bits);
  }

 private:
  static std::uint32_t constant_of(TermKind kind) { return kGoldenRatio * static_cast<std::uint32_t>(kind); }

  // Uses the lower 32 bits of both numbers.
  void add(TermKind kind, std::uint64_t first, std::uint64_t second = 0) {
    HashState state{constant_of(kind) + static_cast<std::uint32_t>(first),
                    constant_of(kind) + static_cast<std::uint32_t>(second), hash_};
    mix(state);
    hash_ = state[2];
  }
  void add_nil() { add(TermKind::nil, 2); }
  void add_binary(std::string_view bytes) {
    const std::uint32_t initial = constant_of(TermKind::binary) + hash_;
    hash_ = bytes.empty() ? initial : lookup2(bytes, initial);
  }
  // An atom has the PJW hash of its name, which is not mixed if the atom comes first.
  void add_atom(std::string_view name) {
    std::uint32_t value = 0;
    for (const char c : name) {
      value = (value << 4) + static_cast<unsigned char>(c);
      const std::uint32_t high = value & 0xf0000000;
      value ^= high ^ (high >> 24);
    }
    if (hash_ == 0)
      hash_ = value;
    else
      add(TermKind::atom, value);
  }
  void add_typed(const Value& value) {
    add_atom(kTypeAtoms[value.data.index()]);
    std::visit(*this, value.data);
  }

  std::uint32_t hash_ = 0;
};

template <class Term>
std::uint32_t hash_of_term(const Term& term) {
  TermHasher hasher;
  hasher(term);
  return hasher.hash();
}

}  // namespace

std::uint32_t erlang_hash_of_text(std::string_view text) { return hash_of_term(text); }

std::uint32_t erlang_hash_of_texts(std::span<const std::string_view> texts) { return hash_of_term(texts); }

std::uint32_t erlang_hash_of_value(const Value& value) {
  return std::visit([](const auto& term) { return hash_of_term(term); }, value.data);
}

std::uint32_t erlang_hash(const Table& table) { return hash_of_term(table); }

}  // namespace warren::amqp
