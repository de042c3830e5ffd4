// A std::variant whose copy, move and destruction are compiled in only one source file.
//
// For a variant of n alternatives, libstdc++ instantiates about n * n / 2 functions for each of these operations, in
// every source file that uses it (decision 22). The header of a large variant therefore declares
//
//   using CommandVariant = std::variant<...>;
//   using Command = OutOfLine<CommandVariant>;
//
// and, outside its namespace, `extern template struct warren::OutOfLine<CommandVariant>;`. One source file repeats that
// line without `extern`. std::visit, std::get_if and std::holds_alternative accept the result.
#pragma once

#include <concepts>
#include <utility>

namespace warren {

template <class Variant>
struct OutOfLine : Variant {
  using Variant::Variant;

  OutOfLine();
  OutOfLine(const OutOfLine& other) requires std::copy_constructible<Variant>;
  OutOfLine(OutOfLine&& other) noexcept;
  OutOfLine& operator=(const OutOfLine& other) requires std::copy_constructible<Variant>;
  OutOfLine& operator=(OutOfLine&& other) noexcept;
  ~OutOfLine();
};

template <class Variant>
OutOfLine<Variant>::OutOfLine() = default;

template <class Variant>
OutOfLine<Variant>::OutOfLine(const OutOfLine& other) requires std::copy_constructible<Variant>
    : Variant(static_cast<const Variant&>(other)) {}

template <class Variant>
OutOfLine<Variant>::OutOfLine(OutOfLine&& other) noexcept : Variant(static_cast<Variant&&>(other)) {}

template <class Variant>
OutOfLine<Variant>& OutOfLine<Variant>::operator=(const OutOfLine& other) requires std::copy_constructible<Variant> {
  return *this = OutOfLine(other);
}

template <class Variant>
OutOfLine<Variant>& OutOfLine<Variant>::operator=(OutOfLine&& other) noexcept {
  Variant::operator=(static_cast<Variant&&>(other));
  return *this;
}

template <class Variant>
OutOfLine<Variant>::~OutOfLine() = default;

}  // namespace warren
