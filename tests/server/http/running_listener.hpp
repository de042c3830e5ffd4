// An HTTP listener with its own thread, and a client that sends it arbitrary bytes.
#pragma once

#include <doctest/doctest.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "manage/http/routes.hpp"
#include "server/http/http_listener.hpp"

namespace warren::server::testing {

// Returns a site that authenticates every client with credentials.
inline std::shared_ptr<const HttpSite> site_of(HttpRequestHandler on_request,
                                               const HttpListenerSettings& settings = {}) {
  const auto admit = [](const HttpCaller&, const auto& request, const HttpResultHandler& answer) {
    request->user = std::make_shared<manage::RequestUser>(access::Principal::of_local_user("anyone"));
    answer({});
  };
  return std::make_shared<const HttpSite>(
      HttpSite{.on_request = std::move(on_request), .on_login = admit, .settings = settings});
}

class RunningListener {
 public:
  explicit RunningListener(HttpRequestHandler on_request, const HttpListenerSettings& settings = {})
      : RunningListener(site_of(std::move(on_request), settings)) {}
  explicit RunningListener(std::shared_ptr<const HttpSite> site) : listener_(context_, std::move(site)) {
    REQUIRE(listener_.open("127.0.0.1", 0) == "");
    thread_ = std::thread([this] { context_.run(); });
  }
  ~RunningListener() {
    boost::asio::post(context_, [this] {
      listener_.close();
      context_.stop();
    });
    thread_.join();
  }

  std::uint16_t port() const { return listener_.port(); }

  // Sends the bytes and returns everything received until the connection closes.
  std::string send_request(std::string_view bytes) const { return exchange(bytes, true); }
  // Like send_request(), but leaves the connection open for writing, so the listener waits for more.
  std::string send_unfinished(std::string_view bytes) const { return exchange(bytes, false); }

 private:
  std::string exchange(std::string_view bytes, bool is_end) const {
    boost::asio::io_context context;
    boost::asio::ip::tcp::socket socket(context);
    socket.connect({boost::asio::ip::make_address("127.0.0.1"), port()});
    boost::system::error_code ignored;
    boost::asio::write(socket, boost::asio::buffer(bytes), ignored);
    if (is_end) socket.shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
    std::string answer;
    boost::asio::read(socket, boost::asio::dynamic_buffer(answer), ignored);
    return answer;
  }

  boost::asio::io_context context_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_guard_{context_.get_executor()};
  HttpListener listener_;
  std::thread thread_;
};

using ApiRequestPtr = std::shared_ptr<manage::ApiRequest>;

// The operation that warrenctl names in the body.
inline std::string operation_of(const manage::ApiRequest& request) {
  return std::string(text_of(request.body, "operation"));
}

// Admits clients with the password "let me in", and responds with the name of the operation.
inline void echo(const HttpCaller& caller, const ApiRequestPtr& request, const HttpResultHandler& answer) {
  const bool known = caller.credentials.password == "let me in" && caller.origin.loopback;
  if (known && request->user == nullptr)
    request->user =
        std::make_shared<manage::RequestUser>(access::Principal::of_local_user("guest"), caller.origin.address);
  answer({known ? HttpAuth::authenticated : HttpAuth::unknown, JsonValue(operation_of(*request))});
}

}  // namespace warren::server::testing
