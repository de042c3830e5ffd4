#include "cluster/raft/persistent_state.hpp"

#include "base/bytes.hpp"
#include "base/records.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::raft {
namespace {

struct SnapshotHead {
  LogId last;
  std::string configuration;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.last);
    visit.text(2, self.configuration);
  }
};

template <class Record>
bool read(std::string_view bytes, Record& record) {
  record = {};
  return read_record(bytes, record);
}

void append_number(std::string& key, std::uint64_t number) {
  key.resize(key.size() + sizeof number);
  store_big(key.data() + key.size() - sizeof number, number);
}

}  // namespace

std::string record_key(GroupId group, RaftStateTag tag) {
  std::string key;
  if (group != 0) {
    key.push_back(static_cast<char>(RaftStateTag::group));
    append_number(key, group);
  }
  key.push_back(static_cast<char>(tag));
  return key;
}

std::string entry_key(GroupId group, Index index) {
  std::string key = record_key(group, RaftStateTag::entry);
  append_number(key, index);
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

std::string encode(const Snapshot& snapshot) {
  return write_record(SnapshotHead{snapshot.last, encode(snapshot.configuration)});
}
bool decode(std::string_view bytes, Snapshot& snapshot) {
  SnapshotHead head;
  if (!read(bytes, head) || !decode(head.configuration, snapshot.configuration)) return false;
  snapshot.last = head.last;
  return true;
}

}  // namespace warren::raft
