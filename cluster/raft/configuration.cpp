#include "cluster/raft/configuration.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"
#include "base/records.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::raft {
namespace {

struct MemberList {
  std::vector<Member> members;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.members, limits::kMembersMax);
  }
};

bool by_id(const Member& left, const Member& right) { return left.id < right.id; }

}  // namespace

Configuration::Configuration(std::vector<Member> members) : members_(std::move(members)) {
  std::sort(members_.begin(), members_.end(), by_id);
}

const Member* Configuration::find(NodeId id) const {
  const auto found = std::find_if(members_.begin(), members_.end(), [id](const Member& m) { return m.id == id; });
  return found == members_.end() ? nullptr : &*found;
}

Member* Configuration::find_mutable(NodeId id) { return const_cast<Member*>(std::as_const(*this).find(id)); }

bool Configuration::is_voter(NodeId id, MemberId member_id) const {
  const Member* member = find(id);
  return member != nullptr && member->voter && member->member_id == member_id;
}

std::size_t Configuration::voter_count() const {
  return static_cast<std::size_t>(std::count_if(members_.begin(), members_.end(), [](auto& m) { return m.voter; }));
}

std::size_t Configuration::voter_count(MemberKind kind) const {
  return static_cast<std::size_t>(
      std::count_if(members_.begin(), members_.end(), [kind](auto& m) { return m.voter && m.kind == kind; }));
}

bool Configuration::has_resigned(NodeId id) const {
  const Member* member = find(id);
  return member != nullptr && member->has_resigned;
}

bool Configuration::has_resigned_members() const { return std::ranges::any_of(members_, &Member::has_resigned); }

Result<Configuration, MembershipError> Configuration::with_change(const MembershipChange& change,
                                                                  MemberKind required) const {
  using What = MembershipChange::Op;
  Configuration next = *this;
  Member* member = next.find_mutable(change.member);
  if (change.op == What::add) {
    if (member != nullptr) return MembershipError::already_member;
    if (change.kind == MemberKind::none || !change.member) return MembershipError::invalid_kind;
    if (members_.size() >= limits::kMembersMax) return MembershipError::too_many_members;
    next.members_.push_back({change.member, change.kind, false, change.member_id});
    std::sort(next.members_.begin(), next.members_.end(), by_id);
    return next;
  }
  if (member == nullptr) return MembershipError::not_a_member;
  if (change.op == What::promote) {
    if (member->voter) return MembershipError::already_voter;
    member->voter = true;
    member->has_resigned = false;
    return next;
  }
  if (change.op == What::rejoin) {
    if (member->member_id == change.member_id) return MembershipError::same_member_id;
    member->voter = false;
    member->member_id = change.member_id;
  } else if (change.op == What::resign) {
    if (!member->voter) return MembershipError::not_a_voter;
    member->voter = false;
    member->has_resigned = true;
  } else {
    next.members_.erase(next.members_.begin() + (member - next.members_.data()));
  }
  if (next.voter_count() == 0) return MembershipError::last_voter;
  // A voter that rejoins has lost its log already, and is promoted again.
  if (change.op != What::rejoin && required != MemberKind::none && voter_count(required) > 0 &&
      next.voter_count(required) == 0)
    return MembershipError::last_required_voter;
  return next;
}

std::string encode(const Configuration& configuration) { return write_record(MemberList{configuration.members()}); }

bool decode(std::string_view bytes, Configuration& configuration) {
  MemberList list;
  if (!read_record(bytes, list)) return false;
  const auto bad = [](const Member& m) { return !m.id || m.kind == MemberKind::none; };
  const auto unordered = [](const Member& left, const Member& right) { return left.id >= right.id; };
  if (std::any_of(list.members.begin(), list.members.end(), bad)) return false;
  if (std::adjacent_find(list.members.begin(), list.members.end(), unordered) != list.members.end()) return false;
  configuration = Configuration(std::move(list.members));
  return true;
}

ConfigurationHistory::ConfigurationHistory(Configuration base, Index base_index) {
  steps_.push_back({base_index, std::move(base)});
}

const Configuration& ConfigurationHistory::at(Index index) const {
  const Step* found = &steps_.front();
  for (const Step& step : steps_)
    if (step.since <= index) found = &step;
  return found->configuration;
}

void ConfigurationHistory::add(Index since, Configuration configuration) {
  WARREN_CHECK(since > current_since(), "configurations are added in log order");
  steps_.push_back({since, std::move(configuration)});
}

void ConfigurationHistory::truncate_after(Index index) {
  while (steps_.size() > 1 && steps_.back().since > index) steps_.pop_back();
}

void ConfigurationHistory::compact_to(Index index) {
  while (steps_.size() > 1 && steps_[1].since <= index) steps_.erase(steps_.begin());
}

}  // namespace warren::raft
