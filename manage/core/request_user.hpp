// The user of one administrative request, and that user's permissions.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/access/access.hpp"
#include "broker/access/principal.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::manage {

// The user of one request, and that user's permission checks. Handlers cannot wait for an external authorization
// backend, so a check that only the backend can answer fails at first, and its question is recorded. The driver then
// discards the request's first step, gets the answers, and retries.
class RequestUser {
 public:
  // `address`: the client's address; empty for a request over the control socket or from the node itself.
  explicit RequestUser(access::PrincipalPtr principal, std::string address = {})
      : principal_(std::move(principal)), address_(std::move(address)) {}

  const access::PrincipalPtr& principal() const { return principal_; }
  const std::string& address() const { return address_; }
  std::string_view name() const { return principal_->name(); }
  // Whether the request came over the control socket or from the node itself.
  bool is_operator() const { return principal_->is_operator(); }

  bool may_open(const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
    return may(catalog, {vhost.id, vhost.name});
  }
  bool may(const broker::Catalog& catalog, const access::Access& access);

  // Returns the permission questions for an external backend that were recorded since the last call.
  std::vector<access::Question> take_questions() { return std::exchange(new_questions_, {}); }
  void set_answer(const access::Question& question, bool is_granted) { answers_[question] = is_granted; }

 private:
  const access::PrincipalPtr principal_;
  const std::string address_;
  // Whether the backend granted each question; false while its answer is pending.
  std::map<access::Question, bool, access::QuestionOrder> answers_;
  std::vector<access::Question> new_questions_;
};

using RequestUserPtr = std::shared_ptr<RequestUser>;

}  // namespace warren::manage
