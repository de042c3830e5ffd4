// Divides the objects of a catalog into slices, so that a long list is read in several steps.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/hash.hpp"

namespace warren::manage {

// Divides catalog objects into slices, one per step. Every step iterates over all objects, which does not touch their
// memory, but reads only the objects in its slice. An object that exists during all steps is read exactly once,
// whatever else changes meanwhile.
class CatalogSlices {
 public:
  // `objects`: the approximate number of objects. `per_slice`: how many of them one step may read.
  CatalogSlices(std::size_t objects, std::size_t per_slice) : count_(objects / per_slice + 1) {}

  // Whether the object belongs to the current slice. Objects are assigned by address, which never changes.
  template <class Object>
  bool contains(const Object& object) const {
    return count_ == 1 || broker::hash_number(reinterpret_cast<std::uintptr_t>(&object)) % count_ == current_;
  }
  // Moves to the next slice. Returns false after the last one.
  bool advance() { return ++current_ < count_; }

 private:
  std::size_t count_;
  std::size_t current_ = 0;
};

}  // namespace warren::manage
