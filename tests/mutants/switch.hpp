// The switch of the mutants. table.py adds it to each file that it changes; the product's own sources never include it.
#pragma once

#include <cstdlib>
#include <string_view>

namespace warren {

// Whether the environment variable WARREN_MUTANT names this mutant.
inline bool is_mutant_enabled(std::string_view name) {
  const char* const enabled = std::getenv("WARREN_MUTANT");
  return enabled != nullptr && name == enabled;
}

}  // namespace warren

// Reads the environment once for each place, because some places are on the path of every message.
#define WARREN_MUTANT(name)                                           \
  ([] {                                                               \
    static const bool is_enabled = ::warren::is_mutant_enabled(name); \
    return is_enabled;                                                \
  }())
