// Both ends of a TCP connection over the loopback interface.
#pragma once

#include <doctest/doctest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "server/transport/byte_stream.hpp"

namespace warren::server::testing {

struct SocketPair {
  explicit SocketPair(boost::asio::io_context& io) : connecting(io), accepting(io) {
    using boost::asio::ip::tcp;
    tcp::acceptor acceptor(io, {boost::asio::ip::address_v4::loopback(), 0});
    connecting.connect(acceptor.local_endpoint());
    acceptor.accept(accepting);
  }
  boost::asio::ip::tcp::socket connecting;
  boost::asio::ip::tcp::socket accepting;
};

// Runs until the condition is true. Returns false on timeout.
template <class Condition>
bool run_until(boost::asio::io_context& io, const Condition& condition) {
  for (const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20); !condition();) {
    if (std::chrono::steady_clock::now() > end) return false;
    io.restart();
    io.run_one_for(std::chrono::milliseconds(1));
  }
  return true;
}

// A user of a stream: writes `unsent`, and reads into `received` until the stream fails.
struct StreamUser {
  explicit StreamUser(ByteStream its_stream) : stream(std::move(its_stream)) {}

  // Writes and reads as much as is possible now.
  void exchange() {
    boost::system::error_code blocked;
    while (!unsent.empty() && !blocked) {
      WriteBuffers buffers;
      buffers.add(unsent.data(), unsent.size());
      unsent.erase(0, stream.write_some(buffers, blocked));
    }
    char piece[10'000];
    while (!error) {
      const std::size_t bytes = stream.read_some(boost::asio::buffer(piece), error);
      received.append(piece, bytes);
      if (error == boost::asio::error::would_block) return error.clear();
    }
  }

  ByteStream stream;
  std::string unsent;
  std::string received;
  boost::system::error_code error;
};

}  // namespace warren::server::testing
