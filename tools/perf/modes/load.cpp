#include "tools/perf/modes/load.hpp"

#include <fmt/core.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <limits>

#include "tools/perf/modes/clock.hpp"

namespace warren::perf {
namespace {

constexpr std::size_t kControlReadBytes = 64 << 10;
constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint64_t kProgressEvery_ns = 1'000'000'000;
// Longest sleep. Then publishers that had to wait are checked again.
constexpr std::uint64_t kSleepMax_ns = 10'000'000;
// Consumers ack their incomplete batches after this time without a delivery. A partitioned queue may be waiting for
// those acks before it serves another consumer.
constexpr std::uint64_t kAckAfterIdle_ns = 100'000'000;
// If the number of deliveries is unknown, draining ends after this time without progress, unless messages are missing.
constexpr std::uint64_t kDrainIdleTimeout_ns = 1'000'000'000;

// The messages of the client with the fewest, divided by the average: 1 is fair.
template <class Clients>
double least_share(const Clients& clients) {
  std::uint64_t least = kUnlimited;
  std::uint64_t total = 0;
  for (const auto& client : clients) {
    least = std::min(least, client->messages());
    total += client->messages();
  }
  return total == 0 ? 1 : static_cast<double>(least * clients.size()) / static_cast<double>(total);
}

}  // namespace

Load::Load(const Plan& plan)
    : plan_(plan),
      topology_(plan),
      body_(body_pattern(plan.body_bytes)),
      counters_(plan.queues, plan.consumers),
      control_(plan.addresses.front(), {plan.frame_max, kControlReadBytes}),
      is_write_watched_(plan.publishers + plan.consumers) {
  // Without this the system rounds short sleeps up by 50 microseconds, which would count as latency.
  prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0);
  poll_ = epoll_create1(EPOLL_CLOEXEC);
  control_.open_channel(kChannel);
  const std::uint64_t begin_ns = clock_ns();
  if (plan.declare) topology_.declare(control_);
  declare_s_ = seconds_between(begin_ns, clock_ns());
  for (std::size_t i = 0; i < plan.publishers; ++i)
    publishers_.push_back(std::make_unique<Publisher>(plan, topology_, i, counters_));
  for (std::size_t i = 0; i < plan.consumers; ++i)
    consumers_.push_back(std::make_unique<PerfConsumer>(plan, i, body_, counters_));
  if (const auto queues = topology_.queues_of(0)) deliveries_per_message_ = std::max<std::uint64_t>(1, queues->size());
}

Load::~Load() { ::close(poll_); }

AmqpConnection& Load::connection_of(std::size_t client) {
  return client < publishers_.size() ? publishers_[client]->connection()
                                     : consumers_[client - publishers_.size()]->connection();
}

void Load::watch(AmqpConnection& connection, std::size_t client) {
  epoll_event event{.events = EPOLLIN, .data = {.u64 = client}};
  epoll_ctl(poll_, EPOLL_CTL_ADD, connection.socket(), &event);
}

void Load::update_write_interest(AmqpConnection& connection, std::size_t client) {
  if (connection.full() == is_write_watched_[client]) return;
  is_write_watched_[client] = connection.full();
  epoll_event event{.events = connection.full() ? EPOLLIN | EPOLLOUT : EPOLLIN, .data = {.u64 = client}};
  epoll_ctl(poll_, EPOLL_CTL_MOD, connection.socket(), &event);
}

