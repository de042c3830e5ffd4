// Checks the broker's promises: compares what clients sent with what they received.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "tests/sim/checks/facts.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim {

// The content of a delivery or return, as a client received it.
struct Seen {
  std::string_view exchange;
  std::string_view key;
  std::string_view properties;
  std::string_view body;
  bool redelivered = false;
  bool while_requeuing = false;  // the client has asked the broker to requeue its deliveries
};

class Checks {
 public:
  Checks(SimContext& sim, const Topology& topology) : sim_(sim), facts_(topology) {}

  // ---- actions of clients ----

  ChannelUid channel_opened();
  // `broken`: the client did not close it, or has no confirmation of the close.
  void channel_ended(ChannelUid channel, bool broken);
  ReaderUid reader_opened(ChannelUid channel, QueueIndex queue, bool shared_limit, bool no_ack);
  void reader_closed(ReaderUid reader);
  // Fills in number, order and copies of the draft.
  const Message& published(Message draft);
  void acked(ChannelUid channel, MessageNumber number, QueueIndex queue, bool dead_letter, bool discarded);
  // The reader requeued all its messages, and the queue had them back before it could send more.
  void requeued_all(ReaderUid reader, std::span<const MessageNumber> numbers);
  void committing(std::span<const MessageNumber> numbers);
  void rolled_back(std::span<const MessageNumber> numbers);

  // ---- actions of the node ----

  void node_crashed(CrashKind kind, bool disk_failed);
  void allow_disk_errors() { facts_.disk_failed = true; }
  void allow_paging() { facts_.paging = true; }
  void allow_small_windows() { facts_.has_small_windows = true; }
  // The admin has declared everything again after a crash.
  void topology_restored();

  // ---- events at clients ----

  struct Recognised {
    MessageNumber number = 0;
    bool dead_letter = false;
  };
  Recognised delivered(ReaderUid reader, const Seen& seen);
  void returned(ChannelUid channel, const Seen& seen);
  void confirmed(MessageNumber number, bool accepted);
  void committed(std::span<const MessageNumber> numbers);
  void counted(QueueIndex queue, std::uint32_t messages);

  // ---- after all queues are drained ----

  void check_end();

 private:
  Message* recognise(const Seen& seen, bool& dead_letter);
  Copy* copy_at(Message& message, QueueIndex queue, bool dead_letter);
  void check_flags(const Reader& reader, const Message& message, Copy& copy, bool redelivered);
  void check_acked_stays(const Reader& reader, const Message& message, const Copy& copy, const Seen& seen);
  void check_order(ReaderUid uid, Reader& reader, const Message& message, bool redelivered);
  void check_position(ReaderUid uid, Reader& reader, const Message& message);
  void check_durability(const Reader& reader, const Message& message, bool dead_letter);
  bool is_only_reader(ReaderUid uid) const;
  bool surely_kept(const Message& message) const;
  void check_copy(const Message& message, const Copy& copy);
  void check_first_flag(const Message& message, const Copy& copy);
  void check_confirm(const Message& message);

  // A delivery of a message after its ack. It is an error unless the channel of the ack or of the delivery broke: the
  // ack may have been lost, or the delivery may be older than the ack.
  struct RepeatedDelivery {
    MessageNumber number = 0;
    QueueIndex queue = 0;
    ChannelUid acked_on = 0;
    ChannelUid delivered_on = 0;
    bool forgotten = false;  // a crash may have lost the ack
  };

  bool may_have_come_back(const Message& message, QueueIndex queue) const;

  SimContext& sim_;
  Facts facts_;
  std::vector<RepeatedDelivery> repeated_;
};

}  // namespace warren::sim
