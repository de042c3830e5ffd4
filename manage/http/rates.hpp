// Rates and samples of counters in the objects of the HTTP API.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "manage/core/request_step.hpp"
#include "manage/http/api_request.hpp"
#include "manage/http/http_response.hpp"

namespace warren::manage {

// The times for the parameters `lengths_age` and `lengths_incr`, `msg_rates_age`, ... A kind without them gets two
// samples, for the rate of the last interval. The error says which parameter is invalid.
Result<SampleRanges, std::string> sample_ranges(const ApiRequest& request);

// Replaces samples by the value of their counter and an object "..._details" with its rate. Counters without samples
// are constant.
class CounterDetails {
 public:
  explicit CounterDetails(const ApiRequest& request);

  // `constants_too`: also add the rates of constant counters, which are 0.
  void add(JsonMap& object, bool constants_too = true) const;

 private:
  using Range = broker::SampleTimes SampleRanges::*;

  void add(JsonMap& object, std::string_view name, Range range, bool constants_too) const;

  SampleRanges ranges_;
  std::vector<Range> requested_;  // for which samples are shown
};

// Like respond_value(), with details.
HttpResponse respond_with_details(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
