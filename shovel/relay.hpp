// Moves messages from a source to a destination: publishes them, acks them at the source, and retries refused ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/ring.hpp"
#include "shovel/client.hpp"
#include "shovel/definitions/definitions.hpp"

namespace warren::shovel {

struct Delivered {
  broker::MessageRef message;
  std::uint64_t tag = 0;
  bool redelivered = false;
  std::string new_properties = {};  // the encoded properties to publish; empty if the message's own are kept
  // The size of a body that was too long to keep, or 0; such a message is never published.
  std::uint64_t dropped_body_bytes = 0;

  std::string_view properties() const { return new_properties.empty() ? message->properties() : new_properties; }
};

// Where messages are published. An unset field is taken from the message.
struct Address {
  std::optional<std::string> exchange = {};
  std::optional<std::string> key = {};
  // If set, a message that the exchange does not route is counted and dropped, as for any publisher. Otherwise it
  // counts as refused. At the default exchange it is always refused, because the destination queue must be missing.
  bool drops_unroutable = false;
  bool carries_redelivered = false;  // the publish carries the redelivered flag, as broker::session::kRedeliveredTicket
  bool keeps_order = false;          // no message may overtake a refused one
};

// Publishes a source's deliveries at a destination, and acks them at the source. A refused message stays unacked and is
// republished from here, because each requeue would count toward a delivery limit. After a nack, all messages wait. A
// message that is returned, or closes the channel, lets later messages overtake it.
class Relay {
 public:
  struct Confirmed {
    std::uint64_t routed = 0;
    std::uint64_t unroutable = 0;  // messages that the exchange dropped; see Address::drops_unroutable
  };

  // Requires: the references outlive the relay, and it alone publishes and acks on the data channels.
  Relay(Client& source, Client& destination, const LinkSettings& settings, const Now& now)
      : source_(source), destination_(destination), settings_(settings), now_(now) {}

  // Sets where messages are published. Requires: empty().
  void set_address(Address address) { address_ = std::move(address); }
  void add(Delivered delivered);
  // Acks a delivery without publishing it.
  void skip(std::uint64_t tag);
  // Handles an event on the destination's data channel.
  void on_event(const Received& event);
  // Publishes what the destination can take, and sends the acks. Returns the messages confirmed since the last call.
  Confirmed flush();
  // Drops all messages, because the source's channel closes. Requires: !has_unconfirmed().
  void reset_source();

  // When the pause after a refused message ends. The caller then calls begin_retry(), declares what the destination
  // needs, and calls retry().
  Instant retry_at() const { return retry_at_; }
  void begin_retry();
  void retry();

  std::size_t size() const { return unsent_.size() + sent_.size() + nacked_.size() + parked_.size(); }
  bool empty() const { return size() == 0; }
  std::size_t bytes() const { return bytes_; }
  bool has_unconfirmed() const { return !sent_.empty(); }
  // The delivery tag up to which all deliveries are acked.
  std::uint64_t acked_tag() const { return acked_tag_; }
  // Why messages are waiting; empty if none was refused.
  const std::string& refusal() const { return refusal_.text; }
  bool is_nacked() const { return refusal_.is_nack; }

 private:
  enum class Answer : std::uint8_t { none, ack, nack };
  struct Held : Delivered {
    Answer answer = Answer::none;
    bool is_returned = false;
    bool is_sent_alone = false;  // sent on its own, since it may have caused a refusal that names no message
    bool is_acked = false;       // already acked at the source
  };
  struct Refusal {
    std::string text;
    bool is_nack = false;
  };

  static constexpr std::size_t kWindowMax = 2048;
  static constexpr Instant kFirstPause_ms = 20;

  amqp::BasicPublish method_for(const Held& held) const;
  bool has_next() const { return !unsent_.empty() && (parked_.empty() || !address_.keeps_order); }
  void publish_next();
  void on_answer(std::uint64_t sequence, bool is_multiple, Answer answer);
  void on_returned(const broker::Message& message);
  void on_channel_closed();
  void settle(Held held);
  void ack(std::uint64_t tag);
  void plan_retry();

  Client& source_;
  Client& destination_;
  const LinkSettings& settings_;
  const Now& now_;
  Address address_;
  Ring<Held> unsent_;
  Ring<Held> sent_;    // published messages, with consecutive sequence numbers; the first is unconfirmed
  Ring<Held> nacked_;  // nacked messages that await a retry; used only while is_paused_
  Ring<Held> parked_;
  std::size_t bytes_ = 0;             // the total size of the messages in unsent_, sent_, nacked_ and parked_
  std::uint64_t first_sequence_ = 0;  // the sequence number of sent_.front(); 0 unless the channel is in confirm mode
  std::size_t window_ = kWindowMax;   // the maximum size of sent_; grows from 1 after a pause
  Confirmed confirmed_;               // the messages confirmed since the last flush()
  std::uint64_t last_tag_ = 0;
  std::uint64_t acked_tag_ = 0;
  bool is_ack_due_ = false;  // an ack for all tags up to acked_tag_ must be sent
  bool is_paused_ = false;
  bool is_retrying_ = false;  // between begin_retry() and retry()
  Instant pause_ms_ = kFirstPause_ms;
  Instant retry_at_ = kNever;
  Refusal refusal_;
};

}  // namespace warren::shovel
