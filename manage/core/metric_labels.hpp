// Metric labels in the Prometheus text format.
#pragma once

#include <string>
#include <string_view>

#include "manage/core/metric_objects.hpp"

namespace warren::manage {

inline constexpr std::string_view kProtocolLabel = R"(protocol="amqp091")";
inline constexpr std::string_view kClassicQueue = "rabbit_classic_queue";

// Appends labels to a string: name="value",name="value".
class LabelWriter {
 public:
  explicit LabelWriter(std::string& out) : out_(out) {}

  // Appends one label, escaping its value.
  LabelWriter& add(std::string_view name, std::string_view value);

 private:
  std::string& out_;
  bool is_first_ = true;
};

// Node metrics need no labels, because Prometheus adds the instance label.
inline void write_labels(const NodeStats&, std::string&) {}
inline void write_labels(const RegistryStats&, std::string&) {}
void write_labels(const QueueListing& queue, std::string& out);
void write_labels(const SessionListing& connection, std::string& out);
void write_labels(const ChannelListing& channel, std::string& out);
void write_labels(const MemberStats& queue, std::string& out);
void write_labels(const QueueTypeStats& type, std::string& out);
void write_labels(const DeadLetterStats& dead, std::string& out);
void write_labels(const RemovalStats& removed, std::string& out);
void write_labels(const CertificateStats& certificate, std::string& out);
void write_labels(const BackendStatus& backend, std::string& out);
void write_labels(const PeerStats& peer, std::string& out);
void write_labels(const VhostStats& vhost, std::string& out);
void write_labels(const DelayedStats& exchange, std::string& out);
void write_labels(const LinkStats& link, std::string& out);
void write_labels(const ExchangeStats& exchange, std::string& out);

}  // namespace warren::manage
