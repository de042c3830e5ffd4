// The one effect and the one input with which a state machine asks a backend. server/auth carries them out.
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

// Is this a user, and which tags does it have?
struct UserQuestion {
  std::string name;
  std::optional<Secret> password;  // none: a certificate has proven the name
  std::string slow_hash = {};      // for the backend `internal`, which is asked only to compare the password with it
};

// May this user have the access?
struct AccessQuestion {
  PrincipalPtr user;  // has remote permissions
  Question question;
};

// Chosen by the sender, to recognise the reply.
using RequestId = std::uint32_t;

struct BackendRequest {
  RequestId id = 0;
  BackendUse to;
  std::string address;  // of the client, without the port
  std::variant<UserQuestion, AccessQuestion> question;
  bool is_explained = false;  // the backend itself must answer, and list its steps

  static BackendRequest for_access(RequestId id, PrincipalPtr user, Question question, std::string address) {
    const BackendUse to = user->entry().authz;
    return {id, to, std::move(address), AccessQuestion{std::move(user), std::move(question)}};
  }
};

// Every request gets exactly one final reply, which one `overdue` may precede.
struct BackendReply {
  enum class Status : std::uint8_t {
    granted,
    refused,
    failed,   // the backend is unreachable or silent, or its answer is invalid
    busy,     // it was not asked, because too many requests wait for it
    overdue,  // not final: the backend is slow, or has failed last time
  };

  Status status = Status::failed;
  std::string reason = {};              // for the operator, unless it is granted; never has a secret
  Identity identity = {};               // if a UserQuestion is granted
  std::vector<std::string> steps = {};  // if the request is explained

  static BackendReply refusal(std::string why) { return {Status::refused, std::move(why)}; }
  static BackendReply failure(std::string why) { return {Status::failed, std::move(why)}; }
};
// Equal requests share their reply.
using BackendReplyPtr = std::shared_ptr<const BackendReply>;

}  // namespace warren::access
