// Resolves host names on separate threads. A name server that does not answer for seconds must delay neither lookups of
// other hosts nor the exit of the process.
//
// Each vhost has its own lookup queue, and so does the node. One vhost's lookups therefore never delay another vhost's,
// or those for the node's peers.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace warren::server {

class Lookup : public std::enable_shared_from_this<Lookup> {
 public:
  using Results = boost::asio::ip::tcp::resolver::results_type;
  // Receives the result of the lookup. Called once, on the executor, and never after cancel().
  using LookupHandler = std::function<void(boost::system::error_code, const Results&)>;

  // Starts a lookup. `vhost`: the vhost whose user named the host; empty for the node's own lookups. Requires: the
  // caller keeps the returned object, and calls cancel() before dropping it or before the executor's context ends.
  static std::shared_ptr<Lookup> start(boost::asio::any_io_executor executor, const std::string& host,
                                       std::uint16_t port, LookupHandler outcome, const std::string& vhost = {});
  void cancel();

  Lookup(boost::asio::any_io_executor executor, LookupHandler outcome)
      : executor_(std::move(executor)), handler_(std::move(outcome)) {}

 private:
  class Lines;

  void on_resolved(boost::system::error_code error, Results results);

  std::mutex mutex_;
  std::optional<boost::asio::any_io_executor> executor_;  // runs the handler; nullopt once cancelled
  LookupHandler handler_;                                 // used only on the executor's thread
};

}  // namespace warren::server
