// Selects messages by headers, routing key, age and body.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/queue/storage/arrival_times.hpp"

namespace warren::broker {

// Matches a message whose header `name`, printed as text, equals `value`. If `name` is that of a property, such as
// "message_id", the property can match too.
struct HeaderCondition {
  std::string name;
  std::string value;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.text(2, self.value);
  }
};

// A message matches if it meets all conditions. An empty string or a zero disables a condition.
struct MessageFilter {
  static constexpr std::size_t kHeadersMax = 16;

  std::vector<HeaderCondition> headers = {};
  std::string routing_key = {};
  std::string body_text = {};  // text that must occur somewhere in the body
  // Bounds on the time of the message's arrival in the queue, in seconds since 1970. The publisher's timestamp is
  // ignored. A message whose arrival was not recorded matches no bound.
  std::uint64_t before_s = 0;
  std::uint64_t since_s = 0;
  // Matches only the message at this position; 0 matches any. Nodes below feature level 4 ignore this condition.
  Position only_position = 0;
  // The scanned queue's arrival times, for the time bounds. Set by the queue's owner, and not sent between nodes.
  ArrivalTimes arrivals = {};

  bool empty() const {
    return headers.empty() && routing_key.empty() && body_text.empty() && before_s == 0 && since_s == 0 &&
           only_position == 0;
  }
  // Whether a message matches. `key`: its routing key. `properties`: encoded as in an AMQP content header. Thread-safe.
  bool matches(Position position, std::string_view key, std::string_view properties, std::string_view body) const;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.headers, kHeadersMax);
    visit.text(2, self.routing_key);
    visit.text(3, self.body_text);
    visit.number(4, self.before_s);
    visit.number(5, self.since_s);
    visit.number(6, self.only_position);
  }
};

}  // namespace warren::broker
