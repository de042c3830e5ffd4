// A published message: immutable, reference-counted, and shared by all queues and deliveries that need it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "base/shared_bytes.hpp"
#include "base/time.hpp"

namespace warren::broker {

class Message;

// A counted reference to a message. The thread that drops the last reference frees the memory.
class MessageRef {
 public:
  MessageRef() = default;
  MessageRef(const MessageRef& other);
  MessageRef(MessageRef&& other) noexcept : message_(std::exchange(other.message_, nullptr)) {}
  MessageRef& operator=(MessageRef other) noexcept {
    std::swap(message_, other.message_);
    return *this;
  }
  ~MessageRef();

  const Message* operator->() const { return message_; }
  const Message& operator*() const { return *message_; }
  explicit operator bool() const { return message_ != nullptr; }
  const Message* get() const { return message_; }
  // Prefetches the start of the message into the CPU cache. Useful for an old message that will be needed soon.
  void prefetch() const {
    constexpr std::uintptr_t kLineBytes = 64;
    for (std::uintptr_t line = 0; line < 3; ++line)
      __builtin_prefetch(reinterpret_cast<const void*>(reinterpret_cast<std::uintptr_t>(message_) + line * kLineBytes));
  }

 private:
  friend class MessageBuilder;
  explicit MessageRef(Message* message) : message_(message) {}

  Message* message_ = nullptr;
};

// Properties that the broker needs often, decoded once.
struct MessageTraits {
  static constexpr std::int64_t kNoExpiration = -1;
  static constexpr std::uint8_t kAllDeaths = 255;

  std::int64_t expiration_ms = kNoExpiration;
  std::uint8_t priority = 0;
  bool persistent = false;     // delivery-mode 2
  bool dead_lettered = false;  // published by a queue as a dead letter, not by a client
  // The number of leading x-death entries that were added since a client last published the message. Only these entries
  // can form a dead-letter cycle. The value kAllDeaths means 255 or more, and makes all entries count.
  std::uint8_t recent_deaths = 0;

  friend bool operator==(const MessageTraits&, const MessageTraits&) = default;
};

// A published message. One allocation holds this object, the exchange name and routing key as AMQP short strings, the
// properties as encoded in a content header, and the body if it is small. Deliveries copy these bytes unchanged.
//
// A large body is allocated separately, and shared with derived messages such as dead letters (decision 13). The
// reference to that body is stored just before this object.
class Message {
 public:
  // The minimum size of a large body or message, which is shared instead of copied. Sharing less would not pay off.
  static constexpr std::size_t kLargeBytes = 4 << 10;

  std::string_view exchange() const { return {text() + 1, exchange_bytes_}; }
  std::string_view routing_key() const { return {text() + 2 + exchange_bytes_, routing_key_bytes_}; }
  // Exchange and routing key with their length octets, as in basic.deliver, get-ok and return.
  std::string_view encoded_names() const { return {text(), names_bytes()}; }
  // Property flags and values, as in a content header.
  std::string_view properties() const { return {text() + names_bytes(), properties_bytes_}; }
  std::string_view body() const {
    if (has_large_body()) [[unlikely]]
      return large_body()->view();
    return {text() + names_bytes() + properties_bytes_, body_bytes_};
  }
  std::uint32_t body_bytes() const { return body_bytes_; }
  bool has_large_body() const { return body_bytes_ >= kLargeBytes; }
  // The shared buffer that holds the body. Requires: has_large_body().
  const SharedBytesRef& large_body() const { return reinterpret_cast<const SharedBytesRef*>(this)[-1]; }
  // The memory used by everything except the body.
  std::size_t head_bytes() const { return sizeof(Message) + names_bytes() + properties_bytes_; }
  // The memory that the message would take if it shared nothing.
  std::size_t footprint_bytes() const { return head_bytes() + body_bytes_; }
  // Whether the message is large enough, by its body or its properties, to be referenced instead of copied.
  bool is_large() const { return footprint_bytes() >= kLargeBytes; }
  // Identifies the body: equal for two messages exactly if they share the same body in memory. Valid as long as the
  // message.
  std::uintptr_t body_address() const {
    return has_large_body() ? reinterpret_cast<std::uintptr_t>(large_body().get())
                            : reinterpret_cast<std::uintptr_t>(this);
  }
  // Caches the result of message_slot(), so that a long key is hashed once for all queues. Initially zero.
  std::atomic<std::uint16_t>& slot_cache() const { return slot_cache_; }

