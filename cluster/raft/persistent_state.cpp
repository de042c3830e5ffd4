#include "cluster/raft/persistent_state.hpp"

#include "base/bytes.hpp"
#include "base/records.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::raft {
namespace {

template <class Record>
bool read(std::string_view bytes, Record& record) {
  record = {};
  return read_record(bytes, record);
}

}  // namespace

std::string record_key(RaftStateTag tag) { return std::string(1, static_cast<char>(tag)); }

std::string entry_key(Index index) {
  std::string key = record_key(RaftStateTag::entry);
  key.resize(1 + sizeof index);
  store_big(key.data() + 1, index);
  return key;
}

std::string encode(const HardState& state) { return write_record(state); }
bool decode(std::string_view bytes, HardState& state) { return read(bytes, state); }

std::string encode(const Entry& entry) { return write_record(entry); }
bool decode(std::string_view bytes, Entry& entry) {
  if (!read(bytes, entry) || entry.type == EntryType::none) return false;
  Configuration configuration;
  if (entry.type == EntryType::configuration && !decode(entry.command, configuration)) return false;
  return entry.command.size() <= limits::kCommandBytesMax;
}

}  // namespace warren::raft
