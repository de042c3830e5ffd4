// The channels of a session, looked up by channel number.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "amqp/frame_reader.hpp"
#include "broker/session/channel/channel.hpp"

namespace warren::broker::session {

// Owns the channels of a session. A removed channel stays valid until free_removed(), because the current step may
// still refer to it.
class Channels {
 public:
  std::size_t size() const { return channels_.size(); }
  // Returns the channel, even if it is being closed, or null.
  Channel* find(ChannelNumber number) {
    if (last_found_ != nullptr && last_found_->ref.number == number) return last_found_;
    const auto found = channels_.find(number);
    return last_found_ = found == channels_.end() ? nullptr : found->second.get();
  }
  const Channel* find(ChannelNumber number) const {
    const auto found = channels_.find(number);
    return found == channels_.end() ? nullptr : found->second.get();
  }
  // Returns the channel if it is still open, or null. A later channel that reuses the number does not match.
  Channel* find_open(ChannelRef ref) {
    Channel* found = find(ref.number);
    return found != nullptr && found->ref == ref && !found->closing ? found : nullptr;
  }
  void insert(std::unique_ptr<Channel> channel) {
    const ChannelNumber number = channel->ref.number;
    channels_.emplace(number, std::move(channel));
  }
  void remove(Channel& channel) {
    channel.closing = true;
    end_incomplete(channel);
    last_found_ = nullptr;
    removed_.push_back(std::move(channels_.extract(channel.ref.number).mapped()));
  }
  // Calls abandon(channel) for each open channel, and removes all.
  template <class Abandon>
  void remove_all(const Abandon& abandon) {
    for (auto& [number, channel] : channels_) {
      if (!channel->closing) abandon(*channel);
      channel->closing = true;
      removed_.push_back(std::move(channel));
    }
    channels_.clear();
    incomplete_bytes_ = 0;
    last_found_ = nullptr;
  }
  void free_removed() { removed_.clear(); }

  // The memory of the partly received messages on all channels.
  std::size_t incomplete_bytes() const { return incomplete_bytes_; }
  // Accounts for a content frame that does not complete its message.
  void add_incomplete(Channel& channel, const amqp::Frame& frame) {
    IncomingPublish& publish = *channel.content.publish();
    if (!publish.builder) return;
    const std::size_t reserved = frame.is(amqp::FrameType::header) ? publish.builder.space().size() : 0;
    publish.incomplete_bytes += frame.payload.size() + reserved;
    incomplete_bytes_ += frame.payload.size() + reserved;
  }
  // Stops accounting for the channel's incomplete message, which is now complete or dropped.
  void end_incomplete(Channel& channel) {
    if (const auto& publish = channel.content.publish())
      incomplete_bytes_ -= std::exchange(publish->incomplete_bytes, 0);
  }

  // Returns the part of a message's body into which the reader's next bytes belong, or an empty span if they are not
  // body bytes.
  std::span<char> body_space(const amqp::FrameReader& reader) const {
    const Channel* found = reader.missing_body_bytes() == 0 ? nullptr : find(reader.body_channel());
    const std::span<char> space = found == nullptr ? std::span<char>() : found->content.body_space();
    return space.first(std::min(space.size(), reader.missing_body_bytes()));
  }

  // Whether all open channels are idle: none has a waiting or deferred method, or a publish that is in no queue yet.
  bool idle() const {
    bool idle = true;
    for_each([&](const Channel& channel) {
      idle &= channel.closing ||
              (channel.awaiting == ChannelWait::none && channel.deferred.empty() && channel.unplaced == 0);
    });
    return idle;
  }
  // Returns the numbers of the open channels, in ascending order.
  std::vector<ChannelNumber> open() const {
    std::vector<ChannelNumber> numbers;
    for_each([&](const Channel& channel) {
      if (!channel.closing) numbers.push_back(channel.ref.number);
    });
    return numbers;
  }
  // Calls visit(channel) for every channel, in order of number.
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [number, channel] : channels_) visit(std::as_const(*channel));
  }
  template <class Visit>
  void for_each(Visit&& visit) {
    for (const auto& [number, channel] : channels_) visit(*channel);
  }

 private:
  // The channels, keyed by number. This is a tree, because a client could choose numbers that collide in a FlatMap.
  std::map<ChannelNumber, std::unique_ptr<Channel>> channels_;
  std::vector<std::unique_ptr<Channel>> removed_;
  Channel* last_found_ = nullptr;
  std::size_t incomplete_bytes_ = 0;  // the memory of the partly received messages of all channels
};

}  // namespace warren::broker::session
