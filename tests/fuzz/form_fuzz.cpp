// Fuzzes the routes of Nacos over HTTP; the input is "METHOD PATH?FORM". A form keeps any text that was encoded for it,
// a valid call can be answered, and a reply in JSON can be read.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.hpp"
#include "base/text/url.hpp"
#include "registry/nacos/http_calls.hpp"
#include "tests/fuzz/registry_answers.hpp"

using namespace warren;
using namespace warren::registry;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view text(reinterpret_cast<const char*>(data), size);
  nacos::Form encoded;
  encoded.parse("a=" + encode_percent(text) + "&a=second");
  WARREN_CHECK(text.empty() || encoded.text("a") == text, "an encoded parameter keeps its text");

  const std::string_view method = nacos::take_until(text, ' ');
  const auto route = nacos::find_route(method, nacos::take_until(text, '?'));
  if (!route || (*route)->read == nullptr) return 0;
  nacos::Form form;
  form.parse(text);
  const nacos::HttpCall call = (*route)->read(form);
  if (form.error()) return 0;
  const nacos::HttpReply reply = call.reply(sample_answer(call.call));
  const std::string body = reply.body.head + std::string(reply.body.middle()) + reply.body.tail;
  WARREN_CHECK(!reply.content_type.starts_with("application/json") || read_json(body).ok(), "a reply in JSON is valid");
  if (const auto* listen = std::get_if<Listen>(&call.call))
    WARREN_CHECK(!call.reply_to_change(listen->values.front().name).body.head.empty(), "a change is reported");
  return 0;
}
