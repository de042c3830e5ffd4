// Reads a file of the store's index that may be damaged.
//
// A damaged page can make LMDB end the process. So a child process reads the file, and sends its records through a
// pipe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "persist/store/index_record.hpp"

namespace warren::persist {

enum class ReadOrder : std::uint8_t { ascending, descending };

struct IndexFileState {
  std::optional<IndexSummary> summary;  // the file's summary record; none if it is damaged
  bool is_intact = false;               // the visited records are exactly those that the summary describes
};

// Visits the file's records in order, as far as LMDB can read them. Skips the summary, and records with a wrong
// checksum. Changes nothing. Damage is not an error. Returns the first error of `visit`, IoErrorKind::foreign for a
// file of a newer version, and IoErrorKind::failed if the child process could not do its work. `file_bytes` is the size
// of the file.
using VisitIndexRecord = std::function<IoResult(IndexRecord record)>;
Result<IndexFileState, IoError> read_index_file(const std::string& path, std::uint64_t file_bytes, ReadOrder order,
                                                const VisitIndexRecord& visit);

}  // namespace warren::persist
