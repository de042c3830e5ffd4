// Limits of administration.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::manage::limits {

// One request, except those that carry a file.
inline constexpr std::size_t kRequestBytesMax = 1 << 20;
// A definitions file, or any other file that a command reads. The definitions of 100,000 queues with bindings take
// about 30 MB. While it is read, the node needs several times as much memory, so only the owner of the control socket
// may send it.
inline constexpr std::size_t kDefinitionsBytesMax = 64 << 20;
// A request with such a file, in which every quote and line end takes two bytes.
inline constexpr std::size_t kFileRequestBytesMax = 2 * kDefinitionsBytesMax + kRequestBytesMax;
// The messages of one request of a restore, and the size of its largest one, which fits in base64.
inline constexpr std::size_t kRestoredMessagesMax = 4096;
inline constexpr std::size_t kRestoredMessageBytesMax = 46 << 20;
// One response. A longer one becomes an error: the client can select fewer columns or one vhost.
inline constexpr std::size_t kResponseBytesMax = 256 << 20;
// Requests of operators in progress at the same time. Those over HTTP have their own limits.
inline constexpr std::size_t kPendingRequestsMax = 64;
// JSON values in the body of an HTTP request, except in definitions.
inline constexpr std::size_t kBodyValuesMax = 50'000;
// Columns of one listing.
inline constexpr std::size_t kColumnsMax = 80;
// Queues that one query names.
inline constexpr std::size_t kQueriedQueuesMax = 10'000;
// Vhosts that a query lists. The totals of a user with more leave the rest out.
inline constexpr std::size_t kQueriedVhostsMax = 10'000;
// Queues transferred by one request.
inline constexpr std::size_t kTransfersMax = 1000;
// Objects of a list that is not sent in parts, times the samples of each counter.
inline constexpr std::size_t kSampledMax = 150'000;

// Work of one step of a request on the thread of a shard, in units of WorkBudget: about 1 ms.
inline constexpr std::int64_t kStepUnits = 100'000;
// More rows are sorted and converted on another thread.
inline constexpr std::size_t kShortRowsMax = 1000;

// Time limit for the comparison of a queue with its mirrors.
inline constexpr int kVerifyTimeoutMax_ms = 600'000;

static_assert(kRequestBytesMax < kDefinitionsBytesMax && kDefinitionsBytesMax < kResponseBytesMax);

// The buffer from which Boost.Beast parses bounds each field of a header or trailer, for a longer one of which
// Beast would throw, and the lines between the chunks of a body.
inline constexpr std::size_t kUnparsedHttpBytesMax = 64 << 10;

}  // namespace warren::manage::limits
