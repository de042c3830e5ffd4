// Writes the values of a scrape in the Prometheus text format, version 0.0.4.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "manage/core/metric_samples.hpp"

namespace warren::manage {

class Exposition {
 public:
  static constexpr std::string_view kContentType = "text/plain; version=0.0.4; charset=utf-8";
  static constexpr std::size_t kPieceBytes = 64 << 10;

  // Requires: all values of the scrape have been added to `samples`.
  explicit Exposition(MetricSamples samples) : samples_(std::move(samples)) {}

  // Appends the next piece, of about kPieceBytes. Returns whether more pieces follow.
  bool write_piece(std::string& out);

 private:
  void start_metric(const Metric& metric, std::string& out);
  void write_histogram(const broker::MessageSizes& sizes, std::string& out) const;
  // Writes the selected metric's line for each object. Returns false if objects are left for the next piece.
  bool write_objects(const MetricSamples::Selected& selected, std::size_t end, std::string& out);
  void write_line(std::string_view labels, double value, std::string& out) const;

  MetricSamples samples_;
  std::string name_;        // the name of the metric being written
  std::size_t metric_ = 0;  // the index of the next metric
  bool is_started_ = false;
  std::size_t page_ = 0;
  std::size_t object_ = 0;
};

}  // namespace warren::manage
