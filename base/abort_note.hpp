// Lets a thread describe what it is working on, for the report that is written when the process aborts.
#pragma once

#include <string>
#include <utility>

namespace warren {

// Describes the current work of its thread, from construction to destruction. Requires: notes are destroyed in the
// reverse order of their construction, as local variables are.
class AbortNote {
 public:
  AbortNote(const AbortNote&) = delete;
  AbortNote& operator=(const AbortNote&) = delete;

  // Returns this thread's innermost note, or null if there is none.
  static const AbortNote* current() { return current_; }
  // Returns the description. Called only when the process is about to abort, so invariants may be broken.
  virtual std::string text() const = 0;

 protected:
  AbortNote() : outer_(std::exchange(current_, this)) {}
  ~AbortNote() { current_ = outer_; }

 private:
  static inline constinit thread_local const AbortNote* current_ = nullptr;
  const AbortNote* outer_;
};

}  // namespace warren
