// Deletes the queue that a shovel or a federated exchange has left at its source. It has connections of its own,
// because the link may have had none when its definition was deleted.
#include <utility>

#include "shovel/links/links.hpp"

namespace warren::shovel {
namespace {

// The former link may still be closing, or its broker may not have noticed yet that it has gone.
constexpr Instant kDeleteAgain_ms = 250;
constexpr int kDeletionsMax = 12;

class CleanupLink final : public Link {
 public:
  using Link::Link;

 private:
  void start() override { delete_at_ = now(); }
  void forward(Delivered) override {}

  // A queue with a consumer stays: the definition may have been set again, and run on another node. The internal
  // exchange of a federation link ends with its only binding.
  Instant poll() override {
    if (now() < delete_at_) return delete_at_;
    source().call(
        kControlChannel, amqp::QueueDelete{.queue = plan().own_queue, .if_unused = true},
        [this](const Received&) { stop(); },
        [this](const amqp::ChannelClose& error) {
          if (++deletions_ == kDeletionsMax) return fail(std::string(error.reply_text));
          delete_at_ = now() + kDeleteAgain_ms;
        });
    return delete_at_ = kNever;
  }

  Instant delete_at_ = kNever;  // kNever: a reply is awaited
  int deletions_ = 0;           // that were refused
};

}  // namespace

std::unique_ptr<Link> make_cleanup_link(Plan plan, std::uint32_t number, Environment& environment) {
  // The destination may be gone for good.
  if (auto* shovel = std::get_if<ShovelDefinition>(&plan.definition)) shovel->destinations = shovel->sources;
  if (auto* upstream = std::get_if<Upstream>(&plan.definition)) upstream->destinations = upstream->sources;
  return std::make_unique<CleanupLink>(std::move(plan), number, environment);
}

}  // namespace warren::shovel
