// Fuzzes a connection of Nacos over gRPC. The output consists of whole frames of HTTP/2, and a connection that has
// ended holds nothing of the shared budget. The first byte chooses the size of the reads, the answers and the pace.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/check.hpp"
#include "registry/nacos/grpc_session.hpp"
#include "tests/fuzz/registry_answers.hpp"

using namespace warren;
using namespace warren::registry;

namespace {

// Small, so that short inputs reach its limit.
constexpr nacos::InputBudget kBudget{.before_login = 4000, .after_login = 16'000};

void answer(nacos::GrpcSession& session, const Request& request, bool refuses) {
  session.on(Response{request.client, request.id,
                      refuses ? Outcome(Error{Status::forbidden, "no"}) : Outcome(sample_answer(request.call))});
  if (const auto* subscription = std::get_if<Subscribe>(&request.call))
    session.on_changed(sample_list(subscription->service));
  if (const auto* listen = std::get_if<Listen>(&request.call); listen != nullptr && !listen->values.empty())
    session.on_changed(listen->values.front().name);
}

void drain(nacos::GrpcSession& session, Instant now) {
  constexpr std::size_t kFrameHeaderBytes = 9;
  std::string out;
  do {
    out.clear();
    session.write(out, 100, now);
    for (std::string_view rest = out; !rest.empty();) {
      WARREN_CHECK(rest.size() >= kFrameHeaderBytes, "a frame has a header");
      const std::size_t bytes = kFrameHeaderBytes + (load_big<std::uint32_t>(rest.data()) >> 8);
      WARREN_CHECK(bytes <= rest.size(), "a frame has the announced size");
      rest.remove_prefix(bytes);
    }
  } while (!out.empty());
}

void run(nacos::SharedState& shared, std::uint8_t choice, std::string_view bytes) {
  const std::size_t read_bytes = std::size_t{16} << (choice & 15);
  nacos::GrpcSession session(1, "address", shared, 0);
  for (Instant now = 0; !bytes.empty() && !session.has_ended() && session.tick(now); now += choice >> 5) {
    std::vector<Input> inputs;
    const std::string_view read = bytes.substr(0, read_bytes);
    bytes.remove_prefix(read.size());
    session.receive(read, now, inputs);
    for (const Input& input : inputs) answer(session, std::get<Request>(input), (choice & 16) != 0);
    drain(session, now);
    WARREN_CHECK(session.has_unsent() || session.held_output_bytes() == 0, "only unsent output is held");
    WARREN_CHECK(shared.budget.before_login <= kBudget.before_login && shared.budget.after_login <= kBudget.after_login,
                 "no more is released than was taken");
  }
  session.end();
  drain(session, 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  nacos::SharedState shared{.budget = kBudget, .idle_timeout_ms = 200, .is_serving = true};
  run(shared, data[0], {reinterpret_cast<const char*>(data) + 1, size - 1});
  WARREN_CHECK(shared.budget.before_login == kBudget.before_login && shared.budget.after_login == kBudget.after_login,
               "a connection returns its part of the budget");
  return 0;
}
