#include "server/auth/http_client.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <chrono>
#include <utility>

#include "base/text/url.hpp"
#include "manage/http/http_format.hpp"
#include "manage/protocol/limits.hpp"
#include "server/auth/backend_driver.hpp"
#include "server/clocks.hpp"
#include "server/http/http_stream.hpp"
#include "server/transport/lookup.hpp"

namespace warren::server {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

// One request and its response.
class HttpClient::Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(HttpClient& client, const Secret& url_text, const std::optional<Secret>& form, ResponseHandler done,
           std::string_view page_origin)
      : client_(client), timer_(client.context_), socket_(client.context_), done_(std::move(done)) {
    const Url url = *parse_url(url_text.reveal());
    has_tls_ = url.scheme == "https";
    host_ = url.host;
    port_ = url.port.value_or(has_tls_ ? 443 : 80);
    origin_ = fmt::format("{}://{}", url.scheme, url.address);
    request_.method(form ? http::verb::post : http::verb::get);
    request_.target(auth::with_query(url.path.empty() ? "/" : url.path, url.query.value_or("")));
    request_.set(http::field::host, url.address);
    request_.set(http::field::user_agent, "Warren/" WARREN_VERSION);
    if (url.user)
      request_.set(http::field::authorization,
                   manage::encode_basic_credentials({*url.user, url.password.value_or("")}));
    if (!page_origin.empty()) request_.set(http::field::origin, page_origin);
    if (!form) return;
    request_.set(http::field::content_type, "application/x-www-form-urlencoded");
    request_.body() = form->reveal();
    request_.prepare_payload();
  }

  void start() {
    stream_ = client_.take_idle(origin_);
    is_reused_ = stream_ != nullptr;
    is_reused_ ? write() : resolve();
  }

  // Ends all operations without a call of the handler.
  void cancel() {
    done_ = nullptr;
    if (lookup_) lookup_->cancel();
    timer_.cancel();
    error_code ignored;
    socket_.close(ignored);
    if (stream_) stream_->bytes().close();
  }

 private:
  // Returns a handler that calls the method after a success, unless the exchange has ended.
  auto then(void (Exchange::*next)()) {
    return [self = shared_from_this(), next](error_code error, const auto&) {
      if (self->done_ != nullptr) error ? self->on_error(error) : (*self.*next)();
    };
  }

