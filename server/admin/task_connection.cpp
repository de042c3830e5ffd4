#include "server/admin/task_connection.hpp"

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "server/shard_thread.hpp"

namespace warren::server {

namespace asio = boost::asio;
using asio::local::stream_protocol;
using boost::system::error_code;

namespace {

class TaskConnection : public std::enable_shared_from_this<TaskConnection> {
 public:
  using DoneHandler = std::function<void(manage::AmqpTaskResult)>;

  TaskConnection(stream_protocol::socket socket, manage::AmqpTask task, std::string vhost, DoneHandler done)
      : socket_(std::move(socket)),
        timer_(socket_.get_executor()),
        runner_(std::move(task), vhost),
        done_(std::move(done)) {}

  void start(std::chrono::milliseconds timeout) {
    timer_.expires_after(timeout);
    timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error) self->finish(manage::task_timed_out());
    });
    write();
    read();
  }

 private:
  void read() {
    socket_.async_read_some(asio::buffer(input_), [self = shared_from_this()](error_code error, std::size_t bytes) {
      if (self->done_ == nullptr) return;
      if (error) return self->finish();
      self->runner_.client().on_bytes({self->input_.data(), bytes});
      if (self->runner_.finished()) return self->finish();
      self->write();
      self->read();
    });
  }

  void write() {
    if (!writing_.empty() || !runner_.client().has_output()) return;
    writing_ = runner_.client().take_output({});
    const std::string_view bytes = writing_.view();
    asio::async_write(socket_, asio::buffer(bytes.data(), bytes.size()),
                      [self = shared_from_this()](error_code error, std::size_t) {
                        self->writing_.clear();
                        if (!error) self->write();
                      });
  }

  // `why`: the failure of a task that has neither a result nor another failure.
  void finish(manage::AmqpFailure why = {0, "the broker closed the connection"}) {
    if (done_ == nullptr) return;
    runner_.client().fail(std::move(why));
    error_code ignored;
    socket_.close(ignored);
    timer_.cancel();
    std::exchange(done_, nullptr)(runner_.take_result());
  }

  stream_protocol::socket socket_;
  asio::steady_timer timer_;
  ByteBuffer writing_;  // is being sent
  std::array<char, 16 << 10> input_;
  manage::AmqpTaskRunner runner_;
  DoneHandler done_;
};

}  // namespace

void run_task(ShardThread& thread, asio::io_context& context, manage::AmqpTask task, const manage::RequestUser& user,
              std::string vhost, std::function<void(manage::AmqpTaskResult)> done) {
  stream_protocol::socket ours(context);
  stream_protocol::socket theirs(context);
  error_code error;
  asio::local::connect_pair(ours, theirs, error);
  if (error) return done(manage::AmqpFailure{0, "cannot open a connection: " + error.message()});
  const auto handle = theirs.release(error);
  using broker::session::LinkRole;
  const LinkRole role = task.is_migration ? LinkRole::migration : LinkRole::none;
  thread.accept_internal(
      handle,
      {"<internal>", true, user.address(), {}, true, task.queue_owner, role, user.principal(), task.is_health_check});
  const std::chrono::milliseconds timeout(task.timeout_ms);
  std::make_shared<TaskConnection>(std::move(ours), std::move(task), std::move(vhost), std::move(done))->start(timeout);
}

}  // namespace warren::server
