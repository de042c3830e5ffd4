// Errors of files and the store, as values.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.hpp"

namespace warren::persist {

enum class IoErrorKind : std::uint8_t {
  no_space,  // the disk is full or a quota is used up; may be temporary
  failed,    // an error of the device or the system; may be temporary
  corrupt,   // the data read is not the data written
  foreign,   // written by a newer version, or not by Warren: must not be changed
};

// An I/O error. `message` is one complete phrase for the log: "cannot write var/journal/0-12: No space left on device".
struct IoError {
  IoErrorKind kind = IoErrorKind::failed;
  std::string message;
};

using IoResult = Result<Done, IoError>;

}  // namespace warren::persist
