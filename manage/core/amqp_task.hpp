// A short-lived AMQP connection from the node to itself, for an operation on queues, exchanges or messages. The
// operation thus gets the same checks, effects and errors as a client with the same user. A state machine without I/O.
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

// A method received from the broker, with its message if it carries one.
struct AmqpReply {
  amqp::MethodId id;
  std::string arguments;            // the method's encoded arguments, for amqp::decode()
  broker::MessageRef message = {};  // the message, if the method carries one; its body may be truncated
  std::uint64_t body_bytes = 0;     // the body size before truncation
};

// Why the broker closed the channel or the connection.
using AmqpFailure = shovel::Failure;

// Returns the failure of a task that has not finished within AmqpTask::timeout_ms.
AmqpFailure task_timed_out();

// A sequence of steps, each of which sends methods on one channel. A step is sent once the broker has replied to the
// previous one.
class AmqpTask {
 public:
  // Begins a step that ends after `replies` replies. A returned message does not count as a reply, and the confirms of
  // all publishes in the step count as one.
  AmqpTask& step(std::size_t replies = 1) {
    steps_.push_back({{}, replies});
    return *this;
  }
  // Sends the current step up to `times` times, stopping early if the queue is empty or the replies reach
  // kKeptBytesMax. Requires: the step consists of one basic.get, and times > 0.
  AmqpTask& repeat(std::size_t times) {
    steps_.back().times = times;
    return *this;
  }
  // Adds a method to the current step. Requires: step() has been called.
  template <class M>
  AmqpTask& send(const M& method) {
    ByteBuffer frame;
    amqp::append_method_frame(frame, kChannel, method);
    steps_.back().frames += frame.view();
    return *this;
  }
  // Adds a publish to the current step. Requires: an earlier step contains confirm.select.
  AmqpTask& publish(const amqp::BasicPublish& method, std::string_view properties, std::string_view body);

  struct Step {
    std::string frames;
    std::size_t replies = 1;
    std::size_t times = 1;  // remaining repetitions
    std::size_t publishes = 0;
  };
  std::vector<Step>& steps() { return steps_; }

  static constexpr ChannelNumber kChannel = shovel::kDataChannel;
  static constexpr std::size_t kKeptBytesMax = 64 << 20;

  NodeId queue_owner;  // the node that will own the queues that the task declares; if unset, the queue locator decides
  bool is_health_check = false;  // the task is a health check, so its activity does not decide who wins a split brain
  std::size_t body_bytes_max = SIZE_MAX;  // message bodies in replies are truncated to this size
  // Publishes go to the channel's last declared queue, whatever their routing (LinkRole::migration).
  bool is_migration = false;
  // The time limit for all steps together. Like any client request, a step can wait longer than this for an
  // unresponsive node.
  std::int64_t timeout_ms = 30'000;

 private:
  std::vector<Step> steps_;
};

// All replies in order, including returned messages.
using AmqpReplies = std::vector<AmqpReply>;
using AmqpTaskResult = Result<AmqpReplies, AmqpFailure>;

class AmqpTaskRunner {
 public:
  // The task does not authenticate: the driver assigns the user to the connection.
  AmqpTaskRunner(AmqpTask task, std::string_view vhost);

  // The AMQP client, which consumes the socket's input and produces its output.
  shovel::Client& client() { return client_; }
  // Whether the task has ended, so that the socket can be closed.
  bool finished() const { return client_.failure() != nullptr; }
  // Returns the task's replies, or why it failed. Requires: finished().
  AmqpTaskResult take_result();

 private:
  void on_event(const shovel::Received& event);
  void send_next_step();
  void on_confirm(std::uint64_t tag, bool is_multiple);

  AmqpTask task_;
  const Now now_ = {};  // never advances: the driver enforces the task's time limit
  shovel::Client client_;
  std::size_t next_step_ = 0;
  std::size_t awaited_ = 0;  // the number of replies that the current step still needs
  std::uint64_t published_ = 0;
  std::set<std::uint64_t> unconfirmed_;  // sequence numbers of unconfirmed publishes
  AmqpReplies replies_;
  std::size_t kept_bytes_ = 0;  // total size of the messages in the replies
};

}  // namespace warren::manage
