// Random values from the operating system's cryptographic generator. Drivers get all their randomness here, and pass
// seeds and keys on to state machines. All functions are thread-safe.
#pragma once

#include <cstddef>
#include <cstring>
#include <string>
#include <type_traits>

namespace warren::manage {

// Returns `count` random bytes.
std::string random_bytes(std::size_t count);

// Returns an integer, or an array of integers such as a RandomKey, whose bits are all random.
template <class Value>
requires std::has_unique_object_representations_v<Value> Value random_value() {
  Value value;
  std::memcpy(&value, random_bytes(sizeof value).data(), sizeof value);
  return value;
}

}  // namespace warren::manage
