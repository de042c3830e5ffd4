#include "cluster/raft/messages.hpp"

#include "base/records.hpp"
#include "cluster/raft/configuration.hpp"

namespace warren::raft {
namespace {

template <class Content>
bool is_consistent(const Content&, Term) {
  return true;
}

// No log entry has a later term than its holder.
bool is_consistent(const VoteRequest& request, Term term) { return request.last.term <= term; }

bool are_consistent(LogId before, const std::vector<Entry>& entries, Term term) {
  for (const Entry& entry : entries) {
    if (entry.id.index != before.index + 1 || entry.id.term < before.term) return false;
    if (entry.type == EntryType::none || entry.command.size() > limits::kCommandBytesMax) return false;
    Configuration configuration;
    if (entry.type == EntryType::configuration && !decode(entry.command, configuration)) return false;
    before = entry.id;
  }
  return before.term <= term;
}

bool is_consistent(const VoteResponse& response, Term term) {
  return are_consistent(response.tail.prev_log, response.tail.entries, term);
}

bool is_consistent(const AppendEntries& append, Term term) {
  return are_consistent(append.prev_log, append.entries, term);
}

bool is_consistent(const CommittedEntries& committed, Term term) {
  return are_consistent(committed.prev_log, committed.entries, term);
}

bool is_consistent(const InstallSnapshot& piece, Term term) {
  Configuration configuration;
  if (piece.last.index == 0 || piece.last.term > term || !decode(piece.configuration, configuration)) return false;
  if (piece.total > limits::kSnapshotBytesMax || piece.bytes.size() > limits::kSnapshotPartBytes) return false;
  return piece.offset <= piece.total && piece.bytes.size() <= piece.total - piece.offset;
}

}  // namespace

std::string encode(const RaftMessage& message) { return write_record(message); }

bool decode(std::string_view bytes, RaftMessage& message) {
  if (bytes.size() > limits::kRaftMessageBytesMax || !read_record(bytes, message)) return false;
  const auto is_valid = [&](const auto& content) { return is_consistent(content, message.header.term); };
  return message.header.from && std::visit(is_valid, message.body);
}

}  // namespace warren::raft
