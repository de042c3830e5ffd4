#include "shard/queues/dead_letter_lines.hpp"

#include <utility>

#include "base/check.hpp"

namespace warren::shard {
namespace {

// A command, and what its publisher keeps until the confirm.
constexpr std::size_t kCopyOverheadBytes = 256;

std::size_t released_bytes_of(const DeadLetterLines::Dead& dead) {
  return std::holds_alternative<broker::DeadLetter>(dead.event) ? sizeof dead + dead.message()->footprint_bytes() : 0;
}

std::size_t repeated_bytes_of(const DeadLetterLines::Dead& dead) {
  const broker::Message& message = *dead.message();
  if (!std::holds_alternative<broker::DeadLetter>(dead.event) || message.traits().recent_deaths == 0) return 0;
  return sizeof dead + (message.has_large_body() ? message.head_bytes() : message.footprint_bytes());
}

}  // namespace

QueueId DeadLetterLines::Dead::queue() const {
  const auto* letter = std::get_if<broker::DeadLetter>(&event);
  return letter != nullptr ? letter->queue : std::get<broker::Delivery>(event).queue.id;
}

const broker::MessageRef& DeadLetterLines::Dead::message() const {
  return std::visit([](const auto& any) -> const broker::MessageRef& { return any.message; }, event);
}

void DeadLetterLines::begin_step(const Conditions& conditions) {
  conditions_ = conditions;
  spent_bytes_ = 0;
  spent_units_ = 0;
  has_paid_body_ = had_slow_turn_ = false;
  last_body_.reset();
  std::erase_if(held_, [this](const auto& entry) {
    const auto& [target, sources] = entry;
    if (conditions_.is_busy && conditions_.is_busy(target)) return false;
    for (const QueueId source : sources) list(lines_.find(source));
    return true;
  });
}

bool DeadLetterLines::may_pass(const Dead& dead) const {
  if (is_spent() || lines_.contains(dead.queue())) return false;
  const bool is_any_behind = conditions_.is_congested || conditions_.is_busy;
  return !is_any_behind || spent_bytes_ + dead.message()->footprint_bytes() <= thresholds_.dead_light_line_bytes;
}

void DeadLetterLines::add(Dead dead) {
  const Lines::iterator at = lines_.try_emplace(dead.queue()).first;
  // The counts of a line are for one vhost, and a queue that the catalog lacks has none.
  if (!at->second.dead.empty()) dead.vhost = at->second.dead.front().vhost;
  count_in(at->second, dead);
  at->second.dead.push_back(std::move(dead));
  if (at->second.state == Line::State::quick) list(at);
}

std::optional<DeadLetterLines::Dead> DeadLetterLines::take_next() {
  if (!has_quick_turns() || is_spent()) return std::nullopt;
  if (conditions_.is_congested) return take_first(lines_.find(*light_.begin()));
  // The lines take turns in the order of their ids, whichever set has them.
  const auto is_sooner = [this](QueueId a, QueueId b) {
    return std::pair(a <= last_turn_, a) < std::pair(b <= last_turn_, b);
  };
  std::optional<QueueId> next;
  for (const std::set<QueueId>* sources : {&light_, &heavy_}) {
    if (sources->empty()) continue;
    const auto later = sources->upper_bound(last_turn_);
    const QueueId source = later == sources->end() ? *sources->begin() : *later;
    if (!next || is_sooner(source, *next)) next = source;
  }
  last_turn_ = *next;
  return take_first(lines_.find(last_turn_));
}

void DeadLetterLines::count_in(Line& line, const Dead& dead) {
  line.bytes += dead.message()->footprint_bytes();
  line.released_bytes += released_bytes_of(dead);
  waiting_.add(dead.vhost, dead.message()->footprint_bytes());
  if (line.state == Line::State::slow) slow_released_.add(dead.vhost, released_bytes_of(dead));
  repeated_.add(dead.vhost, repeated_bytes_of(dead));
}

DeadLetterLines::Dead DeadLetterLines::count_out(Line& line, Dead dead) {
  line.bytes -= dead.message()->footprint_bytes();
  line.released_bytes -= released_bytes_of(dead);
  waiting_.remove(dead.vhost, dead.message()->footprint_bytes());
  if (line.state == Line::State::slow) slow_released_.remove(dead.vhost, released_bytes_of(dead));
  repeated_.remove(dead.vhost, repeated_bytes_of(dead));
  return dead;
}

DeadLetterLines::Dead DeadLetterLines::take_first(Lines::iterator at) {
  Dead dead = count_out(at->second, at->second.dead.pop_front());
  list(at);
  return dead;
}

// Puts a line that has changed into its set, or erases it if it is empty. Requires: neither slow_ nor held_ keeps it.
void DeadLetterLines::list(Lines::iterator at) {
  const QueueId source = at->first;
  at->second.state = Line::State::quick;
  const bool is_light = at->second.bytes <= thresholds_.dead_light_line_bytes;
  (is_light ? heavy_ : light_).erase(source);
  if (!at->second.dead.empty()) {
    (is_light ? light_ : heavy_).insert(source);
    return;
  }
  light_.erase(source);
  lines_.erase(at);
}

// A large body is charged once, because the WAL and each batch of this step contain it once.
void DeadLetterLines::pay(const broker::MessageRef& message, std::int64_t route_units, std::size_t queues) {
  spent_units_ += kLetterUnits + kUnitsPerPropertyByte * std::ssize(message->properties()) + route_units;
  if (queues == 0) return;
  // Each further queue takes its copy in this step, and may turn it into another dead letter.
  constexpr std::int64_t kCopyUnits = 300;
  spent_units_ += kCopyUnits * static_cast<std::int64_t>(queues - 1);
  const bool is_body_shared = message->has_large_body();
  spent_bytes_ += queues * (kCopyOverheadBytes + (is_body_shared ? message->head_bytes() : message->footprint_bytes()));
  if (!is_body_shared || last_body_.lock() == message->large_body()) return;
  // The first body is free. Otherwise a large one would end the step, and each of its letters would have its own copy.
  if (std::exchange(has_paid_body_, true)) spent_bytes_ += message->body_bytes();
  last_body_ = message->large_body();
}

// The line leaves the quick turns.
DeadLetterLines::Line& DeadLetterLines::return_first(Dead dead, Line::State state) {
  const QueueId source = dead.queue();
  Line& line = lines_[source];
  WARREN_CHECK(line.state == Line::State::quick, "no message passes a slow or held line");
  count_in(line, dead);
  line.dead.push_front(std::move(dead));
  line.state = state;
  light_.erase(source);
  heavy_.erase(source);
  return line;
}

// ---- held lines ----

const BusyTargets* DeadLetterLines::busy_targets_for(const Dead& dead) const {
  if (!conditions_.is_busy) return nullptr;
  const auto line = lines_.find(dead.queue());
  const std::size_t bytes = dead.message()->footprint_bytes() + (line == lines_.end() ? 0 : line->second.bytes);
  return bytes > thresholds_.dead_light_line_bytes ? &conditions_.is_busy : nullptr;
}

void DeadLetterLines::hold(Dead dead, QueueId target) {
  held_[target].push_back(dead.queue());
  return_first(std::move(dead), Line::State::held);
}

bool DeadLetterLines::has_room(QueueId source) const {
  const auto at = held_.empty() ? lines_.end() : lines_.find(source);
  if (at == lines_.end() || at->second.state != Line::State::held) return true;
  return at->second.bytes <= thresholds_.dead_held_line_bytes && !is_full(at->second.dead.front().vhost);
}

// ---- slow lines ----

void DeadLetterLines::put_back(Dead dead) {
  const VhostId vhost = dead.vhost;
  slow_[vhost].sources.push_back(dead.queue());
  slow_released_.add(vhost, return_first(std::move(dead), Line::State::slow).released_bytes);
}

std::optional<DeadLetterLines::SlowTurn> DeadLetterLines::begin_slow_turn() {
  if (!has_slow_turns() || std::exchange(had_slow_turn_, true)) return std::nullopt;
  auto next = slow_.upper_bound(last_slow_turn_);
  if (next == slow_.end()) next = slow_.begin();
  last_slow_turn_ = next->first;
  return SlowTurn{lines_.at(next->second.sources.front()).dead.front(), next->second.route};
}

DeadLetterLines::Dead DeadLetterLines::end_slow_route() {
  SlowLines& slow = slow_.at(last_slow_turn_);
  const Lines::iterator at = lines_.find(slow.sources.pop_front());
  slow.route = {};
  if (slow.sources.empty()) slow_.erase(last_slow_turn_);
  slow_released_.remove(last_slow_turn_, at->second.released_bytes);
  at->second.state = Line::State::quick;
  return take_first(at);
}

std::vector<DeadLetterLines::Dead> DeadLetterLines::take_slow_surplus(std::size_t bytes_max) {
  std::vector<Dead> surplus;
  Ring<QueueId>& sources = slow_.at(last_slow_turn_).sources;
  const auto is_over = [&] { return slow_released_.must_give_way(last_slow_turn_, bytes_max); };
  if (!is_over()) return surplus;
  for (std::size_t i = sources.size(); i-- > 0 && is_over();) {
    Line& line = lines_.at(sources[i]);
    // The message whose route has begun stays, so that the vhost makes progress.
    const std::size_t staying = i == 0 ? 1 : 0;
    Ring<Dead> deliveries;
    while (line.dead.size() > staying && line.released_bytes != 0 && is_over()) {
      if (std::holds_alternative<broker::Delivery>(line.dead.back().event))
        deliveries.push_front(line.dead.pop_back());
      else
        surplus.push_back(count_out(line, line.dead.pop_back()));
    }
    while (!deliveries.empty()) line.dead.push_back(deliveries.pop_front());
    if (line.dead.empty()) lines_.erase(sources[i]);
  }
  sources.erase_if(0, sources.size(), [this](QueueId source) { return !lines_.contains(source); });
  return surplus;
}

void DeadLetterLines::check_invariants() const {
  std::size_t listed = light_.size() + heavy_.size();
  for (const auto& [vhost, slow] : slow_) listed += slow.sources.size();
  for (const auto& [target, sources] : held_) listed += sources.size();
  WARREN_CHECK(listed == lines_.size(), "each line is light, heavy, slow or held");
  WARREN_CHECK(!lines_.empty() || (waiting_.empty() && repeated_.empty()), "only waiting messages are counted");
  WARREN_CHECK(!slow_.empty() || slow_released_.empty(), "only slow lines are counted");
}

}  // namespace warren::shard
