// Loads shared libraries on demand, only if a configured backend needs them. Merely initializing them would cost memory
// on every other node.
#pragma once

#include <dlfcn.h>

#include <initializer_list>

namespace warren::auth {

// Base class for a struct that declares one WARREN_LIBRARY_FUNCTION() member for each library function in use. The
// library stays loaded until the process exits.
class SharedLibrary {
 public:
  // Loads the first of these files that exists, with the libraries that it needs.
  explicit SharedLibrary(std::initializer_list<const char*> files) {
    for (const char* file : files)
      if (handle_ == nullptr) handle_ = ::dlopen(file, RTLD_NOW);
  }

  // Whether the library and all of its functions were found. If not, no function may be called.
  bool is_complete() const { return is_complete_; }

 protected:
  void* find(const char* name) {
    void* function = handle_ == nullptr ? nullptr : ::dlsym(handle_, name);
    is_complete_ &= function != nullptr;
    return function;
  }

 private:
  void* handle_ = nullptr;
  bool is_complete_ = true;
};

// Declares a function pointer with the same name and type as the function in the library's header.
#define WARREN_LIBRARY_FUNCTION(name) decltype(&::name) const name = reinterpret_cast<decltype(&::name)>(find(#name))

}  // namespace warren::auth
