#include "server/admin/registry_calls.hpp"

#include <utility>
#include <variant>

#include "registry/node/outbox.hpp"

namespace warren::server {

struct RegistryCalls::Series {
  std::deque<registry::Call> calls;
  std::function<void(registry::MaybeError)> done;
  std::size_t pending = 0;
  std::size_t pending_bytes = 0;  // of the contents of values
  registry::MaybeError error = {};
};

void RegistryCalls::run(registry::Call call, access::PrincipalPtr user, std::function<void(registry::Outcome)> done) {
  pending_[++last_id_] = std::move(done);
  submit_({.id = last_id_, .credentials = {.user = std::move(user)}, .call = std::move(call)});
}

void RegistryCalls::run_all(std::deque<registry::Call> calls, std::function<void(registry::MaybeError)> done) {
  continue_series(std::make_shared<Series>(Series{std::move(calls), std::move(done)}));
}

// One batch at most is pending, which leaves room in the outbox for the changes of clients.
void RegistryCalls::continue_series(const std::shared_ptr<Series>& series) {
  if (series->error) series->calls.clear();
  if (series->calls.empty() && series->pending == 0) return series->done(series->error);
  while (!series->calls.empty() && series->pending < registry::Outbox::kBatchCommandsMax &&
         series->pending_bytes < registry::Outbox::kBatchBytesMax) {
    const auto* set = std::get_if<registry::SetValue>(&series->calls.front());
    const std::size_t bytes = set == nullptr ? 0 : set->value.content.size();
    ++series->pending;
    series->pending_bytes += bytes;
    run(std::move(series->calls.front()), access::Principal::of_operator(),
        [this, series, bytes](const registry::Outcome& outcome) {
          --series->pending;
          series->pending_bytes -= bytes;
          if (!outcome && !series->error) series->error = outcome.error();
          continue_series(series);
        });
    series->calls.pop_front();
  }
}

void RegistryCalls::take_responses(std::vector<registry::Output>& outputs) {
  if (pending_.empty()) return;
  const auto is_own = [](const registry::Output& output) {
    const auto* response = std::get_if<registry::Response>(&output);
    return response != nullptr && response->client == 0;
  };
  for (registry::Output& output : outputs) {
    if (!is_own(output)) continue;
    auto& response = std::get<registry::Response>(output);
    if (const auto call = pending_.extract(response.id)) call.mapped()(std::move(response.outcome));
  }
  std::erase_if(outputs, is_own);
}

}  // namespace warren::server
