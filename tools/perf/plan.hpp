// The plan of a run, as given on the command line.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "amqp/table.hpp"
#include "base/limits.hpp"
#include "base/result.hpp"
#include "tools/perf/address.hpp"

namespace warren::perf {

enum class Mode : std::uint8_t {
  load,
  churn_connections,
  churn_channels,
  churn_queues,
  idle_connections,
  declare_queues
};

struct Plan {
  Mode mode = Mode::load;

  std::vector<Address> addresses;          // the brokers over which connections are spread; never empty
  std::vector<Address> publish_addresses;  // the brokers to which publishers connect; never empty
  std::uint32_t frame_max = limits::kFrameBytesMaxDefault;

  std::size_t publishers = 1;
  std::size_t consumers = 1;
  std::size_t queues = 1;
  std::string prefix = "warren-perf";
  std::string exchange;                // the exchange type; empty for the default exchange
  std::size_t bindings = 0;            // the number of bindings; 0 means one per queue
  std::vector<std::string> bind_keys;  // binding keys to use instead of generated ones
  std::vector<std::string> keys;       // routing keys to use instead of generated ones
  amqp::Table queue_arguments;
  bool durable = false;
  bool auto_delete = false;
  bool exclusive = false;
  bool declare = true;
  bool keep = false;

  std::size_t body_bytes = 16;
  bool persistent = false;
  bool has_message_ids = false;
  bool mandatory = false;
  std::uint64_t confirms = 0;  // the limit on unconfirmed publishes per publisher; 0 disables confirms
  std::uint64_t rate = 0;      // messages per second for all publishers together; 0 for no limit
  std::uint64_t backlog = 0;   // the limit on undelivered publishes; 0 for none

  std::uint64_t ack_every = 0;  // ack after this many deliveries; 0 for automatic acks
  std::uint16_t prefetch = 0;
  amqp::Table consumer_arguments;
  bool check = true;
  bool allow_loss = false;

  std::uint64_t count = 0;  // the number of messages; if 0, duration_s ends the run
  double duration_s = 5;
  double warmup_s = 1;
  double drain_s = 10;
  std::size_t workers = 4;  // the number of workers in the churn modes
  std::size_t idle_connections = 0;
  std::size_t declared_queues = 0;
  int pid = 0;
  std::string label;
  bool quiet = false;
};

// Parses command-line arguments, without the program's name. The error is a message for the user.
Result<Plan, std::string> read_plan(const std::vector<std::string>& arguments);

// Returns the text of --help.
std::string usage();

}  // namespace warren::perf
