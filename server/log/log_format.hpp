// The layout of log lines.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/log_line.hpp"

namespace warren::server {

using LogTime = std::chrono::system_clock::time_point;

// Returns the text on one line: control characters are escaped as \xNN, and the middle of a long text is left out.
std::string printable(std::string_view text);

// Formats a line, including its line feed, in RabbitMQ's layout: "2026-01-01 00:00:00.000000+00:00 [info] <0.17.0>
// text". The pid identifies the connection that the line is about, or is <0.0.0>. The time is UTC.
std::string text_line(const LogLine& line, LogTime time);

// Returns a JSON object followed by a line feed. It uses the keys of RabbitMQ's JSON formatter: time, level, msg,
// domain, node, pid, and connection if the line is about one.
std::string json_line(const LogLine& line, LogTime time, std::string_view node);

}  // namespace warren::server
