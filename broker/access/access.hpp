// Describes an action that a user requests, as the input of a permission check.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "base/ids.hpp"

namespace warren::access {

enum class Permission : std::uint8_t { configure, write, read };
enum class Resource : std::uint8_t {
  vhost,
  queue,
  exchange,
  topic,  // a routing key of a topic exchange
};

// Returns RabbitMQ's name for the permission, as used in backend requests and error texts.
constexpr std::string_view name_of(Permission permission) {
  constexpr std::string_view kNames[] = {"configure", "write", "read"};
  return kNames[static_cast<std::size_t>(permission)];
}
constexpr std::optional<Permission> permission_named(std::string_view name) {
  for (const Permission one : {Permission::configure, Permission::write, Permission::read})
    if (name == name_of(one)) return one;
  return std::nullopt;
}
constexpr std::string_view name_of(Resource resource) {
  constexpr std::string_view kNames[] = {"vhost", "queue", "exchange", "topic"};
  return kNames[static_cast<std::size_t>(resource)];
}

// An action on a vhost, queue, exchange or topic. It does not own its strings, so a check needs no allocation.
struct Access {
  VhostId vhost_id;
  std::string_view vhost;
  Resource resource = Resource::vhost;
  Permission permission = Permission::configure;  // ignored for a vhost
  std::string_view name = {};                     // queue or exchange name; the default exchange is "amq.default"
  std::string_view routing_key = {};              // the routing key; set only for Resource::topic
};

// An Access that owns its strings, so that a backend can answer it later.
struct Question {
  std::string vhost;
  Resource resource = Resource::vhost;
  Permission permission = Permission::configure;
  std::string name = {};
  std::string routing_key = {};

  static Question of(const Access& access) {
    return {std::string(access.vhost), access.resource, access.permission, std::string(access.name),
            std::string(access.routing_key)};
  }
  std::size_t footprint_bytes() const { return sizeof(Question) + vhost.size() + name.size() + routing_key.size(); }
};

// Orders Questions, and allows looking one up by an Access.
struct QuestionOrder {
  using is_transparent = void;

  bool operator()(const auto& a, const auto& b) const { return key_of(a) < key_of(b); }

 private:
  static std::tuple<Resource, Permission, std::string_view, std::string_view, std::string_view> key_of(
      const auto& one) {
    return {one.resource, one.permission, one.routing_key, one.name, one.vhost};
  }
};

enum class Verdict : std::uint8_t {
  granted,
  refused,
  unknown,  // the user's backend must be asked
};

constexpr Verdict granted_if(bool is_granted) { return is_granted ? Verdict::granted : Verdict::refused; }

}  // namespace warren::access
