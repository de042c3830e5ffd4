// The Nacos JSON documents that the gRPC and HTTP protocols share.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "base/text/json.hpp"
#include "registry/requests.hpp"

namespace warren::registry::nacos {

// The maximum size of a gRPC message or an HTTP request body, as in Nacos.
inline constexpr std::size_t kMessageBytesMax = 10 << 20;

// Output for a client in three parts, so that many clients can share a long middle part.
struct Text {
  std::string head = {};
  std::shared_ptr<const std::string> shared = {};
  std::string tail = {};

  std::string_view middle() const { return shared ? *shared : std::string_view(); }
  std::size_t size() const { return head.size() + middle().size() + tail.size(); }
  // The memory attributed to this object: head and tail, plus an equal share of the middle part.
  std::size_t held_bytes() const {
    return head.size() + tail.size() + (shared ? shared->size() / shared.use_count() : 0);
  }
  // Returns the longest contiguous run of bytes that starts at `offset`. Requires: offset <= size().
  std::string_view from(std::size_t offset) const;
};

inline Error invalid(std::string text) { return {Status::invalid, std::move(text)}; }

// Converts Nacos names to a Name. The default namespace ("" or "public") maps to the vhost "/", and an empty group to
// the default group.
Name make_name(std::string_view name_space, std::string_view group, std::string_view name);
// Like make_name(), for a service, whose name may be "GROUP@@NAME".
Name service_name(std::string_view name_space, std::string_view group, std::string_view name);
std::string_view namespace_of(std::string_view vhost);
std::string grouped_name(const Name& service);
// Converts a page number (from 1) and a page size to a range. Page numbers below 1 count as 1, and a negative size as
// 0.
PageRange page_range(std::int64_t number, std::int64_t size);

// Records which spellings of the default namespace ("" and "public") a client has listened with. A change is pushed
// once for each spelling.
class Spellings {
 public:
  void add(std::string_view name_space);
  std::vector<std::string_view> of(const Name& value) const;

 private:
  bool has_empty_ = false;
  bool has_public_ = false;
};

// Parses a JSON object. Rejects input with more values than any valid request contains, because a parsed value takes
// many times the memory of its text.
Result<JsonMap, Error> read_object(std::string_view text);
// Whether the comma-separated `list` contains `item`.
bool is_in(std::string_view list, std::string_view item);
// Whether `json` specifies a Nacos selector, that is, is neither empty, null nor of type "none".
bool has_selector(std::string_view json);
// Parses an instance; absent fields get their defaults. In a heartbeat, the cluster field is named "cluster".
Result<Instance, Error> read_instance(const JsonMap& fields);
Result<Metadata, Error> read_metadata(const JsonMap& labels);
JsonMap metadata_json(const Metadata& metadata);
std::string instance_id(const Name& service, const Address& address);
// Returns one element of the `hosts` array of a Nacos ServiceInfo.
JsonMap host_json(const InstanceList& list, const Instance& instance, bool has_beat_times);

// Which instances of a service a client wants, and in which format.
struct ListFormat {
  bool has_grouped_name = false;
  std::string clusters = {};  // comma-separated cluster names; empty: all clusters
  bool is_healthy_only = false;
  bool has_beat_times = false;
  bool is_for_administrator = false;  // include disabled instances, and show the real health despite protect_threshold
};
inline constexpr std::size_t kClustersBytesMax = 1024;

// Formats the list as a Nacos ServiceInfo. Requires: always called on the same thread.
Text service_info(const InstanceList& list, const ListFormat& format);

}  // namespace warren::registry::nacos
