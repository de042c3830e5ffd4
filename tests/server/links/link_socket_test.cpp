#include "server/links/link_socket.hpp"

#include <doctest/doctest.h>

namespace warren::server {
namespace {

struct LinkSocketFixture : LinkSocket::Owner {
  LinkSocketFixture() { socket->connect({.host = "127.0.0.1", .port = acceptor.local_endpoint().port()}, "/"); }
  void on_bytes(shovel::SocketId, std::string_view) override {}
  void on_written(shovel::SocketId, ByteBuffer buffer) override {
    events += buffer.view();
    acceptor.close();
  }
  void on_closed(shovel::SocketId, std::string) override { events += " closed"; }

  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor acceptor{context, {boost::asio::ip::address_v4::loopback(), 0}};
  std::shared_ptr<LinkSocket> socket = std::make_shared<LinkSocket>(context, 1, *this);
  std::string events;
};

}  // namespace

TEST_CASE_FIXTURE(LinkSocketFixture, "the output of a link waits for the connection, whose end is reported") {
  ByteBuffer bytes;
  bytes.append("sent");
  socket->write(std::move(bytes));
  CHECK(events.empty());
  context.run_for(std::chrono::seconds(10));
  CHECK(events == "sent closed");
}

TEST_CASE_FIXTURE(LinkSocketFixture, "a closed socket of a link reports nothing") {
  socket->fail("late");
  socket->close();
  context.run_for(std::chrono::seconds(10));
  CHECK(events.empty());
}

}  // namespace warren::server
