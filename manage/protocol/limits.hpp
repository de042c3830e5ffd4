// Limits on administrative requests.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::manage::limits {

// The maximum size of a request that does not carry a file.
inline constexpr std::size_t kRequestBytesMax = 1 << 20;
// The maximum size of a definitions file, or of any other file that a command reads. The definitions of 100,000 queues
// with bindings take about 30 MB. While it is read, the node needs several times as much memory, so only the owner of
// the control socket may send it.
inline constexpr std::size_t kDefinitionsBytesMax = 64 << 20;
// The maximum size of a request that carries such a file. Escaping doubles every quote and line break.
inline constexpr std::size_t kFileRequestBytesMax = 2 * kDefinitionsBytesMax + kRequestBytesMax;
// The maximum number of messages in one restore request, and the largest message that fits in one as base64.
inline constexpr std::size_t kRestoredMessagesMax = 4096;
inline constexpr std::size_t kRestoredMessageBytesMax = 46 << 20;
// The maximum size of a response. A longer one becomes an error; the client can select fewer columns or one vhost.
inline constexpr std::size_t kResponseBytesMax = 256 << 20;
// The maximum number of concurrent operator requests. HTTP requests have their own limits.
inline constexpr std::size_t kPendingRequestsMax = 64;
// The maximum number of JSON values in an HTTP request body, except in definitions.
inline constexpr std::size_t kBodyValuesMax = 50'000;
// The maximum number of columns in one listing.
inline constexpr std::size_t kColumnsMax = 80;
// The maximum number of queues that one query names.
inline constexpr std::size_t kQueriedQueuesMax = 10'000;
// The maximum number of vhosts that a query lists. A user's totals omit any further vhosts.
inline constexpr std::size_t kQueriedVhostsMax = 10'000;
// The maximum number of queues that one request transfers.
inline constexpr std::size_t kTransfersMax = 1000;
// The maximum total number of samples (objects times samples per counter) in a list that is not streamed.
inline constexpr std::size_t kSampledMax = 150'000;

// The work that one request step may do on a shard's thread, in WorkBudget units: about 1 ms.
inline constexpr std::int64_t kStepUnits = 100'000;
// Results with more rows than this are sorted and converted on another thread.
inline constexpr std::size_t kShortRowsMax = 1000;

// Time limit for the comparison of a queue with its mirrors.
inline constexpr int kVerifyTimeoutMax_ms = 600'000;

static_assert(kRequestBytesMax < kDefinitionsBytesMax && kDefinitionsBytesMax < kResponseBytesMax);

// The size of Boost.Beast's parse buffer. It limits each header or trailer field (Beast would throw on a longer one),
// and the lines between the chunks of a body.
inline constexpr std::size_t kUnparsedHttpBytesMax = 64 << 10;

}  // namespace warren::manage::limits
