// Runs publishers and consumers in one event loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/perf/client/consumer.hpp"
#include "tools/perf/client/publisher.hpp"
#include "tools/perf/modes/modes.hpp"
#include "tools/perf/modes/report.hpp"

namespace warren::perf {

// Runs one load test through its phases: warm-up, measurement and draining.
class Load {
 public:
  explicit Load(const Plan& plan);
  ~Load();
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  RunResult run();

 private:
  enum class Phase : std::uint8_t { warming_up, measuring, draining, over };

  void watch(AmqpConnection& connection, std::size_t client);
  void update_write_interest(AmqpConnection& connection, std::size_t client);
  bool publish(std::uint64_t now_ns);
  void wait(std::uint64_t now_ns, bool busy);
  void on_events(std::size_t client, std::uint32_t events);
  void advance(std::uint64_t now_ns);
  void end_measuring(std::uint64_t now_ns);
  void drain(std::uint64_t now_ns);
  void print_progress(std::uint64_t now_ns);
  bool all_published() const;
  bool all_arrived() const;
  std::optional<std::uint64_t> expected_deliveries() const;
  std::uint64_t count_lost() const;
  std::uint64_t backlog_room() const;
  void close_connections();

  AmqpConnection& connection_of(std::size_t client);

  const Plan& plan_;
  Topology topology_;
  std::string body_;
  Counters counters_;
  AmqpConnection control_;
  std::vector<std::unique_ptr<Publisher>> publishers_;
  std::vector<std::unique_ptr<PerfConsumer>> consumers_;
  // Whether each client's socket is polled for writability; publishers first, then consumers.
  std::vector<bool> is_write_watched_;
  double declare_s_ = 0;  // the time taken to declare queues, exchange and bindings
  int poll_ = -1;
  std::uint64_t deliveries_per_message_ = 1;

  Phase phase_ = Phase::warming_up;
  Sample from_;
  Sample to_;
  Sample last_printed_;
  std::uint64_t begin_ns_ = 0;
  std::uint64_t progress_ = 0;  // the count of deliveries and confirms when draining last made progress
  std::uint64_t progress_ns_ = 0;
  std::uint64_t last_delivery_ns_ = 0;
  std::uint64_t all_acked_ns_ = 0;  // when the consumers last acked their incomplete batches
  bool drained_ = true;
};

}  // namespace warren::perf
