// Libraries that a node loads only if it has a backend for them. Their start alone would cost every other node memory.
#pragma once

#include <dlfcn.h>

#include <initializer_list>

namespace warren::auth {

// The base of a struct that has a member WARREN_LIBRARY_FUNCTION() for each function in use. The library stays loaded
// until the process ends.
class SharedLibrary {
 public:
  // Loads the first of these files that exists, with the libraries that it needs.
  explicit SharedLibrary(std::initializer_list<const char*> files) {
    for (const char* file : files)
      if (handle_ == nullptr) handle_ = ::dlopen(file, RTLD_NOW);
  }

  // False: the library or one of the functions is missing, and none may be called.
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

// Declares a pointer with the name and the type that the function has in the library's header.
#define WARREN_LIBRARY_FUNCTION(name) decltype(&::name) const name = reinterpret_cast<decltype(&::name)>(find(#name))

}  // namespace warren::auth
