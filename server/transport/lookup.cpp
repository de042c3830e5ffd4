#include "server/transport/lookup.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <deque>
#include <map>
#include <thread>
#include <utility>
#include <vector>

namespace warren::server {

// The lookups of the process. Equal ones of a vhost share a thread, so a slow name takes only one however often it is
// asked for.
class Lookup::Lines {
 public:
  // The threads may outlive main(), so it is never destroyed.
  static Lines& all() {
    static Lines* const lines = new Lines;
    return *lines;
  }

  // False: the line is full.
  bool add(const std::string& vhost, const std::string& host, std::uint16_t port, std::weak_ptr<Lookup> lookup) {
    const std::lock_guard lock(mutex_);
    Line& line = lines_[vhost];
    if (line.waiting.size() == kWaitingMax) return false;
    const auto [found, is_new] = line.lookups.try_emplace({host, port});
    std::erase_if(found->second, [](const auto& one) { return one.expired(); });
    found->second.push_back(std::move(lookup));
    if (!is_new) return true;
    line.waiting.push_back(found->first);
    const bool may_start = vhost.empty()
                               ? line.threads < kThreadsMax
                               : line.threads == 0 || (line.threads < kThreadsPerVhostMax && threads_ < kThreadsMax);
    if (!may_start) return true;
    ++line.threads;
    ++threads_;
    std::thread([this, vhost] { work(vhost); }).detach();
    return true;
  }

 private:
  // More threads do not help when the name servers fail. The node may always have this many, and each vhost one.
  static constexpr std::size_t kThreadsMax = 64;
  static constexpr std::size_t kThreadsPerVhostMax = 8;
  static constexpr std::size_t kWaitingMax = 4096;

  using Target = std::pair<std::string, std::uint16_t>;
  struct Line {
    std::map<Target, std::vector<std::weak_ptr<Lookup>>> lookups;  // those that wait, and those that run
    std::deque<Target> waiting;
    std::size_t threads = 0;  // not zero
  };

  void work(const std::string& vhost) {
    boost::asio::io_context context(1);
    boost::asio::ip::tcp::resolver resolver(context);
    std::unique_lock lock(mutex_);
    Line& line = lines_.at(vhost);
    while (!line.waiting.empty()) {
      const Target target = std::move(line.waiting.front());
      line.waiting.pop_front();
      const bool is_wanted = !std::ranges::all_of(line.lookups.at(target), &std::weak_ptr<Lookup>::expired);
      boost::system::error_code error;
      Results results;
      if (is_wanted) {
        lock.unlock();
        results = resolver.resolve(target.first, std::to_string(target.second), error);
        lock.lock();
      }
      const auto finished = line.lookups.extract(target);
      for (const std::weak_ptr<Lookup>& one : finished.mapped())
        if (const std::shared_ptr<Lookup> lookup = one.lock()) lookup->on_resolved(error, results);
    }
    --threads_;
    if (--line.threads == 0) lines_.erase(vhost);
  }

  std::mutex mutex_;
  std::map<std::string, Line> lines_;  // by vhost
  std::size_t threads_ = 0;            // of all lines
};

std::shared_ptr<Lookup> Lookup::start(boost::asio::any_io_executor executor, const std::string& host,
                                      std::uint16_t port, LookupHandler outcome, const std::string& vhost) {
  auto lookup = std::make_shared<Lookup>(std::move(executor), std::move(outcome));
  if (!Lines::all().add(vhost, host, port, lookup))
    lookup->on_resolved(boost::asio::error::host_not_found_try_again, {});
  return lookup;
}

void Lookup::on_resolved(boost::system::error_code error, Results results) {
  const std::lock_guard lock(mutex_);
  if (!executor_) return;
  boost::asio::post(*executor_, [self = shared_from_this(), error, results = std::move(results)] {
    if (const LookupHandler outcome = std::exchange(self->handler_, nullptr)) outcome(error, results);
  });
}

void Lookup::cancel() {
  {
    const std::lock_guard lock(mutex_);
    executor_.reset();
  }
  handler_ = nullptr;
}

}  // namespace warren::server
