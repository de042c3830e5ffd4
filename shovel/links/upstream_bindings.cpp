#include "shovel/links/upstream_bindings.hpp"

#include <algorithm>

#include "base/work_budget.hpp"
#include "broker/catalog/footprints.hpp"
#include "shovel/links/headers.hpp"

namespace warren::shovel {
namespace {

constexpr std::string_view kBoundFrom = "x-bound-from";
constexpr std::int64_t kUpdateUnits = WorkBudget::kStepUnits / 3;
constexpr std::uint64_t kBindingUnits = 200;

// With its second copy, which waits in to_bind_ and then in the socket's output.
std::size_t bytes_of(const std::pair<std::string, std::string>& distinct) {
  constexpr std::size_t kNodeBytes = 128;
  return 2 * (kNodeBytes + distinct.first.size() + distinct.second.size());
}

}  // namespace

// Bindings are in the order of their numbers, and a new one has the highest.
bool UpstreamBindings::update(const broker::Exchange& exchange) {
  WorkBudget::spend_from_all(known_.size());
  auto next = exchange.outgoing.begin();
  std::size_t kept = 0;
  for (const Known& known : known_)
    if (next != exchange.outgoing.end() && next->number == known.number) {
      known_[kept++] = known;
      ++next;
    } else {
      remove(known.wanted);
    }
  known_.resize(kept);
  WorkBudget work;
  for (work.refill(kUpdateUnits); next != exchange.outgoing.end() && !work.spent(); ++next) {
    WorkBudget::spend_from_all(kBindingUnits + broker::footprint_bytes(next->definition.arguments) / 4);
    known_.push_back({next->number, add(next->definition)});
  }
  update_share();
  return next == exchange.outgoing.end();
}

void UpstreamBindings::update_share() {
  shares_.remove(vhost_, shared_bytes_);
  shared_bytes_ = distinct_bytes_ + known_.size() * sizeof(Known);
  shares_.add(vhost_, shared_bytes_);
}

UpstreamBindings::Counts::iterator UpstreamBindings::add(const broker::BindingDefinition& binding) {
  const amqp::Array passed = hops_in(binding.arguments, kBoundFrom);
  const std::int64_t hops =
      passed.empty() ? path_.max_hops : std::min(path_.max_hops, hop_number(passed.front(), "hops") - 1);
  if (hops <= 0 || has_passed(passed, path_.upstream_cluster, path_.upstream_vhost)) return counts_.end();
  amqp::Table entry = path_.downstream;
  entry.set("hops", static_cast<std::int16_t>(hops));
  amqp::Table arguments = binding.arguments;
  prepend_hop(arguments, kBoundFrom, std::move(entry));
  arguments.sort_and_dedupe();
  ByteBuffer encoded;
  amqp::encode_table(arguments, encoded);
  const auto wanted =
      counts_.try_emplace({binding.routing_key, std::string(encoded.view().substr(sizeof(std::uint32_t)))}).first;
  if (wanted->second++ == 0 && to_unbind_.erase(wanted->first) == 0) {
    to_bind_.insert(wanted->first);
    distinct_bytes_ += bytes_of(wanted->first);
  }
  return wanted;
}

void UpstreamBindings::remove(Counts::iterator wanted) {
  if (wanted == counts_.end() || --wanted->second != 0) return;
  if (to_bind_.erase(wanted->first) == 0)
    to_unbind_.insert(wanted->first);
  else
    distinct_bytes_ -= bytes_of(wanted->first);
  counts_.erase(wanted);
}

// Binds come first, so that a key that is replaced leaves no gap.
std::optional<UpstreamBindings::Change> UpstreamBindings::take_change() {
  const bool binds = !to_bind_.empty();
  std::set<Distinct>& changes = binds ? to_bind_ : to_unbind_;
  if (changes.empty()) return std::nullopt;
  auto taken = changes.extract(changes.begin());
  if (!binds) distinct_bytes_ -= bytes_of(taken.value());
  update_share();
  return Change{binds, std::move(taken.value().first), *amqp::decode_table(taken.value().second)};
}

std::optional<UpstreamBindings::Change> UpstreamBindings::take_repeated() {
  auto found = next_repeated_ ? counts_.lower_bound(*next_repeated_) : counts_.end();
  next_repeated_.reset();
  if (found == counts_.end()) return std::nullopt;
  Change change{true, found->first.first, *amqp::decode_table(found->first.second)};
  if (++found != counts_.end()) next_repeated_ = found->first;
  return change;
}

}  // namespace warren::shovel
