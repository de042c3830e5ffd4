// Selects messages by headers, routing key, age and body.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace warren::broker {

// A header whose value is printed as this text. The name of a property such as "message_id" selects that property too.
struct HeaderCondition {
  std::string name;
  std::string value;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.name);
    visit.text(2, self.value);
  }
};

// A message must meet all conditions. An empty text or a zero is no condition.
struct MessageFilter {
  static constexpr std::size_t kHeadersMax = 16;

  std::vector<HeaderCondition> headers = {};
  std::string routing_key = {};
  std::string body_text = {};  // occurs anywhere in the body
  // Seconds since 1970. A message has the time in its newest x-death entry, or else its timestamp property. Without
  // both it does not match.
  std::uint64_t before_s = 0;
  std::uint64_t since_s = 0;

  bool empty() const {
    return headers.empty() && routing_key.empty() && body_text.empty() && before_s == 0 && since_s == 0;
  }
  // `properties`: as in a content header. Thread-safe.
  bool matches(std::string_view key, std::string_view properties, std::string_view body) const;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.records(1, self.headers, kHeadersMax);
    visit.text(2, self.routing_key);
    visit.text(3, self.body_text);
    visit.number(4, self.before_s);
    visit.number(5, self.since_s);
  }
};

}  // namespace warren::broker