RunResult Load::run() {
  begin_ns_ = progress_ns_ = last_delivery_ns_ = clock_ns();
  last_printed_ = from_ = take_sample(plan_, counters_, begin_ns_);
  for (auto& consumer : consumers_) {
    consumer->start(topology_);
    consumer->read(clock_ns());
  }
  for (std::size_t client = 0; client < is_write_watched_.size(); ++client) watch(connection_of(client), client);
  begin_ns_ = clock_ns();
  for (auto& publisher : publishers_) publisher->start(begin_ns_);
  while (phase_ != Phase::over) {
    const std::uint64_t now_ns = clock_ns();
    advance(now_ns);
    wait(now_ns, publish(now_ns));
  }
  const std::uint64_t lost = count_lost();
  const IntegrityCounts& found = counters_.integrity.counts();
  const bool intact =
      (lost == 0 || plan_.allow_loss) && found.repeated == 0 && found.reordered == 0 && found.corrupted == 0;
  RunResult outcome{load_report(plan_, counters_, from_, to_, lost, drained_), intact};
  outcome.result["declare_s"] = rounded(declare_s_, 3);
  outcome.result["least_publisher_share"] = rounded(least_share(publishers_), 2);
  outcome.result["least_consumer_share"] = rounded(least_share(consumers_), 2);
  close_connections();
  return outcome;
}

std::uint64_t Load::backlog_room() const {
  if (plan_.backlog == 0) return kUnlimited;
  const std::uint64_t wanted = (counters_.published - counters_.returned) * deliveries_per_message_;
  const std::uint64_t waiting = wanted - std::min(wanted, counters_.delivered);
  return waiting >= plan_.backlog ? 0
                                  : (plan_.backlog - waiting + deliveries_per_message_ - 1) / deliveries_per_message_;
}

bool Load::publish(std::uint64_t now_ns) {
  bool busy = false;
  for (std::size_t i = 0; i < publishers_.size(); ++i) {
    busy |= publishers_[i]->publish(now_ns, backlog_room());
    update_write_interest(publishers_[i]->connection(), i);
  }
  return busy;
}

void Load::wait(std::uint64_t now_ns, bool busy) {
  constexpr int kEvents = 64;
  std::uint64_t sleep_ns = busy ? 0 : kSleepMax_ns;
  // A message that is already due waits for an event, not for the time.
  for (const auto& publisher : publishers_)
    if (const std::uint64_t due = publisher->due_ns(); due > now_ns) sleep_ns = std::min(sleep_ns, due - now_ns);
  const timespec timeout{0, static_cast<long>(sleep_ns)};
  std::array<epoll_event, kEvents> events;
  const int count = epoll_pwait2(poll_, events.data(), kEvents, &timeout, nullptr);
  for (int i = 0; i < count; ++i)
    on_events(events[static_cast<std::size_t>(i)].data.u64, events[static_cast<std::size_t>(i)].events);
}

void Load::on_events(std::size_t client, std::uint32_t events) {
  AmqpConnection& connection = connection_of(client);
  const bool publishes = client < publishers_.size();
  if ((events & EPOLLOUT) != 0) {
    connection.writable();
    if (!publishes) connection.flush();
  }
  if ((events & ~EPOLLOUT) != 0 && connection.receive()) {
    const std::uint64_t now_ns = clock_ns();
    if (publishes) {
      publishers_[client]->read(now_ns);
    } else {
      const std::uint64_t before = counters_.delivered;
      consumers_[client - publishers_.size()]->read(now_ns);
      if (counters_.delivered != before) last_delivery_ns_ = now_ns;
    }
  }
  update_write_interest(connection, client);
}

// ---- phases ----

void Load::advance(std::uint64_t now_ns) {
  if (phase_ == Phase::warming_up && now_ns >= begin_ns_ + as_ns(plan_.warmup_s)) {
    phase_ = Phase::measuring;
    counters_.measuring = true;
    from_ = take_sample(plan_, counters_, now_ns);
  }
  if (now_ns - last_printed_.at_ns >= kProgressEvery_ns) print_progress(now_ns);
  if (now_ns > last_delivery_ns_ + kAckAfterIdle_ns && all_acked_ns_ < last_delivery_ns_) {
    for (auto& consumer : consumers_) consumer->finish();
    all_acked_ns_ = now_ns;
  }
  if (phase_ == Phase::measuring) {
    const bool done = plan_.count != 0 ? all_published() : now_ns >= from_.at_ns + as_ns(plan_.duration_s);
    if (done) end_measuring(now_ns);
  }
  if (phase_ == Phase::draining) drain(now_ns);
}

