// Stores a value that nearly always has its default, and then takes only the space of one pointer.
#pragma once

#include <memory>

namespace warren::broker {

// An optional heap allocation with value semantics: copying a Sparse copies the value.
template <class Value>
class Sparse {
 public:
  Sparse() = default;
  Sparse(const Sparse& other) : value_(other.value_ == nullptr ? nullptr : std::make_unique<Value>(*other.value_)) {}
  Sparse(Sparse&&) noexcept = default;
  Sparse& operator=(const Sparse& other) { return *this = Sparse(other); }
  Sparse& operator=(Sparse&&) noexcept = default;

  const Value& operator*() const { return value_ == nullptr ? kDefault : *value_; }
  const Value* operator->() const { return &**this; }
  // Returns the value for modification, and allocates it on first use.
  Value& edit() {
    if (value_ == nullptr) value_ = std::make_unique<Value>();
    return *value_;
  }

 private:
  static inline const Value kDefault{};
  std::unique_ptr<Value> value_;
};

}  // namespace warren::broker
