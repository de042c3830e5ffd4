#include "server/admin/offload.hpp"

#include <boost/asio/execution/context.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/query.hpp>
#include <boost/asio/thread_pool.hpp>

#include <string>

namespace warren::server {
namespace {

// The threads of one io_context.
class OffloadService final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;

  explicit OffloadService(boost::asio::execution_context& context) : service(context) {}
  boost::asio::thread_pool& threads() { return *threads_; }

 private:
  // One computation need not wait for a longer one.
  static constexpr std::size_t kThreads = 2;

  void shutdown() override { threads_.reset(); }

  std::unique_ptr<boost::asio::thread_pool> threads_ = std::make_unique<boost::asio::thread_pool>(kThreads);
};

}  // namespace

void offload(const boost::asio::any_io_executor& executor, std::function<void()> compute, std::function<void()> then,
             ExceptionHandler on_exception) {
  auto run = [executor, compute = std::move(compute), then = std::move(then),
              on_exception = std::move(on_exception)]() mutable {
    std::optional<std::string> exception;
    guard_exceptions(std::exchange(compute, nullptr), [&](std::string_view description) { exception = description; });
    // Both handlers may own objects that must be destroyed on the executor's thread.
    boost::asio::post(
        executor, [exception = std::move(exception), then = std::move(then), on_exception = std::move(on_exception)] {
          exception ? on_exception(*exception) : then();
        });
  };
  auto& context = boost::asio::query(executor, boost::asio::execution::context);
  boost::asio::post(boost::asio::use_service<OffloadService>(context).threads(), std::move(run));
}

}  // namespace warren::server
