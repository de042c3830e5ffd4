// The request and reply with which a state machine queries an authentication or authorization backend. server/auth
// executes the requests.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/secret.hpp"
#include "broker/access/access.hpp"
#include "broker/access/principal.hpp"

namespace warren::access {

// Asks a backend to authenticate a user, and for the user's tags.
struct UserQuestion {
  std::string name;
  std::optional<Secret> password;  // the password; nullopt if a certificate authenticates the user
  // The stored password hash, for the `internal` backend, which only compares the password with it.
  std::string slow_hash = {};
};

// Asks a backend whether a user is authorized for an action.
struct AccessQuestion {
  PrincipalPtr user;  // a user for whom has_remote_permissions() is true
  Question question;
};

// The id that matches a reply to its request. The request's sender chooses it.
using RequestId = std::uint32_t;

struct BackendRequest {
  RequestId id = 0;
  BackendUse to;
  std::string address;  // the client's address, without the port
  std::variant<UserQuestion, AccessQuestion> question;
  bool is_explained = false;  // bypass caches, and have the backend list its steps

  static BackendRequest for_access(RequestId id, PrincipalPtr user, Question question, std::string address) {
    const BackendUse to = user->entry().authz;
    return {id, to, std::move(address), AccessQuestion{std::move(user), std::move(question)}};
  }
};

// A backend's reply. Every request gets exactly one final reply, which may be preceded by one `overdue` reply.
struct BackendReply {
  enum class Status : std::uint8_t {
    granted,
    refused,
    failed,   // the backend is unreachable or unresponsive, or its answer is invalid
    busy,     // the backend was not asked, because too many requests are waiting for it
    overdue,  // not final: the backend is slow, or failed last time
  };

  Status status = Status::failed;
  std::string reason = {};              // explains a refusal or failure to the operator; contains no secret
  Identity identity = {};               // the authenticated user; set if a UserQuestion is granted
  std::vector<std::string> steps = {};  // the backend's steps; set if the request sets `is_explained`

  static BackendReply refusal(std::string why) { return {Status::refused, std::move(why)}; }
  static BackendReply failure(std::string why) { return {Status::failed, std::move(why)}; }
};
// A reply that is shared by identical requests.
using BackendReplyPtr = std::shared_ptr<const BackendReply>;

}  // namespace warren::access
