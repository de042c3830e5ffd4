#include "manage/core/request_user.hpp"

#include "broker/access/rights.hpp"

namespace warren::manage {

bool RequestUser::may(const broker::Catalog& catalog, const access::Access& access) {
  const access::Verdict verdict = access::Rights(principal_).check(catalog, access);
  if (verdict != access::Verdict::unknown) return verdict == access::Verdict::granted;
  const auto [answer, is_new] = answers_.try_emplace(access::Question::of(access), false);
  if (is_new) new_questions_.push_back(answer->first);
  return answer->second;
}

}  // namespace warren::manage
