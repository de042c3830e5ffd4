// Tells the report of an abort what the thread was working on.
#pragma once

#include <string>
#include <utility>

namespace warren {

// Is the current note of its thread from its construction to its destruction. Requires: notes end in the reverse order
// of their construction, as local variables do.
class AbortNote {
 public:
  AbortNote(const AbortNote&) = delete;
  AbortNote& operator=(const AbortNote&) = delete;

  // Null: this thread has none.
  static const AbortNote* current() { return current_; }
  // Is called only when the process is about to end, perhaps with broken invariants.
  virtual std::string text() const = 0;

 protected:
  AbortNote() : outer_(std::exchange(current_, this)) {}
  ~AbortNote() { current_ = outer_; }

 private:
  static inline constinit thread_local const AbortNote* current_ = nullptr;
  const AbortNote* outer_;
};

}  // namespace warren