  const MessageTraits& traits() const { return traits_; }
  // Returns whether more than one reference to the message exists. A result of true can be out of date, because other
  // threads may drop their references; false is exact.
  bool shared() const { return references_.load(std::memory_order_relaxed) > 1; }
  // Whether the message has more than one reference, or its large body is shared with another message.
  bool is_body_shared() const { return shared() || (has_large_body() && large_body().use_count() > 1); }

 private:
  friend class MessageRef;
  friend class MessageBuilder;
  Message() = default;

  const char* text() const { return reinterpret_cast<const char*>(this + 1); }
  char* text() { return reinterpret_cast<char*>(this + 1); }
  std::size_t names_bytes() const { return 2u + exchange_bytes_ + routing_key_bytes_; }
  SharedBytesRef& large_body_slot() { return reinterpret_cast<SharedBytesRef*>(this)[-1]; }
  void release_reference() {
    // If this is the only reference, no other thread can add one, and the read-modify-write is unnecessary.
    if (references_.load(std::memory_order_acquire) == 1 || references_.fetch_sub(1, std::memory_order_acq_rel) == 1)
      free_memory();
  }
  void free_memory();

  std::atomic<std::uint32_t> references_{1};
  std::uint32_t properties_bytes_ = 0;
  std::uint32_t body_bytes_ = 0;
  std::uint8_t exchange_bytes_ = 0;
  std::uint8_t routing_key_bytes_ = 0;
  mutable std::atomic<std::uint16_t> slot_cache_{0};
  MessageTraits traits_;
};

// Builds a message in one step. A large body that is already in memory is shared instead of copied (intern_bytes).
// Requires: names of at most 255 bytes, and a body within limits::kBodyBytesCeiling.
MessageRef make_message(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                        std::string_view body, const MessageTraits& traits);
// Builds a message that shares `body`. Requires: names of at most 255 bytes, and a large body within
// limits::kBodyBytesCeiling.
MessageRef make_message(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                        SharedBytesRef body, const MessageTraits& traits);
// Builds a message with the body of `original`. Requires: names of at most 255 bytes.
MessageRef derive_message(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                          const Message& original, const MessageTraits& traits);
// Builds a message that differs from `original` only in its traits.
MessageRef with_traits(const Message& original, const MessageTraits& traits);

// Builds a message while its body arrives. Memory grows with the bytes received, not with the size announced.
class MessageBuilder {
 public:
  MessageBuilder() = default;
  // Starts a message whose body will be `body_bytes` long. Requires: names of at most 255 bytes, and `body_bytes`
  // within limits::kBodyBytesCeiling.
  MessageBuilder(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                 std::size_t body_bytes, const MessageTraits& traits);

  explicit operator bool() const { return static_cast<bool>(message_); }
  // Appends to the body. Requires: at most body_bytes in total.
  void append(std::string_view part);
  // Returns the already allocated memory for the next bytes of the body. If the caller reads them directly into this
  // memory, append() does not copy them.
  std::span<char> space() const {
    const std::string_view room = large_body_ == nullptr ? message_->body() : large_body_->view();
    return std::span(const_cast<char*>(room.data()), room.size()).subspan(received_bytes_);
  }
  // Returns the message and leaves the builder empty. Requires: the whole body was appended.
  MessageRef finish();

 private:
  friend MessageRef make_message(std::string_view, std::string_view, std::string_view, std::string_view,
                                 const MessageTraits&);
  friend MessageRef make_message(std::string_view, std::string_view, std::string_view, SharedBytesRef,
                                 const MessageTraits&);
  // Allocates a message without filling in its body: a small body is uninitialized, and a large body's reference is
  // null.
  static MessageRef make_head(std::string_view exchange, std::string_view routing_key, std::string_view properties,
                              std::size_t body_bytes, const MessageTraits& traits);
  static void set_large_body(MessageRef& head, SharedBytesRef body) {
    head.message_->large_body_slot() = std::move(body);
  }

  MessageRef message_;  // the message being built
  // Buffer for a large body, which grows as data arrives; null for a small body.
  std::shared_ptr<SharedBytes> large_body_;
  std::uint32_t received_bytes_ = 0;
};

inline MessageRef::MessageRef(const MessageRef& other) : message_(other.message_) {
  if (message_ != nullptr) message_->references_.fetch_add(1, std::memory_order_relaxed);
}

inline MessageRef::~MessageRef() {
  if (message_ != nullptr) message_->release_reference();
}

}  // namespace warren::broker
