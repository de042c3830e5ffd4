// Describes the comparison of a queue with its mirrors to operators.
#pragma once

#include "broker/catalog/catalog.hpp"
#include "manage/protocol/request.hpp"
#include "manage/replication/verify_result.hpp"

namespace warren::manage {

// Describes the comparison of a queue with its mirrors. The result is an error if a mirror differs or did not respond.
AdminResult describe_verification(const VerifyResult& compared, const broker::QueueDefinition& queue,
                                  const broker::Catalog& catalog);

}  // namespace warren::manage
