// Measures the memory and the creation rate of many idle connections or queues.
#include <fmt/core.h>

#include <chrono>
#include <memory>
#include <thread>
#include <vector>

#include "tools/perf/client/amqp_connection.hpp"
#include "tools/perf/modes/clock.hpp"
#include "tools/perf/modes/modes.hpp"
#include "tools/perf/modes/report.hpp"
#include "tools/perf/process.hpp"

namespace warren::perf {
namespace {

constexpr std::size_t kDeclareReadBytes = 16 << 10;
constexpr std::size_t kIdleReadBytes = 2 << 10;
// Requests in flight.
constexpr std::size_t kInFlightMax = 100;

void sleep_for(double seconds) { std::this_thread::sleep_for(std::chrono::duration<double>(seconds)); }

// Reports the broker's memory per connection or queue.
void add_memory(JsonMap& object, const Plan& plan, const ProcessUse& before, const ProcessUse& after,
                std::size_t things) {
  constexpr double kKilobyte = 1 << 10;
  if (plan.pid == 0) return;
  const double grown = static_cast<double>(after.resident_bytes) - static_cast<double>(before.resident_bytes);
  object["resident_kb_each"] = rounded(grown / kKilobyte / static_cast<double>(things), 2);
  object["broker_resident_mb"] = rounded(static_cast<double>(after.resident_bytes) / kKilobyte / kKilobyte, 1);
}

// Sends `count` requests, several at a time, and waits for all responses. Returns requests per second.
template <class Response, class Request>
double pipeline(AmqpConnection& connection, std::size_t count, Request request) {
  const std::uint64_t begin_ns = clock_ns();
  std::size_t answered = 0;
  for (std::size_t i = 0; i < count; ++i) {
    request(i);
    for (; i - answered >= kInFlightMax; ++answered) connection.await<Response>(kChannel);
  }
  for (; answered < count; ++answered) connection.await<Response>(kChannel);
  return static_cast<double>(count) / seconds_between(begin_ns, clock_ns());
}

}  // namespace

RunResult run_idle_connections(const Plan& plan) {
  const ProcessUse before = use_of(plan.pid);
  const std::uint64_t begin_ns = clock_ns();
  std::vector<std::unique_ptr<AmqpConnection>> links;
  for (std::size_t i = 0; i < plan.idle_connections; ++i) {
    const Address& to = plan.addresses[i % plan.addresses.size()];
    links.push_back(std::make_unique<AmqpConnection>(to, ConnectionOptions{plan.frame_max, kIdleReadBytes}));
    links.back()->open_channel(kChannel);
  }
  const double seconds = seconds_between(begin_ns, clock_ns());
  sleep_for(plan.duration_s);
  RunResult outcome;
  outcome.result["mode"] = "idle-connections";
  outcome.result["label"] = plan.label;
  outcome.result["connections"] = links.size();
  outcome.result["connects_per_s"] = std::llround(static_cast<double>(links.size()) / seconds);
  add_memory(outcome.result, plan, before, use_of(plan.pid), links.size());
  for (auto& link : links) link->close();
  return outcome;
}

RunResult run_declare_queues(const Plan& plan) {
  AmqpConnection connection(plan.addresses.front(), {plan.frame_max, kDeclareReadBytes});
  connection.open_channel(kChannel);
  const auto name = [&](std::size_t i) { return fmt::format("{}.declared.{}", plan.prefix, i); };
  const ProcessUse before = use_of(plan.pid);
  const double declares_per_s = pipeline<amqp::QueueDeclareOk>(connection, plan.declared_queues, [&](std::size_t i) {
    const std::string queue = name(i);
    amqp::append_method_frame(
        connection.out(), kChannel,
        amqp::QueueDeclare{
            .queue = queue, .durable = plan.durable, .exclusive = plan.exclusive, .arguments = plan.queue_arguments});
  });
  sleep_for(plan.duration_s);
  RunResult outcome;
  outcome.result["mode"] = "declare-queues";
  outcome.result["label"] = plan.label;
  outcome.result["queues"] = plan.declared_queues;
  outcome.result["declares_per_s"] = std::llround(declares_per_s);
  add_memory(outcome.result, plan, before, use_of(plan.pid), plan.declared_queues);
  if (!plan.keep) {
    const double deletes_per_s = pipeline<amqp::QueueDeleteOk>(connection, plan.declared_queues, [&](std::size_t i) {
      const std::string queue = name(i);
      amqp::append_method_frame(connection.out(), kChannel, amqp::QueueDelete{.queue = queue});
    });
    outcome.result["deletes_per_s"] = std::llround(deletes_per_s);
  }
  connection.close();
  return outcome;
}

}  // namespace warren::perf