bool Load::all_published() const {
  // Without publishers, `count` is the number of deliveries.
  if (publishers_.empty()) return counters_.delivered >= plan_.count;
  return std::all_of(publishers_.begin(), publishers_.end(), [](const auto& one) { return one->finished(); });
}

void Load::end_measuring(std::uint64_t now_ns) {
  phase_ = Phase::draining;
  to_ = take_sample(plan_, counters_, now_ns);
  // A counted run is measured to its last message.
  if (plan_.count == 0) counters_.measuring = false;
  for (auto& publisher : publishers_) publisher->stop();
  progress_ns_ = now_ns;
}

std::optional<std::uint64_t> Load::expected_deliveries() const {
  std::uint64_t expected = 0;
  for (const auto& publisher : publishers_)
    for (const Publisher::ExpectedMessages& due : publisher->expected_messages()) {
      const auto queues = topology_.queues_of(due.key);
      if (!queues) return {};
      expected += due.messages * queues->size();
    }
  return expected;
}

bool Load::all_arrived() const {
  if (consumers_.empty() || publishers_.empty()) return true;
  // Compares totals only; count_lost() checks each message.
  if (const auto expected = expected_deliveries()) return counters_.delivered >= *expected;
  return false;
}

void Load::drain(std::uint64_t now_ns) {
  const std::uint64_t progress = counters_.delivered + counters_.confirmed + counters_.nacked + counters_.returned;
  const bool answered =
      std::all_of(publishers_.begin(), publishers_.end(), [](const auto& one) { return one->idle(); });
  if (progress != progress_) {
    progress_ = progress;
    progress_ns_ = now_ns;
  }
  // A broker that only pauses must not be accused of a loss.
  const bool is_idle = answered && now_ns - progress_ns_ > kDrainIdleTimeout_ns && !expected_deliveries() &&
                       (plan_.allow_loss || count_lost() == 0);
  const bool stuck = now_ns - progress_ns_ > as_ns(plan_.drain_s);
  if (!(answered && all_arrived()) && !is_idle && !stuck) return;
  drained_ = !stuck;
  if (plan_.count != 0)
    to_ = take_sample(plan_, counters_, consumers_.empty() ? now_ns : std::max(last_delivery_ns_, to_.at_ns));
  phase_ = Phase::over;
}

std::uint64_t Load::count_lost() const {
  if (!plan_.check || consumers_.empty() || plan_.body_bytes < kMarkerBytes) return 0;
  std::uint64_t lost = 0;
  for (const auto& publisher : publishers_)
    for (const Publisher::ExpectedMessages& due : publisher->expected_messages()) {
      const auto queues = topology_.queues_of(due.key);
      if (queues)
        lost += counters_.integrity.lost(due.stream, due.messages, std::span<const std::size_t>(*queues));
      else
        lost += counters_.integrity.lost(due.stream, due.messages, {});
    }
  return lost;
}

void Load::print_progress(std::uint64_t now_ns) {
  const Sample now = take_sample(plan_, counters_, now_ns);
  const double seconds = seconds_between(last_printed_.at_ns, now_ns);
  const auto rate = [&](std::uint64_t before, std::uint64_t after) {
    return static_cast<double>(after - before) / seconds;
  };
  if (!plan_.quiet)
    fmt::print(stderr, "{:4.0f} s  published {:9.0f}/s  confirmed {:9.0f}/s  delivered {:9.0f}/s{}\n",
               seconds_between(begin_ns_, now_ns), rate(last_printed_.published, now.published),
               rate(last_printed_.confirmed, now.confirmed), rate(last_printed_.delivered, now.delivered),
               phase_ == Phase::warming_up ? "  (warming up)"
               : phase_ == Phase::draining ? "  (draining)"
                                           : "");
  last_printed_ = now;
}

void Load::close_connections() {
  for (auto& publisher : publishers_) publisher->connection().close();
  for (auto& consumer : consumers_) {
    consumer->finish();
    consumer->connection().close();
  }
  if (plan_.declare && !plan_.keep) topology_.remove(control_);
  control_.close();
}

RunResult run_load(const Plan& plan) { return Load(plan).run(); }

}  // namespace warren::perf