  void expire_after(Instant limit_ms) {
    limit_ms = std::min(limit_ms, started_at_ + client_.limits_.timeout_ms - read_instant());
    timer_.expires_after(std::chrono::milliseconds(limit_ms));
    timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error)
        self->fail(fmt::format("no {} after {} ms", self->stream_ ? "response" : "connection",
                               read_instant() - self->started_at_));
    });
  }

  void resolve() {
    expire_after(client_.limits_.connection_timeout_ms);
    const auto on_resolved = [self = shared_from_this()](error_code error, const Lookup::Results& addresses) {
      if (error) return self->fail(error.message());
      asio::async_connect(self->socket_, addresses, self->then(&Exchange::on_connected));
    };
    lookup_ = Lookup::start(socket_.get_executor(), host_, port_, on_resolved, kBackendLookups);
  }

  void on_connected() {
    std::unique_ptr<TlsSession> tls = has_tls_ ? client_.tls_.begin_session(socket_.native_handle(), host_) : nullptr;
    if (has_tls_ && tls == nullptr) return fail("the host name is invalid");
    stream_ = std::make_unique<HttpStream>(ByteStream(std::move(socket_), std::move(tls)));
    write();
  }

  void write() {
    expire_after(client_.limits_.timeout_ms);
    parser_.emplace();
    http::async_write(*stream_, request_, then(&Exchange::read));
  }

  void read() {
    constexpr std::uint32_t kHeaderBytesMax = 32 << 10;
    parser_->header_limit(kHeaderBytesMax);
    parser_->body_limit(client_.limits_.body_bytes);
    // Also bounds the framing of chunks, and their trailer.
    stream_->begin_header(kHeaderBytesMax + 2 * client_.limits_.body_bytes);
    http::async_read(*stream_, input_, *parser_, then(&Exchange::on_response));
  }

  void on_response() {
    http::response<http::string_body> response = parser_->release();
    // RFC 9110, 15.2. The timeout bounds a series of interim responses.
    if (http::to_status_class(response.result_int()) == http::status_class::informational) {
      is_reused_ = false;
      parser_.emplace();
      return read();
    }
    // Bytes behind the response would be taken for the next request's.
    if (response.keep_alive() && input_.size() == 0) client_.keep_idle(origin_, std::move(stream_));
    finish(Response{response.result_int(), std::move(response.body())});
  }

  void on_error(error_code error) {
    // The server may have closed the connection while it was idle.
    if (std::exchange(is_reused_, false) && !parser_->got_some()) {
      stream_.reset();
      return resolve();
    }
    const TlsSession* tls = stream_ ? stream_->bytes().tls() : nullptr;
    fail(tls != nullptr && !tls->failure().empty() ? tls->failure() : error.message());
  }

  void fail(std::string_view why) { finish(fmt::format("{}: {}", origin_, why)); }

  void finish(Result<Response, std::string> result) {
    const ResponseHandler done = std::move(done_);
    cancel();
    client_.running_.erase(shared_from_this());
    if (done != nullptr) done(std::move(result));
  }

  HttpClient& client_;
  const Instant started_at_ = read_instant();
  bool has_tls_ = false;
  std::string host_;
  std::uint16_t port_ = 0;
  std::string origin_;
  http::request<http::string_body> request_;
  asio::steady_timer timer_;
  std::shared_ptr<Lookup> lookup_;
  asio::ip::tcp::socket socket_;        // while it connects
  std::unique_ptr<HttpStream> stream_;  // afterwards
  bool is_reused_ = false;
  boost::beast::flat_buffer input_{manage::limits::kUnparsedHttpBytesMax};
  std::optional<http::response_parser<http::string_body>> parser_;
  ResponseHandler done_;  // null: the exchange has ended
};

HttpClient::HttpClient(asio::io_context& context, Limits limits, BackendTlsSettings tls, std::string tls_section)
    : context_(context), limits_(limits), tls_(std::move(tls), std::move(tls_section)) {}

HttpClient::~HttpClient() {
  for (const std::shared_ptr<Exchange>& exchange : running_) exchange->cancel();
}

void HttpClient::send(const Secret& url, const std::optional<Secret>& form, ResponseHandler done,
                      std::string_view page_origin) {
  (*running_.insert(std::make_shared<Exchange>(*this, url, form, std::move(done), page_origin)).first)->start();
}

std::unique_ptr<HttpStream> HttpClient::take_idle(const std::string& origin) {
  // A firewall may drop an older one without a word, and a request on it would wait for its timeout.
  constexpr Instant kIdleMax_ms = 30'000;
  while (!idle_.empty() && read_instant() - idle_.front().since > kIdleMax_ms) idle_.pop_front();
  for (auto newest = idle_.end(); newest != idle_.begin();) {
    if ((--newest)->origin != origin) continue;
    std::unique_ptr<HttpStream> stream = std::move(newest->stream);
    newest = idle_.erase(newest);
    // An idle connection has no input. Bytes that a server has sent unasked must not count as the answer to this
    // request.
    char unasked = 0;
    error_code error;
    stream->bytes().read_some(asio::buffer(&unasked, 1), error);
    if (error == asio::error::would_block) return stream;
  }
  return nullptr;
}

void HttpClient::keep_idle(const std::string& origin, std::unique_ptr<HttpStream> stream) {
  if (idle_.size() == kIdleConnectionsMax) idle_.pop_front();
  idle_.push_back({origin, std::move(stream), read_instant()});
}

}  // namespace warren::server
