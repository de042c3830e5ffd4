// Divides the objects of a catalog into parts, so that a long list is read in several steps.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/hash.hpp"

namespace warren::manage {

// Every step visits all objects, but reads only those of its part: visiting an object does not touch its memory. An
// object that exists during all steps is read exactly once, whatever else changes meanwhile.
class Parts {
 public:
  // `objects`: about how many there are. `per_part`: how many one step may read.
  Parts(std::size_t objects, std::size_t per_part) : count_(objects / per_part + 1) {}

  // Whether the current part has the object. Its address decides, because that does not change.
  template <class Object>
  bool contains(const Object& object) const {
    return count_ == 1 || broker::hash_number(reinterpret_cast<std::uintptr_t>(&object)) % count_ == current_;
  }
  // Continues with the next part. False: there is none.
  bool advance() { return ++current_ < count_; }

 private:
  std::size_t count_;
  std::size_t current_ = 0;
};

}  // namespace warren::manage
