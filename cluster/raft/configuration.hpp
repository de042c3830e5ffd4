// Members of a Raft group. Changes add or remove one voter at a time (Raft thesis, 4.1).
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "cluster/raft/types.hpp"

namespace warren::raft {

struct Member {
  NodeId id;
  MemberKind kind = MemberKind::none;
  bool voter = false;  // false for a learner, which receives all entries but does not vote
  MemberId member_id = 0;
  bool has_resigned = false;  // a former voter that resigned; cleared when it is promoted again
  friend bool operator==(const Member&, const Member&) = default;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id.value);
    visit.choice(2, self.kind, MemberKind::last);
    visit.flag(3, self.voter);
    visit.number(4, self.member_id);
    visit.flag(5, self.has_resigned);
  }
};

struct MembershipChange {
  enum class Op : std::uint8_t {
    add,      // a new member joins as a learner
    promote,  // a learner becomes a voter
    rejoin,   // a member that lost its state becomes a learner under a new member id
    remove,
    resign  // a voter other than the leader becomes a learner, and keeps its member id
  };
  Op op = Op::add;
  NodeId member;
  MemberKind kind = MemberKind::none;  // the new member's kind; used only by Op::add
  MemberId member_id = 0;              // the new member id; used only by Op::add and Op::rejoin
};

enum class MembershipError : std::uint8_t {
  already_member,
  not_a_member,
  already_voter,
  too_many_members,
  last_voter,
  last_required_voter,  // the CommitRule needs at least one voter of its required kind
  same_member_id,       // a rejoin needs a new member id
  invalid_kind,
  not_a_voter,
};

class Configuration {
 public:
  Configuration() = default;
  // Requires: no two members have the same node id.
  explicit Configuration(std::vector<Member> members);

  const std::vector<Member>& members() const { return members_; }  // returns the members, sorted by node id
  const Member* find(NodeId id) const;
  bool is_voter(NodeId id, MemberId member_id) const;
  // The number of voters that form a quorum. With no voters it is 1, so an empty configuration never has a quorum.
  std::size_t majority() const { return voter_count() / 2 + 1; }
  std::size_t voter_count() const;
  std::size_t voter_count(MemberKind kind) const;
  bool has_resigned(NodeId id) const;
  bool has_resigned_members() const;

  // Returns this configuration with one change applied, which adds or removes at most one voter. Fails if the change
  // would remove the last voter, or the last voter of the `required` kind (except by a rejoin).
  Result<Configuration, MembershipError> with_change(const MembershipChange& change,
                                                     MemberKind required = MemberKind::none) const;

  friend bool operator==(const Configuration&, const Configuration&) = default;

 private:
  Member* find_mutable(NodeId id);

  std::vector<Member> members_;
};

// Encode and decode the payload of a configuration entry. Decoding validates the number, order and kinds of the
// members.
std::string encode(const Configuration& configuration);
bool decode(std::string_view bytes, Configuration& configuration);

// The configurations in a log: the one at the log's base, and one for each configuration entry. The latest is in force,
// whether it is committed or not.
class ConfigurationHistory {
 public:
  explicit ConfigurationHistory(Configuration base, Index base_index = 0);

  const Configuration& current() const { return steps_.back().configuration; }
  Index current_since() const { return steps_.back().since; }
  const Configuration& at(Index index) const;

  void add(Index since, Configuration configuration);
  void truncate_after(Index index);  // drops later configurations, but never the base
  void compact_to(Index index);      // drops configurations that were replaced at or before `index`

 private:
  struct Step {
    Index since;
    Configuration configuration;
  };
  std::vector<Step> steps_;  // the configurations in log order; never empty
};

}  // namespace warren::raft
