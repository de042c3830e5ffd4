// A work queue that loses no task when a node or a worker fails. It uses librabbitmq (Debian: librabbitmq-dev).
//
//   make
//   ./work-queue work            # processes tasks until Ctrl-C; start as many workers as you like
//   seq 100 | ./work-queue send  # sends each line as a task
//
// AMQP_URLS is a comma-separated list of node URLs. It defaults to the cluster that `tools/run --nodes 3` starts.

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/tcp_socket.h>
#else  // before version 0.12
#include <amqp.h>
#include <amqp_tcp_socket.h>
#endif

#include <chrono>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>

using namespace std::chrono_literals;
using Connection = amqp_connection_state_t;

constexpr amqp_channel_t kChannel = 1;
constexpr int kHeartbeatSeconds = 10;  // detects a node that fails without closing the connection
const amqp_bytes_t kQueue = amqp_cstring_bytes("tasks");

struct BrokerError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

void check(int status) {
  if (status != AMQP_STATUS_OK) throw BrokerError(amqp_error_string2(status));
}

void check(const amqp_rpc_reply_t& reply) {
  if (reply.reply_type == AMQP_RESPONSE_NORMAL) return;
  if (reply.reply_type != AMQP_RESPONSE_SERVER_EXCEPTION) throw BrokerError(amqp_error_string2(reply.library_error));
  const amqp_bytes_t reason = reply.reply.id == AMQP_CHANNEL_CLOSE_METHOD
                                  ? static_cast<amqp_channel_close_t*>(reply.reply.decoded)->reply_text
                                  : static_cast<amqp_connection_close_t*>(reply.reply.decoded)->reply_text;
  throw BrokerError(std::string(static_cast<char*>(reason.bytes), reason.len));
}

void open_channel(Connection connection, std::string url) {
  amqp_connection_info node;
  amqp_default_connection_info(&node);
  check(amqp_parse_url(url.data(), &node));
  timeval timeout{.tv_sec = 5, .tv_usec = 0};
  check(amqp_socket_open_noblock(amqp_tcp_socket_new(connection), node.host, node.port, &timeout));
  // Without this capability, the broker does not report that it has cancelled a consumer.
  amqp_table_entry_t cancels{amqp_cstring_bytes("consumer_cancel_notify"),
                             {AMQP_FIELD_KIND_BOOLEAN, {.boolean = true}}};
  amqp_table_entry_t capabilities{amqp_cstring_bytes("capabilities"),
                                  {AMQP_FIELD_KIND_TABLE, {.table = {1, &cancels}}}};
  const amqp_table_t properties{1, &capabilities};
  check(amqp_login_with_properties(connection, node.vhost, 0, AMQP_DEFAULT_FRAME_SIZE, kHeartbeatSeconds, &properties,
                                   AMQP_SASL_METHOD_PLAIN, node.user, node.password));
  amqp_channel_open(connection, kChannel);
  check(amqp_get_rpc_reply(connection));
}

void declare_queue(Connection connection) {
  amqp_table_entry_t type{amqp_cstring_bytes("x-queue-type"),
                          {AMQP_FIELD_KIND_UTF8, {.bytes = amqp_cstring_bytes("quorum")}}};
  amqp_queue_declare(connection, kChannel, kQueue, false, /*durable=*/true, false, false, amqp_table_t{1, &type});
  check(amqp_get_rpc_reply(connection));
}

// Calls the action on each node in turn, until it returns without an error.
void with_failover(const std::function<void(Connection)>& action) {
  const char* list = std::getenv("AMQP_URLS");
  while (true) {
    std::istringstream urls(list ? list : "amqp://localhost:5672,amqp://localhost:5673,amqp://localhost:5674");
    for (std::string url; std::getline(urls, url, ',');) {
      try {
        const std::shared_ptr<amqp_connection_state_t_> connection(amqp_new_connection(), amqp_destroy_connection);
        open_channel(connection.get(), url);
        declare_queue(connection.get());
        action(connection.get());
        amqp_connection_close(connection.get(), AMQP_REPLY_SUCCESS);
        return;
      } catch (const BrokerError& error) {
        std::cerr << error.what() << "; trying the next node\n";
        std::this_thread::sleep_for(1s);
      }
    }
  }
}

// Returns when the queue has confirmed the task.
void publish(Connection connection, std::string& task) {
  amqp_basic_properties_t properties{};
  properties._flags = AMQP_BASIC_DELIVERY_MODE_FLAG;
  properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
  check(amqp_basic_publish(connection, kChannel, amqp_empty_bytes, kQueue, /*mandatory=*/true, false, &properties,
                           amqp_bytes_t{task.size(), task.data()}));
  // Any other response is a failure: a nack, a returned message, or a closed channel.
  amqp_method_t answer;
  check(amqp_simple_wait_method(connection, kChannel, AMQP_BASIC_ACK_METHOD, &answer));
  amqp_maybe_release_buffers(connection);
}

void send_lines() {
  std::string task;
  std::getline(std::cin, task);
  with_failover([&task](Connection connection) {
    amqp_confirm_select(connection, kChannel);
    check(amqp_get_rpc_reply(connection));
    for (; std::cin; std::getline(std::cin, task)) {
      publish(connection, task);  // after an error, the task is resent on the next connection
      std::cout << "sent " << task << std::endl;
    }
  });
}

// Your work goes here. A task can be delivered twice after a failure, so the work must be idempotent.
void perform(const std::string& task) {
  std::this_thread::sleep_for(20ms);
  std::cout << "done " << task << std::endl;
}

void consume(Connection connection) {
  amqp_basic_qos(connection, kChannel, 0, /*prefetch_count=*/10, false);
  check(amqp_get_rpc_reply(connection));
  amqp_basic_consume(connection, kChannel, kQueue, amqp_empty_bytes, false, /*no_ack=*/false, false, amqp_empty_table);
  check(amqp_get_rpc_reply(connection));
  while (true) {
    amqp_maybe_release_buffers(connection);
    amqp_envelope_t delivery;
    check(amqp_consume_message(connection, &delivery, nullptr, 0));  // fails for anything but a delivery
    const std::string task(static_cast<char*>(delivery.message.body.bytes), delivery.message.body.len);
    const auto tag = delivery.delivery_tag;
    amqp_destroy_envelope(&delivery);
    perform(task);
    check(amqp_basic_ack(connection, kChannel, tag, false));  // ack only after the work is done
  }
}

int main(int argc, char** argv) {
  const std::string command = argc == 2 ? argv[1] : "";
  if (command == "send") {
    send_lines();
  } else if (command == "work") {
    with_failover(consume);
  } else {
    std::cerr << "usage: work-queue send|work\n";
    return 1;
  }
}
