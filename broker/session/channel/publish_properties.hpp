// Checks the properties of a publish, and rewrites those that the broker stores differently. Other properties keep
// their bytes: headers keep their order, as in RabbitMQ before 3.13.
#pragma once

#include <memory>
#include <string_view>

#include "base/bytes.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/session/channel/publish.hpp"

namespace warren::broker::session {

struct SessionSettings;

struct PropertyRules {
  std::string_view user;
  bool impersonator = false;
  std::string_view reply_address;  // address of the channel's direct reply-to consumer; empty if there is none
  // The settings whose arrival_headers are added to the message; null: none are added.
  const SessionSettings* adds_headers = nullptr;
  WallMs now_ms = 0;
};

struct PreparedProperties {
  std::string_view raw;  // the encoded properties: the original bytes, or a view into the scratch buffer
  MessageTraits traits;
  std::unique_ptr<PublishExtras> extras;  // the CC and BCC keys and any property error; null for most messages
};

// Checks encoded properties (flags and values), and rewrites them into `scratch` if necessary. Errors are stored in the
// result's `extras`, because they are reported only after the exchange was found. Requires: `raw` and `scratch` outlive
// the use of the result.
PreparedProperties prepare_properties(std::string_view raw, const PropertyRules& rules, ByteBuffer& scratch);

}  // namespace warren::broker::session
