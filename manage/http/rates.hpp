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

// Returns the sample times requested by the parameters `lengths_age`, `lengths_incr`, `msg_rates_age` and so on. A
// class without parameters gets two samples, for the rate of the last interval. The error names the invalid parameter.
Result<SampleRanges, std::string> sample_ranges(const ApiRequest& request);

// Replaces each sampled counter with its current value and a "..._details" object that contains its rate. Counters
// without samples are treated as constant.
class CounterDetails {
 public:
  explicit CounterDetails(const ApiRequest& request);

  // `constants_too`: also add the rates of constant counters, which are 0.
  void add(JsonMap& object, bool constants_too = true) const;

 private:
  using Range = broker::SampleTimes SampleRanges::*;

  void add(JsonMap& object, std::string_view name, Range range, bool constants_too) const;

  SampleRanges ranges_;
  std::vector<Range> requested_;  // the ranges whose samples the response includes
};

// Like respond_value(), but adds the "..._details" objects.
HttpResponse respond_with_details(const ApiRequest& request, const AdminResult& result);

}  // namespace warren::manage
