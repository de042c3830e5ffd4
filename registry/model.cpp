#include "registry/model.hpp"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/check.hpp"
#include "base/text/utf8.hpp"

namespace warren::registry {
namespace {

constexpr double kWeightMax = 10'000;

bool is_identifier(std::string_view text, std::size_t bytes_max, std::string_view punctuation) {
  const auto is_allowed = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           punctuation.find(c) != punctuation.npos;
  };
  return !text.empty() && text.size() <= bytes_max && std::ranges::all_of(text, is_allowed);
}

MaybeError check_identifier(std::string_view what, std::string_view text, std::size_t bytes_max,
                            std::string_view punctuation) {
  if (is_identifier(text, bytes_max, punctuation)) return {};
  return Error{Status::invalid,
               fmt::format("{} must consist of 1 to {} letters, digits or any of {}", what, bytes_max, punctuation)};
}

MaybeError check_printable(std::string_view what, std::string_view text, std::size_t bytes_max) {
  const auto is_printable = [](char c) { return c > ' ' && c <= '~'; };
  if (!text.empty() && text.size() <= bytes_max && std::ranges::all_of(text, is_printable)) return {};
  return Error{Status::invalid,
               fmt::format("{} must consist of 1 to {} ASCII characters without spaces", what, bytes_max)};
}

}  // namespace

void set_label(Metadata& metadata, std::string_view key, std::string_view value) {
  const auto found = std::ranges::find(metadata, key, &Label::key);
  if (found == metadata.end()) return metadata.push_back({std::string(key), std::string(value)});
  found->value = value;
}

MaybeError check_metadata_size(const Metadata& metadata, std::uint64_t bytes_max) {
  std::size_t bytes = 0;
  for (const Label& label : metadata) bytes += std::max<std::size_t>(1, label.key.size() + label.value.size());
  if (bytes <= bytes_max && metadata.size() <= kLabelsMax) return {};
  return Error{Status::invalid, fmt::format("the metadata exceeds {} bytes (registry.metadata_size_max) or {} keys",
                                            bytes_max, kLabelsMax)};
}

std::optional<BeatTimes> beat_times(const Metadata& metadata) {
  BeatTimes times;
  for (const auto& [key, text] : metadata) {
    Instant* time = key == "preserved.heart.beat.interval"  ? &times.interval_ms
                    : key == "preserved.heart.beat.timeout" ? &times.unhealthy_ms
                    : key == "preserved.ip.delete.timeout"  ? &times.removal_ms
                                                            : nullptr;
    if (time == nullptr) continue;
    std::uint32_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc() || end != text.data() + text.size() || value == 0) return std::nullopt;
    *time = value;
  }
  return times.interval_ms <= std::min(times.unhealthy_ms, times.removal_ms) ? std::optional(times) : std::nullopt;
}

Value make_value(Name name, std::string content, std::string_view type) {
  std::array<unsigned char, 16> digest{};
  WARREN_CHECK(EVP_Digest(content.data(), content.size(), digest.data(), nullptr, EVP_md5(), nullptr) == 1,
               "OpenSSL computes MD5");
  return {0, std::move(name), std::move(content), fmt::format("{:02x}", fmt::join(digest, "")),
          std::string(type.empty() ? "text" : type)};
}

MaybeError check_service_name(const Name& service) {
  if (MaybeError error = check_identifier("the group", service.group, 128, "_-.:")) return error;
  if (service.name.starts_with('@') || service.name.find("@@") != service.name.npos)
    return Error{Status::invalid, "the service name must not begin with @ or contain @@"};
  return check_printable("the service name", service.name, 512);
}

MaybeError check_value_name(const Name& value) {
  if (MaybeError error = check_identifier("the group", value.group, 128, "_-.:")) return error;
  return check_identifier("the data id", value.name, 256, "_-.:");
}

MaybeError check(const Instance& instance) {
  if (MaybeError error = check_printable("the address", instance.address.host, 255)) return error;
  if (MaybeError error = check_identifier("the cluster name", instance.address.cluster, 64, "_-")) return error;
  if (const double weight = instance.weight.value(); !(weight >= 0 && weight <= kWeightMax))
    return Error{Status::invalid, fmt::format("the weight must be from 0 to {}", kWeightMax),
                 Error::Cause::invalid_weight};
  if (!beat_times(instance.metadata))
    return Error{Status::invalid,
                 "the heartbeat interval and timeouts must be positive integers (milliseconds), and the interval must "
                 "not exceed the timeouts"};
  return check_metadata_size(instance.metadata, kMetadataBytesMax);
}

MaybeError check(const ServiceSettings& settings) {
  if (const double threshold = settings.protect_threshold.value(); !(threshold >= 0 && threshold <= 1))
    return Error{Status::invalid, "the protect threshold must be from 0 to 1"};
  return check_metadata_size(settings.metadata, kMetadataBytesMax);
}

MaybeError check(const Value& value) {
  if (value.content.empty()) return Error{Status::invalid, "the content must not be empty"};
  if (!is_utf8(value.content)) return Error{Status::invalid, "the content must be UTF-8"};
  if (value.application.size() > 128) return Error{Status::invalid, "the application name is longer than 128 bytes"};
  return check_identifier("the type", value.type, 32, "_-");
}

}  // namespace warren::registry
