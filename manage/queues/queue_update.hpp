// Runs update_queue: checks the change for every selected queue, predicts its effect, and only then proposes it.
//
// The result is a report. Besides "message" and "warnings", it contains "dry_run" and "queues", a list of objects with:
//
// - name: the queue's name
// - changes: for each argument that changes, an object with "from" and "to", null where it is absent
// - loss: a sentence about the messages that the queue loses; empty if it loses none
#pragma once

#include "manage/core/request_step.hpp"

namespace warren::manage {

// The handler of update_queue. It returns an error and changes no queue if any selected queue refuses the change, may
// not be configured by the user, or would lose messages although "accept_loss" is not set.
RequestStep update_queues(const JsonMap& arguments, const AdminContext& context);

}  // namespace warren::manage
