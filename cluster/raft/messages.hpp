// Raft's messages, encoded as numbered fields.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/record_tags.hpp"
#include "cluster/raft/limits.hpp"
#include "cluster/raft/types.hpp"

namespace warren::raft {

struct MessageHeader {
  NodeId from;
  std::uint64_t generation = 0;  // generation of the sender's log; a receiver in another generation drops the message
  Term term = 0;
  std::uint64_t incarnation = 0;  // identifies the sending process
  MemberId member_id = 0;  // the sender's member id or, if it is not a member yet, the id that it asks to join with

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.from.value);
    visit.number(2, self.generation);
    visit.number(3, self.term);
    visit.number(4, self.incarnation);
    visit.number(5, self.member_id);
  }
};

// Requests a vote in the term of the message header. A pre-vote asks about the next term instead.
struct VoteRequest {
  static constexpr RaftMessageTag kTag = RaftMessageTag::vote_request;
  bool pre_vote = false;
  bool leadership_transfer = false;  // the old leader requested this election, so vote even though it is alive
  LogId last;
  Index commit = 0;  // the sender's commit index

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.flag(1, self.pre_vote);
    visit.flag(2, self.leadership_transfer);
    visit.record(3, self.last);
    visit.number(4, self.commit);
  }
};

struct VoteResponse {
  static constexpr RaftMessageTag kTag = RaftMessageTag::vote_response;
  bool pre_vote = false;
  bool granted = false;
  // The entries that the candidate lacks. Sent with a refused pre-vote by a member that cannot campaign itself.
  LogTail tail = {};

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.flag(1, self.pre_vote);
    visit.flag(2, self.granted);
    visit.number(3, self.tail.prev_log.term);
    visit.number(4, self.tail.prev_log.index);
    visit.records(5, self.tail.entries, limits::kAppendEntriesMax);
  }
};

// The leader's request to append the entries after `prev_log`. Without entries it is a heartbeat.
struct AppendEntries {
  static constexpr RaftMessageTag kTag = RaftMessageTag::append_entries;
  LogId prev_log;
  Index commit = 0;
  std::vector<Entry> entries;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.prev_log);
    visit.number(2, self.commit);
    visit.records(3, self.entries, limits::kAppendEntriesMax);
  }
};

// A follower's reply to AppendEntries. If `accepted`, `index` is the last entry known to match the leader's log.
// Otherwise `index` is the previous entry that the follower lacks, and `conflict_hint` is the last entry that may
// match.
struct AppendResponse {
  static constexpr RaftMessageTag kTag = RaftMessageTag::append_response;
  bool accepted = false;
  Index index = 0;
  LogId conflict_hint;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.flag(1, self.accepted);
    visit.number(2, self.index);
    visit.record(3, self.conflict_hint);
  }
};

struct InstallSnapshot {
  static constexpr RaftMessageTag kTag = RaftMessageTag::install_snapshot;
  LogId last;                 // the last entry that the snapshot covers
  std::string configuration;  // the encoded configuration in force at `last`
  std::uint64_t total = 0;    // the size of the whole snapshot in bytes
  std::uint64_t offset = 0;
  std::string bytes;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.last);
    visit.text(2, self.configuration);
    visit.number(3, self.total);
    visit.number(4, self.offset);
    visit.text(5, self.bytes);
  }
};

struct SnapshotResponse {
  static constexpr RaftMessageTag kTag = RaftMessageTag::snapshot_response;
  Index index = 0;
  std::uint64_t received = 0;  // bytes of the snapshot received so far, without gaps

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.index);
    visit.number(2, self.received);
  }
};

// Entries after `prev_log` that the sender knows to be committed, as is `prev_log` itself. The sender need not be the
// leader: this lets members catch up while there is none.
struct CommittedEntries {
  static constexpr RaftMessageTag kTag = RaftMessageTag::committed_entries;
  LogId prev_log;
  std::vector<Entry> entries;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.prev_log);
    visit.records(2, self.entries, limits::kAppendEntriesMax);
  }
};

// The leader transfers leadership to the receiver.
struct TimeoutNow {
  static constexpr RaftMessageTag kTag = RaftMessageTag::timeout_now;
  template <class Self, class Visitor>
  static void fields(Self&, Visitor&) {}
};

using MessageBody = std::variant<VoteRequest, VoteResponse, AppendEntries, AppendResponse, InstallSnapshot,
                                 SnapshotResponse, TimeoutNow, CommittedEntries>;

struct RaftMessage {
  MessageHeader header;
  MessageBody body;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.record(1, self.header);
    visit.message(2, self.body);
  }
};

std::string encode(const RaftMessage& message);
// Returns false for malformed input, exceeded limits and contradictory fields. The input is untrusted.
bool decode(std::string_view bytes, RaftMessage& message);

}  // namespace warren::raft
