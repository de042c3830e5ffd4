// The user of one administrative request, and what it may do.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/access/access.hpp"
#include "broker/access/principal.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::manage {

// Handlers cannot wait for a backend. So an access that only the user's backend knows counts as refused, and its
// question is noted. The driver then drops the first step of the request, gets the answers, and begins again.
class RequestUser {
 public:
  // `address`: of the client; empty for the operator.
  explicit RequestUser(access::PrincipalPtr principal, std::string address = {})
      : principal_(std::move(principal)), address_(std::move(address)) {}

  const access::PrincipalPtr& principal() const { return principal_; }
  const std::string& address() const { return address_; }
  std::string_view name() const { return principal_->name(); }
  // The request has come over the control socket, or from the node itself.
  bool is_operator() const { return principal_->is_operator(); }

  bool may_open(const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
    return may(catalog, {vhost.id, vhost.name});
  }
  bool may(const broker::Catalog& catalog, const access::Access& access);

  // Returns the questions that were noted since the last call.
  std::vector<access::Question> take_questions() { return std::exchange(new_questions_, {}); }
  void set_answer(const access::Question& question, bool is_granted) { answers_[question] = is_granted; }

 private:
  const access::PrincipalPtr principal_;
  const std::string address_;
  std::map<access::Question, bool, access::QuestionOrder> answers_;  // false also until the answer has come
  std::vector<access::Question> new_questions_;
};

using RequestUserPtr = std::shared_ptr<RequestUser>;

}  // namespace warren::manage
