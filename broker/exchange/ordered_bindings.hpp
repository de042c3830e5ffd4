// An ordered list of an exchange's bindings, for exchange types that route each message to a single binding.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/catalog/records.hpp"

namespace warren::broker {

// An exchange's bindings, sorted by Binding::number. A binding's index does not depend on bindings that were removed,
// so nodes with different histories choose the same binding for an index.
class OrderedBindings {
 public:
  bool empty() const { return bindings_.empty(); }
  std::size_t size() const { return bindings_.size(); }
  const Binding& operator[](std::size_t index) const { return *bindings_[index]; }

  // Appends a binding. Requires: its Binding::number is higher than any in the list.
  void add(const Binding& binding) { bindings_.push_back(&binding); }
  // Removes a binding. Requires: the binding was added.
  void remove(const Binding& binding) {
    bindings_.erase(std::ranges::lower_bound(bindings_, binding.number, {}, &Binding::number));
  }

 private:
  std::vector<const Binding*> bindings_;
};

}  // namespace warren::broker
