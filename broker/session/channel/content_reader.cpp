#include "broker/session/channel/content_reader.hpp"

#include <utility>

#include "amqp/codec.hpp"

namespace warren::broker::session {

bool ContentReader::begin_publish(std::string_view arguments) {
  order_.begin(amqp::BasicPublish::id);
  if (!publish_) publish_ = std::make_unique<IncomingPublish>();
  // Most publishes of a channel have the same arguments, and reuse the decoded method.
  if (publish_->arguments.view() == arguments && !arguments.empty()) return true;
  publish_->cached_route.exchange_counts = nullptr;
  publish_->arguments.clear();
  publish_->arguments.append(arguments);
  if (amqp::decode(publish_->arguments.view(), publish_->method) == amqp::DecodeStatus::ok) return true;
  publish_->arguments.clear();
  return false;
}

ContentReader::Step ContentReader::header(std::string_view payload, const PropertyRules& rules,
                                          std::uint64_t body_bytes_max, ByteBuffer& scratch) {
  amqp::ContentHeader header;
  const Step step = order_.header(payload, header);
  if (step == Step::error) return step;
  PreparedProperties properties = prepare_properties(header.properties, rules, scratch);
  publish_->extras = std::move(properties.extras);
  publish_->body_bytes = header.body_bytes;
  publish_->properties_bytes = properties.raw.size();
  publish_->builder = header.body_bytes > body_bytes_max
                          ? MessageBuilder()
                          : MessageBuilder(publish_->method.exchange, publish_->method.routing_key, properties.raw,
                                           header.body_bytes, properties.traits);
  return step;
}

}  // namespace warren::broker::session
