#include "tests/broker/session/message_text.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <variant>
#include <vector>

#include "tests/broker/session/method_reader.hpp"

namespace warren::broker::session::testing {
namespace {

std::string optional_word(bool wanted, std::string_view text) {
  return wanted ? " " + std::string(text) : std::string();
}

struct CommandPrinter {
  std::string operator()(const Enqueue& c) {
    return fmt::format("enqueue '{}'", c.message->body()) +
           (c.sequence == 0 ? "" : fmt::format(" sequence={}", c.sequence));
  }
  std::string operator()(const Consume& c) {
    return fmt::format("attach consumer {} prefetch={}", c.consumer.value, c.prefetch) +
           optional_word(c.no_ack, "no-ack") + optional_word(c.exclusive, "exclusive") +
           optional_word(c.paused, "paused") + (c.priority == 0 ? "" : fmt::format(" priority={}", c.priority));
  }
  std::string operator()(const Cancel& c) { return fmt::format("detach consumer {}", c.consumer.value); }
  std::string operator()(const Get& c) { return "get" + optional_word(c.no_ack, "no-ack"); }
  std::string operator()(const Ack& c) {
    static constexpr std::string_view kOutcomes[] = {"accepted", "requeued", "discarded", "returned"};
    return fmt::format("settle {}..{} {}", c.first, c.last, kOutcomes[static_cast<std::size_t>(c.outcome)]);
  }
  std::string operator()(const WindowUpdate& c) { return fmt::format("replenish {}", c.bytes); }
  std::string operator()(const Pause& c) {
    return !c.paused ? "resume" : c.after == 0 ? "pause" : fmt::format("pause after {}", c.after);
  }
  std::string operator()(const Inspect& c) { return "inspect" + optional_word(c.declared, "declared"); }
  std::string operator()(const Purge&) { return "purge"; }
  std::string operator()(const PartitionClaim& c) { return fmt::format("claim for consumer {}", c.consumer.value); }
  std::string operator()(const Reclaim& c) { return fmt::format("reclaim {} range(s)", c.ranges.size()); }
  std::string operator()(const ReclaimsSent& c) { return fmt::format("reclaims sent by shard {}", c.shard); }
  std::string operator()(const Barrier&) { return "barrier"; }
  std::string operator()(const RoutesFlushed& c) { return fmt::format("routes flushed {}", c.version); }
  std::string operator()(const Delete& c) {
    return "delete" + optional_word(c.if_unused, "if-unused") + optional_word(c.if_empty, "if-empty");
  }
};

struct ProposalPrinter {
  std::string operator()(const DeclareQueue& c) {
    return "declare queue " + c.queue.name + optional_word(c.queue.durable, "durable") +
           optional_word(c.queue.exclusive(), "exclusive") + optional_word(c.queue.auto_delete, "auto-delete");
  }
  std::string operator()(const DeleteExclusiveQueues&) { return "delete exclusive queues"; }
  std::string operator()(const DeclareExchange& c) {
    return "declare exchange " + c.exchange.name + " " + c.exchange.type;
  }
  std::string operator()(const DeleteExchange& c) { return "delete exchange " + c.name; }
  std::string operator()(const Bind& c) {
    return fmt::format("bind {} to {} '{}'", c.destination, c.source, c.routing_key);
  }
  std::string operator()(const Unbind& c) {
    return fmt::format("unbind {} from {} '{}'", c.binding.destination, c.binding.source, c.binding.routing_key);
  }
  template <class Other>
  std::string operator()(const Other&) {
    return "something else";
  }
};

MessageRef message(std::string_view body) {
  MessageBuilder draft("", "key", std::string_view("\0\0", 2), body.size(), {});
  draft.append(body);
  return draft.finish();
}

// The words, numbers and body of an event's text.
struct EventText {
  explicit EventText(std::string_view text) {
    while (!text.empty()) {
      if (text.front() == '\'') {
        body = take_quoted(text);
      } else {
        const std::string one(text.substr(0, text.find(' ')));
        text.remove_prefix(one.size());
        if (one.find_first_not_of("0123456789") == std::string::npos)
          numbers.push_back(std::stoull(one));
        else
          words += (words.empty() ? "" : " ") + one;
      }
      text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    }
  }
  std::uint64_t number(std::size_t place) const { return place < numbers.size() ? numbers[place] : 0; }
  std::uint32_t number32(std::size_t place) const { return static_cast<std::uint32_t>(number(place)); }
  ConsumerId consumer(std::size_t place) const { return ConsumerId(number32(place)); }

  std::string words;
  std::vector<std::uint64_t> numbers;
  std::string body;
};

using DeleteStatus = DeleteReply::DeleteStatus;
const std::map<std::string, DeleteStatus>& delete_statuses() {
  static const std::map<std::string, DeleteStatus> all = {{"deleted with", DeleteStatus::deleted},
                                                          {"in use", DeleteStatus::in_use},
                                                          {"not empty", DeleteStatus::not_empty},
                                                          {"gone", DeleteStatus::gone}};
  return all;
}

}  // namespace

std::string print(const QueueCommand& command) { return std::visit(CommandPrinter{}, command); }
std::string print(const Command& command) { return std::visit(ProposalPrinter{}, command); }

std::optional<QueueEvent> parse_event(QueueRef queue, ChannelRef channel, std::string_view text) {
  const EventText p(text);
  if (p.words == "delivery of consumer" || p.words == "delivery of consumer redelivered")
    return Delivery{message(p.body), queue, p.number(0), channel, p.consumer(1), p.words.ends_with("redelivered")};
  if (p.words == "confirmed to") return PublishConfirmed{channel, p.number(0), p.number(1)};
  if (p.words == "rejected to") return PublishRejected{channel, p.number(0), p.number(1)};
  if (p.words == "attached consumer") return ConsumeOk{queue, channel, p.consumer(1), ConsumerHandle(p.number(0))};
  if (p.words == "refused consumer") return ConsumeRefused{queue, channel, p.consumer(0)};
  if (p.words == "gone for consumer")
    return ConsumeRefused{queue, channel, p.consumer(0), RequestStatus::undeliverable};
  if (p.words == "detached consumer") return CancelOk{queue, channel, p.consumer(0)};
  if (p.words == "detached last consumer") return CancelOk{queue, channel, p.consumer(0), true};
  if (p.words == "paused consumer") return PauseOk{queue, channel, p.consumer(0)};
  if (p.words == "lost consumer") return ConsumerCancelled{queue, channel, p.consumer(0)};
  if (p.words == "empty") return GetReply{{}, queue, 0, channel, 0, false, false};
  if (p.words == "got and left")
    return GetReply{message(p.body), queue, p.number(0), channel, p.number32(1), false, false};
  if (p.words == "has messages and consumers") return InspectReply{queue, channel, p.number32(0), p.number32(1)};
  if (p.words == "is no more") return InspectReply{queue, channel, 0, 0, RequestStatus::undeliverable};
  if (p.words == "not deleted") return DeleteReply{queue, channel, DeleteStatus::failed, 0, p.body};
  if (p.words == "purged") return PurgeReply{queue, channel, p.number32(0)};
  if (const auto verdict = delete_statuses().find(p.words); verdict != delete_statuses().end())
    return DeleteReply{queue, channel, verdict->second, p.number32(0)};
  return std::nullopt;
}

}  // namespace warren::broker::session::testing
