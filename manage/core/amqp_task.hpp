// A short AMQP connection from the node to itself, for an operation on queues, exchanges or messages. So the operation
// has the checks, effects and errors that a client of its user would get. A state machine without I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <set>
#include "amqp/codec.hpp"
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "shovel/client.hpp"

namespace warren::manage {

// A method of the broker, perhaps with a message.
struct AmqpReply {
  amqp::MethodId id;
  std::string arguments;            // decode with amqp::decode()
  broker::MessageRef message = {};  // its body may be cut
  std::uint64_t body_bytes = 0;     // before that
};

// Why the broker closed the channel or the connection.
using AmqpFailure = shovel::Failure;

// Returns the failure of a task that has not finished within AmqpTask::timeout_ms.
AmqpFailure task_timed_out();

// Methods on one channel, in steps: the next step is sent when the broker has replied to the last one.
class AmqpTask {
 public:
  // Begins a step that ends after this number of replies. A returned message is no reply, and the confirms of all
  // publishes of the step count as one.
  AmqpTask& step(std::size_t replies = 1) {
    steps_.push_back({{}, replies});
    return *this;
  }
  // Sends the step this many times in all, unless the queue is empty or the replies have kKeptBytesMax
  // before. Requires: a step with one basic.get, and times > 0.
  AmqpTask& repeat(std::size_t times) {
    steps_.back().times = times;
    return *this;
  }
  // Requires: a step.
  template <class M>
  AmqpTask& send(const M& method) {
    ByteBuffer frame;
    amqp::append_method_frame(frame, kChannel, method);
    steps_.back().frames += frame.view();
    return *this;
  }
  // Requires: a step, after one with confirm.select.
  AmqpTask& publish(const amqp::BasicPublish& method, std::string_view properties, std::string_view body);

  struct Step {
    std::string frames;
    std::size_t replies = 1;
    std::size_t times = 1;  // left
    std::size_t publishes = 0;
  };
  std::vector<Step>& steps() { return steps_; }

  static constexpr ChannelNumber kChannel = shovel::kDataChannel;
  static constexpr std::size_t kKeptBytesMax = 64 << 20;

  NodeId queue_owner;                     // of the queues that it declares; none: their locator decides
  bool is_health_check = false;           // see broker::session::SessionState::is_user
  std::size_t body_bytes_max = SIZE_MAX;  // that a reply keeps
  bool is_migration = false;              // it publishes like broker::session::LinkRole::migration
  // For all steps. They wait for a silent node like the requests of any client, and that can take longer.
  std::int64_t timeout_ms = 30'000;

 private:
  std::vector<Step> steps_;
};

// All replies in order, also returned messages.
using AmqpReplies = std::vector<AmqpReply>;
using AmqpTaskResult = Result<AmqpReplies, AmqpFailure>;

class AmqpTaskRunner {
 public:
  // The driver gives the connection its user.
  AmqpTaskRunner(AmqpTask task, std::string_view vhost);

  // Takes the input of the socket, and has its output.
  shovel::Client& client() { return client_; }
  // Then the socket can be closed.
  bool finished() const { return client_.failure() != nullptr; }
  // Requires: finished().
  AmqpTaskResult take_result();

 private:
  void on_event(const shovel::Received& event);
  void send_next_step();
  void on_confirm(std::uint64_t tag, bool is_multiple);

  AmqpTask task_;
  const Now now_ = {};  // the driver limits the time of the whole task
  shovel::Client client_;
  std::size_t next_step_ = 0;
  std::size_t awaited_ = 0;  // replies that the current step still needs
  std::uint64_t published_ = 0;
  std::set<std::uint64_t> unconfirmed_;  // the numbers of publishes
  AmqpReplies replies_;
  std::size_t kept_bytes_ = 0;  // of their messages
};

}  // namespace warren::manage
